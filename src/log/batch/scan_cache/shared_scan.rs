//! Scans a file with the help of the known ranges. The entries are those of a plain scan.

use super::{MIN_FILE_SIZE, References, ScanCache, SharedRange};
use crate::base::ids::Position;
use crate::log::batch::decompression_limits::{DecompressionLimits, ImageCost};
use crate::log::batch::entry::{BatchEntry, slice_or_empty};
use crate::log::batch::idle::{IDLE_BATCH_SIZE, MAX_RUN_BATCHES, count_idle_batches};
use crate::log::batch::scan::ScannedFile;
use crate::source::{BufferId, SourceBuffers};
use std::path::Path;
use std::sync::Arc;

/// After a difference, this much is decoded before the known ranges are tried again.
const DECODING_STEP_BYTES: u64 = 64 << 10;

/// Only a heavily damaged file has more. The rest of it is not remembered.
const MAX_RANGES: usize = 256;

impl ScanCache {
    /// Scans a buffer, of which these ranges are `known` from an earlier scan of the same file.
    pub(crate) fn scan(
        &self,
        source: &Arc<SourceBuffers>,
        buffer: BufferId,
        path: &Path,
        limits: &mut DecompressionLimits,
        known: &[SharedRange],
    ) -> ScannedFile {
        let mut scan = SharedScan {
            file: ScannedFile::new(source, buffer, path, Position(0)),
            bytes: source.bytes(buffer),
            limits,
            image: ImageCost::default(),
            taken: Vec::new(),
        };
        if known.iter().all(|range| scan.take_known(range)) {
            scan.compare_rest(self);
        }
        scan.finish()
    }
}

/// A method that returns a `bool` says whether the scan can go on.
struct SharedScan<'a> {
    file: ScannedFile,
    bytes: &'a [u8],
    limits: &'a mut DecompressionLimits,
    image: ImageCost<'a>,
    /// The ranges that were not decoded, in order.
    taken: Vec<SharedRange>,
}

impl SharedScan<'_> {
    fn take_known(&mut self, range: &SharedRange) -> bool {
        let start = range.positions().start;
        self.decode_until(start) && (self.file.tail_start.0 != start || self.take(range.clone()))
    }

    fn compare_rest(&mut self, cache: &ScanCache) {
        let mut references = References(Vec::new());
        if self.file.size >= MIN_FILE_SIZE && self.file.tail_start.0 < self.file.size {
            references = cache.references();
        }

        while !references.0.is_empty() && self.taken.len() < MAX_RANGES {
            let position = self.file.tail_start;
            let rest = slice_or_empty(self.bytes, position.0, self.file.size);
            let can_go_on = match references.find_equal_range(rest) {
                Some(range) => self.take(range.moved_to(position)),
                None => self.decode_until(position.0.saturating_add(DECODING_STEP_BYTES)),
            };
            if !can_go_on {
                return;
            }
        }
        self.decode_until(u64::MAX);
    }

    fn decode_until(&mut self, end: u64) -> bool {
        let seam = self.file.entries.len();
        let can_go_on = self.file.scan_until(end, self.bytes, self.limits, &mut self.image, None);
        self.join_idle_batches(seam);
        can_go_on
    }

    fn take(&mut self, range: SharedRange) -> bool {
        let Self { file, bytes, limits, image, .. } = self;
        let bytes = *bytes;
        let buffer = file.buffer;
        let seam = file.entries.len();
        for entry in range.entries(buffer) {
            // Each log has an image of its own, so the memory for it is charged again.
            let cost = || {
                let end = entry.batch(0).end_position();
                image.count_and_bytes(slice_or_empty(bytes, entry.position.0, end.0), buffer)
            };
            if !limits.try_charge_uncompressed_batch(cost) {
                file.is_over_budget = true;
                return false;
            }
            file.entries.push(entry);
        }

        file.tail_start = Position(range.positions().end);
        self.taken.push(range);
        self.join_idle_batches(seam);
        true
    }

    /// The entries from index `seam` on were added in one step, which may have begun or ended among
    /// idle batches.
    fn join_idle_batches(&mut self, seam: usize) {
        let entries = &mut self.file.entries;
        if seam > 0 || entries.first().is_some_and(|first| first.is_idle_run) {
            let mut added = entries.split_off(seam).into_iter();
            for (nth, entry) in added.by_ref().enumerate() {
                entries.push(entry);
                if !regroup_last(entries, self.bytes) && nth > 0 {
                    break;
                }
            }
            entries.extend(added);
        }
        regroup_last(entries, self.bytes);
    }

    /// Makes ranges of what was decoded.
    fn finish(self) -> ScannedFile {
        let Self { mut file, bytes, taken, .. } = self;
        file.describe_content();
        if file.size < MIN_FILE_SIZE {
            return file;
        }

        let mut ranges = Vec::new();
        let mut start = 0;
        for range in taken {
            ranges.extend(SharedRange::find_all(
                &file.entries,
                start..range.positions().start,
                bytes,
            ));
            start = range.positions().end;
            ranges.push(range);
        }
        ranges.extend(SharedRange::find_all(&file.entries, start..file.tail_start.0, bytes));
        ranges.truncate(MAX_RANGES);
        file.shared_ranges = ranges.into();
        file
    }
}

/// Gives the idle batches at the end the entries of a plain scan: the first, a run, and the last.
/// Returns whether the last entry has continued the one before it.
fn regroup_last(entries: &mut Vec<BatchEntry>, bytes: &[u8]) -> bool {
    let Some(mut first) = entries.pop() else { return false };
    let last_count = first.batch_count();
    let mut count = last_count;
    while let Some(earlier) = entries.pop_if(|earlier| {
        count.saturating_add(earlier.batch_count()) <= MAX_RUN_BATCHES
            && is_continued_by_idle_batch(earlier, bytes)
    }) {
        count = count.saturating_add(earlier.batch_count());
        first = earlier;
    }

    let first = first.batch(0);
    entries.push(first);
    if let Some(inner_count) = count.checked_sub(2) {
        if inner_count > 0 {
            entries.push(first.following_idle_run(inner_count));
        }
        entries.push(first.following_idle_run(count.saturating_sub(1)).batch(inner_count));
    }
    count > last_count
}

fn is_continued_by_idle_batch(entry: &BatchEntry, bytes: &[u8]) -> bool {
    let last = entry.batch(entry.batch_count().saturating_sub(1));
    let end = last.end_position().0.saturating_add(IDLE_BATCH_SIZE as u64);
    count_idle_batches(slice_or_empty(bytes, last.position.0, end)) == 2
}
