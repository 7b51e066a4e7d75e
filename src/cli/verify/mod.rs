//! `verify`: every check of the bytes.

mod page;
mod report;

use super::common::Common;
use super::console::{Console, Tone};
use super::fail_on::FailOn;
use super::json;
use super::outcome::{Answer, Outcome, complain};
use super::progress::Progress;
use super::unread::closed_words;
use crate::audit::is_of_copy;
use crate::diagnosis::{Cause, first_problem, judge_files};
use crate::error::Result;
use crate::log::{Log, metadata_folders, nodes_without_log};
use crate::problem::{Code, Problem, Severity};
use crate::text::Escaped;
use crate::verify::{Report, prove, verify};
use clap::{Args, ValueEnum};
use report::Document;
use std::path::{Path, PathBuf};

/// Check files or a backup for damage, and whether Kafka starts
///
/// Reads every byte of the segments, snapshots and related files, and checks that the newest snapshot matches the log.
/// An incomplete last batch is normal on a running node, and only a warning.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens verify /var/lib/kafka
  kraftlens verify 00000000000000004711-0000000003.checkpoint")]
pub(crate) struct VerifyArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(default_value = ".", hide_default_value = true)]
    path: PathBuf,

    /// Exit with 1 for problems of this severity or worse
    #[arg(long, value_enum, value_name = "SEVERITY", default_value_t = FailOn::Warning)]
    fail_on: FailOn,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = VerifyFormat::Text)]
    format: VerifyFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum VerifyFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
}

/// How many copies are checked: more than the nodes of nearly any cluster.
const MOST: usize = 100;

struct Verified {
    path: PathBuf,
    report: Report,
    /// The report's problems, with severities adjusted for their effect at startup.
    problems: Vec<Problem>,
    /// What the audit finds, if the files are sound.
    other: Option<Cause>,
}

pub(crate) fn run(args: &VerifyArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let found = metadata_folders(&args.path, &common.options());
    let without = found.as_ref().map_or_else(|_| Vec::new(), |found| nodes_without_log(&args.path, &found.folders));
    let mut folders = match found {
        Ok(found) if found.folders.len() > 1 => {
            closed_words(&found.closed).into_iter().for_each(|words| common.note(words));
            let mut folders = found.folders;
            if folders.len() > MOST {
                let count = folders.len();
                common.note(format!(
                    "checked only the first {MOST} of {count} metadata directories; give a subdirectory to check the \
                     others"
                ));
                folders.truncate(MOST);
            }
            folders
        }
        // Any error is reported when the path is opened.
        _ => vec![args.path.clone()],
    };
    let without = without.into_iter().take(MOST).map(|(log_dir, _)| log_dir);
    // A broker in ZooKeeper mode never had a metadata log, and its directory does not open.
    folders.extend(without.filter(|log_dir| Log::open(log_dir, &common.options()).is_ok()));
    let mut outcome = Outcome { is_judged: true, is_told: args.format == VerifyFormat::Text, ..Outcome::default() };
    let mut all = Vec::new();
    for path in &folders {
        match check(path, common) {
            Ok(verified) => all.push(verified),
            Err(error) if folders.len() > 1 => {
                complain(&error, console.err);
                outcome.failed = true;
            }
            Err(error) => return Err(error.into()),
        }
    }
    let worst = |verified: &Verified| verified.problems.iter().map(|problem| problem.severity).max();
    all.sort_by_key(|verified| std::cmp::Reverse(worst(verified)));
    for Verified { report, problems, other, .. } in &all {
        let other = other.iter().map(|cause| &cause.problem).filter(|p| p.severity == Severity::Error && is_of_copy(p));
        outcome.problems.extend(report.problems.clone());
        outcome.negative |= args.fail_on.any(&report.problems)
            || problems.iter().chain(other).any(|problem| args.fail_on.counts(problem.severity));
    }
    if args.format == VerifyFormat::Json {
        json::print(&Document::of(&all), console)?;
        return Ok(outcome);
    }
    if all.len() > 1 {
        let bad = all.iter().filter(|verified| worst(verified) > Some(Severity::Info)).count();
        let (words, tone) = match bad {
            0 => (format!("The files of all {} copies are intact.", all.len()), Tone::Heading),
            bad => (
                format!("{bad} of {} copies {}.", all.len(), if bad == 1 { "has problems" } else { "have problems" }),
                Tone::Bad,
            ),
        };
        writeln!(console.out, "{}", console.paint.text(tone, words))?;
    }
    for Verified { path, report, problems, other } in &all {
        if all.len() > 1 {
            writeln!(console.out, "\n{}", console.paint.text(Tone::Quiet, Escaped(&path.to_string_lossy())))?;
        }
        console.show(&page::page(report, problems, other.as_ref()))?;
    }
    Ok(outcome)
}

fn check(path: &Path, common: &Common) -> Result<Verified> {
    let mut progress = Progress::new("verifying");
    let report = verify(path, &common.options(), &mut |p| progress.at(p.done, p.of));
    progress.end();
    let mut report = report?;
    if report.folder.is_some() {
        // The snapshot that the node starts from.
        report.proofs = prove(path, &common.options(), 1, &mut report.problems)?;
    }
    let state = report.state.take();
    let problems = state.as_ref().map_or_else(Vec::new, |state| judge_files(&report.problems, state.image()));
    let log = state.map(|state| state.image().log().clone());
    let is_sound = problems.iter().all(|problem| problem.severity == Severity::Info || problem.code == Code::EmptyLog);
    let other = log.filter(|_| is_sound).and_then(|log| first_problem(&log));
    Ok(Verified { path: path.to_owned(), report, problems, other })
}
