//! Splits a file into batches and a tail by following the batch lengths, and checks the CRCs.

use super::decompression_limits::{DecompressionLimits, FILE_COST, ImageCost, batch_cost};
use super::entry::{BatchEntry, slice_or_empty};
use super::header::{
    BatchHeader, Codec, HEADER_SIZE, MIN_SIZE_FIELD_V2, has_valid_crc, parse_offset_size_magic,
    total_length,
};
use super::idle::{IDLE_BATCH_SIZE, count_idle_batches};
use super::records::{RecordParser, Records};
use super::scan_cache::SharedRange;
use super::torn_tail::{Tail, next_batch};
use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::{Offset, Position, Timestamp};
use crate::base::problem::{Code, DataLoss, Defect, Defects, SalvageableBatch};
use crate::base::zeros::is_all_zero;
use crate::log::file::{FileKind, file_name};
use crate::record::{SnapshotFooterRecord, SnapshotHeaderRecord, UserScramCredentialRecord};
use crate::source::{BufferId, SourceBuffers};
use std::path::Path;
use std::sync::Arc;

/// A file, or the new part of a growing one, that was read from end to end.
#[derive(Debug)]
pub(crate) struct ScannedFile {
    pub(crate) path: Arc<Path>,
    /// What its name says. For a file with another name, a segment that starts at its first batch.
    pub(crate) kind: FileKind,
    pub(crate) source: Arc<SourceBuffers>,
    pub(crate) buffer: BufferId,
    pub(crate) size: u64,
    pub(crate) entries: Vec<BatchEntry>,
    /// The batches that other scans can take from this one, or that it has taken from them.
    pub(crate) shared_ranges: Arc<[SharedRange]>,
    /// Where the tail begins.
    pub(crate) tail_start: Position,
    pub(crate) tail: Tail,
    /// The first intact batches in the tail, once it has been searched.
    pub(crate) first_salvageable: Vec<SalvageableBatch>,
    /// How many intact batches the tail has in all.
    pub(crate) salvageable_count: u64,
    pub(crate) batch_defects: Defects,
    /// The timestamp in its snapshot header, if it has one.
    pub(crate) last_contained_time: Option<Timestamp>,
    /// Whether its last batch ends with a snapshot footer. A tail does not invalidate it.
    pub(crate) has_footer: bool,
    /// Whether the scan stopped early, because the budget of its archive ran out.
    pub(crate) is_over_budget: bool,
}

const KAFKA_TRUNCATION_BEHAVIOR: &str =
    "On startup, Kafka would truncate this segment and delete any later ones.";

impl ScannedFile {
    /// Scans a buffer from position `from`. `previous` is the batch that ends there.
    pub(crate) fn scan(
        source: &Arc<SourceBuffers>,
        buffer: BufferId,
        path: &Path,
        limits: &mut DecompressionLimits,
        (from, previous): (Position, Option<&BatchEntry>),
    ) -> Self {
        let mut file = Self::new(source, buffer, path, from);
        let mut image = ImageCost::default();
        file.scan_until(u64::MAX, source.bytes(buffer), limits, &mut image, previous);
        file.describe_content();
        file
    }

    pub(super) fn new(
        source: &Arc<SourceBuffers>,
        buffer: BufferId,
        path: &Path,
        from: Position,
    ) -> Self {
        Self {
            path: path.into(),
            kind: FileKind::Segment { base_offset: Offset(0) },
            source: Arc::clone(source),
            buffer,
            size: source.bytes(buffer).len() as u64,
            entries: Vec::new(),
            shared_ranges: Arc::default(),
            tail_start: from,
            tail: Tail::None,
            first_salvageable: Vec::new(),
            salvageable_count: 0,
            batch_defects: Defects::default(),
            last_contained_time: None,
            has_footer: false,
            is_over_budget: false,
        }
    }

