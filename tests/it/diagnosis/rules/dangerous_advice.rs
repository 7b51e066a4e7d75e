//! Advice that can delete messages, open access or cut off a node has a warning as its condition,
//! and no advice reaches further than its problem. `follow_advice.py` follows it on real Kafka.

use super::{audit_records, problem, reported, reported_objects};
use crate::assessed::{assess_path, find, is_drastic_without_condition};
use crate::cli::{arg, items, kraftlens, only_cluster, run_json};
use crate::support::builder::*;
use crate::support::{case, numbers};
use kraftlens::internal::base::problem::{Fix, Severity, When};
use kraftlens::internal::diagnosis::rule_runner::{Audit, AuditOptions, RULES};
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::record::{RecordBuilder, record};
use std::path::Path;

/// Audits the base cluster and `more`, with these lines in the files of brokers 1, 2 and 3.
fn audit_with_files(lines: [&str; 3], more: &[RecordBuilder]) -> Audit {
    let mut options = AuditOptions::default();
    for (id, lines) in (1..).zip(lines) {
        let text = format!("node.id={id}\nprocess.roles=broker\n{lines}\n");
        let file = ServerProperties::parse(Path::new("server.properties"), text.as_bytes());
        options.node_configs.push(file.unwrap().into_complete());
    }

    let mut records = cluster();
    records.push(broker(1, 3, 33, "a", &[]));
    records.extend_from_slice(more);
    audit_records(&Vec::from_iter((0..).zip(records)), &options)
}

fn is_dangerous(fix: &Fix) -> bool {
    fix.when.is_some_and(When::is_dangerous)
}

fn dangers(audit: &Audit, code: &str) -> Vec<bool> {
    problem(audit, code).fixes.iter().map(is_dangerous).collect()
}

/// The arguments of each command, from `--entity-type` on.
fn config_changes(audit: &Audit, code: &str) -> Vec<String> {
    let commands = problem(audit, code).fixes.iter().filter_map(Fix::command_to_run);
    commands.map(|command| command.argv[4..].join(" ")).collect()
}

#[test]
fn only_dangerous_keys_get_a_warning_and_the_harmless_way_comes_first() {
    for (code, lines, expected) in [
        ("unread-config", ["retention.ms=1000", "", ""], &[false, true][..]),
        ("unread-config", ["super.user=User:a", "", ""], &[false, true]),
        ("unread-config", ["max.message.bytes=1000", "", ""], &[false]),
        ("unread-config", ["listener.name.A.ssl.client.auth=required", "", ""], &[false, true]),
        ("static-config-drift", ["log.retention.hours=1", "", ""], &[false, true]),
        (
            "static-config-drift",
            ["authorizer.class.name=com.acme.Authorizer", "", ""],
            &[false, true],
        ),
        (
            "static-config-drift",
            ["log.retention.hours=1", "message.max.bytes=9", ""],
            &[false, false, true],
        ),
        ("unenforced-acls", ["", "", ""], &[false, true]),
    ] {
        assert_eq!(dangers(&audit_with_files(lines, &[]), code), expected, "{code}: {lines:?}");
    }
}

/// Kafka 4.4.0 does not start with log.segment.bytes=100000.
#[test]
fn invalid_value_is_not_moved_to_the_right_key() {
    for (line, is_offered) in [("segment.bytes=100000", false), ("segment.bytes=2000000", true)] {
        let advice = super::fixes(problem(&audit_with_files([line, "", ""], &[]), "unread-config"));
        assert_eq!(advice.starts_with("replace"), is_offered, "{advice}");
    }
}

/// Every assessment in these tests checks its own fixes. This covers the general advice, which a
/// rule falls back on.
#[test]
fn no_text_says_to_stop_format_or_delete_without_a_condition() {
    assert!(is_drastic_without_condition("Check it. Then stop the nodes. If not, wait."));
    assert!(!is_drastic_without_condition("Do not stop or format it. If it is empty, delete it."));

    let drastic = RULES.iter().filter(|rule| is_drastic_without_condition(rule.advice));
    assert_eq!(Vec::from_iter(drastic.map(|rule| rule.code.id)), [""; 0]);

    let answer = assess_path(&case("migration/controller-with-broker-id/id-3-twice"));
    assert!(find(&answer, "shared-node-id").unwrap().fixes.iter().all(is_dangerous));
}

#[test]
fn drift_does_not_blame_the_minority() {
    let audit = audit_with_files(["", "", "num.io.threads=2"], &[]);
    let fixes = &problem(&audit, "static-config-drift").fixes;
    assert_eq!(fixes.len(), 2);
    for fix in fixes {
        assert_eq!((numbers(&fix.text()), fix.command_to_run()), (vec![], None));
    }
}

