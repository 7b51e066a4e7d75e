//! Disasters that are too rare for a few seeds to find, each with a near miss.

use super::acknowledged::{Offsets, split_batches};
use super::cluster::{
    CLEAN_SHUTDOWN, Cluster, Disk, Files, HIGH_WATERMARKS, METADATA, names_ending,
};
use super::disaster::Disaster;
use super::layouts::move_metadata_to_new_disk;
use super::operator::{Answer, Repair, Site};
use super::repairs::check_repair;

const EPOCHS: &str = "leader-epoch-checkpoint";

fn ask(disaster: &Disaster) -> (Answer, Repair) {
    let temp = tempfile::tempdir().unwrap();
    let site = Site::new(temp.path().join("cluster"), &disaster.damaged, disaster);
    (site.audit().unwrap(), site.recover(&disaster.damaged).unwrap())
}

/// `audit` and `recover` announce all that a partition has lost, and nothing that a disk has.
#[track_caller]
fn assert_announced(disaster: &Disaster, partition: &str, is_lossy: bool) {
    let existing = disaster.existing(partition);
    let gone = &disaster.acknowledged[partition].offsets() - &existing;
    assert_eq!(!gone.is_empty(), is_lossy);

    let (answer, repair) = ask(disaster);
    for announced in [answer.announced("/start/loss", partition), repair.announced(partition)] {
        assert_eq!(&gone - &announced, Offsets::new(), "{}", answer.headline());
        assert_eq!(!announced.is_empty(), is_lossy, "{}", answer.headline());
    }
    assert!(answer.gone(partition).is_disjoint(&existing));
    assert!(repair.announced(partition).is_disjoint(&existing));
}

#[track_caller]
fn assert_repaired(disaster: &Disaster) {
    let temp = tempfile::tempdir().unwrap();
    let site = Site::new(temp.path().join("cluster"), &disaster.damaged, disaster);
    check_repair(disaster, &site).unwrap();
}

fn disk<'a>(disaster: &'a mut Disaster, node: &str) -> &'a mut Disk {
    disaster.damaged.node_mut(node).disks.get_mut("data").unwrap()
}

fn dir<'a>(disaster: &'a mut Disaster, node: &str, name: &str) -> &'a mut Files {
    disaster.damaged.node_mut(node).dir_mut(name).unwrap()
}

fn newest_segment(dir: &mut Files) -> &mut Vec<u8> {
    let name = names_ending(dir, ".log").pop().unwrap();
    dir.get_mut(&name).unwrap()
}

/// Puts back the data disk of a node, but keeps its metadata.
fn restore_partitions(disaster: &mut Disaster, node: &str) {
    let metadata = dir(disaster, node, METADATA).clone();
    let backup = Cluster::saved(disaster.kind, "newer-backup");
    *disk(disaster, node) = backup.nodes[node].disks["data"].clone();
    *dir(disaster, node, METADATA) = metadata;
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn other_replicas_show_a_restored_disk_when_all_metadata_is_as_old() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    for (name, node) in &Cluster::saved(disaster.kind, "newer-backup").nodes {
        *dir(&mut disaster, name, METADATA) = node.dir(METADATA).unwrap().clone();
    }
    assert_announced(&disaster, "clicks-0", false);

    restore_partitions(&mut disaster, "node-3");
    assert_announced(&disaster, "clicks-0", true);
}

#[test]
fn leader_epochs_show_a_restored_disk_beside_current_metadata() {
    let mut disaster = Disaster::undamaged("single", "stopped");
    disk(&mut disaster, "node-1").files.remove(CLEAN_SHUTDOWN);
    assert_announced(&disaster, "orders-0", false);

    restore_partitions(&mut disaster, "node-1");
    assert_announced(&disaster, "orders-0", true);
}

