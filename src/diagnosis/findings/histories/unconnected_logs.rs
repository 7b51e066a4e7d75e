use crate::diagnosis::findings::framework::*;

/// Two logs that have no offset in common.
#[derive(Clone, Debug, PartialEq)]
pub struct UnconnectedLogs {
    /// The node that it is reported for.
    pub node: NodeIndex,
    /// The one that it cannot be compared with.
    pub other: NodeIndex,
}

impl QuorumCheck for UnconnectedLogs {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let pairs = facts.cluster.non_overlapping_pairs.iter();
        pairs.map(|&(other, node)| Self { node, other }).collect()
    }
}

impl Report for UnconnectedLogs {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::DisjointLogs,
        help(
            "One copy ends before the other begins, so there is no way to confirm that they \
             share the same history.",
            "The node that is behind fetches a snapshot from the leader.",
            NO_ACTION_NEEDED,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "the logs of {} cannot be compared because they have no offsets in common",
            cluster.node_names(&[self.other, self.node])
        );
        problem_of_nodes(Code::DisjointLogs, cluster, &[self.node], summary)
    }
}
