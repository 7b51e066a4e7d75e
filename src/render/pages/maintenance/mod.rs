//! The pages about a planned step, and what they have in common.

pub(crate) mod preflight;
pub(crate) mod whatif;

use crate::answers::maintenance::StepAnswer;
use crate::answers::maintenance::row::{MAX_ROWS, StepRow};
use crate::base::answer::AnswerStatus;
use crate::base::text::{Detail, Thousands};
use crate::render::pages::info::describe_not_checked;
use crate::render::{Page, Row, Tone};

impl From<StepRow> for Row {
    fn from(row: StepRow) -> Self {
        let StepRow { label, text, emphasis, is_prose } = row;
        let row = if is_prose { Self::prose(label, text) } else { Self::new(label, text) };
        row.with_tone(Tone::from_emphasis(emphasis))
    }
}

fn to_rows(rows: Vec<StepRow>) -> Vec<Row> {
    rows.into_iter().map(Row::from).collect()
}

/// The first rows, and a count of the others, which are not built.
fn capped_rows(all: impl ExactSizeIterator<Item = Row>) -> Vec<Row> {
    let more = all.len().saturating_sub(MAX_ROWS);
    let rest = (more > 0)
        .then(|| Row::new("", format!("and {} more (use -o json)", Thousands(more as u64))));
    all.take(MAX_ROWS).chain(rest).collect()
}

/// The headline, the details, and then the doubts in one block. `basis` says which state the answer
/// is about.
fn step_page(
    step: &StepAnswer,
    basis: Option<String>,
    detail: Detail,
    add_details: impl FnOnce(&mut Page),
) -> Page {
    let mut page = Page::default();
    page.add_headline(step.answer.headline());
    if step.is_refusal {
        return page;
    }

    let mut not_checked = describe_not_checked(&step.not_checked, detail);
    if step.answer.status() == AnswerStatus::Clear {
        page.optional_line(not_checked.take(), Some(Tone::Dim));
    }
    add_details(&mut page);

    let mut doubts = Vec::from_iter(step.open_questions.iter().map(|it| Row::prose("help:", it)));
    doubts.extend(step.notes.iter().map(|note| Row::note(note)));
    page.paragraph(doubts);

    if basis.is_some() || not_checked.is_some() {
        page.blank_line();
    }
    page.optional_line(basis, None);
    page.optional_line(not_checked, Some(Tone::Dim));
    page
}
