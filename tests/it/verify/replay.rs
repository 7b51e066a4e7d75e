//! Snapshots held against the log that they stand for.

use super::inputs::{Folder, TIME, level, topic};
use super::{report, told};
use crate::support::{has_facts, project, samples, walk};
use kraftlens::ids::{Epoch, Uuid};
use kraftlens::log::Options;
use kraftlens::log::writer::CheckpointWriter;
use kraftlens::problem::{Code, Problem, Problems, Severity};
use kraftlens::record::record;
use kraftlens::verify::{Proof, Verdict, prove};
use std::fs;
use std::path::Path;

fn proved(path: &Path) -> (Vec<Proof>, Problems) {
    let mut problems = Problems::default();
    let proofs = prove(path, &Options::default(), usize::MAX, &mut problems)
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    (proofs, problems)
}

fn differing(problems: &Problems) -> impl Iterator<Item = &Problem> {
    let all = problems.kept().iter();
    all.filter(|problem| problem.code == Code::SnapshotDiffers)
}

/// Snapshots of 3.3.2, 3.9.2, 4.3.1 and 4.4.0 beside the log that their nodes wrote them from.
#[test]
fn checkpoints_of_real_nodes_are_what_their_logs_give() {
    for (node, unproven) in [
        ("kafka-3.3.2-static/broker-1/d1", 0),
        ("kafka-3.3.2-static/controller-3001", 0),
        ("kafka-3.9.2-static/before-upgrade-controller-3001", 0),
        ("kafka-3.9.2-static/broker-1/d1", 0),
        ("kafka-3.9.2-static/controller-3001", 0),
        ("kafka-3.9.2-static/controller-3002", 0),
        // The log before the first of its three is gone.
        ("kafka-4.3.1-dynamic/controller-3001", 1),
        ("kafka-4.4.0-dynamic/broker-1", 0),
        ("kafka-4.4.0-dynamic/controller-3001", 0),
        ("kafka-4.4.0-dynamic/controller-3002", 0),
        ("kafka-4.4.0-dynamic/controller-3003", 0),
    ] {
        let (proofs, problems) = proved(&samples().join(node));
        let is = |want: fn(&Verdict) -> bool| proofs.iter().filter(|p| want(&p.verdict)).count();
        assert_eq!(is(|v| matches!(v, Verdict::Unproven(_))), unproven, "{node}");
        assert_eq!(is(|v| matches!(v, Verdict::Differs { .. })), 0, "{node}: {problems:?}");
        assert!(problems.is_empty(), "{node}: {problems:?}");
        // Every snapshot of the directory but those that `format` wrote.
        let files = walk(&samples().join(node)).into_iter().filter(|file| {
            let name = file.file_name().unwrap().to_str().unwrap();
            name.ends_with(".checkpoint") && name > "00000000000000000001" && name < "b"
        });
        let files = files.count();
        assert!(files > unproven, "{node}");
        assert_eq!(is(|v| matches!(v, Verdict::Equal { .. })) + unproven, files, "{node}");
    }
}

#[test]
fn controllers_that_a_checkpoint_lost_are_named() {
    let case = project().join("tests/cases/BR-29-checkpoint-lost-controllers");
    for (folder, severity, unexplained, explained) in [
        ("level-16", Severity::Error, 3, 0),
        // A snapshot of that level cannot hold them.
        ("level-14", Severity::Info, 0, 3),
    ] {
        let path = case.join(folder);
        let (proofs, problems) = proved(&path);
        let [proof] = &proofs[..] else {
            panic!("{proofs:?}");
        };
        let Verdict::Differs { from, unexplained: no_cause, explained: cause } = proof.verdict else {
            panic!("{proof:?}");
        };
        assert_eq!((proof.end.0, proof.epoch.0, from.0), (80, 1, 0));
        assert_eq!((no_cause, cause), (unexplained, explained), "{folder}");
        for (controller, found) in (1..=3).zip(differing(&problems)) {
            let object = format!("/image/cluster/controllers/{controller} is in the log");
            assert!(found.summary.starts_with(&object), "{}", found.summary);
            assert_eq!(found.severity, severity);
            let (place, _) = found.other.as_ref().unwrap();
            assert_eq!(place.offset.unwrap().0, 4 + controller);
        }
        assert_eq!(problems.kept().len(), 3);
        // Nothing says that the log is damaged.
        assert!(report(&path).is_sound());
    }
}

fn feature(name: &str, level: i16) -> Vec<u8> {
    let record = record("FeatureLevelRecord", 0);
    let record = record.set("Name", name).set("FeatureLevel", level);
    record.to_bytes().unwrap()
}

fn config(key: &str, value: &str) -> Vec<u8> {
    record("ConfigRecord", 0)
        .set("ResourceType", 2i8)
        .set("ResourceName", "orders")
        .set("Name", key)
        .set("Value", value)
        .to_bytes()
        .unwrap()
}

