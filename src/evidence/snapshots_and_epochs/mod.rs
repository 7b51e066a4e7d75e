//! Checks of a metadata directory that a replay does not make: record frames, snapshots against the
//! log, epochs against the small files, and whatever Kafka never loads.
//!
//! Nothing here affects the state, which `image` builds.

mod epochs;
mod leftover_configs;
mod older_snapshots;
mod passed_checks;
mod records;
mod snapshot_against_replay;
mod snapshot_structure;

pub(crate) use epochs::check_epochs;
pub(crate) use leftover_configs::{
    TopicConfigKey, find_configs_of_only_one, topic_with_extra_config,
};
pub use passed_checks::PassedChecks;
pub(super) use passed_checks::{Check, Fingerprint};
pub use snapshot_against_replay::check_snapshot_content;
pub(crate) use snapshot_against_replay::{
    ContradictingLog, FullReplay, find_unexplained_differences, reopen_from_earliest,
    replay_unless_it_agrees,
};

use crate::base::error::Location;
use crate::base::problem::{Code, Defect, DefectSpecialCase, Defects, Severity};
use crate::base::text::without_errno;
use crate::image::State;
use crate::log::{FileKind, Log, LogOptions};
use itertools::Itertools as _;
use older_snapshots::OlderSnapshots;
use std::cell::{LazyCell, OnceCell};
use std::path::Path;
use std::sync::Arc;

/// Checks what Kafka reads at a start, as far as a replay has not. This is quick.
pub(crate) fn check_startup_files(log: &Log) -> Defects {
    let mut defects = records::check_replayed_framing(log);
    if let Some(file) = log.snapshot() {
        snapshot_structure::check_header_and_footer(file, log, &mut defects);
        snapshot_structure::check_against_log(file, log, &mut defects);
    }
    defects.extend(check_skipped_snapshot(log));
    // Opening does not report an empty log, because a new log is empty too.
    let is_empty = log.batch_count() == 0 && log.defects().max_severity() <= Some(Severity::Info);
    if let Some(file) = log.files().first()
        && is_empty
    {
        let defect = Defect::new(
            Code::EmptyLog,
            file.location(),
            "there are no records, because no controller has been leader yet",
        );
        defects.push(defect.identified_by(()));
    }
    defects
}

/// The snapshot that Kafka loads, if the state was not read from it.
// Kafka: KRaftControlRecordStateMachine.maybeLoadSnapshot reads the newest one by name, even if it
// has no footer, or is the one from formatting.
fn find_skipped_snapshot(log: &Log) -> Option<&Arc<Path>> {
    let unfinished = log.defects().stored().iter().filter(|defect| defect.code == Code::NoFooter);
    if let Some(newest) = unfinished.filter_map(|defect| defect.location.file.as_ref()).max() {
        return log.snapshot().is_none_or(|used| used.path < *newest).then_some(newest);
    }

    let newest = log.snapshot_paths().max()?;
    let is_bootstrap = FileKind::from_finished_snapshot_path(newest)?.is_bootstrap();
    let start = log.segments().first()?.kind.base_offset()?;
    (is_bootstrap && start.0 == 0 && log.snapshot().is_none()).then_some(newest)
}

/// Kafka stops at any damage in the snapshot that it loads.
fn check_skipped_snapshot(log: &Log) -> Defects {
    use Code::{CrcMismatch, NoHeader, NotABatch, UnsupportedMagic, ZeroTail};
    let Some(path) = find_skipped_snapshot(log) else { return Defects::default() };
    let passed = &PassedChecks::default();
    let mut defects = match OpenSnapshot::open(path, log, passed) {
        Ok(snapshot) => snapshot.check(log, passed),
        Err(defects) => defects,
    };
    defects.retain_codes(|code| {
        matches!(code, CrcMismatch | NoHeader | NotABatch | UnsupportedMagic | ZeroTail)
    });
    defects.without(log.defects())
}

/// The size in bytes of all that [`check_every_record`] reads.
pub(crate) fn log_and_snapshots_size(log: &Log) -> u64 {
    let unused = unused_snapshots(log).filter_map(|path| log.storage().size(path));
    log.files().iter().map(|file| file.size).chain(unused).fold(0, u64::saturating_add)
}

fn unused_snapshots(log: &Log) -> impl Iterator<Item = &Arc<Path>> {
    log.snapshot_paths().filter(|path| log.snapshot().is_none_or(|used| used.path != **path))
}

