//! Finds out whether the latest state was read from a node that is dead.

use crate::answers::doubts::dead_node::find_caveat;
use crate::base::caveat::Caveat;
use crate::cli::context::{Context, InputRequest};
use crate::evidence::Cluster;
use crate::log::{Log, ReadDepth};
use crate::source::Storage;
use std::collections::HashSet;
use std::path::Path;

impl Context {
    /// The caveat of an answer about the running cluster, if `log` ends where a dead node's does.
    /// It was opened from `path`. Only a gate gets a doubt, and `--at` gets nothing.
    pub(crate) fn find_dead_node(
        &self,
        path: &Path,
        log: &Log,
        is_gate: bool,
        input: &InputRequest,
    ) -> Option<Caveat> {
        if input.at.is_some() || !self.may_have_dead_node(path, log, input) {
            return None;
        }

        let options = self.log_options(&InputRequest::default());
        let options = options.with_partition_depth(ReadDepth::Listing);
        let evidence = self.catalog(&[path.to_owned()], input).collect_newest(&[], &options);
        let has_log = |cluster: &&Cluster| cluster.nodes.iter().any(|it| it.log.dir() == log.dir());
        find_caveat(evidence.clusters.iter().find(has_log)?, &self.server_properties, is_gate)
    }

    /// A quick test that rules out copies and most running nodes, since the full one opens every
    /// log again, and may wait for one to grow.
    fn may_have_dead_node(&self, path: &Path, log: &Log, input: &InputRequest) -> bool {
        let disk = Storage::Disk;
        let catalog = self.catalog(&[path.to_owned()], input);
        let read_dir = log.dir().and_then(|dir| disk.parent(dir));
        let mut abandoned = HashSet::new();
        for dir in catalog.copy_dirs().chain(read_dir.as_deref()) {
            let lock = dir.join(".lock");
            if disk.is_file(&lock) && !disk.is_locked(&lock) {
                abandoned.insert(disk.canonical(dir));
            }
        }
        if abandoned.is_empty() {
            return false;
        }

        let files = self.find_server_properties(path, input);
        let mut configured = files.iter().flat_map(|file| file.metadata_and_log_dirs());
        configured.any(|dir| abandoned.contains(&disk.canonical(dir)))
    }
}
