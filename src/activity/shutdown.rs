//! How a log ends: whether its brokers were stopped, or had just been started.

use super::{Exit, has_clean_shutdown_file};
use crate::ids::{Offset, Timestamp};
use crate::image::{DecodedRecord, Image};
use crate::kafka::levels;
use crate::log::{Batch, Log};
use crate::record::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, Frame, MetadataRecord, NoOpRecord, PartitionChangeRecord,
    RegisterBrokerRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A run of brokers leaving at the end of a log, with none coming back up afterwards.
///
/// A shutdown writes nearly the same records as an outage: brokers are fenced and partitions lose their leaders.
/// [`Shutdown::is_whole`] tells them apart. The run begins after the last event that implies a
/// running cluster: a broker that crashed while others served, one that registered, or one that was unregistered after
/// leaving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shutdown {
    /// The index of its first batch in the log.
    pub batch: usize,
    /// The base offset of that batch.
    pub begin: Offset,
    /// The offset at which the last broker left, or the first one registered again.
    pub offset: Offset,
    /// When that was written.
    pub time: Timestamp,
    /// The brokers that left, by id.
    pub brokers: BTreeMap<i32, Leaves>,
    /// Milliseconds that the log continued after the last one had left.
    pub after: i64,
    /// Whether partition leaders were elected later, which shows that a controller and some brokers kept running.
    pub went_on: bool,
    /// The election with which the controllers came back after the last broker had left.
    pub restart: Option<(Offset, Timestamp)>,
    /// Like `after`, but including the records past the requested moment.
    ran_on: i64,
}

/// How a cluster was stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Stop {
    /// Every broker did a controlled shutdown.
    Clean,
    /// The broker of this node began to shut down, and was killed or copied before it had closed its logs.
    Unfinished,
    /// A broker led no partition, so its records are the same whether it was stopped or killed.
    Unknown,
}

/// How a broker leaves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leaves {
    /// Whether it had entered controlled shutdown.
    pub announced: bool,
    /// It has registered again since, but does not serve clients yet.
    pub starting: bool,
}

/// A broker lifecycle event or partition election.
#[derive(Clone, Copy)]
enum Event {
    Announces(i32),
    Fenced {
        id: i32,
        /// Whether it had entered controlled shutdown.
        announced: bool,
    },
    Registers(i32),
    Unregistered {
        id: i32,
        /// Whether it had left shortly before.
        had_left: bool,
    },
    /// A broker was unfenced.
    Up,
    /// A partition got a leader.
    Elected,
}

/// An event and its position in the log.
struct Seen {
    event: Event,
    /// The index of its batch.
    place: usize,
    offset: Offset,
    time: Timestamp,
    /// Milliseconds that the log continued after it, excluding time without an active controller.
    after: i64,
}

impl Shutdown {
    /// The maximum gap between brokers leaving in one shutdown: 5 minutes.
    const TOGETHER: i64 = 300_000;
    /// Brokers that are killed together are fenced within a minute.
    const KILLED: i64 = 60_000;
    /// A controller elects leaders at once when it fences a broker.
    const AT_ONCE: i64 = 10_000;
    /// A minute without a record means that no controller was active.
    const SILENT: i64 = 60_000;
    /// The controller of a combined node stops within a minute of its broker.
    pub const NODE_STOPS: i64 = 60_000;
    /// How many batches to search backwards: about half a day of an idle cluster.
    const LOOKED_AT: usize = 100_000;

