//! An append-only buffer for a file that grows while it is read. Existing bytes never move.

use super::links::{Links, open_regular};
use super::{BufferId, Bytes, MAX_SEGMENT_SIZE, SourceBuffers, fill};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

/// A file on disk that a running node appends to. It is never mapped, since the node may also
/// truncate it.
pub(crate) struct GrowingFile {
    file: File,
    /// Its size when it was opened.
    pub(crate) size_at_open: u64,
}

impl GrowingFile {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        let (file, size_at_open) = open_regular(path, Links::FollowIfPermitted)?;
        Ok(Self { file, size_at_open })
    }

    /// Whether the file still has these bytes at `position`.
    pub(crate) fn has_bytes_at(&mut self, position: u64, expected: &[u8]) -> io::Result<bool> {
        let mut found = Vec::new();
        self.file.seek(SeekFrom::Start(position))?;
        (&self.file).take(expected.len() as u64).read_to_end(&mut found)?;
        Ok(found == expected)
    }

    /// Creates an empty buffer for [`Self::read_new_bytes_into`].
    pub(crate) fn new_buffer(&self, source: &SourceBuffers) -> io::Result<BufferId> {
        let size = usize::try_from(self.size_at_open).unwrap_or(usize::MAX);
        Ok(source.push(Bytes::Growing(GrowingBuffer::new(MAX_SEGMENT_SIZE, size)?)))
    }

    /// Reads the bytes that `buffer` lacks, and adds as many of them as `complete_length` returns.
    /// Fails with `StorageFull` if the buffer has no room.
    pub(crate) fn read_new_bytes_into(
        &mut self,
        source: &SourceBuffers,
        buffer: BufferId,
        complete_length: impl FnOnce(&[u8]) -> usize,
    ) -> io::Result<usize> {
        let from = source.bytes(buffer).len() as u64;
        let missing = usize::try_from(self.size_at_open.saturating_sub(from)).unwrap_or(usize::MAX);
        self.file.seek(SeekFrom::Start(from))?;
        match source.buffers.get(buffer.0 as usize).map(|bytes| &**bytes) {
            Some(Bytes::Growing(growing)) if growing.spare_capacity() >= missing => {
                growing.append(missing, |spare| {
                    let read = fill(&mut self.file, spare)?;
                    Ok(complete_length(&spare[..read]))
                })
            }
            _ => Err(io::ErrorKind::StorageFull.into()),
        }
    }
}

pub(crate) struct GrowingBuffer {
    /// Address space reserved for the maximum size. Only written pages use memory.
    memory: memmap2::MmapRaw,
    /// The length of the published prefix, which is never written again.
    published_len: AtomicUsize,
    /// Serializes writers.
    write_lock: Mutex<()>,
}

impl GrowingBuffer {
    /// Reserves address space for `max_size` bytes, retrying with less on failure, down to
    /// `min_size`.
    pub(super) fn new(max_size: usize, min_size: usize) -> io::Result<Self> {
        let mut bytes = max_size.max(min_size).max(1);
        let memory = loop {
            match memmap2::MmapOptions::new().len(bytes).no_reserve_swap().map_anon() {
                Ok(memory) => break memory,
                Err(error) if bytes <= min_size => return super::checked(Err(error)),
                Err(_) => bytes = (bytes / 2).max(min_size),
            }
        };
        Ok(Self {
            memory: memory.into(),
            published_len: AtomicUsize::new(0),
            write_lock: Mutex::new(()),
        })
    }

    #[expect(
        unsafe_code,
        reason = "a slice that stays while more is written behind it cannot be had otherwise"
    )]
    pub(super) fn bytes(&self) -> &[u8] {
        let filled = self.published_len.load(Ordering::Acquire);
        // SAFETY: `filled` never exceeds the mapping, which lives as long as `self`. Bytes below it
        // were written before it was raised, and are never written again (see `append`).
        unsafe { std::slice::from_raw_parts(self.memory.as_ptr(), filled) }
    }

    /// Appends up to `limit` bytes and returns the number added. `write` fills unpublished memory
    /// and returns how many bytes to keep.
    #[expect(unsafe_code, reason = "as for `bytes`")]
    pub(super) fn append(
        &self,
        limit: usize,
        write: impl FnOnce(&mut [u8]) -> io::Result<usize>,
    ) -> io::Result<usize> {
        let _guard = self.write_lock.lock().unwrap_or_else(PoisonError::into_inner);
        let filled = self.published_len.load(Ordering::Relaxed);
        let free = self.spare_capacity().min(limit);
        // SAFETY: the range is inside the mapping and starts at `filled`, so no slice from `bytes`
        // overlaps it. The lock excludes other writers, and the memory is zero-initialized.
        let spare = unsafe {
            let start = self.memory.as_mut_ptr().add(filled);
            std::slice::from_raw_parts_mut(start, free)
        };
        let added = write(spare)?.min(free);
        self.published_len.store(filled + added, Ordering::Release);
        Ok(added)
    }

    pub(super) fn spare_capacity(&self) -> usize {
        self.memory.len() - self.published_len.load(Ordering::Acquire)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slices_stay_valid_while_appending() {
        let buffer = GrowingBuffer::new(1 << 40, 8).unwrap();
        let write = |text: &'static [u8], keep: usize| {
            let added = buffer.append(text.len(), |spare| {
                spare.copy_from_slice(text);
                Ok(keep)
            });
            added.unwrap()
        };
        assert_eq!(write(b"whole, half", 7), 7);
        let first = buffer.bytes();
        assert_eq!(write(b"done", 4), 4);
        assert_eq!((first, buffer.bytes()), (&b"whole, "[..], &b"whole, done"[..]));
        assert!(buffer.append(1, |_| Err(io::ErrorKind::Other.into())).is_err());
        assert_eq!(buffer.bytes().len(), 11);
    }

    #[test]
    fn append_is_limited_to_capacity() {
        let buffer = GrowingBuffer::new(3, 3).unwrap();
        assert_eq!(buffer.append(9, |spare| Ok(spare.len() + 5)).unwrap(), 3);
        assert_eq!((buffer.bytes(), buffer.spare_capacity()), (&[0; 3][..], 0));
    }
}
