//! Turns the changes of a replay into the events and intervals of a [`ClusterHistory`].

mod nodes;
mod partitions;

use super::cluster::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use super::cluster_event::{ClusterEvent, ClusterEventKind, Elapsed, LogPoint, ObjectUpdate, TopicChange};
use super::fold::fold;
use super::log_events::missing_offsets;
use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::diff::{Action, Difference, describe_change, describe_setting, diff_change};
use crate::image::{Change, EventFilter, Image, Observer, Partition, Pass, Progress};
use crate::kafka::codes::ConfigResourceType;
use crate::log::{BaseSnapshot, Batch, Log};
use crate::model::{Id, Kind, Subject, TopicNames, Value};
use crate::record::{Frame, NoOpRecord};
use crate::source::RecordRef;
use nodes::NodeTracker;
use partitions::PartitionTracker;
use std::collections::VecDeque;
use std::sync::Arc;

impl ClusterHistory {
    /// Replays `log`. Open it with [`BaseSnapshot::History`] for the longest history. Returns `None` if canceled.
    pub fn replay(log: &Arc<Log>, options: &HistoryOptions, progress: &dyn Progress) -> Option<Self> {
        let mut pass = Pass::new(log, HistoryRecorder::new(log, options.clone()));
        pass.read_with_progress(0..log.batch_count(), progress).then(|| pass.finish_with_observer().1.finish())
    }

    /// Replays the longest history that the files of `log` have, up to where `log` ends. Returns `None` if canceled.
    pub(crate) fn replay_longest(log: &Arc<Log>, options: &HistoryOptions, progress: &dyn Progress) -> Option<Self> {
        // A running node may have written more since `log` was opened.
        let until = log.until().or(log.end().map(|end| end.plus(-1)));
        let longest = log.has_older_history().then(|| log.reopen(until, BaseSnapshot::History).ok()).flatten();
        let log = longest.map_or_else(|| Arc::clone(log), Arc::new);
        if log.segments().is_empty() { Some(Self::default()) } else { Self::replay(&log, options, progress) }
    }
}

/// Reads the longest history of the directory of `log` and returns `ClusterHistory::last_healthy_offset`. Also `None` if it
/// is canceled, or the files can no longer be read.
pub fn find_last_healthy(log: &Log, progress: &dyn Progress) -> Option<Offset> {
    let log = Arc::new(log.reopen(log.until(), BaseSnapshot::History).ok()?);
    ClusterHistory::replay(&log, &HistoryOptions::default(), progress)?.last_healthy_offset(&log)
}