/// Decodes every record, including those of older snapshots and of the log before the newest one,
/// and compares those snapshots with the log. Kafka loads none of these, so nothing here is worse
/// than a warning.
pub fn check_every_record(log: &Log, passed: &PassedChecks) -> Defects {
    let mut defects = records::check_records(log, passed);
    // Damage that made a snapshot unusable was reported when the log was opened.
    let is_reported = |path: &Path| {
        log.defects().stored().iter().any(|defect| {
            defect.location.file.as_deref() == Some(path) && defect.severity > Severity::Info
        })
    };
    let skipped = find_skipped_snapshot(log);
    let mut replay = LazyCell::new(|| OlderSnapshots::new(log, passed));
    for path in unused_snapshots(log).filter(|path| !is_reported(path)).sorted() {
        if skipped == Some(path) && !check_skipped_snapshot(log).is_empty() {
            continue;
        }
        let snapshot = match OpenSnapshot::open(path, log, passed) {
            Ok(snapshot) => snapshot,
            Err(found) => {
                defects.extend(in_unused_snapshot(found));
                continue;
            }
        };

        let found = snapshot.check(log, passed);
        if found.max_severity() <= Some(Severity::Info)
            && snapshot.is_before_base_of(log)
            && let Some(replay) = LazyCell::force_mut(&mut replay)
        {
            defects.extend(in_unused_snapshot(replay.compare(&snapshot)));
        }
        defects.extend(in_unused_snapshot(found));
    }
    defects.update_each(|defect| defect.severity = defect.severity.min(Severity::Warning));
    defects
}

fn in_unused_snapshot(mut defects: Defects) -> Defects {
    defects.update_each(|defect| {
        defect.summary = if defect.code == Code::SnapshotDiffersFromLog {
            format!("the older snapshot {}", defect.summary)
        } else {
            format!("in an older snapshot, {}", defect.summary)
        };
        defect.add_identifying_facts(());
        defect.startup_effect = None;
        defect.kafka_behavior = Some("Kafka would not load this file.".to_owned());
        defect.special_case = Some(DefectSpecialCase::InUnusedSnapshot);
    });
    defects
}

/// A snapshot that the state of its log was not read from.
struct OpenSnapshot {
    path: Arc<Path>,
    log: Arc<Log>,
    fingerprint: Option<Fingerprint>,
    state: OnceCell<State>,
}

impl OpenSnapshot {
    /// # Errors
    /// Why it cannot be read. Empty if a running node has deleted it, as it may at any time.
    fn open(path: &Arc<Path>, log: &Log, passed: &PassedChecks) -> Result<Self, Defects> {
        let error = match Log::open(path, &LogOptions { at: None, ..log.options().clone() }) {
            Ok(log) => {
                let fingerprint = passed.fingerprint_snapshot(&log);
                let path = Arc::clone(path);
                return Ok(Self { path, log: Arc::new(log), fingerprint, state: OnceCell::new() });
            }
            Err(error) => error,
        };
        if log.storage().is_missing(path) && log.storage().archive().is_none() {
            return Err(Defects::default());
        }

        let defect = match error.as_permission_denied() {
            Some(denied) => Defect::permission_denied(path, denied),
            None => {
                let summary = format!("the file cannot be read: {}", without_errno(&error));
                Defect::new(Code::UnreadableFile, Location::file(Arc::clone(path)), summary)
            }
        };
        Err(Defects::from_iter([defect]))
    }

    fn state(&self) -> &State {
        self.state.get_or_init(|| State::read(Arc::clone(&self.log)))
    }

    /// False for the snapshot from formatting, which no record leads to.
    fn is_before_base_of(&self, log: &Log) -> bool {
        let end = self.log.snapshot().and_then(|file| file.kind.snapshot_end());
        end.is_some_and(|end| end.0 > 0 && end < log.first_applied_offset())
    }

    /// Checks its records, and whether its name fits `log`.
    fn check(&self, log: &Log, passed: &PassedChecks) -> Defects {
        // The snapshot shares its small files with the log.
        let is_damage = |defect: &Defect| {
            defect.location.file.as_ref() == Some(&self.path) && defect.code.is_data_damage()
        };
        let mut key = None;
        if self.log.segments().is_empty() && !self.log.defects().stored().iter().any(is_damage) {
            key = self.fingerprint.map(Check::Replay);
        }

        let mut defects = Defects::default();
        passed.passes(key, || {
            defects = self.state().defects().clone();
            defects.retain_stored(is_damage);
            defects.is_empty()
        });
        defects.extend(records::check_records(&self.log, passed));
        for file in self.log.files() {
            snapshot_structure::check_header_and_footer(file, &self.log, &mut defects);
            snapshot_structure::check_against_log(file, log, &mut defects);
        }
        defects
    }
}
