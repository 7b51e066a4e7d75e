//! Files of a metadata directory with names from which Kafka reads a number that is not there.

use super::batch::HEADER;
use super::directory::peek;
use super::kind::Content;
use super::recovery::end_of;
use super::search::METADATA_FOLDER;
use super::writer::{checkpoint_name, segment_name};
use crate::bytes::Cursor;
use crate::error::Place;
use crate::ids::{Epoch, Offset};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::source::Files;
use std::path::Path;

/// Endings of the names that Kafka reads an offset from, up to the first dot.
// Kafka: LogLoader, ProducerStateManager.
const OF_LOG: [&str; 7] = [".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"];

/// Those that it reads an offset and an epoch from.
// Kafka: Snapshots.parse.
const OF_CHECKPOINT: [&str; 3] = [".checkpoint", ".checkpoint.part", ".checkpoint.deleted"];

/// The offset in the name of a file of any log, an error when there is none; nothing for files without one.
pub(crate) fn offset_in(name: &str) -> Option<Result<Offset, ()>> {
    let of_log = OF_LOG.iter().any(|end| name.ends_with(end));
    let digits = name.split('.').next().filter(|_| of_log)?;
    Some(digits.parse().map(Offset).map_err(|_| ()))
}

/// What Kafka makes of a name that is not one of its own.
pub(super) fn problem(storage: &Files, folder: &Path, path: &Path, name: &str) -> Option<Problem> {
    if folder.file_name().is_none_or(|folder| folder != METADATA_FOLDER) {
        return None;
    }
    let right = if let Some(id) = checkpoint_id(name) {
        id.ok().map(|(end, epoch)| checkpoint_name(end, epoch))
    } else {
        let base = offset_in(name)?.ok();
        // Nearly all names are right, and to look at each file takes its time.
        let is_right = |base| !name.ends_with(".log") || segment_name(base) == name;
        if base.is_some_and(is_right) || !storage.is_file(path) {
            return None;
        }
        base.map(segment_name)
    };
    let Some(right) = right else {
        let words = format!("{name} is not named after its offset, as Kafka requires");
        let segment = Some(path).filter(|_| name.ends_with(".log")).and_then(|path| segment_in(storage, folder, path));
        let step = match segment {
            Some((_, right)) => format!("rename it to {right}: it is that segment of the log"),
            None => "move it out of the directory, and keep it".to_owned(),
        };
        let problem = Problem::new(Code::MisnamedFile, Place::file(path), words);
        return Some(problem.kafka("refuses to start").step(step));
    };
    let taken = name.ends_with(".log") || name.ends_with(".checkpoint");
    (taken && name != right && !storage.is_file(&folder.join(&right))).then(|| {
        let words = format!("{name} should be named {right}, so Kafka does not find it");
        Problem::new(Code::MisnamedFile, Place::file(path), words)
            .severity(Severity::Warning)
            .kafka("starts without its records")
            .step(format!("name it {right}"))
    })
}

/// A segment under another name: where it begins, and the name that Kafka looks for. Nothing when a file has that name.
fn segment_in(storage: &Files, folder: &Path, path: &Path) -> Option<(Offset, String)> {
    if !storage.is_file(path) || !matches!(peek(storage, path), Ok(Content::Segment)) {
        return None;
    }
    let (head, _) = storage.head(path, HEADER).ok()?;
    let base = Offset(Cursor::new(&head).i64().ok()?);
    let right = segment_name(base);
    (!storage.is_file(&folder.join(&right))).then_some((base, right))
}

/// What to do where the log ends too early and another file of the directory has what comes after `end`.
pub(super) fn behind(storage: &Files, folder: &Path, end: Offset) -> Option<String> {
    let files = storage.list(folder).ok()?.into_iter();
    let ends = files.filter_map(|path| {
        let (base, right) = segment_in(storage, folder, &path).filter(|(base, _)| *base <= end)?;
        let next = end_of(storage, &path, base)?;
        (next > end).then_some((next, path, right))
    });
    let (next, path, right) = ends.max()?;
    let name = path.file_name()?.to_string_lossy().into_owned();
    let hurry = if name.ends_with(".deleted") { " before the node starts, which deletes it" } else { "" };
    Some(format!("rename {name} to {right}{hurry}: it has the log up to offset {}", next.plus(-1)))
}

/// That a log directory has its metadata under another name than Kafka looks for.
// Kafka: KafkaRaftLog makes the directory again; LogManager throws at one that is not that of a partition.
pub(super) fn renamed(storage: &Files, folder: &Path) -> Option<Problem> {
    let name = folder.file_name().filter(|name| *name != METADATA_FOLDER)?;
    let log_dir = folder.parent()?;
    if !storage.is_file(&log_dir.join("meta.properties")) || storage.is_dir(&log_dir.join(METADATA_FOLDER)) {
        return None;
    }
    let words = format!("the metadata directory is named {}, but Kafka looks for {METADATA_FOLDER}", name.display());
    let problem = Problem::new(Code::MisnamedFile, Place::file(folder), words);
    let step = format!("rename it to {METADATA_FOLDER}, and do not delete it: it is the metadata of this node");
    Some(problem.kafka("refuses to start as a broker, and as a controller begins an empty log").step(step))
}

/// What Kafka does with a segment that waits to take the place of others.
pub(crate) const SWAPS: &str = "swaps it in at start, and deletes the segments that it covers";

/// Segments that are about to take the place of others, among the files of a directory.
// Kafka: LogLoader.load. One that begins at a file that was being cleaned, or after it, is deleted.
pub(super) fn swapped<'p>(folder: &Path, paths: impl Iterator<Item = &'p Path> + Clone) -> Problems {
    let mut problems = Problems::default();
    if folder.file_name().is_none_or(|name| name != METADATA_FOLDER) {
        return problems;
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
        problems.push(
            Problem::new(Code::MisnamedFile, Place::file(path), words)
                .severity(Severity::Warning)
                .kafka(SWAPS)
                .step("move it out of the directory before the node starts, unless the others are damaged"),
        );
    }
    problems
}

/// What Kafka reads in the name of a snapshot, finished or not: where it ends, and its epoch. An error when they
/// are not there; nothing for other names.
pub(super) fn checkpoint_id(name: &str) -> Option<Result<(Offset, Epoch), ()>> {
    if !OF_CHECKPOINT.iter().any(|end| name.ends_with(end)) {
        return None;
    }
    let end = name.get(..20).and_then(|digits| digits.parse().ok());
    let epoch = name.get(21..31).and_then(|digits| digits.parse().ok());
    Some(end.zip(epoch).map(|(end, epoch)| (Offset(end), Epoch(epoch))).ok_or(()))
}
