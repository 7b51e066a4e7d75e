//! What a `server.properties` does and does not prove. tests/data/answers/README.md says what Kafka
//! did with these clusters.

use super::quorum_routes::{BOOTSTRAP, NAMES, Saved, VOTERS};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::sweep;
use serde_json::{Value, json};
use std::fs;

const EXAMPLE: &str =
    "process.roles=broker,controller\nnode.id=1\nlog.dirs=/tmp/kraft-combined-logs\n";

fn saved(name: &str) -> Saved {
    Saved::from_archive("configs", name)
}

fn gate(cluster: &Saved) -> Value {
    let status = kraftlens(["verify", cluster.path(), "--require-safe-start"]).status;
    json!([status, cluster.reason()])
}

fn assumes_files_in_use(args: &[&str]) -> bool {
    items(&run_json(args)["caveats"]).iter().any(|it| it["code"] == "assumed-unchanged")
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn fallback_from_a_file_is_an_assumption() {
    let corrected = saved("file-corrected");
    let deleted = saved("default-deleted");
    let deletion = ["diff", corrected.path(), deleted.path(), "--fail-on=high"];
    let addition = ["diff", deleted.path(), corrected.path()];

    assert!(assumes_files_in_use(&["list", corrected.path(), "configs"]));
    assert!(assumes_files_in_use(&deletion));
    assert_eq!(kraftlens(deletion).status, 0);
    assert!(!assumes_files_in_use(&["list", corrected.path(), "configs", "--columns=name"]));
    assert!(!assumes_files_in_use(&[&deletion[..], &["--only=acls"]].concat()));

    // The script that reverts an addition deletes the config.
    let revert =
        |states: [&str; 2]| kraftlens(["diff", states[0], states[1], "-o", "commands"]).out;
    let caveat =
        format!("# T{}", &run_json(&deletion)["caveats"][0]["summary"].as_str().unwrap()[1..]);
    assert!(revert([addition[1], addition[2]]).contains(&caveat));
    assert!(!revert([corrected.path(), deleted.path()]).contains(&caveat));

    for node in [11, 12, 13] {
        fs::remove_file(corrected.file(node)).unwrap();
    }
    assert!(!assumes_files_in_use(&["list", corrected.path(), "configs"]));
}

#[test]
fn safe_names_what_no_file_can_show() {
    let answer = only_cluster(&["verify", saved("six-hosts").path()]);
    assert_eq!(answer["start"]["verdict"], "safe");
    for phrase in ["the network", "key stores", "plugins"] {
        assert!(items(&answer["notSeen"]).contains(&json!(phrase)), "{}", answer["notSeen"]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn two_files_with_one_id_do_not_pass() {
    let cluster = saved("copied-id");
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), ["server-properties"]);
    assert_eq!(gate(&cluster), json!([1, "problems"]));

    let third = cluster.dir.join("node-3.properties");
    fs::write(&third, fs::read_to_string(&third).unwrap() + "node.id=3\n").unwrap();
    assert_eq!(gate(&cluster), json!([0, null]));
    fs::write(cluster.dir.join("server.properties"), EXAMPLE).unwrap();
    assert_eq!(gate(&cluster), json!([0, null]));

    // A spare file hides only the file of its own node.
    fs::copy(cluster.dir.join("node-1.properties"), cluster.dir.join("node-1-old.properties"))
        .unwrap();
    assert_eq!(gate(&cluster), json!([2, "ignored-configs"]));
    fs::write(&third, fs::read_to_string(&third).unwrap() + "num.io.threads=many\n").unwrap();
    assert_eq!(gate(&cluster), json!([1, "node-fails"]));
}

#[test]
fn file_with_the_id_of_a_peer_and_the_address_of_a_node_does_not_pass() {
    let cluster = saved("copied-id");
    fs::remove_file(cluster.dir.join("node-2.properties")).unwrap();
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), ["server-properties"]);
    assert_eq!(gate(&cluster), json!([1, "problems"]));

    let third = cluster.dir.join("node-3.properties");
    fs::write(&third, fs::read_to_string(&third).unwrap() + "node.id=3\n").unwrap();
    assert_eq!(gate(&cluster), json!([2, "absent-configs"]));
}

