//! Explains the entries of a log by what held at their time, for their own partition, node or user.

mod describe;
mod episodes;
mod moments;
mod sequels;
mod zones;

pub(crate) use describe::Ending;
pub(crate) use moments::{Moment, When};
pub(crate) use sequels::Sequel;

use super::catalog::{Condition, MessageKind};
use super::layout::{LogTime, UtcOffset};
use super::reading::{AnchorEvent, LogLine, LoggedFailure, Run, Series, ServerLog, Target};
use crate::base::ids::Timestamp;
use crate::base::sort::sort_by_key;
use crate::base::text::{active_offset_ms_at_wall_clock, join_examples};
use crate::evidence::Cluster;
use crate::history::watched::{WatchList, WatchedHistory};
use crate::history::{HistoryIndex, HistoryOptions};
use crate::log::Log;
use crate::model::access::{AccessHistory, Period};
use describe::describe_span;
use episodes::{Absence, Circumstance, Episode, Past};
use itertools::Itertools as _;
use sequels::{can_have_sequel, find_truncated_replica};
use serde::Serialize;
use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use zones::KnownZones;

/// How far the clocks of two machines may be apart.
const MAX_SKEW_MS: i64 = 2_000;
/// How long after an outage a client or a follower may still report it.
const MAX_AFTERMATH_MS: i64 = 5_000;
/// How many episodes that end after an entry are tried. Only a few overlap.
const MAX_CANDIDATES: usize = 16;
/// How many runs of entries are tried in each time zone.
const MAX_SAMPLED_RUNS: usize = 2_000;

/// A server log, joined with the history of a cluster.
#[derive(Default)]
pub(crate) struct LogHistory {
    /// Those that are not over first, then by how much their message says.
    pub incidents: Vec<Incident>,
    /// In the order of their lines.
    pub unexplained: Vec<(Obstacle, Entries)>,
    /// The first and the last time of each period that the metadata covers.
    pub covered: Vec<(Timestamp, Timestamp)>,
    /// How many entries were not looked up, because they were about too many subjects.
    pub omitted_count: u64,
    /// By the line of the failure.
    pub sequels: BTreeMap<LogLine, Sequel>,
    zones_by_process: BTreeMap<usize, KnownZones>,
    /// The processes that have logged the lack of a leader ever since the last record.
    leaderless_processes: BTreeSet<usize>,
    /// `None` if no failure needs it.
    past: Option<Past>,
}

/// Something that happened to the cluster, with the entries that it explains.
#[derive(Clone, Debug)]
pub(crate) struct Incident {
    circumstance: Circumstance,
    /// From the earliest start to the latest end among its subjects.
    pub period: Period,
    /// One for each message and process. Never empty.
    pub entries: Vec<Entries>,
    /// Whether the last state would give one of its subjects the same error, for any reason.
    can_still_occur: bool,
}

/// Some entries with the same message.
#[derive(Clone, Debug)]
pub(crate) struct Entries {
    /// The first of them, with their count.
    pub failure: LoggedFailure,
    /// The first entry about the subject of the newest one, with the time of the newest.
    pub newest: LoggedFailure,
    pub subjects: BTreeSet<String>,
    /// The earliest and the latest time, as they were logged. `None` if they have no time.
    pub wall: Option<(Timestamp, Timestamp)>,
    pub zone: Zone,
}

/// The time zone of some entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Zone {
    /// The log shows it.
    Known(UtcOffset),
    /// It is that of `--time-zone`, or else the one in which the history explains the most entries.
    Assumed(UtcOffset),
    Unknown,
}

/// Why entries have no explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Obstacle {
    /// The metadata shows no cause for their subject at their time.
    NotFound,
    /// The metadata does not cover their time.
    NotCovered,
    /// They do not name the partition, node or user.
    NoSubject,
}

impl Zone {
    pub(crate) fn offset(self) -> Option<UtcOffset> {
        match self {
            Self::Known(offset) | Self::Assumed(offset) => Some(offset),
            Self::Unknown => None,
        }
    }
}

