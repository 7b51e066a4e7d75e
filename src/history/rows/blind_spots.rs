//! What the files cannot show of a period, and whether that could add a row to a query's answer.

use super::EventRow;
use super::intervals::PARTITION_INTERVALS;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::ids::{Offset, Timestamp};
use crate::diff::Action;
use crate::history::{
    BrokerChange, BrokerPhase, ClusterEvent, ClusterEventKind, ClusterHistory, ControllerChange,
    Coverage, Gap, HistoryBounds, IntervalKind, MAX_SHORT_LIFE_MS, PossibleRefusal,
    PossibleRefusals, changed_object,
};
use crate::image::State;
use crate::log::Log;
use crate::model::{Field, Id, Kind, PossibleValues, Value};
use crate::query::table::{Match, Query, Row};
use crate::record::ClearElrRecord;
use std::collections::HashSet;

/// The parts of a period whose rows may be missing.
#[derive(Debug)]
pub(crate) struct BlindSpots {
    /// Without `--from`, the period begins with the first record, so what lies before is no gap.
    gaps: Vec<Gap>,
    /// The records before a snapshot, where an unknown value may hide an outage.
    rewound: Vec<Gap>,
    /// All records before a snapshot, unless they are the first of the log.
    with_unknown_past: Vec<Gap>,
    /// The records before a snapshot, if one of the log's records clears ELRs.
    with_unknown_elrs: Vec<Gap>,
    possible_refusals: PossibleRefusals,
    has_unknown_brokers: bool,
    is_damaged: bool,
}

impl BlindSpots {
    /// `state` is what the replay of the period's log has led to.
    pub(crate) fn new(coverage: &Coverage, bounds: HistoryBounds, state: &State) -> Self {
        let mut gaps = coverage.gaps(bounds);
        if bounds.from.is_none() && coverage.has_records() {
            gaps.retain(|gap| gap.from.is_some() || gap.first_offset.is_some());
        }
        let rewound = if coverage.may_miss_outages {
            rewound_parts(state.image().log(), bounds)
        } else {
            Vec::new()
        };
        let clears_elrs =
            state.log_tally().metadata().any(|(api_key, _)| api_key == ClearElrRecord::API_KEY);
        let with_unknown_elrs =
            if clears_elrs { rewound_parts(state.image().log(), bounds) } else { Vec::new() };
        let mut with_unknown_past = rewound_parts(state.image().log(), bounds);
        with_unknown_past.retain(|part| part.first_offset > Some(Offset(0)));
        Self {
            gaps,
            rewound,
            with_unknown_past,
            with_unknown_elrs,
            possible_refusals: coverage.possible_refusals.clone(),
            has_unknown_brokers: !coverage.brokers_of_unknown_phase.is_empty(),
            is_damaged: state.has_unaccepted_damage(),
        }
    }

    /// Whether the period has records that no snapshot precedes.
    pub(crate) fn may_miss_outages(&self) -> bool {
        !self.rewound.is_empty()
    }

