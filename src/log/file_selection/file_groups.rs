//! Makes logs of loose files: the segments and snapshots outside a node's metadata directory. It
//! does not matter whether they were named one by one, or found in a folder or an archive.
//!
//! - The segments of one folder are one log. A second file at the same offset makes a second log,
//!   which shares the other files. That log is refused if they do not fit it. A file with the same
//!   bytes is only a duplicate.
//! - If the names in a folder tell logs apart, as in `kafka-1_00000000000000000000.log` or
//!   `00000000000000000000-kafka-1.log`, each label counts as a folder.
//! - A log without a snapshot takes those of the nearest folders that have no segments, unless
//!   its records contradict them.
//! - Every other snapshot is a copy by itself.
//!
//! Each archive is grouped by itself when it is first needed, so a year of backups is never
//! unpacked at once.

use super::{compressed_files, load_files};
use crate::base::ids::Offset;
use crate::base::problem::Defects;
use crate::log::checks::fit::{Fit, LogPoint};
use crate::log::discovery::fate::has_identity;
use crate::log::discovery::file_type::{may_be_log_file, sniff_renamed_file};
use crate::log::discovery::listing::{DirListing, has_kafka_name};
use crate::log::discovery::search::{SINGLE_FILES_SUFFIX, discover, is_metadata_dir};
use crate::log::file::{file_name, split_digits};
use crate::log::{Log, LogOptions};
use crate::source::{SourceBuffers, Storage, default_to_current_dir};
use itertools::Itertools as _;
use sha2::{Digest as _, Sha256};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// Lending takes quadratic time, and an archive can hold many tiny folders.
const MAX_BORROWING_FOLDERS: usize = 100;
/// The same goes for splitting a folder by the labels in its names.
const MAX_LABELS: usize = 1000;

/// Which of the loose files in some paths are read together.
///
/// One path stands for each log: the folder that has its files and nothing else, or else one of its
/// segments. [`Log::open`](crate::log::Log::open) takes that path.
#[derive(Debug, Default)]
pub struct FileGroups {
    inputs: Vec<PathBuf>,
    /// For each path of a metadata directory whose files were all given, as by `DIR/*`: that
    /// directory.
    whole_dir_by_member: HashMap<PathBuf, PathBuf>,
    /// The given paths that supply `server.properties` files, and are no inputs by themselves.
    config_paths: HashSet<PathBuf>,
    /// By the path of the archive, or `None` for the files on disk.
    groupings: Mutex<HashMap<Option<PathBuf>, Arc<Grouping>>>,
    /// For reading segments, where only their records show which snapshots they go with.
    options: Option<LogOptions>,
}

impl FileGroups {
    /// The groups of the files in and among `paths`.
    pub(crate) fn new(paths: &[PathBuf]) -> Self {
        let mut groups = Self::default();
        if paths.len() > 1 {
            for (dir, members) in group_by_folder(&Storage::Disk, paths) {
                if is_whole_dir(&dir, &members) {
                    for path in members.into_iter().filter(|path| has_kafka_name(path)) {
                        groups.whole_dir_by_member.insert(path, dir.clone());
                    }
                }
            }
        }
        groups.inputs = groups.without_repeats(paths);
        groups
    }

    /// Makes the compressed files that it has to read stay unpacked for `options`.
    pub(crate) fn sharing_archives_with(self, options: &LogOptions) -> Self {
        Self { options: Some(options.for_same_archives()), ..self }
    }

    /// Groups the same paths anew, since their files have changed.
    pub(crate) fn without_groupings(&self) -> Self {
        Self {
            inputs: self.inputs.clone(),
            whole_dir_by_member: self.whole_dir_by_member.clone(),
            config_paths: self.config_paths.clone(),
            groupings: Mutex::default(),
            options: self.options.clone(),
        }
    }

    /// Notes that a path is read along with the others, and is no input by itself.
    pub(crate) fn add_server_properties(&mut self, path: &Path) {
        self.config_paths.insert(path.to_owned());
    }

