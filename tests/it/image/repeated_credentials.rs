//! A replay skips a SCRAM record that repeats the previous one, and nothing else.

use crate::cli::{arg, items, run_json};
use crate::support::builder::{LogBuilder, WRITE_TIME, feature, remove_scram, scram, snapshot};
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::history::{HistoryBounds, ObjectEvent, ObjectHistory};
use kraftlens::internal::image::rewind::longest_log;
use kraftlens::internal::image::{Change, LiveState, Observer, PartialChange, State};
use kraftlens::internal::log::writer::snapshot_name;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::model::{Kind, Selector};
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::internal::source::RecordRef;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;

/// The iterations tell the versions of the credential apart.
fn set(iterations: i32) -> RecordBuilder {
    scram("ann", 1, 7, iterations)
}

fn metadata_version() -> RecordBuilder {
    feature("metadata.version", 21)
}

/// The records from offset 0 on, each with the credential's iterations and origin after it.
fn story() -> Vec<(RecordBuilder, Value)> {
    let begin = || record("BeginTransactionRecord", 0);
    vec![
        (metadata_version(), json!([])),
        (set(5000), json!([[5000, 1]])),
        (set(5000), json!([[5000, 2]])),
        (set(5000), json!([[5000, 3]])),
        // Changed, and changed back.
        (set(6000), json!([[6000, 4]])),
        (set(5000), json!([[5000, 5]])),
        (set(5000), json!([[5000, 6]])),
        // Removed, and added again.
        (remove_scram("ann", 1), json!([])),
        (set(5000), json!([[5000, 8]])),
        // Aborted records are neither repeats nor repeated.
        (begin(), Value::Null),
        (set(5000), Value::Null),
        (set(7000), Value::Null),
        (record("AbortTransactionRecord", 0), json!([[5000, 8]])),
        (set(7000), json!([[7000, 13]])),
        // Changed in a transaction, and changed back.
        (begin(), Value::Null),
        (set(8000), Value::Null),
        (record("EndTransactionRecord", 0), json!([[8000, 15]])),
        (set(7000), json!([[7000, 17]])),
        (set(7000), json!([[7000, 18]])),
    ]
}

fn story_log() -> LogBuilder {
    LogBuilder::from_timed(story().iter().map(|(record, _)| (WRITE_TIME, record)))
}

#[track_caller]
fn assert_follows_story(dir: &Path) {
    for (offset, (_, expected)) in story().into_iter().enumerate().skip(1) {
        // There is no state inside a transaction.
        if expected.is_null() {
            continue;
        }
        let answer = run_json(&["list", arg(dir), "scram", "--at", &offset.to_string()]);
        let rows = items(&answer["rows"]).iter();
        let found: Value =
            rows.map(|row| json!([row["iterations"], row["originOffset"]])).collect();
        assert_eq!(found, expected, "at offset {offset}");
    }
}

#[test]
fn the_origin_of_a_credential_is_its_last_record() {
    let dir = tempfile::tempdir().unwrap();
    story_log().write(dir.path());
    assert_follows_story(dir.path());
}

#[test]
fn before_the_snapshot_only_the_oldest_record_may_be_a_repeat() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = story_log();
    log.batches.remove(0);
    log.write(dir.path());
    let state = snapshot(log.epoch, WRITE_TIME, WRITE_TIME, &[metadata_version(), set(7000)]);
    std::fs::write(dir.path().join(snapshot_name(log.end, log.epoch)), state.finish()).unwrap();
    assert_follows_story(dir.path());

    let log = Arc::new(Log::open(dir.path(), &LogOptions::default()).unwrap());
    let log = longest_log(&log, None);
    let records = log.batches().flat_map(|batch| batch.records().flatten());
    let doubtful = records.filter(|record| log.origin(record.reference).unwrap().may_be_repeat);
    assert_eq!(Vec::from_iter(doubtful.map(|record| record.offset)), [Offset(1)]);
}

#[test]
fn batches_before_the_snapshot_are_counted_as_if_they_were_read() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = LogBuilder::default();
    log.append(WRITE_TIME, &[set(5000), metadata_version()]);
    log.append(WRITE_TIME, &[set(5000), set(5000), set(5000)]);
    log.write(dir.path());
    let tallies = || {
        let log = Log::open(dir.path(), &LogOptions::default()).unwrap();
        Vec::from_iter(State::read(Arc::new(log)).log_tally().metadata())
    };
    let replayed = tallies();
    assert_eq!(Vec::from_iter(replayed.iter().map(|(_, tally)| tally.records)), [4, 1]);

    let state = snapshot(log.epoch, WRITE_TIME, WRITE_TIME, &[metadata_version(), set(5000)]);
    std::fs::write(dir.path().join(snapshot_name(log.end, log.epoch)), state.finish()).unwrap();
    assert_eq!(tallies(), replayed);
}

#[derive(Default)]
struct CredentialChanges(Vec<RecordRef>);

impl Observer for CredentialChanges {
    fn wants_repeats_of(&self, _: i8, _: &str) -> bool {
        false
    }

    fn on_change(&mut self, handle: RecordRef, change: &Change) {
        if let Change::AclScramOrToken { .. } = change {
            self.0.push(handle);
        }
    }

    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}
}

#[test]
fn repeats_are_counted_but_not_reported() {
    let dir = tempfile::tempdir().unwrap();
    story_log().write(dir.path());
    let mut live = LiveState::new(dir.path(), LogOptions::default()).unwrap();
    let changes = live.apply_new_records(CredentialChanges::default()).0;

    let offsets = changes.iter().map(|handle| live.log().record(*handle).unwrap().offset.0);
    assert_eq!(Vec::from_iter(offsets), [1, 4, 5, 7, 8, 13, 15, 17]);
    let state = live.to_state();
    assert_eq!(state.log_tally().record_count(), story().len() as u64);
    assert_eq!(state.image().provenance().offset, Offset(18));
}

#[test]
fn the_records_of_a_selected_credential_include_its_repeats() {
    let records = [metadata_version(), set(5000), set(5000), set(5000)];
    let log = LogBuilder::from_timed(records.iter().map(|record| (WRITE_TIME, record))).open();

    let mut event_count = 0;
    let count = |_: &ObjectEvent<'_>| event_count += 1;
    let selector = Selector::Kind(Kind::Scram);
    ObjectHistory::new(&log, selector, HistoryBounds::default(), count).read(&log, &());
    assert_eq!(event_count, 3);
}
