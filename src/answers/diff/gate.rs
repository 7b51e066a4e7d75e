//! `--fail-on`: the changes that cause exit status 1.

use super::blind_spots::is_never_selected;
use crate::base::text::distance_if_similar;
use crate::diff::{DependentChanges, RiskCode, RiskFilter, RiskLevel, RiskSet, Selection, Totals};
use crate::model::effective_configs::SharedUnseen;
use itertools::Itertools as _;
use std::fmt;
use std::str::FromStr;

/// All values of `--fail-on`. A change trips the gate if it meets any of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate(pub(crate) Vec<FailOn>);

impl Gate {
    /// The default, which any change trips.
    pub(crate) fn any_change() -> Self {
        Self(vec![FailOn::Any])
    }

    /// Whether a change trips it, with Kafka's defaults for the configs that no input shows.
    pub(super) fn is_tripped(&self, totals: &Totals) -> bool {
        self.is_tripped_without_configs(totals)
            || totals.unseen.by_outcomes.keys().any(|outcomes| self.stops(outcomes.by_default))
    }

    fn is_tripped_without_configs(&self, totals: &Totals) -> bool {
        (self.fails_on_any() && totals.has_changes()) || self.stops(totals.unseen.certain_risks)
    }

    /// Whether it fails whatever the nodes' configs are.
    pub(super) fn is_tripped_for_sure(&self, totals: &Totals) -> bool {
        (self.fails_on_any() && totals.has_changes()) || self.stops(totals.unseen.proven_risks)
    }

    /// The configs that decide whether these changes trip it.
    pub(super) fn deciding_configs(&self, changes: &DependentChanges) -> SharedUnseen {
        changes.configs.of_risks(|risk| self.is_about(risk))
    }

    /// The changes that trip it, if other values of those configs could let each of them pass.
    pub(super) fn conditional_changes(&self, totals: &Totals) -> Option<DependentChanges> {
        let all = &totals.unseen.by_outcomes;
        if self.is_tripped_without_configs(totals)
            || all.keys().any(|outcomes| outcomes.iter().all(|risks| self.stops(risks)))
        {
            return None;
        }
        let stopped = all.iter().filter(|(outcomes, _)| self.stops(outcomes.by_default));
        DependentChanges::join(stopped.map(|(_, changes)| changes))
    }

    /// The changes that pass with Kafka's defaults, but not with all values.
    pub(super) fn undecided_changes<'t>(
        &self,
        totals: &'t Totals,
    ) -> impl Iterator<Item = &'t DependentChanges> {
        totals.unseen.by_outcomes.iter().filter_map(|(outcomes, changes)| {
            let is_undecided = !self.stops(outcomes.by_default) && self.stops(outcomes.all_risks());
            is_undecided.then_some(changes)
        })
    }

    fn stops(&self, risks: RiskSet) -> bool {
        risks.iter().any(|risk| self.is_about(risk))
    }

    /// Whether it names this risk, or its level.
    pub(super) fn is_about(&self, risk: RiskCode) -> bool {
        self.0.iter().any(|value| match *value {
            FailOn::Any | FailOn::Never => false,
            FailOn::Level(least) => risk.level() <= least,
            FailOn::Code(code) => code.includes(risk),
        })
    }

    /// Whether it matters which of the states is the first.
    pub(super) fn is_about_risks(&self) -> bool {
        self.0.iter().any(|value| matches!(value, FailOn::Level(_) | FailOn::Code(_)))
    }

    pub(super) fn fails_on_any(&self) -> bool {
        self.0.contains(&FailOn::Any)
    }

    pub(super) fn is_off(&self) -> bool {
        self.0.iter().all(|value| *value == FailOn::Never)
    }

    /// The codes that it names.
    pub(super) fn codes(&self) -> impl Iterator<Item = RiskCode> {
        self.0.iter().filter_map(|value| match value {
            FailOn::Code(code) => Some(*code),
            _ => None,
        })
    }

    /// One of its codes that no selected change can have. `has_static_configs` says whether the
    /// inputs show any.
    pub(crate) fn find_blind_spot(
        &self,
        selection: &Selection,
        risks: &RiskFilter,
        has_static_configs: bool,
    ) -> Option<RiskCode> {
        self.codes().find(|code| is_never_selected(*code, selection, risks, has_static_configs))
    }
}

/// As `--fail-on` takes it.
impl fmt::Display for Gate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().map(|value| value.name()).format(",").fmt(f)
    }
}

/// One value of `--fail-on`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailOn {
    Any,
    Never,
    /// A risk of this level or a worse one.
    Level(RiskLevel),
    Code(RiskCode),
}

impl FailOn {
    fn name(self) -> &'static str {
        match self {
            Self::Any => "any",
            Self::Never => "never",
            Self::Level(level) => level.name(),
            Self::Code(code) => code.name(),
        }
    }
}

impl FromStr for FailOn {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut known = vec![Self::Any, Self::Never];
        known.extend(RiskLevel::ALL.map(Self::Level));
        known.extend(RiskCode::ALL.map(Self::Code));
        if let Some(value) = known.iter().find(|value| value.name() == text.trim()) {
            return Ok(*value);
        }

        let names = known.into_iter().map(Self::name);
        let similar = names.filter_map(|it| Some((distance_if_similar(text, it)?, it)));
        Err(match similar.min() {
            Some((_, name)) => format!("did you mean {name}?"),
            None => {
                "expected high, medium, low, any, never, or a code such as topic-removed".to_owned()
            }
        })
    }
}
