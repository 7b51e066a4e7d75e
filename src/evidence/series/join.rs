//! Takes from each copy what the newer ones lack, and puts that together as one log.

use super::bridge::infer_batches;
use super::foreign::foreign_snapshot_error;
use super::lineage::{Relation, snapshot_ids};
use super::period::StatePoint;
use super::reader::CopyReader;
use super::{LogCopy, Series, lock};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Timestamp};
use crate::base::offset_set::OffsetSet;
use crate::base::sort::sort_by_key;
use crate::diff::are_different_clusters;
use crate::image::rewind::{ids_known_before, rewind};
use crate::image::{Image, State};
use crate::log::{
    Batch, BatchHeader, BatchSource, BridgedGap, DatedProperties, FileKind, FormerLog, JoinedBatch,
    JoinedParts, Log, LogFile, MIN_PAUSE_MS, Moment, MomentRange, Reset, Resumption,
    ServerProperties,
};
use std::cell::Cell;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;

/// One NoOpRecord is kept in this time, so that an offset still has roughly its time.
const KEPT_NO_OP_INTERVAL_MS: i64 = 600_000;

/// The history of some copies.
#[derive(Debug)]
pub(super) struct JoinedHistory {
    pub log: Log,
    /// The indexes of the copies of which every record is history.
    pub ancestors: BTreeSet<usize>,
    /// The history of [`Log::former`].
    former: Option<Box<Self>>,
}

impl JoinedHistory {
    /// The history that has the state at a moment, and the reset that ended it, if one did.
    pub(super) fn at(&self, moment: Option<Moment>) -> (&Self, Option<Reset>) {
        let mut history = self;
        let mut ended_by = None;
        while let Some((FormerLog { reset, .. }, former)) =
            history.log.former().zip(history.former.as_deref())
            && moment.is_some_and(|moment| reset.is_after(moment))
        {
            history = former;
            ended_by = Some(*reset);
        }
        (history, ended_by)
    }
}

/// What was taken from the copies.
#[derive(Default)]
struct Harvest {
    newest: Option<Arc<Log>>,
    /// The copy whose segments begin first.
    earliest: Option<Arc<Log>>,
    batches: Vec<JoinedBatch>,
    /// The indexes of those with a masked secret that their bundle could not compare.
    unmarked_batches: Vec<usize>,
    offsets: OffsetSet,
    /// By exclusive end. The last of each is in the copy that was opened last.
    snapshots: BTreeMap<Offset, Vec<Arc<Path>>>,
    ancestors: BTreeSet<usize>,
    unrelated: Vec<(usize, String)>,
    has_unreadable_copy: bool,
    /// Newest first.
    properties: Vec<DatedProperties>,
    /// What was taken from the copies of the logs that replaced this one, newest first, each with
    /// the reset that began it.
    later_logs: Vec<(Reset, Self)>,
}

impl Series {
    /// Joins the copy at index `newest` and the older ones, as far as `period` needs them.
    pub(super) fn join(&self, newest: usize, period: MomentRange) -> Result<JoinedHistory> {
        let first = self.newest_index_needed_until(period.to).max(newest);
        let mut harvest = self.harvest(first, period, &mut |_, _| {});
        if first > newest && (harvest.has_unreadable_copy || !harvest.unrelated.is_empty()) {
            // Only the way back from the newest copy shows which side of a fork is history.
            harvest = self.harvest(newest, period, &mut |_, _| {});
        }
        self.assemble(harvest)
    }

    /// The newest copy that adds to the history up to a moment.
    fn newest_index_needed_until(&self, to: Option<Moment>) -> usize {
        let later_count = self.copies.iter().take_while(|copy| copy.begins_after(to)).count();
        let later = &self.copies[..later_count];

        // The next copy shows whether the last records were overwritten. Any node of that night
        // may have the oldest records, and any later copy the next snapshot to rewind them from.
        let Some(next) = later.last() else { return 0 };
        let next_snapshot = next.period.start().offset;
        let is_needed = |copy: &LogCopy| {
            !copy.period.ends_long_after(&next.period) || copy.period.start().offset < next_snapshot
        };
        later.iter().position(is_needed).unwrap_or(0)
    }

