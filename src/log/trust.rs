//! Which batches count for the state: by default those that lengths lead to and a CRC vouches for, on
//! request all that can be read, or those that Kafka would be left with.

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

/// What of a damaged log is applied. Problems are the same in each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    /// Batches with a right CRC that lengths lead to, or that begin a segment: also those after damage.
    #[default]
    Checked,
    /// Everything that can be read: also batches with a wrong CRC, batches found by searching, and the
    /// whole records of a batch that is cut.
    Untrusted,
    /// What Kafka is left with after a start: it cuts the log at its first bad batch and deletes all
    /// later segments.
    // Kafka: LogLoader, LogSegment.recover, KafkaRaftLog.createLog.
    AsKafka,
}

/// Where Kafka would cut the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KafkaCut {
    /// The first byte that goes, and the offset there when it is known.
    pub place: Place,
    /// How many later segments go as well.
    pub segments: usize,
}

/// Adds to a scanned file what can be read of its tail.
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
                let problems = &mut scan.problems;
                if let Some(mut entry) = batch_at(source, buffer, path, range, limits, problems) {
                    entry.flags |= Entry::OFFERED;
                    scan.entries.push(entry);
                }
            }
        }
    }
}

/// The beginning of a batch, when it holds whole records.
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

/// Marks the batches of a snapshot that count.
pub(super) fn mark_checkpoint(file: &mut Opened, trust: Trust) {
    let mut stopped = false;
    for entry in &mut file.scan.entries {
        // Kafka: RecordsIterator, which checks every CRC, and throws.
        stopped |= trust == Trust::AsKafka && !is_readable_by_kafka(entry);
        mark(entry, trust, stopped);
    }
}

/// Marks the batches of the log that count; shows where Kafka would cut it. `none`: the first file that has the
/// name of a segment and is none, and how many segments come before it.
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
            // In front of its first batch only the name shows the offset.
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

/// Another magic and records that do not decompress pass Kafka's recovery, and stop its Raft reader.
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
    /// How the log was read, in words, where that is not as usual.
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
        if self.problems.counts().any(is_ahead) {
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
