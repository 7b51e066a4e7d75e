//! Simulates Kafka's log recovery at startup, step by step.
//!
//! Only names, lengths, checksums and epochs matter here. Record contents are checked later.
// Kafka: LogLoader, LogSegment.recover, LeaderEpochFileCache, KafkaRaftLog.createLog.

use super::batch::limits::DecompressionLimits;
use super::batch::scan::scan;
use super::batch::table::BatchEntry;
use super::checks::file_names::{parse_log_file_offset, parse_snapshot_id};
use super::directory::side_files::{LeaderEpochs, SideFileError};
use super::file::FileKind;
use super::salvage::trust::Truncation;
use super::writer::segment_name;
use super::{Log, LogOptions};
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::Defects;
use crate::source::{Files, Source};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The log that a node has after recovery.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveredLog {
    /// The first offset of the log.
    pub start: Offset,
    /// The offset after its last one.
    pub end: Offset,
    /// The epoch of its last record.
    pub epoch: Epoch,
    /// The newest snapshot, by its name: end and epoch.
    pub snapshot: Option<(Offset, Epoch)>,
    /// The truncations, in order.
    pub truncations: Vec<Truncation>,
    /// Whether all segments are deleted because the snapshot is ahead of them.
    pub drops_log: bool,
}

/// Why Kafka refuses to open the directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoveryFailure {
    /// A file name has no valid offset.
    InvalidFileName(PathBuf),
    /// `leader-epoch-checkpoint` cannot be parsed.
    InvalidEpochFile,
    /// A batch is too far from the offset in the name of its segment.
    OffsetTooFar(Location),
    /// Offsets decrease in a segment that has no index.
    OffsetDecreases(Location),
    /// No snapshot covers the log start at this offset.
    StartNotCovered(Offset),
    /// There is a snapshot, but the log's epoch is unknown.
    UnknownEpoch,
}

/// Log bytes between two index entries.
const INDEX_INTERVAL: u64 = 4096;

/// What recovery needs to know about a segment.
#[derive(Clone, Debug)]
pub(super) struct SegmentSummary {
    path: Arc<Path>,
    base: Offset,
    size: u64,
    /// The length of the valid prefix, in bytes.
    valid_bytes: u64,
    /// The offset after the last valid batch.
    next_offset: Option<Offset>,
    /// Each new highest epoch and its start offset.
    epochs: Vec<(Epoch, Offset)>,
    stop: Option<StopReason>,
}

/// Why recovery stops at an otherwise valid batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StopReason {
    OffsetTooFar,
    OffsetDecreases,
}

impl SegmentSummary {
    /// Walks the batches of a segment.
    pub(super) fn from_entries<'e>(
        path: &Arc<Path>,
        base: Offset,
        size: u64,
        entries: impl Iterator<Item = &'e BatchEntry>,
    ) -> Self {
        let mut summary = Self {
            path: Arc::clone(path),
            base,
            size,
            valid_bytes: 0,
            next_offset: None,
            epochs: Vec::new(),
            stop: None,
        };
        let kind = FileKind::Segment { base };
        // The state before the first batch that is too far.
        let mut before_overflow = None;
        let (mut indexed, mut indexed_position) = (None, 0u64);
        for entry in
            entries.take_while(|entry| entry.has_flag(BatchEntry::VALID_CRC) && !entry.has_flag(BatchEntry::SALVAGED))
        {
            let last = entry.next_offset().plus(-1);
            if before_overflow.is_none() && !kind.can_hold_offset(last) {
                before_overflow = Some(summary.clone());
            }
            if summary.valid_bytes.saturating_sub(indexed_position) > INDEX_INTERVAL {
                if indexed.is_some_and(|before| last <= before) {
                    summary.stop = Some(StopReason::OffsetDecreases);
                    break;
                }
                (indexed, indexed_position) = (Some(last), summary.valid_bytes);
            }
            summary.valid_bytes = summary.valid_bytes.saturating_add(entry.length.into());
            summary.next_offset = Some(entry.next_offset());
            if entry.epoch.0 >= 0 && summary.epochs.last().is_none_or(|(epoch, _)| entry.epoch > *epoch) {
                summary.epochs.push((entry.epoch, entry.base_offset));
            }
        }
        // Kafka splits a segment whose last offset is too great, and keeps all of it.
        let splits = summary
            .next_offset
            .is_some_and(|next_offset| next_offset > base && !kind.can_hold_offset(next_offset.plus(-1)));
        match before_overflow {
            Some(before_overflow) if !splits => Self { stop: Some(StopReason::OffsetTooFar), ..before_overflow },
            _ => summary,
        }
    }

    fn location(&self) -> Location {
        Location::file(Arc::clone(&self.path))
            .with_position(Position(self.valid_bytes))
            .with_offset(self.next_offset.unwrap_or(self.base))
    }

    /// Truncates to the valid prefix. Returns `None` if the segment is intact.
    fn truncate(&mut self, later: usize) -> Option<Truncation> {
        if self.valid_bytes >= self.size {
            return None;
        }
        self.size = self.valid_bytes;
        Some(Truncation { location: self.location(), deleted_segments: later })
    }

    /// Marks the whole segment for truncation.
    fn invalidate(&mut self) {
        (self.valid_bytes, self.next_offset) = (0, None);
    }
}

