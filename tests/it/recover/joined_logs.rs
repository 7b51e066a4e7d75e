//! No replica is complete, and the new leader gets what it lacks from the others.

use super::damaged_files::{batches, change_segment, details, isr, segment};
use super::*;
use crate::cli::{arg, items, kraftlens};
use crate::support::copy_dir;

/// Of the seven batches of `orders-1`, broker 5 lacks the fifth and the last, and broker 4 three
/// others. Also returns the original log.
pub(super) fn scattered_damage() -> (Drill, Vec<u8>) {
    let drill = Drill::healthy();
    let original = fs::read(segment(&drill, 5)).unwrap();
    let batches = batches(&original);

    drill.remove("broker-6/data/orders-1");
    change_segment(&drill, 4, |bytes| bytes[batches[1].start..batches[3].end].fill(0));
    change_segment(&drill, 5, |bytes| {
        bytes[batches[4].end - 1] ^= 1;
        bytes.truncate(batches[6].start + 70);
    });
    (drill, original)
}

fn read_log(dir: &Path) -> Vec<u8> {
    let mut segments = walk(dir);
    segments.retain(|path| path.extension().is_some_and(|extension| extension == "log"));
    segments.sort();
    segments.iter().flat_map(|path| fs::read(path).unwrap()).collect()
}

#[test]
fn joined_log_is_the_original_and_every_step_can_be_undone() {
    let (drill, original) = scattered_damage();
    let recovery = drill.recover(&none());
    assert!(!recovery.may_have_losses(), "{:?}", recovery.notes);
    assert_eq!(isr(&recovery), [5]);

    let mut messages = tempfile::NamedTempFile::new().unwrap();
    recovery.messages.write(&mut messages).unwrap();
    let dirs = [drill.path("broker-5/data")];
    let mut repair = NodeRepair::lock_and_check(&recovery.plan, 5, &dirs, None).unwrap();
    repair.messages = Some(messages.path().into());
    let before = contents(&dirs[0]);
    for step in repair.remaining_steps().unwrap() {
        repair.execute(&step).unwrap();
        repair.check_unchanged().unwrap();
    }
    assert!(read_log(&dirs[0].join("orders-1")) == original);

    drop(messages);
    for step in repair.undo_steps().unwrap() {
        repair.execute(&step).unwrap();
        repair.check_unchanged().unwrap();
    }
    assert!(contents(&dirs[0]) == before);
}

#[test]
fn only_the_messages_of_the_plan_are_installed() {
    let (drill, _) = scattered_damage();
    let recovery = drill.recover(&none());
    let dirs = [drill.path("broker-5/data")];
    let mut repair = NodeRepair::lock_and_check(&recovery.plan, 5, &dirs, None).unwrap();
    let path = drill.path("messages");
    repair.messages = Some(path.clone());
    assert_eq!(repair.remaining_steps().unwrap_err().reason, Reason::NeedsOption);

    let mut bytes = Vec::new();
    recovery.messages.write(&mut bytes).unwrap();
    fs::write(&path, &bytes).unwrap();
    let steps = repair.remaining_steps().unwrap();

    // The file changes while the question is open.
    bytes[7] ^= 1;
    fs::write(&path, &bytes).unwrap();
    assert_eq!(repair.execute(&steps[0]).unwrap_err().reason, Reason::BadPlan);
    assert_eq!(repair.remaining_steps().unwrap_err().reason, Reason::BadPlan);
}

#[test]
fn verify_checks_the_messages_beside_the_plan() {
    let (drill, _) = scattered_damage();
    let out = tempfile::tempdir().unwrap();
    let plan = out.path().join("plan");
    let messages = out.path().join("plan.messages");
    kraftlens(["recover", arg(drill.root()), "--out", arg(&plan)]);
    let verify = || kraftlens(["verify", arg(&plan)]).status;
    assert_eq!(verify(), 0);

    let mut bytes = fs::read(&messages).unwrap();
    bytes[70] ^= 1;
    fs::write(&messages, bytes).unwrap();
    assert_eq!(verify(), 2);
    fs::remove_file(messages).unwrap();
    assert_eq!(verify(), 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn bundles_and_the_replica_that_they_ask_for_give_the_same_plan() {
    let (drill, _) = scattered_damage();
    let bundles = drill.bundles();
    let evidence = collect(&[bundles.path().into()], &[], &LogOptions::default());
    let lossy = recover(&evidence, &Evidence::default(), &none()).unwrap();
    assert_eq!(
        details(&lossy, NoteCode::OnlyInOtherReplica),
        ["offsets 40-49, 60-69 in orders-1 on broker 4"]
    );
    let donor = lossy.plan.disks.iter().find(|disk| disk.node == 4).unwrap();
    assert_eq!(donor.set_aside, ["orders-1"]);

    let temp = tempfile::tempdir().unwrap();
    let copy = temp.path().join("orders-1");
    copy_dir(&drill.path("broker-4/data/orders-1"), &copy);
    let args = ["recover", arg(bundles.path()), "--replica", arg(&copy)];
    let answer = crate::cli::run_json(&args);
    assert_eq!(answer["planId"], drill.recover(&none()).plan.id());
    assert!(items(&answer["notes"]).iter().all(|note| note["section"] != "lost"));

    fs::write(copy.join(writer::segment_name(Offset(0))), []).unwrap();
    assert_eq!(kraftlens(args).status, 2);
}

#[test]
fn damaged_epochs_are_corrected_in_the_leader_and_in_what_it_gets() {
    let (drill, original) = scattered_damage();
    for (broker, batch) in [(5, 1), (4, 4)] {
        change_segment(&drill, broker, |bytes| bytes[batches(&original)[batch].start + 13] ^= 8);
    }

    let out = tempfile::tempdir().unwrap();
    let plan = out.path().join("plan");
    let disk = drill.path("broker-5/data");
    assert_eq!(kraftlens(["recover", arg(drill.root()), "--out", arg(&plan)]).status, 0);
    assert_eq!(kraftlens(["apply", arg(&plan), "--yes", "--node=5", arg(&disk)]).status, 0);
    assert!(read_log(&disk.join("orders-1")) == original);
}

#[test]
fn log_of_an_adopted_topic_is_joined_too() {
    let drill = Drill::new("metadata-lost");
    for (node, batch) in [(1, 1), (2, 3), (3, 3)] {
        super::losses::remove_batch(&drill, &format!("node-{node}/data/orders-1"), batch);
    }
    let recovery = drill.recover(&with_release("4.4"));
    assert_eq!(subjects(&recovery, NoteCode::JoinedLog), ["partition:orders-1"]);
    assert_eq!(subjects(&recovery, NoteCode::MissingSegments), [""; 0]);
}

#[test]
fn batch_inside_a_torn_message_is_not_revived() {
    let drill = Drill::healthy();
    change_segment(&drill, 4, |bytes| {
        let mut inner = bytes[batches(bytes).pop().unwrap()].to_vec();
        inner[..8].copy_from_slice(&71_i64.to_be_bytes());
        inner.extend([7; 100]);
        writer::BatchWriter::new(Offset(70), kraftlens::Epoch(0), kraftlens::Timestamp(0))
            .record(None, Some(&inner))
            .write(bytes);
        bytes.pop();
    });
    assert_eq!(isr(&drill.recover(&none())).len(), 3);
}
