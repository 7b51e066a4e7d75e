//! A problem marks the rows of its subjects.

use crate::base::problem::{Severity, SubjectId};
use crate::diagnosis::DiagnoseOptions;
use crate::plan::assess;
use crate::render::subject::Subject;
use crate::tui::app::{Action, Focus, Model};
use crate::tui::headless;
use crate::tui::tests::{
    DEMO, browser, focus, hue, keys, line_with, loading_model, open_overview, screen, text,
};
use crate::tui::views::Target;
use ratatui::buffer::Cell;
use ratatui::style::Color;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const NO_QUORUM: &str = "tests/data/cases/quorum/two-of-three-run-and-none-leads";

fn subdirectories(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    entries.filter(|path| path.is_dir()).collect()
}

/// The nodes and the topics that the errors of a fresh diagnosis name.
fn named_by_errors(model: &Model) -> (BTreeSet<String>, BTreeSet<String>) {
    let ctx = &browser(model).ctx;
    let cluster = ctx.input.load_cluster_at(&ctx.state, true);
    let assessment = assess(cluster, &DiagnoseOptions::default(), &()).unwrap();
    let problems = assessment.diagnosis.causes.iter().flat_map(|cause| cause.problems());
    let errors = Vec::from_iter(problems.filter(|problem| problem.severity == Severity::Error));
    let subjects = Vec::from_iter(errors.iter().flat_map(|problem| problem.subjects.ids()));

    let mut nodes = Vec::new();
    for problem in &errors {
        if problem.faulty_nodes.is_empty() {
            nodes.extend(problem.subjects.ids().flat_map(SubjectId::nodes).copied());
        }
        nodes.extend(problem.faulty_nodes.iter().copied());
    }
    for cause in &assessment.diagnosis.causes {
        if cause.problem.severity == Severity::Error && cause.problem.faulty_nodes.is_empty() {
            nodes.extend(cause.nodes.iter().filter_map(|it| assessment.cluster.nodes[*it].id()));
        }
    }
    let nodes = nodes.iter().map(ToString::to_string);
    let topics = subjects.iter().filter_map(|id| id.topic()).map(str::to_owned);
    (nodes.collect(), topics.collect())
}

/// The names of the rows on the screen that begin with `✗`.
fn red_rows(model: &Model) -> BTreeSet<String> {
    let row = regex::Regex::new("[│┃] ✗ +([^ ]+)").unwrap();
    row.captures_iter(&text(model)).map(|found| found[1].to_owned()).collect()
}

/// The same for all lists of a tab, which its key shows in turn.
fn red_rows_of_tab(model: &mut Model, tab: &str) -> BTreeSet<String> {
    let mut rows = BTreeSet::new();
    for _ in 0..4 {
        keys(model, tab);
        rows.append(&mut red_rows(model));
    }
    rows
}

