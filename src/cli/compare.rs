//! `compare`: the copies of one log that several nodes or backups hold.

use super::common::Common;
use super::console::{Console, Tone};
use super::copies;
use super::json;
use super::outcome::{Answer, Outcome, complain, usage};
use super::unread::{MOST, Unread};
use crate::compare::Namesakes;
use crate::image::State;
use crate::overview::{ClusterReport, Comparison, CopyReport, SnapshotsReport, comparison_page};
use crate::page::Row;
use clap::{Args, ValueEnum};
use serde::Serialize;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::PathBuf;

/// Show whether copies of a log agree, and which one to keep
///
/// Give the metadata of several nodes, or backups. Include all voters, because the files do not record what was
/// committed. Exits with 1 if copies diverge or cannot safely be started; a copy that only lags is fine.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens compare node1/__cluster_metadata-0 node2/__cluster_metadata-0
  kraftlens compare copies-of-all-nodes/")]
pub(crate) struct CompareArgs {
    /// Directories, files or archives with one or more copies
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = CompareFormat::Text)]
    format: CompareFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum CompareFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
}

/// The whole answer.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Document<'a> {
    verdict: &'static str,
    copies: &'a [CopyReport],
    clusters: &'a [ClusterReport],
    namesakes: &'a [Namesakes],
    same_directory: &'a [[usize; 2]],
    /// Snapshots with the same name that hold different states.
    snapshots: &'a [SnapshotsReport],
    /// Copies that could not be read.
    unread: &'a [Unread],
}

pub(crate) fn run(args: &CompareArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let mut outcome = Outcome::default();
    let (mut unread, mut not_searched) = (Vec::new(), Vec::new());
    // Keyed by canonical path, so duplicates and links count once and argument order does not matter.
    let mut found: BTreeMap<PathBuf, (String, State)> = BTreeMap::new();
    for path in &args.paths {
        let closed = copies::each(path, common, &mut |path, log| match log {
            Ok(log) => {
                let folder = log.folder().unwrap_or(path).to_owned();
                // Archive members have no canonical path.
                let real = folder.canonicalize().unwrap_or(folder);
                if let Entry::Vacant(place) = found.entry(real) {
                    let state = State::read(log);
                    outcome.problems.extend(state.problems().clone());
                    common.warnings.add(&state);
                    place.insert((path.to_string_lossy().into_owned(), state));
                }
            }
            Err(error) => unread.push(error),
        });
        match closed {
            Ok(closed) => not_searched.extend(closed.iter().map(|folder| Unread::closed(folder))),
            Err(error) => unread.push(error),
        }
    }
    for error in &unread {
        complain(error, console.err);
    }
    // An unread copy might differ.
    outcome.failed = !unread.is_empty() || !not_searched.is_empty();
    let unread: Vec<Unread> = unread.iter().map(Unread::of).chain(not_searched).collect();
    if found.len() < 2 {
        if !unread.is_empty() {
            let words = "fewer than two copies could be read, so there is nothing to compare";
            writeln!(console.err, "kraftlens: {words}")?;
            return Ok(outcome);
        }
        let words =
            if args.paths.len() > 1 { "all these paths point to the same copy" } else { "there is only one copy here" };
        return Err(usage(format!("{words}; compare needs at least two")));
    }
    let (paths, states): (Vec<String>, Vec<State>) = found.into_values().unzip();
    let report = Comparison::of(&paths, &states, &common.options(), common.reveal, !unread.is_empty()).audited(&states);
    match args.format {
        CompareFormat::Json => {
            let document = Document {
                verdict: report.verdict,
                copies: &report.copies,
                clusters: &report.clusters,
                namesakes: &report.namesakes,
                same_directory: &report.same_directory,
                snapshots: &report.snapshots,
                unread: &unread,
            };
            json::print(&document, console)?;
        }
        CompareFormat::Text => {
            let unread = unread.iter().take(MOST).map(|one| Row::new("not read", one.words()).toned(Tone::Bad));
            console.show(&comparison_page(&report, unread.collect()))?;
        }
    }
    outcome.negative =
        matches!(report.verdict, "several-clusters" | "uncommitted-tail" | "snapshots-differ" | "split-brain")
            || report.clusters.iter().any(|cluster| cluster.answer.is_bad());
    Ok(outcome)
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Document<'static>>("compare");
}
