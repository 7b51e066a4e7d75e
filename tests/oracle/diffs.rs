//! `diff --only image` of two states names exactly the nodes that differ between Kafka's trees of
//! them. For a state and Kafka's snapshot of it, it names exactly what Kafka's writer drops.

use crate::harness;
use crate::support::builder::{LogBuilder, WRITE_TIME};
use crate::support::random_history::{History, LEVELS};
use crate::support::tree_diff::{
    TreeNodes, assert_diff_matches_trees, differences, only, open, our_tree, parse_kafka_tree,
};
use crate::support::{samples, trees, walk};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diff::{Action, Difference};
use kraftlens::internal::image::State;
use kraftlens::internal::model::{Id, Value};
use kraftlens::internal::record::{fields, record};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

/// The number of histories that start at each level.
const HISTORIES_PER_LEVEL: u64 = 8;

/// The maximum number of offsets at which a history is compared.
const MOMENTS: usize = 12;

fn seeds() -> std::ops::Range<u64> {
    let first = std::env::var("KRAFTLENS_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    first..first + HISTORIES_PER_LEVEL * LEVELS.count() as u64
}

/// A state at some offset, with Kafka's tree of it.
struct Observation {
    what: String,
    state: State,
    kafka: TreeNodes,
}

/// Reads each path up to its batch end offset, with kraftlens and with one Kafka process. If
/// `valid`, Kafka must report no faults.
fn observe(moments: &[(PathBuf, i64)], valid: bool) -> Vec<Observation> {
    let dir = tempfile::tempdir().unwrap();
    let mut arguments = vec![OsString::from("moments"), dir.path().into()];
    for (path, end) in moments {
        arguments.extend([path.clone().into_os_string(), end.to_string().into()]);
    }
    harness::run(arguments);
    let mut all = Vec::new();
    for (number, (path, end)) in moments.iter().enumerate() {
        let what = format!("{} before {end}", path.display());
        let read = |kind| fs::read_to_string(dir.path().join(format!("{number}.{kind}")));
        let faults = read("faults").unwrap();
        assert!(!valid || faults.is_empty(), "{what}: {faults}");
        let state = open(path, Some(end - 1));
        let kafka = parse_kafka_tree(&read("jsonl").unwrap());
        all.push(Observation { what, state, kafka });
    }
    all
}

/// Compares a diff with Kafka's trees, and returns how many nodes differ.
fn check_diff(before: &Observation, after: &Observation) -> usize {
    let what = format!("{} and {}", before.what, after.what);
    assert_diff_matches_trees((&before.state, &after.state), (&before.kafka, &after.kafka), &what)
}

#[test]
fn history_diffs_match_kafka_trees() {
    let dir = tempfile::tempdir().unwrap();
    let mut moments = Vec::new();
    let mut sizes = Vec::new();
    for seed in seeds() {
        let path = dir.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        // Pairs of adjacent offsets, spread over the history, so that both near and distant states
        // are compared.
        let step = history.ends.len().div_ceil(MOMENTS / 2).max(2);
        let ends = history.ends.iter().enumerate();
        let ends: Vec<i64> = ends.filter(|(n, _)| n % step < 2).map(|(_, end)| *end).collect();
        sizes.push(ends.len());
        moments.extend(ends.into_iter().map(|end| (path.clone(), end)));
    }
    let all = observe(&moments, true);
    let mut nodes = 0;
    let mut same = 0;
    let mut rest = all.as_slice();
    for size in sizes {
        let (own, others) = rest.split_at(size);
        for (n, before) in own.iter().enumerate() {
            assert_eq!(our_tree(&before.state).len(), before.kafka.len(), "{}", before.what);
            for after in own.iter().skip(n + 1) {
                for (a, b) in [(before, after), (after, before)] {
                    match check_diff(a, b) {
                        0 => same += 1,
                        differing => nodes += differing,
                    }
                }
            }
        }
        // Also compares states of two different clusters.
        if let (Some(last), Some(other)) = (own.last(), others.last()) {
            nodes += check_diff(last, other);
        }
        rest = others;
    }
    assert!(nodes > 100_000 && same > 10, "{nodes} nodes, {same} the same");
}

/// For each sample log, its directory paired with the end offset of each data batch whose state is
/// available.
fn sample_moments() -> Vec<Vec<(PathBuf, i64)>> {
    let mut all = Vec::new();
    for golden in trees() {
        let state = open(&golden.sample, None);
        let log = state.image().log();
        let available = log.available_offsets();
        let segments = log.segments().iter();
        let mut ends: BTreeSet<i64> = segments
            .flat_map(|file| log.file_batches(file))
            .filter(|batch| !batch.header.is_control() && batch.may_be_applied())
            .map(|batch| batch.header.last_offset().0)
            .filter(|last| available.iter().any(|r| (r.first.0..=r.last.0).contains(last)))
            .map(|last| last + 1)
            .collect();
        ends.extend(log.end_offset().map(|end| end.0));
        let dir = state.image().log().files()[0].path.parent().unwrap();
        let dir = dir.to_path_buf();
        all.push(ends.into_iter().map(|end| (dir.clone(), end)).collect());
    }
    all
}

#[test]
fn sample_diffs_match_kafka_trees() {
    let samples = sample_moments();
    let all = observe(&samples.concat(), false);
    let mut nodes = 0;
    let mut pairs = 0;
    let mut rest = all.as_slice();
    for moments in &samples {
        let (own, others) = rest.split_at(moments.len());
        for (n, before) in own.iter().enumerate() {
            for (m, after) in own.iter().enumerate() {
                let apart = n.abs_diff(m);
                if apart <= 1 || (n * 31 + m) % own.len().div_ceil(8) == 0 {
                    nodes += check_diff(before, after);
                    pairs += 1;
                }
            }
        }
        rest = others;
    }
    assert!(pairs > 1_000 && nodes > 10_000, "{nodes} nodes in {pairs}");
}

/// `--at N` gives the same tree as Kafka after reading up to offset N.
#[test]
fn sample_trees_match_kafka_at_every_offset() {
    let all = observe(&sample_moments().concat(), false);
    assert!(all.len() > 300, "{} moments", all.len());
    for observation in &all {
        assert_eq!(our_tree(&observation.state), observation.kafka, "{}", observation.what);
    }
}

#[test]
fn snapshot_diffs_match_kafka_trees() {
    let files: Vec<PathBuf> = walk(&samples())
        .into_iter()
        // Kafka's parser of snapshot names rejects bootstrap.checkpoint.
        .filter(|path| path.extension().is_some_and(|e| e == "checkpoint"))
        .filter(|path| !path.ends_with("bootstrap.checkpoint"))
        // The demo is at a level that Kafka 4.4.0 only knows as unstable.
        .filter(|path| !path.starts_with(samples().join("demo")))
        // So are the two snapshots that were copied from it.
        .filter(|path| !path.ends_with("before.checkpoint") && !path.ends_with("after.checkpoint"))
        // Its only snapshot is the one of formatting, which other samples have too.
        .filter(|path| !path.starts_with(samples().join("broken")))
        .collect();
    let end = |path: &PathBuf| {
        let state = open(path, None);
        (path.clone(), state.image().log().end_offset().unwrap().0.max(1))
    };
    let moments: Vec<_> = files.iter().map(end).collect();
    let all = observe(&moments, false);
    assert!(all.len() > 10, "{} snapshots", all.len());
    let mut nodes = 0;
    for before in &all {
        for after in &all {
            nodes += check_diff(before, after);
        }
    }
    assert!(nodes > 10_000, "{nodes} nodes differ");
}

/// A state, and the snapshot that Kafka writes of it.
fn kafka_snapshots(moments: &[(PathBuf, i64)]) -> Vec<(State, State)> {
    let dir = tempfile::tempdir().unwrap();
    let mut arguments = vec![OsString::from("snapshot")];
    for (number, (path, end)) in moments.iter().enumerate() {
        let out = dir.path().join(number.to_string());
        arguments.extend([path.clone().into(), end.to_string().into(), out.into()]);
    }
    harness::run(arguments);
    let both = |(number, (path, end)): (usize, &(PathBuf, i64))| {
        let snapshot = open(&dir.path().join(number.to_string()), None);
        (open(path, Some(end - 1)), snapshot)
    };
    moments.iter().enumerate().map(both).collect()
}

/// The kinds of data in a difference that Kafka's writer drops at this level and ELR setting.
/// `None` if that does not explain the difference.
// Kafka: ImageWriterOptions.handleLoss, PartitionRegistration.toRecord,
// BrokerRegistration.toRecord.
fn dropped_kinds(difference: &Difference, level: i16, elr: bool) -> Option<Vec<&'static str>> {
    let gone = |below: i16, name| {
        (difference.action == Action::Removed && level < below).then(|| vec![name])
    };
    let nothing = |value: &Option<Value>| match value {
        Some(Value::Bool(yes)) => !yes,
        value => value.as_ref().is_some_and(Value::is_empty),
    };
    let migrating = |value: &Option<Value>| match value {
        Some(Value::List(list)) => list.iter().all(|id| *id == Value::Directory(Uuid::ZERO)),
        _ => false,
    };
    match &difference.id {
        Id::Controller(_) => gone(15, "controller"),
        Id::Scram(..) => gone(11, "scram"),
        Id::Token(_) => gone(14, "token"),
        _ if difference.action != Action::Changed => None,
        Id::Broker(_) | Id::Partition(..) => {
            let each = difference.fields.iter().map(|field| match &*field.name {
                "isMigratingZkBroker" if level < 8 && nothing(&field.after) => Some("migrating"),
                "logDirs" if level < 17 && nothing(&field.after) => Some("logDirs"),
                "cordonedLogDirs" if level < 30 && nothing(&field.after) => Some("cordoned"),
                "directories" if level < 17 && migrating(&field.after) => Some("directories"),
                "elr" if !elr && nothing(&field.after) => Some("elr"),
                "lastKnownElr" if !elr && nothing(&field.after) => Some("lastKnownElr"),
                _ => None,
            });
            each.collect()
        }
        _ => None,
    }
}

