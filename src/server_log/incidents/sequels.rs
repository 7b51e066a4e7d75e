//! What the metadata shows of a node, a replica or an outage after a failure.

use super::episodes::{Circumstance, Past};
use super::{Ending, Entries, Incident, LogHistory, MAX_AFTERMATH_MS};
use crate::base::ids::{NodeId, Timestamp};
use crate::base::problem::Code;
use crate::base::text::{HumanTime, active_offset_ms_at_wall_clock};
use crate::evidence::Cluster;
use crate::history::{BrokerPhase, ClusterEventKind, ControllerChange, IntervalKind};
use crate::model::nodes::EventTime;
use crate::server_log::catalog::MessageKind;
use crate::server_log::layout::{LogTime, UtcOffset};
use crate::server_log::reading::{LoggedFailure, Timing, UnprovenStart};

/// What has ended a failure, although its log does not show that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sequel {
    Started(NodeId, Timestamp),
    Unregistered(NodeId, Timestamp),
    /// The replica was truncated while another broker led, and has caught up with the leader.
    CaughtUp(NodeId),
}

impl Sequel {
    pub(crate) fn describe(self, failure: &LoggedFailure) -> String {
        match self {
            Self::Started(id, time) => {
                format!("Node {id} has started since then, at {}.", HumanTime(time))
            }
            Self::Unregistered(id, time) => {
                format!("Node {id} has been unregistered since then, at {}.", HumanTime(time))
            }
            Self::CaughtUp(id) => {
                let partition = find_truncated_replica(failure)
                    .map_or_else(String::new, |(topic, index)| format!(" of {topic}-{index}"));
                format!(
                    "Broker {id} truncated its damaged replica{partition}, has fetched the missing \
                     messages from the leader, and is in the ISR again."
                )
            }
        }
    }
}

/// Whether the files could show that it is over.
pub(super) fn can_have_sequel(failure: &LoggedFailure) -> bool {
    let is_dated = failure.logged_by.is_some() && failure.last_time.is_some();
    let is_stop = failure.has_ended_run || failure.is_survived_overlap();
    let is_open_stop = is_stop && failure.timing != Timing::BeforeSuccessfulStart;
    is_dated && (is_open_stop || find_truncated_replica(failure).is_some())
}

/// Whether it is the controller's own note of an election, and not of lost messages.
pub(super) fn announces_election(failure: &LoggedFailure) -> bool {
    failure.message.is_some_and(|message| message.id == "unclean-election")
}

pub(super) fn find_truncated_replica(failure: &LoggedFailure) -> Option<(&str, i32)> {
    let message = failure.message?;
    if message.kind != MessageKind::Notice || !message.codes().any(|it| it == Code::CorruptReplica)
    {
        return None;
    }
    failure.subjects.topic.as_deref().zip(failure.subjects.partition)
}

impl LogHistory {
    pub(super) fn find_sequel(
        &self,
        failure: &LoggedFailure,
        cluster: &Cluster,
        past: &Past,
    ) -> Option<Sequel> {
        let id = failure.logged_by?;
        if let Some((topic, index)) = find_truncated_replica(failure) {
            let time = self.last_time_of(failure)?;
            let is_over = is_in_isr(cluster, (topic, index), id)
                && has_caught_up(past, (topic, index), id, time);
            return is_over.then_some(Sequel::CaughtUp(id));
        }

        // The files also have a start from before the clock was set back.
        let time = failure.last_time?;
        let mut lead = failure.clock_step.map_or(0, |step| step.lead_ms(time));
        if let Some(UnprovenStart::OutOfOrder { lead_ms, .. }) = failure.unproven_start {
            lead = lead.max(lead_ms);
        }
        let stop = Timestamp(self.latest_possible_time_of(failure)?.0.saturating_add(lead));

        let sequel = find_broker_sequel(past, cluster, id, failure.broker_epoch, stop)
            .or_else(|| find_controller_removal(past, cluster, id))
            .or_else(|| find_controller_start(cluster, id))?;
        let (Sequel::Started(_, time) | Sequel::Unregistered(_, time)) = sequel else {
            return None;
        };
        (time > stop).then_some(sequel)
    }

