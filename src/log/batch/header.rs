//! The header of a record batch (magic 2). Messages of magic 0 and 1 never occur in metadata logs,
//! so only enough of them is parsed to report them.

use crate::base::bytes::{Cursor, CursorError, crc32c};
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::base::text::named;
use std::fmt;

/// Bytes not counted by the size field: the base offset and the size itself.
pub(crate) const LOG_OVERHEAD: usize = 12;
/// Position of the magic byte, in every format version.
pub(crate) const MAGIC_POSITION: usize = 16;
/// Bytes of a header of magic 2; the records follow.
pub(crate) const HEADER_SIZE: usize = 61;
/// The first byte that the CRC of magic 2 covers.
pub(crate) const CRC_START: usize = 21;
/// The minimum value of the size field for any magic.
pub(crate) const MIN_SIZE_FIELD: i32 = 14;
/// The minimum value of the size field for magic 2.
pub(crate) const MIN_SIZE_FIELD_V2: i32 = 49;
/// Minimum record size: one byte each for the length, five fields and the header count.
pub(crate) const MIN_RECORD_SIZE: u64 = 7;

/// The attribute of a batch that belongs to a producer's transaction.
pub(super) const TRANSACTIONAL_FLAG: i16 = 0x10;

/// The attribute of a batch whose records were changed for a masked bundle. Kafka uses only the
/// lower byte.
pub(crate) const MASKED_SECRETS_FLAG: i16 = 0x4000;

/// How the records of a batch are compressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Codec {
    /// Uncompressed, as written by Raft leaders and snapshot writers.
    None,
    /// RFC 1952.
    Gzip,
    /// Snappy blocks in xerial's stream framing.
    Snappy,
    /// LZ4 frames.
    Lz4,
    /// Zstandard frames.
    Zstd,
    /// A number that Kafka does not know: 5 to 7.
    Unknown(u8),
}

impl Codec {
    /// The codec in the low three bits of the attributes.
    pub fn from_attributes(attributes: i16) -> Self {
        match attributes & 7 {
            0 => Self::None,
            1 => Self::Gzip,
            2 => Self::Snappy,
            3 => Self::Lz4,
            4 => Self::Zstd,
            other => Self::Unknown(other as u8),
        }
    }
}

/// Kafka's lower-case name.
impl fmt::Display for Codec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.pad("none"),
            Self::Gzip => f.pad("gzip"),
            Self::Snappy => f.pad("snappy"),
            Self::Lz4 => f.pad("lz4"),
            Self::Zstd => f.pad("zstd"),
            Self::Unknown(id) => write!(f, "unknown({id})"),
        }
    }
}

named! {
    /// What the timestamps of a batch mean.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub(crate) enum TimestampType {
        /// Each record has its own.
        CreateTime = "CreateTime",
        /// Every record has the batch's max timestamp.
        LogAppendTime = "LogAppendTime",
    }
}

/// The on-disk batch header. Magic 0 and 1 provide only some of the fields.
// Kafka: DefaultRecordBatch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchHeader {
    /// Offset of the first record. Not covered by the CRC.
    pub base_offset: Offset,
    /// Bytes on disk, offset and size field included. Not covered by the CRC.
    pub length: u32,
    /// `partitionLeaderEpoch`. Not covered by the CRC.
    pub epoch: Epoch,
    /// Layout of the batch; 2 is the one that metadata logs have. Not covered by the CRC.
    pub magic: i8,
    /// The stored CRC: CRC-32C for magic 2, CRC-32 for older ones.
    pub crc: u32,
    /// Codec, timestamp type, and the flags.
    pub attributes: i16,
    /// Offset of the last record, less the base offset.
    pub last_offset_delta: i32,
    /// The base for the records' timestamp deltas, or the delete horizon.
    pub base_timestamp: Timestamp,
    /// The latest record timestamp; in metadata logs, the append time.
    pub max_timestamp: Timestamp,
    /// -1 in metadata logs.
    pub producer_id: i64,
    /// -1 in metadata logs.
    pub producer_epoch: i16,
    /// -1 in metadata logs.
    pub base_sequence: i32,
    /// The record count declared in the header.
    pub record_count: i32,
}

