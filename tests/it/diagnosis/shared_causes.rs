//! One fault on several nodes is one cause, unless its heading would be false of a node.

use crate::assessed::assess_path;
use crate::recover::Drill;
use std::fs;

/// The IDs of the nodes of each cause with a code.
fn nodes_by_cause(drill: &Drill, code: &str) -> Vec<Vec<i32>> {
    let answer = assess_path(drill.root());
    let mut all = Vec::new();
    for cause in answer.diagnosis.causes.iter().filter(|it| it.problem.code.as_str() == code) {
        all.push(cause.node_ids(&answer.cluster).iter().map(|id| id.0).collect());
    }
    all.sort();
    all
}

#[test]
fn damaged_files_share_a_cause_only_if_the_damage_is_the_same() {
    let drill = Drill::startable();
    for (node, content) in [("controller-1", ""), ("controller-2", "{"), ("controller-3", "")] {
        let file = drill.path(node).join("data/__cluster_metadata-0/quorum-state");
        fs::write(file, content).unwrap();
    }

    assert_eq!(nodes_by_cause(&drill, "bad-side-file"), [vec![1, 3], vec![2]]);
}

#[test]
fn settings_share_a_cause_only_if_the_mistake_is_the_same() {
    let drill = Drill::startable();
    for (node, listener) in [("broker-4", "ONE"), ("broker-5", "ONE"), ("broker-6", "TWO")] {
        let file = format!("{node}/server.properties");
        drill.edit(&file, |text| format!("{text}\nearly.start.listeners={listener}\n"));
    }

    assert_eq!(nodes_by_cause(&drill, "server-properties"), [vec![4, 5], vec![6]]);
}

#[test]
fn lists_of_mistakes_share_a_cause_only_if_each_is_the_same() {
    let drill = Drill::startable();
    for (node, listener) in [("broker-4", "ONE"), ("broker-5", "ONE"), ("broker-6", "TWO")] {
        let mistakes = format!("early.start.listeners={listener}\nqueued.max.requests=0\n");
        drill.edit(&format!("{node}/server.properties"), |text| mistakes + &text);
    }

    assert_eq!(nodes_by_cause(&drill, "server-properties"), [vec![4, 5], vec![6]]);
}

#[test]
fn voter_lists_share_a_cause_only_if_they_lack_the_same_voter() {
    const VOTER_2: &str = ",2@controller-2.example:9302";
    const VOTER_3: &str = ",3@controller-3.example:9303";
    let drill = Drill::startable();
    for (node, voter) in [("broker-4", VOTER_3), ("broker-5", VOTER_2), ("broker-6", VOTER_3)] {
        drill.edit(&format!("{node}/server.properties"), |text| text.replace(voter, ""));
    }

    // The missing voter is a subject too.
    assert_eq!(nodes_by_cause(&drill, "static-voters"), [vec![2, 5], vec![3, 4, 6]]);
}

#[test]
fn directories_share_a_cause_only_if_they_have_the_same_name() {
    let drill = Drill::startable();
    for (node, name) in [("broker-4", "backup"), ("broker-5", "old"), ("broker-6", "old")] {
        fs::create_dir(drill.path(node).join("data").join(name)).unwrap();
    }

    assert_eq!(nodes_by_cause(&drill, "unexpected-directory"), [vec![4], vec![5, 6]]);
}

#[test]
fn bad_crc_in_a_snapshot_is_one_cause_whichever_batch_has_it() {
    const SNAPSHOT: &str = "data/__cluster_metadata-0/00000000000000000496-0000000005.checkpoint";
    let drill = Drill::startable();
    let intact = fs::read(drill.path("controller-1").join(SNAPSHOT)).unwrap();

    // These bytes are in the first batch and in the last.
    for (node, position) in [("controller-1", 70), ("controller-2", intact.len() - 3)] {
        let mut bytes = intact.clone();
        bytes[position] ^= 0xff;
        fs::write(drill.path(node).join(SNAPSHOT), bytes).unwrap();
    }

    assert_eq!(nodes_by_cause(&drill, "crc-mismatch"), [vec![1, 2]]);
}
