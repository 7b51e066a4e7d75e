//! Decompression limits, per batch and in total. The total scales with the size on disk, so a small file cannot exhaust
//! memory.

use super::Options;
use super::batch::{CRC_FROM, Codec, HEADER};
use super::codec::{InflateFault, inflate};
use super::table::Entry;
use crate::bytes::Cursor;
use crate::error::Place;
use crate::problem::{Code, Defect, Defects, Lost};
use crate::source::{Files, Lease, MemoryBudget, Source};
use std::path::Path;
use std::sync::Arc;

/// How much may still be decompressed.
#[derive(Clone, Debug)]
pub(crate) struct Limits {
    /// Maximum decompressed bytes per batch.
    batch: u64,
    /// The memory budget and the share of it in use.
    lease: Arc<Lease>,
    /// Whether the budget was derived from an archive's size and must not grow.
    fixed: bool,
    /// Whether the file itself was decompressed, so that all its contents are charged to the budget.
    packed: bool,
    /// On-disk bytes of the compressed batches seen so far.
    met: u64,
    /// The number of batches rejected after a decompression attempt.
    refused: u32,
}

/// The compressed bytes that [`Options::max_expanded`] covers: 1 MiB.
const AT_FIRST: u64 = 1 << 20;
/// Budget added per further compressed byte. Metadata compresses about tenfold, and a 100-byte record costs about 700.
const EACH_BYTE: u64 = 128;
/// Minimum cost of a record beyond its bytes: the most image memory that the smallest record can need. Longer records
/// cost more because their names are copied into the image and again into listings.
const EACH_RECORD: u64 = 1000;
/// What a batch costs in the table of all batches.
const EACH_BATCH: u64 = size_of::<Entry>() as u64 * 2;
/// Fixed cost of a file: its tables and defects.
const EACH_FILE: u64 = 4 << 10;
/// Minimum size of a record frame, in bytes.
const LEAST_RECORD: u64 = 7;
/// After this many rejected batches, further ones are limited by [`RATIO`].
const REFUSED: u32 = 8;
/// Maximum expansion ratio after [`REFUSED`] rejections.
const RATIO: u64 = 64;

impl Limits {
    pub(crate) fn new(storage: &Files, options: &Options) -> Self {
        Self {
            batch: options.max_batch,
            lease: Arc::new(storage.lease(options.max_expanded)),
            fixed: storage.archive().is_some(),
            packed: false,
            met: 0,
            refused: 0,
        }
    }

    /// Limits for probing a file: no batch may expand beyond `bytes`.
    pub(crate) fn of_a_look(bytes: u64) -> Self {
        let options = Options::default();
        Self {
            batch: bytes,
            lease: Arc::new(Lease::of(MemoryBudget::new(options.max_expanded))),
            fixed: false,
            packed: false,
            met: 0,
            refused: 0,
        }
    }

    /// Sets whether the next file is larger in memory than on disk.
    pub(crate) fn packed(&mut self, packed: bool) {
        self.packed = packed;
    }

    /// Returns the lease, which must be held while the memory is in use.
    pub(crate) fn into_lease(self) -> Arc<Lease> {
        self.lease
    }

    /// Charges the fixed cost of the next file if it was decompressed. Returns false if over budget.
    pub(super) fn take_file(&self) -> bool {
        !self.packed || self.lease.take(EACH_FILE)
    }

    /// Charges for an uncompressed batch in a decompressed file. Returns false if over budget. `records` gives the
    /// count and bytes of the records that add to the image.
    pub(super) fn take_plain(&self, records: impl FnOnce() -> (u64, u64)) -> bool {
        if !self.packed {
            return true;
        }
        let (count, bytes) = records();
        self.lease.take(EACH_BATCH.saturating_add(image(count, bytes)))
    }

    /// Returns the decompression limit for a batch with `bytes` of compressed records.
    fn allow(&mut self, bytes: u64) -> u64 {
        let before = self.met.max(AT_FIRST);
        self.met = self.met.saturating_add(bytes);
        let more = self.met.max(AT_FIRST).saturating_sub(before);
        if !self.fixed {
            self.lease.budget().give(more.saturating_mul(EACH_BYTE));
        }
        let limit = self.batch.min(self.lease.budget().left());
        if self.refused < REFUSED {
            return limit;
        }
        limit.min(bytes.saturating_mul(RATIO))
    }

    /// Charges for decompressed records. Returns false if over budget.
    fn take(&mut self, bytes: u64, announced: i32) -> bool {
        let records = u64::try_from(announced).unwrap_or(0);
        let records = records.min(bytes.checked_div(LEAST_RECORD).unwrap_or(0));
        self.lease.take(bytes.saturating_add(image(records, bytes)))
    }
}

/// Estimates the image memory that these records may need.
fn image(records: u64, bytes: u64) -> u64 {
    let copied = bytes.saturating_mul(2);
    records.saturating_mul(EACH_RECORD).max(copied)
}

/// Decompresses the records of a batch, if they are compressed, into a buffer of their own.
pub(super) fn expand(
    source: &Source,
    entry: &mut Entry,
    whole: &[u8],
    path: &Arc<Path>,
    place: &impl Fn() -> Place,
    limits: &mut Limits,
    defects: &mut Defects,
) {
    let codec = Cursor::at(whole, CRC_FROM as usize).i16().map_or(Codec::None, Codec::of);
    if codec == Codec::None || entry.is(Entry::OTHER_MAGIC) {
        return;
    }
    let records = whole.get(HEADER as usize..).unwrap_or_default();
    let announced = Cursor::at(whole, 57).i32().unwrap_or(0);
    let limit = limits.allow(records.len() as u64);
    let (code, why) = match inflate(codec, records, limit) {
        Ok(bytes) if limits.take(bytes.len() as u64, announced) => {
            entry.records = source.add(bytes, Some(Arc::clone(path)));
            entry.flags |= Entry::INFLATED;
            return;
        }
        Ok(_) => (Code::BatchTooLarge, TOGETHER.to_owned()),
        Err(InflateFault::TooLarge(limit)) if limit == limits.batch => {
            (Code::BatchTooLarge, format!("more than {limit} bytes when decompressed; --max-batch SIZE allows more"))
        }
        Err(InflateFault::TooLarge(_)) => (Code::BatchTooLarge, TOGETHER.to_owned()),
        Err(fault) => (Code::BadCompression, fault.to_string()),
    };
    limits.refused = limits.refused.saturating_add(1);
    entry.flags |= Entry::ABSENT;
    // A bad CRC is already reported.
    if entry.is_trusted() {
        let lost = Lost {
            records: u64::try_from(announced).ok(),
            offsets: Some((entry.base_offset, entry.next_offset().plus(-1))),
            bytes: Some(records.len() as u64),
        };
        let summary = format!("the records of the batch ({codec}): {why}");
        let does =
            if code == Code::BatchTooLarge { "has no such limit" } else { "its Raft reader stops at this batch" };
        defects.push(Defect::new(code, place().offset(entry.base_offset), summary).lost(lost).kafka(does));
    }
}

const TOGETHER: &str =
    "together with earlier batches they exceed the decompression limit; raise it with --max-batch SIZE";
