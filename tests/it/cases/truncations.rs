//! Brokers that may have messages that the leader of their partition lacks.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json, steps};
use crate::support::builder::{self, T, broker, feature, partition, partition_change, topic};
use crate::support::{case, copy_dir};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;
use std::fs;
use std::path::Path;

const CASE: &str = "disks/last-copies-on-stopped-brokers";
const OLD: Uuid = Uuid([0x41; 16]);
const NEW: Uuid = Uuid([0x42; 16]);

fn audit(dir: &Path, nodes: &[&str]) -> Value {
    let paths = Vec::from_iter(nodes.iter().map(|node| dir.join(node)));
    let mut args = vec!["audit"];
    args.extend(paths.iter().map(|path| arg(path)));
    only_cluster(&args)
}

fn errors(answer: &Value) -> Vec<&str> {
    let errors = problems(answer).into_iter().filter(|it| it["severity"] == "error");
    errors.map(|it| it["code"].as_str().unwrap()).collect()
}

/// The step that backs up replicas, which must come before any step that starts a node.
#[track_caller]
fn backup(answer: &Value) -> Option<&str> {
    let steps = items(&answer["plan"]["steps"]);
    let texts = Vec::from_iter(steps.iter().map(|step| step["summary"].as_str().unwrap()));
    let position = steps.iter().position(|step| {
        step["action"]["fix"] == "backup" && !items(&step["action"]["nodes"]).is_empty()
    })?;
    let starts =
        |step: &Value| step["action"]["kind"] == "start" || step["action"]["fix"] == "start";
    assert!(!steps[..position].iter().any(starts), "{texts:?}");
    Some(texts[position])
}

#[test]
fn last_copies_are_backed_up_whichever_nodes_are_passed() {
    for nodes in [&["c100"][..], &["b1"], &["c100", "b2"], &["c100", "b1", "b2"]] {
        let answer = audit(&case(CASE), nodes);
        assert!(errors(&answer).contains(&"replaced-directory"), "{nodes:?}");
        assert!(backup(&answer).unwrap().contains("orders-0 on brokers 2 and 3"), "{nodes:?}");
        assert_ne!(answer["start"]["verdict"], "safe");
    }

    let whole = audit(&case(CASE), &["."]);
    assert_eq!(whole["start"]["verdict"], "do-not-start");
    assert_eq!(codes(&whole)[0], "diverged-replica");
}

#[test]
fn audit_of_the_controller_names_the_last_copies() {
    let dir = format!("tests/data/cases/{CASE}");
    let mut text = String::new();
    for line in ["info DIR/c100", "audit DIR/c100"] {
        let output = kraftlens(line.replace("DIR", &dir).split(' '));
        text += &format!("$ {line}\n{}\n", output.out.replace(&dir, "DIR"));
    }
    insta::assert_snapshot!(text);
}

#[test]
fn backup_comes_before_the_steps_of_a_repair_too() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case(CASE), temp.path());
    fs::write(temp.path().join("c100/data/__cluster_metadata-0/quorum-state"), "{").unwrap();

    let answer = audit(temp.path(), &["c100"]);
    assert!(!steps(&answer, "start").is_empty());
    assert!(backup(&answer).is_some());
}

#[test]
fn backup_comes_before_a_restart_that_another_problem_advises() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case(CASE), temp.path());
    let file = temp.path().join("b2/server.properties");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, text.replace("voters=100@ctl-100", "voters=101@ctl-101")).unwrap();

    let nodes = ["c100", "b2"].map(|node| temp.path().join(node));
    for command in [&["audit"][..], &["verify"], &["audit", "--only", "static-voters"]] {
        let paths = nodes.iter().map(|path| arg(path));
        let text = kraftlens(command.iter().copied().chain(paths)).out;
        let backup = text.find("before you start").expect(&text);
        assert!(backup < text.find("restart").expect(&text), "{text}");
    }
}

