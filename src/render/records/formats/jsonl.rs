//! `--format jsonl`: one line per batch, record and defect. See docs/json.md.

use super::formatter::{CONTROL_TYPE_NAMES, LineCache, RecordFormatter};
use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::Defect;
use crate::base::text::Append as _;
use crate::base::text::JsonTime;
use crate::image::DecodedRecord;
use crate::log::{Batch, Divergence, LogFile, RecordError};
use crate::model::{Fields, problem_fields};
use crate::record::dynamic::{self, Struct, Value, unknown_tags};
use crate::record::json::{JsonWriter, add_string};
use crate::record::schema::{self, Schemas};
use crate::record::{
    ControlRecord, Frame, JsonTemplate, MetadataRecord, ParseError, ParsedControlRecord,
    ParsedRecord, Text,
};
use crate::render::records::redaction::{self, REDACTED, should_redact_field};
use crate::render::records::{RecordContent, RecordContext};
use std::fmt::Display;

pub(crate) struct JsonlFormatter {
    reveal: bool,
    /// The current file's path, as a JSON string.
    file_path_json: String,
}

impl JsonlFormatter {
    pub(crate) fn new(reveal: bool) -> Self {
        Self { reveal, file_path_json: String::new() }
    }
}

impl RecordFormatter for JsonlFormatter {
    fn clone_for_thread(&self) -> Box<dyn RecordFormatter> {
        Box::new(Self { file_path_json: self.file_path_json.clone(), ..*self })
    }

    fn begin_file(&mut self, file: &LogFile, _: &mut String) {
        self.file_path_json.clear();
        add_string(&mut self.file_path_json, &file.path.to_string_lossy());
    }

    fn begin_batch(&mut self, batch: &Batch<'_>, out: &mut String) {
        let header = redaction::without_misread_crc(batch, self.reveal).header;
        let crc = redaction::shown_crc(batch, self.reveal);
        let shows_computed_crc = crc.is_some() && !batch.has_valid_crc();
        out.add("{\"kind\":\"batch\",\"file\":")
            .add(&self.file_path_json)
            .add(",\"position\":")
            .add_number(batch.position().0);
        out.add(",\"baseOffset\":")
            .add_number(header.base_offset.0)
            .add(",\"lastOffset\":")
            .add_number(header.last_offset().0);
        out.add(",\"epoch\":").add_number(header.epoch.0).add(",\"time\":");
        add_time(out, header.max_timestamp);
        out.push_str(&format!(
            ",\"inSnapshot\":{},\"magic\":{},\"size\":{},\"count\":{},\"codec\":\"{}\",\
             \"control\":{},\"transactional\":{},\"timestampType\":\"{}\",\"baseTimestamp\":{},\
             \"maxTimestamp\":{},\"deleteHorizon\":{},\"producerId\":{},\"producerEpoch\":{},\
             \"baseSequence\":{},\"crc\":{},\"crcValid\":{},\"computedCrc\":{},\"trusted\":{},\
             \"applied\":{}",
            batch.in_snapshot(),
            header.magic,
            header.length,
            header.record_count,
            header.codec(),
            header.is_control(),
            header.is_transactional(),
            header.timestamp_type(),
            header.base_timestamp,
            header.max_timestamp,
            or_null(header.delete_horizon()),
            header.producer_id,
            header.producer_epoch,
            header.base_sequence,
            or_null(crc),
            batch.has_valid_crc(),
            or_null(shows_computed_crc.then(|| batch.computed_crc())),
            batch.is_trusted(),
            batch.may_be_applied(),
        ));
        out.push_str("}\n");
    }

    fn write_record(
        &self,
        context: &RecordContext<'_, '_>,
        cache: &mut LineCache,
        out: &mut String,
    ) {
        RecordJson { context, reveal: self.reveal }.write(&self.file_path_json, cache, out);
        out.push_str("}\n");
    }

    fn write_record_error(&mut self, batch: &Batch<'_>, fault: &RecordError, out: &mut String) {
        let position = if batch.is_decompressed() { batch.position() } else { fault.position };
        out.push_str(&format!(
            "{{\"kind\":\"fault\",\"file\":{},\"position\":{position},\"batchPosition\":{},\
             \"index\":{},\"length\":{},\"fault\":",
            self.file_path_json,
            batch.position(),
            fault.index,
            or_null(fault.length),
        ));
        add_string(out, &fault.to_string());
        out.push_str("}\n");
    }

    fn write_defect(&mut self, defect: &Defect, out: &mut String) {
        let fields = Fields::new().with("kind", "problem").chain(problem_fields(defect, None));
        // Fields always serialize.
        out.add(&serde_json::to_string(&fields).unwrap_or_default()).add("\n");
    }

