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
fn a_start_in_the_files_may_be_from_before_the_clock_went_back() {
    let story = Story::circumstance("killed-with-elr");
    let fatal = "ERROR [BrokerServer id=1] Encountered fatal fault: Stale file handle";
    for launch in ["", "2020-01-01T00:00:00Z INFO Registered signal handlers for TERM\n"] {
        let failed = |before: &str| {
            let line = format!("{before}T00:00:00Z INFO [Partition a-0 broker=1] Log loaded");
            let log = format!("{line}\n{launch}2020-01-01T00:00:01Z {fatal}\n");
            story.audit_text("cluster", &log)["failed"].take()
        };
        assert_eq!([failed("2040-01-01"), failed("2020-01-01")], [true, false], "{launch}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_sequence_is_out_of_order_because_of_an_election_only_after_it() {
    let story = Story::circumstance("unclean-election");
    let error = "ERROR Out of order sequence number for producer 7 in partition orders-0";
    let answer = |time: &str| story.audit_text("cluster", &format!("{time} {error}"));
    let after = answer("2027-01-08T21:50:07Z");
    assert!(headline(&after).starts_with("Partition orders-0 had an unclean election"), "{after}");
    assert_eq!(answer("2027-01-08T21:50:00Z")["answers"][1], "not-found");
    assert_eq!(answer("")["needs"][1], "the true time of the error");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_settings_and_the_roles_of_a_node_are_looked_up() {
    let story = Story::circumstance("refused-commands");
    let timestamp = "ERROR [ReplicaManager broker=2] INVALID_TIMESTAMP on partition orders-0";
    let tiered = "ERROR [RemoteLogManager id=2] Timed out to initialize the resources within 1 ms";
    let vote = "ERROR [RaftManager id=1] Epoch 4 with a voted candidate but without a local id";
    let answer = |text: &str| story.audit_text("cluster", text);

    assert_eq!(answer(timestamp)["answers"][1], "not-found");
    assert!(headline(&answer(tiered)).starts_with("The cluster has only 1 broker for 3 replicas."));
    assert!(headline(&answer(vote)).starts_with("Node 1 has been a controller."));
    assert_eq!(answer(&vote.replace("id=1", "id=2"))["explained"], false);

    let file = "cluster/node-2/server.properties";
    let settings = "log.message.timestamp.before.max.ms=1000\n\
        rlmm.config.remote.log.metadata.topic.replication.factor=1\n";
    std::fs::write(story.dir.join(file), format!("{}\n{settings}", story.read(file))).unwrap();
    assert!(headline(&answer(timestamp)).contains("has message.timestamp.before.max.ms=1000."));
    assert_eq!(answer(tiered)["answers"][0], "not-found");
}

#[test]
fn the_page_of_a_controller_has_the_dynamic_configs_that_reach_it() {
    let story = Story::circumstance("refused-commands");
    let page = kraftlens(["cat", arg(&story.dir.join("cluster")), "controller:1"]).out;
    assert!(page.contains("min.insync.replicas") && page.contains("cluster default"), "{page}");
}