#[test]
fn preflight_backs_up_a_broker_that_it_starts_on_a_new_release() {
    let answer = run_json(&["preflight", arg(&case(CASE).join("c100")), "4.4"]);
    assert_eq!(answer["steps"][0]["kind"], "backup");
}

#[test]
fn replica_without_messages_needs_no_backup() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case(CASE), temp.path());
    let empty = |node: &str| {
        let data = temp.path().join(node).join("data");
        fs::write(data.join("orders-0/00000000000000000000.log"), "").unwrap();
        fs::write(data.join("orders-0/leader-epoch-checkpoint"), "0\n0\n").unwrap();
        for name in ["replication-offset-checkpoint", "recovery-point-offset-checkpoint"] {
            fs::write(data.join(name), "0\n1\norders 0 0\n").unwrap();
        }
    };

    empty("b2");
    assert!(backup(&audit(temp.path(), &["c100", "b2"])).unwrap().contains("on broker 3 "));
    empty("b3");
    let answer = audit(temp.path(), &["."]);
    assert_eq!(backup(&answer), None);
    assert!(!errors(&answer).contains(&"replaced-directory"));
}

fn register(id: i32, directory: Uuid) -> RecordBuilder {
    broker(id, 3, 33, "a", &[]).set("LogDirs", vec![directory])
}

fn set_fenced(id: i32, change: i8) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 1)
        .set("BrokerId", id)
        .set("BrokerEpoch", 10i64)
        .set("Fenced", change)
}

fn fence(id: i32) -> RecordBuilder {
    set_fenced(id, 1)
}

fn unfence(id: i32) -> RecordBuilder {
    set_fenced(id, -1)
}

fn set_isr(isr: &[i32]) -> RecordBuilder {
    partition_change(0).set("Isr", isr.to_vec())
}

fn set_leader(leader: i32) -> RecordBuilder {
    partition_change(0).set("Leader", leader)
}

/// Broker 2 drops out of the ISR, and then broker 1 fails. Broker 2 is elected, and recovers.
fn unclean_election(before_election: &[RecordBuilder]) -> Vec<RecordBuilder> {
    let mut records = vec![set_isr(&[1]), set_leader(-1), fence(1)];
    records.extend_from_slice(before_election);
    records.push(set_isr(&[2]).set("Leader", 2).set("LeaderRecoveryState", 1i8));
    records.push(partition_change(0).set("LeaderRecoveryState", 0i8));
    records
}

/// Audits a cluster with t-0 on brokers 1 and 2 after these records.
fn audit_after(changes: &[RecordBuilder]) -> Value {
    const FIRST: Uuid = Uuid([0x43; 16]);
    let start = [
        feature("metadata.version", 29),
        feature("eligible.leader.replicas.version", 1),
        register(1, FIRST),
        register(2, OLD),
        topic("t", T),
        partition(T, 0, &[1, 2]).set("Directories", vec![FIRST, OLD]),
    ];
    let temp = tempfile::tempdir().unwrap();
    builder::write(temp.path(), &[&start, changes].concat());
    only_cluster(&["audit", arg(temp.path()), "-v"])
}

#[test]
fn unclean_election_asks_for_a_backup_until_the_broker_has_been_in_the_isr() {
    let mut records = unclean_election(&[]);
    let answer = audit_after(&records);
    assert!(backup(&answer).unwrap().contains("t-0 on broker 1"));
    assert!(!errors(&answer).contains(&"unclean-election"));

    // Without a leader, it had nobody to follow.
    let in_vain = [set_leader(-1), fence(2), unfence(1), fence(1), unfence(2), set_leader(2)];
    records.extend(in_vain);
    assert!(backup(&audit_after(&records)).is_some());

    records.extend([unfence(1), set_isr(&[2, 1]), set_isr(&[2]), fence(1)]);
    let answer = audit_after(&records);
    assert!(codes(&answer).contains(&"broker-down"));
    assert_eq!(backup(&answer), None);
}

