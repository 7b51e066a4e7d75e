//! `diff -v`: a small page per object, so that millions of them can be streamed.

use super::Input;
use super::summary::Counts;
use crate::diff::{Danger, Difference, Risk};
use crate::image::State;
use crate::page::{Page, Row, Tone, action_words, field_rows, mark};
use crate::source::RecordRef;
use crate::text::{Thousands, Utc};

pub(super) struct Text<'a> {
    pub(super) inputs: &'a (Input<'a>, Input<'a>),
    pub(super) reveal: bool,
    pub(super) origins: bool,
    /// The worst danger of the previous difference; None before the first.
    pub(super) previous: Option<Option<Danger>>,
}

impl Text<'_> {
    pub(super) fn difference(&mut self, difference: &Difference, risks: Option<&[Risk]>) -> Page {
        let (before, after) = self.inputs;
        let danger = risks.and_then(<[Risk]>::first).map(|risk| risk.code.danger());
        let previous = self.previous.replace(danger);
        let mut page = Page::default();
        if previous.is_none() {
            page = super::brief::introduction(self.inputs);
            page.line(format!("--- {}", before.words()), Tone::Heading);
            page.line(format!("+++ {}", after.words()), Tone::Heading);
        }
        if previous != Some(danger) {
            page.line("", None);
            if risks.is_some() {
                page.line(format!("{} risk", danger.map_or("no known", Danger::name)), danger.map(tone));
            }
        }
        let (mark, color) = mark(difference.action);
        let words = format!("{mark} {} {}", difference.words(), action_words(difference.action));
        page.line(words, color.unwrap_or(Tone::Heading));
        let risk = |Risk { code, reason }: &Risk| {
            Row::new("risk", format!("{reason} ({})", code.name())).toned(tone(code.danger()))
        };
        let mut rows: Vec<Row> = risks.unwrap_or_default().iter().map(risk).collect();
        rows.extend(field_rows(Some(&difference.id), &difference.fields, self.reveal));
        if self.origins {
            rows.extend(origin("old record", &before.state, difference.before));
            rows.extend(origin("new record", &after.state, difference.after));
        }
        page.rows(rows);
        page
    }
}

pub(super) fn totals(counts: &Counts, most: u64) -> Page {
    let mut page = Page::default();
    if counts.total() > 0 {
        page.line("", None);
        if let rest @ 1.. = counts.total().saturating_sub(most) {
            page.line(format!("{} more are not shown", Thousands(rest)), None);
        }
        page.line(counts.line(), None);
    }
    page
}

fn origin(label: &str, state: &State, at: Option<RecordRef>) -> Option<Row> {
    let origin = state.image().log().origin(at?)?;
    let file = origin.file.file_name().unwrap_or_default().to_string_lossy();
    let bound = if origin.in_checkpoint { "at or before " } else { "" };
    let time = if origin.time.0 >= 0 { format!(", {}", Utc(origin.time)) } else { String::new() };
    let words =
        format!("{bound}offset {}, epoch {}{time}, {file} byte {}", origin.offset, origin.epoch, origin.position);
    Some(Row::new(label, words).toned(Tone::Quiet))
}

fn tone(danger: Danger) -> Tone {
    match danger {
        Danger::High => Tone::Bad,
        Danger::Medium => Tone::Notice,
        Danger::Low => Tone::Heading,
    }
}
