//! The browser's tables are those of `list`, and its prompt opens what `cat` opens.
//! sample-snapshots/aged/README.md says what happened to this cluster.

use crate::cli::{arg, kraftlens};
use crate::support::builder::{self, ALLOW, acl, feature, remove_scram, scram};
use crate::support::{project, sweep};
use kraftlens::internal::model::{Field, FieldType, Kind};
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;
use std::collections::BTreeSet;

const DEMO: &str = "sample-snapshots/demo";
const KEPT: &str = "sample-snapshots/aged/kept";
const TOKENS: &str = "tests/data/cases/security/tokens-and-secrets";
const WHOLE: &str = "sample-snapshots/aged/whole";
/// While node 6 is down. `kept` has no snapshot yet, and so has unknown values.
const EARLIER: &str = "1100";

fn open(path: &str, moment: Option<&str>) -> HeadlessApp {
    let mut browser = HeadlessApp::open(&project().join(path)).unwrap();
    browser.wait_for_screen();
    if let Some(moment) = moment {
        enter(&mut browser, &format!(":@{moment}"));
    }
    browser
}

/// Types a line, and returns the screen that it leads to.
fn enter(browser: &mut HeadlessApp, line: &str) -> String {
    browser.press(line).wait_for_screen();
    browser.press("<Enter>").wait_for_screen()
}

/// Splits a command as a shell does, if it has only single quotes.
fn split_words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_quoted = false;
    for character in command.chars() {
        match character {
            '\'' => is_quoted = !is_quoted,
            ' ' if !is_quoted => words.push(String::new()),
            _ => words.last_mut().unwrap().push(character),
        }
    }
    words
}

/// In a fixed order, since the browser puts the rows in trouble first.
fn parse_rows(lines: &str) -> Vec<Value> {
    let mut rows = Vec::new();
    for line in lines.lines() {
        let mut row: Value = serde_json::from_str(line).unwrap();
        row.as_object_mut().unwrap().remove("unknownFields");
        // `list` has it only on request; `predict::can_stop` compares it.
        row.as_object_mut().unwrap().remove("canStop");
        rows.push(row);
    }
    rows.sort_by_cached_key(Value::to_string);
    rows
}

/// The rows of the command that `$` offers.
fn rows_of_command(browser: &HeadlessApp) -> Vec<Value> {
    let words = split_words(&format!("{} -o jsonl", browser.command_line().unwrap()));
    assert_eq!(words[..2], ["kraftlens", "list"]);
    parse_rows(&kraftlens(&words[1..]).out)
}

/// Conditions on a column, one of which is about the value that a row in the middle has.
fn conditions(field: &Field, rows: &[Value]) -> Vec<String> {
    let name = field.name;
    let mut values: Vec<_> = rows.iter().map(|row| &row[name]).filter(|it| !it.is_null()).collect();
    values.sort_by_key(|value| value.to_string());

    let mut conditions = vec![format!("{name} is null")];
    let Some(middle) = values.get(values.len() / 2) else { return conditions };
    match (field.value_type, middle) {
        (FieldType::Time, Value::String(time)) => conditions.push(format!("{name} >= {time}")),
        (FieldType::Bool, _) => conditions.push(format!("{name} = {middle}")),
        (FieldType::Number | FieldType::Size | FieldType::Real, Value::Number(_)) => {
            conditions.push(format!("{name} >= {middle}"));
        }
        (FieldType::Text | FieldType::Uuid, Value::String(text)) if !text.contains('\'') => {
            conditions.push(format!("{name} = {middle}"));
        }
        (FieldType::Numbers | FieldType::Texts | FieldType::Uuids, Value::Array(items)) => {
            conditions.push(format!("len({name}) = {}", items.len()));
        }
        _ => {}
    }
    conditions
}

