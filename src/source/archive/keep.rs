//! Decides which streamed files to keep in memory: anything relevant to metadata, and no topic data.

use super::{Archive, Data, too_much};
use crate::source::Bytes;
use crate::source::growing::Growing;
use std::path::Path;
use std::sync::Arc;

/// Whether a streamed file is worth keeping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Worth {
    Kept,
    /// Discard: it is topic data, so its directory is a data partition.
    TopicData,
    /// Discard: it is unrelated.
    Nothing,
    /// More bytes are needed to decide.
    Unclear,
}

/// Why the data of a topic cannot be read.
pub(crate) const TOPIC_DATA: &str = "it holds a topic's data";

/// A part of a file.
pub(super) struct Piece<'a> {
    pub(super) bytes: &'a [u8],
    /// Where it is in the file.
    pub(super) at: u64,
    /// Archive bytes consumed so far.
    pub(super) read: u64,
}

/// Takes the pieces of a file, and returns whether it wants more.
pub(super) type Taker<'a> = dyn FnMut(Piece<'_>) -> bool + 'a;

/// What was read of a file.
pub(super) struct Kept {
    pub(super) bytes: Bytes,
    pub(super) worth: Worth,
    /// Bytes taken from the budget, to be given back if the file is discarded.
    pub(super) charged: u64,
    fault: Option<Arc<str>>,
}

impl Kept {
    /// Converts the bytes read to member data, regardless of `worth`.
    pub(super) fn into_data(self) -> Data {
        let all = 0..self.bytes.len();
        Data::Plain(Arc::new(self.bytes), all, self.fault)
    }
}

impl Archive {
    /// Buffers a file of at most `size` bytes, stopping if it is not worth keeping. `read` supplies the pieces and
    /// returns a description of any damage.
    pub(super) fn keep(
        &mut self,
        name: &Path,
        size: u64,
        read: impl FnOnce(&mut Taker<'_>) -> Option<String>,
    ) -> Result<Kept, Arc<str>> {
        /// Bytes to read before first classifying the file.
        const FIRST: usize = 64 << 10;
        /// The maximum size of a first batch. A file still unclear beyond this is kept.
        const LAST: usize = 32 << 20;
        /// Smaller files are copied to the heap instead of keeping their own mapping.
        const SMALL: usize = 16 << 10;
        let most = usize::try_from(size.min(crate::source::Source::GROWN_AT_MOST)).unwrap_or(usize::MAX);
        let growing = Growing::new(most, most).map_err(|_| "it does not fit into memory")?;
        let (mut worth, mut ask_at) = (Worth::Unclear, FIRST);
        let (mut refused, mut charged) = (None, 0u64);
        let fault = read(&mut |piece| {
            self.allow(piece.read);
            // The mapping is zero-filled, and untouched pages use no memory.
            let is_blank = piece.bytes.iter().all(|b| *b == 0);
            let cost = if is_blank { 0 } else { piece.bytes.len() as u64 };
            if !self.budget.take(cost) {
                refused = Some(too_much());
                return false;
            }
            charged = charged.saturating_add(cost);
            let hole = usize::try_from(piece.at).unwrap_or(usize::MAX).saturating_sub(growing.bytes().len());
            let length = hole.saturating_add(piece.bytes.len());
            let added = growing.add(length, |room| {
                if !is_blank && let Some(room) = room.get_mut(hole..length) {
                    room.copy_from_slice(piece.bytes);
                }
                Ok(room.len())
            });
            if added.ok() != Some(length) {
                refused = Some("it is too large to be a log file");
                return false;
            }
            if growing.bytes().len() >= ask_at && worth == Worth::Unclear {
                worth = if ask_at > LAST { Worth::Kept } else { (self.worth)(name, growing.bytes()) };
                ask_at = ask_at.saturating_mul(2);
            }
            matches!(worth, Worth::Kept | Worth::Unclear)
        });
        if let Some(why) = refused {
            return Err(why.into());
        }
        let there = growing.bytes();
        // Keep other small files, since they may still be needed.
        if worth == Worth::Unclear && (self.worth)(name, there) == Worth::TopicData {
            worth = Worth::TopicData;
        }
        let bytes = if there.len() <= SMALL { Bytes::Owned(there.into()) } else { Bytes::Growing(growing) };
        Ok(Kept { bytes, worth, charged, fault: fault.map(Into::into) })
    }
}
