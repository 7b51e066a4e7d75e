//! Log directories of the cases, the samples, and a small broker with one fault at a time. The
//! expected startup behavior was observed by starting Kafka 4.4.0 on disks with the same faults.

use crate::assessed::{
    assess_changed, assess_only, assess_path, assess_paths, describe, evidence, find,
};
use crate::support::builder::{
    D1, D2, T, U, broker, config, feature, partition, partition_change, topic, write,
};
use crate::support::{case, copy_dir, samples};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::base::problem::{Problem, Severity, StartupEffect};
use kraftlens::internal::diagnosis::{DiagnoseOptions, Scope};
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::log::writer::BatchWriter;
use kraftlens::internal::plan::Assessment;
use kraftlens::internal::predict::ReplicaRecovery;
use kraftlens::internal::predict::partition_dirs::DirClassification;
use kraftlens::internal::record::{RecordBuilder, record};
use std::fs;

/// The name and classification of each partition directory.
fn classifications(answer: &Assessment) -> Vec<(&str, DirClassification)> {
    let nodes = answer.cluster.nodes.iter().zip(&answer.diagnosis.outcome.nodes);
    let dirs =
        nodes.flat_map(|(node, start)| node.log_dirs.iter().zip(&start.dirs.classifications));
    let found = dirs.flat_map(|(dir, classifications)| dir.partitions.iter().zip(classifications));
    found.map(|(found, classification)| (&*found.name, *classification)).collect()
}

/// The name and class of each partition directory, and what Kafka does with it.
fn dirs(answer: &Assessment) -> Vec<[&str; 3]> {
    classifications(answer)
        .into_iter()
        .map(|(name, own)| [name, own.class.name(), own.action.name()])
        .collect()
}

/// The problems of node and quorum scope, with their symptoms.
fn problems(answer: &Assessment) -> impl Iterator<Item = &Problem> {
    let causes = answer
        .diagnosis
        .causes
        .iter()
        .filter(|cause| matches!(cause.scope, Scope::Node | Scope::Quorum));
    causes.flat_map(|cause| cause.problems())
}

/// The severity and code of each of [`problems`], sorted.
fn codes(answer: &Assessment) -> Vec<String> {
    let mut all: Vec<String> =
        problems(answer).map(|problem| format!("{} {}", problem.severity, problem.code)).collect();
    all.sort();
    all
}

fn can_start(answer: &Assessment) -> bool {
    let mut all = answer.diagnosis.causes.iter().flat_map(|cause| cause.problems());
    all.all(|problem| problem.startup_effect != Some(StartupEffect::Refuses))
}

#[test]
fn dir_without_topic_id_is_only_problem() {
    let answer = assess_path(&case("disks/partition-without-topic-id/data"));
    assert_eq!(codes(&answer), ["error no-topic-id"]);
    assert_eq!(
        dirs(&answer),
        [["orders-0", "expected", "opens"], ["orders-1", "no-topic-id", "renames-to-stray"]]
    );
    // The topic id is guessed from the directory name, and reported as a guess.
    assert_eq!(
        classifications(&answer)[1].1.expected_topic_or_dir_id.unwrap().to_string(),
        "SLv6ZqGcT4a0qgAT-nhGQQ"
    );
    let guess = crate::assessed::finding!(answer, NoTopicId).likely_id;
    assert_eq!(guess, classifications(&answer)[1].1.expected_topic_or_dir_id);
}

#[test]
fn seven_dirs_get_seven_classes() {
    let answer = assess_path(&case("disks/partitions-differ-from-metadata/data"));
    assert_eq!(
        dirs(&answer),
        [
            ["billing-0", "not-a-replica", "renames-to-stray"],
            ["gone-0", "unknown-topic", "renames-to-stray"],
            ["orders-0.26c13a46b2188ad7f01d83e2bfe25a77-stray", "stray", "leaves"],
            ["orders-1.099af53f601532dbd31e0ea99ffdeb64-delete", "delete", "deletes"],
            ["orders-2.da907a1b8f74e6922d93b025eecfb852-future", "future", "promotes"],
            ["orders-3", "expected", "opens"],
            ["test-topic-3", "recreated", "renames-to-stray"],
        ]
    );
    // The future replica of orders-2 takes its place.
    let partitions = answer.diagnosis.outcome.partitions.iter();
    let missing: Vec<String> = partitions.map(|partition| partition.name()).collect();
    assert_eq!(
        missing.join(" "),
        "orders-0 orders-1 test-topic-0 test-topic-1 test-topic-2 test-topic-3"
    );
}

