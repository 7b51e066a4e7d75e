//! The risks that a change has for each value of the static configs that are not known.

use super::RiskSet;
use itertools::iproduct;
use std::collections::BTreeSet;

/// A gate fails by the first of them, and passes only by all.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Outcomes {
    /// With Kafka's defaults where no source shows a value, and the mildest where it is hidden.
    pub(crate) by_default: RiskSet,
    others: BTreeSet<RiskSet>,
}

impl From<RiskSet> for Outcomes {
    fn from(certain: RiskSet) -> Self {
        Self { by_default: certain, others: BTreeSet::new() }
    }
}

impl Outcomes {
    pub(super) fn new(by_default: RiskSet, others: impl IntoIterator<Item = RiskSet>) -> Self {
        let others = others.into_iter().filter(|risks| *risks != by_default).collect();
        Self { by_default, others }
    }

    /// Whether there is only one.
    pub(crate) fn is_certain(&self) -> bool {
        self.others.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = RiskSet> + Clone {
        std::iter::once(self.by_default).chain(self.others.iter().copied())
    }

    /// The risks that are in any of them.
    pub(crate) fn all_risks(&self) -> RiskSet {
        self.iter().fold(RiskSet::default(), RiskSet::union)
    }

    #[must_use]
    pub(crate) fn map(&self, change: impl Fn(RiskSet) -> RiskSet) -> Self {
        Self::new(change(self.by_default), self.others.iter().copied().map(&change))
    }

    /// For the risks of two rules together, whose configs may have any pair of values.
    #[must_use]
    pub(super) fn combine(&self, other: &Self) -> Self {
        let by_default = self.by_default.union(other.by_default);
        let pairs = iproduct!(self.iter(), other.iter());
        Self::new(by_default, pairs.map(|(one, other)| one.union(other)))
    }
}
