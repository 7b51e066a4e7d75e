//! Fields of voters, epoch leaders, the ZooKeeper migration and the provenance.

use super::{Field, FieldType as T};
use crate::image::{EpochLeader, Voter};
use crate::kafka::codes::ZkMigrationState;
use crate::model::{Id, Object, ObjectData, Value};

pub(crate) static PROVENANCE: &[Field] = &[
    Field::new("offset", T::Number, "offset", "the last record").usual().volatile().read(|o, to| match o.data() {
        ObjectData::Provenance(p) => to.put(p.offset),
        _ => to.null(),
    }),
    Field::new("epoch", T::Number, "epoch", "its leader epoch").usual().volatile().read(|o, to| match o.data() {
        ObjectData::Provenance(p) => to.put(p.epoch),
        _ => to.null(),
    }),
    Field::new("time", T::Time, "", "its time").usual().volatile().read(|o, to| match o.data() {
        ObjectData::Provenance(p) => to.put(p.time),
        _ => to.null(),
    }),
];

pub(crate) static VOTER: &[Field] = &[
    Field::new("id", T::Number, "controller id", "its node.id").usual().identity().read(|o, to| to.put(voter_id(o))),
    Field::new("source", T::Text, "", "voters-record if the quorum is dynamic, else leader-change or quorum-state")
        .usual()
        .compute(|o, to| {
            to.put(match o.data() {
                ObjectData::StaticVoter(Some(_)) => "leader-change",
                ObjectData::StaticVoter(None) => "quorum-state",
                _ => "voters-record",
            });
        }),
    Field::new("directoryId", T::Id, "", "the directory of its metadata log")
        .usual()
        .read(|o, to| to.put(voter(o).map(|voter| voter.directory))),
    Field::new("endpoints", T::Endpoints, "", "endpoints by listener name").usual().read(|o, to| {
        to.fields();
        for endpoint in voter(o).into_iter().flat_map(|voter| &voter.endpoints) {
            to.name(&endpoint.name);
            to.scalar(&Value::Endpoint(endpoint.host.to_string(), endpoint.port, None));
        }
        to.end();
    }),
    Field::new("kraftVersion", T::Range, "levels", "levels of kraft.version that it supports").usual().read(|o, to| {
        to.scalar(&voter(o).map_or(Value::Null, |voter| Value::Range(voter.kraft_version.0, voter.kraft_version.1)));
    }),
    Field::new("registered", T::Bool, "", "a controller of this id is registered").usual().derive(|o, d, to| {
        let controllers = d.state().image().cluster().controllers();
        to.put(voter_id(o).map(|id| controllers.contains_key(&id)));
    }),
    Field::new("decommissioned", T::Bool, "", "that controller was decommissioned").usual().derive(|o, d, to| {
        let controllers = d.state().image().cluster().controllers();
        to.put(voter_id(o).map(|id| controllers.get(&id).is_some_and(|c| c.decommission.is_some())));
    }),
];

pub(crate) static EPOCH_LEADER: &[Field] = &[
    Field::new("epoch", T::Number, "epoch", "the leader epoch")
        .usual()
        .identity()
        .read(|o, to| to.put(leader(o).map(|leader| leader.epoch))),
    Field::new("leader", T::Number, "controller id", "the controller that leads")
        .usual()
        .read(|o, to| to.put(leader(o).map(|leader| leader.leader))),
    Field::new("voters", T::Numbers, "controller ids", "voters as the leader knew them")
        .usual()
        .read(|o, to| to.all(leader(o).into_iter().flat_map(|leader| leader.voters.iter().copied()))),
    Field::new("grantingVoters", T::Numbers, "controller ids", "voters that granted their vote")
        .usual()
        .read(|o, to| to.all(leader(o).into_iter().flat_map(|leader| leader.granting.iter().copied()))),
    Field::new("startOffset", T::Number, "offset", "its first record")
        .usual()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.offset))),
    Field::new("startTime", T::Time, "", "when it began")
        .usual()
        .compute(|o, to| to.put(o.origin().map(|origin| origin.time))),
];

pub(crate) static ZK_MIGRATION: &[Field] = &[
    Field::new("state", T::Text, "", "NONE, PRE_MIGRATION, MIGRATION, POST_MIGRATION")
        .one_of(ZkMigrationState::names)
        .usual()
        .read(|o, to| {
            to.put(match o.data() {
                ObjectData::ZkMigration(code, _) => Some(ZkMigrationState(code).readable().to_string()),
                _ => None,
            });
        }),
    Field::new("code", T::Number, "", "its code; Kafka 3.4 swapped 1 and 2").compute(|o, to| {
        to.put(match o.data() {
            ObjectData::ZkMigration(code, _) => Some(code),
            _ => None,
        });
    }),
];

fn voter_id(object: &Object<'_>) -> Option<i32> {
    match object.id() {
        Id::Voter(id) => Some(*id),
        _ => None,
    }
}

fn voter<'a>(object: &Object<'a>) -> Option<&'a Voter> {
    match object.data() {
        ObjectData::Voter(voter, _) => Some(voter),
        _ => None,
    }
}

fn leader<'a>(object: &Object<'a>) -> Option<&'a EpochLeader> {
    match object.data() {
        ObjectData::EpochLeader(leader) => Some(leader),
        _ => None,
    }
}
