//! Answers go by the value in effect, whatever its unit, synonym or layer. `tests/judge spelling`
//! checks the same on random clusters.

use super::applied_configs::{Cluster, KAFKA_4_4, cluster_default};
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{self, T, broker, config, feature, partition, topic};
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::record::RecordBuilder;
use serde_json::{Value, json};

const DRIFT: &str = "static-config-drift";
const ONE_DAY: &str = "log.retention.hours=24";

fn ask(cluster: &Cluster, command: &str, more: &[&str]) -> Value {
    run_json(&Vec::from_iter(cluster.args(command, more).iter().map(String::as_str)))
}

fn find(cluster: &Cluster, code: &str) -> Option<Value> {
    let answer = ask(cluster, "audit", &[]);
    items(&answer["clusters"][0]["problems"]).iter().find(|it| it["code"] == code).cloned()
}

fn orders(replicas: &[i32]) -> Vec<RecordBuilder> {
    vec![topic("orders", T), partition(T, 0, replicas)]
}

// On Kafka 4.4.0, deleting this default cut the retention to one day.
#[test]
fn hours_in_the_file_take_over_from_a_default_in_milliseconds() {
    let week = [cluster_default("log.retention.ms", "604800000")];
    for (line, next, is_shadowed) in [(ONE_DAY, "86400000 ", true), ("", "604800000 ", false)] {
        let cluster = Cluster::new(KAFKA_4_4, &[line; 2], &week);
        let table = ask(&cluster, "list", &["configs"]);
        assert!(table["rows"][0]["withoutIt"].as_str().unwrap().starts_with(next), "{table}");
        assert_eq!(find(&cluster, "shadowed-static-config").is_some(), is_shadowed);
    }
}

#[test]
fn an_override_is_drift_unless_it_is_tuning() {
    for (key, value, is_drift) in [
        ("log.retention.ms", "3600000", true),
        ("log.retention.ms", "86400000", false),
        ("log.roll.ms", "3600000", false),
        ("num.io.threads", "12", false),
    ] {
        let cluster = Cluster::new(KAFKA_4_4, &[ONE_DAY; 3], &[config(4, "2", key, Some(value))]);
        assert_eq!(cluster.has_problem(DRIFT), is_drift, "{key}={value}");
    }
}

#[test]
fn deleting_an_override_is_advised_only_with_the_value_that_follows() {
    let hour = [config(4, "3", "log.retention.ms", Some("3600000"))];
    let mut cluster = Cluster::new(KAFKA_4_4, &[ONE_DAY; 3], &hour);
    let deletion = |cluster: &Cluster| {
        let drift = find(cluster, DRIFT).unwrap();
        items(&drift["fixes"]).iter().find(|fix| !fix["command"].is_null()).cloned()
    };

    // A longer retention deletes nothing, so it needs no warning.
    let fix = deletion(&cluster).unwrap();
    assert!(fix["summary"].as_str().unwrap().contains("1 day") && fix["onlyIf"].is_null(), "{fix}");
    cluster.files.pop();
    assert_eq!(deletion(&cluster), None);
}

#[test]
fn every_drifted_setting_is_shown_whole_and_the_riskiest_first() {
    let odd = "background.threads=5\nauto.create.topics.enable=false\nlog.retention.minutes=60\n\
        transaction.state.log.replication.factor=2\nmin.insync.replicas=2\n\
        authorizer.class.name=com.acme.Authorizer";
    let cluster = Cluster::new(KAFKA_4_4, &[ONE_DAY, ONE_DAY, odd], &[]);
    let mut pages = Vec::new();
    for args in [&["audit"][..], &["list", "config-differences"]] {
        let files = Vec::from_iter(cluster.files.iter().map(String::as_str));
        let (_, out, _) = run_in_process([args, &files].concat(), true);
        pages.push(String::from_utf8(out).unwrap());
    }
    insta::assert_snapshot!(pages.join("\n"));
}

#[test]
fn drift_in_files_alone_fails_junit_until_a_baseline_accepts_it() {
    let temp = tempfile::tempdir().unwrap();
    let baseline = temp.path().join("accepted.json");
    let audit = |odd: &str, more: &[&str]| {
        let cluster = Cluster::new(KAFKA_4_4, &["", "", odd], &[]);
        let files = Vec::from_iter(cluster.files.iter().map(String::as_str));
        kraftlens([&["audit"], &files[..], more].concat())
    };

    let first = audit("num.io.threads=16", &["-o", "junit", "--write-baseline", arg(&baseline)]);
    assert!(first.out.contains(&format!("type=\"{DRIFT}\"")), "{}", first.out);
    assert_eq!(audit("num.io.threads=16", &["--baseline", arg(&baseline)]).status, 0);
    assert_eq!(audit("num.io.threads=4", &["--baseline", arg(&baseline)]).status, 1);
}

