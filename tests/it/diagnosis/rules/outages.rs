//! Logs whose end looks like a shutdown or a new cluster but is neither, and near misses that
//! really are one.

use super::{alarms, assert_alarms, audit_case, fixes, open, problem, reported_objects};
use crate::support::{case, copy_dir, has_facts, numbers};
use kraftlens::internal::base::ids::{NodeId, Offset};
use kraftlens::internal::base::problem::Severity::{Error, Warning};
use kraftlens::internal::diagnosis::Situation;
use kraftlens::internal::diagnosis::rule_runner::{Audit, AuditOptions, audit};
use kraftlens::internal::history::shutdown::StopKind;
use kraftlens::internal::log::{BaseSnapshot, ServerProperties};
use std::fs;
use std::path::Path;
use std::sync::Arc;

fn situation(name: &str) -> Situation {
    Situation::from_audit(&audit_case(name))
}

fn stop(audit: &Audit) -> Option<StopKind> {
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
        ("brokers/crashed-or-shut-down/all-crashed", &[(Error, "broker-down")]),
        ("brokers/crashed-or-shut-down/one-is-left", &[(Warning, "broker-down")]),
        ("brokers/crashed-or-shut-down/shut-down", &[]),
        ("elections/started-but-never-elected/no-leader/node-4", &[]),
        ("elections/started-but-never-elected/only-formatted/node-4", &[]),
        ("elections/authorizer-refuses-votes/node-0", &[(Warning, "failed-elections")]),
        ("brokers/never-comes-up/dies-at-once", &[(Warning, "failed-starts")]),
        ("brokers/never-comes-up/gives-up-after-a-minute", &[(Warning, "failed-starts")]),
        ("brokers/never-comes-up/gives-up-five-times", &[(Warning, "failed-starts")]),
        ("brokers/never-comes-up/new-controller", &[]),
        ("brokers/unfinished-shutdown/killed-while-stopping", &[]),
        ("brokers/unfinished-shutdown/started-again", &[]),
        ("brokers/unfinished-shutdown/clean", &[]),
        ("brokers/unfinished-shutdown/clean-without-topics", &[]),
        (
            "elections/majority-stopped/left-running",
            &[(Error, "lost-majority"), (Warning, "broker-down")],
        ),
        ("elections/majority-stopped/all-stopped", &[]),
        ("snapshots/overdue-across-a-pause/one-process", &[(Warning, "missing-snapshot")]),
        ("snapshots/overdue-across-a-pause/three-processes", &[]),
        (
            "elections/leader-without-followers/same-winner/n1",
            &[(Error, "leader-without-followers")],
        ),
        ("elections/leader-without-followers/same-winner/n2", &[(Warning, "failed-elections")]),
        ("elections/leader-without-followers/changing-winners", &[(Warning, "frequent-elections")]),
        ("brokers/several-registrations-per-start/two-starts", &[]),
        ("brokers/several-registrations-per-start/six-starts", &[(Warning, "flapping-node")]),
    ]);
}

/// The last broker is fenced at offset 55, and NoOps follow up to 415.
#[test]
fn crash_of_all_brokers_is_outage_immediately() {
    for offset in [55, 56, 200, 415] {
        let audit = audit_at("brokers/crashed-or-shut-down/all-crashed", offset);
        assert_eq!(
            (stop(&audit), alarms(&audit)),
            (None, vec![(Error, "broker-down")]),
            "{offset}"
        );
        let down = problem(&audit, "broker-down");
        assert_eq!((down.subjects.count, down.consequences[0].partition_count), (3, 3));
    }
    assert_eq!(stop(&audit_case("brokers/crashed-or-shut-down/shut-down")), Some(StopKind::Clean));
}

#[test]
fn earlier_state_is_no_shutdown_if_log_continues() {
    for (name, offsets) in [
        ("brokers/cluster-stopped/one-broker-down", [42, 43, 57]),
        ("brokers/crashed-or-shut-down/one-is-left", [43, 44, 100]),
    ] {
        for offset in offsets {
            let audit = audit_at(name, offset);
            assert_eq!(
                (stop(&audit), alarms(&audit)[0].1),
                (None, "broker-down"),
                "{name} at {offset}"
            );
        }
    }
    // The files describe the second process, not the stop at offset 40.
    assert_eq!(
        stop(&audit_at("brokers/unfinished-shutdown/started-again", 40)),
        Some(StopKind::Clean)
    );
}

#[test]
fn earlier_state_omits_later_problems() {
    for name in [
        "snapshots/none-during-downtime/five-hours-on",
        "snapshots/overdue-across-a-pause/one-process",
        "elections/leader-without-followers/same-winner/n1",
        "elections/majority-stopped/left-running",
    ] {
        assert_ne!(alarms(&audit_case(name)), [], "{name}");
        assert_eq!(alarms(&audit_at(name, 30)), [], "{name}");
    }
}

#[test]
fn side_files_show_whether_shutdown_finished() {
    for (name, expected) in [
        ("brokers/unfinished-shutdown/killed-while-stopping", StopKind::Unfinished),
        ("brokers/unfinished-shutdown/clean", StopKind::Clean),
        ("brokers/unfinished-shutdown/clean-without-topics", StopKind::Clean),
        ("elections/majority-stopped/all-stopped", StopKind::Clean),
        // These have no side files.
        ("brokers/cluster-stopped/one-node-stopped", StopKind::Clean),
        ("brokers/only-broker-stopped/stopped", StopKind::Unknown),
    ] {
        assert_eq!(stop(&audit_case(name)), Some(expected), "{name}");
    }
    for lost in [".lock", INDEX] {
        let (situation, _) =
            audit_changed_copy("brokers/unfinished-shutdown/killed-while-stopping", |node| {
                fs::remove_file(node.join(lost)).unwrap()
            });
        assert!(
            matches!(situation, Situation::Stopped { how: StopKind::Unfinished, .. }),
            "without {lost}"
        );
    }
    assert!(matches!(situation("brokers/unfinished-shutdown/started-again"),
            Situation::Starting { since }
            if since.offset == Offset(41)));
}

