//! Turns the changes of a replay into the events and intervals of a [`ClusterHistory`].

mod nodes;
mod partitions;

use super::cluster::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use super::cluster_event::{ClusterEvent, ClusterEventKind, Lasted, ObjectUpdate, Point};
use super::fold::fold;
use super::notes::missing_offsets;
use crate::diff::{Action, differences_in, sentence};
use crate::ids::{Offset, Timestamp, Uuid};
use crate::image::{Change, Hears, Image, Observer, Partition};
use crate::kafka::codes::ConfigResourceType;
use crate::log::{Batch, Log};
use crate::model::{About, FieldChange, Id, Kind, Object, ObjectChange, TopicNames, Value, changes, compare};
use crate::record::{Frame, NoOpRecord};
use crate::source::RecordRef;
use nodes::Nodes;
use partitions::Partitions;
use std::collections::VecDeque;
use std::sync::Arc;

/// An [`Observer`] that records the history of a cluster. [`ClusterHistory::read`] is the short way to use it.
#[derive(Debug)]
pub struct Recorder {
    /// An empty image, through which records are read.
    image: Image,
    options: HistoryOptions,
    /// Each event, and whether its object is selected.
    events: Vec<(ClusterEvent, bool)>,
    /// How many events [`Self::take_new_events`] has returned.
    taken: usize,
    intervals: Vec<Interval>,
    /// Where the history begins.
    origin: Point,
    /// The last record of the current batch and of the one before. `None` until the log begins.
    now: Option<Point>,
    previous: Option<Point>,
    /// Whether the current batch describes the state before the history: a snapshot, or the log that it covers.
    in_base: bool,
    /// Whether the leaders write NoOp records when idle, so that silence means that there is no leader.
    has_heartbeat: bool,
    /// The ranges of missing offsets that are still ahead.
    missing: VecDeque<(Offset, Offset)>,
    nodes: Nodes,
    partitions: Partitions,
}

impl Recorder {
    /// Creates an observer for a pass over `log`.
    pub fn new(log: &Arc<Log>, options: HistoryOptions) -> Self {
        let first = log.batches().find(|batch| is_replayed(batch)).map(|batch| batch.header().max_timestamp);
        let time = first.or_else(|| log.checkpoint()?.header_time()).unwrap_or(Timestamp(-1));
        Self {
            image: Image::empty(Arc::clone(log)),
            options,
            events: Vec::new(),
            taken: 0,
            intervals: Vec::new(),
            origin: Point { offset: log.apply_from(), time },
            now: None,
            previous: None,
            in_base: true,
            has_heartbeat: false,
            missing: missing_offsets(log).map(|(first, last, _)| (first, last)).collect(),
            nodes: Nodes::default(),
            partitions: Partitions::default(),
        }
    }

    /// Continues with the same log after it has grown.
    pub fn continue_with(&mut self, log: &Arc<Log>) {
        self.image = Image::empty(Arc::clone(log));
    }

    /// Returns the events since the last call. What has not ended yet has no duration.
    pub fn take_new_events(&mut self) -> Vec<ClusterEvent> {
        self.attribute_moves();
        let new = self.events.iter().skip(self.taken).cloned().collect();
        self.taken = self.events.len();
        self.select(new)
    }

    /// Ends everything that is still going on at the last record, and returns the history.
    pub fn finish(mut self) -> ClusterHistory {
        self.attribute_moves();
        let end = self.now.unwrap_or(self.origin);
        self.report_missing(Point { offset: Offset(i64::MAX), ..end });
        for interval in self.intervals.iter_mut().filter(|interval| interval.ongoing) {
            interval.end = end;
        }
        self.finish_nodes(end);
        let offline = self.finish_partitions(end);
        let (events, mut intervals) = (std::mem::take(&mut self.events), std::mem::take(&mut self.intervals));
        // Leaders that the snapshot has outlived are not part of this history.
        intervals.retain(|one| (one.ongoing || one.end != self.origin || !is_leader(one)) && self.includes(one));
        intervals.sort_by_key(|interval| (interval.start.offset, !interval.began_earlier));
        ClusterHistory {
            events: self.select(events),
            intervals,
            offline,
            range: self.now.map(|end| (self.origin, end)),
        }
    }

