//! A problem as people read it: what is wrong, what follows, what helps.

use super::plan::{
    ShownStep, describe_advice, fix_note_rows, help_rows, last_resort_row, lay_out_help, loss_rows,
    original_files_row,
};
use crate::answers::check::{LossList, SharedLoss, ShownFix, shown_fixes};
use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{
    Code, Consequence, ConsequenceKind, DataLoss, Note, Problem, Severity, StartupEffect,
};
use crate::base::text::{Detail, Thousands, counted, to_sentence};
use crate::diagnosis::rule_runner::find_rule;
use crate::diagnosis::{Cause, Impact, Scope, describe_consequence, describe_consequences};
use crate::log::{FileKind, METADATA_DIR};
use crate::plan::Assessment;
use crate::render::{Block, Page, Row, Tone};
use itertools::Itertools as _;
use std::path::Path;

/// The most batches or symptoms in a verbose answer, and objects on a card. It is enough to see the
/// pattern, and JSON has more.
const MAX_VERBOSE_ITEMS: usize = 10;

/// A cause in the parts of the report's card. The texts are unescaped.
#[derive(Default)]
pub(crate) struct CauseCard {
    /// What follows from it, a sentence each.
    pub(crate) effects: Vec<String>,
    /// The objects that it is about.
    pub(crate) subjects: Vec<String>,
    /// Instructions and their commands. Empty if the plan puts the fixes in an order.
    pub(crate) advice: Vec<Row>,
    /// What the code means, and where the problem was found.
    pub(crate) background: Vec<Row>,
}

impl CauseCard {
    /// `index` is that of a cause in the diagnosis.
    pub(crate) fn new(assessment: &Assessment, index: usize) -> Self {
        let cause = &assessment.diagnosis.causes[index];
        let problem = &cause.problem;
        let dir = only_metadata_dir(assessment, cause);
        let mut card = Self::default();

        for row in effect_rows(problem, &assessment.impact_under(cause)) {
            card.effects.push(row.text);
        }
        for note in &problem.notes {
            card.effects.push(note_row(note).text);
        }
        if assessment.plan.has_only_advice_steps() {
            for (fix, _) in assessment.fixes_for_cause(index) {
                card.effects.extend(fix.as_note().as_deref().map(to_sentence));
            }
            let fixes = shown_fixes(assessment, index, false);
            card.advice = help_rows(assessment, index, fixes, Detail::Full);
            card.advice.extend(last_resort_row(assessment, index));
        }

        card.background.extend(general_remarks(problem).into_iter().map(sentence_row));
        if let Some(place) = verbose_place_row(problem, dir) {
            card.background.push(Row::new("Location", place.text));
        }
        for place in other_line_rows(cause) {
            card.background.push(Row::new("Location", place.text));
        }
        for row in subject_rows(problem, MAX_VERBOSE_ITEMS) {
            // An explanation has already said what the list would.
            if is_explained(problem) {
                card.background.push(Row::new("Affects", row.text));
            } else {
                card.subjects.push(row.text);
            }
        }
        card.background.extend(finding_rows(problem, dir));

        for symptom in cause.symptoms.iter().take(MAX_VERBOSE_ITEMS) {
            card.background.push(Row::new(symptom.code.as_str(), describe_symptom(symptom, dir)));
        }
        let hidden = cause.symptoms.len().saturating_sub(MAX_VERBOSE_ITEMS);
        if let Some(row) = hidden_symptoms_row(cause, hidden) {
            card.background.push(sentence_row(row.text));
        }
        card
    }
}

