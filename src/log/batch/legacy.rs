//! Messages of magic 0 and 1. They never occur in metadata logs, so only their headers are parsed, to report them.

use super::header::{BatchHeader, total_length};
use crate::base::bytes::{Cursor, CursorError};
use crate::base::ids::{Epoch, Offset, Timestamp};

/// The first byte that the CRC covers.
const CRC_START: usize = 16;

/// Parses a message of magic 0 or 1 as a batch header: offset (the last one if compressed), length, CRC, attributes and
/// timestamp. Other fields default as in Kafka's dump tool: one record, no producer, no epoch.
///
/// # Errors
/// When the bytes end before the attributes, or before the timestamp for magic 1.
// Kafka: LegacyRecord.
pub(crate) fn parse(bytes: &[u8]) -> Result<BatchHeader, CursorError> {
    let mut cursor = Cursor::new(bytes);
    let base_offset = Offset(cursor.i64()?);
    let length = total_length(cursor.i32()?);
    let crc = cursor.u32()?;
    let magic = cursor.i8()?;
    let attributes = i16::from(cursor.i8()?);
    let time = Timestamp(if magic == 1 { cursor.i64()? } else { -1 });
    Ok(BatchHeader {
        base_offset,
        length,
        epoch: Epoch(-1),
        magic,
        crc,
        attributes,
        last_offset_delta: 0,
        base_timestamp: time,
        max_timestamp: time,
        producer_id: -1,
        producer_epoch: -1,
        base_sequence: -1,
        count: 1,
    })
}

/// CRC-32 (IEEE) of what a message's CRC covers.
pub(crate) fn crc(message: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(message.get(CRC_START..).unwrap_or_default());
    crc.sum()
}
