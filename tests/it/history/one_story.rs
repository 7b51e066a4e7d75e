//! History, pages, diffs and the audit judge each thing in the same way. See `tests/data/operations`.

use super::coverage::DEMO;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::{project, samples, subdirs, unpack};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// A directory from an archive, for as long as this value lives.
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

    fn story(name: &str) -> Self {
        Self::new("stories.tar.zst", name)
    }

    pub(super) fn path(&self, name: &str) -> String {
        arg(&self.dir.join(name)).to_owned()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in:\n{text}");
}

/// The codes of the warnings and errors.
fn alarms(path: &str) -> Vec<String> {
    let cluster = only_cluster(&["audit", path]);
    codes(&cluster).into_iter().map(str::to_owned).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_return_of_a_crashed_leader_is_no_unclean_election() {
    let crash = Unpacked::story("crash");
    for (cluster, partition) in [("single", "quickstart-0"), ("three", "scratch-0")] {
        let before = crash.path(&format!("{cluster}-before"));
        let after = crash.path(&format!("{cluster}-after"));
        let recovering = "leaderRecoveryState = RECOVERING";
        let marked = run_json(&["list", &after, "partitions", "--where", recovering]);
        assert!(!items(&marked["rows"]).is_empty());

        let diff = run_json(&["diff", &before, &after]);
        assert!(items(&diff["risks"]).iter().all(|it| it["code"] != "unclean-election"), "{diff}");
        let history = run_json(&["history", &after]);
        assert!(items(&history["events"]).iter().all(|it| it["unclean"] == 0), "{history}");
        assert!(!kraftlens(["cat", &after, partition]).out.contains("unclean"));
        assert!(alarms(&after).iter().all(|code| code == "flapping-node"));
    }
}

#[test]
fn history_says_what_changed() {
    let changes = Unpacked::story("changes");
    let history = run_json(&["history", arg(&changes.dir)]);
    let summaries_at = |time: &str| {
        let events = items(&history["events"]).iter();
        let at_time = events.filter(|event| text(&event["time"]).contains(time));
        at_time.map(|event| text(&event["summary"])).collect::<Vec<_>>().join("\n")
    };

    let second_disk = "log directory vk5O6iE-tiqR11V0jdDZPw";
    assert_has(&summaries_at("T07:08:14"), &format!("{second_disk} added"));
    assert_has(&summaries_at("T07:15:30"), &format!("{second_disk} removed"));
    assert_has(&summaries_at("T07:09:30"), "certificates");
    assert_has(&summaries_at("T07:09:33"), "replication factor 3 -> 2");
    assert_has(&summaries_at("T07:09:39"), "replicas reordered");
    assert_has(&summaries_at("T07:12:14"), "rack");
    assert_has(&summaries_at("T07:16:12"), "canceled");

    let mut intervals = items(&history["intervals"]).iter();
    let reassignment = intervals.find(|it| it["interval"] == "reassignment").unwrap();
    assert_has(text(&reassignment["summary"]), "canceled");
}

#[test]
fn history_names_the_broker_that_left_an_isr() {
    let lagging = Unpacked::story("lagging");
    let history = kraftlens(["history", &lagging.path("one-follower")]).out;
    assert_has(&history, "broker 22 left the ISR of 6 partitions for ");
    assert!(!history.contains("refuse"), "{history}");

    let history = kraftlens(["history", &lagging.path("one-leader")]).out;
    assert_has(&history, "refuse writes with acks=all");
}

#[test]
fn a_period_opens_with_what_was_already_wrong() {
    let during = kraftlens(["history", DEMO, "--from", "-30m"]);
    assert_has(&during.out, "broker 2 down");
    assert_has(&during.out, "audit-0 offline");
    assert!(!during.err.contains("no events"), "{}", during.err);

    let of_topic = kraftlens(["history", DEMO, "topic:audit", "--from", "-30m"]).out;
    assert_has(&of_topic, "audit-0 offline");

    let before = kraftlens(["history", DEMO, "--from", "15:00", "--to", "16:00"]).out;
    assert!(!before.contains("broker 2") && !before.contains("Problems"), "{before}");
}

#[test]
fn the_page_of_a_partition_has_the_cause_of_its_warning() {
    let page = kraftlens(["cat", DEMO, "partition:orders-0"]).out;
    let (_, history) = page.split_once("History").unwrap();
    assert_has(history, "16:57:02 UTC  broker 2 down");
}

#[test]
fn the_page_of_a_topic_blames_all_brokers_that_restarted_together() {
    let sample = samples().join("kafka-3.9.2-static");
    assert_has(&kraftlens(["cat", arg(&sample), "topic:orders"]).out, "restart of brokers 1 and 2");
    let history = kraftlens(["history", arg(&sample), "topic:orders"]).out;
    assert_has(&history, "restart of brokers 1 and 2 in 12s: 6 partitions of orders were offline");
}

#[test]
fn counts_from_before_a_shutdown_are_in_the_past_tense() {
    let info = kraftlens(["info", arg(&samples().join("kafka-4.3.1-dynamic"))]).out;
    assert_has(&info, "1 partition was offline");
    assert_has(&kraftlens(["info", DEMO]).out, "1 partition is offline");
}

#[test]
fn a_reassignment_can_wait_for_a_replica_that_stays() {
    let moves = Unpacked::story("waiting-move");
    let stays = moves.path("one-that-stays-is-down");
    let cluster = only_cluster(&["audit", &stays]);
    let mut operations = items(&cluster["operations"]).iter();
    assert_eq!(operations.find(|it| it["operation"] == "reassignment").unwrap()["stuck"], true);
    let page = kraftlens(["cat", &stays, "orders-0"]).out;
    assert_has(&page, "waiting for broker 4");
    assert_has(&page, "UTC  broker 4 shut down");
    let topics = run_json(&["list", &stays, "topics", "--where", "name = orders"]);
    assert_eq!(topics["rows"][0]["replicationFactor"], 3);

    let leaves = only_cluster(&["audit", &moves.path("the-one-that-leaves-is-down")]);
    assert!(items(&leaves["operations"]).iter().all(|it| it["operation"] != "reassignment"));
}

#[test]
fn the_broker_that_all_troubled_partitions_share_is_named() {
    let lagging = Unpacked::story("lagging");
    for (case, broker) in [("one-leader", "broker 24"), ("one-follower", "broker 22")] {
        let cluster = only_cluster(&["audit", &lagging.path(case)]);
        assert_has(text(&cluster["headline"]), broker);
        assert_has(text(&problems(&cluster)[0]["fixes"][0]["summary"]), broker);
    }

    // The server log is about broker 24, so only one of the two explains it.
    let log = lagging.path("server.log");
    let cause = |case| {
        let answer = run_json(&["audit", &lagging.path(case), "--server-log", &log]);
        answer["serverLog"]["cause"]["code"].clone()
    };
    assert_eq!(cause("one-leader"), "under-min-isr");
    assert_eq!(cause("one-follower"), Value::Null);
    assert!(!kraftlens(["explain", &log]).out.contains("Likely"));
}

#[test]
fn an_election_for_one_of_several_partitions_says_so() {
    let gone = Unpacked::story("gone-broker");
    let cluster = only_cluster(&["audit", &gone.path("offline")]);
    let mut fixes = items(&problems(&cluster)[0]["fixes"]).iter();
    let election = fixes.find(|fix| fix["command"].is_object()).unwrap();
    assert_has(text(&election["summary"]), "one of the 3 partitions");
}

#[test]
fn a_new_topic_has_not_lost_messages() {
    let topics = Unpacked::story("new-topics");
    let path = topics.path("just-created");
    assert_eq!(alarms(&path), [""; 0]);

    // Once another replica has messages, a directory without its topic ID matters.
    let segment = "00000000000000000000.log";
    let with_messages = topics.dir.join("just-created/node-2/data/ci-4-0");
    fs::create_dir_all(&with_messages).unwrap();
    let batches = topics.dir.join("just-created/node-2/data/__cluster_metadata-0").join(segment);
    fs::copy(batches, with_messages.join(segment)).unwrap();
    assert!(alarms(&path).contains(&"no-topic-id".to_owned()));
    fs::remove_dir_all(with_messages).unwrap();

    for node in 1..=3 {
        fs::remove_dir_all(format!("{path}/node-{node}/data/orders-0")).unwrap();
    }
    assert_eq!(alarms(&path), ["missing-replica"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn planned_disk_changes_are_only_notes() {
    let disks = Unpacked::story("disks");
    for (moment, code) in [("formatted", "unregistered-directory"), ("removed", "absent-directory")]
    {
        let cluster = only_cluster(&["audit", "-v", &disks.path(moment)]);
        let found = items(&cluster["problems"]).iter().find(|it| it["code"] == code).unwrap();
        assert_eq!(found["severity"], "info");
        assert_eq!(alarms(&disks.path(moment)), [""; 0]);
    }
}

#[test]
fn down_matches_every_fenced_broker() {
    // Broker 1 is starting at this offset.
    let brokers = |filter: &str| {
        let list = run_json(&["list", DEMO, "brokers", "--at", "482739", "--where", filter]);
        items(&list["rows"]).iter().map(|row| json!([row["id"], row["state"]])).collect::<Vec<_>>()
    };
    for filter in ["state = down", "state = fenced", "state in (down)", "state = starting"] {
        assert_eq!(brokers(filter), [json!([1, "starting"])], "{filter}");
    }
    assert_eq!(brokers("state != down"), [json!([2, "up"]), json!([3, "up"])]);
}

const SEEDS: [&str; 5] = ["seed-6", "seed-8", "seed-9", "seed-11", "seed-13"];

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn history_names_every_setting_that_differs() {
    const WINDOW: usize = 150;
    let mut checked_count = 0;
    for seed in SEEDS {
        let run = Unpacked::new("moments.tar.zst", seed);
        let last_moment = subdirs(&run.dir).into_iter().max().unwrap();
        let path = arg(&last_moment);
        let end = only_cluster(&["info", path])["last"]["offset"].as_u64().unwrap();

        for from in (20..end).step_by(WINDOW) {
            let to = end.min(from + WINDOW as u64).to_string();
            let from = from.to_string();
            let diff =
                run_json(&["diff", path, "--from", &from, "--to", &to, "--only", "settings"]);

            // From inside a batch, diff goes back to the start of that batch.
            let first = diff["before"]["offset"].as_i64().unwrap() + 1;
            let named = objects_in_history(path, &first.to_string(), &to);
            for change in items(&diff["changes"]) {
                // New partitions are named by their topic.
                let is_new_partition = change["kind"] == "partition" && change["action"] == "added";
                let object = match change["topic"].as_str() {
                    Some(topic) if is_new_partition => format!("topic:{topic}"),
                    _ => text(&change["object"]).to_owned(),
                };
                assert!(named.contains(&object), "{seed}, {from} to {to}: {change}");
                checked_count += 1;
            }
        }
    }
    assert!(checked_count > 0);
}

fn objects_in_history(path: &str, from: &str, to: &str) -> BTreeSet<String> {
    let mut objects = BTreeSet::new();
    for event in items(&run_json(&["history", path, "--from", from, "--to", to])["events"]) {
        objects.extend(event["object"].as_str().map(str::to_owned));
        for name in items(&event["partitionNames"]) {
            objects.insert(format!("partition:{}", text(name)));
        }
    }
    objects
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn info_list_and_cat_agree_on_each_broker() {
    let mut states = BTreeSet::new();
    for seed in SEEDS {
        let run = Unpacked::new("moments.tar.zst", seed);
        for moment in subdirs(&run.dir) {
            states.extend(check_broker_states(&moment));
        }
    }
    for state in ["up", "starting", "shut down", "down"] {
        assert!(states.contains(state), "{states:?}");
    }
}

/// Returns the states that were compared.
fn check_broker_states(moment: &Path) -> Vec<String> {
    let path = arg(moment);
    let list = run_json(&["list", path, "brokers", "--columns", "id,state,since"]);
    let brokers = items(&list["rows"]);
    let info = only_cluster(&["info", path]);
    let summary = kraftlens(["info", path, "-v"]).out;

    let mut states = Vec::new();
    for broker in brokers {
        let state = text(&broker["state"]);
        // One broker that is up is enough, since each page takes a replay.
        if state == "up" && states.iter().any(|it| it == "up") {
            continue;
        }
        states.push(state.to_owned());

        let since = text(&broker["since"]);
        let sentence = format!("{state} since {} {} utc.", &since[..10], &since[11..19]);
        let page = kraftlens(["cat", path, &format!("broker:{}", broker["id"])]).out;
        // If the broker is a problem, only that problem's sentence says since when.
        let page = page.replace("down (fenced)", "down");
        assert_has(&page.to_lowercase(), &format!(" {sentence}"));

        // After a shutdown of the cluster, `info` describes the state before it.
        if info["situation"] == "running" {
            let count = brokers.iter().filter(|it| it["state"] == state).count();
            assert_has(&summary, &format!(" {count} {state}"));
        }
        for operation in items(&info["operations"]) {
            let is_about_state = text(&operation["operation"]).starts_with("broker-");
            if is_about_state && operation["nodes"] == json!([broker["id"]]) {
                assert_eq!(operation["start"]["time"], since, "{path}");
            }
        }
    }
    states
}

/// The kind, the offset and the duration of each restart and rolling restart.
fn restarts(options: &[&str]) -> BTreeSet<String> {
    let demo = samples().join("demo/controller-3001");
    let history = run_json(&[&["history", arg(&demo)], options].concat());
    let events = items(&history["events"]).iter();
    let restarts = events.filter(|event| text(&event["event"]).ends_with("restart"));
    restarts.map(|it| format!("{} {} {}", it["event"], it["offset"], it["durationMs"])).collect()
}

#[test]
fn filter_forms_no_restart_that_did_not_happen() {
    let all = restarts(&[]);
    assert_eq!(restarts(&["--only", "brokers"]), all);
    for options in [["--only", "broker:1,broker:3"], ["--from", "12:40"]] {
        let selected = restarts(&options);
        assert_eq!(selected.len(), 2, "{selected:?}");
        assert!(selected.is_subset(&all), "{selected:?}");
    }
}

#[test]
fn history_of_an_object_is_its_state_and_then_its_events() {
    let demo = samples().join("demo/controller-3001");
    let of_object = kraftlens(["history", arg(&demo), "orders"]).out;
    let filtered = kraftlens(["history", arg(&demo), "--only", "topic:orders"]).out;

    let (_, events) = filtered.split_once("\n\n").unwrap();
    let (before, _) = of_object.split_once(events).unwrap();
    assert_has(before, "topic orders: 12 partitions");
    assert_has(before, "User:billing is allowed READ on topic orders");
    assert!(!before.contains("User:returns"), "{before}");

    // That ACL was added at 09:16.
    let later = kraftlens(["history", arg(&demo), "orders", "--from", "10:00"]).out;
    assert_has(&later, "- User:returns is allowed READ on topic orders");
}
