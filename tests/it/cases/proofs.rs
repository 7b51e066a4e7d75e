//! A start is safe only with each of its proofs, and a bundle gets the answer of its folder.
//! tests/data/answers/README.md says what Kafka did with these clusters.

use super::absent_configs::outline;
use super::broker_starts::{audit, broker_down_fixes};
use crate::assessed::assess_path;
use crate::cli::{arg, codes, items, kraftlens};
use crate::support::{copy_dir, project, subdirs, sweep, unpack, walk};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const BROKERS: [&str; 3] = ["node-4", "node-5", "node-6"];

/// A folder of tests/data/answers/proofs.tar.zst.
fn saved(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/answers/proofs.tar.zst"), name, temp.path());
    (temp, dir)
}

/// The status of `--require-safe-start`, and the reason of the verdict.
pub(super) fn gate(paths: &[&Path]) -> Value {
    let mut args = vec!["verify", "--require-safe-start", "-o", "json"];
    args.extend(paths.iter().map(|path| arg(path)));
    let ran = kraftlens(&args);
    let status = ran.status;
    let document: Value = serde_json::from_str(&ran.out).unwrap();
    let answer = &document["clusters"][0];

    if status == 0 {
        assert_eq!(answer["plan"]["safety"], "safe");
    } else if status == 2 {
        assert_ne!(answer["plan"]["safety"], "safe");
    }
    json!([status, answer["start"]["reason"]])
}

pub(super) fn bundle(path: &Path, into: &TempDir) -> PathBuf {
    let out = into.path().join(format!("{}.tar.gz", fs::read_dir(into).unwrap().count()));
    let packed = kraftlens(["bundle", arg(path), "--out", arg(&out)]);
    assert_eq!(packed.status, 0, "{}", packed.err);
    out
}

fn gate_of_bundles(paths: &[PathBuf]) -> Value {
    let temp = tempfile::tempdir().unwrap();
    let bundles = Vec::from_iter(paths.iter().map(|path| bundle(path, &temp)));
    gate(&Vec::from_iter(bundles.iter().map(PathBuf::as_path)))
}

/// Of a compressed archive, only an outline of each segment is kept.
fn gate_of_archive(dir: &Path) -> Value {
    let temp = tempfile::tempdir().unwrap();
    let archive = temp.path().join("copy.tar.gz");
    let packed = Command::new("tar").args(["-Sczf", arg(&archive), "-C", arg(dir), "."]).status();
    assert!(packed.unwrap().success());
    gate(&[&archive])
}

/// Asserts the answer for a folder, and in a full run for its bundle and the bundles of its nodes.
#[track_caller]
fn assert_gate(dir: &Path, status: i32, reason: Option<&str>) {
    let expected = json!([status, reason]);
    assert_eq!(gate(&[dir]), expected, "the folder");
    if sweep::is_full() {
        assert_eq!(gate_of_bundles(&[dir.to_owned()]), expected, "one bundle");
        assert_eq!(gate_of_bundles(&subdirs(dir)), expected, "a bundle of each node");
    }
}

#[track_caller]
pub(super) fn assert_safe(dir: &Path) {
    assert_gate(dir, 0, None);
}

/// A missing proof is no problem.
#[track_caller]
pub(super) fn assert_unproven(dir: &Path, reason: &str) {
    assert_gate(dir, 2, Some(reason));
    assert_eq!(kraftlens(["verify", arg(dir)]).status, 0);
}

fn edit_config(node: &Path, edit: impl Fn(String) -> String) {
    let path = node.join("server.properties");
    fs::write(&path, edit(fs::read_to_string(&path).unwrap())).unwrap();
}

/// The last line for a key counts.
pub(super) fn set(node: &Path, line: &str) {
    edit_config(node, |text| format!("{text}\n{line}\n"));
}

/// A controller and brokers 4 and 5 that were shut down.
fn healthy() -> (TempDir, PathBuf) {
    saved("retention/near-miss")
}

