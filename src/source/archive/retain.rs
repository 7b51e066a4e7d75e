//! Decides which streamed files to keep in memory: anything relevant to metadata, and no topic
//! data.

use super::member_buffer::MemberBuffer;
use super::tar::CHUNK_SIZE;
use super::{
    Archive, MAX_COUNTED_STREAM_BYTES, MemberData, PooledSegment, UnreadReason, is_apple_double,
};
use crate::source::{Bytes, MAX_SEGMENT_SIZE};
use std::path::Path;
use std::sync::Arc;

/// Whether a streamed file is worth keeping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetainDecision {
    Retain,
    /// Discard: it is topic data, so its directory is a data partition.
    TopicData,
    /// Discard: it is unrelated.
    Unrelated,
    /// More bytes are needed to decide.
    Undecided,
}

/// A part of a file.
pub(super) struct Chunk<'a> {
    pub(super) bytes: &'a [u8],
    /// Where it is in the file.
    pub(super) member_position: u64,
    /// Archive bytes consumed so far.
    pub(super) archive_position: u64,
}

/// Takes the chunks of a file, and returns whether it wants more.
pub(super) type ChunkConsumer<'a> = dyn FnMut(Chunk<'_>) -> bool + 'a;

/// What was read of a file.
pub(super) struct BufferedMember {
    pub(super) data: MemberData,
    /// In bytes.
    pub(super) length: u64,
    pub(super) decision: RetainDecision,
    /// Bytes taken from the budget, to be given back if the file is discarded.
    pub(super) charged_bytes: u64,
}

impl Archive {
    /// Buffers a file of at most `size` bytes, stopping if it is not worth keeping. `read` supplies
    /// the chunks and returns a description of any damage.
    pub(super) fn buffer_member(
        &mut self,
        name: &Path,
        size: u64,
        read: impl FnOnce(&mut ChunkConsumer<'_>) -> Option<String>,
    ) -> Result<BufferedMember, UnreadReason> {
        /// Bytes to read before first classifying the file.
        const FIRST_CLASSIFY_BYTES: usize = 64 << 10;
        /// The maximum size of a first batch. A file still undecided beyond this is kept.
        const MAX_CLASSIFY_BYTES: usize = 32 << 20;
        let to_reason = |error: std::io::Error| UnreadReason::other(error.to_string());
        let mut buffer =
            MemberBuffer::new(size.min(MAX_SEGMENT_SIZE as u64) as usize).map_err(to_reason)?;
        let mut decision = RetainDecision::Undecided;
        let mut next_check = FIRST_CLASSIFY_BYTES;
        let mut charged_bytes = 0u64;
        let mut pooled = None;

        let mut add_chunk = |chunk: Chunk<'_>| {
            self.grow_budgets_capped(chunk.archive_position);
            let cost = MemberBuffer::cost_of(chunk.bytes) as u64;
            if !self.budget.try_take(cost) {
                return Err(UnreadReason::OverLimit);
            }
            charged_bytes = charged_bytes.saturating_add(cost);

            if chunk.member_position == 0 && self.is_metadata_segment(name, size, chunk.bytes) {
                pooled = Some(PooledSegment::new(&self.pool, size, self.batch_framer));
                decision = RetainDecision::Retain;
                buffer.is_retained = true;
            }
            if self.try_pool(&chunk, &mut pooled, &mut buffer).map_err(to_reason)? {
                return Ok(true);
            }

            let position = usize::try_from(chunk.member_position).unwrap_or(usize::MAX);
            buffer.push(position, chunk.bytes).map_err(to_reason)?;
            if buffer.length() >= next_check && decision == RetainDecision::Undecided {
                decision = if next_check > MAX_CLASSIFY_BYTES {
                    RetainDecision::Retain
                } else {
                    (self.keep_member_policy)(name, buffer.head().map_err(to_reason)?)
                };
                buffer.is_retained = decision == RetainDecision::Retain;
                next_check = next_check.saturating_mul(2);
            }
            Ok(matches!(decision, RetainDecision::Retain | RetainDecision::Undecided))
        };
        let mut wants_more = Ok(true);
        let damage = read(&mut |chunk| {
            wants_more = add_chunk(chunk);
            wants_more == Ok(true)
        });
        wants_more?;
        if let Some(segment) = pooled {
            let length = segment.length() as u64;
            let data = finish_segment(segment, damage);
            return Ok(BufferedMember { data, length, decision, charged_bytes });
        }

        // Keep other small files, since they may still be needed.
        if decision == RetainDecision::Undecided
            && (self.keep_member_policy)(name, buffer.head().map_err(to_reason)?)
                == RetainDecision::TopicData
        {
            decision = RetainDecision::TopicData;
        }

        let length = buffer.length() as u64;
        let data = match buffer.to_zero_tailed() {
            Some(file) if damage.is_none() && self.recharge(&mut charged_bytes, &file.content) => {
                MemberData::ZeroTailed(file)
            }
            _ => {
                let bytes = buffer.into_bytes().map_err(to_reason)?;
                let range = 0..bytes.len();
                let buffer = self.share_if_snapshot(name, bytes);
                MemberData::Plain { buffer, range, damage: damage.map(Into::into) }
            }
        };
        Ok(BufferedMember { data, length, decision, charged_bytes })
    }

