//! A node that runs and then dies. The tests play Kafka: they own the log, the lock and the clock.

use super::{browser, hue, keys, line_with, loading_model, screen, text};
use crate::base::ids::{Epoch, Offset, Timestamp, Uuid};
use crate::log::LogOptions;
use crate::log::writer::{BatchWriter, segment_name};
use crate::record::{RecordBuilder, record};
use crate::source::LiveProbe;
use crate::tui::ReadOptions;
use crate::tui::app::{Action, Model};
use crate::tui::data::context::LoadedState;
use crate::tui::task::TaskProgress;
use ratatui::style::Color;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use tempfile::TempDir;

#[derive(Debug)]
struct Machine {
    clock_ms: AtomicI64,
    is_kafka_running: AtomicBool,
}

impl LiveProbe for Machine {
    fn is_locked(&self, _: &Path) -> bool {
        self.is_kafka_running.load(Ordering::Relaxed)
    }

    fn now(&self) -> Timestamp {
        Timestamp(self.clock_ms.load(Ordering::Relaxed))
    }

    fn pause(&self) {}
}

struct Node {
    machine: Arc<Machine>,
    dir: TempDir,
    next_offset: i64,
    /// How far the leader's clock is ahead of the machine's.
    skew_ms: i64,
    model: Model,
}

impl Node {
    fn open(is_running: bool) -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("__cluster_metadata-0")).unwrap();
        let meta = "version=1\nnode.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n";
        std::fs::write(dir.path().join("meta.properties"), meta).unwrap();
        std::fs::write(dir.path().join(".lock"), "").unwrap();
        let machine = Arc::new(Machine {
            clock_ms: AtomicI64::new(1_767_225_600_000),
            is_kafka_running: AtomicBool::new(is_running),
        });
        let mut node =
            Self { machine, dir, next_offset: 0, skew_ms: 0, model: loading_model((80, 24)) };

        let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
        node.append(&level.set("FeatureLevel", 14i16));
        node.append(&record("RegisterBrokerRecord", 0).set("BrokerId", 2).set("Fenced", false));

        let mut log = LogOptions::default();
        log.internal.live_probe = Some(node.machine.clone());
        let options = ReadOptions { log, ..ReadOptions::default() };
        let paths = [node.dir.path().to_owned()];
        let loaded = LoadedState::open(&paths, None, &options, &TaskProgress::default());
        node.model.update(Action::Loaded(Box::new(Ok(loaded.unwrap()))));
        node.wait_seconds(0);
        node
    }

    fn append(&mut self, record: &RecordBuilder) {
        let mut bytes = Vec::new();
        let time = Timestamp(self.machine.now().0 + self.skew_ms);
        let batch = BatchWriter::new(Offset(self.next_offset), Epoch(1), time);
        batch.record(None, Some(&record.to_bytes().unwrap())).write(&mut bytes);
        self.next_offset += 1;

        let segment = self.dir.path().join("__cluster_metadata-0").join(segment_name(Offset(0)));
        let file = std::fs::File::options().create(true).append(true).open(segment);
        file.unwrap().write_all(&bytes).unwrap();
    }

    fn wait_seconds(&mut self, seconds: i64) {
        self.machine.clock_ms.fetch_add(seconds * 1000, Ordering::Relaxed);
        // The first tick finds out what has happened, and the second acts on it.
        for _ in 0..2 {
            self.model.update(Action::Tick(self.machine.now()));
        }
    }

    fn idle_for_seconds(&mut self, seconds: i64) {
        for _ in 0..seconds {
            self.append(&record("NoOpRecord", 0));
            self.wait_seconds(1);
        }
    }

    /// Whether any cell above the panels has this color.
    fn heading_has(&self, color: Color) -> bool {
        let (panels, _) = line_with(&self.model, &["Brokers"]);
        let terminal = screen(&self.model);
        let mut cells = terminal.backend().buffer().content().iter().take(80 * usize::from(panels));
        cells.any(|cell| hue(cell) == color)
    }
}

