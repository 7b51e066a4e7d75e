use crate::diagnosis::findings::framework::*;

/// Nodes that do not have enough votes to elect a leader.
#[derive(Clone, Debug, PartialEq)]
pub struct TooFewVoters {
    /// The voters that cannot vote. If there are none, all nodes.
    pub nodes: Vec<NodeIndex>,
    /// Why they cannot. `None` if the other voters are just not here.
    pub lost_vote: Option<LostVote>,
    /// The voters whose files are not here.
    pub absent_voters: Vec<NodeId>,
    /// How many votes there are.
    pub votes: usize,
    /// How many it takes.
    pub majority: usize,
    /// Whether there is a new node beside a voter, which can only join under a leader.
    pub has_newcomer: bool,
}

/// Why nodes with a voter's ID cannot vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LostVote {
    /// Their log directories are empty.
    EmptyDisk,
    /// They have no meta.properties.
    NoIdentity,
    /// The quorum knows them by another directory.id.
    OtherDirectory,
}

impl QuorumCheck for TooFewVoters {
    fn find(ClusterFacts { cluster, voters, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let current = cluster.one_copy_per_node();
        let voting = election.voting_nodes();
        let are_all_named = cluster.nodes.iter().all(|node| node.id().is_some());
        let are_too_few = !voters.ids.is_empty() && voting.len() < voters.majority();
        if !are_too_few || current.len() < 2 || !are_all_named {
            return Vec::new();
        }

        let mut lost = current.clone();
        lost.retain(|node| {
            let id = cluster.nodes[*node].id();
            id.is_some_and(|id| voters.ids.contains(&id)) && !voting.contains(node)
        });
        let lost_vote = if lost.is_empty() {
            None
        } else if lost.iter().all(|&node| cluster.nodes[node].is_blank()) {
            Some(LostVote::EmptyDisk)
        } else if lost.iter().all(|&node| cluster.nodes[node].meta_properties().is_none()) {
            Some(LostVote::NoIdentity)
        } else {
            Some(LostVote::OtherDirectory)
        };

        let mut absent_voters = voters.ids.clone();
        absent_voters.retain(|id| cluster.nodes.iter().all(|node| node.id() != Some(*id)));

        let mut nodes = current.iter().map(|&node| &cluster.nodes[node]);
        let has_new_node = nodes.any(|node| node.is_blank() && !node.uses_zookeeper());
        vec![Self {
            nodes: if lost.is_empty() { current } else { lost },
            lost_vote,
            absent_voters,
            votes: voting.len(),
            majority: voters.majority(),
            has_newcomer: has_new_node && !voting.is_empty(),
        }]
    }
}

impl TooFewVoters {
    /// Copies of a few nodes say nothing of the others. A node that was meant to vote and cannot
    /// does.
    fn is_error(&self) -> bool {
        self.has_newcomer || self.lost_vote.is_some()
    }
}

impl Report for TooFewVoters {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::TooFewVoters,
        help(
            "Electing a leader takes a majority of the voters. In a dynamic quorum, a voter \
             can only vote with the log directory that it registered.",
            "No leader is elected, and commands that change the voters time out.",
            "Bring back the missing voters with their existing data. Do not restore the majority \
             with a new node that has the ID of a lost broker. Its empty replicas could be elected.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let needed = counted(self.majority, "vote", "votes");
        let votes = format!("{} of the {needed} needed to elect a leader", self.votes);
        let names = cluster.node_names(&self.nodes);
        let by_count = |one, many| singular_or_plural(&self.nodes, one, many);

        let summary = match self.lost_vote {
            None => format!("these nodes have only {votes}"),
            Some(LostVote::EmptyDisk) => {
                let disks = by_count("has an empty log directory", "have empty log directories");
                format!("{} {disks}, which leaves {votes}", cluster.controller_names(&self.nodes))
            }
            Some(LostVote::NoIdentity) => {
                format!(
                    "{names} {} no meta.properties, which leaves {votes}",
                    by_count("has", "have")
                )
            }
            Some(LostVote::OtherDirectory) => {
                let disks = by_count("its current log directory", "their current log directories");
                format!("{names} cannot vote with {disks}, which leaves {votes}")
            }
        };
        let severity = if self.is_error() { Severity::Error } else { Severity::Info };
        let mut problem =
            problem_of_nodes(Code::TooFewVoters, cluster, &self.nodes, summary).severity(severity);
        // Nothing is wrong with the nodes that are here.
        if self.lost_vote.is_none() {
            problem.faulty_nodes.clone_from(&self.absent_voters);
        }
        problem
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        self.is_error() && symptom.is_local(&[Code::NoMetaProperties])
    }

    fn restates(&self, symptom: Code) -> bool {
        symptom == Code::NoMetaProperties
            && matches!(self.lost_vote, Some(LostVote::EmptyDisk | LostVote::NoIdentity))
    }
}
