//! A run of idle batches is read as one, and gives the same answers as its batches one by one.
//!
//! The reference is the same log with a producer epoch in its idle batches. No reader looks at that
//! field, but the scan does not take such a batch for one of Kafka's.

use crate::support::builder::{T, batch_bytes, broker, feature, partition, snapshot, topic};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::evidence::overlap;
use kraftlens::internal::history::log_activity::LogActivity;
use kraftlens::internal::history::{ClusterHistory, HistoryOptions};
use kraftlens::internal::image::{LiveState, Observer, PartialChange, State, StepSize, Timeline};
use kraftlens::internal::log::writer::{segment_name, snapshot_name, update_crc};
use kraftlens::internal::log::{Batch, Log, LogOptions, Moment, TrustMode};
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::internal::source::RecordRef;
use std::fs;
use std::io::Write as _;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

const START: Timestamp = Timestamp(1_767_225_600_000);
/// The offsets of the idle batches that the tests are about. More follow after one other record.
const RUN: Range<i64> = 4..204;
const END: i64 = 215;
/// At both ends of the run, next to them, and in its middle.
const PLACES: [i64; 5] = [RUN.start, RUN.start + 1, 100, RUN.end - 2, RUN.end - 1];

#[derive(Clone, Copy, Debug)]
enum IdleBatches {
    AsKafkaWritesThem,
    WithProducerEpoch,
}

/// A batch with one record, before it is encoded.
#[derive(Clone)]
struct PlannedBatch {
    offset: i64,
    epoch: i32,
    time: Timestamp,
    record: RecordBuilder,
    is_idle: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    FlippedBit,
    Gap,
    RepeatedOffset,
    WrongOffset,
    EpochOfOneBatch,
    EpochFromHereOn,
    ClockJumps(i64),
    Cut,
}

fn time_of(offset: i64) -> Timestamp {
    Timestamp(START.0 + offset * 500)
}

fn initial_records() -> [RecordBuilder; 4] {
    let broker = broker(1, 3, 33, "a", &[]);
    [feature("metadata.version", 29), broker, topic("t", T), partition(T, 0, &[1])]
}

fn plan_log(end: i64) -> Vec<PlannedBatch> {
    let initial = initial_records();
    let mut batches = Vec::new();
    for offset in 0..end {
        let other = if offset == RUN.end {
            Some(partition(T, 1, &[1]))
        } else {
            initial.get(offset as usize).cloned()
        };
        let is_idle = other.is_none();
        let record = other.unwrap_or_else(|| record("NoOpRecord", 0));
        batches.push(PlannedBatch { offset, epoch: 2, time: time_of(offset), record, is_idle });
    }
    batches
}

fn encode(batches: &[PlannedBatch], idle: IdleBatches) -> Vec<Vec<u8>> {
    const PRODUCER_EPOCH: Range<usize> = 51..53;
    let mut encoded = Vec::new();
    for batch in batches {
        let records = std::slice::from_ref(&batch.record);
        let mut bytes = batch_bytes(Offset(batch.offset), Epoch(batch.epoch), batch.time, records);
        if batch.is_idle && matches!(idle, IdleBatches::WithProducerEpoch) {
            bytes[PRODUCER_EPOCH].fill(0);
            update_crc(&mut bytes);
        }
        encoded.push(bytes);
    }
    encoded
}

fn damaged_segment(damage: Damage, place: usize, idle: IdleBatches) -> Vec<u8> {
    let mut batches = plan_log(END);
    match damage {
        Damage::Gap => _ = batches.remove(place),
        Damage::RepeatedOffset => batches.insert(place, batches[place].clone()),
        Damage::WrongOffset => batches[place].offset += 1000,
        Damage::EpochOfOneBatch => batches[place].epoch += 1,
        Damage::EpochFromHereOn => batches[place..].iter_mut().for_each(|it| it.epoch -= 1),
        Damage::ClockJumps(ms) => batches[place..].iter_mut().for_each(|it| it.time.0 += ms),
        Damage::FlippedBit | Damage::Cut => {}
    }

    let mut encoded = encode(&batches, idle);
    if damage == Damage::FlippedBit {
        // In the CRC itself, so that nothing else gives it away.
        encoded[place][20] ^= 1;
    } else if damage == Damage::Cut {
        encoded.truncate(place + 1);
        encoded[place].truncate(65);
    }
    encoded.concat()
}

