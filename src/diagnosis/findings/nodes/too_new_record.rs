use crate::base::problem::Defect;
use crate::base::text::to_sentence;
use crate::diagnosis::findings::framework::*;
use crate::evidence::Node;
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::kafka::releases::Release;
use crate::predict::upgrade::{ClusterFeatures, ClusterOverrides};
use std::collections::BTreeSet;

/// A record that the release of some nodes does not know. Only a patched build writes one, and the
/// files do not show which nodes have the patch.
#[derive(Clone, Debug, PartialEq)]
pub struct TooNewRecord {
    /// The nodes whose log has it.
    pub nodes: Vec<NodeIndex>,
    /// The first release that knows it.
    pub needed: Release,
    /// The IDs of the nodes that run an older one.
    pub older_nodes: Vec<i32>,
    defect: Defect,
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
        let has_it =
            |node: &Node| node.defects().stored().iter().any(|it| it.needed_level == Some(level));
        let nodes = cluster.node_indexes().filter(|&node| has_it(&cluster.nodes[node])).collect();
        Some(Self { nodes, needed, older_nodes, defect: defect.clone() })
    }

    /// The nodes that would read it at their next start, each with what Kafka would do.
    pub(in crate::diagnosis) fn caveats(&self, cluster: &Cluster) -> Vec<(NodeIndex, String)> {
        let text = format!(
            "Kafka would stop at a record unless it is patched, or is {} or later.",
            self.needed
        );
        let mut nodes = self.nodes.clone();
        nodes.retain(|&node| {
            cluster.nodes[node].id().is_none_or(|id| self.older_nodes.contains(&id.0))
        });
        nodes.into_iter().map(|node| (node, text.clone())).collect()
    }

    /// Whether a node's defect is about such a record, and so part of this finding.
    pub(in crate::diagnosis) fn reports(&self, defect: &Defect) -> bool {
        defect.needed_level == self.defect.needed_level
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

impl Report for TooNewRecord {
    const SCOPE: Scope = Scope::Files;

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let needed = self.needed;
        let names = join_with_noun("node", &self.older_nodes);
        let verb = singular_or_plural(&self.older_nodes, "runs", "run");
        let summary = format!(
            "the log contains a record from Kafka {needed}, but {names} {verb} an older release"
        );

        Problem::without_advice(Defect { summary, fingerprint: None, ..self.defect.clone() })
            .severity(Severity::Warning)
            .note(to_sentence(&self.defect.summary))
            .kafka_behavior(
                "Unless it is patched, Kafka would stop at this record, and again on every restart.",
            )
            .fix(Fix::new(format!(
                "upgrade {} to Kafka {needed} or later, or make sure that every node has the \
                 patch that wrote the record",
                join_all_with_noun("node", &self.older_nodes)
            )))
    }
}
