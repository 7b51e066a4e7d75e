use super::fork_sides::ForkSides;
use crate::diagnosis::findings::framework::*;
use crate::evidence::{ForkKind, find_altered_records};

/// Logs that differ, but lead to the same state.
#[derive(Clone, Debug, PartialEq)]
pub enum HarmlessFork {
    /// Each side has its own leader, so they will not stay the same.
    Apart(ForkSides),
    /// One epoch had two leaders, and the logs agree again after it.
    Rejoined {
        /// The node that differs from the copy to keep.
        node: NodeIndex,
        /// The first offset at which it does.
        offset: Offset,
    },
}

impl QuorumCheck for HarmlessFork {
    fn find(ClusterFacts { cluster, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let forks =
            ForkSides::find(cluster, |it| it.kind == ForkKind::SplitBrain && it.has_equal_states);
        let mut all: Vec<Self> = forks.into_iter().map(Self::Apart).collect();

        if let Some((node, offset)) = find_passing_difference(cluster)
            && find_altered_records(&cluster.best_node().log, &cluster.nodes[node].log).is_none()
        {
            all.push(Self::Rejoined { node, offset });
        }
        all
    }
}

/// The first node whose log differs from the one to keep without a fork, and where it does.
pub(super) fn find_passing_difference(cluster: &Cluster) -> Option<(NodeIndex, Offset)> {
    let mut others = cluster.node_indexes().filter(|&node| node != cluster.best_node_index);
    others.find_map(|node| {
        let shared = cluster.best_node().overlap_with(&cluster.nodes[node]);
        Some((node, shared.first_harmless_difference?))
    })
}

impl Report for HarmlessFork {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::HarmlessFork,
        help(
            "The first voter ran on its own, and the others then elected a leader for the \
             same epoch.",
            "Kafka does not notice, and all nodes have the same state.",
            NO_ACTION_NEEDED,
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        match self {
            Self::Apart(sides) => sides.other.clone(),
            Self::Rejoined { node, .. } => vec![*node],
        }
    }

    fn event(&self) -> Option<Offset> {
        let (Self::Apart(ForkSides { offset, .. }) | Self::Rejoined { offset, .. }) = self;
        Some(*offset)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        match self {
            Self::Apart(sides) => {
                let summary = format!(
                    "the log of {} differs from that of {} starting at offset {}",
                    cluster.node_names(&sides.other),
                    cluster.node_names(&sides.kept),
                    sides.offset
                );
                let problem = sides.problem(Code::HarmlessFork, cluster, summary);
                problem.severity(Severity::Warning).kafka_behavior(
                    "Both logs still produce the same state, but they would drift apart as long \
                     as each side has its own leader.",
                )
            }
            Self::Rejoined { node, offset } => {
                let summary = format!(
                    "{} differ at offset {offset} but have the same state (an epoch had two \
                     leaders during a voter change)",
                    cluster.node_names(&[cluster.best_node_index, *node])
                );
                problem_of_nodes(Code::HarmlessFork, cluster, &[*node], summary)
            }
        }
    }
}
