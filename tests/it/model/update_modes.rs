//! Whether a config can change without a restart. `tests/oracle/configs.rs` compares the modes of
//! all keys with Kafka's jars.

use super::applied_configs::{Cluster, KAFKA_4_4};
use crate::cli::{items, run_json};
use serde_json::{Value, json};

/// The highest metadata.version of each release.
const KAFKA_3_6: i16 = 14;
const KAFKA_3_9: i16 = 21;
const KAFKA_3_9_OR_4_0: i16 = 22;
const KAFKA_4_5: i16 = 34;

fn ask(cluster: &Cluster, command: &str, more: &[&str]) -> Value {
    run_json(&Vec::from_iter(cluster.args(command, more).iter().map(String::as_str)))
}

/// Two brokers whose files have `common`, and these values of `key`.
fn drifted(release: i16, key: &str, values: [&str; 2], common: &str) -> Cluster {
    let [one, other] = values.map(|value| format!("{key}={value}\n{common}"));
    Cluster::new(release, &[&one, &other], &[])
}

/// The fix that gives all brokers the same value.
fn aligning_fix(cluster: &Cluster) -> Value {
    let answer = ask(cluster, "audit", &["--only", "static-config-drift"]);
    let fixes = items(&answer["clusters"][0]["problems"][0]["fixes"]);
    fixes.last().unwrap().clone()
}

fn promises_no_restart(cluster: &Cluster) -> bool {
    let fix = aligning_fix(cluster).to_string();
    assert!(fix.contains("restart"), "{fix}");
    fix.contains("kafka-configs.sh")
}

#[test]
fn the_release_decides_the_mode_and_the_advice() {
    for (release, key, mode) in [
        (KAFKA_4_4, "num.io.threads", json!("cluster-wide")),
        (KAFKA_4_4, "queued.max.requests", json!("read-only")),
        (KAFKA_4_4, "sasl.login.refresh.buffer.seconds", json!("per-broker")),
        (KAFKA_4_4, "remote.log.reader.threads", json!("cluster-wide")),
        (KAFKA_3_9, "remote.log.reader.threads", json!("read-only")),
        (KAFKA_3_9_OR_4_0, "remote.log.reader.threads", Value::Null),
        (KAFKA_4_5, "num.io.threads", Value::Null),
    ] {
        let cluster = drifted(release, key, ["11", "12"], "");
        for table in ["effective-configs", "config-differences"] {
            let answer = ask(&cluster, "list", &[table, "--where", &format!("name = {key}")]);
            assert_eq!(answer["rows"][0]["name"], key);
            assert_eq!(answer["rows"][0]["updateMode"], mode, "{key} in {table} at {release}");
        }
        assert_eq!(promises_no_restart(&cluster), mode == "cluster-wide", "{key} at {release}");
    }
}

#[test]
fn a_dynamic_change_comes_with_its_limits() {
    // A broker can at most double a thread count.
    for (counts, is_accepted) in
        [(["10", "20"], true), (["10", "21"], false), (["40", "10"], false)]
    {
        let cluster = drifted(KAFKA_4_4, "background.threads", counts, "");
        assert_eq!(promises_no_restart(&cluster), is_accepted, "{counts:?}");

        let of_files = run_json(&["audit", &cluster.files[0], &cluster.files[1]]).to_string();
        assert_eq!(of_files.contains("needs no restart"), is_accepted, "{of_files}");
    }

    let retention = aligning_fix(&drifted(KAFKA_4_4, "log.retention.hours", ["1", "24"], ""));
    assert_eq!(retention["onlyIf"]["kind"], "dangerous");
    assert!(retention.to_string().contains("kafka-configs.sh"), "{retention}");
    assert!(retention.to_string().contains("server.properties"), "{retention}");
}

// KAFKA-17584: the dynamic config would cut the retention from 30 days to 7.
#[test]
fn no_dynamic_change_is_advised_that_makes_a_broker_forget_its_retention() {
    let sizes = ["1000000", "2000000"];
    for (release, retention, is_safe) in [
        (KAFKA_3_6, "log.retention.hours=720", false),
        (KAFKA_3_6, "log.retention.ms=2592000000", true),
        (KAFKA_3_9, "log.retention.hours=720", true),
    ] {
        let cluster = drifted(release, "message.max.bytes", sizes, retention);
        assert_eq!(promises_no_restart(&cluster), is_safe, "{retention} at {release}");
    }
}
