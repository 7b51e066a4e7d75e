//! Owns all input bytes: mapped files, files read into memory, and decompressed data.
//!
//! It is append-only, so slices stay valid as more buffers are added, and higher layers can refer to records by 8-byte
//! handles ([`RecordRef`]).

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod archive;
mod budget;
mod files;
mod growing;
mod overlay;
mod pipe;

pub(crate) use archive::{Archive, RetainPolicy, TOPIC_DATA, over_limit_message};
pub(crate) use budget::{BudgetLease, MemoryBudget};
pub(crate) use files::{ArchiveCache, DirEntry, EntryKind, FilePermissions, Files};
pub(crate) use overlay::Overlay;

use crate::base::error::{Error, Result};
use crate::base::ids::Position;
use std::fs::File;
use std::io::Read as _;
use std::ops::{Deref, Range};
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// A file or a decompressed run of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct BufferId(u32);

/// A record: its buffer and the byte where its frame begins. The file, the offset, the epoch and the
/// time all follow from it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
// Stored plus one, which leaves zero for the tag of an enum around it.
pub struct RecordRef(std::num::NonZeroU64);

impl RecordRef {
    const POSITION_BITS: u32 = 40;

    /// Returns `None` unless the buffer id is below 2^24 and the position below 2^40 - 1.
    #[inline]
    pub(crate) fn new(buffer: BufferId, position: Position) -> Option<Self> {
        let fits = position.0 < (1 << Self::POSITION_BITS) - 1 && buffer.0 >> 24 == 0;
        let bits = u64::from(buffer.0) << Self::POSITION_BITS | position.0;
        std::num::NonZeroU64::MIN.checked_add(bits).filter(|_| fits).map(Self)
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

/// How files are loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LoadOptions {
    /// Whether to map files of at least [`LoadOptions::MIN_MAPPED_SIZE`] bytes. Truncating a mapped file kills the process with
    /// SIGBUS, even with a private map; reading it into memory is safe.
    pub map: bool,
}

impl LoadOptions {
    /// The minimum size of a mapped file: 1 MiB. Smaller files are read.
    pub(crate) const MIN_MAPPED_SIZE: u64 = 1 << 20;
}

impl Default for LoadOptions {
    fn default() -> Self {
        Self { map: true }
    }
}

pub(crate) enum Bytes {
    Mapped(memmap2::Mmap),
    Owned(Box<[u8]>),
    /// The bytes so far of a file that is followed.
    Growing(growing::GrowingBuffer),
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

struct Buffer {
    bytes: Bytes,
    #[expect(dead_code)]
    file: Option<Arc<Path>>,
}

/// All bytes read so far.
#[derive(Default)]
pub struct Source {
    buffers: boxcar::Vec<Buffer>,
}

impl std::fmt::Debug for Source {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Source({} buffers)", self.buffers.count())
    }
}

impl Source {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Opens a file read-only, without locking. Its length is read once, here.
    ///
    /// # Errors
    /// On an I/O error, or when the path is a directory or a device.
    pub(crate) fn open(&self, path: &Path, options: LoadOptions) -> Result<BufferId> {
        let bytes = read_or_map(path, options).map_err(|e| Error::io(e, path))?;
        Ok(self.push(Buffer { bytes, file: Some(path.into()) }))
    }

    /// Adds bytes that come from inside a file: a member of an archive, decompressed records.
    pub(crate) fn add(&self, bytes: Vec<u8>, file: Option<Arc<Path>>) -> BufferId {
        self.push(Buffer { bytes: Bytes::Owned(bytes.into()), file })
    }

    /// Creates an empty buffer for a file that will be read as it grows.
    ///
    /// # Errors
    /// When address space for `least` bytes cannot be reserved.
    pub(crate) fn add_growing(&self, path: &Path, min_size: u64) -> Result<BufferId> {
        let min_size = usize::try_from(min_size).unwrap_or(usize::MAX);
        let max_size = usize::try_from(Self::MAX_GROWING_SIZE).unwrap_or(usize::MAX);
        let growing = growing::GrowingBuffer::new(max_size, min_size).map_err(|e| Error::io(e, path))?;
        Ok(self.push(Buffer { bytes: Bytes::Growing(growing), file: Some(path.into()) }))
    }

    /// Kafka's maximum segment size: 2 GiB.
    const MAX_GROWING_SIZE: u64 = 2 << 30;

    /// Appends up to `most` bytes to a buffer from [`Source::add_growing`]. `read` fills unpublished memory and returns how
    /// many bytes to keep. Existing slices are unaffected.
    ///
    /// # Errors
    /// When `read` fails, or the buffer lacks room or is not growable.
    pub(crate) fn append(
        &self,
        buffer: BufferId,
        max_size: u64,
        read: impl FnOnce(&mut [u8]) -> std::io::Result<usize>,
    ) -> std::io::Result<usize> {
        let found = self.buffers.get(buffer.0 as usize);
        let max_size = usize::try_from(max_size).unwrap_or(usize::MAX);
        match found.map(|buffer| &buffer.bytes) {
            Some(Bytes::Growing(growing)) if growing.remaining() >= max_size => growing.append(max_size, read),
            _ => Err(std::io::ErrorKind::StorageFull.into()),
        }
    }

