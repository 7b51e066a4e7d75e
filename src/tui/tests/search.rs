//! What the prompt finds.

use super::{
    DEMO, DYNAMIC, breadcrumbs, browser, keys, line_with, open_overview, open_with_held_tasks,
};
use crate::model::{Kind, Object, ids};
use crate::tui::app::{Action, Mode, Model};
use crate::tui::headless::parse_keys;
use std::collections::BTreeSet;

/// The lines of the menu for a text, with single spaces.
fn matches(model: &mut Model, text: &str) -> Vec<String> {
    keys(model, ":");
    let line_meaning = browser(model).describe_prompt_line(text);
    model.prompt_search.start(text, line_meaning);
    model.update(Action::TaskDone);
    let (lines, _) = model.prompt_search.visible_results(400);
    keys(model, "<Esc>");

    let lines = lines.iter().map(|(name, about)| format!("{name} {about}"));
    lines.map(|line| Vec::from_iter(line.split_whitespace()).join(" ")).collect()
}

#[test]
fn best_match_names_its_kind_and_enter_opens_it() {
    let mut model = open_overview(DEMO, (120, 40));
    for (text, line, opened) in [
        ("User:billing", "user User:billing", "billing"),
        ("user:billing", "user User:billing", "billing"),
        ("billing", "user User:billing", "billing"),
        ("User:bill", "user User:billing", "billing"),
        ("user bill", "user User:billing", "billing"),
        ("kafka-2.shop", "host kafka-2.shop", "broker 2"),
        ("zone-b", "rack zone-b", "rack zone-b"),
        ("broker 2", "broker 2 down 48m", "broker 2"),
        ("audit", "topic audit 1 partition, 1 offline", "audit"),
        ("invoices", "topic invoices deleted at 15:36:19", "invoices"),
        ("num.io.threads", "config num.io.threads", "broker config"),
        ("retention.ms", "config retention.ms", "config retention.ms"),
        ("orders retention", "config retention.ms of topic orders set to 30 days", "configs"),
        ("ordres", "topic orders", "orders"),
        ("orders-0", "partition orders-0", "orders-0"),
        ("fraud", "topic fraud-scores", "fraud-scores"),
        ("billing-", "acl billing-", "acls on billing-"),
    ] {
        let found = matches(&mut model, text);
        assert!(found[0].starts_with(line), "{text}: {found:?}");
        keys(&mut model, &format!(":{text}<Enter>"));
        assert!(breadcrumbs(&model).ends_with(opened), "{text}: {}", breadcrumbs(&model));
        keys(&mut model, "<Esc>");
    }
    assert!(matches(&mut model, "zone-q").is_empty());
    // The keys of some broker configs have these letters, in this order.
    assert!(matches(&mut model, "bob").is_empty());
    assert!(matches(&mut model, "User:billings")[0].starts_with("page User:billings"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn enter_does_what_the_first_row_says() {
    for (text, first_row, opened, offset) in [
        ("3000", "controller 3000", "overview › controller 3000", 484_208),
        ("@483000", "go to @483000", "overview", 483_050),
        ("483,000", "go to 483,000", "overview", 483_050),
        ("audit", "topic audit", "overview › topic audit", 484_208),
        ("topics", "view topics", "topics", 484_208),
        ("list brokers", "command list brokers", "overview › brokers", 484_208),
        ("12-07 09:00..12-08", "go to 12-07", "changes", 484_208),
        ("from 09:00:00 to 2026-12-07 17:45:02 UTC", "go to from", "changes", 484_208),
    ] {
        let mut model = open_overview(DEMO, (80, 24));
        let found = matches(&mut model, text);
        assert!(found[0].starts_with(first_row), "{text}: {found:?}");
        keys(&mut model, &format!(":{text}<Enter>"));
        let position = browser(&model).ctx.log_position.offset.0;
        assert_eq!((&*breadcrumbs(&model), position), (opened, offset), "{text}");
    }

    let mut model = open_overview(DEMO, (80, 24));
    assert!(matches(&mut model, "3000")[1].contains("before the log begins"));
    keys(&mut model, ":help<Enter>");
    assert!(matches!(model.mode, Mode::Help { .. }));
}

/// The names and ids in the tables of the moment that is shown.
fn names_in_tables(model: &Model) -> BTreeSet<String> {
    let state = &browser(model).ctx.state;
    let mut names = BTreeSet::new();
    for (kind, fields) in [
        (Kind::Topic, &["name", "id"][..]),
        (Kind::Broker, &["id", "rack", "incarnationId"]),
        (Kind::Controller, &["id"]),
        (Kind::Acl, &["id", "principal", "resourceName", "host"]),
        (Kind::Scram, &["user"]),
        (Kind::Config, &["name"]),
        (Kind::Quota, &["name"]),
    ] {
        for id in ids(state, kind) {
            let object = Object::find(state, id).unwrap();
            names.extend(fields.iter().map(|field| object.get(field).unwrap().to_line()));
            names.extend(object.endpoints().iter().map(|(_, host, ..)| host.to_str().into_owned()));
        }
    }
    names.remove("none");
    names
}

#[test]
fn names_of_any_moment_are_found_from_any_other() {
    for (path, earlier) in [(DEMO, ":9:05<Enter>"), (DYNAMIC, ":@100<Enter>")] {
        let mut model = open_overview(path, (40, 10));
        let at_end = names_in_tables(&model);
        keys(&mut model, earlier);
        let before = names_in_tables(&model);
        assert!(!before.is_subset(&at_end) && !at_end.is_subset(&before));

        for names in [at_end, before] {
            for name in names {
                let found = matches(&mut model, &name);
                assert!(found.iter().any(|line| line.contains(&name)), "{name}: {found:?}");
            }
            keys(&mut model, "E");
        }
    }
}

#[test]
fn records_name_a_topic_that_the_newest_snapshot_lacks() {
    let mut model = open_overview(DEMO, (120, 50));
    keys(&mut model, "8/invoices<Enter>");
    line_with(&model, &["15:36:19", "remove topic", "invoices"]);
}

#[test]
fn timeline_is_searched_by_time() {
    let mut model = open_overview(DEMO, (120, 50));
    keys(&mut model, "2/15:36:19<Enter>");
    line_with(&model, &["15:36:19", "invoices", "deleted"]);
}

#[test]
fn page_of_a_mistyped_topic_suggests_the_right_one() {
    let mut model = open_overview(DEMO, (160, 50));
    keys(&mut model, ":topic:invoics<Enter>");
    line_with(&model, &["topic invoices", "deleted", "›"]);
}

fn type_ahead(model: &mut Model, text: &str) {
    for key in parse_keys(text) {
        model.handle_key(key);
    }
}

#[test]
fn escape_cancels_a_search_and_the_enter_that_waits_for_it() {
    let (mut model, tasks) = open_with_held_tasks(DEMO);
    type_ahead(&mut model, ":invoices<Enter>");
    assert!(model.is_busy() && matches!(model.mode, Mode::Prompt { .. }));

    type_ahead(&mut model, "<Esc>");
    assert!(!model.is_busy());
    tasks.run_all(&mut model);
    assert_eq!(breadcrumbs(&model), "overview");

    // invoices.v2 is found first, but is not what was typed.
    type_ahead(&mut model, ":invoices<Enter>");
    tasks.run_all(&mut model);
    assert!(breadcrumbs(&model).ends_with("invoices"));
}

#[test]
fn a_time_does_not_wait_for_the_search_and_a_name_can_follow_at_once() {
    let (mut model, tasks) = open_with_held_tasks(DEMO);
    type_ahead(&mut model, ":12:50<Enter>");
    assert!(matches!(model.mode, Mode::Panes));

    type_ahead(&mut model, ":orders<Enter>");
    tasks.run_all(&mut model);
    assert!(breadcrumbs(&model).ends_with("orders"));
    assert!(!browser(&model).ctx.log_position.is_end);
}

/// drafts and invoices are older than the records, which delete them by their IDs.
#[test]
fn near_match_does_not_pass_for_a_topic_whose_name_is_unknown() {
    let mut model = open_overview("sample-snapshots/aged/kept", (120, 40));
    for name in ["drafts", "invoices", "ledger2"] {
        assert!(matches(&mut model, name)[0].starts_with(&format!("topic {name} not found")));
    }
    for text in ["ledger", "ledg"] {
        assert!(matches(&mut model, text)[0].starts_with("topic ledger "), "{text}");
    }

    keys(&mut model, ":drafts<Enter>");
    line_with(&model, &["records mention it"]);
}
