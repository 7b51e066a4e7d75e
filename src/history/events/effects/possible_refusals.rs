//! When partitions may have refused writes, because their leader's min.insync.replicas is unknown.
//!
//! These periods are no intervals, which everything takes for facts.

use crate::base::ids::Uuid;
use crate::history::events::HistoryRecorder;
use crate::history::events::index::StepKind;
use crate::history::{AffectedPartitions, PossibleRefusal, PossibleRefusals};
use crate::model::Kind;
use crate::model::effective_configs::UnseenConfigs;
use crate::source::RecordRef;
use foldhash::HashMap;

#[derive(Clone, Debug, Default)]
pub(in crate::history::events) struct PossibleRefusalTracker {
    /// The last one is open for as long as `open_count` is above zero.
    periods: Vec<PossibleRefusal>,
    /// The partitions of the open period, each with whether it may still refuse writes.
    partitions: HashMap<(Uuid, i32), bool>,
    open_count: usize,
    pub unseen: UnseenConfigs,
}

impl HistoryRecorder {
    /// Notes whether a partition may refuse writes from `record` on.
    pub(in crate::history::events) fn set_possible_refusal(
        &mut self,
        topic: Uuid,
        number: i32,
        record: RecordRef,
        is_possible: bool,
    ) {
        let key = (topic, number);
        let former = self.possible_refusals.partitions.get(&key).copied();
        if former.unwrap_or(false) == is_possible || !self.selected_fields(topic, number).isr {
            return;
        }
        self.index_step(topic, number, record, StepKind::MayRefuseWrites(is_possible));

        let now = self.log_point_of(record);
        let named = self.named_partition(topic, number);
        let tracker = &mut self.possible_refusals;
        if tracker.open_count == 0 {
            let partitions = AffectedPartitions::default();
            tracker.periods.push(PossibleRefusal {
                start: now,
                end: now,
                partitions,
                is_cut_off: self.is_loading_initial_state,
            });
        }
        if let Some(period) = tracker.periods.last_mut() {
            period.end = period.end.max(now);
            if former.is_none() {
                period.partitions.add_named(&named, false);
            }
        }

        tracker.partitions.insert(key, is_possible);
        if is_possible {
            tracker.open_count += 1;
        } else {
            tracker.open_count -= 1;
        }
        if tracker.open_count == 0 {
            tracker.partitions = HashMap::default();
        }
    }

    pub(in crate::history::events) fn end_all_possible_refusals(&mut self, record: RecordRef) {
        let tracker = &mut self.possible_refusals;
        if tracker.open_count > 0
            && let Some(last) = tracker.periods.last_mut()
        {
            last.is_cut_off = true;
        }
        for (topic, number) in Vec::from_iter(self.possible_refusals.partitions.keys().copied()) {
            self.set_possible_refusal(topic, number, record, false);
        }
    }

    /// Ends the open period at the last record, and returns those that the options select.
    pub(in crate::history::events) fn take_possible_refusals(&mut self) -> PossibleRefusals {
        let PossibleRefusalTracker { mut periods, open_count, unseen, .. } =
            std::mem::take(&mut self.possible_refusals);
        if open_count > 0
            && let Some((last, end)) = periods.last_mut().zip(self.current_batch_end)
        {
            last.end = end;
            last.is_cut_off = true;
        }

        if !self.options.selection.can_select(Kind::Partition) {
            periods.clear();
        }
        periods.retain(|period| self.options.bounds.overlaps(period.start, period.end));
        PossibleRefusals { periods, unseen }
    }
}
