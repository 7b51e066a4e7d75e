use crate::diagnosis::findings::framework::*;
use crate::diagnosis::findings::histories::reformatted_voter::follows_from_formatting;

/// A node that was formatted with `--standalone`, in a cluster that has other voters.
// Checked with Kafka 4.4.0: it elects itself, and a healthy voter that follows it truncates its
// log.
#[derive(Clone, Debug, PartialEq)]
pub struct StandaloneVoter {
    /// That node.
    pub node: NodeIndex,
}

impl QuorumCheck for StandaloneVoter {
    fn find(ClusterFacts { cluster, voters, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let mut all = Vec::new();
        for node in cluster.one_copy_per_node() {
            let copy = &cluster.nodes[node];
            let is_only_voter =
                copy.id().is_some_and(|id| copy.state().image().quorum().voter_ids() == [id]);
            if !copy.has_records() && is_only_voter && voters.ids != copy.voter_ids() {
                all.push(Self { node });
            }
        }
        all
    }
}

impl Report for StandaloneVoter {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::StandaloneVoter,
        help(
            "The node was formatted with --standalone, which is only for the first voter of \
             a new cluster.",
            "It elects itself with an empty log, and any healthy voter that follows it \
             truncates its own log.",
            AUDIT_ALL_NODES,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "{} was formatted as a standalone voter, but the cluster has other voters",
            cluster.node_name(self.node)
        );
        problem_of_nodes(Code::StandaloneVoter, cluster, &[self.node], summary).kafka_behavior(
            "It would elect itself with an empty log, and other nodes could follow it.",
        )
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        follows_from_formatting(symptom)
    }
}
