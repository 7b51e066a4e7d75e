//! Random trails with a restore, a wipe, a forgery or a wrong clock, against what really happened.

use super::{ask, run, text};
use crate::cli::{arg, codes, items, kraftlens, only_cluster, steps};
use crate::support::builder::{acl, batch_bytes, feature, remove_acl, snapshot};
use crate::support::large::nights::time;
use crate::support::random_history::random::Random;
use crate::support::{project, sweep, unpack};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::Path;

const DAYS: u32 = 8;
const HOUR_MS: i64 = 3_600_000;

fn seeds() -> Range<u64> {
    sweep::quick_or_full(0..3, 0..60)
}

/// On day N, user N may read from 11:00 on, and user 100 + N from 12:00 to 12:10.
fn visitor(day: u32) -> u32 {
    100 + day
}

fn id(user: u32) -> Uuid {
    Uuid([user.try_into().unwrap(); 16])
}

fn grant(id: Uuid, user: u32) -> RecordBuilder {
    acl(id, ("t", 3), (&format!("User:{user}"), "*"), 3, 3)
}

/// A batch of one record.
#[derive(Clone)]
struct Entry {
    day: u32,
    epoch: Epoch,
    stamp: Timestamp,
    record: RecordBuilder,
    /// Who may read after it.
    readers: BTreeSet<u32>,
}

#[derive(Default)]
struct Cluster {
    /// An index is an offset.
    log: Vec<Entry>,
    /// The kind and the principal of each change that ever took effect.
    changes: Vec<Value>,
}

impl Cluster {
    fn append(&mut self, day: u32, minute: u32, record: RecordBuilder) -> &mut Entry {
        let last = self.log.last();
        let epoch = last.map_or(Epoch(1), |it| it.epoch);
        let readers = last.map(|it| it.readers.clone()).unwrap_or_default();
        self.log.push(Entry { day, epoch, stamp: time(day, minute), record, readers });
        self.log.last_mut().unwrap()
    }

    fn live(&mut self, day: u32, random: &mut Random) {
        if self.log.is_empty() {
            self.append(day, 0, feature("metadata.version", 14));
        }
        self.append(day, 0, record("NoOpRecord", 0)).epoch.0 += 1;
        for minute in 0..random.below(4) {
            self.append(day, 1 + minute as u32, record("NoOpRecord", 0));
        }

        for (minute, user) in [(660, day), (720, visitor(day))] {
            self.append(day, minute, grant(id(user), user)).readers.insert(user);
            self.changes.push(json!(["acl-added", format!("User:{user}")]));
        }
        self.append(day, 730, remove_acl(id(visitor(day)))).readers.remove(&visitor(day));
        self.changes.push(json!(["acl-removed", format!("User:{}", visitor(day))]));
        self.append(day, 1439, record("NoOpRecord", 0));
    }

    /// Lives through all days. `each_night` gets the log, and may change it before it is copied.
    fn live_and_copy(seed: u64, dir: &Path, mut each_night: impl FnMut(u32, &mut Vec<Entry>)) {
        let mut random = Random::new(seed);
        let mut cluster = Self::default();
        for day in 1..=DAYS {
            cluster.live(day, &mut random);
            let mut log = cluster.log.clone();
            each_night(day, &mut log);
            write_copy(dir, &log);
        }
    }
}

/// Writes the records of the last two days, and the last three snapshots. Each ends a day.
fn write_copy(parent: &Path, log: &[Entry]) {
    let today = log.last().unwrap().day;
    let dir = parent.join(format!("day-{today}"));
    let metadata = dir.join("__cluster_metadata-0");
    fs::create_dir_all(&metadata).unwrap();
    let identity = "version=1\ncluster.id=YW4tYXVkaXQtdHJhaWwtMQ\nnode.id=1\n";
    fs::write(dir.join("meta.properties"), identity).unwrap();

    let first = log.iter().position(|it| it.day + 2 > today).unwrap();
    let mut segment = Vec::new();
    for (offset, entry) in (0..).zip(log).skip(first) {
        let records = std::slice::from_ref(&entry.record);
        segment.extend(batch_bytes(Offset(offset), entry.epoch, entry.stamp, records));
    }
    fs::write(metadata.join(segment_name(Offset(first as i64))), segment).unwrap();

    let ends =
        (1..=log.len()).filter(|&end| log.get(end).is_none_or(|it| it.day > log[end - 1].day));
    for end in ends.rev().take(3) {
        let Entry { epoch, stamp, readers, .. } = &log[end - 1];
        let mut records = vec![feature("metadata.version", 14)];
        records.extend(readers.iter().map(|user| grant(id(*user), *user)));
        let bytes = snapshot(*epoch, *stamp, *stamp, &records).finish();
        fs::write(metadata.join(snapshot_name(Offset(end as i64), *epoch)), bytes).unwrap();
    }
}

