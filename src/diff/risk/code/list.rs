//! Collects the risks of one difference.
//!
//! A static config that no input shows has no value. A rule that needs one is run for each value
//! that could make a difference, and each run gives an *outcome*: the risks that the change would
//! have. A gate is decided only if all outcomes agree on it.

use crate::base::sort::sort_by_key;
use crate::base::text::join_and;
use crate::diff::risk::{AssessedDifference, Difference, Risk, RiskCode, RiskLevel, RiskSet};
use itertools::{Itertools as _, iproduct};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// What a rating takes for granted about static configs that no input shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Assumption {
    MinIsrAtMostTwo,
    StandardAuthorizer,
    AlikeBrokers,
    /// Like the next one, it can only raise a risk.
    NoSuperUser,
    DeletePolicy,
}

impl Assumption {
    /// A clause that can follow "that".
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::MinIsrAtMostTwo => "the brokers' min.insync.replicas is at most 2",
            Self::StandardAuthorizer => "StandardAuthorizer is enabled",
            Self::AlikeBrokers => "each broker without a file is set up like the others",
            Self::NoSuperUser => "the users in the changed ACLs are not super users",
            Self::DeletePolicy => "the brokers' log.cleanup.policy includes delete",
        }
    }
}

/// How the risks of a change depend on static configs that no input shows.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct UnseenConfigs {
    /// The configs that decide among the outcomes.
    pub(crate) keys: BTreeSet<String>,
    /// Empty if the risks are certain.
    pub(crate) outcomes: BTreeSet<RiskSet>,
    pub(crate) assumptions: BTreeSet<Assumption>,
}

/// The risks found so far.
#[derive(Clone, Debug, Default)]
pub(in crate::diff::risk) struct RiskList {
    pub(in crate::diff::risk) certain: Vec<Risk>,
    /// The reasons for the codes in the outcomes.
    possible: Vec<Risk>,
    /// Its outcomes come on top of `certain`.
    unseen: UnseenConfigs,
}

impl Risk {
    fn new(code: RiskCode) -> Self {
        Self { code, reason: code.reason().to_owned(), effect: None }
    }
}

impl RiskList {
    pub(in crate::diff::risk) fn add(&mut self, code: RiskCode) {
        self.certain.push(Risk::new(code));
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
        self.certain.push(Risk { code, reason: reason.into(), effect: None });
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
        self.certain.push(Risk { code, reason, effect: Some(effect) });
    }

    /// Adds a risk that the change has for some values of an unseen config.
    pub(in crate::diff::risk) fn add_possible(&mut self, code: RiskCode, key: &str) {
        let mut with_risk = Self::default();
        with_risk.add(code);
        self.add_either(key, vec![Self::default(), with_risk]);
    }

    /// Adds what a rule has found for each value of an unseen config, the likeliest value first.
    pub(in crate::diff::risk) fn add_either(&mut self, key: &str, alternatives: Vec<Self>) {
        if alternatives.iter().map(Self::outcomes).all_equal() {
            if let Some(first) = alternatives.into_iter().next() {
                self.append(first);
            }
            return;
        }

        let mut either = Self::default();
        either.unseen.keys.insert(key.to_owned());
        for alternative in alternatives {
            either.unseen.outcomes.extend(alternative.outcomes());
            either.unseen.keys.extend(alternative.unseen.keys);
            either.unseen.assumptions.extend(alternative.unseen.assumptions);
            either.possible.extend(alternative.certain.into_iter().chain(alternative.possible));
        }
        self.append(either);
    }

    pub(in crate::diff::risk) fn assume(&mut self, assumption: Assumption) {
        self.unseen.assumptions.insert(assumption);
    }

    pub(in crate::diff::risk) fn append(&mut self, other: Self) {
        self.certain.extend(other.certain);
        self.possible.extend(other.possible);
        self.unseen.keys.extend(other.unseen.keys);
        self.unseen.assumptions.extend(other.unseen.assumptions);

        let outcomes = &mut self.unseen.outcomes;
        if outcomes.is_empty() {
            *outcomes = other.unseen.outcomes;
        } else if !other.unseen.outcomes.is_empty() {
            let pairs = iproduct!(outcomes.iter(), &other.unseen.outcomes);
            *outcomes = pairs.map(|(one, other)| one.union(*other)).collect();
        }
    }

    /// The codes of the certain and the possible risks.
    pub(in crate::diff::risk) fn codes(&self) -> RiskSet {
        self.certain.iter().chain(&self.possible).map(|risk| risk.code).collect()
    }

    /// Leaves only the codes of the risks that have an effect, which may quote a value.
    pub(in crate::diff::risk) fn forget_effects(&mut self) {
        for risk in self.certain.iter_mut().chain(&mut self.possible) {
            if risk.effect.is_some() {
                *risk = Risk::new(risk.code);
            }
        }
    }

    /// At least one, each with the certain risks.
    fn outcomes(&self) -> BTreeSet<RiskSet> {
        let certain = RiskSet::from_iter(self.certain.iter().map(|risk| risk.code));
        if self.unseen.outcomes.is_empty() {
            return BTreeSet::from([certain]);
        }
        self.unseen.outcomes.iter().map(|outcome| outcome.union(certain)).collect()
    }

