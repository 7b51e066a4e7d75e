//! The history of all copies that agree with the copy to keep.

use super::Cluster;
use crate::evidence::series::Catalog;
use crate::image::rewind::open_log;
use crate::log::{BaseSnapshot, CopySeries as _, Log};
use std::sync::Arc;

impl Cluster {
    /// One log with the records of all those copies. `None` if the copy to keep reaches back as far
    /// as any of them.
    pub(crate) fn join_histories(&self) -> Option<Arc<Log>> {
        let best = &self.best_node().log;
        let mut paths = Vec::new();
        for &index in &self.lineage_of(self.best_node_index).nodes {
            if self.nodes[index].has_records() {
                paths.push(self.nodes[index].log.path().to_owned());
            }
        }
        if paths.len() < 2 || best.snapshot().is_none() {
            return None;
        }

        let mut options = best.options().clone();
        options.follow = false;
        options.internal.series = None;
        options.internal.copy_progress = None;
        let catalog = Catalog::find(&paths, &options);
        if !catalog.extends(best.path()) {
            return None;
        }

        options.base = BaseSnapshot::EarliestWithDeleted;
        options.internal.series = Some(Arc::new(catalog));
        let log = open_log(best.path(), &options).ok()?.into_partly_known();
        log.is_joined().then(|| Arc::new(log))
    }
}
