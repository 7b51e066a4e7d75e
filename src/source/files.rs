//! Uniform access to files on disk and in archives.

use super::archive::{Archive, MemberClassifier, is_archive};
use super::overlay::{Overlay, ResolvedPath};
use super::{BudgetLease, Buffer, BufferId, Bytes, LoadOptions, MemoryBudget, STDIN, Source, is_device};
use crate::base::error::{Error, Location, Result};
use crate::base::problem::{Code, Defect, Defects};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

/// A read-only file system.
#[derive(Clone, Debug, Default)]
pub(crate) enum Files {
    /// The real file system.
    #[default]
    Disk,
    /// The members of an archive, named as if it were a directory: `backup.tar.gz/node1/meta.properties`.
    Archive(Arc<Archive>),
    /// Other files, with some changes in memory.
    Overlay(Arc<Files>, Arc<Overlay>),
}

/// Who owns a file, and its Unix permission bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FilePermissions {
    pub uid: u32,
    pub gid: u32,
    pub mode: u32,
}

impl Files {
    /// Selects the disk, unless the path is an archive or a pipe, or is inside one.
    ///
    /// # Errors
    /// When the path does not exist, or on another I/O error.
    pub(crate) fn for_path(
        path: &Path,
        archives: &ArchiveCache,
        options: LoadOptions,
        budget: u64,
        classifier: MemberClassifier,
    ) -> Result<Self> {
        let metadata = match path.starts_with(STDIN) {
            true => Err(io::ErrorKind::NotADirectory.into()),
            false => std::fs::metadata(path),
        };
        let error = match metadata {
            Ok(metadata) if is_pipe(&metadata) || (metadata.is_file() && is_archive(path)) => {
                return Ok(Self::Archive(archives.load(path, options, budget, classifier)?));
            }
            Ok(_) => return Ok(Self::Disk),
            Err(error) => error,
        };
        let absent = [io::ErrorKind::NotFound, io::ErrorKind::NotADirectory];
        let is_container = |ancestor: &&Path| match ancestor.metadata() {
            _ if *ancestor == Path::new(STDIN) => true,
            Ok(metadata) => is_pipe(&metadata) || (metadata.is_file() && is_archive(ancestor)),
            Err(_) => false,
        };
        let ancestor = || path.ancestors().find(is_container);
        let file = absent.contains(&error.kind()).then(ancestor).flatten();
        let Some(file) = file else {
            return Err(Error::io(error, path));
        };
        let archive = archives.load(file, options, budget, classifier)?;
        let files = Self::Archive(archive);
        if !files.is_file(path) && !files.is_dir(path) {
            let message = "the archive has no such member";
            let error = io::Error::new(io::ErrorKind::NotFound, message);
            return Err(Error::io(error, path));
        }
        Ok(files)
    }

    /// The archive, when it is one.
    pub(crate) fn archive(&self) -> Option<&Archive> {
        match self {
            Self::Disk => None,
            Self::Archive(archive) => Some(archive),
            Self::Overlay(base, _) => base.archive(),
        }
    }

    /// Returns a lease on the archive's shared decompression budget or, on disk, on a new budget of `own` bytes.
    pub(crate) fn lease(&self, own_budget: u64) -> BudgetLease {
        BudgetLease::new(
            self.archive().map_or_else(|| MemoryBudget::new(own_budget), |archive| archive.budget().clone()),
        )
    }

