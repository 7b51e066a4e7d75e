//! Detects a missing log end from the other files in the directory.

use super::FileKind;
use super::chain::Opened;
use super::misnamed;
use super::side_files::SideFiles;
use crate::error::Place;
use crate::ids::Offset;
use crate::problem::{Code, Defect, Defects, Lost, Severity};
use crate::source::Files;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Offsets from the names of the files that accompany segments.
#[derive(Debug, Default)]
pub(super) struct Traces {
    /// The latest producer state snapshot, named after the log end offset when it was taken.
    // Kafka: ProducerStateManager.takeSnapshot runs at a clean shutdown and when a segment is full. Truncation deletes
    // those past the new log end.
    ended: Option<(Offset, PathBuf)>,
    /// The latest index, named after its segment's base offset.
    index: Option<(Offset, PathBuf)>,
}

impl Traces {
    /// Records the file if it is the latest producer snapshot or index so far.
    pub(super) fn note(&mut self, name: &str, path: &Path) {
        let Some((digits, extension)) = name.split_once('.') else {
            return;
        };
        let last = match extension {
            "snapshot" => &mut self.ended,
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
    pub(super) fn check(
        self,
        storage: &Files,
        folder: &Path,
        checkpoint: Option<&Opened>,
        segments: &[Opened],
        beside: &SideFiles,
        defects: &mut Defects,
    ) {
        let bases = segments.iter().filter_map(|file| match file.kind {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        let batches = segments.iter().flat_map(|file| file.scan.entries.last());
        let end = checkpoint
            .and_then(|file| file.kind.end())
            .into_iter()
            .chain(bases.clone())
            .chain(batches.map(|entry| entry.next_offset()))
            .max()
            .unwrap_or_default();
        let is_gone = end == Offset(0);
        let missing = match segments {
            _ if is_gone => "the metadata log is gone".to_owned(),
            [] => "the segments of the log are gone".to_owned(),
            _ => format!("the end of the log is missing: it ends before offset {end}"),
        };
        let kafka = match segments {
            _ if is_gone => "silently starts an empty cluster, and treats all topic partitions as strays".to_owned(),
            [] => format!("silently begins an empty log at offset {end}"),
            _ => "silently opens what is there, and forgets that there was more".to_owned(),
        };
        let mut tell = |file: &Path, words: String, lost: Option<Lost>| {
            let mut defect = Defect::new(Code::MissingEnd, Place::file(file), words);
            if let Some((path, right)) = misnamed::behind(storage, folder, end) {
                defect = defect.misnamed(&path, &right);
            }
            if lost.is_none() && !is_gone {
                defect = defect.severity(Severity::Warning);
            }
            defect.lost = lost;
            defects.push(defect.kafka(kafka.clone()));
        };
        let epochs = beside.leader_epochs.as_ref();
        let epoch = epochs.and_then(|file| Some((file.entries.last()?.1, file.path.to_path_buf())));
        // The leader of an epoch writes its first record where the epoch begins, as soon as it can.
        let epoch = epoch.filter(|(start, _)| *start > end).map(|(start, file)| (start.plus(1), file));
        let went = self.ended.into_iter().chain(epoch).max();
        if let Some((went, file)) = went.filter(|(went, _)| *went > end) {
            let last = went.plus(-1);
            let lost = Lost {
                records: u64::try_from(went.0.saturating_sub(end.0)).ok(),
                offsets: Some((end, last)),
                bytes: None,
            };
            let words = format!("{missing}, but it went up to offset {last} at least");
            return tell(&file, words, Some(lost));
        }
        let index = self.index.filter(|(base, _)| *base >= end && !bases.clone().any(|b| b == *base));
        if let Some((base, file)) = index {
            let words = format!("the segment that begins at offset {base} is missing, but its index is there");
            return tell(&file, words, None);
        }
        let quorum = beside.quorum_state.as_ref().map(|file| &file.path);
        let topic = beside.partition_metadata.as_ref().map(|file| &file.path);
        let ran: Option<&Arc<Path>> = quorum.or(topic).filter(|_| segments.is_empty());
        if let Some(file) = ran {
            let words = match is_gone {
                true => missing,
                false => format!("{missing}: whether there was more after offset {end} is unknown"),
            };
            tell(file, words, None);
        } else if segments.is_empty()
            && checkpoint.is_none()
            && beside.meta_properties.as_ref().is_none_or(|file| file.path.parent() != Some(folder))
        {
            // A log directory that has nothing but meta.properties was formatted, and may have no log yet.
            tell(folder, "the metadata directory is empty".to_owned(), None);
        }
    }
}
