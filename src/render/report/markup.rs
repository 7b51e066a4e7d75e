//! Pages, rows and tables as HTML.

use super::ratings::Ratings;
use crate::answers::stopped_cluster::stopped_cluster_note;
use crate::base::ids::Timestamp;
use crate::base::problem::Severity;
use crate::base::text::{
    BareTime, HumanTime, Thousands, capitalize, counted, escape, escape_keeping_shell_quotes,
    zone_label,
};
use crate::history::Importance;
use crate::image::BrokerState;
use crate::model::nodes::ControllerState;
use crate::model::{DerivedState, Field, Id, Kind, Value, ValueFormat};
use crate::record::schema::snake_case;
use crate::render::formats::fit::is_name_column;
use crate::render::subject::{Mark, ProblemMarks, Subject};
use crate::render::{Block, Page, Row, Tone};
use itertools::Itertools as _;
use maud::{Html, html};
use std::cmp::Reverse;

/// The longest list that a reader can be expected to go through.
pub(super) const MAX_ROWS: usize = 200;

/// A table with more rows shows only its first [`UNFOLDED_ROWS`] at first.
const MAX_ROWS_WITHOUT_FOLD: usize = 15;
const UNFOLDED_ROWS: usize = 10;

/// It goes before each row, lane and section, to keep the file readable for diff and grep.
pub(super) const LINE_BREAK: &str = "\n";

/// Any text, with invisible characters spelled out as in a terminal.
pub(super) fn text_to_html(text: &str) -> Html {
    html! { (escape_keeping_shell_quotes(text)) }
}

/// One of our sentences, in which backticks mark code as they do in Markdown.
pub(super) fn prose_to_html(sentence: &str) -> Html {
    let parts: Vec<&str> = sentence.split('`').collect();
    // A backtick without a partner is part of a name.
    if parts.len() % 2 != 1 {
        return text_to_html(sentence);
    }
    html! { @for (index, part) in parts.into_iter().enumerate() {
        @if index % 2 == 1 { code { (text_to_html(part)) } } @else { (text_to_html(part)) }
    } }
}

/// Stands in for an empty table. The records that could not be read may have had its rows.
pub(super) fn nothing_found(derived: &DerivedState<'_>) -> Html {
    if derived.state().image().is_incomplete() {
        html! { p.empty { "Unknown: some records could not be read." } }
    } else {
        html! { p.empty { "None found." } }
    }
}

/// A name is never cut. It gets its width before the other cells of its row do.
pub(super) fn name_to_html(name: &str) -> Html {
    html! { span.name { (escape(name)) } }
}

/// The zone that the heading of a report names, so that its tables need not repeat it. Sentences
/// are the same as in a terminal, and have theirs.
#[derive(Clone, Copy)]
pub(super) struct HeadingZone {
    heading_time: Timestamp,
}

impl HeadingZone {
    pub(super) fn at(time: Timestamp) -> Self {
        Self { heading_time: time }
    }

    /// A time with another label, such as CEST beside CET, still has it.
    pub(super) fn format(self, time: Timestamp) -> String {
        if zone_label(time) == zone_label(self.heading_time) {
            BareTime(time).to_string()
        } else {
            HumanTime(time).to_string()
        }
    }
}

pub(super) fn severity_class(severity: Option<Severity>) -> &'static str {
    tone_class(severity.and_then(Tone::from_severity))
}

fn tone_class(tone: Option<Tone>) -> &'static str {
    match tone {
        Some(Tone::Error) => "error",
        Some(Tone::Warning) => "warning",
        _ => "plain",
    }
}

pub(super) fn page_to_html(page: &Page) -> Html {
    html! { @for block in &page.blocks { @match block {
        Block::Text(sentence, tone) => p.(tone_class(*tone)) { (prose_to_html(sentence)) },
        Block::LinkedText(row) | Block::ProblemHeading(row) => p.(tone_class(row.tone)) {
            (prose_to_html(&row.text))
        },
        Block::Rows(_, all) => (rows_to_html(all)),
        Block::Note(_) | Block::Line(_) | Block::Lanes(_) | Block::Section(_) => pre {
            (block.plain_lines().join("\n"))
        },
        Block::Table(table) => table {
            @for cells in &table.rows {
                (LINE_BREAK)
                tr { @for cell in cells { td { (text_to_html(cell)) } } }
            }
        },
    } } }
}

pub(super) fn rows_to_html(rows: &[Row]) -> Html {
    html! { dl { @for row in rows {
        @let is_prose = row.prose_indent.is_some();
        @let is_substep = row.prose_indent > Some(0) && row.label.ends_with('.');
        @if !row.label.is_empty() && !is_prose { dt { (text_to_html(&row.label)) } }
        dd.(tone_class(row.tone)).prose[is_prose].substep[is_substep] {
            @if !row.label.is_empty() && is_prose { b { (row.label) } " " }
            @if row.is_command {
                pre { (escape_keeping_shell_quotes(&row.text)) }
            } @else {
                (prose_to_html(&row.text))
            }
        }
    } } }
}

