//! The first section of a report: a card for each problem, the affected topics, and the plan.

use super::markup::{
    MAX_ROWS, name_to_html, prose_to_html, rows_to_html, severity_class, shortened_list_note,
    table, text_to_html, truncation_note,
};
use crate::answers::stopped_cluster::stopped_cluster_note;
use crate::base::problem::{Problem, Severity};
use crate::base::text::{Thousands, counted, escape_keeping_shell_quotes, to_sentence};
use crate::image::{Partition, Topic};
use crate::model::{DerivedState, Id, Kind, Value};
use crate::plan::{Assessment, InstructionOptions};
use crate::render::pages::plan::{BACKUP_NOTE, asks_for_backup, marked_step_rows};
use crate::render::pages::problem::CauseCard;
use crate::render::{Row, loss_on_start_rows, partition_filter_for};
use maud::{Html, html};

/// Nobody reads this many, but people search the page for the topics that they own.
const MAX_TOPICS: usize = 5_000;

/// The counts of a topic, the most severe first: the field of `list`, the heading, the CSS class.
const TOPIC_COLUMNS: [(&str, &str, &str); 3] = [
    ("offline", "Offline", "error"),
    ("underMinIsr", "Under min ISR", "error"),
    ("underReplicated", "Under-replicated", "warning"),
];

/// `plan_id` is the anchor of the plan, which is unique on the page.
pub(super) fn to_html(assessment: &Assessment, derived: &DerivedState<'_>, plan_id: &str) -> Html {
    let mut problems = Vec::new();
    let mut notes = Vec::new();
    for (index, cause) in assessment.diagnosis.causes.iter().enumerate() {
        if cause.needs_action() {
            problems.push(index);
        } else if notes.len() < MAX_ROWS {
            // A note comes without its advice, which is no part of the plan.
            let title = to_sentence(&cause.title(&assessment.cluster));
            notes.push(Row::new(cause.problem.code.as_str(), title));
        }
    }

    let losses = loss_on_start_rows(assessment);
    let mut steps = Vec::new();
    if !assessment.plan.has_only_advice_steps() {
        steps = marked_step_rows(assessment, InstructionOptions::brief(&|_| true), "");
    }

    let is_problem = |index| problems.contains(&index);
    let has_backup = asks_for_backup(assessment, InstructionOptions::brief(&is_problem));

    html! {
        @if let Some([unknown, _]) = assessment.diagnosis.unknown_health_lines() {
            p.empty { (unknown) }
        } @else if problems.is_empty() {
            p.empty { "No problems found in the files that were read." }
        }
        @for index in problems.iter().take(MAX_ROWS) { (card(assessment, *index, plan_id)) }
        (truncation_note(problems.len(), "kraftlens audit -v"))
        @if !losses.is_empty() || !steps.is_empty() {
            h3 id=(plan_id) { "Plan" }
            @if let Some(summary) = assessment.plan_summary() { p { (prose_to_html(&summary)) } }
            @if !losses.is_empty() { (rows_to_html(&losses)) }
            @if !steps.is_empty() { (rows_to_html(&steps)) }
        }
        @if has_backup { p { (BACKUP_NOTE) } }
        @if harms_partitions(assessment) { (affected_topics(derived)) }
        @if !notes.is_empty() { h3 { "Notes" } (rows_to_html(&notes)) }
    }
}

/// What is wrong, then what to do, and the background behind a fold.
fn card(assessment: &Assessment, index: usize, plan_id: &str) -> Html {
    let cause = &assessment.diagnosis.causes[index];
    let parts = CauseCard::new(assessment, index);
    let severity = cause.problem.severity;
    let label = if severity == Severity::Error { "Error" } else { "Warning" };
    let title = to_sentence(&cause.title(&assessment.cluster));

    html! { div.card {
        h4.(severity_class(Some(severity))) { b { (label) } " " span { (prose_to_html(&title)) } }
        @if !parts.effects.is_empty() { p { (prose_to_html(&parts.effects.join(" "))) } }
        @if !parts.subjects.is_empty() {
            ul { @for subject in &parts.subjects { li { (text_to_html(subject)) } } }
        }
        @if !assessment.plan.has_only_advice_steps() {
            dl.advice {
                dt { "What to do" }
                dd { "Follow the " a href={ "#" (plan_id) } { "plan" } " below." }
            }
        } @else if !parts.advice.is_empty() {
            dl.advice {
                dt { "What to do" }
                @for row in &parts.advice { dd { (instruction_to_html(row)) } }
            }
        }
        details.more {
            summary { "Background and evidence (" code { (cause.problem.code.as_str()) } ")" }
            @if parts.background.is_empty() {
                p.empty { "The files show no further details." }
            } @else {
                (rows_to_html(&parts.background))
            }
        }
    } }
}