/// Node 1001 has a disk of another cluster, node 1003 one directory.id twice, and 1389 is not
/// registered.
#[test]
fn wrong_identities_are_reported_per_node() {
    let answer = assess_path(&case("disks/identity-mismatch"));
    let nodes_with = |code: &str| -> Vec<i32> {
        let causes =
            answer.diagnosis.causes.iter().filter(|cause| cause.problem.code.as_str() == code);
        causes.flat_map(|cause| crate::assessed::ids(&answer.cluster, &cause.nodes)).collect()
    };
    assert_eq!(nodes_with("identity-mismatch"), [1001, 1003], "{}", describe(&answer));
    assert_eq!(nodes_with("unregistered-node"), [1389], "{}", describe(&answer));
    assert_eq!(nodes_with("no-directory-id"), [1002, 1389], "{}", describe(&answer));
    // Only the two disks that agree. The registration lists a third, but this copy has no
    // partitions at all.
    let two = assess_changed(&case("disks/identity-mismatch/node-1001"), |node| {
        fs::remove_dir_all(node.join("disk-c")).unwrap();
    });
    assert!(codes(&two).is_empty() && can_start(&two), "{}", describe(&two));
}

/// A copy of only the metadata says nothing about a replica, whatever directory it is assigned to.
#[test]
fn replicas_in_reserved_directories_are_not_taken_as_gone() {
    for node in 1..=3 {
        let answer = assess_changed(&case("partitions/reserved-directory-ids/b-level-19"), |dir| {
            let text = format!("version=1\nnode.id={node}\ncluster.id=XuKV9HAAQNGKQ3zEPwcnPw\n");
            fs::write(dir.join("meta.properties"), text).unwrap();
        });
        assert!(answer.diagnosis.outcome.partitions.is_empty(), "{}", describe(&answer));
    }
}

/// Includes a broker of 3.3, whose log directories have no ids.
#[test]
fn healthy_broker_has_no_problem() {
    for (sample, expected, delete) in [
        ("kafka-4.4.0-dynamic/broker-1", 15, 0),
        ("kafka-3.9.2-static/broker-1", 17, 1),
        ("kafka-3.3.2-static", 16, 1),
    ] {
        let answer = assess_path(&samples().join(sample));
        assert!(
            problems(&answer).all(|problem| problem.severity == Severity::Info),
            "{}",
            describe(&answer)
        );
        let all = dirs(&answer);
        let count = |class: &str| all.iter().filter(|[_, actual, _]| *actual == class).count();
        assert_eq!(
            (count("expected"), count("delete"), all.len()),
            (expected, delete, expected + delete),
            "{sample}"
        );
    }
}

/// A broker with two disks. Partitions 0 and 1 of `t` are on the first disk, and partition 2 is on
/// broker 2.
struct TestBroker(tempfile::TempDir);

impl TestBroker {
    fn new(more: &[RecordBuilder]) -> Self {
        let disks = Self(tempfile::tempdir().unwrap());
        let mut records = vec![
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[]),
            topic("t", T),
            partition(T, 0, &[1]),
            partition(T, 1, &[1, 2]),
            partition(T, 2, &[2]),
        ];
        records.extend_from_slice(more);
        let metadata = disks.path("d1/__cluster_metadata-0");
        fs::create_dir_all(&metadata).unwrap();
        write(&metadata, &records);
        disks.identity("d1", 1, D1);
        disks.identity("d2", 1, D2);
        disks.partition("d1/t-0", T);
        disks.partition("d1/t-1", T);
        disks
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.0.path().join(name)
    }

    fn identity(&self, dir: &str, node: i32, id: Uuid) {
        fs::create_dir_all(self.path(dir)).unwrap();
        let text = format!("version=1\nnode.id={node}\ncluster.id=c\ndirectory.id={id}\n");
        fs::write(self.path(dir).join("meta.properties"), text).unwrap();
    }

    fn partition(&self, dir: &str, id: Uuid) {
        fs::create_dir_all(self.path(dir)).unwrap();
        let text = format!("version: 0\ntopic_id: {id}\n");
        fs::write(self.path(dir).join("partition.metadata"), text).unwrap();
    }

    #[track_caller]
    fn assess(&self) -> Assessment {
        assess_path(self.0.path())
    }

    /// The problem codes, the class and Kafka's action for the directory `name`, and whether the
    /// broker starts.
    #[track_caller]
    fn outcome(&self, name: &str) -> (Vec<String>, String, bool) {
        let answer = self.assess();
        let of_name = dirs(&answer).into_iter().find(|[own, ..]| *own == name);
        let dir =
            of_name.map_or_else(String::new, |[_, class, action]| format!("{class} {action}"));
        (codes(&answer), dir, can_start(&answer))
    }
}

