//! Older history from the files that Kafka has renamed to `*.deleted`, and removes a minute later
//! or at its next start.
//!
//! Kafka also renames segments that it truncates, so these files are used only where they provably
//! lead up to the log: intact, without a missing offset, and with epochs that never decrease.

use super::loader::LogLoader;
use super::snapshot_selection::is_snapshot_rebuildable;
use crate::base::ids::Offset;
use crate::base::text::counted;
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::scan::ScannedFile;
use crate::log::discovery::file_type::FileContent;
use crate::log::discovery::listing::DirListing;
use crate::log::salvage::trust_mode::mark_applicable_and_find_truncation;
use crate::log::{BaseSnapshot, FileKind, IgnoredFile, Log, TrustMode};
use std::path::Path;
use std::sync::Arc;

fn is_deleted(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "deleted")
}

/// Whether `older` is intact, and `next` continues it.
fn is_intact_predecessor(older: &ScannedFile, next: &ScannedFile) -> bool {
    let entries = &older.entries;
    let first_of_next = next.entries.first();
    let continues =
        |(a, b): (&BatchEntry, &BatchEntry)| a.next_offset() == b.base_offset && a.epoch <= b.epoch;
    older.is_intact()
        && entries.first().map(|first| first.base_offset) == older.kind.base_offset()
        && entries.last().is_some_and(|last| Some(last.next_offset()) == next.kind.base_offset())
        && entries.iter().zip(entries.iter().skip(1).chain(first_of_next)).all(continues)
}

/// Adds the `*.deleted` segments and the snapshot that let replay begin earlier, if the options ask
/// for that time.
pub(super) fn prepend_deleted_files(
    loader: &mut LogLoader,
    listing: &mut DirListing,
    segments: &mut Vec<ScannedFile>,
) {
    let options = &loader.log.options;
    let Some(log_start) =
        segments.first().and_then(|file| file.kind.base_offset()).filter(|start| start.0 > 0)
    else {
        return;
    };
    let live_ends = listing.snapshots.iter().map(|(_, end, _)| *end);
    let live_start = live_ends.filter(|end| *end >= log_start).min().unwrap_or(Offset(i64::MAX));
    let is_earlier = |last: Option<Offset>| last.is_none_or(|last| last.plus(1) < live_start);
    let is_wanted = options.base == BaseSnapshot::EarliestWithDeleted
        || options.at.is_some_and(|at| is_earlier(at.last_offset_in(segments)));
    if !is_wanted || options.follow || options.trust != TrustMode::VerifiedOnly {
        return;
    }
    let with_kind = |file: &IgnoredFile| {
        if !is_deleted(&file.path) {
            return None;
        }
        let name = file.path.file_name()?.to_str()?;
        Some((FileKind::from_name(name)?, Arc::clone(&file.path)))
    };
    // The listing is sorted by name, so these are newest first.
    let mut deleted: Vec<_> = loader.log.ignored_files.iter().rev().filter_map(with_kind).collect();
    deleted.retain(|(_, path)| !loader.log.storage.is_non_regular(path));

    let live_count = segments.len();
    for (_, path) in
        deleted.iter().filter(|(kind, _)| kind.base_offset().is_some_and(|base| base < log_start))
    {
        match loader.read(path, false) {
            Ok((FileContent::Segment, older))
                if segments.first().is_some_and(|next| is_intact_predecessor(&older, next)) =>
            {
                segments.insert(0, older);
            }
            _ => break,
        }
    }
    let added = segments.len() - live_count;
    mark_applicable_and_find_truncation(&mut segments[..added], None, TrustMode::VerifiedOnly);
    let start = segments.first().and_then(|file| file.kind.base_offset()).unwrap_or(log_start);

    // A log that begins at offset 0 needs no snapshot.
    let needs_snapshot = start.0 > 0;
    let oldest_snapshot = deleted.iter().rev().find_map(|(kind, path)| {
        let FileKind::Snapshot { snapshot_end: end, epoch } = *kind else { return None };
        if !needs_snapshot || !(start..live_start).contains(&end) {
            return None;
        }

        let (content, file) = loader.read(path, false).ok()?;
        let is_usable = content == FileContent::Snapshot && file.has_footer && file.is_intact();
        (is_usable && is_snapshot_rebuildable(segments, start, &file))
            .then(|| (epoch, end, path.to_path_buf()))
    });
    if needs_snapshot && oldest_snapshot.is_none() {
        segments.drain(..added);
        return;
    }
    let snapshot = oldest_snapshot.as_ref().map(|(.., path)| &**path);
    let used: Vec<&Path> = segments.iter().map(|segment| &*segment.path).chain(snapshot).collect();
    loader.log.ignored_files.retain(|file| !used.contains(&&*file.path));
    listing.snapshots.extend(oldest_snapshot);
}

impl Log {
    /// Whether the directory has `*.deleted` files that were not read.
    pub(crate) fn has_unread_deleted_files(&self) -> bool {
        self.ignored_files.iter().any(|file| is_deleted(&file.path))
    }

    /// Whether [`BaseSnapshot::EarliestWithDeleted`] may begin earlier than this log does.
    pub(crate) fn may_have_unread_history(&self) -> bool {
        if self.rewind.is_some() {
            return false;
        }
        !self.starts_from_earliest_base()
            || self.may_be_rewound()
            || self.is_in_series()
            || (self.first_applied_offset.0 > 0 && self.has_unread_deleted_files())
    }

    /// Says that `*.deleted` files were read, if any were.
    #[doc(hidden)]
    pub fn deleted_files_note(&self) -> Option<String> {
        let count = self.files.iter().filter(|file| is_deleted(&file.path)).count();
        let files = counted(count, "*.deleted file that leads", "*.deleted files that lead");
        (count > 0 && self.dir.is_some())
            .then(|| format!("also read {files} up to the log; a running node removes such files"))
    }
}
