//! The arguments of `info`, `audit` and `verify`.

use super::CheckReport;
use crate::answers::doubts::notes;
use crate::base::error::Error;
use crate::base::ids::Timestamp;
use crate::base::text::{parse_time, reject_utf16};
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::fail_on::FailOn;
use crate::cli::args::max_age::MaxAgeArg;
use crate::cli::args::server_properties::{Voters, parse_voters, read_if_config};
use crate::cli::commands::help::explain;
use crate::cli::commands::preflight::parse_release;
use crate::cli::context::Context;
use crate::cli::exit_status::{Failure, usage_error};
use crate::cli::output::guard::{admit, output_guard};
use crate::diagnosis::rule_runner::{AuditOptions, Baseline};
use crate::diagnosis::{CauseFilter, to_baseline};
use crate::export::{OutputFile, OutputOptions};
use crate::kafka::releases::Release;
use crate::log::may_be_server_log;
use crate::predict::upgrade::VoterSource;
use crate::server_log::{Purpose, ServerLog};
use crate::source::{STDIN, Storage};
use clap::{ArgMatches, Args, ValueEnum};
use std::collections::BTreeSet;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

#[derive(Debug, Default, Args)]
pub(super) struct CheckArgs {
    /// Directories, files or archives, or - for stdin; several are checked together
    #[arg(default_value = ".", hide_default_value = true, value_name = "PATH")]
    pub(super) paths: Vec<PathBuf>,

    /// Show more detail
    #[arg(long, short)]
    pub(super) verbose: bool,

    /// Exit with 1 for problems of this severity or worse [default: warning; for info: never]
    #[arg(long, value_enum, value_name = "SEVERITY")]
    pub(super) fail_on: Option<FailOn>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t)]
    pub(super) format: CheckFormat,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum CheckFormat {
    /// Readable text; the layout may change
    #[default]
    Text,
    /// One JSON document with nodes, problems and the plan
    Json,
    /// One JSON object per problem
    Jsonl,
    /// One row per problem
    Csv,
    /// `JUnit` XML: one suite per cluster, one test case per code
    Junit,
}

/// Summarize the cluster's health, and what to do about it
///
/// Prints the state of the cluster, the cause of any trouble, and the fix. Pass the directories of
/// all nodes if you can.
///
/// Exits with 0 even if there are problems. For monitoring, use --fail-on or `kraftlens audit`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens info /var/lib/kafka
  kraftlens info node1/ node2/ node3.tar.gz
  tar c meta.properties __cluster_metadata-0 | kraftlens info -")]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    pub(super) check_args: CheckArgs,

    #[command(flatten)]
    pub(crate) max_age: MaxAgeArg,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

impl InfoArgs {
    /// The default arguments for these paths.
    pub(crate) fn new(paths: Vec<PathBuf>) -> Self {
        Self {
            check_args: CheckArgs { paths, ..CheckArgs::default() },
            max_age: MaxAgeArg::default(),
            at: AtArg::default(),
        }
    }
}

/// Check whether a node would start, and which copy to keep
///
/// Reads all of the metadata, compares it with the partition directories, and predicts what Kafka
/// would do on startup. For a broker, pass all of its log directories.
///
/// Given several nodes or backups, it also checks whether their logs agree, and says which copy to
/// keep. Exits with 1 if the copies diverge or are unsafe to start. Only all nodes together show
/// whether a cluster is safe to start: in a script, add --require-safe-start.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens verify /data1/kafka /data2/kafka
  kraftlens verify node1/ node2/ node3/ --require-safe-start
  kraftlens verify backup.tar.gz
  kraftlens verify 00000000000000004711-0000000003.checkpoint")]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    pub(super) check_args: CheckArgs,

    /// Exit with 0 only if these are all nodes of one cluster, and it is safe to start
    #[arg(long)]
    pub(super) require_safe_start: bool,

    #[command(flatten)]
    pub(crate) max_age: MaxAgeArg,

    #[command(flatten)]
    pub(super) baseline: BaselineArgs,
}

#[derive(Debug, Args)]
pub(super) struct BaselineArgs {
    /// Hide the problems listed in this file
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,

    /// Save the reported problems for use with --baseline
    #[arg(long, value_name = "FILE", conflicts_with = "baseline")]
    write_baseline: Option<PathBuf>,
}

/// Show what is wrong, why, and how to fix it
///
/// Lists the problems, with root causes first. If the cluster was shut down, its state before the
/// shutdown is checked. For details about a problem, add -v or run `kraftlens explain CODE`.
///
/// You can also pass only server.properties files, to check them as Kafka would on startup.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens audit node1/ node2/ node3/
  kraftlens audit /var/lib/kafka --server-log server.log
  kraftlens audit server.properties --release 3.9
  kraftlens audit /var/lib/kafka --only offline-partition,under-min-isr
  kraftlens audit /var/lib/kafka --baseline accepted.json -o junit")]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    pub(super) check_args: CheckArgs,

    #[command(flatten)]
    pub(crate) max_age: MaxAgeArg,

    /// Find the cause of the error in this Kafka log or message; - for stdin; can be repeated
    #[arg(long, value_name = "FILE")]
    pub(super) server_log: Vec<PathBuf>,

    /// Report only these problems, even if they are notes, and whatever causes them
    #[arg(long, value_name = "CODE,...", value_delimiter = ',')]
    only: Vec<String>,

    /// Do not report these problems
    #[arg(long, value_name = "CODE,...", value_delimiter = ',')]
    ignore: Vec<String>,

    #[command(flatten)]
    pub(super) baseline: BaselineArgs,

    /// Use this as the current time [default: time of the last record]
    #[arg(long, value_name = "TIME", value_parser = parse_now, hide = true)]
    now: Option<Timestamp>,

    /// Kafka release that the nodes run, such as 4.4
    #[arg(long, value_name = "RELEASE", value_parser = parse_release)]
    release: Option<Release>,

    /// The IDs in controller.quorum.voters; `none` when it is not set
    #[arg(long, value_name = "ID,...", value_parser = parse_voters)]
    voters: Option<Voters>,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

