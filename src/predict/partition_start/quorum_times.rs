//! Whether a message was written while the controllers could still shrink the ISR.
//!
//! A leader that has lost the quorum keeps acknowledging writes with `acks=1`, and its dead
//! followers stay in the ISR. Only the times show whether they are moments or hours behind.
// Checked with Kafka 3.9.2 and 4.4.0: the start of such a follower left 50 of 150 messages.

use crate::base::ids::Timestamp;
use crate::kafka::timing::{DEFAULT_SESSION_TIMEOUT_MS, MAX_LAG_MS};
use crate::log::Log;
use itertools::Itertools as _;
use std::ops::Range;
use std::sync::OnceLock;

pub(super) struct QuorumTimes<'a> {
    history: &'a Log,
    last_record: Timestamp,
    /// From the last record of one controller to the first of the next, where that took long.
    outages: OnceLock<Vec<Range<Timestamp>>>,
}

impl<'a> QuorumTimes<'a> {
    pub(super) fn new(history: &'a Log, last_record: Timestamp) -> Self {
        Self { history, last_record, outages: OnceLock::new() }
    }

    /// Whether the ISR was current when a replica got its last message. `left_at` is when that
    /// replica left the ISR, if it has.
    pub(super) fn was_isr_current(&self, written: Timestamp, left_at: Option<Timestamp>) -> bool {
        let delay = written.millis_since(left_at.unwrap_or(self.last_record));
        if delay > DEFAULT_SESSION_TIMEOUT_MS {
            return false;
        }

        // A member of the ISR cannot lack a message for that long. So its producer has backdated it,
        // and it may be from any time after the last record.
        if left_at.is_none() && delay < -MAX_LAG_MS {
            return false;
        }
        !self.is_in_outage(written)
    }

    fn is_in_outage(&self, time: Timestamp) -> bool {
        self.outages.get_or_init(|| self.find_outages()).iter().any(|outage| {
            outage.contains(&time) && time.millis_since(outage.start) > DEFAULT_SESSION_TIMEOUT_MS
        })
    }

    fn find_outages(&self) -> Vec<Range<Timestamp>> {
        let batches = self.history.folded_applicable_batches();
        let headers = batches.map(|batch| (batch.header.is_control(), batch.header.max_timestamp));

        let mut outages = Vec::new();
        for ((_, start), (is_control, end)) in headers.tuple_windows() {
            // Each leader of the quorum begins with a control batch.
            if is_control && end.millis_since(start) > DEFAULT_SESSION_TIMEOUT_MS {
                outages.push(start..end);
            }
        }
        outages
    }
}
