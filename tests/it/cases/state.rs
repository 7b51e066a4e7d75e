//! Unusual cluster states in logs that are readable.

use super::{Case, contains_all, input};
use crate::cli::{arg, kraftlens};
use kraftlens::internal::base::problem::{Code, Severity};
use kraftlens::internal::model::availability::MinIsrResolver;
use kraftlens::internal::model::effective_configs::ConfigSource;
use serde_json::{Value, json};

#[test]
fn duplicate_topic_name_keeps_both_ids() {
    let case = Case::open_log("copies/two-histories/one-log");
    let [a, b] = ["slfoSOhPRbO9qUtxlEq3YQ", "QzfzwnS5SQicTjoRQIs8Jg"];
    let duplicate = case.sole_problem(Code::DuplicateTopicName, Severity::Error);
    assert!(
        contains_all(&duplicate.summary, &["__consumer_offsets", a, b]),
        "{}",
        case.context("both ids")
    );
    let other = &duplicate.conflict.as_ref().unwrap().0;
    let offsets = [&duplicate.location, other].map(|p| p.offset.unwrap().0);
    assert_eq!(offsets, [163, 40], "{}", case.context("both offsets"));
    assert_eq!(case.batch_position(duplicate), 3479, "{}", case.context("position of the second"));
    let (first, _) = case.log.find_at_location(other).unwrap();
    assert_eq!(first.position().0, 1050, "{}", case.context("position of the first"));
    assert!(
        duplicate.kafka_behavior.as_deref().unwrap().contains("controller would stop"),
        "{}",
        case.context("Kafka")
    );
    case.assert_children("/image/topics/byId", &[b, a], "both by id");
    for (id, partitions, name_taken) in [(a, 2, true), (b, 1, false)] {
        let topic = case.fields(&format!("/image/topics/byId/{id}"));
        assert_eq!(topic["partitions"], partitions, "{}", case.context("partitions"));
        assert_eq!(
            topic["nameTaken"],
            name_taken,
            "{}",
            case.context("whether another topic took the name")
        );
    }
    let named = case.fields("/image/topics/byName/__consumer_offsets");
    assert_eq!(named["id"], b, "{}", case.context("the name resolves to the newer topic"));
    case.assert_info_shows_error(&[a, b]);
}

#[test]
fn log_beside_partition_dirs_is_read() {
    let case = Case::open_log("disks/partition-without-topic-id/data");
    case.assert_no_problems();
    assert_eq!(
        case.field("/image/topics/byName/orders", "id"),
        "SLv6ZqGcT4a0qgAT-nhGQQ",
        "{}",
        case.context("id")
    );
    for partition in [0, 1] {
        let p = case.fields(&format!("/image/topics/byName/orders/{partition}"));
        assert_eq!(p["replicas"], json!([1]), "{}", case.context("replicas"));
        assert_eq!(
            p["directories"],
            json!(["pwCWj9KqQ1CAoT9D8-Vljg"]),
            "{}",
            case.context("directory")
        );
    }
    let case = Case::open_log("disks/partitions-differ-from-metadata/data");
    case.assert_no_problems();
    for (topic, id, partitions) in [
        ("test-topic", "xTpfpobnRA6px8HaxVRzZg", 4),
        ("orders", "SLv6ZqGcT4a0qgAT-nhGQQ", 4),
        ("billing", "dACGMxXZRKa8ypq9dvMgmA", 1),
    ] {
        let facts = case.fields(&format!("/image/topics/byName/{topic}"));
        assert_eq!(facts["id"], id, "{}", case.context(topic));
        assert_eq!(facts["partitions"], partitions, "{}", case.context(topic));
    }
    let created = case.fields("/image/topics/byName/test-topic");
    assert_eq!(created["originOffset"], 21, "{}", case.context("created again at"));
    assert_eq!(
        created["originTime"],
        "2026-01-01T00:00:01.500Z",
        "{}",
        case.context("created again when")
    );
    assert_eq!(
        case.field("/image/topics/byName/billing/0", "replicas"),
        json!([2, 3]),
        "{}",
        case.context("billing")
    );
}

