//! Damage inside a flushed segment, which Kafka trusts. On `long-segment`, a consumer of Kafka 4.4.0
//! got 271 of 1,021 messages from a leader with a flipped bit at byte 30,000.

use super::damaged_files::details;
use super::*;
use crate::cli::{arg, items, kraftlens, run_json};
use kraftlens::internal::log::ReadDepth;
use kraftlens::internal::recover::{ReplicaRole, SimplerRepair};
use kraftlens::{Epoch, Timestamp};

const SEGMENT_BYTES: u64 = 116_094;

fn flip_bit(drill: &Drill, broker: i32, position: usize) {
    let path = drill.orders_file(broker, "log");
    let mut bytes = fs::read(&path).unwrap();
    bytes[position] ^= 1;
    fs::write(path, bytes).unwrap();
}

fn without_controller() -> Drill {
    let drill = Drill::long_segment();
    drill.remove("controller-1/data/__cluster_metadata-0");
    drill.remove("controller-1/data/meta.properties");
    drill
}

fn isr(recovery: &Recovery) -> Vec<i32> {
    assignment(&repaired(recovery), "orders", 0).1
}

fn unread(recovery: &Recovery) -> Vec<(i32, ReplicaRole)> {
    recovery.unread_replicas.iter().map(|replica| (replica.broker, replica.role)).collect()
}

fn with_room_for(replica_count: u64) -> RecoverOptions {
    RecoverOptions { read_limit_bytes: Some(replica_count * SEGMENT_BYTES), ..none() }
}

#[test]
fn damaged_replica_stays_out_of_the_isr_as_with_deep() {
    for (damaged, intact) in [(4, [5, 6]), (6, [4, 5])] {
        let drill = without_controller();
        flip_bit(&drill, damaged, 30_000);
        let recovery = drill.recover(&none());
        assert_eq!(isr(&recovery), intact);
        assert!(!recovery.may_have_losses() && recovery.unread_replicas.is_empty());

        let mut deep = LogOptions::default();
        deep.internal.partition_depth = ReadDepth::EveryBatch;
        let evidence = collect(&[drill.root().into()], &[], &deep);
        let expected = recover(&evidence, &Evidence::default(), &none()).unwrap();
        assert_eq!(recovery.plan.id(), expected.plan.id());
        drill.apply(&recovery.plan);
    }
}

#[test]
fn replicas_with_different_damage_are_joined_and_common_damage_is_a_loss() {
    let drill = without_controller();
    flip_bit(&drill, 4, 30_000);
    flip_bit(&drill, 5, 50_000);
    flip_bit(&drill, 6, 70_000);
    let recovery = drill.recover(&none());
    assert_eq!(details(&recovery, NoteCode::JoinedLog).len(), 1);
    assert!(!recovery.may_have_losses());

    flip_bit(&drill, 5, 30_000);
    flip_bit(&drill, 6, 30_000);
    let lost = details(&drill.recover(&none()), NoteCode::CorruptBatch).concat();
    // Before these are the 271 messages, an aborted one and two transaction markers.
    assert_eq!(lost, "offsets 274-283");
}

#[test]
fn limit_is_spent_on_the_leader_and_then_on_the_next_choice() {
    use ReplicaRole::{Follower, Leader};
    let drill = without_controller();
    assert_eq!(unread(&drill.recover(&with_room_for(1))), [(5, Follower), (6, Follower)]);

    flip_bit(&drill, 4, 30_000);
    assert_eq!(unread(&drill.recover(&with_room_for(1))), [(5, Leader), (6, Follower)]);
    let recovery = drill.recover(&with_room_for(2));
    assert_eq!(unread(&recovery), [(6, Follower)]);
    assert_eq!(recovery.read_bytes, 2 * SEGMENT_BYTES);
    assert!(!recovery.may_have_losses());
}

