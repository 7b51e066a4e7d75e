use crate::diagnosis::findings::framework::*;
use crate::evidence::normalize_cluster_id;
use std::collections::BTreeMap;

/// Nodes with another cluster.id than the rest of their cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterIdMismatch {
    /// Those nodes.
    pub nodes: Vec<NodeIndex>,
    /// Their cluster.id.
    pub found: String,
    /// The cluster's.
    pub expected: String,
    /// The nodes that have the cluster's.
    pub others: Vec<NodeIndex>,
    /// Whether no node has any records or partitions yet.
    pub is_cluster_new: bool,
}

impl QuorumCheck for ClusterIdMismatch {
    fn find(ClusterFacts { cluster, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let Some(expected) = cluster.id() else { return Vec::new() };
        let mut by_id: BTreeMap<&str, Vec<NodeIndex>> = BTreeMap::new();
        for (index, node) in cluster.nodes.iter().enumerate() {
            if let Some(id) = node.cluster_id() {
                by_id.entry(id).or_default().push(index);
            }
        }

        let others = by_id.remove(expected).unwrap_or_default();
        let mismatches = by_id.into_iter().map(|(found, nodes)| Self {
            nodes,
            found: found.to_owned(),
            expected: expected.to_owned(),
            others: others.clone(),
            is_cluster_new: cluster.nodes.iter().all(|node| node.is_blank()),
        });
        mismatches.collect()
    }
}

impl Report for ClusterIdMismatch {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ClusterIdMismatch,
        help(
            "A node was formatted with a different cluster.id, or has a volume from another \
             cluster.",
            "Nodes reject vote and fetch requests that carry a different cluster.id.",
            "Mount the correct volume. If the log directory holds no data, you can correct \
             cluster.id in its meta.properties instead.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let Self { found, expected, .. } = self;
        let names = cluster.node_names(&self.nodes);
        let is_misspelled = normalize_cluster_id(found) == Some(expected.as_str());
        let summary = if is_misspelled {
            format!(
                "the cluster.id is spelled {found} on {names}, which Kafka treats as a different ID"
            )
        } else {
            let others = cluster.node_names(&self.others);
            let found = if found.is_empty() { "empty" } else { found.as_str() };
            format!("the cluster.id is {found} on {names}, but {expected} on {others}")
        };

        let fix = if is_misspelled {
            Fix::edit_files(
                "spell the cluster.id in every meta.properties exactly as the running nodes do",
            )
        } else if self.is_cluster_new {
            Fix::edit_files(format!(
                "write cluster.id={expected} into every meta.properties. None of these nodes \
                 has any records yet"
            ))
        } else {
            Fix::edit_files(
                "mount the correct volumes. If these are the correct ones, write the running \
                 nodes' cluster.id into every meta.properties",
            )
        };
        problem_of_nodes(Code::ClusterIdMismatch, cluster, &self.nodes, summary)
            .expected_found(format!("cluster.id={expected}"), format!("cluster.id={found}"))
            .kafka_behavior("Kafka would reject all vote and fetch requests between them.")
            .fix(fix)
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::NeverElected
            || symptom.is_local(&[Code::EmptyVoter, Code::IdentityMismatch])
    }
}