fn expected_outcome(codes: &[&str], dir: &str, can_start: bool) -> (Vec<String>, String, bool) {
    let codes = codes.iter().map(|code| (*code).to_owned()).collect();
    (codes, dir.to_owned(), can_start)
}

#[test]
fn dirs_are_checked_against_assignments() {
    let disks = TestBroker::new(&[]);
    assert_eq!(disks.outcome("t-0"), expected_outcome(&[], "expected opens", true));

    // On the other disk of the broker.
    fs::rename(disks.path("d1/t-0"), disks.path("d2/t-0")).unwrap();
    let wrong = "wrong-directory opens";
    assert_eq!(disks.outcome("t-0"), expected_outcome(&["info wrong-directory"], wrong, true));

    // On both.
    disks.partition("d1/t-0", T);
    let twice = ["error duplicate-directory", "error duplicate-directory"];
    assert_eq!(disks.outcome("t-0"), expected_outcome(&twice, "duplicate refuses", false));
    fs::remove_dir_all(disks.path("d2/t-0")).unwrap();

    // A partition of another broker, then one that does not exist.
    disks.partition("d1/t-2", T);
    let code = ["warning orphan-directory"];
    assert_eq!(
        disks.outcome("t-2"),
        expected_outcome(&code, "not-a-replica renames-to-stray", true)
    );
    fs::rename(disks.path("d1/t-2"), disks.path("d1/t-9")).unwrap();
    let code = ["warning orphan-directory"];
    assert_eq!(
        disks.outcome("t-9"),
        expected_outcome(&code, "unknown-partition renames-to-stray", true)
    );
    // Kafka ignores a directory that is already renamed to `-stray`.
    fs::rename(disks.path("d1/t-9"), disks.path("d1/t-9.ab-stray")).unwrap();
    assert_eq!(
        disks.outcome("t-9.ab-stray"),
        expected_outcome(&["info stray-directory"], "stray leaves", true)
    );
    fs::remove_dir_all(disks.path("d1/t-9.ab-stray")).unwrap();

    // A future replica for a move to the other disk, which the controller does not know about yet.
    disks.partition("d2/t-1.ab-future", T);
    assert_eq!(
        disks.outcome("t-1.ab-future"),
        expected_outcome(&[], "future continues-copying", true)
    );
}

#[test]
fn misnamed_dir_is_not_the_replica() {
    let disks = TestBroker::new(&[topic("u", U)]);
    fs::rename(disks.path("d1/t-1"), disks.path("d1/u-1")).unwrap();
    let codes = ["warning misnamed-directory", "warning missing-replica"];
    assert_eq!(disks.outcome("u-1"), expected_outcome(&codes, "misnamed opens", true));
}

#[test]
fn missing_last_in_sync_replica_is_error() {
    let disks = TestBroker::new(&[]);
    fs::remove_dir_all(disks.path("d1/t-1")).unwrap();
    assert_eq!(disks.outcome(""), expected_outcome(&["warning missing-replica"], "", true));
    disks.partition("d1/t-1", T);
    fs::remove_dir_all(disks.path("d1/t-0")).unwrap();
    assert_eq!(disks.outcome(""), expected_outcome(&["error missing-replica"], "", true));
}

