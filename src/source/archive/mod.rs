//! Presents a tar or zip, a tar or file in gzip or zstd, or piped input as a directory tree.
//!
//! Uncompressed data (plain tars, stored zip members) is borrowed from the mapped file, and other
//! zip members are decompressed on demand. Everything else is streamed once, keeping only files
//! relevant to metadata, and an [`Excerpt`] of each segment of a topic. Decompression draws on one
//! [`MemoryBudget`] that scales with the archive's size, so a small file cannot exhaust memory.
//! What several nodes have is kept once, in a [`Pool`].

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod cache;
mod compressed;
mod excerpt;
mod index;
mod indexed_batch;
mod member;
mod member_buffer;
mod pool;
mod retain;
mod survey;
mod tar;
mod zip;

use super::budget::{BUDGET_PER_INPUT_BYTE, INPUT_BYTES_IN_INITIAL_BUDGET, MemoryBudget};
use super::links::{Links, open_regular};
use super::pipe::PipeReader;
use super::{Bytes, STDIN, read_or_map};
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::ids::Position;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::text::ByteSize;
pub use cache::{ArchiveCache, unpack_count};
use compressed::{Compression, Decompressor};
pub(crate) use excerpt::{Excerpt, Outlined, Outliner};
pub(crate) use index::member_cost;
use member::DeferredMember;
use member_buffer::ZeroTailed;
use pool::{BatchFramer, Pool, PooledSegment};
pub(crate) use retain::RetainDecision;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, Read as _};
use std::ops::{Bound, Range};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, OnceLock};
pub(crate) use survey::is_packed;
pub(crate) use survey::{MemberTest, Survey};
use tar::{TarReader, count_bytes};

/// The comment in the gzip header of a bundle.
pub(crate) const BUNDLE_COMMENT: &[u8] = b"kraftlens bundle";
/// The initial budget for probing the start of deflated members.
const INITIAL_PROBE_BUDGET: u64 = 1 << 30;
const MAX_COUNTED_STREAM_BYTES: u64 = 64 << 20;
const INITIAL_TOPIC_DATA_BUDGET: u64 = 8 << 20;
/// That is 256 MiB more for a large stream.
const TOPIC_DATA_PER_INPUT_BYTE: u64 = 4;
/// For the members in the directories of topics: about 400,000 of them. An idle partition adds only
/// some dozen bytes to an archive, and so would earn no budget.
const PARTITION_MEMBER_BUDGET: u64 = 1 << 30;
/// Bytes needed to detect a format, including a tar header inside a gzip.
const SNIFF_BYTES: usize = 4 << 10;
/// Enough bytes to decompress a tar header from zstd, which decodes only whole blocks of up to 128
/// KiB.
const ZSTD_SNIFF_BYTES: usize = 129 << 10;
/// The maximum size of a piped tar: 256 GiB.
const MAX_PIPED_TAR_BYTES: u64 = 256 << 30;

/// An archive. Its members have the paths that they would have if the archive were a directory.
#[derive(Debug)]
pub(crate) struct Archive {
    /// Different each time that the archive at its path is read.
    pub(super) serial_number: u64,
    path: Arc<Path>,
    format: ArchiveFormat,
    /// Whether `kraftlens bundle` wrote it.
    pub(crate) is_bundle: bool,
    /// The path of a manifest that its files were found to match. They never change.
    pub(crate) verified_manifest: OnceLock<PathBuf>,
    /// Why the content of a zip member is unknown, such as encryption. It may hold anything.
    pub(crate) sealed_member_reason: Option<String>,
    members: BTreeMap<PathBuf, Member>,
    /// The directories that have entries of their own. Others exist only as parents.
    explicit_dirs: BTreeMap<PathBuf, Option<FilePermissions>>,
    /// The directories with a `._*` file of a segment or index. Those are not among the members.
    apple_double_dirs: BTreeSet<PathBuf>,
    defects: Defects,
    /// The memory budget for everything derived from its contents.
    pub(super) budget: MemoryBudget,
    input_bytes_in_budget: u64,
    /// The remaining budget for probing deflated members.
    member_probe_budget: MemoryBudget,
    /// The remaining budget for looking through inner archives.
    survey_budget: MemoryBudget,
    /// The remaining budget for inflating indexes, which are not kept.
    index_budget: MemoryBudget,
    /// The remaining budget for listing the members of partitions, before `budget` pays for them.
    partition_member_budget: MemoryBudget,
    inner_member_test: MemberTest,
    max_unpacked_bytes: u64,
    /// Whether reading was given up because of a window of zstd.
    has_long_window: bool,
    /// Whether reading was given up because of `max_unpacked_bytes`.
    is_over_unpack_limit: bool,
    /// Whether members are missing because `budget` ran out.
    is_over_budget: bool,
    keep_member_policy: fn(&Path, &[u8]) -> RetainDecision,
    segment_outliner: Outliner,
    batch_framer: BatchFramer,
    pool: Arc<Pool>,
    /// For damaged segments and the other large files of topics, which must not crowd out the
    /// metadata.
    topic_data_budget: MemoryBudget,
}