    /// Whether the complete history is all that is wanted of a copy. Those of the newest night also
    /// have the present, and one that no older copy reaches has a snapshot to go on from.
    fn has_only_history(&self, index: usize) -> bool {
        let period = &self.copies[index].period;
        let mut older = self.copies[index + 1..].iter();
        self.copies[self.newest_intact_index()].period.ends_long_after(period)
            && period.earlier.is_empty()
            && older.any(|it| it.period.has_state_at(period.start().offset))
    }

    /// Joins all copies, and shows each that can be read to `inspect`.
    pub(super) fn join_all(
        &self,
        inspect: &mut dyn FnMut(&LogCopy, &Arc<Log>),
    ) -> Result<Arc<JoinedHistory>> {
        let history = Arc::new(self.assemble(self.harvest(0, MomentRange::default(), inspect))?);
        *lock(&self.complete_history) = Some(Arc::clone(&history));
        Ok(history)
    }

    fn harvest(
        &self,
        first: usize,
        period: MomentRange,
        inspect: &mut dyn FnMut(&LogCopy, &Arc<Log>),
    ) -> Harvest {
        let progress = self.reader.progress();
        if let Some(progress) = progress {
            let copies = &self.copies[first..];
            let last = copies.iter().position(|copy| copy.is_last_needed_from(period.from));
            progress.add_to_total(last.map_or(copies.len(), |last| last + 1) as u64);
        }

        // The oldest snapshot of one copy may be rewound with the records of a newer one.
        let ranges = self.copies.iter().flat_map(|copy| copy.period.ranges());
        let oldest_snapshot_ends: BTreeSet<_> =
            ranges.map(|range| range.first.offset.plus(1)).collect();

        // The complete history is kept. A part of it may be joined again, with a wider period.
        let is_last_pass = period == MomentRange::default() && self.repeats_a_node();
        let mut harvest = Harvest::default();
        let mut lineage = self.new_lineage();
        for (index, copy) in self.copies.iter().enumerate().skip(first) {
            if let Some(progress) = progress {
                progress.advance();
            }
            if is_last_pass && self.has_only_history(index) {
                self.reader.expect_single_use(&copy.path);
            }
            let Some(log) = self.open_or_leave_out(copy) else {
                harvest.has_unreadable_copy = true;
                continue;
            };
            inspect(copy, &log);

            let mut end = Offset(i64::MAX);
            match self.compare(&mut lineage, copy, &log) {
                Relation::Ancestor | Relation::Altered(_) => _ = harvest.ancestors.insert(index),
                Relation::OverwrittenFrom(offset) => end = offset,
                Relation::Former(reset) => {
                    harvest.begin_former_log(reset);
                    harvest.ancestors.insert(index);
                }
                Relation::Forked(fork) => {
                    let offset = fork.first_offset;
                    let reason = format!("it differs from the newer copies at offset {offset}");
                    harvest.unrelated.push((index, reason));
                    continue;
                }
                Relation::Unrelated(reason) => {
                    harvest.unrelated.push((index, reason));
                    continue;
                }
            }
            self.check_snapshots(&log);
            harvest.note_properties(copy, &log);
            harvest.take_secret_marks(&log);
            harvest.take_batches(&log, end, period.to, &oldest_snapshot_ends);
            harvest.note_snapshots(copy, &log);
            harvest.note_log_start(&log);
            harvest.newest.get_or_insert(log);

            if copy.is_last_needed_from(period.from) {
                break;
            }
        }
        harvest
    }

    fn assemble(&self, mut harvest: Harvest) -> Result<JoinedHistory> {
        for (index, reason) in std::mem::take(&mut harvest.unrelated) {
            self.reader.leave_out(&self.copies[index].path, reason);
        }

        let later_logs = std::mem::take(&mut harvest.later_logs);
        let mut history = self.assemble_log(harvest, None)?;
        for (reset, harvest) in later_logs.into_iter().rev() {
            history = self.assemble_log(harvest, Some((reset, history)))?;
        }
        Ok(history)
    }

