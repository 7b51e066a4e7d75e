//! What comes before a stop or a restart, and what follows it. The saved clusters are those of
//! `tests/data/chaos/stops.tar.zst`, and `tests/judge follow_advice` follows the steps on real Kafka.

use super::{ALL_NODES, FakeKafka, HOUR_MS, open_cluster};
use crate::assessed::{assess_only, assess_path, codes, describe, edits, find};
use crate::cli::{arg, kraftlens};
use crate::recover::{Drill, append_batch, append_batch_after};
use crate::support::builder::{
    self, T, broker, config, feature, partition, partition_change, topic,
};
use crate::support::{project, subdirs, sweep, unpack};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::base::problem::{Code, FixAction, When};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::log::ReadDepth;
use kraftlens::internal::plan::{Action, Assessment, FileEdit};
use kraftlens::internal::predict::{RemovalCause, UnknownReason, Verdict};
use kraftlens::internal::record::{RecordBuilder, record};
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

fn saved_cluster(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/chaos/stops.tar.zst"), name, temp.path());
    (temp, dir)
}

/// Assesses a saved cluster while these nodes run, at the time of its last record.
fn assess_running(dir: &Path, running: &[i32]) -> Assessment {
    let now = assess_path(dir).cluster.best_node().last_record_time().unwrap();
    FakeKafka::at(running, now).assess(dir)
}

/// The kind of each step, with `?` if it has a condition of its own, and its nodes.
fn outline(answer: &Assessment) -> Vec<String> {
    let steps = answer.plan.steps.iter().map(|step| {
        let action = serde_json::to_value(&step.action).unwrap();
        let kind = action["fix"].as_str().or(action["kind"].as_str()).unwrap();
        let mark = if step.only_if.is_some() { "?" } else { "" };
        let ids = Vec::from_iter(step.action.node_ids(&answer.cluster).iter().map(|id| id.0));
        format!("{kind}{mark} {ids:?}")
    });
    steps.collect()
}

/// The words of the first step of this kind.
#[track_caller]
fn text_of(answer: &Assessment, kind: &str) -> String {
    let index = outline(answer).iter().position(|step| step.starts_with(kind));
    let index = index.unwrap_or_else(|| panic!("no {kind}: {}", describe(answer)));
    answer.plan.describe_step(index, &answer.cluster)
}

fn append(file: &Path, line: &str) {
    fs::write(file, format!("{}\n{line}\n", fs::read_to_string(file).unwrap())).unwrap();
}

#[test]
fn restart_waits_for_a_follower_that_is_catching_up() {
    let (_temp, dir) = saved_cluster("follower-behind");
    append(&dir.join("node-4/server.properties"), "num.io.threads=3");

    for answer in [assess_running(&dir, &[1, 4, 5]), assess_path(&dir)] {
        let steps = outline(&answer);
        let restart = steps.iter().position(|step| step == "restart? [4, 5]");
        assert_eq!(steps[restart.unwrap() - 1], "wait-to-catch-up? [5]", "{}", describe(&answer));
        assert!(text_of(&answer, "wait-to-catch-up").contains("orders-0 would lose messages"));
        assert!(!text_of(&answer, "restart").contains("would"));
    }
}

const DISKS: [Uuid; 2] = [Uuid([0x41; 16]), Uuid([0x42; 16])];
const OTHER_DISK: Uuid = Uuid([0x43; 16]);

/// The metadata alone of a cluster in which a disk of broker 1 has failed. Its partition t-0 has
/// moved to broker 2. Broker 1 still leads t-1, to which `later` happens.
fn assess_failed_disk(later: &[RecordBuilder]) -> Assessment {
    let records = [
        feature("metadata.version", 29),
        broker(1, 3, 33, "a", &[]).set("LogDirs", DISKS.to_vec()),
        broker(2, 3, 33, "b", &[]).set("LogDirs", vec![OTHER_DISK]),
        topic("t", T),
        partition(T, 0, &[1, 2]).set("Directories", vec![DISKS[0], OTHER_DISK]),
        partition(T, 1, &[1, 2]).set("Directories", vec![DISKS[1], OTHER_DISK]),
        record("BrokerRegistrationChangeRecord", 2)
            .set("BrokerId", 1)
            .set("BrokerEpoch", 10i64)
            .set("LogDirs", vec![DISKS[1]]),
        partition_change(0).set("Leader", 2).set("Isr", vec![2]),
    ];
    let temp = tempfile::tempdir().unwrap();
    builder::write(temp.path(), &[&records, later].concat());
    assess_path(temp.path())
}

