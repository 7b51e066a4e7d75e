//! Consistency checks across files: their names, and whether the log continues from the snapshot.

use super::continuity::{TOO_FAR, follow};
use super::scan::{Ends, Scan, Tail};
use super::table::Entry;
use super::{BatchHeader, FileKind};
use crate::error::Place;
use crate::ids::{Epoch, Offset, Position};
use crate::problem::{Circumstance, Code, Defect, Defects, Lost, Severity, StartupEffect};
use crate::source::{BufferId, Source};
use crate::text::Rfc3339;
use std::path::Path;
use std::sync::Arc;

/// A file that has been scanned and classified.
#[derive(Debug)]
pub(crate) struct Opened {
    pub(crate) path: Arc<Path>,
    pub(crate) kind: FileKind,
    pub(crate) buffer: BufferId,
    pub(crate) size: u64,
    pub(crate) scan: Scan,
    pub(crate) ends: Ends,
}

impl Opened {
    pub(crate) fn is_complete(&self) -> bool {
        self.ends.footer
    }

    pub(crate) fn has_data(&self) -> bool {
        self.scan.entries.iter().any(|e| e.counts() && !e.is(Entry::CONTROL))
    }

    /// Whether it has an intact data batch. The first one in a snapshot contains the metadata.version.
    // Kafka: FeaturesImage is written before all others.
    pub(super) fn has_level(&self) -> bool {
        let mut entries = self.scan.entries.iter();
        entries.any(|e| e.is_trusted() && !e.is(Entry::CONTROL))
    }

    /// Whether it holds a batch at all.
    pub(super) fn has_records(&self) -> bool {
        !self.scan.entries.is_empty()
    }

    pub(super) fn place(&self, entry: &Entry) -> Place {
        Place::file(Arc::clone(&self.path)).at(entry.position).offset(entry.base_offset)
    }

    fn last_that_counts(&self) -> Option<&Entry> {
        self.scan.entries.iter().rev().find(|e| e.counts())
    }
}

/// Reports defects within a snapshot.
pub(crate) fn check_checkpoint(file: &Opened, defects: &mut Defects) {
    let place = Place::file(Arc::clone(&file.path));
    // A missing or untrusted first batch is reported separately.
    let first = file.scan.entries.first();
    if file.ends.header.is_none() && first.is_some_and(Entry::is_trusted) {
        defects.push(
            Defect::new(Code::NoHeader, place.clone().at(Position(0)), "the snapshot does not begin with its header")
                .kafka(file.loading()),
        );
    }
    // Kafka: a snapshot of a non-empty log always contains at least the metadata.version.
    let begun = file.kind.end().is_some_and(|end| end > Offset(0));
    let sound = file.scan.entries.iter().all(Entry::is_trusted);
    let hollow = file.is_complete() && begun && sound && !file.has_data();
    // The footer is the last record, so it also counts as missing when the tail is unreadable.
    if !file.ends.footer {
        defects.push(
            Defect::new(
                Code::NoFooter,
                place.at(file.scan.read_to),
                format!("{}: it was not finished, or the copy is truncated", file.unfinished()),
            )
            .kafka(file.loading()),
        );
    }
    by_name(file, defects);
    let mut own = Defects::default();
    follow(std::slice::from_ref(file), &mut own);
    own.edit(|defect| in_checkpoint(defect, file.ends.quiet));
    if hollow {
        // This replaces the missing-offsets defect, which has the same cause.
        let gap = own.kept().iter().find(|f| f.code == Code::OffsetGap);
        let words = "the snapshot has a header and a footer, but no data between them";
        let mut defect = Defect::new(Code::HollowSnapshot, Place::file(Arc::clone(&file.path)), words)
            .kafka("silently loads it as an empty state");
        defect.lost = gap.and_then(|gap| gap.lost.clone());
        defects.push(defect);
        return;
    }
    defects.extend(own);
}

impl Opened {
    /// Describes how Kafka handles a snapshot without a proper header or footer.
    // Kafka: FileLogInputStream treats a partial batch as EOF, and throws on other invalid bytes. RecordsSnapshotReader
    // requires a header if there is any batch. Without one it has no lastContainedLogTimestamp, which every loader asks
    // for: NoSuchElementException.
    pub(crate) fn loading(&self) -> &'static str {
        match (&self.scan.tail, self.scan.entries.is_empty()) {
            (Tail::Zero | Tail::Other(_), _) if !self.ends.quiet => "stops when it loads the snapshot",
            (_, true) => "stops when it loads the snapshot: its header is missing",
            (_, false) if self.ends.header.is_none() => "stops when it loads the snapshot",
            (_, false) => "loads what is there, and reports no error",
        }
    }

    /// Describes a snapshot that has no footer.
    pub(super) fn unfinished(&self) -> &'static str {
        match self.scan.tail {
            _ if self.size == 0 => "the snapshot is empty (0 bytes)",
            _ if !self.scan.entries.is_empty() => "the snapshot has no footer",
            Tail::Zero => "the snapshot holds only zero bytes",
            Tail::Cut { .. } => "the snapshot ends inside its first batch",
            _ => "the snapshot has no footer",
        }
    }
}

