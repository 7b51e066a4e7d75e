//! Advice: each fix suits its case and names the objects that it applies to.

use super::input;
use crate::cli::{self, arg, items, kraftlens, only_cluster, start_order};
use crate::support::{copy_dir, has_facts, samples, walk};
use serde_json::Value;
use std::path::Path;

/// The plan of a case, one step per line, each followed by its command.
fn steps(case: &str, properties: Option<&str>) -> String {
    let path = input(case);
    let file = properties.map(input);
    let mut args = vec!["audit", arg(&path)];
    args.extend(file.iter().flat_map(|file| ["--server-properties", arg(file)]));
    let line = |step: &Value| {
        let argv = step["command"]["argv"].as_array().into_iter().flatten();
        [&step["summary"]]
            .into_iter()
            .chain(argv)
            .map(|word| word.as_str().unwrap())
            .collect::<Vec<_>>()
            .join(" ")
            + "\n"
    };
    items(&only_cluster(&args)["plan"]["steps"]).iter().map(line).collect()
}

/// A problem in a config file is not always fixed by editing that file.
#[test]
fn each_config_fault_gets_its_own_fix() {
    let renamed = "quorum/voter-hostnames-changed";
    let plan = steps(
        &format!("{renamed}/controller-1"),
        Some(&format!("{renamed}/controller-1.properties")),
    );
    assert!(plan.contains("/etc/hosts"), "{plan}");
    let scaled = "quorum/static-quorum-scaled-out";
    let with = |file: &str| steps(&format!("{scaled}/node-0"), Some(&format!("{scaled}/{file}")));
    let plan = with("five.properties");
    assert!(plan.contains("stop all") && plan.contains("quorum-state"), "{plan}");
    assert!(!plan.contains("bootstrap"), "{plan}");
    assert_eq!(with("three.properties"), "");
}
#[test]
fn plan_omits_steps_that_do_not_help() {
    let few = steps("partitions/min-isr-above-replicas/one-replica-3.6", None);
    assert!(few.contains("add replicas"), "{few}");
    let down = steps("partitions/min-isr-above-replicas/two-are-down", None);
    assert!(!down.contains("add replicas"), "{down}");
    let one_address = steps("brokers/same-advertised-address/one-address", None);
    assert!(
        one_address.contains("advertised.listeners") && !one_address.contains("unregister"),
        "{one_address}"
    );
    let migration = |part: &str| steps(&format!("migration/skipped-steps/{part}"), None);
    let finish = "do not finalize";
    assert!(
        !migration("finished-at-once").contains(finish)
            && migration("state-without-a-copy").contains(finish)
    );
    // Controllers 3, 4 and 5 are no longer static voters.
    let left = steps("upgrades/blocked-by-old-controllers", None);
    assert!(!left.contains("controller.quorum.voters") && left.contains("--id 3"), "{left}");
}

/// Commands name their objects instead of placeholders, so they can be pasted.
#[test]
fn commands_name_their_objects() {
    for (case, expected) in [
        (
            "partitions/elr-cleared/after-both",
            "--entity-name 0 --delete-config min.insync.replicas",
        ),
        ("partitions/offline", "partition:orders-3"),
        ("migration/broker-left-in-zookeeper-mode", "--id 2"),
        ("configs/values-that-brokers-ignore", "--entity-name 1 --delete-config log.retention.ms"),
        ("configs/values-that-brokers-ignore", "--entity-name 1 --delete-config message.max.bytes"),
    ] {
        let steps = steps(case, None);
        assert!(steps.contains(expected), "{case}: {steps}");
        for placeholder in
            ["--id N", "--entity-name N", "--entity-name ID", "KEY", "PATH", "TOPIC-N"]
        {
            assert!(!steps.contains(placeholder), "{case}: {placeholder}: {steps}");
        }
    }
}

#[test]
fn commands_suggested_by_info_run() {
    for case in ["copies/two-histories", "migration/broker-left-in-zookeeper-mode"] {
        let output = kraftlens(["info", arg(&input(case))]).out;
        let (_, more) = output.split_once("For details, run ").unwrap();
        let commands = more.split('`').filter_map(|part| part.strip_prefix("kraftlens "));
        let commands: Vec<Vec<&str>> =
            commands.map(|command| command.split(' ').collect()).collect();
        assert_eq!(commands.len(), 1, "{more}");
        for command in commands {
            assert_ne!(kraftlens(command.iter().copied()).status, 2, "{command:?}");
        }
    }
}

