//! The walk over batches and records that all output formats share. It decodes and filters records and collects
//! defects.

use super::jsonl::Repeats;
use super::select::Selection;
use crate::cli::pieces::{LONG, in_order, room_for};
use crate::error::Place;
use crate::ids::{Offset, Timestamp};
use crate::image::Image;
use crate::log::{Batch, Diverged, Log, LogFile, Record, RecordFault};
use crate::model::TopicNames;
use crate::problem::{Defect, Defects};
use crate::record::{Frame, TopicRecord};
use crate::record_text::transactions::Transactions;
use crate::record_text::{Content, Step};
use std::io::{self, Write};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// The most records that are framed before they are formatted.
const AT_ONCE: usize = 1 << 16;
/// Up to this many records are not worth other threads.
const FEW: usize = 1 << 8;

/// An output format, with a callback for each item of the walk.
pub(super) trait Form: Sync {
    /// A copy with which other threads format metadata records while this one prints.
    fn fork(&self) -> Box<dyn Form>;
    /// Called at the start of a file.
    fn file(&mut self, _: &LogFile, _: &mut String) {}
    /// Called at the start of a batch that is shown.
    fn batch(&mut self, _: &Batch<'_>, _: &mut String) {}
    /// Formats a record. Called from many threads, so it must not depend on the previous record.
    fn record(&self, step: &Step<'_, '_>, repeats: &mut Repeats, out: &mut String);
    /// Whether a record is folded into a count instead of getting its own line.
    fn is_counted(&self, _: &Step<'_, '_>) -> bool {
        false
    }
    /// Called for each folded record.
    fn count(&mut self, _: Offset, _: Timestamp) {}
    /// Called before a run of record lines.
    fn before_lines(&mut self, _: &mut String) {}
    /// Called for an unreadable record, or records that do not match the batch header.
    fn fault(&mut self, _: &Batch<'_>, _: &RecordFault, _: &mut String) {}
    /// Called for a byte-level defect, at its position between batches.
    fn defect(&mut self, _: &Defect, _: &mut String) {}
    /// Called at the end of a file, with the bytes after its last batch.
    fn file_end(&mut self, _: &LogFile, _tail: &[u8], _: &mut String) {}
    /// Called when the followed log is truncated or replaced, which invalidates the output from that offset on.
    fn parted(&mut self, parted: &Diverged, out: &mut String);
    /// Called after the last item.
    fn finish(&mut self, _: &mut String) {}
}

/// An output format and its destination.
pub(super) struct Printer<'o> {
    pub(super) form: Box<dyn Form>,
    pub(super) out: &'o mut dyn Write,
}

impl Printer<'_> {
    pub(super) fn say(&mut self, tell: impl FnOnce(&mut dyn Form, &mut String)) -> io::Result<()> {
        let mut text = String::new();
        tell(&mut *self.form, &mut text);
        self.out.write_all(text.as_bytes())
    }
}

/// The result of a walk.
#[derive(Debug, Default)]
pub(super) struct Walked {
    /// Defects found in any record, shown or not.
    pub(super) defects: Defects,
    /// How many records were shown.
    pub(super) shown: u64,
}

/// Prints the selected records of `files`. Returns their count and the defects found.
pub(super) fn walk<'l>(
    log: &'l Log,
    files: &[&'l LogFile],
    selection: &Selection,
    transactions: &Transactions,
    to: &mut Printer<'_>,
) -> io::Result<Walked> {
    let mut walk = Walk::new(TopicNames::default(), selection, transactions, to);
    let mut by_file = log.defects().by_file();
    for file in files {
        let defects = by_file.remove(&Some(&**file.path()));
        walk.file(log, file, defects.unwrap_or_default())?;
    }
    Ok(walk.walked)
}

/// The newly appended part of a log.
pub(super) struct Growth<'l> {
    pub(super) log: &'l Log,
    /// The image before the new batches.
    pub(super) before: &'l Image,
    /// The indexes of the new batches.
    pub(super) batches: Range<usize>,
    /// The file that was shown last.
    pub(super) last: Option<Arc<Path>>,
    /// The new byte-level defects.
    pub(super) defects: &'l [Defect],
}