    /// Applies the bounds and the selection, and folds what remains.
    fn select(&self, events: Vec<(ClusterEvent, bool)>) -> Vec<ClusterEvent> {
        let selects_partitions = self.options.selection.can_select(Kind::Partition);
        let is_wanted = |(event, is_selected): &(ClusterEvent, bool)| {
            self.options.bounds.overlap(event.start, event.end)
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
        is_selected && self.options.bounds.overlap(interval.start, interval.end)
    }

    fn log(&self) -> &Log {
        self.image.log()
    }

    fn selects(&self, id: Id) -> bool {
        self.options.selection.selects(&TopicNames::default().about(id))
    }

    /// Where a record is. Everything before the history is at its origin.
    fn point(&self, at: RecordRef) -> Point {
        let origin = self.log().origin(at).filter(|origin| !origin.in_checkpoint);
        origin.map_or(self.origin, |origin| Point { offset: origin.offset, time: origin.time }.max(self.origin))
    }

    /// Adds an event and returns its index.
    fn push(&mut self, kind: ClusterEventKind, at: RecordRef, is_selected: bool) -> usize {
        self.events.push((ClusterEvent::new(kind, self.point(at)), is_selected));
        self.events.len() - 1
    }

    fn event(&mut self, index: usize) -> Option<&mut ClusterEvent> {
        self.events.get_mut(index).map(|(event, _)| event)
    }

    fn set_children(&mut self, index: usize, children: Vec<ClusterEvent>) {
        if let Some(event) = self.event(index) {
            event.children = children;
        }
    }

    /// The latest event, unless it has been returned already.
    fn last_event(&mut self) -> Option<&mut ClusterEvent> {
        self.events.get_mut(self.taken..)?.last_mut().map(|(event, _)| event)
    }

    /// Begins an interval and returns its index.
    fn open(&mut self, kind: IntervalKind, start: Point) -> usize {
        self.intervals.push(Interval { kind, start, end: start, began_earlier: self.in_base, ongoing: true });
        self.intervals.len() - 1
    }

    fn close(&mut self, index: usize, end: Point) {
        if let Some(interval) = self.intervals.get_mut(index) {
            (interval.end, interval.ongoing) = (end, false);
        }
    }

    /// Sets how long the state lasted that an event led to.
    fn set_lasted(&mut self, index: Option<usize>, end: Point, ongoing: bool) {
        if let Some(event) = index.and_then(|index| self.event(index)) {
            event.lasted = Some(Lasted { ms: end.since(event.start), ongoing });
        }
    }

    /// Reports the missing offsets that lie before `next`.
    fn report_missing(&mut self, next: Point) {
        while let Some(&(first, last)) = self.missing.front().filter(|(first, _)| *first < next.offset) {
            self.missing.pop_front();
            let start = Point { offset: first, ..self.now.unwrap_or(self.origin) };
            let end = Point { offset: last, ..next };
            let mut event = ClusterEvent::new(ClusterEventKind::Missing { first, last }, start);
            event.cover(start, end);
            event.lasted = Some(Lasted { ms: end.since(start), ongoing: false });
            self.events.push((event, true));
            let unknown = self.open(IntervalKind::Unknown, start);
            self.close(unknown, end);
        }
    }

    /// Records a change to an object that has no event kind of its own.
    fn object_changed(&mut self, at: RecordRef, change: &Change) {
        if self.in_base {
            return;
        }
        self.attribute_moves();
        let mut differences = Vec::new();
        differences_in(change, &self.image, &mut |difference| differences.push(difference));
        for difference in differences {
            // Voters that come and go are controller events.
            if difference.kind() == Kind::Voter && difference.action != Action::Changed {
                continue;
            }
            // The record that defines an ACL or a token names its principal.
            let record = difference.after.or(difference.before).and_then(|at| self.image.records().read(at));
            let about = record.map(|record| TopicNames::default().of_record(&record)).unwrap_or_default();
            let about = About { kind: Some(difference.kind()), id: Some(difference.id.clone()), ..about };
            if !self.options.selection.selects(&about) {
                continue;
            }
            let description = sentence(&difference, &self.image, self.options.reveal);
            let (before, after) = self.values(&difference.fields);
            let update = ObjectUpdate { id: difference.id, action: difference.action, description, before, after };
            self.add_update(update, self.point(at));
        }
    }

    /// Adds an update as an event, or to the topic that is being created with this config.
    fn add_update(&mut self, update: ObjectUpdate, at: Point) {
        let topic = match &update.id {
            Id::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => Some(resource.name.clone()),
            _ => None,
        };
        let event = ClusterEvent::new(ClusterEventKind::Object(Box::new(update)), at);
        let is_creation = |last: &&mut ClusterEvent| {
            matches!(&last.kind, ClusterEventKind::TopicCreated { name, .. } if Some(name) == topic.as_ref())
                && last.end.time == at.time
        };
        match self.last_event().filter(is_creation) {
            Some(creation) => creation.adopt(event),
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
    fn config_side_effects(&self, at: RecordRef, change: &Change) -> Vec<ClusterEvent> {
        let (mut events, at) = (Vec::new(), self.point(at));
        changes(change, self.image.records(), &mut |ObjectChange { id, before, after, .. }| {
            let (Id::Config(_, key) | Id::StaticConfig(_, key)) = &id else { return };
            let [old, new] = [before, after].map(|part| Some(Object::new(self.log(), id.clone(), part?)));
            let fields = compare(id.kind(), old.as_ref(), new.as_ref());
            if fields.is_empty() || !self.selects(id.clone()) {
                return;
            }
            let action = match (before, after) {
                (None, _) => Action::Added,
                (_, None) => Action::Removed,
                _ => Action::Changed,
            };
            let (before, after) = self.values(&fields);
            let description = super::describe::setting(key, before.as_ref(), after.as_ref());
            let update = ObjectUpdate { id, action, description, before, after };
            events.push(ClusterEvent::new(ClusterEventKind::Object(Box::new(update)), at));
        });
        events
    }
}

fn is_leader(interval: &Interval) -> bool {
    matches!(interval.kind, IntervalKind::Leader { .. })
}

/// Whether a batch has records that are applied on top of the snapshot.
fn is_replayed(batch: &Batch<'_>) -> bool {
    !batch.in_checkpoint() && batch.counts() && batch.header().last_offset() >= batch.log().apply_from()
}

fn is_heartbeat(batch: &Batch<'_>) -> bool {
    let first = batch.records().next().and_then(Result::ok).filter(|_| !batch.header().is_control());
    first
        .and_then(|record| Frame::parse(record.value()?).ok())
        .is_some_and(|frame| frame.api_key == NoOpRecord::API_KEY)
}

impl Observer for Recorder {
    fn hears(&self) -> Hears {
        Hears::Changes
    }

    fn batch(&mut self, batch: &Batch<'_>) {
        if !is_replayed(batch) {
            return;
        }
        let header = batch.header();
        if self.in_base {
            self.begin_leader(batch);
            self.begin_partitions();
            self.in_base = false;
        }
        let now = Point { offset: header.last_offset(), time: header.max_timestamp };
        self.report_missing(Point { offset: header.base_offset, ..now });
        self.has_heartbeat = self.has_heartbeat || is_heartbeat(batch);
        self.previous = self.now.replace(now);
        if self.partitions.has_moves_without_cause(now) {
            self.attribute_moves();
        }
    }

    fn new_partitions(&mut self, topic: Uuid, partitions: &[Partition]) {
        self.partitions_created(topic, partitions);
    }

    #[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
    fn change(&mut self, at: RecordRef, change: &Change) {
        match change {
            Change::Partition { topic, before: Some(before), after } => self.partition_changed(*topic, before, after),
            Change::Partition { topic, after, .. } => self.partitions_created(*topic, std::slice::from_ref(after)),
            Change::Topic { after, .. } => after.iter().for_each(|topic| self.topic_created(at, topic)),
            Change::TopicRemoved { before, .. } => self.topic_deleted(at, before, change),
            Change::Broker { id, before, after } => {
                self.broker_changed(at, *id, before.as_deref(), after.as_deref());
                if let (Some(before), Some(after)) = (before, after) {
                    self.static_configs_changed(before, after, change);
                }
            }
            Change::Controller { id, before, after } => {
                self.controller_changed(at, *id, before.as_deref(), after.as_deref());
            }
            Change::Leader { after, .. } => self.leader_changed(after),
            Change::Voters { after, .. } => {
                self.voters_changed(at, after.voters.iter().map(|voter| voter.id).collect());
                self.nodes.has_dynamic_quorum = true;
                self.object_changed(at, change);
            }
            // Every cluster that was born on KRaft records that it is not migrating.
            Change::Migration { before: None, after: (0, _) } => {}
            Change::Feature { .. }
            | Change::KraftVersion { .. }
            | Change::Config { .. }
            | Change::Quota { .. }
            | Change::Record { .. }
            | Change::Migration { .. } => self.object_changed(at, change),
            // Producer id allocation is routine, and mirrors are a draft feature.
            Change::None | Change::ElrCleared { .. } | Change::Mirror { .. } | Change::ProducerIds { .. } => {}
        }
    }
}
