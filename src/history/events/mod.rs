//! Turns the changes of a replay into the events and intervals of a [`ClusterHistory`].

pub(crate) mod describe;
pub(super) mod effects;
pub(crate) mod event;
pub(crate) mod fold;
mod gaps;
pub(super) mod index;
mod isr_absences;
pub(super) mod node_changes;
mod nodes;
mod partitions;
mod reassignments;
mod refused_writes;
pub(super) mod select;
pub(super) mod unseen;

use super::cluster::event_finder::EventFinder;
use super::cluster::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use super::log_events::missing_offset_ranges;
use super::{BrokerPhase, Coverage, Elapsed, EventSubject, Stretch};
use crate::base::ids::{Epoch, Offset, Timestamp, Uuid};
use crate::base::problem::Defect;
use crate::diff::{
    Action, Difference, describe_as_sentence, describe_migrated, describe_setting_change,
    for_each_record_diff,
};
use crate::history::HistoryBounds;
use crate::history::cluster::replay::RecorderSettings;
use crate::history::events::event::{
    ClusterEvent, ClusterEventKind, ObjectUpdate, PointInTime, TopicChange, reserve_event,
};
use crate::history::events::fold::fold_and_select;
use crate::image::{Change, EventFilter, Image, Observer, PartialChange, Partition, Resumable};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::codes::ZkMigrationState;
use crate::log::{Batch, BridgedGap, Log};
use crate::model::availability::DirectoryHistory;
use crate::model::{Id, Kind, ObjectKey, Value};
use crate::source::RecordRef;
use effects::possible_refusals::PossibleRefusalTracker;
use gaps::silences::{SilenceTracker, is_no_op_batch};
use index::IndexEntries;
use index::focus::Focus;
use isr_absences::IsrAbsences;
use nodes::NodeTracker;
use partitions::PartitionTracker;
use reassignments::ReassignmentTracker;
use refused_writes::RefusalTracker;
use std::cell::Cell;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use unseen::UnseenPartitions;

/// An [`Observer`] that records the history of a cluster. [`ClusterHistory::replay`] is the short
/// way to use it.
#[derive(Clone, Debug)]
pub(crate) struct HistoryRecorder {
    /// An empty image, through which records are read.
    empty_image: Image,
    options: HistoryOptions,
    events: Vec<ClusterEvent>,
    /// How many events [`Self::take_new_events`] has returned.
    emitted_event_count: usize,
    intervals: Vec<Interval>,
    /// Where the history begins.
    history_start: PointInTime,
    /// Where it last began, or resumed after a gap with a state that is only partly known.
    stretch_start: PointInTime,
    /// The last record of the current batch and of the one before. `None` until the log begins.
    current_batch_end: Option<PointInTime>,
    previous_batch_end: Option<PointInTime>,
    /// Whether the current batch describes the state before the history: a snapshot, or the log
    /// that it covers.
    is_loading_initial_state: bool,
    /// Whether the leaders write NoOp records when idle, so that silence means that there is no
    /// leader.
    has_seen_no_op: bool,
    /// The ranges of missing offsets that are still ahead.
    upcoming_offset_gaps: VecDeque<(Offset, Offset)>,
    /// Empty if the log has no gaps.
    stretches: Vec<Stretch>,
    silences: SilenceTracker,
    nodes: NodeTracker,
    partitions: PartitionTracker,
    reassignments: ReassignmentTracker,
    refusals: RefusalTracker,
    possible_refusals: PossibleRefusalTracker,
    isr_absences: IsrAbsences,
    directories: DirectoryHistory,
    /// Whether records may be about objects that the image does not have.
    lacks_earlier_records: bool,
    /// Whether the state so far is only partly known.
    has_unknowns: bool,
    /// The last record that set an object whose earlier value is unknown.
    first_record_of_object: Option<RecordRef>,
    unseen_partitions: UnseenPartitions,
    /// The selected names that a known topic has had so far.
    taken_topic_names: BTreeSet<Arc<str>>,
    unread_snapshot_batches: usize,
    /// `None` unless an index is being built.
    index_entries: Option<IndexEntries>,
    /// Set if that index is only for a few objects.
    focus: Option<Focus>,
    /// Each record is asked for several times in a row, and finding it takes a search.
    last_located: Cell<Option<(RecordRef, RecordPlace)>>,
}

/// What a history needs of the origin of a record.
#[derive(Clone, Copy, Debug, Default)]
struct RecordPlace {
    /// `None` in a snapshot.
    point: Option<PointInTime>,
    is_migrated: bool,
}