    /// The names of the intervals that may be missing in such a period.
    pub(crate) fn hidden_intervals(&self) -> Vec<&'static str> {
        let mut hidden = Vec::from(PARTITION_INTERVALS);
        if self.has_unknown_brokers {
            hidden.extend(BrokerPhase::ALL.map(BrokerPhase::name));
        }
        hidden
    }

    /// Tells the rows of events, which are in log order, what is uncertain about them.
    pub(crate) fn mark(&self, rows: &mut [EventRow<'_>]) {
        let mut unregistered = HashSet::new();
        for row in rows {
            let Some(event) = row.source() else { continue };
            let offset = Some(row.offset());
            let has_row = |part: &&Gap| (part.first_offset..=part.last_offset).contains(&offset);
            row.may_miss_effects =
                can_affect_partitions(event) && self.rewound.iter().any(|part| has_row(&part));
            row.may_refuse_writes = self.may_cause_refusal(event);

            let Some(part) = self.with_unknown_past.iter().find(has_row) else { continue };
            row.may_be_unimportant = may_be_unimportant(event, part);
            row.other_events = events_of_known_node(event, &mut unregistered);
        }
    }

    /// Whether partitions may have begun to refuse writes because of an event.
    fn may_cause_refusal(&self, event: &ClusterEvent) -> bool {
        let periods = &self.possible_refusals.periods;
        let later = periods.partition_point(|period| period.end.offset <= event.start.offset);
        periods.get(later).is_some_and(|period| period.start.offset <= event.end.offset)
            && may_shrink_isr(event)
    }

    /// Set if the query could match writes that were refused only with an unseen min ISR.
    pub(crate) fn refused_writes(&self, query: &Query) -> Option<Caveat> {
        let periods = self.possible_refusals.periods.iter();
        let matching = periods.filter(|period| PossibleRefusalRow::may_match(query, period));
        self.possible_refusals.to_doubt(matching)
    }

    /// Says what settles it if an event matches only if it has made partitions refuse writes.
    pub(crate) fn events_that_may_refuse(
        &self,
        query: &Query,
        rows: &[EventRow<'_>],
    ) -> Option<Caveat> {
        let asks = |name: &str| {
            EventRow::SCHEMA.fields().any(|column| column.name == name && query.names(column))
        };
        if !asks("severity") {
            return None;
        }
        let mut rows = rows.iter().filter(|row| row.may_refuse_writes);
        rows.find(|row| matches!(query.decide(*row), Match::Possible { .. }))?;
        self.possible_refusals.to_doubt(&self.possible_refusals.periods)
    }

    /// Why the files may lack a row of any kind that the query would match.
    pub(crate) fn missing_rows(&self, query: &Query) -> Option<Caveat> {
        let summary = if self.gaps.iter().any(|gap| MissingRow::may_match(query, gap, None)) {
            "rows may be missing, because the files do not cover the whole period"
        } else if self.is_damaged {
            "rows may be missing, because some records are damaged or missing"
        } else {
            return None;
        };
        Some(Caveat::doubt(CaveatCode::MissingRecords, summary))
    }

    /// Why the files may lack a changed field that the query would match.
    pub(crate) fn missing_changes(&self, query: &Query) -> Option<Caveat> {
        self.missing_rows(query).or_else(|| {
            let mut parts = self.with_unknown_elrs.iter();
            parts.find(|part| query.decide(&ClearedElr::within(part)) != Match::No)?;
            let summary = "changes to ELRs may be missing before the oldest snapshot, where not \
                every ELR is known";
            Some(Caveat::doubt(CaveatCode::UnknownPast, summary))
        })
    }

    /// Why more events may match than those among `rows` that do.
    pub(crate) fn missing_events(&self, query: &Query, rows: &[EventRow<'_>]) -> Option<Caveat> {
        let mut keys = query.grouping.iter().flat_map(|grouping| grouping.keys());
        let counts_by_event = keys.any(|key| key.name == "event");
        let may_match = |row: &EventRow<'_>| {
            row.alternatives().iter().any(|other| query.decide(other) != Match::No)
                && (counts_by_event || query.decide(row) == Match::No)
        };
        let missing = self.missing_rows(query).or_else(|| missing_configs(query, rows));
        missing.or_else(|| {
            rows.iter().find(|row| may_match(row))?;
            let summary = "events such as config-set may match too: before the oldest snapshot, \
                it is unknown whether they added or changed their object";
            Some(Caveat::doubt(CaveatCode::UnknownPast, summary))
        })
    }

    /// Why more intervals may match than those of `history` that do.
    pub(crate) fn missing_intervals(
        &self,
        query: &Query,
        history: &ClusterHistory,
    ) -> Option<Caveat> {
        if let Some(doubt) = self.missing_rows(query) {
            return Some(doubt);
        }

        let hidden = self.hidden_intervals();
        if self.rewound.iter().any(|part| MissingRow::may_match(query, part, Some(&hidden))) {
            return Some(Caveat::doubt(CaveatCode::UnknownPast, Coverage::MAY_MISS_OUTAGES));
        }
        self.intervals_in_silence(query, history)
    }

    /// Set if the query could match an outage that no record shows, although none is missing.
    pub(crate) fn intervals_in_silence(
        &self,
        query: &Query,
        history: &ClusterHistory,
    ) -> Option<Caveat> {
        let mut hidden = Vec::from(PARTITION_INTERVALS);
        // Only a record begins one.
        hidden.retain(|name| *name != "reassignment");
        hidden.extend(BrokerPhase::ALL.map(BrokerPhase::name));

        let unknown = history.intervals.iter();
        let mut unknown = unknown.filter(|it| it.kind == IntervalKind::ClusterStateUnknown);
        unknown.find(|interval| {
            let period = Gap::between(Some(interval.start), Some(interval.end));
            MissingRow::may_match(query, &period, Some(&hidden))
        })?;
        let summary = "outages may be missing where the log was silent for a minute or more; \
            --intervals --only unknown lists those times";
        Some(Caveat::doubt(CaveatCode::MissingRecords, summary))
    }
}

/// Set if the query could match the configs that went with a topic of which only the ID is known.
fn missing_configs(query: &Query, rows: &[EventRow<'_>]) -> Option<Caveat> {
    rows.iter().find(|row| {
        row.source().and_then(ClusterEvent::kind_removed_by_id) == Some(Kind::Topic)
            && query.decide(&RemovedConfig { deletion: row }) != Match::No
            && (query.grouping.is_some() || query.decide(*row) == Match::No)
    })?;
    let summary = "config-removed events may be missing, because the files lack the configs of a \
        deleted topic";
    Some(Caveat::doubt(CaveatCode::UnknownPast, summary))
}

/// Stands for every config that a deleted topic may have had.
struct RemovedConfig<'r, 'a> {
    deletion: &'r EventRow<'a>,
}

impl Row for RemovedConfig<'_, '_> {
    fn value(&self, column: &Field) -> Value {
        match column.name {
            "event" => "config-removed".into(),
            "kind" => Kind::Config.name().into(),
            "resourceType" => "TOPIC".into(),
            "object" | "topic" | "topics" | "resource" | "name" | "summary" | "before" | "id" => {
                Value::Unknown
            }
            "parent" => self.deletion.row_id().into(),
            _ => self.deletion.value(column),
        }
    }
}

/// Whether an event of a rewound part is ranked by the worst that its object's past could be.
fn may_be_unimportant(event: &ClusterEvent, part: &Gap) -> bool {
    let may_be_short_lived = event.kind_removed_by_id().is_some()
        && part.from.is_some_and(|from| event.start.time.millis_since(from) <= MAX_SHORT_LIFE_MS);
    let has_unknown_old_value =
        matches!(changed_object(event), Some((Id::Config(..) | Id::Quota(..), Action::Set)));
    event.is_uncertain || may_be_short_lived || has_unknown_old_value
}

/// What the first kept records of a node are if it has been there before. `unregistered` collects
/// the nodes that are known to have gone.
fn events_of_known_node(
    event: &ClusterEvent,
    unregistered: &mut HashSet<Id>,
) -> &'static [&'static str] {
    use {BrokerChange as B, ClusterEventKind as K, ControllerChange as C};
    let node = match event.kind {
        K::Broker(id, _) => Id::Broker(id),
        K::Controller(id, _) => Id::Controller(id),
        _ => return &[],
    };
    match event.kind {
        K::Broker(_, B::Unregistered) | K::Controller(_, C::Unregistered) => {
            unregistered.insert(node);
            &[]
        }
        _ if unregistered.contains(&node) => &[],
        K::Broker(_, B::FirstRegistered) => &["broker-started", "broker-started-uncleanly"],
        K::Broker(_, B::FirstUp) => &["broker-up-again"],
        K::Controller(_, C::FirstRegistered) => &["controller-restarted", "controller-returned"],
        _ => &[],
    }
}

fn can_affect_partitions(event: &ClusterEvent) -> bool {
    use ClusterEventKind as K;
    matches!(
        event.kind,
        K::Broker(..) | K::Restart { .. } | K::RollingRestart | K::OtherPartitionChanges
    )
}

fn may_shrink_isr(event: &ClusterEvent) -> bool {
    use BrokerChange as B;
    match event.kind {
        ClusterEventKind::Broker(_, B::FirstRegistered | B::FirstUp | B::UpAgain) => false,
        _ => can_affect_partitions(event),
    }
}

/// The records within the bounds that were undone from a later snapshot.
fn rewound_parts(log: &Log, bounds: HistoryBounds) -> Vec<Gap> {
    let before_period = bounds.last_offset_before(log);
    let up_to_end = HistoryBounds { from: None, ..bounds };
    let mut parts = Vec::new();
    for rewind in log.rewound_logs().into_iter().filter_map(Log::rewind) {
        let last = rewind.snapshot_end.plus(-1);
        if before_period < last && up_to_end.contains(rewind.first_offset, Some(rewind.first_time))
        {
            parts.push(Gap {
                from: Some(rewind.first_time),
                to: log.trusted_batch_at(last).map(|batch| batch.header.max_timestamp),
                first_offset: Some(rewind.first_offset),
                last_offset: Some(last),
            });
        }
    }
    parts
}

/// Stands for every row that a period may hide. Only its place in the log is known.
struct MissingRow<'a> {
    period: &'a Gap,
    /// The intervals that it may be. `None` if it may be anything.
    intervals: Option<&'a [&'static str]>,
}

