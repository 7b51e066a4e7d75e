use crate::diagnosis::findings::framework::*;
use crate::predict;

/// Log directories from which every `.log` file is gone.
#[derive(Clone, Debug, PartialEq)]
pub struct NoSegments {
    /// All nodes.
    pub nodes: Vec<NodeIndex>,
    /// Set if this is the only node of its cluster, so that a start has nothing left to destroy.
    pub only_node: Option<NodeId>,
    /// How many messages the other files show that there were.
    pub gone_messages: u64,
}

impl NoSegments {
    pub(in crate::diagnosis) fn find(facts: &ClusterFacts<'_>) -> Option<Self> {
        let only_node = match facts.outcome.no_segments? {
            predict::NoSegments::OnOnlyNode(id) => Some(id),
            predict::NoSegments::OnTheseNodes => None,
        };
        let counts = facts.outcome.loss.messages.iter().map(|loss| loss.gone.count());
        let gone_messages = counts.fold(0, u64::saturating_add);
        Some(Self { nodes: facts.cluster.node_indexes().collect(), only_node, gone_messages })
    }
}

impl Report for NoSegments {
    const SCOPE: Scope = Scope::Node;
    const MAY_EXPLAIN_ANYTHING: bool = true;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::NoSegments,
        help(
            "They were probably left out of the copy, for example by a *.log ignore rule. \
             Otherwise, a cleanup script may have mistaken them for text logs and deleted \
             them.",
            "Kafka starts from the newest snapshot with empty partitions, and only warns \
             about the index files.",
            "Copy the log directories again, including their .log files. If the originals are \
             gone too, restore them before starting any node.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = "there are no .log files here, either for the metadata or for any topic";
        let problem = Problem::without_location(Code::NoSegments, summary.to_owned());
        let Some(id) = self.only_node else {
            let lost = match self.gone_messages {
                0 => "the newest metadata is".to_owned(),
                count => format!("{} and the newest metadata are", count_messages(count)),
            };
            return problem
                .kafka_behavior(format!("Unless they were left out of this copy, {lost} lost."));
        };

        let mut start = format!("no messages are left to recover. In that case, start node {id}");
        if !cluster.best_node().has_records() {
            start += ", which creates an empty cluster";
        }
        problem
            .kafka_behavior(
                "They were probably left out of this copy, for example by a *.log ignore rule.",
            )
            .fix(Fix::new("copy the log directory again, including its .log files"))
            .fix(Fix::start([id], start).when("if the originals are gone too"))
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        let is_error = symptom.cause.problem.severity == Severity::Error;
        match symptom.code {
            Code::MissingReplica => true,
            Code::MissingLogEnd => self.only_node.is_some() || !is_error,
            _ => false,
        }
    }
}