/// Counts what Kafka's snapshots drop, by kind. Panics on any other difference.
fn count_dropped(moments: &[(PathBuf, i64)]) -> BTreeMap<&'static str, usize> {
    let mut all = BTreeMap::new();
    for ((path, end), (state, snapshot)) in moments.iter().zip(kafka_snapshots(moments)) {
        let features = state.image().features();
        let level = features.metadata_version().unwrap().0;
        let elr = features
            .non_metadata_features()
            .any(|(name, level, _)| &**name == "eligible.leader.replicas.version" && level > 0);
        // Also selects the fields that the tree does not show.
        let selectors = ["image", "quotas", "scram"];
        for difference in differences(&state, &snapshot, &only(&selectors)) {
            let kinds = dropped_kinds(&difference, level, elr).unwrap_or_else(|| {
                panic!("{} before {end}, level {level}: {difference:?}", path.display())
            });
            for kind in kinds {
                *all.entry(kind).or_default() += 1;
            }
        }
    }
    all
}

#[test]
fn kafka_snapshot_of_sample_equals_state() {
    // A few offsets of each sample, and the last. Kafka writes no snapshot without a
    // metadata.version.
    let mut moments = Vec::new();
    for sample in sample_moments() {
        let step = sample.len().div_ceil(6).max(1);
        let last = sample.last().cloned();
        let some = sample.into_iter().step_by(step).chain(last);
        moments.extend(some.filter(|(path, end)| {
            let state = open(path, Some(end - 1));
            state.image().features().metadata_version().is_some()
        }));
    }
    assert!(moments.len() > 20, "{} moments", moments.len());
    assert_eq!(count_dropped(&moments), BTreeMap::new());
}

