//! Control records: what Raft itself writes between the metadata.

use super::generated::control::{
    KRaftVersionRecord, LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord,
    VotersRecord,
};
use super::value::{Decode, SpanSink};
use crate::base::bytes::{Cursor, CursorError, CursorErrorKind, CursorResult};

/// A record in a control batch, decoded by the type in its key (`ControlRecordType`).
#[derive(Clone, Debug, PartialEq)]
pub enum ControlRecord<'a> {
    /// The end marker of an aborted producer transaction. Never in metadata.
    Abort {
        /// The epoch of the transaction coordinator.
        coordinator_epoch: i32,
    },
    /// The end marker of a committed producer transaction. Never in metadata.
    Commit {
        /// The epoch of the transaction coordinator.
        coordinator_epoch: i32,
    },
    /// A leader begins its epoch.
    LeaderChange(LeaderChangeMessage<'a>),
    /// The first record of a snapshot.
    SnapshotHeader(SnapshotHeaderRecord<'a>),
    /// The last record of a snapshot.
    SnapshotFooter(SnapshotFooterRecord<'a>),
    /// The level of `kraft.version`.
    KRaftVersion(KRaftVersionRecord<'a>),
    /// The whole set of voters.
    Voters(VotersRecord<'a>),
    /// An unknown type.
    Unknown {
        /// The type in the key.
        type_id: i16,
    },
}

/// A control record with its type, schema version and trailing bytes.
#[derive(Clone, Debug, PartialEq)]
pub struct ParsedControlRecord<'a> {
    /// The type in the key.
    pub type_id: i16,
    /// The schema version used for decoding.
    pub schema_version: i16,
    /// The decoded value.
    pub record: ControlRecord<'a>,
    /// Trailing bytes, which Kafka ignores.
    pub leftover: &'a [u8],
}

/// Why a control record cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum ControlRecordError {
    /// The key is shorter than 4 bytes.
    #[error("control key of {0} bytes, but 4 are needed")]
    ShortKey(usize),
    /// The key's version is negative.
    #[error("control key of version {0}")]
    NegativeKeyVersion(i16),
    /// The value is malformed for its type.
    #[error("control record of type {type_id}: {error}")]
    MalformedValue {
        /// The type in the key.
        type_id: i16,
        /// The error, with a position relative to the start of the value.
        error: CursorError,
    },
}

/// Reads a control record from its key and value. Pass an empty slice for null.
///
/// # Errors
/// When the key or the value cannot be read.
// Kafka: ControlRecordType and ControlRecord. A key version above 0 is read as 0, bytes after the
// key and after the value are ignored.
pub fn read_control<'a>(
    key: &[u8],
    value: &'a [u8],
) -> Result<ControlRecord<'a>, ControlRecordError> {
    read_control_with_spans(key, value, &mut ()).map(|parsed| parsed.record)
}

/// The type in the key of a control record.
///
/// # Errors
/// When the key is shorter than 4 bytes or its version is negative.
pub fn control_type(key: &[u8]) -> Result<i16, ControlRecordError> {
    let mut cursor = Cursor::new(key);
    let short = |_| ControlRecordError::ShortKey(key.len());
    let version = cursor.i16().map_err(short)?;
    let type_id = cursor.i16().map_err(short)?;
    if version < 0 {
        return Err(ControlRecordError::NegativeKeyVersion(version));
    }
    Ok(type_id)
}

/// The schema version for decoding a control record: 0, or 1 for a leader change that declares
/// version 1.
// Kafka: ControlRecordUtils reads every type by schema version 0, and no release writes a leader
// change of version 1.
pub(crate) fn control_schema_version(type_id: i16, value: &[u8]) -> i16 {
    i16::from(type_id == LeaderChangeMessage::TYPE && value.starts_with(&[0, 1]))
}

/// Like [`read_control`], but also returns trailing bytes and reports each field's position to
/// `spans`.
///
/// # Errors
/// When the key or the value cannot be read.
pub fn read_control_with_spans<'a, S: SpanSink>(
    key: &[u8],
    value: &'a [u8],
    spans: &mut S,
) -> Result<ParsedControlRecord<'a>, ControlRecordError> {
    let type_id = control_type(key)?;
    let schema_version = control_schema_version(type_id, value);
    let mut cursor = Cursor::new(value);
    let record = read_control_body(type_id, schema_version, &mut cursor, spans)
        .map_err(|error| ControlRecordError::MalformedValue { type_id, error })?;
    let leftover = match record {
        ControlRecord::Unknown { .. } => &[],
        _ => cursor.rest(),
    };
    Ok(ParsedControlRecord { type_id, schema_version, record, leftover })
}

