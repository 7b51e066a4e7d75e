//! Batches found in bytes of which nothing else is known: a dump of a disk, a damaged file.

use super::batch::{BatchHeader, Codec, HEADER};
use super::codec::inflate_head;
use super::kind::speaks;
use super::record::{Frame, Records};
use super::resync::{Candidate, State, candidates};
use super::scan::control_type;
use crate::ids::{Epoch, Offset, Position, Timestamp};
use crate::source::{BufferId, Source};

/// A batch of which all bytes are there and the CRC is right.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Found {
    /// The byte where it begins.
    pub position: Position,
    /// Its bytes.
    pub length: u32,
    /// Offset of its first record. No CRC covers it, nor the epoch.
    pub base_offset: Offset,
    /// Offset of its last record.
    pub last_offset: Offset,
    /// Its leader epoch.
    pub epoch: Epoch,
    /// How many records its header announces.
    pub records: u32,
    /// The greatest time of its records.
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
    /// The byte after its last.
    pub fn end(&self) -> Position {
        Position(self.position.0.saturating_add(u64::from(self.length)))
    }

    /// The offset that the next batch of the same log has.
    pub fn next_offset(&self) -> Offset {
        self.last_offset.plus(1)
    }
}

/// What the records of a found batch are, as its first ones show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holds {
    /// Metadata records: values in their frame, without keys, of no producer.
    Metadata,
    /// Control records that only a Raft log has: their type, 2 to 6.
    Raft(i16),
    /// The data of another topic, or the end of a producer's transaction.
    Other,
    /// It has no records, or they cannot be read.
    Unknown,
}

/// The shape of a batch without the CRC that would vouch for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suspect {
    /// The byte where it begins.
    pub position: Position,
    /// The bytes that it announces.
    pub length: u32,
    /// Offsets of its first and last record, as its header has them.
    pub offsets: (Offset, Offset),
    /// Its leader epoch, as its header has it.
    pub epoch: Epoch,
    /// How many records its header announces.
    pub records: u32,
    /// The greatest time of its records, as its header has it.
    pub time: Timestamp,
    /// How its records are compressed.
    pub codec: Codec,
    /// Whether its records are control records.
    pub control: bool,
    /// What is wrong with it.
    pub fault: Fault,
}

/// What is wrong with the shape of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The CRC of its bytes is not the one that it has.
    Crc {
        /// As it is in the header.
        stored: u32,
        /// That of the bytes.
        computed: u32,
    },
    /// The bytes end before it does.
    Cut { missing: u64 },
}

/// What a search comes across.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Piece {
    Batch(Found),
    Suspect(Suspect),
}

/// Finds all batches of magic 2, in the order of the bytes. What has the shape of one and no right CRC
/// comes too when it is hardly anything else. Time and memory are linear in the bytes, see
/// [`candidates`].
pub(crate) fn find(bytes: &[u8], watch: &mut dyn FnMut(u64), mut each: impl FnMut(Piece)) {
    // Record handles lead into some source; here they are not used.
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

/// Looks at the first records. A batch that is not compressed is read once at most; of a compressed
/// one little more is decompressed than its own bytes.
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