#[test]
fn kafka_snapshot_of_history_equals_state() {
    let dir = tempfile::tempdir().unwrap();
    let mut moments = Vec::new();
    for seed in seeds() {
        let path = dir.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        let half = history.ends[history.ends.len() / 2];
        let last = history.ends.last();
        moments.extend([half, *last.unwrap()].map(|end| (path.clone(), end)));
    }
    // Controllers write nothing that the current level cannot represent.
    assert_eq!(count_dropped(&moments), BTreeMap::new());
}

/// Writes a log at the lowest level with everything that Kafka's writer can drop. Returns its end
/// offset.
fn write_droppable_state(dir: &Path) -> i64 {
    let topic = Uuid([7; 16]);
    let directory = Uuid([9; 16]);
    let feature = |name: &str, level: i16| {
        record("FeatureLevelRecord", 0).set("Name", name).set("FeatureLevel", level)
    };
    let range = fields()
        .set("Name", "metadata.version")
        .set("MinSupportedVersion", 7i16)
        .set("MaxSupportedVersion", 33i16);
    let records = [
        feature("metadata.version", 7),
        record("RegisterBrokerRecord", 4)
            .set("BrokerId", 1)
            .set("IsMigratingZkBroker", true)
            .set("IncarnationId", Uuid([1; 16]))
            .set("BrokerEpoch", 5i64)
            .set("Features", vec![range.clone()])
            .set("Fenced", false)
            .set("LogDirs", vec![directory])
            .set("CordonedLogDirs", vec![directory]),
        record("RegisterControllerRecord", 0)
            .set("ControllerId", 3000)
            .set("IncarnationId", Uuid([2; 16]))
            .set("ZkMigrationReady", false)
            .set("Features", vec![range]),
        record("TopicRecord", 0).set("Name", "t").set("TopicId", topic),
        record("PartitionRecord", 2)
            .set("PartitionId", 0)
            .set("TopicId", topic)
            .set("Replicas", vec![1, 2])
            .set("Isr", vec![1])
            .set("Leader", 1)
            .set("LeaderEpoch", 0)
            .set("PartitionEpoch", 0)
            .set("Directories", vec![directory, Uuid([8; 16])])
            .set("EligibleLeaderReplicas", vec![2])
            .set("LastKnownElr", vec![2]),
        record("UserScramCredentialRecord", 0)
            .set("Name", "alice")
            .set("Mechanism", 1i8)
            .set("Salt", &[1u8][..])
            .set("StoredKey", &[2u8][..])
            .set("ServerKey", &[3u8][..])
            .set("Iterations", 4096),
        record("DelegationTokenRecord", 0)
            .set("Owner", "User:o")
            .set("Requester", "User:o")
            .set("IssueTimestamp", 1i64)
            .set("MaxTimestamp", 2i64)
            .set("ExpirationTimestamp", 3i64)
            .set("TokenId", "token"),
    ];
    let mut log = LogBuilder::default();
    log.append(WRITE_TIME, &records);
    log.write(dir);
    records.len() as i64
}

#[test]
fn diff_shows_exactly_what_kafka_writer_drops() {
    let dir = tempfile::tempdir().unwrap();
    let end = write_droppable_state(dir.path());
    let all = count_dropped(&[(dir.path().to_path_buf(), end)]);
    let kinds: Vec<_> = all.into_iter().collect();
    assert_eq!(
        kinds,
        [
            ("controller", 1),
            ("cordoned", 1),
            ("directories", 1),
            ("elr", 1),
            ("lastKnownElr", 1),
            ("logDirs", 1),
            ("migrating", 1),
            ("scram", 1),
            ("token", 1),
        ]
    );
}
