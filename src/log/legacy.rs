//! Messages of magic 0 and 1. They never occur in metadata logs, and are parsed only for display.

use super::batch::{BatchHeader, total_length};
use crate::bytes::{Cursor, Malformed};
use crate::ids::{Epoch, Offset, Timestamp};

/// The first byte that the CRC covers.
const CRC_FROM: usize = 16;

/// Parses a message of magic 0 or 1 as a batch header: offset (the last one if compressed), length, CRC, attributes and
/// timestamp. Other fields default as in Kafka's dump tool: one record, no producer, no epoch.
///
/// # Errors
/// When the bytes end before the attributes, or before the timestamp for magic 1.
// Kafka: LegacyRecord.
pub fn parse(bytes: &[u8]) -> Result<BatchHeader, Malformed> {
    let mut c = Cursor::new(bytes);
    let base_offset = Offset(c.i64()?);
    let length = total_length(c.i32()?);
    let crc = c.u32()?;
    let magic = c.i8()?;
    let attributes = i16::from(c.i8()?);
    let time = Timestamp(if magic == 1 { c.i64()? } else { -1 });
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

/// What a message of magic 0 or 1 holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Message<'a> {
    pub key: Option<&'a [u8]>,
    /// For a compressed message, this contains the inner messages.
    pub value: Option<&'a [u8]>,
}

impl<'a> Message<'a> {
    /// Parses a message starting at its offset field. Returns `None` if it is truncated.
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let magic = *bytes.get(CRC_FROM)? as i8;
        // After offset, size, CRC, magic and attributes, and the time that magic 1 has.
        let mut c = Cursor::at(bytes, if magic == 1 { 26 } else { 18 });
        let mut part = || match usize::try_from(c.i32().ok()?) {
            Ok(length) => c.take(length).ok().map(Some),
            Err(_) => Some(None),
        };
        let key = part()?;
        let value = part()?;
        Some(Self { key, value })
    }
}

/// CRC-32 (IEEE) of what a message's CRC covers.
pub fn crc(message: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(message.get(CRC_FROM..).unwrap_or_default());
    crc.sum()
}
