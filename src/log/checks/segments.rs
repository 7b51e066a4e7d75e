//! Checks the names of the segments: against their batches, and for missing offsets at both ends of
//! the log.

use super::continuity::{OFFSET_OVERFLOW_BEHAVIOR, check_continuity};
use crate::base::error::Location;
use crate::base::ids::{Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, Defects, StartupEffect};
use crate::log::batch::scan::ScannedFile;
use crate::log::batch::torn_tail::Tail;
use crate::log::file::{file_name, segment_name};
use std::ops::Range;

/// Checks that the segments are contiguous and match their names.
pub(crate) fn check_segments(segments: &[ScannedFile], defects: &mut Defects) {
    let misnumbered = check_continuity(None, segments, defects);
    for file in segments.iter().filter(|file| !misnumbered.contains(&*file.path)) {
        let named = file.kind.base_offset().zip(file.entries.first());
        let Some((base, first)) = named.filter(|(base, first)| first.base_offset != *base) else {
            continue;
        };
        let message =
            format!("the segment is named {base} but begins at offset {}", first.base_offset);
        let defect = Defect::new(Code::SegmentNameMismatch, file.batch_location(first), message)
            .identified_by((base, first.base_offset))
            .expected_found(base, first.base_offset);
        defects.push(if file.kind.can_index_offset(first.last_offset()) {
            defect.kafka_behavior(
                "Kafka would open the log without an error, and trust the file name.",
            )
        } else {
            // Kafka: LogLoader.splitOverflowedSegment, which metadata logs do not allow.
            let is_taken =
                segments.iter().any(|other| other.kind.base_offset() == Some(first.base_offset));
            let defect = defect.startup_effect(StartupEffect::Refuses, OFFSET_OVERFLOW_BEHAVIOR);
            if is_taken {
                defect
            } else {
                defect.suggest_rename(&file.path, &segment_name(first.base_offset))
            }
        });
    }
}

/// Reports a trailing empty segment whose name disagrees with the records. Kafka takes the log end
/// from that name.
// Kafka: LocalLog.logEndOffset is that of the newest segment.
pub(crate) fn check_empty_last_segment(
    snapshot_end: Option<Offset>,
    segments: &[ScannedFile],
) -> Option<Defect> {
    let file = segments.last().filter(|file| file.entries.is_empty())?;
    let (last_file, last) =
        segments.iter().rev().find_map(|file| Some((file, file.entries.last()?)))?;
    let name = file_name(&file.path);
    let base = file.kind.base_offset()?;
    let end = last.next_offset();
    let known_end = snapshot_end.map_or(end, |snapshot_end| snapshot_end.max(end));
    if base > known_end {
        let message = format!(
            "offsets {known_end}-{} are missing before the empty segment {name}, which starts at \
             offset {base}",
            base.plus(-1)
        );
        let defect = Defect::new(Code::OffsetGap, file.location(), message)
            .identified_by((known_end, base, &name))
            .lost(DataLoss::from_offsets(known_end..base));
        return Some(defect.startup_effect(
            StartupEffect::Hangs,
            "Kafka would open the log, then hang waiting for the missing records.",
        ));
    }
    (base < end && snapshot_end < Some(end)).then(|| {
        let offset = last.last_offset();
        let message = format!(
            "the empty segment {name} starts at offset {base}, but the log has records up to \
             offset {offset}"
        );
        Defect::new(Code::OffsetOverlap, file.location(), message)
            .identified_by((&name, base, offset))
            .conflicts_with(last_file.batch_location(last), "last batch of the log")
            .kafka_behavior(format!(
                "Kafka would reuse offsets from {base} onward for new records."
            ))
    })
}

/// Reports the offsets before the first segment of a directory that no snapshot covers.
pub(crate) fn check_log_start(first: &ScannedFile, snapshot_end: Option<Offset>) -> Option<Defect> {
    let from = snapshot_end.unwrap_or_default();
    let start = first.kind.base_offset().filter(|start| *start > from)?;
    let location = Location::new(&first.path, Position(0), start);

    let defect = |message: String| {
        Defect::new(Code::NoBaseSnapshot, location, message)
            .identified_by((from, start))
            .lost(DataLoss::from_offsets(from..start))
    };
    Some(if from > Offset(0) {
        let message = format!(
            "offsets {from}-{} are missing between the snapshot and the log",
            start.plus(-1)
        );
        defect(message).kafka_behavior(
            "Kafka would ignore this snapshot and refuse to start, because no snapshot covers the \
             start of the log.",
        )
    } else {
        let message =
            format!("no snapshot covers the metadata before offset {start}, where the log begins");
        defect(message).kafka_behavior("Kafka would refuse to start.")
    })
}

/// Checks segments that are not in a metadata directory. Whatever lies before or between them may
/// only have been left out, so that is no damage, and each run of segments is checked by itself.
pub(crate) fn check_loose_segments(
    snapshot_end: Option<Offset>,
    segments: &[ScannedFile],
    defects: &mut Defects,
) {
    let mut next = snapshot_end.unwrap_or_default();
    for run in segments.chunk_by(|file, next| Some(end_of_segment(file)) >= next.kind.base_offset())
    {
        let Some(first) = run.first() else { continue };
        if let Some(start) = first.kind.base_offset().filter(|start| *start > next) {
            let location = Location::new(&first.path, Position(0), start);
            defects.push(partial_log_defect(location, next..start));
        }

        check_segments(run, defects);
        next = run.iter().map(end_of_segment).fold(next, Offset::max);
    }
}

/// The offset after the last batch of a segment. If it is empty or ends in damage, that explains
/// any offset that follows it.
fn end_of_segment(file: &ScannedFile) -> Offset {
    match file.entries.last() {
        Some(last) if last.is_valid_v2() && matches!(file.tail, Tail::None | Tail::Zeros) => {
            last.next_offset()
        }
        _ => Offset(i64::MAX),
    }
}

/// The note about `offsets`, which no loose file has. `location` is where the log resumes.
fn partial_log_defect(location: Location, offsets: Range<Offset>) -> Defect {
    let last = offsets.end.plus(-1);
    let message = format!("offsets {}-{last} are not in these files", offsets.start);
    Defect::new(Code::PartialLog, location, message)
        .identified_by(&offsets)
        .lost(DataLoss::from_offsets(offsets))
}