/// How an archive is read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ArchiveOptions {
    /// Whether a large archive is mapped instead of read.
    pub(crate) mmap: bool,
    /// The decompression budget in bytes for its first 1 MiB.
    pub(crate) initial_memory_budget: u64,
    /// The unpacked size at which a stream that compresses implausibly well is given up.
    pub(crate) max_unpacked_bytes: u64,
    /// Decides from its path and first bytes whether to keep a streamed member.
    pub(crate) keep_member_policy: fn(&Path, &[u8]) -> RetainDecision,
    /// Is applied to the members of an inner archive as it streams by.
    pub(crate) inner_member_test: MemberTest,
    /// Shortens the streamed segments of topics.
    pub(crate) segment_outliner: Outliner,
    /// Finds the offsets in the segments of the metadata.
    pub(crate) batch_framer: BatchFramer,
}

/// Who owns a file, and its Unix permission bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FilePermissions {
    pub uid: u32,
    pub gid: u32,
    pub mode: u32,
}

/// Damage to the archive itself.
#[derive(Debug)]
struct ArchiveDamage {
    /// The position in the archive file.
    position: u64,
    message: String,
}

#[derive(Clone, Debug)]
struct Member {
    /// Size in bytes, as far as it is known without decompressing.
    size: u64,
    data: MemberData,
    permissions: Option<FilePermissions>,
    /// The number of earlier members with the same name.
    duplicate_count: u64,
    survey: OnceLock<Survey>,
}

#[derive(Clone, Debug)]
enum MemberData {
    /// Uncompressed bytes, and a description of any damage.
    Plain { buffer: Arc<Bytes>, range: Range<usize>, damage: Option<Arc<str>> },
    /// A preallocated file, whose zeros are added on demand.
    ZeroTailed(ZeroTailed),
    /// Decompressed on demand.
    Deferred(Arc<DeferredMember>),
    /// What is left of a topic's file.
    Excerpt(Arc<Excerpt>),
    /// A segment of the metadata, which other nodes may have in part.
    Pooled(PooledSegment),
    /// Not kept from a stream. If it was an archive, only this is known of its members.
    Discarded(Survey),
    /// Why it cannot be read.
    Unreadable(UnreadReason),
    /// A symbolic link that leads to no file in the archive, and so cannot be read.
    Link { reason: Arc<str>, leads_to_dir: bool },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ArchiveFormat {
    Tar,
    CompressedTar(Compression),
    CompressedFile(Compression),
    Zip,
    /// A single piped file rather than an archive.
    PipedFile,
}

impl ArchiveFormat {
    /// Detects the format from the first bytes.
    fn detect(bytes: &[u8]) -> Option<Self> {
        if Self::is_zip(bytes) {
            return Some(Self::Zip);
        }
        if let Some(compression) = Compression::detect(bytes) {
            let mut head = Vec::new();
            let decoder = Decompressor::new(compression, bytes, u64::MAX);
            // On error, use what was decompressed so far.
            let _ = decoder.take(512).read_to_end(&mut head);
            let is_tar = is_tar(&head);
            return Some(if is_tar {
                Self::CompressedTar(compression)
            } else {
                Self::CompressedFile(compression)
            });
        }
        is_tar(bytes).then_some(Self::Tar)
    }

    fn is_zip(bytes: &[u8]) -> bool {
        bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06")
    }
}

/// Whether a file is named like those in which macOS keeps the attributes of another file.
pub(crate) fn is_apple_double(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"._"))
}

