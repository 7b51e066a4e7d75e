//! Where the log of a partition begins and ends, and what it lacks in between. The cost does not
//! grow with the number of messages: the offset index of each segment leads to its last few
//! batches.

use super::batches::aborted_transactions::{TransactionIndexCheck, UnindexedAborts};
use super::batches::replica_comparison::BatchChecksum;
use super::segment_overlap::SegmentOverlap;
use super::segment_scan::{
    DamageKind, EpochRange, Segment, SegmentDamage, SegmentScan, TAIL_READ_BYTES,
};
use super::segment_sizes::SegmentSizes;
use super::wrong_epochs::{WrongEpoch, find_wrong_epochs, listed_epoch};
use crate::base::bytes::{Cursor, crc32c};
use crate::base::ids::{Epoch, Offset};
use crate::base::sort::sort_by;
use crate::base::text::without_errno;
use crate::kafka::timing::MAX_PRODUCER_CLOCK_SKEW_MS;
use crate::log::{LeaderEpochs, LogOptions, ReadDepth, SideFileError, parse_log_file_offset};
use crate::source::{DirEntry, EntryKind, Links, Storage};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// More than a million producers.
const MAX_PRODUCER_SNAPSHOT_BYTES: u64 = 64 << 20;
const TIME_ENTRY_BYTES: u64 = 12;

