//! A trail may take each copy from another controller.

use super::{ask, run, text};
use crate::cli::{arg, codes, problems};
use crate::support::builder::{LogBuilder, feature};
use crate::support::large::nights::time;
use kraftlens::internal::base::ids::{Epoch, Timestamp};
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::record::{fields, record};
use std::fs;
use std::path::Path;

const HOUR: u32 = 60;
const DAY: u32 = 24 * HOUR;

/// The log of a static quorum, of which any voter can be copied.
struct Quorum {
    log: LogBuilder,
    leader: i32,
}

impl Quorum {
    fn new() -> Self {
        let mut quorum = Self { log: LogBuilder::default(), leader: 1 };
        quorum.elect(1, time(1, 0));
        quorum.log.append(time(1, 0), &[feature("metadata.version", 14)]);
        quorum
    }

    fn elect(&mut self, leader: i32, time: Timestamp) {
        let voters = [1, 2, 3].map(|id| fields().set("VoterId", id));
        let election = record("LeaderChangeMessage", 0).set("LeaderId", leader);
        let election = election.set("Voters", voters.clone()).set("GrantingVoters", voters);
        self.log.epoch = Epoch(self.log.epoch.0 + 1);
        self.log.append(time, &[election]);
        self.leader = leader;
    }

    fn copy(&mut self, node: i32, time: Timestamp, dir: &Path) {
        self.log.append(time, &[record("NoOpRecord", 0)]);
        let metadata = dir.join("__cluster_metadata-0");
        self.log.write(&metadata);

        let identity = format!("version=1\ncluster.id=bmlnaHRseS1jb3BpZXMtMQ\nnode.id={node}\n");
        fs::write(dir.join("meta.properties"), identity).unwrap();
        let state = serde_json::json!({
            "clusterId": "",
            "leaderId": self.leader,
            "leaderEpoch": self.log.epoch.0,
            "votedId": -1,
            "appliedOffset": 0,
            "currentVoters": [{"voterId": 1}, {"voterId": 2}, {"voterId": 3}],
            "data_version": 0
        });
        fs::write(metadata.join("quorum-state"), state.to_string()).unwrap();
    }
}

/// The nodes that are reported as too old. All times are in minutes.
fn old_nodes(copies: &[(i32, u32)], max_age: u32, now: u32) -> Vec<i32> {
    let temp = tempfile::tempdir().unwrap();
    let mut quorum = Quorum::new();
    for (number, (node, minute)) in copies.iter().enumerate() {
        quorum.copy(*node, time(1, *minute), &temp.path().join(number.to_string()));
    }

    let question = format!("audit --max-age {max_age}m --now {}", Rfc3339(time(1, now)));
    let answer = ask(temp.path(), &question);
    let mut old = problems(&answer["clusters"][0]);
    old.retain(|problem| problem["code"] == "old-last-record");
    let is_named =
        |id: &i32| old.iter().any(|it| it.to_string().contains(&format!("of node {id}")));
    (1..=3).filter(is_named).collect()
}

#[test]
fn one_job_may_copy_any_controller() {
    for nodes in [[1, 2, 3, 1, 2], [1, 2, 1, 2, 1], [1, 1, 2, 2, 2], [3, 1, 1, 3, 2]] {
        for (period, max_age) in [(DAY, 26 * HOUR), (20, 25)] {
            let copies = Vec::from_iter(nodes.into_iter().zip((1..).map(|it| it * period)));
            assert_eq!(old_nodes(&copies, max_age, 6 * period), [0; 0], "{nodes:?}");
            assert_eq!(old_nodes(&copies, max_age, 7 * period), [nodes[4]], "{nodes:?}");
        }
    }
}

#[test]
fn job_of_one_node_must_not_stop_beside_that_of_another() {
    for delay in [1, 5 * HOUR] {
        let mut copies = Vec::new();
        for day in [DAY, 2 * DAY, 3 * DAY] {
            copies.extend([(1, day), (2, day + delay)]);
        }
        assert_eq!(old_nodes(&copies, 26 * HOUR, 4 * DAY), [0; 0]);

        copies.push((1, 4 * DAY));
        assert_eq!(old_nodes(&copies, 26 * HOUR, 4 * DAY + 8 * HOUR), [2], "{delay}");
    }
}

#[test]
fn old_backup_does_not_excuse_a_dead_node() {
    let copies = [(1, HOUR), (2, DAY - 3 * HOUR), (1, DAY)];
    assert_eq!(old_nodes(&copies, 2, DAY + 1), [2]);
}

/// Bundles the copies in `dir` in this order, and returns the codes of their problems.
fn audit_bundles(dir: &Path, names: &[&str]) -> Vec<String> {
    let trail = tempfile::tempdir().unwrap();
    for name in names {
        text(&dir.join(name), &format!("bundle --out {}/{name}.tar.gz", arg(trail.path())));
    }
    let answer = ask(trail.path(), "audit");
    codes(&answer["clusters"][0]).into_iter().map(str::to_owned).collect()
}

#[test]
fn bundle_from_before_an_election_has_not_forgotten_it() {
    // Without an earlier copy, only the clock shows that the election came after the bundle.
    let future = time(20_000, 0);
    for (names, election, is_forgotten) in [
        (&["a", "b", "c"][..], time(1, 30), false),
        (&["b", "c"], future, false),
        (&["b", "c"], time(1, 30), true),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let mut quorum = Quorum::new();
        quorum.copy(3, time(1, 10), &temp.path().join("a"));
        quorum.copy(2, time(1, 20), &temp.path().join("b"));
        quorum.elect(2, election);
        quorum.copy(3, election, &temp.path().join("c"));

        let codes = audit_bundles(temp.path(), names);
        assert_eq!(codes.iter().any(|it| it == "forgotten-election"), is_forgotten, "{codes:?}");
    }
}

#[test]
fn lost_quorum_state_counts_in_a_trail_too() {
    let temp = tempfile::tempdir().unwrap();
    let mut quorum = Quorum::new();
    quorum.copy(3, time(1, 10), &temp.path().join("a"));
    quorum.elect(2, time(1, 15));
    quorum.copy(2, time(1, 20), &temp.path().join("b"));
    quorum.copy(3, time(1, 30), &temp.path().join("c"));

    let state = "__cluster_metadata-0/quorum-state";
    fs::copy(temp.path().join("a").join(state), temp.path().join("b").join(state)).unwrap();
    let codes = audit_bundles(temp.path(), &["a", "b", "c"]);
    assert!(codes.iter().any(|it| it == "forgotten-election"), "{codes:?}");
}

#[test]
fn access_asks_for_the_controllers_whether_or_not_it_knows_them() {
    let nights = super::Nights::new(5, 4);
    let file = nights.temp.path().join("broker.properties");
    let settings = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let keys = "super.users=\nallow.everyone.if.no.acl.found=false";
    fs::write(&file, format!("node.id=1\nprocess.roles=broker\n{settings}\n{keys}\n")).unwrap();

    let question = format!("access User:service-1 --server-properties {}", arg(&file));
    for (path, nodes) in [
        (nights.dir.clone(), "are unknown for nodes 3001, 3002 and 3003"),
        (nights.dir.join("day-005"), "are unknown for the controllers"),
    ] {
        let output = run(&path, &question);
        assert!(output.status == 1 && output.out.contains(nodes), "{}", output.out);
        assert_eq!(run(&path, &format!("{question} topic:topic-5 --operation write")).status, 1);
    }
}