fn partition(isr: Vec<i32>, elr: Option<Vec<i32>>) -> Vec<u8> {
    let record = record("PartitionRecord", 2)
        .set("PartitionId", 0)
        .set("TopicId", Uuid([7; 16]))
        .set("Replicas", vec![1, 2])
        .set("Isr", isr)
        .set("Leader", 1)
        .set("Directories", vec![Uuid([8; 16]), Uuid([9; 16])]);
    let record = match elr {
        Some(elr) => record.set("EligibleLeaderReplicas", elr),
        None => record,
    };
    record.to_bytes().unwrap()
}

/// A log of these values after its level, and a snapshot of those.
fn folder(log: &[Vec<u8>], checkpoint: &[Vec<u8>]) -> Folder {
    let mut folder = Folder::new();
    folder.data(1, &[level()]);
    folder.data(1, log);
    let end = 2 + log.len();
    folder.data(1, &[topic("late", 99)]);
    let mut writer = CheckpointWriter::new(Epoch(1), TIME, TIME, &[]);
    writer.push(&level());
    for value in checkpoint {
        writer.push(value);
    }
    folder.beside(&format!("{end:020}-0000000001.checkpoint"), writer.finish());
    let all = folder.report();
    assert!(all.is_sound(), "{}", told(&all));
    folder
}

/// What differs, and whether that has a cause: `PartitionRegistration.toRecord` leaves ELR out while the
/// feature is off, and Kafka since 4.2 keeps no config keys that it does not know.
#[test]
fn what_kafkas_writer_drops_is_told_from_what_is_wrong() {
    let orders = || topic("orders", 7);
    let with_elr = || partition(vec![1], Some(vec![2]));
    let without = || partition(vec![1], None);
    let elr_on = || feature("eligible.leader.replicas.version", 1);
    let object = "/image/topics/byName/orders/0";
    for (log, checkpoint, expected) in [
        (vec![orders(), with_elr()], vec![orders(), with_elr()], None),
        (vec![orders(), with_elr()], vec![orders(), without()], Some((Severity::Info, object, "elr 2", "elr none"))),
        (
            vec![elr_on(), orders(), with_elr()],
            vec![elr_on(), orders(), without()],
            Some((Severity::Error, object, "elr 2", "elr none")),
        ),
        // The other way round nothing explains it.
        (
            vec![orders(), without()],
            vec![orders(), partition(vec![1, 2], None)],
            Some((Severity::Error, object, "isr 1", "isr 1, 2")),
        ),
        (
            vec![orders(), config("message.format.version", "3.0-IV1")],
            vec![orders()],
            Some((Severity::Info, "message.format.version", "", "")),
        ),
        (
            vec![orders(), config("retention.ms", "1000")],
            vec![orders()],
            Some((Severity::Error, "retention.ms", "", "")),
        ),
        (
            vec![orders(), config("retention.ms", "1000")],
            vec![orders(), config("retention.ms", "2000")],
            Some((Severity::Error, "retention.ms", "1000", "2000")),
        ),
    ] {
        let folder = folder(&log, &checkpoint);
        let (proofs, problems) = proved(&folder.path());
        let words = format!("{problems:?}");
        let Some((severity, object, before, after)) = expected else {
            let from = kraftlens::ids::Offset(0);
            assert_eq!(proofs[0].verdict, Verdict::Equal { from }, "{words}");
            continue;
        };
        let [found] = &differing(&problems).collect::<Vec<_>>()[..] else {
            panic!("{words}");
        };
        assert_eq!(found.severity, severity, "{words}");
        assert!(found.summary.contains(object), "{words}");
        let says = |text: &Option<String>, part: &str| {
            assert!(text.as_deref().unwrap_or_default().contains(part), "{words}");
        };
        says(&found.expected, before);
        says(&found.found, after);
    }
}

/// What cannot be proved is said, with the reason, and is no fault.
#[test]
fn what_cannot_be_proved_is_no_fault() {
    let log = [topic("orders", 7)];
    let whole = folder(&log, &log);
    let name = format!("{:020}-0000000001.checkpoint", 3);
    let file = whole.path().join(&name);
    let why = |path: &Path| {
        let (proofs, problems) = proved(path);
        assert!(problems.is_empty(), "{problems:?}");
        let [Proof { verdict: Verdict::Unproven(why), .. }] = &proofs[..] else {
            panic!("{proofs:?}");
        };
        why.clone()
    };
    assert!(why(&file).contains("without its directory"));
    fs::rename(&file, whole.path().join(name.replace('3', "9"))).unwrap();
    assert!(has_facts(&why(&whole.path()), &["ends", "3"]));
    // A damaged log may lack what the snapshot has.
    let damaged = folder(&log, &log);
    let segment = damaged.path().join("00000000000000000000.log");
    let mut bytes = fs::read(&segment).unwrap();
    let at = damaged.segment.len() - 150;
    bytes[at] ^= 1;
    fs::write(&segment, bytes).unwrap();
    let (_, problems) = proved(&damaged.path());
    let found = differing(&problems).next().unwrap();
    let (_, why) = found.because.as_ref().unwrap();
    assert!(why.contains("the log is damaged"), "{why}");
}
