//! `growth`: how fast the log grows, and by what.

pub(crate) mod report;

use crate::base::text::{ByteSize, HumanDuration, Thousands, Utc, counted};
use crate::cli::args::global::GlobalArgs;
use crate::cli::outcome::{CommandResult, Outcome};
use crate::cli::output::console::{Console, Tone};
use crate::record::NoOpRecord;
use crate::render::formats::csv::CsvWriter;
use crate::render::formats::json;
use crate::render::{Page, Row};
use clap::{Args, ValueEnum};
use report::{FlappingReport, GrowthReport};
use serde::Serialize;
use std::borrow::Cow;
use std::path::PathBuf;

/// Show how fast the log grows, and why
///
/// Also shows periods without an active controller, elections, snapshots, and nodes that keep re-registering.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens growth /var/lib/kafka
  kraftlens growth /var/lib/kafka -o json")]
pub(crate) struct GrowthArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = GrowthFormat::Text)]
    format: GrowthFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum GrowthFormat {
    Text,
    Json,
    /// One JSON object per period and record type
    Jsonl,
    /// The same rows, for spreadsheets
    Csv,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    path: Cow<'a, str>,
    #[serde(flatten)]
    growth: &'a GrowthReport,
}

pub(crate) fn run(args: &GrowthArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    let log = common.open(&args.path)?;
    let growth = GrowthReport::new(&log);
    let mut rows = growth.steps.iter().flat_map(|step| {
        let row = |name: &str, records: u64, bytes: u64| serde_json::json!({"from": step.from, "type": name, "records": records, "bytes": bytes});
        step.types.iter().map(move |tally| row(&tally.name, tally.records, tally.bytes))
    });
    match args.format {
        GrowthFormat::Json => {
            json::print(&Document { path: args.path.to_string_lossy(), growth: &growth }, console.out)?;
        }
        GrowthFormat::Text => console.show(&page(&growth))?,
        GrowthFormat::Jsonl => rows.try_for_each(|row| json::write_line(&row, console.out))?,
        GrowthFormat::Csv => {
            let csv = CsvWriter::new(&["from", "type", "records", "bytes"], console.out)?;
            rows.try_for_each(|row| csv.row(&row, console.out))?;
        }
    }
    Ok(Outcome::new(log.defects()))
}

/// How many of a list are shown.
const MAX_LISTED: usize = 5;

/// The last few of a list, and how many there are before them.
fn last_rows<T>(label: &str, all: &[T], describe: impl Fn(&T) -> String) -> Vec<Row> {
    let more = all.len().saturating_sub(MAX_LISTED);
    let before = (more > 0).then(|| format!("{more} earlier"));
    let shown = before.into_iter().chain(all.iter().skip(more).map(describe));
    shown.enumerate().map(|(n, text)| Row::new(if n == 0 { label } else { "" }, text)).collect()
}

fn page(growth: &GrowthReport) -> Page {
    let mut page = Page::default();
    let (Some(begin), Some(end)) = (growth.first, growth.last) else {
        page.line("There is no log here, and a snapshot does not say how fast it grew.", None);
        return page;
    };
    let days = growth.written_milliseconds as f64 / 86_400_000.0;
    let rate = growth.records.saturating_sub(1) as f64 / days;
    page.line(
        match growth.bytes_a_day {
            Some(bytes) => {
                format!("The log grows by {:#} a day, or {} records.", ByteSize(bytes), Thousands(rate as u64))
            }
            None => "The log covers less than a minute, too little to estimate daily growth.".to_owned(),
        },
        Tone::Heading,
    );
    page.blank_line();
    let (records, batches) = (
        counted(Thousands(growth.records), "record", "records"),
        counted(Thousands(growth.batches), "batch", "batches"),
    );
    let mut rows = vec![
        Row::new(
            "size",
            format!("{:#}: {records} in {batches}, offsets {} to {}", ByteSize(growth.bytes), begin.offset, end.offset),
        ),
        Row::new("time", format!("{} to {}", Utc(begin.time), Utc(end.time))),
    ];
    if growth.no_op_records > 0 {
        let share = 100.0 * growth.no_op_records as f64 / growth.records.max(1) as f64;
        let format_size = ByteSize(growth.no_op_bytes);
        let text =
            format!("{share:.1}% of the records are NoOp ({format_size:#}): an active controller writes two a second");
        rows.push(Row::new("idle", text));
    }
    let silences = last_rows("silent", &growth.silences, |s| {
        format!("no active controller from {} to {}", Utc(s.from), Utc(s.to))
    });
    rows.extend(silences.into_iter().map(|row| row.with_tone(Tone::Warning)));
    rows.extend(last_rows("leaders", &growth.elections, |e| {
        format!("controller {} from offset {}, {} (epoch {})", e.leader, e.offset, Utc(e.time), e.epoch)
    }));
    rows.extend(last_rows("snapshots", &growth.snapshots, |s| {
        let time = s.time.map(|time| format!(", {}", Utc(time)));
        format!("{:#} up to offset {}{}", ByteSize(s.bytes), s.offset, time.unwrap_or_default())
    }));
    rows.extend(growth.flapping.iter().flat_map(flapping_rows));
    page.rows(rows);
    page.blank_line();
    page.table(periods_table(growth));
    page.blank_line();
    page.table(types_table(growth));
    page
}

