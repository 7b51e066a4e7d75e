//! How a log ends: whether its brokers were stopped, or had just been started.

mod node_exit;

pub(crate) use node_exit::{
    NodeExit, has_broker_files, has_clean_shutdown_file, has_outlived_its_broker,
};

use super::PointInTime;
use super::log_activity::LogActivity;
use crate::base::ids::{Offset, Timestamp};
use crate::image::{DecodedRecord, Image};
use crate::kafka::codes::{fencing_change, shutdown_change};
use crate::kafka::levels;
use crate::log::{Batch, BatchItem, ChangeRun, Log};
use crate::record::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, Frame, MetadataRecord, NoOpRecord,
    PartitionChangeRecord, RegisterBrokerRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
};
use BrokerEvent as E;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum gap between brokers leaving in one shutdown: 5 minutes.
const MAX_MS_BETWEEN_BROKER_STOPS: i64 = 300_000;
/// Brokers that are killed together are fenced within a minute.
const MAX_FENCING_SPREAD_MS: i64 = 60_000;
/// A controller elects leaders at once when it fences a broker.
const MAX_FAILOVER_MS: i64 = 10_000;
/// How many batches to search backwards: about half a day of an idle cluster.
const MAX_SCANNED_BATCHES: usize = 100_000;

/// A run of brokers leaving at the end of a log, with none coming back up afterwards.
///
/// A shutdown writes nearly the same records as an outage: brokers are fenced and partitions lose
/// their leaders. `stopped_entire_cluster` tells them apart. The run begins after the last event
/// that implies a running cluster: a broker that crashed while others served, one that registered,
/// or one that was unregistered after leaving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shutdown {
    /// The index of its first batch in the log.
    pub first_batch_index: usize,
    /// The base offset of that batch.
    pub start_offset: Offset,
    /// When the last broker left, or the first one registered again.
    pub last_event: PointInTime,
    /// The brokers that left, by id.
    pub stopped_brokers: BTreeMap<i32, BrokerStop>,
    /// Milliseconds that the log continued after the last one had left.
    pub ms_after_last_departure: i64,
    /// Whether partition leaders were elected later, which shows that a controller and some brokers
    /// kept running.
    pub has_later_partition_elections: bool,
    /// The election with which the controllers came back after the last broker had left.
    pub controller_restart: Option<PointInTime>,
    /// Like `ms_after_last_departure`, but including the records past the requested moment.
    ms_to_end_ignoring_cutoff: i64,
}

/// How a cluster was stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum StopKind {
    /// Every broker did a controlled shutdown.
    Clean,
    /// A broker was killed or copied before it had closed its logs.
    Unfinished,
    /// A broker led no partition, so its records are the same whether it was stopped or killed.
    Unknown,
}

/// How a broker leaves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BrokerStop {
    /// Whether it had entered controlled shutdown.
    pub is_controlled: bool,
    /// It has registered again since, but does not serve clients yet.
    pub has_reregistered: bool,
}

/// A broker lifecycle event or partition election.
#[derive(Clone, Copy)]
enum BrokerEvent {
    ShutdownStarted(i32),
    /// Fenced without a controlled shutdown.
    FencedUncleanly(i32),
    /// Fenced at the end of a controlled shutdown.
    Stopped(i32),
    Registered(i32),
    Unregistered(i32),
    /// Unregistered shortly after it had left.
    UnregisteredAfterStop,
    Unfenced,
    /// A partition got a leader.
    PartitionElection,
}

/// An event and its position in the log.
struct PositionedEvent {
    event: BrokerEvent,
    /// The index of its batch.
    batch_index: usize,
    offset: Offset,
    time: Timestamp,
    /// Milliseconds that the log continued after it, excluding time without an active controller.
    uptime_ms_to_log_end: i64,
}

