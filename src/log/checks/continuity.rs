//! Checks that offsets are contiguous and epochs never decrease across the files of a log.
//!
//! The CRC does not cover a batch's base offset, epoch, length or magic, and a bad CRC makes the
//! other fields unreliable. Neighboring batches are therefore used to infer what a batch contained
//! and which one is wrong.

use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::scan::ScannedFile;
use crate::log::batch::torn_tail::Tail;
use crate::log::salvage::tail::tail_defect;
use std::cmp::Ordering;
use std::collections::{HashMap, HashSet};
use std::path::Path;

/// A batch of a file.
type FileBatch<'a> = (&'a ScannedFile, &'a BatchEntry);

/// State carried from one batch to the next.
#[derive(Default)]
struct ContinuityChecker<'a> {
    /// The offset that should come next, when that is known.
    next_offset: Option<Offset>,
    /// The previous batch's epoch.
    previous_epoch: Option<Epoch>,
    /// The batch at which the epoch last increased, and the epoch before it.
    last_epoch_increase: Option<(FileBatch<'a>, Epoch)>,
    /// A pending defect that explains missing offsets. The next batch determines their range.
    pending_tail_defect: Option<Defect>,
    /// A batch at an unexpected offset. The next batch shows whether only its base offset is wrong.
    pending_unexpected_offset: Option<UnexpectedOffsetBatch<'a>>,
    /// An untrusted batch at the expected offset. The next batch shows which offsets it contained.
    pending_damaged_batch: Option<FileBatch<'a>>,
    /// The inferred offset ranges of untrusted batches, by file and position.
    damaged_batch_offsets: HashMap<(&'a Path, Position), (Offset, Offset)>,
    /// Files whose first batch has a wrong base offset.
    bad_first_offset_files: HashSet<&'a Path>,
}

/// A batch at an unexpected offset.
struct UnexpectedOffsetBatch<'a> {
    batch: FileBatch<'a>,
    expected_offset: Offset,
    /// The defect to report, unless its neighbors show that only its base offset is wrong.
    defect: Option<Defect>,
}

/// Reports continuity defects. Returns the files whose first batch has a wrong base offset.
/// `previous_batch` is the batch that the files continue from, if any.
pub(crate) fn check_continuity<'a>(
    previous_batch: Option<&BatchEntry>,
    files: &'a [ScannedFile],
    defects: &mut Defects,
) -> HashSet<&'a Path> {
    let previous_batch = previous_batch.filter(|entry| entry.is_valid_v2());
    let mut checker = ContinuityChecker {
        next_offset: previous_batch.map(BatchEntry::next_offset),
        previous_epoch: previous_batch.map(|entry| entry.epoch),
        ..ContinuityChecker::default()
    };
    for (index, file) in files.iter().enumerate() {
        defects.extend(file.batch_defects.clone());
        // Batches found after damage are covered by the defect for that damage.
        let reached = file.entries.iter();
        for entry in reached.take_while(|e| !e.has_flag(BatchEntry::SALVAGED)) {
            checker.check_batch((file, entry), defects);
        }
        let has_no_gap = checker.pending_tail_defect.is_none();
        let is_contiguous = has_no_gap
            && checker.next_offset.is_some()
            && checker.next_offset == file.kind.base_offset();
        if has_no_gap && file.entries.is_empty() {
            checker.next_offset = checker.next_offset.or(file.kind.base_offset());
        }
        let is_last = index + 1 == files.len();
        match tail_defect(file, is_last, checker.next_offset) {
            // The first write after a roll never reached the disk, so the node never acknowledged
            // it.
            Some(mut defect)
                if file.tail == Tail::Zeros
                    && is_last
                    && is_contiguous
                    && file.entries.is_empty() =>
            {
                defect.summary = format!(
                    "the newest segment contains only {} zero bytes, which is typical after a \
                     crash",
                    file.size
                );
                defects.push(defect.identified_by(file.size).severity(Severity::Info));
            }
            // Zero bytes represent no offsets.
            Some(defect) if file.tail == Tail::Zeros => defects.push(defect),
            Some(defect) => checker.pending_tail_defect = Some(defect),
            None => {}
        }
    }
    defects
        .push_all(checker.pending_unexpected_offset.take().and_then(|misplaced| misplaced.defect));
    defects.push_all(checker.pending_tail_defect.take());
    if !checker.damaged_batch_offsets.is_empty() {
        defects.update_each(|defect| checker.set_inferred_loss(defect));
    }
    checker.bad_first_offset_files
}

