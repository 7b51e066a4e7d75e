//! Consistency checks across files: their names, and whether the log continues from the snapshot.

use super::continuity::{REFUSES_DISTANT_OFFSET, check_continuity};
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Circumstance, Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::base::text::Rfc3339;
use crate::log::batch::scan::{FileScan, SnapshotMarkers, Tail};
use crate::log::batch::table::BatchEntry;
use crate::log::{BatchHeader, FileKind};
use crate::source::{BufferId, Source};
use std::path::Path;
use std::sync::Arc;

/// A file that has been scanned and classified.
#[derive(Debug)]
pub(crate) struct ScannedFile {
    pub(crate) path: Arc<Path>,
    pub(crate) kind: FileKind,
    pub(crate) buffer: BufferId,
    pub(crate) size: u64,
    pub(crate) scan: FileScan,
    pub(crate) markers: SnapshotMarkers,
}

impl ScannedFile {
    pub(crate) fn is_complete(&self) -> bool {
        self.markers.has_footer
    }

    pub(crate) fn has_data(&self) -> bool {
        self.scan.entries.iter().any(|e| e.is_applicable() && !e.has_flag(BatchEntry::CONTROL))
    }

    /// Whether it has an intact data batch. The first one in a snapshot contains the metadata.version.
    // Kafka: FeaturesImage is written before all others.
    pub(crate) fn has_metadata_version(&self) -> bool {
        let mut entries = self.scan.entries.iter();
        entries.any(|e| e.is_trusted() && !e.has_flag(BatchEntry::CONTROL))
    }

    /// Whether it holds a batch at all.
    pub(crate) fn has_records(&self) -> bool {
        !self.scan.entries.is_empty()
    }

    pub(crate) fn location(&self, entry: &BatchEntry) -> Location {
        Location::file(Arc::clone(&self.path)).with_position(entry.position).with_offset(entry.base_offset)
    }

    fn last_applicable_entry(&self) -> Option<&BatchEntry> {
        self.scan.entries.iter().rev().find(|e| e.is_applicable())
    }
}

/// Reports defects within a snapshot.
pub(crate) fn check_snapshot(file: &ScannedFile, defects: &mut Defects) {
    let location = Location::file(Arc::clone(&file.path));
    // A missing or untrusted first batch is reported separately.
    let first = file.scan.entries.first();
    if file.markers.header_time.is_none() && first.is_some_and(BatchEntry::is_trusted) {
        defects.push(
            Defect::new(
                Code::NoHeader,
                location.clone().with_position(Position(0)),
                "the snapshot does not begin with its header",
            )
            .kafka(file.kafka_load_behavior()),
        );
    }
    // Kafka: a snapshot of a non-empty log always contains at least the metadata.version.
    let covers_records = file.kind.end().is_some_and(|end| end > Offset(0));
    let is_intact = file.scan.entries.iter().all(BatchEntry::is_trusted);
    let is_hollow = file.is_complete() && covers_records && is_intact && !file.has_data();
    // The footer is the last record, so it also counts as missing when the tail is unreadable.
    if !file.markers.has_footer {
        defects.push(
            Defect::new(
                Code::NoFooter,
                location.with_position(file.scan.scanned_to),
                format!("{}: it was not finished, or the copy is truncated", file.describe_missing_footer()),
            )
            .kafka(file.kafka_load_behavior()),
        );
    }
    check_snapshot_name(file, defects);
    let mut snapshot_defects = Defects::default();
    check_continuity(std::slice::from_ref(file), &mut snapshot_defects);
    snapshot_defects.edit(|defect| adjust_for_snapshot(defect, file.markers.tail_reads_as_eof));
    if is_hollow {
        // This replaces the missing-offsets defect, which has the same cause.
        let gap = snapshot_defects.stored().iter().find(|f| f.code == Code::OffsetGap);
        let message = "the snapshot has a header and a footer, but no data between them";
        let mut defect = Defect::new(Code::EmptySnapshot, Location::file(Arc::clone(&file.path)), message)
            .kafka("silently loads it as an empty state");
        defect.lost = gap.and_then(|gap| gap.lost.clone());
        defects.push(defect);
        return;
    }
    defects.extend(snapshot_defects);
}

