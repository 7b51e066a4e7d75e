//! Topics and partitions: what happens to them, and which broker event caused it.
//!
//! The log does not link a cause to its effects. The controller writes a controlled shutdown before the partition
//! changes that follow from it, but a fencing, unfencing or registration after them
//! (`ReplicationControlManager.handleBrokerFenced`). So changes wait here until their cause is known.

use super::HistoryRecorder;
use crate::base::ids::{NodeId, Uuid};
use crate::history::cluster_event::MAX_NAMES;
use crate::history::{BrokerChange, ClusterEvent, ClusterEventKind, Elapsed, IntervalKind, LogPoint};
use crate::image::{Change, Partition, Topic};
use crate::model::{FieldChange, Id, Kind, Subject};
use crate::record::Text;
use crate::source::RecordRef;
use foldhash::HashMap;
use std::sync::Arc;

/// A cause and its effects are at most this many milliseconds apart.
const MAX_CAUSE_DELAY_MS: i64 = 2_000;
/// How many of the latest events are searched for a cause.
const MAX_CAUSES: usize = 16;

#[derive(Debug, Default)]
pub(super) struct PartitionTracker {
    topics: HashMap<Uuid, Arc<str>>,
    /// The changes whose cause is not known yet, in log order.
    transitions: Vec<PartitionTransition>,
    /// The batch of the first of them.
    pending_since: Option<LogPoint>,
    /// The offline partitions, each with its index in `outages`.
    offline: HashMap<(Uuid, i32), usize>,
    outages: Vec<Outage>,
    offline_counts: Vec<(LogPoint, u64)>,
    /// How many partitions have replicas out of sync.
    out_of_sync: u64,
    /// The lowest such count so far: these have been out of sync since before the log begins.
    preexisting: u64,
    /// The open intervals for the standing ones, and for those beyond them.
    preexisting_interval: Option<usize>,
    out_of_sync_interval: Option<usize>,
}

/// A notable change of one partition.
#[derive(Clone, Copy, Debug)]
struct PartitionTransition {
    record: RecordRef,
    topic: Uuid,
    partition: i32,
    old_leader: NodeId,
    new_leader: NodeId,
    is_unclean: bool,
    has_lost_replica: bool,
    /// Whether a reassignment began or ended, if either.
    is_reassigning: Option<bool>,
}

/// Which of the fields of a partition are selected.
struct CountedFields {
    leader: bool,
    isr: bool,
    replicas: bool,
}

/// The partitions that one event took offline.
#[derive(Debug)]
struct Outage {
    /// `None` for those that were offline where the log begins.
    event: Option<usize>,
    interval: usize,
    remaining: u64,
}

/// A recent broker event that may explain moves.
struct Cause {
    event: usize,
    broker: NodeId,
    change: BrokerChange,
}

impl Cause {
    fn explains(&self, change: &PartitionTransition) -> bool {
        use BrokerChange as B;
        let has_new_leader = change.old_leader != change.new_leader;
        match self.change {
            B::Up | B::UpAgain => has_new_leader && change.new_leader == self.broker,
            B::Registered | B::Started | B::UnregisteredUnknown => false,
            _ if has_new_leader => change.old_leader == self.broker,
            _ => change.has_lost_replica,
        }
    }
}

impl PartitionTracker {
    /// Whether moves have waited for so long that no later record can be their cause.
    pub(super) fn has_expired_transitions(&self, now: LogPoint) -> bool {
        self.pending_since.is_some_and(|first| now.millis_since(first) > MAX_CAUSE_DELAY_MS)
    }

    fn topic_name(&self, topic: Uuid) -> Arc<str> {
        self.topics.get(&topic).cloned().unwrap_or_else(|| topic.to_string().into())
    }
}

