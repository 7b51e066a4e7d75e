//! Gates and revert scripts on saved clusters, each with a near miss. See
//! tests/data/configs/README.md.

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::{project, samples, unpack};
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const HIGH_SETTINGS: &str = "--only settings --fail-on high";

struct Case {
    _temp: TempDir,
    dir: PathBuf,
}

impl Case {
    fn new(name: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&project().join("tests/data/configs/gates.tar.zst"), name, temp.path());
        Self { _temp: temp, dir }
    }

    /// A word that begins with `./` is a path in the case.
    fn run(&self, line: &str) -> RunOutput {
        kraftlens(line.split(' ').map(|word| match word.strip_prefix("./") {
            Some(name) => arg(&self.dir.join(name)).to_owned(),
            None => word.to_owned(),
        }))
    }

    #[track_caller]
    fn expect(&self, status: i32, line: &str) -> RunOutput {
        let ran = self.run(line);
        assert_eq!(ran.status, status, "{line}\n{}{}", ran.out, ran.err);
        ran
    }

    fn edit_files(&self, dir: &str, old: &str, new: &str) {
        for entry in fs::read_dir(self.dir.join(dir)).unwrap() {
            replace(&entry.unwrap().path(), old, new);
        }
    }
}

fn replace(file: &Path, old: &str, new: &str) {
    fs::write(file, fs::read_to_string(file).unwrap().replace(old, new)).unwrap();
}

/// The first line of each step of a script.
fn steps(script: &str) -> Vec<&str> {
    let is_step = |line: &&str| line.starts_with("run '") || line.starts_with("guarded '");
    script.lines().filter(is_step).map(|line| line.trim_end_matches(" \\")).collect()
}

#[test]
fn first_retention_is_unrated_without_the_brokers_files() {
    let case = Case::new("guessed-retention");
    for after in ["after", "after-14d"] {
        let gate = format!("diff ./before ./{after} {HIGH_SETTINGS}");
        let ran = case.expect(2, &gate);
        assert!(ran.out.contains("\nunrated ") && !ran.out.contains("7 days"), "{}", ran.out);
        assert!(ran.out.contains("with Kafka's defaults, but high (retention-cut)"), "{}", ran.out);
        assert!(ran.err.contains("`--assume log.retention.ms=604800000`"), "{}", ran.err);
        assert_eq!((ran.out + &ran.err).matches("--server-properties").count(), 1);
        case.expect(0, &format!("{gate} --assume log.retention.ms=604800000"));
        case.expect(0, &format!("{gate} --assume defaults"));
        case.expect(1, &format!("{gate} --assume log.retention.hours=8760"));
        case.expect(1, &format!("{gate} --assume defaults --server-properties ./files"));
        case.expect(1, &format!("{gate} --server-properties ./files"));
        case.expect(0, &format!("{gate} --ignore config:TOPIC:ledger/retention.ms"));
    }

    let ran = case.expect(0, &format!("diff ./before ./near-miss {HIGH_SETTINGS}"));
    assert!(ran.out.contains("\nmedium "), "{}", ran.out);
    case.expect(0, "diff ./before ./after --fail-on topic-removed");

    let ran = case.expect(1, "diff ./before ./after -o json");
    let json: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(json["total"], 1);
    assert_eq!(json["changes"][0]["unrated"], "certain");
    assert_eq!(json["changes"][0]["possibleRisks"][0]["code"], "retention-cut");
}

#[test]
fn min_isr_of_three_may_stop_writes_with_four_replicas() {
    let case = Case::new("four-replicas");
    let gate = "diff ./healthy ./two-in-sync --fail-on high";
    let ran = case.expect(2, gate);
    assert!(ran.out.contains("if the brokers' min.insync.replicas is 3"), "{}", ran.out);
    case.expect(1, &format!("{gate} --server-properties ./files"));
    case.expect(0, "diff ./healthy ./one-down --fail-on high");
}

