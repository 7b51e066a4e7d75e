//! The smallest set of actions that makes a refused request pass.
//!
//! One action fixes one node, whatever blocks it, and every action is necessary. The tests check this by applying the
//! actions to a simulated cluster.

use super::cluster::{FeatureState, RegisteredNode, release_ranges};
use super::decide::{BlockingNode, FIRST_KRAFT_UPGRADE_RELEASE, FeatureVerdict, KafkaVariant, Refusal, decide};
use super::request::{FeatureChange, Request, UpgradeType};
use crate::kafka::features::{self, KRAFT_VERSION};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use serde::Serialize;
use std::collections::BTreeSet;

/// One step of a remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "action", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub(crate) enum RemedyAction {
    /// Run a node on this release or later. It registers again, which clears a decommission.
    #[serde(rename = "run-release")]
    RunRelease {
        #[serde(rename = "node")]
        node: BlockingNode,
        /// The oldest suitable release.
        release: Release,
    },
    /// Finish the migration from ZooKeeper, which 4.0 and later cannot do.
    FinishMigration,
    /// Raise metadata.version with an older release first, because no release that supports the request starts at the
    /// current level.
    RaiseFirst {
        /// The newest release that starts at the current level.
        release: Release,
        /// Whether nodes must be upgraded to it first.
        is_newer: bool,
    },
    /// Remove the registration of a broker.
    UnregisterBroker {
        /// Its `node.id`.
        id: i32,
    },
    /// Remove the registration of a controller: from 4.4-IV2 on.
    UnregisterController {
        /// Its `node.id`.
        id: i32,
    },
    /// Decommission a controller (patched Kafka only).
    #[serde(rename = "decommission-controller")]
    Decommission {
        /// Its `node.id`.
        id: i32,
    },
    /// Take an id out of `controller.quorum.voters`, on every node.
    LeaveStaticVoters { id: i32 },
    /// Request a change with a different upgrade type.
    AskAs {
        feature: String,
        /// The upgrade type to use instead.
        kind: UpgradeType,
    },
    /// Also request this level, earlier or in the same request.
    AskAlso { feature: String, level: i16 },
    /// Drop this feature from the request.
    LeaveOut { feature: String },
}

/// What makes a request pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Remedy {
    /// The required actions, in order. Empty if there is no remedy.
    pub actions: Vec<RemedyAction>,
    /// The features that stay refused regardless, with the reason.
    #[serde(skip)]
    pub unresolved: Vec<(String, Refusal)>,
}

/// Finds the actions that make stock or patched Kafka accept a request.
pub(crate) fn find_remedy(cluster: &FeatureState, request: &Request, variant: KafkaVariant) -> Remedy {
    let start = cluster;
    let (mut cluster, mut changes) = (start.clone(), request.changes.clone());
    let mut actions = Vec::new();
    let first = changes
        .iter()
        .filter(|change| change.kind == UpgradeType::Upgrade)
        .filter_map(FeatureChange::first_release)
        .max();
    if cluster.migrates && first.is_some_and(|release| release.major >= 4) {
        actions.push(RemedyAction::FinishMigration);
    }
    if let Some(action) = raise_first(&cluster, first) {
        action.apply(&mut cluster, &mut changes);
        actions.push(action);
    }
    // Fix the request first, since it determines what the nodes must support. Each required feature adds one change,
    // and requirements are never nested.
    const MAX_ROUNDS: usize = 8;
    for _ in 0..MAX_ROUNDS {
        let verdicts = decide(&cluster, &changes, variant);
        let mut next = request_actions(&verdicts, request);
        if next.is_empty() {
            next = node_actions(&cluster, &changes, &verdicts, variant);
        }
        if next.is_empty() {
            break;
        }
        for action in next {
            action.apply(&mut cluster, &mut changes);
            actions.push(action);
        }
    }
    let mut unresolved = Vec::new();
    for verdict in decide(&cluster, &changes, variant) {
        let feature = &verdict.change.feature;
        unresolved.extend(verdict.refusals.iter().map(|r| (feature.clone(), r.clone())));
    }
    if changes.is_empty() {
        // Every change was dropped.
        for verdict in decide(start, &request.changes, variant) {
            let feature = &verdict.change.feature;
            unresolved.extend(verdict.refusals.iter().map(|r| (feature.clone(), r.clone())));
        }
    }
    if unresolved.is_empty() {
        remove_needless_edits(&mut actions, start, &request.changes, variant);
    } else {
        actions.clear();
    }
    Remedy { actions, unresolved }
}

