//! The right answers of tests/cases: what is to be said of each directory, and that nothing is said of near misses.

use crate::assessed::{
    alarms, assess_changed, assess_log, assess_only, assess_path, case, codes, describe, edits, evidence, find,
};
use crate::support::samples;
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::base::problem::Severity::{self, Error, Warning};
use kraftlens::internal::base::problem::{ConsequenceKind, Fix};
use kraftlens::internal::diagnosis::{DiagnoseOptions, Situation};
use kraftlens::internal::history::activity::Stop;
use kraftlens::internal::log::{Log, LogOptions, ServerProperties};
use kraftlens::internal::plan::{Action, Assessment, Condition, FileEdit, Safety};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

fn assess(name: &str) -> Assessment {
    assess_path(&case(name))
}

/// Errors and warnings that an expert would name, the first of them first.
const EXPECTED: &[(&str, &[(Severity, &str)])] = &[
    ("RF-01-cluster-that-was-stopped/one-node-stopped", &[]),
    ("RF-01-cluster-that-was-stopped/three-nodes-stopped", &[]),
    ("RF-01-cluster-that-was-stopped/one-broker-down", &[(Error, "broker-down")]),
    ("RF-01-cluster-that-was-stopped/stopped-while-one-was-down", &[(Error, "broker-down")]),
    ("RF-02-only-broker-is-stopped-not-gone/stopped", &[]),
    ("RF-02-only-broker-is-stopped-not-gone/gone-for-days", &[(Warning, "gone-broker")]),
    ("RF-03-pause-without-a-snapshot/off-for-three-hours", &[]),
    ("RF-03-pause-without-a-snapshot/five-hours-on", &[(Warning, "missing-snapshot")]),
    ("RF-04-epochs-below-the-log-start/trimmed", &[]),
    ("RF-04-epochs-below-the-log-start/entry-lost", &[(Warning, "side-file-mismatch")]),
    ("RF-05-leader-change-after-bootstrap-records/first-log-of-3.5", &[]),
    ("RF-05-leader-change-after-bootstrap-records/two-leaders", &[(Error, "leader-change-mismatch")]),
    ("RF-06-min-isr-above-the-replicas/one-replica", &[]),
    ("RF-06-min-isr-above-the-replicas/one-replica-3.6", &[(Error, "under-min-isr")]),
    ("RF-06-min-isr-above-the-replicas/two-are-down", &[(Error, "broker-down")]),
    ("RF-07-only-replica-came-back/one-replica", &[]),
    (
        "RF-07-only-replica-came-back/another-replica-elected",
        &[(Warning, "recovering-partition"), (Warning, "broker-down")],
    ),
    ("RF-08-metadata-log-left-out/without-its-log", &[(Error, "missing-end")]),
    ("RF-08-metadata-log-left-out/just-formatted", &[]),
    ("RF-09-log-without-its-end/end-is-missing", &[(Error, "missing-end")]),
    ("RF-09-log-without-its-end/votes-only", &[]),
    ("RF-10-checkpoint-ahead-of-its-log/only-voter", &[(Warning, "replaced-log")]),
    ("RF-10-checkpoint-ahead-of-its-log/one-of-three", &[]),
    ("RF-15-log-directories-further-down/collected", &[]),
    ("RF-15-log-directories-further-down/no-identity", &[(Error, "no-identity")]),
    ("RF-16-nothing-uncommitted-on-a-single-voter/one-voter", &[]),
    ("RF-17-odd-cluster-ids/empty", &[]),
    ("RF-18-brokers-at-one-address/one-address", &[(Error, "shared-endpoint")]),
    ("RF-18-brokers-at-one-address/one-host-three-ports", &[]),
    ("RF-19-fresh-node-with-an-empty-segment/fresh", &[]),
    ("KF-01-newest-segment-empty-and-elsewhere/rolled", &[]),
    ("KF-01-newest-segment-empty-and-elsewhere/two-empty-after-a-gap", &[(Error, "offset-gap")]),
    ("KF-01-newest-segment-empty-and-elsewhere/zeros-after-a-gap", &[(Error, "offset-gap")]),
    ("KF-01-newest-segment-empty-and-elsewhere/overlap", &[(Error, "offset-overlap")]),
    ("KF-01-newest-segment-empty-and-elsewhere/gap-covered", &[]),
    ("KF-03-one-unknown-record-among-good-ones/unknown-type", &[(Error, "unknown-record-type")]),
    ("KF-03-one-unknown-record-among-good-ones/unknown-tag", &[]),
    ("KF-04-level-too-old-for-the-software/level-6", &[(Warning, "old-metadata-version")]),
    ("KF-04-level-too-old-for-the-software/level-7", &[]),
    ("KF-05-audit-of-a-checkpoint-that-lacks-a-topic/equal", &[(Error, "broker-down")]),
    (
        "KF-05-audit-of-a-checkpoint-that-lacks-a-topic/topic-lost",
        &[(Error, "snapshot-differs"), (Warning, "broker-down")],
    ),
    ("KF-06-two-unfinished-checkpoints/older-is-better", &[(Error, "no-footer")]),
    ("KF-06-two-unfinished-checkpoints/newer-is-better", &[(Error, "no-footer")]),
    ("KF-07-values-that-brokers-ignore", &[(Warning, "ignored-broker-config")]),
    ("KF-08-voters-in-the-first-checkpoint/dynamic", &[]),
    ("KF-08-voters-in-the-first-checkpoint/static", &[]),
    ("KF-09-disks-in-the-wrong-machines/controller-4", &[]),
    ("KF-09-disks-in-the-wrong-machines/controller-5", &[(Error, "replaced-voter-directory")]),
    ("KF-09-disks-in-the-wrong-machines/controller-6", &[(Error, "replaced-voter-directory")]),
    ("KF-09-disks-in-the-wrong-machines/broker-21", &[(Error, "foreign-log-directory")]),
    ("KF-10-migration-state-that-skipped-its-steps/state-without-a-copy", &[(Warning, "skipped-migration")]),
    ("KF-10-migration-state-that-skipped-its-steps/finished-at-once", &[(Warning, "skipped-migration")]),
    ("KF-10-migration-state-that-skipped-its-steps/in-order", &[]),
    ("KF-22-a-voter-known-from-quorum-state/voter", &[]),
    ("KF-22-a-voter-known-from-quorum-state/stranger", &[(Warning, "unregistered-node")]),
    ("KF-24-severity-follows-the-start/zeros-after-a-roll", &[]),
    ("KF-24-severity-follows-the-start/type-in-snapshot", &[(Error, "unknown-record-type")]),
    ("NB-01-static-voters-gone-from-the-file/controller-0", &[]),
    ("NB-01-static-voters-gone-from-the-file/dynamic-0", &[]),
    ("NB-02-voters-under-names-of-an-old-domain/controller-1", &[]),
    ("NB-03-one-voter-left-of-three/controller-4", &[]),
    ("NB-04-two-of-three-run-and-none-leads/node-0", &[(Error, "replaced-voter-directory")]),
    ("NB-04-two-of-three-run-and-none-leads/node-2", &[]),
    ("NB-06-a-new-leader-every-few-minutes/controller-3", &[(Warning, "frequent-elections")]),
    ("NB-06-a-new-leader-every-few-minutes/rolled-once", &[]),
    ("NB-07-which-controller-is-active/broker-1", &[]),
    ("NB-08-scram-below-its-level/too-old", &[]),
    ("NB-08-scram-below-its-level/old-enough", &[]),
    ("NB-09-scram-between-the-controllers/never-elected", &[(Warning, "failed-elections")]),
    ("NB-09-scram-between-the-controllers/all-were-off-at-once", &[(Warning, "failed-elections")]),
    ("NB-10-a-topic-named-like-the-metadata/node-1", &[(Warning, "reserved-topic")]),
    ("NB-13-sound-disks-after-a-cold-start/controller-4", &[(Warning, "nobody-registered")]),
    ("BR-01-healthy-control-records/running", &[]),
    ("BR-05-directory-as-one-state/node", &[]),
    ("BR-07-state-of-an-old-cluster/node", &[]),
    ("BR-08-log-starts-above-zero/a", &[(Error, "state-before-unknown")]),
    ("BR-19-level-raised-then-downgraded/a-as-reported", &[]),
    ("BR-19-level-raised-then-downgraded/b-newer-record", &[(Error, "elr-without-feature")]),
    ("BR-14-snapshot-inside-a-batch", &[(Error, "snapshot-inside-batch")]),
    ("BR-43-effective-broker-config", &[]),
    ("BR-25-controllers-that-block-an-upgrade", &[(Warning, "gone-controller")]),
    ("BR-27-brokers-that-are-gone", &[(Warning, "gone-broker")]),
    ("BR-29-checkpoint-lost-controllers/level-14", &[]),
    ("BR-29-checkpoint-lost-controllers/level-16", &[(Warning, "snapshot-differs")]),
    ("BR-30-flapping-registration", &[(Warning, "flapping-node")]),
    ("BR-35-partition-without-topic-id/data", &[(Warning, "no-topic-id")]),
    (
        "BR-36-disk-against-metadata/data",
        &[
            (Error, "missing-replica"),
            (Warning, "not-a-replica"),
            (Warning, "orphan-directory"),
            (Warning, "recreated-topic"),
        ],
    ),
    ("BR-38-identity-mismatch/node-1001", &[(Error, "identity-mismatch")]),
    ("BR-38-identity-mismatch/node-1001/disk-a", &[]),
    // The metadata of a broker that has a replica, and no partition.
    ("RF-12-old-copy-beside-its-successors/one-left-behind/n1", &[]),
    ("BR-41-elr-and-min-isr/after-both", &[(Error, "under-min-isr"), (Error, "elr-min-isr")]),
    (
        "BR-42-leaderless-partitions",
        &[(Error, "broker-down"), (Error, "offline-partition"), (Warning, "recovering-partition")],
    ),
    ("BR-46-acls-and-every-record-type/every-type", &[]),
    ("BR-47-fresh-cluster", &[]),
    ("BR-50-idle-cluster-growth", &[]),
];

