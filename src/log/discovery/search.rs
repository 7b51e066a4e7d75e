//! Finds metadata directories, log directories and what belongs to them, on disk and in archives
//! alike.

use super::file_type::may_be_log_file;
use super::listing::{DirListing, has_exact_name};
use crate::base::error::{Error, Result};
use crate::base::sort::sort_by;
use crate::log::file::{
    FileKind, METADATA_DIR, file_name, has_metadata_dir_name, has_partition_dir_name,
};
use crate::log::file_selection::file_groups::FileGroups;
use crate::log::side_files::is_data_partition;
use crate::source::{DirEntry, EntryKind, Storage};
use std::collections::{HashSet, VecDeque};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Files that only a log directory has.
// Kafka: MetaPropertiesEnsemble, LogManager, ReplicaManager, CleanShutdownFileHandler.
pub(crate) const LOG_DIR_ONLY_FILES: [&str; 7] = [
    "meta.properties",
    "bootstrap.checkpoint",
    "recovery-point-offset-checkpoint",
    "log-start-offset-checkpoint",
    "replication-offset-checkpoint",
    "cleaner-offset-checkpoint",
    ".kafka_cleanshutdown",
];

/// The file in the top directory of a bundle that lists all others.
pub(crate) const BUNDLE_MANIFEST: &str = "kraftlens-manifest.json";
/// An empty file beside it. It is packed first and the manifest last, so a bundle that was cut
/// short has only this.
pub(crate) const BUNDLE_START_MARKER: &str = "kraftlens-manifest.required";
/// A directory with either is the top of a bundle.
pub(crate) const BUNDLE_TOP_FILES: [&str; 2] = [BUNDLE_MANIFEST, BUNDLE_START_MARKER];

/// What a bundle has in a log directory in place of its partitions: a directory, and the file in
/// it. Kafka cannot parse that name as a partition, so a broker refuses to start on an unpacked
/// bundle, instead of serving it as an empty disk.
pub(crate) const BUNDLED_PARTITIONS_DIR: &str = "kraftlens-partitions";
pub(crate) const BUNDLED_PARTITIONS_FILE: &str = "summaries.jsonl";

/// What a bundle appends to the name of a directory whose segments or snapshots were given one by
/// one.
pub(crate) const SINGLE_FILES_SUFFIX: &str = ".single-files";

const ARCHIVE_SUFFIXES: [&str; 5] = [".tar", ".tgz", ".tar.gz", ".tar.zst", ".zip"];

/// Why one of [`DiscoveredPaths::stray_files`] is not used.
pub(crate) const STRAY_FILE_REASON: &str =
    "it holds metadata, but is not part of the copies beside it; pass it by itself to read it";

/// Support bundles are deep, but a search that was started at `/` has to end.
const MAX_DIRECTORIES: usize = 50_000;
const MAX_DEPTH: u32 = 32;
/// As in `monday/node-1/data`.
const MAX_COPY_DEPTH: u32 = 3;

/// Whether a search draws conclusions from an entry of this name.
pub(crate) fn is_discovery_marker(name: &str) -> bool {
    let others = [
        "quorum-state",
        "lost+found",
        BUNDLE_MANIFEST,
        BUNDLE_START_MARKER,
        BUNDLED_PARTITIONS_DIR,
    ];
    LOG_DIR_ONLY_FILES.contains(&name)
        || others.contains(&name)
        || name.starts_with(crate::log::BACKUP_DIR_PREFIX)
        || name.ends_with(SINGLE_FILES_SUFFIX)
}

/// Whether a directory directly contains metadata segments or snapshots under Kafka's names. No
/// file of another name is opened.
pub(crate) fn contains_metadata(storage: &Storage, dir: &Path) -> bool {
    let Ok(mut paths) = storage.list(dir) else { return false };
    paths.retain(|path| has_exact_name(path));
    DirListing::of_dir(storage, dir, paths).holds_metadata(storage, dir)
}

/// Whether this is a directory of backups, some of which are bare snapshots.
fn has_snapshots_beside_copies(storage: &Storage, dir: &Path, entries: &[DirEntry]) -> bool {
    let is_from_a_node = entries.iter().any(|entry| {
        let name = file_name(&entry.path);
        name == "quorum-state"
            || LOG_DIR_ONLY_FILES.contains(&&*name)
            || matches!(FileKind::from_name(&name), Some(FileKind::Segment { .. }))
    });
    !is_from_a_node
        && !has_metadata_dir_name(dir)
        && entries.iter().any(|entry| may_be_copy(storage, entry, MAX_COPY_DEPTH))
}

fn may_be_copy(storage: &Storage, entry: &DirEntry, depth: u32) -> bool {
    let name = file_name(&entry.path);
    if ARCHIVE_SUFFIXES.iter().any(|end| name.ends_with(end))
        || storage.is_dir(&entry.path.join(METADATA_DIR))
        || contains_metadata(storage, &entry.path)
    {
        return true;
    }
    if depth == 0 || entry.kind != EntryKind::Dir {
        return false;
    }

    let children = storage.entries(&entry.path).unwrap_or_default();
    children.iter().any(|child| may_be_copy(storage, child, depth.saturating_sub(1)))
}

