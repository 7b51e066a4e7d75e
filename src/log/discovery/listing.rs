//! Decides which files are segments and snapshots, and which are skipped.
//!
//! In a metadata directory the names decide, as they do for Kafka. Anywhere else, a file that does
//! not have one of Kafka's names is recognized by its content.

use super::file_type::{
    FileContent, TEXT_DESCRIPTION, may_be_log_file, sniff_content, sniff_renamed_file,
};
use super::search::LOG_DIR_ONLY_FILES;
use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset};
use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::without_errno;
use crate::log::file::{FileKind, describe_leftover, file_name, parse_log_file_offset};
use crate::log::side_files::METADATA_DIR_SIDE_FILES;
use crate::source::{Storage, UnreadReason, is_apple_double};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const BOOTSTRAP_REASON: &str = "bootstrap records for the first leader, not cluster state";

/// A segment or snapshot of the directory that is not part of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredFile {
    /// Where it is.
    pub path: Arc<Path>,
    /// `segment` or `checkpoint`, by its name.
    pub kind: String,
    /// Why it is ignored, for display.
    pub reason: String,
    /// Whether the user may expect it to be read, unlike an older snapshot or Kafka's leftovers.
    pub(crate) needs_note: bool,
    pub(crate) cause: IgnoreCause,
}

/// The reasons for ignoring a file that later decisions depend on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IgnoreCause {
    /// It is a segment of a topic.
    TopicData,
    /// It is a snapshot that was later than the requested offset when the log was opened.
    AfterCutoff,
    Other,
}

impl IgnoredFile {
    /// The reason for ignoring a snapshot that ends after the requested offset or time.
    const REASON_AFTER_CUTOFF: &str = "later than the requested time or offset";
    /// Replaces [`Self::REASON_AFTER_CUTOFF`] once the requested offset reaches the snapshot.
    const REASON_REDUNDANT: &str = "an older one and the log give the same state";

    pub(crate) fn new(path: &Path, reason: &str) -> Self {
        let name = file_name(path);
        let is_snapshot = name.contains(".checkpoint")
            || FileKind::find_in_name(&name).is_some_and(FileKind::is_snapshot);
        let kind = if is_snapshot { "checkpoint" } else { "segment" };
        Self {
            path: path.into(),
            kind: kind.into(),
            reason: reason.into(),
            needs_note: false,
            cause: IgnoreCause::Other,
        }
    }

    pub(crate) fn with_note(path: &Path, reason: &str) -> Self {
        Self { needs_note: true, ..Self::new(path, reason) }
    }

    pub(crate) fn topic_data(path: &Path) -> Self {
        let reason = UnreadReason::TopicData.to_string();
        Self { cause: IgnoreCause::TopicData, ..Self::new(path, &reason) }
    }

    pub(crate) fn after_cutoff(path: &Path) -> Self {
        Self { cause: IgnoreCause::AfterCutoff, ..Self::new(path, Self::REASON_AFTER_CUTOFF) }
    }

    pub(crate) fn is_snapshot(&self) -> bool {
        self.kind == "checkpoint"
    }

    pub(crate) fn is_topic_data(&self) -> bool {
        self.cause == IgnoreCause::TopicData
    }

    /// Updates the reason for a new last offset of the state.
    pub(crate) fn update_cutoff_reason(&mut self, cutoff: Option<Offset>) {
        if self.cause == IgnoreCause::AfterCutoff {
            let end =
                FileKind::find_in_name(&file_name(&self.path)).and_then(FileKind::snapshot_end);
            let is_later = cutoff.is_some_and(|until| end > Some(until.plus(1)));
            self.reason = if is_later { Self::REASON_AFTER_CUTOFF } else { Self::REASON_REDUNDANT }
                .to_owned();
        }
    }
}

/// The files of a metadata directory, or some loose ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct DirListing {
    /// All files of a metadata directory, sorted.
    pub(crate) paths: Vec<PathBuf>,
    /// By base offset. Loose files can share one.
    pub(crate) segments: Vec<(Offset, PathBuf)>,
    /// The base offsets of the loose segments that are shorter than another one at their offset.
    pub(crate) short_segments: HashSet<Offset>,
    /// The greatest (epoch, end offset) first.
    pub(crate) snapshots: Vec<(Epoch, Offset, PathBuf)>,
    /// Only its name says where a snapshot ends, and these have lost that.
    pub(crate) snapshots_without_id: Vec<PathBuf>,
    /// The segments and snapshots that are in gzip or zstd.
    pub(crate) compressed_files: HashSet<PathBuf>,
    pub(crate) ignored_files: Vec<IgnoredFile>,
}

