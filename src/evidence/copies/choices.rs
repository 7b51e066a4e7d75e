//! The error for paths whose copies give no single state. It lists them, so that the user can
//! choose.

use crate::base::error::{Error, ErrorKind, Location};
use crate::base::text::HumanTime;
use crate::evidence::{Cluster, Node};
use std::path::PathBuf;

/// `clusters` were found in `paths`: several, or one whose copies have diverged.
pub(crate) fn ambiguous_copies_error(clusters: &[Cluster], paths: &[PathBuf]) -> Error {
    let reason = match clusters.len() {
        1 => "the copies here have different histories".to_owned(),
        count => format!("found metadata from {count} different clusters"),
    };
    let choices = clusters.iter().flat_map(|cluster| &cluster.nodes).map(|node| {
        let (epoch, end) = node.log_end();
        let time = node.state().image().provenance().time;

        let mut parts = Vec::new();
        if clusters.len() > 1
            && let Some(id) = node.cluster_id()
        {
            parts.push(format!("cluster {id}"));
        }
        if let Some(id) = node.id() {
            parts.push(format!("node {id}"));
        }
        if node.has_records() {
            parts.extend(end.plus(-1).known().map(|last| format!("up to offset {last}")));
            parts.push(format!("epoch {epoch}"));
        }
        if time.0 > 0 {
            parts.push(HumanTime(time).to_string());
        }
        (node.log_path(), parts.join(", "))
    });
    let location =
        paths.first().map_or_else(Location::default, |path| Location::file(path.as_path()));
    Error::new(ErrorKind::AmbiguousCopies { reason, choices: choices.collect() }, location)
}

/// Leaves out the nodes that were only formatted, if they belong to no cluster with records.
pub(crate) fn retain_clusters_with_records(clusters: &mut Vec<Cluster>) {
    if clusters.iter().any(|cluster| cluster.best_node().has_records()) {
        clusters.retain(|cluster| cluster.best_node().has_records());
    }
}

impl Node {
    /// The path that opens only this copy.
    pub(crate) fn log_path(&self) -> PathBuf {
        self.log.dir().unwrap_or(self.path()).to_owned()
    }
}
