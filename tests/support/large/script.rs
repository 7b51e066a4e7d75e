//! An admin script for the week of [`busy`](super::busy), and the records that Kafka would write.

use super::busy::{PARTITIONS, credential};
use super::{topic_id, uuid};
use kraftlens::internal::record::{RecordBuilder, fields, record};

/// A line of the script without its connection, and its records.
type Command = (String, Vec<RecordBuilder>);

const COMMANDS_PER_ROUND: u32 = 10;
/// These are up at the end of the week.
const BROKERS: u32 = 22;

/// Returns the script and its records. The week must have `topics` topics, more than a tenth of
/// `commands`.
pub(crate) fn generate(commands: u32, topics: u32) -> (String, Vec<Vec<u8>>) {
    let rounds = commands / COMMANDS_PER_ROUND;
    let mut script = String::new();
    let mut values = Vec::new();
    for n in 0..rounds {
        // The topics beyond the first `rounds` are deleted.
        let removal = if rounds + n < topics { delete_topic(rounds + n) } else { revoke(n) };
        let round: [Command; COMMANDS_PER_ROUND as usize] = [
            create_topic(n, topics + n),
            add_partition(n),
            set_config(n, "retention.ms", if n % 10 == 0 { 3_600_000 } else { 259_200_000 }),
            set_config(n, "segment.ms", 86_400_000),
            set_config(n, "max.message.bytes", 2_097_152),
            add_user(n),
            set_quota(n),
            grant(n, "Read", 3),
            grant(n, "Write", 4),
            removal,
        ];
        for (line, records) in round {
            script += &format!("{line} --bootstrap-server broker-1:9092\n");
            values.extend(records.iter().map(|record| record.to_bytes().unwrap()));
        }
    }
    (script, values)
}

fn partition(topic: u32, number: u32) -> RecordBuilder {
    let replicas: Vec<i32> = (0..3).map(|n| ((topic + number + n) % BROKERS + 1) as i32).collect();
    record("PartitionRecord", 0)
        .set("TopicId", topic_id(topic))
        .set("PartitionId", number as i32)
        .set("Leader", replicas[0])
        .set("Isr", replicas.clone())
        .set("Replicas", replicas)
        .set("LeaderEpoch", 0)
        .set("PartitionEpoch", 0)
}

fn create_topic(n: u32, topic: u32) -> Command {
    let name = format!("new-{n}");
    let line =
        format!("kafka-topics.sh --create --topic {name} --partitions 6 --replication-factor 3");
    let head = record("TopicRecord", 0).set("Name", name).set("TopicId", topic_id(topic));
    let mut records = vec![head];
    records.extend((0..6).map(|number| partition(topic, number)));
    (line, records)
}

fn add_partition(topic: u32) -> Command {
    let count = PARTITIONS + 1;
    let line = format!("kafka-topics.sh --alter --topic topic-{topic:05} --partitions {count}");
    (line, vec![partition(topic, PARTITIONS)])
}

fn delete_topic(topic: u32) -> Command {
    let line = format!("kafka-topics.sh --delete --topic topic-{topic:05}");
    (line, vec![record("RemoveTopicRecord", 0).set("TopicId", topic_id(topic))])
}

fn set_config(topic: u32, key: &str, value: u64) -> Command {
    let name = format!("topic-{topic:05}");
    let line = format!("kafka-configs.sh --alter --topic {name} --add-config {key}={value}");
    let config = record("ConfigRecord", 0)
        .set("ResourceType", 2i8)
        .set("ResourceName", name)
        .set("Name", key)
        .set("Value", value.to_string());
    (line, vec![config])
}

fn user(n: u32) -> String {
    format!("service-account-{n:04}")
}

fn add_user(n: u32) -> Command {
    let config = "'SCRAM-SHA-512=[password=secret]'";
    let line = format!("kafka-configs.sh --alter --user {} --add-config {config}", user(n));
    (line, vec![credential(n)])
}

fn set_quota(n: u32) -> Command {
    let config = "producer_byte_rate=1048576";
    let line = format!("kafka-configs.sh --alter --user {} --add-config {config}", user(n));
    let entity = fields().set("EntityType", "user").set("EntityName", user(n));
    let quota = record("ClientQuotaRecord", 0)
        .set("Entity", vec![entity])
        .set("Key", "producer_byte_rate")
        .set("Value", 1_048_576.0);
    (line, vec![quota])
}

fn acl_options(n: u32, operation: &str) -> String {
    format!("--allow-principal User:{} --topic topic-{n:05} --operation {operation}", user(n))
}

fn grant(n: u32, operation: &str, code: u8) -> Command {
    let acl = record("AccessControlEntryRecord", 0)
        .set("Id", uuid(code.into(), n.into()))
        .set("ResourceType", 2i8)
        .set("ResourceName", format!("topic-{n:05}"))
        .set("PatternType", 3i8)
        .set("Principal", format!("User:{}", user(n)))
        .set("Host", "*")
        .set("Operation", code as i8)
        .set("PermissionType", 3i8);
    (format!("kafka-acls.sh --add {}", acl_options(n, operation)), vec![acl])
}

fn revoke(n: u32) -> Command {
    let line = format!("kafka-acls.sh --remove --force {}", acl_options(n, "Write"));
    (line, vec![record("RemoveAccessControlEntryRecord", 0).set("Id", uuid(4, n.into()))])
}
