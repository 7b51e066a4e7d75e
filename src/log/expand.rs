//! What compressed batches may expand to: each by itself, and all together in proportion to the bytes
//! that they take on disk, so that no small file fills the memory.

use super::Options;
use super::batch::{CRC_FROM, Codec, HEADER};
use super::codec::{InflateFault, inflate};
use super::table::Entry;
use crate::bytes::Cursor;
use crate::error::Place;
use crate::problem::{Code, Lost, Problem, Problems};
use crate::source::{Files, Lease, MemoryBudget, Source};
use std::path::Path;
use std::sync::Arc;

/// How much may still be decompressed.
#[derive(Clone, Debug)]
pub(crate) struct Limits {
    /// Bytes of one batch.
    batch: u64,
    /// Cost that is still allowed, and what was taken of it.
    lease: Arc<Lease>,
    /// Whether the budget follows from the size of an archive, so that nothing more is to be allowed.
    fixed: bool,
    /// Whether the file itself is expanded, so that all that is read of it costs.
    packed: bool,
    /// Bytes on disk of the compressed batches met so far.
    met: u64,
    /// How many were refused after work on them.
    refused: u32,
}

/// Bytes on disk of compressed batches that [`Options::max_expanded`] represents: 1 MiB.
const AT_FIRST: u64 = 1 << 20;
/// What each compressed byte beyond those allows. Metadata compresses to a tenth or so, and a record of
/// a hundred bytes costs some seven hundred.
const EACH_BYTE: u64 = 128;
/// What a record costs besides its bytes: the greatest part of an image that the smallest record makes. Of a
/// longer one names are copied, into the image and again into what is listed.
const EACH_RECORD: u64 = 1000;
/// What a batch costs in the table of all batches.
const EACH_BATCH: u64 = size_of::<Entry>() as u64 * 2;
/// What a file costs besides its batches: its tables, and what is found wrong with it.
const EACH_FILE: u64 = 4 << 10;
/// The least bytes of a record's frame.
const LEAST_RECORD: u64 = 7;
/// How many batches may be refused before work on more of them is bounded by their size.
const REFUSED: u32 = 8;
/// The bytes that one byte may then expand to.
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

    /// For a look at some bytes: no batch may expand beyond so many.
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

    /// Whether the file that is read next takes more in memory than on the disk.
    pub(crate) fn packed(&mut self, packed: bool) {
        self.packed = packed;
    }

    /// What was taken, to be held as long as it is in use.
    pub(crate) fn into_lease(self) -> Arc<Lease> {
        self.lease
    }

    /// Takes what the file that is read next costs by itself, when it is expanded; false when that is more
    /// than is left.
    pub(super) fn take_file(&self) -> bool {
        !self.packed || self.lease.take(EACH_FILE)
    }

    /// Takes what a batch of an expanded file costs that is not compressed itself; false when that is
    /// more than is left. `records`: how many of its records become something, and their bytes.
    pub(super) fn take_plain(&self, records: impl FnOnce() -> (u64, u64)) -> bool {
        if !self.packed {
            return true;
        }
        let (count, bytes) = records();
        self.lease.take(EACH_BATCH.saturating_add(image(count, bytes)))
    }

    /// How far a batch with so many bytes of records on disk may expand.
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

    /// Takes what expanded records cost; false when that is more than is left.
    fn take(&mut self, bytes: u64, announced: i32) -> bool {
        let records = u64::try_from(announced).unwrap_or(0);
        let records = records.min(bytes.checked_div(LEAST_RECORD).unwrap_or(0));
        self.lease.take(bytes.saturating_add(image(records, bytes)))
    }
}

/// What so many records of so many bytes may take in an image.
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
    problems: &mut Problems,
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
    // A batch with a bad CRC has its problem.
    if entry.is_trusted() {
        let lost = Lost {
            records: u64::try_from(announced).ok(),
            offsets: Some((entry.base_offset, entry.next_offset().plus(-1))),
            bytes: Some(records.len() as u64),
        };
        let summary = format!("the records of the batch ({codec}): {why}");
        let does =
            if code == Code::BatchTooLarge { "has no such limit" } else { "its Raft reader stops at this batch" };
        problems.push(Problem::new(code, place().offset(entry.base_offset), summary).lost(lost).kafka(does));
    }
}

const TOGETHER: &str =
    "together with earlier batches they exceed the decompression limit; raise it with --max-batch SIZE";
