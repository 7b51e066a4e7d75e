//! The offsets at which the state can be reconstructed: from offset 0 or a snapshot, for as long as
//! the log is contiguous.

use super::file_selection::snapshot_probe::{ends_with_footer, read_last_contained_time};
use super::{BridgedGap, FileKind, Log};
use crate::base::ids::{Offset, Timestamp};
use crate::base::sort::sort_by_key;

/// An inclusive range of offsets at which the state is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetRange {
    /// -1 means the state that `format` wrote.
    pub first: Offset,
    /// The append time of `first`, if known.
    pub first_time: Option<Timestamp>,
    /// The last offset of the range.
    pub last: Offset,
    /// The append time of `last`, if known.
    pub last_time: Option<Timestamp>,
}

impl Log {
    /// Returns the sorted, disjoint ranges that are valid for
    /// [`LogOptions::at`](super::LogOptions::at). Reads the first and last bytes of unused
    /// snapshots.
    pub fn available_offsets(&self) -> Vec<OffsetRange> {
        // Loose segments give a partial state even without a snapshot. The records before the
        // snapshot of a joined log give none until they are rewound.
        let has_joined_snapshot = self.is_joined() && self.snapshot().is_some();
        self.find_offsets(self.dir.is_none() && !has_joined_snapshot)
    }

    /// Like [`Self::available_offsets`], but only where the state is complete.
    pub(crate) fn complete_offsets(&self) -> Vec<OffsetRange> {
        self.find_offsets(false)
    }

    fn find_offsets(&self, accepts_partial_state: bool) -> Vec<OffsetRange> {
        let ranges = self.contiguous_ranges();
        let mut all: Vec<OffsetRange> = Vec::new();
        // A log that starts at offset 0 needs no snapshot.
        if let Some(first) = ranges.first()
            && (first.first == Offset(0) || accepts_partial_state)
        {
            all.push(*first);
        }
        for (end, time) in self.read_snapshot_ends_and_times() {
            let point = OffsetRange {
                first: end.plus(-1),
                first_time: time,
                last: end.plus(-1),
                last_time: time,
            };
            let log = ranges.iter().find(|range| (range.first..=range.last).contains(&end));
            all.push(log.map_or(point, |log| OffsetRange {
                last: log.last,
                last_time: log.last_time,
                ..point
            }));
        }
        merge_ranges(all)
    }

    /// Like [`Self::available_offsets`], with those of the older copies in its series.
    pub(crate) fn available_offsets_in_series(&self) -> Vec<OffsetRange> {
        let mut all = self.available_offsets();
        if let Some(series) = self.options.usable_series() {
            all.extend(series.available_offsets(&self.path));
        }
        merge_ranges(all)
    }

    /// The runs of records in the segments, in log order and regardless of the cutoff.
    pub(crate) fn contiguous_ranges(&self) -> Vec<OffsetRange> {
        let mut ranges: Vec<OffsetRange> = Vec::new();
        // A block has no gap, so its last batch continues its first.
        let blocks = self.shared_blocks().into_iter().map(|block| block.batch_indexes);
        let inner = blocks.map(|indexes| indexes.start + 1..indexes.end - 1);
        let inner = Vec::from_iter(inner.filter(|indexes| !indexes.is_empty()));
        let batches = self.folded_batches_except(self.segment_batch_indexes(), inner.clone());
        for batch in batches.filter(|batch| batch.may_be_applied()) {
            let ends_block = inner.binary_search_by_key(&batch.index, |it| it.end).is_ok();
            let first = batch.first_covered_offset().min(batch.header.base_offset);
            let last = batch.header.last_offset();
            let time = Some(batch.header.max_timestamp);
            match ranges.last_mut() {
                Some(range) if ends_block || range.last.plus(1) >= first => {
                    range.last = last;
                    range.last_time = time;
                }
                _ => ranges.push(OffsetRange { first, first_time: time, last, last_time: time }),
            }
        }
        ranges
    }

    /// Returns the end offset and header time of the snapshot in use and of the directory's other
    /// complete snapshots, unordered. Reads only the first and last bytes of the others.
    pub(crate) fn read_snapshot_ends_and_times(&self) -> Vec<(Offset, Option<Timestamp>)> {
        let has_log = self.segments().iter().any(|file| !file.batch_indexes.is_empty());
        let used = self
            .snapshot()
            .and_then(|file| Some((file.kind.snapshot_end()?, file.last_contained_time)));
        let others = self.ignored_files().iter().filter_map(|file| {
            let kind = FileKind::from_finished_snapshot_path(&file.path)?;
            // The 0-0 snapshot counts only while the log is empty, and `bootstrap.checkpoint` never
            // does.
            if kind == FileKind::Bootstrap || (kind.is_bootstrap() && has_log) {
                return None;
            }
            let end = kind.snapshot_end()?;
            ends_with_footer(&self.storage, &file.path)
                .ok()?
                .then(|| (end, read_last_contained_time(&self.storage, &file.path)))
        });
        let bridged = self.bridged_gaps().iter().map(|gap| self.snapshot_after(gap));
        used.into_iter().chain(others).chain(bridged).collect()
    }

    /// The end offset and the time of the first snapshot after a gap.
    fn snapshot_after(&self, gap: &BridgedGap) -> (Offset, Option<Timestamp>) {
        let Some(rewind) = self.resumed_log_at(gap.last_offset).and_then(Self::rewind) else {
            return (gap.last_offset.plus(1), Some(gap.to));
        };
        let last_batch = self.trusted_batch_at(rewind.snapshot_end.plus(-1));
        (rewind.snapshot_end, last_batch.map(|batch| batch.header.max_timestamp))
    }
}

fn merge_ranges(mut all: Vec<OffsetRange>) -> Vec<OffsetRange> {
    sort_by_key(&mut all, |range| (range.first, std::cmp::Reverse(range.last)));
    let mut merged: Vec<OffsetRange> = Vec::new();
    for range in all {
        match merged.last_mut() {
            Some(last) if range.first <= last.last.plus(1) => {
                if range.last > last.last {
                    last.last = range.last;
                    last.last_time = range.last_time;
                }
            }
            _ => merged.push(range),
        }
    }
    merged
}
