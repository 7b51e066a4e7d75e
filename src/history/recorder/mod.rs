//! Turns the changes of a replay into the events and intervals of a [`ClusterHistory`].

mod nodes;
mod partitions;

use super::cluster::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use super::cluster_event::{ClusterEvent, ClusterEventKind, Elapsed, LogPoint, ObjectUpdate};
use super::fold::fold;
use super::log_events::missing_offsets;
use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::diff::{Action, describe_change, diff_change_in_image};
use crate::image::{Change, EventFilter, Image, Observer, Partition};
use crate::kafka::codes::ConfigResourceType;
use crate::log::{Batch, Log};
use crate::model::{
    FieldChange, Id, Kind, Object, ObjectChange, Subject, TopicNames, Value, diff_fields, for_each_change,
};
use crate::record::{Frame, NoOpRecord};
use crate::source::RecordRef;
use nodes::NodeTracker;
use partitions::PartitionTracker;
use std::collections::VecDeque;
use std::sync::Arc;

/// An [`Observer`] that records the history of a cluster. [`ClusterHistory::read`] is the short way to use it.
#[derive(Debug)]
pub(crate) struct HistoryRecorder {
    /// An empty image, through which records are read.
    image: Image,
    options: HistoryOptions,
    /// Each event, and whether its object is selected.
    events: Vec<(ClusterEvent, bool)>,
    /// How many events [`Self::take_new_events`] has returned.
    taken_count: usize,
    intervals: Vec<Interval>,
    /// Where the history begins.
    origin: LogPoint,
    /// The last record of the current batch and of the one before. `None` until the log begins.
    now: Option<LogPoint>,
    previous: Option<LogPoint>,
    /// Whether the current batch describes the state before the history: a snapshot, or the log that it covers.
    is_initial_state: bool,
    /// Whether the leaders write NoOp records when idle, so that silence means that there is no leader.
    has_heartbeat: bool,
    /// The ranges of missing offsets that are still ahead.
    missing: VecDeque<(Offset, Offset)>,
    nodes: NodeTracker,
    partitions: PartitionTracker,
}

impl HistoryRecorder {
    /// Creates an observer for a pass over `log`.
    pub(crate) fn new(log: &Arc<Log>, options: HistoryOptions) -> Self {
        let first = log.batches().find(|batch| is_replayed(batch)).map(|batch| batch.header().max_timestamp);
        let time = first.or_else(|| log.snapshot()?.header_time()).unwrap_or(Timestamp(-1));
        Self {
            image: Image::empty(Arc::clone(log)),
            options,
            events: Vec::new(),
            taken_count: 0,
            intervals: Vec::new(),
            origin: LogPoint { offset: log.apply_from(), time },
            now: None,
            previous: None,
            is_initial_state: true,
            has_heartbeat: false,
            missing: missing_offsets(log).map(|(first, last, _)| (first, last)).collect(),
            nodes: NodeTracker::default(),
            partitions: PartitionTracker::default(),
        }
    }

    /// Continues with the same log after it has grown.
    pub(crate) fn continue_with(&mut self, log: &Arc<Log>) {
        self.image = Image::empty(Arc::clone(log));
    }

    /// Returns the events since the last call. What has not ended yet has no duration.
    pub(crate) fn take_new_events(&mut self) -> Vec<ClusterEvent> {
        self.attribute_transitions();
        let new = self.events.iter().skip(self.taken_count).cloned().collect();
        self.taken_count = self.events.len();
        self.select(new)
    }

