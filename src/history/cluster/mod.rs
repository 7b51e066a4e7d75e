//! The history of a whole cluster: its events, and the intervals between them.

pub(super) mod cause_finder;
pub(super) mod event_finder;
pub(super) mod importance;
pub(super) mod replay;
mod unreached;
pub(crate) mod watched;

use super::events::effects::{MAX_KEPT_NAMES, NamedPartition};
use super::{ClusterEvent, Coverage, Elapsed, HistoryBounds, PointInTime};
use crate::base::ids::{Epoch, NodeId, Timestamp};
use crate::base::problem::Severity;
use crate::base::sort::sort_by_key;
use crate::diff::Selection;
use crate::log::{Log, Moment, ServerProperties};
use crate::model::access::Period;
use crate::model::nodes::{BrokerPhase, EventTime};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What happened to a cluster, as far as its log shows. Nothing in a snapshot is an event, since
/// its time is unknown.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterHistory {
    /// In log order. Restarts and bursts of similar events are folded.
    pub events: Vec<ClusterEvent>,
    /// Ordered by their start.
    pub intervals: Vec<Interval>,
    /// How many partitions are offline from each point on.
    pub offline_counts: Vec<(PointInTime, u64)>,
    /// The first and the last record that was replayed. `None` for a snapshot without a log.
    pub replayed_range: Option<(PointInTime, PointInTime)>,
    /// Which periods it has records of, whatever the bounds.
    pub coverage: Coverage,
}

/// What to include in a [`ClusterHistory`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HistoryOptions {
    /// Which part of the log it covers.
    pub bounds: HistoryBounds,
    /// If it selects partitions, only these are counted, and the broker events that affected them
    /// are included.
    pub selection: Selection,
    /// Whether secrets are shown.
    pub reveals_secrets: bool,
    /// They supply the min.insync.replicas that brokers did not report. It is assumed to have been
    /// the same for the whole history.
    pub server_properties: Vec<ServerProperties>,
    /// Whether it begins with the logs that the cluster had before it was restored, wiped or
    /// repaired. Offsets are then ordered only between two resets. It then also has the events of
    /// the records before its snapshot, at which no state is available.
    pub includes_former_logs: bool,
    /// Whether events and intervals keep the names of all their partitions, and not just the first
    /// 100. That may take a lot of memory.
    pub names_all_partitions: bool,
}

/// A stretch of the log during which something was the case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interval {
    pub kind: IntervalKind,
    /// The first record of the event that caused it.
    pub start: PointInTime,
    /// The first record of the event that ended it, or the last record of the log.
    pub end: PointInTime,
    /// Set if it began in a gap between two copies or in a silence, from this time to `start`.
    pub not_before: Option<Timestamp>,
    /// Whether it is an outage that began when Kafka noticed a crash. Clients failed earlier.
    pub(crate) follows_crash: bool,
    /// Whether it is about a fenced broker that may have been stopped in an orderly way.
    pub(crate) may_be_clean_stop: bool,
    /// Whether it was already the case where the log begins, or resumes after a gap.
    pub began_before_log: bool,
    /// Whether the files lack the state of older partitions, so that a total is a lower bound.
    pub(crate) may_miss_partitions: bool,
    /// Whether it is still the case where the log ends.
    pub is_ongoing: bool,
    /// Whether it is still the case at `end`, where a gap in the records begins.
    pub ends_at_gap: bool,
}

/// What was the case during an interval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IntervalKind {
    /// A controller led the metadata log.
    QuorumLeader {
        /// The controller; `None` if it was elected before the log begins.
        id: Option<NodeId>,
        /// The epoch that it led.
        epoch: Epoch,
    },
    /// No leader wrote a record, although an idle one writes two a second (KIP-835).
    NoQuorumLeader,
    /// A broker's intervals follow each other without a gap for as long as it is registered.
    Broker {
        /// Its node.id.
        id: i32,
        /// Whether it was up, and if not, why.
        state: BrokerPhase,
    },
    /// Partitions that went offline for one cause, until the last of them has a leader. These may
    /// overlap.
    PartitionsOffline(AffectedPartitions),
    /// Partitions that fell below min.insync.replicas together, until the last of them has enough
    /// in-sync replicas or is offline. Producers with acks=all fail. These may overlap.
    WritesRefused(AffectedPartitions),
    /// Partitions had replicas out of sync.
    UnderReplicated {
        /// The most partitions at any one time.
        peak_partition_count: u64,
    },
    /// Partitions whose reassignments began together, and were completed or canceled together.
    Reassignment(Box<Reassignment>),
    /// Records are missing, or the log was silent for long.
    ClusterStateUnknown,
}