/// For an offline partition, the broker's last shutdown decides whether the controller elects the
/// empty replica. Each result was confirmed with Kafka's own controller
/// (`tests/oracle/run elections`).
#[test]
fn empty_replica_may_win_election() {
    const ENABLE: &str = "unclean.leader.election.enable";
    let offline = |isr: Vec<i32>, elr: Vec<i32>| {
        partition_change(1).set("Leader", -1).set("Isr", isr).set("EligibleLeaderReplicas", elr)
    };
    let elr = feature("eligible.leader.replicas.version", 1);
    let both = [elr.clone(), offline(vec![], vec![1, 2])];
    let actual_outcome = |records: &[RecordBuilder], epoch: Option<i64>| {
        let disks = TestBroker::new(records);
        fs::remove_dir_all(disks.path("d1/t-1")).unwrap();
        for dir in ["d1", "d2"] {
            if let Some(epoch) = epoch {
                let text = format!(r#"{{"version":0,"brokerEpoch":{epoch}}}"#);
                fs::write(disks.path(dir).join(".kafka_cleanshutdown"), text).unwrap();
            }
        }
        let answer = disks.assess();
        (
            codes(&answer).join(", "),
            answer.diagnosis.outcome.partitions.last().unwrap().replicas[0].recovery,
        )
    };
    let [error, warning] =
        ["error", "warning"].map(|severity| format!("{severity} missing-replica"));
    // Broker 2 is not here, and may have the messages even if it is out of sync.
    let may_lead = (error, ReplicaRecovery::AtRisk);
    let waits = (warning.clone(), ReplicaRecovery::Copied);
    assert_eq!(actual_outcome(&both, Some(10)), may_lead);
    // Killed, or shut down cleanly in an earlier broker epoch: the broker leaves the ELR when it
    // registers.
    assert_eq!(actual_outcome(&both, None), waits);
    // The old marker also shows that the disk, with the only replica of t-0, was restored.
    let outdated = "error outdated-disk, warning outdated-disk".to_owned();
    assert_eq!(actual_outcome(&both, Some(9)), (outdated, ReplicaRecovery::Copied));
    let alone = [elr, offline(vec![], vec![1])];
    assert_eq!(actual_outcome(&alone, Some(10)), may_lead);
    assert_eq!(actual_outcome(&alone, None), may_lead);
    // Without ELR, the last ISR member is elected.
    assert_eq!(actual_outcome(&[offline(vec![1], vec![])], Some(10)), may_lead);
    assert_eq!(actual_outcome(&[offline(vec![2], vec![])], Some(10)), waits);
    let unclean = config(2, "t", ENABLE, Some("true"));
    assert_eq!(actual_outcome(&[offline(vec![2], vec![]), unclean], None), may_lead);
    // Another broker is the leader.
    let led = partition_change(1).set("Leader", 2).set("Isr", vec![2]);
    assert_eq!(actual_outcome(&[led], Some(10)), (warning, ReplicaRecovery::Copied));
}

/// Only the metadata shows whether two log directories with different node ids belong to one
/// broker.
#[test]
fn other_brokers_directory_is_reported() {
    let disks = TestBroker::new(&[broker(2, 3, 25, "a", &[]).set("LogDirs", vec![U])]);
    disks.identity("d2", 2, D2);
    let codes = codes(&disks.assess()).join(", ");
    assert!(
        codes.contains("error foreign-log-directory") && !codes.contains("unregistered-directory"),
        "{codes}"
    );
}

#[test]
fn broker_startup_blockers_are_reported() {
    let disks = TestBroker::new(&[]);
    fs::create_dir(disks.path("d2/remote-log-index-cache")).unwrap();
    fs::write(disks.path("d2/notes"), "a file is no folder").unwrap();
    assert_eq!(disks.outcome(""), expected_outcome(&[], "", true));
    fs::create_dir(disks.path("d2/lost+found")).unwrap();
    assert_eq!(disks.outcome(""), expected_outcome(&["error unexpected-directory"], "", false));
    fs::remove_dir(disks.path("d2/lost+found")).unwrap();

    // NumberFormatException in a LogManager thread, which stops the broker.
    fs::write(disks.path("d1/t-1/backup.log"), "").unwrap();
    assert_eq!(disks.outcome(""), expected_outcome(&["error misnamed-file"], "", false));
    fs::remove_file(disks.path("d1/t-1/backup.log")).unwrap();
    // NullPointerException, also in a LogManager thread.
    let id = fs::read(disks.path("d1/t-1/partition.metadata")).unwrap();
    fs::write(disks.path("d1/t-1/partition.metadata"), "").unwrap();
    let (found, _, starts) = disks.outcome("");
    assert!(found == ["error bad-side-file"] && !starts, "{found:?}");
    fs::write(disks.path("d1/t-1/partition.metadata"), id).unwrap();

    // A second metadata log.
    fs::create_dir(disks.path("d2/__cluster_metadata-0")).unwrap();
    let mismatch = ["error identity-mismatch"];
    let answer = disks.assess();
    assert!(
        find(&answer, "two-metadata-logs").is_some() && !can_start(&answer),
        "{}",
        describe(&answer)
    );
    fs::remove_dir(disks.path("d2/__cluster_metadata-0")).unwrap();

    // A reserved directory id, then one that the broker has not registered.
    disks.identity("d2", 1, Uuid::LOST);
    let (found, _, starts) = disks.outcome("");
    assert!(found.contains(&mismatch[0].to_owned()) && !starts, "{found:?}");
    disks.identity("d2", 1, U);
    let new = ["warning absent-directory", "warning unregistered-directory"];
    assert_eq!(disks.outcome(""), expected_outcome(&new, "", true));

    fs::remove_file(disks.path("d2/meta.properties")).unwrap();
    let answer = assess_paths(&["d1", "d2"].map(|dir| disks.path(dir)));
    let unmounted = ["error no-identity", "warning absent-directory"];
    assert!(codes(&answer) == unmounted && !can_start(&answer), "{}", describe(&answer));
}

/// A damaged partition.metadata fails its whole log directory. A symlink is reported and not
/// followed.
#[test]
fn unreadable_topic_ids_are_reported() {
    let disks = TestBroker::new(&[]);
    fs::write(disks.path("d1/t-0/partition.metadata"), "garbage\n").unwrap();
    let code = ["error bad-side-file"];
    assert_eq!(disks.outcome("t-0"), expected_outcome(&code, "bad-topic-id fails-directory", true));
    assert_eq!(disks.outcome("t-1"), expected_outcome(&code, "expected fails-directory", true));
    {
        disks.partition("elsewhere/t-0", U);
        fs::remove_dir_all(disks.path("d1/t-0")).unwrap();
        std::os::unix::fs::symlink(disks.path("elsewhere/t-0"), disks.path("d1/t-0")).unwrap();
        let linked = assess_paths(&["d1", "d2"].map(|dir| disks.path(dir)));
        assert_eq!(codes(&linked), ["info unread-directory"]);
        assert_eq!(dirs(&linked)[0], ["t-0", "unread", "unknown"]);
    }
}

#[test]
fn voter_with_other_directory_id_cannot_vote() {
    const OWN: &str = "directory.id=JEXGHDFPRpeXXXnFhSEUpA";
    // Without a directory.id, Kafka would generate one, which matches no voter.
    for (line, is_voter) in
        [(OWN.to_owned(), true), (format!("directory.id={U}"), false), (String::new(), false)]
    {
        let answer =
            assess_changed(&samples().join("kafka-4.4.0-dynamic/controller-3001"), |node| {
                let file = node.join("meta.properties");
                fs::write(&file, fs::read_to_string(&file).unwrap().replace(OWN, &line)).unwrap();
            });
        let expected =
            Vec::from_iter((!is_voter).then_some((Severity::Error, "replaced-voter-directory")));
        assert_eq!(crate::assessed::alarms(&answer), expected, "{line}");
    }
}

/// Data of several topics that the metadata never had raises one alarm, not one per directory.
#[test]
fn foreign_metadata_is_reported_once() {
    let disks = TestBroker::new(&[]);
    let other = |byte| Uuid([byte; 16]);
    for dir in ["d1/t-0", "d1/t-1"] {
        fs::remove_dir_all(disks.path(dir)).unwrap();
    }
    disks.partition("d1/a-0", other(0x51));
    disks.partition("d2/b-0", other(0x52));
    let alarm = "error foreign-metadata".to_owned();
    let (codes, ..) = disks.outcome("a-0");
    assert!(codes.contains(&alarm), "{codes:?}");
    assert!(!codes.contains(&"warning orphan-directory".to_owned()), "{codes:?}");
    // If one directory matches the metadata, the others are orphans.
    disks.partition("d1/t-0", T);
    let (codes, ..) = disks.outcome("a-0");
    assert!(!codes.contains(&alarm), "{codes:?}");
    assert!(codes.contains(&"warning orphan-directory".to_owned()), "{codes:?}");
}

/// The node.id of a config file must match that of all disks.
#[test]
fn config_supplies_node_id() {
    let disks = TestBroker::new(&[]);
    let elsewhere = tempfile::tempdir().unwrap();
    let with = |id: i32| {
        let file = elsewhere.path().join("server.properties");
        fs::write(&file, format!("node.id={id}\n")).unwrap();
        let found = evidence(
            &[disks.0.path().to_owned()],
            &[ServerProperties::read_from_disk(&file).unwrap()],
        );
        codes(&assess_only(found, &DiagnoseOptions::default()))
    };
    assert_eq!([with(1), with(2)], [vec![], vec!["warning server-properties"]]);
}

/// It registers again when it starts, and keeps its assignments.
#[test]
fn unregistered_broker_must_have_its_replicas() {
    let gone = record("UnregisterBrokerRecord", 0).set("BrokerId", 1).set("BrokerEpoch", 10i64);
    let disks = TestBroker::new(&[gone]);
    assert!(disks.assess().diagnosis.outcome.partitions.is_empty());

    fs::remove_dir_all(disks.path("d1/t-0")).unwrap();
    let partitions = disks.assess().diagnosis.outcome.partitions;
    assert_eq!(Vec::from_iter(partitions.iter().map(|it| it.name())), ["t-0"]);
}

#[test]
fn last_copy_is_found_in_renamed_dir() {
    // Other brokers also have payments-0.
    for (disk, name, is_last) in [("d1", "doomed-0", true), ("d2", "payments-0", false)] {
        for suffix in ["delete", "stray"] {
            let renamed_dir = format!("{name}.0123456789abcdef0123456789abcdef-{suffix}");
            let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic/broker-1"), |node| {
                fs::rename(node.join(disk).join(name), node.join(disk).join(&renamed_dir)).unwrap();
            });
            let missing =
                problems(&answer).filter(|problem| problem.code.as_str() == "missing-replica");
            let in_renamed_dir = missing.filter(|problem| {
                problem.location.file.as_ref().is_some_and(|file| file.ends_with(&renamed_dir))
            });
            let in_renamed_dir: Vec<_> = in_renamed_dir.map(|problem| problem.severity).collect();
            assert_eq!(
                in_renamed_dir,
                Vec::from_iter(is_last.then_some(Severity::Error)),
                "{name} {suffix}{}",
                describe(&answer)
            );
        }
    }
}

