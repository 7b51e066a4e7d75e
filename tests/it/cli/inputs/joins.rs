//! Whether a segment and a snapshot belong together.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::{samples, walk};
use kraftlens::{Log, LogOptions};
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

const SAMPLE: &str = "kafka-4.4.0-dynamic";
const SNAPSHOT_END: i64 = 158;

fn metadata_dir(sample: &str) -> PathBuf {
    samples().join(sample).join("controller-3001/__cluster_metadata-0")
}

fn copy_snapshot(folder: &Path) {
    let prefix = format!("{SNAPSHOT_END:020}-");
    let mut paths = walk(&metadata_dir(SAMPLE)).into_iter();
    let snapshot = paths.find(|path| arg(path).contains(&prefix)).unwrap();
    fs::create_dir_all(folder).unwrap();
    fs::copy(&snapshot, folder.join(snapshot.file_name().unwrap())).unwrap();
}

fn write_segment(folder: &Path, sample: &str, offsets: Range<i64>) -> PathBuf {
    let log = Log::open(&metadata_dir(sample), &LogOptions::default()).unwrap();
    let mut bytes = Vec::new();
    for batch in log.batches() {
        if !batch.in_snapshot() && offsets.contains(&batch.header.base_offset.0) {
            bytes.extend(batch.bytes());
        }
    }

    let path = folder.join(format!("{:020}.log", offsets.start));
    fs::create_dir_all(folder).unwrap();
    fs::write(&path, bytes).unwrap();
    path
}

#[test]
fn files_that_contradict_each_other_are_judged_as_if_each_were_alone() {
    let temp = tempfile::tempdir().unwrap();
    let folders = ["prod", "staging"].map(|name| temp.path().join(name));
    write_segment(&folders[0], "kafka-3.9.2-static", 0..i64::MAX);
    copy_snapshot(&folders[1]);

    let together = run_json(&["audit", arg(temp.path())]);
    let alone = folders.map(|folder| only_cluster(&["audit", arg(&folder)]));
    let found: Vec<_> = items(&together["clusters"]).iter().map(codes).collect();
    assert_eq!(found, alone.each_ref().map(codes));
    assert_eq!(kraftlens(["list", arg(temp.path()), "topics"]).status, 2);
}

#[test]
fn join_across_folders_is_assumed_unless_the_segment_has_the_end_of_the_snapshot() {
    for (folder, start, is_assumed) in
        [("segments", SNAPSHOT_END, true), ("segments", 0, false), ("files", SNAPSHOT_END, false)]
    {
        let temp = tempfile::tempdir().unwrap();
        copy_snapshot(&temp.path().join("files"));
        let segment = write_segment(&temp.path().join(folder), SAMPLE, start..i64::MAX);

        let answer = only_cluster(&["audit", arg(temp.path())]);
        assert_eq!(items(&answer["copies"]).len(), 1);
        assert_eq!(answer["headline"].to_string().contains(arg(&segment)), is_assumed);
        for command in ["info", "audit", "verify", "history"] {
            let output = kraftlens([command, arg(temp.path())]);
            let text = output.out + &output.err;
            assert_eq!(text.matches("same cluster").count(), usize::from(is_assumed), "{text}");
        }
    }
}

#[test]
fn segment_that_is_cut_before_its_snapshot_is_asked_for_again() {
    for (end, is_asked_for) in [(SNAPSHOT_END / 2, true), (i64::MAX, false)] {
        let temp = tempfile::tempdir().unwrap();
        copy_snapshot(temp.path());
        let segment = write_segment(temp.path(), SAMPLE, 0..end);
        let bytes = fs::read(&segment).unwrap();
        fs::write(&segment, &bytes[..bytes.len() - 1]).unwrap();

        let answer = only_cluster(&["verify", arg(temp.path())]);
        assert_eq!(codes(&answer), ["cut-batch"]);
        let problem = problems(&answer)[0];
        assert_eq!(problem["fixes"].to_string().contains("copy it again"), is_asked_for);
        assert_eq!(problem["summary"].to_string().contains("running node"), !is_asked_for);
    }
}
