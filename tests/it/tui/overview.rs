//! Screens of clusters that no sample covers.

use crate::support::builder::{T, broker, cluster, feature, write};
use kraftlens::internal::record::record;
use kraftlens::internal::tui::HeadlessApp;

#[test]
fn rack_with_a_combining_accent_opens_its_brokers() {
    let register = |id| {
        let rack = if id < 5 { "a-se\u{301}d" } else { "b" };
        broker(id, 3, 33, rack, &[])
    };
    let records: Vec<_> =
        std::iter::once(feature("metadata.version", 29)).chain((1..=13).map(register)).collect();
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &records);
    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    let has_focus = |_: &u8| browser.press("<Tab>").wait_for_screen().contains("┏ Brokers");
    assert!((0..7).find(has_focus).is_some());
    // The rack has four cells, so the cursor stops at the fourth.
    let screen = browser.press("lllll<Enter>").wait_for_screen();
    assert!(screen.contains("Overview › Broker 4 "), "{screen}");
}

#[test]
fn what_is_not_in_the_tree_has_no_path_and_no_keys_that_need_one() {
    let dir = tempfile::tempdir().unwrap();
    let deletion = record("RemoveTopicRecord", 0).set("TopicId", T);
    write(dir.path(), &[cluster(), vec![deletion]].concat());
    let mut browser = HeadlessApp::open(dir.path()).unwrap();

    assert!(browser.press(":broker:1<Enter>").wait_for_screen().contains("p partitions"));
    let screen = browser.press(":topic:t<Enter>").wait_for_screen();
    assert!(screen.contains("was deleted") && !screen.contains("p partitions"), "{screen}");
    let screen = browser.press(":list users<Enter>").wait_for_screen();
    assert!(screen.contains("╰ User:admin "), "{screen}");
}
