//! The content of members, of which some are expanded only when they are asked for.

use super::{Archive, Data, too_much, zip};
use crate::source::{Bytes, MemoryBudget};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// What a member has, and what is wrong with it; or why there is nothing.
type Content<B = Bytes> = Result<(B, Option<Arc<str>>), Arc<str>>;

/// A member as it is in a zip, or as an old snapshot is kept of a stream.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) held: Arc<Bytes>,
    pub(super) place: zip::Packed,
    /// Bytes that it expands to.
    pub(super) size: u64,
    /// The last of them, where they are known: a snapshot that is skipped is asked for no more.
    pub(super) end: Box<[u8]>,
    pub(super) expanded: OnceLock<Content<Arc<Bytes>>>,
}

impl Packed {
    pub(super) fn new(held: Arc<Bytes>, place: zip::Packed, size: u64) -> Self {
        Self { held, place, size, end: [].into(), expanded: OnceLock::new() }
    }

    /// Packs bytes that will hardly be asked for.
    pub(super) fn of(plain: &[u8]) -> Self {
        /// Where the footer of a snapshot is looked for.
        const END: usize = 256;
        let (packed, place) = zip::Packed::of(plain);
        let end = plain.get(plain.len().saturating_sub(END)..).unwrap_or_default();
        let held = Arc::new(Bytes::Owned(packed.into()));
        Self { end: end.into(), ..Self::new(held, place, plain.len() as u64) }
    }

    /// Whether the content is in the archive as it is.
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
    /// The bytes of a member, and what is wrong with them. `limit`: whether as many at its beginning
    /// will do.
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
