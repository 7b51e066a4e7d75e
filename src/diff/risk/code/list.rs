//! Collects the risks of one difference.
//!
//! A rule that reads a config which is not known is run once for each candidate, by
//! [`RiskList::rate_each`]. That is the only place here that opens a guess, so it has the record of
//! what a rating depends on.

use super::{DecidingConfigs, Outcomes};
use crate::base::sort::sort_by_key;
use crate::diff::risk::{AssessedDifference, Difference, Risk, RiskCode, RiskLevel, RiskSet};
use crate::model::effective_configs::{Config, SharedUnseen, UnseenConfigs};
use crate::model::known::Known;
use itertools::Itertools as _;
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeSet;

const VAGUE_CONDITION: &str = "depending on the nodes' static configs";

/// What a rating takes for granted about static configs that no input shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Assumption {
    MinIsrBound,
    StandardAuthorizer,
    NoSuperUser,
    DeletePolicy,
}

impl Assumption {
    /// A clause that can follow "that".
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::MinIsrBound => {
                "the brokers' min.insync.replicas is at most 2, or below the replication factor"
            }
            Self::StandardAuthorizer => "StandardAuthorizer is enabled",
            Self::NoSuperUser => "the users in the changed ACLs are not super users",
            Self::DeletePolicy => "the brokers' log.cleanup.policy includes delete",
        }
    }

    /// Whether a change could be worse if it is wrong.
    pub(crate) fn can_hide_risk(self) -> bool {
        matches!(self, Self::MinIsrBound | Self::StandardAuthorizer)
    }

    /// Whether a change could be harmless if it is wrong.
    pub(crate) fn can_raise_risk(self) -> bool {
        self != Self::MinIsrBound
    }
}

/// How the risks of a change depend on static configs that are not known.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Dependence {
    pub(crate) outcomes: Outcomes,
    pub(crate) configs: DecidingConfigs,
    pub(crate) assumptions: BTreeSet<Assumption>,
}

impl Dependence {
    fn combine(&mut self, other: &Self) {
        self.outcomes = self.outcomes.combine(&other.outcomes);
        self.add_causes_of(other);
    }

    fn add_causes_of(&mut self, other: &Self) {
        self.configs.merge(&other.configs);
        self.assumptions.extend(&other.assumptions);
    }
}

/// Something about the configs that a risk needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::diff::risk) struct Premise {
    pub(in crate::diff::risk) holds: Config<bool>,
    /// A clause that can follow "if".
    if_true: Cow<'static, str>,
    /// Its opposite, which can follow "unless".
    if_false: Cow<'static, str>,
}

impl Premise {
    pub(in crate::diff::risk) fn new(
        holds: Config<bool>,
        if_true: impl Into<Cow<'static, str>>,
        if_false: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self { holds, if_true: if_true.into(), if_false: if_false.into() }
    }

    /// For one that Kafka's defaults never meet.
    pub(in crate::diff::risk) fn unlikely(holds: Config<bool>, if_true: &'static str) -> Self {
        Self::new(holds, if_true, "the nodes are set up otherwise")
    }

    pub(in crate::diff::risk) fn known(holds: bool) -> Self {
        Self::new(holds.into(), "", "")
    }

    fn describe(&self, holds: bool) -> String {
        if holds { self.if_true.to_string() } else { self.if_false.to_string() }
    }
}

/// The risks found so far.
#[derive(Clone, Debug, Default)]
pub(in crate::diff::risk) struct RiskList {
    pub(in crate::diff::risk) certain: Vec<Risk>,
    /// Those that it has with Kafka's defaults.
    by_default: Vec<Risk>,
    /// Those that it has only with other values.
    possible: Vec<Risk>,
    /// Its outcomes come on top of `certain`.
    dependence: Dependence,
}

/// What a rule has found for one candidate.
struct Case<'c, T> {
    value: &'c T,
    outcomes: Outcomes,
}

