//! Walks the batches and records of a file, and reports what a replay skips or does not look for.

use super::{Check, PassedChecks};
use crate::base::error::Location;
use crate::base::problem::{Code, Defect, Defects};
use crate::image::{DecodedRecord, parse_error_defect, type_name, unknown_tags_defect};
use crate::log::{Batch, Log, Record, SharedBlock};
use crate::record::{
    self, Frame, LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord, SpanSink,
};
use rayon::prelude::*;
use std::ops::Range;

/// Calls `check` for the trusted batches with these indexes, except in the `skipped` blocks, on all
/// cores. The defects are in the order of the log.
fn check_trusted_batches(
    log: &Log,
    indexes: Range<usize>,
    skipped: Vec<SharedBlock<'_>>,
    check: impl Fn(&Batch<'_>, &mut Defects) + Sync,
) -> Defects {
    // The scan has checked every byte of an idle run.
    let skipped = skipped.into_iter().map(|block| block.batch_indexes);
    let batches = log.folded_batches_except(indexes, skipped);
    let indexes: Vec<usize> = batches.map(|batch| batch.index).collect();
    let batches = indexes.into_par_iter().with_min_len(64).filter_map(|index| log.batch(index));
    let parts = batches.filter(Batch::is_trusted).fold(Defects::default, |mut defects, batch| {
        check(&batch, &mut defects);
        defects
    });
    parts.reduce(Defects::default, |mut all, more| {
        all.extend(more);
        all
    })
}

/// Checks the frames of the records that Kafka replays from the log.
pub(super) fn check_replayed_framing(log: &Log) -> Defects {
    let not_replayed = log.shared_blocks_before(log.first_applied_offset());
    check_trusted_batches(log, log.segment_batch_indexes(), not_replayed, |batch, defects| {
        if is_replayed(batch) {
            batch.check_frames(defects);
        }
    })
}

fn is_replayed(batch: &Batch<'_>) -> bool {
    !batch.in_snapshot() && batch.header.next_offset() > batch.log.first_applied_offset()
}

/// Decodes every record, and checks the frames that [`check_replayed_framing`] leaves out.
pub(super) fn check_records(log: &Log, passed: &PassedChecks) -> Defects {
    let in_segments = log.segment_batch_indexes();
    let mut defects = Defects::default();
    passed.passes(passed.fingerprint_snapshot(log).map(Check::Records), || {
        defects = check_trusted_batches(log, 0..in_segments.start, Vec::new(), check_batch);
        defects.is_empty()
    });

    let mut old_blocks = Vec::new();
    if log.uses_only_builtin_schemas() {
        old_blocks = log.shared_blocks_before(log.first_applied_offset());
    }
    let sound = old_blocks.into_par_iter().filter(|block| {
        block.has_sound_records(|| {
            let mut defects = Defects::default();
            block.batches().for_each(|batch| check_batch(&batch, &mut defects));
            defects.is_empty()
        })
    });
    defects.extend(check_trusted_batches(log, in_segments, sound.collect(), check_batch));
    defects
}

fn check_batch(batch: &Batch<'_>, defects: &mut Defects) {
    if !is_replayed(batch) {
        batch.check_frames(defects);
    }
    for record in batch.records_beside_changes().filter_map(Result::ok) {
        if batch.header.is_control() {
            check_control_record(batch, &record, defects);
        } else {
            check_data_record(batch, &record, defects);
        }
    }
}

fn check_data_record(batch: &Batch<'_>, record: &Record<'_>, defects: &mut Defects) {
    let value = record.value.unwrap_or_default();
    // Defects in replayed records are already reported.
    let is_reported = batch.in_snapshot() || record.offset >= batch.log.first_applied_offset();
    if !batch.log.uses_only_builtin_schemas() {
        let decoded = DecodedRecord::decode(batch.log, record);
        if !matches!(decoded, DecodedRecord::Builtin(_) | DecodedRecord::Undecodable(_)) {
            // Kafka's encoding of this record is unknown.
            let defect = decoded.defect(|| batch.record_location(record));
            if let Some(defect) = defect
                && !is_reported
            {
                defects.push(defect);
            }
            return;
        }
    }
    let mut strings = InvalidUtf8Finder(None);
    let parsed = record::read_with_spans(value, &mut strings);
    match &parsed {
        Ok(parsed) => {
            let name = || type_name(parsed.frame.api_key);
            if parsed.unknown_tag_count > 0 && !is_reported {
                let location = batch.record_location(record);
                defects.push(unknown_tags_defect(location, name(), parsed.unknown_tag_count));
            }
            if batch.in_snapshot() && !belongs_in_snapshot(parsed.frame.api_key) {
                let message =
                    format!("the snapshot contains a {}, which Kafka never writes there", name());
                defects
                    .push(misplaced(batch, record, &message).identified_by(parsed.frame.api_key));
            }
        }
        Err(unread) if !is_reported => {
            defects.push(parse_error_defect(batch.record_location(record), unread));
        }
        Err(_) => {}
    }
    if strings.0.is_some() {
        let api_key = Frame::parse(value).map_or(-1, |frame| frame.api_key);
        strings.report(type_name(api_key), || batch.record_location(record), defects);
    }
}

// Kafka: RecordsIterator throws on control records that Raft does not write; ControlRecordType
// treats every key version as 0.
fn check_control_record(batch: &Batch<'_>, record: &Record<'_>, defects: &mut Defects) {
    let key = record.key.unwrap_or_default();
    let mut strings = InvalidUtf8Finder(None);
    let Ok(parsed) =
        record::read_control_with_spans(key, record.value.unwrap_or_default(), &mut strings)
    else {
        return;
    };
    let location = || batch.record_location(record);
    if !parsed.leftover.is_empty() {
        let kind = parsed.type_id;
        let count = parsed.leftover.len();
        let message = format!("a control record of type {kind} has {count} trailing bytes");
        defects.push(
            Defect::new(Code::LeftoverBytes, location(), message)
                .identified_by((kind, count))
                .expected_found("0", count.to_string())
                .kafka_behavior("Kafka would ignore them."),
        );
    }
    strings.report("control record", location, defects);
    let kind = parsed.type_id;
    let snapshot = matches!(kind, SnapshotHeaderRecord::TYPE | SnapshotFooterRecord::TYPE);
    if !batch.in_snapshot() && snapshot {
        let defect = misplaced(batch, record, "the log contains a snapshot header or footer");
        defects.push(defect.identified_by(()));
    }
    if batch.in_snapshot() && kind == LeaderChangeMessage::TYPE {
        let defect = misplaced(batch, record, "the snapshot contains a leader change");
        defects.push(defect.identified_by(()));
    }
}

fn misplaced(batch: &Batch<'_>, record: &Record<'_>, message: &str) -> Defect {
    Defect::new(Code::MisplacedRecord, batch.record_location(record), message)
}

/// Which records a snapshot holds: those that set something, not those that change or remove it.
// Kafka: MetadataImage.write; ZkMigrationStateRecord until 3.9.
fn belongs_in_snapshot(api_key: i16) -> bool {
    // Transaction records are reported separately.
    matches!(api_key, 0 | 2..=4 | 10..=12 | 14 | 15 | 18 | 21 | 23..=25 | 26 | 27)
}

/// The position of the first string in a record that is not UTF-8.
struct InvalidUtf8Finder(Option<usize>);

impl SpanSink for InvalidUtf8Finder {
    const CHECKS_UTF8: bool = true;

    fn invalid_utf8(&mut self, position: usize) {
        self.0.get_or_insert(position);
    }
}

impl InvalidUtf8Finder {
    fn report(&self, name: &str, location: impl Fn() -> Location, defects: &mut Defects) {
        if let Some(position) = self.0 {
            let message = format!(
                "{name} contains a string that is not valid UTF-8, at byte {position} of its value"
            );
            let defect = Defect::new(Code::BadUtf8, location(), message);
            defects.push(defect.identified_by((name, position)).kafka_behavior(
                "Kafka would substitute replacement characters, and keep them in later snapshots.",
            ));
        }
    }
}