    /// Detects a shutdown at the end of a log.
    pub fn of(log: &Log) -> Option<Self> {
        let Tail { seen, elected, restart } = last_events(log);
        let mut run: Option<Self> = None;
        // The last controlled shutdown, the last killed broker, and the first registration after them.
        let (mut announces, mut killed, mut registers) = (None::<&Seen>, None::<&Seen>, None::<&Seen>);
        for one in &seen {
            let is_later = |other: Option<&Seen>| other.is_some_and(|other| other.place > one.place);
            let id = match one.event {
                Event::Fenced { announced: false, .. }
                    if is_later(announces)
                        || killed.is_some_and(|last| one.after.saturating_sub(last.after) > Self::KILLED) =>
                {
                    break;
                }
                // After a cold start, the first broker may register just before the old sessions of the others expire.
                Event::Registers(id)
                    if announces.is_none()
                        && killed.is_some_and(|last| one.after.saturating_sub(last.after) <= Self::AT_ONCE) =>
                {
                    id
                }
                Event::Registers(_) | Event::Unregistered { had_left: true, .. }
                    if is_later(announces) || is_later(killed) =>
                {
                    break;
                }
                Event::Announces(id) | Event::Fenced { id, .. } | Event::Registers(id) => id,
                Event::Unregistered { .. } | Event::Up | Event::Elected => continue,
            };
            let run = run.get_or_insert_with(|| Self {
                batch: one.place,
                begin: one.offset,
                offset: one.offset,
                time: one.time,
                brokers: BTreeMap::new(),
                after: one.after,
                went_on: elected.is_some_and(|elected| elected.0.saturating_sub(one.time.0) > Self::AT_ONCE),
                restart,
                ran_on: one.after.saturating_add(time_ahead(log)),
            });
            run.batch = match one.event {
                Event::Fenced { announced: false, .. } => first_of_fencing(log, one.place),
                _ => one.place,
            };
            run.begin = log.batch(run.batch).map_or(one.offset, |batch| batch.header().base_offset);
            let leaves = run.brokers.entry(id).or_default();
            match one.event {
                Event::Announces(_) => {
                    leaves.announced = true;
                    announces.get_or_insert(one);
                }
                Event::Fenced { announced: false, .. } => {
                    killed.get_or_insert(one);
                }
                Event::Registers(_) => {
                    leaves.starting = true;
                    registers = Some(one);
                }
                Event::Fenced { .. } | Event::Unregistered { .. } | Event::Up | Event::Elected => {}
            }
        }
        let mut run = run?;
        let left = announces.into_iter().chain(killed).max_by_key(|one| one.offset);
        if let Some(last) = registers.or(left) {
            (run.offset, run.time) = (last.offset, last.time);
        }
        Some(run)
    }

    /// Whether a record within the run could have been caused by the shutdown.
    pub fn writes(record: &MetadataRecord<'_>) -> bool {
        match record {
            MetadataRecord::RegisterBroker(r) => r.fenced,
            MetadataRecord::BrokerRegistrationChange(r) => {
                r.fenced.value() == 1 || r.in_controlled_shutdown.value() == 1
            }
            other => matches!(other, MetadataRecord::FenceBroker(_) | MetadataRecord::PartitionChange(_)),
        }
    }

    /// Whether it stopped the whole cluster in `before`: no broker is left, or no majority of the voters. If not, the
    /// brokers that left are down.
    pub fn is_whole(&self, before: &Image) -> bool {
        let brokers = before.cluster().brokers();
        let mut up = brokers.values().filter(|broker| !broker.fenced && !broker.in_controlled_shutdown).peekable();
        if up.peek().is_none() {
            return false;
        }
        if up.all(|broker| self.brokers.contains_key(&broker.id)) {
            return self.is_end(before);
        }
        // A registration or election implies an active controller.
        if self.went_on || self.is_over() || self.ran_on > Self::NODE_STOPS || self.has_crash(before) {
            return false;
        }
        // The last nodes cannot record their own stop, so only their files show whether they ran on.
        let is_stopped = match Exit::detect(before.log()) {
            Exit::Closed => true,
            Exit::Open => self.own(before.log()).is_some(),
            Exit::Unknown => self.is_in_order(),
        };
        // A combined node also leaves as a voter, and one that was already down had no vote.
        let has_left = |id| self.brokers.contains_key(&id) || brokers.get(&id).is_some_and(|broker| broker.fenced);
        is_stopped && majority(before, has_left).is_some()
    }

    /// Whether the shutdown was controlled, or no broker crashed and the log ends soon after. `image` is the state
    /// before it or, if that is unknown, after it.
    pub fn is_end(&self, image: &Image) -> bool {
        self.is_in_order() || self.ran_on <= Self::TOGETHER && !self.has_crash(image)
    }

    /// Whether a broker was fenced while it led partitions. After a cold start that is how the old sessions end.
    // Kafka: BrokerHeartbeatManager.calculateNextBrokerState skips the controlled shutdown only without leaderships.
    fn has_crash(&self, image: &Image) -> bool {
        let level = image.features().metadata_version();
        if self.is_over() || level.is_none_or(|(level, _)| level < levels::CONTROLLED_SHUTDOWN) {
            return false;
        }
        let unannounced = self.brokers.iter().filter(|(_, leaves)| !leaves.announced);
        let brokers = unannounced.filter_map(|(id, _)| image.cluster().brokers().get(id));
        let (fenced, up): (Vec<_>, Vec<_>) = brokers.filter(|b| !b.in_controlled_shutdown).partition(|b| b.fenced);
        let up: BTreeSet<i32> = up.iter().map(|broker| broker.id).collect();
        let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
        !fenced.is_empty() && image.topics().sums().offline > 0
            || !up.is_empty() && partitions.any(|partition| up.contains(&partition.leader().0))
    }

    /// The id of this node, if its broker took part.
    fn own(&self, log: &Log) -> Option<i32> {
        let own = log.side_files().meta_properties.as_ref()?.node_id?.0;
        self.brokers.contains_key(&own).then_some(own)
    }

