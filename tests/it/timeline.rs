//! A timeline: whatever way one takes to a moment, its state is that of `Options::at`.

use crate::support::samples;
use kraftlens::diff::{Selection, diff};
use kraftlens::error::Result;
use kraftlens::ids::{Offset, Timestamp};
use kraftlens::image::{Change, State, Stop, Stride, Timeline};
use kraftlens::log::{Log, Moment, Options};
use std::path::Path;
use std::sync::Arc;

const DYNAMIC: &str = "kafka-4.4.0-dynamic/controller-3001";

fn open(sample: &str) -> (Timeline, Stop) {
    Timeline::open(&samples().join(sample), Options::default(), &()).unwrap()
}

fn fresh(path: &Path, offset: Offset) -> Result<State> {
    let options = Options { at: Some(Moment::Offset(offset)), ..Options::default() };
    Ok(State::read(Arc::new(Log::open(path, &options)?)))
}

/// What differs between two states, epochs and provenance too.
fn differences(a: &State, b: &State) -> Vec<String> {
    let selection = Selection { volatile: true, ..Selection::default() };
    let mut found = Vec::new();
    diff::<()>(a, b, &selection, &mut |difference| {
        found.push(format!("{difference:?}"));
        Ok(())
    })
    .unwrap();
    found
}

fn visit(timeline: &mut Timeline, offset: i64) -> Stop {
    let stop = timeline.visit(Offset(offset), Stride::Record, &());
    stop.unwrap().unwrap()
}

#[test]
fn any_way_to_a_moment_leads_to_the_state_of_a_fresh_reading() {
    // The first has its log from offset 0 on, the second begins with a snapshot.
    for (sample, first, last) in [(DYNAMIC, 0, 235), ("kafka-4.3.1-dynamic/controller-3001", 6488, 9016)] {
        let path = samples().join(sample);
        let (mut timeline, end) = open(sample);
        assert_eq!((end.offset, end.is_end), (Offset(last), true));
        let mut number = 7u64;
        for _ in 0..25 {
            number = number.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let offset = first + ((number >> 33) as i64) % (last - first + 1);
            let stop = visit(&mut timeline, offset);
            let fresh = fresh(&path, Offset(offset)).unwrap();
            assert_eq!(differences(&fresh, &stop.state), [""; 0], "{sample} at {offset}");
        }
    }
}

/// Each stop is a record that says something, and what it did is told.
#[test]
fn steps_by_records_meet_all_that_say_anything_both_ways() {
    let (mut timeline, end) = open(DYNAMIC);
    let mut at = end.offset;
    let mut back = vec![at];
    while let Some(before) = timeline.step(at, Stride::Record, false, &()) {
        assert!(before < at);
        back.push(before);
        at = before;
    }
    back.reverse();
    let mut forth = vec![at];
    while let Some(after) = timeline.step(at, Stride::Record, true, &()) {
        forth.push(after);
        at = after;
    }
    assert_eq!(back, forth);
    let (mut changes, mut whole) = (0, 0);
    let options = Options { base: kraftlens::log::Base::Earliest, ..Options::default() };
    let log = Arc::new(Log::open(&samples().join(DYNAMIC), &options).unwrap());
    State::read_watched(log, &mut |_, change| whole += usize::from(!matches!(change, Change::None)));
    for offset in forth {
        let stop = visit(&mut timeline, offset.0);
        let told = stop.effects.changes.iter().filter(|(_, change)| !matches!(change, Change::None));
        changes += told.count();
    }
    assert_eq!(changes, whole);
}

#[test]
fn a_stride_of_a_batch_tells_all_that_its_records_did() {
    let (mut timeline, end) = open(DYNAMIC);
    let mut at = end.offset;
    let mut most = 0;
    while let Some(before) = timeline.step(at, Stride::Batch, false, &()) {
        let stop = timeline.visit(before, Stride::Batch, &()).unwrap().unwrap();
        most = most.max(stop.effects.all);
        at = before;
    }
    // The topic with its partitions came in one batch.
    assert!(most > 5, "{most}");
}

#[test]
fn snapshots_and_the_ends_are_stops() {
    let (timeline, end) = open(DYNAMIC);
    let mut at = end.offset;
    let mut stops = Vec::new();
    while let Some(before) = timeline.step(at, Stride::Snapshot, false, &()) {
        stops.push(before.0);
        at = before;
    }
    assert_eq!(stops, [157, 79, 0]);
    assert_eq!(timeline.step(Offset(157), Stride::Snapshot, true, &()), Some(end.offset));
    assert_eq!(timeline.step(end.offset, Stride::Record, true, &()), None);
}

#[test]
fn moments_resolve_as_they_do_when_a_log_is_opened() {
    let path = samples().join(DYNAMIC);
    let (timeline, end) = open(DYNAMIC);
    let time = |offset| fresh(&path, Offset(offset)).unwrap().image().provenance().time;
    for offset in [80, 150, 235] {
        let moment = Moment::Time(time(offset));
        let options = Options { at: Some(moment), ..Options::default() };
        let opened = Log::open(&path, &options).unwrap();
        assert_eq!(Some(timeline.resolve(moment).unwrap()), opened.until());
    }
    assert_eq!(timeline.resolve(Moment::Offset(Offset(9999))).unwrap(), end.offset);
    let early = timeline.resolve(Moment::Time(Timestamp(0))).unwrap_err();
    assert!(early.to_string().contains("offset 0, 2026-"), "{early}");
}

/// A log that is followed tells all that changed since the last look, and goes back as any other.
#[test]
fn a_followed_log_tells_what_is_new() {
    let folder = tempfile::tempdir().unwrap();
    let segment = "00000000000000000000.log";
    let sample = samples().join(DYNAMIC).join("__cluster_metadata-0").join(segment);
    let bytes = std::fs::read(sample).unwrap();
    let path = folder.path().join(segment);
    std::fs::write(&path, &bytes[..3000]).unwrap();
    let (mut timeline, _) = Timeline::open(folder.path(), Options::default(), &()).unwrap();
    assert!(timeline.advance(&()).unwrap().is_none());
    let begun = timeline.follow().unwrap();
    assert!(begun.is_end && timeline.follows());
    assert!(timeline.advance(&()).unwrap().is_none());
    let (mut at, mut told) = (begun.offset, 0);
    for end in [9000, 9001, bytes.len()] {
        std::fs::write(&path, &bytes[..end]).unwrap();
        if let Some((stop, other)) = timeline.advance(&()).unwrap() {
            assert!(stop.offset > at && stop.is_end && other.is_none());
            (at, told) = (stop.offset, told + stop.effects.all);
        }
    }
    assert_eq!(at, Offset(235));
    let mut all = 0;
    while let Some(next) = timeline.step(at, Stride::Record, false, &()) {
        at = next;
        all += visit(&mut timeline, at.0).effects.all;
    }
    let after = |offset: Offset| offset > begun.offset;
    assert!(told > 0 && told < all, "{told} of {all}");
    assert!(!after(at));
    let fresh = fresh(folder.path(), Offset(100)).unwrap();
    assert_eq!(differences(&fresh, &visit(&mut timeline, 100).state), [""; 0]);
}