impl<'a> MissingRow<'a> {
    fn may_match(query: &Query, period: &'a Gap, intervals: Option<&'a [&'static str]>) -> bool {
        query.decide(&Self { period, intervals }) != Match::No
    }
}

impl Row for MissingRow<'_> {
    fn value(&self, column: &Field) -> Value {
        match self.possible_values(column) {
            Some(PossibleValues::Between(lowest, _)) => lowest,
            Some(PossibleValues::OneOf(values)) => values.into_iter().next().unwrap_or(Value::Null),
            Some(PossibleValues::Any) | None => Value::Unknown,
        }
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        let Gap { from, to, first_offset, last_offset } = *self.period;
        // An interval that an unknown value hides may be older than the period.
        let is_start_bounded = self.intervals.is_none();
        match column.name {
            "time" | "start" | "end" => {
                let from = if is_start_bounded { from } else { None };
                let to = to.unwrap_or(Timestamp(i64::MAX));
                Some(PossibleValues::Between(from.unwrap_or(Timestamp(0)).into(), to.into()))
            }
            "offset" | "firstOffset" | "lastOffset" => {
                let first = first_offset.unwrap_or(Offset(0));
                let last = last_offset.unwrap_or(Offset(i64::MAX));
                Some(PossibleValues::Between(first.into(), last.into()))
            }
            "interval" => {
                Some(PossibleValues::OneOf(self.intervals?.iter().map(|it| (*it).into()).collect()))
            }
            _ => None,
        }
    }
}