/// The partitions and brokers of a reassignment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reassignment {
    /// The partitions that are being moved.
    pub partitions: AffectedPartitions,
    /// The brokers that get a replica of any of them.
    pub adding: BTreeSet<i32>,
    /// The brokers that lose one.
    pub removing: BTreeSet<i32>,
    /// Whether it ended with the replicas that it began with.
    pub is_canceled: bool,
}

/// The partitions of an outage or a reassignment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AffectedPartitions {
    /// How many there are.
    pub count: u64,
    /// The first 100: `orders-3`.
    pub first_names: Vec<String>,
    /// The others, with [`HistoryOptions::names_all_partitions`].
    pub other_names: Vec<String>,
    /// Whether an ID stands for the name of any of their topics.
    pub has_nameless_topic: bool,
    /// The names of all their topics.
    pub topics: BTreeSet<Arc<str>>,
    /// After how many milliseconds the outage was over for the first of them, if it is for any.
    pub shortest_ms: Option<i64>,
}

impl AffectedPartitions {
    pub(crate) fn add(&mut self, topic: &Arc<str>, partition: i32) {
        self.count += 1;
        self.topics.insert(Arc::clone(topic));
        if self.first_names.len() < MAX_KEPT_NAMES {
            self.first_names.push(format!("{topic}-{partition}"));
        }
    }

    /// Like [`Self::add`], for a history.
    pub(super) fn add_named(&mut self, partition: &NamedPartition, names_all: bool) {
        if names_all && self.first_names.len() == MAX_KEPT_NAMES {
            self.other_names.push(partition.to_string());
        }
        self.has_nameless_topic |= partition.has_nameless_topic();
        self.add(&partition.topic_name_or_id(), partition.index);
    }
}

impl Interval {
    pub(crate) fn duration(&self) -> Elapsed {
        // Kafka: BrokerHeartbeatManager fences a broker only after its session has timed out.
        let is_down = matches!(self.kind, IntervalKind::Broker { state: BrokerPhase::Down, .. });
        Elapsed {
            ms: self.end.millis_since(self.start),
            is_ongoing: self.is_ongoing,
            ends_at_gap: self.ends_at_gap,
            may_begin_earlier: is_down || self.follows_crash || !self.start_time().is_exact,
        }
    }

    /// Its part within the bounds. `None` if it crosses one whose time is unknown.
    pub(crate) fn clip(&self, bounds: HistoryBounds, log: &Log) -> Option<Self> {
        let time_of = |moment| match moment {
            Moment::Time(time) => Some(time),
            Moment::Offset(offset) => Some(log.trusted_batch_at(offset)?.header.max_timestamp),
        };
        let from_start = HistoryBounds { to: None, ..bounds };
        let up_to_end = HistoryBounds { from: None, ..bounds };
        let mut clipped = self.clone();

        // What is unknown about a part that is cut off does not make the rest inexact.
        if let Some(from) = bounds.from
            && !from_start.contains(self.start.offset, Some(self.start.time))
        {
            clipped.start.time = time_of(from)?;
            clipped.not_before = None;
            clipped.began_before_log = false;
            clipped.follows_crash = false;
        }
        if let Some(to) = bounds.to
            && !up_to_end.contains(self.end.offset, Some(self.end.time))
        {
            clipped.end.time = time_of(to)?;
            clipped.is_ongoing = false;
            clipped.ends_at_gap = false;
        }
        Some(clipped)
    }

