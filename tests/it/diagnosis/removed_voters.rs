//! Controllers that come back after their removal. `tests/judge retired_controller` carries out
//! these steps with real Kafka.

use crate::cli::{arg, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{self, broker, controller, feature, voters};
use crate::support::case;
use kraftlens::internal::base::ids::Uuid;
use serde_json::Value;

const WITH_AUTO_JOIN: Option<&str> = Some("files");
const WITHOUT_AUTO_JOIN: Option<&str> = Some("files-without-auto-join");

fn ask(command: &str, moment: &str, files: Option<&str>, more: &[&str]) -> Value {
    let dir = case("quorum/auto-join");
    let moment = dir.join(moment);
    let files = files.map(|name| dir.join(name));
    let mut args = [&[command, arg(&moment)], more].concat();
    if let Some(files) = &files {
        args.extend(["--server-properties", arg(files)]);
    }
    run_json(&args)
}

fn find<'a>(cluster: &'a Value, code: &str) -> Option<&'a Value> {
    items(&cluster["problems"]).iter().find(|problem| problem["code"] == code)
}

/// The first word of each step that acts on this controller.
fn verbs(steps: &Value, id: i32) -> Vec<&str> {
    let names = [format!("controller {id}"), format!("voter {id}")];
    let mut found = Vec::new();
    for step in items(steps) {
        let (verb, rest) = step["summary"].as_str().unwrap().split_once(' ').unwrap();
        if names.iter().any(|name| rest.trim_start_matches("that ").starts_with(name)) {
            found.push(verb);
        }
    }
    found
}

#[test]
fn a_voter_that_may_rejoin_is_stopped_before_it_is_removed() {
    let stop_first = &["stop", "remove", "check"][..];
    for (files, expected) in
        [(WITH_AUTO_JOIN, stop_first), (None, stop_first), (WITHOUT_AUTO_JOIN, &["remove", "stop"])]
    {
        let answer = ask("preflight", "rejoined", files, &["--decommission", "4"]);
        let order = verbs(&answer["steps"], 4);
        assert!(order.ends_with(&[expected, &["decommission"]].concat()), "{files:?}: {order:?}");
    }
}

#[test]
fn the_only_voter_leaves_like_any_other_once_the_broker_lists_a_new_one() {
    let dir = case("quorum/only-voter-to-retire");
    for variant in ["stock", "patched"] {
        let answer = run_json(&["preflight", arg(&dir), "--decommission", "1", "--kafka", variant]);
        let position = |words: &str| {
            let found =
                items(&answer["steps"]).iter().position(|it| it.to_string().contains(words));
            found.unwrap_or_else(|| panic!("{variant}: no step has {words}"))
        };
        let order = ["add-controller", "the new voter on broker 11", "remove-controller"];
        assert!(order.map(position).is_sorted(), "{variant}");
        assert!(verbs(&answer["steps"], 1).contains(&"stop"), "{variant}");
    }
}

#[test]
fn a_voter_that_is_down_is_restored_before_another_is_stopped() {
    for is_down in [true, false] {
        let mut records =
            vec![feature("metadata.version", 33), voters(&[(1, 1, "a"), (2, 2, "b"), (3, 3, "c")])];
        records.extend([1, 2, 3].map(|id| controller(id, 0, false)));
        records.push(broker(1, 0, 33, "a", &[]));
        records.push(broker(3, 0, 33, "a", &[]).set("Fenced", is_down));
        let temp = tempfile::tempdir().unwrap();
        builder::write(temp.path(), &records);

        let steps = &run_json(&["preflight", arg(temp.path()), "--unregister", "2"])["steps"];
        assert_eq!(steps[0]["summary"].as_str().unwrap().contains("node 3"), is_down, "{steps}");
        assert_eq!(verbs(steps, 2), ["stop", "remove", "check", "unregister"]);
    }
}

#[test]
fn one_of_two_voters_keeps_running_until_it_is_removed() {
    let both = ["--decommission", "1", "--decommission", "2"];
    let answer = ask("preflight", "removed", WITH_AUTO_JOIN, &both);
    assert_eq!(verbs(&answer["steps"], 1), ["stop", "remove", "check", "decommission"]);
    assert_eq!(verbs(&answer["steps"], 2), ["restart", "remove", "check", "stop", "decommission"]);
}

#[test]
fn a_voter_that_rejoined_is_a_warning_until_it_is_removed_for_good() {
    for (moment, files, severity) in [
        ("rejoined", WITH_AUTO_JOIN, Some("warning")),
        ("rejoined", None, Some("warning")),
        ("rejoined", WITHOUT_AUTO_JOIN, None),
        ("removed", WITH_AUTO_JOIN, None),
    ] {
        let answer = ask("audit", moment, files, &[]);
        let found = find(&answer["clusters"][0], "returned-controller");
        assert_eq!(found.and_then(|it| it["severity"].as_str()), severity, "{moment} {files:?}");
    }
}

#[test]
fn a_removed_controller_is_only_an_observer_without_auto_join() {
    for files in [WITH_AUTO_JOIN, None, WITHOUT_AUTO_JOIN] {
        let answer = ask("audit", "removed", files, &[]);
        let fixes =
            find(&answer["clusters"][0], "removed-controller").unwrap()["fixes"].to_string();
        assert_eq!(fixes.contains("observer"), files == WITHOUT_AUTO_JOIN, "{fixes}");
    }
}

#[test]
fn a_removal_is_no_retirement_if_the_controller_has_registered_since() {
    for has_new_disk in [true, false] {
        let mut records = vec![
            feature("metadata.version", 33),
            voters(&[(1, 1, "a"), (3, 3, "c")]),
            controller(1, 0, false),
            controller(3, 0, false),
            voters(&[(1, 1, "a")]),
        ];
        let mut directory = Uuid([3; 16]);
        if has_new_disk {
            records.push(controller(3, 0, false));
            directory = Uuid([9; 16]);
        }
        let temp = tempfile::tempdir().unwrap();
        builder::write(&temp.path().join("__cluster_metadata-0"), &records);
        let identity =
            format!("version=1\nnode.id=3\ncluster.id={}\ndirectory.id={directory}", builder::T);
        std::fs::write(temp.path().join("meta.properties"), identity).unwrap();

        let cluster = only_cluster(&["audit", arg(temp.path())]);
        assert_eq!(find(&cluster, "removed-controller").is_none(), has_new_disk);
        let joining = find(&cluster, "joining-controller");
        let is_added = joining.is_some_and(|it| it["fixes"].to_string().contains("add-controller"));
        assert_eq!(is_added, has_new_disk, "{cluster}");
    }
}

#[test]
fn a_selected_note_is_shown_whether_or_not_it_fails_the_gate() {
    let dir = case("quorum/auto-join/removed");
    for (level, status) in [("info", 1), ("warning", 0)] {
        let ran = kraftlens(["audit", arg(&dir), "--only", "stale-controller", "--fail-on", level]);
        assert_eq!((ran.status, ran.out.contains("[stale-controller]")), (status, true));
    }
}