fn flapping_rows(node: &FlappingReport) -> Vec<Row> {
    let rate = node.per_minute.map(|n| format!(", {n:.1} times a minute"));
    let conflict = if node.returns > 0 { "; several processes use this id" } else { "" };
    let text = format!(
        "{} {} registered {} more times{}, until {}{conflict}",
        node.role,
        node.id,
        Thousands(node.again),
        rate.unwrap_or_default(),
        Utc(node.last.time),
    );
    let mut rows = vec![Row::new("flapping", text).with_tone(Tone::Error)];
    rows.extend(node.processes.iter().take(MAX_LISTED).map(|process| {
        let host = process.host.as_deref().unwrap_or("no endpoint");
        Row::new("", format!("{host}, {}, {}", process.incarnation, counted(process.registrations, "time", "times")))
    }));
    if let more @ 1.. = node.processes.len().saturating_sub(MAX_LISTED) {
        rows.push(Row::new("", format!("and {more} more")));
    }
    rows
}

/// Eighths of a column, from none to all.
const LEVELS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Scales a value to a level; only zero gets level 0.
fn level(part: u64, max: u64, levels: usize) -> usize {
    let scaled = u128::from(part).saturating_mul(levels as u128);
    let level = scaled.div_ceil(max.max(1).into());
    usize::try_from(level).unwrap_or(levels).min(levels)
}

fn format_size(bytes: u64) -> String {
    format!("{:#}", ByteSize(bytes))
}

fn periods_table(growth: &GrowthReport) -> Vec<Vec<String>> {
    /// Columns of the greatest bar.
    const BAR_WIDTH: usize = 30;
    let length = HumanDuration(growth.step_milliseconds);
    let head = [format!("each {length} from"), "records".to_owned(), "size".to_owned(), "█ changes  ░ NoOp".to_owned()];
    let max = growth.steps.iter().map(|step| step.bytes).max().unwrap_or(0);
    let rows = growth.steps.iter().map(|step| {
        let idle = step.types.iter().find(|t| !t.control && t.key == Some(NoOpRecord::API_KEY));
        let idle = idle.map_or(0, |t| t.bytes);
        let changes = level(step.bytes.saturating_sub(idle), max, BAR_WIDTH);
        let all = level(step.bytes, max, BAR_WIDTH).max(changes);
        let bar = "█".repeat(changes) + &"░".repeat(all.saturating_sub(changes));
        vec![Utc(step.from).to_string(), Thousands(step.records).to_string(), format_size(step.bytes), bar]
    });
    std::iter::once(head.to_vec()).chain(rows).collect()
}

fn types_table(growth: &GrowthReport) -> Vec<Vec<String>> {
    let head =
        ["type".to_owned(), "records".to_owned(), "size".to_owned(), "share".to_owned(), "size over time".to_owned()];
    let rows = growth.types.iter().map(|row| {
        let over_time = growth.steps.iter().map(|step| {
            let same = step.types.iter().find(|t| (t.control, t.key) == (row.control, row.key));
            same.map_or(0, |t| t.bytes)
        });
        let over_time: Vec<u64> = over_time.collect();
        let max = over_time.iter().copied().max().unwrap_or(0);
        let column = |part: &u64| {
            let level = level(*part, max, LEVELS.len().saturating_sub(1));
            LEVELS.get(level).copied().unwrap_or(' ')
        };
        let share = 100.0 * row.bytes as f64 / growth.bytes.max(1) as f64;
        vec![
            row.name.clone(),
            Thousands(row.records).to_string(),
            format_size(row.bytes),
            format!("{share:.1}%"),
            over_time.iter().map(column).collect(),
        ]
    });
    std::iter::once(head.to_vec()).chain(rows).collect()
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<Document<'static>>("growth");
}
