use crate::diagnosis::findings::framework::*;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::LogDir;
use crate::predict::partition_dirs::assigned_directory;

/// A registered directory that is not among the broker's log directories. What that costs is in
/// [`IncompleteReplicas`](crate::diagnosis::findings::IncompleteReplicas).
#[derive(Clone, Debug, PartialEq)]
pub struct AbsentDirectory {
    /// The broker.
    pub node: NodeIndex,
    /// The ID under which it registered the directory.
    pub directory_id: Uuid,
    /// Whether log.dirs no longer lists it, and no replica is assigned to it.
    pub is_retired: bool,
}

impl AbsentDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Vec<Self> {
        let gone = facts.start.disks.iter().filter(|(_, presence)| *presence == Presence::Gone);
        let has_listed_disks = facts.node.has_all_configured_disks()
            && facts.node.log_dirs.iter().all(|disk| is_registered(facts, disk));
        let to_finding = |&(directory_id, _): &(Uuid, Presence)| Self {
            node: facts.index,
            directory_id,
            is_retired: has_listed_disks && !may_have_replicas(facts, directory_id),
        };
        gone.map(to_finding).collect()
    }
}

/// A disk that is not may stand in the place of the absent one.
fn is_registered(facts: &NodeFacts<'_>, disk: &LogDir) -> bool {
    disk.has_only_metadata()
        || facts.start.disks.iter().any(|(id, _)| Some(*id) == disk.directory_id())
}

fn may_have_replicas(facts: &NodeFacts<'_>, directory: Uuid) -> bool {
    let (Some(image), Some(broker)) = (facts.image(), facts.node.id()) else { return true };
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    partitions.any(|it| assigned_directory(&image.partition_view(it), broker.0) == Some(directory))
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
            "Check whether the disk holds the only replica of a partition. If so, mount it before \
             starting the broker.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let name = format!("directory.id {}", self.directory_id);
        let node = cluster.nodes[self.node].id();
        if self.is_retired {
            let summary = format!("the log directory with {name} is no longer in log.dirs");
            return Problem::without_location(Code::MissingLogDir, summary)
                .identified_by(self.directory_id)
                .about(Subject::new(SubjectId::File { node, name }))
                .severity(Severity::Info)
                .kafka_behavior("It has no replicas, and the broker would register without it.");
        }

        let summary = format!("the log directory with {name} is missing");
        Problem::without_location(Code::MissingLogDir, summary)
            .identified_by(self.directory_id)
            .about(Subject::new(SubjectId::File { node, name }))
            .kafka_behavior(
                "Kafka would keep its replicas offline as long as the failed directory is in \
                 log.dirs. Once it is removed from log.dirs, Kafka would recreate them in the \
                 other directories.",
            )
    }
}