impl Shutdown {
    /// The controller of a combined node stops within a minute of its broker.
    pub(crate) const MAX_CONTROLLER_STOP_LAG_MS: i64 = 60_000;
    /// Detects a shutdown at the end of a log.
    pub(crate) fn detect(log: &Log) -> Option<Self> {
        let LogTail { events_newest_first, partition_election_time, controller_restart } =
            read_log_tail(log);
        let mut run: Option<Self> = None;
        // The last controlled shutdown, the last killed broker, and the first registration after
        // them.
        let [mut last_controlled, mut last_killed, mut first_registered] =
            [None::<&PositionedEvent>; 3];
        for entry in &events_newest_first {
            let precedes = |other: Option<&PositionedEvent>| {
                other.is_some_and(|it| it.batch_index > entry.batch_index)
            };
            let ms_until_last_kill =
                last_killed.map(|last| entry.uptime_ms_to_log_end - last.uptime_ms_to_log_end);
            // A broker that leads nothing stops without a controlled shutdown.
            let is_just_before_shutdown = last_controlled.is_some_and(|last| {
                entry.uptime_ms_to_log_end - last.uptime_ms_to_log_end <= MAX_FAILOVER_MS
            });
            let id = match entry.event {
                E::FencedUncleanly(_)
                    if (precedes(last_controlled) && !is_just_before_shutdown)
                        || ms_until_last_kill > Some(MAX_FENCING_SPREAD_MS) =>
                {
                    break;
                }
                // After a cold start, the first broker may register just before the old sessions of
                // the others expire.
                E::Registered(id)
                    if last_controlled.is_none()
                        && ms_until_last_kill.is_some_and(|ms| ms <= MAX_FAILOVER_MS) =>
                {
                    id
                }
                E::Registered(_) | E::UnregisteredAfterStop
                    if precedes(last_controlled) || precedes(last_killed) =>
                {
                    break;
                }
                E::ShutdownStarted(id)
                | E::FencedUncleanly(id)
                | E::Stopped(id)
                | E::Registered(id) => id,
                E::Unregistered(_)
                | E::UnregisteredAfterStop
                | E::Unfenced
                | E::PartitionElection => continue,
            };
            let run = run.get_or_insert_with(|| Self {
                first_batch_index: entry.batch_index,
                start_offset: entry.offset,
                last_event: PointInTime { offset: entry.offset, time: entry.time },
                stopped_brokers: BTreeMap::new(),
                ms_after_last_departure: entry.uptime_ms_to_log_end,
                has_later_partition_elections: partition_election_time
                    .is_some_and(|time| time.millis_since(entry.time) > MAX_FAILOVER_MS),
                controller_restart,
                ms_to_end_ignoring_cutoff: entry
                    .uptime_ms_to_log_end
                    .saturating_add(uptime_ms_after_cutoff(log)),
            });
            run.first_batch_index = match entry.event {
                E::FencedUncleanly(_) => first_fencing_batch(log, entry.batch_index),
                _ => entry.batch_index,
            };
            run.start_offset = log
                .batch(run.first_batch_index)
                .map_or(entry.offset, |batch| batch.header.base_offset);
            let departure = run.stopped_brokers.entry(id).or_default();
            match entry.event {
                E::ShutdownStarted(_) => {
                    departure.is_controlled = true;
                    last_controlled.get_or_insert(entry);
                }
                E::FencedUncleanly(_) => last_killed = last_killed.or(Some(entry)),
                E::Registered(_) => {
                    departure.has_reregistered = true;
                    first_registered = Some(entry);
                }
                _ => {}
            }
        }
        let mut run = run?;
        let left = last_controlled.into_iter().chain(last_killed).max_by_key(|entry| entry.offset);
        if let Some(last) = first_registered.or(left) {
            run.last_event = PointInTime { offset: last.offset, time: last.time };
        }
        Some(run)
    }

    /// Whether a record within the run could have been caused by the shutdown.
    pub(crate) fn may_have_caused(record: &MetadataRecord<'_>) -> bool {
        match record {
            MetadataRecord::RegisterBroker(r) => r.fenced,
            MetadataRecord::BrokerRegistrationChange(r) => {
                r.fenced.value() == fencing_change::FENCE
                    || r.in_controlled_shutdown.value() == shutdown_change::IN_CONTROLLED_SHUTDOWN
            }
            other => {
                matches!(other, MetadataRecord::FenceBroker(_) | MetadataRecord::PartitionChange(_))
            }
        }
    }