    fn assemble_log(
        &self,
        mut harvest: Harvest,
        former: Option<(Reset, JoinedHistory)>,
    ) -> Result<JoinedHistory> {
        let Some(newest) = harvest.newest else {
            let path = &*self.copies[0].path;
            self.reader.open(path)?;
            return Err(Error::new(ErrorKind::NoMetadata, Location::file(path)));
        };

        sort_by_key(&mut harvest.batches, |batch| batch.last_offset);
        let mut assembler = Assembler {
            newest: &newest,
            pending: harvest.batches.into(),
            parts: JoinedParts::default(),
            stretch_snapshot: None,
            stretch: Vec::new(),
        };
        assembler.extend_stretch();
        for (end, paths) in &harvest.snapshots {
            if *end > assembler.stretch_end()
                && let Some(snapshot) = open_intact_snapshot(&self.reader, paths)
            {
                assembler.begin_stretch(snapshot, *end)?;
                assembler.extend_stretch();
            }
        }

        harvest.properties.reverse();
        let log = newest.join(JoinedParts {
            has_ordinal_offsets: self.has_ordinal_offsets,
            former: former.as_ref().map(|(reset, history)| FormerLog {
                reset: *reset,
                log: Arc::new(history.log.clone()),
            }),
            properties: harvest.properties,
            earliest_copy: harvest.earliest,
            ..assembler.finish()
        });
        self.review_joined_log(&log);

        let former = former.map(|(_, history)| Box::new(history));
        Ok(JoinedHistory { log, ancestors: harvest.ancestors, former })
    }
}

impl Harvest {
    /// Puts aside what was taken so far. The older copies are of another log.
    fn begin_former_log(&mut self, reset: Reset) {
        let former = Self {
            unrelated: std::mem::take(&mut self.unrelated),
            has_unreadable_copy: self.has_unreadable_copy,
            later_logs: std::mem::take(&mut self.later_logs),
            ..Self::default()
        };
        let later = std::mem::replace(self, former);
        self.later_logs.push((reset, later));
    }

    fn note_log_start(&mut self, log: &Arc<Log>) {
        let start = |log: &Log| log.segments().first()?.kind.base_offset();
        let known = self.earliest.as_deref().and_then(start);
        if start(log).is_some_and(|start| known.is_none_or(|known| start < known)) {
            self.earliest = Some(Arc::clone(log));
        }
    }

    fn note_properties(&mut self, copy: &LogCopy, log: &Log) {
        if let Some(file) = ServerProperties::find_beside(log) {
            let end = copy.period.end();
            self.properties.push(DatedProperties { offset: end.offset, time: end.time(), file });
        }
    }

    /// An older bundle may still have had the predecessors of the first secrets in a newer one.
    fn take_secret_marks(&mut self, log: &Log) {
        for index in &self.unmarked_batches {
            let taken = &mut self.batches[*index];
            if let Some(batch) = log.trusted_batch_at(taken.last_offset)
                && batch.has_all_secret_marks_of(&taken.bytes)
            {
                taken.bytes = batch.bytes().into();
            }
        }
    }