/// The status of the question whether a user may read, and the kinds of its contradictions.
fn may_read(dir: &Path, user: &str, when: &str) -> (i32, Vec<String>) {
    let mut line = format!("access User:{user} topic:t --operation read {when} -o json");
    // A denial is certain only with a file.
    if !dir.join("day-1/server.properties").exists() {
        line += &format!(" --server-properties {}", crate::diff::default_properties());
    }
    let output = run(dir, &line);
    let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
    let kinds =
        items(&answer["contradictions"]).iter().map(|it| it["kind"].as_str().unwrap().to_owned());
    (output.status, kinds.collect())
}

fn at(day: u32, minute: u32) -> String {
    format!("--at {}", Rfc3339(time(day, minute)))
}

fn during(day: u32) -> String {
    format!("--from {} --to {}", Rfc3339(time(day, 700)), Rfc3339(time(day, 740)))
}

/// The codes of the warnings and errors, on which `info`, `audit` and `verify` must agree.
fn problem_codes(dir: &Path) -> BTreeSet<String> {
    let [info, audit, verify] = ["info", "audit", "verify"].map(|command| {
        let answer = ask(dir, command);
        let causes = items(&answer["clusters"]).iter().flat_map(|it| items(&it["problems"]));
        let problems = causes.filter(|it| it["severity"] != "info");
        // Only `verify` is asked whether a trail is complete.
        let codes = problems.map(|it| it["code"].as_str().unwrap().to_owned());
        BTreeSet::from_iter(codes.filter(|code| code != "history-gap"))
    });
    assert_eq!(info, audit);
    assert!(verify.is_subset(&audit), "{verify:?}, {audit:?}");
    verify
}

fn set_node_id(parent: &Path, day: u32, id: u32) {
    let identity = format!("version=1\ncluster.id=YW4tYXVkaXQtdHJhaWwtMQ\nnode.id={id}\n");
    fs::write(parent.join(format!("day-{day}/meta.properties")), identity).unwrap();
}