#[test]
fn cases_report_exactly_expected_alarms() {
    let mut wrong = String::new();
    for (case, right) in EXPECTED {
        let answer = assess(case);
        if alarms(&answer) != *right {
            wrong += &format!("{case}: right is {right:?}{}\n", describe(&answer));
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

/// One log directory of two, one of a release that tells no directories, and controllers in and out of the voters.
#[test]
fn partial_copies_of_real_nodes_raise_no_alarm() {
    let codes = |path: &str| codes(&assess_path(&samples().join(path)));
    for right in
        ["kafka-4.4.0-dynamic/broker-1/d1", "kafka-3.3.2-static/broker-1/d1", "kafka-4.4.0-dynamic/controller-3001"]
    {
        assert_eq!(codes(right), [""; 0], "{right}");
    }
    assert_eq!(codes("kafka-4.4.0-dynamic/controller-3003"), ["removed-controller"]);
}

/// BR-42: 0, 1 and 2 have no leader. 0 waits for broker 2; 3 led 1 last, and 5 is in the ELR of 2, whose ISR is 4.
#[test]
fn offline_partition_gets_matching_fix() {
    let answer = assess("BR-42-leaderless-partitions");
    let problem = |code: &str| find(&answer, code).unwrap();
    let offline = problem("broker-down").consequences.iter().find(|all| all.kind == ConsequenceKind::Offline).unwrap();
    assert_eq!((offline.partitions, offline.first.as_deref()), (1, Some("orders-0")));
    assert_eq!(answer.diagnosis.offline_count(), 3);
    let stuck = problem("offline-partition");
    let named: Vec<_> = stuck.affected.as_ref().unwrap().objects.iter().map(|object| &*object.name).collect();
    assert_eq!(named, ["orders-1", "orders-2"]);
    assert_eq!(stuck.fixes.len(), 2, "{:?}", stuck.fixes);
    // What loses nothing comes first.
    for (fix, (partition, leader)) in stuck.fixes.iter().zip([(2, 5), (1, 3)]) {
        let election = format!("--election-type unclean --topic orders --partition {partition}");
        assert!(fix.command.as_ref().unwrap().to_string().ends_with(&election), "{fix:?}");
        assert!(fix.action.contains(&format!("broker {leader}")), "{fix:?}");
    }
}

/// BR-41: a-0 and b-0 have one of three replicas in sync, and b-0 wants two.
#[test]
fn symptoms_are_counted_under_cause() {
    let answer = assess("BR-41-elr-and-min-isr/after-both");
    let cause = &answer.diagnosis.causes[0].problem;
    let out_of_sync = cause.consequences.iter().find(|all| all.kind == ConsequenceKind::OutOfSync).unwrap();
    assert_eq!((cause.code.as_str(), out_of_sync.partitions), ("under-min-isr", 2));
    let effect = find(&answer, "under-replicated-partition").unwrap();
    assert_eq!(effect.severity, Severity::Info);
    assert_eq!(effect.because.as_ref().unwrap().0, cause.location);
}

/// KF-06: Kafka loads the newer one, which has 5 of the 16 topics in one case and all of them in the other.
#[test]
fn fuller_of_two_unfinished_snapshots_is_used() {
    for (case, loads_fewer) in [("older-is-better", true), ("newer-is-better", false)] {
        let answer = assess(&format!("KF-06-two-unfinished-checkpoints/{case}"));
        let message = format!("{case}{}", describe(&answer));
        assert_eq!(answer.diagnosis.audited_state.image().topics().len(), 16, "{message}");
        let kafka = answer.diagnosis.causes[0].problem.kafka.as_deref().unwrap();
        assert_eq!(crate::support::has_facts(kafka, &["5", "16", "topics"]), loads_fewer, "{kafka}");
        let moves = |offset: &str| {
            let is_it = |path: &PathBuf| path.file_name().unwrap().to_str().unwrap().starts_with(offset);
            edits(&answer)
                .iter()
                .any(|(_, edit)| matches!(edit, FileEdit::MoveAway { paths } if paths.iter().any(is_it)))
        };
        assert!(!moves("00000000000000000500"), "{message}");
        assert!(!loads_fewer || answer.plan.safety == Safety::DoNotStart, "{message}");
    }
}

/// A configuration file is held against the quorum, and one that is right gets no problem.
#[test]
fn configuration_files_fit_their_quorum() {
    let cases = [
        (
            "NB-01-static-voters-gone-from-the-file/controller-0",
            "after-the-upgrade.properties",
            Some("server-properties"),
        ),
        ("NB-01-static-voters-gone-from-the-file/controller-0", "before-the-upgrade.properties", None),
        ("NB-01-static-voters-gone-from-the-file/dynamic-0", "after-the-upgrade.properties", None),
        (
            "NB-02-voters-under-names-of-an-old-domain/controller-1",
            "controller-1.properties",
            Some("server-properties"),
        ),
        ("NB-02-voters-under-names-of-an-old-domain/static-1", "static-1.properties", None),
        ("NB-05-a-static-quorum-that-was-scaled-out/node-0", "five.properties", Some("static-voters")),
        ("NB-05-a-static-quorum-that-was-scaled-out/node-0", "three.properties", None),
        ("NB-09-scram-between-the-controllers/never-elected", "controller-1.properties", Some("server-properties")),
    ];
    for (name, file, right) in cases {
        let path = case(name);
        let config = ServerProperties::read(&path.with_file_name(file)).unwrap();
        let answer = assess_only(evidence(&[path], &[config]), &DiagnoseOptions::default());
        let mut found = codes(&answer);
        found.retain(|code| *code != "failed-elections");
        assert_eq!(found, Vec::from_iter(right), "{name} {file}{}", describe(&answer));
    }
}

/// RF-01, RF-08, RF-19 and near misses.
#[test]
fn situation_matches_end_of_log() {
    let stopped = |case: &str| match assess(case).diagnosis.situation {
        Situation::Stopped { since, how: Stop::Clean, .. } => since.offset,
        other => panic!("{case}: {other:?}"),
    };
    assert_eq!(stopped("RF-01-cluster-that-was-stopped/one-node-stopped"), Offset(99));
    stopped("RF-01-cluster-that-was-stopped/three-nodes-stopped");
    stopped("RF-01-cluster-that-was-stopped/stopped-while-one-was-down");
    let running = assess("RF-01-cluster-that-was-stopped/one-broker-down").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers: 1, .. }), "{running:?}");
    // Broker 1 left, and the other two went on.
    let running = assess("RF-07-only-replica-came-back/another-replica-elected").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers: 2, .. }), "{running:?}");
    // Broker 1 registers again and again, and the other two are up.
    let running = assess("BR-30-flapping-registration").diagnosis.situation;
    assert!(matches!(running, Situation::Running { brokers: 2, .. }), "{running:?}");
    let gone = assess("RF-08-metadata-log-left-out/without-its-log").diagnosis.situation;
    assert_eq!(gone, Situation::LogGone);
    assert_eq!(assess("RF-08-metadata-log-left-out/just-formatted").diagnosis.situation, Situation::NeverStarted);
    assert_eq!(assess("RF-19-fresh-node-with-an-empty-segment/fresh").diagnosis.situation, Situation::AwaitingLeader);
}

