//! Presents a tar or zip, a tar or file in gzip or zstd, or piped input as a directory tree.
//!
//! Uncompressed data (plain tars, stored zip members) is borrowed from the mapped file, and other zip members are
//! decompressed on demand. Everything else is streamed once, keeping only files relevant to metadata. Decompression
//! draws on one [`MemoryBudget`] that scales with the archive's size, so a small file cannot exhaust memory.

mod compressed;
mod index;
mod member;
mod retain;
mod tar;
mod zip;

use super::budget::MemoryBudget;
use super::pipe::PipeReader;
use super::{Bytes, FilePermissions, LoadOptions, STDIN, read_or_map};
use crate::base::error::Location;
use crate::base::ids::Position;
use crate::base::problem::{Code, Defect, Defects, Severity};
use compressed::{Compression, Decompressor};
use member::DeferredMember;
pub(crate) use retain::{RetainPolicy, TOPIC_DATA};
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::ops::{Bound, Range};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tar::{ArchiveDamage, CountingReader, TarReader};

/// The archive bytes covered by the initial budget given to [`Archive::load`]: 1 MiB.
const BYTES_IN_INITIAL_BUDGET: u64 = 1 << 20;
/// Budget added per further archive byte. Metadata compresses about tenfold.
const BUDGET_PER_BYTE: u64 = 128;
/// The initial budget for probing the start of deflated members.
const INITIAL_PROBE_BUDGET: u64 = 1 << 30;
/// Bytes of a pipe needed to detect its format, including a tar header inside a gzip.
const SNIFF_BYTES: usize = 4 << 10;
/// Enough bytes to decompress a tar header from zstd, which decodes only whole blocks of up to 128 KiB.
const ZSTD_SNIFF_BYTES: usize = 129 << 10;
/// The maximum size of a piped tar: 256 GiB.
const MAX_PIPED_TAR_BYTES: u64 = 256 << 30;

/// An archive. Its members have the paths that they would have if the archive were a directory.
#[derive(Debug)]
pub(crate) struct Archive {
    path: Arc<Path>,
    format: ArchiveFormat,
    members: BTreeMap<PathBuf, Member>,
    /// The directories that have entries of their own. Others exist only as the parents of members.
    directories: BTreeMap<PathBuf, Option<FilePermissions>>,
    defects: Defects,
    budget: MemoryBudget,
    /// Archive bytes already credited to the budget.
    credited_bytes: u64,
    /// The remaining budget for probing deflated members.
    probe_budget: MemoryBudget,
    /// Decides which streamed members to keep.
    classifier: MemberClassifier,
}

/// Decides from its path and first bytes whether to keep a file.
pub(crate) type MemberClassifier = fn(&Path, &[u8]) -> RetainPolicy;

#[derive(Clone, Debug)]
struct Member {
    /// Size in bytes, as far as it is known without decompressing.
    size: u64,
    data: MemberData,
    access: Option<FilePermissions>,
    /// The number of earlier members with the same name.
    duplicates: u64,
}

#[derive(Clone, Debug)]
enum MemberData {
    /// Uncompressed bytes, and a description of any damage.
    Plain(Arc<Bytes>, Range<usize>, Option<Arc<str>>),
    /// Decompressed on demand.
    Deferred(Arc<DeferredMember>),
    /// Why it cannot be read.
    Unreadable(Arc<str>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ArchiveFormat {
    Tar,
    CompressedTar(Compression),
    /// A single compressed file.
    Compressed(Compression),
    Zip,
    /// A single piped file rather than an archive.
    File,
}

impl ArchiveFormat {
    /// Detects the format from the first bytes.
    fn detect(bytes: &[u8]) -> Option<Self> {
        if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06") {
            return Some(Self::Zip);
        }
        if let Some(compression) = Compression::detect(bytes) {
            let mut head = Vec::new();
            let decoder = Decompressor::new(compression, bytes);
            // On error, use what was decompressed so far.
            let _ = decoder.take(512).read_to_end(&mut head);
            let is_tar = is_tar(&head);
            return Some(if is_tar { Self::CompressedTar(compression) } else { Self::Compressed(compression) });
        }
        is_tar(bytes).then_some(Self::Tar)
    }
}

/// Detects a tar header by its magic or, for older formats, its checksum.
fn is_tar(bytes: &[u8]) -> bool {
    let Some(header) = bytes.first_chunk::<512>() else {
        return false;
    };
    header.get(257..262) == Some(b"ustar") || tar::is_header(header)
}

/// Whether a file is an archive that can be opened, by its content.
pub(super) fn is_archive(path: &Path) -> bool {
    let mut head = Vec::new();
    let read = std::fs::File::open(path).and_then(|f| f.take(ZSTD_SNIFF_BYTES as u64).read_to_end(&mut head));
    read.is_ok() && ArchiveFormat::detect(&head).is_some()
}

impl Archive {
    fn new(path: &Path, format: ArchiveFormat, budget: u64, classifier: MemberClassifier) -> Self {
        Self {
            path: path.into(),
            format,
            members: BTreeMap::new(),
            directories: BTreeMap::new(),
            defects: Defects::default(),
            budget: MemoryBudget::new(budget),
            credited_bytes: BYTES_IN_INITIAL_BUDGET,
            probe_budget: MemoryBudget::new(INITIAL_PROBE_BUDGET),
            classifier,
        }
    }

