//! Records with usable defaults, and a small cluster made of them. Override a field with `set`.

use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};

pub(crate) const T: Uuid = Uuid([0x11; 16]);
pub(crate) const U: Uuid = Uuid([0x22; 16]);
pub(crate) const D1: Uuid = Uuid([0x31; 16]);
pub(crate) const D2: Uuid = Uuid([0x32; 16]);
pub(crate) const DENY: Uuid = Uuid([0x41; 16]);
pub(crate) const ALLOW: Uuid = Uuid([0x42; 16]);

pub(crate) fn feature(name: &str, level: i16) -> RecordBuilder {
    record("FeatureLevelRecord", 0).set("Name", name).set("FeatureLevel", level)
}

pub(crate) fn feature_range(name: &str, min: i16, max: i16) -> Fields {
    fields().set("Name", name).set("MinSupportedVersion", min).set("MaxSupportedVersion", max)
}

fn endpoint(protocol: i16) -> Fields {
    fields()
        .set("Name", "EXT")
        .set("Host", "host.example")
        .set("Port", 9092u16)
        .set("SecurityProtocol", protocol)
}

/// An unfenced broker with static `configs`. Protocol 3 is SASL_SSL; `level` is its highest
/// metadata.version.
pub(crate) fn broker(
    id: i32,
    protocol: i16,
    level: i16,
    rack: &str,
    configs: &[(&str, Option<&str>)],
) -> RecordBuilder {
    let configs: Vec<Fields> = configs
        .iter()
        .map(|(name, value)| fields().set("Name", *name).set("Value", *value))
        .collect();
    record("RegisterBrokerRecord", 5)
        .set("BrokerId", id)
        .set("IncarnationId", Uuid([7; 16]))
        .set("BrokerEpoch", 10i64)
        .set("EndPoints", vec![endpoint(protocol).set("Port", u16::try_from(9091 + id).unwrap())])
        .set("Features", vec![feature_range("metadata.version", 7, level)])
        .set("Rack", rack)
        .set("Fenced", false)
        .set("LogDirs", vec![D1, D2])
        .set("StaticConfigs", configs)
}

pub(crate) fn controller(id: i32, protocol: i16, is_decommissioned: bool) -> RecordBuilder {
    let mut features = vec![feature_range("metadata.version", 7, 33)];
    features.extend(is_decommissioned.then(|| feature_range("__decommissioned_controller", 1, 1)));
    record("RegisterControllerRecord", 0)
        .set("ControllerId", id)
        .set("IncarnationId", Uuid([8; 16]))
        .set("ZkMigrationReady", false)
        .set("EndPoints", vec![endpoint(protocol)])
        .set("Features", features)
}

pub(crate) fn topic(name: &str, id: Uuid) -> RecordBuilder {
    record("TopicRecord", 0).set("Name", name).set("TopicId", id)
}

pub(crate) fn partition(topic: Uuid, id: i32, replicas: &[i32]) -> RecordBuilder {
    record("PartitionRecord", 2)
        .set("PartitionId", id)
        .set("TopicId", topic)
        .set("Replicas", replicas.to_vec())
        .set("Isr", replicas.to_vec())
        .set("Leader", replicas[0])
        .set("LeaderEpoch", 0)
        .set("PartitionEpoch", 0)
        .set("Directories", vec![D1; replicas.len()])
}

pub(crate) fn partition_change(id: i32) -> RecordBuilder {
    record("PartitionChangeRecord", 2).set("PartitionId", id).set("TopicId", T)
}

pub(crate) fn config(kind: i8, resource: &str, key: &str, value: Option<&str>) -> RecordBuilder {
    record("ConfigRecord", 0)
        .set("ResourceType", kind)
        .set("ResourceName", resource)
        .set("Name", key)
        .set("Value", value)
}

pub(crate) fn quota(
    entity: &[(&str, Option<&str>)],
    key: &str,
    value: Option<f64>,
) -> RecordBuilder {
    let entity: Vec<Fields> = entity
        .iter()
        .map(|(kind, name)| fields().set("EntityType", *kind).set("EntityName", *name))
        .collect();
    record("ClientQuotaRecord", 0)
        .set("Entity", entity)
        .set("Key", key)
        .set("Value", value.unwrap_or(0.0))
        .set("Remove", value.is_none())
}