fn write_segment(dir: &Path, bytes: &[u8]) {
    fs::write(dir.join(segment_name(Offset(0))), bytes).unwrap();
}

fn open(dir: &Path, options: LogOptions) -> Arc<Log> {
    Arc::new(Log::open(dir, &options).unwrap())
}

/// What the passes over a log have found, apart from CRCs.
fn describe(state: &State) -> Vec<String> {
    let log = state.image().log();
    let mut lines = Vec::new();
    for defect in state.defects().stored() {
        let place = &defect.location;
        lines.push(format!("{} {place} {} {:?}", defect.code, defect.summary, defect.lost));
    }
    for (index, batch) in log.batches().enumerate() {
        assert_eq!(batch.index, index);
        let record = batch.records().flatten().next();
        let origin = record.and_then(|record| log.origin(record.reference));
        lines.push(format!("{} {} {origin:?}", batch.location(), batch.may_be_applied()));
    }

    let history = ClusterHistory::replay(log, &HistoryOptions::default(), &());
    lines.extend([
        format!("{} {:?} {:?}", log.batch_count(), log.cutoff_offset(), log.end_offset()),
        format!("{:?} {:?}", log.available_offsets(), log.simulate_recovery()),
        format!("{:?} {:?}", state.image().provenance(), state.log_tally()),
        format!("{:?}", state.open_transaction()),
        format!("{:?}", LogActivity::from_log(log)),
        format!("{history:?}"),
    ]);
    lines
}

/// Reads the files that `write` makes for each kind of idle batch, and returns the state with runs.
fn read_both(context: &str, options: &LogOptions, write: impl Fn(&Path, IdleBatches)) -> State {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), IdleBatches::WithProducerEpoch);
    let expected = describe(&State::read(open(dir.path(), options.clone())));

    write(dir.path(), IdleBatches::AsKafkaWritesThem);
    let state = State::read(open(dir.path(), options.clone()));
    let found = describe(&state);
    for (found, expected) in found.iter().zip(&expected) {
        assert_eq!(found, expected, "{context}");
    }
    assert_eq!(found.len(), expected.len(), "{context}");
    state
}

fn write_intact(dir: &Path, idle: IdleBatches) {
    write_segment(dir, &encode(&plan_log(END), idle).concat());
}

#[derive(Default)]
struct BatchCounter(usize);

impl Observer for BatchCounter {
    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}

    fn on_batch(&mut self, _batch: &Batch<'_>) {
        self.0 += 1;
    }
}

#[test]
fn a_replay_visits_a_run_once_and_still_counts_each_batch() {
    let dir = tempfile::tempdir().unwrap();
    // Five other batches, and of two series of idle ones the first, the run and the last.
    for (idle, visited) in
        [(IdleBatches::AsKafkaWritesThem, 5 + 2 * 3), (IdleBatches::WithProducerEpoch, END)]
    {
        write_intact(dir.path(), idle);
        let mut live = LiveState::new(dir.path(), LogOptions::default()).unwrap();
        assert_eq!(live.apply_new_records(BatchCounter::default()).0 as i64, visited, "{idle:?}");

        let state = live.to_state();
        assert_eq!(live.log().batch_count() as i64, END);
        assert_eq!(state.log_tally().batch_count() as i64, END);
        assert_eq!(state.log_tally().record_count() as i64, END);
    }
}

