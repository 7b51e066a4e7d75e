//! Presents a tar or zip, a tar or file in gzip or zstd, or piped input as a directory tree.
//!
//! Uncompressed data (plain tars, stored zip members) is borrowed from the mapped file, and other zip members are
//! decompressed on demand. Everything else is streamed once, keeping only files relevant to metadata. Decompression
//! draws on one [`MemoryBudget`] that scales with the archive's size, so a small file cannot exhaust memory.

mod compressed;
mod expand;
mod index;
mod keep;
mod tar;
mod zip;

use super::budget::MemoryBudget;
use super::piped::Piped;
use super::{Access, Bytes, Opening, STDIN, read_or_map};
use crate::error::Place;
use crate::ids::Position;
use crate::problem::{Code, Defect, Defects, Severity};
use compressed::{Compression, Decompressor};
use expand::Packed;
pub(crate) use keep::TOPIC_DATA;
pub use keep::Worth;
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::ops::{Bound, Range};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tar::{Fault, Plain, Tar};

/// The archive bytes covered by the initial budget given to [`Archive::load`]: 1 MiB.
const AT_FIRST: u64 = 1 << 20;
/// Budget added per further archive byte. Metadata compresses about tenfold.
const EACH_BYTE: u64 = 128;
/// The initial budget for probing the start of deflated members.
const ALL_LOOKS: u64 = 1 << 30;
/// Bytes of a pipe needed to detect its format, including a tar header inside a gzip.
const LOOKED_AT: usize = 4 << 10;
/// Enough bytes to decompress a tar header from zstd, which decodes only whole blocks of up to 128 KiB.
const FIRST_BLOCK: usize = 129 << 10;
/// The maximum size of a piped tar: 256 GiB.
const PIPED_AT_MOST: u64 = 256 << 30;

/// An archive. Its members have the paths that they would have if the archive were a directory.
#[derive(Debug)]
pub struct Archive {
    path: Arc<Path>,
    form: Form,
    members: BTreeMap<PathBuf, Member>,
    /// The directories that have entries of their own. Others exist only as the parents of members.
    directories: BTreeMap<PathBuf, Option<Access>>,
    defects: Defects,
    budget: MemoryBudget,
    /// Archive bytes already credited to the budget.
    met: u64,
    /// The remaining budget for probing deflated members.
    looks: MemoryBudget,
    /// Decides which streamed members to keep.
    worth: Judge,
}

/// Decides from its path and first bytes whether to keep a file.
pub(crate) type Judge = fn(&Path, &[u8]) -> Worth;

#[derive(Clone, Debug)]
struct Member {
    /// Size in bytes, as far as it is known without decompressing.
    size: u64,
    data: Data,
    access: Option<Access>,
    /// The number of earlier members with the same name.
    replaced: u64,
}

#[derive(Clone, Debug)]
enum Data {
    /// Uncompressed bytes, and a description of any damage.
    Plain(Arc<Bytes>, Range<usize>, Option<Arc<str>>),
    /// Decompressed on demand.
    Packed(Arc<Packed>),
    /// Why it cannot be read.
    Refused(Arc<str>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    Tar,
    CompressedTar(Compression),
    /// A single compressed file.
    Compressed(Compression),
    Zip,
    /// A single piped file rather than an archive.
    File,
}

impl Form {
    /// Detects the format from the first bytes.
    fn of(bytes: &[u8]) -> Option<Self> {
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
    let read = std::fs::File::open(path).and_then(|f| f.take(FIRST_BLOCK as u64).read_to_end(&mut head));
    read.is_ok() && Form::of(&head).is_some()
}

impl Archive {
    fn new(path: &Path, form: Form, budget: u64, worth: Judge) -> Self {
        Self {
            path: path.into(),
            form,
            members: BTreeMap::new(),
            directories: BTreeMap::new(),
            defects: Defects::default(),
            budget: MemoryBudget::new(budget),
            met: AT_FIRST,
            looks: MemoryBudget::new(ALL_LOOKS),
            worth,
        }
    }