impl BatchHeader {
    /// Parses the first 61 bytes, regardless of magic. `length` is the size field plus 12, and is
    /// not checked against the slice.
    ///
    /// # Errors
    /// When there are fewer than 61 bytes.
    #[doc(hidden)]
    pub fn parse(bytes: &[u8]) -> Result<Self, CursorError> {
        let Some(header) = bytes.first_chunk::<HEADER_SIZE>() else {
            return Err(Cursor::new(bytes).unexpected_end(HEADER_SIZE as u64));
        };
        // Every visit of a batch comes here, and in a debug build a cursor takes four times as
        // long.
        macro_rules! read {
            ($number:ty: $($position:literal)+) => {
                <$number>::from_be_bytes([$(header[$position]),+])
            };
        }
        Ok(Self {
            base_offset: Offset(read!(i64: 0 1 2 3 4 5 6 7)),
            length: total_length(read!(i32: 8 9 10 11)),
            epoch: Epoch(read!(i32: 12 13 14 15)),
            magic: read!(i8: 16),
            crc: read!(u32: 17 18 19 20),
            attributes: read!(i16: 21 22),
            last_offset_delta: read!(i32: 23 24 25 26),
            base_timestamp: Timestamp(read!(i64: 27 28 29 30 31 32 33 34)),
            max_timestamp: Timestamp(read!(i64: 35 36 37 38 39 40 41 42)),
            producer_id: read!(i64: 43 44 45 46 47 48 49 50),
            producer_epoch: read!(i16: 51 52),
            base_sequence: read!(i32: 53 54 55 56),
            record_count: read!(i32: 57 58 59 60),
        })
    }

    /// Like [`Self::parse`], but also for a message of magic 0 or 1. Fields that such a message
    /// lacks default as in Kafka's dump tool: one record, no producer, no epoch.
    // Kafka: LegacyRecord.
    pub(crate) fn parse_any_magic(bytes: &[u8]) -> Result<Self, CursorError> {
        if bytes.get(MAGIC_POSITION).is_none_or(|magic| *magic as i8 >= 2) {
            return Self::parse(bytes);
        }
        let mut cursor = Cursor::new(bytes);
        let base_offset = Offset(cursor.i64()?);
        let size = cursor.i32()?;
        let crc = cursor.u32()?;
        let magic = cursor.i8()?;
        let attributes = cursor.i8()?;
        // If the magic is what is damaged, the CRC of magic 2 is in the place of the time.
        let time = Timestamp(if magic == 1 && crc == compute_legacy_crc(bytes) {
            cursor.i64()?
        } else {
            -1
        });
        Ok(Self {
            base_offset,
            length: total_length(size),
            epoch: Epoch(-1),
            magic,
            crc,
            attributes: attributes.into(),
            last_offset_delta: 0,
            base_timestamp: time,
            max_timestamp: time,
            producer_id: -1,
            producer_epoch: -1,
            base_sequence: -1,
            record_count: 1,
        })
    }

    /// Computes the CRC of this header's batch, as its magic defines it.
    pub(crate) fn compute_crc(&self, batch: &[u8]) -> u32 {
        if self.magic >= 2 {
            crc32c(batch.get(CRC_START..).unwrap_or_default())
        } else {
            compute_legacy_crc(batch)
        }
    }

    /// Offset of the last record.
    pub fn last_offset(&self) -> Offset {
        self.base_offset.plus(i64::from(self.last_offset_delta))
    }

    /// Offset that the next batch should begin with.
    pub(crate) fn next_offset(&self) -> Offset {
        self.last_offset().plus(1)
    }

    /// How the records are compressed.
    pub fn codec(&self) -> Codec {
        Codec::from_attributes(self.attributes)
    }

    /// Whether all records of the batch are control records.
    pub fn is_control(&self) -> bool {
        self.magic >= 2 && self.attributes & 0x20 != 0
    }

    /// Whether some of its bytes were replaced for a masked bundle.
    pub(crate) fn has_masked_secrets(&self) -> bool {
        self.magic == 2 && self.attributes & MASKED_SECRETS_FLAG != 0
    }