impl HistoryRecorder {
    /// Creates an observer for a pass over `log`.
    pub(crate) fn new(log: &Arc<Log>, options: HistoryOptions) -> Self {
        let first = log.folded_batches().find(|batch| !batch.in_snapshot() && batch.is_applied());
        let first = first.filter(|it| !it.is_inferred()).map(|batch| batch.header.max_timestamp);
        let time = first.or_else(|| log.snapshot()?.last_contained_time).unwrap_or(Timestamp(-1));
        let refusals = RefusalTracker::new(&options.server_properties, log.assumed_configs());
        let history_start = PointInTime { offset: log.first_applied_offset(), time };
        Self {
            empty_image: Image::empty(Arc::clone(log)),
            options,
            events: Vec::new(),
            emitted_event_count: 0,
            intervals: Vec::new(),
            history_start,
            stretch_start: history_start,
            current_batch_end: None,
            previous_batch_end: None,
            is_loading_initial_state: true,
            has_seen_no_op: false,
            upcoming_offset_gaps: missing_offset_ranges(log)
                .map(|(first, last, _)| (first, last))
                .collect(),
            stretches: gaps::find_stretches(log),
            silences: SilenceTracker::default(),
            nodes: NodeTracker::default(),
            partitions: PartitionTracker::default(),
            reassignments: ReassignmentTracker::default(),
            refusals,
            possible_refusals: PossibleRefusalTracker::default(),
            isr_absences: IsrAbsences::default(),
            directories: DirectoryHistory::default(),
            lacks_earlier_records: unseen::lacks_earlier_records(log),
            has_unknowns: false,
            first_record_of_object: None,
            unseen_partitions: UnseenPartitions::default(),
            taken_topic_names: BTreeSet::new(),
            unread_snapshot_batches: log.snapshot().map_or(0, |file| file.batch_indexes.len()),
            index_entries: None,
            focus: None,
            last_located: Cell::new(None),
        }
    }

    /// Continues with the same log after it has grown.
    pub(crate) fn extend_log(&mut self, log: &Arc<Log>) {
        self.empty_image = Image::empty(Arc::clone(log));
        self.last_located.set(None);
    }

    /// Returns the events since the last call. What has not ended yet has no duration.
    pub(crate) fn take_new_events(&mut self) -> Vec<ClusterEvent> {
        self.flush_transitions();
        self.add_refusals_to_events(None);
        self.complete_durations();
        let new = self.events[self.emitted_event_count..].to_vec();
        self.emitted_event_count = self.events.len();
        self.select_and_fold(new)
    }

    /// Ends everything that is still going on at the last record, and returns the history.
    pub(crate) fn finish(mut self) -> ClusterHistory {
        let offline_counts = self.end_what_is_ongoing();
        let coverage = Coverage::of_log(self.log());
        self.into_history(offline_counts, coverage)
    }

    /// Returns the number of offline partitions over time.
    fn end_what_is_ongoing(&mut self) -> Vec<(PointInTime, u64)> {
        self.flush_transitions();
        self.finish_reassignments();
        let end = self.current_batch_end.unwrap_or(self.history_start);
        self.emit_missing_offsets(PointInTime { offset: Offset(i64::MAX), ..end });
        for interval in self.intervals.iter_mut().filter(|interval| interval.is_ongoing) {
            interval.end = end;
        }
        self.add_refusals_to_events(Some(end));
        self.finish_isr_absences(end);
        self.finish_nodes(end);
        let offline_counts = self.finish_offline_counts(end);
        self.complete_durations();
        self.split_intervals_at_gaps();
        offline_counts
    }

    /// Marks the lower bounds in the events that have not been returned yet.
    fn complete_durations(&mut self) {
        let log = self.empty_image.log();
        let events = &mut self.events[self.emitted_event_count..];
        for event in events.iter_mut() {
            if event.is_crash() || log.gap_ending_at(event.start.offset).is_some() {
                event.mark_as_recorded_late();
            }
        }
        self.add_durations_to_shared_outages();
    }