/// What diagnosis and recovery need to know about one partition directory, the same on disk and in
/// a bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionSummary {
    /// The base offset of the oldest segment.
    #[serde(rename = "startOffset")]
    pub start_offset: Offset,
    /// The offset after the last valid batch, or the base offset of the newest segment if that is
    /// higher.
    #[serde(rename = "endOffset")]
    pub end_offset: Offset,
    /// The leader epoch of the last valid batch; `None` if there is no batch.
    #[serde(rename = "lastEpoch")]
    pub last_epoch: Option<Epoch>,
    /// That batch, unless the cleaner has rewritten it. A bundle has no checksum of messages, since
    /// it would confirm a guess at them.
    #[serde(skip)]
    pub last_batch: Option<BatchChecksum>,
    /// The epochs in `leader-epoch-checkpoint` with their start offsets; empty if it is absent or
    /// malformed.
    #[serde(rename = "epochs")]
    pub epochs: Vec<(Epoch, Offset)>,
    /// The epochs of the batches that were read, ascending. Only kept if `epochs` is empty.
    #[serde(rename = "batchEpochs", default, skip_serializing_if = "Vec::is_empty")]
    pub batch_epochs: Vec<EpochRange>,
    /// Those of the batches that were read whose epoch contradicts `epochs`.
    #[serde(rename = "wrongEpochs", default, skip_serializing_if = "Vec::is_empty")]
    pub wrong_epochs: Vec<WrongEpoch>,
    /// The highest id in the newest intact producer snapshot and in the batches from the last index
    /// entry on.
    #[serde(rename = "maxProducerId")]
    pub max_producer_id: Option<i64>,
    /// The base offset of the newest segment and its size in bytes; `None` if there is no segment.
    #[serde(rename = "newestSegmentBaseAndSize")]
    pub newest_segment_base_and_size: Option<(Offset, u64)>,
    /// The bytes in all its segments; `None` if it has none, or only the newest was read.
    #[serde(rename = "sizeBytes", default, skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    /// `None` if it has only one segment, if only the newest was read, and in a bundle of 0.1.0.
    #[serde(rename = "laterSegments", default, skip_serializing_if = "Option::is_none")]
    pub later_segments: Option<Box<SegmentSizes>>,
    /// The offsets between the end of a segment and the base offset of the next, newest first.
    /// Compaction leaves such gaps too.
    #[serde(rename = "gaps", default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Range<Offset>>,
    /// Where the valid batches end that follow a corrupt one at `end_offset`. Kafka's log recovery
    /// cuts them off.
    #[serde(rename = "endAfterCorruptBatch", default, skip_serializing_if = "Option::is_none")]
    pub end_after_corrupt_batch: Option<Offset>,
    /// The parts that cannot be read, oldest first.
    #[serde(rename = "damage", default, skip_serializing_if = "Vec::is_empty")]
    pub damage: Vec<SegmentDamage>,
    /// The segments that reach into later ones, oldest first. The other fields treat each of them
    /// and those that it covers as one segment, unless it fills a gap.
    #[serde(rename = "overlaps", default, skip_serializing_if = "Vec::is_empty")]
    pub overlaps: Vec<SegmentOverlap>,
    /// The offsets that the last batch skips. Unless the log is compacted, its header is damaged.
    #[serde(rename = "offsetJump", default, skip_serializing_if = "Option::is_none")]
    pub offset_jump: Option<Range<Offset>>,
    /// The byte of the newest segment at which that batch begins.
    #[serde(rename = "offsetJumpPosition", default, skip_serializing_if = "Option::is_none")]
    pub offset_jump_position: Option<u64>,
    /// An offset before its first segment that the name of an index has.
    #[serde(rename = "formerStart", default, skip_serializing_if = "Option::is_none")]
    pub former_start: Option<Offset>,
    /// The base offset of the oldest segment that Kafka has renamed to `.deleted`. `None` if those
    /// segments end before the offsets that the log lacks at its start.
    #[serde(rename = "deletedFrom", default, skip_serializing_if = "Option::is_none")]
    pub deleted_from: Option<Offset>,
    /// An offset beyond its end that the name of an index or a producer snapshot has, or the
    /// header of a corrupt batch.
    #[serde(rename = "formerEnd", default, skip_serializing_if = "Option::is_none")]
    pub former_end: Option<Offset>,
    /// The latest timestamp in the batches that were read, in milliseconds since 1970.
    #[serde(rename = "maxTimestamp", default, skip_serializing_if = "Option::is_none")]
    pub max_timestamp: Option<i64>,
    /// A later timestamp than that, from the time index of the oldest or the newest segment.
    #[serde(rename = "indexedTimestamp", default, skip_serializing_if = "Option::is_none")]
    pub indexed_timestamp: Option<i64>,
    /// The latest timestamp in its oldest segment, by which retention goes. `None` if that segment
    /// is also the newest, or could not be read.
    #[serde(rename = "oldestSegmentTimestamp", default, skip_serializing_if = "Option::is_none")]
    pub oldest_segment_timestamp: Option<i64>,
    /// The base offsets of the segments whose time index ends long before their messages. That is
    /// normal for the newest segment of a log that was not closed.
    #[serde(rename = "staleTimeIndexes", default, skip_serializing_if = "Vec::is_empty")]
    pub stale_time_indexes: Vec<Offset>,
    /// The offset after the oldest segments, as far as all of them have such a time index.
    #[serde(rename = "stalePrefixEnd", default, skip_serializing_if = "Option::is_none")]
    pub stale_prefix_end: Option<Offset>,
    /// The base offset of the next segment to expire, if its time index is empty or missing, and its
    /// offset index is there.
    #[serde(rename = "emptyTimeIndex", default, skip_serializing_if = "Option::is_none")]
    pub empty_time_index: Option<Offset>,
    /// The base offset of the oldest segment in whose place there is a broken link, or something
    /// else that is no file. Kafka loads the log without it.
    #[serde(rename = "ignoredSegment", default, skip_serializing_if = "Option::is_none")]
    pub ignored_segment: Option<Offset>,
    /// The name of a segment, index or producer snapshot that was read through a symbolic link.
    /// Such a summary must not get into a plan or a bundle.
    #[serde(skip)]
    pub linked_file: Option<Box<str>>,
    /// Set if the oldest segment has a much later timestamp than those after it.
    #[serde(rename = "lateFirstSegment", default, skip_serializing_if = "Option::is_none")]
    pub late_first_segment: Option<Box<LateSegment>>,
    /// How much of it was read.
    #[serde(rename = "depth", default)]
    pub depth: ReadDepth,
    /// Set if every batch was read nevertheless, from the segment with this recovery point on.
    #[serde(rename = "checkedFrom", default, skip_serializing_if = "Option::is_none")]
    pub checked_from: Option<Offset>,
    /// The part of `size_bytes` in which every batch was checked. Zero in an older bundle.
    #[serde(rename = "checkedBytes", default)]
    pub checked_bytes: u64,
    /// The segments whose transaction index lacks an aborted transaction that was read.
    #[serde(rename = "unindexedAborts", default, skip_serializing_if = "Vec::is_empty")]
    pub unindexed_aborts: Vec<UnindexedAborts>,
    /// Whether all aborted transactions were read. A stream leaves too little of them.
    #[serde(rename = "hasCheckedAborts", default, skip_serializing_if = "std::ops::Not::not")]
    pub has_checked_aborts: bool,
}

