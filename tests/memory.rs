//! Heap usage of an image and of the browser. This is a separate binary because it counts every
//! allocation.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

#[path = "support/large/mod.rs"]
mod large;
#[path = "../fuzz/src/zip.rs"]
mod zip;

use kraftlens::internal::evidence::collect;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use peak_alloc::PeakAlloc;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

#[global_allocator]
static HEAP: PeakAlloc = PeakAlloc;

/// Runs one test at a time, because all tests share the process's heap.
static HEAP_LOCK: Mutex<()> = Mutex::new(());

/// The design limit: an image takes at most 64 bytes per partition, including its topics.
#[test]
fn image_takes_at_most_64_bytes_per_partition() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let topics = 3_500;
    let partitions = 20;
    let path = large::write_snapshot(dir.path(), topics, partitions);
    let log = Arc::new(Log::open(&path, &LogOptions::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let allocated = HEAP.current_usage() - before;
    let count = state.image().topics().partition_count();
    assert_eq!(count, (topics * partitions) as usize);
    let per_partition = allocated as f64 / count as f64;
    println!("{per_partition:.1} bytes per partition");
    assert!(per_partition <= 64.0, "{per_partition:.1} bytes per partition");
    // A clone shares topics: it copies the maps that lead to them, not the partitions.
    let before = HEAP.current_usage();
    let clone = state.image().clone();
    let allocated = HEAP.current_usage() - before;
    assert_eq!(clone.topics().partition_count(), count);
    assert!(allocated as f64 / count as f64 <= 8.0, "a clone takes {allocated} bytes");
}

/// A broker restart changes most partitions. Changed partitions must stay within the same limit.
#[test]
fn changed_partition_takes_no_more_memory() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let topics = 3_500;
    let partitions = 20;
    large::write_snapshot(dir.path(), topics, partitions);
    large::write_partition_changes(
        dir.path(),
        &Vec::from_iter((0..topics).map(large::topic_id)),
        partitions,
        3,
    );
    let log = Arc::new(Log::open(dir.path(), &LogOptions::default()).unwrap());
    let before = HEAP.current_usage();
    let state = State::read(log);
    let allocated = HEAP.current_usage() - before;
    let all = state.image().topics().iter().flat_map(|topic| topic.partitions());
    let changed =
        all.filter(|partition| partition.last_record() != partition.creation_record()).count();
    assert_eq!(changed, (topics * partitions) as usize);
    let per_partition = allocated as f64 / changed as f64;
    assert!(per_partition <= 64.0, "{per_partition:.1} bytes per partition");
}

/// The browser's budget is 50 MB on top of an image of 2,000,000 partitions, or 25 bytes per
/// partition, including peaks. Fixed overhead is not counted.
#[cfg(feature = "cli")]
#[test]
fn browser_takes_at_most_25_bytes_per_partition() {
    use kraftlens::internal::tui::HeadlessApp;
    // The buffers of threads, filters and the fuzzy matcher, and the marks of problems. The peaks
    // with 70,000 and 140,000 partitions extrapolate to this much without any.
    const FIXED: usize = 1_152 << 10;
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let topics = 3_500;
    let partitions = 20;
    let path = large::write_snapshot(dir.path(), topics, partitions);
    let log = Log::open(&path, &LogOptions::default()).unwrap();
    let state = Arc::new(State::read(Arc::new(log)));
    let count = (topics * partitions) as usize;

    // The first browser of a process fills tables and caches that do not grow with the cluster.
    let small_dir = tempfile::tempdir().unwrap();
    let small = large::write_snapshot(small_dir.path(), 10, partitions);
    let small = Log::open(&small, &LogOptions::default()).unwrap();
    let mut first_browser = HeadlessApp::new(Arc::new(State::read(Arc::new(small))));
    first_browser.wait_for_screen();

    let before = HEAP.current_usage();
    let mut browser = HeadlessApp::new(state);
    // The diagnosis and the node history each replay the log into a temporary image, which is then
    // freed.
    browser.wait_for_screen();
    let mut over_budget = Vec::new();
    for (keys, expected) in [
        ("", "Brokers: "),
        ("2", "Timeline"),
        ("3", "Topics: 1/3,500"),
        (":partitions<Enter>", "Partitions: 1/70,000"),
        ("/isrCount = 3<Enter>", "70,000 of 70,000"),
        ("<Esc>sjj<Enter>", "leader"),
        ("8", "Records: "),
        ("g", "topic"),
        (":team-07<Esc>", "Records: "),
        ("4", "Brokers: "),
        ("t", "Tree: "),
        // The history of a partition reads the log again.
        (":partitions<Enter>H", "no events"),
    ] {
        HEAP.reset_peak_usage();
        // Press one key at a time, as a person would. `<Enter>` is one key.
        let mut is_named = false;
        for key in keys.split_inclusive(|c| {
            is_named = c == '<' || is_named && c != '>';
            !is_named
        }) {
            browser.press(key).wait_for_screen();
        }
        let screen = browser.wait_for_screen();
        assert!(screen.contains(expected), "{keys}:\n{screen}");
        let per_partition = |bytes: usize| {
            let own = bytes.saturating_sub(before).saturating_sub(FIXED);
            own as f64 / count as f64
        };
        let held = per_partition(HEAP.current_usage());
        let peak = per_partition(HEAP.peak_usage());
        println!("{keys:24} {held:5.1} bytes per partition, peak {peak:5.1}");
        if peak > 25.0 {
            over_budget.push(keys);
        }
    }
    assert!(over_budget.is_empty(), "more than 25 bytes per partition: {over_budget:?}");
}

