//! The walk over batches and records that all output formats share. It decodes and filters records
//! and collects defects.

use super::filter::RecordFilter;
use super::formatter::{LineCache, RecordFormatter};
use crate::base::error::Location;
use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::{Defect, Defects};
use crate::base::sort::sort_by_key;
use crate::log::{Batch, Log, LogFile, Record, slice_or_empty};
use crate::model::KnownSubjects;
use crate::record::{AccessControlEntryRecord, DelegationTokenRecord, TopicRecord};
use crate::render::formats::parallel::{CHUNK_BYTES, format_chunks_in_parallel, new_chunk_buffer};
use crate::render::records::transactions::Transactions;
use crate::render::records::{RecordContent, RecordContext};
use itertools::Itertools as _;
use std::io::{self, Write};
use std::mem::take;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// The most records that are framed before they are formatted.
const MAX_PENDING_RECORDS: usize = 1 << 16;
/// Up to this many records are not worth other threads.
const MAX_SINGLE_THREAD_RECORDS: usize = 1 << 8;

/// An output format and its destination.
pub(crate) struct Printer<'o> {
    pub(crate) formatter: Box<dyn RecordFormatter>,
    pub(crate) out: &'o mut dyn Write,
    buffer: String,
}

impl<'o> Printer<'o> {
    pub(crate) fn new(formatter: Box<dyn RecordFormatter>, out: &'o mut dyn Write) -> Self {
        Self { formatter, out, buffer: String::new() }
    }

    pub(crate) fn emit(
        &mut self,
        write: impl FnOnce(&mut dyn RecordFormatter, &mut String),
    ) -> io::Result<()> {
        self.buffer.clear();
        write(&mut *self.formatter, &mut self.buffer);
        self.out.write_all(self.buffer.as_bytes())
    }
}

/// The result of a walk.
#[derive(Debug, Default)]
pub(crate) struct WalkSummary {
    /// Defects found in any record, shown or not.
    pub(crate) defects: Defects,
    /// How many records were shown.
    pub(crate) shown_count: u64,
    /// How many were not, because the ACL or token that they remove is unknown.
    pub(crate) unknown_removal_count: u64,
}

/// The bytes after the last batch of a file.
fn bytes_after_last_batch<'l>(log: &'l Log, file: &LogFile) -> &'l [u8] {
    slice_or_empty(log.buffers().bytes(file.buffer), file.last_batch_end.0, file.size)
}

/// A record's byte position and index in its batch, and the index of its transaction.
type PendingRecord = ((usize, u32), Option<usize>);

/// One pass over batches, which prints the selected records.
pub(crate) struct RecordWalker<'w, 'l, 'o> {
    context: FormatContext<'w, 'l>,
    next_transaction: usize,
    current_transaction: Option<usize>,
    printer: &'w mut Printer<'o>,
    summary: WalkSummary,
    // An idle cluster writes a million batches with one record each, so they share these buffers.
    pending: Vec<PendingRecord>,
    chunk: Chunk,
}

impl<'w, 'l, 'o> RecordWalker<'w, 'l, 'o> {
    pub(crate) fn new(
        topic_names: KnownSubjects<'l>,
        filter: &'w RecordFilter,
        transactions: &'w Transactions,
        printer: &'w mut Printer<'o>,
    ) -> Self {
        // While following, a transaction may have begun before the first batch.
        let is_open = transactions.starts_in_open_transaction;
        Self {
            context: FormatContext { topic_names, transactions, filter },
            next_transaction: usize::from(is_open),
            current_transaction: is_open.then_some(0),
            printer,
            summary: WalkSummary::default(),
            pending: Vec::new(),
            chunk: Chunk::default(),
        }
    }

    /// Prints whole files.
    pub(crate) fn print_files(
        mut self,
        log: &'l Log,
        files: &'l [LogFile],
    ) -> io::Result<WalkSummary> {
        let mut by_file = log.defects().by_file();
        for file in files {
            self.printer.emit(|formatter, out| formatter.begin_file(file, out))?;
            let mut defects = by_file.remove(&Some(&*file.path)).unwrap_or_default();
            sort_by_key(&mut defects, |defect| defect.location.position);
            let mut defects = defects.into_iter().peekable();
            for batch in log.file_batches(file) {
                let is_before_batch =
                    |defect: &&Defect| defect.location.position <= Some(batch.position());
                self.print_defects_if_unfiltered(defects.peeking_take_while(is_before_batch))?;
                self.walk_batch(&batch)?;
            }
            self.print_defects_if_unfiltered(defects)?;
            self.printer.emit(|formatter, out| {
                formatter.end_file(file, bytes_after_last_batch(log, file), out)
            })?;
        }
        Ok(self.summary)
    }

