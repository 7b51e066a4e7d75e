//! One replay, from which the history of any single object is looked up.
//!
//! Events only count the partitions that they changed. So the replay also files what happened to
//! each partition under its topic, and a lookup feeds just those steps to a new recorder.

pub(in crate::history) mod focus;

use super::HistoryRecorder;
use super::effects::shared_outages::AbsentReplica;
use super::partitions::PartitionTransition;
use crate::base::ids::{Offset, Uuid};
use crate::diff::{Selection, SelectionTerm};
use crate::history::cluster::replay::KeptHistory;
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, Coverage, Focus, HistoryOptions, Interval,
    IntervalKind, PartitionEffects, PointInTime, TopicChange,
};
use crate::image::rewind::{Key, initial_unknowns};
use crate::image::{Progress, ReplayPass, State, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::log::Log;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::{Kind, Selector};
use crate::source::RecordRef;
use foldhash::HashMap;
use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};
use std::sync::{Arc, OnceLock};

/// The history of a cluster, and what it takes to narrow that to one object without the log.
#[derive(Debug)]
pub struct HistoryIndex {
    log: Arc<Log>,
    pub(crate) cluster: Arc<ClusterHistory>,
    /// All events before folding. Steps refer to them by position.
    events: Vec<ClusterEvent>,
    entries: IndexEntries,
    unknown_acl_removals: OnceLock<Vec<PointInTime>>,
}

/// What a recorder collects for an index.
#[derive(Clone, Debug, Default)]
pub(super) struct IndexEntries {
    /// Oldest first. Checkpoints, and the indexes of other moments, have the same ones.
    shared_steps: Vec<Arc<StepsByTopic>>,
    recent_steps: StepsByTopic,
}

type StepsByTopic = HashMap<Uuid, Vec<Step>>;

impl IndexEntries {
    /// After this, a clone copies no steps.
    pub(super) fn share_recent_steps(&mut self) {
        let mut steps = std::mem::take(&mut self.recent_steps);
        steps.values_mut().for_each(Vec::shrink_to_fit);
        self.shared_steps.push(Arc::new(steps));
    }
}

/// Something that happened to a partition. A rolling restart has millions of these.
#[derive(Clone, Copy, Debug)]
struct Step {
    record: RecordRef,
    partition: i32,
    /// Whether it is part of the state where the history begins, or resumes after a gap.
    is_initial: bool,
    kind: StepKind,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum StepKind {
    /// This partition and the following ones, up to `last`, were created by an event.
    Created {
        event: u32,
        last: i32,
    },
    CreatedOffline {
        event: Option<u32>,
    },
    DeletedOffline,
    Transition {
        event: u32,
        transition: PartitionTransition,
    },
    UnderReplicated(bool),
    RefusesWrites(bool),
    /// That depends on a min.insync.replicas that was not seen.
    MayRefuseWrites(bool),
    /// Where the history begins, it may or may not be online and in sync.
    HealthUnknown,
    HealthRevealed,
    /// It has just gone offline, and an earlier event had taken one of its replicas away.
    OfflineWithoutReplica {
        event: u32,
    },
    /// The same, for a partition that has just begun to refuse writes.
    RefusesWithoutReplica {
        event: u32,
    },
    /// No broker event explains it.
    LeftIsr {
        event: u32,
        broker: i32,
    },
    RejoinedIsr {
        broker: i32,
    },
    ReassignmentBegun,
    ReassignmentEnded {
        is_canceled: bool,
    },
}

impl Step {
    fn partitions(&self) -> RangeInclusive<i32> {
        match self.kind {
            StepKind::Created { last, .. } => self.partition..=last,
            _ => self.partition..=self.partition,
        }
    }

    fn event(&self) -> Option<u32> {
        match self.kind {
            StepKind::Created { event, .. }
            | StepKind::Transition { event, .. }
            | StepKind::OfflineWithoutReplica { event }
            | StepKind::RefusesWithoutReplica { event }
            | StepKind::LeftIsr { event, .. } => Some(event),
            StepKind::CreatedOffline { event } => event,
            StepKind::DeletedOffline
            | StepKind::UnderReplicated(_)
            | StepKind::RefusesWrites(_)
            | StepKind::MayRefuseWrites(_)
            | StepKind::HealthUnknown
            | StepKind::HealthRevealed
            | StepKind::RejoinedIsr { .. }
            | StepKind::ReassignmentBegun
            | StepKind::ReassignmentEnded { .. } => None,
        }
    }
}

impl HistoryIndex {
    /// Replays `log`, as [`ClusterHistory::replay`] does. Returns `None` if canceled.
    pub fn replay(
        log: &Arc<Log>,
        options: &HistoryOptions,
        progress: &dyn Progress,
    ) -> Option<Self> {
        Self::replay_keeping_state(log, options, None, progress).map(|(index, _)| index)
    }

