//! Collects a streamed file without reserving memory for what is never kept.
//!
//! A running broker has two indexes of 10 MiB for each partition, which are nearly all zeros, and a
//! ticket may have a heap dump. Address space for those would exceed a container's limit.

use crate::base::zeros::without_trailing_zeros;
use crate::source::Bytes;
use crate::source::growing::GrowingBuffer;
use std::io::{self, Write as _};
use std::sync::Arc;

const PAGE_BYTES: usize = 4 << 10;
const INITIAL_CAPACITY: usize = 128 << 10;
/// Fewer zeros at the end of a file are stored like any other bytes.
const MIN_ZERO_TAIL_BYTES: usize = 64 << 10;

pub(super) struct MemberBuffer {
    stored: GrowingBuffer,
    /// Only zeros follow this position.
    content_end: usize,
    /// With the zeros that are not stored.
    length: usize,
    max_length: usize,
    /// Whether the file will be kept, so that its buffer need not grow in steps.
    pub(super) is_retained: bool,
}

/// A file with little content, and many zeros after that.
#[derive(Clone, Debug)]
pub(super) struct ZeroTailed {
    pub(super) content: Arc<[u8]>,
    length: usize,
}

impl ZeroTailed {
    /// The whole file. Its zeros take address space, but no memory.
    pub(super) fn expand(&self) -> io::Result<Bytes> {
        let buffer = GrowingBuffer::new(self.length, self.length)?;
        append_at(&buffer, 0, &self.content)?;
        append_at(&buffer, self.length, &[])?;
        Ok(Bytes::Growing(buffer))
    }
}

impl MemberBuffer {
    pub(super) fn new(max_length: usize) -> io::Result<Self> {
        let capacity = max_length.min(INITIAL_CAPACITY);
        let stored = GrowingBuffer::new(capacity, capacity)?;
        Ok(Self { stored, content_end: 0, length: 0, max_length, is_retained: false })
    }

    pub(super) fn length(&self) -> usize {
        self.length
    }

    /// The memory that [`Self::push`] takes for these bytes.
    pub(super) fn cost_of(bytes: &[u8]) -> usize {
        without_trailing_zeros(bytes).len().next_multiple_of(PAGE_BYTES).min(bytes.len())
    }

    /// Adds bytes after all earlier ones. Any gap is a hole. Fails beyond the maximum length.
    pub(super) fn push(&mut self, position: usize, bytes: &[u8]) -> io::Result<()> {
        let end = position.saturating_add(bytes.len());
        if end > self.max_length {
            return Err(io::Error::other("it is too large to be a log file"));
        }

        let content = without_trailing_zeros(bytes);
        if !content.is_empty() {
            self.store(position, content)?;
            self.content_end = position.saturating_add(content.len());
        }
        self.length = self.length.max(end);
        Ok(())
    }

    /// All of the content so far, and enough zeros to judge the file by.
    pub(super) fn head(&mut self) -> io::Result<&[u8]> {
        self.store(self.length.min(self.content_end.saturating_add(MIN_ZERO_TAIL_BYTES)), &[])?;
        Ok(self.stored.bytes())
    }

    pub(super) fn to_zero_tailed(&self) -> Option<ZeroTailed> {
        /// That is the index of a segment of 512 MiB.
        const MAX_CONTENT_BYTES: usize = 1 << 20;
        let zero_count = self.length.saturating_sub(self.content_end);
        if zero_count < MIN_ZERO_TAIL_BYTES || self.content_end > MAX_CONTENT_BYTES {
            return None;
        }
        let content = self.stored.bytes().get(..self.content_end)?;
        Some(ZeroTailed { content: content.into(), length: self.length })
    }

    pub(super) fn into_bytes(mut self) -> io::Result<Bytes> {
        /// Smaller files are copied to the heap instead of keeping their own mapping.
        const MAX_HEAP_COPY_BYTES: usize = 16 << 10;
        self.store(self.length, &[])?;
        if self.length <= MAX_HEAP_COPY_BYTES {
            return Ok(Bytes::Owned(self.stored.bytes().into()));
        }
        Ok(Bytes::Growing(self.stored))
    }

    fn store(&mut self, position: usize, bytes: &[u8]) -> io::Result<()> {
        let end = position.saturating_add(bytes.len());
        let stored_length = self.stored.bytes().len();
        if end > stored_length.saturating_add(self.stored.spare_capacity()) {
            let wanted = if self.is_retained { usize::MAX } else { end.saturating_mul(4) };
            let larger = GrowingBuffer::new(wanted.min(self.max_length), end)?;
            for (index, page) in self.stored.bytes().chunks(PAGE_BYTES).enumerate() {
                append_at(&larger, index.saturating_mul(PAGE_BYTES), without_trailing_zeros(page))?;
            }
            self.stored = larger;
        }
        append_at(&self.stored, position, bytes)
    }
}

/// The mapping is filled with zeros, and the pages of a gap stay untouched.
fn append_at(buffer: &GrowingBuffer, position: usize, bytes: &[u8]) -> io::Result<()> {
    let gap = position.saturating_sub(buffer.bytes().len());
    let appended = buffer.append(gap.saturating_add(bytes.len()), |spare| {
        spare.get_mut(gap..).unwrap_or_default().write_all(bytes)?;
        Ok(spare.len())
    });
    appended.map(drop)
}
