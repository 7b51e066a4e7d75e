//! A decoded record for users of the library. It shows its secrets only on request.

use super::DecodedRecord;
use crate::base::error::Location;
use crate::kafka::secrets::{self, REDACTED};
use crate::log::{Batch, Record};
use crate::record::dynamic::{self, Struct};
use crate::record::json::{JsonWriter, RedactFn};
use crate::record::schema::Schemas;
use std::fmt;

/// The type and fields of a metadata or control record (Kafka's `ApiMessageAndVersion`).
#[derive(Clone, Copy)]
pub struct RecordData<'a> {
    fields: Struct<'a>,
    version: i16,
    /// Set if secrets cannot be told from the other fields, as in a batch with a bad CRC.
    is_entirely_secret: bool,
}

/// Why a record cannot be decoded: it is damaged, or from a newer or patched Kafka.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{location}: {reason}")]
pub struct DecodeError {
    /// The record's file, byte position and offset.
    pub location: Location,
    /// What is wrong, for people to read.
    pub reason: String,
}

impl<'a> Batch<'a> {
    /// Decodes one of this batch's [records](Batch::records), even if the batch is not trusted.
    ///
    /// # Errors
    /// If the record's type or version is unknown, or its bytes do not match its schema.
    pub fn decode(&self, record: &Record<'a>) -> Result<RecordData<'a>, DecodeError> {
        let decoded = if self.header.is_control() {
            decode_control(record)
        } else {
            decode_metadata(self, record)
        };
        decoded.map_err(|reason| DecodeError { location: self.record_location(record), reason })
    }
}

fn decode_control<'a>(record: &Record<'a>) -> Result<RecordData<'a>, String> {
    let key = record.key.unwrap_or_default();
    let value = record.value.unwrap_or_default();
    match dynamic::decode_control(Schemas::builtin(), key, value) {
        Ok(Some(control)) => Ok(RecordData {
            fields: control.data,
            version: control.data.version(),
            is_entirely_secret: false,
        }),
        Ok(None) => Err("a control record has a type that metadata logs do not use".to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

fn decode_metadata<'a>(batch: &Batch<'a>, record: &Record<'a>) -> Result<RecordData<'a>, String> {
    let decoded = DecodedRecord::decode(batch.log, record);
    let by_schema = match &decoded {
        DecodedRecord::Builtin(_) => {
            dynamic::decode(Schemas::builtin(), record.value.unwrap_or_default()).ok()
        }
        // Kafka: AbstractApiMessageSerde rejects a record with trailing bytes.
        DecodedRecord::CustomSchemaTrailingBytes(_) => None,
        _ => decoded.dynamic().copied(),
    };
    let (Some(by_schema), Some(frame)) = (by_schema, decoded.frame()) else {
        let defect = decoded.defect(|| batch.record_location(record));
        return Err(defect.map_or_else(|| "cannot decode a record".to_owned(), |d| d.summary));
    };

    Ok(RecordData {
        fields: by_schema.data,
        version: frame.version,
        is_entirely_secret: secrets::redacts_supplied_schema_value(
            batch.has_valid_crc(),
            &by_schema,
        ),
    })
}

impl<'a> RecordData<'a> {
    /// The name of its schema in Kafka, such as `TopicRecord` or `LeaderChangeMessage`.
    pub fn type_name(&self) -> &'a str {
        self.fields.name()
    }

    /// The version of that schema that it was written with.
    pub fn version(&self) -> i16 {
        self.version
    }

    /// The fields as one line of JSON, like the `data` of kafka-dump-log:
    /// `{"name":"orders","topicId":"Kw2VS5wuTUquOQK7Rq2PBQ"}`. Tagged fields that are unknown or
    /// have their default value are left out.
    ///
    /// Each secret is replaced by the string `"[redacted]"`. So is the entire object if its secrets
    /// cannot be identified, as in a ConfigRecord whose batch has a bad CRC.
    pub fn to_json(&self) -> String {
        if self.is_entirely_secret {
            return format!("\"{REDACTED}\"");
        }
        self.write_json(Some(secrets::should_redact_field))
    }

    /// Like [`RecordData::to_json`], but with passwords and keys in clear text.
    pub fn to_json_with_secrets(&self) -> String {
        self.write_json(None)
    }

    fn write_json(&self, redact: Option<RedactFn>) -> String {
        let mut json = String::new();
        JsonWriter { is_lossless: false, redact }.write_fields(&self.fields, &mut json);
        json
    }
}

impl fmt::Debug for RecordData<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} v{} {}", self.type_name(), self.version, self.to_json())
    }
}
