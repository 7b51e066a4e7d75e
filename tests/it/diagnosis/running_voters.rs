//! Who votes, and at which address, is what the running nodes believe. tests/data/answers/README.md
//! says what Kafka did with these clusters.

use super::quorum_routes::Saved;
use crate::cli::{arg, items, kraftlens, only_cluster, problems, run_json};
use crate::support::builder::{self, broker, controller, feature};
use crate::support::copy_dir;
use serde_json::{Value, json};
use std::fs;

fn saved(name: &str) -> Saved {
    Saved::from_archive("voters", name)
}

#[test]
fn voter_that_never_registered_is_not_counted_on() {
    for (moment, expected) in [
        ("four", json!([1, [104], false])),
        ("after", json!([1, [104], false])),
        ("near-miss", json!([0, [], true])),
    ] {
        let cluster = saved(&format!("fourth-voter/{moment}"));
        let ran = kraftlens(["whatif", cluster.path(), "controller:101", "-o", "json"]);
        let voters = &serde_json::from_str::<Value>(&ran.out).unwrap()["answers"][0]["voters"];
        assert_eq!(json!([ran.status, voters["broken"], voters["hasMajority"]]), expected);
    }
}

#[test]
fn leader_that_never_registered_is_counted_on() {
    let cluster = saved("unregistered-leader");
    let ran = kraftlens(["whatif", cluster.path(), "2", "--at", "19:06:40"]);
    assert_eq!(ran.status, 0, "{}", ran.out);
    assert!(!ran.out.contains("Unregistered"), "{}", ran.out);

    let answer = only_cluster(&["audit", cluster.path()]);
    assert!(problems(&answer).iter().any(|problem| problem["code"] == "unregistered-voter"));
}

#[test]
fn unregistered_voter_counts_if_its_log_has_the_current_epoch() {
    let cluster = saved("fourth-voter/four");
    let node = cluster.dir.join("controller-4");
    copy_dir(&cluster.dir.join("controller-3"), &node);
    let edit = |file: &str, old: &str, new: &str| {
        let text = fs::read_to_string(node.join(file)).unwrap();
        fs::write(node.join(file), text.replace(old, new)).unwrap();
    };
    edit("data/meta.properties", "node.id=103", "node.id=104");
    edit("data/meta.properties", "directory.id=S", "directory.id=T");
    edit("server.properties", "node.id=103", "node.id=104");
    edit("server.properties", "//controller-3", "//controller-4");
    let broken = || {
        let answer = run_json(&["whatif", cluster.path(), "controller:101"]);
        answer["answers"][0]["voters"]["broken"].clone()
    };
    assert_eq!(broken(), json!([]));

    // It has been formatted, and has never fetched a record.
    fs::remove_dir_all(node.join("data/__cluster_metadata-0")).unwrap();
    assert_eq!(broken(), json!([104]));
}

#[test]
fn lists_that_differ_by_one_voter_cannot_elect_two_leaders() {
    let cluster = saved("fourth-voter/after");
    let warns_of_two_leaders = || {
        let answer = only_cluster(&["audit", cluster.path(), "-v"]);
        assert_eq!(problems(&answer)[0]["code"], "voter-lists-differ");
        answer["problems"].to_string().contains("two leaders")
    };
    assert!(!warns_of_two_leaders());

    let file = cluster.dir.join("controller-1/data/__cluster_metadata-0/quorum-state");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace(r#""voterId":103"#, r#""voterId":105"#)).unwrap();
    assert!(warns_of_two_leaders());
}

#[test]
fn refused_connections_to_several_nodes_are_not_all_blamed_on_the_first() {
    let story = saved("fourth-voter");
    let [files, log] = ["after", "server.log"].map(|name| story.dir.join(name));
    let page = kraftlens(["audit", arg(&files), "--server-log", arg(&log)]).out;
    assert!(page.contains("node 103 and node 104") && !page.contains("117 times"), "{page}");
}

#[test]
fn voter_stays_one_until_the_others_have_restarted_without_it() {
    let answer = |moment: &str, options: &[&str]| {
        let cluster = saved(&format!("retiring-voter/{moment}"));
        run_json(&[&["preflight", cluster.path(), "--decommission=1"], options].concat())
    };

    for options in [&[][..], &["--kafka=stock"]] {
        let edited = answer("edited", options);
        assert_eq!(edited["retirements"][0]["voter"], true);
        assert_eq!(edited["accepted"], false);
        assert_eq!(edited["steps"], answer("before-edit", options)["steps"]);
    }

    let restarted = answer("restarted", &[]);
    assert_eq!(restarted["retirements"][0]["voter"], false);
    assert_eq!(restarted["accepted"], true);
}

#[test]
fn old_names_are_needed_while_a_voter_has_one_in_the_log() {
    for moment in ["renamed", "one-restarted"] {
        let cluster = saved(&format!("renamed-voters/{moment}"));
        assert_eq!(cluster.severity(), "warning", "{moment}");

        let answer = only_cluster(&["audit", cluster.path()]);
        let problem = &items(&answer["problems"])[0];
        assert!(problem["fixes"].to_string().contains("brokers"), "{problem}");
        let all = answer["problems"].to_string();
        assert_eq!(all.contains("k1.prod.example"), moment == "renamed", "{all}");
    }
    assert_eq!(saved("renamed-voters/old-names-gone").severity(), Value::Null);
}

#[test]
fn voter_that_only_a_broker_lists_is_not_removed() {
    for (owner, is_removed) in [(1, false), (31, true)] {
        let dir = tempfile::tempdir().unwrap();
        let node = dir.path().join("node");
        let log = node.join("__cluster_metadata-0");
        // No election shows the voters.
        let records =
            [feature("metadata.version", 21), controller(31, 0, false), broker(1, 0, 21, "a", &[])];
        builder::write(&log, &records);
        let identity = format!("version=1\nnode.id={owner}\ncluster.id=YD-2ZFI9T3qvoMPua0Xdaw\n");
        fs::write(node.join("meta.properties"), identity).unwrap();
        let state = json!({
            "leaderId": 31, "leaderEpoch": 1, "votedId": -1, "appliedOffset": 0, "data_version": 0,
            "clusterId": "", "currentVoters": [{"voterId": 31}, {"voterId": 32}],
        });
        fs::write(log.join("quorum-state"), state.to_string()).unwrap();

        let answer = only_cluster(&["audit", arg(&node), "-v"]);
        let found = items(&answer["problems"])
            .iter()
            .find(|it| it["code"] == "unregistered-voter")
            .unwrap();
        let fixes = items(&found["fixes"]);
        assert_eq!(fixes.iter().any(|fix| fix["kind"] == "stop"), is_removed, "{fixes:?}");
        assert_eq!(found.to_string().contains("Only a broker's own list"), !is_removed);
    }
}
