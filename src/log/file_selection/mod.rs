//! Opens a path as a [`Log`]: finds the directory or file that is meant, reads the segments,
//! selects the snapshot, and runs the checks.

mod deleted_files;
mod errors;
pub(super) mod file_groups;
pub(super) mod joined;
pub(super) mod loader;
pub(super) mod reset;
pub(super) mod snapshot_probe;
mod snapshot_selection;

use super::checks::{file_names, missing_end};
use super::discovery::file_type::{FileContent, may_be_log_file, sniff_content};
use super::discovery::listing::DirListing;
use super::discovery::search::{DiscoveredPaths, discover};
use super::salvage::trust_mode;
use super::side_files::{MetaProperties, SideFiles};
use super::{Log, LogOptions, ScannedFile, TrustMode};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::Position;
use crate::base::problem::Severity;
use crate::source::Storage;
use loader::{LoadOutcome, LogLoader};
use std::path::Path;

/// How many times to list a directory when files vanish before they can be opened.
pub(super) const MAX_READ_ATTEMPTS: u32 = 3;

impl Log {
    /// Opens a metadata directory, a directory or archive that contains one, or a single segment or
    /// snapshot. Files are classified by content first and name second.
    ///
    /// # Errors
    /// On an I/O error, or when the file is not metadata, there is not exactly one metadata
    /// directory, or the directory keeps changing.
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
            Some(listing) => {
                load_files(LogLoader::new(storage, path, None, options), &mut (*listing).clone())
            }
            None => open_file(storage, path, options),
        };
    }
    if DirListing::load(storage, path)?.has_log_files() {
        return open_dir(storage, path, path, options);
    }
    let DiscoveredPaths {
        metadata_dirs, empty_metadata_dirs, mut log_dirs, unreadable_dirs, ..
    } = discover(storage, path)?;
    log_dirs.retain(|dir| {
        storage.is_file(&dir.join("bootstrap.checkpoint"))
            || MetaProperties::load(storage, &dir.join("meta.properties"))
                .is_ok_and(|file| file.is_some_and(|file| file.version > 0))
    });
    match (metadata_dirs.as_slice(), empty_metadata_dirs.as_slice(), log_dirs.as_slice()) {
        ([dir], ..) | ([], [dir], _) => {
            open_dir(storage, path, dir, options).map(|log| Log { unreadable_dirs, ..log })
        }
        ([], [], [dir]) => Log::open_without_metadata_dir(dir, options),
        ([], [], []) => match unreadable_dirs.first() {
            Some(dir) => Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), dir)),
            None => open_single_archive_member(storage, path, options),
        },
        ([], [], dirs) | ([], dirs, _) | (dirs, ..) => Err(Error::new(
            ErrorKind::MultipleMetadataDirs { dirs: dirs.to_vec(), unreadable_dirs },
            Location::file(path),
        )),
    }
}

/// Fallback when there is no metadata directory: opens an archive's only metadata file.
fn open_single_archive_member(storage: &Storage, path: &Path, options: &LogOptions) -> Result<Log> {
    let archive =
        storage.archive().ok_or_else(|| Error::new(ErrorKind::NoMetadata, Location::file(path)))?;
    let files: Vec<_> = archive.member_paths().filter(|file| file.starts_with(path)).collect();
    let is_metadata = |file: &Path| {
        may_be_log_file(file)
            && matches!(
                sniff_content(storage, file),
                Ok(FileContent::Segment | FileContent::Snapshot)
            )
    };
    match files
        .iter()
        .filter(|file| files.len() == 1 || is_metadata(file))
        .collect::<Vec<_>>()
        .as_slice()
    {
        [only] => open_file(storage, only, options),
        found => Err(errors::no_metadata_dir_error(archive, path, &files, found)),
    }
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
    loader.log.ignored_files.clone_from(&listing.ignored_files);
    file_names::check_names(storage, dir, &listing.paths, &mut loader.log.defects);

    let mut log = load_files(loader, &mut listing)?;
    log.defects.push_all(missing_end::check_log_end(&log, &listing.paths));
    Ok(log)
}

/// Reads the segments of a listing, and the snapshot that they start from.
fn load_files(mut loader: LogLoader, listing: &mut DirListing) -> Result<Log> {
    let LogOptions { follow, trust, .. } = loader.log.options;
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
