//! A diff as people and scripts get it: with risks and totals, and without the artifacts of damage.

use super::describe::{Describer, format_subject, object_name};
use super::matching::ImagePair;
use super::record_losses::RecordLosses;
use super::risk::RiskAssessor;
use super::summary::{SummaryBuilder, SummaryRow};
use super::{
    Action, AssessedDifference, Difference, RiskCode, RiskLevel, Selection, for_each_difference,
};
use crate::image::State;
use crate::log::ServerProperties;
use crate::model::{Kind, Object};
use std::collections::BTreeMap;

/// The counts of a comparison. A change is one object that differs, however many of its fields do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// The selected changes.
    pub changes: u64,
    /// The same, by kind of object and by action.
    pub by_kind: BTreeMap<(Kind, Action), u64>,
    /// A change counts once, by its worst risk.
    pub by_risk_level: BTreeMap<RiskLevel, u64>,
    /// A change counts once for each of its risks.
    pub by_risk_code: BTreeMap<RiskCode, u64>,
    /// Changes outside the selection.
    pub unselected: u64,
    /// Selected differences that were left out because unreadable records may have caused them.
    pub hidden_by_damage: u64,
}

impl Totals {
    fn add(&mut self, outcome: &DifferenceOutcome) {
        match outcome {
            DifferenceOutcome::Unselected => self.unselected += 1,
            DifferenceOutcome::HiddenByDamage => self.hidden_by_damage += 1,
            DifferenceOutcome::Change(change) => {
                self.changes += 1;
                *self
                    .by_kind
                    .entry((change.difference.kind(), change.difference.action))
                    .or_default() += 1;
                if let Some(level) = change.worst_risk_level() {
                    *self.by_risk_level.entry(level).or_default() += 1;
                }
                for risk in &change.risks {
                    *self.by_risk_code.entry(risk.code).or_default() += 1;
                }
            }
        }
    }
}

#[allow(
    clippy::large_enum_variant,
    reason = "most are changes, and only a thousand exist at a time"
)]
enum DifferenceOutcome {
    Change(AssessedDifference),
    Unselected,
    HiddenByDamage,
}

/// Two states and what to compare of them. It holds no differences: each run computes them again.
#[derive(Debug)]
pub struct Comparison<'a> {
    images: ImagePair<'a>,
    selection: &'a Selection,
    assessor: RiskAssessor<'a>,
    losses: Option<RecordLosses>,
    ignored_risks: &'a [RiskCode],
}

impl<'a> Comparison<'a> {
    /// Prepares a comparison. Differences that damage in either state could explain are withheld.
    pub fn new(before: &'a State, after: &'a State, selection: &'a Selection) -> Self {
        let losses = Some(RecordLosses::assess(before, after, !selection.is_cross_cluster));
        let assessor = RiskAssessor::new(before, after, selection.is_cross_cluster);
        Self {
            images: ImagePair { before: before.image(), after: after.image() },
            selection,
            assessor,
            losses,
            ignored_risks: &[],
        }
    }

    /// Supplies the static configs that risks depend on, such as `super.users`, for both states.
    #[must_use]
    pub fn with_server_properties(mut self, files: &'a [ServerProperties]) -> Self {
        self.assessor.set_server_properties(files);
        self
    }

    /// Leaves out these risks, and the changes that have no others.
    pub(crate) fn ignoring_risks(self, ignored_risks: &'a [RiskCode]) -> Self {
        Self { ignored_risks, ..self }
    }

    fn assess(&self, difference: Difference) -> DifferenceOutcome {
        let mut change = self.assessor.assess(difference);
        let risk =
            change.worst_risk().or_else(|| self.assessor.risk_of_owning_topic(&change.difference));
        change.risks.retain(|risk| !self.ignored_risks.contains(&risk.code));

        if change.risks.is_empty() && risk.is_some_and(|risk| self.ignored_risks.contains(&risk)) {
            return DifferenceOutcome::Unselected;
        }
        DifferenceOutcome::Change(change)
    }

    /// Also reports the differences that unreadable records may have caused.
    pub(crate) fn include_hidden_by_damage(self) -> Self {
        Self { losses: None, ..self }
    }

    /// Calls `emit` for every selected change, in the order of [`diff`](super::diff).
    ///
    /// # Errors
    /// Stops at the first error from `emit` and returns it.
    pub fn run<E>(
        &self,
        emit: &mut dyn FnMut(AssessedDifference) -> Result<(), E>,
    ) -> Result<Totals, E> {
        let assess = |difference: Difference, object: &Object<'_>| {
            let is_change = self.selection.include_volatile || !difference.is_volatile();
            let is_doubtful = self.losses.is_some_and(|losses| losses.may_explain(&difference));
            match self.selection.narrow(difference, object) {
                None => (is_change && !is_doubtful).then_some(DifferenceOutcome::Unselected),
                Some(_) if is_doubtful => Some(DifferenceOutcome::HiddenByDamage),
                Some(difference) => Some(self.assess(difference)),
            }
        };
        let mut totals = Totals::default();
        for_each_difference(
            self.images,
            self.selection.is_cross_cluster,
            |_| true,
            assess,
            &mut |outcome| {
                totals.add(&outcome);
                if let DifferenceOutcome::Change(change) = outcome { emit(change) } else { Ok(()) }
            },
        )?;
        Ok(totals)
    }

    /// The changes in a few rows, ordered by kind, with identical changes grouped. No change of
    /// high risk is left out. Returns `None` if `should_continue`, which is asked after every
    /// change, returns false.
    pub fn summary(
        &self,
        reveal: bool,
        should_continue: &dyn Fn() -> bool,
    ) -> Option<(Vec<SummaryRow>, Totals)> {
        let mut summary = SummaryBuilder::new(self.describer(reveal));
        let totals = self.run(&mut |change| {
            summary.add(&change);
            if should_continue() { Ok(()) } else { Err(()) }
        });
        Some((summary.finish(), totals.ok()?))
    }

    /// The row of a single change, as in a summary without grouping.
    pub(crate) fn row(&self, change: AssessedDifference, reveal: bool) -> SummaryRow {
        SummaryRow {
            action: change.difference.action,
            risk: change.worst_risk(),
            subject: format_subject(change.difference.kind(), &object_name(&change.difference)),
            message: self.describer(reveal).describe(&change),
            count: 1,
            sample_changes: vec![change],
        }
    }

    fn describer(&self, reveals_secrets: bool) -> Describer<'a> {
        let ImagePair { before, after } = self.images;
        Describer {
            before,
            after,
            reveals_secrets,
            is_cross_cluster: self.selection.is_cross_cluster,
        }
    }
}
