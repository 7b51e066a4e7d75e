//! Finds metadata directories below a log directory, a node's directory, or a directory of nodes.

use super::directory::peek;
use super::kind::Content;
use super::listing::Listing;
use super::side_files::{METADATA_TOPIC, partition_id};
use super::{FileKind, Options};
use crate::error::{Error, Result};
use crate::source::{Archive, Files};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The name that Kafka gives the directory.
pub(crate) const METADATA_FOLDER: &str = "__cluster_metadata-0";

pub(crate) fn is_metadata_name(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b"__cluster_metadata-")
}

/// Whether a directory belongs to a data topic, judging by its name and the id in `partition.metadata`.
pub(crate) fn is_topic(storage: &Files, folder: &Path) -> bool {
    !folder.file_name().is_some_and(is_metadata_name)
        && partition_id(storage, folder).is_some_and(|id| id != METADATA_TOPIC)
}

/// Whether a directory directly contains metadata segments or snapshots.
pub(crate) fn holds_metadata(storage: &Files, folder: &Path) -> bool {
    holds(storage, folder) == Holds::Metadata
}

/// What a directory directly holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Holds {
    /// Segments or snapshots of a metadata log: by the directory's name, or by the content of one of them.
    Metadata,
    /// No metadata files.
    Other,
    /// Permission denied.
    Closed,
}

fn holds(storage: &Files, folder: &Path) -> Holds {
    let listing = match Listing::take(storage, folder) {
        Ok(listing) => listing,
        Err(error) if error.denied().is_some() => return Holds::Closed,
        Err(_) => return Holds::Other,
    };
    if !listing.is_state() || is_topic(storage, folder) {
        return Holds::Other;
    }
    // The current directory's own name is not in the path ".".
    if folder.file_name().is_some_and(is_metadata_name) {
        return Holds::Metadata;
    }
    let checkpoints = listing.checkpoints.iter().map(|c| &c.2);
    let segments = listing.segments.iter().map(|s| &s.1);
    let mut holds = Holds::Other;
    for path in checkpoints.take(1).chain(segments.take(1)) {
        match peek(storage, path) {
            Ok(Content::Segment | Content::Checkpoint) => return Holds::Metadata,
            Err(error) if error.denied().is_some() => holds = Holds::Closed,
            _ => {}
        }
    }
    holds
}

/// The result of a search for metadata directories.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Below {
    /// The metadata directories, in the order of their names.
    pub folders: Vec<PathBuf>,
    /// Directories that the current user cannot read, which may contain metadata.
    pub closed: Vec<PathBuf>,
}

/// Finds metadata directories: the path itself, or else its children and grandchildren and those in log directories up
/// to three levels down. Archives are searched to any depth.
///
/// # Errors
/// When the path cannot be listed, or nothing is found and some directories are inaccessible.
pub fn metadata_folders(path: &Path, options: &Options) -> Result<Below> {
    let storage = options.storage(path)?;
    if holds_metadata(&storage, path) {
        return Ok(Below { folders: vec![path.into()], closed: Vec::new() });
    }
    below(&storage, path)
}

/// Searches below a path that is not itself a metadata directory.
pub(crate) fn below(storage: &Files, path: &Path) -> Result<Below> {
    if let Some(archive) = storage.archive() {
        return Ok(Below { folders: below_in(archive, storage, path), closed: Vec::new() });
    }
    let mut found = Below::default();
    walk(path, 0, &mut found).map_err(|e| Error::io(e, path))?;
    found.folders = once(path, found.folders);
    match found.closed.first() {
        Some(closed) if found.folders.is_empty() => Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), closed)),
        _ => Ok(found),
    }
}