#[test]
fn lost_majority_is_found_on_follower() {
    assert!(matches!(
        situation("elections/majority-stopped/left-running"),
        Situation::NoLeader { last: Some(_) }
    ));
    let with_leader = |leader: &str| {
        audit_changed_copy("elections/majority-stopped/left-running", |node| {
            let path = node.join("__cluster_metadata-0/quorum-state");
            let state = fs::read_to_string(&path).unwrap().replace("-1,\"leaderEpoch\":2", leader);
            fs::write(path, state).unwrap();
        })
    };
    assert!(with_leader("2,\"leaderEpoch\":2").1.contains(&"lost-majority"));
    // Before 3.7 a leader without followers does not resign.
    let (situation, codes) = with_leader("1,\"leaderEpoch\":1");
    assert!(
        matches!(situation, Situation::Running { .. }) && codes == ["broker-down"],
        "{situation:?} {codes:?}"
    );
}

#[test]
fn started_node_is_not_never_started() {
    assert_eq!(
        situation("elections/started-but-never-elected/only-formatted/node-4"),
        Situation::NeverStarted
    );
    assert_eq!(
        situation("elections/started-but-never-elected/no-leader/node-4"),
        Situation::AwaitingLeader
    );
    assert_eq!(
        situation("elections/authorizer-refuses-votes/node-0"),
        Situation::NoLeader { last: None }
    );
    assert!(
        matches!(situation("brokers/never-comes-up/dies-at-once"), Situation::Running { last, .. }
            if last.offset == Offset(7))
    );
}

#[test]
fn starts_are_counted_by_epochs_and_processes() {
    let first = |name, rule| reported_objects(rule, &audit_case(name)).remove(0).detail;
    assert!(
        first("brokers/never-comes-up/gives-up-after-a-minute", "failed-starts").starts_with("3 ")
    );
    assert!(first("brokers/never-comes-up/gives-up-five-times", "failed-starts").starts_with("5 "));
    assert!(has_facts(
        &first("brokers/several-registrations-per-start/six-starts", "flapping-node"),
        &["5 times"]
    ));
    assert!(has_facts(
        &first("snapshots/overdue-across-a-pause/one-process", "missing-snapshot"),
        &["2h"]
    ));
    assert_eq!(
        reported_objects(
            "flapping-node",
            &audit_case("brokers/several-registrations-per-start/two-starts")
        ),
        [""; 0]
    );
    // A node that is only a controller may be restarted any number of times.
    let remove = |node: &Path| {
        for name in [".kafka_cleanshutdown", "recovery-point-offset-checkpoint"] {
            fs::remove_file(node.join(name)).unwrap();
        }
    };
    assert_eq!(
        audit_changed_copy("brokers/never-comes-up/gives-up-after-a-minute", remove).1,
        [""; 0]
    );
}

#[test]
fn leader_without_followers_names_connection_to_check() {
    let audit = audit_case("elections/leader-without-followers/same-winner/n1");
    let named: Vec<_> =
        fixes(problem(&audit, "leader-without-followers")).lines().map(numbers).collect();
    assert_eq!(named, [vec![2, 1], vec![3]]);
    assert!(matches!(Situation::from_audit(&audit), Situation::NoLeader { last: Some(last) }
            if last.offset == Offset(41)));
}

#[test]
fn controllers_must_be_super_users() {
    let with = |name: &str, change: (&str, &str)| {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, fs::read_to_string(case(name)).unwrap().replace(change.0, change.1))
            .unwrap();
        let properties = Some(ServerProperties::read_from_disk(file.path()).unwrap());
        audit(
            &open(&case("elections/authorizer-refuses-votes/node-0")),
            &AuditOptions { server_properties: properties, ..AuditOptions::default() },
        )
    };
    let refused = with("elections/authorizer-refuses-votes/admin-only.properties", ("", ""));
    assert_eq!(alarms(&refused), [(Error, "server-properties")]);
    assert!(fixes(problem(&refused, "server-properties")).contains("User:quorum"));
    assert!(!format!("{:?}", refused.rule_problems).contains("not-to-be-shown"));
    assert_eq!(
        alarms(&with("elections/authorizer-refuses-votes/with-quorum-user.properties", ("", ""))),
        [(Warning, "failed-elections")]
    );
    let over = |protocol| {
        with(
            "elections/authorizer-refuses-votes/with-quorum-user.properties",
            ("CONTROLLER:SASL_PLAINTEXT", protocol),
        )
    };
    assert!(
        fixes(problem(&over("CONTROLLER:PLAINTEXT"), "server-properties"))
            .contains("User:ANONYMOUS")
    );
    assert_eq!(alarms(&over("CONTROLLER:SSL")), [(Warning, "failed-elections")]);
}

#[test]
fn voters_fall_back_to_quorum_state() {
    let audit = audit_case("quorum/voter-only-in-quorum-state/voter");
    assert_eq!(audit.state.image().quorum().voter_ids(), [31, 32, 33].map(NodeId));
    assert_eq!(alarms(&audit), []);
}
