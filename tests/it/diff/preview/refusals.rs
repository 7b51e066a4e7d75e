//! What Kafka would refuse, and what it only might.

use super::*;

/// The reason, if it is refused. A refused command must change nothing.
#[track_caller]
fn refusal(cluster: &Cluster, command: &str) -> Option<String> {
    let document = cluster.json(command, &[]);
    let reason = items(&document["preview"]["refusals"]).first()?["reason"].as_str().unwrap();
    assert_eq!(document["total"], 0, "{command}");
    Some(reason.to_owned())
}

/// Each case is a refused ending of the command, an accepted one, and a part of the reason.
#[track_caller]
fn check(cluster: &Cluster, start: &str, cases: &[(&str, &str, &str)]) {
    for (refused, accepted, words) in cases {
        let reason = refusal(cluster, &format!("{start} {refused}"));
        assert!(reason.as_ref().is_some_and(|it| it.contains(words)), "{refused}: {reason:?}");
        assert_eq!(refusal(cluster, &format!("{start} {accepted}")), None, "{accepted}");
    }
}

#[test]
fn new_topics() {
    let cases = [
        ("ledger", "ledger --if-not-exists", "already exists"),
        ("pay_eu", "pay_e", "collides with that of topic pay.eu"),
        ("a/b", "a-b", "not a legal name"),
        ("a --partitions 0", "a --partitions 1", "above 0"),
        ("a --partitions 10001", "a --partitions 11", "at most 10,000"),
        ("a --replication-factor 4", "a --replication-factor 3", "3 brokers are registered"),
        ("a --replica-assignment 1:4", "a --replica-assignment 1:3", "broker 4 is not"),
        ("a --replica-assignment 1:1", "a --replica-assignment 1,1", "twice"),
        ("a --replica-assignment 1:2,3", "a --replica-assignment 1:2,3:1", "different numbers"),
        ("a --config retention.ms=1d", "a --config retention.ms=1", "integer"),
        ("a --config retention.sm=1", "a --config retention.ms=-1", "mean retention.ms?"),
    ];
    check(&Cluster::new(), "kafka-topics --create --topic", &cases);
}

#[test]
fn existing_topics() {
    let cluster = Cluster::new();
    let absent = [("ledge", "ledge --if-exists", "topic ledge does not exist")];
    check(&cluster, "kafka-topics --delete --topic", &absent);
    check(&cluster, "kafka-topics --alter --partitions 9 --topic", &absent);
    let cases = [
        ("1", "3", "already has 2 partitions"),
        ("2", "3", "already has 2 partitions"),
        ("3 --replica-assignment 1:2:3", "3 --replica-assignment 1:2:3,1:2:3,1:2:3", "every"),
        ("3 --replica-assignment 1,2,3", "3 --replica-assignment 9:8:7,1:2:3,3:2:1", "is 3"),
    ];
    check(&cluster, "kafka-topics --alter --topic ledger --partitions", &cases);
}

#[test]
fn topic_configs() {
    let cases = [
        ("ledge --add-config segment.ms=9", "ledger --add-config segment.ms=9", "does not exist"),
        (
            "ledger --add-config retention.ms=-2",
            "ledger --add-config retention.ms=-1",
            "-1 or more",
        ),
        (
            "ledger --add-config cleanup.policy=compact,delete",
            "ledger --add-config 'cleanup.policy=[compact,delete]'",
            "KEY=[VALUE]",
        ),
        (
            "ledger --add-config segment.ms=9,cleanup.policy=remove",
            "ledger --add-config segment.ms=9,cleanup.policy=compact",
            "one of compact, delete",
        ),
        ("ledge --delete-config segment.ms", "ledger --delete-config segment.ms", "does not exist"),
    ];
    check(&Cluster::new(), "kafka-configs --alter --topic", &cases);
}

#[test]
fn broker_configs() {
    let threads = config(4, "2", "num.io.threads", Some("8"));
    let elr = feature("eligible.leader.replicas.version", 1);
    let cases = [
        ("9 --add-config num.io.threads=8", "3 --add-config num.io.threads=8", "not registered"),
        ("x --add-config num.io.threads=8", "1 --add-config plugin.key=8", "must be its ID"),
        ("1 --add-config log.retention.hours=1", "1 --add-config log.retention.ms=1", "file only"),
        ("1 --add-config num.io.threads=0", "1 --add-config super.users=User:a", "1 or more"),
        ("2 --add-config num.io.threads=17", "2 --add-config num.io.threads=16", "doubled"),
        ("2 --add-config num.io.threads=3", "3 --add-config num.io.threads=3", "halved"),
        (
            "1 --add-config min.insync.replicas=2",
            "1 --add-config num.partitions=2 --bootstrap-controller c:9093",
            "eligible leader replicas",
        ),
    ];
    check(&Cluster::with(KAFKA_4_1, &[threads, elr]), "kafka-configs --alter --broker", &cases);
}