impl DirListing {
    /// Lists a metadata directory.
    pub(crate) fn load(storage: &Storage, dir: &Path) -> Result<Self> {
        let paths = storage.list(dir).map_err(|error| Error::io(error, dir))?;
        Ok(Self::by_name(storage, paths))
    }

    /// Lists files as Kafka does.
    pub(super) fn by_name(storage: &Storage, mut paths: Vec<PathBuf>) -> Self {
        sort_by(&mut paths, |a, b| a.as_os_str().cmp(b.as_os_str()));
        let mut listing = Self::default();
        for path in &paths {
            if !listing.add_by_name(storage, path) {
                listing.ignore_misnamed(path);
            }
        }
        listing.sort();
        Self { paths, ..listing }
    }

    /// Lists files that are in no metadata directory. `is_given` says which ones the user has
    /// named.
    pub(crate) fn of_loose_files(
        storage: &Storage,
        paths: &[PathBuf],
        is_given: &dyn Fn(&Path) -> bool,
    ) -> Self {
        let mut listing = Self::default();
        let paths = paths.iter().filter(|path| !is_apple_double(path));
        for path in paths.unique_by(|path| storage.canonical(path)) {
            let name = file_name(path);
            // Whoever names a `*.deleted` segment wants it read.
            if let Some(kind) = FileKind::from_name(&name)
                && name.ends_with(".log.deleted")
                && is_given(path)
            {
                listing.add(kind, path);
            } else if !listing.add_by_name(storage, path) {
                listing.add_by_content(storage, path);
            }
        }
        listing.sort();
        listing
    }

    /// The segments and snapshots that `includes` selects, without any other files.
    pub(crate) fn only_log_files(&self, includes: impl Fn(&Path) -> bool) -> Self {
        let mut part = Self { paths: Vec::new(), ignored_files: Vec::new(), ..self.clone() };
        part.segments.retain(|(_, path)| includes(path));
        part.snapshots.retain(|(.., path)| includes(path));
        part.snapshots_without_id.retain(|path| includes(path));
        part
    }

    /// Adds the snapshots of another folder.
    pub(crate) fn add_snapshots_of(&mut self, other: &Self) {
        self.snapshots.extend_from_slice(&other.snapshots);
        self.snapshots_without_id.extend_from_slice(&other.snapshots_without_id);
        self.compressed_files.extend(other.compressed_files.iter().cloned());
        self.sort();
    }

    /// Returns whether the name says what the file is.
    fn add_by_name(&mut self, storage: &Storage, path: &Path) -> bool {
        let name = file_name(path);
        if !name.contains(".log") && !name.contains(".checkpoint") {
            return has_kafka_name(path)
                || LOG_DIR_ONLY_FILES.contains(&&*name)
                || name == ".lock"
                || name.ends_with(".properties");
        }

        let reason = match (describe_leftover(&name), FileKind::from_name(&name)) {
            (Some(reason), _) => reason,
            _ if name.contains("bootstrap.checkpoint") => BOOTSTRAP_REASON,
            (None, Some(kind)) if has_exact_name(path) => {
                // Opening a pipe could block forever.
                if !storage.is_non_regular(path) {
                    self.add(kind, path);
                    return true;
                }
                "it is not a regular file"
            }
            _ => return false,
        };
        self.ignored_files.push(IgnoredFile::new(path, reason));
        true
    }

    fn ignore_misnamed(&mut self, path: &Path) {
        if !may_be_log_file(path) {
            return;
        }
        let mut file = IgnoredFile::new(path, "Kafka does not read a file of this name");
        // With one of Kafka's extensions, its name is a problem of its own.
        file.needs_note = path.extension().is_none_or(|it| it != "log" && it != "checkpoint");
        self.ignored_files.push(file);
    }

    fn add_by_content(&mut self, storage: &Storage, path: &Path) {
        if !storage.is_file(path) {
            return;
        }
        let named =
            if may_be_log_file(path) { FileKind::find_in_name(&file_name(path)) } else { None };
        let file = match (sniff_renamed_file(storage, path), named) {
            (Ok(file), _) => file,
            (Err(error), _) if UnreadReason::of_io(&error) == Some(&UnreadReason::TopicData) => {
                return self.ignore_if_log_file(path, &error.to_string());
            }
            // Reading it reports the error.
            (Err(_), Some(kind)) => return self.add(kind, path),
            (Err(error), None) => return self.ignore_if_log_file(path, &without_errno(&error)),
        };

        match file.content {
            FileContent::Snapshot if file.kind == FileKind::Bootstrap => {
                return self.ignored_files.push(IgnoredFile::new(path, BOOTSTRAP_REASON));
            }
            FileContent::Snapshot if file.kind.snapshot_end().is_none() => {
                self.snapshots_without_id.push(path.into());
            }
            FileContent::Segment | FileContent::Snapshot => self.add(file.kind, path),
            FileContent::Empty if named.is_some() => self.add(file.kind, path),
            // Such as a server log, a checksum, or the output of kafka-dump-log.
            FileContent::OtherKnownType(_) => return,
            // The search decides what becomes of it.
            FileContent::Archive(_) if named.is_none() => return,
            other => {
                return self.ignore_if_log_file(path, &format!("it is {}", other.description()));
            }
        }
        if file.is_compressed {
            self.compressed_files.insert(path.into());
        }
    }

