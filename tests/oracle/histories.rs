//! Random valid histories: Kafka replays them without a fault, and kraftlens shows the same tree.

use crate::harness;
use crate::support::random_history::{History, LEVELS};
use crate::support::walk;
use kraftlens::internal::base::ids::{Epoch, Offset};
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// About twenty histories start at each level.
const HISTORIES: u64 = 540;

/// The maximum number of differing lines reported for each side.
const MAX_LISTED: usize = 4;

#[test]
fn kafka_and_kraftlens_agree_on_every_history() {
    let first = std::env::var("KRAFTLENS_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    let seeds = first..first + HISTORIES;
    let dir = tempfile::tempdir().unwrap();
    let seed_dir = |seed: u64| dir.path().join(seed.to_string());
    let histories: Vec<_> = seeds.clone().map(|seed| (seed, History::new(seed))).collect();
    for (seed, history) in &histories {
        history.write(&seed_dir(*seed));
    }
    let levels: BTreeSet<i16> = histories.iter().map(|(_, history)| history.level).collect();
    assert!(levels.into_iter().eq(LEVELS), "a level was never tried");
    add_snapshots(&histories, &seed_dir);

    let kafka = dir.path().join("kafka");
    let mut arguments = vec![OsString::from("trees"), kafka.clone().into()];
    arguments.extend(seeds.clone().map(|seed| seed_dir(seed).into_os_string()));
    harness::run(arguments);
    let mut failed = Vec::new();
    for (number, seed) in seeds.enumerate() {
        let faults = fs::read_to_string(kafka.join(format!("{number}.faults"))).unwrap();
        if let Some(fault) = faults.lines().next() {
            failed.push(format!("seed {seed}: Kafka refuses the history: {fault}"));
            continue;
        }
        let expected = fs::read_to_string(kafka.join(format!("{number}.jsonl"))).unwrap();
        failed.extend(differences(seed, &expected, &tree(&seed_dir(seed))));
    }
    if let Ok(keep) = std::env::var("KRAFTLENS_KEEP") {
        // Keeps the files for inspection after the test.
        fs::rename(dir.keep(), keep).unwrap();
    }
    assert!(failed.is_empty(), "{} histories:\n{}", failed.len(), failed.join("\n"));
}

/// Has Kafka write one or two snapshots into half of the directories. In some, also deletes the
/// segments that a cluster would have cleaned up, or adds the files that a crash would have left.
fn add_snapshots(histories: &[(u64, History)], seed_dir: &dyn Fn(u64) -> PathBuf) {
    let with: Vec<_> = histories
        .iter()
        .filter(|(seed, history)| seed % 2 == 1 && history.ends.len() > 4)
        .map(|(seed, history)| {
            (seed, history, history.ends[history.ends.len() / (2 + *seed as usize % 3)])
        })
        .collect();
    let mut arguments = vec![OsString::from("snapshot")];
    for (seed, history, end) in &with {
        let mut ends = vec![end];
        if *seed % 5 == 0 {
            ends.insert(0, &history.ends[1]);
        }
        for end in ends {
            let dir = seed_dir(**seed).into_os_string();
            arguments.extend([dir.clone(), end.to_string().into(), dir]);
        }
    }
    let written = harness::run(arguments);
    assert!(written.lines().count() >= with.len());
    for (seed, history, end) in with {
        let dir = seed_dir(*seed);
        if seed % 3 == 0 {
            // Deletes all segments that the snapshot covers.
            for pair in history.segments.windows(2) {
                if pair[1].0 <= end {
                    fs::remove_file(dir.join(segment_name(Offset(pair[0].0)))).unwrap();
                }
            }
        }
        if seed % 7 == 0 {
            let name = snapshot_name(Offset(end + 1_000_000), Epoch(i32::MAX));
            let snapshot = files_ending(&dir, ".checkpoint").pop().unwrap();
            let bytes = fs::read(&snapshot).unwrap();
            // A snapshot without its 75-byte footer batch is incomplete. The other two names are
            // not snapshots.
            fs::write(dir.join(&name), &bytes[..bytes.len() - 75]).unwrap();
            fs::write(dir.join(format!("{name}.deleted")), &bytes).unwrap();
            fs::write(dir.join(name.replace(".checkpoint", "-123.checkpoint.part")), &bytes)
                .unwrap();
        }
    }
}

fn files_ending(dir: &Path, suffix: &str) -> Vec<PathBuf> {
    let mut files = walk(dir);
    files.retain(|path| path.to_str().unwrap().ends_with(suffix));
    files
}

/// Runs kraftlens and returns its stdout.
fn kraftlens(arguments: &[&OsStr], status: i32) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_kraftlens")).args(arguments).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(status), "{arguments:?}: {stderr}");
    String::from_utf8(output.stdout).unwrap()
}

/// The tree of a directory in Kafka's form, with one JSON line per node.
fn tree(path: &Path) -> String {
    let options = ["--format", "kafka-jsonl", "--reveal"].map(OsStr::new);
    let arguments = [&[OsStr::new("tree"), path.as_os_str()], &options[..]].concat();

    // The snapshot without a footer is ahead of the log, so the state lacks its records.
    let has_damaged_snapshot = !files_ending(path, "-2147483647.checkpoint").is_empty();
    kraftlens(&arguments, i32::from(has_damaged_snapshot))
}

/// A file as kafka-dump-log prints it.
fn dump(path: &Path) -> String {
    let options = ["--format", "dump-log", "--reveal"].map(OsStr::new);
    kraftlens(&[&[OsStr::new("records"), path.as_os_str()], &options[..]].concat(), 0)
}

#[test]
fn history_dumps_match_kafka() {
    let dir = tempfile::tempdir().unwrap();
    let mut files = Vec::new();
    for seed in 1000..1000 + 2 * LEVELS.count() as u64 {
        let seed_dir = dir.path().join(seed.to_string());
        History::new(seed).write(&seed_dir);
        files.extend(files_ending(&seed_dir, ".log"));
    }
    let arguments = [OsStr::new("dump")].into_iter().chain(files.iter().map(|f| f.as_os_str()));
    let expected = harness::run(arguments);
    let mut rest = expected.as_str();
    for file in &files {
        let ours = dump(file);
        let start = format!("Dumping {}\n", file.display());
        assert!(ours.starts_with(&start), "{}", file.display());
        let (expected, after) =
            rest.split_at(rest[1..].find("Dumping ").map_or(rest.len(), |position| position + 1));
        let differing =
            ours.lines().zip(expected.lines()).find(|(ours, expected)| ours != expected);
        assert_eq!(differing, None, "{}", file.display());
        assert_eq!(ours.len(), expected.len(), "{}", file.display());
        rest = after;
    }
}

/// Reports the first lines that only one side has. A duplicate line must be duplicated on both
/// sides.
fn differences(seed: u64, expected: &str, ours: &str) -> Option<String> {
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let mut expected = lines(expected);
    let mut ours = lines(ours);
    expected.sort();
    ours.sort();
    if expected == ours {
        return None;
    }
    let mut report = format!("seed {seed}:");
    for (name, these, those) in [("missing", &expected, &ours), ("invented", &ours, &expected)] {
        let mut those = those.iter().peekable();
        let only = these.iter().filter(|line| {
            while those.next_if(|other| other < line).is_some() {}
            those.next_if(|other| other == line).is_none()
        });
        for line in only.take(MAX_LISTED) {
            report += &format!("\n  {name}: {line}");
        }
    }
    Some(report)
}
