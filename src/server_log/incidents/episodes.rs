//! The periods in which a condition held for one partition, topic, node or user.

use crate::base::ids::{NodeId, Timestamp};
use crate::base::sort::sort_by_key;
use crate::history::silence::{MAX_FENCING_DELAY_MS, Silence};
use crate::history::watched::{PartitionState, WatchedHistory};
use crate::history::{BrokerPhase, ClusterHistory, HistoryIndex, IntervalKind, unwritable_periods};
use crate::kafka::codes::{AclOperation, AclResourceType};
use crate::log::Log;
use crate::model::access::{AccessHistory, Hosts, Period, Principal, Resources, Scope};
use crate::model::availability::ElectionLoss;
use crate::model::nodes::EventTime;
use crate::server_log::catalog::Condition;
use crate::server_log::reading::{DeniedRequest, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A broker's record and the partition changes that follow from it are at most this far apart.
const MAX_CAUSE_DELAY_MS: i64 = 2_000;

/// What was the case.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Circumstance {
    BrokerDown(Absence),
    /// This active controller stopped writing, and no other had been elected yet.
    NoController(NodeId),
    LeaderDown(Absence),
    Offline(Blame),
    UnderMinIsr(Blame),
    UnderReplicated(Blame),
    UncleanElection {
        leader: i32,
        loss: ElectionLoss,
    },
    NoTopic {
        name: String,
        was_deleted_offline: bool,
    },
    Denied {
        /// `User:alice WRITE on topic orders`, or `any access to topic orders`.
        request: String,
        /// The ID of the DENY, if there was one.
        denying_acl: Option<String>,
        /// The principals whose ACLs would allow it now, but for a host that never matches.
        unmatched_principals: Vec<String>,
        /// Whether the entries say who was denied.
        has_principal: bool,
    },
}

/// A period in which a broker was not up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Absence {
    pub broker: i32,
    /// How it began.
    pub phase: BrokerPhase,
    /// The record that shows it.
    pub start: EventTime,
    /// When the broker may have failed, which is earlier if it was fenced for lack of heartbeats.
    pub earliest: Timestamp,
    /// When it was up again.
    pub end: Option<EventTime>,
}

impl Absence {
    /// By broker ID, oldest first.
    pub(super) fn find_all(history: &ClusterHistory, log: &Log) -> BTreeMap<i32, Vec<Self>> {
        let mut all: BTreeMap<i32, Vec<Self>> = BTreeMap::new();
        for interval in &history.intervals {
            let IntervalKind::Broker { id, state: mut phase } = interval.kind else { continue };
            let start = interval.start_time();
            let absences = all.entry(id).or_default();
            match absences.last_mut().filter(|it| it.end.is_none()) {
                Some(current) if phase == BrokerPhase::Up => current.end = Some(start),
                None if phase != BrokerPhase::Up => {
                    let mut earliest = start.time;
                    if history.cause(interval).is_some_and(|event| event.is_crash()) {
                        let silence = Silence::before(log, start.offset);
                        let last_seen = silence.map_or(start.time, |it| it.start.time);
                        earliest = Timestamp(last_seen.0.saturating_sub(MAX_FENCING_DELAY_MS));
                        phase = BrokerPhase::Down;
                    }
                    absences.push(Self { broker: id, phase, start, earliest, end: None });
                }
                _ => {}
            }
        }
        all
    }
}

/// The replicas that a partition was waiting for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Blame {
    /// Ordered by broker.
    pub absences: Vec<Absence>,
    /// Those that left the ISR while their broker was up.
    pub lagging: BTreeSet<i32>,
}

#[derive(Clone, Debug)]
pub(super) struct Episode {
    pub circumstance: Circumstance,
    /// How long the trouble lasted, according to the records.
    pub period: Period,
    /// The entries between these times are due to it.
    pub from: Timestamp,
    pub to: Timestamp,
}

impl Episode {
    fn new(circumstance: Circumstance, period: Period) -> Self {
        let from = period.since.map_or(Timestamp(i64::MIN), |since| since.time);
        Self { circumstance, period, from, to: end_time(period.until) }
    }
}

/// Until when something certainly lasted.
fn end_time(until: Option<EventTime>) -> Timestamp {
    match until {
        None => Timestamp(i64::MAX),
        Some(until) if until.is_exact => until.time,
        Some(until) => until.after.unwrap_or(Timestamp(i64::MIN)),
    }
}