    /// Prints the newly appended batches, given by their indexes, and the new byte-level defects.
    pub(crate) fn print_appended(
        mut self,
        log: &'l Log,
        batches: Range<usize>,
        defects: &[Defect],
        mut last_shown_file: Option<Arc<Path>>,
    ) -> io::Result<WalkSummary> {
        let file_of = |path: &Path| log.segments().iter().find(|file| *file.path == *path);
        let mut defects = defects.iter().peekable();
        for batch in batches.filter_map(|index| log.batch(index)) {
            let file = batch.file;
            if last_shown_file.as_ref() != Some(&file.path) {
                if let Some(before) = last_shown_file.as_deref().and_then(file_of) {
                    self.printer.emit(|formatter, out| {
                        formatter.end_file(before, bytes_after_last_batch(log, before), out)
                    })?;
                }
                self.printer.emit(|formatter, out| formatter.begin_file(file, out))?;
                last_shown_file = Some(Arc::clone(&file.path));
            }
            let is_before_batch = |defect: &&Defect| {
                defect.location.file.as_ref() == Some(&file.path)
                    && defect.location.position <= Some(batch.position())
            };
            self.print_defects_if_unfiltered(defects.peeking_take_while(is_before_batch))?;
            self.walk_batch(&batch)?;
        }
        self.print_defects_if_unfiltered(defects)?;
        Ok(self.summary)
    }

    fn print_defects_if_unfiltered<'d>(
        &mut self,
        defects: impl Iterator<Item = &'d Defect>,
    ) -> io::Result<()> {
        if self.context.filter.matches_everything() {
            for defect in defects {
                self.printer.emit(|formatter, out| formatter.write_defect(defect, out))?;
            }
        }
        Ok(())
    }

    fn walk_batch(&mut self, batch: &Batch<'l>) -> io::Result<()> {
        let mut is_batch_printed = self.context.filter.matches_everything();
        if is_batch_printed {
            self.printer.emit(|formatter, out| formatter.begin_batch(batch, out))?;
        }
        let mut records = batch.records();
        while let (position, Some(record)) = (records.resume_point(), &records.next()) {
            match record {
                Ok(record) => {
                    self.track_names(batch, record);
                    let transaction = self.track_transaction(record);
                    self.pending.push((position, transaction));
                    if self.pending.len() == MAX_PENDING_RECORDS {
                        self.print_pending(batch, &mut is_batch_printed)?;
                    }
                }
                // Legacy batches are already reported as a defect, and their records are not read.
                Err(_) if batch.header.magic < 2 => {}
                Err(fault) => {
                    self.print_pending(batch, &mut is_batch_printed)?;
                    if batch.is_trusted() || (batch.may_be_applied() && !batch.is_truncated()) {
                        self.summary.defects.push(batch.record_error_defect(fault));
                    }
                    if is_batch_printed {
                        self.printer.emit(|formatter, out| {
                            formatter.write_record_error(batch, fault, out)
                        })?;
                    }
                }
            }
        }
        self.print_pending(batch, &mut is_batch_printed)
    }

    /// Formats the pending records on all cores, and prints them in order.
    fn print_pending(
        &mut self,
        batch: &Batch<'l>,
        has_printed_header: &mut bool,
    ) -> io::Result<()> {
        let context = &self.context;
        let pending = self.pending.as_slice();
        let mut print = |printer: &mut Printer<'_>, chunk: &mut Chunk| -> io::Result<()> {
            if !chunk.defects.is_empty() {
                self.summary.defects.extend(take(&mut chunk.defects));
            }
            self.summary.shown_count += take(&mut chunk.shown_count);
            self.summary.unknown_removal_count += take(&mut chunk.unknown_removal_count);
            for part in chunk.parts.drain(..) {
                if !std::mem::replace(has_printed_header, true) {
                    printer.emit(|formatter, out| formatter.begin_batch(batch, out))?;
                }
                match part {
                    ChunkPart::Lines(range) => {
                        printer.emit(|formatter, out| formatter.flush_folded(out))?;
                        printer.out.write_all(&chunk.text.as_bytes()[range])?;
                    }
                    ChunkPart::Folded(offset, time) => {
                        printer.formatter.add_folded_record(offset, time)
                    }
                }
            }
            chunk.text.clear();
            Ok(())
        };

        if pending.len() > MAX_SINGLE_THREAD_RECORDS && !batch.header.is_control() {
            let formatter = self.printer.formatter.clone_for_thread();
            let make = |rows: Range<usize>| {
                let mut chunk = Chunk { text: new_chunk_buffer(&rows), ..Chunk::default() };
                let end = context.fill_chunk(&mut chunk, &*formatter, batch, pending, rows);
                (chunk, end)
            };
            format_chunks_in_parallel(0..pending.len(), &make, &mut |mut chunk, _| {
                print(self.printer, &mut chunk)
            })?;
        } else {
            let mut next = 0;
            while next < pending.len() {
                let formatter = &*self.printer.formatter;
                let rows = next..pending.len();
                next = context.fill_chunk(&mut self.chunk, formatter, batch, pending, rows);
                print(self.printer, &mut self.chunk)?;
            }
        }
        self.pending.clear();
        Ok(())
    }

    /// Remembers what later records name only by its ID.
    fn track_names(&mut self, batch: &Batch<'l>, record: &Record<'l>) {
        let is_needed = match record.api_key() {
            Some(TopicRecord::API_KEY) => true,
            Some(AccessControlEntryRecord::API_KEY | DelegationTokenRecord::API_KEY) => {
                self.context.filter.object.is_some()
            }
            _ => false,
        };
        if is_needed
            && (batch.is_trusted() || batch.may_be_applied())
            && let Some(record) = RecordContent::decode(batch, record).metadata_record()
        {
            self.context.topic_names.insert(record);
        }
    }

    /// Advances transaction tracking to `record` and returns the index of its transaction.
    fn track_transaction(&mut self, record: &Record<'_>) -> Option<usize> {
        let transactions = self.context.transactions;
        if transactions.get(self.next_transaction).is_some_and(|t| t.begin == record.reference) {
            self.current_transaction = Some(self.next_transaction);
            self.next_transaction += 1;
        }
        let transaction = self.current_transaction;
        if transaction
            .and_then(|n| transactions.get(n))
            .is_some_and(|t| t.end.record() == Some(record.reference))
        {
            self.current_transaction = None;
        }
        transaction
    }
}

