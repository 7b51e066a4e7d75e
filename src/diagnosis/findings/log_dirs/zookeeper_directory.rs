use super::partitions_without_metadata::STRAYS_EVERYTHING;
use crate::diagnosis::findings::framework::*;

/// The log directory of a broker in ZooKeeper mode, where no node has any metadata.
#[derive(Clone, Debug, PartialEq)]
pub struct ZookeeperDirectory {
    /// That broker.
    pub node: NodeIndex,
    /// Whether its server.properties would start it in KRaft mode.
    pub has_kraft_config: bool,
}

impl ZookeeperDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        let has_kraft_config = facts.node.has_kraft_config();
        facts.node.uses_zookeeper().then_some(Self { node: facts.index, has_kraft_config })
    }
}

impl Report for ZookeeperDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::ZookeeperDirectory,
        help(
            "meta.properties has version 0, so this broker's topics are defined in ZooKeeper, \
             not in a metadata log.",
            "In KRaft mode, Kafka accepts the directory, and renames every partition that is \
             not in its metadata to *-stray.",
            "Run the broker in ZooKeeper mode until it is migrated. Do not delete \
             meta.properties or format the directory.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = "this log directory belongs to a broker in ZooKeeper mode".to_owned();
        let problem = problem_of_nodes(Code::ZookeeperDirectory, cluster, &[self.node], summary)
            .identified_by(());
        if !self.has_kraft_config {
            return problem;
        }
        problem.severity(Severity::Error).kafka_behavior(STRAYS_EVERYTHING).fix(Fix::new(
            "switch it back to ZooKeeper mode (Kafka 3.9 or earlier), then migrate. Do not delete \
             meta.properties or format the directory",
        ))
    }
}