    fn push(&self, buffer: Buffer) -> BufferId {
        BufferId(u32::try_from(self.buffers.push(buffer)).unwrap_or(u32::MAX))
    }

    /// The bytes of a buffer; empty for an unknown id.
    #[inline]
    pub fn bytes(&self, buffer: BufferId) -> &[u8] {
        let buffer = self.buffers.get(buffer.0 as usize);
        buffer.map_or(&[], |buffer| &buffer.bytes)
    }
}

fn read_or_map(path: &Path, options: LoadOptions) -> std::io::Result<Bytes> {
    let file = open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(std::io::ErrorKind::IsADirectory.into());
    }
    if is_device(&metadata) {
        let message = "a device, not a regular file";
        return Err(std::io::Error::new(std::io::ErrorKind::InvalidInput, message));
    }
    let length = metadata.len();
    if options.map && metadata.is_file() && length >= LoadOptions::MIN_MAPPED_SIZE {
        return map(&file).map(Bytes::Mapped);
    }
    let mut bytes = Vec::new();
    // A file that grows meanwhile is read up to the length it had; a pipe up to its end.
    if metadata.is_file() {
        bytes.reserve_exact(usize::try_from(length).map_err(std::io::Error::other)?);
        file.take(length).read_to_end(&mut bytes)?;
    } else {
        file.take(MAX_PIPED_BYTES).read_to_end(&mut bytes)?;
    }
    Ok(Bytes::Owned(bytes.into()))
}

/// The path that means standard input.
pub(crate) const STDIN: &str = "-";

/// How long to wait for a writer to open a named pipe.
const PIPE_OPEN_TIMEOUT: Duration = Duration::from_secs(2);

/// Opens a file, with a timeout for named pipes, which block until there is a writer.
fn open(path: &Path) -> std::io::Result<File> {
    if path == Path::new(STDIN) {
        #[cfg(unix)]
        let stdin = std::os::fd::AsFd::as_fd(&std::io::stdin()).try_clone_to_owned();
        #[cfg(windows)]
        let stdin = std::os::windows::io::AsHandle::as_handle(&std::io::stdin()).try_clone_to_owned();
        return stdin.map(File::from);
    }
    let metadata = path.metadata()?;
    if metadata.is_file() || metadata.is_dir() || is_device(&metadata) {
        return File::open(path);
    }
    let (sender, receiver) = mpsc::channel();
    let path = path.to_owned();
    // If no writer appears, the thread blocks until the process exits.
    std::thread::spawn(move || sender.send(File::open(path)));
    receiver.recv_timeout(PIPE_OPEN_TIMEOUT).unwrap_or_else(|_| {
        let message = "a pipe that nobody writes to";
        Err(std::io::Error::new(std::io::ErrorKind::TimedOut, message))
    })
}

/// The maximum read from a pipe: 2 GiB.
const MAX_PIPED_BYTES: u64 = 2 << 30;

#[cfg(unix)]
fn is_device(metadata: &std::fs::Metadata) -> bool {
    use std::os::unix::fs::FileTypeExt as _;
    let kind = metadata.file_type();
    kind.is_char_device() || kind.is_block_device()
}

#[cfg(not(unix))]
fn is_device(_: &std::fs::Metadata) -> bool {
    false
}

#[expect(unsafe_code, reason = "mapping is the one way to show a file as a slice")]
fn map(file: &File) -> std::io::Result<memmap2::Mmap> {
    // SAFETY: we accept the risk that another process modifies the file: bytes may then change under a slice, and
    // truncation raises SIGBUS (the CLI installs a handler that reports it). Kafka only appends to segments and never
    // writes to finished snapshots. Memory safety does not depend on stable contents, since every length is checked
    // each time it is read.
    let map = unsafe { memmap2::Mmap::map(file) }?;
    Ok(map)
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

    #[cfg(unix)]
    #[test]
    fn device_is_rejected() {
        let error = Source::new().open(Path::new("/dev/zero"), LoadOptions::default()).unwrap_err();
        assert!(error.to_string().contains("a device"), "{error}");
    }

    #[test]
    fn slices_stay_valid_while_buffers_are_added() {
        let source = Source::new();
        let first = source.add(vec![1, 2, 3], None);
        let slice = source.bytes(first);
        for n in 0..1000 {
            source.add(vec![n as u8; 10], None);
        }
        assert_eq!(slice, [1, 2, 3]);
    }
}