    /// Whether a path is one of those that are grouped, or lies below one.
    pub(crate) fn covers(&self, path: &Path) -> bool {
        self.whole_dir_by_member.contains_key(path)
            || self.inputs.iter().any(|input| path.starts_with(input))
    }

    /// The same files in as few paths as possible, for a command that the user can paste.
    pub(crate) fn without_repeats(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let paths = paths.iter().map(|path| self.whole_dir_by_member.get(path).unwrap_or(path));
        paths.unique_by(|path| Storage::Disk.canonical(path)).cloned().collect()
    }

    /// One path for each input: also without the files that are read with another.
    pub(crate) fn distinct_inputs(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
        let mut inputs = Vec::new();
        for path in self.without_repeats(paths) {
            if self.config_paths.contains(&path) {
                continue;
            }
            if Storage::Disk.is_file(&path) {
                inputs.extend(self.logs_of(&Storage::Disk, &[path]));
            } else {
                inputs.push(path);
            }
        }
        inputs
    }

    /// Replaces loose files by the paths that stand for their logs. Each log is named for only one
    /// of its files, so a folder whose snapshots belong to a log elsewhere has none.
    pub(crate) fn logs_of(&self, storage: &Storage, files: &[PathBuf]) -> Vec<PathBuf> {
        if files.is_empty() {
            return Vec::new();
        }

        let grouping = self.grouping(storage);
        let mut logs = Vec::new();
        for file in files {
            match grouping.log_by_member.get(&place_of(storage, file)) {
                Some(log) => logs.extend(log.clone()),
                None => logs.push(file.clone()),
            }
        }
        logs
    }

    /// Whether `path` stands for a log of loose files.
    pub(crate) fn is_group(&self, storage: &Storage, path: &Path) -> bool {
        self.grouping(storage).logs.contains_key(&place_of(storage, path))
    }

    /// The files of the log that `path` stands for.
    pub(super) fn listing_for(&self, storage: &Storage, path: &Path) -> Option<DirListing> {
        let grouping = self.grouping(storage);
        let (shared, rank) = grouping.logs.get(&place_of(storage, path))?;

        let mut listing = DirListing::clone(shared);
        listing.segments.clear();
        for downloads in shared.segments.chunk_by(|one, other| one.0 == other.0) {
            let (base, chosen) = downloads.get(*rank).or(downloads.first())?;
            let mut others = downloads.iter().filter(|(_, other)| other != chosen);
            if others.any(|(_, other)| storage.size(other) > storage.size(chosen)) {
                listing.short_segments.insert(*base);
            }
            listing.segments.push((*base, chosen.clone()));
        }
        Some(listing)
    }

    fn grouping(&self, storage: &Storage) -> Arc<Grouping> {
        let archive = storage.archive().map(|archive| archive.path().to_path_buf());
        let groupings = || self.groupings.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = groupings().get(&archive) {
            return Arc::clone(known);
        }

        // The lock is not held meanwhile, because segments are scanned in the shared thread pool.
        let options = &self.options.clone().unwrap_or_default();
        let grouping = match &archive {
            None => Grouping::find(&Storage::Disk, &self.inputs, options),
            Some(path) if self.covers(path) => {
                Grouping::find(storage, std::slice::from_ref(path), options)
            }
            Some(path) => {
                let mut roots = self.inputs.clone();
                roots.retain(|input| input.starts_with(path));
                Grouping::find(storage, &roots, options)
            }
        };
        Arc::clone(groupings().entry(archive).or_insert(Arc::new(grouping)))
    }
}

/// The logs of the loose files on disk, or in one archive. All keys are from [`place_of`].
#[derive(Debug, Default)]
struct Grouping {
    /// By the path that stands for it: the files of its folder, and which one it takes of several
    /// segments at the same offset.
    logs: HashMap<PathBuf, (Arc<DirListing>, usize)>,
    /// The files that are read with others. One segment of each log has the path of that log.
    log_by_member: HashMap<PathBuf, Option<PathBuf>>,
}

/// The loose files of one folder.
struct Folder {
    place: PathBuf,
    listing: DirListing,
    has_meta_properties: bool,
    snapshot_points: OnceCell<Vec<LogPoint>>,
}

