//! Finds the pauses of an active controller that is short of disk or CPU.

use super::{ControllerGap, LogActivity};
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::log::{Batch, BatchHeader, MIN_PAUSE_MS};
use std::collections::VecDeque;
use std::ops::RangeInclusive;

/// Longer than a broker's session, so that clients notice it. It also ends an idle run.
const MIN_STALL_MS: i64 = MIN_PAUSE_MS;
/// Around the default of `metadata.max.idle.interval.ms`.
const USUAL_PAUSE_MS: RangeInclusive<i64> = 400..=600;
/// So many of them show that the controller is not configured to write less often.
const MIN_USUAL_PAUSES: u32 = 3;
const MAX_STALLS: usize = 100;

#[derive(Default)]
pub(super) struct StallDetector {
    pub(super) stalls: VecDeque<ControllerGap>,
    previous: Option<(Epoch, Offset, Timestamp)>,
    /// How many batches came at the pace of an idle controller, since the last long pause.
    usual_pauses: u32,
}

impl StallDetector {
    pub(super) fn add(&mut self, batch: &Batch<'_>) {
        if batch.idle_count_before() > batch.folded_count as u64 {
            return self.add_after_omitted_batches(batch);
        }

        // An idle run has no stall, so it matters only until it has shown the usual pace.
        for folded in batch.folded() {
            if self.usual_pauses >= MIN_USUAL_PAUSES {
                self.previous = None;
                break;
            }
            self.add_header(&folded.header);
        }
        self.add_header(&batch.header);
    }

    /// A joined log has only a few batches of an idle run, and so only its average pace.
    fn add_after_omitted_batches(&mut self, batch: &Batch<'_>) {
        if let Some((_, after, from)) = self.previous.take() {
            let count = batch.header.base_offset.0.saturating_sub(after.0).max(1);
            if USUAL_PAUSE_MS.contains(&(batch.header.max_timestamp.millis_since(from) / count)) {
                let count = u32::try_from(count).unwrap_or(u32::MAX);
                self.usual_pauses = self.usual_pauses.saturating_add(count);
            }
        }
        self.add_header(&batch.header);
    }

    fn add_header(&mut self, header: &BatchHeader) {
        let to = header.max_timestamp;
        let previous = self.previous.replace((header.epoch, header.last_offset(), to));
        let Some((epoch, after, from)) = previous else { return };

        let pause_ms = to.millis_since(from);
        let is_long = (MIN_STALL_MS..LogActivity::MIN_CONTROLLER_GAP_MS).contains(&pause_ms);
        if is_long && epoch == header.epoch && self.usual_pauses >= MIN_USUAL_PAUSES {
            if self.stalls.len() == MAX_STALLS {
                self.stalls.pop_front();
            }
            self.stalls.push_back(ControllerGap { after, from, to });
        }

        if USUAL_PAUSE_MS.contains(&pause_ms) {
            self.usual_pauses = self.usual_pauses.saturating_add(1);
        } else if pause_ms >= MIN_STALL_MS {
            self.usual_pauses = 0;
        }
    }
}
