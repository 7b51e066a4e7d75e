//! Times in which no controller wrote a record, so that nobody was fenced either.

use crate::base::ids::Offset;
use crate::history::PointInTime;
use crate::kafka::timing::DEFAULT_SESSION_TIMEOUT_MS;
use crate::log::{Batch, Log};

/// How long after its last heartbeat a broker may be fenced. The files do not show
/// broker.session.timeout.ms, which is 9 seconds by default and is often raised.
pub(crate) const MAX_FENCING_DELAY_MS: i64 = 30_000;
/// A shorter silence before an election is the usual time between two records.
pub(crate) const MIN_SILENCE_MS: i64 = 2_000;

/// A pause in the log that ended with an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Silence {
    /// The last record before it.
    pub start: PointInTime,
    /// The election.
    pub end: PointInTime,
}

impl Silence {
    /// The one during which a broker may have failed that is fenced at `fencing`, and was last seen
    /// at `last_seen`. A short one adds little to the session timeout that precedes any fencing.
    pub(crate) fn hiding_failure(log: &Log, last_seen: Offset, fencing: Offset) -> Option<Self> {
        Self::before(log, fencing).filter(|silence| {
            last_seen <= silence.start.offset
                && silence.end.millis_since(silence.start) > DEFAULT_SESSION_TIMEOUT_MS
        })
    }

    /// The last one that ended so shortly before the record at `offset` that it may have delayed a
    /// fencing there.
    // Kafka: ClusterControlManager.activate gives every unfenced broker a new session.
    pub(crate) fn before(log: &Log, offset: Offset) -> Option<Self> {
        let record = log.trusted_batch_at(offset)?;
        let earlier_batches = log.segment_batch_indexes().start..record.index;

        let mut later = record;
        for earlier in log.folded_batches_in(earlier_batches).rev().filter(Batch::may_be_applied) {
            let end =
                PointInTime { offset: later.header.base_offset, time: later.header.max_timestamp };
            if record.header.max_timestamp.millis_since(end.time) > MAX_FENCING_DELAY_MS {
                break;
            }

            let header = &earlier.header;
            let start = PointInTime { offset: header.last_offset(), time: header.max_timestamp };
            if later.header.epoch > header.epoch
                && end.offset == start.offset.plus(1)
                && end.millis_since(start) >= MIN_SILENCE_MS
            {
                return Some(Self { start, end });
            }
            later = earlier;
        }
        None
    }
}
