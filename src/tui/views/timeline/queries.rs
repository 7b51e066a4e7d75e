//! The rows of `history` for a condition in the timeline: events, intervals or changed fields,
//! whichever has the columns that it names.

use crate::answers::history::HistoryQuestion;
use crate::base::ids::Offset;
use crate::base::text::Rfc3339;
use crate::history::rows::{ChangeRow, EventRow, IntervalRow, read_changes};
use crate::history::{ClusterHistory, Coverage, EventRanking, HistoryBounds, HistoryOptions};
use crate::image::State;
use crate::image::rewind::longest_log;
use crate::log::Log;
use crate::model::Value;
use crate::query::table::{MatchCounts, Query, Row, Schema};
use crate::render::{self, Page, Tone};
use crate::tui::data::context::Context;
use crate::tui::data::event_history::{EventHistory, history_options};
use crate::tui::data::time_travel::Destination;
use crate::tui::task::{TaskProgress, Uncancelable};
use crate::tui::theme::Status;
use crate::tui::views::list_view::{Collector, Fed, ListRow, QueryTable, RowKind};
use crate::tui::views::{Target, split_args};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// These lists can have thousands of names, or repeat what the details say in words.
const NOT_IN_DETAILS: [&str; 6] =
    ["partitionNames", "uncleanPartitions", "topics", "summary", "id", "parent"];

pub(super) fn table() -> QueryTable {
    let of_events = Arc::new(ReplayCache::default());
    let of_intervals = of_events.clone();
    let events = RowKind {
        title: "Events",
        schema: EventRow::SCHEMA,
        shown: &["time", "event", "durationMs", "summary"],
        totals: &["event"],
        feed: Box::new(move |ctx, collector, progress| {
            let replay = of_events.get(collector.query(), ctx, progress)?;
            push_events(&replay, collector).map(Ok)
        }),
    };
    let intervals = RowKind {
        title: "Intervals",
        schema: IntervalRow::SCHEMA,
        shown: &["start", "interval", "durationMs", "summary"],
        totals: &["interval", "durationMs"],
        feed: Box::new(move |ctx, collector, progress| {
            let replay = of_intervals.get(collector.query(), ctx, progress)?;
            push_intervals(&replay, collector).map(Ok)
        }),
    };
    let changes = RowKind {
        title: "Changed fields",
        schema: ChangeRow::SCHEMA,
        shown: &["time", "object", "field", "before", "after"],
        totals: &["field"],
        feed: Box::new(|ctx, collector, progress| push_changes(ctx, collector, progress).map(Ok)),
    };
    let examples = "severity = error, interval = offline, field = leader";
    QueryTable::new(vec![events, intervals, changes], examples)
}

struct Replay {
    state: State,
    history: Arc<ClusterHistory>,
    /// The timeline's history at that time. It is replaced when the log grows or is read again.
    timeline: Weak<EventHistory>,
    names_all_partitions: bool,
}

/// Keeps the last replay, so that not every key of a condition takes another. The reading has none
/// for the files of a running node, or for copies from different times.
#[derive(Default)]
struct ReplayCache(Mutex<Option<Arc<Replay>>>);

impl ReplayCache {
    /// None until the timeline has been read, after which the table is loaded again.
    fn get(&self, query: &Query, ctx: &Context, progress: &TaskProgress) -> Option<Arc<Replay>> {
        let timeline = Arc::downgrade(ctx.event_history.as_ref()?);
        let names_all_partitions =
            EventRow::needs_all_partitions(query) || IntervalRow::needs_all_partitions(query);
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|last| {
            !last.timeline.ptr_eq(&timeline) || (names_all_partitions && !last.names_all_partitions)
        });

        if last.is_none() {
            progress.continue_unless_canceled()?;
            let log = whole_log(ctx);
            let options = HistoryOptions { names_all_partitions, ..query_options(ctx) };
            // The next key needs the replay as much as this one.
            let (state, history) =
                ClusterHistory::replay_with_state(&log, &options, &Uncancelable(progress))?;
            *last = Some(Arc::new(Replay { state, history, timeline, names_all_partitions }));
        }
        last.clone()
    }
}

fn whole_log(ctx: &Context) -> Arc<Log> {
    longest_log(ctx.state.image().log(), None)
}

fn query_options(ctx: &Context) -> HistoryOptions {
    HistoryOptions { includes_former_logs: true, ..history_options(ctx) }
}

impl Replay {
    fn question<'a>(&'a self, query: &'a Query) -> HistoryQuestion<'a> {
        HistoryQuestion::new(query, HistoryBounds::default(), &self.history.coverage, &self.state)
    }

