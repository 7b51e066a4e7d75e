//! Nodes that are known to be dead: their own files were left open, and no process uses them.

use crate::evidence::{Cluster, Node, RunState};
use crate::log::ServerProperties;

impl Node {
    /// A copy of a running node looks the same, so only the node's own files can show this, and
    /// only now. Its `server.properties` proves that they are its own, and may be among the `given`.
    pub(crate) fn was_killed(&self, given: &[ServerProperties]) -> bool {
        let is_present = self.log.options().internal.live_probe.is_some()
            && self.log.storage().archive().is_none()
            && self.log.cutoff_offset().is_none();
        let is_named_by = |file: &ServerProperties| {
            let may_be_own = file.node_id().is_none() || file.node_id() == self.id().map(|id| id.0);
            may_be_own && self.is_at_path_in(file)
        };

        // Kafka: FileLock.destroy deletes the lock file at the end of a shutdown.
        is_present
            && self.log_dirs.iter().any(|disk| disk.has_lock_file)
            && self.run_state() == RunState::KilledOrCopied
            && (self.is_in_place() || given.iter().any(is_named_by))
    }
}

impl Cluster {
    /// Whether a node was killed, and no running node shows that nothing has happened since.
    pub(crate) fn may_have_outlived(&self, node: &Node, given: &[ServerProperties]) -> bool {
        node.was_killed(given)
            && !self.nodes.iter().any(|other| other.is_live() && other.log_end() == node.log_end())
    }
}
