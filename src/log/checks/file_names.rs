//! Detects files that Kafka does not find, or whose names it cannot parse.

use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{Code, Defect, DefectSpecialCase, Defects, Severity, StartupEffect};
use crate::log::discovery::file_type::{FileContent, sniff_content};
use crate::log::discovery::search::{BUNDLED_PARTITIONS_DIR, contains_metadata};
use crate::log::file::{
    METADATA_DIR, file_name, has_partition_dir_name, parse_log_file_offset, parse_snapshot_id,
    segment_name, snapshot_name,
};
use crate::log::kafka_recovery::log_loader::read_segment_end;
use crate::source::{Storage, is_apple_double};
use std::path::{Path, PathBuf};

/// Checks the name of a metadata directory, and those of its files.
pub(crate) fn check_names(storage: &Storage, dir: &Path, paths: &[PathBuf], defects: &mut Defects) {
    if dir.ends_with(METADATA_DIR) {
        defects.push_all(paths.iter().filter_map(|path| check_file_name(storage, path)));
        check_swap_files(paths, defects);
    } else {
        defects.push_all(check_dir_name(storage, dir));
    }
}

/// Reports a name that does not follow Kafka's conventions.
fn check_file_name(storage: &Storage, path: &Path) -> Option<Defect> {
    let name = &*file_name(path);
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
        let segment =
            if name.ends_with(".log") { read_base_and_correct_name(storage, path) } else { None };
        let defect = Defect::new(Code::MisnamedFile, Location::file(path), message)
            .identified_by(name)
            .kafka_behavior("Kafka would refuse to start.");
        return Some(match segment {
            Some((_, correct_name)) => defect.suggest_rename(path, &correct_name),
            None => mark_if_apple_double(defect, path),
        });
    };
    let is_live_file = name.ends_with(".log") || name.ends_with(".checkpoint");
    (is_live_file && name != correct_name && !storage.is_file(&path.with_file_name(&correct_name)))
        .then(|| {
            let message = format!("{name} should be named {correct_name}");
            Defect::new(Code::MisnamedFile, Location::file(path), message)
                .identified_by((&name, &correct_name))
                .severity(Severity::Warning)
                .kafka_behavior(
                    "Kafka would not find the file, and would start without its records.",
                )
                .suggest_rename(path, &correct_name)
        })
}

/// Rewords the defect of a misnamed file if macOS has created that file.
pub(crate) fn mark_if_apple_double(mut defect: Defect, path: &Path) -> Defect {
    if is_apple_double(path) {
        defect.summary =
            format!("{} was added by macOS, and Kafka cannot parse its name", file_name(path));
        defect.special_case = Some(DefectSpecialCase::AppleDouble);
    }
    defect
}

/// Returns the base offset and correct name of a misnamed segment; `None` if that name is taken.
fn read_base_and_correct_name(storage: &Storage, path: &Path) -> Option<(Offset, String)> {
    if !storage.is_file(path) || !matches!(sniff_content(storage, path), Ok(FileContent::Segment)) {
        return None;
    }
    let (head, _) = storage.head_and_size(path, 8).ok()?;
    // Its name alone makes it pass for a segment, but no real offset fills these bytes.
    if is_apple_double(path) && !head.starts_with(&[0; 3]) {
        return None;
    }
    let base = Offset(Cursor::new(&head).i64().ok()?);
    let correct_name = segment_name(base);
    (!storage.is_file(&path.with_file_name(&correct_name))).then_some((base, correct_name))
}

/// A misnamed segment that continues the log past `end`, and its right name.
pub(super) fn find_misnamed_next_segment<'a>(
    storage: &Storage,
    paths: &'a [PathBuf],
    end: Offset,
) -> Option<(&'a PathBuf, String)> {
    let ends = paths.iter().filter_map(|path| {
        let (base, correct_name) =
            read_base_and_correct_name(storage, path).filter(|(base, _)| *base <= end)?;
        let next = read_segment_end(storage, path, base)?;
        (next > end).then_some((next, path, correct_name))
    });
    ends.max().map(|(_, path, correct_name)| (path, correct_name))
}