impl LogHistory {
    pub(crate) fn read(log: &ServerLog, cluster: &Cluster) -> Self {
        let all_series = &log.occurrences.series;
        let needs_incidents =
            !all_series.is_empty() || log.failures.iter().any(|failure| !failure.is_of_startup);
        let has_facts = log.failures.iter().any(has_facts);
        if !needs_incidents && !has_facts && !log.failures.iter().any(can_have_sequel) {
            return Self::default();
        }

        let Some(past) = read_past(log, cluster) else { return Self::default() };
        let mut history = Self { omitted_count: log.occurrences.omitted_count, ..Self::default() };
        for (process, anchors) in &log.anchors {
            history.zones_by_process.insert(*process, KnownZones::new(anchors, &past));
        }
        for failure in log.failures.iter().filter(|failure| can_have_sequel(failure)) {
            if let Some(sequel) = history.find_sequel(failure, cluster, &past) {
                history.sequels.insert(failure.line, sequel);
            }
        }
        if !needs_incidents && !has_facts {
            return history;
        }

        history.covered = split_at_clock_step(past.history.covered.clone(), &past.log);
        let lookups: Vec<Lookup<'_>> = all_series.iter().map(|it| Lookup::new(it, &past)).collect();
        history.join(&lookups);
        history.past = Some(past);
        history.leaderless_processes = history.find_leaderless_processes(&log.failures, cluster);
        history
    }

    /// The periods that the metadata covers, in words.
    pub(crate) fn describe_coverage(&self) -> String {
        join_examples(self.covered.iter().map(|(from, to)| describe_span(*from, *to)))
    }

    /// How many entries it explains.
    pub(crate) fn explained_count(&self) -> u64 {
        self.incidents.iter().flat_map(|it| &it.entries).map(|it| it.failure.count).sum()
    }

    /// Whether it has sorted entries with the message of this failure.
    pub(crate) fn has_entries_like(&self, failure: &LoggedFailure) -> bool {
        let explained = self.incidents.iter().flat_map(|incident| &incident.entries);
        let mut all = explained.chain(self.unexplained.iter().map(|(_, entries)| entries));
        all.any(|entries| entries.failure.has_message_of(failure))
    }

    /// The newest entries with the message of a failure that no incident explains.
    pub(crate) fn find_unexplained(&self, failure: &LoggedFailure) -> Option<&(Obstacle, Entries)> {
        let all = self.unexplained.iter();
        let alike = all.filter(|(_, entries)| entries.failure.has_message_of(failure));
        alike.max_by_key(|(obstacle, entries)| {
            (*obstacle != Obstacle::NoSubject, entries.last_wall_time())
        })
    }

    /// Whether a failure was last logged after the last record. An unknown zone is taken for UTC.
    pub(crate) fn ends_before(&self, failure: &LoggedFailure) -> bool {
        let logged = self.last_time_of(failure).or(failure.last_time.map(|time| time.wall));
        let times = logged.zip(self.covered.last());
        times.is_some_and(|(logged, (_, end))| logged.millis_since(*end) > MAX_SKEW_MS)
    }

    /// When a failure was last logged, if the log shows its zone.
    pub(crate) fn last_time_of(&self, failure: &LoggedFailure) -> Option<Timestamp> {
        let time = failure.last_time?;
        let zone = time.zone.or_else(|| self.known_zone(failure.process, time.wall))?;
        Some(zone.to_utc(time.wall))
    }

    /// Whether a failure was last logged at a time that the metadata does not cover.
    pub(crate) fn misses_time_of(&self, failure: &LoggedFailure) -> bool {
        let Some(time) = failure.last_time else { return false };
        let zone = time.zone.or_else(|| self.known_zone(failure.process, time.wall));
        !self.may_cover(time.wall, zone.map_or(Zone::Unknown, Zone::Known))
    }

    pub(crate) fn covers(&self, time: Timestamp) -> bool {
        let is_near = |earlier: Timestamp, later| earlier.millis_since(later) <= MAX_SKEW_MS;
        self.covered.iter().any(|(from, to)| is_near(*from, time) && is_near(time, *to))
    }

    /// Whether the metadata covers a logged time in this zone, or in any if that is unknown.
    fn may_cover(&self, wall: Timestamp, zone: Zone) -> bool {
        match zone.offset() {
            Some(offset) => self.covers(offset.to_utc(wall)),
            None => UtcOffset::all().any(|offset| self.covers(offset.to_utc(wall))),
        }
    }

    fn known_zone(&self, process: usize, wall: Timestamp) -> Option<UtcOffset> {
        self.zones_by_process.get(&process)?.at(wall)
    }

