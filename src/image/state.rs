//! The result of one pass over a log: the image, record counts and defects.

use super::observer::{Changes, Hears, NoObserver, Observer, OneByOne};
use super::reader::{Learnt, Reader};
use super::replay::{Replay, Transaction, TransactionEnd};
use super::tally::Tally;
use super::unapplied::Unapplied;
use super::{Change, Image, Progress, Provenance};
use super::{parallel, root_cause};
use crate::log::Log;
use crate::problem::{Code, Defects, Problem, Problems};
use crate::record::Reading;
use crate::source::RecordRef;
use std::ops::Range;
use std::sync::Arc;

/// An image, with everything collected while reading it.
#[derive(Clone, Debug)]
pub struct State {
    image: Image,
    transactions: Vec<Transaction>,
    defects: Defects,
    diagnosed: Vec<Problem>,
    checkpoint: Tally,
    log: Tally,
    unapplied: Unapplied,
}

impl State {
    /// Reads all of a log.
    pub fn read(log: Arc<Log>) -> Self {
        Self::read_with(log, NoObserver, |_| true)
    }

    /// Reads a log, applying only the records that `takes` accepts. Partitions bypass the filter. Defects are reported
    /// as in [`State::read`].
    pub fn read_taking(log: Arc<Log>, takes: fn(&Reading<'_>) -> bool) -> Self {
        Self::read_with(log, NoObserver, takes)
    }

    /// Reads all of a log and hands each change to `watch`, in the order in which they take effect.
    pub fn read_watched(log: Arc<Log>, watch: &mut dyn FnMut(RecordRef, &Change)) -> Self {
        Self::read_with(log, Changes(watch), |_| true)
    }

    fn read_with(log: Arc<Log>, observer: impl Observer, takes: fn(&Reading<'_>) -> bool) -> Self {
        let mut pass = Pass::taking(&log, observer, takes);
        pass.read_all();
        pass.finish()
    }

    pub fn image(&self) -> &Image {
        &self.image
    }

    /// Transactions in the order they began; one that is open comes last.
    pub fn transactions(&self) -> &[Transaction] {
        &self.transactions
    }

    /// The transaction that is open at the end.
    pub fn open_transaction(&self) -> Option<&Transaction> {
        self.transactions.last().filter(|t| t.end == TransactionEnd::Open)
    }

    /// All defects: damage, and records that could not be decoded or applied.
    pub fn defects(&self) -> &Defects {
        &self.defects
    }

    /// Adds the defects from another pass over the same files.
    pub fn add_defects(&mut self, defects: Defects) {
        self.defects.extend(defects);
    }

    /// The same state with the problems of a diagnosis in place of its defects, for views that list them.
    pub fn with_problems(&self, problems: &Problems) -> Self {
        let defects = problems.kept().iter().map(|problem| problem.defect.clone()).collect();
        Self { defects, diagnosed: problems.kept().into(), ..self.clone() }
    }

    /// What [`Self::with_problems`] supplied, in the order of [`Self::defects`]. Otherwise empty.
    pub fn diagnosed(&self) -> &[Problem] {
        &self.diagnosed
    }

    /// Records from a newer Kafka that could not be applied. If there are any, the state is incomplete.
    pub fn unapplied(&self) -> &Unapplied {
        &self.unapplied
    }

    /// Record counts of the snapshot.
    pub fn checkpoint_tally(&self) -> &Tally {
        &self.checkpoint
    }

    /// Record counts of the segments, including those older than the snapshot.
    pub fn log_tally(&self) -> &Tally {
        &self.log
    }
}

/// One pass over a log.
pub struct Pass<'a, O> {
    log: &'a Log,
    reader: Reader<'a, O>,
    replay: Replay,
}

/// A pass suspended between two records. It can resume when the log has grown.
#[derive(Clone, Debug)]
pub(super) struct Paused {
    learnt: Learnt,
    replay: Replay,
}

impl Paused {
    /// Creates a pass positioned before the first record.
    pub(super) fn new(log: &Arc<Log>, takes: fn(&Reading<'_>) -> bool) -> Self {
        let mut replay = Replay::new(Image::empty(log.clone()));
        if let Some(provenance) = checkpoint_provenance(log) {
            replay.reached(provenance);
        }
        Self { learnt: Learnt::nothing(log, takes), replay }
    }

    /// Resumes on the same log, or on a longer version of it.
    pub(super) fn go_on<O: Observer>(mut self, log: &Arc<Log>, observer: O) -> Pass<'_, O> {
        self.replay.go_on(Arc::clone(log));
        Pass { log, reader: Reader::new(log, self.learnt, observer), replay: self.replay }
    }

    pub(super) fn replay(&self) -> &Replay {
        &self.replay
    }
}

impl<'a, O: Observer> Pass<'a, O> {
    /// Creates a pass positioned before the first record.
    pub fn new(log: &'a Arc<Log>, observer: O) -> Self {
        Self::taking(log, observer, |_| true)
    }

