//! `disks`: the log directories of a node against the metadata.

mod page;
mod report;

use super::common::Common;
use super::console::Console;
use super::fail_on::FailOn;
use super::given::server_properties;
use super::json;
use super::outcome::{Answer, Outcome, complain};
use crate::diagnosis::{first_problem, judge_disks};
use crate::error::{Error, Result};
use crate::ids::{Epoch, Offset};
use crate::log::{Base, Log};
use crate::log_dirs::{Known, LogDir, log_dirs};
use crate::problem::Severity;
use clap::{Args, ValueEnum};
use report::Report;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Check the log directories of a broker before it starts
///
/// Compares them with the metadata: who owns them, which replicas are missing or stray, and what Kafka will do at
/// startup. Uses the newest __cluster_metadata-0 among them, unless --metadata is given.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens disks /data1/kafka /data2/kafka
  kraftlens disks /data1/kafka --metadata copy-of-a-controller/")]
pub(crate) struct DisksArgs {
    /// Log directories, or directories and archives that contain them
    #[arg(required = true, value_name = "DIR")]
    dirs: Vec<PathBuf>,

    /// Read the metadata from this path instead
    #[arg(long, value_name = "PATH")]
    metadata: Option<PathBuf>,

    /// Node that owns the directories [default: from meta.properties]
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(i32).range(0..))]
    node: Option<i32>,

    /// Take the node id from this server.properties
    #[arg(long, value_name = "FILE", conflicts_with = "node")]
    server_properties: Option<PathBuf>,

    /// Exit with 1 for problems of this severity or worse
    #[arg(long, value_enum, value_name = "SEVERITY", default_value_t = FailOn::Warning)]
    fail_on: FailOn,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DisksFormat::Text)]
    format: DisksFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum DisksFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
}

pub(crate) fn run(args: &DisksArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let node = match &args.server_properties {
        Some(path) => Some(node_id(path)?),
        None => args.node,
    };
    let (dirs, mut unread) = read(&args.dirs, common);
    if dirs.iter().all(|dir| dir.is_closed)
        && let Some(error) = unread.pop()
    {
        return Err(error.into());
    }
    let log = match &args.metadata {
        Some(path) => Some(common.open_from(path, Base::Earliest)?),
        None => furthest(&dirs, common, &mut unread),
    };
    // The metadata may be in a directory that could not be read.
    if log.is_none()
        && let Some(at) = unread.iter().position(|error| error.denied().is_some())
    {
        return Err(unread.swap_remove(at).into());
    }
    for error in &unread {
        complain(error, console.err);
    }
    let known = log.map(Known::read);
    // A copy of only the metadata has no partitions.
    let is_metadata = matches!(dirs.as_slice(), [one] if one.metadata.is_some() && one.folders.is_empty());
    let disks = judge_disks(dirs, known.as_ref(), node);
    let clean = known.as_ref().filter(|_| disks.problems.worst() <= Some(Severity::Info));
    let other = clean.and_then(|known| first_problem(known.state.image().log()));
    let report = Report::of(&disks, known.as_ref());
    match args.format {
        DisksFormat::Json => json::print(&report, console)?,
        DisksFormat::Text => console.show(&page::page(&report, &disks.problems, is_metadata, other.as_ref()))?,
    }
    let mut outcome = Outcome::default();
    if let Some(known) = &known {
        let found = known.state.problems();
        outcome.problems = found.clone();
        // The answer has it.
        let told = known.missing().map(|missing| missing.code);
        outcome.problems.retain_codes(|code| Some(code) != told);
    }
    outcome.failed = !unread.is_empty();
    outcome.negative = args.fail_on.any(&disks.problems);
    Ok(outcome)
}

/// The distinct log directories below the paths, and errors for the unreadable ones.
fn read(paths: &[PathBuf], common: &Common) -> (Vec<LogDir>, Vec<Error>) {
    let options = common.options();
    let (mut dirs, mut unread) = (Vec::new(), Vec::new());
    let mut seen: Vec<PathBuf> = Vec::new();
    for path in paths {
        let found = match log_dirs(path, &options) {
            Ok(found) => found,
            Err(error) => {
                unread.push(error);
                continue;
            }
        };
        for path in found {
            // Archive members have no canonical path.
            let real = path.canonicalize().unwrap_or_else(|_| path.clone());
            if seen.contains(&real) {
                continue;
            }
            seen.push(real);
            match LogDir::read(&path, &options) {
                Ok(dir) => dirs.push(dir),
                Err(error) => {
                    let closed = error.denied().map(|denied| LogDir::closed(&path, denied));
                    dirs.extend(closed);
                    unread.push(error);
                }
            }
        }
    }
    (dirs, unread)
}

/// The newest metadata log among the log directories.
fn furthest(dirs: &[LogDir], common: &Common, unread: &mut Vec<Error>) -> Option<Arc<Log>> {
    let reach = |log: &Log| -> (Epoch, Offset) {
        let last = log.batches().next_back().map(|batch| batch.header().epoch);
        (last.unwrap_or_default(), log.end().unwrap_or_default())
    };
    let mut furthest: Option<Arc<Log>> = None;
    for path in dirs.iter().filter_map(|dir| dir.metadata.as_deref()) {
        match common.open_from(path, Base::Earliest) {
            Ok(log) => {
                if furthest.as_ref().is_none_or(|best| reach(&log) > reach(best)) {
                    furthest = Some(log);
                }
            }
            Err(error) => unread.push(error),
        }
    }
    furthest
}

/// The node of a `server.properties`.
fn node_id(path: &Path) -> Result<i32> {
    let properties = server_properties(path)?;
    let id = properties.get("node.id").or_else(|| properties.get("broker.id"));
    let id = id.and_then(|id| id.trim().parse().ok());
    id.ok_or_else(|| {
        let words = "the file has no node.id";
        Error::io(std::io::Error::other(words), path)
    })
}