/// An oldest segment that retention would delete long after the next one, if that came first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LateSegment {
    /// Its largest timestamp, in milliseconds since 1970.
    #[serde(rename = "maxTimestamp")]
    pub max_timestamp: i64,
    /// The base offset of the next segment.
    #[serde(rename = "endOffset")]
    pub end_offset: Offset,
    /// The largest timestamps of the closed segments after it, up to [`Self::MAX_FOLLOWING`].
    #[serde(rename = "followingTimestamps")]
    pub following_timestamps: Vec<i64>,
}

impl LateSegment {
    /// How many of the following segments are looked at.
    pub const MAX_FOLLOWING: usize = 1000;

    /// Reads two entries of time indexes, and more only if it finds something. A producer with a
    /// wrong clock may have written to several segments, so the last closed one is compared.
    fn find(storage: &Storage, segments: &[(Offset, PathBuf)]) -> Option<Self> {
        const MIN_LEAD_MILLIS: i64 = 60 * 60 * 1000;
        let time = |(base, path): &(Offset, PathBuf)| {
            let segment = Segment { path, base: *base, next_base: None };
            last_indexed_time(storage, &segment).filter(|time| *time > 0)
        };
        let [first, following @ .., _active] = segments else { return None };

        let last_time = time(following.last()?)?;
        let max_timestamp = time(first)?;
        if max_timestamp <= last_time.saturating_add(MIN_LEAD_MILLIS) {
            return None;
        }
        let following_timestamps =
            following.iter().take(Self::MAX_FOLLOWING).filter_map(time).collect();
        Some(Self { max_timestamp, end_offset: following.first()?.0, following_timestamps })
    }
}

impl PartitionSummary {
    /// Reads a partition directory that has its segments.
    ///
    /// # Errors
    /// The reason why a part of it cannot be read.
    pub fn read(dir: &Path, options: &LogOptions) -> Result<Self, String> {
        Self::read_checking_from(dir, options, None)
    }

    /// Like [`Self::read`], with a value for [`Self::checked_from`].
    pub(crate) fn read_checking_from(
        dir: &Path,
        options: &LogOptions,
        recovery_point: Option<Offset>,
    ) -> Result<Self, String> {
        let storage = options.open_storage(dir).map_err(|error| error.kind().to_string())?;
        Self::load(&storage, dir, options.internal.partition_depth, recovery_point)
    }

    /// Whether it equals a summary from a bundle, which may be older than some of the fields.
    pub(crate) fn matches_bundled(mut self, bundled: &Self) -> bool {
        self.last_batch = bundled.last_batch;
        self.checked_bytes = bundled.checked_bytes;
        self.unindexed_aborts.clone_from(&bundled.unindexed_aborts);
        self.has_checked_aborts = bundled.has_checked_aborts;
        if bundled.later_segments.is_none() {
            self.later_segments = None;
        }
        if bundled.empty_time_index.is_none() {
            self.empty_time_index = None;
        }
        if bundled.indexed_timestamp.is_none() {
            self.indexed_timestamp = None;
        }
        // An older bundle has only the timestamps of that segment's last batches.
        self.oldest_segment_timestamp =
            self.oldest_segment_timestamp.min(bundled.oldest_segment_timestamp);
        self == *bundled
    }

    /// The timestamp from which retention counts until the last message expires.
    pub(crate) fn retention_timestamp(&self) -> Option<i64> {
        self.max_timestamp.max(self.indexed_timestamp)
    }

    /// The file name of [`Self::ignored_segment`].
    pub(crate) fn ignored_segment_name(&self) -> Option<String> {
        self.ignored_segment.map(|base| format!("{:020}.log", base.0))
    }