    /// Indexes an archive. `budget` is the decompression budget in bytes for its first 1 MiB.
    pub(super) fn load(
        path: &Path,
        options: LoadOptions,
        budget: u64,
        classifier: MemberClassifier,
    ) -> io::Result<Self> {
        let contents = Arc::new(read_or_map(path, options)?);
        let bytes: &[u8] = &contents;
        let format = ArchiveFormat::detect(bytes).ok_or_else(|| io::Error::other("not an archive"))?;
        let mut archive = Self::new(path, format, budget, classifier);
        archive.grow_budgets(bytes.len() as u64);
        match format {
            ArchiveFormat::Tar => {
                archive.index_tar(TarReader::new(CountingReader::new(bytes), u64::MAX), Some(&contents))
            }
            ArchiveFormat::CompressedTar(compression) => {
                archive.index_tar(TarReader::new(Decompressor::new(compression, bytes), u64::MAX), None)
            }
            ArchiveFormat::Compressed(compression) => {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let name = name.strip_suffix(".gz").or(name.strip_suffix(".zst")).unwrap_or("content");
                archive.index_single_file(Path::new(name), Decompressor::new(compression, bytes));
            }
            ArchiveFormat::Zip => archive.index_zip(&contents),
            ArchiveFormat::File => {}
        }
        Ok(archive)
    }