/// Detects a tar header by its magic or, for older formats, its checksum.
pub(crate) fn is_tar(bytes: &[u8]) -> bool {
    bytes
        .first_chunk::<512>()
        .is_some_and(|header| header.get(257..262) == Some(b"ustar") || tar::is_header(header))
}

/// Whether a file is an archive that can be opened, by its content.
pub(crate) fn is_archive(path: &Path) -> bool {
    let mut head = Vec::new();
    let read = open_regular(path, Links::FollowIfPermitted)
        .and_then(|(f, _)| super::checked(f.take(SNIFF_BYTES as u64).read_to_end(&mut head)));
    read.is_ok() && (Compression::detect(&head).is_some() || ArchiveFormat::detect(&head).is_some())
}

/// Whether these first bytes are those of gzip or zstd.
pub(crate) fn is_compressed_stream(head: &[u8]) -> bool {
    Compression::detect(head).is_some()
}

/// As much of a gzip or zstd stream as its first bytes yield, up to `limit` bytes.
pub(crate) fn decompress_head(head: &[u8], limit: u64) -> Vec<u8> {
    let mut content = Vec::new();
    if let Some(compression) = Compression::detect(head) {
        // The input usually ends within the stream.
        let _ =
            Decompressor::new(compression, head, u64::MAX).take(limit).read_to_end(&mut content);
    }
    content
}

/// The name of the only member of a compressed file.
pub(crate) fn decompressed_name(path: &Path) -> PathBuf {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let stem = name.strip_suffix(".gz").or(name.strip_suffix(".zst"));
    stem.unwrap_or(&name).into()
}

impl Archive {
    fn new(path: &Path, format: ArchiveFormat, options: ArchiveOptions, pool: Arc<Pool>) -> Self {
        Self {
            serial_number: cache::count_unpacking(path),
            path: path.into(),
            format,
            is_bundle: false,
            verified_manifest: OnceLock::new(),
            sealed_member_reason: None,
            members: BTreeMap::new(),
            explicit_dirs: BTreeMap::new(),
            apple_double_dirs: BTreeSet::new(),
            defects: Defects::default(),
            budget: MemoryBudget::new(options.initial_memory_budget),
            input_bytes_in_budget: INPUT_BYTES_IN_INITIAL_BUDGET,
            member_probe_budget: MemoryBudget::new(INITIAL_PROBE_BUDGET),
            survey_budget: MemoryBudget::new(INITIAL_PROBE_BUDGET.min(options.max_unpacked_bytes)),
            index_budget: MemoryBudget::new(options.max_unpacked_bytes),
            inner_member_test: options.inner_member_test,
            max_unpacked_bytes: options.max_unpacked_bytes,
            partition_member_budget: MemoryBudget::new(PARTITION_MEMBER_BUDGET),
            has_long_window: false,
            is_over_unpack_limit: false,
            is_over_budget: false,
            keep_member_policy: options.keep_member_policy,
            segment_outliner: options.segment_outliner,
            batch_framer: options.batch_framer,
            pool,
            topic_data_budget: MemoryBudget::new(INITIAL_TOPIC_DATA_BUDGET),
        }
    }

    /// Indexes an archive file.
    fn load(path: &Path, options: ArchiveOptions, pool: Arc<Pool>) -> io::Result<Self> {
        let contents = Arc::new(read_or_map(path, options.mmap)?);
        let bytes: &[u8] = &contents;
        let format =
            ArchiveFormat::detect(bytes).ok_or_else(|| io::Error::other("not an archive"))?;
        let mut archive = Self::new(path, format, options, pool);
        archive.detect_bundle(bytes);
        archive.grow_budgets(bytes.len() as u64);
        let input: &mut dyn BufRead = &mut { bytes };
        match format {
            ArchiveFormat::Zip => archive.index_zip(&contents),
            ArchiveFormat::Tar => {
                archive.index_tar(TarReader::new(count_bytes(input), u64::MAX), Some(&contents))
            }
            _ => archive.index_stream(input, &decompressed_name(path), u64::MAX),
        }
        Ok(archive)
    }

