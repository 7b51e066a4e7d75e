//! Logs that end like a shutdown or a fresh cluster, but are neither; and the near misses that are.

use super::{alarms, assert_alarms, audit_case, case, fixes, open, problem, reported_objects};
use crate::started::copy_dir;
use crate::support::{has_facts, numbers};
use kraftlens::internal::base::ids::{NodeId, Offset};
use kraftlens::internal::base::problem::Severity::{Error, Warning};
use kraftlens::internal::diagnosis::Situation;
use kraftlens::internal::diagnosis::audit::{Audit, AuditOptions, audit};
use kraftlens::internal::history::activity::Stop;
use kraftlens::internal::log::{BaseSnapshot, ServerProperties};
use std::fs;
use std::path::Path;
use std::sync::Arc;

fn situation(name: &str) -> Situation {
    Situation::from_audit(&audit_case(name))
}

fn stop(audit: &Audit) -> Option<Stop> {
    match Situation::from_audit(audit) {
        Situation::Stopped { how, .. } => Some(how),
        _ => None,
    }
}

fn audit_at(name: &str, offset: i64) -> Audit {
    let then = open(&case(name)).reopen(Some(Offset(offset)), BaseSnapshot::Newest).unwrap();
    audit(&Arc::new(then), &AuditOptions::default())
}

/// Audits a changed copy of a case.
fn audit_changed_copy(name: &str, change: impl Fn(&Path)) -> (Situation, Vec<&'static str>) {
    let copy = tempfile::tempdir().unwrap();
    copy_dir(&case(name), copy.path());
    change(copy.path());
    let audit = audit(&open(copy.path()), &AuditOptions::default());
    (Situation::from_audit(&audit), alarms(&audit).into_iter().map(|(_, code)| code).collect())
}

const INDEX: &str = "__cluster_metadata-0/00000000000000000000.index";

#[test]
fn cases_report_expected_problems() {
    assert_alarms(&[
        ("KF-11/all-crashed", &[(Error, "broker-down")]),
        ("KF-11/one-is-left", &[(Warning, "broker-down")]),
        ("KF-11/shut-down", &[]),
        ("KF-12/no-leader/node-4", &[]),
        ("KF-12/only-formatted/node-4", &[]),
        ("NB-22/node-0", &[(Warning, "failed-elections")]),
        ("RF-21/dies-at-once", &[(Warning, "failed-starts")]),
        ("RF-21/gives-up-after-a-minute", &[(Warning, "failed-starts")]),
        ("RF-21/gives-up-five-times", &[(Warning, "failed-starts")]),
        ("RF-21/new-controller", &[]),
        ("RF-22/killed-while-stopping", &[]),
        ("RF-22/started-again", &[]),
        ("RF-22/clean", &[]),
        ("RF-22/clean-without-topics", &[]),
        ("RF-23/left-running", &[(Error, "lost-majority"), (Warning, "broker-down")]),
        ("RF-23/all-stopped", &[]),
        ("RF-27/one-process", &[(Warning, "missing-snapshot")]),
        ("RF-27/three-processes", &[]),
        ("RF-28/same-winner/n1", &[(Error, "unfollowed-leader")]),
        ("RF-28/same-winner/n2", &[(Warning, "failed-elections")]),
        ("RF-28/changing-winners", &[(Warning, "frequent-elections")]),
        ("RF-31/two-starts", &[]),
        ("RF-31/six-starts", &[(Warning, "flapping-node")]),
    ]);
}

/// KF-11: the last broker is fenced at offset 55, and NoOps follow up to 415.
#[test]
fn crash_of_all_brokers_is_outage_immediately() {
    for offset in [55, 56, 200, 415] {
        let audit = audit_at("KF-11/all-crashed", offset);
        assert_eq!((stop(&audit), alarms(&audit)), (None, vec![(Error, "broker-down")]), "{offset}");
        let down = problem(&audit, "broker-down");
        assert_eq!((down.affected.as_ref().unwrap().count, down.consequences[0].partitions), (3, 3));
    }
    assert_eq!(stop(&audit_case("KF-11/shut-down")), Some(Stop::Clean));
}

#[test]
fn earlier_state_is_no_shutdown_if_log_continues() {
    for (name, offsets) in [("RF-01/one-broker-down", [42, 43, 57]), ("KF-11/one-is-left", [43, 44, 100])] {
        for offset in offsets {
            let audit = audit_at(name, offset);
            assert_eq!((stop(&audit), alarms(&audit)[0].1), (None, "broker-down"), "{name} at {offset}");
        }
    }
    // RF-22: the files describe the second process, not the stop at offset 40.
    assert_eq!(stop(&audit_at("RF-22/started-again", 40)), Some(Stop::Clean));
}

#[test]
fn earlier_state_omits_later_problems() {
    for name in ["RF-03/five-hours-on", "RF-27/one-process", "RF-28/same-winner/n1", "RF-23/left-running"] {
        assert_ne!(alarms(&audit_case(name)), [], "{name}");
        assert_eq!(alarms(&audit_at(name, 30)), [], "{name}");
    }
}

