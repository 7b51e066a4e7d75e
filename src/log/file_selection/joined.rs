//! One log from the batches of several copies. `evidence::series` decides what goes into it.
//!
//! It differs from the log of a directory in two ways. Most NoOpRecords are left out, since a year
//! has 63 million of them. And where no copy has the records, *inferred* ones lead from the state
//! before the gap to the state after it. They all have the last offset of the gap. If the state
//! after the gap is older than the next snapshot, they lead only to the part of it that is known.

use super::loader::LogLoader;
use crate::base::error::Result;
use crate::base::ids::{Offset, Position, Timestamp, Uuid};
use crate::base::problem::Defects;
use crate::log::batch::decompression_limits::DecompressionLimits;
use crate::log::{
    Batch, BatchEntry, FileKind, FormerLog, Log, LogFile, LogOptions, Moment, OffsetRange,
    ScannedFile, ServerProperties,
};
use crate::source::{RecordRef, SourceBuffers, Storage};
use foldhash::HashSet;
use itertools::Itertools as _;
use std::fmt::Debug;
use std::path::Path;
use std::sync::Arc;

/// Copies of a log from other times, which [`Log::open`] asks for what one copy does not have.
pub trait CopySeries: Debug + Send + Sync {
    /// Opens the history or the earlier state that `options` ask for. `None` if the copy at `path`
    /// is enough.
    fn open(&self, path: &Path, options: &LogOptions) -> Option<Result<Log>>;

    /// Opens the history of the period that is only this moment. It has the last record up to then,
    /// even if that is an idle one, and continues to the next snapshot.
    fn open_history_around(&self, path: &Path, at: Moment) -> Option<Log>;

    /// Whether other copies may add to the history of the one at `path`.
    fn extends(&self, path: &Path) -> bool;

    /// The offsets at which one of these copies has the state, unordered.
    fn available_offsets(&self, path: &Path) -> Vec<OffsetRange>;
}

/// A part of a history. Both ends are inclusive, and `None` is open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MomentRange {
    /// Its start.
    pub from: Option<Moment>,
    /// Its end.
    pub to: Option<Moment>,
}

/// Offsets that no copy has. They end with a snapshot, or before the records that lead up to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BridgedGap {
    pub first_offset: Offset,
    pub last_offset: Offset,
    /// The time of the state before it.
    pub from: Timestamp,
    /// The time of that snapshot, or of the first of those records.
    pub to: Timestamp,
}

/// The records between a gap and the next snapshot.
#[derive(Clone, Debug)]
pub(crate) struct Resumption {
    /// That snapshot and those records by themselves, rewound. It shares the buffers of the joined
    /// log, so the handles of its state are valid there too.
    pub log: Arc<Log>,
    /// The topics and ACLs that it knows only by ID, but that the state before the gap has.
    pub known_ids: HashSet<Uuid>,
}

/// A batch on its way into a joined log.
#[derive(Clone, Debug)]
pub(crate) struct JoinedBatch {
    /// The segment that has it, or the snapshot that it is inferred from.
    pub file: Arc<Path>,
    pub source: BatchSource,
    pub last_offset: Offset,
    pub time: Timestamp,
    pub bytes: Box<[u8]>,
}

/// What the bytes of a joined log do not show about a batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchSource {
    /// Where it is in its file.
    pub position: Position,
    /// The first of the NoOpRecords that were left out before it, or else its base offset. An
    /// inferred batch accounts for no offset, and has the one after its own.
    pub first_offset: Offset,
}

/// The `server.properties` of a copy. It shows the node's static configs at the end of that copy.
#[derive(Clone, Debug)]
pub(crate) struct DatedProperties {
    pub offset: Offset,
    pub time: Timestamp,
    pub file: ServerProperties,
}

/// What a joined log is made of.
#[derive(Debug, Default)]
pub(crate) struct JoinedParts {
    pub snapshot: Option<LogFile>,
    /// In log order, each with a valid CRC.
    pub batches: Vec<JoinedBatch>,
    /// In log order.
    pub gaps: Vec<BridgedGap>,
    /// In log order.
    pub resumptions: Vec<Resumption>,
    pub buffers: Arc<SourceBuffers>,
    pub defects: Defects,
    /// Whether the offsets only put snapshots in order, because these have lost their names.
    pub has_ordinal_offsets: bool,
    pub former: Option<FormerLog>,
    /// Oldest first.
    pub properties: Vec<DatedProperties>,
    /// The copy whose segments begin first. It may have records from before `snapshot`.
    pub earliest_copy: Option<Arc<Log>>,
}

