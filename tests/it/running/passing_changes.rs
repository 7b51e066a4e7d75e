//! What passes is no problem, and what stays is one.

use super::{ALL_NODES, FakeKafka, HOUR_MS, LOG_END, open_cluster};
use crate::assessed::{
    assess_only, assess_path, assess_paths, codes, describe, evidence, find, ids,
};
use crate::recover::Drill;
use crate::support::builder::{batch_bytes, config, partition_change};
use crate::support::{copy_dir, samples};
use kraftlens::internal::evidence::RunState;
use kraftlens::internal::plan::Assessment;
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::{Log, LogOptions, Timestamp};
use std::fs;
use std::path::PathBuf;

const SEGMENT: &str = "broker-4/data/orders-1/00000000000000000000.log";
/// Each has ten messages.
const BATCH_BYTES: usize = 331;

/// The file that Kafka has yet to write to finish a change, and its content.
type PendingWrite = (PathBuf, Vec<u8>);

#[track_caller]
fn assert_quiet(answer: &Assessment) {
    assert!(codes(answer).is_empty() && answer.plan.steps.is_empty(), "{}", describe(answer));
}

/// Retention has removed the first ten messages, but not yet cut the list of epochs.
fn begin_retention(drill: &Drill) -> PendingWrite {
    let segment = drill.path(SEGMENT);
    let bytes = fs::read(&segment).unwrap();
    fs::write(segment.with_file_name("00000000000000000010.log"), &bytes[BATCH_BYTES..]).unwrap();
    for extension in ["log", "index", "timeindex"] {
        fs::remove_file(segment.with_extension(extension)).unwrap();
    }

    let epochs = segment.with_file_name("leader-epoch-checkpoint");
    let cut = fs::read_to_string(&epochs).unwrap().replace(" 0\n", " 10\n");
    (epochs, cut.into_bytes())
}

fn begin_writing_topic_id(drill: &Drill) -> PendingWrite {
    let path = drill.path("broker-4/data/orders-1/partition.metadata");
    let bytes = fs::read(&path).unwrap();
    fs::remove_file(&path).unwrap();
    (path, bytes)
}

fn begin_appending_metadata(drill: &Drill) -> PendingWrite {
    let (path, bytes) = with_next_record(drill, "controller-2", record("NoOpRecord", 0), 0);
    fs::write(&path, &bytes[..bytes.len() - 5]).unwrap();
    (path, bytes)
}

/// The newest metadata segment of a node, with one more record `delay_ms` after the last.
fn with_next_record(drill: &Drill, node: &str, next: RecordBuilder, delay_ms: i64) -> PendingWrite {
    let log = Log::open(&drill.path(node), &LogOptions::default()).unwrap();
    let epoch = log.batches().next_back().unwrap().header.epoch;
    let time = Timestamp(LOG_END.0 + delay_ms);
    let batch = batch_bytes(log.end_offset().unwrap(), epoch, time, &[next]);

    let path = log.segments().last().unwrap().path.to_path_buf();
    let bytes = [fs::read(&path).unwrap(), batch].concat();
    (path, bytes)
}

fn append(drill: &Drill, node: &str, next: RecordBuilder, delay_ms: i64) {
    let (path, bytes) = with_next_record(drill, node, next, delay_ms);
    fs::write(path, bytes).unwrap();
}

