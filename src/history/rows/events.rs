//! Events as rows.

use super::{at_least, possible_times, resource_type_names, texts};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::base::problem::Severity;
use crate::base::sort::sort_by_key;
use crate::diff::Action;
use crate::history::{
    BrokerChange, ClusterEvent, ClusterEventKind, ControllerChange, Elapsed, EventRanking,
    EventSubject, PartitionEffects, TopicChange,
};
use crate::kafka::codes::{AclOperation, AclPatternType, AclPermissionType};
use crate::log::Log;
use crate::model::{Field, FieldType as T, Id, Kind, PossibleValues, Value};
use crate::query::table::{Precision, Query, Row, Schema};
use itertools::Itertools as _;
use serde::Serialize;
use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::LazyLock;

static COLUMNS: &[Field] = &[
    Field::time("time", "when its first record was written").default_column(),
    Field::number("offset", "offset", "its first record"),
    Field::number("lastOffset", "offset", "its last record"),
    Field::text("event", "what happened").one_of(event_names).default_column(),
    Field::text("kind", "the kind of its object").one_of(super::changes::kind_names),
    Field::text("object", "what it is about, if that is one object"),
    Field::text("topic", "the topic of that object"),
    Field::number("partition", "number", "the number of that partition"),
    Field::number("node", "node ID", "the ID of that broker or controller"),
    Field::text("resourceType", "of a config or an ACL").one_of(resource_type_names),
    Field::text("resource", "what a config, quota or credential belongs to"),
    Field::text("name", "the key of a config or quota, a feature, a mechanism, or an ID"),
    Field::text("principal", "of an ACL, credential, token or quota"),
    Field::text("permissionType", "of an ACL").one_of(AclPermissionType::names),
    Field::text("operation", "of an ACL").one_of(AclOperation::names),
    Field::text("resourceName", "of an ACL"),
    Field::text("patternType", "of an ACL").one_of(AclPatternType::names),
    Field::text("host", "of an ACL or quota"),
    Field::text("clientId", "of a quota"),
    Field::number("iterations", "", "of a credential"),
    Field::text("summary", "for people; the wording may change").default_column(),
    Field::text("severity", "error or warning; null for routine events")
        .ranked(|| vec!["warning", "error"]),
    Field::duration("durationMs", "how long the broker was down, the leader led, or it took"),
    Field::flag("ongoing", "that had not ended where the records end"),
    Field::number("moved", "partitions", "partitions that got another leader"),
    Field::number("offline", "partitions", "partitions that lost their leader"),
    Field::duration("offlineMs", "how long it took until none of these was offline"),
    Field::flag("stillOffline", "some of these are still offline where the records end"),
    Field::number("online", "partitions", "offline partitions that got a leader"),
    Field::number("unclean", "partitions", "partitions whose election may have lost messages"),
    Field::number("directoryMoves", "partitions", "partitions that changed log directories"),
    Field::new("partitionNames", T::Texts, "", "the partitions that it affected"),
    Field::new("uncleanPartitions", T::Texts, "", "the partitions that unclean counts"),
    Field::new("downAtOnce", T::Numbers, "broker IDs", "brokers that were down together"),
    Field::of_any_type("before", "the old value of a config, quota or feature"),
    Field::of_any_type("after", "the new value"),
    Field::number("id", "", "identifies the row within this output"),
    Field::number("parent", "", "the id of the event that it is a part of"),
    Field::time("notBefore", "the earliest time, if it happened in a gap"),
    Field::flag("durationIsLowerBound", "it may have lasted longer than durationMs"),
    Field::flag("offlineIsLowerBound", "the outage may have lasted longer than offlineMs"),
    Field::flag("important", "--only important selects it"),
    Field::flag("uncertain", "it removes an object that may not be a selected one"),
    Field::number("epoch", "epoch", "the epoch that an election began"),
    Field::new("newLeaders", T::Numbers, "broker IDs", "the brokers that took over partitions"),
    Field::new("topics", T::Texts, "", "its topic, and those of the partitions that it affected"),
];

/// The columns that need [`crate::history::HistoryOptions::names_all_partitions`].
const PARTITION_COLUMNS: [&str; 3] = ["partitionNames", "uncleanPartitions", "topics"];

