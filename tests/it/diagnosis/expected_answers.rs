//! The expected diagnosis of each directory in tests/data/cases. Near misses must raise no alarm.

use crate::assessed::{
    alarms, assess_changed, assess_log, assess_only, assess_path, codes, describe, edits, evidence,
    find,
};
use crate::support::{case, samples, sweep};
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::base::problem::Severity::{self, Error, Warning};
use kraftlens::internal::base::problem::{ConsequenceKind, Fix};
use kraftlens::internal::diagnosis::{DiagnoseOptions, Situation};
use kraftlens::internal::history::shutdown::StopKind;
use kraftlens::internal::log::{Log, LogOptions, ServerProperties};
use kraftlens::internal::plan::{Action, Assessment, Condition, FileEdit, Safety};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

fn assess(name: &str) -> Assessment {
    assess_path(&case(name))
}

/// The errors and warnings to report, most important first. They are model-labelled.
const EXPECTED: &[(&str, &[(Severity, &str)])] = &[
    ("brokers/cluster-stopped/one-node-stopped", &[]),
    ("brokers/cluster-stopped/three-nodes-stopped", &[]),
    ("brokers/cluster-stopped/one-broker-down", &[(Error, "broker-down")]),
    ("brokers/cluster-stopped/stopped-while-one-was-down", &[(Error, "broker-down")]),
    ("brokers/only-broker-stopped/stopped", &[]),
    ("brokers/only-broker-stopped/gone-for-days", &[(Warning, "stale-broker")]),
    ("snapshots/none-during-downtime/off-for-three-hours", &[]),
    ("snapshots/none-during-downtime/five-hours-on", &[(Warning, "missing-snapshot")]),
    ("segments/leader-epochs-trimmed/trimmed", &[]),
    ("segments/leader-epochs-trimmed/entry-lost", &[(Warning, "side-file-mismatch")]),
    ("records/data-before-leader-change/first-log-of-3.5", &[]),
    ("records/data-before-leader-change/two-leaders", &[(Error, "leader-change-mismatch")]),
    ("partitions/min-isr-above-replicas/one-replica", &[]),
    ("partitions/min-isr-above-replicas/one-replica-3.6", &[(Error, "under-min-isr")]),
    ("partitions/min-isr-above-replicas/two-are-down", &[(Error, "broker-down")]),
    ("partitions/only-replica-came-back/one-replica", &[]),
    (
        "partitions/only-replica-came-back/another-replica-elected",
        &[(Warning, "recovering-partition"), (Warning, "broker-down")],
    ),
    ("disks/metadata-log-missing/without-its-log", &[(Error, "missing-end")]),
    ("disks/metadata-log-missing/just-formatted", &[]),
    ("segments/log-end-missing/end-is-missing", &[(Error, "missing-end")]),
    ("segments/log-end-missing/votes-only", &[]),
    ("snapshots/ahead-of-the-log/only-voter", &[(Warning, "replaced-log")]),
    ("snapshots/ahead-of-the-log/one-of-three", &[]),
    ("disks/nested-log-dirs/collected", &[]),
    ("disks/nested-log-dirs/no-identity", &[(Error, "no-identity")]),
    ("quorum/single-voter-commits-everything/one-voter", &[]),
    ("disks/odd-cluster-ids/empty", &[]),
    ("brokers/same-advertised-address/one-address", &[(Error, "shared-endpoint")]),
    ("brokers/same-advertised-address/one-host-three-ports", &[]),
    ("segments/empty-segment-on-new-node/fresh", &[]),
    ("segments/empty-newest-segment/rolled", &[]),
    ("segments/empty-newest-segment/two-empty-after-a-gap", &[(Error, "offset-gap")]),
    ("segments/empty-newest-segment/zeros-after-a-gap", &[(Error, "offset-gap")]),
    ("segments/empty-newest-segment/overlap", &[(Error, "offset-overlap")]),
    ("segments/empty-newest-segment/gap-covered", &[]),
    ("records/one-unknown-record/unknown-type", &[(Error, "unknown-record-type")]),
    ("records/one-unknown-record/unknown-tag", &[]),
    ("upgrades/level-too-old-for-kafka-4/level-6", &[(Warning, "old-metadata-version")]),
    ("upgrades/level-too-old-for-kafka-4/level-7", &[]),
    ("snapshots/topic-missing/equal", &[(Error, "broker-down")]),
    (
        "snapshots/topic-missing/topic-lost",
        &[(Error, "snapshot-differs"), (Warning, "broker-down")],
    ),
    ("snapshots/two-unfinished/older-is-better", &[(Error, "no-footer")]),
    ("snapshots/two-unfinished/newer-is-better", &[(Error, "no-footer")]),
    (
        "configs/values-that-brokers-ignore",
        &[(Warning, "static-config-drift"), (Warning, "ignored-broker-config")],
    ),
    ("quorum/voters-only-in-first-snapshot/dynamic", &[]),
    ("quorum/voters-only-in-first-snapshot/static", &[]),
    ("disks/in-the-wrong-machines/controller-4", &[]),
    ("disks/in-the-wrong-machines/controller-5", &[(Error, "replaced-voter-directory")]),
    ("disks/in-the-wrong-machines/controller-6", &[(Error, "replaced-voter-directory")]),
    ("disks/in-the-wrong-machines/broker-21", &[(Error, "foreign-log-directory")]),
    ("migration/skipped-steps/state-without-a-copy", &[(Warning, "skipped-migration")]),
    ("migration/skipped-steps/finished-at-once", &[(Warning, "skipped-migration")]),
    ("migration/skipped-steps/in-order", &[]),
    ("quorum/voter-only-in-quorum-state/voter", &[]),
    ("quorum/voter-only-in-quorum-state/stranger", &[(Warning, "unregistered-node")]),
    ("segments/fatal-or-harmless-damage/zeros-after-a-roll", &[]),
    ("segments/fatal-or-harmless-damage/type-in-snapshot", &[(Error, "unknown-record-type")]),
    ("quorum/static-voters-dropped-from-config/controller-0", &[]),
    ("quorum/static-voters-dropped-from-config/dynamic-0", &[]),
    ("quorum/voter-hostnames-changed/controller-1", &[]),
    ("quorum/one-voter-left-of-three/controller-4", &[]),
    ("quorum/two-of-three-run-and-none-leads/node-0", &[(Error, "replaced-voter-directory")]),
    ("quorum/two-of-three-run-and-none-leads/node-2", &[]),
    ("elections/new-leader-every-few-minutes/controller-3", &[(Warning, "frequent-elections")]),
    ("elections/new-leader-every-few-minutes/rolled-once", &[]),
    ("quorum/which-controller-is-active/broker-1", &[]),
    ("security/scram-needs-newer-level/too-old", &[]),
    ("security/scram-needs-newer-level/old-enough", &[]),
    ("elections/scram-between-controllers/never-elected", &[(Warning, "failed-elections")]),
    ("elections/scram-between-controllers/all-were-off-at-once", &[(Warning, "failed-elections")]),
    ("disks/topic-named-cluster-metadata/node-1", &[(Warning, "reserved-topic")]),
    ("elections/hang-after-cold-start/controller-4", &[(Warning, "no-registrations")]),
    ("snapshots/healthy-control-records/running", &[]),
    ("segments/three-segments-two-snapshots/node", &[]),
    ("segments/old-segments-deleted/node", &[]),
    ("segments/log-starts-above-zero/a", &[(Error, "state-before-unknown")]),
    ("upgrades/level-raised/a-as-reported", &[]),
    ("upgrades/level-raised/b-newer-record", &[(Error, "elr-without-feature")]),
    ("snapshots/ends-inside-a-batch", &[(Error, "snapshot-inside-batch")]),
    ("configs/static-default-and-override", &[]),
    ("upgrades/blocked-by-old-controllers", &[(Warning, "stale-controller")]),
    ("brokers/gone-but-registered", &[(Warning, "stale-broker")]),
    ("snapshots/controllers-missing/level-14", &[]),
    ("snapshots/controllers-missing/level-16", &[(Warning, "snapshot-differs")]),
    ("brokers/flapping-registration", &[(Warning, "flapping-node")]),
    ("disks/partition-without-topic-id/data", &[(Error, "no-topic-id")]),
    (
        "disks/partitions-differ-from-metadata/data",
        &[(Error, "missing-replica"), (Warning, "missing-replica"), (Warning, "orphan-directory")],
    ),
    ("disks/identity-mismatch/node-1001", &[(Error, "identity-mismatch")]),
    ("disks/identity-mismatch/node-1001/disk-a", &[]),
    // Only the metadata of a broker that has a replica, without partition directories.
    ("copies/old-cluster-beside-its-successor/one-left-behind/n1", &[]),
    ("partitions/elr-cleared/after-both", &[(Error, "under-min-isr"), (Error, "elr-min-isr")]),
    (
        "partitions/offline",
        &[(Error, "broker-down"), (Error, "offline-partition"), (Warning, "recovering-partition")],
    ),
    ("records/acls-and-every-type/every-type", &[(Warning, "stopping-broker")]),
    ("records/nearly-empty-cluster", &[]),
    ("segments/idle-log-of-no-ops", &[]),
    ("elections/dead-quorum-among-more-nodes/two-voters", &[(Warning, "failed-elections")]),
    ("elections/dead-quorum-among-more-nodes/three-voters", &[(Warning, "failed-elections")]),
    ("elections/dead-quorum-among-more-nodes/three-voters/n2", &[(Warning, "failed-elections")]),
    ("elections/dead-quorum-among-more-nodes/one-election", &[]),
    ("disks/largest-loss-comes-first/no-log-files", &[(Error, "no-segments")]),
    ("disks/largest-loss-comes-first/only-the-partition", &[(Error, "missing-replica")]),
    ("disks/largest-loss-comes-first/uneven", &[(Error, "missing-end")]),
    ("disks/largest-loss-comes-first/two-records-more", &[]),
    ("disks/copy-of-a-running-broker/copied-while-running", &[(Warning, "missing-replica")]),
    ("disks/copy-of-a-running-broker/stopped-in-order", &[(Error, "missing-replica")]),
    ("disks/copy-of-a-running-broker/complete", &[]),
    ("brokers/last-second-of-a-clean-stop/stopping", &[]),
    ("brokers/last-second-of-a-clean-stop/stopping/n3", &[]),
    ("brokers/last-second-of-a-clean-stop/ten-minutes-later", &[(Warning, "broker-down")]),
    ("disks/new-data-disk-beside-the-metadata/one-node", &[(Error, "absent-directory")]),
    ("disks/new-data-disk-beside-the-metadata/same-disk", &[]),
    ("disks/new-data-disk-beside-the-metadata/only-the-metadata", &[]),
    ("disks/no-free-byte/data", &[]),
    ("brokers/died-while-unfenced/dies-at-every-start", &[(Error, "failed-starts")]),
    ("brokers/died-while-unfenced/dies-at-every-start/n2", &[(Error, "failed-starts")]),
    ("brokers/only-node-died-while-unfenced/one-process", &[(Error, "failed-starts")]),
    ("brokers/only-node-died-while-unfenced/broker-elsewhere", &[]),
    ("brokers/died-while-unfenced/one-start", &[]),
    ("brokers/died-while-unfenced/came-up-again", &[]),
    ("disks/running-copy-with-an-empty-segment/one-node", &[(Warning, "missing-replica")]),
    ("disks/running-copy-with-an-empty-segment/three-nodes", &[(Warning, "missing-replica")]),
    ("disks/running-copy-with-an-empty-segment/stopped-in-order", &[(Error, "missing-replica")]),
    ("disks/only-node-without-log-files/no-topics", &[(Error, "no-segments")]),
    ("disks/only-node-without-log-files/topics", &[(Error, "no-segments")]),
    ("disks/only-node-without-log-files/topics-and-a-snapshot", &[(Error, "no-segments")]),
    ("disks/only-node-without-log-files/only-the-metadata-log", &[(Error, "missing-end")]),
    (
        "copies/missing-end-beside-a-trifle/one-message",
        &[(Error, "missing-end"), (Error, "missing-replica")],
    ),
    (
        "copies/missing-end-beside-a-trifle/one-voter-far-behind",
        &[(Error, "missing-end"), (Warning, "missing-end")],
    ),
    ("disks/epochs-without-messages/sound", &[]),
    ("disks/epochs-without-messages/restored", &[(Error, "outdated-disk")]),
    ("disks/strays-of-one-node/one-node", &[(Warning, "stray-directory")]),
    ("disks/strays-of-one-node/all-nodes", &[(Error, "stray-directory")]),
    (
        "quorum/combined-nodes-scaled-to-one/scaled-down",
        &[(Error, "lost-majority"), (Error, "broker-down")],
    ),
    (
        "quorum/combined-nodes-scaled-to-one/with-a-late-request",
        &[(Error, "lost-majority"), (Error, "broker-down")],
    ),
    ("quorum/combined-nodes-scaled-to-one/only-brokers", &[(Error, "broker-down")]),
    ("elections/one-of-two-voters-killed/one-was-killed", &[(Warning, "failed-elections")]),
    ("configs/small-segments-on-kafka-3/small-segments", &[]),
];

