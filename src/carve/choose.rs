//! Selects the carved batches to write as a segment.

use super::runs::bytes_of;
use super::{Batch, Carving, Of};
use crate::ids::{Epoch, Offset, Position};
use crate::log::Moment;
use std::io::{self, Write};

/// A filter on carved batches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// Batches that end before this offset or time are left out.
    pub from: Option<Moment>,
    /// Batches that begin after this offset or time are left out.
    pub to: Option<Moment>,
    /// The epochs to include; empty means all.
    pub epochs: Vec<Epoch>,
    /// Zero-based indexes of the runs to include, of any kind. Empty means all metadata log runs.
    pub runs: Vec<usize>,
}

/// Batches that can appear in one segment, in the order of their offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chosen {
    /// No two share an offset.
    pub batches: Vec<Batch>,
    /// Batches that match the filter but were dropped because they overlap each other.
    pub conflicting: Vec<Batch>,
    /// Inclusive ranges of offsets missing between the selected batches.
    pub holes: Vec<(Offset, Offset)>,
    /// The number of exact duplicates dropped.
    pub repeated: u64,
}

impl Carving {
    /// Selects batches. Keeps one of each set of identical batches, and drops all that overlap but differ.
    pub fn choose(&self, choice: &Choice) -> Chosen {
        let wanted = |batch: &&Batch| {
            let run = batch.run as usize;
            let found = &batch.found;
            let of_run = if choice.runs.is_empty() {
                self.runs.get(run).is_some_and(|run| run.of == Of::Log)
            } else {
                choice.runs.contains(&run)
            };
            of_run
                && choice.from.is_none_or(|from| match from {
                    Moment::Offset(from) => found.last_offset >= from,
                    Moment::Time(from) => found.time >= from,
                })
                && choice.to.is_none_or(|to| match to {
                    Moment::Offset(to) => found.base_offset <= to,
                    Moment::Time(to) => found.time <= to,
                })
                && (choice.epochs.is_empty() || choice.epochs.contains(&found.epoch))
        };
        let mut all: Vec<Batch> = self.batches.iter().filter(wanted).copied().collect();
        // Duplicates refer to the position of the first occurrence.
        let identity = |batch: &Batch| batch.same_as.unwrap_or(batch.found.position);
        all.sort_by_key(|batch| (batch.found.base_offset, identity(batch), batch.found.position));
        let before = all.len();
        all.dedup_by_key(|batch| identity(batch));
        let mut chosen = Chosen { repeated: before.saturating_sub(all.len()) as u64, ..Chosen::default() };
        let mut last: Option<Offset> = None;
        for batch in all {
            let found = &batch.found;
            let shares = last.is_some_and(|last| found.base_offset <= last);
            last = Some(last.map_or(found.last_offset, |last| last.max(found.last_offset)));
            if !shares {
                chosen.batches.push(batch);
                continue;
            }
            // The selected batches are sorted and disjoint, so any that overlap this one are at the end.
            while let Some(taken) = chosen.batches.pop_if(|taken| taken.found.last_offset >= found.base_offset) {
                chosen.conflicting.push(taken);
            }
            chosen.conflicting.push(batch);
        }
        chosen.conflicting.sort_by_key(|b| b.found.position);
        chosen.holes = holes(&chosen.batches);
        chosen
    }
}

fn holes(batches: &[Batch]) -> Vec<(Offset, Offset)> {
    let pairs = batches.iter().zip(batches.iter().skip(1));
    pairs
        .filter(|(a, b)| a.found.next_offset() < b.found.base_offset)
        .map(|(a, b)| (a.found.next_offset(), b.found.base_offset.plus(-1)))
        .collect()
}

impl Chosen {
    /// The size of the segment in bytes.
    pub fn size(&self) -> u64 {
        let sizes = self.batches.iter().map(|b| u64::from(b.found.length));
        sizes.fold(0, u64::saturating_add)
    }

    /// Writes the segment, copying each batch from the carved input `bytes`.
    ///
    /// # Errors
    /// When writing fails.
    pub fn write(&self, bytes: &[u8], out: &mut dyn Write) -> io::Result<()> {
        for batch in &self.batches {
            out.write_all(bytes_of(&batch.found, bytes))?;
        }
        Ok(())
    }

    /// Where the first of the conflicting batches is.
    pub fn first_conflict(&self) -> Option<Position> {
        self.conflicting.first().map(|batch| batch.found.position)
    }
}