impl Risk {
    pub(in crate::diff::risk) fn new(code: RiskCode, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into(), effect: None, condition: None }
    }

    /// Its reason, with its condition.
    pub(crate) fn describe(&self) -> String {
        match &self.condition {
            Some(condition) => format!("{}, {condition}", self.reason),
            None => self.reason.clone(),
        }
    }
}

impl RiskList {
    pub(in crate::diff::risk) fn add(&mut self, code: RiskCode) {
        self.add_with_reason(code, code.reason());
    }

    pub(in crate::diff::risk) fn add_if(&mut self, applies: bool, code: RiskCode) {
        if applies {
            self.add(code);
        }
    }

    /// For a code that can mean several things. The reason must not quote a config's value.
    pub(in crate::diff::risk) fn add_with_reason(
        &mut self,
        code: RiskCode,
        reason: impl Into<String>,
    ) {
        self.certain.push(Risk::new(code, reason));
    }

    pub(in crate::diff::risk) fn add_with_details(&mut self, code: RiskCode, details: String) {
        self.add_with_reason(code, format!("{} ({details})", code.reason()));
    }

    pub(in crate::diff::risk) fn add_with_effect(
        &mut self,
        code: RiskCode,
        effect: Option<String>,
    ) {
        let Some(effect) = effect else { return self.add(code) };
        let reason = format!("{} ({effect})", code.reason());
        self.certain.push(Risk { effect: Some(effect), ..Risk::new(code, reason) });
    }

    /// Adds a risk that the change has where a premise holds.
    pub(in crate::diff::risk) fn add_where(&mut self, premise: &Premise, code: RiskCode) {
        self.add_reason_where(premise, code, code.reason());
    }

    pub(in crate::diff::risk) fn add_reason_where(
        &mut self,
        premise: &Premise,
        code: RiskCode,
        reason: &str,
    ) {
        let rated = self.rate_either(premise, |holds, found| {
            if holds {
                found.add_with_reason(code, reason);
            }
            Ok(())
        });
        debug_assert!(rated.is_ok());
    }

    /// [`Self::rate_each`] for a premise.
    pub(in crate::diff::risk) fn rate_either(
        &mut self,
        premise: &Premise,
        mut rate: impl FnMut(bool, &mut Self) -> Known<()>,
    ) -> Known<()> {
        let describe = |some: &[&bool], _: &[&bool]| premise.describe(some.contains(&&true));
        self.rate_each(&premise.holds, describe, |holds, found| rate(*holds, found))
    }

    /// Runs a rule for each candidate of a config. `describe` gives the clause that is true for
    /// some of them, and false for the rest.
    pub(in crate::diff::risk) fn rate_each<T: PartialEq>(
        &mut self,
        config: &Config<T>,
        describe: impl Fn(&[&T], &[&T]) -> String,
        mut rate: impl FnMut(&T, &mut Self) -> Known<()>,
    ) -> Known<()> {
        if let Some(value) = config.known() {
            return rate(value, self);
        }

        let mut opened = SharedUnseen::default();
        let mut runs = Vec::new();
        let mut rated = Ok(());
        for value in config.open_shared(&mut opened) {
            let mut found = Self::default();
            rated = rated.and(rate(value, &mut found));
            runs.push((Case { value, outcomes: found.outcomes() }, found));
        }

        // The node runs with one value now, and with the other after a restart.
        if config.unseen().is_some_and(UnseenConfigs::is_pending_edit) {
            for (_, found) in runs {
                self.append(found);
            }
            return rated;
        }

        // A value that is set but hidden has no default, so only what is certain can fail a gate.
        if !config.is_fillable()
            && let Some(mildest) = runs.iter().position_min_by_key(|(case, _)| case.severity())
        {
            runs.swap(0, mildest);
        }

        let (cases, mut lists): (Vec<_>, Vec<_>) = runs.into_iter().unzip();
        for list in &mut lists {
            list.forget_effects();
        }
        if cases.iter().map(|case| &case.outcomes).all_equal() {
            self.append(lists.swap_remove(0));
        } else {
            let mut either = Self::either(&cases, lists, describe);
            let differences = cases.iter().map(|case| case.outcomes.difference(&cases[0].outcomes));
            let decided = differences.fold(RiskSet::default(), RiskSet::union);
            either.dependence.configs.add(decided, &opened);
            self.append(either);
        }
        rated
    }

