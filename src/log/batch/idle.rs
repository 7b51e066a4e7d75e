//! Recognizes the batches that a controller writes when nothing happens.
//!
//! They come twice a second, so a week of them is more than a million. The scan checks each one,
//! and then keeps a single entry for a whole run; see [`BatchEntry`](super::entry::BatchEntry).
// Kafka: QuorumController.registerWriteNoOpRecord (KIP-835).

use crate::base::bytes::crc32c;
use std::array;
use std::sync::LazyLock;

/// The size of an idle batch in bytes: a header and one NoOpRecord.
pub(crate) const IDLE_BATCH_SIZE: usize = 72;
/// The size of that record in bytes, with its frame.
pub(crate) const IDLE_RECORD_SIZE: u64 = 11;
/// A run ends at a pause this long, in milliseconds. No shorter one is reported anywhere.
pub(crate) const MIN_PAUSE_MS: i64 = 10_000;

/// Keeps the size of a run within the 32 bits of an entry.
pub(super) const MAX_RUN_BATCHES: usize = 1 << 24;

/// The size field.
const SIZE: [u8; 4] = [0, 0, 0, 60];
/// No attributes, and a last offset delta of 0.
const ATTRIBUTES_AND_DELTA: [u8; 6] = [0; 6];
#[rustfmt::skip]
const AFTER_TIMESTAMPS: [u8; 29] = [
    // No producer ID, producer epoch or sequence.
    0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
    // One record.
    0, 0, 0, 1,
    // Its length, no attributes or deltas, no key, and the length of its value.
    0x14, 0, 0, 0, 0x01, 0x08,
    // Frame version 1, NoOpRecord version 0, no tagged fields.
    1, 20, 0, 0,
    // No headers.
    0,
];

/// The checksums of idle batches, of which only the time varies. A CRC is linear, so each byte of
/// the time contributes to it independently, and eight lookups replace a pass over 51 bytes.
struct IdleChecksums {
    at_time_zero: u32,
    by_position_and_byte: [[u32; 256]; 8],
}

static CHECKSUMS: LazyLock<IdleChecksums> = LazyLock::new(|| {
    let crc = |time: [u8; 8]| {
        crc32c(&[&ATTRIBUTES_AND_DELTA[..], &time, &time, &AFTER_TIMESTAMPS].concat())
    };
    let at_time_zero = crc([0; 8]);
    let contribution = |position: usize, byte: usize| {
        crc(array::from_fn(|n| if n == position { byte as u8 } else { 0 })) ^ at_time_zero
    };
    let by_position_and_byte =
        array::from_fn(|position| array::from_fn(|byte| contribution(position, byte)));
    IdleChecksums { at_time_zero, by_position_and_byte }
});

impl IdleChecksums {
    #[inline]
    fn at(&self, time: &[u8; 8]) -> u32 {
        let mut crc = self.at_time_zero;
        let mut bytes = u64::from_le_bytes(*time);
        for by_byte in &self.by_position_and_byte {
            crc ^= by_byte.get(usize::from(bytes as u8)).unwrap_or(&0);
            bytes >>= 8;
        }
        crc
    }
}

/// The fields in which idle batches differ.
#[derive(Clone, Copy)]
struct IdleBatch {
    offset: i64,
    epoch: i32,
    time: i64,
}

impl IdleBatch {
    /// `None` unless the bytes are exactly what Kafka writes, with a valid CRC.
    #[inline]
    fn parse(bytes: &[u8; IDLE_BATCH_SIZE]) -> Option<Self> {
        let (offset, rest) = bytes.split_first_chunk::<8>()?;
        let (size, rest) = rest.split_first_chunk::<4>()?;
        let (epoch, rest) = rest.split_first_chunk::<4>()?;
        let (magic, rest) = rest.split_first()?;
        let (crc, rest) = rest.split_first_chunk::<4>()?;
        let (attributes_and_delta, rest) = rest.split_first_chunk::<6>()?;
        let (base_timestamp, rest) = rest.split_first_chunk::<8>()?;
        let (max_timestamp, rest) = rest.split_first_chunk::<8>()?;

        let is_idle = *size == SIZE
            && *magic == 2
            && *attributes_and_delta == ATTRIBUTES_AND_DELTA
            && base_timestamp == max_timestamp
            && *rest == AFTER_TIMESTAMPS;
        if !is_idle || u32::from_be_bytes(*crc) != CHECKSUMS.at(max_timestamp) {
            return None;
        }

        let batch = Self {
            offset: i64::from_be_bytes(*offset),
            epoch: i32::from_be_bytes(*epoch),
            time: i64::from_be_bytes(*max_timestamp),
        };
        (batch.offset >= 0 && batch.time > 0).then_some(batch)
    }

    /// Whether the same leader wrote it right after `previous`, without a pause.
    #[inline]
    fn follows(self, previous: Self) -> bool {
        previous.offset.checked_add(1) == Some(self.offset)
            && self.epoch == previous.epoch
            && (0..MIN_PAUSE_MS).contains(&self.time.saturating_sub(previous.time))
    }
}

/// How many intact idle batches follow each other at the start of `bytes`.
pub(super) fn count_idle_batches(bytes: &[u8]) -> usize {
    let (candidates, _) = bytes.as_chunks::<IDLE_BATCH_SIZE>();
    let mut previous = None;
    let mut count = 0usize;
    for candidate in candidates.iter().take(MAX_RUN_BATCHES) {
        let Some(batch) = IdleBatch::parse(candidate) else { break };
        if previous.is_some_and(|previous| !batch.follows(previous)) {
            break;
        }
        previous = Some(batch);
        count = count.saturating_add(1);
    }
    count
}
