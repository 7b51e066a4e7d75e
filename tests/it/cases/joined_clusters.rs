//! Nodes that have each run as their own quorum, and are then configured to form one.

use crate::cli::{arg, items, kraftlens, only_cluster, problems, run_json, steps};
use crate::support::{case, copy_dir};
use std::fs;

const CASE: &str = "quorum/two-clusters-joined";

#[test]
fn voter_with_another_log_forbids_the_start() {
    let joined = case(CASE).join("joined");
    for command in ["audit", "verify"] {
        assert_eq!(kraftlens([command, arg(&joined)]).status, 1);

        let answer = run_json(&[command, arg(&joined)]);
        assert_eq!(items(&answer["clusters"]).len(), 2);
        for cluster in items(&answer["clusters"]) {
            assert_eq!(cluster["start"]["verdict"], "do-not-start");
            assert_eq!(cluster["start"]["reason"], "foreign-voter");
            let problem = problems(cluster)[0];
            assert_eq!(problem["code"], "static-voters");
            assert_eq!(problem["severity"], "error");
            assert!(steps(cluster, "recover").is_empty());
            assert!(steps(cluster, "fix").iter().all(|step| step["action"]["fix"] == "manual"));
        }
    }

    let dir = format!("tests/data/cases/{CASE}");
    let output = kraftlens(["audit", &format!("{dir}/joined")]);
    insta::assert_snapshot!(output.out.replace(&dir, "DIR"));
}

#[test]
fn baseline_does_not_hide_why_the_start_is_forbidden() {
    let temp = tempfile::tempdir().unwrap();
    let joined = case(CASE).join("joined");
    let baseline = temp.path().join("baseline");
    kraftlens(["verify", arg(&joined), "--write-baseline", arg(&baseline)]);

    let output = kraftlens(["verify", arg(&joined), "--baseline", arg(&baseline)]);
    assert_eq!(output.status, 1);
    assert!(output.out.contains("the log of another cluster"), "{}", output.out);
}

#[test]
fn clusters_that_stay_apart_and_an_empty_voter_are_no_error() {
    for name in ["apart", "near-miss"] {
        let answer = run_json(&["audit", arg(&case(CASE).join(name))]);
        for cluster in items(&answer["clusters"]) {
            assert_ne!(cluster["start"]["verdict"], "do-not-start", "{name}");
            assert!(problems(cluster).iter().all(|it| it["severity"] != "error"), "{name}");
        }
        assert!(!answer.to_string().contains("another quorum"), "{name}");
    }
}

#[test]
fn unrelated_cluster_may_have_a_node_with_that_id() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case(CASE).join("joined/kafka-0"), &temp.path().join("kafka-0"));
    copy_dir(&case(CASE).join("apart/kafka-1"), &temp.path().join("kafka-1"));
    let has_foreign_voter =
        || run_json(&["audit", arg(temp.path())]).to_string().contains("foreign-voter");
    assert!(has_foreign_voter());

    let file = temp.path().join("kafka-1/server.properties");
    let original = fs::read_to_string(&file).unwrap();
    fs::write(&file, original.replace("kafka-1.example", "staging.example")).unwrap();
    assert!(!has_foreign_voter());
    fs::write(&file, original.replace("kafka-1.example", "localhost")).unwrap();
    assert!(has_foreign_voter());
    // It still listens on the host that the other node lists.
    fs::write(&file, original.replace("1@kafka-1.example", "1@kafka-1")).unwrap();
    assert!(has_foreign_voter());
    fs::write(&file, original).unwrap();

    let meta = "version=1\nnode.id=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\n";
    fs::write(temp.path().join("kafka-1/data/meta.properties"), meta).unwrap();
    assert!(!has_foreign_voter());
}

#[test]
fn first_step_says_what_it_assumes_of_a_voter_that_was_not_passed() {
    let answer = only_cluster(&["audit", arg(&case(CASE).join("joined/kafka-0"))]);
    let first = steps(&answer, "fix")[0]["summary"].as_str().unwrap();
    assert!(first.contains("controller 1 has never run in another quorum"), "{first}");
}