/// What a search found. Each list is sorted, and has no two paths that lead to the same place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DiscoveredPaths {
    /// Directories with metadata segments or snapshots.
    pub metadata_dirs: Vec<PathBuf>,
    /// Metadata directories, by their name or their small files, that have neither.
    pub empty_metadata_dirs: Vec<PathBuf>,
    /// Directories as `log.dirs` names them.
    pub log_dirs: Vec<PathBuf>,
    /// Snapshots outside all of these, folders whose renamed files are one log, and the files that
    /// went into a bundle one by one.
    pub single_files: Vec<PathBuf>,
    /// Metadata that is not read: loose files among the directories of nodes, and nodes inside a
    /// folder that has a log itself.
    pub stray_files: Vec<PathBuf>,
    /// Files that are named like archives, and compressed snapshots. They were not searched.
    pub archives: Vec<PathBuf>,
    /// Files named `server.properties`.
    pub server_properties_files: Vec<PathBuf>,
    /// The manifests of bundles.
    pub manifests: Vec<PathBuf>,
    /// Directories that the current user cannot list, which may contain more.
    pub unreadable_dirs: Vec<PathBuf>,
}

impl DiscoveredPaths {
    fn lists_mut(&mut self) -> [&mut Vec<PathBuf>; 9] {
        [
            &mut self.metadata_dirs,
            &mut self.empty_metadata_dirs,
            &mut self.log_dirs,
            &mut self.single_files,
            &mut self.stray_files,
            &mut self.archives,
            &mut self.server_properties_files,
            &mut self.manifests,
            &mut self.unreadable_dirs,
        ]
    }

    pub(crate) fn append(&mut self, mut other: Self) {
        self.lists_mut()
            .into_iter()
            .zip(other.lists_mut())
            .for_each(|(paths, more)| paths.append(more));
    }

    /// Whether it has metadata or a log directory.
    pub(crate) fn has_kafka_data(&self) -> bool {
        [&self.metadata_dirs, &self.empty_metadata_dirs, &self.log_dirs, &self.single_files]
            .iter()
            .any(|list| !list.is_empty())
    }

    /// Records what a directory is, and returns those of its subdirectories that may hold more.
    fn visit_dir(
        &mut self,
        storage: &Storage,
        dir: &Path,
        entries: Vec<DirEntry>,
    ) -> Vec<DirEntry> {
        let has = |wanted: &str| entries.iter().any(|entry| entry.path.ends_with(wanted));
        if file_name(dir).ends_with(SINGLE_FILES_SUFFIX) {
            let mut paths: Vec<_> = entries.into_iter().map(|entry| entry.path).collect();
            paths.retain(|path| may_be_log_file(path));
            self.single_files.extend(FileGroups::find(storage, &paths).distinct_inputs(&paths));
            return Vec::new();
        }
        if has("server.properties") && !has_metadata_dir_name(dir) {
            let path = dir.join("server.properties");
            if !storage.is_dir(&path) {
                self.server_properties_files.push(path);
            }
        }

        let files = entries.iter().filter(|entry| entry.kind != EntryKind::Dir);
        let listing = DirListing::of_dir(storage, dir, files.map(|it| it.path.clone()).collect());
        let holds_metadata = listing.holds_metadata(storage, dir);
        let is_loose = holds_metadata && listing.is_loose;
        if holds_metadata && !is_loose && !has_snapshots_beside_copies(storage, dir, &entries) {
            self.metadata_dirs.push(dir.into());
            if !has_metadata_dir_name(dir) {
                for entry in entries.iter().filter(|entry| entry.kind == EntryKind::Dir) {
                    if may_be_copy(storage, entry, MAX_COPY_DEPTH) {
                        self.stray_files.push(entry.path.clone());
                    }
                }
            }
            return Vec::new();
        }
        // Kafka: KafkaRaftLog.createLog makes a segment before quorum-state is written.
        if dir.ends_with(METADATA_DIR) || has("quorum-state") && !is_loose {
            self.empty_metadata_dirs.push(dir.into());
            return Vec::new();
        }

        // `rm -rf *` leaves .lock behind.
        let markers = ["lost+found", ".lock"].into_iter().filter(|name| has(name)).count();
        let is_new_disk = markers > 0 && markers == entries.len();
        let has_own_files = LOG_DIR_ONLY_FILES.iter().any(|name| has(name));
        let is_dir = |entry: &DirEntry| {
            entry.kind == EntryKind::Dir
                || entry.kind == EntryKind::Link && storage.is_dir(&entry.path)
        };
        let (mut dirs, files): (Vec<DirEntry>, Vec<DirEntry>) =
            entries.into_iter().partition(is_dir);
        dirs.retain(|entry| {
            !entry.path.ends_with("lost+found")
                && !file_name(&entry.path).starts_with(crate::log::BACKUP_DIR_PREFIX)
        });
        let count = dirs.len();
        dirs.retain(|entry| !is_partition_data(storage, &entry.path, has_own_files));
        let has_partitions = dirs.len() < count;
        let has_metadata_dir = dirs.iter().any(|entry| has_metadata_dir_name(&entry.path));

        // Small files beside loose ones do not make a log directory.
        let is_formatted = has_own_files && (has_metadata_dir || !holds_metadata);
        let is_log_dir = has_partitions || is_new_disk || is_formatted;
        if holds_metadata {
            self.add_loose_files(storage, dir, listing, &dirs, is_log_dir);
        }

        if is_log_dir {
            self.log_dirs.push(dir.to_owned());
            // Its owner could otherwise add any other node on this machine to a plan or a bundle.
            dirs.retain(|entry| {
                entry.kind != EntryKind::Link || entry.path.ends_with(METADATA_DIR)
            });
        }
        for entry in files {
            let name = file_name(&entry.path);
            if BUNDLE_TOP_FILES.contains(&&*name) {
                self.manifests.push(dir.join(BUNDLE_MANIFEST));
            } else if !is_log_dir
                && storage.archive().is_none()
                && ARCHIVE_SUFFIXES.iter().any(|end| name.ends_with(end))
            {
                self.archives.push(entry.path);
            }
        }
        dirs
    }

