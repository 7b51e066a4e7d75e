//! `/` finds what is there.

use crate::model::Kind;
use crate::query::tree::Secrets;
use crate::tui::app::{Action, LoadingState, Mode, Model};
use crate::tui::tests::{
    DEMO, DYNAMIC, breadcrumbs, browser, keys, line_with, open_overview, sample, settings, text,
};
use crate::tui::views::{CONDITION_REFUSED, SCREENS};
use crate::tui::widgets::layout::content_area;
use std::collections::BTreeSet;

/// The first rows that are tried in each list.
const MAX_ROWS: usize = 4;

fn row_count(model: &Model) -> usize {
    browser(model).active_view().list_cursor().len()
}

/// The lines of the active list, without its headings or lanes, and with single spaces.
fn rows(model: &Model) -> Vec<String> {
    let panel = model.layout().unwrap().panels[browser(model).screen().active_panel];
    let area = content_area(panel);
    let header = browser(model).active_view().list_cursor().header_lines;

    let mut rows = Vec::new();
    for line in text(model).lines().skip(area.y.into()).take(area.height.into()).skip(header) {
        let inside: String = line.chars().skip(area.x.into()).take(area.width.into()).collect();
        rows.push(Vec::from_iter(inside.split_whitespace()).join(" "));
    }
    rows.retain(|row| !row.is_empty());
    rows
}

/// The first and the last word of a row that has letters, and was not shortened.
fn words(row: &str) -> Vec<&str> {
    let is_word = |word: &&str| word.contains(char::is_alphabetic) && !word.contains('…');
    let mut words = row.split(' ').filter(is_word);
    words.next().into_iter().chain(words.next_back()).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn words_of_a_row_find_it_again() {
    let lists = ["", "2", "3", "4", "44", "444", "5", "55", "6", "66", "666", "7", "8"];
    for list in lists {
        let mut model = open_overview(DEMO, (240, 120));
        keys(&mut model, list);
        let mut all = rows(&model);
        // These explain a key.
        all.retain(|row| !row.starts_with("Press a") && !row.ends_with(" notes"));
        let mut searches = 0;

        for row in all.iter().rev().take(MAX_ROWS) {
            let mut words = words(row);
            // The tree is searched by name, as `find` does.
            if list == "7" {
                words.truncate(1);
            }
            for word in words {
                keys(&mut model, "/");
                model.browser.as_mut().unwrap().active_view_mut().0.set_filter(word);
                // A view applies its filter with the next action.
                model.update(Action::Resize(240, 120));
                keys(&mut model, "<Enter>");
                let filter = browser(&model).active_view().filter();
                assert!(filter.is_none_or(|it| !it.is_empty()), "{word} in list {list}");
                // An event that is found in a restart unfolds it, which shortens its text. Fewer
                // rows may leave room for more columns. A word that is a condition, such as
                // `decommissioned`, shows the row as `list` has it.
                let is_condition = text(&model).contains(&format!(" where {word} "));
                let is_reworded = list == "2" || is_condition;
                let found = rows(&model);
                let is_found =
                    found.iter().any(|it| it.starts_with(row) || is_reworded && it.contains(word));
                assert!(is_found, "{word} of {row} in list {list}:\n{}", text(&model));
                keys(&mut model, "<Esc>");
                searches += 1;
            }
        }
        assert!(searches > 0, "list {list}");
    }
}

/// Types a condition into the active view. Returns the table of `list` that it was evaluated on, if
/// that has rows. A view that evaluates none must say so, and stay unfiltered.
fn check_condition(model: &mut Model) -> Option<Kind> {
    let place = breadcrumbs(model);
    let view = browser(model).active_view();
    view.filter()?;
    let command = view.command_line(&browser(model).ctx);
    let count_before = row_count(model);

    keys(model, "/nonesuch = 1");
    if text(model).contains(CONDITION_REFUSED) {
        assert_ne!(command.first().map(String::as_str), Some("list"), "{place}");
        keys(model, "<Enter>");
        line_with(model, &[CONDITION_REFUSED]);
        assert!(browser(model).active_view().filter()?.is_empty(), "{place}");
        return None;
    }

    line_with(model, &["have no field nonesuch"]);
    let command = browser(model).active_view().command_line(&browser(model).ctx);
    // The rows of `history` and `diff` have tests of their own.
    if command.first().is_none_or(|name| name != "list") {
        keys(model, "<Esc>");
        return None;
    }
    let kind = Kind::from_table_name(&command[1]).unwrap();
    let all_count = row_count(model);

    let column = kind.fields().next().unwrap().name;
    let counts = ["is not null", "is null"].map(|test| {
        keys(model, &format!("<Esc>/{column} {test}"));
        row_count(model)
    });
    keys(model, "<Esc>");
    assert_eq!(counts[0] + counts[1], all_count, "{place}");
    assert_eq!(row_count(model), count_before, "{place}");
    (counts[0] > 0).then_some(kind)
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_table_evaluates_a_condition_or_says_that_it_cannot() {
    let screens = SCREENS.iter().map(|screen| screen.name.to_lowercase());
    // Replicas are not in the metadata.
    let kinds = BTreeSet::from_iter(Kind::tables().filter(|kind| *kind != Kind::Replica));
    let lines =
        Vec::from_iter(screens.chain(kinds.iter().map(|it| format!("list {}", it.plural()))));

    let mut evaluated = BTreeSet::new();
    let tokens = "tests/data/cases/security/tokens-and-secrets";
    let migration = "tests/data/cases/migration/broker-left-in-zookeeper-mode";
    for path in [DEMO, DYNAMIC, tokens, migration] {
        let mut model = open_overview(path, (200, 60));
        for line in &lines {
            keys(&mut model, &format!(":{line}<Enter>"));
            for _ in 0..browser(&model).screen().panels.len() {
                evaluated.extend(check_condition(&mut model));
                keys(&mut model, "<Tab>");
            }
        }
    }
    assert_eq!(evaluated, kinds);
}

#[test]
fn filter_follows_tab_and_an_empty_result_says_so() {
    for typed in ["4/3001<Enter>", "4/3001"] {
        let mut model = open_overview(DEMO, (80, 24));
        keys(&mut model, typed);
        line_with(&model, &["No match", "Tab"]);
        keys(&mut model, "<Tab>");
        assert_eq!((&*breadcrumbs(&model), row_count(&model)), ("controllers", 1), "{typed}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn text_that_may_be_a_condition_gets_its_error_if_no_row_has_it() {
    for (typed, expected) in [
        ("5/num.io.threads=2", "name = num.io.threads"),
        ("6/user=alice", "have no field user"),
        ("2/nonesuch=1", "Events have no field nonesuch"),
        (":outages<Enter>/nonesuch=1", "only supports text search"),
        (":outages<Enter>/a*", "not a wildcard here"),
        ("3/ord*", "name ~ "),
        ("3/'nonesuch=1'", "No match"),
        ("3/nonesuch", "No match"),
    ] {
        let mut model = open_overview(DEMO, (240, 40));
        keys(&mut model, &format!("{typed}<Enter>"));
        line_with(&model, &[expected]);
    }
}

#[test]
fn denial_is_found_by_the_word_of_its_acl() {
    let mut model = open_overview(DYNAMIC, (240, 40));
    keys(&mut model, "6/deny<Enter>");
    let found = rows(&model);
    assert!(!found.is_empty() && found.iter().all(|row| row.contains("denied")), "{found:?}");
}

#[test]
fn effective_config_is_named_by_its_key() {
    let mut model = open_overview(DEMO, (160, 40));
    keys(&mut model, "5/name = num.io.threads<Enter>");
    line_with(&model, &["/static-configs/1/num.io.threads"]);
}

#[test]
fn topics_are_found_by_any_column() {
    let mut model = open_overview(DEMO, (160, 50));
    keys(&mut model, "3/^12$<Enter>");
    line_with(&model, &["clickstream", " 12 "]);
    let by_text = row_count(&model);
    keys(&mut model, "<Esc>/partitions = 12<Enter>");
    assert!(row_count(&model) > 0 && row_count(&model) <= by_text);

    let id = browser(&model).ctx.state.image().topics().by_name("orders").unwrap().id();
    keys(&mut model, &format!("<Esc>a/{id}<Enter>"));
    assert_eq!(row_count(&model), 1, "{}", text(&model));
}

#[test]
fn offline_finds_the_topic_and_its_place_in_the_tree() {
    let mut model = open_overview(DEMO, (120, 40));
    keys(&mut model, "3/offline<Enter>");
    assert_eq!(row_count(&model), 1);
    line_with(&model, &["✗", "audit"]);

    keys(&mut model, "<Esc>7/offline<Enter>");
    line_with(&model, &["topics", "1 partition offline"]);
    assert!(!text(&model).contains("no expanded entry"));
}

#[test]
fn a_record_is_found_by_its_key_and_value() {
    let mut model = open_overview(DEMO, (160, 40));
    keys(&mut model, "8/'cleanup.policy = compact'<Enter>");
    assert!(row_count(&model) > 0, "{}", text(&model));
}

#[test]
fn problem_is_found_by_its_consequences() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, "/audit-0<Enter>");
    assert_eq!(row_count(&model), 1);
}

#[test]
fn slash_on_a_page_searches_the_page() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, ":topic:orders<Enter>");
    let page = breadcrumbs(&model);
    assert!(!text(&model).contains("rolling restart"));

    keys(&mut model, "/rolling<Enter>");
    assert!(matches!(model.mode, Mode::Panes));
    assert_eq!(breadcrumbs(&model), page);
    line_with(&model, &["rolling restart"]);
}