    fn known_zone_of_run(&self, series: &Series, run: &Run) -> Option<UtcOffset> {
        run.zone.or_else(|| self.known_zone(series.failure.process, run.wall?.0))
    }

    /// The zone in which the most entries are explained, among those whose zone is unknown.
    fn guess_zone(&self, lookups: &[Lookup<'_>]) -> Option<UtcOffset> {
        let mut runs = Vec::new();
        for lookup in lookups {
            for run in &lookup.series.runs {
                if run.wall.is_some() && self.known_zone_of_run(lookup.series, run).is_none() {
                    runs.push((lookup, run));
                }
            }
        }
        let sample = runs.iter().step_by(runs.len() / MAX_SAMPLED_RUNS + 1);

        let walls = || sample.clone().filter_map(|(_, run)| Some(run.wall?.0));
        let fitting_count =
            UtcOffset::all().filter(|zone| walls().any(|it| self.covers(zone.to_utc(it)))).count();
        let scored = UtcOffset::all().map(|zone| {
            let episodes =
                sample.clone().filter_map(|(lookup, run)| self.find_episode(lookup, run, zone));
            let periods: Vec<Period> = episodes.map(|episode| episode.period).collect();

            // Among some 40 zones, one puts any time into an outage. It takes two separate
            // outages, unless the zone is UTC or the only one that fits the metadata.
            let is_expected = zone.0 == 0 || fitting_count == 1;
            let is_credible = is_expected || periods.iter().any(|it| !it.overlaps(periods[0]));
            (if is_credible { periods.len() } else { 0 }, zone)
        });
        let (count, zone) =
            scored.max_by_key(|(count, zone)| (*count, Reverse(zone.0.unsigned_abs())))?;
        (count > 0).then_some(zone)
    }

    /// The nearest episode that lasted for the whole run, and of these the best explanation.
    fn find_episode<'a>(
        &self,
        lookup: &'a Lookup<'_>,
        run: &Run,
        zone: UtcOffset,
    ) -> Option<&'a Episode> {
        let first = zone.to_utc(run.wall?.0);
        let last = zone.to_utc(run.wall?.1);
        if !self.covers(first) || !self.covers(last) {
            return None;
        }

        let candidates = lookup.episodes_by_condition.iter().flat_map(|episodes| {
            let ended = episodes.partition_point(|it| last.millis_since(it.to) > MAX_AFTERMATH_MS);
            episodes[ended..].iter().take(MAX_CANDIDATES)
        });
        candidates
            .filter(|it| it.from.millis_since(first) <= MAX_SKEW_MS)
            .min_by_key(|it| it.from.millis_since(first).max(last.millis_since(it.to)).max(0))
    }

    fn join(&mut self, lookups: &[Lookup<'_>]) {
        let guess = OnceCell::new();
        let mut grouper = Grouper::default();

        for lookup in lookups {
            let series = lookup.series;
            for run in &series.runs {
                let mut zone = Zone::Unknown;
                if let Some(known) = self.known_zone_of_run(series, run) {
                    zone = Zone::Known(known);
                } else if let Some((wall, _)) = run.wall {
                    let given = active_offset_ms_at_wall_clock(wall).map(UtcOffset);
                    let assumed = given.or_else(|| *guess.get_or_init(|| self.guess_zone(lookups)));
                    zone = assumed.map_or(Zone::Unknown, Zone::Assumed);
                }

                let episode = match run.wall {
                    Some(_) => zone.offset().and_then(|it| self.find_episode(lookup, run, it)),
                    None => lookup.latest_episode(),
                };

                let obstacle = match run.wall {
                    _ if lookup.lacks_subject() => Obstacle::NoSubject,
                    Some((_, last)) if !self.may_cover(last, zone) => Obstacle::NotCovered,
                    Some((first, _)) if !self.may_cover(first, zone) => Obstacle::NotCovered,
                    _ if self.covered.is_empty() => Obstacle::NotCovered,
                    _ => Obstacle::NotFound,
                };
                let group = match episode {
                    Some(episode) => grouper.entries_of_incident(episode, lookup),
                    None => grouper.unexplained.entry(obstacle).or_default(),
                };
                Entries::add_run(group, lookup, run, zone);
            }
        }

        self.incidents = grouper.incidents;
        for incident in &mut self.incidents {
            sort_by_key(&mut incident.entries, Entries::rank);
        }
        sort_by_key(&mut self.incidents, |it| (it.period.until.is_some(), it.entries[0].rank()));

        for (obstacle, groups) in grouper.unexplained {
            self.unexplained.extend(groups.into_iter().map(|entries| (obstacle, entries)));
        }
        sort_by_key(&mut self.unexplained, |(_, entries)| entries.failure.line);
    }
}

