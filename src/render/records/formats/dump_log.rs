//! `--format dump-log`: the output of kafka-dump-log 4.4.0 with `--cluster-metadata-decoder`, byte
//! for byte.
//!
//! Where that tool crashes, this one continues and prints a line starting with [`NOTE_PREFIX`], a
//! prefix Kafka never uses.
// Kafka: DumpLogSegments.

use super::formatter::{LineCache, RecordFormatter, describe_divergence};
use crate::base::ids::Offset;
use crate::base::text::{Append as _, escape};
use crate::log::{
    Batch, BatchHeader, Codec, Divergence, FileKind, LogFile, Record, RecordError, RecordErrorKind,
    file_name,
};
use crate::record::json::{JsonWriter, write_record_prefix};
use crate::record::schema::Schemas;
use crate::record::{ControlRecord, ControlRecordError, Frame, JsonTemplate, Text, dynamic};
use crate::render::records::{RecordContext, redaction};
use std::borrow::Cow;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

/// The prefix of lines that kafka-dump-log does not print.
const NOTE_PREFIX: &str = "kraftlens: ";

pub(crate) struct DumpLogFormatter {
    reveal: bool,
    /// Whether output goes to a terminal, so that control characters must be escaped.
    is_terminal: bool,
    /// Whether kafka-dump-log would have died by now.
    has_noted_dump_log_crash: AtomicBool,
}

impl DumpLogFormatter {
    pub(crate) fn new(reveal: bool, is_terminal: bool) -> Self {
        Self { reveal, is_terminal, has_noted_dump_log_crash: AtomicBool::new(false) }
    }

    /// Reports an error that is fatal to kafka-dump-log. The first one notes that the tool ends
    /// there.
    fn note_dump_log_crash(&self, message: impl fmt::Display, out: &mut String) {
        let end = if self.has_noted_dump_log_crash.swap(true, Ordering::Relaxed) {
            ""
        } else {
            "; kafka-dump-log ends here"
        };
        out.push_str(&format!("{NOTE_PREFIX}{message}{end}\n"));
    }

    fn escape_if_terminal<'t>(&self, text: &'t str) -> Cow<'t, str> {
        if self.is_terminal { escape(text) } else { text.into() }
    }

    /// Appends JSON that may contain input text, escaping it on a terminal.
    fn write_json(&self, out: &mut String, write: impl FnOnce(&mut String)) {
        if self.is_terminal {
            let mut json = String::new();
            write(&mut json);
            out.push_str(&escape_json_for_terminal(&json));
        } else {
            write(out);
        }
    }

    fn write_payload(
        &self,
        batch: &Batch<'_>,
        offset: Offset,
        value: Option<&[u8]>,
        out: &mut String,
    ) {
        let value = value.unwrap_or_default();
        out.push_str(" payload: ");
        if let Ok(frame) = Frame::parse(value)
            && let Some(template) = JsonTemplate::for_frame(&frame)
        {
            let before = out.len();
            write_record_prefix(template.schema, template.version, out);
            match template.try_write_returning_tags(frame.body, out) {
                Some(_) => return out.push_str("}\n"),
                None => out.truncate(before),
            }
        }
        match crate::record::decode_as_kafka(Schemas::builtin(), value) {
            Ok(record) => {
                let key = record.frame.api_key;
                if !self.reveal
                    && redaction::redacts_entire_value(batch.has_valid_crc(), Some(key), value)
                {
                    out.push_str(redaction::REDACTED);
                } else {
                    let json = JsonWriter {
                        is_lossless: false,
                        redact: redaction::redactor(self.reveal, key),
                    };
                    self.write_json(out, |out| json.write_record(&record, out));
                }
            }
            Err(refusal) => out.push_str(&format!("Error at {offset}, skipping. {refusal}")),
        }
        out.push('\n');
    }

    fn write_control(&self, record: &Record<'_>, out: &mut String) {
        let key = record.key.unwrap_or_default();
        let value = record.value.unwrap_or_default();
        let read = crate::record::read_control_with_spans(key, value, &mut ());
        let name = match read.map(|parsed| (parsed.type_id, parsed.record)) {
            Err(fault) => return self.report_bad_control_record(&fault, out),
            Ok((_, ControlRecord::Abort { coordinator_epoch })) => {
                return out.push_str(&format!(
                    " endTxnMarker: ABORT coordinatorEpoch: {coordinator_epoch}\n"
                ));
            }
            Ok((_, ControlRecord::Commit { coordinator_epoch })) => {
                return out.push_str(&format!(
                    " endTxnMarker: COMMIT coordinatorEpoch: {coordinator_epoch}\n"
                ));
            }
            Ok((type_id, ControlRecord::Unknown { .. })) => {
                return out.push_str(&format!(" controlType: UNKNOWN({type_id})\n"));
            }
            Ok((_, ControlRecord::LeaderChange(_))) => "LeaderChange:",
            Ok((_, ControlRecord::SnapshotHeader(_))) => "SnapshotHeader",
            Ok((_, ControlRecord::SnapshotFooter(_))) => "SnapshotFooter",
            Ok((_, ControlRecord::KRaftVersion(_))) => "KRaftVersion",
            Ok((_, ControlRecord::Voters(_))) => "KRaftVoters",
        };
        match dynamic::decode_control(Schemas::builtin(), key, value) {
            Ok(Some(control)) => {
                out.add(" ").add(name).add(" ");
                self.write_json(out, |out| JsonWriter::default().write_fields(&control.data, out));
                out.push('\n');
            }
            Ok(None) => out.push('\n'),
            Err(fault) => self.report_bad_control_record(&fault, out),
        }
    }

    /// Reports a control record on which Kafka crashes mid-line.
    fn report_bad_control_record(&self, fault: &ControlRecordError, out: &mut String) {
        out.push('\n');
        self.note_dump_log_crash(fault, out);
    }
}