    fn into_history(
        mut self,
        offline_counts: Vec<(PointInTime, u64)>,
        mut coverage: Coverage,
    ) -> ClusterHistory {
        coverage.unknown_health = self.periods_of_unknown_health();
        coverage.possible_refusals = self.take_possible_refusals();
        self.mark_late_starts();
        let mut events = std::mem::take(&mut self.events);
        events.retain(|event| !event.is_placeholder());
        let events = self.select_and_fold(events);
        let mut intervals = std::mem::take(&mut self.intervals);
        // Leaders that the snapshot has outlived are not part of this history.
        let ended_before_history = |one: &Interval| {
            matches!(one.kind, IntervalKind::QuorumLeader { .. })
                && !one.is_ongoing
                && one.end == self.history_start
        };
        intervals
            .retain(|interval| !ended_before_history(interval) && self.selects_interval(interval));
        intervals.sort_by_key(|interval| (interval.start.offset, !interval.began_before_log));
        let replayed_range = self.current_batch_end.map(|end| (self.history_start, end));
        let mut history =
            ClusterHistory { events, intervals, offline_counts, replayed_range, coverage };
        if self.options.includes_former_logs {
            history.add_unreached_records(self.log(), &self.options);
        }
        self.add_server_properties_changes(&mut history);
        if self.options.includes_former_logs {
            self.prepend_former_log(&mut history);
        }
        history
    }

    /// What began with a failure that was recorded late may be as old as that failure.
    fn mark_late_starts(&mut self) {
        let finder = EventFinder::new(&self.events);
        for interval in &mut self.intervals {
            if interval.began_before_log || interval.severity().is_none() {
                continue;
            }
            let Some(index) = finder.find(interval.start.offset) else { continue };

            let cause = &self.events[index];
            if cause.follows_silence {
                interval.not_before = cause.not_before;
            }
            interval.follows_crash = cause.is_crash() && interval.is_partition_problem();
            if matches!(interval.kind, IntervalKind::Broker { state: BrokerPhase::Down, .. }) {
                interval.may_be_clean_stop = cause.may_be_clean_stop;
            }
        }
    }

    /// Folds the events, and applies the bounds and the selection.
    fn select_and_fold(&self, mut events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
        let selects_partitions = self.options.selection.can_select(Kind::Partition);
        if self.asks_for_partitions() {
            select::select_returns(&mut events);
        }
        let is_selected = |event: &ClusterEvent| {
            let gap = self.log().gap_ending_at(event.start.offset);
            let bounds = self.options.bounds;
            (bounds.overlaps(event.start, event.end)
                || gap.is_some_and(|it| bounds.overlaps_gap(it)))
                && (event.is_object_selected
                    || event.is_uncertain
                    || !event.children.is_empty()
                    || (selects_partitions && !event.effects.is_empty()))
        };
        events.sort_by_key(|event| event.start.offset);
        let mut events = fold_and_select(events, &is_selected);
        self.mark_inferred(&mut events);
        if events.iter().any(|event| event.kind == ClusterEventKind::RollingRestart) {
            fold::overlap::mark_overlaps(&mut events, &self.intervals);
        }
        events
    }

    fn mark_inferred(&self, events: &mut [ClusterEvent]) {
        for event in events {
            if let Some(gap) = self.log().gap_ending_at(event.start.offset) {
                event.not_before = Some(gap.from);
            }
            self.mark_inferred(&mut event.children);
        }
    }

    /// Begins the changes that are inferred for a gap between two copies.
    fn cross_gap(&mut self, gap: BridgedGap, epoch: Epoch) {
        self.flush_transitions();
        let start = PointInTime { offset: gap.first_offset, time: gap.from };
        let end = PointInTime { offset: gap.last_offset, time: gap.to };
        let unknown = self.open_interval(IntervalKind::ClusterStateUnknown, start);
        self.close_interval(unknown, end);
        self.end_leadership_in_gap(epoch, start, end);
    }

    fn log(&self) -> &Log {
        self.empty_image.log()
    }

    /// Where a record is. Everything before the history or its resumption is at that point.
    fn log_point_of(&self, record_ref: RecordRef) -> PointInTime {
        let point = self.locate(record_ref).point;
        point.map_or(self.stretch_start, |point| point.max(self.history_start))
    }

    fn is_migrated(&self, record_ref: RecordRef) -> bool {
        self.locate(record_ref).is_migrated
    }

    fn locate(&self, record_ref: RecordRef) -> RecordPlace {
        if let Some((last, place)) = self.last_located.get()
            && last == record_ref
        {
            return place;
        }

        let origin = self.log().origin(record_ref).filter(|origin| !origin.in_snapshot);
        let place = origin.map_or_else(RecordPlace::default, |origin| RecordPlace {
            point: Some(PointInTime { offset: origin.offset, time: origin.time }),
            is_migrated: origin.is_migrated,
        });
        self.last_located.set(Some((record_ref, place)));
        place
    }

