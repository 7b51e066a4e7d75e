use crate::diagnosis::findings::framework::*;
use crate::evidence::Node;
use crate::predict::replay_bugs::FatalRecord;

/// A sound log that the release of its nodes cannot replay.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplayFailure {
    /// The nodes that would fail.
    pub nodes: Vec<NodeIndex>,
    /// Where they would fail.
    pub record: FatalRecord,
    /// Whether they are known to be stopped.
    pub is_stopped: bool,
}

impl ReplayFailure {
    pub(super) fn new(node: &Node, record: FatalRecord) -> Self {
        Self { nodes: Vec::new(), record, is_stopped: super::is_stopped(node) }
    }
}

impl Report for ReplayFailure {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ReplayFailure,
        help(
            "Since the node's newest snapshot, a topic was created and deleted, and then the \
             cluster's min.insync.replicas was changed. The files are sound.",
            "Kafka 4.0.1 to 4.1.2 fail when they replay these records on startup (KAFKA-19497).",
            "Do not restart a running node before its next snapshot. Upgrade a stopped one to \
             Kafka 4.2 or later, or use `kraftlens recover`.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn event(&self) -> Option<Offset> {
        Some(self.record.offset)
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    // Checked with Kafka 4.1.0: each of the three ways lets the node start.
    fn describe(&self, cluster: &Cluster) -> Problem {
        let FatalRecord { offset, topic, release } = &self.record;
        let names = cluster.node_names(&self.nodes);
        let summary = format!("{names} would probably fail to restart on Kafka {release}");
        let problem = Problem::without_location(Code::ReplayFailure, summary)
            .kafka_behavior(format!(
                "Kafka 4.0.1 to 4.1.2 would stop at offset {offset}, although the files are sound \
                 (KAFKA-19497)."
            ))
            .note(format!(
                "Since the last snapshot, topic {topic} was created and deleted, and then \
                 min.insync.replicas was changed."
            ));

        let names = cluster.all_node_names(&self.nodes);
        let upgrade =
            Fix::new(format!("install Kafka 4.2 or later on {names} before the next start"));
        if self.is_stopped {
            let recover = "stop all nodes, and run `kraftlens recover`".to_owned();
            let recover = Fix::from(FixAction::Recover(recover)).when("if you cannot upgrade");
            return problem.fix(upgrade).fix(recover);
        }

        let wait = format!(
            "do not restart a node until it has a snapshot past offset {offset}. By default, it \
             writes one every hour"
        );
        problem
            .severity(Severity::Warning)
            .fix(Fix::new(wait))
            .fix(upgrade.when("if that is too late"))
    }
}
