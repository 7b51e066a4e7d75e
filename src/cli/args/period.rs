//! Finds which copies of a series a question about a period needs. The answer must be that of the
//! whole history, so the copies around the period are asked first whether anything leads beyond.

use super::global::GlobalArgs;
use crate::history::HistoryBounds;
use crate::image::rewind::open_log;
use crate::log::{BaseSnapshot, Log, LogOptions, MomentRange};
use std::path::Path;
use std::sync::Arc;

/// Which copies outside a period have a part of the answer, such as the end of an outage.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NeededCopies {
    pub(crate) earlier: bool,
    pub(crate) later: bool,
}

impl NeededCopies {
    pub(crate) const ALL: Self = Self { earlier: true, later: true };
}

impl GlobalArgs {
    /// The same flags, for logs that leave out the copies which the answer does not need.
    /// `find_needed` gets the history of the copies around the period, if `path` has a series.
    pub(crate) fn for_period(
        &self,
        path: &Path,
        bounds: HistoryBounds,
        find_needed: impl FnOnce(&Arc<Log>) -> NeededCopies,
    ) -> Self {
        let mut global = self.clone();
        let period = MomentRange { from: bounds.from, to: bounds.to };
        let Some(log) = self.open_copies_around(path, period) else { return global };

        let needed = find_needed(&Arc::new(log));
        if !needed.earlier {
            global.period.from = period.from;
        }
        if !needed.later {
            global.period.to = period.to;
        }
        global
    }

    fn open_copies_around(&self, path: &Path, period: MomentRange) -> Option<Log> {
        if period == MomentRange::default() {
            return None;
        }
        let paths = [path.to_owned()];
        let catalog = self.catalog(&paths);
        let series = catalog.main_series().filter(|series| series.repeats_a_node())?;

        // An error is reported when the command opens the history.
        let base = BaseSnapshot::EarliestWithDeleted;
        let options = LogOptions { base, period, ..self.with_series(&paths).log_options() };
        Some(open_log(series.newest_path(), &options).ok()?.into_partly_known())
    }
}