    /// Adds an event and returns its index.
    fn push_event(&mut self, kind: ClusterEventKind, record_ref: RecordRef) -> usize {
        self.add_event(ClusterEvent {
            is_object_selected: self.selects_event(&kind),
            ..ClusterEvent::new(kind, self.log_point_of(record_ref))
        })
    }

    fn add_event(&mut self, event: ClusterEvent) -> usize {
        self.drop_last_event_if_outside_focus();
        self.events.push(event);
        self.events.len() - 1
    }

    /// Where an event begins, or the current stretch if there is none.
    fn event_start(&self, event: Option<usize>) -> PointInTime {
        event.map_or(self.stretch_start, |index| self.events[index].start)
    }

    /// The latest event, unless it has been returned already.
    fn last_unemitted_event(&mut self) -> Option<&mut ClusterEvent> {
        self.events[self.emitted_event_count..].last_mut()
    }

    /// Begins an interval and returns its index.
    fn open_interval(&mut self, kind: IntervalKind, start: PointInTime) -> usize {
        // The time without records begins where the state before it ends.
        let gap = match kind {
            IntervalKind::ClusterStateUnknown => None,
            _ => self.log().gap_ending_at(start.offset),
        };
        // Records show each partition that joins one of the other kinds later.
        let counts_earlier_state =
            self.is_loading_initial_state || matches!(kind, IntervalKind::UnderReplicated { .. });
        let is_partly_known = self.lacks_earlier_records || self.has_unknowns;
        self.intervals.push(Interval {
            kind,
            start,
            end: start,
            not_before: gap.map(|gap| gap.from),
            follows_crash: false,
            may_be_clean_stop: false,
            began_before_log: self.is_loading_initial_state,
            may_miss_partitions: counts_earlier_state && is_partly_known,
            is_ongoing: true,
            ends_at_gap: false,
        });
        self.intervals.len() - 1
    }

    fn close_interval(&mut self, index: usize, end: PointInTime) {
        self.intervals[index].end = end;
        self.intervals[index].is_ongoing = false;
    }

    /// Sets how long the state lasted that an event led to.
    fn set_duration(&mut self, index: Option<usize>, end: PointInTime, is_ongoing: bool) {
        if let Some(index) = index {
            let elapsed = self.elapsed(self.events[index].start, end, is_ongoing);
            self.events[index].duration = Some(elapsed);
        }
    }

    /// Reports the missing offsets that lie before `next`.
    fn emit_missing_offsets(&mut self, next: PointInTime) {
        while let Some(&(first, last)) =
            self.upcoming_offset_gaps.front().filter(|(first, _)| *first < next.offset)
        {
            self.upcoming_offset_gaps.pop_front();
            let start = PointInTime {
                offset: first,
                ..self.current_batch_end.unwrap_or(self.history_start)
            };
            let end = PointInTime { offset: last, ..next };
            let mut event =
                ClusterEvent::new(ClusterEventKind::MissingOffsets { first, last }, start);
            event.extend_to(start, end);
            event.duration = Some(Elapsed::ended(end.millis_since(start)));
            self.events.push(event);
            let unknown = self.open_interval(IntervalKind::ClusterStateUnknown, start);
            self.close_interval(unknown, end);
        }
    }

    fn other_object_changed(&mut self, record_ref: RecordRef, change: &Change) {
        if self.is_loading_initial_state {
            return;
        }
        self.flush_transitions();
        self.note_certificate_reload(record_ref, change);
        let events = match self.event_outside_focus(change) {
            None => self.object_events(record_ref, change, false),
            Some(true) => vec![ClusterEvent::placeholder(self.log_point_of(record_ref))],
            Some(false) => return,
        };
        let topic = match change {
            Change::Config { resource, .. } if resource.kind == ConfigResourceType::TOPIC.0 => {
                Some(&resource.name)
            }
            _ => None,
        };
        for event in events {
            // The initial configs of a topic are part of its creation.
            let is_creation = |last: &&mut ClusterEvent| {
                let is_same_topic = match &last.kind {
                    ClusterEventKind::Topic { change: TopicChange::Created, name, .. } => {
                        Some(name) == topic
                    }
                    _ => false,
                };
                is_same_topic && last.end.time == event.start.time
            };
            match self.last_unemitted_event().filter(is_creation) {
                Some(creation) if event.is_placeholder() => {
                    creation.extend_to(event.start, event.end);
                }
                Some(creation) => creation.add_child(event),
                None => {
                    self.add_event(event);
                }
            }
        }
    }

