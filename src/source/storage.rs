//! Uniform access to files on disk, in archives, and with changes that exist only in memory.

use super::archive::{Archive, ArchiveCache, ArchiveOptions, Excerpt, FilePermissions, is_archive};
use super::links::{Links, open_regular};
use super::{
    BudgetLease, BufferId, Bytes, MAX_SEGMENT_SIZE, MemoryBudget, STDIN, SourceBuffers, check_size,
    checked, is_pipe, read_or_map_open,
};
use crate::base::error::{Error, Location, Result};
use crate::base::problem::{Code, Defect, Defects};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A read-only file system.
#[derive(Clone, Debug, Default)]
pub(crate) enum Storage {
    /// The real file system.
    #[default]
    Disk,
    /// The members of an archive, named as if it were a directory:
    /// `backup.tar.gz/node1/meta.properties`.
    Archive(Arc<Archive>),
    /// Other files, with some changes in memory.
    Overlay(Arc<Storage>, Arc<Overlay>),
}

/// Where the content of a path is, once overlays are resolved.
enum ResolvedPath<'a> {
    Disk(Cow<'a, Path>),
    ArchiveMember(&'a Archive, Cow<'a, Path>),
    Memory(&'a [u8]),
    MemoryDir,
    Missing,
}

impl Storage {
    /// Selects the disk, unless the path is an archive or a pipe, or is inside one. Fails if the
    /// path does not exist.
    pub(crate) fn for_path(
        path: &Path,
        archives: &ArchiveCache,
        options: ArchiveOptions,
    ) -> Result<Self> {
        let is_container = |path: &Path| {
            let Ok(metadata) = checked(path.metadata()) else { return false };
            // Each member is asked for by its path, so an archive is only recognized once.
            is_pipe(&metadata) || metadata.is_file() && (archives.has(path) || is_archive(path))
        };
        let container = match checked(path.metadata()) {
            _ if path.starts_with(STDIN) => Path::new(STDIN),
            Ok(_) if is_container(path) => path,
            Ok(_) => return Ok(Self::Disk),
            Err(error) => {
                let is_absent =
                    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory);
                let container =
                    path.ancestors().find(|ancestor| is_absent && is_container(ancestor));
                container.ok_or_else(|| Error::io(error, path))?
            }
        };

        let archive =
            archives.load(container, options).map_err(|error| Error::io(error, container))?;
        archive.check_unpack_limit().map_err(|error| Error::io(error, container))?;

        let files = Self::Archive(archive);
        if files.stat(path).is_none() {
            return Err(Error::io(
                io::Error::new(io::ErrorKind::NotFound, "the archive has no such member"),
                path,
            ));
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

    /// Returns a lease on the archive's shared decompression budget or, on disk, on a new budget of
    /// `fallback_budget_bytes` bytes.
    pub(crate) fn lease_budget(&self, fallback_budget_bytes: u64) -> BudgetLease {
        BudgetLease::new(self.archive().map_or_else(
            || MemoryBudget::new(fallback_budget_bytes),
            |archive| archive.budget.clone(),
        ))
    }

    fn resolve<'a>(&'a self, path: impl Into<Cow<'a, Path>>) -> ResolvedPath<'a> {
        let path = path.into();
        match self {
            Self::Disk => ResolvedPath::Disk(path),
            Self::Archive(archive) => ResolvedPath::ArchiveMember(archive, path),
            Self::Overlay(base, overlay) => overlay.resolve(base, path),
        }
    }

    /// Whether the file is a compressed archive member.
    pub(crate) fn is_compressed(&self, path: &Path) -> bool {
        match self.resolve(path) {
            ResolvedPath::ArchiveMember(archive, member) => archive.is_compressed(&member),
            _ => false,
        }
    }

    /// Whether only an [`Excerpt`] of the file was kept.
    pub(crate) fn is_excerpt(&self, path: &Path) -> bool {
        self.archive().is_some_and(|archive| archive.excerpt(path).is_some())
    }

    /// The archive defects that affect `path` or anything below it.
    pub(crate) fn archive_defects(&self, path: &Path) -> Defects {
        self.archive().map_or_else(Defects::default, |archive| archive.defects(path))
    }

    /// Loads a file into `source`, mapping a large one if `mmap` is set. Damage to an archive
    /// member is a defect.
    pub(crate) fn load(
        &self,
        source: &SourceBuffers,
        path: &Path,
        mmap: bool,
        defects: &mut Defects,
    ) -> Result<BufferId> {
        self.load_at_most(u64::MAX, source, path, mmap, defects)
    }

    /// Like [`Self::load`], but fails for a file on disk that is too large for Kafka to open.
    // Kafka: FileRecords holds the size of a segment or a snapshot in an int.
    pub(crate) fn load_log_file(
        &self,
        source: &SourceBuffers,
        path: &Path,
        mmap: bool,
        defects: &mut Defects,
    ) -> Result<BufferId> {
        self.load_at_most(MAX_SEGMENT_SIZE as u64, source, path, mmap, defects)
    }

    fn load_at_most(
        &self,
        limit: u64,
        source: &SourceBuffers,
        path: &Path,
        mmap: bool,
        defects: &mut Defects,
    ) -> Result<BufferId> {
        let content = match self.resolve(path) {
            ResolvedPath::Disk(path) => match open_regular(&path, Links::FollowIfPermitted) {
                Ok((file, _)) => read_or_map_open(file, mmap, limit).map(|bytes| (bytes, None)),
                Err(error) if error.kind() == io::ErrorKind::IsADirectory => {
                    Err(error.kind().into())
                }
                Err(error) => Err(error),
            },
            ResolvedPath::ArchiveMember(archive, path) => archive.read_member(&path, None),
            ResolvedPath::Memory(content) => Ok((Bytes::Owned(content.into()), None)),
            ResolvedPath::MemoryDir => Err(io::ErrorKind::IsADirectory.into()),
            ResolvedPath::Missing => Err(io::ErrorKind::NotFound.into()),
        };
        let (bytes, damage) = content.map_err(|error| Error::io(error, path))?;
        if let Some(damage) = damage {
            let message = format!("the file is incomplete in the archive: {damage}");
            let defect = Defect::new(Code::BadArchive, Location::file(path), message);
            defects.push(defect.identified_by(damage));
        }
        Ok(source.push(bytes))
    }

    /// Returns all of a regular file. Fails with `FileTooLarge` if it has more than `limit` bytes.
    pub(crate) fn read(&self, path: &Path, limit: u64, links: Links) -> io::Result<Vec<u8>> {
        if let ResolvedPath::ArchiveMember(archive, member) = self.resolve(path) {
            check_size(archive.size(&member).unwrap_or(0), limit)?;
            return Ok(self.head_and_size(path, limit)?.0);
        }
        let file = self.open(path, links)?;
        check_size(file.size(), limit)?;
        file.read_at(0, limit)
    }

    /// Returns at most `limit` bytes from the start of a regular file, and its total size.
    pub(crate) fn head_and_size(&self, path: &Path, limit: u64) -> io::Result<(Vec<u8>, u64)> {
        if let ResolvedPath::ArchiveMember(archive, path) = self.resolve(path) {
            let start = FileReader::Memory(archive.read_member(&path, Some(limit))?.0);
            return Ok((start.read_at(0, limit)?, archive.size(&path).unwrap_or(0)));
        }
        let file = self.reader(path)?;
        Ok((file.read_at(0, limit)?, file.size()))
    }

    /// Returns at most `limit` bytes from the end of a regular file.
    pub(crate) fn tail(&self, path: &Path, limit: usize) -> io::Result<Vec<u8>> {
        if let ResolvedPath::ArchiveMember(archive, path) = self.resolve(path) {
            return archive.tail(&path, limit);
        }
        let file = self.reader(path)?;
        file.read_at(file.size().saturating_sub(limit as u64), limit as u64)
    }

    /// Opens a regular file for reads at any position, without loading or mapping it.
    pub(crate) fn reader(&self, path: &Path) -> io::Result<FileReader> {
        self.open(path, Links::FollowIfPermitted)
    }

    /// Like [`Self::reader`], with a choice about links. Those in an archive cannot leave it.
    pub(crate) fn open(&self, path: &Path, links: Links) -> io::Result<FileReader> {
        Ok(match self.resolve(path) {
            ResolvedPath::Disk(path) => {
                let (file, size) = open_regular(&path, links)?;
                FileReader::Disk(file, size)
            }
            ResolvedPath::ArchiveMember(archive, path) => match archive.excerpt(&path) {
                Some(excerpt) => FileReader::Excerpt(excerpt),
                None => FileReader::Memory(archive.read_member(&path, None)?.0),
            },
            ResolvedPath::Memory(content) => FileReader::Memory(Bytes::Owned(content.into())),
            ResolvedPath::MemoryDir => return Err(io::ErrorKind::IsADirectory.into()),
            ResolvedPath::Missing => return Err(io::ErrorKind::NotFound.into()),
        })
    }

    /// What is at a path, following links, and its size in bytes. `None` if nothing is.
    fn stat(&self, path: &Path) -> Option<(EntryKind, u64)> {
        match self.resolve(path) {
            ResolvedPath::Disk(path) => {
                checked(path.metadata()).ok().map(|m| (EntryKind::new(m.file_type()), m.len()))
            }
            ResolvedPath::ArchiveMember(archive, path) => match archive.size(&path) {
                Some(size) => Some((EntryKind::File, size)),
                None => archive.is_dir(&path).then_some((EntryKind::Dir, 0)),
            },
            ResolvedPath::Memory(content) => Some((EntryKind::File, content.len() as u64)),
            ResolvedPath::MemoryDir => Some((EntryKind::Dir, 0)),
            ResolvedPath::Missing => None,
        }
    }

    /// Which content a file has now. `None` if it is missing, or exists only in memory.
    pub(crate) fn version(&self, path: &Path) -> Option<FileVersion> {
        match self {
            Self::Disk => {
                let metadata = checked(path.metadata()).ok()?;
                Some(FileVersion::OnDisk {
                    device_and_inode: (metadata.dev(), metadata.ino()),
                    size: metadata.len(),
                    changed_at: (metadata.ctime(), metadata.ctime_nsec()),
                })
            }
            Self::Archive(archive) => Some(FileVersion::InArchive(archive.serial_number)),
            Self::Overlay(base, overlay) if overlay.find_covering_entry(path).is_none() => {
                base.version(path)
            }
            Self::Overlay(..) => None,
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

    /// Whether there is a pipe or a socket at a path.
    pub(crate) fn is_pipe(&self, path: &Path) -> bool {
        matches!(self, Self::Disk) && checked(path.metadata()).is_ok_and(|it| is_pipe(&it))
    }

    /// Whether the path is something other than a regular file, such as a directory or a pipe.
    pub(crate) fn is_non_regular(&self, path: &Path) -> bool {
        self.stat(path).is_some_and(|(kind, _)| kind != EntryKind::File)
    }

    /// Whether the path is a symlink on disk. Those in an archive are resolved when it is opened.
    pub(crate) fn is_link(&self, path: &Path) -> bool {
        matches!(self.resolve(path), ResolvedPath::Disk(path) if is_symlink(&path))
    }

    /// Whether the path is a symlink that leads nowhere, or out of its archive. A target that this
    /// user may not look at can exist.
    pub(crate) fn is_broken_link(&self, path: &Path) -> bool {
        match self.resolve(path) {
            // In this order, a link that is deleted meanwhile does not count.
            ResolvedPath::Disk(path) => {
                checked(path.metadata())
                    .is_err_and(|error| error.kind() != io::ErrorKind::PermissionDenied)
                    && is_symlink(&path)
            }
            ResolvedPath::ArchiveMember(archive, path) => archive.is_broken_link(&path),
            _ => false,
        }
    }

    /// Whether the path no longer exists, even as a dangling symlink.
    pub(crate) fn is_missing(&self, path: &Path) -> bool {
        self.stat(path).is_none() && !self.is_link(path)
    }

    /// The same path for all that lead to one place.
    pub(crate) fn canonical(&self, path: &Path) -> PathBuf {
        matches!(self, Self::Disk)
            .then(|| checked(path.canonicalize()).ok())
            .flatten()
            .unwrap_or_else(|| path.into())
    }

    /// The owner and mode of a file or directory, on Unix or in a tar archive.
    pub(crate) fn permissions(&self, path: &Path) -> Option<FilePermissions> {
        match self.resolve(path) {
            ResolvedPath::Disk(path) => checked(path.metadata()).ok().map(|m| FilePermissions {
                uid: m.uid(),
                gid: m.gid(),
                mode: m.mode() & 0o7777,
            }),
            ResolvedPath::ArchiveMember(archive, path) => archive.permissions(&path),
            _ => None,
        }
    }

    /// Whether another process has a lock on a file. Asking drops this process's own lock on it.
    pub(crate) fn is_locked(&self, path: &Path) -> bool {
        let Ok(FileReader::Disk(file, _)) = self.reader(path) else { return false };
        super::live_files::is_locked(&file)
    }

    /// The file system that has a path. An archive does not show it.
    pub(crate) fn volume(&self, path: &Path) -> Option<super::Volume> {
        match self.resolve(path) {
            ResolvedPath::Disk(path) => super::live_files::volume(&path),
            _ => None,
        }
    }

    /// The paths directly in a directory, unordered.
    pub(crate) fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        Ok(self.entries(dir)?.into_iter().map(|entry| entry.path).collect())
    }

    /// Lists a directory's entries, unordered. Symlinks are not followed.
    pub(crate) fn entries(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        let entry = |path: PathBuf| Some(DirEntry { kind: self.stat(&path)?.0, path });
        match self {
            Self::Disk => checked(std::fs::read_dir(dir))?
                .map(|entry| {
                    checked(entry).and_then(|e| {
                        Ok(DirEntry {
                            kind: EntryKind::new(checked(e.file_type())?),
                            path: e.path(),
                        })
                    })
                })
                .collect(),
            Self::Archive(archive) => Ok(archive
                .list(dir)
                .ok_or(io::ErrorKind::NotFound)?
                .into_iter()
                .filter_map(|path| {
                    if archive.is_link(&path) {
                        return Some(DirEntry { kind: EntryKind::Link, path });
                    }
                    entry(path)
                })
                .collect()),
            Self::Overlay(base, overlay) => {
                let mut entries = match overlay.find_covering_entry(dir) {
                    None => base.entries(dir)?,
                    Some((OverlayEntry::CopyOf(files, original), rest)) => {
                        files.entries(&original.iter().chain(rest).collect::<PathBuf>())?
                    }
                    Some((OverlayEntry::NewDir, rest)) if rest == Path::new("") => Vec::new(),
                    Some(_) => return Err(io::ErrorKind::NotFound.into()),
                };
                entries.iter_mut().for_each(|entry| {
                    entry.path = dir.join(entry.path.file_name().unwrap_or_default())
                });
                entries.retain(|entry| !overlay.0.contains_key(&entry.path));
                entries.extend(
                    overlay
                        .0
                        .keys()
                        .filter(|path| path.parent() == Some(dir))
                        .cloned()
                        .filter_map(entry),
                );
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

/// The parent of `x` is the empty path, which cannot be listed or shown. This makes it `.`.
pub(crate) fn default_to_current_dir(dir: &Path) -> &Path {
    if dir == Path::new("") { Path::new(".") } else { dir }
}

/// Tells apart the contents that one path has had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileVersion {
    OnDisk {
        device_and_inode: (u64, u64),
        size: u64,
        /// The time of the last change, in seconds and nanoseconds.
        changed_at: (i64, i64),
    },
    /// With the serial number of the archive.
    InArchive(u64),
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

fn is_symlink(path: &Path) -> bool {
    checked(path.symlink_metadata()).is_ok_and(|metadata| metadata.is_symlink())
}

/// An open file. It stays readable if it is renamed or deleted.
pub(crate) enum FileReader {
    /// With its size when it was opened.
    Disk(File, u64),
    Memory(Bytes),
    /// A topic's file from a stream.
    Excerpt(Arc<Excerpt>),
}

impl FileReader {
    pub(crate) fn size(&self) -> u64 {
        match self {
            Self::Disk(_, size) => *size,
            Self::Memory(bytes) => bytes.len() as u64,
            Self::Excerpt(excerpt) => excerpt.size,
        }
    }

    /// What takes the place of its first bytes, if those were not kept. Otherwise empty.
    pub(crate) fn outline(&self) -> &[u8] {
        if let Self::Excerpt(excerpt) = self { &excerpt.outline } else { &[] }
    }

    /// See [`Excerpt::has_batch_at`].
    pub(crate) fn has_outlined_batch_at(&self, position: u32) -> bool {
        matches!(self, Self::Excerpt(excerpt) if excerpt.has_batch_at(position))
    }

    /// Keeps the reads of this file from pushing a broker's pages out of the cache.
    pub(crate) fn spare_page_cache(&self) {
        if let Self::Disk(file, _) = self {
            super::live_files::spare_page_cache(file);
        }
    }

    /// Reads `limit` bytes from `position`, or fewer at the end of the file.
    pub(crate) fn read_at(&self, position: u64, limit: u64) -> io::Result<Vec<u8>> {
        let length = limit.min(self.size().saturating_sub(position)) as usize;
        match self {
            Self::Excerpt(excerpt) => excerpt.read_at(position, length),
            Self::Memory(all) => {
                Ok(all.get(position as usize..).unwrap_or_default()[..length].to_vec())
            }
            Self::Disk(file, _) => {
                let mut bytes = vec![0; length];
                let mut filled = 0;
                while filled < length {
                    match checked(file.read_at(&mut bytes[filled..], position + filled as u64)) {
                        Ok(0) => break,
                        Ok(read) => filled += read,
                        Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                        Err(error) => return Err(error),
                    }
                }
                bytes.truncate(filled);
                Ok(bytes)
            }
        }
    }
}

/// Changes that exist only in memory, so that a plan can be tried without touching a disk. A change
/// to a directory covers everything in it.
#[derive(Clone, Debug, Default)]
pub struct Overlay(BTreeMap<PathBuf, OverlayEntry>);

#[derive(Clone, Debug)]
enum OverlayEntry {
    Removed,
    NewDir,
    CopyOf(Storage, PathBuf),
    Content(Arc<[u8]>),
}

impl Overlay {
    pub(crate) fn remove(&mut self, path: &Path) {
        self.set(path, OverlayEntry::Removed);
    }

    /// Makes `path` a copy of the file or directory `original` in `files`.
    pub(crate) fn copy_from(&mut self, path: &Path, files: Storage, original: &Path) {
        self.set(path, OverlayEntry::CopyOf(files, original.into()));
    }

    /// Makes `path` an empty directory.
    pub(crate) fn create_dir(&mut self, path: &Path) {
        self.set(path, OverlayEntry::NewDir);
    }

    pub(crate) fn write(&mut self, path: &Path, content: Vec<u8>) {
        self.set(path, OverlayEntry::Content(content.into()));
    }

    fn set(&mut self, path: &Path, change: OverlayEntry) {
        // Paths sort by component, so descendants follow their parent.
        while let Some((other, _)) = self.0.range(path.to_owned()..).next()
            && other.starts_with(path)
        {
            let covered = other.clone();
            self.0.remove(&covered);
        }
        self.0.insert(path.into(), change);
    }

    /// The change that covers a path, and the rest of the path below it.
    fn find_covering_entry<'p>(&self, path: &'p Path) -> Option<(&OverlayEntry, &'p Path)> {
        path.ancestors()
            .find_map(|ancestor| Some((self.0.get(ancestor)?, path.strip_prefix(ancestor).ok()?)))
    }

    fn resolve<'a>(&'a self, base: &'a Storage, path: Cow<'a, Path>) -> ResolvedPath<'a> {
        match self.find_covering_entry(&path) {
            None => base.resolve(path),
            Some((OverlayEntry::CopyOf(files, original), rest)) => {
                files.resolve(original.iter().chain(rest).collect::<PathBuf>())
            }
            Some((OverlayEntry::Content(content), rest)) if rest == Path::new("") => {
                ResolvedPath::Memory(content)
            }
            Some((OverlayEntry::NewDir, rest)) if rest == Path::new("") => ResolvedPath::MemoryDir,
            Some(_) => ResolvedPath::Missing,
        }
    }
}
