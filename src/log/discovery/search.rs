//! Finds metadata directories, log directories and what belongs to them, on disk and in archives
//! alike.

use super::fate::{
    Fate, find_archive_fault, is_kafka_member, is_named_like_archive, is_named_like_other_data,
    is_ours, looks_like_archive,
};
use super::file_type::may_be_log_file;
use super::listing::{DirListing, has_exact_name, has_kafka_name};
use crate::base::error::{Error, Result};
use crate::base::sort::sort_by;
use crate::base::text::without_errno;
use crate::log::file::{
    METADATA_DIR, describe_leftover, file_name, has_metadata_dir_name, has_partition_dir_name,
};
use crate::log::side_files::{MetaProperties, has_metadata_topic_id, is_data_partition};
use crate::source::{DirEntry, EntryKind, LiveProbe, Storage, is_apple_double};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::io::{self, ErrorKind};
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

/// What a bundle appends to the name of a folder with loose segments or snapshots.
pub(crate) const SINGLE_FILES_SUFFIX: &str = ".single-files";

/// Where the Finder puts a stub for each file that it zips.
pub(crate) const MAC_ATTRIBUTES_DIR: &str = "__MACOSX";

/// Why one of [`DiscoveredPaths::stray_files`] is not used.
pub(crate) const STRAY_FILE_REASON: &str =
    "it holds metadata, but is not part of the copies beside it; pass it by itself to read it";

/// Why a file that may be Kafka's was not read, and what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum UnreadFile {
    #[error("{0}")]
    Unusable(String),
    /// It is usually an old backup, which must not pass for the directory around it.
    #[error("it is inside a log directory; move it out, and pass it separately")]
    ArchiveInLogDir,
}

/// Support bundles are deep, but a search that was started at `/` has to end.
const MAX_DIRECTORIES: usize = 50_000;
const MAX_DEPTH: u32 = 32;

/// Whether a search draws conclusions from an entry of this name.
pub(crate) fn is_discovery_marker(name: &str) -> bool {
    let others = [
        "quorum-state",
        "lost+found",
        MAC_ATTRIBUTES_DIR,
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
    let listing = DirListing::by_name(storage, paths);
    if has_metadata_dir_name(dir) {
        return listing.has_log_files();
    }
    !is_data_partition(storage, dir) && listing.holds_metadata(storage)
}

/// Whether a directory with these files is a node's own, on which Kafka could be started. Only
/// there does a file that is absent count as lost. The files of any other folder are loose.
pub(crate) fn is_metadata_dir(storage: &Storage, dir: &Path, paths: &[PathBuf]) -> bool {
    if file_name(dir).ends_with(SINGLE_FILES_SUFFIX) {
        return false;
    }
    if has_metadata_dir_name(dir) {
        return true;
    }

    let is_segment = |path: &PathBuf| has_exact_name(path) && file_name(path).ends_with(".log");
    let is_renamed = |path: &PathBuf| {
        may_be_log_file(path) && !has_kafka_name(path) && !path.ends_with("bootstrap.checkpoint")
    };
    paths.iter().any(is_segment)
        && !paths.iter().any(is_renamed)
        && has_metadata_topic_id(storage, dir)
}

/// Whether a search takes nothing from this entry of a folder.
pub(crate) fn is_skipped_by_search(storage: &Storage, path: &Path) -> bool {
    if storage.is_dir(path) {
        return is_skipped_dir(path);
    }
    !storage.is_file(path)
        || is_apple_double(path)
        || is_partial_output(path)
        || describe_leftover(&file_name(path)).is_some()
}

/// Whether a file is named like one that kraftlens has not finished writing.
fn is_partial_output(path: &Path) -> bool {
    let name = file_name(path);
    name.starts_with(".kraftlens-") && name.ends_with(".partial")
}

fn is_skipped_dir(dir: &Path) -> bool {
    dir.ends_with("lost+found")
        || dir.ends_with(MAC_ATTRIBUTES_DIR)
        || file_name(dir).starts_with(crate::log::BACKUP_DIR_PREFIX)
}

/// What a search found. Each list is sorted, and has no two paths that lead to the same place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DiscoveredPaths {
    /// Directories with metadata segments or snapshots.
    pub metadata_dirs: Vec<PathBuf>,
    /// Metadata directories that have neither.
    pub empty_metadata_dirs: Vec<PathBuf>,
    /// Directories as `log.dirs` names them.
    pub log_dirs: Vec<PathBuf>,
    /// Segments and snapshots outside all of these. [`FileGroups`](crate::log::FileGroups) makes
    /// logs of them.
    pub loose_files: Vec<PathBuf>,
    /// Segments and snapshots that lie directly in a log directory. They are not read.
    pub stray_files: Vec<PathBuf>,
    /// Each `meta.properties` that lies beside the folders of nodes, and so identifies nothing.
    pub loose_meta_properties: Vec<PathBuf>,
    /// Archives that may have files of Kafka's. They were not searched.
    pub archives: Vec<PathBuf>,
    /// What looks like an archive at the top level of a log directory. These are never searched.
    archives_in_log_dirs: Vec<PathBuf>,
    /// What may be Kafka's and could not be read, with the reason. In a log directory, only
    /// archives count.
    pub unread: BTreeMap<PathBuf, UnreadFile>,
    /// Kafka's application logs, without the rotated ones.
    pub server_logs: Vec<PathBuf>,
    /// What a killed run of kraftlens has left. Even a complete one is no copy.
    pub partial_outputs: Vec<PathBuf>,
    /// Files named `*.properties`, other than `meta.properties`.
    pub properties_files: Vec<PathBuf>,
    /// Outputs of `kafka-configs.sh --describe`, and what bundles have kept of those.
    pub described_configs: Vec<PathBuf>,
    /// The manifests of bundles.
    pub manifests: Vec<PathBuf>,
    /// Directories that the current user cannot list, which may contain more.
    pub unreadable_dirs: Vec<PathBuf>,
}

