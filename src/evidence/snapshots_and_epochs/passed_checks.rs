//! Spares a snapshot the checks that another one with the same content has passed.
//!
//! Each node takes its snapshots at other offsets. But if only idle batches lie between two of
//! those, both snapshots have the same records, and often in the same order. A check that fails is
//! never remembered, so every defect is found in the node's own files.

use crate::base::ids::Offset;
use crate::log::{Batch, IDLE_BATCH_SIZE, Log};
use std::collections::HashSet;
use std::hash::{BuildHasher as _, Hash as _, Hasher as _};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The checks that have found nothing. Their logs must all be opened with the same options.
#[derive(Debug, Default)]
pub struct PassedChecks {
    /// Seeded at random, so that nobody can prepare two inputs with the same fingerprint.
    hasher: foldhash::quality::RandomState,
    passed: Mutex<HashSet<Check>>,
}

/// Stands for some bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::evidence) struct Fingerprint(u64);

/// A check, and all that its result depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::evidence) enum Check {
    /// Decoding each record of a snapshot.
    Records(Fingerprint),
    /// Applying them.
    Replay(Fingerprint),
    /// Whether some changes lead to a snapshot from an earlier one, or from nothing.
    Succession { base: Option<Fingerprint>, changes: Fingerprint, snapshot: Fingerprint },
}

impl PassedChecks {
    /// Whether a check passes. `run` is called only if it has not passed before, or has no key.
    pub(in crate::evidence) fn passes(
        &self,
        key: Option<Check>,
        run: impl FnOnce() -> bool,
    ) -> bool {
        if key.is_some_and(|key| self.lock().contains(&key)) {
            return true;
        }
        let has_passed = run();
        if has_passed {
            self.lock().extend(key);
        }
        has_passed
    }

    /// Of all bytes of a log's snapshot, except its times and the CRCs that cover them. `None` if
    /// it has no snapshot, or a batch of that is damaged.
    pub(in crate::evidence) fn fingerprint_snapshot(&self, log: &Log) -> Option<Fingerprint> {
        /// Larger ones take a noticeable time to hash, and their clusters are never idle for long.
        const MAX_SIZE: u64 = 32 << 20;
        let file = log.snapshot().filter(|file| file.size <= MAX_SIZE)?;
        let mut hasher = self.hasher.build_hasher();
        for batch in log.file_batches(file) {
            if !batch.is_trusted() || !batch.may_be_applied() {
                return None;
            }
            without_times(batch.bytes())?.hash(&mut hasher);
        }
        Some(Fingerprint(hasher.finish()))
    }

    /// Of the batches that are not idle, and of which ones lie before this end of a snapshot.
    pub(in crate::evidence) fn fingerprint_changes<'a>(
        &self,
        batches: impl Iterator<Item = Batch<'a>>,
        snapshot_end: Offset,
    ) -> Fingerprint {
        let mut hasher = self.hasher.build_hasher();
        for batch in batches.filter(|batch| !is_idle(batch)) {
            (batch.bytes(), batch.header.base_offset < snapshot_end).hash(&mut hasher);
        }
        Fingerprint(hasher.finish())
    }

    fn lock(&self) -> MutexGuard<'_, HashSet<Check>> {
        self.passed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_idle(batch: &Batch<'_>) -> bool {
    batch.bytes().len() == IDLE_BATCH_SIZE
        && !batch.header.is_control()
        && batch.records().all(|record| record.is_ok_and(|record| record.is_no_op()))
}

/// The bytes of a batch around its CRC, its two timestamps and the time in a snapshot's header.
// Kafka: DefaultRecordBatch, SnapshotHeaderRecord.json.
fn without_times(batch: &[u8]) -> Option<[&[u8]; 4]> {
    /// The frame and key of that header, the length of its value, and its version.
    const BEFORE_HEADER_TIME: [u8; 12] = [0x2a, 0, 0, 0, 8, 0, 0, 0, 3, 0x16, 0, 0];
    let (offset_to_magic, rest) = batch.split_at_checked(17)?;
    let (attributes_and_delta, rest) = rest.get(4..)?.split_at_checked(6)?;
    let (producer_and_count, records) = rest.get(16..)?.split_at_checked(18)?;
    let mut parts = [offset_to_magic, attributes_and_delta, producer_and_count, records];
    if records.starts_with(&BEFORE_HEADER_TIME) {
        parts[2] = rest.get(16..16 + 18 + BEFORE_HEADER_TIME.len())?;
        parts[3] = records.get(BEFORE_HEADER_TIME.len() + 8..)?;
    }
    Some(parts)
}
