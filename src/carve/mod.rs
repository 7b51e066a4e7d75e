//! Salvages batches from raw bytes, groups them into runs, and builds a segment from a selection of them.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod choose;
mod runs;

pub use crate::log::{Fault, Found, Holds, Suspect};
pub use choose::{Choice, Chosen};

use crate::ids::{Offset, Position};
use crate::log::{Piece, find};

/// The result of [`carve`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Carving {
    /// How many bytes were searched.
    pub size: u64,
    /// Sorted by position; no two share a byte.
    pub batches: Vec<Batch>,
    /// Sorted by position. Every batch belongs to one run.
    pub runs: Vec<Run>,
    /// Apparent batches that are truncated or fail their CRC; at most [`Carving::SUSPECTS`].
    pub suspects: Vec<Suspect>,
    /// The total number of suspects, including those not kept.
    pub suspect_count: u64,
}

/// A batch that was found, and how it relates to the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch {
    pub found: Found,
    /// The zero-based index of its run.
    pub run: u32,
    /// The position of the first identical batch, if this one is a duplicate.
    pub same_as: Option<Position>,
    /// A different metadata log batch with overlapping offsets, which indicates diverged histories.
    pub against: Option<Position>,
}

/// A sequence of batches with adjacent positions and successive offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// Indexes into [`Carving::batches`].
    pub batches: std::ops::Range<usize>,
    /// The kind of file that they came from.
    pub of: Of,
    /// The byte where it begins.
    pub position: Position,
    /// The end position (exclusive).
    pub end: Position,
    /// The offset of its first record and of its last.
    pub offsets: (Offset, Offset),
    /// The number of records that its batches declare.
    pub records: u64,
}

/// The kind of file that a run came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Of {
    /// A metadata log.
    Log,
    /// A snapshot, recognized by its header or footer. Its offsets are local to the file.
    Checkpoint,
    /// Another topic.
    Other,
    /// The records are inconclusive.
    Unknown,
}

/// A part of the searched bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Region<'a> {
    /// A run and its index in [`Carving::runs`].
    Run(usize, &'a Run),
    /// Bytes that contain no intact batch.
    Gap { position: Position, bytes: u64 },
    /// An apparent batch inside the preceding gap.
    Suspect(&'a Suspect),
}

/// Searches for batches of magic 2, periodically calling `watch` with the number of bytes searched.
///
/// Time and memory are linear for any input: the cost of a candidate's CRC does not depend on its declared length.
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

    pub fn batches_of(&self, run: &Run) -> &[Batch] {
        self.batches.get(run.batches.clone()).unwrap_or_default()
    }

    /// The runs and the regions between them, by position.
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

    /// The metadata log offsets found, merged into inclusive ranges.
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
