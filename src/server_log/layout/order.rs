//! Notices a log whose newest entry comes first, as from `journalctl -r` or a log viewer.

use super::time::{LogTime, MINUTE_MS, SyslogTime};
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
    syslog: Steps,
    syslog_day: String,
}

impl Order {
    pub(super) fn add(&mut self, time: LogTime) {
        self.dated.add(time.utc().unwrap_or(time.wall), i64::MAX);
    }

    /// For a layout whose date is missing, or in an unknown form.
    pub(super) fn add_time_of_day(&mut self, time: Timestamp) {
        self.undated.add(time, MAX_UNDATED_STEP_MS);
    }

    /// Its day has no year and may be in any language, so only the steps within a day count.
    pub(super) fn add_syslog_time(&mut self, time: &SyslogTime) {
        if time.day != self.syslog_day {
            self.syslog_day.clone_from(&time.day);
            self.syslog.last = None;
        }
        self.syslog.add(time.time_of_day, i64::MAX);
    }

    pub(super) fn is_reversed(&self) -> bool {
        self.dated.go_backward() || self.undated.go_backward() || self.syslog.go_backward()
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
