//! A step in time and a further query are cut from what the browser or the prompt has read, and
//! show what reading the files again would show.

use crate::cli::{arg, command, kraftlens};
use crate::support::builder::{
    LogBuilder, T, WRITE_TIME, broker, config, feature, partition, partition_change, producer_ids,
    snapshot, topic,
};
use crate::support::random_history::random::Random;
use crate::support::{samples, sweep};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::log::PassCounts;
use kraftlens::internal::log::writer::snapshot_name;
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::internal::tui::HeadlessApp;
use std::fs;
use std::path::Path;
use std::time::Duration;
use tempfile::TempDir;

const BROKERS: [i32; 3] = [1, 2, 3];
/// Enough for a replay to leave a checkpoint.
const BATCHES: i64 = 1_300;
const NEVER: Duration = Duration::from_hours(1);

struct Partition {
    replicas: Vec<i32>,
    isr: Vec<i32>,
    leader: i32,
    leader_epoch: i32,
    partition_epoch: i32,
}

/// Brokers that fail and return at random, with one topic.
struct Cluster {
    fenced: Vec<i32>,
    partitions: Vec<Partition>,
    retention_ms: i64,
    next_producer_id: i64,
}

impl Cluster {
    fn new() -> Self {
        let partition = |replicas: &[i32]| Partition {
            replicas: replicas.to_vec(),
            isr: replicas.to_vec(),
            leader: replicas[0],
            leader_epoch: 0,
            partition_epoch: 0,
        };
        let partitions = vec![partition(&[1, 2, 3]), partition(&[2, 3]), partition(&[3])];
        Self { fenced: Vec::new(), partitions, retention_ms: 1, next_producer_id: 0 }
    }

    fn retention(&self) -> RecordBuilder {
        config(2, "t", "retention.ms", Some(&self.retention_ms.to_string()))
    }

    fn records(&self) -> Vec<RecordBuilder> {
        let mut records = vec![feature("metadata.version", 29)];
        for id in BROKERS {
            records.push(broker(id, 0, 33, "a", &[]).set("Fenced", self.fenced.contains(&id)));
        }
        records.push(topic("t", T));
        for (id, state) in (0..).zip(&self.partitions) {
            let record = partition(T, id, &state.replicas)
                .set("Isr", state.isr.clone())
                .set("Leader", state.leader)
                .set("LeaderEpoch", state.leader_epoch)
                .set("PartitionEpoch", state.partition_epoch);
            records.push(record);
        }
        records.push(config(2, "t", "min.insync.replicas", Some("2")));
        records.extend([self.retention(), producer_ids(self.next_producer_id)]);
        records
    }

    fn next_batch(&mut self, random: &mut Random) -> Vec<RecordBuilder> {
        match random.below(100) {
            0..3 => self.toggle_broker(*random.pick(&BROKERS)),
            3..6 => {
                self.retention_ms += 1;
                vec![self.retention()]
            }
            _ => {
                self.next_producer_id += 1000;
                vec![producer_ids(self.next_producer_id)]
            }
        }
    }

    fn toggle_broker(&mut self, id: i32) -> Vec<RecordBuilder> {
        let returns = self.fenced.contains(&id);
        self.fenced.retain(|other| *other != id);
        if !returns {
            self.fenced.push(id);
        }
        let change = record("BrokerRegistrationChangeRecord", 1)
            .set("BrokerId", id)
            .set("BrokerEpoch", 10i64)
            .set("Fenced", if returns { -1i8 } else { 1 });

        let mut records = vec![change];
        for (number, partition) in (0..).zip(&mut self.partitions) {
            let mut isr = partition.replicas.clone();
            isr.retain(|replica| !self.fenced.contains(replica));
            // Without a leader, only the last member of the ISR can bring the partition back.
            if !partition.isr.iter().any(|replica| isr.contains(replica)) {
                isr.clear();
            }
            let mut live_members = partition.isr.iter().filter(|replica| isr.contains(replica));
            let leader = live_members.next().copied().unwrap_or(-1);
            if isr.is_empty() {
                isr.clone_from(&partition.isr);
            }
            if isr == partition.isr && leader == partition.leader {
                continue;
            }

            let mut change = partition_change(number).set("Isr", isr.clone());
            if leader != partition.leader {
                change = change.set("Leader", leader);
                partition.leader_epoch += 1;
            }
            partition.isr = isr;
            partition.leader = leader;
            partition.partition_epoch += 1;
            records.push(change);
        }
        records
    }
}

/// A directory as Kafka's retention leaves it: most of its records are older than its one snapshot.
/// Also returns the last offset of each batch.
fn write_log(random: &mut Random) -> (TempDir, Vec<i64>) {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new();
    let mut log = LogBuilder::default();
    log.append(WRITE_TIME, &cluster.records());
    log.batches.clear();

    let mut offsets = Vec::new();
    for batch in 1..=BATCHES {
        let time = Timestamp(WRITE_TIME.0 + batch * 20_000);
        log.append(time, &cluster.next_batch(random));
        offsets.push(log.end.0 - 1);
        if batch == BATCHES - 100 {
            let bytes = snapshot(log.epoch, time, time, &cluster.records()).finish();
            fs::write(dir.path().join(snapshot_name(log.end, log.epoch)), bytes).unwrap();
        }
    }
    log.write(dir.path());
    (dir, offsets)
}