/// What Kafka does with a batch that is before its segment's base offset or too far past it.
// Kafka: LogSegment.recover throws there, and LogLoader splits a segment only when its last offset
// is too great.
pub(crate) const OFFSET_OVERFLOW_BEHAVIOR: &str = "Kafka would refuse to start, because the \
    offset is too far from the rest of its segment.";

impl<'a> ContinuityChecker<'a> {
    /// Maximum number of entries in `damaged_batch_offsets`.
    const MAX_INFERRED_RANGES: usize = Defects::MAX_STORED_PER_CODE as usize;

    fn check_batch(&mut self, (file, entry): FileBatch<'a>, defects: &mut Defects) {
        self.resolve_unexpected_offset(entry, defects);
        self.infer_damaged_batch_offsets(entry);
        let misplaced = self.detect_unexpected_offset((file, entry));
        defects.push_all(self.pending_tail_defect.take());
        if !entry.is_valid_v2() {
            self.pending_damaged_batch =
                (misplaced.is_none() && self.next_offset.is_some()).then_some((file, entry));
            defects.push_all(misplaced.and_then(|misplaced| misplaced.defect));
            // Its own last offset is as doubtful as the rest of it.
            self.next_offset = None;
            return;
        }
        self.pending_unexpected_offset = misplaced;
        self.next_offset = Some(entry.next_offset());
        self.check_epoch((file, entry), defects);
    }

    /// Resolves a pending misplaced batch: only its base offset is wrong if `entry` starts where it
    /// should have ended.
    fn resolve_unexpected_offset(&mut self, entry: &BatchEntry, defects: &mut Defects) {
        let Some(UnexpectedOffsetBatch { batch, expected_offset, defect }) =
            self.pending_unexpected_offset.take()
        else {
            return;
        };
        let (file, before) = batch;
        let span = before.next_offset().0.saturating_sub(before.base_offset.0);
        if entry.base_offset != expected_offset.plus(span) {
            defects.push_all(defect);
            return;
        }
        self.next_offset = Some(entry.base_offset);
        if before.position == Position(0) {
            self.bad_first_offset_files.insert(&file.path);
        }
        let found = before.base_offset;
        let summary =
            format!("the batch has base offset {found}, but its neighbors imply {expected_offset}");
        let defect = Defect::new(Code::MisnumberedBatch, file.batch_location(before), summary)
            .identified_by((found, expected_offset))
            .expected_found(expected_offset, found);
        defects.push(if file.kind.can_index_offset(before.last_offset()) {
            defect.kafka_behavior(
                "Kafka would open the log without an error, and read these records at the wrong \
                 offsets.",
            )
        } else {
            defect.startup_effect(StartupEffect::Refuses, OFFSET_OVERFLOW_BEHAVIOR)
        });
    }

    /// Records the offset range of the preceding untrusted batch.
    fn infer_damaged_batch_offsets(&mut self, entry: &BatchEntry) {
        let Some((file, untrusted)) = self.pending_damaged_batch.take() else {
            return;
        };
        let first = untrusted.base_offset;
        let end = entry.base_offset;
        if entry.is_valid_v2()
            && end > first
            && self.damaged_batch_offsets.len() < Self::MAX_INFERRED_RANGES
        {
            let key = (&*file.path, untrusted.position);
            self.damaged_batch_offsets.insert(key, (first, end));
        }
    }

    /// Sets the loss reported for an untrusted batch to the range inferred from its neighbors.
    fn set_inferred_loss(&self, defect: &mut Defect) {
        if !matches!(defect.code, Code::CrcMismatch | Code::UnsupportedMagic) {
            return;
        }
        let key = defect.location.file.as_deref().zip(defect.location.position);
        if let Some(&(first, end)) = key.and_then(|key| self.damaged_batch_offsets.get(&key)) {
            let bytes = defect.lost.take().and_then(|lost| lost.bytes);
            defect.lost = Some(DataLoss { bytes, ..DataLoss::from_offsets(first..end) });
        }
    }