#[test]
fn replaced_disk_loses_only_last_copies() {
    for (disk, severity) in [("d1", Severity::Error), ("d2", Severity::Warning)] {
        let answer = assess_changed(&samples().join("kafka-4.4.0-dynamic"), |all| {
            let dir = all.join("broker-1").join(disk);
            let identity = fs::read_to_string(dir.join("meta.properties")).unwrap();
            let retained: Vec<&str> =
                identity.lines().filter(|line| !line.starts_with("directory.id")).collect();
            fs::remove_dir_all(&dir).unwrap();
            fs::create_dir(&dir).unwrap();
            fs::write(
                dir.join("meta.properties"),
                format!("{}\ndirectory.id={U}\n", retained.join("\n")),
            )
            .unwrap();
        });
        let absent =
            problems(&answer).filter(|problem| problem.code.as_str() == "absent-directory");
        assert_eq!(
            absent.map(|problem| problem.severity).max(),
            Some(severity),
            "{disk}{}",
            describe(&answer)
        );
    }
}

/// With such a directory, Kafka 4.4.0 does not start as a broker, and begins an empty log as a
/// controller.
#[test]
fn renamed_metadata_dir_is_reported() {
    let node = case("quorum/single-voter-commits-everything/one-voter");
    let names = |node: &std::path::Path| {
        ["__cluster_metadata-0", "__cluster_metadata-0.bak"].map(|name| node.join(name))
    };
    let renamed =
        assess_changed(&node, |node| fs::rename(&names(node)[0], &names(node)[1]).unwrap());
    assert!(find(&renamed, "misnamed-file").is_some(), "{}", describe(&renamed));
    let copied = assess_changed(&node, |node| copy_dir(&names(node)[0], &names(node)[1]));
    assert!(find(&copied, "misnamed-file").is_none(), "{}", describe(&copied));
}

