//! `info`: the first screen, of one copy of the metadata or of several.

use super::common::{At, Common};
use super::console::{Console, Tone};
use super::copies;
use super::fail_on::FailOn;
use super::json;
use super::outcome::{Answer, Outcome, complain};
use super::unread::{MOST, Unread};
use crate::audit::{Audit, Effort, Parameters, is_of_copy};
use crate::diagnosis::{defer_to_plan, look};
use crate::error::Result;
use crate::image::State;
use crate::log::Log;
use crate::overview::{self, Comparison, Copy, Extras, Kin, Report, namesakes};
use crate::page::Page;
use crate::problem::{Code, Problem};
use crate::text::shell_word;
use clap::{Args, ValueEnum};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Summarize the cluster's health, and what to do about it
///
/// Prints the state of the cluster, the cause of any trouble and the fix, in at most 15 lines. If PATH contains several
/// nodes, all of them are read and compared.
///
/// By default the exit status is 1 only if files are damaged or a node cannot start safely. For monitoring, use
/// --fail-on or `kraftlens audit`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens info /var/lib/kafka
  kraftlens info backup.tar.gz --all
  kubectl exec kafka-0 -- tar c -C /var/lib/kafka . | kraftlens info -")]
pub(crate) struct InfoArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// Show everything: files, quorum, features, brokers, counts, problems
    #[arg(long)]
    all: bool,

    /// Exit with 1 for problems of this severity or worse
    #[arg(long, value_enum, value_name = "SEVERITY")]
    fail_on: Option<FailOn>,

    #[command(flatten)]
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = InfoFormat::Text)]
    format: InfoFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum InfoFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document: {"version": 2, "path": ..., "copies": [...]}
    Json,
}

impl InfoArgs {
    /// The default arguments for a path.
    pub(crate) fn of(path: PathBuf) -> Self {
        Self { path, all: false, fail_on: None, at: At::default(), format: InfoFormat::Text }
    }
}

/// The audit budget for all copies, and the minimum charged for each: an archive of a thousand tiny ones must not take
/// a minute.
const ASKED: u64 = 20 * Effort::MOST;
const LEAST: u64 = 1 << 20;
/// The most copies that are compared at once.
const COMPARED: usize = 200;
/// With the two lines that suggest what to run next, this makes 15.
const LINES: usize = 13;

pub(crate) fn run(args: &InfoArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let mut outcome = Outcome::default();
    let (mut copies, mut unread, mut states) = (Vec::new(), Vec::new(), Some(Vec::new()));
    let mut left = ASKED;
    let mut take = |path: &Path, log: Result<Arc<Log>>| match log {
        Ok(log) => {
            let cost = Effort::cost(&log).clamp(LEAST, Effort::MOST);
            let is_ruled = cost <= left;
            left = left.saturating_sub(cost);
            let (report, state) = read(log, path, common, &mut outcome, is_ruled);
            let all = states.take().filter(|all: &Vec<State>| report.audited && all.len() < COMPARED);
            states = all.map(|mut all| {
                all.push(state);
                all
            });
            copies.push(report);
        }
        Err(error) => {
            unread.push(Unread::of(&error));
            if unread.len() <= MOST {
                complain(&error, console.err);
            }
            outcome.failed = true;
        }
    };
    let closed = match common.at {
        // With --at only one copy is read.
        Some(_) => {
            let log = common.open(&args.path)?;
            let closed = log.closed().to_vec();
            take(&args.path, Ok(log));
            closed
        }
        None => copies::each(&args.path, common, &mut take)?,
    };
    if let Some(more) = unread.len().checked_sub(MOST).filter(|more| *more > 0) {
        writeln!(console.err, "kraftlens: {more} more directories could not be opened")?;
    }
    let is_partial = !unread.is_empty();
    unread.extend(closed.iter().map(|folder| Unread::closed(folder)));
    if copies.is_empty() && args.format == InfoFormat::Text {
        return Ok(outcome);
    }
    outcome.is_told = args.format == InfoFormat::Text;
    let paths: Vec<String> = copies.iter().map(|copy| copy.subject.path.clone()).collect();
    let states = common.keep(states);
    let comparison = states
        .as_deref()
        .filter(|states| states.len() > 1)
        .map(|states| Comparison::of(&paths, states, &common.options(), common.reveal, is_partial));
    let all = comparison.as_ref().map_or_else(|| Kin::by_id(&copies), Kin::of);
    let all = overview::complete(all, copies.len());
    for at in all.iter().flat_map(|kin| &kin.compared).flat_map(|answer| &answer.repairs) {
        let Some(Report { subject, diagnosis, .. }) = copies.get_mut(*at) else { continue };
        diagnosis.problems.iter_mut().for_each(|cause| defer_to_plan(&mut cause.problem, Path::new(&subject.path)));
    }
    // Cluster problems come from the newest copy; in the others they may be out of date.
    let older: Vec<usize> = all.iter().flat_map(|kin| kin.copies.iter().skip(1)).copied().collect();
    let own = copies.iter().enumerate().flat_map(|(at, copy)| {
        let is_newest = !older.contains(&at);
        copy.diagnosis.problems.iter().filter(move |cause| match args.fail_on {
            Some(_) => is_newest || is_of_copy(&cause.problem),
            None => concerns_start(&cause.problem),
        })
    });
    let between = all.iter().filter_map(|kin| kin.compared.as_ref()?.severity);
    let worst = own.map(|cause| cause.problem.severity).chain(between).max();
    outcome.negative = worst.is_some_and(|worst| args.fail_on.unwrap_or(FailOn::Error).counts(worst));
    if args.format == InfoFormat::Json {
        let path = args.path.to_string_lossy();
        let document = Document { path, copies: &copies, comparison: comparison.as_ref(), unread: &unread };
        json::print(&document, console)?;
        return Ok(outcome);
    }
    for at in &older {
        if let Some(copy) = copies.get_mut(*at) {
            copy.diagnosis.problems.retain(|cause| is_of_copy(&cause.problem));
        }
    }
    let mut sorted = overview::sort(&copies, &all);
    if args.all || comparison.is_none() {
        overview::part(&mut sorted, &common.options());
    }
    let notes = comparison.as_ref().map(namesakes).unwrap_or_default();
    let unread: Vec<String> = unread.iter().map(Unread::words).collect();
    let lines = if args.all { usize::MAX } else { LINES };
    let extras = Extras { warnings: &common.warnings.take(), notes: &notes, unread: &unread, lines };
    let mut page = overview::page(&args.path, &sorted, &all, &extras);
    if args.all {
        for copy in &sorted {
            page.gap();
            overview::details(copy, sorted.len() == 1, &mut page);
        }
    } else {
        more(&args.path, &sorted, common, &mut page);
    }
    console.show(&page)?;
    Ok(outcome)
}

