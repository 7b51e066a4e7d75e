//! Records of a newer Kafka: they may change the state, and could not be applied.

use crate::image::DecodedRecord;
use crate::image::retired_records::describe_retired_type;
use crate::record::ParseError;
use crate::source::RecordRef;

/// Records that were not applied because their type or version is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NewerKafkaRecords {
    /// How many there are.
    pub count: u64,
    /// The first `MAX_FIRST_RECORDS` such records.
    pub first_records: Vec<RecordRef>,
    /// The metadata.version at which the last of them was written.
    pub metadata_version: Option<i16>,
}

impl NewerKafkaRecords {
    /// The maximum number of handles kept.
    const MAX_FIRST_RECORDS: usize = 1000;

    pub(crate) fn add_if_from_newer_kafka(
        &mut self,
        handle: RecordRef,
        record: &DecodedRecord<'_>,
        level: Option<i16>,
    ) {
        let is_newer = match record {
            DecodedRecord::CustomSchemaIncompatible(..) => true,
            DecodedRecord::CustomSchemaNewType(decoded) => {
                describe_retired_type(decoded.frame.api_key).is_none()
            }
            DecodedRecord::Undecodable(error) => match error {
                ParseError::UnknownVersion(_) => true,
                ParseError::UnknownType(frame) => describe_retired_type(frame.api_key).is_none(),
                ParseError::Frame(_)
                | ParseError::MalformedBody(..)
                | ParseError::TrailingBytes(..) => false,
            },
            DecodedRecord::Builtin(_)
            | DecodedRecord::CustomSchema(..)
            | DecodedRecord::AssumedCompatible(..)
            | DecodedRecord::CustomSchemaTrailingBytes(_) => false,
        };
        if !is_newer {
            return;
        }
        self.count += 1;
        self.metadata_version = level;
        if self.first_records.len() < Self::MAX_FIRST_RECORDS {
            self.first_records.push(handle);
        }
    }
}
