//! `history`: what happened to the cluster, or to one object.

mod changes;
mod cluster;
mod kinds;
mod markdown;
mod rows;
mod table;

use crate::base::ids::Timestamp;
use crate::base::text::{WallTime, zone_label};
use crate::cli::args::at_flag::{FromToArgs, last_record_time};
use crate::cli::args::operands::path_and_object;
use crate::cli::args::period::NeededCopies;
use crate::cli::args::query::{QueryArgs, describe_columns};
use crate::cli::args::selection::{self, SelectionArgs};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::diff::Selection;
use crate::history::rows::{ChangeRow, EventRow, IntervalRow};
use crate::history::{
    ClusterHistory, Gap, HistoryOptions, IntervalKind, ObjectName, describe_gaps, has_events_for,
    is_mentioned_in_log,
};
use crate::log::Log;
use crate::model::Kind;
use crate::query::table::Query;
use crate::render::formats::rows::RowFormat;
use crate::render::{Page, Row, Tone};
use clap::Args;
use kinds::{KindNames, RowKind};
use std::path::PathBuf;
use std::sync::Arc;

/// The term of `--only` for the events that are never folded.
const IMPORTANT: &str = "important";

const EXAMPLES: &str = "\
Examples:
  kraftlens history /var/lib/kafka --from yesterday
  kraftlens history /var/lib/kafka --only important -o markdown
  kraftlens history /var/lib/kafka --only acls,scram -o csv
  kraftlens history /var/lib/kafka topic:orders --intervals
  kraftlens history /var/lib/kafka --intervals --only offline
  kraftlens history /var/lib/kafka partition:orders-3 --from last-healthy
  kraftlens history /var/lib/kafka --where 'offlineMs > 1m' --sort -offlineMs
  kraftlens history /var/lib/kafka --changes --count-by record,topic";

/// Show what happened to the cluster, or to one object
///
/// Lists events such as elections, restarts and config changes, with their effects and how long
/// they lasted. With OBJECT, shows how that object was at the start, and then its events. Kafka
/// does not record who requested a change.
///
/// A terminal folds the less important events of a long history. `--only important` leaves them
/// out, in any format.
///
/// --only also takes the names of events, such as broker-down. With --intervals it takes those of
/// intervals, such as offline, and adds how long they lasted in total. --where and the other query
/// options work as in `kraftlens list`.
#[derive(Clone, Debug, Args)]
#[command(after_help = EXAMPLES, after_long_help = describe_all_columns())]
pub(crate) struct HistoryArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// More files of the same log, or an object: see `kraftlens help objects`
    #[arg(id = "more", value_name = "FILE|OBJECT")]
    more: Vec<PathBuf>,

    /// The operand among `more` that is no file.
    #[arg(skip)]
    object: Option<ObjectName>,

    #[command(flatten)]
    bounds: FromToArgs,

    #[command(flatten)]
    selection: SelectionArgs,

    /// Whether `--only` was [`IMPORTANT`], which `selection` then lacks.
    #[arg(skip)]
    only_important: bool,

    /// The terms that name kinds of events or intervals, which `selection` then lacks.
    #[arg(skip)]
    kinds: KindNames,

    /// List the quorum leaders, and the periods in which brokers were down or partitions offline
    #[arg(long, conflicts_with = "follow")]
    intervals: bool,

    /// List each field that a record changed, such as a leader or an ISR
    #[arg(long, conflicts_with_all = ["follow", "intervals"])]
    changes: bool,

    #[command(flatten)]
    query: QueryArgs,

    /// Exit with 1 if a row matches, or else with 2 if one may, or the files are damaged
    #[arg(long, conflicts_with = "follow")]
    pub(super) fail_on_match: bool,

    /// List every event, and expand restarts and groups
    #[arg(short, long)]
    verbose: bool,

    /// Keep printing new events, like tail -f
    #[arg(short, long, conflicts_with_all = ["sort", "columns", "limit", "count_by", "sum", "min", "max"])]
    pub(super) follow: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = HistoryFormat::Text)]
    format: HistoryFormat,
}

