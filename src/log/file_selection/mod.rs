//! Opens a path as a [`Log`]: finds the directory or file that is meant, reads the segments,
//! selects the snapshot, and runs the checks.

mod compressed_files;
mod deleted_files;
mod errors;
pub(super) mod file_groups;
pub(super) mod joined;
pub(super) mod loader;
pub(super) mod plan_container;
pub(super) mod reset;
pub(super) mod rewound;
pub(super) mod snapshot_probe;
mod snapshot_selection;
mod unreached;

use super::checks::{file_names, missing_end};
use super::discovery::file_type::FileContent;
use super::discovery::listing::DirListing;
use super::discovery::search::{DiscoveredPaths, discover, has_partition_data, is_metadata_dir};
use super::salvage::trust_mode;
use super::side_files::{MetaProperties, SideFiles};
use super::{FileKind, IgnoredFile, Log, LogOptions, ScannedFile, TrustMode};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::Position;
use crate::base::problem::{Code, Defect, Severity};
use crate::source::Storage;
use loader::{LoadOutcome, LogLoader};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many times to list a directory when files vanish before they can be opened.
pub(super) const MAX_READ_ATTEMPTS: u32 = 3;

impl Log {
    /// Opens a metadata directory, a directory or archive that contains one or the files of one
    /// log, or a single segment or snapshot. Outside `__cluster_metadata-0`, the files may be
    /// renamed or compressed.
    ///
    /// # Errors
    /// On an I/O error, or when the file is not metadata, there is not exactly one log,
    /// or the directory keeps changing. Also when there are segments, and the name of
    /// their snapshot has lost its offset.
    pub fn open(path: &Path, options: &LogOptions) -> Result<Self> {
        options.internal.reading.count(|counts| counts.opens += 1);
        if let Some(log) = options.usable_series().and_then(|series| series.open(path, options)) {
            let mut log = log?;
            log.options.internal.series.clone_from(&options.internal.series);
            log.options.internal.period = options.internal.period;
            return Ok(log);
        }

        let storage = options.open_storage(path)?;
        open_in_storage(&storage, path, options).map_err(|error| {
            // What seems wrong with the contents of a damaged archive follows from that.
            let defects = storage.archive_defects(path);
            match defects.stored().iter().find(|defect| defect.severity == Severity::Error) {
                Some(damage) => errors::damaged_archive_error(damage),
                None => error,
            }
        })
    }

    /// A log without any file, like that of a node that has not been formatted.
    pub(crate) fn empty() -> Result<Self> {
        let options = LogOptions::default();
        LogLoader::new(&Storage::Disk, Path::new(""), None, &options).finish(None, Vec::new())
    }

    /// Takes the place of the log in an image that a reading keeps, since that log holds the reading.
    pub(crate) fn placeholder() -> Arc<Self> {
        Arc::new(LogLoader::new(&Storage::Disk, Path::new(""), None, &LogOptions::default()).log)
    }

    /// Opens a log directory that has no metadata directory. The log is empty, or has what
    /// formatting wrote.
    pub(crate) fn open_without_metadata_dir(log_dir: &Path, options: &LogOptions) -> Result<Self> {
        let storage = options.open_storage(log_dir)?;
        // Not every release leaves that file, and a damaged one is reported with the other side
        // files.
        open_file(&storage, &log_dir.join("bootstrap.checkpoint"), options).or_else(|_| {
            let mut log =
                LogLoader::new(&storage, log_dir, None, options).finish(None, Vec::new())?;
            log.side_files = SideFiles::for_log_dir(&storage, log_dir, &mut log.defects);
            Ok(log)
        })
    }
}

/// Reads one file by itself, with the intact batches that follow damage.
pub(crate) fn scan_and_salvage_file(
    storage: &Storage,
    path: &Path,
    options: &LogOptions,
) -> Result<(FileContent, ScannedFile)> {
    LogLoader::new(
        storage,
        path,
        None,
        &LogOptions { trust: TrustMode::AllReadable, ..options.clone() },
    )
    .read(path, false)
}

fn open_in_storage(storage: &Storage, path: &Path, options: &LogOptions) -> Result<Log> {
    if !storage.is_dir(path) {
        // A snapshot never stands for other files, which saves searching for them.
        if FileKind::from_finished_snapshot_path(path).is_none()
            && let Some(listing) = options.internal.file_groups.listing_for(storage, path)
        {
            return open_loose_files(storage, path, listing, options);
        }
        return open_file(storage, path, options);
    }

    let listing = DirListing::load(storage, path)?;
    if listing.has_log_files() && is_metadata_dir(storage, path, &listing.paths) {
        return open_dir(storage, path, path, options);
    }

    let options = &options.covering(&[path.to_owned()]);
    let mut found = discover(storage, path)?;
    if !found.has_kafka_data() && found.archives.is_empty() && listing.has_log_files() {
        // Reading them shows what they are instead.
        return open_loose_files(storage, path, listing, options);
    }
    found.loose_files = options.internal.file_groups.logs_of(storage, &found.loose_files);
    open_only_log(storage, path, found, options)
}

