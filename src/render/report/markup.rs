//! Pages, rows and tables as HTML.

use crate::base::problem::Severity;
use crate::base::text::{HumanTime, Thousands, capitalize, escape_keeping_shell_quotes};
use crate::model::{DerivedState, Field, Id, Kind, Value, ValueFormat};
use crate::record::schema::snake_case;
use crate::render::{Block, Page, Row, Tone};
use maud::{Markup, html};

/// The longest list that a reader can be expected to go through.
pub(super) const MAX_ROWS: usize = 200;

/// A sentence, with invisible characters spelled out as in a terminal. A command of ours is set as
/// code.
pub(super) fn text_to_html(sentence: &str) -> Markup {
    let escaped = escape_keeping_shell_quotes(sentence);
    match escaped
        .split_once("`kraftlens ")
        .and_then(|(before, rest)| Some((before, rest.split_once('`')?)))
    {
        Some((before, (command, after))) => {
            html! { (before) code { "kraftlens " (command) } (after) }
        }
        None => html! { (escaped) },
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

pub(super) fn page_to_html(page: &Page) -> Markup {
    html! { @for block in &page.blocks { @match block {
        Block::Text(sentence, tone) => p.(tone_class(*tone)) { (text_to_html(sentence)) },
        Block::ProblemHeading(row) => h4.(tone_class(row.tone)) {
            b { (row.label) } " " span { (text_to_html(&row.text)) }
        },
        Block::Rows(_, all) => (rows_to_html(all)),
        Block::Note(_) | Block::Line(_) | Block::Lanes(_) | Block::Section(_) => pre {
            (block.plain_lines().join("\n"))
        },
        Block::Table(all) => table {
            @for cells in all { tr { @for cell in cells { td { (text_to_html(cell)) } } } }
        },
    } } }
}

pub(super) fn rows_to_html(rows: &[Row]) -> Markup {
    html! { dl { @for row in rows {
        @let is_prose = row.prose_indent.is_some();
        @if !row.label.is_empty() && !is_prose { dt { (text_to_html(&row.label)) } }
        dd.(tone_class(row.tone)).prose[is_prose] {
            @if !row.label.is_empty() && is_prose { b { (row.label) } " " }
            @if row.is_command {
                pre { (escape_keeping_shell_quotes(&row.text)) }
            } @else {
                (text_to_html(&row.text))
            }
        }
    } } }
}

pub(super) fn table(head: &[impl AsRef<str>], rows: impl Iterator<Item = Markup>) -> Markup {
    html! { div.scroll { table {
        thead { tr { @for name in head { th { (name.as_ref()) } } } }
        tbody { @for row in rows { (row) } }
    } } }
}

/// Says that a list of `count` entries was cut, and which command has all of them.
pub(super) fn truncation_note(count: usize, command: &str) -> Markup {
    html! { @if count > MAX_ROWS {
        p.intro {
            "These are " (MAX_ROWS) " of " (Thousands(count as u64)) ". "
            code { (command) } " shows all."
        }
    } }
}

/// The objects of a kind with the usual columns of `list`, except those that are empty in every
/// row.
pub(super) fn object_table(derived: &DerivedState<'_>, kind: Kind) -> Markup {
    let ids = derived.ids(kind);
    let mut fields: Vec<&Field> = kind.fields().filter(|field| field.is_default_column).collect();
    let values = |id: &Id| {
        let object = derived.object(id.clone())?;
        Some(fields.iter().map(|field| (field.name, field.value(&object, Some(derived)))).collect())
    };
    let rows: Vec<Vec<(&str, Value)>> = ids.iter().take(MAX_ROWS).filter_map(values).collect();
    fields.retain(|field| {
        rows.iter().flatten().any(|(name, value)| *name == field.name && !value.is_empty())
    });
    let head: Vec<String> = fields.iter().map(|field| column_heading(field.name)).collect();
    let row = |cells: &Vec<(&str, Value)>| {
        let shown = cells.iter().filter(|(name, _)| fields.iter().any(|field| field.name == *name));
        html! { tr { @for (_, value) in shown { @match value {
            Value::Time(time) if time.0 >= 0 => td.time { (HumanTime(*time)) },
            Value::TimeAtOrBefore(time, Some(after)) if time.0 >= 0 => td {
                "between " (HumanTime(*after)) " and " (HumanTime(*time))
            },
            Value::TimeAtOrBefore(time, None) if time.0 >= 0 => td.time {
                "before " (HumanTime(*time))
            },
            _ if value.is_empty() => td { "–" },
            _ => td { (value.format(ValueFormat::Inline)) },
        } } } }
    };
    html! {
        @if rows.is_empty() {
            p.empty { "None found." }
        } @else {
            (table(&head, rows.iter().map(row)))
        }
        (truncation_note(ids.len(), &format!("kraftlens list PATH {}", kind.plural())))
    }
}

/// `replicaCount` becomes `Replica count`.
fn column_heading(field: &str) -> String {
    capitalize(&snake_case(field).replace('_', " "))
}