/// Presses keys, and returns what it has taken until their screen is complete.
fn count(browser: &mut HeadlessApp, keys: &str) -> PassCounts {
    let before = browser.pass_counts();
    browser.press(keys).wait_for_screen();
    browser.pass_counts().since(before)
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn ten_steps_show_no_verdict_and_read_nothing_again() {
    let (dir, _) = write_log(&mut Random::new(1));
    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    let first = browser.wait_for_screen();
    let verdict = first.lines().nth(2).unwrap();
    assert_eq!(browser.pass_counts().undos, 1);

    browser.delay_verdicts(NEVER);
    let before = browser.pass_counts();
    for _ in 0..10 {
        let screen = browser.press("K").wait_for_state();
        assert!(screen.contains("Checking the cluster …") && !screen.contains(verdict), "{screen}");
        assert!(screen.contains("Latest events") && !screen.contains("o problems"), "{screen}");
    }

    // The first state before the snapshot begins with the oldest records.
    let counts = browser.pass_counts().since(before);
    assert_eq!((counts.snapshot_loads, counts.undos, counts.comparisons), (0, 0, 0), "{counts:?}");
    assert!(counts.replays <= 1 && counts.resumed_replays == 10, "{counts:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_moment_is_audited_once_and_from_a_checkpoint() {
    let (dir, _) = write_log(&mut Random::new(1));
    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    browser.wait_for_screen();

    // A broker's page needs the diagnosis too, and the index of the history.
    browser.press("4").wait_for_screen();
    browser.press("K").wait_for_screen();
    let counts = count(&mut browser, "J");
    assert_eq!((counts.undos, counts.comparisons), (0, 1), "{counts:?}");
    assert!(counts.resumed_replays >= 2, "{counts:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn queries_in_the_timeline_replay_nothing_again() {
    let (dir, _) = write_log(&mut Random::new(1));
    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    browser.press("2").wait_for_screen();

    let first = count(&mut browser, "/severity = error<Enter>");
    assert_eq!((first.snapshot_loads, first.undos, first.replays), (0, 0, 0), "{first:?}");
    assert_eq!(count(&mut browser, "<Esc>/interval = offline<Enter>"), PassCounts::default());
    assert!(!browser.saved_rows().unwrap().is_empty());
}

/// Goes to random moments, in any order, with a browser that keeps its reading and with one that
/// replays everything.
fn check_moments(seed: u64) {
    let mut random = Random::new(seed);
    let (dir, offsets) = write_log(&mut random);
    let mut browsers = [
        HeadlessApp::open_inline(dir.path()).unwrap(),
        HeadlessApp::open_without_checkpoints(dir.path()).unwrap(),
    ];

    for moment in 0..6 {
        // Half of them are after the first checkpoint.
        let candidates = if moment % 2 == 0 { &offsets[1_030..] } else { &offsets[..] };
        let offset = random.pick(candidates);
        let page = random.pick(&["topic:t", "broker:3", "partition:t-1"]);
        for keys in [format!("11:@{offset}<Enter>"), format!(":{page}<Enter>")] {
            let [kept, fresh] = browsers.each_mut().map(|it| it.press(&keys).wait_for_screen());
            assert_eq!(kept, fresh, "seed {seed}, at {offset}");
        }
    }

    let [kept, fresh] = browsers.map(|browser| browser.pass_counts());
    assert!(kept.resumed_replays > 0 && fresh.resumed_replays == 0, "{kept:?} {fresh:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn moments_in_any_order_equal_fresh_ones() {
    for seed in sweep::requested_seeds().unwrap_or(1..=2) {
        check_moments(seed);
    }
}

fn run_at_prompt(dir: &Path, lines: &[String]) -> String {
    let script = tempfile::NamedTempFile::new().unwrap();
    fs::write(&script, lines.join("\n") + "\n").unwrap();
    let mut shell = command();
    shell.args(["shell", arg(dir)]).stdin(script.reopen().unwrap());
    String::from_utf8(shell.output().unwrap().stdout).unwrap()
}

#[test]
fn queries_at_the_prompt_equal_the_commands() {
    for seed in sweep::requested_seeds().unwrap_or(0..=sweep::quick_or_full(0, 8)) {
        let mut random = Random::new(seed);
        let (dir, offsets) = write_log(&mut random);
        let to = random.pick(&offsets[600..]);
        let queries = [
            "-o jsonl".to_owned(),
            format!("--intervals --to {to} -o jsonl"),
            "--intervals --count-by interval".to_owned(),
        ];

        let mut expected = String::new();
        for query in &queries {
            let args = ["history", arg(dir.path())].into_iter().chain(query.split(' '));
            expected += &kraftlens(args).out;
        }
        assert!(expected.contains("offline"), "{expected}");
        let lines = queries.map(|query| format!("history {query}"));
        assert_eq!(run_at_prompt(dir.path(), &lines), expected, "seed {seed}");
    }
}

#[test]
fn escape_brings_back_the_rights_from_before_a_filter() {
    let path = samples().join("aged/whole");
    let mut browser = HeadlessApp::open_inline(&path).unwrap();
    browser.press("6");
    let all = browser.saved_rows().unwrap();

    for filter in ["/alice<Enter>", "/operation = READ<Enter>"] {
        assert_ne!(browser.press(filter).saved_rows().unwrap(), all);
        assert_eq!(browser.press("<Esc>").saved_rows().unwrap(), all);
    }

    // Those rows belong to one moment. The contractor's ACL came later.
    browser.press("/alice<Enter>:@700<Enter><Esc>");
    assert!(all.contains("contractor") && !browser.saved_rows().unwrap().contains("contractor"));
}
