//! The start of a broker is plain only if it is proven harmless. `tests/judge start_advice` follows
//! the same advice on random stories.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json, steps};
use crate::support::builder::{
    self, LogBuilder, T, broker, config, feature, partition, partition_change, topic,
};
use crate::support::{case, copy_dir, project, unpack};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::record::{RecordBuilder, record};
use rustix::fs::{FlockOperation, fcntl_lock};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const EMPTY_LEADER: &str = "partitions/empty-last-leader";
const RECOVERING: &str = "partitions/election-while-recovering";
const SHORT_COPY: &str = "partitions/newer-copy-lacks-the-election";
const STALE_BROKER: &str = "partitions/stale-broker-after-shutdown";

pub(super) fn audit(dir: &Path, nodes: &[&str]) -> Value {
    let paths = Vec::from_iter(nodes.iter().map(|node| dir.join(node)));
    let mut args = vec!["audit"];
    args.extend(paths.iter().map(|path| arg(path)));
    only_cluster(&args)
}

/// A folder of tests/data/answers/starts.tar.zst.
pub(super) fn saved(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/answers/starts.tar.zst"), name, temp.path());
    (temp, dir)
}

/// Each fix that concerns nodes as `KIND [NODES]`, and with `?` if it has a condition.
fn outline(fixes: &Value) -> Vec<String> {
    let mut outline = Vec::new();
    for fix in items(fixes).iter().filter(|fix| !items(&fix["nodes"]).is_empty()) {
        // `plan::backup_first` has the tests for the backup before a last resort.
        if fix["kind"] == "backup" && fix["onlyIf"]["kind"] == "dangerous" {
            continue;
        }
        let condition = if fix["onlyIf"].is_null() { "" } else { "?" };
        outline.push(format!("{}{condition} {}", fix["kind"].as_str().unwrap(), fix["nodes"]));
    }
    outline
}

#[track_caller]
fn problem<'a>(answer: &'a Value, code: &str) -> &'a Value {
    let causes = items(&answer["problems"]).iter();
    let mut all = causes.flat_map(|cause| [cause].into_iter().chain(items(&cause["symptoms"])));
    all.find(|problem| problem["code"] == code).expect(code)
}

pub(super) fn broker_down_fixes(answer: &Value) -> Vec<String> {
    outline(&problem(answer, "broker-down")["fixes"])
}

#[test]
fn offline_partition_gets_a_check_that_asks_only_for_what_is_missing() {
    let dir = case(EMPTY_LEADER);
    let alone = audit(&dir, &["node-1"]);
    assert_eq!(broker_down_fixes(&alone), ["check [4,5,6]", "start [4,5]"]);
    assert_eq!(problem(&alone, "broker-down")["fixes"][0]["orBackUp"].to_string(), "[4,5,6]");
    assert_eq!(steps(&alone, "fix")[0]["action"]["fix"], "check");

    let with_one = audit(&dir, &["node-1", "node-5"]);
    assert_eq!(broker_down_fixes(&with_one), ["check [4,6]", "start [4,5]"]);
}

#[test]
fn check_does_not_ask_for_a_directory_again() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case(EMPTY_LEADER), temp.path());

    // Broker 6 has died before it created its replica.
    let data = temp.path().join("node-6/data");
    fs::remove_dir_all(data.join("orders-0")).unwrap();
    let checkpoints = ["replication", "recovery-point", "log-start"]
        .map(|name| data.join(format!("{name}-offset-checkpoint")));
    for file in &checkpoints {
        fs::write(file, "0\n0\n").unwrap();
    }
    assert_eq!(broker_down_fixes(&audit(temp.path(), &["."])), ["backup [4,5,6]", "start [4,5]"]);

    // Without a broker's files, this may be a copy of only the metadata.
    for file in &checkpoints {
        fs::remove_file(file).unwrap();
    }
    assert_eq!(broker_down_fixes(&audit(temp.path(), &["."])), ["check [6]", "start [4,5]"]);
}

