//! `--follow` on a log that is being written: new records are printed, and every way of stopping
//! exits cleanly.

use super::arg;
use crate::support::builder::batch_bytes;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::segment_name;
use kraftlens::internal::record::{RecordBuilder, record};
use std::fs::OpenOptions;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// Much longer than any step takes, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Simulates a node that appends one record per batch.
struct Writer {
    dir: tempfile::TempDir,
    segment: PathBuf,
    next: i64,
    epoch: i32,
}

impl Writer {
    fn new(first: &[RecordBuilder]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        crate::support::builder::mark_as_metadata_dir(dir.path());
        let segment = dir.path().join(segment_name(Offset(0)));
        let mut writer = Self { dir, segment, next: 0, epoch: 1 };
        first.iter().for_each(|record| writer.write(record));
        writer
    }

    fn batch(&mut self, record: &RecordBuilder) -> Vec<u8> {
        let time = Timestamp(1_767_225_600_000 + self.next * 500);
        let bytes =
            batch_bytes(Offset(self.next), Epoch(self.epoch), time, std::slice::from_ref(record));
        self.next += 1;
        bytes
    }

    fn append(&self, bytes: &[u8]) {
        let file = OpenOptions::new().append(true).create(true).open(&self.segment);
        file.unwrap().write_all(bytes).unwrap();
    }

    fn write(&mut self, record: &RecordBuilder) {
        let batch = self.batch(record);
        self.append(&batch);
    }

    fn roll(&mut self) {
        self.segment = self.dir.path().join(segment_name(Offset(self.next)));
        self.append(b"");
    }
}

/// A running `--follow` command and its output lines.
struct Follower {
    child: Child,
    lines: Receiver<String>,
}

impl Follower {
    fn start(args: &[&str], dir: &Path) -> Self {
        let (command, rest) = args.split_first().unwrap();
        let mut child = super::command()
            .args([command, arg(dir)])
            .args(rest)
            .arg("--follow")
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let out: ChildStdout = child.stdout.take().unwrap();
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            for line in BufReader::new(out).lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    break;
                }
            }
        });
        Self { child, lines }
    }

    /// Reads lines until one contains `expected`, and returns that line.
    fn wait_for(&self, expected: &str) -> String {
        let mut seen = String::new();
        loop {
            match self.lines.recv_timeout(TIMEOUT) {
                Ok(line) if line.contains(expected) => return line,
                Ok(line) => seen.push_str(&(line + "\n")),
                Err(why) => panic!("no {expected:?} ({why}) in\n{seen}"),
            }
        }
    }

    /// Sends SIGINT, like Ctrl-C. Returns the remaining output and the exit status.
    fn interrupt(mut self) -> (String, Option<i32>) {
        let id = self.child.id().to_string();
        let sent = std::process::Command::new("kill").args(["-INT", &id]).status();
        assert!(sent.unwrap().success());
        let status = self.child.wait().unwrap();
        let rest: Vec<_> = self.lines.iter().collect();
        (rest.join("\n"), status.code())
    }
}

fn topic(name: &str, id: u8) -> RecordBuilder {
    record("TopicRecord", 0).set("Name", name).set("TopicId", Uuid([id; 16]))
}

fn config(topic: &str, value: &str) -> RecordBuilder {
    record("ConfigRecord", 0)
        .set("ResourceType", 2i8)
        .set("ResourceName", topic)
        .set("Name", "retention.ms")
        .set("Value", value)
}

fn no_op() -> RecordBuilder {
    record("NoOpRecord", 0)
}