/// Real clusters, each with what `history` tells of its last minutes: the offset at which the last broker left, and what
/// was wrong before.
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
    for (sample, last, right) in cases {
        let log = Arc::new(Log::open(&samples().join(sample), &LogOptions::default()).unwrap());
        // From the newest snapshot, and from as early as the log goes.
        let audit = kraftlens::internal::diagnosis::audit::audit(&log, &Default::default());
        let answer = assess_log(log);
        for situation in [&Situation::from_audit(&audit), &answer.diagnosis.situation] {
            match situation {
                Situation::Stopped { since, how: Stop::Clean, .. } => assert_eq!(since.offset.0, last, "{sample}"),
                other => panic!("{sample}: {other:?}"),
            }
        }
        assert_eq!(alarms(&answer), right, "{sample}");
    }
}

/// RF-01: that it was stopped comes first, unless something is up.
#[test]
fn headline_puts_shutdown_before_earlier_problems() {
    let begins_with_situation = |case: &str| {
        let answer = assess(case);
        answer.headline().starts_with(&answer.diagnosis.situation.describe())
    };
    assert!(begins_with_situation("RF-01-cluster-that-was-stopped/stopped-while-one-was-down"));
    assert!(!begins_with_situation("RF-01-cluster-that-was-stopped/one-broker-down"));
}

