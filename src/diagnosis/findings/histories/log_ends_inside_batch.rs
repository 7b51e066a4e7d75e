use crate::diagnosis::findings::framework::*;

/// A follower's log that ends inside a batch of the leader.
#[derive(Clone, Debug, PartialEq)]
pub struct LogEndsInsideBatch {
    /// The follower.
    pub node: NodeIndex,
    /// The node with the newest log.
    pub leader: NodeIndex,
    /// The follower's last offset.
    pub last: Offset,
}

impl QuorumCheck for LogEndsInsideBatch {
    fn find(ClusterFacts { cluster, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let Some(leader) = election.newest_usable_node() else { return Vec::new() };

        let mut all = Vec::new();
        for node in cluster.one_copy_per_node() {
            if election.has_usable_log(node) && election.fails_to_fetch_from(node, leader) {
                let (_, end) = election.startups[node].recovered_log_end;
                all.push(Self { node, leader, last: end.plus(-1) });
            }
        }
        all
    }
}

impl Report for LogEndsInsideBatch {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::LogEndsInsideBatch,
        help(
            "This node has the same records as the leader, but its batches begin at \
             different offsets.",
            "The node stops on its first fetch, because the batch it receives begins before \
             its own log end offset.",
            "Do not start the node until the other voters have a leader. It needs a new copy \
             of the metadata directory.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn event(&self) -> Option<Offset> {
        Some(self.last)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "the log of {} ends at offset {}, inside a batch of {}",
            cluster.node_name(self.node),
            self.last,
            cluster.node_name(self.leader)
        );
        problem_of_nodes(Code::LogEndsInsideBatch, cluster, &[self.node], summary)
            .kafka_behavior("The node would stop on its first fetch.")
    }
}
