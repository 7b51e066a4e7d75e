//! Decides which defects keep records out of a state. Damage elsewhere does not change an answer:
//! in a snapshot that is not used, in the log that the snapshot replaces, or after the cutoff.

use super::unapplied::NewerKafkaRecords;
use crate::base::ids::Position;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::log::{FileKind, Log, TrustMode, file_name};
use std::path::Path;

/// The defects because of which the state of `log` lacks records.
pub(super) fn find(log: &Log, defects: &Defects, newer: &NewerKafkaRecords) -> Vec<Defect> {
    let mut found = Vec::new();
    for defect in defects.stored() {
        let is_lost = match defect.code {
            Code::PartialLog | Code::NoBaseSnapshot => {
                defect.lost_offsets().is_none_or(|(first, _)| log.is_within_cutoff(first))
            }
            Code::MissingLogEnd => !log.has_records_past_cutoff(),
            // Withdrawn types and those of other distributions never change the state.
            Code::UnknownRecordType | Code::UnknownRecordVersion => {
                newer.count > 0 && defect.severity > Severity::Info
            }
            _ => loses_records(defect) && is_part_of_state(defect, log),
        };
        if is_lost {
            found.push(defect.clone());
        }
    }
    found
}

/// Whether the records that a defect is about were applied all the same, on request.
pub(super) fn is_overridden(defect: &Defect, log: &Log) -> bool {
    defect.code == Code::CrcMismatch && log.trust_mode() == TrustMode::AllReadable
}

fn loses_records(defect: &Defect) -> bool {
    let is_error = defect.severity == Severity::Error;
    match defect.code {
        // At the end of the log this is a warning: any running or killed node may have it.
        Code::TruncatedBatch | Code::BadArchive => is_error,
        // Zeros after a batch are preallocated space.
        Code::ZeroTail => is_error && defect.location.position == Some(Position(0)),
        // The record could not be applied, and the one that created its object may be lost.
        Code::UnknownTopic | Code::UnknownPartition | Code::UnknownBroker => is_error,
        Code::NoFooter | Code::EmptySnapshot | Code::UnreadableFile => true,
        Code::MisnamedFile => defect.suggested_rename.is_some(),
        code => {
            code.is_data_damage()
                && defect.lost.as_ref().is_some_and(|lost| lost.record_count != Some(0))
        }
    }
}

fn is_part_of_state(defect: &Defect, log: &Log) -> bool {
    let Some(path) = defect.location.file.as_deref() else { return true };
    let Some(index) = log.file_index(path) else { return is_unused_file_needed(defect, path, log) };
    if log.files()[index].kind.is_snapshot() {
        return true;
    }

    let lost = defect.lost_offsets();
    let first = lost.map(|(first, _)| first).or(defect.location.offset);
    if first.is_some_and(|first| !log.is_within_cutoff(first)) {
        return false;
    }

    // Unreadable bytes do not say how many offsets they had, but the next segment does.
    let next_segment = log.files().get(index + 1).and_then(|file| file.kind.base_offset());
    let end = lost.map(|(_, last)| last.plus(1)).or(next_segment);
    end.is_none_or(|end| end > log.first_applied_offset())
}

/// Whether a file that could not be used may have later records than those that could. One that is
/// needed before them leaves a gap, which is a defect of its own.
fn is_unused_file_needed(defect: &Defect, path: &Path, log: &Log) -> bool {
    if log.has_records_past_cutoff() {
        return false;
    }

    let path = defect.suggested_rename.as_ref().map_or(path, |(_, correct)| correct);
    match FileKind::from_name(&file_name(path)) {
        Some(FileKind::Segment { base_offset }) => Some(base_offset) >= log.segments_end(),
        Some(snapshot) => snapshot.snapshot_end() > Some(log.end_offset().unwrap_or_default()),
        None => defect.code != Code::MisnamedFile,
    }
}