#[derive(Debug)]
pub(crate) struct JoinIndex {
    /// For each batch after the snapshot.
    sources: Vec<BatchSource>,
    gaps: Vec<BridgedGap>,
    resumptions: Vec<Resumption>,
    /// The offsets of the resumed records that may only repeat an earlier value.
    possible_repeats: HashSet<Offset>,
    has_ordinal_offsets: bool,
    former: Option<FormerLog>,
    properties: Vec<DatedProperties>,
    pub(super) earliest_copy: Option<Arc<Log>>,
}

impl Log {
    /// Builds a log of `parts`, with the path and the small files of this one.
    pub(crate) fn join(&self, parts: JoinedParts) -> Self {
        let JoinedParts {
            snapshot,
            batches,
            gaps,
            resumptions,
            buffers,
            defects,
            has_ordinal_offsets,
            former,
            properties,
            earliest_copy,
        } = parts;
        let mut log = LogLoader::new(&self.storage, &self.path, self.dir(), &self.options).log;
        log.side_files = self.side_files.clone();
        log.defects = defects;
        log.buffers = buffers;

        let sources: Vec<_> = batches.iter().map(|batch| batch.source).collect();
        let snapshot_end = snapshot.as_ref().and_then(|file| file.kind.snapshot_end());
        let first_offset = sources.first().map(|source| source.first_offset);
        log.first_applied_offset = snapshot_end.or(first_offset).unwrap_or_default();
        log.join_index = Some(Arc::new(JoinIndex {
            sources,
            gaps,
            possible_repeats: offsets_of_possible_repeats(&resumptions),
            resumptions,
            has_ordinal_offsets,
            former,
            properties,
            earliest_copy,
        }));

        let mut limits = DecompressionLimits::new(&Storage::Disk, &self.options);
        let mut files = Vec::new();
        if let Some(snapshot) = snapshot {
            let mut file = log.scan_part(&snapshot.path, snapshot.bytes.to_vec(), &mut limits);
            file.kind = snapshot.kind;
            files.push(file);
        }
        for (path, batches) in &batches.into_iter().chunk_by(|batch| Arc::clone(&batch.file)) {
            let mut bytes = Vec::new();
            for batch in batches {
                bytes.extend_from_slice(&batch.bytes);
            }
            let mut file = log.scan_part(&path, bytes, &mut limits);
            let base_offset = file.entries.first().map_or(Offset(0), |entry| entry.base_offset);
            file.kind = FileKind::Segment { base_offset };
            files.push(file);
        }
        log.add_files(files);
        log
    }

    fn scan_part(
        &mut self,
        path: &Path,
        bytes: Vec<u8>,
        limits: &mut DecompressionLimits,
    ) -> ScannedFile {
        let buffer = self.buffers.add(bytes);
        let mut file = ScannedFile::scan(&self.buffers, buffer, path, limits, (Position(0), None));
        for entry in &mut file.entries {
            entry.flags |= BatchEntry::APPLICABLE;
        }
        self.defects.extend(std::mem::take(&mut file.batch_defects));
        file
    }

    /// Marks it as an earlier state of a series. `gap` is the one that the requested time is in.
    pub(crate) fn into_past_state(self, gap: Option<BridgedGap>) -> Self {
        Self { is_continued_elsewhere: true, gap_after_cutoff: gap, ..self }
    }

    /// The gap between two copies that the requested time is in. The state is the last before it.
    pub(crate) fn gap_after_cutoff(&self) -> Option<BridgedGap> {
        self.gap_after_cutoff
    }

    /// The same log, with what is wrong with other copies of it.
    pub(crate) fn with_more_defects(&self, defects: Defects) -> Self {
        let mut log = self.clone();
        log.defects.extend(defects);
        log
    }

    /// Whether opening it again may read other copies.
    pub(crate) fn is_in_series(&self) -> bool {
        self.options.usable_series().is_some_and(|series| series.extends(&self.path))
    }

    /// Whether it is put together from the files of several copies.
    pub(crate) fn is_joined(&self) -> bool {
        self.join_index.is_some()
    }

    /// Whether the record at this offset is one of the idle ones that a joined log leaves out.
    pub(crate) fn omits_record_at(&self, offset: Offset) -> bool {
        self.is_joined()
            && offset >= self.first_applied_offset
            && self.trusted_batch_at(offset).is_none()
    }

