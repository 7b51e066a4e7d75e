//! `:w FILE`.

use super::{DEMO, DYNAMIC, browser, keys, open_overview, open_with_held_tasks};
use crate::export::OutputGuard;
use crate::tui::app::{Effect, Mode, Model};
use crate::tui::headless::parse_keys;
use crate::tui::keymap::Key;
use serde_json::{Value, json};
use std::path::Path;

fn open_writable(path: &str) -> Model {
    let mut model = open_overview(path, (80, 24));
    model.settings.output_guard = Some(OutputGuard::new([]));
    model
}

/// Types `:w` or `:w!`, and returns what the file then has.
fn write(model: &mut Model, command: &str, file: &Path) -> Option<String> {
    keys(model, &format!(":{command} {}<Enter>", file.display()));
    std::fs::read_to_string(file).ok()
}

#[track_caller]
fn saved(model: &mut Model, name: &str) -> String {
    let dir = tempfile::tempdir().unwrap();
    let text = write(model, "w", &dir.path().join(name));
    text.unwrap_or_else(|| panic!("not saved:\n{}", super::text(model)))
}

fn saved_rows(model: &mut Model) -> Vec<Value> {
    saved(model, "t.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Six keys besides the name of the file. The answer is in the demo's README.
#[test]
fn which_topics_were_hit_by_the_outage_saved_as_csv() {
    let mut model = open_writable(DEMO);
    keys(&mut model, "2o");
    assert_eq!(
        Vec::from_iter(saved(&mut model, "hit.csv").lines()),
        [
            "topic,was,from,how long,cause",
            "audit,offline,2026-12-07T16:57:02Z,for at least 48m so far,broker 2 down"
        ]
    );

    // The rolling restart hit it too, and the deletion of a topic hit nothing.
    keys(&mut model, "1o");
    assert_eq!(saved_rows(&mut model).len(), 2);
    keys(&mut model, "22ko");
    assert_eq!(saved_rows(&mut model).len(), 0);
}

#[test]
fn file_has_the_filter_the_order_and_typed_values() {
    let mut model = open_writable(DEMO);
    keys(&mut model, ":partitions<Enter>/^audit$|^__consumer_offsets$<Enter>");
    let rows = saved_rows(&mut model);
    assert_eq!(rows.len(), 1 + 12);
    assert_eq!(rows[0]["topic"], "audit");
    assert_eq!(rows[0]["leader"], Value::Null);
    assert_eq!(rows[0]["replicas"], json!([2]));

    let markdown = saved(&mut model, "t.md");
    assert_eq!(markdown.lines().count(), 2 + rows.len());
    assert!(markdown.lines().nth(2).unwrap().starts_with("| audit | 0 |"), "{markdown}");
}

#[test]
fn every_table_is_saved_with_all_rows_and_distinct_column_names() {
    let mut model = open_writable(DEMO);
    for typed in
        ["a", "2", "3", "4", "4", "4", "55", "6", "6", "6", ":9:00..<Enter>", ":features<Enter>"]
    {
        keys(&mut model, typed);
        let rows = saved_rows(&mut model);
        assert_eq!(rows.len(), browser(&model).active_view().list_cursor().len(), "{typed}");

        let csv = saved(&mut model, "t.csv");
        let names = Vec::from_iter(csv.lines().next().unwrap().split(','));
        assert!(!names.contains(&""), "{names:?}");
        assert_eq!(rows[0].as_object().unwrap().len(), names.len(), "{names:?}");
    }
}

#[test]
fn short_times_are_saved_with_date_and_zone() {
    let mut model = open_writable(DEMO);
    keys(&mut model, ":access<Enter>/invoices.v2<Enter>");
    let rows = saved_rows(&mut model);
    assert_eq!(rows[0]["since"], "2026-12-07T15:21:30Z");
    assert_eq!(rows[0]["until"], Value::Null);
}

#[test]
fn secrets_stay_masked() {
    let mut model = open_writable(DYNAMIC);
    for typed in [":list configs<Enter>", "8"] {
        keys(&mut model, &format!("{typed}/keystore.password<Enter>"));
        for name in ["t.csv", "t.jsonl", "t.md"] {
            let text = saved(&mut model, name);
            assert!(text.lines().last().unwrap().contains("redacted"), "{text}");
        }
    }
}

#[test]
fn nothing_is_written_among_the_inputs_or_over_a_file() {
    let temp = tempfile::tempdir().unwrap();
    let node = temp.path().join("node");
    let metadata = node.join("__cluster_metadata-0");
    std::fs::create_dir_all(&metadata).unwrap();
    for file in
        ["meta.properties", "__cluster_metadata-0/00000000000000000158-0000000001.checkpoint"]
    {
        std::fs::copy(Path::new(DYNAMIC).join(file), node.join(file)).unwrap();
    }
    let link = temp.path().join("link");
    std::os::unix::fs::symlink(&metadata, &link).unwrap();

    let mut model = open_writable(node.to_str().unwrap());
    keys(&mut model, "3");
    for dir in [&node, &metadata, &link] {
        assert_eq!(write(&mut model, "w!", &dir.join("t.csv")), None, "{dir:?}");
    }

    let beside = temp.path().join("t.csv");
    std::fs::write(&beside, "mine").unwrap();
    assert_eq!(write(&mut model, "w", &beside).unwrap(), "mine");
    assert!(model.status_message.as_ref().unwrap().contains(":w!"));
    assert!(write(&mut model, "w!", &beside).unwrap().contains("orders"));

    assert_eq!(write(&mut model, "w", &temp.path().join("t.xls")), None);
    assert!(matches!(model.mode, Mode::Prompt { hint: Some(_), .. }));
}

#[test]
fn saving_waits_for_the_rows_and_quitting_for_the_file() {
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("t.csv");
    let (mut model, tasks) = open_with_held_tasks(DEMO);
    model.settings.output_guard = Some(OutputGuard::new([]));

    for key in parse_keys(&format!("3:w {}<Enter>", file.display())) {
        assert_eq!(model.handle_key(key), None);
    }
    assert_eq!(model.handle_key(Key::Char('q')), None);
    assert_eq!(tasks.run_all(&mut model), Some(Effect::Quit));
    assert_eq!(std::fs::read_to_string(file).unwrap().lines().count(), 1 + 20);
}
