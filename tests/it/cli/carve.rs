//! `carve`: what it writes, where it writes it, and how it ends.

use super::{arg, kraftlens, segment_of};
use crate::support::samples;
use std::path::{Path, PathBuf};

/// A directory with a log in pieces in the file `dump`: zeros, random text, and a batch that is hurt.
fn dump(folder: &Path) -> (PathBuf, Vec<u8>) {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let log = std::fs::read(sample.join("00000000000000000000.log")).unwrap();
    let mut bytes = vec![0; 4096];
    let mut at = 0;
    for (n, step) in [3, 50, 1, 2000].into_iter().enumerate() {
        // Up to the end of so many batches.
        for _ in 0..step {
            let Some(size) = log.get(at + 8..at + 12) else {
                break;
            };
            let length = u32::from_be_bytes(size.try_into().unwrap()) as usize + 12;
            bytes.extend(&log[at..at + length]);
            at += length;
        }
        bytes.extend(format!("piece {n} ends here\n").repeat(n + 1).into_bytes());
    }
    assert_eq!(at, log.len());
    let path = folder.join("dump");
    std::fs::write(&path, &bytes).unwrap();
    (path, log)
}

#[test]
fn a_segment_saved_from_pieces_is_the_log_and_reads_as_it() {
    let folder = tempfile::tempdir().unwrap();
    let (dump, log) = dump(folder.path());
    let saved = folder.path().join("saved/");
    let ran = kraftlens(["carve", arg(&dump), "--out", arg(&saved)]);
    assert_eq!((ran.status, ran.err.as_str()), (0, ""), "{}", ran.out);
    let segment = saved.join("00000000000000000000.log");
    assert_eq!(std::fs::read(&segment).unwrap(), log);
    assert!(ran.out.contains("run 4, metadata log"), "{}", ran.out);
    let tree = kraftlens(["tree", arg(&segment), "--format", "kafka-jsonl"]);
    assert_eq!(tree.status, 0, "{}", tree.err);
    assert!(tree.out.lines().count() > 50);
}

#[test]
fn nothing_is_written_over_unasked_and_the_input_never() {
    let folder = tempfile::tempdir().unwrap();
    let (dump, log) = dump(folder.path());
    let before = std::fs::read(&dump).unwrap();
    let out = folder.path().join("out.log");
    std::fs::write(&out, "mine").unwrap();
    let ran = kraftlens(["carve", arg(&dump), "--out", arg(&out)]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("--force"), "{}", ran.err);
    assert_eq!(std::fs::read(&out).unwrap(), b"mine");
    let ran = kraftlens(["carve", arg(&dump), "--out", arg(&out), "--force"]);
    assert_eq!(ran.status, 0, "{}", ran.err);
    assert_eq!(std::fs::read(&out).unwrap(), log);
    let link = folder.path().join("link");
    std::fs::hard_link(&dump, &link).unwrap();
    for itself in [&dump, &link] {
        let ran = kraftlens(["carve", arg(&dump), "--out", arg(itself), "--force"]);
        assert_eq!(ran.status, 2);
        assert_eq!(std::fs::read(&dump).unwrap(), before);
    }
}

/// A part of a log reads as a sound one that ends earlier.
#[test]
fn what_does_not_fit_on_the_disk_leaves_what_was_there() {
    let folder = tempfile::tempdir().unwrap();
    let (dump, _) = dump(folder.path());
    let out = folder.path().join("out.log");
    std::fs::write(&out, "mine").unwrap();
    let script = "trap '' XFSZ; ulimit -f 4; exec \"$0\" carve \"$1\" --out \"$2\" --force";
    let program = env!("CARGO_BIN_EXE_kraftlens");
    let ran = std::process::Command::new("sh").args(["-c", script, program, arg(&dump), arg(&out)]).output().unwrap();
    assert_eq!(ran.status.code(), Some(2), "{ran:?}");
    assert_eq!(std::fs::read(&out).unwrap(), b"mine");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 2);
}

#[test]
fn the_status_tells_whether_anything_was_found_and_taken() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    std::fs::write(path("zeros"), [0; 5000]).unwrap();
    let ran = kraftlens(["carve", arg(&path("zeros"))]);
    assert_eq!(ran.status, 1);
    assert!(ran.out.contains("no batch"), "{}", ran.out);
    let ran = kraftlens(["carve", arg(&path("zeros")), "--out", arg(&path("none"))]);
    assert_eq!((ran.status, path("none").exists()), (1, false));
    // One offset with two contents.
    for (name, value) in [("a", [1u8, 20, 0, 0]), ("b", [1, 20, 0, 1])] {
        segment_of(&path(name), &[value.to_vec()]);
    }
    let read = |name| std::fs::read(path(name).join("00000000000000000000.log")).unwrap();
    std::fs::write(path("both"), [read("a"), read("b")].concat()).unwrap();
    assert_eq!(kraftlens(["carve", arg(&path("both"))]).status, 0);
    let out = path("out.log");
    let ran = kraftlens(["carve", arg(&path("both")), "--out", arg(&out)]);
    assert_eq!((ran.status, out.exists()), (1, false));
    assert!(ran.out.contains("share offsets"), "{}", ran.out);
    let ran = kraftlens(["carve", arg(&path("both")), "--out", arg(&out), "--run", "2"]);
    assert_eq!(ran.status, 0, "{}", ran.err);
    assert_eq!(std::fs::read(&out).unwrap(), read("b"));
    for wrong in [
        vec!["carve", arg(&path("both")), "--run", "2"],
        vec!["carve", arg(&path("both")), "--out", "x", "--run", "3"],
        vec!["carve", arg(&path("both")), "--at", "3"],
        vec!["carve", arg(folder.path())],
    ] {
        assert_eq!(kraftlens(&wrong).status, 2, "{wrong:?}");
    }
}

/// Topic doomed is created at 06:04:49 and deleted at 06:04:51.
#[test]
fn a_segment_can_end_at_a_time() {
    let log = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0/00000000000000000000.log";
    for (to, exists) in [("2026-11-30T06:04:50Z", true), ("06:04:53", false)] {
        let out = tempfile::tempdir().unwrap();
        assert_eq!(kraftlens(["carve", log, "--to", to, "--out", arg(out.path())]).status, 0);
        assert_eq!(kraftlens(["cat", arg(out.path()), "topic:doomed"]).status == 0, exists, "{to}");
    }
}