    /// The size of the segments of which only the ends were read.
    pub(crate) fn unread_bytes(&self) -> u64 {
        if self.depth == ReadDepth::EveryBatch {
            return 0;
        }
        let newest = self.newest_segment_base_and_size.map(|(_, size)| size);
        self.size_bytes.or(newest).unwrap_or(0).saturating_sub(self.checked_bytes)
    }

    /// Whether Kafka would truncate messages if it recovered all segments.
    pub(crate) fn has_invalid_batches(&self) -> bool {
        self.damage.iter().any(|damage| match damage.kind {
            DamageKind::Corrupt => true,
            DamageKind::Torn => !damage.offsets.is_empty(),
            DamageKind::Missing => false,
        })
    }

    /// The offsets before its first segment, if something other than Kafka removed them.
    // Checked with Kafka 4.4.0: retention and DeleteRecords cut the list of epochs along with the
    // log.
    pub(crate) fn lost_prefix(&self) -> Option<Range<Offset>> {
        let listed = self.epochs.first().map(|(_, start)| *start);
        let start = listed.or(self.former_start)?;
        (start < self.start_offset).then_some(start..self.start_offset)
    }

    /// Whether `leader-epoch-checkpoint` has another epoch than this for the last message.
    // Kafka: LeaderEpochFileCache.truncateFromStartAsyncFlush. Once DeleteRecords has removed all
    // messages, the list begins at the end of the log, and says nothing of the batches on disk.
    pub(crate) fn epoch_list_denies(&self, epoch: Epoch) -> bool {
        let last = self.end_offset.plus(-1);
        if epoch.0 < 0 || !self.has_all_offsets_in(&(last..self.end_offset)) {
            return false;
        }
        listed_epoch(&self.epochs, last).is_some_and(|listed| listed != epoch)
    }

    /// The gaps that a log cleaner which got up to `compacted_below` does not explain, newest
    /// first. The cleaner of any replica counts: a follower copies its leader's gaps, and they
    /// outlast a change of `cleanup.policy`.
    pub(crate) fn unexplained_gaps(&self, compacted_below: Option<Offset>) -> &[Range<Offset>] {
        &self.gaps[..self.gaps.partition_point(|gap| Some(gap.end) > compacted_below)]
    }

    pub(crate) fn has_all_offsets_in(&self, range: &Range<Offset>) -> bool {
        let gap = self.gaps.get(self.gaps.partition_point(|gap| gap.start >= range.end));
        self.start_offset <= range.start
            && range.end <= self.end_offset
            && gap.is_none_or(|gap| gap.end <= range.start)
    }

    pub(super) fn load(
        storage: &Storage,
        dir: &Path,
        depth: ReadDepth,
        checked_from: Option<Offset>,
    ) -> Result<Self, String> {
        Self::load_listed(storage, dir, storage.entries(dir), depth, checked_from)
    }