/// The shell process outlives its commands, so they must free their memory.
#[cfg(feature = "cli")]
#[test]
fn shell_commands_free_their_memory() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let path = large::write_snapshot(dir.path(), 200, 20);
    let path = path.to_str().unwrap();
    for args in [&["info"][..], &["list", "brokers"], &["diff", path], &["ls", "--include-damaged"]]
    {
        let run =
            || kraftlens::internal::cli::run_in_process([&["shell", path], args].concat(), true);
        assert!(!run().1.is_empty(), "{args:?}");
        let before = HEAP.current_usage();
        run();
        let retained = HEAP.current_usage().saturating_sub(before);
        assert!(retained < 50_000, "{args:?} keeps {retained} bytes");
    }
}

/// The memory that `run` needs at its peak.
#[cfg(feature = "cli")]
fn peak_of(run: impl FnOnce()) -> usize {
    let before = HEAP.current_usage();
    HEAP.reset_peak_usage();
    run();
    HEAP.peak_usage() - before
}

/// `history` describes an event for each of these topics and ACLs, and a page must not.
#[cfg(feature = "cli")]
#[test]
fn one_page_takes_less_memory_than_all_events() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    large::acls::write_disjoint(dir.path(), 5_000);
    let path = dir.path().to_str().unwrap();
    let peak = |args: &[&str]| {
        peak_of(|| assert!(!kraftlens::internal::cli::run_in_process(args, false).1.is_empty()))
    };

    let history = peak(&["history", path]);
    let page = peak(&["cat", path, "topic:topic-5"]);
    assert!(page < history, "{page} bytes for a page, {history} for the history");
}

/// A row with its details takes about 5,000 bytes.
#[cfg(feature = "cli")]
#[test]
fn browser_builds_only_the_rights_in_view() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = tempfile::tempdir().unwrap();
    let count = 5_000;
    large::acls::write(dir.path(), count);
    let log = Log::open(dir.path(), &LogOptions::default()).unwrap();
    let state = Arc::new(State::read(Arc::new(log)));
    let mut browser = kraftlens::internal::tui::HeadlessApp::new(state);
    browser.wait_for_screen();

    let before = HEAP.current_usage();
    let screen = browser.press("6").wait_for_screen();
    assert!(screen.contains("granted by"), "{screen}");
    let per_acl = HEAP.current_usage().saturating_sub(before) / count as usize;
    assert!(per_acl < 2_500, "{per_acl} bytes for each ACL");
}

/// Changes are streamed or grouped, so their number does not matter.
#[test]
fn diff_of_all_partitions_retains_few_changes() {
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let topics = 3_000;
    let partitions = 20;
    let [before, after] = [0, topics * partitions].map(|shrunk| {
        let dir = tempfile::tempdir().unwrap();
        let path = large::write_snapshot_with_shrunk_isr(dir.path(), topics, partitions, shrunk);
        State::read(Arc::new(Log::open(&path, &LogOptions::default()).unwrap()))
    });
    let selection = kraftlens::internal::diff::Selection::default();
    let baseline = HEAP.current_usage();
    HEAP.reset_peak_usage();
    let (_, totals) = kraftlens::internal::diff::Comparison::new(&before, &after, &selection)
        .summary(false, &|| true)
        .unwrap();
    assert_eq!(totals.changes, u64::from(topics * partitions));
    // 1 GB for 2 million partitions is 500 bytes each, and the two states take 130 of them.
    let per_partition = (HEAP.peak_usage() - baseline) / (topics * partitions) as usize;
    assert!(per_partition < 200, "{per_partition} bytes per partition");
}