    fn write_log_truncation(&mut self, divergence: &Divergence, out: &mut String) {
        let offset = divergence.diverges_at;
        let begins = or_null(divergence.start_after_gap);
        out.push_str(&format!("{{\"kind\":\"cut\",\"offset\":{offset},\"begins\":{begins}}}\n"));
    }
}

fn or_null(value: Option<impl Display>) -> String {
    value.map_or_else(|| "null".to_owned(), |value| value.to_string())
}

fn add_time(out: &mut String, time: Timestamp) {
    match JsonTime(time).write_into(&mut [0; 24]) {
        Some(text) => out.add("\"").add(text).add("\""),
        None => out.add("null"),
    };
}

/// `,"applied":true`.
fn add_bool(out: &mut String, key: &str, value: bool) {
    out.add(key).add(if value { "true" } else { "false" });
}

/// A record's line, without the closing brace.
struct RecordJson<'s, 'w, 'l> {
    context: &'s RecordContext<'w, 'l>,
    reveal: bool,
}

fn control_name(parsed: &ParsedControlRecord<'_>) -> Option<&'static str> {
    CONTROL_TYPE_NAMES.get(usize::try_from(parsed.type_id).ok()?).copied()
}

impl RecordJson<'_, '_, '_> {
    fn write(&self, file: &str, cache: &mut LineCache, out: &mut String) {
        let RecordContext { batch, record, content, transaction, .. } = self.context;
        let position =
            if batch.is_decompressed() { batch.position() } else { record.reference.position() };
        let value = record.value.unwrap_or_default();
        let frame = Frame::parse(value).ok();
        let key = frame.map(|frame| frame.api_key);
        let is_control = batch.header.is_control();
        let trusted = batch.has_valid_crc();
        let hidden = !self.reveal
            && match content {
                RecordContent::Metadata(decoded) => match decoded.dynamic() {
                    Some(supplied) => redaction::redacts_supplied_schema_value(trusted, supplied),
                    None => redaction::redacts_entire_value(trusted, key, value),
                },
                RecordContent::Control(_) => false,
            };
        out.add("{\"kind\":\"record\",\"file\":")
            .add(file)
            .add(",\"position\":")
            .add_number(position.0);
        match batch.origin_offset(record) {
            Offset::UNKNOWN => out.add(",\"offset\":null"),
            offset => out.add(",\"offset\":").add_number(offset.0),
        };
        out.add(",\"offsetInFile\":").add_number(record.offset.0);
        let cache_key = match frame {
            Some(frame) if !is_control => Some((record.timestamp, frame.api_key, frame.version)),
            _ => None,
        };
        out.push_str(
            cache
                .common_keys_json
                .get_or_write(cache_key, |out| self.write_common_keys(frame, out)),
        );
        match content.metadata_record() {
            _ if hidden => {}
            // A snapshot has the partitions of a topic in a row, and their names differ only in the
            // last digits.
            Some(MetadataRecord::Partition(partition)) if partition.partition_id >= 0 => {
                let topic = cache.partition_object_prefix_json.get_or_write(
                    Some(partition.topic_id),
                    |out| {
                        self.write_object_selector(out);
                        out.truncate(out.rfind('-').unwrap_or_default());
                    },
                );
                out.add(topic).add("-").add_number(partition.partition_id).push('"');
            }
            _ => self.write_object_selector(out),
        }
        if let Some(transaction) = transaction {
            out.push_str(",\"transaction\":{\"name\":");
            match &transaction.name {
                Some(name) => add_string(out, name),
                None => out.push_str("null"),
            }
            out.add(",\"state\":\"").add(transaction.end.name()).add("\"}");
        }
        self.write_key_and_headers(out, is_control);
        if let RecordContent::Metadata(DecodedRecord::Builtin(ParsedRecord { frame, .. })) = content
            && let Some(template) = JsonTemplate::for_frame(frame)
        {
            let before = out.len();
            if let Some(tags) = template.try_write_returning_tags(frame.body, out.add(",\"data\":"))
            {
                let write = |out: &mut String| {
                    write_absent_fields(&template.schema.layout, template.version, tags, out)
                };
                return out.push_str(
                    cache
                        .absent_fields_json
                        .get_or_write(Some((frame.api_key, frame.version, tags)), write),
                );
            }
            out.truncate(before);
        }
        match content {
            RecordContent::Metadata(content) => self.write_metadata(out, content, hidden),
            RecordContent::Control(Ok(parsed)) => self.write_control(out, parsed, value),
            RecordContent::Control(Err(fault)) => {
                add_string(out.add(",\"fault\":"), &fault.to_string());
                self.write_raw_value(out);
            }
        }
    }

    fn write_object_selector(&self, out: &mut String) {
        let object = self.context.subject().selector_text();
        if !object.is_empty() {
            add_string(out.add(",\"object\":"), &object);
        }
    }

    /// Writes the keys from `epoch` to `version`.
    fn write_common_keys(&self, frame: Option<Frame<'_>>, out: &mut String) {
        let RecordContext { batch, record, content, .. } = self.context;
        let key = frame.map(|frame| frame.api_key);
        let is_control = batch.header.is_control();
        out.add(",\"epoch\":").add_number(batch.origin_epoch().0).add(",\"time\":");
        add_time(out, batch.origin_time(record));
        out.add(",\"timestamp\":").add_number(record.timestamp.0);
        add_bool(out, ",\"inSnapshot\":", batch.in_snapshot());
        add_bool(out, ",\"control\":", is_control);
        add_bool(out, ",\"trusted\":", batch.is_trusted());
        add_bool(out, ",\"applied\":", batch.may_be_applied());
        let (name, code, number) = match content {
            RecordContent::Metadata(_) => {
                let schema = key.and_then(|key| batch.log.schemas().metadata(key));
                (schema.map(|schema| schema.upper_snake_name()), ",\"apiKey\":", key)
            }
            RecordContent::Control(read) => (
                read.as_ref().ok().and_then(control_name),
                ",\"controlType\":",
                record.control_type(),
            ),
        };
        match name {
            Some(name) => out.add(",\"type\":\"").add(name).add("\""),
            None => out.add(",\"type\":null"),
        };
        add_number(out, code, number);
        if !is_control {
            add_number(out, ",\"version\":", frame.map(|frame| frame.version));
        }
    }

    /// Writes the key, attributes, timestamp delta and headers if present. Metadata records
    /// normally have none.
    fn write_key_and_headers(&self, out: &mut String, is_control: bool) {
        let record = self.context.record;
        let hidden = !self.reveal;
        if !is_control && let Some(key) = record.key {
            add_bytes(out.add(",\"key\":"), key, hidden);
        }
        if record.attributes != 0 {
            out.add(",\"attributes\":").add_number(record.attributes);
        }
        if record.timestamp_delta != 0 {
            out.add(",\"timestampDelta\":").add_number(record.timestamp_delta);
        }
        let mut headers = record.headers().peekable();
        if headers.peek().is_none() {
            return;
        }
        if hidden {
            return add_redacted(out.add(",\"headers\":"));
        }
        let mut separator = ",\"headers\":[";
        for (key, value) in headers {
            out.add(separator).push_str("{\"key\":");
            separator = ",";
            UNREDACTED_WRITER.write_value(Value::Text(Text::new(key)), out);
            out.push_str(",\"value\":");
            UNREDACTED_WRITER.write_value(value.map_or(Value::Null, Value::Bytes), out);
            out.push('}');
        }
        out.push(']');
    }

    fn write_metadata(&self, out: &mut String, content: &DecodedRecord<'_>, hidden: bool) {
        use DecodedRecord as D;
        let mut write_leftover = |left: &[u8]| {
            add_bytes(out.add(",\"leftover\":"), left, !self.reveal);
            format!("{} bytes left over", left.len())
        };
        let fault = match content {
            D::Builtin(_) | D::CustomSchema(..) | D::CustomSchemaNewType(_) => None,
            D::AssumedCompatible(_, decoded, _) => Some(format!(
                "unknown version, read with the layout of version {}",
                decoded.frame.version
            )),
            D::CustomSchemaIncompatible(_, fault) => Some(format!("not applied: {fault}")),
            D::CustomSchemaTrailingBytes(decoded) => Some(write_leftover(decoded.leftover)),
            D::Undecodable(error) => Some(match error {
                ParseError::TrailingBytes(_, _, left) => write_leftover(left),
                ParseError::Frame(fault) => fault.to_string(),
                ParseError::UnknownType(_) => "unknown type".to_owned(),
                ParseError::UnknownVersion(_) => "unknown version".to_owned(),
                ParseError::MalformedBody(_, fault) => {
                    format!("{fault}, at byte {} of the value", fault.position)
                }
            }),
        };
        if let Some(fault) = &fault {
            add_string(out.add(",\"fault\":"), fault);
        }
        let has_fields =
            content.dynamic().is_some() || content.record_ignoring_trailing_bytes().is_some();
        if hidden && has_fields {
            return add_redacted(out.add(",\"data\":"));
        }
        if let Some(supplied) = content.dynamic() {
            return self.write_fields(out, &supplied.data);
        }
        match dynamic::decode(Schemas::builtin(), self.context.record.value.unwrap_or_default()) {
            Ok(record) => {
                let redact = redaction::redactor(self.reveal, record.frame.api_key);
                JsonWriter { is_lossless: true, redact }
                    .write_fields(&record.data, out.add(",\"data\":"));
                write_absent_fields(
                    record.data.layout(),
                    record.data.version(),
                    record.data.known_tag_mask(),
                    out,
                );
                if !matches!(content, D::Builtin(parsed) if parsed.unknown_tag_count == 0) {
                    write_unknown_tags(&record.data, !self.reveal, out);
                }
            }
            Err(_) => self.write_raw_value(out),
        }
    }

    fn write_control(&self, out: &mut String, parsed: &ParsedControlRecord<'_>, value: &[u8]) {
        if !parsed.leftover.is_empty() {
            add_bytes(out.add(",\"leftover\":"), parsed.leftover, !self.reveal);
        }
        match parsed.record {
            ControlRecord::Abort { coordinator_epoch }
            | ControlRecord::Commit { coordinator_epoch } => {
                out.add(",\"data\":{\"coordinatorEpoch\":").add_number(coordinator_epoch).add("}");
            }
            ControlRecord::Unknown { .. } => {
                self.write_raw_value(out.add(",\"fault\":\"unknown type\""))
            }
            _ => {
                let key = self.context.record.key.unwrap_or_default();
                match dynamic::decode_control(Schemas::builtin(), key, value) {
                    Ok(Some(control)) => self.write_fields(out, &control.data),
                    _ => self.write_raw_value(out),
                }
            }
        }
    }

    fn write_fields(&self, out: &mut String, data: &Struct<'_>) {
        let writer =
            JsonWriter { is_lossless: true, redact: (!self.reveal).then_some(should_redact_field) };
        writer.write_fields(data, out.add(",\"data\":"));
        write_absent_fields(data.layout(), data.version(), data.known_tag_mask(), out);
        write_unknown_tags(data, !self.reveal, out);
    }

    /// Writes the undecoded value.
    fn write_raw_value(&self, out: &mut String) {
        out.push_str(",\"value\":");
        match self.context.record.value {
            Some(value) => add_bytes(out, value, !self.reveal),
            None => out.push_str("null"),
        }
    }
}

