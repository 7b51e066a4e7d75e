//! Copies of one cluster from different times.

mod after_a_gap;
mod irregular;
mod laws;
mod random_copies;
mod turns;

use crate::cli::{RunOutput, arg, codes, items, kraftlens};
use crate::support::builder::{ALLOW, LogBuilder, acl, batch_bytes, cluster, snapshot};
use crate::support::large::nights::{self, Day, time, write_log_dir, write_night};
use crate::support::{case, copy_dir, has_facts, sha256, subdirs, walk};
use kraftlens::internal::base::ids::{Epoch, Offset, Uuid};
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::evidence::series::Catalog;
use kraftlens::internal::image::{StepSize, Timeline};
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::log::{LogOptions, Moment};
use kraftlens::internal::record::record;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Runs a command line with the path after its first word.
fn run(path: &Path, line: &str) -> RunOutput {
    let mut args: Vec<&str> = line.split(' ').collect();
    args.insert(1, arg(path));
    kraftlens(args)
}

fn text(path: &Path, line: &str) -> String {
    let output = run(path, line);
    assert!(output.status < 2, "{line}: {}", output.err);
    output.out.replace(arg(path), "PATH")
}

fn ask(path: &Path, line: &str) -> Value {
    serde_json::from_str(&text(path, &format!("{line} -o json"))).unwrap()
}

fn event<'a>(history: &'a Value, name: &str, principal: &str) -> Option<&'a Value> {
    items(&history["events"]).iter().find(|it| it["event"] == name && it["principal"] == principal)
}

fn is_time(value: &Value, prefix: &str) -> bool {
    value.as_str().is_some_and(|time| time.starts_with(prefix))
}

struct Nights {
    temp: tempfile::TempDir,
    days: Vec<Day>,
    dir: PathBuf,
}

