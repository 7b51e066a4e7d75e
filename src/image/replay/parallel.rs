//! Decodes records on all cores, as far as possible without the image, and delivers them in log
//! order. A large snapshot is nearly all partitions, and most of the work on a partition needs only
//! its bytes. A busy log is mostly partition changes.

use super::tally::TypeTally;
use crate::base::ids::{Offset, Uuid};
use crate::image::state_machine::partition::Partition;
use crate::image::state_machine::partition_counts::PartitionCounts;
use crate::log::{Batch, BatchItems, Log, PartitionChange, Record, RecordError, Records};
use crate::record::{self, Frame, NoOpRecord, PartitionChangeRecord, PartitionRecord};
use crate::source::RecordRef;
use crate::source::heap;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::sync::mpsc;

/// One unit of input, delivered in log order.
#[derive(Debug)]
pub(crate) enum ReplayItem<'a> {
    /// With the idle batches that were folded into it.
    BatchStart(Batch<'a>),
    /// Records that are ready to apply without further checks.
    RecordRun(RecordRun<'a>),
    /// All records of a batch that has only credentials. Most of them need not be decoded.
    Credentials,
    /// Any other record.
    Record(Record<'a>),
    /// Bytes that are not a valid record.
    Malformed(RecordError),
}

/// Consecutive records of one type and version, decoded and checked.
#[derive(Debug)]
pub(crate) struct RecordRun<'a> {
    pub(crate) version: i16,
    pub(crate) first_record: RecordRef,
    /// The offset of the last one.
    pub(crate) last_offset: Offset,
    pub(crate) tally: TypeTally,
    pub(crate) records: RunRecords<'a>,
}

#[derive(Debug)]
pub(crate) enum RunRecords<'a> {
    /// PartitionRecords of one topic in ascending id order, with their counts by state.
    Partitions(Uuid, Vec<Partition>, PartitionCounts),
    PartitionChanges(Vec<PartitionChange<'a>>),
}

/// The target size of a unit of work in bytes, counting both input and decoded items. A chunk
/// consists of one or more whole batches. A single chunk is read on the calling thread.
const CHUNK_BYTES: u64 = 1 << 20;
/// How many chunks a thread may decode ahead of the consumer.
const MAX_CHUNKS_AHEAD: usize = 2;
/// The partitions in this many bytes of input fill most of what [`heap::prepare_heap`]
/// provides. A smaller input gets no huge pages.
const INPUT_BYTES_PER_HEAP_BLOCK: u64 = 64 << 20;

/// Whole batches for one thread.
#[derive(Debug)]
struct Chunk {
    batches: Range<usize>,
    /// The size of those that are decoded, before decompression.
    size_in_file: u64,
}

/// Passes every item in `batches` to `consume`, in order. Partition changes come in runs.
pub(crate) fn read<'a>(
    log: &'a Log,
    batches: Range<usize>,
    consume: &mut impl FnMut(ReplayItem<'a>),
) {
    match split_chunks(log, batches.clone(), CHUNK_BYTES).as_slice() {
        [] | [_] => read_sequential(log, batches, true, consume),
        chunks => read_chunks(log, chunks, consume),
    }
}

fn read_chunks<'a>(log: &'a Log, chunks: &[Chunk], consume: &mut impl FnMut(ReplayItem<'a>)) {
    let threads =
        std::thread::available_parallelism().map_or(1, NonZeroUsize::get).min(chunks.len());
    let total_bytes: u64 = chunks.iter().map(|chunk| chunk.size_in_file).sum();
    let is_large = total_bytes > INPUT_BYTES_PER_HEAP_BLOCK;
    if is_large {
        heap::prepare_heap();
    }

    std::thread::scope(|scope| {
        // Chunks are assigned to threads round-robin.
        let begin = |first: usize| {
            let (send, receive) = mpsc::sync_channel(MAX_CHUNKS_AHEAD);
            let assigned_chunks = chunks.iter().skip(first).step_by(threads);
            let work = move || {
                let mut prepared_bytes: u64 = 0;
                for chunk in assigned_chunks {
                    if is_large && prepared_bytes == 0 {
                        heap::prepare_heap();
                        prepared_bytes = INPUT_BYTES_PER_HEAP_BLOCK;
                    }
                    prepared_bytes = prepared_bytes.saturating_sub(chunk.size_in_file);

                    let mut items = Vec::new();
                    read_sequential(log, chunk.batches.clone(), true, &mut |item| items.push(item));
                    if send.send(items).is_err() {
                        return;
                    }
                }
            };
            // If the spawn fails, the channel closes and the calling thread decodes these chunks.
            let _ = std::thread::Builder::new().name("decode".to_owned()).spawn_scoped(scope, work);
            receive
        };
        let received: Vec<_> = (0..threads).map(begin).collect();
        for (chunk, from) in chunks.iter().zip(received.iter().cycle()) {
            match from.recv() {
                Ok(items) => items.into_iter().for_each(&mut *consume),
                Err(_) => read_sequential(log, chunk.batches.clone(), true, consume),
            }
        }
    });
}

/// Splits batches into chunks of at least `min_bytes` bytes. The last chunk may be smaller.
fn split_chunks(log: &Log, batches: Range<usize>, min_bytes: u64) -> Vec<Chunk> {
    let mut chunks = Vec::new();
    let mut start = batches.start;
    let mut size = 0u64;
    let mut size_in_file = 0;
    for batch in log.folded_batches_in(batches.clone()) {
        let header = &batch.header;
        // Tiny batches take many times their size once decoded.
        let items = u64::try_from(header.record_count)
            .unwrap_or(0)
            .min(header.length.into())
            .saturating_add(1);
        let decoded = items.saturating_mul(size_of::<ReplayItem<'_>>() as u64);
        size = size.saturating_add(header.length.into()).saturating_add(decoded);
        size_in_file += u64::from(header.length);
        if size >= min_bytes {
            let end = batch.index + 1;
            chunks.push(Chunk { batches: start..end, size_in_file });
            start = end;
            size = 0;
            size_in_file = 0;
        }
    }
    if start < batches.end {
        chunks.push(Chunk { batches: start..batches.end, size_in_file });
    }
    chunks
}

/// Like `read`, but only on the calling thread. Without `groups_partition_changes`, each of those
/// comes as a record.
pub(crate) fn read_sequential<'a>(
    log: &'a Log,
    batches: Range<usize>,
    groups_partition_changes: bool,
    consume: &mut impl FnMut(ReplayItem<'a>),
) {
    for batch in log.folded_batches_in(batches) {
        if batch.in_snapshot() || log.is_within_cutoff(batch.header.base_offset) {
            read_batch(batch, groups_partition_changes, consume);
        }
    }
}

/// Like [`read_sequential`], but leaves out partition records, NoOp records and malformed bytes.
pub(crate) fn read_without_partitions<'a>(
    log: &'a Log,
    batches: Range<usize>,
    consume: &mut impl FnMut(ReplayItem<'a>),
) {
    for batch in log.folded_batches_in(batches).filter(Batch::may_be_applied) {
        let mut has_started = false;
        for record in batch.records_beside_changes().map_while(Result::ok) {
            let is_routine = matches!(
                record.api_key(),
                Some(
                    PartitionRecord::API_KEY | PartitionChangeRecord::API_KEY | NoOpRecord::API_KEY
                )
            );
            if is_routine && !batch.header.is_control() {
                continue;
            }
            if !batch.in_snapshot() && !log.is_within_cutoff(record.offset) {
                break;
            }

            if !has_started {
                consume(ReplayItem::BatchStart(batch));
                has_started = true;
            }
            consume(ReplayItem::Record(record));
        }
    }
}

/// Hands every item of one batch to `consume`.
pub(super) fn read_batch<'a>(
    batch: Batch<'a>,
    groups_partition_changes: bool,
    consume: &mut impl FnMut(ReplayItem<'a>),
) {
    consume(ReplayItem::BatchStart(batch));
    if !batch.may_be_applied() {
        return;
    }
    if batch.has_only_credentials() && !batch.in_snapshot() {
        consume(ReplayItem::Credentials);
        return;
    }

    let mut items = batch.items();
    let takes_decoded_runs = groups_partition_changes
        && batch.header.base_offset >= batch.log.first_applied_offset()
        && batch.log.is_within_cutoff(batch.header.last_offset());
    // Topics in a cluster often have the same number of partitions.
    let mut expected_partitions = 0;
    loop {
        if takes_decoded_runs && let Some(run) = RecordRun::take_decoded(&mut items) {
            consume(ReplayItem::RecordRun(run));
            continue;
        }
        if let Some(run) = RecordRun::read(
            &batch,
            &mut items.records,
            groups_partition_changes,
            &mut expected_partitions,
        ) {
            consume(ReplayItem::RecordRun(run));
            continue;
        }
        match items.records.next() {
            None => return,
            Some(Ok(record))
                if !batch.in_snapshot() && !batch.log.is_within_cutoff(record.offset) => {}
            Some(Ok(record)) => consume(ReplayItem::Record(record)),
            // The truncated batch has already been reported.
            Some(Err(_)) if batch.is_truncated() => {}
            Some(Err(error)) => consume(ReplayItem::Malformed(error)),
        }
    }
}

impl<'a> RecordRun<'a> {
    fn take_decoded(items: &mut BatchItems<'a>) -> Option<Self> {
        let run = items.next_run()?;
        let mut changes = Vec::with_capacity(run.count() as usize);
        changes.extend(run.changes());
        Some(Self {
            version: run.version,
            first_record: changes.first()?.handle,
            last_offset: run.first_offset.plus(run.count() as i64 - 1),
            tally: TypeTally { records: run.count(), bytes: run.byte_count },
            records: RunRecords::PartitionChanges(changes),
        })
    }

    /// Reads consecutive records for as long as they form a run.
    fn read(
        batch: &Batch<'_>,
        records: &mut Records<'a>,
        groups_partition_changes: bool,
        expected_partitions: &mut usize,
    ) -> Option<Self> {
        let log = batch.log;
        let in_snapshot = batch.in_snapshot();
        let applies = |offset| {
            in_snapshot || (offset >= log.first_applied_offset() && log.is_within_cutoff(offset))
        };
        let first = records
            .peek_fast()
            .filter(|first| !batch.header.is_control() && applies(first.offset))?;
        let Frame { api_key, version, .. } = Frame::parse(first.value?).ok()?;
        if !log.uses_only_builtin_schemas() && !log.schemas().uses_builtin_layout(api_key, version)
        {
            return None;
        }
        let mut last_offset = first.offset;
        let mut tally = TypeTally::default();
        let run_records = match api_key {
            PartitionRecord::API_KEY => {
                let mut topic = None;
                let mut all = Vec::new();
                let mut counts = PartitionCounts::default();
                all.reserve_exact(*expected_partitions);
                while let Some(record) = records.peek_fast()
                    && applies(record.offset)
                    && let Some((record_version, read)) =
                        record::read_partition_fast(record.value.unwrap_or_default())
                    && record_version == version
                    && *topic.get_or_insert(read.topic_id) == read.topic_id
                    && all.last().is_none_or(|before: &Partition| before.id() < read.partition_id)
                    && let Ok(partition) = Partition::from_record(record.reference, &read)
                {
                    counts.add(&partition);
                    all.push(partition);
                    last_offset = record.offset;
                    tally.add_record(record.length.into());
                    records.skip_record(&record);
                }
                *expected_partitions = all.len();
                all.shrink_to_fit();
                RunRecords::Partitions(topic?, all, counts)
            }
            PartitionChangeRecord::API_KEY if groups_partition_changes && !in_snapshot => {
                let mut all = Vec::new();
                while let Some(record) = records.peek_fast()
                    && applies(record.offset)
                    && let Some((record_version, change)) = PartitionChange::read(&record)
                    && record_version == version
                {
                    all.push(change);
                    last_offset = record.offset;
                    tally.add_record(record.length.into());
                    records.skip_record(&record);
                }
                RunRecords::PartitionChanges(all)
            }
            _ => return None,
        };
        (tally.records > 0).then_some(Self {
            version,
            first_record: first.reference,
            last_offset,
            tally,
            records: run_records,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::LogOptions;
    use std::path::Path;

    #[test]
    fn parallel_read_matches_sequential_read() {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let node = samples.join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
        let log = Log::open(&node, &LogOptions::default()).unwrap();
        let items = |chunks: &[Chunk]| {
            let mut items = Vec::new();
            // The ends of a chunk decide which batches of an idle run are folded.
            let mut is_in_idle_run = false;
            read_chunks(&log, chunks, &mut |item| match item {
                ReplayItem::BatchStart(batch) => {
                    is_in_idle_run = batch.run_indexes().len() > 1;
                    for batch in batch.folded().chain([batch]) {
                        items.push(format!("batch {}", batch.index));
                    }
                }
                _ if is_in_idle_run => {}
                item => items.push(format!("{item:?}")),
            });
            items
        };
        let all = 0..log.batch_count();
        let single = split_chunks(&log, all.clone(), 1);
        assert!(single.len() > 10, "{single:?}");
        assert_eq!(items(&single), items(&split_chunks(&log, all, u64::MAX)));
    }
}
