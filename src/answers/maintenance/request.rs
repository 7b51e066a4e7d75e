//! Whether an upgrade, a downgrade or the retirement of a controller would work.

use super::request_wording::{Subject, format_blockers, write_headline};
use super::{StepAnswer, StepBasis, StepWording};
use crate::base::answer::{AnswerStatus, Doubt, Emphasis};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::join_and;
use crate::image::Image;
use crate::plan::Assessment;
use crate::plan::upgrade::{Preflight, preflight};
use crate::predict::upgrade::{
    BlockingNode, ClusterOverrides, KafkaVariant, MinIsrRewrite, RangeSource, Request,
    RetirementKind, RetirementOutcome, VoterSource, format_nodes,
};

/// What `preflight` finds for a request.
pub(crate) struct RequestReview {
    pub preflight: Preflight,
    pub(super) subject: Subject,
    pub step: StepAnswer,
}

impl RequestReview {
    /// `variant` is the Kafka to answer for, if one was chosen.
    pub(crate) fn new(
        request: &Request,
        overrides: ClusterOverrides,
        variant: Option<KafkaVariant>,
        basis: StepBasis<'_>,
    ) -> Self {
        let mut preflight = predict(request, overrides, variant, basis);
        let has_failed = preflight.accepted == Some(false) || !preflight.keeps_nodes_running;

        let mut caveats = Vec::new();
        let is_decided = has_failed && preflight.accepted.is_some();
        if !is_decided && let Some(summary) = preflight.describe_unseen_voters() {
            caveats.push(Caveat::doubt(CaveatCode::UnknownConfigs, summary));
        }
        if !has_failed && let Some(summary) = preflight.describe_unseen_min_isr() {
            caveats.push(Caveat::doubt(CaveatCode::UnknownConfigs, summary));
        }
        preflight.keeps_nodes_running &= caveats.is_empty();

        let mut answer = basis.judge(has_failed, caveats);
        if preflight.is_unknown() {
            answer.add_doubt(Doubt::Undecided);
        }

        let (headline, subject) = write_headline(&preflight, &answer);
        let wording = StepWording {
            headline,
            assumption: describe_assumed_release(&preflight),
            open_questions: list_open_questions(&preflight),
        };
        Self { preflight, subject, step: basis.complete(answer, wording) }
    }

    /// The answer in a few words, for a list of requests.
    pub(crate) fn summarize(&self) -> (Emphasis, String) {
        let preflight = &self.preflight;
        if self.step.is_refusal {
            return (Emphasis::Error, "repair the cluster first".to_owned());
        }
        if let Some(release) = preflight.unconfirmed_controller_release {
            return (Emphasis::Warning, format!("needs Kafka {release} on the controllers"));
        }
        let Some(deciding) = preflight.deciding_verdict() else {
            return (Emphasis::Plain, String::new());
        };

        if deciding.accepted {
            let is_conditional = deciding.verdicts.iter().any(|it| !it.conditions.is_empty());
            let (emphasis, words) = match self.step.answer.status() {
                AnswerStatus::Clear if is_conditional => (Emphasis::Calm, "conditionally possible"),
                AnswerStatus::Clear => (Emphasis::Calm, "possible"),
                AnswerStatus::Unknown => (Emphasis::Warning, "accepted, but not proven safe"),
                AnswerStatus::Flagged => (Emphasis::Error, "accepted, but unsafe"),
            };
            return (emphasis, words.to_owned());
        }

        let refusal = if deciding.blockers.is_empty() {
            "refused".to_owned()
        } else {
            format!("blocked by {}", format_blockers(&deciding.blockers))
        };
        if preflight.only_accepting_variant().is_some() {
            return (Emphasis::Warning, format!("{refusal} on {}", deciding.variant.label()));
        }
        (Emphasis::Error, refusal)
    }
}

fn predict(
    request: &Request,
    mut overrides: ClusterOverrides,
    variant: Option<KafkaVariant>,
    basis: StepBasis<'_>,
) -> Preflight {
    let StepBasis { assessment, premises, .. } = basis;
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
    preflight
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

/// Set if the answer rests on a guess at the release of the active controller.
fn describe_assumed_release(preflight: &Preflight) -> Option<String> {
    let cluster = &preflight.cluster;
    let are_registered = |ids: &Vec<i32>| ids.iter().all(|id| cluster.controllers.contains_key(id));
    let are_all_voters_checked = cluster.checks_controller_ranges()
        && cluster.live_voters.as_ref().is_some_and(are_registered);
    let active = &cluster.active_controller;
    let is_assumed = matches!(active.source, RangeSource::Controllers | RangeSource::NewestRelease);
    if !is_assumed || are_all_voters_checked || preflight.request.changes.is_empty() {
        return None;
    }
    let release = active.release?;
    Some(format!(
        "This assumes that the active controller runs Kafka {release}. If not, pass --release."
    ))
}

/// What could not be checked, and what settles it.
fn list_open_questions(preflight: &Preflight) -> Vec<String> {
    let Preflight { cluster, configs, retirements, .. } = preflight;
    let mut questions = Vec::new();
    if preflight.accepted == Some(true)
        && preflight.breaks.is_empty()
        && let Some(MinIsrRewrite { unseen, .. }) = &preflight.afterwards.min_isr
        && !unseen.is_empty()
    {
        questions.push(format!(
            "This cannot be confirmed, because {}. {}. Setting a cluster-wide default first also \
             settles this.",
            unseen.describe(),
            unseen.help()
        ));
    }

    let lacks_voters =
        cluster.kraft_version == 0 && cluster.static_voters.source == VoterSource::Unknown;
    let mut unchecked = Vec::new();
    if let Some(text) = preflight.describe_unseen_voters() {
        questions.push(format!("The setting {text}."));
    } else if (lacks_voters && cluster.checks_controller_ranges())
        || retirements.iter().any(|it| it.outcome == RetirementOutcome::Unknown)
    {
        unchecked.push("controller.quorum.voters".to_owned());
    }

    let has_commands = preflight.deciding_verdict().is_some_and(|it| !it.commands.is_empty());
    if has_commands && !configs.unchecked_brokers.is_empty() {
        let brokers = configs.unchecked_brokers.iter().map(|id| BlockingNode::Broker(*id));
        unchecked.push(format!("the static configs of {}", format_nodes(brokers)));
    }
    if !unchecked.is_empty() {
        let what = join_and(unchecked);
        questions.push(format!("To check {what}, pass --server-properties FILE for each node."));
    }
    questions
}
