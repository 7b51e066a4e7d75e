//! Runs the recipes in `docs/scripts.md` with bash, as written there.

use crate::cli::{arg, kraftlens};
use crate::support::builder::{
    LogBuilder, T, U, acl, broker, cluster, config, feature, partition, partition_change,
    producer_ids, scram, topic, write,
};
use crate::support::{copy_dir, project, samples};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::record::RecordBuilder;
use std::path::Path;
use std::process::Command;

/// Runs the `index`th shell block under a heading in `directory`. Returns the status, and stdout
/// with stderr.
fn run(heading: &str, index: usize, directory: &Path) -> (i32, String) {
    let page = std::fs::read_to_string(project().join("docs/scripts.md")).unwrap();
    let section = page.split("\n### ").find(|section| section.starts_with(heading)).expect(heading);
    let block = section.split("```sh\n").nth(index + 1).unwrap().split("```").next().unwrap();
    let block = block.replace("/var/lib/kafka", "kafka").replace("/etc/kafka/", "");
    let binary = Path::new(env!("CARGO_BIN_EXE_kraftlens")).parent().unwrap();
    let output = Command::new("bash")
        .args(["-ec", &block.replace("ssh node1 sudo ", "")])
        .env_clear()
        .env("PATH", format!("{}:{}", binary.display(), std::env::var("PATH").unwrap()))
        .current_dir(directory)
        .output()
        .unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

fn write_cluster(directory: &Path, changes: Vec<RecordBuilder>) {
    write(directory, &[cluster(), changes].concat());
}

#[test]
fn nightly_check_reports_drift_without_flapping() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("kafka/__cluster_metadata-0");
    write_cluster(&node, Vec::new());
    assert_eq!(run("A nightly", 0, temp.path()), (0, String::new()));

    // Routine changes of a day, copied while the last batch is half written.
    let routine = vec![
        partition_change(0).set("Leader", 2).set("Isr", vec![2, 3]),
        topic("__consumer_offsets", U),
        partition(U, 0, &[1, 2, 3]),
        producer_ids(9000),
        producer_ids(10_000),
    ];
    write_cluster(&node, routine);
    let segment =
        std::fs::File::options().write(true).open(node.join("00000000000000000000.log")).unwrap();
    segment.set_len(segment.metadata().unwrap().len() - 5).unwrap();
    assert_eq!(run("A nightly", 1, temp.path()), (0, String::new()));

    write_cluster(&node, vec![partition(T, 2, &[1, 2, 3])]);
    let (status, text) = run("A nightly", 1, temp.path());
    assert!(status == 1 && text.contains("topic t"), "{text}");
}

#[test]
fn nightly_audit_ignores_half_written_batch() {
    for (case, status) in
        [("segments/half-written-last-batch/a", 0), ("brokers/cluster-stopped/one-broker-down", 1)]
    {
        let temp = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(
            project().join("tests/data/cases").join(case),
            temp.path().join("kafka"),
        )
        .unwrap();
        assert_eq!(run("A nightly", 2, temp.path()).0, status, "{case}");
    }
}

/// Its credential is masked in a bundle.
fn small_cluster() -> Vec<RecordBuilder> {
    vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]),
        topic("t", T),
        partition(T, 0, &[1]),
        config(2, "t", "cleanup.policy", Some("delete")),
        config(2, "t", "retention.ms", Some("86400000")),
        scram("alice", 1, 1, 8192),
    ]
}

fn write_script(directory: &Path, retention: &str) {
    let text = format!("kafka-configs.sh --alter --topic t --add-config retention.ms={retention}");
    std::fs::write(directory.join("change.sh"), text).unwrap();
}

#[test]
fn pull_request_needs_fresh_copy_and_harmless_script() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("kafka/__cluster_metadata-0");
    std::fs::write(temp.path().join("server.properties"), "node.id=1\n").unwrap();
    let records = small_cluster();
    let rate = |retention: &str| {
        write_script(temp.path(), retention);
        run("Rate a pull", 0, temp.path())
    };

    write(&node, &records);
    let (status, text) = rate("172800000");
    assert!(status == 1 && !text.contains("retention.ms"), "{text}");

    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    LogBuilder::from_timed(records.iter().map(|record| (now, record))).write(&node);
    for (retention, expected) in [("172800000", 0), ("1000", 1)] {
        let (status, text) = rate(retention);
        assert!(status == expected && text.contains("retention.ms"), "{text}");
    }
}

#[test]
fn deployment_is_held_to_its_script() {
    let temp = tempfile::tempdir().unwrap();
    let mut records = small_cluster();
    for (name, retention) in [("before", "86400000"), ("after", "172800000")] {
        let node = temp.path().join(name);
        records.push(config(2, "t", "retention.ms", Some(retention)));
        write(&node.join("__cluster_metadata-0"), &records);
        let out = temp.path().join(format!("{name}.tar.gz"));
        assert_eq!(kraftlens(["bundle", arg(&node), "--out", arg(&out)]).status, 0);
    }

    for (retention, expected) in [("172800000", 0), ("1000", 1)] {
        write_script(temp.path(), retention);
        let (status, text) = run("Rate a pull", 1, temp.path());
        assert_eq!(status, expected, "{text}");
    }
}