/// The output and defects of one chunk of records.
#[derive(Default)]
struct Chunk {
    text: String,
    parts: Vec<ChunkPart>,
    defects: Defects,
    shown_count: u64,
    unknown_removal_count: u64,
}

enum ChunkPart {
    /// A range of the text.
    Lines(Range<usize>),
    /// A record folded into a count.
    Folded(Offset, Timestamp),
}

/// The context shared by the threads that format records.
struct FormatContext<'w, 'l> {
    topic_names: KnownSubjects<'l>,
    transactions: &'w Transactions,
    filter: &'w RecordFilter,
}

impl<'l> FormatContext<'_, 'l> {
    /// Formats at least the first of `rows`, and returns where it stopped.
    fn fill_chunk(
        &self,
        chunk: &mut Chunk,
        formatter: &dyn RecordFormatter,
        batch: &Batch<'l>,
        all: &[PendingRecord],
        rows: Range<usize>,
    ) -> usize {
        let pending = &all[rows.clone()];
        let mut cache = LineCache::default();
        let (position, index) = pending.first().map(|(position, _)| *position).unwrap_or_default();
        let mut records = batch.records().resume_at(position, index);
        for (row, (_, transaction)) in rows.clone().zip(pending) {
            if let Some(ChunkPart::Lines(lines)) = chunk.parts.last()
                && lines.len() >= CHUNK_BYTES
            {
                return row;
            }
            let Some(Ok(record)) = &records.next() else { break };
            let content = RecordContent::decode(batch, record);
            if batch.is_trusted() || batch.may_be_applied() {
                let location =
                    || Location::new(&batch.file.path, record.reference.position(), record.offset);
                if let Some(defect) = content.defect(location) {
                    chunk.defects.push(defect);
                }
            }
            let transaction = transaction.and_then(|n| self.transactions.get(n));
            let context = RecordContext {
                batch,
                record,
                content: &content,
                topic_names: &self.topic_names,
                transaction,
            };
            if self.filter.matches(&context) {
                chunk.add(&context, formatter, &mut cache);
            } else if self.filter.may_match_removal(&context) {
                chunk.unknown_removal_count += 1;
            }
        }
        rows.end
    }
}

impl Chunk {
    fn add(
        &mut self,
        context: &RecordContext<'_, '_>,
        formatter: &dyn RecordFormatter,
        cache: &mut LineCache,
    ) {
        self.shown_count += 1;
        if formatter.is_folded(context) {
            self.parts.push(ChunkPart::Folded(context.record.offset, context.record.timestamp));
            return;
        }

        let start = self.text.len();
        formatter.write_record(context, cache, &mut self.text);
        match self.parts.last_mut() {
            Some(ChunkPart::Lines(lines)) => lines.end = self.text.len(),
            _ => self.parts.push(ChunkPart::Lines(start..self.text.len())),
        }
    }
}
