//! Decodes records on all cores, as far as possible without the image, and delivers them in log order. A large snapshot
//! is nearly all partitions, and most of the work on a partition needs only its bytes. A busy log is mostly partition
//! changes.

use super::partition::Partition;
use super::sums::PartitionSums;
use super::tally::TypeTally;
use crate::ids::{Offset, Uuid};
use crate::log::{Batch, Log, Record, RecordFault, Records};
use crate::record::{self, Frame, PartitionChangeRecord, PartitionRecord};
use crate::source::RecordRef;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::sync::mpsc;

/// One unit of input, delivered in log order.
#[derive(Debug)]
pub(super) enum Item<'a> {
    /// A batch begins.
    Batch(Batch<'a>),
    /// Records that are ready to apply without further checks.
    Run(Run),
    /// Any other record.
    Record(Record<'a>),
    /// Bytes that are not a valid record.
    Fault(RecordFault),
}

/// Consecutive records of one type and version, decoded and checked.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) version: i16,
    pub(super) first: RecordRef,
    /// The offset of the last one.
    pub(super) last: Offset,
    pub(super) tally: TypeTally,
    pub(super) records: Alike,
}

#[derive(Debug)]
pub(super) enum Alike {
    /// PartitionRecords of one topic in ascending id order, with their counts by state.
    Partitions(Uuid, Vec<Partition>, PartitionSums),
    /// PartitionChangeRecords, each with its topic and partition.
    Changes(Vec<(Uuid, i32, RecordRef)>),
}

/// The target size of a unit of work in bytes, counting both input and decoded items. A piece consists of one or more
/// whole batches. A single piece is read on the calling thread.
const PIECE: u64 = 1 << 20;
/// How many pieces a thread may decode ahead of the consumer.
const AHEAD: usize = 2;

/// Passes every item in `batches` to `take`, in order. Groups partition changes into runs only if `changes` is set.
pub(super) fn read<'a>(log: &'a Log, batches: Range<usize>, changes: bool, take: &mut impl FnMut(Item<'a>)) {
    match pieces(log, batches.clone(), PIECE).as_slice() {
        [] | [_] => walk(log, batches, changes, take),
        pieces => read_pieces(log, pieces, changes, take),
    }
}

fn read_pieces<'a>(log: &'a Log, pieces: &[Range<usize>], changes: bool, take: &mut impl FnMut(Item<'a>)) {
    let threads = std::thread::available_parallelism().map_or(1, NonZeroUsize::get).min(pieces.len());
    std::thread::scope(|scope| {
        // Pieces are assigned to threads round-robin.
        let begin = |first: usize| {
            let (send, receive) = mpsc::sync_channel(AHEAD);
            let own = pieces.iter().skip(first).step_by(threads).cloned();
            let work = move || {
                for piece in own {
                    let mut items = Vec::new();
                    walk(log, piece, changes, &mut |item| items.push(item));
                    if send.send(items).is_err() {
                        return;
                    }
                }
            };
            // If the spawn fails, the channel closes and the calling thread decodes these pieces.
            let _ = std::thread::Builder::new().name("decode".to_owned()).spawn_scoped(scope, work);
            receive
        };
        let received: Vec<_> = (0..threads).map(begin).collect();
        for (piece, from) in pieces.iter().zip(received.iter().cycle()) {
            match from.recv() {
                Ok(items) => items.into_iter().for_each(&mut *take),
                Err(_) => walk(log, piece.clone(), changes, take),
            }
        }
    });
}

