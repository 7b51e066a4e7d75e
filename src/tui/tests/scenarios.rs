//! Typical questions, each answered within ten keys on a small terminal. The expected answers are
//! in the demo's README.

use super::{DEMO, breadcrumbs, browser, keys, line_with, open_overview, selection};
use crate::tui::app::Model;
use crate::tui::headless::parse_keys;

#[track_caller]
fn demo_after_keys(typed: &str) -> Model {
    assert!(parse_keys(typed).len() <= 10, "{typed}");
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, typed);
    model
}

#[test]
fn why_a_partition_is_offline_and_since_when() {
    line_with(&demo_after_keys(""), &["✗ 2", "down 48m"]);
    let model = demo_after_keys(":audit 0<Enter>");
    assert_eq!(selection(&model).0, "/image/topics/byName/audit/0");
    line_with(&model, &["down", "broker 2"]);
    line_with(&model, &["16:57:02"]);
    let model = demo_after_keys("<Enter>");
    line_with(&model, &["16:57:02"]);
    line_with(&model, &["offline", "audit-0"]);
}

#[test]
fn which_controllers_were_decommissioned_or_removed() {
    line_with(&demo_after_keys(""), &["! 3000", "decommissioned"]);
    let model = demo_after_keys("44GdG");
    line_with(&model, &["! 3000", "10:52:40"]);
    line_with(&model, &["10:40:15"]);
    let mut model = open_overview(super::DYNAMIC, (80, 24));
    keys(&mut model, "44");
    line_with(&model, &["3003", "removed", "06:05:07"]);
}

#[test]
fn which_static_configs_differ_and_what_is_effective() {
    let (heading, ids) = line_with(&demo_after_keys("5"), &["  key  ", "1, 2  3"]);
    let (row, values) = line_with(&demo_after_keys("5"), &["! num.io.threads", "8     2"]);
    assert_eq!((row, values.find('8')), (heading + 1, ids.find('1')));

    let model = demo_after_keys("5j");
    line_with(&model, &["min.insync.replicas", "2*    2*", "static values differ"]);
    line_with(&model, &["On broker 2"]);
    line_with(&model, &["▶ dynamic, all brokers", "2"]);
}

#[test]
fn what_configs_a_deleted_topic_had() {
    line_with(&demo_after_keys(":invoices<Enter>"), &["invoices was deleted"]);
    line_with(&demo_after_keys("2k "), &["no configs"]);
    // This one got its config at offset 48.
    let mut model = open_overview(super::DYNAMIC, (80, 24));
    keys(&mut model, "2/delet<Enter> ");
    line_with(&model, &["topic doomed deleted"]);
    line_with(&model, &["retention.bytes", "1048576"]);
}

#[test]
fn how_long_the_rolling_restart_took_and_what_was_offline() {
    let model = demo_after_keys("2/rolli<Enter> ");
    line_with(&model, &["12:24:00", "44m"]);
    line_with(&model, &["audit-0", "offline", "6m"]);
}

#[test]
fn what_changed_since_the_morning() {
    let mut model = demo_after_keys(":9:00..<Enter>");
    assert_eq!(breadcrumbs(&model), "changes");
    keys(&mut model, "/invoices<Enter>");
    line_with(&model, &["- topic invoices"]);
}

#[test]
fn event_opens_its_moment_and_changes() {
    let has_invoices =
        |model: &Model| browser(model).ctx.state.image().topics().by_name("invoices").is_some();
    let mut model = demo_after_keys("2kD");
    line_with(&model, &["- topic invoices"]);
    assert!(browser(&model).ctx.log_position.is_end);
    keys(&mut model, "<Esc>k<Enter>");
    assert_eq!((&*breadcrumbs(&model), has_invoices(&model)), ("overview", true));
    keys(&mut model, "<Esc>j<Enter>");
    assert!(!has_invoices(&model));
    // Going to an event's displayed time includes that event.
    keys(&mut model, ":15:36:18<Enter>");
    assert!(has_invoices(&model));
    keys(&mut model, ":15:36:19<Enter>");
    assert!(!has_invoices(&model));
}

#[test]
fn lanes_zoom_around_cursor() {
    let down = |model: &Model| line_with(model, &["broker 2", "×"]).1.matches('×').count();
    assert!(down(&demo_after_keys("2++")) >= 3 * down(&demo_after_keys("2")));
    assert_eq!(down(&demo_after_keys("2++--")), down(&demo_after_keys("2")));
    // A column is about eight minutes, and the event before the outage is 81 minutes earlier.
    assert_eq!(selection(&demo_after_keys("2h")).0, "topic:invoices");
    assert_eq!(selection(&demo_after_keys("2hl")).0, "broker:2");
}