    /// Adds the batches of its `bytes` that begin before position `end`. Returns false if it has
    /// reached the tail, or the end of the budget.
    pub(super) fn scan_until<'a>(
        &mut self,
        end: u64,
        bytes: &'a [u8],
        limits: &mut DecompressionLimits,
        image: &mut ImageCost<'a>,
        previous: Option<&BatchEntry>,
    ) -> bool {
        let buffer = self.buffer;
        while self.tail_start.0 < end {
            let start = self.tail_start;
            let rest = slice_or_empty(bytes, start.0, self.size);
            let (header, batch) = match next_batch(rest, buffer, self.entries.last().or(previous)) {
                Ok(found) => found,
                Err(tail) => {
                    self.tail = tail;
                    return false;
                }
            };
            if !limits.try_charge_uncompressed_batch(|| image.count_and_bytes(batch, buffer)) {
                self.is_over_budget = true;
                return false;
            }
            self.tail_start = self.add_batch(&header, batch, start, 0, limits);
            if batch.len() == IDLE_BATCH_SIZE {
                self.add_idle_run(slice_or_empty(bytes, start.0, end.min(self.size)), limits);
            }
        }
        true
    }

    /// Sets what its name and its first and last batches say.
    pub(super) fn describe_content(&mut self) {
        let base_offset = self.entries.first().map_or(Offset(0), |first| first.base_offset);
        let named_kind = FileKind::find_in_name(&file_name(&self.path));
        self.kind = named_kind.unwrap_or(FileKind::Segment { base_offset });
        self.last_contained_time = self.read_snapshot_time();
        self.has_footer = self.ends_with_footer();
    }

    /// If the batch that was just added begins a series of idle ones, adds those up to the last as
    /// one entry. `bytes` starts with that batch.
    fn add_idle_run(&mut self, bytes: &[u8], limits: &DecompressionLimits) {
        let inner_count = count_idle_batches(bytes).saturating_sub(2);
        if inner_count > 0
            && let Some(first) = self.entries.last()
            && limits.try_charge_uncompressed_batch(|| (0, 0))
        {
            let run = first.following_idle_run(inner_count);
            self.tail_start = run.end_position();
            self.entries.push(run);
        }
    }

    /// Gives each batch of the selected idle runs an entry of its own.
    pub(crate) fn expand_idle_runs(&mut self, is_selected: impl Fn(&BatchEntry) -> bool) {
        let expands = |entry: &BatchEntry| entry.is_idle_run && is_selected(entry);
        if !self.entries.iter().any(expands) {
            return;
        }
        for entry in std::mem::take(&mut self.entries) {
            if expands(&entry) {
                self.entries.extend(entry.batches());
            } else {
                self.entries.push(entry);
            }
        }
    }

    /// Scans bytes that are not part of a log, such as the start of a file. No batch may expand
    /// beyond `max_batch_bytes`.
    pub(crate) fn probe(path: &Path, bytes: Vec<u8>, max_batch_bytes: u64) -> Self {
        let source = Arc::<SourceBuffers>::default();
        let limits = &mut DecompressionLimits::for_probe(max_batch_bytes);
        Self::scan(&source, source.add(bytes), path, limits, (Position(0), None))
    }

    /// Checks and decompresses a batch, adds its entry with these extra flags, and returns where it
    /// ends.
    pub(crate) fn add_batch(
        &mut self,
        header: &BatchHeader,
        batch: &[u8],
        position: Position,
        flags: u8,
        limits: &mut DecompressionLimits,
    ) -> Position {
        let mut entry = BatchEntry::new(header, self.buffer, position);
        let first = header.base_offset;
        let last = header.last_offset();
        let magic = header.magic;
        let defect = |code, message: String, bytes: &[u8]| {
            let record_count = u64::try_from(header.record_count).ok();
            let lost = DataLoss {
                record_count,
                first_and_last_offset: Some((first, last)),
                bytes: Some(bytes.len() as u64),
            };
            Defect::new(code, Location::new(&self.path, position, first), message).lost(lost)
        };
        let is_valid = header.compute_crc(batch) == header.crc;
        entry.flags |= flags | if is_valid { BatchEntry::VALID_CRC } else { 0 };
        if magic != 2 {
            entry.flags |= BatchEntry::UNSUPPORTED_MAGIC;
            let defect = defect(
                Code::UnsupportedMagic,
                format!("a batch has magic {magic}, but metadata logs use magic 2"),
                batch,
            )
            .identified_by(magic);
            let kafka = if is_valid {
                "Kafka's Raft reader would stop here."
            } else {
                KAFKA_TRUNCATION_BEHAVIOR
            };
            self.batch_defects.push(defect.expected_found(2, magic).kafka_behavior(kafka));
        } else if !is_valid {
            let defect = defect(
                Code::CrcMismatch,
                format!("the metadata batch at offset {first} failed its CRC check"),
                batch,
            )
            .identified_by(first);
            // The CRCs may confirm a guessed password, so `refine_defects` decides about them.
            self.batch_defects.push(defect.kafka_behavior(KAFKA_TRUNCATION_BEHAVIOR));
        } else {
            // The checksum has just brought these bytes into the CPU's cache.
            entry.has_only_credentials = has_only_credentials(header, batch, self.buffer);
        }
        if magic == 2 && header.codec() != Codec::None {
            let records = batch.get(HEADER_SIZE..).unwrap_or_default();
            match limits.decompress(header, records) {
                Ok(bytes) => {
                    entry.record_buffer = self.source.add(bytes);
                    entry.flags |= BatchEntry::DECOMPRESSED;
                }
                Err((code, reason)) => {
                    entry.flags |= BatchEntry::DECOMPRESSION_FAILED;
                    let message =
                        format!("cannot decompress the batch ({}): {reason}", header.codec());
                    let is_our_limit = code == Code::BatchTooLarge;
                    let kafka = if is_our_limit {
                        "Kafka has no such limit."
                    } else {
                        "Kafka's Raft reader would stop at this batch."
                    };
                    // A bad CRC is already reported.
                    if is_valid {
                        self.batch_defects.push(
                            defect(code, message, records)
                                .identified_by((header.codec(), reason))
                                .kafka_behavior(kafka),
                        );
                    }
                }
            }
        }
        self.entries.push(entry);
        entry.end_position()
    }

    /// What each open log takes from the budget of a compressed archive for this file, in bytes.
    pub(crate) fn cost_in_archive(&self) -> u64 {
        let mut image = ImageCost::default();
        let mut cost = FILE_COST;
        for entry in &self.entries {
            let end = entry.batch(0).end_position();
            let batch = slice_or_empty(self.bytes(), entry.position.0, end.0);
            cost = cost.saturating_add(batch_cost(image.count_and_bytes(batch, self.buffer)));
        }
        cost
    }

    fn read_snapshot_time(&self) -> Option<Timestamp> {
        let first = self.entries.first().filter(|entry| entry.has_flag(BatchEntry::CONTROL))?;
        let record = self.records(first)?.next()?.ok()?;
        if record.control_type() != Some(SnapshotHeaderRecord::TYPE) {
            return None;
        }

        let value = record.value?;
        Cursor::at(value, 2).i64().ok().map(Timestamp)
    }

    fn ends_with_footer(&self) -> bool {
        let last = self.entries.last().filter(|entry| entry.has_flag(BatchEntry::CONTROL));
        let record = last.and_then(|last| self.records(last)?.flatten().last());
        record.and_then(|record| record.control_type()) == Some(SnapshotFooterRecord::TYPE)
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        self.source.bytes(self.buffer)
    }

    pub(crate) fn tail_bytes(&self) -> &[u8] {
        slice_or_empty(self.bytes(), self.tail_start.0, self.size)
    }

    /// The records of an entry's first batch.
    pub(crate) fn records(&self, entry: &BatchEntry) -> Option<Records<'_>> {
        let entry = entry.batch(0);
        Some(entry.records(self.source.bytes(entry.record_buffer), &entry.header(self.bytes())?))
    }

    /// The batches that the trust mode allows to apply.
    pub(crate) fn applicable_entries(&self) -> impl DoubleEndedIterator<Item = &BatchEntry> {
        self.entries.iter().filter(|entry| entry.may_be_applied())
    }

    /// The headers of the applicable batches of several files.
    pub(crate) fn applicable_headers(
        files: &[Self],
    ) -> impl DoubleEndedIterator<Item = BatchHeader> {
        files.iter().flat_map(|file| {
            let batches = file.applicable_entries().flat_map(BatchEntry::batches);
            batches.filter_map(|entry| entry.header(file.bytes()))
        })
    }

    /// Whether it has a metadata batch that may be applied.
    pub(crate) fn has_data_batches(&self) -> bool {
        self.applicable_entries().any(|entry| !entry.has_flag(BatchEntry::CONTROL))
    }

    /// Whether all its bytes are readable batches.
    pub(crate) fn is_intact(&self) -> bool {
        self.tail == Tail::None && self.entries.iter().all(BatchEntry::is_readable_by_kafka)
    }

    /// The location of the file as a whole.
    pub(crate) fn location(&self) -> Location {
        Location::file(Arc::clone(&self.path))
    }

    pub(crate) fn batch_location(&self, entry: &BatchEntry) -> Location {
        Location::new(&self.path, entry.position, entry.base_offset)
    }
}

