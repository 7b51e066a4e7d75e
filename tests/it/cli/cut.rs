//! An input that is cut while it is mapped.

use super::{arg, segment_of};
use kraftlens::ids::Uuid;
use kraftlens::record::record;
use std::io::Read as _;
use std::path::Path;
use std::process::{Child, Stdio};

/// Many topics, so that the segment is above what is mapped and the answer above what a pipe holds.
pub(crate) fn plant(folder: &Path) {
    let topic = record("TopicRecord", 0).set("Name", "x".repeat(204)).set("TopicId", Uuid([1; 16])).to_bytes().unwrap();
    // The number goes at the start of the name and the end of the id.
    let numbered =
        |n: u32| [&topic[..5], format!("{n:04}").as_bytes(), &topic[9..221], &n.to_be_bytes(), &topic[225..]].concat();
    let values: Vec<Vec<u8>> = (0..6000).map(numbered).collect();
    segment_of(folder, &values);
}

/// Starts an answer that reads the mapped bytes while it is written, and cuts the file once the first
/// of it has come: the rest waits for room in the pipe.
fn answer_and_cut(folder: &Path, more: &[&str]) -> (Child, Vec<u8>) {
    let mut child = super::command()
        .args(["tree", arg(folder), "/image/topics", "--format", "jsonl"])
        .args(more)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut first = vec![0; 64];
    child.stdout.as_mut().unwrap().read_exact(&mut first).unwrap();
    cut(folder);
    (child, first)
}

pub(crate) fn cut(folder: &Path) {
    let file = folder.join("00000000000000000000.log");
    let file = std::fs::OpenOptions::new().write(true).open(file).unwrap();
    file.set_len(100).unwrap();
}

pub(crate) const WORDS: [&str; 2] = ["truncated", "--no-mmap"];

#[test]
fn it_is_told_what_happened() {
    let temp = tempfile::tempdir().unwrap();
    plant(temp.path());
    let (child, _) = answer_and_cut(temp.path(), &[]);
    let ended = child.wait_with_output().unwrap();
    assert_eq!(ended.status.code(), Some(2), "{:?}", ended.status);
    let told = String::from_utf8_lossy(&ended.stderr);
    assert!(told.lines().count() == 2 && WORDS.iter().all(|word| told.contains(word)), "{told}");
}

#[test]
fn what_was_read_whole_cannot_be_cut() {
    let temp = tempfile::tempdir().unwrap();
    plant(temp.path());
    let (child, first) = answer_and_cut(temp.path(), &["--no-mmap"]);
    let ended = child.wait_with_output().unwrap();
    let told = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(0), "{told}");
    let all = [first, ended.stdout].concat();
    // Each topic by name and by id, with its name and id, and the three directories above.
    assert_eq!(std::str::from_utf8(&all).unwrap().lines().count(), 2 * 3 * 6000 + 3);
}

/// `records` reads while it prints, so what is cut is met in the middle of a line of it.
#[test]
fn records_tells_it_too() {
    let temp = tempfile::tempdir().unwrap();
    plant(temp.path());
    let mut child = super::command()
        .args(["records", arg(temp.path()), "--format", "jsonl"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut first = [0; 64];
    let out = child.stdout.as_mut().unwrap();
    out.read_exact(&mut first).unwrap();
    cut(temp.path());
    let ended = child.wait_with_output().unwrap();
    let told = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(2), "{told}");
    let last: Vec<_> = told.lines().rev().take(2).collect();
    assert!(last[1].contains(WORDS[0]) && last[0].contains(WORDS[1]), "{told}");
}