    /// Like [`Self::replay`], but also returns the state at the end, if there was a log to replay.
    /// With a `focus`, only its objects can be looked up, and `options` must select everything.
    pub(crate) fn replay_keeping_state(
        log: &Arc<Log>,
        options: &HistoryOptions,
        focus: Option<Focus>,
        progress: &dyn Progress,
    ) -> Option<(Self, Option<State>)> {
        if log.segments().is_empty() {
            let cluster = ClusterHistory { coverage: Coverage::of_log(log), ..Default::default() };
            let index = Self {
                log: Arc::clone(log),
                cluster: Arc::new(cluster),
                events: Vec::new(),
                entries: IndexEntries::default(),
                unknown_acl_removals: OnceLock::new(),
            };
            return Some((index, None));
        }

        // An index has a history of its own, and one is enough to keep.
        log.reading().discard_part::<KeptHistory>();
        let mut recorder = HistoryRecorder::new(log, options.clone());
        recorder.index_entries = Some(IndexEntries::default());
        recorder.focus = focus;
        let pass = ReplayPass::read_from_checkpoint(log, recorder, log.batch_count(), progress)?;
        let (state, mut recorder) = pass.finish_with_observer();

        let offline_counts = recorder.end_what_is_ongoing();
        let events = recorder.events.clone();
        let mut entries = recorder.index_entries.take().unwrap_or_default();
        entries.share_recent_steps();
        let cluster = Arc::new(recorder.into_history(offline_counts, Coverage::of_log(log)));
        let unknown_acl_removals = OnceLock::new();
        let index = Self { log: Arc::clone(log), cluster, events, entries, unknown_acl_removals };
        Some((index, Some(state)))
    }

    /// When ACLs were removed of which the files have only the ID, in log order.
    pub(crate) fn unknown_acl_removals(&self) -> &[PointInTime] {
        self.unknown_acl_removals.get_or_init(|| {
            let mut removals = self.cluster.expanded_events();
            removals.retain(|event| event.kind_removed_by_id() == Some(Kind::Acl));
            removals.iter().map(|event| event.start).collect()
        })
    }

    /// The history of brokers, controllers or users. Events keep their effects on all partitions.
    pub(crate) fn of_objects(&self, selector: Selector) -> ClusterHistory {
        let mut recorder = self.recorder(selector);
        for event in &self.events {
            if recorder.selects_event(&event.kind) {
                recorder.events.push(ClusterEvent { is_object_selected: true, ..event.clone() });
            }
        }
        recorder.into_history(Vec::new(), self.cluster.coverage.clone())
    }

    /// The history of a topic, or of one of its partitions. Events count only these partitions.
    /// `selector` names the same. Earlier topics of that name are left out.
    pub(crate) fn of_partitions(
        &self,
        topic: &Topic,
        partition: Option<i32>,
        selector: Selector,
    ) -> ClusterHistory {
        let mut recorder = self.recorder(selector);
        recorder.name_topic(topic);
        // The image has this topic, so the records that the files lack are about others.
        recorder.lacks_earlier_records = false;
        self.narrow_to_partitions(topic.id(), partition, recorder)
    }

    /// The history of a topic of which the files have only the ID.
    pub(crate) fn of_nameless_topic(&self, id: Uuid) -> ClusterHistory {
        let selector = Selector::Named(Kind::Topic, id.to_string().as_str().into());
        let mut history = self.narrow_to_partitions(id, None, self.recorder(selector));

        // Later changes to defaults and wildcard ACLs no longer affect it.
        if let Some(deletion) = self.deletion_of_nameless_topic(id) {
            history.events.retain(|event| event.start.offset <= deletion.offset);
        }
        history
    }

    /// When such a topic was deleted. `None` if it was not, or if its name is known.
    pub(crate) fn deletion_of_nameless_topic(&self, topic: Uuid) -> Option<PointInTime> {
        let mut unseen = self.events.iter().filter(|event| event.is_about_nameless_topic());
        unseen.find_map(|event| match event.kind {
            ClusterEventKind::Topic { change: TopicChange::Deleted, id, .. } if id == topic => {
                Some(event.start)
            }
            _ => None,
        })
    }