/// Whether a batch has just the records that its header declares, and each sets a credential.
fn has_only_credentials(header: &BatchHeader, batch: &[u8], buffer: BufferId) -> bool {
    if header.is_control() || header.codec() != Codec::None || header.record_count < 1 {
        return false;
    }

    let parser = RecordParser::new(header, buffer);
    for record in Records::new(parser, batch, HEADER_SIZE, header.record_count) {
        let Ok(record) = record else { return false };
        let is_credential = record.api_key() == Some(UserScramCredentialRecord::API_KEY);
        if !is_credential || !(0..=header.last_offset_delta).contains(&record.offset_delta) {
            return false;
        }
    }
    true
}

/// Returns how many bytes of a growing file are ready to scan. `bytes` starts at file position
/// `from`.
///
/// A partial last batch is held back; bytes that cannot be a batch are damage and are not. A
/// complete last batch with a bad CRC may still be in flight, so it is held back once, which
/// `bad_crc_position` tracks.
pub(crate) fn scannable_length(
    bytes: &[u8],
    from: Position,
    bad_crc_position: &mut Option<Position>,
) -> usize {
    let mut rest = bytes;
    let ready = |rest: &[u8]| bytes.len().saturating_sub(rest.len());
    while let Some((offset, size, magic)) = parse_offset_size_magic(rest) {
        if offset.0 < 0 || size < MIN_SIZE_FIELD_V2 || magic != 2 {
            if is_all_zero(rest) {
                break;
            }
            return bytes.len();
        }
        let Some((batch, after)) = rest.split_at_checked(total_length(size) as usize) else {
            break;
        };
        let position = Position(from.0.saturating_add(ready(rest) as u64));
        if after.is_empty()
            && !has_valid_crc(batch)
            && bad_crc_position.replace(position) != Some(position)
        {
            return ready(rest);
        }
        rest = after;
    }
    *bad_crc_position = None;
    ready(rest)
}