/// Splits batches into pieces of at least `least` bytes. The last piece may be smaller.
fn pieces(log: &Log, batches: Range<usize>, least: u64) -> Vec<Range<usize>> {
    let mut pieces = Vec::new();
    let (mut start, mut size) = (batches.start, 0u64);
    for batch in batches.clone().filter_map(|index| log.batch(index)) {
        let header = batch.header();
        // Tiny batches take many times their size once decoded.
        let items = u64::try_from(header.count).unwrap_or(0).min(header.length.into()).saturating_add(1);
        let decoded = items.saturating_mul(size_of::<Item<'_>>() as u64);
        size = size.saturating_add(header.length.into()).saturating_add(decoded);
        if size >= least {
            let end = batch.index().saturating_add(1);
            pieces.push(start..end);
            (start, size) = (end, 0);
        }
    }
    if start < batches.end {
        pieces.push(start..batches.end);
    }
    pieces
}

/// Like `read`, but only on the calling thread.
pub(super) fn walk<'a>(log: &'a Log, batches: Range<usize>, changes: bool, take: &mut impl FnMut(Item<'a>)) {
    for batch in batches.filter_map(|index| log.batch(index)) {
        if batch.in_checkpoint() || log.reaches(batch.header().base_offset) {
            walk_batch(log, batch, changes, take);
        }
    }
}

/// Hands every item of one batch to `take`.
fn walk_batch<'a>(log: &'a Log, batch: Batch<'a>, changes: bool, take: &mut impl FnMut(Item<'a>)) {
    take(Item::Batch(batch));
    if !batch.counts() {
        return;
    }
    let mut records = batch.records();
    // Topics in a cluster often have the same number of partitions.
    let mut room = 0;
    loop {
        if let Some(run) = Run::read(&batch, &mut records, changes, &mut room) {
            take(Item::Run(run));
            continue;
        }
        match records.next() {
            None => return,
            Some(Ok(record)) if !batch.in_checkpoint() && !log.reaches(record.offset()) => {}
            Some(Ok(record)) => take(Item::Record(record)),
            // The truncated batch has already been reported.
            Some(Err(_)) if batch.is_cut() => {}
            Some(Err(fault)) => take(Item::Fault(fault)),
        }
    }
}

impl Run {
    /// Reads consecutive records for as long as they form a run. `room` is the expected number of partitions.
    fn read(batch: &Batch<'_>, records: &mut Records<'_>, changes: bool, room: &mut usize) -> Option<Self> {
        let (log, in_checkpoint) = (batch.log(), batch.in_checkpoint());
        let applies = |offset| in_checkpoint || (offset >= log.apply_from() && log.reaches(offset));
        let first = records.peek_usual().filter(|first| !batch.header().is_control() && applies(first.offset()))?;
        let Frame { api_key, version, .. } = Frame::parse(first.value()?).ok()?;
        if !log.has_only_built_in_schemas() && !log.schemas().is_native(api_key, version) {
            return None;
        }
        let (mut last, mut tally) = (first.offset(), TypeTally::default());
        let alike = match api_key {
            PartitionRecord::API_KEY => {
                let (mut topic, mut all, mut sums) = (None, Vec::new(), PartitionSums::default());
                all.reserve_exact(*room);
                while let Some(record) = records.peek_usual()
                    && applies(record.offset())
                    && let Some((its, read)) = record::read_partition(record.value().unwrap_or_default())
                    && its == version
                    && *topic.get_or_insert(read.topic_id) == read.topic_id
                    && all.last().is_none_or(|before: &Partition| before.id() < read.partition_id)
                    && let Ok(partition) = Partition::of(record.reference(), &read)
                {
                    sums.add(&partition);
                    all.push(partition);
                    last = record.offset();
                    tally.add(record.length().into());
                    records.pass(&record);
                }
                *room = all.len();
                all.shrink_to_fit();
                Alike::Partitions(topic?, all, sums)
            }
            PartitionChangeRecord::API_KEY if changes && !in_checkpoint => {
                let mut all = Vec::new();
                while let Some(record) = records.peek_usual()
                    && applies(record.offset())
                    && let Some((its, read)) = record::read_change(record.value().unwrap_or_default())
                    && its == version
                {
                    all.push((read.topic_id, read.partition_id, record.reference()));
                    last = record.offset();
                    tally.add(record.length().into());
                    records.pass(&record);
                }
                Alike::Changes(all)
            }
            _ => return None,
        };
        (tally.records > 0).then_some(Self { version, first: first.reference(), last, tally, records: alike })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::Options;
    use std::path::Path;

    #[test]
    fn many_threads_hand_on_what_one_does() {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let node = samples.join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
        let log = Log::open(&node, &Options::default()).unwrap();
        let told = |pieces: &[Range<usize>]| {
            let mut told = Vec::new();
            read_pieces(&log, pieces, true, &mut |item| {
                told.push(match item {
                    Item::Batch(batch) => format!("batch {}", batch.index()),
                    item => format!("{item:?}"),
                });
            });
            told
        };
        let all = 0..log.batch_count();
        let single = pieces(&log, all.clone(), 1);
        assert!(single.len() > 10, "{single:?}");
        assert_eq!(told(&single), told(&[all]));
    }
}
