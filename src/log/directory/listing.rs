//! The names in a metadata directory: which of them are segments and snapshots, and which are skipped.

use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset};
use crate::base::problem::Defects;
use crate::log::checks::file_names;
use crate::log::checks::missing_end::LogEndEvidence;
use crate::log::{FileKind, IgnoredFile};
use crate::source::Files;
use std::path::{Path, PathBuf};

/// The relevant files of a directory.
#[derive(Debug, Default)]
pub(crate) struct DirListing {
    /// By base offset.
    pub(crate) segments: Vec<(Offset, PathBuf)>,
    /// The greatest (epoch, end offset) first.
    pub(crate) snapshots: Vec<(Epoch, Offset, PathBuf)>,
    pub(crate) ignored_files: Vec<IgnoredFile>,
    /// Other evidence of a log in the directory.
    pub(crate) end_evidence: LogEndEvidence,
    /// Defects with file names that Kafka mishandles.
    pub(crate) defects: Defects,
}

impl DirListing {
    pub(crate) fn load(storage: &Files, dir: &Path) -> Result<Self> {
        let mut listing = Self::default();
        for path in storage.list(dir).map_err(|e| Error::io(e, dir))? {
            listing.add_file(storage, dir, path);
        }
        listing.segments.sort();
        listing.snapshots.sort_by(|a, b| b.cmp(a));
        listing.ignored_files.sort_by(|a, b| a.path.cmp(&b.path));
        let paths = listing.ignored_files.iter().map(|ignored| &*ignored.path);
        listing.defects.extend(file_names::check_swap_files(dir, paths));
        Ok(listing)
    }

    fn add_file(&mut self, storage: &Files, dir: &Path, path: PathBuf) {
        let name = path.file_name().unwrap_or_default();
        let name = &*name.to_string_lossy().into_owned();
        self.end_evidence.observe(name, &path);
        if let Some(defect) = file_names::check_file_name(storage, dir, &path, name) {
            self.defects.push(defect);
        }
        let reason = if name.ends_with(".deleted") {
            "to be deleted"
        } else if name.ends_with(".part") || name == "bootstrap.checkpoint.tmp" {
            "being written when the node stopped"
        } else if name.ends_with(".swap") || name.ends_with(".cleaned") {
            "left over from a compaction, which metadata logs never have"
        } else if name == "bootstrap.checkpoint" {
            "bootstrap records for the first leader, not cluster state"
        } else {
            match FileKind::from_name(name) {
                // Opening a pipe could block forever.
                Some(_) if storage.is_irregular(&path) => "it is not a regular file",
                Some(FileKind::Segment { base }) if name.ends_with(".log") => {
                    return self.segments.push((base, path));
                }
                Some(FileKind::Snapshot { end, epoch }) if name.ends_with(".checkpoint") => {
                    return self.snapshots.push((epoch, end, path));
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
        self.ignored_files.push(IgnoredFile { path: path.into(), kind: kind.into(), reason: reason.into() });
    }

    /// Whether the directory directly holds segments or snapshots.
    pub(crate) fn has_log_files(&self) -> bool {
        !self.segments.is_empty() || !self.snapshots.is_empty()
    }
}
