//! A check does not pass for what it could not look at.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::{copy_dir, samples};
use serde_json::Value;
use std::fs;
use std::path::Path;

const AUTHORIZER: &str =
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";

#[test]
fn disk_without_metadata_is_no_empty_cluster() {
    let temp = tempfile::tempdir().unwrap();
    let node = samples().join("kafka-3.9.2-static/broker-1/d1");
    copy_dir(&node, temp.path());
    fs::remove_dir_all(temp.path().join("__cluster_metadata-0")).unwrap();

    let disk = arg(temp.path());
    assert_eq!(kraftlens(["list", disk, "partitions"]).status, 1);
    assert_eq!(kraftlens(["diff", disk, disk, "--only", "settings"]).status, 2);
    let against_node = ["diff", arg(&node), disk, "--only", "settings"];
    assert_eq!(kraftlens(against_node).status, 2);
    assert!(items(&run_json(&against_node)["changes"]).is_empty());
}

#[test]
fn bootstrap_file_is_no_state_under_any_name() {
    let node = samples().join("kafka-3.9.2-static/controller-3001");
    let temp = tempfile::tempdir().unwrap();
    let renamed = temp.path().join("b.bin");
    fs::copy(node.join("bootstrap.checkpoint"), &renamed).unwrap();

    assert_eq!(kraftlens(["preflight", arg(&renamed), "4.4"]).status, 2);
    assert_eq!(kraftlens(["diff", arg(&renamed), arg(&node)]).status, 2);
    // The empty state at the start of a real log is one.
    assert_eq!(kraftlens(["diff", arg(&node), "--from", "0"]).status, 1);
}

#[test]
fn selected_rule_that_damage_keeps_from_running_fails_the_audit() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-3.9.2-static/controller-3001"), temp.path());
    let status = |rule| kraftlens(["audit", arg(temp.path()), "--only", rule]).status;
    assert_eq!(status("unregistered-broker"), 1);

    let snapshot =
        temp.path().join("__cluster_metadata-0/00000000000000000152-0000000001.checkpoint");
    let mut bytes = fs::read(&snapshot).unwrap();
    bytes[2327] = b'X';
    fs::write(&snapshot, bytes).unwrap();
    // The log still begins at offset 0, so the snapshot is not needed.
    assert_eq!(status("unregistered-broker"), 1);

    fs::remove_file(snapshot.with_file_name("00000000000000000000.log")).unwrap();
    assert_eq!(status("unregistered-broker"), 2);
    assert_eq!(status("duplicate-acl"), 2);
}

/// A copy of a controller, with these lines in its server.properties.
fn write_node(home: &Path, lines: &str) {
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), &home.join("data"));
    let text = format!("node.id=3001\nprocess.roles=controller\nlog.dirs=/var/data\n{lines}");
    fs::write(home.join("server.properties"), text).unwrap();
}

#[test]
fn no_option_hides_a_deleted_authorizer() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    write_node(&before, &format!("{AUTHORIZER}controller.quorum.bootstrap.servers=a:9093\n"));
    write_node(&after, "controller.quorum.bootstrap.servers=b:9093\n");
    let file = after.join("server.properties");

    let changes = |options: &[&str]| {
        let args = [&["diff", arg(&before), arg(&after), "--fail-on", "high"], options].concat();
        assert_eq!(kraftlens(&args).status, 1, "{options:?}");
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let document = run_json(&args);
        let changes = items(&document["changes"]).iter();
        changes.map(|it| text(&it["action"]) + " " + &text(&it["name"])).collect::<Vec<_>>()
    };
    let both = ["removed authorizer.class.name", "changed controller.quorum.bootstrap.servers"];
    assert_eq!(changes(&[]), both);
    assert_eq!(changes(&["--server-properties", arg(&file)]), both);
    assert_eq!(changes(&["--by-name"]), both[..1]);
}

#[test]
fn server_properties_that_no_node_uses_is_named() {
    let temp = tempfile::tempdir().unwrap();
    write_node(&temp.path().join("node"), "");
    let output = kraftlens(["audit", arg(temp.path())]);
    assert!(output.err.is_empty() && !output.out.contains("Ignored"), "{}", output.out);

    fs::write(temp.path().join("broker-7.properties"), "node.id=7\nprocess.roles=broker\n")
        .unwrap();
    assert!(kraftlens(["audit", arg(temp.path())]).out.contains("broker-7.properties"));
}

#[test]
fn diff_of_unrelated_clusters_cannot_tell_unless_it_is_by_name() {
    let [one, other] =
        ["demo", "kafka-4.4.0-dynamic"].map(|name| samples().join(name).join("controller-3001"));
    let args = ["diff", arg(&one), arg(&other), "--only", "topic:no-such-*"];
    assert_eq!(run_json(&args)["differs"], Value::Null);
    assert_eq!(run_json(&[&args[..], &["--by-name"]].concat())["differs"], false);
}
