//! A risk that depends on Kafka's placement, or on an unseen replication factor, is not certain.

use super::{Cluster, KAFKA_4_1, summarize};
use crate::cli::{arg, items};
use crate::support::builder::*;
use crate::support::samples;
use itertools::{Itertools as _, iproduct};
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;
use std::collections::BTreeSet;

const MIN_ISR_GATE: &str = "--fail-on=min-isr-above-replicas";

fn min_isr(broker: &str, value: i32) -> RecordBuilder {
    config(4, broker, "min.insync.replicas", Some(&value.to_string()))
}

#[test]
fn the_min_isr_of_one_broker_is_certain_only_if_every_placement_has_it() {
    let create = |value: i32, layout: &str| {
        let script = format!("kafka-topics --create --topic new {layout}");
        let cluster = Cluster::with(KAFKA_4_1, &[min_isr("1", value)]);
        cluster.preview(script, &[MIN_ISR_GATE, "--assume=defaults"])
    };
    let by_chance = create(2, "--replication-factor 2");
    assert_eq!(by_chance.status, 2);
    assert!(by_chance.err.contains("add --replica-assignment"), "{}", by_chance.err);
    let alike = Cluster::with(KAFKA_4_1, &[min_isr("", 2)]);
    let alike = alike.preview("kafka-topics --create --topic new", &[MIN_ISR_GATE]);
    assert!(alike.err.contains("Add `--assume default.replication.factor=1`"), "{}", alike.err);

    let compacts = config(4, "2", "log.cleanup.policy", Some("compact"));
    let mixed = Cluster::with(KAFKA_4_1, &[min_isr("1", 2), compacts]);
    let script = "kafka-topics --create --topic new --replication-factor 2";
    let mixed = mixed.preview(script, &[MIN_ISR_GATE, "--assume=defaults"]);
    assert_eq!(mixed.status, 2);
    assert!(mixed.out.contains("if Kafka chooses a broker whose min."), "{}", mixed.out);

    assert_eq!(create(3, "--replication-factor 3").status, 1);
    assert_eq!(create(2, "--replication-factor 3").status, 0);
    assert_eq!(create(2, "--replication-factor 2 --config min.insync.replicas=1").status, 0);
    assert_eq!(create(2, "--replica-assignment 1:2,2:3").status, 1);
    assert_eq!(create(2, "--replica-assignment 2:3,1:2").status, 1);
    assert_eq!(create(2, "--replica-assignment 2:3,3:2").status, 0);
}

#[test]
fn added_partitions_may_land_on_the_one_broker_that_compacts() {
    let grow = |policy: &str, assignment: &str| {
        let policy = config(4, "3", "log.cleanup.policy", Some(policy));
        let cluster =
            Cluster::with(KAFKA_4_1, &[policy, topic("pair", U), partition(U, 0, &[1, 2])]);
        let script = format!("kafka-topics --alter --topic pair --partitions 2 {assignment}");
        cluster.preview(script, &["--fail-on=keyed-partitions-added", "--assume=defaults"]).status
    };
    assert_eq!(grow("compact", ""), 2);
    assert_eq!(grow("delete", ""), 0);
    assert_eq!(grow("compact", "--replica-assignment 1:2,2:3"), 1);
    assert_eq!(grow("compact", "--replica-assignment 1:2,2:1"), 0);
}

/// Broker 1 has a config of its own. `racks` are those of brokers 1 to 3.
fn with_brokers_down(down: &[i32], racks: [&str; 3], own: (&str, &str)) -> Cluster {
    let brokers = (1..).zip(racks);
    let mut records =
        Vec::from_iter(brokers.map(|(id, rack)| {
            broker(id, 3, KAFKA_4_1, rack, &[]).set("Fenced", down.contains(&id))
        }));
    records.extend([
        config(4, "1", own.0, Some(own.1)),
        topic("pair", U),
        partition(U, 0, &[2, 3]),
    ]);
    Cluster::with(KAFKA_4_1, &records)
}

