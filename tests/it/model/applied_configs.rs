//! Which value a broker applies, and that all commands mean the same by a difference.

use crate::cli::{arg, items, kraftlens, only_cluster, problems, run_json};
use crate::support::builder::{self, T, broker, config, feature, feature_range, partition, topic};
use crate::support::has_facts;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::PathBuf;
use tempfile::TempDir;

/// The highest metadata.version of Kafka 3.9 and of 4.4, and one that 3.9 has as unstable.
const KAFKA_3_9: i16 = 21;
pub(super) const KAFKA_4_4: i16 = 33;
const KAFKA_3_9_OR_4_0: i16 = 22;

/// A log with one broker for each entry of `lines`, and a complete file for each that ends with it.
pub(super) struct Cluster {
    temp: TempDir,
    pub(super) files: Vec<String>,
}

impl Cluster {
    pub(super) fn new(max_level: i16, lines: &[&str], records: &[RecordBuilder]) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let mut log = vec![feature("metadata.version", KAFKA_3_9)];
        let mut files = Vec::new();
        for (id, line) in (1..).zip(lines) {
            let registration = record("RegisterBrokerRecord", 3).set("BrokerId", id);
            let features = vec![feature_range("metadata.version", 7, max_level)];
            log.push(registration.set("Features", features).set("Fenced", false));

            let path = temp.path().join(format!("{id}.properties"));
            let text = format!(
                "process.roles=broker\nnode.id={id}\nlisteners=PLAINTEXT://broker-{id}:9092\n\
                 controller.listener.names=CONTROLLER\nlog.dirs=/data\n\
                 controller.quorum.voters=11@a:9093,12@b:9093,13@c:9093\n{line}"
            );
            std::fs::write(&path, text).unwrap();
            files.push(arg(&path).to_owned());
        }
        log.extend_from_slice(records);
        builder::write(&temp.path().join("log"), &log);
        Self { temp, files }
    }

    pub(super) fn log(&self) -> PathBuf {
        self.temp.path().join("log")
    }

    /// The arguments of a command on the log with all files.
    pub(super) fn args(&self, command: &str, more: &[&str]) -> Vec<String> {
        let mut args = vec![command.to_owned(), arg(&self.log()).to_owned()];
        args.extend(more.iter().map(|word| (*word).to_owned()));
        args.extend(self.files.iter().map(|file| format!("--server-properties={file}")));
        args
    }

    /// The value, the source and the ignored sources of a key on each broker.
    pub(super) fn effective(&self, key: &str) -> Value {
        let args = self.args("list", &["effective-configs", "--where", &format!("name = {key}")]);
        let table = run_json(&Vec::from_iter(args.iter().map(String::as_str)));
        let rows = items(&table["rows"]).iter();
        rows.map(|row| json!([row["value"], row["source"], row["ignored"]])).collect()
    }

    pub(super) fn has_problem(&self, code: &str) -> bool {
        let args = self.args("audit", &[]);
        let cluster = only_cluster(&Vec::from_iter(args.iter().map(String::as_str)));
        problems(&cluster).iter().any(|problem| problem["code"] == code)
    }

    /// The answer of a command on the files alone.
    fn on_files(&self, command: &str, more: &[&str]) -> Value {
        let mut args = vec![command];
        args.extend(self.files.iter().map(String::as_str));
        run_json(&[&args[..], more].concat())
    }
}

pub(super) fn cluster_default(key: &str, value: &str) -> RecordBuilder {
    config(4, "", key, Some(value))
}

// Kafka 4.4.0 accepts these, and its authorizer goes on with the values from the file.
#[test]
fn a_dynamic_setting_of_the_authorizer_hides_no_drift() {
    for (key, open, closed) in [
        ("allow.everyone.if.no.acl.found", "true", "false"),
        ("super.users", "User:eve", "User:admin"),
    ] {
        let usual = format!("{key}={closed}");
        let lines = [&*usual, &*usual, &format!("{key}={open}")];
        let cluster = Cluster::new(KAFKA_4_4, &lines, &[cluster_default(key, closed)]);

        assert_eq!(cluster.effective(key)[2], json!([open, "file", ["cluster-default"]]));
        assert!(cluster.has_problem("static-config-drift"), "{key}");
        assert!(cluster.has_problem("ignored-broker-config"), "{key}");
    }
}

