//! Access to member contents, decompressing on demand.

use super::retain::{is_named_like_segment, is_named_like_snapshot};
use super::{Archive, Excerpt, MemberData, Pool, PooledSegment, UnreadReason, zip};
use crate::source::{Bytes, MAX_SEGMENT_SIZE};
use rayon::prelude::*;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

/// A member's bytes and any damage, or why it is unreadable.
type MemberContent<B = Bytes> = Result<(B, Option<Arc<str>>), UnreadReason>;

/// A zip member, or an old snapshot from a stream that was compressed to save memory.
#[derive(Debug)]
pub(super) struct DeferredMember {
    stored_bytes: Arc<Bytes>,
    pub(super) data_location: zip::DataLocation,
    /// The last decompressed bytes, if known, so that checking an unused snapshot's footer needs no
    /// decompression.
    tail: Box<[u8]>,
    decompressed: OnceLock<MemberContent<Inflated>>,
}

#[derive(Debug)]
enum Inflated {
    File(Arc<Bytes>),
    Segment(PooledSegment),
}

impl DeferredMember {
    pub(super) fn new(stored_bytes: Arc<Bytes>, data_location: zip::DataLocation) -> Self {
        Self { stored_bytes, data_location, tail: [].into(), decompressed: OnceLock::new() }
    }

    /// Compresses bytes that are unlikely to be needed.
    pub(super) fn compress(name: &Path, plain: &[u8], pool: &Pool) -> Self {
        /// Trailing bytes to keep for the snapshot footer check.
        const TAIL_BYTES: usize = 256;
        let (deflated, raw) = zip::DataLocation::deflate(plain);
        let tail = plain.get(plain.len().saturating_sub(TAIL_BYTES)..).unwrap_or_default();
        let container = pool.share_file(name, Bytes::Owned(deflated.into()));
        Self { tail: tail.into(), ..Self::new(container, raw) }
    }

    /// Its bytes as they are in the zip.
    pub(super) fn stored(&self) -> &[u8] {
        self.stored_bytes.get(self.data_location.range.clone()).unwrap_or_default()
    }

    /// Inflates it once. It has this path and size in `archive`.
    fn inflate(&self, path: &Path, size: u64, archive: &Archive) -> &MemberContent<Inflated> {
        self.decompressed.get_or_init(|| {
            if !archive.budget.try_take(size) {
                return Err(UnreadReason::OverLimit);
            }
            if let Some(segment) = self.inflate_into_pool(path, size, archive) {
                return Ok((Inflated::Segment(segment), None));
            }

            let (bytes, damage) = self.data_location.decompress(&self.stored_bytes, size, size);
            archive.budget.add(size.saturating_sub(bytes.len() as u64));
            let bytes = archive.share_if_snapshot(path, Bytes::Owned(bytes.into()));
            Ok((Inflated::File(bytes), damage.map(Into::into)))
        })
    }

    /// `None` unless it is a segment of the metadata, and the zip is not damaged there.
    fn inflate_into_pool(
        &self,
        path: &Path,
        size: u64,
        archive: &Archive,
    ) -> Option<PooledSegment> {
        if !is_named_like_segment(path) || size > MAX_SEGMENT_SIZE as u64 {
            return None;
        }

        let mut segment = PooledSegment::new(&archive.pool, size, archive.batch_framer);
        let is_intact = self.data_location.stream(&self.stored_bytes, size, &mut |chunk| {
            (segment.length() > 0 || archive.is_metadata_segment(path, size, chunk))
                && segment.push(chunk).is_ok()
        });
        if !is_intact {
            segment.release_unused_memory();
        }
        is_intact.then_some(segment)
    }

    fn decompress_all(&self, path: &Path, size: u64, archive: &Archive) -> MemberContent {
        let inflated = self.inflate(path, size, archive);
        let (inflated, damage) = inflated.as_ref().map_err(UnreadReason::clone)?;
        let bytes = match inflated {
            Inflated::File(bytes) => Bytes::Slice(Arc::clone(bytes), 0..bytes.len()),
            Inflated::Segment(segment) => segment.bytes(),
        };
        Ok((bytes, damage.clone()))
    }
}

impl MemberData {
    pub(super) fn has_apple_double_magic(&self) -> bool {
        const MAGIC: [u8; 4] = [0x00, 0x05, 0x16, 0x07];
        match self {
            Self::Plain { buffer, range, .. } => {
                buffer.get(range.clone()).is_some_and(|bytes| bytes.starts_with(&MAGIC))
            }
            Self::Deferred(it) => it.data_location.head(&it.stored_bytes, MAGIC.len()) == MAGIC,
            _ => false,
        }
    }
}

impl Archive {
    /// About how much memory it takes outside the pool, in bytes.
    pub(super) fn unshared_bytes(&self) -> u64 {
        /// Its name and its place in the index.
        const BYTES_PER_MEMBER: u64 = 400;
        let content = self.members.iter().map(|(name, member)| match &member.data {
            MemberData::Plain { buffer, .. }
                if !matches!(**buffer, Bytes::Mapped(_)) && !is_named_like_snapshot(name) =>
            {
                member.size
            }
            MemberData::ZeroTailed(file) => file.content.len() as u64,
            MemberData::Excerpt(it) => it.kept_bytes().saturating_add(it.outline.len() as u64),
            _ => 0,
        });
        let index = BYTES_PER_MEMBER.saturating_mul(self.members.len() as u64);
        content.fold(index, u64::saturating_add)
    }

