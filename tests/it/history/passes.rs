//! How often a command reads the same records, and that what a reading keeps changes no answer.

use super::one_story::Unpacked;
use super::rewind::KEPT;
use crate::cli::arg;
use crate::support::large::busy::write_week;
use crate::support::large::nodes::{batch, config_record, version_record, write_snapshot};
use crate::support::{project, walk};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::cli::{run_in_process, run_with_reading};
use kraftlens::internal::log::{PassCounts, Reading};
use kraftlens::internal::record::record;
use std::path::{Path, PathBuf};

/// Like [`KEPT`], but it has many snapshots.
const HALF: &str = "sample-snapshots/aged/kept-half";

fn args<'a>(command: &'a str, path: &'a Path) -> Vec<&'a str> {
    let mut args = Vec::from_iter(command.split(' '));
    args.insert(1, arg(path));
    args
}

/// Runs a command, and returns its output and what it added to the counts.
#[track_caller]
fn run(command: &str, path: &Path, reading: &Reading) -> (String, PassCounts) {
    let before = reading.counts();
    let (status, out, err) = run_with_reading(args(command, path), false, reading.clone());
    assert!(status < 2, "{command}: {}", String::from_utf8_lossy(&err));
    (String::from_utf8(out).unwrap(), reading.counts().since(before))
}

/// The loads of a snapshot, undos, replays from the start, and comparisons with a snapshot. A state
/// is a replay too, of the records after its snapshot.
#[track_caller]
fn assert_passes(command: &str, sample: &str, expected: [usize; 4]) {
    let (_, counts) = run(command, &project().join(sample), &Reading::default());
    let found = [counts.snapshot_loads, counts.undos, counts.replays, counts.comparisons];
    assert_eq!(found, expected, "{command} on {sample}: {counts:?}");
}

/// A directory below 32 MiB also has each of its different older snapshots checked, and compared
/// with one more replay. That is seven loads in [`HALF`].
#[test]
fn a_diagnosis_takes_each_step_once() {
    for command in ["info", "audit"] {
        assert_passes(command, KEPT, [1, 1, 2, 1]);
        assert_passes(command, HALF, [2 + 7, 1, 2 + 7, 1]);
    }
}

/// Beside the state and the audit, it replays the history, and the records that are not about
/// partitions.
#[test]
fn a_page_shares_its_state_and_the_undo_with_its_diagnosis() {
    for command in ["cat broker:4", "cat topic:orders"] {
        assert_passes(command, KEPT, [1, 1, 4, 1]);
        assert_passes(command, HALF, [2 + 7, 1, 4 + 7, 1]);
    }
}

/// A copy of its image could take 14 MB, which is kept only if the undo is sure to follow.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_large_snapshot_is_loaded_once_for_its_state_and_the_undo() {
    let dir = tempfile::tempdir().unwrap();
    write_config_log(dir.path(), 0..3);
    let mut records = vec![version_record(), config_record(2)];
    for number in 1..=150_000 {
        let topic = record("TopicRecord", 0).set("Name", format!("t{number}").as_str());
        records.push(topic.set("TopicId", Uuid(u128::to_be_bytes(number))).to_bytes().unwrap());
    }
    write_snapshot(dir.path(), 1002, &records);

    for command in ["info", "cat topic:t7"] {
        let (_, counts) = run(command, dir.path(), &Reading::default());
        assert_eq!((counts.snapshot_loads, counts.undos), (1, 1), "{command}");
    }
}

#[test]
fn a_listing_undoes_nothing() {
    assert_passes("ls /image", KEPT, [1, 0, 1, 0]);
    assert_passes("ls /image", HALF, [1, 0, 1, 0]);
}

#[test]
fn a_history_is_one_undo_and_one_replay() {
    assert_passes("history", KEPT, [1, 1, 1, 0]);
    assert_passes("history", HALF, [1, 1, 1, 0]);
}

/// The search for elections between the two states begins at the first.
#[test]
fn a_diff_replays_only_its_two_states() {
    assert_passes("diff --from 790", KEPT, [1, 1, 2, 0]);
    assert_passes("diff --from 790", HALF, [2, 1, 2, 0]);
}

/// Without snapshots, both states are read from offset 0. The election is in the batch at 267.
#[test]
fn a_diff_finds_an_election_just_after_its_first_state() {
    let files = Unpacked::new("cleaned.tar.zst", "unclean");
    let dir = PathBuf::from(files.path("whole"));
    for file in walk(&dir).iter().filter(|file| arg(file).ends_with(".checkpoint")) {
        std::fs::remove_file(file).unwrap();
    }

    for (command, has_election) in [("diff --from 266", true), ("diff --from 290", false)] {
        let (text, counts) = run(command, &dir, &Reading::default());
        assert_eq!(text.contains("unclean election at"), has_election, "{text}");
        assert_eq!(counts.resumed_replays, 1, "{command}");
    }
}