#[test]
fn restart_says_its_cost_if_the_follower_may_never_catch_up() {
    let in_sync = assess_failed_disk(&[]);
    assert_eq!(outline(&in_sync), ["restart [1]"], "{}", describe(&in_sync));
    assert!(!text_of(&in_sync, "restart").contains("would"));

    let falls_behind = partition_change(1).set("Isr", vec![1]);
    let behind = assess_failed_disk(std::slice::from_ref(&falls_behind));
    assert_eq!(outline(&behind)[0], "restart [1]", "{}", describe(&behind));
    let text = text_of(&behind, "restart");
    assert!(text.contains("t-1 would go offline, unless node 2 has caught up"), "{text}");
    assert!(text.contains("If the controllers allow unclean elections, this step could also lose"));

    let clean = config(2, "t", "unclean.leader.election.enable", Some("false"));
    let known = assess_failed_disk(&[clean, falls_behind.clone()]);
    assert!(!text_of(&known, "restart").contains("messages"), "{}", describe(&known));

    let unclean = config(2, "t", "unclean.leader.election.enable", Some("true"));
    let lossy = assess_failed_disk(&[unclean, falls_behind]);
    assert_eq!(outline(&lossy)[..2], ["backup? [1]", "restart? [1]"], "{}", describe(&lossy));
    assert!(text_of(&lossy, "restart").contains("t-1 would lose messages"));
}

#[test]
fn stop_of_a_running_broker_comes_before_the_repair_of_its_replica() {
    let (_temp, dir) = crate::plan::backups::saved_cluster("missing-segment");
    let answer = assess_running(&dir, &[1, 4]);
    let steps = outline(&answer);
    let edit = steps.iter().position(|step| step == "edit-files? [4]").unwrap();
    assert!(steps[..edit].contains(&"stop? [4]".to_owned()), "{}", describe(&answer));
    assert!(text_of(&answer, "stop").contains("would go offline"), "{}", describe(&answer));
}

#[test]
fn plan_that_fills_an_empty_replica_stops_nothing_after_its_start() {
    for name in ["empty-replica-in-stopped-cluster", "empty-replica-and-old-checkpoint"] {
        let (_temp, dir) = saved_cluster(name);
        let answer = assess_path(&dir);
        let expected = ["stop [4, 5]", "backup [5]", "mount? []", "edit [4]", "start [1, 4, 5]"];
        assert_eq!(outline(&answer), expected, "{name}: {}", describe(&answer));

        let from = dir.join("node-5/data/orders-0");
        let to = dir.join("node-4/data/orders-0");
        assert_eq!(edits(&answer), [(4, &FileEdit::CopyLog { from, to })]);
    }
}

#[test]
fn copy_to_a_new_disk_is_compared_with_the_other_replicas() {
    let (_temp, dir) = saved_cluster("empty-replica-in-stopped-cluster");
    let source = dir.join("node-5/data/orders-0");
    fs::remove_dir_all(dir.join("node-4/data/orders-0")).unwrap();
    crate::support::copy_dir(&source, &dir.join("node-4/data/orders-0"));
    assert!(assess_path(&dir).diagnosis.verdict.is_safe());

    // Broker 5 has a second batch, which the copy lacks. Broker 4 wrote it as the last leader.
    let segment = source.join("00000000000000000000.log");
    let batch = fs::read(&segment).unwrap();
    fs::write(&segment, [&batch[..], &100i64.to_be_bytes(), &batch[8..]].concat()).unwrap();
    let answer = assess_path(&dir);
    assert!(!answer.diagnosis.verdict.is_safe());
    let expected = ["stop [4, 5]", "edit [4]", "start [1, 4, 5]"];
    assert_eq!(outline(&answer)[..3], expected, "{}", describe(&answer));
    let to = dir.join("node-4/data/orders-0");
    assert_eq!(edits(&answer), [(4, &FileEdit::CopyLog { from: source, to })]);
}