impl ScannedFile {
    /// Describes how Kafka handles a snapshot without a proper header or footer.
    // Kafka: FileLogInputStream treats a partial batch as EOF, and throws on other invalid bytes. RecordsSnapshotReader
    // requires a header if there is any batch. Without one it has no lastContainedLogTimestamp, which every loader asks
    // for: NoSuchElementException.
    pub(crate) fn kafka_load_behavior(&self) -> &'static str {
        match (&self.scan.tail, self.scan.entries.is_empty()) {
            (Tail::Zeros | Tail::Garbage(_), _) if !self.markers.tail_reads_as_eof => {
                "stops when it loads the snapshot"
            }
            (_, true) => "stops when it loads the snapshot: its header is missing",
            (_, false) if self.markers.header_time.is_none() => "stops when it loads the snapshot",
            (_, false) => "loads what is there, and reports no error",
        }
    }

    /// Describes a snapshot that has no footer.
    pub(crate) fn describe_missing_footer(&self) -> &'static str {
        match self.scan.tail {
            _ if self.size == 0 => "the snapshot is empty (0 bytes)",
            _ if !self.scan.entries.is_empty() => "the snapshot has no footer",
            Tail::Zeros => "the snapshot holds only zero bytes",
            Tail::Truncated { .. } => "the snapshot ends inside its first batch",
            _ => "the snapshot has no footer",
        }
    }
}

/// Checks that the batches start at offset 0 and have the epoch in the file name.
// Kafka: RecordsSnapshotWriter gives every batch the epoch of the id, and counts offsets from 0.
fn check_snapshot_name(file: &ScannedFile, defects: &mut Defects) {
    if let Some(first) = file.scan.entries.first().filter(|e| e.base_offset.0 != 0) {
        let base = first.base_offset;
        let message = format!("the snapshot's first batch has offset {base} instead of 0");
        defects.push(
            Defect::new(Code::SnapshotMismatch, file.location(first), message)
                .values("0", base.0.to_string())
                .kafka("does not look at offsets in a snapshot"),
        );
    }
    let (FileKind::Snapshot { .. } | FileKind::Bootstrap, Some(named_epoch)) = (file.kind, file.kind.epoch()) else {
        return;
    };
    let other = |e: &&BatchEntry| e.is_trusted() && e.epoch != named_epoch;
    let mut others = file.scan.entries.iter().filter(other);
    if let Some(first) = others.next() {
        let epoch = first.epoch;
        let mut message = format!("a batch of epoch {epoch} in a snapshot whose name has epoch {named_epoch}");
        let more = others.count();
        if more > 0 {
            message.push_str(&format!(", and {more} more like it"));
        }
        defects.push(
            Defect::new(Code::SnapshotMismatch, file.location(first), message)
                .values(named_epoch.0.to_string(), epoch.0.to_string())
                .kafka("uses only the file name"),
        );
    }
}

/// Adjusts a defect for a snapshot, which Kafka never truncates: loading fails or ends at the damage.
// Kafka: RecordsIterator and FileLogInputStream.
fn adjust_for_snapshot(defect: &mut Defect, tail_reads_as_eof: bool) {
    let ends_snapshot = defect.code == Code::TruncatedBatch
        || tail_reads_as_eof && matches!(defect.code, Code::ZeroTail | Code::NotABatch);
    defect.effect = ends_snapshot.then_some(StartupEffect::LoadsPartialSnapshot);
    let kafka_behavior = match defect.code {
        _ if ends_snapshot => "silently treats this as the end of the snapshot",
        Code::CrcMismatch | Code::ZeroTail | Code::NotABatch | Code::UnsupportedMagic => {
            "stops here when it loads the snapshot"
        }
        Code::OffsetGap | Code::OffsetOverlap | Code::EpochDecreases => {
            "does not look at offsets and epochs in a snapshot"
        }
        _ => return,
    };
    defect.kafka = Some(kafka_behavior.to_owned());
    // A snapshot that ends early loses state.
    defect.severity = Severity::Error;
}

