//! A page says which files were not used, and standard error does not repeat that. A table has only
//! rows. Either way, a long list is whole with `-v` and in JSON.

use super::{arg, kraftlens, run_json};
use crate::recover::Drill;
use crate::support::{copy_dir, project, samples};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

const NODE: &str = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";

fn folder_with_node() -> TempDir {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&project().join(NODE), &temp.path().join("node"));
    temp
}

/// Files that look like those which come with Kafka.
fn write_examples(dir: &Path, count: u32) {
    fs::create_dir_all(dir.join("config")).unwrap();
    for number in 1..=count {
        let lines = format!(
            "node.id=1\nprocess.roles=broker\nlog.dirs=/tmp/kraft-broker-logs\n\
             num.io.threads={number}\n"
        );
        fs::write(dir.join(format!("config/example-{number}.properties")), lines).unwrap();
    }
}

#[test]
fn an_unread_archive_ends_a_page_and_is_a_note_beside_rows() {
    let temp = folder_with_node();
    let path = arg(temp.path());
    fs::write(temp.path().join("node-2.tar.xz"), b"\xfd7zXZ\0 and more").unwrap();

    for args in [&["access", path][..], &["history", path], &["diff", path, "--from=20"]] {
        let page = kraftlens(args);
        assert!(page.out.lines().last().unwrap().starts_with("Not read: "), "{}", page.out);
        assert_eq!(page.out.matches("node-2.tar.xz").count(), 1, "{}", page.out);
        assert!(!page.err.contains("node-2.tar.xz"), "{}", page.err);

        let table = kraftlens([args, &["-ocsv"]].concat());
        assert!(!table.out.contains("node-2.tar.xz"), "{}", table.out);
        assert_eq!(table.err.matches("node-2.tar.xz").count(), 1, "{}", table.err);
        assert_eq!(table.status, page.status);
    }

    let quiet = kraftlens(["diff", path, "--from=20", "-q"]);
    assert!(quiet.status == 2 && quiet.err.contains("node-2.tar.xz"), "{}", quiet.err);
}

#[test]
fn a_diff_names_an_ignored_config_below_a_pass_and_at_the_end_of_a_failure() {
    let temp = tempfile::tempdir().unwrap();
    fs::write(temp.path().join("1.properties"), "node.id=1\nprocess.roles=broker\n").unwrap();
    fs::write(temp.path().join("common.properties"), "log.retention.hours=1\n").unwrap();
    let diff = |gate: &str| {
        let files = ["--server-properties", arg(temp.path())];
        kraftlens([&["diff", NODE, "--from=20", gate][..], &files].concat())
    };

    let pass = diff("--fail-on=topic-recreated");
    assert_eq!(pass.status, 0, "{}", pass.out);
    let mut first_lines = pass.out.lines().take_while(|line| !line.is_empty());
    assert!(first_lines.any(|line| line.contains("common.properties")), "{}", pass.out);
    assert!(!pass.err.contains("common.properties"), "{}", pass.err);

    let failure = diff("--fail-on=any");
    assert_eq!(failure.status, 1, "{}", failure.out);
    assert!(failure.out.lines().last().unwrap().contains("common.properties"), "{}", failure.out);
    assert!(!failure.err.contains("common.properties"), "{}", failure.err);
}

#[test]
fn an_audit_names_ignored_examples_and_counts_many() {
    let temp = folder_with_node();
    let path = arg(temp.path());
    write_examples(temp.path(), 6);
    assert!(kraftlens(["audit", path]).out.contains("example-6"));

    write_examples(temp.path(), 7);
    let page = kraftlens(["audit", path]);
    assert!(page.out.lines().nth(1).unwrap().contains("3 more (-v lists them)"), "{}", page.out);
    assert_eq!((page.status, page.err.as_str()), (0, ""));
    assert!(kraftlens(["audit", path, "-v"]).out.contains("example-7"));
    assert!(run_json(&["audit", path]).to_string().contains("example-7"));

    let two_clusters = kraftlens(["audit", path, arg(&samples().join("demo"))]);
    assert_eq!(two_clusters.out.matches("example-1").count(), 1, "{}", two_clusters.out);
    assert!(!two_clusters.err.contains("example-1"), "{}", two_clusters.err);
}