/// Opens what a search of `path` has found, if that is one log.
fn open_only_log(
    storage: &Storage,
    path: &Path,
    found: DiscoveredPaths,
    options: &LogOptions,
) -> Result<Log> {
    let DiscoveredPaths { loose_files, mut log_dirs, stray_files, unreadable_dirs, .. } = found;
    let mut dirs = found.metadata_dirs;
    if dirs.is_empty() {
        dirs = found.empty_metadata_dirs;
    }
    log_dirs.retain(|dir| {
        storage.is_file(&dir.join("bootstrap.checkpoint"))
            || MetaProperties::load(storage, &dir.join("meta.properties"))
                .is_ok_and(|file| file.is_some_and(|file| file.version > 0))
    });

    let multiple = |dirs: Vec<PathBuf>| {
        let unreadable_dirs = unreadable_dirs.clone();
        Error::new(ErrorKind::MultipleMetadataDirs { dirs, unreadable_dirs }, Location::file(path))
    };
    let log = match (dirs.as_slice(), loose_files.as_slice(), log_dirs.as_slice()) {
        ([dir], [], _) => open_dir(storage, path, dir, options)?,
        ([], [log], _) if found.archives.is_empty() => {
            match options.internal.file_groups.listing_for(storage, log) {
                Some(listing) => open_loose_files(storage, log, listing, options)?,
                // A compressed snapshot is an archive of its own.
                None => open_in_storage(&options.open_storage(log)?, log, options)?,
            }
        }
        ([], [], [dir]) => open_data_disk(storage, dir, options)?,
        ([], [], []) => match unreadable_dirs.first() {
            Some(dir) => return Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), dir)),
            None => open_only_archive_member(storage, path, options)?,
        },
        ([], [], _) => return Err(multiple(log_dirs)),
        _ => return Err(multiple([dirs, loose_files].concat())),
    };
    Ok(Log { unreadable_dirs, stray_files, ..log })
}

/// Opens a log directory without a metadata directory. If it has partitions, its empty state is not
/// that of its cluster.
fn open_data_disk(storage: &Storage, dir: &Path, options: &LogOptions) -> Result<Log> {
    let mut log = Log::open_without_metadata_dir(dir, options)?;
    if has_partition_data(storage, dir) {
        let summary = "this log directory has partitions, but no metadata log; pass the one that \
            has __cluster_metadata-0";
        let defect = Defect::new(Code::MissingLogEnd, Location::file(dir), summary);
        log.defects.push(defect.identified_by(()));
    }
    Ok(log)
}

/// Fallback when a search has found nothing: the only file of an archive is opened like any file
/// that is given by itself.
fn open_only_archive_member(storage: &Storage, path: &Path, options: &LogOptions) -> Result<Log> {
    let archive =
        storage.archive().ok_or_else(|| Error::new(ErrorKind::NoMetadata, Location::file(path)))?;
    let files: Vec<_> = archive.member_paths().filter(|file| file.starts_with(path)).collect();
    match files.as_slice() {
        [only] => open_file(storage, only, options),
        _ => Err(errors::no_metadata_dir_error(archive, path, &files)),
    }
}

/// Opens segments and their snapshots that are not in a metadata directory, as one log.
fn open_loose_files(
    storage: &Storage,
    path: &Path,
    mut listing: DirListing,
    options: &LogOptions,
) -> Result<Log> {
    // A snapshot does not say where it ends, and the log must be applied from exactly there.
    if listing.lacks_snapshot_id()
        && options.needs_state
        && let Some(snapshot) = listing.snapshots_without_id.first()
    {
        return Err(Error::new(ErrorKind::SnapshotWithoutOffset, Location::file(&**snapshot)));
    }

    let loader = compressed_files::loader_for(storage, path, &mut listing, options)?;
    let log = load_files(loader, &mut listing)?;
    if options.needs_state {
        check_one_node(&log, &listing)?;
    }
    Ok(log)
}

