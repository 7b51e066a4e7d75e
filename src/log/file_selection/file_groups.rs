//! Segments that were named one by one, as a shell does for `DIR/*.log`. Those of one directory
//! are one log.

use crate::log::discovery::file_type::may_be_log_file;
use crate::log::discovery::listing::DirListing;
use crate::log::discovery::search::SINGLE_FILES_SUFFIX;
use crate::log::file::{FileKind, file_name, parse_log_file_offset};
use crate::log::side_files::METADATA_DIR_SIDE_FILES;
use crate::source::{Storage, default_to_current_dir};
use itertools::Itertools as _;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Which of some paths are read together. The path of its first segment stands for each group.
#[derive(Debug, Default)]
pub struct FileGroups {
    listing_by_first_segment: HashMap<PathBuf, Arc<DirListing>>,
    /// The other paths of all groups, as they were given.
    other_members: HashSet<PathBuf>,
    /// For each path of a directory whose files were all given, as by `DIR/*`: that directory.
    whole_dir_by_member: HashMap<PathBuf, PathBuf>,
}

impl FileGroups {
    /// Groups the segments of each directory with the other files that were given of it. Snapshots
    /// without a segment stay separate, as copies from different times.
    pub(crate) fn find<'a>(paths: impl IntoIterator<Item = &'a Path>) -> Self {
        let mut paths_by_dir: BTreeMap<PathBuf, Vec<&Path>> = BTreeMap::new();
        for path in paths.into_iter().filter(|path| has_kafka_name(path)) {
            let dir = default_to_current_dir(path.parent().unwrap_or(path));
            paths_by_dir.entry(Storage::Disk.canonical(dir)).or_default().push(path);
        }

        let mut groups = Self::default();
        for (dir, paths) in &paths_by_dir {
            if is_whole_dir(dir, paths) {
                let members = paths.iter().map(|path| (path.to_path_buf(), dir.clone()));
                groups.whole_dir_by_member.extend(members);
            } else if paths.len() > 1 {
                groups.add(paths);
            }
        }
        groups
    }

    fn add(&mut self, paths: &[&Path]) {
        let segments = paths.iter().filter(|path| is_segment(path));
        let Some(&first) = segments.min_by_key(|path| path.file_name()) else { return };

        // The directory may be spelled differently in each path.
        let names = paths.iter().filter_map(|path| path.file_name()).sorted().dedup();
        let mut listing = DirListing::default();
        for path in names.map(|name| first.with_file_name(name)) {
            let name = file_name(&path);
            match FileKind::from_name(&name) {
                Some(FileKind::Segment { base_offset }) if is_segment(&path) => {
                    listing.segments.push((base_offset, path));
                }
                Some(FileKind::Snapshot { snapshot_end, epoch })
                    if name.ends_with(".checkpoint") =>
                {
                    listing.snapshots.push((epoch, snapshot_end, path));
                }
                _ => {}
            }
        }
        listing.segments.dedup_by_key(|(base_offset, _)| *base_offset);
        listing.snapshots.sort_by(|a, b| b.cmp(a));

        let others = paths.iter().filter(|path| **path != first);
        self.other_members.extend(others.map(|path| path.to_path_buf()));
        self.listing_by_first_segment.insert(first.to_owned(), Arc::new(listing));
    }

    /// The same files in as few paths as possible, for a command that the user can paste.
    pub(crate) fn without_repeats(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let paths = paths.iter().map(|path| self.whole_dir_by_member.get(path).unwrap_or(path));
        paths.unique_by(|path| Storage::Disk.canonical(path)).cloned().collect()
    }

    /// One path for each input: also without the files that are read with another.
    pub(crate) fn distinct_inputs(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let mut own = paths.to_vec();
        own.retain(|path| !self.other_members.contains(path));
        self.without_repeats(&own)
    }

    /// The files that `path` stands for, if it is the first segment of a group. A bundle keeps a
    /// group in a directory of its own.
    pub(super) fn listing_for(&self, storage: &Storage, path: &Path) -> Option<Arc<DirListing>> {
        if let Some(listing) = self.listing_by_first_segment.get(path) {
            return Some(Arc::clone(listing));
        }
        if !is_bundled_single_file(path) {
            return None;
        }

        let siblings = storage.list(path.parent()?).ok()?;
        let log_files = siblings.iter().map(PathBuf::as_path).filter(|path| may_be_log_file(path));
        Self::find(log_files).listing_by_first_segment.remove(path)
    }
}

/// Whether `paths` are all of Kafka's files in a metadata directory.
fn is_whole_dir(dir: &Path, paths: &[&Path]) -> bool {
    let names: HashSet<_> = paths.iter().map(|path| file_name(path)).collect();
    if !names.contains("quorum-state") || !paths.iter().any(|path| is_segment(path)) {
        return false;
    }

    let Ok(all) = Storage::Disk.list(dir) else { return false };
    all.iter().all(|path| !has_kafka_name(path) || names.contains(&file_name(path)))
}

/// Whether a file was packed into a bundle without the rest of its directory.
pub(super) fn is_bundled_single_file(path: &Path) -> bool {
    path.parent().is_some_and(|dir| file_name(dir).ends_with(SINGLE_FILES_SUFFIX))
}

/// Other suffixes, such as `.log.bak`, are those of a second copy.
fn is_segment(path: &Path) -> bool {
    let name = file_name(path);
    matches!(FileKind::from_name(&name), Some(FileKind::Segment { .. }))
        && (name.ends_with(".log") || name.ends_with(".log.deleted"))
}

/// Whether Kafka keeps a file of this name in a metadata directory.
pub(crate) fn has_kafka_name(path: &Path) -> bool {
    let name = file_name(path);
    let name = name.strip_suffix(".deleted").unwrap_or(&name);
    let is_snapshot = matches!(FileKind::from_name(name), Some(FileKind::Snapshot { .. }))
        && (name.ends_with(".checkpoint") || name.ends_with(".part"));

    is_snapshot
        || METADATA_DIR_SIDE_FILES.contains(&name)
        || parse_log_file_offset(name).is_some_and(|offset| offset.is_ok())
}
