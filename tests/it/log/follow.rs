//! Following a log gives the same state as a fresh read, however the writer splits its appends.

use crate::support::live::{open_live, poll_and_apply};
use crate::support::samples;
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::image::{Change, LiveState, LiveUpdate, Observer, PartialChange, State};
use kraftlens::internal::log::writer::segment_name;
use kraftlens::internal::log::{Divergence, Log, LogOptions};
use kraftlens::internal::query::tree::{Secrets, Tree};
use kraftlens::internal::source::RecordRef;
use std::convert::Infallible;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

fn lines(state: &State) -> Vec<String> {
    let mut lines = Vec::new();
    Tree::new(state, Secrets::Revealed)
        .for_each_kafka_line(&mut |line| {
            lines.push(line.to_string());
            Ok::<_, Infallible>(())
        })
        .unwrap();
    lines.sort();
    lines
}

/// Summarizes everything in a state other than its image.
fn summary(state: &State) -> String {
    let log = state.image().log();
    let file = |file: &kraftlens::internal::log::LogFile| {
        let origins = log.file_batches(file).map(|batch| batch.location().to_string());
        (file.kind, file.size, origins.collect::<Vec<_>>())
    };
    let files: Vec<_> = log.segments().iter().map(file).collect();
    let codes: Vec<_> = state.defects().counts().collect();
    let records = state.log_tally().record_count();
    let leaders = state.image().quorum().leader_history().len();
    format!("{files:?} {:?} {codes:?} {records} {leaders}", log.segments_end())
}

fn assert_equals_fresh_read(followed: &LiveState, dir: &Path) {
    let options = LogOptions { follow: true, ..LogOptions::default() };
    let fresh = State::read(Arc::new(Log::open(dir, &options).unwrap()));
    let state = followed.to_state();
    assert_eq!(lines(&state), lines(&fresh));
    assert_eq!(summary(&state), summary(&fresh));
}

fn append(path: &Path, bytes: &[u8]) {
    let file = OpenOptions::new().append(true).create(true).open(path);
    file.unwrap().write_all(bytes).unwrap();
}

/// Writes the `first` bytes of a real segment to a new directory. Returns the directory, the file
/// and the remaining bytes.
fn partial_log(first: usize) -> (tempfile::TempDir, PathBuf, Vec<u8>) {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let bytes = std::fs::read(sample.join(segment_name(Offset(0)))).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(segment_name(Offset(0)));
    append(&path, &bytes[..first]);
    crate::support::builder::mark_as_metadata_dir(dir.path());
    (dir, path, bytes[first..].to_vec())
}

#[test]
fn appends_of_any_length_give_same_state() {
    for length in [61, 1000, 4099] {
        let (dir, path, rest) = partial_log(2000);
        let mut followed = open_live(dir.path()).unwrap();
        let mut grown = 0;
        for chunk in rest.chunks(length) {
            append(&path, chunk);
            let update = poll_and_apply(&mut followed).unwrap();
            grown += u32::from(update.is_some());
            assert!(!matches!(update, Some(LiveUpdate::Reopened(_))), "{update:?}");
            // An incomplete last batch is not damage.
            assert_eq!(followed.to_state().defects().stored(), []);
        }
        assert!(grown > 3, "{grown} steps of {length} bytes");
        assert_eq!(poll_and_apply(&mut followed).unwrap(), None);
        assert_equals_fresh_read(&followed, dir.path());
    }
}

/// Splits the bytes of a segment into batches.
fn batches(bytes: &[u8]) -> Vec<&[u8]> {
    let mut rest = bytes;
    let mut found = Vec::new();
    while let Some(size) = rest.get(8..12) {
        let length = 12 + i32::from_be_bytes(size.try_into().unwrap()) as usize;
        let (batch, remainder) = rest.split_at(length);
        found.push(batch);
        rest = remainder;
    }
    found
}

fn base(batch: &[u8]) -> Offset {
    Offset(i64::from_be_bytes(batch[..8].try_into().unwrap()))
}

