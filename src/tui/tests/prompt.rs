//! Typed input: the `:` prompt, filters, and keys pressed while loading.

use super::{
    DEMO, DYNAMIC, STATIC, breadcrumbs, browser, keys, line_with, loading_model, open_tree, press,
    sample, selection, settings, summary,
};
use crate::query::tree::Secrets;
use crate::tui::app::{Action, Effect, LoadingState, Mode, Model};
use crate::tui::data::context::Settings;
use crate::tui::keymap::Key;
use crate::tui::task::Executor;
use std::sync::mpsc::channel;

fn submit(model: &mut Model, text: &str) -> Option<Effect> {
    keys(model, text);
    press(model, Key::Enter)
}

#[test]
fn prompt_opens_views_and_nodes_and_quits() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    for (text, crumbs, path) in [
        (":contr", "controllers", "/image/cluster/controllers/3001"),
        (":cd /image/cluster", "tree", "/image/cluster"),
        (":cd brokers", "tree", "/image/cluster/brokers"),
        (":cd", "tree", "/"),
        (":list brokers", "tree › brokers", "/image/cluster/brokers/1"),
        (":/image/cluster/controllers", "controllers", "/image/cluster/controllers/3001"),
        (":history topic pinned", "timeline", "topic:pinned"),
    ] {
        assert_eq!(submit(&mut model, text), None, "{text}");
        assert_eq!(breadcrumbs(&model), crumbs, "{text}");
        assert_eq!(selection(&model).0, path, "{text}");
    }
    for text in [":q", ":quit", ":exit", ":q!"] {
        let mut model = open_tree(DYNAMIC, (80, 24));
        assert_eq!(submit(&mut model, text), Some(Effect::Quit), "{text}");
    }
}

#[test]
fn messages_are_never_truncated() {
    let message = "secrets stay masked: start with --reveal to show them";
    for size in [(40, 10), (60, 20), (120, 40)] {
        let mut model = open_tree(DYNAMIC, size);
        keys(&mut model, "S");
        let seen = super::screen(&model).backend().to_string();
        let seen = seen.replace(['"', '\n'], " ");
        let seen: Vec<&str> = seen.split_whitespace().collect();
        assert!(seen.join(" ").contains(message), "{size:?}: {seen:?}");
    }
}

#[test]
fn partition_filter_accepts_names_brokers_and_conditions() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    for (text, count) in [
        ("orders-3", "1 of 19 with orders-3"),
        ("offline", "19 of 19 where offline"),
        // A number is the ID of a broker.
        ("3", "13 of 19 with 3"),
        ("9", "0 of 19 with 9"),
        ("!orders", "13 of 19 with !orders"),
        ("ord|pay", "11 of 19 with ord|pay"),
        ("!3", "6 of 19 with !3"),
    ] {
        keys(&mut model, ":partitions<Enter>/");
        keys(&mut model, text);
        assert_eq!(summary(&model), count, "{text}");
        keys(&mut model, "<Esc>");
    }
}

/// Only `:w` writes, and only `--reveal` at its start allows secrets.
#[test]
fn prompt_refuses_options() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("baseline");
    for text in
        [":list configs --reveal".to_owned(), format!(":audit --write-baseline {}", file.display())]
    {
        let mut model = open_tree(DYNAMIC, (200, 50));
        assert_eq!(submit(&mut model, &text), None);
        assert!(matches!(model.mode, Mode::Prompt { hint: Some(_), .. }), "{text}");
        assert_eq!((browser(&model).ctx.secrets, file.exists()), (Secrets::Masked, false));
    }
}

#[test]
fn keys_typed_while_loading_are_replayed() {
    for (typed, crumbs, row) in [("3G", "topics", 6), (":controllers", "controllers", 0)] {
        let mut model = Model::new(LoadingState::default(), settings(Secrets::Masked), (80, 24));
        for c in typed.chars() {
            assert_eq!(model.handle_key(Key::Char(c)), None);
        }
        if typed.starts_with(':') {
            // Submits the prompt.
            model.handle_key(Key::Enter);
        }
        model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC)))));
        assert_eq!((&*breadcrumbs(&model), selection(&model).1), (crumbs, row), "{typed}");
    }
    let mut model = loading_model((80, 24));
    model.handle_key(Key::Char('3'));
    model.handle_key(Key::Esc);
    model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC)))));
    assert_eq!(breadcrumbs(&model), "overview");
    assert_eq!(loading_model((80, 24)).handle_key(Key::Char('q')), Some(Effect::Quit));
}

#[test]
fn anchor_filters_tree_by_the_end_of_a_name() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    keys(&mut model, ":cd /image/topics/byName<Enter>/s$<Enter>");
    let mut found = Vec::new();
    for _ in 0..20 {
        let name = selection(&model).0.rsplit('/').next().unwrap().to_owned();
        if found.contains(&name) {
            break;
        }
        found.push(name);
        keys(&mut model, "n");
    }
    assert!(found.contains(&"orders".to_owned()), "{found:?}");
    assert!(found.iter().all(|name| name.ends_with('s')), "{found:?}");
}

/// Sorting selects the new first row, unless the user has moved the cursor.
#[test]
fn sorting_selects_first_row() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    let orders = "/image/topics/byName/orders";
    let fewest = "/image/topics/byName/audit.events";
    for (text, path, row) in [
        // The most partitions, then the fewest.
        ("3sj<Enter>", orders, 0),
        ("s<Enter>", fewest, 0),
    ] {
        keys(&mut model, text);
        let (found, cursor, _) = selection(&model);
        assert_eq!((found, cursor), (path, row), "after {text}");
    }
}