#[test]
fn damage_anywhere_in_a_run_gives_the_same_defects() {
    let kinds = [
        (Damage::FlippedBit, Code::CrcMismatch),
        (Damage::Gap, Code::OffsetGap),
        (Damage::RepeatedOffset, Code::OffsetOverlap),
        (Damage::WrongOffset, Code::MisnumberedBatch),
        (Damage::EpochOfOneBatch, Code::EpochDecreases),
        (Damage::EpochFromHereOn, Code::EpochDecreases),
        (Damage::Cut, Code::TruncatedBatch),
    ];
    for (damage, code) in kinds {
        for (place, trust) in PLACES.into_iter().zip(TRUST_MODES.into_iter().cycle()) {
            let context = format!("{damage:?} at {place}, {trust:?}");
            let options = LogOptions { trust, ..LogOptions::default() };
            let state = read_both(&context, &options, |dir, idle| {
                write_segment(dir, &damaged_segment(damage, place as usize, idle));
            });
            assert!(state.defects().stored().iter().any(|it| it.code == code), "{context}");
        }
    }
}

const TRUST_MODES: [TrustMode; 4] =
    [TrustMode::VerifiedOnly, TrustMode::AsKafka, TrustMode::VerifiedOnly, TrustMode::AllReadable];

#[test]
fn a_pause_anywhere_in_a_run_is_seen() {
    for place in PLACES {
        // The pause is half a second longer than the jump. It is a stall from 10 s on, and a time
        // without a controller from a minute on.
        for (jump_ms, stalls, gaps) in
            [(-3_600_000, 0, 0), (9_499, 0, 0), (9_500, 1, 0), (59_500, 0, 1)]
        {
            let context = format!("{jump_ms} ms at {place}");
            let damage = Damage::ClockJumps(jump_ms);
            let state = read_both(&context, &LogOptions::default(), |dir, idle| {
                write_segment(dir, &damaged_segment(damage, place as usize, idle));
            });
            let activity = LogActivity::from_log(state.image().log());
            let found = (activity.stalls.len(), activity.controller_gaps.len());
            assert_eq!(found, (stalls, gaps), "{context}");
        }
    }
}

#[test]
fn a_snapshot_can_end_anywhere_in_a_run() {
    for end in PLACES {
        let state = read_both(&format!("at {end}"), &LogOptions::default(), |dir, idle| {
            write_intact(dir, idle);
            let time = time_of(end - 1);
            let bytes = snapshot(Epoch(2), time, time, &initial_records()).finish();
            fs::write(dir.join(snapshot_name(Offset(end), Epoch(2))), bytes).unwrap();
        });
        assert_eq!(state.image().log().first_applied_offset(), Offset(end));
        assert!(state.defects().stored().iter().all(|it| it.code != Code::SnapshotInsideBatch));
    }
}

#[test]
fn a_moment_can_be_anywhere_in_a_run() {
    for offset in PLACES {
        let just_before_next = Timestamp(time_of(offset + 1).0 - 1);
        for at in [Moment::Offset(Offset(offset)), Moment::Time(just_before_next)] {
            let options = LogOptions { at: Some(at), ..LogOptions::default() };
            let state = read_both(&at.to_string(), &options, write_intact);
            let provenance = state.image().provenance();
            assert_eq!((provenance.offset, provenance.time), (Offset(offset), time_of(offset)));
        }
    }
}

#[test]
fn a_timeline_reaches_each_record_of_a_run_and_steps_over_it() {
    let dir = tempfile::tempdir().unwrap();
    write_intact(dir.path(), IdleBatches::AsKafkaWritesThem);
    let (mut timeline, _) = Timeline::open(dir.path(), LogOptions::default(), &()).unwrap();
    for offset in PLACES.map(Offset) {
        let point = timeline.state_at(offset, StepSize::Record, &()).unwrap().unwrap();
        assert_eq!(point.state.image().provenance().offset, offset);
        assert_eq!(point.state.log_tally().batch_count() as i64, offset.0 + 1);

        let steps =
            [false, true].map(|forward| timeline.step(offset, StepSize::Batch, forward, &()));
        assert_eq!(steps, [Some(Offset(RUN.start - 1)), Some(Offset(RUN.end))]);
    }
}

#[test]
fn an_open_transaction_holds_each_record_of_a_run() {
    let state = read_both("", &LogOptions::default(), |dir, idle| {
        let mut batches = plan_log(END);
        batches[3].record = record("BeginTransactionRecord", 0);
        write_segment(dir, &encode(&batches, idle).concat());
    });
    assert_eq!(state.open_transaction().unwrap().record_count as i64, END - 4);
}