#[test]
fn only_a_plan_that_has_read_everything_finds_no_loss() {
    let drill = without_controller();
    let intact = kraftlens(["recover", arg(drill.root())]);
    assert_eq!(intact.status, 0);
    assert!(intact.out.contains("No loss was found") && !intact.out.contains("Not checked"));

    let bundles = drill.bundles();
    let bundled = kraftlens(["recover", arg(bundles.path())]);
    assert_eq!(bundled.status, 0);
    assert!(!bundled.out.contains("No loss"), "{}", bundled.out);
    let first_lines = bundled.out.split("\n\n").next().unwrap();
    assert!(first_lines.contains("Not checked") && first_lines.contains("--deep"), "{first_lines}");

    let answer = run_json(&["recover", arg(bundles.path())]);
    assert_eq!(items(&answer["notSeen"]).len(), 2);
    let replicas = items(&answer["unreadReplicas"]);
    assert_eq!(replicas.len(), 3);
    assert!(replicas.iter().all(|it| it["bytes"] == SEGMENT_BYTES && it["isBundled"] == true));
}

#[test]
fn plain_start_is_not_offered_on_a_damaged_leader() {
    let drill = Drill::long_segment();
    assert_eq!(drill.recover(&none()).simpler_repair(), Some(SimplerRepair::PlainStart));
    assert!(!kraftlens(["recover", arg(drill.root())]).out.contains("--deep"));

    flip_bit(&drill, 4, 30_000);
    assert_eq!(drill.recover(&none()).simpler_repair(), Some(SimplerRepair::ByHand));
    assert!(kraftlens(["recover", arg(drill.root())]).out.contains("--deep"));
}

#[test]
fn plan_has_a_missing_transaction_index_rebuilt() {
    let drill = without_controller();
    fs::remove_file(drill.orders_file(5, "txnindex")).unwrap();
    drill.apply(&drill.recover(&none()).plan);
    let has_index = [4, 5, 6].map(|broker| drill.orders_file(broker, "index").exists());
    assert_eq!(has_index, [true, false, true]);
}

#[test]
fn replica_with_other_messages_than_the_majority_is_set_aside() {
    let drill = without_controller();
    drill.alter_last_message(4);
    let recovery = drill.recover(&none());
    assert_eq!(isr(&recovery), [5, 6]);
    assert_eq!(subjects(&recovery, NoteCode::DivergedMessages), ["partition:orders-0"]);
    drill.apply(&recovery.plan);
    assert!(!drill.path("broker-4/data/orders-0").exists());
}

/// Gives a replica other messages, and one more from a later leader epoch.
fn restore_longer_log(drill: &Drill, broker: i32) {
    drill.alter_last_message(broker);
    let path = drill.orders_file(broker, "log");
    let mut bytes = fs::read(&path).unwrap();
    let batch = writer::BatchWriter::new(Offset(1024), Epoch(5), Timestamp(0));
    batch.record(None, Some(b"other")).write(&mut bytes);
    fs::write(&path, bytes).unwrap();
    let epochs = "0\n3\n0 0\n4 24\n5 1024\n";
    fs::write(path.with_file_name("leader-epoch-checkpoint"), epochs).unwrap();
}

#[test]
fn later_epoch_does_not_outweigh_the_majority() {
    let drill = Drill::long_segment();
    restore_longer_log(&drill, 4);
    let recovery = drill.recover(&none());
    assert_eq!(isr(&recovery), [5, 6]);
    let diverged = details(&recovery, NoteCode::DivergedMessages).concat();
    assert!(diverged.starts_with("offsets 0-1024 in "), "{diverged}");
}

#[test]
fn other_messages_from_the_same_epoch_do_not_count_as_discarded() {
    let drill = Drill::long_segment();
    restore_longer_log(&drill, 4);
    drill.remove("broker-5/data/orders-0");
    let recovery = drill.recover(&none());
    assert_eq!(subjects(&recovery, NoteCode::DivergedMessages), ["partition:orders-0"]);
    assert!(recovery.may_have_losses());
}
