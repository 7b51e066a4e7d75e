//! Fields of voters, epoch leaders, the ZooKeeper migration and the provenance.

use super::{Field, FieldType as T};
use crate::image::{EpochLeader, Provenance, Voter};
use crate::kafka::codes::ZkMigrationState;
use crate::model::{Id, Object, ObjectData, Value};

pub(super) static PROVENANCE: &[Field] = &[
    Field::number("offset", "offset", "the last record")
        .default_column()
        .volatile()
        .read(|o, to| to.put(provenance(o).and_then(|p| p.offset.known()))),
    Field::number("epoch", "epoch", "its leader epoch")
        .default_column()
        .volatile()
        .read(|o, to| to.put(provenance(o).map(|p| p.epoch))),
    Field::time("time", "its time")
        .default_column()
        .volatile()
        .read(|o, to| to.put(provenance(o).map(|p| p.time))),
];

pub(super) static VOTER: &[Field] = &[
    Field::number("id", "controller ID", "its node.id")
        .default_column()
        .identity()
        .read(|o, to| to.put(voter_id(o))),
    Field::text(
        "source",
        "voters-record if the quorum is dynamic, else leader-change or quorum-state",
    )
    .one_of(|| vec!["voters-record", "leader-change", "quorum-state"])
    .default_column()
    .derive(|o, to| {
        to.put(match o.data() {
            ObjectData::StaticVoter(Some(_)) => "leader-change",
            ObjectData::StaticVoter(None) => "quorum-state",
            _ => "voters-record",
        });
    }),
    Field::new("directoryId", T::Uuid, "", "the directory of its metadata log")
        .default_column()
        .read(|o, to| to.put(voter(o).map(|voter| voter.directory_id))),
    Field::new("endpoints", T::Endpoints, "", "endpoints by listener name").default_column().read(
        |o, to| {
            let endpoints = voter(o).into_iter().flat_map(|voter| &voter.endpoints);
            to.put_named(
                endpoints.map(|e| (&*e.name, Value::Endpoint(e.host.to_string(), e.port, None))),
            );
        },
    ),
    Field::new("kraftVersion", T::LevelRange, "levels", "levels of kraft.version that it supports")
        .default_column()
        .read(|o, to| {
            let range = voter(o).map(|voter| voter.kraft_version_range);
            to.scalar(&range.map_or(Value::Null, |(min, max)| Value::LevelRange(min, max)));
        }),
    Field::flag("registered", "a controller of this id is registered")
        .default_column()
        .derive_from_state(|o, d, to| {
            let controllers = d.state().image().cluster().controllers();
            to.put(voter_id(o).map(|id| controllers.contains_key(&id)));
        }),
    Field::flag("decommissioned", "that controller was decommissioned")
        .default_column()
        .derive_from_state(|o, d, to| {
            let controllers = d.state().image().cluster().controllers();
            to.put(
                voter_id(o).map(|id| {
                    controllers.get(&id).is_some_and(|c| c.decommission_record.is_some())
                }),
            );
        }),
];

pub(super) static EPOCH_LEADER: &[Field] = &[
    Field::number("epoch", "epoch", "the leader epoch")
        .default_column()
        .identity()
        .read(|o, to| to.put(leader(o).map(|leader| leader.epoch))),
    Field::number("leader", "controller ID", "the controller that leads")
        .default_column()
        .read(|o, to| to.put(leader(o).map(|leader| leader.leader))),
    Field::new("voters", T::Numbers, "controller IDs", "voters as the leader knew them")
        .default_column()
        .read(|o, to| {
            to.put_all(leader(o).into_iter().flat_map(|leader| leader.voters.iter().copied()))
        }),
    Field::new("grantingVoters", T::Numbers, "controller IDs", "voters that granted their vote")
        .default_column()
        .read(|o, to| {
            to.put_all(
                leader(o).into_iter().flat_map(|leader| leader.granting_voters.iter().copied()),
            )
        }),
    Field::number("startOffset", "offset", "its first record")
        .default_column()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.offset))),
    Field::time("startTime", "when it began")
        .default_column()
        .derive(|o, to| to.put(o.origin().map(|origin| origin.time))),
];

pub(super) static ZK_MIGRATION: &[Field] = &[
    Field::text("state", "NONE, PRE_MIGRATION, MIGRATION, POST_MIGRATION")
        .one_of(ZkMigrationState::names)
        .default_column()
        .read(|o, to| to.put(migration_code(o).map(|code| ZkMigrationState(code).display_name()))),
    Field::number("code", "", "its code; Kafka 3.4 swapped 1 and 2")
        .derive(|o, to| to.put(migration_code(o))),
];

fn provenance(object: &Object<'_>) -> Option<Provenance> {
    extract!(object.data(), ObjectData::Provenance(provenance) => provenance)
}

fn migration_code(object: &Object<'_>) -> Option<i8> {
    extract!(object.data(), ObjectData::ZkMigration(state, _) => state.0)
}

fn voter_id(object: &Object<'_>) -> Option<i32> {
    extract!(object.id(), Id::Voter(id) => *id)
}

fn voter<'a>(object: &Object<'a>) -> Option<&'a Voter> {
    extract!(object.data(), ObjectData::Voter(voter, _) => voter)
}

fn leader<'a>(object: &Object<'a>) -> Option<&'a EpochLeader> {
    extract!(object.data(), ObjectData::EpochLeader(leader) => leader)
}