#[test]
fn override_gets_a_command_only_if_it_weakens_what_all_files_ask_for() {
    const CODE: &str = "shadowed-static-config";
    let min_isr = "min.insync.replicas=2";
    let clean = "unclean.leader.election.enable=false";
    for (lines, value, severity, has_command) in [
        (["log.retention.ms=5000"; 3], "9000", Severity::Info, false),
        ([min_isr; 3], "3", Severity::Info, false),
        ([min_isr; 3], "1", Severity::Warning, true),
        ([min_isr, "", ""], "1", Severity::Warning, false),
        ([clean; 3], "true", Severity::Warning, true),
    ] {
        let (key, _) = lines[0].split_once('=').unwrap();
        let audit = audit_with_files(lines, &[config(4, "", key, Some(value))]);
        assert_eq!(problem(&audit, CODE).severity, severity, "{lines:?}");

        let set = format!("--entity-type brokers --entity-default --add-config {}", lines[0]);
        assert_eq!(config_changes(&audit, CODE), Vec::from_iter(has_command.then_some(set)));
    }
}

#[test]
fn higher_min_isr_has_a_warning_if_writes_or_a_restart_would_fail() {
    const CODE: &str = "shadowed-static-config";
    let lagging = vec![topic("u", U), partition(U, 0, &[1, 2]).set("Isr", vec![1])];
    let in_sync = vec![topic("u", U), partition(U, 0, &[1, 2])];
    let short_lived_topic = |level| {
        vec![
            feature("eligible.leader.replicas.version", 1),
            broker(3, 3, level, "c", &[]),
            topic("u", U),
            record("RemoveTopicRecord", 0).set("TopicId", U),
        ]
    };

    // Kafka 4.1 supports level 27, and 4.2 level 29.
    for (mut records, has_warning) in [
        (lagging, true),
        (in_sync, false),
        (short_lived_topic(27), true),
        (short_lived_topic(29), false),
    ] {
        records.push(config(4, "", "min.insync.replicas", Some("1")));
        let audit = audit_with_files(["min.insync.replicas=2"; 3], &records);
        assert_eq!(dangers(&audit, CODE), [has_warning]);
    }
}

#[test]
fn fix_that_has_a_condition_is_withheld_instead_of_getting_another() {
    for (isr, is_offered) in [(vec![1], false), (vec![1, 2], true)] {
        let records = [topic("u", U), partition(U, 0, &[1, 2]).set("Isr", isr)];
        let audit = audit_with_files(["min.insync.replica=2"; 3], &records);
        let fixes = &problem(&audit, "unread-config").fixes;
        assert_eq!(fixes.iter().any(|fix| !fix.config_edits.is_empty()), is_offered);
    }
}

#[test]
fn thread_count_is_not_moved_to_the_right_key_if_a_restart_would_then_fail() {
    let default = [config(4, "", "num.io.threads", Some("16"))];
    for (line, is_offered) in [("num.io.thread=2", false), ("num.io.thread=12", true)] {
        let audit = audit_with_files(["", "", line], &default);
        let [fix] = &problem(&audit, "unread-config").fixes[..] else { panic!() };
        assert_eq!(!fix.config_edits.is_empty(), is_offered, "{line}");
    }
}

#[test]
fn unread_key_is_only_a_note_if_the_right_key_has_its_value() {
    for (lines, severity) in [
        ("log.retention.days=30\nlog.retention.hours=72", Severity::Warning),
        ("log.retention.days=3\nlog.retention.hours=72", Severity::Info),
        ("log.retention.days=1\nlog.retention.ms=86400000", Severity::Info),
        ("\u{a0}log.dirs=/data", Severity::Warning),
    ] {
        let audit = audit_with_files([lines; 3], &[]);
        assert_eq!(problem(&audit, "unread-config").severity, severity, "{lines}");
    }
}

#[test]
fn thread_count_is_judged_by_the_file_of_each_broker() {
    let default = [config(4, "", "num.io.threads", Some("8"))];
    for (lines, broker) in [(["num.io.threads=2", "", ""], 1), (["", "", "num.io.threads=2"], 3)] {
        let audit = audit_with_files(lines, &default);
        let [fix] = &problem(&audit, "refused-thread-count").fixes[..] else { panic!() };
        assert_eq!(numbers(&fix.text()), [8, broker]);
    }
}