/// The key of the current tab returns to its main screen from any depth.
#[test]
fn tab_key_returns_to_main_screen() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, "4jc");
    assert_eq!(breadcrumbs(&model), "brokers › configs of broker 2");
    keys(&mut model, "4");
    assert_eq!((&*breadcrumbs(&model), selection(&model).1), ("brokers", 1));
}

#[test]
fn working_directory_survives_tab_switch() {
    let mut model = open_tree(DYNAMIC, (80, 24));
    let orders = "/image/topics/byName/orders";
    for (text, directory) in [
        ("1:cd /image/topics/byName/orders<Enter><Esc>", orders),
        ("4", orders),
        (":cd ~<Enter>1", "/"),
    ] {
        keys(&mut model, text);
        keys(&mut model, ":pwd<Enter>");
        assert_eq!(model.status_message.as_deref(), Some(directory), "after {text}");
    }
}

/// A filter that is a condition is not treated as a topic name.
#[test]
fn empty_filter_result_shows_hint() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    for (text, hint) in [
        (":partitions<Enter>/leader = 99", "0 found"),
        ("<Esc>/zzz", "nothing matches; try a condition: leader = 3, 2 in isr"),
        ("<Esc>/leader = -1", "19 found"),
    ] {
        keys(&mut model, text);
        assert_eq!(browser(&model).active_view().filter_hint(), hint, "after {text}");
    }
}

/// Rows without a tree node also have a detail pane.
#[test]
fn default_configs_show_their_source() {
    let mut model = open_tree(DYNAMIC, (120, 40));
    keys(&mut model, "3/orders<Enter>c");
    line_with(&model, &["cleanup.policy", "compact", "this topic"]);
    // One broker overrides it, and the static configs of the others are unknown.
    line_with(&model, &["retention.ms", "unknown on some brokers"]);
    keys(&mut model, "/^retention.ms<Enter>");
    line_with(&model, &["▶", "86400000", "log.retention.ms"]);
    keys(&mut model, "/<C-u>^segment.bytes<Enter>");
    line_with(&model, &["segment.bytes", "1073741824", "default"]);
    keys(&mut model, "4c");
    line_with(&model, &["log.cleaner.threads", "2", "all brokers"]);
    line_with(&model, &["ssl.keystore.password", "[redacted]"]);
}

/// Background results arrive after the keys here, as on a busy machine.
#[test]
fn enter_waits_for_background_search() {
    for (typed, crumbs, path) in [
        (":offset 163\r", "records", "offset 163"),
        (":orders 3\r", "overview › partition orders-3", "/image/topics/byName/orders/3"),
        ("3/weird\rp", "topics › weird_name-1.2", "/image/topics/byName/weird_name-1.2/0"),
        (":ls /image/topics/byName\r/pay\rlj", "tree", "/image/topics/byName/payments/0"),
        ("8kk", "records", "offset 231"),
    ] {
        let (events, answers) = channel();
        let settings = Settings { executor: Executor::from(events), ..settings(Secrets::Masked) };
        let mut model = Model::new(LoadingState::default(), settings, (80, 24));
        model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC)))));
        for c in typed.chars() {
            let key = match c {
                '\r' => Key::Enter,
                c => Key::Char(c),
            };
            assert_eq!(model.handle_key(key), None);
        }
        while model.is_busy() {
            answers.recv().unwrap();
            model.update(Action::TaskDone);
        }
        assert_eq!((&*breadcrumbs(&model), selection(&model).0), (crumbs, path), "{typed}");
    }
}

#[test]
fn every_key_typed_ahead_has_its_effect() {
    let mut model = loading_model((80, 24));
    "3yyR".chars().for_each(|c| assert_eq!(model.handle_key(Key::Char(c)), None));
    assert_eq!(
        model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC))))),
        Some(Effect::CopyToClipboard)
    );
    assert!(matches!(model.update(Action::TaskDone), Some(Effect::Load { .. })));
}

/// `$` shows the command line that prints the current view.
#[test]
fn command_line_matches_view() {
    let partition = "/image/topics/byName/orders/0";
    let go = format!(":{partition}<Enter>");
    for (sample, text, command) in [
        (DYNAMIC, "1", format!("info {DYNAMIC}")),
        (DYNAMIC, &go, format!("cat {DYNAMIC} partition:orders-0")),
        (DYNAMIC, &format!("{go}pd"), format!("cat {DYNAMIC} {partition}")),
        (DYNAMIC, &format!("{go}H"), format!("history {DYNAMIC} partition:orders-0")),
        (DYNAMIC, &format!("{go}b"), format!("records {DYNAMIC} --from 218 --to 218 --raw")),
        // Offsets 159 to 172 are one batch.
        (DYNAMIC, ":@172<Enter>D", format!("diff {DYNAMIC} --from 158 --to 172")),
        (STATIC, "4c", format!("list {STATIC} effective-configs --where 'broker = 1'")),
    ] {
        let mut model = open_tree(sample, (120, 40));
        keys(&mut model, text);
        keys(&mut model, "$");
        let message = model.status_message.unwrap_or_default();
        assert_eq!(message, format!("kraftlens {command}"), "after {text}");
    }
    for (text, is_carried_over) in [("3/orders<Enter>$", true), ("2/orders<Enter>$", false)] {
        let mut model = open_tree(DYNAMIC, (120, 40));
        keys(&mut model, text);
        let message = model.status_message.unwrap_or_default();
        assert_eq!(message.ends_with("# without the filter"), !is_carried_over, "{message}");
    }

    // The rows of the snapshot come first, but are newer than the records below them.
    let mut model = open_tree(DEMO, (120, 40));
    keys(&mut model, "8/TopicRecord<Enter>$");
    let command = model.status_message.unwrap();
    let offsets: Vec<i64> = command.split(' ').filter_map(|word| word.parse().ok()).collect();
    assert!(offsets.is_sorted(), "{command}");
}