    /// The offsets at which a config is unknown that could set the min.insync.replicas of a topic.
    pub(crate) fn offsets_of_unknown_min_isr(&self, topic: &str) -> Vec<Range<Offset>> {
        let mut ranges = Vec::new();
        for log in self.log.rewound_logs() {
            let Some(unknowns) = initial_unknowns(log) else { continue };
            for (key, object) in unknowns.objects() {
                if let Key::Config(resource, name) = key
                    && **name == *MIN_ISR_KEY
                    && (resource.kind == ConfigResourceType::BROKER.0 || *resource.name == *topic)
                    && let Some(origin) = log.origin(object.next_record)
                {
                    ranges.push(log.first_applied_offset()..origin.offset);
                }
            }
        }
        ranges
    }

    fn narrow_to_partitions(
        &self,
        topic: Uuid,
        partition: Option<i32>,
        mut recorder: HistoryRecorder,
    ) -> ClusterHistory {
        let steps = self.steps_of(topic, partition);
        let first_records = first_records_by_event(&steps);

        let mut positions = HashMap::default();
        for (old_position, event) in (0..).zip(&self.events) {
            let first_record = first_records.get(&old_position);
            let is_selected = match event.kind {
                ClusterEventKind::Topic { id, .. } if id != topic => continue,
                ClusterEventKind::Topic { change: TopicChange::PartitionsAdded, .. } => {
                    first_record.is_some()
                }
                _ => {
                    recorder.selects_event(&event.kind)
                        || event.children.iter().any(|child| recorder.selects_event(&child.kind))
                }
            };
            // It takes all events of brokers to tell which restarts belong together.
            let is_of_broker = matches!(event.kind, ClusterEventKind::Broker(..));
            if first_record.is_none() && !is_selected && !is_of_broker {
                continue;
            }

            let mut event = recorder.without_effects(event, first_record.copied());
            event.is_object_selected = is_selected;
            event.children.retain(|child| recorder.selects_event(&child.kind));
            positions.insert(old_position, recorder.events.len());
            recorder.events.push(event);
        }

        recorder.replay_steps(topic, &steps, &positions);
        let offline_counts = recorder.end_what_is_ongoing();
        recorder.into_history(offline_counts, self.cluster.coverage.clone())
    }

    /// When one partition was offline, refused writes or was under-replicated: those intervals of
    /// [`Self::of_partitions`], in a fraction of its time. The topic may have been deleted.
    pub(crate) fn outages_of(&self, topic: Uuid, partition: i32) -> Vec<Interval> {
        let steps = self.steps_of(topic, Some(partition));
        let mut recorder = self.empty_recorder(Selection::default());
        let mut positions = HashMap::default();
        for (old_position, first_record) in first_records_by_event(&steps) {
            let event = &self.events[old_position as usize];
            positions.insert(old_position, recorder.events.len());
            recorder.events.push(recorder.without_effects(event, Some(first_record)));
        }

        recorder.replay_steps(topic, &steps, &positions);
        recorder.end_what_is_ongoing();
        recorder.mark_late_starts();

        let mut outages = recorder.intervals;
        outages.retain(Interval::is_partition_problem);
        outages
    }

    fn steps_of(&self, topic: Uuid, partition: Option<i32>) -> Vec<&Step> {
        let steps = self.entries.shared_steps.iter().filter_map(|it| it.get(&topic)).flatten();
        steps
            .filter(|step| partition.is_none_or(|number| step.partitions().contains(&number)))
            .collect()
    }

    /// A recorder at the end of the log, which has recorded nothing.
    fn empty_recorder(&self, selection: Selection) -> HistoryRecorder {
        let options = HistoryOptions { selection, ..HistoryOptions::default() };
        let mut recorder = HistoryRecorder::new(&self.log, options);
        recorder.upcoming_offset_gaps.clear();
        recorder.current_batch_end = self.cluster.replayed_range.map(|(_, last)| last);
        recorder
    }

