//! Compares the aborted transactions in the batches that were read with the transaction indexes.
//!
//! Only that index keeps aborted messages from `read_committed` consumers. Kafka has no entry for a
//! transaction without messages, so a marker counts only if its messages were read too.
// Kafka: ProducerAppendInfo.appendEndTxnMarker, LogSegment.updateTxnIndex.

use crate::base::ids::Offset;
use crate::evidence::log_dirs::partition_summary::is_unflushed;
use crate::evidence::log_dirs::segment_scan::{Segment, SegmentScan};
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::log::{BatchHeader, has_outlined_abort};
use crate::source::Storage;
use serde::{Deserialize, Serialize};
use std::collections::{HashMap, HashSet};

// Kafka: AbortedTxn.
const INDEX_ENTRY_BYTES: u64 = 34;

/// A segment whose `.txnindex` is missing or too short for its aborted transactions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnindexedAborts {
    /// Its base offset.
    #[serde(rename = "segment")]
    pub segment: Offset,
    /// The base offset of the next segment; `None` for the newest.
    #[serde(rename = "nextSegment")]
    pub next_segment: Option<Offset>,
}

/// The transactional batches of one segment.
#[derive(Default)]
pub(in crate::evidence) struct TransactionScan {
    /// Since the last batches that were skipped, by producer ID.
    producers: HashMap<i64, Producer>,
    /// How many transactions with messages were aborted.
    aborted_count: u64,
    /// Whether batches were skipped, which may have ended any transaction.
    has_skipped: bool,
    /// Whether a stream has left only an outline of some of them.
    is_outlined: bool,
}

#[derive(Default)]
struct Producer {
    has_open_messages: bool,
    /// Whether its first batch aborts a transaction, whose messages may be in earlier segments.
    begins_with_abort: bool,
}

impl TransactionScan {
    pub(in crate::evidence) fn skip_batches(&mut self) {
        self.producers = HashMap::new();
        self.has_skipped = true;
    }

    pub(in crate::evidence) fn add_messages(&mut self, header: &BatchHeader) {
        // The cleaner keeps a producer's last batch as an empty one.
        if header.record_count > 0 {
            self.producers.entry(header.producer_id).or_default().has_open_messages = true;
        }
    }

    pub(in crate::evidence) fn add_marker(&mut self, header: &BatchHeader, is_abort: bool) {
        let first = Producer { has_open_messages: false, begins_with_abort: is_abort };
        let producer = self.producers.entry(header.producer_id).or_insert(first);
        if producer.has_open_messages && is_abort {
            self.aborted_count += 1;
        }
        producer.has_open_messages = false;
    }

    pub(in crate::evidence) fn add_outlined(&mut self, header: &BatchHeader) {
        self.skip_batches();
        self.is_outlined = true;
        if has_outlined_abort(header) {
            self.aborted_count += 1;
        }
    }
}

/// Follows the transactions of a log from segment to segment.
#[derive(Default)]
pub(in crate::evidence) struct TransactionIndexCheck {
    /// The producers whose last batch so far has messages.
    open: HashSet<i64>,
    pub(in crate::evidence) unindexed: Vec<UnindexedAborts>,
    /// Whether an outline may hide an aborted transaction.
    pub(in crate::evidence) is_outlined: bool,
}

impl TransactionIndexCheck {
    /// Checks the segment that follows those added so far.
    pub(in crate::evidence::log_dirs) fn add_segment(
        &mut self,
        storage: &Storage,
        segment: &Segment<'_>,
        scan: &SegmentScan,
    ) {
        let aborted_count = self.count_aborted(&scan.transactions);
        self.is_outlined |= scan.transactions.is_outlined;
        if segment.next_base != Some(scan.end) {
            self.open = HashSet::new();
        }
        if aborted_count == 0 {
            return;
        }

        let size_of = |extension| storage.size(&segment.path.with_extension(extension));
        let entry_count = size_of("txnindex").unwrap_or(0) / INDEX_ENTRY_BYTES;
        // Kafka: LogLoader.loadSegmentFiles rebuilds all indexes if the offset index is missing.
        if entry_count < aborted_count && size_of("index").is_some() {
            let next_segment = segment.next_base;
            self.unindexed.push(UnindexedAborts { segment: segment.base, next_segment });
        }
    }

    /// An aborted transaction belongs in the index of the segment with its marker.
    fn count_aborted(&mut self, scan: &TransactionScan) -> u64 {
        if scan.has_skipped {
            self.open = HashSet::new();
        }

        let mut count = scan.aborted_count;
        for (id, producer) in &scan.producers {
            if self.open.remove(id) && producer.begins_with_abort {
                count += 1;
            }
            if producer.has_open_messages {
                self.open.insert(*id);
            }
        }
        count
    }
}

impl PartitionDir {
    /// The base offsets of the segments whose transaction index is incomplete, and stays so on
    /// startup. After a crash, Kafka rebuilds the indexes from the recovery point on.
    pub(crate) fn segments_with_unindexed_aborts(&self, disk: &LogDir) -> Vec<Offset> {
        let mut segments = Vec::new();
        for aborts in self.loaded_summary().into_iter().flat_map(|log| &log.unindexed_aborts) {
            let recovery_point = self.recovery_point(disk);
            if !recovery_point.is_some_and(|point| is_unflushed(aborts.next_segment, point)) {
                segments.push(aborts.segment);
            }
        }
        segments
    }
}
