//! What an image and the browser over it take of the heap. A binary of its own: it counts every allocation of the process.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

#[path = "support/large/mod.rs"]
mod large;

use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use peak_alloc::PeakAlloc;
use std::sync::{Arc, Mutex, PoisonError};

#[global_allocator]
static HEAP: PeakAlloc = PeakAlloc;

/// One test at a time: the heap is that of the process.
static HEAP_LOCK: Mutex<()> = Mutex::new(());

/// The bound that the design sets: 64 bytes of the image's own a partition, topics included.
#[test]
fn image_takes_at_most_64_bytes_per_partition() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    let path = large::write_snapshot(dir.path(), topics, partitions);
    let log = Arc::new(Log::open(&path, &LogOptions::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let taken = HEAP.current_usage() - before;
    let count = state.image().topics().partition_count();
    assert_eq!(count, (topics * partitions) as usize);
    let per_partition = taken as f64 / count as f64;
    println!("{per_partition:.1} bytes a partition");
    assert!(per_partition <= 64.0, "{per_partition:.1} bytes a partition");
    // A clone shares topics: it copies the maps that lead to them, not the partitions.
    let before = HEAP.current_usage();
    let clone = state.image().clone();
    let taken = HEAP.current_usage() - before;
    assert_eq!(clone.topics().partition_count(), count);
    assert!(taken as f64 / count as f64 <= 8.0, "a clone takes {taken} bytes");
}

/// When a broker starts again, most partitions change: what they take stays the same.
#[test]
fn changed_partition_takes_no_more_memory() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    large::write_snapshot(dir.path(), topics, partitions);
    large::write_partition_changes(dir.path(), &Vec::from_iter((0..topics).map(large::topic_id)), partitions, 3);
    let log = Arc::new(Log::open(dir.path(), &LogOptions::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let taken = HEAP.current_usage() - before;
    let all = state.image().topics().iter().flat_map(|topic| topic.partitions());
    let changed = all.filter(|partition| partition.last_record() != partition.creation_record()).count();
    assert_eq!(changed, (topics * partitions) as usize);
    let per_partition = taken as f64 / changed as f64;
    assert!(per_partition <= 64.0, "{per_partition:.1} bytes a partition");
}

/// The browser was promised to take less than 50 MB beyond the image of 2,000,000 partitions: 25 bytes a
/// partition, also while it works. What does not grow with them is left out.
#[cfg(feature = "cli")]
#[test]
fn browser_takes_at_most_25_bytes_per_partition() {
    use kraftlens::internal::tui::HeadlessApp;
    // The buffers of threads, filters and the fuzzy matcher.
    const FIXED: usize = 1 << 20;
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    let path = large::write_snapshot(dir.path(), topics, partitions);
    let log = Log::open(&path, &LogOptions::default()).unwrap();
    let state = Arc::new(State::read(Arc::new(log)));
    let count = (topics * partitions) as usize;
    let before = HEAP.current_usage();
    let mut browser = HeadlessApp::new(state);
    // The diagnosis and the past of the nodes each replay the log into an image of their own, and free it again.
    browser.wait_for_screen();
    let mut over_budget = Vec::new();
    for (keys, seen) in [
        ("", "Brokers: "),
        ("2", "Timeline"),
        ("3", "Topics: 3,500"),
        (":partitions<Enter>", "Partitions: 70,000"),
        ("/isrCount = 3<Enter>", "70,000 of 70,000"),
        ("<Esc>sjj<Enter>", "leader"),
        ("8", "Records: "),
        ("g", "topic"),
        (":team-07<Esc>", "Records: "),
        ("44", "Brokers: "),
        ("t", "Tree: "),
        // The history of a partition reads the log again.
        (":partitions<Enter>H", "in the snapshot"),
    ] {
        HEAP.reset_peak_usage();
        // A key at a time, as a person types: `<Enter>` is one.
        let mut is_named = false;
        for key in keys.split_inclusive(|c| {
            is_named = c == '<' || is_named && c != '>';
            !is_named
        }) {
            browser.press(key).wait_for_screen();
        }
        let screen = browser.wait_for_screen();
        assert!(screen.contains(seen), "{keys}:\n{screen}");
        let per_partition = |bytes: usize| {
            let own = bytes.saturating_sub(before).saturating_sub(FIXED);
            own as f64 / count as f64
        };
        let (held, peak) = (per_partition(HEAP.current_usage()), per_partition(HEAP.peak_usage()));
        println!("{keys:24} {held:5.1} bytes a partition, {peak:5.1} at most");
        if peak > 25.0 {
            over_budget.push(keys);
        }
    }
    assert!(over_budget.is_empty(), "more than 25 bytes a partition: {over_budget:?}");
}

/// At a prompt the process does not end after a command.
#[cfg(feature = "cli")]
#[test]
fn shell_commands_free_their_memory() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let path = large::write_snapshot(dir.path(), 200, 20);
    let path = path.to_str().unwrap();
    for args in [&["info"][..], &["list", "brokers"], &["diff", path], &["ls", "--untrusted"]] {
        let run = || kraftlens::internal::cli::run_in_process([&["shell", path], args].concat(), true);
        assert!(!run().1.is_empty(), "{args:?}");
        let before = HEAP.current_usage();
        run();
        let retained = HEAP.current_usage().saturating_sub(before);
        assert!(retained < 50_000, "{args:?} keeps {retained} bytes");
    }
}

/// Changes are streamed or grouped, so their number does not matter.
#[test]
fn diff_of_all_partitions_retains_few_changes() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let (topics, partitions) = (3_000, 20);
    let [before, after] = [0, topics * partitions].map(|shrunk| {
        let dir = tempfile::tempdir().unwrap();
        let path = large::write_snapshot_with_shrunk_isr(dir.path(), topics, partitions, shrunk);
        State::read(Arc::new(Log::open(&path, &LogOptions::default()).unwrap()))
    });
    let selection = kraftlens::internal::diff::Selection::default();
    let held = HEAP.current_usage();
    HEAP.reset_peak_usage();
    let (_, totals) =
        kraftlens::internal::diff::Comparison::new(&before, &after, &selection).summary(false, &|| true).unwrap();
    assert_eq!(totals.changes, u64::from(topics * partitions));
    // 1 GB for 2 million partitions is 500 bytes each, and the two states take 130 of them.
    let per_partition = (HEAP.peak_usage() - held) / (topics * partitions) as usize;
    assert!(per_partition < 200, "{per_partition} bytes a partition");
}
