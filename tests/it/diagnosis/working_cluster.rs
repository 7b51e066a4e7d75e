//! Real clusters that work, and must not be told to stop. See `tests/data/operations`.

use super::ordinary_day::{Unpacked, commands, fixes, problem};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::{project, sweep, unpack};
use serde_json::{Value, json};
use std::fs;

fn case(name: &str) -> Unpacked {
    Unpacked::new("working.tar.zst", name)
}

/// The codes of all problems, including notes and symptoms.
fn all_codes(cluster: &Value) -> Vec<&str> {
    let mut all = Vec::new();
    for problem in items(&cluster["problems"]) {
        all.push(problem);
        all.extend(items(&problem["symptoms"]));
    }
    all.into_iter().map(|problem| problem["code"].as_str().unwrap()).collect()
}

/// The plan has only advice that leaves the nodes running and their files as they are.
#[track_caller]
fn assert_keeps_running(cluster: &Value) {
    for step in items(&cluster["plan"]["steps"]) {
        let kind = step["action"]["fix"].as_str();
        assert!(
            matches!(
                kind,
                Some("manual" | "restart" | "inspect" | "wait" | "backup" | "run" | "retire")
            ),
            "{step}"
        );
    }
}

/// The subcommand of each step that runs one of Kafka's tools.
fn subcommands(steps: &Value) -> Vec<&str> {
    let known = [
        "describe",
        "remove-controller",
        "unregister",
        "decommission-controller",
        "unregister-controller",
        "upgrade",
    ];
    let all = items(steps).iter().filter_map(|step| step["command"]["argv"].as_array());
    all.flatten().filter_map(Value::as_str).filter(|word| known.contains(word)).collect()
}

#[test]
fn configs_of_a_deleted_topic_are_a_warning_about_the_node_that_kept_them() {
    let files = case("leftover-configs");
    let cases = [("absent", 4), ("restarted", 6), ("recreated", 6), ("one-node", 1)];
    for (name, node) in sweep::one_in(4, cases) {
        let cluster = files.audit(name);
        let found = problem(&cluster, "orphan-topic-config");
        assert_eq!(found["severity"], "warning", "{name}");
        assert!(
            found["summary"].as_str().unwrap().starts_with(&format!("node {node} ")),
            "{found}"
        );

        let all = all_codes(&cluster);
        assert!(!all.iter().any(|code| code.starts_with("snapshot")), "{name}: {all:?}");
        assert_keeps_running(&cluster);
        assert_eq!(kraftlens(["verify", &files.path(name), "--fail-on", "error"]).status, 0);
    }
}

#[test]
fn a_leftover_config_fails_verify_only_once_a_topic_has_inherited_it() {
    let files = case("leftover-configs");
    assert_eq!(kraftlens(["verify", &files.path("absent")]).status, 0);
    assert_eq!(kraftlens(["verify", &files.path("recreated")]).status, 1);
}

#[test]
fn an_inherited_config_is_cured_by_setting_it() {
    let files = case("leftover-configs");
    let cluster = files.audit("recreated");
    let found = commands(problem(&cluster, "orphan-topic-config"));
    assert!(
        found.iter().any(|it| it.ends_with("--add-config compression.type=VALUE")),
        "{found:?}"
    );

    // This node applied the deletion by itself.
    assert!(!all_codes(&files.audit("recreated/node-4")).contains(&"orphan-topic-config"));
}

#[test]
fn strays_whose_deletion_has_left_the_log_need_no_recovery() {
    let files = case("strays");
    for name in ["one-node", "all-nodes"] {
        let cluster = files.audit(name);
        let found = problem(&cluster, "stray-directory");
        assert_eq!(found["severity"], "warning");
        assert!(items(&found["fixes"]).iter().all(|fix| !fix["onlyIf"].is_null()), "{found}");
        assert_keeps_running(&cluster);
    }
    assert!(!codes(&files.audit("deletion-in-log")).contains(&"stray-directory"));
}

#[test]
fn a_stale_voter_list_on_a_broker_concerns_only_that_broker() {
    let files = case("stale-list");
    for name in ["after-our-steps", "after-our-recovery", "after-our-steps/node-1"] {
        let cluster = files.audit(name);
        assert_eq!(codes(&cluster), ["static-voters"], "{name}");
        let found = problem(&cluster, "static-voters");
        assert_eq!(found["severity"], "warning");
        assert!(items(&found["nodes"]).contains(&json!(1)), "{found}");
        assert_keeps_running(&cluster);
    }
    assert_eq!(codes(&files.audit("after-our-steps/node-3001")), [""; 0]);
}