#[test]
fn one_brokers_file_does_not_stand_for_the_others() {
    let case = Case::new("one-file-of-three");
    let gate = format!("diff ./before ./voter-removed {HIGH_SETTINGS}");
    case.expect(2, &gate);
    case.expect(1, &format!("{gate} --server-properties ./files"));
    let ran = case.expect(2, &format!("{gate} --server-properties ./files/broker-11.properties"));
    assert!(ran.err.contains("unknown for nodes 12 and 13"), "{}", ran.err);

    // Without an ID, a file is meant for all brokers.
    for (broker, status) in [(11, 0), (13, 1)] {
        let file = format!("files/broker-{broker}.properties");
        replace(&case.dir.join(&file), &format!("node.id={broker}"), "");
        case.expect(status, &format!("{gate} --server-properties ./{file}"));
    }
}

#[test]
fn two_clusters_without_files_are_not_equal() {
    let case = Case::new("standby-without-files");
    let selection = "--by-name --only topics,acls,quotas";
    let diff = format!("diff ./prod ./standby {selection}");
    let json = case.expect(2, &format!("{diff} -o json")).out;
    assert!(serde_json::from_str::<serde_json::Value>(&json).unwrap()["differs"].is_null());
    case.expect(2, &format!("{diff} --fail-on high"));
    case.expect(1, &format!("diff ./with-files/prod ./with-files/standby {selection}"));

    for waiver in ["--ignore static-configs", "--assume defaults", "--fail-on topic-removed"] {
        case.expect(0, &format!("{diff} {waiver}"));
    }
    case.expect(0, "diff ./prod ./standby --by-name --only acls,quotas");
    case.expect(0, "diff ./prod ./prod --only topics,acls,quotas");
}

#[test]
fn an_assumption_removes_no_guard() {
    let case = Case::new("guessed-retention");
    let revert = "diff ./before ./after -o commands";
    let guarded = ["guarded 'restore retention.ms of topic ledger'"];
    for assumption in ["defaults", "log.retention.hours=8760"] {
        assert_eq!(steps(&case.run(&format!("{revert} --assume {assumption}")).out), guarded);
    }
    let script = case.run(&format!("{revert} --server-properties ./files")).out;
    assert_eq!(steps(&script), ["run 'restore retention.ms of topic ledger'"]);
}

#[test]
fn what_was_not_compared_is_not_equal() {
    let case = Case::new("backups");
    let gate = format!("diff ./close/first ./no-file {HIGH_SETTINGS}");
    assert!(case.expect(2, &gate).err.contains("--ignore 'static-config:11/*'"));
    case.expect(0, &format!("{gate} --ignore static-config:11/*"));
    case.expect(0, "diff ./close/first ./no-file --fail-on topic-removed");
    let json = case.expect(2, "diff ./close/first ./no-file --only settings -o json").out;
    assert!(json.contains("\"differs\": null") || json.contains("\"differs\":null"), "{json}");

    case.expect(0, "bundle ./password-old --out ./old.tgz -q");
    let ran = case.expect(2, "diff ./old.tgz ./password-new --only settings");
    assert!(ran.err.contains("--ignore secret-changed"), "{}", ran.err);
    case.expect(0, "diff ./old.tgz ./password-new --only settings --ignore secret-changed");
    case.expect(0, &format!("diff ./old.tgz ./password-new {HIGH_SETTINGS}"));

    // Without a secret, a mask hides nothing. Without any file, there is nothing to compare.
    case.expect(0, "bundle ./close/first --out ./first.tgz -q");
    case.expect(0, "diff ./first.tgz ./close/first --only settings");
    fs::remove_file(case.dir.join("close/first/server.properties")).unwrap();
    case.expect(0, &gate);
}

#[test]
fn backups_minutes_apart_have_their_own_files() {
    let case = Case::new("backups");
    let ran = case.expect(1, &format!("diff ./close --from 00:05 {HIGH_SETTINGS}"));
    assert!(ran.out.contains("log.retention.hours 720 -> 1"), "{}", ran.out);
    let history = case.expect(0, "history ./close --only static-configs").out;
    assert!(history.contains("log.retention.hours 720 -> 1"), "{history}");
}

