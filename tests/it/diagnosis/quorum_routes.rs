//! Whether each node finds the quorum. tests/data/answers/README.md says what Kafka did.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::{project, unpack};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

const BOOTSTRAP: &str = "controller.quorum.bootstrap.servers";
const VOTERS: &str = "controller.quorum.voters";

struct Saved {
    _temp: TempDir,
    dir: PathBuf,
}

impl Saved {
    fn new(name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&project().join("tests/data/answers/quorum.tar.zst"), name, temp.path());
        Self { _temp: temp, dir }
    }

    fn path(&self) -> &str {
        arg(&self.dir)
    }

    fn file(&self, node: i32) -> PathBuf {
        self.dir.join(format!("n{node}/server.properties"))
    }

    fn set(&self, node: i32, key: &str, value: &str) {
        let text = fs::read_to_string(self.file(node)).unwrap();
        fs::write(self.file(node), format!("{text}\n{key}={value}\n")).unwrap();
    }

    fn verdict(&self) -> Value {
        only_cluster(&["verify", self.path()])["start"]["verdict"].clone()
    }

    /// The severity of the problem `server-properties`, or null.
    fn severity(&self) -> Value {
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
fn unknown_address_or_missing_file_is_only_an_assumption() {
    let cluster = Saved::new("one-address");
    cluster.set(11, BOOTSTRAP, "a1.lab:9093,balancer.lab:9093");
    assert_eq!(cluster.without("1"), json!([0, [], [11]]));
    assert_eq!(cluster.severity(), Value::Null);

    fs::remove_file(cluster.file(11)).unwrap();
    assert_eq!(cluster.without("1"), json!([0, [], [11]]));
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