    /// A recorder at the end of the log, with the intervals of all nodes and nothing else.
    fn recorder(&self, selector: Selector) -> HistoryRecorder {
        let only = vec![SelectionTerm::Objects(selector)];
        let mut recorder = self.empty_recorder(Selection { only, ..Selection::default() });
        let of_nodes = self.cluster.intervals.iter().filter(|it| {
            !it.is_partition_problem() && !matches!(it.kind, IntervalKind::Reassignment(_))
        });
        recorder.intervals = of_nodes.cloned().collect();
        recorder
    }
}

/// The events that these steps belong to, each with the record of its first step.
fn first_records_by_event(steps: &[&Step]) -> BTreeMap<u32, RecordRef> {
    let mut first_records = BTreeMap::new();
    for step in steps {
        if let Some(event) = step.event() {
            first_records.entry(event).or_insert(step.record);
        }
    }
    first_records
}

impl HistoryRecorder {
    /// A copy of an event, to which the steps from `first_record` on can be added again.
    fn without_effects(
        &self,
        event: &ClusterEvent,
        first_record: Option<RecordRef>,
    ) -> ClusterEvent {
        let mut copy = ClusterEvent { effects: PartitionEffects::default(), ..event.clone() };
        copy.shared_outages.clear();

        // Without a cause, an event is no more than the changes that it counts.
        if copy.kind == ClusterEventKind::OtherPartitionChanges
            && let Some(record) = first_record
        {
            copy.start = self.log_point_of(record);
            copy.end = copy.start;
        }
        copy
    }

    /// Files a step, if an index is being built.
    pub(super) fn index_step(
        &mut self,
        topic: Uuid,
        partition: i32,
        record: RecordRef,
        kind: StepKind,
    ) {
        if self.is_topic_in_focus(topic)
            && let Some(entries) = &mut self.index_entries
        {
            let step = Step { record, partition, is_initial: self.is_loading_initial_state, kind };
            entries.recent_steps.entry(topic).or_default().push(step);
        }
    }

    /// `positions` leads from the events of the index to those of this recorder.
    fn replay_steps(&mut self, topic: Uuid, steps: &[&Step], positions: &HashMap<u32, usize>) {
        for step in steps {
            if step.is_initial {
                self.enter_stretch_of(step.record);
            } else if self.is_loading_initial_state {
                self.end_initial_state();
            }

            let event = step.event().and_then(|event| positions.get(&event).copied());
            let Step { record, partition, .. } = **step;
            match (step.kind, event) {
                (StepKind::Transition { transition, .. }, Some(event)) => {
                    let change = transition.at(topic, partition, record);
                    self.add_transitions_to_event(event, &[change]);
                }
                (StepKind::LeftIsr { broker, .. }, Some(event)) => {
                    self.begin_isr_absence((topic, partition), broker, record, event);
                }
                (StepKind::OfflineWithoutReplica { .. }, Some(departure)) => {
                    let partition = (topic, partition);
                    self.share_offline_partition(AbsentReplica { partition, record, departure });
                }
                (StepKind::RefusesWithoutReplica { .. }, Some(departure)) => {
                    self.share_latest_refusal(record, departure);
                }
                (
                    StepKind::Created { .. }
                    | StepKind::OfflineWithoutReplica { .. }
                    | StepKind::RefusesWithoutReplica { .. }
                    | StepKind::Transition { .. }
                    | StepKind::LeftIsr { .. },
                    _,
                ) => {}
                (StepKind::RejoinedIsr { broker }, _) => {
                    self.end_isr_absence((topic, partition), broker, record);
                }
                (StepKind::CreatedOffline { .. }, _) => {
                    self.mark_offline(topic, partition, event);
                }
                (StepKind::DeletedOffline, _) => {
                    self.mark_online(topic, partition, self.log_point_of(record));
                }
                (StepKind::UnderReplicated(is_now), _) => {
                    self.track_under_replicated(!is_now, is_now, record);
                }
                (StepKind::HealthUnknown, _) => self.begin_unknown_health(topic, partition, record),
                (StepKind::HealthRevealed, _) => self.end_unknown_health(topic, partition, record),
                (StepKind::ReassignmentBegun, _) => {
                    self.begin_reassignment(topic, partition, record)
                }
                (StepKind::ReassignmentEnded { is_canceled }, _) => {
                    self.end_reassignment(topic, partition, record, is_canceled)
                }
                (StepKind::MayRefuseWrites(is_possible), _) => {
                    self.set_possible_refusal(topic, partition, record, is_possible);
                }
                (StepKind::RefusesWrites(true), _) => self.begin_refusal(topic, partition, record),
                (StepKind::RefusesWrites(false), _) => {
                    self.end_refusal(topic, partition, record);
                }
            }
        }
        if self.is_loading_initial_state {
            self.end_initial_state();
        }
    }