#[test]
fn edited_files_are_rated() {
    let temp = tempfile::tempdir().unwrap();
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    copy_dir(&node, &temp.path().join("current/node"));
    for folder in ["current/configs", "edited"] {
        copy_dir(&samples().join("server-properties"), &temp.path().join(folder));
    }
    assert_eq!(run("Rate a pull", 2, temp.path()).0, 0);

    let file = temp.path().join("edited/broker-2.properties");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text + "log.retention.hours=2\n").unwrap();
    let (status, text) = run("Rate a pull", 2, temp.path());
    assert!(status == 1 && text.contains("from 7 days to 2 hours"), "{text}");

    std::fs::remove_file(temp.path().join("current/configs/broker-2.properties")).unwrap();
    let (status, text) = run("Rate a pull", 2, temp.path());
    assert!(status == 2 && text.contains("the server.properties of node 2;"), "{text}");
}

#[test]
fn gate_fails_on_high_risks_only() {
    let temp = tempfile::tempdir().unwrap();
    write_cluster(&temp.path().join("before"), Vec::new());
    for (changes, status) in [
        (
            vec![
                config(2, "t", "retention.ms", Some("1000")),
                partition_change(0).set("Leader", -1),
            ],
            0,
        ),
        (vec![config(2, "t", "min.insync.replicas", Some("1"))], 1),
        (vec![partition_change(0).set("RemovingReplicas", vec![3])], 1),
    ] {
        write_cluster(&temp.path().join("after"), changes);
        let (found, text) = run("A gate", 0, temp.path());
        assert!(found == status && !text.is_empty(), "{text}");
        assert_eq!(run("A gate", 1, temp.path()).0, status);
    }
}

#[test]
fn production_is_compared_with_its_standby_by_name() {
    let temp = tempfile::tempdir().unwrap();
    let write = |name: &str, id, partitions: &[&[i32]], more: Vec<RecordBuilder>| {
        let mut records = vec![feature("metadata.version", 25), topic("orders", id)];
        records.extend(
            (0..).zip(partitions).map(|(number, replicas)| partition(id, number, replicas)),
        );
        records.push(acl(id, ("orders", 3), ("User:alice", "*"), 3, 3));
        write(&temp.path().join(name), &[records, more].concat());
    };
    let internal = kraftlens::internal::base::ids::Uuid([77; 16]);
    write(
        "prod",
        T,
        &[&[1, 2], &[2, 3]],
        vec![topic("__consumer_offsets", internal), partition(internal, 0, &[1])],
    );
    for (partitions, more, status) in [
        (&[&[7, 8][..], &[9, 7]][..], vec![], 0),
        (&[&[7, 8], &[9]], vec![], 1),
        (&[&[7, 8]], vec![], 1),
        (&[&[7, 8], &[9, 7]], vec![config(2, "orders", "retention.ms", Some("432000000"))], 1),
    ] {
        // Without a file, it is unknown what production inherits.
        let is_unrated = !more.is_empty();
        write("standby", U, partitions, more);
        let (found, text) = run("Production", 0, temp.path());
        assert!(
            found == status
                && text.contains("orders") == (status == 1)
                && text.is_empty() == (status == 0),
            "{text}"
        );
        // Fewer partitions or replicas are a high risk.
        let [prod, standby] = ["prod", "standby"].map(|name| temp.path().join(name));
        let gate = kraftlens([
            "diff",
            arg(&prod),
            arg(&standby),
            "--by-name",
            "--only",
            "topic:orders",
            "--fail-on",
            "high",
        ]);
        let expected = if is_unrated { 2 } else { i32::from(partitions.concat().len() < 4) };
        assert_eq!(gate.status, expected, "{}", gate.out);
    }
}

#[test]
fn git_shows_snapshots_as_text() {
    let temp = tempfile::tempdir().unwrap();
    let git = |args: &[&str]| {
        assert!(
            Command::new("git").args(args).current_dir(&temp).output().unwrap().status.success()
        )
    };
    let copy = |end: i64| {
        let name = format!(
            "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0/\
                 {end:020}-0000000001.checkpoint"
        );
        let bytes = std::fs::read(samples().join(name)).unwrap();
        std::fs::write(temp.path().join("cluster.checkpoint"), bytes).unwrap();
    };
    git(&["init"]);
    copy(80);
    git(&["add", "cluster.checkpoint"]);
    copy(158);
    let (status, text) = run("The state in git", 1, temp.path());
    assert!(
        status == 0
            && text.contains("\n+partition:payments-4 replicas=")
            && !text.contains(" leader="),
        "{text}"
    );

    write_cluster(&temp.path().join("kafka"), Vec::new());
    assert_eq!(run("The state in git", 0, temp.path()), (0, String::new()));
    let lines = std::fs::read_to_string(temp.path().join("cluster.txt")).unwrap();
    assert!(lines.contains("config:TOPIC:t/retention.ms value=86400000\n"), "{lines}");
    assert!(lines.contains("ssl.keystore.password") && !lines.contains("hunter2"), "{lines}");
}
