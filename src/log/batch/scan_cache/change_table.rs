//! The partition changes of a block, decoded once for all passes over them.
//!
//! The old records of a log are undone, replayed, counted and checked, and most of them change a
//! partition. The undo fills the table, and the later passes take whole runs from it.

use crate::base::ids::{Offset, Position};
use crate::log::batch::entry::Batch;
use crate::log::batch::records::{Record, RecordError, Records, read_value_fast};
use crate::record::{self, ChangeSummary, PartitionChangeRecord};
use crate::source::{BufferId, RecordRef};

/// It has no handles, so it fits every file with the same batches.
#[derive(Default)]
pub(super) struct ChangeTable {
    runs: Vec<Run>,
    rows: Vec<Row>,
}

/// Consecutive changes of one version in one batch, each of which is exactly as Kafka writes it.
struct Run {
    first_offset: Offset,
    first_row: u32,
    count: u32,
    byte_count: u32,
    version: i16,
}

struct Row {
    position_in_batch: u32,
    summary: ChangeSummary,
}

impl ChangeTable {
    pub(super) fn new<'a>(batches: impl Iterator<Item = Batch<'a>>) -> Self {
        let mut table = Self::default();
        for batch in batches.filter(|batch| !batch.has_only_credentials()) {
            table.add_batch(&batch);
        }
        table.runs.shrink_to_fit();
        table.rows.shrink_to_fit();
        table
    }

    /// Stops at the first record whose frame is unusual.
    fn add_batch(&mut self, batch: &Batch<'_>) {
        let mut records = batch.records();
        let mut run_version = None;
        while let Some(record) = records.peek_fast()
            && u32::try_from(record.offset_delta) == Ok(records.resume_point().1)
        {
            records.skip_record(&record);
            let Some((version, change)) = PartitionChange::read(&record) else {
                run_version = None;
                continue;
            };

            if run_version.replace(version) != Some(version) {
                let first_offset = record.offset;
                let first_row = self.rows.len() as u32;
                self.runs.push(Run { first_offset, first_row, count: 0, byte_count: 0, version });
            }
            if let Some(run) = self.runs.last_mut() {
                run.count = run.count.saturating_add(1);
                run.byte_count = run.byte_count.saturating_add(record.length);
            }
            let position = record.reference.position().0.saturating_sub(batch.position().0);
            self.rows.push(Row { position_in_batch: position as u32, summary: change.summary });
        }
    }

    /// Its size in memory.
    pub(super) fn byte_count(&self) -> usize {
        size_of_val(self.runs.as_slice()).saturating_add(size_of_val(self.rows.as_slice()))
    }
}

/// A PartitionChangeRecord without unknown fields.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionChange<'a> {
    pub(crate) handle: RecordRef,
    pub(crate) value: &'a [u8],
    pub(crate) summary: ChangeSummary,
}

impl<'a> PartitionChange<'a> {
    /// With its version. `None` for any other record.
    #[inline]
    pub(crate) fn read(record: &Record<'a>) -> Option<(i16, Self)> {
        let value = record.value?;
        let (version, decoded) = record::read_partition_change_fast(value)?;
        let summary = ChangeSummary::new(value, &decoded);
        Some((version, Self { handle: record.reference, value, summary }))
    }

    /// `None` if a mapped file was overwritten.
    #[inline]
    pub(crate) fn record(&self) -> Option<PartitionChangeRecord<'a>> {
        self.summary.record(self.value)
    }
}

/// Consecutive partition changes of one version in a batch. Their frames and fields are sound.
#[derive(Clone, Copy)]
pub(crate) struct ChangeRun<'a> {
    rows: &'a [Row],
    file: &'a [u8],
    buffer: BufferId,
    batch_position: u64,
    pub(crate) first_offset: Offset,
    pub(crate) byte_count: u64,
    pub(crate) version: i16,
}

impl<'a> ChangeRun<'a> {
    pub(crate) fn count(&self) -> u64 {
        self.rows.len() as u64
    }

    /// One for each offset.
    #[inline]
    pub(crate) fn changes(self) -> impl DoubleEndedIterator<Item = PartitionChange<'a>> {
        self.rows.iter().filter_map(move |row| {
            let position = self.batch_position.saturating_add(row.position_in_batch.into());
            Some(PartitionChange {
                handle: RecordRef::new(self.buffer, Position(position))?,
                value: read_value_fast(self.file, usize::try_from(position).ok()?)?,
                summary: row.summary,
            })
        })
    }
}

/// See [`Batch::items`].
#[derive(Clone, Copy)]
pub(crate) enum BatchItem<'a> {
    Changes(ChangeRun<'a>),
    Record(Record<'a>),
}

/// See [`Batch::items`].
pub(crate) struct BatchItems<'a> {
    /// Those that are still to come, including those of `runs`.
    pub(crate) records: Records<'a>,
    /// The runs from the next one of this batch to the end of the table.
    runs: &'a [Run],
    rows: &'a [Row],
    file: &'a [u8],
    buffer: BufferId,
    batch_position: u64,
    base_offset: Offset,
    record_count: i32,
}

