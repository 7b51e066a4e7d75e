//! Confirms that the offset index of a partition's newest segment ends at the start of a batch.
//!
//! The index can come before or after its segment, and an excerpt cannot keep the start of every
//! batch. So one segment at a time keeps them, until the stream has left its directory.

use super::{Archive, Excerpt, MemberData};
use std::path::{Path, PathBuf};
use std::sync::Arc;

// Kafka: OffsetIndex. An entry has a relative offset and a position, of four bytes each.
const ENTRY_BYTES: u64 = 8;
const POSITION_BYTES: usize = 4;
/// More batches than fit between two entries, at the default `index.interval.bytes`.
const STARTS_WITHOUT_INDEX: usize = 100;

/// The name of the segment that still has the starts of its batches.
#[derive(Default)]
pub(super) struct PendingSegment(Option<PathBuf>);

impl PendingSegment {
    /// Takes note of a segment that was just added to the archive.
    pub(super) fn add(&mut self, name: &Path, archive: &mut Archive) {
        // Their names sort by offset.
        let is_newer = |pending: &PathBuf| pending.parent() == name.parent() && pending > name;
        if self.0.as_ref().is_some_and(is_newer) {
            if let Some(older) = archive.excerpt_mut(name) {
                older.keep_last_starts(0);
            }
        } else if let Some(done) = self.0.replace(name.to_owned()) {
            archive.confirm_indexed_batch(&done);
        }
    }

    pub(super) fn finish(self, archive: &mut Archive) {
        if let Some(name) = self.0 {
            archive.confirm_indexed_batch(&name);
        }
    }
}

impl Archive {
    fn confirm_indexed_batch(&mut self, segment: &Path) {
        let position = self.last_indexed_position(&segment.with_extension("index"));
        let Some(excerpt) = self.excerpt_mut(segment) else { return };
        match position {
            Some(position) => excerpt.keep_only_start(position),
            // The index may come later, in a tar that is not packed by directory.
            None => excerpt.keep_last_starts(STARTS_WITHOUT_INDEX),
        }
    }

    fn excerpt_mut(&mut self, name: &Path) -> Option<&mut Excerpt> {
        let MemberData::Excerpt(excerpt) = &mut self.members.get_mut(name)?.data else {
            return None;
        };
        Arc::get_mut(excerpt)
    }

    fn last_indexed_position(&self, index: &Path) -> Option<u32> {
        let member = self.members.get(index)?;
        let end = (member.size / ENTRY_BYTES).checked_mul(ENTRY_BYTES)?;
        let start = end.checked_sub(POSITION_BYTES as u64)?;

        let read = |bytes: &[u8]| bytes.get(usize::try_from(start).ok()?..)?.first_chunk().copied();
        let position = match &member.data {
            MemberData::Plain { buffer, range, .. } => read(buffer.get(range.clone())?),
            MemberData::Excerpt(it) => it.read_at(start, POSITION_BYTES).ok()?.try_into().ok(),
            _ => None,
        };
        position.map(u32::from_be_bytes)
    }
}
