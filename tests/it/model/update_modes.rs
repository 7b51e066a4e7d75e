//! Whether a config can change without a restart. `tests/oracle/configs.rs` compares the modes of
//! all keys with Kafka's jars.

use super::applied_configs::{Cluster, KAFKA_4_4};
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{config, feature};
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

fn drift_problem(cluster: &Cluster) -> Value {
    ask(cluster, "audit", &["--only", "static-config-drift"])["clusters"][0]["problems"][0].clone()
}

/// Checks that the help is to restart, and returns whether a note points to the guide.
#[track_caller]
fn points_to_guide(problem: &Value) -> bool {
    let fixes = problem["fixes"].to_string();
    assert!(fixes.contains("restart") && !fixes.contains("kafka-configs.sh"), "{fixes}");
    problem.to_string().contains("docs/static-configs.md")
}

#[test]
fn the_release_decides_the_mode_and_the_note() {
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
        assert_eq!(
            points_to_guide(&drift_problem(&cluster)),
            mode == "cluster-wide",
            "{key} at {release}"
        );
    }
}

#[test]
fn aligning_the_retention_comes_with_a_warning() {
    let problem = drift_problem(&drifted(KAFKA_4_4, "log.retention.hours", ["1", "24"], ""));
    assert!(points_to_guide(&problem));
    assert_eq!(items(&problem["fixes"]).last().unwrap()["onlyIf"]["kind"], "dangerous");
}

// KAFKA-17584: on Kafka 3.7.1, a cluster-wide message.max.bytes cut this retention to 7 days.
#[test]
fn files_alone_get_no_advice_to_set_a_default() {
    let sizes = ["1000000", "2000000"];
    let cluster = drifted(KAFKA_3_6, "message.max.bytes", sizes, "log.retention.hours=720");
    let audit = ["audit", &cluster.files[0], &cluster.files[1]];
    for release in [&["--release=3.7"][..], &["--release=4.4"], &[]] {
        let answer = run_json(&[&audit, release].concat());
        assert!(points_to_guide(&answer["configFiles"]["problems"][0]), "{answer}");
    }
}

#[test]
fn broker_of_an_unknown_release_may_forget_its_retention() {
    const KEY: &str = "message.max.bytes";
    for (level, retention, is_advised) in [
        (KAFKA_3_6, "log.retention.hours=720", false),
        (KAFKA_3_6, "log.retention.ms=2592000000", true),
        (KAFKA_3_9_OR_4_0, "log.retention.hours=720", true),
    ] {
        // The registered broker runs Kafka 4.4. Of the other, there is only a file.
        let version = feature("metadata.version", level);
        let default = config(4, "", KEY, Some("2000000"));
        let deletion = config(4, "", KEY, None);
        let mut before = Cluster::new(KAFKA_4_4, &[""], &[version.clone(), default.clone()]);
        let after = Cluster::new(KAFKA_4_4, &[""], &[version, default, deletion]);
        let joining = Cluster::new(KAFKA_4_4, &["", retention], &[]);
        before.files.clone_from(&joining.files);

        let script = kraftlens(before.args("diff", &[arg(&after.log()), "-o", "commands"])).out;
        assert_eq!(script.contains("--add-config"), is_advised, "{script}");
        assert_eq!(script.contains("KAFKA-17584"), !is_advised, "{script}");
    }
}