#[test]
fn gate_does_not_pass_a_stale_copy() {
    let running = Case::new("backups");
    let ran = running.expect(2, &format!("diff ./close/first ./close/first {HIGH_SETTINGS}"));
    assert!(ran.err.contains("is no later than"), "{}", ran.err);
    running.expect(0, "diff ./close/first ./close/first --only settings");
    running.expect(0, &format!("diff ./password-old ./password-new {HIGH_SETTINGS}"));
    running.expect(0, &format!("diff ./close/first --from end {HIGH_SETTINGS}"));

    // A node keeps its newest snapshot for an hour, so it is easily copied twice.
    let snapshot = samples().join("before.checkpoint");
    let ran = kraftlens(["diff", arg(&snapshot), arg(&snapshot), "--fail-on", "high"]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("a snapshot lacks") && !ran.err.contains("running"), "{}", ran.err);

    Case::new("shared-address").expect(0, &format!("diff ./before ./before {HIGH_SETTINGS}"));
}

#[test]
fn another_brokers_address_is_high_in_a_stopped_cluster() {
    let case = Case::new("shared-address");
    let gate = format!("diff ./before ./after {HIGH_SETTINGS}");
    assert!(case.expect(1, &gate).out.contains("broker 2 advertises the same host and port"));

    // Without its file, a fenced broker may be the one that is being replaced.
    for state in ["before", "after"] {
        fs::remove_file(case.dir.join(state).join("node-2/server.properties")).unwrap();
    }
    case.expect(0, &gate);
}

#[test]
fn every_command_knows_of_a_dropped_retention() {
    let case = Case::new("dropped-retention");
    let ran = case.expect(1, "diff ./override ./reverted --fail-on retention-cut");
    assert!(ran.out.contains("from 30 days to 7 days"), "{}", ran.out);
    case.expect(2, "list ./reverted topics --where retention.ms<14d --fail-on-match");
    for line in ["list ./override configs", "list ./mixed configs", "cat ./reverted topic:ledger"] {
        let out = case.expect(0, line).out;
        assert!(out.contains("KAFKA-17584"), "{out}");
    }
}

#[test]
fn an_edited_file_is_no_restart() {
    let case = Case::new("dropped-retention");
    case.expect(1, "diff ./override ./edited --fail-on retention-cut");
    let revert = "diff ./edited --from 19:30:58 --to 19:31:30 -o commands";
    let guarded = ["guarded 'restore retention.ms of topic ledger'"];
    assert_eq!(steps(&case.run(revert).out), guarded);
    // On real Kafka, this deletion lost all messages.
    let deletion = "diff ./edited --from 19:31:30 --fail-on";
    assert!(case.expect(2, &format!("{deletion} high")).err.contains("KAFKA-17584"));
    case.expect(0, &format!("{deletion} high --ignore config:TOPIC:ledger/retention.ms"));
    case.expect(0, &format!("{deletion} topic-removed"));

    case.expect(2, "list ./edited topics --where retention.ms<14d --fail-on-match");
    assert!(case.expect(0, "cat ./edited topic:ledger").out.contains("KAFKA-17584"));
    case.expect(0, "list ./edited topics --where retention.bytes<1G --fail-on-match");

    let audit = case.expect(0, "audit ./edited -v").out;
    assert!(audit.contains("may need a restart to use log.retention.ms"), "{audit}");

    for node in ["node-11", "node-12"] {
        let file = case.dir.join("edited").join(node).join("server.properties");
        replace(&file, "log.retention.hours=720", "");
    }
    assert_eq!(steps(&case.run(revert).out), guarded);
}

#[test]
fn a_short_retention_that_is_dropped_is_medium() {
    let gate = "diff ./before ./after --server-properties ./files --fail-on medium";
    let case = Case::new("short-retention");
    assert!(case.expect(1, gate).out.contains("from 6 hours to 7 days"));
    case.expect(2, "diff ./before ./after --fail-on high");

    for (line, status) in
        [("log.retention.ms=21600000", 0), ("log.retention.hours=168", 0), ("log.roll.hours=1", 1)]
    {
        let case = Case::new("short-retention");
        case.edit_files("files", "log.retention.hours=6", line);
        case.expect(status, gate);
    }
}