#[test]
fn empty_replica_is_stopped_at_once_and_then_gets_a_copy() {
    let (_temp, dir) = saved_cluster("empty-replica-running");
    for answer in [assess_running(&dir, &[1, 4, 5]), assess_path(&dir.join("node-1"))] {
        let steps = outline(&answer);
        assert_eq!(steps[..2], ["stop [4]", "backup [5]"], "{}", describe(&answer));
        assert_eq!(steps.last().unwrap(), "start? [4]", "{}", describe(&answer));
        assert!(text_of(&answer, "edit-files").contains("replica on broker 5"));

        let election = answer.plan.steps.iter().find_map(|step| match &step.action {
            Action::Fix { fix, .. } => fix.command_to_run(),
            _ => None,
        });
        let command = election.unwrap().to_string();
        assert!(command.ends_with("--topic orders --partition 0"), "{command}");
        assert!(command.contains("05 "), "the stopped broker cannot take it: {command}");
    }
}

#[test]
fn copies_of_a_running_cluster_do_not_put_off_the_stop_of_an_empty_replica() {
    let (_temp, dir) = saved_cluster("empty-replica-running");
    let answer = assess_path(&dir);
    assert_eq!(outline(&answer)[0], "stop [4]", "{}", describe(&answer));
    assert!(!answer.plan.needs_original_files(0, &answer.cluster));

    for command in ["audit", "info"] {
        let page = kraftlens([command, arg(&dir)]).out;
        let (before, _) = page.split_once("Only continue if").unwrap();
        assert!(before.contains("1. Stop broker 4 now"), "{page}");
        assert!(!page.contains("does not affect it"), "{page}");
    }
}

#[test]
fn urgent_steps_come_first_on_copies_whatever_the_plan() {
    let (_temp, needs_recovery) = saved_cluster("empty-replica-and-two-followers");
    let (_temp, with_short_copy) = copy_awaiting_election(5);
    for dir in [needs_recovery, with_short_copy] {
        let answer = assess_path(&dir);
        assert_eq!(outline(&answer)[0], "stop [4]", "{}", describe(&answer));
        assert!(text_of(&answer, "stop").contains("broker 4 now"), "{}", describe(&answer));
        assert!(!answer.plan.needs_original_files(0, &answer.cluster));
    }

    let (_temp, dir) = copy_awaiting_election(6);
    assert_eq!(outline(&assess_path(&dir)), ["wait []"]);
}

#[test]
fn stop_of_an_empty_replica_does_not_set_off_an_unclean_election() {
    let (_temp, dir) = saved_cluster("empty-replica-and-two-followers");
    set_unclean_elections(&dir, 1, "true");
    let running = assess_running(&dir, &[1, 4, 5, 6]);
    for answer in [running, assess_path(&dir), assess_path(&dir.join("node-1"))] {
        let text = describe(&answer);
        assert_eq!(outline(&answer)[..2], ["disable-unclean-elections []", "stop [4]"], "{text}");
        assert!(!text_of(&answer, "stop").contains("would lose messages"), "{text}");

        // Broker 4 has registered its SASL listener, on port 9204, before this one.
        let command = answer.diagnosis.causes[0].problem.fixes[0].command_to_run().unwrap();
        assert!(command.to_string().contains("localhost:9104"), "{command}");
    }
}

#[test]
fn unseen_unclean_setting_is_named_but_does_not_delay_an_urgent_stop() {
    let names_it = |replicas: &[i32], later: &[RecordBuilder]| {
        let answer = assess_empty_replica(replicas, later);
        assert_eq!(outline(&answer)[0], "stop [1]", "{}", describe(&answer));
        text_of(&answer, "stop").contains("first set unclean.leader.election.enable=false")
    };
    assert!(names_it(&[1, 2, 3], &[]));
    assert!(!names_it(&[1, 2], &[]));
    assert!(!names_it(
        &[1, 2, 3],
        &[config(2, "t", "unclean.leader.election.enable", Some("false"))]
    ));
}

/// A running cluster whose brokers have these lines in their files, after these records.
fn assess_retention(lines: &str, later: &[RecordBuilder], edit: impl Fn(&Path)) -> Assessment {
    let (_temp, dir) = saved_cluster("power-cut");
    for broker in ["node-4", "node-5"] {
        append(&dir.join(broker).join("server.properties"), lines);
        edit(&dir.join(broker).join("data"));
    }
    if !later.is_empty() {
        append_batch(&dir.join("node-1"), later);
    }
    assess_running(&dir, &[1, 4, 5])
}

