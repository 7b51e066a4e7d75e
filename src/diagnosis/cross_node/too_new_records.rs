//! Compares records that are ahead of metadata.version with the releases that the nodes run.

use crate::base::problem::{Defect, Fix, Note, Problem, Severity};
use crate::base::text::{join_with_noun, to_sentence};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::predict::upgrade::{ClusterFeatures, ClusterOverrides};
use std::collections::BTreeSet;

/// A record that the release of some nodes does not know. Only a patched build writes one, and the
/// files do not show which nodes have the patch.
pub(in crate::diagnosis) struct TooNewRecord {
    defect: Defect,
    /// The first release that knows it.
    needed: Release,
    /// The ids of the nodes that run an older one.
    older_nodes: Vec<i32>,
}

impl TooNewRecord {
    /// The one that needs the highest metadata.version.
    pub(in crate::diagnosis) fn find(
        cluster: &Cluster,
        overrides: &ClusterOverrides,
    ) -> Option<Self> {
        // No start reads what a snapshot covers, so the longest replay does not count.
        let current = cluster.one_copy_per_node().into_iter().chain([cluster.best_node_index]);
        let loaded = current.flat_map(|node| cluster.nodes[node].defects().stored());
        let defect = loaded.max_by_key(|defect| defect.needed_level)?;
        let level = defect.needed_level?;
        let needed = levels::first_release_knowing(level)?;

        let older_nodes = find_older_nodes(cluster, overrides, level, needed);
        if older_nodes.is_empty() {
            return None;
        }
        Some(Self { defect: defect.clone(), needed, older_nodes })
    }

    /// The nodes that would read it at their next start, each with what Kafka would do.
    pub(in crate::diagnosis) fn caveats(&self, cluster: &Cluster) -> Vec<(NodeIndex, String)> {
        let text = format!(
            "Kafka would stop at a record unless it is patched, or is {} or later.",
            self.needed
        );

        let mut caveats = Vec::new();
        for (index, node) in cluster.nodes.iter().enumerate() {
            if node.id().is_none_or(|id| self.older_nodes.contains(&id.0))
                && self.is_in_log_of(node)
            {
                caveats.push((index, text.clone()));
            }
        }
        caveats
    }

    /// Whether a node's defect is about such a record, and so part of [`Self::to_cause`].
    pub(in crate::diagnosis) fn reports(&self, defect: &Defect) -> bool {
        defect.needed_level == self.defect.needed_level
    }

    /// A warning that names the nodes with an older release.
    pub(in crate::diagnosis) fn to_cause(&self, cluster: &Cluster) -> Cause {
        let mut nodes: Vec<NodeIndex> = cluster.node_indexes().collect();
        nodes.retain(|&node| self.is_in_log_of(&cluster.nodes[node]));

        let problem = describe(&self.defect, &self.older_nodes, self.needed);
        Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Files, nodes) }
    }

    fn is_in_log_of(&self, node: &Node) -> bool {
        node.defects().stored().iter().any(|defect| self.reports(defect))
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
    problem.notes.push(Note::Remark(to_sentence(&defect.summary)));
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