    /// Joins what was found in each case. The first is the default.
    fn either<T>(
        cases: &[Case<'_, T>],
        lists: Vec<Self>,
        describe: impl Fn(&[&T], &[&T]) -> String,
    ) -> Self {
        let clause = |is_meant: &dyn Fn(&Outcomes) -> bool| {
            let mut meant = Vec::new();
            let mut others = Vec::new();
            for case in cases {
                let values = if is_meant(&case.outcomes) { &mut meant } else { &mut others };
                values.push(case.value);
            }
            (!meant.is_empty() && !others.is_empty()).then(|| describe(&meant, &others))
        };

        let mut either = Self::default();
        for (index, list) in lists.into_iter().enumerate() {
            either.dependence.add_causes_of(&list.dependence);
            let found = list.certain.into_iter().chain(list.by_default);
            if index == 0 {
                for mut risk in found {
                    if let Some(clause) = clause(&|it| !covers(it.by_default, risk.code)) {
                        risk.condition = Some(format!("unless {clause}"));
                    }
                    either.by_default.push(risk);
                }
                either.possible = list.possible;
                continue;
            }

            for mut risk in found.chain(list.possible) {
                if either.codes().contains(risk.code) {
                    continue;
                }
                if let Some(clause) = clause(&|it| covers(it.all_risks(), risk.code)) {
                    risk.condition = Some(format!("if {clause}"));
                }
                either.possible.push(risk);
            }
        }

        let all = cases.iter().flat_map(|case| case.outcomes.iter());
        either.dependence.outcomes = Outcomes::new(cases[0].outcomes.by_default, all);
        either
    }

    pub(in crate::diff::risk) fn assume(&mut self, assumption: Assumption) {
        self.dependence.assumptions.insert(assumption);
    }

    pub(in crate::diff::risk) fn append(&mut self, other: Self) {
        self.certain.extend(other.certain);
        self.by_default.extend(other.by_default);
        self.possible.extend(other.possible);
        self.dependence.combine(&other.dependence);
    }

    fn all_mut(&mut self) -> impl Iterator<Item = &mut Risk> {
        self.certain.iter_mut().chain(&mut self.by_default).chain(&mut self.possible)
    }

    /// The codes of the risks for any values.
    pub(in crate::diff::risk) fn codes(&self) -> RiskSet {
        let all = self.certain.iter().chain(&self.by_default).chain(&self.possible);
        all.map(|risk| risk.code).collect()
    }

    /// An effect would state a candidate as a fact.
    fn forget_effects(&mut self) {
        for risk in self.all_mut() {
            if risk.effect.take().is_some() {
                risk.code.reason().clone_into(&mut risk.reason);
            }
        }
    }

    /// Leaves out whatever may quote a value.
    pub(in crate::diff::risk) fn forget_values(&mut self) {
        self.forget_effects();
        for condition in self.all_mut().filter_map(|risk| risk.condition.as_mut()) {
            VAGUE_CONDITION.clone_into(condition);
        }
    }

    /// Each with the certain risks.
    fn outcomes(&self) -> Outcomes {
        let certain = RiskSet::from_iter(self.certain.iter().map(|risk| risk.code));
        self.dependence.outcomes.map(|risks| risks.union(certain))
    }

    pub(in crate::diff::risk) fn into_change(
        mut self,
        difference: Difference,
        is_fully_rated: bool,
    ) -> AssessedDifference {
        let outcomes = self.outcomes();

        // A config that can do no harm is worth a look, even if it may only repeat a default.
        let is_harmless = outcomes.all_risks().worst_level() == Some(RiskLevel::Low);
        if is_fully_rated && is_harmless && outcomes.by_default.is_empty() {
            let changed = self.possible.extract_if(.., |risk| risk.code == RiskCode::ConfigChanged);
            self.by_default.extend(changed);
        }

        self.certain.append(&mut self.by_default);
        let mut change = AssessedDifference {
            difference,
            risks: self.certain,
            possible_risks: self.possible,
            dependence: Dependence { outcomes, ..self.dependence },
            configs: Vec::new(),
            is_fully_rated,
            undone_line: None,
        };
        change.settle_conditions();
        change
    }
}

impl<T> Case<'_, T> {
    fn severity(&self) -> impl Ord + use<T> {
        let risks = self.outcomes.by_default;
        (risks.worst_level().map(Reverse), risks.iter().count())
    }
}