#[test]
fn running_cluster_is_warned_only_of_a_limit_that_it_cannot_have_run_with() {
    let line_for = |interval_ms: u32| {
        let lines = format!("log.retention.ms=1\nlog.retention.check.interval.ms={interval_ms}");
        let answer = assess_retention(&lines, &[], |_| {});
        assert_eq!(answer.diagnosis.removals.len(), 1, "{}", describe(&answer));
        answer.diagnosis.describe_precaution()
    };
    assert!(line_for(1).unwrap().contains("log.retention.ms=1"));
    assert_eq!(line_for(300_000), None);
}

#[test]
fn purge_is_not_taken_for_an_edited_cleanup_policy() {
    let lines = "log.retention.check.interval.ms=1";
    let of_topic = config(2, "orders", "retention.ms", Some("1"));
    for purge in [of_topic, config(4, "", "log.retention.ms", Some("1"))] {
        let purged = assess_retention(lines, std::slice::from_ref(&purge), |_| {});
        assert_eq!(purged.diagnosis.removals, []);

        let was_compacted = assess_retention(lines, &[purge], |data| {
            fs::write(data.join("cleaner-offset-checkpoint"), "0\n1\norders 0 0\n").unwrap();
        });
        let causes = Vec::from_iter(was_compacted.diagnosis.removals.iter().map(|it| &it.cause));
        assert_eq!(causes, [&RemovalCause::Retention("the default of log.cleanup.policy".into())]);
    }
}

#[test]
fn change_of_a_limit_that_was_already_exceeded_is_no_purge() {
    let removal_count = |earlier_ms: &str| {
        let (_temp, dir) = saved_cluster("power-cut");
        let limit = |ms| [config(2, "orders", "retention.ms", Some(ms))];
        for node in subdirs(&dir) {
            append_batch(&node, &limit(earlier_ms));
            append_batch_after(&node, HOUR_MS, &limit("2000"));
        }
        assess_running(&dir, &[1, 4, 5]).diagnosis.removals.len()
    };
    assert_eq!(removal_count("1000"), 1);
    assert_eq!(removal_count("-1"), 0);
}

#[test]
fn deleted_override_is_not_taken_for_an_edited_limit() {
    let line_for = |earlier_ms: &str| {
        let (_temp, dir) = saved_cluster("power-cut");
        for node in subdirs(&dir) {
            append_batch(&node, &[config(2, "orders", "retention.ms", Some(earlier_ms))]);
            let month = 30 * 24 * HOUR_MS;
            append_batch_after(&node, month, &[config(2, "orders", "retention.ms", None)]);
        }
        assess_running(&dir, &[1, 4, 5]).diagnosis.describe_precaution()
    };
    assert_eq!(line_for("-1"), None);
    assert!(line_for("1000").unwrap().contains("the default of log.retention.hours"));
}

#[test]
fn retention_that_was_edited_on_a_running_broker_is_found_before_its_restart() {
    let archive = project().join("tests/data/answers/proofs.tar.zst");
    let cases = [("time", true), ("size", true), ("policy", true), ("near-miss", false)];
    for (name, is_edited) in sweep::one_in(4, cases) {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&archive, &format!("retention/{name}"), temp.path());
        let now = assess_path(&dir).cluster.best_node().last_record_time().unwrap();
        let kafka = FakeKafka::at(&[1, 4, 5], now);

        // `audit` reads only the newest segment of a running broker.
        let mut options = kafka.options();
        options.internal.partition_depth = ReadDepth::NewestSegment;
        let evidence = collect(std::slice::from_ref(&dir), &[], &options);
        let audit = assess_only(evidence, &DiagnoseOptions::default());

        for answer in [audit, kafka.assess(&dir), kafka.assess_bundle(&dir)] {
            let verdict = &answer.diagnosis.verdict;
            let is_found = *verdict == Verdict::Unknown(UnknownReason::Retention);
            assert_eq!(is_found, is_edited, "{name}: {verdict:?}");
        }
    }
}

/// Broker 4 awaits its election with a copy from `source`. Broker 5 has 50 messages, and broker 6 has
/// 100, although its checkpoint says 50.
fn copy_awaiting_election(source: i32) -> (TempDir, PathBuf) {
    let (temp, dir) = saved_cluster("empty-replica-and-two-followers");
    let replica = |node: i32| dir.join(format!("node-{node}/data/orders-0"));
    fs::remove_dir_all(replica(4)).unwrap();
    crate::support::copy_dir(&replica(source), &replica(4));
    (temp, dir)
}

