//! Whether the active controller would accept a change of feature levels or the retirement of a controller, which
//! nodes block it, and whether the nodes would start on the target release.
//!
//! Follows `FeatureControlManager.updateFeatures` of 4.4.0 with `QuorumFeatures`, `ClusterControlManager` and, for
//! kraft.version, `LeaderState`. Only registrations matter, not whether a node is alive. Kafka stops at the first
//! blocking node; this module reports all of them.
//!
//! Models both stock and patched Kafka. Only the latter ignores the registrations of decommissioned controllers.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod advice;
mod blocker;
mod cluster;
mod configs;
mod decide;
mod loss;
mod notes;
mod remedy;
mod request;
mod retire;

#[cfg(test)]
mod tests;

pub(crate) use advice::name_nodes;
pub(crate) use blocker::{Blocker, BlockerCause, NodeStatus};
pub(crate) use cluster::RegisteredNode;
#[cfg(test)]
use cluster::{ActiveController, Leader, StaticVoters, SupportedRanges};
pub use cluster::{FeatureState, Overrides, RangeSource, VoterSource};
pub(crate) use configs::{ConfigCheck, ConfigProblem};
pub use decide::{BlockingNode, FeatureVerdict, KafkaVariant, Refusal, decide};
pub(crate) use decide::{Condition, FIRST_KRAFT_UPGRADE_RELEASE};
pub(crate) use loss::{DowngradeLoss, find_gains, find_losses};
pub(crate) use notes::{Note, collect_notes};
pub(crate) use remedy::{Remedy, RemedyAction, find_remedy};
pub use request::{FeatureChange, Request, UpgradeType};
pub(crate) use retire::{RetireKind, Retirement};

use crate::base::problem::{Command, Fix};
use crate::image::State;
use crate::kafka::features::KRAFT_VERSION;
use crate::kafka::levels::{self, LevelText};
use crate::log::ServerProperties;
use crate::model::analysis::admin_endpoints;
use advice::Adviser;
use serde::Serialize;

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Preflight {
    /// Whether Kafka carries out the whole request, by the first of `readings`; null if records that could not be
    /// applied may change a yes.
    pub accepted: Option<bool>,
    /// False if a voter would be retired, or a node would not start on the target release.
    pub safe: bool,
    #[serde(skip)]
    pub request: Request,
    /// The cluster after the retirements.
    pub cluster: FeatureState,
    pub retirements: Vec<Retirement>,
    /// One per requested variant of Kafka.
    #[serde(rename = "readings")]
    pub answers: Vec<VariantAnswer>,
    pub configs: ConfigCheck,
    /// One per downgraded feature.
    pub losses: Vec<DowngradeLoss>,
    /// Notes for the operator that do not affect the decision.
    #[serde(rename = "notes")]
    pub notes: Vec<Note>,
}

/// What stock or patched Kafka answers to the feature changes.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct VariantAnswer {
    pub reading: KafkaVariant,
    /// Whether every change is accepted. One refusal fails the whole request.
    pub accepted: bool,
    /// One per requested change, in request order.
    #[serde(rename = "changes")]
    pub verdicts: Vec<FeatureVerdict>,
    pub blockers: Vec<Blocker>,
    /// The decommissioned controllers that were ignored, by ascending id.
    pub skipped: Vec<i32>,
    /// How to get the request accepted; null if it already is.
    pub remedy: Option<Remedy>,
    /// The remedy as instructions.
    pub fixes: Vec<Fix>,
    /// The commands that send the request afterwards; empty if they would fail or change nothing.
    pub commands: Vec<Command>,
}

impl Preflight {
    /// Whether the operator can go ahead.
    pub(crate) fn is_yes(&self) -> bool {
        self.accepted == Some(true) && self.safe
    }

    /// Whether kraft.version was asked for by name, from a release that accepts it and then ignores it.
    pub(crate) fn has_no_effect(&self) -> bool {
        let is_too_old =
            self.cluster.active_controller.release.is_some_and(|release| release < FIRST_KRAFT_UPGRADE_RELEASE);
        self.request.release.is_none() && self.raises_kraft_version() && is_too_old
    }

    /// Whether the request turns a static quorum into a dynamic one.
    pub(crate) fn raises_kraft_version(&self) -> bool {
        let is_raise = |c: &FeatureChange| c.feature == KRAFT_VERSION && c.level == 1 && c.kind == UpgradeType::Upgrade;
        self.cluster.kraft_version == 0 && self.request.changes.iter().any(is_raise)
    }
}