    /// Where the content of a path is. Only an overlay sends it elsewhere.
    fn resolve(&self, path: &Path) -> Option<ResolvedPath<'_>> {
        match self {
            Self::Overlay(base, overlay) => Some(overlay.resolve(base, path)),
            _ => None,
        }
    }

    /// Whether the file is a compressed archive member.
    pub(crate) fn is_compressed(&self, path: &Path) -> bool {
        self.archive().is_some_and(|archive| archive.is_compressed(path))
    }

    /// The archive defects that affect `path` or anything below it.
    pub(crate) fn defects(&self, path: &Path) -> Defects {
        let archive = self.archive();
        archive.map_or_else(Defects::default, |archive| archive.defects(path))
    }

    /// Loads a file into `source`. Damage to an archive member is reported as a defect.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub(crate) fn open(
        &self,
        source: &Source,
        path: &Path,
        options: LoadOptions,
        defects: &mut Defects,
    ) -> Result<BufferId> {
        let (bytes, damage) = match (self.resolve(path), self) {
            (Some(ResolvedPath::Path(files, path)), _) => return files.open(source, &path, options, defects),
            (Some(ResolvedPath::Content(content)), _) => (Bytes::Owned(content.into()), None),
            (Some(ResolvedPath::Missing), _) => return Err(Error::io(io::ErrorKind::NotFound.into(), path)),
            (None, Self::Archive(archive)) => archive.bytes(path, None).map_err(|e| Error::io(e, path))?,
            (None, _) => return source.open(path, options),
        };
        if let Some(what) = damage {
            defects.push(damaged_member_defect(path, &what));
        }
        Ok(source.push(Buffer { bytes, file: Some(path.into()) }))
    }

    /// Returns the first bytes of a regular file, and its total size.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub(crate) fn head(&self, path: &Path, limit: u64) -> io::Result<(Vec<u8>, u64)> {
        match (self.resolve(path), self) {
            (Some(ResolvedPath::Path(files, path)), _) => files.head(&path, limit),
            (Some(ResolvedPath::Content(content)), _) => Ok((prefix(content, limit).to_vec(), content.len() as u64)),
            (Some(ResolvedPath::Missing), _) => Err(io::ErrorKind::NotFound.into()),
            (None, Self::Archive(archive)) => {
                let (bytes, _) = archive.bytes(path, Some(limit))?;
                Ok((prefix(&bytes, limit).to_vec(), archive.size(path).unwrap_or(0)))
            }
            (None, _) => {
                let file = open_regular(path)?;
                let size = file.metadata()?.len();
                let mut bytes = Vec::new();
                file.take(limit).read_to_end(&mut bytes)?;
                Ok((bytes, size))
            }
        }
    }

    /// The last bytes of a file.
    ///
    /// # Errors
    /// On an I/O error, or when the member cannot be read.
    pub(crate) fn tail(&self, path: &Path, limit: u64) -> io::Result<Vec<u8>> {
        match (self.resolve(path), self) {
            (Some(ResolvedPath::Path(files, path)), _) => files.tail(&path, limit),
            (Some(_), _) => Err(io::ErrorKind::NotFound.into()),
            (None, Self::Archive(archive)) => archive.tail(path, usize::try_from(limit).unwrap_or(usize::MAX)),
            (None, _) => {
                let mut file = open_regular(path)?;
                let size = file.seek(SeekFrom::End(0))?;
                file.seek(SeekFrom::Start(size.saturating_sub(limit)))?;
                let mut bytes = Vec::new();
                file.take(limit).read_to_end(&mut bytes)?;
                Ok(bytes)
            }
        }
    }

    /// What is at a path, following links, and its size in bytes. `None` if nothing is.
    fn stat(&self, path: &Path) -> Option<(EntryKind, u64)> {
        match (self.resolve(path), self) {
            (Some(ResolvedPath::Path(files, path)), _) => files.stat(&path),
            (Some(ResolvedPath::Content(content)), _) => Some((EntryKind::File, content.len() as u64)),
            (Some(ResolvedPath::Missing), _) => None,
            (None, Self::Archive(archive)) => match archive.size(path) {
                Some(size) => Some((EntryKind::File, size)),
                None => archive.is_dir(path).then_some((EntryKind::Dir, 0)),
            },
            (None, _) => path.metadata().ok().map(|metadata| (EntryKind::new(metadata.file_type()), metadata.len())),
        }
    }

    /// The file size in bytes; `None` if it does not exist.
    pub(crate) fn size(&self, path: &Path) -> Option<u64> {
        self.stat(path).map(|(_, size)| size)
    }

    /// Whether there is a regular file at a path.
    pub(crate) fn is_file(&self, path: &Path) -> bool {
        self.stat(path).is_some_and(|(kind, _)| kind == EntryKind::File)
    }

    /// Whether there is a directory at a path.
    pub(crate) fn is_dir(&self, path: &Path) -> bool {
        self.stat(path).is_some_and(|(kind, _)| kind == EntryKind::Dir)
    }

    /// Whether the path is something other than a regular file, such as a directory or a pipe.
    pub(crate) fn is_irregular(&self, path: &Path) -> bool {
        self.stat(path).is_some_and(|(kind, _)| kind != EntryKind::File)
    }

    /// Whether the path is a symlink on disk. Those in an archive are resolved when it is opened.
    pub(crate) fn is_link(&self, path: &Path) -> bool {
        match self.resolve(path) {
            Some(ResolvedPath::Path(files, path)) => files.is_link(&path),
            _ => matches!(self, Self::Disk) && path.is_symlink(),
        }
    }

    /// Whether the path no longer exists, even as a dangling symlink.
    pub(crate) fn is_deleted(&self, path: &Path) -> bool {
        self.stat(path).is_none() && !self.is_link(path)
    }

    /// The same path for all that lead to one place.
    pub(crate) fn canonical(&self, path: &Path) -> PathBuf {
        matches!(self, Self::Disk).then(|| path.canonicalize().ok()).flatten().unwrap_or_else(|| path.into())
    }

    /// The owner and mode of a file or directory, on Unix or in a tar archive.
    pub(crate) fn permissions(&self, path: &Path) -> Option<FilePermissions> {
        match (self.resolve(path), self) {
            (Some(ResolvedPath::Path(files, path)), _) => files.permissions(&path),
            (None, Self::Archive(archive)) => archive.access(path),
            #[cfg(unix)]
            (None, _) => {
                use std::os::unix::fs::MetadataExt as _;
                path.metadata().ok().map(|m| FilePermissions { uid: m.uid(), gid: m.gid(), mode: m.mode() & 0o7777 })
            }
            _ => None,
        }
    }

    /// The paths directly in a directory, in no order.
    ///
    /// # Errors
    /// On an I/O error.
    pub(crate) fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        Ok(self.entries(dir)?.into_iter().map(|entry| entry.path).collect())
    }

    /// Lists a directory's entries, unordered. Symlinks are not followed.
    ///
    /// # Errors
    /// On an I/O error.
    pub(crate) fn entries(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        let entry = |path: PathBuf| Some(DirEntry { kind: self.stat(&path)?.0, path });
        match self {
            Self::Disk => {
                let entries = std::fs::read_dir(dir)?;
                entries
                    .map(|entry| {
                        entry.and_then(|e| Ok(DirEntry { kind: EntryKind::new(e.file_type()?), path: e.path() }))
                    })
                    .collect()
            }
            Self::Archive(archive) => {
                Ok(archive.list(dir).ok_or(io::ErrorKind::NotFound)?.into_iter().filter_map(entry).collect())
            }
            Self::Overlay(base, overlay) => {
                let ResolvedPath::Path(files, real) = overlay.resolve(base, dir) else {
                    return Err(io::ErrorKind::NotFound.into());
                };
                let mut entries = files.entries(&real)?;
                entries.iter_mut().for_each(|entry| entry.path = dir.join(entry.path.file_name().unwrap_or_default()));
                entries.retain(|entry| overlay.children(dir).all(|changed| *changed != entry.path));
                entries.extend(overlay.children(dir).cloned().filter_map(entry));
                Ok(entries)
            }
        }
    }

    /// The parent directory; `None` for an archive's root.
    pub(crate) fn parent(&self, dir: &Path) -> Option<PathBuf> {
        match self.archive() {
            Some(archive) if dir == &**archive.path() => None,
            // The directory "x" is in "", and "." in "..".
            _ => Some(match dir.parent() {
                Some(parent) if dir.file_name().is_some() => parent.to_path_buf(),
                _ => dir.join(".."),
            }),
        }
    }
}