/// Node 3 was stopped last, and did not trim the index of its metadata log.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn metadata_disk_shows_an_orderly_stop_without_the_data_disk() {
    for was_started_again in [false, true] {
        let mut disaster = Disaster::undamaged("static-combined", "stopped");
        let metadata = dir(&mut disaster, "node-3", METADATA);
        let segment = names_ending(metadata, ".log").pop().unwrap();
        metadata.insert(segment.replace(".log", ".index"), vec![0; 80]);

        let node = disaster.damaged.node_mut("node-3");
        move_metadata_to_new_disk("node-3", node);
        if was_started_again {
            node.disk_with(METADATA).unwrap().files.insert(".lock".to_owned(), Vec::new());
        }
        *disk(&mut disaster, "node-3") = Disk::default();

        let (answer, _) = ask(&disaster);
        for code in ["lost-majority", "broker-down"] {
            let is_reported = answer.list("/problems").any(|cause| cause["code"] == code);
            assert_eq!(is_reported, was_started_again, "{code}");
        }
    }
}

/// Broker 4 still has the directory from before `clicks-0` was moved to broker 6.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn batches_show_a_common_history_without_the_list_of_epochs() {
    let mut disaster = Disaster::undamaged("dynamic", "killed");
    dir(&mut disaster, "broker-6", "clicks-0").remove(EPOCHS);
    assert_announced(&disaster, "clicks-0", false);

    // Now another leader wrote its last ten messages.
    let mut dirs = disk(&mut disaster, "broker-4").dirs.iter_mut();
    let (_, moved) = dirs.find(|(name, _)| name.starts_with("clicks-0.")).unwrap();
    let segment = newest_segment(moved);
    let last_batch = segment.len() - split_batches(segment).pop().unwrap().bytes.len();
    segment[last_batch + 15] += 1;
    let (_, repair) = ask(&disaster);
    assert_eq!(repair.announced("clicks-0"), (20..30).collect());
}

#[test]
fn corrupt_last_batch_is_a_loss_above_the_high_watermark_too() {
    let mut disaster = Disaster::undamaged("single", "killed");
    disk(&mut disaster, "node-1").limit_checkpoints("orders-3", 60);
    *newest_segment(dir(&mut disaster, "node-1", "orders-3")).last_mut().unwrap() ^= 1;
    assert_announced(&disaster, "orders-3", true);

    // The broker was killed before it had written the batch.
    newest_segment(dir(&mut disaster, "node-1", "orders-3")).pop();
    disaster.acknowledged.get_mut("orders-3").unwrap().truncate(60);
    assert_announced(&disaster, "orders-3", false);
}

#[test]
fn cut_log_without_a_high_watermark_needs_another_replica_to_show_its_end() {
    for (kind, is_lossy) in [("single", true), ("static-combined", false)] {
        let mut disaster = Disaster::undamaged(kind, "killed");
        disk(&mut disaster, "node-1").files.remove(HIGH_WATERMARKS);
        let segment = newest_segment(dir(&mut disaster, "node-1", "orders-3"));
        if is_lossy {
            segment.truncate(30);
        } else {
            segment.extend_from_within(..30);
        }
        assert_announced(&disaster, "orders-3", is_lossy);
    }
}

#[test]
fn bytes_after_the_last_message_are_an_error_only_if_kafka_keeps_them() {
    for (moment, is_error) in [("stopped", true), ("killed", false)] {
        let mut disaster = Disaster::undamaged("single", moment);
        newest_segment(dir(&mut disaster, "node-1", "orders-3")).extend_from_within(..30);
        let (answer, _) = ask(&disaster);
        assert_eq!(answer.has_error(), is_error, "{}", answer.headline());
    }
}

/// The cleaners of all three brokers have reached offset 90.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn compaction_does_not_explain_a_backup_that_was_copied_over_a_segment() {
    let mut disaster = Disaster::undamaged("dynamic", "stopped");
    let backup = Cluster::saved(disaster.kind, "older-backup");
    let old = backup.nodes["broker-4"].dir("customers-0").unwrap();
    for suffix in [".log", ".timeindex"] {
        for name in names_ending(old, suffix) {
            dir(&mut disaster, "broker-4", "customers-0").insert(name.clone(), old[&name].clone());
        }
        let (answer, repair) = ask(&disaster);
        assert_eq!(answer.announced("/start/loss", "customers-0"), (20..90).collect());
        assert_eq!(repair.losses().count(), 0);
    }
}

