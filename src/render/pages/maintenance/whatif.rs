//! The page of `whatif`.

use super::{step_page, to_rows};
use crate::answers::maintenance::StepAnswer;
use crate::answers::maintenance::outage::OutageReview;
use crate::answers::maintenance::outage_rows::{first_harmful_part, rows_of_each, rows_of_one};
use crate::base::text::Detail;
use crate::render::{Page, Tone};

/// `basis` says which state the answer is about. `command` makes the command line that shows a
/// single part.
pub(crate) fn whatif_page(
    review: &OutageReview<'_>,
    step: &StepAnswer,
    basis: Option<String>,
    command: impl Fn(&str) -> String,
) -> Page {
    step_page(step, basis, Detail::Overview, |page| match review.brokers_and_racks() {
        Some((brokers, racks)) => {
            page.paragraph(to_rows(rows_of_each(brokers, racks)));
            if let Some(part) = first_harmful_part(brokers, racks) {
                page.blank_line();
                page.line(format!("To list the partitions, run `{}`.", command(&part)), Tone::Dim);
            }
        }
        None => page.paragraph(to_rows(rows_of_one(&review.outages[0]))),
    })
}
