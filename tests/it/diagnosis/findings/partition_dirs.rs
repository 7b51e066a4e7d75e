//! Partition directories that do not match the metadata.

use crate::assessed::{assess_path, finding, ids};
use crate::recover::Drill;
use crate::support::{case, copy_dir};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::diagnosis::findings::{NewerData, StrayOrigin};
use std::fs;

#[test]
fn renamed_directory_is_traced_to_its_topic() {
    let drill = Drill::startable();
    copy_dir(&drill.path("broker-4/data/payments-1"), &drill.path("broker-4/data/saved-1"));

    let answer = assess_path(drill.root());
    let misnamed = finding!(answer, MisnamedDirectory);
    assert_eq!(misnamed.path, drill.path("broker-4/data/saved-1"));
    assert_eq!((&*misnamed.owner, misnamed.partition), ("payments", 1));
}

#[test]
fn partition_on_the_other_disk_has_both_directory_ids() {
    let drill = Drill::new("several-disks");
    let moved = drill.path("broker-6/data/wide-0");
    fs::rename(drill.path("broker-6/data2/wide-0"), &moved).unwrap();

    let answer = assess_path(&drill.path("broker-6"));
    let wrong = finding!(answer, WrongDirectory);
    assert_eq!(wrong.path, moved);
    for (disk, id) in [("data2", wrong.assigned), ("data", wrong.found)] {
        let identity = drill.path("broker-6").join(disk).join("meta.properties");
        assert!(fs::read_to_string(identity).unwrap().contains(&id.to_string()));
    }
}

#[test]
fn link_in_place_of_a_partition_is_not_read() {
    let drill = Drill::startable();
    let path = drill.path("broker-4/data/payments-1");
    let outside = tempfile::tempdir().unwrap();
    fs::rename(&path, outside.path().join("payments-1")).unwrap();
    std::os::unix::fs::symlink(outside.path().join("payments-1"), &path).unwrap();

    let answer = assess_path(drill.root());
    assert_eq!(finding!(answer, UnreadDirectory).path, path);
}

#[test]
fn emptied_replica_endangers_its_messages_but_not_its_topic() {
    let drill = Drill::startable();
    drill.remove("broker-4/data/payments-0");
    fs::create_dir(drill.path("broker-4/data/payments-0")).unwrap();

    let answer = assess_path(drill.root());
    let replicas = finding!(answer, IncompleteReplicas);
    assert_eq!(replicas.partitions.len(), 1);
    insta::assert_snapshot!(answer.headline(), @"Do not start nodes 4 and 5 yet. Broker 4 lacks 54 messages at the end of payments-0. You could lose up to 54 messages that brokers 5 and 6 still have.");
}

#[test]
fn replica_without_topic_id_counts_its_messages_once() {
    let drill = Drill::startable();
    drill.remove("broker-4/data/payments-0/partition.metadata");

    let answer = assess_path(drill.root());
    insta::assert_snapshot!(answer.headline(), @"Do not start nodes 4 and 5 yet. Broker 4 has no partition.metadata for payments-0. You could lose up to 54 messages that brokers 5 and 6 still have.");
}

#[test]
fn deleted_topic_is_still_on_disk() {
    let drill = Drill::new("topic-deleted");
    let answer = assess_path(drill.root());
    let deleted = finding!(answer, DeletedTopicData);
    let image = answer.cluster.best_node().state().image();
    assert!(!deleted.topics.is_empty());
    assert!(deleted.topics.iter().all(|topic| image.topics().by_name(topic).is_none()));
}

#[test]
fn duplicate_directory_names_the_complete_one() {
    let drill = Drill::new("several-disks");
    copy_dir(&drill.path("broker-6/data2/wide-0"), &drill.path("broker-6/data/wide-0"));
    fs::write(drill.path("broker-6/data/wide-0/00000000000000000000.log"), "").unwrap();

    let answer = assess_path(&drill.path("broker-6"));
    let duplicate = finding!(answer, DuplicateDirectory);
    assert_eq!(duplicate.name, "wide-0");
    assert_eq!(duplicate.complete_copy, Some(drill.path("broker-6/data2/wide-0")));
}

#[test]
fn metadata_from_a_backup_is_behind_the_leader_epochs_on_disk() {
    let drill = Drill::new("backup-only");
    let answer = assess_path(drill.root());
    assert!(matches!(finding!(answer, MetadataBehindData).evidence, NewerData::Number(..)));
    assert_eq!(ids(&answer.cluster, &answer.diagnosis.causes[0].nodes), [1, 2, 3]);
}

#[test]
fn snapshot_from_before_the_topics_knows_none_of_their_directories() {
    let answer = assess_path(&case("snapshots/older-than-every-topic"));
    let foreign = finding!(answer, ForeignMetadata);
    assert_eq!((foreign.broker, foreign.has_other_topics), (NodeId(1), false));
}

#[test]
fn stray_of_a_deleted_topic_is_a_leftover() {
    let answer = assess_path(&case("disks/metadata-on-temporary-storage/topics-were-deleted"));
    let stray = finding!(answer, StrayDirectory);
    assert_eq!((&*stray.topic, stray.origin), ("orders", StrayOrigin::Leftover));
}
