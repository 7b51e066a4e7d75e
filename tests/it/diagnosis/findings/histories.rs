//! Copies of one log that differ.

use crate::assessed::{assess_changed, assess_path, assess_paths, codes, finding, ids};
use crate::support::{case, samples};
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::diagnosis::findings::HarmlessFork;
use kraftlens::internal::predict::Verdict;
use std::fs;
use std::os::unix::fs::FileExt as _;

#[test]
fn reset_node_keeps_the_later_copy_and_loses_its_changes() {
    let dir = case("copies/node-reset-to-old-image");
    let answer = assess_paths(&[dir.join("thursday"), dir.join("friday")]);
    let sides = &finding!(answer, NodeReset).sides;
    assert_eq!(sides.last_common, Some(Offset(39)));
    assert!(answer.cluster.nodes[sides.kept[0]].path().starts_with(dir.join("friday")));
    assert!(
        sides.other_changes.iter().any(|object| object.as_topic() == Some("returns")),
        "{sides:?}"
    );

    let mut subjects = answer.diagnosis.causes[0].subject_ids();
    assert!(subjects.any(|id| id.topic() == Some("returns")));

    let older_image = assess_paths(&[dir.join("thursday"), dir.join("vm-image")]);
    assert!(codes(&older_image).is_empty());
}

#[test]
fn reformatted_controller_is_the_other_side_from_offset_zero() {
    let answer = assess_path(&case("quorum/only-controller-lost-its-disk/wiped"));
    let sides = &finding!(answer, ReformattedVoter).sides;
    assert_eq!((sides.offset, sides.last_common), (Offset(0), None));
    assert_eq!(ids(&answer.cluster, &sides.other), [9]);
    assert_eq!(sides.kept.len(), 2);
}

#[test]
fn records_that_a_later_leader_replaced_are_an_uncommitted_tail() {
    // Only node 1 of `one-has-more` has the topic at offsets 400-401.
    let answer = assess_path(&case("elections/last-election-on-one-node"));
    let sides = &finding!(answer, UncommittedTail).sides;
    assert_eq!(sides.offset, Offset(400));
    assert_eq!(ids(&answer.cluster, &sides.other), [1]);
}

#[test]
fn different_first_record_is_harmless_once_the_logs_agree() {
    let answer = assess_path(&case("quorum/one-voter-grown-to-three/first-record-differs"));
    let fork = &**finding!(answer, HarmlessFork);
    assert!(matches!(fork, HarmlessFork::Rejoined { offset: Offset(0), .. }), "{fork:?}");
}

#[test]
fn voter_far_behind_cannot_be_compared() {
    // Each has only a snapshot: node 2 at offset 602, and node 3 at offset 60.
    let dir = case("copies/missing-end-beside-a-trifle/one-voter-far-behind");
    let answer = assess_paths(&[dir.join("n2"), dir.join("n3")]);
    let pair = finding!(answer, UnconnectedLogs);
    assert_eq!(ids(&answer.cluster, &[pair.node, pair.other]), [3, 2]);
}

#[test]
fn damaged_epoch_is_located_at_its_batch() {
    const BATCH: u64 = 15871;
    const EPOCH_FIELD: u64 = 12;
    let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic"), |copy| {
        let segment = copy.join("controller-3002/__cluster_metadata-0/00000000000000000000.log");
        let file = fs::File::options().write(true).open(segment).unwrap();
        file.write_all_at(b"XXXX", BATCH + EPOCH_FIELD).unwrap();
    });
    let header = finding!(answer, DamagedHeader);
    assert_eq!(ids(&answer.cluster, &[header.node]), [3002]);
    assert_eq!(header.location.position.map(|position| position.0), Some(BATCH));
}

#[test]
fn snapshots_at_one_offset_differ_in_the_topic_that_one_has() {
    let dir = case("snapshots/older-than-every-topic");
    let answer = assess_paths(&[dir.join("before-the-topics"), dir.join("one-topic-known")]);
    let objects = &finding!(answer, SnapshotsDisagree).first_objects;
    assert_eq!(objects, &["/image/topics/byName/drafts", "/image/topics/byName/drafts/0"]);
}

#[test]
fn two_copies_of_one_voter_contradict_each_other() {
    let dir = case("migration/skipped-steps");
    let answer = assess_paths(&[dir.join("finished-at-once"), dir.join("state-without-a-copy")]);
    assert_eq!(ids(&answer.cluster, &finding!(answer, ContradictingFiles).nodes), [9, 9]);
}

#[test]
fn two_clusters_with_one_id_would_lose_metadata() {
    let dir = case("brokers/healthy-restarts");
    let answer = assess_paths(&[dir.join("kafka-4.4.0"), dir.join("kafka-3.5.2")]);
    let start = finding!(answer, UnsafeStart);
    assert_eq!(ids(&answer.cluster, &start.nodes), [1, 2, 3]);
    assert_eq!(start.verdict, Verdict::LosesMetadata);
}