impl HistoryRecorder {
    fn about(&self, id: Id) -> Subject<'_> {
        let name = id.topic().and_then(|topic| self.partitions.topics.get(&topic));
        let topic = name.map(|name| Text::new(name.as_bytes()));
        Subject { kind: Some(id.kind()), id: Some(id), topic, ..Subject::default() }
    }

    fn selects_in_topic(&self, id: Id) -> bool {
        self.options.selection.selects(&self.about(id))
    }

    /// Which changes of a partition are counted. A selection without partitions still shows what its brokers did to all
    /// of them.
    fn counted_fields(&self, topic: Uuid, partition: i32) -> CountedFields {
        let selection = &self.options.selection;
        if selection.is_everything() || !selection.can_select(Kind::Partition) {
            return CountedFields { leader: true, isr: true, replicas: true };
        }
        let about = self.about(Id::Partition(topic, partition));
        let [leader, isr, replicas] = ["leader", "isr", "replicas"].map(|name| {
            let field = FieldChange { name: name.into(), before: None, after: None, is_volatile: false };
            selection.selects_field(&about, &field)
        });
        CountedFields { leader, isr, replicas }
    }

    pub(super) fn topic_created(&mut self, position: RecordRef, topic: &Topic) {
        self.partitions.topics.insert(topic.id(), topic.name().clone());
        if !self.is_initial_state {
            self.attribute_transitions();
            let kind = ClusterEventKind::TopicCreated { id: topic.id(), name: topic.name().clone(), partitions: 0 };
            self.push_event(kind, position, self.selects_in_topic(Id::Topic(topic.id())));
        }
    }

    pub(super) fn topic_deleted(&mut self, position: RecordRef, topic: &Topic, change: &Change) {
        self.attribute_transitions();
        let (id, point) = (topic.id(), self.point(position));
        let mut is_selected = self.selects_in_topic(Id::Topic(id));
        for partition in topic.partitions() {
            is_selected = is_selected || self.selects_in_topic(Id::Partition(id, partition.id()));
            self.end_offline(id, partition.id(), point);
            if partition.is_under_replicated() && self.counted_fields(id, partition.id()).isr {
                self.count_out_of_sync(true, false, position);
            }
        }
        self.record_offline_count(point);
        if !self.is_initial_state {
            let (name, partitions) = (topic.name().clone(), topic.partitions().len() as u64);
            let index = self.push_event(ClusterEventKind::TopicDeleted { id, name, partitions }, position, is_selected);
            self.set_children(index, self.config_side_effects(position, change));
        }
    }

    pub(super) fn partitions_created(&mut self, topic: Uuid, partitions: &[Partition]) {
        let event = (!self.is_initial_state).then(|| self.add_partitions(topic, partitions)).flatten();
        for partition in partitions.iter().filter(|new| new.is_offline() || new.is_under_replicated()) {
            let counted = self.counted_fields(topic, partition.id());
            self.count_out_of_sync(false, counted.isr && partition.is_under_replicated(), partition.created());
            if counted.leader && partition.is_offline() {
                self.begin_offline(topic, partition.id(), event);
                self.record_offline_count(self.point(partition.created()));
            }
        }
    }

    /// Counts new partitions under the creation of their topic, or as an event of their own. Returns the event.
    fn add_partitions(&mut self, id: Uuid, partitions: &[Partition]) -> Option<usize> {
        use ClusterEventKind::{PartitionsAdded, TopicCreated};
        self.attribute_transitions();
        let (first, last) = (partitions.first()?.created(), self.point(partitions.last()?.created()));
        let continues = self.last_event().is_some_and(|event| {
            matches!(&event.kind, TopicCreated { id: topic, .. } | PartitionsAdded { id: topic, .. } if *topic == id)
                && (event.end.time == last.time || matches!(event.kind, TopicCreated { partitions: 0, .. }))
        });
        if !continues {
            let name = self.partitions.topic_name(id);
            self.push_event(PartitionsAdded { id, name, partitions: 0 }, first, self.selects_in_topic(Id::Topic(id)));
        }
        let has_selected = partitions.iter().any(|new| self.selects_in_topic(Id::Partition(id, new.id())));
        let (event, is_selected) = self.events.last_mut()?;
        if let TopicCreated { partitions: count, .. } | PartitionsAdded { partitions: count, .. } = &mut event.kind {
            *count += partitions.len() as u64;
        }
        event.extend_to(last, last);
        *is_selected |= has_selected;
        Some(self.events.len() - 1)
    }

    pub(super) fn partition_changed(&mut self, topic: Uuid, before: &Partition, after: &Partition) {
        let counted = self.counted_fields(topic, after.id());
        let keeps_replicas =
            before.is_reassigning() == after.is_reassigning() && before.replica_count() == after.replica_count();
        let change = PartitionTransition {
            record: after.last(),
            topic,
            partition: after.id(),
            old_leader: if counted.leader { before.leader() } else { after.leader() },
            new_leader: after.leader(),
            is_unclean: counted.leader && after.is_recovering() && !before.is_recovering(),
            has_lost_replica: counted.isr && keeps_replicas && after.isr_count() < before.isr_count(),
            is_reassigning: (counted.replicas && !keeps_replicas).then_some(after.is_reassigning()),
        };
        if counted.isr {
            self.count_out_of_sync(before.is_under_replicated(), after.is_under_replicated(), change.record);
        }
        if change.old_leader != change.new_leader || change.has_lost_replica || change.is_reassigning.is_some() {
            self.partitions.transitions.push(change);
            self.partitions.pending_since = self.partitions.pending_since.or(self.now);
        }
    }

    /// Adds each waiting move to the recent broker event that explains it, or else to an event without a cause.
    pub(super) fn attribute_transitions(&mut self) {
        let since = self.partitions.pending_since.take().unwrap_or(self.origin);
        let Some(first) = self.partitions.transitions.first().map(|first| self.point(first.record)) else { return };
        let recent = self.events.iter().enumerate().skip(self.taken_count).rev().take(MAX_CAUSES);
        let causes = recent.filter_map(|(event, (recent, _))| match recent.kind {
            _ if since.millis_since(recent.end) > MAX_CAUSE_DELAY_MS => None,
            ClusterEventKind::Broker { change: BrokerChange::ShuttingDown, .. } if recent.start > first => None,
            ClusterEventKind::Broker { id, change, .. } => Some(Cause { event, broker: NodeId(id), change }),
            _ => None,
        });
        let mut causes: Vec<Cause> = causes.collect();
        // The fencing that ends a controlled shutdown finds the work done.
        causes.sort_by_key(|cause| cause.change != BrokerChange::ShuttingDown);
        let cause_of =
            |change: &PartitionTransition| causes.iter().find(|cause| cause.explains(change)).map(|cause| cause.event);
        let mut transitions = std::mem::take(&mut self.partitions.transitions);
        let mut without_cause = None;
        for run in transitions.chunk_by(|a, b| cause_of(a) == cause_of(b)) {
            let Some((first, last)) = run.first().zip(run.last()) else { continue };
            let event = cause_of(first).unwrap_or_else(|| {
                *without_cause.get_or_insert_with(|| self.push_event(ClusterEventKind::Partitions, first.record, false))
            });
            self.apply_transitions(event, run, self.point(first.record), self.point(last.record));
        }
        transitions.clear();
        self.partitions.transitions = transitions;
    }

    fn apply_transitions(
        &mut self,
        index: usize,
        transitions: &[PartitionTransition],
        first: LogPoint,
        last: LogPoint,
    ) {
        let Some(event) = self.event_mut(index) else { return };
        event.extend_to(first, last);
        let (has_cause, effects) = (event.kind != ClusterEventKind::Partitions, &mut event.effects);
        for change in transitions {
            match (change.old_leader.0 >= 0, change.new_leader.0 >= 0) {
                (false, true) => effects.online += 1,
                (true, true) if change.old_leader != change.new_leader => effects.leader_changes += 1,
                _ => {}
            }
            effects.unclean += u64::from(change.is_unclean);
            effects.out_of_sync += u64::from(change.has_lost_replica && !has_cause);
            effects.reassigning += u64::from(change.is_reassigning == Some(true));
            effects.reassigned += u64::from(change.is_reassigning == Some(false));
        }
        for change in transitions {
            match (change.old_leader.0 >= 0, change.new_leader.0 >= 0) {
                (true, false) => self.begin_offline(change.topic, change.partition, Some(index)),
                (false, true) => self.end_offline(change.topic, change.partition, last),
                _ => {}
            }
        }
        self.record_offline_count(first);
    }

    fn begin_offline(&mut self, topic: Uuid, partition: i32, event: Option<usize>) {
        let outages = &self.partitions.outages;
        if !outages.last().is_some_and(|last| last.event == event && last.remaining > 0) {
            let origin = self.origin;
            let start = event.and_then(|index| self.event_mut(index)).map_or(origin, |event| event.start);
            let interval = self.open_interval(IntervalKind::Offline { partitions: 0, names: Vec::new() }, start);
            self.partitions.outages.push(Outage { event, interval, remaining: 0 });
        }
        let state = &mut self.partitions;
        state.offline.insert((topic, partition), state.outages.len() - 1);
        let add = |state: &PartitionTracker, count: &mut u64, names: &mut Vec<String>| {
            *count += 1;
            if names.len() < MAX_NAMES {
                names.push(format!("{}-{partition}", state.topic_name(topic)));
            }
        };
        let Some(outage) = state.outages.last_mut() else { return };
        outage.remaining += 1;
        let interval = self.intervals.get_mut(outage.interval).map(|interval| &mut interval.kind);
        if let Some(IntervalKind::Offline { partitions, names }) = interval {
            add(state, partitions, names);
        }
        if let Some((ClusterEvent { effects, .. }, _)) = event.and_then(|index| self.events.get_mut(index)) {
            add(state, &mut effects.offline, &mut effects.offline_names);
        }
    }

    fn end_offline(&mut self, topic: Uuid, partition: i32, position: LogPoint) {
        let index = self.partitions.offline.remove(&(topic, partition));
        let Some(outage) = index.and_then(|index| self.partitions.outages.get_mut(index)) else { return };
        outage.remaining -= 1;
        if let Outage { event, interval, remaining: 0 } = *outage {
            self.close_interval(interval, position);
            self.set_offline_duration(event, position, false);
        }
    }

    fn set_offline_duration(&mut self, event: Option<usize>, end: LogPoint, ongoing: bool) {
        if let Some(event) = event.and_then(|index| self.event_mut(index)) {
            let duration = Elapsed { ms: end.millis_since(event.start), ongoing };
            event.effects.offline_duration = event.effects.offline_duration.max(Some(duration));
        }
    }

    fn record_offline_count(&mut self, position: LogPoint) {
        let (counts, count) = (&mut self.partitions.offline_counts, self.partitions.offline.len() as u64);
        counts.pop_if(|(last, _)| *last == position);
        if counts.last().map_or(0, |(_, last)| *last) != count {
            counts.push((position, count));
        }
    }

    /// Opens the interval of the partitions that are out of sync where the log begins.
    pub(super) fn begin_partitions(&mut self) {
        let peak = self.partitions.out_of_sync;
        self.partitions.preexisting = peak;
        self.partitions.preexisting_interval =
            (peak > 0).then(|| self.open_interval(IntervalKind::OutOfSync { peak }, self.origin));
    }

    fn count_out_of_sync(&mut self, was_out_of_sync: bool, is_out_of_sync: bool, position: RecordRef) {
        let count = (self.partitions.out_of_sync + u64::from(is_out_of_sync)).saturating_sub(was_out_of_sync.into());
        self.partitions.out_of_sync = count;
        if was_out_of_sync == is_out_of_sync || self.is_initial_state {
            return;
        }
        if count > self.partitions.preexisting {
            let open = self.partitions.out_of_sync_interval;
            let index =
                open.unwrap_or_else(|| self.open_interval(IntervalKind::OutOfSync { peak: 0 }, self.point(position)));
            self.partitions.out_of_sync_interval = Some(index);
            if let Some(IntervalKind::OutOfSync { peak }) = self.intervals.get_mut(index).map(|open| &mut open.kind) {
                *peak = count.max(*peak);
            }
            return;
        }
        let state = &mut self.partitions;
        state.preexisting = count;
        for index in [state.out_of_sync_interval.take(), state.preexisting_interval.take_if(|_| count == 0)] {
            index.into_iter().for_each(|index| self.close_interval(index, self.point(position)));
        }
    }

    /// Returns the number of offline partitions over time.
    pub(super) fn finish_partitions(&mut self, end: LogPoint) -> Vec<(LogPoint, u64)> {
        let PartitionTracker { outages, offline_counts, .. } = std::mem::take(&mut self.partitions);
        for outage in outages.into_iter().filter(|outage| outage.remaining > 0) {
            self.set_offline_duration(outage.event, end, true);
        }
        offline_counts
    }
}