    /// Like [`Self::load`], for a caller that has listed the directory already.
    pub(super) fn load_listed(
        storage: &Storage,
        dir: &Path,
        entries: io::Result<Vec<DirEntry>>,
        depth: ReadDepth,
        checked_from: Option<Offset>,
    ) -> Result<Self, String> {
        let scan = |entries| Self::scan(storage, dir, entries, depth, checked_from);
        let mut result = entries.and_then(scan);
        // A running broker deletes segments at any time.
        for _ in 0..3 {
            if result.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
                result = storage.entries(dir).and_then(scan);
            }
        }
        result.map_err(|error| without_errno(&error))
    }

    fn scan(
        storage: &Storage,
        dir: &Path,
        entries: Vec<DirEntry>,
        depth: ReadDepth,
        checked_from: Option<Offset>,
    ) -> io::Result<Self> {
        let files = PartitionFiles::new(storage, entries);
        let first_segment = files.segments.first().map_or(Offset(0), |(base, _)| *base);
        let first_swap = files.swap_segments.first().copied();
        let start_offset = first_swap.map_or(first_segment, |base| base.min(first_segment));
        let mut summary = Self { start_offset, depth, checked_from, ..Self::default() };

        let depth_before = |next_base: Option<Offset>| match checked_from {
            Some(point) if is_unflushed(next_base, point) => ReadDepth::EveryBatch,
            _ => depth,
        };
        let mut epoch_runs = Vec::new();
        let mut transactions = TransactionIndexCheck::default();
        let mut remaining = files.segments.as_slice();
        while let [(base, path), later @ ..] = remaining {
            remaining = later;
            let next_base = later.first().map(|(base, _)| *base);
            let mut segment = Segment { path, base: *base, next_base };
            if depth < ReadDepth::SegmentEnds && next_base.is_some() {
                if *base == start_offset {
                    summary.oldest_segment_timestamp = last_indexed_time(storage, &segment);
                }
                continue;
            }

            let mut scan = segment.scan(storage, depth_before(next_base))?;
            let overlap = SegmentOverlap::find(storage, &segment, later, depth_before, &mut scan)?;
            if let Some(found) = overlap {
                if !found.fills_gap {
                    remaining = &later[found.covered.len()..];
                    segment.next_base = remaining.first().map(|(base, _)| *base);
                }
                summary.overlaps.push(found);
            }

            summary.check_time_index(storage, &segment, &scan);
            summary.add_segment(&segment, &scan);
            summary.add_indexed_time(storage, &segment, &scan);
            let missing = summary
                .find_missing_rest(storage, &segment, &scan)
                .or_else(|| files.find_missing_segment(storage, &segment, &scan));
            summary.damage.extend(missing);
            transactions.add_segment(storage, &segment, &scan);
            epoch_runs.extend(scan.epoch_runs);
        }
        summary.unindexed_aborts = transactions.unindexed;
        summary.has_checked_aborts = depth == ReadDepth::EveryBatch && !transactions.is_outlined;
        summary.gaps.retain(|gap| !files.swap_segments.contains(&gap.start));
        summary.gaps.reverse();
        summary.indexed_timestamp.take_if(|indexed| Some(*indexed) <= summary.max_timestamp);
        summary.late_first_segment = LateSegment::find(storage, &files.segments).map(Box::new);

        let end = summary.end_after_corrupt_batch.unwrap_or(summary.end_offset);
        summary.former_start = files.indexes.first().copied().filter(|base| *base < start_offset);
        summary.ignored_segment = files.ignored_segments.first().copied();
        summary.linked_file.clone_from(&files.linked_file);
        let reached = summary.former_end.max(files.highest_named_offset());
        summary.former_end = reached.filter(|reached| *reached > end);
        summary.max_producer_id = summary.max_producer_id.max(files.max_producer_id(storage)?);
        summary.epochs = match LeaderEpochs::load(storage, dir, Links::Refuse) {
            Ok(file) => file.map(|file| file.entries).unwrap_or_default(),
            Err(SideFileError::Invalid(_)) => Vec::new(),
            Err(SideFileError::Link(reason)) => {
                return Err(io::Error::other(format!("leader-epoch-checkpoint: {reason}")));
            }
            Err(SideFileError::Denied(_)) => return Err(io::ErrorKind::PermissionDenied.into()),
        };
        summary.deleted_from = files.deleted_segments.first().copied();
        if let Some(lost) = summary.lost_prefix()
            && files.deleted_segments_end_by(storage, dir, &lost)
        {
            summary.deleted_from = None;
        }
        summary.wrong_epochs = find_wrong_epochs(&epoch_runs, &summary.epochs);
        if !summary.epochs.is_empty() {
            summary.batch_epochs = Vec::new();
        }
        Ok(summary)
    }

    /// Adds the segment that follows those added so far.
    fn add_segment(&mut self, segment: &Segment<'_>, scan: &SegmentScan) {
        if scan.last_epoch.is_some() {
            self.last_epoch = scan.last_epoch;
            self.last_batch = scan.last_batch;
        }
        self.max_producer_id = self.max_producer_id.max(scan.max_producer_id);
        self.max_timestamp = self.max_timestamp.max(scan.max_timestamp);
        self.damage.extend_from_slice(&scan.damage);
        for range in &scan.batch_epochs {
            range.append_to(&mut self.batch_epochs);
        }
        if self.depth >= ReadDepth::SegmentEnds {
            if self.size_bytes.is_some() {
                let time = scan.max_timestamp.unwrap_or_default();
                self.later_segments.get_or_insert_default().push(time, scan.size);
            }
            self.size_bytes = Some(self.size_bytes.unwrap_or(0).saturating_add(scan.size));
            if scan.is_checked {
                self.checked_bytes = self.checked_bytes.saturating_add(scan.size);
            }
        }

        if let Some(next_base) = segment.next_base {
            if segment.base == self.start_offset {
                self.oldest_segment_timestamp = scan.max_timestamp;
            }
            if scan.end < next_base {
                self.gaps.push(scan.end..next_base);
            }
            return;
        }

        self.newest_segment_base_and_size = Some((segment.base, scan.size));
        self.offset_jump = scan.offset_jump.clone();
        self.offset_jump_position = scan.offset_jump_position;
        self.end_offset = scan.end;
        self.former_end = scan.corrupt_end;
        if let Some(first) = scan.damage.iter().find(|damage| damage.kind == DamageKind::Corrupt) {
            self.end_offset = first.offsets.start;
            self.end_after_corrupt_batch = Some(scan.end);
        }
    }

    /// A segment can end with late messages, so its last batches need not be its newest.
    // Kafka: retention goes by LogSegment.largestTimestamp, which comes from the time index.
    fn add_indexed_time(&mut self, storage: &Storage, segment: &Segment<'_>, scan: &SegmentScan) {
        let is_oldest = segment.base == self.start_offset;
        let is_closed = segment.next_base.is_some();
        if scan.size <= TAIL_READ_BYTES || (is_closed && !is_oldest) {
            return;
        }

        let indexed = largest_indexed_time(storage, segment, scan.size);
        self.indexed_timestamp = self.indexed_timestamp.max(indexed);
        if is_closed {
            self.oldest_segment_timestamp = self.oldest_segment_timestamp.max(indexed);
        }
    }

    /// Finds a gap after a segment that was never closed, or whose time index points into the gap.
    /// The cleaner closes what it writes, and indexes only what it keeps. So such a segment was
    /// cut, or is a copy from when it was still the newest.
    fn find_missing_rest(
        &self,
        storage: &Storage,
        segment: &Segment<'_>,
        scan: &SegmentScan,
    ) -> Option<SegmentDamage> {
        let offsets = scan.end..segment.next_base?;
        let was_closed = self.stale_time_indexes.last() != Some(&segment.base);
        let is_torn = scan.damage.iter().any(|damage| damage.kind == DamageKind::Torn);
        if offsets.is_empty() || is_torn {
            return None;
        }

        let was_cut = last_time_index_entry(storage, segment).is_some_and(|(time, offset)| {
            offsets.contains(&offset) && scan.max_timestamp.is_some_and(|kept| kept < time)
        });
        if was_closed && !was_cut {
            return None;
        }
        Some(SegmentDamage {
            kind: DamageKind::Missing,
            segment: segment.base,
            position: scan.size,
            length: 0,
            offsets,
        })
    }

    /// Retention deletes the oldest segments first, so the time indexes of the others can wait,
    /// unless they can explain a gap.
    // Kafka: LogSegment.largestTimestamp is the last entry of the time index, even if that is the
    // padding of a file that was never closed.
    fn check_time_index(&mut self, storage: &Storage, segment: &Segment<'_>, scan: &SegmentScan) {
        let is_next_to_expire = segment.base == self.stale_prefix_end.unwrap_or(self.start_offset);
        let is_checked = match self.depth {
            ReadDepth::Listing | ReadDepth::NewestSegment => false,
            ReadDepth::SegmentEnds => is_next_to_expire || segment.next_base != Some(scan.end),
            ReadDepth::EveryBatch => true,
        };
        let Some(written @ 0..) = scan.max_timestamp else { return };
        if !is_checked {
            return;
        }

        let indexed = last_indexed_time(storage, segment);
        if indexed.is_none()
            && is_next_to_expire
            && storage.size(&segment.path.with_extension("index")).is_some()
        {
            self.empty_time_index = Some(segment.base);
        }
        if let Some(indexed @ 0..) = indexed
            && indexed.saturating_add(MAX_PRODUCER_CLOCK_SKEW_MS) < written
        {
            self.stale_time_indexes.push(segment.base);
            if is_next_to_expire {
                self.stale_prefix_end = Some(segment.next_base.unwrap_or(scan.end));
            }
        }
    }
}