fn instruction_to_html(row: &Row) -> Html {
    if row.is_command {
        html! { pre { (escape_keeping_shell_quotes(&row.text)) } }
    } else if row.prose_indent > Some(0) {
        html! { b { (row.label) } " " (prose_to_html(&row.text)) }
    } else {
        prose_to_html(&row.text)
    }
}

/// The partitions of a cluster that was shut down are all offline, without any problem being the
/// reason.
fn harms_partitions(assessment: &Assessment) -> bool {
    let is_about_partitions = |problem: &Problem| {
        !problem.consequences.is_empty() || partition_filter_for(problem.code).is_some()
    };
    assessment.diagnosis.actionable_causes().any(|cause| cause.problems().any(is_about_partitions))
}

/// The counts for [`TOPIC_COLUMNS`]. `None` if all partitions have a leader and are in sync.
fn count_affected(topic: &Topic, derived: &DerivedState<'_>) -> Option<Vec<Value>> {
    let is_affected = |it: &Partition| it.is_offline() || it.is_under_replicated();
    if !topic.partitions().iter().any(is_affected) {
        return None;
    }

    let object = derived.object(Id::Topic(topic.id()))?;
    let mut counts = Vec::new();
    for (name, ..) in TOPIC_COLUMNS {
        let field = Kind::Topic.fields().find(|field| field.name == name)?;
        counts.push(field.value(&object, Some(derived)));
    }
    Some(counts)
}

fn affected_topics(derived: &DerivedState<'_>) -> Html {
    let image = derived.state().image();
    let mut topics: Vec<(&Topic, Vec<Value>)> = Vec::new();
    for topic in image.topics().iter() {
        let topic: &Topic = topic;
        if let Some(counts) = count_affected(topic, derived) {
            topics.push((topic, counts));
        }
    }
    if topics.is_empty() {
        return html! {};
    }
    topics.sort_by(|a, b| {
        let worst_first = b.1.iter().map(known_part).cmp(a.1.iter().map(known_part));
        worst_first.then_with(|| a.0.name().cmp(b.0.name()))
    });

    let mut head = vec!["Topic", "Partitions"];
    head.extend(TOPIC_COLUMNS.map(|(_, heading, _)| heading));
    let rows = topics.iter().take(MAX_TOPICS).map(|(topic, counts)| topic_row(topic, counts));
    let total = counted(Thousands(topics.len() as u64), "topic", "topics");

    html! {
        h3 { "Affected topics " span.intro { (total) ", worst first" } }
        @if let Some(note) = stopped_cluster_note(image) {
            p.intro { (text_to_html(&to_sentence(&note))) }
        }
        @if image.is_incomplete() {
            p.intro { "This list may be incomplete, because some records could not be read." }
        }
        div.counts { (table(&head, rows)) }
        (shortened_list_note(MAX_TOPICS, topics.len(), "kraftlens list PATH topics"))
    }
}

/// How many partitions a count has for certain.
fn known_part(count: &Value) -> u64 {
    match count {
        Value::AtLeast(known) => *known,
        _ => count.as_i64().map_or(0, i64::unsigned_abs),
    }
}

fn topic_row(topic: &Topic, counts: &[Value]) -> Html {
    html! { tr {
        td.what { (name_to_html(topic.name())) }
        td { (Thousands(topic.partitions().len() as u64)) }
        @for (count, (_, _, class)) in counts.iter().zip(TOPIC_COLUMNS) {
            @if known_part(count) == 0 {
                td.intro { (count.to_line()) }
            } @else {
                td.state.(class) { (count.to_line()) }
            }
        }
    } }
}