/// Controller 2 was the leader. Kafka 4.4.0 stops it if all nodes start at once.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn leader_that_has_forgotten_its_election_starts_after_the_others() {
    for (node, was_leader) in [("controller-2", true), ("controller-3", false)] {
        let mut disaster = Disaster::undamaged("dynamic", "killed");
        dir(&mut disaster, node, METADATA).remove("quorum-state");
        let (answer, _) = ask(&disaster);
        let causes = answer.causes_on(node);
        let warns = causes.iter().any(|cause| cause["code"] == "forgotten-election");
        assert_eq!(warns, was_leader);
        assert_eq!(answer.has_step("wait-for-leader"), was_leader);
        assert!(answer.is_safe());
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn damaged_epoch_of_a_batch_is_an_error_if_a_follower_must_fetch_it() {
    let mut disaster = Disaster::undamaged("dynamic", "stopped");
    let leader = dir(&mut disaster, "broker-5", "orders-1");
    leader.get_mut("00000000000000000070.log").unwrap()[14] ^= 1;
    let (answer, _) = ask(&disaster);
    assert!(!answer.has_error(), "{}", answer.headline());

    // Broker 4 is out of sync, so that this alone would be harmless.
    disk(&mut disaster, "broker-4").dirs.remove("orders-1");
    let (answer, _) = ask(&disaster);
    assert_eq!(answer.causes_on("broker-5")[0]["code"], "corrupt-replica");
    assert!(answer.has_error() && answer.is_safe() && answer.has_step("edit"));
}

/// The newest segments begin at offset 667, and controller 2 has a snapshot at 717.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn node_drops_its_log_rather_than_fetch_a_batch_with_a_wrong_magic() {
    for must_fetch_it in [true, false] {
        let mut disaster = Disaster::undamaged("dynamic", "stopped");
        newest_segment(dir(&mut disaster, "controller-2", METADATA))[72 + 16] = 6;
        if must_fetch_it {
            newest_segment(dir(&mut disaster, "broker-5", METADATA))[49] ^= 1;
        }
        let (answer, _) = ask(&disaster);
        let mut edits = answer.list("/plan/steps").map(|step| step["action"]["edit"].to_string());
        assert_eq!(edits.any(|edit| edit.contains("broker-5")), must_fetch_it);
    }
}

/// Only the record that fences the broker comes after the snapshot.
#[test]
fn losing_the_last_record_of_a_shutdown_forbids_no_start() {
    let mut disaster = Disaster::undamaged("single", "stopped");
    let log = dir(&mut disaster, "node-1", METADATA);
    log.get_mut("00000000000000000112.log").unwrap()[6436] ^= 1;
    assert!(ask(&disaster).0.is_safe());

    dir(&mut disaster, "node-1", METADATA).remove("00000000000000000454-0000000006.checkpoint");
    assert!(!ask(&disaster).0.is_safe());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn empty_snapshot_is_an_error_only_if_kafka_loads_it() {
    for (name, is_newest) in [("439-0000000004", false), ("586-0000000006", true)] {
        let mut disaster = Disaster::undamaged("dynamic", "killed");
        let log = dir(&mut disaster, "broker-5", METADATA);
        log.get_mut(&format!("00000000000000000{name}.checkpoint")).unwrap().clear();
        assert_eq!(ask(&disaster).0.has_error(), is_newest);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn time_index_distinguishes_a_cut_segment_from_a_compacted_one() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    let cut = dir(&mut disaster, "node-3", "customers-0");
    let segment = cut.get_mut("00000000000000000000.log").unwrap();
    let kept = split_batches(segment).remove(0).bytes;
    segment.truncate(kept.len());
    let (answer, _) = ask(&disaster);
    assert_eq!(answer.announced("/start/loss", "customers-0"), (10..90).collect());

    for node in ["node-1", "node-2"] {
        *newest_segment(dir(&mut disaster, node, "customers-0")).last_mut().unwrap() ^= 1;
    }
    assert_repaired(&disaster);

    // The cleaner would have indexed the latest timestamp and the last offset of that batch.
    let entry = [&kept[35..43], &kept[23..27]].concat();
    let cut = dir(&mut disaster, "node-3", "customers-0");
    cut.insert("00000000000000000000.timeindex".into(), entry);
    let (answer, repair) = ask(&disaster);
    assert!(answer.causes_on("node-3").is_empty());
    assert!(repair.has_note("compacted"));
}

#[test]
fn joined_messages_are_not_also_guessed() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    for (node, segment) in [("node-1", "070."), ("node-2", "080."), ("node-3", "080.")] {
        dir(&mut disaster, node, "orders-1").retain(|name, _| !name.contains(segment));
    }
    let (_, repair) = ask(&disaster);
    assert!(repair.has_note("joined-log") && !repair.has_note("compacted"));
}

/// No CRC covers the epoch of a batch, so a flipped bit makes two logs look like a split brain.
#[test]
fn damaged_epoch_in_the_metadata_costs_no_replica() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    dir(&mut disaster, "node-2", METADATA).get_mut("00000000000000000000.log").unwrap()[2779] ^= 16;
    let (answer, repair) = ask(&disaster);
    assert_eq!(answer.causes_on("node-2")[0]["code"], "damaged-header");
    assert_eq!(repair.losses().count(), 0);
}

