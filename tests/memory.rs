//! What an image and the browser over it take of the heap. A binary of its own: it counts every allocation of the process.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod large;

use kraftlens::image::State;
use kraftlens::log::{Log, Options};
use peak_alloc::PeakAlloc;
use std::sync::{Arc, Mutex, PoisonError};

#[global_allocator]
static HEAP: PeakAlloc = PeakAlloc;

/// One test at a time: the heap is that of the process.
static ALONE: Mutex<()> = Mutex::new(());

/// The bound that the design sets: 64 bytes of the image's own a partition, topics included.
#[test]
fn a_partition_takes_at_most_64_bytes_of_an_image() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    let path = large::checkpoint(folder.path(), topics, partitions);
    let log = Arc::new(Log::open(&path, &Options::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let taken = HEAP.current_usage() - before;
    let count = state.image().topics().partition_count();
    assert_eq!(count, (topics * partitions) as usize);
    let each = taken as f64 / count as f64;
    println!("{each:.1} bytes a partition");
    assert!(each <= 64.0, "{each:.1} bytes a partition");
    // A clone shares topics: it copies the maps that lead to them, not the partitions.
    let before = HEAP.current_usage();
    let clone = state.image().clone();
    let taken = HEAP.current_usage() - before;
    assert_eq!(clone.topics().partition_count(), count);
    assert!(taken as f64 / count as f64 <= 8.0, "a clone takes {taken} bytes");
}

/// When a broker starts again, most partitions change: what they take stays the same.
#[test]
fn a_partition_that_changed_takes_no_more() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    large::checkpoint(folder.path(), topics, partitions);
    large::changes(folder.path(), &Vec::from_iter((0..topics).map(large::topic_id)), partitions, 3);
    let log = Arc::new(Log::open(folder.path(), &Options::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let taken = HEAP.current_usage() - before;
    let all = state.image().topics().iter().flat_map(|topic| topic.partitions());
    let changed = all.filter(|partition| partition.last() != partition.created()).count();
    assert_eq!(changed, (topics * partitions) as usize);
    let each = taken as f64 / changed as f64;
    assert!(each <= 64.0, "{each:.1} bytes a partition");
}

/// The browser was promised to take less than 50 MB beyond the image of 2,000,000 partitions: 25 bytes a
/// partition, also while it works. What does not grow with them is left out.
#[cfg(feature = "tui")]
#[test]
fn the_browser_takes_at_most_25_bytes_a_partition() {
    use kraftlens::tui::HeadlessApp;
    // The buffers of threads, filters and the fuzzy matcher.
    const FIXED: usize = 1 << 20;
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = tempfile::tempdir().unwrap();
    let (topics, partitions) = (3_500, 20);
    let path = large::checkpoint(folder.path(), topics, partitions);
    let log = Log::open(&path, &Options::default()).unwrap();
    let state = Arc::new(State::read(Arc::new(log)));
    let count = (topics * partitions) as usize;
    let before = HEAP.current_usage();
    let mut browser = HeadlessApp::new(state);
    // The diagnosis and the past of the nodes each replay the log into an image of their own, and free it again.
    browser.finish();
    let mut wide = Vec::new();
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
            browser.press(key).finish();
        }
        let screen = browser.finish();
        assert!(screen.contains(seen), "{keys}:\n{screen}");
        let each = |bytes: usize| {
            let own = bytes.saturating_sub(before).saturating_sub(FIXED);
            own as f64 / count as f64
        };
        let (held, peak) = (each(HEAP.current_usage()), each(HEAP.peak_usage()));
        println!("{keys:24} {held:5.1} bytes a partition, {peak:5.1} at most");
        if peak > 25.0 {
            wide.push(keys);
        }
    }
    assert!(wide.is_empty(), "more than 25 bytes a partition: {wide:?}");
}

/// At a prompt the process does not end after a command.
#[cfg(feature = "cli")]
#[test]
fn commands_of_the_shell_free_what_they_read() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = tempfile::tempdir().unwrap();
    let path = large::checkpoint(folder.path(), 200, 20);
    let path = path.to_str().unwrap();
    for words in [&["info"][..], &["list", "brokers"], &["diff", path], &["ls", "--compat"]] {
        let command = kraftlens::cli::Rehearsal::new([&["shell", path], words].concat()).unwrap();
        assert!(!command.run().unwrap()[0].is_empty(), "{words:?}");
        let before = HEAP.current_usage();
        command.run().unwrap();
        let kept = HEAP.current_usage().saturating_sub(before);
        assert!(kept < 50_000, "{words:?} keeps {kept} bytes");
    }
}

/// Changes are streamed or grouped, so their number does not matter.
#[test]
fn a_diff_in_which_every_partition_differs_keeps_few_changes() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let (topics, partitions) = (3_000, 20);
    let [before, after] = [0, topics * partitions].map(|shrunk| {
        let folder = tempfile::tempdir().unwrap();
        let path = large::checkpoint_with(folder.path(), topics, partitions, shrunk);
        State::read(Arc::new(Log::open(&path, &Options::default()).unwrap()))
    });
    let selection = kraftlens::diff::Selection::default();
    let held = HEAP.current_usage();
    HEAP.reset_peak_usage();
    let (_, totals) = kraftlens::diff::Comparison::new(&before, &after, &selection).summary(false, &|| true).unwrap();
    assert_eq!(totals.changes, u64::from(topics * partitions));
    // 1 GB for 2 million partitions is 500 bytes each, and the two states take 130 of them.
    let each = (HEAP.peak_usage() - held) / (topics * partitions) as usize;
    assert!(each < 200, "{each} bytes a partition");
}