fn write_fields_of_magic_2(header: &BatchHeader, out: &mut String) {
    out.add("baseOffset: ").add_number(header.base_offset.0);
    out.add(" lastOffset: ").add_number(header.last_offset().0);
    out.add(" count: ").add_number(header.record_count);
    if header.base_sequence == -1 && header.producer_id == -1 && header.producer_epoch == -1 {
        // Controllers are no producers, so all their batches have this.
        out.add(" baseSequence: -1 lastSequence: -1 producerId: -1 producerEpoch: -1");
    } else {
        out.add(" baseSequence: ").add_number(header.base_sequence);
        out.add(" lastSequence: ").add_number(header.last_sequence());
        out.add(" producerId: ").add_number(header.producer_id);
        out.add(" producerEpoch: ").add_number(header.producer_epoch);
    }
    out.add(" partitionLeaderEpoch: ").add_number(header.epoch.0);
    out.add(" isTransactional: ").add_bool(header.is_transactional());
    out.add(" isControl: ").add_bool(header.is_control());
    match header.delete_horizon() {
        Some(time) => out.push_str(&format!(" deleteHorizonMs: OptionalLong[{time}]")),
        None => out.push_str(" deleteHorizonMs: OptionalLong.empty"),
    }
}

fn length_or_minus_one(bytes: Option<&[u8]>) -> i64 {
    bytes.map_or(-1, |bytes| bytes.len() as i64)
}

