//! Records as JSON: compact, in schema order, fields of other versions left out.
pub(crate) mod template;

// Kafka: the generated JsonConverters and MetadataRecordSerde through DumpLogSegments.

use super::dynamic::{DynamicRecord, List, Struct, Value};
use crate::base::text::{Append, Base64, JavaDouble};
use crate::record::schema::{Field, RecordSchema};

/// Decides whether to hide a field, given its struct and its index in the schema.
pub(crate) type RedactFn = fn(&Struct<'_>, usize) -> bool;

/// The placeholder for a hidden value.
// Kafka: RecordRedactor, MetadataNode.
pub(crate) const REDACTED: &str = "[redacted]";

/// Appends records to a string as JSON.
#[derive(Clone, Copy, Debug, Default)]
pub struct JsonWriter {
    /// Write the record's exact contents. Otherwise match kafka-dump-log 4.4.0, which omits tagged
    /// fields with default values and replaces invalid UTF-8.
    pub is_lossless: bool,
    /// `None` hides nothing.
    pub redact: Option<RedactFn>,
}

impl JsonWriter {
    /// A metadata record: `{"type":"TOPIC_RECORD","version":0,"data":{...}}`.
    pub(crate) fn write_record(self, record: &DynamicRecord<'_>, out: &mut String) {
        write_record_prefix(record.schema, record.frame.version, out);
        self.write_fields(&record.data, out);
        out.push('}');
    }

    /// The fields of a record: `{"name":"orders","topicId":"..."}`.
    pub fn write_fields(self, data: &Struct<'_>, out: &mut String) {
        out.push('{');
        for view in data.fields() {
            let Some(value) = view.value.present() else { continue };
            if !self.is_lossless && view.field.is_tagged(data.version()) && view.is_default() {
                continue;
            }
            // Null is never secret.
            if self.redact.is_some_and(|is_secret| {
                !matches!(value, Value::Null) && is_secret(data, view.index)
            }) {
                write_key(out, view.field).add("\"").add(REDACTED).add("\"");
            } else {
                self.write_value(value, write_key(out, view.field));
            }
        }
        out.push('}');
    }

    /// Appends a value, applying `redact` to the fields of nested structs.
    pub(crate) fn write_value(self, value: Value<'_>, out: &mut String) {
        match value {
            Value::Null => out.push_str("null"),
            Value::Bool(b) => out.push_str(if b { "true" } else { "false" }),
            Value::Int(n) => _ = out.add_number(n),
            Value::Uint16(n) => _ = out.add_number(n),
            Value::Float(n) if n.is_finite() => out.push_str(&JavaDouble(n).to_string()),
            Value::Float(n) => out.push_str(&format!("\"{}\"", JavaDouble(n))),
            Value::Uuid(id) => _ = out.add("\"").add_uuid(id).add("\""),
            Value::Text(text) if self.is_lossless && !text.is_valid_utf8() => {
                out.push_str(&format!("{{\"bytes\":\"{}\"}}", Base64(text.bytes())));
            }
            Value::Text(text) => add_string(out, &text.to_str()),
            Value::Bytes(bytes) => out.push_str(&format!("\"{}\"", Base64(bytes))),
            Value::Array(list) => self.write_list(&list, out),
            Value::Struct(inner) => self.write_fields(&inner, out),
        }
    }

    fn write_list(self, list: &List<'_>, out: &mut String) {
        out.push('[');
        for (n, (item, _)) in list.iter().enumerate() {
            self.write_value(item, out.add(if n > 0 { "," } else { "" }));
        }
        out.push(']');
    }
}

/// Adds what comes before the fields of a record in Kafka's JSON.
#[inline]
pub(crate) fn write_record_prefix(schema: &RecordSchema, version: i16, out: &mut String) {
    out.add("{\"type\":\"")
        .add(schema.upper_snake_name())
        .add("\",\"version\":")
        .add_number(version)
        .add(",\"data\":");
}

/// Appends a field's key, preceded by a comma unless it is the first.
fn write_key<'o>(out: &'o mut String, field: &Field) -> &'o mut String {
    let start = usize::from(out.as_bytes().last() == Some(&b'{'));
    out.add(field.json_key_prefix.get(start..).unwrap_or_default())
}

/// The JSON of a metadata record as kafka-dump-log prints it, including secrets.
pub fn record_json(record: &DynamicRecord<'_>) -> String {
    let mut out = String::new();
    JsonWriter::default().write_record(record, &mut out);
    out
}

/// Like `record_json`, but only the fields.
pub fn struct_json(data: &Struct<'_>) -> String {
    let mut out = String::new();
    JsonWriter::default().write_fields(data, &mut out);
    out
}