#[test]
fn reserved_directory_ids_are_shown_by_name() {
    let [migrating, unassigned, lost] =
        ["AAAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"];
    let a = Case::open_log("partitions/reserved-directory-ids/a-level-14");
    a.assert_no_problems();
    let p = a.fields("/image/topics/byName/orders/0");
    assert_eq!(p["replicas"], json!([1, 2, 3, 4]), "{}", a.context("replicas"));
    assert_eq!(
        p["directories"],
        json!([migrating, migrating, migrating, migrating]),
        "{}",
        a.context("all MIGRATING")
    );
    assert_eq!(p["addingReplicas"], json!([3, 4]), "{}", a.context("adding"));
    a.assert_info_codes(&[]);
    a.assert_info_shows(&["1 being reassigned"]);

    let b = Case::open_log("partitions/reserved-directory-ids/b-level-19");
    b.assert_no_problems();
    let p = b.fields("/image/topics/byName/orders/0");
    let real = "pwCWj9KqQ1CAoT9D8-Vljg";
    assert_eq!(p["directories"], json!([real, unassigned, lost]), "{}", b.context("directories"));
    let ran = kraftlens(["cat", arg(&input(&b.name)), "/image/topics/byName/orders/0"]);
    assert!(ran.out.contains(&format!("{real}, UNASSIGNED, LOST")), "{}", b.context("by name"));

    let c = Case::open_log("partitions/reserved-directory-ids/c-length-mismatch");
    let code = Code::DirectoryCountMismatch;
    c.assert_problems(Severity::Error, &[(code, 9), (code, 12)]);
    for problem in c.problems(Severity::Error) {
        let parts = ["3 replicas", "2 directories"];
        assert!(contains_all(&problem.summary, &parts), "{}", c.context("both lengths"));
    }
    assert_eq!(
        c.field("/image/topics/byName/orders", "partitions"),
        0,
        "{}",
        c.context("orders-0 is not applied")
    );
    let kept = c.field("/image/topics/byName/audit/0", "replicas");
    assert_eq!(kept, json!([1, 2]), "{}", c.context("audit-0 stays"));
    c.assert_info_shows_error(&[]);
}

#[test]
fn clear_elr_record_empties_elr() {
    for (part, b0_elr, b0_epoch) in [("after-first", json!([2]), 7), ("after-both", json!([]), 8)] {
        let case = Case::open_log(&format!("partitions/elr-cleared/{part}"));
        case.assert_problems(Severity::Error, &[]);
        let a0 = case.fields("/image/topics/byName/a/0");
        assert_eq!(a0["isr"], json!([0]), "{}", case.context("a-0 isr"));
        assert_eq!(a0["elr"], json!([]), "{}", case.context("a-0 elr"));
        assert_eq!(a0["lastKnownElr"], json!([]), "{}", case.context("a-0 last known"));
        assert_eq!(a0["partitionEpoch"], 1, "{}", case.context("a-0 epoch"));
        assert_eq!(
            case.field("/image/topics/byName/a/1", "partitionEpoch"),
            0,
            "{}",
            case.context("a-1")
        );
        let b0 = case.fields("/image/topics/byName/b/0");
        assert_eq!(b0["isr"], json!([1]), "{}", case.context("b-0 isr"));
        assert_eq!(b0["elr"], b0_elr, "{}", case.context("b-0 elr"));
        assert_eq!(b0["partitionEpoch"], b0_epoch, "{}", case.context("b-0 epoch"));
        let image = case.state.image();
        let min = MinIsrResolver::new(image);
        let value = |topic: &str| {
            let topic = image.topics().by_name(topic).unwrap();
            min.for_partition(topic, topic.partition(0).unwrap())
        };
        assert_eq!(
            value("a"),
            (1, ConfigSource::Broker),
            "{}",
            case.context("a-0: its leader's config")
        );
        assert_eq!(
            value("b"),
            (2, ConfigSource::ClusterDefault),
            "{}",
            case.context("b-0: the default")
        );
        case.assert_info_shows(&["1 under min ISR", "the leading broker's dynamic config"]);
    }
}

#[test]
fn offline_partitions_show_isr_and_elr() {
    let case = Case::open_log("partitions/offline");
    case.assert_problems(Severity::Error, &[]);
    for (n, leader, isr, elr, known) in [
        (0, Value::Null, json!([]), json!([2]), json!([])),
        (1, Value::Null, json!([]), json!([]), json!([3])),
        (2, Value::Null, json!([4]), json!([5]), json!([])),
        (3, json!(3), json!([3]), json!([]), json!([])),
    ] {
        let p = case.fields(&format!("/image/topics/byName/orders/{n}"));
        let found = [&p["leader"], &p["isr"], &p["elr"], &p["lastKnownElr"]];
        assert_eq!(
            found,
            [&leader, &isr, &elr, &known],
            "{}",
            case.context(&format!("orders-{n}"))
        );
        let recovery = if n == 3 { "RECOVERING" } else { "RECOVERED" };
        assert_eq!(p["leaderRecoveryState"], recovery, "{}", case.context("recovery state"));
    }
    for id in 1..=6 {
        let fenced = case.field(&format!("/image/cluster/brokers/{id}"), "fenced");
        assert_eq!(fenced, [1, 2, 4].contains(&id), "{}", case.context(&format!("broker {id}")));
    }
    case.assert_info_codes(&["broker-down", "offline-partition", "recovering-partition"]);
    case.assert_info_shows(&["Brokers 1, 2 and 4", "3 offline", "1, 2 and 4: down"]);
}