#[test]
fn unclean_election_on_a_new_disk_is_an_error() {
    let assign = partition_change(0).set("Directories", vec![Uuid([0x43; 16]), NEW]);
    let answer = audit_after(&unclean_election(&[register(2, NEW), assign]));
    assert!(errors(&answer).contains(&"unclean-election"));
    assert!(backup(&answer).is_some());
}

#[test]
fn running_replica_is_backed_up_until_it_has_followed_the_empty_leader() {
    let assign = partition_change(0).set("Directories", vec![NEW, OLD]);
    let mut records = vec![set_isr(&[1]), set_leader(-1), register(1, NEW), assign, set_leader(1)];
    let backed_up = |records: &[RecordBuilder]| {
        let answer = audit_after(records);
        let first = &answer["plan"]["steps"][0]["action"];
        if first["fix"] == "backup" { first["nodes"].to_string() } else { "[]".to_owned() }
    };
    assert_eq!(backed_up(&records), "[2]");

    // A replica that was added after the election never had the old messages.
    let third = Uuid([0x44; 16]);
    let grow = partition_change(0).set("Replicas", vec![1, 2, 3]);
    records.extend([register(3, third), grow.set("Directories", vec![NEW, OLD, third])]);
    assert_eq!(backed_up(&records), "[2]");

    records.extend([set_isr(&[1, 2]), set_isr(&[1])]);
    assert!(!backed_up(&records).contains(['2', '3']));
}

#[test]
fn running_replica_is_backed_up_after_an_unclean_election_only_if_the_disk_is_new() {
    let assign = partition_change(0).set("Directories", vec![Uuid([0x43; 16]), NEW]);
    for (before_election, is_backed_up) in [(vec![register(2, NEW), assign], true), (vec![], false)]
    {
        let mut records = unclean_election(&before_election);
        records.push(unfence(1));
        assert_eq!(backup(&audit_after(&records)).is_some(), is_backed_up);
    }
}

#[test]
fn replica_on_a_failed_disk_is_backed_up_before_its_broker_restarts() {
    let fail_disk = record("BrokerRegistrationChangeRecord", 2)
        .set("BrokerId", 1)
        .set("BrokerEpoch", 10i64)
        .set("LogDirs", vec![NEW]);
    let unclean = [
        set_isr(&[1]),
        fail_disk.clone(),
        set_leader(-1),
        set_isr(&[2]).set("Leader", 2).set("LeaderRecoveryState", 1i8),
        partition_change(0).set("LeaderRecoveryState", 0i8),
    ];
    let answer = audit_after(&unclean);
    assert!(backup(&answer).unwrap().contains("t-0 on broker 1"));
    let failure = problems(&answer).into_iter().find(|it| it["code"] == "failed-directory");
    assert_eq!(failure.unwrap()["fixes"][0]["kind"], "backup");

    let answer = audit_after(&[fail_disk, set_isr(&[2]).set("Leader", 2)]);
    assert!(codes(&answer).contains(&"failed-directory"));
    assert_eq!(backup(&answer), None);
}

#[test]
fn unregistered_broker_is_asked_too() {
    let mut records = unclean_election(&[]);
    records.push(record("UnregisterBrokerRecord", 0).set("BrokerId", 1).set("BrokerEpoch", 10i64));
    assert!(backup(&audit_after(&records)).is_some());
}

#[test]
fn ordinary_outage_and_return_of_the_last_leader_need_no_backup() {
    let follower_down = [set_isr(&[1]), fence(2)];
    assert_eq!(backup(&audit_after(&follower_down)), None);

    let crash = set_isr(&[]).set("Leader", -1).set("LastKnownElr", vec![1]);
    let back = set_isr(&[1])
        .set("Leader", 1)
        .set("LastKnownElr", Vec::<i32>::new())
        .set("LeaderRecoveryState", 1i8);
    let answer = audit_after(&[&follower_down[..], &[crash, back]].concat());
    assert!(codes(&answer).contains(&"broker-down"));
    assert_eq!(backup(&answer), None);
}
