//! `whatif` and `preflight` answer on the same evidence as `audit`, and say what a step breaks.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::recover::Drill;
use crate::support::builder::{T, broker, config, controller, feature, partition, topic, write};
use crate::support::{case, samples};
use kraftlens::internal::base::ids::Uuid;
use serde_json::{Value, json};
use std::fs;

#[test]
fn cluster_that_must_not_start_passes_neither_check() {
    let drill = Drill::new("backup-only-3.9");
    for args in
        [["preflight", arg(drill.root()), "4.0"], ["whatif", arg(drill.root()), "controller:1"]]
    {
        assert_eq!(kraftlens(args).status, 1, "{args:?}");
        let answer = run_json(&args);
        assert!(answer["unsafeBecause"].is_string() && answer["notSeen"].is_array(), "{answer}");
    }
}

#[test]
fn min_isr_in_the_file_beside_the_data_counts() {
    let temp = tempfile::tempdir().unwrap();
    let data = temp.path().join("data");
    let log = data.join("__cluster_metadata-0");
    fs::create_dir_all(&log).unwrap();
    fs::write(data.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    write(
        &log,
        &[
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[]),
            broker(2, 3, 25, "a", &[]).set("LogDirs", vec![Uuid([0x33; 16])]),
            topic("t", T),
            partition(T, 0, &[1, 2]),
        ],
    );

    for (min_isr, impacts) in [(1, json!({})), (2, json!({"under-min-isr": 1}))] {
        let text = format!(
            "node.id=1\nlog.dirs=/data\nprocess.roles=broker\nlisteners=PLAINTEXT://b:9092\n\
             controller.listener.names=CONTROLLER\ncontroller.quorum.voters=9@c:9093\n\
             min.insync.replicas={min_isr}\n"
        );
        fs::write(temp.path().join("server.properties"), text).unwrap();
        assert_eq!(run_json(&["whatif", arg(&data), "2"])["answers"][0]["impacts"], impacts,);
        let row = kraftlens(["list", arg(&data), "partitions", "-o", "jsonl"]).out;
        assert_eq!(serde_json::from_str::<serde_json::Value>(&row).unwrap()["minIsr"], min_isr);
    }
}

/// Voter 0 runs on a disk that has no vote, and the files of voter 1 are gone.
#[test]
fn majority_is_not_promised_for_voters_that_were_not_checked() {
    let node = case("quorum/two-of-three-run-and-none-leads/node-2");
    let args = ["whatif", arg(&node), "2"];
    assert_eq!(run_json(&args)["answers"][0]["voters"]["notSeen"], json!([0, 1]));
    assert_eq!(run_json(&args)["answers"][0]["assumes"]["healthyVoters"], json!([0, 1]));
    assert!(kraftlens(args).out.contains("the other voters are healthy"));

    let broken = node.with_file_name("node-0");
    assert_eq!(
        run_json(&["whatif", arg(&broken), "2"])["answers"][0]["voters"]["hasMajority"],
        false
    );
}

#[test]
fn what_a_pass_assumes_is_in_its_first_lines_and_nowhere_else() {
    let ran = kraftlens(["whatif", arg(&samples().join("aged/whole")), "4"]);
    assert_eq!(ran.status, 0);
    let (opening, rest) = ran.out.split_once("\n\n").unwrap();
    for limit in ["healthy", "Not checked"] {
        assert!(opening.matches(limit).count() == 1 && !rest.contains(limit), "{}", ran.out);
    }
}

#[test]
fn voters_that_advertise_one_address_must_not_become_dynamic() {
    let dir = case("quorum/dynamic-quorum-of-localhost");
    for (name, is_safe) in [("before", false), ("real-names", true)] {
        let answer = run_json(&["preflight", arg(&dir.join(name)), "kraft.version=1"]);
        assert_eq!(answer["accepted"], true);
        assert_eq!(answer["safe"], is_safe);
    }
    let answer = run_json(&["whatif", arg(&dir.join("raised")), "1"]);
    assert_eq!(answer["answers"][0]["voters"]["hasMajority"], json!(null));
}

#[test]
fn topic_config_that_the_target_release_lacks_is_a_side_effect() {
    let dir = tempfile::tempdir().unwrap();
    let removed = config(2, "t", "message.format.version", Some("3.0"));
    write(
        dir.path(),
        &[feature("metadata.version", 21), broker(1, 3, 25, "a", &[]), topic("t", T), removed],
    );
    for (release, count) in [("3.9", 0), ("4.0", 1), ("4.2", 0)] {
        let answer = run_json(&["preflight", arg(dir.path()), release]);
        assert_eq!(items(&answer["breaks"]).len(), count, "{release}");
    }
}

/// Brokers 5 and 6 are down, and Kafka has put them into the ELR.
#[test]
fn partitions_that_a_downgrade_makes_wrong_are_a_side_effect() {
    let temp = tempfile::tempdir().unwrap();
    let archive = crate::support::project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = crate::support::unpack(&archive, "busy/elr/controller-1", temp.path());

    let request = "eligible.leader.replicas.version=0";
    let answer = run_json(&["preflight", arg(&node), request, "--downgrade"]);
    assert_eq!(answer["accepted"], true);
    assert_eq!(items(&answer["breaks"]).len(), 1, "{answer}");
}