/// Removes duplicates caused by symlinks and symlink cycles, preferring paths without symlinks.
fn once(path: &Path, folders: Vec<PathBuf>) -> Vec<PathBuf> {
    let real = |folder: &Path| folder.canonicalize().ok();
    let top = real(path);
    let is_direct = |folder: &PathBuf| {
        let below = folder.strip_prefix(path).ok();
        real(folder).is_some_and(|real| top.as_ref().zip(below).is_some_and(|(top, below)| top.join(below) == real))
    };
    let (direct, links): (Vec<PathBuf>, Vec<_>) = folders.into_iter().partition(is_direct);
    let mut known = BTreeSet::new();
    let new = |folder: &PathBuf| real(folder).is_none_or(|real| known.insert(real));
    let mut folders: Vec<PathBuf> = direct.into_iter().chain(links).filter(new).collect();
    folders.sort();
    folders
}

/// Finds the directories on disk that contain the file `name`, from `folder` down to the metadata search depth.
pub(crate) fn with_file(folder: &Path, name: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut level = vec![folder.to_path_buf()];
    for depth in 0..=DEPTH.saturating_add(1) {
        let mut below = Vec::new();
        for folder in level {
            if folder.join(name).is_file() {
                found.push(folder);
            } else if depth <= DEPTH
                && let Ok(entries) = std::fs::read_dir(&folder)
            {
                let paths = entries.filter_map(std::io::Result::ok).map(|entry| entry.path());
                below.extend(paths.filter(|path| path.is_dir()));
            }
        }
        level = below;
    }
    once(folder, found)
}

/// In an archive nothing needs to be searched: all names are known.
fn below_in(archive: &Archive, storage: &Files, path: &Path) -> Vec<PathBuf> {
    let mut folders = BTreeSet::new();
    for file in archive.files().filter(|file| file.starts_with(path)) {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        if let (Some(_), Some(folder)) = (FileKind::of_name(&name), file.parent())
            && !folders.contains(folder)
        {
            folders.insert(folder.to_path_buf());
        }
    }
    let folders = folders.into_iter();
    folders.filter(|f| holds_metadata(storage, f)).collect()
}

/// A metadata directory with any name is found two levels down. Deeper ones (under cluster, node and log directories)
/// need the standard name, which avoids listing deeper directories.
const DEPTH: u32 = 2;

fn walk(folder: &Path, depth: u32, found: &mut Below) -> std::io::Result<()> {
    let mut folders = Vec::new();
    let mut is_log_dir = false;
    for entry in std::fs::read_dir(folder)?.filter_map(std::io::Result::ok) {
        is_log_dir |= entry.file_name() == "meta.properties";
        // A symlink may point to a directory. Without search permission here, only the entry type is available.
        let is_folder = match entry.file_type() {
            Ok(kind) if kind.is_symlink() => entry.path().is_dir(),
            kind => kind.is_ok_and(|kind| kind.is_dir()),
        };
        if is_folder {
            folders.push(entry.path());
        }
    }
    folders.sort();
    for path in folders {
        let named = path.file_name().is_some_and(is_metadata_name);
        // A log directory's other subdirectories are all topics, and every disk has a lost+found.
        let matters = !is_log_dir && !path.ends_with("lost+found");
        if depth == DEPTH && !named {
            let below = path.join(METADATA_FOLDER);
            match below.metadata() {
                Ok(below) if !below.is_dir() || !matters => {}
                Ok(_) if holds(&Files::Disk, &below) != Holds::Other => found.folders.push(below),
                Err(error) if matters && error.kind() == ErrorKind::PermissionDenied => {
                    found.closed.push(path);
                }
                _ => {}
            }
            continue;
        }
        match holds(&Files::Disk, &path) {
            Holds::Metadata => found.folders.push(path),
            // Opening it will report the permission error.
            Holds::Closed if named => found.folders.push(path),
            Holds::Closed if matters => found.closed.push(path),
            Holds::Other if depth < DEPTH => {
                // Ignore a directory that was deleted in the meantime.
                let _ = walk(&path, depth.saturating_add(1), found);
            }
            Holds::Closed | Holds::Other => {}
        }
    }
    Ok(())
}
