//! Plans for the whole-cluster cases, which tests/data/cases/README.md describes.

use crate::assessed::assess_paths;
use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::{arg, kraftlens, only_cluster};
use crate::recover::Drill;
use crate::support::faulty_quorum::{assess_dir, follow};
use crate::support::{case, copy_dir, sweep};
use kraftlens::internal::base::ids::{NodeId, Offset, Timestamp};
use kraftlens::internal::base::problem::{Code, Severity};
use kraftlens::internal::diagnosis::DiagnoseOptions;
use kraftlens::internal::evidence::collect;
use kraftlens::internal::log::writer::{SnapshotWriter, snapshot_name};
use kraftlens::internal::log::{LogOptions, ServerProperties};
use kraftlens::internal::plan::{Action, Assessment, Condition, FileEdit, Safety, assess};
use kraftlens::internal::predict::AdminObject;
use std::collections::BTreeSet;
use std::fs;

fn alarms(assessment: &Assessment) -> Vec<(Code, Severity)> {
    assessment
        .diagnosis
        .actionable_causes()
        .map(|cause| (cause.problem.code, cause.problem.severity))
        .collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_fault_raises_one_alarm() {
    use Safety::{DoNotStart, Safe, Unknown};
    use Severity::{Error, Warning};
    for (name, code, severity, safety) in [
        (
            "quorum/one-voter-grown-to-three/first-epoch-differs",
            Code::SplitBrain,
            Error,
            DoNotStart,
        ),
        ("copies/all-lack-the-same-end/all-short", Code::MissingLogEnd, Error, DoNotStart),
        (
            "copies/all-lack-the-same-end/all-without-segments",
            Code::MissingLogEnd,
            Error,
            DoNotStart,
        ),
        ("copies/all-lack-the-same-end/all-emptied", Code::MissingLogEnd, Error, DoNotStart),
        ("copies/all-lack-the-same-end/one-short", Code::MissingLogEnd, Warning, Safe),
        (
            "disks/topic-deleted-while-broker-down/deleted-meanwhile",
            Code::BROKER_DOWN,
            Warning,
            Safe,
        ),
        ("disks/foreign-dir-beside-log-dir/stranger/disk2", Code::MissingLogEnd, Error, DoNotStart),
        (
            "segments/one-fault-many-symptoms/record-that-cannot-be-read",
            Code::BadRecord,
            Error,
            DoNotStart,
        ),
        (
            "segments/one-fault-many-symptoms/record-that-was-never-written",
            Code::UnknownPartition,
            Error,
            DoNotStart,
        ),
        ("segments/one-fault-many-symptoms/bootstrap-of-zeros", Code::BadSideFile, Error, Safe),
        ("segments/one-fault-many-symptoms/all-files-empty", Code::MissingLogEnd, Error, Unknown),
        ("elections/started-but-never-elected/no-leader", Code::NeverElected, Warning, Safe),
        ("elections/started-but-never-elected/two-ids", Code::ClusterIdMismatch, Error, Safe),
        ("snapshots/stale-value/stale", Code::SnapshotDiffersFromLog, Error, Safe),
        ("copies/node-reset-to-old-image", Code::RolledBackVoter, Warning, Safe),
        ("quorum/empty-disk-beside-a-lagging-one", Code::RecordsAtRisk, Error, Safe),
        ("quorum/only-controller-lost-its-disk/wiped", Code::ReformattedVoter, Error, Safe),
        ("snapshots/owned-by-root/one-file-of-root.tar", Code::WrongOwner, Error, Safe),
        (
            "migration/kraft-on-zookeeper-disk/as-zookeeper-left-it",
            Code::ZookeeperDirectory,
            Error,
            DoNotStart,
        ),
        (
            "migration/kraft-on-zookeeper-disk/formatted-over",
            Code::MissingLogEnd,
            Error,
            DoNotStart,
        ),
    ] {
        let assessment = assess_dir(&case(name));
        assert_eq!(
            (alarms(&assessment), assessment.plan.safety_of_given_nodes()),
            (vec![(code, severity)], safety),
            "{name}"
        );
    }
}

#[test]
fn near_misses_raise_no_alarm() {
    for name in [
        "quorum/one-voter-grown-to-three/first-record-differs",
        "disks/foreign-dir-beside-log-dir/second-disk",
        "disks/foreign-dir-beside-log-dir/second-disk/disk2",
        "elections/started-but-never-elected/only-formatted",
        "elections/started-but-never-elected/no-leader/node-4",
        "snapshots/stale-value/equal",
        "quorum/only-controller-lost-its-disk/kept",
        "snapshots/owned-by-root/one-owner.tar",
        "migration/kraft-on-zookeeper-disk/new-disk",
    ] {
        assert_eq!(alarms(&assess_dir(&case(name))), [], "{name}");
    }
}

#[test]
fn logs_that_never_met_are_not_started_together() {
    let assessment = assess_dir(&case("quorum/one-voter-grown-to-three/never-met"));
    assert_eq!(
        (alarms(&assessment)[0].0, assessment.plan.safety_of_given_nodes()),
        (Code::SplitBrain, Safety::DoNotStart)
    );
}

#[test]
fn unknown_topic_dir_is_announced_as_lost() {
    let assessment = assess_dir(&case("disks/topic-deleted-while-broker-down/never-known"));
    assert!(assessment.diagnosis.has_code(Code::BROKER_DOWN));
    assert!(alarms(&assessment).contains(&(Code::OrphanDirectory, Severity::Warning)));
    assert_eq!(
        assessment.plan.loss.replicas.iter().map(|replica| &replica.topic).collect::<Vec<_>>(),
        ["drafts"]
    );
}

#[test]
fn truncation_names_lost_objects() {
    let assessment = assess_dir(&case("segments/crc-mismatch"));
    let details = &assessment.diagnosis.causes[0].problem.notes;
    assert!(details.iter().any(|note| note.text().contains("topics audit")), "{details:?}");
}

#[test]
fn wiped_controller_gets_longest_broker_log() {
    let root = case("quorum/only-controller-lost-its-disk/wiped");
    let steps = assess_dir(&root).plan.steps;
    let edits = steps.iter().filter_map(|step| match &step.action {
        Action::Edit { edit, .. } => Some(edit),
        _ => None,
    });
    let [from, to] =
        ["broker-1", "controller-9"].map(|node| root.join(node).join("__cluster_metadata-0"));
    assert_eq!(edits.collect::<Vec<_>>(), [&FileEdit::CopyLog { from, to }]);
}

/// Kafka 4.4.0 reused producer ids after losing records that could not be read, and then dropped
/// new messages.
#[test]
fn loss_of_unreadable_records_endangers_new_messages() {
    let loss = |name| assess_dir(&case(name)).plan.loss;
    assert!(loss("copies/all-lack-the-same-end/all-short").may_reuse_ids_or_epochs);
    // These records only create a topic.
    let readable = loss("quorum/one-voter-grown-to-three/never-met");
    assert!(!readable.offsets.is_empty() && !readable.may_reuse_ids_or_epochs);
}

/// Broker 1 has one record more than broker 0.
#[test]
fn copying_a_log_asks_for_absent_brokers_first() {
    let root = case("quorum/only-controller-lost-its-disk/wiped");
    let asked = |nodes: &[&str]| {
        let steps =
            assess_paths(&nodes.iter().map(|node| root.join(node)).collect::<Vec<_>>()).plan.steps;
        let mut before_edits =
            steps.into_iter().take_while(|step| !matches!(step.action, Action::Edit { .. }));
        before_edits.find_map(|step| match step.action {
            Action::AuditWithBrokers { brokers } => Some(brokers),
            _ => None,
        })
    };
    assert_eq!(asked(&["broker-0", "controller-9"]), Some(vec![NodeId(1)]));
    assert_eq!(asked(&["broker-0", "broker-1", "controller-9"]), None);
}

/// Only node 1 has offsets 640 to 899. A second fault must not hide that.
#[test]
fn second_fault_does_not_hide_records_at_risk() {
    let with = |file: &str, change: &dyn Fn(&mut Vec<u8>)| {
        let temp = tempfile::tempdir().unwrap();
        copy_dir(&case("quorum/empty-disk-beside-a-lagging-one"), temp.path());
        let mut bytes = fs::read(temp.path().join(file)).unwrap();
        change(&mut bytes);
        fs::write(temp.path().join(file), bytes).unwrap();
        (assess_dir(temp.path()), temp)
    };
    let flip = |bytes: &mut Vec<u8>| {
        let position = bytes.len() * 9 / 10;
        bytes[position] ^= 1;
    };
    let add_voters = |bytes: &mut Vec<u8>| {
        *bytes = String::from_utf8_lossy(bytes)
            .replace("}]", r#"},{"voterId":4},{"voterId":5}]"#)
            .into_bytes();
    };
    for (assessment, _temp) in [
        with("controller-1/__cluster_metadata-0/00000000000000000000.log", &flip),
        with("controller-2/__cluster_metadata-0/quorum-state", &add_voters),
    ] {
        assert!(assessment.diagnosis.has_code(Code::RecordsAtRisk), "{:?}", alarms(&assessment));
        assert_eq!(follow(&assessment).started, [1, 2]);
    }
}

/// The nodes of a healthy cluster, to be damaged.
fn healthy_cluster() -> tempfile::TempDir {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&case("quorum/only-controller-lost-its-disk/kept"), temp.path());
    temp
}

#[test]
fn wiped_broker_differs_from_partial_copy() {
    let temp = healthy_cluster();
    let broker = temp.path().join("broker-1");
    let identity = fs::read(broker.join("meta.properties")).unwrap();
    fs::remove_dir_all(&broker).unwrap();
    fs::create_dir(&broker).unwrap();
    fs::write(broker.join("meta.properties"), identity).unwrap();
    assert!(
        !assess_dir(temp.path()).diagnosis.has_code(Code::MissingReplica),
        "this may be a copy of one file"
    );
    fs::write(broker.join(".lock"), "").unwrap();
    assert!(assess_dir(temp.path()).diagnosis.has_code(Code::MissingReplica));

    // A disk that is not mounted is an empty directory.
    fs::remove_dir_all(&broker).unwrap();
    fs::create_dir_all(broker.join("data")).unwrap();
    fs::write(broker.join("server.properties"), "node.id=1\nprocess.roles=broker\nlog.dirs=data\n")
        .unwrap();
    let assessment = assess_dir(temp.path());
    assert!(assessment.diagnosis.has_code(Code::MissingLogDir), "{:?}", alarms(&assessment));
}

#[test]
fn records_that_only_a_snapshot_has_are_at_risk() {
    let temp = healthy_cluster();
    let dir = temp.path().join("broker-1/__cluster_metadata-0");
    let end = assess_dir(temp.path()).cluster.best_node().log_end();
    let time = Timestamp(0);
    let mut snapshot = SnapshotWriter::new(end.0, time, time, &[]);
    snapshot.push(&crate::support::builder::feature("metadata.version", 25).to_bytes().unwrap());
    fs::write(dir.join(snapshot_name(end.1.plus(40), end.0)), snapshot.finish()).unwrap();
    assert!(assess_dir(temp.path()).diagnosis.has_code(Code::RecordsAtRisk));
}

#[test]
fn config_is_not_checked_against_log_that_plan_moves_away() {
    let config =
        ServerProperties::read_from_disk(&case("disks/two-metadata-dirs/node-1.properties"))
            .unwrap();
    let mut clusters =
        collect(&[case("disks/two-metadata-dirs/node-1")], &[config], &LogOptions::default())
            .clusters;
    let assessment = assess(clusters.remove(0), &DiagnoseOptions::default(), &()).unwrap();
    assert_eq!(alarms(&assessment), [(Code::TwoMetadataLogs, Severity::Error)]);
}

#[test]
fn only_what_one_side_lacks_is_lost() {
    assert_eq!(
        assess_dir(&case("quorum/one-voter-grown-to-three/first-epoch-differs")).plan.loss.objects,
        [AdminObject::Topic("drafts".into())]
    );
    assert!(
        assess_dir(&case("migration/controller-with-broker-id/disk-of-broker-2"))
            .plan
            .loss
            .is_empty()
    );
}

#[test]
fn wiped_controller_starts_before_brokers() {
    let assessment = assess_dir(&case("quorum/only-controller-lost-its-disk/wiped"));
    assert_eq!(crate::assessed::starts(&assessment), [vec![9], vec![0, 1]]);
}

/// In `c`, zeros follow offset 16, then a valid batch with offsets 20 and 21. Kafka 4.4.0 truncates
/// the log after 16.
#[test]
fn batch_after_the_damage_counts_as_lost() {
    let steps = assess_dir(&case("segments/zero-tail/c")).plan.steps;
    assert_eq!(
        steps.last().unwrap().only_if,
        Some(Condition::LeaderHasOffset { offset: Offset(21) })
    );

    // The damaged batch has offset 148, and the log continues to 268.
    let drill = Drill::new("corrupt-batch-single");
    for flags in [&[][..], &["--as-kafka"]] {
        let answer = only_cluster(&[&["audit", arg(&drill.path("node-1"))], flags].concat());
        assert_eq!(
            answer["plan"]["loss"]["offsets"],
            serde_json::json!([{"firstOffset": 148, "lastOffset": 268}]),
            "{flags:?}"
        );
    }
}

/// Controller 2 has deleted `shared`, so only controller 1 has its name.
#[test]
fn split_brain_names_a_deleted_topic() {
    let nodes =
        ["controller-1", "controller-2"].map(|node| case("copies/two-histories").join(node));
    let answer = assess_paths(&nodes);
    let sides = &crate::assessed::finding!(answer, SplitBrain).sides;
    assert_eq!(crate::assessed::ids(&answer.cluster, &sides.kept), [2]);
    assert!(
        sides.kept_changes.iter().any(|object| object.as_topic() == Some("shared")),
        "{sides:?}"
    );
    assert!(
        sides.other_changes.iter().all(|object| object.as_topic() != Some("shared")),
        "{sides:?}"
    );
}

/// The controllers and one disk each of brokers 4 and 5 are blank.
#[test]
fn lost_quorum_does_not_hide_blank_broker_disks() {
    let assessment = assess_dir(Drill::new("several-disks").root());
    let blank = assessment
        .diagnosis
        .causes
        .iter()
        .filter(|cause| cause.problem.code == Code::MissingLogDir);
    let ids: Vec<_> = blank
        .flat_map(|cause| &cause.nodes)
        .map(|node| assessment.cluster.nodes[*node].id())
        .collect();
    assert_eq!(ids, [Some(NodeId(4)), Some(NodeId(5))]);
}

/// Kafka 4.4.0 was started on an old backup, and renamed the newer topics and `orders-3` to
/// `-stray`.
#[test]
fn stray_that_the_metadata_never_had_is_an_error() {
    let assessment = assess_dir(Drill::new("backup-started-once").root());
    // The disks also have producer ids that the backup has yet to give out.
    assert_eq!(
        alarms(&assessment),
        [(Code::MetadataBehindData, Severity::Error), (Code::StrayDirectory, Severity::Error)]
    );
    let name =
        |path: &std::path::Path| path.file_name()?.to_str()?.split('.').next().map(str::to_owned);
    let strays = assessment.diagnosis.causes[1]
        .symptoms
        .iter()
        .filter_map(|stray| name(stray.location.file.as_ref()?));
    // Node 3 also has a stray of `clicks-0`, which the metadata has on broker 1.
    assert_eq!(
        Vec::from_iter(BTreeSet::from_iter(strays)),
        ["orders-3", "payments-0", "payments-1", "refunds-0"]
    );
}

/// No broker of Kafka 4.4.0 started in this drill, although all files are intact.
#[test]
fn verify_fails_on_a_config_that_stops_every_start() {
    let status = |drill: Drill, node| kraftlens(["verify", arg(&drill.path(node))]).status;
    assert_eq!(
        (status(Drill::new("config-lockout"), "node-2"), status(Drill::healthy(), "broker-4")),
        (1, 0)
    );
}

/// Kafka would accept the upgrade, and the other brokers would take over, but no broker could start
/// again.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn predictions_warn_of_an_error_that_audit_finds() {
    let locked_out = Drill::new("config-lockout");
    let healthy = case("brokers/cluster-stopped/three-nodes-stopped");
    for (root, warns) in [(arg(locked_out.root()), true), (arg(&healthy), false)] {
        for command in [&["whatif", root][..], &["preflight", root, "4.4"]] {
            let text = kraftlens(command);
            let json = kraftlens([command, &["-o", "json"]].concat());
            let audit = format!("kraftlens audit {root}");
            let mut below_answer = text.out.lines().skip(1).take_while(|line| !line.is_empty());
            assert_eq!(
                (below_answer.any(|line| line.contains(&audit)), json.err.contains(&audit)),
                (warns, warns),
                "{command:?}"
            );
        }
    }
}