impl DiscoveredPaths {
    fn lists_mut(&mut self) -> [&mut Vec<PathBuf>; 14] {
        [
            &mut self.metadata_dirs,
            &mut self.empty_metadata_dirs,
            &mut self.log_dirs,
            &mut self.loose_files,
            &mut self.stray_files,
            &mut self.loose_meta_properties,
            &mut self.archives,
            &mut self.archives_in_log_dirs,
            &mut self.server_logs,
            &mut self.partial_outputs,
            &mut self.properties_files,
            &mut self.described_configs,
            &mut self.manifests,
            &mut self.unreadable_dirs,
        ]
    }

    pub(crate) fn append(&mut self, mut other: Self) {
        self.lists_mut()
            .into_iter()
            .zip(other.lists_mut())
            .for_each(|(paths, more)| paths.append(more));
        self.unread.append(&mut other.unread);
    }

    /// Removes [`Self::unread`], and returns an error for each of its paths.
    pub(crate) fn take_unread_errors(&mut self) -> Vec<Error> {
        let unread = std::mem::take(&mut self.unread).into_iter();
        unread.map(|(path, reason)| Error::io(io::Error::other(reason), &path)).collect()
    }

    /// Adds the archives in log directories on disk to [`Self::unread`], unless they are `given` by
    /// their own paths. Returns those of running nodes instead, because even listing their members
    /// would compete with Kafka. Without a `probe`, any node that has a `.lock` may be running.
    pub(crate) fn sort_out_archives_in_log_dirs(
        &mut self,
        given: &[PathBuf],
        probe: Option<&dyn LiveProbe>,
    ) -> Vec<PathBuf> {
        let mut unopened = Vec::new();
        for path in std::mem::take(&mut self.archives_in_log_dirs) {
            let place = Storage::Disk.canonical(&path);
            if given.iter().any(|input| Storage::Disk.canonical(input) == place) {
                continue;
            }

            let lock = path.with_file_name(".lock");
            let is_running =
                probe.map_or_else(|| Storage::Disk.is_file(&lock), |probe| probe.is_locked(&lock));
            if !is_running {
                self.add_unread_archive(&Storage::Disk, path);
            } else if is_named_like_archive(&path) || !is_named_like_other_data(&path) {
                unopened.push(path);
            }
        }
        unopened
    }

    fn add_unread_archive(&mut self, storage: &Storage, path: PathBuf) {
        if is_ours(&path, storage.survey(&path, is_kafka_member)) {
            self.unread.insert(path, UnreadFile::ArchiveInLogDir);
        }
    }

