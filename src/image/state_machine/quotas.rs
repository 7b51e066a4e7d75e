//! Client quotas (`ClientQuotasDelta`, `ClientQuotaImage`).

use super::record_map::KeyValuesByOwner;
use crate::image::change::Change;
use crate::record::ClientQuotaRecord;
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The entity that a quota applies to: (type, name) pairs sorted by type. A null name is the type's
/// default.
// There may be 100,000 entities, most with one part. A map would use eleven times the memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QuotaEntity(Arc<[EntityPart]>);

type EntityPart = (Arc<str>, Option<Arc<str>>);

impl QuotaEntity {
    /// Extracts the entity from a record.
    // Kafka: if two parts have the same type, the last one wins (ClientQuotasDelta.replay).
    pub(crate) fn from_record(record: &ClientQuotaRecord<'_>) -> Self {
        let parts = record.entity.iter().map(|part| {
            let name = part.entity_name.map(|name| Arc::from(&*name.to_str()));
            (Arc::from(&*part.entity_type.to_str()), name)
        });
        let parts: BTreeMap<Arc<str>, Option<Arc<str>>> = parts.collect();
        Self(parts.into_iter().collect())
    }

    /// Takes the types and names in any order.
    pub(crate) fn from_parts<'a>(
        parts: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
    ) -> Self {
        let parts = parts.into_iter().map(|(kind, name)| (kind.into(), name.map(Arc::from)));
        Self(BTreeMap::from_iter(parts).into_iter().collect())
    }

    /// Its parts by type, `client-id`, `ip` and `user` in releases so far. A name of `None` is the
    /// default.
    pub fn parts(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        self.0.iter().map(|(kind, name)| (&**kind, name.as_deref()))
    }

    /// The entity without its default parts.
    pub(crate) fn without_defaults(&self) -> Self {
        let named = self.0.iter().filter(|(_, name)| name.is_some());
        Self(named.cloned().collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The name of one part: `None` if the part is absent, `Some(None)` for the default.
    pub(crate) fn part_name(&self, kind: &str) -> Option<Option<&str>> {
        self.parts().find_map(|(part_kind, name)| (part_kind == kind).then_some(name))
    }
}

/// A quota's value and where it comes from.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Quota {
    /// Bytes per second, a request percentage or changes per second, depending on the key.
    pub value: f64,
    /// The ClientQuotaRecord.
    pub record: RecordRef,
}

/// Quotas by entity and key.
pub(crate) type Quotas = KeyValuesByOwner<QuotaEntity, Quota>;

impl Quotas {
    pub(crate) fn set(&mut self, handle: RecordRef, record: &ClientQuotaRecord<'_>) -> Change {
        let entity = QuotaEntity::from_record(record);
        let key = self.intern_key(&record.key.to_str());
        let after = (!record.remove).then_some(Quota { value: record.value, record: handle });
        let before = self.replace(&entity, &key, after);
        if before.is_none() && after.is_none() {
            return Change::None;
        }
        Change::Quota { entity, key, before, after }
    }
}