    /// Cuts it off at the last record before a gap.
    pub(super) fn end_at_gap(&mut self, last: PointInTime) {
        self.end = last;
        self.is_ongoing = false;
        self.ends_at_gap = true;
    }

    /// Makes it last as long as a later one.
    pub(crate) fn extend_to(&mut self, later: &Self) {
        self.end = later.end;
        self.is_ongoing = later.is_ongoing;
        self.ends_at_gap = later.ends_at_gap;
    }

    /// Notes that the outage is over for one of its partitions.
    pub(super) fn note_recovery_after(&mut self, Elapsed { ms, ends_at_gap, .. }: Elapsed) {
        if let IntervalKind::PartitionsOffline(affected) | IntervalKind::WritesRefused(affected) =
            &mut self.kind
            && !ends_at_gap
        {
            affected.shortest_ms = Some(affected.shortest_ms.unwrap_or(ms).min(ms));
        }
    }

    /// When it began, as exactly as the files show that.
    pub(crate) fn start_time(&self) -> EventTime {
        EventTime {
            offset: self.start.offset,
            time: self.start.time,
            is_exact: !self.began_before_log && self.not_before.is_none(),
            after: self.not_before,
        }
    }

    /// Its start and end, as exactly as the files show them.
    pub(crate) fn to_period(&self) -> Period {
        let PointInTime { offset, time } = self.end;
        let after = self.ends_at_gap.then_some(time);
        let end = EventTime { offset, time, is_exact: after.is_none(), after };
        Period { since: Some(self.start_time()), until: (!self.is_ongoing).then_some(end) }
    }

    /// The name of its kind in JSON and CSV.
    pub fn kind_name(&self) -> &'static str {
        match self.kind {
            IntervalKind::QuorumLeader { .. } => "leader",
            IntervalKind::NoQuorumLeader => "no-leader",
            IntervalKind::Broker { state, .. } => state.name(),
            IntervalKind::PartitionsOffline { .. } => "offline",
            IntervalKind::WritesRefused(_) => "writes-refused",
            IntervalKind::UnderReplicated { .. } => "out-of-sync",
            IntervalKind::Reassignment(_) => "reassignment",
            IntervalKind::ClusterStateUnknown => "unknown",
        }
    }

    /// An error if clients fail, a warning for other failures, `None` for routine.
    pub(crate) fn severity(&self) -> Option<Severity> {
        match self.kind {
            IntervalKind::PartitionsOffline(_) | IntervalKind::WritesRefused(_) => {
                Some(Severity::Error)
            }
            IntervalKind::Broker { state: BrokerPhase::Down, .. }
            | IntervalKind::NoQuorumLeader
            | IntervalKind::UnderReplicated { .. }
            | IntervalKind::ClusterStateUnknown => Some(Severity::Warning),
            IntervalKind::QuorumLeader { .. }
            | IntervalKind::Broker { .. }
            | IntervalKind::Reassignment(_) => None,
        }
    }

    pub(crate) fn is_broker_up(&self) -> bool {
        matches!(self.kind, IntervalKind::Broker { state: BrokerPhase::Up, .. })
    }

    /// Whether it is about partitions that are offline or out of sync.
    pub(crate) fn is_partition_problem(&self) -> bool {
        self.affected_partitions().is_some()
            || matches!(self.kind, IntervalKind::UnderReplicated { .. })
    }

    /// What follows its title or its length if it has not ended.
    pub(crate) fn ongoing_suffix(&self) -> &'static str {
        let has_ended_for_some =
            self.affected_partitions().is_some_and(|it| it.shortest_ms.is_some());
        match (self.is_ongoing, has_ended_for_some) {
            (false, _) if self.ends_at_gap => ", end unknown",
            (false, _) => "",
            (true, false) => ", ongoing",
            (true, true) => ", ongoing for some",
        }
    }

    /// The partitions of an outage or a reassignment.
    pub(crate) fn named_partitions(&self) -> Option<&AffectedPartitions> {
        match &self.kind {
            IntervalKind::Reassignment(reassignment) => Some(&reassignment.partitions),
            _ => self.affected_partitions(),
        }
    }

    /// The partitions that were offline, or refused writes.
    pub fn affected_partitions(&self) -> Option<&AffectedPartitions> {
        match &self.kind {
            IntervalKind::PartitionsOffline(affected) | IntervalKind::WritesRefused(affected) => {
                Some(affected)
            }
            _ => None,
        }
    }
}

