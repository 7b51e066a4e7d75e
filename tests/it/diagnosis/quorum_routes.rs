//! Whether each node finds the quorum. tests/data/answers/README.md says what Kafka did.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::{project, sweep, unpack};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

pub(super) const BOOTSTRAP: &str = "controller.quorum.bootstrap.servers";
pub(super) const NAMES: &str = "controller.listener.names";
pub(super) const VOTERS: &str = "controller.quorum.voters";

pub(super) struct Saved {
    _temp: TempDir,
    pub(super) dir: PathBuf,
}

impl Saved {
    fn new(name: &str) -> Self {
        Self::from_archive("quorum", name)
    }

    pub(super) fn from_archive(archive: &str, name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let archive = project().join(format!("tests/data/answers/{archive}.tar.zst"));
        let dir = unpack(&archive, name, temp.path());
        Self { _temp: temp, dir }
    }

    pub(super) fn path(&self) -> &str {
        arg(&self.dir)
    }

    pub(super) fn file(&self, node: i32) -> PathBuf {
        self.dir.join(format!("n{node}/server.properties"))
    }

    pub(super) fn set(&self, node: i32, key: &str, value: &str) {
        let text = fs::read_to_string(self.file(node)).unwrap();
        fs::write(self.file(node), format!("{text}\n{key}={value}\n")).unwrap();
    }

    pub(super) fn verdict(&self) -> Value {
        only_cluster(&["verify", self.path()])["start"]["verdict"].clone()
    }

    pub(super) fn reason(&self) -> Value {
        only_cluster(&["verify", self.path()])["start"]["reason"].clone()
    }

    /// The severity of the problem `server-properties`, or null.
    pub(super) fn severity(&self) -> Value {
        let answer = only_cluster(&["audit", self.path(), "-v"]);
        let found = items(&answer["problems"]).iter().find(|it| it["code"] == "server-properties");
        found.map_or(Value::Null, |problem| problem["severity"].clone())
    }

    /// The status, the nodes that could be cut off, and those that are assumed not to be.
    fn without(&self, voter: &str) -> Value {
        let ran = kraftlens(["whatif", self.path(), voter, "-o", "json"]);
        let answer = &serde_json::from_str::<Value>(&ran.out).unwrap()["answers"][0];
        json!([ran.status, answer["couldBeCutOff"], answer["assumes"]["reachOtherVoters"]])
    }

    fn gate_since(&self, before: &Self) -> Value {
        json!(kraftlens(["diff", before.path(), self.path(), "--fail-on", "high"]).status)
    }

    /// The objects whose changes have the risk `nodes-cut-off`.
    pub(super) fn cut_off_since(&self, before: &Self) -> Value {
        let answer = run_json(&["diff", before.path(), self.path(), "--only", "nodes-cut-off"]);
        items(&answer["changes"]).iter().map(|change| change["object"].clone()).collect()
    }

    fn steps(&self, request: &[&str]) -> Vec<String> {
        let answer = run_json(&[&["preflight", self.path()], request].concat());
        items(&answer["steps"]).iter().map(Value::to_string).collect()
    }
}

#[test]
fn broker_depends_on_the_only_voter_that_it_lists() {
    let cluster = Saved::new("one-address");
    assert_eq!(cluster.without("1"), json!([1, [11], []]));
    assert_eq!(cluster.without("2"), json!([0, [], []]));
    assert_eq!(cluster.severity(), "info");
    assert_eq!(cluster.verdict(), "safe");

    cluster.set(11, BOOTSTRAP, "a1.lab:9093,a2.lab:9094");
    assert_eq!(cluster.without("1"), json!([1, [11], []]));
    cluster.set(11, BOOTSTRAP, "a1.lab:9093,A2.lab:9093");
    assert_eq!(cluster.without("1"), json!([0, [], []]));
    // A voter has the other voters' addresses from its log.
    cluster.set(2, BOOTSTRAP, "a1.lab:9093");
    assert_eq!(cluster.without("1"), json!([0, [], []]));
}