/// Controllers 1 to 3 and brokers 4 to 6 with all replicas in sync, and nothing wrong.
pub(crate) fn sound_cluster() -> Drill {
    let drill = Drill::healthy();
    // These have the new host names.
    for id in 1..=3 {
        drill.remove(&format!("controller-{id}/server.properties"));
    }
    drill
}

fn without(drill: &Drill, part: &str) -> Value {
    run_json(&["whatif", arg(drill.root()), part])["answers"][0].take()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_that_cannot_start_takes_nothing_over_and_its_page_agrees() {
    let drill = sound_cluster();
    let sound = without(&drill, "6");
    assert!(sound["newLeadersByBroker"]["4"].is_number(), "{sound}");
    assert_eq!(without(&drill, "4")["cannotRestart"], json!([]));

    // Kafka refuses a directory that is no partition.
    fs::create_dir(drill.path("broker-4/data/notes")).unwrap();
    let broken = without(&drill, "6");
    assert!(broken["newLeadersByBroker"]["4"].is_null(), "{broken}");
    assert_ne!(broken["impacts"], sound["impacts"]);
    assert_eq!(without(&drill, "4")["cannotRestart"], json!([4]));

    for id in ["4", "6"] {
        let answer = kraftlens(["whatif", arg(drill.root()), id]).out;
        let (_, effect) = answer.split_once(&format!("Without node {id}, ")).unwrap();
        let effect = effect.lines().next().unwrap().trim_end_matches('.');
        let page = kraftlens(["cat", arg(drill.root()), &format!("broker:{id}")]).out;
        assert!(page.contains(effect), "{effect}: {page}");
    }
}

#[test]
fn log_directory_is_named_by_its_path() {
    let drill = Drill::new("several-disks");
    let node = drill.path("broker-6");
    let answer = |part: &str| run_json(&["whatif", arg(&node), part])["answers"][0].take();
    for disk in ["data", "data2"].map(|name| node.join(name)) {
        let by_path = answer(arg(&disk));
        if disk.join("__cluster_metadata-0").exists() {
            assert_eq!(
                by_path["partitions"].as_array().map(Vec::len),
                answer("6")["partitions"].as_array().map(Vec::len)
            );
            assert_eq!(by_path["failed"]["brokers"], json!([6]));
        } else {
            let mut dirs = crate::support::subdirs(&disk);
            dirs.retain(|dir| dir.extension().is_none());
            assert_eq!(by_path["touched"], dirs.len());
            assert_eq!(by_path["failed"]["brokers"], json!([]));
        }
    }
    assert_eq!(kraftlens(["whatif", arg(&node), "/no/such/disk"]).status, 2);
}

#[test]
fn racks_are_covered_unasked() {
    for (second_rack, impacts) in [("a", json!({"no-leader": 1})), ("b", json!({}))] {
        let dir = tempfile::tempdir().unwrap();
        let mut records = vec![feature("metadata.version", 25)];
        for (id, rack) in [(1, "a"), (2, second_rack), (3, "c")] {
            records.push(broker(id, 3, 25, rack, &[]));
        }
        records.extend([topic("t", T), partition(T, 0, &[1, 2])]);
        write(dir.path(), &records);

        let rack = &run_json(&["whatif", arg(dir.path())])["answers"][3];
        assert_eq!(rack["failed"]["components"], json!(["rack a"]));
        assert_eq!(rack["impacts"], impacts);
    }
}

fn preflight_text(sample: &str, args: &[&str]) -> String {
    kraftlens([&["preflight", arg(&samples().join(sample))], args].concat()).out
}

#[test]
fn no_release_is_advised_that_cannot_read_the_log() {
    let draft = preflight_text("static-configs-by-draft/after", &["4.4"]);
    assert!(draft.starts_with("Not yet: first run a newer development build"), "{draft}");
    assert!(draft.contains("to a build that has the draft") && !draft.contains("4.4 or later"));

    let released = preflight_text("kafka-4.3.1-dynamic", &["4.4"]);
    assert!(
        released.contains("to Kafka 4.4 or later") && !released.contains("draft"),
        "{released}"
    );
}

#[test]
fn retirement_needs_a_backup_only_if_it_restarts_nodes() {
    // audit-0 is offline. Controller 3000 has left the quorum, but 3003 is a voter.
    for (id, needs_backup) in [("3000", false), ("3003", true)] {
        let out = preflight_text("demo", &["--unregister", id]);
        assert_eq!(out.contains("Back up audit-0"), needs_backup, "{out}");
        assert!(out.contains("unregister-controller"), "{out}");
    }
}

#[test]
fn patch_is_suggested_only_for_releases_that_have_it() {
    let ranges = |max| [crate::support::builder::feature_range("metadata.version", 7, max)];
    let voters = crate::support::builder::voters(&[(1, 1, "a")]);

    // The levels of Kafka 3.9, 4.3 and 4.4.
    for (max_level, target, has_patch) in
        [(21, "3.9", false), (30, "4.3", true), (33, "4.3", false)]
    {
        let temp = tempfile::tempdir().unwrap();
        let records = [
            voters.clone(),
            feature("metadata.version", 19),
            controller(1, 0, false).set("Features", ranges(max_level)),
            controller(2, 0, false).set("Features", ranges(19)),
        ];
        write(temp.path(), &records);

        let out = kraftlens(["preflight", arg(temp.path()), &format!("metadata.version={target}")]);
        assert!(out.out.contains("temporary node"), "{}{}", out.out, out.err);
        assert_eq!(out.out.contains("Aiven's patch"), has_patch, "{}", out.out);
    }
}