/// An ACL on a topic: pattern 3 is literal, 4 prefixed; operation 3 reads, 4 writes; permission 2
/// denies.
pub(crate) fn acl(
    id: Uuid,
    (name, pattern): (&str, i8),
    (principal, host): (&str, &str),
    operation: i8,
    permission: i8,
) -> RecordBuilder {
    record("AccessControlEntryRecord", 0)
        .set("Id", id)
        .set("ResourceType", 2i8)
        .set("ResourceName", name)
        .set("PatternType", pattern)
        .set("Principal", principal)
        .set("Host", host)
        .set("Operation", operation)
        .set("PermissionType", permission)
}

pub(crate) fn remove_acl(id: Uuid) -> RecordBuilder {
    record("RemoveAccessControlEntryRecord", 0).set("Id", id)
}

pub(crate) fn scram(user: &str, mechanism: i8, key: u8, iterations: i32) -> RecordBuilder {
    record("UserScramCredentialRecord", 0)
        .set("Name", user)
        .set("Mechanism", mechanism)
        .set("Salt", &[key; 4][..])
        .set("StoredKey", &[key; 4][..])
        .set("ServerKey", &[key; 4][..])
        .set("Iterations", iterations)
}

pub(crate) fn remove_scram(user: &str, mechanism: i8) -> RecordBuilder {
    record("RemoveUserScramCredentialRecord", 0).set("Name", user).set("Mechanism", mechanism)
}

pub(crate) fn token(id: &str, owner: &str) -> RecordBuilder {
    record("DelegationTokenRecord", 0)
        .set("Owner", owner)
        .set("Requester", owner)
        .set("IssueTimestamp", 1i64)
        .set("MaxTimestamp", 2_000_000_000_000i64)
        .set("ExpirationTimestamp", 1_900_000_000_000i64)
        .set("TokenId", id)
}

pub(crate) fn producer_ids(next: i64) -> RecordBuilder {
    record("ProducerIdsRecord", 0).set("BrokerId", 1).set("NextProducerId", next)
}

/// A control record: the voters, each with the byte of its directory id.
pub(crate) fn voters(all: &[(i32, u8, &str)]) -> RecordBuilder {
    let voters: Vec<Fields> = all
        .iter()
        .map(|(id, directory, host)| {
            let endpoint =
                fields().set("Name", "CONTROLLER").set("Host", *host).set("Port", 9093u16);
            let range = fields().set("MinSupportedVersion", 0i16).set("MaxSupportedVersion", 1i16);
            fields()
                .set("VoterId", *id)
                .set("VoterDirectoryId", Uuid([*directory; 16]))
                .set("Endpoints", vec![endpoint])
                .set("KRaftVersionFeature", range)
        })
        .collect();
    record("VotersRecord", 0).set("Voters", voters)
}

/// The static configs of broker 1.
pub(crate) const STATIC_CONFIGS: [(&str, Option<&str>); 3] = [
    ("default.replication.factor", Some("3")),
    ("min.insync.replicas", Some("2")),
    ("super.users", Some("User:admin")),
];

/// Three brokers, two controllers, topic `t`, and at least one object of every other kind.
pub(crate) fn cluster() -> Vec<RecordBuilder> {
    vec![
        feature("metadata.version", 29),
        feature("group.version", 1),
        broker(1, 3, 33, "a", &STATIC_CONFIGS),
        broker(2, 3, 33, "b", &[]),
        broker(3, 3, 33, "c", &[]),
        controller(3000, 3, false),
        controller(3001, 3, true),
        topic("t", T),
        partition(T, 0, &[1, 2, 3]),
        partition(T, 1, &[2, 3, 1]),
        config(2, "t", "min.insync.replicas", Some("2")),
        config(2, "t", "cleanup.policy", Some("compact")),
        config(2, "t", "remote.storage.enable", Some("true")),
        config(2, "t", "retention.ms", Some("86400000")),
        config(4, "", "unclean.leader.election.enable", Some("false")),
        config(4, "1", "ssl.client.auth", Some("required")),
        config(4, "1", "ssl.keystore.password", Some("hunter2")),
        quota(&[("user", Some("alice"))], "producer_byte_rate", Some(1000.0)),
        acl(DENY, ("pay", 4), ("User:bob", "*"), 4, 2),
        acl(ALLOW, ("t", 3), ("User:alice", "*"), 3, 3),
        scram("alice", 1, 1, 8192),
        scram("alice", 2, 2, 8192),
        token("old", "User:alice"),
        producer_ids(5000),
        voters(&[(3000, 1, "c0"), (3001, 2, "c1"), (3002, 3, "c2")]),
    ]
}
