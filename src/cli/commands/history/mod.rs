//! `history`: what happened to the cluster, or every change of one object.

mod cluster;
mod markdown;
mod object;
pub(super) mod rows;

use crate::base::ids::Timestamp;
use crate::base::text::{UtcNoSuffix, zone_label};
use crate::cli::args::at_flag::FromToArgs;
use crate::cli::args::global::GlobalArgs;
use crate::cli::args::selection::SelectionArgs;
use crate::cli::exit_status::{CommandResult, usage_error};
use crate::cli::output::console::Console;
use crate::diff::SelectionTerm;
use crate::history::{Coverage, Gap, HistoryBounds, HistoryOptions};
use crate::log::Log;
use crate::model::Selector;
use crate::render::formats::rows::RowFormat;
use crate::render::{Page, Row, Tone};
use clap::Args;
use std::path::PathBuf;

/// Show what happened to the cluster, or to one object
///
/// Without OBJECT, prints one line per event, with its effects and how long they lasted: elections,
/// brokers going down and up, controllers, topics, configs and ACLs. With OBJECT, prints every
/// change to it. Kafka does not record who requested a change.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens history /var/lib/kafka --from yesterday
  kraftlens history /var/lib/kafka --only acls,scram -o csv
  kraftlens history /var/lib/kafka topic:orders --intervals
  kraftlens history /var/lib/kafka partition:orders-3 --from last-healthy")]
pub(crate) struct HistoryArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// An object such as topic:orders: see `kraftlens help objects`
    object: Option<Selector>,

    #[command(flatten)]
    bounds: FromToArgs,

    #[command(flatten)]
    selection: SelectionArgs,

    /// List who led, and when brokers were down or partitions offline
    #[arg(long, conflicts_with = "follow")]
    intervals: bool,

    /// Unfold restarts and groups; with OBJECT, show every field and record
    #[arg(short, long)]
    verbose: bool,

    /// Keep printing new records, like tail -f
    #[arg(short, long)]
    follow: bool,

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

pub(crate) fn run(
    args: &HistoryArgs,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    if args.follow && matches!(args.format, HistoryFormat::Json | HistoryFormat::Markdown) {
        return Err(usage_error("--follow needs a streaming format: use -o jsonl"));
    }

    let mut selection = args.selection.parse()?;
    if args.intervals
        && let Some(object) = &args.object
    {
        if !selection.only.is_empty() {
            return Err(usage_error("--intervals takes OBJECT or --only, but not both"));
        }
        selection.only.push(SelectionTerm::Objects(object.clone()));
    }

    let bounds = args.bounds.resolve(&args.path, global)?;

    // When an interval began, and whether a name ever existed, may be in any copy.
    let needs_all_copies =
        args.intervals || args.object.is_some() || args.selection.names_an_object();
    let for_period = global.with_period(bounds.from, bounds.to);
    let global = if needs_all_copies { global } else { &for_period };

    let options = HistoryOptions {
        bounds,
        selection,
        reveals_secrets: global.reveal,
        server_properties: global.find_server_properties(&args.path),
    };
    global.print_queued_messages(console.err);

    match &args.object {
        None if args.follow => cluster::follow(args, options, global, console),
        None => cluster::run(args, options, global, console),
        Some(_) if args.intervals => cluster::run(args, options, global, console),
        Some(object) if args.follow => object::follow(args, object, &options, global, console),
        Some(object) => object::run(args, object, &options, global, console),
    }
}

/// A followed log will still grow, so what is after its end is no gap.
fn gaps_before_following(log: &Log, bounds: HistoryBounds) -> Vec<Gap> {
    let mut gaps = Coverage::of_log(log).gaps(bounds);
    gaps.retain(|gap| gap.last_offset.is_some());
    gaps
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
        let clock = UtcNoSuffix(time).to_string();
        let (day, clock) = match clock.split_once(' ') {
            Some((day, clock)) if time.0 >= 0 => (format!("{day} ({})", zone_label(time)), clock),
            _ => ("At an unknown time".to_owned(), ""),
        };
        if self.current_day.as_ref() != Some(&day) {
            page.blank_line();
            page.line(&day, Tone::Heading);
            self.current_day = Some(day);
        }
        page.rows(vec![Row::new(clock, text).with_tone(tone)]);
    }
}
