//! Detects a missing log end from the other files in the directory.

use super::file_names;
use super::files::ScannedFile;
use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{Code, DataLoss, Defect, Defects, Severity};
use crate::log::FileKind;
use crate::log::directory::side_files::SideFiles;
use crate::source::Files;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Offsets from the names of the files that accompany segments.
#[derive(Debug, Default)]
pub(crate) struct LogEndEvidence {
    /// The latest producer state snapshot, named after the log end offset when it was taken.
    // Kafka: ProducerStateManager.takeSnapshot runs at a clean shutdown and when a segment is full. Truncation deletes
    // those past the new log end.
    producer_snapshot: Option<(Offset, PathBuf)>,
    /// The latest index, named after its segment's base offset.
    index: Option<(Offset, PathBuf)>,
}

impl LogEndEvidence {
    /// Records the file if it is the latest producer snapshot or index so far.
    pub(crate) fn observe(&mut self, name: &str, path: &Path) {
        let Some((digits, extension)) = name.split_once('.') else {
            return;
        };
        let last = match extension {
            "snapshot" => &mut self.producer_snapshot,
            "index" | "timeindex" => &mut self.index,
            _ => return,
        };
        let number = Some(digits).filter(|d| d.len() == 20 && d.bytes().all(|b| b.is_ascii_digit()));
        let Some(offset) = number.and_then(|digits| digits.parse().ok().map(Offset)) else {
            return;
        };
        if last.as_ref().is_none_or(|(before, _)| offset > *before) {
            *last = Some((offset, path.into()));
        }
    }

    /// Reports evidence that the log once extended further.
    pub(crate) fn check(
        self,
        storage: &Files,
        dir: &Path,
        snapshot: Option<&ScannedFile>,
        segments: &[ScannedFile],
        side_files: &SideFiles,
        defects: &mut Defects,
    ) {
        let bases = segments.iter().filter_map(|file| match file.kind {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        let batches = segments.iter().flat_map(|file| file.scan.entries.last());
        let end = snapshot
            .and_then(|file| file.kind.end())
            .into_iter()
            .chain(bases.clone())
            .chain(batches.map(|entry| entry.next_offset()))
            .max()
            .unwrap_or_default();
        let is_log_missing = end == Offset(0);
        let missing = match segments {
            _ if is_log_missing => "the metadata log is gone".to_owned(),
            [] => "the segments of the log are gone".to_owned(),
            _ => format!("the end of the log is missing: it ends before offset {end}"),
        };
        let kafka = match segments {
            _ if is_log_missing => {
                "silently starts an empty cluster, and treats all topic partitions as strays".to_owned()
            }
            [] => format!("silently begins an empty log at offset {end}"),
            _ => "silently opens what is there, and forgets that there was more".to_owned(),
        };
        let mut report = |file: &Path, message: String, lost: Option<DataLoss>| {
            let mut defect = Defect::new(Code::MissingEnd, Location::file(file), message);
            if let Some((path, correct_name)) = file_names::find_misnamed_continuation(storage, dir, end) {
                defect = defect.misnamed(&path, &correct_name);
            }
            if lost.is_none() && !is_log_missing {
                defect = defect.severity(Severity::Warning);
            }
            defect.lost = lost;
            defects.push(defect.kafka(kafka.clone()));
        };
        let epochs = side_files.leader_epochs.as_ref();
        let epoch = epochs.and_then(|file| Some((file.entries.last()?.1, file.path.to_path_buf())));
        // The leader of an epoch writes its first record where the epoch begins, as soon as it can.
        let epoch = epoch.filter(|(start, _)| *start > end).map(|(start, file)| (start.plus(1), file));
        let former_end = self.producer_snapshot.into_iter().chain(epoch).max();
        if let Some((former_end, file)) = former_end.filter(|(former_end, _)| *former_end > end) {
            let last = former_end.plus(-1);
            let lost = DataLoss {
                records: u64::try_from(former_end.0.saturating_sub(end.0)).ok(),
                offsets: Some((end, last)),
                bytes: None,
            };
            let message = format!("{missing}, but it went up to offset {last} at least");
            return report(&file, message, Some(lost));
        }
        let index = self.index.filter(|(base, _)| *base >= end && !bases.clone().any(|b| b == *base));
        if let Some((base, file)) = index {
            let message = format!("the segment that begins at offset {base} is missing, but its index is there");
            return report(&file, message, None);
        }
        let quorum = side_files.quorum_state.as_ref().map(|file| &file.path);
        let topic = side_files.partition_metadata.as_ref().map(|file| &file.path);
        let startup_file: Option<&Arc<Path>> = quorum.or(topic).filter(|_| segments.is_empty());
        if let Some(file) = startup_file {
            let message = match is_log_missing {
                true => missing,
                false => format!("{missing}: whether there was more after offset {end} is unknown"),
            };
            report(file, message, None);
        } else if segments.is_empty()
            && snapshot.is_none()
            && side_files.meta_properties.as_ref().is_none_or(|file| file.path.parent() != Some(dir))
        {
            // A log directory that has nothing but meta.properties was formatted, and may have no log yet.
            report(dir, "the metadata directory is empty".to_owned(), None);
        }
    }
}
