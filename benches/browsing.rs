//! Measures the browser's key latency on 2,000,000 partitions, or on the path given as an argument.
//! Goals: the first screen within twice the time of reading, a frame within 16 ms of every key, a
//! filter within 100 ms. Once the index of the history is built, a page is complete within 50 ms of
//! a key, and building it takes at most twice as long as the history alone.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::history::{ClusterHistory, HistoryIndex, HistoryOptions};
use kraftlens::internal::image::Timeline;
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions};
use kraftlens::internal::record::{OwnedValue, record};
use kraftlens::internal::tui::HeadlessApp;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

#[path = "../tests/support/large/mod.rs"]
mod large;

const TOPICS: u32 = 100_000;
const PARTITIONS: u32 = 20;
/// The end offset of the snapshot, where the log begins.
const BASE: i64 = 50_000_000;
/// The number of batches in the log, each with one partition change.
const BATCHES: i64 = 100_000;

fn write_log(dir: &Path) {
    let mut log = Vec::new();
    for n in 0..BATCHES {
        let topic = 0x5ca1_ab1e_u128 << 64 | (n as u128 % u128::from(TOPICS) + 1000);
        let value = record("PartitionChangeRecord", 0)
            .set("PartitionId", (n % i64::from(PARTITIONS)) as i32)
            .set("TopicId", Uuid(topic.to_be_bytes()))
            .set("Isr", OwnedValue::from(vec![(n % 100) as i32]));
        let time = Timestamp(1_767_225_600_000 + n * 10);
        let batch = BatchWriter::new(Offset(BASE + n), Epoch(3), time);
        batch.record(None, Some(&value.to_bytes().unwrap())).write(&mut log);
    }
    std::fs::write(dir.join(segment_name(Offset(BASE))), log).unwrap();
}

fn median(mut times: Vec<Duration>) -> f64 {
    times.sort();
    times[times.len() / 2].as_secs_f64() * 1000.0
}

/// Presses `typed`, then prints the time from the key `last` to the next frame, and until all
/// panels are filled in. `undo` restores the previous state.
fn measure(browser: &mut HeadlessApp, name: &str, [typed, last, undo]: [&str; 3]) {
    let mut frames = Vec::new();
    let mut filled = Vec::new();
    for _ in 0..5 {
        browser.press(typed).wait_for_screen();
        let started = Instant::now();
        browser.press(last);
        frames.push(started.elapsed());
        browser.wait_for_screen();
        filled.push(started.elapsed());
        browser.press(undo).wait_for_screen();
    }
    // Tables and histories are cached, so the slowest run is usually the first.
    let slowest = |times: &[Duration]| times.iter().max().unwrap().as_secs_f64() * 1000.0;
    let worst = slowest(&frames);
    let first = slowest(&filled);
    println!("{name:44} {:8.1} {worst:8.1} {:8.1} {first:8.1}", median(frames), median(filled));
}

fn measure_index(log: &Log) {
    let log = Arc::new(log.reopen(None, BaseSnapshot::EarliestWithDeleted).unwrap());
    let options = HistoryOptions::default();
    let started = Instant::now();
    let _history = ClusterHistory::replay(&log, &options, &());
    let history = started.elapsed();

    let started = Instant::now();
    let _index = HistoryIndex::replay(&log, &options, &());
    let index = started.elapsed();
    let ratio = index.as_secs_f64() / history.as_secs_f64();
    println!("history {history:.0?}, its index {index:.0?}: {ratio:.1} times as long (goal: 2)");
}

/// The slowest of the pages that the cursor passes in the lists of topics and brokers.
fn measure_pages(browser: &mut HeadlessApp) {
    for (name, tab) in [("topic", "13"), ("broker", "14")] {
        // The first page waits for the index.
        browser.press(tab).wait_for_screen();
        let mut slowest = Duration::ZERO;
        for _ in 0..20 {
            let started = Instant::now();
            browser.press("j").wait_for_screen();
            slowest = slowest.max(started.elapsed());
        }
        browser.press("g").wait_for_screen();
        println!("the page of the next {name} is complete after {slowest:.0?} (goal: 50ms)");
    }
}

fn browse(path: &Path) {
    let started = Instant::now();
    let (timeline, point) = Timeline::open(path, LogOptions::default(), &()).unwrap();
    println!("reading alone {:.0?}", started.elapsed());
    measure_index(point.state.image().log());
    drop((timeline, point));

    let started = Instant::now();
    let mut browser = HeadlessApp::open(path).unwrap();
    browser.press("");
    println!("first screen {:.0?}", started.elapsed());
    browser.wait_for_screen();
    println!("all its panels {:.0?}", started.elapsed());
    measure_pages(&mut browser);
    println!("{:44} {:>8} {:>8} {:>8} {:>8}", "ms", "frame", "worst", "filled", "worst");
    for tab in 2..=8 {
        measure(&mut browser, &format!("tab {tab}"), ["1", &tab.to_string(), ""]);
    }
    for (name, keys) in [
        ("overview: a step back", ["1", "K", "E"]),
        ("timeline: zoom", ["2", "+", "-"]),
        ("timeline: move along the lanes", ["2", "h", "l"]),
        ("timeline: filter", ["2/dow", "n", "<Esc>"]),
        ("timeline: what an event changed", ["2G", "D", "<Esc>"]),
        ("timeline: go to an event", ["2Gk", "<Enter>", "E"]),
        ("nodes: the next broker", ["14", "j", ""]),
        ("topics: the next topic", ["3", "j", "k"]),
        ("page: a topic", ["3", "<Enter>", "<Esc>"]),
        ("page: the next link", ["3<Enter>", "n", "<Esc>"]),
        ("page: a step back", ["3<Enter>", "K", "E"]),
        ("page: a partition", [":partitions<Enter>", "<Enter>", "<Esc>"]),
        ("page: a broker", ["1:broker:5", "<Enter>", "<Esc>"]),
        ("page: its first list", ["1:broker:5<Enter>", "<Enter>", "1"]),
        ("page: leave that list", ["1:broker:5<Enter><Enter>", "<Esc>", "1"]),
        ("access: sort", [":access<Enter>s", "<Enter>", ""]),
        ("tree: list all topics", [":ls /image/topics/byName", "<Enter>", "h"]),
        ("complete a topic", [":cd /image/topics/byName/team-07", "<Tab>", "<Esc>"]),
        ("search", [":topic09", "9", "<Esc>"]),
        ("search: cancel", [":topic09", "9<Esc>", ""]),
        ("timeline: the topics that an event hit", ["2G", "o", "<Esc>"]),
        ("partitions: the next one", [":partitions<Enter>", "j", "k"]),
        ("partitions: a step back", ["", "K", "E"]),
    ] {
        measure(&mut browser, name, keys);
    }
    for filter in
        ["topic-099990-7", "!07|99", "leader = 3", "underMinIsr", "topic ~ *99 and 5 in replicas"]
    {
        let (typed, last) = filter.split_at(filter.len() - 1);
        measure(&mut browser, &format!("filter {filter}"), [&format!("/{typed}"), last, "<Esc>"]);
    }
    measure(&mut browser, "sort", ["sgjj", "<Enter>", ""]);
}

fn main() {
    if let Some(path) = std::env::args().skip(1).find(|argument| !argument.starts_with('-')) {
        return browse(Path::new(&path));
    }
    let dir = tempfile::tempdir().unwrap();
    large::write_snapshot(dir.path(), TOPICS, PARTITIONS);
    write_log(dir.path());
    browse(dir.path());
}