/// Stands for every interval of refused writes that may lie within a period.
struct PossibleRefusalRow<'a> {
    place: MissingRow<'a>,
    period: &'a PossibleRefusal,
    topics: Value,
}

impl PossibleRefusalRow<'_> {
    fn may_match(query: &Query, period: &PossibleRefusal) -> bool {
        let place = Gap {
            first_offset: Some(period.start.offset),
            ..Gap::between(Some(period.start), Some(period.end))
        };
        let names = Vec::from_iter(period.partitions.topics.iter().map(|it| Value::from(&**it)));

        // The interval may have any of the topics, so try all of them and each one alone.
        let alone = names.iter().map(|name| vec![name.clone()]);
        std::iter::once(names.clone()).chain(alone).any(|topics| {
            let place = MissingRow { period: &place, intervals: None };
            let row = PossibleRefusalRow { place, period, topics: Value::List(topics) };
            query.decide(&row) != Match::No
        })
    }
}

impl Row for PossibleRefusalRow<'_> {
    fn value(&self, column: &Field) -> Value {
        match column.name {
            "interval" => "writes-refused".into(),
            "node" | "epoch" => Value::Null,
            "durationMs" => Value::Int(0),
            "partitions" => Value::Int(1),
            "topics" if !self.period.partitions.has_nameless_topic => self.topics.clone(),
            _ => self.place.value(column),
        }
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        match column.name {
            "durationMs" => {
                let PossibleRefusal { start, end, .. } = *self.period;
                // One that the records do not show in full has no upper bound.
                let longest =
                    if self.period.is_cut_off { i64::MAX } else { end.millis_since(start) };
                Some(PossibleValues::Between(Value::Int(0), Value::Int(longest)))
            }
            "partitions" => {
                Some(PossibleValues::Between(Value::Int(1), self.period.partitions.count.into()))
            }
            _ => self.place.possible_values(column),
        }
    }
}

/// Stands for what a ClearElrRecord did to a partition whose ELR is unknown.
struct ClearedElr<'a>(MissingRow<'a>);

impl<'a> ClearedElr<'a> {
    fn within(period: &'a Gap) -> Self {
        Self(MissingRow { period, intervals: None })
    }
}

impl Row for ClearedElr<'_> {
    fn value(&self, column: &Field) -> Value {
        match column.name {
            "record" => "ClearElrRecord".into(),
            "kind" => Kind::Partition.name().into(),
            "action" => "changed".into(),
            "field" => "elr".into(),
            "added" => Value::List(Vec::new()),
            "node" | "resourceType" | "resource" | "name" | "principal" => Value::Null,
            _ => self.0.value(column),
        }
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        if column.name != "field" {
            return self.0.possible_values(column);
        }
        let fields = ["elr", "lastKnownElr", "partitionEpoch"];
        Some(PossibleValues::OneOf(fields.map(Value::from).into()))
    }
}
