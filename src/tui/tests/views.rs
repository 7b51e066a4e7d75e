//! The other views: tables, the overview, what is found and printed; and secrets in all of them.

use super::{DYNAMIC, crumbs_of, given, keys, opened, place, sample, screen};
use crate::tree::Secrets;
use crate::tui::model::{Action, Model, Reading};
use crate::tui::world::Given;

/// The command line that `$` shows is what `list` takes.
#[test]
fn tables_are_filtered_sorted_counted_and_drilled_into() {
    let mut model = opened(DYNAMIC, (80, 24));
    let by_name = "/image/topics/byName";
    let orders = "partitions --where 'topicId = Kw2VS5wuTUquOQK7Rq2PBQ'";
    let sorted = |by: &str| format!("{orders} --sort {by}");
    for (text, path, cursor, command) in [
        ("2", "/__transaction_state", 0, "topics"),
        ("/ORD<Enter>", "", 0, r#"topics --where 'name =~ "ORD"'"#),
        ("/<C-u>ord<Enter>", "/orders", 0, r#"topics --where 'name =~ "(?i)ord"'"#),
        ("<Esc>", "/orders", 3, "topics"),
        // a filter that is dropped leads back to where it began
        ("k/ord<Esc>j", "/orders", 3, "topics"),
        ("<Enter>", "/orders/0", 0, orders),
        ("G", "/orders/5", 5, orders),
        ("s<Enter>", "/orders/5", 5, &sorted("partition")),
        ("s<Enter>", "/orders/5", 0, &sorted("-partition")),
        ("<Esc>", "/orders", 3, "topics"),
        ("t<Esc>", "/orders", 3, "topics"),
        (":partitions<Enter>/partition = 3<Enter>", "/orders/3", 0, "partitions --where 'partition = 3'"),
        ("<Esc>", "/orders/3", 7, "partitions"),
        // no test yet: nothing is left out
        ("/leader =<Enter>", "/orders/3", 7, "partitions"),
    ] {
        keys(&mut model, text);
        let (found, at, _) = place(&model);
        let found = found.strip_prefix(by_name).unwrap_or(found);
        assert_eq!((found, at), (path, cursor), "after {text}");
        keys(&mut model, "$");
        let (verb, rest) = command.split_once(' ').unwrap_or((command, ""));
        let list = format!("kraftlens list {verb} {DYNAMIC} {rest}");
        assert_eq!(model.message.as_deref(), Some(list.trim_end()), "after {text}");
    }
}

/// Each row of the overview leads to what it counts.
#[test]
fn the_overview_leads_on() {
    let mut model = opened(DYNAMIC, (80, 24));
    for (text, crumbs) in [
        ("1", "overview"),
        ("<Enter>", "features"),
        ("<Esc>j<Enter>", "files"),
        ("<Esc>j<Enter>", "quorum"),
        ("<Esc>j<Enter>", "brokers"),
        ("<Esc>j<Enter>", "topics"),
        ("<Esc>", "overview"),
    ] {
        keys(&mut model, text);
        assert_eq!(crumbs_of(&model), crumbs, "after {text}");
    }
}

#[test]
fn anything_is_found_by_some_letters() {
    let mut model = opened(DYNAMIC, (80, 24));
    let topic = "/image/topics/byName/orders";
    for (text, path) in [
        (":ords", &*format!("{topic}/0")),
        (":ord 3", &format!("{topic}/3")),
        (":orders-5", &format!("{topic}/5")),
        (":Kw2VS5wuTUquOQK7Rq2PBQ", &format!("{topic}/0")),
        (":brokers 2", "/image/cluster/brokers/2"),
        (":scram alice", "/image/scram/SCRAM-SHA-256/alice"),
        // the first that was found is selected by a key
        (":topi<Down>", "/image/topics/byName/__transaction_state"),
    ] {
        keys(&mut model, text);
        keys(&mut model, "<Enter>");
        assert_eq!(place(&model).0, path, "after {text}");
    }
}

#[test]
fn commands_run_over_what_is_seen() {
    let mut model = opened(DYNAMIC, (80, 24));
    keys(&mut model, ":preflight 4.4<Enter>");
    assert_eq!(crumbs_of(&model), "tree › preflight 4.4");
    let shown = screen(&model).backend().to_string();
    assert!(shown.contains("over 7 topics"), "{shown}");
    keys(&mut model, "$");
    let line = format!("kraftlens preflight {DYNAMIC} 4.4");
    assert_eq!(model.message.as_deref(), Some(line.as_str()));
    keys(&mut model, "<Esc>:topics<Enter>");
    assert_eq!(crumbs_of(&model), "topics");
}

#[test]
fn secrets_are_shown_by_a_key_where_that_is_allowed() {
    for (allowed, shown) in [(Secrets::Masked, false), (Secrets::Revealed, true)] {
        let given = Given { secrets: Secrets::Masked, ..given(allowed) };
        let mut model = Model::new(Reading::default(), given, (200, 60));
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
        let mut model = Model::new(Reading::default(), given(secrets), (200, 60));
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