    /// How the brokers were stopped, according to the records and the files of this node.
    pub fn stop(&self, log: &Log) -> Stop {
        let own = self.own(log);
        let closed = own.filter(|_| has_clean_shutdown_file(log));
        if own.is_some() && closed.is_none() && Exit::detect(log) == Exit::Open {
            Stop::Unfinished
        } else if self.brokers.iter().all(|(id, leaves)| leaves.announced || closed == Some(*id)) {
            Stop::Clean
        } else {
            Stop::Unknown
        }
    }

    /// Whether the controllers kept running long after the last broker left.
    pub fn left_controllers(&self) -> bool {
        self.after > Self::TOGETHER
    }

    /// Whether it began before the end of the snapshot, so that replay never passes through the state before it.
    pub fn is_in_checkpoint(&self, log: &Log) -> bool {
        self.begin < log.apply_from()
    }

    /// Whether all brokers did a controlled shutdown.
    pub fn is_in_order(&self) -> bool {
        self.brokers.values().all(|broker| broker.announced)
    }

    /// Whether any broker has registered again.
    pub fn is_over(&self) -> bool {
        self.brokers.values().any(|broker| broker.starting)
    }
}

/// The end of a log.
struct Tail {
    /// The broker events since the last unfencing, newest first, up to a gap of more than `TOGETHER`.
    seen: Vec<Seen>,
    /// When a partition got a leader after them.
    elected: Option<Timestamp>,
    /// The last election after them that ended a pause.
    restart: Option<(Offset, Timestamp)>,
}

fn last_events(log: &Log) -> Tail {
    let (mut seen, mut elected, mut restart) = (Vec::new(), None, None);
    // The following batch, the time to the end of the log, and that time for the most recently visited event.
    let mut behind: Option<Batch<'_>> = None;
    let (mut passed, mut last, mut no_ops) = (0i64, None::<i64>, false);
    'log: for place in (0..log.batch_count()).rev().take(Shutdown::LOOKED_AT) {
        let Some(batch) = log.batch(place).filter(|batch| batch.counts() && log.reaches(batch.header().base_offset))
        else {
            continue;
        };
        if batch.in_checkpoint() {
            break;
        }
        if let Some(later) = behind {
            let gap = later.header().max_timestamp.0.saturating_sub(batch.header().max_timestamp.0).max(0);
            let silent = gap >= Shutdown::SILENT && (no_ops || later.header().epoch > batch.header().epoch);
            passed = passed.saturating_add(if silent { 0 } else { gap });
            if last.is_none() && is_restart(&batch, &later) {
                restart.get_or_insert((later.header().base_offset, later.header().max_timestamp));
            }
        }
        behind = Some(batch);
        let is_far = last.is_some_and(|last| passed.saturating_sub(last) > Shutdown::TOGETHER);
        if is_far || seen.len() > Shutdown::LOOKED_AT {
            break;
        }
        let time = batch.header().max_timestamp;
        for (offset, event) in events(&batch, &mut no_ops, last.is_none() && elected.is_none()).into_iter().rev() {
            match event {
                Event::Up => break 'log,
                Event::Elected => {
                    elected.get_or_insert(time);
                    continue;
                }
                Event::Announces(_) | Event::Fenced { .. } | Event::Registers(_) => last = Some(passed),
                Event::Unregistered { .. } => {}
            }
            seen.push(Seen { event, place, offset, time, after: passed });
        }
    }
    // `announced` and `had_left` depend on earlier events, so fill them in oldest first.
    let (mut announcing, mut leaving) = (BTreeSet::new(), BTreeSet::new());
    for one in seen.iter_mut().rev() {
        match &mut one.event {
            Event::Announces(id) => {
                announcing.insert(*id);
                leaving.insert(*id);
            }
            Event::Fenced { id, announced } => {
                *announced = announcing.contains(id);
                leaving.insert(*id);
            }
            Event::Unregistered { id, had_left } => *had_left = leaving.contains(id),
            Event::Registers(_) | Event::Up | Event::Elected => {}
        }
    }
    Tail { seen, elected, restart }
}

/// Whether the controllers were off between two adjacent batches. A failover takes only a few seconds.
fn is_restart(earlier: &Batch<'_>, later: &Batch<'_>) -> bool {
    let (earlier, later) = (earlier.header(), later.header());
    later.epoch > earlier.epoch && later.max_timestamp.0.saturating_sub(earlier.max_timestamp.0) > Shutdown::AT_ONCE
}