    /// Reads piped input: a tar or a single file, optionally compressed.
    fn read_pipe(path: &Path, options: ArchiveOptions) -> io::Result<Self> {
        let mut piped = PipeReader::open(path)?;
        let is_zstd = Compression::detect(piped.peek(SNIFF_BYTES)?) == Some(Compression::Zstd);
        let head = piped.peek(if is_zstd { ZSTD_SNIFF_BYTES } else { SNIFF_BYTES })?;
        if head.is_empty() {
            let what = if path == Path::new(STDIN) { "standard input" } else { "the pipe" };
            let message = format!(
                "{what} is empty; check the error output of the command that feeds the pipe"
            );
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, message));
        }
        // An empty tar is all zeros.
        let is_empty_tar = head.len() >= 1024 && head.iter().all(|b| *b == 0);
        let format =
            if is_empty_tar { Some(ArchiveFormat::Tar) } else { ArchiveFormat::detect(head) };
        let format = format
            .filter(|format| *format != ArchiveFormat::Zip)
            .unwrap_or(ArchiveFormat::PipedFile);
        let mut archive = Self::new(path, format, options, Arc::default());
        archive.detect_bundle(head);
        archive.index_stream(&mut piped, Path::new(""), MAX_PIPED_TAR_BYTES);
        Ok(archive)
    }

    /// Reads the input once, copying the relevant members. A single file gets `name`.
    fn index_stream(&mut self, input: &mut dyn BufRead, name: &Path, max_bytes: u64) {
        use ArchiveFormat::{CompressedFile, CompressedTar, PipedFile, Tar, Zip};
        match self.format {
            Tar => self.index_tar(TarReader::new(count_bytes(input), max_bytes), None),
            CompressedTar(codec) | CompressedFile(codec) => {
                let mut stream = Decompressor::new(codec, input, self.max_unpacked_bytes);
                if self.format == CompressedTar(codec) {
                    self.index_tar(TarReader::new(&mut stream, max_bytes), None);
                } else {
                    self.index_single_file(name, &mut stream);
                }
                self.is_over_unpack_limit = stream.is_over_limit();
                self.has_long_window = stream.has_long_window;
                // A bundle's padding comes after its last member.
                self.grow_budgets_capped(stream.compressed_position);
            }
            Zip | PipedFile => self.index_single_file(name, count_bytes(input)),
        }
    }

    /// Fails if reading was given up. What was read until then could pass for a damaged node.
    pub(super) fn check_unpack_limit(&self) -> io::Result<()> {
        if self.is_over_budget {
            return Err(io::Error::other(UnreadReason::OverLimit));
        }
        if self.has_long_window {
            return Err(io::Error::other(
                "it needs a zstd window of more than 128 MiB; pipe it through \
                 `zstd -d --long=31`, and pass - as the path",
            ));
        }
        if !self.is_over_unpack_limit {
            return Ok(());
        }
        Err(io::Error::other(format!(
            "it unpacks to more than {}, which is suspicious for its size; create it with \
             `tar -S`, which leaves out the zeros of preallocated indexes, or raise the limit \
             with --max-unpacked SIZE",
            ByteSize(self.max_unpacked_bytes)
        )))
    }

    /// A bundle has no topic data to earn budget with, so its first 1 MiB counts like any other.
    fn detect_bundle(&mut self, head: &[u8]) {
        const GZIP_HEADER_BYTES: usize = 10;
        // It may be cut within the comment.
        let rest = head.get(GZIP_HEADER_BYTES..).unwrap_or_default();
        if self.format != ArchiveFormat::PipedFile
            && rest.iter().zip(BUNDLE_COMMENT).all(|(a, b)| a == b)
        {
            self.is_bundle = true;
            self.input_bytes_in_budget = 0;
        }
    }

    /// Grows the budgets, given the total archive bytes read so far.
    fn grow_budgets(&mut self, total_input_bytes: u64) {
        let more = total_input_bytes.saturating_sub(self.input_bytes_in_budget);
        let for_topics =
            more.min(MAX_COUNTED_STREAM_BYTES.saturating_sub(self.input_bytes_in_budget));
        self.topic_data_budget.add(for_topics.saturating_mul(TOPIC_DATA_PER_INPUT_BYTE));
        self.input_bytes_in_budget = self.input_bytes_in_budget.saturating_add(more);
        self.budget.add(more.saturating_mul(BUDGET_PER_INPUT_BYTE));
        self.survey_budget.add(more.saturating_mul(BUDGET_PER_INPUT_BYTE));
        self.member_probe_budget.add(more.saturating_mul(BUDGET_PER_INPUT_BYTE));
    }

    /// Like [`Self::grow_budgets`] for a stream, of which only the first 64 MiB count. That caps
    /// the budget at 8 GiB.
    fn grow_budgets_capped(&mut self, total_input_bytes: u64) {
        self.grow_budgets(total_input_bytes.min(MAX_COUNTED_STREAM_BYTES));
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
            ArchiveFormat::CompressedFile(_) => "a compressed file",
            ArchiveFormat::Zip => "a zip archive",
            ArchiveFormat::PipedFile => "a stream",
        }
    }

    /// Whether this is a single compressed file rather than an archive.
    pub(crate) fn is_compressed_file(&self) -> bool {
        matches!(self.format, ArchiveFormat::CompressedFile(_))
    }

    /// Whether this is a single piped file rather than an archive.
    pub(crate) fn is_piped_file(&self) -> bool {
        self.format == ArchiveFormat::PipedFile
    }

    /// All files in it, in the order of their paths.
    pub(crate) fn member_paths(&self) -> impl Iterator<Item = PathBuf> {
        self.members.keys().map(|name| self.path.join(name))
    }

    pub(crate) fn member_count(&self) -> usize {
        self.members.len()
    }

    /// Whether it is a tar or zip of nothing but directories and empty files.
    pub(crate) fn is_blank(&self) -> bool {
        let is_empty = |it: &Member| it.size == 0 && !matches!(it.data, MemberData::Link { .. });
        !self.is_compressed_file() && !self.is_piped_file() && self.members.values().all(is_empty)
    }

    /// Whether unpacking it on Linux would leave `._*` files in or below a directory.
    pub(crate) fn has_apple_doubles_in(&self, dir: &Path) -> bool {
        let Ok(relative) = dir.strip_prefix(&self.path) else { return false };
        let from_dir = (Bound::Included(relative), Bound::Unbounded);
        let first = self.apple_double_dirs.range::<Path, _>(from_dir).next();
        first.is_some_and(|found| found.starts_with(relative))
    }

    fn report_damage(&mut self, damage: ArchiveDamage) {
        let location =
            Location::file(Arc::clone(&self.path)).with_position(Position(damage.position));
        let message = format!("the archive is damaged: {}", damage.message);
        let defect = Defect::new(Code::BadArchive, location, message);
        self.defects.push(defect.identified_by(damage.message));
    }

    fn member(&self, path: &Path) -> Option<&Member> {
        self.members.get(path.strip_prefix(&self.path).ok()?)
    }

    pub(super) fn size(&self, path: &Path) -> Option<u64> {
        self.member(path).map(|member| member.size)
    }

    pub(super) fn permissions(&self, path: &Path) -> Option<FilePermissions> {
        match self.member(path) {
            Some(member) => member.permissions,
            None => *self.explicit_dirs.get(path.strip_prefix(&self.path).ok()?)?,
        }
    }

    /// Whether a member is a symbolic link. One that leads to a file counts as that file.
    pub(super) fn is_link(&self, path: &Path) -> bool {
        matches!(self.member(path), Some(Member { data: MemberData::Link { .. }, .. }))
    }

    /// Whether a member is a symbolic link that leads to nothing in the archive.
    pub(super) fn is_broken_link(&self, path: &Path) -> bool {
        let data = self.member(path).map(|member| &member.data);
        matches!(data, Some(MemberData::Link { leads_to_dir: false, .. }))
    }

    /// Whether a member is compressed in the archive.
    pub(super) fn is_compressed(&self, path: &Path) -> bool {
        self.member(path).is_some_and(|member| match &member.data {
            MemberData::Plain { .. } | MemberData::ZeroTailed(_) | MemberData::Pooled(_) => {
                matches!(
                    self.format,
                    ArchiveFormat::CompressedTar(_) | ArchiveFormat::CompressedFile(_)
                )
            }
            MemberData::Deferred(deferred) => deferred.data_location.is_deflated,
            MemberData::Excerpt(_)
            | MemberData::Discarded(_)
            | MemberData::Unreadable(_)
            | MemberData::Link { .. } => false,
        })
    }

    /// The members at or below `relative`, starting at `from`. Paths sort by component, so
    /// descendants follow their parent.
    fn descendants<'a>(
        &'a self,
        relative: &'a Path,
        from: &Path,
    ) -> impl Iterator<Item = (&'a PathBuf, &'a Member)> + use<'a> {
        let members = self.members.range::<Path, _>((Bound::Included(from), Bound::Unbounded));
        members.take_while(move |(name, _)| name.starts_with(relative))
    }

    /// Whether anything is below a path.
    pub(super) fn is_dir(&self, path: &Path) -> bool {
        let Ok(relative) = path.strip_prefix(&self.path) else {
            return false;
        };
        let mut directories =
            self.explicit_dirs.range::<Path, _>((Bound::Included(relative), Bound::Unbounded));
        // A single piped file has the empty name.
        (relative == Path::new("") && !self.members.contains_key(relative))
            || directories.next().is_some_and(|(name, _)| name.starts_with(relative))
            || self.descendants(relative, relative).any(|(name, _)| name != relative)
    }

    /// Lists the direct children of a directory.
    pub(super) fn list(&self, dir: &Path) -> Option<Vec<PathBuf>> {
        let relative = dir.strip_prefix(&self.path).ok()?;
        let mut found: Vec<PathBuf> = Vec::new();
        let mut descendants = self.descendants(relative, relative);
        while let Some((name, _)) = descendants.next() {
            let Some(child) = name.strip_prefix(relative).ok()?.components().next() else {
                continue;
            };
            found.push(dir.join(child));
            // Skip the rest of a subdirectory by seeking to the smallest name that sorts after it.
            let child = relative.join(child);
            if *name != child {
                let mut next = child.into_os_string();
                next.push("\0");
                descendants = self.descendants(relative, Path::new(&next));
            }
        }
        let directories =
            self.explicit_dirs.range::<Path, _>((Bound::Excluded(relative), Bound::Unbounded));
        let directories = directories
            .map_while(|(name, _)| name.strip_prefix(relative).ok()?.components().next());
        found.extend(directories.map(|child| dir.join(child)));
        found.sort();
        found.dedup();
        Some(found)
    }

    /// The defects of the archive as a whole, and of the members at or below `path`.
    pub(super) fn defects(&self, path: &Path) -> Defects {
        let mut defects = self.defects.clone();
        let relative = path.strip_prefix(&self.path).unwrap_or(path);
        for (name, member) in self.descendants(relative, relative) {
            if member.duplicate_count > 0 {
                let count = member.duplicate_count.saturating_add(1);
                let message = format!(
                    "the archive has {count} members with this name; only the last one was read"
                );
                let location = Location::file(self.path.join(name));
                let defect = Defect::new(Code::BadArchive, location, message).identified_by(count);
                defects.push(defect.severity(Severity::Warning));
            }
        }
        defects
    }
}