    /// Records the segments and snapshots of a directory that is no metadata directory.
    fn add_loose_files(
        &mut self,
        storage: &Storage,
        dir: &Path,
        listing: DirListing,
        subdirs: &[DirEntry],
        is_log_dir: bool,
    ) {
        // The path of a folder with nodes in it means those nodes.
        let has_nodes =
            || is_log_dir || subdirs.iter().any(|it| may_be_copy(storage, it, MAX_COPY_DEPTH));
        if !listing.segments.is_empty() && !has_nodes() {
            self.single_files.push(dir.to_owned());
            return;
        }

        self.stray_files.extend(listing.segments.into_iter().map(|(_, path)| path));
        self.stray_files.extend(listing.duplicates);
        let snapshots = listing.snapshots.into_iter().map(|(.., path)| path);
        for path in snapshots.chain(listing.snapshots_without_id) {
            if is_log_dir {
                self.stray_files.push(path);
            } else if listing.compressed_files.contains(&path) {
                self.archives.push(path);
            } else {
                self.single_files.push(path);
            }
        }
    }
}

/// Whether a directory is that of a topic's partition, or takes the place of those in a bundle. A
/// broker has thousands, so the name and one lookup have to do.
fn is_partition_data(storage: &Storage, dir: &Path, is_in_log_dir: bool) -> bool {
    if !has_partition_dir_name(dir) || has_metadata_dir_name(dir) {
        return dir.ends_with(BUNDLED_PARTITIONS_DIR);
    }
    if !is_in_log_dir {
        return is_data_partition(storage, dir);
    }

    let has = |file| storage.is_file(&dir.join(file));
    !has("quorum-state") && !has("meta.properties") && !storage.is_dir(&dir.join(METADATA_DIR))
}

/// Searches a directory and everything below it. Links are followed, but a path without one is
/// preferred.
///
/// # Errors
/// When `path` itself cannot be listed.
pub(crate) fn discover(storage: &Storage, path: &Path) -> Result<DiscoveredPaths> {
    let mut found = DiscoveredPaths::default();
    let mut direct = VecDeque::from([(path.to_owned(), 0u32)]);
    let mut links = VecDeque::new();
    let mut seen = HashSet::new();
    while let Some((dir, depth)) = direct.pop_front().or_else(|| links.pop_front()) {
        if depth > MAX_DEPTH
            || seen.len() >= MAX_DIRECTORIES
            || !seen.insert(storage.canonical(&dir))
        {
            continue;
        }
        match storage.entries(&dir) {
            Ok(entries) => {
                let mut subdirs = found.visit_dir(storage, &dir, entries);
                sort_by(&mut subdirs, |a, b| a.path.cmp(&b.path));
                for entry in subdirs {
                    let queue =
                        if entry.kind == EntryKind::Link { &mut links } else { &mut direct };
                    queue.push_back((entry.path, depth.saturating_add(1)));
                }
            }
            Err(error) if depth == 0 => return Err(Error::io(error, path)),
            // Opening it will report the error.
            Err(_) if has_metadata_dir_name(&dir) => found.metadata_dirs.push(dir),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                found.unreadable_dirs.push(dir)
            }
            // It was deleted in the meantime.
            Err(_) => {}
        }
    }
    found.lists_mut().into_iter().for_each(|list| list.sort());
    Ok(found)
}