#[test]
fn a_broker_that_does_not_list_the_leader_is_down_because_of_that() {
    let files = case("stale-list");
    for name in ["fenced", "fenced/node-1"] {
        let cluster = files.audit(name);
        assert_eq!(codes(&cluster), ["static-voters"], "{name}");
        let found = problem(&cluster, "static-voters");
        assert_eq!(found["severity"], "error");
        assert_eq!(found["symptoms"][0]["code"], "broker-down");
        assert_keeps_running(&cluster);
        assert!(kraftlens(["audit", &files.path(name)]).out.contains("a3001-0"));
    }
}

#[test]
fn a_node_that_gave_up_its_broker_role_is_still_running() {
    let files = case("only-controller");
    let nodes = ["audit", &files.path("node-1"), &files.path("node-2")];
    let with_files = ["--server-properties", &files.path("files")];
    for args in [nodes.to_vec(), [&nodes[..], &with_files].concat()] {
        let cluster = only_cluster(&args);
        assert_eq!(codes(&cluster), ["broker-down"]);
        assert_eq!(subcommands(&problem(&cluster, "broker-down")["fixes"]), ["unregister"]);
        assert_keeps_running(&cluster);
    }
    assert_eq!(only_cluster(&["info", &files.path("node-2")])["situation"], "running");

    // A node that has really stopped leaves no lock file.
    fs::remove_file(files.path("node-2/.lock")).unwrap();
    assert!(codes(&only_cluster(&nodes)).contains(&"lost-majority"));
}

#[test]
fn a_cluster_one_folder_further_down_needs_another_log_dirs() {
    let files = case("nested");
    let answer = run_json(&["audit", &files.path("volume")]);
    let outer = &answer["clusters"][0];
    assert_eq!(codes(outer), ["misplaced-log-directory"]);

    let [keep, drop] = items(&outer["plan"]["steps"]) else { panic!("{outer}") };
    assert!(keep["onlyIf"].is_null() && !drop["onlyIf"].is_null());
    assert!(keep["summary"].as_str().unwrap().contains(&files.path("volume/data")));
    for name in ["config", "data", "orders"] {
        assert!(drop["summary"].as_str().unwrap().contains(name), "{drop}");
    }
}

#[test]
fn a_replica_of_an_uncommitted_topic_is_not_missing() {
    let files = case("uncommitted-topic");
    assert!(!all_codes(&files.audit("")).contains(&"missing-replica"));

    // The broker's checkpoints show that it had this one.
    fs::remove_dir_all(files.path("node-1/t6-0")).unwrap();
    assert!(all_codes(&files.audit("")).contains(&"missing-replica"));
}

#[test]
fn a_broker_that_could_win_an_unclean_election_is_started_last() {
    let files = case("unclean");
    let cluster = files.audit("offline");
    let steps = items(&problem(&cluster, "broker-down")["fixes"]).iter().take(5);
    let steps = Vec::from_iter(steps.map(|fix| format!("{} {}", fix["kind"], fix["nodes"])));
    let expected = [
        r#""check" [4,5,6]"#,
        // Without the controllers' files, any topic may allow unclean elections.
        r#""wait-for-leaders" [4,5,6]"#,
        r#""start" [4]"#,
        r#""wait-for-leaders" [5,6]"#,
        r#""start" [5,6]"#,
    ];
    assert_eq!(steps, expected);

    let page = kraftlens(["whatif", &files.path("one-left"), "4"]).out;
    let warns = |name| page.lines().any(|line| line.contains(name) && line.contains("broker 6"));
    assert!(warns("alerts-0") && !warns("events-0"), "{page}");
}

/// At that time, both partitions were in sync. Only `alerts` allows unclean elections.
#[test]
fn losing_all_replicas_at_once_can_end_in_an_unclean_election() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = unpack(&archive, "busy/calm/controller-1", temp.path());

    let page = kraftlens(["whatif", arg(&node), "4,5,6"]).out;
    let warns = |name| page.lines().any(|line| line.contains(name) && line.contains("lost"));
    assert!(warns("alerts") && !warns("events"), "{page}");
}

