//! Decompression limits, per batch and in total. The total scales with the size on disk, so a small
//! file cannot exhaust memory.

mod image_cost;

pub(super) use image_cost::ImageCost;

use super::codec::{DecompressError, decompress};
use super::entry::BatchEntry;
use super::header::{BatchHeader, MIN_RECORD_SIZE};
use crate::base::problem::Code;
use crate::log::LogOptions;
use crate::source::{BUDGET_PER_INPUT_BYTE, BudgetLease, INPUT_BYTES_IN_INITIAL_BUDGET, Storage};
use std::sync::Arc;

/// How much may still be decompressed.
#[derive(Clone, Debug)]
pub(crate) struct DecompressionLimits {
    /// Maximum decompressed bytes per batch.
    max_batch_bytes: u64,
    /// The memory budget and the share of it in use.
    pub(crate) lease: Arc<BudgetLease>,
    /// Whether the budget was derived from an archive's size and must not grow.
    is_budget_fixed: bool,
    /// Whether the file itself was decompressed, so that all its contents are charged to the
    /// budget.
    pub(crate) is_file_compressed: bool,
    /// On-disk bytes of the compressed batches seen so far.
    compressed_bytes_seen: u64,
    /// The number of batches rejected after a decompression attempt.
    rejected_batch_count: u32,
}

/// Minimum cost of a record beyond its bytes: the most image memory that the smallest record can
/// need. Longer records cost more because their names are copied into the image and again into
/// listings.
const MIN_RECORD_COST: u64 = 1000;
/// What a batch costs in the table of all batches.
const BATCH_COST: u64 = size_of::<BatchEntry>() as u64 * 2;
/// Fixed cost of a file: its tables and defects.
pub(super) const FILE_COST: u64 = 4 << 10;
/// After this many rejected batches, further ones are limited by [`MAX_RATIO_AFTER_REJECTIONS`].
const REJECTIONS_BEFORE_RATIO_LIMIT: u32 = 8;
/// Maximum expansion ratio after [`REJECTIONS_BEFORE_RATIO_LIMIT`] rejections.
const MAX_RATIO_AFTER_REJECTIONS: u64 = 64;

impl DecompressionLimits {
    pub(crate) fn new(storage: &Storage, options: &LogOptions) -> Self {
        Self {
            max_batch_bytes: options.max_batch_bytes,
            lease: Arc::new(storage.lease_budget(options.base_decompression_budget)),
            is_budget_fixed: storage.archive().is_some(),
            is_file_compressed: false,
            compressed_bytes_seen: 0,
            rejected_batch_count: 0,
        }
    }

    /// Limits for probing a file: no batch may expand beyond `max_batch_bytes`.
    pub(crate) fn for_probe(max_batch_bytes: u64) -> Self {
        Self { max_batch_bytes, ..Self::new(&Storage::Disk, &LogOptions::default()) }
    }

    /// Charges the fixed cost of the next file if it was decompressed. Returns false if over
    /// budget.
    pub(crate) fn try_charge_file(&self) -> bool {
        !self.is_file_compressed || self.lease.try_take(FILE_COST)
    }

    /// Charges for an uncompressed batch in a decompressed file. Returns false if over budget.
    /// `records` gives the count and bytes of the records that add to the image.
    pub(crate) fn try_charge_uncompressed_batch(
        &self,
        records: impl FnOnce() -> (u64, u64),
    ) -> bool {
        !self.is_file_compressed || self.lease.try_take(batch_cost(records()))
    }

    /// Returns the decompression limit for a batch with `compressed_bytes` of compressed records.
    fn next_batch_limit(&mut self, compressed_bytes: u64) -> u64 {
        let before = self.compressed_bytes_seen.max(INPUT_BYTES_IN_INITIAL_BUDGET);
        self.compressed_bytes_seen = self.compressed_bytes_seen.saturating_add(compressed_bytes);
        let more =
            self.compressed_bytes_seen.max(INPUT_BYTES_IN_INITIAL_BUDGET).saturating_sub(before);
        if !self.is_budget_fixed {
            self.lease.budget().add(more.saturating_mul(BUDGET_PER_INPUT_BYTE));
        }
        let limit = self.max_batch_bytes.min(self.lease.budget().remaining());
        if self.rejected_batch_count < REJECTIONS_BEFORE_RATIO_LIMIT {
            return limit;
        }
        limit.min(compressed_bytes.saturating_mul(MAX_RATIO_AFTER_REJECTIONS))
    }

    /// Decompresses the records of a batch and charges for them. The error is the code and reason
    /// of a defect.
    pub(crate) fn decompress(
        &mut self,
        header: &BatchHeader,
        records: &[u8],
    ) -> Result<Vec<u8>, (Code, String)> {
        let error = match decompress(
            header.codec(),
            records,
            self.next_batch_limit(records.len() as u64),
        ) {
            Ok(bytes) => {
                let size = bytes.len() as u64;
                let count =
                    u64::try_from(header.record_count).unwrap_or(0).min(size / MIN_RECORD_SIZE);
                if self.lease.try_take(size.saturating_add(estimate_image_bytes(count, size))) {
                    return Ok(bytes);
                }
                (Code::BatchTooLarge, OVER_BUDGET_MESSAGE.to_owned())
            }
            Err(error @ DecompressError::TooLarge(limit)) if limit == self.max_batch_bytes => {
                (Code::BatchTooLarge, format!("{error}; raise the limit with --max-batch SIZE"))
            }
            Err(DecompressError::TooLarge(_)) => {
                (Code::BatchTooLarge, OVER_BUDGET_MESSAGE.to_owned())
            }
            Err(error) => (Code::BadCompression, error.to_string()),
        };
        self.rejected_batch_count = self.rejected_batch_count.saturating_add(1);
        Err(error)
    }
}

/// The cost of an uncompressed batch, from the count and bytes that it adds to the image.
pub(super) fn batch_cost((count, bytes): (u64, u64)) -> u64 {
    BATCH_COST.saturating_add(estimate_image_bytes(count, bytes))
}

/// Estimates the image memory that these records may need.
fn estimate_image_bytes(records: u64, bytes: u64) -> u64 {
    let copied = bytes.saturating_mul(2);
    records.saturating_mul(MIN_RECORD_COST).max(copied)
}

const OVER_BUDGET_MESSAGE: &str = "\
    together with earlier batches they exceed the decompression limit; raise it with --max-batch \
    SIZE";
