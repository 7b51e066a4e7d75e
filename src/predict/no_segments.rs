//! Recognizes log directories from which every `.log` file is gone, as in a copy that was made with
//! an ignore rule for them.

use super::Loss;
use crate::base::ids::NodeId;
use crate::evidence::Cluster;
use crate::evidence::log_dirs::registered_dirs;
use crate::history::shutdown::has_broker_files;

/// No node has a segment, although the other files show that there were some.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoSegments {
    /// This is the only node of its cluster, so a start has nothing left to destroy.
    OnOnlyNode(NodeId),
    /// Other nodes or disks may have messages.
    OnTheseNodes,
}

impl NoSegments {
    pub(super) fn find(cluster: &Cluster, loss: &Loss) -> Option<Self> {
        let mut dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
        let has_segment = cluster.nodes.iter().any(|node| !node.log.segments().is_empty())
            || dirs.any(|dir| {
                dir.loaded_summary().is_none_or(|log| log.newest_segment_base_and_size.is_some())
            });
        // A repair leaves the metadata without segments.
        let was_repaired = cluster.log_dirs().any(|disk| !disk.recovery_backup_dirs.is_empty());
        if has_segment || was_repaired {
            return None;
        }

        let had_messages = loss.messages.iter().any(|loss| !loss.gone.is_empty());
        if !had_messages && !has_only_metadata_indexes(cluster) {
            return None;
        }
        Some(only_node_of_cluster(cluster).map_or(Self::OnTheseNodes, Self::OnOnlyNode))
    }
}

/// Whether every node is an entire log directory whose metadata log has left its indexes behind.
fn has_only_metadata_indexes(cluster: &Cluster) -> bool {
    cluster.nodes.iter().all(|node| {
        let Some(dir) = node.log.dir() else { return false };
        let files = node.log.storage().list(dir).unwrap_or_default();
        has_broker_files(&node.log)
            && files.iter().any(|file| file.extension().is_some_and(|end| end == "index"))
    })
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