/// Kafka's name for the batch's timestamp type.
fn timestamp_type_name(batch: &Batch<'_>) -> &'static str {
    if batch.header.magic == 0 { "NoTimestampType" } else { batch.header.timestamp_type().name() }
}

/// Escapes text for a terminal, but keeps backslashes because they are JSON escapes.
fn escape_json_for_terminal(text: &str) -> String {
    text.split('\\').map(escape).collect::<Vec<_>>().join("\\")
}

impl RecordFormatter for DumpLogFormatter {
    fn clone_for_thread(&self) -> Box<dyn RecordFormatter> {
        Box::new(Self::new(self.reveal, self.is_terminal))
    }

    fn begin_file(&mut self, file: &LogFile, out: &mut String) {
        let path = &file.path;
        out.add("Dumping ").add(&self.escape_if_terminal(&path.to_string_lossy())).add("\n");
        // Kafka uses the name alone.
        let name = file_name(path);
        if name == "bootstrap.checkpoint" {
            return out.push_str("KRaft bootstrap snapshot\n");
        }
        let named_offset =
            name.strip_suffix(".log").and_then(|stem| stem.split('.').next()?.parse::<i64>().ok());
        match (named_offset, file.kind) {
            (Some(base), _) => out.push_str(&format!("Log starting offset: {base}\n")),
            (None, FileKind::Segment { base_offset: base }) => {
                out.push_str(&format!("Log starting offset: {base}\n"))
            }
            (None, FileKind::Snapshot { snapshot_end, epoch }) => {
                out.push_str(&format!("Snapshot end offset: {snapshot_end}, epoch: {epoch}\n"));
            }
            (None, FileKind::Bootstrap | FileKind::SnapshotWithoutId { .. }) => {
                self.note_dump_log_crash("a snapshot whose name has no end offset", out);
            }
        }
    }

    fn begin_batch(&mut self, batch: &Batch<'_>, out: &mut String) {
        let batch = &redaction::without_misread_crc(batch, self.reveal);
        let header = &batch.header;
        let crc = redaction::shown_crc(batch, self.reveal);
        if header.magic < 2 {
            // Kafka: the offset of a compressed message is that of its last record.
            out.add("offset: ").add_number(header.base_offset.0);
        } else {
            write_fields_of_magic_2(header, out);
        }
        out.add(" position: ").add_number(batch.position().0);
        out.add(" ").add(timestamp_type_name(batch)).add(": ").add_number(header.max_timestamp.0);
        out.add(" size: ").add_number(header.length).add(" magic: ").add_number(header.magic);
        match header.codec() {
            Codec::None => out.add(" compresscodec: none"),
            codec => out.add(" compresscodec: ").add(&codec.to_string()),
        };
        match crc {
            Some(crc) => out.add(" crc: ").add_number(crc),
            None => out.add(" crc: ").add(redaction::REDACTED),
        };
        out.add(" isvalid: ").add_bool(batch.has_valid_crc()).add("\n");
        if matches!(header.codec(), Codec::Unknown(_)) {
            self.note_dump_log_crash(
                format_args!("codec {} of the line above", header.codec()),
                out,
            );
        }
        if header.magic < 2 {
            out.push_str(&format!(
                "{NOTE_PREFIX}records of magic {} are not read here\n",
                header.magic
            ));
        }
    }

    fn write_record(&self, context: &RecordContext<'_, '_>, _: &mut LineCache, out: &mut String) {
        let batch = context.batch;
        let record = context.record;
        out.add("| offset: ").add_number(record.offset.0).add(" ").add(timestamp_type_name(batch));
        out.add(": ")
            .add_number(record.timestamp.0)
            .add(" keySize: ")
            .add_number(length_or_minus_one(record.key));
        out.add(" valueSize: ").add_number(length_or_minus_one(record.value)).add(" sequence: ");
        out.add_number(batch.header.sequence(record.offset_delta)).add(" headerKeys: [");
        for (n, (key, _)) in record.headers().enumerate() {
            out.push_str(if n > 0 { "," } else { "" });
            let key = Text::new(key).to_str();
            let key = self.escape_if_terminal(&key);
            out.push_str(if self.reveal { &key } else { redaction::REDACTED });
        }
        out.push(']');
        if batch.header.is_control() {
            self.write_control(record, out);
        } else {
            self.write_payload(batch, record.offset, record.value, out);
        }
    }

    fn write_record_error(&mut self, batch: &Batch<'_>, fault: &RecordError, out: &mut String) {
        match fault.kind {
            // Already reported with the batch.
            _ if matches!(batch.header.codec(), Codec::Unknown(_)) => {}
            // The batch may just exceed our size limit, so Kafka might still read it.
            RecordErrorKind::NotDecompressed => out.push_str(&format!("{NOTE_PREFIX}{fault}\n")),
            _ => self.note_dump_log_crash(fault, out),
        }
    }

    fn end_file(&mut self, file: &LogFile, tail: &[u8], out: &mut String) {
        if tail.is_empty() {
            return;
        }
        // Kafka: FileLogInputStream stops silently if the tail is too short for a magic or the
        // batch is truncated.
        let size = tail.get(8..12).and_then(|b| Some(i32::from_be_bytes(*b.first_chunk()?)));
        let quiet = match size {
            Some(size) if tail.len() >= 18 => {
                size >= 14 && (size as u64).saturating_add(12) > tail.len() as u64
            }
            _ => true,
        };
        if !quiet {
            self.note_dump_log_crash(
                format_args!("no batch at position {}", file.last_batch_end),
                out,
            );
        }
        let name = self.escape_if_terminal(&file_name(&file.path)).into_owned();
        out.push_str(&format!("Found {} invalid bytes at the end of {name}\n", tail.len()));
    }

    fn write_log_truncation(&mut self, divergence: &Divergence, out: &mut String) {
        out.add(NOTE_PREFIX).add(&describe_divergence(divergence)).add("\n");
    }
}
