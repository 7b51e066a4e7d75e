//! Whether a log is one unbroken stretch: a complete snapshot, or offset 0, and the records that
//! follow it without a gap. Nothing else shows what the cluster was like.

use crate::base::ids::Offset;
use crate::base::problem::{Code, Defect, Severity};
use crate::log::batch::table::BatchTable;
use crate::log::{Batch, BatchEntry, Log};
use std::fmt;

/// Why the state of a log is not one that the cluster had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Break {
    /// These offsets, both inclusive, are in none of the loose files, and later ones are.
    LeftOut(Offset, Offset),
    /// These offsets, both inclusive, are missing or damaged, and later ones are not.
    Lost(Offset, Offset),
    /// The state ends at this offset. Other files have later records, but nothing to apply them to.
    DetachedAfter(Offset),
    /// The snapshot that the state begins with is incomplete.
    DamagedSnapshot,
    /// All batches are there, but some of their records could not be decoded.
    UndecodedRecords,
    /// The files come from an archive that was cut short or changed, so any of them may be missing.
    DamagedArchive,
}

/// A clause that can follow "because".
impl fmt::Display for Break {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::LeftOut(first, last) if first == last => write!(f, "offset {first} is missing"),
            Self::Lost(first, last) if first == last => {
                write!(f, "offset {first} is missing or damaged")
            }
            Self::LeftOut(first, last) => write!(f, "offsets {first}-{last} are missing"),
            Self::Lost(first, last) => write!(f, "offsets {first}-{last} are missing or damaged"),
            Self::DetachedAfter(last) => {
                write!(f, "the records after offset {last} are separate from the rest of their log")
            }
            Self::DamagedSnapshot => f.write_str("the snapshot is incomplete"),
            Self::UndecodedRecords => f.write_str("some records could not be decoded"),
            Self::DamagedArchive => f.write_str("the archive is damaged"),
        }
    }
}

impl Log {
    /// What breaks the stretch that its state is built from, up to the cutoff. A log that merely
    /// ends early is unbroken: its state is old, but the cluster once had it.
    pub(crate) fn find_break(&self) -> Option<Break> {
        if self.archive_damage().is_some() {
            return Some(Break::DamagedArchive);
        }
        if self.has_incomplete_snapshot() {
            return Some(Break::DamagedSnapshot);
        }

        // Every gap has a defect, so an intact log needs no pass over its batches.
        if self.defects.is_empty() {
            return None;
        }
        let (first, last) = self.first_gap()?;
        if self.defects.counts().any(|(code, ..)| code == Code::PartialLog) {
            return Some(Break::LeftOut(first, last));
        }
        Some(Break::Lost(first, last))
    }

    /// The error in the archive that its files come from.
    pub(crate) fn archive_damage(&self) -> Option<&Defect> {
        let mut defects = self.defects.stored().iter();
        defects.find(|it| it.code == Code::BadArchive && it.severity == Severity::Error)
    }

    fn has_incomplete_snapshot(&self) -> bool {
        let Some(file) = self.snapshot().filter(|file| !file.kind.is_bootstrap()) else {
            return false;
        };
        let mut entries = self.batch_table.entries(file.batch_indexes.clone());
        !file.has_footer || entries.any(|entry| !entry.may_be_applied())
    }

    /// The first offsets that are missing between the base of the state and a later record.
    fn first_gap(&self) -> Option<(Offset, Offset)> {
        let mut next = Offset(0);
        if self.snapshot().is_some() {
            next = self.first_applied_offset;
        }

        let batches = self.folded_applicable_batches().map(|batch| {
            // Inferred records lead across a gap to a snapshot.
            let first = if batch.is_inferred() { Offset(0) } else { batch.first_covered_offset() };
            first..batch.header.next_offset()
        });
        // Even an empty segment shows that the log had reached its offset.
        let last_segment = self.segments().last()?.kind.base_offset()?;

        for offsets in batches.chain(std::iter::once(last_segment..last_segment)) {
            if !self.is_within_cutoff(next) {
                break;
            }
            if offsets.start > next {
                return Some((next, offsets.start.plus(-1)));
            }
            next = next.max(offsets.end);
        }
        None
    }

    /// The same log without the records that a gap separates from its snapshot, such as those of an
    /// old segment. They are no part of the state, but would pass for what led up to it. `None` if
    /// there are none.
    pub(crate) fn without_detached_records(&self) -> Option<Self> {
        let snapshot_end = self.snapshot()?.kind.snapshot_end()?;
        if self.defects.is_empty() && self.segments_end()? >= snapshot_end {
            return None;
        }
        let last_detached = self.last_detached_batch(snapshot_end)?;

        let first = self.segment_batch_indexes().start;
        let mut entries = Vec::new();
        let mut index = 0;
        for mut entry in self.batch_table.entries(0..self.batch_count()).copied() {
            if (first..=last_detached.index).contains(&index) {
                entry.flags &= !BatchEntry::APPLICABLE;
            }
            index += entry.batch_count();
            entries.push(entry);
        }

        let mut batch_table = BatchTable::new();
        batch_table.append(entries);
        Some(Self { batch_table, file_versions: Vec::new(), ..self.clone() })
    }

    /// The batch before the last gap below `end`.
    fn last_detached_batch(&self, end: Offset) -> Option<Batch<'_>> {
        let mut start = end;
        for batch in self.folded_applicable_batches().rev() {
            if batch.header.next_offset() < start {
                return Some(batch);
            }
            start = start.min(batch.first_covered_offset());
        }
        None
    }
}
