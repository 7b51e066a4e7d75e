//! The grid of broker configs.

use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::log::ServerProperties;
use crate::log::writer::{BatchWriter, segment_name};
use crate::record::{RecordBuilder, record};
use crate::tui::ReadOptions;
use crate::tui::app::{Action, Model};
use crate::tui::data::context::LoadedState;
use crate::tui::task::TaskProgress;
use crate::tui::tests::{DEMO, hue, keys, line_with, open_overview, screen, text};
use ratatui::style::Color;

fn dynamic_config(broker: &str, key: &str, value: &str) -> RecordBuilder {
    let config = record("ConfigRecord", 0).set("ResourceType", 4i8).set("ResourceName", broker);
    config.set("Name", key).set("Value", value)
}

/// The Configs tab of 50 brokers on released Kafka. `file` gives a broker's server.properties.
fn open_configs(configs: &[RecordBuilder], file: fn(i32) -> Option<&'static str>) -> Model {
    let dir = tempfile::tempdir().unwrap();
    let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    let mut records = vec![level.set("FeatureLevel", 14i16)];
    let mut options = ReadOptions::default();
    for id in 1..=50 {
        records.push(record("RegisterBrokerRecord", 0).set("BrokerId", id).set("Fenced", false));
        if let Some(text) = file(id) {
            let text = format!("process.roles=broker\nnode.id={id}\nlisteners=A://:1\n{text}\n");
            let path = format!("{id}.properties");
            let file = ServerProperties::parse(path.as_ref(), text.as_bytes());
            options.server_properties.push(file.unwrap());
        }
    }

    let mut bytes = Vec::new();
    for (offset, record) in (0..).zip(records.iter().chain(configs)) {
        let batch = BatchWriter::new(Offset(offset), Epoch(1), Timestamp(1_767_225_600_000));
        batch.record(None, Some(&record.to_bytes().unwrap())).write(&mut bytes);
    }
    std::fs::write(dir.path().join(segment_name(Offset(0))), bytes).unwrap();

    let paths = [dir.path().to_owned()];
    let loaded = LoadedState::open(&paths, None, &options, &TaskProgress::default());
    let mut model = crate::tui::tests::loading_model((80, 24));
    model.update(Action::Loaded(Box::new(Ok(loaded.unwrap()))));
    keys(&mut model, "5");
    model
}

/// The cells of the first line that has this text.
fn cells(model: &Model, text: &str) -> Vec<String> {
    let (_, line) = line_with(model, &[text]);
    let cells = line.trim_matches(['┃', '▐']).split("  ").map(str::trim);
    cells.filter(|cell| !cell.is_empty()).map(str::to_owned).collect()
}

/// The highlighted text of the first line that has this text.
fn odd_values(model: &Model, text: &str) -> String {
    let (row, _) = line_with(model, &[text]);
    let terminal = screen(model);
    let cells = (4..79).map(|column| &terminal.backend().buffer()[(column, row)]);
    cells.filter(|cell| hue(cell) == Color::Yellow).map(|cell| cell.symbol()).collect()
}

#[test]
fn brokers_that_agree_share_a_column() {
    let mut model = open_configs(&[dynamic_config("3", "num.io.threads", "16")], |id| match id {
        2 => Some("background.threads=5"),
        5 => None,
        _ => Some(""),
    });
    assert_eq!(cells(&model, "  key  "), ["key", "1, 4, 6-50", "2", "3", "5"]);
    assert_eq!(cells(&model, "background.threads"), ["! background.threads", "10", "5", "10", "?"]);
    assert_eq!(cells(&model, "num.io.threads  "), ["! num.io.threads", "8", "8", "16*", "?"]);
    assert_eq!(odd_values(&model, "background.threads"), "5");
    assert_eq!(odd_values(&model, "num.io.threads  "), "16");

    // A key that every node has for itself does not split the columns.
    keys(&mut model, "a");
    assert_eq!(cells(&model, "node.id"), ["node.id", "per node", "2", "3", "?"]);
}

