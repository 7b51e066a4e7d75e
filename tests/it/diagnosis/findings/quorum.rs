//! Voters and their identities. Most faults are put into a real cluster with controllers 1 to 3 and
//! brokers 4 to 6.

use crate::assessed::{assess_path, describe, finding, ids};
use crate::recover::Drill;
use crate::support::{case, copy_dir};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::diagnosis::findings::LostVote;
use kraftlens::internal::plan::Action;
use kraftlens::internal::predict::{StartFailure, UnknownReason, Verdict};
use std::fs;
use std::process::Command;

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn verdict_says_why_a_start_would_fail() {
    let verdict = |drill: Drill| assess_path(drill.root()).diagnosis.verdict;
    let cannot_start = Verdict::CannotStart;
    assert!(verdict(Drill::startable()).is_safe());
    assert_eq!(verdict(Drill::new("controllers-lost")), cannot_start(StartFailure::NoMajority));
    assert_eq!(verdict(Drill::new("config-lockout")), cannot_start(StartFailure::FatalConfig));

    let one_broker_fails = Drill::startable();
    one_broker_fails.edit("broker-4/server.properties", |text| text + "\nnum.io.threads=0\n");
    assert_eq!(verdict(one_broker_fails), cannot_start(StartFailure::NodeFails));

    // There is no majority here either, but forcing a start would lose the metadata.
    assert_eq!(verdict(Drill::new("majority-lost-static")), Verdict::LosesMetadata);
}

#[test]
fn empty_voters_are_asked_for_their_volumes_before_anything_is_written() {
    let drill = Drill::new("controllers-lost");
    let answer = assess_path(drill.root());
    let votes = finding!(answer, TooFewVoters);
    assert_eq!((votes.votes, votes.lost_vote), (0, Some(LostVote::EmptyDisk)));

    let Action::Fix { fix, nodes, .. } = &answer.plan.steps[1].action else {
        panic!("{}", describe(&answer));
    };
    assert!(fix.is_mount());
    assert_eq!(ids(&answer.cluster, nodes), [1, 2, 3]);
}

#[test]
fn voters_whose_directories_are_gone_can_start_after_the_steps() {
    let drill = Drill::startable();
    drill.remove("controller-1/data");
    drill.remove("controller-2/data");

    let answer = assess_path(drill.root());
    let saved = tempfile::tempdir().unwrap();
    let steps = answer.plan.steps.iter();
    for line in steps.filter_map(|step| step.action.shell_line(&answer.cluster)) {
        let output = Command::new("sh").args(["-c", &line]).env("SAVE_DIR", saved.path()).output();
        assert!(output.unwrap().status.success(), "{line}");
    }

    // The drill has just deleted a topic, and only that is left to warn of.
    let after = assess_path(drill.root());
    assert_eq!(crate::assessed::codes(&after), ["deleted-topic-data"]);
    assert_eq!(after.diagnosis.verdict, Verdict::Unknown(UnknownReason::Problems));
}

#[test]
fn one_step_asks_for_all_volumes_and_the_backup_still_precedes_recover() {
    let drill = Drill::new("several-disks");
    let answer = assess_path(drill.root());
    let actions: Vec<&Action> = answer.plan.steps.iter().map(|step| &step.action).collect();
    let [
        Action::Stop { .. },
        Action::Backup { .. },
        Action::Fix { nodes, .. },
        Action::Recover { .. },
        ..,
    ] = actions[..]
    else {
        panic!("{}", describe(&answer));
    };
    assert_eq!(ids(&answer.cluster, nodes), [1, 2, 3, 4, 5]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn voter_with_another_cluster_id_is_the_odd_one() {
    let drill = Drill::startable();
    let original = assess_path(drill.root()).cluster.id().unwrap().to_owned();
    drill.edit("controller-2/data/meta.properties", |text| text.replace(&original, "other"));

    let answer = assess_path(drill.root());
    let mismatch = finding!(answer, ClusterIdMismatch);
    assert_eq!(ids(&answer.cluster, &mismatch.nodes), [2]);
    assert_eq!((&*mismatch.found, &mismatch.expected), ("other", &original));
    assert!(!mismatch.is_cluster_new);
}

#[test]
fn cloned_voter_does_not_replace_the_missing_one() {
    let drill = Drill::startable();
    drill.remove("controller-3/data");
    copy_dir(&drill.path("controller-2/data"), &drill.path("controller-3/data"));

    let answer = assess_path(drill.root());
    let duplicate = finding!(answer, DuplicateNodeId);
    assert_eq!((duplicate.id, duplicate.missing_voter), (NodeId(2), Some(NodeId(3))));
}

#[test]
fn directory_without_identity_is_matched_to_the_missing_voter() {
    let drill = Drill::healthy();
    let identity = fs::read_to_string(drill.path("controller-3/data/meta.properties")).unwrap();
    for node in ["controller-1", "controller-2", "controller-3"] {
        copy_dir(&drill.path(node).join("data"), &drill.path("voters").join(node));
    }
    drill.remove("voters/controller-3/meta.properties");
    drill.remove("voters/controller-3/.lock");

    let answer = assess_path(&drill.path("voters"));
    let voter = finding!(answer, VoterWithoutIdentity);
    assert_eq!(voter.voter, NodeId(3));
    assert!(identity.contains(&format!("directory.id={}", voter.directory_id.unwrap())));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn former_leader_without_quorum_state_has_forgotten_its_election() {
    let drill = Drill::startable();
    let before = assess_path(drill.root());
    let leader = before.cluster.best_node().state().image().last_leader().unwrap();
    drill.remove(&format!("controller-{leader}/data/__cluster_metadata-0/quorum-state"));

    let answer = assess_path(drill.root());
    let forgotten = finding!(answer, ForgottenElection);
    assert_eq!(ids(&answer.cluster, &[forgotten.node]), [leader.0]);
    assert!(!forgotten.is_needed);
}

#[test]
fn voter_that_was_formatted_as_the_only_one_is_standalone() {
    let drill = Drill::startable();
    let log = drill.path("controller-1/data/__cluster_metadata-0");
    fs::remove_dir_all(&log).unwrap();
    copy_dir(&case("snapshots/healthy-control-records/formatted/__cluster_metadata-0"), &log);

    let answer = assess_path(drill.root());
    assert_eq!(ids(&answer.cluster, &[finding!(answer, StandaloneVoter).node]), [1]);
}

#[test]
fn scaled_out_static_quorum_has_two_voter_lists() {
    let answer = assess_path(&case("quorum/static-quorum-scaled-out"));
    let lists = finding!(answer, VoterListsDiffer).lists.iter();
    let sizes: Vec<_> =
        lists.map(|(voters, nodes)| (voters.len(), ids(&answer.cluster, nodes))).collect();
    assert_eq!(sizes, [(3, vec![0]), (5, vec![3])]);
}

#[test]
fn new_quorum_without_a_leader_names_all_its_voters() {
    let answer = assess_path(&case("elections/started-but-never-elected/no-leader"));
    assert_eq!(ids(&answer.cluster, &finding!(answer, NeverElected).nodes), [4, 5, 6]);
}

#[test]
fn moved_metadata_directory_leaves_an_older_log() {
    let answer = assess_path(&case("disks/two-metadata-dirs/node-1"));
    let logs = finding!(answer, TwoMetadataLogs);
    let end = |node: usize| answer.cluster.nodes[node].log.end_offset();
    assert_eq!(logs.id, NodeId(1));
    assert!(end(logs.older) < end(logs.newer));
}
