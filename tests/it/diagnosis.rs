//! The right answers of tests/cases: what is to be said of each directory, and that nothing is said of near misses.

use crate::cli::{arg, kraftlens};
use crate::support::{project, samples, walk};
use kraftlens::activity::Stop;
use kraftlens::audit::{Audit, Effort, Parameters};
use kraftlens::diagnosis::{Diagnosis, Situation};
use kraftlens::ids::Offset;
use kraftlens::log::{Log, Options};
use kraftlens::problem::Fix;
use kraftlens::problem::Severity::{self, Error, Warning};
use std::path::Path;
use std::sync::Arc;

/// A first look, as `info` and the browser take one.
fn look(case: &str) -> (Audit, Diagnosis) {
    look_with(case, Effort::First)
}

fn look_with(case: &str, effort: Effort) -> (Audit, Diagnosis) {
    look_at(&project().join("tests/cases").join(case), effort)
}

fn look_at(path: &Path, effort: Effort) -> (Audit, Diagnosis) {
    let log = Log::open(path, &Options::default()).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let audit = kraftlens::diagnosis::look(&Arc::new(log), &Parameters::default(), effort, &());
    let audit = audit.expect("nothing stops it");
    let diagnosis = Diagnosis::of(&audit);
    (audit, diagnosis)
}

