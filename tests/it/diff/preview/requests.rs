//! What the options of Kafka's tools mean.

use super::*;

/// The changes without their risks.
#[track_caller]
fn objects(cluster: &Cluster, script: &str) -> Vec<String> {
    let changes = cluster.changes(script);
    changes.iter().map(|line| line.rsplit_once(" [").unwrap().0.to_owned()).collect()
}

#[test]
fn entities_are_named_in_any_of_their_forms() {
    let cluster = Cluster::new();
    let rate = "--add-config consumer_byte_rate=1e6";
    for (options, object) in [
        (format!("--user-defaults {rate}"), "quota:user=<default>/consumer_byte_rate"),
        (format!("--user a --client b {rate}"), "quota:client-id=b,user=a/consumer_byte_rate"),
        (
            format!(
                "--entity-type clients --entity-type users --entity-default --entity-name a {rate}"
            ),
            "quota:client-id=<default>,user=a/consumer_byte_rate",
        ),
        (
            "--ip 10.0.0.1 --add-config connection_creation_rate=50".into(),
            "quota:ip=10.0.0.1/connection_creation_rate",
        ),
        ("--broker 2 --add-config num.io.threads=9".into(), "config:BROKER:2/num.io.threads"),
        (
            "--entity-type brokers --entity-default --add-config num.io.threads=9".into(),
            "config:BROKER:/num.io.threads",
        ),
        (
            "--group g --add-config consumer.session.timeout.ms=50000".into(),
            "config:GROUP:g/consumer.session.timeout.ms",
        ),
        (
            "--client-metrics m --add-config interval.ms=5000".into(),
            "config:CLIENT_METRICS:m/interval.ms",
        ),
        (
            "--user b --add-config 'SCRAM-SHA-256=[iterations=8192,password=a,b=c]'".into(),
            "scram:b/SCRAM-SHA-256",
        ),
    ] {
        let script = format!("kafka-configs --alter {options}");
        assert_eq!(objects(&cluster, &script), [format!("added {object}")]);
    }
}

#[test]
fn brackets_group_a_value_with_commas() {
    let script = "kafka-configs --alter --topic ledger --delete-config retention.ms \
                  --add-config 'cleanup.policy=[compact,delete],segment.ms=600000,'";
    let document = Cluster::new().json(script, &[]);
    let values = items(&document["changes"]).iter().map(|it| it["fields"][0]["after"].as_str());
    assert_eq!(values.collect_vec(), [Some("compact,delete"), None, Some("600000")]);
}

#[test]
fn each_command_sees_the_earlier_ones() {
    let script = "kafka-topics --create --topic a.b --partitions 1 --replication-factor 3\n\
                  kafka-topics --create --topic a.b --if-not-exists\n\
                  kafka-topics --alter --topic a.b --partitions 2\n\
                  kafka-configs --alter --topic a.b --add-config retention.ms=1\n\
                  kafka-configs --alter --topic a.b --delete-config retention.ms\n\
                  kafka-acls --add --allow-principal User:a --topic a.b\n\
                  kafka-acls --remove --topic a.b\n\
                  kafka-topics --delete --topic a.b\n\
                  kafka-topics --delete --topic a.b --if-exists\n\
                  kafka-topics --create --topic a_b --partitions 1 --replication-factor 3";
    assert_eq!(Cluster::new().changes(script), ["added topic:a_b []"]);
}

#[test]
fn producer_and_consumer_stand_for_their_operations() {
    let cluster = Cluster::new();
    let added = |options: &str| {
        let script = format!("kafka-acls --add --allow-principal User:a --topic t {options}");
        let lines = objects(&cluster, &script);
        lines.iter().map(|line| line.split(' ').skip(3).take(2).join(" ")).join(", ")
    };
    assert_eq!(added(""), "ALL TOPIC");
    assert_eq!(added("--operation describeconfigs"), "DESCRIBE_CONFIGS TOPIC");
    assert_eq!(added("--consumer --group g"), "DESCRIBE TOPIC, READ GROUP, READ TOPIC");
    assert_eq!(added("--producer --group g"), "CREATE TOPIC, DESCRIBE TOPIC, WRITE TOPIC");
    assert_eq!(
        added("--producer --idempotent --transactional-id x"),
        "CREATE TOPIC, DESCRIBE TOPIC, DESCRIBE TRANSACTIONAL_ID, IDEMPOTENT_WRITE CLUSTER, \
         WRITE TOPIC, WRITE TRANSACTIONAL_ID"
    );
    assert_eq!(added("--cluster"), "ALL CLUSTER, ALL TOPIC");
    assert_eq!(added("--cluster --resource-pattern-type prefixed"), "ALL TOPIC");

    let existing = "kafka-acls --add --allow-principal User:alice --topic ledger --operation Read";
    assert!(cluster.changes(existing).is_empty());
}

