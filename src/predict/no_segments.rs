//! Recognizes log directories from which every `.log` file is gone, as in a copy that was made with
//! an ignore rule for them.

use super::Loss;
use crate::evidence::Cluster;
use crate::history::shutdown::has_broker_files;

/// Whether no node has a segment, although the other files show that there were some.
pub(super) fn lacks_all_segments(cluster: &Cluster, loss: &Loss) -> bool {
    let mut dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
    let has_segment = cluster.nodes.iter().any(|node| !node.log.segments().is_empty())
        || dirs.any(|dir| {
            dir.loaded_summary().is_none_or(|log| log.newest_segment_base_and_size.is_some())
        });
    // A repair leaves the metadata without segments.
    let was_repaired = cluster.log_dirs().any(|disk| !disk.recovery_backup_dirs.is_empty());
    if has_segment || was_repaired {
        return false;
    }

    let had_messages = loss.messages.iter().any(|loss| !loss.gone.is_empty());
    had_messages || has_only_metadata_indexes(cluster)
}

/// Whether every node's metadata log has left its indexes behind. A controller by itself may really
/// have lost its segments, and can fetch them again.
fn has_only_metadata_indexes(cluster: &Cluster) -> bool {
    let is_whole_quorum = cluster.nodes.len() > 1 && !cluster.may_have_absent_voters();
    cluster.nodes.iter().all(|node| {
        let Some(dir) = node.log.dir() else { return false };
        let files = node.log.storage().list(dir).unwrap_or_default();
        (is_whole_quorum || has_broker_files(&node.log))
            && files.iter().any(|file| file.extension().is_some_and(|end| end == "index"))
    })
}
