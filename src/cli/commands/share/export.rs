//! `export`: tables of many clusters in one directory, for DuckDB, Spark or Trino.

use super::{admit_output, assess_with_history};
use crate::answers::check::ClusterSummary;
use crate::answers::input::AssessedClusters;
use crate::answers::share;
use crate::base::answer::Answer;
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::side_by_side::side_by_side;
use crate::base::text::{Escaped, Thousands, counted};
use crate::cli::args::at_flag::AtArg;
use crate::cli::context::Context;
use crate::cli::exit_status::{
    CommandResult, Failure, interrupted_error, print_error, usage_error,
};
use crate::cli::output::console::{Colorizer, Console};
use crate::cli::output::progress::TerminalProgress;
use crate::export::tables::{ExportTable, table_dir, write_parquet};
use crate::export::{OutputFile, OutputOptions};
use crate::history::rows::{EventRow, IntervalRow, event_rows};
use crate::history::{ClusterHistory, EventRanking, HistoryOptions};
use crate::image::rewind::describe_unknown_past;
use crate::image::{Needs, Progress};
use crate::model::{DerivedState, Kind, state_with_elections};
use crate::plan::Assessment;
use crate::render::formats::rows::RowFormat;
use crate::render::formats::table::TableWriter;
use crate::source::Storage;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Write tables of one or many clusters, for DuckDB, Spark or Trino
///
/// Writes a table for each kind in `kraftlens list`, and the tables events, intervals and clusters.
/// Many clusters and days can share one directory. See docs/fleet.md for example queries.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens export /var/lib/kafka --out fleet
  kraftlens export backups/*.tar.gz --out fleet
  kraftlens export /var/lib/kafka --at -2h -o csv --out tables")]
#[allow(clippy::doc_markdown, reason = "this is help text")]
pub(crate) struct ExportArgs {
    /// Directories, files or archives, or - for stdin
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// The directory to write to; created if needed
    #[arg(long, value_name = "DIR")]
    out: PathBuf,

    /// File format
    #[arg(short = 'o', long, value_enum, default_value_t = ExportFormat::Parquet)]
    format: ExportFormat,

    /// Use this name in place of the cluster.id
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    cluster_name: Option<String>,

    /// Replace an export of the same cluster and offset
    #[arg(long)]
    force: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ExportFormat {
    Parquet,
    Csv,
    Jsonl,
}

pub(crate) fn run(args: &ExportArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    if args.out == Path::new("-") {
        return Err(usage_error(
            "export writes many files, so --out must be a directory; `kraftlens list` prints one \
             table",
        ));
    }
    let assessed = ctx.leak_if_exiting(assess_with_history(&args.paths, ctx)?);
    admit_output(&args.out, &args.paths, &assessed, ctx)?;
    if assessed.clusters.len() > 1
        && (args.cluster_name.is_some() || !ctx.given_configs().is_empty())
    {
        return Err(usage_error(
            "these are several clusters, but --cluster-name and --server-properties apply to one",
        ));
    }
    assessed.read_errors.iter().for_each(|error| print_error(error, console.err));
    let mut answer = share::of_export(&assessed);
    for assessment in &assessed.clusters {
        ctx.warnings.warn_if_damaged(assessment.cluster.best_node().state());
        // One cluster that fails must not cost the others their export.
        match export_cluster(args, &assessed, assessment, ctx) {
            Ok(summary) => writeln!(console.out, "{}", Escaped(&summary))?,
            Err(Failure::Error(error)) => {
                print_error(&error, console.err);
                answer = answer.with_doubts_of(&Answer::error());
            }
            Err(failure) => return Err(failure),
        }
    }
    ctx.opener(&ctx.request(Needs::Everything)).note_left_out_copies(&args.paths);
    Ok(answer)
}

/// The name that a cluster is filed under. Clusters must never be mixed up, so there is no default.
fn cluster_id<'a>(
    args: &'a ExportArgs,
    all: &AssessedClusters,
    assessment: &'a Assessment,
) -> Result<&'a str, Error> {
    let is_shared =
        |id| all.clusters.iter().filter(|other| other.cluster.id() == Some(id)).count() > 1;
    let reason = match args.cluster_name.as_deref().or(assessment.cluster.id()) {
        None | Some("") => "its cluster.id is unknown: name the cluster with --cluster-name",
        Some(id) if is_shared(id) => {
            "another cluster has the same cluster.id: export it alone, with --cluster-name"
        }
        Some(id) => return Ok(id),
    };
    Err(Error::new(
        ErrorKind::Usage(reason.to_owned()),
        Location::file(assessment.cluster.best_node().path()),
    ))
}

/// Writes all tables under temporary names, and only then renames them. Returns a line about the
/// result.
fn export_cluster(
    args: &ExportArgs,
    all: &AssessedClusters,
    assessment: &Assessment,
    ctx: &Context,
) -> Result<String, Failure> {
    let id = cluster_id(args, all, assessment)?;
    let node = assessment.cluster.best_node();
    let offset = node.state().image().provenance().offset;
    let file_name = match args.format {
        ExportFormat::Parquet => "data.parquet",
        ExportFormat::Csv => "data.csv",
        ExportFormat::Jsonl => "data.jsonl",
    };
    let exists = |table: &str| {
        Storage::Disk.is_file(&args.out.join(table_dir(table, id, offset)).join(file_name))
    };
    let create = |table: &str| {
        let relative = table_dir(table, id, offset).join(file_name);
        if !args.force && exists(table) && !exists("clusters") {
            let reason = "is from an export that has not finished; if that was killed, add --force";
            return Err(Error::new(
                ErrorKind::Usage(reason.to_owned()),
                Location::file(args.out.join(relative)),
            ));
        }
        OutputFile::create_below(
            &args.out,
            &relative,
            OutputOptions { overwrite: args.force, has_secrets: ctx.flags.reveal },
        )
    };
    // This fails at once if the export exists.
    let marker = create("clusters")?;
    let mut files = Vec::new();
    let mut rows = 0;
    let mut write = |name: &'static str, mut file: OutputFile, table: ExportTable<'_>| {
        let progress = TerminalProgress::for_table_rows(name, &ctx.interrupted);
        write_table(&table, args.format, ctx.flags.reveal, &mut file, &progress)
            .map_err(|error| file.error_with_path(error))?;
        rows += table.row_count as u64;
        files.push(file);
        Ok::<_, Error>(())
    };

    let problems = assessment.diagnosis.causes.iter().map(|cause| cause.problem.clone()).collect();
    let state = node.state().with_defects_from(problems);
    let configs = assessment.cluster.static_configs(&ctx.server_properties);
    let replicas = assessment.cluster.list_replicas();
    let options = HistoryOptions {
        reveals_secrets: ctx.flags.reveal,
        server_properties: configs.clone(),
        includes_former_logs: true,
        ..HistoryOptions::default()
    };
    let write_objects = || {
        let replays = DerivedState::new(&state).with_full_replay();
        for kind in Kind::tables() {
            let with_elections = state_with_elections(&state, kind);
            let of_kind = with_elections.as_ref().unwrap_or(&state);
            let derived = DerivedState::with_server_properties(of_kind, &configs)
                .with_replicas(&replicas)
                .with_replays_of(&replays);
            write(
                kind.plural(),
                create(kind.plural())?,
                ExportTable::from_objects(derived, kind, ctx.flags.reveal),
            )?;
        }
        Ok::<_, Error>(())
    };
    let interrupted = &*ctx.interrupted;
    let (written, history) = side_by_side(write_objects, || {
        let progress = TerminalProgress::new("reading the history", interrupted);
        ClusterHistory::replay_from_earliest(&node.log, &options, &progress)
    });
    written?;
    let history = history.ok_or_else(interrupted_error)?;
    let events = event_rows(&history.events, &EventRanking::new(&history), &mut 0);
    // It would take every partition of every event to name all topics.
    let columns = EventRow::SCHEMA.fields().filter(|column| column.name != "topics");
    write("events", create("events")?, ExportTable::from_query_rows(events, columns))?;
    let causes = history.causes();
    let intervals = history.intervals.iter().map(|it| IntervalRow::new(it, causes.of(it)));
    let gaps = history.coverage.gaps(options.bounds);
    let intervals = gaps.iter().map(IntervalRow::from_gap).chain(intervals);
    write(
        "intervals",
        create("intervals")?,
        ExportTable::from_query_rows(intervals.collect(), IntervalRow::SCHEMA.fields()),
    )?;
    let mut unread: Vec<String> = all.read_errors.iter().map(ToString::to_string).collect();
    unread.extend(describe_unknown_past(&node.log));
    write("clusters", marker, ExportTable::from_assessment(assessment, &unread))?;

    let tables = files.len();
    let rows = counted(Thousands(rows), "row", "rows");
    OutputFile::commit_with_marker_last(files)?;
    let end = offset.known().map_or_else(String::new, |offset| format!(" up to offset {offset}"));
    let summary = ClusterSummary::new(assessment);
    Ok(format!("cluster {id}{end}: {rows} in {tables} tables. {}", summary.headline.text()))
}

fn write_table(
    table: &ExportTable<'_>,
    format: ExportFormat,
    reveal: bool,
    file: &mut OutputFile,
    progress: &dyn Progress,
) -> io::Result<()> {
    progress.set_total(table.row_count);
    let format = match format {
        ExportFormat::Parquet => {
            return write_parquet(table, reveal, &mut *file, progress).and_then(|()| file.flush());
        }
        ExportFormat::Csv => RowFormat::Csv,
        ExportFormat::Jsonl => RowFormat::Jsonl,
    };
    let screen_width = None;
    let paint = Colorizer::new(false);
    let writer = TableWriter {
        screen_width,
        paint,
        format,
        json_kind_and_key: ["", ""],
        envelope: None,
        columns: &table.columns,
        optional_columns: None,
        reveal,
    };
    let mut out = RowProgressWriter(file, progress);
    writer.print(table.row_count, &|rows| (table.write_rows)(rows), &mut out)?;
    out.flush()
}

/// Reports each line that is written as one row of progress.
struct RowProgressWriter<'a>(&'a mut OutputFile, &'a dyn Progress);

impl Write for RowProgressWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(bytes)?;
        let is_wanted = self.1.advance(memchr::memchr_iter(b'\n', bytes).count());
        if is_wanted { Ok(bytes.len()) } else { Err(io::Error::other("stopped")) }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
