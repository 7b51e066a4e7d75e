//! Questions about the running cluster, asked of a node that was killed. The files are from real
//! Kafka: controllers 1 to 3, and brokers 4 to 7 with a min ISR of 2.

use super::FakeKafka;
use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::{RunOutput, arg, items, kraftlens, run_json};
use crate::recover::append_batch_after;
use crate::support::{copy_dir, project, unpack};
use kraftlens::internal::record::record;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Each passes on a copy of controller 1, and has the flag that makes it about the past.
const GATES: [(&str, &str); 8] = [
    ("whatif 4", "--at"),
    ("preflight 4.4", "--at"),
    ("audit --only offline-partition", "--at"),
    ("list partitions --where offline --fail-on-match", "--at"),
    ("history --where event=acl-removed --fail-on-match", "--to"),
    ("history --changes --where kind=token --fail-on-match", "--to"),
    ("access User:ANONYMOUS topic:new --operation create", "--at"),
    ("diff --from 134 --only tokens", "--to"),
];

/// A copy of a node, as it was while it ran.
fn copy_of(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = unpack(&archive, &format!("busy/calm/{name}"), temp.path());
    fs::write(node.join("data/.lock"), "").unwrap();
    (temp, node)
}

/// Makes these the node's own files, on which no process runs.
fn put_in_place(node: &Path) {
    let file = node.join("server.properties");
    let mut text = fs::read_to_string(&file).unwrap();
    text += &format!("\nlog.dirs={}\n", node.join("data").display());
    if node.join("meta").exists() {
        text += &format!("metadata.log.dir={}\n", node.join("meta").display());
        fs::write(node.join("meta/.lock"), "").unwrap();
    }
    fs::write(file, text).unwrap();
}

fn dead_controller() -> (TempDir, PathBuf) {
    let (temp, node) = copy_of("controller-1");
    put_in_place(&node);
    (temp, node)
}

fn ask(path: &Path, question: &str) -> RunOutput {
    let mut args = Vec::from_iter(question.split(' '));
    args.insert(1, arg(path));
    kraftlens(args)
}

#[track_caller]
fn assert_status(path: &Path, question: &str, expected: i32) -> String {
    let RunOutput { status, out, err } = ask(path, question);
    assert_eq!(status, expected, "{question}: {out}{err}");
    out + &err
}

#[test]
fn dead_voter_has_no_vote() {
    let (_temp, node) = copy_of("controller-1");
    assert_status(&node, "whatif controller:2", 0);

    put_in_place(&node);
    let text = assert_status(&node, "whatif controller:2", 1);
    assert!(text.contains("1 of 3 voters left"), "{text}");
    assert_status(&node, "whatif controller:2 --at 135", 0);
}

#[test]
fn dead_broker_acknowledges_no_write() {
    let (_temp, node) = copy_of("broker-5");
    assert_status(&node, "whatif 4", 0);

    put_in_place(&node);
    let text = assert_status(&node, "whatif 4", 1);
    assert!(text.contains("would reject writes"), "{text}");
}

#[test]
fn no_gate_passes_on_a_dead_node() {
    let (_temp, node) = dead_controller();
    for (gate, _) in GATES {
        let text = assert_status(&node, gate, 2);
        assert!(text.contains("1 is not running, so any change after"), "{gate}: {text}");
    }
}

#[test]
fn page_of_a_broker_does_not_clear_a_stop_on_a_dead_node() {
    let (_temp, node) = copy_of("controller-1");
    let effect = |question| {
        let page = ask(&node, question).out;
        let row = page.lines().find_map(|line| line.trim().strip_prefix("Effect"));
        row.unwrap_or_else(|| panic!("{page}")).trim().to_owned()
    };
    assert!(effect("cat broker:4").starts_with("nothing would stop"));

    put_in_place(&node);
    assert!(effect("cat broker:4").starts_with("unknown. As of the last record, nothing"));
    assert!(effect("cat broker:4 --at 135").starts_with("nothing would stop"));
}

#[test]
fn page_of_a_broker_does_not_clear_a_stop_beside_an_unread_file() {
    let (_temp, node) = copy_of("controller-1");
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    fs::copy(archive, node.join("data/backup.tar.zst")).unwrap();
    let text = assert_status(&node, "whatif 4", 2);
    assert_eq!(text.matches("backup.tar.zst").count(), 1, "{text}");

    let page = ask(&node, "cat broker:4").out;
    assert!(
        page.contains("unknown, because a file was not read. By the others, nothing"),
        "{page}"
    );
}

#[test]
fn no_stop_passes_beside_an_archive_that_cannot_be_opened() {
    let (_temp, node) = copy_of("controller-1");
    assert_status(&node, "whatif 4", 0);

    fs::write(node.join("newer.tar.gz"), b"\x1f\x8b\x08\0").unwrap();
    let text = assert_status(&node, "whatif 4", 2);
    assert!(text.contains("Unknown, because a file was not read."), "{text}");
    assert!(ask(&node, "cat broker:4").out.contains("unknown, because a file was not read"));
}