/// Adds a quoted JSON string, escaped as Kafka's writer does: only what JSON demands.
// Kafka: Jackson; control characters without a short form are `\u` with upper-case digits.
pub(crate) fn add_string(out: &mut String, text: &str) {
    let is_special = |b: u8| b < b' ' || b == b'"' || b == b'\\';
    // Few strings need escaping. A scan without an early exit can be vectorized.
    if !text.bytes().fold(false, |any, b| any | is_special(b)) {
        out.add("\"").add(text).push('"');
        return;
    }
    out.push('"');
    let mut rest = text;
    while let Some(index) = rest.bytes().position(is_special) {
        let (plain, tail) = rest.split_at_checked(index).unwrap_or((rest, ""));
        out.push_str(plain);
        let mut tail = tail.chars();
        match tail.next() {
            Some('"') => out.push_str("\\\""),
            Some('\\') => out.push_str("\\\\"),
            Some('\u{8}') => out.push_str("\\b"),
            Some('\t') => out.push_str("\\t"),
            Some('\n') => out.push_str("\\n"),
            Some('\u{c}') => out.push_str("\\f"),
            Some('\r') => out.push_str("\\r"),
            Some(c) => out.push_str(&format!("\\u{:04X}", u32::from(c))),
            None => {}
        }
        rest = tail.as_str();
    }
    out.add(rest).push('"');
}

#[cfg(test)]
mod tests {
    use super::super::dynamic::{decode, decode_control};
    use super::super::{fields, record};
    use super::*;
    use crate::base::ids::Uuid;
    use crate::record::schema::Schemas;

    fn json(value: &[u8], redact: Option<RedactFn>) -> String {
        let record = decode(Schemas::builtin(), value).unwrap();
        assert!(record.leftover.is_empty());
        let mut out = String::new();
        JsonWriter { redact, ..JsonWriter::default() }.write_record(&record, &mut out);
        out
    }

    #[test]
    fn tagged_fields_keep_schema_order() {
        let partition = record("PartitionRecord", 2)
            .set("Replicas", [1, 2])
            .set("LeaderRecoveryState", 1)
            .set("LastKnownElr", Vec::<i32>::new())
            .set("Directories", [Uuid::UNASSIGNED])
            .raw_tag(9, [1, 2, 3])
            .to_bytes()
            .unwrap();
        assert_eq!(
            json(&partition, None),
            "{\"type\":\"PARTITION_RECORD\",\"version\":2,\"data\":{\"partitionId\":-1,\
             \"topicId\":\"AAAAAAAAAAAAAAAAAAAAAA\",\"replicas\":[1,2],\"isr\":[],\
             \"removingReplicas\":[],\"addingReplicas\":[],\"leader\":-1,\
             \"leaderRecoveryState\":1,\"leaderEpoch\":-1,\"partitionEpoch\":-1,\
             \"directories\":[\"AAAAAAAAAAAAAAAAAAAAAQ\"],\"lastKnownElr\":[]}}"
        );
        assert_eq!(json(&[1, 20, 0, 0], None), r#"{"type":"NO_OP_RECORD","version":0,"data":{}}"#);
    }

    #[test]
    fn redacted_fields_keep_their_position() {
        let config = record("ConfigRecord", 0).set("Name", "k").set("Value", "v");
        let redact: RedactFn = |data, index| {
            data.name() == "ConfigRecord" && data.layout().fields[index].name == "Value"
        };
        assert_eq!(
            json(&config.to_bytes().unwrap(), Some(redact)),
            "{\"type\":\"CONFIG_RECORD\",\"version\":0,\"data\":{\"resourceType\":0,\
             \"resourceName\":\"\",\"name\":\"k\",\"value\":\"[redacted]\"}}"
        );
        let deleted = config.set("Value", crate::record::OwnedValue::Null).to_bytes().unwrap();
        assert!(json(&deleted, Some(redact)).ends_with(r#""value":null}}"#));
    }

    #[test]
    fn doubles_and_strings_match_jackson() {
        for (double, text) in
            [(1024.0, "1024.0"), (1e10, "1.0E10"), (f64::NAN, "\"NaN\""), (0.0, "0.0")]
        {
            let quota = record("ClientQuotaRecord", 0).set("Value", double).to_bytes().unwrap();
            assert!(json(&quota, None).contains(&format!("\"value\":{text},")), "{text}");
        }
        let text = "a\"b\\c/d\u{1}\u{1f}\n\t\u{8}\u{c}\r\u{7f}\u{e4}\u{2028}\u{1f600}";
        let wanted = "\"a\\\"b\\\\c/d\\u0001\\u001F\\n\\t\\b\\f\\r\u{7f}\u{e4}\u{2028}\u{1f600}\"";
        let mut out = String::new();
        add_string(&mut out, text);
        assert_eq!(out, wanted);
    }

    #[test]
    fn control_records_are_written_as_json() {
        let voters = record("VotersRecord", 0).set(
            "Voters",
            [fields()
                .set("VoterId", 7)
                .set("Endpoints", [fields().set("Name", "C").set("Host", "h").set("Port", 9093)])
                .set("KRaftVersionFeature", fields().set("MaxSupportedVersion", 1))],
        );
        let key = voters.control_key().unwrap().unwrap();
        let value = voters.to_bytes().unwrap();
        let control = decode_control(Schemas::builtin(), &key, &value).unwrap().unwrap();
        assert_eq!(
            struct_json(&control.data),
            "{\"version\":0,\"voters\":[{\"voterId\":7,\
             \"voterDirectoryId\":\"AAAAAAAAAAAAAAAAAAAAAA\",\
             \"endpoints\":[{\"name\":\"C\",\"host\":\"h\",\"port\":9093}],\
             \"kRaftVersionFeature\":{\"minSupportedVersion\":0,\"maxSupportedVersion\":1}}]}"
        );
    }
}