/// Checks that the batches start at offset 0 and have the epoch in the file name.
// Kafka: RecordsSnapshotWriter gives every batch the epoch of the id, and counts offsets from 0.
fn by_name(file: &Opened, defects: &mut Defects) {
    if let Some(first) = file.scan.entries.first().filter(|e| e.base_offset.0 != 0) {
        let base = first.base_offset;
        let words = format!("the snapshot's first batch has offset {base} instead of 0");
        defects.push(
            Defect::new(Code::SnapshotMismatch, file.place(first), words)
                .values("0", base.0.to_string())
                .kafka("does not look at offsets in a snapshot"),
        );
    }
    let (FileKind::Checkpoint { .. } | FileKind::Bootstrap, Some(named)) = (file.kind, file.kind.epoch()) else {
        return;
    };
    let other = |e: &&Entry| e.is_trusted() && e.epoch != named;
    let mut others = file.scan.entries.iter().filter(other);
    if let Some(first) = others.next() {
        let epoch = first.epoch;
        let mut words = format!("a batch of epoch {epoch} in a snapshot whose name has epoch {named}");
        let more = others.count();
        if more > 0 {
            words.push_str(&format!(", and {more} more like it"));
        }
        defects.push(
            Defect::new(Code::SnapshotMismatch, file.place(first), words)
                .values(named.0.to_string(), epoch.0.to_string())
                .kafka("uses only the file name"),
        );
    }
}

/// Adjusts a defect for a snapshot, which Kafka never truncates: loading fails or ends at the damage.
// Kafka: RecordsIterator and FileLogInputStream.
fn in_checkpoint(defect: &mut Defect, quiet: bool) {
    let ends_it = defect.code == Code::CutBatch || quiet && matches!(defect.code, Code::ZeroTail | Code::NotABatch);
    defect.effect = ends_it.then_some(StartupEffect::LoadsPartialSnapshot);
    let does = match defect.code {
        _ if ends_it => "silently treats this as the end of the snapshot",
        Code::CrcMismatch | Code::ZeroTail | Code::NotABatch | Code::UnsupportedMagic => {
            "stops here when it loads the snapshot"
        }
        Code::OffsetGap | Code::OffsetOverlap | Code::EpochFalls => "does not look at offsets and epochs in a snapshot",
        _ => return,
    };
    defect.kafka = Some(does.to_owned());
    // A snapshot that ends early loses state.
    defect.severity = Severity::Error;
}

/// Checks that the segments are contiguous and match their names.
pub(crate) fn check_segments(segments: &[Opened], defects: &mut Defects) {
    let misnumbered = follow(segments, defects);
    for file in segments {
        let FileKind::Segment { base } = file.kind else {
            continue;
        };
        let first = file.scan.entries.first();
        if let Some(first) = first.filter(|e| e.base_offset != base)
            && !misnumbered.contains(&*file.path)
        {
            let begins = first.base_offset;
            let words = format!("the segment is named {base} but begins at offset {begins}");
            let defect = Defect::new(Code::NameMismatch, file.place(first), words)
                .values(base.0.to_string(), begins.0.to_string());
            defects.push(if file.kind.can_hold(first.next_offset().plus(-1)) {
                defect.kafka("opens the log without an error, and uses the name")
            } else {
                // Kafka: LogLoader.splitOverflowedSegment, which metadata logs do not allow.
                let kind = FileKind::Segment { base: begins };
                let is_taken = segments.iter().any(|other| other.kind == kind);
                let defect = defect.at_start(StartupEffect::Refuses, TOO_FAR);
                if is_taken { defect } else { defect.misnamed(&file.path, &super::writer::segment_name(begins)) }
            });
        }
    }
}

