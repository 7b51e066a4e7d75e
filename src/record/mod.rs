//! Decodes and encodes the records of the metadata log. Every metadata and control record has a
//! typed form, and a schema-driven form also handles types that are known only at run time.
//!
//! Records borrow their bytes and do not allocate. A [`ParseError`] says at which stage decoding
//! stopped; nothing is guessed.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub mod byte_labels;
mod control;
pub mod dynamic;
mod encode;
mod frame;
pub(crate) mod generated;
mod java_utf8;
pub mod json;
mod owned;
mod reencode;
pub mod schema;
mod struct_macro;
mod tags;
mod value;

pub use control::{ControlRecord, control_type, read_control, read_control_with_spans};
pub(crate) use control::{ControlRecordError, ParsedControlRecord};
pub(crate) use dynamic::decode_with_newest_layout;
pub use dynamic::kafka_compat::decode_as_kafka;
pub(crate) use dynamic::masks;
pub(crate) use encode::EncodeError;
pub use encode::{RecordBuilder, control_key, encode_body, put_frame, record};
pub use frame::Frame;
pub(crate) use frame::FrameError;
pub use generated::control::*;
pub use generated::metadata::*;
pub use json::template::JsonTemplate;
pub use owned::{Fields, OwnedValue, fields};
pub(crate) use reencode::reencode_as_builtin;
pub use value::{Array, ArrayIter, Decode, Field, SpanSink, Text};

use crate::base::bytes::{Cursor, CursorError};
use crate::base::ids::Uuid;
use schema::Schemas;
use value::UnknownTagCounter;

/// A metadata record that was read to its last byte.
#[derive(Clone, Debug, PartialEq)]
pub struct ParsedRecord<'a> {
    /// The frame it came in.
    pub frame: Frame<'a>,
    /// Its fields.
    pub record: MetadataRecord<'a>,
    /// The number of unknown tagged fields, including nested ones. Each is kept in its struct's
    /// `unknown_tags`.
    pub unknown_tag_count: u32,
}