#[test]
fn a_setting_that_a_custom_authorizer_may_apply_is_deleted_only_with_a_condition() {
    for (class, has_condition) in [
        ("org.apache.kafka.metadata.authorizer.StandardAuthorizer", false),
        ("com.example.Authorizer", true),
    ] {
        let line = format!("authorizer.class.name={class}");
        let default = [cluster_default("super.users", "User:admin")];
        let cluster = Cluster::new(KAFKA_4_4, &[&line], &default);
        let page = kraftlens(cluster.args("audit", &["--only=ignored-broker-config"])).out;
        assert!(page.contains("--delete-config super.users"), "{page}");
        assert_eq!(page.contains("no custom authorizer"), has_condition, "{page}");
    }
}

#[test]
fn a_default_that_is_too_large_a_step_hides_no_drift() {
    const KEY: &str = "num.io.threads";
    let default = [cluster_default(KEY, "8")];
    let applied = json!(["8", "cluster-default", []]);

    let refused = Cluster::new(KAFKA_4_4, &["", "", "num.io.threads=2"], &default);
    let assumed = json!([null, "assumed-static", ["cluster-default"]]);
    assert_eq!(refused.effective(KEY), json!([applied, applied, assumed]));
    assert!(refused.has_problem("static-config-drift"));

    // One broker has checked each step, so brokers that start alike have all taken it.
    for lines in [["", "num.io.threads=4"], ["num.io.threads=2"; 2]] {
        let cluster = Cluster::new(KAFKA_4_4, &lines, &default);
        assert_eq!(cluster.effective(KEY), json!([applied, applied]), "{lines:?}");
        assert!(!cluster.has_problem("static-config-drift"), "{lines:?}");
    }
}

#[test]
fn an_ignored_value_has_no_risk() {
    let before = Cluster::new(KAFKA_4_4, &[""], &[]);
    for (key, value, has_risk) in [
        ("allow.everyone.if.no.acl.found", "true", false),
        ("default.replication.factor", "0", false),
        ("log.retention.ms", "1", true),
    ] {
        let after = Cluster::new(KAFKA_4_4, &[""], &[cluster_default(key, value)]);
        let diff = run_json(&[
            "diff",
            arg(&before.log()),
            arg(&after.log()),
            "--server-properties",
            &after.files[0],
        ]);
        assert_eq!(!items(&diff["changes"][0]["risks"]).is_empty(), has_risk, "{diff}");
    }
}

#[test]
fn a_default_is_that_of_the_release() {
    const KEY: &str = "log.message.timestamp.after.max.ms";
    for (max_level, value, source) in [
        (KAFKA_3_9, Some("9223372036854775807"), "default"),
        (KAFKA_4_4, Some("3600000"), "default"),
        (KAFKA_3_9_OR_4_0, None, "assumed-default"),
        (99, None, "assumed-default"),
    ] {
        let cluster = Cluster::new(max_level, &[""], &[]);
        assert_eq!(cluster.effective(KEY), json!([[value, source, []]]), "{max_level}");
    }

    // Both releases have this default.
    let cluster = Cluster::new(KAFKA_3_9_OR_4_0, &[""], &[]);
    assert_eq!(cluster.effective("num.io.threads"), json!([["8", "default", []]]));
}

#[test]
fn a_key_of_a_later_release_is_not_read() {
    const KEY: &str = "follower.fetch.last.tiered.offset.enable";
    let line = format!("{KEY}=true");
    let default = [cluster_default(KEY, "true")];

    let old = Cluster::new(KAFKA_3_9, &[&line], &default);
    assert_eq!(old.effective(KEY), json!([[null, "not-read", ["cluster-default"]]]));
    let new = Cluster::new(KAFKA_4_4, &[&line], &default);
    assert_eq!(new.effective(KEY), json!([["true", "cluster-default", []]]));
}

fn config_row(page: &str, key: &str) -> Option<String> {
    page.lines().find(|line| line.starts_with(&format!("  {key} "))).map(str::to_owned)
}

#[test]
fn a_topic_shows_all_that_it_inherits() {
    let records = [
        topic("clicks", T),
        partition(T, 0, &[1, 2]),
        cluster_default("log.retention.bytes", "1000000"),
        config(4, "2", "message.max.bytes", Some("2000")),
        // This broker has no replica of the topic.
        config(4, "3", "log.segment.bytes", Some("2000000")),
    ];
    let cluster = Cluster::new(KAFKA_4_4, &["log.roll.hours=1"; 3], &records);
    let page = kraftlens(cluster.args("cat", &["clicks"])).out;

    for (key, facts) in [
        ("retention.bytes", &["1000000", "cluster default"][..]),
        ("max.message.bytes", &["2000", "broker 2", "per broker"]),
        ("segment.ms", &["3600000", "static"]),
        ("retention.ms", &["604800000", "default"]),
    ] {
        assert!(has_facts(&config_row(&page, key).unwrap(), facts), "{key}: {page}");
    }
    assert_eq!(config_row(&page, "segment.bytes"), None);
}

