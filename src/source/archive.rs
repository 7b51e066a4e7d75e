//! The members of a tar, a gzip of one, a zip, or a gzip of one file, as files in directories; also what comes
//! through a pipe.
//!
//! What is in a file as it is (all of a plain tar, stored members of a zip) is a part of the mapped file, and
//! members of a zip are expanded when they are asked for. All else is read once, and of that only what metadata is
//! read from is kept. What is expanded comes out of one [`MemoryBudget`], which grows with the archive's own
//! size, so that no small file fills the memory.

mod expand;
mod gzip;
mod index;
mod keep;
mod tar;
mod zip;

use super::budget::MemoryBudget;
use super::piped::Piped;
use super::{Bytes, Opening, STDIN, read_or_map};
use crate::error::Place;
use crate::ids::Position;
use crate::problem::{Code, Problem, Problems, Severity};
use expand::Packed;
use gzip::Gzip;
pub(crate) use keep::TOPIC_DATA;
pub use keep::Worth;
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::ops::{Bound, Range};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tar::{Fault, Plain, Tar};

/// The size up to which an archive has no more than [`Archives::of`] is given, and behind which each byte
/// brings more: 1 MiB.
const AT_FIRST: u64 = 1 << 20;
/// What each byte beyond those allows. Metadata compresses to a tenth or so.
const EACH_BYTE: u64 = 128;
/// What all looks at the beginnings of deflated members may expand to.
const ALL_LOOKS: u64 = 1 << 30;
/// What is read of a pipe before it is known what comes: a gzip gives the header of a tar by then.
const LOOKED_AT: usize = 4 << 10;
/// How much of a tar may come through a pipe: 256 GiB.
const PIPED_AT_MOST: u64 = 256 << 30;

/// An archive. Its members have the paths that they would have if the archive were a directory.
#[derive(Debug)]
pub struct Archive {
    path: Arc<Path>,
    form: Form,
    members: BTreeMap<PathBuf, Member>,
    problems: Problems,
    budget: MemoryBudget,
    /// Bytes of the archive that brought something to the budget.
    met: u64,
    /// What looks at the beginnings of deflated members may still expand to.
    looks: MemoryBudget,
    /// Reports what is kept of a stream.
    worth: Judge,
}

/// Reports what a file is worth by its path and its beginning.
pub(crate) type Judge = fn(&Path, &[u8]) -> Worth;

#[derive(Clone, Debug)]
struct Member {
    /// Bytes that it has, as far as that is known without expanding it.
    size: u64,
    data: Data,
    /// How many of this name came before it.
    replaced: u64,
}

#[derive(Clone, Debug)]
enum Data {
    /// Bytes as they are, and what is wrong with them.
    Plain(Arc<Bytes>, Range<usize>, Option<Arc<str>>),
    /// To be expanded.
    Packed(Arc<Packed>),
    /// Why it cannot be read.
    Refused(Arc<str>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    Tar,
    GzipTar,
    Gzip,
    Zip,
    /// No archive: one file that came through a pipe.
    File,
}

impl Form {
    /// What bytes are, by their beginning.
    fn of(bytes: &[u8]) -> Option<Self> {
        if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06") {
            return Some(Self::Zip);
        }
        if bytes.starts_with(b"\x1f\x8b\x08") {
            let mut head = Vec::new();
            let decoder = Gzip::new(bytes);
            // As much as there is before a fault.
            let _ = decoder.take(512).read_to_end(&mut head);
            let is_tar = is_tar(&head);
            return Some(if is_tar { Self::GzipTar } else { Self::Gzip });
        }
        is_tar(bytes).then_some(Self::Tar)
    }
}

/// Whether bytes begin with the header of a tar: with its magic, or, in those that are older, with the
/// right sum.
fn is_tar(bytes: &[u8]) -> bool {
    let Some(header) = bytes.first_chunk::<512>() else {
        return false;
    };
    header.get(257..262) == Some(b"ustar") || tar::is_header(header)
}

/// Whether a file is an archive that can be opened, by its content.
pub(super) fn is_archive(path: &Path) -> bool {
    /// Enough for a gzip to give the header of a tar.
    const LOOKED_AT: u64 = 64 << 10;
    let mut head = Vec::new();
    let read = std::fs::File::open(path).and_then(|f| f.take(LOOKED_AT).read_to_end(&mut head));
    read.is_ok() && Form::of(&head).is_some()
}

impl Archive {
    fn new(path: &Path, form: Form, budget: u64, worth: Judge) -> Self {
        Self {
            path: path.into(),
            form,
            members: BTreeMap::new(),
            problems: Problems::default(),
            budget: MemoryBudget::new(budget),
            met: AT_FIRST,
            looks: MemoryBudget::new(ALL_LOOKS),
            worth,
        }
    }

