//! Which moments of a directory can be asked for: from where the log or one of the snapshots shows the
//! state, up to where the log continues without a hole.

use super::expand::Limits;
use super::scan::{Ends, ends, scan};
use super::{BatchHeader, FileKind, Log};
use crate::ids::{Offset, Timestamp};
use crate::source::{Files, Source};
use std::path::Path;

/// A run of offsets of which the state after each is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// The first one, -1 for the state that `format` made.
    pub first: Offset,
    /// When the record there was appended, as far as it is known.
    pub first_time: Option<Timestamp>,
    pub last: Offset,
    /// When the record there was appended, as far as it is known.
    pub last_time: Option<Timestamp>,
}

/// A run of the log without a hole.
type Run = Reach;

impl Log {
    /// Which offsets can be asked for with [`Options::at`](super::Options::at), in order, with holes
    /// between them. Looks at the first and last bytes of snapshots that are not used.
    pub fn reach(&self) -> Vec<Reach> {
        let runs = self.runs();
        let mut all: Vec<Reach> = Vec::new();
        // What begins with offset 0, or by itself, needs no snapshot.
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

    /// Where complete snapshots of its directory end, and the time that their headers name: in no order,
    /// and the one that is used among them. Looks at the first and last bytes of the others.
    pub fn checkpoint_ends(&self) -> Vec<(Offset, Option<Timestamp>)> {
        let has_log = self.segments().iter().any(|file| !file.batches().is_empty());
        let used = self.checkpoint();
        let used = used.and_then(|file| Some((file.kind().end()?, file.header_time())));
        let others = self.passed_over().iter().filter_map(|file| {
            let name = file.path.file_name()?.to_string_lossy();
            let kind = FileKind::of_name(&name)?;
            // What format wrote is state only while the log is empty, and `.deleted` is no candidate.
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

/// Bytes that the batch of a footer takes at most.
const EDGE: u64 = 256;
/// Bytes that the first batch takes at most: header, kraft.version, voters.
const HEAD: u64 = 64 << 10;

/// Whether the last batch of a file is that of a snapshot footer, with the right CRC.
// Kafka: RecordsSnapshotWriter.freeze writes the footer in a batch of its own.
fn ends_with_footer(storage: &Files, path: &Path) -> bool {
    let bytes = storage.tail(path, EDGE).unwrap_or_default();
    (0..bytes.len()).any(|at| {
        let tail = bytes.get(at..).unwrap_or_default();
        BatchHeader::parse(tail).is_ok_and(|h| u64::from(h.length) == tail.len() as u64)
            && ends_of(tail.to_vec()).footer
    })
}

/// The time that the header of a snapshot names.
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
