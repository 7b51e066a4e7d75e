//! Full verification of the files. In addition to what a replay finds, runs the expensive checks: decoding every
//! record, unused snapshots, and the consistency of the small files with the log.
//!
//! Nothing here affects the state, which `image` builds.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod checkpoint;
mod companion_files;
mod epochs;
mod read_loop;
mod reapplied_records;
mod replay;
mod start;
mod walk;

use crate::error::{Place, Result};
use crate::image::State;
use crate::log::{FileKind, Log, LogFile, Options, Trust};
use crate::problem::{Code, Problem, Problems, Severity};
pub use epochs::check_epochs;
pub use replay::{Proof, Verdict, lost_object, prove};
pub use start::{Does, Step, hindrances};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use walk::Walk;

/// What was checked, and what was found.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The metadata directory; `None` if a single file was given.
    pub folder: Option<PathBuf>,
    /// The files of the state in reading order, then skipped files (checked or not), then small files.
    pub files: Vec<Checked>,
    /// In order of discovery.
    pub problems: Problems,
    /// What Kafka would do at its next start, in order. Empty if it would load everything.
    pub at_start: Vec<Step>,
    /// The results of [`prove`], if it was run.
    pub proofs: Vec<Proof>,
    /// The state built from the files.
    pub state: Option<State>,
}

/// One file, and how much of it was checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    pub path: Arc<Path>,
    /// "segment", "checkpoint", or the file name.
    pub kind: &'static str,
    pub role: Role,
    /// In bytes.
    pub size: u64,
    /// Batches that were walked, trusted or not.
    pub batches: u64,
    /// Records of trusted batches that were read.
    pub records: u64,
}

/// How much was checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Totals {
    /// Files that were read.
    pub files: u64,
    pub bytes: u64,
    /// Batches, trusted or not.
    pub batches: u64,
    /// Records of trusted batches.
    pub records: u64,
}

/// How a file relates to the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// The state is built from it.
    Used,
    /// Unused for the given reason, but still checked.
    IgnoredFile(String),
    /// A companion file, checked against the log.
    Beside,
    /// Left unread, for this reason.
    Unread(String),
}

impl Checked {
    pub(crate) fn beside(path: &Arc<Path>, kind: &'static str, size: u64) -> Self {
        Self { path: Arc::clone(path), kind, role: Role::Beside, size, batches: 0, records: 0 }
    }
}

impl Report {
    pub fn checked(&self) -> impl Iterator<Item = &Checked> {
        let read = |file: &&Checked| !matches!(file.role, Role::Unread(_));
        self.files.iter().filter(read)
    }

    pub fn totals(&self) -> Totals {
        let mut totals = Totals::default();
        for file in self.checked() {
            totals.files = totals.files.saturating_add(1);
            totals.bytes = totals.bytes.saturating_add(file.size);
            totals.batches = totals.batches.saturating_add(file.batches);
            totals.records = totals.records.saturating_add(file.records);
        }
        totals
    }

    /// Whether bytes or records are damaged or missing, as opposed to a readable state that violates a rule.
    pub fn is_damaged(&self) -> bool {
        self.problems.is_damaged()
    }

    /// Whether there are no warnings or errors.
    pub fn is_sound(&self) -> bool {
        self.problems.worst().is_none_or(|worst| worst == Severity::Info)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Bytes processed. Each is processed twice: for the state, and to check each record.
    pub done: u64,
    /// Twice the bytes of the files that are known so far.
    pub of: u64,
}

/// Checks everything at a path that [`Log::open`] accepts. Calls `watch` repeatedly with the progress.
///
/// # Errors
/// Same as [`Log::open`].
pub fn verify(path: &Path, options: &Options, watch: &mut dyn FnMut(Progress)) -> Result<Report> {
    let options = Options { at: None, trust: Trust::Checked, ..options.clone() };
    let log = Arc::new(Log::open(path, &options)?);
    let mut progress = Tracker::new(watch);
    let state = progress.read(&log);
    let mut report =
        Report { folder: log.folder().map(Into::into), problems: state.problems().clone(), ..Report::default() };
    if let Some(empty) = check_filled(&log) {
        report.problems.push(empty);
    } else if log.files().is_empty() && log.passed_over().is_empty() && report.problems.worst() <= Some(Severity::Info)
    {
        // A new node looks the same, but as a backup this is worthless.
        let problem = Problem::new(Code::EmptyLog, Place::default(), "there is no metadata log here");
        let step = "look in the node's other log directories; if its log is gone, start the other voters first";
        report.problems.push(problem.severity(Severity::Warning).step(step));
    }
    let mut walk = Walk::default();
    check_files(&log, &Role::Used, &mut walk, &mut report, &mut progress);
    walk.epochs.check(&state, &mut report.problems);
    for file in log.files() {
        if file.kind().is_checkpoint() {
            checkpoint::against_log(file, &log, &mut report.problems);
        }
    }
    for passed in log.passed_over() {
        let role = Role::IgnoredFile(passed.why.clone());
        match FileKind::of_finished_checkpoint(&passed.path) {
            Some(FileKind::Checkpoint { .. } | FileKind::Bootstrap) => {
                check_alone(&passed.path, role, &options, &log, &mut report, &mut progress);
            }
            _ => {
                let size = log.storage().size(&passed.path).unwrap_or(0);
                report.unread(&passed.path, kind_of_name(&passed.path), &passed.why, size);
            }
        }
    }
    if let Some(bootstrap) = bootstrap_above(&log) {
        let role = Role::IgnoredFile("bootstrap records for the first leader, not cluster state".into());
        check_alone(&bootstrap, role, &options, &log, &mut report, &mut progress);
    }
    companion_files::list(&log, &mut report);
    report.at_start = start::steps(&log, &report.problems);
    report.state = Some(state);
    Ok(report)
}

/// Reports an empty log that has no other problems. Opening does not report this, because a new log is empty too.
pub fn check_filled(log: &Log) -> Option<Problem> {
    let empty = log.batch_count() == 0 && log.problems().worst() <= Some(Severity::Info);
    let file = log.files().first().filter(|_| empty)?;
    let words = "no record in any file: no controller has led yet";
    let place = Place::file(Arc::clone(file.path()));
    Some(Problem::new(Code::EmptyLog, place, words))
}

impl Report {
    fn unread(&mut self, path: &Arc<Path>, kind: &'static str, why: &str, size: u64) {
        let mut file = Checked::beside(path, kind, size);
        file.role = Role::Unread(why.to_owned());
        self.files.push(file);
    }

