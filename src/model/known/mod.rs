//! A view of a state that answers [`NotKnown`] where the files cannot tell.
//!
//! Before the oldest snapshot, an image lacks its unknown objects, and has values from the future
//! in its unknown fields. Nothing here hands out the image, so code that has only this view cannot
//! mistake either for a fact. If the whole state is known, each answer costs one extra branch.

mod configs;
mod nodes;
mod state;
mod topics;

pub(crate) use state::KnownState;
pub(crate) use topics::{KnownPartition, KnownTopic};

use crate::image::rewind::Key;
use crate::image::{Image, Needs, QuotaEntity, Unknowns};
use crate::model::access::{Credential, User};
use crate::model::{Id, Kind};
use crate::record::{MetadataRecord, UserScramCredentialRecord};

/// The answer depends on a value that a later record has overwritten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NotKnown;

/// An answer, if the files have it. This is not an `Option`, because `None` reads as "absent".
pub(crate) type Known<T> = Result<T, NotKnown>;

/// Whether any answer is yes. One yes is enough, even if other answers are unknown.
pub(crate) fn is_any_true(answers: impl IntoIterator<Item = Known<bool>>) -> Known<bool> {
    let mut result = Ok(false);
    for answer in answers {
        match answer {
            Ok(true) => return Ok(true),
            Ok(false) => {}
            Err(NotKnown) => result = Err(NotKnown),
        }
    }
    result
}

/// What is known of an image. [`KnownState`] adds the answers that need a cache.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KnownImage<'a> {
    image: &'a Image,
}

impl<'a> KnownImage<'a> {
    pub(crate) fn new(image: &'a Image) -> Self {
        Self { image }
    }

    pub(crate) fn stand_ins(self) -> &'a crate::image::StandIns {
        self.image.stand_ins()
    }

    #[inline]
    fn unknown_if(self, is_unknown: impl FnOnce(&'a Unknowns) -> bool) -> Known<()> {
        if self.image.unknowns().is_some_and(is_unknown) { Err(NotKnown) } else { Ok(()) }
    }

    #[inline]
    fn require_object(self, key: impl FnOnce() -> Key) -> Known<()> {
        self.unknown_if(|unknowns| unknowns.objects().contains_key(&key()))
    }

    /// Fails if any object of a kind may be missing. It visits all unknown objects.
    fn require_all(self, kind: Kind) -> Known<()> {
        self.unknown_if(|unknowns| unknowns.ids(kind).next().is_some())
    }

    /// Whether an object exists that is not in the image. One that is removed later does.
    fn exists_unseen(self, key: &Key) -> Known<bool> {
        match self.image.unknowns().and_then(|unknowns| unknowns.objects().get(key)) {
            None => Ok(false),
            Some(object) if object.exists => Ok(true),
            Some(_) => Err(NotKnown),
        }
    }

    /// Fails unless a whole part of the state is known.
    pub(crate) fn require(self, needs: Needs) -> Known<()> {
        self.unknown_if(|_| !needs.are_met_by(self.image))
    }

    /// Fails if an unknown ACL or token may name a principal that nothing else does.
    pub(crate) fn require_users(self) -> Known<()> {
        self.unknown_if(|unknowns| unknowns.may_hide(Kind::User))
    }

    /// Fails if a user may have had more credentials or tokens.
    pub(crate) fn require_logins(self, user: &User) -> Known<()> {
        self.unknown_if(|unknowns| !user.unknown_mechanisms.is_empty() || unknowns.has_any_token())
    }

    /// Whether nothing but its ID is known of an object.
    pub(crate) fn has_only_id_of(self, id: &Id) -> bool {
        self.image.unknowns().is_some_and(|unknowns| unknowns.object(id).is_some())
    }

    /// Whether it is from a bundle without secrets.
    pub(crate) fn is_masked(self) -> bool {
        self.image.log().is_masked()
    }

    /// The quota that an entity itself sets.
    pub(crate) fn quota(self, entity: &QuotaEntity, key: &str) -> Known<Option<f64>> {
        self.require_object(|| Key::Quota(entity.clone(), key.into()))?;
        let quota = self.image.quotas().get(entity).and_then(|quotas| quotas.get(key));
        Ok(quota.map(|quota| quota.value))
    }

    pub(crate) fn has_credential(self, credential: &Credential) -> Known<bool> {
        let (mechanism, user) = credential;
        Ok(self.image.scram().contains_key(credential)
            || self.exists_unseen(&Key::Scram(*mechanism, user.clone()))?)
    }

    pub(crate) fn credential(
        self,
        credential: &Credential,
    ) -> Known<Option<UserScramCredentialRecord<'a>>> {
        let (mechanism, user) = credential;
        self.require_object(|| Key::Scram(*mechanism, user.clone()))?;

        let handle = self.image.scram().get(credential);
        match handle.and_then(|handle| self.image.records().read(*handle)) {
            Some(MetadataRecord::UserScramCredential(record)) => Ok(Some(record)),
            _ => Ok(None),
        }
    }

    /// All SCRAM credentials.
    pub(crate) fn credentials(self) -> Known<impl Iterator<Item = &'a Credential>> {
        self.require_all(Kind::Scram)?;
        Ok(self.image.scram().keys())
    }
}