/// Checks whether a request would be accepted in this state.
///
/// The first of `readings` determines the result. `files` are the nodes' `server.properties`, which are checked against
/// the target release in place of the static configs that brokers reported.
pub(crate) fn preflight(
    state: &State,
    request: &Request,
    overrides: &Overrides,
    variants: &[KafkaVariant],
    files: &[ServerProperties],
) -> Preflight {
    let image = state.image();
    let endpoints = &admin_endpoints(image);
    let mut cluster = FeatureState::from_image(image, overrides);
    let request = request.for_tools(request.tools_release(cluster.active_controller.release));
    let retire = |&(kind, id): &(RetireKind, i32)| Retirement::decide(kind, id, &mut cluster, image, endpoints);
    let retirements: Vec<Retirement> = request.retire.iter().map(retire).collect();
    let adviser = Adviser { image, cluster: &cluster, request: &request, endpoints };
    let answers: Vec<VariantAnswer> = variants.iter().map(|&reading| answer(&adviser, reading)).collect();
    let configs = ConfigCheck::new(image, &cluster, &request, files);
    let mut notes = collect_notes(image, &cluster, &request);
    notes.extend(describe_open_levels(&cluster, &request, variants));

    let accepted = retirements.iter().all(Retirement::is_accepted) && answers.first().is_none_or(|a| a.accepted);
    let safe = configs.refused.is_empty() && !retirements.iter().any(Retirement::is_unsafe);
    let losses = find_losses(image, &cluster, &request);
    let mut preflight =
        Preflight { accepted: None, safe, request, cluster, retirements, answers, configs, losses, notes };
    let accepted = accepted && !preflight.has_no_effect();
    preflight.accepted = (!accepted || state.unapplied().records == 0).then_some(accepted);
    preflight
}

/// Reports the outcome for the other levels that an upcoming release may end up with.
fn describe_open_levels(cluster: &FeatureState, request: &Request, variants: &[KafkaVariant]) -> Option<Note> {
    let requested = request.release?;
    let kind = request.changes.first()?.kind;
    let others =
        request.open_levels.iter().filter_map(|&n| levels::level(n)).filter(|level| level.level != requested.level);
    let others = others.map(|level| {
        let other = Request::for_release(level, kind);
        let other = other.for_tools(other.tools_release(cluster.active_controller.release));
        let refuses = |reading: &&KafkaVariant| {
            let verdicts = decide(cluster, &other.changes, **reading);
            verdicts.iter().any(|verdict| !verdict.refusals.is_empty())
        };
        let refusing: Vec<_> = variants.iter().filter(refuses).map(|reading| reading.name()).collect();
        let level = LevelText(level.level);
        match refusing.len() {
            0 => format!("{level} would be accepted"),
            all if all == variants.len() => format!("{level} would be refused"),
            _ => format!("{level} would be refused by {} Kafka", refusing.concat()),
        }
    });
    let others: Vec<_> = others.collect();
    let message =
        format!("Kafka {} is not released, and its level may change: {}", levels::NEXT_RELEASE.0, others.join(", "));
    (!others.is_empty()).then_some(Note { name: "level-open", message })
}

fn answer(adviser: &Adviser<'_>, reading: KafkaVariant) -> VariantAnswer {
    let Adviser { image, cluster, request, .. } = *adviser;
    let verdicts = decide(cluster, &request.changes, reading);
    let accepted = verdicts.iter().all(|verdict| verdict.refusals.is_empty());
    let skips = reading == KafkaVariant::Patched && cluster.checks_controllers();
    let skipped = cluster
        .controllers
        .values()
        .filter(|c| skips && c.decommissioned && Some(c.id) != cluster.active_controller.id());
    let remedy = (!accepted).then(|| find_remedy(cluster, request, reading));
    VariantAnswer {
        reading,
        accepted,
        blockers: blocker::find_blockers(image, cluster, &verdicts),
        skipped: skipped.map(|controller| controller.id).collect(),
        fixes: remedy.as_ref().map(|remedy| adviser.fixes(remedy, &verdicts)).unwrap_or_default(),
        commands: adviser.commands(remedy.as_ref(), &verdicts),
        verdicts,
        remedy,
    }
}