/// Whether Kafka checks a segment after a crash. `next_base` is the base offset of the next one.
// Kafka: LogLoader.recoverLog begins with the segment that has the recovery point.
pub(super) fn is_unflushed(next_base: Option<Offset>, recovery_point: Offset) -> bool {
    next_base.is_none_or(|next| next > recovery_point)
}

/// The timestamp of the last entry in the time index of a segment.
fn last_indexed_time(storage: &Storage, segment: &Segment<'_>) -> Option<i64> {
    last_time_index_entry(storage, segment).map(|(time, _)| time)
}

/// Like [`last_indexed_time`], but skips the zeros that pad the index of an open segment.
fn largest_indexed_time(storage: &Storage, segment: &Segment<'_>, size: u64) -> Option<i64> {
    let index = storage.reader(&segment.path.with_extension("timeindex")).ok()?;
    let time_of = |number: u64| {
        let bytes = index.read_at(number * TIME_ENTRY_BYTES, TIME_ENTRY_BYTES).ok()?;
        Cursor::new(&bytes).i64().ok().filter(|time| *time > 0)
    };

    // Each entry stands for a batch, so the entries in use are smaller than their segment.
    let mut end = index.size().min(size) / TIME_ENTRY_BYTES;
    if let Some(last) = time_of(end.checked_sub(1)?) {
        return Some(last);
    }
    let mut used = 0;
    while used < end {
        let middle = u64::midpoint(used, end);
        if time_of(middle).is_some() {
            used = middle + 1;
        } else {
            end = middle;
        }
    }
    time_of(used.checked_sub(1)?)
}