impl Nights {
    fn new(count: usize, no_ops_per_day: u32) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let days: Vec<_> = nights::days(no_ops_per_day).take(count).collect();
        let dir = temp.path().join("nights");
        for number in 1..=count {
            write_night(&dir, number, &days[..number]);
        }
        Self { temp, days, dir }
    }

    fn complete(&self) -> PathBuf {
        let dir = self.temp.path().join("complete");
        write_log_dir(&dir, 3001, &self.days);
        dir
    }

    fn bundles(&self) -> PathBuf {
        let dir = self.temp.path().join("bundles");
        fs::create_dir(&dir).unwrap();
        for night in subdirs(&self.dir) {
            let bundle = dir.join(night.file_name().unwrap()).with_extension("tar.gz");
            text(&night, &format!("bundle --out {}", bundle.display()));
        }
        dir
    }

    fn segment(&self, copy: &str, day: usize) -> PathBuf {
        let metadata = self.dir.join(copy).join("__cluster_metadata-0");
        metadata.join(segment_name(self.days[day - 1].start))
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn directories_and_bundles_answer_like_the_complete_log() {
    // With one every 3 minutes, most NoOpRecords are left out of the joined log.
    let nights = Nights::new(5, 480);
    let complete = nights.complete();
    let bundles = nights.bundles();
    let rows = [
        "history -o csv",
        "history --intervals -o csv",
        "history --intervals --from 2026-01-04 --to 2026-01-05 -o csv",
        "history --only user:visitor-1 --from 2026-01-04 -o csv",
        "history --from 2026-01-02 --to 2026-01-03 -o csv",
        "access --from 2026-01-02 --to 2026-01-03 -o csv",
        "history --to 2026-01-01T23:59:00Z -o csv",
        "access User:visitor-1 --from 2026-01-04T13:00:00Z --to 2026-01-05",
        "list acls --columns principal,created -o csv",
        "list epoch-leaders --columns epoch,leader,voters -o csv",
        "list voters --columns id -o csv",
        "tree --at 2026-01-02T12:05:00Z -o kafka",
        "tree --at 2026-01-01T05:05:00Z -o kafka",
        "diff --from 2026-01-01T10:00:00Z --to 2026-01-02T23:59:30Z -o csv",
    ];
    for question in rows {
        let expected = text(&complete, question);
        assert_eq!(text(&nights.dir, question), expected, "{question}");
        assert_eq!(text(&bundles, question), expected, "{question}");
    }
}

#[test]
fn a_change_names_its_place_in_a_real_file() {
    let nights = Nights::new(5, 480);
    let [expected, actual] = [nights.complete(), nights.dir.clone()].map(|path| {
        let lines = text(&path, "records topic:topic-1 --changes -o jsonl");
        let mut changes = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        changes.find(|it| it["event"] == "removed" && it["kind"] == "topic").unwrap()
    });
    assert_eq!(
        actual["originFile"],
        arg(&nights.segment("day-004", 3)).replace(arg(&nights.dir), "PATH")
    );
    assert_eq!(actual["originPosition"].as_u64().unwrap(), expected["originPosition"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_report_and_the_tables_reach_back_and_spare_old_copies() {
    let nights = Nights::new(5, 4);
    assert!(text(&nights.dir, "report --out -").contains("User:visitor-1"));

    let tables = nights.temp.path().join("tables");
    text(&nights.dir, &format!("export -o csv --out {}", tables.display()));
    let events = fs::read_to_string(&walk(&tables.join("events"))[0]).unwrap();
    assert!(has_facts(&events, &["acl-removed", "User:visitor-1"]));

    let segment = nights.segment("day-001", 1);
    assert_eq!(run(&nights.dir, &format!("report --force --out {}", segment.display())).status, 2);
    assert_eq!(fs::read(segment).unwrap(), nights.days[0].segment);
}

#[test]
fn the_timeline_travels_through_all_copies() {
    let nights = Nights::new(7, 4);
    let plain = LogOptions::default();
    let catalog = Arc::new(Catalog::find(std::slice::from_ref(&nights.dir), &plain));
    let newest = catalog.main_series().unwrap().newest_path();
    let mut options = plain.clone();
    options.internal.series = Some(catalog.clone());
    let (mut series, _) = Timeline::open(newest, options, &()).unwrap();
    let (mut complete, _) = Timeline::open(&nights.complete(), plain, &()).unwrap();

    for day in [1, 4, 7, 2, 8] {
        let [actual, expected] = [&mut series, &mut complete].map(|timeline| {
            let offset = timeline.resolve(Moment::Time(time(day, 725))).unwrap();
            let point = timeline.state_at(offset, StepSize::Record, &()).unwrap().unwrap();
            let topics = point.state.image().topics().sorted_by_name().map(|it| it.name().clone());
            let next = timeline.step(offset, StepSize::Record, true, &());
            (offset, point.is_end, Vec::from_iter(topics), next)
        });
        assert_eq!(actual, expected, "day {day}");
    }
}

#[test]
fn between_snapshots_a_change_has_two_times() {
    let nights = Nights::new(4, 4);
    for has_kafka_names in [true, false] {
        let dir = nights.temp.path().join(format!("snapshots-{has_kafka_names}"));
        fs::create_dir(&dir).unwrap();
        for (day, weekday) in nights.days.iter().zip(["thursday", "friday", "saturday", "sunday"]) {
            let renamed = format!("{weekday}.checkpoint");
            let name = if has_kafka_names { snapshot_name(day.end, Epoch(1)) } else { renamed };
            fs::write(dir.join(name), &day.snapshot).unwrap();
        }

        let history = ask(&dir, "history");
        let grant = event(&history, "acl-added", "User:service-3").unwrap();
        assert!(is_time(&grant["notBefore"], "2026-01-02T23:59"), "{grant}");
        assert!(is_time(&grant["time"], "2026-01-03T23:59"), "{grant}");
        assert_eq!(event(&history, "acl-added", "User:visitor-3"), None);

        let right = &ask(&dir, "access User:service-3")["rights"][0];
        assert_eq!([&right["sinceAfter"], &right["since"]], [&grant["notBefore"], &grant["time"]]);

        let table = text(&dir, "list acls --where principal=User:service-3 --columns created");
        assert!(
            has_facts(&table, &["2026-01-02 23:59:00 UTC", "2026-01-03 23:59:00 UTC"]),
            "{table}"
        );

        let settings = crate::cli::AUTHORIZER;
        let question =
            format!("access User:visitor-3 topic:topic-3 --operation read {settings} --at");
        assert_eq!(run(&dir, &format!("{question} 2026-01-03T12:05:00Z")).status, 2);
        assert_eq!(run(&dir, &format!("{question} 2026-01-03T23:59:00Z")).status, 1);

        // A time between two snapshots means the earlier one, and the answer says so.
        let diff = ask(&dir, "diff --from 2026-01-03T10:30:00Z --only acls");
        assert_eq!(items(&diff["changes"]).len(), 2);
        let gap = &diff["gaps"][0];
        assert_eq!([&gap["from"], &gap["to"]], [&grant["notBefore"], &grant["time"]]);
    }
}

/// The snapshots of four nights. Broker 1 goes down on the fifth day, of which there is no log.
fn snapshots_ending_in_an_outage() -> (Nights, PathBuf) {
    let nights = Nights::new(4, 4);
    let dir = nights.temp.path().join("snapshots");
    fs::create_dir(&dir).unwrap();
    for day in &nights.days {
        fs::write(dir.join(snapshot_name(day.end, Epoch(1))), &day.snapshot).unwrap();
    }

    let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    let broker = record("RegisterBrokerRecord", 1).set("BrokerId", 1).set("Fenced", true);
    let records = [level.set("FeatureLevel", 14), broker];
    let last = snapshot(Epoch(1), time(5, 1439), time(5, 1439), &records).finish();
    fs::write(dir.join(snapshot_name(nights.days[3].end.plus(20), Epoch(1))), last).unwrap();
    (nights, dir)
}

#[test]
fn an_outage_that_began_in_a_gap_has_two_times() {
    let (nights, dir) = snapshots_ending_in_an_outage();
    let history = ask(&dir, "history");
    let mut intervals = items(&history["intervals"]).iter();
    let outage = intervals.rfind(|it| it["node"] == 1).unwrap();
    assert!(is_time(&outage["notBefore"], "2026-01-04T23:59"), "{outage}");
    assert!(is_time(&outage["start"], "2026-01-05T23:59"), "{outage}");

    let healthy = ask(&dir, "info --at last-healthy").to_string();
    assert!(healthy.contains(&format!("\"offset\":{}", nights.days[3].end.plus(-1))), "{healthy}");
}

#[test]
fn no_format_and_no_gate_passes_over_a_gap() {
    let (_nights, dir) = snapshots_ending_in_an_outage();
    let in_gap = "2026-01-03T12:05:00Z";
    assert_eq!(run(&dir, &format!("audit --at {in_gap}")).status, 2);
    assert_eq!(run(&dir, "audit --at 2026-01-03T23:59:00Z").status, 0);
    for command in ["list acls", "ls"] {
        let answer = ask(&dir, &format!("{command} --at {in_gap}"));
        assert!(is_time(&answer["gaps"][0]["from"], "2026-01-02T23:59"), "{answer}");
    }

    let question = "access --from 2026-01-02T23:59:00Z --to 2026-01-03T23:59:00Z -o";
    let lines = text(&dir, &format!("{question} jsonl"));
    let first: Value = serde_json::from_str(lines.lines().next().unwrap()).unwrap();
    assert!(is_time(&first["gap"]["from"], "2026-01-02T23:59"), "{first}");
    assert!(text(&dir, &format!("{question} csv")).contains(",gap,"));

    // Nothing shows what a topic had when it was deleted.
    assert!(!text(&dir, "history").contains("no configs"));
}

#[test]
fn the_browser_names_a_gap() {
    let (_nights, dir) = snapshots_ending_in_an_outage();
    let mut browser = HeadlessApp::open(&dir).unwrap();
    browser.wait_for_screen();
    for (keys, expected) in [
        (":topic-1", "deleted between"),
        ("<Esc>:2026-01-03T10:00..2026-01-03T11:00<Enter>", "no copy covers that period"),
        (":2026-01-03T10:00<Enter>", "no copy covers that time"),
    ] {
        let screen = browser.press(keys).wait_for_screen();
        assert!(screen.contains(expected), "{screen}");
    }
}

#[test]
fn the_report_has_the_checksum_of_every_bundle() {
    let nights = Nights::new(5, 4);
    let dir = nights.bundles();
    let report = text(&dir, "report --checksums --out -");
    for bundle in walk(&dir) {
        let hash = sha256(&fs::read(&bundle).unwrap());
        assert!(report.contains(&hash), "{}", bundle.display());
    }
}

#[test]
fn a_series_is_no_quorum_but_three_nodes_are() {
    let series = &ask(&Nights::new(4, 4).dir, "audit")["clusters"][0];
    assert_eq!(series["supersededCopies"], 3);
    assert!(series["copies"][0]["path"].as_str().unwrap().contains("day-004"));
    assert_eq!(codes(series), Vec::<&str>::new());
    assert_ne!(crate::cli::safety_of_given_nodes(series), "safe");

    let nights = Nights::new(3, 4);
    assert_eq!(items(&ask(&nights.dir, "audit")["clusters"][0]["copies"]).len(), 3);
    assert!(event(&ask(&nights.dir, "history"), "acl-added", "User:visitor-1").is_some());
}

/// The copies that `audit` has read, and takes for ones that Kafka would not use.
fn unused_copies(cluster: &Value) -> Vec<&str> {
    let assumed = items(&cluster["start"]["assumptions"]).iter();
    let unused = assumed.filter(|it| it["assumption"] == "unused-copy");
    unused.map(|it| it["path"].as_str().unwrap()).collect()
}

#[test]
fn superseded_copy_is_checked_if_log_dirs_names_it() {
    let days: Vec<_> = nights::days(4).take(3).collect();
    for (newer, log_dirs, is_configured) in [
        ("new/data", "ROOT/old/data", true),
        ("new/data", "old/data", true),
        ("old/data.bak", "/var/lib/kafka/data", true),
        ("new/data", "ROOT/new/data", false),
        ("new/data", "/var/lib/kafka/data", false),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path();
        write_log_dir(&root.join("old/data"), 3001, &days[..1]);
        write_log_dir(&root.join(newer), 3001, &days);
        let config = format!("node.id=3001\nlog.dirs={}\n", log_dirs.replace("ROOT", arg(root)));
        for home in subdirs(root) {
            fs::write(home.join("server.properties"), &config).unwrap();
        }

        let cluster = &ask(root, "audit")["clusters"][0];
        assert_eq!(cluster["supersededCopies"] == 1, !is_configured, "{log_dirs}");
        assert_eq!(unused_copies(cluster) == [format!("PATH/{newer}")], is_configured);
    }
}

#[test]
fn superseded_copy_is_checked_if_it_lies_among_current_nodes() {
    let days: Vec<_> = nights::days(4).take(3).collect();
    for (older, newer, neighbor, is_restored) in [
        ("node-1", "backup/node-1", "node-2", true),
        ("backup/node-1", "node-1", "node-2", false),
        ("monday/node-1", "friday/node-1", "friday/node-2", false),
        ("node-1-monday", "node-1-friday", "node-2-friday", false),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path();
        write_log_dir(&root.join(older), 3001, &days[..1]);
        write_log_dir(&root.join(newer), 3001, &days);
        write_log_dir(&root.join(neighbor), 3002, &days);

        let cluster = &ask(root, "audit")["clusters"][0];
        assert_eq!(cluster["supersededCopies"] == 1, !is_restored, "{older}");
        assert_eq!(unused_copies(cluster) == [format!("PATH/{newer}")], is_restored);
    }
}

#[test]
fn another_cluster_and_a_fork_are_named_and_not_merged() {
    let nights = Nights::new(6, 4);
    let expected = text(&nights.complete(), "history -o csv");

    let stranger = nights.dir.join("stranger");
    copy_dir(&nights.dir.join("day-006"), &stranger);
    fs::write(stranger.join("meta.properties"), "version=1\ncluster.id=other\nnode.id=1").unwrap();

    copy_dir(&nights.dir.join("day-002"), &nights.dir.join("clone"));
    let grant = acl(ALLOW, ("*", 3), ("User:mallory", "*"), 3, 3);
    let batch = batch_bytes(nights.days[1].end, Epoch(1), time(3, 60), &[grant]);
    fs::write(nights.segment("clone", 3), batch).unwrap();

    let output = run(&nights.dir, "history -o csv");
    let (doubts, events): (Vec<_>, Vec<_>) =
        output.out.lines().partition(|line| line.contains(",contradiction,"));
    assert_eq!(events, Vec::from_iter(expected.lines()));
    assert_eq!((output.status, doubts.len()), (2, 1));
    assert!(has_facts(&output.err, &["stranger", "other"]), "{}", output.err);
    assert!(has_facts(&output.err, &["clone", &nights.days[1].end.to_string()]), "{}", output.err);
    assert_eq!(run(&nights.dir, "list acls --at 2026-01-03T02:00:00Z").status, 2);
    assert!(!text(&nights.dir, "list acls --at 2026-01-06T02:00:00Z").contains("mallory"));
}

/// The old copy ends with two grants of epoch 1. The new one has epoch 2 at their offsets, and
/// begins `lag` offsets after the first of them.
fn write_copies_with_overwritten_tail(dir: &Path, lag: i64) {
    let mut records = cluster();
    records.pop();
    let mut old = LogBuilder::default();
    old.append(time(1, 0), &records);
    old.append(time(1, 1), &[record("NoOpRecord", 0)]);
    let split = old.end;
    for id in [1, 2] {
        old.append(time(1, 2), &[acl(Uuid([id; 16]), ("t", 3), ("User:never", "*"), 3, 3)]);
    }
    old.write(&dir.join("old"));
    let committed = snapshot(Epoch(1), time(1, 0), time(1, 0), &records).finish();
    fs::write(dir.join("old").join(snapshot_name(split.plus(-1), Epoch(1))), committed).unwrap();

    let mut new = LogBuilder { end: split.plus(lag), ..LogBuilder::default() };
    let (epoch, minute) = if lag > 0 { (Epoch(2), 3) } else { (Epoch(1), 0) };
    let name = snapshot_name(new.end, epoch);
    if lag < 0 {
        new.append(time(1, 1), &[record("NoOpRecord", 0)]);
    }
    new.epoch = Epoch(2);
    for minute in [3, 4, 5, 600] {
        new.append(time(1, minute), &[record("NoOpRecord", 0)]);
    }
    new.write(&dir.join("new"));
    let base = snapshot(epoch, time(1, minute), time(1, minute), &records).finish();
    fs::write(dir.join("new").join(name), base).unwrap();
}

#[test]
fn overwritten_records_are_not_history() {
    for lag in -1..=2 {
        let dir = tempfile::tempdir().unwrap();
        write_copies_with_overwritten_tail(dir.path(), lag);

        let history = ask(dir.path(), "history");
        assert!(event(&history, "acl-added", "User:alice").is_some(), "{lag}");
        assert_eq!(event(&history, "acl-added", "User:never"), None, "{lag}");
        assert_eq!(items(&history["gaps"]).is_empty(), lag <= 0, "{lag}");
        assert!(!text(dir.path(), "list acls --at 2026-01-01T00:02:30Z").contains("never"));
    }
}

#[test]
fn a_disk_that_was_rolled_back_has_both_histories() {
    let path = case("copies/node-reset-to-old-image");
    assert_eq!(codes(&ask(&path, "audit")["clusters"][0]), [Code::RolledBackVoter.as_str()]);
    let history = ask(&path, "history");
    let mut resets = items(&history["events"]).iter().filter(|it| it["event"] == "log-rolled-back");
    assert_eq!(resets.next().unwrap()["offset"], 40);
}

#[test]
fn a_bare_snapshot_hides_no_other_copy() {
    let nights = Nights::new(5, 4);
    let expected = text(&nights.complete(), "history -o csv");
    let day = &nights.days[1];
    for dir in [nights.bundles(), nights.dir.clone()] {
        fs::write(dir.join(snapshot_name(day.end, Epoch(1))), &day.snapshot).unwrap();
        assert_eq!(text(&dir, "history -o csv"), expected);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_gate_passes_without_the_newest_copy() {
    let nights = Nights::new(5, 4);
    let bundles = nights.bundles();
    let newest = bundles.join("day-005.tar.gz");
    let bytes = fs::read(&newest).unwrap();
    let settings = crate::cli::AUTHORIZER;
    let question = &format!("access User:service-5 topic:topic-4 --operation read {settings}");
    for length in [bytes.len() - 100, 60] {
        fs::write(&newest, &bytes[..length]).unwrap();
        assert_eq!(run(&bundles, "diff --from 2026-01-04T20:00:00Z --fail-on high").status, 2);
        assert_eq!(run(&bundles, question).status, 2);
        assert_eq!(run(&bundles, &format!("{question} --at 2026-01-02")).status, 1);
    }
}

#[test]
fn a_right_from_a_gap_is_certain_only_after_it() {
    let nights = Nights::new(8, 4);
    for night in &subdirs(&nights.dir)[2..6] {
        fs::remove_dir_all(night).unwrap();
    }
    let question = "access User:service-5 topic:topic-8 --operation read --from 2026-01-02 --to";
    assert_eq!(run(&nights.dir, &format!("{question} 2026-01-04")).status, 2);
    assert_eq!(run(&nights.dir, &format!("{question} 2026-01-07")).status, 0);
}

#[test]
fn a_snapshot_of_another_cluster_is_no_past() {
    let nights = Nights::new(2, 4);
    let dir = nights.temp.path().join("snapshots");
    fs::create_dir(&dir).unwrap();
    let [first, second] = [0, 1].map(|day| dir.join(snapshot_name(nights.days[day].end, Epoch(1))));
    let foreign = snapshot(Epoch(1), time(1, 1439), time(1, 1439), &cluster()).finish();
    fs::write(&first, &foreign).unwrap();
    fs::write(second, &nights.days[1].snapshot).unwrap();
    assert_eq!(run(&dir, "history").status, 2);
    assert_eq!(run(&dir, "verify").status, 1);
    assert_eq!(run(&dir, "list topics").status, 2);

    fs::write(&first, &nights.days[0].snapshot).unwrap();
    assert_eq!(run(&dir, "list topics").status, 0);
}

#[test]
fn a_snapshot_of_another_cluster_is_not_the_present() {
    let nights = Nights::new(5, 4);
    let topics = text(&nights.dir, "list topics");

    let name = snapshot_name(nights.days[4].end.plus(1000), Epoch(2));
    let foreign = snapshot(Epoch(2), time(9, 0), time(9, 0), &cluster()).finish();
    fs::write(nights.dir.join(&name), &foreign).unwrap();

    let list = run(&nights.dir, "list topics");
    assert_eq!(list.out, topics);
    assert!(list.err.contains(&name), "{}", list.err);
    assert_eq!(items(&ask(&nights.dir, "audit")["clusters"]).len(), 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_question_about_one_day_unpacks_only_what_it_needs() {
    let nights = Nights::new(12, 4);
    let complete = nights.complete();
    let bundles = nights.bundles();

    // A command that unpacks one of these names it as damaged.
    let far_bundles = ["day-001.tar.gz", "day-010.tar.gz"];
    for name in far_bundles {
        let bytes = fs::read(bundles.join(name)).unwrap();
        fs::write(bundles.join(name), &bytes[..bytes.len() - 100]).unwrap();
    }

    let day = "--from 2026-01-05 --to 2026-01-05T23:00:00Z -o csv";
    for question in
        ["history", "history broker:1", "history --only user:visitor-5", "access User:visitor-5"]
    {
        let question = format!("{question} {day}");
        let output = run(&bundles, &question);
        assert_eq!(output.out, text(&complete, &question), "{question}");
        assert!(!output.err.contains(".tar.gz"), "{question}: {}", output.err);
    }

    // The brokers were up from the first day to the last.
    let notes = run(&bundles, &format!("history --intervals {day}")).err;
    assert!(far_bundles.iter().all(|name| notes.contains(name)), "{notes}");
}

#[test]
fn an_older_copy_makes_up_for_damage() {
    let nights = Nights::new(6, 4);
    let mut segment = nights.days[2].segment.clone();
    let position = segment.windows(7).position(|bytes| bytes == b"visitor").unwrap();
    segment[position] ^= 1;
    fs::write(nights.segment("day-004", 3), segment).unwrap();

    assert_eq!(text(&nights.dir, "history -o csv"), text(&nights.complete(), "history -o csv"));
    assert_eq!(run(&nights.dir, "verify").status, 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_receipt_has_hashes_periods_and_gaps() {
    let nights = Nights::new(10, 4);
    let bundles = nights.bundles();
    let bundle = |number: usize| bundles.join(format!("day-{number:03}.tar.gz"));
    assert_eq!(run(&bundles, "verify").status, 0);

    let copy = &ask(&bundle(4), "verify")["receipts"][0]["copies"][0];
    assert_eq!(copy["sha256"], sha256(&fs::read(bundle(4)).unwrap()));
    assert!(is_time(&copy["from"], "2026-01-02T23:59") && is_time(&copy["to"], "2026-01-04T23:59"));
    assert!(copy["packed"].is_string());

    // Only these two have day 7. They keep their beginning, which has their period.
    for number in [7, 8] {
        let bytes = fs::read(bundle(number)).unwrap();
        fs::write(bundle(number), &bytes[..bytes.len() - 100]).unwrap();
    }
    assert_eq!(run(&bundles, "verify").status, 1);
    let receipt = &ask(&bundles, "verify")["receipts"][0];
    let damaged = items(&receipt["copies"]).iter().filter(|copy| copy["problem"].is_string());
    let damaged: Vec<_> = damaged.map(|copy| copy["path"].as_str().unwrap()).collect();
    assert_eq!(damaged, ["PATH/day-007.tar.gz", "PATH/day-008.tar.gz"]);

    let [gap] = items(&receipt["gaps"]) else { panic!("{receipt}") };
    let Day { start: Offset(start), end: Offset(end), .. } = nights.days[6];
    assert_eq!([&gap["firstOffset"], &gap["lastOffset"]], [start, end - 1]);
    let text = run(&bundles, "verify").out;
    let offsets = format!("{start}-{}", end - 1);
    let (_, warning) = text.split_once("warning[history-gap]").unwrap();
    assert!(warning.lines().take(2).any(|line| line.contains(&offsets)), "{text}");

    // A question about another day does not get as far as the damage.
    let page = run(&bundles, "history").out;
    assert!(page.contains("day-007"), "{page}");
    for question in ["history --from 2026-01-02 --to 2026-01-03", "tree --at 2026-01-03"] {
        let output = run(&bundles, question);
        assert!(output.out.contains("topic-2") && !output.err.contains("day-00"), "{}", output.err);
        assert!(!output.out.contains("day-007"), "{}", output.out);
    }
}
