//! The result of one pass over a log: the image, record counts and defects.

use super::context::{ReplayContext, ReplayResult};
use super::lost_records;
use super::observer::{ChangeCallback, EventFilter, NoDeferralObserver, NoObserver, Observer};
use super::tally::{Tally, TypeTally};
use super::transactions::ImageBuilder;
use super::unapplied::NewerKafkaRecords;
use crate::base::answer::{Answer, Conclusion, Doubt};
use crate::base::ids::Position;
use crate::base::problem::{Defect, Defects, Problem, Problems};
use crate::image::checks::{defect_refinement, final_state};
use crate::image::state_machine::transaction::{Transaction, TransactionEnd};
use crate::image::{Change, Image, Needs, Progress, Provenance, StandIns};
use crate::log::writer::BatchWriter;
use crate::log::{Break, HEADER_SIZE, Log, TrustMode};
use crate::record::{self, ControlRecord, ParsedRecord, RecordBuilder};
use crate::source::RecordRef;
use std::ops::Range;
use std::sync::Arc;

/// An image, with everything collected while reading it.
#[derive(Clone, Debug)]
pub struct State {
    image: Image,
    transactions: Vec<Transaction>,
    /// Shared, because they can take megabytes, and every prediction clones the state.
    defects: Arc<Defects>,
    lost_records: Vec<Defect>,
    diagnosed_problems: Vec<Problem>,
    snapshot_tally: Tally,
    log_tally: Tally,
    newer_kafka_records: NewerKafkaRecords,
    /// Whether it is just what [`State::read`] gives for its log.
    is_as_read: bool,
}

/// A state that the cluster really had, because it was built from one unbroken stretch of the log.
/// Only such a state shows how healthy the cluster was. [`State::unbroken`] alone makes one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UnbrokenState<'a>(&'a State);

impl<'a> UnbrokenState<'a> {
    pub(crate) fn get(self) -> &'a State {
        self.0
    }
}

impl State {
    /// Reads all of a log.
    pub fn read(log: Arc<Log>) -> Self {
        if let Some(state) = Self::take_offered(&log) {
            return state;
        }

        let (mut pass, next_batch) = if log.may_be_rewound() {
            log.reading().count(|counts| counts.replays += 1);
            (ReplayPass::after_snapshot(&log), log.segment_batch_indexes().start)
        } else {
            (ReplayPass::new(&log, NoObserver), 0)
        };
        pass.read_all_but_old_blocks(next_batch);
        Self { is_as_read: true, ..pass.finish() }
    }

    pub(super) fn is_as_read(&self) -> bool {
        self.is_as_read
    }

    /// The same state with another log that has the same key, or with a placeholder.
    pub(crate) fn with_log(mut self, log: Arc<Log>) -> Self {
        self.image.log = log;
        self
    }

