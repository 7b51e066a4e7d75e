//! Long pauses of a leader that kept its epoch, as when its machine was suspended.
//!
//! Such a pause hides no record. But nobody was fenced in it, so the log does not show which
//! brokers served their clients.

use crate::base::ids::{Epoch, Timestamp};
use crate::history::events::HistoryRecorder;
use crate::history::silence::{LONG_SILENCE_MS, Silence, end_of_long_pause};
use crate::history::{ClusterEvent, ClusterEventKind, Elapsed, IntervalKind, PointInTime};
use crate::log::{Batch, MIN_PAUSE_MS};
use std::collections::BinaryHeap;

/// The pauses of the current leader. Each has its own metadata.max.idle.interval.ms, so only its
/// own idle records show whether a pause is unusual.
#[derive(Clone, Debug, Default)]
pub(in crate::history::events) struct SilenceTracker {
    epoch: Epoch,
    last_idle_record: Option<Timestamp>,
    /// The shortest time between two of its idle records so far.
    idle_interval_ms: Option<i64>,
    /// The length, start and end of each pause that may yet turn out to be a silence.
    pauses: BinaryHeap<(i64, PointInTime, PointInTime)>,
    pub(in crate::history::events) last_silence: Option<Silence>,
}

impl SilenceTracker {
    /// Whether every pause of [`LONG_SILENCE_MS`] is a silence, so that no more needs to be read.
    fn writes_often(&self) -> bool {
        self.idle_interval_ms.is_some_and(|ms| ms <= LONG_SILENCE_MS / 2)
    }

    fn measure_idle_interval(&mut self, batch: &Batch<'_>) {
        if self.writes_often() || !is_no_op_batch(batch) {
            return;
        }
        let time = batch.header.max_timestamp;
        let previous = self.last_idle_record.replace(time);
        let interval_ms = if batch.idle_count_before() > 0 {
            Some(MIN_PAUSE_MS)
        } else {
            previous.map(|previous| time.millis_since(previous)).filter(|ms| *ms >= 0)
        };
        self.idle_interval_ms = self.idle_interval_ms.into_iter().chain(interval_ms).min();
    }

    /// Removes a pause in which at least one idle record was left out.
    fn take_silence(&mut self) -> Option<Silence> {
        let (length_ms, ..) = self.pauses.peek()?;
        if *length_ms < self.idle_interval_ms?.saturating_mul(2) {
            return None;
        }
        self.pauses.pop().map(|(_, start, end)| Silence { start, end })
    }
}

pub(in crate::history::events) fn is_no_op_batch(batch: &Batch<'_>) -> bool {
    !batch.header.is_control()
        && matches!(batch.records().next(), Some(Ok(record)) if record.is_no_op())
}

impl HistoryRecorder {
    /// Adds the silences that `batch` ends or proves. An election accounts for its own.
    pub(in crate::history::events) fn track_silences(&mut self, batch: &Batch<'_>) {
        if batch.header.epoch != self.silences.epoch {
            self.silences = SilenceTracker { epoch: batch.header.epoch, ..Default::default() };
        } else if let Some(start) = self.previous_batch_end
            && self.has_seen_no_op
            && let Some(end) = end_of_long_pause(start.time, batch)
            && end.offset == start.offset.plus(1)
        {
            self.silences.pauses.push((end.millis_since(start), start, end));
        }

        self.silences.measure_idle_interval(batch);
        while let Some(silence) = self.silences.take_silence() {
            self.add_silence(silence);
        }
    }

    fn add_silence(&mut self, silence: Silence) {
        let Silence { start, end } = silence;
        self.flush_transitions();
        let unknown = self.open_interval(IntervalKind::ClusterStateUnknown, start);
        self.close_interval(unknown, end);

        let kind = ClusterEventKind::Silence;
        self.add_event(ClusterEvent {
            end,
            duration: Some(Elapsed::ended(end.millis_since(start))),
            is_object_selected: self.selects_event(&kind),
            ..ClusterEvent::new(kind, start)
        });
        if self.silences.last_silence.is_none_or(|last| last.start < start) {
            self.silences.last_silence = Some(silence);
        }
    }
}
