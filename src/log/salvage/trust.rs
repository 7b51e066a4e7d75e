//! Decides which batches are applied: by default those reached through lengths and with a valid CRC; optionally
//! everything readable, or only what Kafka would keep.

use crate::log::batch::header::{BatchHeader, Codec};
use crate::log::{FileKind, Log};

use super::resync;
use crate::base::error::Location;
use crate::base::ids::{Offset, Position};
use crate::base::problem::Code;
use crate::log::batch::limits::DecompressionLimits;
use crate::log::batch::scan::{FileScan, Tail, salvaged_entry};
use crate::log::batch::table::BatchEntry;
use crate::log::checks::files::ScannedFile;
use crate::source::{BufferId, Source};
use std::path::Path;
use std::sync::Arc;

/// Which parts of a damaged log are applied. The same defects are reported in every mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    /// Batches with a valid CRC that are reachable from the start of a segment, even after damage.
    #[default]
    Checked,
    /// Everything readable, including batches with a bad CRC, batches found by searching, and the complete records of a
    /// truncated batch.
    Untrusted,
    /// What Kafka keeps at startup: it truncates the log at the first bad batch and deletes all later segments.
    // Kafka: LogLoader, LogSegment.recover, KafkaRaftLog.createLog.
    AsKafka,
}

/// Where Kafka would truncate the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Truncation {
    /// The first byte removed, and its offset if known.
    pub location: Location,
    /// The number of later segments deleted.
    pub deleted_segments: usize,
}

/// Adds the salvageable batches in a file's tail to its scan.
pub(crate) fn salvage_tail(
    source: &Source,
    buffer: BufferId,
    path: &Arc<Path>,
    limits: &mut DecompressionLimits,
    scan: &mut FileScan,
) {
    let bytes = source.bytes(buffer);
    match scan.tail {
        Tail::None | Tail::Zeros => {}
        Tail::Truncated { complete_records, .. } => {
            scan.entries.extend(truncated_entry(bytes, buffer, scan.scanned_to, complete_records))
        }
        Tail::Garbage(_) => {
            let from = usize::try_from(scan.scanned_to.0).unwrap_or(usize::MAX);
            let stored = scan.resync.batches.len() as u64;
            let found = if scan.resync.count > stored {
                resync::search_all(bytes, from.saturating_add(1)).batches
            } else {
                scan.resync.batches.clone()
            };
            for salvageable in found {
                let range = (salvageable.position, salvageable.bytes);
                let defects = &mut scan.defects;
                if let Some(mut entry) = salvaged_entry(source, buffer, path, range, limits, defects) {
                    entry.flags |= BatchEntry::SALVAGED;
                    scan.entries.push(entry);
                }
            }
        }
    }
}

/// The entry for a truncated batch, if it has complete records.
fn truncated_entry(file: &[u8], buffer: BufferId, position: Position, complete_records: u64) -> Option<BatchEntry> {
    let rest = file.get(usize::try_from(position.0).ok()?..)?;
    let header = BatchHeader::parse(rest).ok()?;
    if header.codec() != Codec::None {
        return None;
    }
    let control = if header.is_control() { BatchEntry::CONTROL } else { 0 };
    Some(BatchEntry {
        base_offset: header.base_offset,
        position,
        file: 0,
        length: u32::try_from(rest.len()).ok()?,
        last_offset_delta: i32::try_from(complete_records.checked_sub(1)?).ok()?,
        epoch: header.epoch,
        record_buffer: buffer,
        flags: BatchEntry::SALVAGED | BatchEntry::TRUNCATED | control,
    })
}

/// Marks the snapshot batches that may be applied.
pub(crate) fn mark_snapshot(file: &mut ScannedFile, trust: Trust) {
    let mut stopped = false;
    for entry in &mut file.scan.entries {
        // Kafka: RecordsIterator, which checks every CRC, and throws.
        stopped |= trust == Trust::AsKafka && !is_readable_by_kafka(entry);
        mark(entry, trust, stopped);
    }
}

