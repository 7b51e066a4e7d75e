//! Walks the batches and records of a file, and reports what a replay skips or does not look for.

use crate::error::Place;
use crate::image::{DecodedRecord, unknown_tags_defect, unread_defect};
use crate::log::{Batch, Log, LogFile, Record};
use crate::problem::{Code, Defect, Defects};
use crate::record::{self, Frame, LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord, Spans};
use crate::schema::Schemas;
use rayon::prelude::*;
use std::sync::Arc;

/// Calls `check` for every trusted batch, on all cores. The defects are in the order of the log.
fn for_each_batch(log: &Log, check: impl Fn(&Batch<'_>, &mut Defects) + Sync) -> Defects {
    let batches = (0..log.batch_count()).into_par_iter().with_min_len(64).filter_map(|index| log.batch(index));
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
pub(super) fn check_frames(log: &Log) -> Defects {
    for_each_batch(log, |batch, defects| {
        if is_replayed(batch, log) {
            check_frame(batch, defects);
        }
    })
}

fn is_replayed(batch: &Batch<'_>, log: &Log) -> bool {
    !batch.in_checkpoint() && batch.header().next_offset() > log.apply_from()
}

fn check_frame(batch: &Batch<'_>, defects: &mut Defects) {
    for (index, record) in (0i64..).zip(batch.records()) {
        // Framing and decompression errors are reported when the state is read.
        let Ok(record) = record else { return };
        batch.check_record(index, &record, defects);
    }
    batch.check_span(defects);
}

/// Decodes every record, and checks the frames that [`check_frames`] leaves out.
pub(super) fn check_records(log: &Log) -> Defects {
    for_each_batch(log, |batch, defects| {
        if !is_replayed(batch, log) {
            check_frame(batch, defects);
        }
        for record in batch.records().filter_map(Result::ok) {
            if batch.header().is_control() {
                control(batch, &record, defects);
            } else {
                data(log, batch, &record, defects);
            }
        }
    })
}

fn data(log: &Log, batch: &Batch<'_>, record: &Record<'_>, defects: &mut Defects) {
    let value = record.value().unwrap_or_default();
    // Defects in replayed records are already reported.
    let is_reported = batch.in_checkpoint() || record.offset() >= log.apply_from();
    if !log.has_only_built_in_schemas() {
        let meaning = DecodedRecord::of(log, record);
        if !matches!(meaning, DecodedRecord::Typed(_) | DecodedRecord::Unread(_)) {
            // Kafka's encoding of this record is unknown.
            let defect = meaning.defect(|| batch.record_place(record));
            if let Some(defect) = defect.filter(|_| !is_reported) {
                defects.push(defect);
            }
            return;
        }
    }
    let mut strings = InvalidUtf8(None);
    let reading = record::read_with(value, &mut strings);
    match &reading {
        Ok(reading) => {
            let name = type_name(reading.frame.api_key);
            if reading.unknown_tags > 0 && !is_reported {
                let place = batch.record_place(record);
                defects.push(unknown_tags_defect(place, name, reading.unknown_tags));
            }
            if batch.in_checkpoint() && !in_snapshots(reading.frame.api_key) {
                misplaced(batch, record, &format!("{name} in a snapshot; Kafka writes none there"), defects);
            }
        }
        Err(unread) if !is_reported => {
            defects.push(unread_defect(batch.record_place(record), unread));
        }
        Err(_) => {}
    }
    if strings.0.is_some() {
        let api_key = Frame::parse(value).map_or(-1, |frame| frame.api_key);
        strings.report(type_name(api_key), || batch.record_place(record), defects);
    }
}

// Kafka: RecordsIterator throws on control records that Raft does not write; ControlRecordType treats every key
// version as 0.
fn control(batch: &Batch<'_>, record: &Record<'_>, defects: &mut Defects) {
    let key = record.key().unwrap_or_default();
    let mut strings = InvalidUtf8(None);
    let Ok(reading) = record::read_control_with(key, record.value().unwrap_or_default(), &mut strings) else {
        return;
    };
    let place = || batch.record_place(record);
    if !reading.leftover.is_empty() {
        let words =
            format!("a control record of type {} with {} bytes after its end", reading.type_id, reading.leftover.len());
        defects.push(
            Defect::new(Code::LeftoverBytes, place(), words)
                .values("0", reading.leftover.len().to_string())
                .kafka("ignores them"),
        );
    }
    strings.report("control record", place, defects);
    let kind = reading.type_id;
    let snapshot = matches!(kind, SnapshotHeaderRecord::TYPE | SnapshotFooterRecord::TYPE);
    if !batch.in_checkpoint() && snapshot {
        misplaced(batch, record, "a snapshot header or footer in the log", defects);
    }
    if batch.in_checkpoint() && kind == LeaderChangeMessage::TYPE {
        misplaced(batch, record, "a leader change in a snapshot", defects);
    }
}

fn misplaced(batch: &Batch<'_>, record: &Record<'_>, message: &str, defects: &mut Defects) {
    defects.push(Defect::new(Code::MisplacedRecord, batch.record_place(record), message));
}

/// Which records a snapshot holds: those that set something, not those that change or remove it.
// Kafka: MetadataImage.write; ZkMigrationStateRecord until 3.9.
fn in_snapshots(api_key: i16) -> bool {
    // Transaction records are reported separately.
    matches!(api_key, 0 | 2..=4 | 10..=12 | 14 | 15 | 18 | 21 | 23..=25 | 26 | 27)
}

fn type_name(api_key: i16) -> &'static str {
    Schemas::builtin().metadata(api_key).map_or("record", |schema| schema.name())
}

/// The position of the first string in a record that is not UTF-8.
struct InvalidUtf8(Option<usize>);

impl Spans for InvalidUtf8 {
    const CHECKS_UTF8: bool = true;

    fn field(&mut self, _: &'static str, _: usize, _: usize) {}

    fn unknown_tag(&mut self, _: u32, _: usize, _: usize) {}

    fn invalid_utf8(&mut self, at: usize) {
        self.0.get_or_insert(at);
    }
}

impl InvalidUtf8 {
    fn report(&self, name: &str, place: impl Fn() -> Place, defects: &mut Defects) {
        if let Some(at) = self.0 {
            let message = format!("{name} with a string that is not UTF-8, at byte {at} of its value");
            defects.push(
                Defect::new(Code::BadUtf8, place(), message)
                    .kafka("reads it with replacement characters, and keeps them in later snapshots"),
            );
        }
    }
}

pub(super) fn place_of(file: &LogFile) -> Place {
    Place::file(Arc::clone(file.path()))
}