    /// Whether all entries of a retry or a refusal are from outages that have ended, or have ceased.
    pub(crate) fn has_ended(&self, failure: &LoggedFailure) -> bool {
        use MessageKind::{Refusal, Waiting};
        let Some(message) = failure.message else { return false };
        if failure.has_passed {
            return true;
        }
        let can_end = matches!(message.kind, Refusal | Waiting) || announces_election(failure);
        if !can_end || failure.is_of_startup {
            return false;
        }
        let has_ceased = |last: Option<Timestamp>| {
            last.zip(failure.ceased_before).is_some_and(|(last, limit)| last < limit)
        };
        let is_its = |it: &&Entries| {
            it.failure.has_message_of(failure) && it.failure.process == failure.process
        };

        let mut is_explained = false;
        for incident in &self.incidents {
            for entries in incident.entries.iter().filter(is_its) {
                let is_past = entries.is_dated() || has_ceased(entries.last_wall_time());
                if !incident.is_over() || !is_past {
                    return false;
                }
                is_explained = self.omitted_count == 0;
            }
        }
        let mut unexplained = self.unexplained.iter().map(|(_, entries)| entries).filter(is_its);
        if unexplained.any(|entries| !has_ceased(entries.last_wall_time())) {
            return false;
        }

        let last = failure.last_time.map(|time| time.wall);
        is_explained || has_ceased(last) || (message.shows_retry && self.ends_with_outage(failure))
    }

    /// Whether its last entry is among those of an outage that has ended.
    fn ends_with_outage(&self, failure: &LoggedFailure) -> bool {
        let Some(time) = failure.last_time else { return false };
        // The return of some broker does not show that a node has found a controller.
        let is_refusal = failure.message.is_some_and(|it| it.kind == MessageKind::Refusal);
        // The outage may be of another partition, so a client must have had time to be refused again.
        if is_refusal && !failure.is_followed_by_service {
            return false;
        }

        let ended = self.incidents.iter().filter(|incident| {
            incident.is_over()
                && (is_refusal || matches!(incident.circumstance, Circumstance::NoController(_)))
        });
        ended.flat_map(|incident| &incident.entries).any(|entries| {
            let is_within = entries.wall.is_some_and(|(first, last)| {
                first <= time.wall && time.wall.millis_since(last) <= MAX_AFTERMATH_MS
            });
            is_within && entries.is_dated() && entries.failure.process == failure.process
        })
    }

    /// Without a zone, a start counts only if it is later in every zone.
    fn latest_possible_time_of(&self, failure: &LoggedFailure) -> Option<Timestamp> {
        let LogTime { wall, uncertainty_ms, .. } = failure.last_time?;
        let given = active_offset_ms_at_wall_clock(wall).map(|ms| UtcOffset(ms).to_utc(wall));
        let in_any_zone = || UtcOffset::all().map(|zone| zone.to_utc(wall)).max();
        let time = self.last_time_of(failure).or(given).or_else(in_any_zone)?;
        Some(Timestamp(time.0.saturating_add(uncertainty_ms)))
    }
}

impl Incident {
    pub(crate) fn is_over(&self) -> bool {
        !self.is_lasting() && self.ending() == Some(Ending::Over)
    }
}

impl Entries {
    /// Whether their zone is in the log, or was given with `--time-zone`.
    pub(crate) fn is_dated(&self) -> bool {
        let given = self.last_wall_time().and_then(active_offset_ms_at_wall_clock);
        self.is_time_known() || given.is_some()
    }
}