#[test]
fn audit_and_preflight_remove_a_voter_with_the_same_steps() {
    let files = case("voter-down");
    let cluster = files.audit("");
    let of_audit = fixes(problem(&cluster, "decommissioned-voter"));
    let answer =
        run_json(&["preflight", &files.path(""), "--decommission", "1", "--voters", "none"]);
    let mut of_preflight: Vec<_> =
        items(&answer["steps"]).iter().map(|step| step["summary"].as_str().unwrap()).collect();

    // Node 1 has no replicas left when it stops, but the quorum needs its vote until node 3 is
    // back. The audit has these steps before its restart.
    let remedy = Vec::from_iter(of_preflight.drain(2..5));
    assert!(remedy[2].ends_with("lose its quorum while node 1 is down"), "{remedy:?}");
    assert!(of_audit.iter().any(|it| it == &remedy[1]), "{of_audit:?}");

    // The steps up to the restart are the alternative to retiring it.
    let restart = of_audit.iter().position(|it| it.starts_with("restart")).unwrap();
    assert_eq!(of_audit[restart + 1..], of_preflight);
    assert_eq!(
        subcommands(&answer["steps"]),
        ["describe", "remove-controller", "describe", "unregister"]
    );
    assert!(of_preflight[0].contains("node 3"), "{of_preflight:?}");
}

#[test]
fn a_retired_combined_node_is_unregistered_and_not_upgraded() {
    let files = case("combined-voter");
    let answer = run_json(&["preflight", &files.path(""), "4.3", "--decommission", "4"]);
    assert_eq!(
        subcommands(&answer["steps"]),
        ["describe", "remove-controller", "unregister", "decommission-controller", "upgrade"]
    );
    assert!(items(&answer["variants"]).iter().all(|it| it["remedy"].is_null()), "{answer}");
}

#[test]
fn no_command_is_sent_to_a_node_that_was_stopped() {
    let files = case("combined-voter");
    let servers = |id: &str| -> Vec<String> {
        let answer = run_json(&["preflight", &files.path(""), "4.3", "--decommission", id]);
        let commands =
            items(&answer["steps"]).iter().filter_map(|it| it["command"]["argv"].as_array());
        let pairs = commands.flat_map(|argv| argv.windows(2));
        pairs
            .filter(|pair| pair[0] == "--bootstrap-server")
            .map(|pair| pair[1].to_string())
            .collect()
    };

    assert!(servers("4").iter().all(|server| server.contains("node-1.")), "{:?}", servers("4"));
    let without_first = servers("1");
    assert!(!without_first.is_empty() && without_first.iter().all(|it| it.contains("node-2.")));
}

#[test]
fn a_brokers_voter_list_does_not_decide_an_upgrade() {
    let files = case("broker-file");
    let log = files.path("node-3003");
    let file = files.path("broker-1.properties");
    let answer = run_json(&["preflight", &log, "4.3", "--server-properties", &file]);
    assert_eq!(answer["accepted"], true);
    assert!(items(&answer["notes"]).iter().any(|note| note["code"] == "broker-voters"));
}

#[test]
fn a_finding_about_a_decommission_ends_with_its_cure() {
    for name in ["marks-cleared", "returned-twice"] {
        let cluster = case(name).audit("");
        let all = all_codes(&cluster);
        assert!(!all.contains(&"decommissioned-leader"), "{name}");
        assert!(!all.contains(&"returned-controller"), "{name}");
    }

    // Before it was decommissioned for the third time.
    let files = case("returned-twice");
    let cluster = only_cluster(&["audit", "-v", &files.path(""), "--at", "150"]);
    assert_eq!(problem(&cluster, "returned-controller")["subjects"]["count"], 1);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_removed_controller_is_stopped_before_it_is_unregistered() {
    let files = Unpacked::new("moments.tar.zst", "seed-8/33-remove-controller-removed");
    let answer = run_json(&["preflight", &files.path(""), "--unregister", "1"]);
    let [brokers, stop] = items(&answer["steps"]) else { panic!("{answer}") };
    assert!(brokers["summary"].as_str().unwrap().contains("started with voters 2, 3 and 7"));
    assert!(stop["summary"].as_str().unwrap().starts_with("stop controller 1"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn kafka_3_9_is_upgraded_before_a_controller_is_decommissioned() {
    let files = Unpacked::new("moments.tar.zst", "seed-9/23-remove-controller-done");
    let answer = run_json(&["preflight", &files.path(""), "--decommission", "1"]);
    let [_brokers, upgrade, decommission] = items(&answer["steps"]) else { panic!("{answer}") };
    assert!(upgrade["summary"].as_str().unwrap().starts_with("upgrade "), "{upgrade}");
    assert_eq!(decommission["command"]["argv"][1], "decommission-controller");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_patch_is_not_offered_for_a_release_that_it_does_not_have() {
    let files = Unpacked::new("moments.tar.zst", "seed-6/39-remove-controller-done");
    let answer = run_json(&["preflight", &files.path(""), "4.4"]);
    assert_eq!(subcommands(&answer["steps"]), ["upgrade", "unregister-controller"]);
}