fn has_facts(failure: &LoggedFailure) -> bool {
    failure.message.is_some_and(|message| message.facts().next().is_some())
}

/// The records of a leader whose clock was set back can end before they begin.
fn split_at_clock_step(
    mut periods: Vec<(Timestamp, Timestamp)>,
    log: &Log,
) -> Vec<(Timestamp, Timestamp)> {
    let Some((from, to)) = periods.pop_if(|(from, to)| from > to) else { return periods };
    let times = log.applicable_batches().map(|batch| batch.header.max_timestamp);
    let step = times.tuple_windows().max_by_key(|(before, after)| before.millis_since(*after));
    if let Some((before, after)) = step {
        periods.extend([(from, before), (after, to)].into_iter().filter(|(from, to)| from <= to));
    }
    periods
}

fn read_past(log: &ServerLog, cluster: &Cluster) -> Option<Past> {
    let mut watched = WatchList::new();
    let mut has_denials = false;
    for series in &log.occurrences.series {
        has_denials |= series.failure.conditions().contains(&Condition::Denied);
        match &series.target {
            Some(Target::Topic(topic)) => _ = watched.entry(topic.clone()).or_default(),
            Some(Target::Partition(topic, number)) => {
                watched.entry(topic.clone()).or_default().insert(*number);
            }
            Some(Target::Node(_) | Target::Request(_)) | None => {}
        }
    }
    for (topic, number) in log.failures.iter().filter_map(find_truncated_replica) {
        watched.entry(topic.to_owned()).or_default().insert(number);
    }
    for failure in log.failures.iter().filter(|failure| has_facts(failure)) {
        if let Some(topic) = &failure.subjects.topic {
            watched.entry(topic.clone()).or_default().extend(failure.subjects.partition);
        }
    }
    for anchor in log.anchors.values().flatten() {
        if let AnchorEvent::IsrUpdate { topic, partition, .. } = &anchor.event {
            watched.entry(topic.clone()).or_default().insert(*partition);
        }
    }

    let state = cluster.best_node().state();
    let files = cluster.static_configs(&[]);
    let metadata_log = WatchedHistory::longest_known_log(state);
    let history = WatchedHistory::read(&metadata_log, state, &watched);

    let mut access = None;
    if has_denials && history.is_complete {
        access = Some(AccessHistory::read(state.image(), &files));
    }

    let access = access.filter(AccessHistory::is_decided_by_acls);

    let options = HistoryOptions { server_properties: files, ..HistoryOptions::default() };
    let index = HistoryIndex::replay(&metadata_log, &options, &())?;
    let absences = Absence::find_all(&index.cluster, &metadata_log);
    Some(Past { log: metadata_log, history, index, absences, access })
}

/// A series, and the episodes that may explain its entries.
struct Lookup<'a> {
    series: &'a Series,
    /// The target in words, with the name of a topic in place of its ID.
    subject: Option<String>,
    /// In the order of the message's conditions.
    episodes_by_condition: Vec<Vec<Episode>>,
    /// Whether the last state would give its target the same error, or a worse one.
    can_still_occur: bool,
}

impl<'a> Lookup<'a> {
    fn new(series: &'a Series, past: &Past) -> Self {
        let mut episodes_by_condition = Vec::new();
        if let Some(target) = &series.target {
            for condition in series.failure.conditions() {
                episodes_by_condition.push(past.episodes(*condition, target));
            }
        }
        let subject = series.target.as_ref().map(|target| past.describe(target));

        let is_current = |episode: &Episode| episode.period.is_current();
        let mut can_still_occur = episodes_by_condition.iter().flatten().any(is_current);
        if let Some(partition @ Target::Partition(..)) = &series.target {
            // Its trouble also ends when it loses its leader, or is deleted.
            for condition in [Condition::Offline, Condition::NoTopic] {
                can_still_occur |= past.episodes(condition, partition).iter().any(is_current);
            }
        }
        Self { series, subject, episodes_by_condition, can_still_occur }
    }

