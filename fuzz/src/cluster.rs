//! A small cluster with hostile names, and scenarios for it. Its records refer to each other, which
//! random input would not achieve. An empty value ends a batch.

use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};

/// The value of every secret.
pub const PASSWORD: &str = "hunter2-sesame";
/// The name of nearly everything.
const NAME: &str = "t\x1b\u{202e}日";
const USER: &str = "User:t\x1b\u{202e}日";
const ID: Uuid = Uuid([1; 16]);

type Values = Vec<Vec<u8>>;

fn value(record: &RecordBuilder) -> Vec<u8> {
    [
        record.control_key().expect("a known record").unwrap_or_default(),
        record.to_bytes().expect("known fields"),
    ]
    .concat()
}

fn batches(all: &[&[RecordBuilder]]) -> Values {
    all.iter().flat_map(|batch| batch.iter().map(value).chain([Vec::new()])).collect()
}

fn endpoint(id: i32) -> [Fields; 1] {
    [fields().set("Name", NAME).set("Host", NAME).set("Port", id)]
}

fn node(record: RecordBuilder, id: i32) -> RecordBuilder {
    let range = fields()
        .set("Name", "metadata.version")
        .set("MinSupportedVersion", 7)
        .set("MaxSupportedVersion", 35);
    record.set("EndPoints", endpoint(id)).set("Features", [range])
}

fn broker(id: i32, version: i16) -> RecordBuilder {
    let broker = node(record("RegisterBrokerRecord", version), id)
        .set("BrokerId", id)
        .set("BrokerEpoch", id);
    broker.set("Rack", NAME).set("Fenced", false).set("LogDirs", [Uuid([id as u8; 16])])
}

fn broker_change(id: i32, field: &str, to: i8) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 2)
        .set("BrokerId", id)
        .set("BrokerEpoch", id)
        .set(field, to)
}

fn feature(name: &str, level: i16) -> RecordBuilder {
    record("FeatureLevelRecord", 0).set("Name", name).set("FeatureLevel", level)
}

fn config(kind: i8, resource: &str, key: &str, value: Option<&str>) -> RecordBuilder {
    record("ConfigRecord", 0)
        .set("ResourceType", kind)
        .set("ResourceName", resource)
        .set("Name", key)
        .set("Value", value)
}

fn topic(id: Uuid) -> RecordBuilder {
    record("TopicRecord", 0).set("Name", NAME).set("TopicId", id)
}

fn partition(id: i32, version: i16) -> RecordBuilder {
    let partition = record("PartitionRecord", version)
        .set("TopicId", ID)
        .set("PartitionId", id)
        .set("Leader", 1);
    partition
        .set("Replicas", [1, 2])
        .set("Isr", [1, 2])
        .set("LeaderEpoch", 0)
        .set("PartitionEpoch", 0)
}

fn change(id: i32) -> RecordBuilder {
    record("PartitionChangeRecord", 2).set("TopicId", ID).set("PartitionId", id)
}

fn small_cluster() -> Values {
    let brokers = [feature("metadata.version", 25), broker(1, 3), broker(2, 3)];
    batches(&[&brokers, &[topic(ID), partition(0, 0), partition(1, 0)]])
}

/// The records that hold [`PASSWORD`].
pub fn with_passwords() -> Values {
    let setting = |key: &str, value: &str| fields().set("Name", key).set("Value", value);
    let scram = record("UserScramCredentialRecord", 0)
        .set("Name", NAME)
        .set("Mechanism", 1)
        .set("Iterations", 4096);
    batches(&[&[
        config(4, "1", "ssl.key.password", Some(PASSWORD)),
        scram.set("StoredKey", PASSWORD.as_bytes()),
        broker(3, 5)
            .set("StaticConfigs", [setting("ssl.key.password", PASSWORD), setting(NAME, NAME)]),
    ]])
}