/// The node's leader epoch cache: each epoch and its start offset.
struct EpochCache(Vec<(Epoch, Offset)>);

impl EpochCache {
    fn latest(&self) -> Option<Epoch> {
        self.0.last().map(|last| last.0)
    }

    /// Adds a segment's epochs. `leader-epoch-checkpoint` may have later ones than the log.
    fn add_segment(&mut self, segment: &SegmentSummary) {
        for &(epoch, start) in &segment.epochs {
            if self.latest().is_none_or(|latest| epoch > latest) {
                while self.0.pop_if(|(_, before)| *before >= start).is_some() {}
                self.0.push((epoch, start));
            }
        }
    }

    fn truncate_from(&mut self, end: Offset) {
        while self.0.pop_if(|(_, start)| *start >= end).is_some() {}
    }
}

/// The files that matter for recovery.
#[derive(Default)]
struct RecoveryFiles {
    segments: BTreeMap<Offset, Option<PathBuf>>,
    indexes: Vec<Offset>,
    snapshots: Vec<(Epoch, Offset)>,
}

impl RecoveryFiles {
    fn list(storage: &Files, dir: &Path) -> Result<Self, RecoveryFailure> {
        let mut names = Self::default();
        for path in storage.list(dir).unwrap_or_default() {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if let Some(id) = parse_snapshot_id(&name) {
                let (end, epoch) = id.map_err(|()| RecoveryFailure::InvalidFileName(path))?;
                if name.ends_with(".checkpoint") {
                    names.snapshots.push((epoch, end));
                }
                continue;
            }
            let Some(offset) = parse_log_file_offset(&name).filter(|_| storage.is_file(&path)) else {
                continue;
            };
            let base = offset.map_err(|()| RecoveryFailure::InvalidFileName(path.clone()))?;
            if name.ends_with(".index") {
                names.indexes.push(base);
            } else if name == segment_name(base) {
                names.segments.insert(base, Some(path));
            } else if name.ends_with(".log") {
                // Kafka opens the correctly formatted name instead, creating that file.
                names.segments.entry(base).or_default();
            }
        }
        Ok(names)
    }
}

impl RecoveredLog {
    /// Recovers a directory. `known` supplies segments that were already scanned.
    pub(super) fn from_dir(
        storage: &Files,
        dir: &Path,
        epochs: Option<Vec<(Epoch, Offset)>>,
        known: impl Fn(&Path, Offset) -> Option<SegmentSummary>,
    ) -> Result<Self, RecoveryFailure> {
        let names = RecoveryFiles::list(storage, dir)?;
        let epochs = epochs.ok_or(RecoveryFailure::InvalidEpochFile)?;
        let segments = names.segments.iter().map(|(base, path)| {
            let summary =
                path.as_ref().map(|path| known(path, *base).unwrap_or_else(|| summarize_file(storage, path, *base)));
            let empty =
                || SegmentSummary::from_entries(&dir.join(segment_name(*base)).into(), *base, 0, std::iter::empty());
            (names.indexes.contains(base), summary.unwrap_or_else(empty))
        });
        let mut recovery = Self::from_segments(segments.collect(), &mut EpochCache(epochs))?;
        recovery.select_snapshot(names.snapshots)?;
        Ok(recovery)
    }