#[test]
fn a_topic_has_the_least_safe_value_unless_an_unknown_broker_could_change_it() {
    let lines = ["log.retention.ms=-1\nlog.cleanup.policy=compact", ONE_DAY, ""];
    for (replicas, expected) in [
        (&[1][..], json!([-1, "compact", []])),
        (&[1, 2], json!([86_400_000, "compact,delete", ["retention.ms", "cleanup.policy"]])),
        (&[1, 3], json!([null, null, []])),
        (&[1, 2, 3], json!([null, "compact,delete", ["retention.ms", "cleanup.policy"]])),
        (&[3], json!([null, null, []])),
    ] {
        let mut cluster = Cluster::new(KAFKA_4_4, &lines, &orders(replicas));
        cluster.files.pop();
        let row = &ask(&cluster, "list", &["topics"])["rows"][0];
        assert_eq!(
            json!([row["retention.ms"], row["cleanup.policy"], row["configsDiffer"]]),
            expected
        );

        for filter in ["retention.ms < 7d", "retention.ms < 604800000"] {
            let ran = kraftlens(cluster.args("list", &["topics", "--where", filter]));
            assert_eq!(ran.out.contains("orders"), replicas.contains(&2), "{replicas:?}");
            assert_eq!(ran.err.contains("--server-properties"), replicas.contains(&3));
        }
    }
}

#[test]
fn a_retention_that_was_overwritten_before_the_oldest_snapshot_is_unknown() {
    let ledger = |copy: &str, at: &str| {
        let path = format!("sample-snapshots/aged/{copy}");
        let columns = "--columns=retention.ms";
        run_json(&["list", &path, "topic:ledger", columns, "--at", at])["rows"][0].clone()
    };
    assert_eq!(ledger("kept", "03:31:51")["unknownFields"], json!(["retention.ms"]));
    assert_eq!(
        ledger("kept", "03:31:55")["retention.ms"],
        ledger("whole", "03:31:55")["retention.ms"]
    );
}

#[test]
fn static_configs_are_listed_from_files_without_their_secrets() {
    let cluster = Cluster::new(KAFKA_4_4, &["num.io.threads=4\nssl.key.password=hunter2"], &[]);
    let table = ask(&cluster, "list", &["static-configs"]);
    let row = items(&table["rows"]).iter().find(|row| row["name"] == "num.io.threads").unwrap();
    assert_eq!(
        json!([row["value"], row["source"], row["staticFile"]]),
        json!(["4", "file", cluster.files[0]])
    );
    assert!(!table.to_string().contains("hunter2"));
}

#[test]
fn a_broker_stays_in_its_registered_rack_until_it_restarts() {
    let registration = [broker(1, 3, KAFKA_4_4, "a", &[])];
    for (line, severity) in [("broker.rack=b", Some(json!("warning"))), ("broker.rack=a", None)] {
        let lines = format!("{line}\nlisteners=EXT://:9092");
        let cluster = Cluster::new(KAFKA_4_4, &[&lines], &registration);
        assert_eq!(cluster.effective("broker.rack")[0][0], "a");
        let pending = find(&cluster, "pending-config-change");
        assert_eq!(pending.map(|it| it["severity"].clone()), severity);
    }
}

/// A node's directory with its file, in a cluster whose only broker has this ID.
fn one_broker(id: i32, roles: &str, line: &str, more: &[RecordBuilder]) -> tempfile::TempDir {
    let temp = tempfile::tempdir().unwrap();
    let node = [feature("metadata.version", KAFKA_4_4), broker(id, 0, KAFKA_4_4, "a", &[])];
    builder::write(
        &temp.path().join("__cluster_metadata-0"),
        &[&node, &orders(&[id])[..], more].concat(),
    );
    let identity = format!("version=1\nnode.id={id}\ncluster.id={T}");
    std::fs::write(temp.path().join("meta.properties"), identity).unwrap();
    let file = format!("node.id={id}\nprocess.roles={roles}\nlisteners=PLAINTEXT://:9092\n{line}");
    std::fs::write(temp.path().join("server.properties"), file).unwrap();
    temp
}

