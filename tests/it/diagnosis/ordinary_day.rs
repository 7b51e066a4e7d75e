//! Operations in progress, and the questions of an ordinary day. See `tests/data/operations`.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::builder::{self, controller, feature, voters};
use crate::support::{case, project, unpack};
use kraftlens::internal::base::ids::Uuid;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// A directory from one of the archives, for as long as this value lives.
pub(super) struct Unpacked {
    dir: PathBuf,
    _temp: TempDir,
}

impl Unpacked {
    pub(super) fn new(archive: &str, name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&project().join("tests/data/operations").join(archive), name, temp.path());
        Self { dir, _temp: temp }
    }

    fn case(name: &str) -> Self {
        Self::new("cases.tar.zst", name)
    }

    pub(super) fn path(&self, name: &str) -> String {
        arg(&self.dir.join(name)).to_owned()
    }

    pub(super) fn audit(&self, name: &str) -> Value {
        only_cluster(&["audit", "-v", &self.path(name)])
    }
}

/// A problem of any severity.
#[track_caller]
pub(super) fn problem<'a>(cluster: &'a Value, code: &str) -> &'a Value {
    let mut all = items(&cluster["problems"]).iter();
    all.find(|problem| problem["code"] == code).unwrap_or_else(|| panic!("no {code}: {cluster}"))
}

/// The kind, the nodes, and whether it is stuck.
fn operations(cluster: &Value) -> Vec<Value> {
    let all = items(&cluster["operations"]).iter();
    all.map(|it| json!([it["operation"], it["nodes"], it["stuck"]])).collect()
}

pub(super) fn fixes(problem: &Value) -> Vec<&str> {
    items(&problem["fixes"]).iter().map(|fix| fix["summary"].as_str().unwrap()).collect()
}