    /// Ends everything that is still going on at the last record, and returns the history.
    pub(crate) fn finish(mut self) -> ClusterHistory {
        self.attribute_transitions();
        let end = self.now.unwrap_or(self.origin);
        self.report_missing(LogPoint { offset: Offset(i64::MAX), ..end });
        for interval in self.intervals.iter_mut().filter(|interval| interval.ongoing) {
            interval.end = end;
        }
        self.finish_nodes(end);
        let offline = self.finish_partitions(end);
        let (events, mut intervals) = (std::mem::take(&mut self.events), std::mem::take(&mut self.intervals));
        // Leaders that the snapshot has outlived are not part of this history.
        intervals.retain(|interval| {
            (interval.ongoing || interval.end != self.origin || !is_leader(interval)) && self.includes(interval)
        });
        intervals.sort_by_key(|interval| (interval.start.offset, !interval.began_earlier));
        ClusterHistory {
            events: self.select(events),
            intervals,
            offline_counts: offline,
            range: self.now.map(|end| (self.origin, end)),
        }
    }

    /// Applies the bounds and the selection, and folds what remains.
    fn select(&self, events: Vec<(ClusterEvent, bool)>) -> Vec<ClusterEvent> {
        let selects_partitions = self.options.selection.can_select(Kind::Partition);
        let is_wanted = |(event, is_selected): &(ClusterEvent, bool)| {
            self.options.bounds.overlaps(event.start, event.end)
                && (*is_selected || !event.children.is_empty() || (selects_partitions && !event.effects.is_empty()))
        };
        let mut events: Vec<_> = events.into_iter().filter(is_wanted).map(|(event, _)| event).collect();
        events.sort_by_key(|event| event.start.offset);
        fold(events)
    }

    fn includes(&self, interval: &Interval) -> bool {
        let selection = &self.options.selection;
        let is_selected = match interval.kind {
            IntervalKind::Leader { id, epoch } => selection.selects(&nodes::about_leader(id, epoch)),
            IntervalKind::NoLeader => selection.can_select(Kind::EpochLeader),
            IntervalKind::Broker { id, .. } => self.selects(Id::Broker(id)),
            IntervalKind::Offline { .. } | IntervalKind::OutOfSync { .. } => selection.can_select(Kind::Partition),
            IntervalKind::Unknown => true,
        };
        is_selected && self.options.bounds.overlaps(interval.start, interval.end)
    }

    fn log(&self) -> &Log {
        self.image.log()
    }

    fn selects(&self, id: Id) -> bool {
        self.options.selection.selects(&TopicNames::default().subject(id))
    }

    /// Where a record is. Everything before the history is at its origin.
    fn point(&self, record_ref: RecordRef) -> LogPoint {
        let origin = self.log().origin(record_ref).filter(|origin| !origin.in_snapshot);
        origin.map_or(self.origin, |origin| LogPoint { offset: origin.offset, time: origin.time }.max(self.origin))
    }

    /// Adds an event and returns its index.
    fn push_event(&mut self, kind: ClusterEventKind, record_ref: RecordRef, is_selected: bool) -> usize {
        self.events.push((ClusterEvent::new(kind, self.point(record_ref)), is_selected));
        self.events.len() - 1
    }

    fn event_mut(&mut self, index: usize) -> Option<&mut ClusterEvent> {
        self.events.get_mut(index).map(|(event, _)| event)
    }

    fn set_children(&mut self, index: usize, children: Vec<ClusterEvent>) {
        if let Some(event) = self.event_mut(index) {
            event.children = children;
        }
    }

    /// The latest event, unless it has been returned already.
    fn last_event(&mut self) -> Option<&mut ClusterEvent> {
        self.events.get_mut(self.taken_count..)?.last_mut().map(|(event, _)| event)
    }

    /// Begins an interval and returns its index.
    fn open_interval(&mut self, kind: IntervalKind, start: LogPoint) -> usize {
        self.intervals.push(Interval { kind, start, end: start, began_earlier: self.is_initial_state, ongoing: true });
        self.intervals.len() - 1
    }

    fn close_interval(&mut self, index: usize, end: LogPoint) {
        if let Some(interval) = self.intervals.get_mut(index) {
            (interval.end, interval.ongoing) = (end, false);
        }
    }