#[test]
fn cases_report_exactly_expected_alarms() {
    let mut wrong = String::new();
    for (case, expected) in sweep::one_in(9, EXPECTED) {
        let answer = assess(case);
        if alarms(&answer) != *expected {
            wrong += &format!("{case}: expected {expected:?}{}\n", describe(&answer));
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

/// One of two log directories (also of a release without directory ids), a voter, and a removed
/// voter.
#[test]
fn partial_copies_of_real_nodes_raise_no_alarm() {
    let codes = |path: &str| codes(&assess_path(&samples().join(path)));
    for node in [
        "kafka-4.4.0-dynamic/broker-1/d1",
        "kafka-3.3.2-static/broker-1/d1",
        "kafka-4.4.0-dynamic/controller-3001",
    ] {
        assert_eq!(codes(node), [""; 0], "{node}");
    }
    // This copy ends while broker 3, with the only replica of a partition, is shut down.
    assert_eq!(codes("kafka-4.4.0-dynamic/controller-3003"), ["removed-controller", "broker-down"]);
}

/// Partitions 0, 1 and 2 are offline. Partition 0 waits for broker 2. Partition 1 was last led by
/// broker 3. Partition 2 has broker 4 in its ISR and broker 5 in its ELR.
#[test]
fn offline_partition_gets_matching_fix() {
    let answer = assess("partitions/offline");
    let problem = |code: &str| find(&answer, code).unwrap();
    let offline = problem("broker-down")
        .consequences
        .iter()
        .find(|all| all.kind == ConsequenceKind::Offline)
        .unwrap();
    assert_eq!(
        (offline.partition_count, offline.first_partition.as_deref()),
        (1, Some("orders-0"))
    );
    assert_eq!(answer.diagnosis.offline_partition_count(), 3);
    let stuck = problem("offline-partition");
    let named: Vec<_> = stuck.subjects.listed.iter().map(|object| &*object.name).collect();
    assert_eq!(named, ["orders-1", "orders-2"]);
    assert_eq!(stuck.fixes.len(), 3, "{:?}", stuck.fixes);
    assert!(stuck.fixes[0].backup_contents().is_some());
    // The election that loses no data comes first.
    for (fix, (partition, leader)) in stuck.fixes[1..].iter().zip([(2, 5), (1, 3)]) {
        let election = format!("--election-type unclean --topic orders --partition {partition}");
        assert!(fix.command_to_run().unwrap().to_string().ends_with(&election), "{fix:?}");
        assert!(fix.text().contains(&format!("broker {leader}")), "{fix:?}");
    }
}

/// a-0 and b-0 have one of three replicas in sync, and the min ISR of b-0 is 2.
#[test]
fn symptoms_are_counted_under_cause() {
    let answer = assess("partitions/elr-cleared/after-both");
    let cause = &answer.diagnosis.causes[0].problem;
    let out_of_sync =
        cause.consequences.iter().find(|all| all.kind == ConsequenceKind::UnderReplicated).unwrap();
    assert_eq!((cause.code.as_str(), out_of_sync.partition_count), ("under-min-isr", 2));
    let effect = find(&answer, "under-replicated-partition").unwrap();
    assert_eq!(effect.severity, Severity::Info);
    assert_eq!(effect.caused_by.as_ref().unwrap().location, cause.location);
}

/// Kafka loads the newer snapshot, which has 5 of the 16 topics in one case and all of them in the
/// other.
#[test]
fn fuller_of_two_unfinished_snapshots_is_used() {
    for (case, loads_fewer) in [("older-is-better", true), ("newer-is-better", false)] {
        let answer = assess(&format!("snapshots/two-unfinished/{case}"));
        let message = format!("{case}{}", describe(&answer));
        assert_eq!(answer.diagnosis.audited_state.image().topics().len(), 16, "{message}");
        let kafka = answer.diagnosis.causes[0].problem.kafka_behavior.as_deref().unwrap();
        assert_eq!(
            crate::support::has_facts(kafka, &["5", "16", "topics"]),
            loads_fewer,
            "{kafka}"
        );
        let moves = |offset: &str| {
            let has_offset =
                |path: &PathBuf| path.file_name().unwrap().to_str().unwrap().starts_with(offset);
            edits(&answer).iter().any(|(_, edit)| {
                matches!(edit, FileEdit::MoveAway { paths }
                    if paths.iter().any(has_offset))
            })
        };
        assert!(!moves("00000000000000000500"), "{message}");
        assert!(
            !loads_fewer || answer.plan.safety_of_given_nodes() == Safety::DoNotStart,
            "{message}"
        );
    }
}

/// A config file is compared with the quorum. A correct file has no problem.
#[test]
fn configuration_files_fit_their_quorum() {
    let cases = [
        (
            "quorum/static-voters-dropped-from-config/controller-0",
            "after-the-upgrade.properties",
            Some("server-properties"),
        ),
        (
            "quorum/static-voters-dropped-from-config/controller-0",
            "before-the-upgrade.properties",
            None,
        ),
        (
            "quorum/static-voters-dropped-from-config/dynamic-0",
            "after-the-upgrade.properties",
            None,
        ),
        (
            "quorum/voter-hostnames-changed/controller-1",
            "controller-1.properties",
            Some("server-properties"),
        ),
        ("quorum/voter-hostnames-changed/static-1", "static-1.properties", None),
        ("quorum/static-quorum-scaled-out/node-0", "five.properties", Some("static-voters")),
        ("quorum/static-quorum-scaled-out/node-0", "three.properties", None),
        (
            "elections/scram-between-controllers/never-elected",
            "controller-1.properties",
            Some("server-properties"),
        ),
    ];
    for (name, file, expected) in cases {
        let path = case(name);
        let config = ServerProperties::read_from_disk(&path.with_file_name(file)).unwrap();
        let answer = assess_only(evidence(&[path], &[config]), &DiagnoseOptions::default());
        let mut found = codes(&answer);
        found.retain(|code| *code != "failed-elections");
        assert_eq!(found, Vec::from_iter(expected), "{name} {file}{}", describe(&answer));
    }
}
#[test]
fn situation_matches_end_of_log() {
    let stopped = |case: &str| match assess(case).diagnosis.situation {
        Situation::Stopped { since, how: StopKind::Clean, .. } => since.offset,
        other => panic!("{case}: {other:?}"),
    };
    assert_eq!(stopped("brokers/cluster-stopped/one-node-stopped"), Offset(99));
    stopped("brokers/cluster-stopped/three-nodes-stopped");
    stopped("brokers/cluster-stopped/stopped-while-one-was-down");
    let running = assess("brokers/cluster-stopped/one-broker-down").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers_up: 1, .. }), "{running:?}");
    // Broker 1 left, and the other two kept running.
    let running =
        assess("partitions/only-replica-came-back/another-replica-elected").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers_up: 2, .. }), "{running:?}");
    // Broker 1 registers again and again, and the other two are up.
    let running = assess("brokers/flapping-registration").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers_up: 2, .. }), "{running:?}");
    // No broker was fenced, but their processes have been replaced.
    let starting = assess("brokers/died-while-unfenced/one-start").diagnosis.situation;
    assert!(matches!(starting, Situation::Starting { .. }), "{starting:?}");
    let gone = assess("disks/metadata-log-missing/without-its-log").diagnosis.situation;
    assert_eq!(gone, Situation::LogMissing);
    assert_eq!(
        assess("disks/metadata-log-missing/just-formatted").diagnosis.situation,
        Situation::NeverStarted
    );
    assert_eq!(
        assess("segments/empty-segment-on-new-node/fresh").diagnosis.situation,
        Situation::AwaitingLeader
    );
}