/// Reports a trailing empty segment whose name disagrees with the records. Kafka takes the log end from that name.
// Kafka: LocalLog.logEndOffset is that of the newest segment.
fn ended_by_name(checkpoint: Option<Offset>, segments: &[Opened], defects: &mut Defects) {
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
    let place = Place::file(Arc::clone(&file.path));
    let name = file.path.file_name().unwrap_or_default().to_string_lossy();
    let records = |from: Offset, to: Offset| Lost {
        records: u64::try_from(to.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, to.plus(-1))),
        bytes: None,
    };
    let known = checkpoint.map_or(end, |checkpoint| checkpoint.max(end));
    let defect = if base > known {
        let to = base.plus(-1);
        let words = format!(
            "records are missing (offsets {known} to {to}): {name} is empty, but its name says that the log continues \
             at {base}"
        );
        Defect::new(Code::OffsetGap, place, words)
            .lost(records(known, base))
            .at_start(StartupEffect::Hangs, "opens the log, then hangs waiting for the missing records")
    } else if base < end && checkpoint.is_none_or(|checkpoint| checkpoint < end) {
        let words = format!(
            "{name} is empty and its name says that the log ends at {base}, but there are records up to {}",
            end.plus(-1)
        );
        Defect::new(Code::OffsetOverlap, place, words)
            .against(last.place(entry), "last batch of the log")
            .kafka(format!("reuses the offsets from {base} for new records"))
    } else {
        return;
    };
    // A zero tail in the same file would be a duplicate report.
    defects.retain(|other| other.code != Code::ZeroTail || other.place.file != defect.place.file);
    defects.push(defect);
}

/// Checks that the snapshot and the log fit together, and returns the first log offset to apply. `folder` is true if a
/// whole directory was read, so that absent records are really missing.
pub(crate) fn join(checkpoint: Option<&Opened>, segments: &[Opened], folder: bool, defects: &mut Defects) -> Offset {
    let first = segments.first();
    let start = first.map(|file| match (file.kind, file.scan.entries.first()) {
        (FileKind::Segment { base }, _) => base,
        (_, Some(entry)) => entry.base_offset,
        _ => Offset(0),
    });
    let end = checkpoint.map(|file| file.kind.end().unwrap_or(Offset(0)));
    if folder {
        ended_by_name(end, segments, defects);
    }
    if let (Some(file), Some(start)) = (first, start.filter(|s| s.0 > 0)) {
        history(file, start, checkpoint, folder, defects);
    }
    let Some((file, end)) = checkpoint.zip(end) else {
        return start.unwrap_or(Offset(0));
    };
    let last = segments.iter().rev().find_map(|f| f.last_that_counts().map(|e| (f, e)));
    let Some((last_file, last)) = last else {
        return end;
    };
    // Kafka: the newest segment determines the log end, even if it is empty.
    let named = segments.last().and_then(|file| match file.kind {
        FileKind::Segment { base } if folder && file.scan.entries.is_empty() => Some(base),
        _ => None,
    });
    let log_end = last.next_offset().max(named.unwrap_or_default());
    let epoch = file.kind.epoch().unwrap_or(Epoch(-1));
    // Kafka: LeaderEpochFileCache keeps the latest epoch, even if a batch of an earlier one follows.
    let entries = segments.iter().flat_map(|file| &file.scan.entries);
    let counting = entries.filter(|entry| entry.counts());
    let newest = counting.map(|entry| entry.epoch).max().unwrap_or(last.epoch);
    // Kafka: KafkaRaftLog.createLog compares the epochs before the offsets.
    if !file.kind.is_format_time() && (epoch > newest || (epoch == newest && end > log_end)) {
        let only = u64::try_from(end.0.saturating_sub(log_end.0)).unwrap_or(0);
        let mut summary =
            format!("the snapshot (end {end}, epoch {epoch}) is ahead of the log (end {log_end}, epoch {newest})");
        if only > 0 {
            summary.push_str(&format!("; offsets {log_end} to {} are only in the snapshot", end.plus(-1)));
        }
        let gone = end..log_end;
        if !gone.is_empty() {
            summary.push_str(&format!("; offsets {end} to {} of the log are not in the state", log_end.plus(-1)));
        }
        let mut defect = Defect::new(Code::SnapshotAhead, Place::file(Arc::clone(&file.path)), summary)
            .against(last_file.place(last), "last batch of the log")
            .kafka(format!("drops the whole log at start and begins a new segment at {end}"));
        // This is briefly normal on a follower that has just fetched a snapshot.
        if !gone.is_empty() {
            defect = defect
                .severity(Severity::Warning)
                .lost(Lost {
                    records: u64::try_from(log_end.0.saturating_sub(end.0)).ok(),
                    offsets: Some((end, log_end.plus(-1))),
                    bytes: None,
                })
                .circumstance(Circumstance::DropsRecords);
        }
        defects.push(defect);
        return end.max(log_end);
    }
    if !file.kind.is_format_time() && end > log_end {
        let words = format!(
            "the snapshot (end {end}, epoch {epoch}) goes further than the log (end {log_end}, epoch {newest}), which \
             has a later epoch: they have diverged"
        );
        defects.push(
            Defect::new(Code::SnapshotMismatch, Place::file(Arc::clone(&file.path)), words)
                .against(last_file.place(last), "last batch of the log")
                .at_start(
                    StartupEffect::FailsAfterLoading,
                    "starts with both, and its controller resigns whenever it becomes active",
                ),
        );
        return end;
    }
    if let Some((file, entry)) = segments.iter().find_map(|f| {
        let inside = |e: &&Entry| e.counts() && e.base_offset < end && e.next_offset() > end;
        f.scan.entries.iter().find(inside).map(|e| (f, e))
    }) {
        let summary = format!(
            "the snapshot ends at {end}, inside the batch of offsets {} to {}",
            entry.base_offset,
            entry.next_offset().plus(-1)
        );
        defects.push(
            Defect::new(Code::SnapshotInsideBatch, file.place(entry), summary)
                .kafka("replays whole batches, so it applies the first records twice"),
        );
    }
    end
}