/// Continues a walk over the newly appended batches.
pub(super) fn walk_on<'l>(
    growth: &Growth<'l>,
    selection: &Selection,
    transactions: &Transactions,
    to: &mut Printer<'_>,
) -> io::Result<Walked> {
    let mut walk = Walk::new(TopicNames::of(growth.before), selection, transactions, to);
    walk.enter_open();
    let files = growth.log.segments().iter();
    let file_of = |path: &Path| files.clone().find(|file| **file.path() == *path);
    let mut last = growth.last.clone();
    let mut defects = growth.defects.iter().peekable();
    for batch in growth.batches.clone().filter_map(|index| growth.log.batch(index)) {
        let file = batch.file();
        if last.as_ref() != Some(file.path()) {
            if let Some(before) = last.as_deref().and_then(file_of) {
                walk.to.say(|form, out| form.file_end(before, tail(growth.log, before), out))?;
            }
            walk.to.say(|form, out| form.file(file, out))?;
            last = Some(Arc::clone(file.path()));
        }
        let here =
            |f: &&Defect| f.place.file.as_ref() == Some(file.path()) && f.place.position <= Some(batch.position());
        while let Some(defect) = defects.next_if(here) {
            walk.defect(defect)?;
        }
        walk.batch(&batch)?;
    }
    for defect in defects {
        walk.defect(defect)?;
    }
    Ok(walk.walked)
}

/// The bytes after the last batch of a file.
fn tail<'l>(log: &'l Log, file: &LogFile) -> &'l [u8] {
    let bytes = log.source().bytes(file.buffer());
    let place = |position: u64| usize::try_from(position).unwrap_or(usize::MAX);
    let tail = place(file.read_to().0)..place(file.size());
    bytes.get(tail).unwrap_or_default()
}

/// A record's byte position and index in its batch, and the index of its transaction.
type Framed = ((usize, u32), Option<usize>);

struct Walk<'w, 'l, 'o> {
    names: TopicNames<'l>,
    transactions: &'w Transactions,
    next_transaction: usize,
    within: Option<usize>,
    selection: &'w Selection,
    to: &'w mut Printer<'o>,
    walked: Walked,
}

impl<'w, 'l, 'o> Walk<'w, 'l, 'o> {
    fn new(
        names: TopicNames<'l>,
        selection: &'w Selection,
        transactions: &'w Transactions,
        to: &'w mut Printer<'o>,
    ) -> Self {
        Self { names, transactions, next_transaction: 0, within: None, selection, to, walked: Walked::default() }
    }

    /// Enters the transaction that was open before the first batch, if any.
    fn enter_open(&mut self) {
        if self.transactions.begins_open() {
            self.within = Some(0);
            self.next_transaction = 1;
        }
    }

    fn file(&mut self, log: &'l Log, file: &'l LogFile, mut defects: Vec<&Defect>) -> io::Result<()> {
        self.to.say(|form, out| form.file(file, out))?;
        defects.sort_by_key(|f| f.place.position);
        let mut defects = defects.into_iter().peekable();
        for batch in log.batches_of(file) {
            while let Some(defect) = defects.next_if(|f| f.place.position <= Some(batch.position())) {
                self.defect(defect)?;
            }
            self.batch(&batch)?;
        }
        for defect in defects {
            self.defect(defect)?;
        }
        self.to.say(|form, out| form.file_end(file, tail(log, file), out))
    }

    /// Prints a byte-level defect, unless records are being filtered.
    fn defect(&mut self, defect: &Defect) -> io::Result<()> {
        if self.selection.is_all() {
            self.to.say(|form, out| form.defect(defect, out))?;
        }
        Ok(())
    }

    fn batch(&mut self, batch: &Batch<'l>) -> io::Result<()> {
        let mut begun = self.selection.is_all();
        if begun {
            self.to.say(|form, out| form.batch(batch, out))?;
        }
        let mut some: Vec<Framed> = Vec::new();
        let mut records = batch.records();
        while let (at, Some(record)) = (records.next_at(), &records.next()) {
            match record {
                Ok(record) => {
                    self.learn(batch, record);
                    let within = self.enter(record);
                    some.push((at, within));
                    if some.len() == AT_ONCE {
                        self.records(batch, &some, &mut begun)?;
                        some.clear();
                    }
                }
                // Legacy batches are already reported as a defect, and their records are not read.
                Err(_) if batch.header().magic < 2 => {}
                Err(fault) => {
                    self.records(batch, &some, &mut begun)?;
                    some.clear();
                    if batch.is_trusted() || (batch.counts() && !batch.is_cut()) {
                        self.walked.defects.push(batch.fault(fault));
                    }
                    if begun {
                        self.to.say(|form, out| form.fault(batch, fault, out))?;
                    }
                }
            }
        }
        self.records(batch, &some, &mut begun)
    }

