//! Where the log of a partition begins and ends, and what it lacks in between. The cost does not
//! grow with the number of messages: the offset index of each segment leads to its last few
//! batches.

use crate::base::bytes::{Cursor, crc32c};
use crate::base::ids::{Epoch, Offset};
use crate::base::sort::sort_by;
use crate::log::{
    BatchHeader, HEADER_SIZE, LeaderEpochs, LogOptions, SideFileError, parse_log_file_offset,
};
use crate::source::{FileReader, Storage};
use serde::{Deserialize, Serialize};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// How many bytes at the end of a log have their CRC checked. Any other batch counts if it is
/// complete and in sequence.
const MAX_CRC_CHECKED_BYTES: u64 = 24 << 10;
/// More than a million producers.
const MAX_PRODUCER_SNAPSHOT_BYTES: u64 = 64 << 20;

/// What diagnosis and recovery need to know about one partition directory, the same on disk and in
/// a bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PartitionSummary {
    /// The base offset of the oldest segment.
    pub start_offset: Offset,
    /// The offset after the last valid batch, or the base offset of the newest segment if that is
    /// higher.
    pub end_offset: Offset,
    /// The leader epoch of the last valid batch; `None` if there is no batch.
    pub last_epoch: Option<Epoch>,
    /// The epochs in `leader-epoch-checkpoint` with their start offsets; empty if it is absent or
    /// malformed.
    pub epochs: Vec<(Epoch, Offset)>,
    /// The highest id in the newest intact producer snapshot and in the batches from the last index
    /// entry on.
    pub max_producer_id: Option<i64>,
    /// The base offset of the newest segment and its size in bytes; `None` if there is no segment.
    pub newest_segment_base_and_size: Option<(Offset, u64)>,
    /// The offsets between the end of a segment and the base offset of the next, newest first.
    /// Compaction leaves such gaps too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Range<Offset>>,
    /// Where the valid batches end that follow a corrupt one at `end_offset`. Kafka's log recovery
    /// cuts them off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_after_corrupt_batch: Option<Offset>,
}

impl PartitionSummary {
    /// Reads a partition directory that has its segments.
    ///
    /// # Errors
    /// The reason why a part of it cannot be read.
    pub fn read(dir: &Path, options: &LogOptions) -> Result<Self, String> {
        Self::load(&options.open_storage(dir).map_err(|error| error.kind().to_string())?, dir)
    }

    /// The offsets before its first segment, if something other than Kafka removed them.
    // Checked with Kafka 4.4.0: retention and DeleteRecords cut the list of epochs along with the
    // log.
    pub(crate) fn lost_prefix(&self) -> Option<Range<Offset>> {
        self.epochs
            .first()
            .map(|(_, start)| *start..self.start_offset)
            .filter(|lost| !lost.is_empty())
    }

    /// The gaps that a log cleaner which got up to `compacted_below` does not explain, newest
    /// first. The cleaner of any replica counts: a follower copies its leader's gaps, and they
    /// outlast a change of `cleanup.policy`.
    pub(crate) fn unexplained_gaps(&self, compacted_below: Option<Offset>) -> &[Range<Offset>] {
        &self.gaps[..self.gaps.partition_point(|gap| Some(gap.end) > compacted_below)]
    }

    pub(crate) fn has_any_offset_in(&self, range: &Range<Offset>) -> bool {
        let start = range.start.max(self.start_offset);
        let end = range.end.min(self.end_offset);
        let gap = self.gaps.get(self.gaps.partition_point(|gap| gap.start > start));
        start < end && gap.is_none_or(|gap| gap.end < end)
    }

    pub(crate) fn has_all_offsets_in(&self, range: &Range<Offset>) -> bool {
        let gap = self.gaps.get(self.gaps.partition_point(|gap| gap.start >= range.end));
        self.start_offset <= range.start
            && range.end <= self.end_offset
            && gap.is_none_or(|gap| gap.end <= range.start)
    }

