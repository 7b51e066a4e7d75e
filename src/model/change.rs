//! The changes a record makes to each object, and the differences between two versions of an object.

use super::{Id, Kind, Object, ObjectData, TopicNames, Value};
use crate::image::{Broker, Change, KRAFT_VERSION, Records, VoterSet};
use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// What happened to one object.
#[derive(Clone, Debug)]
pub(crate) struct ObjectChange<'a> {
    pub id: Id,
    pub before: Option<ObjectData<'a>>,
    pub after: Option<ObjectData<'a>>,
    /// Whether it only changed along with the record's main object, like the partitions of a deleted topic.
    pub is_side_effect: bool,
}

/// Calls `each` for every object that `change` affects, starting with the record's main object.
#[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
pub(crate) fn for_each_change<'a>(change: &'a Change, records: Records<'a>, visit: &mut dyn FnMut(ObjectChange<'a>)) {
    let mut emit = |id: Id, before: Option<ObjectData<'a>>, after: Option<ObjectData<'a>>| {
        visit(ObjectChange { id, before, after, is_side_effect: false });
    };
    let level = |side: &Option<(i16, _)>| side.map(|(level, record)| ObjectData::Level(Some(level), Some(record)));
    match change {
        Change::None => {}
        Change::Feature { name, before, after } => emit(Id::Feature(name.clone()), level(before), level(after)),
        Change::KraftVersion { before, after } => {
            emit(Id::Feature(KRAFT_VERSION.into()), level(before), level(&Some(*after)));
        }
        Change::Broker { id, before, after } => {
            let part = |broker: &'a Option<Arc<Broker>>| broker.as_deref().map(ObjectData::Broker);
            emit(Id::Broker(*id), part(before), part(after));
            let registered = |broker: &Option<Arc<Broker>>| broker.as_ref().map(|broker| broker.registration);
            if registered(before) == registered(after) {
                return;
            }
            let (old, new) =
                (static_config_keys(before.as_deref(), records), static_config_keys(after.as_deref(), records));
            for key in old.union(&new) {
                visit(ObjectChange {
                    id: Id::StaticConfig(*id, key.clone()),
                    before: part(before).filter(|_| old.contains(key)),
                    after: part(after).filter(|_| new.contains(key)),
                    is_side_effect: true,
                });
            }
        }
        Change::Controller { id, before, after } => {
            let (before, after) = (before.as_deref(), after.as_deref());
            emit(Id::Controller(*id), before.map(ObjectData::Controller), after.map(ObjectData::Controller));
        }
        Change::Topic { id, before, after } => {
            emit(Id::Topic(*id), before.as_deref().map(ObjectData::Topic), after.as_deref().map(ObjectData::Topic));
        }
        Change::TopicRemoved { before, configs } => {
            emit(Id::Topic(before.id()), Some(ObjectData::Topic(before)), None);
            let mut emit_removed =
                |id, part| visit(ObjectChange { id, before: Some(part), after: None, is_side_effect: true });
            for partition in before.partitions() {
                emit_removed(
                    Id::Partition(before.id(), partition.id()),
                    ObjectData::Partition(Some(before), partition),
                );
            }
            for (key, record) in configs.iter().flat_map(|configs| configs.iter()) {
                let kind = crate::kafka::codes::ConfigResourceType::TOPIC.0;
                let resource = crate::image::Resource { kind, name: before.name().clone() };
                emit_removed(Id::Config(resource, key.clone()), ObjectData::Record(*record));
            }
        }
        Change::Partition { topic, before, after } => {
            let id = Id::Partition(*topic, after.id());
            emit(id, before.as_ref().map(|p| ObjectData::Partition(None, p)), Some(ObjectData::Partition(None, after)));
        }
        Change::Mirror { topic, before, after } => {
            emit(Id::Topic(*topic), Some(ObjectData::Mirror(*before)), Some(ObjectData::Mirror(*after)));
        }
        Change::ElrCleared { partitions } => {
            for (topic, before, after) in partitions {
                let id = Id::Partition(*topic, after.id());
                emit(id, Some(ObjectData::Partition(None, before)), Some(ObjectData::Partition(None, after)));
            }
        }
        Change::Config { resource, key, before, after } => {
            emit(
                Id::Config(resource.clone(), key.clone()),
                before.map(ObjectData::Record),
                after.map(ObjectData::Record),
            );
        }
        Change::Quota { entity, key, before, after } => {
            let part = |quota: crate::image::Quota| ObjectData::Quota(quota.value, quota.record);
            emit(Id::Quota(entity.clone(), key.clone()), before.map(part), after.map(part));
        }
        Change::ProducerIds { before, after } => {
            let part = |(next, record)| ObjectData::ProducerIds(Some(next), Some(record));
            emit(Id::ProducerIds, before.map(part), Some(part(*after)));
        }
        Change::Record { before, after } => {
            let record = after.or(*before).and_then(|at| records.read(at));
            if let Some(id) = record.and_then(|record| TopicNames::default().record_subject(&record).id) {
                emit(id, before.map(ObjectData::Record), after.map(ObjectData::Record));
            }
        }
        Change::Voters { before, after } => {
            let part = |set: Option<&'a VoterSet>, id: i32| {
                let set = set?;
                Some(ObjectData::Voter(set.voters.iter().rfind(|voter| voter.id.0 == id)?, set.record))
            };
            let both = before.iter().chain([after]).flat_map(|set| &set.voters);
            let ids: BTreeSet<i32> = both.map(|voter| voter.id.0).collect();
            for id in ids {
                let (old, new) = (part(before.as_deref(), id), part(Some(after), id));
                // The record contains the whole voter set, so skip unchanged voters.
                if !matches!((old, new), (Some(ObjectData::Voter(old, _)), Some(ObjectData::Voter(new, _))) if old == new)
                {
                    emit(Id::Voter(id), old, new);
                }
            }
        }
        Change::Leader { after, .. } => emit(Id::EpochLeader(after.epoch), None, Some(ObjectData::EpochLeader(after))),
        Change::Migration { before, after } => {
            let part = |(code, record)| ObjectData::ZkMigration(code, record);
            emit(Id::ZkMigration, before.map(part), Some(part(*after)));
        }
    }
}

