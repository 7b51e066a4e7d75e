//! Files that were named one by one, as a shell does for `DIR/*`. The segments of a directory and
//! the snapshots that were given with them are one log.

use crate::log::discovery::listing::{DirListing, has_exact_name, has_kafka_name};
use crate::log::discovery::search::SINGLE_FILES_SUFFIX;
use crate::log::file::file_name;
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
    /// Groups the segments of each directory with the other files that were given of it. If only
    /// one directory has segments, it gets the snapshots from elsewhere too. Snapshots without a
    /// segment stay separate, as copies from different times.
    pub(crate) fn find(storage: &Storage, paths: &[PathBuf]) -> Self {
        let mut groups = Self::default();
        if paths.len() < 2 {
            return groups;
        }

        let mut paths_by_dir: BTreeMap<PathBuf, Vec<&Path>> = BTreeMap::new();
        for path in paths {
            let dir = default_to_current_dir(path.parent().unwrap_or(path));
            paths_by_dir.entry(storage.canonical(dir)).or_default().push(path);
        }

        let mut with_segments = Vec::new();
        let mut without_segments = Vec::new();
        for (dir, paths) in paths_by_dir {
            if is_whole_dir(&dir, &paths) {
                for path in paths.into_iter().filter(|path| has_kafka_name(path)) {
                    groups.whole_dir_by_member.insert(path.to_owned(), dir.clone());
                }
                continue;
            }

            let listing = list_files(storage, &paths);
            if listing.segments.is_empty() {
                without_segments.extend(paths);
            } else {
                with_segments.push((paths, listing));
            }
        }

        if let [(paths, listing)] = with_segments.as_mut_slice()
            && !without_segments.is_empty()
        {
            paths.append(&mut without_segments);
            *listing = list_files(storage, paths);
        }
        for (paths, listing) in with_segments {
            groups.add(storage, &paths, listing);
        }
        groups
    }

    fn add(&mut self, storage: &Storage, paths: &[&Path], mut listing: DirListing) {
        let Some((_, first)) = listing.segments.first().cloned() else { return };

        // A second copy of a file stays an input of its own, and so does anything that is not
        // Kafka's.
        let used = listing.log_files().chain(&listing.snapshots_without_id);
        let used: HashSet<PathBuf> = used.map(|path| storage.canonical(path)).collect();
        let duplicates = std::mem::take(&mut listing.duplicates);
        let mut others = paths.to_vec();
        others.retain(|path| {
            *path != first
                && duplicates.iter().all(|duplicate| duplicate != path)
                && (has_kafka_name(path) || used.contains(&storage.canonical(path)))
        });
        if others.is_empty() {
            return;
        }

        listing.ignored_files.retain(|file| has_kafka_name(&file.path));
        for file in &mut listing.ignored_files {
            file.needs_note = true;
        }
        self.other_members.extend(others.into_iter().map(Path::to_owned));
        self.listing_by_first_segment.insert(first, Arc::new(listing));
    }

    /// Notes that a path is read along with the others, and is no input by itself.
    pub(crate) fn add_server_properties(&mut self, path: &Path) {
        self.other_members.insert(path.to_owned());
    }

    /// Whether `path` is the first segment of a group, and so stands for it.
    pub(crate) fn is_group(&self, path: &Path) -> bool {
        self.listing_by_first_segment.contains_key(path)
    }

    /// Whether `path` is read together with another.
    pub(crate) fn contains(&self, path: &Path) -> bool {
        self.is_group(path)
            || self.other_members.contains(path)
            || self.whole_dir_by_member.contains_key(path)
    }

    /// The same files in as few paths as possible, for a command that the user can paste.
    pub(crate) fn without_repeats(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let paths = paths.iter().map(|path| self.whole_dir_by_member.get(path).unwrap_or(path));
        paths.unique_by(|path| Storage::Disk.canonical(path)).cloned().collect()
    }

    /// One path for each input: also without the files that are read with another.
    pub(crate) fn distinct_inputs(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let mut inputs = paths.to_vec();
        inputs.retain(|path| !self.other_members.contains(path));
        self.without_repeats(&inputs)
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
        Self::find(storage, &siblings).listing_by_first_segment.remove(path)
    }
}

/// The same file may be given twice, and spelled differently.
fn list_files(storage: &Storage, paths: &[&Path]) -> DirListing {
    let distinct = paths.iter().copied().sorted().unique_by(|path| storage.canonical(path));
    DirListing::of_given_files(storage, &distinct.collect_vec())
}

/// Whether `paths` are all of Kafka's files in a metadata directory.
fn is_whole_dir(dir: &Path, paths: &[&Path]) -> bool {
    let names: HashSet<_> = paths.iter().map(|path| file_name(path)).collect();
    let is_segment = |path: &&Path| has_exact_name(path) && file_name(path).ends_with(".log");
    if !names.contains("quorum-state") || !paths.iter().any(is_segment) {
        return false;
    }

    let Ok(all) = Storage::Disk.list(dir) else { return false };
    all.iter().all(|path| !has_kafka_name(path) || names.contains(&file_name(path)))
}

/// Whether a file was packed into a bundle without the rest of its directory.
pub(super) fn is_bundled_single_file(path: &Path) -> bool {
    path.parent().is_some_and(|dir| file_name(dir).ends_with(SINGLE_FILES_SUFFIX))
}
