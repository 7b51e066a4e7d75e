use crate::diagnosis::findings::framework::*;

/// A new quorum whose voters ran without finding each other. From 4.0 on, pre-votes keep the epoch
/// at 0 meanwhile.
#[derive(Clone, Debug, PartialEq)]
pub struct NeverElected {
    /// The voters that were started.
    pub nodes: Vec<NodeIndex>,
}

impl QuorumCheck for NeverElected {
    fn find(ClusterFacts { cluster, voters, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let mut nodes = election.voting_nodes();
        nodes.retain(|&node| {
            let file = cluster.nodes[node].log.side_files().quorum_state.as_ref();
            file.is_some_and(|file| file.leader_id.0 < 0)
        });

        let has_records = cluster.nodes.iter().any(|node| node.has_records());
        if has_records || nodes.len() < voters.majority().max(2) {
            return Vec::new();
        }
        vec![Self { nodes }]
    }
}

impl Report for NeverElected {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::NeverElected,
        help(
            "The controllers cannot reach or authenticate each other.",
            "They keep requesting votes. In Kafka 4.0 and later, the epoch stays at 0 in the \
             meantime.",
            "Check the addresses, certificates and authentication settings between the \
             controllers. Do not reformat them.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let names = cluster.node_names(&self.nodes);
        let summary = format!("{names} were started but have never elected a leader");
        problem_of_nodes(Code::NeverElected, cluster, &self.nodes, summary).fix(Fix::new(
            "check the addresses, certificates and authentication settings between the \
             controllers. Do not reformat them",
        ))
    }
}
