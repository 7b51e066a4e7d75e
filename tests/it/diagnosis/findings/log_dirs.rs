//! Log directories that are empty, missing, or not the ones that a broker registered.

use crate::assessed::{assess_path, describe, finding, ids};
use crate::recover::Drill;
use crate::support::case;
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::base::problem::FixAction;
use kraftlens::internal::plan::Action;
use kraftlens::internal::predict::ReplicaFault;
use std::fs;

#[test]
fn blank_disk_of_a_new_broker_can_be_formatted() {
    let drill = Drill::startable();
    fs::create_dir_all(drill.path("broker-7/data")).unwrap();
    let config = fs::read_to_string(drill.path("broker-4/server.properties")).unwrap();
    let config = config.replace("node.id=4", "node.id=7").replace("broker-4", "broker-7");
    fs::write(drill.path("broker-7/server.properties"), config).unwrap();

    let answer = assess_path(drill.root());
    let disk = finding!(answer, BlankDisk);
    assert_eq!((&disk.path, disk.is_controller), (&drill.path("broker-7/data"), Some(false)));
    assert!(disk.command.is_some());
}

#[test]
fn lost_disk_is_one_finding_for_the_replicas_that_it_held() {
    let drill = Drill::new("last-isr-disk-lost");
    let answer = assess_path(drill.root());
    let replicas = finding!(answer, IncompleteReplicas);
    assert_eq!((replicas.fault, replicas.lost_messages), (ReplicaFault::NoDisk, Some(20)));
    assert!(replicas.replicas().all(|replica| replica.broker == 4));
}

#[test]
fn new_disk_is_not_among_the_registered_ones() {
    const NEW_ID: &str = "pwCWj9KqQ1CAoT9D8-Vljg";
    let drill = Drill::startable();
    drill.edit("broker-5/data/meta.properties", |text| {
        text.replace("directory.id=", &format!("directory.id={NEW_ID}\n#"))
    });

    let answer = assess_path(&drill.path("broker-5"));
    let disk = finding!(answer, UnregisteredDirectory);
    assert_eq!((disk.broker, &*disk.directory_id.to_string()), (NodeId(5), NEW_ID));
    assert_eq!(disk.registered.len(), 1);
}

#[test]
fn added_controller_is_not_in_its_own_metadata() {
    let answer = assess_path(&case("quorum/static-quorum-scaled-out/node-3"));
    let node = finding!(answer, UnregisteredNode);
    assert_eq!((node.id, &*node.registered), (NodeId(3), &[0, 1, 2][..]));
}

#[test]
fn formatted_disk_alone_has_an_empty_log() {
    let answer = assess_path(&case("disks/identity-mismatch/node-1003"));
    assert_eq!(ids(&answer.cluster, &[finding!(answer, EmptyLog).node]), [1003]);
}

#[test]
fn zookeeper_disk_knows_whether_its_config_says_kraft() {
    for (name, has_kraft_config) in [
        ("disks/identity-mismatch/zookeeper-era", false),
        ("migration/kraft-on-zookeeper-disk/as-zookeeper-left-it", true),
    ] {
        let answer = assess_path(&case(name));
        assert_eq!(finding!(answer, ZookeeperDirectory).has_kraft_config, has_kraft_config);
    }
}

#[test]
fn meta_properties_without_a_directory_id_is_located() {
    let drill = Drill::startable();
    drill.edit("broker-5/data/meta.properties", |text| text.replace("directory.id", "#"));
    let answer = assess_path(drill.root());
    assert_eq!(finding!(answer, NoDirectoryId).path, drill.path("broker-5/data/meta.properties"));
}

#[test]
fn partitions_without_metadata_tell_an_empty_directory_from_none() {
    let drill = Drill::new("metadata-lost");
    let answer = assess_path(drill.root());
    assert!(!finding!(answer, PartitionsWithoutMetadata).has_metadata_dir);

    let emptied = assess_path(&case("copies/all-lack-the-same-end/all-emptied"));
    assert!(finding!(emptied, PartitionsWithoutMetadata).has_metadata_dir);
}

#[test]
fn only_node_without_segments_counts_its_messages() {
    let answer = assess_path(&case("disks/only-node-without-log-files/topics-and-a-snapshot"));
    let found = finding!(answer, NoSegments);
    assert_eq!((found.only_node, found.gone_messages), (Some(NodeId(1)), 30));
}

#[test]
fn general_advice_to_move_a_file_is_an_edit() {
    let drill = Drill::startable();
    fs::create_dir_all(drill.path("broker-4/data/backup/old")).unwrap();
    let answer = assess_path(drill.root());
    let is_edit = answer.plan.steps.iter().any(|step| match &step.action {
        Action::Fix { fix, .. } => {
            matches!(fix.action, FixAction::EditFiles(_))
        }
        _ => false,
    });
    assert!(is_edit, "{}", describe(&answer));
}