    /// Copies the batches below `end` that no newer copy had. The last one up to `moment` is kept
    /// in any case, and so are those around its own snapshots and around `other_snapshot_ends`.
    fn take_batches(
        &mut self,
        log: &Log,
        end: Offset,
        moment: Option<Moment>,
        other_snapshot_ends: &BTreeSet<Offset>,
    ) {
        let mut snapshot_ends = other_snapshot_ends.clone();
        snapshot_ends.extend(snapshot_ids(log).map(|(end, _)| end));
        let known = &self.offsets;
        let resume_index = Cell::new(0);
        let mut wanted = log
            .folded_applicable_batches()
            .filter(|last| !is_run_known(known, last))
            .flat_map(|last| unfold_from(last, &resume_index))
            .filter(|batch| batch.header.next_offset() <= end && !is_known(known, batch))
            .peekable();

        let mut taken: Vec<JoinedBatch> = Vec::new();
        let mut first_skipped = None;
        let mut is_after_no_op = false;
        while let Some(batch) = wanted.next() {
            let header = &batch.header;
            let next = wanted.peek().filter(|next| next.header.base_offset == header.next_offset());
            // Both sides of a pause are kept, so that what is left out never hides one.
            let is_before_no_op = next.is_some_and(|next| {
                is_no_op(next)
                    && next.header.max_timestamp.millis_since(header.max_timestamp) < MIN_PAUSE_MS
                    && !is_between(&batch, moment, next)
            });
            let next_index = next.map(|next| next.index);
            let is_due = |batch: &Batch<'_>| {
                taken.last().is_none_or(|last| {
                    batch.header.max_timestamp.millis_since(last.time) >= KEPT_NO_OP_INTERVAL_MS
                })
            };

            // The ends of an idle time show how long there was no leader.
            let is_inside_idle_time = is_after_no_op && is_before_no_op;
            is_after_no_op = is_before_no_op && is_no_op(&batch);
            if is_inside_idle_time
                && !is_due(&batch)
                && !snapshot_ends.contains(&header.base_offset)
                && !snapshot_ends.contains(&header.next_offset())
            {
                first_skipped.get_or_insert(header.base_offset);

                // The same goes for the following batches of its run, until anything changes.
                let limit = next_boundary(header.base_offset, &snapshot_ends, known).min(end);
                let last_alike = batch.last_index_in_run_where(|later| {
                    later.header.base_offset < limit
                        && !is_due(later)
                        && !is_between(&batch, moment, later)
                });
                if Some(last_alike) > next_index {
                    resume_index.set(last_alike);
                    wanted.next();
                }
                continue;
            }

            let first_offset = first_skipped.take().unwrap_or(header.base_offset);
            if batch.lacks_secret_marks() {
                self.unmarked_batches.push(self.batches.len() + taken.len());
            }
            taken.push(JoinedBatch {
                file: Arc::clone(&batch.file.path),
                source: BatchSource { position: batch.position(), first_offset },
                last_offset: header.last_offset(),
                time: header.max_timestamp,
                bytes: batch.bytes().into(),
            });
        }
        drop(wanted);

        let added = taken.iter().map(|batch| batch.source.first_offset..batch.last_offset.plus(1));
        self.offsets = self.offsets.union(&added.collect());
        self.batches.append(&mut taken);
    }

    fn note_snapshots(&mut self, copy: &LogCopy, log: &Log) {
        if log.dir().is_none() && log.segments().is_empty() {
            let end = copy.period.end().offset.plus(1);
            self.snapshots.entry(end).or_default().push(copy.path.as_path().into());
            return;
        }
        for path in log.snapshot_paths() {
            let kind = FileKind::from_finished_snapshot_path(path);
            if let Some(end) = kind.and_then(FileKind::snapshot_end) {
                self.snapshots.entry(end).or_default().push(Arc::clone(path));
            }
        }
    }
}

/// The batches that `last` stands for, except those before `resume_index`, which may move.
fn unfold_from<'a>(last: Batch<'a>, resume_index: &Cell<usize>) -> impl Iterator<Item = Batch<'a>> {
    let mut next_index = last.index - last.folded_count;
    std::iter::from_fn(move || {
        let index = next_index.max(resume_index.get());
        next_index = index + 1;
        match index.cmp(&last.index) {
            Ordering::Less => last.log.batch(index),
            Ordering::Equal => Some(last),
            Ordering::Greater => None,
        }
    })
}

/// The first offset after this one at which a snapshot ends, or `known` offsets begin.
fn next_boundary(offset: Offset, snapshot_ends: &BTreeSet<Offset>, known: &OffsetSet) -> Offset {
    let ranges = known.ranges();
    let next_known = ranges.get(ranges.partition_point(|range| range.start <= offset));
    let next_known = next_known.map_or(Offset(i64::MAX), |range| range.start);
    snapshot_ends.range(offset..).next().map_or(next_known, |end| next_known.min(*end))
}

