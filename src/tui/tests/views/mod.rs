//! The other views (tables, the overview, search results), and the masking of secrets in them.

mod configs;
mod filter;
mod marks;
mod records;
mod tree;

use super::{
    DEMO, DYNAMIC, breadcrumbs, click_on, keys, line_with, open_overview, open_tree, sample,
    screen, selection, settings,
};
use crate::query::tree::Secrets;
use crate::tui::app::{Action, LoadingState, Model};
use crate::tui::data::context::Settings;

/// At each step, `$` shows the equivalent `list` command.
#[test]
fn tables_are_filtered_sorted_counted_and_drilled_into() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    let by_name = "/image/topics/byName";
    let orders = "partitions --where 'topicId = Kw2VS5wuTUquOQK7Rq2PBQ'";
    let sorted = |by: &str| format!("{orders} --sort {by}");
    for (text, path, cursor, command) in [
        ("3", "/__transaction_state", 0, "topics"),
        ("/ORD<Enter>", "", 0, r#"topics --where 'name =~ "ORD"'"#),
        ("/<C-u>ord<Enter>", "/orders", 0, r#"topics --where 'name =~ "(?i)ord"'"#),
        ("/<C-u>!a|s<Enter>", "/doomed", 0, r#"topics --where 'not (name =~ "(?i)a|s")'"#),
        ("/<C-u>ord<Enter><Esc>", "/orders", 3, "topics"),
        // canceling a filter restores the selection
        ("k/ord<Esc>j", "/orders", 3, "topics"),
        ("p", "/orders/0", 0, orders),
        ("G", "/orders/5", 5, orders),
        ("s<Enter>", "/orders/5", 5, &sorted("partition")),
        ("s<Enter>", "/orders/5", 0, &sorted("-partition")),
        ("<Esc>", "/orders", 3, "topics"),
        ("t<Esc>", "/orders", 3, "topics"),
        (
            ":partitions<Enter>/partition = 3<Enter>",
            "/orders/3",
            0,
            "partitions --where 'partition = 3'",
        ),
        ("<Esc>", "/orders/3", 7, "partitions"),
        // an incomplete condition hides no rows
        ("/leader =<Enter>", "/orders/3", 7, "partitions"),
    ] {
        keys(&mut model, text);
        let (found, row, _) = selection(&model);
        let found = found.trim_prefix(by_name);
        assert_eq!((found, row), (path, cursor), "after {text}");
        keys(&mut model, "$");
        let (verb, rest) = command.split_once(' ').unwrap_or((command, ""));
        let list = format!("kraftlens list {DYNAMIC} {verb} {rest}");
        let message = model.status_message.clone().unwrap_or_default();
        assert_eq!(message.split("  # ").next(), Some(list.trim_end()), "after {text}");
    }
}

/// Each panel of the overview leads to what it shows.
#[test]
fn overview_panels_open_their_views() {
    let mut model = open_overview(DEMO, (120, 40));
    for (text, crumbs, path) in [
        ("<Tab>j<Enter>", "features", "/image/features/"),
        ("<Esc><Tab><Enter>", "timeline", "broker:2"),
        ("<Esc><Tab><Enter>", "overview › topic audit", "/image/topics/byName/audit"),
        ("<Esc><Tab><Enter>", "timeline", "broker:2"),
        ("<Esc><Tab>j<Enter>", "overview › broker 2", "/image/cluster/brokers/2"),
        ("<Esc><Tab>G<Enter>", "overview › controller 3000", "/image/cluster/controllers/3000"),
    ] {
        keys(&mut model, text);
        assert_eq!(breadcrumbs(&model), crumbs, "after {text}");
        assert!(selection(&model).0.starts_with(path), "after {text}: {:?}", selection(&model));
    }
}

#[test]
fn tabs_keys_and_moments_can_be_clicked() {
    let mut model = open_overview(DEMO, (120, 40));
    click_on(&mut model, "2 Timeline", false);
    // The first column in which the broker is down.
    let (row, lane) = line_with(&model, &["broker 2", "×"]);
    model.update(Action::Click {
        column: lane.chars().position(|c| c == '×').unwrap() as u16,
        row,
        double: false,
    });
    assert_eq!(selection(&model).0, "broker:2");
    click_on(&mut model, "D what changed", false);
    assert_eq!(breadcrumbs(&model), "timeline › changes");
    keys(&mut model, "K");
    click_on(&mut model, "├", false);
    line_with(&model, &["demo", "09:00:0"]);
}

#[test]
fn rows_keep_their_subject_at_80_columns() {
    let mut model = open_overview(super::STATIC, (80, 40));
    keys(&mut model, ":static-config-drift<Enter>");
    line_with(&model, &["background.threads of broker 2"]);
    assert!(!super::text(&model).contains(".checkpoint"));
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, ":list configs<Enter>/keystore<Enter>");
    line_with(&model, &["BROKER", "listener.", ".password"]);
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, "8/access control<Enter>");
    line_with(&model, &["access control entry", "TOPIC:invoices.v2"]);
}