    /// Indexes an archive. `budget` is the decompression budget in bytes for its first 1 MiB.
    pub(super) fn load(path: &Path, opening: Opening, budget: u64, worth: Judge) -> io::Result<Self> {
        let held = Arc::new(read_or_map(path, opening)?);
        let bytes: &[u8] = &held;
        let form = Form::of(bytes).ok_or_else(|| io::Error::other("not an archive"))?;
        let mut archive = Self::new(path, form, budget, worth);
        archive.allow(bytes.len() as u64);
        match form {
            Form::Tar => archive.index(Tar::new(Plain::new(bytes), u64::MAX), Some(&held)),
            Form::CompressedTar(compression) => {
                archive.index(Tar::new(Decompressor::new(compression, bytes), u64::MAX), None)
            }
            Form::Compressed(compression) => {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let name = name.strip_suffix(".gz").or(name.strip_suffix(".zst")).unwrap_or("content");
                archive.only(Path::new(name), Decompressor::new(compression, bytes));
            }
            Form::Zip => archive.zip(&held),
            Form::File => {}
        }
        Ok(archive)
    }

    /// Reads piped input: a tar or a single file, optionally compressed.
    pub(super) fn receive(path: &Path, budget: u64, worth: Judge) -> io::Result<Self> {
        let mut piped = Piped::open(path)?;
        let is_zstd = Compression::detect(piped.ahead(LOOKED_AT)?) == Some(Compression::Zstd);
        let head = piped.ahead(if is_zstd { FIRST_BLOCK } else { LOOKED_AT })?;
        if head.is_empty() {
            let what = if path == Path::new(STDIN) { "standard input" } else { "the pipe" };
            let words = format!("{what} is empty; check the error output of the command that feeds the pipe");
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, words));
        }
        // An empty tar is all zeros.
        let is_empty_tar = head.len() >= 1024 && head.iter().all(|b| *b == 0);
        let form = if is_empty_tar { Some(Form::Tar) } else { Form::of(head) };
        let form = form.filter(|form| *form != Form::Zip).unwrap_or(Form::File);
        let mut archive = Self::new(path, form, budget, worth);
        match form {
            Form::Tar => archive.index(Tar::new(Plain::new(piped), PIPED_AT_MOST), None),
            Form::CompressedTar(compression) => {
                archive.index(Tar::new(Decompressor::new(compression, piped), PIPED_AT_MOST), None)
            }
            Form::Compressed(compression) => archive.only(Path::new(""), Decompressor::new(compression, piped)),
            Form::Zip | Form::File => archive.only(Path::new(""), Plain::new(piped)),
        }
        Ok(archive)
    }

    /// Grows the budgets, given the total archive bytes read so far.
    fn allow(&mut self, read: u64) {
        let more = read.saturating_sub(self.met);
        self.met = self.met.saturating_add(more);
        self.budget.give(more.saturating_mul(EACH_BYTE));
        self.looks.give(more.saturating_mul(EACH_BYTE));
    }

    /// The archive file.
    pub fn path(&self) -> &Arc<Path> {
        &self.path
    }