    /// The selected objects that a record changed, as events: either its own, or the configs that
    /// changed along with a broker or a topic.
    fn object_events(
        &self,
        record_ref: RecordRef,
        change: &Change,
        only_side_effects: bool,
    ) -> Vec<ClusterEvent> {
        let is_migrated = self.is_migrated(record_ref);
        let mut events = Vec::new();
        for_each_record_diff(change, &self.empty_image, &mut |mut difference, is_side_effect| {
            // Voters that come and go are controller events.
            let has_own_event_kind =
                difference.kind() == Kind::Voter && difference.action != Action::Changed;
            if is_side_effect == only_side_effects
                && !has_own_event_kind
                && self.options.selection.selects_difference(&difference, &self.empty_image)
            {
                if self.first_record_of_object == Some(record_ref) {
                    difference.mark_as_set();
                }
                let update = Arc::new(self.object_update(difference, is_side_effect, is_migrated));
                reserve_event(&mut events);
                events.push(ClusterEvent::new(
                    ClusterEventKind::OtherObject(update),
                    self.log_point_of(record_ref),
                ));
            }
        });
        events
    }

    fn object_update(
        &self,
        difference: Difference,
        is_side_effect: bool,
        is_migrated: bool,
    ) -> ObjectUpdate {
        let reveal = self.options.reveals_secrets;
        let values = difference.old_and_new(if difference.kind() == Kind::Feature {
            "level"
        } else {
            "value"
        });
        let [before, after] = values
            .map(|value| if reveal { value.cloned().map(Value::revealed) } else { value.cloned() });
        let description = match &difference.id {
            // The parent event names the broker or the topic.
            Id::Config(_, key) | Id::StaticConfig(_, key) if is_side_effect => {
                describe_setting_change(key, before.as_ref(), after.as_ref())
            }
            _ if is_migrated => describe_migrated(&difference, &self.empty_image, reveal),
            _ => describe_as_sentence(&difference, &self.empty_image, reveal),
        };
        let record = difference.after_record.or(difference.before_record);
        let record = record.and_then(|record| self.empty_image.records().read(record));
        let subject = EventSubject::new(ObjectKey::new(&difference.id, None), record.as_ref());
        ObjectUpdate {
            acl_risk: difference.lone_acl_risk(&self.empty_image),
            id: difference.id,
            subject,
            action: difference.action,
            is_migrated,
            description,
            before,
            after,
        }
    }
}

impl Resumable for HistoryRecorder {
    type Settings = RecorderSettings;

    fn settings(&self) -> Option<RecorderSettings> {
        // Which gaps a log has depends on its cutoff.
        let has_gaps = !self.upcoming_offset_gaps.is_empty() || self.stretches.len() > 1;
        // The checkpoints of a few objects would take the place of those that every moment needs.
        let is_narrowed = self.focus.is_some() || !self.options.selection.selects_everything();
        // The names of all partitions can take more room than all the rest.
        if has_gaps || is_narrowed || self.options.names_all_partitions {
            return None;
        }

        // These two matter only once the replay has ended.
        let options = HistoryOptions {
            bounds: HistoryBounds::default(),
            includes_former_logs: false,
            ..self.options.clone()
        };
        Some(RecorderSettings::new(self.log(), options))
    }

    fn save(&mut self) -> Self {
        if let Some(entries) = &mut self.index_entries {
            entries.share_recent_steps();
        }
        Self { empty_image: Image::empty(Log::placeholder()), ..self.clone() }
    }

    fn size_of_copy(&self) -> usize {
        // Their children and their lists of partitions take about as much again.
        2 * (self.events.len() * size_of::<ClusterEvent>()
            + self.intervals.len() * size_of::<Interval>())
    }

    /// A history that goes on from the checkpoint of an index keeps filing its steps, so that its
    /// own checkpoints serve both.
    fn can_restore(&self, saved: &Self) -> bool {
        self.index_entries.is_none() || saved.index_entries.is_some()
    }

    fn restore(&mut self, saved: &Self) {
        *self = Self {
            empty_image: self.empty_image.clone(),
            options: self.options.clone(),
            stretches: std::mem::take(&mut self.stretches),
            last_located: Cell::new(None),
            ..saved.clone()
        };
    }
}