#[test]
fn a_reported_default_was_set_by_nobody() {
    let temp = tempfile::tempdir().unwrap();
    let reported = [("log.segment.bytes", Some("1073741824")), ("compression.type", Some("lz4"))];
    let records =
        [broker(1, 3, KAFKA_4_4, "a", &reported), topic("clicks", T), partition(T, 0, &[1])];
    builder::write(temp.path(), &records);

    let page = kraftlens(["cat", arg(temp.path()), "clicks"]).out;
    assert!(config_row(&page, "compression.type").is_some(), "{page}");
    assert_eq!(config_row(&page, "segment.bytes"), None);
}

/// The keys that `audit` reports as different in files alone.
fn keys_in_audit(answer: &Value) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for problem in items(&answer["configFiles"]["problems"]) {
        if problem["code"] == "static-config-drift" || problem["code"] == "config-mismatch" {
            for object in items(&problem["subjects"]["objects"]) {
                keys.insert(object["key"].as_str().unwrap().to_owned());
            }
        }
    }
    keys
}

#[test]
fn audit_and_the_table_agree_on_what_differs() {
    const MAP: &str = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL";
    const AUTH: &str = "ssl.client.auth=required";
    const LISTENER_AUTH: &str = "listener.name.plaintext.ssl.client.auth";
    for (usual, odd, expected) in [
        ("", "num.partitions=7", Some("num.partitions")),
        ("", "default.replication.factor=2", Some("default.replication.factor")),
        ("broker.rack=a", "", Some("broker.rack")),
        ("broker.rack=a", "broker.rack=b", None),
        ("", "log.retention.hours=24", Some("log.retention.ms")),
        ("log.retention.hours=24", "log.retention.ms=1000", Some("log.retention.ms")),
        ("log.retention.hours=24", "log.retention.ms=86400000", None),
        ("log.retention.hours=24", "log.retention.minutes=1440", None),
        ("", "log.roll.ms=604800000", None),
        ("", "controller.quorum.voters=13@c:9093,11@alias:9093,12@b:9093", None),
        ("super.users=User:a;User:b", "super.users=User:b; User:a", None),
        ("super.users=User:a;User:b", "super.users=User:a", Some("super.users")),
        ("", "allow.everyone.if.no.acl.found=FALSE", None),
        ("super.users=User:a;User:b", "super.users=User:a,User:b", Some("super.users")),
        (MAP, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,X:SSL", None),
        (
            MAP,
            "listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL",
            Some("listener.security.protocol.map"),
        ),
        // Kafka 4.4.0: a listener without a value of its own uses that of the bare key.
        (AUTH, &format!("{AUTH}\n{LISTENER_AUTH}=required"), None),
        (AUTH, &format!("{AUTH}\n{LISTENER_AUTH}=none"), Some(LISTENER_AUTH)),
        ("", "listener.name.PLAINTEXT.ssl.client.auth=required", None),
        ("", "inter.broker.protocol.version=3.5", None),
        ("host.name=a", "host.name=b", None),
        ("", "ssl.keystore.password=secret", None),
        ("", "listener.name.other.max.connections=5", None),
        (
            "",
            "listener.name.plaintext.max.connections=5",
            Some("listener.name.plaintext.max.connections"),
        ),
    ] {
        let cluster = Cluster::new(KAFKA_4_4, &[usual, usual, odd], &[]);
        let expected = BTreeSet::from_iter(expected.map(str::to_owned));

        let table = cluster.on_files("list", &["config-differences"]);
        let names = items(&table["rows"]).iter().map(|row| row["name"].as_str().unwrap());
        assert_eq!(BTreeSet::from_iter(names.map(str::to_owned)), expected, "{odd}: {table}");
        assert_eq!(keys_in_audit(&cluster.on_files("audit", &[])), expected, "{odd}");
    }
}

#[test]
fn a_broker_that_has_not_registered_is_compared_too() {
    for (line, has_drift) in [("log.retention.bytes=1048576", true), ("", false)] {
        let mut cluster = Cluster::new(KAFKA_4_4, &["", ""], &[]);
        let with_new_broker = Cluster::new(KAFKA_4_4, &["", "", line], &[]);
        cluster.files.clone_from(&with_new_broker.files);
        assert_eq!(cluster.has_problem("static-config-drift"), has_drift);
    }
}

#[test]
fn files_alone_show_a_broker_without_the_listener_for_replication() {
    let usual = "listeners=A://:1,B://:2\ninter.broker.listener.name=A";
    for (odd, is_reported) in [("listeners=B://:2", true), ("listeners=A://:1,B://:2", false)] {
        let odd = format!("{odd}\ninter.broker.listener.name=B");
        let cluster = Cluster::new(KAFKA_4_4, &[usual, usual, &odd], &[]);
        let keys = keys_in_audit(&cluster.on_files("audit", &[]));
        assert_eq!(keys.contains("inter.broker.listener.name"), is_reported);
    }
}

/// Before 3.7, Kafka does not cap min.insync.replicas at the number of replicas.
#[test]
fn a_new_topic_that_refuses_all_writes_fails_the_gate_for_settings() {
    let old = [feature("metadata.version", 7), cluster_default("min.insync.replicas", "2")];
    let before = Cluster::new(7, &["", ""], &old);
    for (replicas, status) in [(&[1][..], 1), (&[1, 2], 0)] {
        let new = [topic("t", T), partition(T, 0, replicas)];
        let after = Cluster::new(7, &["", ""], &[&old[..], &new].concat());
        let logs = [before.log(), after.log()];
        let gate = [
            "diff",
            arg(&logs[0]),
            arg(&logs[1]),
            "--only",
            "settings",
            "--fail-on",
            "under-min-isr",
        ];
        assert_eq!(kraftlens(gate).status, status, "{replicas:?}");
    }
}

#[test]
fn controllers_must_agree_on_who_has_access() {
    let controller = "process.roles=controller\nlisteners=CONTROLLER://:9093";
    let open = format!("{controller}\nallow.everyone.if.no.acl.found=true");
    for (first, is_reported) in [(controller, true), (&open, false)] {
        let cluster = Cluster::new(KAFKA_4_4, &[first, &open, ""], &[]);
        let keys = keys_in_audit(&cluster.on_files("audit", &[]));
        assert_eq!(keys.contains("allow.everyone.if.no.acl.found"), is_reported);
    }
}

#[test]
fn a_listener_that_loses_its_protection_is_a_high_risk() {
    let secure = "listeners=A://:1\nlistener.security.protocol.map=A:SASL_SSL,B:SSL,CONTROLLER:SSL";
    let directory = |lines: &str| {
        let cluster = Cluster::new(KAFKA_4_4, &[lines], &[]);
        let node = cluster.temp.path();
        std::fs::rename(cluster.log(), node.join("__cluster_metadata-0")).unwrap();
        std::fs::rename(&cluster.files[0], node.join("server.properties")).unwrap();
        let identity = "version=1\nnode.id=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\n";
        std::fs::write(node.join("meta.properties"), identity).unwrap();
        cluster.temp
    };

    let before = directory(secure);
    for (old, new, status) in
        [("A:SASL_SSL", "A:SASL_PLAINTEXT", 1), ("A://", "B://", 1), ("B:SSL", "B:SASL_SSL", 0)]
    {
        let after = directory(&secure.replace(old, new));
        let gate =
            ["diff", arg(before.path()), arg(after.path()), "--fail-on", "listener-weakened"];
        let ran = kraftlens(gate);
        assert_eq!(ran.status, status, "{new}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn the_tree_compares_brokers_and_not_defaults() {
    let differs = |key: &str| {
        let filter = format!("broker = 1 and name = {key}");
        let table =
            run_json(&["list", "sample-snapshots/demo", "static-configs", "--where", &filter]);
        table["rows"][0]["differs"].clone()
    };
    // All brokers have 4 fetchers, and broker 3 has fewer threads.
    assert_eq!(differs("num.replica.fetchers"), false);
    assert_eq!(differs("num.io.threads"), true);
}

#[test]
fn a_wrong_key_beside_the_right_one_is_a_note() {
    for (lines, severity) in [
        ("log.retention.days=30", "warning"),
        ("replication.factor=3", "warning"),
        ("max.request.size=5000000", "warning"),
        ("max.request.size=5000000\nmessage.max.bytes=5000000", "info"),
        ("logs.dir=/logs\nlog.dir=/data", "info"),
    ] {
        let cluster = Cluster::new(KAFKA_4_4, &[lines], &[]);
        let answer = cluster.on_files("audit", &[]);
        let problem = &answer["configFiles"]["problems"][0];
        assert_eq!(problem["code"], "unread-config", "{lines}");
        assert_eq!(problem["severity"], severity, "{lines}");
        assert_eq!(kraftlens(["audit", &cluster.files[0]]).status, i32::from(severity != "info"));
    }
}