#[test]
fn appended_records_are_printed() {
    let mut node = Writer::new(&[topic("orders", 1)]);
    let follower = Follower::start(&["records"], node.dir.path());
    follower.wait_for("topic orders");

    // The follower waits for the rest of a half-written batch. One write adds both, so it has seen
    // the half once it prints the batch before.
    let complete = node.batch(&topic("refunds", 3));
    let batch = node.batch(&config("orders", "1000"));
    let (begin, rest) = batch.split_at(30);
    node.append(&[&complete, begin].concat());
    follower.wait_for("refunds");
    node.append(rest);
    assert!(follower.wait_for("retention.ms").contains("1000"));
    node.write(&no_op());
    node.roll();
    node.write(&record("RemoveTopicRecord", 0).set("TopicId", Uuid([1; 16])));
    // The name is known from a batch that was shown before.
    let line = follower.wait_for("remove topic");
    assert!(line.contains("orders"), "{line}");
    node.write(&no_op());

    // A NoOp prints nothing yet, so it too is written together with a record that does.
    let batches = [node.batch(&topic("payments", 2)), node.batch(&no_op())];
    node.append(&batches.concat());
    follower.wait_for("payments");
    let (rest, status) = follower.interrupt();
    // NoOp records are folded into one line, and pending ones are printed on exit.
    assert_eq!(status, Some(0));
    assert!(rest.starts_with("NoOp x 1, offset 7"), "{rest}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn follow_ends_at_to_offset() {
    let mut node = Writer::new(&[topic("orders", 1), no_op()]);
    let args = ["records", "--format", "csv", "--from", "end", "--to", "3"];
    let mut follower = Follower::start(&args, node.dir.path());

    // The header shows that the follower has found the end of the log.
    follower.wait_for("offset,");
    node.write(&config("orders", "1"));
    let first = follower.lines.recv_timeout(TIMEOUT).unwrap();
    assert!(first.starts_with("2,"), "{first}");

    let batches = [node.batch(&config("orders", "2")), node.batch(&config("orders", "3"))];
    node.append(&batches.concat());
    assert_eq!(follower.child.wait().unwrap().code(), Some(0));

    let lines: Vec<_> = follower.lines.iter().collect();
    let offsets: Vec<_> = lines.iter().filter_map(|line| line.split(',').next()).collect();
    assert_eq!(offsets, ["3"], "{lines:#?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn history_follows_and_reports_truncation() {
    let mut node = Writer::new(&[topic("orders", 1), config("orders", "1")]);
    let args = ["history", "config:topic:orders/retention.ms", "--format", "jsonl"];
    let follower = Follower::start(&args, node.dir.path());
    let event = |expected: &str| -> serde_json::Value {
        serde_json::from_str(&follower.wait_for(expected)).unwrap()
    };
    assert_eq!(event("config-added")["after"], "1");
    let kept = std::fs::read(&node.segment).unwrap();
    node.write(&config("orders", "2"));
    let changed = event("changed");
    assert_eq!((&changed["offset"], &changed["before"]), (&2.into(), &"1".into()));
    // A new leader did not have that record, so the log is truncated.
    std::fs::write(&node.segment, &kept).unwrap();
    node.next = 2;
    node.epoch = 2;
    node.write(&config("orders", "3"));
    assert_eq!(event("\"cut\"")["offset"], 2);
    let changed = event("changed");
    assert_eq!(changed["before"], "1");
    assert_eq!(changed["after"], "3");
    assert_eq!(follower.interrupt(), (String::new(), Some(0)));
}

#[test]
fn records_from_the_end_include_those_after_a_truncation() {
    let mut node = Writer::new(&[topic("orders", 1)]);
    let kept = std::fs::read(&node.segment).unwrap();
    node.write(&config("orders", "lost"));
    let follower =
        Follower::start(&["records", "--format", "csv", "--from", "end"], node.dir.path());
    follower.wait_for("offset,");

    std::fs::write(&node.segment, &kept).unwrap();
    node.next = 1;
    node.epoch = 2;
    node.write(&config("orders", "12345"));
    assert!(follower.wait_for("12345").starts_with("1,"));
    follower.interrupt();
}

/// As with `| head -1`: the command must exit even if no more records are written.
#[test]
fn follow_ends_when_stdout_closes() {
    let node = Writer::new(&[topic("orders", 1)]);
    let mut child = super::command()
        .args(["records", arg(node.dir.path()), "--follow"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut out = child.stdout.take().unwrap();
    out.read_exact(&mut [0; 10]).unwrap();
    drop(out);
    assert_eq!(child.wait().unwrap().code(), Some(0));
}

#[test]
fn incompatible_options_are_refused() {
    let node = Writer::new(&[no_op()]);
    let path = arg(node.dir.path());
    for (args, expected) in [
        (vec!["records", path, "--follow", "--at", "0"], "'--at'"),
        (vec!["records", path, "--follow", "--as-kafka"], "--as-kafka"),
        (vec!["records", path, "--from", "end"], "--from end"),
        (vec!["history", path, "topic:x", "--follow", "--format", "json"], "jsonl"),
    ] {
        let ran = super::kraftlens(&args);
        assert_eq!(ran.status, 2, "{args:?}: {}", ran.err);
        assert!(ran.err.contains(expected), "{args:?}: {}", ran.err);
    }
}
