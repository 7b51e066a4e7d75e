//! The answer of `preflight`: what Kafka would do with a feature update or the retirement of a
//! controller, and the steps that get it accepted. The decision itself is in
//! [`crate::predict::upgrade`].

mod advice;
mod remedy;
mod side_effects;
#[cfg(test)]
mod tests;

pub(crate) use remedy::RemedyAction;

use crate::base::problem::{Command, Fix};
use crate::diagnosis::rules::voters::unregistered_voter;
use crate::image::State;
use crate::kafka::features::KRAFT_VERSION;
use crate::log::ServerProperties;
use crate::model::nodes::admin_endpoints;
use crate::predict::upgrade::{
    Blocker, ClusterFeatures, ClusterOverrides, DowngradeLoss, FeatureChange, FeatureVerdict,
    KRAFT_VERSION_UPGRADE_SINCE, KafkaVariant, Note, Request, Retirement, StaticConfigCheck,
    UpgradeType, collect_notes, decide_updates, find_blockers, find_downgrade_losses,
};
use advice::Adviser;
use remedy::{Remedy, find_remedy};
use serde::Serialize;

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Preflight {
    /// Whether Kafka carries out the whole request, by the first of `variants`; null if records
    /// that could not be applied may change a yes.
    pub accepted: Option<bool>,
    /// False if a voter would be retired, a node would not start on the target release, the request
    /// breaks something, or the cluster must not be started at all.
    #[serde(rename = "safe")]
    pub keeps_nodes_running: bool,
    #[serde(skip)]
    pub request: Request,
    /// The cluster after the retirements.
    pub cluster: ClusterFeatures,
    pub retirements: Vec<Retirement>,
    /// One per requested variant of Kafka.
    #[serde(rename = "variants")]
    pub variant_verdicts: Vec<VariantVerdict>,
    pub configs: StaticConfigCheck,
    /// What stops working although Kafka accepts the request, each as a clause.
    pub breaks: Vec<String>,
    /// One per downgraded feature.
    pub losses: Vec<DowngradeLoss>,
    /// Notes for the operator that do not affect the decision.
    pub notes: Vec<Note>,
    /// Everything to do, in order. A step that only stock or only patched Kafka needs says so in
    /// `when`.
    pub steps: Vec<Fix>,
}

/// What stock or patched Kafka answers to the feature changes.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct VariantVerdict {
    pub variant: KafkaVariant,
    /// Whether every change is accepted. One refusal fails the whole request.
    pub accepted: bool,
    /// One per requested change, in request order.
    #[serde(rename = "changes")]
    pub verdicts: Vec<FeatureVerdict>,
    pub blockers: Vec<Blocker>,
    /// The decommissioned controllers that were ignored, by ascending id.
    #[serde(rename = "skipped")]
    pub ignored_decommissioned_ids: Vec<i32>,
    /// How to get the request accepted; null if it already is.
    pub remedy: Option<Remedy>,
    /// The remedy as instructions.
    pub fixes: Vec<Fix>,
    /// The commands that send the request afterwards; empty if they would fail or change nothing.
    pub commands: Vec<Command>,
}

impl Preflight {
    /// Whether the operator can go ahead.
    pub(crate) fn can_proceed(&self) -> bool {
        self.accepted == Some(true) && self.keeps_nodes_running
    }

    /// Whether kraft.version was asked for by name, from a release that accepts it and then ignores
    /// it.
    pub(crate) fn is_kraft_version_ignored(&self) -> bool {
        self.request.release_metadata_version.is_none()
            && self.raises_kraft_version()
            && self.cluster.ignores_kraft_version_raise()
    }

    /// Whether the request turns a static quorum into a dynamic one.
    pub(crate) fn raises_kraft_version(&self) -> bool {
        let is_raise = |c: &FeatureChange| {
            c.feature == KRAFT_VERSION && c.level == 1 && c.kind == UpgradeType::Upgrade
        };
        self.cluster.kraft_version == 0 && self.request.changes.iter().any(is_raise)
    }