impl Grouping {
    fn find(storage: &Storage, roots: &[PathBuf], options: &LogOptions) -> Self {
        // A folder stands for all of its files, including those that only get a note.
        let mut paths = Vec::new();
        let mut given = HashSet::new();
        let mut found = Vec::new();
        for root in roots {
            if storage.is_file(root) {
                paths.push(root.clone());
                given.insert(root.as_path());
            } else if let Ok(below) = discover(storage, root) {
                for dir in below.loose_files.iter().filter_map(|file| file.parent()).unique() {
                    paths.extend(storage.list(dir).unwrap_or_default());
                }
                found.extend([below.loose_files, below.archives, below.manifests].concat());
                found.extend([below.metadata_dirs, below.empty_metadata_dirs].concat());
                found.extend(below.log_dirs);
            }
        }
        let is_given = |path: &Path| given.contains(path) || is_bundled_single_file(path);

        let mut grouping = Self::default();
        let mut folders = Vec::new();
        for (place, paths) in group_by_folder(storage, &paths) {
            let listing = DirListing::of_loose_files(storage, &paths, &is_given);
            if listing.all_log_files().next().is_none() {
                continue;
            }
            for path in paths.iter().filter(|path| is_side_file(storage, path)) {
                grouping.log_by_member.insert(place_of(storage, path), None);
            }
            let has_meta_properties = storage.is_file(&place.join("meta.properties"));
            for listing in split_by_label(listing) {
                folders.push(Folder {
                    place: place.clone(),
                    listing,
                    has_meta_properties,
                    snapshot_points: OnceCell::new(),
                });
            }
        }

        let (mut logs, lenders): (Vec<_>, Vec<_>) =
            folders.into_iter().partition(|folder| !folder.listing.segments.is_empty());
        let borrowers = logs.iter_mut().filter(|folder| !folder.listing.has_snapshots());
        for folder in borrowers.take(MAX_BORROWING_FOLDERS) {
            folder.borrow_snapshots(storage, &lenders, options);
        }

        let counts = count_below_folders(&found, roots);
        for Folder { mut listing, .. } in logs {
            // A given file that is not Kafka's gets an error of its own.
            listing
                .ignored_files
                .retain(|file| !is_given(&file.path) || has_kafka_name(&file.path));
            for file in &mut listing.ignored_files {
                file.needs_note |= given.contains(&*file.path);
            }

            let file_count = listing.all_log_files().count() + listing.ignored_files.len();
            if file_count > 1 || !listing.all_log_files().all(|path| given.contains(&**path)) {
                grouping.add_logs(storage, listing, &counts);
            }
        }
        grouping
    }

    /// `counts` says how many files and nodes are below each folder that was searched.
    fn add_logs(
        &mut self,
        storage: &Storage,
        mut listing: DirListing,
        counts: &HashMap<&Path, usize>,
    ) {
        let ignored = listing.ignored_files.iter().map(|file| &*file.path);
        for path in listing.all_log_files().map(PathBuf::as_path).chain(ignored) {
            self.log_by_member.entry(place_of(storage, path)).or_default();
        }

        let file_count = listing.all_log_files().count();
        listing.segments = without_duplicates(storage, &listing.segments);

        // The n-th log is known by the first segment that has been downloaded n times.
        let mut first_segments = Vec::new();
        for downloads in listing.segments.chunk_by(|one, other| one.0 == other.0) {
            let further = downloads.iter().skip(first_segments.len());
            first_segments.extend(further.map(|(_, path)| path.clone()));
        }

        // Unlike a segment, a folder means the same log to the next command.
        let mut folder = common_folder(&listing);
        folder.take_if(|dir| first_segments.len() > 1 || counts.get(&**dir) != Some(&file_count));

        let listing = Arc::new(listing);
        for (rank, segment) in first_segments.into_iter().enumerate() {
            let path = folder.clone().unwrap_or_else(|| segment.clone());
            self.logs.insert(place_of(storage, &path), (Arc::clone(&listing), rank));
            self.log_by_member.insert(place_of(storage, &segment), Some(path));
        }
    }
}

