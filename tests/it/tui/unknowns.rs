//! The browser never denies what the commands show, and never draws an unknown as healthy.
//! sample-snapshots/aged/README.md says what happened to this cluster.

use crate::cli::kraftlens;
use crate::support::{project, unpack};
use kraftlens::internal::tui::HeadlessApp;

const KEPT: &str = "sample-snapshots/aged/kept";
const WHOLE: &str = "sample-snapshots/aged/whole";

/// The screen at 80x24, after each group of keys has had its effect.
fn screen(path: &str, steps: &[&str]) -> String {
    let mut browser = HeadlessApp::open(&project().join(path)).unwrap();
    let mut screen = browser.resize(80, 24).wait_for_screen();
    for keys in steps {
        screen = browser.press(keys).wait_for_screen();
    }
    screen
}

/// The number of the first line that has all these texts.
#[track_caller]
fn line_with(screen: &str, texts: &[&str]) -> usize {
    screen.lines().position(|line| texts.iter().all(|text| line.contains(text))).expect(screen)
}

fn id_of_invoices() -> String {
    let path = "/image/topics/byName/invoices/id";
    kraftlens(["cat", WHOLE, path, "--at", "03:31:50"]).out.trim().to_owned()
}

#[test]
fn a_topic_without_a_name_has_a_page() {
    let id = id_of_invoices();
    let page = screen(KEPT, &[&format!(":{id}"), "<Enter>"]);
    line_with(&page, &["03:32:02", &id, "deleted"]);

    let topic = format!("topic:{id}");
    let before = kraftlens(["cat", KEPT, &topic, "--at", "03:31:55"]);
    let after = kraftlens(["cat", KEPT, &topic]);
    assert_eq!([before.status, after.status], [1, 0]);
    insta::assert_snapshot!(format!("{}\n{}", before.out, after.out));
    assert_eq!(kraftlens(["cat", KEPT, "topic:e73KKWNoOEcqP76i3a8c9g"]).status, 2);
}

#[test]
fn near_matches_open_and_precede_the_nameless_deletions() {
    let id = id_of_invoices();
    let page = screen(KEPT, &[":alise", "<Enter>"]);
    assert!(line_with(&page, &["User:alice ›"]) < line_with(&page, &[&id, "03:32:02", "›"]));
    line_with(&screen(KEPT, &[":alise", "<Enter>", "<Enter>"]), &["┏", "› User:alice"]);

    // This log has the name of every topic that it deletes.
    let page = screen(WHOLE, &[":topic:ledgr", "<Enter>"]);
    assert!(page.contains("topic ledger ›") && !page.contains(&id), "{page}");
}

#[test]
fn a_later_topic_is_not_denied() {
    let page = screen(WHOLE, &[":03:33:00<Enter>", ":partition:returns-0", "<Enter>"]);
    line_with(&page, &["03:34:02"]);
}

#[test]
fn an_event_without_outages_points_to_the_others() {
    for path in [KEPT, WHOLE] {
        line_with(&screen(path, &["2", "o"]), &[":outages"]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_killed_voter_is_down_with_or_without_a_snapshot() {
    for path in [KEPT, WHOLE] {
        let list = screen(path, &[":03:33:30<Enter>", ":controllers<Enter>"]);
        line_with(&list, &["✗ 6", "down"]);
        assert!(!list.contains("✗ 4") && !list.contains("✗ 5"), "{list}");

        for (at, symbol) in [("03:33:30", "✗"), ("03:33:48", "●")] {
            let page = kraftlens(["cat", path, "controller:6", "--at", at]).out;
            line_with(&page, &[symbol, "Voter"]);
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_broker_that_is_down_is_in_view_below_one_line_of_caveat() {
    let overview = screen(KEPT, &[":03:33:15<Enter>"]);
    assert_eq!(line_with(&overview, &["╭ Brokers"]), 3);

    // With a verdict, there is less room.
    for path in [KEPT, WHOLE] {
        line_with(&screen(path, &[":03:33:15<Enter>"]), &["\"│ ✗ 6", "down"]);
    }
}

/// The first outage of the rolling restart, as `history --intervals` has it.
#[test]
fn a_restart_opens_at_its_first_outage() {
    for (path, time) in [(WHOLE, "03:32:13"), (KEPT, "03:32:36")] {
        let overview = screen(path, &["2", "/rolling<Enter>", "<Enter>"]);
        assert_eq!(line_with(&overview, &[time]), 0, "{overview}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn rows_and_lanes_are_unknown_until_a_record_shows_their_state() {
    for path in [KEPT, WHOLE] {
        let topics = screen(path, &[":03:32:08<Enter>", "3"]);
        assert_eq!(topics.contains("? archive"), path == KEPT, "{topics}");

        let timeline = screen(path, &["2"]);
        for lane in ["┃ broker 6", "┃ offline"] {
            let line = timeline.lines().find(|line| line.contains(lane)).expect(&timeline);
            assert_eq!(line.contains("??"), path == KEPT, "{timeline}");
        }
    }
}

#[test]
fn a_page_marks_what_is_unknown_of_a_partition() {
    let lane = |path, object, at| {
        let page = kraftlens(["cat", path, object, "--at", at]).out;
        page.lines().find(|line| line.contains("all in sync")).expect(&page).to_owned()
    };
    assert!(!lane(KEPT, "orders-0", "03:32:08").contains('━'));
    let later = lane(KEPT, "orders-0", "03:34:00");
    assert!(later.contains('?') && later.ends_with('━'), "{later}");
    assert!(!lane(WHOLE, "orders-0", "03:32:08").contains('?'));
    // The kept records create this one.
    assert!(!lane(KEPT, "orders-3", "03:32:08").contains('?'));

    line_with(&kraftlens(["cat", KEPT, "orders-0", "--at", "03:32:20"]).out, &["? ", "leader"]);
}

/// An ACL of bob is removed by its ID at 03:32:03.
#[test]
fn rules_are_a_lower_bound_while_an_acl_is_unknown() {
    for (moment, is_bound) in [(":03:32:00<Enter>", true), (":03:32:08<Enter>", false)] {
        let list = screen(KEPT, &[moment, "6"]);
        assert_eq!(list.contains("Access: at least"), is_bound, "{list}");
    }
}

/// With broker 6 down, payments is below its minimum until that is lowered at 03:33:19.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn refused_writes_are_worse_than_under_replication() {
    line_with(&screen(WHOLE, &[":03:33:15<Enter>", "3"]), &["✗ payments"]);
    line_with(&screen(WHOLE, &[":03:33:30<Enter>", "3", "/payments<Enter>"]), &["! payments"]);

    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let mut browser = HeadlessApp::open(&unpack(&archive, "busy/offline", temp.path())).unwrap();
    line_with(&browser.resize(120, 80).wait_for_screen(), &["✗", " of ", "under min ISR"]);
}

#[test]
fn the_record_of_a_topic_is_its_last_change() {
    let records = screen(KEPT, &[":metrics", "<Enter>", "r"]);
    line_with(&records, &["1138", "03:33:49", "config"]);
    line_with(&records, &["┗ offset 1138"]);
}

#[test]
fn a_narrow_list_of_configs_marks_each_guess() {
    let configs = screen(WHOLE, &[":topic:orders", "<Enter>", "c"]);
    line_with(&configs, &["compression.type", "producer · assumed"]);
}
