//! The answer of `diff --expect`.

use crate::base::text::named;
use crate::diff::RiskCode;
use crate::model::{ObjectKey, Value};

named! {
    /// How the states depart from a plan.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum DeviationKind {
        /// A change that is not in the plan.
        Extra = "extra",
        /// A planned object changed in another way.
        Different = "different",
        /// A planned change did not happen.
        Missing = "missing",
        /// A planned move has not finished.
        Running = "running",
        /// The files do not show whether it is as planned.
        Unknown = "unknown",
    }
}

/// One way in which an object is not known to be as planned.
#[derive(Clone, Debug)]
pub struct Deviation {
    /// How it departs from the plan.
    pub kind: DeviationKind,
    pub(crate) key: ObjectKey,
    /// The object as a plan names it, or what an ACL says. Unescaped.
    pub subject: String,
    /// What was planned and what happened. Unescaped.
    pub summary: String,
    /// The field that it is about, if there is a single one.
    pub(crate) field: Option<String>,
    /// The planned new value of that field.
    pub(crate) planned: Option<Value>,
    /// Its value in the second state.
    pub(crate) actual: Option<Value>,
    /// The worst risk of an extra change.
    pub(crate) risk: Option<RiskCode>,
    /// Where the plan has the object.
    pub(crate) line: Option<usize>,
}

/// What a comparison with a plan has found.
#[derive(Clone, Debug, Default)]
pub struct PlanReport {
    /// By kind. The extra changes are ordered by their risk.
    pub deviations: Vec<Deviation>,
    /// The planned changes that are selected.
    pub(crate) planned: u64,
    /// Those of them that happened as planned.
    pub(crate) as_planned: u64,
    /// The partitions of a reassignment that did not have to move. They are not in `planned`.
    pub(crate) already_in_place: u64,
    /// The planned changes outside the selection.
    pub(crate) unselected: u64,
}

impl PlanReport {
    pub(crate) fn count(&self, kind: DeviationKind) -> u64 {
        self.deviations.iter().filter(|deviation| deviation.kind == kind).count() as u64
    }
}