    /// Whether it belongs to a producer's transaction; never in metadata logs.
    pub(crate) fn is_transactional(&self) -> bool {
        self.magic >= 2 && self.attributes & TRANSACTIONAL_FLAG != 0
    }

    /// Whether this header's batch aborts a producer's transaction.
    // Kafka: ControlRecordType.ABORT, in the key of the only record.
    pub(crate) fn is_abort_marker(&self, batch: &[u8]) -> bool {
        self.is_control()
            && self.record_count == 1
            && first_key(batch)
                .is_ok_and(|key| crate::record::control_type(key).is_ok_and(|it| it == 0))
    }

    /// What its timestamps mean.
    pub(crate) fn timestamp_type(&self) -> TimestampType {
        if self.attributes & 8 == 0 {
            TimestampType::CreateTime
        } else {
            TimestampType::LogAppendTime
        }
    }

    /// The time from which a compaction may drop its tombstones; never set in metadata logs.
    pub(crate) fn delete_horizon(&self) -> Option<Timestamp> {
        (self.magic >= 2 && self.attributes & 0x40 != 0).then_some(self.base_timestamp)
    }

    /// Sequence of the last record, -1 without one. Wraps to 0 after 2^31-1.
    pub(crate) fn last_sequence(&self) -> i32 {
        if self.base_sequence == -1 {
            return -1;
        }
        self.sequence_after(self.last_offset_delta)
    }

    /// Sequence of the record with this offset delta, -1 in a batch without sequences.
    // Kafka: DefaultRecord.readFrom treats any negative base sequence as no sequence.
    pub(crate) fn sequence(&self, offset_delta: i32) -> i32 {
        if self.base_sequence < 0 {
            return -1;
        }
        self.sequence_after(offset_delta)
    }

    // Kafka: DefaultRecordBatch.incrementSequence.
    fn sequence_after(&self, delta: i32) -> i32 {
        self.base_sequence.checked_add(delta).unwrap_or_else(|| {
            delta.wrapping_sub(i32::MAX.wrapping_sub(self.base_sequence)).wrapping_sub(1)
        })
    }
}

fn compute_legacy_crc(message: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(message.get(MAGIC_POSITION..).unwrap_or_default());
    crc.sum()
}

/// Bytes on disk of a batch with this size field; 12 when the field is negative.
pub(crate) fn total_length(size: i32) -> u32 {
    u32::try_from(size).unwrap_or(0).saturating_add(LOG_OVERHEAD as u32)
}

/// The key of the first record in a batch that is not compressed.
fn first_key(batch: &[u8]) -> Result<&[u8], CursorError> {
    let mut cursor = Cursor::new(batch);
    cursor.take(HEADER_SIZE)?;
    let _length = cursor.varint()?;
    let _attributes = cursor.i8()?;
    let _timestamp_delta = cursor.varlong()?;
    let _offset_delta = cursor.varint()?;
    let key_length = cursor.varint()?;
    cursor.take(usize::try_from(key_length).unwrap_or(0))
}

/// Parses the base offset, size and magic, which every format has at the same positions.
pub(crate) fn parse_offset_size_magic(bytes: &[u8]) -> Option<(Offset, i32, i8)> {
    let mut cursor = Cursor::new(bytes);
    Some((Offset(cursor.i64().ok()?), cursor.i32().ok()?, *bytes.get(MAGIC_POSITION)? as i8))
}

/// The offsets and the size in bytes that the header at the start of `bytes` declares.
pub(crate) fn offsets_and_size(bytes: &[u8]) -> Option<(std::ops::Range<i64>, usize)> {
    let header = BatchHeader::parse(bytes).ok()?;
    let size = header.length as usize;
    let offsets = header.base_offset.0..header.next_offset().0;
    (header.magic == 2 && size >= HEADER_SIZE).then_some((offsets, size))
}

/// Whether the bytes are a batch whose stored CRC matches them.
pub(crate) fn has_valid_crc(batch: &[u8]) -> bool {
    BatchHeader::parse_any_magic(batch).is_ok_and(|header| header.crc == header.compute_crc(batch))
}