/// The past of one cluster.
pub(super) struct Past {
    pub log: Arc<Log>,
    pub history: WatchedHistory,
    pub index: HistoryIndex,
    /// By broker ID, oldest first.
    pub absences: BTreeMap<i32, Vec<Absence>>,
    /// Read only if the log has denials.
    pub access: Option<AccessHistory>,
}

impl Past {
    /// Ordered by their end.
    pub(super) fn episodes(&self, condition: Condition, target: &Target) -> Vec<Episode> {
        let mut episodes = match (condition, target) {
            (Condition::NodeDown, Target::Node(id)) => self.node_down(*id),
            (Condition::NoTopic, Target::Topic(topic) | Target::Partition(topic, _)) => {
                self.no_topic(topic)
            }
            (Condition::Denied, Target::Request(request)) => {
                self.denied_request(request).unwrap_or_default()
            }
            (Condition::Denied, Target::Topic(topic) | Target::Partition(topic, _)) => {
                self.denied_to_all(topic)
            }
            (_, Target::Partition(topic, number)) => self.of_partition(condition, topic, *number),
            _ => Vec::new(),
        };
        episodes.retain(|episode| episode.to.0 > 0);
        sort_by_key(&mut episodes, |episode| episode.to);
        episodes
    }

    /// `node 1`, `topic orders`, `orders-0` or `User:alice`, unescaped.
    pub(super) fn describe(&self, target: &Target) -> String {
        let name = |key: &str| {
            let life = self.history.topics.get(key).and_then(|topic| topic.lives.first());
            life.map_or(key, |life| &life.name).to_owned()
        };
        match target {
            Target::Node(id) => format!("node {id}"),
            Target::Topic(key) => format!("topic {}", name(key)),
            Target::Partition(key, number) => format!("{}-{number}", name(key)),
            Target::Request(request) => request.principal.clone(),
        }
    }

    fn absences(&self, broker: i32) -> &[Absence] {
        self.absences.get(&broker).map_or(&[], Vec::as_slice)
    }

    /// The first absence of a broker that had not ended at `time`.
    fn absence_from(&self, broker: i32, time: Timestamp) -> Option<Absence> {
        let all = self.absences(broker);
        all.get(all.partition_point(|it| it.end.is_some_and(|end| end.time <= time))).copied()
    }

    fn node_down(&self, id: NodeId) -> Vec<Episode> {
        let mut episodes = Vec::new();
        for absence in self.absences(id.0) {
            let period = Period { since: Some(absence.start), until: absence.end };
            let episode = Episode::new(Circumstance::BrokerDown(*absence), period);
            episodes.push(Episode { from: absence.earliest, ..episode });
        }

        let mut leader = None;
        for interval in &self.index.cluster.intervals {
            match interval.kind {
                IntervalKind::QuorumLeader { id, .. } => leader = id,
                IntervalKind::NoQuorumLeader if leader == Some(id) => {
                    episodes
                        .push(Episode::new(Circumstance::NoController(id), interval.to_period()));
                }
                _ => {}
            }
        }
        episodes
    }

    fn no_topic(&self, key: &str) -> Vec<Episode> {
        let Some(topic) = self.history.topics.get(key) else { return Vec::new() };
        let mut episodes = Vec::new();

        // Only a complete history shows that there was none before the first.
        if self.history.is_complete {
            let first = topic.lives.first();
            let name = first.map_or(key, |life| &life.name).to_owned();
            let period = Period { since: None, until: first.and_then(|life| life.period.since) };
            let circumstance = Circumstance::NoTopic { name, was_deleted_offline: false };
            let mut episode = Episode::new(circumstance, period);
            episode.from = self.history.last_nameless_deletion.unwrap_or(episode.from);
            episodes.push(episode);
        }

        for (index, life) in topic.lives.iter().enumerate() {
            let Some(deletion) = life.period.until else { continue };
            let until = topic.lives.get(index + 1).and_then(|next| next.period.since);
            let circumstance = Circumstance::NoTopic {
                name: life.name.to_string(),
                was_deleted_offline: life.was_deleted_offline,
            };
            episodes.push(Episode::new(circumstance, Period { since: Some(deletion), until }));
        }
        episodes
    }

