//! Opens a path as a [`Log`]: finds the directory or file that is meant, reads the segments,
//! selects the snapshot, and runs the checks.

mod compressed_files;
mod deleted_files;
mod errors;
pub(super) mod file_groups;
pub(super) mod joined;
pub(super) mod loader;
pub(super) mod reset;
pub(super) mod snapshot_probe;
mod snapshot_selection;

use super::checks::{file_names, missing_end};
use super::discovery::file_type::FileContent;
use super::discovery::listing::DirListing;
use super::discovery::search::{DiscoveredPaths, discover};
use super::file::has_metadata_dir_name;
use super::salvage::trust_mode;
use super::side_files::{MetaProperties, SideFiles};
use super::{IgnoredFile, Log, LogOptions, ScannedFile, TrustMode};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Position};
use crate::base::problem::Severity;
use crate::source::Storage;
use loader::{LoadOutcome, LogLoader};
use std::path::{Path, PathBuf};

/// How many times to list a directory when files vanish before they can be opened.
pub(super) const MAX_READ_ATTEMPTS: u32 = 3;

impl Log {
    /// Opens a metadata directory, a directory or archive that contains one, or a single segment or
    /// snapshot. Outside `__cluster_metadata-0`, the files may be renamed or compressed.
    ///
    /// # Errors
    /// On an I/O error, or when the file is not metadata, there is not exactly one metadata
    /// directory, or the directory keeps changing. Also when there are segments, and the name of
    /// their snapshot has lost its offset.
    pub fn open(path: &Path, options: &LogOptions) -> Result<Self> {
        if let Some(log) = options.usable_series().and_then(|series| series.open(path, options)) {
            let mut log = log?;
            log.options.series.clone_from(&options.series);
            log.options.period = options.period;
            return Ok(log);
        }

        let storage = options.open_storage(path)?;
        open_in_storage(&storage, path, options).map_err(|error| {
            match storage
                .archive_defects(path)
                .stored()
                .iter()
                .find(|defect| defect.severity == Severity::Error)
            {
                Some(damage) => error
                    .with_hint(format!("{}; the log may be in the missing part", damage.summary)),
                None => error,
            }
        })
    }

    /// A log without any file, like that of a node that has not been formatted.
    pub(crate) fn empty() -> Result<Self> {
        let options = LogOptions::default();
        LogLoader::new(&Storage::Disk, Path::new(""), None, &options).finish(None, Vec::new())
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
        return match options.file_groups.listing_for(storage, path) {
            Some(listing) => open_loose_files(storage, path, (*listing).clone(), options),
            None => open_file(storage, path, options),
        };
    }
    let listing = DirListing::load(storage, path)?;
    if listing.has_log_files() && !listing.is_loose {
        return open_dir(storage, path, path, options);
    }

    let DiscoveredPaths {
        metadata_dirs,
        empty_metadata_dirs,
        mut log_dirs,
        single_files,
        stray_files,
        archives,
        unreadable_dirs,
        ..
    } = discover(storage, path)?;
    log_dirs.retain(|dir| {
        storage.is_file(&dir.join("bootstrap.checkpoint"))
            || MetaProperties::load(storage, &dir.join("meta.properties"))
                .is_ok_and(|file| file.is_some_and(|file| file.version > 0))
    });
    match (metadata_dirs.as_slice(), empty_metadata_dirs.as_slice(), log_dirs.as_slice()) {
        ([dir], ..) | ([], [dir], _) => {
            let log = open_dir(storage, path, dir, options)?;
            Ok(Log { unreadable_dirs, stray_files: [stray_files, single_files].concat(), ..log })
        }
        ([], [], [dir]) => Log::open_without_metadata_dir(dir, options),
        ([], [], []) => match (unreadable_dirs.first(), single_files.as_slice()) {
            (Some(dir), _) => Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), dir)),
            (None, [folder]) if storage.is_dir(folder) => {
                open_loose_files(storage, folder, DirListing::load(storage, folder)?, options)
            }
            (None, [file]) if archives.is_empty() => open_in_storage(storage, file, options),
            (None, _) => open_only_archive_member(storage, path, &single_files, options),
        },
        ([], [], dirs) | ([], dirs, _) | (dirs, ..) => Err(Error::new(
            ErrorKind::MultipleMetadataDirs { dirs: dirs.to_vec(), unreadable_dirs },
            Location::file(path),
        )),
    }
}

/// Fallback when a search has found no single log: the only file of an archive is opened like any
/// file that is given by itself.
fn open_only_archive_member(
    storage: &Storage,
    path: &Path,
    found: &[PathBuf],
    options: &LogOptions,
) -> Result<Log> {
    let archive =
        storage.archive().ok_or_else(|| Error::new(ErrorKind::NoMetadata, Location::file(path)))?;
    let files: Vec<_> = archive.member_paths().filter(|file| file.starts_with(path)).collect();
    match files.as_slice() {
        [only] => open_file(storage, only, options),
        _ => Err(errors::no_metadata_dir_error(archive, path, &files, found)),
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
        && let Some(snapshot) = listing.snapshots_without_id.first()
    {
        return Err(Error::new(ErrorKind::SnapshotWithoutOffset, Location::file(&**snapshot)));
    }

    let loader = compressed_files::loader_for(storage, path, &mut listing, options)?;
    load_files(loader, &mut listing)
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
    // People back up snapshots without the log. Such a folder is a complete, earlier state.
    let is_folder_of_snapshots = log.segments().is_empty()
        && log.end_offset() > Some(Offset(0))
        && !has_metadata_dir_name(dir);
    if options.expects_segments || !is_folder_of_snapshots {
        log.defects.push_all(missing_end::check_log_end(&log, &listing.paths));
    }
    Ok(log)
}

/// Reads the segments of a listing, and the snapshot that they start from.
fn load_files(mut loader: LogLoader, listing: &mut DirListing) -> Result<Log> {
    let LogOptions { follow, trust, .. } = loader.log.options;
    for path in &listing.duplicates {
        let file = IgnoredFile::with_note(path, "another file here has the same offset");
        listing.ignored_files.push(file);
    }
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
        let dir = log.dir().or(log.path.parent()).unwrap_or(&log.path);
        let unusable = &log.ignored_files[listing.ignored_files.len()..];
        return Err(errors::no_usable_files_error(&log.storage, dir, unusable));
    }
    loader.finish(snapshot, segments)
}
