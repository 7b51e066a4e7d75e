use super::fork_sides::ForkSides;
use crate::diagnosis::findings::framework::*;
use crate::evidence::ForkKind;

/// The end of a log that the other nodes replaced, and that was probably never committed.
#[derive(Clone, Debug, PartialEq)]
pub struct UncommittedTail {
    /// The other side has the tail.
    pub sides: ForkSides,
}

impl QuorumCheck for UncommittedTail {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let forks = ForkSides::find(facts.cluster, |fork| fork.kind == ForkKind::UncommittedTail);
        forks.into_iter().map(|sides| Self { sides }).collect()
    }
}

impl Report for UncommittedTail {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::UncommittedTail,
        help(
            "A leader wrote records, but a new leader was elected before a majority had \
             fetched them.",
            "The node truncates them when it follows the new leader.",
            NO_ACTION_NEEDED,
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
            "the log of {} ends in records that were probably never committed, starting at offset \
             {}",
            cluster.node_names(&self.sides.other),
            self.sides.offset
        );
        let problem = self.sides.problem(Code::UncommittedTail, cluster, summary);
        problem.kafka_behavior("On startup, Kafka would truncate them.")
    }
}