#[test]
fn unknown_address_is_an_assumption_and_a_missing_file_a_doubt() {
    let cluster = Saved::new("one-address");
    cluster.set(11, BOOTSTRAP, "a1.lab:9093,balancer.lab:9093");
    assert_eq!(cluster.without("1"), json!([0, [], [11]]));
    assert_eq!(cluster.severity(), Value::Null);

    fs::remove_file(cluster.file(11)).unwrap();
    assert_eq!(cluster.without("1"), json!([2, [], [11]]));
}

#[test]
fn broker_of_a_static_quorum_needs_every_voter_that_could_lead() {
    let cluster = Saved::new("static");
    assert_eq!(cluster.without("1"), json!([0, [], []]));

    cluster.set(11, VOTERS, "1@t1.lab:9093,2@t2.lab:9093,3@t3.lab:9094");
    assert_eq!(cluster.without("1"), json!([1, [11], []]));
    assert_eq!(cluster.without("3"), json!([0, [], []]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn brokers_get_the_voters_before_a_retired_controller_is_stopped() {
    let cluster = Saved::new("retired");
    for request in [&["4.3"][..], &["4.4", "--kafka=stock"], &["4.3", "--decommission=1"]] {
        let steps = cluster.steps(request);
        assert!(steps[0].contains("broker 2") && steps[0].contains(BOOTSTRAP), "{steps:?}");
        assert!(!steps[1..].contains(&steps[0]), "{steps:?}");
    }

    cluster.set(2, BOOTSTRAP, "r10.lab:9093");
    assert!(!cluster.steps(&["4.3"]).concat().contains("broker 2"));
}

#[test]
fn stock_kafka_gets_the_steps_that_remove_a_voter() {
    let cluster = Saved::new("one-address");
    let steps = cluster.steps(&["--decommission=1", "--kafka=stock"]).concat();
    assert!(steps.find("broker 11").unwrap() < steps.find("remove-controller").unwrap());
    assert!(!steps.contains("decommission-controller"), "{steps}");

    assert!(!cluster.steps(&["--decommission=2", "--kafka=stock"]).concat().contains("broker 11"));
}

#[test]
fn preflight_points_the_brokers_at_the_voters_before_it_restarts_those() {
    for (servers, depends_on_one) in [("t1.lab:9093", true), ("t1.lab:9093,t3.lab:9093", false)] {
        let cluster = Saved::new("static");
        cluster.set(11, BOOTSTRAP, servers);

        let upgrade = cluster.steps(&["kraft.version=1"]);
        assert_eq!(upgrade[0].contains(BOOTSTRAP), depends_on_one, "{upgrade:?}");
        let removal = cluster.steps(&["--decommission=2", "--kafka=stock"]);
        assert_eq!(removal[1].contains(BOOTSTRAP), depends_on_one, "{removal:?}");
    }
}

#[test]
fn audit_points_the_brokers_at_the_voters_before_it_restarts_those() {
    let cluster = Saved::new("one-address");
    cluster.set(1, "unclean.leader.election.enable", "true");

    for (servers, depends_on_one) in [("a1.lab:9093", true), ("a1.lab:9093,a2.lab:9093", false)] {
        cluster.set(11, BOOTSTRAP, servers);
        let answer = only_cluster(&["audit", cluster.path()]);
        let problems = items(&answer["problems"]);
        let drift = problems.iter().find(|it| it["code"] == "static-config-drift").unwrap();
        assert_eq!(drift["fixes"][1].to_string().contains(BOOTSTRAP), depends_on_one, "{drift}");
    }
}

#[test]
fn broker_depends_on_a_former_voter_that_may_still_run() {
    // Node 1 is only a broker now, which nothing but its file shows.
    let cluster = Saved::new("retired");
    assert_eq!(cluster.without("1"), json!([0, [], []]));

    fs::remove_file(cluster.file(1)).unwrap();
    assert_eq!(cluster.without("1"), json!([1, [2], []]));
    cluster.set(2, BOOTSTRAP, "r1.lab:9093,r10.lab:9093");
    assert_eq!(cluster.without("1"), json!([0, [], []]));
}

#[test]
fn earlier_address_of_a_retired_controller_is_no_alias() {
    assert_eq!(Saved::new("retired").severity(), "warning");
    let cluster = Saved::new("after-temporary-node");
    assert_eq!(cluster.severity(), "warning");

    cluster.set(2, BOOTSTRAP, "balancer.lab:9093");
    assert_eq!(cluster.severity(), Value::Null);
}

#[test]
fn voters_at_one_address_cannot_start() {
    for name in ["one-port", "one-port-formatted"] {
        let cluster = Saved::new(name);
        assert_eq!(cluster.severity(), "error", "{name}");
        assert_eq!(cluster.verdict(), "cannot-start", "{name}");

        let alone = run_json(&["audit", arg(&cluster.file(1)), arg(&cluster.file(2))]);
        assert_eq!(alone["configFiles"]["problems"][0]["subjects"]["objects"][0]["key"], VOTERS);
    }
}

#[test]
fn new_nodes_without_a_list_of_voters_lack_no_node() {
    let cluster = Saved::new("one-port-formatted");
    for node in 1..=3 {
        cluster.set(node, VOTERS, "1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093");
    }
    assert_eq!(cluster.verdict(), "safe");

    for node in 1..=3 {
        cluster.set(node, VOTERS, "");
        cluster.set(node, BOOTSTRAP, "kafka-1:9093,kafka-2:9093,kafka-3:9093");
    }
    assert_eq!(only_cluster(&["verify", cluster.path()])["start"]["reason"], "unnamed-voters");
}

#[test]
fn voters_on_one_host_need_only_their_own_ports() {
    let cluster = Saved::new("static");
    for node in [1, 2, 3, 11] {
        cluster.set(node, VOTERS, "1@localhost:9091,2@localhost:9092,3@localhost:9093");
    }
    for node in [1, 2, 3] {
        cluster.set(node, "listeners", &format!("CONTROLLER://localhost:909{node}"));
    }
    assert_eq!(cluster.verdict(), "safe");
}

#[test]
fn voter_may_list_itself_as_localhost() {
    let cluster = Saved::new("each-on-localhost");
    assert_eq!(cluster.verdict(), "safe");
    assert_eq!(cluster.gate_since(&Saved::new("static")), 0);
    assert_eq!(Saved::new("one-port").gate_since(&Saved::new("static")), 1);
}

#[test]
fn broker_is_cut_off_from_a_voter_that_it_lists_on_the_wrong_machine() {
    let before = Saved::new("static");
    let after = Saved::new("static");
    for address in sweep::one_in(3, ["localhost:9093", "127.0.0.1:9094", "t2.lab:9094"]) {
        after.set(11, VOTERS, &format!("1@{address},2@t2.lab:9093,3@t3.lab:9093"));
        let expected = json!([format!("static-config:11/{VOTERS}")]);
        assert_eq!(after.cut_off_since(&before), expected, "{address}");
        assert_eq!(after.severity(), Value::Null, "{address}");
    }

    // An alias, or a load balancer.
    for address in ["alias.lab:9093", "alias.lab:9094"] {
        after.set(11, VOTERS, &format!("1@{address},2@t2.lab:9093,3@t3.lab:9093"));
        assert_eq!(after.cut_off_since(&before), json!([]), "{address}");
    }
}

#[test]
fn static_voters_may_have_swapped_hosts_unless_their_files_say_otherwise() {
    let cluster = Saved::new("static");
    for node in [1, 2, 3, 11] {
        cluster.set(node, VOTERS, "1@t2.lab:9093,2@t1.lab:9093,3@t3.lab:9093");
    }
    assert_eq!([cluster.severity(), cluster.verdict()], ["error", "cannot-start"]);

    // The file of controller 1 still contradicts the second entry.
    cluster.set(2, "listeners", "CONTROLLER://:9093");
    assert_eq!([cluster.severity(), cluster.verdict()], ["error", "cannot-start"]);

    cluster.set(1, "listeners", "CONTROLLER://:9093");
    assert_eq!([cluster.severity(), cluster.verdict()], ["warning", "unknown"]);
}

#[test]
fn file_of_a_broker_replaces_its_registration() {
    let cluster = Saved::new("ports-swapped");
    assert_eq!(cluster.verdict(), "safe");

    cluster.set(1, VOTERS, "1@kafka-1:9094,2@kafka-2:9092,3@kafka-3:9094");
    assert_eq!(cluster.severity(), "error");
}

#[test]
fn broker_must_use_the_protocol_of_the_controllers() {
    const MAP: &str = "listener.security.protocol.map";
    let before = Saved::new("one-address");
    let after = Saved::new("one-address");
    after.set(11, MAP, "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,EXT:SSL");
    assert_eq!(after.gate_since(&before), 0);

    after.set(11, MAP, "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT");
    assert_eq!(after.gate_since(&before), 1);
    let broker = only_cluster(&["audit", arg(&after.dir.join("n11"))]);
    assert!(codes(&broker).contains(&"config-mismatch"));
}

#[test]
fn voters_that_never_ran_together_have_failed_to_elect_a_leader() {
    let saved = Saved::new("never-together");
    let path = |name: &str| format!("{}/{name}", saved.path());
    assert_eq!(codes(&only_cluster(&["audit", &path("loop")])), ["failed-elections"]);
    assert_eq!(kraftlens(["verify", &path("loop")]).status, 0);
    assert_eq!(kraftlens(["audit", &path("near-miss")]).status, 0);

    for (files, log, code) in [
        ("loop", "server.log", Some("failed-elections")),
        ("loop", "pasted.log", Some("failed-elections")),
        ("loop-4.3", "server-4.3.log", Some("failed-elections")),
        // The other voters may have a leader.
        ("loop-4.3/kafka-0", "server-4.3.log", None),
        // This log is older than the last record.
        ("loop-4.3", "server.log", None),
    ] {
        let answer = run_json(&["audit", &path(files), "--server-log", &path(log)]);
        assert_eq!(answer["serverLog"]["cause"]["code"].as_str(), code, "{files} {log}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn quorum_behind_a_load_balancer_has_no_problem() {
    let cluster = Saved::from_archive("addresses", "load-balancer");
    assert_eq!(codes(&only_cluster(&["audit", cluster.path()])), [""; 0]);
    assert_eq!(cluster.without("1"), json!([0, [], [11]]));

    // Even if the broker knows a voter, the voters' own names may have changed.
    cluster.set(11, BOOTSTRAP, "k1.prod.example:9191,controllers.prod.example:9093");
    assert_eq!(only_cluster(&["verify", cluster.path()])["start"]["reason"], "controller-address");

    cluster.set(1, "advertised.listeners", "CONTROLLER://k1.new.example:9191");
    assert_eq!([cluster.severity(), cluster.reason()], ["warning", "problems"]);
}

#[test]
fn new_ports_stop_a_dynamic_quorum_only_if_no_voter_answers_on_its_old_one() {
    let cluster = Saved::new("one-address");
    let warning = ["warning", "unknown"];
    cluster.set(11, BOOTSTRAP, "balancer.lab:9093");
    for (voter, host, expected) in [
        (1, "a1.lab", warning),
        (2, "a2.lab", warning),
        // The old port may be forwarded.
        (3, "", warning),
        (3, "a3.lab", ["error", "cannot-start"]),
    ] {
        cluster.set(voter, "listeners", &format!("CONTROLLER://{host}:19093"));
        assert_eq!([cluster.severity(), cluster.verdict()], expected, "{voter} {host}");
    }
}

#[test]
fn broker_may_log_in_to_the_controllers_with_scram() {
    for (node, severity) in [(11, "info"), (2, "error")] {
        let cluster = Saved::new("one-address");
        cluster.set(node, "sasl.mechanism.controller.protocol", "SCRAM-SHA-256");
        let map = "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT";
        cluster.set(node, "listener.security.protocol.map", map);
        assert_eq!(cluster.severity(), severity, "{node}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn only_its_own_callback_handler_may_let_a_controller_log_in_with_scram() {
    let login = "org.apache.kafka.common.security.scram.ScramLoginModule required \
                 username=\"a\" password=\"b\";";
    let map = "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT";
    for (prefix, expected) in [
        ("external.scram-sha-256", ["error", "cannot-start"]),
        ("controller.oauthbearer", ["error", "cannot-start"]),
        ("controller.scram-sha-256", ["warning", "unknown"]),
    ] {
        let cluster = Saved::new("one-address");
        let handler = format!("listener.name.{prefix}.sasl.server.callback.handler.class");
        for node in [1, 2, 3, 11] {
            cluster.set(node, "listener.security.protocol.map", map);
            cluster.set(node, "sasl.mechanism.controller.protocol", "SCRAM-SHA-256");
            cluster.set(node, "listener.name.controller.sasl.enabled.mechanisms", "SCRAM-SHA-256");
            cluster.set(node, "listener.name.controller.scram-sha-256.sasl.jaas.config", login);
            cluster.set(node, &handler, "example.Handler");
        }
        assert_eq!([cluster.severity(), cluster.verdict()], expected, "{prefix}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn host_name_that_contains_the_old_one_is_new() {
    let warnings = |host: fn(i32) -> String| {
        let drill = crate::recover::Drill::healthy();
        for node in crate::support::subdirs(drill.root()) {
            let file = node.join("server.properties");
            let mut text = std::fs::read_to_string(&file).unwrap();
            for id in 1..=3 {
                text = text.replace(&format!("controller-{id}.west.example"), &host(id));
            }
            std::fs::write(file, text).unwrap();
        }
        let audit = crate::cli::kraftlens(["audit", crate::cli::arg(drill.root())]);
        audit.out.matches("the file has a new host name").count()
    };
    assert_eq!(warnings(|id| format!("controller-{id}.example.com")), 3);
    assert_eq!(warnings(|id| format!("new-controller-{id}.example")), 3);
    assert_eq!(warnings(|id| format!("CONTROLLER-{id}.EXAMPLE")), 0);
}

fn rename_listener(cluster: &Saved, node: i32, old: &str, new: &str) {
    let text = fs::read_to_string(cluster.file(node)).unwrap();
    fs::write(cluster.file(node), text.replace(old, new)).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn name_of_the_controller_listener_matters_only_in_a_dynamic_quorum() {
    let renamed = Saved::from_archive("addresses", "listener-name");
    assert_eq!([renamed.severity(), renamed.verdict()], ["error", "cannot-start"]);
    let original = Saved::from_archive("addresses", "listener-name");
    rename_listener(&original, 11, "CTRL", "CONTROLLER");
    assert_eq!(original.verdict(), "safe");
    assert_eq!(renamed.cut_off_since(&original), json!([format!("static-config:11/{NAMES}")]));

    let voter_renamed = Saved::from_archive("addresses", "load-balancer");
    rename_listener(&voter_renamed, 1, "CONTROLLER", "CTRL");
    assert_eq!(voter_renamed.severity(), "error");

    // The voters are getting a second listener, one after the other.
    for (voter, verdict) in [(2, "unknown"), (3, "unknown"), (4, "safe")] {
        let listeners = format!("CONTROLLER://k{voter}.prod.example:9093,CTRL://:9094");
        renamed.set(voter, "listeners", &listeners);
        renamed.set(voter, NAMES, "CONTROLLER,CTRL");
        rename_listener(&renamed, voter, "map=", "map=CTRL:PLAINTEXT,");
        assert_eq!(renamed.verdict(), verdict, "{voter}");
    }

    let renamed = Saved::from_archive("addresses", "container-names");
    rename_listener(&renamed, 4, "CONTROLLER", "CTRL");
    assert_eq!(renamed.severity(), Value::Null);
    let original = Saved::from_archive("addresses", "container-names");
    assert_eq!(renamed.cut_off_since(&original), json!([]));
}

#[test]
fn voter_needs_its_first_listener_among_the_endpoints_in_the_log() {
    let map = "CTRL:PLAINTEXT,CONTROLLER:PLAINTEXT";
    for (names, expected) in
        [("CTRL,CONTROLLER", ["warning", "unknown"]), ("CONTROLLER,CTRL", ["info", "safe"])]
    {
        let cluster = Saved::new("one-address");
        for voter in 1..=3 {
            let listeners = format!("CTRL://a{voter}.lab:9094,CONTROLLER://a{voter}.lab:9093");
            cluster.set(voter, "listeners", &listeners);
            cluster.set(voter, "listener.security.protocol.map", map);
            cluster.set(voter, NAMES, names);
        }
        assert_eq!([cluster.severity(), cluster.verdict()], expected, "{names}");
    }
}

#[test]
fn bootstrap_servers_do_not_replace_static_voters() {
    let before = Saved::from_archive("addresses", "container-names");
    let after = Saved::from_archive("addresses", "container-names");
    after.set(4, BOOTSTRAP, "controller-1:9093,controller-2:9093,controller-3:9093");
    assert_eq!(after.cut_off_since(&before), json!([]));

    after.set(4, VOTERS, "");
    assert_eq!(after.gate_since(&before), 1);
    // The controllers have registered the IDs of their containers.
    let plan = only_cluster(&["verify", after.path()])["problems"][0]["fixes"].to_string();
    assert!(plan.contains("1@controller-1:9093,2@controller-2:9093"), "{plan}");
}

#[test]
fn removing_a_voter_cuts_off_the_brokers_that_list_no_other() {
    let before = Saved::from_archive("addresses", "four-voters");
    let after = Saved::from_archive("addresses", "three-voters");
    assert_eq!(after.cut_off_since(&before), json!(["voter:1"]));

    // The controller that left needs no quorum.
    for cluster in [&before, &after] {
        cluster.set(1, BOOTSTRAP, "ctl-1.example:9093");
    }
    for servers in ["ctl-2.example:9093", "balancer.example:9000"] {
        after.set(11, BOOTSTRAP, servers);
        assert_eq!(after.cut_off_since(&before), json!([]), "{servers}");
    }
}

#[test]
fn cut_off_is_blamed_on_the_side_that_changed() {
    let before = Saved::new("static");
    let after = Saved::new("static");
    after.set(11, "listeners", "PLAINTEXT://:9092");
    after.set(3, "listeners", "CONTROLLER://t3.lab:9094");
    assert_eq!(after.cut_off_since(&before), json!(["static-config:3/listeners"]));

    // A node that was cut off already is not again.
    before.set(3, "listeners", "CONTROLLER://t3.lab:9095");
    assert_eq!(after.cut_off_since(&before), json!([]));
}

#[test]
fn all_clear_for_a_controller_has_a_caveat() {
    let cluster = Saved::new("one-address");
    for (part, expected) in [("2", &["assumed-unchanged"][..]), ("1", &[]), ("11", &[])] {
        let answer = run_json(&["whatif", cluster.path(), part]);
        let codes = Vec::from_iter(items(&answer["caveats"]).iter().map(|it| &it["code"]));
        assert_eq!(codes, expected, "{part}");
    }
}

#[test]
fn without_a_log_any_controller_may_be_a_voter() {
    let temp = tempfile::tempdir().unwrap();
    let write = |name: &str, lines: &str| {
        let text = format!("{NAMES}=CONTROLLER\n{lines}");
        fs::write(temp.path().join(format!("{name}.properties")), text).unwrap();
    };
    let severities = |controller_port: u16, broker_port: u16| {
        let controller =
            "node.id=1\nprocess.roles=controller\nlisteners=CONTROLLER://localhost:19093";
        write("controller", &format!("{controller}\n{BOOTSTRAP}=localhost:{controller_port}"));
        let broker = "node.id=2\nprocess.roles=broker\nlisteners=PLAINTEXT://localhost:9092";
        write("broker", &format!("{broker}\n{BOOTSTRAP}=localhost:{broker_port}"));

        let answer = run_json(&["audit", arg(temp.path())]);
        let problems = items(&answer["configFiles"]["problems"]);
        Value::from_iter(problems.iter().map(|it| json!([it["severity"], it["code"]])))
    };
    assert_eq!(severities(19093, 19093), json!([]));
    assert_eq!(severities(19095, 19093), json!([["warning", "server-properties"]]));
    assert_eq!(severities(19093, 19095), json!([["error", "server-properties"]]));

    // Kafka's example is not compared with the other file of node 1, whichever is read first.
    let example = "node.id=1\nprocess.roles=broker,controller\n\
                   listeners=PLAINTEXT://:9092,CONTROLLER://:9093";
    for name in ["server", "a"] {
        write(name, &format!("{example}\n{VOTERS}=1@localhost:9093"));
        assert_eq!(severities(19093, 19093), json!([["warning", "config-mismatch"]]));
    }
}
