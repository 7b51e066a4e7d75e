//! Compares records that are ahead of metadata.version with the releases that the nodes run.

use crate::base::problem::{Code, Defect, Fix, Problem, Severity};
use crate::base::text::{join_with_noun, to_sentence};
use crate::diagnosis::Cause;
use crate::evidence::Cluster;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::predict::Outcome;
use crate::predict::upgrade::{ClusterFeatures, ClusterOverrides};
use std::collections::BTreeSet;

/// Makes such a record a warning that names the nodes, if their release does not know it. Only a
/// patched build writes one, and the files do not show which nodes have the patch.
pub(in crate::diagnosis) fn check_against_releases(
    cluster: &Cluster,
    overrides: &ClusterOverrides,
    causes: &mut [Cause],
    outcome: &mut Outcome,
) {
    // No start reads what a snapshot covers, so the longest replay does not count.
    let current = cluster.one_copy_per_node().into_iter().chain([cluster.best_node_index]);
    let loaded = current.flat_map(|node| cluster.nodes[node].defects().stored());
    let Some(defect) = loaded.max_by_key(|defect| defect.needed_level) else { return };
    let Some(level) = defect.needed_level else { return };
    let Some(needed) = levels::first_release_knowing(level) else { return };

    let nodes = find_older_nodes(cluster, overrides, level, needed);
    if nodes.is_empty() {
        return;
    }

    for (start, node) in outcome.nodes.iter_mut().zip(&cluster.nodes) {
        let mut defects = node.defects().stored().iter();
        if node.id().is_none_or(|id| nodes.contains(&id.0))
            && defects.any(|defect| defect.needed_level == Some(level))
        {
            start.release_caveat = Some(format!(
                "Kafka would stop at a record unless it is patched, or is {needed} or later."
            ));
        }
    }

    let mut causes =
        causes.iter_mut().filter(|cause| cause.problem.code == Code::PrematureRecordVersion);
    if let Some(cause) =
        causes.find(|cause| cause.problems().any(|problem| problem.needed_level == Some(level)))
    {
        let former = std::mem::replace(&mut cause.problem, describe(defect, &nodes, needed));
        cause.symptoms.insert(0, former);
        cause.symptoms.retain(|symptom| symptom.summary != defect.summary);
        cause.summary_names_nodes = true;
    }
}

/// The brokers and voters that run a release before `needed`, the first that knows `level`.
fn find_older_nodes(
    cluster: &Cluster,
    overrides: &ClusterOverrides,
    level: i16,
    needed: Release,
) -> Vec<i32> {
    let features = ClusterFeatures::from_image(cluster.best_node().state().image(), overrides);
    let voters = features.all_voters();
    let controllers = features
        .controllers
        .values()
        .filter(|node| !node.decommissioned && (voters.is_empty() || voters.contains(&node.id)));

    let mut older = BTreeSet::new();
    for node in features.brokers.values().chain(controllers) {
        let release = overrides.active_controller_release.or(node.inferred_release());
        if node.supported_range(METADATA_VERSION).1 < level
            && release.is_some_and(|release| release < needed)
        {
            older.insert(node.id);
        }
    }
    older.into_iter().collect()
}

fn describe(defect: &Defect, nodes: &[i32], needed: Release) -> Problem {
    let names = join_with_noun("node", nodes);
    let verb = if nodes.len() == 1 { "runs" } else { "run" };

    let mut problem = Problem::without_advice(defect.clone());
    problem.summary = format!(
        "the log contains a record from Kafka {needed}, but {names} {verb} an older release"
    );
    problem.labeled_facts.push(("record".to_owned(), to_sentence(&defect.summary)));
    problem
        .severity(Severity::Warning)
        .kafka_behavior(
            "Unless it is patched, Kafka would stop at this record, and again on every restart.",
        )
        .fix(Fix::new(format!(
            "upgrade {names} to Kafka {needed} or later, or make sure that every node has the \
             patch that wrote the record"
        )))
}