    /// Recovers segments, each paired with whether its index exists.
    fn from_segments(segments: Vec<(bool, SegmentSummary)>, epochs: &mut EpochCache) -> Result<Self, RecoveryFailure> {
        let mut recovery = Self::default();
        let mut loaded = Vec::new();
        // A segment without an index is recovered on load, and truncating it does not delete later ones.
        for (indexed, mut segment) in segments {
            match segment.stop {
                Some(StopReason::OffsetTooFar) => return Err(RecoveryFailure::OffsetTooFar(segment.location())),
                Some(StopReason::OffsetDecreases) if !indexed => {
                    return Err(RecoveryFailure::OffsetDecreases(segment.location()));
                }
                _ => {}
            }
            if !indexed {
                epochs.add_segment(&segment);
                recovery.truncations.extend(segment.truncate(0));
            }
            loaded.push(segment);
        }
        let count = loaded.len();
        for (index, segment) in loaded.iter_mut().enumerate() {
            epochs.add_segment(segment);
            if segment.stop.is_some() {
                segment.invalidate();
            }
            let later = count.saturating_sub(index).saturating_sub(1);
            if let Some(truncation) = segment.truncate(later) {
                recovery.truncations.push(truncation);
                loaded.truncate(index.saturating_add(1));
                break;
            }
        }
        recovery.start = loaded.first().map_or(Offset(0), |first| first.base);
        recovery.end = loaded.last().map_or(Offset(0), |last| last.next_offset.unwrap_or(last.base));
        epochs.truncate_from(recovery.end);
        recovery.epoch = epochs.latest().unwrap_or(Epoch(-1));
        Ok(recovery)
    }

    /// Chooses the snapshot, which may take the place of the log.
    fn select_snapshot(&mut self, mut snapshots: Vec<(Epoch, Offset)>) -> Result<(), RecoveryFailure> {
        snapshots.retain(|(_, end)| *end >= self.start);
        let newest = snapshots.into_iter().max();
        if self.start > Offset(0) && newest.is_none() {
            return Err(RecoveryFailure::StartNotCovered(self.start));
        }
        self.snapshot = newest.map(|(epoch, end)| (end, epoch));
        let Some((end, epoch)) = self.snapshot else {
            self.epoch = self.epoch.max(Epoch(0));
            return Ok(());
        };
        let known = self.epoch.max(Epoch(0));
        self.drops_log = epoch > known || (epoch == known && end > self.end);
        if self.drops_log {
            (self.start, self.end, self.epoch) = (end, end, epoch);
        } else if self.epoch < Epoch(0) {
            if (self.start, self.end) != (end, end) {
                return Err(RecoveryFailure::UnknownEpoch);
            }
            self.epoch = epoch;
        }
        Ok(())
    }
}

/// The offset after the last sound batch of a segment that is not part of the log.
pub(super) fn segment_end(storage: &Files, path: &Path, base: Offset) -> Option<Offset> {
    summarize_file(storage, path, base).next_offset
}

/// Walks a file that was not read as part of the log.
fn summarize_file(storage: &Files, path: &Path, base: Offset) -> SegmentSummary {
    /// Exceeds the maximum size of a metadata segment.
    const MAX_SEGMENT_BYTES: u64 = 2 << 30;
    let shared: Arc<Path> = path.into();
    let source = Source::new();
    let Ok(buffer) = storage.open(&source, path, LogOptions::default().load_options, &mut Defects::default()) else {
        return SegmentSummary::from_entries(&shared, base, 0, std::iter::empty());
    };
    let size = source.bytes(buffer).len() as u64;
    let scan = scan(&source, buffer, &shared, &mut DecompressionLimits::for_probe(MAX_SEGMENT_BYTES));
    SegmentSummary::from_entries(&shared, base, size, scan.entries.iter())
}

/// Simulates recovery of a directory in which no log was found.
///
/// # Errors
/// The outer error if the path cannot be opened; the inner one if the node would not start.
pub fn recover(dir: &Path, options: &LogOptions) -> crate::base::error::Result<Result<RecoveredLog, RecoveryFailure>> {
    let storage = options.storage(dir)?;
    let epochs = read_leader_epochs(&storage, dir);
    Ok(RecoveredLog::from_dir(&storage, dir, epochs, |_, _| None))
}

/// The entries of `leader-epoch-checkpoint`; `None` if it cannot be parsed.
pub(super) fn read_leader_epochs(storage: &Files, dir: &Path) -> Option<Vec<(Epoch, Offset)>> {
    match LeaderEpochs::load(storage, dir) {
        Ok(file) => Some(file.map(|file| file.entries).unwrap_or_default()),
        // Kafka may have access even if this user does not.
        Err(SideFileError::Denied(_)) => Some(Vec::new()),
        Err(SideFileError::Invalid(_)) => None,
    }
}

impl Log {
    /// Simulates recovery of its directory; `None` if a single file was opened.
    pub fn recovery(&self) -> Option<Result<RecoveredLog, RecoveryFailure>> {
        let dir = self.dir()?;
        let epochs = read_leader_epochs(&self.storage, dir);
        Some(RecoveredLog::from_dir(&self.storage, dir, epochs, |path, base| {
            let file = self.segments().iter().find(|file| **file.path() == *path)?;
            Some(SegmentSummary::from_entries(file.path(), base, file.size(), self.entries.range(file.batches())))
        }))
    }
}
