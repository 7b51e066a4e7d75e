use crate::diagnosis::findings::framework::*;

/// Voters without a metadata log, in a cluster that has one.
#[derive(Clone, Debug, PartialEq)]
pub struct EmptyVoter {
    /// Those voters.
    pub nodes: Vec<NodeIndex>,
    /// Whether the quorum has no majority without them.
    pub are_needed: bool,
    /// Whether one of them has a log directory without meta.properties.
    pub is_unformatted: bool,
}

impl QuorumCheck for EmptyVoter {
    fn find(ClusterFacts { cluster, voters, election, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        // A voter that is only being added has no log to lose.
        let logged = cluster.voters();
        let mut nodes = election.voting_nodes();
        nodes.retain(|&index| logged.contains(&cluster.nodes[index]));
        nodes.retain(|&index| {
            let node = &cluster.nodes[index];
            !node.has_records() && node.log.find_record_loss_defect().is_none()
        });
        if nodes.is_empty() || !cluster.best_node().has_records() {
            return Vec::new();
        }

        let mut disks = nodes.iter().flat_map(|&node| &cluster.nodes[node].log_dirs);
        let is_unformatted = disks.any(|disk| matches!(disk.meta_properties, Ok(None)));
        let are_needed = voters.ids.len() < voters.majority() + nodes.len();
        vec![Self { nodes, are_needed, is_unformatted }]
    }
}

impl Report for EmptyVoter {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::EmptyVoter,
        help(
            "The voter has a new disk, or its metadata directory was removed.",
            "It votes for any candidate, even one that is missing committed records.",
            "Do not start it until the other voters have a leader.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        // A formatted voter catches up by itself, but one without meta.properties does not start.
        let catches_up =
            !self.are_needed && !self.is_unformatted && cluster.absent_voters().is_empty();
        let severity = if catches_up { Severity::Warning } else { Severity::Error };

        let summary = format!(
            "{} {} no metadata log",
            cluster.node_names(&self.nodes),
            singular_or_plural(&self.nodes, "is a voter but has", "are voters but have")
        );
        problem_of_nodes(Code::EmptyVoter, cluster, &self.nodes, summary)
            .severity(severity)
            .kafka_behavior(
                "An empty voter would vote for any candidate, even one that is missing committed \
                 records.",
            )
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.is_local(&[Code::NoMetaProperties])
    }
}