impl AuditArgs {
    pub(super) fn apply_to(
        &self,
        rules: &mut AuditOptions,
        filter: &mut CauseFilter,
    ) -> Result<(), Failure> {
        let check = |codes: &[String]| -> Result<BTreeSet<String>, Failure> {
            codes
                .iter()
                .map(|code| explain::check_code_exists(code).map(|()| code.clone()))
                .collect()
        };
        filter.only_codes = check(&self.only)?;
        filter.ignored_codes = check(&self.ignore)?;
        rules.now = self.now;
        rules.overrides.active_controller_release = self.release;
        rules.overrides.static_voters =
            self.voters.clone().map(|Voters(ids)| (ids, VoterSource::CommandLine));
        self.baseline.apply_to(rules, filter)
    }

    pub(crate) fn paths(&self) -> &[PathBuf] {
        &self.check_args.paths
    }

    /// The shell turns all but the first of `--server-log *.log` into paths. This moves them back.
    /// `matches` are those of `audit`: a path that comes before the option stays a path.
    pub(crate) fn take_server_logs_from_paths(
        &mut self,
        matches: &ArgMatches,
    ) -> Result<(), Failure> {
        let Some(option_position) = matches.index_of("server_log") else { return Ok(()) };
        let positions = matches.indices_of("paths").into_iter().flatten();
        let paths = std::mem::take(&mut self.check_args.paths);

        for (path, position) in paths.iter().zip(positions) {
            let is_log = position > option_position
                && may_be_server_log(path)
                && read_if_config(path).is_ok_and(|configs| configs.is_empty());
            if !is_log {
                self.check_args.paths.push(path.clone());
            } else if !self.server_log.contains(path) {
                self.server_log.push(path.clone());
            }
        }

        // The user may have meant it as PATH, and would get an answer about another directory.
        if self.check_args.paths.is_empty()
            && let Some(last) = paths.last()
        {
            return Err(usage_error(format!(
                "{} was taken for a server log, so there is nothing to audit: put PATH before \
                 --server-log (. for the current directory)",
                last.display()
            )));
        }
        Ok(())
    }

    pub(super) fn read_server_log(&self, ctx: &Context) -> Result<Option<ServerLog>, Failure> {
        if self.server_log.is_empty() {
            return Ok(None);
        }
        let inputs = self.check_args.paths.iter().chain(&self.server_log);
        let is_stdin = |path: &PathBuf| path == Path::new(STDIN);
        if self.server_log.iter().any(is_stdin) && inputs.filter(|it| is_stdin(it)).count() > 1 {
            return Err(usage_error(
                "standard input can be read only once: pass the server log as a file",
            ));
        }

        let (log, skipped) =
            explain::read_server_logs(&self.server_log, ctx.flags.secrets_mode(), Purpose::Audit)?;
        ctx.queue_notes(skipped.iter().map(notes::ignored));
        Ok(Some(log))
    }
}

impl BaselineArgs {
    pub(super) fn apply_to(
        &self,
        rules: &mut AuditOptions,
        filter: &mut CauseFilter,
    ) -> Result<(), Failure> {
        filter.baseline =
            self.baseline.as_deref().map(read_baseline).transpose()?.unwrap_or_default();
        rules.baseline = filter.baseline.clone();
        if self.write_baseline.is_some() {
            rules.max_listed_objects = Baseline::MAX_OBJECTS_PER_PROBLEM;
        }
        Ok(())
    }

    pub(super) fn save(&self, report: &CheckReport<'_>, ctx: &Context) -> Result<(), Failure> {
        let Some(path) = &self.write_baseline else { return Ok(()) };
        // Never overwrite anything but a baseline: it could be the log.
        if Storage::Disk.size(path).is_some()
            && (!Storage::Disk.is_file(path) || read_baseline(path).is_err())
        {
            return Err(usage_error(format!(
                "{} exists and is not a baseline: choose another name",
                path.display()
            )));
        }

        let mut guard = output_guard(&report.request.check_args.paths, &ctx.flags);
        let clusters = report.clusters.iter().map(|assessment| &assessment.cluster);
        guard.protect_found(clusters, &report.read_errors);
        admit(&guard, path)?;

        let mut baseline = to_baseline(report.all_selected_causes().map(|(_, cause)| cause));
        for problem in report.config_file_problems() {
            baseline.add(problem);
        }
        let text = baseline.to_json().map_err(io::Error::from)?;
        let mut file =
            OutputFile::create(path, OutputOptions { overwrite: true, has_secrets: false })?;
        writeln!(file, "{text}").map_err(|error| file.error_with_path(error))?;
        Ok(file.commit()?)
    }
}

fn read_baseline(path: &Path) -> Result<Baseline, Error> {
    /// More than ten times the largest baseline that an audit writes.
    const MAX_BYTES: u64 = 64 << 20;
    let text = crate::source::open_stream(path).and_then(|file| {
        let mut bytes = Vec::new();
        encoding_rs_io::DecodeReaderBytes::new(file.take(MAX_BYTES)).read_to_end(&mut bytes)?;
        reject_utf16(&bytes)?;
        io::read_to_string(bytes.as_slice())
    });
    text.and_then(|text| Baseline::parse(&text)).map_err(|error| Error::io(error, path))
}

fn parse_now(text: &str) -> Result<Timestamp, &'static str> {
    parse_time(text).ok_or("expected a time like 2026-01-01T00:00:00Z")
}