impl Page {
    /// Adds a cause, given by its index, with its consequences. Its fixes follow, unless the plan
    /// puts them in an order. `list` is the command that lists the affected partitions.
    pub(crate) fn add_cause(
        &mut self,
        assessment: &Assessment,
        index: usize,
        list: Option<String>,
    ) {
        let cause = &assessment.diagnosis.causes[index];
        let shows_loss = assessment.only_cause_of_loss() == Some(index);
        let impact = assessment.impact_under(cause);

        let mut rows = place_rows(cause);
        rows.extend(describe_consequences(&cause.problem).map(sentence_row));
        let is_loss_stated = shows_loss || impact.names_loss;
        if let Some(list) = assessment.loss_under(index) {
            rows.extend(behavior_and_loss_rows(cause, &list));
        } else {
            rows.extend(cause.problem.kafka_behavior.as_ref().map(sentence_row));
            rows.extend(impact.main.map(sentence_row));
        }
        rows.extend(impact.further.map(sentence_row));
        rows.extend(custom_consequence_rows(&cause.problem));
        rows.extend(first_subject_rows(&cause.problem));
        rows.extend(detail_rows(cause, is_loss_stated));

        let rows = shorten(rows, &cause.problem, Detail::Brief);
        self.add_cause_block(assessment, index, rows, false);
        if let Some(command) = list {
            self.rows(Row::instruction("help:", "to list the partitions, run", vec![command]));
        }
    }

    /// Like [`Page::add_cause`], with all the evidence and the first few symptoms.
    pub(crate) fn add_verbose_cause(&mut self, assessment: &Assessment, index: usize) {
        let cause = &assessment.diagnosis.causes[index];
        let problem = &cause.problem;
        let dir = only_metadata_dir(assessment, cause);

        let mut rows = Vec::from_iter(verbose_place_row(problem, dir));
        let mut symptoms = Vec::from_iter(&cause.symptoms);
        if !cause.needs_action() && !rows.is_empty() {
            symptoms.retain(|it| it.code != problem.code || it.summary != problem.summary);
        }
        if let more @ 1.. = (cause.symptoms.len() - symptoms.len()) as u64 {
            let places = counted(Thousands(more), "more place", "more places");
            rows.push(Row::prose("-->", format!("and {places}")));
        } else {
            rows.extend(other_line_rows(cause));
        }

        rows.extend(effect_rows(problem, &assessment.impact_under(cause)));
        let bullets = subject_rows(problem, problem.subjects.listed.len());
        let has_one_bullet = bullets.len() == 1;
        rows.extend(bullets);
        rows.extend(finding_rows(problem, dir));
        for note in &problem.notes {
            // An explanation sums up the bullets.
            if !has_one_bullet || !matches!(note, Note::Explanation(_)) {
                rows.push(note_row(note));
            }
        }
        rows.extend(general_remarks(problem).into_iter().map(Row::note));

        for symptom in symptoms.iter().take(MAX_VERBOSE_ITEMS) {
            let marker = format!("note[{}]:", symptom.code);
            rows.push(Row::prose(marker, describe_symptom(symptom, dir)));
        }
        let hidden = symptoms.len().saturating_sub(MAX_VERBOSE_ITEMS);
        rows.extend(hidden_symptoms_row(cause, hidden));
        self.add_cause_block(assessment, index, rows, true);
    }

    fn add_cause_block(
        &mut self,
        assessment: &Assessment,
        index: usize,
        mut rows: Vec<Row>,
        is_verbose: bool,
    ) {
        let cause = &assessment.diagnosis.causes[index];
        self.add_cause_heading(assessment, cause);
        if assessment.plan.has_only_advice_steps() || !cause.needs_action() {
            let mut fixes = shown_fixes(assessment, index, is_verbose);
            let has_start = fixes.iter().any(|(fix, _)| !fix.nodes_to_start().is_empty());
            let detail = Detail::from_verbose(is_verbose);
            fixes.retain(|advice| {
                !may_be_said_once(assessment, advice, has_start)
                    || !self.has_step(&describe_advice(assessment, index, advice, detail))
            });
            rows.extend(fix_note_rows(assessment, index));
            let mut help = help_rows(assessment, index, fixes, detail);
            help.retain(|row| *row != original_files_row() || !self.has_row(row));
            rows.extend(if self.ends_with_advice(&help) { vec![same_advice_row()] } else { help });
            if !is_verbose {
                rows.extend(last_resort_row(assessment, index).filter(|row| !self.has_row(row)));
            }
        }
        self.rows(rows);
    }

