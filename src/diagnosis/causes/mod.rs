//! Which problem causes which, which comes first, and which a command shows.

pub(super) mod backup_before_start;
pub(super) mod cause;
pub(super) mod copying;
pub(super) mod disproved;
pub(super) mod filter;
pub(super) mod links;
pub(super) mod lossy_election;
pub(super) mod severity_ranking;
pub(super) mod start_verdict;
pub(super) mod subjects;

use crate::base::problem::Code;
use crate::evidence::Cluster;
use cause::{Cause, Scope};

/// Turns all that the stages have found into one cause for each fault.
pub(super) fn group(cluster: &Cluster, of_cluster: Vec<Cause>, of_nodes: Vec<Cause>) -> Vec<Cause> {
    let mut all = of_cluster;
    all.extend(cause::merge_across_nodes(cause::group_by_cause(of_nodes)));

    // What was concluded from the half-moved files of an interrupted `apply` is wrong. Above all,
    // nobody must recreate `meta.properties`: its absence keeps Kafka from starting on them.
    for index in cluster.node_indexes() {
        if cluster.nodes[index].interrupted_apply_dir().is_some() {
            all.retain(|cause| {
                let is_elsewhere = cause.scope == Scope::Files && !cause.nodes.contains(&index);
                is_elsewhere
                    || cause.lists_denied_paths()
                    || cause.problem.code == Code::PartlyAppliedPlan
            });
        }
    }
    links::move_symptoms_under_causes(all)
}