impl Observer for HistoryRecorder {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        self.partly_known_object_changed(record, change);
    }

    fn on_resume(&mut self, record: RecordRef, stale: &Image, base: &Image) {
        self.resume_after_gap(record, stale, base);
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::BulkNewPartitions
    }

    fn on_batch(&mut self, batch: &Batch<'_>) {
        self.unread_snapshot_batches =
            self.unread_snapshot_batches.saturating_sub(batch.count_with_folded() as usize);
        if batch.in_snapshot() || !batch.is_applied() {
            return;
        }
        let header = &batch.header;
        if self.is_loading_initial_state {
            self.open_initial_leadership(batch);
            self.open_preexisting_under_replicated();
            self.is_loading_initial_state = false;
        }
        let now = PointInTime { offset: header.last_offset(), time: header.max_timestamp };
        self.emit_missing_offsets(PointInTime { offset: header.base_offset, ..now });
        match self.log().gap_ending_at(now.offset) {
            Some(gap) if self.current_batch_end != Some(now) => self.cross_gap(gap, header.epoch),
            Some(_) => {}
            None => self.has_seen_no_op = self.has_seen_no_op || is_no_op_batch(batch),
        }
        self.previous_batch_end = self.current_batch_end.replace(now);
        // A gap is no silence.
        if let Some(previous) = self.previous_batch_end
            && self.gaps_between(previous, now).next().is_some()
        {
            self.previous_batch_end = None;
        }
        if self.partitions.has_expired_transitions(now) {
            self.flush_transitions();
        }
        self.track_silences(batch);
    }

    fn on_new_partitions(&mut self, topic: Uuid, partitions: &[Partition]) {
        self.partitions_created(topic, partitions);
        for partition in partitions {
            self.refusals.note_partition(topic, partition, partition.creation_record());
        }
    }

    fn between_batches(&mut self, image: &Image) {
        self.has_unknowns = image.unknowns().is_some();
        self.track_refused_writes(image);
    }

    fn on_conflict(&mut self, record_ref: RecordRef, defect: &Defect, _applied: bool) {
        if self.lacks_earlier_records && unseen::is_about_unknown_object(defect) {
            self.unseen_object_changed(record_ref);
        }
    }

    #[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
    fn on_change(&mut self, record_ref: RecordRef, change: &Change) {
        if self.lacks_earlier_records && unseen::changes_nothing(change) {
            return self.unseen_object_changed(record_ref);
        }
        self.refusals.note_change(record_ref, change, &self.empty_image);

        match change {
            Change::Partition { topic, before: Some(before), after } => {
                self.partition_changed(*topic, before, after)
            }
            Change::Partition { topic, after, .. } => {
                self.partitions_created(*topic, std::slice::from_ref(after))
            }
            Change::Topic { after, .. } => self.topic_created(record_ref, after),
            Change::TopicRemoved { before, .. } => self.topic_deleted(record_ref, before, change),
            Change::Broker { id, before, after } => {
                self.directories.broker_changed(change, self.empty_image.records());
                self.broker_changed(record_ref, *id, before.as_deref(), after.as_deref(), change);
                if let (Some(before), Some(after)) = (before, after) {
                    self.static_configs_changed(before, after, change);
                }
            }
            Change::Controller { id, before, after } => {
                self.controller_changed(
                    record_ref,
                    *id,
                    before.as_deref(),
                    after.as_deref(),
                    change,
                );
            }
            Change::QuorumLeader { after } => self.leader_changed(after),
            Change::Voters { after, .. } => {
                if self.lacks_earlier_records {
                    self.unseen_voters_changed(record_ref, after);
                }
                self.voters_changed(
                    record_ref,
                    after.voters.iter().map(|voter| voter.id).collect(),
                );
                self.nodes.has_dynamic_quorum = true;
                self.other_object_changed(record_ref, change);
            }
            // Every cluster that was born on KRaft records that it is not migrating.
            Change::ZkMigration { before: None, after: (ZkMigrationState::NONE, _) } => {}
            Change::Feature { .. }
            | Change::KraftVersion { .. }
            | Change::Config { .. }
            | Change::Quota { .. }
            | Change::AclScramOrToken { .. }
            | Change::ZkMigration { .. } => self.other_object_changed(record_ref, change),
            Change::ProducerIds { .. } => self.note_sign_of_life(record_ref),
            // Mirrors are a draft feature.
            Change::None | Change::ElrCleared { .. } | Change::Mirror { .. } => {}
        }
    }
}