fn quorum() -> Values {
    let voter = || fields().set("VoterId", 1);
    batches(&[&[
        record("LeaderChangeMessage", 0).set("LeaderId", 1).set("Voters", [voter()]),
        record("KRaftVersionRecord", 0).set("KRaftVersion", 1),
        record("VotersRecord", 0)
            .set("Voters", [voter().set("VoterDirectoryId", ID).set("Endpoints", endpoint(9))]),
        node(record("RegisterControllerRecord", 0), 9).set("ControllerId", 1),
    ]])
}

fn security() -> Values {
    let acl = record("AccessControlEntryRecord", 0)
        .set("Id", ID)
        .set("ResourceType", 2)
        .set("ResourceName", NAME);
    let entity = fields().set("EntityType", "user").set("EntityName", NAME);
    batches(&[&[
        acl.set("PatternType", 3)
            .set("Principal", USER)
            .set("Host", "*")
            .set("Operation", 2)
            .set("PermissionType", 3),
        record("ClientQuotaRecord", 0).set("Entity", [entity]).set("Key", NAME).set("Value", 1.5),
        record("DelegationTokenRecord", 0)
            .set("Owner", USER)
            .set("Requester", USER)
            .set("TokenId", NAME),
    ]])
}

fn failure() -> Values {
    batches(&[&[
        change(0).set("Isr", [1]),
        change(1).set("Isr", [1]),
        broker_change(2, "Fenced", 1),
    ]])
}

/// One log with every kind of object. A broker is down at its end.
pub fn full_history() -> Values {
    [small_cluster(), quorum(), security(), with_passwords(), failure()].concat()
}

/// Enough further brokers for the browser to draw a grid.
pub fn many_brokers() -> Values {
    let brokers: Vec<_> = (10..22).map(|id| broker(id, 3)).collect();
    batches(&[&brokers])
}

/// Short logs that all begin with the same small cluster.
pub fn scenarios() -> Vec<Values> {
    let offline =
        [change(0).set("Leader", -1), change(1).set("Leader", -1), broker_change(1, "Fenced", 1)];
    let stop = |id| batches(&[&[broker_change(id, "InControlledShutdown", 1)]]);
    let begin = || record("BeginTransactionRecord", 0).set("Name", NAME);
    let endings = [
        [quorum(), batches(&[&[record("UnregisterControllerRecord", 0).set("ControllerId", 1)]])]
            .concat(),
        [security(), batches(&[&[record("RemoveAccessControlEntryRecord", 0).set("Id", ID)]])]
            .concat(),
        [with_passwords(), batches(&[&[config(4, "1", "ssl.key.password", None), broker(3, 3)]])]
            .concat(),
        [
            failure(),
            batches(&[
                &offline,
                &[change(0).set("Leader", 2).set("Isr", [2]).set("LeaderRecoveryState", 1)],
            ]),
        ]
        .concat(),
        [stop(2), failure(), stop(1), batches(&[&offline])].concat(),
        batches(&[
            &[
                config(2, NAME, "min.insync.replicas", Some("3")),
                config(2, NAME, "retention.ms", Some(NAME)),
            ],
            &[
                config(4, "", NAME, Some(NAME)),
                record("RemoveTopicRecord", 0).set("TopicId", ID),
                topic(Uuid([2; 16])),
            ],
        ]),
        batches(&[
            &[
                feature("eligible.leader.replicas.version", 1),
                partition(2, 2).set("Directories", [ID, ID]),
            ],
            &[change(0)
                .set("Replicas", [1, 2, 3])
                .set("AddingReplicas", [3])
                .set("RemovingReplicas", [1])],
            &[
                change(2).set("Isr", [1]).set("EligibleLeaderReplicas", [2]),
                record("ClearElrRecord", 0),
            ],
        ]),
        batches(&[
            &[
                begin(),
                partition(2, 0),
                partition(3, 0),
                record("AbortTransactionRecord", 0).set("Reason", NAME),
            ],
            &[
                begin(),
                feature(NAME, 1),
                record("ZkMigrationStateRecord", 0).set("ZkMigrationState", 1),
            ],
            &[record("EndTransactionRecord", 0)],
        ]),
    ];
    endings.map(|ending| [small_cluster(), ending].concat()).into()
}
