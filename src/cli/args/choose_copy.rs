//! Picks one copy of the metadata, for commands that need a single state.

use super::global::GlobalArgs;
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::text::{Utc, counted};
use crate::evidence::{Cluster, Evidence, ForkKind, Node, collect};
use std::path::PathBuf;

/// Picks the newest intact copy, provided that all belong to one cluster and have not diverged.
pub(crate) fn choose_copy(paths: &[PathBuf], common: &GlobalArgs) -> Result<PathBuf> {
    let Evidence { mut clusters, mut unreadable, .. } = collect(paths, &[], &common.with_moment(None).options());
    if clusters.iter().any(|cluster| cluster.best_node().has_records()) {
        clusters.retain(|cluster| cluster.best_node().has_records());
    }
    let is_split = |cluster: &Cluster| {
        cluster.damaged_headers.is_empty() && cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail)
    };
    let reason = match clusters.as_slice() {
        [] => return Err(unreadable.pop().unwrap_or_else(|| Error::new(ErrorKind::NoMetadata, Location::default()))),
        [cluster] if is_split(cluster) => "the copies here have different histories".to_owned(),
        [cluster] => {
            let (path, count) = (log_path(cluster.best_node()), cluster.nodes.len());
            if count > 1 {
                common.note(format!(
                    "reading {}, the newest intact of {count} copies: {}",
                    cluster.name(cluster.best),
                    path.display()
                ));
            }
            unreadable.iter().for_each(|error| common.note(format!("not read: {error}")));
            return Ok(path);
        }
        all => format!("copies of {} are here", counted(all.len(), "cluster", "different clusters")),
    };
    let choices = clusters.iter().flat_map(|cluster| &cluster.nodes).map(|node| {
        let ((epoch, end), time) = (node.log_end(), node.state().image().provenance().time);
        let parts = [
            node.cluster_id().filter(|_| clusters.len() > 1).map(|id| format!("cluster {id}")),
            node.id().map(|id| format!("node {id}")),
            node.has_records().then(|| format!("up to offset {}, epoch {epoch}", end.plus(-1))),
            (time.0 > 0).then(|| Utc(time).to_string()),
        ];
        (log_path(node), parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
    });
    let location = paths.first().map_or_else(Location::default, |path| Location::file(path.as_path()));
    Err(Error::new(ErrorKind::AmbiguousCopies { reason, choices: choices.collect() }, location))
}

fn log_path(node: &Node) -> PathBuf {
    node.log.dir().unwrap_or(node.log.path()).to_owned()
}