/// Errors and warnings that an expert would name, the first of them first.
const RIGHT: &[(&str, &[(Severity, &str)])] = &[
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
    ("KF-03-one-unknown-record-among-good-ones/unknown-tag", &[(Warning, "unknown-tag")]),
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
    ("KF-10-migration-state-that-skipped-its-steps/in-order", &[(Warning, "migration-dual-write")]),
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
    ("BR-38-identity-mismatch/node-1003/disk-a", &[(Error, "identity-mismatch")]),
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
fn what_an_expert_would_name_and_nothing_else() {
    let mut wrong = String::new();
    for (case, right) in RIGHT {
        let (_, diagnosis) = look(case);
        let found: Vec<_> =
            diagnosis.problems.iter().map(|cause| (cause.problem.severity, cause.problem.code.as_str())).collect();
        if found != *right {
            let words: Vec<_> = diagnosis.problems.iter().map(|cause| &cause.problem.summary).collect();
            wrong += &format!("{case}: {found:?}\n  right: {right:?}\n  {words:?}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

/// One log directory of two, one of a release that tells no directories, and controllers in and out of the voters.
#[test]
fn disks_of_real_nodes_are_judged_by_what_is_here() {
    let codes = |path: &str| {
        let (_, diagnosis) = look_at(&samples().join(path), Effort::First);
        diagnosis.problems.iter().map(|cause| cause.problem.code.to_string()).collect::<Vec<_>>()
    };
    for right in
        ["kafka-4.4.0-dynamic/broker-1/d1", "kafka-3.3.2-static/broker-1/d1", "kafka-4.4.0-dynamic/controller-3001"]
    {
        assert_eq!(codes(right), [""; 0], "{right}");
    }
    assert_eq!(codes("kafka-4.4.0-dynamic/controller-3003"), ["removed-controller"]);
}

/// `info`, the browser and `audit` judge the same state by the same rules.
#[test]
fn a_first_look_finds_what_a_full_one_does() {
    for (case, _) in RIGHT {
        let (first, full) = (look_with(case, Effort::First), look_with(case, Effort::Full));
        assert_eq!(first.1, full.1, "{case}");
        assert_eq!(first.0.shown().image().provenance(), full.0.shown().image().provenance(), "{case}");
    }
}

/// BR-42: 0, 1 and 2 have no leader. 0 waits for broker 2; 3 led 1 last, and 5 is in the ELR of 2, whose ISR is 4.
#[test]
fn a_partition_without_a_leader_gets_the_step_that_helps_it() {
    let (_, diagnosis) = look("BR-42-leaderless-partitions");
    let problem = |code: &str| {
        let found = diagnosis.problems.iter().find(|cause| cause.problem.code.as_str() == code);
        &found.unwrap_or_else(|| panic!("{code}")).problem
    };
    let offline = problem("broker-down").consequences.iter().find(|follows| follows.kind.label() == "offline").unwrap();
    assert_eq!((offline.partitions, offline.first.as_deref()), (1, Some("orders-0")));
    assert_eq!(diagnosis.problems[0].offline, 3);
    let stuck = problem("offline-partition");
    let named: Vec<_> = stuck.evidence.as_ref().unwrap().objects.iter().map(|object| &*object.object).collect();
    assert_eq!(named, ["orders-1", "orders-2"]);
    let command = |partition: i32| format!("--election-type unclean --topic orders --partition {partition}");
    let steps: Vec<_> =
        stuck.fixes.iter().map(|fix| format!("{}: {}", fix.action, fix.command.as_ref().unwrap())).collect();
    assert_eq!(steps.len(), 2, "{steps:?}");
    // What loses nothing comes first.
    for (step, partition, leader) in [(&steps[0], 2, '5'), (&steps[1], 1, '3')] {
        assert!(step.ends_with(&command(partition)) && step.contains(&format!("broker {leader}")), "{step}");
    }
}

/// BR-41: a-0 and b-0 have one of three replicas in sync, and b-0 wants two.
#[test]
fn what_follows_from_a_problem_is_counted_there() {
    let (audit, diagnosis) = look("BR-41-elr-and-min-isr/after-both");
    let cause = &diagnosis.problems[0].problem;
    let out_of_sync = cause.consequences.iter().find(|follows| follows.kind.label() == "out of sync").unwrap();
    assert_eq!((cause.code.as_str(), out_of_sync.partitions), ("under-min-isr", 2));
    let effect = audit.ruled.iter().find(|problem| problem.code.as_str() == "under-replicated-partition").unwrap();
    assert_eq!(effect.severity, Severity::Info);
    assert_eq!(effect.because.as_ref().unwrap().0, cause.place);
}

/// KF-06: Kafka loads 5 of the 16 topics, and the older snapshot is the only file with all of them.
#[test]
fn what_a_node_lacks_that_starts_from_a_part_of_a_snapshot() {
    let (audit, diagnosis) = look("KF-06-two-unfinished-checkpoints/older-is-better");
    assert_eq!(audit.loads, Some((5, 16)));
    let steps = &diagnosis.problems[0].problem.fixes;
    assert!(steps.iter().any(|step| step.action.contains("starts from 00000000000000000500-0000000003")), "{steps:?}");
    assert_eq!(look("KF-06-two-unfinished-checkpoints/newer-is-better").0.loads, None);
}

/// KF-06: of two snapshots without a footer the one that lost less is shown.
#[test]
fn the_snapshot_that_lost_less_is_shown() {
    for case in ["older-is-better", "newer-is-better"] {
        let (audit, diagnosis) = look(&format!("KF-06-two-unfinished-checkpoints/{case}"));
        assert_eq!(audit.state.image().topics().iter().count(), 16, "{case}");
        let first = &diagnosis.problems[0].problem;
        assert_eq!((first.severity, first.code.as_str()), (Error, "no-footer"), "{case}");
        assert!(
            !first.fixes.iter().any(|step| step.action.contains("move 00000000000000000500")),
            "{case}: {:?}",
            first.fixes
        );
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
    for (case, file, right) in cases {
        let path = project().join("tests/cases").join(case);
        let file = path.parent().unwrap().join(file);
        let ran = kraftlens([
            "audit",
            arg(&path),
            "--server-properties",
            arg(&file),
            "--format",
            "json",
            "--ignore",
            "failed-elections",
        ]);
        let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        let all = answer["copies"][0]["problems"].as_array().unwrap().iter();
        let grave: Vec<_> =
            all.filter(|problem| problem["severity"] != "info").map(|problem| &problem["code"]).collect();
        assert_eq!(grave, Vec::from_iter(right), "{case} {}: {}", file.display(), ran.out);
    }
}

/// RF-01, RF-08, RF-19 and near misses.
#[test]
fn how_the_cluster_was_when_its_log_ended() {
    let stopped = |case: &str| match look(case).1.situation {
        Situation::Stopped { since, how: Stop::Clean, .. } => since.offset,
        other => panic!("{case}: {other:?}"),
    };
    assert_eq!(stopped("RF-01-cluster-that-was-stopped/one-node-stopped"), Offset(99));
    stopped("RF-01-cluster-that-was-stopped/three-nodes-stopped");
    stopped("RF-01-cluster-that-was-stopped/stopped-while-one-was-down");
    let running = look("RF-01-cluster-that-was-stopped/one-broker-down").1.situation;
    assert!(matches!(running, Situation::Running { brokers: 1, .. }), "{running:?}");
    // Broker 1 left, and the other two went on.
    let running = look("RF-07-only-replica-came-back/another-replica-elected").1.situation;
    assert!(matches!(running, Situation::Running { brokers: 2, .. }), "{running:?}");
    // Broker 1 registers again and again, and the other two are up.
    let running = look("BR-30-flapping-registration").1.situation;
    assert!(matches!(running, Situation::Running { brokers: 2, .. }), "{running:?}");
    let gone = look("RF-08-metadata-log-left-out/without-its-log").1.situation;
    assert_eq!(gone, Situation::LogGone);
    assert_eq!(look("RF-08-metadata-log-left-out/just-formatted").1.situation, Situation::NeverStarted);
    assert_eq!(look("RF-19-fresh-node-with-an-empty-segment/fresh").1.situation, Situation::AwaitingLeader);
}

/// Real clusters, each with what `history` tells of its last minutes: the offset at which the last broker left, and what
/// was wrong before.
#[test]
fn real_clusters_are_judged_by_how_they_were_before_their_stop() {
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
        let path = project().join("sample-snapshots").join(sample);
        let log = Arc::new(Log::open(&path, &Options::default()).unwrap());
        // From the newest snapshot, and from as early as the log goes.
        let looked = kraftlens::audit::look(&log, &Parameters::default(), Effort::Full, &()).unwrap();
        for audit in [looked, kraftlens::audit::audit(&log, &Parameters::default())] {
            let Diagnosis { situation, problems, .. } = Diagnosis::of(&audit);
            match situation {
                Situation::Stopped { since, how: Stop::Clean, .. } => {
                    assert_eq!(since.offset, Offset(last), "{sample}")
                }
                other => panic!("{sample}: {other:?}"),
            }
            let found: Vec<_> = problems.iter().map(|c| (c.problem.severity, c.problem.code.as_str())).collect();
            assert_eq!(found, right, "{sample}");
        }
    }
}

/// RF-01: that it was stopped comes first, unless something is up.
#[test]
fn a_stop_is_told_before_what_was_wrong_until_then() {
    let begins_with_situation = |case: &str| {
        let (_, diagnosis) = look(case);
        diagnosis.headline().starts_with(&diagnosis.situation.words())
    };
    assert!(begins_with_situation("RF-01-cluster-that-was-stopped/stopped-while-one-was-down"));
    assert!(!begins_with_situation("RF-01-cluster-that-was-stopped/one-broker-down"));
}

/// The partitions of a broker that is down are its consequences, and no problems of their own.
#[test]
fn a_cause_has_its_consequences_counted() {
    let (audit, diagnosis) = look("RF-01-cluster-that-was-stopped/one-broker-down");
    let counted = |diagnosis: &Diagnosis| {
        let all = diagnosis.problems[0].problem.consequences.iter();
        all.map(|follows| (follows.kind.label(), follows.partitions)).collect::<Vec<_>>()
    };
    assert_eq!(counted(&diagnosis), [("offline", 1)]);
    assert_eq!(diagnosis.problems[0].problem.evidence.as_ref().unwrap().objects[0].place.offset, Some(Offset(42)));
    assert!(audit.shutdown.is_none());
    let (_, address) = look("RF-18-brokers-at-one-address/one-address");
    assert_eq!(counted(&address)[0], ("out of sync", 3));
}

/// A copy of a node whose log has another name, or none for no log.
fn renamed(log: Option<&str>) -> tempfile::TempDir {
    let copy = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001");
    for file in walk(&sample) {
        let name = file.strip_prefix(&sample).unwrap();
        let name = match (name.extension().is_some_and(|end| end == "log"), log) {
            (true, None) => continue,
            (true, Some(log)) => name.with_file_name(log),
            (false, _) => name.to_owned(),
        };
        std::fs::create_dir_all(copy.path().join(&name).parent().unwrap()).unwrap();
        std::fs::copy(&file, copy.path().join(name)).unwrap();
    }
    copy
}

#[test]
fn a_log_under_another_name_gets_its_name_back() {
    const RIGHT: &str = "00000000000000000000.log";
    for (log, code, is_there) in [
        (Some("00000000000000000000.log.deleted"), "missing-end", true),
        (Some("0.log"), "missing-end", true),
        (Some("00000000000000000000 (1).log"), "misnamed-file", true),
        (None, "missing-end", false),
    ] {
        let node = renamed(log);
        let (_, diagnosis) = look_at(node.path(), Effort::First);
        let first = &diagnosis.problems[0].problem;
        assert_eq!((first.code.as_str(), first.severity), (code, Error), "{log:?}");
        assert_eq!(first.fixes[0].action.contains(RIGHT), is_there, "{log:?}: {:?}", first.fixes);
    }
}

/// A snapshot under any name has the state of a cluster that ran.
#[test]
fn a_snapshot_without_its_name_is_no_node_that_never_started() {
    let folder = tempfile::tempdir().unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let copied = folder.path().join("monday.checkpoint");
    std::fs::copy(sample.join("00000000000000000158-0000000001.checkpoint"), &copied).unwrap();
    let (_, diagnosis) = look_at(&copied, Effort::First);
    assert!(matches!(diagnosis.situation, Situation::PartOfIt { .. }), "{:?}", diagnosis.situation);
}

/// KF-06, BR-12, BR-16: quorum-state or the log name one voter.
#[test]
fn the_only_controller_is_not_told_what_others_may_do() {
    for case in [
        "KF-06-two-unfinished-checkpoints/older-is-better",
        "RF-08-metadata-log-left-out/without-its-log",
        "BR-16-broker-epoch-mismatch/b-fence-unfence",
        "RF-04-epochs-below-the-log-start/entry-lost",
    ] {
        let (_, diagnosis) = look(case);
        let steps = &diagnosis.problems[0].problem.fixes;
        assert!(!steps.is_empty(), "{case}");
        assert!(steps.iter().all(|step| step.when.is_none()), "{case}: {steps:?}");
        assert!(!steps.iter().any(|step| step.action.contains("controllers")), "{case}: {steps:?}");
    }
    // Nothing names the voters.
    let (_, diagnosis) = look("BR-08-log-starts-above-zero/b");
    assert!(diagnosis.problems[0].problem.fixes.iter().any(|step| step.when == Some(Fix::LED)));
}
