use crate::diagnosis::findings::framework::*;
use crate::diagnosis::voter_changes::{VoterChanges, all_majorities_overlap, is_rolling_change};
use std::collections::BTreeMap;

/// Controllers of a static quorum that were started with voters that do not go together.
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

            // A node that does not list itself never votes. The rule `static-voters` reports it.
            let may_vote = cluster.nodes[node].id().is_none_or(|id| ids.contains(&id));
            if !ids.is_empty() && may_vote && cluster.agrees_with_best(node) {
                lists.entry(ids).or_default().push(node);
            }
        }
        let image = cluster.best_node().state().image();
        if lists.len() < 2 || is_rolling_change(image, &Vec::from_iter(lists.keys())) {
            return Vec::new();
        }
        vec![Self { lists }]
    }
}

impl Report for VoterListsDiffer {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::VoterListsDiffer,
        help(
            "controller.quorum.voters was changed on some controllers of a static quorum.",
            "Each list has its own majority, so elections can fail. If the lists differ by more \
             than one voter, there can be two leaders. Kafka 3.x refuses a list that differs from \
             quorum-state.",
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
        let summary =
            format!("the controllers disagree on the list of voters: {}", each.join(", but "));
        let behavior = if all_majorities_overlap(&Vec::from_iter(self.lists.keys())) {
            "Each controller needs a majority of its own list, so an election could fail."
        } else {
            "Kafka could elect two leaders at once, because each list has its own majority."
        };
        problem_of_nodes(Code::VoterListsDiffer, cluster, &self.nodes(), summary)
            .kafka_behavior(behavior)
            .fix(VoterChanges::replace_list())
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        symptom.code == Code::STATIC_VOTERS
            || symptom.is_local(&[Code::SideFileMismatch, Code::UnregisteredNode])
    }
}
