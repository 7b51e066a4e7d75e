//! The objects that a record changes.

use crate::image::{
    Broker, Change, ConfigResource, KRAFT_VERSION, Quota, RecordResolver, VoterSet,
};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, KnownSubjects, ObjectData};
use std::collections::BTreeSet;
use std::sync::Arc;

/// What happened to one object.
#[derive(Clone, Debug)]
pub(crate) struct ObjectChange<'a> {
    pub id: Id,
    pub before: Option<ObjectData<'a>>,
    pub after: Option<ObjectData<'a>>,
    /// Whether it only changed along with the record's main object, like the partitions of a
    /// deleted topic.
    pub is_side_effect: bool,
}

/// Calls `visit` for every object that `change` affects, starting with the record's main object.
#[deny(clippy::wildcard_enum_match_arm, reason = "every kind of change must be handled")]
pub(crate) fn for_each_changed_object<'a>(
    change: &'a Change,
    records: RecordResolver<'a>,
    visit: &mut dyn FnMut(ObjectChange<'a>),
) {
    use ObjectData as Data;
    let mut emit = |id: Id, before: Option<ObjectData<'a>>, after: Option<ObjectData<'a>>| {
        visit(ObjectChange { id, before, after, is_side_effect: false });
    };
    let level = |side: &Option<(i16, _)>| {
        side.map(|(level, record)| Data::FeatureLevel(Some(level), Some(record)))
    };
    match change {
        Change::None => {}
        Change::Feature { name, before, after } => {
            emit(Id::Feature(name.clone()), level(before), level(after))
        }
        Change::KraftVersion { before, after } => {
            emit(Id::Feature(KRAFT_VERSION.into()), level(before), level(&Some(*after)));
        }
        Change::Broker { id, before, after } => {
            let before = before.as_deref();
            let after = after.as_deref();
            emit(Id::Broker(*id), before.map(Data::Broker), after.map(Data::Broker));
            visit_static_configs(*id, before, after, records, visit);
        }
        Change::Controller { id, before, after } => {
            let before = before.as_deref();
            let after = after.as_deref();
            emit(Id::Controller(*id), before.map(Data::Controller), after.map(Data::Controller));
        }
        Change::Topic { before, after } => {
            let before = before.as_deref().map(Data::Topic);
            emit(Id::Topic(after.id()), before, Some(Data::Topic(after)));
        }
        Change::TopicRemoved { before, configs } => {
            emit(Id::Topic(before.id()), Some(Data::Topic(before)), None);
            let mut emit_removed = |id, data| {
                visit(ObjectChange { id, before: Some(data), after: None, is_side_effect: true })
            };
            for partition in before.partitions() {
                emit_removed(
                    Id::Partition(before.id(), partition.id()),
                    Data::Partition(Some(before), partition),
                );
            }
            for (key, record) in configs.iter().flat_map(|configs| configs.iter()) {
                let resource = ConfigResource {
                    kind: ConfigResourceType::TOPIC.0,
                    name: before.name().clone(),
                };
                emit_removed(Id::Config(resource, key.clone()), Data::SingleRecord(*record));
            }
        }
        Change::Partition { topic, before, after } => {
            let id = Id::Partition(*topic, after.id());
            emit(
                id,
                before.as_ref().map(|p| Data::Partition(None, p)),
                Some(Data::Partition(None, after)),
            );
        }
        Change::Mirror { topic, before, after } => {
            emit(
                Id::Topic(*topic),
                Some(Data::TopicMirrorRecord(*before)),
                Some(Data::TopicMirrorRecord(*after)),
            );
        }
        Change::ElrCleared { partitions } => {
            for (topic, before, after) in partitions {
                let id = Id::Partition(*topic, after.id());
                emit(id, Some(Data::Partition(None, before)), Some(Data::Partition(None, after)));
            }
        }
        Change::Config { resource, key, before, after } => {
            let id = Id::Config(resource.clone(), key.clone());
            emit(id, before.map(Data::SingleRecord), after.map(Data::SingleRecord));
        }
        Change::Quota { entity, key, before, after } => {
            let data = |quota: Quota| Data::Quota(quota.value, quota.record);
            emit(Id::Quota(entity.clone(), key.clone()), before.map(data), after.map(data));
        }
        Change::ProducerIds { before, after } => {
            let data = |(next, record)| Data::ProducerIds(Some(next), Some(record));
            emit(Id::ProducerIds, before.map(data), Some(data(*after)));
        }
        Change::AclScramOrToken { before, after } => {
            let record = after.or(*before).and_then(|record| records.read(record));
            if let Some(id) =
                record.and_then(|record| KnownSubjects::default().record_subject(&record).id)
            {
                emit(id, before.map(Data::SingleRecord), after.map(Data::SingleRecord));
            }
        }
        Change::Voters { before, after } => visit_voters(before.as_deref(), after, visit),
        Change::QuorumLeader { after } => {
            emit(Id::EpochLeader(after.epoch), None, Some(Data::EpochLeader(after)))
        }
        Change::ZkMigration { before, after } => {
            let data = |(state, record)| Data::ZkMigration(state, record);
            emit(Id::ZkMigration, before.map(data), Some(data(*after)));
        }
    }
}

/// Visits the static configs that a broker reported before or after a change.
fn visit_static_configs<'a>(
    id: i32,
    before: Option<&'a Broker>,
    after: Option<&'a Broker>,
    records: RecordResolver<'a>,
    visit: &mut dyn FnMut(ObjectChange<'a>),
) {
    // Only a registration carries static configs.
    if before.map(|broker| broker.registration) == after.map(|broker| broker.registration) {
        return;
    }

    let old = static_config_keys(before, records);
    let new = static_config_keys(after, records);
    for key in old.union(&new) {
        visit(ObjectChange {
            id: Id::StaticConfig(id, key.clone()),
            before: if old.contains(key) { before.map(ObjectData::Broker) } else { None },
            after: if new.contains(key) { after.map(ObjectData::Broker) } else { None },
            is_side_effect: true,
        });
    }
}

/// Visits the voters that differ between two voter sets.
fn visit_voters<'a>(
    before: Option<&'a VoterSet>,
    after: &'a VoterSet,
    visit: &mut dyn FnMut(ObjectChange<'a>),
) {
    let both = before.into_iter().chain([after]).flat_map(|set| &set.voters);
    let ids: BTreeSet<i32> = both.map(|voter| voter.id.0).collect();

    for id in ids {
        let old = before.and_then(|set| voter_data(set, id));
        let new = voter_data(after, id);

        // The record contains the whole voter set, so skip unchanged voters.
        if let Some(ObjectData::Voter(old, _)) = old
            && let Some(ObjectData::Voter(new, _)) = new
            && old == new
        {
            continue;
        }
        visit(ObjectChange { id: Id::Voter(id), before: old, after: new, is_side_effect: false });
    }
}

fn voter_data(set: &VoterSet, id: i32) -> Option<ObjectData<'_>> {
    let voter = set.voters.iter().rfind(|voter| voter.id.0 == id)?;
    Some(ObjectData::Voter(voter, set.record))
}

/// The keys of the static configs that a broker reported.
fn static_config_keys(broker: Option<&Broker>, records: RecordResolver<'_>) -> BTreeSet<Arc<str>> {
    let configs = broker.and_then(|broker| records.static_configs(broker));
    configs.iter().flat_map(|all| all.iter()).map(|(key, _)| key.into()).collect()
}