    fn fed(&self, command: &str, may_lack_rows: bool) -> Fed {
        let may_lack_rows = may_lack_rows || self.history.replayed_range.is_none();
        Fed { command_line: split_args(command), may_lack_rows }
    }
}

fn push_events(replay: &Replay, collector: &mut Collector<'_>) -> Option<Fed> {
    let history = &replay.history;
    let log = replay.state.image().log();
    let ranking = EventRanking::new(history);
    let (rows, findings) = replay.question(collector.query()).events(&history.events, &ranking);
    for row in &rows {
        collector.push(row, || {
            let severity = row.source().and_then(|event| event.severity());
            let status = severity.map_or(Status::Plain, Status::from);
            let details = Details::new(row, EventRow::SCHEMA, ["time", "lastOffset"], log);
            move |cells| details.add_to(cells.with_status(status))
        })?;
    }
    Some(replay.fed("history", findings.may_lack_rows))
}

fn push_intervals(replay: &Replay, collector: &mut Collector<'_>) -> Option<Fed> {
    let log = replay.state.image().log();
    let (rows, findings) = replay.question(collector.query()).intervals(&replay.history);
    for row in &rows {
        collector.push(row, || {
            let is_open_outage =
                row.source().is_some_and(|it| it.is_ongoing && it.affected_partitions().is_some());
            let status = if is_open_outage { Status::Error } else { Status::Plain };
            let details = Details::new(row, IntervalRow::SCHEMA, ["start", "firstOffset"], log);
            move |cells| details.add_to(cells.with_status(status))
        })?;
    }
    Some(replay.fed("history --intervals", findings.may_lack_rows))
}

/// These rows are not kept, so each condition takes a replay.
fn push_changes(
    ctx: &Context,
    collector: &mut Collector<'_>,
    progress: &TaskProgress,
) -> Option<Fed> {
    let log = whole_log(ctx);
    let state = read_changes(&log, &query_options(ctx), progress, &mut |row| {
        // The replay itself stops if the task is canceled.
        let _ = collector.push(row, || {
            let details = Details::new(row, ChangeRow::SCHEMA, ["time", "offset"], &log);
            move |cells| details.add_to(cells)
        });
    })?;

    let coverage = Coverage::of_records(&log);
    let question =
        HistoryQuestion::new(collector.query(), HistoryBounds::default(), &coverage, &state);
    let may_lack_rows =
        question.changes(MatchCounts::default()).may_lack_rows || !coverage.has_records();
    Some(Fed { command_line: split_args("history --changes"), may_lack_rows })
}

/// What the detail pane shows of a row, and where Enter leads.
struct Details {
    summary: Value,
    /// The columns that have a value.
    values: Vec<(&'static str, Value)>,
    time: Value,
    /// `None` after a restore, since an offset may then occur twice.
    offset: Option<Value>,
}

impl Details {
    /// Enter goes to the moment in the columns `time` and `offset`.
    fn new(row: &impl Row, schema: Schema, [time, offset]: [&str; 2], log: &Log) -> Self {
        let value_of = |name| schema.field(name).map_or(Value::Null, |column| row.value(column));
        let columns = schema.fields().filter(|column| !NOT_IN_DETAILS.contains(&column.name));
        let values = columns.map(|column| (column.name, row.value(column))).filter(|(_, value)| {
            !value.is_empty() && !matches!(value, Value::Bool(false) | Value::Count(0))
        });
        Self {
            summary: value_of("summary"),
            values: values.collect(),
            time: value_of(time),
            offset: log.former().is_none().then(|| value_of(offset)),
        }
    }

    fn add_to(&self, cells: ListRow) -> ListRow {
        let mut page = Page::default();
        if let Value::Text(summary) = &self.summary {
            page.line(summary.clone(), Tone::Heading);
        }

        let mut lines = Vec::new();
        for (name, value) in &self.values {
            let line = render::Row::new(*name, value.to_line());
            let is_object = matches!(*name, "object" | "causeObject");
            lines.push(if is_object { line.with_link(value.to_line()) } else { line });
        }
        page.rows(lines);
        let cells = cells.with_details("Details", page, None);

        let moment = match (&self.offset, &self.time) {
            (Some(Value::Int(offset)), _) => Destination::Offset(Offset(*offset)),
            (_, Value::Time(time)) => Destination::MomentText(Rfc3339(*time).to_string()),
            _ => return cells,
        };
        cells.with_target(Target::OverviewAt(moment))
    }
}