/// Checks that the segments are contiguous and match their names.
pub(crate) fn check_segments(segments: &[ScannedFile], defects: &mut Defects) {
    let misnumbered = check_continuity(segments, defects);
    for file in segments {
        let FileKind::Segment { base } = file.kind else {
            continue;
        };
        let first = file.scan.entries.first();
        if let Some(first) = first.filter(|e| e.base_offset != base)
            && !misnumbered.contains(&*file.path)
        {
            let first_offset = first.base_offset;
            let message = format!("the segment is named {base} but begins at offset {first_offset}");
            let defect = Defect::new(Code::NameMismatch, file.location(first), message)
                .values(base.0.to_string(), first_offset.0.to_string());
            defects.push(if file.kind.can_hold_offset(first.next_offset().plus(-1)) {
                defect.kafka("opens the log without an error, and uses the name")
            } else {
                // Kafka: LogLoader.splitOverflowedSegment, which metadata logs do not allow.
                let kind = FileKind::Segment { base: first_offset };
                let is_taken = segments.iter().any(|other| other.kind == kind);
                let defect = defect.startup_effect(StartupEffect::Refuses, REFUSES_DISTANT_OFFSET);
                if is_taken {
                    defect
                } else {
                    defect.misnamed(&file.path, &crate::log::writer::segment_name(first_offset))
                }
            });
        }
    }
}

/// Reports a trailing empty segment whose name disagrees with the records. Kafka takes the log end from that name.
// Kafka: LocalLog.logEndOffset is that of the newest segment.
fn check_empty_last_segment(snapshot: Option<Offset>, segments: &[ScannedFile], defects: &mut Defects) {
    let Some((last, entry)) = segments.iter().rev().find_map(|file| Some((file, file.scan.entries.last()?))) else {
        return;
    };
    let end = entry.next_offset();
    let empty = segments.iter().rev().take_while(|file| file.scan.entries.is_empty()).map(|file| (file, file.kind));
    let newest = empty.filter_map(|(file, kind)| match kind {
        FileKind::Segment { base } => Some((base, file)),
        _ => None,
    });
    let Some((base, file)) = newest.max_by_key(|(base, _)| *base) else {
        return;
    };
    let location = Location::file(Arc::clone(&file.path));
    let name = file.path.file_name().unwrap_or_default().to_string_lossy();
    let records = |from: Offset, to: Offset| DataLoss {
        records: u64::try_from(to.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, to.plus(-1))),
        bytes: None,
    };
    let known_end = snapshot.map_or(end, |snapshot| snapshot.max(end));
    let defect = if base > known_end {
        let to = base.plus(-1);
        let message = format!(
            "records are missing (offsets {known_end} to {to}): {name} is empty, but its name says that the log continues \
             at {base}"
        );
        Defect::new(Code::OffsetGap, location, message)
            .lost(records(known_end, base))
            .startup_effect(StartupEffect::Hangs, "opens the log, then hangs waiting for the missing records")
    } else if base < end && snapshot.is_none_or(|snapshot| snapshot < end) {
        let message = format!(
            "{name} is empty and its name says that the log ends at {base}, but there are records up to {}",
            end.plus(-1)
        );
        Defect::new(Code::OffsetOverlap, location, message)
            .conflicts_with(last.location(entry), "last batch of the log")
            .kafka(format!("reuses the offsets from {base} for new records"))
    } else {
        return;
    };
    // A zero tail in the same file would be a duplicate report.
    defects.retain(|other| other.code != Code::ZeroTail || other.location.file != defect.location.file);
    defects.push(defect);
}

