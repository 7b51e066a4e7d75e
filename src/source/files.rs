//! Uniform access to files on disk and in archives.

use super::archive::{Archive, Judge, is_archive};
use super::{Buffer, BufferId, Lease, MemoryBudget, Opening, STDIN, Source, is_device};
use crate::error::{Error, Place, Result};
use crate::problem::{Code, Problem, Problems};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

/// A read-only file system.
#[derive(Clone, Debug, Default)]
pub enum Files {
    /// The real file system.
    #[default]
    Disk,
    /// The members of an archive, named as if it were a directory: `backup.tar.gz/node1/meta.properties`.
    Archive(Arc<Archive>),
}

impl Files {
    /// Selects the disk, unless the path is an archive or a pipe, or is inside one.
    ///
    /// # Errors
    /// When the path does not exist, or on another I/O error.
    pub(crate) fn of(path: &Path, archives: &Archives, opening: Opening, budget: u64, worth: Judge) -> Result<Self> {
        let metadata = match path.starts_with(STDIN) {
            true => Err(io::ErrorKind::NotADirectory.into()),
            false => std::fs::metadata(path),
        };
        let error = match metadata {
            Ok(metadata) if is_pipe(&metadata) || (metadata.is_file() && is_archive(path)) => {
                return Ok(Self::Archive(archives.load(path, opening, budget, worth)?));
            }
            Ok(_) => return Ok(Self::Disk),
            Err(error) => error,
        };
        let absent = [io::ErrorKind::NotFound, io::ErrorKind::NotADirectory];
        let is_above = |above: &&Path| match above.metadata() {
            _ if *above == Path::new(STDIN) => true,
            Ok(metadata) => is_pipe(&metadata) || (metadata.is_file() && is_archive(above)),
            Err(_) => false,
        };
        let above = || path.ancestors().find(is_above);
        let file = absent.contains(&error.kind()).then(above).flatten();
        let Some(file) = file else {
            return Err(Error::io(error, path));
        };
        let archive = archives.load(file, opening, budget, worth)?;
        let files = Self::Archive(archive);
        if !files.is_file(path) && !files.is_dir(path) {
            let words = "the archive has no such member";
            let error = io::Error::new(io::ErrorKind::NotFound, words);
            return Err(Error::io(error, path));
        }
        Ok(files)
    }

    /// The archive, when it is one.
    pub fn archive(&self) -> Option<&Archive> {
        match self {
            Self::Disk => None,
            Self::Archive(archive) => Some(archive),
        }
    }

    /// Returns a lease on the archive's shared decompression budget or, on disk, on a new budget of `own` bytes.
    pub fn lease(&self, own: u64) -> Lease {
        match self {
            Self::Disk => Lease::of(MemoryBudget::new(own)),
            Self::Archive(archive) => Lease::of(archive.budget().clone()),
        }
    }

    /// Whether the file is a compressed archive member.
    pub fn is_packed(&self, path: &Path) -> bool {
        self.archive().is_some_and(|archive| archive.is_packed(path))
    }

    /// The archive problems that affect `path` or anything below it.
    pub fn problems(&self, path: &Path) -> Problems {
        let archive = self.archive();
        archive.map_or_else(Problems::default, |archive| archive.problems(path))
    }