#[test]
fn ignored_file_counts_only_if_a_node_may_run_with_it() {
    let cluster = saved("six-hosts");
    let text = fs::read_to_string(cluster.file(11)).unwrap();
    let other = cluster.dir.join("broker.properties");
    fs::write(&other, &text).unwrap();
    assert_eq!(gate(&cluster), json!([0, null]));

    fs::remove_file(cluster.file(11)).unwrap();
    let retired = text.replace("11", "19");
    for (content, is_ignored) in [
        (text.clone(), true),
        (format!("{text}node.id=19\n"), true),
        (format!("{text}node.id=12\nlisteners=PLAINTEXT://:9092\n"), true),
        (format!("{text}node.id=111\nlisteners=PLAINTEXT://:9092\n"), true),
        (text.replace("11", "12"), false),
        (retired, false),
        (EXAMPLE.to_owned(), false),
    ] {
        fs::write(&other, &content).unwrap();
        let expected = if is_ignored { "ignored-configs" } else { "absent-configs" };
        assert_eq!(cluster.reason(), expected, "{content}");
    }
}

#[test]
fn given_file_with_the_address_of_another_node_is_reported() {
    let cluster = saved("six-hosts");
    let text = fs::read_to_string(cluster.file(11)).unwrap();
    fs::remove_file(cluster.file(11)).unwrap();
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");
    let broker = cluster.dir.join("n11");

    for (input, content, expected) in [
        (arg(&broker), format!("{text}node.id=12\n"), &["server-properties"][..]),
        (arg(&broker), text.replace("11", "12"), &[]),
        (cluster.path(), format!("{text}node.id=19\n"), &["server-properties"]),
        (cluster.path(), text.replace("11", "19"), &[]),
    ] {
        fs::write(&file, &content).unwrap();
        let answer = only_cluster(&["verify", input, "--server-properties", arg(&file)]);
        assert_eq!(codes(&answer), expected, "{input}: {content}");
    }
}

#[test]
fn given_file_without_a_host_may_be_that_of_a_node_without_one() {
    let cluster = saved("six-hosts");
    let text = fs::read_to_string(cluster.file(11)).unwrap();
    fs::remove_file(cluster.file(11)).unwrap();
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("server.properties");

    for (id, reason) in [(11, None), (12, Some("ignored-configs")), (111, Some("ignored-configs"))]
    {
        fs::write(&file, format!("{text}node.id={id}\nlisteners=PLAINTEXT://:9092\n")).unwrap();
        let answer = only_cluster(&["verify", cluster.path(), "--server-properties", arg(&file)]);
        assert_eq!(answer["start"]["reason"].as_str(), reason, "{id}");
    }
}

#[test]
fn log_directory_that_was_not_passed_is_not_safe() {
    let cluster = saved("six-hosts");
    cluster.set(12, "log.dirs", "/srv/kafka/data,/srv/kafka/data2");
    assert_eq!(gate(&cluster), json!([2, "absent-log-dirs"]));
}

