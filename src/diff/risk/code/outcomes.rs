//! The risks that a change has for each value of the static configs that are not known.

use super::{RiskCode, RiskLevel, RiskSet};
use crate::model::effective_configs::SharedUnseen;
use itertools::iproduct;
use std::collections::{BTreeMap, BTreeSet};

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

    /// The risks in which it differs from another, by default or at worst.
    pub(super) fn difference(&self, other: &Self) -> RiskSet {
        let differ = |one: RiskSet, other: RiskSet| one.without(other).union(other.without(one));
        differ(self.by_default, other.by_default).union(differ(self.all_risks(), other.all_risks()))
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

/// The configs that decide among some outcomes, by the risks that they decide on.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DecidingConfigs(BTreeMap<RiskSet, SharedUnseen>);

impl DecidingConfigs {
    pub(super) fn add(&mut self, risks: RiskSet, configs: &SharedUnseen) {
        self.0.entry(risks).or_default().merge(configs);
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for (risks, configs) in &other.0 {
            self.add(*risks, configs);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Those that decide on a risk that `matters`, or else all.
    pub(crate) fn of_risks(&self, matters: impl Fn(RiskCode) -> bool) -> SharedUnseen {
        let is_wanted = |risks: &RiskSet| risks.iter().any(&matters);
        let has_wanted = self.0.keys().any(is_wanted);
        let mut all = SharedUnseen::default();
        for (risks, configs) in &self.0 {
            if !has_wanted || is_wanted(risks) {
                all.merge(configs);
            }
        }
        all
    }

    /// Those that can leave a change unrated.
    pub(crate) fn of_level(&self) -> SharedUnseen {
        self.of_risks(|code| code.level() != RiskLevel::Low)
    }
}