    fn add_file(&mut self, path: PathBuf, fate: Fate) {
        match fate {
            Fate::Archive => self.archives.push(path),
            Fate::Config => self.properties_files.push(path),
            Fate::DescribedConfigs => self.described_configs.push(path),
            Fate::BundleManifest => self.manifests.push(path.with_file_name(BUNDLE_MANIFEST)),
            Fate::ServerLog => self.server_logs.push(path),
            Fate::NotRead(reason) => _ = self.unread.insert(path, UnreadFile::Unusable(reason)),
            Fate::Identity | Fate::NotOurs => {}
        }
    }

    /// Whether it has any file that may show the static configs of a node.
    pub(crate) fn has_static_configs(&self) -> bool {
        !self.properties_files.is_empty() || !self.described_configs.is_empty()
    }

    /// Whether it has metadata or a log directory.
    pub(crate) fn has_kafka_data(&self) -> bool {
        [&self.metadata_dirs, &self.empty_metadata_dirs, &self.log_dirs, &self.loose_files]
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
        let is_dir = |entry: &DirEntry| {
            entry.kind == EntryKind::Dir
                || entry.kind == EntryKind::Link && storage.is_dir(&entry.path)
        };
        let (mut dirs, files): (Vec<DirEntry>, Vec<DirEntry>) =
            entries.into_iter().partition(is_dir);
        let mut files: Vec<PathBuf> = files.into_iter().map(|entry| entry.path).collect();
        files.retain(|path| !is_apple_double(path));
        self.partial_outputs.extend(files.extract_if(.., |path| is_partial_output(path)));
        let has = |wanted: &str| {
            let mut paths = files.iter().chain(dirs.iter().map(|entry| &entry.path));
            paths.any(|path| path.ends_with(wanted))
        };

        // `rm -rf *` leaves .lock behind.
        let markers = ["lost+found", ".lock"].into_iter().filter(|name| has(name)).count();
        let is_new_disk = markers > 0 && markers == files.len().saturating_add(dirs.len());
        let has_own_files = LOG_DIR_ONLY_FILES.iter().any(|name| has(name));
        let has_metadata_dir = dirs.iter().any(|entry| has_metadata_dir_name(&entry.path));
        let has_only_meta_properties = has_own_files
            && !has_metadata_dir
            && !files.iter().any(|path| shows_use_by_kafka(path))
            && !dirs.iter().any(|entry| is_data_partition(storage, &entry.path));
        let has_quorum_state = has("quorum-state");
        dirs.retain(|entry| !is_skipped_dir(&entry.path));

        if file_name(dir).ends_with(SINGLE_FILES_SUFFIX) {
            self.properties_files.extend(files.iter().filter(|path| may_be_config(path)).cloned());
            self.loose_files.extend(files.into_iter().filter(|path| may_be_log_file(path)));
            return Vec::new();
        }
        if has_metadata_dir_name(dir) {
            if DirListing::by_name(storage, files.clone()).has_log_files() {
                self.metadata_dirs.push(dir.into());
                return Vec::new();
            }
            // Kafka: KafkaRaftLog.createLog makes a segment before quorum-state is written.
            if dir.ends_with(METADATA_DIR) || has_quorum_state {
                self.empty_metadata_dirs.push(dir.into());
                return Vec::new();
            }
        }

        if is_metadata_dir(storage, dir, &files) && !has_metadata_dir_name(dir) {
            // Somebody has made this folder, and may have put other nodes into it.
            files.retain(|path| !has_kafka_name(path) && !is_discovery_marker(&file_name(path)));
            for path in files {
                let fate = Fate::of(storage, &path);
                self.add_file(path, fate);
            }
            self.metadata_dirs.push(dir.into());
            return dirs;
        }

        let count = dirs.len();
        dirs.retain(|entry| {
            !is_partition_data(storage, &entry.path, has_own_files)
                || (has_only_meta_properties && may_hold_node(storage, &entry.path))
        });
        let has_partitions = dirs.len() < count;
        let loose_files = find_loose_files(storage, dir, &files);

        // Small files beside loose ones do not make a log directory.
        let is_formatted = has_own_files && (has_metadata_dir || loose_files.is_empty());
        let is_log_dir = has_partitions || is_new_disk || is_formatted;

        let used: HashSet<&PathBuf> = loose_files.iter().collect();
        let is_topic_data = is_data_partition(storage, dir);
        files.retain(|path| !(used.contains(path) || (is_topic_data && has_kafka_name(path))));
        for path in files {
            if is_log_dir && looks_like_archive(storage, &path) {
                self.archives_in_log_dirs.push(path);
            } else {
                let fate = Fate::of(storage, &path);
                self.add_file(path, fate);
            }
        }

        if is_log_dir {
            self.log_dirs.push(dir.to_owned());
            self.stray_files.extend(loose_files);
            // Its owner could otherwise add any other node on this machine to a plan or a bundle.
            dirs.retain(|entry| {
                entry.kind != EntryKind::Link || entry.path.ends_with(METADATA_DIR)
            });
        } else {
            self.loose_files.extend(loose_files);
        }
        dirs
    }

