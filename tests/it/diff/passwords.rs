//! The credential with which the nodes log in to each other is set again.

use crate::cli::{arg, items, kraftlens};
use crate::support::{case, copy_dir};
use serde_json::Value;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

fn node(name: &str) -> PathBuf {
    case(&format!("security/same-password-new-salt/{name}"))
}

fn node_with_password(name: &str, password: &str) -> TempDir {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&node(name), temp.path());
    let file = temp.path().join("server.properties");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(file, text.replace("example-admin", password)).unwrap();
    temp
}

/// The code and the reason of the worst risk of the only change.
fn worst_risk(before: &Path, after: &Path) -> Option<String> {
    let output = kraftlens(["diff", arg(before), arg(after), "--only", "settings", "-o", "json"]);
    assert!(!output.out.contains("example-admin"), "{}", output.out);

    let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
    assert_eq!(items(&answer["changes"]).len(), 1, "{}", output.out);
    let risk = &answer["changes"][0]["risks"][0];
    Some(format!("{}: {}", risk["code"].as_str()?, risk["reason"].as_str()?))
}

#[test]
fn same_password_is_no_risk() {
    assert_eq!(worst_risk(&node("before"), &node("same")), None);
}

#[test]
fn another_password_on_either_side_cuts_the_nodes_off() {
    let in_credential = worst_risk(&node("before"), &node("wrong"));
    let in_file = worst_risk(&node("before"), node_with_password("before", "typo").path());
    assert_eq!(in_credential, in_file);
    insta::assert_snapshot!(in_file.unwrap(), @"nodes-cut-off: a node's password no longer matches the credential of its user");
}

#[test]
fn unknown_password_is_a_conditional_risk() {
    let temp = tempfile::tempdir().unwrap();
    let [before, same] = ["before", "same"].map(|name| {
        let bundle = temp.path().join(format!("{name}.tgz"));
        assert_eq!(kraftlens(["bundle", arg(&node(name)), "--out", arg(&bundle)]).status, 0);
        bundle
    });
    // A bundle also hides as which user the nodes log in.
    insta::assert_snapshot!(worst_risk(&before, &same).unwrap(), @"scram-changed: clients or nodes that use it are cut off only if the password is a different one");

    let [from_provider, redacted] = ["${file:/secrets:admin}", "<removed>"].map(|password| {
        let [before, same] = ["before", "same"].map(|name| node_with_password(name, password));
        worst_risk(before.path(), same.path())
    });
    assert_eq!(from_provider, redacted);
    insta::assert_snapshot!(redacted.unwrap(), @"nodes-cut-off: the nodes log in as this user, and are cut off only if the password is a different one, which could not be checked");
}