/// Marks the log batches that may be applied, and returns where Kafka would truncate. `none` is the first file that is
/// named like a segment but is not one, with the number of segments before it.
pub(crate) fn mark_segments(
    segments: &mut [ScannedFile],
    invalid_segment: Option<(usize, Location)>,
    trust: Trust,
) -> Option<Truncation> {
    let mut truncation: Option<Truncation> = None;
    let mut stopped = false;
    let mut next: Option<Offset> = None;
    let (invalid_index, invalid_segment) = invalid_segment.unzip();
    let truncate_at = |location: Location| Truncation { location, deleted_segments: 0 };
    for (index, file) in segments.iter_mut().enumerate() {
        if truncation.is_none() && invalid_index == Some(index) {
            truncation = invalid_segment.clone().map(truncate_at);
            stopped |= trust == Trust::AsKafka;
        }
        if let Some(truncation) = &mut truncation {
            truncation.deleted_segments = truncation.deleted_segments.saturating_add(1);
        }
        for entry in &mut file.scan.entries {
            if entry.has_flag(BatchEntry::SALVAGED) {
                mark(entry, trust, stopped);
                continue;
            }
            if truncation.is_none() && !entry.has_flag(BatchEntry::VALID_CRC) {
                let location = Location::file(Arc::clone(&file.path)).with_position(entry.position);
                truncation = Some(Truncation {
                    location: location.with_offset(next.unwrap_or(entry.base_offset)),
                    deleted_segments: 0,
                });
            }
            stopped |= trust == Trust::AsKafka && !is_readable_by_kafka(entry);
            mark(entry, trust, stopped);
            next = Some(entry.next_offset());
        }
        if truncation.is_none() && file.scan.tail != Tail::None {
            let location = Location::file(Arc::clone(&file.path)).with_position(file.scan.scanned_to);
            // Before the first batch, only the file name gives the offset.
            let named = match file.kind {
                FileKind::Segment { base } if file.scan.scanned_to.0 == 0 => Some(base),
                _ => None,
            };
            truncation =
                Some(Truncation { location: Location { offset: next.or(named), ..location }, deleted_segments: 0 });
        }
        stopped |= trust == Trust::AsKafka && truncation.is_some();
    }
    truncation.or(invalid_segment.map(truncate_at))
}

/// Unsupported magics and bad compression pass Kafka's recovery, but stop its Raft reader.
fn is_readable_by_kafka(entry: &BatchEntry) -> bool {
    entry.is_trusted() && !entry.has_flag(BatchEntry::UNDECODABLE)
}

fn mark(entry: &mut BatchEntry, trust: Trust, stopped: bool) {
    let is_applicable = match trust {
        Trust::Checked => entry.is_trusted() && !entry.has_flag(BatchEntry::SALVAGED),
        Trust::Untrusted => {
            entry.is_trusted() || !(entry.has_flag(BatchEntry::OTHER_MAGIC) || entry.has_flag(BatchEntry::UNDECODABLE))
        }
        Trust::AsKafka => entry.is_trusted() && !entry.has_flag(BatchEntry::SALVAGED) && !stopped,
    };
    if is_applicable {
        entry.flags |= BatchEntry::APPLICABLE;
    } else {
        entry.flags &= !BatchEntry::APPLICABLE;
    }
}

impl Log {
    /// Describes how the log was read, if that was unusual.
    pub fn trust_note(&self) -> Option<String> {
        match self.options.trust {
            Trust::Checked => self.snapshot_note.clone(),
            Trust::Untrusted => Some(match self.applied_untrusted_count() {
                0 => "untrusted: no damaged batch needed to be applied".to_owned(),
                1 => "untrusted: 1 batch is applied although it failed its checks".to_owned(),
                n => format!("untrusted: {n} batches are applied although they failed their checks"),
            }),
            Trust::AsKafka => Some(format!("as Kafka starts: {}", self.describe_kafka_startup())),
        }
    }

    fn describe_kafka_startup(&self) -> String {
        let mut description = match &self.truncation {
            None => "it leaves the log intact".to_owned(),
            Some(truncation) => {
                let later = match truncation.deleted_segments {
                    0 => String::new(),
                    1 => " and deletes the later segment".to_owned(),
                    n => format!(" and deletes {n} later segments"),
                };
                format!("it truncates the log at {}{later}", truncation.location)
            }
        };
        let is_ahead = |(code, ..): (Code, _, _)| code == Code::SnapshotAhead;
        if self.defects.counts().any(is_ahead) {
            description.push_str("; then it drops the log for the snapshot, which is ahead of it");
        }
        if let Some(snapshot) = self.snapshot()
            && let Some(bad) = self.file_batches(snapshot).find(|batch| !batch.is_applicable())
        {
            description
                .push_str(&format!("; it stops at byte {} of the snapshot and does not come up", bad.position()));
        }
        description
    }
}