    /// Whether it stopped the whole cluster in `before`: no broker is left, or no majority of the
    /// voters. If not, the brokers that left are down.
    pub(crate) fn stopped_entire_cluster(&self, before: &Image) -> bool {
        let brokers = before.cluster().brokers();
        let mut up = brokers
            .values()
            .filter(|broker| !broker.fenced && !broker.in_controlled_shutdown)
            .peekable();
        if up.peek().is_none() {
            return false;
        }
        if up.all(|broker| self.stopped_brokers.contains_key(&broker.id)) {
            return self.is_likely_deliberate(before);
        }
        // A registration or election implies an active controller.
        let has_kept_running = self.has_later_partition_elections
            || self.has_reregistered_broker()
            || (self.controller_restart.is_some() && has_outlived_its_broker(before.log()));
        if has_kept_running
            || self.ms_to_end_ignoring_cutoff > Self::MAX_CONTROLLER_STOP_LAG_MS
            || self.has_crashed_broker(before)
        {
            return false;
        }
        // The last nodes cannot record their own stop, so only their files show whether they ran
        // on.
        let is_stopped = match NodeExit::detect(before.log()) {
            NodeExit::CleanlyStopped => true,
            NodeExit::RunningOrKilled => {
                self.stopped_local_broker(before.log()).is_some()
                    || self.ends_before_resignation(before.log())
            }
            NodeExit::Unknown => self.is_controlled(),
        };
        // A combined node also leaves as a voter, and one that was already down had no vote.
        let has_left = |id| {
            self.stopped_brokers.contains_key(&id)
                || brokers.get(&id).is_some_and(|broker| broker.fenced)
        };
        is_stopped && departed_voters_if_no_quorum(before, has_left).is_some()
    }

    /// Whether the shutdown was controlled, or no broker crashed and the log ends soon after.
    /// `image` is the state before it or, if that is unknown, after it.
    pub(crate) fn is_likely_deliberate(&self, image: &Image) -> bool {
        self.is_controlled()
            || self.ms_to_end_ignoring_cutoff <= MAX_MS_BETWEEN_BROKER_STOPS
                && !self.has_crashed_broker(image)
    }

    /// Whether a broker was fenced while it led partitions. After a cold start that is how the old
    /// sessions end.
    // Kafka: BrokerHeartbeatManager.calculateNextBrokerState skips the controlled shutdown only
    // without leaderships.
    fn has_crashed_broker(&self, image: &Image) -> bool {
        let level = image.features().metadata_version();
        if self.has_reregistered_broker()
            || level.is_none_or(|(level, _)| level < levels::CONTROLLED_SHUTDOWN)
        {
            return false;
        }
        let uncontrolled =
            self.stopped_brokers.iter().filter(|(_, departure)| !departure.is_controlled);
        let brokers = uncontrolled.filter_map(|(id, _)| image.cluster().brokers().get(id));
        let (fenced, up): (Vec<_>, Vec<_>) =
            brokers.filter(|b| !b.in_controlled_shutdown).partition(|b| b.fenced);
        let up: BTreeSet<i32> = up.iter().map(|broker| broker.id).collect();
        let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
        !fenced.is_empty() && image.topics().partition_counts().offline > 0
            || !up.is_empty() && partitions.any(|partition| up.contains(&partition.leader().0))
    }

    /// Whether this node still led when its files end, moments after the last broker left. It has
    /// then not outlived its majority.
    // Kafka: LeaderState.timeUntilCheckQuorumExpires has such a leader resign after three seconds.
    fn ends_before_resignation(&self, log: &Log) -> bool {
        const CHECK_QUORUM_MS: i64 = 3000;
        let files = log.side_files();
        let node = files.meta_properties.as_ref().and_then(|file| file.node_id);
        let is_leader =
            files.quorum_state.as_ref().is_some_and(|file| Some(file.leader_id) == node);
        is_leader && self.ms_to_end_ignoring_cutoff < CHECK_QUORUM_MS
    }

    /// The id of this node, if its broker took part.
    fn stopped_local_broker(&self, log: &Log) -> Option<i32> {
        let local = log.side_files().meta_properties.as_ref()?.node_id?.0;
        self.stopped_brokers.contains_key(&local).then_some(local)
    }

    /// How the brokers were stopped, according to the records and the files of this node.
    pub(crate) fn stop_kind(&self, log: &Log) -> StopKind {
        let local = self.stopped_local_broker(log);
        let closed = if local.is_some() && has_clean_shutdown_file(log) { local } else { None };

        if local.is_some() && closed.is_none() && NodeExit::detect(log) == NodeExit::RunningOrKilled
        {
            StopKind::Unfinished
        } else if self
            .stopped_brokers
            .iter()
            .all(|(id, departure)| departure.is_controlled || closed == Some(*id))
        {
            StopKind::Clean
        } else {
            StopKind::Unknown
        }
    }