#[test]
fn broker_with_a_copy_of_the_shorter_follower_is_stopped_before_its_election() {
    for is_checkpoint_current in [false, true] {
        let (_temp, dir) = copy_awaiting_election(5);
        if is_checkpoint_current {
            let high_watermarks = dir.join("node-6/data/replication-offset-checkpoint");
            fs::write(high_watermarks, "0\n1\norders 0 100\n").unwrap();
        }

        let answer = assess_running(&dir, &[1, 4, 5, 6]);
        let text = describe(&answer);
        assert!(!answer.diagnosis.verdict.is_safe(), "{text}");
        assert_eq!(outline(&answer)[0], "stop [4]", "{text}");
        assert!(!text_of(&answer, "stop").contains("would go offline"), "{text}");
        assert!(text_of(&answer, "backup").contains(" 6"), "{text}");
        assert!(!text.contains("wait for the controller to elect"), "{text}");
    }
}

#[test]
fn broker_with_a_copy_of_the_longest_follower_may_be_elected() {
    let (_temp, dir) = copy_awaiting_election(6);
    let answer = assess_running(&dir, &[1, 4, 5, 6]);
    assert_eq!(outline(&answer), ["wait []"], "{}", describe(&answer));
}

/// `node` is the one whose metadata log ends last.
fn set_unclean_elections(dir: &Path, node: i32, value: &str) {
    let change = config(2, "orders", "unclean.leader.election.enable", Some(value));
    append_batch(&dir.join(format!("node-{node}")), &[change]);
}

#[test]
fn unclean_election_is_prevented_before_anything_else() {
    let (_temp, dir) = saved_cluster("pending-unclean-election");
    for answer in [assess_running(&dir, &[1, 5]), assess_path(&dir.join("node-1"))] {
        let text = describe(&answer);
        assert_eq!(outline(&answer)[0], "disable-unclean-elections []", "{text}");
        assert_eq!(codes(&answer)[0], "offline-partition", "{text}");
        assert!(!text.contains("wait for the controller to elect"), "{text}");

        let fix = &answer.diagnosis.causes[0].problem.fixes[0];
        let command = fix.command_to_run().unwrap().to_string();
        assert!(command.contains("localhost:9105"), "{command}");
        assert!(command.contains("orders --add-config unclean.leader.election.enable=false"));
    }

    set_unclean_elections(&dir, 5, "false");
    let answer = assess_running(&dir, &[1, 5]);
    assert_eq!(outline(&answer)[0], "start [4]", "{}", describe(&answer));
}

#[test]
fn stop_before_an_election_does_not_set_off_an_unclean_one() {
    let (_temp, dir) = copy_awaiting_election(5);
    set_unclean_elections(&dir, 1, "true");
    let answer = assess_running(&dir, &[1, 4, 5, 6]);
    let text = describe(&answer);
    assert_eq!(outline(&answer)[..2], ["disable-unclean-elections []", "stop [4]"], "{text}");
    assert!(!text_of(&answer, "stop").contains("would lose messages"), "{text}");
    assert!(!text.contains("wait for the controller to elect"), "{text}");

    let (_temp, dir) = copy_awaiting_election(6);
    set_unclean_elections(&dir, 1, "true");
    let answer = assess_running(&dir, &[1, 4, 5, 6]);
    assert_eq!(outline(&answer), ["wait []"], "{}", describe(&answer));
}

fn change_of_orders(dir: &Path, number: i32) -> RecordBuilder {
    let answer = assess_path(dir);
    let orders = answer.diagnosis.audited_state.image().topics().by_name("orders").unwrap();
    partition_change(number).set("TopicId", orders.id())
}