/// The partitions of a broker that is down are its consequences, and no problems of their own.
#[test]
fn cause_counts_its_consequences() {
    let first = |case: &str| assess(case).diagnosis.causes.remove(0).problem;
    let down = first("RF-01-cluster-that-was-stopped/one-broker-down");
    let counted: Vec<_> = down.consequences.iter().map(|all| (all.kind, all.partitions)).collect();
    assert_eq!(counted, [(ConsequenceKind::Offline, 1)]);
    assert_eq!(down.affected.unwrap().objects[0].location.offset, Some(Offset(42)));
    let shared = &first("RF-18-brokers-at-one-address/one-address").consequences[0];
    assert_eq!((shared.kind, shared.partitions), (ConsequenceKind::OutOfSync, 3));
}

#[test]
fn misnamed_log_is_renamed_back() {
    const EXPECTED: &str = "00000000000000000000.log";
    for (log, code, is_there) in [
        (Some("00000000000000000000.log.deleted"), "missing-end", true),
        (Some("0.log"), "missing-end", true),
        (Some("00000000000000000000 (1).log"), "misnamed-file", true),
        (None, "missing-end", false),
    ] {
        let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |node| {
            let segment = node.join("__cluster_metadata-0").join(EXPECTED);
            match log {
                Some(name) => fs::rename(&segment, segment.with_file_name(name)).unwrap(),
                None => fs::remove_file(segment).unwrap(),
            }
        });
        assert_eq!(alarms(&answer)[0], (Error, code), "{log:?}{}", describe(&answer));
        let renames = matches!(edits(&answer)[..], [(3001, FileEdit::Rename { to, .. })] if to.ends_with(EXPECTED));
        assert_eq!(renames, is_there, "{log:?}{}", describe(&answer));
        // The other voter cannot elect a leader without this one.
        assert_eq!(relies_on_others(&answer), !is_there, "{log:?}{}", describe(&answer));
    }
}