impl<'a> BatchItems<'a> {
    /// The run that begins with the next record, if the table has one.
    #[inline]
    pub(crate) fn next_run(&mut self) -> Option<ChangeRun<'a>> {
        let (run, later) = self.runs.split_first()?;
        let (position, index) = self.records.resume_point();
        let is_in_batch = i64::from(index) < i64::from(self.record_count);
        if !is_in_batch || run.first_offset != self.base_offset.plus(index.into()) {
            return None;
        }

        let rows = self.rows.get(run.first_row as usize..)?.get(..run.count as usize)?;
        let end = position.saturating_add(run.byte_count as usize);
        self.records = self.records.clone().resume_at(end, index.saturating_add(run.count));
        self.runs = later;
        Some(ChangeRun {
            rows,
            file: self.file,
            buffer: self.buffer,
            batch_position: self.batch_position,
            first_offset: run.first_offset,
            byte_count: run.byte_count.into(),
            version: run.version,
        })
    }
}

impl<'a> Iterator for BatchItems<'a> {
    type Item = Result<BatchItem<'a>, RecordError>;

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        if let Some(run) = self.next_run() {
            return Some(Ok(BatchItem::Changes(run)));
        }
        Some(self.records.next()?.map(BatchItem::Record))
    }
}

impl<'a> Batch<'a> {
    /// Like [`Batch::records`], but partition changes that are already decoded come in runs. Any
    /// others come as records.
    pub(crate) fn items(&self) -> BatchItems<'a> {
        let base_offset = self.header.base_offset;
        let mut runs: &[Run] = &[];
        let mut rows: &[Row] = &[];
        if let Some(table) = self.change_table() {
            let first = table.runs.partition_point(|run| run.first_offset < base_offset);
            runs = table.runs.get(first..).unwrap_or_default();
            rows = &table.rows;
        }

        BatchItems {
            records: self.records(),
            runs,
            rows,
            file: self.record_buffer_bytes(),
            buffer: self.record_buffer(),
            batch_position: self.position().0,
            base_offset,
            record_count: self.header.record_count,
        }
    }

    /// Its records, of which partition changes may be left out.
    pub(crate) fn records_beside_changes(
        &self,
    ) -> impl Iterator<Item = Result<Record<'a>, RecordError>> + use<'a> {
        self.items().filter_map(|item| match item {
            Ok(BatchItem::Changes(_)) => None,
            Ok(BatchItem::Record(record)) => Some(Ok(record)),
            Err(error) => Some(Err(error)),
        })
    }

    fn change_table(&self) -> Option<&'a ChangeTable> {
        if self.in_snapshot() || !self.log.uses_only_builtin_schemas() {
            return None;
        }
        self.block_facts()?.partition_changes.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::{Log, LogOptions};
    use std::path::Path;

    #[test]
    fn runs_stand_for_exactly_their_records() {
        // Only a segment of at least `MIN_FILE_SIZE` has blocks.
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let sample = samples.join("demo/controller-3001/__cluster_metadata-0");
        let log = Log::open(&sample, &LogOptions::default()).unwrap();
        log.decode_partition_changes_before(Offset(i64::MAX));

        let mut changes_in_runs = 0usize;
        for batch in log.batches() {
            let mut records = batch.records().map(Result::unwrap);
            for item in batch.items() {
                match item.unwrap() {
                    BatchItem::Changes(run) => {
                        let covered = Vec::from_iter(records.by_ref().take(run.rows.len()));
                        assert_run_equals(run, &covered);
                        changes_in_runs = changes_in_runs.saturating_add(covered.len());
                    }
                    BatchItem::Record(record) => {
                        assert_eq!(record.reference, records.next().unwrap().reference);
                    }
                }
            }
            assert!(records.next().is_none());
        }
        assert!(changes_in_runs > 100, "{changes_in_runs}");
    }

    fn assert_run_equals(run: ChangeRun<'_>, records: &[Record<'_>]) {
        assert_eq!(run.first_offset, records.first().unwrap().offset);
        assert_eq!(run.byte_count, records.iter().map(|it| u64::from(it.length)).sum::<u64>());
        assert_eq!(run.changes().count(), records.len());

        let values = |it: PartitionChangeRecord<'_>| {
            let lists = [it.isr, it.replicas, it.adding_replicas, it.eligible_leader_replicas];
            let lists = lists.map(|list| list.value().map(|brokers| brokers.to_vec()));
            (it.topic_id, it.partition_id, it.leader.value(), lists)
        };
        for (change, record) in run.changes().zip(records) {
            let (version, decoded) = record::read_partition_change_fast(change.value).unwrap();
            assert_eq!((change.handle, Some(change.value)), (record.reference, record.value));
            assert_eq!((run.version, values(change.record().unwrap())), (version, values(decoded)));
        }
    }
}