/// The second node begins first, but its segment is too small to pay for joining the two logs.
#[test]
fn archive_keeps_batches_once_after_a_small_first_segment() {
    use kraftlens::internal::base::ids::Offset;
    use kraftlens::internal::log::writer::segment_name;
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let temp = tempfile::tempdir().unwrap();
    let log = large::nodes::SharedLog::new(100_000);
    let path = temp.path().join("nodes.tar.zst");
    let encoder = zstd::Encoder::new(std::fs::File::create(&path).unwrap(), 1).unwrap();
    let mut tar = tar::Builder::new(encoder.auto_finish());
    for (id, offsets) in [2_000..100_000, 0..4_000, 1_000..100_000].into_iter().enumerate() {
        let segment = temp.path().join(segment_name(Offset(offsets.start as i64)));
        std::fs::write(&segment, log.batches[offsets].concat()).unwrap();
        let dir = Path::new(&format!("node-{id}")).join("__cluster_metadata-0");
        tar.append_path_with_name(&segment, dir.join(segment.file_name().unwrap())).unwrap();
    }
    drop(tar);

    let before = HEAP.current_usage();
    let _evidence = collect(&[path], &[], &LogOptions::default());
    let kept = (HEAP.current_usage() - before) as f64 / log.size() as f64;
    assert!((0.9..1.5).contains(&kept), "it keeps {kept:.2} logs");
}

/// Twelve nodes take little more than one, although no two of their files are equal.
#[test]
fn archives_and_bundles_keep_common_batches_once() {
    use kraftlens::internal::cli::run_in_process;
    let _guard = HEAP_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    let temp = tempfile::tempdir().unwrap();
    let [nodes, bundles, tar, zip] =
        ["nodes", "bundles", "nodes.tar.zst", "nodes.zip"].map(|name| temp.path().join(name));
    std::fs::create_dir(&bundles).unwrap();
    let log = large::nodes::SharedLog::new(40_000);
    let mut members = Vec::new();
    for id in 0..12 {
        let dir = log.write_node(&nodes, id);
        let bundle = bundles.join(format!("{id}.tar.gz"));
        let args = [Path::new("bundle"), dir.parent().unwrap(), Path::new("--out"), &bundle];
        assert_eq!(run_in_process(args, false).0, 0);

        let files = dir.read_dir().unwrap().map(|entry| entry.unwrap().path());
        for file in files.chain([dir.with_file_name("meta.properties")]) {
            let name = file.strip_prefix(&nodes).unwrap().display().to_string();
            members.push((name, std::fs::read(file).unwrap()));
        }
    }
    std::fs::write(&zip, zip::zip(members, true)).unwrap();
    let encoder = zstd::Encoder::new(std::fs::File::create(&tar).unwrap(), 1).unwrap();
    tar::Builder::new(encoder.auto_finish()).append_dir_all(".", &nodes).unwrap();

    for input in [tar, zip, bundles] {
        let before = HEAP.current_usage();
        let evidence = collect(std::slice::from_ref(&input), &[], &LogOptions::default());
        let kept = (HEAP.current_usage() - before) as f64 / log.size() as f64;
        assert_eq!(evidence.clusters[0].nodes.len(), 12);
        // Less would mean that the logs are somewhere else than on the heap.
        assert!((0.9..1.5).contains(&kept), "{input:?} keeps {kept:.2} logs");
        drop(evidence);

        for command in ["info", "history"] {
            HEAP.reset_peak_usage();
            assert!(!run_in_process([Path::new(command), &input], false).1.is_empty());
            // This allocator grows a buffer by copying it, which the system's does not.
            let peak = (HEAP.peak_usage() - before) as f64 / log.size() as f64;
            assert!(peak < 4.0, "{command} of {input:?} takes {peak:.2} logs");
        }
    }
}