    /// Whether the controllers kept running long after the last broker left.
    pub(crate) fn controllers_kept_running(&self) -> bool {
        self.ms_after_last_departure > MAX_MS_BETWEEN_BROKER_STOPS
    }

    /// Whether it began before the end of the snapshot, so that replay never passes through the
    /// state before it.
    pub(crate) fn began_before_snapshot(&self, log: &Log) -> bool {
        self.start_offset < log.first_applied_offset()
    }

    /// Whether all brokers did a controlled shutdown.
    pub(crate) fn is_controlled(&self) -> bool {
        self.stopped_brokers.values().all(|broker| broker.is_controlled)
    }

    /// Whether any broker has registered again.
    pub(crate) fn has_reregistered_broker(&self) -> bool {
        self.stopped_brokers.values().any(|broker| broker.has_reregistered)
    }
}

/// The end of a log.
struct LogTail {
    /// The broker events since the last unfencing, newest first, up to a gap of more than
    /// `MAX_MS_BETWEEN_BROKER_STOPS`.
    events_newest_first: Vec<PositionedEvent>,
    /// When a partition got a leader after them.
    partition_election_time: Option<Timestamp>,
    /// The last election after them that ended a pause.
    controller_restart: Option<PointInTime>,
}

fn read_log_tail(log: &Log) -> LogTail {
    let mut events_newest_first = Vec::new();
    let mut partition_election_time = None;
    let mut controller_restart = None;
    // The following batch, the time to the end of the log, and that time for the most recently
    // visited event.
    let mut next_batch: Option<Batch<'_>> = None;
    let mut uptime_ms_to_log_end = 0i64;
    let mut last_event_ms = None::<i64>;
    let mut has_seen_no_op = false;
    let scanned = log.batch_count().saturating_sub(MAX_SCANNED_BATCHES)..log.batch_count();
    let batches = log.folded_batches_in(scanned).rev();
    let batches = batches
        .filter(|batch| batch.may_be_applied() && log.is_within_cutoff(batch.header.base_offset));
    'log: for batch in batches.take_while(|batch| !batch.in_snapshot() && !batch.is_inferred()) {
        let batch_index = batch.index;
        let time = batch.header.max_timestamp;
        if let Some(later) = next_batch {
            let gap = later.header.max_timestamp.millis_since(time).max(0);
            let silent = gap >= LogActivity::MIN_CONTROLLER_GAP_MS
                && later.idle_count_before() == 0
                && (has_seen_no_op || later.header.epoch > batch.header.epoch);
            uptime_ms_to_log_end =
                uptime_ms_to_log_end.saturating_add(if silent { 0 } else { gap });
            if last_event_ms.is_none() && is_controller_restart(&batch, &later) {
                controller_restart.get_or_insert(PointInTime {
                    offset: later.header.base_offset,
                    time: later.header.max_timestamp,
                });
            }
        }
        next_batch = Some(batch);
        let is_before_shutdown = last_event_ms
            .is_some_and(|last| uptime_ms_to_log_end - last > MAX_MS_BETWEEN_BROKER_STOPS);
        if is_before_shutdown || events_newest_first.len() > MAX_SCANNED_BATCHES {
            break;
        }
        let needs_election = last_event_ms.is_none() && partition_election_time.is_none();
        for (offset, event) in
            broker_events(&batch, &mut has_seen_no_op, needs_election).into_iter().rev()
        {
            match event {
                E::Unfenced => break 'log,
                E::PartitionElection => {
                    partition_election_time.get_or_insert(time);
                    continue;
                }
                E::Unregistered(_) => {}
                _ => last_event_ms = Some(uptime_ms_to_log_end),
            }
            events_newest_first.push(PositionedEvent {
                event,
                batch_index,
                offset,
                time,
                uptime_ms_to_log_end,
            });
        }
    }
    // What a fencing or an unregistration means depends on earlier events.
    let mut shutting_down = BTreeSet::new();
    let mut fenced = BTreeSet::new();
    for entry in events_newest_first.iter_mut().rev() {
        match entry.event {
            E::ShutdownStarted(id) => _ = shutting_down.insert(id),
            E::FencedUncleanly(id) if shutting_down.contains(&id) => entry.event = E::Stopped(id),
            E::FencedUncleanly(id) => _ = fenced.insert(id),
            E::Unregistered(id) if shutting_down.contains(&id) || fenced.contains(&id) => {
                entry.event = E::UnregisteredAfterStop
            }
            _ => {}
        }
    }
    LogTail { events_newest_first, partition_election_time, controller_restart }
}