    pub(in crate::diff::risk) fn into_change(
        mut self,
        difference: Difference,
        is_fully_rated: bool,
    ) -> AssessedDifference {
        let mut possible_risks = Vec::new();
        if !self.unseen.outcomes.is_empty() {
            possible_risks = self.take_mildest_outcome(is_fully_rated);
        }
        AssessedDifference {
            difference,
            risks: sorted_by_code(self.certain),
            possible_risks: sorted_by_code(possible_risks),
            unseen: self.unseen,
            configs: Vec::new(),
            is_fully_rated,
        }
    }

    /// Lists the risks of the mildest outcome with the certain ones, since the change is at least
    /// that bad. Returns the others.
    fn take_mildest_outcome(&mut self, is_fully_rated: bool) -> Vec<Risk> {
        let outcomes = self.outcomes();
        let mildest = self.mildest_of(&outcomes);
        // An unknown value of the past can add a risk to this outcome, and make another the mildest.
        let stays_mildest = is_fully_rated || mildest.worst_level() == Some(RiskLevel::High);
        let certain = RiskSet::from_iter(self.certain.iter().map(|risk| risk.code));

        let mut others = Vec::new();
        for mut risk in std::mem::take(&mut self.possible) {
            if certain.contains(risk.code) {
                continue;
            }
            let has_it = |outcome: &RiskSet| outcome.iter().any(|it| risk.code.includes(it));
            let is_in_all = outcomes.iter().all(has_it);
            if !mildest.contains(risk.code) || !(is_in_all || stays_mildest) {
                others.push(risk);
                continue;
            }

            if !is_in_all {
                risk.reason +=
                    &format!(", depending on the nodes' {}", join_and(&self.unseen.keys));
            }
            self.certain.push(risk);
        }

        self.unseen.outcomes = outcomes;
        if self.unseen.outcomes.len() == 1 {
            self.unseen.outcomes.clear();
            self.unseen.keys.clear();
        }
        others
    }

    fn mildest_of(&self, outcomes: &BTreeSet<RiskSet>) -> RiskSet {
        // A config that can do no harm is worth a look, even if it may only repeat a file.
        let codes = self.codes();
        if codes.worst_level() == Some(RiskLevel::Low) && codes.contains(RiskCode::ConfigChanged) {
            return RiskSet::from_iter([RiskCode::ConfigChanged]);
        }

        let rank = |outcome: &RiskSet| {
            let worst = outcome.iter().next();
            let likelihood = self.possible.iter().position(|risk| Some(risk.code) == worst);
            (worst.map(|code| Reverse(code.level())), likelihood, outcome.iter().count())
        };
        outcomes.iter().copied().min_by_key(rank).unwrap_or_default()
    }
}

/// Worst first. Of several with one code, the first stays.
fn sorted_by_code(mut risks: Vec<Risk>) -> Vec<Risk> {
    sort_by_key(&mut risks, |risk| risk.code);
    risks.dedup_by_key(|risk| risk.code);
    risks
}

impl AssessedDifference {
    /// A difference of which no risk is known.
    pub(in crate::diff) fn unrated(difference: Difference) -> Self {
        RiskList::default().into_change(difference, false)
    }

    /// Whether a static config that no input shows could raise its level to medium or high.
    pub fn is_unrated(&self) -> bool {
        let Some(possible) = self.possible_risks.first() else { return false };
        possible.code.level() < self.worst_risk_level().unwrap_or(RiskLevel::Low)
    }

    /// Its risks for each value of the unseen configs. There is at least one set.
    pub(in crate::diff) fn outcomes(&self) -> Vec<RiskSet> {
        if self.unseen.outcomes.is_empty() {
            return vec![self.risks.iter().map(|risk| risk.code).collect()];
        }
        self.unseen.outcomes.iter().copied().collect()
    }

    /// Adds the risks of a change that this one stands for.
    pub(in crate::diff) fn add_risks_of(&mut self, part: &Self) {
        if !self.unseen.outcomes.is_empty() || !part.unseen.outcomes.is_empty() {
            let pairs = iproduct!(self.outcomes(), part.outcomes());
            self.unseen.outcomes = pairs.map(|(one, other)| one.union(other)).collect();
        }
        self.unseen.keys.extend(part.unseen.keys.iter().cloned());
        self.unseen.assumptions.extend(&part.unseen.assumptions);
        self.is_fully_rated &= part.is_fully_rated;

        self.risks = sorted_by_code([&self.risks[..], &part.risks].concat());
        let mut possible = [&self.possible_risks[..], &part.possible_risks].concat();
        possible.retain(|risk| self.risks.iter().all(|listed| listed.code != risk.code));
        self.possible_risks = sorted_by_code(possible);
    }

    pub(in crate::diff) fn remove_risks(&mut self, codes: RiskSet) {
        self.risks.retain(|risk| !codes.contains(risk.code));
        self.possible_risks.retain(|risk| !codes.contains(risk.code));
        self.unseen.outcomes = self.unseen.outcomes.iter().map(|it| it.without(codes)).collect();
    }
}