#[test]
fn cordon_of_one_broker_says_nothing_about_the_others() {
    let audit = audit_with_files(["cordoned.log.dirs=*", "", ""], &[]);
    assert_eq!(reported_objects("ineffective-cordon", &audit).len(), 1);
}

#[test]
fn changing_an_acl_has_a_warning() {
    for (code, record) in [
        ("permissive-acl", acl(U, ("*", 3), ("User:*", "*"), 4, 3)),
        ("denied-to-everyone", acl(U, ("*", 3), ("User:*", "*"), 2, 2)),
        ("unmatched-acl-host", acl(U, ("t", 3), ("User:eve", "app.example"), 4, 3)),
        ("untyped-principal", acl(U, ("t", 3), ("eve", "*"), 4, 3)),
    ] {
        let audit = audit_with_files([""; 3], &[record]);
        assert_eq!(dangers(&audit, code).last(), Some(&true), "{code}");
    }
}

#[test]
fn offline_partition_of_unregistered_broker_gets_an_unclean_election() {
    let offline = partition(T, 2, &[9, 1]).set("Isr", vec![9]).set("Leader", -1);
    let audit = audit_with_files([""; 3], &[offline]);
    let fixes = &problem(&audit, "unregistered-broker").fixes;
    let election = fixes.iter().position(|fix| fix.command_to_run().is_some()).unwrap();
    assert!(fixes[election].command_to_run().unwrap().argv.contains(&"unclean".to_owned()));
    assert!(is_dangerous(&fixes[election]) && election > 0);
}

#[test]
fn one_replicated_partition_does_not_hide_the_others() {
    for (second, count) in [(&[1][..], 1), (&[1, 2], 0)] {
        let offsets =
            [topic("__consumer_offsets", U), partition(U, 0, &[1, 2]), partition(U, 1, second)];
        assert_eq!(reported("unreplicated-offsets", &offsets).len(), count);
    }
}

#[test]
fn warning_is_the_condition_in_json() {
    let dir = tempfile::tempdir().unwrap();
    let mut records = cluster();
    records.push(acl(U, ("*", 3), ("User:*", "*"), 4, 3));
    write(dir.path(), &records);

    let answer = only_cluster(&["audit", arg(dir.path()), "--only", "permissive-acl"]);
    let fixes = items(&answer["problems"][0]["fixes"]);
    assert!(fixes[0]["onlyIf"].is_null());
    assert_eq!(fixes[1]["onlyIf"]["kind"], "dangerous");
}

#[test]
fn warning_is_printed_for_files_without_a_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    let sample = crate::support::samples().join("server-properties/broker-1.properties");
    let text = std::fs::read_to_string(sample).unwrap();
    std::fs::write(&file, text.replace("segment.ms", "retention.ms")).unwrap();

    let answer = run_json(&["audit", arg(&file)]);
    let condition = &answer["configFiles"]["problems"][0]["fixes"][1]["onlyIf"];
    assert_eq!(condition["kind"], "dangerous", "{answer}");
    let page = kraftlens(["audit", arg(&file)]).out.to_lowercase();
    assert!(page.contains(condition["summary"].as_str().unwrap()), "{page}");
}

/// The files were written by Kafka 4.4.0, while following the advice of `unregistered-voter`.
#[test]
fn dropping_a_voter_that_never_registered_needs_no_outage() {
    let log = super::open(&case("quorum/voter-never-installed/node-1"));
    for (voters, severity) in [("1@a:1,2@b:1", Severity::Info), ("1@a:1,3@c:1", Severity::Error)] {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("server.properties");
        std::fs::write(&file, format!("controller.quorum.voters={voters}\n")).unwrap();
        let args = ["audit", arg(log.dir().unwrap()), "-v", "--server-properties", arg(&file)];
        let answer = only_cluster(&args);
        let found = items(&answer["problems"]).iter().find(|it| it["code"] == "static-voters");
        assert_eq!(found.unwrap()["severity"], severity.name(), "{voters}");
    }
}

/// Kafka 4.4.0 wrote the user only into the first snapshot of node 3, which never led.
#[test]
fn user_that_another_node_was_formatted_with_is_missed() {
    let nodes = case("security/user-only-in-first-snapshot");
    for (path, is_reported) in [(nodes.clone(), true), (nodes.join("node-1"), false)] {
        let answer = only_cluster(&["audit", arg(&path)]);
        let mut codes = items(&answer["problems"]).iter().map(|problem| &problem["code"]);
        assert_eq!(codes.any(|code| code == "missing-bootstrap-user"), is_reported);
    }
}