/// The intermediate upgrade for a cluster that is too old for 4.x to start on.
fn raise_first(cluster: &FeatureState, first: Option<Release>) -> Option<RemedyAction> {
    let is_old = cluster.metadata_version.is_some_and(|level| level < levels::MINIMUM_4X);
    let (release, level) = levels::releases().filter(|(release, _)| release.major < 4).last()?;
    let lacks = |member: &RegisteredNode| member.range(METADATA_VERSION).1 < level;
    let is_newer = cluster.active_controller.release < Some(release) || cluster.brokers.values().any(lacks);
    (is_old && first > Some(release)).then_some(RemedyAction::RaiseFirst { release, is_newer })
}

/// Removes request edits that the node actions make unnecessary: upgraded software may support a dropped feature.
fn remove_needless_edits(
    actions: &mut Vec<RemedyAction>,
    cluster: &FeatureState,
    changes: &[FeatureChange],
    variant: KafkaVariant,
) {
    let passes = |actions: &[RemedyAction]| {
        let (mut cluster, mut changes) = (cluster.clone(), changes.to_vec());
        for action in actions {
            action.apply(&mut cluster, &mut changes);
        }
        let verdicts = decide(&cluster, &changes, variant);
        verdicts.iter().all(|v| v.refusals.is_empty())
    };
    let mut index = 0;
    while let Some(action) = actions.get(index) {
        let edits_request =
            matches!(action, RemedyAction::AskAs { .. } | RemedyAction::AskAlso { .. } | RemedyAction::LeaveOut { .. });
        if edits_request {
            let action = actions.remove(index);
            if passes(actions) {
                continue;
            }
            actions.insert(index, action);
        }
        index = index.saturating_add(1);
    }
}

fn request_actions(verdicts: &[FeatureVerdict], request: &Request) -> Vec<RemedyAction> {
    let mut actions = Vec::new();
    for verdict in verdicts {
        let feature = verdict.change.feature.clone();
        let has = |is: fn(&Refusal) -> bool| verdict.refusals.iter().any(is);
        let is_hopeless = has(|r| {
            use Refusal as R;
            matches!(r, R::Negative | R::NotALevel | R::NotAFeature | R::NoWayBack | R::CrossesChange { .. })
        });
        // A release implies features that the user may not want; only metadata.version is essential.
        let is_optional = request.changes.len() > 1 && *feature != *METADATA_VERSION;
        let unwanted = has(|r| matches!(r, Refusal::Lowers | Refusal::Raises));
        let corrected_kind = match () {
            () if has(|r| *r == Refusal::Lowers) => Some(UpgradeType::SafeDowngrade),
            () if has(|r| *r == Refusal::Raises) => Some(UpgradeType::Upgrade),
            () => None,
        };
        if is_hopeless || (unwanted && request.release.is_some()) {
            if is_optional {
                actions.push(RemedyAction::LeaveOut { feature });
                continue;
            }
            if is_hopeless {
                continue;
            }
        }
        if let Some(kind) = corrected_kind {
            actions.push(RemedyAction::AskAs { feature, kind });
        }
        if verdict.change.kind != UpgradeType::Upgrade {
            continue;
        }
        for refusal in &verdict.refusals {
            if let Refusal::Requires { feature, level, .. } = refusal {
                let feature: String = (*feature).into();
                // Keep only the highest required level.
                actions.retain(
                    |a| !matches!(a, RemedyAction::AskAlso { feature: f, level: l } if *f == feature && l <= level),
                );
                let known = |a: &RemedyAction| matches!(a, RemedyAction::AskAlso { feature: f, .. } if *f == feature);
                if !actions.iter().any(known) {
                    actions.push(RemedyAction::AskAlso { feature, level: *level });
                }
            }
        }
    }
    actions
}

