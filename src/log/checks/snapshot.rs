//! Checks a snapshot by itself, and whether the log continues from it.

use super::continuity::check_continuity;
use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{
    Code, DataLoss, Defect, DefectSpecialCase, Defects, Fingerprint, Severity, StartupEffect,
};
use crate::base::text::Rfc3339;
use crate::log::FileKind;
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::header::{MAGIC_POSITION, MIN_SIZE_FIELD};
use crate::log::batch::scan::ScannedFile;
use crate::log::batch::torn_tail::Tail;
use std::cmp::Ordering;
use std::ops::Range;
use std::path::Path;

/// Reports defects within a snapshot.
pub(crate) fn check_snapshot(file: &ScannedFile, defects: &mut Defects) {
    // A missing or untrusted first batch is reported separately.
    if file.last_contained_time.is_none()
        && file.entries.first().is_some_and(BatchEntry::is_valid_v2)
    {
        let location = file.location().with_position(Position(0));
        let message = "the snapshot does not begin with its header";
        let defect = Defect::new(Code::NoHeader, location, message);
        defects.push(defect.identified_by(()).kafka_behavior(describe_kafka_loading(file)));
    }
    // The footer is the last record, so it also counts as missing when the tail is unreadable.
    if !file.has_footer {
        defects.push(no_footer_defect(file, " (it was never finished, or the copy is truncated)"));
    }
    check_offset_and_epochs(file, defects);
    let mut in_batches = Defects::default();
    check_continuity(None, std::slice::from_ref(file), &mut in_batches);
    in_batches
        .update_each(|defect| adjust_for_snapshot(defect, kafka_reads_as_eof(file.tail_bytes())));
    // Kafka: a snapshot of a non-empty log always contains at least the metadata.version.
    let covers_records = file.kind.snapshot_end() > Some(Offset(0));
    if file.has_footer
        && covers_records
        && file.entries.iter().all(BatchEntry::is_valid_v2)
        && !file.has_data_batches()
    {
        // This replaces the missing-offsets defect, which has the same cause.
        let gap = in_batches.stored().iter().find(|defect| defect.code == Code::OffsetGap);
        let message = "the snapshot has a header and a footer but no data";
        let defect = Defect::new(Code::EmptySnapshot, file.location(), message)
            .identified_by(())
            .kafka_behavior("Kafka would silently load it as an empty state.");
        return defects.push(Defect { lost: gap.and_then(|gap| gap.lost.clone()), ..defect });
    }
    defects.extend(in_batches);
}

/// The defect for a snapshot without a footer. `summary_suffix` completes its summary.
pub(crate) fn no_footer_defect(file: &ScannedFile, summary_suffix: &str) -> Defect {
    let state = match file.tail {
        _ if file.size == 0 => "is empty (0 bytes)",
        Tail::Zeros if file.entries.is_empty() => "contains only zero bytes",
        Tail::Truncated if file.entries.is_empty() => "ends inside its first batch",
        _ => "has no footer",
    };
    let location = file.location().with_position(file.tail_start);
    Defect::new(Code::NoFooter, location, format!("the snapshot {state}{summary_suffix}"))
        .identified_by((state, summary_suffix))
        .kafka_behavior(describe_kafka_loading(file))
}

/// Describes how Kafka handles a snapshot without a proper header or footer.
// Kafka: FileLogInputStream treats a partial batch as EOF, and throws on other invalid bytes.
// RecordsSnapshotReader requires a header if there is any batch. Without one it has no
// lastContainedLogTimestamp, which every loader asks for: NoSuchElementException.
fn describe_kafka_loading(file: &ScannedFile) -> &'static str {
    match file.tail {
        Tail::Zeros | Tail::Garbage(_) if !kafka_reads_as_eof(file.tail_bytes()) => {
            "Kafka would fail while loading the snapshot."
        }
        _ if file.entries.is_empty() => {
            "Kafka would fail while loading the snapshot, because its header is missing."
        }
        _ if file.last_contained_time.is_none() => "Kafka would fail while loading the snapshot.",
        _ => "Kafka would load the partial snapshot without reporting an error.",
    }
}

/// Whether Kafka treats these bytes as the end of a snapshot: they are too short for the offset and
/// size fields, or for the declared size.
// Kafka: ByteBufferLogInputStream.nextBatch, which throws at a size below that of any record and at
// an unknown magic.
fn kafka_reads_as_eof(tail: &[u8]) -> bool {
    let mut cursor = Cursor::at(tail, 8);
    let Ok(size) = cursor.i32() else { return true };
    tail.get(MAGIC_POSITION).is_none_or(|magic| *magic <= 2)
        && size >= MIN_SIZE_FIELD
        && size as usize > cursor.remaining()
}

