//! Previews of scripts that real clusters have run: see `tests/data/previews`.

use crate::cli::{arg, items, kraftlens};
use crate::support::project;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;

struct Recording {
    folder: PathBuf,
    file: PathBuf,
}

impl Recording {
    fn open(name: &str) -> Self {
        let folder = project().join("tests/data/previews").join(name);
        let files = ["change.sh", "change.json"].map(|it| folder.join(it));
        Self { file: files.into_iter().find(|it| it.exists()).unwrap(), folder }
    }

    /// The status and the document of a diff from the state before the script.
    fn diff(&self, args: &[&str]) -> (i32, Value) {
        let before = self.folder.join("before.checkpoint");
        let output = kraftlens([&["diff", arg(&before), "-o", "json"], args].concat());
        (output.status, serde_json::from_str(&output.out).expect(&output.err))
    }

    fn preview(&self) -> (i32, Value) {
        self.diff(&["--preview", arg(&self.file)])
    }

    fn real_diff(&self, args: &[&str]) -> (i32, Value) {
        self.diff(&[&[arg(&self.folder.join("after.checkpoint"))], args].concat())
    }

    /// Checks the preview and `--expect` against the real diff, and returns the preview.
    fn assert_previewed(&self, expect_status: i32) -> Value {
        let (_, preview) = self.preview();
        let real = lasting_changes(&self.real_diff(&[]).1);
        assert!(!real.is_empty());
        assert_eq!(lasting_changes(&preview), real);
        assert!(items(&preview["preview"]["refusals"]).is_empty(), "{preview}");

        let (status, report) = self.real_diff(&["--expect", arg(&self.file)]);
        assert_eq!(status, expect_status, "{report}");
        preview
    }
}

/// Each change with its values and the codes of its risks, but without what Kafka chooses.
fn lasting_changes(diff: &Value) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for change in items(&diff["changes"]) {
        let is_new_partition = change["kind"] == "partition" && change["action"] != "changed";
        if is_new_partition || change.get("undoneLine").is_some() {
            continue;
        }

        let object = if change["kind"] == "acl" { &change["kind"] } else { &change["object"] };
        let mut line = format!("{object} {}", change["action"]);
        for field in items(&change["fields"]) {
            // The order of an ISR is a matter of timing.
            if !matches!(field["name"].as_str(), Some("id" | "directories" | "isr")) {
                line += &format!(" {field}");
            }
        }
        for risk in items(&change["risks"]) {
            line += &format!(" {}", risk["code"]);
        }
        lines.insert(line);
    }
    lines
}

#[test]
fn dotted_name_deletes_every_match() {
    Recording::open("dotted-name-deletes-neighbors").assert_previewed(0);
}

#[test]
fn acl_filter_removes_what_kafka_removes() {
    Recording::open("acls-removed-by-filter").assert_previewed(0);
}

#[test]
fn roles_grant_what_kafka_grants() {
    Recording::open("producer-and-consumer").assert_previewed(0);
}

#[test]
fn password_is_previewed_but_not_compared() {
    Recording::open("credential-and-quota").assert_previewed(2);
}

#[test]
fn reassignment_is_rated_as_it_ends() {
    Recording::open("reassignment").assert_previewed(0);
}

#[test]
fn reassignment_below_min_isr_leaves_the_old_replica_in_the_elr() {
    let preview = Recording::open("reassignment-below-min-isr").assert_previewed(0);
    let mut fields = items(&preview["changes"][0]["fields"]).iter();
    assert_eq!(fields.find(|it| it["name"] == "elr").unwrap()["after"], serde_json::json!([6]));
}

#[test]
fn unset_config_can_be_deleted() {
    Recording::open("unset-config-deleted").assert_previewed(0);
}

#[test]
fn undone_cut_is_reported() {
    let preview = Recording::open("retention-cut-and-restored").assert_previewed(0);
    let undone = items(&preview["changes"]).iter().find(|it| it.get("undoneLine").is_some());
    assert_eq!(undone.unwrap()["risks"][0]["code"], "retention-cut");
}

#[test]
fn refusals_are_those_of_kafka() {
    let recording = Recording::open("mistakes");
    let outcomes = std::fs::read(recording.folder.join("kafka.json")).unwrap();
    let outcomes: Value = serde_json::from_slice(&outcomes).unwrap();
    let refused = items(&outcomes).iter().filter(|it| !it["refusal"].is_null());
    let theirs: Vec<_> = refused.map(|it| &it["line"]).collect();

    let (status, preview) = recording.preview();
    let ours: Vec<_> =
        items(&preview["preview"]["refusals"]).iter().map(|it| &it["line"]).collect();
    assert_eq!(ours, theirs);
    assert_eq!(status, 1);
}
