//! Detects file names in a metadata directory that Kafka cannot parse or will not find.

use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset};
use crate::base::problem::{Code, Defect, Defects, Severity, StartupEffect};
use crate::log::batch::header::HEADER_SIZE;
use crate::log::directory::content::FileContent;
use crate::log::directory::discovery::METADATA_DIR;
use crate::log::directory::open::sniff_content;
use crate::log::recovery::segment_end;
use crate::log::writer::{segment_name, snapshot_name};
use crate::source::Files;
use std::path::{Path, PathBuf};

/// Suffixes of the names that Kafka parses as an offset, up to the first dot.
// Kafka: LogLoader, ProducerStateManager.
const LOG_SUFFIXES: [&str; 7] = [".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"];

/// Suffixes of the names that Kafka parses as an offset and an epoch.
// Kafka: Snapshots.parse.
const SNAPSHOT_SUFFIXES: [&str; 3] = [".checkpoint", ".checkpoint.part", ".checkpoint.deleted"];

/// Parses the offset in a log file's name. Returns `Err` if it is invalid, and `None` for other file types.
pub(crate) fn parse_log_file_offset(name: &str) -> Option<Result<Offset, ()>> {
    let is_log_file = LOG_SUFFIXES.iter().any(|end| name.ends_with(end));
    let digits = name.split('.').next().filter(|_| is_log_file)?;
    Some(digits.parse().map(Offset).map_err(|_| ()))
}

/// Reports a name that does not follow Kafka's conventions.
pub(crate) fn check_file_name(storage: &Files, dir: &Path, path: &Path, name: &str) -> Option<Defect> {
    if dir.file_name().is_none_or(|dir| dir != METADATA_DIR) {
        return None;
    }
    let correct_name = if let Some(id) = parse_snapshot_id(name) {
        id.ok().map(|(end, epoch)| snapshot_name(end, epoch))
    } else {
        let base = parse_log_file_offset(name)?.ok();
        // Check the name first: nearly all are right, and a stat per file is slow.
        let is_correct = |base| !name.ends_with(".log") || segment_name(base) == name;
        if base.is_some_and(is_correct) || !storage.is_file(path) {
            return None;
        }
        base.map(segment_name)
    };
    let Some(correct_name) = correct_name else {
        let message = format!("{name} is not named after its offset, as Kafka requires");
        let segment = Some(path)
            .filter(|_| name.ends_with(".log"))
            .and_then(|path| identify_misnamed_segment(storage, dir, path));
        let defect = Defect::new(Code::MisnamedFile, Location::file(path), message).kafka("refuses to start");
        return Some(match segment {
            Some((_, correct_name)) => defect.misnamed(path, &correct_name),
            None => defect,
        });
    };
    let is_live_file = name.ends_with(".log") || name.ends_with(".checkpoint");
    (is_live_file && name != correct_name && !storage.is_file(&dir.join(&correct_name))).then(|| {
        let message = format!("{name} should be named {correct_name}, so Kafka does not find it");
        Defect::new(Code::MisnamedFile, Location::file(path), message)
            .severity(Severity::Warning)
            .kafka("starts without its records")
            .misnamed(path, &correct_name)
    })
}

/// Returns the base offset and correct name of a misnamed segment; `None` if that name is taken.
fn identify_misnamed_segment(storage: &Files, dir: &Path, path: &Path) -> Option<(Offset, String)> {
    if !storage.is_file(path) || !matches!(sniff_content(storage, path), Ok(FileContent::Segment)) {
        return None;
    }
    let (head, _) = storage.head(path, HEADER_SIZE).ok()?;
    let base = Offset(Cursor::new(&head).i64().ok()?);
    let correct_name = segment_name(base);
    (!storage.is_file(&dir.join(&correct_name))).then_some((base, correct_name))
}

/// A misnamed segment that continues the log past `end`, and its right name.
pub(crate) fn find_misnamed_continuation(storage: &Files, dir: &Path, end: Offset) -> Option<(PathBuf, String)> {
    let files = storage.list(dir).ok()?.into_iter();
    let ends = files.filter_map(|path| {
        let (base, correct_name) = identify_misnamed_segment(storage, dir, &path).filter(|(base, _)| *base <= end)?;
        let next = segment_end(storage, &path, base)?;
        (next > end).then_some((next, path, correct_name))
    });
    ends.max().map(|(_, path, correct_name)| (path, correct_name))
}

/// Reports a metadata directory that does not have the name Kafka expects.
// Kafka: KafkaRaftLog recreates the directory; LogManager throws on one that is not named like a partition.
pub(crate) fn check_dir_name(storage: &Files, dir: &Path) -> Option<Defect> {
    let name = dir.file_name().filter(|name| *name != METADATA_DIR)?;
    let log_dir = dir.parent()?;
    if !storage.is_file(&log_dir.join("meta.properties")) || storage.is_dir(&log_dir.join(METADATA_DIR)) {
        return None;
    }
    let message = format!("the metadata directory is named {}, but Kafka looks for {METADATA_DIR}", name.display());
    let defect = Defect::new(Code::MisnamedFile, Location::file(dir), message);
    Some(
        defect
            .kafka("refuses to start as a broker, and as a controller begins an empty log")
            .misnamed(dir, METADATA_DIR),
    )
}

/// Reports `.swap` segments that Kafka will swap in at start.
// Kafka: LogLoader.load deletes those that start at or after a `.cleaned` file.
pub(crate) fn check_swap_files<'p>(dir: &Path, paths: impl Iterator<Item = &'p Path> + Clone) -> Defects {
    let mut defects = Defects::default();
    if dir.file_name().is_none_or(|name| name != METADATA_DIR) {
        return defects;
    }
    let offset_with_suffix = |path: &Path, end: &str| {
        let name = path.file_name()?.to_str()?;
        parse_log_file_offset(name.strip_suffix(end)?)?.ok()
    };
    let cleaned = paths.clone().filter_map(|path| offset_with_suffix(path, ".cleaned")).min();
    for path in paths {
        let Some(base) = offset_with_suffix(path, ".swap").filter(|base| cleaned.is_none_or(|c| *base < c)) else {
            continue;
        };
        let message = format!("a swap segment from offset {base} is pending, which only happens in data topics");
        defects.push(
            Defect::new(Code::MisnamedFile, Location::file(path), message).severity(Severity::Warning).startup_effect(
                StartupEffect::SwapsSegment,
                "swaps it in at start, and deletes the segments that it covers",
            ),
        );
    }
    defects
}

/// Parses the end offset and epoch in the name of a snapshot, finished or not, as Kafka does. Returns `Err` if they are
/// invalid, and `None` for other file types.
pub(crate) fn parse_snapshot_id(name: &str) -> Option<Result<(Offset, Epoch), ()>> {
    if !SNAPSHOT_SUFFIXES.iter().any(|end| name.ends_with(end)) {
        return None;
    }
    let end = name.get(..20).and_then(|digits| digits.parse().ok());
    let epoch = name.get(21..31).and_then(|digits| digits.parse().ok());
    Some(end.zip(epoch).map(|(end, epoch)| (Offset(end), Epoch(epoch))).ok_or(()))
}