#[test]
fn predictions_need_a_state_and_whatif_also_a_controller() {
    const SEGMENT: &str =
        "brokers/healthy-restarts/kafka-3.5.2/k3/__cluster_metadata-0/00000000000000000200.log";
    let cases = [
        ("quorum/one-voter-left-of-three/controller-4", true, true),
        ("copies/all-lack-the-same-end/all-emptied", true, true),
        ("quorum/one-voter-left-of-three", true, false),
        ("elections/majority-stopped/left-running", true, false),
        ("elections/scram-between-controllers/all-were-off-at-once", true, false),
        (SEGMENT, true, true),
        // One copy says nothing about the other voters.
        ("quorum/one-voter-left-of-three/controller-1", false, false),
        ("brokers/healthy-restarts/kafka-3.5.2/k3", false, false),
    ];
    for (name, whatif_refuses, preflight_refuses) in sweep::one_in(3, cases) {
        let path = case(name);
        let refuses = |args: &[&str]| {
            let ran = kraftlens(args);
            ran.status == 2 && ran.out.is_empty()
        };
        let actual = (refuses(&["whatif", arg(&path)]), refuses(&["preflight", arg(&path), "4.4"]));
        assert_eq!(actual, (whatif_refuses, preflight_refuses), "{name}");
    }
}

