//! `whatif` and `preflight` on copies of real clusters, against what Kafka then did. See
//! tests/data/answers/README.md.

use crate::cli::{arg, items, kraftlens};
use crate::support::{project, unpack};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

struct Saved {
    path: PathBuf,
    _temp: TempDir,
}

impl Saved {
    fn new(archive: &str, name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let archive = project().join(format!("tests/data/answers/{archive}.tar.zst"));
        Self { path: unpack(&archive, name, temp.path()), _temp: temp }
    }

    /// The exit status and the JSON of a command on a directory below this one.
    fn ask(&self, command: &str, directory: &str, question: &str) -> (i32, Value) {
        let path = self.path.join(directory);
        let mut args = vec![command, arg(&path), "-o", "json"];
        args.extend(question.split_whitespace());
        let ran = kraftlens(args);
        (ran.status, serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err)))
    }

    fn facts(&self) -> Value {
        serde_json::from_slice(&fs::read(self.path.join("kafka.json")).unwrap()).unwrap()
    }

    /// Asks about the part that was then taken away.
    fn whatif(&self, directory: &str) -> (i32, Value) {
        self.ask("whatif", directory, self.facts()["part"].as_str().unwrap())
    }
}

/// Compares who leads after a real outage in which the quorum survived. Returns the document.
fn check_leaders(seed: &Saved, directory: &str) -> Value {
    let facts = seed.facts();
    let mut offline = BTreeSet::new();
    let mut new_leaders = BTreeMap::<String, u64>::new();
    for (name, before) in facts["before"].as_object().unwrap() {
        let leader = &facts["after"][name]["leader"];
        if before["leader"] == -1 || before["leader"] == *leader {
            continue;
        }
        if *leader == -1 {
            offline.insert(format!("partition:{name}"));
        } else {
            *new_leaders.entry(leader.to_string()).or_default() += 1;
        }
    }

    let (_, document) = seed.whatif(directory);
    let answer = &document["answers"][0];
    let rows = items(&answer["partitions"]).iter().filter(|row| row["impact"] == "no-leader");
    let predicted: BTreeSet<String> =
        rows.map(|row| row["object"].as_str().unwrap().into()).collect();
    assert_eq!(predicted, offline);
    assert_eq!(answer["newLeadersByBroker"], json!(new_leaders));
    assert_eq!(answer["voters"]["hasMajority"], facts["hasQuorum"]);
    document
}

#[test]
fn eligible_replica_on_a_failed_disk_does_not_lead() {
    check_leaders(&Saved::new("outages", "seed-74"), "copy/node-1");
}

#[test]
fn copies_with_lagging_replicas_get_an_answer() {
    let document = check_leaders(&Saved::new("outages", "seed-2"), "copy");
    assert_eq!(document["unsafeBecause"], Value::Null);
    assert!(document["laggingReplicas"].as_u64() > Some(0));
}

#[test]
fn disk_may_hold_the_metadata_log_unless_its_broker_is_seen() {
    let seed = Saved::new("outages", "seed-76");
    let seen = check_leaders(&seed, "copy/node-5");
    assert_eq!(seen["answers"][0]["assumes"]["metadataElsewhere"], json!([]));

    let (_, unseen) = seed.whatif("copy/node-1");
    assert_eq!(unseen["answers"][0]["assumes"]["metadataElsewhere"], json!([5]));
}

#[test]
fn voter_whose_copy_ends_early_is_a_condition() {
    let seed = Saved::new("outages", "seed-78");
    assert_eq!(seed.facts()["down"], json!([3]));
    let (_, document) = seed.whatif("copy");
    assert!(items(&document["answers"][0]["assumes"]["healthyVoters"]).contains(&json!(3)));

    // A broker takes no vote with it.
    let (_, document) = seed.ask("whatif", "copy", "4");
    assert_eq!(document["answers"][0]["assumes"]["healthyVoters"], json!([]));
}

#[test]
fn broker_of_a_combined_node_takes_its_vote_along() {
    let seed = Saved::new("outages", "seed-35");
    assert_eq!(
        json!([seed.facts()["part"], seed.facts()["hasQuorum"]]),
        json!(["broker:3", false])
    );

    let (status, document) = seed.whatif("copy");
    let answer = &document["answers"][0];
    assert_eq!((status, &answer["voters"]["hasMajority"]), (1, &json!(false)));
    assert_eq!(answer["newLeadersByBroker"], json!({}));
}

/// For each step, the verb of its command, `wait` for a snapshot, or `other`.
fn step_kinds(answer: &Value) -> Vec<&str> {
    let mut kinds = Vec::new();
    for step in items(&answer["steps"]) {
        if let Some(verb) = step["command"]["argv"][3].as_str() {
            kinds.push(verb);
        } else if step["summary"].to_string().contains("snapshot") {
            kinds.push("wait");
        } else {
            kinds.push("other");
        }
    }
    kinds
}

/// Kafka 4.1.1 stops on `lowered`, and starts on `stopped`, which has a newer snapshot.
#[test]
fn rollback_waits_for_a_snapshot() {
    let story = Saved::new("upgrades", "rollback");
    for (moment, steps) in
        [("down", &["downgrade", "wait"][..]), ("lowered", &["wait"]), ("stopped", &[])]
    {
        let (status, answer) = story.ask("preflight", moment, "4.1 --downgrade --release 4.2");
        assert_eq!((status, step_kinds(&answer)), (0, steps.to_vec()), "{moment}");
    }
    for (moment, status) in [("lowered", 1), ("stopped", 0)] {
        let question = "--release 4.1 --only unsupported-feature";
        assert_eq!(story.ask("audit", moment, question).0, status, "{moment}");
    }
}

#[test]
fn upgrade_from_a_level_below_kafka_4_waits_for_a_snapshot() {
    let story = Saved::new("upgrades", "steps-old");
    for (moment, steps) in [
        ("before", &["upgrade", "wait", "other", "upgrade"][..]),
        ("raised", &["wait", "other", "upgrade"]),
        ("ready", &["other", "upgrade"]),
    ] {
        assert_eq!(step_kinds(&story.ask("preflight", moment, "4.4").1), steps, "{moment}");
    }
}

#[test]
fn running_brokers_can_delete_a_config_that_the_next_release_refuses() {
    let (_, answer) = Saved::new("upgrades", "steps-segment").ask("preflight", "before", "4.4");
    assert_eq!(step_kinds(&answer), ["--alter", "other", "upgrade"]);
    assert_eq!(answer["steps"][0]["command"]["argv"][1], "--bootstrap-server");
}

/// The brokers run 4.4 and the controllers 3.9, which refused the request.
#[test]
fn release_of_the_brokers_says_nothing_about_the_controllers() {
    let story = Saved::new("upgrades", "rolling");
    for (question, status, accepted) in [
        ("metadata.version=4.4", 2, Value::Null),
        ("metadata.version=4.4 --release 3.9", 1, json!(false)),
        ("metadata.version=4.4 --release 4.4", 0, json!(true)),
    ] {
        let (found, answer) = story.ask("preflight", "old-controllers/node-1", question);
        assert_eq!((found, &answer["accepted"]), (status, &accepted), "{question}");
    }
}