    /// Whether the problem above has the same advice, which is too long to read twice.
    fn ends_with_advice(&self, help: &[Row]) -> bool {
        const MAX_REPEATED_LEN: usize = 120;
        let mut earlier = self.blocks.iter().rev().filter_map(|block| match block {
            Block::Rows(_, rows) => Some(rows),
            _ => None,
        });
        let Some(above) = earlier.find(|rows| !rows.ends_with(&[same_advice_row()])) else {
            return false;
        };

        // Further steps above would seem to apply too.
        let is_help = |row: &&Row| row.label == "help:";
        help.iter().map(|row| row.text.len()).sum::<usize>() > MAX_REPEATED_LEN
            && above.ends_with(help)
            && above.iter().filter(is_help).count() == help.iter().filter(is_help).count()
    }

    /// `error[broker-down]: broker 2 has been down since ...`
    pub(crate) fn add_cause_heading(&mut self, assessment: &Assessment, cause: &Cause) {
        self.add_titled_heading(&cause.problem, cause.title(&assessment.cluster));
    }

    /// Adds a problem that belongs to no cluster, with its fixes.
    pub(crate) fn add_lone_problem(&mut self, problem: &Problem, is_verbose: bool) {
        let title =
            Detail::from_verbose(is_verbose).shorten(problem.summary.clone(), &problem.short_forms);
        self.add_titled_heading(problem, title);
        let mut rows = Vec::new();
        if is_verbose {
            rows.extend(place_row(problem));
            rows.extend(problem.kafka_behavior.as_ref().map(sentence_row));
            rows.extend(subject_rows(problem, problem.subjects.listed.len()));
            rows.extend(problem.notes.iter().map(note_row));
        } else {
            rows = evidence_rows(&Cause::new(problem.clone(), Scope::Node, []));
        }

        rows.extend(lay_out_help(&Vec::from_iter(
            problem.fixes.iter().map(ShownStep::of_lone_fix),
        )));
        self.rows(rows);
    }

    fn add_titled_heading(&mut self, problem: &Problem, title: String) {
        let severity = match problem.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
            Severity::Info => "note",
        };
        self.problem_heading(
            &format!("{severity}[{}]", problem.code),
            title,
            Tone::from_severity(problem.severity),
        );
    }
}

/// What a start would cost, where that stands under none of the causes.
pub(crate) fn shared_loss_rows(loss: &SharedLoss) -> Vec<Row> {
    let mut rows = Vec::from_iter(loss.clauses.iter().map(sentence_row));
    if let Some(list) = &loss.list {
        rows.extend(loss_rows(list, list.lead));
    }
    rows
}

/// Whether this is a precaution that a later problem need not repeat. A start keeps all of its own
/// but the backup for the partitions in danger.
fn may_be_said_once(assessment: &Assessment, (fix, _): &ShownFix<'_>, has_start: bool) -> bool {
    let is_for_all = assessment.plan.backup.as_ref().is_some_and(|it| it.action == fix.action);
    fix.is_precaution() && (!has_start || is_for_all)
}

fn same_advice_row() -> Row {
    Row::prose("help:", "The advice above applies here too.")
}

fn sentence_row(text: impl AsRef<str>) -> Row {
    Row::prose("", to_sentence(text.as_ref()))
}

/// What Kafka would do, and the list of what that would cost.
fn behavior_and_loss_rows(cause: &Cause, list: &LossList) -> Vec<Row> {
    let problem = &cause.problem;
    let mut sentences = Vec::new();
    if problem.startup_effect == Some(StartupEffect::Truncates) && place_row(problem).is_some() {
        // The place is above, and the offsets are in the list.
        sentences.push("On startup, Kafka would truncate this segment.".to_owned());
    } else {
        sentences.extend(problem.kafka_behavior.as_deref().map(to_sentence));
    }
    sentences.push(list.lead.to_owned());
    loss_rows(list, &sentences.join(" "))
}

/// What Kafka would do about a cause, and the evidence. The consequences are left to the caller.
pub(crate) fn evidence_rows(cause: &Cause) -> Vec<Row> {
    let mut rows = place_rows(cause);
    rows.extend(cause.problem.kafka_behavior.as_ref().map(sentence_row));
    rows.extend(first_subject_rows(&cause.problem));
    rows.extend(detail_rows(cause, false));
    shorten(rows, &cause.problem, Detail::Overview)
}