/// Every value of the column `event`.
pub(crate) fn event_names() -> Vec<&'static str> {
    static OF_OBJECTS: LazyLock<Vec<String>> = LazyLock::new(|| {
        use Kind as K;
        let kinds = [K::Config, K::Quota, K::Acl, K::Scram, K::Token, K::Feature, K::ZkMigration];
        let kinds = kinds.into_iter().chain([K::StaticConfig, K::Voter]);
        let verbs = ["added", "changed", "removed", "set", "migrated"];
        let mut names = Vec::from_iter(
            kinds.cartesian_product(verbs).map(|(kind, verb)| format!("{kind}-{verb}")),
        );
        for action in [Action::Reported, Action::Unreported] {
            names.push(format!("{}-{action}", K::StaticConfig));
        }
        names
    });

    let mut names = vec!["election", "restart", "rolling-restart", "partitions-changed"];
    names.extend(TopicChange::ALL.map(TopicChange::name));
    names.extend(BrokerChange::ALL.map(BrokerChange::name));
    names.push("broker-reconfigured");
    names.extend(ControllerChange::ALL.map(ControllerChange::name));
    names.push("voters-set");
    names.extend(OF_OBJECTS.iter().map(String::as_str));
    names.extend(["missing", "silence", "cut"]);
    names.extend(["log-rolled-back", "log-started-over", "log-replaced", "log-repaired"]);
    names.into_iter().unique().collect()
}

/// An event. The counts are of partitions.
#[derive(Clone, Debug, Default, Serialize)]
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
    /// Of an election.
    #[serde(skip_serializing_if = "Option::is_none")]
    epoch: Option<Epoch>,
    /// The brokers that became the leader of any partition.
    new_leaders: Vec<i32>,
    /// `None` for a row that is no event of the log.
    #[serde(skip)]
    source: Option<&'a ClusterEvent>,
    #[serde(skip)]
    effects: Cow<'a, PartitionEffects>,
    /// Whether it is from a time in which unknown values may hide some of its effects.
    #[serde(skip)]
    pub(super) may_miss_effects: bool,
    /// Whether it makes partitions refuse writes if an unseen min.insync.replicas is high enough.
    #[serde(skip)]
    pub(super) may_refuse_writes: bool,
    /// The events that it would be instead if its node had registered before the files begin.
    #[serde(skip)]
    pub(super) other_events: &'static [&'static str],
    /// Whether it may be important only because the earlier life of its object is unknown.
    #[serde(skip)]
    pub(super) may_be_unimportant: bool,
}

impl<'a> EventRow<'a> {
    pub(crate) const SCHEMA: Schema = Schema::Rows { plural: "events", columns: COLUMNS };

    pub(crate) const CSV_HEADER: &'static str = "time,offset,event,object,summary,severity,\
        durationMs,ongoing,moved,offline,offlineMs,stillOffline,online,unclean,before,after,id,\
        parent,principal,permissionType,operation,resourceType,resourceName,patternType,host,\
        clientId,resource,name,notBefore,durationIsLowerBound,offlineIsLowerBound,important,\
        uncertain";

    fn new(event: &'a ClusterEvent, important: bool, id: usize, parent: Option<usize>) -> Self {
        let effects = event.counted_effects();
        let outage = effects.offline_duration();
        let update = event.object_update();
        Self {
            event: event.kind_name(),
            offset: event.start.offset,
            time: event.start.time,
            not_before: event.not_before,
            last_offset: event.end.offset,
            object: event.subject(),
            severity: event.severity(),
            important,
            uncertain: event.is_uncertain,
            duration_ms: event.duration.map(|lasted| lasted.ms),
            duration_is_lower_bound: event.duration.is_some_and(Elapsed::is_lower_bound),
            ongoing: event.duration.is_some_and(Elapsed::is_unfinished),
            moved: effects.known_leader_changes(),
            offline: effects.went_offline,
            offline_ms: outage.map(|lasted| lasted.ms),
            offline_is_lower_bound: outage.is_some_and(Elapsed::is_lower_bound),
            still_offline: outage.is_some_and(Elapsed::is_unfinished),
            online: effects.back_online,
            unclean: effects.known_unclean_elections(),
            directory_moves: effects.directory_moves,
            down_at_once: event.overlap.as_ref().map(|it| it.brokers.clone()).unwrap_or_default(),
            before: update.and_then(|update| update.before.as_ref()),
            after: update.and_then(|update| update.after.as_ref()),
            id,
            parent,
            epoch: match event.kind {
                ClusterEventKind::Election { epoch, .. } => Some(epoch),
                _ => None,
            },
            new_leaders: effects.new_leaders.iter().copied().collect(),
            source: Some(event),
            effects,
            ..Self::default()
        }
    }

