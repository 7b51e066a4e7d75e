use crate::base::problem::{Command, Defect, MissingVolume};
use crate::diagnosis::findings::framework::*;
use crate::kafka::admin_commands::format_storage_command;
use crate::log::STATIC_VOTERS_KEY;

/// An empty log directory without `meta.properties`: a new disk, or one that is not mounted.
#[derive(Clone, Debug, PartialEq)]
pub struct BlankDisk {
    /// The node that has it.
    pub node: NodeIndex,
    /// The directory.
    pub path: PathBuf,
    /// Whether the node is a controller. `None` if nothing shows its roles.
    pub is_controller: Option<bool>,
    /// Whether the metadata of its cluster is here.
    pub has_metadata: bool,
    /// The command that formats it. `None` unless the files show all of its arguments.
    pub command: Option<Command>,
    obstacle: Defect,
}

impl BlankDisk {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>, obstacle: &Defect) -> Option<Self> {
        let path = obstacle.location.file.as_deref()?;
        let disk = facts.node.log_dirs.iter().find(|disk| *disk.path == *path)?;
        if obstacle.code != Code::NoMetaProperties || !disk.is_empty() {
            return None;
        }

        // Without its configuration and the metadata, nothing shows that it has no vote.
        let is_controller = facts.cluster.profile(facts.index).is_controller;
        let has_metadata = facts.metadata.is_some();
        let are_roles_known = is_controller || facts.node.has_kraft_config() || has_metadata;
        Some(Self {
            node: facts.index,
            path: path.into(),
            is_controller: are_roles_known.then_some(is_controller),
            has_metadata,
            command: format_command(facts, is_controller),
            obstacle: obstacle.clone(),
        })
    }
}

fn format_command(facts: &NodeFacts<'_>, is_controller: bool) -> Option<Command> {
    let config = facts.node.config.as_ref()?;
    let cluster_id = facts.image()?.log().side_files().cluster_id()?;
    // A path in an archive does not exist on the node, and a command holds only UTF-8.
    if facts.cluster.has_archive_or_bundle() || config.path.to_str().is_none() {
        return None;
    }

    let joins_quorum = is_controller && config.get(STATIC_VOTERS_KEY).is_none();
    Some(format_storage_command(cluster_id, &config.path, joins_quorum))
}

/// Such a broker would be elected as soon as it is back on the new disk.
fn is_up_with_offline_partition(cluster: &Cluster, id: Option<NodeId>) -> bool {
    let image = cluster.best_node().state().image();
    let Some(broker) = id.and_then(|id| image.cluster().brokers().get(&id.0)) else { return false };

    let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    let mut offline = partitions.filter(|partition| partition.is_offline());
    !broker.fenced && offline.any(|it| image.partition_view(it).replicas.contains(&broker.id))
}

impl Report for BlankDisk {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let node = &cluster.nodes[self.node];
        let mount = Fix::mount(MissingVolume::EmptyMountPoint);
        let audit_first = Fix::inspect(
            "audit it together with the other nodes before formatting it. Empty voters can elect \
             a leader with an empty log",
        );

        // Without an identity the broker's replicas are not judged, and it may be their leader.
        let has_no_identity = self.is_controller == Some(false) && !node.has_records();
        let format = Fix::from(FixAction::Format {
            node: node.id(),
            disk: cluster.path_on_node(&self.path).into(),
            command: self.command.clone(),
            needs_second_audit: has_no_identity || is_up_with_offline_partition(cluster, node.id()),
        });

        // If another disk has the metadata, the blank one is not the one that votes.
        let would_vote = if node.has_records() { Some(false) } else { self.is_controller };
        let fixes = match would_vote {
            Some(false) => vec![mount, format.when("if the disk is new")],
            Some(true) if self.has_metadata => vec![mount, audit_first],
            Some(true) => vec![mount, audit_first, format.when("if the cluster is new")],
            None => vec![
                mount,
                audit_first.when("if it is a controller"),
                format.when("if it is a broker, or the cluster is new"),
            ],
        };
        Problem { fixes, ..Problem::without_advice(self.obstacle.clone()) }
    }
}