#[test]
fn side_files_show_whether_shutdown_finished() {
    for (name, expected) in [
        ("RF-22/killed-while-stopping", Stop::Unfinished),
        ("RF-22/clean", Stop::Clean),
        ("RF-22/clean-without-topics", Stop::Clean),
        ("RF-23/all-stopped", Stop::Clean),
        // These have no side files.
        ("RF-01/one-node-stopped", Stop::Clean),
        ("RF-02/stopped", Stop::Unknown),
    ] {
        assert_eq!(stop(&audit_case(name)), Some(expected), "{name}");
    }
    for lost in [".lock", INDEX] {
        let (situation, _) =
            audit_changed_copy("RF-22/killed-while-stopping", |node| fs::remove_file(node.join(lost)).unwrap());
        assert!(matches!(situation, Situation::Stopped { how: Stop::Unfinished, .. }), "without {lost}");
    }
    assert!(matches!(situation("RF-22/started-again"), Situation::Starting { since } if since.offset == Offset(41)));
}

#[test]
fn lost_majority_is_found_on_follower() {
    assert!(matches!(situation("RF-23/left-running"), Situation::NoLeader { last: Some(_) }));
    let with_leader = |leader: &str| {
        audit_changed_copy("RF-23/left-running", |node| {
            let path = node.join("__cluster_metadata-0/quorum-state");
            let state = fs::read_to_string(&path).unwrap().replace("-1,\"leaderEpoch\":2", leader);
            fs::write(path, state).unwrap();
        })
    };
    assert!(with_leader("2,\"leaderEpoch\":2").1.contains(&"lost-majority"));
    // Before 3.7 a leader without followers does not resign.
    let (situation, codes) = with_leader("1,\"leaderEpoch\":1");
    assert!(matches!(situation, Situation::Running { .. }) && codes == ["broker-down"], "{situation:?} {codes:?}");
}

#[test]
fn started_node_is_not_never_started() {
    assert_eq!(situation("KF-12/only-formatted/node-4"), Situation::NeverStarted);
    assert_eq!(situation("KF-12/no-leader/node-4"), Situation::AwaitingLeader);
    assert_eq!(situation("NB-22/node-0"), Situation::NoLeader { last: None });
    assert!(matches!(situation("RF-21/dies-at-once"), Situation::Running { last, .. } if last.offset == Offset(7)));
}

#[test]
fn starts_are_counted_by_epochs_and_processes() {
    let first = |name, rule| reported_objects(rule, &audit_case(name)).remove(0).detail;
    assert!(first("RF-21/gives-up-after-a-minute", "failed-starts").starts_with("3 "));
    assert!(first("RF-21/gives-up-five-times", "failed-starts").starts_with("5 "));
    assert!(has_facts(&first("RF-31/six-starts", "flapping-node"), &["5 times"]));
    assert!(has_facts(&first("RF-27/one-process", "missing-snapshot"), &["2h"]));
    assert_eq!(reported_objects("flapping-node", &audit_case("RF-31/two-starts")), [""; 0]);
    // A controller without a broker may be restarted at will.
    let remove = |node: &Path| {
        for name in [".kafka_cleanshutdown", "recovery-point-offset-checkpoint"] {
            fs::remove_file(node.join(name)).unwrap();
        }
    };
    assert_eq!(audit_changed_copy("RF-21/gives-up-after-a-minute", remove).1, [""; 0]);
}

#[test]
fn unfollowed_leader_names_connection_to_check() {
    let audit = audit_case("RF-28/same-winner/n1");
    let named: Vec<_> = fixes(problem(&audit, "unfollowed-leader")).lines().map(numbers).collect();
    assert_eq!(named, [vec![2, 1], vec![3]]);
    assert!(
        matches!(Situation::from_audit(&audit), Situation::NoLeader { last: Some(last) } if last.offset == Offset(41))
    );
}

#[test]
fn controllers_must_be_super_users() {
    let with = |name: &str, change: (&str, &str)| {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, fs::read_to_string(case(name)).unwrap().replace(change.0, change.1)).unwrap();
        let properties = Some(ServerProperties::read(file.path()).unwrap());
        audit(&open(&case("NB-22/node-0")), &AuditOptions { properties, ..AuditOptions::default() })
    };
    let refused = with("NB-22/admin-only.properties", ("", ""));
    assert_eq!(alarms(&refused), [(Error, "server-properties")]);
    assert!(fixes(problem(&refused, "server-properties")).contains("User:quorum"));
    assert!(!format!("{:?}", refused.rule_problems).contains("not-to-be-shown"));
    assert_eq!(alarms(&with("NB-22/with-quorum-user.properties", ("", ""))), [(Warning, "failed-elections")]);
    let over = |protocol| with("NB-22/with-quorum-user.properties", ("CONTROLLER:SASL_PLAINTEXT", protocol));
    assert!(fixes(problem(&over("CONTROLLER:PLAINTEXT"), "server-properties")).contains("User:ANONYMOUS"));
    assert_eq!(alarms(&over("CONTROLLER:SSL")), [(Warning, "failed-elections")]);
}

#[test]
fn voters_fall_back_to_quorum_state() {
    let audit = audit_case("KF-22/voter");
    assert_eq!(audit.state.image().quorum().voter_ids(), [31, 32, 33].map(NodeId));
    assert_eq!(alarms(&audit), []);
}
