//! What the history shows of the cluster at the time of a failure.

use super::episodes::Past;
use super::{LogHistory, MAX_AFTERMATH_MS, MAX_SKEW_MS};
use crate::base::ids::{NodeId, Timestamp};
use crate::base::text::active_offset_ms_at_wall_clock;
use crate::evidence::Cluster;
use crate::history::{BrokerPhase, ClusterEventKind, ControllerChange, Interval, IntervalKind};
use crate::model::availability::ElectionLoss;
use crate::model::nodes::EventTime;
use crate::server_log::catalog::{Condition, Fact};
use crate::server_log::layout::UtcOffset;
use crate::server_log::reading::LoggedFailure;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// A leader goes on writing for a few seconds after the others have lost it.
const MAX_MS_FROM_ONSET_TO_END: i64 = 15_000;
/// Kafka: the timeout of a fetch, and then socket.connection.setup.timeout.ms.
const MAX_MS_FROM_END_TO_ONSET: i64 = 15_000;
/// An election takes less time.
const MIN_MS_WITHOUT_RECORDS: i64 = 10_000;
/// Twice the default of broker.session.timeout.ms.
const MAX_SESSION_MS: i64 = 18_000;

/// When a failure was last logged.
pub(crate) enum When {
    /// It was pasted without its time.
    Undated,
    At(Moment),
    /// At a time of which there are no records.
    Uncovered,
}

#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub time: Timestamp,
    /// Set if neither the log nor `--time-zone` gives the zone.
    pub assumed_zone: Option<UtcOffset>,
}

fn holds_at(interval: &Interval, time: Timestamp) -> bool {
    interval.start.time <= time && (interval.is_ongoing || time < interval.end.time)
}

/// Whether a failure shows that its node has had no leader for longer than an election takes.
fn shows_lack_of_leader(failure: &LoggedFailure, voters: &[NodeId]) -> bool {
    let Some(message) = failure.message else { return false };
    // A copy may just have been made before some broker, or one voter, went down.
    if message.conditions.contains(&Condition::NodeDown) {
        let silent = voters.iter().filter(|voter| failure.unreachable.contains(voter)).count();
        if silent == 0 || voters.len() - silent > voters.len() / 2 {
            return false;
        }
    }

    let span = if message.shows_election {
        failure.last_time.zip(failure.end_of_run)
    } else {
        failure.first_time.zip(failure.last_time)
    };
    !message.shows_moment
        && span.is_some_and(|(from, to)| to.wall.millis_since(from.wall) >= MIN_MS_WITHOUT_RECORDS)
}

impl LogHistory {
    pub(crate) fn find_moment(&self, failure: &LoggedFailure) -> When {
        let Some(wall) = failure.last_time.map(|time| time.wall) else { return When::Undated };
        let moment = match self.find_stated_zone(failure) {
            Some(zone) => Some(Moment { time: zone.to_utc(wall), assumed_zone: None }),
            None => self.assume_zone(wall),
        };
        match moment {
            Some(moment) if self.covers(moment.time) && failure.clock_step.is_none() => {
                When::At(moment)
            }
            _ => When::Uncovered,
        }
    }

    fn find_stated_zone(&self, failure: &LoggedFailure) -> Option<UtcOffset> {
        let time = failure.last_time?;
        let in_log = time.zone.or_else(|| self.known_zone(failure.process, time.wall));
        in_log.or_else(|| active_offset_ms_at_wall_clock(time.wall).map(UtcOffset))
    }

    /// UTC, or else the only zone that fits the metadata.
    fn assume_zone(&self, wall: Timestamp) -> Option<Moment> {
        let mut zone = UtcOffset(0);
        if !self.covers(wall) {
            zone = UtcOffset::all().filter(|it| self.covers(it.to_utc(wall))).exactly_one().ok()?;
        }
        Some(Moment { time: zone.to_utc(wall), assumed_zone: Some(zone) })
    }

    pub(crate) fn is_at_end(&self, moment: Moment) -> bool {
        self.covered.last().is_some_and(|(_, end)| end.millis_since(moment.time) <= MAX_SKEW_MS)
    }

    /// The time of the last record, if a failure began then, and its node has had no leader since.
    pub(crate) fn find_end_at_onset(&self, failure: &LoggedFailure) -> Option<Timestamp> {
        if !self.leaderless_processes.contains(&failure.process) {
            return None;
        }
        self.find_end_near(failure)
    }

    pub(super) fn find_leaderless_processes(
        &self,
        failures: &[LoggedFailure],
        cluster: &Cluster,
    ) -> BTreeSet<usize> {
        // With --at, the records end where the user chose.
        if cluster.best_node().log.cutoff_offset().is_some() {
            return BTreeSet::new();
        }
        let voters = cluster.voters().ids;
        let lasting = failures.iter().filter(|failure| shows_lack_of_leader(failure, &voters));
        lasting.filter(|it| self.find_end_near(it).is_some()).map(|it| it.process).collect()
    }

