use crate::diagnosis::findings::framework::*;
use crate::evidence::inventory::Presence;

/// A registered directory that is not among the broker's log directories. What that costs is in
/// [`IncompleteReplicas`](crate::diagnosis::findings::IncompleteReplicas).
#[derive(Clone, Debug, PartialEq)]
pub struct AbsentDirectory {
    /// The broker.
    pub node: NodeIndex,
    /// The ID under which it registered the directory.
    pub directory_id: Uuid,
}

impl AbsentDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Vec<Self> {
        let gone = facts.start.disks.iter().filter(|(_, presence)| *presence == Presence::Gone);
        gone.map(|(id, _)| Self { node: facts.index, directory_id: *id }).collect()
    }
}

impl Report for AbsentDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::MissingLogDir,
        help(
            "A disk failed or is not mounted, the directory was removed from log.dirs, or you \
             did not pass all log directories to kraftlens.",
            "The broker recreates the missing replicas and fetches their data from the \
             leaders.",
            "If the disk holds the only replica of a partition, mount it before starting the \
             broker.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let name = format!("directory.id {}", self.directory_id);
        let summary = format!("the log directory with {name} is missing");
        let node = cluster.nodes[self.node].id();
        Problem::without_location(Code::MissingLogDir, summary)
            .about(Subject::new(SubjectId::File { node, name }))
            .kafka_behavior(
                "Kafka would keep its replicas offline as long as the failed directory is in \
                 log.dirs. Once it is removed from log.dirs, Kafka would recreate them in the \
                 other directories.",
            )
    }
}
