//! Walks the batches and records of a file, and reports what is readable but not encoded the way Kafka writes it.

use super::Checked;
use super::epochs::Epochs;
use super::repeats::Repeats;
use crate::error::Place;
use crate::image::{DecodedRecord, unknown_tags_problem, unread_problem};
use crate::log::{Batch, Log, LogFile, Record, TimestampType};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::record::{
    self, ControlRecord, Frame, LeaderChangeMessage, Oddity, SnapshotFooterRecord, SnapshotHeaderRecord, Spans,
};
use crate::schema::Schemas;
use std::sync::Arc;

/// The largest batch that a Raft leader writes: 8 MiB.
// Kafka: KafkaRaftClient.MAX_BATCH_SIZE_BYTES.
const LARGEST_BATCH: u32 = 8 << 20;

/// Walks the files of one log.
#[derive(Debug, Default)]
pub(super) struct Walk {
    pub(super) epochs: Epochs,
    repeats: Repeats,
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
                self.header(&batch);
                let records = self.records(log, &batch, problems);
                checked.records = checked.records.saturating_add(records);
            }
            step(u64::from(batch.header().length));
        }
        self.repeats.close(problems);
    }

    // Kafka: KafkaRaftClient and RecordsSnapshotWriter write plain batches with the append time.
    fn header(&mut self, batch: &Batch<'_>) {
        let header = batch.header();
        let mut unusual = |sort: &str, words: String| {
            self.repeats.add(sort, || Problem::new(Code::UnusualBatch, batch.place(), words));
        };
        if header.attributes & 0x10 != 0 {
            unusual("transactional", "a batch with the flag of a producer's transaction".into());
        }
        if header.attributes & !0x7f != 0 {
            let bits = header.attributes;
            unusual("bits", format!("a batch with attributes {bits:#06x}, of which Kafka uses seven bits"));
        }
        if header.delete_horizon().is_some() {
            unusual("horizon", "a batch with a delete horizon, which only compaction sets".into());
        }
        if header.timestamp_type() == TimestampType::LogAppendTime {
            unusual("time type", "a batch with the timestamp type LogAppendTime".into());
        }
        if header.base_timestamp != header.max_timestamp && header.delete_horizon().is_none() {
            let (base, max) = (header.base_timestamp, header.max_timestamp);
            unusual("times", format!("a batch with two timestamps, {base} and {max}; a leader gives it one"));
        }
        let producer = (header.producer_id, header.producer_epoch, header.base_sequence);
        if producer != (-1, -1, -1) {
            let (id, epoch, sequence) = producer;
            unusual("producer", format!("a batch of producer {id}, epoch {epoch}, sequence {sequence}"));
        }
        if header.length > LARGEST_BATCH {
            let length = header.length;
            unusual("size", format!("a batch of {length} bytes; leaders write at most {LARGEST_BATCH}"));
        }
    }

    fn records(&mut self, log: &Log, batch: &Batch<'_>, problems: &mut Problems) -> u64 {
        let (mut index, mut read) = (0i64, 0u64);
        // Framing and decompression errors were reported when the state was read.
        let mut whole = true;
        for record in batch.records() {
            match record {
                Ok(record) => {
                    batch.check_record(index, &record, problems);
                    self.frame(batch, &record);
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

    /// Checks a record's frame for unexpected attributes and overlong varints.
    fn frame(&mut self, batch: &Batch<'_>, record: &Record<'_>) {
        if record.attributes() != 0 {
            let words = format!("a record with attributes {:#04x}", record.attributes());
            self.repeats
                .add("record attributes", || Problem::new(Code::UnusualEncoding, batch.record_place(record), words));
        }
        if frame_length(record) != u64::from(record.length()) {
            self.repeats.add("record frame", || {
                let words = "a record with an overlong varint";
                Problem::new(Code::UnusualEncoding, batch.record_place(record), words)
            });
        }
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
        let mut odd = Odd::default();
        let reading = record::read_with(value, &mut odd);
        match &reading {
            Ok(reading) => {
                let name = type_name(reading.frame.api_key);
                if reading.unknown_tags > 0 && !told {
                    let place = batch.record_place(record);
                    problems.push(unknown_tags_problem(place, name, reading.unknown_tags));
                }
                if batch.in_checkpoint() && !in_snapshots(reading.frame.api_key) {
                    self.repeats.add(&format!("misplaced {name}"), || {
                        let words = format!("{name} in a snapshot; Kafka writes none there");
                        Problem::new(Code::MisplacedRecord, batch.record_place(record), words)
                            .kafka("its loader applies it as a record of the log")
                    });
                }
                if reading.frame.body_at > 3 && reading.frame.body_at != frame_size(&reading.frame) {
                    odd.odd(Oddity::LongVarint, 0);
                }
            }
            Err(unread) if !told => {
                problems.push(unread_problem(batch.record_place(record), unread));
            }
            Err(_) => {}
        }
        let api_key = Frame::parse(value).map_or(-1, |frame| frame.api_key);
        odd.tell(type_name(api_key), || batch.record_place(record), problems);
    }

    // Kafka: RecordsIterator throws on control records that Raft does not write; ControlRecordType treats every key
    // version as 0.
    fn control(&mut self, batch: &Batch<'_>, record: &Record<'_>, problems: &mut Problems) {
        let key = record.key().unwrap_or_default();
        let mut odd = Odd::default();
        let Ok(reading) = record::read_control_with(key, record.value().unwrap_or_default(), &mut odd) else {
            return;
        };
        let place = || batch.record_place(record);
        if key.len() > 4 || !key.starts_with(&[0, 0]) {
            let words = format!("a control key of {} bytes, or not of version 0", key.len());
            problems.push(
                Problem::new(Code::UnusualEncoding, place(), words)
                    .kafka("treats every version as 0 and ignores what follows the type"),
            );
        }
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
        if let Some(version) = control_version(&reading.record).filter(|version| *version != 0) {
            let words =
                format!("a control record of type {} with version {version}; no release writes one", reading.type_id);
            problems.push(
                Problem::new(Code::UnusualEncoding, place(), words)
                    .values("0", version.to_string())
                    .kafka("reads it as version 0"),
            );
        }
        odd.tell("control record", place, problems);
        let kind = reading.type_id;
        let snapshot = matches!(kind, SnapshotHeaderRecord::TYPE | SnapshotFooterRecord::TYPE);
        if !batch.in_checkpoint() && snapshot {
            self.misplaced(batch, record, "a snapshot header or footer in the log");
        }
        if batch.in_checkpoint() && kind == LeaderChangeMessage::TYPE {
            self.misplaced(batch, record, "a leader change in a snapshot");
        }
    }

    fn misplaced(&mut self, batch: &Batch<'_>, record: &Record<'_>, words: &str) {
        self.repeats.add(words, || Problem::new(Code::MisplacedRecord, batch.record_place(record), words));
    }
}

/// Which records a snapshot holds: those that set something, not those that change or remove it.
// Kafka: MetadataImage.write; ZkMigrationStateRecord until 3.9.
fn in_snapshots(api_key: i16) -> bool {
    // Transaction records are reported separately.
    matches!(api_key, 0 | 2..=4 | 10..=12 | 14 | 15 | 18 | 21 | 23..=25 | 26 | 27)
}

fn control_version(record: &ControlRecord<'_>) -> Option<i16> {
    Some(match record {
        ControlRecord::LeaderChange(r) => r.version,
        ControlRecord::SnapshotHeader(r) => r.version,
        ControlRecord::SnapshotFooter(r) => r.version,
        ControlRecord::KRaftVersion(r) => r.version,
        ControlRecord::Voters(r) => r.version,
        _ => return None,
    })
}

fn type_name(api_key: i16) -> &'static str {
    Schemas::builtin().metadata(api_key).map_or("record", |schema| schema.name())
}

/// Bytes of an unsigned varint without padding.
fn uvarint_size(number: u64) -> u64 {
    u64::from(u64::BITS.saturating_sub(number.leading_zeros())).div_ceil(7).max(1)
}

/// Bytes of a zigzag varint without padding.
fn varint_size(number: i64) -> u64 {
    uvarint_size(((number << 1) ^ (number >> 63)) as u64)
}

fn bytes_size(bytes: Option<&[u8]>) -> u64 {
    let length = bytes.map_or(-1, |b| i64::try_from(b.len()).unwrap_or(i64::MAX));
    varint_size(length).saturating_add(bytes.map_or(0, <[u8]>::len) as u64)
}

/// Bytes of a record's frame as Kafka writes it.
fn frame_length(record: &Record<'_>) -> u64 {
    let mut headers = 0u64;
    let mut size = 0u64;
    for (key, value) in record.headers() {
        headers = headers.saturating_add(1);
        size = size.saturating_add(bytes_size(Some(key))).saturating_add(bytes_size(value));
    }
    let body = [
        1, // attributes
        varint_size(record.timestamp_delta()),
        varint_size(i64::from(record.offset_delta())),
        bytes_size(record.key()),
        bytes_size(record.value()),
        varint_size(i64::try_from(headers).unwrap_or(i64::MAX)),
        size,
    ]
    .into_iter()
    .fold(0, u64::saturating_add);
    body.saturating_add(varint_size(i64::try_from(body).unwrap_or(i64::MAX)))
}

/// Bytes of a metadata frame as Kafka writes it.
fn frame_size(frame: &Frame<'_>) -> usize {
    let size = |n: i16| uvarint_size(u64::from(n.unsigned_abs()));
    let all = size(frame.api_key).saturating_add(size(frame.version)).saturating_add(1);
    usize::try_from(all).unwrap_or(usize::MAX)
}

/// The encoding anomalies of one record.
#[derive(Debug, Default)]
struct Odd {
    first: Option<(Oddity, usize)>,
    text: Option<usize>,
    more: u64,
}

impl Spans for Odd {
    const STRICT: bool = true;

    fn field(&mut self, _: &'static str, _: usize, _: usize) {}

    fn unknown_tag(&mut self, _: u32, _: usize, _: usize) {}

    fn odd(&mut self, oddity: Oddity, at: usize) {
        if oddity == Oddity::NotUtf8 {
            self.text.get_or_insert(at);
        } else if self.first.is_none() {
            self.first = Some((oddity, at));
        } else {
            self.more = self.more.saturating_add(1);
        }
    }
}

impl Odd {
    fn tell(&self, name: &str, place: impl Fn() -> Place, problems: &mut Problems) {
        if let Some(at) = self.text {
            let words = format!("{name} with {}, at byte {at} of its value", Oddity::NotUtf8);
            problems.push(
                Problem::new(Code::BadUtf8, place(), words)
                    .kafka("reads it with replacement characters, and keeps them in later snapshots"),
            );
        }
        let Some((oddity, at)) = self.first else {
            return;
        };
        let more = match self.more {
            0 => String::new(),
            n => format!(", and {n} more like it"),
        };
        let words = format!("{name} with {oddity}, at byte {at} of its value{more}");
        let problem =
            Problem::new(Code::UnusualEncoding, place(), words).kafka("reads it, but would encode it differently");
        problems.push(match oddity {
            Oddity::RepeatedTag(_) => problem.severity(Severity::Warning).kafka("the last one wins"),
            _ => problem,
        });
    }
}

pub(super) fn place_of(file: &LogFile) -> Place {
    Place::file(Arc::clone(file.path()))
}