#[test]
fn node_is_followed_from_the_start_and_turns_red_when_it_dies() {
    let mut node = Node::open(true);
    node.idle_for_seconds(23);
    line_with(&node.model, &["live, last record 1s ago"]);
    line_with(&node.model, &["F pause"]);

    node.append(&record("TopicRecord", 0).set("Name", "new").set("TopicId", Uuid([7; 16])));
    node.wait_seconds(3);
    assert!(browser(&node.model).ctx.state.image().topics().by_name("new").is_some());
    line_with(&node.model, &["live, last record 3s ago"]);

    // It still holds its lock.
    node.wait_seconds(7);
    line_with(&node.model, &["! no record for 10s"]);
    assert!(!node.heading_has(Color::Green), "{}", text(&node.model));

    node.machine.is_kafka_running.store(false, Ordering::Relaxed);
    node.wait_seconds(90);
    line_with(&node.model, &["✗ no record for 1m 40s"]);
    line_with(&node.model, &["✗ This node has stopped"]);
    assert!(node.heading_has(Color::Red) && !node.heading_has(Color::Green));
    line_with(&node.model, &[" 2 ", "last seen up"]);
    line_with(&node.model, &["┃ ✗ This node has stopped"]);

    node.machine.is_kafka_running.store(true, Ordering::Relaxed);
    node.idle_for_seconds(1);
    line_with(&node.model, &["● live"]);
    assert!(!text(&node.model).contains("has stopped") && !text(&node.model).contains("last seen"));
}

#[test]
fn age_counts_from_when_the_log_grew_whatever_the_leaders_clock_says() {
    for skew_ms in [-30_000, 30_000] {
        let mut node = Node::open(true);
        node.skew_ms = skew_ms;
        node.idle_for_seconds(10);
        line_with(&node.model, &["● live"]);

        node.wait_seconds(10);
        line_with(&node.model, &["! no record for 1"]);
    }
}

#[test]
fn old_records_that_are_read_after_a_pause_are_no_sign_of_life() {
    let mut node = Node::open(true);
    keys(&mut node.model, "F");
    node.idle_for_seconds(2);
    node.wait_seconds(29);

    keys(&mut node.model, "F");
    node.wait_seconds(0);
    line_with(&node.model, &["! no record for 30s"]);
}

#[test]
fn going_back_pauses_and_one_key_resumes() {
    for resume in ["F", "E"] {
        let mut node = Node::open(true);
        node.idle_for_seconds(2);
        keys(&mut node.model, ":@1<Enter>");
        node.idle_for_seconds(20);
        assert_eq!(browser(&node.model).ctx.log_position.offset, Offset(1));
        line_with(&node.model, &["paused, 22s ago"]);
        line_with(&node.model, &["F resume"]);

        keys(&mut node.model, resume);
        node.wait_seconds(0);
        assert_eq!(browser(&node.model).ctx.log_position.offset.0, node.next_offset - 1);
        line_with(&node.model, &["● live"]);
    }
}

#[test]
fn open_prompt_is_not_mistaken_for_a_dead_node() {
    let mut node = Node::open(true);
    keys(&mut node.model, ":");
    node.idle_for_seconds(20);
    line_with(&node.model, &["not up to date"]);

    keys(&mut node.model, "<Esc>");
    node.wait_seconds(0);
    line_with(&node.model, &["● live"]);
}

#[test]
fn copy_of_a_node_is_not_followed() {
    let mut node = Node::open(false);
    node.wait_seconds(60);
    assert!(browser(&node.model).time_travel.following.is_none());
    assert!(!text(&node.model).contains("no record for"));
}

#[test]
fn log_that_grows_without_a_lock_is_followed() {
    let mut node = Node::open(false);
    node.wait_seconds(60);
    // As on a follower that is catching up.
    node.skew_ms = -50_000;
    node.idle_for_seconds(1);
    line_with(&node.model, &["● live"]);

    node.wait_seconds(10);
    line_with(&node.model, &["! no record for 10s"]);
    assert!(!node.heading_has(Color::Green), "{}", text(&node.model));
}

#[test]
fn durations_count_with_the_clock() {
    let mut node = Node::open(true);
    node.model.update(Action::Resize(120, 40));
    node.append(&record("RegisterBrokerRecord", 0).set("BrokerId", 3).set("Fenced", false));
    node.idle_for_seconds(1);
    node.append(&record("FenceBrokerRecord", 0).set("Id", 2));
    node.idle_for_seconds(24);
    line_with(&node.model, &["✗ 2", "down 24s"]);
    // An event lasts up to the last record.
    line_with(&node.model, &["broker 2 stopped or down for at least 23s"]);

    node.wait_seconds(2);
    line_with(&node.model, &["✗ 2", "down 26s"]);

    keys(&mut node.model, ":broker:2<Enter>");
    node.idle_for_seconds(4);
    line_with(&node.model, &["broker 2 stopped or down for at least 29s"]);
}
