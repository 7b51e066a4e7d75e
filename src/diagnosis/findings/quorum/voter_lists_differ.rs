use crate::diagnosis::findings::framework::*;
use std::collections::BTreeMap;

/// Nodes of a static quorum that were started with different voters.
// Kafka: QuorumState of 3.x refuses to start with other voters in its configuration than in
// quorum-state.
#[derive(Clone, Debug, PartialEq)]
pub struct VoterListsDiffer {
    /// Each list, with the nodes whose quorum-state has it.
    pub lists: BTreeMap<Vec<NodeId>, Vec<NodeIndex>>,
}

impl QuorumCheck for VoterListsDiffer {
    fn find(ClusterFacts { cluster, voters, .. }: &ClusterFacts<'_>) -> Vec<Self> {
        if !voters.directory_ids.is_empty() {
            return Vec::new();
        }

        let mut lists: BTreeMap<Vec<NodeId>, Vec<NodeIndex>> = BTreeMap::new();
        for node in cluster.one_copy_per_node() {
            let file = cluster.nodes[node].log.side_files().quorum_state.as_ref();
            let mut ids = file.and_then(|file| file.current_voters.clone()).unwrap_or_default();
            ids.sort_unstable();
            if !ids.is_empty() && cluster.agrees_with_best(node) {
                lists.entry(ids).or_default().push(node);
            }
        }
        if lists.len() < 2 { Vec::new() } else { vec![Self { lists }] }
    }
}

impl Report for VoterListsDiffer {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::VoterListsDiffer,
        help(
            "controller.quorum.voters was changed on some nodes of a static quorum.",
            "Each list has its own majority, so there can be two leaders. Kafka 3.x refuses \
             a list that differs from quorum-state.",
            "Stop all controllers, configure the same list on each, and delete quorum-state \
             wherever it has a different list.",
        )
        .editing_files(),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.lists.values().flatten().copied().collect()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let mut each = self.lists.iter().map(|(ids, nodes)| {
            let has = singular_or_plural(nodes, "has", "have");
            format!("{} {has} {}", cluster.node_names(nodes), join_and(ids))
        });
        let summary = format!("the nodes disagree on the list of voters: {}", each.join(", but "));
        let fix = "stop all controllers, and set the same controller.quorum.voters on every node. \
                   Wherever quorum-state has a different list, delete that file and nothing else. \
                   Then run `kraftlens audit` again";
        problem_of_nodes(Code::VoterListsDiffer, cluster, &self.nodes(), summary)
            .kafka_behavior(
                "Kafka could elect two leaders at once, because each list has its own majority.",
            )
            .fix(FixAction::ChangeStaticVoters(fix.to_owned()).into())
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::STATIC_VOTERS
            || symptom.is_local(&[Code::SideFileMismatch, Code::UnregisteredNode])
    }
}