/// The names of the events with which `history` reports resets.
fn reset_events(dir: &Path) -> Vec<String> {
    let history = ask(dir, "history --only acls");
    assert_eq!(history["contradictions"], json!([]));
    let names = items(&history["events"]).iter().map(|it| it["event"].as_str().unwrap());
    names.filter(|name| name.starts_with("log-")).map(str::to_owned).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn what_was_committed_before_a_reset_did_happen() {
    for seed in seeds() {
        let temp = tempfile::tempdir().unwrap();
        let dir = &temp.path().join("copies");
        let mut random = Random::new(seed);
        let reset_day = random.within(5, DAYS.into()) as u32;
        let last_kept_day = [reset_day - 2, reset_day - 4, 0][seed as usize % 3];

        let mut cluster = Cluster::default();
        for day in 1..=DAYS {
            if day == reset_day {
                cluster.log.retain(|entry| entry.day <= last_kept_day);
                let name = if last_kept_day == 0 { "log-started-over" } else { "log-rolled-back" };
                cluster.changes.push(json!([name, null]));
            }
            cluster.live(day, &mut random);
            write_copy(dir, &cluster.log);
        }

        let history = ask(dir, "history --only acls");
        let events =
            items(&history["events"]).iter().map(|it| json!([it["event"], it["principal"]]));
        assert_eq!(Vec::from_iter(events), cluster.changes, "seed {seed}");
        assert_eq!([&history["gaps"], &history["contradictions"]], [&json!([]); 2], "seed {seed}");

        let lost = reset_day - 1;
        for (user, when, status) in [
            (visitor(lost), at(lost, 725), 0),
            (visitor(lost), during(lost), 0),
            (visitor(lost), at(lost, 735), 1),
            (lost, at(lost, 1000), 0),
            (lost, at(reset_day, 1000), 1),
            (lost, during(reset_day), 1),
        ] {
            let answer = may_read(dir, &user.to_string(), &when);
            assert_eq!(answer, (status, vec![]), "seed {seed}: {user} {when}");
        }

        let baseline = temp.path().join("baseline.json");
        assert!(problem_codes(dir).contains("log-reset"), "seed {seed}");
        assert_eq!(run(dir, &format!("verify --write-baseline {}", arg(&baseline))).status, 1);
        assert_eq!(run(dir, &format!("verify --baseline {}", arg(&baseline))).status, 0);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_reset_between_single_copies_of_each_node_is_in_doubt() {
    // The copies of the days 4 and 5 no longer have the offsets that a new log reaches in a day.
    for (first_day, is_wiped) in [(1, true), (1, false), (4, true), (4, false)] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        let mut random = Random::new(0);
        let mut cluster = Cluster::default();
        let last_day = first_day + 2;
        for day in 1..=last_day {
            if is_wiped && day == last_day {
                cluster.log.clear();
            }
            cluster.live(day, &mut random);
            if day >= first_day {
                write_copy(dir, &cluster.log);
                set_node_id(dir, day, day);
            }
        }

        let diff = format!("diff --from {} --fail-on never", Rfc3339(time(last_day - 1, 1380)));
        let access = format!("access User:1 topic:t {}", crate::cli::AUTHORIZER);
        for question in [diff.as_str(), "list acls", "tree", &access] {
            let output = run(dir, question);
            let status = if is_wiped { 2 } else { 0 };
            assert_eq!(output.status, status, "day {first_day}, {question}: {}", output.err);
        }
        if first_day == 4 {
            assert_eq!(problem_codes(dir).contains("contradiction"), is_wiped);
            let answer = ask(dir, "audit");
            let safety = crate::cli::safety_of_given_nodes(&items(&answer["clusters"])[0]);
            assert_eq!(safety, if is_wiped { "unknown" } else { "safe" });
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_night_after_a_restore_is_no_split_brain() {
    for last_node in [1, 2] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        let mut random = Random::new(0);
        let mut cluster = Cluster::default();
        for day in 1..=5 {
            if day == 5 {
                cluster.log.retain(|entry| entry.day <= 3);
            }
            cluster.live(day, &mut random);
            write_copy(dir, &cluster.log);
        }
        set_node_id(dir, 5, last_node);

        assert_eq!(Vec::from_iter(problem_codes(dir)), ["log-reset"]);
        assert_eq!(items(&ask(dir, "verify")["clusters"]).len(), 1);
        assert_eq!(may_read(dir, "5", &at(5, 800)), (0, vec![]));
    }
}

#[test]
fn a_reset_between_frequent_copies_is_no_contradiction() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path();
    let mut random = Random::new(0);
    let mut cluster = Cluster::default();
    for day in 1..=7 {
        if day == 5 {
            cluster.log.retain(|entry| entry.day <= 2);
        }
        let start = cluster.log.len();
        cluster.live(day, &mut random);

        // The first copy after the restore follows the last one before it by a quarter of an hour.
        if day == 5 {
            for (minute, entry) in (1..).zip(&mut cluster.log[start..]) {
                entry.stamp = time(day, minute);
            }
        }
        write_copy(dir, &cluster.log);
    }

    assert_eq!(reset_events(dir), ["log-rolled-back"]);
    let found = problem_codes(dir);
    assert!(found.contains("log-reset") && !found.contains("contradiction"), "{found:?}");
    assert_eq!(may_read(dir, "4", &at(4, 800)), (0, vec![]));
    assert_eq!(may_read(dir, "4", &at(6, 800)), (1, vec![]));
}

#[test]
fn a_repair_is_an_event_if_the_copies_have_its_backup_directory() {
    for has_backup in [true, false] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        Cluster::live_and_copy(0, dir, |_, _| {});

        // Like a repaired log, that of day 7 begins above the offsets of the previous copy.
        for day in 4..=6 {
            fs::remove_dir_all(dir.join(format!("day-{day}"))).unwrap();
        }
        if has_backup {
            for day in 7..=DAYS {
                let name = format!("day-{day}/__cluster_metadata-0.kraftlens-7f94ac6b-0-stray");
                fs::create_dir(dir.join(name)).unwrap();
            }
        }

        let expected: &[&str] = if has_backup { &["log-repaired"] } else { &[] };
        assert_eq!(reset_events(dir), expected);
        assert_eq!(problem_codes(dir).contains("log-reset"), has_backup);
    }
}

#[test]
fn a_setting_may_have_changed_before_an_acl_of_the_same_day() {
    for (was_open, is_open, status) in [(false, true, 2), (true, true, 0), (false, false, 1)] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        let mut random = Random::new(0);
        let mut cluster = Cluster::default();
        cluster.append(1, 1439, feature("metadata.version", 14));
        for day in 1..=3 {
            if day > 1 {
                cluster.live(day, &mut random);
            }
            write_copy(dir, &cluster.log);
            let text = format!(
                "node.id=1\nsuper.users=\nallow.everyone.if.no.acl.found={}\nauthorizer.class.name=\
                 org.apache.kafka.metadata.authorizer.StandardAuthorizer\n",
                if day == 1 { was_open } else { is_open }
            );
            fs::write(dir.join(format!("day-{day}/server.properties")), text).unwrap();
        }

        // The topic gets its first ACL at 11:00 on day 2.
        let morning = format!("--from {} --to {}", Rfc3339(time(2, 60)), Rfc3339(time(2, 700)));
        assert_eq!(may_read(dir, "eve", &morning), (status, vec![]), "{was_open}, {is_open}");
        assert_eq!(may_read(dir, "eve", &during(2)), (1, vec![]), "{was_open}, {is_open}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_forgery_puts_its_own_period_in_doubt_and_no_other() {
    for seed in seeds() {
        let dir = tempfile::tempdir().unwrap();
        let mut random = Random::new(seed);
        let day = random.within(3, (DAYS - 1).into()) as u32;
        let forged_copy = day + random.below(2) as u32;
        let (kind, user) =
            if seed % 3 == 2 { ("snapshot", day) } else { ("records", visitor(day)) };

        Cluster::live_and_copy(seed, dir.path(), |night, log| {
            if night != forged_copy {
                return;
            }
            let visit = log.iter().position(|it| it.stamp == time(day, 720)).unwrap();
            match seed % 3 {
                0 => log[visit].record = grant(id(user), 99),
                1 => log[visit].stamp = time(day, 729),
                _ => _ = log[visit + 2].readers.remove(&user),
            }
        });

        let dir = dir.path();
        assert!(problem_codes(dir).contains("contradiction"), "seed {seed}");
        for when in [at(day, 725), during(day)] {
            let (status, kinds) = may_read(dir, &user.to_string(), &when);
            assert!(status == 2 && kinds.iter().any(|it| it == kind), "seed {seed}: {kinds:?}");
        }
        for command in ["list acls", "tree", "audit"] {
            let output = run(dir, &format!("{command} {} -o json", at(day, 725)));
            let answer: Value = serde_json::from_str(&output.out).unwrap();
            let is_named = match command {
                "audit" => codes(&answer["clusters"][0]).contains(&"contradiction"),
                _ => items(&answer["contradictions"]).iter().any(|it| it["kind"] == kind),
            };
            assert!(output.status == 2 && is_named, "seed {seed}: {command}");
        }
        assert_eq!(run(dir, "history --only acls").status, 2, "seed {seed}");

        assert_eq!(run(dir, "history --only topics").status, 0, "seed {seed}");
        let topics = ask(dir, &format!("list topics {}", at(day, 725)));
        assert_eq!(topics["contradictions"], json!([]), "seed {seed}");
        assert_eq!(may_read(dir, &visitor(1).to_string(), &during(1)), (0, vec![]), "seed {seed}");
        if kind == "records" {
            assert_eq!(may_read(dir, &user.to_string(), &at(day, 800)), (1, vec![]), "seed {seed}");
        }
    }
}

#[test]
fn a_missing_server_properties_ends_no_right() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    Cluster::live_and_copy(0, dir, |_, _| {});
    let write = |day: u32, user: &str| {
        let text = format!(
            "node.id=1\nsuper.users=User:{user}\nauthorizer.class.name=\
             org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
        );
        fs::write(dir.join(format!("day-{day}/server.properties")), text).unwrap();
    };
    let question = format!("access User:eve topic:t --from {}", Rfc3339(time(2, 0)));

    for (day, user, has_ended) in [(3, "eve", false), (DAYS, "root", true)] {
        write(day, user);
        let answer = ask(dir, &question);
        let ends = items(&answer["rights"]).iter().map(|right| !right["until"].is_null());
        assert_eq!(Vec::from_iter(ends), [has_ended], "{answer}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn times_that_occur_twice_are_in_doubt() {
    for seed in seeds() {
        let dir = tempfile::tempdir().unwrap();
        let day = Random::new(seed).within(3, DAYS.into()) as u32;
        let hours_behind = 2 + seed as i64 % 9;

        Cluster::live_and_copy(seed, dir.path(), |_, log| {
            let visit = time(day, 720)..=time(day, 730);
            for entry in log.iter_mut().filter(|it| visit.contains(&it.stamp)) {
                entry.stamp.0 -= hours_behind * HOUR_MS;
            }
        });

        let dir = dir.path();
        let user = day.to_string();
        assert_eq!(
            may_read(dir, &user, &at(day, 650)),
            (2, vec!["clock".to_owned()]),
            "seed {seed}"
        );
        assert_eq!(may_read(dir, &user, &at(day, 800)), (0, vec![]), "seed {seed}");
        assert_eq!(may_read(dir, &user, &at(day - 1, 650)), (1, vec![]), "seed {seed}");
        assert!(!problem_codes(dir).contains("contradiction"), "seed {seed}");
    }
}

#[test]
fn a_deny_has_no_effect_without_an_authorizer() {
    for class in ["", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"] {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        Cluster::live_and_copy(0, dir, |_, log| {
            for entry in log.iter_mut().filter(|it| it.stamp == time(2, 720)) {
                entry.record = acl(id(visitor(2)), ("t", 3), ("User:eve", "*"), 2, 2);
            }
        });
        for day in 1..=DAYS {
            let text = format!("node.id=1\nauthorizer.class.name={class}\n");
            fs::write(dir.join(format!("day-{day}/server.properties")), text).unwrap();
        }

        let output = run(dir, &format!("access User:eve topic:t {}", at(2, 725)));
        assert_eq!(output.out.contains("denied:"), !class.is_empty(), "{}", output.out);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_server_properties_counts_for_its_own_time() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    Cluster::live_and_copy(0, dir, |_, _| {});
    for day in 1..=DAYS {
        let user = if (3..=5).contains(&day) { "eve" } else { "root" };
        let text = format!(
            "node.id=1\nsuper.users=User:{user}\nauthorizer.class.name=\
             org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
             allow.everyone.if.no.acl.found=false\n"
        );
        fs::write(dir.join(format!("day-{day}/server.properties")), text).unwrap();
    }

    // The file changed at an unknown time of the days 3 and 6.
    for (day, status) in [(2, 1), (3, 2), (4, 0), (5, 0), (6, 2), (7, 1)] {
        for when in [at(day, 725), during(day)] {
            assert_eq!(may_read(dir, "eve", &when), (status, vec![]), "{when}");
        }
    }

    let history = ask(dir, "history --only static-configs");
    let values = items(&history["events"]).iter().map(|event| &event["after"]);
    assert_eq!(Vec::from_iter(values), ["User:eve", "User:root"]);

    let gate = |day| {
        format!(
            "diff --from {} --only static-configs --fail-on authorization-changed",
            Rfc3339(time(day, 725))
        )
    };
    assert_eq!([4, 7].map(|day| run(dir, &gate(day)).status), [1, 0]);

    // The change of day 6 may have come after noon.
    assert_eq!(run(dir, &gate(6)).status, 2);
    let other_gate = gate(6).replace("authorization-changed", "cleaner-disabled");
    assert_eq!(run(dir, &other_gate).status, 0);

    // Copies without the file do not hide a change that older ones show.
    for day in 6..=DAYS {
        fs::remove_file(dir.join(format!("day-{day}/server.properties"))).unwrap();
    }
    let [changed, not_compared] =
        [2, 4].map(|day| run(dir, &gate(day).replace("--only static-configs ", "")));
    assert_eq!([changed.status, not_compared.status], [2, 2]);
    assert!(changed.err.contains("changed between two copies"), "{}", changed.err);
    assert!(!not_compared.err.contains("changed between two copies"), "{}", not_compared.err);
    assert!(not_compared.err.contains("not compared"), "{}", not_compared.err);
}

/// Real Kafka 3.9.2: on startup, node 4 kept a config of `clicks`, which had been deleted.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_config_that_kafka_left_on_one_node_is_no_contradiction() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/operations/walks.tar.zst");
    let cluster = unpack(&archive, "3.9-28/10-edit-6", temp.path());

    for question in ["history", "diff --from 100"] {
        let answer = ask(&cluster, question);
        assert_eq!(answer["contradictions"], json!([]), "{question}");
        assert!(answer["caveats"].to_string().contains("orphan-topic-config"), "{question}");
    }

    let verified = &ask(&cluster, "verify")["clusters"][0];
    let to_keep = &verified["copies"][verified["bestCopy"].as_u64().unwrap() as usize];
    assert_eq!(to_keep["nodeId"], 5);
    assert!(text(&cluster, "verify").contains("keep node-5"));

    // Two copies do not show which is right. The one without the config may have lost it.
    let [with, without] = ["node-4", "node-5"].map(|name| cluster.join(name));
    let pair = only_cluster(&["audit", arg(&with), arg(&without)]);
    let source = steps(&pair, "replace-voter")[0]["action"]["sourceCopy"].as_u64().unwrap();
    assert_eq!(pair["copies"][source as usize]["nodeId"], 4);
    assert!(!kraftlens(["verify", arg(&with), arg(&without)]).out.contains("keep only one copy"));
}
