//! The tree and its detail pane: moving, opening, filtering, and keeping the selection.

use crate::tui::app::{Action, Focus, Mode, Model};
use crate::tui::tests::{
    DECOMMISSIONED, DYNAMIC, breadcrumbs, focus, keys, open_tree, sample, selection,
};

/// Presses each key sequence in order and checks the selection after it.
fn assert_selections(model: &mut Model, steps: &[(&str, (&str, usize, usize))]) {
    for (text, expected) in steps {
        keys(model, text);
        assert_eq!(selection(model), *expected, "after {text}");
    }
}

#[test]
fn moves_opens_and_closes() {
    // A terminal of 24 rows leaves 19 for the tree, which starts with 19 rows.
    let mut model = open_tree(DYNAMIC, (80, 24));
    assert_selections(
        &mut model,
        &[
            ("", ("/", 0, 0)),
            ("k", ("/", 0, 0)),
            ("j", ("/image", 1, 0)),
            ("G", ("/local", 18, 0)),
            ("g", ("/", 0, 0)),
            // the root never closes
            ("h", ("/", 0, 0)),
            ("j", ("/image", 1, 0)),
            ("h", ("/image", 1, 0)),
            ("j", ("/quorum", 2, 0)),
            ("k<Enter>", ("/image", 1, 0)),
            ("<Enter>", ("/image/acls", 2, 0)),
            ("l", ("/image/acls", 2, 0)),
            ("l", ("/image/acls/byId", 3, 0)),
            ("h", ("/image/acls", 2, 0)),
            ("h", ("/image/acls", 2, 0)),
            ("h", ("/image", 1, 0)),
        ],
    );
}

/// A path opens the best view for the object; `cd` goes to its row in the tree.
#[test]
fn goes_to_paths() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (text, crumbs, path) in [
        (":cd image/topics/byName/orders<Enter>", "tree", "/image/topics/byName/orders"),
        // a relative pattern lists its matches
        (":?<Enter>", "tree › ls ?", "/image/topics/byName/orders/0"),
        ("t", "tree", "/image/topics/byName/orders/0"),
        (":cd /<Enter>", "tree", "/"),
        (":/image/cluster/brokers/2<Enter>", "tree › broker 2", "/image/cluster/brokers/2"),
    ] {
        keys(&mut model, text);
        assert_eq!(
            (breadcrumbs(&model).as_str(), selection(&model).0),
            (crumbs, path),
            "after {text}"
        );
    }
}

#[test]
fn tab_completes_common_prefix() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (typed, line, hint) in [
        ("im<Tab>", "image/", None),
        ("c<Tab>", "image/c", Some("clientQuotas  cluster  configs")),
        ("lu<Tab>", "image/cluster/", None),
        ("x<Tab>", "image/cluster/x", Some("no match")),
        ("<C-u>fin<Tab>", "find ", None),
        ("/image/to<Tab>", "find /image/topics/", None),
    ] {
        keys(&mut model, if line == "image/" { ":" } else { "" });
        keys(&mut model, typed);
        match &model.mode {
            Mode::Prompt { line: input, hint: actual_hint, .. } => {
                assert_eq!((input.value(), actual_hint.as_deref()), (line, hint), "{typed}");
            }
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn filter_searches_expanded_rows() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (text, path) in [
        (":ls /image/topics/byName<Enter>", "/image/topics/byName"),
        // a filter with capitals is case-sensitive
        ("/PIN", "/"),
        ("<C-u>pin", "/image/topics/byName/pinned"),
        ("<Enter>n", "/image/topics/byName/pinned"),
        ("<Enter>j", "/image/topics/byName/pinned/0"),
        // the row stays selected when the filter is cleared
        ("<Esc>", "/image/topics/byName/pinned/0"),
        ("/^doo|^wei<Enter>n", "/image/topics/byName/doomed"),
    ] {
        keys(&mut model, text);
        assert_eq!(selection(&model).0, path, "after {text}");
    }
}

/// Kafka's shell lists the same brokers, and the same partitions of orders.
#[test]
fn ls_cat_and_find_move_in_the_tree() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    for (text, crumbs, path) in [
        ("1:ls /image/cluster/brokers<Enter>j", "tree", "/image/cluster/brokers/1"),
        (":cat 2<Enter>", "tree", "/image/cluster/brokers/2"),
        (":cd ../../topics/byName<Enter>", "tree", "/image/topics/byName"),
        (":find 'ord*'<Enter>j", "tree › find ord*", "/image/topics/byName/orders/0"),
        ("<Enter>", "tree", "/image/topics/byName/orders/0"),
        (
            ":cat /image/cluster/brokers/*<Enter>G",
            "tree › cat /image/cluster/brokers/*",
            "/image/cluster/brokers/3",
        ),
    ] {
        keys(&mut model, text);
        assert_eq!((&*breadcrumbs(&model), selection(&model).0), (crumbs, path), "after {text}");
    }
}