/// The unregistration of a broker, or else the last time that it came up. `failed_epoch` is that
/// of the run that failed at `stop`.
fn find_broker_sequel(
    past: &Past,
    cluster: &Cluster,
    id: NodeId,
    failed_epoch: Option<i64>,
    stop: Timestamp,
) -> Option<Sequel> {
    let mut phases = past.index.cluster.intervals.iter().rev().filter_map(|it| match it.kind {
        IntervalKind::Broker { id: broker, state } if broker == id.0 => Some((state, it)),
        _ => None,
    });
    let (_, last) = phases.clone().next()?;
    let brokers = cluster.best_node().state().image().cluster().brokers();
    if !last.is_ongoing && !last.ends_at_gap && !brokers.contains_key(&id.0) {
        return Some(Sequel::Unregistered(id, last.end.time));
    }

    let (_, up) = phases.find(|(state, _)| *state == BrokerPhase::Up)?;
    let start = up.start_time();
    // A broker epoch is the offset of the registration, so it shows the order without a clock.
    let is_earlier = failed_epoch.is_some_and(|epoch| start.offset.0 < epoch);

    // A broker is unfenced before it opens its ports, so the run that failed may have been too.
    let mut registrations =
        past.history.registrations.range((id.0, i64::MIN)..=(id.0, start.offset.0));
    let is_same_run = registrations
        .next_back()
        .is_some_and(|((_, epoch), time)| Some(*epoch) == failed_epoch || *time <= stop);
    (start.is_exact && !is_earlier && !is_same_run).then_some(Sequel::Started(id, start.time))
}

/// The unregistration of a controller that has not come back.
fn find_controller_removal(past: &Past, cluster: &Cluster, id: NodeId) -> Option<Sequel> {
    if cluster.best_node().state().image().cluster().controllers().contains_key(&id.0) {
        return None;
    }
    let removal = past.index.cluster.events.iter().rfind(|event| {
        matches!(
            event.kind,
            ClusterEventKind::Controller(controller, ControllerChange::Unregistered)
                if controller == id.0
        )
    })?;
    Some(Sequel::Unregistered(id, removal.not_before.unwrap_or(removal.start.time)))
}

/// A node that is also a broker registers its controller even if its startup then fails.
fn find_controller_start(cluster: &Cluster, id: NodeId) -> Option<Sequel> {
    let files = cluster.static_configs(&[]);
    let file = files.iter().find(|file| file.node_id() == Some(id.0))?;
    if !file.is_controller() || file.is_broker() {
        return None;
    }

    let image = cluster.best_node().state().image();
    let controller = image.cluster().controllers().get(&id.0)?;
    let start = EventTime::from(&image.log().origin(controller.registration)?);
    let is_by_itself = controller.decommission_record.is_none();
    (start.is_exact && is_by_itself).then_some(Sequel::Started(id, start.time))
}

/// False too for a replica that was moved away or deleted.
fn is_in_isr(cluster: &Cluster, (topic, index): (&str, i32), id: NodeId) -> bool {
    let image = cluster.best_node().state().image();
    let partition = image.topics().by_name(topic).and_then(|topic| topic.partition(index));
    partition.is_some_and(|it| image.partition_view(it).isr.iter().any(|replica| replica == id.0))
}

/// Whether a replica was outside the ISR at a time, and has rejoined it under leaders that had all
/// messages.
fn has_caught_up(past: &Past, (topic, index): (&str, i32), id: NodeId, time: Timestamp) -> bool {
    let states = past.history.topics.get(topic).and_then(|it| it.partitions.get(&index));
    let states = states.map_or(&[][..], Vec::as_slice);
    let begun = states.partition_point(|state| state.since.time <= time);
    let Some(since_then) = begun.checked_sub(1).map(|first| &states[first..]) else { return false };

    let [first, .., last] = since_then else { return false };
    first.out_of_sync.contains_key(&id.0)
        && last.out_of_sync.is_empty()
        && since_then.iter().all(|state| state.leader.is_some() && state.election.is_none())
}
