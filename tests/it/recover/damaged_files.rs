//! Damage beside the metadata: a repair mends what the other files show, and keeps the rest.

use super::*;
use crate::support::builder::config;
use crate::support::sweep;
use kraftlens::internal::log::ReadDepth;
use std::ops::Range;

const BROKERS: [i32; 3] = [4, 5, 6];

pub(super) fn segment(drill: &Drill, broker: i32) -> PathBuf {
    drill.path(&format!("broker-{broker}/data/orders-1/00000000000000000000.log"))
}

pub(super) fn change_segment(drill: &Drill, broker: i32, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(segment(drill, broker)).unwrap();
    change(&mut bytes);
    fs::write(segment(drill, broker), bytes).unwrap();
}

/// The bytes of each batch. Those of `orders-1` have ten messages each.
pub(super) fn batches(segment: &[u8]) -> Vec<Range<usize>> {
    let mut all = Vec::new();
    let mut start = 0;
    while start < segment.len() {
        let length = u32::from_be_bytes(segment[start + 8..start + 12].try_into().unwrap());
        let end = start + 12 + length as usize;
        all.push(start..end);
        start = end;
    }
    all
}

pub(super) fn details(recovery: &Recovery, code: NoteCode) -> Vec<&str> {
    let notes = recovery.notes.iter().filter(|note| note.code == code);
    notes.flat_map(|note| &note.items).map(|item| &*item.detail).collect()
}

pub(super) fn isr(recovery: &Recovery) -> Vec<i32> {
    assignment(&repaired(recovery), "orders", 1).1
}

#[test]
fn wrong_base_offset_does_not_make_a_short_replica_the_leader() {
    let drill = Drill::healthy();
    change_segment(&drill, 4, |bytes| {
        bytes.truncate(1986);
        bytes[1661] = 1;
    });
    let recovery = drill.recover(&none());
    assert!(!recovery.may_have_losses(), "{:?}", recovery.notes);
    assert_eq!(isr(&recovery).len(), 2);
    assert!(!isr(&recovery).contains(&4));
}

#[test]
fn high_watermark_outlives_its_directory() {
    let drill = Drill::healthy();
    drill.remove("broker-5/data/orders-1");
    for broker in [4, 6] {
        change_segment(&drill, broker, |bytes| bytes.truncate(1986));
        for file in ["replication", "recovery-point"] {
            drill.edit(&format!("broker-{broker}/data/{file}-offset-checkpoint"), |text| {
                text.replace("orders 1 70", "orders 1 60")
            });
        }
    }
    assert_eq!(details(&drill.recover(&none()), NoteCode::ShortLog), ["offsets 60-69"]);
}

#[test]
fn leader_keeps_the_batches_behind_a_corrupt_one_and_every_step_can_be_undone() {
    let drill = Drill::healthy();
    let mut expected = fs::read(segment(&drill, 4)).unwrap();
    let corrupt = batches(&expected)[2].clone();
    for broker in BROKERS {
        change_segment(&drill, broker, |bytes| bytes[corrupt.end - 1] ^= 1);
        drill.remove(&format!("broker-{broker}/data/orders-1/partition.metadata"));
    }
    let recovery = drill.recover(&none());
    assert_eq!(details(&recovery, NoteCode::CorruptBatch), ["offsets 20-29"]);

    let [leader] = isr(&recovery).try_into().unwrap();
    let plan = RecoveryPlan::parse(&recovery.plan.to_bytes()).unwrap();
    let dirs = [drill.path(&format!("broker-{leader}/data"))];
    let repair = NodeRepair::lock_and_check(&plan, leader, &dirs, None).unwrap();
    let before = contents(&dirs[0]);
    for step in repair.remaining_steps().unwrap() {
        repair.execute(&step).unwrap();
        repair.check_unchanged().unwrap();
    }
    expected.drain(corrupt);
    assert!(fs::read(segment(&drill, leader)).unwrap() == expected);
    assert!(!segment(&drill, leader).with_extension("index").exists());

    for step in repair.undo_steps().unwrap() {
        repair.execute(&step).unwrap();
        repair.check_unchanged().unwrap();
    }
    assert!(contents(&dirs[0]) == before);
}

