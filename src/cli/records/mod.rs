//! `records`: batches and records, one by one.

mod csv;
mod dump_log;
mod follow;
mod jsonl;
mod raw;
mod select;
mod text;
mod walk;

use super::common::Common;
use super::console::Console;
use super::follow::Following;
use super::outcome::{Answer, Failure, Outcome, usage};
use super::when::{When, when};
use crate::ids::Offset;
use crate::log::{Base, Log, LogFile, Moment};
use crate::model::Query;
use crate::record_text::transactions::Transactions;
use crate::schema::Schemas;
use crate::text::Escaped;
use clap::{Args, ValueEnum};
use select::{Selection, Start};
use std::path::PathBuf;
use std::sync::Arc;
use walk::{Form, Printer};

/// Print the records of the log, one by one
///
/// For a directory, prints all segments, preceded by the snapshot if the log depends on it. Damaged records are marked:
/// ? not applied, + applied because of --untrusted, - truncated by Kafka at its next start.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens records /var/lib/kafka --object topic:orders
  kraftlens records /var/lib/kafka --type REMOVE_TOPIC_RECORD --from yesterday
  kraftlens records /var/lib/kafka -f --from end
  kraftlens records 00000000000000000000.log -o dump-log")]
pub(crate) struct RecordsArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = Format::Text)]
    format: Format,

    /// Only records of these types: TOPIC_RECORD, TopicRecord, topic or 2; LEADER_CHANGE or control:2
    #[arg(long = "type", value_name = "TYPE", value_delimiter = ',')]
    types: Vec<String>,

    /// Only records about this object: see `kraftlens help objects`
    #[arg(long, value_name = "OBJECT")]
    object: Option<Query>,

    /// Start at this offset or time; `end` with --follow
    #[arg(long, value_name = "OFFSET|TIME", value_parser = select::start, allow_hyphen_values = true)]
    from: Option<Start>,

    /// Stop at this offset or time
    #[arg(long, value_name = "OFFSET|TIME", value_parser = when, allow_hyphen_values = true)]
    to: Option<When>,

    /// Show the bytes of every field as well
    #[arg(long)]
    raw: bool,

    /// Show every NoOp record, instead of one line for many
    #[arg(long)]
    noops: bool,

    /// Keep printing new records, like tail -f
    #[arg(short, long)]
    follow: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Readable text; the layout may change
    Text,
    /// One JSON object per batch, record and problem
    Jsonl,
    /// One row per record, for spreadsheets
    Csv,
    /// The lines of kafka-dump-log 4.4.0 --cluster-metadata-decoder
    DumpLog,
}

impl RecordsArgs {
    fn selection(&self, schemas: &Schemas, bounds: [Option<Moment>; 2]) -> Result<Selection, Failure> {
        let [from, to] = bounds;
        let read =
            |text: &String| select::parse_type(text, schemas).map_err(|what| usage(format!("--type {text}: {what}")));
        Ok(Selection {
            types: self.types.iter().map(read).collect::<Result<_, _>>()?,
            object: self.object.clone(),
            from,
            to,
        })
    }
}

pub(crate) fn run(args: &RecordsArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    if args.from == Some(Start::End) && !args.follow {
        return Err(usage("--from end needs --follow"));
    }
    // Validate the arguments before reading anything.
    args.selection(common.schemas(), [None; 2])?;
    let follow = || Following::open(&args.path, common, Base::Earliest);
    let mut following = args.follow.then(follow).transpose()?;
    let log = match &following {
        Some(following) => Arc::clone(following.followed.log()),
        // An older snapshot precedes the log and has the names of topics deleted since.
        None => common.open_from(&args.path, Base::Earliest)?,
    };
    let at = |when: Option<When>| when.map(|when| when.moment(&args.path, common)).transpose();
    let from = match args.from {
        Some(Start::At(when)) => at(Some(when))?,
        Some(Start::End) => log.log_end().map(Moment::Offset),
        None => None,
    };
    let selection = args.selection(common.schemas(), [from, at(args.to)?])?;
    let files = files(&log);
    say_what_is_read(&log, &files, console)?;
    let transactions = match args.format {
        Format::DumpLog => Transactions::default(),
        Format::Text | Format::Jsonl | Format::Csv => Transactions::of(&log),
    };
    let (paint, terminal, reveal) = (console.paint, console.terminal, common.reveal);
    let form: Box<dyn Form> = match args.format {
        Format::Text => Box::new(text::Text::new(paint, reveal, args.noops || args.raw, args.raw)),
        Format::Jsonl => Box::new(jsonl::JsonLines::new(reveal, args.raw)),
        Format::DumpLog | Format::Csv if args.raw => {
            return Err(usage("--raw works only with -o text and -o jsonl"));
        }
        Format::Csv => {
            writeln!(console.out, "{}", csv::HEADER)?;
            Box::new(csv::Rows { reveal })
        }
        Format::DumpLog => Box::new(dump_log::DumpLog::new(reveal, terminal)),
    };
    let mut to = Printer { form, out: console.out };
    let mut defects = log.defects().clone();
    let walked = walk::walk(&log, &files, &selection, &transactions, &mut to)?;
    if let Some(following) = &mut following {
        defects = follow::go_on(following, &selection, transactions, &mut to)?;
    }
    to.say(|form, out| form.finish(out))?;
    if !selection.is_all() && walked.shown == 0 && following.is_none() {
        let begins = log.batches().next().map_or(Offset(0), |first| first.header().base_offset);
        let begins = if begins.0 > 0 { format!("; the first one here has offset {begins}") } else { String::new() };
        writeln!(console.err, "kraftlens: no record matches{begins}")?;
    }
    defects.extend(walked.defects);
    Ok(Outcome::of(&defects))
}

/// The files to print. The snapshot is included only if the log does not cover it.
fn files(log: &Log) -> Vec<&LogFile> {
    let covered = log.folder().is_some()
        && log.checkpoint().and_then(|file| file.kind().end()).is_some_and(|end| holds_all_below(log, end));
    let files = if covered { log.segments() } else { log.files() };
    files.iter().collect()
}

/// Whether applied batches cover every offset in `0..end`.
fn holds_all_below(log: &Log, end: Offset) -> bool {
    let mut next = Offset(0);
    for batch in log.batches().filter(|batch| !batch.in_checkpoint()) {
        if next >= end {
            break;
        }
        if !batch.counts() || batch.header().base_offset != next {
            return false;
        }
        next = batch.header().next_offset();
    }
    // The 0-0 snapshot contains records that are not in the log.
    end.0 > 0 && next >= end
}

fn say_what_is_read(log: &Log, files: &[&LogFile], console: &mut Console<'_>) -> std::io::Result<()> {
    let Some(folder) = log.folder() else {
        return Ok(());
    };
    let name = |file: &LogFile| {
        let name = file.path().file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    };
    let names: Vec<_> = files.iter().map(|file| name(file)).collect();
    let folder = folder.to_string_lossy();
    let line = format!("{folder}: reading {}", names.join(", "));
    writeln!(console.err, "{}", Escaped(&line))?;
    let unread = log.checkpoint().filter(|checkpoint| files.iter().all(|file| file.path() != checkpoint.path()));
    if let Some(checkpoint) = unread {
        let line = format!("ignored: {} (the log has everything up to its end)", name(checkpoint));
        writeln!(console.err, "{}", Escaped(&line))?;
    }
    for file in log.passed_over() {
        let name = file.path.file_name().unwrap_or_default().to_string_lossy();
        let line = format!("ignored: {name} ({})", file.why);
        writeln!(console.err, "{}", Escaped(&line))?;
    }
    Ok(())
}