/// Checks that the batches start at offset 0 and have the epoch in the file name.
// Kafka: RecordsSnapshotWriter gives every batch the epoch of the id, and counts offsets from 0.
fn check_offset_and_epochs(file: &ScannedFile, defects: &mut Defects) {
    if let Some(first) = file.entries.first().filter(|e| e.base_offset.0 != 0) {
        let base = first.base_offset;
        let message = format!("the snapshot's first batch has offset {base} instead of 0");
        defects.push(
            Defect::new(Code::SnapshotIdMismatch, file.batch_location(first), message)
                .identified_by(base)
                .expected_found(0, base)
                .kafka_behavior("Kafka ignores offsets in a snapshot."),
        );
    }
    let (FileKind::Snapshot { .. } | FileKind::Bootstrap, Some(named_epoch)) =
        (file.kind, file.kind.epoch())
    else {
        return;
    };
    let other = |e: &&BatchEntry| e.is_valid_v2() && e.epoch != named_epoch;
    let mut others = file.entries.iter().filter(other);
    if let Some(first) = others.next() {
        let epoch = first.epoch;
        let mut message =
            format!("a batch has epoch {epoch}, but the snapshot's name has epoch {named_epoch}");
        let more = others.count();
        if more > 0 {
            message.push_str(&format!(" ({more} more like it)"));
        }
        defects.push(
            Defect::new(Code::SnapshotIdMismatch, file.batch_location(first), message)
                .identified_by((epoch, named_epoch, more))
                .expected_found(named_epoch, epoch)
                .kafka_behavior("Kafka uses only the file name."),
        );
    }
}

/// Adjusts a defect for a snapshot, which Kafka never truncates: loading fails or ends at the
/// damage.
// Kafka: RecordsIterator and FileLogInputStream.
fn adjust_for_snapshot(defect: &mut Defect, tail_reads_as_eof: bool) {
    // The offsets in a snapshot count its records from 0, and would be taken for those of the log.
    defect.location.offset = None;
    if let Some(lost) = &mut defect.lost {
        lost.first_and_last_offset = None;
    }
    if defect.code == Code::CrcMismatch {
        "a batch of the snapshot failed its CRC check".clone_into(&mut defect.summary);
        defect.fingerprint = Some(Fingerprint::new(()));
    }

    let ends_snapshot = defect.code == Code::TruncatedBatch
        || tail_reads_as_eof && matches!(defect.code, Code::ZeroTail | Code::NotABatch);
    defect.startup_effect = ends_snapshot.then_some(StartupEffect::LoadsPartialSnapshot);
    let kafka_behavior = match defect.code {
        _ if ends_snapshot => "Kafka would silently treat this as the end of the snapshot.",
        Code::CrcMismatch | Code::ZeroTail | Code::NotABatch | Code::UnsupportedMagic => {
            "Kafka would fail here while loading the snapshot."
        }
        Code::OffsetGap | Code::OffsetOverlap | Code::EpochDecreases => {
            "Kafka ignores offsets and epochs in a snapshot."
        }
        _ => return,
    };
    defect.kafka_behavior = Some(kafka_behavior.to_owned());
    // A snapshot that ends early loses state.
    defect.severity = Severity::Error;
}

