//! Notices a log whose newest entry comes first, as from `journalctl -r` or a log viewer.

use super::time::{LogTime, MINUTE_MS};
use crate::base::ids::Timestamp;

/// Threads write their entries slightly out of order.
const MIN_SPAN_MS: i64 = 500;
/// Without a date, a longer step may as well be one to the next day.
const MAX_UNDATED_STEP_MS: i64 = 10 * MINUTE_MS;

/// In which direction the times of a stream move.
#[derive(Default)]
pub(super) struct Order {
    dated: Steps,
    undated: Steps,
}

impl Order {
    pub(super) fn add(&mut self, time: LogTime) {
        self.dated.add(time.utc().unwrap_or(time.wall), i64::MAX);
    }

    /// For a layout whose date is missing, or in an unknown form.
    pub(super) fn add_time_of_day(&mut self, time: Timestamp) {
        self.undated.add(time, MAX_UNDATED_STEP_MS);
    }

    pub(super) fn is_reversed(&self) -> bool {
        self.dated.go_backward() || self.undated.go_backward()
    }
}

#[derive(Default)]
struct Steps {
    last: Option<Timestamp>,
    sum_ms: i64,
    forward_count: u64,
    backward_count: u64,
}

impl Steps {
    fn add(&mut self, time: Timestamp, max_step_ms: i64) {
        let millis = time.millis_since(self.last.replace(time).unwrap_or(time));
        if millis.saturating_abs() <= max_step_ms {
            self.sum_ms = self.sum_ms.saturating_add(millis);
            self.forward_count += u64::from(millis > 0);
            self.backward_count += u64::from(millis < 0);
        }
    }

    /// A clock that was set back, or an older file after a newer one, is only one step backward.
    fn go_backward(&self) -> bool {
        self.backward_count > (2 * self.forward_count).max(1) && self.sum_ms <= -MIN_SPAN_MS
    }
}