/// Reports a snapshot that ends past the log but has an older timestamp, which suggests that it was renamed.
pub(crate) fn misdated(checkpoint: &Opened, segments: &[Opened], source: &Source, defects: &mut Defects) {
    let end = checkpoint.kind.end();
    let contained = checkpoint.ends.header.filter(|time| time.0 > 0);
    let (Some(end), Some(contained)) = (end, contained) else {
        return;
    };
    let newest_first = segments.iter().rev().flat_map(|file| {
        let entries = file.scan.entries.iter().rev().filter(|e| e.counts());
        entries.map(move |entry| (file, entry))
    });
    let (mut last, mut first) = (None, None);
    for (file, entry) in newest_first {
        let header = entry.header(source.bytes(file.buffer));
        // If the log contains the snapshot's last offset, the batch there is better evidence.
        let is_later = |h: &BatchHeader| h.max_timestamp > contained && h.last_offset() < end;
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
    if checkpoint.kind.epoch().is_some_and(|epoch| last.epoch > epoch) {
        return;
    }
    let summary = format!(
        "the snapshot's name says that it ends at offset {}, but its last record is from {}, older than offset {} of \
         the log ({})",
        end.plus(-1),
        Rfc3339(contained),
        last.last_offset(),
        Rfc3339(last.max_timestamp),
    );
    defects.push(
        Defect::new(Code::SnapshotMismatch, Place::file(Arc::clone(&checkpoint.path)), summary)
            .severity(Severity::Warning)
            .against(file.place(entry), "last batch of the log")
            .lost(Lost { records: None, offsets: Some((first, last.last_offset())), bytes: None })
            .kafka("uses the name, and drops the whole log at start")
            .circumstance(Circumstance::RenamedSnapshot),
    );
}

/// Reports missing history for a log that starts after offset 0.
fn history(file: &Opened, start: Offset, checkpoint: Option<&Opened>, folder: bool, defects: &mut Defects) {
    let place = Place::file(Arc::clone(&file.path)).at(Position(0)).offset(start);
    let lost = |from: Offset| Lost {
        records: u64::try_from(start.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, start.plus(-1))),
        bytes: None,
    };
    let covered = checkpoint.and_then(|c| c.kind.end()).filter(|end| end.0 > 0);
    let defect = match covered {
        // Old segments are deleted as a matter of course.
        Some(end) if end >= start => return,
        Some(end) => Defect::new(
            Code::StateBeforeUnknown,
            place,
            format!("offsets {end} to {} are missing between the snapshot and the log", start.plus(-1)),
        )
        .lost(lost(end))
        .kafka("ignores this snapshot and refuses to start: no snapshot covers the log's start"),
        None if folder => Defect::new(
            Code::StateBeforeUnknown,
            place,
            format!("state before offset {start} is unknown: no snapshot covers the log's start"),
        )
        .lost(lost(Offset(0)))
        .kafka("refuses to start"),
        None => Defect::new(
            Code::HistoryMissing,
            place,
            format!("history before offset {start} is missing: this is one segment of a log"),
        )
        .lost(lost(Offset(0))),
    };
    defects.push(defect);
}
