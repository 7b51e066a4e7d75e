//! What a repair keeps, and that it announces the rest.

use super::*;
use crate::support::builder::{ALLOW, acl, config, remove_scram};
use crate::support::copy_dir;
use kraftlens::internal::record::record;
use kraftlens::{Code, Severity};
use kraftlens::{Kind, Object, Value, ids};

fn topic_config(state: &State, topic: &str, key: &str) -> Option<String> {
    let is_meant = |id: &kraftlens::Id| {
        matches!(id, kraftlens::Id::Config(owner, name)
        if *owner.name == *topic && **name == *key)
    };
    match Object::find(state, ids(state, Kind::Config).into_iter().find(is_meant)?)?.get("value")? {
        Value::Text(text) => Some(text.to_string()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn intact_cluster_keeps_every_object() {
    let drill = Drill::healthy();
    let recovery = drill.recover(&none());
    assert!(!recovery.may_have_losses());
    let evidence = drill.evidence();
    let after = repaired(&recovery);
    let before = evidence.clusters[0].best_node().state();
    for kind in [
        Kind::Feature,
        Kind::Broker,
        Kind::Controller,
        Kind::Partition,
        Kind::Config,
        Kind::Quota,
        Kind::Acl,
        Kind::Scram,
    ] {
        assert!(!ids(before, kind).is_empty());
        assert_eq!(ids(before, kind), ids(&after, kind));
    }
}

#[test]
fn adopted_topics_keep_all_messages() {
    let state = repaired(&Drill::new("metadata-lost").recover(&with_release("3.9")));
    for (topic, policy) in [
        ("customers", "delete"),
        ("__consumer_offsets", "compact"),
        ("__transaction_state", "compact"),
    ] {
        let configs = ["retention.ms", "retention.bytes", "cleanup.policy"]
            .map(|key| topic_config(&state, topic, key).unwrap());
        assert_eq!(configs, ["-1", "-1", policy]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn records_have_the_versions_of_the_level() {
    for (release, broker, partition) in [("3.3", 1, 0), ("3.9", 3, 1), ("4.4", 4, 2)] {
        let recovery = Drill::new("metadata-lost").recover(&with_release(release));
        let log = recovery.plan.open_snapshot().unwrap();
        let records = log
            .batches()
            .filter(|batch| !batch.header.is_control())
            .flat_map(|batch| batch.records());
        // A frame consists of the frame version, the record type and the record version.
        let frames = records.map(|record| record.unwrap().value.unwrap()[1..3].to_vec());
        let frames: std::collections::BTreeSet<_> =
            frames.filter(|frame| [0, 3].contains(&frame[0])).collect();
        assert_eq!(Vec::from_iter(frames), [[0, broker], [3, partition]]);
        assert_eq!(subjects(&recovery, NoteCode::UnprovenLevel).is_empty(), release != "3.3");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn outdated_retention_deletes_nothing() {
    let short = [config(2, "clicks", "retention.ms", Some("1000"))];
    let retention = |drill: &Drill, options| {
        topic_config(&repaired(&drill.recover(&options)), "clicks", "retention.ms").unwrap()
    };
    let outdated = Drill::new("backup-only");
    let current = Drill::healthy();
    outdated.append("", &short);
    current.append("", &short);
    assert_eq!(retention(&outdated, none()), "-1");
    assert_eq!(retention(&outdated, RecoverOptions { keep_retention: true, ..none() }), "1000");
    assert_eq!(retention(&current, none()), "1000");
    // Without the topic's own value, a shorter default would apply.
    assert_eq!(
        retention(&current, RecoverOptions { drop_configs: vec!["retention.ms".into()], ..none() }),
        "-1"
    );
}

#[test]
fn outdated_metadata_lists_access_that_may_be_revoked() {
    let recovery = Drill::new("backup-only").recover(&none());
    assert!(subjects(&recovery, NoteCode::RevokedAccess).contains(&"scram:alice/SCRAM-SHA-256"));
    assert_eq!(subjects(&recovery, NoteCode::AdoptedTopic), ["topic:payments", "topic:refunds"]);
    assert_eq!(subjects(&recovery, NoteCode::AdoptedPartition), ["partition:orders-3"]);
    // Node 1 has only the stale source replica of this partition's reassignment.
    assert_eq!(assignment(&repaired(&recovery), "clicks", 0), (vec![3], vec![3]));
}

#[test]
fn both_sides_of_a_split_brain_are_compared() {
    let drill = Drill::new("split-brain");
    assert!(!drill.recover(&none()).may_have_losses());
    let changes = [acl(ALLOW, ("east", 3), ("User:eve", "*"), 3, 3), remove_scram("bob", 1)];
    drill.append("controller-1", &changes);
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::OnlyInOtherCopy), [format!("acl:{ALLOW}")]);
    assert_eq!(subjects(&recovery, NoteCode::NotInOtherCopy), ["scram:bob/SCRAM-SHA-256"]);
    let other_side =
        drill.recover(&RecoverOptions { source_copy: Some(drill.path("controller-1")), ..none() });
    assert!(ids(&repaired(&other_side), Kind::Acl).contains(&kraftlens::Id::Acl(ALLOW)));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn diverged_replica_is_announced_and_kept() {
    let drill = Drill::healthy();
    drill.append_message("broker-4/data/refunds-0", 10, 0);
    let only_longer = drill.recover(&none());
    assert!(!only_longer.may_have_losses());
    assert_eq!(assignment(&repaired(&only_longer), "refunds", 0).1, [4]);

    drill.append_message("broker-5/data/refunds-0", 10, 1);
    drill.edit("broker-5/data/refunds-0/leader-epoch-checkpoint", |_| "0\n2\n0 0\n1 10\n".into());
    let recovery = drill.recover(&none());
    let messages = contents(&drill.path("broker-4/data/refunds-0"));
    assert_eq!(subjects(&recovery, NoteCode::DivergedMessages), ["partition:refunds-0"]);
    let (replicas, isr) = assignment(&repaired(&recovery), "refunds", 0);
    assert_eq!((replicas.len(), isr), (3, vec![5]));
    drill.apply(&recovery.plan);
    let backup = subdirs(&drill.path("broker-4/data"))
        .into_iter()
        .find(|dir| dir.join("old").is_dir())
        .unwrap();
    assert!(contents(&backup.join("old/refunds-0")) == messages);
}

#[test]
fn replica_that_is_behind_cannot_win_an_unclean_election() {
    let drill = Drill::healthy();
    drill.append("", &[config(4, "", "unclean.leader.election.enable", Some("true"))]);
    drill.remove("broker-4/data/refunds-0");
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::UncleanElectionOff), ["topic:refunds"]);
}

#[test]
fn partitions_without_data_are_announced() {
    let drill = Drill::new("metadata-lost");
    (1..=3).for_each(|id| drill.remove(&format!("node-{id}/data/orders-1")));
    assert_eq!(
        subjects(&drill.recover(&with_release("4.4")), NoteCode::NoReplica),
        ["partition:orders-1"]
    );

    let drill = Drill::healthy();
    drill.remove("broker-5");
    let recovery = drill.recover(&RecoverOptions { lost_nodes: vec![5], ..none() });
    assert_eq!(subjects(&recovery, NoteCode::NoReplica), ["partition:clicks-1"]);
    assert_eq!(subjects(&recovery, NoteCode::LastReplica), [""; 0]);
}

#[test]
fn deleted_topic_stays_deleted_although_a_broker_missed_it() {
    let drill = Drill::healthy();
    let id = drill.evidence().clusters[0]
        .best_node()
        .state()
        .image()
        .topics()
        .by_name("refunds")
        .unwrap()
        .id();
    drill.append("controller", &[record("RemoveTopicRecord", 0).set("TopicId", id)]);
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::DeletedTopic), ["topic:refunds"]);
    assert!(repaired(&recovery).image().topics().by_name("refunds").is_none());
    assert_eq!(
        recovery.plan.disks.iter().filter(|disk| disk.set_aside == ["refunds-0"]).count(),
        3
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn undeleted_topic_does_not_get_the_log_start_of_its_successor() {
    let drill = Drill::new("recreated-and-majority-lost");
    let file = "broker-4/data/log-start-offset-checkpoint";
    drill.edit(file, |_| "0\n2\norders 0 5\npayments 0 3\n".into());
    let recovery = drill.recover(&old_orders(&drill));
    assert_eq!(
        topic_config(&repaired(&recovery), "orders", "max.message.bytes").unwrap(),
        "500000"
    );
    drill.apply(&recovery.plan);
    assert_eq!(fs::read_to_string(drill.path(file)).unwrap(), "0\n1\npayments 0 3\n");
}

#[test]
fn backup_supplies_what_the_nodes_have_lost() {
    let drill = Drill::healthy();
    let backup = tempfile::tempdir().unwrap();
    copy_dir(&drill.path("controller-1"), backup.path());
    drill.nodes().iter().for_each(|(_, dirs)| fs::remove_dir_all(dirs[0].join(METADATA)).unwrap());
    let backups = collect(&[backup.path().into()], &[], &LogOptions::default());
    let recovery = recover(&drill.evidence(), &backups, &none()).unwrap();
    assert_eq!(ids(&repaired(&recovery), Kind::Scram).len(), 2);
}

#[test]
fn producer_ids_rise_above_those_in_the_partitions() {
    let drill = Drill::new("metadata-lost");
    let path = drill.path("node-1/data/refunds-0").join(writer::segment_name(Offset(0)));
    let mut batch = Vec::new();
    writer::BatchWriter::new(Offset(10), kraftlens::Epoch(0), kraftlens::Timestamp(0))
        .record(None, None)
        .write(&mut batch);
    batch[43..51].copy_from_slice(&7_000_000_i64.to_be_bytes());
    writer::update_crc(&mut batch);
    fs::write(&path, [fs::read(&path).unwrap(), batch].concat()).unwrap();
    let state = repaired(&drill.recover(&with_release("4.4")));
    let next = Object::find(&state, kraftlens::Id::ProducerIds).unwrap().get("nextProducerId");
    assert_eq!(next, Some(Value::Int(8_000_000)));
}

#[test]
fn epoch_list_that_a_failed_start_has_cut_is_replaced() {
    assert_eq!(subjects(&Drill::new("backup-only").recover(&none()), NoteCode::EpochList), [""; 0]);
    let drill = Drill::new("backup-started-once");
    let file = "node-2/data/orders-2/leader-epoch-checkpoint";
    assert_eq!(fs::read_to_string(drill.path(file)).unwrap(), "0\n2\n0 0\n3 70\n");
    let recovery = drill.recover(&none());
    assert_ne!(assignment(&repaired(&recovery), "orders", 2).1[0], 2);
    drill.apply(&recovery.plan);
    assert_eq!(fs::read_to_string(drill.path(file)).unwrap(), "0\n1\n3 69\n");
}

#[test]
fn epoch_that_begins_at_two_offsets_is_a_divergence_unless_compacted() {
    let drill = Drill::new("backup-only");
    for partition in ["orders-2", "customers-1"] {
        drill.edit(&format!("node-3/data/{partition}/leader-epoch-checkpoint"), |text| {
            text.replace("3 50", "3 60")
        });
    }
    let recovery = drill.recover(&none());
    let mut diverged = subjects(&recovery, NoteCode::DivergedMessages);
    diverged.dedup();
    assert_eq!(diverged, ["partition:orders-2"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn logs_that_end_before_the_high_watermark_are_announced() {
    let drill = Drill::healthy();
    let cut = |broker: i32| {
        let path = drill
            .path(&format!("broker-{broker}/data/orders-1"))
            .join(writer::segment_name(Offset(0)));
        fs::write(&path, &fs::read(&path).unwrap()[..1000]).unwrap();
    };
    (4..=5).for_each(cut);
    assert!(!drill.recover(&none()).may_have_losses());
    cut(6);
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::ShortLog), ["partition:orders-1"]);
}

/// Splits a log's only segment and removes one batch, as if a segment had been lost. Returns the
/// batch's offsets.
pub(super) fn remove_batch(drill: &Drill, dir: &str, number: usize) -> std::ops::Range<Offset> {
    let path = |base| drill.path(dir).join(writer::segment_name(base));
    let bytes = fs::read(path(Offset(0))).unwrap();
    let next = |start: usize| {
        start + 12 + u32::from_be_bytes(bytes[start + 8..start + 12].try_into().unwrap()) as usize
    };
    let offset =
        |start: usize| Offset(i64::from_be_bytes(bytes[start..start + 8].try_into().unwrap()));
    let start = (0..number).fold(0, |start, _| next(start));
    fs::remove_file(path(Offset(0))).unwrap();
    if start > 0 {
        fs::write(path(Offset(0)), &bytes[..start]).unwrap();
        // Kafka trims the padding from the indexes of a segment when it rolls.
        fs::write(path(Offset(0)).with_extension("timeindex"), "").unwrap();
    }
    fs::write(path(offset(next(start))), &bytes[next(start)..]).unwrap();
    offset(start)..offset(next(start))
}

/// Records that the log cleaner of broker 4 has compacted all of a partition.
pub(super) fn mark_cleaned(drill: &Drill, topic: &str, partition: i32) {
    let entries = format!("0\n1\n{topic} {partition} 1000\n");
    fs::write(drill.path("broker-4/data/cleaner-offset-checkpoint"), entries).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn replica_without_a_middle_segment_is_copied_again() {
    let drill = Drill::healthy();
    let remove = |broker: i32, partition: &str| {
        remove_batch(&drill, &format!("broker-{broker}/data/{partition}"), 2)
    };
    // Compaction leaves such gaps.
    mark_cleaned(&drill, "customers", 0);
    remove(4, "customers-0");
    assert_eq!(assignment(&repaired(&drill.recover(&none())), "customers", 0).1.len(), 3);

    let (replicas, _) = assignment(&repaired(&drill.recover(&none())), "orders", 1);
    let gap = remove(replicas[0], "orders-1");
    let recovery = drill.recover(&none());
    assert_eq!(
        (subjects(&recovery, NoteCode::IncompleteReplica).len(), recovery.may_have_losses()),
        (1, false)
    );
    assert_eq!(
        assignment(&repaired(&recovery), "orders", 1),
        (replicas.clone(), replicas[1..].to_vec())
    );

    replicas[1..].iter().for_each(|broker| _ = remove(*broker, "orders-1"));
    let recovery = drill.recover(&none());
    let lost = recovery.notes.iter().find(|note| note.code == NoteCode::MissingSegments).unwrap();
    assert!(
        lost.items[0].detail.ends_with(&format!("{}-{}", gap.start, gap.end.0 - 1)),
        "{lost:?}"
    );
    assert_eq!(subjects(&recovery, NoteCode::IncompleteReplica), [""; 0]);

    // The brokers' default has the topic compacted too.
    for broker in replicas {
        drill.edit(&format!("broker-{broker}/server.properties"), |text| {
            text + "\nlog.cleanup.policy=compact\n"
        });
    }
    assert!(!drill.recover(&none()).may_have_losses());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn gaps_below_the_offset_of_the_log_cleaner_are_not_lost() {
    let drill = Drill::healthy();
    let gap = [4, 5, 6]
        .map(|broker| remove_batch(&drill, &format!("broker-{broker}/data/orders-1"), 2))[0]
        .clone();
    for (offset, is_lost) in [(gap.end.0, false), (gap.end.0 - 1, true)] {
        fs::write(
            drill.path("broker-5/data/cleaner-offset-checkpoint"),
            format!("0\n1\norders 1 {offset}\n"),
        )
        .unwrap();
        assert_eq!(drill.recover(&none()).may_have_losses(), is_lost);
        assert_eq!(drill.damaged_replicas().len(), if is_lost { 3 } else { 0 });
    }
}

#[test]
fn diagnosis_blames_neither_compaction_nor_tiered_storage() {
    let drill = Drill::healthy();
    mark_cleaned(&drill, "customers", 0);
    remove_batch(&drill, "broker-4/data/customers-0", 2);
    remove_batch(&drill, "broker-4/data/orders-1", 0);
    assert_eq!(
        drill.damaged_replicas(),
        [(Code::MissingSegments, Severity::Error, "broker-4/data/orders-1".into())]
    );
    drill.append(
        "",
        &[crate::support::builder::config(2, "orders", "remote.storage.enable", Some("true"))],
    );
    assert_eq!(drill.damaged_replicas(), []);
}

#[test]
fn diagnosis_advises_no_copy_of_a_replica_that_lacks_other_messages() {
    let drill = Drill::healthy();
    for (broker, batch) in [(4, 1), (5, 2), (6, 0)] {
        remove_batch(&drill, &format!("broker-{broker}/data/orders-1"), batch);
    }
    let severities: Vec<_> =
        drill.damaged_replicas().into_iter().map(|(_, severity, _)| severity).collect();
    assert_eq!(severities, [Severity::Error; 3]);
    assert_eq!(crate::assessed::edits(&crate::assessed::assess_path(drill.root())), []);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn log_that_ends_before_its_checkpoint_is_a_missing_replica() {
    let drill = Drill::healthy();
    let severities = || {
        let answer = crate::cli::only_cluster(&["verify", crate::cli::arg(drill.root())]);
        let problems = crate::cli::items(&answer["problems"]).iter();
        let missing = problems.filter(|problem| problem["code"] == "missing-replica");
        missing.map(|problem| problem["severity"].as_str().unwrap().to_owned()).min()
    };
    assert_eq!(severities(), None);
    // Even one short replica can be elected, and truncate the others.
    for broker in 4..=6 {
        let path = drill
            .path(&format!("broker-{broker}/data/orders-1"))
            .join(writer::segment_name(Offset(0)));
        fs::OpenOptions::new().write(true).open(path).unwrap().set_len(700).unwrap();
        assert_eq!(severities().as_deref(), Some("error"), "{broker}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn values_from_config_providers_are_not_judged() {
    for (roles, is_wrong) in [("broker", true), ("${env:ROLES}", false)] {
        let drill = Drill::new("segments-lost");
        drill.edit("controller-2/server.properties", |text| {
            let provider = "config.providers=env\nconfig.providers.env.class=a.Env";
            format!("{text}\n{provider}\nprocess.roles={roles}\n")
        });
        let answer = crate::cli::only_cluster(&["audit", crate::cli::arg(drill.root())]);
        assert_eq!(crate::cli::codes(&answer).contains(&"server-properties"), is_wrong, "{roles}");
        assert_eq!(answer["notSeen"].to_string().contains("process.roles"), !is_wrong, "{roles}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn thousands_of_segments_switch_no_check_off() {
    let drill = Drill::healthy();
    remove_batch(&drill, "broker-4/data/orders-1", 2);
    for base in 0..2_000 {
        fs::write(
            drill.path("broker-4/data/customers-0").join(writer::segment_name(Offset(1000 + base))),
            "",
        )
        .unwrap();
    }
    for command in ["info", "audit", "verify"] {
        let answer = crate::cli::only_cluster(&[command, crate::cli::arg(drill.root())]);
        assert!(crate::cli::codes(&answer).contains(&"missing-segments"), "{command}");
    }
}

#[test]
fn replica_that_retention_has_cut_leads_before_one_with_a_gap() {
    let drill = Drill::healthy();
    let start = remove_batch(&drill, "broker-6/data/orders-1", 0).end;
    drill.edit("broker-6/data/orders-1/leader-epoch-checkpoint", |text| {
        text.replacen(" 0\n", &format!(" {start}\n"), 1)
    });
    (4..=5)
        .for_each(|broker| _ = remove_batch(&drill, &format!("broker-{broker}/data/orders-1"), 2));
    let recovery = drill.recover(&none());
    assert_eq!(
        (assignment(&repaired(&recovery), "orders", 1).1, recovery.may_have_losses()),
        (vec![6], false)
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn corrupt_batch_is_announced_unless_another_replica_has_it() {
    let drill = Drill::healthy();
    for broker in 4..=6 {
        let path = drill
            .path(&format!("broker-{broker}/data/orders-1"))
            .join(writer::segment_name(Offset(0)));
        let mut bytes = fs::read(&path).unwrap();
        bytes[100] ^= 1;
        fs::write(path, bytes).unwrap();
        assert_eq!(
            subjects(&drill.recover(&none()), NoteCode::CorruptBatch).len(),
            usize::from(broker == 6)
        );
        let (code, severity, _) = drill.damaged_replicas().remove(0);
        assert_eq!((code, severity), (Code::CorruptReplica, Severity::Error));
    }
}

#[test]
fn follower_with_a_corrupt_batch_is_set_aside() {
    let drill = Drill::new("old-backup");
    let path = drill.path("broker-4/data/orders-1").join(writer::segment_name(Offset(0)));
    let mut bytes = fs::read(&path).unwrap();
    bytes[100] ^= 1;
    fs::write(path, bytes).unwrap();
    let recovery = drill.recover(&none());
    assert_eq!(
        subjects(&recovery, NoteCode::IncompleteReplica),
        [drill.path("broker-4/data/orders-1").to_str().unwrap()]
    );
    assert!(!recovery.may_have_losses());
}

#[test]
fn partition_that_only_a_checkpoint_names_is_announced() {
    let drill = Drill::new("metadata-lost");
    let vanished =
        || subjects(&drill.recover(&with_release("4.4")), NoteCode::VanishedPartition).join(" ");
    (1..=2).for_each(|node| drill.remove(&format!("node-{node}/data/orders-3")));
    assert_eq!(vanished(), "");
    drill.remove("node-3/data/orders-3");
    assert_eq!(vanished(), "partition:orders-3");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn plan_by_hand_is_offered_only_if_it_replaces_an_incomplete_replica() {
    let drill = Drill::new("old-backup");
    remove_batch(&drill, "broker-4/data/orders-1", 2);
    let simpler = drill.recover(&none()).simpler_repair();
    assert_eq!(simpler, Some(kraftlens::internal::recover::SimplerRepair::ByHand));

    let answer = crate::cli::only_cluster(&["audit", crate::cli::arg(drill.root())]);
    let replica = drill.path("broker-4/data/orders-1");
    let mut steps = crate::cli::items(&answer["plan"]["steps"]).iter();
    assert!(
        steps.any(|step| step["action"]["edit"]["to"] == crate::cli::arg(&replica)),
        "{answer}"
    );

    // Now no replica is complete.
    remove_batch(&drill, "broker-5/data/orders-1", 3);
    remove_batch(&drill, "broker-6/data/orders-1", 4);
    assert_eq!(drill.recover(&none()).simpler_repair(), None);
}

// Checked with Kafka 4.4.0: left in the ISR, such a replica was elected, and its oldest messages
// could not be read.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn replica_without_its_oldest_segment_is_copied_again() {
    let drill = Drill::healthy();
    let remove_start =
        |broker: i32| remove_batch(&drill, &format!("broker-{broker}/data/orders-1"), 0).end;
    let start = remove_start(4);
    let recovery = drill.recover(&none());
    assert_eq!(
        (subjects(&recovery, NoteCode::IncompleteReplica).len(), recovery.may_have_losses()),
        (1, false)
    );
    let (replicas, isr) = assignment(&repaired(&recovery), "orders", 1);
    assert!(replicas.contains(&4) && !isr.contains(&4), "{replicas:?} {isr:?}");

    // Retention also truncates the list of epochs.
    let epochs = "broker-4/data/orders-1/leader-epoch-checkpoint";
    let original = fs::read_to_string(drill.path(epochs)).unwrap();
    drill.edit(epochs, |text| text.replacen(" 0\n", &format!(" {start}\n"), 1));
    assert!(assignment(&repaired(&drill.recover(&none())), "orders", 1).1.contains(&4));

    drill.edit(epochs, |_| original);
    (5..=6).for_each(|broker| _ = remove_start(broker));
    assert_eq!(
        subjects(&drill.recover(&none()), NoteCode::MissingSegments),
        ["partition:orders-1"]
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn second_plan_names_what_the_first_has_set_aside() {
    let drill = Drill::new("topic-deleted");
    drill.apply(&drill.recover(&none()).plan);
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::SetAsideEarlier).len(), 12);
}

#[test]
fn snapshot_from_before_every_topic_is_still_the_metadata() {
    for variant in ["before-the-topics", "one-topic-known", "no-topics"] {
        let path = crate::support::case(&format!("snapshots/older-than-every-topic/{variant}"));
        let evidence = collect(&[path], &[], &LogOptions::default());
        let recovery = recover(&evidence, &Evidence::default(), &none()).unwrap();
        assert_eq!(recovery.plan.metadata_version, 21, "{variant}");
        assert_eq!(subjects(&recovery, NoteCode::NoMetadata), [""; 0], "{variant}");
        assert_eq!(subjects(&recovery, NoteCode::MissingRecords).len(), 1, "{variant}");

        let state = repaired(&recovery);
        assert_eq!(ids(&state, Kind::Scram).len(), 1, "{variant}");
        assert_eq!(ids(&state, Kind::Acl).len(), 1, "{variant}");
        assert_eq!(state.image().topics().by_name("orders").is_none(), variant == "no-topics");

        let raised = recover(&evidence, &Evidence::default(), &with_release("4.4"));
        assert_eq!(raised.unwrap_err().reason, Reason::InvalidOption, "{variant}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn replica_that_was_moved_away_is_no_sign_of_a_deleted_topic() {
    let drill = Drill::healthy();
    let evidence = drill.evidence();
    let topics = evidence.clusters[0].best_node().state().image().topics();
    let id = topics.by_name("refunds").unwrap().id();
    drop(evidence);

    drill.remove("broker-4/data/refunds-0");
    drill.remove("broker-5/data/refunds-0");
    let deleted = format!("broker-6/data/refunds-0.{}-delete", "a".repeat(32));
    fs::rename(drill.path("broker-6/data/refunds-0"), drill.path(&deleted)).unwrap();
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::StrayTopic), ["topic:refunds"]);

    let reassignment = record("PartitionChangeRecord", 1)
        .set("TopicId", id)
        .set("PartitionId", 0)
        .set("Replicas", vec![4, 5])
        .set("Directories", vec![kraftlens::Uuid::UNASSIGNED; 2])
        .set("Isr", vec![4, 5])
        .set("Leader", 4);
    drill.append("", &[reassignment]);
    let recovery = drill.recover(&none());
    assert!(subjects(&recovery, NoteCode::StrayTopic).is_empty());
    assert!(repaired(&recovery).image().topics().by_name("refunds").is_some());
}
