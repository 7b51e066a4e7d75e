//! Snapshots, those that the state rests on and the others: by themselves, by their names, by the log.

use super::inputs::{Folder, TIME, codes, leader_change, level, remarks, topic};
use super::{report, told};
use kraftlens::ids::{Epoch, Offset, Timestamp};
use kraftlens::log::writer::{BatchWriter, CheckpointWriter, control_key, segment_name};
use kraftlens::problem::{Code, Severity, StartupEffect};

/// The name of a snapshot.
fn name(end: i64, epoch: i32) -> String {
    format!("{end:020}-{epoch:010}.checkpoint")
}

/// A snapshot of the first two topics.
fn written(epoch: i32, time: Timestamp, values: &[Vec<u8>]) -> Vec<u8> {
    let mut writer = CheckpointWriter::new(Epoch(epoch), time, TIME, &[]);
    for value in values {
        writer.push(value);
    }
    writer.finish()
}

fn state() -> Vec<Vec<u8>> {
    vec![level(), topic("orders", 7), topic("audit", 8)]
}

/// A log of offsets 0 to 5 in one epoch, with batches from 0, 1, 2 and 4.
fn log() -> Folder {
    let mut folder = Folder::new();
    folder.data(1, &[level()]);
    folder.data(1, &[topic("orders", 7), topic("audit", 8)]);
    folder.data(1, &[topic("late", 9), topic("later", 10)]);
    folder
}

/// The batches of a snapshot.
fn batches(bytes: &[u8]) -> Vec<Vec<u8>> {
    let (mut all, mut at) = (Vec::new(), 0);
    while at < bytes.len() {
        let size = i32::from_be_bytes(bytes[at + 8..at + 12].try_into().unwrap());
        let end = at + 12 + usize::try_from(size).unwrap();
        all.push(bytes[at..end].to_vec());
        at = end;
    }
    all
}

const ERROR: Severity = Severity::Error;
const WARNING: Severity = Severity::Warning;

#[test]
fn a_checkpoint_is_held_against_its_name_and_the_log() {
    let (right, late) = (TIME, Timestamp(TIME.0 + 60_001));
    for (file, bytes, expected) in [
        (name(4, 1), written(1, right, &state()), &[][..]),
        // It may be older than the log, and its time is then not to be had.
        (name(2, 1), written(1, right, &[level()]), &[]),
        (name(4, 1), written(2, right, &state()), &[(ERROR, Code::SnapshotMismatch)]),
        // Seen on a real leader of 3.5.2.
        (name(4, 1), written(1, Timestamp(TIME.0 + 41), &state()), &[]),
        (name(4, 1), written(1, late, &state()), &[(WARNING, Code::SnapshotMismatch)]),
        // The log has epoch 1 at offset 3.
        (name(4, 0), written(0, right, &state()), &[(ERROR, Code::SnapshotMismatch)]),
        (name(4, 1), written(1, right, &[]), &[(ERROR, Code::HollowSnapshot), (WARNING, Code::NoMetadataVersion)]),
    ] {
        let folder = log();
        folder.beside(&file, bytes);
        let report = folder.report();
        codes(&report, expected);
        if expected.is_empty() {
            assert!(report.problems.is_empty(), "{file}: {}", told(&report));
        }
    }
    // Inside the batch of offsets 4 and 5.
    let folder = log();
    let mut values = state();
    values.push(topic("late", 9));
    folder.beside(&name(5, 1), written(1, right, &values));
    let report = folder.report();
    codes(&report, &[]);
    assert_eq!(remarks(&report, Code::SnapshotInsideBatch), 1);
    // What format leaves holds no data before 4.4, and is no state of a log that has begun.
    let folder = log();
    folder.beside(&name(0, 0), written(0, right, &[]));
    assert!(folder.report().problems.is_empty());
}

#[test]
fn header_and_footer_stand_at_the_ends() {
    let sound = batches(&written(1, TIME, &state()));
    let [header, data, footer] = &sound[..] else {
        panic!("three batches");
    };
    let moved = |batch: &[u8], base: i64| {
        let mut batch = batch.to_vec();
        batch[..8].copy_from_slice(&base.to_be_bytes());
        batch
    };
    let joined = |parts: &[Vec<u8>]| parts.concat();
    for (bytes, expected) in [
        (joined(&[header.clone(), data.clone(), footer.clone()]), &[][..]),
        (
            joined(&[header.clone(), moved(header, 1), moved(data, 2), moved(footer, 5)]),
            &[(WARNING, Code::MisplacedRecord)],
        ),
        (
            joined(&[header.clone(), data.clone(), footer.clone(), moved(footer, 5)]),
            &[(WARNING, Code::MisplacedRecord)],
        ),
    ] {
        let folder = log();
        folder.beside(&name(4, 1), bytes);
        codes(&folder.report(), expected);
    }
    // A header and a footer in the log, a leader change in a snapshot.
    let mut folder = log();
    folder.segment.extend(moved(footer, 6));
    codes(&folder.report(), &[(WARNING, Code::MisplacedRecord)]);
    let change = leader_change(1);
    let mut batch = Vec::new();
    BatchWriter::new(Offset(4), Epoch(1), TIME)
        .control()
        .record(Some(&control_key(2)), Some(&change))
        .write(&mut batch);
    let folder = log();
    folder.beside(&name(4, 1), joined(&[header.clone(), data.clone(), batch, moved(footer, 5)]));
    codes(&folder.report(), &[(WARNING, Code::MisplacedRecord)]);
}

