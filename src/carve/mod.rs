//! What can be saved of bytes of which nothing else is known: the batches in them, the runs that they
//! make, and a segment of chosen ones.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod choose;
mod runs;

pub use crate::log::{Fault, Found, Holds, Suspect};
pub use choose::{Choice, Chosen};

use crate::ids::{Offset, Position};
use crate::log::{Piece, find};

/// All that a search found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Carving {
    /// How many bytes were searched.
    pub size: u64,
    /// The batches, in the order of the bytes; no two share a byte.
    pub batches: Vec<Batch>,
    /// Batches that follow each other. Every batch is in one, and they are in the order of the bytes.
    pub runs: Vec<Run>,
    /// What has the shape of a batch and is cut, or has a wrong CRC; at most [`Carving::SUSPECTS`].
    pub suspects: Vec<Suspect>,
    /// How many of those there are.
    pub suspect_count: u64,
}

/// A batch that was found, and how it relates to the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch {
    /// What it is and where.
    pub found: Found,
    /// The run that it is in, from 0.
    pub run: u32,
    /// The first batch with the very same bytes, when it comes before this one.
    pub same_as: Option<Position>,
    /// Another batch of a metadata log that has one of its offsets and other bytes: one of two
    /// histories.
    pub against: Option<Position>,
}

/// Batches each of which begins where the one before it ends, in the bytes and in the offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// Its batches, as places in [`Carving::batches`].
    pub batches: std::ops::Range<usize>,
    /// What they are part of.
    pub of: Of,
    /// The byte where it begins.
    pub position: Position,
    /// The byte after its last.
    pub end: Position,
    /// The offset of its first record and of its last.
    pub offsets: (Offset, Offset),
    /// How many records its batches announce.
    pub records: u64,
}

/// What a run is part of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Of {
    /// A metadata log.
    Log,
    /// A snapshot, from its header or up to its footer: its offsets count inside the file.
    Checkpoint,
    /// Another topic.
    Other,
    /// Its records do not tell.
    Unknown,
}

/// A part of the searched bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Region<'a> {
    /// A run, by its place in [`Carving::runs`].
    Run(usize, &'a Run),
    /// Bytes that are no whole batch.
    Gap {
        /// Where they begin.
        position: Position,
        bytes: u64,
    },
    /// The shape of a batch, in the gap before it in this order.
    Suspect(&'a Suspect),
}

/// Searches bytes for batches of magic 2. `watch` hears now and then how many are searched.
///
/// Time and memory are linear in the bytes, whatever they are: the CRC of a candidate takes the same
/// time whatever length it claims.
pub fn carve(bytes: &[u8], watch: &mut dyn FnMut(u64)) -> Carving {
    let mut carving = Carving { size: bytes.len() as u64, ..Carving::default() };
    find(bytes, watch, |piece| match piece {
        Piece::Batch(found) => carving.batches.push(Batch { found, run: 0, same_as: None, against: None }),
        Piece::Suspect(suspect) => {
            carving.suspect_count = carving.suspect_count.saturating_add(1);
            if carving.suspects.len() < Carving::SUSPECTS {
                carving.suspects.push(suspect);
            }
        }
    });
    carving.runs = runs::join(&mut carving.batches);
    runs::compare(&mut carving.batches, &carving.runs, bytes);
    carving
}

impl Carving {
    /// How many suspects are kept.
    pub const SUSPECTS: usize = 1000;

    /// The batches of a run.
    pub fn batches_of(&self, run: &Run) -> &[Batch] {
        self.batches.get(run.batches.clone()).unwrap_or_default()
    }

    /// Runs and what is between them, in the order of the bytes.
    pub fn regions(&self) -> impl Iterator<Item = Region<'_>> {
        let mut suspects = self.suspects.iter().peekable();
        let mut at = 0u64;
        let ends = self.runs.iter().map(Some).chain([None]).enumerate();
        ends.flat_map(move |(n, run)| {
            let begin = run.map_or(self.size, |run| run.position.0);
            let mut regions = Vec::new();
            if begin > at {
                regions.push(Region::Gap { position: Position(at), bytes: begin.saturating_sub(at) });
            }
            while let Some(suspect) = suspects.next_if(|s| s.position.0 < begin) {
                regions.push(Region::Suspect(suspect));
            }
            if let Some(run) = run {
                at = run.end.0;
                regions.push(Region::Run(n, run));
            }
            regions
        })
    }

    /// The offsets of metadata logs that were found, as the fewest spans.
    pub fn offsets(&self) -> Vec<(Offset, Offset)> {
        let logs = self.runs.iter().filter(|run| run.of == Of::Log);
        let mut spans: Vec<_> = logs.map(|run| run.offsets).collect();
        spans.sort();
        let mut joined: Vec<(Offset, Offset)> = Vec::new();
        for (first, last) in spans {
            match joined.last_mut() {
                Some(before) if first <= before.1.plus(1) => before.1 = before.1.max(last),
                _ => joined.push((first, last)),
            }
        }
        joined
    }
}
