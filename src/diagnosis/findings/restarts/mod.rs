//! What the next start of a node would change, although its files are sound.
//!
//! A running node may write a snapshot first, so a prediction is an error only if the node is known
//! to be stopped. No fix tells a running node to stop.

pub(super) mod lost_users;
pub(super) mod replay_failure;
pub(super) mod returning_configs;

use super::{Finding, LostUsers, ReplayFailure, ReturningConfigs};
use crate::base::ids::Offset;
use crate::evidence::{Cluster, Node, NodeIndex, RunState};
use crate::kafka::releases::Release;
use crate::predict::replay_bugs::ReplayBugs;

/// Nodes with the same prediction share a finding. `release` is the one that the operator gave.
pub(in crate::diagnosis) fn check_restarts(
    cluster: &Cluster,
    release: Option<Release>,
) -> Vec<Finding> {
    let mut failures = Vec::new();
    let mut configs = Vec::new();
    let mut users = Vec::new();
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let bugs = ReplayBugs::predict(cluster, index, release);
        if let Some(record) = bugs.fatal_record {
            add_node(&mut failures, ReplayFailure::new(node, record), index);
        }
        if !bugs.old_configs.is_empty() {
            add_node(&mut configs, ReturningConfigs::new(node, bugs.old_configs), index);
        }
        for loss in bugs.emptied_mechanisms {
            add_node(&mut users, LostUsers::new(node, loss), index);
        }
    }

    let mut all = Vec::new();
    for (finding, nodes) in failures {
        all.push(ReplayFailure { nodes, ..finding }.into());
    }
    for (finding, nodes) in configs {
        all.push(ReturningConfigs { nodes, ..finding }.into());
    }
    for (finding, nodes) in users {
        all.push(LostUsers { nodes, ..finding }.into());
    }
    all
}

fn add_node<T: PartialEq>(groups: &mut Vec<(T, Vec<NodeIndex>)>, finding: T, node: NodeIndex) {
    match groups.iter_mut().find(|(known, _)| *known == finding) {
        Some((_, nodes)) => nodes.push(node),
        None => groups.push((finding, vec![node])),
    }
}

fn is_stopped(node: &Node) -> bool {
    node.run_state() == RunState::Stopped
}

/// Whether a node has registered after this offset, and so has probably replayed it.
fn has_started_since(node: &Node, offset: Offset) -> bool {
    let Some(id) = node.id() else { return false };
    let image = node.state().image();
    let as_broker = image.cluster().brokers().get(&id.0).map(|it| it.registration);
    let as_controller = image.cluster().controllers().get(&id.0).map(|it| it.registration);

    let registrations = as_broker.into_iter().chain(as_controller);
    let mut origins = registrations.filter_map(|record| image.log().origin(record));
    origins.any(|origin| !origin.in_snapshot && origin.offset > offset)
}