/// Returns how many conditions left out some rows, but not all.
fn check_table(browser: &mut HeadlessApp, kind: Kind) -> usize {
    enter(browser, &format!(":list {}", kind.plural()));
    browser.press("a").wait_for_screen();
    let all_rows = rows_of_command(browser);
    assert_eq!(parse_rows(&browser.saved_rows().unwrap()), all_rows, "{kind}");

    let mut selective_count = 0;
    for field in sweep::one_in(4, kind.fields()) {
        for condition in conditions(field, &all_rows) {
            enter(browser, &format!("/<C-u>{condition}"));
            let command = browser.command_line().unwrap();
            assert!(command.contains(&condition), "{condition}: {command}");

            let rows = rows_of_command(browser);
            assert_eq!(parse_rows(&browser.saved_rows().unwrap()), rows, "{command}");
            selective_count += usize::from(!rows.is_empty() && rows.len() < all_rows.len());
        }
    }
    selective_count
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_condition_on_any_column_gives_the_rows_of_list() {
    for path in [WHOLE, KEPT] {
        for moment in [None, Some(EARLIER)] {
            let mut browser = open(path, moment);
            let mut selective_count = 0;
            // Replicas are not in the metadata, and problems have a panel of their own.
            for kind in Kind::tables().filter(|kind| !matches!(kind, Kind::Replica | Kind::Problem))
            {
                selective_count += check_table(&mut browser, kind);
            }
            assert!(selective_count > 0, "{path} at {moment:?}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_list_for_people_gives_the_rows_of_list_for_a_condition() {
    let marked = "sample-snapshots/decommissioned-by-fork/marked";
    for (path, keys, condition, table, count) in [
        (KEPT, "6", "principal = User:contractor", "acls", 1),
        (KEPT, "6", "principal=User:nobody", "acls", 0),
        (marked, "4<Tab>", "state = decommissioned", "controllers", 1),
        (DEMO, ":features", "name = metadata.version", "features", 1),
        (DEMO, "", "code = broker-down", "problems", 1),
        (DEMO, "5", "name = num.io.threads and value < 8", "effective-configs", 1),
    ] {
        let mut browser = open(path, None);
        browser.press(keys).wait_for_screen();
        if keys.starts_with(':') {
            browser.press("<Enter>").wait_for_screen();
        }
        enter(&mut browser, &format!("/{condition}"));

        let command = browser.command_line().unwrap();
        assert!(command.contains(&format!("{table} --where")), "{command}");
        assert_eq!(rows_of_command(&browser).len(), count, "{command}");
        assert_eq!(parse_rows(&browser.saved_rows().unwrap()).len(), count, "{command}");
    }
}

/// Three topics were created after the records begin, and the others at any time before that.
#[test]
fn a_count_in_doubt_has_the_certain_and_the_possible_rows() {
    let mut browser = open(KEPT, None);
    browser.press("3").wait_for_screen();

    let screen = enter(&mut browser, "/created > 2027-01-01T03:30:00Z");
    assert!(screen.contains("3 certain and 7 possible of 10"), "{screen}");
    let screen = enter(&mut browser, "/created > 2027-01-01T03:31:50Z");
    assert!(screen.contains("3 of 10"), "{screen}");
}

#[test]
fn a_condition_on_a_hidden_time_waits_for_the_history() {
    let mut browser = open(WHOLE, None);
    browser.press("3").wait_for_screen();

    let frames = browser.press("/created > 2027-01-01T03:31:50Z<Enter>").frames_until_loaded();
    assert!(frames.iter().all(|frame| !frame.contains("No match")));
    let rows = parse_rows(&browser.saved_rows().unwrap());
    let mut names: Vec<_> = rows.iter().map(|row| row["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    assert_eq!(names, ["refunds", "returns", "sessions"]);
}

/// The entries that `cat` shows for these arguments.
fn paths_of_cat(arguments: &[&str]) -> Vec<String> {
    let output = kraftlens([&["cat", "-o", "jsonl"], arguments].concat());
    assert_eq!(output.status, 0, "{arguments:?}: {}", output.err);
    let rows = parse_rows(&output.out);
    rows.iter().map(|row| row["path"].as_str().unwrap().to_owned()).collect()
}

/// Checks that the prompt leads to the entries that `cat` shows for a name.
fn check_name(browser: &mut HeadlessApp, path: &str, name: &str) {
    let expected = paths_of_cat(&[path, name]);
    browser.press("1").wait_for_screen();
    let screen = enter(browser, &format!(":{name}"));

    let words = split_words(&browser.command_line().unwrap());
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[1..] {
        // A voter is on the page of its controller.
        ["cat", _, page] if name.starts_with("voter:") => {
            assert_eq!(page, name.replace("voter", "controller"));
        }
        ["cat", ..] => assert_eq!(paths_of_cat(&words[2..]), expected, "{name}"),
        ["list", _, _, "--where", _] => {
            assert_eq!(rows_of_command(browser).len(), expected.len(), "{name}")
        }
        // A single config, quota or ACL is selected in its table.
        ["list", ..] => {
            let [path] = expected.as_slice() else { panic!("{name}: {expected:?}") };
            assert!(screen.contains(path.as_str()), "{name}:\n{screen}");
        }
        _ => panic!("{name}:\n{screen}"),
    }
}

fn first_id(kind: &str) -> String {
    let rows = parse_rows(&kraftlens(["list", KEPT, kind, "-o", "jsonl"]).out);
    rows[0]["id"].as_str().unwrap().to_owned()
}

/// The examples in the first column of `help objects`, without those that name a whole kind.
fn examples_in_help() -> BTreeSet<String> {
    let help = kraftlens(["help", "objects"]).out;
    let lines = help.lines().filter_map(|line| line.strip_prefix("  "));
    let examples = lines.flat_map(|line| line.split("  ").next().unwrap().split(", "));
    let is_name =
        |example: &&str| *example != "..." && Kind::tables().all(|kind| kind.plural() != *example);
    examples.filter(is_name).map(str::to_owned).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_prompt_opens_every_form_that_cat_opens() {
    let topic_id = first_id("topics");
    let acl_id = first_id("acls");

    let mut names = vec![(KEPT, format!("{topic_id}-1")), (KEPT, "topic:re*".to_owned())];
    for example in examples_in_help() {
        // Where the cluster lacks the object of an example, one of its own takes that place.
        names.push(match example.as_str() {
            "3" | "broker:3" | "controller:3" | "voter:3" => (KEPT, example.replace('3', "6")),
            "topic:ID" => (KEPT, format!("topic:{topic_id}")),
            "acl:ID" => (KEPT, format!("acl:{acl_id}")),
            "acl:topic:payments" => (KEPT, "acl:topic:ledger".to_owned()),
            "token:ID" => (TOKENS, "token:tok-a".to_owned()),
            "static-config:3/log.dirs" | "group:G" | "transactional-id:T" => (DEMO, example),
            _ => (KEPT, example),
        });
    }
    assert!(names.len() > 20, "{names:?}");

    for sample in [KEPT, DEMO, TOKENS] {
        let mut browser = open(sample, None);
        browser.resize(200, 60);
        for (path, name) in names.iter().filter(|(path, _)| *path == sample) {
            check_name(&mut browser, path, name);
        }
    }
}

#[test]
fn the_prompt_opens_a_partition_of_a_deleted_topic() {
    let screen = enter(&mut open(WHOLE, None), ":invoices-1");
    assert!(screen.contains("Topic invoices was deleted"), "{screen}");
    assert!(screen.contains("invoices-1"), "{screen}");
}

#[test]
fn an_acl_for_everyone_gives_no_page_to_a_user_that_never_existed() {
    let dir = tempfile::tempdir().unwrap();
    let records = [
        feature("metadata.version", 29),
        scram("former", 1, 1, 8192),
        remove_scram("former", 1),
        acl(ALLOW, ("t", 3), ("User:*", "*"), 3, 3),
    ];
    builder::write(dir.path(), &records);

    assert_eq!(kraftlens(["cat", arg(dir.path()), "User:former"]).status, 0);
    assert_eq!(kraftlens(["cat", arg(dir.path()), "User:nobody"]).status, 2);
}