#[test]
fn gates_pass_on_a_copy() {
    let (_temp, node) = copy_of("controller-1");
    for (gate, _) in GATES {
        assert_status(&node, gate, 0);
    }
}

#[test]
fn gates_pass_on_the_past_of_a_dead_node() {
    let (_temp, node) = dead_controller();
    for (gate, flag) in GATES {
        assert_status(&node, &format!("{gate} {flag} 135"), 0);
    }
}

#[test]
fn now_is_not_the_past() {
    let (_temp, node) = dead_controller();
    for (gate, flag) in GATES {
        assert_status(&node, &format!("{gate} {flag} now"), 2);
    }
    assert_status(&node, "whatif controller:2 --at now", 1);

    let line = format!("{} --at now\n", GATES[3].0);
    assert_eq!(run_with_stdin(&["shell", arg(&node), "--at", "135"], line.as_bytes()).status, 2);
}

#[test]
fn restart_waits_for_a_dead_broker_to_catch_up() {
    let (_temp, node) = copy_of("broker-5");
    let (_other, copy) = copy_of("broker-4");
    let cluster = node.parent().unwrap();
    copy_dir(&copy, &cluster.join("broker-4"));
    let file = cluster.join("broker-4/server.properties");
    fs::write(&file, fs::read_to_string(&file).unwrap() + "\nnum.io.threads=8\n").unwrap();

    let waits = || assert_status(cluster, "audit", 1).contains("Wait until node 5 has caught up");
    assert!(!waits());
    put_in_place(&node);
    assert!(waits());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn gates_pass_beside_a_newer_copy() {
    let (_temp, node) = dead_controller();
    let (_other, source) = copy_of("controller-2");
    let cluster = node.parent().unwrap();
    let newer = cluster.join("controller-2");
    copy_dir(&source, &newer);
    append_batch_after(&newer, 500, &[record("NoOpRecord", 0)]);

    for (gate, _) in GATES {
        assert_status(cluster, gate, 0);
    }
    assert_status(cluster, "whatif controller:2", 1);
}

#[test]
fn backup_beside_a_dead_node_does_not_make_it_current() {
    let (_temp, node) = dead_controller();
    let cluster = node.parent().unwrap();
    let (_other, copy) = copy_of("controller-1");
    copy_dir(&copy.join("data"), &cluster.join("backup"));
    fs::remove_file(cluster.join("backup/.lock")).unwrap();
    assert_status(cluster, GATES[3].0, 2);
}

#[test]
fn running_node_with_the_same_records_shows_that_they_are_current() {
    let (_temp, node) = dead_controller();
    let cluster = node.parent().unwrap();
    let (_other, copy) = copy_of("controller-2");
    copy_dir(&copy, &cluster.join("controller-2"));

    let is_outdated = |running: &[i32]| {
        let answer = FakeKafka::new(running, 0).assess(cluster);
        answer.cluster.dead_node_at_end(&[]).is_some()
    };
    assert_eq!([is_outdated(&[]), is_outdated(&[2])], [true, false]);
}

#[test]
fn given_file_proves_that_a_node_is_dead() {
    let (_temp, node) = dead_controller();
    let etc = tempfile::tempdir().unwrap();
    let file = etc.path().join("server.properties");
    fs::rename(node.join("server.properties"), &file).unwrap();

    for (question, status) in [("whatif controller:2", 1), (GATES[3].0, 2)] {
        assert_status(&node, question, 0);
        assert_status(&node, &format!("{question} --server-properties {}", arg(&file)), status);
    }
}

#[test]
fn only_the_second_state_of_a_diff_must_be_current() {
    let (_temp, dead) = dead_controller();
    let (_other, copy) = copy_of("controller-1");
    let drift = run_json(&["diff", arg(&copy), arg(&dead), "--only", "acls"]);
    assert!(drift["differs"].is_null(), "{drift}");
    assert!(items(&drift["caveats"]).iter().any(|it| it["code"] == "dead-node"), "{drift}");

    assert_status(&dead, &format!("diff {} --only acls", arg(&copy)), 0);
    assert_status(&dead, &format!("diff {} --only acls --by-name", arg(&copy)), 2);
}

#[test]
fn findings_listings_and_checks_of_the_files_stand() {
    let (_temp, node) = dead_controller();
    assert_status(&node, "list brokers --where id=4 --fail-on-match", 1);
    assert_status(&node, "verify", 0);
    assert_status(&node, "audit --only crc-mismatch", 0);
    assert_status(&node, "audit --only offline-partition --ignore killed-node", 0);
    assert!(assert_status(&node, "list brokers", 0).contains("node 1 is not running"));
}

#[test]
fn gate_at_the_prompt_does_not_pass_on_a_dead_node() {
    let (_temp, node) = dead_controller();
    let lines = format!("{}\n", GATES[3].0);
    let ran = run_with_stdin(&["shell", arg(&node)], lines.as_bytes());
    assert_eq!(ran.status, 2, "{}", ran.err);
    assert!(ran.err.contains("node 1 is not running"), "{}", ran.err);
}
