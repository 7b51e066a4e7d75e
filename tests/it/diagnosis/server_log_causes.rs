//! The possible causes of a message are looked up, on real clusters.
//! tests/data/messages/README.md says what was done to each.

use super::whole_logs::{Story, lead};
use crate::cli::{arg, items, kraftlens};
use serde_json::{Value, json};

fn headline(answer: &Value) -> &str {
    answer["headline"].as_str().unwrap()
}

fn endings(answer: &Value) -> Value {
    items(&answer["runs"]).iter().map(|run| run["ending"].clone()).collect()
}

/// The causes that the answer offers.
fn open_causes(answer: &Value) -> Vec<&str> {
    let causes = items(&answer["failures"][0]["known"]["causes"]).iter();
    let open = causes.zip(items(&answer["answers"])).filter(|(_, answer)| *answer != "not-found");
    open.map(|(cause, _)| cause["summary"].as_str().unwrap()).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_refused_command_gets_the_cause_that_the_files_show() {
    let story = Story::circumstance("refused-commands");
    for (name, expected) in [
        ("topic-exists", "Topic orders was created at"),
        ("too-few-brokers", "The cluster has only 1 broker for 2 replicas."),
        ("assigned-to-controller", "Node 1 is a controller"),
        ("assigned-to-retired", "Node 3 was unregistered at"),
        ("assigned-to-nobody", "no broker or controller with the ID 7"),
        ("no-authorizer", "lacks authorizer.class.name"),
    ] {
        let answer = story.audit("cluster", &format!("{name}.txt"));
        assert!(headline(&answer).contains(expected), "{answer}");
        assert_eq!(items(&answer["answers"]).iter().filter(|it| *it == "confirmed").count(), 1);
    }
}

#[test]
fn a_cause_is_judged_at_the_time_of_its_message() {
    let story = Story::circumstance("refused-commands");
    let log = story.read("node-3.log");
    let started = log.lines().find(|line| line.contains("Kafka Server started")).unwrap();
    let (time, _) = started.split_once(']').unwrap();

    // Broker 3 was still registered then.
    let refusal = format!("{time}Z] ERROR {}", story.read("too-few-brokers.txt"));
    let answer = story.audit_text("cluster", &refusal);
    assert!(open_causes(&answer).iter().all(|it| !it.contains("too small")), "{answer}");
}

#[test]
fn a_cause_that_was_not_checked_says_what_it_needs() {
    let story = Story::circumstance("refused-commands");
    let answer = story.audit("cluster/node-1", "no-authorizer.txt");
    assert_eq!(answer["needs"][0], "the server.properties of node 2");
    assert_eq!(answer["explained"], false);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn two_processes_are_found_whichever_dies() {
    for (name, log) in [("first-process-dies", "node-2.log"), ("started-together", "node-1.log")] {
        let answer = Story::circumstance(name).audit("cluster", log);
        assert_eq!(lead(&answer)[0], "outlived-fatal-error", "{name}");
        assert_eq!(endings(&answer), json!(["fatal", "up"]), "{name}");
        assert_eq!(answer["failed"], true, "{name}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn an_election_is_a_moment() {
    let unclean = Story::circumstance("unclean-election").audit("cluster", "node-1.log");
    assert!(headline(&unclean).ends_with("This explains the error."), "{unclean}");
    assert_eq!(unclean["failed"], true);

    let killed = Story::circumstance("killed-with-elr").audit("cluster", "node-1.log");
    assert!(headline(&killed).ends_with("It is over."), "{killed}");
    assert_eq!(killed["failed"], false);
}

#[test]
fn a_resignation_ends_with_the_next_leader() {
    let story = Story::recorded("first-start");
    let log = "[2026-01-01 12:00:00,000] INFO [RaftManager id=1] Did not receive fetch request \
         from the majority of the voters within 3000ms.\n";
    let next = "[2026-01-01 12:00:01,000] INFO [QuorumController id=1] In the new epoch 7, the \
         leader is";
    assert_eq!(story.audit_text("cluster", &format!("{log}{next} 2."))["failed"], false);
    assert_eq!(story.audit_text("cluster", &format!("{log}{next} (none)."))["failed"], true);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn errors_that_begin_where_every_copy_ends_show_a_quorum_without_a_leader() {
    let story = Story::circumstance("cut-off-voters");
    for node in 1..=3 {
        let log = format!("node-{node}.log");
        let answer = story.audit("cluster", &log);
        assert!(headline(&answer).contains("leader"), "{}", headline(&answer));
        assert_eq!(answer["explained"], true);
    }

    // The other voters may have gone on without it.
    let alone = story.audit("cluster/node-1", "node-1.log");
    assert!(!headline(&alone).contains("every voter"), "{}", headline(&alone));
}

#[test]
fn a_copy_from_just_before_another_failure_shows_no_stopped_quorum() {
    let story = Story::recorded("first-start");
    let retry = "WARN [ReplicaFetcher replicaId=1] Connection to node 7 could not be established";
    let slow = "ERROR [QuorumController id=1] Exceptionally slow controller event x took 3000 ms.";
    let covered = story.audit_text("cluster", retry)["covered"][0]["to"].take();
    let end: jiff::Timestamp = covered.as_str().unwrap().parse().unwrap();

    for text in [retry, slow] {
        let times = [3, 9, 20].map(|seconds| end + jiff::SignedDuration::from_secs(seconds));
        let log = times.map(|time| format!("{time} {text}\n")).concat();
        let answer = story.audit_text("cluster", &log);
        assert!(answer["failed"] == true && answer["explained"] == false, "{}", headline(&answer));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_node_without_records_is_judged_with_the_leader_that_the_others_show() {
    let story = Story::circumstance("unreached-leader");
    for files in ["cluster", "cluster/node-1"] {
        let answer = story.audit(files, "node-2.log");
        assert!(headline(&answer).starts_with("Controller 1 was leading the quorum"), "{answer}");
        assert!(open_causes(&answer).iter().all(|it| !it.contains("majority")), "{answer}");
    }
    let alone = story.audit("cluster/node-2", "node-2.log");
    assert!(open_causes(&alone).iter().any(|it| it.contains("majority")), "{alone}");
}

#[test]
fn a_node_that_never_registers_gets_its_own_problem() {
    let answer = Story::circumstance("never-registered").audit("cluster", "node-3.log");
    assert_eq!(lead(&answer), json!(["invalid-registration", "foreign-log-directory"]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn epochs_order_the_runs_when_the_clock_goes_back() {
    let answer = Story::circumstance("clock-set-back").audit("cluster", "node-1.log");
    assert_eq!(endings(&answer), json!(["shut-down", "fatal", "up"]));
    assert_eq!(answer["failed"], false, "{answer}");

    let running = Story::circumstance("clock-goes-back");
    assert_eq!(endings(&running.audit("cluster", "node-2.log")), json!(["up"]));
    let page = running.page("cluster", "node-2.log", &[]);
    assert!(page.contains("Check the clock") && !page.contains("Add a copy"), "{page}");
}

#[test]
fn the_page_of_a_controller_has_the_dynamic_configs_that_reach_it() {
    let story = Story::circumstance("refused-commands");
    let page = kraftlens(["cat", arg(&story.dir.join("cluster")), "controller:1"]).out;
    assert!(page.contains("min.insync.replicas") && page.contains("cluster default"), "{page}");
}