#[test]
fn quotas_and_credentials() {
    let add = [
        ("producer_byte_rate=1MB", "producer_byte_rate=1048576", "without a unit"),
        ("producer_byte_rate=1.5", "request_percentage=1.5", "integer"),
        ("producer_byte_rate=0", "producer_byte_rate=1", "above 0"),
        ("connection_creation_rate=1", "controller_mutation_rate=1", "unknown quota"),
        ("SCRAM-SHA-256=x", "'SCRAM-SHA-256=[password=x]'", "[password=...]"),
        (
            "'SCRAM-SHA-256=[iterations=4095,password=x]'",
            "'SCRAM-SHA-256=[iterations=16384,password=x]'",
            "4096 to 16384",
        ),
        (
            "'SCRAM-SHA-256=[password=x],SCRAM-SHA-512=[password=x]'",
            "producer_byte_rate=1,consumer_byte_rate=1",
            "a command of its own",
        ),
    ];
    let delete = [
        ("consumer_byte_rate", "producer_byte_rate", "not set"),
        ("SCRAM-SHA-256", "SCRAM-SHA-512", "has no SCRAM-SHA-256 credential"),
    ];
    let cluster = Cluster::new();
    check(&cluster, "kafka-configs --alter --user alice --add-config", &add);
    check(&cluster, "kafka-configs --alter --user alice --delete-config", &delete);
}

#[test]
fn acls() {
    let cluster = Cluster::new();
    let cases = [
        ("alice --topic a", "User:alice --topic a", "needs a type"),
        ("User:a", "User:a --cluster", "no resource"),
        ("User:a --group g --operation Write", "User:a --group g --operation Read", "no operation"),
        (
            "User:a --topic a --operation Read,Write",
            "User:a --topic a --operation READ",
            "one name",
        ),
        (
            "User:a --topic a --resource-pattern-type match",
            "User:a --topic a --resource-pattern-type prefixed",
            "literal or prefixed",
        ),
    ];
    check(&cluster, "kafka-acls --add --allow-principal", &cases);
    check(&cluster, "kafka-acls --topic a", &[("--add", "--remove", "needs --allow-principal")]);
}

#[test]
fn the_release_decides_what_is_certain() {
    const NEXT_RELEASE: i16 = 35;
    let is_refused = |level, options: &str| {
        let command = format!("kafka-configs --alter --topic ledger {options}");
        refusal(&Cluster::with(level, &[]), &command).is_some()
    };
    for (options, refusing, accepting) in [
        ("--add-config segment.bytes=1000", KAFKA_4_1, KAFKA_3_9),
        ("--add-config message.downconversion.enable=true", KAFKA_4_1, KAFKA_3_9),
        ("--add-config future.key=1", KAFKA_4_1, NEXT_RELEASE),
    ] {
        assert!(is_refused(refusing, options) && !is_refused(accepting, options), "{options}");
    }
}

#[test]
fn a_reassignment_names_the_line_of_each_refused_partition() {
    let json = r#"{"partitions": [
        {"topic": "ledge", "partition": 0, "replicas": [1]},
        {"topic": "ledger", "partition": 2, "replicas": [1]},
        {"topic": "ledger", "partition": 1, "replicas": [1, 2, 3]},
        {"topic": "ledger", "partition": 0, "replicas": [1, 2, 4]}
    ]}"#;
    let document = Cluster::new().json(json, &[]);
    let lines = items(&document["preview"]["refusals"]).iter().map(|it| it["line"].as_u64());
    assert_eq!(lines.flatten().collect_vec(), [2, 3, 5]);
}

#[test]
fn a_reassignment_cannot_list_a_partition_twice() {
    let entry =
        |number| format!(r#"{{"topic":"ledger","partition":{number},"replicas":[3,2,1]}},"#);
    let check_pair = |second| {
        let entries = entry(0) + entry(second).trim_end_matches(',');
        refusal(&Cluster::new(), &format!(r#"{{"partitions": [{entries}]}}"#))
    };
    assert_eq!(check_pair(0).as_deref(), Some("this partition is listed twice"));
    assert_eq!(check_pair(1), None);
}

#[test]
fn a_command_without_the_address_of_the_others_undoes_nothing() {
    let cluster = Cluster::new();
    let remove = "kafka-acls --remove --force --topic ledger";
    let add = "kafka-acls --add --allow-principal User:alice --operation Read --topic ledger";
    let address = "--bootstrap-server a:9092";
    assert!(cluster.changes(format!("{remove}\n{add}")).is_empty());
    assert!(cluster.changes(format!("{remove} {address}\n{add} {address}")).is_empty());

    let document = cluster.json(format!("{remove} {address}\n{add}"), &[]);
    assert_eq!(document["preview"]["refusals"][0]["line"], 2);
    assert_eq!(document["changes"][0]["action"], "removed");
}

#[test]
fn a_refusal_fails_in_every_format_whatever_is_selected() {
    let cluster = Cluster::new();
    let script = format!("set -e\nkafka-topics --delete \\\n --topic ledge\n{CUT_LEDGER}");
    let all: [&[&str]; 7] = [
        &["--only", "acls", "--fail-on", "high"],
        &["--fail-on", "never"],
        &["--where", "kind = acl"],
        &["--count-by", "kind"],
        &["-o", "jsonl"],
        &["-o", "csv"],
        &["-o", "markdown"],
    ];
    for options in all {
        let output = cluster.preview(&script, options);
        let text = output.out + &output.err;
        assert_eq!(output.status, 1, "{options:?}: {text}");
        for words in ["Kafka would refuse 1 ", "line 2", "topic ledge does not exist"] {
            assert_eq!(text.matches(words).count(), 1, "{options:?}: {text}");
        }
    }
    let table = cluster.preview(&script, &["--count-by", "kind", "-o", "markdown"]);
    assert!(table.out.contains("topic ledge does not exist"), "{}", table.out);
    assert_eq!(cluster.preview(&script, &["-q", "--only", "acls"]).status, 1);

    // The later line is rated too, and no approval would let the file pass.
    let output = cluster.preview(&script, &["--fail-on", "high"]);
    assert!(output.out.contains("retention.ms"), "{}", output.out);
    assert!(!(output.out + &output.err).contains("--ignore"));
}
