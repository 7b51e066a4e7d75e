//! One mistake at a time in the setup of a healthy cluster, each beside a valid look-alike.

use super::cluster::Cluster;
use crate::assessed::{alarms, assess_path, codes, describe, find, ids};
use crate::cli::{arg, kraftlens};
use crate::support::{sweep, walk};
use kraftlens::internal::base::problem::Severity::{Error, Warning};
use kraftlens::internal::predict::{UnknownReason, Verdict};
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, chown};
use tempfile::TempDir;

/// Three combined nodes. On one of them, `KEY=VALUE` sets a key, and `KEY` removes it.
fn cluster_with(node: i32, changes: &[&str]) -> TempDir {
    let mut cluster = Cluster::saved("static-combined", "stopped");
    let config = &mut cluster.node_mut(&format!("node-{node}")).config;
    for change in changes {
        let key = change.split('=').next();
        let mut lines: Vec<_> =
            config.lines().filter(|line| line.split('=').next() != key).collect();
        if change.contains('=') {
            lines.insert(0, change);
        }
        *config = lines.join("\n");
    }

    let temp = tempfile::tempdir().unwrap();
    cluster.write(temp.path());
    temp
}

#[test]
fn wrong_voter_list_is_found_on_whichever_node_has_it() {
    for id in sweep::one_in(3, 1..=3) {
        let only_itself = format!("controller.quorum.voters={id}@node-{id}.example:930{id}");
        let dir = cluster_with(id, &[&only_itself]);
        let answer = assess_path(dir.path());
        assert_eq!(alarms(&answer), [(Error, "static-voters")]);
        assert_eq!(ids(&answer.cluster, &answer.diagnosis.causes[0].nodes), [id]);
        assert_eq!(kraftlens(["verify", arg(dir.path())]).status, 1);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_mistake_is_reported_with_its_setting() {
    let conflict = (Warning, "config-mismatch");
    let doubt = (Warning, "server-properties");
    let refusal = (Error, "server-properties");
    let tls =
        "listener.security.protocol.map=CONTROLLER:SSL,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SSL";
    let rows = [
        (&[tls][..], conflict, "SSL"),
        (&["advertised.listeners=PLAINTEXT://node-2.example:9102"], conflict, ":9102"),
        (&["advertised.listeners=PLAINTEXT://localhost:9101"], conflict, "localhost"),
        (&["broker.heartbeat.interval.ms=20000"], conflict, "20000"),
        (&["broker.session.timeout.ms=1500"], conflict, "1500"),
        (&["log.dirs"], conflict, "log.dirs"),
        (&["process.roles"], refusal, "process.roles"),
        (&["node.id"], refusal, "node.id"),
        (&["node.id=${ID}"], doubt, "variable"),
        (&["node.id", "\u{feff}node.id=1"], refusal, "byte order mark"),
        (&["super.users=User:ANONYMOUS,User:admin"], refusal, "semicolon"),
        (&["super.users=\"User:ANONYMOUS\""], refusal, "quotes"),
        (&["authorizer.class.name=kafka.security.authorizer.AclAuthorizer"], refusal, "authorizer"),
    ];
    for (changes, alarm, fact) in sweep::one_in(4, rows) {
        let dir = cluster_with(1, changes);
        let answer = assess_path(dir.path());
        assert_eq!(alarms(&answer).first(), Some(&alarm), "{changes:?}");

        // A change may be two mistakes, which are then listed under a common summary.
        let problem = &answer.diagnosis.causes[0].problem;
        let mut listed = problem.subjects.listed.iter();
        let is_named =
            problem.summary.contains(fact) || listed.any(|it| it.description.contains(fact));
        assert!(is_named, "{}", describe(&answer));
    }
}

#[test]
fn unusual_settings_that_work_raise_no_alarm() {
    let second_controller_listener = [
        "controller.listener.names=CONTROLLER,NEW",
        "listeners=PLAINTEXT://:9101,SASL_PLAINTEXT://:9201,CONTROLLER://:9301,NEW://:9401",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,NEW:SSL,\
         SASL_PLAINTEXT:SASL_PLAINTEXT",
    ];
    let rows = [
        &second_controller_listener[..],
        &["controller.quorum.voters=3@c:9303,1@localhost:9301,2@b:9302"],
        &["advertised.listeners=PLAINTEXT://node-2.example:9101,SASL_PLAINTEXT://localhost:9201"],
        &["log.dirs", "log.dir=node-1/data", "\u{feff}# a=b"],
        &["node.id", "broker.id=1"],
        &["node.id=${env:ID}", "config.providers=env", "config.providers.env.class=a.Env"],
        &["process.roles", "zookeeper.connect=zk:2181"],
    ];
    for changes in sweep::one_in(4, rows) {
        let dir = cluster_with(1, changes);
        let answer = assess_path(dir.path());
        assert_eq!(alarms(&answer), [], "{changes:?}: {}", describe(&answer));
    }
}

#[test]
fn valid_settings_of_only_one_node_are_drift() {
    let changes = ["broker.heartbeat.interval.ms=4000", "super.users=User:CN=a,O=b;User:ANONYMOUS"];
    let dir = cluster_with(1, &changes);
    let answer = assess_path(dir.path());
    assert_eq!(alarms(&answer), [(Warning, "static-config-drift")]);
    assert!(answer.diagnosis.verdict.is_safe());
}

#[test]
fn start_is_not_safe_if_the_files_differ_in_what_must_match() {
    for line in ["log.retention.hours=1", "delete.topic.enable=false"] {
        let dir = cluster_with(1, &[line]);
        let answer = assess_path(dir.path());
        assert_eq!(alarms(&answer), [(Warning, "static-config-drift")]);
        assert!(matches!(answer.diagnosis.verdict, Verdict::Unknown(_)), "{line}");
    }
}

#[test]
fn start_is_not_safe_if_a_node_would_look_for_its_data_elsewhere() {
    let dir = cluster_with(1, &["log.dirs"]);
    let answer = assess_path(dir.path());
    assert_eq!(answer.diagnosis.verdict, Verdict::Unknown(UnknownReason::Problems));
}

#[test]
fn acls_without_an_authorizer_are_noted() {
    let dir = cluster_with(1, &["authorizer.class.name"]);
    assert!(find(&assess_path(&dir.path().join("node-1")), "unenforced-acls").is_some());
    assert!(find(&assess_path(&dir.path().join("node-2")), "unenforced-acls").is_none());
}

#[test]
fn combined_node_that_restarts_counts_once() {
    let temp = tempfile::tempdir().unwrap();
    Cluster::saved("single", "killed").write(temp.path());
    let answer = assess_path(temp.path());
    assert!(find(&answer, "flapping-node").unwrap().summary.starts_with("node 1 "));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn read_only_partition_is_an_error_on_the_node_but_not_in_a_copy() {
    let dir = cluster_with(1, &[]);
    let data = dir.path().join("node-1/data");
    for file in walk(&data) {
        // No mode keeps root out. For any other user this fails, and is not needed.
        let _ = chown(&file, Some(1000), None);
        let _ = chown(file.parent().unwrap(), Some(1000), None);
    }
    fs::set_permissions(data.join("meta.properties"), Permissions::from_mode(0o444)).unwrap();
    fs::set_permissions(data.join("orders-0"), Permissions::from_mode(0o555)).unwrap();
    assert_eq!(alarms(&assess_path(dir.path())), []);

    let config = data.with_file_name("server.properties");
    let in_place = fs::read_to_string(&config).unwrap().replace("node-1/data", arg(&data));
    fs::write(config, in_place).unwrap();
    let answer = assess_path(dir.path());
    assert_eq!(codes(&answer), ["wrong-mode"]);
    assert!(!answer.diagnosis.outcome.nodes[0].comes_up());

    fs::set_permissions(data.join("orders-0"), Permissions::from_mode(0o700)).unwrap();
    assert_eq!(alarms(&assess_path(dir.path())), []);

    let cleaner_checkpoint = data.join("cleaner-offset-checkpoint");
    fs::write(&cleaner_checkpoint, "").unwrap();
    let _ = chown(&cleaner_checkpoint, Some(1000), None);
    fs::set_permissions(cleaner_checkpoint, Permissions::from_mode(0o200)).unwrap();
    assert!(codes(&assess_path(dir.path())).contains(&"wrong-mode"));
}

#[test]
fn empty_directory_is_bundled_if_its_configuration_is_given() {
    let dir = cluster_with(1, &[]);
    let bundle = dir.path().join("node-1.tgz");
    let machine = tempfile::tempdir().unwrap();
    let config = machine.path().join("kafka.conf");
    fs::copy(dir.path().join("node-1/server.properties"), &config).unwrap();
    fs::remove_dir_all(dir.path().join("node-1")).unwrap();

    let given = format!("--server-properties={}", arg(&config));
    for (name, status) in [("other", 2), ("data", 0)] {
        let empty = machine.path().join(name);
        fs::create_dir(&empty).unwrap();
        let packed = kraftlens(["bundle", arg(&empty), &given, "--reveal", "--out", arg(&bundle)]);
        assert_eq!(packed.status, status, "{}", packed.err);
    }

    let plan = kraftlens(["recover", arg(&bundle), arg(dir.path())]);
    assert_eq!(plan.err, "");
    assert_eq!(plan.status, 0, "{}", plan.out);
    assert_eq!(assess_path(dir.path()).cluster.nodes.len(), 3);
}

#[test]
fn empty_file_passes_no_check() {
    let dir = cluster_with(1, &[]);
    let file = dir.path().join("node-1/server.properties");
    assert_eq!(kraftlens(["verify", arg(dir.path())]).status, 0);

    fs::write(&file, "# rendering failed\n").unwrap();
    assert_eq!(alarms(&assess_path(dir.path())).first(), Some(&(Error, "server-properties")));
    assert_eq!(kraftlens(["audit", arg(&file)]).status, 1);
}

#[test]
fn configs_in_a_server_log_are_no_server_properties() {
    let dir = cluster_with(1, &[]);
    let elsewhere = tempfile::tempdir().unwrap();
    let path = elsewhere.path().join("attachment");
    let configs = "\tnode.id = 1\n\tlog.retention.ms = null\n\tnum.io.threads = 8\n";

    // Without its title, it is no log either.
    fs::write(&path, configs).unwrap();
    assert_eq!(kraftlens(["audit", arg(dir.path()), arg(&path)]).status, 2);

    let block = format!("[2026-01-01 10:00:00,000] INFO KafkaConfig values:\n{configs}");
    fs::write(&path, &block).unwrap();
    assert_eq!(kraftlens(["audit", arg(dir.path()), arg(&path)]).status, 2);

    // Nobody means a whole log as a config, so it is only left out.
    fs::write(&path, block + &"[2026-01-01 10:00:01,000] INFO Rolled a segment\n".repeat(10))
        .unwrap();
    assert_eq!(kraftlens(["audit", arg(dir.path()), arg(&path)]).status, 0);
    let named = ["audit", arg(dir.path()), "--server-properties", arg(&path)];
    assert_eq!(kraftlens(named).status, 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn gate_does_not_pass_a_file_that_cuts_its_node_off() {
    let unchanged = cluster_with(1, &[]);
    for (change, status) in [
        ("controller.quorum.voters=1@a:9301,2@node-2.example:7002,3@c:9303", 1),
        // These may be aliases, with forwarded ports.
        ("controller.quorum.voters=1@a:7001,2@b:7002,3@c:7003", 0),
        ("listeners=PLAINTEXT://:9101,SASL_PLAINTEXT://:9201,CONTROLLER://:7001", 1),
        ("listeners=PLAINTEXT://:9101,SASL_PLAINTEXT://:9201,CONTROLLER://:9301", 0),
        // Without its ID, the file cannot be compared.
        ("node.id", 2),
        ("node.id=9", 2),
    ] {
        let changed = cluster_with(1, &[change]);
        let output =
            kraftlens(["diff", arg(unchanged.path()), arg(changed.path()), "--fail-on", "high"]);
        assert_eq!(output.status, status, "{change}: {}{}", output.out, output.err);
    }

    let twin = cluster_with(3, &["node.id=2"]);
    let gate = ["diff", arg(unchanged.path()), arg(twin.path()), "--fail-on", "high"];
    assert_ne!(kraftlens(gate).status, 0);
}

#[test]
fn given_file_is_compared_with_the_one_that_it_replaces() {
    let dir = cluster_with(1, &[]);
    let changed = cluster_with(1, &["log.retention.ms=1000"]);
    for (source, status) in [(&changed, 1), (&dir, 0)] {
        let file = source.path().join("node-1/server.properties");
        let args = ["diff", arg(dir.path()), arg(dir.path()), "--server-properties", arg(&file)];
        assert_eq!(kraftlens(args).status, status);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn start_is_safe_only_if_each_broker_lists_a_known_address_of_a_voter() {
    let unknown = Verdict::Unknown(UnknownReason::ControllerAddress);
    for (node, servers, is_safe) in [
        ("broker-4", "old.example:7001", false),
        ("broker-4", "alias.example:9301", false),
        ("broker-4", "old.example:7001,Controller-2.example:9302", true),
        ("controller-1", "old.example:7001", true),
    ] {
        let mut cluster = Cluster::saved("dynamic", "stopped");
        let config = &mut cluster.node_mut(node).config;
        *config += &format!("\ncontroller.quorum.bootstrap.servers={servers}\n");
        let temp = tempfile::tempdir().unwrap();
        cluster.write(temp.path());

        let answer = assess_path(temp.path());
        let verdict = &answer.diagnosis.verdict;
        assert!(if is_safe { verdict.is_safe() } else { *verdict == unknown }, "{node} {servers}");
        // A proxy may answer there.
        assert!(alarms(&answer).is_empty(), "{}", describe(&answer));
    }
}

#[test]
fn start_is_not_safe_if_a_static_voter_is_listed_on_another_machine() {
    let unknown = Verdict::Unknown(UnknownReason::ControllerAddress);
    for (host, is_safe) in
        [("localhost", false), ("node-3.example", false), ("alias.example", true)]
    {
        let voters = format!("1@localhost:9301,2@{host}:9302,3@node-3.example:9303");
        let dir = cluster_with(1, &[&format!("controller.quorum.voters={voters}")]);
        let verdict = assess_path(dir.path()).diagnosis.verdict;
        assert!(if is_safe { verdict.is_safe() } else { verdict == unknown }, "{host}");
    }
}

#[test]
fn broker_must_advertise_the_listeners_that_most_brokers_do() {
    let lacking = "advertised.listeners=PLAINTEXT://node-1.example:9101";
    let answer = assess_path(cluster_with(1, &[lacking]).path());
    assert_eq!(alarms(&answer), [(Warning, "config-mismatch")]);

    let complete = format!("{lacking},sasl_plaintext://proxy.example:9201");
    let answer = assess_path(cluster_with(1, &[&complete]).path());
    assert_eq!(alarms(&answer), []);
}

#[test]
fn key_stores_are_listed_as_not_checked_only_if_a_listener_uses_tls() {
    let map = "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL";
    for (protocol, is_listed) in [("SASL_SSL", true), ("SASL_PLAINTEXT", false)] {
        let dir = cluster_with(1, &[&format!("{map},SASL_PLAINTEXT:{protocol}")]);
        // The verdict `safe` always names them, so this takes one node.
        let phrases = assess_path(&dir.path().join("node-1")).diagnosis.not_checked;
        assert_eq!(
            phrases.iter().any(|it| it.phrase().contains("key store")),
            is_listed,
            "{protocol}"
        );
    }
}
