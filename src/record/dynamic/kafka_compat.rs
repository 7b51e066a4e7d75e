//! Decodes metadata records as kafka-dump-log 4.4.0 does, with the same error messages.
//!
//! Kafka is more lenient than [`decode`](super::decode): it reads an unknown higher version with
//! the newest layout, ignores the size of known tagged fields, and treats negative numbers as null
//! or small. This module does the same, for the one output that must match Kafka's.

use super::{DynamicRecord, Strictness, decode_body};
use crate::base::bytes::Cursor;
use crate::record::frame::{Frame, FrameField};
use crate::record::schema::Schemas;

/// Why Kafka does not read a record. Its text is the message after `Error at 7, skipping. `.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KafkaDecodeError {
    /// A numeric frame field cannot be read.
    #[error("Error while reading {0}")]
    Unreadable(FrameField),
    /// A numeric frame field is above 32767.
    #[error("Value for {0} was too large.")]
    TooLarge(FrameField),
    /// Frame version 0.
    #[error(
        "Could not deserialize metadata record with frame version 0. Note that upgrades from the \
         preview release of KRaft in 2.8 to newer versions are not supported."
    )]
    Kafka28Preview,
    /// An unknown frame version.
    #[error(
        "Could not deserialize metadata record due to unknown frame version {0}(only frame \
         version 1 is supported)"
    )]
    UnknownFrameVersion(i16),
    /// No record of Kafka 4.4.0 has this apiKey.
    #[error("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id {0}")]
    UnknownType(i16),
    /// The body of a record of this apiKey cannot be read.
    #[error("Failed to deserialize record with type {0}")]
    MalformedBody(i16),
    /// This many bytes are left after a record of this apiKey.
    #[error("Found {0} byte(s) of garbage after {1}")]
    Leftover(usize, i16),
}

/// The apiKey of AccessControlRecord, which is in our schemas and not in those of Kafka 4.4.0.
const ACCESS_CONTROL_RECORD_API_KEY: i16 = 6;

/// Reads the value of a metadata record as Kafka does. A null value is read as an empty one.
/// `RegisterBrokerRecord` version 5, which Kafka 4.4.0 does not know, is read as our draft says.
///
/// # Errors
/// When Kafka refuses the record.
// Kafka: AbstractApiMessageSerde and MetadataRecordSerde.
pub fn decode_as_kafka<'a>(
    schemas: &'a Schemas,
    value: &'a [u8],
) -> Result<DynamicRecord<'a>, KafkaDecodeError> {
    let mut cursor = Cursor::new(value);
    let frame_version = read_frame_field(&mut cursor, FrameField::FrameVersion)?;
    match frame_version {
        1 => {}
        0 => return Err(KafkaDecodeError::Kafka28Preview),
        other => return Err(KafkaDecodeError::UnknownFrameVersion(other)),
    }
    let api_key = read_frame_field(&mut cursor, FrameField::ApiKey)?;
    let version = read_frame_field(&mut cursor, FrameField::RecordVersion)?;
    let body = cursor.rest();
    let body_start = cursor.position();
    let frame = Frame { api_key, version, body, body_start };

    // We still have the schema of this record, but Kafka removed it in 3.5.
    if api_key == ACCESS_CONTROL_RECORD_API_KEY {
        return Err(KafkaDecodeError::UnknownType(api_key));
    }

    let schema = schemas.metadata(api_key).ok_or(KafkaDecodeError::UnknownType(api_key))?;
    let record = decode_body(schema, frame, value, Strictness::LenientAsKafka)
        .map_err(|_| KafkaDecodeError::MalformedBody(api_key))?;
    match record.leftover.len() {
        0 => Ok(record),
        bytes => Err(KafkaDecodeError::Leftover(bytes, api_key)),
    }
}