const SEGMENT: &str = "00000000000000000000.log";

/// A segment that ends at offset 70.
fn full_segment() -> Vec<u8> {
    let mut bytes = Vec::new();
    for offset in 0..70 {
        BatchWriter::new(Offset(offset), Epoch(0), Timestamp(1))
            .record(None, Some(b"message"))
            .write(&mut bytes);
    }
    bytes
}

/// Kafka 4.4.0 starts on such a replica without an error, and serves nothing if the other replicas
/// are empty too.
#[test]
fn segments_that_end_before_checkpoint_are_missing_replica() {
    let disks = TestBroker::new(&[]);
    let write =
        |name: &str, content: &str| fs::write(disks.path("d1").join(name), content).unwrap();
    write("replication-offset-checkpoint", "0\n2\nt 0 70\nt 1 70\n");
    let answer = disks.assess();
    assert!(codes(&answer).is_empty(), "a copy of only the small files: {}", describe(&answer));
    assert!(answer.cluster.nodes[0].log_dirs[0].is_copy_without_segments);

    fs::write(disks.path("d1/t-0").join(SEGMENT), full_segment()).unwrap();
    assert_eq!(
        codes(&disks.assess()),
        ["warning missing-replica"],
        "t-1 has no segment, and broker 2 is in sync"
    );
    // Retention leaves an empty segment that begins at the checkpoint.
    write("t-1/00000000000000000070.log", "");
    assert!(codes(&disks.assess()).is_empty());
    write("replication-offset-checkpoint", "0\n2\nt 0 80\nt 1 70\n");
    write("t-0/00000000000000000070.index", "");
    assert_eq!(
        codes(&disks.assess()),
        ["error missing-replica"],
        "the newest segment of the only replica is gone"
    );
    fs::remove_file(disks.path("d1/t-0/00000000000000000070.index")).unwrap();
    for content in ["", "no batch"] {
        write(&format!("t-0/{SEGMENT}"), content);
        assert_eq!(codes(&disks.assess()), ["error missing-replica"], "{content}");
    }
}

