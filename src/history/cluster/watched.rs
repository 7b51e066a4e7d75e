//! The states of a few named topics and partitions, for questions about many moments at once.
//!
//! The intervals of [`ClusterHistory`] say how long an outage lasted. This adds which replicas it
//! was waiting for, and which topics have had a name.

use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::history::events::unseen::lacks_earlier_records;
use crate::history::log_events::missing_offset_ranges;
use crate::history::{ClusterHistory, Coverage};
use crate::image::rewind::{Key, removals_of_unknown};
use crate::image::{
    Broker, Change, EventFilter, FieldSet, Image, Observer, PartialChange, Partition, PartlyKnown,
    RecordResolver, ReplayPass, State, Topic,
};
use crate::log::Log;
use crate::model::access::Period;
use crate::model::availability::{ElectionLoss, ReplicaSet};
use crate::model::nodes::EventTime;
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Topics by name or by ID, each with the numbers of some of its partitions.
pub(crate) type WatchList = BTreeMap<String, BTreeSet<i32>>;

#[derive(Debug, Default)]
pub(crate) struct WatchedHistory {
    /// The first and the last time of each period whose states are known, oldest first.
    pub covered: Vec<(Timestamp, Timestamp)>,
    /// Whether the absence of an object means that it did not exist.
    pub is_complete: bool,
    /// When the last topic of unknown name was deleted. Until then, it may have had any name.
    pub last_nameless_deletion: Option<Timestamp>,
    /// When a broker registered, by its ID and its broker epoch.
    pub registrations: BTreeMap<(i32, i64), Timestamp>,
    /// By the keys of the [`WatchList`].
    pub topics: BTreeMap<String, WatchedTopic>,
}

#[derive(Debug, Default)]
pub(crate) struct WatchedTopic {
    /// The topics that have had this name, oldest first.
    pub lives: Vec<TopicLife>,
    /// Each partition's states, oldest first.
    pub partitions: BTreeMap<i32, Vec<PartitionState>>,
}

#[derive(Debug)]
pub(crate) struct TopicLife {
    pub id: Uuid,
    pub name: Arc<str>,
    pub period: Period,
    /// Whether a partition had no leader when the topic was deleted.
    pub was_deleted_offline: bool,
}

/// A partition from one record to the next. After a deletion, it has the default values.
#[derive(Clone, Debug)]
pub(crate) struct PartitionState {
    pub since: EventTime,
    pub partition_epoch: Option<i32>,
    pub leader: Option<i32>,
    pub is_offline: bool,
    /// The replicas that are not in the ISR, each with the time since when.
    pub out_of_sync: BTreeMap<i32, Timestamp>,
    /// While it is offline, the replicas that could lead it without an unclean election.
    pub awaited: BTreeSet<i32>,
    /// Set if it began with an election that Kafka marked as unclean.
    pub election: Option<ElectionLoss>,
}

impl WatchedHistory {
    /// The files of `state`, from as far back as their states are known.
    pub(crate) fn longest_known_log(state: &State) -> Arc<Log> {
        // No state is known after missing records, but a later snapshot may be complete.
        let log = ClusterHistory::longest_log(state.image().log());
        if missing_offset_ranges(&log).next().is_some() {
            return Arc::clone(state.image().log());
        }
        log
    }

    /// Replays `log`, which leads to `state`.
    pub(crate) fn read(log: &Arc<Log>, state: &State, watched: &WatchList) -> Self {
        let mut history = Self {
            covered: covered_periods(log),
            last_nameless_deletion: removals_of_unknown(log, Key::is_topic)
                .last()
                .map(|it| it.time),
            is_complete: !lacks_earlier_records(log) && !state.image().is_incomplete(),
            ..Self::default()
        };
        for key in watched.keys() {
            history.topics.insert(key.clone(), WatchedTopic::default());
        }

        let mut recorder = Recorder {
            log,
            watched,
            history,
            keys_by_topic: BTreeMap::new(),
            changed: BTreeMap::new(),
            unclean_elections: BTreeMap::new(),
        };
        ReplayPass::new(log, &mut recorder).read_all();
        recorder.history
    }
}

fn covered_periods(log: &Log) -> Vec<(Timestamp, Timestamp)> {
    let first_missing = missing_offset_ranges(log).map(|(first, ..)| first).min();
    let mut periods = Vec::new();
    for stretch in Coverage::of_log(log).stretches {
        if stretch.start.offset >= first_missing.unwrap_or(Offset(i64::MAX)) {
            break;
        }

        // The snapshot that formatting writes has no time.
        let mut start = stretch.start.time;
        if stretch.start.offset < Offset(0)
            && let Some(first) = log.applicable_batches().next()
        {
            start = first.header.max_timestamp;
        }
        if start.0 > 0 {
            periods.push((start, stretch.end.time));
        }
    }
    periods
}

struct Recorder<'a> {
    log: &'a Log,
    watched: &'a WatchList,
    history: WatchedHistory,
    /// The entries of `watched` that name each existing topic.
    keys_by_topic: BTreeMap<Uuid, Vec<(&'a String, &'a BTreeSet<i32>)>>,
    /// The watched partitions that the current batch has changed. They wait here until the image
    /// is at hand.
    changed: BTreeMap<(Uuid, i32), RecordRef>,
    unclean_elections: BTreeMap<(Uuid, i32), ElectionLoss>,
}

