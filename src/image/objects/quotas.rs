//! Client quotas (`ClientQuotasDelta`, `ClientQuotaImage`).

use crate::image::change::Change;
use crate::record::ClientQuotaRecord;
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The entity that a quota applies to: (type, name) pairs sorted by type. A null name is the type's default.
// There may be 100,000 entities, most with one part. A map would use eleven times the memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Entity(Box<[EntityPart]>);

type EntityPart = (Arc<str>, Option<Arc<str>>);

impl Entity {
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

    /// Its parts by type, `client-id`, `ip` and `user` in releases so far.
    pub(crate) fn parts(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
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
    pub(crate) fn part(&self, kind: &str) -> Option<Option<&str>> {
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

/// The quotas of one entity by key.
pub(crate) type EntityQuotas = BTreeMap<Arc<str>, Quota>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Quotas {
    by_entity: BTreeMap<Entity, Arc<EntityQuotas>>,
}

impl Quotas {
    /// Entities that have a quota.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Entity, &Arc<EntityQuotas>)> {
        self.by_entity.iter()
    }

    pub(crate) fn get(&self, entity: &Entity) -> Option<&Arc<EntityQuotas>> {
        self.by_entity.get(entity)
    }

    pub(crate) fn set(&mut self, handle: RecordRef, record: &ClientQuotaRecord<'_>) -> Change {
        let entity = Entity::from_record(record);
        let key: Arc<str> = record.key.to_str().into();
        let after = (!record.remove).then_some(Quota { value: record.value, record: handle });
        let before = if let Some(quota) = after {
            let quotas = self.by_entity.entry(entity.clone()).or_default();
            Arc::make_mut(quotas).insert(key.clone(), quota)
        } else if let Some(quotas) = self.by_entity.get_mut(&entity) {
            let quotas = Arc::make_mut(quotas);
            let before = quotas.remove(&key);
            if quotas.is_empty() {
                self.by_entity.remove(&entity);
            }
            before
        } else {
            None
        };
        if before.is_none() && after.is_none() {
            return Change::None;
        }
        Change::Quota { entity, key, before, after }
    }
}
