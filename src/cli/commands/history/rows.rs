//! Events and intervals as rows of JSON and CSV.

use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::base::problem::Severity;
use crate::base::sort::sort_by_key;
use crate::export::tables::ColumnSpec;
use crate::history::{
    ClusterEvent, ClusterEventKind, Elapsed, EventRanking, EventSubject, Gap, Interval,
    IntervalKind,
};
use crate::image::State;
use crate::log::Log;
use crate::model::{FieldType as T, Value};
use crate::render::formats::caveats::{CaveatColumns, Caveats, Envelope};
use crate::render::formats::rows::{RowFormat, RowWriter};
use serde::Serialize;
use std::io::{self, Write};

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct DocumentHeader<'a> {
    #[serde(flatten)]
    envelope: Envelope<'a>,
    /// The snapshot that the history starts from; null if it starts with the log.
    snapshot: Option<Snapshot>,
    /// The first offset that is replayed.
    first_offset: Offset,
}

impl<'a> DocumentHeader<'a> {
    fn new(state: &State, caveats: Caveats<'a>) -> Self {
        let log = state.image().log();
        let base = if log.rewind().is_some() { None } else { log.snapshot() };
        let snapshot = base.map(|file| Snapshot {
            path: file.path.to_string_lossy().into_owned(),
            offset: file.kind.snapshot_end().map(|end| end.plus(-1)),
            epoch: file.kind.epoch(),
            time: file.last_contained_time,
        });
        let first_offset = log.first_applied_offset();
        Self { envelope: Envelope::new(state, caveats), snapshot, first_offset }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Snapshot {
    path: String,
    /// The last offset that it contains.
    offset: Option<Offset>,
    epoch: Option<Epoch>,
    time: Option<Timestamp>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct DocumentFooter {
    pub(super) intervals: Vec<IntervalRow>,
    /// Only if `--only` selects intervals.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) total: Option<IntervalTotal>,
}

/// For how long any of the intervals was the case. Overlaps count once.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct IntervalTotal {
    duration_ms: i64,
    /// Whether an interval may have lasted longer, or the files may lack some.
    duration_is_lower_bound: bool,
}

impl From<Elapsed> for IntervalTotal {
    fn from(total: Elapsed) -> Self {
        Self { duration_ms: total.ms, duration_is_lower_bound: total.is_lower_bound() }
    }
}

/// An event. The counts are of partitions.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct EventRow<'a> {
    /// docs/json.md lists the values.
    event: String,
    /// Of its first record.
    offset: Offset,
    time: Timestamp,
    /// Set if it happened in a gap between two copies, at some point from this time to `time`.
    not_before: Option<Timestamp>,
    /// Of its last record.
    last_offset: Offset,
    #[serde(flatten)]
    object: Option<EventSubject>,
    /// For people; the wording may change.
    summary: String,
    /// Null for routine events.
    severity: Option<Severity>,
    /// Whether `--only important` selects it. The parts of an event go with that event.
    important: bool,
    /// Whether it removes an object of which only the ID is known, and that may not be a selected
    /// one.
    uncertain: bool,
    /// How long the broker was down, the leader led, or the restart took.
    duration_ms: Option<i64>,
    /// Whether that may have begun before its record, or had not ended.
    duration_is_lower_bound: bool,
    /// Whether that had not ended where the records end: at the end of the log, or at a gap.
    ongoing: bool,
    /// Got another leader. Null if the files do not show how many.
    moved: Option<u64>,
    /// Lost their leader. A restart includes those that lost it while they lacked its replica.
    offline: u64,
    /// How long it took until none of these was offline.
    offline_ms: Option<i64>,
    /// Whether their outage may have begun before its record, or had not ended.
    offline_is_lower_bound: bool,
    /// Whether some of these are still offline where the records end.
    still_offline: bool,
    /// Got a leader after being offline.
    online: u64,
    /// Had an election that may have lost messages. Null if the files do not show how many.
    unclean: Option<u64>,
    /// Had a replica moved to another log directory.
    directory_moves: u64,
    /// The first 100 partitions that any of these counts is about, or that were reassigned.
    partition_names: Vec<String>,
    /// The first 100 partitions that `unclean` counts.
    unclean_partitions: Vec<String>,
    /// Of a rolling restart: the most brokers that were down at the same time, if several were.
    down_at_once: Vec<i32>,
    /// The old value of a config, quota or feature, if it existed.
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<&'a Value>,
    /// Identifies the row within this output.
    id: usize,
    /// The ID of the event that this one is a part of. The counts of a restart include those of its
    /// parts.
    parent: Option<usize>,
}

impl<'a> EventRow<'a> {
    /// The same fields with their types, for `export`.
    pub(crate) const FIELDS: &'a [ColumnSpec<Self>] = &[
        ("time", T::Time, |row, to| to.put(row.time)),
        ("offset", T::Number, |row, to| to.put(row.offset)),
        ("lastOffset", T::Number, |row, to| to.put(row.last_offset)),
        ("event", T::Text, |row, to| to.put(&*row.event)),
        ("kind", T::Text, |row, to| to.put(row.object.as_ref().map(|it| it.key.kind))),
        ("object", T::Text, |row, to| to.put(row.object.as_ref().map(|it| &*it.key.object))),
        ("topic", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.key.topic.as_deref()))
        }),
        ("partition", T::Number, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.key.partition))
        }),
        ("node", T::Number, |row, to| to.put(row.object.as_ref().and_then(|it| it.key.node))),
        ("resourceType", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.key.resource_type.as_deref()))
        }),
        ("resource", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.key.resource.as_deref()))
        }),
        ("name", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.key.name.as_deref()))
        }),
        ("principal", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.principal.as_deref()))
        }),
        ("permissionType", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.permission_type.as_deref()))
        }),
        ("operation", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.operation.as_deref()))
        }),
        ("resourceName", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.resource_name.as_deref()))
        }),
        ("patternType", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.pattern_type.as_deref()))
        }),
        ("host", T::Text, |row, to| to.put(row.object.as_ref().and_then(|it| it.host.as_deref()))),
        ("clientId", T::Text, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.client_id.as_deref()))
        }),
        ("iterations", T::Number, |row, to| {
            to.put(row.object.as_ref().and_then(|it| it.iterations))
        }),
        ("summary", T::Text, |row, to| to.put(&*row.summary)),
        ("severity", T::Text, |row, to| to.put(row.severity.map(|severity| severity.to_string()))),
        ("durationMs", T::Number, |row, to| to.put(row.duration_ms)),
        ("ongoing", T::Bool, |row, to| to.put(row.ongoing)),
        ("moved", T::Number, |row, to| to.put(row.moved)),
        ("offline", T::Number, |row, to| to.put(row.offline)),
        ("offlineMs", T::Number, |row, to| to.put(row.offline_ms)),
        ("stillOffline", T::Bool, |row, to| to.put(row.still_offline)),
        ("online", T::Number, |row, to| to.put(row.online)),
        ("unclean", T::Number, |row, to| to.put(row.unclean)),
        ("directoryMoves", T::Number, |row, to| to.put(row.directory_moves)),
        ("partitionNames", T::Texts, |row, to| {
            to.put_all(row.partition_names.iter().map(String::as_str))
        }),
        ("uncleanPartitions", T::Texts, |row, to| {
            to.put_all(row.unclean_partitions.iter().map(String::as_str))
        }),
        ("downAtOnce", T::Numbers, |row, to| to.put_all(row.down_at_once.iter().copied())),
        ("before", T::Text, |row, to| to.put(row.before)),
        ("after", T::Text, |row, to| to.put(row.after)),
        ("id", T::Number, |row, to| to.put(row.id)),
        ("parent", T::Number, |row, to| to.put(row.parent)),
        ("notBefore", T::Time, |row, to| to.put(row.not_before)),
        ("durationIsLowerBound", T::Bool, |row, to| to.put(row.duration_is_lower_bound)),
        ("offlineIsLowerBound", T::Bool, |row, to| to.put(row.offline_is_lower_bound)),
        ("important", T::Bool, |row, to| to.put(row.important)),
        ("uncertain", T::Bool, |row, to| to.put(row.uncertain)),
    ];

    pub(super) const CSV_HEADER: &'static str = "time,offset,event,object,summary,severity,\
        durationMs,ongoing,moved,offline,offlineMs,stillOffline,online,unclean,before,after,id,\
        parent,principal,permissionType,operation,resourceType,resourceName,patternType,host,\
        clientId,resource,name,notBefore,durationIsLowerBound,offlineIsLowerBound,important,\
        uncertain";

    /// Tells a script to discard the events from `offset` on, because the log was truncated.
    pub(super) fn cut(offset: Offset, log: &Log, summary: String, id: usize) -> Self {
        let last_kept = log.trusted_batch_at(offset.plus(-1));
        let time = last_kept.map_or(Timestamp(-1), |batch| batch.header.max_timestamp);
        Self {
            event: "cut".to_owned(),
            offset,
            last_offset: offset,
            time,
            summary,
            important: true,
            id,
            ..Self::default()
        }
    }
}

