//! Finds and opens copies. An archive stays unpacked for the rest of the command, unless it is one
//! of many backups, and either will not be needed again or does not fit.

use super::period::{BUNDLE_HEAD_BYTES, CopyPeriod};
use super::{LogCopy, lock};
use crate::base::error::{Error, Result};
use crate::evidence::collect::parallel_open::open_logs;
use crate::evidence::{Manifest, open_unless_damaged_bundle};
use crate::log::{
    BaseSnapshot, DirListing, Log, LogOptions, Moment, MomentRange, ReadProgress, discover,
    examine, has_metadata_dir_name,
};
use crate::source::{ArchiveCache, Bytes, Storage, UnreadReason};
use itertools::Itertools as _;
use rayon::prelude::*;
use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// Up to this many archives always stay unpacked. So do any number that are each of another node.
const MAX_FEW_ARCHIVES: usize = 8;
/// More stay unpacked until they take this much memory. A year of backups may take 20 times that.
const MAX_KEPT_BYTES: u64 = 1 << 30;
/// How many of those that do not stay are held at a time.
const MAX_RECENT_ARCHIVES: usize = 3;

#[derive(Debug)]
pub(super) struct CopyReader {
    pub(super) options: LogOptions,
    /// The paths that were searched.
    pub(super) inputs: Vec<PathBuf>,
    has_many_backups: bool,
    recent_archives: Mutex<VecDeque<(PathBuf, ArchiveCache)>>,
    /// The segments of the first copy of each node, which is likely to be opened again. Mapping
    /// them a second time would take about as long as comparing them.
    mappings: HashMap<Option<i32>, Vec<Arc<Bytes>>>,
    /// The manifests that matched their files, by path.
    verified_bundles: Mutex<BTreeMap<PathBuf, VerifiedBundle>>,
    /// Why each of these paths is not part of a history.
    left_out: Mutex<BTreeMap<PathBuf, String>>,
    /// Names each file that could not be read, and says why.
    unread_files: Mutex<Vec<String>>,
}

#[derive(Clone, Debug)]
pub(super) struct VerifiedBundle {
    /// As in RFC 3339.
    pub created: String,
    pub is_masked: bool,
}

impl CopyReader {
    /// Searches the paths. A single directory is not even opened, unless it has only snapshots.
    pub(super) fn find_copies(paths: &[PathBuf], options: &LogOptions) -> (Self, Vec<LogCopy>) {
        let options = &options.covering(paths);
        let mut unread = Vec::new();
        let sources = find_sources(paths, options, &mut unread);
        let file_count = sources.iter().filter(|path| Storage::Disk.is_file(path)).count();

        let mut of_one_copy =
            LogOptions { at: None, base: BaseSnapshot::Newest, follow: false, ..options.clone() };
        of_one_copy.internal.series = None;
        of_one_copy.internal.period = MomentRange::default();
        let mut reader = Self {
            options: of_one_copy,
            inputs: paths.to_vec(),
            has_many_backups: false,
            recent_archives: Mutex::default(),
            mappings: HashMap::new(),
            verified_bundles: Mutex::default(),
            left_out: Mutex::default(),
            unread_files: Mutex::new(unread.iter().map(Error::to_string).collect()),
        };

        let mut copies = Vec::new();
        let is_alone = sources.len() == 1;
        // A directory on disk is a single copy, so several can be opened at once.
        let is_dir = |source: &Path| Storage::Disk.is_dir(source);
        let groups = Vec::from_iter(sources.chunk_by(|one, other| is_dir(one) && is_dir(other)));
        for (index, &group) in groups.iter().enumerate() {
            if !is_alone && index % MAX_FEW_ARCHIVES == 0 && reader.has_room() {
                // Errors come back when each is opened.
                let next = groups[index..].par_iter().take(MAX_FEW_ARCHIVES).map(|it| &it[0]);
                next.filter(|it| Storage::Disk.is_file(it) && read_bundle_periods(it).is_none())
                    .for_each(|it| drop(reader.options.open_storage(it)));
            }
            let [source] = group else {
                reader.open_and_add(group, &reader.options.clone(), &mut copies);
                continue;
            };
            if let Err(error) = reader.add_copies(source, is_alone, &mut copies) {
                if UnreadReason::is_limit(&error) {
                    lock(&reader.unread_files).push(error.to_string());
                }
                reader.leave_out(source, error.kind().to_string());
            }
            reader.has_many_backups |= file_count > MAX_FEW_ARCHIVES
                && !copies.iter().map(|copy| copy.period.node_id).all_unique();
        }
        (reader, copies)
    }