fn append(dir: &Path, bytes: &[u8]) {
    let path = dir.join(segment_name(Offset(0)));
    fs::OpenOptions::new().append(true).open(path).unwrap().write_all(bytes).unwrap();
}

#[test]
fn a_followed_append_can_end_anywhere_in_a_run() {
    let encoded = encode(&plan_log(END), IdleBatches::AsKafkaWritesThem);
    let dir = tempfile::tempdir().unwrap();
    write_intact(dir.path(), IdleBatches::WithProducerEpoch);
    let expected = describe(&State::read(open(dir.path(), LogOptions::default())));

    for place in PLACES {
        let (first, rest) = encoded.split_at(place as usize);
        let rest = rest.concat();
        write_segment(dir.path(), &[&first.concat(), &rest[..30]].concat());
        let mut live = LiveState::new(dir.path(), LogOptions::default()).unwrap();
        live.apply_new_records(BatchCounter::default());
        assert_eq!(live.log().batch_count() as i64, place);

        append(dir.path(), &rest[30..]);
        assert!(live.poll().unwrap().is_some());
        live.apply_new_records(BatchCounter::default());
        assert_eq!(describe(&live.to_state()), expected, "at {place}");
    }
}

#[test]
fn copies_are_compared_inside_their_runs() {
    let open_batches = |batches: &[PlannedBatch]| {
        let dir = tempfile::tempdir().unwrap();
        let name = segment_name(Offset(batches[0].offset));
        fs::write(dir.path().join(name), encode(batches, IdleBatches::AsKafkaWritesThem).concat())
            .unwrap();
        open(dir.path(), LogOptions::default())
    };
    let all = plan_log(END);
    let whole = open_batches(&all);

    let shared = overlap(&whole, &open_batches(&all[50..150]));
    assert_eq!(shared.common_record_count, 100);
    assert_eq!(shared.last_common, Some((Offset(149), Epoch(2))));

    let mut diverged = all.clone();
    diverged[100..].iter_mut().for_each(|batch| batch.time.0 += 1);
    let shared = overlap(&whole, &open_batches(&diverged));
    assert_eq!(shared.common_record_count, 100);
    assert_eq!(shared.first_difference.map(|it| it.offset), Some(Offset(100)));
}

/// Only the scans of files above 1 MiB are remembered.
#[test]
fn opening_a_large_file_again_sees_what_has_changed() {
    let mut encoded = encode(&plan_log(END), IdleBatches::AsKafkaWritesThem);
    let mut idle = encoded[RUN.start as usize].clone();
    for offset in END..16_000 {
        idle[..8].copy_from_slice(&offset.to_be_bytes());
        encoded.push(idle.clone());
    }
    let dir = tempfile::tempdir().unwrap();
    let options = LogOptions::default();
    let read = || {
        let log = open(dir.path(), options.clone());
        let has = |code| log.defects().stored().iter().any(|defect| defect.code == code);
        (log.batch_count(), has(Code::CrcMismatch), has(Code::OffsetGap))
    };

    write_segment(dir.path(), &encoded[..15_000].concat());
    assert_eq!(read(), (15_000, false, false));
    assert_eq!(read(), (15_000, false, false));

    append(dir.path(), &encoded[15_000..15_500].concat());
    assert_eq!(read(), (15_500, false, false));

    // It is longer again, but does not continue what was read.
    encoded.remove(9000);
    write_segment(dir.path(), &encoded.concat());
    assert_eq!(read(), (15_999, false, true));

    // File times advance with the kernel's tick.
    std::thread::sleep(std::time::Duration::from_millis(20));
    encoded[100][20] ^= 1;
    write_segment(dir.path(), &encoded.concat());
    assert_eq!(read(), (15_999, true, true));

    // It grows and is damaged while an earlier reading is still in use, as at a prompt.
    encoded[100][20] ^= 1;
    write_segment(dir.path(), &encoded[..15_000].concat());
    let _earlier = open(dir.path(), options.clone());
    encoded[200][20] ^= 1;
    write_segment(dir.path(), &encoded.concat());
    assert_eq!(read(), (15_999, true, true));
}