/// In a diagnosis and in a bundle, a half-done change raises `code` only if it is never finished.
fn check_is_read_again(begin: fn(&Drill) -> PendingWrite, code: &str) {
    for assess in [FakeKafka::assess, FakeKafka::assess_bundle] {
        let drill = open_cluster();
        let (path, bytes) = begin(&drill);
        let kafka = FakeKafka::new(&ALL_NODES, 60_000);
        let lasting = assess(&kafka, drill.root());
        assert_eq!(codes(&lasting), [code], "{}", describe(&lasting));

        kafka.in_next_pause(|| fs::write(path, bytes).unwrap());
        assert_quiet(&assess(&kafka, drill.root()));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn segment_that_retention_is_removing_is_read_again() {
    check_is_read_again(begin_retention, "missing-segments");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn half_created_partition_is_read_again() {
    check_is_read_again(begin_writing_topic_id, "no-topic-id");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn half_written_metadata_batch_is_read_again() {
    check_is_read_again(begin_appending_metadata, "cut-batch");
}

#[test]
fn healthy_nodes_are_called_running_without_a_wait() {
    let drill = open_cluster();
    let kafka = FakeKafka::new(&ALL_NODES, 700);
    for answer in [kafka.assess(drill.root()), kafka.assess_bundle(drill.root())] {
        assert_quiet(&answer);
        assert_eq!(ids(&answer.cluster, &answer.cluster.running_nodes()), ALL_NODES);
        assert_eq!(answer.cluster.best_node().last_record_age_ms(), Some(700));
        assert!(answer.headline().contains("running"), "{}", answer.headline());
    }
    assert_eq!(kafka.pause_count(), 0);
}

#[test]
fn dead_nodes_are_read_once() {
    let drill = open_cluster();
    begin_retention(&drill);
    let kafka = FakeKafka::new(&[], HOUR_MS);
    assert_eq!(codes(&kafka.assess(drill.root())), ["missing-segments"]);
    assert_eq!(kafka.pause_count(), 0);
}

#[test]
fn renamed_segment_shows_retention_in_a_copy() {
    let drill = open_cluster();
    begin_retention(&drill);
    fs::write(drill.path(SEGMENT).with_extension("log.deleted"), "").unwrap();
    assert!(find(&assess_path(drill.root()), "missing-segments").is_none());
}

#[test]
fn growing_log_shows_a_node_whose_lock_is_hidden() {
    let drill = open_cluster();
    append(&drill, "controller-1", record("NoOpRecord", 0), 0);
    let kafka = FakeKafka::new(&[], 500);
    let run_state = || kafka.assess(&drill.path("controller-1")).cluster.best_node().run_state();
    assert_eq!(run_state(), RunState::KilledOrCopied);

    let (path, bytes) = with_next_record(&drill, "controller-1", record("NoOpRecord", 0), 500);
    kafka.in_next_pause(|| fs::write(path, bytes).unwrap());
    assert_eq!(run_state(), RunState::Running);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn record_on_its_way_to_running_followers_is_not_at_risk() {
    let drill = open_cluster();
    let change = config(2, "orders", "max.message.bytes", Some("500000"));
    append(&drill, "controller-1", change, 20_000);

    assert_quiet(&FakeKafka::new(&ALL_NODES, 20_000).assess(drill.root()));
    assert_eq!(codes(&assess_path(drill.root())), ["records-at-risk"]);
}

#[test]
fn broker_has_a_minute_to_follow_a_reassignment() {
    let drill = open_cluster();
    let before = assess_path(&drill.path("controller-1"));
    let orders = before.cluster.best_node().state().image().topics().by_name("orders").unwrap();
    let off_broker_4 = partition_change(1)
        .set("TopicId", orders.id())
        .set("Replicas", vec![5, 6])
        .set("Directories", vec![kraftlens::Uuid::UNASSIGNED; 2])
        .set("Isr", vec![5, 6])
        .set("Leader", 5);
    append(&drill, "broker-4", off_broker_4, 600_000);

    let assess = |idle_ms| FakeKafka::new(&[4], idle_ms).assess(&drill.path("broker-4"));
    assert!(find(&assess(630_000), "orphan-directory").is_none());
    assert!(find(&assess(690_000), "orphan-directory").is_some());
}

#[test]
fn old_bundle_does_not_run_beside_a_later_crash() {
    let drill = open_cluster();
    let temp = tempfile::tempdir().unwrap();
    let bundle = FakeKafka::new(&[4], 0).bundle(&drill.path("broker-4"), temp.path());
    let paths = [bundle, drill.path("controller-1")];
    assert!(assess_paths(&paths).cluster.has_running_node());

    append(&drill, "controller-1", record("NoOpRecord", 0), 600_000);
    assert!(!assess_paths(&paths).cluster.has_running_node());
}

#[test]
fn rules_see_all_history_of_a_log_that_grows_meanwhile() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), temp.path());
    let found = evidence(&[temp.path().to_owned()], &[]);
    let log = found.clusters[0].best_node().log.clone();
    let last = log.batches().next_back().unwrap().header;
    let next = batch_bytes(
        log.end_offset().unwrap(),
        last.epoch,
        last.max_timestamp,
        &[record("NoOpRecord", 0)],
    );
    let segment = &log.segments().last().unwrap().path;
    fs::write(segment, [fs::read(segment).unwrap(), next].concat()).unwrap();

    let answer = assess_only(found, &Default::default());
    let audited = answer.diagnosis.audited_state.image().log();
    assert!(audited.first_applied_offset() < log.first_applied_offset());
    assert_eq!(audited.end_offset(), log.end_offset());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn zeros_after_the_last_batch_are_normal_if_segments_are_preallocated() {
    let drill = open_cluster();
    let mut bytes = fs::read(drill.path(SEGMENT)).unwrap();
    bytes[6 * BATCH_BYTES..].fill(0);
    fs::write(drill.path(SEGMENT), bytes).unwrap();
    for id in 4..=6 {
        let file = format!("broker-{id}/data/replication-offset-checkpoint");
        drill.edit(&file, |text| text.replace("orders 1 70", "orders 1 60"));
    }
    assert_eq!(codes(&assess_path(drill.root())), ["missing-replica"]);

    drill.append("", &[config(2, "orders", "preallocate", Some("true"))]);
    assert_quiet(&assess_path(drill.root()));
}

#[test]
fn old_snapshot_that_is_deleted_meanwhile_is_not_unreadable() {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001"), temp.path());
    let found = evidence(&[temp.path().to_owned()], &[]);
    fs::remove_file(found.clusters[0].best_node().log.snapshot_paths().nth(1).unwrap()).unwrap();
    assert!(find(&assess_only(found, &Default::default()), "unreadable-file").is_none());
}

#[test]
fn stopped_voter_cannot_outvote_a_running_majority() {
    let drill = open_cluster();
    // Node 1 was read first, then node 2 stopped, and node 3 was read last.
    append(&drill, "controller-2", record("NoOpRecord", 0), 500);
    append(&drill, "controller-3", record("NoOpRecord", 0), 500);
    append(&drill, "controller-3", config(2, "orders", "max.message.bytes", Some("9000")), 20_000);
    let answer = FakeKafka::new(&[1, 3, 4, 5, 6], 20_000).assess(drill.root());
    assert_quiet(&answer);
    assert!(answer.plan.loss.is_empty());
}
