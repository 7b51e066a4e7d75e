//! What keys of the browser cost over 2,000,000 partitions, drawing included. Goals: a key within 16 ms, a filter over all
//! rows within 100 ms.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot go on has failed")]

use kraftlens::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::image::Timeline;
use kraftlens::log::Options;
use kraftlens::log::writer::{BatchWriter, segment_name};
use kraftlens::record::{Owned, record};
use kraftlens::tree::{Node, Secrets, TopicsBy, Tree};
use kraftlens::tui::Rehearsal;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

#[path = "../tests/large/mod.rs"]
mod large;

const TOPICS: u32 = 100_000;
const PARTITIONS: u32 = 20;
/// The end of the snapshot, behind which the log begins.
const BASE: i64 = 50_000_000;
/// So many batches stand there, each with one change of a partition.
const BATCHES: i64 = 100_000;

fn write_log(folder: &Path) {
    let mut log = Vec::new();
    for n in 0..BATCHES {
        let topic = 0x5ca1_ab1e_u128 << 64 | (n as u128 % u128::from(TOPICS) + 1000);
        let value = record("PartitionChangeRecord", 0)
            .set("PartitionId", (n % i64::from(PARTITIONS)) as i32)
            .set("TopicId", Uuid(topic.to_be_bytes()))
            .set("Isr", Owned::from(vec![(n % 100) as i32]));
        let time = Timestamp(1_767_225_600_000 + n * 10);
        let batch = BatchWriter::new(Offset(BASE + n), Epoch(3), time);
        batch.record(None, Some(&value.to_bytes().unwrap())).write(&mut log);
    }
    std::fs::write(folder.join(segment_name(Offset(BASE))), log).unwrap();
}

/// Prints the median of eleven runs.
fn measure<T>(name: &str, mut run: impl FnMut() -> T) {
    let mut times = [(); 11].map(|()| {
        let began = Instant::now();
        std::hint::black_box(run());
        began.elapsed()
    });
    times.sort();
    println!("{name:60} {:8.1} ms", times[5].as_secs_f64() * 1000.0);
}

fn main() {
    let folder = tempfile::tempdir().unwrap();
    large::checkpoint(folder.path(), TOPICS, PARTITIONS);
    write_log(folder.path());
    let (timeline, stop) = Timeline::open(folder.path(), Options::default(), &()).unwrap();
    let state = Arc::new(stop.state.clone());
    let tree = Tree::new(&state, Secrets::Masked);
    measure("complete a topic at the prompt", || tree.matching(&Node::TopicsBy(TopicsBy::Name), "team-07", 1000));
    measure("first frame and the whole diagnosis", || Rehearsal::new(Arc::clone(&state)).press(""));
    let mut browser = Rehearsal::through_time(timeline, stop);
    browser.press(":partitions<Enter>");
    for filter in [
        "topic-099990-7",
        "leader = 3",
        "underMinIsr",
        "isrCount < replicaCount",
        "topic ~ *99 and 5 in replicas",
        "5 in replicas",
    ] {
        // All letters but the last are typed before: it is typed and taken back.
        let (typed, last) = filter.split_at(filter.len() - 1);
        browser.press(&format!("/{typed}"));
        measure(&format!("two filters: {filter}"), || browser.press(&format!("{last}<BS>")));
        browser.press("<Esc>");
    }
    for (name, there, back) in [
        ("down and up", "j", "k"),
        ("the records of the log", "7", ":partitions<Enter>"),
        ("a step back and on", "K", "J"),
        // Last, or every step would sort again.
        ("sort twice", "sjj<Enter>", "s<Enter>"),
    ] {
        measure(name, || {
            browser.press(there);
            browser.press(back)
        });
    }
    measure("find", || browser.press(":topic099<Esc>"));
}