// Checked with the StripedReplicaPlacer of Kafka 3.7.1, 3.9.2 and 4.4.0.
#[test]
fn a_broker_that_is_down_gets_replicas_for_its_rack_or_if_too_few_run() {
    const RACKS: [&str; 3] = ["a", "b", "c"];
    const ONE_RACK: [&str; 3] = ["a"; 3];
    let create = "kafka-topics --create --topic new --replication-factor 2";
    let grow = "kafka-topics --alter --topic pair --partitions 2";
    let changes = [
        (create, ("min.insync.replicas", "2"), MIN_ISR_GATE),
        (grow, ("log.cleanup.policy", "compact"), "--fail-on=keyed-partitions-added"),
    ];
    let cases: [(&[i32], _, _); 7] = [
        (&[1], RACKS, 2),
        (&[1], ONE_RACK, 0),
        (&[2], RACKS, 2),
        (&[2], ONE_RACK, 1),
        (&[1, 2], ONE_RACK, 2),
        (&[1, 2, 3], RACKS, 2),
        (&[1, 2, 3], ONE_RACK, 2),
    ];
    for ((script, own, gate), (down, racks, status)) in iproduct!(changes, cases) {
        let cluster = with_brokers_down(down, racks, own);
        let output = cluster.preview(script, &[gate, "--assume=defaults"]);
        assert_eq!(output.status, status, "{down:?} of {racks:?}: {script}\n{}", output.out);
    }
}

#[test]
fn the_min_isr_of_one_broker_is_not_certain_if_the_controllers_factors_differ() {
    let files = tempfile::tempdir().unwrap();
    for (id, factor) in [(1, 2), (2, 2), (3, 2), (3001, 1), (3002, 2), (3003, 2)] {
        let text = format!("node.id={id}\ndefault.replication.factor={factor}\n");
        std::fs::write(files.path().join(format!("{id}.properties")), text).unwrap();
    }
    let status = |min_isrs: [i32; 3]| {
        let alter = "kafka-configs --alter --entity-type brokers --add-config min.insync.replicas";
        let lines = (1..).zip(min_isrs).map(|(id, it)| format!("{alter}={it} --entity-name {id}"));
        let script = lines.chain(["kafka-topics --create --topic new".to_owned()]).join("\n");
        let options = [MIN_ISR_GATE, "--only=topic:new", "--server-properties", arg(files.path())];
        Cluster::at(&samples().join("after.checkpoint")).preview(script, &options).status
    };
    assert_eq!([[1, 3, 1], [3, 3, 3]].map(status), [2, 1]);
}

/// The codes about the min ISR under this key, of the risks that pass a test.
fn min_isr_codes(document: &Value, key: &str, keep: fn(&Value) -> bool) -> BTreeSet<String> {
    let risks = items(&document["changes"]).iter().filter_map(|it| it[key].as_array()).flatten();
    let codes = risks.filter(|risk| keep(risk)).map(|risk| risk["code"].as_str().unwrap());
    codes.filter(|code| code.contains("min-isr")).map(String::from).collect()
}

#[test]
fn an_unseen_replication_factor_has_the_risks_of_each_that_it_could_be() {
    const KAFKA_3_6: i16 = 14;
    let fence = record("FenceBrokerRecord", 0).set("Id", 3).set("Epoch", 10i64);
    let mut old_release = vec![feature("metadata.version", KAFKA_3_6), min_isr("", 2)];
    old_release.extend([1, 2, 3].map(|id| broker(id, 3, KAFKA_3_6, "a", &[])));
    let clusters = [
        vec![min_isr("", 1)],
        vec![min_isr("", 2)],
        vec![min_isr("", 1), min_isr("1", 3)],
        vec![min_isr("", 3), fence],
        old_release,
    ];

    let own_values = ["", "--config min.insync.replicas=1", "--config min.insync.replicas=3"];
    for ((index, records), own) in iproduct!(clusters.iter().enumerate(), own_values) {
        let cluster = Cluster::with(KAFKA_4_1, records);
        let script = format!("kafka-topics --create --topic new {own}");
        let given = [1, 2, 3]
            .map(|factor| cluster.json(format!("{script} --replication-factor {factor}"), &[]));
        let [one, two, three] = given.each_ref().map(|it| min_isr_codes(it, "risks", |_| true));

        let unseen = cluster.json(&script, &[]);
        let by_default = min_isr_codes(&unseen, "risks", |_| true);
        let certain = min_isr_codes(&unseen, "risks", |risk| risk["condition"].is_null());
        let possible = min_isr_codes(&unseen, "possibleRisks", |_| true);
        assert_eq!(by_default, one, "cluster {index}: {script}");
        assert_eq!(certain, &(&one & &two) & &three, "cluster {index}: {script}");
        assert_eq!(&by_default | &possible, &(&one | &two) | &three, "cluster {index}: {script}");
    }
}

