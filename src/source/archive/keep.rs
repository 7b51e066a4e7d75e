//! What is kept of files that are read once: all that metadata can be read from, and nothing of a topic's data.

use super::{Archive, Data, too_much};
use crate::source::Bytes;
use crate::source::growing::Growing;
use std::path::Path;
use std::sync::Arc;

/// What a file is worth to whoever asks for metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Worth {
    Kept,
    /// Nothing: it holds a topic's data, and its directory is that of a partition.
    TopicData,
    /// Nothing: it is something else.
    Nothing,
    /// More of it has to be seen.
    Unclear,
}

/// Why the data of a topic cannot be read.
pub(crate) const TOPIC_DATA: &str = "it holds a topic's data";

/// A part of a file.
pub(super) struct Piece<'a> {
    pub(super) bytes: &'a [u8],
    /// Where it is in the file.
    pub(super) at: u64,
    /// How much of the archive was read for it.
    pub(super) read: u64,
}

/// Takes the pieces of a file, and returns whether it wants more.
pub(super) type Taker<'a> = dyn FnMut(Piece<'_>) -> bool + 'a;

/// What was read of a file.
pub(super) struct Kept {
    pub(super) bytes: Bytes,
    pub(super) worth: Worth,
    fault: Option<Arc<str>>,
}

impl Kept {
    /// What there is of it, whatever it is worth.
    pub(super) fn into_data(self) -> Data {
        let all = 0..self.bytes.len();
        Data::Plain(Arc::new(self.bytes), all, self.fault)
    }
}

impl Archive {
    /// Keeps a file of at most `size` bytes as far as it is worth it. `read` hands it over, and shows what is wrong
    /// with it.
    pub(super) fn keep(
        &mut self,
        name: &Path,
        size: u64,
        read: impl FnOnce(&mut Taker<'_>) -> Option<String>,
    ) -> Result<Kept, Arc<str>> {
        /// What is read before it is asked what a file is worth.
        const FIRST: usize = 64 << 10;
        /// A first batch is never longer than this, so that nothing is unclear any more.
        const LAST: usize = 32 << 20;
        /// Smaller files get no pages of their own.
        const SMALL: usize = 16 << 10;
        let most = usize::try_from(size.min(crate::source::Source::GROWN_AT_MOST)).unwrap_or(usize::MAX);
        let growing = Growing::new(most, most).map_err(|_| "it does not fit into memory")?;
        let (mut worth, mut ask_at) = (Worth::Unclear, FIRST);
        let mut refused = None;
        let fault = read(&mut |piece| {
            self.allow(piece.read);
            // Zeros are there already, and take no memory until somebody writes them.
            let is_blank = piece.bytes.iter().all(|b| *b == 0);
            if !is_blank && !self.budget.take(piece.bytes.len() as u64) {
                refused = Some(too_much());
                return false;
            }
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
        // A small file that is something else may still be asked for.
        if worth == Worth::Unclear && (self.worth)(name, there) == Worth::TopicData {
            worth = Worth::TopicData;
        }
        let bytes = if there.len() <= SMALL { Bytes::Owned(there.into()) } else { Bytes::Growing(growing) };
        Ok(Kept { bytes, worth, fault: fault.map(Into::into) })
    }
}