/// The same below a headline, which has said what the cause costs.
pub(super) fn evidence_below_headline(cause: &Cause, impact: &Impact) -> Vec<Row> {
    let behavior = match cause.incomplete_replicas() {
        Some(replicas) if replicas.lost_messages.is_some() => Some(replicas.kafka_behavior()),
        _ => cause.problem.kafka_behavior.as_deref(),
    };
    let mut rows = place_rows(cause);
    rows.extend(behavior.map(sentence_row));
    // The headline names the brokers.
    if cause.problem.code != Code::BROKER_DOWN {
        rows.extend(first_subject_rows(&cause.problem));
    }
    rows.extend(detail_rows(cause, impact.names_loss));
    shorten(rows, &cause.problem, Detail::Overview)
}

fn shorten(rows: Vec<Row>, problem: &Problem, detail: Detail) -> Vec<Row> {
    let shorten_row =
        |row: Row| Row { text: detail.shorten(row.text, &problem.short_forms), ..row };
    rows.into_iter().map(shorten_row).collect()
}

fn place_rows(cause: &Cause) -> Vec<Row> {
    let mut rows = Vec::from_iter(place_row(&cause.problem));
    rows.extend(other_line_rows(cause));
    rows
}

/// The other places at which the nodes of a cause have the same fault, unless the path in the first
/// shows whose place that is.
fn other_line_rows(cause: &Cause) -> Vec<Row> {
    let is_without_path = cause.problem.code == Code::SERVER_PROPERTIES
        || (metadata_dir_of(&cause.problem.location).is_some() && cause.nodes.len() > 1);
    if !is_without_path {
        return Vec::new();
    }

    let rows = std::iter::once(&cause.problem).chain(cause.repetitions()).filter_map(place_row);
    rows.unique_by(|row| row.text.clone()).skip(1).collect()
}

/// `--> 00000000000000000112.log, byte 2652`
fn place_row(problem: &Problem) -> Option<Row> {
    if problem.code == Code::SERVER_PROPERTIES
        && let [only] = problem.subjects.listed.as_slice()
        && only.description.is_empty()
    {
        return Some(Row::prose("-->", &only.name));
    }

    let mut location = problem.location.clone();
    if problem.has_itemized_subjects() || location == Location::default() {
        return None;
    }
    // The headline has the offset of the batch.
    if problem.code == Code::CrcMismatch && location.position.is_some() {
        location.offset = None;
    }

    // Files in the metadata directory need no path.
    Some(Row::prose("-->", format_relative_location(&location, metadata_dir_of(&location))))
}

fn metadata_dir_of(location: &Location) -> Option<&Path> {
    let dir = location.file.as_deref()?.parent()?;
    dir.ends_with(METADATA_DIR).then_some(dir)
}

fn first_subject_rows(problem: &Problem) -> Vec<Row> {
    const MAX_LISTED_OBJECTS: usize = 3;
    if is_explained(problem) { Vec::new() } else { subject_rows(problem, MAX_LISTED_OBJECTS) }
}

/// The notes and the first symptoms.
fn detail_rows(cause: &Cause, is_loss_stated: bool) -> Vec<Row> {
    /// Enough to see what they have in common.
    const MAX_SYMPTOMS: usize = 2;
    let problem = &cause.problem;

    let mut rows = Vec::new();
    for note in &problem.notes {
        if !is_loss_stated || !matches!(note, Note::AtRisk(_)) {
            rows.push(note_row(note));
        }
    }

    // The same problem on another node is in the title.
    let is_new = |symptom: &&Problem| {
        !symptom.has_itemized_subjects()
            && !cause.finding().is_some_and(|finding| finding.restates(symptom.code))
            && (!symptom.is_same_fault(problem) || cause.nodes.len() < 2)
    };
    let symptoms: Vec<&Problem> = cause.symptoms.iter().filter(is_new).collect();
    let dir = problem.location.file.as_deref().and_then(Path::parent);
    let mut previous = problem;
    for symptom in symptoms.iter().take(MAX_SYMPTOMS) {
        if symptom.is_same_fault(previous) {
            let place = format_relative_location(&symptom.location, dir);
            rows.push(Row::note(&format!("the same problem occurs at {place}")));
        } else {
            rows.push(Row::note(&symptom.summary));
        }
        previous = symptom;
    }
    rows.extend(hidden_symptoms_row(cause, symptoms.len().saturating_sub(MAX_SYMPTOMS)));
    rows
}