    /// A `meta.properties` above loose files, or beside the folders of nodes, does not make a log
    /// directory either.
    fn remove_false_log_dirs(&mut self, storage: &Storage) {
        let above_loose_files: HashSet<&Path> =
            self.loose_files.iter().flat_map(|it| it.ancestors()).collect();
        let metadata_dirs = self.metadata_dirs.iter().chain(&self.empty_metadata_dirs);
        let node_dirs = metadata_dirs.filter_map(|dir| dir.parent());
        let above_nodes: HashSet<&Path> = node_dirs.flat_map(|it| it.ancestors().skip(1)).collect();
        let log_dirs: BTreeSet<&Path> = self.log_dirs.iter().map(PathBuf::as_path).collect();

        let shows_log_dir = |path: &PathBuf| {
            shows_use_by_kafka(path)
                || has_metadata_dir_name(path)
                || is_partition_data(storage, path, false)
        };
        let mut removed = HashSet::new();
        for dir in &self.log_dirs {
            let is_above_loose_files = above_loose_files.contains(dir.as_path());
            if !is_above_loose_files && !above_nodes.contains(dir.as_path()) {
                continue;
            }
            if storage.list(dir).unwrap_or_default().iter().any(shows_log_dir) {
                continue;
            }

            // Above loose files, it says whose they are.
            if !is_above_loose_files {
                if may_be_new_disk(storage, dir, &log_dirs) {
                    continue;
                }
                let file = dir.join("meta.properties");
                self.unread.remove(&file);
                self.loose_meta_properties.push(file);
            }
            removed.insert(dir.clone());
        }

        self.log_dirs.retain(|dir| !removed.contains(dir));
        let is_in_removed =
            |path: &mut PathBuf| path.parent().is_some_and(|it| removed.contains(it));
        self.archives.extend(self.archives_in_log_dirs.extract_if(.., is_in_removed));
    }
}

/// Whether a folder with a `meta.properties` may be a newly formatted disk that has a backup on it.
/// If we took it for a folder of nodes, the backup would pass for the disk's contents.
fn may_be_new_disk(storage: &Storage, dir: &Path, log_dirs: &BTreeSet<&Path>) -> bool {
    let load = |dir: &Path| MetaProperties::load(storage, &dir.join("meta.properties")).ok()?;
    let nested = log_dirs.range(dir..).skip(1).take_while(|it| it.starts_with(dir));
    let nested: Vec<_> = nested.filter_map(|it| load(it)).collect();

    // A disk has the backup of its own node, and not those of several.
    if !nested.iter().map(|it| it.node_id).all_equal() {
        return false;
    }
    let Some(outer) = load(dir) else {
        return storage.size(&dir.join("meta.properties")) != Some(0);
    };

    // Formatting gives a disk a new directory ID, so a file with a known one is a copy.
    nested.iter().all(|it| {
        let has_known_id = outer.directory_id.is_some() && it.directory_id == outer.directory_id;
        it.node_id == outer.node_id && !has_known_id
    })
}

/// Whether a file shows that its folder is a log directory. A `meta.properties` does not, because
/// people send that file by itself.
fn shows_use_by_kafka(path: &Path) -> bool {
    let name = file_name(path);
    name == ".lock" || (name != "meta.properties" && LOG_DIR_ONLY_FILES.contains(&&*name))
}

/// Whether a folder that is named like a partition, as `node-1` is, may have a node further down.
/// A partition has no subdirectories.
fn may_hold_node(storage: &Storage, dir: &Path) -> bool {
    !storage.is_file(&dir.join("partition.metadata"))
        && storage.list(dir).unwrap_or_default().iter().any(|path| storage.is_dir(path))
}

/// Whether such a folder has a node's directories further down, and no segment of its own.
pub(crate) fn holds_node(storage: &Storage, dir: &Path) -> bool {
    let has_node =
        |found: &DiscoveredPaths| !found.log_dirs.is_empty() || !found.metadata_dirs.is_empty();
    may_hold_node(storage, dir)
        && !storage.list(dir).unwrap_or_default().iter().any(|path| has_exact_name(path))
        && discover_until(storage, dir, has_node).is_ok_and(|found| has_node(&found))
}