#[test]
fn a_checkpoint_holds_what_sets_something() {
    let no_op = vec![1, 20, 0, 0];
    let remove = {
        let mut value = vec![1, 9, 0]; // frame: remove topic
        value.extend([7; 16]); // topic id
        value.push(0); // no tags
        value
    };
    for (extra, misplaced) in [(topic("more", 11), false), (no_op, true), (remove, true)] {
        let folder = log();
        let mut values = state();
        values.push(extra);
        folder.beside(&name(4, 1), written(1, TIME, &values));
        let expected: &[_] = if misplaced { &[(WARNING, Code::MisplacedRecord)] } else { &[] };
        codes(&folder.report(), expected);
    }
}

/// Both ends of every snapshot are looked at whenever a directory is opened, all bytes by `verify`.
#[test]
fn checkpoints_that_the_state_does_not_rest_on_are_checked_too() {
    let older = written(1, TIME, &[level()]);
    let cut = older[..older.len() - 3].to_vec();
    let mut flipped = older.clone();
    flipped[140] ^= 1;
    let mut no_header = batches(&older);
    no_header.remove(0);
    for (bytes, opened, verified) in [
        (older.clone(), None, None),
        (cut, Some(Code::NoFooter), None),
        (vec![], Some(Code::NoFooter), None),
        (vec![0; 300], Some(Code::NoHeader), None),
        (b"words, and no batch at all, no, none".to_vec(), Some(Code::NoHeader), None),
        (no_header.concat(), Some(Code::NoHeader), None),
        (flipped, None, Some((WARNING, Code::CrcMismatch))),
    ] {
        let folder = log();
        folder.beside(&name(2, 1), &bytes);
        folder.beside(&name(4, 1), written(1, TIME, &state()));
        let report = folder.report();
        codes(&report, opened.map(|code| (ERROR, code)).or(verified).as_slice());
        let log = kraftlens::log::Log::open(&folder.path(), &Default::default()).unwrap();
        let found: Vec<_> = log.defects().kept().iter().map(|f| f.code).collect();
        assert_eq!(found, opened.as_slice(), "{} bytes", bytes.len());
        // The newer one is loaded.
        assert!(report.at_start.is_empty(), "{:?}", report.at_start);
    }
}

/// `.part` and `.deleted` are left by every node, and say nothing.
#[test]
fn unfinished_and_deleted_files_are_left_unread() {
    let folder = log();
    folder.beside(&name(4, 1), written(1, TIME, &state()));
    folder.beside(&format!("{}.deleted", name(2, 1)), b"");
    folder.beside("00000000000000000005-0000000001-123.checkpoint.part", b"x");
    folder.beside("00000000000000000000.log.deleted", b"x");
    let report = folder.report();
    assert!(report.problems.is_empty(), "{}", told(&report));
}

/// What Kafka 4.4.0 made of the newest snapshot when it was damaged in these ways: KafkaRaftLog opened
/// the directory each time, and RecordsSnapshotReader loaded it, or threw.
#[test]
fn what_kafka_makes_of_the_newest_checkpoint() {
    let sound = written(1, TIME, &state());
    let parts = batches(&sound);
    let mut flipped = sound.clone();
    flipped[140] ^= 1;
    let zeros = [sound.clone(), vec![0; 100]].concat();
    for (bytes, effect, detail) in [
        (flipped, StartupEffect::FailsLoading, None),
        (sound[..sound.len() / 2].to_vec(), StartupEffect::FailsLoading, Some("4.x")),
        // Without a batch there is no lastContainedLogTimestamp, and whoever loads it asks for that.
        (sound[..40].to_vec(), StartupEffect::FailsLoading, None),
        (vec![], StartupEffect::FailsLoading, None),
        (zeros, StartupEffect::FailsLoading, None),
        (vec![0; sound.len()], StartupEffect::FailsLoading, None),
        (parts[..2].concat(), StartupEffect::LoadsPartialSnapshot, None),
        (parts[1..].concat(), StartupEffect::FailsLoading, None),
        ([parts[0].clone(), parts[2].clone()].concat(), StartupEffect::LoadsPartialSnapshot, Some("empty")),
    ] {
        let folder = log();
        folder.beside(&name(4, 1), &bytes);
        let report = folder.report();
        assert!(!report.is_sound());
        assert!(report.is_damaged(), "{}", told(&report));
        let steps: Vec<_> = report.at_start.iter().map(|s| (s.effect, &*s.description)).collect();
        // A controller stops later at an empty state that the log adds to.
        let (found, said) = match steps[..] {
            [only] => only,
            [first, (StartupEffect::FailsAtRecord, _)] if detail == Some("empty") => first,
            _ => panic!("{steps:?}"),
        };
        assert_eq!(found, effect, "{said}");
        assert_eq!(["empty", "4.x"].into_iter().find(|detail| said.contains(detail)), detail, "{said}");
    }
}

