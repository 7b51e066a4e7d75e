//! The answers to questions about a planned step: an outage, an upgrade or a retirement.

use crate::base::answer::{Answer, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::Code;
use crate::image::Image;
use crate::plan::upgrade::{Preflight, preflight};
use crate::plan::{Assessment, Premises};
use crate::predict::outage::{Component, FailedComponents, Outage, PossibleHarm};
use crate::predict::upgrade::{ClusterOverrides, KafkaVariant, Request, RetirementKind};

/// Why no step can be judged on these files.
pub(crate) enum Obstacle {
    /// They are older than `--max-age` allows. The text is a clause.
    TooOld(String),
    /// They have no usable state, for a reason that `audit` explains. The text is unescaped.
    NoState(String),
}

impl Obstacle {
    /// `lacks_state` is whether the diagnosis rules out the kind of question that is asked.
    pub(crate) fn find(
        assessment: &Assessment,
        premises: &Premises,
        lacks_state: bool,
    ) -> Option<Self> {
        let mut causes = assessment.diagnosis.causes.iter();
        if let Some(old) = causes.find(|cause| cause.problem.code == Code::OldLastRecord) {
            return Some(Self::TooOld(old.problem.summary.clone()));
        }
        if lacks_state {
            return Some(Self::NoState(assessment.headline()));
        }
        // That the cluster must be repaired first is an answer, whatever its state lacks.
        if premises.unsafe_because.is_some() {
            return None;
        }
        Premises::describe_incomplete_state(assessment).map(Self::NoState)
    }
}

/// The outages that `whatif` is asked about.
pub(crate) struct OutageReview<'a> {
    pub outages: Vec<Outage<'a>>,
    /// Set if there is one outage for each broker, followed by one for each rack.
    broker_count: Option<usize>,
    /// What is taken for granted where a controller can stop, as a clause.
    quorum_assumptions: Option<String>,
}

impl<'a> OutageReview<'a> {
    /// The loss of all these parts together. Fails if one does not exist.
    pub(crate) fn of_parts(
        parts: &[Component],
        assessment: &'a Assessment,
        premises: &'a Premises,
    ) -> Result<Self, String> {
        let state = &assessment.diagnosis.audited_state;
        let failed = FailedComponents::resolve(state.image(), &assessment.cluster.nodes, parts)?;
        let outages = vec![Outage::simulate(&premises.serving_cluster(state), failed)];
        let quorum_assumptions = Outage::describe_quorum_assumptions(&outages);
        Ok(Self { outages, broker_count: None, quorum_assumptions })
    }

    /// The loss of each broker and each rack in turn.
    pub(crate) fn of_each_broker(assessment: &'a Assessment, premises: &'a Premises) -> Self {
        let state = &assessment.diagnosis.audited_state;
        let cluster = premises.serving_cluster(state);
        let parts = FailedComponents::each_broker_and_rack(state.image());
        let of_voters = Outage::of_each_voter(&cluster);
        Self {
            outages: Outage::simulate_each(&cluster, &parts),
            broker_count: Some(state.image().cluster().brokers().len()),
            quorum_assumptions: Outage::describe_quorum_assumptions(of_voters.values()),
        }
    }

    /// `None` if the question names its parts.
    pub(crate) fn brokers_and_racks(&self) -> Option<(&[Outage<'a>], &[Outage<'a>])> {
        self.broker_count.map(|count| self.outages.split_at(count))
    }

    /// Few clusters are built to lose a rack, so one counts only if it was named.
    pub(crate) fn answer(&self, assessment: &Assessment, premises: &Premises) -> Answer {
        let judged = &self.outages[..self.broker_count.unwrap_or(self.outages.len())];
        let can_stop_none = self.broker_count.is_some_and(|count| count > 0)
            && !judged.iter().any(Outage::may_be_safe_to_stop);
        let has_failed = can_stop_none
            || judged.iter().any(Outage::is_harmful)
            || premises.unsafe_because.is_some();

        let mut answer = answer_about_step(has_failed, assessment);
        answer = answer.with_caveats(PossibleHarm::of_all(judged).to_doubts());
        if let Some(assumed) = &self.quorum_assumptions {
            let summary = format!("if a controller stops, it is assumed that {assumed}");
            answer.add_caveat(Caveat::remark(CaveatCode::AssumedUnchanged, summary));
        }
        answer
    }
}

/// What `preflight` finds for a request. `variant` is the Kafka to answer for, if one was chosen.
pub(crate) fn review_request(
    request: &Request,
    mut overrides: ClusterOverrides,
    variant: Option<KafkaVariant>,
    assessment: &Assessment,
    premises: &Premises,
) -> (Preflight, Answer) {
    let Assessment { cluster, diagnosis, .. } = assessment;
    let state = cluster.best_node().state();
    overrides.joining_controllers = diagnosis.operations.joining_controllers().collect();
    overrides.new_or_retired_controllers =
        diagnosis.operations.new_or_retired_controllers().collect();

    let variants = choose_variants(variant, request, state.image());
    let current_nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
    let copies: Vec<&Image> = current_nodes.map(|node| node.state().image()).collect();
    let files = &premises.server_properties;
    let mut preflight = preflight(state, &copies, request, &overrides, variants, files);
    preflight.keeps_nodes_running &= premises.unsafe_because.is_none();
    preflight.decide_starts(assessment);

    let has_failed = preflight.accepted == Some(false) || !preflight.keeps_nodes_running;
    let mut answer = answer_about_step(has_failed, assessment);
    if preflight.is_unknown() {
        answer.add_doubt(Doubt::Undecided);
    }
    let is_decided = has_failed && preflight.accepted.is_some();
    if !is_decided && let Some(summary) = preflight.describe_unseen_voters() {
        preflight.keeps_nodes_running = false;
        answer.add_caveat(Caveat::doubt(CaveatCode::UnknownConfigs, summary));
    }
    if !has_failed && let Some(summary) = preflight.describe_unseen_min_isr() {
        preflight.keeps_nodes_running = false;
        answer.add_caveat(Caveat::doubt(CaveatCode::UnknownConfigs, summary));
    }
    (preflight, answer)
}

/// The variants of Kafka that must all accept the request.
fn choose_variants(
    chosen: Option<KafkaVariant>,
    request: &Request,
    image: &Image,
) -> &'static [KafkaVariant] {
    // Only patched Kafka writes a mark, but the controllers may have been replaced since.
    let mut controllers = image.cluster().controllers().values();
    let has_mark = controllers.any(|controller| controller.decommission_record.is_some());
    let needs_patch =
        request.retirements.iter().any(|(kind, _)| *kind == RetirementKind::Decommission);
    match chosen {
        Some(KafkaVariant::Stock) => &[KafkaVariant::Stock],
        None if !needs_patch || has_mark => &[KafkaVariant::Stock, KafkaVariant::Patched],
        Some(KafkaVariant::Patched) | None => &[KafkaVariant::Patched],
    }
}

/// No step is cleared while any of the metadata is damaged.
fn answer_about_step(has_failed: bool, assessment: &Assessment) -> Answer {
    let defects = assessment.cluster.best_node().state().defects();
    let mut answer = Answer::of_check(has_failed).with_defects(defects);
    if defects.has_damage_errors() {
        answer.add_doubt(Doubt::LostRecords);
    }
    answer
}
