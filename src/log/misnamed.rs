//! Detects file names in a metadata directory that Kafka cannot parse or will not find.

use super::batch::HEADER;
use super::directory::peek;
use super::kind::Content;
use super::recovery::end_of;
use super::search::METADATA_FOLDER;
use super::writer::{checkpoint_name, segment_name};
use crate::bytes::Cursor;
use crate::error::Place;
use crate::ids::{Epoch, Offset};
use crate::problem::{Code, Defect, Defects, Severity, StartupEffect};
use crate::source::Files;
use std::path::{Path, PathBuf};

/// Suffixes of the names that Kafka parses as an offset, up to the first dot.
// Kafka: LogLoader, ProducerStateManager.
const OF_LOG: [&str; 7] = [".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"];

/// Suffixes of the names that Kafka parses as an offset and an epoch.
// Kafka: Snapshots.parse.
const OF_CHECKPOINT: [&str; 3] = [".checkpoint", ".checkpoint.part", ".checkpoint.deleted"];

/// Parses the offset in a log file's name. Returns `Err` if it is invalid, and `None` for other file types.
pub(crate) fn offset_in(name: &str) -> Option<Result<Offset, ()>> {
    let of_log = OF_LOG.iter().any(|end| name.ends_with(end));
    let digits = name.split('.').next().filter(|_| of_log)?;
    Some(digits.parse().map(Offset).map_err(|_| ()))
}

/// Reports a name that does not follow Kafka's conventions.
pub(super) fn defect(storage: &Files, folder: &Path, path: &Path, name: &str) -> Option<Defect> {
    if folder.file_name().is_none_or(|folder| folder != METADATA_FOLDER) {
        return None;
    }
    let right = if let Some(id) = checkpoint_id(name) {
        id.ok().map(|(end, epoch)| checkpoint_name(end, epoch))
    } else {
        let base = offset_in(name)?.ok();
        // Check the name first: nearly all are right, and a stat per file is slow.
        let is_right = |base| !name.ends_with(".log") || segment_name(base) == name;
        if base.is_some_and(is_right) || !storage.is_file(path) {
            return None;
        }
        base.map(segment_name)
    };
    let Some(right) = right else {
        let words = format!("{name} is not named after its offset, as Kafka requires");
        let segment = Some(path).filter(|_| name.ends_with(".log")).and_then(|path| segment_in(storage, folder, path));
        let defect = Defect::new(Code::MisnamedFile, Place::file(path), words).kafka("refuses to start");
        return Some(match segment {
            Some((_, right)) => defect.misnamed(path, &right),
            None => defect,
        });
    };
    let taken = name.ends_with(".log") || name.ends_with(".checkpoint");
    (taken && name != right && !storage.is_file(&folder.join(&right))).then(|| {
        let words = format!("{name} should be named {right}, so Kafka does not find it");
        Defect::new(Code::MisnamedFile, Place::file(path), words)
            .severity(Severity::Warning)
            .kafka("starts without its records")
            .misnamed(path, &right)
    })
}

/// Returns the base offset and correct name of a misnamed segment; `None` if that name is taken.
fn segment_in(storage: &Files, folder: &Path, path: &Path) -> Option<(Offset, String)> {
    if !storage.is_file(path) || !matches!(peek(storage, path), Ok(Content::Segment)) {
        return None;
    }
    let (head, _) = storage.head(path, HEADER).ok()?;
    let base = Offset(Cursor::new(&head).i64().ok()?);
    let right = segment_name(base);
    (!storage.is_file(&folder.join(&right))).then_some((base, right))
}

/// A misnamed segment that continues the log past `end`, and its right name.
pub(super) fn behind(storage: &Files, folder: &Path, end: Offset) -> Option<(PathBuf, String)> {
    let files = storage.list(folder).ok()?.into_iter();
    let ends = files.filter_map(|path| {
        let (base, right) = segment_in(storage, folder, &path).filter(|(base, _)| *base <= end)?;
        let next = end_of(storage, &path, base)?;
        (next > end).then_some((next, path, right))
    });
    ends.max().map(|(_, path, right)| (path, right))
}

/// Reports a metadata directory that does not have the name Kafka expects.
// Kafka: KafkaRaftLog recreates the directory; LogManager throws on one that is not named like a partition.
pub(super) fn renamed(storage: &Files, folder: &Path) -> Option<Defect> {
    let name = folder.file_name().filter(|name| *name != METADATA_FOLDER)?;
    let log_dir = folder.parent()?;
    if !storage.is_file(&log_dir.join("meta.properties")) || storage.is_dir(&log_dir.join(METADATA_FOLDER)) {
        return None;
    }
    let words = format!("the metadata directory is named {}, but Kafka looks for {METADATA_FOLDER}", name.display());
    let defect = Defect::new(Code::MisnamedFile, Place::file(folder), words);
    Some(
        defect
            .kafka("refuses to start as a broker, and as a controller begins an empty log")
            .misnamed(folder, METADATA_FOLDER),
    )
}

/// Reports `.swap` segments that Kafka will swap in at start.
// Kafka: LogLoader.load deletes those that start at or after a `.cleaned` file.
pub(super) fn swapped<'p>(folder: &Path, paths: impl Iterator<Item = &'p Path> + Clone) -> Defects {
    let mut defects = Defects::default();
    if folder.file_name().is_none_or(|name| name != METADATA_FOLDER) {
        return defects;
    }
    let ends = |path: &Path, end: &str| {
        let name = path.file_name()?.to_str()?;
        offset_in(name.strip_suffix(end)?)?.ok()
    };
    let cleaned = paths.clone().filter_map(|path| ends(path, ".cleaned")).min();
    for path in paths {
        let Some(base) = ends(path, ".swap").filter(|base| cleaned.is_none_or(|c| *base < c)) else {
            continue;
        };
        let words = format!("a swap segment from offset {base} is pending, which only happens in data topics");
        defects.push(
            Defect::new(Code::MisnamedFile, Place::file(path), words)
                .severity(Severity::Warning)
                .at_start(StartupEffect::SwapsSegment, "swaps it in at start, and deletes the segments that it covers"),
        );
    }
    defects
}

/// Parses the end offset and epoch in the name of a snapshot, finished or not, as Kafka does. Returns `Err` if they are
/// invalid, and `None` for other file types.
pub(super) fn checkpoint_id(name: &str) -> Option<Result<(Offset, Epoch), ()>> {
    if !OF_CHECKPOINT.iter().any(|end| name.ends_with(end)) {
        return None;
    }
    let end = name.get(..20).and_then(|digits| digits.parse().ok());
    let epoch = name.get(21..31).and_then(|digits| digits.parse().ok());
    Some(end.zip(epoch).map(|(end, epoch)| (Offset(end), Epoch(epoch))).ok_or(()))
}