    fn add_copies(
        &mut self,
        source: &Path,
        is_alone: bool,
        copies: &mut Vec<LogCopy>,
    ) -> Result<()> {
        if let Some(periods) = read_bundle_periods(source) {
            for (name, period) in periods {
                copies.push(LogCopy { path: source.join(name), period });
            }
            return Ok(());
        }

        let options = self.options_for(source);
        let storage = open_unless_damaged_bundle(source, &options)?;
        let mut paths = vec![source.to_owned()];
        if !Storage::Disk.is_dir(source) {
            let mut found = examine(&storage, source)?;
            let unread = found.take_unread_errors();
            lock(&self.unread_files).extend(unread.iter().map(Error::to_string));
            if storage.is_dir(source) {
                let loose_logs = options.internal.file_groups.logs_of(&storage, &found.loose_files);
                paths = [found.metadata_dirs, loose_logs].concat();
            }
        }
        if let [path] = paths.as_slice()
            && is_alone
            && !has_only_snapshots(&storage, path)
            && Manifest::find_above(&storage, path).is_none()
        {
            return Ok(());
        }

        self.open_and_add(&paths, &options, copies);
        Ok(())
    }

    fn open_and_add(&mut self, paths: &[PathBuf], options: &LogOptions, copies: &mut Vec<LogCopy>) {
        let mappings = Mutex::new(std::mem::take(&mut self.mappings));
        let periods = open_logs(paths, options, |path, log| {
            let log = log.inspect_err(|it| self.leave_out(path, it.kind().to_string())).ok()?;
            let period = CopyPeriod::of_log(&log);
            if let Some(period) = &period {
                let files = log.segments().iter().map(|file| Arc::clone(&file.bytes));
                let mapped = files.filter(|bytes| matches!(**bytes, Bytes::Mapped(_)));
                lock(&mappings).entry(period.node_id).or_insert_with(|| mapped.collect());
            } else if log.dir().is_none() && log.has_records() {
                self.leave_out(path, "it has no snapshot to start from".to_owned());
            }
            Some(LogCopy { path: path.to_owned(), period: period? })
        });
        copies.extend(periods.into_iter().flatten());
        self.mappings = std::mem::take(&mut *lock(&mappings));
    }

    fn has_room(&self) -> bool {
        !self.has_many_backups || self.options.archives.kept_bytes() < MAX_KEPT_BYTES
    }

    /// Options with which the archive around a path is found, or else is unpacked.
    fn options_for(&self, path: &Path) -> LogOptions {
        let archive = enclosing_file(path).unwrap_or(path);
        let is_recent = || lock(&self.recent_archives).iter().any(|(other, _)| other == archive);
        if !self.options.archives.has(archive) && (is_recent() || !self.has_room()) {
            return LogOptions { archives: self.hold_briefly(archive), ..self.options.clone() };
        }
        self.options.clone()
    }

    /// Says that a copy will be opened next, and probably never again.
    pub(super) fn expect_single_use(&self, path: &Path) {
        let archives = &self.options.archives;
        if self.has_many_backups
            && !archives.is_interactive()
            && let Some(archive) = enclosing_file(path)
            && !archives.has(archive)
        {
            self.hold_briefly(archive);
        }
    }

    /// A cache for only this archive, which is dropped after a few others.
    fn hold_briefly(&self, archive: &Path) -> ArchiveCache {
        let mut recent = lock(&self.recent_archives);
        let known = recent.iter().position(|(other, _)| other == archive);
        let known = known.and_then(|index| recent.remove(index));
        let cache = known.map(|(_, cache)| cache).unwrap_or_default();
        recent.push_front((archive.to_owned(), cache.clone()));
        recent.truncate(MAX_RECENT_ARCHIVES);
        cache
    }

