//! Detects a missing log end from the other files in the directory.

use super::file_names::find_misnamed_next_segment;
use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{Code, DataLoss, Defect, DefectSpecialCase, Severity};
use crate::log::Log;
use crate::log::file::{FileKind, file_name, split_digits};
use std::fmt;
use std::path::{Path, PathBuf};

/// How much of a log is gone.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Missing {
    Log,
    Segments,
    RecordsFrom(Offset),
}

impl Missing {
    /// `end` is the end of what remains.
    fn kafka_behavior(self, end: Offset) -> String {
        match self {
            Self::Log => "Kafka would silently start an empty cluster, and treat all topic \
                          partitions as strays."
                .to_owned(),
            Self::Segments => format!("Kafka would silently begin an empty log at offset {end}."),
            Self::RecordsFrom(_) => {
                "Kafka would open the remaining log without noticing the loss.".to_owned()
            }
        }
    }
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Log => f.write_str("the metadata log is missing"),
            Self::Segments => f.write_str("the metadata log segments are missing"),
            Self::RecordsFrom(end) => {
                write!(f, "the metadata log is missing its records from offset {end} onward")
            }
        }
    }
}

/// The file with one of these extensions that has the greatest offset in its name.
fn highest_offset_file<'a>(
    paths: &'a [PathBuf],
    extensions: &[&str],
) -> Option<(Offset, &'a Path)> {
    let parse = |path: &Path| {
        let name = file_name(path);
        let (offset, rest) = split_digits(&name, 20)?;
        extensions.contains(&rest.strip_prefix('.')?).then_some(offset)
    };
    paths
        .iter()
        .rev()
        .filter_map(|path| Some((Offset(parse(path)?), &**path)))
        .max_by_key(|(offset, _)| *offset)
}

/// Reports evidence that the log once extended further. `paths` are the files of its directory.
pub(crate) fn check_log_end(log: &Log, paths: &[PathBuf]) -> Option<Defect> {
    let dir = log.dir()?;
    let segments = log.segments();
    let side_files = log.side_files();
    let bases = || segments.iter().filter_map(|file| file.kind.base_offset());
    let batch_ends = segments.iter().filter_map(|file| {
        Some(log.batch_table.entries(file.batch_indexes.clone()).next_back()?.next_offset())
    });
    let segments_end = bases().chain(batch_ends).max();
    let snapshot_end = log.snapshot().and_then(|file| file.kind.snapshot_end());
    let end = segments_end.max(snapshot_end).unwrap_or_default();
    let lacks_segments = segments.is_empty() || were_segments_emptied(log, end);
    let missing = if end == Offset(0) {
        Missing::Log
    } else if lacks_segments {
        Missing::Segments
    } else {
        Missing::RecordsFrom(end)
    };

    // The leader of an epoch writes its first record where the epoch begins, as soon as it can.
    let epoch = side_files
        .leader_epochs
        .as_ref()
        .and_then(|file| Some((file.entries.last()?.1, &*file.path)));
    let epoch = epoch.filter(|(start, _)| *start > end).map(|(start, file)| (start.plus(1), file));
    // Kafka: ProducerStateManager.takeSnapshot runs at a clean shutdown and when a segment is full,
    // and names the file after the log end. Truncation deletes those past the new log end.
    let former_end = highest_offset_file(paths, &["snapshot"])
        .max(epoch)
        .filter(|(former_end, _)| *former_end > end);
    // The missing segment may have begun before the newest snapshot, and gone on after it.
    let index = highest_offset_file(paths, &["index", "timeindex"])
        .filter(|(base, _)| *base >= segments_end.unwrap_or(end) && !bases().any(|b| b == *base));
    let quorum_state = side_files.quorum_state.as_ref().map(|file| &*file.path);
    let startup_file =
        quorum_state.or(side_files.partition_metadata.as_ref().map(|file| &*file.path));
    // A log directory that has nothing but meta.properties was formatted, and may have no log yet.
    let is_log_dir =
        side_files.meta_properties.as_ref().is_some_and(|file| file.path.parent() == Some(dir));

    let defect_in = |file: &Path, message: String| {
        Defect::new(Code::MissingLogEnd, Location::file(file), message)
            .kafka_behavior(missing.kafka_behavior(end))
    };
    let mut defect = match (former_end, index, startup_file) {
        (Some((former_end, file)), ..) => {
            let reached = former_end.plus(-1);
            let message = format!("{missing} (it had reached at least offset {reached})");
            defect_in(file, message).identified_by((missing, reached))
        }
        (_, Some((base, file)), _) => {
            let message =
                format!("the segment at offset {base} is missing, although its index exists");
            defect_in(file, message).identified_by(base)
        }
        _ if !lacks_segments => return None,
        (.., Some(file)) if missing == Missing::Log => {
            defect_in(file, missing.to_string()).identified_by(())
        }
        (.., Some(file)) => {
            let message = format!("{missing} (the log may have continued past offset {end})");
            defect_in(file, message).identified_by((missing, end))
        }
        _ if log.snapshot().is_none() && !is_log_dir => {
            defect_in(dir, "the metadata directory is empty".to_owned()).identified_by(())
        }
        _ => return None,
    };

    defect.lost = former_end.map(|(former_end, _)| DataLoss::from_offsets(end..former_end));
    if defect.lost.is_none() && missing != Missing::Log {
        defect.severity = Severity::Warning;
    }
    Some(match find_misnamed_next_segment(log.storage(), paths, end) {
        Some((path, correct_name)) => defect.suggest_rename(path, &correct_name),
        None => defect,
    })
}

/// Rewords the defect for an incomplete last batch if a snapshot has later offsets. That batch is
/// then no write in progress.
pub(crate) fn mark_cut_segment(log: &mut Log) {
    let kinds = log.snapshot_paths().filter_map(|path| FileKind::find_in_name(&file_name(path)));
    let Some(snapshot_end) = kinds.filter_map(FileKind::snapshot_end).max() else { return };

    log.defects.update_each(|defect| {
        // A batch begins with zeros, so a cut within its first bytes leaves only those.
        let is_cut = matches!(defect.code, Code::TruncatedBatch | Code::ZeroTail);
        // Anywhere but at the end of the log, it is an error.
        let is_at_end = is_cut && defect.severity == Severity::Warning;
        if is_at_end && defect.location.offset.is_some_and(|offset| offset < snapshot_end) {
            defect.summary = format!(
                "the segment was cut short, either in copying or on the node: a snapshot shows \
                 that the log reached at least offset {}",
                snapshot_end.plus(-1)
            );
            defect.special_case = Some(DefectSpecialCase::CutBeforeSnapshot);
        }
    });
}

/// Whether the segments have no records, although the list of epochs shows some before `end`.
// Kafka: a node that fetches a snapshot begins a segment at its end, and clears that list.
fn were_segments_emptied(log: &Log, end: Offset) -> bool {
    let mut epochs = log.side_files().leader_epochs.iter().flat_map(|file| &file.entries);
    epochs.any(|(_, start)| *start < end)
        && log.segments().iter().all(|file| file.size == 0 && file.kind.base_offset() < Some(end))
}