#[test]
fn replica_emptied_on_all_brokers_is_lost() {
    let recoveries = |emptied: &[&str]| {
        let answer = assess_changed(&case("quorum/only-controller-lost-its-disk/kept"), |root| {
            for broker in ["broker-0", "broker-1"] {
                fs::write(
                    root.join(broker).join("replication-offset-checkpoint"),
                    "0\n1\norders 0 70\n",
                )
                .unwrap();
                let content = if emptied.contains(&broker) { Vec::new() } else { full_segment() };
                fs::write(root.join(broker).join("orders-0").join(SEGMENT), content).unwrap();
            }
        });
        let missing = answer.diagnosis.outcome.incomplete_replicas();
        missing.map(|(_, replica)| replica.recovery).collect::<Vec<_>>()
    };
    // Both are in sync, and after a cold start either can lead.
    assert_eq!(recoveries(&["broker-1"]), [ReplicaRecovery::AtRisk]);
    assert_eq!(
        recoveries(&["broker-0", "broker-1"]),
        [ReplicaRecovery::Lost, ReplicaRecovery::Lost]
    );
}

#[test]
fn disk_with_only_lock_file_is_unformatted() {
    let answer = assess_changed(&case("quorum/only-controller-lost-its-disk/kept"), |root| {
        fs::remove_dir_all(root.join("broker-1")).unwrap();
        fs::create_dir(root.join("broker-1")).unwrap();
        fs::write(root.join("broker-1/.lock"), "").unwrap();
    });
    assert_eq!(codes(&answer), ["error no-identity"]);
}

/// Kafka 4.4.0: "No `meta.properties` found in ...".
#[test]
fn unformatted_entry_of_log_dirs_prevents_start() {
    let disks = TestBroker::new(&[]);
    fs::create_dir(disks.path("d3")).unwrap();
    for (log_dirs, starts) in [("/data/d1,/data/d2", true), ("/data/d1,/data/d2,/data/d3", false)] {
        fs::write(disks.path("server.properties"), format!("node.id=1\nlog.dirs={log_dirs}\n"))
            .unwrap();
        assert_eq!(can_start(&disks.assess()), starts, "{log_dirs}");
    }
}

#[test]
fn wrong_voter_port_is_reported() {
    for (address, controller_port, expected) in [
        ("ctl-9.example:9093", None, &[][..]),
        ("ctl-9.example:9094", None, &["error server-properties"]),
        ("proxy.example:9094", None, &[]),
        // The controller is about to move too.
        ("ctl-9.example:9094", Some(9094), &[]),
        ("ctl-9.example:9093", Some(9094), &["error server-properties"]),
    ] {
        let answer = assess_changed(&case("quorum/only-controller-lost-its-disk/kept"), |root| {
            let config =
                format!("node.id=1\nprocess.roles=broker\ncontroller.quorum.voters=9@{address}\n");
            fs::write(root.join("broker-1/server.properties"), config).unwrap();
            if let Some(port) = controller_port {
                let config = format!(
                    "node.id=9\nprocess.roles=controller\n\
                     controller.quorum.voters=9@ctl-9.example:{port}\n"
                );
                fs::write(root.join("controller-9/server.properties"), config).unwrap();
            }
        });
        assert_eq!(codes(&answer), expected, "{address} {controller_port:?}");
    }
}