#[test]
fn preflight_does_not_blame_the_copy_for_an_empty_leader() {
    let answer = run_json(&["preflight", arg(&case(EMPTY_LEADER)), "4.4"]);
    assert!(!answer["unsafeBecause"].is_null(), "{answer}");
}

#[test]
fn upgrade_of_a_stopped_broker_gets_the_check() {
    let controller = case("copies/controllers-from-a-backup/kafka-1");
    let first = &run_json(&["preflight", arg(&controller), "4.0"])["steps"][0];
    assert_eq!(first["kind"], "check");
    assert_eq!(first["nodes"].to_string(), "[4]");
}

#[test]
fn no_problem_starts_a_broker_that_the_verdict_keeps_down() {
    for name in [EMPTY_LEADER, STALE_BROKER] {
        let answer = audit(&case(name), &["."]);
        assert_eq!(answer["start"]["verdict"], "do-not-start");
        assert_eq!(broker_down_fixes(&answer), [""; 0], "{name}");
    }
}

#[test]
fn cluster_that_was_shut_down_proves_nothing() {
    let answer = audit(&case(STALE_BROKER), &["node-1"]);
    assert_eq!(broker_down_fixes(&answer), ["check [4,5,6]", "wait-for-leaders [6]", "start [6]"]);
}

#[test]
fn all_nodes_are_started_only_if_that_is_safe() {
    let dir = case("copies/controllers-from-a-backup");
    let controllers = audit(&dir, &["kafka-1", "kafka-2", "kafka-3"]);
    assert_eq!(controllers["start"]["verdict"], "unknown");
    assert!(steps(&controllers, "start").is_empty());
    assert_eq!(audit(&dir, &["."])["start"]["verdict"], "do-not-start");
}

#[test]
fn repair_that_starts_all_nodes_first_asks_for_the_other_brokers() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case("copies/controllers-from-a-backup"), temp.path());
    let controllers = ["kafka-1", "kafka-2", "kafka-3"];
    for node in controllers {
        let file = temp.path().join(node).join("data/__cluster_metadata-0/quorum-state");
        fs::write(file, "{").unwrap();
    }

    let answer = audit(temp.path(), &controllers);
    let all = items(&answer["plan"]["steps"]);
    let check = all.iter().position(|step| step["action"]["fix"] == "check").unwrap();
    let first_edit = all.iter().position(|step| step["action"]["kind"] == "edit").unwrap();
    assert!(check < first_edit);
    assert_eq!(all[check]["action"]["nodes"].to_string(), "[4]");
    assert_eq!(steps(&answer, "start")[0]["onlyIf"]["kind"], "checked");
}

#[test]
fn election_while_still_recovering_is_unclean() {
    let node = case(RECOVERING).join("elected/node-1");
    let answer = audit(&node, &["."]);
    assert_eq!(codes(&answer), ["unclean-election"]);
    assert_eq!(outline(&problems(&answer)[0]["fixes"]), ["backup [4]"]);

    // Broker 4 was elected from outside the ISR before, but only as the last known leader.
    let history = run_json(&["history", arg(&node)]);
    let unclean = items(&history["events"]).iter().filter(|event| event["unclean"] == 1);
    assert_eq!(Vec::from_iter(unclean.map(|event| &event["offset"])), [327]);

    let crash_loop = case(RECOVERING).join("crash-loop");
    assert_ne!(kraftlens(["verify", arg(&crash_loop), "--require-safe-start"]).status, 0);
}

#[test]
fn copy_with_less_history_rules_nothing_out() {
    for nodes in [&["node-1"][..], &["node-1", "node-6"]] {
        let answer = audit(&case(SHORT_COPY), nodes);
        assert_eq!(codes(&answer), ["replaced-directory"], "{nodes:?}");
        assert_eq!(problems(&answer)[0]["severity"], "error");
        assert_eq!(broker_down_fixes(&answer)[..2], ["backup [5]", "start [5]"]);
    }

    // By itself, it shows neither the danger nor a proof.
    let alone = audit(&case(SHORT_COPY), &["node-6"]);
    assert_eq!(broker_down_fixes(&alone), ["check [4,5]", "wait-for-leaders [5]", "start [5]"]);
}

