//! Finds batches in raw bytes, such as a disk image or a damaged file.

use super::batch::{BatchHeader, Codec, HEADER};
use super::codec::inflate_head;
use super::kind::speaks;
use super::record::{Frame, Records};
use super::resync::{Candidate, State, candidates};
use super::scan::control_type;
use crate::ids::{Epoch, Offset, Position, Timestamp};
use crate::source::{BufferId, Source};

/// A complete batch with a valid CRC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Found {
    pub position: Position,
    /// Size in bytes.
    pub length: u32,
    /// Offset of its first record. Like the epoch, it is not covered by the CRC.
    pub base_offset: Offset,
    /// Offset of its last record.
    pub last_offset: Offset,
    pub epoch: Epoch,
    /// The record count declared in the header.
    pub records: u32,
    /// The max timestamp in its header.
    pub time: Timestamp,
    pub crc: u32,
    /// How its records are compressed.
    pub codec: Codec,
    /// Whether its records are control records.
    pub control: bool,
    /// What its records are.
    pub holds: Holds,
}

impl Found {
    /// The end position (exclusive).
    pub fn end(&self) -> Position {
        Position(self.position.0.saturating_add(u64::from(self.length)))
    }

    /// The offset that the next batch of the same log has.
    pub fn next_offset(&self) -> Offset {
        self.last_offset.plus(1)
    }
}

/// The kind of records in a batch, judged by the first few.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holds {
    /// Metadata records: framed values with no key and no producer id.
    Metadata,
    /// Control records that only a Raft log has: their type, 2 to 6.
    Raft(i16),
    /// The data of another topic, or the end of a producer's transaction.
    Other,
    /// It has no records, or they cannot be read.
    Unknown,
}

/// An apparent batch that is truncated or fails its CRC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suspect {
    pub position: Position,
    /// Its declared size in bytes.
    pub length: u32,
    /// Its first and last offset, according to the header.
    pub offsets: (Offset, Offset),
    /// Its leader epoch, according to the header.
    pub epoch: Epoch,
    /// The record count declared in the header.
    pub records: u32,
    /// The max timestamp in its header.
    pub time: Timestamp,
    /// How its records are compressed.
    pub codec: Codec,
    /// Whether its records are control records.
    pub control: bool,
    pub fault: Fault,
}

/// Why an apparent batch is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The CRC does not match.
    Crc { stored: u32, computed: u32 },
    /// The input ends inside the batch.
    Cut { missing: u64 },
}

/// A search result.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Piece {
    Batch(Found),
    Suspect(Suspect),
}

/// Finds all batches of magic 2 in position order, including convincing candidates without a valid CRC. Time and memory
/// are linear in the input; see [`candidates`].
pub(crate) fn find(bytes: &[u8], watch: &mut dyn FnMut(u64), mut each: impl FnMut(Piece)) {
    // Record handles need a buffer id, but are not used here.
    let nowhere = Source::new().add(Vec::new(), None);
    candidates(bytes, 0, watch, |candidate| match candidate.state {
        State::Whole => each(Piece::Batch(found(&candidate, nowhere))),
        State::Wrong(computed) if candidate.is_convincing() => {
            let stored = candidate.header.crc;
            each(suspect(&candidate, Fault::Crc { stored, computed }));
        }
        State::Cut if candidate.is_convincing() => {
            let there = candidate.bytes.len() as u64;
            let missing = u64::from(candidate.header.length).saturating_sub(there);
            each(suspect(&candidate, Fault::Cut { missing }));
        }
        State::Wrong(_) | State::Cut => {}
    });
}

fn found(candidate: &Candidate<'_>, nowhere: BufferId) -> Found {
    let header = &candidate.header;
    Found {
        position: Position(candidate.at as u64),
        length: header.length,
        base_offset: header.base_offset,
        last_offset: header.last_offset(),
        epoch: header.epoch,
        records: u32::try_from(header.count).unwrap_or(0),
        time: header.max_timestamp,
        crc: header.crc,
        codec: header.codec(),
        control: header.is_control(),
        holds: holds(header, candidate.bytes, nowhere),
    }
}

fn suspect(candidate: &Candidate<'_>, fault: Fault) -> Piece {
    let header = &candidate.header;
    Piece::Suspect(Suspect {
        position: Position(candidate.at as u64),
        length: header.length,
        offsets: (header.base_offset, header.last_offset()),
        epoch: header.epoch,
        records: u32::try_from(header.count).unwrap_or(0),
        time: header.max_timestamp,
        codec: header.codec(),
        control: header.is_control(),
        fault,
    })
}

/// Classifies a batch by its first records, reading it at most once and decompressing only a short prefix.
fn holds(header: &BatchHeader, bytes: &[u8], nowhere: BufferId) -> Holds {
    const RECORDS: usize = 64;
    const EXPANDED: u64 = 16 << 10;
    let stored = bytes.get(HEADER as usize..).unwrap_or_default();
    let inflated;
    let records = match header.codec() {
        Codec::None => stored,
        codec => {
            inflated = inflate_head(codec, stored, EXPANDED);
            &inflated
        }
    };
    let frame = Frame::of(header, nowhere);
    let records = Records::new(frame, records, 0, header.count).take(RECORDS);
    let mut first = None;
    let mut all_speak = true;
    for record in records.map_while(Result::ok) {
        first = first.or(Some(record.key().and_then(control_type)));
        all_speak &= speaks(header.is_control(), &record);
    }
    match first {
        None => Holds::Unknown,
        Some(_) if !all_speak || header.producer_id != -1 => Holds::Other,
        Some(Some(kind)) if header.is_control() => Holds::Raft(kind),
        Some(_) => Holds::Metadata,
    }
}
