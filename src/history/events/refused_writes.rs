//! When partitions had a leader, but under min ISR for producers with acks=all.
//!
//! That depends on configs, so changed partitions wait here until the image is at hand.

use super::HistoryRecorder;
use super::effects::Effect;
use super::index::StepKind;
use crate::base::ids::Uuid;
use crate::base::sort::sorted_by_key;
use crate::history::cluster::event_finder::EventFinder;
use crate::history::{AffectedPartitions, Elapsed, IntervalKind, PointInTime};
use crate::image::{Broker, Change, FieldSet, Image, Partition, RecordResolver, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::log::{AssumedConfigs, ServerProperties};
use crate::model::availability::{
    MIN_ISR_KEY, highest_unseen_min_isr, topic_min_isr, workable_min_isrs,
};
use crate::model::effective_configs::keys::MIN_ISR;
use crate::model::effective_configs::{Config, EffectiveConfigs, NO_NODE};
use crate::model::known::{Known, KnownImage, NotKnown};
use crate::source::RecordRef;
use foldhash::HashMap;
use std::sync::Arc;

/// Partitions that begin to refuse writes within this many milliseconds share an interval.
const MAX_SPREAD_MS: i64 = 2_000;

#[derive(Clone, Debug, Default)]
pub(super) struct RefusalTracker {
    server_properties: Vec<ServerProperties>,
    /// The highest min.insync.replicas seen so far. Most partitions never fall below it.
    highest_min_isr: usize,
    min_isr_by_leader: HashMap<i32, Config<i32>>,
    /// What to check after this batch, each with the record that changed it.
    changed_partitions: Vec<(Uuid, i32, RecordRef)>,
    changed_topics: Vec<(Arc<str>, RecordRef)>,
    changed_default: Option<RecordRef>,
    /// In the order in which they began.
    all: Vec<Refusal>,
    /// The changes after which a partition may have refused writes, and that no event has yet.
    undecided: Vec<PointInTime>,
    /// How many of `all` have been added to their events.
    attributed_count: usize,
    /// For those that have not: the index in `all`, and an event that had taken a replica away.
    departures: Vec<(usize, usize)>,
    /// The partitions that refuse writes, each with its index in `all`.
    open_by_partition: HashMap<(Uuid, i32), usize>,
    /// How many of these each open interval has.
    count_by_interval: HashMap<usize, u64>,
    newest_interval: Option<usize>,
}

/// A period in which one partition refused writes.
#[derive(Clone, Copy, Debug)]
struct Refusal {
    topic: Uuid,
    partition: i32,
    interval_index: usize,
    start: PointInTime,
    /// `None` until it has ended.
    duration: Option<Elapsed>,
}

impl RefusalTracker {
    pub(super) fn new(files: &[ServerProperties], assumed: &AssumedConfigs) -> Self {
        let mut tracker = Self { server_properties: files.to_vec(), ..Self::default() };
        for file in files.iter().chain(files.iter().filter_map(ServerProperties::described)) {
            tracker.note_value(file.get(MIN_ISR_KEY));
        }
        tracker.note_value(assumed.values.get(MIN_ISR_KEY).map(String::as_str));
        tracker
    }

    pub(super) fn note_change(&mut self, record: RecordRef, change: &Change, empty_image: &Image) {
        match change {
            Change::Partition { topic, before, after }
                if self.may_refuse(after)
                    || before.as_ref().is_some_and(|it| self.may_refuse(it)) =>
            {
                self.changed_partitions.push((*topic, after.id(), record));
            }
            Change::TopicRemoved { before, .. } => self.note_topic(before, record),
            Change::Config { resource, key, after, .. } if **key == *MIN_ISR_KEY => {
                self.note_value(
                    after.and_then(|record| empty_image.config_value(record)).as_deref(),
                );
                if resource.kind == ConfigResourceType::TOPIC.0 {
                    self.changed_topics.push((resource.name.clone(), record));
                } else {
                    self.changed_default = Some(record);
                }
            }
            Change::Broker { before, after, .. } => {
                let value = static_min_isr(after.as_deref(), empty_image.records());
                if value != static_min_isr(before.as_deref(), empty_image.records()) {
                    self.note_value(value.as_deref());
                    self.changed_default = Some(record);
                }
            }
            _ => {}
        }
    }

    /// Notes a partition that `record` has created, deleted or reconfigured.
    pub(super) fn note_partition(&mut self, topic: Uuid, partition: &Partition, record: RecordRef) {
        if self.may_refuse(partition) {
            self.changed_partitions.push((topic, partition.id(), record));
        }
    }

    fn note_value(&mut self, min_isr: Option<&str>) {
        let number = min_isr.and_then(|text| usize::try_from(MIN_ISR.parse(text)?).ok());
        self.highest_min_isr = self.highest_min_isr.max(number.unwrap_or(0));
    }

    /// A quick test, which needs nothing but the ISR.
    fn may_refuse(&self, partition: &Partition) -> bool {
        let in_sync = partition.isr_count();
        let replicas = partition.replica_count();
        let is_below_unseen =
            || i32::try_from(in_sync).is_ok_and(|it| it < highest_unseen_min_isr(replicas));
        in_sync < self.highest_min_isr || (in_sync < replicas && is_below_unseen())
    }

    fn refuses(
        &mut self,
        topic: &Topic,
        partition: &Partition,
        image: &Image,
    ) -> Config<Known<bool>> {
        if !self.may_refuse(partition) {
            return Ok(false).into();
        }
        if image.unknowns().is_some_and(|it| !it.knows_min_isr_configs(image, topic)) {
            return Err(NotKnown).into();
        }
        let known = match KnownImage::new(image).partition(topic.id(), partition.id()) {
            Ok(Some(known)) => known,
            other => return other.map(|_| false).into(),
        };
        if let Some(min_isr) = topic_min_isr(image, topic) {
            return known.refuses_writes(min_isr).into();
        }

        let leader = known.leader().unwrap_or(NO_NODE);
        let inherited = self.min_isr_by_leader.entry(leader).or_insert_with(|| {
            let configs = EffectiveConfigs::from_files(image, &self.server_properties);
            configs.with_assumptions().get(MIN_ISR, leader)
        });
        inherited.map_among(workable_min_isrs(partition, image), |min| known.refuses_writes(*min))
    }

    /// Turns the changed configs into the partitions that they apply to.
    fn note_reconfigured_partitions(&mut self, image: &Image) {
        while let Some((name, record)) = self.changed_topics.pop() {
            if let Some(topic) = image.topics().by_name(&name) {
                self.note_topic(topic, record);
            }
        }
        if let Some(record) = self.changed_default.take() {
            self.min_isr_by_leader.clear();
            for topic in image.topics().iter() {
                self.note_topic(topic, record);
            }
        }
    }

    fn note_topic(&mut self, topic: &Topic, record: RecordRef) {
        for partition in topic.partitions() {
            self.note_partition(topic.id(), partition, record);
        }
    }
}

fn static_min_isr(broker: Option<&Broker>, records: RecordResolver<'_>) -> Option<String> {
    Some(records.static_configs(broker?)?.get(MIN_ISR_KEY)??.into_owned())
}

impl HistoryRecorder {
    /// Opens and closes the intervals of what has changed since the last call.
    pub(super) fn track_refused_writes(&mut self, image: &Image) {
        // A snapshot has its configs and its topics in any order, so only the whole of it counts.
        if self.unread_snapshot_batches > 0 {
            return;
        }
        self.refusals.note_reconfigured_partitions(image);
        if self.refusals.changed_partitions.is_empty() {
            return;
        }

        for (id, number, record) in std::mem::take(&mut self.refusals.changed_partitions) {
            self.track_partition(id, number, record, image);
        }
    }

    fn track_partition(&mut self, id: Uuid, number: i32, record: RecordRef, image: &Image) {
        let topic = image.topics().by_id(id);
        let Some((topic, partition)) = topic.zip(topic.and_then(|it| it.partition(number))) else {
            self.set_possible_refusal(id, number, record, false);
            return self.end_refusal(id, number, record);
        };

        let refuses = self.refusals.refuses(topic, partition, image);
        self.set_possible_refusal(id, number, record, refuses.known().is_none());
        let Some(&refuses) = refuses.known() else {
            refuses.open_all(&mut self.possible_refusals.unseen);
            return self.end_refusal(id, number, record);
        };
        if refuses.is_err() && self.selected_fields(id, number).isr {
            self.refusals.undecided.push(self.log_point_of(record));
            self.note_unattributed_outage(Effect::RefusedWrites);
        }
        if refuses != Ok(true) {
            return self.end_refusal(id, number, record);
        }

        let earlier_count = self.refusals.all.len();
        self.begin_refusal(id, number, record);
        if self.refusals.all.len() == earlier_count {
            return;
        }
        let Some(known) = image.known_of_partition(id, partition).get(FieldSet::REPLICAS) else {
            return self.note_unattributed_outage(Effect::RefusedWrites);
        };
        for departure in self.departures_of_replicas(known) {
            self.share_latest_refusal(record, departure);
        }
    }

    pub(super) fn begin_refusal(&mut self, topic: Uuid, number: i32, record: RecordRef) {
        let key = (topic, number);
        if self.refusals.open_by_partition.contains_key(&key)
            || !self.selected_fields(topic, number).isr
        {
            return;
        }

        self.index_step(topic, number, record, StepKind::RefusesWrites(true));
        let start = self.log_point_of(record);
        let index = self.refusal_interval_at(start);
        self.refusals.open_by_partition.insert(key, self.refusals.all.len());
        self.refusals.all.push(Refusal {
            topic,
            partition: number,
            interval_index: index,
            start,
            duration: None,
        });
        *self.refusals.count_by_interval.entry(index).or_default() += 1;
        let named = self.named_partition(topic, number);
        if let IntervalKind::WritesRefused(affected) = &mut self.intervals[index].kind {
            affected.add_named(&named, self.options.names_all_partitions);
        }
    }

    /// Notes that the event `departure` had taken away a replica that the partition now lacks.
    pub(super) fn share_latest_refusal(&mut self, record: RecordRef, departure: usize) {
        let Some(&Refusal { topic, partition, .. }) = self.refusals.all.last() else { return };
        let step = StepKind::RefusesWithoutReplica { event: departure as u32 };
        self.index_step(topic, partition, record, step);
        self.refusals.departures.push((self.refusals.all.len() - 1, departure));
    }

    fn refusal_interval_at(&mut self, point: PointInTime) -> usize {
        if let Some(index) = self.refusals.newest_interval {
            let newest = &self.intervals[index];
            if newest.is_ongoing
                && newest.began_before_log == self.is_loading_initial_state
                && point.millis_since(newest.start) <= MAX_SPREAD_MS
            {
                return index;
            }
        }

        let index =
            self.open_interval(IntervalKind::WritesRefused(AffectedPartitions::default()), point);
        self.refusals.newest_interval = Some(index);
        index
    }

    pub(super) fn end_refusal(&mut self, topic: Uuid, number: i32, record: RecordRef) {
        let Some(position) = self.refusals.open_by_partition.remove(&(topic, number)) else {
            return;
        };
        self.index_step(topic, number, record, StepKind::RefusesWrites(false));

        let end = self.log_point_of(record);
        let Refusal { start, interval_index: index, .. } = self.refusals.all[position];
        let elapsed = self.elapsed(start, end, false);
        self.refusals.all[position].duration = Some(elapsed);

        self.intervals[index].note_recovery_after(elapsed);
        let count = self.refusals.count_by_interval.entry(index).or_insert(1);
        *count -= 1;
        if *count == 0 {
            self.close_interval(index, end);
        }
    }

    pub(super) fn end_all_refusals(&mut self, record: RecordRef) {
        let open = sorted_by_key(self.refusals.open_by_partition.keys().copied(), |key| *key);
        for (topic, number) in open {
            self.end_refusal(topic, number, record);
        }
        self.end_all_possible_refusals(record);
        self.refusals.min_isr_by_leader.clear();
    }

    /// Counts each new refusal under the event that has its record. That event is known only once
    /// the transitions have been flushed. `log_end` is `None` if the log may still grow.
    pub(super) fn add_refusals_to_events(&mut self, log_end: Option<PointInTime>) {
        let first_new =
            std::mem::replace(&mut self.refusals.attributed_count, self.refusals.all.len());
        let new = &self.refusals.all[first_new..];
        let undecided = std::mem::take(&mut self.refusals.undecided);
        if new.is_empty() {
            return;
        }

        let finder = EventFinder::new(&self.events[self.emitted_event_count..]);
        for index in undecided.iter().filter_map(|point| finder.find(point.offset)) {
            let effects = &mut self.events[self.emitted_event_count + index].effects;
            effects.lower_bounds.insert(Effect::RefusedWrites);
        }
        for refusal in new {
            if self.intervals[refusal.interval_index].began_before_log {
                continue;
            }
            let Some(index) = finder.find(refusal.start.offset) else { continue };
            let so_far = log_end.map(|end| self.elapsed(refusal.start, end, true));

            let named = self.named_partition(refusal.topic, refusal.partition);
            let effects = &mut self.events[self.emitted_event_count + index].effects;
            if effects.lower_bounds.contains(&Effect::RefusedWrites) {
                self.intervals[refusal.interval_index].may_miss_partitions = true;
            }
            effects.record(Effect::RefusedWrites, named, self.options.names_all_partitions);
            if let Some(elapsed) = refusal.duration.or(so_far) {
                effects.add_duration(Effect::RefusedWrites, elapsed);
            }
        }

        for (position, departure) in std::mem::take(&mut self.refusals.departures) {
            let Refusal { topic, partition, start, .. } = self.refusals.all[position];
            if let Some(index) = finder.find(start.offset) {
                let cause = self.emitted_event_count + index;
                self.share_outage(departure, cause, Effect::RefusedWrites, (topic, partition));
            }
        }
    }
}
