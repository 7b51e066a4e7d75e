//! Finds out whether the latest state was read from a node that is dead.

use crate::answers::dead_node::find_doubt;
use crate::base::caveat::Caveat;
use crate::cli::context::{Context, InputRequest};
use crate::log::{Log, ReadDepth};
use std::path::Path;

impl Context {
    /// The caveat of an answer about the running cluster, if `log` is that of a dead node. `log`
    /// was opened from `path`. Only a gate gets a doubt, and no question about the past gets any.
    pub(crate) fn find_dead_node(
        &self,
        path: &Path,
        log: &Log,
        is_gate: bool,
        input: &InputRequest,
    ) -> Option<Caveat> {
        if input.at.is_some() || !self.may_be_dead(path, log, input) {
            return None;
        }

        let options = self.log_options(&InputRequest::default());
        let options = options.with_partition_depth(ReadDepth::Listing);
        let evidence = self.catalog(&[path.to_owned()], input).collect_newest(&[], &options);
        let caveat = evidence.clusters.iter().find_map(|cluster| {
            let node = cluster.nodes.iter().find(|node| node.log.dir() == log.dir())?;
            find_doubt(cluster, node, &self.server_properties)
        })?;
        Some(Caveat { is_doubt: is_gate, ..caveat })
    }

    /// A quick test that rules out copies and most running nodes, since the full one opens every
    /// log again, and may wait for this one to grow.
    fn may_be_dead(&self, path: &Path, log: &Log, input: &InputRequest) -> bool {
        let storage = log.storage();
        let Some(log_dir) = log.dir().and_then(|dir| storage.parent(dir)) else { return false };
        let lock = log_dir.join(".lock");
        if storage.archive().is_some() || !storage.is_file(&lock) || storage.is_locked(&lock) {
            return false;
        }

        let place = storage.canonical(&log_dir);
        let files = self.find_server_properties(path, input);
        let mut configured = files.iter().flat_map(|file| file.metadata_and_log_dirs());
        configured.any(|dir| storage.canonical(dir) == place)
    }
}
