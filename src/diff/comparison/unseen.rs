//! Sums up how the risks of a comparison depend on static configs that are not known. There may be
//! millions of such changes, but only a few distinct sets of outcomes.

use crate::diff::AssessedDifference;
use crate::diff::risk::{Assumption, DecidingConfigs, Outcomes, RiskSet};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct UnseenTotals {
    /// The risks of the changes that depend on no such config.
    pub(crate) certain_risks: RiskSet,
    /// Those of them that no assumption has raised.
    pub(crate) proven_risks: RiskSet,
    /// The other changes, by the risks that they have for each value of those configs.
    pub(crate) by_outcomes: BTreeMap<Outcomes, DependentChanges>,
    /// The counted changes that are unrated because of them.
    pub(crate) unrated: DependentChanges,
    /// Those that are medium or high only with Kafka's defaults.
    pub(crate) conditional: DependentChanges,
    pub(crate) assumptions: BTreeSet<Assumption>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DependentChanges {
    pub(crate) count: u64,
    /// Unescaped: `partition orders-3`.
    pub(crate) first_object: String,
    pub(crate) configs: DecidingConfigs,
}

impl DependentChanges {
    pub(super) fn add(&mut self, change: &AssessedDifference) {
        if self.count == 0 {
            self.first_object = change.difference.object_description();
        }
        self.count += 1;
        self.configs.merge(&change.dependence.configs);
    }

    /// `None` if there are none.
    pub(crate) fn join<'d>(all: impl IntoIterator<Item = &'d Self>) -> Option<Self> {
        let mut all = all.into_iter();
        let mut joined = all.next()?.clone();
        for other in all {
            joined.count += other.count;
            joined.configs.merge(&other.configs);
        }
        Some(joined)
    }
}

impl UnseenTotals {
    pub(super) fn add(&mut self, change: &AssessedDifference) {
        self.assumptions.extend(&change.dependence.assumptions);
        let outcomes = change.outcomes();
        if outcomes.is_certain() {
            self.certain_risks = self.certain_risks.union(outcomes.by_default);
            if !change.dependence.assumptions.iter().any(|it| it.can_raise_risk()) {
                self.proven_risks = self.proven_risks.union(outcomes.by_default);
            }
        } else {
            self.by_outcomes.entry(outcomes.clone()).or_default().add(change);
        }
    }

    /// The risks that any change has for any values.
    pub(crate) fn all_risks(&self) -> RiskSet {
        self.by_outcomes.keys().map(Outcomes::all_risks).fold(self.certain_risks, RiskSet::union)
    }
}
