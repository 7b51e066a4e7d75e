//! Puts what contradicts an answer into that answer: into its first lines and its exit status.

use super::global::GlobalArgs;
use crate::history::{Contradiction, HistoryBounds};
use crate::log::{Log, Moment};
use crate::model::Kind;
use std::path::Path;
use std::sync::atomic::Ordering;

impl GlobalArgs {
    /// The contradictions that could change an answer about `period` that shows the selected
    /// kinds of objects. `log` must have been opened from `path` for this period.
    pub(crate) fn find_contradictions(
        &self,
        path: &Path,
        log: &Log,
        period: HistoryBounds,
        selects: &dyn Fn(Kind) -> bool,
    ) -> Vec<Contradiction> {
        let is_about_past = period != HistoryBounds::of_state(None);
        let mut found = self.catalog(&[path.to_owned()]).contradictions(log, is_about_past);

        if [period.from, period.to].iter().any(|bound| matches!(bound, Some(Moment::Time(_)))) {
            for step in Contradiction::find_clock_steps(log) {
                if !found.iter().any(|known| known.is_same_as(&step)) {
                    found.push(step);
                }
            }
        }
        found.retain(|contradiction| contradiction.affects(period, selects));
        found
    }

    /// Makes text output begin with these contradictions, and the command exit with 2.
    pub(crate) fn warn_of_contradictions(&self, contradictions: &[Contradiction]) {
        for contradiction in contradictions {
            self.warnings.push_unique(contradiction.to_string());
            self.is_answer_in_doubt.store(true, Ordering::Relaxed);
        }
    }
}