fn read_control_body<'a, S: SpanSink>(
    type_id: i16,
    version: i16,
    cursor: &mut Cursor<'a>,
    spans: &mut S,
) -> CursorResult<ControlRecord<'a>> {
    // Kafka: EndTransactionMarker; a version above 0 is read as 0.
    let coordinator_epoch = |cursor: &mut Cursor<'a>| {
        let version = cursor.i16()?;
        if version < 0 {
            return Err(CursorError {
                position: 0,
                kind: CursorErrorKind::UnknownVersion(version),
            });
        }
        cursor.i32()
    };
    Ok(match type_id {
        0 => ControlRecord::Abort { coordinator_epoch: coordinator_epoch(cursor)? },
        1 => ControlRecord::Commit { coordinator_epoch: coordinator_epoch(cursor)? },
        LeaderChangeMessage::TYPE => {
            ControlRecord::LeaderChange(Decode::read(cursor, version, spans)?)
        }
        SnapshotHeaderRecord::TYPE => {
            ControlRecord::SnapshotHeader(Decode::read(cursor, version, spans)?)
        }
        SnapshotFooterRecord::TYPE => {
            ControlRecord::SnapshotFooter(Decode::read(cursor, version, spans)?)
        }
        KRaftVersionRecord::TYPE => {
            ControlRecord::KRaftVersion(Decode::read(cursor, version, spans)?)
        }
        VotersRecord::TYPE => ControlRecord::Voters(Decode::read(cursor, version, spans)?),
        type_id => ControlRecord::Unknown { type_id },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    // The test vector from format.md section 3.
    #[test]
    fn leader_change_decodes() {
        let key = [0, 0, 0, 2];
        let value = [
            0, 0, // version 0
            0, 0, 0, 1, // leader 1
            2, 0, 0, 0, 1, 0, // one voter: 1, no tags
            2, 0, 0, 0, 1, 0, // one that granted: 1, no tags
            0, // no tags
        ];
        let ControlRecord::LeaderChange(change) = read_control(&key, &value).unwrap() else {
            panic!("type 2 is a leader change");
        };
        assert_eq!((change.version, change.leader_id), (0, 1));
        assert_eq!(change.voters.iter().map(|v| v.voter_id).collect::<Vec<_>>(), [1]);
        assert_eq!(change.granting_voters.len(), 1);
    }

    #[test]
    fn unknown_version_field_uses_layout_0() {
        let value = [
            0, 7, // version 7, which chooses no layout
            0, 0, 0, 1, // leader 1
            2, 0, 0, 0, 1, 0, // one voter: 1, no tags
            1, // none granted
            0, // no tags
        ];
        let ControlRecord::LeaderChange(change) = read_control(&[0, 0, 0, 2], &value).unwrap()
        else {
            panic!("type 2 is a leader change");
        };
        assert_eq!((change.version, change.voters.len()), (7, 1));
    }

    #[test]
    fn control_keys_are_validated() {
        let footer = [0, 0, 0];
        for (key, error) in [
            (&[0, 0, 4][..], ControlRecordError::ShortKey(3)),
            (&[0xff, 0xff, 0, 4], ControlRecordError::NegativeKeyVersion(-1)),
        ] {
            assert_eq!(read_control(key, &footer), Err(error));
        }
        // a later version and one byte too many
        let read = read_control(&[0, 9, 0, 4, 7], &footer);
        assert!(matches!(read, Ok(ControlRecord::SnapshotFooter(_))));
        assert_eq!(read_control(&[0, 0, 0, 9], &[]), Ok(ControlRecord::Unknown { type_id: 9 }));
        let commit = read_control(&[0, 0, 0, 1], &[0, 0, 0, 0, 0, 5]);
        assert_eq!(commit, Ok(ControlRecord::Commit { coordinator_epoch: 5 }));
    }
}