    fn ignore_if_log_file(&mut self, path: &Path, reason: &str) {
        if may_be_log_file(path) {
            self.ignored_files.push(IgnoredFile::with_note(path, reason));
        }
    }

    fn add(&mut self, kind: FileKind, path: &Path) {
        match kind {
            FileKind::Segment { base_offset } => self.segments.push((base_offset, path.into())),
            FileKind::Snapshot { snapshot_end, epoch } => {
                self.snapshots.push((epoch, snapshot_end, path.into()));
            }
            FileKind::Bootstrap | FileKind::SnapshotWithoutId { .. } => {}
        }
    }

    /// Of two files at one offset, the one with Kafka's own name comes first.
    fn sort(&mut self) {
        sort_by_key(&mut self.segments, |(base, path)| (*base, !has_exact_name(path)));
        sort_by_key(&mut self.snapshots, |(epoch, end, path)| {
            (Reverse((*epoch, *end)), !has_exact_name(path))
        });
    }

    /// The segments and snapshots, even those whose offsets are unknown.
    pub(crate) fn all_log_files(&self) -> impl Iterator<Item = &PathBuf> {
        let segments = self.segments.iter().map(|(_, path)| path);
        let snapshots = self.snapshots.iter().map(|(.., path)| path);
        segments.chain(snapshots).chain(&self.snapshots_without_id)
    }

    pub(crate) fn has_snapshots(&self) -> bool {
        !self.snapshots.is_empty() || !self.snapshots_without_id.is_empty()
    }

    /// Whether there are snapshots, and none has an offset.
    pub(crate) fn lacks_snapshot_id(&self) -> bool {
        self.snapshots.is_empty() && !self.snapshots_without_id.is_empty()
    }

    /// Whether there are segments, or snapshots whose offsets are known.
    pub(crate) fn has_log_files(&self) -> bool {
        !self.segments.is_empty() || !self.snapshots.is_empty()
    }

    /// Whether these files are metadata, and not the data of a topic. A file that the user may not
    /// read counts, so that opening it reports that.
    pub(super) fn holds_metadata(&self, storage: &Storage) -> bool {
        let is_metadata = |path: &Path, is_snapshot: bool| match sniff_content(storage, path) {
            Ok(FileContent::Segment | FileContent::Snapshot) => true,
            // Topics have no snapshots, so this is a backup or a download that has failed.
            Ok(FileContent::Empty | FileContent::OtherKnownType(TEXT_DESCRIPTION)) => is_snapshot,
            Ok(_) => false,
            Err(error) => error.as_permission_denied().is_some(),
        };

        // A renamed file is listed only for its content.
        let mut ends = self.segments.first().into_iter().chain(self.segments.last());
        self.all_log_files().any(|path| !has_exact_name(path))
            || self.snapshots.iter().any(|(.., path)| is_metadata(path, true))
            || ends.any(|(_, path)| is_metadata(path, false))
    }
}

/// Whether a file is a segment or snapshot, by its name or else by its content.
pub(crate) fn is_log_file(storage: &Storage, path: &Path) -> bool {
    let listing = DirListing::of_loose_files(storage, &[path.to_owned()], &|_| true);
    storage.is_file(path) && listing.all_log_files().next().is_some()
}

/// Whether this is exactly what Kafka calls a segment or a finished snapshot.
pub(crate) fn has_exact_name(path: &Path) -> bool {
    let name = file_name(path);
    let extension = name.split_once('.').map(|(_, extension)| extension);
    matches!(extension, Some("log" | "checkpoint")) && FileKind::from_name(&name).is_some()
}

/// Whether Kafka keeps a file of this name in a metadata directory.
pub(crate) fn has_kafka_name(path: &Path) -> bool {
    let name = file_name(path);
    let name = name.trim_suffix(".deleted");
    let is_snapshot = matches!(FileKind::from_name(name), Some(FileKind::Snapshot { .. }))
        && (name.ends_with(".checkpoint") || name.ends_with(".part"));

    is_snapshot
        || METADATA_DIR_SIDE_FILES.contains(&name)
        || parse_log_file_offset(name).is_some_and(|offset| offset.is_ok())
}