#[test]
fn controller_that_listens_beside_its_voter_entry_is_reported() {
    // A wildcard listener may be in a container whose port is forwarded.
    for (listener, is_reported) in
        [("ctl-9.example:9094", true), ("ctl-9.example:9093", false), (":9094", false)]
    {
        let answer = assess_changed(&case("quorum/only-controller-lost-its-disk/kept"), |root| {
            let common = "controller.quorum.voters=9@ctl-9.example:9093\n\
                 controller.listener.names=CONTROLLER\n";
            let own = format!(
                "node.id=9\nprocess.roles=controller\nlisteners=CONTROLLER://{listener}\n{common}"
            );
            fs::write(root.join("controller-9/server.properties"), own).unwrap();
        });
        assert_eq!(
            codes(&answer),
            ["error server-properties"][..usize::from(is_reported)],
            "{listener}"
        );
    }
}

#[test]
fn messages_of_deleted_topic_are_warning_unless_broker_runs() {
    let deleted = |dir: &std::path::Path, messages: &str| {
        let dir = dir.join("gone-0.ab-delete");
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join("partition.metadata"), format!("version: 0\ntopic_id: {U}\n")).unwrap();
        fs::write(dir.join(SEGMENT), messages).unwrap();
    };
    for (messages, expected) in [("", &[][..]), ("messages", &["warning deleted-topic-data"])] {
        let nodes = case("quorum/only-controller-lost-its-disk/kept");
        assert_eq!(
            codes(&assess_changed(&nodes, |root| deleted(&root.join("broker-1"), messages))),
            expected
        );
    }
    let running = TestBroker::new(&[]);
    deleted(&running.path("d1"), "messages");
    let answer = running.assess();
    assert_eq!(codes(&answer), ["info deleted-topic-data"]);
    assert!(answer.diagnosis.no_problem_caveat().is_some());
}

/// Broker 1 is stopped first in this copy, and has the only replica of a partition. The others
/// follow seconds later.
#[test]
fn partition_waiting_a_minute_for_stopped_broker_is_an_error() {
    let node = case("brokers/healthy-restarts/kafka-4.4.0/k1");
    let end = assess_path(&node).cluster.best_node().state().image().provenance().time;
    for (seconds, expected) in [(5, Severity::Warning), (90, Severity::Error)] {
        let mut options = DiagnoseOptions::default();
        options.audit_options.now = Some(Timestamp(end.0 + seconds * 1000));
        let answer = assess_only(evidence(std::slice::from_ref(&node), &[]), &options);
        assert_eq!(
            find(&answer, "broker-down").unwrap().severity,
            expected,
            "{}",
            describe(&answer)
        );
    }
}

#[test]
fn given_empty_directory_is_a_disk_but_its_mount_point_is_not() {
    let disks = TestBroker::new(&[]);
    fs::remove_dir_all(disks.path("d2")).unwrap();
    for dir in ["mount/lost+found", "mount/kafka"] {
        fs::create_dir_all(disks.path(dir)).unwrap();
    }
    for (given, is_disk) in [("mount/kafka", true), ("mount", false)] {
        let answer = assess_paths(&[disks.path("d1"), disks.path(given)]);
        assert_eq!(find(&answer, "no-identity").is_some(), is_disk, "{}", describe(&answer));
    }
}

#[test]
fn unformatted_disks_do_not_hide_each_other() {
    for node_id in ["", "node.id=4"] {
        let disks = TestBroker(tempfile::tempdir().unwrap());
        disks.partition("a/k/t-0", T);
        disks.partition("b/k/t-1", T);
        let config = format!(
            "{node_id}\nlog.dirs={},{}",
            disks.path("a/k").display(),
            disks.path("b/k").display()
        );
        fs::write(disks.path("k.conf"), config).unwrap();
        let configs = [ServerProperties::read_from_disk(&disks.path("k.conf")).unwrap()];
        let found = kraftlens::internal::evidence::collect(
            &[disks.path("")],
            &configs,
            &kraftlens::LogOptions::default(),
        );
        let nodes = found.clusters.iter().flat_map(|cluster| &cluster.nodes);
        assert_eq!(nodes.flat_map(|node| &node.log_dirs).count(), 2, "{node_id}");
    }
}
