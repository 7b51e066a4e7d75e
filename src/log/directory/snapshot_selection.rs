//! Selects the base snapshot of a directory, and records why the others are skipped.
//!
//! The newest complete snapshot is preferred. If it is damaged, an older one plus the log, or the log alone, may give
//! the same state.

use super::content::FileContent;
use super::open::LogLoader;
use super::snapshot_probe::probe_snapshot;
use crate::base::error::{Location, Result};
use crate::base::ids::{Epoch, Offset};
use crate::base::problem::{Circumstance, Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::log::batch::scan::Tail;
use crate::log::batch::table::BatchEntry;
use crate::log::checks::files::{ScannedFile, check_snapshot};
use crate::log::salvage::trust::{self, Trust};
use crate::log::{BaseSnapshot, FileKind, IgnoredFile};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The selected base snapshot.
#[derive(Default)]
pub(crate) struct SnapshotChoice {
    pub(crate) snapshot: Option<ScannedFile>,
    /// Explains how damage affected the choice of snapshot.
    pub(crate) note: Option<String>,
}

/// Selects the base snapshot for these segments.
pub(crate) fn select_snapshot(
    reader: &mut LogLoader<'_>,
    newest_first: &[(Epoch, Offset, PathBuf)],
    segments: &[ScannedFile],
) -> Result<SnapshotChoice> {
    let options = reader.options;
    let as_kafka = options.trust == Trust::AsKafka;
    let start = segments.first().map(|file| match file.kind {
        FileKind::Segment { base } => base,
        _ => Offset(0),
    });
    let mut snapshot = None;
    let mut incomplete = Vec::new();
    let mut damaged = Vec::new();
    let has_data = segments.iter().any(ScannedFile::has_data);
    let last = options.at.and_then(|at| at.last_offset(segments, &reader.source));
    let earliest = matches!(options.base, BaseSnapshot::Earliest | BaseSnapshot::History) && has_data;
    let order = match start.filter(|_| earliest) {
        Some(start) => earliest_first(newest_first, start),
        None => newest_first.iter().collect(),
    };
    for (epoch, end, path) in order {
        let kind = FileKind::Snapshot { end: *end, epoch: *epoch };
        if kind.is_bootstrap() && has_data {
            reader.ignore(path, "checkpoint", "bootstrap snapshot, superseded by the log");
            probe_snapshot(reader.storage, path).into_iter().for_each(|defect| reader.defects.push(defect));
            continue;
        }
        if earliest && start == Some(Offset(0)) {
            let reason = "the log covers it";
            reader.ignore(path, "checkpoint", reason);
            continue;
        }
        if matches!(options.base, BaseSnapshot::Before(offset) if *end > offset) {
            reader.ignore(path, "checkpoint", "the log is replayed from an earlier offset");
            continue;
        }
        if snapshot.is_some() {
            let reason = if earliest {
                "an earlier snapshot and the log cover it"
            } else {
                "older than the snapshot that is used"
            };
            // With `earliest`, this may be the newest snapshot, which needs more than a probe. It is fully checked when
            // the log is opened from it.
            if !earliest {
                probe_snapshot(reader.storage, path).into_iter().for_each(|defect| reader.defects.push(defect));
            }
            reader.ignore(path, "checkpoint", reason);
            continue;
        }
        // Kafka: KafkaRaftLog.recoverSnapshots.
        if as_kafka && start.is_some_and(|start| *end < start) {
            let reason = "it ends before the log begins: Kafka deletes it at start";
            reader.ignore(path, "checkpoint", reason);
            continue;
        }
        // Kafka drops such a log at its next start; until then it can be inspected.
        if last.is_some_and(|last| last >= *end)
            && let Some(log_end) = segments.last().and_then(|file| end_of_earlier_log(file, *epoch, *end))
            && (start == Some(Offset(0)) || has_older_covering_snapshot(newest_first, *epoch, start))
        {
            reader.defects.push(dropped_log_defect(path, *end..log_end));
            let reason = "it has a later epoch than the log, and a later offset of the log was requested";
            reader.ignore(path, "checkpoint", reason);
            continue;
        }
        let Some(mut scanned) = reader.try_read(path, FileContent::Snapshot)? else {
            continue;
        };
        // An empty file can only be classified by its name.
        scanned.kind = kind;
        if options.at.is_some_and(|at| !at.includes_snapshot(&scanned, last)) {
            reader.ignore(path, "checkpoint", IgnoredFile::REASON_LATER);
        } else if as_kafka {
            snapshot = Some(scanned);
        } else if !scanned.is_complete() {
            incomplete.push(scanned);
        } else if options.trust == Trust::Checked && !is_intact(&scanned) {
            damaged.push(scanned);
        } else {
            snapshot = Some(scanned);
        }
    }
    let mut choice = choose_around_damage(reader, snapshot, damaged, segments);
    // If nothing else covers the start of the log, fall back to the newest incomplete snapshot. Kafka loads it too,
    // since it only checks names.
    let covers = |file: &ScannedFile| start.is_none_or(|start| file.kind.end() >= Some(start));
    let start_is_uncovered = start != Some(Offset(0)) && !choice.snapshot.as_ref().is_some_and(covers);
    let is_fallback = |file: &ScannedFile| covers(file) && (segments.is_empty() || file.has_records());
    if start_is_uncovered && let Some(index) = incomplete.iter().position(is_fallback) {
        // One that lacks only its footer contains more than a newer, truncated one.
        let is_truncated = |file: &&ScannedFile| file.scan.tail != Tail::None;
        let footerless = incomplete.iter().position(|file| file.has_records() && !is_truncated(&file));
        let footerless = footerless.filter(|_| incomplete.get(index).is_some_and(|newest| is_truncated(&newest)));
        let scanned = incomplete.remove(footerless.unwrap_or(index));
        if let Some(start) = start {
            let hint = reader.find_deleted_snapshot(start).map_or_else(
                || "another node may have a complete copy".to_owned(),
                |file_name| {
                    format!("{file_name} may have it: in a copy of the directory remove .deleted from its name")
                },
            );
            choice.note = Some(format!(
                "{} is incomplete, and no other snapshot has the state before offset {start}, so objects may be \
                 missing; {hint}",
                file_name(&scanned)
            ));
        }
        if let Some(other) = choice.snapshot.replace(scanned) {
            let reason = "it ends before the log begins";
            reader.ignore(&other.path, "checkpoint", reason);
        }
    }
    for scanned in incomplete {
        reader.ignore(&scanned.path, "checkpoint", "no footer: it is not complete");
        let defect = Defect::new(
            Code::NoFooter,
            Location::file(Arc::clone(&scanned.path)).with_position(scanned.scan.scanned_to),
            format!("{}, so kraftlens ignores it", scanned.describe_missing_footer()),
        );
        reader.defects.push(if scanned.markers.header_time.is_some() && !scanned.has_metadata_version() {
            defect.startup_effect(
                StartupEffect::FailsLoading,
                "loads what is there, and 4.x then stops: it has no metadata.version",
            )
        } else {
            defect.kafka(scanned.kafka_load_behavior())
        });
    }
    Ok(choice)
}

fn file_name(file: &ScannedFile) -> String {
    let file_name = file.path.file_name().unwrap_or_default();
    file_name.to_string_lossy().into_owned()
}

/// Returns the log end offset if the log extends past the snapshot but ends in an earlier epoch.
fn end_of_earlier_log(last: &ScannedFile, epoch: Epoch, end: Offset) -> Option<Offset> {
    let entry = last.scan.entries.iter().rev().find(|entry| entry.is_applicable())?;
    Some(entry.next_offset()).filter(|log_end| entry.epoch < epoch && *log_end > end)
}

/// Warns that Kafka will drop the log because of a snapshot that is not used here.
fn dropped_log_defect(path: &Path, dropped: Range<Offset>) -> Defect {
    let last = dropped.end.plus(-1);
    let message =
        format!("the snapshot has a later epoch than the log, whose offsets {} to {last} are not in it", dropped.start);
    let lost = DataLoss {
        records: u64::try_from(dropped.end.0.saturating_sub(dropped.start.0)).ok(),
        offsets: Some((dropped.start, last)),
        bytes: None,
    };
    Defect::new(Code::SnapshotAhead, Location::file(path), message)
        .severity(Severity::Warning)
        .lost(lost)
        .kafka(format!("drops the whole log at start and begins a new segment at {}", dropped.start))
        .circumstance(Circumstance::DropsRecords)
}

/// Whether a snapshot of an earlier epoch covers the start of the log.
fn has_older_covering_snapshot(all: &[(Epoch, Offset, PathBuf)], epoch: Epoch, start: Option<Offset>) -> bool {
    all.iter().any(|(other, end, _)| *other < epoch && Some(*end) >= start)
}

/// Orders snapshots for [`BaseSnapshot::Earliest`]: those that cover the log start, oldest first, then the rest, newest first.
fn earliest_first(newest_first: &[(Epoch, Offset, PathBuf)], start: Offset) -> Vec<&(Epoch, Offset, PathBuf)> {
    let (covering, others): (Vec<_>, Vec<_>) = newest_first.iter().partition(|(_, end, _)| *end >= start);
    covering.into_iter().rev().chain(others).collect()
}

/// Whether the entire snapshot can be applied.
pub(crate) fn is_intact(file: &ScannedFile) -> bool {
    let readable = |entry: &BatchEntry| entry.is_trusted() && !entry.has_flag(BatchEntry::UNDECODABLE);
    file.scan.tail == Tail::None && file.scan.entries.iter().all(readable)
}

/// Chooses between the first damaged snapshot and its fallback: the next intact candidate, or the log alone.
fn choose_around_damage(
    reader: &mut LogLoader<'_>,
    intact: Option<ScannedFile>,
    mut damaged: Vec<ScannedFile>,
    segments: &[ScannedFile],
) -> SnapshotChoice {
    if damaged.is_empty() {
        return SnapshotChoice { snapshot: intact, note: None };
    }
    let first = damaged.remove(0);
    let from = intact.as_ref().map_or(Some(Offset(0)), |file| file.kind.end());
    let use_fallback = from.is_some_and(|from| log_reaches_snapshot(segments, from, &first));
    let message = if use_fallback {
        let from = match &intact {
            Some(intact) => format!("{} and the log after it, which have", file_name(intact)),
            None => "the log, which has".to_owned(),
        };
        format!("{} is damaged and not used; the state comes from {from} all of it", file_name(&first))
    } else {
        format!(
            "{} is damaged, and no older snapshot can replace it, so objects are missing; --untrusted applies what is \
             readable, and another node may have a complete copy",
            file_name(&first)
        )
    };
    let (snapshot, other) = if use_fallback {
        (intact, Some(first))
    } else {
        if let Some(intact) = intact {
            let reason = "older than the snapshot that is used";
            reader.ignore(&intact.path, "checkpoint", reason);
        }
        (Some(first), None)
    };
    for mut file in other.into_iter().chain(damaged) {
        trust::mark_snapshot(&mut file, Trust::Checked);
        let mut snapshot_defects = Defects::default();
        check_snapshot(&file, &mut snapshot_defects);
        reader.defects.extend(snapshot_defects);
        let reason =
            if use_fallback { "it is damaged, and the other files give the same state" } else { "it is damaged" };
        reader.ignore(&file.path, "checkpoint", reason);
    }
    SnapshotChoice { snapshot, note: Some(message) }
}

/// Whether the log is contiguous from `from` to the end of snapshot `to`, and has the snapshot's epoch there.
pub(crate) fn log_reaches_snapshot(segments: &[ScannedFile], from: Offset, to: &ScannedFile) -> bool {
    let FileKind::Snapshot { end, epoch } = to.kind else {
        return false;
    };
    // The log cannot replace the bootstrap snapshot.
    if to.kind.is_bootstrap() {
        return false;
    }
    if from >= end {
        return true;
    }
    let mut next = from;
    let entries = segments.iter().flat_map(|file| &file.scan.entries);
    for entry in entries.filter(|entry| entry.is_applicable() && !entry.has_flag(BatchEntry::UNDECODABLE)) {
        if entry.base_offset > next {
            return false;
        }
        next = next.max(entry.next_offset());
        if next >= end {
            return entry.epoch == epoch;
        }
    }
    false
}