/// An [`Observer`] that records the history of a cluster. [`ClusterHistory::replay`] is the short way to use it.
#[derive(Debug)]
pub(crate) struct HistoryRecorder {
    /// An empty image, through which records are read.
    image: Image,
    options: HistoryOptions,
    events: Vec<ClusterEvent>,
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
        let new = self.events[self.taken_count..].to_vec();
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
        let offline_counts = self.finish_partitions(end);
        let (events, mut intervals) = (std::mem::take(&mut self.events), std::mem::take(&mut self.intervals));
        // Leaders that the snapshot has outlived are not part of this history.
        let is_outlived =
            |one: &Interval| matches!(one.kind, IntervalKind::Leader { .. }) && !one.ongoing && one.end == self.origin;
        intervals.retain(|interval| !is_outlived(interval) && self.includes(interval));
        intervals.sort_by_key(|interval| (interval.start.offset, !interval.began_earlier));
        let range = self.now.map(|end| (self.origin, end));
        ClusterHistory { events: self.select(events), intervals, offline_counts, range }
    }

    /// Applies the bounds and the selection, and folds what remains.
    fn select(&self, mut events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
        let selects_partitions = self.options.selection.can_select(Kind::Partition);
        events.retain(|event| {
            self.options.bounds.overlaps(event.start, event.end)
                && (event.is_selected
                    || !event.children.is_empty()
                    || (selects_partitions && !event.effects.is_empty()))
        });
        events.sort_by_key(|event| event.start.offset);
        fold(events)
    }

    fn includes(&self, interval: &Interval) -> bool {
        let selection = &self.options.selection;
        let is_selected = match interval.kind {
            IntervalKind::Leader { id, epoch } => selection.selects(&nodes::leader_subject(id, epoch)),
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
        self.events.push(ClusterEvent { is_selected, ..ClusterEvent::new(kind, self.point(record_ref)) });
        self.events.len() - 1
    }

    /// Where an event begins, or the history if there is none.
    fn start_of(&self, event: Option<usize>) -> LogPoint {
        event.map_or(self.origin, |index| self.events[index].start)
    }

    /// The latest event, unless it has been returned already.
    fn last_event(&mut self) -> Option<&mut ClusterEvent> {
        self.events[self.taken_count..].last_mut()
    }

    /// Begins an interval and returns its index.
    fn open_interval(&mut self, kind: IntervalKind, start: LogPoint) -> usize {
        self.intervals.push(Interval { kind, start, end: start, began_earlier: self.is_initial_state, ongoing: true });
        self.intervals.len() - 1
    }

    fn close_interval(&mut self, index: usize, end: LogPoint) {
        (self.intervals[index].end, self.intervals[index].ongoing) = (end, false);
    }

    /// Sets how long the state lasted that an event led to.
    fn set_duration(&mut self, index: Option<usize>, end: LogPoint, ongoing: bool) {
        if let Some(event) = index.map(|index| &mut self.events[index]) {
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
            self.events.push(event);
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
        for event in self.object_events(record_ref, change, false) {
            let topic = event.update().and_then(|update| match &update.id {
                Id::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => Some(&resource.name),
                _ => None,
            });
            // The initial configs of a topic are part of its creation.
            let is_creation = |last: &&mut ClusterEvent| {
                matches!(&last.kind, ClusterEventKind::Topic { change: TopicChange::Created, name, .. } if Some(name) == topic)
                    && last.end.time == event.start.time
            };
            match self.last_event().filter(is_creation) {
                Some(creation) => creation.add_child(event),
                None => self.events.push(event),
            }
        }
    }

    /// The selected objects that a record changed, as events: either its own, or the configs that changed along with
    /// a broker or a topic.
    fn object_events(&self, record_ref: RecordRef, change: &Change, side_effects: bool) -> Vec<ClusterEvent> {
        let mut events = Vec::new();
        diff_change(change, &self.image, &mut |difference, is_side_effect| {
            // Voters that come and go are controller events.
            let has_own_kind = difference.kind() == Kind::Voter && difference.action != Action::Changed;
            if is_side_effect == side_effects && !has_own_kind && self.selects_difference(&difference) {
                let update = Box::new(self.object_update(difference, is_side_effect));
                events.push(ClusterEvent::new(ClusterEventKind::Object(update), self.point(record_ref)));
            }
        });
        events
    }

    fn selects_difference(&self, difference: &Difference) -> bool {
        // The record that defines an ACL or a token names its principal.
        let record = difference.after_record.or(difference.before_record);
        let record = record.and_then(|record| self.image.records().read(record));
        let subject = record.map(|record| TopicNames::default().record_subject(&record)).unwrap_or_default();
        let (kind, id) = (Some(difference.kind()), Some(difference.id.clone()));
        self.options.selection.selects(&Subject { kind, id, ..subject })
    }

    fn object_update(&self, difference: Difference, is_side_effect: bool) -> ObjectUpdate {
        let reveal = self.options.reveal;
        let values = difference.values(if difference.kind() == Kind::Feature { "level" } else { "value" });
        let [before, after] =
            values.map(|value| if reveal { value.cloned().map(Value::revealed) } else { value.cloned() });
        let description = match &difference.id {
            // The parent event names the broker or the topic.
            Id::Config(_, key) | Id::StaticConfig(_, key) if is_side_effect => {
                describe_setting(key, before.as_ref(), after.as_ref())
            }
            _ => describe_change(&difference, &self.image, reveal),
        };
        ObjectUpdate { id: difference.id, action: difference.action, description, before, after }
    }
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
