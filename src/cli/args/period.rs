//! Finds which copies of a series a question about a period needs. The answer must be that of the
//! whole history, so the copies around the period are asked first whether anything leads beyond.

use crate::cli::context::{Context, InputRequest};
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

impl Context {
    /// The part of a series that leaves out the copies which the answer does not need.
    /// `find_needed` gets the history of the copies around the period, if `path` has a series.
    pub(crate) fn needed_period(
        &self,
        path: &Path,
        bounds: HistoryBounds,
        input: &InputRequest,
        find_needed: impl FnOnce(&Arc<Log>) -> NeededCopies,
    ) -> MomentRange {
        let mut period = MomentRange { from: bounds.from, to: bounds.to };
        let Some(log) = self.open_copies_around(path, period, input) else {
            return MomentRange::default();
        };

        let needed = find_needed(&Arc::new(log));
        if needed.earlier {
            period.from = None;
        }
        if needed.later {
            period.to = None;
        }
        period
    }

    fn open_copies_around(
        &self,
        path: &Path,
        period: MomentRange,
        input: &InputRequest,
    ) -> Option<Log> {
        if period == MomentRange::default() {
            return None;
        }
        let catalog = self.catalog(&[path.to_owned()], input);
        let series = catalog.main_series().filter(|series| series.repeats_a_node())?;

        // An error is reported when the command opens the history.
        let base = BaseSnapshot::EarliestWithDeleted;
        let input = InputRequest { period, series: Some(catalog.clone()), ..input.clone() };
        let options = LogOptions { base, ..self.log_options(&input) };
        Some(open_log(series.newest_path(), &options).ok()?.into_partly_known())
    }
}
