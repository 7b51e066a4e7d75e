//! The names in a metadata directory: which of them are segments and snapshots, and which are skipped.

use super::truncation_evidence::Traces;
use super::{FileKind, IgnoredFile, misnamed};
use crate::error::{Error, Result};
use crate::ids::{Epoch, Offset};
use crate::problem::Defects;
use crate::source::Files;
use std::path::{Path, PathBuf};

/// The relevant files of a directory.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    /// By base offset.
    pub(crate) segments: Vec<(Offset, PathBuf)>,
    /// The greatest (epoch, end offset) first.
    pub(crate) checkpoints: Vec<(Epoch, Offset, PathBuf)>,
    pub(super) passed_over: Vec<IgnoredFile>,
    /// Other evidence of a log in the directory.
    pub(super) traces: Traces,
    /// Defects with file names that Kafka mishandles.
    pub(super) defects: Defects,
}

impl Listing {
    pub(crate) fn take(storage: &Files, folder: &Path) -> Result<Self> {
        let mut listing = Self::default();
        for path in storage.list(folder).map_err(|e| Error::io(e, folder))? {
            listing.sort_in(storage, folder, path);
        }
        listing.segments.sort();
        listing.checkpoints.sort_by(|a, b| b.cmp(a));
        listing.passed_over.sort_by(|a, b| a.path.cmp(&b.path));
        let paths = listing.passed_over.iter().map(|passed| &*passed.path);
        listing.defects.extend(misnamed::swapped(folder, paths));
        Ok(listing)
    }

    fn sort_in(&mut self, storage: &Files, folder: &Path, path: PathBuf) {
        let name = path.file_name().unwrap_or_default();
        let name = &*name.to_string_lossy().into_owned();
        self.traces.note(name, &path);
        if let Some(defect) = misnamed::defect(storage, folder, &path, name) {
            self.defects.push(defect);
        }
        let why = if name.ends_with(".deleted") {
            "to be deleted"
        } else if name.ends_with(".part") || name == "bootstrap.checkpoint.tmp" {
            "being written when the node stopped"
        } else if name.ends_with(".swap") || name.ends_with(".cleaned") {
            "left over from a compaction, which metadata logs never have"
        } else if name == "bootstrap.checkpoint" {
            "bootstrap records for the first leader, not cluster state"
        } else {
            match FileKind::of_name(name) {
                // Opening a pipe could block forever.
                Some(_) if storage.is_irregular(&path) => "it is not a regular file",
                Some(FileKind::Segment { base }) if name.ends_with(".log") => {
                    return self.segments.push((base, path));
                }
                Some(FileKind::Checkpoint { end, epoch }) if name.ends_with(".checkpoint") => {
                    return self.checkpoints.push((epoch, end, path));
                }
                _ if name.ends_with(".log") || name.ends_with(".checkpoint") => {
                    "it is not named like a segment or snapshot; open it directly"
                }
                _ => return,
            }
        };
        let kind = if name.contains(".checkpoint") {
            "checkpoint"
        } else if name.contains(".log") {
            "segment"
        } else {
            return;
        };
        self.passed_over.push(IgnoredFile { path: path.into(), kind: kind.into(), why: why.into() });
    }

    /// Whether the directory directly holds segments or snapshots.
    pub(crate) fn is_state(&self) -> bool {
        !self.segments.is_empty() || !self.checkpoints.is_empty()
    }
}