    /// Returns a member's bytes and any damage. With `prefix_len`, only that many leading bytes are
    /// needed.
    pub(crate) fn read_member(
        &self,
        path: &Path,
        prefix_len: Option<u64>,
    ) -> io::Result<(Bytes, Option<Arc<str>>)> {
        let member = self.member(path).ok_or(io::ErrorKind::NotFound)?;
        let content = match &member.data {
            MemberData::Plain { buffer, range, damage } => {
                Ok((Bytes::Slice(Arc::clone(buffer), range.clone()), damage.clone()))
            }
            MemberData::ZeroTailed(file) => Ok((file.expand()?, None)),
            MemberData::Deferred(deferred) if !deferred.data_location.is_deflated => {
                let bytes = Bytes::Slice(
                    Arc::clone(&deferred.stored_bytes),
                    deferred.data_location.range.clone(),
                );
                let damage = match prefix_len {
                    None => deferred.data_location.describe_crc_mismatch(&bytes).map(Into::into),
                    Some(_) => None,
                };
                Ok((bytes, damage))
            }
            MemberData::Deferred(deferred) => match prefix_len.filter(|limit| *limit < member.size)
            {
                Some(_) if deferred.decompressed.get().is_some_and(Result::is_ok) => {
                    deferred.decompress_all(path, member.size, self).map(|(all, _)| (all, None))
                }
                Some(limit) if !self.member_probe_budget.try_take(limit) => {
                    Err(UnreadReason::OverLimit)
                }
                Some(limit) => {
                    let (bytes, _) = deferred.data_location.decompress(
                        &deferred.stored_bytes,
                        member.size,
                        limit,
                    );
                    Ok((Bytes::Owned(bytes.into()), None))
                }
                None if path.extension().is_some_and(|it| it == "index" || it == "timeindex") => {
                    self.inflate_index(deferred, member.size)
                }
                None => deferred.decompress_all(path, member.size, self),
            },
            MemberData::Excerpt(_) => Err(UnreadReason::TopicData),
            MemberData::Pooled(segment) => Ok((segment.bytes(), None)),
            MemberData::Discarded(_) => {
                Err(UnreadReason::other("it is ignored inside an archive; unpack it"))
            }
            MemberData::Unreadable(reason) => Err(reason.clone()),
            MemberData::Link { reason, .. } => Err(UnreadReason::Other(Arc::clone(reason))),
        };
        content.map_err(io::Error::other)
    }

    /// Inflates the segments of a zip in these directories, before any log keeps the pool from
    /// growing.
    pub(crate) fn inflate_segments_in(&self, dirs: &[PathBuf]) {
        let mut segments = Vec::new();
        for path in dirs.iter().flat_map(|dir| self.list(dir).unwrap_or_default()) {
            if let Some(member) = self.member(&path)
                && let MemberData::Deferred(deferred) = &member.data
                && deferred.data_location.is_deflated
                && deferred.decompressed.get().is_none()
                && path.extension().is_some_and(|extension| extension == "log")
            {
                segments.push((path, member.size, deferred));
            }
        }
        // Which file exceeds the budget must not depend on the threads.
        let total = segments.iter().map(|(_, size, _)| *size).fold(0, u64::saturating_add);
        if total > self.budget.remaining() {
            return;
        }

        // In the order of their offsets, each continues what the pool has.
        segments.sort_by(|(one, ..), (other, ..)| one.file_name().cmp(&other.file_name()));
        segments.into_iter().par_bridge().for_each(|(path, size, deferred)| {
            deferred.inflate(&path, size, self);
        });
    }

    /// A running node preallocates 10 MiB for each active index. If those were kept, a few would
    /// use up the budget.
    fn inflate_index(&self, index: &DeferredMember, size: u64) -> MemberContent {
        if size > self.budget.remaining() || !self.index_budget.try_take(size) {
            return Err(UnreadReason::OverLimit);
        }
        let (bytes, damage) = index.data_location.decompress(&index.stored_bytes, size, size);
        Ok((Bytes::Owned(bytes.into()), damage.map(Into::into)))
    }

    /// `None` unless an excerpt is all that was kept of a member.
    pub(crate) fn excerpt(&self, path: &Path) -> Option<Arc<Excerpt>> {
        match &self.member(path)?.data {
            MemberData::Excerpt(excerpt) => Some(Arc::clone(excerpt)),
            _ => None,
        }
    }

    /// The last bytes of a member.
    pub(crate) fn tail(&self, path: &Path, limit: usize) -> io::Result<Vec<u8>> {
        let last = |bytes: &[u8]| {
            bytes.get(bytes.len().saturating_sub(limit)..).unwrap_or_default().to_vec()
        };
        match self.member(path).map(|member| &member.data) {
            Some(MemberData::Deferred(deferred)) if deferred.tail.len() >= limit => {
                Ok(last(&deferred.tail))
            }
            _ => Ok(last(&self.read_member(path, None)?.0)),
        }
    }
}
