use crate::diagnosis::findings::framework::*;
use crate::evidence::log_dirs::registered_dirs;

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
        if !facts.outcome.lacks_all_segments {
            return None;
        }
        let only_node = only_node_of_cluster(facts.cluster);
        let counts = facts.outcome.loss.messages.iter().map(|loss| loss.gone.count());
        let gone_messages = counts.fold(0, u64::saturating_add);
        Some(Self { nodes: facts.cluster.node_indexes().collect(), only_node, gone_messages })
    }
}

/// The id of the node, if it is the only voter and no other node or disk can have messages.
fn only_node_of_cluster(cluster: &Cluster) -> Option<NodeId> {
    let [node] = cluster.nodes.as_slice() else { return None };
    let id = node.id()?;
    let image = node.state().image();
    let is_only_broker = image.cluster().brokers().keys().all(|broker| *broker == id.0);
    let has_all_disks = registered_dirs(image, id.0).into_iter().all(|dir| node.has_directory(dir))
        && (node.config.is_none() || node.has_all_configured_disks());
    (cluster.voters().ids == [id] && is_only_broker && has_all_disks).then_some(id)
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
        let copy_again = if self.nodes.len() == 1 {
            "copy the log directory again, including its .log files"
        } else {
            "copy the log directories again, including their .log files"
        };
        Problem::without_location(Code::NoSegments, summary.to_owned())
            .kafka_behavior(
                "They were probably left out of this copy, for example by a *.log ignore rule.",
            )
            .fix(Fix::inspect(copy_again))
            .fix(self.way_on(cluster).when("if the originals are gone too"))
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        matches!(
            symptom.code,
            Code::MissingReplica
                | Code::MissingLogEnd
                | Code::OrphanDirectory
                | Code::RecordsAtRisk
        )
    }
}

impl NoSegments {
    fn way_on(&self, cluster: &Cluster) -> Fix {
        let Some(id) = self.only_node else {
            let lost = match self.gone_messages {
                0 => "the newest metadata".to_owned(),
                count => format!("{} and the newest metadata", count_messages(count)),
            };
            return Fix::new(format!(
                "{lost} may be lost. Before you start a node, audit these files together with any \
                 other node or backup. If there is none, `kraftlens recover` restores what is left"
            ));
        };

        let mut start = format!("no messages are left to recover. In that case, start node {id}");
        if !cluster.best_node().has_records() {
            start += ", which creates an empty cluster";
        }
        Fix::start([id], start)
    }
}