/// A snapshot under any name has the state of a cluster that ran.
#[test]
fn renamed_snapshot_is_not_never_started() {
    let dir = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let copied = dir.path().join("monday.checkpoint");
    fs::copy(sample.join("00000000000000000158-0000000001.checkpoint"), &copied).unwrap();
    let diagnosis = assess_path(&copied).diagnosis;
    assert!(matches!(diagnosis.situation, Situation::PartOfIt { .. }), "{:?}", diagnosis.situation);
}

/// KF-06, BR-12, BR-16: quorum-state or the log name one voter.
#[test]
fn single_controller_advice_does_not_rely_on_others() {
    for name in [
        "KF-06-two-unfinished-checkpoints/older-is-better",
        "RF-08-metadata-log-left-out/without-its-log",
        "BR-16-broker-epoch-mismatch/b-fence-unfence",
        "RF-04-epochs-below-the-log-start/entry-lost",
    ] {
        let answer = assess_changed(&case(name), |node| {
            // Without an identity, the log could be that of a broker.
            if !node.join("meta.properties").exists() {
                fs::write(node.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
            }
        });
        assert!(!answer.plan.steps.is_empty() && !relies_on_others(&answer), "{name}{}", describe(&answer));
    }
    // Nothing names the voters.
    assert!(relies_on_others(&assess("BR-08-log-starts-above-zero/b")));
}

fn relies_on_others(answer: &Assessment) -> bool {
    answer.plan.steps.iter().any(|step| match &step.action {
        Action::Inspect { .. } => true,
        Action::Fix { fix, .. } => matches!(fix.when, Some(Fix::WHEN_QUORUM_HAS_LEADER | Fix::WHEN_NO_LEADER)),
        _ => step.only_if.as_ref().is_some_and(|condition| *condition != Condition::LossAccepted),
    })
}