#[test]
fn a_list_that_a_page_has_shortened_is_no_note_too() {
    let temp = folder_with_node();
    write_examples(temp.path(), 7);
    let run = kraftlens(["preflight", arg(temp.path()), "4.4"]);
    assert_eq!(run.out.matches("example-1.properties").count(), 1, "{}", run.out);
    assert!(!run.err.contains("example-1.properties"), "{}", run.err);
}

#[test]
fn a_report_counts_its_unrated_changes_since_no_headline_does() {
    let report = kraftlens(["report", "sample-snapshots/aged/kept", "--out=-"]).out;
    assert!(report.contains("Unrated: 33 objects whose risk depends on"));
}

/// Unlike a page in a terminal, it has no notes beside it.
#[test]
fn a_report_names_the_configs_that_it_has_ignored() {
    let case = "tests/data/cases/elections/authorizer-refuses-votes";
    assert!(kraftlens(["report", case, "--out=-"]).out.contains("admin-only.properties"));
}

#[test]
fn a_note_on_skipped_schemas_is_whole_with_verbose_and_in_json() {
    let temp = tempfile::tempdir().unwrap();
    let schemas = project().join("src/record/schema/metadata.json");
    fs::copy(schemas, temp.path().join("metadata.json")).unwrap();
    for number in 1..=6 {
        fs::write(temp.path().join(format!("other-{number}.json")), "{}").unwrap();
    }

    let history = ["history", NODE, "--schema", arg(temp.path())];
    let notes = |flag: &str| kraftlens([&history[..], &["-ocsv", flag]].concat()).err;
    assert!(notes("--no-pager").contains("and 3 more (-v lists them)"));
    assert!(notes("-v").contains("other-6.json"));
    assert!(run_json(&history).to_string().contains("other-6.json"));
}

#[test]
fn assumed_defaults_are_all_named_with_verbose() {
    let diff = ["diff", "sample-snapshots/aged/whole", "--from=100", "--assume=defaults"];
    let sentence = |flag: &str| {
        let page = kraftlens([&diff[..], &[flag]].concat());
        assert!(!page.err.contains("(--assume)"), "{}", page.err);
        page.out.lines().find(|line| line.ends_with("(--assume).")).unwrap().to_owned()
    };
    assert_eq!(sentence("--no-pager").matches('=').count(), 3);
    assert!(sentence("-v").matches('=').count() > 5);
}

#[test]
fn the_topics_that_a_start_would_lose_are_all_named_with_verbose() {
    let drill = Drill::new("metadata-lost");
    let loss = |flag: &str| {
        let page = kraftlens(["audit", arg(drill.root()), flag]).out;
        page.lines().find(|line| line.contains("renamed to *-stray)")).unwrap().to_owned()
    };
    assert!(loss("--no-pager").contains("clicks and 4 more"));
    assert!(!loss("-v").contains(" more"));
}

#[test]
fn only_a_diff_without_a_headline_counts_its_unrated_changes_in_a_note() {
    let period = ["--from=2027-01-01T03:33:00", "--to=2027-01-01T03:34:00"];
    let diff = [&["diff", "sample-snapshots/aged/kept", "topic:metrics"][..], &period].concat();

    let page = kraftlens(&diff);
    assert!(page.status == 2 && page.out.starts_with("Found 2 changes"), "{}", page.out);
    assert!(page.err.contains("compare with a bundle") && !page.err.contains("2 changes"));

    let rows = kraftlens([&diff[..], &["-ocsv"]].concat());
    assert!(rows.err.contains("2 changes are unrated; compare with"), "{}", rows.err);
}