/// A long table is folded after its first rows.
pub(super) fn table(head: &[impl AsRef<str>], rows: impl Iterator<Item = Html>) -> Html {
    let rows: Vec<Html> = rows.collect();
    if rows.len() <= MAX_ROWS_WITHOUT_FOLD {
        return unfolded_table(head, &rows);
    }

    let (first, rest) = rows.split_at(UNFOLDED_ROWS);
    html! { (unfolded_table(head, first)) (folded_table(head, rest, "")) }
}

/// Keeps the `limit` most important items, and folds all but the first few of those. Each part of
/// the table is in the order of `items`, which also decides between items of equal importance.
pub(super) fn ranked_table<T>(
    head: &[impl AsRef<str>],
    items: &[(Importance, T)],
    limit: usize,
    to_row: impl Fn(&T) -> Html,
) -> Html {
    if items.len() <= MAX_ROWS_WITHOUT_FOLD {
        return table(head, items.iter().map(|(_, item)| to_row(item)));
    }

    let mut ranked = Vec::from_iter(0..items.len());
    ranked.sort_by_key(|index| items[*index].0);
    ranked.truncate(limit);
    let lasting_count = ranked.partition_point(|index| items[*index].0 < Importance::ShortLived);
    let (lasting, short_lived) = ranked.split_at(lasting_count);
    let (unfolded, folded) = choose_unfolded(lasting, |index| items[index].0);

    let rows = |indexes: &[usize]| -> Vec<Html> {
        indexes.iter().sorted().map(|index| to_row(&items[*index].1)).collect()
    };
    let skips_rows = unfolded.iter().any(|index| *index >= unfolded.len());
    html! {
        @if skips_rows {
            p.intro { "These rows were chosen by importance. The others are folded." }
        }
        @if !unfolded.is_empty() { (unfolded_table(head, &rows(&unfolded))) }
        (folded_table(head, &rows(&folded), ""))
        (folded_table(head, &rows(short_lived), " about objects that came and went"))
    }
}

/// Splits indexes, the most important first, into those that are shown and those that are folded.
fn choose_unfolded(
    ranked: &[usize],
    importance: impl Fn(usize) -> Importance,
) -> (Vec<usize>, Vec<usize>) {
    let mut unfolded = Vec::new();
    let mut folded = Vec::new();
    // Each level has rows of its own, or many ordinary grants would hide the one revocation.
    for level in ranked.chunk_by(|a, b| importance(*a) == importance(*b)) {
        let share = match importance(level[0]) {
            Importance::Marked | Importance::High => 30,
            Importance::Ordinary => 3,
            Importance::Routine | Importance::ShortLived => 0,
        };
        let (first, rest) = level.split_at(share.min(level.len()));
        unfolded.extend(first);
        folded.extend(rest);
    }

    let free_rows = UNFOLDED_ROWS.saturating_sub(unfolded.len()).min(folded.len());
    unfolded.extend(folded.drain(..free_rows));
    (unfolded, folded)
}

/// Nothing if there are no rows. `about` follows their number.
fn folded_table(head: &[impl AsRef<str>], rows: &[Html], about: &str) -> Html {
    html! { @if !rows.is_empty() { details.more {
        summary { (counted(Thousands(rows.len() as u64), "more row", "more rows")) (about) }
        (unfolded_table(head, rows))
    } } }
}

fn unfolded_table(head: &[impl AsRef<str>], rows: &[Html]) -> Html {
    // On a phone, the style sheet repeats the headings in each row.
    let mut labels = Vec::new();
    for (index, name) in head.iter().enumerate() {
        labels.push(format!("--h{}:'{}'", index + 1, name.as_ref()));
    }
    html! { div.scroll { table style=(labels.join(";")) {
        thead { (LINE_BREAK) tr { @for name in head { th { (name.as_ref()) } } } }
        tbody { @for row in rows { (LINE_BREAK) (row) } }
    } } }
}

/// Says that a list of `count` entries was cut, and which command has all of them.
pub(super) fn truncation_note(count: usize, command: &str) -> Html {
    shortened_list_note(MAX_ROWS, count, command)
}

/// The same for a list with another limit than [`MAX_ROWS`].
pub(super) fn shortened_list_note(limit: usize, count: usize, command: &str) -> Html {
    html! { @if count > limit {
        p.intro {
            "These are " (Thousands(limit as u64)) " of " (Thousands(count as u64)) ". "
            code { (command) } " shows all."
        }
    } }
}