/// A row for each event and each of its parts, in log order. Groups exist only to save lines, and
/// have no row.
pub(crate) fn event_rows<'a>(
    events: &'a [ClusterEvent],
    ranking: &EventRanking,
    next_id: &mut usize,
) -> Vec<EventRow<'a>> {
    let logs = events.chunk_by(|_, next| !next.is_reset());
    logs.flat_map(|events| event_rows_of_one_log(events, ranking, next_id)).collect()
}

fn event_rows_of_one_log<'a>(
    events: &'a [ClusterEvent],
    ranking: &EventRanking,
    next_id: &mut usize,
) -> Vec<EventRow<'a>> {
    let mut rows = Vec::new();
    let mut pending =
        Vec::from_iter(events.iter().rev().map(|event| (event, None, ranking.is_important(event))));
    while let Some((event, mut parent, important)) = pending.pop() {
        if event.kind != ClusterEventKind::Group {
            let effects = event.counted_effects();
            let update = event.object_update();
            rows.push(EventRow {
                event: event.kind_name(),
                offset: event.start.offset,
                time: event.start.time,
                not_before: event.not_before,
                last_offset: event.end.offset,
                object: event.subject(),
                summary: event.summary(),
                severity: event.severity(),
                important,
                uncertain: event.is_uncertain,
                duration_ms: event.duration.map(|lasted| lasted.ms),
                duration_is_lower_bound: event.duration.is_some_and(Elapsed::is_lower_bound),
                ongoing: event.duration.is_some_and(Elapsed::is_unfinished),
                moved: effects.known_leader_changes(),
                offline: effects.went_offline,
                offline_ms: effects.offline_duration().map(|lasted| lasted.ms),
                offline_is_lower_bound: effects
                    .offline_duration()
                    .is_some_and(Elapsed::is_lower_bound),
                still_offline: effects.offline_duration().is_some_and(Elapsed::is_unfinished),
                online: effects.back_online,
                unclean: effects.known_unclean_elections(),
                directory_moves: effects.directory_moves,
                partition_names: effects.partition_names(),
                unclean_partitions: effects.unclean_names(),
                down_at_once: event
                    .overlap
                    .as_ref()
                    .map(|it| it.brokers.clone())
                    .unwrap_or_default(),
                before: update.and_then(|update| update.before.as_ref()),
                after: update.and_then(|update| update.after.as_ref()),
                id: *next_id,
                parent: parent.replace(*next_id),
            });
            *next_id += 1;
        }
        pending.extend(event.children.iter().rev().map(|child| (child, parent, important)));
    }
    sort_by_key(&mut rows, |row| row.offset);
    rows
}