#[test]
fn a_report_undoes_and_compares_once() {
    let dir = tempfile::tempdir().unwrap();
    let command = format!("report --out {}", arg(&dir.path().join("report.html")));
    assert_passes(&command, KEPT, [1, 1, 7, 1]);
}

#[test]
fn a_further_query_takes_no_replay() {
    let path = project().join(KEPT);
    let reading = Reading::default();
    reading.keep_moments();
    run("history", &path, &reading);

    let command = "history --where severity=error";
    let (text, counts) = run(command, &path, &reading);
    assert_eq!(counts, PassCounts { opens: counts.opens, ..PassCounts::default() });
    assert_eq!(text, run(command, &path, &Reading::default()).0);

    reading.discard();
    let (_, counts) = run(command, &path, &reading);
    assert_eq!((counts.undos, counts.replays), (1, 1));
}

/// The history with the names of all partitions takes the place of the plain one, but leaves its
/// checkpoints.
#[test]
fn a_plain_query_after_one_on_topics_goes_on_from_a_checkpoint() {
    let dir = tempfile::tempdir().unwrap();
    write_config_log(dir.path(), 0..1100);
    let reading = Reading::default();
    reading.keep_moments();
    let (first, _) = run("history", dir.path(), &reading);

    let (_, counts) = run("history --count-by topics", dir.path(), &reading);
    assert_eq!((counts.replays, counts.resumed_replays), (1, 0));
    let (again, counts) = run("history", dir.path(), &reading);
    assert_eq!((counts.replays, counts.resumed_replays), (0, 1));
    assert_eq!(again, first);
}

/// The replay to the end has seen the restarts of the second day, and the crash of the last hour.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_moment_from_a_checkpoint_shows_nothing_that_came_later() {
    let dir = tempfile::tempdir().unwrap();
    write_week(dir.path(), 4, 3_600_000);
    let reading = Reading::default();
    reading.keep_moments();

    let mut resumed = 0;
    for moment in ["-1m", "-1h", "-3d", "-4d", "-143h", "-2d"] {
        for command in ["history -o json --to", "info -o json --at"] {
            let command = format!("{command} {moment}");
            let (text, counts) = run(&command, dir.path(), &reading);
            assert_eq!(text, run(&command, dir.path(), &Reading::default()).0, "{command}");
            resumed += counts.resumed_replays;
        }
    }
    assert!(resumed >= 6, "{resumed}");
}

/// A log that sets a config in each of its batches, with a snapshot of its last value.
fn write_config_log(dir: &Path, values: impl IntoIterator<Item = usize>) {
    let records = Vec::from_iter(values.into_iter().map(config_record));
    let batches = records.iter().enumerate().flat_map(|(index, it)| batch(1000 + index, it));
    std::fs::write(dir.join("00000000000000001000.log"), Vec::from_iter(batches)).unwrap();
    let last = records.last().unwrap().clone();
    write_snapshot(dir, 999 + records.len(), &[version_record(), last]);
}

#[test]
fn an_earlier_moment_is_replayed_from_a_checkpoint() {
    let dir = tempfile::tempdir().unwrap();
    write_config_log(dir.path(), 0..1100);
    let reading = Reading::default();
    reading.keep_moments();
    run("info --at 2090", dir.path(), &reading);

    // The checkpoints are near the offsets 1015 and 2040.
    for (command, resumed) in [("info --at 2050", 1), ("info --at 1005", 0)] {
        let (text, counts) = run(command, dir.path(), &reading);
        assert_eq!((counts.undos, counts.resumed_replays), (0, resumed), "{command}");
        assert_eq!(text.into_bytes(), run_in_process(args(command, dir.path()), false).1);
    }
}

/// The new files have the same names, sizes and offsets.
#[test]
fn a_changed_file_gets_nothing_that_was_kept() {
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("node");
    let replacement = root.path().join("replacement");
    for (dir, values) in [(&dir, [11, 12, 13]), (&replacement, [21, 22, 23])] {
        std::fs::create_dir(dir).unwrap();
        write_config_log(dir, values);
    }
    let reading = Reading::default();
    reading.keep_moments();
    let (old, _) = run("history -o json", &dir, &reading);

    std::fs::remove_dir_all(&dir).unwrap();
    std::fs::rename(&replacement, &dir).unwrap();
    let (new, counts) = run("history -o json", &dir, &reading);
    assert_eq!((counts.undos, counts.replays), (1, 1));
    assert_ne!(new, old);
    assert_eq!(new, run("history -o json", &dir, &Reading::default()).0);
}