#[test]
fn a_removal_is_a_filter() {
    let more = [
        acl(Uuid([0x61; 16]), ("*", 3), ("User:all", "*"), 3, 3),
        acl(Uuid([0x62; 16]), ("ledger", 4), ("User:prefix", "*"), 3, 3),
        acl(Uuid([0x63; 16]), ("ledger", 3), ("User:host", "10.0.0.1"), 3, 3),
        acl(Uuid([0x64; 16]), ("ledger2", 4), ("User:other", "*"), 3, 3),
    ];
    let cluster = Cluster::with(KAFKA_4_1, &more);
    for (options, users) in [
        ("", "alice host"),
        ("--operation Write", "alice host"),
        ("--producer", "alice host"),
        ("--resource-pattern-type prefixed", "prefix"),
        ("--resource-pattern-type any", "alice host prefix"),
        ("--resource-pattern-type MATCH", "alice all bob host prefix"),
        ("--allow-principal User:alice", ""),
        ("--allow-principal User:alice --operation Read", "alice"),
        ("--allow-principal User:alice --consumer --group g", "alice"),
        ("--deny-principal User:alice --operation Read", ""),
        ("--allow-principal User:host --operation Read", ""),
        ("--allow-principal User:host --operation Read --allow-host 10.0.0.1", "host"),
    ] {
        let lines = objects(&cluster, &format!("kafka-acls --remove --topic ledger {options}"));
        let mut removed = lines.iter().map(|line| line.split([' ', ':']).nth(2).unwrap());
        assert_eq!(removed.join(" "), users, "{options}");
    }
}

#[test]
fn a_removal_that_matches_nothing_is_mentioned() {
    let cluster = Cluster::new();
    let remove = "kafka-acls --remove --topic ledger --allow-principal User:alice";
    let output = cluster.preview(format!("set -e\n{remove}"), &["--fail-on", "high"]);
    assert_eq!(output.status, 0);
    let text = output.out + &output.err;
    assert!(text.contains("--remove matches no ACL on line 2"), "{text}");

    let output = cluster.preview(format!("{remove} --operation Read"), &[]);
    assert!(!(output.out + &output.err).contains("matches no ACL"));
}

#[test]
fn a_reassignment_is_rated_as_it_would_end() {
    let cluster = Cluster::new();
    let json = r#"{"version": 1, "partitions": [
        {"topic": "ledger", "partition": 0, "replicas": [3, 2], "log_dirs": ["any", "any"]},
        {"topic": "ledger", "partition": 1, "replicas": [2, 3, 1]}
    ]}"#;
    let end = partition_change(0)
        .set("Replicas", vec![3, 2])
        .set("Isr", vec![2, 3])
        .set("Leader", 3)
        .set("Directories", vec![D1; 2]);
    let real = kraftlens(["diff", arg(&cluster.path), arg(&cluster.after(&[end])), "-o", "json"]);
    let real: Value = serde_json::from_str(&real.out).unwrap();

    let previewed = cluster.json(json, &[]);
    assert_eq!(summarize(&previewed), summarize(&real));
    assert_eq!(previewed["changes"][0]["fields"], real["changes"][0]["fields"]);
    assert_eq!(previewed["changes"][0]["risks"][0]["code"], "replicas-lost");
    assert!(items(&previewed["caveats"]).is_empty(), "{previewed}");

    let with_path = cluster.json(json.replacen("any", "/data/2", 1), &[]);
    assert!(with_path["caveats"][0]["summary"].as_str().unwrap().contains("log directories"));
}