#[test]
fn a_default_size_is_used_only_if_it_is_known() {
    let cluster = Cluster::new();
    let script = "kafka-topics --create --topic new";
    let sizes = |document: &Value| {
        let fields = items(&document["changes"][0]["fields"]).iter();
        let sizes = fields.filter(|field| field["after"].is_number());
        sizes
            .map(|field| format!("{}={}", field["name"].as_str().unwrap(), field["after"]))
            .join(" ")
    };

    let unknown = cluster.json(script, &[]);
    assert_eq!(sizes(&unknown), "");
    assert_eq!(summarize(&unknown), ["added topic:new [single-replica]"]);
    assert!(unknown["changes"][0]["risks"][0]["condition"].is_string(), "{unknown}");

    let assumed = ["--assume=default.replication.factor=3", "--assume=num.partitions=6"];
    let known = cluster.json(script, &assumed);
    assert_eq!(sizes(&known), "partitions=6 replicationFactor=3");
    assert_eq!(summarize(&known), ["added topic:new []"]);

    let without_count =
        cluster.preview(format!("{script} --replication-factor 3"), &["--fail-on=low"]);
    assert_eq!(without_count.status, 0, "{}", without_count.err);
}

#[test]
fn a_recreated_topic_may_lose_replicas_to_the_default() {
    let script = "kafka-topics --delete --topic ledger\nkafka-topics --create --topic ledger";
    let lost = |options: &[&str]| {
        let document = Cluster::new().json(script, options);
        let mut risks = items(&document["changes"]).iter().flat_map(|it| items(&it["risks"]));
        risks.find(|risk| risk["code"] == "replicas-lost").map(|risk| risk["condition"].is_string())
    };
    assert_eq!(lost(&[]), Some(true));
    assert!(lost(&["--assume=default.replication.factor=2"]).is_some());
    assert_eq!(lost(&["--assume=default.replication.factor=3"]), None);
}

#[test]
fn a_min_isr_may_need_all_replicas_of_the_default() {
    let status = |min_isr: &str, options: &[&str]| {
        let cluster =
            Cluster::with(KAFKA_4_1, &[config(4, "", "min.insync.replicas", Some(min_isr))]);
        let options = [&[MIN_ISR_GATE], options].concat();
        cluster.preview("kafka-topics --create --topic new", &options).status
    };
    assert_eq!(status("3", &[]), 2);
    assert_eq!(status("1", &[]), 0);
    assert_eq!(status("3", &["--assume=default.replication.factor=3"]), 1);
    assert_eq!(status("2", &["--assume=default.replication.factor=3"]), 0);

    let gate = [MIN_ISR_GATE, "--only=topic:new"];
    let create = "kafka-topics --create --topic new";
    assert_eq!(Cluster::new().preview(create, &gate).status, 2, "both values are unseen");

    let one_broker = Cluster::at(&samples().join("kafka-3.9.2-static/controller-3001"));
    let script = format!(
        "kafka-configs --alter --entity-type brokers --entity-default \
         --add-config min.insync.replicas=2\n{create}"
    );
    assert_eq!(one_broker.preview(script, &gate).status, 0);
}