fn node_actions(
    cluster: &FeatureState,
    changes: &[FeatureChange],
    verdicts: &[FeatureVerdict],
    variant: KafkaVariant,
) -> Vec<RemedyAction> {
    let mut blocked = BTreeSet::new();
    let mut missing = BTreeSet::new();
    for refusal in verdicts.iter().flat_map(|v| &v.refusals) {
        match refusal {
            Refusal::Unsupported { node, .. } => {
                blocked.insert(*node);
            }
            // One that is also decommissioned leaves the voters instead.
            Refusal::VoterTooOld { id } if !missing.contains(&(*id, true)) => {
                blocked.insert(BlockingNode::Controller(*id));
            }
            Refusal::NotRegistered { id, decommissioned } => {
                missing.insert((*id, *decommissioned));
            }
            _ => {}
        }
    }
    let fitting = first_fitting_release(cluster, changes);
    let run = |node| fitting.map(|release| RemedyAction::RunRelease { node, release });
    let removable = cluster.metadata_version >= Some(levels::CONTROLLERS_UNREGISTER);
    // In a stopped cluster all brokers are fenced, which does not mean that they are gone.
    let stopped = cluster.brokers.values().all(|broker| broker.fenced);
    let is_gone = |id| !stopped && cluster.brokers.get(&id).is_some_and(|b| b.fenced);
    let nodes = blocked.into_iter().map(|node| match node {
        BlockingNode::Broker(id) if is_gone(id) => Some(RemedyAction::UnregisterBroker { id }),
        BlockingNode::Controller(id) if !cluster.is_voter(id) && removable => {
            Some(RemedyAction::UnregisterController { id })
        }
        BlockingNode::Controller(id) if !cluster.is_voter(id) && variant == KafkaVariant::Patched => {
            Some(RemedyAction::Decommission { id })
        }
        node => run(node),
    });
    let live = |id: &i32| match &cluster.live_voters {
        Some(ids) => ids.contains(id),
        // In a static quorum, every static voter is live.
        None => true,
    };
    let voters = missing.into_iter().map(|(id, decommissioned)| {
        if cluster.checks_live_voters() || (!decommissioned && live(&id)) {
            run(BlockingNode::Controller(id))
        } else {
            Some(RemedyAction::LeaveStaticVoters { id })
        }
    });
    nodes.chain(voters).flatten().collect()
}

/// The first release that supports all requested levels, and all finalized ones, which a node needs in order to start.
fn first_fitting_release(cluster: &FeatureState, changes: &[FeatureChange]) -> Option<Release> {
    let finalized = cluster
        .features
        .iter()
        .map(|(name, level)| (&**name, *level))
        .chain(cluster.metadata_version.map(|level| (METADATA_VERSION, level)))
        .chain([(KRAFT_VERSION, cluster.kraft_version)]);
    let wanted = changes.iter().map(|c| (&*c.feature, c.level));
    let all: Vec<(&str, i16)> = finalized.chain(wanted).collect();
    // A leader before 4.1 ignores kraft.version, which is fine if a release merely implies it.
    let raises_kraft = changes.iter().any(|c| c.feature == KRAFT_VERSION && c.level > cluster.kraft_version)
        && (cluster.active_controller.release >= Some(FIRST_KRAFT_UPGRADE_RELEASE)
            || changes.iter().all(|c| c.feature != METADATA_VERSION));
    let releases = levels::releases_with_next().map(|(release, _)| release);
    releases.filter(|release| !raises_kraft || *release >= FIRST_KRAFT_UPGRADE_RELEASE).find(|&release| {
        let supports = |&(name, level): &(&str, i16)| {
            let (min, max) = features::supported_range(name, release).unwrap_or((0, 0));
            (min..=max).contains(&level)
        };
        all.iter().all(supports)
    })
}

