use crate::diagnosis::findings::framework::*;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::{LogDir, registered_dirs};
use crate::image::{Image, record_location};
use crate::predict::partition_dirs::assigned_directory;

/// A log directory that its broker has not registered.
#[derive(Clone, Debug, PartialEq)]
pub struct UnregisteredDirectory {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// That node's ID.
    pub broker: NodeId,
    /// Its directory.id.
    pub directory_id: Uuid,
    /// Those that the broker has registered.
    pub registered: Vec<Uuid>,
    /// The record of a partition that is still assigned to it. A directory that fails is taken out
    /// of the registration, but keeps its replicas.
    pub assignment: Option<Location>,
    /// Whether the registered disks are all here, or one was not given. This one may then just have
    /// been added.
    pub may_be_added: bool,
}

impl UnregisteredDirectory {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, disk: &LogDir) -> Option<Self> {
        let image = facts.image()?;
        let broker = facts.node.id()?;
        let directory_id = disk.directory_id()?;
        let registered = registered_dirs(image, broker.0);

        // A separate metadata.log.dir is not in the broker's log.dirs.
        let mut voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
        let is_for_metadata = disk.has_only_metadata()
            || voters.any(|voter| voter.id == broker && voter.directory_id == directory_id);
        if registered.is_empty() || registered.contains(&directory_id) || is_for_metadata {
            return None;
        }

        if facts.cluster.has_taken_id(facts.index) {
            return None;
        }

        let mut presences = facts.start.disks.iter().map(|(_, presence)| *presence);
        let is_beside_all = presences.clone().all(|it| it == Presence::Seen);
        Some(Self {
            node: facts.index,
            broker,
            path: disk.path.to_path_buf(),
            directory_id,
            registered: Vec::from_iter(registered),
            assignment: find_assignment(image, disk, broker, directory_id),
            may_be_added: is_beside_all || presences.any(|it| it == Presence::NotGiven),
        })
    }
}

/// The record of a partition on a disk whose replica is assigned to that disk's `directory` id.
fn find_assignment(image: &Image, disk: &LogDir, id: NodeId, directory: Uuid) -> Option<Location> {
    disk.partitions.iter().find_map(|dir| {
        let partition = image.topics().by_id(dir.valid_topic_id()?)?.partition(dir.partition)?;
        let assigned = assigned_directory(&image.partition_view(partition), id.0)?;
        (assigned == directory).then(|| record_location(image.log(), partition.last_record()))
    })
}

impl Report for UnregisteredDirectory {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::UnregisteredDirectory,
        help(
            "The log directory is new, or belongs to another broker.",
            "The broker registers the directory on startup.",
            "Check that this is the right log directory.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn names_nodes(&self, cluster: &Cluster) -> bool {
        cluster.has_unique_id(self.node)
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let id = self.broker;
        let location = Location::file(self.path.join("meta.properties"));
        if let Some(assignment) = &self.assignment {
            let summary =
                format!("the directory that broker {id} is not using is {}", self.path.display());
            let mut problem = Problem::new(Code::UnregisteredDirectory, location, summary);
            problem.caused_by =
                Some(CausedBy::new(assignment.clone(), "replicas are still assigned to it"));
            return problem.severity(Severity::Info);
        }

        let summary = format!("broker {id} has not registered this log directory");
        Problem::new(Code::UnregisteredDirectory, location, summary)
            .identified_by(id)
            .severity(if self.may_be_added { Severity::Info } else { Severity::Warning })
            .expected_found(
                format!("one of {}", self.registered.iter().join(", ")),
                format!("directory.id {}", self.directory_id),
            )
            .kafka_behavior("The broker would register it on its next startup.")
    }
}
