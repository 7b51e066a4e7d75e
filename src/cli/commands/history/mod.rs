//! `history`: what happened to the cluster, or to one object.

mod cluster;
mod markdown;
mod outages;
pub(super) mod rows;

use crate::base::ids::Timestamp;
use crate::base::text::{WallTime, zone_label};
use crate::cli::args::at_flag::FromToArgs;
use crate::cli::args::operands::path_and_object;
use crate::cli::args::period::NeededCopies;
use crate::cli::args::selection::{self, SelectionArgs};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::Console;
use crate::diff::Selection;
use crate::history::{
    ClusterHistory, Gap, HistoryOptions, IntervalKind, ObjectName, has_events_for,
    is_mentioned_in_log,
};
use crate::log::Log;
use crate::model::Kind;
use crate::render::formats::rows::RowFormat;
use crate::render::{Page, Row, Tone};
use clap::Args;
use outages::OutageKind;
use std::path::PathBuf;
use std::sync::Arc;

/// The term of `--only` for the events that are never folded.
const IMPORTANT: &str = "important";

/// Show what happened to the cluster, or to one object
///
/// Lists events such as elections, restarts and config changes, with their effects and how long
/// they lasted. With OBJECT, shows how that object was at the start, and then its events. Kafka
/// does not record who requested a change.
///
/// A terminal folds the less important events of a long history. `--only important` leaves them
/// out, in any format.
///
/// With --intervals, --only also takes offline, writes-refused and under-replicated. It then lists
/// just those intervals, and how long they lasted in total.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens history /var/lib/kafka --from yesterday
  kraftlens history /var/lib/kafka --only important -o markdown
  kraftlens history /var/lib/kafka --only acls,scram -o csv
  kraftlens history /var/lib/kafka topic:orders --intervals
  kraftlens history /var/lib/kafka --intervals --only offline
  kraftlens history /var/lib/kafka partition:orders-3 --from last-healthy")]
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

    /// The terms of `--only` that select intervals, which `selection` then lacks.
    #[arg(skip)]
    only_outages: Vec<OutageKind>,

    /// List the quorum leaders, and the periods in which brokers were down or partitions offline
    #[arg(long, conflicts_with = "follow")]
    intervals: bool,

    /// List every event, and expand restarts and groups
    #[arg(short, long)]
    verbose: bool,

    /// Keep printing new events, like tail -f
    #[arg(short, long)]
    pub(super) follow: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = HistoryFormat::Text)]
    format: HistoryFormat,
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
    let args = split_off_important(HistoryArgs { path, object, ..args.clone() })?;
    let args = &split_off_outages(args)?;

    let selection = parse_selection(args)?;
    let bounds = args.bounds.resolve(&args.path, input, ctx)?;
    let options = HistoryOptions {
        bounds,
        selection,
        reveals_secrets: ctx.flags.reveal,
        server_properties: ctx.find_server_properties(&args.path, input),
        includes_former_logs: true,
    };
    let period =
        ctx.needed_period(&args.path, bounds, input, |log| needed_copies(args, &options, log));
    let input = &InputRequest { period, ..input.clone() };
    ctx.print_queued_messages(console);

    if args.follow {
        cluster::follow(args, options, input, ctx, console)
    } else {
        cluster::run(args, options, input, ctx, console)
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
    if args.intervals {
        return Err(usage_error(format!("--only: {IMPORTANT} selects events, not --intervals")));
    }
    args.selection.only.clear();
    Ok(args)
}

fn split_off_outages(mut args: HistoryArgs) -> Result<HistoryArgs, Failure> {
    let terms = Vec::from_iter(selection::terms(&args.selection.only));
    let Some(first) = terms.iter().find(|term| OutageKind::parse(term).is_some()) else {
        return Ok(args);
    };
    if !args.intervals {
        return Err(usage_error(format!("--only: {first} selects intervals; add --intervals")));
    }

    for term in &terms {
        let Some(kind) = OutageKind::parse(term) else {
            return Err(usage_error(format!(
                "--only: {first} cannot be combined with {term}; narrow it with OBJECT or --ignore"
            )));
        };
        args.only_outages.push(kind);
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
    if !args.only_outages.is_empty() && !selection.can_select(Kind::Partition) {
        return Err(usage_error(
            "--only: these intervals are about partitions, which OBJECT or --ignore leaves out",
        ));
    }

    let wanted = terms.wanted_texts().zip(selection.wanted_terms());
    let ignored = selection::terms(&terms.ignore).map(|text| ("--ignore", text));
    for ((flag, text), term) in wanted.chain(ignored.zip(&selection.ignore)) {
        if !has_events_for(term) {
            return Err(usage_error(format!(
                "{flag}: history has no events for {text}; `kraftlens records PATH OBJECT \
                 --changes` shows every field"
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

fn gaps_page(gaps: &[Gap]) -> Page {
    let mut page = Page::default();
    for gap in gaps {
        page.line(gap.to_string(), Tone::Warning);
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