#[test]
fn exceptions_are_listed_if_the_columns_do_not_fit() {
    let dynamic = [dynamic_config("17", "log.retention.ms", "3600000")];
    let model = open_configs(&dynamic, |id| match id {
        3 => Some("log.retention.ms=604800000\nbackground.threads=5"),
        8 => Some("log.retention.ms=604800000\nnum.io.threads=16"),
        12 => Some("log.retention.ms=604800000\nmessage.max.bytes=1048576"),
        23 => Some("log.retention.ms=604800000\nauto.create.topics.enable=false"),
        31 => Some("log.retention.ms=604800000\ntransaction.state.log.replication.factor=2"),
        40 => Some("log.retention.ms=604800000\nnum.network.threads=6"),
        46..=50 => Some("log.retention.ms=604800000\nnum.replica.fetchers=2"),
        _ => Some("log.retention.ms=604800000"),
    });
    for expected in [
        ["! auto.create.topics.enable", "true", "false on 23"],
        ["! background.threads", "10", "5 on 3"],
        ["! log.retention.ms", "7 days", "1 hour on 17, dynamic"],
        // Both are 1.0 MiB.
        ["! message.max.bytes", "1048588", "1048576 on 12"],
        ["! num.io.threads", "8", "16 on 8"],
        ["! num.network.threads", "3", "6 on 40"],
        ["! num.replica.fetchers", "1", "2 on 46-50"],
        ["! transaction.state.log.replication.factor", "3", "2 on 31"],
    ] {
        assert_eq!(cells(&model, &format!("{}  ", expected[0])), expected, "{}", text(&model));
    }
}

#[test]
fn a_controller_shows_what_its_file_sets() {
    // The later lines win, so broker 50 has no file, and controller 100 has one.
    let mut model = open_configs(&[], |id| match id {
        50 => Some("process.roles=controller\nnode.id=100\nnum.io.threads=2"),
        _ => Some(""),
    });
    assert_eq!(cells(&model, "  key  "), ["key", "1-49", "50", "100"]);
    assert_eq!(cells(&model, "process.roles  "), ["process.roles", "broker", "?", "controller"]);

    // A controller needs fewer threads, so this is no difference.
    assert_eq!(cells(&model, "num.io.threads  "), ["num.io.threads", "8", "?", "2"]);
    keys(&mut model, "/num.io<Enter><Enter>G");
    line_with(&model, &["On controller 100"]);
}

#[test]
fn one_known_value_is_no_difference() {
    let password = "listener.name.plaintext.ssl.keystore.password";
    let configs =
        [dynamic_config("1", password, "hunter2"), dynamic_config("1", "num.io.threads", "16")];
    let mut model = open_configs(&configs, |_| None);
    assert_eq!(cells(&model, "  listener"), [password, "?", "[redacted]*"]);
    assert_eq!(cells(&model, "num.io.threads"), ["num.io.threads", "?", "16*"]);

    keys(&mut model, "yv");
    assert_eq!(model.copied_texts, [] as [&str; 0]);
}

#[test]
fn keys_hints_and_dates_keep_their_middle() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, "5");
    line_with(&model, &["Press a to show", "more."]);
    keys(&mut model, "/remote.log.manager<Enter>");
    line_with(&model, &["┃", "remote.log.manager.copy.max.bytes.per.second"]);

    let mut model = open_overview("tests/data/cases/upgrades/blocked-by-old-controllers", (80, 24));
    let cut_date = regex::Regex::new("[0-9-]…[0-9]").unwrap();
    for typed in ["1", "44"] {
        keys(&mut model, typed);
        let screen = text(&model);
        assert!(!cut_date.is_match(&screen), "{screen}");
    }
}

#[test]
fn long_keys_leave_room_for_every_broker() {
    let mut model = open_overview("sample-snapshots/static-configs-by-draft/after", (80, 24));
    keys(&mut model, "5a");
    assert_eq!(cells(&model, "  key  "), ["key", "1", "2", "3"]);
}

#[test]
fn scrolling_right_keeps_the_only_value() {
    let mut model = open_overview("sample-snapshots/broken", (80, 24));
    keys(&mut model, "5l");
    assert_eq!(cells(&model, "  node.id  "), ["node.id", "1"]);
}