    fn denied_request(&self, request: &DeniedRequest) -> Option<Vec<Episode>> {
        let is_named = |name: Option<&str>, logged: &str| {
            name.is_some_and(|it| {
                it.replace('_', "").eq_ignore_ascii_case(&logged.replace('_', ""))
            })
        };
        let operation =
            *AclOperation::ALL.iter().find(|it| is_named(it.name(), &request.operation))?;
        let resource_type =
            *AclResourceType::ALL.iter().find(|it| is_named(it.name(), &request.resource_type))?;
        let scope = Scope {
            resources: Resources::single(resource_type, &request.resource_name),
            principal: Principal::new(&request.principal),
            hosts: Hosts::from_address(request.host.parse().ok()?),
        };

        let verb = operation.display_name();
        let request = format!("{} {verb} on {}", scope.principal, scope.resources);
        let access = self.access.as_ref()?;
        let mut episodes = Vec::new();
        for (period, acl) in access.denials(&scope, operation) {
            let mut unmatched_principals = Vec::new();
            if period.is_current() && acl.is_none() {
                unmatched_principals = find_unmatched_principals(access, &scope);
            }
            let circumstance = Circumstance::Denied {
                request: request.clone(),
                denying_acl: acl.map(|acl| acl.id.to_string()),
                unmatched_principals,
                has_principal: true,
            };
            episodes.push(Episode::new(circumstance, period));
        }
        Some(episodes)
    }

    /// A client does not log its principal, so only what held for all of them explains its error.
    fn denied_to_all(&self, topic: &str) -> Vec<Episode> {
        let Some(access) = &self.access else { return Vec::new() };
        let resources = Resources::single(AclResourceType::TOPIC, topic);
        let request = format!("any access to {resources}");
        let scope = Scope::from(resources);

        let mut episodes = Vec::new();
        for period in access.periods_without_grant(&scope.resources) {
            let mut unmatched_principals = Vec::new();
            if period.is_current() {
                unmatched_principals = find_unmatched_principals(access, &scope);
            }
            let circumstance = Circumstance::Denied {
                request: request.clone(),
                denying_acl: None,
                unmatched_principals,
                has_principal: false,
            };
            episodes.push(Episode::new(circumstance, period));
        }
        episodes
    }

    fn of_partition(&self, condition: Condition, topic: &str, number: i32) -> Vec<Episode> {
        let states = self.history.topics.get(topic).and_then(|it| it.partitions.get(&number));
        let states = states.map_or(&[][..], Vec::as_slice);
        match condition {
            Condition::Offline | Condition::UnderMinIsr | Condition::UnderReplicated => {
                self.outages(condition, topic, number, states)
            }
            Condition::LeaderDown => self.failed_leaders(states),
            Condition::UncleanElection => unclean_elections(states),
            Condition::NodeDown | Condition::NoTopic | Condition::Denied => Vec::new(),
        }
    }

    /// Of all topics that have had this name.
    fn outages(
        &self,
        condition: Condition,
        topic: &str,
        number: i32,
        states: &[PartitionState],
    ) -> Vec<Episode> {
        let lives = self.history.topics.get(topic).into_iter().flat_map(|it| &it.lives);
        let outages = Vec::from_iter(lives.flat_map(|it| self.index.outages_of(it.id, number)));
        let unwritable = unwritable_periods(&outages);

        let mut episodes = Vec::new();
        for outage in &outages {
            let period = outage.to_period();
            let mut during = states_during(period, states);
            match (condition, &outage.kind) {
                (Condition::Offline, IntervalKind::PartitionsOffline(_)) => {
                    // It begins with its event, which may precede the partition's own record.
                    during.retain(|state| state.is_offline);
                    episodes.extend(self.blame_each(&during, period, Circumstance::Offline));
                }
                // The time offline only prolongs such an outage, and explains its own errors.
                (Condition::UnderMinIsr, IntervalKind::WritesRefused(_)) => {
                    let begun = unwritable.partition_point(|it| it.start.time <= outage.start.time);
                    let whole = unwritable[..begun].last().unwrap_or(outage).to_period();
                    for episode in self.blame_each(&during, period, Circumstance::UnderMinIsr) {
                        episodes.push(Episode { period: whole, ..episode });
                    }
                }
                (Condition::UnderReplicated, IntervalKind::UnderReplicated { .. }) => {
                    episodes.extend(self.blame_each(
                        &during,
                        period,
                        Circumstance::UnderReplicated,
                    ));
                }
                _ => {}
            }
        }
        episodes
    }

