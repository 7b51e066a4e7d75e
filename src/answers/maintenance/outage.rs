//! What an outage would cost, and which brokers can be shut down.

use super::outage_wording::{describe_further_assumptions, headline_of_each, headline_of_one};
use super::{Obstacle, StepAnswer, StepBasis, StepWording};
use crate::base::answer::{Answer, AnswerStatus};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::image::Image;
use crate::plan::Premises;
use crate::predict::outage::{Component, FailedComponents, Outage, PossibleHarm};
use std::collections::BTreeMap;

/// The outages that `whatif` is asked about.
pub(crate) struct OutageReview<'a> {
    basis: StepBasis<'a>,
    pub outages: Vec<Outage<'a>>,
    /// Set if there is one outage for each broker, followed by one for each rack.
    broker_count: Option<usize>,
    /// What is taken for granted where a controller can stop, as a clause.
    quorum_assumptions: Option<String>,
}

impl<'a> OutageReview<'a> {
    /// The loss of all these parts together. Fails if one does not exist.
    pub(crate) fn of_parts(parts: &[Component], basis: StepBasis<'a>) -> Result<Self, String> {
        let StepBasis { assessment, premises, .. } = basis;
        let state = &assessment.diagnosis.audited_state;
        let failed = FailedComponents::resolve(state.image(), &assessment.cluster.nodes, parts)?;
        Ok(Self::of_one(Outage::simulate(&premises.serving_cluster(state), failed), basis))
    }

    fn of_one(outage: Outage<'a>, basis: StepBasis<'a>) -> Self {
        let quorum_assumptions = Outage::describe_quorum_assumptions([&outage]);
        Self { basis, outages: vec![outage], broker_count: None, quorum_assumptions }
    }

    /// The loss of each broker and each rack in turn.
    pub(crate) fn of_each_broker(basis: StepBasis<'a>) -> Self {
        let state = &basis.assessment.diagnosis.audited_state;
        let cluster = basis.premises.serving_cluster(state);
        let parts = FailedComponents::each_broker_and_rack(state.image());
        let of_voters = Outage::of_each_voter(&cluster);
        Self {
            basis,
            outages: Outage::simulate_each(&cluster, &parts),
            broker_count: Some(state.image().cluster().brokers().len()),
            quorum_assumptions: Outage::describe_quorum_assumptions(of_voters.values()),
        }
    }

    /// `None` if the question names its parts.
    pub(crate) fn brokers_and_racks(&self) -> Option<(&[Outage<'a>], &[Outage<'a>])> {
        self.broker_count.map(|count| self.outages.split_at(count))
    }

    pub(crate) fn answer(&self) -> StepAnswer {
        let (headline, assumed) = match self.brokers_and_racks() {
            Some((brokers, racks)) => {
                (headline_of_each(brokers, racks), self.quorum_assumptions.clone())
            }
            None => {
                let outage = &self.outages[0];
                (headline_of_one(outage), describe_further_assumptions(outage))
            }
        };
        let assumption = assumed.map(|clause| format!("This assumes that {clause}."));
        let doubts = PossibleHarm::of_all(self.judged_outages()).to_doubts();
        let open_questions = Vec::from_iter(doubts.into_iter().map(|it| it.summary));
        let wording = StepWording { headline, assumption, open_questions };
        self.basis.complete(self.judge(), wording)
    }

    /// Few clusters are built to lose a rack, so one counts only if it was named.
    fn judged_outages(&self) -> &[Outage<'a>] {
        &self.outages[..self.broker_count.unwrap_or(self.outages.len())]
    }

    fn judge(&self) -> Answer {
        let judged = self.judged_outages();
        let can_stop_none = self.broker_count.is_some_and(|count| count > 0)
            && !judged.iter().any(Outage::may_be_safe_to_stop);
        let has_failed = can_stop_none
            || judged.iter().any(Outage::is_harmful)
            || self.basis.premises.unsafe_because.is_some();

        let mut caveats = PossibleHarm::of_all(judged).to_doubts();
        if let Some(assumed) = &self.quorum_assumptions {
            let summary = format!("if a controller stops, it is assumed that {assumed}");
            caveats.push(Caveat::remark(CaveatCode::AssumedUnchanged, summary));
        }
        self.basis.judge(has_failed, caveats)
    }
}

/// The column `canStop` for the brokers of `shown`: whether `whatif ID` passes. A broker is left
/// out if that cannot tell. `basis` is `None` if the files allow no diagnosis.
pub(crate) fn judge_stops(shown: &Image, basis: Option<StepBasis<'_>>) -> BTreeMap<i32, bool> {
    let mut verdicts = basis.map(judge_each_broker).unwrap_or_default();
    // The loss of a broker that is down may cost nothing more, but it cannot be shut down.
    for broker in shown.cluster().brokers().values() {
        if shown.is_known_to_be_fenced(broker) {
            verdicts.insert(broker.id, false);
        }
    }
    verdicts
}

fn judge_each_broker(basis: StepBasis<'_>) -> BTreeMap<i32, bool> {
    let StepBasis { assessment, premises, .. } = basis;
    let mut verdicts = BTreeMap::new();
    let lacks_state = Premises::prevents_simulation(&assessment.diagnosis);
    if Obstacle::find(assessment, premises, lacks_state).is_some()
        || premises.unknown_because.is_some()
    {
        return verdicts;
    }

    let state = &assessment.diagnosis.audited_state;
    let mut ids = Vec::new();
    let mut parts = Vec::new();
    for &id in state.image().cluster().brokers().keys() {
        if let Ok(failed) = FailedComponents::resolve(state.image(), &[], &[Component::Node(id)]) {
            ids.push(id);
            parts.push(failed);
        }
    }

    let outages = Outage::simulate_each(&premises.serving_cluster(state), &parts);
    for (id, outage) in ids.into_iter().zip(outages) {
        let status = OutageReview::of_one(outage, basis).judge().status();
        if status != AnswerStatus::Unknown {
            verdicts.insert(id, status == AnswerStatus::Clear);
        }
    }
    verdicts
}