#[test]
fn new_segments_and_snapshots_are_reported() {
    let (dir, path, rest) = partial_log(0);
    let all = batches(&rest);
    append(&path, all[0]);
    let mut followed = open_live(dir.path()).unwrap();
    let mut path = path;
    for (n, batch) in all.iter().enumerate().skip(1) {
        if n % 7 == 0 {
            path = dir.path().join(segment_name(base(batch)));
            // A new segment file is created empty.
            append(&path, b"");
            if n % 2 == 0 {
                poll_and_apply(&mut followed).unwrap();
            }
        }
        append(&path, batch);
        // Skip some polls, so that several batches, sometimes in a new segment, arrive at once.
        if n % 11 < 8 {
            let update = poll_and_apply(&mut followed).unwrap();
            assert!(matches!(update, Some(LiveUpdate::Appended { .. })), "{n}: {update:?}");
        }
    }
    poll_and_apply(&mut followed).unwrap();
    assert_equals_fresh_read(&followed, dir.path());
    assert_eq!(followed.log().segments().len(), all.len().div_ceil(7));

    let name = "00000000000000000080-0000000001.checkpoint";
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    std::fs::copy(sample.join(name), dir.path().join(name)).unwrap();
    let Some(LiveUpdate::Appended { batches, snapshots }) = poll_and_apply(&mut followed).unwrap()
    else {
        panic!("the snapshot is not reported");
    };
    assert!(batches.is_empty());
    let reported = &followed.log().ignored_files()[snapshots];
    assert_eq!((reported.len(), reported[0].path.file_name().unwrap()), (1, name.as_ref()));
    assert_eq!(poll_and_apply(&mut followed).unwrap(), None);

    // Kafka deletes segments that a snapshot covers.
    std::fs::remove_file(dir.path().join(segment_name(Offset(0)))).unwrap();
    assert_eq!(poll_and_apply(&mut followed).unwrap(), None);
}

#[test]
fn truncated_log_is_reopened() {
    let (dir, path, rest) = partial_log(0);
    let all = batches(&rest);
    let total: usize = all.iter().map(|batch| batch.len()).sum();
    append(&path, &rest[..total]);
    let mut followed = open_live(dir.path()).unwrap();
    let (last, retained) = all.split_last().unwrap();
    let offset = base(last);
    let end = total - last.len();
    let divergence = LiveUpdate::Reopened(Divergence {
        old_log_end_offset: Offset(offset.0 + 1),
        diverges_at: offset,
        start_after_gap: None,
    });

    // Same length, but the last batch has another epoch, as when a new leader's record replaces it.
    let mut bytes = rest[..total].to_vec();
    bytes[end + 12..end + 16].copy_from_slice(&99i32.to_be_bytes());
    std::fs::write(&path, &bytes).unwrap();
    assert_eq!(poll_and_apply(&mut followed).unwrap(), Some(divergence.clone()));
    assert_equals_fresh_read(&followed, dir.path());

    // The last batch is truncated away.
    std::fs::write(&path, &bytes[..end]).unwrap();
    assert_eq!(poll_and_apply(&mut followed).unwrap(), Some(divergence));
    assert_equals_fresh_read(&followed, dir.path());
    assert_eq!(followed.log().batch_count(), retained.len());
    assert_eq!(poll_and_apply(&mut followed).unwrap(), None);

    // The log is replaced by a fetched snapshot and an empty segment.
    std::fs::remove_file(&path).unwrap();
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let name = "00000000000000000158-0000000001.checkpoint";
    std::fs::copy(sample.join(name), dir.path().join(name)).unwrap();
    append(&dir.path().join(segment_name(Offset(158))), b"");
    let diverged = |previous_end, offset, start_after_gap| {
        Some(LiveUpdate::Reopened(Divergence {
            old_log_end_offset: previous_end,
            diverges_at: offset,
            start_after_gap,
        }))
    };
    let fetched = Offset(158);
    assert_eq!(poll_and_apply(&mut followed).unwrap(), diverged(offset, fetched, None));
    assert_equals_fresh_read(&followed, dir.path());

    // The new log starts after the previous log end, which leaves a gap.
    std::fs::remove_file(dir.path().join(segment_name(Offset(158)))).unwrap();
    append(&dir.path().join(segment_name(Offset(500))), b"");
    let update = poll_and_apply(&mut followed).unwrap();
    assert_eq!(update, diverged(fetched, fetched, Some(Offset(500))));
}

