//! The changes a record makes to each object, and the differences between two versions of an object.

use super::{Id, Kind, Object, Part, TopicNames, Value};
use crate::image::{Broker, Change, KRAFT_VERSION, Records, VoterSet};
use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// What happened to one object.
#[derive(Clone, Debug)]
pub struct ObjectChange<'a> {
    pub id: Id,
    pub before: Option<Part<'a>>,
    pub after: Option<Part<'a>>,
    /// Whether it only changed along with the record's main object, like the partitions of a deleted topic.
    pub is_side_effect: bool,
}

/// Calls `each` for every object that `change` affects, starting with the record's main object.
#[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
pub fn changes<'a>(change: &'a Change, records: Records<'a>, each: &mut dyn FnMut(ObjectChange<'a>)) {
    let mut own = |id: Id, before: Option<Part<'a>>, after: Option<Part<'a>>| {
        each(ObjectChange { id, before, after, is_side_effect: false });
    };
    let level = |side: &Option<(i16, _)>| side.map(|(level, at)| Part::Level(Some(level), Some(at)));
    match change {
        Change::None => {}
        Change::Feature { name, before, after } => own(Id::Feature(name.clone()), level(before), level(after)),
        Change::KraftVersion { before, after } => {
            own(Id::Feature(KRAFT_VERSION.into()), level(before), level(&Some(*after)));
        }
        Change::Broker { id, before, after } => {
            let part = |broker: &'a Option<Arc<Broker>>| broker.as_deref().map(Part::Broker);
            own(Id::Broker(*id), part(before), part(after));
            let registered = |broker: &Option<Arc<Broker>>| broker.as_ref().map(|broker| broker.registration);
            if registered(before) == registered(after) {
                return;
            }
            let (old, new) = (reported(before.as_deref(), records), reported(after.as_deref(), records));
            for key in old.union(&new) {
                each(ObjectChange {
                    id: Id::StaticConfig(*id, key.clone()),
                    before: part(before).filter(|_| old.contains(key)),
                    after: part(after).filter(|_| new.contains(key)),
                    is_side_effect: true,
                });
            }
        }
        Change::Controller { id, before, after } => {
            let (before, after) = (before.as_deref(), after.as_deref());
            own(Id::Controller(*id), before.map(Part::Controller), after.map(Part::Controller));
        }
        Change::Topic { id, before, after } => {
            own(Id::Topic(*id), before.as_deref().map(Part::Topic), after.as_deref().map(Part::Topic));
        }
        Change::TopicRemoved { before, configs } => {
            own(Id::Topic(before.id()), Some(Part::Topic(before)), None);
            let mut gone = |id, part| each(ObjectChange { id, before: Some(part), after: None, is_side_effect: true });
            for partition in before.partitions() {
                gone(Id::Partition(before.id(), partition.id()), Part::Partition(Some(before), partition));
            }
            for (key, at) in configs.iter().flat_map(|configs| configs.iter()) {
                let kind = crate::kafka::codes::ConfigResourceType::TOPIC.0;
                let resource = crate::image::Resource { kind, name: before.name().clone() };
                gone(Id::Config(resource, key.clone()), Part::Record(*at));
            }
        }
        Change::Partition { topic, before, after } => {
            let id = Id::Partition(*topic, after.id());
            own(id, before.as_ref().map(|p| Part::Partition(None, p)), Some(Part::Partition(None, after)));
        }
        Change::Mirror { topic, before, after } => {
            own(Id::Topic(*topic), Some(Part::Mirror(*before)), Some(Part::Mirror(*after)));
        }
        Change::ElrCleared { partitions } => {
            for (topic, before, after) in partitions {
                let id = Id::Partition(*topic, after.id());
                own(id, Some(Part::Partition(None, before)), Some(Part::Partition(None, after)));
            }
        }
        Change::Config { resource, key, before, after } => {
            own(Id::Config(resource.clone(), key.clone()), before.map(Part::Record), after.map(Part::Record));
        }
        Change::Quota { entity, key, before, after } => {
            let part = |quota: crate::image::Quota| Part::Quota(quota.value, quota.record);
            own(Id::Quota(entity.clone(), key.clone()), before.map(part), after.map(part));
        }
        Change::ProducerIds { before, after } => {
            let part = |(next, at)| Part::ProducerIds(Some(next), Some(at));
            own(Id::ProducerIds, before.map(part), Some(part(*after)));
        }
        Change::Record { before, after } => {
            let record = after.or(*before).and_then(|at| records.read(at));
            if let Some(id) = record.and_then(|record| TopicNames::default().of_record(&record).id) {
                own(id, before.map(Part::Record), after.map(Part::Record));
            }
        }
        Change::Voters { before, after } => {
            let part = |set: Option<&'a VoterSet>, id: i32| {
                let set = set?;
                Some(Part::Voter(set.voters.iter().rfind(|voter| voter.id.0 == id)?, set.record))
            };
            let both = before.iter().chain([after]).flat_map(|set| &set.voters);
            let ids: BTreeSet<i32> = both.map(|voter| voter.id.0).collect();
            for id in ids {
                let (old, new) = (part(before.as_deref(), id), part(Some(after), id));
                // The record contains the whole voter set, so skip unchanged voters.
                if !matches!((old, new), (Some(Part::Voter(old, _)), Some(Part::Voter(new, _))) if old == new) {
                    own(Id::Voter(id), old, new);
                }
            }
        }
        Change::Leader { after, .. } => own(Id::EpochLeader(after.epoch), None, Some(Part::EpochLeader(after))),
        Change::Migration { before, after } => {
            let part = |(code, at)| Part::ZkMigration(code, at);
            own(Id::ZkMigration, before.map(part), Some(part(*after)));
        }
    }
}