    pub(super) fn progress(&self) -> Option<&dyn ReadProgress> {
        self.options.internal.copy_progress.as_deref()
    }

    pub(super) fn storage(&self, path: &Path) -> Storage {
        self.options_for(path).open_storage(path).unwrap_or_default()
    }

    /// Opens a copy or one of its snapshots. Fails if its bundle is damaged or was changed.
    pub(super) fn open(&self, path: &Path) -> Result<Log> {
        self.open_at(path, None, BaseSnapshot::Newest)
    }

    pub(super) fn open_at(
        &self,
        path: &Path,
        at: Option<Moment>,
        base: BaseSnapshot,
    ) -> Result<Log> {
        // A bundle that is cut short may have lost the very member that is asked for.
        let options = LogOptions { at, base, ..self.options_for(path) };
        let storage = open_unless_damaged_bundle(enclosing_file(path).unwrap_or(path), &options)?;
        self.verify_bundle(&storage, path)?;
        Log::open(path, &options)
    }

    /// Checks the bundle around a path against its manifest, once. `None` outside a bundle.
    pub(super) fn verify_bundle(
        &self,
        storage: &Storage,
        path: &Path,
    ) -> Result<Option<VerifiedBundle>> {
        let Some(manifest_path) = Manifest::find_above(storage, path) else { return Ok(None) };
        if let Some(bundle) = lock(&self.verified_bundles).get(&manifest_path) {
            return Ok(Some(bundle.clone()));
        }

        let manifest = Manifest::load_and_verify_files(storage, &manifest_path)
            .map_err(|message| Error::io(io::Error::other(message), &manifest_path))?;
        let bundle = VerifiedBundle { created: manifest.created, is_masked: manifest.masked };
        lock(&self.verified_bundles).insert(manifest_path, bundle.clone());
        Ok(Some(bundle))
    }

    pub(super) fn leave_out(&self, path: &Path, reason: String) {
        lock(&self.left_out).entry(path.to_owned()).or_insert(reason);
    }

    pub(super) fn unread_files(&self) -> Vec<String> {
        lock(&self.unread_files).clone()
    }

    pub(super) fn left_out(&self) -> BTreeMap<PathBuf, String> {
        lock(&self.left_out).clone()
    }
}

/// `None` unless it is a bundle that begins with the period of each of its logs.
fn read_bundle_periods(path: &Path) -> Option<BTreeMap<PathBuf, CopyPeriod>> {
    let (head, _) = Storage::Disk.head_and_size(path, BUNDLE_HEAD_BYTES).ok()?;
    CopyPeriod::read_from_bundle(&head)
}

/// The archive that a path is in, or the file that it names.
pub(super) fn enclosing_file(path: &Path) -> Option<&Path> {
    path.ancestors().find(|ancestor| Storage::Disk.is_file(ancestor))
}

/// The metadata directories, loose logs and archives at or below the paths. None is opened.
/// `unread` gets an error for each file that cannot be read.
fn find_sources(paths: &[PathBuf], options: &LogOptions, unread: &mut Vec<Error>) -> Vec<PathBuf> {
    let groups = &options.internal.file_groups;
    let mut sources = Vec::new();
    let paths = &groups.distinct_inputs(paths);
    for path in paths {
        match discover(&Storage::Disk, path) {
            Ok(mut found) => {
                found.sort_out_archives_in_log_dirs(paths, options.internal.live_probe.as_deref());
                unread.extend(found.take_unread_errors());
                let loose_logs = groups.logs_of(&Storage::Disk, &found.loose_files);
                sources.extend([found.metadata_dirs, loose_logs, found.archives].concat());
            }
            Err(_) if path.ends_with("server.properties") => {}
            Err(_) => sources.push(path.clone()),
        }
    }

    let mut seen = HashSet::new();
    sources.retain(|path| seen.insert(Storage::Disk.canonical(path)));
    sources
}

fn has_only_snapshots(storage: &Storage, dir: &Path) -> bool {
    has_metadata_dir_name(dir)
        && DirListing::load(storage, dir)
            .is_ok_and(|listing| listing.segments.is_empty() && listing.snapshots.len() > 1)
}