impl Recorder<'_> {
    fn time_of(&self, record: RecordRef) -> Option<EventTime> {
        self.log.origin(record).as_ref().map(EventTime::from)
    }

    fn topic_created(&mut self, record: RecordRef, topic: &Topic) {
        for name in [&**topic.name(), &topic.id().to_string()] {
            let Some(entry) = self.watched.get_key_value(name) else { continue };
            self.keys_by_topic.entry(topic.id()).or_default().push(entry);

            let life = TopicLife {
                id: topic.id(),
                name: Arc::clone(topic.name()),
                period: Period { since: self.time_of(record), until: None },
                was_deleted_offline: false,
            };
            self.history.topics.entry(name.to_owned()).or_default().lives.push(life);
        }
    }

    fn topic_deleted(&mut self, record: RecordRef, topic: &Topic) {
        let Some(keys) = self.keys_by_topic.remove(&topic.id()) else { return };
        let Some(since) = self.time_of(record) else { return };

        for (key, _) in keys {
            let Some(watched) = self.history.topics.get_mut(key) else { continue };
            if let Some(life) = watched.lives.last_mut() {
                life.period.until = Some(since);
                life.was_deleted_offline = topic.partitions().iter().any(Partition::is_offline);
            }
            for states in watched.partitions.values_mut() {
                states.push(PartitionState::absent(since));
            }
        }
    }

    fn is_watched(&self, topic: Uuid, number: i32) -> bool {
        let mut keys = self.keys_by_topic.get(&topic).into_iter().flatten();
        keys.any(|(_, numbers)| numbers.contains(&number))
    }

    fn partition_changed(&mut self, topic: Uuid, before: Option<&Partition>, after: &Partition) {
        if !self.is_watched(topic, after.id()) {
            return;
        }

        self.changed.insert((topic, after.id()), after.last_record());
        if !before.is_some_and(Partition::is_recovering)
            && let Some(loss) = ElectionLoss::of(after, RecordResolver::from_log(self.log))
        {
            self.unclean_elections.insert((topic, after.id()), loss);
        }
    }

    fn broker_changed(&mut self, record: RecordRef, broker: &Broker) {
        let Some(time) = self.time_of(record) else { return };
        if time.is_exact && broker.registration == record {
            self.history.registrations.insert((broker.id, broker.epoch), time.time);
        }
    }
}

impl Observer for &mut Recorder<'_> {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        match change {
            PartialChange::Set(change) => self.on_change(record, change),
            PartialChange::Partition { topic, before, after }
                if self.is_watched(topic, after.id()) =>
            {
                self.changed.insert((topic, after.id()), record);
                let records = RecordResolver::from_log(self.log);
                if let Some(before) = before
                    && let Some(loss) = ElectionLoss::of_partial_change(before, after, records)
                {
                    self.unclean_elections.insert((topic, after.id()), loss);
                }
            }
            PartialChange::Partition { .. } | PartialChange::Broker(_) | PartialChange::Unseen => {}
        }
    }

    fn on_resume(&mut self, record: RecordRef, _: &Image, _: &Image) {
        for (topic, keys) in &self.keys_by_topic {
            for number in keys.iter().flat_map(|(_, numbers)| *numbers) {
                self.changed.insert((*topic, *number), record);
            }
        }
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::BulkNewPartitions
    }

    fn watches_topic(&self, topic: Uuid) -> bool {
        self.keys_by_topic.contains_key(&topic)
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        match change {
            Change::Topic { after, .. } => self.topic_created(record, after),
            Change::TopicRemoved { before, .. } => self.topic_deleted(record, before),
            Change::Partition { topic, before, after } => {
                self.partition_changed(*topic, before.as_ref(), after);
            }
            Change::Broker { after: Some(after), .. } => self.broker_changed(record, after),
            _ => {}
        }
    }

    fn between_batches(&mut self, image: &Image) {
        for ((id, number), record) in std::mem::take(&mut self.changed) {
            let election = self.unclean_elections.remove(&(id, number));
            let Some(topic) = image.topics().by_id(id) else { continue };
            let Some(partition) = topic.partition(number) else { continue };
            let Some(since) = self.time_of(record) else { continue };

            let state = PartitionState {
                election,
                ..PartitionState::new(since, image.known_of_partition(id, partition), image)
            };
            for (key, _) in self.keys_by_topic.get(&id).into_iter().flatten() {
                if let Some(watched) = self.history.topics.get_mut(*key) {
                    state.clone().append_to(watched.partitions.entry(number).or_default());
                }
            }
        }
    }
}

impl PartitionState {
    fn absent(since: EventTime) -> Self {
        Self {
            since,
            partition_epoch: None,
            leader: None,
            is_offline: false,
            out_of_sync: BTreeMap::new(),
            awaited: BTreeSet::new(),
            election: None,
        }
    }

    /// What is unknown has the default value, so that it explains nothing.
    fn new(since: EventTime, partition: PartlyKnown<'_, Partition>, image: &Image) -> Self {
        let mut state = Self::absent(since);
        state.partition_epoch =
            partition.get(FieldSet::PARTITION_EPOCH).map(|it| it.partition_epoch().0);

        match partition.get(FieldSet::LEADER) {
            Some(known) if known.is_offline() => {
                state.is_offline = true;
                state.awaited = partition.complete_replicas(image.records()).into_iter().collect();
            }
            known => state.leader = known.map(|it| it.leader().0),
        }

        if let Some(known) = partition.get(FieldSet::ISR | FieldSet::REPLICAS) {
            let view = image.partition_view(known);
            let isr = ReplicaSet::new(view.isr);
            for replica in view.replicas.iter().filter(|id| !isr.contains(*id)) {
                state.out_of_sync.insert(replica, since.time);
            }
        }
        state
    }

    fn append_to(mut self, states: &mut Vec<Self>) {
        if let Some(last) = states.last() {
            for (replica, since) in &mut self.out_of_sync {
                *since = last.out_of_sync.get(replica).copied().unwrap_or(*since);
            }
        }
        states.push(self);
    }
}