#[test]
fn plan_from_a_deep_read_can_be_applied() {
    let drill = Drill::healthy();
    for broker in BROKERS {
        change_segment(&drill, broker, |bytes| {
            let last = batches(bytes).pop().unwrap().start;
            let epoch = i32::from_be_bytes(bytes[last + 12..last + 16].try_into().unwrap());
            writer::BatchWriter::new(Offset(70), kraftlens::Epoch(epoch), kraftlens::Timestamp(0))
                .record(None, Some(&[7; 100_000]))
                .write(bytes);
            bytes[100] ^= 1;
        });
    }
    // That segment is read in full, after a crash as well as after a clean shutdown.
    assert_eq!(details(&drill.recover(&none()), NoteCode::CorruptBatch), ["offsets 0-9"]);
    for broker in BROKERS {
        fs::write(drill.path(&format!("broker-{broker}/data/.kafka_cleanshutdown")), "").unwrap();
    }
    assert_eq!(details(&drill.recover(&none()), NoteCode::CorruptBatch), ["offsets 0-9"]);

    let mut deep = LogOptions::default();
    deep.internal.partition_depth = ReadDepth::EveryBatch;
    let evidence = collect(&[drill.root().into()], &[], &deep);
    let recovery = recover(&evidence, &Evidence::default(), &none()).unwrap();
    assert_eq!(details(&recovery, NoteCode::CorruptBatch), ["offsets 0-9"]);
    drill.apply(&recovery.plan);
}

#[test]
fn damaged_topic_id_is_written_again() {
    let file = "broker-5/data/clicks-1/partition.metadata";
    let original = fs::read_to_string(Drill::healthy().path(file)).unwrap();
    let mut flipped = original.clone();
    flipped.replace_range(30..31, if &original[30..31] == "b" { "c" } else { "b" });

    for damaged in sweep::one_in(4, [None, Some(""), Some(&original[..30]), Some(&flipped)]) {
        let drill = Drill::healthy();
        match damaged {
            Some(text) => drill.edit(file, |_| text.to_owned()),
            None => drill.remove(file),
        }
        let recovery = drill.recover(&none());
        assert!(!recovery.may_have_losses(), "{damaged:?}: {:?}", recovery.notes);
        drill.apply(&recovery.plan);
        assert_eq!(fs::read_to_string(drill.path(file)).unwrap(), original);
    }
}

#[test]
fn files_that_would_fail_a_disk_or_expire_messages_are_set_aside() {
    let drill = Drill::healthy();
    let files = [
        "broker-4/data/replication-offset-checkpoint",
        "broker-4/data/orders-1/00000000000000000000.timeindex",
        "broker-4/data/orders-2/leader-epoch-checkpoint",
    ];
    for file in files {
        fs::write(drill.path(file), [0; 24]).unwrap();
    }
    // Kafka trusts the indexes only after a clean shutdown.
    fs::write(drill.path("broker-4/data/.kafka_cleanshutdown"), "").unwrap();

    let recovery = drill.recover(&none());
    assert!(!recovery.may_have_losses(), "{:?}", recovery.notes);
    drill.apply(&recovery.plan);
    for file in files {
        assert_ne!(fs::read(drill.path(file)).unwrap_or_default(), [0; 24], "{file}");
    }
}

#[test]
fn messages_long_after_the_metadata_turn_retention_off() {
    const HOUR: i64 = 60 * 60 * 1000;
    for (hours, is_outdated) in [(1, false), (30 * 24, true)] {
        let drill = Drill::healthy();
        let end = drill.recover(&none()).source.unwrap().time;
        change_segment(&drill, 4, |bytes| {
            let last = batches(bytes).pop().unwrap();
            let batch = &mut bytes[last];
            batch[35..43].copy_from_slice(&(end.0 + hours * HOUR).to_be_bytes());
            writer::update_crc(batch);
        });
        let recovery = drill.recover(&none());
        assert_eq!(
            subjects(&recovery, NoteCode::RetentionOff).contains(&"topic:orders"),
            is_outdated
        );
    }
}

#[test]
fn empty_cluster_id_is_kept() {
    let drill = Drill::new("corrupt-batch-single");
    let id = drill.recover(&none()).plan.cluster_id;
    drill.edit("node-1/data/meta.properties", |text| text.replace(&id, ""));
    let recovery = drill.recover(&none());
    assert_eq!(recovery.plan.cluster_id, "");
    assert_eq!(subjects(&recovery, NoteCode::Identity), [""; 0]);
}

#[test]
fn zeroed_segment_is_not_called_harmless() {
    let temp = tempfile::tempdir().unwrap();
    fs::write(temp.path().join(writer::segment_name(Offset(0))), [0; 4096]).unwrap();
    crate::support::builder::mark_as_metadata_dir(temp.path());

    let cluster = crate::cli::only_cluster(&["audit", crate::cli::arg(temp.path())]);
    assert_eq!(crate::cli::codes(&cluster)[0], Code::ZeroTail.as_str());
    assert_eq!(cluster["severity"], "error");
    assert_eq!(cluster["plan"]["safety"], "do-not-start");
}

