//! `records`: batches and records, one by one. `growth` adds them up.

mod changes;
mod follow;
pub(super) mod growth;

use crate::answers;
use crate::answers::doubts::notes;
use crate::base::answer::Answer;
use crate::base::ids::Offset;
use crate::base::text::Escaped;
use crate::cli::args::at_flag::{
    MomentSpec, check_from_not_after_to, parse_moment, parse_start, resolve_period,
};
use crate::cli::args::object_name::absence_error;
use crate::cli::args::operands::path_and_object;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::follow::FollowSession;
use crate::cli::output::console::Console;
use crate::history::{Coverage, ObjectName, Presence};
use crate::image::State;
use crate::log::{BaseSnapshot, Log, LogFile, Moment, file_name};
use crate::model::{Kind, KnownSubjects};
use crate::render::records::formats::filter::{RecordFilter, parse_type};
use crate::render::records::formats::formatter::RecordFormatter;
use crate::render::records::formats::walk::{Printer, RecordWalker, WalkSummary};
use crate::render::records::formats::{csv, dump_log, jsonl, text};
use crate::render::records::transactions::Transactions;
use crate::source::Storage;
use clap::{Args, ValueEnum};
use itertools::Itertools as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Print the records of the log, one by one
///
/// Prints all segments of a directory, preceded by the snapshot if the log depends on it. A damaged
/// record is marked with ? if it is not applied, + if --include-damaged applies it, and - if Kafka
/// would truncate it on startup.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens records /var/lib/kafka topic:orders
  kraftlens records /var/lib/kafka partition:orders-3 --changes
  kraftlens records /var/lib/kafka --type REMOVE_TOPIC_RECORD --from yesterday
  kraftlens records /var/lib/kafka --from 483998 --to 483998 -o jsonl
  kraftlens records /var/lib/kafka -f --from end
  kraftlens records __cluster_metadata-0/*.log -o dump-log")]
pub(crate) struct RecordsArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// More files of the same log, or an object such as topic:orders
    #[arg(id = "more", value_name = "FILE|OBJECT")]
    more: Vec<PathBuf>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = RecordsFormat::Text)]
    format: RecordsFormat,

    /// Only records of these types: TOPIC_RECORD, TopicRecord, topic or 2; LEADER_CHANGE or
    /// control:2
    #[arg(long = "type", value_name = "TYPE", value_delimiter = ',')]
    types: Vec<String>,

    /// Start at this offset or time; `end` with --follow
    #[arg(
        long,
        value_name = "OFFSET|TIME",
        value_parser = parse_start,
        allow_hyphen_values = true
    )]
    from: Option<MomentSpec>,

    /// Stop at this offset or time
    #[arg(
        long,
        value_name = "OFFSET|TIME",
        value_parser = parse_moment,
        allow_hyphen_values = true
    )]
    to: Option<MomentSpec>,

    /// Show what each record changed in OBJECT, with the old and new values
    #[arg(long, conflicts_with_all = ["types", "raw", "follow"])]
    pub(crate) changes: bool,

    /// Show the bytes of every field as well
    #[arg(long)]
    raw: bool,

    /// Show every NoOp record, and name the files that are read
    #[arg(short, long)]
    verbose: bool,

    /// Keep printing new records, like tail -f
    #[arg(short, long)]
    pub(super) follow: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum RecordsFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON object per batch, record and problem
    Jsonl,
    /// One row per record, for spreadsheets
    Csv,
    /// The lines of kafka-dump-log 4.4.0 --cluster-metadata-decoder
    DumpLog,
}

pub(crate) fn run(args: &RecordsArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    if args.from == Some(MomentSpec::End) && !args.follow {
        return Err(usage_error("--from end needs --follow"));
    }
    // Validate the arguments before reading anything.
    let (path, object) = path_and_object(&args.path, &args.more, ctx)?;
    if args.follow
        && Storage::Disk.is_file(&path)
        && ctx.file_groups.is_group(&Storage::Disk, &path)
    {
        return Err(usage_error("--follow takes one path: pass the directory"));
    }
    let parse = |text: &String| {
        parse_type(text, ctx.schemas()).map_err(|why| usage_error(format!("--type {text}: {why}")))
    };
    let types = args.types.iter().map(parse).collect::<Result<_, _>>()?;
    let input = &InputRequest {
        needs_no_state: !args.changes,
        shows_positions: true,
        ..InputRequest::default()
    };
    let from = args.from.filter(|from| *from != MomentSpec::Start);
    let mut bounds = resolve_period(from, args.to, &path, input, ctx)?;
    check_from_not_after_to(bounds.from, bounds.to)?;
    let object = object.map(|name| ctx.disambiguate(&name, &path, input));
    let follow = || FollowSession::open(&path, BaseSnapshot::Earliest, input, ctx);
    let mut session = args.follow.then(follow).transpose()?;
    let log = match &session {
        Some(session) => Arc::clone(session.live_state.log()),
        // An older snapshot precedes the log and has the names of topics deleted since.
        None => ctx.open_log_with_base(&path, BaseSnapshot::Earliest, input)?,
    };
    if let Some(name) = &object
        && !args.follow
    {
        let offset_hint = hint_for_offset(name, &path, args.format, ctx);
        check_name(name, offset_hint, &log, ctx)?;
    }
    if args.changes {
        let name =
            object.ok_or_else(|| usage_error("--changes needs an OBJECT, such as topic:orders"))?;
        return changes::run(args, &path, &name, bounds, input, ctx, console);
    }

    if args.from == Some(MomentSpec::End) {
        bounds.from = log.segments_end().map(Moment::Offset);
    }
    let selector = object.as_ref().map(|name| name.selector.clone());
    let mut filter = RecordFilter { types, object: selector, bounds };
    let files = files_to_print(&log);

    ctx.print_queued_messages(console);
    if args.verbose {
        print_sources(&log, files, console)?;
    } else {
        notes::of_ignored_segments(&log).map_or(Ok(()), |note| console.note(&note))?;
    }

    let mut transactions = Transactions::default();
    if args.format != RecordsFormat::DumpLog {
        transactions = transactions.scan_appended(log.folded_batches());
    }
    let paint = console.paint;
    let terminal = console.is_terminal;
    let reveal = ctx.flags.reveal;
    let formatter: Box<dyn RecordFormatter> = match args.format {
        RecordsFormat::Text => {
            Box::new(text::TextFormatter::new(paint, reveal, args.verbose || args.raw, args.raw))
        }
        _ if args.raw => return Err(usage_error("--raw works only with -o text")),
        RecordsFormat::Jsonl => Box::new(jsonl::JsonlFormatter::new(reveal)),
        RecordsFormat::Csv => {
            writeln!(console.out, "{}", csv::HEADER)?;
            Box::new(csv::CsvFormatter { reveal })
        }
        RecordsFormat::DumpLog => Box::new(dump_log::DumpLogFormatter::new(reveal, terminal)),
    };
    let mut printer = Printer::new(formatter, console.out);
    let mut defects = log.defects().clone();
    let summary = RecordWalker::new(KnownSubjects::default(), &filter, &transactions, &mut printer)
        .print_files(&log, files)?;
    if let Some(session) = &mut session {
        // After a truncation, new records have offsets below the old end.
        if args.from == Some(MomentSpec::End) {
            filter.bounds.from = None;
        }
        defects = follow::follow(session, &filter, transactions, &mut printer)?;
    }
    printer.emit(|formatter, out| formatter.finish(out))?;
    defects.extend(summary.defects.clone());

    let mut answer = answers::records::answer(&log, files, bounds, &defects);
    if !filter.matches_everything() && session.is_none() {
        note_missing_records(&summary, &answer, &log, ctx);
    }
    if !args.follow && (bounds.from.is_some() || bounds.to.is_some()) {
        let coverage = Coverage::of_records(&log);
        for gap in coverage.gaps(bounds) {
            ctx.queue_note(gap.to_string());
        }
        answers::records::check_period(&mut answer, &coverage, bounds, summary.shown_count > 0);
    }
    Ok(answer)
}

/// The command for the record at an offset, if `name` could be one.
fn hint_for_offset(
    name: &ObjectName,
    path: &Path,
    format: RecordsFormat,
    ctx: &Context,
) -> Option<String> {
    let offset = name.text.parse::<u64>().ok()?.to_string();
    let paths = ctx.file_groups.without_repeats(&[path.to_owned()]);
    let format_name = format.to_possible_value()?;

    let mut words = vec!["--from", offset.as_str(), "--to", offset.as_str()];
    if format != RecordsFormat::Text {
        words.extend(["-o", format_name.get_name()]);
    }
    let command = ctx.suggested_command(&["records"], &paths, &words);
    Some(format!("for the record at that offset, run: {command}"))
}

/// Fails for a name that the files never mention, before a default is printed as its record.
fn check_name(
    name: &ObjectName,
    offset_hint: Option<String>,
    log: &Arc<Log>,
    ctx: &Context,
) -> Result<(), Failure> {
    if !name.selector.names_specific_objects() {
        return Ok(());
    }
    let resolved = name.resolve(State::read(Arc::clone(log)).image());
    let is_unseen = matches!(resolved.presence, Presence::NeverMentioned(_) | Presence::Unknown(_));
    if is_unseen && offset_hint.is_some() {
        let message = Escaped(&resolved.describe_absence()).to_string();
        return Err(Failure::Other { message, hint: offset_hint });
    }
    if resolved.is_mistake() {
        return Err(absence_error(&resolved, log));
    }

    // The records of a partition have only the ID of its topic, and other records need no state.
    let needs_topic_name =
        name.selector.can_match(Kind::Partition) && !name.selector.names_topic_by_id();
    match resolved.presence {
        Presence::NeverMentioned(_) => ctx.queue_note(notes::of_absence(&resolved, log)),
        Presence::Unknown(_) if needs_topic_name => {
            ctx.queue_note(notes::of_absence(&resolved, log))
        }
        _ => {}
    }
    Ok(())
}

fn note_missing_records(summary: &WalkSummary, answer: &Answer, log: &Log, ctx: &Context) {
    ctx.queue_notes(notes::of_unknown_removals(summary.unknown_removal_count));
    if summary.shown_count == 0 {
        ctx.queue_note(notes::no_matching_record(answer, log));
    }
}

/// The files to print. The snapshot is included only if the log does not cover it.
fn files_to_print(log: &Log) -> &[LogFile] {
    let covered = !log.segments().is_empty()
        && log
            .snapshot()
            .and_then(|file| file.kind.snapshot_end())
            .is_some_and(|end| covers_offsets_below(log, end));
    if covered { log.segments() } else { log.files() }
}

/// Whether applied batches cover every offset in `0..end`.
fn covers_offsets_below(log: &Log, end: Offset) -> bool {
    let mut next = Offset(0);
    for batch in log.batches().filter(|batch| !batch.in_snapshot()) {
        if next >= end {
            break;
        }
        if !batch.may_be_applied() || batch.header.base_offset != next {
            return false;
        }
        next = batch.header.next_offset();
    }
    // The 0-0 snapshot contains records that are not in the log.
    end.0 > 0 && next >= end
}

fn print_sources(log: &Log, files: &[LogFile], console: &mut Console<'_>) -> std::io::Result<()> {
    let dir = log.dir().unwrap_or(log.path());
    if !log.storage().is_dir(dir) {
        return Ok(());
    }
    let mut lines = vec![format!(
        "{}: reading {}",
        dir.display(),
        files.iter().map(|file| file_name(&file.path)).join(", ")
    )];
    if let Some(snapshot) =
        log.snapshot().filter(|snapshot| files.iter().all(|file| file.path != snapshot.path))
    {
        lines.push(format!(
            "ignored: {} (the log has everything up to its end)",
            file_name(&snapshot.path)
        ));
    }
    lines.extend(
        log.ignored_files()
            .iter()
            .map(|file| format!("ignored: {} ({})", file_name(&file.path), file.reason)),
    );
    lines.iter().try_for_each(|line| writeln!(console.err, "{}", Escaped(line)))
}
