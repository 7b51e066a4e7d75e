use super::fork_sides::ForkSides;
use crate::diagnosis::findings::framework::*;
use crate::evidence::ForkKind;

/// A voter that was restored to an earlier state, and continued from there.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeReset {
    /// The other side is a copy from before that.
    pub sides: ForkSides,
}

impl QuorumCheck for NodeReset {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let forks = ForkSides::find(facts.cluster, |fork| fork.kind == ForkKind::DiskRolledBack);
        forks.into_iter().map(|sides| Self { sides }).collect()
    }
}

impl Report for NodeReset {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::RolledBackVoter,
        help(
            "The machine or its disk was restored from an older image, and the node has run \
             since.",
            "Kafka does not notice. It no longer knows about topics that were created after \
             the image was taken.",
            "Keep the copy from before the rollback, and recreate any objects that exist only \
             there.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.sides.other.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.sides.offset)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "this node was rolled back to offset {}, so the current copy is {}, not {}",
            self.sides.offset.plus(-1),
            cluster.node_names(&self.sides.kept),
            cluster.node_names(&self.sides.other)
        );
        self.sides.problem(Code::RolledBackVoter, cluster, summary)
    }
}
