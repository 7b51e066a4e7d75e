//! Walks the batches and records of a file, and reports what a replay skips or does not look for.

use super::Checked;
use super::epochs::Epochs;
use crate::error::Place;
use crate::image::{DecodedRecord, unknown_tags_problem, unread_problem};
use crate::log::{Batch, Log, LogFile, Record};
use crate::problem::{Code, Problem, Problems};
use crate::record::{self, Frame, LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord, Spans};
use crate::schema::Schemas;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Walks the files of one log.
#[derive(Debug, Default)]
pub(super) struct Walk {
    pub(super) epochs: Epochs,
    /// The misplaced records of the current file, each reported once.
    misplaced: BTreeSet<String>,
}

impl Walk {
    /// Walks one file. `step` receives the size of each batch.
    pub(super) fn file(
        &mut self,
        log: &Log,
        file: &LogFile,
        checked: &mut Checked,
        problems: &mut Problems,
        step: &mut dyn FnMut(u64),
    ) {
        for batch in log.batches_of(file) {
            checked.batches = checked.batches.saturating_add(1);
            if !batch.in_checkpoint() {
                self.epochs.batch(&batch, problems);
            }
            if batch.is_trusted() {
                let records = self.records(log, &batch, problems);
                checked.records = checked.records.saturating_add(records);
            }
            step(u64::from(batch.header().length));
        }
        self.misplaced.clear();
    }

    fn records(&mut self, log: &Log, batch: &Batch<'_>, problems: &mut Problems) -> u64 {
        let (mut index, mut read) = (0i64, 0u64);
        // Framing and decompression errors were reported when the state was read.
        let mut whole = true;
        for record in batch.records() {
            match record {
                Ok(record) => {
                    batch.check_record(index, &record, problems);
                    if batch.header().is_control() {
                        self.control(batch, &record, problems);
                    } else {
                        self.data(log, batch, &record, problems);
                    }
                    read = read.saturating_add(1);
                }
                Err(_) => whole = false,
            }
            index = index.saturating_add(1);
        }
        if whole {
            batch.check_span(problems);
        }
        read
    }

    fn data(&mut self, log: &Log, batch: &Batch<'_>, record: &Record<'_>, problems: &mut Problems) {
        let value = record.value().unwrap_or_default();
        // Problems in replayed records are already reported.
        let told = batch.in_checkpoint() || record.offset() >= log.apply_from();
        if !log.has_only_built_in_schemas() {
            let meaning = DecodedRecord::of(log, record);
            if !matches!(meaning, DecodedRecord::Typed(_) | DecodedRecord::Unread(_)) {
                // Kafka's encoding of this record is unknown.
                let problem = meaning.problem(|| batch.record_place(record));
                if let Some(problem) = problem.filter(|_| !told) {
                    problems.push(problem);
                }
                return;
            }
        }
        let mut strings = InvalidUtf8(None);
        let reading = record::read_with(value, &mut strings);
        match &reading {
            Ok(reading) => {
                let name = type_name(reading.frame.api_key);
                if reading.unknown_tags > 0 && !told {
                    let place = batch.record_place(record);
                    problems.push(unknown_tags_problem(place, name, reading.unknown_tags));
                }
                if batch.in_checkpoint() && !in_snapshots(reading.frame.api_key) {
                    self.misplaced(batch, record, &format!("{name} in a snapshot; Kafka writes none there"), problems);
                }
            }
            Err(unread) if !told => {
                problems.push(unread_problem(batch.record_place(record), unread));
            }
            Err(_) => {}
        }
        let api_key = Frame::parse(value).map_or(-1, |frame| frame.api_key);
        strings.report(type_name(api_key), || batch.record_place(record), problems);
    }

    // Kafka: RecordsIterator throws on control records that Raft does not write; ControlRecordType treats every key
    // version as 0.
    fn control(&mut self, batch: &Batch<'_>, record: &Record<'_>, problems: &mut Problems) {
        let key = record.key().unwrap_or_default();
        let mut strings = InvalidUtf8(None);
        let Ok(reading) = record::read_control_with(key, record.value().unwrap_or_default(), &mut strings) else {
            return;
        };
        let place = || batch.record_place(record);
        if !reading.leftover.is_empty() {
            let words = format!(
                "a control record of type {} with {} bytes after its end",
                reading.type_id,
                reading.leftover.len()
            );
            problems.push(
                Problem::new(Code::LeftoverBytes, place(), words)
                    .values("0", reading.leftover.len().to_string())
                    .kafka("ignores them"),
            );
        }
        strings.report("control record", place, problems);
        let kind = reading.type_id;
        let snapshot = matches!(kind, SnapshotHeaderRecord::TYPE | SnapshotFooterRecord::TYPE);
        if !batch.in_checkpoint() && snapshot {
            self.misplaced(batch, record, "a snapshot header or footer in the log", problems);
        }
        if batch.in_checkpoint() && kind == LeaderChangeMessage::TYPE {
            self.misplaced(batch, record, "a leader change in a snapshot", problems);
        }
    }

    fn misplaced(&mut self, batch: &Batch<'_>, record: &Record<'_>, message: &str, problems: &mut Problems) {
        if self.misplaced.insert(message.to_owned()) {
            problems.push(Problem::new(Code::MisplacedRecord, batch.record_place(record), message));
        }
    }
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
    fn report(&self, name: &str, place: impl Fn() -> Place, problems: &mut Problems) {
        if let Some(at) = self.0 {
            let message = format!("{name} with a string that is not UTF-8, at byte {at} of its value");
            problems.push(
                Problem::new(Code::BadUtf8, place(), message)
                    .kafka("reads it with replacement characters, and keeps them in later snapshots"),
            );
        }
    }
}

pub(super) fn place_of(file: &LogFile) -> Place {
    Place::file(Arc::clone(file.path()))
}