    /// Sets how long the state lasted that an event led to.
    fn set_duration(&mut self, index: Option<usize>, end: LogPoint, ongoing: bool) {
        if let Some(event) = index.and_then(|index| self.event_mut(index)) {
            event.duration = Some(Elapsed { ms: end.millis_since(event.start), ongoing });
        }
    }

    /// Reports the missing offsets that lie before `next`.
    fn report_missing(&mut self, next: LogPoint) {
        while let Some(&(first, last)) = self.missing.front().filter(|(first, _)| *first < next.offset) {
            self.missing.pop_front();
            let start = LogPoint { offset: first, ..self.now.unwrap_or(self.origin) };
            let end = LogPoint { offset: last, ..next };
            let mut event = ClusterEvent::new(ClusterEventKind::Missing { first, last }, start);
            event.extend_to(start, end);
            event.duration = Some(Elapsed { ms: end.millis_since(start), ongoing: false });
            self.events.push((event, true));
            let unknown = self.open_interval(IntervalKind::Unknown, start);
            self.close_interval(unknown, end);
        }
    }

    /// Records a change to an object that has no event kind of its own.
    fn object_changed(&mut self, record_ref: RecordRef, change: &Change) {
        if self.is_initial_state {
            return;
        }
        self.attribute_transitions();
        let mut differences = Vec::new();
        diff_change_in_image(change, &self.image, &mut |difference| differences.push(difference));
        for difference in differences {
            // Voters that come and go are controller events.
            if difference.kind() == Kind::Voter && difference.action != Action::Changed {
                continue;
            }
            // The record that defines an ACL or a token names its principal.
            let record = difference
                .after_record
                .or(difference.before_record)
                .and_then(|record_ref| self.image.records().read(record_ref));
            let about = record.map(|record| TopicNames::default().record_subject(&record)).unwrap_or_default();
            let about = Subject { kind: Some(difference.kind()), id: Some(difference.id.clone()), ..about };
            if !self.options.selection.selects(&about) {
                continue;
            }
            let description = describe_change(&difference, &self.image, self.options.reveal);
            let (before, after) = self.values(&difference.fields);
            let update = ObjectUpdate { id: difference.id, action: difference.action, description, before, after };
            self.add_update(update, self.point(record_ref));
        }
    }

    /// Adds an update as an event, or to the topic that is being created with this config.
    fn add_update(&mut self, update: ObjectUpdate, record_ref: LogPoint) {
        let topic = match &update.id {
            Id::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => Some(resource.name.clone()),
            _ => None,
        };
        let event = ClusterEvent::new(ClusterEventKind::Object(Box::new(update)), record_ref);
        let is_creation = |last: &&mut ClusterEvent| {
            matches!(&last.kind, ClusterEventKind::TopicCreated { name, .. } if Some(name) == topic.as_ref())
                && last.end.time == record_ref.time
        };
        match self.last_event().filter(is_creation) {
            Some(creation) => creation.add_child(event),
            None => self.events.push((event, true)),
        }
    }

    /// The old and the new value of a config, quota or feature.
    fn values(&self, fields: &[FieldChange]) -> (Option<Value>, Option<Value>) {
        let field = fields.iter().find(|field| field.name == "value" || field.name == "level");
        let show = |value: &Option<Value>| value.clone().map(|v| if self.options.reveal { v.revealed() } else { v });
        field.map_or((None, None), |field| (show(&field.before), show(&field.after)))
    }

    /// The selected configs that changed along with a broker or a topic, as events.
    fn config_side_effects(&self, record_ref: RecordRef, change: &Change) -> Vec<ClusterEvent> {
        let (mut events, record_ref) = (Vec::new(), self.point(record_ref));
        for_each_change(change, self.image.records(), &mut |ObjectChange { id, before, after, .. }| {
            let (Id::Config(_, key) | Id::StaticConfig(_, key)) = &id else { return };
            let [old, new] = [before, after].map(|part| Some(Object::new(self.log(), id.clone(), part?)));
            let fields = diff_fields(id.kind(), old.as_ref(), new.as_ref());
            if fields.is_empty() || !self.selects(id.clone()) {
                return;
            }
            let action = match (before, after) {
                (None, _) => Action::Added,
                (_, None) => Action::Removed,
                _ => Action::Changed,
            };
            let (before, after) = self.values(&fields);
            let description = super::describe::describe_setting(key, before.as_ref(), after.as_ref());
            let update = ObjectUpdate { id, action, description, before, after };
            events.push(ClusterEvent::new(ClusterEventKind::Object(Box::new(update)), record_ref));
        });
        events
    }
}