/// Why the bytes of a member are not available.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum UnreadReason {
    /// It exceeds our memory budget, so nothing need be wrong with it.
    #[error(
        "reading it would take more memory than kraftlens allows for an archive of this size; \
         unpack the archive and open the directory"
    )]
    OverLimit,
    #[error("it holds a topic's data")]
    TopicData,
    #[error("{0}")]
    Other(Arc<str>),
}

impl UnreadReason {
    fn other(reason: impl Into<Arc<str>>) -> Self {
        Self::Other(reason.into())
    }

    /// Whether an error is [`Self::OverLimit`].
    pub(crate) fn is_limit(error: &Error) -> bool {
        Self::of(error) == Some(&Self::OverLimit)
    }

    /// The reason behind an error, if it has one of these.
    pub(crate) fn of(error: &Error) -> Option<&Self> {
        let ErrorKind::Io(error) = error.kind() else { return None };
        Self::of_io(error)
    }

    pub(crate) fn of_io(error: &io::Error) -> Option<&Self> {
        error.get_ref()?.downcast_ref()
    }
}

/// Resolves `path` against `dir` without escaping the archive. Returns `None` for the root.
fn resolve_member_path(dir: &Path, path: &Path) -> Option<PathBuf> {
    let mut resolved = dir.to_path_buf();
    for component in path.components() {
        match component {
            Component::Normal(name) => resolved.push(name),
            Component::ParentDir => {
                resolved.pop();
            }
            Component::RootDir | Component::Prefix(_) => resolved = PathBuf::new(),
            Component::CurDir => {}
        }
    }
    (resolved != Path::new("")).then_some(resolved)
}