/// Milliseconds that the controllers ran on after the requested moment, counted until it is more than `TOGETHER`.
fn time_ahead(log: &Log) -> i64 {
    let Some(until) = log.until().filter(|_| log.goes_on()) else { return 0 };
    let from = log.within(until).0.saturating_sub(1);
    let batches = (from..log.batch_count()).filter_map(|index| log.batch(index));
    let mut batches = batches.filter(|batch| batch.counts() && !batch.in_checkpoint());
    let Some(mut last) = batches.next() else { return 0 };
    let (start, mut ahead) = (last.header().max_timestamp.0, 0);
    for batch in batches {
        if ahead > Shutdown::TOGETHER || is_restart(&last, &batch) {
            break;
        }
        ahead = batch.header().max_timestamp.0.saturating_sub(start).max(0);
        last = batch;
    }
    ahead
}

/// The voters that are combined nodes and whose broker is down or leaving, if the others are no majority.
pub fn stopped_majority(image: &Image) -> Option<Vec<i32>> {
    let brokers = image.cluster().brokers();
    majority(image, |id| brokers.get(&id).is_some_and(|broker| broker.fenced || broker.in_controlled_shutdown))
}

/// The voters that have left, if the others are no majority.
fn majority(image: &Image, has_left: impl Fn(i32) -> bool) -> Option<Vec<i32>> {
    let voters = image.quorum().voter_ids();
    let left: Vec<i32> = voters.iter().map(|voter| voter.0).filter(|id| has_left(*id)).collect();
    (!voters.is_empty() && left.len() >= voters.len().div_ceil(2)).then_some(left)
}

/// The index of the first batch of a fencing. The controller writes the partition changes first, in separate batches if
/// there are many.
fn first_of_fencing(log: &Log, last: usize) -> usize {
    let time = |batch: &Batch<'_>| batch.header().max_timestamp.0;
    let Some(fences) = log.batch(last).as_ref().map(time) else { return last };
    let is_part = |batch: &Batch<'_>| {
        let mut values = batch.records().map_while(Result::ok).filter_map(|record| record.value());
        let is_change = |value| Frame::parse(value).is_ok_and(|frame| frame.api_key == PartitionChangeRecord::API_KEY);
        !batch.in_checkpoint() && batch.counts() && fences.saturating_sub(time(batch)) <= 1000 && values.all(is_change)
    };
    let before = (0..last).rev().take(Shutdown::LOOKED_AT);
    before.take_while(|place| log.batch(*place).is_some_and(|batch| is_part(&batch))).last().unwrap_or(last)
}

/// Returns the broker events in a batch, plus partition elections if `elections` is set. Sets `no_ops` if it sees a
/// NoOp record.
fn events(batch: &Batch<'_>, no_ops: &mut bool, elections: bool) -> Vec<(Offset, Event)> {
    const OF_BROKERS: [i16; 5] = [
        RegisterBrokerRecord::API_KEY,
        UnregisterBrokerRecord::API_KEY,
        FenceBrokerRecord::API_KEY,
        UnfenceBrokerRecord::API_KEY,
        BrokerRegistrationChangeRecord::API_KEY,
    ];
    let mut events = Vec::new();
    if batch.header().is_control() {
        return events;
    }
    for record in batch.records().map_while(Result::ok).take_while(|record| batch.log().reaches(record.offset())) {
        let Ok(frame) = Frame::parse(record.value().unwrap_or_default()) else { continue };
        *no_ops |= frame.api_key == NoOpRecord::API_KEY;
        let is_wanted = elections && frame.api_key == PartitionChangeRecord::API_KEY;
        if !is_wanted && !OF_BROKERS.contains(&frame.api_key) {
            continue;
        }
        let mut add = |event| events.push((record.offset(), event));
        match DecodedRecord::of(batch.log(), &record).record() {
            Some(MetadataRecord::RegisterBroker(r)) if r.fenced => add(Event::Registers(r.broker_id)),
            Some(MetadataRecord::RegisterBroker(_) | MetadataRecord::UnfenceBroker(_)) => add(Event::Up),
            Some(MetadataRecord::UnregisterBroker(r)) => {
                add(Event::Unregistered { id: r.broker_id, had_left: false });
            }
            Some(MetadataRecord::FenceBroker(r)) => add(Event::Fenced { id: r.id, announced: false }),
            Some(MetadataRecord::BrokerRegistrationChange(r)) => {
                if r.in_controlled_shutdown.value() == 1 {
                    add(Event::Announces(r.broker_id));
                }
                match r.fenced.value() {
                    1 => add(Event::Fenced { id: r.broker_id, announced: false }),
                    -1 => add(Event::Up),
                    _ => {}
                }
            }
            Some(MetadataRecord::PartitionChange(r)) if r.leader.value() >= 0 => add(Event::Elected),
            _ => {}
        }
    }
    events
}
