//! Recognizes that a cluster was restored, wiped or repaired between two copies.
//!
//! Raft never gives up a committed record. So if a committed offset of the older copy was written
//! again after that copy had ended, somebody replaced the log.

use super::period::{CopyPeriod, StatePoint};
use crate::base::ids::Offset;
use crate::log::{BACKUP_DIR_PREFIX, Log, Reset, ResetKind, file_name};
use std::collections::BTreeSet;

/// The reset that led to `newer`, if it has offsets of the `older` copy from a later time. The
/// caller must check that these were committed.
pub(super) fn find_rewritten_offsets(newer: &Log, older: &CopyPeriod) -> Option<Reset> {
    let end = older.end();
    let mut last_kept = None;
    let mut first_new = None;
    for batch in newer.applicable_batches().take_while(|it| it.header.base_offset <= end.offset) {
        let header = batch.header;
        if header.max_timestamp <= end.time() {
            last_kept = Some(header.last_offset());
            first_new = None;
        } else if first_new.is_none() {
            first_new = Some(StatePoint::new(header.base_offset, Some(header.max_timestamp)));
        }
    }

    let mut later_points = Vec::from_iter(first_new);
    for (snapshot_end, time) in newer.read_snapshot_ends_and_times() {
        let point = StatePoint::new(snapshot_end.plus(-1), time);
        if point.offset < Offset(0) || point.offset > end.offset {
            continue;
        }
        if point.time() <= end.time() {
            last_kept = last_kept.max(Some(point.offset));
        } else {
            later_points.push(point);
        }
    }
    later_points.retain(|point| Some(point.offset) > last_kept);
    let first = later_points.into_iter().min_by_key(|point| point.offset)?;

    let kind = if first.offset == Offset(0) {
        ResetKind::StartedOver
    } else if last_kept == Some(first.offset.plus(-1)) {
        ResetKind::RolledBack
    } else {
        ResetKind::Replaced
    };
    Some(reset_between(kind, end, first))
}

/// A repaired log continues above the offsets of the former one. It shows only in the directory
/// in which `apply` has kept the former files.
pub(super) fn find_repair(newer: (&Log, &CopyPeriod), older: (&Log, &CopyPeriod)) -> Option<Reset> {
    let start = newer.1.start();
    let end = older.1.end();
    let is_repaired =
        start.offset > end.offset && !backup_dirs(newer.0).is_subset(&backup_dirs(older.0));
    is_repaired.then(|| reset_between(ResetKind::Repaired, end, start))
}

fn backup_dirs(log: &Log) -> BTreeSet<String> {
    let log_dir = log.dir().and_then(|dir| log.storage().parent(dir));
    let entries = log_dir.and_then(|dir| log.storage().list(&dir).ok()).unwrap_or_default();
    let names = entries.iter().map(|path| file_name(path).to_string());
    names.filter(|name| name.starts_with(BACKUP_DIR_PREFIX)).collect()
}

fn reset_between(kind: ResetKind, end: StatePoint, first: StatePoint) -> Reset {
    Reset {
        kind,
        from: end.time(),
        to: first.time().max(end.time()),
        former_last_offset: end.offset,
        first_offset: first.offset,
    }
}