#[test]
fn copy_of_a_stopped_broker_proves_no_start() {
    let (_temp, dir) = saved("empty-leader-unseen");
    let fixes = broker_down_fixes(&audit(&dir, &["node-5"]));
    assert_eq!(fixes, ["check [4,6]", "wait-for-leaders [5,6]", "start [5,6]"]);
}

/// Audits while these nodes seem to run.
fn audit_running(dir: &Path, nodes: &[&str]) -> Value {
    let _locks = Vec::from_iter(nodes.iter().map(|node| {
        let lock = fs::File::create(dir.join(node).join("data/.lock")).unwrap();
        fcntl_lock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
        lock
    }));
    // A process does not see its own locks.
    let mut command = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
    let output = command.args(["audit", arg(dir), "-ojson"]).output().unwrap();
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["clusters"][0].take()
}

#[test]
fn last_leader_that_runs_on_an_empty_disk_endangers_a_start() {
    let running = ["node-1", "node-5"];
    let (_temp, dir) = saved("empty-leader-runs");
    let answer = audit_running(&dir, &running);
    assert!(codes(&answer).contains(&"missing-replica"), "{answer}");
    assert_eq!(broker_down_fixes(&answer)[..2], ["backup [4,5,6]", "start [4,6]"]);

    // After a clean shutdown, broker 4 stays eligible, and broker 5 copies from it.
    let marker = r#"{"version":0,"brokerEpoch":17}"#;
    fs::write(dir.join("node-4/data/.kafka_cleanshutdown"), marker).unwrap();
    assert!(!codes(&audit_running(&dir, &running)).contains(&"missing-replica"));
}

#[test]
fn running_broker_that_has_not_seen_the_outage_still_lacks_messages() {
    for name in ["empty-leader-lags", "empty-follower-waits"] {
        let (_temp, dir) = saved(name);
        let answer = audit_running(&dir, &["node-5"]);
        assert!(codes(&answer).contains(&"missing-replica"), "{name}: {answer}");
    }
}

#[test]
fn steps_in_words() {
    let mut text = String::new();
    for line in [
        "info DIR/empty-last-leader/node-1",
        "audit DIR/empty-last-leader",
        "audit DIR/stale-broker-after-shutdown/node-1",
    ] {
        let dir = "tests/data/cases/partitions";
        let output = kraftlens(line.replace("DIR", dir).split(' '));
        text += &format!("$ {line}\n{}\n", output.out.replace(dir, "DIR"));
    }
    insta::assert_snapshot!(text);
}

#[test]
fn data_that_needs_a_backup_is_not_called_expendable() {
    let mut text = String::new();
    for line in [
        "cat DIR/election-while-recovering/elected broker:4",
        "cat DIR/election-while-recovering/elected/node-1 broker:4",
        "whatif DIR/election-while-recovering/elected/node-1",
        "whatif DIR/election-while-recovering/elected/node-1 4",
        // Every leader has come from the ISR since this broker stopped.
        "cat DIR/stale-broker-after-shutdown/node-1 broker:6",
    ] {
        let page = kraftlens(line.replace("DIR", "tests/data/cases/partitions").split(' ')).out;
        let effect = page.lines().find(|row| row.contains("would") || row.contains("could"));
        text += &format!("$ {line}\n{}\n", effect.unwrap());
    }
    insta::assert_snapshot!(text);
}

#[test]
fn broker_that_has_not_registered_again_is_only_known_to_be_down() {
    let dir = case(RECOVERING).join("elected/node-4");
    let page = kraftlens(["info", arg(&dir)]).out;
    let lines = Vec::from_iter(page.lines().filter(|line| line.contains("broker 6")));
    insta::assert_snapshot!(lines.join("\n"));
}