/// A stretch of time during which something was the case.
#[derive(Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct IntervalRow {
    /// docs/json.md lists the values.
    interval: &'static str,
    /// The ID of the broker or of the leader.
    node: Option<i32>,
    /// How many partitions went offline, refused writes or were reassigned, or were out of sync at
    /// most.
    partitions: Option<u64>,
    /// The first 100 partitions that were offline, refused writes or were reassigned.
    partition_names: Vec<String>,
    /// All topics with such partitions.
    topics: Vec<String>,
    /// The brokers to which a reassignment adds replicas.
    adding_replicas: Vec<i32>,
    /// The brokers from which it removes replicas.
    removing_replicas: Vec<i32>,
    /// Times, offsets and the duration are null only for the open side of a gap.
    start: Option<Timestamp>,
    first_offset: Option<Offset>,
    end: Option<Timestamp>,
    last_offset: Option<Offset>,
    duration_ms: Option<i64>,
    /// Whether it may have begun before `start`, or had not ended at `end`.
    duration_is_lower_bound: bool,
    /// Set if it began in a gap between two copies, at some point from this time to `start`. It may
    /// then have lasted longer than `durationMs`.
    not_before: Option<Timestamp>,
    /// Whether it began before the log does.
    began_earlier: bool,
    /// Whether it had not ended where its records end: at the end of the log, or at a gap.
    ongoing: bool,
    /// The `event` with which it began.
    cause: Option<String>,
    /// The `object` of that event.
    cause_object: Option<String>,
    /// For people; the wording may change.
    summary: String,
}