#[test]
fn two_clusters_are_compared_by_what_their_topics_inherit() {
    let month = "2592000000";
    let production = one_broker(4, "broker", "log.retention.hours=720", &[]);
    for (line, record, only, status) in [
        (ONE_DAY, None, "topics", 1),
        (ONE_DAY, None, "static-configs", 1),
        ("log.retention.minutes=43200", None, "topics", 0),
        (ONE_DAY, Some(cluster_default("log.retention.ms", month)), "topics", 0),
        (ONE_DAY, Some(config(2, "orders", "retention.ms", Some(month))), "topics", 0),
        ("", Some(config(2, "orders", "retention.ms", Some("86400000"))), "topics", 1),
    ] {
        let staging = one_broker(1, "broker,controller", line, record.as_slice());
        let [old, new] = [&production, &staging].map(|dir| arg(dir.path()));
        let ran = kraftlens([
            "diff",
            old,
            new,
            "--by-name",
            "--only",
            only,
            "--fail-on",
            "retention-cut",
        ]);
        assert_eq!(ran.status, status, "{line}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn a_controllers_file_does_not_show_what_topics_inherit() {
    let combined = one_broker(1, "broker,controller", ONE_DAY, &[]);
    let controller = one_broker(4, "broker", "", &[]);
    let identity = format!("version=1\nnode.id=9\ncluster.id={T}");
    std::fs::write(controller.path().join("meta.properties"), identity).unwrap();
    let file = "node.id=9\nprocess.roles=controller\nlisteners=CONTROLLER://:9093";
    std::fs::write(controller.path().join("server.properties"), file).unwrap();

    for (old, new, risk, status) in [
        (&controller, &combined, "high", 2),
        (&combined, &controller, "high", 2),
        (&controller, &combined, "retention-shortened", 2),
        (&controller, &combined, "topic-removed", 0),
        (&controller, &combined, "unclean-election-enabled", 0),
        (&controller, &controller, "high", 2),
        (&controller, &controller, "extreme-value", 2),
        (&controller, &controller, "unclean-election-enabled", 0),
    ] {
        let [old, new] = [old, new].map(|dir| arg(dir.path()));
        let ran = kraftlens(["diff", old, new, "--by-name", "--only=topics", "--fail-on", risk]);
        assert_eq!(ran.status, status, "{risk}: {}{}", ran.out, ran.err);
    }

    let path = arg(controller.path());
    assert_eq!(
        run_json(&["diff", path, path, "--by-name"])["caveats"][0]["code"],
        "unknown-configs"
    );
}

const BY_NAME: [&str; 3] = ["--by-name", "--ignore", "static-configs"];

/// The status of `diff --fail-on high` on four brokers, of which 2, 3 and 4 have `orders`.
fn high_gate(before: &[RecordBuilder], change: RecordBuilder, options: &[&str]) -> i32 {
    let records = [&orders(&[2, 3, 4]), before].concat();
    let old = Cluster::new(KAFKA_4_4, &[""; 4], &records);
    let new = Cluster::new(KAFKA_4_4, &[""; 4], &[records, vec![change]].concat());
    kraftlens([&["diff", arg(&old.log()), arg(&new.log()), "--fail-on=high"], options].concat())
        .status
}

#[test]
fn a_retention_is_rated_by_the_policy_on_each_replica() {
    let retention = |value| config(2, "orders", "retention.ms", Some(value));
    for (compacting, status) in [(&["1"][..], 1), (&["1", "2", "3"], 1), (&["2", "3", "4"], 0)] {
        for (old, new) in [
            (retention("604800000"), retention("60000")),
            (
                cluster_default("log.retention.ms", "604800000"),
                cluster_default("log.retention.ms", "60000"),
            ),
        ] {
            let mut before = vec![old];
            for broker in compacting {
                before.push(config(4, broker, "log.cleanup.policy", Some("compact")));
            }
            assert_eq!(high_gate(&before, new.clone(), &[]), status, "{compacting:?}");
            assert_eq!(high_gate(&before, new, &BY_NAME), status, "{compacting:?}");
        }
    }
}

#[test]
fn one_replica_with_a_higher_or_lower_min_isr_is_a_risk_in_another_cluster() {
    let min_isr = |broker, value| config(4, broker, "min.insync.replicas", Some(value));
    for (broker, value, status) in [("3", "3", 1), ("3", "1", 1), ("1", "3", 0), ("1", "1", 0)] {
        let found = high_gate(&[min_isr("", "2")], min_isr(broker, value), &BY_NAME);
        assert_eq!(found, status, "{value} on broker {broker}");
    }

    // The replicas of `orders` disagree in the same way in both clusters.
    let mixed = [min_isr("", "2"), min_isr("3", "1")];
    assert_eq!(high_gate(&mixed, min_isr("1", "3"), &BY_NAME), 0);
}

#[test]
fn a_config_is_no_risk_on_a_node_that_does_not_read_it() {
    for (roles, status) in [("controller", 0), ("broker,controller", 1)] {
        let old = one_broker(1, roles, "offsets.retention.minutes=525600", &[]);
        let new = one_broker(1, roles, "", &[]);
        let ran = kraftlens(["diff", arg(old.path()), arg(new.path()), "--fail-on=high"]);
        assert_eq!(ran.status, status, "{roles}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn a_new_topic_is_rated_by_the_min_isr_that_it_inherits() {
    let default = [cluster_default("min.insync.replicas", "2")];
    let before = Cluster::new(KAFKA_4_4, &[""; 3], &default);
    for (replicas, status) in [(&[1][..], 0), (&[1, 2], 1), (&[1, 2, 3], 0)] {
        let after = Cluster::new(KAFKA_4_4, &[""; 3], &[&default, &orders(replicas)[..]].concat());
        let gate = "--fail-on=min-isr-above-replicas";
        assert_eq!(kraftlens(["diff", arg(&before.log()), arg(&after.log()), gate]).status, status);
    }
}
