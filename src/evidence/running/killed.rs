//! Nodes that are known to be dead: their own files were left open, and no process uses them.

use crate::evidence::{Cluster, Node, RunState};
use crate::log::ServerProperties;

impl Node {
    /// A copy of a running node looks the same, so only the node's own files can show this, and
    /// only now. Its `server.properties` proves whose they are, and may be among the `given`.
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
    /// The killed node with which the latest state ends, unless a running node shows that nothing
    /// has happened since. A copy that ends there too, such as its backup, does not show that.
    pub fn dead_node_at_end(&self, given: &[ServerProperties]) -> Option<&Node> {
        let end = self.best_node().log_end();
        if self.nodes.iter().any(|node| node.is_live() && node.log_end() == end) {
            return None;
        }
        let mut nodes = self.nodes.iter().map(|node| &**node);
        nodes.find(|node| node.log_end() >= end && node.was_killed(given))
    }
}