impl Folder {
    fn borrow_snapshots(&mut self, storage: &Storage, lenders: &[Self], options: &LogOptions) {
        let mut willing: Vec<_> = lenders.iter().filter(|it| self.may_borrow_from(it)).collect();
        if !willing.is_empty()
            && let Some(log) = self.read_segments(storage, options)
        {
            willing.retain(|lender| !lender.contradicts(storage, &log));
        }

        let nearest = willing.into_iter().max_set_by_key(|lender| {
            lender.place.iter().zip(&self.place).take_while(|(one, other)| one == other).count()
        });
        for lender in nearest {
            self.listing.add_snapshots_of(&lender.listing);
        }
    }

    /// `None` on an error, which comes back when the log is opened.
    fn read_segments(&self, storage: &Storage, options: &LogOptions) -> Option<Log> {
        let mut listing = self.listing.clone();
        listing.segments.dedup_by_key(|(base, _)| *base);
        let loader = compressed_files::loader_for(storage, &self.place, &mut listing, options);
        load_files(loader.ok()?, &mut listing).ok()
    }

    /// Whether one of its snapshots cannot have been taken of `log`.
    fn contradicts(&self, storage: &Storage, log: &Log) -> bool {
        let points = self.snapshot_points.get_or_init(|| {
            let paths = self.listing.snapshots.iter().map(|(.., path)| path);
            let files = paths.filter_map(|path| sniff_renamed_file(storage, path).ok());
            files.filter_map(|it| LogPoint::of_snapshot(it.kind, it.last_contained_time)).collect()
        });
        points.iter().any(|point| log.fit_of_segments(*point) == Fit::Contradicted)
    }

    fn may_borrow_from(&self, lender: &Self) -> bool {
        let are_two_copies = self.has_meta_properties && lender.has_meta_properties;

        // A snapshot without its offset would only get a complete log refused.
        let is_complete = self.listing.segments.first().is_some_and(|(base, _)| base.0 == 0);
        let would_be_refused = is_complete && lender.listing.lacks_snapshot_id();
        !are_two_copies && !would_be_refused
    }
}

/// Keeps one of the segments that have the same offset and the same bytes. As a second copy, the
/// other would seem to reach as far as the later files.
fn without_duplicates(storage: &Storage, segments: &[(Offset, PathBuf)]) -> Vec<(Offset, PathBuf)> {
    let mut distinct = Vec::new();
    for downloads in segments.chunk_by(|one, other| one.0 == other.0) {
        let mut kept = downloads.to_vec();
        if kept.len() > 1 {
            kept.sort_by_key(|(_, path)| !has_kafka_name(path));
            // A file that cannot be read is kept, and fails when its log is opened.
            let mut digests = HashSet::new();
            kept.retain(|(_, path)| digest(storage, path).is_none_or(|it| digests.insert(it)));
            kept.sort();
        }
        distinct.extend(kept);
    }
    distinct
}

fn digest(storage: &Storage, path: &Path) -> Option<[u8; 32]> {
    let buffers = SourceBuffers::default();
    let buffer = storage.load(&buffers, path, true, &mut Defects::default()).ok()?;
    Some(Sha256::digest(buffers.bytes(buffer)).into())
}

/// One listing for each label in the file names, if two of the labels are evidently two logs.
/// Otherwise a label means nothing: a ticket system may put a number before each attachment.
fn split_by_label(listing: DirListing) -> Vec<DirListing> {
    let labels: BTreeSet<String> = listing.all_log_files().map(|it| name_label(it)).collect();
    if !(2..=MAX_LABELS).contains(&labels.len()) {
        return vec![listing];
    }

    let mut parts = Vec::new();
    let mut segment_offsets = Vec::new();
    let mut whole_log_count = 0;
    for label in labels {
        let part = listing.only_log_files(|path| name_label(path) == label);
        if !label.is_empty() && !part.segments.is_empty() {
            segment_offsets.extend(part.segments.iter().map(|(offset, _)| *offset).dedup());
            whole_log_count += usize::from(part.has_snapshots());
        }
        parts.push(part);
    }
    if whole_log_count < 2 && segment_offsets.iter().all_unique() {
        return vec![listing];
    }

    if let Some(part) = parts.iter_mut().find(|part| !part.segments.is_empty()) {
        part.ignored_files = listing.ignored_files;
    }
    parts
}