fn set_log_start(disaster: &mut Disaster, offset: i64) {
    let text = format!("0\n1\norders 1 {offset}\n");
    disk(disaster, "node-1").files.insert("log-start-offset-checkpoint".into(), text.into());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn log_start_beyond_the_end_endangers_its_replica() {
    let mut disaster = Disaster::undamaged("single", "stopped");
    set_log_start(&mut disaster, 101);
    let (answer, _) = ask(&disaster);
    assert_eq!(answer.announced("/start/loss", "orders-1"), (0..100).collect());
    assert_repaired(&disaster);

    set_log_start(&mut disaster, 100);
    assert_announced(&disaster, "orders-1", false);
}

#[test]
fn log_start_beyond_the_end_hides_no_loss() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    set_log_start(&mut disaster, 900);
    for node in ["node-1", "node-2", "node-3"] {
        dir(&mut disaster, node, "orders-1").retain(|name, _| !name.contains("070."));
    }
    assert_announced(&disaster, "orders-1", true);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn directory_of_another_partition_does_not_outrank_the_replicas() {
    let mut disaster = Disaster::undamaged("static-combined", "stopped");
    let other = dir(&mut disaster, "node-3", "orders-2").clone();
    *dir(&mut disaster, "node-3", "orders-1") = other;
    let (answer, repair) = ask(&disaster);
    assert_eq!(answer.announced("/start/loss", "orders-1"), (0..100).collect());
    assert!(answer.causes_on("node-1").is_empty());
    assert_eq!(repair.losses().count(), 0);
    assert_repaired(&disaster);

    // A log that no other partition has may be a second history of this one.
    let epochs = b"0\n3\n0 0\n1 40\n6 70\n".to_vec();
    dir(&mut disaster, "node-3", "orders-1").insert(EPOCHS.into(), epochs);
    let (_, repair) = ask(&disaster);
    assert!(repair.has_note("diverged-messages") && !repair.has_note("misplaced-directory"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn audit_warns_of_the_unexpected_epoch_for_which_recover_sets_a_replica_aside() {
    const SEGMENT: &str = "00000000000000000070.log";
    for (source, is_foreign) in [("orders-2", true), ("orders-1", false)] {
        let mut disaster = Disaster::undamaged("static-combined", "stopped");
        let segment = dir(&mut disaster, "node-2", source)[SEGMENT].clone();
        dir(&mut disaster, "node-3", "orders-1").insert(SEGMENT.into(), segment);
        let (answer, repair) = ask(&disaster);
        let causes = answer.causes_on("node-3");
        let warns = causes.iter().any(|cause| cause["code"] == "corrupt-replica");
        assert_eq!(warns, is_foreign);
        assert_eq!(repair.has_note("incomplete-replica"), is_foreign);
    }
}