fn describe_all_columns() -> String {
    let columns = [EventRow::SCHEMA, IntervalRow::SCHEMA, ChangeRow::SCHEMA].map(describe_columns);
    columns.join("\n")
}

impl HistoryArgs {
    fn row_kind(&self) -> RowKind {
        match (self.intervals, self.changes) {
            (true, _) => RowKind::Interval,
            (_, true) => RowKind::Change,
            _ => RowKind::Event,
        }
    }

    /// The kinds that `--only` and `--ignore` name are among its conditions.
    fn parse_query(&self, ctx: &Context) -> Result<Query, Failure> {
        let (schema, column) = match self.row_kind() {
            RowKind::Event => (EventRow::SCHEMA, "event"),
            RowKind::Interval => (IntervalRow::SCHEMA, "interval"),
            RowKind::Change => (ChangeRow::SCHEMA, ""),
        };
        let mut query = self.query.clone();
        query.filters.extend(self.kinds.to_conditions(column));
        query.parse(schema, || last_record_time(&self.path, ctx))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum HistoryFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per row
    Jsonl,
    /// Comma-separated, for spreadsheets; null and empty look the same
    Csv,
    /// A table for a ticket or a review
    Markdown,
}

impl HistoryFormat {
    /// `None` for the formats that people read.
    fn row_format(self) -> Option<RowFormat> {
        match self {
            Self::Text | Self::Markdown => None,
            Self::Json => Some(RowFormat::Json),
            Self::Jsonl => Some(RowFormat::Jsonl),
            Self::Csv => Some(RowFormat::Csv),
        }
    }
}

pub(crate) fn run(args: &HistoryArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    if args.follow && matches!(args.format, HistoryFormat::Json | HistoryFormat::Markdown) {
        return Err(usage_error("--follow needs a streaming format: use -o jsonl"));
    }

    let input = &InputRequest::default();
    let (path, object) = path_and_object(&args.path, &args.more, ctx)?;
    let object = object.map(|name| ctx.disambiguate(&name, &path, input));
    let mut args = split_off_important(HistoryArgs { path, object, ..args.clone() })?;
    let rows = args.row_kind();
    args.kinds = KindNames::split_off(&mut args.selection, rows)?;
    let args = &args;

    let query = &args.parse_query(ctx)?;
    let selection = parse_selection(args)?;
    let bounds = args.bounds.resolve(&args.path, input, ctx)?;
    let options = HistoryOptions {
        bounds,
        selection,
        reveals_secrets: ctx.flags.reveal,
        server_properties: ctx.find_server_properties(&args.path, input),
        includes_former_logs: true,
        names_all_partitions: EventRow::needs_all_partitions(query)
            || IntervalRow::needs_all_partitions(query),
    };
    let period =
        ctx.needed_period(&args.path, bounds, input, |log| needed_copies(args, &options, log));
    let input = &InputRequest { period, ..input.clone() };
    ctx.print_queued_warnings(console);

    if args.follow {
        ctx.print_queued_messages(console);
        cluster::follow(args, query, options, input, ctx, console)
    } else if args.changes {
        changes::run(args, query, &options, input, ctx, console)
    } else {
        cluster::run(args, query, options, input, ctx, console)
    }
}

/// Importance belongs to events, and a selection to objects, so the two cannot be united.
fn split_off_important(mut args: HistoryArgs) -> Result<HistoryArgs, Failure> {
    args.only_important = selection::terms(&args.selection.only).any(|term| term == IMPORTANT);
    if !args.only_important {
        return Ok(args);
    }

    if let Some(other) = selection::terms(&args.selection.only).find(|term| *term != IMPORTANT) {
        return Err(usage_error(format!(
            "--only: {IMPORTANT} cannot be combined with {other}; narrow it with OBJECT or --ignore"
        )));
    }
    if args.intervals || args.changes {
        let flag = if args.changes { "--changes" } else { "--intervals" };
        return Err(usage_error(format!("--only: {IMPORTANT} selects events, not {flag}")));
    }
    args.selection.only.clear();
    Ok(args)
}

/// Refuses what no event is about, since the empty answer would say that nothing has changed.
fn parse_selection(args: &HistoryArgs) -> Result<Selection, Failure> {
    let mut terms = args.selection.clone();
    let readings = args.object.iter().flat_map(ObjectName::readings);
    terms.objects = readings.take(1).map(|name| name.text).collect();
    let selection = terms.parse()?;
    if args.kinds.asks_for_outages() && !selection.can_select(Kind::Partition) {
        return Err(usage_error(
            "--only: these intervals are about partitions, which OBJECT or --ignore leaves out",
        ));
    }

    let wanted = terms.wanted_texts().zip(selection.wanted_terms());
    let ignored = selection::terms(&terms.ignore).map(|text| ("--ignore", text));
    for ((flag, text), term) in wanted.chain(ignored.zip(&selection.ignore)) {
        if !args.changes && !has_events_for(term) {
            return Err(usage_error(format!(
                "{flag}: history has no events for {text}; add --changes to list every field"
            )));
        }
    }
    Ok(selection)
}

/// What the answer needs beyond `log`, which has the copies around the period.
fn needed_copies(args: &HistoryArgs, options: &HistoryOptions, log: &Arc<Log>) -> NeededCopies {
    // Only all copies together can tell a name that never existed.
    let mut names = args.selection.named_objects();
    names.extend(args.object.iter().map(|object| object.selector.clone()));
    if !names.iter().all(|name| is_mentioned_in_log(name, log)) {
        return NeededCopies::ALL;
    }

    let mut needed = NeededCopies::default();
    if args.changes {
        return needed;
    }
    let Some(history) = ClusterHistory::replay(log, options, &()) else { return NeededCopies::ALL };
    let shows_intervals = args.intervals || args.format == HistoryFormat::Json;
    for interval in &history.intervals {
        // An event says how long the outage lasted that it began or ended.
        let is_leader = matches!(interval.kind, IntervalKind::QuorumLeader { .. });
        let is_outage = !is_leader && !interval.is_broker_up();
        let has_event = !interval.began_before_log || !interval.is_ongoing;
        if shows_intervals || (is_outage && has_event) {
            needed.earlier |= interval.began_before_log;
            needed.later |= interval.is_ongoing;
        }

        // An election says how long its term lasted.
        let is_elected_in_period = !interval.began_before_log
            && options.bounds.contains(interval.start.offset, Some(interval.start.time));
        needed.later |= is_leader && is_elected_in_period && interval.is_ongoing;
    }
    needed
}

fn gaps_page(gaps: &[Gap], lists_all: bool) -> Page {
    let mut page = Page::default();
    for sentence in describe_gaps(gaps, lists_all) {
        page.line(sentence, Tone::Warning);
    }
    page
}

/// Lays out lines under a heading for each day.
#[derive(Default)]
struct DayHeadings {
    current_day: Option<String>,
}

impl DayHeadings {
    fn add_line(&mut self, time: Timestamp, text: String, tone: Option<Tone>, page: &mut Page) {
        let (day, clock) = match WallTime::new(time) {
            Some(wall) if time.0 >= 0 => {
                (format!("{} ({})", wall.date(), zone_label(time)), wall.clock())
            }
            _ => ("At an unknown time".to_owned(), String::new()),
        };
        if self.current_day.as_ref() != Some(&day) {
            page.blank_line();
            page.line(&day, Tone::Heading);
            self.current_day = Some(day);
        }
        page.rows(vec![Row::new(clock, text).with_tone(tone)]);
    }
}