    /// Begins another stretch if `record` belongs to the state after a later gap.
    fn enter_stretch_of(&mut self, record: RecordRef) {
        let Some(origin) = self.log().origin(record) else { return };
        if origin.offset < self.stretch_start.offset
            || self.log().resumed_log_at(origin.offset).is_none()
        {
            return;
        }

        if self.is_loading_initial_state {
            self.end_initial_state();
        }
        self.begin_stretch(PointInTime { offset: origin.offset.plus(1), time: origin.time });
    }

    fn end_initial_state(&mut self) {
        self.open_preexisting_under_replicated();
        self.is_loading_initial_state = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::LogOptions;
    use crate::model::access::Period;

    /// An event may begin with the record of another partition, so offsets are left out.
    fn outline(history: &ClusterHistory) -> Vec<String> {
        let mut lines = Vec::new();
        for event in history.expanded_events() {
            lines.push(format!("{} {}", event.start.time.0 / 1000, event.summary()));
        }
        for interval in &history.intervals {
            let seconds = [interval.start, interval.end].map(|point| point.time.0 / 1000);
            lines.push(format!("{seconds:?} {} {}", interval.is_ongoing, interval.title()));
        }
        lines.sort();
        lines
    }

    fn spans<'a>(intervals: impl IntoIterator<Item = &'a Interval>) -> Vec<(&'a str, Period)> {
        let outages = intervals.into_iter().filter(|it| it.is_partition_problem());
        let mut spans = Vec::from_iter(outages.map(|it| (it.kind_name(), it.to_period())));
        spans.sort_by_key(|(kind, period)| (period.end_offset(), *kind));
        spans
    }

    #[test]
    fn outages_are_those_on_the_page_of_the_partition() {
        let mut outage_count = 0;
        for node in ["demo/controller-3001", "kafka-4.4.0-dynamic/controller-3001"] {
            let path = format!("sample-snapshots/{node}/__cluster_metadata-0");
            let log = Log::open(std::path::Path::new(&path), &LogOptions::default()).unwrap();
            let log = ClusterHistory::longest_log(&Arc::new(log));
            let (index, state) =
                HistoryIndex::replay_keeping_state(&log, &HistoryOptions::default(), None, &())
                    .unwrap();

            for topic in state.unwrap().image().topics().iter() {
                for number in topic.partitions().iter().map(|partition| partition.id()) {
                    let selector = Selector::Partition((**topic.name()).into(), number);
                    let page = index.of_partitions(topic, Some(number), selector);
                    let outages = index.outages_of(topic.id(), number);
                    assert_eq!(spans(&outages), spans(&page.intervals), "{}", topic.name());
                    outage_count += outages.len();
                }
            }
        }
        assert!(outage_count > 0);
    }

    #[test]
    fn lookups_agree_with_a_replay_for_each_object() {
        for sample in ["demo", "kafka-4.4.0-dynamic"] {
            let path = format!("sample-snapshots/{sample}/controller-3001/__cluster_metadata-0");
            let log =
                Arc::new(Log::open(std::path::Path::new(&path), &LogOptions::default()).unwrap());
            let state = State::read(Arc::clone(&log));
            let log = ClusterHistory::longest_log(&log);
            let index = HistoryIndex::replay(&log, &HistoryOptions::default(), &()).unwrap();
            let replay = |selector: &Selector| {
                let only = vec![SelectionTerm::Objects(selector.clone())];
                let selection = Selection { only, ..Selection::default() };
                let options = HistoryOptions { selection, ..HistoryOptions::default() };
                outline(&ClusterHistory::replay(&log, &options, &()).unwrap())
            };

            for topic in state.image().topics().iter() {
                let id = topic.id().to_string();
                // By its name, a replay also finds an earlier topic.
                let is_recreated = index.events.iter().any(|event| {
                    event.kind_name() == "topic-deleted"
                        && event.selector_text() == Some(format!("topic:{}", topic.name()))
                });
                let name = if is_recreated { id.as_str() } else { topic.name() };
                let of_topic = Selector::Named(Kind::Topic, name.into());
                let of_partition = Selector::Partition(name.into(), 0);
                for (partition, selector) in [(None, of_topic), (Some(0), of_partition)] {
                    let expected = replay(&selector);
                    let found = outline(&index.of_partitions(topic, partition, selector));
                    assert_eq!(found, expected, "{} {partition:?}", topic.name());
                }
            }
            for name in ["broker:2", "broker:3", "controller:3002", "user:billing", "user:alice"] {
                let selector = name.parse().unwrap();
                let expected = replay(&selector);
                assert_eq!(outline(&index.of_objects(selector)), expected, "{name}");
            }
        }
    }
}