/// Whether the controllers were off between two adjacent batches. A failover takes only a few
/// seconds.
fn is_controller_restart(earlier: &Batch<'_>, later: &Batch<'_>) -> bool {
    let earlier = &earlier.header;
    let later = &later.header;
    later.epoch > earlier.epoch
        && later.max_timestamp.millis_since(earlier.max_timestamp) > MAX_FAILOVER_MS
}

/// Milliseconds that the controllers ran on after the requested moment, up to just over
/// `MAX_MS_BETWEEN_BROKER_STOPS`.
fn uptime_ms_after_cutoff(log: &Log) -> i64 {
    let Some(until) = log.cutoff_offset() else { return 0 };
    if !log.has_records_past_cutoff() {
        return 0;
    }

    let from = log.split_batches_at_offset(until).0.saturating_sub(1);
    let batches = (from..log.batch_count()).filter_map(|index| log.batch(index));
    let mut batches = batches.filter(|batch| batch.may_be_applied() && !batch.in_snapshot());
    let Some(mut last) = batches.next() else { return 0 };
    let start = last.header.max_timestamp.0;
    let mut ahead = 0;
    for batch in batches {
        if ahead > MAX_MS_BETWEEN_BROKER_STOPS || is_controller_restart(&last, &batch) {
            break;
        }
        ahead = batch.header.max_timestamp.0.saturating_sub(start).max(0);
        last = batch;
    }
    ahead
}

/// The voters that are combined nodes and whose broker is down or leaving, if the others are no
/// majority.
pub(crate) fn stopped_voters_if_no_quorum(image: &Image) -> Option<Vec<i32>> {
    let brokers = image.cluster().brokers();
    departed_voters_if_no_quorum(image, |id| {
        brokers.get(&id).is_some_and(|broker| broker.fenced || broker.in_controlled_shutdown)
    })
}

/// The combined nodes whose broker is unfenced although its process has ended, and the election
/// after which that showed. `None` if there are none.
///
/// Broker and controller are one process. So once the controller has registered anew, the broker
/// from before is dead. It is fenced only when its session expires.
pub(crate) fn restarted_combined_nodes(image: &Image) -> Option<(PointInTime, Vec<i32>)> {
    let log = image.log();
    let now = image.provenance();
    let election = log.origin(image.quorum().leader_of(now.epoch)?.record)?;
    // A controller also registers after an upgrade to 3.7-IV0. Its broker then outlives a session.
    if election.in_snapshot || now.time.millis_since(election.time) > MAX_FENCING_SPREAD_MS {
        return None;
    }

    let mut ids = Vec::new();
    for broker in image.cluster().brokers().values().filter(|broker| !broker.fenced) {
        let is_new = match image.cluster().controllers().get(&broker.id) {
            Some(controller) => {
                let registered = log.origin(controller.registration)?;
                !registered.in_snapshot && registered.offset > election.offset
            }
            // Below 3.7-IV0 no controller registers, but an only voter is elected once per start.
            None => matches!(image.quorum().voter_ids()[..], [voter] if voter.0 == broker.id),
        };
        let unfenced = log.origin(broker.fenced_change_record)?;
        let broker_registered = log.origin(broker.registration)?;
        if is_new && unfenced.offset.max(broker_registered.offset) < election.offset {
            ids.push(broker.id);
        }
    }
    if ids.is_empty() {
        return None;
    }
    Some((PointInTime { offset: election.offset, time: election.time }, ids))
}

fn departed_voters_if_no_quorum(image: &Image, has_left: impl Fn(i32) -> bool) -> Option<Vec<i32>> {
    let voters = image.quorum().voter_ids();
    let left: Vec<i32> = voters.iter().map(|voter| voter.0).filter(|id| has_left(*id)).collect();
    (!voters.is_empty() && left.len() >= voters.len().div_ceil(2)).then_some(left)
}