/// Whether these risks say at least as much as one code. Any risk says that a value has changed.
fn covers(risks: RiskSet, code: RiskCode) -> bool {
    risks.implies(code) || (code == RiskCode::ConfigChanged && !risks.is_empty())
}

/// Worst first. Of several with one code, the first stays.
fn sort_by_code(risks: &mut Vec<Risk>) {
    sort_by_key(risks, |risk| risk.code);
    risks.dedup_by_key(|risk| risk.code);
}

impl AssessedDifference {
    /// A difference of which no risk is known.
    pub(in crate::diff) fn unrated(difference: Difference) -> Self {
        RiskList::default().into_change(difference, false)
    }

    /// Whether a static config that is not known could raise its level to medium or high.
    pub fn is_unrated(&self) -> bool {
        let Some(possible) = self.possible_risks.first() else { return false };
        possible.code.level() < self.worst_risk_level().unwrap_or(RiskLevel::Low)
    }

    /// Its worst risk, if that has a condition which is worth a place in its row.
    pub(in crate::diff) fn conditional_risk(&self) -> Option<&Risk> {
        let worst = self.risks.first().filter(|risk| risk.condition.is_some())?;
        let is_milder = |risks: RiskSet| risks.worst_level().is_none_or(|it| it == RiskLevel::Low);
        let is_shown = match worst.code.level() {
            RiskLevel::High => true,
            RiskLevel::Medium => self.outcomes().iter().any(is_milder),
            RiskLevel::Low => false,
        };
        is_shown.then_some(worst)
    }

    pub(in crate::diff) fn outcomes(&self) -> &Outcomes {
        &self.dependence.outcomes
    }

    /// Adds the risks of a change that this one stands for.
    pub(in crate::diff) fn add_risks_of(&mut self, part: &Self) {
        self.dependence.combine(&part.dependence);
        self.is_fully_rated &= part.is_fully_rated;
        self.risks.extend_from_slice(&part.risks);
        self.possible_risks.extend_from_slice(&part.possible_risks);
        self.settle_conditions();
    }

    pub(in crate::diff) fn remove_risks(&mut self, codes: RiskSet) {
        self.risks.retain(|risk| !codes.contains(risk.code));
        self.possible_risks.retain(|risk| !codes.contains(risk.code));
        self.dependence.outcomes = self.outcomes().map(|risks| risks.without(codes));
    }

    /// Sorts its risks, and leaves a condition on exactly those that some outcome lacks.
    fn settle_conditions(&mut self) {
        sort_by_code(&mut self.risks);
        sort_by_code(&mut self.possible_risks);

        // Nobody needs to hear that a change could be a milder form of what it is.
        let listed = RiskSet::from_iter(self.risks.iter().map(|risk| risk.code));
        self.possible_risks.retain(|risk| !covers(listed, risk.code));

        let outcomes = &self.dependence.outcomes;
        for risk in self.risks.iter_mut().chain(&mut self.possible_risks) {
            if outcomes.iter().all(|risks| risks.implies(risk.code)) {
                risk.condition = None;
            } else if risk.condition.is_none() {
                risk.condition = Some(VAGUE_CONDITION.to_owned());
            }
        }
        if outcomes.is_certain() {
            self.dependence.configs = DecidingConfigs::default();
        }
    }
}