/// The objects of a kind with the usual columns of `list`, except those that are empty in every
/// row.
pub(super) fn object_table(
    derived: &DerivedState<'_>,
    kind: Kind,
    marks: &ProblemMarks,
    ratings: &Ratings,
    zone: HeadingZone,
) -> Html {
    let mut ids = derived.ids(kind);
    // The fold must not hide a node that is down, what a problem is about, or a risky change.
    ids.sort_by_cached_key(|id| {
        let severity = worst_mark(id, marks).map(|mark| mark.severity);
        let is_up = matches!(id, Id::Broker(id) if derived.is_broker_unfenced(*id));
        let has_high_risk = ratings.has_high_risk(id);
        (Reverse(severity), is_up, Reverse(has_high_risk))
    });

    let mut fields: Vec<&Field> = kind.fields().filter(|field| has_column(kind, field)).collect();
    let objects: Vec<_> =
        ids.iter().take(MAX_ROWS).filter_map(|id| derived.object(id.clone())).collect();
    fields.retain(|field| objects.iter().any(|it| !field.value(it, Some(derived)).is_empty()));

    let mut head: Vec<String> = fields.iter().map(|field| column_heading(field.name)).collect();
    let has_problems = objects.iter().any(|object| worst_mark(object.id(), marks).is_some());
    if has_problems {
        head.push("Problem".to_owned());
    }

    let mut rows = Vec::new();
    for object in &objects {
        let mark = worst_mark(object.id(), marks);
        rows.push(html! { tr {
            @for field in &fields {
                @let value = field.value(object, Some(derived));
                @if field.name == "state" { (state_cell(object.id(), &value, derived, marks)) }
                @else { (value_cell(field.name, &value, zone)) }
            }
            @if let Some(mark) = mark {
                td.state.(severity_class(Some(mark.severity))) title=(escape(&mark.title)) {
                    (mark.label())
                }
            } @else if has_problems { td {} }
        } });
    }
    html! {
        @if rows.is_empty() {
            (nothing_found(derived))
        } @else {
            (table(&head, rows.into_iter()))
        }
        (truncation_note(ids.len(), &format!("kraftlens list PATH {}", kind.plural())))
    }
}

fn worst_mark<'m>(id: &Id, marks: &'m ProblemMarks) -> Option<&'m Mark> {
    match id {
        Id::Broker(id) => marks.of_subject(Subject::Broker(*id)).first(),
        Id::Controller(id) => marks.of_subject(Subject::Controller(*id)).first(),
        _ => marks.of_tree_path(id.path(None)).first(),
    }
}

/// The state of a node in its color. It is not green beside an error, or if it is out of date.
fn state_cell(id: &Id, state: &Value, derived: &DerivedState<'_>, marks: &ProblemMarks) -> Html {
    let mut class = state_class(id, derived);
    let is_last_seen = class == "good" && marks.is_state_outdated;
    let has_error = worst_mark(id, marks).is_some_and(|mark| mark.severity == Severity::Error);
    if is_last_seen || class == "good" && has_error {
        class = "unknown";
    }
    html! { td.state.(class) {
        @if is_last_seen { "last seen: " }
        (state.format(ValueFormat::Inline))
    } }
}

fn state_class(id: &Id, derived: &DerivedState<'_>) -> &'static str {
    let image = derived.state().image();
    match id {
        Id::Broker(id) => match image.cluster().brokers().get(id).map(|it| it.state()) {
            Some(BrokerState::Active) => "good",
            _ if stopped_cluster_note(image).is_some() => "unknown",
            Some(BrokerState::ShuttingDown) => "warning",
            _ => "error",
        },
        Id::Controller(id) => match derived.controller_lifecycle(*id).map(|it| it.state) {
            Some(ControllerState::Leader | ControllerState::Voter) => "good",
            Some(ControllerState::NotAVoter) => "warning",
            Some(ControllerState::DecommissionedVoter) => "error",
            _ => "unknown",
        },
        _ => "plain",
    }
}

fn value_cell(column: &str, value: &Value, zone: HeadingZone) -> Html {
    html! { @match value {
        Value::Time(time) if time.0 >= 0 => td.time { (zone.format(*time)) },
        Value::TimeAtOrBefore(time, Some(after)) if time.0 >= 0 => td {
            "between " (zone.format(*after)) " and " (zone.format(*time))
        },
        Value::TimeAtOrBefore(time, None) if time.0 >= 0 => td.time {
            "before " (zone.format(*time))
        },
        Value::SetAt(time) if time.0 >= 0 => td.time { "set by " (zone.format(*time)) },
        _ if value.is_empty() => td { "–" },
        Value::Text(text) if column == "rack" || is_name_column(column) => td {
            (name_to_html(text))
        },
        _ => td { (value.format(ValueFormat::Inline)) },
    } }
}

fn has_column(kind: Kind, field: &Field) -> bool {
    match (kind, field.name) {
        (Kind::Broker, "since") => true,
        (Kind::Broker, "epoch") => false,
        _ => field.is_default_column,
    }
}

/// `replicaCount` becomes `Replica count`.
fn column_heading(field: &str) -> String {
    if field == "id" {
        return "ID".to_owned();
    }
    capitalize(&snake_case(field).replace('_', " "))
}