/// Checks that the snapshot and the log fit together, and returns the first log offset to apply. `folder` is true if a
/// whole directory was read, so that absent records are really missing.
pub(crate) fn check_snapshot_against_log(
    snapshot: Option<&ScannedFile>,
    segments: &[ScannedFile],
    is_full_dir: bool,
    defects: &mut Defects,
) -> Offset {
    let first = segments.first();
    let start = first.map(|file| match (file.kind, file.scan.entries.first()) {
        (FileKind::Segment { base }, _) => base,
        (_, Some(entry)) => entry.base_offset,
        _ => Offset(0),
    });
    let end = snapshot.map(|file| file.kind.end().unwrap_or(Offset(0)));
    if is_full_dir {
        check_empty_last_segment(end, segments, defects);
    }
    if let (Some(file), Some(start)) = (first, start.filter(|s| s.0 > 0)) {
        check_log_start(file, start, snapshot, is_full_dir, defects);
    }
    let Some((file, end)) = snapshot.zip(end) else {
        return start.unwrap_or(Offset(0));
    };
    let last = segments.iter().rev().find_map(|f| f.last_applicable_entry().map(|e| (f, e)));
    let Some((last_file, last)) = last else {
        return end;
    };
    // Kafka: the newest segment determines the log end, even if it is empty.
    let named_end = segments.last().and_then(|file| match file.kind {
        FileKind::Segment { base } if is_full_dir && file.scan.entries.is_empty() => Some(base),
        _ => None,
    });
    let log_end = last.next_offset().max(named_end.unwrap_or_default());
    let epoch = file.kind.epoch().unwrap_or(Epoch(-1));
    // Kafka: LeaderEpochFileCache keeps the latest epoch, even if a batch of an earlier one follows.
    let entries = segments.iter().flat_map(|file| &file.scan.entries);
    let applicable = entries.filter(|entry| entry.is_applicable());
    let newest = applicable.map(|entry| entry.epoch).max().unwrap_or(last.epoch);
    // Kafka: KafkaRaftLog.createLog compares the epochs before the offsets.
    if !file.kind.is_bootstrap() && (epoch > newest || (epoch == newest && end > log_end)) {
        let snapshot_only_count = u64::try_from(end.0.saturating_sub(log_end.0)).unwrap_or(0);
        let mut summary =
            format!("the snapshot (end {end}, epoch {epoch}) is ahead of the log (end {log_end}, epoch {newest})");
        if snapshot_only_count > 0 {
            summary.push_str(&format!("; offsets {log_end} to {} are only in the snapshot", end.plus(-1)));
        }
        let dropped = end..log_end;
        if !dropped.is_empty() {
            summary.push_str(&format!("; offsets {end} to {} of the log are not in the state", log_end.plus(-1)));
        }
        let mut defect = Defect::new(Code::SnapshotAhead, Location::file(Arc::clone(&file.path)), summary)
            .conflicts_with(last_file.location(last), "last batch of the log")
            .kafka(format!("drops the whole log at start and begins a new segment at {end}"));
        // This is briefly normal on a follower that has just fetched a snapshot.
        if !dropped.is_empty() {
            defect = defect
                .severity(Severity::Warning)
                .lost(DataLoss {
                    records: u64::try_from(log_end.0.saturating_sub(end.0)).ok(),
                    offsets: Some((end, log_end.plus(-1))),
                    bytes: None,
                })
                .circumstance(Circumstance::DropsRecords);
        }
        defects.push(defect);
        return end.max(log_end);
    }
    if !file.kind.is_bootstrap() && end > log_end {
        let message = format!(
            "the snapshot (end {end}, epoch {epoch}) goes further than the log (end {log_end}, epoch {newest}), which \
             has a later epoch: they have diverged"
        );
        defects.push(
            Defect::new(Code::SnapshotMismatch, Location::file(Arc::clone(&file.path)), message)
                .conflicts_with(last_file.location(last), "last batch of the log")
                .startup_effect(
                    StartupEffect::FailsAfterLoading,
                    "starts with both, and its controller resigns whenever it becomes active",
                ),
        );
        return end;
    }
    if let Some((file, entry)) = segments.iter().find_map(|f| {
        let inside = |e: &&BatchEntry| e.is_applicable() && e.base_offset < end && e.next_offset() > end;
        f.scan.entries.iter().find(inside).map(|e| (f, e))
    }) {
        let summary = format!(
            "the snapshot ends at {end}, inside the batch of offsets {} to {}",
            entry.base_offset,
            entry.next_offset().plus(-1)
        );
        defects.push(
            Defect::new(Code::SnapshotInsideBatch, file.location(entry), summary)
                .kafka("replays whole batches, so it applies the first records twice"),
        );
    }
    end
}

