//! Measures the browser's key latency on the busy cluster and on 2,000,000 partitions, or on the
//! path given as an argument. With `--pages` it stops after the pages of the busy cluster, and
//! with `--steps` it only checks the steps in time there. With `--week` it compares an ordinary
//! week with the same week almost without idle batches. With `--passes DIR` it compares steps and
//! queries on a metadata directory with `cksum` of its files, in CPU time. That needs Linux.
//!
//! Goals: the first screen within twice the time of reading, a frame within 16 ms of every key, a
//! filter within 100 ms. On the busy cluster, a page is complete within 50 ms of a key once the
//! index is built, and building it takes at most twice as long as the history alone. No panel of
//! the state is blank during a step in time, and ten quick steps take at most two loads.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::history::{ClusterHistory, HistoryIndex, HistoryOptions};
use kraftlens::internal::image::Timeline;
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions};
use kraftlens::internal::record::{OwnedValue, record};
use kraftlens::internal::tui::HeadlessApp;
use std::path::Path;
use std::process::{Command, Stdio};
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
/// How many steps or queries are timed together, since the clock of the CPU is coarse.
const REPEATS: u32 = 10;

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

/// The two take turns, so that a busy machine slows both.
fn measure_index(log: &Log) {
    let log = Arc::new(log.reopen(None, BaseSnapshot::EarliestWithDeleted).unwrap());
    let options = HistoryOptions::default();
    let mut histories = Vec::new();
    let mut indexes = Vec::new();
    for _ in 0..3 {
        let started = Instant::now();
        let _history = ClusterHistory::replay(&log, &options, &());
        histories.push(started.elapsed());

        let started = Instant::now();
        let _index = HistoryIndex::replay(&log, &options, &());
        indexes.push(started.elapsed());
    }

    let history = median(histories);
    let index = median(indexes);
    let ratio = index / history;
    println!("history {history:.0} ms, its index {index:.0} ms: {ratio:.1} times (goal: 2)");
}

/// The pages that the cursor passes in the lists of topics and brokers.
fn measure_pages(browser: &mut HeadlessApp) {
    for (name, tab) in [("topic", "13"), ("broker", "14")] {
        // The first page of a kind adds what all of them need to the index.
        let started = Instant::now();
        let mut previous = browser.press(tab).wait_for_screen();
        let first = started.elapsed();

        let mut times = Vec::new();
        for _ in 0..20 {
            let started = Instant::now();
            let screen = browser.press("j").wait_for_screen();
            // At the end of a short list, the key does nothing.
            if screen != previous {
                times.push(started.elapsed());
            }
            previous = screen;
        }
        browser.press("g").wait_for_screen();

        let Some(slowest) = times.iter().max().copied() else { continue };
        println!(
            "{name}s: the list and its first page {first:.0?}; the next page {:.0} ms, \
             at worst {slowest:.0?} (goal: 50 ms)",
            median(times)
        );
    }
}

/// How long a step on the overview takes until its state is shown, and until its verdict is too.
fn measure_steps(browser: &mut HeadlessApp) {
    let mut states = Vec::new();
    let mut verdicts = Vec::new();
    for _ in 0..10 {
        let started = Instant::now();
        browser.press("K").wait_for_state();
        states.push(started.elapsed());
        browser.wait_for_screen();
        verdicts.push(started.elapsed());
    }
    browser.press("E").wait_for_screen();

    let state = median(states);
    let verdict = median(verdicts);
    let ratio = state / verdict;
    println!(
        "a step: its state {state:.0} ms, all panels {verdict:.0} ms: {ratio:.2} times (goal: 0.6)"
    );
}

/// Steps back in time on the overview: ten times slowly, and then ten times at once.
fn check_scrubbing(browser: &mut HeadlessApp) {
    browser.press("1").wait_for_screen();
    measure_steps(browser);

    let mut frames = Vec::new();
    for _ in 0..10 {
        frames.extend(browser.press("K").frames_until_loaded());
    }

    let loads_before = browser.load_count();
    frames.extend(browser.press(&"K".repeat(10)).frames_until_loaded());
    let loads = browser.load_count() - loads_before;
    browser.press("E").wait_for_screen();

    let blank = frames.iter().filter(|frame| frame.contains("reading")).count();
    println!("steps in time: {blank} of {} frames are blank (goal: 0)", frames.len());
    println!("ten quick steps: {loads} loads (goal: at most 2)");
    assert!(blank == 0 && loads <= 2);
}

fn open_and_measure_pages(path: &Path) -> HeadlessApp {
    let started = Instant::now();
    let (timeline, point) = Timeline::open(path, LogOptions::default(), &()).unwrap();
    println!("reading alone {:.1?}", started.elapsed());
    measure_index(point.state.image().log());
    drop((timeline, point));

    let started = Instant::now();
    let mut browser = HeadlessApp::open(path).unwrap();
    browser.press("");
    println!("first screen {:.1?}", started.elapsed());
    browser.wait_for_screen();
    println!("all its panels {:.1?}", started.elapsed());
    measure_pages(&mut browser);
    browser
}

