//! The largest batches, and those beyond what Kafka's own writers put into one.

use crate::log::{Batch, Log};
use serde::Serialize;

/// `KafkaRaftClient.MAX_BATCH_SIZE_BYTES`: the most bytes of a batch that a leader writes.
pub(crate) const MAX_BYTES: u32 = 8 << 20;
/// `QuorumController.DEFAULT_MAX_RECORDS_PER_BATCH`: the most records of a batch that a controller writes.
pub(crate) const MAX_RECORDS: i32 = 10_000;
/// How many of the largest are listed.
const TOLD: usize = 5;

/// A batch of note.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct BatchReport {
    pub(crate) file: String,
    pub(crate) position: u64,
    pub(crate) first_offset: i64,
    pub(crate) last_offset: i64,
    pub(crate) bytes: u32,
    pub(crate) records: i32,
    /// Whether it is larger than any batch that Kafka writes.
    pub(crate) beyond_limits: bool,
}

/// The batches with the most bytes, and before them those beyond the limits, the largest first.
pub(crate) fn largest(log: &Log) -> Vec<BatchReport> {
    let mut top: Vec<(bool, u32, usize)> = Vec::new();
    for batch in log.batches().filter(Batch::counts) {
        let header = batch.header();
        top.push((is_beyond(&batch), header.length, batch.index()));
        // Sorting now and then keeps the list short whatever the log holds.
        if top.len() > 16 * TOLD {
            keep_largest(&mut top);
        }
    }
    keep_largest(&mut top);
    top.iter().filter_map(|(.., index)| log.batch(*index)).map(|batch| report(&batch)).collect()
}

fn is_beyond(batch: &Batch<'_>) -> bool {
    let header = batch.header();
    header.length > MAX_BYTES || header.count > MAX_RECORDS
}

fn keep_largest(top: &mut Vec<(bool, u32, usize)>) {
    top.sort_by_key(|&(beyond, bytes, index)| (!beyond, std::cmp::Reverse(bytes), index));
    top.truncate(TOLD);
}

fn report(batch: &Batch<'_>) -> BatchReport {
    let header = batch.header();
    BatchReport {
        file: batch.file().path().to_string_lossy().into_owned(),
        position: batch.position().0,
        first_offset: header.base_offset.0,
        last_offset: header.last_offset().0,
        bytes: header.length,
        records: header.count,
        beyond_limits: is_beyond(batch),
    }
}
