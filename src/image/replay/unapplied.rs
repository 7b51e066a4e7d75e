//! Records of a newer Kafka: they may change the state, and could not be applied.

use crate::base::problem::{Code, Defects, Severity};
use crate::image::DecodedRecord;
use crate::image::retired_records::describe_retired_type;
use crate::kafka::distribution::Distribution;
use crate::log::Log;
use crate::record::{Frame, ParseError};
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
    /// How many of them have a type that may be a distribution's own.
    foreign_type_count: u64,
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
        let new_type = match record {
            DecodedRecord::CustomSchemaNewType(decoded) => Some(decoded.frame.api_key),
            DecodedRecord::Undecodable(ParseError::UnknownType(frame)) => Some(frame.api_key),
            _ => None,
        };
        self.foreign_type_count +=
            u64::from(new_type.is_some_and(Distribution::may_own_record_type));
        self.count += 1;
        self.metadata_version = level;
        if self.first_records.len() < Self::MAX_FIRST_RECORDS {
            self.first_records.push(handle);
        }
    }

    /// For the log of another distribution: its own records are no part of Kafka's image, and its
    /// nodes can read them all. A record of one of Kafka's types still leaves the state incomplete.
    pub(crate) fn adjust_to_distribution(&mut self, log: &Log, defects: &mut Defects) {
        self.count -= std::mem::take(&mut self.foreign_type_count);
        self.first_records.retain(|record| {
            let frame = log.record_value(*record).and_then(|value| Frame::parse(value).ok());
            !frame.is_some_and(|frame| Distribution::may_own_record_type(frame.api_key))
        });

        let unapplied_offsets: Vec<_> =
            self.first_records.iter().filter_map(|it| Some(log.origin(*it)?.offset)).collect();
        let codes = [Code::UnknownRecordType, Code::UnknownRecordVersion];
        defects.downgrade_to_info(&codes);
        defects.update_each(|defect| {
            if !codes.contains(&defect.code) {
                return;
            }
            defect.kafka_behavior = None;
            defect.startup_effect = None;
            if defect.code == Code::UnknownRecordVersion
                || defect.location.offset.is_some_and(|it| unapplied_offsets.contains(&it))
            {
                defect.severity = Severity::Warning;
            }
        });

        // Its levels are its own. Confluent Server has no metadata.version at all.
        defects
            .retain_codes(|code| !matches!(code, Code::UnsupportedLevel | Code::NoMetadataVersion));
    }
}
