use super::fork_sides::ForkSides;
use crate::diagnosis::findings::framework::*;
use crate::evidence::ForkKind;

/// Voters that were reformatted and began a new log, while other nodes have the old one.
#[derive(Clone, Debug, PartialEq)]
pub struct ReformattedVoter {
    /// The other side has the new log.
    pub sides: ForkSides,
}

impl QuorumCheck for ReformattedVoter {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let forks = ForkSides::find(facts.cluster, |fork| fork.kind == ForkKind::Reformatted);
        forks.into_iter().map(|sides| Self { sides }).collect()
    }
}

impl Report for ReformattedVoter {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ReformattedVoter,
        help(
            "A controller lost its log directory, often because it was on ephemeral storage, \
             and was reformatted.",
            "Brokers that connect to it truncate their own metadata logs, and rename their \
             partitions to *-stray.",
            "Stop all nodes, and copy the newest metadata log from a broker to the \
             controllers. Use persistent volumes.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.sides.other.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.sides.offset)
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "{} {} reformatted and lost the metadata, which is still on {}",
            cluster.node_names(&self.sides.other),
            singular_or_plural(&self.sides.other, "was", "were"),
            cluster.node_names(&self.sides.kept)
        );
        let fix = Fix::new("move these files to a persistent volume")
            .when("if a controller uses ephemeral storage");
        self.sides
            .problem(Code::ReformattedVoter, cluster, summary)
            .kafka_behavior(
                "Each broker would truncate its own metadata log to match, and rename its \
                 partitions to *-stray.",
            )
            .fix(fix)
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        follows_from_formatting(symptom)
    }
}

/// A voter that was formatted again has a new identity, and neither its log nor its vote.
pub(in crate::diagnosis) fn follows_from_formatting(symptom: &Symptom<'_>) -> bool {
    matches!(symptom.code, Code::TooFewVoters | Code::ForgottenElection)
        || symptom.is_local(&[
            Code::ClusterIdMismatch,
            Code::REPLACED_VOTER_DIRECTORY,
            Code::EmptyVoter,
            Code::NoMetaProperties,
        ])
}
