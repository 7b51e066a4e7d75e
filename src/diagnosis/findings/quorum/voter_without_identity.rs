use crate::diagnosis::findings::framework::*;
use crate::log::MetaProperties;

/// A log without meta.properties beside nodes that have one, while a voter is missing. On its own
/// such a log looks exactly like a copy of only the metadata directory.
#[derive(Clone, Debug, PartialEq)]
pub struct VoterWithoutIdentity {
    /// The copy without the file.
    pub node: NodeIndex,
    /// The voter that it probably is.
    pub voter: NodeId,
    /// That voter's directory.id, in a dynamic quorum.
    pub directory_id: Option<Uuid>,
}

impl QuorumCheck for VoterWithoutIdentity {
    fn find(ClusterFacts { cluster, voters, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        let Some(&voter) = cluster.absent_voters().first() else { return Vec::new() };
        // Two copies may just as well be a node and its backup.
        if cluster.nodes.len() < voters.ids.len() || cluster.id().is_none() {
            return Vec::new();
        }

        let voting = election.voting_nodes();
        let mut all = Vec::new();
        for (node, copy) in cluster.nodes.iter().enumerate() {
            let mut parents = voting.iter().map(|&voter| cluster.nodes[voter].path().parent());
            let is_beside_voter = parents.any(|parent| parent == copy.path().parent());
            let is_log_dir = copy.log.dir().is_some_and(|dir| dir != copy.path());
            if copy.id().is_none()
                && is_log_dir
                && is_beside_voter
                && copy.damage_error_and_warning_counts().0 == 0
            {
                let directory_id = voters.directory_ids.get(&voter).copied();
                all.push(Self { node, voter, directory_id });
            }
        }
        all
    }
}

impl Report for VoterWithoutIdentity {
    const SCOPE: Scope = Scope::Quorum;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let label = cluster.path_label(self.node);
        let summary = format!("{label} has no meta.properties, so its node cannot start");
        let lines = MetaProperties::lines_for(cluster.id(), Some(self.voter), self.directory_id);
        let fix = Fix::edit_files(format!("recreate the file with {}", join_and(lines)))
            .when("if this log directory belongs to the missing voter");
        let problem = problem_of_nodes(Code::NoMetaProperties, cluster, &[self.node], summary);
        problem.severity(Severity::Warning).fix(fix)
    }
}
