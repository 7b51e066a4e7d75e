//! Notices a log whose newest entry comes first, as from `journalctl -r` or a log viewer.

use crate::base::ids::Timestamp;

/// Threads write their entries slightly out of order.
const MIN_SPAN_MS: i64 = 500;

/// Counts in which direction the times of a stream move.
#[derive(Default)]
pub(super) struct Order {
    /// The first and the last time.
    span: Option<(Timestamp, Timestamp)>,
    forward_count: u64,
    backward_count: u64,
}

impl Order {
    pub(super) fn add(&mut self, time: Timestamp) {
        let (first, last) = self.span.unwrap_or((time, time));
        self.forward_count += u64::from(time > last);
        self.backward_count += u64::from(time < last);
        self.span = Some((first, time));
    }

    /// A clock that was set back, or an older file after a newer one, is only one step backward.
    pub(super) fn is_reversed(&self) -> bool {
        self.backward_count > (2 * self.forward_count).max(1)
            && self.span.is_some_and(|(first, last)| first.millis_since(last) >= MIN_SPAN_MS)
    }
}