/// Fails if loose files do not fit together as those of one node would.
fn check_one_node(log: &Log, listing: &DirListing) -> Result<()> {
    // One node never has an offset in two segments.
    for defect in log.defects.stored() {
        if defect.code == Code::OffsetOverlap && defect.location.position == Some(Position(0)) {
            let reason = "this segment overlaps the one before it";
            return Err(errors::mixed_nodes_error(reason, defect.location.clone()));
        }
    }

    // The later files would make a node that is behind seem as current as the one they came from.
    let segments = log.segments();
    let newest_snapshot_end = listing.snapshots.iter().map(|(_, end, _)| *end).max();
    for (index, segment) in segments.iter().enumerate() {
        let Some(base) = segment.kind.base_offset() else { continue };
        if !listing.short_segments.contains(&base) {
            continue;
        }

        let end = log.file_batches(segment).next_back().map_or(base, |it| it.entry.next_offset());
        let next_base = segments.get(index + 1).and_then(|next| next.kind.base_offset());
        if next_base.or(newest_snapshot_end).is_some_and(|next| next > end) {
            let reason = "the later files do not continue this segment, and there is a longer one \
                at the same offset";
            return Err(errors::mixed_nodes_error(reason, segment.location()));
        }
    }
    Ok(())
}

fn open_file(storage: &Storage, path: &Path, options: &LogOptions) -> Result<Log> {
    let mut loader = LogLoader::new(storage, path, None, options);
    match loader.read(path, options.follow)? {
        (FileContent::Segment, segment) => {
            let mut segments = vec![segment];
            loader.log.startup_truncation =
                trust_mode::mark_applicable_and_find_truncation(&mut segments, None, options.trust);
            loader.finish(None, segments)
        }
        (FileContent::Snapshot, snapshot) => loader.finish(Some(snapshot), Vec::new()),
        (other, _) => Err(errors::not_metadata_error(storage, path, other)),
    }
}

/// Opens the metadata directory `dir`, which was found at or below `path`.
fn open_dir(storage: &Storage, path: &Path, dir: &Path, options: &LogOptions) -> Result<Log> {
    for _ in 0..MAX_READ_ATTEMPTS {
        match try_open_dir(storage, path, dir, options) {
            Err(error) if error.is_not_found() && storage.is_dir(dir) => {}
            result => return result,
        }
    }
    Err(Error::new(ErrorKind::DirKeepsChanging, Location::file(dir)))
}

fn try_open_dir(storage: &Storage, path: &Path, dir: &Path, options: &LogOptions) -> Result<Log> {
    let mut listing = DirListing::load(storage, dir)?;
    let mut loader = LogLoader::new(storage, path, Some(dir), options);
    file_names::check_names(storage, dir, &listing.paths, &mut loader.log.defects);

    let mut log = load_files(loader, &mut listing)?;
    log.defects.push_all(missing_end::check_log_end(&log, &listing.paths));
    Ok(log)
}

/// Reads the segments of a listing, and the snapshot that they start from.
fn load_files(mut loader: LogLoader, listing: &mut DirListing) -> Result<Log> {
    let LogOptions { follow, trust, .. } = loader.log.options;
    for path in &listing.snapshots_without_id {
        let file = IgnoredFile::with_note(path, "its name has lost the snapshot's offset");
        listing.ignored_files.push(IgnoredFile { kind: "checkpoint".into(), ..file });
    }
    loader.log.ignored_files.clone_from(&listing.ignored_files);

    let mut segments = Vec::new();
    let mut first_invalid = None;
    for (index, (base, path)) in listing.segments.iter().enumerate() {
        let is_growing = follow && index + 1 == listing.segments.len();
        match loader.read_or_ignore(path, FileContent::Segment, is_growing)? {
            LoadOutcome::File(file) => segments.push(*file),
            LoadOutcome::InvalidSegment if first_invalid.is_none() => {
                first_invalid = Some((
                    segments.len(),
                    Location::new(&path.as_path().into(), Position(0), *base),
                ));
            }
            _ => {}
        }
    }
    loader.log.startup_truncation =
        trust_mode::mark_applicable_and_find_truncation(&mut segments, first_invalid, trust);
    deleted_files::prepend_deleted_files(&mut loader, listing, &mut segments);
    let snapshot = snapshot_selection::select_snapshot(&mut loader, &listing.snapshots, &segments)?;
    if segments.is_empty() && snapshot.is_none() && listing.has_log_files() {
        let log = &loader.log;
        let mut dir = log.dir().unwrap_or(&log.path);
        if !log.storage.is_dir(dir) {
            dir = dir.parent().unwrap_or(dir);
        }
        let unusable = &log.ignored_files[listing.ignored_files.len()..];
        return Err(errors::no_usable_files_error(&log.storage, dir, unusable));
    }

    let mut log = loader.finish(snapshot, segments)?;
    missing_end::mark_cut_segment(&mut log);
    Ok(log)
}
