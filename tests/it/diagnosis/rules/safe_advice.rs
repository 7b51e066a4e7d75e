//! Cases in which the usual advice is wrong, or in which a setting breaks the next start.

use super::{
    alarms, assert_alarms, audit_case, audit_records, fixes, open, problem, problems, reported,
    reported_objects,
};
use crate::cli::{arg, kraftlens};
use crate::support::builder::{T, cluster, config, partition};
use crate::support::{case, copy_dir, has_facts, numbers};
use kraftlens::internal::base::problem::Severity::{Error, Info, Warning};
use kraftlens::internal::diagnosis::Situation;
use kraftlens::internal::diagnosis::rule_runner::{AuditOptions, audit};
use kraftlens::internal::log::ServerProperties;

fn advice(name: &str, code: &str) -> String {
    fixes(problem(&audit_case(name), code))
}

fn with_properties(text: &str) -> AuditOptions {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    AuditOptions {
        server_properties: Some(ServerProperties::read_from_disk(file.path()).unwrap()),
        ..AuditOptions::default()
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn cases_report_expected_problems() {
    assert_alarms(&[
        ("configs/threads-raised-in-steps/from-8-to-40", &[(Warning, "refused-thread-count")]),
        ("configs/threads-raised-in-steps/from-8-to-12", &[]),
        ("configs/threads-raised-in-steps/40-in-a-snapshot", &[]),
        (
            "migration/controller-with-broker-id/id-3-twice",
            &[(Error, "shared-node-id"), (Warning, "migration-pending")],
        ),
        ("migration/controller-with-broker-id/own-ids", &[(Warning, "migration-pending")]),
        (
            "partitions/stalled-reassignment/old-replicas-behind",
            &[(Warning, "broker-down"), (Warning, "under-replicated-partition")],
        ),
        ("partitions/stalled-reassignment/old-replica-in-sync", &[(Warning, "broker-down")]),
        ("partitions/min-isr-too-high-and-replica-lags/one-lags", &[(Error, "under-min-isr")]),
        ("partitions/min-isr-too-high-and-replica-lags/all-in-sync", &[]),
        ("upgrades/broker-left-behind/ran-4.0", &[(Error, "unregistered-broker")]),
        ("upgrades/broker-left-behind/ran-4.1", &[(Error, "unregistered-broker")]),
        ("migration/nothing-copied/nothing-copied", &[(Warning, "skipped-migration")]),
        ("migration/nothing-copied/copied", &[]),
        (
            "security/bootstrap-user-never-created/user-never-created",
            &[(Warning, "missing-bootstrap-user")],
        ),
        ("security/bootstrap-user-never-created/user-created", &[]),
        ("upgrades/metadata-version-missing/written-by-4.2", &[(Error, "no-metadata-version")]),
        ("upgrades/metadata-version-missing/written-by-3.1", &[(Warning, "no-metadata-version")]),
        ("segments/fatal-or-harmless-damage/zeros-after-a-roll", &[]),
        (
            "segments/fatal-or-harmless-damage/zeros-in-the-middle",
            &[(Error, "zero-tail"), (Error, "offset-gap")],
        ),
        ("records/one-unknown-record/unknown-tag", &[]),
        ("security/scram-keys-of-wrong-length/keys-of-20-bytes", &[(Warning, "invalid-scram")]),
        ("security/scram-keys-of-wrong-length/keys-of-32-bytes", &[]),
        ("migration/rollback-with-high-epoch/epoch-1", &[]),
        ("security/password-from-previous-install/old-volume", &[]),
        ("security/password-from-previous-install/password-set-again", &[]),
        ("records/confluent-tags/confluent", &[]),
        ("records/confluent-tags/unknown-fork", &[]),
        ("brokers/advertise-localhost/localhost", &[(Warning, "under-replicated-partition")]),
        ("brokers/advertise-localhost/real-names", &[(Warning, "under-replicated-partition")]),
        ("brokers/advertise-localhost/localhost-in-sync", &[]),
    ]);
}

#[test]
fn thread_count_is_checked_against_server_properties() {
    let log = open(&case("configs/threads-raised-in-steps/from-8-to-40"));
    for (in_file, is_refused) in [(19, true), (20, false), (81, false), (82, true)] {
        let found = audit(&log, &with_properties(&format!("num.io.threads={in_file}")));
        assert_eq!(
            !reported_objects("refused-thread-count", &found).is_empty(),
            is_refused,
            "{in_file}"
        );
    }
}

#[test]
fn refused_default_thread_count_is_reported_once() {
    let keys =
        ["background.threads", "num.io.threads", "num.network.threads", "num.replica.fetchers"];
    let records: Vec<_> = (0..)
        .zip(cluster().into_iter().chain(keys.map(|key| config(4, "", key, Some("500")))))
        .collect();
    let found = audit_records(&records, &AuditOptions::default());
    assert_eq!(problem(&found, "refused-thread-count").subjects.count, keys.len() as u64);
}

#[test]
fn partition_on_two_unregistered_brokers_is_offline_once() {
    let records: Vec<_> = (0..)
        .zip(cluster().into_iter().chain([partition(T, 2, &[8, 9]).set("Leader", -1)]))
        .collect();
    let found = audit_records(&records, &AuditOptions::default());
    let consequences = problem(&found, "unregistered-broker").consequences.iter();
    let offline =
        consequences.filter(|one| one.kind.label() == "offline").map(|one| one.partition_count);
    assert_eq!(offline.collect::<Vec<_>>(), [1]);
}

#[test]
fn connection_limit_must_leave_room_for_nodes() {
    for (broker, key, value, is_lockout) in [
        ("", "max.connections", "1", true),
        ("", "max.connections", "1000", false),
        ("", "max.connections.per.ip", "1", true),
        ("", "max.connections.per.ip", "50", false),
        ("", "listener.name.external.max.connections", "0", false),
        ("1", "max.connections", "1", false),
    ] {
        let found = reported("connection-limit", &[config(4, broker, key, Some(value))]);
        assert_eq!(!found.is_empty(), is_lockout, "{broker} {key}={value}");
    }
    let records: Vec<_> = (0..)
        .zip(cluster().into_iter().chain([config(4, "", "max.connections", Some("1"))]))
        .collect();
    let found = audit_records(&records, &AuditOptions::default());
    // Real Kafka times out on any command, even before a restart.
    assert!(
        problem(&found, "connection-limit").fixes.iter().all(|fix| fix.command_to_run().is_none())
    );
}

#[test]
fn zk_broker_with_voter_id_gets_no_role_advice() {
    let file = "node.id=3\nprocess.roles=broker\ncontroller.quorum.voters=3@a:1,4@b:1,5@c:1";
    let found = audit(
        &open(&case("migration/controller-with-broker-id/id-3-twice")),
        &with_properties(file),
    );
    assert!(!alarms(&found).contains(&(Error, "server-properties")), "{:?}", found.rule_problems);
}

#[test]
fn fixes_match_what_kafka_accepts() {
    assert!(
        advice("partitions/stalled-reassignment/old-replica-in-sync", "broker-down")
            .contains("cancel")
    );
    let behind = advice("partitions/stalled-reassignment/old-replicas-behind", "broker-down");
    assert!(!behind.contains("cancel") && has_facts(&behind, &["stock-0", "8"]), "{behind}");
    assert!(
        problem(&audit_case("partitions/stalled-reassignment/old-replicas-behind"), "broker-down")
            .summary
            .contains("stock-0")
    );

    assert_eq!(
        reported_objects(
            "under-min-isr",
            &audit_case("partitions/min-isr-too-high-and-replica-lags/one-lags")
        ),
        ["stock-0: 2 3 3 5 2"]
    );
    assert!(
        !advice("partitions/min-isr-too-high-and-replica-lags/one-lags", "under-min-isr")
            .contains("add replicas")
    );
    assert!(
        advice("partitions/min-isr-above-replicas/one-replica-3.6", "under-min-isr")
            .contains("add replicas")
    );

    assert!(has_facts(
        &advice("upgrades/broker-left-behind/ran-4.0", "unregistered-broker"),
        &["4.1", "7"]
    ));
    assert_eq!(
        numbers(&advice("upgrades/broker-left-behind/ran-4.1", "unregistered-broker")),
        [0; 0]
    );

    assert_eq!(
        numbers(&advice("migration/rollback-with-high-epoch/epoch-412", "migration-dual-write")),
        [412]
    );
    assert_eq!(
        numbers(&advice("migration/rollback-with-high-epoch/epoch-1", "migration-dual-write")),
        [0; 0]
    );

    assert!(
        advice("brokers/advertise-localhost/localhost", "under-replicated-partition")
            .contains("localhost")
    );
    let real = advice("brokers/advertise-localhost/real-names", "under-replicated-partition");
    assert!(!real.contains("localhost") && !real.contains("disk"), "{real}");
}

#[test]
fn zero_segment_is_a_loss_only_if_another_file_shows_it() {
    let copy = tempfile::tempdir().unwrap();
    copy_dir(&case("segments/fatal-or-harmless-damage/zeros-after-a-roll"), copy.path());
    let severity = |code: &str| {
        let all = problems(&audit(&open(copy.path()), &AuditOptions::default()));
        all.iter().find(|problem| problem.code.as_str() == code).unwrap().severity
    };
    assert_eq!(severity("zero-tail"), Info);
    std::fs::write(copy.path().join("__cluster_metadata-0/00000000000000000033.log"), [0; 50_000])
        .unwrap();
    assert_eq!(severity("zero-tail"), Info);

    std::fs::write(copy.path().join("__cluster_metadata-0/00000000000000000090.snapshot"), "")
        .unwrap();
    assert_eq!(severity("missing-end"), Error);
}

#[test]
fn bootstrap_checkpoint_is_format_file() {
    assert_eq!(
        Situation::from_audit(&audit_case(
            "security/bootstrap-user-never-created/user-created/bootstrap.checkpoint"
        )),
        Situation::BootstrapFileOnly
    );
}

#[test]
fn scram_list_shows_when_and_how_set() {
    for (name, day, with) in
        [("old-volume", "2026-01-01", "format"), ("password-set-again", "2026-01-04", "alter")]
    {
        let ran = kraftlens([
            "list",
            "scram",
            arg(&case("security/password-from-previous-install/").join(name)),
            "--columns",
            "changed,setWith",
        ]);
        assert!(ran.out.contains(day) && ran.out.contains(with), "{name}: {}", ran.out);
    }
}