    /// Reads a log, applying only the records that `filter` accepts. Partitions bypass the filter.
    /// Defects are reported as in [`State::read`].
    pub(crate) fn read_filtered(log: Arc<Log>, filter: fn(&ParsedRecord<'_>) -> bool) -> Self {
        Self::read_with(log, NoObserver, filter)
    }

    /// Reads all of a log and hands each change to `on_change`, in the order in which they take
    /// effect.
    #[doc(hidden)]
    pub fn read_with_changes(log: Arc<Log>, on_change: &mut dyn FnMut(RecordRef, &Change)) -> Self {
        Self::read_with(log, ChangeCallback(on_change), |_| true)
    }

    fn read_with(
        log: Arc<Log>,
        observer: impl Observer,
        filter: fn(&ParsedRecord<'_>) -> bool,
    ) -> Self {
        let mut pass = ReplayPass::new(&log, observer);
        pass.result.record_filter = filter;
        pass.read_all();
        pass.finish()
    }

    /// The brokers, topics and other objects.
    pub fn image(&self) -> &Image {
        &self.image
    }

    pub(in crate::image) fn into_image(self) -> Image {
        self.image
    }

    /// `None` if it was built across a [`Break`], or if more than credentials and quotas is unknown.
    pub(crate) fn unbroken(&self) -> Option<UnbrokenState<'_>> {
        (Needs::Health.are_met_by(&self.image) && self.find_break().is_none())
            .then_some(UnbrokenState(self))
    }

    /// The break in its log, or one that only the replay shows.
    pub(crate) fn find_break(&self) -> Option<Break> {
        let log = self.image.log();
        let of_log = log.find_break();
        if of_log.is_some() || self.accepts_damage() {
            return of_log;
        }
        self.lost_records.iter().find_map(|defect| lost_records::to_break(defect, log))
    }

    /// Transactions in the order they began; one that is open comes last.
    pub(crate) fn transactions(&self) -> &[Transaction] {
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

    /// The [defects](State::defects) that can make the image wrong: errors in the records that it
    /// was built from, and records that are missing or not understood. Check that there are none
    /// before you rely on it.
    ///
    /// A half-written last batch does not count, since any copy of a running node may end in one.
    /// Neither does an error in the part of the log that the snapshot replaces.
    pub fn damage(&self) -> impl Iterator<Item = &Defect> {
        self.lost_records.iter()
    }

    /// [`State::damage`] as a slice.
    pub(crate) fn lost_records(&self) -> &[Defect] {
        &self.lost_records
    }

    /// Whether records are lost, and the user has not accepted that with `--include-damaged`.
    pub(crate) fn has_unaccepted_damage(&self) -> bool {
        !self.lost_records.is_empty() && !self.accepts_damage()
    }

    /// An answer from this state, which is in doubt if the state has lost records.
    pub(crate) fn answer(&self, conclusion: Conclusion) -> Answer {
        Answer::new(conclusion).with_defects(self.defects()).with_doubts(self.doubt())
    }

    pub(crate) fn doubt(&self) -> Option<Doubt> {
        self.has_unaccepted_damage().then_some(Doubt::LostRecords)
    }

    /// Whether it was read with `--include-damaged`.
    pub(crate) fn accepts_damage(&self) -> bool {
        self.image.log().trust_mode() == TrustMode::AllReadable
    }

    /// Adds the defects from another pass over the same files.
    pub(crate) fn add_defects(&mut self, defects: Defects) {
        self.is_as_read = false;
        Arc::make_mut(&mut self.defects).extend(defects);
    }

    /// The same state with the problems of a diagnosis in place of its defects, for views that list
    /// them.
    pub(crate) fn with_defects_from(&self, problems: Problems) -> Self {
        let defects = problems.stored().iter().map(|problem| problem.defect.clone());
        let defects = Arc::new(defects.collect());
        let diagnosed_problems = problems.into_stored();
        Self { defects, diagnosed_problems, is_as_read: false, ..self.clone() }
    }

    /// The state after records that no file has, and which so have no origin. `None` if one of them
    /// cannot be encoded or applied.
    pub(crate) fn with_records(&self, records: &[RecordBuilder]) -> Option<Self> {
        let mut state = self.clone();
        for builder in records {
            state.apply_record(builder)?;
        }
        Some(state)
    }

    /// Applies one such record.
    pub(crate) fn apply_record(&mut self, builder: &RecordBuilder) -> Option<()> {
        self.is_as_read = false;
        let image = &mut self.image;
        let value = builder.to_bytes().ok()?;
        let key = builder.control_key().ok()?;

        // An image reads its values through handles.
        let mut batch = Vec::new();
        let Provenance { offset, epoch, time, .. } = image.provenance();
        BatchWriter::new(offset, epoch, time).record(None, Some(&value)).write(&mut batch);
        let buffer = image.log().buffers().add(batch);
        let handle = RecordRef::new(buffer, Position(HEADER_SIZE as u64))?;

        let Some(key) = key else {
            return image.apply(handle, &record::read(&value).ok()?.record).ok().map(drop);
        };
        match record::read_control(&key, &value).ok()? {
            ControlRecord::Voters(voters) => image.quorum.set_voters(handle, &voters),
            ControlRecord::KRaftVersion(version) => {
                image.quorum.set_kraft_version(handle, version.kraft_version)
            }
            _ => return None,
        };
        Some(())
    }

    /// Marks the values of those records that Kafka would choose.
    pub(crate) fn with_stand_ins(mut self, stand_ins: StandIns) -> Self {
        self.is_as_read = false;
        self.image.stand_ins = Some(Arc::new(stand_ins));
        self
    }

    /// What [`Self::with_defects_from`] supplied, in the order of [`Self::defects`]. Otherwise
    /// empty.
    pub(crate) fn diagnosed_problems(&self) -> &[Problem] {
        &self.diagnosed_problems
    }

    /// Records from a newer Kafka that could not be applied. If there are any, the state is
    /// incomplete.
    pub fn newer_kafka_records(&self) -> &NewerKafkaRecords {
        &self.newer_kafka_records
    }

    /// Record counts of the snapshot.
    #[doc(hidden)]
    pub fn snapshot_tally(&self) -> &Tally {
        &self.snapshot_tally
    }

    /// Record counts of the segments, including those older than the snapshot.
    #[doc(hidden)]
    pub fn log_tally(&self) -> &Tally {
        &self.log_tally
    }
}

/// One pass over a log.
pub(crate) struct ReplayPass<'a, O> {
    log: &'a Log,
    result: ReplayResult,
    observer: O,
    replay: ImageBuilder,
}

/// A pass suspended between two records. It can resume when the log has grown.
#[derive(Clone, Debug)]
pub(crate) struct PausedPass {
    result: ReplayResult,
    replay: ImageBuilder,
}

impl PausedPass {
    /// Creates a pass positioned before the first record.
    pub(crate) fn new(log: &Arc<Log>) -> Self {
        log.reading().count(|counts| counts.replays += 1);
        Self::at_start(log)
    }