/// The latest timestamp in a segment, and the offset that has it.
pub(super) fn last_time_index_entry(
    storage: &Storage,
    segment: &Segment<'_>,
) -> Option<(i64, Offset)> {
    let index = storage.reader(&segment.path.with_extension("timeindex")).ok()?;
    let last = (index.size() / TIME_ENTRY_BYTES).checked_sub(1)?;
    let bytes = index.read_at(last * TIME_ENTRY_BYTES, TIME_ENTRY_BYTES).ok()?;

    let mut cursor = Cursor::new(&bytes);
    let time = cursor.i64().ok()?;
    let offset = segment.base.plus(i64::from(cursor.u32().ok()?));
    Some((time, offset))
}

/// The files of a partition directory, each with the offset in its name, oldest first.
#[derive(Default)]
pub(super) struct PartitionFiles {
    pub segments: Vec<(Offset, PathBuf)>,
    producer_snapshots: Vec<(Offset, PathBuf)>,
    indexes: BTreeSet<Offset>,
    deleted_segments: BTreeSet<Offset>,
    ignored_segments: BTreeSet<Offset>,
    linked_file: Option<Box<str>>,
    /// Segments that were about to replace others. They are not read, so no start is proven safe.
    // Kafka: LogLoader.load finishes the swap.
    swap_segments: BTreeSet<Offset>,
}

impl PartitionFiles {
    pub(super) fn list(storage: &Storage, dir: &Path) -> io::Result<Self> {
        Ok(Self::new(storage, storage.entries(dir)?))
    }

    fn new(storage: &Storage, entries: Vec<DirEntry>) -> Self {
        let mut files = Self::default();
        for entry in entries {
            let is_ignored = is_ignored_by_kafka(storage, &entry);
            let path = entry.path;
            let name = crate::log::file_name(&path);
            if let Some(Ok(base)) = name.strip_suffix(".log.deleted").map(str::parse) {
                files.deleted_segments.insert(Offset(base));
            }
            let Some(Ok(offset)) = parse_log_file_offset(&name) else { continue };
            // A link in an archive cannot leave it.
            if entry.kind == EntryKind::Link && !is_ignored && storage.archive().is_none() {
                files.linked_file = Some(Box::from(&*name));
            }

            if name.ends_with(".log") && is_ignored {
                files.ignored_segments.insert(offset);
                // Like an index, its name proves that there was a segment.
                files.indexes.insert(offset);
            } else if name.ends_with(".log") && name != format!("{:020}.log", offset.0) {
                // Kafka: LogSegment.open takes only the offset from such a name. It opens the file
                // with the usual one, and creates that if it is missing.
                files.indexes.insert(offset);
            } else if name.ends_with(".log") {
                files.segments.push((offset, path));
            } else if name.ends_with(".log.swap") && !is_ignored {
                files.swap_segments.insert(offset);
            } else if name.ends_with(".snapshot") && !is_ignored {
                files.producer_snapshots.push((offset, path));
            } else if name.ends_with(".index") {
                files.indexes.insert(offset);
            }
        }
        sort_by(&mut files.segments, Ord::cmp);
        sort_by(&mut files.producer_snapshots, Ord::cmp);
        files
    }

