//! What is kept of a topic's files as they stream by. A broker has terabytes of them, and its tar
//! has to get the same answer as its directory.

use super::UnreadReason;
use super::retain::Chunk;
use crate::base::zeros::is_all_zero;
use std::collections::VecDeque;
use std::io;

/// The last entry of an index can be as far from the end as one fetch of a follower is long. This
/// is more than 10 MiB of the smallest batches.
const MAX_BATCH_STARTS: usize = 1 << 18;

/// The end of a file, and an outline of what comes before that.
#[derive(Debug, Default)]
pub(crate) struct Excerpt {
    /// What an [`Outliner`] has made of the bytes before `start`.
    pub(crate) outline: Vec<u8>,
    /// The size of the file in bytes.
    pub(crate) size: u64,
    start: u64,
    /// The bytes from `start` on. Zeros at the end may be left out.
    rest: Vec<u8>,
    /// Some of the bytes at which an outlined batch begins, ascending.
    batch_starts: VecDeque<u32>,
}

/// Adds what the bytes in its second argument begin with to the outline in its first.
pub(crate) type Outliner = fn(&mut Vec<u8>, &[u8]) -> Outlined;

/// What an [`Outliner`] did.
pub(crate) enum Outlined {
    /// It covers this many more bytes.
    Bytes(usize),
    NeedsMore,
    /// These bytes cannot be outlined, so they and all later ones have to be kept.
    Refused,
}

impl Excerpt {
    /// The last `length` bytes of a file.
    pub(super) fn from_end(file: &[u8], length: usize) -> Self {
        let (before, rest) = file.split_at(file.len().saturating_sub(length));
        let start = before.len() as u64;
        Self { size: file.len() as u64, start, rest: rest.to_vec(), ..Self::default() }
    }

    pub(super) fn kept_bytes(&self) -> u64 {
        self.rest.len() as u64
    }

    /// Whether an intact batch is known to begin at this byte. Once the archive is indexed, that is
    /// known only where the offset index ends.
    pub(crate) fn has_batch_at(&self, position: u32) -> bool {
        self.batch_starts.binary_search(&position).is_ok()
    }

    pub(super) fn keep_only_start(&mut self, position: u32) {
        self.batch_starts.retain(|&start| start == position);
        self.batch_starts.shrink_to_fit();
    }

    pub(super) fn keep_last_starts(&mut self, count: usize) {
        self.batch_starts.drain(..self.batch_starts.len().saturating_sub(count));
        self.batch_starts.shrink_to_fit();
    }

    /// Fails for bytes that were not kept.
    pub(crate) fn read_at(&self, position: u64, length: usize) -> io::Result<Vec<u8>> {
        let Some(distance) = position.checked_sub(self.start) else {
            return Err(io::Error::other(UnreadReason::TopicData));
        };
        let rest = self.rest.get(distance as usize..).unwrap_or_default();
        let mut bytes = rest.get(..length).unwrap_or(rest).to_vec();
        bytes.resize(length, 0);
        Ok(bytes)
    }
}

/// Outlines a segment up to its first damage, and keeps what follows.
pub(super) struct ExcerptBuilder {
    excerpt: Excerpt,
    /// `None` once it has refused.
    outliner: Option<Outliner>,
    max_kept_bytes: u64,
}

impl ExcerptBuilder {
    pub(super) fn new(outliner: Outliner, max_kept_bytes: u64) -> Self {
        Self { excerpt: Excerpt::default(), outliner: Some(outliner), max_kept_bytes }
    }

    /// Returns false, and takes nothing, if too many bytes would have to be kept.
    pub(super) fn push(&mut self, chunk: &Chunk<'_>) -> bool {
        let Excerpt { size, start, rest, .. } = &mut self.excerpt;
        let end = chunk.member_position.saturating_add(chunk.bytes.len() as u64);
        // A hole costs the archive nothing, so it must not cost us a CRC.
        if chunk.member_position > *size {
            self.outliner = None;
        }

        if self.outliner.is_some() || !is_all_zero(chunk.bytes) {
            if end.saturating_sub(*start) > self.max_kept_bytes {
                return false;
            }
            rest.resize(chunk.member_position.saturating_sub(*start) as usize, 0);
            rest.extend_from_slice(chunk.bytes);
        }
        *size = end;
        self.outline_rest();
        true
    }

    fn outline_rest(&mut self) {
        let Excerpt { outline, start, rest, batch_starts, .. } = &mut self.excerpt;
        let mut covered = 0;
        while let Some(outliner) = self.outliner {
            match outliner(outline, rest.get(covered..).unwrap_or_default()) {
                Outlined::Bytes(count) => {
                    if batch_starts.len() == MAX_BATCH_STARTS {
                        batch_starts.pop_front();
                    }
                    batch_starts.extend(u32::try_from(start.saturating_add(covered as u64)));
                    covered = covered.saturating_add(count);
                }
                Outlined::NeedsMore => break,
                Outlined::Refused => self.outliner = None,
            }
        }
        rest.drain(..covered);
        *start = start.saturating_add(covered as u64);
    }

    /// `None` unless it has taken all of a file of this size. A part would pass for a cut segment.
    pub(super) fn finish(mut self, size: u64) -> Option<Excerpt> {
        self.excerpt.rest.shrink_to_fit();
        (self.excerpt.size == size).then_some(self.excerpt)
    }
}