    /// One episode for each state of a period, so that a broker is not blamed for the time before
    /// it failed.
    fn blame_each(
        &self,
        states: &[&PartitionState],
        period: Period,
        circumstance: fn(Blame) -> Circumstance,
    ) -> Vec<Episode> {
        let mut episodes = Vec::new();
        let mut blame = Blame::default();
        for (index, state) in states.iter().enumerate() {
            self.add_blame(state, &mut blame);

            let mut episode = Episode::new(circumstance(blame.clone()), period);
            if index > 0 {
                episode.from = state.since.time;
            }
            if let Some(next) = states.get(index + 1) {
                episode.to = end_time(Some(next.since));
            }
            episodes.push(episode);
        }
        episodes
    }

    fn add_blame(&self, state: &PartitionState, blame: &mut Blame) {
        let mut missing = Vec::from_iter(state.out_of_sync.keys().copied());
        if state.is_offline {
            missing = state.awaited.iter().copied().collect();
        }

        for broker in missing {
            let left_at = state.out_of_sync.get(&broker).copied().unwrap_or(state.since.time);
            match self.absence_from(broker, left_at) {
                Some(absence) if absence.start.time.millis_since(left_at) <= MAX_CAUSE_DELAY_MS => {
                    // Its latest absence is the one that counts from here on.
                    blame.absences.retain(|it| it.broker != broker);
                    blame.absences.push(absence);
                }
                _ if state.is_offline => {}
                _ => _ = blame.lagging.insert(broker),
            }
        }
        sort_by_key(&mut blame.absences, |absence| absence.broker);
    }

    /// A broker keeps its leaderships until it is fenced, which is a session timeout after it died.
    fn failed_leaders(&self, states: &[PartitionState]) -> Vec<Episode> {
        let mut episodes = Vec::new();
        let mut end = 0;
        for run in states.chunk_by(|one, next| one.leader == next.leader) {
            end += run.len();
            let Some(leader) = run[0].leader else { continue };
            let Some(next) = states.get(end) else { continue };
            let Some(absence) = self.absence_from(leader, next.since.time) else { continue };
            if absence.start.time.millis_since(next.since.time) > MAX_CAUSE_DELAY_MS {
                continue;
            }

            // For clients it is over only when there is a leader again.
            let until = states[end..].iter().find(|it| !it.is_offline).map(|it| it.since);
            episodes.push(Episode {
                circumstance: Circumstance::LeaderDown(absence),
                period: Period { since: Some(absence.start), until },
                from: absence.earliest.max(run[0].since.time),
                to: end_time(Some(next.since)),
            });
        }
        episodes
    }
}

/// The principals in a scope that have an ALLOW on its resources with a host that never matches.
fn find_unmatched_principals(access: &AccessHistory, scope: &Scope) -> Vec<String> {
    let mut principals = BTreeSet::new();
    for acl in access.authorizer.acls.for_resources(&scope.resources) {
        let is_in_scope = scope.principal == Principal::Everyone
            || [&scope.principal, &Principal::Everyone].contains(&&acl.scope.principal);
        if is_in_scope && acl.is_allow() && acl.scope.hosts == Hosts::Nobody {
            principals.insert(acl.binding.principal.to_string());
        }
    }
    Vec::from_iter(principals)
}

/// The states of a partition from the start of a period to its end.
fn states_during(period: Period, states: &[PartitionState]) -> Vec<&PartitionState> {
    let end = states.partition_point(|state| state.since.offset.0 < period.end_offset());
    let start = period.since.map_or(Timestamp(i64::MIN), |since| since.time);
    let begun = states[..end].partition_point(|state| state.since.time <= start);
    states[begun.saturating_sub(1)..end].iter().collect()
}

/// Each replica truncates its log when it first follows the new leader, however late that is.
fn unclean_elections(states: &[PartitionState]) -> Vec<Episode> {
    let mut episodes = Vec::new();
    let mut next_in_sync = None;
    let mut next_election = None;
    for state in states.iter().rev() {
        if let Some((leader, loss)) = state.leader.zip(state.election) {
            let period = Period { since: Some(state.since), until: next_in_sync };
            let mut episode = Episode::new(Circumstance::UncleanElection { leader, loss }, period);
            episode.to = episode.to.min(end_time(next_election));
            episodes.push(episode);
            next_election = Some(state.since);
        } else if state.out_of_sync.is_empty() {
            next_in_sync = Some(state.since);
        }
    }
    episodes
}