    /// Reads piped input: a tar or a single file, optionally compressed.
    pub(super) fn read_pipe(path: &Path, budget: u64, classifier: MemberClassifier) -> io::Result<Self> {
        let mut piped = PipeReader::open(path)?;
        let is_zstd = Compression::detect(piped.peek(SNIFF_BYTES)?) == Some(Compression::Zstd);
        let head = piped.peek(if is_zstd { ZSTD_SNIFF_BYTES } else { SNIFF_BYTES })?;
        if head.is_empty() {
            let what = if path == Path::new(STDIN) { "standard input" } else { "the pipe" };
            let message = format!("{what} is empty; check the error output of the command that feeds the pipe");
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, message));
        }
        // An empty tar is all zeros.
        let is_empty_tar = head.len() >= 1024 && head.iter().all(|b| *b == 0);
        let format = if is_empty_tar { Some(ArchiveFormat::Tar) } else { ArchiveFormat::detect(head) };
        let format = format.filter(|format| *format != ArchiveFormat::Zip).unwrap_or(ArchiveFormat::File);
        let mut archive = Self::new(path, format, budget, classifier);
        match format {
            ArchiveFormat::Tar => {
                archive.index_tar(TarReader::new(CountingReader::new(piped), MAX_PIPED_TAR_BYTES), None)
            }
            ArchiveFormat::CompressedTar(compression) => {
                archive.index_tar(TarReader::new(Decompressor::new(compression, piped), MAX_PIPED_TAR_BYTES), None)
            }
            ArchiveFormat::Compressed(compression) => {
                archive.index_single_file(Path::new(""), Decompressor::new(compression, piped))
            }
            ArchiveFormat::Zip | ArchiveFormat::File => {
                archive.index_single_file(Path::new(""), CountingReader::new(piped))
            }
        }
        Ok(archive)
    }

    /// Grows the budgets, given the total archive bytes read so far.
    fn grow_budgets(&mut self, read: u64) {
        let more = read.saturating_sub(self.credited_bytes);
        self.credited_bytes = self.credited_bytes.saturating_add(more);
        self.budget.add(more.saturating_mul(BUDGET_PER_BYTE));
        self.probe_budget.add(more.saturating_mul(BUDGET_PER_BYTE));
    }

    /// The archive file.
    pub(crate) fn path(&self) -> &Arc<Path> {
        &self.path
    }

    /// Describes the format, with an article.
    pub(crate) fn description(&self) -> &'static str {
        match self.format {
            ArchiveFormat::Tar => "a tar archive",
            ArchiveFormat::CompressedTar(_) => "a compressed tar archive",
            ArchiveFormat::Compressed(_) => "a compressed file",
            ArchiveFormat::Zip => "a zip archive",
            ArchiveFormat::File => "a stream",
        }
    }

    /// Whether this is a single piped file rather than an archive.
    pub(crate) fn is_single_stream(&self) -> bool {
        self.format == ArchiveFormat::File
    }

    /// The memory budget for everything derived from its contents.
    pub(super) fn budget(&self) -> &MemoryBudget {
        &self.budget
    }

    /// All files in it, in the order of their paths.
    pub(crate) fn files(&self) -> impl Iterator<Item = PathBuf> {
        self.members.keys().map(|name| self.path.join(name))
    }

    fn report(&mut self, damage: ArchiveDamage) {
        let location = Location::file(Arc::clone(&self.path)).with_position(Position(damage.position));
        let message = format!("the archive is damaged: {}", damage.message);
        self.defects.push(Defect::new(Code::BadArchive, location, message));
    }

    fn member(&self, path: &Path) -> Option<&Member> {
        self.members.get(path.strip_prefix(&self.path).ok()?)
    }

    pub(super) fn size(&self, path: &Path) -> Option<u64> {
        self.member(path).map(|member| member.size)
    }

    pub(super) fn access(&self, path: &Path) -> Option<FilePermissions> {
        let relative = path.strip_prefix(&self.path).ok()?;
        self.members.get(relative).map(|member| member.access).or_else(|| self.directories.get(relative).copied())?
    }

    /// Whether a member is compressed in the archive.
    pub(super) fn is_compressed(&self, path: &Path) -> bool {
        self.member(path).is_some_and(|member| match &member.data {
            MemberData::Plain(..) => {
                matches!(self.format, ArchiveFormat::CompressedTar(_) | ArchiveFormat::Compressed(_))
            }
            MemberData::Deferred(deferred) => !deferred.is_stored(),
            MemberData::Unreadable(_) => false,
        })
    }

    /// The member at a path and those below it.
    fn descendants<'a>(&'a self, relative: &'a Path) -> Descendants<'a> {
        self.descendants_from(relative, relative)
    }

    /// Like [`Self::descendants`], starting at `from`. Paths sort by component, so descendants follow their parent.
    fn descendants_from<'a>(&'a self, relative: &'a Path, from: &Path) -> Descendants<'a> {
        let from = (Bound::Included(from), Bound::Unbounded);
        let members = self.members.range::<Path, _>(from);
        Descendants { members, relative }
    }

    /// Whether anything is below a path.
    pub(super) fn is_dir(&self, path: &Path) -> bool {
        let Ok(relative) = path.strip_prefix(&self.path) else {
            return false;
        };
        let mut descendants = self.descendants(relative);
        // A single piped file has the empty name.
        (relative == Path::new("") && !self.members.contains_key(relative))
            || self.directories.contains_key(relative)
            || descendants.any(|(name, _)| name != relative)
    }

    /// Lists the direct children of a directory.
    pub(super) fn list(&self, dir: &Path) -> Option<Vec<PathBuf>> {
        let relative = dir.strip_prefix(&self.path).ok()?;
        let mut found: Vec<PathBuf> = Vec::new();
        let mut descendants = self.descendants(relative);
        while let Some((name, _)) = descendants.next() {
            let Some(child) = name.strip_prefix(relative).ok()?.components().next() else {
                continue;
            };
            let path = dir.join(child);
            // Skip the rest of a subdirectory by seeking to the smallest name that sorts after it.
            let child = relative.join(child);
            if name != child {
                let mut next = child.into_os_string();
                next.push("\0");
                descendants = self.descendants_from(relative, Path::new(&next));
            }
            if found.last() != Some(&path) {
                found.push(path);
            }
        }
        let directories = self.directories.range::<Path, _>((Bound::Excluded(relative), Bound::Unbounded));
        let directories = directories.map_while(|(name, _)| name.strip_prefix(relative).ok()?.components().next());
        found.extend(directories.map(|child| dir.join(child)));
        found.sort();
        found.dedup();
        Some(found)
    }

    /// The defects of the archive as a whole, and of the members at or below `path`.
    pub(super) fn defects(&self, path: &Path) -> Defects {
        let mut defects = self.defects.clone();
        let relative = path.strip_prefix(&self.path).unwrap_or(path);
        for (name, member) in self.descendants(relative) {
            if member.duplicates > 0 {
                let count = member.duplicates.saturating_add(1);
                let message = format!("the archive has {count} members of this name; the last is read");
                let location = Location::file(self.path.join(name));
                let defect = Defect::new(Code::BadArchive, location, message);
                defects.push(defect.severity(Severity::Warning));
            }
        }
        defects
    }
}

/// Members below a path.
struct Descendants<'a> {
    members: std::collections::btree_map::Range<'a, PathBuf, Member>,
    relative: &'a Path,
}

impl<'a> Iterator for Descendants<'a> {
    type Item = (&'a Path, &'a Member);

    fn next(&mut self) -> Option<Self::Item> {
        let (name, member) = self.members.next()?;
        name.starts_with(self.relative).then_some((name.as_path(), member))
    }
}

/// The message for a member that exceeds the memory budget.
pub(crate) fn over_limit_message() -> &'static str {
    "it exceeds the decompression limit; unpack the archive and open the directory"
}