/// The snapshot that `format` wrote is the state until the first leader writes. After that it is
/// not used.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn new_cluster_is_followed_from_first_record() {
    let sample = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let bytes = std::fs::read(sample.join(segment_name(Offset(0)))).unwrap();
    let name = "00000000000000000000-0000000000.checkpoint";
    let dir = tempfile::tempdir().unwrap();
    std::fs::copy(sample.join(name), dir.path().join(name)).unwrap();
    let path = dir.path().join(segment_name(Offset(0)));
    append(&path, b"");
    let mut followed = open_live(dir.path()).unwrap();
    for batch in batches(&bytes) {
        append(&path, batch);
        match poll_and_apply(&mut followed).unwrap() {
            Some(LiveUpdate::Reopened(diverged)) => {
                assert!(!diverged.has_truncation_or_gap(), "{diverged:?}")
            }
            update => assert!(update.is_some()),
        }
        assert_equals_fresh_read(&followed, dir.path());
    }
    assert_eq!(followed.log().snapshot().map(|file| file.kind), None);
}

#[test]
fn damage_is_reported_once_it_persists() {
    let (dir, path, rest) = partial_log(0);
    let all = batches(&rest);
    append(&path, all[0]);
    let mut followed = open_live(dir.path()).unwrap();
    let mut bad = all[1].to_vec();
    *bad.last_mut().unwrap() ^= 1;
    append(&path, &bad);
    // The first poll reports nothing, because the last bytes may still be being written.
    assert_eq!(poll_and_apply(&mut followed).unwrap(), None);
    assert!(poll_and_apply(&mut followed).unwrap().is_some());
    let codes = |followed: &LiveState| -> Vec<Code> {
        let found = followed.log().defects().stored();
        found.iter().map(|problem| problem.code).collect()
    };
    assert_eq!(codes(&followed), [Code::CrcMismatch]);

    // A half-written batch is reported only once the log continues in a new segment.
    append(&path, &all[2][..all[2].len() / 2]);
    assert_eq!(poll_and_apply(&mut followed).unwrap(), None);
    let next = dir.path().join(segment_name(base(all[3])));
    append(&next, all[3]);
    assert!(poll_and_apply(&mut followed).unwrap().is_some());
    assert_eq!(codes(&followed), [Code::CrcMismatch, Code::TruncatedBatch]);
    assert_eq!(followed.log().segments_end(), Some(base(all[4])));
}

#[test]
fn changes_are_reported_once_and_after_commit() {
    #[derive(Default)]
    struct Counter(Vec<RecordRef>);
    impl Observer for Counter {
        fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}

        fn on_change(&mut self, reference: RecordRef, _: &Change) {
            self.0.push(reference);
        }
    }
    let sample = samples().join("transactions").join(segment_name(Offset(0)));
    let bytes = std::fs::read(sample).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(segment_name(Offset(0)));
    append(&path, b"");
    let mut followed = LiveState::new(dir.path(), LogOptions::default()).unwrap();
    let mut reported = followed.apply_new_records(Counter::default());
    for batch in batches(&bytes) {
        append(&path, batch);
        assert!(followed.poll().unwrap().is_some());
        reported = followed.apply_new_records(reported);
    }
    let log = Arc::new(Log::open(dir.path(), &LogOptions::default()).unwrap());
    let mut expected = Vec::new();
    State::read_with_changes(log, &mut |reference, _| expected.push(reference.position()));
    let reported: Vec<_> = reported.0.iter().map(|reference| reference.position()).collect();
    assert_eq!(reported, expected);
}

#[test]
fn snapshot_cannot_be_followed() {
    let rejection = |path: &str| {
        let error = open_live(&samples().join(path)).unwrap_err();
        error.to_string()
    };
    let node = "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0";
    let snapshot = format!("{node}/00000000000000000158-0000000001.checkpoint");
    assert!(rejection(&snapshot).contains("a snapshot"));
}