/// What was added around Kafka's name of a file, up to its first extension.
fn name_label(path: &Path) -> String {
    let name = file_name(path);
    // No real offset needs more than 13 of its 20 digits.
    let Some(start) = name.find("0000000") else { return String::new() };
    let (prefix, rest) = name.split_at(start);

    let mut suffix = rest.trim_start_matches(|c: char| c.is_ascii_digit());
    if let Some((_, after_epoch)) = suffix.strip_prefix('-').and_then(|it| split_digits(it, 10)) {
        suffix = after_epoch;
    }
    // A browser counts the downloads of each name, so its ` (1)` is not the same log each time.
    let suffix = suffix.split(['.', '(']).next().unwrap_or_default();
    format!("{prefix}{}", suffix.trim())
}

/// The same path for all that lead to one file, even through an overlay.
fn place_of(storage: &Storage, path: &Path) -> PathBuf {
    if storage.archive().is_some() { path.to_owned() } else { Storage::Disk.canonical(path) }
}

/// The same file may be given twice, and spelled differently.
fn group_by_folder(storage: &Storage, paths: &[PathBuf]) -> BTreeMap<PathBuf, Vec<PathBuf>> {
    let mut paths_by_folder: BTreeMap<PathBuf, Vec<PathBuf>> = BTreeMap::new();
    for path in paths.iter().sorted().dedup() {
        let folder = default_to_current_dir(path.parent().unwrap_or(path));
        paths_by_folder.entry(place_of(storage, folder)).or_default().push(path.clone());
    }
    paths_by_folder
}

/// How many of `paths` are below each folder, up to the roots of the search.
fn count_below_folders<'a>(paths: &'a [PathBuf], roots: &[PathBuf]) -> HashMap<&'a Path, usize> {
    let roots: HashSet<&Path> = roots.iter().map(PathBuf::as_path).collect();
    let mut counts = HashMap::new();
    for path in paths.iter().unique() {
        let folders: Vec<&Path> = path.ancestors().collect();
        let top = folders.iter().rposition(|folder| roots.contains(folder)).unwrap_or(0);
        for folder in &folders[..=top] {
            *counts.entry(*folder).or_default() += 1;
        }
    }
    counts
}

/// The deepest folder above all segments and snapshots.
fn common_folder(listing: &DirListing) -> Option<PathBuf> {
    let mut above = listing.all_log_files().next()?.ancestors().skip(1);
    let common = above.find(|dir| listing.all_log_files().all(|file| file.starts_with(dir)));
    common.map(Path::to_owned)
}

/// Whether it is one of the small files that Kafka keeps beside a log.
fn is_side_file(storage: &Storage, path: &Path) -> bool {
    if path.ends_with("meta.properties") {
        return has_identity(storage, path);
    }
    has_kafka_name(path) && !may_be_log_file(path)
}

/// Whether `paths` are all of Kafka's files in a metadata directory.
fn is_whole_dir(dir: &Path, paths: &[PathBuf]) -> bool {
    // `*.log` and `*.checkpoint` may be all that is left of one, but are meant as those files.
    let names: HashSet<_> = paths.iter().map(|path| file_name(path)).collect();
    if !names.contains("quorum-state") {
        return false;
    }

    let Ok(all) = Storage::Disk.list(dir) else { return false };
    is_metadata_dir(&Storage::Disk, dir, &all)
        && all.iter().all(|path| !has_kafka_name(path) || names.contains(&file_name(path)))
}

/// Whether a file was packed into a bundle without the rest of its directory.
fn is_bundled_single_file(path: &Path) -> bool {
    path.parent().is_some_and(|dir| file_name(dir).ends_with(SINGLE_FILES_SUFFIX))
}