fn is_known(offsets: &OffsetSet, batch: &Batch<'_>) -> bool {
    let ranges = offsets.ranges();
    let index = ranges.partition_point(|range| range.end <= batch.header.base_offset);
    ranges.get(index).is_some_and(|range| range.start <= batch.header.last_offset())
}

/// Whether that is true of a batch and of all that were folded into it.
fn is_run_known(offsets: &OffsetSet, last: &Batch<'_>) -> bool {
    let ranges = offsets.ranges();
    let index = ranges.partition_point(|range| range.end <= last.header.base_offset);
    let first = last.header.last_offset().plus(-(last.folded_count as i64));
    ranges.get(index).is_some_and(|range| range.start <= first)
}

pub(super) fn is_no_op(batch: &Batch<'_>) -> bool {
    !batch.header.is_control() && batch.records().all(|it| it.is_ok_and(|it| it.is_no_op()))
}

fn is_between(batch: &Batch<'_>, moment: Option<Moment>, next: &Batch<'_>) -> bool {
    let Some(moment) = moment else { return false };
    let [start, next_start] = [batch, next]
        .map(|it| StatePoint::new(it.header.base_offset, Some(it.header.max_timestamp)));
    !start.is_after(moment) && next_start.is_after(moment)
}

/// What a damaged snapshot lacks would look like a deletion, so it is never used.
fn open_intact_snapshot(reader: &CopyReader, paths: &[Arc<Path>]) -> Option<Log> {
    for path in paths.iter().rev() {
        match reader.open(path) {
            Ok(log) if is_intact_snapshot(&log) => return Some(log),
            Ok(_) => reader.leave_out(path, "the snapshot is damaged".to_owned()),
            Err(error) => reader.leave_out(path, error.kind().to_string()),
        }
    }
    None
}

pub(super) fn is_intact_snapshot(log: &Log) -> bool {
    log.snapshot().is_some_and(|file| file.has_footer) && log.find_break().is_none()
}

/// Goes forward through the stretches: a snapshot or offset 0, and the records that follow it.
struct Assembler<'a> {
    newest: &'a Log,
    pending: VecDeque<JoinedBatch>,
    /// All that precedes the records of the current stretch.
    parts: JoinedParts,
    stretch_snapshot: Option<LogFile>,
    stretch: Vec<JoinedBatch>,
}

