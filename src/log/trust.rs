//! Decides which batches are applied: by default those reached through lengths and with a valid CRC; optionally
//! everything readable, or only what Kafka would keep.

use super::FileKind;
use super::Log;
use super::batch::{BatchHeader, Codec};

use super::chain::Opened;
use super::expand::Limits;
use super::resync;
use super::scan::{Scan, Tail, batch_at};
use super::table::Entry;
use crate::error::Place;
use crate::ids::{Offset, Position};
use crate::problem::Code;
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
pub struct KafkaCut {
    /// The first byte removed, and its offset if known.
    pub place: Place,
    /// The number of later segments deleted.
    pub segments: usize,
}

/// Adds the salvageable batches in a file's tail to its scan.
pub(super) fn read_tail(source: &Source, buffer: BufferId, path: &Arc<Path>, limits: &mut Limits, scan: &mut Scan) {
    let bytes = source.bytes(buffer);
    match scan.tail {
        Tail::None | Tail::Zero => {}
        Tail::Cut { whole, .. } => scan.entries.extend(cut(bytes, buffer, scan.read_to, whole)),
        Tail::Other(_) => {
            let from = usize::try_from(scan.read_to.0).unwrap_or(usize::MAX);
            let kept = scan.resync.batches.len() as u64;
            let found = if scan.resync.count > kept {
                resync::search_all(bytes, from.saturating_add(1)).batches
            } else {
                scan.resync.batches.clone()
            };
            for offered in found {
                let range = (offered.position, offered.bytes);
                let defects = &mut scan.defects;
                if let Some(mut entry) = batch_at(source, buffer, path, range, limits, defects) {
                    entry.flags |= Entry::OFFERED;
                    scan.entries.push(entry);
                }
            }
        }
    }
}

/// The entry for a truncated batch, if it has complete records.
fn cut(file: &[u8], buffer: BufferId, at: Position, whole: u64) -> Option<Entry> {
    let rest = file.get(usize::try_from(at.0).ok()?..)?;
    let header = BatchHeader::parse(rest).ok()?;
    if header.codec() != Codec::None {
        return None;
    }
    let control = if header.is_control() { Entry::CONTROL } else { 0 };
    Some(Entry {
        base_offset: header.base_offset,
        position: at,
        file: 0,
        length: u32::try_from(rest.len()).ok()?,
        last_offset_delta: i32::try_from(whole.checked_sub(1)?).ok()?,
        epoch: header.epoch,
        records: buffer,
        flags: Entry::OFFERED | Entry::CUT | control,
    })
}

/// Marks the snapshot batches that may be applied.
pub(super) fn mark_checkpoint(file: &mut Opened, trust: Trust) {
    let mut stopped = false;
    for entry in &mut file.scan.entries {
        // Kafka: RecordsIterator, which checks every CRC, and throws.
        stopped |= trust == Trust::AsKafka && !is_readable_by_kafka(entry);
        mark(entry, trust, stopped);
    }
}

/// Marks the log batches that may be applied, and returns where Kafka would truncate. `none` is the first file that is
/// named like a segment but is not one, with the number of segments before it.
pub(super) fn mark_segments(segments: &mut [Opened], none: Option<(usize, Place)>, trust: Trust) -> Option<KafkaCut> {
    let mut cut: Option<KafkaCut> = None;
    let mut stopped = false;
    let mut next: Option<Offset> = None;
    let (before, none) = none.unzip();
    let to_nothing = |place: Place| KafkaCut { place, segments: 0 };
    for (index, file) in segments.iter_mut().enumerate() {
        if cut.is_none() && before == Some(index) {
            cut = none.clone().map(to_nothing);
            stopped |= trust == Trust::AsKafka;
        }
        if let Some(cut) = &mut cut {
            cut.segments = cut.segments.saturating_add(1);
        }
        for entry in &mut file.scan.entries {
            if entry.is(Entry::OFFERED) {
                mark(entry, trust, stopped);
                continue;
            }
            if cut.is_none() && !entry.is(Entry::CRC) {
                let place = Place::file(Arc::clone(&file.path)).at(entry.position);
                cut = Some(KafkaCut { place: place.offset(next.unwrap_or(entry.base_offset)), segments: 0 });
            }
            stopped |= trust == Trust::AsKafka && !is_readable_by_kafka(entry);
            mark(entry, trust, stopped);
            next = Some(entry.next_offset());
        }
        if cut.is_none() && file.scan.tail != Tail::None {
            let place = Place::file(Arc::clone(&file.path)).at(file.scan.read_to);
            // Before the first batch, only the file name gives the offset.
            let named = match file.kind {
                FileKind::Segment { base } if file.scan.read_to.0 == 0 => Some(base),
                _ => None,
            };
            cut = Some(KafkaCut { place: Place { offset: next.or(named), ..place }, segments: 0 });
        }
        stopped |= trust == Trust::AsKafka && cut.is_some();
    }
    cut.or(none.map(to_nothing))
}

/// Unsupported magics and bad compression pass Kafka's recovery, but stop its Raft reader.
fn is_readable_by_kafka(entry: &Entry) -> bool {
    entry.is_trusted() && !entry.is(Entry::ABSENT)
}

fn mark(entry: &mut Entry, trust: Trust, stopped: bool) {
    let counts = match trust {
        Trust::Checked => entry.is_trusted() && !entry.is(Entry::OFFERED),
        Trust::Untrusted => entry.is_trusted() || !(entry.is(Entry::OTHER_MAGIC) || entry.is(Entry::ABSENT)),
        Trust::AsKafka => entry.is_trusted() && !entry.is(Entry::OFFERED) && !stopped,
    };
    if counts {
        entry.flags |= Entry::COUNTS;
    } else {
        entry.flags &= !Entry::COUNTS;
    }
}

impl Log {
    /// Describes how the log was read, if that was unusual.
    pub fn trust_words(&self) -> Option<String> {
        match self.options.trust {
            Trust::Checked => self.base_words.clone(),
            Trust::Untrusted => Some(match self.untrusted_applied() {
                0 => "untrusted: no damaged batch needed to be applied".to_owned(),
                1 => "untrusted: 1 batch is applied although it failed its checks".to_owned(),
                n => format!("untrusted: {n} batches are applied although they failed their checks"),
            }),
            Trust::AsKafka => Some(format!("as Kafka starts: {}", self.kafka_words())),
        }
    }

    fn kafka_words(&self) -> String {
        let mut words = match &self.kafka_cut {
            None => "it leaves the log intact".to_owned(),
            Some(cut) => {
                let later = match cut.segments {
                    0 => String::new(),
                    1 => " and deletes the later segment".to_owned(),
                    n => format!(" and deletes {n} later segments"),
                };
                format!("it truncates the log at {}{later}", cut.place)
            }
        };
        let is_ahead = |(code, ..): (Code, _, _)| code == Code::SnapshotAhead;
        if self.defects.counts().any(is_ahead) {
            words.push_str("; then it drops the log for the snapshot, which is ahead of it");
        }
        if let Some(checkpoint) = self.checkpoint()
            && let Some(bad) = self.batches_of(checkpoint).find(|batch| !batch.counts())
        {
            words.push_str(&format!("; it stops at byte {} of the snapshot and does not come up", bad.position()));
        }
        words
    }
}