/// A directory entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DirEntry {
    pub path: PathBuf,
    pub kind: EntryKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryKind {
    /// A regular file.
    File,
    Dir,
    /// A symlink, regardless of its target.
    Link,
    /// A pipe, a socket, a device.
    Other,
}

impl EntryKind {
    fn new(kind: std::fs::FileType) -> Self {
        match kind {
            _ if kind.is_symlink() => Self::Link,
            _ if kind.is_dir() => Self::Dir,
            _ if kind.is_file() => Self::File,
            _ => Self::Other,
        }
    }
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

fn prefix(bytes: &[u8], limit: u64) -> &[u8] {
    let end = bytes.len().min(usize::try_from(limit).unwrap_or(usize::MAX));
    bytes.get(..end).unwrap_or_default()
}

fn damaged_member_defect(path: &Path, what: &str) -> Defect {
    let message = format!("the file is incomplete in the archive: {what}");
    Defect::new(Code::BadArchive, Location::file(path), message)
}

/// The archives that were opened, so that each is read once while a command runs.
#[derive(Clone, Debug, Default)]
pub struct ArchiveCache(Arc<Mutex<CachedArchives>>);

type CachedArchives = Vec<(CacheKey, Arc<Archive>)>;

/// Piped input can be read only once, so it is cached for the whole process.
static PIPE_CACHE: Mutex<Vec<Arc<Archive>>> = Mutex::new(Vec::new());

/// An archive's cache key, which changes when the file does.
#[derive(Debug, PartialEq, Eq)]
struct CacheKey {
    path: PathBuf,
    size: u64,
    modified: Option<SystemTime>,
    options: LoadOptions,
    budget: u64,
}

impl ArchiveCache {
    fn load(
        &self,
        path: &Path,
        options: LoadOptions,
        budget: u64,
        classifier: MemberClassifier,
    ) -> Result<Arc<Archive>> {
        let io = |error| Error::io(error, path);
        if path == Path::new(STDIN) || path.metadata().is_ok_and(|metadata| is_pipe(&metadata)) {
            let mut piped = PIPE_CACHE.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some(archive) = piped.iter().find(|archive| **archive.path() == *path) {
                return Ok(Arc::clone(archive));
            }
            let archive = Arc::new(Archive::read_pipe(path, budget, classifier).map_err(io)?);
            piped.push(Arc::clone(&archive));
            return Ok(archive);
        }
        let metadata = path.metadata().map_err(io)?;
        let key =
            CacheKey { path: path.into(), size: metadata.len(), modified: metadata.modified().ok(), options, budget };
        let mut cached = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, archive)) = cached.iter().find(|(cached, _)| *cached == key) {
            return Ok(Arc::clone(archive));
        }
        // Evict stale versions.
        cached.retain(|(cached, _)| cached.path != key.path);
        let archive = Arc::new(Archive::load(path, options, budget, classifier).map_err(io)?);
        cached.push((key, Arc::clone(&archive)));
        Ok(archive)
    }
}