pub(super) fn commands(problem: &Value) -> Vec<String> {
    let all = items(&problem["fixes"]).iter().filter_map(|fix| fix["command"]["argv"].as_array());
    all.map(|argv| argv.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ")).collect()
}

fn explains_server_log(paths: &[&str], log: &str) -> Value {
    let answer = run_json(&[&["audit", "--server-log", log], paths].concat());
    answer["serverLog"]["cause"]["code"].clone()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn real_operations_are_listed_and_raise_no_alarm() {
    for (moment, expected) in [
        ("seed-8/05-grow-topics-done", json!([])),
        ("seed-8/09-rolling-restart-5-is-down", json!([["broker-stopped", [5], false]])),
        ("seed-8/10-rolling-restart-5-starts", json!([["broker-starting", [5], false]])),
        ("seed-8/14-upgrade-6-is-next", json!([["upgrade", [6], false]])),
        ("seed-8/17-upgrade-new-software", json!([["upgrade", [], false]])),
        ("seed-8/19-upgrade-done", json!([])),
        ("seed-8/22-add-broker-moving", json!([["reassignment", [8], false]])),
        ("seed-8/25-add-controller-observing", json!([["controller-joining", [7], false]])),
        ("seed-8/33-remove-controller-removed", json!([["controller-leaving", [1], false]])),
        ("seed-8/39-remove-broker-5-is-down", json!([["broker-leaving", [5], false]])),
        (
            "seed-9/18-replace-disk-8-starts",
            json!([["broker-starting", [8], false], ["refill", [8], false]]),
        ),
    ] {
        let cluster = Unpacked::new("moments.tar.zst", moment).audit("");
        assert_eq!(Value::from(operations(&cluster)), expected, "{moment}");
        assert_eq!(codes(&cluster), [""; 0], "{moment}");
    }
}

#[test]
fn a_new_disk_raises_no_alarm_before_its_broker_has_registered_again() {
    let files = Unpacked::new("moments.tar.zst", "seed-8/30-replace-disk-done/node-2");
    // Offsets 972-978 assign the replicas to the new directory, and 999 is the registration.
    let cluster = only_cluster(&["audit", "-v", &files.path(""), "--at", "990"]);
    assert_eq!(codes(&cluster), [""; 0]);
    assert!(operations(&cluster).contains(&json!(["refill", [5], false])), "{cluster}");
    assert!(fixes(problem(&cluster, "broker-down")).iter().all(|fix| !fix.starts_with("start")));
}

#[test]
fn a_restart_of_all_brokers_is_not_joined_to_the_restart_before_it() {
    let files = Unpacked::new("moments.tar.zst", "seed-8/32-full-restart-done/node-2");
    let history = run_json(&["history", &files.path(""), "--from", "940"]);
    let events = items(&history["events"]).iter();
    let rolling: Vec<_> = events.filter(|it| it["event"] == "rolling-restart").collect();
    assert_eq!(rolling.len(), 1, "{history}");
    assert_eq!(rolling[0]["downAtOnce"], json!([4, 5, 6, 8]));
}

#[test]
fn preflight_says_to_raise_the_level_for_several_log_directories_first() {
    let files = Unpacked::case("two-disks");
    for (name, expected) in [("level-3.6", true), ("level-3.7", false)] {
        let answer = run_json(&["preflight", &files.path(name), "3.9"]);
        assert_eq!(
            items(&answer["notes"]).iter().any(|it| it["code"] == "several-log-dirs"),
            expected
        );
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn broker_and_reassignment_operations_are_the_ongoing_intervals_of_history() {
    for moment in
        ["09-rolling-restart-5-is-down", "10-rolling-restart-5-starts", "22-add-broker-moving"]
    {
        let files = Unpacked::new("moments.tar.zst", &format!("seed-8/{moment}"));
        let cluster = files.audit("node-2");
        let [operation] = items(&cluster["operations"]) else { panic!("{cluster}") };

        let history = run_json(&["history", &files.path("node-2")]);
        let mut ongoing = items(&history["intervals"]).iter().filter(|it| it["ongoing"] == true);
        let interval = ongoing.find(|it| it["interval"] == operation["operation"]).unwrap();
        assert_eq!(interval["start"], operation["start"]["time"], "{moment}");
        assert_eq!(interval["partitionNames"], operation["partitionNames"], "{moment}");
    }
}

#[test]
fn a_start_that_takes_too_long_is_an_error_and_nobody_is_started_again() {
    let files = Unpacked::case("slow-start");
    for name in ["after-3-minutes", "after-30-minutes"] {
        let cluster = files.audit(name);
        assert_eq!(codes(&cluster), ["broker-down", "no-controller-activity"], "{name}");
        assert_eq!(cluster["severity"], "error");
        assert_eq!(
            operations(&cluster),
            [0, 1, 2].map(|id| json!(["broker-starting", [id], true]))
        );

        let advice = fixes(problem(&cluster, "broker-down"));
        assert!(advice.iter().all(|fix| !fix.contains("start broker")), "{advice:?}");
    }
    assert_eq!(codes(&files.audit("came-up")), [""; 0]);

    let cause = explains_server_log(&[&files.path("after-30-minutes")], &files.path("server.log"));
    assert_eq!(cause, "no-controller-activity");
}

#[test]
fn a_confirmed_error_comes_before_one_that_the_node_got_past() {
    let files = Unpacked::case("slow-start");
    let refusal = "[2026-01-01 00:20:50,000] INFO [BrokerLifecycleManager id=0] Unable to register \
        broker 0 because the controller returned error DUPLICATE_BROKER_REGISTRATION\n";
    let log = files.path("server.log");
    std::fs::write(&log, refusal.to_owned() + &std::fs::read_to_string(&log).unwrap()).unwrap();

    for args in
        [&["explain", &log][..], &["audit", &files.path("after-30-minutes"), "--server-log", &log]]
    {
        let answer = run_json(args);
        let failures = items(&answer.get("serverLog").unwrap_or(&answer)["failures"]);
        let order: Vec<_> =
            failures.iter().map(|it| json!([it["known"]["code"], it["timing"]])).collect();
        assert_eq!(
            order,
            [json!(["slow-controller", "latest"]), json!(["duplicate-registration", "earlier"])]
        );
    }
}

#[test]
fn controllers_that_only_observe_are_added_and_not_retired() {
    let files = Unpacked::case("observers");
    let cluster = files.audit("observers");
    assert_eq!(items(&cluster["problems"]).len(), 1, "{cluster}");
    assert_eq!(codes(&cluster), ["joining-controller"]);
    assert_eq!(operations(&cluster), [2, 3].map(|id| json!(["controller-joining", [id], true])));
    let [command] = &commands(problem(&cluster, "joining-controller"))[..] else { panic!() };
    assert!(command.ends_with(" add-controller"), "{command}");

    assert_eq!(files.audit("added")["problems"], json!([]));

    // The leader's log alone shows that they never were voters.
    assert_eq!(codes(&files.audit("observers/node-1")), ["joining-controller"]);
    let preflight = kraftlens(["preflight", &files.path("observers"), "4.2"]).out;
    assert!(
        !preflight.contains("kafka-cluster.sh") && !preflight.contains("kafka-storage.sh"),
        "{preflight}"
    );
}

/// The command lines of the steps of `preflight`.
fn preflight_commands(answer: &Value) -> Vec<String> {
    let commands = items(&answer["steps"]).iter().filter_map(|it| it["command"]["argv"].as_array());
    let line = |argv: &Vec<Value>| Vec::from_iter(argv.iter().filter_map(Value::as_str)).join(" ");
    commands.map(line).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_retired_controller_stays_retired() {
    for moment in
        ["long-ago-blocked", "long-ago-upgraded", "long-ago-ten-minutes-later", "still-a-broker"]
    {
        let files = Unpacked::new("upgrades.tar.zst", moment);
        for path in [".", "node-1"] {
            let cluster = files.audit(path);
            assert!(
                operations(&cluster).iter().all(|it| it[0] != "controller-joining"),
                "{moment}"
            );
            let stale = problem(&cluster, "stale-controller");
            assert_eq!(stale["subjects"]["objects"][0]["nodes"], json!([3]), "{moment}");
            assert!(!cluster.to_string().contains("add-controller"), "{moment}: {cluster}");

            let answer = run_json(&["preflight", &files.path(path), "4.4"]);
            let blockers = items(&answer["variants"][0]["blockers"]);
            let retired = blockers.iter().find(|it| it["role"] == "controller" && it["id"] == 3);
            assert_eq!(retired.unwrap()["status"], "not-a-voter", "{moment}");
            let last = preflight_commands(&answer).pop().unwrap();
            assert!(last.contains("unregister-controller") && last.ends_with("--id 3"), "{last}");
        }
    }
}

#[test]
fn a_controller_that_may_be_new_or_retired_gets_both_ways() {
    let mut records = vec![feature("metadata.version", 29), voters(&[(1, 1, "a")])];
    records.extend([controller(1, 0, false), controller(2, 0, false)]);
    let temp = tempfile::tempdir().unwrap();
    let path = arg(temp.path());
    let has_note = || {
        let answer = run_json(&["preflight", path, "4.4"]);
        items(&answer["notes"]).iter().any(|note| note["code"] == "new-or-retired")
    };

    // A first registration is that of a new controller.
    builder::write(temp.path(), &records);
    let cluster = only_cluster(&["audit", "-v", path]);
    assert_eq!(operations(&cluster), [json!(["controller-joining", [2], false])]);
    assert!(!has_note());

    // A second one may be its restart, or come from a temporary node.
    records.push(controller(2, 0, false).set("IncarnationId", Uuid([9; 16])));
    builder::write(temp.path(), &records);
    let cluster = only_cluster(&["audit", "-v", path]);
    assert_eq!(operations(&cluster), [] as [Value; 0]);
    let stale = problem(&cluster, "stale-controller");
    assert!(items(&stale["fixes"]).iter().all(|fix| fix["onlyIf"].is_object()), "{stale}");
    for wanted in ["decommission-controller", "add-controller"] {
        assert!(commands(stale).iter().any(|it| it.contains(wanted)), "{stale}");
    }
    assert!(has_note());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_downgrade_names_what_its_command_loses() {
    let files = Unpacked::new("upgrades.tar.zst", "share-groups");
    let lost = |target: &str| {
        let answer = run_json(&["preflight", &files.path("."), target, "--downgrade"]);
        let all = items(&answer["losses"]).iter().flat_map(|loss| items(&loss["capabilities"]));
        all.map(|it| it.as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let expected = [lost("share.version=0"), lost("streams.version=0")].concat();
    assert_eq!(expected.len(), 2);
    assert_eq!(lost("4.1"), expected);
    assert_eq!(lost("metadata.version=27"), [] as [&str; 0]);

    let text = kraftlens(["preflight", &files.path("."), "4.1", "--downgrade"]).out;
    assert!(expected.iter().all(|capability| text.contains(capability)), "{text}");
}

#[test]
fn a_drained_node_is_needed_only_while_it_votes() {
    let files = Unpacked::case("drained-voter");
    let voter = files.audit("was-a-voter");
    assert_eq!(codes(&voter), ["broker-down"]);
    assert_eq!(operations(&voter).iter().filter(|it| it[0] == "broker-leaving").count(), 0);
    insta::assert_snapshot!(
        kraftlens(["info", &files.path("was-a-voter")]).out.replace(&files.path(""), "")
    );

    let broker = files.audit("only-a-broker");
    assert_eq!(codes(&broker), [""; 0]);
    assert_eq!(operations(&broker), [json!(["broker-leaving", [3], false])]);
    assert!(commands(problem(&broker, "stale-broker"))[0].contains(" unregister "));
}

#[test]
fn a_stalled_reassignment_names_the_broker_that_it_waits_for() {
    for name in ["old-replica-in-sync", "old-replicas-behind"] {
        let cluster = only_cluster(&[
            "audit",
            arg(&case(&format!("partitions/stalled-reassignment/{name}"))),
        ]);
        let stuck =
            operations(&cluster).into_iter().filter(|it| it[0] == "reassignment" && it[2] == true);
        assert_eq!(stuck.count(), 1, "{name}");

        let advice = fixes(problem(&cluster, "broker-down"));
        let cancels = advice.iter().any(|fix| fix.starts_with("cancel"));
        assert_eq!(cancels, name == "old-replica-in-sync", "{advice:?}");
    }
}

#[test]
fn a_new_broker_belongs_to_the_cluster_whose_controllers_it_calls() {
    let files = Unpacked::case("other-cluster-id");
    let paths = [&*files.path("cluster"), &files.path("new-broker")];
    assert_eq!(codes(&only_cluster(&["audit", paths[0], paths[1]])), ["cluster-id-mismatch"]);
    assert_eq!(explains_server_log(&paths, &files.path("server.log")), "cluster-id-mismatch");

    let two = run_json(&["audit", paths[0], &files.path("of-another-cluster")]);
    assert_eq!(
        items(&two["clusters"]).iter().map(|it| problems(it).len()).collect::<Vec<_>>(),
        [0, 0]
    );
}

#[test]
fn faults_in_a_nodes_settings_are_found_and_their_near_misses_are_not() {
    for (name, faulty, near_miss, code, severity) in [
        (
            "migration-too-late",
            "started-without-it",
            "started-with-it",
            "migration-not-enabled",
            "error",
        ),
        ("two-disks", "level-3.6", "level-3.7", "old-metadata-version", "warning"),
        ("controller-port", "controller-port", "broker-port", "shared-endpoint", "error"),
        ("anonymous", "plaintext", "clients-log-in", "unenforced-acls", "warning"),
    ] {
        let files = Unpacked::case(name);
        let cluster = files.audit(faulty);
        assert_eq!(codes(&cluster), [code], "{name}");
        assert_eq!(cluster["severity"], severity, "{name}");
        assert!(!codes(&files.audit(near_miss)).contains(&code), "{name}");

        if Path::new(&files.path("server.log")).exists() {
            assert_eq!(
                explains_server_log(&[&files.path(faulty)], &files.path("server.log")),
                code
            );
        }
    }
}

#[test]
fn a_migration_needs_a_controller_that_is_no_broker() {
    let files = Unpacked::case("combined-migration");
    for (name, severity) in [("combined", "error"), ("dedicated", "warning")] {
        let config = files.path(&format!("{name}.properties"));
        let cluster = only_cluster(&["audit", &files.path(name), "--server-properties", &config]);
        assert_eq!(problem(&cluster, "migration-pending")["severity"], severity);
    }
}

#[test]
fn advice_does_not_undo_what_was_done_on_purpose() {
    let former = Unpacked::case("former-disk").audit("node-3-old-disk");
    assert_eq!(commands(problem(&former, "replaced-voter-directory")), [""; 0]);

    let converted = Unpacked::case("controllers-only").audit("");
    let advice = fixes(problem(&converted, "broker-down"));
    assert!(advice.iter().any(|fix| fix.starts_with("reassign")), "{advice:?}");
    assert!(advice.iter().all(|fix| !fix.contains("No reassignment")), "{advice:?}");
}

#[test]
fn history_names_partitions_reassignments_and_brokers_that_were_down_at_once() {
    let files = Unpacked::case("four-nights");
    let history = run_json(&["history", &files.path("night4")]);
    let events = items(&history["events"]);

    let unclean: Vec<_> = events.iter().filter(|event| event["unclean"] != 0).collect();
    assert_eq!(unclean.len(), 2);
    for event in unclean {
        assert_eq!(event["object"], "partition:logs-0");
        assert_eq!(event["uncleanPartitions"], json!(["logs-0"]));
    }
    let rolling = events.iter().find(|event| event["event"] == "rolling-restart").unwrap();
    assert_eq!(rolling["downAtOnce"], json!([2, 3]));

    let moves = items(&history["intervals"]).iter().filter(|it| it["interval"] == "reassignment");
    let minutes = |interval: &Value| (interval["durationMs"].as_i64().unwrap() + 30_000) / 60_000;
    let moves: Vec<_> = moves.map(|it| json!([it["partitionNames"], minutes(it)])).collect();
    assert_eq!(moves, [json!([["clicks-0"], 270]), json!([["clicks-1"], 20])]);
}

#[test]
fn a_real_rolling_restart_has_no_brokers_down_at_once() {
    let files = Unpacked::new("moments.tar.zst", "seed-8/11-rolling-restart-done/node-2");
    let history = run_json(&["history", &files.path("")]);
    let rolling = items(&history["events"]).iter().find(|it| it["event"] == "rolling-restart");
    assert_eq!(rolling.unwrap()["downAtOnce"], json!([]));
}

#[test]
fn diff_gates_on_added_partitions_and_has_one_row_for_the_replication_factor() {
    let files = Unpacked::case("four-nights");
    let diff = |old, new, more: &[&str]| {
        kraftlens([&["diff", &*files.path(old), &*files.path(new)], more].concat())
    };
    assert_eq!(diff("night2", "night3", &["--fail-on", "partitions-added"]).status, 1);
    assert_eq!(diff("night1", "night2", &["--fail-on", "partitions-added"]).status, 0);
    insta::assert_snapshot!(diff("night2", "night3", &["--only", "partitions"]).out);

    let explained = run_json(&["explain", "partitions-added"]);
    assert_eq!(explained["risks"][0]["level"], "medium");
    let both = run_json(&["explain", "unclean-election"]);
    assert!(items(&both["rules"]).len() == 1 && both["risks"][0]["limitation"].is_string());
}

#[test]
fn a_masked_secret_has_changed_if_a_later_record_set_it() {
    let files = Unpacked::case("masked");
    let bundle = |name: &str| {
        let out = files.path(&format!("{name}.tar.gz"));
        assert_eq!(kraftlens(["bundle", &files.path(name), "--out", &out]).status, 0);
        out
    };
    let [old, same, new] = ["old", "same", "new"].map(bundle);
    for (other, status) in [(&old, 0), (&same, 0), (&new, 1)] {
        assert_eq!(
            kraftlens(["diff", &old, other, "--fail-on", "medium"]).status,
            status,
            "{other}"
        );
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_masked_secret_is_traced_back_through_a_newer_snapshot() {
    let files = Unpacked::new("moments.tar.zst", "seed-8");
    let bundle = |moment: &str| {
        let out = files.path(&format!("{moment}.tar.gz"));
        let node = files.path(&format!("{moment}/node-2"));
        assert_eq!(kraftlens(["bundle", &node, "--out", &out]).status, 0);
        out
    };
    let [before, rotated, last] =
        ["00-begin-done", "01-rotate-password-done", "40-remove-broker-done"].map(bundle);
    assert_eq!(kraftlens(["diff", &before, &last, "--fail-on", "scram-changed"]).status, 1);
    assert_eq!(kraftlens(["diff", &rotated, &last, "--fail-on", "scram-changed"]).status, 0);
}