#[test]
fn node_that_has_run_is_not_new() {
    let cluster = saved("log-left-out");
    let answer = only_cluster(&["audit", cluster.path()]);
    assert_eq!(codes(&answer), ["empty-log"]);
    assert_eq!(answer["situation"], "log-gone");
    assert_eq!(gate(&cluster), json!([1, "problems"]));

    let formatted = saved("only-formatted");
    assert_eq!(only_cluster(&["audit", formatted.path()])["situation"], "never-started");
    assert_eq!(gate(&formatted), json!([0, null]));

    let cluster = saved("six-hosts");
    fs::remove_dir_all(cluster.dir.join("n12/data/__cluster_metadata-0")).unwrap();
    assert_eq!(gate(&cluster), json!([2, "absent-metadata-log"]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn loopback_between_hosts_is_a_warning_and_a_high_risk() {
    let before = saved("six-hosts");
    for (node, lines) in [
        (1, &[("listeners", "CONTROLLER://localhost:9093")][..]),
        (
            1,
            &[
                ("listeners", "CONTROLLER://127.0.0.1:9093"),
                ("advertised.listeners", "CONTROLLER://k1.prod.example:9093"),
            ],
        ),
        (
            1,
            &[
                ("listeners", "CONTROLLER://:9093"),
                ("advertised.listeners", "CONTROLLER://localhost:9093"),
            ],
        ),
        (11, &[(BOOTSTRAP, "localhost:9093")]),
    ] {
        let after = saved("six-hosts");
        for (key, value) in lines {
            after.set(node, key, value);
        }
        assert_eq!(
            [after.severity(), after.verdict(), after.reason()],
            ["warning", "unknown", "problems"],
            "{lines:?}"
        );
        assert_ne!(after.cut_off_since(&before), json!([]), "{lines:?}");
    }

    let cluster = saved("static-on-loopback");
    assert_eq!([cluster.severity(), cluster.reason()], ["warning", "problems"]);
    let alone = run_json(&["audit", arg(&cluster.file(1))]);
    assert_eq!(codes(&alone["configFiles"]), ["server-properties"]);
}

// With Kafka 4.4.0, all partitions that such a broker led fell under min ISR.
#[test]
fn inter_broker_listener_on_loopback_counts_like_that_of_a_controller() {
    let before = saved("six-hosts");
    for (host, expected) in
        [("127.0.0.1", json!(["warning", "unknown", 1])), ("0.0.0.0", json!([null, "safe", 0]))]
    {
        let after = saved("six-hosts");
        after.set(12, "listeners", &format!("PLAINTEXT://{host}:9092"));
        after.set(12, "advertised.listeners", "PLAINTEXT://k12.prod.example:9092");
        let diff = kraftlens(["diff", before.path(), after.path(), "--only=clients-cut-off"]);
        assert_eq!(json!([after.severity(), after.verdict(), diff.status]), expected);

        let files = [11, 12, 13].map(|node| after.file(node));
        let alone = run_json(&["audit", arg(&files[0]), arg(&files[1]), arg(&files[2])]);
        assert_eq!(codes(&alone["configFiles"]).len(), usize::from(host == "127.0.0.1"));
    }
}

#[test]
fn new_local_listener_on_every_broker_cuts_off_no_client() {
    let running = || Saved::from_archive("voters", "renamed-voters/old-names-gone");
    let before = running();
    for (host, status) in [("localhost", 0), ("shared.example", 1)] {
        let after = running();
        for broker in 11..=13 {
            let listeners = format!("PLAINTEXT://k{broker}.prod.example:9092,EXTRA://{host}:9094");
            after.set(broker, "listeners", &listeners);
            let protocols = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT";
            after.set(broker, "listener.security.protocol.map", protocols);
        }
        let diff = kraftlens(["diff", before.path(), after.path(), "--only=clients-cut-off"]);
        assert_eq!(diff.status, status, "{host}");
    }
}

#[test]
fn other_uses_of_loopback_do_not_count() {
    let cluster = saved("six-hosts");
    // A voter needs no bootstrap servers, and a broker only one that works.
    cluster.set(1, BOOTSTRAP, "localhost:9093,k1.prod.example:9093");
    cluster.set(11, BOOTSTRAP, "localhost:9093,k1.prod.example:9093");
    cluster.set(12, "listeners", "PLAINTEXT://k12.prod.example:9092,LOCAL://localhost:9094");
    cluster.set(
        12,
        "listener.security.protocol.map",
        "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOCAL:PLAINTEXT",
    );
    assert_eq!(cluster.verdict(), "safe");

    let cluster = saved("static-on-loopback");
    for voter in 1..=3 {
        cluster.set(voter, "listeners", "CONTROLLER://:9093");
        cluster.set(voter, "advertised.listeners", "CONTROLLER://localhost:9093");
    }
    assert_eq!(cluster.verdict(), "safe");
}

#[test]
fn loopback_is_fine_if_all_nodes_may_be_on_one_host() {
    let cluster = saved("static-on-loopback");
    let set_hosts = |hosts: [&str; 3]| {
        for (broker, host) in (11..).zip(hosts) {
            cluster.set(broker, "listeners", &format!("PLAINTEXT://{host}:91{broker}"));
        }
        cluster.verdict()
    };
    for node in [1, 2, 3, 11, 12, 13] {
        cluster.set(node, VOTERS, "1@localhost:9091,2@localhost:9092,3@localhost:9093");
    }
    for voter in 1..=3 {
        cluster.set(voter, "listeners", &format!("CONTROLLER://localhost:909{voter}"));
    }

    assert_eq!(set_hosts(["box.example", "box", "10.0.0.1"]), "safe");
    assert_eq!(set_hosts(["box.example", "box", "other.example"]), "unknown");

    cluster.set(11, "advertised.listeners", "PLAINTEXT://box.example:9111");
    assert_eq!(set_hosts(["localhost", "box", "box"]), "safe");
}

#[test]
fn two_controllers_cannot_bind_one_address() {
    let cluster = saved("controller-copied");
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), ["config-mismatch"]);
    assert_eq!(cluster.reason(), "problems");

    cluster.set(4, "listeners", "CONTROLLER://k4.prod.example:9093");
    assert_eq!(cluster.verdict(), "safe");
}

// Kafka 3.9.2 and 4.4.0 accept this file, and then exit with "No enum constant".
#[test]
fn broker_needs_the_controller_listener_in_upper_case() {
    let cluster = saved("six-hosts");
    cluster.set(11, NAMES, "controller");
    assert_eq!([cluster.severity(), cluster.reason()], ["error", "node-fails"]);
}

#[test]
fn new_host_names_are_only_a_warning() {
    // In the last one, a broker is down for another reason.
    let cases = [
        ("aliases", "problems"),
        ("ip-addresses", "problems"),
        ("short-names", "absent-partition-data"),
    ];
    for (name, reason) in sweep::one_in(3, cases) {
        let cluster = saved(name);
        assert_eq!([cluster.severity(), cluster.reason()], ["warning", reason], "{name}");
        let answer = kraftlens(["audit", cluster.path(), "-v"]).out;
        assert!(!answer.contains("kraftlens recover"), "{answer}");
    }
    assert_eq!(kraftlens(["whatif", saved("aliases").path(), "1"]).status, 0);
}

#[test]
fn no_step_of_a_change_of_voters_is_undone_without_a_condition() {
    for name in ["brokers-restarted", "second-voter-started"] {
        let answer = only_cluster(&["audit", saved(name).path(), "--only=static-voters"]);
        assert!(codes(&answer).contains(&"static-voters"), "{name}");
        for fix in problems(&answer).iter().flat_map(|problem| items(&problem["fixes"])) {
            assert!(!fix["onlyIf"].is_null(), "{name}: {fix}");
        }
    }
}

#[test]
fn new_controller_with_the_id_of_a_broker_is_no_lost_disk() {
    let cluster = saved("controller-with-broker-id");
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), ["duplicate-node-id"]);

    // Without its file, the broker's log shows its role.
    let of_broker = fs::read_to_string(cluster.file(12)).unwrap();
    fs::remove_file(cluster.file(12)).unwrap();
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), ["duplicate-node-id"]);

    // With the broker's own file, the empty directory may have taken the place of its old one.
    fs::write(cluster.file(12), &of_broker).unwrap();
    fs::write(cluster.dir.join("new-controller/server.properties"), of_broker).unwrap();
    assert_eq!(only_cluster(&["audit", cluster.path()])["problems"][0]["severity"], "error");
}

#[test]
fn redacted_hosts_are_not_one_address() {
    let cluster = saved("static-on-loopback");
    for host in ["x.x.x.x", "XXXXX"] {
        cluster.set(11, VOTERS, &format!("1@{host}:9093,2@{host}:9093,3@{host}:9093"));
        cluster.set(1, VOTERS, &format!("1@{host}:9093,2@{host}:9093,3@{host}:9093"));
        cluster.set(1, "listeners", &format!("CONTROLLER://{host}:9093"));
        let files = [cluster.file(1), cluster.file(11)];
        assert_eq!(kraftlens(["audit", arg(&files[0]), arg(&files[1])]).status, 0, "{host}");
    }
}