/// Reports a snapshot that ends past the log but has an older timestamp, which suggests that it was renamed.
pub(crate) fn check_snapshot_time(
    snapshot: &ScannedFile,
    segments: &[ScannedFile],
    source: &Source,
    defects: &mut Defects,
) {
    let end = snapshot.kind.end();
    let last_contained_time = snapshot.markers.header_time.filter(|time| time.0 > 0);
    let (Some(end), Some(last_contained_time)) = (end, last_contained_time) else {
        return;
    };
    let newest_first = segments.iter().rev().flat_map(|file| {
        let entries = file.scan.entries.iter().rev().filter(|e| e.is_applicable());
        entries.map(move |entry| (file, entry))
    });
    let (mut last, mut first) = (None, None);
    for (file, entry) in newest_first {
        let header = entry.header(source.bytes(file.buffer));
        // If the log contains the snapshot's last offset, the batch there is better evidence.
        let is_later = |h: &BatchHeader| h.max_timestamp > last_contained_time && h.last_offset() < end;
        let Some(header) = header.filter(is_later) else {
            break;
        };
        first = Some(header.base_offset);
        last.get_or_insert((file, entry, header));
    }
    let (Some((file, entry, last)), Some(first)) = (last, first) else {
        return;
    };
    // Kafka keeps such a log, and the mismatch is already reported.
    if snapshot.kind.epoch().is_some_and(|epoch| last.epoch > epoch) {
        return;
    }
    let summary = format!(
        "the snapshot's name says that it ends at offset {}, but its last record is from {}, older than offset {} of \
         the log ({})",
        end.plus(-1),
        Rfc3339(last_contained_time),
        last.last_offset(),
        Rfc3339(last.max_timestamp),
    );
    defects.push(
        Defect::new(Code::SnapshotMismatch, Location::file(Arc::clone(&snapshot.path)), summary)
            .severity(Severity::Warning)
            .conflicts_with(file.location(entry), "last batch of the log")
            .lost(DataLoss { records: None, offsets: Some((first, last.last_offset())), bytes: None })
            .kafka("uses the name, and drops the whole log at start")
            .circumstance(Circumstance::RenamedSnapshot),
    );
}

/// Reports missing history for a log that starts after offset 0.
fn check_log_start(
    file: &ScannedFile,
    start: Offset,
    snapshot: Option<&ScannedFile>,
    is_full_dir: bool,
    defects: &mut Defects,
) {
    let location = Location::file(Arc::clone(&file.path)).with_position(Position(0)).with_offset(start);
    let lost = |from: Offset| DataLoss {
        records: u64::try_from(start.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, start.plus(-1))),
        bytes: None,
    };
    let snapshot_end = snapshot.and_then(|c| c.kind.end()).filter(|end| end.0 > 0);
    let defect = match snapshot_end {
        // Old segments are deleted as a matter of course.
        Some(end) if end >= start => return,
        Some(end) => Defect::new(
            Code::StateBeforeUnknown,
            location,
            format!("offsets {end} to {} are missing between the snapshot and the log", start.plus(-1)),
        )
        .lost(lost(end))
        .kafka("ignores this snapshot and refuses to start: no snapshot covers the log's start"),
        None if is_full_dir => Defect::new(
            Code::StateBeforeUnknown,
            location,
            format!("state before offset {start} is unknown: no snapshot covers the log's start"),
        )
        .lost(lost(Offset(0)))
        .kafka("refuses to start"),
        None => Defect::new(
            Code::HistoryMissing,
            location,
            format!("history before offset {start} is missing: this is one segment of a log"),
        )
        .lost(lost(Offset(0))),
    };
    defects.push(defect);
}