/// Why a value is not a usable metadata record, by the stage at which decoding failed.
#[derive(Clone, Debug, PartialEq)]
pub enum ParseError<'a> {
    /// The value has no frame.
    Frame(FrameError),
    /// No record has this apiKey.
    UnknownType(Frame<'a>),
    /// The record is known, but not at a version this high.
    // Kafka: reads it by the rules of its highest known version, and only nested structs refuse it.
    UnknownVersion(Frame<'a>),
    /// The body is malformed for its type and version. Positions are relative to the start of the
    /// value.
    MalformedBody(Frame<'a>, CursorError),
    /// The record was read, and these bytes are left after it. Kafka refuses it.
    TrailingBytes(Frame<'a>, Box<MetadataRecord<'a>>, &'a [u8]),
}

impl<'a> ParseError<'a> {
    /// The error for a frame whose type or version is not among `schemas`.
    #[cold]
    fn unknown(schemas: &Schemas, frame: Frame<'a>) -> Self {
        if schemas.metadata(frame.api_key).is_some() {
            Self::UnknownVersion(frame)
        } else {
            Self::UnknownType(frame)
        }
    }
}

/// Reads the value of a metadata record. A null value is read as an empty one.
///
/// # Errors
/// [`ParseError`] says at which stage decoding failed.
// Kafka: MetadataRecordSerde.
#[inline]
pub fn read(value: &[u8]) -> Result<ParsedRecord<'_>, ParseError<'_>> {
    read_with_spans(value, &mut ())
}

/// Like [`read`], but reports each field's position to `spans`, even if decoding fails later.
///
/// # Errors
/// [`ParseError`] says at which stage decoding failed.
#[inline]
pub fn read_with_spans<'a, S: SpanSink>(
    value: &'a [u8],
    spans: &mut S,
) -> Result<ParsedRecord<'a>, ParseError<'a>> {
    let frame = Frame::parse(value).map_err(ParseError::Frame)?;
    MetadataRecord::read(frame, value, spans)
}

/// Decodes a PartitionRecord and its version like [`read`]. Returns `None` for any other value, or
/// if there are unknown tags or trailing bytes. Always inlined, so that unused fields are never
/// stored.
#[inline(always)]
pub(crate) fn read_partition_fast(value: &[u8]) -> Option<(i16, PartitionRecord<'_>)> {
    read_if_fully_known(value, PartitionRecord::API_KEY, PartitionRecord::HIGHEST_VERSION)
}

/// Like `read_partition_fast`, for a PartitionChangeRecord.
#[inline(always)]
pub(crate) fn read_partition_change_fast(value: &[u8]) -> Option<(i16, PartitionChangeRecord<'_>)> {
    read_if_fully_known(
        value,
        PartitionChangeRecord::API_KEY,
        PartitionChangeRecord::HIGHEST_VERSION,
    )
}

#[inline(always)]
fn read_if_fully_known<'a, R: Decode<'a>>(
    value: &'a [u8],
    api_key: i16,
    highest: i16,
) -> Option<(i16, R)> {
    let frame = Frame::parse(value).ok()?;
    if frame.api_key != api_key || !(0..=highest).contains(&frame.version) {
        return None;
    }
    let mut cursor = Cursor::at(value, frame.body_start);
    let mut spans = UnknownTagCounter { inner: &mut (), unknown_count: 0 };
    match R::read(&mut cursor, frame.version, &mut spans) {
        Ok(record) if spans.unknown_count == 0 && cursor.remaining() == 0 => {
            Some((frame.version, record))
        }
        _ => None,
    }
}

/// The topic ID and the partition of a PartitionChangeRecord. Later fields are not read. Returns
/// `None` for any other value.
#[inline]
pub fn read_changed_partition(value: &[u8]) -> Option<(Uuid, i32)> {
    let frame = Frame::parse(value).ok()?;
    let known = 0..=PartitionChangeRecord::HIGHEST_VERSION;
    if frame.api_key != PartitionChangeRecord::API_KEY || !known.contains(&frame.version) {
        return None;
    }
    let (partition, rest) = frame.body.split_first_chunk()?;
    Some((Uuid(*rest.first_chunk()?), i32::from_be_bytes(*partition)))
}

/// What decoding a PartitionChangeRecord has shown. Nearly all of them set only the ISR and the
/// leader, and those are not decoded again.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ChangeSummary {
    IsrAndLeader { sets_isr: bool, leader: i32 },
    Other,
}

impl ChangeSummary {
    /// After the frame, the partition, the topic ID, the number of tags, and a tag and its size.
    const ISR_POSITION: usize = 3 + 4 + 16 + 1 + 2;

    /// `record` is what `value` decodes to.
    #[inline(always)]
    pub(crate) fn new(value: &[u8], record: &PartitionChangeRecord<'_>) -> Self {
        let isr = record.isr.value();
        let is_typical = record.replicas.value().is_none()
            && record.removing_replicas.value().is_none()
            && record.adding_replicas.value().is_none()
            && record.leader_recovery_state.present().is_none()
            && record.directories.value().is_none()
            && record.eligible_leader_replicas.value().is_none()
            && record.last_known_elr.value().is_none()
            && record.leader_epoch.present().is_none()
            && (isr.is_none() || isr == Self::read_isr(value));
        if !is_typical {
            return Self::Other;
        }
        Self::IsrAndLeader { sets_isr: isr.is_some(), leader: record.leader.value() }
    }

    /// A record with the same effect as `value`.
    #[inline(always)]
    pub(crate) fn record(self, value: &[u8]) -> Option<PartitionChangeRecord<'_>> {
        let Self::IsrAndLeader { sets_isr, leader } = self else {
            return read_partition_change_fast(value).map(|(_, record)| record);
        };
        let (topic_id, partition_id) = read_changed_partition(value)?;
        Some(PartitionChangeRecord {
            partition_id,
            topic_id,
            isr: Field::Present(if sets_isr { Self::read_isr(value) } else { None }),
            leader: Field::Present(leader),
            replicas: Field::Default(None),
            removing_replicas: Field::Default(None),
            adding_replicas: Field::Default(None),
            leader_recovery_state: Field::Default(-1),
            directories: Field::Default(None),
            eligible_leader_replicas: Field::Default(None),
            last_known_elr: Field::Default(None),
            leader_epoch: Field::Default(-1),
            unknown_tags: tags::UnknownTags::default(),
        })
    }

    #[inline(always)]
    fn read_isr(value: &[u8]) -> Option<Array<'_, i32>> {
        let mut cursor = Cursor::new(value.get(Self::ISR_POSITION..)?);
        Array::read(&mut cursor, 0, &mut ()).ok()
    }
}

/// Decodes one broker list from a PartitionRecord value: replicas (0), ISR (1), removing (2) or
/// adding (3). Later fields are not read. Returns `None` for any other value.
#[inline]
pub(crate) fn read_partition_broker_list(
    value: &[u8],
    list_index: usize,
) -> Option<Array<'_, i32>> {
    let frame = Frame::parse(value).ok()?;
    let known = 0..=PartitionRecord::HIGHEST_VERSION;
    if frame.api_key != PartitionRecord::API_KEY
        || !known.contains(&frame.version)
        || list_index > 3
    {
        return None;
    }
    let mut cursor = Cursor::at(value, frame.body_start);
    // Skip the partition id and topic id.
    cursor.take(20).ok()?;
    let mut read = || Array::read(&mut cursor, frame.version, &mut ()).ok();
    for _ in 0..list_index {
        read()?;
    }
    read()
}