    /// Tells a script to discard the events from `offset` on, because the log was truncated.
    pub(crate) fn cut(offset: Offset, log: &Log, summary: String, id: usize) -> Self {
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

    /// Adds the texts that only JSON and CSV need, and that a query reads on demand.
    pub(crate) fn with_texts(mut self) -> Self {
        if let Some(event) = self.source {
            self.summary = event.summary();
            self.partition_names = self.effects.partition_names();
            self.unclean_partitions = self.effects.unclean_names();
        }
        self
    }

    pub(crate) fn source(&self) -> Option<&'a ClusterEvent> {
        self.source
    }

    pub(super) fn offset(&self) -> Offset {
        self.offset
    }

    pub(super) fn row_id(&self) -> usize {
        self.id
    }

    /// Whether a query needs more than the first 100 partitions of each event.
    pub(crate) fn needs_all_partitions(query: &Query) -> bool {
        COLUMNS.iter().any(|it| PARTITION_COLUMNS.contains(&it.name) && query.names(it))
    }

    /// What it may really be, if it is the first kept record of its object.
    pub(super) fn alternatives(&self) -> Vec<Self> {
        let Some(kind) = self.event.strip_suffix("-set") else { return Vec::new() };
        let as_action = |action| Self { event: format!("{kind}-{action}"), ..self.clone() };
        [Action::Added, Action::Changed].map(as_action).into()
    }

    /// Set if a query adds up both an event and one of its parts.
    pub(crate) fn find_double_counting(query: &Query, rows: &[Self]) -> Option<Caveat> {
        query.grouping.as_ref()?.summed().next()?;
        let matching = Vec::from_iter(rows.iter().filter(|row| query.decide(*row).is_listed()));
        let aggregates =
            matching.iter().filter(|it| it.source.is_some_and(ClusterEvent::is_aggregate));
        let ids: HashSet<usize> = aggregates.map(|row| row.id).collect();
        matching.iter().find(|row| row.parent.is_some_and(|parent| ids.contains(&parent)))?;

        let summary = "these totals include both restarts and their steps; to count each once, \
            add --where 'parent is null'";
        Some(Caveat::remark(CaveatCode::CountedTwice, summary))
    }

    fn subject_value(&self, column: &str) -> Value {
        self.object.as_ref().map_or(Value::Null, |subject| subject.value(column))
    }

    fn topics(&self) -> Value {
        let mut topics = self.effects.all_topics();
        topics.extend(self.object.as_ref().and_then(|it| it.key.topic.as_deref()).map(Into::into));
        texts(&topics)
    }

    /// Whether the column would have more if the files had the contents of the event's object.
    fn lacks_name(&self, column: &str) -> bool {
        let Some(event) = self.source else { return false };
        match column {
            "object" | "topic" => {
                event.is_about_nameless_topic()
                    || (self.effects.has_nameless_topic
                        && event.kind == ClusterEventKind::OtherPartitionChanges
                        && self.object.is_some())
            }
            "topics" => event.is_about_nameless_topic() || self.effects.has_nameless_topic,
            "summary" => event.kind_removed_by_id().is_some() || self.lacks_name("topics"),
            "partitionNames" => self.effects.has_nameless_topic,
            "uncleanPartitions" => {
                self.unclean.is_none()
                    || (self.effects.has_nameless_topic && self.unclean > Some(0))
            }
            _ => event.kind_removed_by_id().is_some_and(|it| EventSubject::is_content(it, column)),
        }
    }
}

