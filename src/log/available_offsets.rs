//! The offsets at which the state can be reconstructed: from offset 0 or a snapshot, for as long as the log is
//! contiguous.

use super::expand::Limits;
use super::scan::{Ends, ends, scan};
use super::{BatchHeader, FileKind, Log};
use crate::ids::{Offset, Timestamp};
use crate::source::{Files, Source};
use std::path::Path;

/// An inclusive range of offsets at which the state is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// -1 means the state that `format` wrote.
    pub first: Offset,
    /// The append time of `first`, if known.
    pub first_time: Option<Timestamp>,
    pub last: Offset,
    /// The append time of `last`, if known.
    pub last_time: Option<Timestamp>,
}

/// A contiguous range of the log.
type Run = Reach;

impl Log {
    /// Returns the sorted, disjoint ranges that are valid for [`Options::at`](super::Options::at). Reads the first and
    /// last bytes of unused snapshots.
    pub fn reach(&self) -> Vec<Reach> {
        let runs = self.runs();
        let mut all: Vec<Reach> = Vec::new();
        // A log that starts at offset 0, or a standalone segment, needs no snapshot.
        if let Some(first) = runs.first()
            && (first.first == Offset(0) || self.folder.is_none())
        {
            all.push(*first);
        }
        for (end, time) in self.checkpoint_ends() {
            let point = Reach { first: end.plus(-1), first_time: time, last: end.plus(-1), last_time: time };
            let run = runs.iter().find(|run| run.first <= end && end <= run.last.plus(1));
            all.push(match run {
                Some(run) if run.last >= end => Reach { last: run.last, last_time: run.last_time, ..point },
                _ => point,
            });
        }
        all.sort_by_key(|reach| (reach.first, std::cmp::Reverse(reach.last)));
        let mut joined: Vec<Reach> = Vec::new();
        for reach in all {
            match joined.last_mut() {
                Some(last) if reach.first <= last.last.plus(1) => {
                    if reach.last > last.last {
                        (last.last, last.last_time) = (reach.last, reach.last_time);
                    }
                }
                _ => joined.push(reach),
            }
        }
        joined
    }

    fn runs(&self) -> Vec<Run> {
        let mut runs: Vec<Run> = Vec::new();
        for batch in self.segments().iter().flat_map(|file| self.batches_of(file)) {
            let header = batch.header();
            if !batch.counts() {
                continue;
            }
            let time = Some(header.max_timestamp);
            match runs.last_mut() {
                Some(run) if run.last.plus(1) >= header.base_offset => {
                    (run.last, run.last_time) = (header.last_offset(), time);
                }
                _ => runs.push(Run {
                    first: header.base_offset,
                    first_time: time,
                    last: header.last_offset(),
                    last_time: time,
                }),
            }
        }
        runs
    }

    /// Returns the end offset and header time of the snapshot in use and of the directory's other complete snapshots,
    /// unordered. Reads only the first and last bytes of the others.
    pub fn checkpoint_ends(&self) -> Vec<(Offset, Option<Timestamp>)> {
        let has_log = self.segments().iter().any(|file| !file.batches().is_empty());
        let used = self.checkpoint();
        let used = used.and_then(|file| Some((file.kind().end()?, file.header_time())));
        let others = self.passed_over().iter().filter_map(|file| {
            let name = file.path.file_name()?.to_string_lossy();
            let kind = FileKind::of_name(&name)?;
            // The bootstrap snapshot counts only while the log is empty, and `.deleted` files never do.
            let candidate = name.ends_with(".checkpoint") && !(kind.is_format_time() && has_log);
            match kind {
                FileKind::Checkpoint { end, .. } if candidate => {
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
const EDGE: u64 = 256;
/// Maximum size of the first batch (header, kraft.version, voters), in bytes.
const HEAD: u64 = 64 << 10;

/// Whether the file ends with a snapshot footer that has a valid CRC.
// Kafka: RecordsSnapshotWriter.freeze writes the footer in a batch of its own.
fn ends_with_footer(storage: &Files, path: &Path) -> bool {
    let bytes = storage.tail(path, EDGE).unwrap_or_default();
    (0..bytes.len()).any(|at| {
        let tail = bytes.get(at..).unwrap_or_default();
        BatchHeader::parse(tail).is_ok_and(|h| u64::from(h.length) == tail.len() as u64)
            && ends_of(tail.to_vec()).footer
    })
}

/// The timestamp in a snapshot's header.
fn header_time(storage: &Files, path: &Path) -> Option<Timestamp> {
    ends_of(storage.head(path, HEAD).ok()?.0).header
}

fn ends_of(bytes: Vec<u8>) -> Ends {
    let mut limits = Limits::of_a_look(HEAD);
    let source = Source::new();
    let buffer = source.add(bytes, None);
    let scan = scan(&source, buffer, &Path::new("").into(), &mut limits);
    ends(&source, source.bytes(buffer), &scan)
}