    /// Whether a file with this first chunk belongs into the pool.
    pub(super) fn is_metadata_segment(&self, name: &Path, size: u64, head: &[u8]) -> bool {
        is_named_like_segment(name)
            && size <= MAX_SEGMENT_SIZE as u64
            && head.len() as u64 == size.min(CHUNK_SIZE as u64)
            && (self.batch_framer)(head).is_some()
            && (self.keep_member_policy)(name, head) == RetainDecision::Retain
    }

    /// Adds a chunk to the `pooled` segment, if there is one.
    ///
    /// Holes and pages of zeros take no memory in `buffer`, so the segment moves there if it is
    /// mostly those. What it had so far stays in the pool too, which costs less than the zeros.
    fn try_pool(
        &self,
        chunk: &Chunk<'_>,
        pooled: &mut Option<PooledSegment>,
        buffer: &mut MemberBuffer,
    ) -> std::io::Result<bool> {
        static ZERO_PAGE: [u8; 4 << 10] = [0; 4 << 10];
        let Some(segment) = pooled else { return Ok(false) };
        let cost = MemberBuffer::cost_of(chunk.bytes) as u64;
        let is_zeros = cost == 0 && chunk.bytes.len() >= ZERO_PAGE.len();
        let hole_before = |segment: &PooledSegment| {
            (chunk.member_position as usize).saturating_sub(segment.length())
        };
        if (is_zeros || hole_before(segment) > 0) && !segment.is_past_middle() {
            segment.release_unused_memory();
            buffer.push(0, &segment.bytes())?;
            *pooled = None;
            return Ok(false);
        }
        while let count @ 1.. = hole_before(segment) {
            segment.push(ZERO_PAGE.get(..count).unwrap_or(&ZERO_PAGE))?;
        }

        // A long stream earns no more budget, so it pays only for the memory that it takes.
        if segment.push(chunk.bytes)? && chunk.archive_position > MAX_COUNTED_STREAM_BYTES {
            self.budget.add(cost);
        }
        Ok(true)
    }

    /// Nodes that take a snapshot at the same offset may write the same bytes.
    pub(super) fn share_if_snapshot(&self, name: &Path, bytes: Bytes) -> Arc<Bytes> {
        if is_named_like_snapshot(name) {
            return self.pool.share_file(name, bytes);
        }
        Arc::new(bytes)
    }

    /// Pays for `content` in place of the bytes that were charged, if the budget allows it.
    fn recharge(&self, charged_bytes: &mut u64, content: &[u8]) -> bool {
        let is_paid = self.budget.try_take(content.len() as u64);
        if is_paid {
            self.budget.add(std::mem::replace(charged_bytes, content.len() as u64));
        }
        is_paid
    }
}

pub(super) fn is_named_like_snapshot(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "checkpoint")
}

/// Also true for one that Kafka is about to delete.
pub(super) fn is_named_like_segment(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.to_string_lossy().contains(".log"))
        && !is_apple_double(path)
}

fn finish_segment(segment: PooledSegment, damage: Option<String>) -> MemberData {
    let Some(damage) = damage else { return MemberData::Pooled(segment) };
    segment.release_unused_memory();
    let buffer = Arc::new(segment.bytes());
    MemberData::Plain { buffer, range: 0..segment.length(), damage: Some(damage.into()) }
}