    fn taking(log: &'a Arc<Log>, observer: O, takes: fn(&Reading<'_>) -> bool) -> Self {
        Paused::new(log, takes).go_on(log, observer)
    }

    /// Reads all of the log.
    pub fn read_all(&mut self) {
        self.read_batches(0..self.log.batch_count());
    }

    /// Reads the next batches and reports progress in bytes. Returns `false` if cancelled.
    pub fn read_with_progress(&mut self, batches: Range<usize>, progress: &dyn Progress) -> bool {
        let (log, end) = (self.log, batches.end);
        if batches.start == 0 {
            progress.expect(bytes_of(log, 0..log.batch_count()));
        }
        let mut at = batches.start;
        while at < end {
            // Only bulk reading gains from large pieces.
            let is_single = self.reader.observer.hears() == Hears::All;
            let piece = next_piece(log, at, if is_single { at.saturating_add(1) } else { end });
            at = piece.end;
            self.read_batches(piece.clone());
            if !progress.go_on(bytes_of(log, piece)) {
                return false;
            }
        }
        true
    }

    /// Reads batches that directly follow the last one read.
    pub(super) fn read_batches(&mut self, batches: Range<usize>) {
        let (reader, replay) = (&mut self.reader, &mut self.replay);
        let hears = reader.observer.hears();
        let mut take = |item| reader.item(item, replay);
        match hears {
            // Decoding ahead costs memory, while this observer itself may need very little.
            Hears::All => parallel::walk(self.log, batches, false, &mut take),
            Hears::Changes => parallel::read(self.log, batches, false, &mut take),
            Hears::Notable => parallel::read(self.log, batches, true, &mut take),
        }
        replay.catch_up(reader);
    }

    pub fn observer(&mut self) -> &mut O {
        &mut self.reader.observer
    }

    /// The image built so far, and the pending records of any open transaction.
    pub fn replay(&self) -> &Replay {
        &self.replay
    }

    /// Stops, to continue later.
    pub(super) fn pause(self) -> (Paused, O) {
        let paused = Paused { learnt: self.reader.learnt, replay: self.replay };
        (paused, self.reader.observer)
    }

    /// Returns the state after also reading the batches from index `rest` on, filtered by `takes`.
    pub fn end_taking(&self, rest: usize, takes: fn(&Reading<'_>) -> bool) -> State {
        let log = Arc::clone(self.replay.image().log());
        let mut learnt = self.reader.learnt.clone();
        learnt.takes = takes;
        let mut pass = Paused { learnt, replay: self.replay.clone() }.go_on(&log, OneByOne);
        pass.read_batches(rest..log.batch_count());
        pass.finish()
    }

    /// Returns the resulting state.
    pub fn finish(self) -> State {
        self.finish_with().0
    }

    /// Returns the resulting state and the observer.
    pub fn finish_with(mut self) -> (State, O) {
        let (image, transactions) = self.replay.finish();
        self.reader.closing_defects(&image, &transactions);
        let Learnt { defects: read, checkpoint, tally, mut unapplied, .. } = self.reader.learnt;
        let mut defects = self.log.defects().clone();
        defects.extend(read);
        root_cause::settle(&mut defects, &image);
        // Confluent Server writes records that Kafka does not know.
        if image.features().confluent().is_some() {
            unapplied = Unapplied::default();
            defects.make_remarks(&[Code::UnknownRecordType, Code::UnknownRecordVersion]);
            // It keeps its level in confluent.metadata.version.
            defects.retain_codes(|code| !matches!(code, Code::UnsupportedLevel | Code::NoMetadataVersion));
        }
        let state = State { image, transactions, defects, diagnosed: Vec::new(), checkpoint, log: tally, unapplied };
        (state, self.reader.observer)
    }
}

/// The batches to read from index `at` before the next cancellation check.
pub(super) fn next_piece(log: &Log, at: usize, end: usize) -> Range<usize> {
    /// Snapshot batches can be 8 MiB each.
    const IN_CHECKPOINT: usize = 16;
    const IN_LOG: usize = 1024;
    let piece = match log.batch(at).is_some_and(|batch| batch.in_checkpoint()) {
        true => IN_CHECKPOINT,
        false => IN_LOG,
    };
    at..at.saturating_add(piece).min(end)
}

/// The total size of the batches in bytes.
pub(super) fn bytes_of(log: &Log, batches: Range<usize>) -> usize {
    let batches = batches.filter_map(|place| log.batch(place));
    let lengths = batches.map(|batch| batch.header().length as usize);
    lengths.fold(0, usize::saturating_add)
}

fn checkpoint_provenance(log: &Log) -> Option<Provenance> {
    let file = log.checkpoint()?;
    Some(Provenance {
        // A renamed snapshot does not say where it ends, but its header still has the time.
        offset: file.kind().end().map_or(Provenance::EMPTY.offset, |end| end.plus(-1)),
        epoch: file.kind().epoch()?,
        time: file.header_time().unwrap_or_default(),
    })
}
