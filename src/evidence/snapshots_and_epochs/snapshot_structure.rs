//! Checks a snapshot's structure, and compares its name and header with the log.

use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::text::Rfc3339;
use crate::log::{FileKind, Log, LogFile};
use crate::record::{SnapshotFooterRecord, SnapshotHeaderRecord};

/// Reports a header that is not first or a footer that is not last. Missing ones are reported when
/// the log is opened.
pub(super) fn check_header_and_footer(file: &LogFile, log: &Log, defects: &mut Defects) {
    for batch in
        log.file_batches(file).filter(|batch| batch.is_trusted() && batch.header.is_control())
    {
        for (index, record) in
            (0..).zip(batch.records()).filter_map(|(index, record)| Some((index, record.ok()?)))
        {
            let is_first = batch.index == file.batch_indexes.start && index == 0;
            let is_last = batch.index + 1 == file.batch_indexes.end
                && index + 1 == i64::from(batch.header.record_count);
            let message = match record.control_type() {
                Some(SnapshotHeaderRecord::TYPE) if !is_first => {
                    "there is a header in the middle of the snapshot"
                }
                Some(SnapshotFooterRecord::TYPE) if !is_last => {
                    "there is a footer before the end of the snapshot"
                }
                _ => continue,
            };
            let defect =
                Defect::new(Code::MisplacedRecord, batch.record_location(&record), message)
                    .identified_by(record.control_type());
            defects.push(
                defect.kafka_behavior("Kafka would continue and apply the records after it."),
            );
        }
    }
}

/// Compares the end of a snapshot with the log batch that contains its last offset.
// Kafka: KafkaRaftLog.createNewSnapshot rejects an id whose epoch differs from the log's at that
// offset, or that is not on a batch boundary.
pub(super) fn check_against_log(file: &LogFile, log: &Log, defects: &mut Defects) {
    let FileKind::Snapshot { snapshot_end, epoch } = file.kind else { return };
    let last_offset = snapshot_end.plus(-1);
    if file.kind.is_bootstrap() {
        return;
    }
    let Some(batch) = log.trusted_batch_at(last_offset) else {
        return;
    };
    // A snapshot from a different history is reported when the log is opened.
    let last = log.segments().last();
    let last = last.and_then(|file| log.file_batches(file).next_back());
    if last.is_some_and(|last| last.header.epoch < epoch) {
        return;
    }
    let found = batch.header.epoch;
    if found != epoch {
        let message = format!(
            "the snapshot's name has epoch {epoch}, but the log has epoch {found} at its last \
             offset {last_offset}"
        );
        defects.push(
            Defect::new(Code::SnapshotIdMismatch, file.location(), message)
                .identified_by((epoch, found, last_offset))
                .expected_found(found, epoch)
                .conflicts_with(batch.location(), format!("a batch of epoch {found}"))
                .kafka_behavior(
                    "Kafka does not compare them, and would load the snapshot with the newest \
                     name.",
                ),
        );
    }
    let is_on_boundary = batch.header.next_offset() == snapshot_end;
    let time = batch.header.max_timestamp;
    // A leader of Kafka 3.5 writes a slightly later time than its batch has.
    if let Some(header) = file
        .last_contained_time
        .filter(|header| header.0.abs_diff(time.0) > 60_000 && is_on_boundary)
    {
        let message = format!(
            "the snapshot says that its last record was appended at {}, but the log says {}",
            Rfc3339(header),
            Rfc3339(time)
        );
        defects.push(
            Defect::new(Code::SnapshotIdMismatch, file.location(), message)
                .identified_by((header, time))
                .severity(Severity::Warning)
                .expected_found(time.0, header.0)
                .conflicts_with(batch.location(), "the batch that holds its last offset")
                .kafka_behavior("Kafka does not compare them."),
        );
    }
    // The snapshot in use was already checked when the log was opened.
    let is_used = log.snapshot().is_some_and(|used| used.path == file.path);
    if !is_on_boundary && !is_used {
        let from = batch.header.base_offset;
        let to = batch.header.last_offset();
        let message = format!(
            "the snapshot ends at offset {snapshot_end}, inside the batch with offsets {from}-{to}"
        );
        defects.push(
            Defect::new(Code::SnapshotInsideBatch, file.location(), message)
                .identified_by((snapshot_end, from, to))
                .conflicts_with(batch.location(), "the batch"),
        );
    }
}
