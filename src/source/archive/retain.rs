//! Decides which streamed files to keep in memory: anything relevant to metadata, and no topic
//! data.

use super::{Archive, MemberData, UnreadReason};
use crate::source::growing::GrowingBuffer;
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
    pub(super) bytes: Bytes,
    pub(super) decision: RetainDecision,
    /// Bytes taken from the budget, to be given back if the file is discarded.
    pub(super) charged_bytes: u64,
    damage: Option<Arc<str>>,
}

impl BufferedMember {
    /// Converts the bytes read to member data, regardless of the policy.
    pub(super) fn into_data(self) -> MemberData {
        let range = 0..self.bytes.len();
        MemberData::Plain { buffer: Arc::new(self.bytes), range, damage: self.damage }
    }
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
        /// Smaller files are copied to the heap instead of keeping their own mapping.
        const MAX_HEAP_COPY_BYTES: usize = 16 << 10;
        let max_size = size.min(MAX_SEGMENT_SIZE as u64) as usize;
        let buffer = GrowingBuffer::new(max_size, max_size)
            .map_err(|_| UnreadReason::other("it does not fit in memory"))?;
        let mut decision = RetainDecision::Undecided;
        let mut next_check = FIRST_CLASSIFY_BYTES;
        let mut rejection = None;
        let mut charged_bytes = 0u64;
        let damage = read(&mut |chunk| {
            self.grow_budgets_capped(chunk.archive_position);
            // The mapping is zero-filled, and untouched pages use no memory.
            let is_blank = chunk.bytes.iter().all(|b| *b == 0);
            let cost = if is_blank { 0 } else { chunk.bytes.len() as u64 };
            if !self.budget.try_take(cost) {
                rejection = Some(UnreadReason::OverLimit);
                return false;
            }
            charged_bytes = charged_bytes.saturating_add(cost);
            let hole = usize::try_from(chunk.member_position)
                .unwrap_or(usize::MAX)
                .saturating_sub(buffer.bytes().len());
            let length = hole.saturating_add(chunk.bytes.len());
            let added = buffer.append(length, |spare| {
                if !is_blank && let Some(spare) = spare.get_mut(hole..length) {
                    spare.copy_from_slice(chunk.bytes);
                }
                Ok(spare.len())
            });
            if added.ok() != Some(length) {
                rejection = Some(UnreadReason::other("it is too large to be a log file"));
                return false;
            }
            if buffer.bytes().len() >= next_check && decision == RetainDecision::Undecided {
                decision = if next_check > MAX_CLASSIFY_BYTES {
                    RetainDecision::Retain
                } else {
                    (self.keep_member_policy)(name, buffer.bytes())
                };
                next_check = next_check.saturating_mul(2);
            }
            matches!(decision, RetainDecision::Retain | RetainDecision::Undecided)
        });
        if let Some(reason) = rejection {
            return Err(reason);
        }
        let content = buffer.bytes();
        // Keep other small files, since they may still be needed.
        if decision == RetainDecision::Undecided
            && (self.keep_member_policy)(name, content) == RetainDecision::TopicData
        {
            decision = RetainDecision::TopicData;
        }
        let bytes = if content.len() <= MAX_HEAP_COPY_BYTES {
            Bytes::Owned(content.into())
        } else {
            Bytes::Growing(buffer)
        };
        Ok(BufferedMember { bytes, decision, charged_bytes, damage: damage.map(Into::into) })
    }
}