fn is_explained(problem: &Problem) -> bool {
    matches!(problem.notes.first(), Some(Note::Explanation(_) | Note::ListItem(_)))
}

fn note_row(note: &Note) -> Row {
    match note {
        Note::Explanation(text) => sentence_row(text),
        Note::ListItem(text) => Row::prose("-", text),
        Note::AtRisk(text) | Note::Remark(text) => Row::note(text),
    }
}

fn hidden_symptoms_row(cause: &Cause, hidden: usize) -> Option<Row> {
    let count = hidden as u64 + cause.omitted_count;
    let subject = counted(Thousands(count), "related problem is", "related problems are");
    (count > 0).then(|| Row::note(&format!("{subject} not shown")))
}

/// The directory that locations are relative to, if only one node was read.
fn only_metadata_dir<'a>(assessment: &'a Assessment, cause: &Cause) -> Option<&'a Path> {
    let nodes = &assessment.cluster.nodes;
    match cause.nodes.first() {
        Some(&node) if nodes.len() == 1 => nodes[node].log.dir(),
        _ => None,
    }
}

fn describe_symptom(symptom: &Problem, dir: Option<&Path>) -> String {
    if symptom.location == Location::default() {
        return symptom.summary.clone();
    }
    format!("{} ({})", symptom.summary, format_relative_location(&symptom.location, dir))
}

fn verbose_place_row(problem: &Problem, dir: Option<&Path>) -> Option<Row> {
    if problem.has_itemized_subjects() {
        place_row(problem)
    } else if problem.location == Location::default() {
        None
    } else {
        Some(Row::prose("-->", format_relative_location(&problem.location, dir)))
    }
}

/// All the consequences of a problem, and what Kafka would do about it.
fn effect_rows(problem: &Problem, impact: &Impact) -> Vec<Row> {
    let mut rows = Vec::new();
    rows.extend(describe_consequences(problem).map(sentence_row));
    for text in [&problem.kafka_behavior, &impact.main, &impact.further] {
        rows.extend(text.as_ref().map(sentence_row));
    }
    rows.extend(custom_consequence_rows(problem));
    rows
}

/// What was expected and found, what is lost, and what is still readable.
fn finding_rows(problem: &Problem, dir: Option<&Path>) -> Vec<Row> {
    let mut rows = Vec::new();
    for (label, value) in [("Expected", &problem.expected), ("Found", &problem.found)] {
        rows.extend(value.as_ref().map(|value| Row::new(label, value)));
    }
    if let Some((location, what)) = &problem.conflict {
        rows.push(related_place_row("Conflict", what, location, dir));
    }
    if let Some(cause) = &problem.caused_by {
        rows.push(related_place_row("Cause", &cause.explanation, &cause.location, dir));
    }
    // Records that were not given are not lost.
    if problem.code != Code::PartialLog {
        rows.extend(
            problem.lost.as_ref().and_then(describe_loss).map(|text| Row::new("Loss", text)),
        );
    }
    rows.extend(salvageable_batch_rows(problem, MAX_VERBOSE_ITEMS));
    rows
}

/// Whether skipping the record would help, and what the code means.
fn general_remarks(problem: &Problem) -> Vec<&'static str> {
    let mut remarks = Vec::new();
    match problem.loads_if_record_skipped {
        Some(true) => remarks.push("Without this record, the rest of the log would load."),
        Some(false) => remarks.push("The log would not load even without this record."),
        None => {}
    }
    // The general meaning does not apply to a problem that another one caused.
    if problem.caused_by.is_none()
        && let Some(rule) = find_rule(problem.code)
    {
        remarks.push(rule.meaning);
    }
    remarks
}

fn related_place_row(label: &str, what: &str, location: &Location, dir: Option<&Path>) -> Row {
    Row::new(label, format!("{what} ({})", format_relative_location(location, dir)))
}

