//! Reassignments as intervals. Partitions share one if their reassignments began and ended
//! together.

use super::HistoryRecorder;
use super::index::StepKind;
use super::partitions::MAX_CAUSE_DELAY_MS;
use crate::base::ids::Uuid;
use crate::history::{Interval, IntervalKind, PointInTime, Reassignment};
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use foldhash::HashMap;
use itertools::Itertools as _;

#[derive(Clone, Debug, Default)]
pub(super) struct ReassignmentTracker {
    running: HashMap<(Uuid, i32), RunningReassignment>,
    /// The interval that was added last, which the next partition may share.
    last_interval_index: Option<usize>,
}

#[derive(Clone, Debug)]
struct RunningReassignment {
    start: PointInTime,
    began_before_log: bool,
    /// The record that began it, and any that gave it another target.
    records: Vec<RecordRef>,
}

impl HistoryRecorder {
    /// Begins the reassignment of a partition, or changes its target.
    pub(super) fn begin_reassignment(&mut self, topic: Uuid, partition: i32, record: RecordRef) {
        self.index_step(topic, partition, record, StepKind::ReassignmentBegun);
        let new = RunningReassignment {
            start: self.log_point_of(record),
            began_before_log: self.is_loading_initial_state,
            records: Vec::new(),
        };
        self.reassignments.running.entry((topic, partition)).or_insert(new).records.push(record);
    }

    pub(super) fn end_reassignment(
        &mut self,
        topic: Uuid,
        partition: i32,
        record: RecordRef,
        is_canceled: bool,
    ) {
        let Some(running) = self.reassignments.running.remove(&(topic, partition)) else { return };
        self.index_step(topic, partition, record, StepKind::ReassignmentEnded { is_canceled });
        if !self.is_loading_initial_state {
            let end = self.log_point_of(record);
            self.add_reassignment(topic, partition, &running, Some(end), is_canceled);
        }
    }

    /// Adds the intervals of those that have not ended.
    pub(super) fn finish_reassignments(&mut self) {
        let ReassignmentTracker { running, .. } = std::mem::take(&mut self.reassignments);
        let in_order = running.into_iter().sorted_by_key(|(partition, it)| (it.start, *partition));
        for ((topic, partition), running) in in_order {
            self.add_reassignment(topic, partition, &running, None, false);
        }
    }

    fn add_reassignment(
        &mut self,
        topic: Uuid,
        partition: i32,
        running: &RunningReassignment,
        end: Option<PointInTime>,
        is_canceled: bool,
    ) {
        let is_shared = |interval: &Interval| {
            matches!(&interval.kind, IntervalKind::Reassignment(it) if it.is_canceled == is_canceled)
                && interval.start.time == running.start.time
                && interval.began_before_log == running.began_before_log
                && end.is_none_or(|end| end.millis_since(interval.end) <= MAX_CAUSE_DELAY_MS)
        };
        let index = match self.reassignments.last_interval_index {
            Some(index) if is_shared(&self.intervals[index]) => index,
            _ => self.open_interval(IntervalKind::Reassignment(Box::default()), running.start),
        };
        self.reassignments.last_interval_index = Some(index);
        if let Some(end) = end {
            self.close_interval(index, end);
        }

        let named = self.named_partition(topic, partition);
        let interval = &mut self.intervals[index];
        interval.start = interval.start.min(running.start);
        interval.began_before_log = running.began_before_log;
        let IntervalKind::Reassignment(reassignment) = &mut interval.kind else { return };
        reassignment.is_canceled = is_canceled;
        reassignment.partitions.add_named(&named, self.options.names_all_partitions);
        for record in &running.records {
            if let Some(record) = self.empty_image.records().read(*record) {
                add_brokers(reassignment, &record);
            }
        }
    }
}

fn add_brokers(reassignment: &mut Reassignment, record: &MetadataRecord<'_>) {
    let (adding, removing) = match record {
        MetadataRecord::Partition(it) => (Some(it.adding_replicas), Some(it.removing_replicas)),
        MetadataRecord::PartitionChange(it) => {
            (it.adding_replicas.value(), it.removing_replicas.value())
        }
        _ => return,
    };
    reassignment.adding.extend(adding.iter().flat_map(|ids| ids.iter()));
    reassignment.removing.extend(removing.iter().flat_map(|ids| ids.iter()));
}