const PLAIN: [&str; 1] = ["start [3]"];
const CHECKED: [&str; 2] = ["check [1,2,3]", "start [3]"];
const AFTER_WAIT: [&str; 2] = ["wait-for-leaders [3]", "start [3]"];

fn fence(id: i32) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 1)
        .set("BrokerId", id)
        .set("BrokerEpoch", 10i64)
        .set("Fenced", 1i8)
}

fn set_isr(isr: &[i32]) -> RecordBuilder {
    partition_change(0).set("Isr", isr.to_vec())
}

fn set_leader(leader: i32) -> RecordBuilder {
    partition_change(0).set("Leader", leader)
}

/// Brokers 1, 2 and 3 with the partition t-0, which broker 1 leads.
fn cluster(is_3_down: bool, isr: &[i32]) -> Vec<RecordBuilder> {
    let directories = vec![Uuid([0x41; 16]), Uuid([0x42; 16]), Uuid([0x43; 16])];
    let register =
        |id| broker(id, 3, 33, "a", &[]).set("LogDirs", vec![directories[id as usize - 1]]);
    vec![
        feature("metadata.version", 29),
        feature("eligible.leader.replicas.version", 1),
        config(4, "", "min.insync.replicas", Some("1")),
        register(1),
        register(2),
        register(3).set("Fenced", is_3_down),
        topic("t", T),
        config(2, "t", "unclean.leader.election.enable", Some("false")),
        partition(T, 0, &[1, 2, 3])
            .set("Isr", isr.to_vec())
            .set("Directories", directories.clone()),
    ]
}

fn append_batches(log: &mut LogBuilder, batches: &[&[RecordBuilder]]) {
    for batch in batches {
        log.append(Timestamp(1_700_000_000_000 + log.end.0), batch);
    }
}

/// The advice for broker 3 after these batches.
fn advice_after(batches: &[&[RecordBuilder]]) -> Vec<String> {
    let mut log = LogBuilder::default();
    append_batches(&mut log, &[&cluster(false, &[1, 2, 3])]);
    append_batches(&mut log, batches);

    let dir = tempfile::tempdir().unwrap();
    log.write(dir.path());
    broker_down_fixes(&audit(dir.path(), &["."]))
}

#[test]
fn leaders_from_the_isr_prove_a_start_harmless() {
    let crash = [set_isr(&[1, 2]), fence(3)];
    assert_eq!(advice_after(&[&crash]), PLAIN);
    assert_eq!(advice_after(&[&crash, &[set_leader(2)], &[set_isr(&[2])]]), PLAIN);
    assert_eq!(advice_after(&[&[set_isr(&[1, 2])], &[fence(3)]]), PLAIN);
}

#[test]
fn any_break_in_the_leadership_calls_for_the_check() {
    let crash = [set_isr(&[1, 2]), fence(3)];
    assert_eq!(advice_after(&[&crash, &[set_leader(-1)], &[set_leader(1)]]), CHECKED);

    // Broker 2 comes from the ELR.
    let elected = [set_isr(&[2]).set("Leader", 2)];
    assert_eq!(advice_after(&[&crash, &elected]), PLAIN);
    assert_eq!(advice_after(&[&crash, &[set_isr(&[1])], &elected]), CHECKED);

    // A break before the broker was last in the ISR does not matter.
    let outage = [set_isr(&[1]), set_leader(-1), set_leader(1), set_isr(&[1, 2, 3])];
    assert_eq!(advice_after(&[&outage, &crash]), PLAIN);
}

#[test]
fn broker_that_could_be_elected_waits_for_the_leader() {
    let crash = [set_isr(&[1, 2]), fence(3)];
    let eligible = [set_isr(&[1, 2]).set("EligibleLeaderReplicas", vec![3]), fence(3)];
    assert_eq!(advice_after(&[&eligible]), AFTER_WAIT);

    let allow = |value| [config(2, "t", "unclean.leader.election.enable", Some(value))];
    assert_eq!(advice_after(&[&allow("true"), &crash]), AFTER_WAIT);
    assert_eq!(advice_after(&[&allow("false"), &crash]), PLAIN);

    // Only the controllers' files could then rule out an unclean election.
    let unset = [config(2, "t", "unclean.leader.election.enable", None)];
    assert_eq!(advice_after(&[&unset, &crash]), AFTER_WAIT);
}