/// The file is that of broker 4, and the directory that of broker 5: for `whatif` that is no
/// mistake.
#[test]
fn suggested_commands_keep_the_server_properties() {
    let drill = Drill::healthy();
    let dir = drill.path("broker-5/data");
    let file = drill.path("broker-4/server.properties");
    // An ID that no node has is a problem, for which `info` suggests an audit.
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("node.id=4", "node.id=44")).unwrap();
    let flag = format!("--server-properties {}", arg(&file));
    for (command, count) in [("whatif", 1), ("info", 1)] {
        let ran = kraftlens([command, arg(&dir), "--server-properties", arg(&file)]);
        let suggestion = ran.out.lines().rfind(|line| line.contains("`kraftlens ")).unwrap();
        assert_eq!(suggestion.matches(&flag).count(), count, "{}", ran.out);
        assert_eq!(ran.out.contains("kraftlens audit"), command == "info", "{}", ran.out);
    }
}

#[test]
fn suggested_command_in_the_shell_keeps_the_server_properties() {
    let drill = Drill::healthy();
    let dir = drill.path("broker-5/data");
    let file = drill.path("broker-5/server.properties");
    let flag = format!("--server-properties {}", arg(&file));
    let ran = run_with_stdin(&["shell", arg(&dir)], format!("whatif {flag}\nwhatif\n").as_bytes());
    let hints = ran.out.lines().filter(|line| line.contains("kraftlens whatif"));
    assert_eq!(
        Vec::from_iter(hints.map(|line| line.contains(&flag))),
        [true, false],
        "{}",
        ran.out
    );
}