#[test]
fn canceled_filter_restores_selection() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    assert_selections(
        &mut model,
        &[
            ("j", ("/image", 1, 0)),
            ("/scr", ("/image/scram", 2, 0)),
            ("<Esc>", ("/image", 1, 0)),
            ("/scram<Enter>", ("/image/scram", 2, 0)),
            ("<Esc>", ("/image/scram", 10, 0)),
            // a filter without matches hides nothing
            ("/zzz<Enter>", ("/image/scram", 10, 0)),
        ],
    );
    assert!(model.status_message.as_deref().unwrap().contains("zzz"));
}

#[test]
fn focus_moves_between_panes() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (text, expected) in [
        ("<Tab>", Focus::Detail),
        ("j", Focus::Detail),
        ("<Tab>", Focus::View),
        // opening a leaf focuses its detail pane
        (":cat /image/provenance<Enter>", Focus::Detail),
        ("<Esc>", Focus::View),
        ("l", Focus::Detail),
        ("h", Focus::View),
        ("<Tab><Esc>", Focus::View),
    ] {
        keys(&mut model, text);
        assert_eq!(focus(&model), expected, "after {text}");
    }
    assert_eq!(selection(&model).0, "/image/provenance");
}

#[test]
fn mouse_selects_opens_and_scrolls() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    let click = |column, row, double| Action::Click { column, row, double };
    for (action, expected) in [
        // The tree begins on screen row 3. Clicks a name, then the arrow before it.
        (click(5, 4, false), ("/image", 1, 0)),
        (click(2, 4, false), ("/image", 1, 0)),
        (click(6, 5, false), ("/quorum", 2, 0)),
        (click(6, 4, false), ("/image", 1, 0)),
        (click(6, 4, true), ("/image", 1, 0)),
        (click(6, 5, false), ("/image/acls", 2, 0)),
        (Action::Wheel { column: 3, row: 9, lines: 3 }, ("/image/acls", 2, 0)),
        (click(79, 22, false), ("/image/acls", 2, 0)),
    ] {
        let text = format!("{action:?}");
        model.update(action);
        assert_eq!(selection(&model), expected, "after {text}");
    }
}

#[test]
fn reload_keeps_selection() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, ":cd /image/topics/byName/orders/3<Enter>");
    let before = selection(&model).0.to_owned();
    model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC)))));
    assert_eq!(selection(&model).0, before);
    // If the new state lacks this topic, the nearest ancestor is selected.
    model.update(Action::Loaded(Box::new(Ok(sample(DECOMMISSIONED)))));
    assert_eq!(selection(&model).0, "/image/topics/byName");
    // A failed reload changes nothing.
    model.update(Action::Loaded(Box::new(Err("gone\n".to_owned()))));
    assert_eq!(model.status_message.as_deref(), Some("gone\\n"));
    assert_eq!(selection(&model).0, "/image/topics/byName");
}