fn browse(path: &Path) {
    let mut browser = open_and_measure_pages(path);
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

fn measure_week() {
    for interval_ms in [large::busy::IDLE_INTERVAL_MS, large::busy::SPARSE_INTERVAL_MS] {
        let dir = tempfile::tempdir().unwrap();
        let metadata = dir.path().join("__cluster_metadata-0");
        large::busy::write_week(&metadata, 1300, interval_ms);

        println!("A week with an idle batch every {interval_ms} ms");
        measure_steps(open_and_measure_pages(&metadata).press("1"));
    }
}

/// The CPU time of this process and of the children that it has waited for, in steps of 10 ms.
fn cpu_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
    let fields = stat.rsplit_once(") ").unwrap().1.split(' ');
    let ticks: u64 = fields.skip(11).take(4).map(|field| field.parse::<u64>().unwrap()).sum();
    Duration::from_millis(ticks * 10)
}

fn cpu_time_of(work: impl FnOnce()) -> Duration {
    let before = cpu_time();
    work();
    cpu_time().saturating_sub(before)
}

fn run(command: &mut Command) {
    assert!(command.stdout(Stdio::null()).stderr(Stdio::null()).status().unwrap().success());
}

fn time_cksum(dir: &Path) -> Duration {
    let files = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let mut cksum = Command::new("cksum");
    cksum.args(files);
    cpu_time_of(|| (0..REPEATS).for_each(|_| run(&mut cksum)))
}

/// Steps back from the end of the log on a tab.
fn time_steps(browser: &mut HeadlessApp, tab: &str, includes_verdicts: bool) -> Duration {
    browser.press("1E").wait_for_screen();
    browser.press(tab).wait_for_screen();
    if !includes_verdicts {
        browser.delay_verdicts(Duration::from_hours(1));
    }

    let time = cpu_time_of(|| {
        for _ in 0..REPEATS {
            browser.press("K").wait_for_state();
            if includes_verdicts {
                browser.wait_for_screen();
            }
        }
    });
    browser.delay_verdicts(Duration::ZERO).press("E").wait_for_screen();
    time
}

/// Each further digit makes another condition.
fn time_conditions(browser: &mut HeadlessApp, condition: &str) -> Duration {
    browser.press("1E2").wait_for_screen();
    browser.press(&format!("/{condition}")).wait_for_screen();
    let time =
        cpu_time_of(|| (0..REPEATS).for_each(|_| drop(browser.press("0").wait_for_screen())));
    browser.press("<Esc>").wait_for_screen();
    time
}

/// What the queries after the first one add to a session.
fn time_prompt(dir: &Path, query: &str) -> Duration {
    let [first, all] = [1, 1 + REPEATS].map(|count| {
        let script = tempfile::NamedTempFile::new().unwrap();
        let lines =
            (0..count).map(|number| format!("history {query} --where 'durationMs > {number}'\n"));
        std::fs::write(&script, String::from_iter(lines)).unwrap();

        let mut shell = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
        shell.arg("shell").arg(dir).stdin(script.reopen().unwrap());
        cpu_time_of(|| run(&mut shell))
    });
    all.saturating_sub(first)
}

/// Prints the median of five rounds, in each of which `cksum` takes its turn.
fn print_passes(dir: &Path, name: &str, goal: u32, mut work: impl FnMut() -> Duration) {
    let (passes, times): (Vec<_>, Vec<_>) = (0..5).map(|_| (time_cksum(dir), work())).unzip();
    let time = median(times);
    let passes = time / median(passes);
    println!("{name:44} {:8.0} {passes:8.1} {goal:8}", time / f64::from(REPEATS));
}

fn measure_passes(dir: &Path) {
    let browser = &mut HeadlessApp::open(dir).unwrap();
    println!("{:44} {:>8} {:>8} {:>8}", "", "ms", "passes", "goal");
    for (name, tab) in [("overview", "1"), ("topics", "3"), ("nodes", "4")] {
        print_passes(dir, &format!("{name}: a step, shown"), 4, || time_steps(browser, tab, false));
        let name = format!("{name}: a step, with its verdict");
        print_passes(dir, &name, 7, || time_steps(browser, tab, true));
    }

    for (rows, condition) in [
        ("events", "severity = error or durationMs > 1000"),
        ("intervals", "interval = offline or durationMs > 1000"),
    ] {
        let name = format!("a further condition on {rows}");
        print_passes(dir, &name, 2, || time_conditions(browser, condition));
    }
    for (rows, query) in
        [("events", "--count-by event"), ("intervals", "--intervals --count-by interval")]
    {
        print_passes(dir, &format!("prompt: a further query on {rows}"), 2, || {
            time_prompt(dir, query)
        });
    }
}

fn main() {
    if let Some(path) = std::env::args().skip(1).find(|argument| !argument.starts_with('-')) {
        if std::env::args().any(|argument| argument == "--passes") {
            return measure_passes(Path::new(&path));
        }
        return browse(Path::new(&path));
    }

    if std::env::args().any(|argument| argument == "--week") {
        return measure_week();
    }

    println!("The busy cluster");
    let busy = tempfile::tempdir().unwrap();
    let metadata = busy.path().join("__cluster_metadata-0");
    large::busy::write(&metadata);
    if std::env::args().any(|argument| argument == "--steps") {
        return check_scrubbing(&mut HeadlessApp::open(&metadata).unwrap());
    }
    check_scrubbing(&mut open_and_measure_pages(&metadata));
    if std::env::args().any(|argument| argument == "--pages") {
        return;
    }

    println!("\n2,000,000 partitions");
    let dir = tempfile::tempdir().unwrap();
    large::write_snapshot(dir.path(), TOPICS, PARTITIONS);
    write_log(dir.path());
    browse(dir.path());
}