fn salvageable_batch_rows(problem: &Problem, max: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    for batch in problem.salvageable_batches.iter().take(max) {
        let crc = if batch.verified_crc.is_some() { "valid CRC" } else { "CRC not checked" };
        let (first, last) = batch.first_and_last_offset;
        let records = counted(Thousands(batch.complete_record_count), "record", "records");
        let text = format!(
            "byte {}: {}, {records}, {crc}, not applied",
            batch.position,
            describe_offsets(first, last)
        );
        rows.push(Row::new(if rows.is_empty() { "Readable data" } else { "" }, text));
    }
    rows.extend(Row::and_n_more(problem.salvageable_batches.len().saturating_sub(max) as u64));
    rows
}

/// The first objects that it is about, each with the record that made it so.
fn subject_rows(problem: &Problem, max: usize) -> Vec<Row> {
    let has_own_list = matches!(problem.notes.first(), Some(Note::ListItem(_)));
    if !problem.has_itemized_subjects() || has_own_list {
        return Vec::new();
    }
    let subjects = &problem.subjects;
    // Each mistake that is left out would cost another restart.
    let lists_mistakes = problem.code == Code::SERVER_PROPERTIES
        && subjects.listed.iter().any(|subject| !subject.description.is_empty());
    let max = if lists_mistakes { subjects.listed.len() } else { max };

    let mut rows = Vec::new();
    for subject in subjects.listed.iter().take(max) {
        if subjects.count == 1 && subject.description.is_empty() {
            break;
        }
        let mut text = subject.name.clone();
        if !subject.description.is_empty() {
            text += &format!(": {}", subject.description);
        }
        if let Some(offset) = describe_log_offset(&subject.location) {
            text = format!("{} ({offset})", text.trim_end_matches('.'));
        }
        rows.push(Row::prose("-", text).with_link(&*subject.tree_path));
    }

    if let more @ 1.. = subjects.count.saturating_sub(max as u64) {
        rows.push(Row::prose("-", format!("and {} more", Thousands(more))));
    }
    rows
}

/// The counts that are particular to one rule, and do not fit into a common sentence.
fn custom_consequence_rows(problem: &Problem) -> impl Iterator<Item = Row> {
    let all = problem.consequences.iter();
    let custom = all.filter(|it| matches!(it.kind, ConsequenceKind::Custom(_)));
    custom.map(|consequence| consequence_row(consequence, problem))
}

/// One of the consequences of a problem as a sentence.
pub(crate) fn consequence_row(consequence: &Consequence, problem: &Problem) -> Row {
    sentence_row(describe_consequence(consequence, problem))
}

fn describe_loss(loss: &DataLoss) -> Option<String> {
    let parts = [
        loss.record_count.map(|records| counted(Thousands(records), "record", "records")),
        loss.first_and_last_offset.map(|(first, last)| describe_offsets(first, last)),
        loss.bytes.map(|bytes| counted(Thousands(bytes), "byte", "bytes")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// The offset of a record, unless it is in a snapshot, where all records share one.
fn describe_log_offset(location: &Location) -> Option<String> {
    let name = location.file.as_deref().and_then(Path::file_name);
    let in_snapshot = name
        .and_then(|name| FileKind::from_name(&name.to_string_lossy()))
        .is_some_and(FileKind::is_snapshot);
    if in_snapshot {
        return None;
    }

    location.offset?.known().map(|offset| format!("offset {offset}"))
}

/// A place, with its file by its name in the directory.
fn format_relative_location(location: &Location, dir: Option<&Path>) -> String {
    let file = location
        .file
        .as_deref()
        .map(|file| dir.and_then(|dir| file.strip_prefix(dir).ok()).unwrap_or(file));
    Location { file: file.map(Into::into), ..location.clone() }.to_string()
}

fn describe_offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first}-{last}") }
}

/// The filter that selects the partitions of a problem, and any that are like them for another
/// reason.
pub(crate) fn partition_filter_for(code: Code) -> Option<&'static str> {
    Some(match code {
        Code::OFFLINE_PARTITION => "offline",
        Code::UNDER_REPLICATED_PARTITION => "underReplicated",
        Code::UNDER_MIN_ISR => "underMinIsr",
        Code::AT_MIN_ISR => "atMinIsr",
        _ => return None,
    })
}