/// Exact JSON without redaction.
const UNREDACTED_WRITER: JsonWriter = JsonWriter { is_lossless: true, redact: None };

/// Writes the absent fields: omitted tagged fields with their defaults, and fields not in this
/// version.
fn write_absent_fields(
    layout: &schema::Struct,
    version: i16,
    present_tag_mask: u32,
    out: &mut String,
) {
    let mut separator = ",\"defaults\":{\"";
    let is_left_out = |tag| present_tag_mask.checked_shr(tag).unwrap_or(0) & 1 == 0;
    for field in layout
        .fields
        .iter()
        .filter(|field| field.is_tagged(version) && field.tag.is_none_or(is_left_out))
    {
        out.add(separator).add(&field.json_name).add("\":");
        separator = ",\"";
        // Schema defaults are not secret.
        UNREDACTED_WRITER.write_value(dynamic::default_value(field), out);
    }
    out.push_str(if separator == ",\"" { "}" } else { "" });
    let mut separator = ",\"notInVersion\":[\"";
    for field in layout.fields.iter().filter(|field| !field.versions.contains(version)) {
        out.add(separator).add(&field.json_name).add("\"");
        separator = ",\"";
    }
    out.push_str(if separator == ",\"" { "]" } else { "" });
}

fn write_unknown_tags(data: &Struct<'_>, hidden: bool, out: &mut String) {
    let mut separator = ",\"unknownTags\":[";
    unknown_tags::for_each_unknown_tag(data, &mut |path, tag, bytes| {
        out.add(separator)
            .add("{\"in\":\"")
            .add(&path.to_string())
            .add("\",\"tag\":")
            .add_number(tag);
        add_bytes(out.add(",\"bytes\":"), bytes, hidden);
        out.push('}');
        separator = ",";
    });
    out.push_str(if separator == "," { "]" } else { "" });
}

fn add_number(out: &mut String, key: &str, number: Option<i16>) {
    match number {
        Some(number) => out.add(key).add_number(number),
        None => out.add(key).add("null"),
    };
}

/// Appends bytes in base64, or the redaction placeholder.
fn add_bytes(out: &mut String, bytes: &[u8], hidden: bool) {
    if hidden { add_redacted(out) } else { UNREDACTED_WRITER.write_value(Value::Bytes(bytes), out) }
}

fn add_redacted(out: &mut String) {
    out.add("\"").add(REDACTED).push('"');
}