/// The nodes that an error marks, although its details do not name them.
fn marked_but_not_named(model: &mut Model) -> Vec<i32> {
    let diagnosis = browser(model).ctx.diagnosis.clone().unwrap();
    let mut unnamed = Vec::new();
    for subject in diagnosis.marks.subjects() {
        let (Subject::Broker(id) | Subject::Controller(id)) = *subject else { continue };
        // Where several directories claim one ID, problems name the directories instead.
        let copies = browser(model).ctx.input.copies_if_several.iter();
        if copies.filter(|copy| copy.node_id == Some(id)).count() > 1 {
            continue;
        }

        let mark = &diagnosis.marks.of_subject(subject.clone())[0];
        let (Severity::Error, Some(cause)) = (mark.severity, mark.cause_index) else { continue };

        model.browser.as_mut().unwrap().go(Target::Problem(cause));
        model.update(Action::TaskDone);
        let layout = model.layout().unwrap();
        let screen = text(model);
        let details = screen.lines().skip(layout.detail.y.into()).collect::<Vec<_>>().join(" ");
        // A list of voters reads `node 3 has 1, 2 and 4`.
        let pattern = format!(
            r"(?i)(node|broker|controller|voter|has)(s|\.id)?[ =-]([0-9]+(, | and | or ))*{id}\b"
        );
        if !regex::Regex::new(&pattern).unwrap().is_match(&details) {
            unnamed.push(id);
        }
    }
    unnamed.dedup();
    unnamed
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn errors_mark_exactly_what_they_name() {
    let cases = subdirectories(Path::new("tests/data/cases"))
        .into_iter()
        .flat_map(|it| subdirectories(&it));
    let mut paths = Vec::new();
    for case in cases {
        paths.append(&mut subdirectories(&case));
        paths.push(case);
    }

    let mut unmarked = Vec::new();
    let mut unnamed = Vec::new();
    let mut checked = [0, 0];
    for path in paths {
        // Some cases are about input that cannot be opened.
        let Ok(loaded) = headless::load(&path) else { continue };
        let mut model = loading_model((240, 120));
        model.update(Action::Loaded(Box::new(Ok(loaded))));

        let (nodes, topics) = named_by_errors(&model);
        let on_overview = red_rows(&model);
        for (count, (names, tab)) in checked.iter_mut().zip([(nodes, "4"), (topics, "3")]) {
            if names.is_empty() {
                continue;
            }
            *count += names.len();
            let in_tab = red_rows_of_tab(&mut model, tab);
            for name in
                names.iter().filter(|it| !on_overview.contains(*it) || !in_tab.contains(*it))
            {
                unmarked.push(format!("{name} in {}", path.display()));
            }
        }
        for id in marked_but_not_named(&mut model) {
            unnamed.push(format!("{id} in {}", path.display()));
        }
    }
    assert!(unnamed.is_empty(), "red, but not named: {unnamed:#?}");
    println!("checked nodes and topics: {checked:?}");
    assert!(unmarked.is_empty() && !checked.contains(&0), "{unmarked:#?}");
}

#[test]
fn problem_stands_first_on_the_page_and_can_be_opened() {
    let mut model = open_overview(DEMO, (80, 24));
    keys(&mut model, ":controller:3000<Enter>");
    let (title, _) = line_with(&model, &["┏", "Controller 3000"]);
    assert_eq!(line_with(&model, &["! Controller 3000", "still registered"]).0, title + 1);

    keys(&mut model, "<Enter>");
    assert_eq!(focus(&model), Focus::Detail);
    line_with(&model, &["unregister-controller"]);

    // Nothing names broker 1.
    keys(&mut model, "<Esc>:broker:1<Enter>");
    assert_eq!(line_with(&model, &["● Up since"]).0, title + 1);
}

#[test]
fn nothing_is_green_while_the_quorum_has_no_leader() {
    let mut model = open_overview(NO_QUORUM, (120, 40));
    line_with(&model, &["Controllers: ", ", no leader"]);
    line_with(&model, &["? ", "last leader"]);

    for typed in ["", "3", "4", "4", "4"] {
        keys(&mut model, typed);
        let terminal = screen(&model);
        // The lanes on a page are its history.
        let is_past = |cell: &Cell| !typed.is_empty() && cell.symbol() == "━";
        let mut cells = terminal.backend().buffer().content().iter();
        let green = cells.find(|cell| hue(cell) == Color::Green && !is_past(cell));
        assert_eq!(green, None, "{}", text(&model));
    }
}

/// Voters 2 and 3 are lost. Controller 1 is sound, and 4 and 5 are new.
#[test]
fn lost_voters_are_red_and_new_controllers_are_no_brokers() {
    let mut model = open_overview("tests/data/cases/quorum/one-voter-left-of-three", (120, 40));
    line_with(&model, &["Controllers: dynamic, no leader"]);
    let mut red = red_rows(&model);
    red.retain(|name| name.parse::<i32>().is_ok());
    assert_eq!(Vec::from_iter(red), ["2", "3"]);

    keys(&mut model, "44");
    for id in [" 4 ", " 5 "] {
        line_with(&model, &[id, "unregistered"]);
    }
}

/// The subjects of these errors are another broker's registration, and a file.
#[test]
fn node_at_fault_is_marked_although_it_is_no_subject() {
    for (case, faulty, sound) in [
        ("disks/in-the-wrong-machines", "21", "4"),
        ("quorum/combined-nodes-scaled-to-one/scaled-down", "1", "0"),
    ] {
        let model = open_overview(&format!("tests/data/cases/{case}"), (120, 40));
        let rows = red_rows(&model);
        assert!(rows.contains(faulty) && !rows.contains(sound), "{}", text(&model));
    }
}