impl IntervalRow {
    /// The same fields with their types, for `export`.
    pub(crate) const FIELDS: &'static [ColumnSpec<Self>] = &[
        ("interval", T::Text, |row, to| to.put(row.interval)),
        ("node", T::Number, |row, to| to.put(row.node)),
        ("partitions", T::Number, |row, to| to.put(row.partitions)),
        ("topics", T::Texts, |row, to| to.put_all(row.topics.iter().map(String::as_str))),
        ("partitionNames", T::Texts, |row, to| {
            to.put_all(row.partition_names.iter().map(String::as_str))
        }),
        ("addingReplicas", T::Numbers, |row, to| to.put_all(row.adding_replicas.iter().copied())),
        ("removingReplicas", T::Numbers, |row, to| {
            to.put_all(row.removing_replicas.iter().copied())
        }),
        ("start", T::Time, |row, to| to.put(row.start)),
        ("firstOffset", T::Number, |row, to| to.put(row.first_offset)),
        ("end", T::Time, |row, to| to.put(row.end)),
        ("lastOffset", T::Number, |row, to| to.put(row.last_offset)),
        ("durationMs", T::Number, |row, to| to.put(row.duration_ms)),
        ("notBefore", T::Time, |row, to| to.put(row.not_before)),
        ("beganEarlier", T::Bool, |row, to| to.put(row.began_earlier)),
        ("ongoing", T::Bool, |row, to| to.put(row.ongoing)),
        ("cause", T::Text, |row, to| to.put(row.cause.as_deref())),
        ("causeObject", T::Text, |row, to| to.put(row.cause_object.as_deref())),
        ("summary", T::Text, |row, to| to.put(&*row.summary)),
        ("durationIsLowerBound", T::Bool, |row, to| to.put(row.duration_is_lower_bound)),
    ];

    pub(super) const CSV_HEADER: &'static str = "start,end,durationMs,interval,node,partitions,\
        beganEarlier,ongoing,cause,causeObject,summary,firstOffset,lastOffset,topics,notBefore,\
        durationIsLowerBound";

    pub(super) const CAVEAT_COLUMNS: CaveatColumns =
        CaveatColumns { mark: "interval", summary: "summary", period: Some(["start", "end"]) };

    pub(crate) fn from_gap(gap: &Gap) -> Self {
        Self {
            interval: "gap",
            start: gap.from,
            first_offset: gap.first_offset,
            end: gap.to,
            last_offset: gap.last_offset,
            duration_ms: gap.from.zip(gap.to).map(|(from, to)| to.millis_since(from).max(0)),
            summary: gap.to_string(),
            ..Self::default()
        }
    }

    pub(crate) fn new(interval: &Interval, cause: Option<&ClusterEvent>) -> Self {
        let mut row = Self::default();
        let mut affected = interval.affected_partitions();
        match &interval.kind {
            IntervalKind::QuorumLeader { id, .. } => row.node = id.map(|id| id.0),
            IntervalKind::Broker { id, .. } => row.node = Some(*id),
            IntervalKind::UnderReplicated { peak_partition_count } => {
                row.partitions = Some(*peak_partition_count);
            }
            IntervalKind::Reassignment(reassignment) => {
                affected = Some(&reassignment.partitions);
                row.adding_replicas = reassignment.adding.iter().copied().collect();
                row.removing_replicas = reassignment.removing.iter().copied().collect();
            }
            IntervalKind::PartitionsOffline(_)
            | IntervalKind::WritesRefused(_)
            | IntervalKind::NoQuorumLeader
            | IntervalKind::ClusterStateUnknown => {}
        }
        if let Some(affected) = affected {
            row.partitions = Some(affected.count);
            row.partition_names.clone_from(&affected.first_names);
            row.topics = affected.topics.iter().map(ToString::to_string).collect();
        }

        Self {
            interval: interval.kind_name(),
            start: Some(interval.start.time),
            first_offset: Some(interval.start.offset),
            end: Some(interval.end.time),
            last_offset: Some(interval.end.offset),
            duration_ms: Some(interval.duration().ms),
            duration_is_lower_bound: interval.duration().is_lower_bound(),
            not_before: interval.not_before,
            began_earlier: interval.began_before_log,
            ongoing: interval.duration().is_unfinished(),
            cause: cause.map(ClusterEvent::kind_name),
            cause_object: cause.and_then(ClusterEvent::selector_text),
            summary: interval.title(),
            ..row
        }
    }
}

/// Writes the head of a JSON document, or the header of a CSV file, and the caveats. Only a
/// document needs `final_state`.
pub(super) fn begin_rows(
    format: RowFormat,
    final_state: Option<&State>,
    caveats: Caveats<'_>,
    csv_header: &'static str,
    out: &mut dyn Write,
) -> io::Result<RowWriter> {
    let head = final_state.map(|state| DocumentHeader::new(state, caveats));
    let mut writer = RowWriter::begin(format, (&head, "events"), csv_header, out)?;

    let columns = CaveatColumns { mark: "event", summary: "summary", period: None };
    writer.write_caveats(caveats, columns, out)?;
    Ok(writer)
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    use crate::cli::json_schemas::check_streamed_schema;

    check_streamed_schema::<DocumentHeader<'static>, EventRow<'static>, DocumentFooter>(
        "history", "events",
    );
}