    /// The steps that prepare and send the feature changes.
    fn feature_update_steps(&self) -> Vec<Fix> {
        let Some(first) = self.variant_verdicts.first() else { return Vec::new() };
        let mut steps = Vec::new();
        if self.is_kraft_version_ignored() {
            steps.push(Fix::new(format!(
                "upgrade every node to Kafka {KRAFT_VERSION_UPGRADE_SINCE} or later"
            )));
        }
        let is_shared =
            |fix: &&Fix| self.variant_verdicts.iter().all(|answer| answer.fixes.contains(fix));
        steps.extend(first.fixes.iter().filter(is_shared).cloned());
        for answer in &self.variant_verdicts {
            let specific = answer.fixes.iter().filter(|fix| !is_shared(fix));
            let condition = match answer.variant {
                KafkaVariant::Stock => "with stock Kafka",
                KafkaVariant::Patched => "with patched Kafka",
            };
            steps.extend(specific.map(|fix| fix.clone().when(condition)));
        }
        if self.accepted.is_some() {
            steps.extend(
                first
                    .commands
                    .iter()
                    .map(|command| Fix::new("update the features").command(command.clone())),
            );
        }
        steps
    }
}

/// Checks whether a request would be accepted in this state.
///
/// The first of `variants` determines the result. `files` are the nodes' `server.properties`, which
/// are checked against the target release in place of the static configs that brokers reported.
pub(crate) fn preflight(
    state: &State,
    request: &Request,
    overrides: &ClusterOverrides,
    variants: &[KafkaVariant],
    files: &[ServerProperties],
) -> Preflight {
    let image = state.image();
    let endpoints = &admin_endpoints(image);
    let mut cluster = ClusterFeatures::from_image(image, overrides);
    let request = request.clone().adjust_for_features_tool(cluster.active_controller.release);
    let retirements: Vec<_> = request
        .retirements
        .iter()
        .map(|&(kind, id)| Retirement::decide(kind, id, &mut cluster))
        .collect();
    let adviser = Adviser { image, cluster: &cluster, request: &request, endpoints };
    let steps =
        retirements.iter().flat_map(|retirement| adviser.retirement_steps(retirement)).collect();
    let notes = collect_notes(image, &cluster, &request, variants);
    let variants: Vec<_> =
        variants.iter().map(|&variant| decide_for_variant(&adviser, variant)).collect();
    let configs = StaticConfigCheck::new(image, &cluster, &request, files);

    let accepted = retirements.iter().all(Retirement::is_accepted)
        && variants.first().is_none_or(|a| a.accepted);
    let keeps_nodes_running =
        configs.refused.is_empty() && !retirements.iter().any(Retirement::retires_voter);
    let losses = find_downgrade_losses(image, &cluster, &request);
    let mut preflight = Preflight {
        accepted: None,
        keeps_nodes_running,
        request,
        cluster,
        retirements,
        variant_verdicts: variants,
        configs,
        breaks: Vec::new(),
        losses,
        notes,
        steps,
    };
    let accepted = accepted && !preflight.is_kraft_version_ignored();
    preflight.accepted = (!accepted || state.newer_kafka_records().count == 0).then_some(accepted);
    for problem in side_effects::find_side_effects(state, &preflight, overrides) {
        preflight.keeps_nodes_running = false;
        preflight.breaks.push(format!("afterwards, {}", problem.summary));
        // The steps remove a voter from the quorum first, so it is not left without a registration.
        if problem.code == unregistered_voter::RULE.code() && !preflight.retirements.is_empty() {
            continue;
        }
        // What would mend it also prevents it, unless that is for when the quorum is down.
        let fixes = problem.fixes.into_iter().filter(|fix| !fix.is_for_lost_quorum);
        preflight.steps.extend(fixes);
    }
    if !preflight.retirements.iter().any(Retirement::is_impossible) {
        preflight.steps.extend(preflight.feature_update_steps());
    }
    preflight
}

fn decide_for_variant(adviser: &Adviser<'_>, variant: KafkaVariant) -> VariantVerdict {
    let Adviser { image, cluster, request, .. } = *adviser;
    let verdicts = decide_updates(cluster, &request.changes, variant);
    let accepted = verdicts.iter().all(FeatureVerdict::is_accepted);
    let skips = variant == KafkaVariant::Patched && cluster.checks_controller_ranges();
    let leader = cluster.active_controller.id();
    let skipped =
        cluster.controllers.values().filter(|c| skips && c.decommissioned && Some(c.id) != leader);
    let remedy = (!accepted).then(|| find_remedy(cluster, request, variant));
    VariantVerdict {
        variant,
        accepted,
        blockers: find_blockers(image, cluster, variant, &verdicts),
        ignored_decommissioned_ids: skipped.map(|controller| controller.id).collect(),
        fixes: remedy.as_ref().map(|remedy| adviser.fixes(remedy, &verdicts)).unwrap_or_default(),
        commands: adviser.feature_commands(remedy.as_ref(), &verdicts),
        verdicts,
        remedy,
    }
}
