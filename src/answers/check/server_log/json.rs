//! The incidents of a server log in JSON.

use crate::base::ids::{NodeId, Timestamp};
use crate::model::nodes::EventTime;
use crate::server_log::catalog::Condition;
use crate::server_log::incidents::{Ending, Entries, Incident, LogHistory, Obstacle, Zone};
use crate::server_log::reading::LogLine;
use serde::Serialize;

/// The entries of the log, sorted by what held at their time.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct HistoryEntry {
    /// Those that are not over first.
    incidents: Vec<IncidentEntry>,
    /// The entries that an incident could explain, and none does.
    unexplained: Vec<UnexplainedEntry>,
    /// The periods that the metadata covers. Empty if no error needed them.
    covered: Vec<CoveredEntry>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct IncidentEntry {
    condition: Condition,
    /// For people.
    summary: String,
    /// Null if it was so from the beginning.
    since: Option<EventTime>,
    /// Null if it has not ended.
    until: Option<EventTime>,
    /// Whether it has ended, and the last state shows that the same request would succeed.
    over: bool,
    /// The brokers that were not up, and caused it.
    brokers: Vec<i32>,
    /// One for each message and process.
    entries: Vec<LoggedEntries>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct UnexplainedEntry {
    reason: Obstacle,
    entries: LoggedEntries,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct CoveredEntry {
    from: Timestamp,
    to: Timestamp,
}

/// Entries with the same message.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct LoggedEntries {
    /// The name of the message.
    code: Option<&'static str>,
    /// Where the first is.
    #[serde(flatten)]
    line: LogLine,
    count: u64,
    logged_by: Option<NodeId>,
    /// What they are about: `orders-0`, `topic orders`, `node 2` or `User:alice`.
    subjects: Vec<String>,
    /// Null if they have no time, or its zone is unknown.
    first: Option<Timestamp>,
    last: Option<Timestamp>,
    /// Such as `UTC+05:30`.
    time_zone: Option<String>,
    /// Whether the log does not show the zone, and the incidents fit best in this one.
    time_zone_assumed: bool,
}

impl HistoryEntry {
    pub(super) fn new(history: &LogHistory) -> Self {
        let mut entry = Self::default();
        entry.incidents.extend(history.incidents.iter().map(IncidentEntry::new));
        for (reason, entries) in &history.unexplained {
            let entries = LoggedEntries::new(entries);
            entry.unexplained.push(UnexplainedEntry { reason: *reason, entries });
        }
        for &(from, to) in &history.covered {
            entry.covered.push(CoveredEntry { from, to });
        }
        entry
    }
}

impl IncidentEntry {
    fn new(incident: &Incident) -> Self {
        Self {
            condition: incident.condition(),
            summary: incident.describe(),
            since: incident.period.since,
            until: incident.period.until,
            over: incident.ending() == Some(Ending::Over),
            brokers: incident.absences().iter().map(|absence| absence.broker).collect(),
            entries: incident.entries.iter().map(LoggedEntries::new).collect(),
        }
    }
}

impl LoggedEntries {
    fn new(entries: &Entries) -> Self {
        let failure = &entries.failure;
        let zoned = entries.wall.zip(entries.zone.offset());
        Self {
            code: failure.message.map(|message| message.id),
            line: failure.line,
            count: failure.count,
            logged_by: failure.logged_by,
            subjects: entries.subjects.iter().cloned().collect(),
            first: zoned.map(|((first, _), zone)| zone.to_utc(first)),
            last: zoned.map(|((_, last), zone)| zone.to_utc(last)),
            time_zone: zoned.map(|(_, zone)| zone.to_string()),
            time_zone_assumed: zoned.is_some() && matches!(entries.zone, Zone::Assumed(_)),
        }
    }
}