    /// Describes the format, with an article.
    pub fn words(&self) -> &'static str {
        match self.form {
            Form::Tar => "a tar archive",
            Form::CompressedTar(_) => "a compressed tar archive",
            Form::Compressed(_) => "a compressed file",
            Form::Zip => "a zip archive",
            Form::File => "a stream",
        }
    }

    /// Whether this is a single piped file rather than an archive.
    pub fn is_one_file(&self) -> bool {
        self.form == Form::File
    }

    /// The memory budget for everything derived from its contents.
    pub(super) fn budget(&self) -> &MemoryBudget {
        &self.budget
    }

    /// All files in it, in the order of their paths.
    pub fn files(&self) -> impl Iterator<Item = PathBuf> {
        self.members.keys().map(|name| self.path.join(name))
    }

    fn tell(&mut self, fault: Fault) {
        let place = Place::file(Arc::clone(&self.path)).at(Position(fault.position));
        let words = format!("the archive is damaged: {}", fault.what);
        self.defects.push(Defect::new(Code::BadArchive, place, words));
    }

    fn member(&self, path: &Path) -> Option<&Member> {
        self.members.get(path.strip_prefix(&self.path).ok()?)
    }

    pub(super) fn size(&self, path: &Path) -> Option<u64> {
        self.member(path).map(|member| member.size)
    }

    pub(super) fn access(&self, path: &Path) -> Option<Access> {
        let inner = path.strip_prefix(&self.path).ok()?;
        self.members.get(inner).map(|member| member.access).or_else(|| self.directories.get(inner).copied())?
    }

    /// Whether a member is compressed in the archive.
    pub(super) fn is_packed(&self, path: &Path) -> bool {
        self.member(path).is_some_and(|member| match &member.data {
            Data::Plain(..) => matches!(self.form, Form::CompressedTar(_) | Form::Compressed(_)),
            Data::Packed(packed) => !packed.is_stored(),
            Data::Refused(_) => false,
        })
    }

    /// The member at a path and those below it.
    fn below<'a>(&'a self, inner: &'a Path) -> Below<'a> {
        self.below_from(inner, inner)
    }

    /// Like [`Self::below`], starting at `from`. Paths sort by component, so descendants follow their parent.
    fn below_from<'a>(&'a self, inner: &'a Path, from: &Path) -> Below<'a> {
        let from = (Bound::Included(from), Bound::Unbounded);
        let members = self.members.range::<Path, _>(from);
        Below { members, inner }
    }

    /// Whether anything is below a path.
    pub(super) fn is_dir(&self, path: &Path) -> bool {
        let Ok(inner) = path.strip_prefix(&self.path) else {
            return false;
        };
        let mut below = self.below(inner);
        // A single piped file has the empty name.
        (inner == Path::new("") && !self.members.contains_key(inner))
            || self.directories.contains_key(inner)
            || below.any(|(name, _)| name != inner)
    }

    /// Lists the direct children of a directory.
    pub(super) fn list(&self, folder: &Path) -> Option<Vec<PathBuf>> {
        let inner = folder.strip_prefix(&self.path).ok()?;
        let mut found: Vec<PathBuf> = Vec::new();
        let mut below = self.below(inner);
        while let Some((name, _)) = below.next() {
            let Some(child) = name.strip_prefix(inner).ok()?.components().next() else {
                continue;
            };
            let path = folder.join(child);
            // Skip the rest of a subdirectory by seeking to the smallest name that sorts after it.
            let child = inner.join(child);
            if name != child {
                let mut next = child.into_os_string();
                next.push("\0");
                below = self.below_from(inner, Path::new(&next));
            }
            if found.last() != Some(&path) {
                found.push(path);
            }
        }
        let directories = self.directories.range::<Path, _>((Bound::Excluded(inner), Bound::Unbounded));
        let directories = directories.map_while(|(name, _)| name.strip_prefix(inner).ok()?.components().next());
        found.extend(directories.map(|child| folder.join(child)));
        found.sort();
        found.dedup();
        Some(found)
    }

    /// The defects of the archive as a whole, and of the members at or below `path`.
    pub(super) fn defects(&self, path: &Path) -> Defects {
        let mut defects = self.defects.clone();
        let inner = path.strip_prefix(&self.path).unwrap_or(path);
        for (name, member) in self.below(inner) {
            if member.replaced > 0 {
                let count = member.replaced.saturating_add(1);
                let words = format!("the archive has {count} members of this name; the last is read");
                let place = Place::file(self.path.join(name));
                let defect = Defect::new(Code::BadArchive, place, words);
                defects.push(defect.severity(Severity::Warning));
            }
        }
        defects
    }
}

/// Members below a path.
struct Below<'a> {
    members: std::collections::btree_map::Range<'a, PathBuf, Member>,
    inner: &'a Path,
}

impl<'a> Iterator for Below<'a> {
    type Item = (&'a Path, &'a Member);

    fn next(&mut self) -> Option<Self::Item> {
        let (name, member) = self.members.next()?;
        name.starts_with(self.inner).then_some((name.as_path(), member))
    }
}

/// The message for a member that exceeds the memory budget.
pub(crate) fn too_much() -> &'static str {
    "it exceeds the decompression limit; unpack the archive and open the directory"
}