    /// Like [`Self::new`], for a pass that does not count as a replay.
    pub(super) fn at_start(log: &Arc<Log>) -> Self {
        let mut replay = ImageBuilder::new(Image::empty(log.clone()));
        if let Some(provenance) = snapshot_provenance(log) {
            replay.set_provenance_if_committed(provenance);
        }
        Self { result: ReplayResult::new(log), replay }
    }

    /// Goes on from an image, without the counts and the defects of the records that led to it.
    pub(super) fn with_image(image: Image) -> Self {
        Self { result: ReplayResult::new(image.log()), replay: ImageBuilder::new(image) }
    }

    /// Resumes on the same log, or on a longer version of it.
    pub(crate) fn resume<O: Observer>(mut self, log: &Arc<Log>, observer: O) -> ReplayPass<'_, O> {
        self.replay.switch_log(Arc::clone(log));
        ReplayPass { log, result: self.result, observer, replay: self.replay }
    }

    pub(crate) fn replay(&self) -> &ImageBuilder {
        &self.replay
    }
}

impl ReplayPass<'_, NoObserver> {
    /// Reads all batches from `next` on. The records that the snapshot covers are only counted, so
    /// the counts of another node's log will do.
    fn read_all_but_old_blocks(&mut self, mut next: usize) {
        let log = self.log;
        let after_cutoff = log.cutoff_offset().map(|last| last.plus(1));
        let end = log.first_applied_offset();
        for block in log.shared_blocks_before(after_cutoff.map_or(end, |it| it.min(end))) {
            let Some(counts) = block.record_counts() else { continue };
            if next < block.batch_indexes.start {
                self.read_batches(next..block.batch_indexes.start);
            }

            let tally = &mut self.result.log_tally;
            tally.batch_count += block.batch_indexes.len() as u64;
            for count in counts {
                let records = TypeTally { records: count.records, bytes: count.bytes };
                tally.add(false, count.api_key, records);
            }
            next = block.batch_indexes.end;
        }
        self.read_batches(next..log.batch_count());
    }
}

impl<'a, O: Observer> ReplayPass<'a, O> {
    /// Creates a pass positioned before the first record.
    pub(crate) fn new(log: &'a Arc<Log>, observer: O) -> Self {
        PausedPass::new(log).resume(log, observer)
    }

    /// Reads all of the log.
    pub(crate) fn read_all(&mut self) {
        self.read_batches(0..self.log.batch_count());
    }

    /// Reads the next batches and reports progress in bytes. Returns `false` if cancelled.
    pub(crate) fn read_unless_canceled(
        &mut self,
        batches: Range<usize>,
        progress: &dyn Progress,
    ) -> bool {
        if batches.start == 0 {
            progress.set_total(self.log.size_of_batches(0..self.log.batch_count()));
        }
        self.read_in_chunks(batches, progress)
    }

    /// Like [`Self::read_unless_canceled`], but the caller sets the total.
    pub(crate) fn read_in_chunks(
        &mut self,
        batches: Range<usize>,
        progress: &dyn Progress,
    ) -> bool {
        let log = self.log;
        let end = batches.end;
        let mut index = batches.start;
        while index < end {
            let chunk = index..end.min(chunk_end(log, index, self.observer.event_filter()));
            index = chunk.end;
            self.read_batches(chunk.clone());
            if !progress.advance(log.size_of_batches(chunk)) {
                return false;
            }
        }
        true
    }

    /// Reads batches that directly follow the last one read.
    pub(crate) fn read_batches(&mut self, batches: Range<usize>) {
        if batches.contains(&0) && self.log.snapshot().is_some() && self.log.rewind().is_none() {
            self.log.reading().count(|counts| counts.snapshot_loads += 1);
        }

        let mut context = ReplayContext {
            log: self.log,
            batch: None,
            result: &mut self.result,
            observer: &mut self.observer,
        };
        context.read_batches(batches, &mut self.replay);
    }

