//! Owns all input bytes: mapped files, files read into memory, and decompressed data.
//!
//! Buffers are only ever added, so slices stay valid, and higher layers can refer to records by
//! 8-byte handles ([`RecordRef`]).
//!
//! All input goes through [`Storage`]; `clippy.toml` forbids file system calls anywhere else.
//!
//! Files of 1 MiB or more are mapped. If another process truncates a mapped file, reading it raises
//! SIGBUS, even with a private map. The CLI reports that and exits with 2, and `--no-mmap` avoids
//! it.

#![allow(clippy::disallowed_methods, reason = "this is the module that reads files")]

mod archive;
mod budget;
mod exhaustion;
mod growing;
pub(crate) mod heap;
mod links;
mod live_files;
mod live_probe;
mod pipe;
mod storage;

pub(crate) use archive::{
    Archive, ArchiveOptions, BUNDLE_COMMENT, FilePermissions, Outlined, RetainDecision, Survey,
    UnreadReason, decompress_head, decompressed_name, is_apple_double, is_archive,
    is_compressed_stream, is_packed, is_tar, member_cost,
};
pub use archive::{ArchiveCache, unpack_count};
pub(crate) use budget::{
    BUDGET_PER_INPUT_BYTE, BudgetLease, INPUT_BYTES_IN_INITIAL_BUDGET, MemoryBudget,
};
use exhaustion::checked;
pub(crate) use exhaustion::{set_exhaustion_handler, stop_at_limit};
pub(crate) use growing::GrowingFile;
pub(crate) use links::{
    LinkError, Links, SYMLINK_REASON, is_controlled_by_trusted_users, open_stream,
};
pub use live_files::Volume;
pub use live_probe::{LiveProbe, SystemProbe};
pub(crate) use pipe::{open_stdin, started_pipe_count};
pub use storage::Overlay;
pub(crate) use storage::{
    DirEntry, EntryKind, FileReader, FileVersion, Storage, default_to_current_dir,
};

use crate::base::ids::Position;
use std::fs::File;
use std::io::{self, Read};
use std::ops::{Deref, Range};
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// A file or a decompressed run of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct BufferId(u32);

/// An 8-byte handle to a record: its buffer and the byte where its frame begins.
///
/// It is only meaningful for the [`Log`](crate::Log) that it came from, which gives
/// [the record](crate::Log::record) and [its file, offset and time](crate::Log::origin).
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
// Stored plus one, which leaves zero for the tag of an enum around it.
pub struct RecordRef(std::num::NonZeroU64);

impl RecordRef {
    const POSITION_BITS: u32 = 40;

    /// Returns `None` unless the buffer id is below 2^24 and the position below 2^40 - 1.
    #[inline]
    pub(crate) fn new(buffer: BufferId, position: Position) -> Option<Self> {
        let fits = position.0 < (1 << Self::POSITION_BITS) - 1 && buffer.0 >> 24 == 0;
        if !fits {
            return None;
        }

        let bits = u64::from(buffer.0) << Self::POSITION_BITS | position.0;
        std::num::NonZeroU64::MIN.checked_add(bits).map(Self)
    }

    pub(crate) fn buffer(self) -> BufferId {
        BufferId((self.0.get().wrapping_sub(1) >> Self::POSITION_BITS) as u32)
    }

    /// The byte in the buffer.
    pub fn position(self) -> Position {
        Position(self.0.get().wrapping_sub(1) & ((1 << Self::POSITION_BITS) - 1))
    }
}

impl std::fmt::Debug for RecordRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.buffer().0, self.position())
    }
}

pub(crate) enum Bytes {
    Mapped(memmap2::Mmap),
    Owned(Box<[u8]>),
    /// The bytes so far of a file that is followed.
    Growing(growing::GrowingBuffer),
    /// A stretch of a log, which grows while archives are unpacked.
    Pooled(Vec<u8>),
    /// Some of the bytes of an archive, or of what was expanded from it.
    Slice(Arc<Bytes>, Range<usize>),
}

impl Deref for Bytes {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match self {
            Self::Mapped(map) => map,
            Self::Owned(bytes) => bytes,
            Self::Pooled(bytes) => bytes,
            Self::Growing(growing) => growing.bytes(),
            Self::Slice(parent, range) => parent.get(range.clone()).unwrap_or_default(),
        }
    }
}

impl std::fmt::Debug for Bytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} bytes", self.len())
    }
}

/// All bytes read so far.
#[derive(Debug, Default)]
pub struct SourceBuffers {
    buffers: boxcar::Vec<Arc<Bytes>>,
}

impl SourceBuffers {
    /// Adds bytes that come from inside a file, such as decompressed records.
    pub(crate) fn add(&self, bytes: Vec<u8>) -> BufferId {
        self.push(Bytes::Owned(bytes.into()))
    }

    fn push(&self, bytes: Bytes) -> BufferId {
        self.add_shared(Arc::new(bytes))
    }

    /// Adds bytes that other buffers have too; see [`Self::share`].
    pub(crate) fn add_shared(&self, bytes: Arc<Bytes>) -> BufferId {
        BufferId(u32::try_from(self.buffers.push(bytes)).unwrap_or(u32::MAX))
    }

    /// The bytes of a buffer; empty for an unknown id.
    #[inline]
    pub fn bytes(&self, buffer: BufferId) -> &[u8] {
        self.buffers.get(buffer.0 as usize).map_or(&[], |bytes| bytes)
    }