    fn lacks_subject(&self) -> bool {
        let Some(target) = &self.series.target else { return true };
        let mut conditions = self.series.failure.conditions().iter();
        conditions.any(|condition| match condition {
            Condition::NodeDown => !matches!(target, Target::Node(_)),
            Condition::Denied => !matches!(target, Target::Request(_)),
            Condition::NoTopic => !matches!(target, Target::Topic(_) | Target::Partition(..)),
            Condition::Offline
            | Condition::LeaderDown
            | Condition::UnderMinIsr
            | Condition::UnderReplicated
            | Condition::UncleanElection => !matches!(target, Target::Partition(..)),
        })
    }

    /// The best guess for a message that was pasted without its time.
    fn latest_episode(&self) -> Option<&Episode> {
        let mut last_of_each =
            Vec::from_iter(self.episodes_by_condition.iter().flat_map(|it| it.last()));

        // Every topic was missing before it was created.
        last_of_each.retain(|it| it.period.since.is_some() || it.period.is_current());
        last_of_each.into_iter().min_by_key(|it| Reverse(it.to))
    }
}

#[derive(Default)]
struct Grouper {
    incidents: Vec<Incident>,
    indexes: HashMap<Circumstance, Vec<usize>>,
    unexplained: BTreeMap<Obstacle, Vec<Entries>>,
}

impl Grouper {
    /// Partitions that had the same trouble for the same reason at the same time share an incident.
    fn entries_of_incident(&mut self, episode: &Episode, lookup: &Lookup<'_>) -> &mut Vec<Entries> {
        let Episode { circumstance, period, .. } = episode;
        let indexes = self.indexes.entry(circumstance.clone()).or_default();
        let overlapping = indexes.iter().rfind(|it| self.incidents[**it].period.overlaps(*period));

        let index = overlapping.copied().unwrap_or(self.incidents.len());
        if index == self.incidents.len() {
            indexes.push(index);
            self.incidents.push(Incident {
                circumstance: circumstance.clone(),
                period: *period,
                entries: Vec::new(),
                can_still_occur: false,
            });
        }

        let incident = &mut self.incidents[index];
        incident.period = incident.period.spanning(*period);
        incident.can_still_occur |= lookup.can_still_occur;
        &mut incident.entries
    }
}

impl Entries {
    fn add_run(groups: &mut Vec<Self>, lookup: &Lookup<'_>, run: &Run, zone: Zone) {
        let series = lookup.series;
        let is_same = |it: &Self| {
            it.failure.has_message_of(&series.failure)
                && it.failure.process == series.failure.process
                && it.zone == zone
        };
        let index = groups.iter().position(is_same).unwrap_or(groups.len());
        if index == groups.len() {
            groups.push(Self {
                failure: series.failure_at(run),
                newest: series.failure.clone(),
                subjects: BTreeSet::new(),
                wall: None,
                zone,
            });
        } else {
            groups[index].failure.count += run.count;
        }

        let entries = &mut groups[index];
        if run.line < entries.failure.line {
            let count = entries.failure.count;
            entries.failure = LoggedFailure { count, ..series.failure_at(run) };
        }
        entries.subjects.extend(lookup.subject.clone());
        entries.add_times(series, run);
    }

    fn add_times(&mut self, series: &Series, run: &Run) {
        let Some((first, last)) = run.wall else { return };
        let (earliest, latest) = self.wall.unwrap_or((first, last));
        self.wall = Some((earliest.min(first), latest.max(last)));
        if last < latest {
            return;
        }

        if self.newest.line != series.failure.line {
            self.newest = series.failure.clone();
        }
        self.newest.last_time = Some(LogTime { wall: last, zone: run.zone, uncertainty_ms: 0 });
    }

    /// The least says most.
    fn rank(&self) -> (Option<MessageKind>, LogLine) {
        (self.failure.message.map(|message| message.kind), self.failure.line)
    }

    pub(crate) fn last_wall_time(&self) -> Option<Timestamp> {
        self.wall.map(|(_, last)| last)
    }

    /// Whether both the time and the subject are known to match.
    pub(crate) fn is_time_known(&self) -> bool {
        self.wall.is_some() && matches!(self.zone, Zone::Known(_))
    }
}