/// Reads a frame field, checks as a signed int that it is at most 32767, and truncates it to 16
/// bits.
fn read_frame_field(cursor: &mut Cursor<'_>, field: FrameField) -> Result<i16, KafkaDecodeError> {
    let n = cursor.uvarint().map_err(|_| KafkaDecodeError::Unreadable(field))? as i32;
    if n > i32::from(i16::MAX) {
        return Err(KafkaDecodeError::TooLarge(field));
    }
    Ok(n as i16)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::json::record_json;
    use crate::record::record;

    fn json_or_error(value: &[u8]) -> String {
        match decode_as_kafka(Schemas::builtin(), value) {
            Ok(record) => record_json(&record),
            Err(error) => error.to_string(),
        }
    }

    // kafka-dump-log 4.4.0 printed these texts for these bytes.
    #[test]
    fn errors_match_kafka_messages() {
        let preview = "Could not deserialize metadata record with frame version 0. Note that \
            upgrades from the preview release of KRaft in 2.8 to newer versions are not supported.";
        for (value, text) in [
            (&[][..], "Error while reading frame version"),
            (&[0, 2, 0], preview),
            (
                &[2, 2, 0],
                "Could not deserialize metadata record due to unknown frame version 2\
                 (only frame version 1 is supported)",
            ),
            (&[0x80, 0x80, 2, 2, 0], "Value for frame version was too large."),
            // 2^31, which is 0 in 16 bits
            (&[0x80, 0x80, 0x80, 0x80, 8, 2, 0], preview),
            (&[1], "Error while reading type"),
            (&[1, 0x80, 0x80, 2, 0], "Value for type was too large."),
            (&[1, 2], "Error while reading version"),
            (&[1, 2, 0x80, 0x80, 2], "Value for version was too large."),
            (
                &[1, 99, 0],
                "org.apache.kafka.common.errors.UnsupportedVersionException: \
                 Unknown metadata id 99",
            ),
            (
                &[1, 6, 0],
                "org.apache.kafka.common.errors.UnsupportedVersionException: \
                 Unknown metadata id 6",
            ),
            (&[1, 2, 0, 2, b'a'], "Failed to deserialize record with type 2"),
            (&[1, 26, 0, 2, b'x', 0, 0xaa, 0xbb], "Found 2 byte(s) of garbage after 26"),
        ] {
            assert_eq!(json_or_error(value), text, "{value:x?}");
        }
    }

    #[test]
    fn malformed_records_accepted_by_kafka_are_accepted() {
        // a version that does not exist
        let value = [1, 21, 3, 2, 0];
        let text =
            r#"{"type":"ZK_MIGRATION_STATE_RECORD","version":3,"data":{"zkMigrationState":2}}"#;
        assert_eq!(json_or_error(&value), text);
        // a config value of length -2
        let value = [1, 4, 0, 2, 2, b't', 2, b'k', 0xff, 0xff, 0xff, 0xff, 0x0f, 0];
        assert!(json_or_error(&value).ends_with(r#""name":"k","value":null}}"#));
        // leader 7 in a tag that announces three bytes, then in one that announces five
        let change = record("PartitionChangeRecord", 0).to_bytes().unwrap();
        let tagged = |size| [&change[..change.len() - 1], &[1, 1, size, 0, 0, 0, 7]].concat();
        assert!(json_or_error(&tagged(5)).ends_with(r#""leader":7}}"#));
        assert!(json_or_error(&tagged(3)).ends_with(r#""leader":7}}"#));
        // an unknown version fails only if the record contains nested structs
        let controller = [&[1, 27, 1, 0, 0, 0, 1][..], &[0; 16], &[0]].concat();
        let empty = [&controller[..], &[1, 1, 0]].concat();
        assert!(json_or_error(&empty).ends_with(r#""endPoints":[],"features":[]}}"#));
        let one = [&controller[..], &[2, 1, 1, 0, 0, 0, 0, 0, 1, 0]].concat();
        assert_eq!(json_or_error(&one), "Failed to deserialize record with type 27");
    }
}