    pub(in crate::image) fn result(&self) -> &ReplayResult {
        &self.result
    }

    pub(crate) fn observer(&mut self) -> &mut O {
        &mut self.observer
    }

    /// The image built so far, and the pending records of any open transaction.
    pub(crate) fn replay(&self) -> &ImageBuilder {
        &self.replay
    }

    /// Stops, to continue later.
    pub(crate) fn pause(mut self) -> (PausedPass, O) {
        self.replay.flush_repeats();
        (PausedPass { result: self.result, replay: self.replay }, self.observer)
    }

    /// A copy of the pass so far that a reading can keep.
    pub(super) fn copy_without_log(&self) -> PausedPass {
        let mut replay = self.replay.clone();
        replay.switch_log(Log::placeholder());
        PausedPass { result: self.result.clone(), replay }
    }

    /// Returns the state after also reading the batches from index `from_batch` on, filtered by
    /// `filter`.
    pub(crate) fn preview_filtered_state(
        &self,
        from_batch: usize,
        filter: fn(&ParsedRecord<'_>) -> bool,
    ) -> State {
        let log = Arc::clone(self.replay.image().log());
        let mut result = self.result.clone();
        result.record_filter = filter;
        let mut pass =
            PausedPass { result, replay: self.replay.clone() }.resume(&log, NoDeferralObserver);
        pass.read_batches(from_batch..log.batch_count());
        pass.finish()
    }

    /// Returns the resulting state.
    pub(crate) fn finish(self) -> State {
        self.finish_with_observer().0
    }

    /// Returns the resulting state and the observer.
    pub(crate) fn finish_with_observer(self) -> (State, O) {
        let (mut image, transactions) = self.replay.finish();
        let is_version_known = self.result.has_all_version_records();
        let ReplayResult {
            mut record_defects,
            snapshot_tally,
            log_tally,
            mut newer_kafka_records,
            ..
        } = self.result;
        let open =
            transactions.last().filter(|transaction| transaction.end == TransactionEnd::Open);
        // An observer that skips partitions leaves them unknown.
        let last_rewind = self.log.rewound_logs().pop().and_then(Log::rewind);
        if last_rewind.is_some_and(|it| self.log.is_within_cutoff(it.snapshot_end.plus(-1))) {
            image.unknowns = None;
        }
        if Needs::Health.are_met_by(&image) {
            final_state::check(&image, open, is_version_known, &mut record_defects);
        }
        let mut defects = self.log.defects().clone();
        defects.extend(record_defects);
        defect_refinement::refine_defects(&mut defects, &image);
        if image.features().distribution().is_some() {
            newer_kafka_records.adjust_to_distribution(image.log(), &mut defects);
        }

        let lost_records = lost_records::find(self.log, &defects, &newer_kafka_records);
        image.is_incomplete =
            lost_records.iter().any(|defect| !lost_records::is_overridden(defect, self.log));
        let state = State {
            image,
            transactions,
            defects: Arc::new(defects),
            lost_records,
            diagnosed_problems: Vec::new(),
            snapshot_tally,
            log_tally,
            newer_kafka_records,
            is_as_read: false,
        };
        (state, self.observer)
    }
}

/// Up to which batch to read from `index` on before the next cancellation check.
pub(super) fn chunk_end(log: &Log, index: usize, events: EventFilter) -> usize {
    /// Snapshot batches can be 8 MiB each.
    const SNAPSHOT_CHUNK_BATCHES: usize = 16;
    const LOG_CHUNK_BATCHES: usize = 1024;
    // Only bulk reading gains from large chunks.
    let count = if events == EventFilter::All {
        1
    } else if log.segment_batch_indexes().contains(&index) {
        LOG_CHUNK_BATCHES
    } else {
        SNAPSHOT_CHUNK_BATCHES
    };
    log.skip_folded_batches(index, count)
}

fn snapshot_provenance(log: &Log) -> Option<Provenance> {
    let file = log.snapshot()?;
    Some(Provenance {
        // A renamed snapshot does not say where it ends, but its header still has the time.
        offset: file.kind.snapshot_end().map_or(Provenance::EMPTY.offset, |end| end.plus(-1)),
        epoch: file.kind.epoch()?,
        time: file.last_contained_time.unwrap_or_default(),
    })
}