#[test]
fn proven_partition_adds_no_broker_to_a_check() {
    let other = Uuid([0x77; 16]);
    let on_4_and_3 = [broker(4, 3, 33, "a", &[]), topic("u", other), partition(other, 0, &[4, 3])];
    let change_other = || partition_change(0).set("TopicId", other);
    let crash = [
        set_isr(&[1, 2]).set("EligibleLeaderReplicas", vec![3]),
        change_other().set("Isr", vec![4]),
        fence(3),
    ];
    assert_eq!(advice_after(&[&on_4_and_3, &crash]), AFTER_WAIT);

    let outage = [change_other().set("Leader", -1), change_other().set("Leader", 4)];
    let advice = advice_after(&[&on_4_and_3, &crash, &outage]);
    assert_eq!(advice, ["check [3,4]", "wait-for-leaders [3]", "start [3]"]);
}

/// The advice for brokers 2 and 3 once each of these pairs has left a partition, in this order.
fn advice_after_outage(pairs: &[[i32; 2]], unclean: Option<&str>) -> Vec<String> {
    let other = Uuid([0x77; 16]);
    let mut created =
        vec![topic("u", other), config(2, "u", "unclean.leader.election.enable", unclean)];
    let mut outage = vec![set_isr(&[1])];
    for (number, pair) in (0..).zip(pairs) {
        created.push(partition(other, number, pair));
        let change = partition_change(number).set("TopicId", other);
        outage.push(change.set("Isr", vec![pair[1]]).set("Leader", -1));
    }
    outage.extend([fence(2), fence(3)]);

    let mut advice = advice_after(&[&created, &outage]);
    advice.retain(|fix| !fix.starts_with("check "));
    advice
}

#[test]
fn controllers_are_asked_for_their_configs_if_no_order_works() {
    let one_way = advice_after_outage(&[[3, 2]], None);
    assert_eq!(one_way[..3], ["start [2]", "wait-for-leaders [3]", "start [3]"]);

    let circular = [[3, 2], [2, 3]];
    assert_eq!(advice_after_outage(&circular, None)[0], "start? [2,3]");
    assert_eq!(advice_after_outage(&circular, Some("false"))[0], "start [2,3]");
}

/// The advice for broker 3 if only these batches are left before a snapshot in which it is down.
fn advice_before_snapshot(batches: &[&[RecordBuilder]]) -> Vec<String> {
    let mut log = LogBuilder { end: Offset(100), ..LogBuilder::default() };
    append_batches(&mut log, batches);
    let snapshot_end = log.end.0;
    append_batches(&mut log, &[&[record("NoOpRecord", 0)]]);

    let dir = tempfile::tempdir().unwrap();
    log.write(dir.path());
    let time = Timestamp(1_700_000_000_000 + snapshot_end);
    let snapshot = builder::snapshot(Epoch(1), time, time, &cluster(true, &[1, 2]));
    let name = format!("{snapshot_end:020}-0000000001.checkpoint");
    fs::write(dir.path().join(name), snapshot.finish()).unwrap();
    broker_down_fixes(&audit(dir.path(), &["."]))
}

#[test]
fn what_the_files_do_not_reach_is_not_proven() {
    assert_eq!(advice_before_snapshot(&[]), CHECKED);
    assert_eq!(advice_before_snapshot(&[&[set_isr(&[1, 2])], &[fence(3)]]), CHECKED);
    // Only in the batch of the fencing does the change show that broker 3 was in the ISR.
    assert_eq!(advice_before_snapshot(&[&[set_isr(&[1, 2]), fence(3)]]), PLAIN);
}