/// The index of the first batch of a fencing. The controller writes the partition changes first, in
/// separate batches if there are many.
fn first_fencing_batch(log: &Log, last_batch_index: usize) -> usize {
    let time = |batch: &Batch<'_>| batch.header.max_timestamp.0;
    let Some(fenced_at) = log.batch(last_batch_index).as_ref().map(time) else {
        return last_batch_index;
    };
    let is_fencing_batch = |batch: &Batch<'_>| {
        let mut values = batch.records().map_while(Result::ok).filter_map(|record| record.value);
        let is_change = |value| {
            Frame::parse(value).is_ok_and(|frame| frame.api_key == PartitionChangeRecord::API_KEY)
        };
        let is_recent = fenced_at.saturating_sub(time(batch)) <= 1000;
        !batch.in_snapshot() && batch.may_be_applied() && is_recent && values.all(is_change)
    };
    let before = (0..last_batch_index).rev().take(MAX_SCANNED_BATCHES);
    before
        .take_while(|batch_index| {
            log.batch(*batch_index).is_some_and(|batch| is_fencing_batch(&batch))
        })
        .last()
        .unwrap_or(last_batch_index)
}

/// Returns the broker events in a batch, plus partition elections if `include_elections` is set.
/// Sets `has_seen_no_op` if it sees a NoOp record.
fn broker_events(
    batch: &Batch<'_>,
    has_seen_no_op: &mut bool,
    include_elections: bool,
) -> Vec<(Offset, BrokerEvent)> {
    const BROKER_RECORD_KEYS: [i16; 5] = [
        RegisterBrokerRecord::API_KEY,
        UnregisterBrokerRecord::API_KEY,
        FenceBrokerRecord::API_KEY,
        UnfenceBrokerRecord::API_KEY,
        BrokerRegistrationChangeRecord::API_KEY,
    ];
    let mut events = Vec::new();
    if batch.header.is_control() {
        return events;
    }
    for item in batch.items().map_while(Result::ok) {
        let record = match item {
            BatchItem::Changes(run) if include_elections => {
                events.extend(elections_in(run, batch.log));
                continue;
            }
            BatchItem::Changes(_) => continue,
            BatchItem::Record(record) if batch.log.is_within_cutoff(record.offset) => record,
            BatchItem::Record(_) => break,
        };
        let Some(api_key) = record.api_key() else { continue };
        *has_seen_no_op |= api_key == NoOpRecord::API_KEY;
        let is_wanted = include_elections && api_key == PartitionChangeRecord::API_KEY;
        if !is_wanted && !BROKER_RECORD_KEYS.contains(&api_key) {
            continue;
        }
        let mut add = |event| events.push((record.offset, event));
        match DecodedRecord::decode(batch.log, &record).record_ignoring_trailing_bytes() {
            Some(MetadataRecord::RegisterBroker(r)) if r.fenced => add(E::Registered(r.broker_id)),
            Some(MetadataRecord::RegisterBroker(_) | MetadataRecord::UnfenceBroker(_)) => {
                add(E::Unfenced)
            }
            Some(MetadataRecord::UnregisterBroker(r)) => add(E::Unregistered(r.broker_id)),
            Some(MetadataRecord::FenceBroker(r)) => add(E::FencedUncleanly(r.id)),
            Some(MetadataRecord::BrokerRegistrationChange(r)) => {
                if r.in_controlled_shutdown.value() == shutdown_change::IN_CONTROLLED_SHUTDOWN {
                    add(E::ShutdownStarted(r.broker_id));
                }
                match r.fenced.value() {
                    fencing_change::FENCE => add(E::FencedUncleanly(r.broker_id)),
                    fencing_change::UNFENCE => add(E::Unfenced),
                    _ => {}
                }
            }
            Some(MetadataRecord::PartitionChange(r)) if r.leader.value() >= 0 => {
                add(E::PartitionElection)
            }
            _ => {}
        }
    }
    events
}

fn elections_in(run: ChangeRun<'_>, log: &Log) -> impl Iterator<Item = (Offset, BrokerEvent)> {
    let offsets = (0..).map(move |n| run.first_offset.plus(n));
    run.changes().zip(offsets).filter_map(move |(change, offset)| {
        let is_election = log.is_within_cutoff(offset) && change.record()?.leader.value() >= 0;
        is_election.then_some((offset, E::PartitionElection))
    })
}