#[test]
fn damaged_identity_is_written_again() {
    for node in sweep::one_in(2, ["controller-2", "broker-5"]) {
        for kept_characters_of_id in [None, Some(5)] {
            let drill = Drill::healthy();
            let file = format!("{node}/data/meta.properties");
            let original = fs::read_to_string(drill.path(&file)).unwrap();
            let id_start = original.find("cluster.id=").unwrap() + "cluster.id=".len();
            match kept_characters_of_id {
                Some(count) => drill.edit(&file, |text| text[..id_start + count].to_owned()),
                None => drill.remove(&file),
            }

            let recovery = drill.recover(&none());
            assert!(!recovery.may_have_losses(), "{:?}", recovery.notes);
            drill.apply(&recovery.plan);
            let written = fs::read_to_string(drill.path(&file)).unwrap();
            let kept = written.lines().filter(|line| original.lines().any(|old| old == *line));
            let keys: Vec<_> = kept.map(|line| line.split('=').next().unwrap()).collect();
            let mut expected = vec!["version", "cluster.id", "node.id"];
            // That line comes before the cut.
            if kept_characters_of_id.is_some() {
                expected.push("directory.id");
            }
            assert_eq!(keys, expected);
        }
    }
}

#[test]
fn compaction_explains_no_jump_beyond_all_other_replicas() {
    let drill = Drill::healthy();
    drill.append("", &[config(2, "orders", "cleanup.policy", Some("compact"))]);
    change_segment(&drill, 4, |bytes| {
        bytes.truncate(1986);
        bytes[1661] = 1;
    });
    assert!(!isr(&drill.recover(&none())).contains(&4));
}

#[test]
fn compaction_explains_no_gap_after_a_segment_that_was_never_closed() {
    let drill = Drill::healthy();
    drill.append("", &[config(2, "orders", "cleanup.policy", Some("compact"))]);
    super::losses::mark_cleaned(&drill, "orders", 1);
    super::losses::remove_batch(&drill, "broker-4/data/orders-1", 2);
    let time_index = segment(&drill, 4).with_extension("timeindex");

    fs::write(&time_index, []).unwrap();
    assert!(isr(&drill.recover(&none())).contains(&4));
    fs::write(&time_index, [0; 24]).unwrap();
    assert!(!isr(&drill.recover(&none())).contains(&4));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn replicas_that_will_catch_up_after_a_repair_are_no_error() {
    let drill = Drill::healthy();
    drill.append("", &[config(2, "orders", "min.insync.replicas", Some("2"))]);
    drill.remove("broker-4/data/orders-1");
    drill.remove("broker-5/data/orders-1");
    drill.apply(&drill.recover(&none()).plan);
    let diagnosis = crate::assessed::assess_path(drill.root()).diagnosis;
    assert!(diagnosis.worst_severity() < Some(Severity::Error), "{:?}", diagnosis.causes);
}

#[test]
fn replicas_whose_epochs_cannot_be_compared_are_named() {
    let drill = Drill::new("metadata-lost");
    let list = "node-1/data/orders-1/leader-epoch-checkpoint";
    drill.edit(list, |_| "0\n1\n0 0\n".into());
    let recovery = drill.recover(&with_release("4.4"));
    assert_eq!(subjects(&recovery, NoteCode::SameMessages), ["partition:orders-1"]);

    // Without a list the batches count, and this log is so short that all are read.
    drill.remove(list);
    assert_eq!(subjects(&drill.recover(&with_release("4.4")), NoteCode::SameMessages), [""; 0]);
}

#[test]
fn epoch_list_that_its_batches_contradict_is_no_sign_of_a_loss() {
    let drill = Drill::healthy();
    let list = "broker-4/data/orders-1/leader-epoch-checkpoint";
    let original = fs::read_to_string(drill.path(list)).unwrap();
    drill.edit(list, |_| "0\n1\n99 0\n".into());
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::LaterChanges), [""; 0]);
    assert_eq!(subjects(&recovery, NoteCode::DivergedMessages), [""; 0]);

    // A leader lists its epoch before it has written anything.
    let entries: Vec<&str> = original.lines().skip(2).chain(["99 100"]).collect();
    drill.edit(list, |_| format!("0\n{}\n{}\n", entries.len(), entries.join("\n")));
    assert_eq!(subjects(&drill.recover(&none()), NoteCode::LaterChanges), ["cluster"]);
}