    /// Whether the file already has a problem with `code`, or any problem if `code` is `None`.
    fn has(&self, path: &Path, code: Option<Code>) -> bool {
        self.problems
            .kept()
            .iter()
            .any(|f| f.place.file.as_deref() == Some(path) && code.is_none_or(|code| f.code == code))
    }
}

/// Walks the batches of every file of a log.
fn check_files(log: &Log, role: &Role, walk: &mut Walk, report: &mut Report, progress: &mut Tracker<'_>) {
    for file in log.files() {
        let mut checked = Checked::beside(file.path(), kind_words(file), file.size());
        checked.role = role.clone();
        walk.file(log, file, &mut checked, &mut report.problems, &mut |bytes| {
            progress.step(bytes);
        });
        if file.kind().is_checkpoint() {
            checkpoint::alone(file, log, &mut report.problems);
        }
        report.files.push(checked);
    }
}

/// Checks a snapshot that the state does not use.
fn check_alone(
    path: &Arc<Path>,
    role: Role,
    options: &Options,
    log: &Log,
    report: &mut Report,
    progress: &mut Tracker<'_>,
) {
    let alone = match Log::open(path, options) {
        Ok(alone) => Arc::new(alone),
        Err(error) => {
            let why = match &role {
                Role::IgnoredFile(why) => why.clone(),
                _ => String::new(),
            };
            if let Some(denied) = error.denied() {
                // Normally only info for an unused snapshot, but here it means that a check was skipped.
                report.problems.retain(|f| f.code != Code::NotPermitted || f.place.file.as_deref() != Some(&**path));
                report.problems.push(Problem::denied(path, denied));
            } else if !report.has(path, None) {
                let summary = format!("the snapshot cannot be read: {error}");
                let problem = Problem::new(Code::UnreadableFile, Place::file(&**path), summary);
                report.problems.push(problem);
            }
            let size = log.storage().size(path).unwrap_or(0);
            return report.unread(path, "checkpoint", &why, size);
        }
    };
    let state = progress.read(&alone);
    let known: BTreeSet<Code> =
        [Code::NoFooter, Code::NoHeader].into_iter().filter(|code| report.has(path, Some(*code))).collect();
    for problem in state.problems().kept() {
        // The snapshot shares its small files with the log.
        let beside = matches!(problem.code, Code::BadSideFile | Code::SideFileMismatch);
        // Damage that made the snapshot unusable was reported when the log was opened.
        let mut told = report.problems.kept().iter();
        let told = told.any(|f| f.code == problem.code && f.place == problem.place);
        if !beside && !told && !known.contains(&problem.code) {
            report.problems.push(problem.clone());
        }
    }
    let mut walk = Walk::default();
    check_files(&alone, &role, &mut walk, report, progress);
    for file in alone.files() {
        checkpoint::against_log(file, log, &mut report.problems);
    }
}

/// The bootstrap.checkpoint that `format` wrote to the log directory, the parent of the metadata directory.
fn bootstrap_above(log: &Log) -> Option<Arc<Path>> {
    let above = log.storage().above(log.folder()?)?;
    let path = above.join("bootstrap.checkpoint");
    log.storage().is_file(&path).then(|| path.into())
}

fn kind_of_name(path: &Path) -> &'static str {
    if path.to_string_lossy().contains(".checkpoint") { "checkpoint" } else { "segment" }
}

fn kind_words(file: &LogFile) -> &'static str {
    if file.kind().is_checkpoint() { "checkpoint" } else { "segment" }
}

/// Tracks progress over both passes: the replay and the walk.
struct Tracker<'w> {
    progress: Progress,
    watch: &'w mut dyn FnMut(Progress),
}

impl<'w> Tracker<'w> {
    fn new(watch: &'w mut dyn FnMut(Progress)) -> Self {
        Self { progress: Progress { done: 0, of: 0 }, watch }
    }

    /// Reads the state of a log.
    fn read(&mut self, log: &Arc<Log>) -> State {
        /// The number of changes between progress updates.
        const STEP: u32 = 4096;
        let before = self.progress.done;
        let size = log.files().iter().map(LogFile::size).fold(0, u64::saturating_add);
        self.progress.of = self.progress.of.saturating_add(size.saturating_mul(2));
        let mut changes = 0u32;
        let state = State::read_watched(Arc::clone(log), &mut |at, _| {
            changes = changes.wrapping_add(1);
            if changes.checked_rem(STEP) != Some(0) {
                return;
            }
            let mut passed = before;
            for file in log.files() {
                if file.buffer() == at.buffer() {
                    self.progress.done = passed.saturating_add(at.position().0);
                    (self.watch)(self.progress);
                    return;
                }
                passed = passed.saturating_add(file.size());
            }
        });
        self.progress.done = before.saturating_add(size);
        (self.watch)(self.progress);
        state
    }

    fn step(&mut self, bytes: u64) {
        self.progress.done = self.progress.done.saturating_add(bytes);
        (self.watch)(self.progress);
    }
}
