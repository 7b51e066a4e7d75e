//! Access to member contents, decompressing on demand.

use super::{Archive, Data, too_much, zip};
use crate::source::{Bytes, MemoryBudget};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// A member's bytes and any damage, or why it is unreadable.
type Content<B = Bytes> = Result<(B, Option<Arc<str>>), Arc<str>>;

/// A zip member, or an old snapshot from a stream that was compressed to save memory.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) held: Arc<Bytes>,
    pub(super) place: zip::Packed,
    /// Decompressed size in bytes.
    pub(super) size: u64,
    /// The last decompressed bytes, if known, so that checking an unused snapshot's footer needs no decompression.
    pub(super) end: Box<[u8]>,
    pub(super) expanded: OnceLock<Content<Arc<Bytes>>>,
}

impl Packed {
    pub(super) fn new(held: Arc<Bytes>, place: zip::Packed, size: u64) -> Self {
        Self { held, place, size, end: [].into(), expanded: OnceLock::new() }
    }

    /// Compresses bytes that are unlikely to be needed.
    pub(super) fn of(plain: &[u8]) -> Self {
        /// Trailing bytes to keep for the snapshot footer check.
        const END: usize = 256;
        let (packed, place) = zip::Packed::of(plain);
        let end = plain.get(plain.len().saturating_sub(END)..).unwrap_or_default();
        let held = Arc::new(Bytes::Owned(packed.into()));
        Self { end: end.into(), ..Self::new(held, place, plain.len() as u64) }
    }

    /// Whether the member is stored uncompressed.
    pub(super) fn is_stored(&self) -> bool {
        self.place.is_stored()
    }

    fn whole(&self, budget: &MemoryBudget) -> Content {
        let expanded = self.expanded.get_or_init(|| {
            if !budget.take(self.size) {
                return Err(too_much().into());
            }
            let (bytes, fault) = self.place.expand(&self.held, self.size, self.size);
            budget.give(self.size.saturating_sub(bytes.len() as u64));
            Ok((Arc::new(Bytes::Owned(bytes.into())), fault.map(Into::into)))
        });
        let (bytes, fault) = expanded.as_ref().map_err(Arc::clone)?;
        let all = 0..bytes.len();
        Ok((Bytes::Part(Arc::clone(bytes), all), fault.clone()))
    }
}

impl Archive {
    /// Returns a member's bytes and any damage. With `limit`, only that many leading bytes are needed.
    pub(in crate::source) fn bytes(&self, path: &Path, limit: Option<u64>) -> io::Result<(Bytes, Option<Arc<str>>)> {
        let missing = || io::Error::from(io::ErrorKind::NotFound);
        let member = self.member(path).ok_or_else(missing)?;
        let content = match &member.data {
            Data::Plain(bytes, range, fault) => Ok((Bytes::Part(Arc::clone(bytes), range.clone()), fault.clone())),
            Data::Packed(packed) if packed.is_stored() => {
                let bytes = Bytes::Part(Arc::clone(&packed.held), packed.place.range.clone());
                let fault = match limit {
                    None => packed.place.check(&bytes).map(Into::into),
                    Some(_) => None,
                };
                Ok((bytes, fault))
            }
            Data::Packed(packed) => match limit.filter(|limit| *limit < member.size) {
                Some(limit) if !self.looks.take(limit) => Err(too_much().into()),
                Some(limit) => {
                    let (bytes, _) = packed.place.expand(&packed.held, member.size, limit);
                    Ok((Bytes::Owned(bytes.into()), None))
                }
                None => packed.whole(&self.budget),
            },
            Data::Refused(why) => Err(Arc::clone(why)),
        };
        content.map_err(|why| io::Error::other(why.to_string()))
    }

    /// The last bytes of a member.
    pub(in crate::source) fn tail(&self, path: &Path, limit: usize) -> io::Result<Vec<u8>> {
        let last = |bytes: &[u8]| bytes.get(bytes.len().saturating_sub(limit)..).unwrap_or_default().to_vec();
        match self.member(path).map(|member| &member.data) {
            Some(Data::Packed(packed)) if packed.end.len() >= limit => Ok(last(&packed.end)),
            _ => Ok(last(&self.bytes(path, None)?.0)),
        }
    }
}
