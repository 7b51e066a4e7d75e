//! The records that no known state leads up to: those before the snapshot that a replay starts
//! from, and those after a missing segment.

use super::load_files;
use super::loader::LogLoader;
use crate::base::ids::Offset;
use crate::log::{BaseSnapshot, Batch, DirListing, Log, LogFile, LogOptions};
use std::ops::Range;

/// Each run is opened again, and an archive can hold many tiny segments.
const MAX_RUNS: usize = 100;

impl Log {
    /// Opens each unbroken run of segments that has such records, as if it had been given by
    /// itself. Each comes with the offsets of those records. The runs are in log order.
    pub(crate) fn open_unreached_runs(&self) -> Vec<(Self, Range<Offset>)> {
        // Kafka drops a log that is behind the epoch of its snapshot, and its later records with
        // it.
        let snapshot_end = self.snapshot().and_then(|file| file.kind.snapshot_end());
        let replay_start = snapshot_end.unwrap_or(self.first_applied_offset);

        // The files of a joined log are pieces of other ones.
        let source = self.join_index.as_ref().map_or(Some(self), |it| it.earliest_copy.as_deref());
        let Some(source) = source else { return Vec::new() };
        let is_unbroken =
            |file: &LogFile, next: &LogFile| source.end_of_segment(file) >= next.kind.base_offset();

        let mut runs = Vec::new();
        for run in source.segments().chunk_by(is_unbroken).take(MAX_RUNS) {
            let Some(start) = run.first().and_then(|file| file.kind.base_offset()) else {
                continue;
            };
            let Some(end) = run.iter().filter_map(|file| source.end_of_segment(file)).max() else {
                continue;
            };

            let is_after_gap = start > replay_start && self.join_index.is_none();
            let offsets = start..if is_after_gap { end } else { replay_start };
            if !offsets.is_empty()
                && self.is_within_cutoff(start)
                && let Some(log) = source.open_segments(run)
            {
                runs.push((log.with_cutoff(self.cutoff), offsets));
            }
        }
        runs
    }

    /// The offset after the last batch of a segment that may be applied.
    fn end_of_segment(&self, file: &LogFile) -> Option<Offset> {
        let last = self.file_batches(file).rfind(Batch::may_be_applied)?;
        Some(last.header.next_offset())
    }

    /// `None` if a running node has deleted one of them.
    fn open_segments(&self, segments: &[LogFile]) -> Option<Self> {
        let mut listing = DirListing::default();
        for file in segments {
            listing.segments.push((file.kind.base_offset()?, file.path.to_path_buf()));
        }

        let base = BaseSnapshot::Newest;
        let mut options = LogOptions { at: None, base, follow: false, ..self.options.clone() };
        options.internal.series = None;
        load_files(LogLoader::new(&self.storage, &self.path, None, &options), &mut listing).ok()
    }
}
