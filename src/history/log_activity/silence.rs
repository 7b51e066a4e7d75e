//! Times in which no controller wrote a record, so that nobody was fenced either.

use super::LogActivity;
use crate::base::ids::{Offset, Timestamp};
use crate::history::PointInTime;
use crate::kafka::timing::DEFAULT_SESSION_TIMEOUT_MS;
use crate::log::{Batch, Log};

/// How long after its last heartbeat a broker may be fenced. The files do not show
/// broker.session.timeout.ms, which is 9 seconds by default and is often raised.
pub(crate) const MAX_FENCING_DELAY_MS: i64 = 30_000;
/// A shorter silence before an election is the usual time between two records.
pub(crate) const MIN_SILENCE_MS: i64 = 2_000;
/// After this long without a record, the last known state of the brokers says nothing.
pub(crate) const LONG_SILENCE_MS: i64 = LogActivity::MIN_CONTROLLER_GAP_MS;

/// A pause in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Silence {
    /// The last record before it.
    pub start: PointInTime,
    /// The first record after it.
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

    /// The last one that ended with an election, so shortly before the record at `offset` that it
    /// may have delayed a fencing there.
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

/// The first record of `batch` or of its idle run, if it was written [`LONG_SILENCE_MS`] or more
/// after `previous`, the time of the batch before. An idle run has no pause, however long it lasts.
pub(crate) fn end_of_long_pause(previous: Timestamp, batch: &Batch<'_>) -> Option<PointInTime> {
    let is_late =
        |it: &Batch<'_>| it.header.max_timestamp.millis_since(previous) >= LONG_SILENCE_MS;
    if !is_late(batch) {
        return None;
    }

    let first = batch.folded().next().unwrap_or(*batch);
    // A joined log leaves out idle batches, but never those around a pause.
    let follows_pause = is_late(&first) && first.idle_count_before() == 0 && !first.is_inferred();
    let end = PointInTime { offset: first.header.base_offset, time: first.header.max_timestamp };
    follows_pause.then_some(end)
}