    /// Loads a file into `source`. Damage to an archive member is reported as a problem.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub fn open(&self, source: &Source, path: &Path, opening: Opening, problems: &mut Problems) -> Result<BufferId> {
        let Self::Archive(archive) = self else {
            return source.open(path, opening);
        };
        let content = archive.bytes(path, None);
        let (bytes, fault) = content.map_err(|e| Error::io(e, path))?;
        if let Some(what) = fault {
            problems.push(bad_member(path, &what));
        }
        Ok(source.push(Buffer { bytes, file: Some(path.into()) }))
    }

    /// Returns the first bytes of a regular file, and its total size.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub fn head(&self, path: &Path, limit: u64) -> io::Result<(Vec<u8>, u64)> {
        let Self::Archive(archive) = self else {
            let file = open_regular(path)?;
            let size = file.metadata()?.len();
            let mut bytes = Vec::new();
            file.take(limit).read_to_end(&mut bytes)?;
            return Ok((bytes, size));
        };
        let (bytes, _) = archive.bytes(path, Some(limit))?;
        let size = archive.size(path).unwrap_or(0);
        Ok((first(&bytes, limit).to_vec(), size))
    }

    /// The last bytes of a file.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub fn tail(&self, path: &Path, limit: u64) -> io::Result<Vec<u8>> {
        let Self::Archive(archive) = self else {
            let mut file = open_regular(path)?;
            let size = file.seek(SeekFrom::End(0))?;
            file.seek(SeekFrom::Start(size.saturating_sub(limit)))?;
            let mut bytes = Vec::new();
            file.take(limit).read_to_end(&mut bytes)?;
            return Ok(bytes);
        };
        archive.tail(path, usize::try_from(limit).unwrap_or(usize::MAX))
    }

    /// The file size in bytes; `None` if it does not exist.
    pub fn size(&self, path: &Path) -> Option<u64> {
        match self {
            Self::Disk => path.metadata().ok().map(|metadata| metadata.len()),
            Self::Archive(archive) => archive.size(path),
        }
    }

    /// Whether there is a regular file at a path.
    pub fn is_file(&self, path: &Path) -> bool {
        match self {
            Self::Disk => path.is_file(),
            Self::Archive(archive) => archive.size(path).is_some(),
        }
    }

    /// Whether there is a directory at a path.
    pub fn is_dir(&self, path: &Path) -> bool {
        match self {
            Self::Disk => path.is_dir(),
            Self::Archive(archive) => archive.is_dir(path),
        }
    }

    /// Whether the path is something other than a regular file, such as a directory or a pipe.
    pub fn is_irregular(&self, path: &Path) -> bool {
        match self {
            Self::Disk => path.metadata().is_ok_and(|m| !m.is_file()),
            Self::Archive(archive) => archive.size(path).is_none(),
        }
    }

    /// Whether the path no longer exists, even as a dangling symlink.
    pub fn is_gone(&self, path: &Path) -> bool {
        match self {
            Self::Disk => path.symlink_metadata().is_err(),
            Self::Archive(archive) => archive.size(path).is_none(),
        }
    }

    /// The paths directly in a directory, in no order.
    ///
    /// # Errors
    /// On an I/O error.
    pub fn list(&self, folder: &Path) -> io::Result<Vec<PathBuf>> {
        match self {
            Self::Disk => {
                let entries = std::fs::read_dir(folder)?;
                entries.map(|entry| Ok(entry?.path())).collect()
            }
            Self::Archive(archive) => {
                let missing = || io::Error::from(io::ErrorKind::NotFound);
                archive.list(folder).ok_or_else(missing)
            }
        }
    }

    /// Lists a directory's entries, unordered. Symlinks are not followed.
    ///
    /// # Errors
    /// On an I/O error.
    pub fn entries(&self, folder: &Path) -> io::Result<Vec<Entry>> {
        let Self::Archive(archive) = self else {
            let entries = std::fs::read_dir(folder)?;
            let entry = |entry: io::Result<std::fs::DirEntry>| {
                let entry = entry?;
                let kind = match entry.file_type()? {
                    kind if kind.is_symlink() => EntryKind::Link,
                    kind if kind.is_dir() => EntryKind::Folder,
                    kind if kind.is_file() => EntryKind::File,
                    _ => EntryKind::Other,
                };
                let path = entry.path();
                Ok(Entry { path, kind })
            };
            return entries.map(entry).collect();
        };
        let missing = || io::Error::from(io::ErrorKind::NotFound);
        let paths = archive.list(folder).ok_or_else(missing)?;
        let entry = |path: PathBuf| {
            let kind = match archive.size(&path) {
                Some(_) => EntryKind::File,
                None => EntryKind::Folder,
            };
            Entry { path, kind }
        };
        Ok(paths.into_iter().map(entry).collect())
    }

    /// The parent directory; `None` for an archive's root.
    pub fn above(&self, folder: &Path) -> Option<PathBuf> {
        match self {
            Self::Archive(archive) if folder == &**archive.path() => None,
            // The directory "x" is in "", and "." in "..".
            _ => Some(match folder.parent() {
                Some(parent) if folder.file_name().is_some() => parent.to_path_buf(),
                _ => folder.join(".."),
            }),
        }
    }
}

/// A directory entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub path: PathBuf,
    pub kind: EntryKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    /// A regular file.
    File,
    Folder,
    /// A symlink, regardless of its target.
    Link,
    /// A pipe, a socket, a device.
    Other,
}

fn is_pipe(metadata: &std::fs::Metadata) -> bool {
    !metadata.is_file() && !metadata.is_dir() && !is_device(metadata)
}

/// Opening a pipe could block forever.
fn open_regular(path: &Path) -> io::Result<File> {
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("not a regular file"));
    }
    File::open(path)
}

fn first(bytes: &[u8], limit: u64) -> &[u8] {
    let end = bytes.len().min(usize::try_from(limit).unwrap_or(usize::MAX));
    bytes.get(..end).unwrap_or_default()
}

fn bad_member(path: &Path, what: &str) -> Problem {
    let words = format!("the file is incomplete in the archive: {what}");
    Problem::new(Code::BadArchive, Place::file(path), words)
}

/// The archives that were opened, so that each is read once while a command runs.
#[derive(Clone, Debug, Default)]
pub struct Archives(Arc<Mutex<Known>>);

type Known = Vec<(Identity, Arc<Archive>)>;

/// Piped input can be read only once, so it is cached for the whole process.
static PIPED: Mutex<Vec<Arc<Archive>>> = Mutex::new(Vec::new());

/// An archive's cache key, which changes when the file does.
#[derive(Debug, PartialEq, Eq)]
struct Identity {
    path: PathBuf,
    size: u64,
    changed: Option<SystemTime>,
    opening: Opening,
    budget: u64,
}

impl Archives {
    fn load(&self, path: &Path, opening: Opening, budget: u64, worth: Judge) -> Result<Arc<Archive>> {
        let io = |error| Error::io(error, path);
        if path == Path::new(STDIN) || path.metadata().is_ok_and(|metadata| is_pipe(&metadata)) {
            let mut piped = PIPED.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some(archive) = piped.iter().find(|archive| **archive.path() == *path) {
                return Ok(Arc::clone(archive));
            }
            let archive = Arc::new(Archive::receive(path, budget, worth).map_err(io)?);
            piped.push(Arc::clone(&archive));
            return Ok(archive);
        }
        let metadata = path.metadata().map_err(io)?;
        let identity =
            Identity { path: path.into(), size: metadata.len(), changed: metadata.modified().ok(), opening, budget };
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, archive)) = known.iter().find(|(known, _)| *known == identity) {
            return Ok(Arc::clone(archive));
        }
        // Evict stale versions.
        known.retain(|(known, _)| known.path != identity.path);
        let archive = Arc::new(Archive::load(path, opening, budget, worth).map_err(io)?);
        known.push((identity, Arc::clone(&archive)));
        Ok(archive)
    }
}