    pub(super) fn load(files: &Storage, dir: &Path) -> Result<Self, String> {
        let mut result = Self::scan(files, dir);
        // A running broker deletes segments at any time.
        for _ in 0..3 {
            if result.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
                result = Self::scan(files, dir);
            }
        }
        result.map_err(|error| error.to_string())
    }

    fn scan(files: &Storage, dir: &Path) -> io::Result<Self> {
        let paths = files.list(dir)?;
        let segments = files_newest_first(&paths, "log");
        let mut summary = Self {
            start_offset: segments.last().map_or(Offset(0), |(base, _)| *base),
            ..Self::default()
        };
        let mut next_base = None;
        for (base, path) in segments {
            let segment = files.reader(path)?;
            let index = files.reader(&path.with_extension("index")).ok();
            summary.newest_segment_base_and_size.get_or_insert((base, segment.size()));
            let is_older = summary.last_epoch.is_some();
            let end = SegmentEnd::read(
                &segment,
                base,
                index.as_ref(),
                if is_older { 0 } else { MAX_CRC_CHECKED_BYTES },
            )?;
            summary.gaps.extend(
                next_base
                    .replace(base)
                    .map(|next| end.next_offset..next)
                    .filter(|gap| !gap.is_empty()),
            );
            summary.end_after_corrupt_batch =
                summary.end_after_corrupt_batch.max(end.valid_end_past_corruption);
            if !is_older {
                summary.end_offset = summary.end_offset.max(end.next_offset);
                (summary.last_epoch, summary.max_producer_id) = (end.epoch, end.max_producer_id);
            }
        }
        for (_, path) in files_newest_first(&paths, "snapshot") {
            if let Some(ids) =
                parse_producer_ids(&files.head_and_size(path, MAX_PRODUCER_SNAPSHOT_BYTES)?.0)
            {
                summary.max_producer_id = ids.chain(summary.max_producer_id).max();
                break;
            }
        }
        summary.epochs = match LeaderEpochs::load(files, dir) {
            Ok(file) => file.map(|file| file.entries).unwrap_or_default(),
            Err(SideFileError::Invalid(_)) => Vec::new(),
            Err(SideFileError::Denied(_)) => return Err(io::ErrorKind::PermissionDenied.into()),
        };
        Ok(summary)
    }
}

/// What the last batches of a segment show.
struct SegmentEnd {
    /// After the last valid batch.
    next_offset: Offset,
    /// Of that batch, if there is one.
    epoch: Option<Epoch>,
    max_producer_id: Option<i64>,
    valid_end_past_corruption: Option<Offset>,
}

impl SegmentEnd {
    /// Reads from the last index entry on. After a crash that may point at lost data, so earlier
    /// ones are tried too.
    fn read(
        segment: &FileReader,
        base: Offset,
        index: Option<&FileReader>,
        crc_budget: u64,
    ) -> io::Result<Self> {
        let position = |entry: u64| {
            let bytes = index?.read_at(entry * 8 + 4, 4).ok()?;
            Cursor::new(&bytes)
                .u32()
                .ok()
                .map(u64::from)
                .filter(|position| (1..segment.size()).contains(position))
        };
        // Only the index of an active segment is padded with zeros. No entry points at a batch
        // twice.
        let mut end = index.map_or(0, |index| (index.size() / 8).min(segment.size() / 8));
        let mut used = if end.checked_sub(1).and_then(position).is_some() { end } else { 0 };
        while used < end {
            let middle = used.midpoint(end);
            if position(middle).is_some() { used = middle + 1 } else { end = middle }
        }
        let mut found = Self {
            next_offset: base,
            epoch: None,
            max_producer_id: None,
            valid_end_past_corruption: None,
        };
        let earlier =
            (0..u64::BITS).map_while(|step| used.checked_sub(1 << step)).filter_map(position);
        for start in earlier.chain([0]) {
            found.read_batches(segment, start, crc_budget)?;
            if found.epoch.is_some() {
                break;
            }
        }
        Ok(found)
    }

    /// Follows the batch headers from `position` up to the first invalid one. The log ends at the
    /// first wrong CRC.
    // Kafka: LogSegment.recover.
    fn read_batches(
        &mut self,
        segment: &FileReader,
        mut position: u64,
        mut crc_budget: u64,
    ) -> io::Result<()> {
        let mut is_cut = false;
        while let Ok(header) =
            BatchHeader::parse_any_magic(&segment.read_at(position, HEADER_SIZE as u64)?)
        {
            let length = u64::from(header.length);
            let min_length = if header.magic == 2 { HEADER_SIZE as u64 } else { 26 };
            let fits = length >= min_length && position + length <= segment.size();
            let is_in_sequence =
                header.base_offset >= self.next_offset && header.last_offset_delta >= 0;
            if !fits || !(0..=2).contains(&header.magic) || !is_in_sequence {
                break;
            }
            let is_corrupt = length <= crc_budget
                && header.compute_crc(&segment.read_at(position, length)?) != header.crc;
            (position, crc_budget) =
                (position + length, crc_budget.checked_sub(length).unwrap_or(crc_budget));
            if is_corrupt {
                is_cut = true;
                continue;
            } else if is_cut {
                self.valid_end_past_corruption = Some(header.next_offset());
            } else {
                (self.next_offset, self.epoch) = (header.next_offset(), Some(header.epoch));
            }
            self.max_producer_id =
                self.max_producer_id.max(Some(header.producer_id).filter(|id| *id >= 0));
        }
        Ok(())
    }
}

/// The files with this extension, each with the offset in its name.
fn files_newest_first<'a>(paths: &'a [PathBuf], extension: &str) -> Vec<(Offset, &'a Path)> {
    let paths = paths.iter().filter(|path| path.extension().is_some_and(|own| own == extension));
    let with_offset = |path: &'a PathBuf| {
        Some((parse_log_file_offset(path.file_name()?.to_str()?)?.ok()?, &**path))
    };
    let mut found: Vec<_> = paths.filter_map(with_offset).collect();
    sort_by(&mut found, |a, b| b.cmp(a));
    found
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
