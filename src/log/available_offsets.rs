//! The offsets at which the state can be reconstructed: from offset 0 or a snapshot, for as long as the log is
//! contiguous.

use super::batch::limits::DecompressionLimits;
use super::batch::scan::{SnapshotMarkers, find_markers, scan};
use super::{BatchHeader, FileKind, Log};
use crate::base::ids::{Offset, Timestamp};
use crate::source::{Files, Source};
use std::path::Path;

/// An inclusive range of offsets at which the state is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetRange {
    /// -1 means the state that `format` wrote.
    pub first: Offset,
    /// The append time of `first`, if known.
    pub first_time: Option<Timestamp>,
    pub last: Offset,
    /// The append time of `last`, if known.
    pub last_time: Option<Timestamp>,
}

/// A contiguous range of the log.
type ContiguousRange = OffsetRange;

impl Log {
    /// Returns the sorted, disjoint ranges that are valid for [`Options::at`](super::Options::at). Reads the first and
    /// last bytes of unused snapshots.
    pub fn available_offsets(&self) -> Vec<OffsetRange> {
        let ranges = self.contiguous_ranges();
        let mut all: Vec<OffsetRange> = Vec::new();
        // A log that starts at offset 0, or a standalone segment, needs no snapshot.
        if let Some(first) = ranges.first()
            && (first.first == Offset(0) || self.dir.is_none())
        {
            all.push(*first);
        }
        for (end, time) in self.snapshot_ends() {
            let point = OffsetRange { first: end.plus(-1), first_time: time, last: end.plus(-1), last_time: time };
            let contiguous = ranges.iter().find(|contiguous| contiguous.first <= end && end <= contiguous.last.plus(1));
            all.push(match contiguous {
                Some(contiguous) if contiguous.last >= end => {
                    OffsetRange { last: contiguous.last, last_time: contiguous.last_time, ..point }
                }
                _ => point,
            });
        }
        all.sort_by_key(|range| (range.first, std::cmp::Reverse(range.last)));
        let mut merged: Vec<OffsetRange> = Vec::new();
        for range in all {
            match merged.last_mut() {
                Some(last) if range.first <= last.last.plus(1) => {
                    if range.last > last.last {
                        (last.last, last.last_time) = (range.last, range.last_time);
                    }
                }
                _ => merged.push(range),
            }
        }
        merged
    }

    fn contiguous_ranges(&self) -> Vec<ContiguousRange> {
        let mut ranges: Vec<ContiguousRange> = Vec::new();
        for batch in self.segments().iter().flat_map(|file| self.file_batches(file)) {
            let header = batch.header();
            if !batch.is_applicable() {
                continue;
            }
            let time = Some(header.max_timestamp);
            match ranges.last_mut() {
                Some(contiguous) if contiguous.last.plus(1) >= header.base_offset => {
                    (contiguous.last, contiguous.last_time) = (header.last_offset(), time);
                }
                _ => ranges.push(ContiguousRange {
                    first: header.base_offset,
                    first_time: time,
                    last: header.last_offset(),
                    last_time: time,
                }),
            }
        }
        ranges
    }

    /// Returns the end offset and header time of the snapshot in use and of the directory's other complete snapshots,
    /// unordered. Reads only the first and last bytes of the others.
    pub(crate) fn snapshot_ends(&self) -> Vec<(Offset, Option<Timestamp>)> {
        let has_log = self.segments().iter().any(|file| !file.batches().is_empty());
        let used = self.snapshot();
        let used = used.and_then(|file| Some((file.kind().end()?, file.header_time())));
        let others = self.ignored_files().iter().filter_map(|file| {
            let name = file.path.file_name()?.to_string_lossy();
            let kind = FileKind::from_name(&name)?;
            // The bootstrap snapshot counts only while the log is empty, and `.deleted` files never do.
            let candidate = name.ends_with(".checkpoint") && !(kind.is_bootstrap() && has_log);
            match kind {
                FileKind::Snapshot { end, .. } if candidate => {
                    let (storage, path) = (&self.storage, &file.path);
                    ends_with_footer(storage, path).then(|| (end, header_time(storage, path)))
                }
                _ => None,
            }
        });
        used.into_iter().chain(others).collect()
    }
}

/// Maximum size of a footer batch, in bytes.
const MAX_FOOTER_BYTES: u64 = 256;
/// Maximum size of the first batch (header, kraft.version, voters), in bytes.
const MAX_HEADER_BYTES: u64 = 64 << 10;

/// Whether the file ends with a snapshot footer that has a valid CRC.
// Kafka: RecordsSnapshotWriter.freeze writes the footer in a batch of its own.
fn ends_with_footer(storage: &Files, path: &Path) -> bool {
    let bytes = storage.tail(path, MAX_FOOTER_BYTES).unwrap_or_default();
    (0..bytes.len()).any(|position| {
        let tail = bytes.get(position..).unwrap_or_default();
        BatchHeader::parse(tail).is_ok_and(|h| u64::from(h.length) == tail.len() as u64)
            && scan_markers(tail.to_vec()).has_footer
    })
}

/// The timestamp in a snapshot's header.
fn header_time(storage: &Files, path: &Path) -> Option<Timestamp> {
    scan_markers(storage.head(path, MAX_HEADER_BYTES).ok()?.0).header_time
}

fn scan_markers(bytes: Vec<u8>) -> SnapshotMarkers {
    let mut limits = DecompressionLimits::for_probe(MAX_HEADER_BYTES);
    let source = Source::new();
    let buffer = source.add(bytes, None);
    let scan = scan(&source, buffer, &Path::new("").into(), &mut limits);
    find_markers(&source, source.bytes(buffer), &scan)
}