/// Reads the body of a record of one type.
// One function per type: if they were all inlined, their stack frames and copies would add up.
#[inline(never)]
fn read_body<'a, T: Decode<'a>, S: SpanSink>(
    frame: Frame<'a>,
    value: &'a [u8],
    spans: &mut S,
    record: impl FnOnce(T) -> MetadataRecord<'a>,
) -> Result<ParsedRecord<'a>, ParseError<'a>> {
    let mut cursor = Cursor::at(value, frame.body_start);
    let mut spans = UnknownTagCounter { inner: spans, unknown_count: 0 };
    let body = match T::read(&mut cursor, frame.version, &mut spans) {
        Ok(body) => body,
        Err(error) => return Err(ParseError::MalformedBody(frame, error)),
    };
    if cursor.remaining() > 0 {
        return Err(ParseError::TrailingBytes(frame, Box::new(record(body)), cursor.rest()));
    }
    Ok(ParsedRecord { frame, record: record(body), unknown_tag_count: spans.unknown_count })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::bytes::CursorErrorKind;
    use crate::base::ids::Uuid;

    /// The fast readers hard-code part of the layout, so compare them with the generated reader.
    #[test]
    fn broker_list_matches_generated_decoder() {
        for version in 0..=PartitionRecord::HIGHEST_VERSION {
            let value = record("PartitionRecord", version)
                .set("PartitionId", 3)
                .set("Replicas", OwnedValue::from(vec![5, 1, 7]))
                .set("Isr", OwnedValue::from(vec![1]))
                .set("RemovingReplicas", OwnedValue::from(vec![7, 5]))
                .set("AddingReplicas", OwnedValue::from(vec![2, 3, 4, 6]));
            let value = value.to_bytes().unwrap();
            let MetadataRecord::Partition(full) = read(&value).unwrap().record else {
                panic!("apiKey 3 is a partition");
            };
            let lists = [full.replicas, full.isr, full.removing_replicas, full.adding_replicas];
            for (list_index, list) in lists.into_iter().enumerate() {
                let alone = read_partition_broker_list(&value, list_index).unwrap();
                assert_eq!(alone.to_vec(), list.to_vec(), "{list_index}");
            }
            assert_eq!(read_partition_broker_list(&value, 1).unwrap().to_vec(), [1]);
            assert_eq!(read_partition_broker_list(&value, 4), None);
        }
        let change = record("PartitionChangeRecord", 0).to_bytes().unwrap();
        assert_eq!(read_partition_broker_list(&change, 0), None);
    }

    #[test]
    fn partition_fast_path_matches_full_decoder() {
        fn alone(value: &[u8]) -> Option<(i16, PartitionRecord<'_>)> {
            read_partition_fast(value)
        }
        for version in 0..=PartitionRecord::HIGHEST_VERSION {
            let full = record("PartitionRecord", version)
                .set("PartitionId", 3)
                .set("Replicas", OwnedValue::from(vec![5, 1, 7]));
            let mut value = full.to_bytes().unwrap();
            let (known, record) = alone(&value).unwrap();
            let parsed = read(&value).unwrap().record;
            assert_eq!(known, version);
            assert_eq!(MetadataRecord::Partition(record), parsed);
            // Replace the empty tag section with one zero-length field, tag 99.
            assert_eq!(value.pop(), Some(0));
            value.extend([1, 99, 0]);
            assert_eq!(read(&value).unwrap().unknown_tag_count, 1);
            assert_eq!(alone(&value), None);
            value.truncate(value.len() - 3);
            value.extend([0, 0]);
            assert!(matches!(read(&value), Err(ParseError::TrailingBytes(..))));
            assert_eq!(alone(&value), None);
        }
        let change = record("PartitionChangeRecord", 0).to_bytes().unwrap();
        assert_eq!(read_partition_fast(&change), None);
        let MetadataRecord::PartitionChange(full) = read(&change).unwrap().record else {
            panic!("apiKey 5 is a partition change");
        };
        assert_eq!(read_partition_change_fast(&change), Some((0, full)));
    }

    // The vectors of format.md 4.4 were read by Kafka.
    #[test]
    fn partition_change_decodes() {
        let mut value = vec![
            1, 5, 2, // frame: partition change, version 2
            0, 0, 0, 3, // partition 3
            0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, // topic id
            6, // six tagged fields
            0, 9, 3, 0, 0, 0, 1, 0, 0, 0, 2, // isr [1, 2]
            1, 4, 0xff, 0xff, 0xff, 0xff, // leader -1
            5, 1, 1, // recovery state 1
            6, 5, 2, 0, 0, 0, 5, // eligible leader replicas [5]
            7, 1, 1, // last known: none
            8, 17, 2, // directories: one
        ];
        value.extend(Uuid::UNASSIGNED.0);
        let parsed = read(&value).unwrap();
        let MetadataRecord::PartitionChange(change) = parsed.record else {
            panic!("apiKey 5 is a partition change");
        };
        assert_eq!((change.partition_id, change.leader), (3, Field::Present(-1)));
        assert_eq!(change.isr.value().unwrap().to_vec(), [1, 2]);
        assert_eq!(change.replicas, Field::Default(None));
        assert_eq!(change.leader_recovery_state, Field::Present(1));
        assert_eq!(change.eligible_leader_replicas.value().unwrap().to_vec(), [5]);
        assert_eq!(change.last_known_elr, Field::Present(Some(Array::EMPTY)));
        assert_eq!(change.directories.value().unwrap().to_vec(), [Uuid::UNASSIGNED]);
        assert_eq!(parsed.unknown_tag_count, 0);

        // The same body at version 1 holds tags that version 1 does not have.
        value[2] = 1;
        let Err(ParseError::MalformedBody(_, error)) = read(&value) else {
            panic!("tag 6 came later")
        };
        assert_eq!(error.kind, CursorErrorKind::TagNotInVersion(6));
        value[2] = 4;
        assert!(
            matches!(read(&value), Err(ParseError::UnknownVersion(frame)) if frame.version == 4)
        );
    }

    #[test]
    fn quota_and_transaction_records_decode() {
        let quota = [
            1, 14, 0, // frame: client quota
            2, 5, b'u', b's', b'e', b'r', 0, 0, // one entity: user, default, no tags
            2, b'k', // key
            0x40, 0x90, 0x02, 0, 0, 0, 0, 0, // 1024.5
            0, 0, // not removed, no tags
        ];
        let MetadataRecord::ClientQuota(quota) = read(&quota).unwrap().record else {
            panic!("apiKey 14 is a client quota");
        };
        let entity = quota.entity.first().unwrap();
        assert_eq!((entity.entity_type, entity.entity_name), (Text::new(b"user"), None));
        assert_eq!((quota.value, quota.remove), (1024.5, false));

        let begin = read(&[1, 23, 0, 0]).unwrap().record;
        let MetadataRecord::BeginTransaction(begin) = begin else { panic!("apiKey 23") };
        assert_eq!(begin.name, Field::Default(None));
        let abort = read(&[1, 25, 0, 1, 0, 2, 2, b'x']).unwrap().record;
        let MetadataRecord::AbortTransaction(abort) = abort else { panic!("apiKey 25") };
        assert_eq!(abort.reason, Field::Present(Some(Text::new(b"x"))));
    }

    #[test]
    fn unknown_tags_and_leftovers_are_kept() {
        let value = [
            1, 29, 0, // frame: unregister controller
            0, 0, 0, 7, // controller 7
            1, 9, 2, 0xca, 0xfe, // an unknown tag 9 of two bytes
            0xaa, // one byte too many
        ];
        let Err(ParseError::TrailingBytes(_, record, rest)) = read(&value) else {
            panic!("a byte is left")
        };
        assert_eq!(rest, [0xaa]);
        let MetadataRecord::UnregisterController(unregister) = *record else { panic!("apiKey 29") };
        assert_eq!(unregister.unknown_tags.iter().collect::<Vec<_>>(), [(9, &[0xca, 0xfe][..])]);
        assert_eq!(read(&value[..12]).unwrap().unknown_tag_count, 1);
    }

    #[test]
    fn tagged_value_must_fill_its_size() {
        for (size, used) in [(5, 4), (3, 4)] {
            let value = [
                1, 5, 0, // frame: partition change
                0, 0, 0, 3, // partition 3
                0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, // topic id
                1, 1, size, 0, 0, 0, 1, 0, // leader 1 in a wrong size
            ];
            let Err(ParseError::MalformedBody(_, error)) = read(&value) else {
                panic!("size {size}")
            };
            let kind = CursorErrorKind::TagSizeMismatch { tag: 1, size: size.into(), used };
            assert_eq!(error, CursorError { position: 26, kind });
        }
    }

    #[test]
    fn every_truncation_is_rejected() {
        let value = [
            1, 4, 0, // frame: config
            2, // a topic
            2, b't', 2, b'k', 2, b'v', // t, k, v
            0,    // no tags
        ];
        assert!(read(&value).is_ok());
        for end in 0..value.len() {
            assert!(read(&value[..end]).is_err(), "{end} bytes");
        }
    }
}