/// When partitions were not writable, oldest first. For a producer, it is not over when a partition
/// that refuses writes goes offline, or comes back with too few in-sync replicas. So such intervals
/// are joined to the first of them, and all other kinds are left out.
pub(crate) fn unwritable_periods<'a>(
    intervals: impl IntoIterator<Item = &'a Interval>,
) -> Vec<Interval> {
    let mut outages = Vec::from_iter(intervals);
    outages.retain(|interval| interval.affected_partitions().is_some());
    join_overlapping(outages)
}

/// For how long any of these intervals was the case. Overlaps count once.
pub(crate) fn total_duration<'a>(intervals: impl IntoIterator<Item = &'a Interval>) -> Elapsed {
    let periods = join_overlapping(Vec::from_iter(intervals));
    periods.iter().map(Interval::duration).fold(Elapsed::ended(0), Elapsed::plus)
}

/// Joins each interval to the first one that it overlaps or touches. The result is oldest first.
fn join_overlapping(mut outages: Vec<&Interval>) -> Vec<Interval> {
    sort_by_key(&mut outages, |outage| outage.start.time);

    let mut periods: Vec<Interval> = Vec::new();
    for outage in outages {
        match periods.last_mut() {
            Some(last) if last.is_ongoing || outage.end.time < last.end.time => {}
            Some(last) if outage.start.time <= last.end.time => last.extend_to(outage),
            _ => periods.push(outage.clone()),
        }
    }
    periods
}

impl ClusterHistory {
    /// The events with all folds opened, in log order.
    pub(crate) fn expanded_events(&self) -> Vec<&ClusterEvent> {
        let mut all = Vec::new();
        let mut folded = Vec::from_iter(self.events.iter().rev());
        while let Some(event) = folded.pop() {
            if event.is_aggregate() {
                folded.extend(event.children.iter().rev());
            } else {
                all.push(event);
            }
        }
        for events in all.chunk_by_mut(|_, next| !next.is_reset()) {
            events.sort_by_key(|event| event.start.offset);
        }
        all
    }

    /// What was already wrong when the period began, the worst first. `bounds` are those of this
    /// history.
    pub(crate) fn problems_at_start(&self, bounds: HistoryBounds) -> Vec<&Interval> {
        let from_start = HistoryBounds { to: None, ..bounds };
        let log_start = self.replayed_range.map(|(first, _)| first);

        let mut problems = Vec::new();
        for interval in &self.intervals {
            let start = interval.start;
            let began_earlier = (interval.began_before_log && Some(start) == log_start)
                || !from_start.contains(start.offset, Some(start.time));
            let is_absent_broker =
                matches!(interval.kind, IntervalKind::Broker { .. }) && !interval.is_broker_up();
            if began_earlier && (interval.is_partition_problem() || is_absent_broker) {
                problems.push(interval);
            }
        }
        sort_by_key(&mut problems, |interval| Reverse(interval.severity()));
        problems
    }

    /// The periods in which a broker may be up or down, each with its ID. They begin where the
    /// history does, or where it resumes after a gap.
    pub(crate) fn unknown_phases(&self) -> Vec<(i32, PointInTime, PointInTime)> {
        let Some((_, last)) = self.replayed_range else { return Vec::new() };
        let mut known_since: BTreeMap<i32, BTreeSet<PointInTime>> = BTreeMap::new();
        for interval in &self.intervals {
            if let IntervalKind::Broker { id, .. } = interval.kind {
                known_since.entry(id).or_default().insert(interval.start);
            }
        }

        let mut periods = Vec::new();
        for &(id, start) in &self.coverage.brokers_of_unknown_phase {
            let end = known_since.get(&id).and_then(|points| points.range(start..).next());
            periods.push((id, start, end.copied().unwrap_or(last)));
        }
        periods
    }
}