/// Checks that the log continues from the snapshot, and returns the first log offset to apply.
pub(crate) fn check_and_find_replay_start(
    snapshot: &ScannedFile,
    segments: &[ScannedFile],
    defects: &mut Defects,
) -> Offset {
    let end = snapshot.kind.snapshot_end().unwrap_or_default();
    let epoch = snapshot.kind.epoch().unwrap_or(Epoch(-1));
    let batches = || {
        segments.iter().flat_map(|file| file.applicable_entries().map(move |entry| (file, entry)))
    };
    let Some((last_file, last)) = batches().next_back() else {
        defects.push_all(check_emptied_log(snapshot, segments));
        return end;
    };
    let conflict = |defect: Defect| {
        defect.conflicts_with(last_file.batch_location(last), "last batch of the log")
    };
    // Kafka: the newest segment determines the log end, even if it is empty.
    let named_end = segments
        .last()
        .filter(|file| file.entries.is_empty())
        .and_then(|file| file.kind.base_offset());
    let log_end = last.next_offset().max(named_end.unwrap_or_default());
    // Kafka: LeaderEpochFileCache keeps the latest epoch, even if a batch of an earlier one
    // follows.
    let log_epoch = batches().map(|(_, entry)| entry.epoch).fold(last.epoch, Epoch::max);
    let compare = |verb| {
        format!(
            "the snapshot (end {end}, epoch {epoch}) {verb} the log (end {log_end}, epoch \
             {log_epoch})"
        )
    };
    let ends = (end, epoch, log_end, log_epoch);
    // Kafka: KafkaRaftLog.createLog compares the epochs before the offsets.
    let is_ahead = !snapshot.kind.is_bootstrap() && (epoch, end) > (log_epoch, log_end);
    if is_ahead {
        let difference = match end.cmp(&log_end) {
            Ordering::Greater => {
                format!("; offsets {log_end}-{} are only in the snapshot", end.plus(-1))
            }
            Ordering::Less => {
                format!("; offsets {end}-{} of the log are not in the state", log_end.plus(-1))
            }
            Ordering::Equal => String::new(),
        };
        let message = compare("is ahead of") + &difference;
        let defect = snapshot_ahead_defect(&snapshot.path, message, end..log_end);
        defects.push(conflict(defect.identified_by(ends)));
    } else if !snapshot.kind.is_bootstrap() && end > log_end {
        let message = compare("has diverged from") + ", which is shorter but has a later epoch";
        let kafka = "Kafka would start with both, and the controller would resign every time it \
                     becomes active.";
        let defect = conflict(
            Defect::new(Code::SnapshotIdMismatch, snapshot.location(), message).identified_by(ends),
        );
        defects.push(defect.startup_effect(StartupEffect::FailsAfterLoading, kafka));
    } else if let Some((file, entry)) = batches().find(|(_, entry)| {
        !entry.is_idle_run && entry.base_offset < end && end < entry.next_offset()
    }) {
        let first = entry.base_offset;
        let last = entry.last_offset();
        let message = format!(
            "the snapshot ends at offset {end}, inside the batch with offsets {first}-{last}"
        );
        let defect = Defect::new(Code::SnapshotInsideBatch, file.batch_location(entry), message)
            .identified_by((end, first, last));
        defects.push(defect.kafka_behavior(
            "Kafka replays entire batches, so it would apply the first records twice.",
        ));
    }
    defects.push_all(check_renamed_snapshot(snapshot, segments).map(conflict));
    if is_ahead { end.max(log_end) } else { end }
}

/// Reports a snapshot that is ahead of a log whose segments have no bytes.
fn check_emptied_log(snapshot: &ScannedFile, segments: &[ScannedFile]) -> Option<Defect> {
    let end = snapshot.kind.snapshot_end()?;
    let log_end = segments.last()?.kind.base_offset()?;
    if end <= log_end || segments.iter().any(|file| file.size > 0) {
        return None;
    }
    let message = format!("the snapshot (end {end}) is ahead of an empty log (end {log_end})");
    Some(snapshot_ahead_defect(&snapshot.path, message, end..log_end).identified_by((end, log_end)))
}

/// The defect for a snapshot because of which Kafka drops the log. `dropped_offsets` runs from its
/// end to that of the log.
pub(crate) fn snapshot_ahead_defect(
    path: &Path,
    message: String,
    dropped_offsets: Range<Offset>,
) -> Defect {
    let defect =
        Defect::new(Code::SnapshotAhead, Location::file(path), message).kafka_behavior(format!(
            "On startup, Kafka would discard the entire log and start a new segment at offset {}.",
            dropped_offsets.start
        ));
    // This is briefly normal on a follower that has just fetched a snapshot.
    if dropped_offsets.is_empty() {
        return defect;
    }
    defect
        .severity(Severity::Warning)
        .lost(DataLoss::from_offsets(dropped_offsets))
        .special_case(DefectSpecialCase::LogDroppedForSnapshot)
}

/// Reports a snapshot that ends past the log but has an older timestamp, which suggests that it was
/// renamed.
fn check_renamed_snapshot(snapshot: &ScannedFile, segments: &[ScannedFile]) -> Option<Defect> {
    let end = snapshot.kind.snapshot_end()?;
    let time = snapshot.last_contained_time.filter(|time| time.0 > 0)?;
    // If the log contains the snapshot's last offset, the batch there is better evidence.
    let mut later = ScannedFile::applicable_headers(segments)
        .rev()
        .take_while(|h| h.max_timestamp > time && h.last_offset() < end);
    // Kafka keeps a log of a later epoch, and that mismatch is already reported.
    let last = later.next().filter(|last| Some(last.epoch) <= snapshot.kind.epoch())?;
    let first = later.last().unwrap_or(last);
    let summary = format!(
        "the snapshot is named for offset {}, but its last record ({}) is older than offset {} of \
         the log ({})",
        end.plus(-1),
        Rfc3339(time),
        last.last_offset(),
        Rfc3339(last.max_timestamp),
    );
    let defect = Defect::new(Code::SnapshotIdMismatch, snapshot.location(), summary)
        .identified_by((end, time, last.last_offset(), last.max_timestamp))
        .severity(Severity::Warning)
        .lost(DataLoss {
            first_and_last_offset: Some((first.base_offset, last.last_offset())),
            ..DataLoss::default()
        })
        .kafka_behavior("On startup, Kafka would trust the name and discard the entire log.");
    Some(defect.special_case(DefectSpecialCase::RenamedSnapshot))
}