fn is_leader(interval: &Interval) -> bool {
    matches!(interval.kind, IntervalKind::Leader { .. })
}

/// Whether a batch has records that are applied on top of the snapshot.
fn is_replayed(batch: &Batch<'_>) -> bool {
    !batch.in_snapshot() && batch.is_applicable() && batch.header().last_offset() >= batch.log().apply_from()
}

fn is_heartbeat(batch: &Batch<'_>) -> bool {
    let first = batch.records().next().and_then(Result::ok).filter(|_| !batch.header().is_control());
    first
        .and_then(|record| Frame::parse(record.value()?).ok())
        .is_some_and(|frame| frame.api_key == NoOpRecord::API_KEY)
}

impl Observer for HistoryRecorder {
    fn event_filter(&self) -> EventFilter {
        EventFilter::Changes
    }

    fn batch(&mut self, batch: &Batch<'_>) {
        if !is_replayed(batch) {
            return;
        }
        let header = batch.header();
        if self.is_initial_state {
            self.begin_leader(batch);
            self.begin_partitions();
            self.is_initial_state = false;
        }
        let now = LogPoint { offset: header.last_offset(), time: header.max_timestamp };
        self.report_missing(LogPoint { offset: header.base_offset, ..now });
        self.has_heartbeat = self.has_heartbeat || is_heartbeat(batch);
        self.previous = self.now.replace(now);
        if self.partitions.has_expired_transitions(now) {
            self.attribute_transitions();
        }
    }

    fn new_partitions(&mut self, topic: Uuid, partitions: &[Partition]) {
        self.partitions_created(topic, partitions);
    }

    #[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
    fn change(&mut self, record_ref: RecordRef, change: &Change) {
        match change {
            Change::Partition { topic, before: Some(before), after } => self.partition_changed(*topic, before, after),
            Change::Partition { topic, after, .. } => self.partitions_created(*topic, std::slice::from_ref(after)),
            Change::Topic { after, .. } => after.iter().for_each(|topic| self.topic_created(record_ref, topic)),
            Change::TopicRemoved { before, .. } => self.topic_deleted(record_ref, before, change),
            Change::Broker { id, before, after } => {
                self.broker_changed(record_ref, *id, before.as_deref(), after.as_deref());
                if let (Some(before), Some(after)) = (before, after) {
                    self.static_configs_changed(before, after, change);
                }
            }
            Change::Controller { id, before, after } => {
                self.controller_changed(record_ref, *id, before.as_deref(), after.as_deref());
            }
            Change::Leader { after, .. } => self.leader_changed(after),
            Change::Voters { after, .. } => {
                self.voters_changed(record_ref, after.voters.iter().map(|voter| voter.id).collect());
                self.nodes.has_dynamic_quorum = true;
                self.object_changed(record_ref, change);
            }
            // Every cluster that was born on KRaft records that it is not migrating.
            Change::Migration { before: None, after: (0, _) } => {}
            Change::Feature { .. }
            | Change::KraftVersion { .. }
            | Change::Config { .. }
            | Change::Quota { .. }
            | Change::Record { .. }
            | Change::Migration { .. } => self.object_changed(record_ref, change),
            // Producer id allocation is routine, and mirrors are a draft feature.
            Change::None | Change::ElrCleared { .. } | Change::Mirror { .. } | Change::ProducerIds { .. } => {}
        }
    }
}
