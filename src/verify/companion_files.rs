//! The files beside the log: indexes, producer state, and the small files of the node.

use super::index::{self, Index};
use super::{Checked, Report};
use crate::bytes::{Cursor, crc32c};
use crate::error::Place;
use crate::ids::Offset;
use crate::log::{FileKind, Log, LogFile};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::source::{Opening, Source};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The node's small files. `true` means that the parent directory is searched too.
const SMALL: &[(&str, bool)] = &[
    ("meta.properties", true),
    ("quorum-state", false),
    ("leader-epoch-checkpoint", false),
    ("partition.metadata", false),
];

/// Checks the companion files of a log.
pub(super) fn check(log: &Log, report: &mut Report) {
    let paths = beside(log);
    let storage = log.storage();
    for path in paths {
        let Some((base, kind)) = named(&path) else {
            continue;
        };
        let path: Arc<Path> = path.into();
        let source = Source::new();
        match storage.open(&source, &path, Opening::default(), &mut report.problems) {
            Ok(buffer) => {
                let bytes = source.bytes(buffer);
                let mut checked = Checked::beside(&path, kind.words(), bytes.len() as u64);
                checked.entries = kind.check(&path, bytes, base, log, &mut report.problems);
                report.files.push(checked);
            }
            Err(error) => report.problems.push(match error.denied() {
                Some(denied) => Problem::denied(&path, denied),
                None => {
                    let words = format!("the {} cannot be read: {error}", kind.words());
                    let problem = Problem::new(Code::UnreadableFile, Place::file(path), words);
                    problem.severity(Severity::Warning)
                }
            }),
        }
    }
    small(log, report);
}

/// The paths next to the segments, sorted by name.
fn beside(log: &Log) -> Vec<PathBuf> {
    if let Some(folder) = log.folder() {
        let mut paths = log.storage().list(folder).unwrap_or_default();
        paths.sort();
        return paths;
    }
    let names = ["index", "timeindex", "txnindex"];
    log.segments()
        .iter()
        .filter(|file| file.path().extension().is_some_and(|e| e == "log"))
        .flat_map(|file| names.map(|name| file.path().with_extension(name)))
        .filter(|path| log.storage().is_file(path))
        .collect()
}

#[derive(Clone, Copy)]
enum Kind {
    Offsets,
    Times,
    Transactions,
    Producers,
}

/// Parses the offset and file kind from a file name.
fn named(path: &Path) -> Option<(Offset, Kind)> {
    let name = path.file_name()?.to_str()?;
    let (digits, extension) = name.split_once('.')?;
    let kind = match extension {
        "index" => Kind::Offsets,
        "timeindex" => Kind::Times,
        "txnindex" => Kind::Transactions,
        "snapshot" => Kind::Producers,
        _ => return None,
    };
    let offset = (digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit())).then(|| digits.parse().ok())??;
    Some((Offset(offset), kind))
}

impl Kind {
    fn words(self) -> &'static str {
        match self {
            Self::Offsets => "offset index",
            Self::Times => "time index",
            Self::Transactions => "transaction index",
            Self::Producers => "producer state snapshot",
        }
    }

    /// Checks a file of this kind and returns its entry count.
    fn check(self, path: &Arc<Path>, bytes: &[u8], base: Offset, log: &Log, problems: &mut Problems) -> u64 {
        if matches!(self, Self::Producers) {
            return producers(path, bytes, problems);
        }
        let Some(segment) = segment(log, base) else {
            // If only one file was opened, the segment may still exist.
            if log.folder().is_some() {
                problems.push(index::orphan(path));
            }
            return 0;
        };
        let index = Index { path, bytes, base, log, segment };
        match self {
            Self::Offsets => index.offsets(problems),
            Self::Times => index.times(problems),
            _ => transactions(path, bytes, problems),
        }
    }
}

fn segment(log: &Log, base: Offset) -> Option<&LogFile> {
    let mut segments = log.segments().iter();
    segments.find(|file| file.kind() == FileKind::Segment { base })
}

// Kafka: metadata has no producer transactions, so this file is never created.
fn transactions(path: &Arc<Path>, bytes: &[u8], problems: &mut Problems) -> u64 {
    const ENTRY: u64 = 34;
    let size = bytes.len() as u64;
    if size > 0 {
        let words = format!("a transaction index of {size} bytes; metadata has no producer transactions");
        problems.push(
            Problem::new(Code::BadIndex, Place::file(Arc::clone(path)), words).kafka("does not read it for metadata"),
        );
    }
    size.checked_div(ENTRY).unwrap_or(0)
}

// Kafka: ProducerStateManager. For metadata it never has an entry.
fn producers(path: &Arc<Path>, bytes: &[u8], problems: &mut Problems) -> u64 {
    let mut tell = |words: String| {
        problems
            .push(Problem::new(Code::BadIndex, Place::file(Arc::clone(path)), words).kafka("recreates it at start"));
    };
    let mut c = Cursor::new(bytes);
    let (version, crc) = (c.i16(), c.u32());
    let rest = c.rest();
    let count = c.i32();
    let (Ok(version), Ok(crc), Ok(count)) = (version, crc, count) else {
        tell(format!("a producer state snapshot of {} bytes; the minimum is 10", bytes.len()));
        return 0;
    };
    if version != 1 {
        tell(format!("a producer state snapshot of version {version}; expected 1"));
    } else if crc != crc32c(rest) {
        tell(format!("the CRC of the producer state snapshot is {crc}, but the computed CRC is {}", crc32c(rest)));
    } else if count != 0 || c.left() > 0 {
        tell(format!("a producer state snapshot with {count} producers; metadata has none"));
    }
    u64::try_from(count).unwrap_or(0)
}

/// Lists the small files that were read when the log was opened. Their problems are already reported.
fn small(log: &Log, report: &mut Report) {
    let Some(folder) = log.folder() else { return };
    let storage = log.storage();
    for &(name, above) in SMALL {
        let mut path = folder.join(name);
        if above && !storage.is_file(&path) {
            let Some(above) = storage.above(folder) else {
                continue;
            };
            path = above.join(name);
        }
        if let Some(size) = storage.size(&path) {
            let file = Checked::beside(&path.into(), name, size);
            report.files.push(file);
        }
    }
}