    /// Finds messages after those of `scan` of which only an index is left. Compaction leaves gaps
    /// too, but it removes the indexes with the messages.
    fn find_missing_segment(
        &self,
        storage: &Storage,
        segment: &Segment<'_>,
        scan: &SegmentScan,
    ) -> Option<SegmentDamage> {
        // Only the newest segment can be empty and have the padding of an open index.
        let least_time = if segment.next_base.is_some() { 0 } else { 1 };
        let was_emptied = scan.size == 0 && last_indexed_time(storage, segment) >= Some(least_time);
        let base = if was_emptied {
            segment.base
        } else {
            *self.indexes.range(scan.end.max(segment.base.plus(1))..).next()?
        };
        if segment.next_base.is_some_and(|next| next <= base) {
            return None;
        }
        let offsets = base..segment.next_base.unwrap_or(base);
        Some(SegmentDamage {
            kind: DamageKind::Missing,
            segment: base,
            position: 0,
            length: 0,
            offsets,
        })
    }

    /// Whether the segments that Kafka has renamed to `.deleted` are known to have none of the
    /// `lost` offsets. They are then left from an earlier deletion, and do not explain this one.
    fn deleted_segments_end_by(&self, storage: &Storage, dir: &Path, lost: &Range<Offset>) -> bool {
        let Some(&base) = self.deleted_segments.range(..lost.end).next_back() else { return false };
        let path = dir.join(format!("{:020}.log.deleted", base.0));
        if base >= lost.start || storage.is_link(&path) {
            return false;
        }
        let segment = Segment { path: &path, base, next_base: Some(lost.end) };
        let scan = segment.scan(storage, ReadDepth::SegmentEnds);
        scan.is_ok_and(|scan| scan.last_epoch.is_some() && scan.end <= lost.start)
    }

    // Kafka: a producer snapshot is named after the end of the log at that time, and a truncation
    // deletes those beyond the new end.
    fn highest_named_offset(&self) -> Option<Offset> {
        let snapshot = self.producer_snapshots.last().map(|(offset, _)| *offset);
        snapshot.max(self.indexes.last().copied())
    }

    /// The highest id in the newest producer snapshot that is intact.
    fn max_producer_id(&self, storage: &Storage) -> io::Result<Option<i64>> {
        for (_, path) in self.producer_snapshots.iter().rev() {
            let (bytes, _) = storage.head_and_size(path, MAX_PRODUCER_SNAPSHOT_BYTES)?;
            if let Some(ids) = parse_producer_ids(&bytes) {
                return Ok(ids.max());
            }
        }
        Ok(None)
    }
}

// Kafka: LogLoader.loadSegmentFiles follows links, and skips all that is not a regular file.
fn is_ignored_by_kafka(storage: &Storage, entry: &DirEntry) -> bool {
    match entry.kind {
        EntryKind::File => false,
        EntryKind::Link => {
            storage.is_broken_link(&entry.path) || storage.is_non_regular(&entry.path)
        }
        EntryKind::Dir | EntryKind::Other => true,
    }
}

/// The producer ids in a producer snapshot; `None` if it is damaged.
// Kafka: ProducerSnapshot.json, version 1.
fn parse_producer_ids(bytes: &[u8]) -> Option<impl Iterator<Item = i64> + '_> {
    const ENTRY_SIZE: usize = 46;
    let mut cursor = Cursor::new(bytes);
    let is_intact = cursor.i16() == Ok(1)
        && cursor.u32().ok()? == crc32c(cursor.rest())
        && cursor.i32().is_ok();
    is_intact
        .then(|| cursor.rest().chunks(ENTRY_SIZE).filter_map(|entry| Cursor::new(entry).i64().ok()))
}