#[test]
fn broker_whose_directory_is_offline_is_not_about_to_be_elected() {
    let (_temp, dir) = copy_awaiting_election(5);
    let lost = change_of_orders(&dir, 0).set("Directories", vec![Uuid::LOST; 3]);
    fs::remove_dir_all(dir.join("node-4/data/orders-0")).unwrap();
    for node in subdirs(&dir) {
        append_batch(&node, std::slice::from_ref(&lost));
    }

    let answer = assess_running(&dir, &[1, 4, 5, 6]);
    let text = describe(&answer);
    assert!(
        text.contains("missing-replica") && !text.contains("before the next election"),
        "{text}"
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn urgent_stops_of_two_problems_are_priced_together() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/healthy-clusters.tar.zst");
    let dir = unpack(&archive, "static-combined/killed", temp.path());
    let awaited = |number, broker: i32| {
        change_of_orders(&dir, number).set("Isr", vec![broker]).set("Leader", -1)
    };
    let changes = [awaited(0, 1), awaited(1, 2)];
    for node in subdirs(&dir) {
        append_batch(&node, &changes);
    }
    let first_step = || {
        let answer = assess_running(&dir, &[1, 2, 3]);
        answer.plan.describe_step(0, &answer.cluster)
    };

    fs::remove_dir_all(dir.join("node-2/data/orders-1")).unwrap();
    let one = first_step();
    assert!(one.contains("broker 2 now") && !one.contains("quorum"), "{one}");

    for extension in ["log", "index", "timeindex"] {
        let file = format!("node-1/data/orders-0/00000000000000000094.{extension}");
        fs::remove_file(dir.join(file)).unwrap();
    }
    let two = first_step();
    assert!(two.contains("Do not wait, although the cluster would lose its quorum"), "{two}");
}

#[test]
fn follower_keeps_running_while_its_replica_is_copied() {
    let (_temp, dir) = saved_cluster("empty-replica-stopped");
    let answer = assess_running(&dir, &[1, 5]);
    let mut steps = outline(&answer);
    steps.retain(|step| !step.starts_with("mount") && !step.starts_with("verify-deep"));
    // The second edit has Kafka rebuild the padded indexes.
    let expected = ["stop [4]", "backup [5]", "edit [4]", "edit [4]", "start [4]"];
    assert_eq!(steps, expected, "{}", describe(&answer));
}

#[test]
fn broker_that_is_down_is_stopped_only_once() {
    let (_temp, dir) = saved_cluster("empty-replica-stopped");
    fs::remove_dir_all(dir.join("node-1")).unwrap();
    let answer = assess_running(&dir, &[5]);
    let steps = outline(&answer);
    assert_eq!(steps[0], "stop [4]", "{}", describe(&answer));
    assert!(!steps[1..].contains(&steps[0]), "{}", describe(&answer));

    let running = assess_running(&dir, &[4, 5]);
    assert!(text_of(&running, "stop").contains("stop broker 4 now"), "{}", describe(&running));
}

#[test]
fn stop_comes_before_a_snapshot_is_replaced() {
    let nodes = "tests/data/cases/quorum/broker-snapshot-without-voters/quorum-lost";
    let answer = assess_path(&project().join(nodes));
    let steps = outline(&answer);
    assert_eq!(steps[0], "stop [11]", "{}", describe(&answer));
    assert!(steps[1].starts_with("edit-files"), "{}", describe(&answer));
}

#[test]
fn stop_comes_before_a_copied_directory_is_reformatted() {
    let records = [
        feature("metadata.version", 29),
        broker(1, 3, 33, "a", &[]).set("LogDirs", vec![OTHER_DISK]),
        broker(2, 3, 33, "b", &[]).set("LogDirs", vec![OTHER_DISK]),
    ];
    let temp = tempfile::tempdir().unwrap();
    builder::write(temp.path(), &records);
    let answer = assess_path(temp.path());

    let causes = &answer.diagnosis.causes;
    let mut problems = causes.iter().flat_map(|cause| cause.problems());
    let shared = problems.find(|problem| problem.code == Code::SharedDirectoryId).unwrap();
    let [stop, reformat] = &shared.fixes[..] else { panic!("{}", describe(&answer)) };
    assert!(matches!(stop.action, FixAction::Stop { .. }));
    assert!(matches!(reformat.action, FixAction::EditFiles(_)));
    assert!(stop.when.is_some_and(When::is_dangerous) && reformat.when == stop.when);
}

#[test]
fn stop_that_names_no_broker_costs_what_the_worst_one_does() {
    let stop_with_replicas = |replicas: &[i32]| {
        let records = [
            feature("metadata.version", 29),
            broker(1, 3, 33, "a", &[]).set("LogDirs", vec![OTHER_DISK]),
            broker(2, 3, 33, "b", &[]).set("LogDirs", vec![OTHER_DISK]),
            topic("t", T),
            partition(T, 0, replicas).set("Directories", vec![OTHER_DISK; replicas.len()]),
        ];
        let temp = tempfile::tempdir().unwrap();
        builder::write(temp.path(), &records);
        let answer = assess_path(temp.path());
        find(&answer, Code::SharedDirectoryId.as_str()).unwrap().fixes[0].text()
    };
    let costly = stop_with_replicas(&[2]);
    assert!(costly.ends_with("While node 2 is down, t-0 would go offline"), "{costly}");
    assert!(!stop_with_replicas(&[1, 2]).contains("would"));
}

#[test]
fn no_step_waits_for_a_broker_that_needs_this_step_to_start() {
    let refused = config(2, "t", "retention.ms", Some("never"));
    for (code, level, second_disk, later) in [
        (Code::SharedDirectoryId.as_str(), 29, OTHER_DISK, None),
        ("refused-topic-config", 14, DISKS[0], Some(refused)),
    ] {
        let mut records = vec![
            feature("metadata.version", level),
            broker(1, 3, 33, "a", &[]).set("LogDirs", vec![OTHER_DISK]),
            broker(2, 3, 33, "b", &[]).set("LogDirs", vec![second_disk]).set("Fenced", true),
            topic("t", T),
            partition(T, 0, &[1, 2]).set("Directories", vec![OTHER_DISK, second_disk]),
            partition_change(0).set("Isr", vec![1]),
        ];
        records.extend(later);
        let temp = tempfile::tempdir().unwrap();
        builder::write(temp.path(), &records);

        let answer = assess_path(temp.path());
        let first = find(&answer, code).unwrap().fixes[0].text();
        let price = "While node 1 is down, t-0 would go offline, unless node 2 has caught up";
        assert!(first.contains(price), "{first}: {}", describe(&answer));
    }
}

#[test]
fn stop_of_a_second_process_with_the_same_id_costs_nothing() {
    let answer = assess_path(&project().join("tests/data/cases/brokers/flapping-registration"));
    let stop = find(&answer, "flapping-node").unwrap().fixes[0].text();
    assert!(stop.ends_with("before you start it again"), "{stop}");
}

#[test]
fn broker_that_diverges_from_a_running_leader_starts_after_its_backup() {
    let (_temp, dir) = saved_cluster("diverged-broker");
    let answer = assess_path(&dir);
    let steps = outline(&answer);
    let start = steps.iter().position(|step| step == "start? [3]");
    let before = &answer.plan.steps[..start.unwrap_or_else(|| panic!("{}", describe(&answer)))];

    let mut fixes = before.iter().filter_map(|step| match &step.action {
        Action::Fix { fix, .. } => fix.backup_contents(),
        _ => None,
    });
    assert!(fixes.any(|(brokers, partitions)| {
        brokers.iter().any(|id| id.0 == 3) && partitions.contains(&"pair-0".to_owned())
    }));
    assert!(text_of(&answer, "start").contains("only the backup keeps the messages"));
}

/// The metadata alone of a cluster in which broker 1 has come back empty as the last in-sync one of
/// these replicas of t-0.
fn assess_empty_replica(replicas: &[i32], later: &[RecordBuilder]) -> Assessment {
    let directories = |first| [first, OTHER_DISK, Uuid([0x44; 16])][..replicas.len()].to_vec();
    let records = [
        feature("metadata.version", 29),
        builder::voters(&[(9, 9, "c")]),
        builder::controller(9, 29, false),
        broker(1, 3, 33, "a", &[]).set("LogDirs", vec![DISKS[0]]),
        broker(2, 3, 33, "b", &[]).set("LogDirs", vec![OTHER_DISK]),
        broker(3, 3, 33, "c", &[]).set("LogDirs", vec![Uuid([0x44; 16])]),
        topic("t", T),
        partition(T, 0, replicas).set("Directories", directories(DISKS[0])),
        partition_change(0).set("Leader", -1).set("Isr", vec![1]),
        broker(1, 3, 33, "a", &[]).set("LogDirs", vec![DISKS[1]]),
        partition_change(0).set("Directories", directories(DISKS[1])),
    ];
    let temp = tempfile::tempdir().unwrap();
    builder::write(temp.path(), &[&records, later].concat());
    assess_path(temp.path())
}

#[test]
fn election_is_offered_only_if_it_cannot_choose_a_shorter_replica_or_cost_the_quorum() {
    let has_election = |replicas: &[i32], later: &[RecordBuilder]| {
        let answer = assess_empty_replica(replicas, later);
        let steps = outline(&answer);
        assert_eq!(steps[0], "stop [1]");
        assert!(steps.contains(&"edit-files? []".to_owned()), "{}", describe(&answer));
        steps.contains(&"run? []".to_owned())
    };
    assert!(has_election(&[1, 2], &[]));
    assert!(!has_election(&[1, 2, 3], &[]));

    let fence = record("FenceBrokerRecord", 0).set("Id", 2).set("Epoch", 10i64);
    assert!(!has_election(&[1, 2], &[fence]));
    let combined = [builder::controller(1, 29, false), builder::voters(&[(1, 1, "a")])];
    assert!(!has_election(&[1, 2], &combined));

    let text = text_of(&assess_empty_replica(&[1, 2], &combined), "stop");
    assert!(text.contains("Do not wait, although the cluster would lose its quorum"), "{text}");
}

#[test]
fn election_among_several_followers_needs_their_logs_to_be_equal() {
    let (_temp, dir) = saved_cluster("empty-replica-and-two-followers");
    let has_election = |path: &Path| {
        let answer = assess_running(path, &[1, 4, 5, 6]);
        let fixes = &find(&answer, "replaced-directory").unwrap().fixes;
        fixes.iter().any(|fix| matches!(fix.action, FixAction::Run { .. }))
    };
    assert!(!has_election(&dir), "broker 5 has only half of the messages");

    let shorter = dir.join("node-5/data/orders-0");
    fs::remove_dir_all(&shorter).unwrap();
    crate::support::copy_dir(&dir.join("node-6/data/orders-0"), &shorter);
    assert!(has_election(&dir));
    assert!(!has_election(&dir.join("node-1")), "the metadata does not show that they are equal");
}

#[test]
fn election_names_only_the_partitions_that_came_back_empty() {
    // t-1 is offline too, but its last replica is on a broker that is merely down.
    let other = [
        partition(T, 1, &[3, 2]).set("Directories", vec![Uuid([0x44; 16]), OTHER_DISK]),
        partition_change(1).set("Leader", -1).set("Isr", vec![3]),
        record("FenceBrokerRecord", 0).set("Id", 3).set("Epoch", 10i64),
    ];
    let answer = assess_empty_replica(&[1, 2], &other);
    let fixes = &find(&answer, "replaced-directory").unwrap().fixes;
    let commands = fixes.iter().filter_map(|fix| Some(fix.command_to_run()?.to_string()));
    let commands = Vec::from_iter(commands);
    assert_eq!(commands.len(), 1, "{commands:?}");
    assert!(commands[0].ends_with("--topic t --partition 0"), "{commands:?}");

    let election = fixes.iter().position(|fix| fix.command_to_run().is_some()).unwrap();
    assert!(fixes[election - 1].text().starts_with("wait until broker 1 is fenced"));
    assert_eq!(fixes[election - 1].when, fixes[election].when);
}

/// Points each `log.dirs` at the directory beside it.
fn put_in_place(root: &Path) {
    for node in crate::support::subdirs(root) {
        let file = node.join("server.properties");
        if file.exists() {
            append(&file, &format!("log.dirs={}", node.join("data").display()));
        }
    }
}

#[test]
fn killed_node_is_an_error_only_on_its_own_files() {
    let is_reported = |drill: &Drill, running: &[i32]| {
        let answer = FakeKafka::new(running, HOUR_MS).assess(&drill.path("broker-4"));
        find(&answer, "killed-node").is_some()
    };
    let drill = open_cluster();
    assert!(!is_reported(&drill, &[]), "a copy");
    put_in_place(drill.root());
    assert!(is_reported(&drill, &[]));
    assert!(!is_reported(&drill, &ALL_NODES));

    let (_temp, stopped) = saved_cluster("empty-replica-in-stopped-cluster");
    put_in_place(&stopped);
    assert!(find(&assess_running(&stopped, &[]), "killed-node").is_none(), "a clean shutdown");
}

#[test]
fn killed_nodes_fail_the_audit_and_do_not_keep_verify_from_allowing_their_start() {
    let (_temp, dir) = saved_cluster("power-cut");
    assert_eq!(kraftlens(["audit", arg(&dir)]).status, 0);

    put_in_place(&dir);
    let answer = assess_running(&dir, &[]);
    assert_eq!(codes(&answer), ["killed-node"]);
    assert!(outline(&answer).contains(&"start [1, 4, 5]".to_owned()), "{}", describe(&answer));

    assert_eq!(kraftlens(["audit", arg(&dir)]).status, 1);
    let gate = kraftlens(["verify", arg(&dir), "--require-safe-start"]);
    assert_eq!(gate.status, 0, "{}", gate.out);
}