    /// The gaps that inferred records lead across, in log order.
    pub(crate) fn bridged_gaps(&self) -> &[BridgedGap] {
        self.join_index.as_ref().map_or(&[], |index| &index.gaps)
    }

    /// If the records at this offset are inferred, the gap in which their changes happened.
    pub(crate) fn gap_ending_at(&self, offset: Offset) -> Option<BridgedGap> {
        let gaps = self.bridged_gaps();
        let index = gaps.binary_search_by_key(&offset, |gap| gap.last_offset).ok()?;
        gaps.get(index).copied()
    }

    /// The records after each gap that are older than the next snapshot, in log order.
    pub(crate) fn resumptions(&self) -> &[Resumption] {
        self.join_index.as_ref().map_or(&[], |index| &index.resumptions)
    }

    /// The rewound log that has the state at an offset between a gap and the next snapshot.
    pub(crate) fn resumed_log_at(&self, offset: Offset) -> Option<&Self> {
        let mut logs = self.resumptions().iter().map(|resumption| &*resumption.log);
        logs.find(|log| log.rewind().is_some_and(|rewind| rewind.has_state_at(offset)))
    }

    /// The batch of a record that the state after a gap refers to.
    #[cold]
    pub(in crate::log) fn batch_in_resumed_logs(&self, record: RecordRef) -> Option<Batch<'_>> {
        self.resumptions().iter().find_map(|resumption| resumption.log.batch_of_record(record))
    }

    /// Whether a record that follows a gap may only repeat a value from that gap or before it.
    pub(super) fn may_repeat_value_from_gap(&self, record: RecordRef) -> bool {
        let Some(index) = &self.join_index else { return false };
        !index.possible_repeats.is_empty()
            && self.record(record).is_some_and(|it| index.possible_repeats.contains(&it.offset))
            && self.batch_of_record(record).is_some_and(|batch| !batch.in_snapshot())
    }

    /// The log that the cluster had before it was restored, wiped or repaired.
    pub(crate) fn former(&self) -> Option<&FormerLog> {
        self.join_index.as_ref()?.former.as_ref()
    }

    /// The `server.properties` of the copies that it is joined from, oldest first.
    pub(crate) fn dated_properties(&self) -> &[DatedProperties] {
        self.join_index.as_ref().map_or(&[], |index| &index.properties)
    }

    /// Whether its offsets only put snapshots in order, and are not Kafka's.
    pub(crate) fn has_ordinal_offsets(&self) -> bool {
        self.join_index.as_ref().is_some_and(|index| index.has_ordinal_offsets)
    }
}

/// The joined log has its own copy of those records, and so other handles for them.
fn offsets_of_possible_repeats(resumptions: &[Resumption]) -> HashSet<Offset> {
    let mut offsets = HashSet::default();
    for Resumption { log, .. } in resumptions {
        let Some(rewind) = log.rewind() else { continue };
        let records = rewind.possible_repeats.iter().filter_map(|handle| log.record(*handle));
        offsets.extend(records.map(|record| record.offset));
    }
    offsets
}

impl Batch<'_> {
    fn source(&self) -> Option<&BatchSource> {
        let index = self.log.join_index.as_ref()?;
        let snapshot_batches = self.log.snapshot().map_or(0, |file| file.batch_indexes.len());
        index.sources.get(self.index.checked_sub(snapshot_batches)?)
    }

    /// The first offset that it accounts for, including the idle batches that were left out before
    /// it.
    pub(crate) fn first_covered_offset(&self) -> Offset {
        let first = self.source().map_or(self.header.base_offset, |source| source.first_offset);
        first.plus(-(self.folded_count as i64))
    }

    /// How many idle records were folded or left out right before it. They were written without a
    /// pause, so the time since the previous batch is no silence.
    pub(crate) fn idle_count_before(&self) -> u64 {
        let count = self.header.base_offset.0.saturating_sub(self.first_covered_offset().0);
        u64::try_from(count).unwrap_or(0)
    }

    /// Whether no leader wrote it, and it only shows how two states differ.
    pub(crate) fn is_inferred(&self) -> bool {
        self.first_covered_offset() > self.header.base_offset
    }

    /// Where a byte of it is in the real file.
    pub(crate) fn position_in_file(&self, position: Position) -> Position {
        match self.source() {
            None => position,
            Some(source) if self.is_inferred() => source.position,
            Some(source) => {
                let in_batch = position.0.saturating_sub(self.entry.position.0);
                Position(source.position.0.saturating_add(in_batch))
            }
        }
    }
}