    /// Like [`Self::bytes`], for a caller that keeps them instead of looking them up each time.
    pub(crate) fn share(&self, buffer: BufferId) -> Arc<Bytes> {
        self.buffers
            .get(buffer.0 as usize)
            .map_or_else(|| Arc::new(Bytes::Owned([].into())), Arc::clone)
    }
}

/// Kafka's maximum segment size: 2 GiB.
const MAX_SEGMENT_SIZE: usize = 2 << 30;

/// The minimum size of a mapped file: 1 MiB. Smaller files are read.
const MIN_MAPPED_SIZE: u64 = 1 << 20;

/// Opens a file read-only, without locking. Its length is read once, here.
fn read_or_map(path: &Path, mmap: bool) -> io::Result<Bytes> {
    read_or_map_open(open_with_pipe_timeout(path)?, mmap, u64::MAX)
}

/// Fails for a file of more than `limit` bytes.
fn read_or_map_open(file: File, mmap: bool, limit: u64) -> io::Result<Bytes> {
    let metadata = checked(file.metadata())?;
    if metadata.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    if is_device(&metadata) {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "a device, not a regular file"));
    }
    let length = metadata.len();
    check_size(length, limit)?;
    if mmap && metadata.is_file() && length >= MIN_MAPPED_SIZE {
        return checked(map(&file)).map(Bytes::Mapped);
    }
    let mut bytes = Vec::with_capacity(usize::try_from(length).map_err(io::Error::other)?);
    // A file that grows meanwhile is read up to the length it had; a pipe up to its end.
    let limit = if metadata.is_file() { length } else { MAX_SEGMENT_SIZE as u64 };
    checked(file.take(limit).read_to_end(&mut bytes))?;
    Ok(Bytes::Owned(bytes.into()))
}

fn check_size(size: u64, limit: u64) -> io::Result<()> {
    if size > limit {
        let message = format!("more than {limit} bytes");
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, message));
    }
    Ok(())
}

/// Reads until a buffer is full or the stream ends.
fn fill(stream: &mut impl Read, out: &mut [u8]) -> io::Result<usize> {
    let (filled, error) = fill_until_error(stream, out);
    error.map_or(Ok(filled), Err)
}

/// Like [`fill`], but also returns how much was read before an error.
fn fill_until_error(stream: &mut impl Read, out: &mut [u8]) -> (usize, Option<io::Error>) {
    let mut filled = 0;
    while filled < out.len() {
        match checked(stream.read(&mut out[filled..])) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return (filled, Some(error)),
        }
    }
    (filled, None)
}

/// The path that means standard input.
pub(crate) const STDIN: &str = "-";

/// How long to wait for a writer to open a named pipe.
const PIPE_OPEN_TIMEOUT: Duration = Duration::from_secs(2);

/// Opens a file, with a timeout for named pipes, which block until there is a writer.
fn open_with_pipe_timeout(path: &Path) -> io::Result<File> {
    if path == Path::new(STDIN) {
        return open_stdin();
    }
    if !is_pipe(&checked(path.metadata())?) {
        return Ok(links::open_regular(path, Links::FollowIfPermitted)?.0);
    }
    let (sender, receiver) = mpsc::channel();
    let path = path.to_owned();
    // If no writer appears, the thread blocks until the process exits.
    std::thread::Builder::new().spawn(move || sender.send(checked(File::open(path))))?;
    let message = "nothing is writing to this pipe";
    let opened = receiver.recv_timeout(PIPE_OPEN_TIMEOUT);
    pipe::wait_for_start(opened.map_err(|_| io::Error::new(io::ErrorKind::TimedOut, message))??)
}

fn is_pipe(metadata: &std::fs::Metadata) -> bool {
    !metadata.is_file() && !metadata.is_dir() && !is_device(metadata)
}

fn is_device(metadata: &std::fs::Metadata) -> bool {
    use std::os::unix::fs::FileTypeExt as _;
    let kind = metadata.file_type();
    kind.is_char_device() || kind.is_block_device()
}

#[expect(unsafe_code, reason = "mapping is the one way to show a file as a slice")]
fn map(file: &File) -> io::Result<memmap2::Mmap> {
    // SAFETY: we accept the risk that another process modifies the file: bytes may then change
    // under a slice, and truncation raises SIGBUS (the CLI installs a handler that reports it).
    // Kafka only appends to segments and never writes to finished snapshots. Memory safety does not
    // depend on stable contents, since every length is checked each time it is read.
    unsafe { memmap2::Mmap::map(file) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_ref_round_trips_in_8_bytes() {
        assert_eq!(size_of::<RecordRef>(), 8);
        let end = Position((1 << 40) - 2);
        let reference = RecordRef::new(BufferId(0x00ff_ffff), end).unwrap();
        assert_eq!((reference.buffer(), reference.position()), (BufferId(0x00ff_ffff), end));
        assert_eq!(RecordRef::new(BufferId(0), Position(1 << 40)), None);
        assert_eq!(RecordRef::new(BufferId(1 << 24), Position(0)), None);
    }

    #[test]
    fn device_is_rejected() {
        let error = read_or_map(Path::new("/dev/zero"), true).unwrap_err();
        assert!(error.to_string().contains("a device"), "{error}");
    }

    #[test]
    fn slices_stay_valid_while_buffers_are_added() {
        let source = SourceBuffers::default();
        let first = source.add(vec![1, 2, 3]);
        let slice = source.bytes(first);
        for n in 0..1000 {
            source.add(vec![n as u8; 10]);
        }
        assert_eq!(slice, [1, 2, 3]);
    }
}