    /// Detects a batch at an unexpected offset. Missing offsets are attributed to preceding damage,
    /// if any.
    fn detect_unexpected_offset(
        &mut self,
        batch: FileBatch<'a>,
    ) -> Option<UnexpectedOffsetBatch<'a>> {
        let (file, entry) = batch;
        let base = entry.base_offset;
        let Some(next) = self.next_offset else {
            // Only the file name gives an expected offset, and a name mismatch is reported
            // separately.
            let is_first = entry.position == Position(0) && self.pending_tail_defect.is_none();
            let expected_offset =
                file.kind.base_offset().filter(|named| is_first && *named != base)?;
            return Some(UnexpectedOffsetBatch { batch, expected_offset, defect: None });
        };
        if let Some(gap) = &mut self.pending_tail_defect {
            if base > next {
                let bytes = gap.lost.take().and_then(|l| l.bytes);
                gap.lost = Some(DataLoss { bytes, ..DataLoss::from_offsets(next..base) });
            }
            return None;
        }
        let fits_segment = file.kind.can_index_offset(entry.last_offset());
        let defect = match base.cmp(&next) {
            Ordering::Equal => return None,
            Ordering::Greater => {
                let last = base.plus(-1);
                let missing = if last == next {
                    format!("offset {next} is missing")
                } else {
                    format!("offsets {next}-{last} are missing")
                };
                let action = if fits_segment {
                    "open the log without an error"
                } else {
                    "start a new segment here"
                };
                Defect::new(Code::OffsetGap, file.batch_location(entry), missing)
                    .identified_by((next, last))
                    .lost(DataLoss::from_offsets(next..base))
                    .kafka_behavior(format!(
                        "Kafka would {action} and continue after the missing records."
                    ))
            }
            Ordering::Less => {
                let message = format!("the batch begins at offset {base}, but {next} was expected");
                let defect = Defect::new(Code::OffsetOverlap, file.batch_location(entry), message)
                    .identified_by((base, next));
                if fits_segment {
                    defect.kafka_behavior(
                        "Kafka would open the log without an error, and read these offsets twice.",
                    )
                } else {
                    defect.startup_effect(StartupEffect::Refuses, OFFSET_OVERFLOW_BEHAVIOR)
                }
            }
        };
        Some(UnexpectedOffsetBatch {
            batch,
            expected_offset: next,
            defect: Some(defect.expected_found(next, base)),
        })
    }

    /// Reports a decreasing epoch. If it rose for just one batch, that batch is blamed.
    fn check_epoch(&mut self, batch: FileBatch<'a>, defects: &mut Defects) {
        let (file, entry) = batch;
        let epoch = entry.epoch;
        let Some(last) = self.previous_epoch.replace(epoch) else {
            return;
        };
        if epoch > last {
            self.last_epoch_increase = Some((batch, last));
        }
        if epoch >= last {
            return;
        }
        // An epoch begins with its leader's control batch.
        let outlier = self.last_epoch_increase.take().filter(|((_, raised), before)| {
            *before == epoch
                && !raised.has_flag(BatchEntry::CONTROL)
                && raised.next_offset() == entry.base_offset
        });
        let defect = match outlier {
            Some(((file, outlier), _)) => {
                let message =
                    format!("a batch of epoch {last} lies between batches of epoch {epoch}");
                let kafka_behavior = format!(
                    "Kafka would open the log without an error, and treat {last} as its last epoch."
                );
                Defect::new(Code::EpochDecreases, file.batch_location(outlier), message)
                    .identified_by((last, epoch))
                    .expected_found(epoch, last)
                    .kafka_behavior(kafka_behavior)
            }
            None => {
                let message = format!("epoch {epoch} follows the higher epoch {last}");
                Defect::new(Code::EpochDecreases, file.batch_location(entry), message)
                    .identified_by((last, epoch))
                    .expected_found(format!("at least {last}"), epoch)
                    .kafka_behavior("Kafka would open the log without an error.")
            }
        };
        defects.push(defect);
    }
}