/// The demo has a topic of Kafka Streams, and the principal of a certificate.
#[test]
fn a_single_long_name_loses_its_middle_and_leaves_the_others_their_columns() {
    for (size, last_column) in [((80, 24), "offline"), ((120, 40), "reassigning")] {
        let mut model = open_overview(DEMO, size);
        keys(&mut model, "3G");
        line_with(&model, &["name", "partitions", last_column]);
        line_with(&model, &["! search-r", "…", "partition "]);

        keys(&mut model, "6/CN=<Enter>");
        line_with(&model, &["User:CN=", "…", "C=DE", "topics connect-*", "ALL"]);
        keys(&mut model, ":search");
        line_with(&model, &["topic", "search-r", "repartition", "6 partitions"]);
    }
}

#[test]
fn partitions_with_long_names_keep_their_main_columns() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, ":partitions<Enter>/search<Enter>");
    line_with(&model, &["topic", "partition", "leader", "replicas", "ISR"]);
    keys(&mut model, "l");
    line_with(&model, &["‹", "topic", "partition", "replicas", "min ISR"]);
}

#[test]
fn a_tab_shows_one_list_and_names_the_others() {
    let mut model = open_overview(DEMO, (200, 50));
    keys(&mut model, "4j");
    line_with(&model, &["Brokers: 2/3 · Controllers · Copies"]);
    line_with(&model, &["╭ Broker 3"]);
    assert!(!super::text(&model).contains("decommissioned"));
    keys(&mut model, "<Tab>");
    line_with(&model, &["Brokers · Controllers: dynamic quorum (1/4) · Copies"]);
    line_with(&model, &["╭ Controller 3002"]);

    // The demo has no tokens.
    keys(&mut model, "6<Tab><Tab><Tab>");
    assert_eq!(breadcrumbs(&model), "access");
    assert!(!super::text(&model).contains("Tokens"));
}

#[test]
fn a_tab_keeps_its_page_until_its_key_is_pressed_again() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, "3<Enter>43");
    assert_eq!(breadcrumbs(&model), "topics › topic audit");
    keys(&mut model, "3");
    assert_eq!(breadcrumbs(&model), "topics");
}

#[test]
fn every_tab_says_that_a_state_is_incomplete() {
    let segment = format!("{DEMO}/controller-3001/__cluster_metadata-0/00000000000000482185.log");
    for (path, is_incomplete) in [(segment.as_str(), true), (DEMO, false)] {
        let mut model = open_overview(path, (80, 24));
        for tab in 1..=8 {
            keys(&mut model, &tab.to_string());
            let screen = super::text(&model);
            assert_eq!(screen.contains("✗ incomplete"), is_incomplete, "{screen}");
        }
    }
}

#[test]
fn time_travel_keeps_the_timeline_on_a_small_screen() {
    let mut model = open_overview(DEMO, (80, 24));
    for moment in [":12:50<Enter>", ":9:30<Enter>", "E"] {
        keys(&mut model, moment);
        line_with(&model, &["offline", "0-1 "]);
    }
}

#[test]
fn lone_snapshot_has_no_timeline() {
    let mut model = open_overview(
        &format!("{DYNAMIC}/__cluster_metadata-0/00000000000000000158-0000000001.checkpoint"),
        (80, 24),
    );
    assert_eq!(super::text(&model).matches("no timeline").count(), 1);
    keys(&mut model, "2+l<Enter>");
    line_with(&model, &["has no timeline"]);
    assert!(!super::text(&model).contains("unfold"));
    keys(&mut model, "1");
    assert!(!super::text(&model).contains("last healthy"));
}

#[test]
fn prompt_finds_objects_by_part_or_near_spelling() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    let topic = "/image/topics/byName/orders";
    for (text, path) in [
        (":ords", topic),
        (":ord 3", &format!("{topic}/3")),
        (":orders-5", &format!("{topic}/5")),
        (":Kw2VS5wuTUquOQK7Rq2PBQ", topic),
        (":brokers 2", "/image/cluster/brokers/2"),
        (":scram alice", "/image/scram/SCRAM-SHA-256/alice"),
        (":topi", "/image/topics/byName/__transaction_state"),
    ] {
        keys(&mut model, text);
        keys(&mut model, "<Enter>");
        assert_eq!(selection(&model).0, path, "after {text}");
    }
}

#[test]
fn s_reveals_secrets_only_if_allowed() {
    for (allowed, shown) in [(Secrets::Masked, false), (Secrets::Revealed, true)] {
        let settings = Settings { secrets: Secrets::Masked, ..settings(allowed) };
        let mut model = Model::new(LoadingState::default(), settings, (200, 60));
        let loaded = sample("sample-snapshots/every-record");
        model.update(Action::Loaded(Box::new(Ok(loaded))));
        keys(&mut model, "66a");
        let masked = || screen(&model).backend().to_string().contains("[redacted]");
        assert!(masked());
        keys(&mut model, "S");
        let masked = screen(&model).backend().to_string().contains("[redacted]");
        assert_eq!(masked, !shown);
    }
}

#[test]
fn secrets_are_masked_in_tree_and_detail() {
    let text = |secrets| {
        let mut model = Model::new(LoadingState::default(), settings(secrets), (200, 60));
        let loaded = sample("sample-snapshots/every-record");
        model.update(Action::Loaded(Box::new(Ok(loaded))));
        keys(&mut model, ":/image/scram/*/*<Enter>d");
        let terminal = screen(&model);
        terminal.backend().to_string()
    };
    let masked = text(Secrets::Masked);
    assert!(masked.contains("[redacted]"), "{masked}");
    assert!(!text(Secrets::Revealed).contains("[redacted]"));
}