/// Real clusters, each with the offset at which its last broker left (as `history` shows it) and
/// the problems that it had before the shutdown.
#[test]
fn stopped_clusters_are_audited_before_shutdown() {
    type Case = (&'static str, i64, &'static [(Severity, &'static str)]);
    let cases: [Case; 4] = [
        ("kafka-3.3.2-static/controller-3001", 110, &[]),
        // Broker 2 shut down and was unregistered, with the only replicas of two partitions.
        ("kafka-3.9.2-static/controller-3001", 259, &[(Error, "unregistered-broker")]),
        // Broker 3 was killed 40 seconds before the others shut down.
        ("kafka-4.3.1-dynamic/controller-3001", 7793, &[(Error, "broker-down")]),
        // Voter 3003 was removed while brokers shut down.
        ("kafka-4.4.0-dynamic/controller-3001", 213, &[]),
    ];
    for (sample, last, expected) in cases {
        let log = Arc::new(Log::open(&samples().join(sample), &LogOptions::default()).unwrap());
        // The diagnosis must find the same shutdown as a plain audit.
        let audit = kraftlens::internal::diagnosis::rule_runner::audit(&log, &Default::default());
        let answer = assess_log(log);
        for situation in [&Situation::from_audit(&audit), &answer.diagnosis.situation] {
            match situation {
                Situation::Stopped { since, how: StopKind::Clean, .. } => {
                    assert_eq!(since.offset.0, last, "{sample}")
                }
                other => panic!("{sample}: {other:?}"),
            }
        }
        assert_eq!(alarms(&answer), expected, "{sample}");
    }
}

/// The headline begins with the shutdown, unless a broker is still running.
#[test]
fn headline_puts_shutdown_before_earlier_problems() {
    let begins_with_situation = |case: &str| {
        let answer = assess(case);
        answer.headline().starts_with(&answer.diagnosis.situation.describe())
    };
    assert!(begins_with_situation("brokers/cluster-stopped/stopped-while-one-was-down"));
    assert!(!begins_with_situation("brokers/cluster-stopped/one-broker-down"));
}

/// The affected partitions of a broker that is down are reported as its consequences, not as
/// separate problems.
#[test]
fn cause_counts_its_consequences() {
    let first = |case: &str| assess(case).diagnosis.causes.remove(0).problem;
    let down = first("brokers/cluster-stopped/one-broker-down");
    let counted: Vec<_> =
        down.consequences.iter().map(|all| (all.kind, all.partition_count)).collect();
    assert_eq!(counted, [(ConsequenceKind::Offline, 1)]);
    assert_eq!(down.subjects.listed[0].location.offset, Some(Offset(42)));
    let shared = &first("brokers/same-advertised-address/one-address").consequences[0];
    assert_eq!((shared.kind, shared.partition_count), (ConsequenceKind::UnderReplicated, 3));
}

#[test]
fn misnamed_log_is_renamed_back() {
    const EXPECTED: &str = "00000000000000000000.log";
    for (log, code, is_renamed) in [
        (Some("00000000000000000000.log.deleted"), "missing-end", true),
        (Some("0.log"), "missing-end", true),
        (Some("00000000000000000000 (1).log"), "misnamed-file", true),
        (None, "missing-end", false),
    ] {
        let answer =
            assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |node| {
                let segment = node.join("__cluster_metadata-0").join(EXPECTED);
                match log {
                    Some(name) => fs::rename(&segment, segment.with_file_name(name)).unwrap(),
                    None => fs::remove_file(segment).unwrap(),
                }
            });
        assert_eq!(alarms(&answer)[0], (Error, code), "{log:?}{}", describe(&answer));
        let renames = matches!(edits(&answer)[..], [(3001, FileEdit::Rename { to, .. })]
            if to.ends_with(EXPECTED));
        assert_eq!(renames, is_renamed, "{log:?}{}", describe(&answer));
        // The other voter cannot elect a leader without this one.
        assert_eq!(relies_on_others(&answer), !is_renamed, "{log:?}{}", describe(&answer));
    }
}

/// A snapshot under any file name is recognized as the state of a cluster that has run.
#[test]
fn renamed_snapshot_is_not_never_started() {
    let dir = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let copied = dir.path().join("monday.checkpoint");
    fs::copy(sample.join("00000000000000000158-0000000001.checkpoint"), &copied).unwrap();
    let diagnosis = assess_path(&copied).diagnosis;
    assert!(
        matches!(diagnosis.situation, Situation::SingleFile { .. }),
        "{:?}",
        diagnosis.situation
    );
}

/// In these cases, quorum-state or the log shows that there is only one voter.
#[test]
fn single_controller_advice_does_not_rely_on_others() {
    for name in [
        "snapshots/two-unfinished/older-is-better",
        "disks/metadata-log-missing/without-its-log",
        "records/broker-epoch-mismatch/b-fence-unfence",
        "segments/leader-epochs-trimmed/entry-lost",
    ] {
        let answer = assess_changed(&case(name), |node| {
            // Without an identity, the log could be that of a broker.
            if !node.join("meta.properties").exists() {
                fs::write(node.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n")
                    .unwrap();
            }
        });
        assert!(
            !answer.plan.steps.is_empty() && !relies_on_others(&answer),
            "{name}{}",
            describe(&answer)
        );
    }
    // Here the voters are unknown.
    assert!(relies_on_others(&assess("segments/log-starts-above-zero/b")));
}

fn relies_on_others(answer: &Assessment) -> bool {
    answer.plan.steps.iter().any(|step| match &step.action {
        Action::AuditWithVoters { .. } => true,
        Action::Fix { .. } => {
            let has_leader = Condition::Other { clause: Fix::WHEN_QUORUM_HAS_LEADER };
            step.only_if == Some(Condition::NoLeader) || step.only_if == Some(has_leader)
        }
        _ => !matches!(
            step.only_if,
            None | Some(Condition::LossAccepted | Condition::ConfigsUnchanged)
        ),
    })
}