#[test]
fn gate_stops_an_unclean_election_that_has_healed() {
    let case = Case::new("healed-election");
    for gate in ["unclean-election", "high", "high --only topic:orders"] {
        let ran = case.expect(1, &format!("diff ./before ./after --fail-on {gate}"));
        assert!(ran.out.contains("unclean election at 2026-01-01 00:14:08"), "{}", ran.out);
    }
    case.expect(0, &format!("diff ./before ./after {HIGH_SETTINGS}"));
    case.expect(0, "diff ./after --from 00:14:30 --fail-on unclean-election");
}

#[test]
fn a_plan_with_a_past_unclean_election_is_read_but_does_not_excuse_it() {
    let case = Case::new("healed-election");
    let diff = "diff ./before ./after --only partitions";
    let plan = case.run(&format!("{diff} -o jsonl")).out;
    assert!(plan.contains("leaderRecoveryState.electedAt"), "{plan}");

    fs::write(case.dir.join("plan"), plan).unwrap();
    let report = case.expect(1, &format!("{diff} --expect ./plan")).out;
    assert!(report.contains("1 extra") && report.contains("unclean election at"), "{report}");
}

#[test]
fn revert_deletes_a_short_retention_before_it_restores_the_policy() {
    let case = Case::new("revert-order");
    for files in ["", " --server-properties ./files"] {
        let script = case.run(&format!("diff ./before ./after -o commands{files}")).out;
        let steps = steps(&script);
        assert!(steps[0].ends_with("retention.ms of topic ledger'"), "{steps:?}");
        assert_eq!(steps[1..], ["guarded 'restore log.cleanup.policy of all brokers'"]);
    }
}

#[test]
fn masked_password_that_was_set_twice_may_be_the_same() {
    let case = Case::new("changed-back");
    case.expect(0, "bundle ./configs --out ./a.tgz -q");
    case.expect(0, "bundle ./changed-back --out ./b.tgz -q");
    for paths in ["./a.tgz ./b.tgz", "./b.tgz ./a.tgz"] {
        let ran = case.expect(2, &format!("diff {paths} --only settings"));
        assert!(ran.out.contains("was set 2 times, and may be the same again"), "{}", ran.out);
        assert!(!(ran.out + &ran.err).contains("server.properties"));
    }
    let ran = case.expect(2, "diff ./a.tgz ./b.tgz --only settings -o json");
    assert!(serde_json::from_str::<serde_json::Value>(&ran.out).unwrap()["differs"].is_null());
    case.expect(2, "diff ./a.tgz ./b.tgz --fail-on secret-changed");
    case.expect(0, "diff ./a.tgz ./b.tgz --fail-on topic-removed");
    case.expect(0, "diff ./a.tgz ./b.tgz --only settings --ignore secret-changed");
    case.expect(0, "diff ./configs ./changed-back --only settings");
}

#[test]
fn decommissioning_is_a_setting_and_high_for_a_voter() {
    let path = samples().join("decommissioned-by-fork/dynamic-restarted");
    for (to, status, level) in [("18", 1, "high"), ("17", 0, "low")] {
        let period = ["diff", arg(&path), "--from", "16", "--to", to];
        let ran = kraftlens(period.into_iter().chain(HIGH_SETTINGS.split(' ')));
        let headline = ran.out.lines().next().unwrap();
        assert!(
            ran.status == status && headline.contains(&format!("Risk: 1 {level}")),
            "{}",
            ran.out
        );
    }
    let history = kraftlens(["history", arg(&path), "--only", "settings"]).out;
    assert!(history.contains("decommissioned"), "{history}");
}

#[test]
fn config_on_which_the_nodes_have_begun_to_disagree_is_a_doubt() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/operations/working.tar.zst");
    let case = Case { dir: unpack(&archive, "leftover-configs", temp.path()), _temp: temp };

    let gate = "diff ./recreated/node-4 ./recreated --only configs --ignore static-configs";
    assert!(case.expect(2, gate).err.contains("disagree on config compression.type"));
    case.expect(0, "diff ./recreated/node-4 ./recreated --only acls");
    case.expect(0, "diff ./recreated ./recreated --only configs");

    // No topic has the name of this config.
    let gate = "diff ./absent/node-4 ./absent --only configs --ignore static-configs";
    assert!(case.expect(0, gate).err.contains("disagree on config"));
}