/// The segments and snapshots among the `files` of a folder.
fn find_loose_files(storage: &Storage, dir: &Path, files: &[PathBuf]) -> Vec<PathBuf> {
    if is_data_partition(storage, dir) {
        return Vec::new();
    }
    let listing = DirListing::of_loose_files(storage, files, &|_| false);
    if !listing.holds_metadata(storage) {
        return Vec::new();
    }
    listing.all_log_files().cloned().collect()
}

/// Whether a file is named like the configuration of a node.
pub(crate) fn may_be_config(path: &Path) -> bool {
    let name = file_name(path);
    // Ticket systems accept only some extensions.
    let name = name.trim_suffix(".txt");
    name.ends_with(".properties") && name != "meta.properties"
}

/// Whether a log directory has the data of a partition, or a bundle's summary of it.
pub(crate) fn has_partition_data(storage: &Storage, log_dir: &Path) -> bool {
    let summaries = log_dir.join(BUNDLED_PARTITIONS_DIR).join(BUNDLED_PARTITIONS_FILE);
    if let Some(size) = storage.size(&summaries) {
        return size > 0;
    }
    let paths = storage.list(log_dir).unwrap_or_default();
    paths.iter().any(|path| storage.is_dir(path) && is_partition_data(storage, path, true))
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
    discover_until(storage, path, |_| false)
}

/// Like [`discover`], but stops as soon as what it has found `is_enough`.
pub(crate) fn discover_until(
    storage: &Storage,
    path: &Path,
    is_enough: impl Fn(&DiscoveredPaths) -> bool,
) -> Result<DiscoveredPaths> {
    let mut found = DiscoveredPaths::default();
    let mut direct = VecDeque::from([(path.to_owned(), 0u32)]);
    let mut links = VecDeque::new();
    let mut seen = HashSet::new();
    while !is_enough(&found)
        && let Some((dir, depth)) = direct.pop_front().or_else(|| links.pop_front())
    {
        if depth > MAX_DEPTH || seen.len() >= MAX_DIRECTORIES {
            let reason = "it has too many directories to search; pass a subdirectory";
            found.unread.insert(path.to_owned(), UnreadFile::Unusable(reason.to_owned()));
            continue;
        }
        if !seen.insert(storage.canonical(&dir)) {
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
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => _ = found.unread.insert(dir, UnreadFile::Unusable(without_errno(&error))),
        }
    }
    found.remove_false_log_dirs(storage);
    let log_dirs: HashSet<&Path> = found.log_dirs.iter().map(PathBuf::as_path).collect();
    let is_in_log_dir = |path: &Path| path.ancestors().any(|dir| log_dirs.contains(dir));
    found.unread.retain(|path, _| !is_in_log_dir(path));
    found.archives.retain(|path| is_named_like_archive(path) || !is_in_log_dir(path));
    found.lists_mut().into_iter().for_each(|list| list.sort());

    // No node runs in an archive.
    if storage.archive().is_some() {
        for path in std::mem::take(&mut found.archives_in_log_dirs) {
            found.add_unread_archive(storage, path);
        }
    }
    Ok(found)
}

/// Like [`discover`], for any path that was opened as `storage`. A file or an archive gets a fate
/// of its own. A segment or snapshot is not listed, since the caller opens it anyway.
///
/// # Errors
/// When `path` is a directory that cannot be listed.
pub(crate) fn examine(storage: &Storage, path: &Path) -> Result<DiscoveredPaths> {
    let mut found = DiscoveredPaths::default();
    let mut is_archive = false;
    if storage.is_dir(path) {
        found = discover(storage, path)?;
        is_archive = storage.archive().is_some();
    } else if find_loose_files(storage, path, &[path.to_owned()]).is_empty() {
        match Fate::of(storage, path) {
            Fate::Archive => is_archive = true,
            fate => found.add_file(path.to_owned(), fate),
        }
    }

    if is_archive && let Some(reason) = find_archive_fault(storage, path, &found) {
        // Whatever seems wrong with its contents follows from that.
        found = DiscoveredPaths::default();
        found.unread.insert(path.to_owned(), UnreadFile::Unusable(reason));
    }
    Ok(found)
}
