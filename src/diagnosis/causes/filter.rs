//! Selects the causes that a command shows. A filter hides problems; it never changes the plan.

use crate::base::problem::{Code, Consequence};
use crate::diagnosis::rule_runner::Baseline;
use crate::diagnosis::{Cause, Scope};
use std::collections::BTreeSet;

/// Which causes to show. The default shows all.
#[derive(Clone, Debug, Default)]
pub(crate) struct CauseFilter {
    /// Show only what [concerns a start](Cause::concerns_start).
    pub is_only_for_start: bool,
    /// Show only causes that have one of these codes, as their own or as that of a symptom; empty
    /// means all.
    pub only_codes: BTreeSet<String>,
    /// Hide causes with these codes.
    pub ignored_codes: BTreeSet<String>,
    /// Hide what was accepted. For the objects of rules, give it to
    /// [`diagnose`](crate::diagnosis::diagnose) as well.
    pub baseline: Baseline,
}

impl CauseFilter {
    pub(crate) fn selects(&self, cause: &Cause) -> bool {
        // What a filter looks for may be in the records or files that these are about.
        if matches!(cause.problem.code, Code::OldLastRecord | Code::NotPermitted) {
            return !self.is_suppressed(cause);
        }

        let consequences = cause.problem.consequences.iter().filter_map(Consequence::code);
        let mut codes = cause.problems().map(|problem| problem.code).chain(consequences);
        (!self.is_only_for_start || cause.concerns_start())
            && (self.only_codes.is_empty()
                || codes.any(|code| self.only_codes.contains(code.as_str())))
            && !self.is_suppressed(cause)
    }

    /// Whether the user has said that they know of this cause.
    pub(crate) fn is_suppressed(&self, cause: &Cause) -> bool {
        self.ignored_codes.contains(cause.problem.code.as_str()) || self.is_in_baseline(cause)
    }

    /// Whether the baseline has the cause with all its symptoms.
    pub(crate) fn is_in_baseline(&self, cause: &Cause) -> bool {
        cause.problems().all(|problem| self.baseline.accepts(problem))
    }
}

impl Cause {
    /// Whether `verify` reports it: it is about the files, or it is a problem of the state that
    /// decides if the nodes may start.
    pub(crate) fn concerns_start(&self) -> bool {
        self.scope != Scope::State || self.problem.endangers_start || self.fatal_config().is_some()
    }
}

/// Accepts these causes with their symptoms. The rules should list up to
/// [`Baseline::MAX_OBJECTS_PER_PROBLEM`] objects each.
pub(crate) fn to_baseline<'a>(causes: impl IntoIterator<Item = &'a Cause>) -> Baseline {
    let mut baseline = Baseline::default();
    for problem in causes.into_iter().flat_map(Cause::problems) {
        baseline.add(problem);
    }
    baseline
}
