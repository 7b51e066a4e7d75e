//! The JSON of `audit`.

use super::Audited;
use crate::audit::Audit;
use crate::cli::console::Console;
use crate::cli::json;
use crate::cli::outcome::Failure;
use crate::diagnosis::{Diagnosis, Situation};
use crate::overview::{Comparison, Subject};
use crate::problem::{Count, Problem};
use serde::Serialize;

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    /// One for each PATH, or for each copy below the only one.
    copies: Vec<Copy>,
    /// How the copies below one PATH compare; null for a single copy.
    comparison: Option<&'a Comparison>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Copy {
    #[serde(flatten)]
    subject: Subject,
    #[serde(flatten)]
    situation: Situation,
    /// The first line of the text.
    headline: String,
    /// All problems by kind.
    counts: Vec<Count>,
    /// How many problems the baseline accepted.
    accepted: u64,
    /// Problems that prevent a start first, then by severity.
    problems: Vec<Problem>,
}

pub(super) fn print(
    all: &[Audited],
    comparison: Option<&Comparison>,
    console: &mut Console<'_>,
) -> Result<(), Failure> {
    json::print(&Document { copies: all.iter().map(Copy::of).collect(), comparison }, console)
}

impl Copy {
    fn of(audited: &Audited) -> Self {
        let audit: &Audit = &audited.audit;
        let diagnosis = Diagnosis::of(audit);
        Self {
            subject: Subject::of(&audit.state, &audited.path),
            headline: diagnosis.headline(),
            situation: diagnosis.situation,
            counts: audit.counts(),
            accepted: audit.accepted,
            problems: audited.problems(),
        }
    }
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Document<'static>>("audit");
}
