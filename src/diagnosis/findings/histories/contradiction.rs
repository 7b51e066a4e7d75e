use super::harmless_fork::find_passing_difference;
use crate::diagnosis::findings::framework::*;
use crate::evidence::find_altered_records;
use crate::history::Contradiction;

/// Files that give two versions of what was committed.
#[derive(Clone, Debug, PartialEq)]
pub struct ContradictingFiles {
    /// The nodes that have them. Empty if they are copies from different times.
    pub nodes: Vec<NodeIndex>,
    pub(crate) contradiction: Contradiction,
}

impl QuorumCheck for ContradictingFiles {
    fn find(ClusterFacts { cluster, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let Some((node, _)) = find_passing_difference(cluster) else { return Vec::new() };
        let found = find_altered_records(&cluster.best_node().log, &cluster.nodes[node].log);
        let nodes = vec![cluster.best_node_index, node];
        Vec::from_iter(found.map(|contradiction| Self { nodes, contradiction }))
    }
}

impl ContradictingFiles {
    /// Whether both are about the same period, whichever files show it.
    pub(in crate::diagnosis) fn is_same_as(&self, other: &Contradiction) -> bool {
        let found = &self.contradiction;
        found.kind == other.kind && found.from == other.from && found.to == other.to
    }
}

impl Report for ContradictingFiles {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::Contradiction,
        help(
            "Two copies have different committed records at the same offsets, or a snapshot \
             differs from the log that leads to it. The checksums are valid, so this is not \
             disk damage: a file was edited, or it is from a different history.",
            "Kafka never compares these files, and would not notice.",
            "Keep all the files, and find out which one was changed, for example with the \
             checksums in an earlier receipt. Commands whose answer depends on the difference \
             exit with status 2.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.contradiction.first_offset)
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let problem = Problem::without_location(Code::Contradiction, self.contradiction.title());
        problem.note(format!("{}.", self.contradiction.describe_versions()))
    }
}