impl Assembler<'_> {
    /// Exclusive.
    fn stretch_end(&self) -> Offset {
        let snapshot_end = self.stretch_snapshot.as_ref().and_then(|it| it.kind.snapshot_end());
        let records_end = self.stretch.last().map(|batch| batch.last_offset.plus(1));
        records_end.or(snapshot_end).unwrap_or_default()
    }

    fn extend_stretch(&mut self) {
        while let Some(mut batch) = self.pending.pop_front() {
            let end = self.stretch_end();
            if batch.source.first_offset > end {
                self.pending.push_front(batch);
                return;
            }
            if batch.last_offset >= end {
                if let Ok(header) = BatchHeader::parse(&batch.bytes) {
                    batch.source.first_offset = end.min(header.base_offset);
                }
                self.stretch.push(batch);
            }
        }
    }

    /// Ends the current stretch, and leads across the gap to a snapshot with this exclusive end.
    fn begin_stretch(&mut self, snapshot: Log, end: Offset) -> Result<()> {
        let Some(mut file) = snapshot.snapshot().cloned() else { return Ok(()) };
        let epoch = file.kind.epoch().unwrap_or_default();
        file.kind = FileKind::Snapshot { snapshot_end: end, epoch };

        let before = self.read_committed_state();
        let snapshot_time = self.stretch_snapshot.as_ref().and_then(|it| it.last_contained_time);
        let Some(from) = self.stretch.last().map(|batch| batch.time).or(snapshot_time) else {
            self.parts.snapshot = Some(file.clone());
            self.parts.batches = self.take_records_before(end);
            self.stretch_snapshot = Some(file);
            return Ok(());
        };

        let after = State::read(Arc::new(snapshot));
        // Snapshots that share a directory have not been compared yet.
        if self.newest.side_files().cluster_id().is_none()
            && are_different_clusters(before.image(), after.image())
        {
            return Err(foreign_snapshot_error(file.location()));
        }
        if after.defects().has_damage_errors() {
            self.parts.defects.extend(after.defects().clone());
        }

        let first_offset = self.stretch_end();
        self.parts.batches.append(&mut self.stretch);

        let mut records = self.take_records_before(end);
        if let Some(log) = self.rewind_from(&file, &records) {
            let start = log.first_applied_offset();
            let base = State::read(Arc::new(log.with_cutoff(Some(start.plus(-1)))));
            self.bridge_gap(before.image(), base.image(), (first_offset, from), start);

            records.retain(|batch| batch.last_offset >= start);
            self.parts.batches.append(&mut records);
            let known_ids = ids_known_before(base.image(), before.image());
            self.parts.resumptions.push(Resumption { log: Arc::new(log), known_ids });
        } else {
            self.bridge_gap(before.image(), after.image(), (first_offset, from), end);
        }
        self.stretch_snapshot = Some(file);
        Ok(())
    }

    /// Adds a gap that begins at this offset and time and has the exclusive `end`, with the records
    /// that lead across it. `after` is the state at which its log begins.
    fn bridge_gap(
        &mut self,
        before: &Image,
        after: &Image,
        (first_offset, from): (Offset, Timestamp),
        end: Offset,
    ) {
        let Some(snapshot) = after.log().snapshot() else { return };
        let to = snapshot.last_contained_time.unwrap_or(Timestamp(-1));
        let gap = BridgedGap { first_offset, last_offset: end.plus(-1), from, to };
        self.parts.batches.extend(infer_batches(before, after, snapshot, gap));
        self.parts.gaps.push(gap);
    }

    /// Takes the records that lead up to a snapshot, from which they can be rewound.
    fn take_records_before(&mut self, mut end: Offset) -> Vec<JoinedBatch> {
        let count = self.pending.partition_point(|batch| batch.last_offset < end);
        let mut records = Vec::new();
        for batch in self.pending.drain(..count).rev() {
            if batch.last_offset.plus(1) != end {
                break;
            }
            end = batch.source.first_offset;
            records.push(batch);
        }
        records.reverse();
        records
    }

    /// Rewinds a snapshot as if nothing older than `records` had been passed. `None` if none of
    /// them can be undone.
    fn rewind_from(&self, snapshot: &LogFile, records: &[JoinedBatch]) -> Option<Log> {
        if records.is_empty() {
            return None;
        }
        let log = rewind(self.newest.join(JoinedParts {
            snapshot: Some(snapshot.clone()),
            batches: records.to_vec(),
            buffers: Arc::clone(&self.parts.buffers),
            ..JoinedParts::default()
        }));
        log.rewind().is_some().then_some(log)
    }

    /// The state at the end of the stretch. A transaction that is open there becomes part of the
    /// gap, since it is unknown how it ended.
    fn read_committed_state(&mut self) -> State {
        loop {
            let parts = JoinedParts {
                snapshot: self.stretch_snapshot.clone(),
                batches: self.stretch.clone(),
                ..JoinedParts::default()
            };
            let log = Arc::new(self.newest.join(parts));
            let state = State::read(Arc::clone(&log));

            let open = state.open_transaction();
            let Some(begin) = open.and_then(|it| log.batch_of_record(it.begin_record)) else {
                return state;
            };
            self.stretch.retain(|batch| batch.last_offset < begin.header.last_offset());
        }
    }

    /// Damage to the newest copy counts as in that copy alone, unless other copies made up for it.
    fn finish(mut self) -> JoinedParts {
        let end = self.stretch_end();
        let mut defects = self.newest.defects().clone();
        defects.retain_stored(|defect| defect.lost_offsets().is_none_or(|(_, last)| last >= end));
        self.parts.defects.extend(defects);

        self.parts.batches.append(&mut self.stretch);
        self.parts.batches.extend(self.pending);
        self.parts
    }
}
