//! However a timeline reaches an offset, its state equals the one from `LogOptions::at`.

use crate::support::samples;
use kraftlens::internal::base::error::Result;
use kraftlens::internal::base::ids::{Offset, Timestamp};
use kraftlens::internal::diff::{Selection, diff};
use kraftlens::internal::image::{Change, State, StepSize, Timeline, TimelinePoint};
use kraftlens::internal::log::{Log, LogOptions, Moment};
use std::path::Path;
use std::sync::Arc;

const DYNAMIC: &str = "kafka-4.4.0-dynamic/controller-3001";

fn open(sample: &str) -> (Timeline, TimelinePoint) {
    Timeline::open(&samples().join(sample), LogOptions::default(), &()).unwrap()
}

fn fresh(path: &Path, offset: Offset) -> Result<State> {
    let options = LogOptions { at: Some(Moment::Offset(offset)), ..LogOptions::default() };
    Ok(State::read(Arc::new(Log::open(path, &options)?)))
}

/// The differences between two states, including epochs and provenance.
fn differences(a: &State, b: &State) -> Vec<String> {
    let selection = Selection { include_volatile: true, ..Selection::default() };
    let mut found = Vec::new();
    diff::<()>(a, b, &selection, &mut |difference| {
        found.push(format!("{difference:?}"));
        Ok(())
    })
    .unwrap();
    found
}

fn visit(timeline: &mut Timeline, offset: i64) -> TimelinePoint {
    let point = timeline.state_at(Offset(offset), StepSize::Record, &());
    point.unwrap().unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn visits_in_any_order_match_fresh_read() {
    // The first has its log from offset 0 on, the second begins with a snapshot.
    for (sample, first, last) in
        [(DYNAMIC, 0, 235), ("kafka-4.3.1-dynamic/controller-3001", 6488, 9016)]
    {
        let path = samples().join(sample);
        let (mut timeline, end) = open(sample);
        assert_eq!((end.offset, end.is_end), (Offset(last), true));
        let mut number = 7u64;
        for _ in 0..25 {
            number = number
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            let offset = first + ((number >> 33) as i64) % (last - first + 1);
            let point = visit(&mut timeline, offset);
            let fresh = fresh(&path, Offset(offset)).unwrap();
            assert_eq!(differences(&fresh, &point.state), [""; 0], "{sample} at {offset}");
        }
    }
}

/// Stepping forward and backward visits the same records, and together the steps report every
/// change.
#[test]
fn record_steps_visit_every_change_in_both_directions() {
    let (mut timeline, end) = open(DYNAMIC);
    let mut current = end.offset;
    let mut backward = vec![current];
    while let Some(before) = timeline.step(current, StepSize::Record, false, &()) {
        assert!(before < current);
        backward.push(before);
        current = before;
    }
    backward.reverse();
    let mut forward = vec![current];
    while let Some(after) = timeline.step(current, StepSize::Record, true, &()) {
        forward.push(after);
        current = after;
    }
    assert_eq!(backward, forward);
    let mut changes = 0;
    let mut total = 0;
    let options = LogOptions {
        base: kraftlens::internal::log::BaseSnapshot::Earliest,
        ..LogOptions::default()
    };
    let log = Arc::new(Log::open(&samples().join(DYNAMIC), &options).unwrap());
    State::read_with_changes(log, &mut |_, change| {
        total += usize::from(!matches!(change, Change::None))
    });
    for offset in forward {
        let point = visit(&mut timeline, offset.0);
        let reported = point
            .last_step_changes
            .first_changes
            .iter()
            .filter(|(_, change)| !matches!(change, Change::None));
        changes += reported.count();
    }
    assert_eq!(changes, total);
}

#[test]
fn batch_step_reports_all_its_records() {
    let (mut timeline, end) = open(DYNAMIC);
    let mut current = end.offset;
    let mut largest = 0;
    while let Some(before) = timeline.step(current, StepSize::Batch, false, &()) {
        let point = timeline.state_at(before, StepSize::Batch, &()).unwrap().unwrap();
        largest = largest.max(point.last_step_changes.total);
        current = before;
    }
    // A topic and its partitions were written in one batch.
    assert!(largest > 5, "{largest}");
}

#[test]
fn no_step_leads_past_the_end() {
    let (timeline, end) = open(DYNAMIC);
    assert_eq!(timeline.step(end.offset, StepSize::Record, true, &()), None);
}

#[test]
fn moments_resolve_like_log_open() {
    let path = samples().join(DYNAMIC);
    let (timeline, end) = open(DYNAMIC);
    let time = |offset| fresh(&path, Offset(offset)).unwrap().image().provenance().time;
    for offset in [80, 150, 235] {
        let moment = Moment::Time(time(offset));
        let options = LogOptions { at: Some(moment), ..LogOptions::default() };
        let opened = Log::open(&path, &options).unwrap();
        assert_eq!(Some(timeline.resolve(moment).unwrap()), opened.cutoff_offset());
    }
    assert_eq!(timeline.resolve(Moment::Offset(Offset(9999))).unwrap(), end.offset);
    let early = timeline.resolve(Moment::Time(Timestamp(0))).unwrap_err();
    assert!(early.to_string().contains("offset 0, 2026-"), "{early}");
}

/// A timeline that follows a log reports all changes since the last poll, and can still step
/// backward.
#[test]
fn followed_log_reports_new_changes() {
    let dir = tempfile::tempdir().unwrap();
    let segment = "00000000000000000000.log";
    let sample = samples().join(DYNAMIC).join("__cluster_metadata-0").join(segment);
    let bytes = std::fs::read(sample).unwrap();
    let path = dir.path().join(segment);
    std::fs::write(&path, &bytes[..3000]).unwrap();
    let (mut timeline, _) = Timeline::open(dir.path(), LogOptions::default(), &()).unwrap();
    assert!(timeline.poll(&()).unwrap().is_none());
    let initial = timeline.reopen_following().unwrap();
    assert!(initial.is_end && timeline.is_following());
    assert!(timeline.poll(&()).unwrap().is_none());
    let mut current = initial.offset;
    let mut reported = 0;
    for end in [9000, 9001, bytes.len()] {
        std::fs::write(&path, &bytes[..end]).unwrap();
        if let Some((point, other)) = timeline.poll(&()).unwrap() {
            assert!(point.offset > current && point.is_end && other.is_none());
            (current, reported) = (point.offset, reported + point.last_step_changes.total);
        }
    }
    assert_eq!(current, Offset(235));
    let mut all = 0;
    let mut appended = 0;
    let mut next = Some(current);
    while let Some(offset) = next {
        let changes = visit(&mut timeline, offset.0).last_step_changes.total;
        all += changes;
        appended += if offset > initial.offset { changes } else { 0 };
        next = timeline.step(offset, StepSize::Record, false, &());
    }
    assert!(reported > 0 && reported < all, "{reported} of {all}");
    assert_eq!(reported, appended);
    let fresh = fresh(dir.path(), Offset(100)).unwrap();
    assert_eq!(differences(&fresh, &visit(&mut timeline, 100).state), [""; 0]);
}