/// "Unknown metadata version for FeaturesImage": what is left is loaded without a word, and then it shows.
#[test]
fn a_checkpoint_that_lost_the_level_stops_a_controller() {
    let [header, data, ..] = &batches(&written(1, TIME, &state()))[..] else {
        panic!("a header and data");
    };
    let mut segment = Vec::new();
    BatchWriter::new(Offset(4), Epoch(1), TIME).record(None, Some(&topic("late", 9))).write(&mut segment);
    let folder = log();
    folder.beside(&name(4, 1), [&header[..], &data[..30]].concat());
    folder.beside(&segment_name(Offset(4)), segment);
    let report = report(&folder.path());
    let effects = report.effects();
    let expected = [StartupEffect::LoadsPartialSnapshot, StartupEffect::FailsAtRecord];
    assert_eq!(effects, expected, "{}", told(&report));
}

/// "Can't create a new in-memory snapshot at epoch 7 because there is already a snapshot with epoch 50": the
/// controller became active, and stood down at once.
#[test]
fn a_checkpoint_beyond_a_later_log_is_of_another_history() {
    let mut folder = log();
    folder.data(2, &[topic("last", 11)]);
    folder.beside(&name(50, 1), written(1, TIME, &state()));
    let report = folder.report();
    let found =
        report.problems.kept().iter().any(|f| f.code == Code::SnapshotMismatch && f.summary.contains("diverged"));
    assert!(found, "{}", told(&report));
}

/// A snapshot that is ahead of what a cut leaves of the log makes Kafka drop all of the log.
#[test]
fn a_cut_behind_a_checkpoint_costs_the_whole_log() {
    let mut folder = log();
    let flipped = folder.segment.len() - 5;
    folder.segment[flipped] ^= 1;
    folder.data(1, &[topic("last", 11)]);
    folder.beside(&name(4, 1), written(1, TIME, &state()));
    let report = folder.report();
    codes(&report, &[(ERROR, Code::CrcMismatch)]);
    // Offsets 4 and 5 are in the bad batch, 6 is behind it; the snapshot ends at 4, where the cut is.
    let [cut] = &report.at_start[..] else {
        panic!("{:?}", report.at_start);
    };
    assert_eq!(cut.effect, StartupEffect::Truncates);
    let lost = cut.lost.as_ref().unwrap();
    assert_eq!(lost.offsets, Some((Offset(4), Offset(6))));

    // One batch earlier, the snapshot is ahead of what is left.
    let mut folder = log();
    let flipped = folder.segment.len() - 200;
    folder.segment[flipped] ^= 1;
    folder.beside(&name(4, 1), written(1, TIME, &state()));
    let report = folder.report();
    let effects = report.effects();
    assert_eq!(effects, [StartupEffect::Truncates, StartupEffect::DropsLog], "{:?}", report.at_start);
    let lost = report.at_start[1].lost.as_ref().unwrap();
    assert_eq!(lost.offsets, Some((Offset(4), Offset(5))));
}

/// Kafka reads only the records of this file, and needs a metadata.version among them.
#[test]
fn bootstrap_in_the_log_dir_is_checked() {
    let bootstrap = |epoch: i32, time: i64| written(epoch, Timestamp(time), &[level()]);
    let mut damaged = bootstrap(0, 0);
    let at = damaged.len() - 90;
    damaged[at] ^= 1;
    let mut headless = Vec::new();
    BatchWriter::new(Offset(0), Epoch(0), TIME).record(None, Some(&level())).write(&mut headless);
    for (bytes, expected) in [
        (bootstrap(0, 0), &[][..]),
        (bootstrap(3, 0), &[]),
        (headless, &[]),
        // The bit is in the name of the feature.
        (damaged, &[(ERROR, Code::BadSideFile)]),
    ] {
        let folder = log();
        folder.report();
        let above = folder.path().parent().unwrap().to_owned();
        std::fs::write(above.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=a\n").unwrap();
        std::fs::write(above.join("bootstrap.checkpoint"), bytes).unwrap();
        codes(&report(&folder.path()), expected);
    }
}
