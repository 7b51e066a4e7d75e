//! The history of all copies that agree with the copy to keep.

use super::Cluster;
use crate::base::ids::Offset;
use crate::evidence::series::Catalog;
use crate::image::rewind::open_log;
use crate::log::{BaseSnapshot, CopySeries as _, Log};
use std::sync::Arc;

impl Cluster {
    /// One log with the records of all those copies. `None` if the copy to keep reaches back as far
    /// as any of them.
    pub(crate) fn join_histories(&self) -> Option<Arc<Log>> {
        self.join(&self.logs_that_agree())
    }

    /// Like [`Self::join_histories`], but reads only the copies that add records. That spares a
    /// healthy cluster a second pass over each of its nodes.
    pub(crate) fn join_earlier_records(&self) -> Option<Arc<Log>> {
        let best = &*self.best_node().log;
        let mut earlier = self.logs_that_agree();
        earlier.retain(|log| first_logged_offset(log) < first_logged_offset(best));

        let earliest = *earlier.iter().min_by_key(|log| first_logged_offset(log))?;
        if earliest.end_offset() >= Some(first_logged_offset(best)) {
            earlier = vec![earliest];
        }
        earlier.push(best);
        self.join(&earlier)
    }

    fn logs_that_agree(&self) -> Vec<&Log> {
        let nodes = self.lineage_of(self.best_node_index).nodes.iter().map(|&it| &self.nodes[it]);
        nodes.filter(|node| node.has_records()).map(|node| &*node.log).collect()
    }

    fn join(&self, logs: &[&Log]) -> Option<Arc<Log>> {
        let best = &self.best_node().log;
        let paths = Vec::from_iter(logs.iter().map(|log| log.path().to_owned()));
        if paths.len() < 2 || best.snapshot().is_none() {
            return None;
        }

        let mut options = best.options().clone();
        options.follow = false;
        options.internal.series = None;
        options.internal.copy_progress = None;
        let catalog = Catalog::find(&paths, &options).without_snapshot_checks();
        if !catalog.extends(best.path()) {
            return None;
        }

        options.base = BaseSnapshot::EarliestWithDeleted;
        options.internal.series = Some(Arc::new(catalog));
        let log = open_log(best.path(), &options).ok()?.into_partly_known();
        log.is_joined().then(|| Arc::new(log))
    }
}

/// Where the oldest segment begins. A log without one adds no records to any other.
fn first_logged_offset(log: &Log) -> Offset {
    let first = log.segments().first().and_then(|segment| segment.kind.base_offset());
    first.unwrap_or(Offset(i64::MAX))
}
