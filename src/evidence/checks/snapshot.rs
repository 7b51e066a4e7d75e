//! Checks a snapshot's structure, and compares its name and header with the log.

use super::records::file_location;
use crate::base::ids::Timestamp;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::text::Rfc3339;
use crate::log::{FileKind, Log, LogFile, control_type};
use crate::record::{SnapshotFooterRecord, SnapshotHeaderRecord};

/// Checks a snapshot by itself: one header and one footer.
pub(super) fn check_structure(file: &LogFile, log: &Log, defects: &mut Defects) {
    check_header_and_footer(file, log, defects);
    if file.kind() == FileKind::Bootstrap
        && let Some(time) = file.header_time().filter(|time| time.0 != 0)
    {
        let message = "the header of bootstrap.checkpoint has a time; format writes 0";
        defects.push(
            Defect::new(Code::SnapshotMismatch, file_location(file), message)
                .severity(Severity::Info)
                .values("0", time.0.to_string()),
        );
    }
}

/// Reports a header that is not first or a footer that is not last. Missing ones are reported when the log is opened.
fn check_header_and_footer(file: &LogFile, log: &Log, defects: &mut Defects) {
    let last = file.batches().end.checked_sub(1);
    let mut first = true;
    for batch in log.file_batches(file) {
        if !batch.is_trusted() || !batch.header().is_control() {
            first = false;
            continue;
        }
        let count = i64::from(batch.header().count);
        for (index, record) in (0i64..).zip(batch.records()) {
            let Ok(record) = record else { continue };
            let kind = record.key().and_then(control_type);
            let message = match kind {
                Some(SnapshotHeaderRecord::TYPE) if !first => "a header inside the snapshot",
                Some(SnapshotFooterRecord::TYPE) if last != Some(batch.index()) || index.saturating_add(1) != count => {
                    "a footer before the end of the snapshot"
                }
                _ => {
                    first = false;
                    continue;
                }
            };
            first = false;
            let place = batch.record_location(&record);
            defects
                .push(Defect::new(Code::MisplacedRecord, place, message).kafka("continues, and applies what follows"));
        }
    }
}

/// Compares the end of a snapshot with the log batch that contains its last offset.
// Kafka: KafkaRaftLog.createNewSnapshot rejects an id whose epoch differs from the log's at that offset, or that is not
// on a batch boundary.
pub(super) fn check_against_log(file: &LogFile, log: &Log, defects: &mut Defects) {
    let FileKind::Snapshot { end, epoch } = file.kind() else {
        return;
    };
    if file.kind().is_bootstrap() {
        return;
    }
    let Some(batch) = log.batch_at_offset(end.plus(-1)) else {
        return;
    };
    // A snapshot from a different history is reported when the log is opened.
    let last = log.segments().last();
    let last = last.and_then(|file| log.file_batches(file).next_back());
    if last.is_some_and(|last| last.header().epoch < epoch) {
        return;
    }
    let found = batch.header().epoch;
    if found != epoch {
        let message = format!(
            "the snapshot's name has epoch {epoch}, but the log has epoch {found} at its last offset {}",
            end.plus(-1)
        );
        defects.push(
            Defect::new(Code::SnapshotMismatch, file_location(file), message)
                .values(found.0.to_string(), epoch.0.to_string())
                .conflicts_with(batch.location(), format!("a batch of epoch {found}"))
                .kafka("does not compare them; the newest name wins"),
        );
    }
    let is_on_boundary = batch.header().last_offset().plus(1) == end;
    let time = batch.header().max_timestamp;
    // A leader of Kafka 3.5 writes a slightly later time than its batch has.
    if let Some(header) = file.header_time().filter(|header| header.0.abs_diff(time.0) > 60_000 && is_on_boundary) {
        let message = format!(
            "the snapshot says that its last record was appended at {}, but the log says {}",
            format_time(header),
            format_time(time)
        );
        defects.push(
            Defect::new(Code::SnapshotMismatch, file_location(file), message)
                .severity(Severity::Warning)
                .values(time.0.to_string(), header.0.to_string())
                .conflicts_with(batch.location(), "the batch that holds its last offset")
                .kafka("does not compare them"),
        );
    }
    // The snapshot in use was already checked when the log was opened.
    let is_used = log.snapshot().is_some_and(|is_used| is_used.path() == file.path());
    if !is_on_boundary && !is_used {
        let (from, to) = (batch.header().base_offset, batch.header().last_offset());
        let message = format!("the snapshot ends at {end}, inside the batch of offsets {from} to {to}");
        defects.push(
            Defect::new(Code::SnapshotInsideBatch, file_location(file), message)
                .conflicts_with(batch.location(), "the batch"),
        );
    }
}

fn format_time(time: Timestamp) -> String {
    Rfc3339(time).to_string()
}
