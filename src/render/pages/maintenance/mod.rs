//! The pages about a planned step, and what they have in common.

pub(crate) mod preflight;
pub(crate) mod whatif;

use crate::answers::maintenance::StepAnswer;
use crate::answers::maintenance::row::StepRow;
use crate::base::text::Detail;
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

    page.add_doubts(step.doubts.first_lines(detail));
    add_details(&mut page);

    let doubts = step.doubts.last_lines(detail);
    if basis.is_some() || !doubts.is_empty() {
        page.blank_line();
    }
    page.optional_line(basis, None);
    page.add_doubts(doubts);
    page
}
