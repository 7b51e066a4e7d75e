//! The names in a metadata directory: which of them are segments and snapshots, and which are
//! skipped.

use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset};
use crate::base::sort::sort_by;
use crate::log::file::{FileKind, file_name};
use crate::source::Storage;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A segment or snapshot of the directory that is not part of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredFile {
    /// Where it is.
    pub path: Arc<Path>,
    /// `segment` or `checkpoint`, by its name.
    pub kind: String,
    /// Why it is ignored, for display.
    pub reason: String,
}

impl IgnoredFile {
    /// The reason for ignoring a snapshot that ends after the requested offset or time.
    pub(crate) const REASON_AFTER_CUTOFF: &str = "later than the requested time or offset";
    /// Replaces [`Self::REASON_AFTER_CUTOFF`] once the requested offset reaches the snapshot.
    const REASON_REDUNDANT: &str = "an older one and the log give the same state";

    pub(crate) fn new(path: &Path, reason: &str) -> Self {
        let kind = if file_name(path).contains(".checkpoint") { "checkpoint" } else { "segment" };
        Self { path: path.into(), kind: kind.into(), reason: reason.into() }
    }

    pub(crate) fn is_snapshot(&self) -> bool {
        self.kind == "checkpoint"
    }

    /// Updates the reason for a new last offset of the state.
    pub(crate) fn update_cutoff_reason(&mut self, cutoff: Option<Offset>) {
        if self.reason == Self::REASON_AFTER_CUTOFF || self.reason == Self::REASON_REDUNDANT {
            let end = FileKind::from_name(&file_name(&self.path)).and_then(FileKind::snapshot_end);
            let is_later = cutoff.is_some_and(|until| end > Some(until.plus(1)));
            self.reason = if is_later { Self::REASON_AFTER_CUTOFF } else { Self::REASON_REDUNDANT }
                .to_owned();
        }
    }
}

/// The files of a directory.
#[derive(Clone, Debug, Default)]
pub(crate) struct DirListing {
    /// All of them, sorted.
    pub(crate) paths: Vec<PathBuf>,
    /// By base offset.
    pub(crate) segments: Vec<(Offset, PathBuf)>,
    /// The greatest (epoch, end offset) first.
    pub(crate) snapshots: Vec<(Epoch, Offset, PathBuf)>,
    pub(crate) ignored_files: Vec<IgnoredFile>,
}

impl DirListing {
    pub(crate) fn load(storage: &Storage, dir: &Path) -> Result<Self> {
        let mut paths = storage.list(dir).map_err(|error| Error::io(error, dir))?;
        sort_by(&mut paths, |a, b| a.as_os_str().cmp(b.as_os_str()));
        let mut listing = Self::default();
        paths.iter().for_each(|path| listing.add_file(storage, path));
        sort_by(&mut listing.snapshots, |a, b| b.cmp(a));
        Ok(Self { paths, ..listing })
    }

    fn add_file(&mut self, storage: &Storage, path: &Path) {
        let name = file_name(path);
        if !name.contains(".log") && !name.contains(".checkpoint") {
            return;
        }
        let extension = name.rsplit('.').next().unwrap_or_default();
        let reason = match (FileKind::from_name(&name), extension) {
            (_, "deleted") => "to be deleted",
            _ if extension == "part" || name == "bootstrap.checkpoint.tmp" => {
                "being written when the node stopped"
            }
            (_, "swap" | "cleaned") => {
                "left over from a compaction, which metadata logs never have"
            }
            (Some(FileKind::Bootstrap), _) => {
                "bootstrap records for the first leader, not cluster state"
            }
            // Opening a pipe could block forever.
            (Some(_), _) if storage.is_non_regular(path) => "it is not a regular file",
            (Some(FileKind::Segment { base_offset }), "log") => {
                return self.segments.push((base_offset, path.into()));
            }
            (Some(FileKind::Snapshot { snapshot_end, epoch }), "checkpoint") => {
                return self.snapshots.push((epoch, snapshot_end, path.into()));
            }
            (_, "log" | "checkpoint") => {
                "it is not named like a segment or snapshot; open it directly"
            }
            _ => return,
        };
        self.ignored_files.push(IgnoredFile::new(path, reason));
    }

    /// Whether the directory directly holds segments or snapshots.
    pub(crate) fn has_log_files(&self) -> bool {
        !self.segments.is_empty() || !self.snapshots.is_empty()
    }
}
