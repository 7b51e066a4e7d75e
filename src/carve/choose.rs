//! Which of the batches make a segment.

use super::runs::bytes_of;
use super::{Batch, Carving, Of};
use crate::ids::{Epoch, Offset, Position};
use crate::log::Moment;
use std::io::{self, Write};

/// What is wanted of the batches that were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// Batches that end before this offset or time are left out.
    pub from: Option<Moment>,
    /// Batches that begin after this offset or time are left out.
    pub to: Option<Moment>,
    /// The epochs that are taken; all when there is none.
    pub epochs: Vec<Epoch>,
    /// The runs that are taken, from 0, whatever they are part of. When there is none: all runs of
    /// metadata logs.
    pub runs: Vec<usize>,
}

/// Batches that can appear in one segment, in the order of their offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chosen {
    /// No two share an offset.
    pub batches: Vec<Batch>,
    /// What was asked for and shares offsets with another of its kind, so that neither was taken.
    pub conflicting: Vec<Batch>,
    /// Offsets between the taken ones that none has.
    pub holes: Vec<(Offset, Offset)>,
    /// How many batches were left out because the same bytes were taken already.
    pub repeated: u64,
}

impl Carving {
    /// Chooses batches. Of those with the very same bytes one is taken; those that share offsets and
    /// differ are left out, all of them.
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
        // The first of equal ones is the one that the others name.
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
            // The ones before it that it shares offsets with are at the end: no two of the taken
            // ones share any.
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
    /// How many bytes the segment has.
    pub fn size(&self) -> u64 {
        let sizes = self.batches.iter().map(|b| u64::from(b.found.length));
        sizes.fold(0, u64::saturating_add)
    }

    /// Writes the segment: the batches, out of the bytes that they were found in.
    ///
    /// # Errors
    /// Those of the writer.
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