/// The keys of the static configs that a broker reported.
fn static_config_keys(broker: Option<&Broker>, records: Records<'_>) -> BTreeSet<Arc<str>> {
    let configs = broker.and_then(|b| records.broker(b.registration)).and_then(|r| r.static_configs.present());
    configs.into_iter().flat_map(|all| all.iter().map(|config| config.name.to_str().into())).collect()
}

/// A field that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldChange {
    /// The field name, dotted for a subfield: `features.metadata.version`.
    pub name: Cow<'static, str>,
    /// The old value, or `None` if the object or subfield did not exist.
    pub before: Option<Value>,
    pub after: Option<Value>,
    /// Whether the field changes on its own in normal operation.
    pub is_volatile: bool,
}

impl FieldChange {
    /// Whether the field is empty on both sides.
    pub(crate) fn is_empty(&self) -> bool {
        [&self.before, &self.after].into_iter().flatten().all(Value::is_empty)
    }
}

/// The fields that differ between two states of an object; all of them when it is in one state only.
pub(crate) fn diff_fields(kind: Kind, before: Option<&Object<'_>>, after: Option<&Object<'_>>) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    for field in kind.compared_fields() {
        if before.zip(after).is_some_and(|(before, after)| field.is_same(before, after)) {
            continue;
        }
        let value = |object: Option<&Object<'_>>| object.map(|object| field.value(object, None));
        let (old, new) = (value(before), value(after));
        if old == new {
            continue;
        }
        let mut change = |name, before, after| {
            changes.push(FieldChange { name, before, after, is_volatile: field.volatile });
        };
        if field.has_subfields() {
            let (old, new) = (subfields(field.name, old), subfields(field.name, new));
            let old_values: HashMap<&str, &Value> = old.iter().map(|(name, value)| (&**name, value)).collect();
            for (name, value) in &new {
                let before = old_values.get(&**name).copied();
                if before != Some(value) {
                    change(name.clone().into(), before.cloned(), Some(value.clone()));
                }
            }
            let new_values: HashMap<&str, &Value> = new.iter().map(|(name, value)| (&**name, value)).collect();
            for (name, value) in old.iter().filter(|(name, _)| !new_values.contains_key(&**name)) {
                change(name.clone().into(), Some(value.clone()), None);
            }
        } else {
            change(field.name.into(), old, new);
        }
    }
    changes
}

/// Splits a field into named subfields. If a record repeats a name, the second becomes `NAME#2`.
fn subfields(field: &str, value: Option<Value>) -> Vec<(String, Value)> {
    let Some(Value::Fields(all)) = value else {
        return Vec::new();
    };
    let mut occurrences: HashMap<String, u32> = HashMap::new();
    let named = all.into_iter().map(|part| {
        let name = format!("{field}.{}", part.name);
        let occurrence = occurrences.entry(name.clone()).or_default();
        *occurrence = occurrence.saturating_add(1);
        let name = if *occurrence == 1 { name } else { format!("{name}#{occurrence}") };
        (name, part.value)
    });
    named.collect()
}