    /// Reads what is in an archive. `budget`: bytes that may be expanded of one that has at most 1 MiB.
    pub(super) fn load(path: &Path, opening: Opening, budget: u64, worth: Judge) -> io::Result<Self> {
        let held = Arc::new(read_or_map(path, opening)?);
        let bytes: &[u8] = &held;
        let form = Form::of(bytes).ok_or_else(|| io::Error::other("not an archive"))?;
        let mut archive = Self::new(path, form, budget, worth);
        archive.allow(bytes.len() as u64);
        match form {
            Form::Tar => archive.index(Tar::new(Plain::new(bytes), u64::MAX), Some(&held)),
            Form::GzipTar => archive.index(Tar::new(Gzip::new(bytes), u64::MAX), None),
            Form::Gzip => {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let name = name.strip_suffix(".gz").unwrap_or("content");
                archive.only(Path::new(name), Gzip::new(bytes));
            }
            Form::Zip => archive.zip(&held),
            Form::File => {}
        }
        Ok(archive)
    }

    /// Reads what comes through a pipe: a tar, gzipped or not, or one file.
    pub(super) fn receive(path: &Path, budget: u64, worth: Judge) -> io::Result<Self> {
        let mut piped = Piped::open(path)?;
        let head = piped.ahead(LOOKED_AT)?;
        if head.is_empty() {
            let what = if path == Path::new(STDIN) { "standard input" } else { "the pipe" };
            let words = format!("{what} is empty; check the error output of the command that feeds the pipe");
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, words));
        }
        // What tar writes when it found nothing.
        let is_empty_tar = head.len() >= 1024 && head.iter().all(|b| *b == 0);
        let form = if is_empty_tar { Some(Form::Tar) } else { Form::of(head) };
        let form = form.filter(|form| *form != Form::Zip).unwrap_or(Form::File);
        let mut archive = Self::new(path, form, budget, worth);
        match form {
            Form::Tar => archive.index(Tar::new(Plain::new(piped), PIPED_AT_MOST), None),
            Form::GzipTar => archive.index(Tar::new(Gzip::new(piped), PIPED_AT_MOST), None),
            Form::Gzip => archive.only(Path::new(""), Gzip::new(piped)),
            Form::Zip | Form::File => archive.only(Path::new(""), Plain::new(piped)),
        }
        Ok(archive)
    }

    /// Has the budget grow with what was read of the archive.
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

    /// What sort of archive it is, in words with an article.
    pub fn words(&self) -> &'static str {
        match self.form {
            Form::Tar => "a tar archive",
            Form::GzipTar => "a gzipped tar archive",
            Form::Gzip => "a gzip archive",
            Form::Zip => "a zip archive",
            Form::File => "a stream",
        }
    }

    /// Whether it is no archive but one file that came through a pipe.
    pub fn is_one_file(&self) -> bool {
        self.form == Form::File
    }

    /// Memory for what comes of its content.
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
        let problem = Problem::new(Code::BadArchive, place, words);
        self.problems.push(problem.step("copy the files again: the originals may be complete"));
    }

    fn member(&self, path: &Path) -> Option<&Member> {
        self.members.get(path.strip_prefix(&self.path).ok()?)
    }

    pub(super) fn size(&self, path: &Path) -> Option<u64> {
        self.member(path).map(|member| member.size)
    }

    /// Whether a member's bytes take more than they do in the archive.
    pub(super) fn is_packed(&self, path: &Path) -> bool {
        self.member(path).is_some_and(|member| match &member.data {
            Data::Plain(..) => matches!(self.form, Form::GzipTar | Form::Gzip),
            Data::Packed(packed) => !packed.is_stored(),
            Data::Refused(_) => false,
        })
    }

    /// The member at a path and those below it.
    fn below<'a>(&'a self, inner: &'a Path) -> Below<'a> {
        self.below_from(inner, inner)
    }

    /// The same from a path on. Paths sort by their parts, so what is below one follows it.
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
        // A file that came through a pipe has no name in it.
        (inner == Path::new("") && !self.members.contains_key(inner)) || below.any(|(name, _)| name != inner)
    }

    /// What is directly in a directory.
    pub(super) fn list(&self, folder: &Path) -> Option<Vec<PathBuf>> {
        let inner = folder.strip_prefix(&self.path).ok()?;
        let mut found: Vec<PathBuf> = Vec::new();
        let mut below = self.below(inner);
        while let Some((name, _)) = below.next() {
            let Some(child) = name.strip_prefix(inner).ok()?.components().next() else {
                continue;
            };
            let path = folder.join(child);
            // Of a directory in it one name is enough; the next is the least that may follow the directory.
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
        Some(found)
    }

    /// What is wrong with the archive, and with what concerns the files of a directory, or one file.
    pub(super) fn problems(&self, path: &Path) -> Problems {
        let mut problems = self.problems.clone();
        let inner = path.strip_prefix(&self.path).unwrap_or(path);
        for (name, member) in self.below(inner) {
            if member.replaced > 0 {
                let count = member.replaced.saturating_add(1);
                let words = format!("the archive has {count} members of this name; the last is read");
                let place = Place::file(self.path.join(name));
                let problem = Problem::new(Code::BadArchive, place, words);
                problems.push(problem.severity(Severity::Warning));
            }
        }
        problems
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

/// Why something of an archive is not read that would take more memory than there may be.
pub(crate) fn too_much() -> &'static str {
    "it exceeds the decompression limit; unpack the archive and open the directory"
}