impl Row for EventRow<'_> {
    fn value(&self, column: &Field) -> Value {
        match column.name {
            "time" => self.time.into(),
            "offset" => self.offset.into(),
            "lastOffset" => self.last_offset.into(),
            "event" => Value::Text(self.event.clone()),
            "summary" => self.source.map_or_else(|| self.summary.clone(), |it| it.summary()).into(),
            "severity" => self.severity.map(|severity| severity.to_string()).into(),
            "durationMs" => self.duration_ms.into(),
            "ongoing" => self.ongoing.into(),
            "moved" => self.moved.into(),
            "offline" => self.offline.into(),
            "offlineMs" => self.offline_ms.into(),
            "stillOffline" => self.still_offline.into(),
            "online" => self.online.into(),
            "unclean" => self.unclean.into(),
            "directoryMoves" => self.directory_moves.into(),
            "partitionNames" => texts(&self.effects.all_partition_names()),
            "uncleanPartitions" => texts(&self.effects.all_unclean_names()),
            "downAtOnce" => self.down_at_once.clone().into(),
            "before" => self.before.cloned().unwrap_or(Value::Null),
            "after" => self.after.cloned().unwrap_or(Value::Null),
            "id" => self.id.into(),
            "parent" => self.parent.into(),
            "notBefore" => self.not_before.into(),
            "durationIsLowerBound" => self.duration_is_lower_bound.into(),
            "offlineIsLowerBound" => self.offline_is_lower_bound.into(),
            "important" => self.important.into(),
            "uncertain" => self.uncertain.into(),
            "epoch" => self.epoch.into(),
            "newLeaders" => self.new_leaders.clone().into(),
            "topics" => self.topics(),
            name => self.subject_value(name),
        }
    }

    fn id(&self) -> Option<&Id> {
        Some(&self.source?.object_update()?.id)
    }

    fn may_be_unrelated(&self) -> bool {
        self.uncertain
    }

    /// The first kept record of an object may only repeat its value.
    fn count_precision(&self) -> Precision {
        let update = self.source.and_then(ClusterEvent::object_update);
        let may_be_repeated = update.is_some_and(|update| update.action == Action::Set);
        Precision { may_be_higher: false, may_be_lower: may_be_repeated }
    }

    fn is_unknown(&self, column: &Field) -> bool {
        column.has_any_type && self.value(column).is_unknown()
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        let may_hide_outage = || self.source.is_some_and(ClusterEvent::may_hide_outage);
        match column.name {
            "time" => possible_times(self.not_before, self.time),
            "offline" if may_hide_outage() => Some(at_least(self.value(column))),
            "offlineMs" if may_hide_outage() => Some(PossibleValues::Any),
            "durationMs" if self.duration_is_lower_bound => Some(at_least(self.value(column))),
            "offlineMs" if self.offline_is_lower_bound => Some(at_least(self.value(column))),
            "moved" if self.moved.is_none() => {
                Some(PossibleValues::Between(Value::Count(0), self.effects.leader_changes.into()))
            }
            "unclean" if self.unclean.is_none() => {
                Some(at_least(self.effects.unclean_elections.into()))
            }
            "event" if !self.other_events.is_empty() => {
                let others = self.other_events.iter().map(|name| Value::from(*name));
                Some(PossibleValues::OneOf(others.chain([self.value(column)]).collect()))
            }
            "important" if self.important && self.may_be_unimportant => {
                Some(PossibleValues::OneOf(vec![true.into(), false.into()]))
            }
            "online" if self.may_miss_effects => Some(at_least(self.value(column))),
            "severity"
                if (self.may_miss_effects || self.may_refuse_writes || may_hide_outage())
                    && self.severity != Some(Severity::Error) =>
            {
                Some(PossibleValues::OneOf(vec![self.value(column), "error".into()]))
            }
            name => self.lacks_name(name).then_some(PossibleValues::Any),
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
            rows.push(EventRow::new(event, important, *next_id, parent.replace(*next_id)));
            *next_id += 1;
        }
        pending.extend(event.children.iter().rev().map(|child| (child, parent, important)));
    }
    sort_by_key(&mut rows, |row| row.offset);
    rows
}