    /// The time of the last record, if a failure of the quorum began then and is not over.
    fn find_end_near(&self, failure: &LoggedFailure) -> Option<Timestamp> {
        failure.message?.facts().find(|fact| *fact == Fact::QuorumStopped)?;
        let (_, end) = *self.covered.last()?;
        // No other zone would put the onset within seconds of the end.
        let onset = failure.first_time?.wall;
        let is_at_onset = |zone: &UtcOffset| {
            let delay = zone.to_utc(onset).millis_since(end);
            (-MAX_MS_FROM_ONSET_TO_END..=MAX_MS_FROM_END_TO_ONSET).contains(&delay)
        };
        let zone = match self.find_stated_zone(failure) {
            Some(zone) => Some(zone).filter(is_at_onset),
            None => UtcOffset::all().find(is_at_onset),
        }?;

        let is_after_end =
            zone.to_utc(failure.last_time?.wall).millis_since(end) >= -MAX_AFTERMATH_MS;
        let silence = zone.to_utc(failure.end_of_run?.wall).millis_since(end);
        let is_open = !failure.has_passed && !self.has_ended(failure);
        (is_after_end && silence >= MIN_MS_WITHOUT_RECORDS && is_open).then_some(end)
    }

    /// Whether a condition did not hold if no episode of it was found.
    pub(crate) fn can_show(&self, condition: Condition) -> bool {
        self.past.as_ref().is_some_and(|past| match condition {
            Condition::Denied => past.access.is_some(),
            Condition::NoTopic => past.history.is_complete,
            _ => true,
        })
    }

    fn intervals(&self) -> impl DoubleEndedIterator<Item = &Interval> {
        self.past.iter().flat_map(|past| &past.index.cluster.intervals)
    }

    /// The registered brokers.
    pub(crate) fn brokers_at(&self, moment: Moment) -> BTreeMap<i32, BrokerPhase> {
        let current = self.intervals().filter(|interval| holds_at(interval, moment.time));
        let phases = current.filter_map(|interval| match interval.kind {
            IntervalKind::Broker { id, state } => Some((id, state)),
            _ => None,
        });
        phases.collect()
    }

    /// The controller that had been writing records for `min_ms`. Its ID may be unknown.
    pub(crate) fn leader_at(&self, moment: Moment, min_ms: i64) -> Option<Option<NodeId>> {
        let since = Timestamp(moment.time.0.saturating_sub(min_ms));
        let mut leader = None;
        for interval in self.intervals() {
            let overlaps = interval.start.time <= moment.time && since < interval.end.time;
            match interval.kind {
                IntervalKind::NoQuorumLeader | IntervalKind::ClusterStateUnknown if overlaps => {
                    return None;
                }
                IntervalKind::QuorumLeader { id, .. }
                    if holds_at(interval, since) && holds_at(interval, moment.time) =>
                {
                    leader = Some(id);
                }
                _ => {}
            }
        }
        leader
    }

    /// When a broker registered, if it did so within a session after a moment.
    pub(crate) fn find_next_registration(&self, id: NodeId, moment: Moment) -> Option<Timestamp> {
        let registrations = &self.past.as_ref()?.history.registrations;
        let of_broker = registrations.range((id.0, i64::MIN)..=(id.0, i64::MAX));
        let mut times = of_broker.map(|(_, time)| *time);
        times.find(|time| (0..=MAX_SESSION_MS).contains(&time.millis_since(moment.time)))
    }

    /// When the topic was created that had a name at a moment, or else in the last state.
    pub(crate) fn find_creation(&self, name: &str, moment: Option<Moment>) -> Option<EventTime> {
        let time = moment
            .map_or(Timestamp(i64::MAX), |it| Timestamp(it.time.0.saturating_add(MAX_SKEW_MS)));
        let lives = &self.past.as_ref()?.history.topics.get(name)?.lives;
        let life = lives.iter().rfind(|it| it.period.since.is_none_or(|it| it.time <= time))?;
        let was_deleted = life.period.until.is_some_and(|until| until.time < time);
        if was_deleted { None } else { life.period.since }
    }

    /// The last unclean election of a partition before a moment.
    pub(crate) fn find_unclean_election(
        &self,
        (topic, index): (&str, i32),
        moment: Moment,
    ) -> Option<(EventTime, ElectionLoss)> {
        let states = self.past.as_ref()?.history.topics.get(topic)?.partitions.get(&index)?;
        let mut elections = states.iter().filter_map(|state| Some((state.since, state.election?)));
        elections.rfind(|(since, _)| since.time.millis_since(moment.time) <= MAX_SKEW_MS)
    }

    /// When a node was unregistered that had not registered again at a moment, or at the end.
    pub(crate) fn find_unregistration(
        &self,
        id: NodeId,
        moment: Option<Moment>,
    ) -> Option<Timestamp> {
        let time = moment.map_or(Timestamp(i64::MAX), |moment| moment.time);
        let last_phase = self.intervals().rfind(|interval| {
            matches!(interval.kind, IntervalKind::Broker { id: broker, .. } if broker == id.0)
                && interval.start.time <= time
        });
        let of_broker = last_phase.filter(|it| !holds_at(it, time) && !it.ends_at_gap);
        of_broker.map(|it| it.end.time).or_else(|| self.past.as_ref()?.controller_removal(id, time))
    }
}

impl Past {
    fn controller_removal(&self, id: NodeId, time: Timestamp) -> Option<Timestamp> {
        let events = self.index.cluster.events.iter().filter(|event| event.start.time <= time);
        let last = events.rev().find(|event| {
            matches!(event.kind, ClusterEventKind::Controller(controller, _) if controller == id.0)
        })?;
        matches!(last.kind, ClusterEventKind::Controller(_, ControllerChange::Unregistered))
            .then_some(last.start.time)
    }
}