/// Whether a problem concerns the start of this node. The release that wrote an unknown record can read it.
fn concerns_start(problem: &Problem) -> bool {
    is_of_copy(problem)
        && !matches!(problem.code, Code::MarkedVoter | Code::UnknownRecordType | Code::UnknownRecordVersion)
}

/// Suggests what to run next.
fn more(given: &Path, copies: &[Copy<'_>], common: &Common, page: &mut Page) {
    let path = given.to_string_lossy();
    let audit = common.hint(&["audit", &path]);
    let shown = shell_word(&path);
    // Stdin cannot be read again.
    if given == Path::new("-") {
        return;
    }
    page.gap();
    let words = match copies {
        [_, _, ..] => format!("More: --all, `{audit}`, or `kraftlens compare {shown}`"),
        _ if has_partitions(given) => {
            format!("More: --all, `{audit}`, and `kraftlens disks {shown}` for the partitions that are here")
        }
        _ => format!("More: --all, `{audit}`, or browse with `kraftlens {shown}`"),
    };
    page.line(words, Tone::Quiet);
}

/// Whether a log directory holds replicas beside the metadata.
fn has_partitions(log_dir: &Path) -> bool {
    let entries = std::fs::read_dir(log_dir).into_iter().flatten().filter_map(std::io::Result::ok);
    let is_metadata = |name: std::ffi::OsString| name.to_string_lossy().starts_with("__cluster_metadata-");
    let mut replicas = entries.filter(|entry| !is_metadata(entry.file_name()));
    replicas.any(|entry| entry.path().join("partition.metadata").is_file())
}

fn read(log: Arc<Log>, path: &Path, common: &Common, outcome: &mut Outcome, is_ruled: bool) -> (Report, State) {
    let mut parameters = Parameters::default();
    parameters.given.earlier = common.at.is_some();
    let audit = is_ruled.then(|| look(&log, &parameters, Effort::First, &())).flatten();
    let audit = audit.unwrap_or_else(|| Audit::unruled(State::read(log)));
    outcome.problems.extend(audit.shown().problems().clone());
    common.warnings.add(audit.shown());
    (Report::of(&audit, path, common.secrets()), audit.shown().clone())
}

#[derive(serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    /// What was asked about.
    path: std::borrow::Cow<'a, str>,
    copies: &'a [Report],
    /// How the copies compare; null for a single copy, or if they are too large to compare.
    comparison: Option<&'a Comparison>,
    /// Copies and directories that could not be read.
    unread: &'a [Unread],
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Document<'static>>("info");
}