    /// Formats records on all cores, and prints them in order.
    fn records(&mut self, batch: &Batch<'l>, some: &[Framed], begun: &mut bool) -> io::Result<()> {
        let teller = Teller { names: &self.names, transactions: self.transactions, selection: self.selection };
        let mut print = |to: &mut Printer<'_>, Told { parts, defects, shown, .. }| {
            self.walked.defects.extend(defects);
            self.walked.shown = self.walked.shown.saturating_add(shown);
            for part in parts {
                if !std::mem::replace(begun, true) {
                    to.say(|form, out| form.batch(batch, out))?;
                }
                match part {
                    Part::Lines(lines) => {
                        to.say(|form, out| form.before_lines(out))?;
                        to.out.write_all(lines.as_bytes())?;
                    }
                    Part::Counted(offset, time) => to.form.count(offset, time),
                }
            }
            Ok(())
        };
        if some.len() > FEW && !batch.header().is_control() {
            let form = self.to.form.fork();
            let make = |rows| teller.tell(&*form, batch, some, rows);
            return in_order(0..some.len(), &make, &mut |told, _| print(self.to, told));
        }
        let mut next = 0;
        while next < some.len() {
            let (told, end) = teller.tell(&*self.to.form, batch, some, next..some.len());
            print(self.to, told)?;
            next = end;
        }
        Ok(())
    }

    /// Remembers the name from a TopicRecord.
    fn learn(&mut self, batch: &Batch<'l>, record: &Record<'l>) {
        let frame = Frame::parse(record.value().unwrap_or_default());
        if frame.is_ok_and(|frame| frame.api_key == TopicRecord::API_KEY)
            && (batch.is_trusted() || batch.counts())
            && let Some(record) = Content::of(batch, record).record()
        {
            self.names.learn(record);
        }
    }

    /// Advances transaction tracking to `record` and returns the index of its transaction.
    fn enter(&mut self, record: &Record<'_>) -> Option<usize> {
        let next = self.transactions.get(self.next_transaction);
        if next.is_some_and(|t| t.begin == record.reference()) {
            self.within = Some(self.next_transaction);
            self.next_transaction = self.next_transaction.saturating_add(1);
        }
        let within = self.within;
        if within.and_then(|n| self.transactions.get(n)).is_some_and(|t| t.end == Some(record.reference())) {
            self.within = None;
        }
        within
    }
}

/// The output and defects of one chunk of records.
#[derive(Default)]
struct Told {
    /// An empty buffer for the first lines.
    spare: String,
    repeats: Repeats,
    parts: Vec<Part>,
    defects: Defects,
    shown: u64,
}

enum Part {
    Lines(String),
    /// A record folded into a count.
    Counted(Offset, Timestamp),
}

/// The context shared by the threads that format records.
struct Teller<'w, 'l> {
    names: &'w TopicNames<'l>,
    transactions: &'w Transactions,
    selection: &'w Selection,
}

impl<'l> Teller<'_, 'l> {
    /// Formats at least the first of `rows`, and returns where it stopped.
    fn tell(&self, form: &dyn Form, batch: &Batch<'l>, all: &[Framed], rows: Range<usize>) -> (Told, usize) {
        let some = all.get(rows.clone()).unwrap_or_default();
        let mut told = Told { spare: room_for(&rows), ..Told::default() };
        let in_checkpoint = batch.in_checkpoint().then(|| {
            let file = batch.file();
            let end = file.kind().end().map_or(Offset(-1), |end| end.plus(-1));
            (end, file.header_time())
        });
        let (at, index) = some.first().map(|(at, _)| *at).unwrap_or_default();
        let mut records = batch.records().from(at, index);
        for (row, (_, within)) in rows.clone().zip(some) {
            if matches!(told.parts.last(), Some(Part::Lines(lines)) if lines.len() >= LONG) {
                return (told, row);
            }
            let Some(Ok(record)) = &records.next() else { break };
            let content = Content::of(batch, record);
            if batch.is_trusted() || batch.counts() {
                let place = || {
                    Place::file(Arc::clone(batch.file().path()))
                        .at(record.reference().position())
                        .offset(record.offset())
                };
                if let Some(defect) = content.defect(place) {
                    told.defects.push(defect);
                }
            }
            let (offset, time) = match in_checkpoint {
                Some((end, time)) => (end, time.unwrap_or(record.timestamp())),
                None => (record.offset(), record.timestamp()),
            };
            let step = Step {
                batch,
                record,
                content: &content,
                names: self.names,
                within: within.and_then(|n| self.transactions.get(n)),
                offset,
                time,
            };
            if self.selection.wants(&step) {
                told.add(&step, form);
            }
        }
        (told, rows.end)
    }
}

impl Told {
    fn add(&mut self, step: &Step<'_, '_>, form: &dyn Form) {
        self.shown = self.shown.saturating_add(1);
        if form.is_counted(step) {
            self.parts.push(Part::Counted(step.record.offset(), step.record.timestamp()));
        } else if let Some(Part::Lines(lines)) = self.parts.last_mut() {
            form.record(step, &mut self.repeats, lines);
        } else {
            let mut lines = std::mem::take(&mut self.spare);
            form.record(step, &mut self.repeats, &mut lines);
            self.parts.push(Part::Lines(lines));
        }
    }
}