/// The keys of the static configs that a broker reported.
fn reported(broker: Option<&Broker>, records: Records<'_>) -> BTreeSet<Arc<str>> {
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
    pub volatile: bool,
}

impl FieldChange {
    /// Whether the field is empty on both sides.
    pub fn is_nothing(&self) -> bool {
        [&self.before, &self.after].into_iter().flatten().all(Value::is_nothing)
    }
}

/// The fields that differ between two states of an object; all of them when it is in one state only.
pub fn compare(kind: Kind, before: Option<&Object<'_>>, after: Option<&Object<'_>>) -> Vec<FieldChange> {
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
            changes.push(FieldChange { name, before, after, volatile: field.volatile });
        };
        if field.has_parts() {
            let (old, new) = (parts(field.name, old), parts(field.name, new));
            let known: HashMap<&str, &Value> = old.iter().map(|(name, value)| (&**name, value)).collect();
            for (name, value) in &new {
                let before = known.get(&**name).copied();
                if before != Some(value) {
                    change(name.clone().into(), before.cloned(), Some(value.clone()));
                }
            }
            let left: HashMap<&str, &Value> = new.iter().map(|(name, value)| (&**name, value)).collect();
            for (name, value) in old.iter().filter(|(name, _)| !left.contains_key(&**name)) {
                change(name.clone().into(), Some(value.clone()), None);
            }
        } else {
            change(field.name.into(), old, new);
        }
    }
    changes
}

/// Splits a field into named subfields. If a record repeats a name, the second becomes `NAME#2`.
fn parts(field: &str, value: Option<Value>) -> Vec<(String, Value)> {
    let Some(Value::Fields(all)) = value else {
        return Vec::new();
    };
    let mut met: HashMap<String, u32> = HashMap::new();
    let named = all.into_iter().map(|part| {
        let name = format!("{field}.{}", part.name);
        let nth = met.entry(name.clone()).or_default();
        *nth = nth.saturating_add(1);
        let name = if *nth == 1 { name } else { format!("{name}#{nth}") };
        (name, part.value)
    });
    named.collect()
}