/// The same, with `log.dirs` naming these very directories.
fn in_place() -> (TempDir, PathBuf) {
    let (temp, dir) = healthy();
    for node in subdirs(&dir) {
        set(&node, &format!("log.dirs={}", node.join("data").display()));
    }
    (temp, dir)
}

#[test]
fn last_leader_starts_before_a_replica_that_lacks_its_acks_1_messages() {
    for name in ["rolling-stop/acks-1", "acks-1/shutdown"] {
        let (_temp, dir) = saved(name);
        assert_unproven(&dir, "uncommitted-messages");
        let steps = ["start [1,4,6]", "wait-for-leaders [5]", "start [5]"];
        assert_eq!(outline(&audit(&dir, &["."])), steps, "{name}");
    }

    let (_temp, dir) = saved("rolling-stop/acks-1");
    let page = kraftlens(["verify", arg(&dir)]).out;
    assert!(page.contains("44 messages of orders-0"), "{page}");
}

#[test]
fn warning_hides_neither_the_order_nor_the_backup_that_a_start_needs() {
    let steps_with_warning = |name: &str| {
        let (_temp, dir) = saved(name);
        set(&dir.join(BROKERS[0]), "num.io.threads=3");
        let page = kraftlens(["audit", arg(&dir)]).out;
        assert!(page.contains("warning[static-config-drift]"), "{page}");
        outline(&audit(&dir, &["."]))
    };
    let order = ["start [1,4,6]", "wait-for-leaders [5]", "start [5]"];
    assert_eq!(steps_with_warning("rolling-stop/acks-1")[..3], order);
    assert_eq!(steps_with_warning("retention/time")[..2], ["backup [4,5]", "start [1,4,5]"]);

    let without_risk = steps_with_warning("retention/near-miss");
    assert!(!without_risk.iter().any(|step| step.starts_with("start")), "{without_risk:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn error_hides_neither_the_order_nor_the_backup_that_a_start_needs() {
    let page_with_error = |name: &str, node: &str| {
        let (_temp, dir) = saved(name);
        set(&dir.join(node), "num.network.threads=many");
        // This checks the laws of starts.
        assess_path(&dir);
        let steps = outline(&audit(&dir, &["."]));
        assert!(!steps.iter().any(|step| step.starts_with("start")), "{steps:?}");
        kraftlens(["audit", arg(&dir)]).out
    };

    for node in ["node-1", "node-4", "node-5"] {
        let page = page_with_error("rolling-stop/acks-1", node);
        let order = "Before you start broker 5, wait until broker 4 is up";
        assert_eq!(page.matches(order).count(), 1, "{page}");

        let page = page_with_error("retention/time", node);
        assert_eq!(page.matches("Back up orders-0 on brokers 4 and 5").count(), 1, "{page}");

        for name in ["rolling-stop/idempotent", "retention/near-miss"] {
            let page = page_with_error(name, node);
            assert!(!page.contains("Before you start") && !page.contains("Back up"), "{page}");
        }
    }
}

#[test]
fn restart_of_stopped_brokers_is_a_start() {
    let (_temp, dir) = saved("retention/time");
    set(&dir.join("node-5"), "log.retention.ms=100000000000");
    assess_path(&dir);
    let steps = outline(&audit(&dir, &["."]));
    assert_eq!(steps[steps.len() - 2..], ["backup [4,5]", "restart [4,5] dangerous"]);
}

#[test]
fn no_problem_hides_the_precautions_of_any_saved_cluster() {
    let faults: [fn(&Path); 4] = [
        |node| set(node, "min.insync.replicas=3"),
        |node| set(node, "process.roles=brokr"),
        |node| fs::create_dir(node.join("data/junk")).unwrap(),
        |node| fs::remove_file(node.join("data/meta.properties")).unwrap(),
    ];
    let names = ["rolling-stop/acks-1", "acks-1/shutdown", "acks-1/outage", "retention/policy"];
    for name in sweep::one_in(4, names) {
        for fault in sweep::one_in(4, faults) {
            for node in ["node-1", "node-5"] {
                let (_temp, dir) = saved(name);
                fault(&dir.join(node));
                assess_path(&dir);
            }
        }
    }
}

#[test]
fn wait_names_the_brokers_that_it_is_for() {
    let (_temp, dir) = saved("rolling-stop/acks-1");
    for node in subdirs(&dir) {
        fs::remove_file(node.join("server.properties")).unwrap();
    }
    let page = kraftlens(["audit", arg(&dir)]).out;
    assert!(page.contains("Wait until broker 4 is up"), "{page}");
    assert!(!page.contains("other nodes"), "{page}");
}

#[test]
fn acks_1_messages_of_a_crashed_leader_are_backed_up() {
    let (_temp, dir) = saved("acks-1/outage");
    assert_gate(&dir, 2, Some("uncommitted-messages"));
    assert_eq!(broker_down_fixes(&audit(&dir, &["."]))[..2], ["backup [4]", "start [4,5,6]"]);
}

#[test]
fn absent_configs_do_not_hide_acks_1_messages() {
    let (_temp, dir) = saved("rolling-stop/acks-1");
    for broker in BROKERS {
        fs::remove_file(dir.join(broker).join("server.properties")).unwrap();
    }
    assert_unproven(&dir, "uncommitted-messages");
}

#[test]
fn batches_that_were_never_acknowledged_may_go() {
    let (_temp, dir) = saved("rolling-stop/idempotent");
    assert_safe(&dir);
    assert_eq!(gate_of_archive(&dir), json!([0, null]));
}

#[test]
fn batches_that_a_power_cut_may_have_taken_from_a_replica_may_not() {
    let (_temp, dir) = saved("rolling-stop/power-cut");
    assert_eq!(gate(&[&dir]), json!([2, "uncommitted-messages"]));
    assert_eq!(gate_of_archive(&dir), json!([2, "uncommitted-messages"]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn index_entry_inside_a_batch_is_found_in_an_archive_of_any_order() {
    let (temp, dir) = saved("rolling-stop/idempotent");
    let gates_of_each_order = || {
        let mut files = walk(&dir);
        files.sort();
        let mut indexes_last = files.clone();
        indexes_last.sort_by_key(|file| file.extension().is_some_and(|it| it == "index"));
        [files.clone(), files.into_iter().rev().collect(), indexes_last].map(|files| {
            let archive = temp.path().join("copy.tar.gz");
            let names = files.iter().map(|file| file.strip_prefix(&dir).unwrap());
            let mut tar = Command::new("tar");
            tar.args(["-Sczf", arg(&archive), "-C", arg(&dir)]).args(names);
            assert!(tar.status().unwrap().success());
            gate(&[&archive])
        })
    };
    assert_eq!(gates_of_each_order(), [(); 3].map(|()| json!([0, null])));

    let index = dir.join("node-4/data/idem-0/00000000000000000000.index");
    let mut bytes = fs::read(&index).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(index, bytes).unwrap();
    let expected = json!([2, "replica-files"]);
    assert_eq!(gate(&[&dir]), expected);
    assert_eq!(gates_of_each_order(), [(); 3].map(|()| expected.clone()));
}

#[test]
fn earlier_doubt_hides_neither_the_order_nor_the_backup() {
    for (name, step) in
        [("rolling-stop/acks-1", "2. Wait until broker 4"), ("retention/time", "1. Back up")]
    {
        let (_temp, dir) = saved(name);
        for (index, node) in subdirs(&dir).iter().enumerate() {
            fs::rename(node, dir.join(format!("host-{index}"))).unwrap();
        }
        assert_eq!(gate(&[&dir]), json!([2, "log-dirs"]));

        for command in ["audit", "verify"] {
            let page = kraftlens([command, arg(&dir)]).out;
            assert!(page.contains(step) && !page.contains("help:"), "{page}");
            assert!(!page.contains("nothing against a start"), "{page}");
        }
    }
}

#[test]
fn precaution_is_named_on_pages_without_its_steps() {
    const LINE: &str = "A start needs a precaution, because";
    let (_temp, dir) = saved("retention/time");
    let info = kraftlens(["info", arg(&dir)]).out;
    assert!(info.contains(LINE) && info.contains("For details, run"), "{info}");
    let one_broker = kraftlens(["audit", arg(&dir.join("node-4"))]).out;
    assert!(one_broker.contains(LINE), "{one_broker}");

    let (_temp, dir) = healthy();
    let info = kraftlens(["info", arg(&dir)]).out;
    assert!(!info.contains(LINE) && !info.contains("For details"), "{info}");
}

#[test]
fn bundles_without_producer_ids_do_not_prove_a_tail() {
    let (_temp, dir) = saved("old-bundles");
    assert_eq!(gate(&[&dir.join("idempotent.tar.gz")]), json!([2, "uncommitted-messages"]));
    assert_eq!(gate(&[&dir.join("size.tar.gz")]), json!([2, "retention"]));
    assert_eq!(gate(&[&dir.join("joined-line.tar.gz")]), json!([2, "incomplete-configs"]));
}

#[test]
fn bundle_that_records_no_doubts_counts_as_a_plain_copy() {
    let (_temp, dir) = saved("old-bundles");
    let old = dir.join("two-files.tar.gz");
    assert_eq!(gate(&[&old]), json!([0, null]));
    assert_eq!(gate_of_bundles(std::slice::from_ref(&old)), json!([0, null]));
}

#[test]
fn changed_retention_names_the_topic_and_the_setting_and_gets_a_backup() {
    for (name, setting) in [
        ("time", "log.retention.ms=720"),
        ("size", "log.retention.bytes=1000"),
        ("policy", "log.cleanup.policy=compact"),
    ] {
        let (_temp, dir) = saved(&format!("retention/{name}"));
        assert_unproven(&dir, "retention");
        let gate = kraftlens(["verify", arg(&dir), "--require-safe-start"]).out;
        assert!(gate.contains(setting) && gate.contains("topic orders"), "{gate}");
        assert_eq!(outline(&audit(&dir, &["."])), ["backup [4,5]", "start [1,4,5]"]);
    }
}

/// The folder, its bundles and an archive of it all have a file that can cost messages.
#[track_caller]
fn assert_needs_backup(dir: &Path) {
    assert_unproven(dir, "replica-files");
    assert_eq!(outline(&audit(dir, &["."])), ["backup [4,5]", "start [1,4,5]"]);
    assert_eq!(gate_of_archive(dir), json!([2, "replica-files"]));
}

#[test]
fn future_replica_that_would_replace_its_source_gets_a_backup() {
    let (_temp, dir) = healthy();
    let replica = dir.join("node-5/data/orders-0");
    let future = dir.join("node-5/data/orders-0.26c13a46b2188ad7f01d83e2bfe25a77-future");
    fs::create_dir(&future).unwrap();
    fs::copy(replica.join("partition.metadata"), future.join("partition.metadata")).unwrap();
    fs::write(future.join("00000000000000000000.log"), "").unwrap();
    assert_needs_backup(&dir);

    // The move was complete, and only the name is left to change.
    fs::remove_dir_all(&future).unwrap();
    fs::rename(replica, future).unwrap();
    assert_ne!(gate(&[&dir])[1], "replica-files");
}

#[test]
fn log_start_that_the_replica_does_not_confirm_gets_a_backup() {
    let (_temp, dir) = healthy();
    let data = dir.join("node-5/data");
    let epochs = data.join("orders-0/leader-epoch-checkpoint");
    fs::write(data.join("log-start-offset-checkpoint"), "0\n1\norders 0 50\n").unwrap();
    assert_needs_backup(&dir);

    // This is what DeleteRecords leaves, and what a restart leaves if that has removed everything.
    fs::write(&epochs, "0\n1\n0 50\n").unwrap();
    assert_safe(&dir);
    fs::write(data.join("log-start-offset-checkpoint"), "0\n1\norders 0 100\n").unwrap();
    fs::write(&epochs, "0\n0\n").unwrap();
    assert_safe(&dir);
}

#[test]
fn offset_index_that_misses_the_end_gets_a_backup() {
    let (temp, dir) = healthy();
    let write_index = |offset: u32, position: u32| {
        let entry = [offset.to_be_bytes(), position.to_be_bytes()].concat();
        // An archive keeps only the end of a file of this size.
        let path = dir.join("node-5/data/orders-0/00000000000000000000.index");
        fs::write(path, entry.repeat(1000)).unwrap();
    };
    for (offset, position) in [(100, 0), (99, 50), (99, 4096)] {
        write_index(offset, position);
        assert_needs_backup(&dir);
    }

    // After a crash, Kafka rebuilds it.
    let marker = dir.join("node-5/data/.kafka_cleanshutdown");
    let aside = temp.path().join("marker");
    fs::rename(&marker, &aside).unwrap();
    assert_eq!(gate(&[&dir]), json!([0, null]));
    fs::rename(aside, marker).unwrap();

    for offset in [99, 0] {
        write_index(offset, 0);
        assert_safe(&dir);
    }
}

#[test]
fn segment_that_would_expire_by_the_time_of_its_file_gets_a_backup() {
    let (_temp, dir) = healthy();
    let index = dir.join("node-5/data/orders-0/00000000000000000000.index");
    fs::write(&index, "").unwrap();
    fs::write(index.with_extension("timeindex"), "").unwrap();
    assert_needs_backup(&dir);

    // Kafka then rebuilds both.
    fs::remove_file(index).unwrap();
    assert_safe(&dir);
}

#[test]
fn segment_under_another_name_is_not_loaded() {
    let (_temp, dir) = healthy();
    let segment = dir.join("node-5/data/orders-0/00000000000000000000.log");
    fs::write(segment.with_extension("old.log"), &fs::read(&segment).unwrap()[..100]).unwrap();
    assert_safe(&dir);

    fs::rename(&segment, segment.with_extension("old.log")).unwrap();
    assert_eq!(gate(&[&dir])[0], 1);
}

#[test]
fn file_that_kafka_would_swap_in_gets_a_backup() {
    let with_file = |suffix: &str| {
        let (temp, dir) = healthy();
        let name = format!("node-5/data/orders-0/00000000000000000000.{suffix}");
        fs::write(dir.join(name), [7; 300]).unwrap();
        (temp, dir)
    };
    for suffix in ["log.swap", "timeindex.swap"] {
        let (temp, dir) = with_file(suffix);
        assert_needs_backup(&dir);
        let page = kraftlens(["verify", arg(&dir)]).out;
        assert!(page.contains(".swap files of topic orders on broker 5"), "{page}");

        fs::remove_dir_all(dir.join("node-1/data/__cluster_metadata-0")).unwrap();
        let plan = temp.path().join("recovery.plan");
        let ran = kraftlens(["recover", arg(&dir), "--keep-retention", "--out", arg(&plan)]);
        assert!(ran.out.contains(".swap files"), "{}{}", ran.out, ran.err);
    }

    // Kafka only deletes these.
    for suffix in ["log.cleaned", "log.deleted"] {
        let (_temp, dir) = with_file(suffix);
        assert_safe(&dir);
    }
}

#[test]
fn recovery_plan_warns_of_a_changed_retention() {
    for (name, is_changed) in [("time", true), ("near-miss", false)] {
        let (temp, dir) = saved(&format!("retention/{name}"));
        fs::remove_dir_all(dir.join("node-1/data/__cluster_metadata-0")).unwrap();
        let plan = temp.path().join("recovery.plan");
        let ran = kraftlens(["recover", arg(&dir), "--keep-retention", "--out", arg(&plan)]);
        assert!(plan.exists(), "{}", ran.err);
        assert_eq!(ran.out.contains("log.retention.ms=720"), is_changed, "{}", ran.out);
    }
}

#[test]
fn mistyped_size_limit_is_found_although_the_segments_are_recent() {
    let (_temp, dir) = saved("retention/size");
    for broker in &BROKERS[..2] {
        set(&dir.join(broker), "log.retention.check.interval.ms=300000");
    }
    assert_unproven(&dir, "retention");

    // Kafka would have applied this limit at its next check.
    for broker in &BROKERS[..2] {
        set(&dir.join(broker), "log.retention.bytes=1000000");
    }
    assert_safe(&dir);
}

#[test]
fn size_limit_of_zero_deletes_even_the_only_segment() {
    let (_temp, dir) = healthy();
    for broker in &BROKERS[..2] {
        set(&dir.join(broker), "log.retention.bytes=1");
    }
    assert_safe(&dir);

    for broker in &BROKERS[..2] {
        set(&dir.join(broker), "log.retention.bytes=0");
    }
    assert_unproven(&dir, "retention");
}

#[test]
fn retention_that_agrees_with_the_disks_is_safe_at_any_later_time() {
    let (_temp, dir) = healthy();
    assert_safe(&dir);

    // Without its oldest segment, the log of 4 MB is below this limit.
    let (_temp, dir) = saved("retention/size");
    for broker in &BROKERS[..2] {
        set(&dir.join(broker), "log.retention.bytes=3500000");
    }
    assert_safe(&dir);
}

#[test]
fn another_disk_with_the_same_last_name_is_not_the_one_that_was_checked() {
    let (_temp, dir) = saved("same-last-name");
    assert_unproven(&dir.join("hosts"), "log-dirs");
    assert_eq!(gate(&[&dir.join("bundles")]), json!([2, "log-dirs"]));
    assert_eq!(gate(&[&dir.join("volumes")]), json!([2, "log-dirs"]));
    assert_eq!(gate(&[&dir.join("near-miss")]), json!([0, null]));

    // The same edit on every host leaves no difference between the files.
    for host in subdirs(&dir.join("hosts")) {
        fs::create_dir_all(host.join("srv/kafka/data")).unwrap();
        set(&host.join("opt/kafka/config"), "log.dirs=/srv/kafka/data");
    }
    assert_unproven(&dir.join("hosts"), "log-dirs");
}

#[test]
fn bundle_from_the_node_proves_a_path_that_a_copy_cannot() {
    let (_temp, dir) = in_place();
    assert_safe(&dir);

    let copies = tempfile::tempdir().unwrap();
    for (node, name) in subdirs(&dir).iter().zip(["a", "b", "c"]) {
        copy_dir(node, &copies.path().join(name));
    }
    assert_unproven(copies.path(), "log-dirs");
    assert_eq!(outline(&audit(copies.path(), &["."])), ["start [1,4,5] other"]);
}

#[test]
fn swapped_or_shared_log_dirs_are_not_safe() {
    for entries in [["node-5", "node-4"], ["node-4", "node-4"]] {
        let (_temp, dir) = healthy();
        for (broker, entry) in BROKERS.iter().zip(entries) {
            set(&dir.join(broker), &format!("log.dirs=/srv/live/{entry}/data"));
        }
        assert_unproven(&dir, "log-dirs");
    }
}

#[test]
fn backup_inside_a_new_disk_does_not_pass_for_that_disk() {
    let (_temp, dir) = healthy();
    for node in subdirs(&dir) {
        set(&node, "log.dirs=/var/lib/kafka/data");
    }
    assert_safe(&dir);

    let node = dir.join("node-5");
    fs::rename(node.join("data"), node.join("saved")).unwrap();
    fs::create_dir_all(node.join("data/backup")).unwrap();
    fs::rename(node.join("saved"), node.join("data/backup/data")).unwrap();
    fs::rename(node.join("server.properties"), node.join("data/backup/server.properties")).unwrap();
    assert_unproven(&dir, "log-dirs");
}

#[test]
fn value_that_a_start_depends_on_must_be_visible() {
    for (line, reason) in [
        ("log.dirs=*****", Some("incomplete-configs")),
        ("log.dirs=${env:DATA}", Some("incomplete-configs")),
        ("log.retention.hours=${env:HOURS}", Some("incomplete-configs")),
        ("broker.rack=${env:RACK}", None),
        ("ssl.keystore.password=${env:PASSWORD}", None),
    ] {
        let (_temp, dir) = healthy();
        let providers = "config.providers=env\nconfig.providers.env.class=\
            org.apache.kafka.common.config.provider.EnvVarConfigProvider";
        for broker in &BROKERS[..2] {
            set(&dir.join(broker), &format!("{providers}\n{line}"));
        }
        assert_gate(&dir, if reason.is_some() { 2 } else { 0 }, reason);
    }
}

#[test]
fn mask_does_not_hide_a_joined_line() {
    let (_temp, dir) = saved("joined-line");
    assert_eq!(gate(&[&dir]), json!([1, "node-fails"]));
    assert_eq!(gate_of_bundles(&[dir]), json!([2, "incomplete-configs"]));
}

#[test]
fn excerpts_do_not_rule_out_an_unclean_election() {
    let (_temp, dir) = saved("unclean/excerpts");
    assert_gate(&dir, 2, Some("incomplete-configs"));
    let with_excerpts = broker_down_fixes(&audit(&dir, &["."]));
    assert!(with_excerpts.contains(&"wait-for-leaders [6]".to_owned()), "{with_excerpts:?}");

    for node in subdirs(&dir) {
        fs::remove_file(node.join("server.properties")).unwrap();
    }
    assert_eq!(broker_down_fixes(&audit(&dir, &["."])), with_excerpts);
}

#[test]
fn broker_that_is_behind_waits_for_a_leader_that_a_power_cut_may_have_stopped() {
    let (_temp, dir) = saved("unclean/power-cut");
    assert_gate(&dir, 2, Some("unproven"));
    for nodes in [".", "node-1"] {
        assert_eq!(
            broker_down_fixes(&audit(&dir, &[nodes])),
            ["wait-for-leaders [6]", "start [6]"]
        );
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn second_config_is_seen_however_the_nodes_are_passed() {
    let (_temp, dir) = saved("second-config");
    for name in ["two-files", "with-a-backup"] {
        assert_gate(&dir.join(name), 2, Some("ignored-configs"));
    }

    let dir = dir.join("two-files");
    let log_dirs = Vec::from_iter(subdirs(&dir).iter().map(|node| node.join("data")));
    let expected = json!([2, "ignored-configs"]);
    assert_eq!(gate(&Vec::from_iter(log_dirs.iter().map(PathBuf::as_path))), expected);
    assert_eq!(gate_of_bundles(&log_dirs), expected);

    let named = format!("--server-properties={}/kafka-3/config/server.properties", dir.display());
    assert_eq!(gate(&[&dir, Path::new(&named)]), json!([0, null]));

    // Kafka's example belongs to no node, and need not.
    let example = "process.roles=broker,controller\nnode.id=1\n\
        controller.quorum.voters=1@localhost:9093\ncontroller.listener.names=CONTROLLER\n\
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093\nlog.dirs=/tmp/kraft-combined-logs\n";
    fs::write(dir.join("kafka-3/config/kraft/server.properties"), example).unwrap();
    assert_safe(&dir);
}

#[test]
fn of_two_copies_only_the_configured_path_shows_which_one_starts() {
    let (_temp, dir) = healthy();
    copy_dir(&dir.join("node-5/data"), &dir.join("node-5/data.bak"));
    assert_unproven(&dir, "several-copies");

    let (_temp, dir) = in_place();
    copy_dir(&dir.join("node-5/data"), &dir.join("node-5/data.bak"));
    assert_safe(&dir);
}

#[test]
fn loose_meta_properties_is_no_disk_and_no_proof() {
    let (_temp, dir) = healthy();
    fs::copy(dir.join("node-5/data/meta.properties"), dir.join("node-5/meta.properties")).unwrap();
    assert_unproven(&dir, "loose-meta-properties");

    let (_temp, dir) = healthy();
    let identity = fs::read_to_string(dir.join("node-5/data/meta.properties")).unwrap();
    for text in [&format!("{identity}directory.id=AAAAAAAAAAAAAAAAAAAEkw\n"), ""] {
        fs::write(dir.join("meta.properties"), text).unwrap();
        let ran = kraftlens(["audit", arg(&dir)]);
        assert_eq!(ran.status, 0, "{}", ran.out);
        assert!(ran.err.contains("ignored"), "{}", ran.err);
        assert_eq!(gate(&[&dir]), json!([2, "loose-meta-properties"]));
    }
}

#[test]
fn voter_must_list_itself_under_a_host_that_some_node_uses() {
    let (_temp, dir) = saved("upgrade/unknown-key");
    set(&dir.join("node-9"), "controller.quorum.voters=9@locahost:9093");
    assert_unproven(&dir, "controller-address");
}

#[test]
fn unknown_controller_address_does_not_hide_a_missing_config() {
    let (_temp, dir) = healthy();
    set(&dir.join("node-4"), "controller.quorum.voters=1@proxy.example:9301");
    fs::remove_file(dir.join("node-5/server.properties")).unwrap();
    assert_unproven(&dir, "incomplete-configs");
}

#[test]
fn configs_are_checked_against_the_release_of_a_start_that_failed() {
    for name in ["combined", "combined-twice", "dedicated"] {
        let (_temp, dir) = saved(&format!("upgrade/{name}"));
        assert_gate(&dir, 1, Some("fatal-config"));
        assert!(codes(&audit(&dir, &["."])).contains(&"refused-topic-config"), "{name}");
    }

    let (_temp, dir) = saved("upgrade/unknown-key");
    assert_safe(&dir);
}

#[test]
fn link_to_a_directory_stops_a_broker() {
    let (_temp, dir) = saved("links/link");
    assert_gate(&dir, 1, Some("node-fails"));
    assert_eq!(codes(&audit(&dir, &["."]))[0], "unexpected-directory");

    // A copy may lack the target.
    fs::remove_dir_all(dir.join("node-1/elsewhere")).unwrap();
    assert_unproven(&dir, "unreadable-paths");

    let (_temp, dir) = saved("links/link-to-a-file");
    assert_safe(&dir);
}

#[test]
fn port_that_was_changed_at_run_time_must_be_advertised() {
    for name in ["changed", "stopped", "restarted"] {
        let (_temp, dir) = saved(&format!("port/{name}"));
        assert_gate(&dir, 1, Some("problems"));
        let answer = audit(&dir, &["."]);
        let problem = &answer["problems"][0];
        let summary = problem["summary"].as_str().unwrap();
        assert_eq!(problem["severity"], "warning");
        assert!(summary.contains("9392") && summary.contains("9292"), "{summary}");
        assert!(items(&answer["plan"]["steps"]).iter().all(|it| it["action"]["kind"] != "start"));
    }

    let (_temp, dir) = saved("port/near-miss");
    assert_safe(&dir);
}

#[test]
fn first_lines_of_verify_answer_the_question_that_its_status_does() {
    let (_temp, dir) = healthy();
    let node = dir.join("node-4");

    let plain = kraftlens(["verify", arg(&node)]);
    assert_eq!(plain.status, 0);
    assert!(plain.out.contains("nothing against a start"), "{}", plain.out);
    assert!(plain.out.contains("To prove it safe"), "{}", plain.out);
    assert!(!plain.out.contains("whether a start is safe"), "{}", plain.out);
    assert!(!plain.out.contains("Cannot tell"), "{}", plain.out);

    let required = kraftlens(["verify", arg(&node), "--require-safe-start"]);
    assert_eq!(required.status, 2);
    assert!(required.out.contains("Cannot tell"), "{}", required.out);
    assert!(required.out.contains("nodes 1 and 5"), "{}", required.out);
}