impl Remedy {
    /// Whether an upgrade was requested that is in fact a downgrade.
    pub(crate) fn turns_into_downgrade(&self) -> bool {
        self.actions
            .iter()
            .any(|action| matches!(action, RemedyAction::AskAs { kind, .. } if *kind != UpgradeType::Upgrade))
    }

    /// The requested changes after applying the actions.
    pub(crate) fn request(&self, request: &Request) -> Vec<FeatureChange> {
        let mut changes = request.changes.clone();
        self.actions.iter().for_each(|action| action.edit_request(&mut changes));
        changes
    }
}

impl RemedyAction {
    /// Simulates the action on the cluster and the request.
    pub(super) fn apply(&self, cluster: &mut FeatureState, changes: &mut Vec<FeatureChange>) {
        match self {
            Self::RunRelease { node, release } => {
                let member = |id, old: Option<&RegisteredNode>| RegisteredNode {
                    id,
                    ranges: release_ranges(*release),
                    decommissioned: false,
                    fenced: old.is_some_and(|m| m.fenced),
                    repeated: Vec::new(),
                    registration: None,
                };
                match node {
                    BlockingNode::ActiveController => {
                        cluster.active_controller.ranges = release_ranges(*release);
                        cluster.active_controller.release = Some(*release);
                    }
                    BlockingNode::Broker(id) => {
                        let member = member(*id, cluster.brokers.get(id));
                        cluster.brokers.insert(*id, member);
                    }
                    BlockingNode::Controller(id) => {
                        let member = member(*id, None);
                        cluster.controllers.insert(*id, member);
                    }
                }
            }
            Self::RaiseFirst { release, is_newer } => {
                cluster.metadata_version = levels::latest_production(*release);
                if *is_newer {
                    cluster.active_controller.ranges = release_ranges(*release);
                    cluster.active_controller.release = Some(*release);
                    for broker in cluster.brokers.values_mut() {
                        broker.ranges = release_ranges(*release);
                    }
                }
            }
            Self::FinishMigration => cluster.migrates = false,
            Self::UnregisterBroker { id } => {
                cluster.brokers.remove(id);
            }
            Self::UnregisterController { id } => {
                cluster.controllers.remove(id);
            }
            Self::Decommission { id } => {
                if let Some(controller) = cluster.controllers.get_mut(id) {
                    controller.decommissioned = true;
                }
            }
            Self::LeaveStaticVoters { id } => cluster.static_voters.ids.retain(|i| i != id),
            Self::AskAs { .. } | Self::AskAlso { .. } | Self::LeaveOut { .. } => self.edit_request(changes),
        }
    }

    /// Applies the action to `changes`, if it edits the request.
    fn edit_request(&self, changes: &mut Vec<FeatureChange>) {
        match self {
            Self::AskAs { feature, kind } => {
                for change in changes.iter_mut().filter(|c| c.feature == *feature) {
                    change.kind = *kind;
                }
            }
            Self::AskAlso { feature, level } => {
                changes.retain(|c| c.feature != *feature);
                changes.push(FeatureChange { feature: feature.clone(), level: *level, kind: UpgradeType::Upgrade });
            }
            Self::LeaveOut { feature } => changes.retain(|c| c.feature != *feature),
            Self::RunRelease { .. }
            | Self::FinishMigration
            | Self::RaiseFirst { .. }
            | Self::UnregisterBroker { .. }
            | Self::UnregisterController { .. }
            | Self::Decommission { .. }
            | Self::LeaveStaticVoters { .. } => {}
        }
    }
}