#[test]
fn slash_begins_a_new_filter() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, "3/ord<Enter>/pay");
    assert!(matches!(&model.mode, Mode::Filter { line } if line.value() == "pay"));
}

/// The registration at 483376 has hundreds of static configs, of which its row shows twenty.
#[test]
fn records_are_found_by_any_field_and_by_their_type() {
    let mut model = open_overview(DEMO, (120, 40));
    for (typed, expected) in [
        ("num.io.threads", "483376"),
        ("RemoveTopicRecord", "remove topic"),
        ("isr=[1, 3]", "partition change"),
    ] {
        keys(&mut model, "8/");
        model.browser.as_mut().unwrap().active_view_mut().0.set_filter(typed);
        keys(&mut model, "<Enter>");
        line_with(&model, &[expected]);
        keys(&mut model, "<Esc>");
    }
}

#[test]
fn masked_secret_is_not_searched() {
    for secrets in [Secrets::Masked, Secrets::Revealed] {
        for list in ["8", "55"] {
            let mut model = Model::new(LoadingState::default(), settings(secrets), (80, 24));
            model.update(Action::Loaded(Box::new(Ok(sample(DYNAMIC)))));
            keys(&mut model, &format!("{list}/s3cret-k<Enter>"));
            assert_eq!(row_count(&model) > 0, secrets == Secrets::Revealed, "{list}");
        }
    }
}