/// Reports a metadata directory that does not have the name Kafka expects.
// Kafka: KafkaRaftLog recreates the directory; LogManager throws on one that is not named like a
// partition.
fn check_dir_name(storage: &Storage, dir: &Path) -> Option<Defect> {
    let name = dir.file_name()?;
    let log_dir = dir.parent()?;
    if !storage.is_file(&log_dir.join("meta.properties"))
        || storage.is_dir(&log_dir.join(METADATA_DIR))
    {
        return None;
    }
    let message = format!(
        "the metadata directory is named {}, but Kafka looks for {METADATA_DIR}",
        name.display()
    );
    let kafka = "A broker would refuse to start, and a controller would begin an empty log.";
    Some(
        Defect::new(Code::MisnamedFile, Location::file(dir), message)
            .identified_by(name)
            .kafka_behavior(kafka)
            .suggest_rename(dir, METADATA_DIR),
    )
}

/// Reports `.swap` segments that Kafka will swap in at start.
// Kafka: LogLoader.load deletes those that start at or after a `.cleaned` file.
fn check_swap_files(paths: &[PathBuf], defects: &mut Defects) {
    let with_suffix = |suffix: &'static str| {
        let segments = paths.iter().filter(|path| file_name(path).contains(".log"));
        segments.filter_map(move |path| {
            Some((parse_log_file_offset(file_name(path).strip_suffix(suffix)?)?.ok()?, path))
        })
    };
    let cleaned = with_suffix(".cleaned").min();
    for (base, path) in
        with_suffix(".swap").filter(|(base, _)| cleaned.is_none_or(|(cleaned, _)| *base < cleaned))
    {
        let message = format!(
            "there is a pending swap segment at offset {base}, which should only happen in data \
             topics"
        );
        let kafka = "On startup, Kafka would swap it in and delete the segments that it covers.";
        let defect = Defect::new(Code::MisnamedFile, Location::file(&**path), message)
            .identified_by(base)
            .severity(Severity::Warning);
        defects.push(defect.startup_effect(StartupEffect::SwapsSegment, kafka));
    }
}

/// Reports a missing `meta.properties` if other files show that a metadata directory is in a
/// complete log directory.
// Kafka: KafkaRaftServer.initializeLogDirs: "No readable meta.properties files found".
pub(crate) fn check_missing_meta_properties(storage: &Storage, dir: &Path) -> Option<Defect> {
    /// Files that a log directory has but a metadata-only copy would not.
    const LOG_DIR_MARKER_FILES: [&str; 4] = [
        ".lock",
        "recovery-point-offset-checkpoint",
        "log-start-offset-checkpoint",
        "bootstrap.checkpoint",
    ];
    let log_dir = storage.parent(dir)?;
    let has = |dir: &Path, name: &str| storage.is_file(&dir.join(name));
    if has(&log_dir, "meta.properties") || has(dir, "meta.properties") {
        return None;
    }
    // The name comes first, since a copy can have thousands of unrelated siblings.
    let is_partition = |sibling: &PathBuf| {
        has_partition_dir_name(sibling)
            && sibling != dir
            && !has(sibling, "quorum-state")
            && (has(sibling, "partition.metadata")
                || has(sibling, &segment_name(Offset(0))) && !contains_metadata(storage, sibling))
    };
    let shows_partitions =
        |sibling: &PathBuf| sibling.ends_with(BUNDLED_PARTITIONS_DIR) || is_partition(sibling);
    let partitions =
        || storage.list(&log_dir).ok()?.iter().any(shows_partitions).then_some("topic partitions");
    let found =
        LOG_DIR_MARKER_FILES.into_iter().find(|name| has(&log_dir, name)).or_else(partitions)?;
    let message = format!("the log directory has {found} but no meta.properties");
    Some(
        Defect::new(
            Code::NoMetaProperties,
            Location::file(log_dir.join("meta.properties")),
            message,
        )
        .identified_by(found)
        .kafka_behavior("Kafka would refuse to start."),
    )
}