/// A value that brokers ignore is not the effective value.
#[test]
fn ignored_value_falls_back_to_next_source() {
    let case = input("configs/values-that-brokers-ignore");
    let ran = kraftlens([
        "list",
        "effective-configs",
        arg(&case),
        "--columns",
        "broker,name,value,source",
        "-o",
        "csv",
    ]);
    let rows: Vec<&str> = ran.out.lines().skip(1).collect();
    let expected = [
        "1,log.retention.ms,86400000,cluster-default",
        "1,message.max.bytes,2000000,cluster-default",
        "2,log.retention.ms,86400000,cluster-default",
        "2,message.max.bytes,5000000,broker",
    ];
    assert_eq!(rows, expected, "{}", ran.out);
}

fn run_compare(paths: &[&Path]) -> Value {
    only_cluster(
        &["verify"].into_iter().chain(paths.iter().map(|path| arg(path))).collect::<Vec<_>>(),
    )
}

/// The voters of the dynamic sample are 3001 and 3002, and its broker has the whole log.
#[test]
fn new_disks_replace_lost_voters() {
    let sample = samples().join("kafka-4.4.0-dynamic");
    let nodes = ["broker-1", "controller-3003", "controller-3001", "controller-3002"]
        .map(|node| sample.join(node));
    let [broker, removed, one, two] = &nodes;
    let replaced = |paths: &[&Path]| -> Vec<Value> {
        cli::steps(&run_compare(paths), "replace-voter")
            .iter()
            .map(|step| step["action"]["directoryId"].clone())
            .collect()
    };
    assert_eq!(replaced(&[broker, removed]), ["JEXGHDFPRpeXXXnFhSEUpA", "OaNRPWp4S6iBzoeC7Gtk0w"]);
    assert!(replaced(&[broker, one, two]).is_empty());
}

/// With two voters, the damaged one is needed for the election. With three, it truncates its log
/// and fetches the rest.
#[test]
fn damaged_voter_needed_for_election_keeps_its_log() {
    let dir = tempfile::tempdir().unwrap();
    let damaged = |from: &Path, name: &str| {
        let to = dir.path().join(name);
        copy_dir(from, &to);
        let log = walk(&to)
            .into_iter()
            .rfind(|path| path.extension().is_some_and(|end| end == "log"))
            .unwrap();
        let mut bytes = std::fs::read(&log).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0xff;
        std::fs::write(&log, bytes).unwrap();
        to
    };
    let two = samples().join("kafka-3.9.2-static");
    let needed = run_compare(&[
        &two.join("controller-3001"),
        &damaged(&two.join("controller-3002"), "needed"),
    ]);
    assert_eq!(start_order(&needed), [[3001, 3002]], "{needed}");
    assert!(
        cli::steps(&needed, "edit").iter().all(|step| step["action"]["edit"]["kind"] == "copy-log"),
        "{needed}"
    );
    let three = input("elections/last-election-on-one-node/stopped-in-turn");
    let spare =
        run_compare(&[&damaged(&three.join("n1"), "spare"), &three.join("n2"), &three.join("n3")]);
    assert!(
        cli::steps(&spare, "edit").is_empty() && cli::safety_of_given_nodes(&spare) == "safe",
        "{spare}"
    );
    assert!([needed, spare].iter().all(|cluster| cli::steps(cluster, "backup").len() == 1));
}

/// The log of 3003 ends while broker 3 is shutting down. The log of 3001 continues until the broker
/// is back.
#[test]
fn first_line_counts_partitions_offline_at_log_end() {
    let first = |node: &str| {
        let dir = tempfile::tempdir().unwrap();
        copy_dir(
            &samples().join("kafka-4.4.0-dynamic").join(node).join("__cluster_metadata-0"),
            dir.path(),
        );
        let out = kraftlens(["info", arg(dir.path())]).out;
        out.lines().take(2).collect::<Vec<_>>().join(" ")
    };
    assert!(first("controller-3003").contains("1 partition"), "{}", first("controller-3003"));
    assert!(!first("controller-3001").contains("partition was"), "{}", first("controller-3001"));
}

/// The log of Kafka 4.3.1 begins at 6488, but the files before that were only renamed to
/// `*.deleted`.
#[test]
fn files_renamed_to_deleted_are_readable() {
    let text =
        kraftlens(["info", "-v", arg(&samples().join("kafka-4.3.1-dynamic/controller-3001"))]).out;
    assert!(has_facts(&text, &["Range of --at", "offset 0", "offset 9016"]), "{text}");
}