#[test]
fn static_default_and_override_keep_their_origins() {
    let case = Case::open_log("configs/static-default-and-override");
    // "A 4.4.0 controller stops on it". Nothing else is reported.
    case.assert_problems(Severity::Info, &[(Code::DraftVersion, 59)]);
    case.assert_problems(Severity::Warning, &[]);
    case.assert_problems(Severity::Error, &[]);
    case.assert_provenance(74, 1, "2026-01-01T00:00:04.250Z");
    case.assert_children("/static-configs", &["1", "2"], "broker 3 reports none");
    for (broker, threads) in [(1, "2"), (2, "8")] {
        let path = format!("/static-configs/{broker}");
        assert_eq!(
            case.field(&format!("{path}/num.io.threads"), "value"),
            threads,
            "{}",
            case.context(&path)
        );
        assert_eq!(
            case.field(&format!("{path}/num.network.threads"), "value"),
            "3",
            "{}",
            case.context(&path)
        );
        let origin = case.field(&format!("{path}/num.io.threads"), "originOffset");
        assert_eq!(origin, 59, "{}", case.context("from the snapshot"));
    }
    let silent = case.field("/image/cluster/brokers/3", "staticConfigs");
    assert_eq!(silent, serde_json::Value::Null, "{}", case.context("broker 3: not recorded"));
    let default = case.fields("/image/configs/BROKER/num.io.threads");
    assert_eq!(default["value"], "4", "{}", case.context("cluster default"));
    assert_eq!(default["originOffset"], 70, "{}", case.context("set after the checkpoint"));
    assert_eq!(default["originTime"], "2026-01-01T00:00:04.000Z", "{}", case.context("set when"));
    let set = case.log.file_batches(&case.log.segments()[0]);
    let set = set.rev().find(|b| b.header.base_offset.0 <= 70).unwrap();
    assert_eq!(set.position().0, 2317, "{}", case.context("position of its batch"));
    let own = case.fields("/image/configs/BROKER:2/num.io.threads");
    assert_eq!(own["value"], "6", "{}", case.context("override of broker 2"));
    assert_eq!(own["afterSnapshot"], false, "{}", case.context("in the snapshot"));
    case.assert_info_shows(&["1 and 2: reported static configs", "3: reported no static configs"]);
}

#[test]
fn default_empty_and_named_quota_entities_differ() {
    let case = Case::open_log("configs/default-quotas");
    case.assert_no_problems();
    let mut found = Vec::new();
    for entity in case.names("/image/clientQuotas") {
        let path =
            format!("/image/clientQuotas/{}", kraftlens::internal::query::tree::quote(&entity));
        found.push((entity, case.fields(&path).to_string()));
    }
    found.sort();
    let rate = |value: &str| format!(r#"{{"producer_byte_rate":{value}}}"#);
    let mut expected = [
        ("user<default>", rate("1000.0")),
        ("clientId<default>", rate("2000.0")),
        ("clientId<default>_user(alice)", rate("3000.0")),
        ("ip<default>", r#"{"connection_creation_rate":4.0}"#.to_owned()),
        ("user(<default>)", rate("5000.0")),
        ("clientId<default>_user<default>", rate("7000.0")),
        ("user()", rate("8000.0")),
    ]
    .map(|(entity, quotas)| (entity.to_owned(), quotas));
    expected.sort();
    assert_eq!(found, expected, "{}", case.context("seven quotas, each once, bob's gone"));
    case.assert_info_shows(&["7 quotas"]);
}

#[test]
fn fresh_cluster_shows_empty_dirs() {
    let case = Case::open_log("records/nearly-empty-cluster");
    case.assert_no_problems();
    for path in [
        "/image/topics/byName",
        "/image/topics/byId",
        "/image/configs",
        "/image/clientQuotas",
        "/image/acls/byId",
        "/image/delegationToken",
        "/image/scram/SCRAM-SHA-256",
        "/image/scram/SCRAM-SHA-512",
    ] {
        case.assert_children(path, &[], "empty groups are shown as empty");
    }
    let next = case.kafka_text("/image/producerIds/nextProducerId");
    assert_eq!(next.trim(), "-1", "{}", case.context("Kafka's text for no producer id"));
    let dir = input(&case.name);
    let found = kraftlens(["find", arg(&dir)]);
    assert_eq!(found.status, 0, "{}", case.context("find succeeds from the root"));
    let paths: Vec<_> = found.out.lines().collect();
    assert!(paths.len() > 30, "{}", case.context("find lists many paths"));
    for path in paths {
        assert_eq!(case.tree().find(path).len(), 1, "{}", case.context(&format!("{path} opens")));
    }
    case.assert_info_codes(&[]);
    case.assert_info_shows(&["Topics none"]);
}

#[test]
fn removed_replica_in_the_elr_is_no_invalid_state() {
    let path = input("partitions/removed-replica-in-elr/moved");
    let output = kraftlens(["audit", arg(&path), "--fail-on=error"]);
    assert_eq!(output.status, 0, "{}", output.out);
}
