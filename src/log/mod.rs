//! Batches, record frames, files, and a directory as one chain of files; what record values mean is
//! left to the rows above.
//!
//! A [`Log`] is everything that was read for one state: the snapshot used, the segments, a small
//! table of all batches, and the problems on their bytes. It reads on past damage: what it cannot
//! trust is in the table with that mark, and what it could not reach is a problem.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod available_offsets;
mod batch;
mod chain;
mod checkpoint_probe;
mod checkpoint_selection;
mod codec;
mod continuity;
mod directory;
mod expand;
mod file;
mod follow;
mod found;
mod kind;
pub mod legacy;
mod listing;
mod lz4;
mod misnamed;
mod missing;
mod moment;
mod places;
mod record;
mod recovery;
mod reencoded;
mod resync;
mod runs;
mod scan;
mod search;
mod server_properties;
mod side_files;
mod span_crc;
mod table;
mod truncation_evidence;
mod trust;
mod without_log;
pub mod writer;

#[cfg(test)]
mod tests;

pub use available_offsets::Reach;
pub use batch::{BatchHeader, Codec, TimestampType};
pub(crate) use chain::{HANGS, STANDS_DOWN, TAKES_FOR_END};
pub(crate) use checkpoint_selection::WITHOUT_LEVEL;
pub use codec::{InflateFault, inflate};
pub(crate) use continuity::REFUSES;
pub use file::{FileKind, LogFile};
pub use follow::{Diverged, Follower, News};
pub use found::{Fault, Found, Holds, Suspect};
pub(crate) use found::{Piece, find};
#[cfg(feature = "cli")]
pub(crate) use kind::archive;
pub(crate) use misnamed::{SWAPS, offset_in};
pub use moment::Moment;
pub use record::{Headers, Record, RecordFault, RecordProblem, Records};
pub use recovery::{Recovery, Refusal, recover};
pub use scan::control_type;
pub(crate) use search::METADATA_FOLDER;
pub use search::{Below, metadata_folders};
pub use server_properties::{STATIC_VOTERS, ServerProperties, voter_ids};
pub(crate) use side_files::EMPTY;
pub use side_files::{LeaderEpochs, MetaProperties, PartitionMetadata, QuorumState, SideFiles, Unread};
pub use table::{Batch, Origin};
pub use trust::{KafkaCut, Trust};
pub use without_log::{NoLog, nodes_without_log};

use crate::error::Result;
use crate::ids::{Offset, Position};
use crate::problem::{Problems, Severity};
use crate::schema::Schemas;
use crate::source::{Archives, BufferId, Files, Lease, Opening, RecordRef, Source};
use runs::Runs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use table::Entry;

/// How a log is opened.
#[derive(Clone, Debug)]
pub struct Options {
    /// How its files are brought in.
    pub opening: Opening,
    /// The archives that were opened already.
    pub archives: Archives,
    /// Bytes that the records of one batch may have when decompressed.
    pub max_batch: u64,
    /// What the records of all compressed batches together may cost while those take at most 1 MiB on
    /// disk; each further byte on disk allows 128 more. A record costs its bytes and twice as many again, at
    /// least 1000, for what it becomes in an image. So it is with all of a compressed archive.
    pub max_expanded: u64,
    /// Up to where the state is to be read: to the end, unless it is set.
    pub at: Option<Moment>,
    /// What is applied where bytes are damaged.
    pub trust: Trust,
    /// Which snapshot of a directory is the base of the state.
    pub base: Base,
    /// The schemas that records are read by: the built-in ones, unless it is set.
    pub schemas: Option<Arc<Schemas>>,
    /// Whether a record of a version above the highest known is applied when the layout of that one
    /// leaves no byte over.
    pub assume_compatible: bool,
    /// Whether the log will be followed, see [`Follower`]. Its last segment is then never mapped, for a
    /// node may cut it, and a batch at its end that is not whole yet is left out and no damage.
    pub follow: bool,
}

/// Which snapshot of a directory the records of the log are applied to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Base {
    /// The newest complete one, as Kafka does it: the least to read for the state at the end.
    #[default]
    Newest,
    /// The one that leaves most of the log to be applied: none at all when the log begins at offset 0,
    /// else the oldest complete one that covers the beginning of the log. It leads to the same state,
    /// unless the log has holes, and shows how that came about.
    Earliest,
    /// The newest complete one that ends at this offset or earlier, so that the log from there on is applied.
    Before(Offset),
}

impl Options {
    /// Where a path leads: to the disk, or into an archive.
    pub(crate) fn storage(&self, path: &Path) -> Result<Files> {
        Files::of(path, &self.archives, self.opening, self.max_expanded, kind::worth)
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            opening: Opening::default(),
            archives: Archives::default(),
            max_batch: 32 << 20,
            max_expanded: 40 << 20,
            at: None,
            trust: Trust::default(),
            base: Base::default(),
            schemas: None,
            assume_compatible: false,
            follow: false,
        }
    }
}

/// A file of the directory that is not part of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredFile {
    /// The file.
    pub path: Arc<Path>,
    /// What it is, in words.
    pub kind: String,
    /// Why it is skipped, in words.
    pub why: String,
}

impl IgnoredFile {
    /// Why a snapshot is skipped that ends behind the moment for which the others were chosen.
    const LATER: &str = "later than the requested time or offset";
    /// The same when a later moment is looked at since.
    const LED_TO: &str = "an older one and the log give the same state";

    /// Says it again for another moment.
    fn seen_from(&mut self, until: Option<Offset>) {
        if self.why != Self::LATER && self.why != Self::LED_TO {
            return;
        }
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        let end = FileKind::of_name(&name).and_then(FileKind::end);
        let is_later = until.is_some_and(|until| end > Some(until.plus(1)));
        self.why = if is_later { Self::LATER } else { Self::LED_TO }.to_owned();
    }
}

/// What a buffer holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Owner {
    File(usize),
    Batch(usize),
}

/// Everything that was read for one state. It does not change once opened: what a followed log grew by
/// makes another, which shares what both have.
#[derive(Clone, Debug)]
pub struct Log {
    path: PathBuf,
    folder: Option<PathBuf>,
    storage: Files,
    source: Arc<Source>,
    /// The memory that its compressed parts take, until it goes.
    _lease: Arc<Lease>,
    files: Vec<LogFile>,
    entries: Runs<Entry>,
    /// What each buffer holds, by buffer.
    owners: Runs<(BufferId, Owner)>,
    passed_over: Vec<IgnoredFile>,
    checkpoint: Option<usize>,
    apply_from: Offset,
    until: Option<Offset>,
    /// How it was opened.
    options: Options,
    kafka_cut: Option<KafkaCut>,
    /// What damage made of the choice of a snapshot, in words.
    base_words: Option<String>,
    stand_ins: Arc<reencoded::StandIns>,
    found: Arc<places::Found>,
    closed: Vec<PathBuf>,
    problems: Problems,
    side_files: SideFiles,
}

impl Log {
    /// Opens a metadata directory, a directory or archive that contains one, or one segment or snapshot.
    /// What a file is, its content shows before its name does.
    ///
    /// # Errors
    /// When the operating system refuses; when a file is something else than metadata; when no
    /// metadata directory is available, or several are; when the directory changes all the time.
    pub fn open(path: &Path, options: &Options) -> Result<Self> {
        directory::open(path, options)
    }

    /// Reads the same files again, for another moment or from another base.
    ///
    /// # Errors
    /// As [`Log::open`].
    pub fn again(&self, until: Option<Offset>, base: Base) -> Result<Self> {
        let at = until.map(Moment::Offset);
        Self::open(&self.path, &Options { at, base, follow: false, ..self.options.clone() })
    }

    /// Reads the same files as Kafka does at its next start.
    ///
    /// # Errors
    /// As [`Log::open`].
    pub fn as_kafka(&self) -> Result<Self> {
        let at = self.until.map(Moment::Offset);
        let options = Options { at, base: Base::Newest, trust: Trust::AsKafka, follow: false, ..self.options.clone() };
        Self::open(&self.path, &options)
    }

    /// The path that it was opened with.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The metadata directory that was read; none when it was opened as one file.
    pub fn folder(&self) -> Option<&Path> {
        self.folder.as_deref()
    }

    /// Where its files are.
    pub fn storage(&self) -> &Files {
        &self.storage
    }

    /// Directories below its path that the user who asks may not look into, so that other copies may be there.
    pub fn closed(&self) -> &[PathBuf] {
        &self.closed
    }

    /// The bytes.
    pub fn source(&self) -> &Arc<Source> {
        &self.source
    }

    /// The files used, in reading order: the snapshot, if any, then all segments. Segments that the
    /// snapshot covers are among them, for they hold history; [`Log::apply_from`] shows what of
    /// them is state.
    pub fn files(&self) -> &[LogFile] {
        &self.files
    }

    /// The files that could be treated as part of the state, and are not.
    pub fn passed_over(&self) -> &[IgnoredFile] {
        &self.passed_over
    }

    /// Whether its directory has snapshots that it does not rest on.
    pub fn has_other_checkpoints(&self) -> bool {
        self.passed_over.iter().any(|p| p.kind == "checkpoint")
    }

    /// Whether it would rest on nothing else with [`Base::Earliest`].
    pub fn is_earliest(&self) -> bool {
        let from_start = FileKind::Segment { base: Offset(0) };
        let first = self.segments().first().map(LogFile::kind);
        self.checkpoint.is_none() || (!self.has_other_checkpoints() && first != Some(from_start))
    }

    /// The snapshot of which the state is used.
    pub fn checkpoint(&self) -> Option<&LogFile> {
        self.files.get(self.checkpoint?)
    }

    /// The segments, in order.
    pub fn segments(&self) -> &[LogFile] {
        let first = usize::from(self.checkpoint.is_some());
        self.files.get(first..).unwrap_or_default()
    }

    /// Records of the log from this offset on are to be applied on top of the snapshot. Without one
    /// it is the first offset of the log. When Kafka would drop the whole log for a snapshot of a
    /// later epoch, it is the end of the log.
    pub fn apply_from(&self) -> Offset {
        self.apply_from
    }

    /// Records of the log after this offset are not part of the state; none when all are. It is set
    /// by [`Options::at`].
    pub fn until(&self) -> Option<Offset> {
        self.until
    }

    /// Whether it has records after the last one that is part of the state.
    pub fn goes_on(&self) -> bool {
        self.until.is_some_and(|until| self.log_end().is_some_and(|end| until.plus(1) < end))
    }

    /// How it was opened.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// What is applied where bytes are damaged.
    pub fn trust(&self) -> Trust {
        self.options.trust
    }

    /// The schemas that its records are read by.
    pub fn schemas(&self) -> &Schemas {
        self.options.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    /// Whether a record of a version above the highest known is applied when the layout of that one
    /// leaves no byte over.
    pub fn assumes_compatible(&self) -> bool {
        self.options.assume_compatible
    }

    /// Whether the typed readers alone say what records mean.
    pub fn has_only_built_in_schemas(&self) -> bool {
        self.options.schemas.is_none() && !self.options.assume_compatible
    }

    /// Where Kafka would cut the log at start; nothing when it would leave it whole.
    pub fn kafka_cut(&self) -> Option<&KafkaCut> {
        self.kafka_cut.as_ref()
    }

    /// How many batches are applied that are not trusted.
    pub fn untrusted_applied(&self) -> usize {
        let untrusted = |e: &&Entry| e.counts() && (!e.is_trusted() || e.is(Entry::OFFERED));
        self.entries.iter().filter(untrusted).count()
    }

    /// Whether a record of the log at this offset is part of the state, or would be but for an older
    /// snapshot.
    pub fn reaches(&self, offset: Offset) -> bool {
        self.until.is_none_or(|until| offset <= until)
    }

    /// The same log as far as an offset of its segments, or all of it: as [`Options::at`] leaves it, but
    /// that the snapshot stays the one that it is. What both hold is shared.
    pub fn up_to(&self, until: Option<Offset>) -> Self {
        let mut log = Self { until, ..self.clone() };
        for file in &mut log.passed_over {
            file.seen_from(until);
        }
        log
    }

    /// How far the table of batches is within an offset of the segments: the place of the first batch that
    /// goes beyond it, and those from there on that begin within it all the same. That is the batch which
    /// the offset is inside of, and more only where offsets do not rise.
    pub fn within(&self, offset: Offset) -> (usize, Vec<usize>) {
        let first = self.segments().first().map(|file| file.batches().start);
        let all = first.unwrap_or(self.entries.len())..self.entries.len();
        let whole = |entry: &Entry| entry.next_offset() <= offset.plus(1);
        let beyond = match self.problems.worst() {
            Some(Severity::Error) => {
                let beyond = self.entries.range(all.clone()).position(|e| !whole(e));
                beyond.map_or(all.end, |at| all.start.saturating_add(at))
            }
            _ => self.entries.partition_point(all.clone(), whole),
        };
        let rest = self.entries.range(beyond..all.end).enumerate();
        let begins = |(at, entry): (usize, &Entry)| (entry.base_offset <= offset).then_some(beyond.saturating_add(at));
        let parts = match self.problems.worst() {
            Some(Severity::Error) => rest.filter_map(begins).collect(),
            _ => rest.map_while(begins).collect(),
        };
        (beyond, parts)
    }

    /// The last offset of the segments that is within a moment: none when all of them are later.
    pub fn offset_at(&self, moment: Moment) -> Option<Offset> {
        let newest_first = self.batches().rev().take_while(|b| !b.in_checkpoint());
        moment.last_of(newest_first.filter(Batch::counts).map(|b| b.header))
    }

    /// How many batches there are in all files.
    pub fn batch_count(&self) -> usize {
        self.entries.len()
    }

    /// A batch by its place in the table.
    pub fn batch(&self, index: usize) -> Option<Batch<'_>> {
        let entry = self.entries.get(index)?;
        let file = self.files.get(entry.file as usize)?;
        let header = entry.header(self.source.bytes(file.buffer))?;
        Some(Batch { log: self, file, entry, index, header })
    }

    /// All batches, trusted or not, in the order of [`Log::files`].
    pub fn batches(&self) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        (0..self.entries.len()).filter_map(|index| self.batch(index))
    }

    /// The batches of one file.
    pub fn batches_of(&self, file: &LogFile) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        file.batches().filter_map(|index| self.batch(index))
    }

    /// The offset after the last one of the state: the end of the log, or of a snapshot ahead of it.
    /// Nothing when a lone snapshot does not tell where it ends.
    pub fn end(&self) -> Option<Offset> {
        let checkpoint = self.checkpoint().map(|file| file.kind.end());
        match (checkpoint, self.log_end()) {
            (Some(end), log) => end.max(log),
            (None, log) => log,
        }
    }

    /// The offset after the last batch of the segments that counts; the base of the last one when no
    /// segment holds any. Nothing without segments.
    pub fn log_end(&self) -> Option<Offset> {
        let segments = self.segments();
        let last = segments.iter().rev().find_map(|file| self.entries.range(file.batches()).rev().find(|e| e.counts()));
        let base = segments.last().and_then(|file| match file.kind {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        last.map(Entry::next_offset).or(base)
    }

    fn owner(&self, buffer: BufferId) -> Option<Owner> {
        let place = self.owners.partition_point(0..self.owners.len(), |owner| owner.0 < buffer);
        self.owners.get(place).filter(|owner| owner.0 == buffer).map(|owner| owner.1)
    }

    fn batch_at(&self, r: RecordRef) -> Option<usize> {
        match self.owner(r.buffer())? {
            Owner::Batch(index) => Some(index),
            Owner::File(file) => self.batch_around(self.files.get(file)?, r.position()),
        }
    }

    /// The trusted batch of the segments that holds an offset.
    pub fn batch_with(&self, offset: Offset) -> Option<Batch<'_>> {
        let first = self.segments().first()?.batches().start;
        let after = self.entries.partition_point(first..self.entries.len(), |e| e.base_offset <= offset);
        let batch = self.batch(after.checked_sub(1).filter(|at| *at >= first)?)?;
        (batch.is_trusted() && batch.header().last_offset() >= offset).then_some(batch)
    }

    /// The batch of a file that has a byte.
    #[inline]
    fn batch_around(&self, file: &LogFile, position: Position) -> Option<usize> {
        let range = file.batches();
        let first = range.start;
        let after = self.entries.partition_point(range, |e| e.position <= position);
        let index = after.checked_sub(1).filter(|index| *index >= first)?;
        (position < self.entries.get(index)?.end()).then_some(index)
    }

    /// The batch that a record is in.
    pub fn batch_of(&self, r: RecordRef) -> Option<Batch<'_>> {
        self.batch(self.batch_at(r)?)
    }

    /// The value of a record, read again from its place: for whoever asks it of millions, since the batch
    /// around it is not looked for. Nothing when no record can be read there.
    #[inline]
    pub fn value(&self, r: RecordRef) -> Option<&[u8]> {
        let at = usize::try_from(r.position().0).ok()?;
        let bytes = self.source.bytes(r.buffer());
        record::usual_value(bytes, at).or_else(|| {
            let frame = record::Frame::nothing(r.buffer());
            let read = frame.read(bytes, at, 0);
            read.ok().and_then(|(record, _)| record.value())
        })
    }

    /// A record, read again from its place. Nothing when no record can be read there.
    pub fn record(&self, r: RecordRef) -> Option<Record<'_>> {
        let batch = self.batch_of(r)?;
        let frame = record::Frame::of(&batch.header, batch.entry.records);
        if frame.buffer != r.buffer() {
            return None;
        }
        let (bytes, start) = batch.entry.records(&self.source);
        let at = usize::try_from(r.position().0).ok().filter(|at| *at >= start)?;
        frame.read(bytes, at, 0).ok().map(|(record, _)| record)
    }

    /// Where a record comes from.
    pub fn origin(&self, r: RecordRef) -> Option<Origin> {
        self.origin_in_checkpoint(r).or_else(|| {
            let batch = self.batch_of(r)?;
            let record = self.record(r)?;
            Some(batch.origin(&record))
        })
    }

    /// Whether a record is in an uncompressed batch of a snapshot whose name and header give its origin.
    pub fn is_in_plain_snapshot(&self, r: RecordRef) -> bool {
        let Some(Owner::File(file)) = self.owner(r.buffer()) else { return false };
        self.files.get(file).is_some_and(|file| file.kind.epoch().is_some() && file.header_time.is_some())
    }

    /// Where a record of a snapshot comes from, unless it is compressed: the file says it for all.
    fn origin_in_checkpoint(&self, r: RecordRef) -> Option<Origin> {
        let Owner::File(file) = self.owner(r.buffer())? else {
            return None;
        };
        let LogFile { kind, path, header_time, .. } = self.files.get(file)?;
        Some(Origin {
            epoch: kind.epoch()?,
            time: (*header_time)?,
            offset: kind.end().map_or(Offset(-1), |end| end.plus(-1)),
            file: Arc::clone(path),
            position: r.position(),
            in_checkpoint: true,
        })
    }

    /// What is wrong with the bytes, as far as one walk over the batches shows it.
    pub fn problems(&self) -> &Problems {
        &self.problems
    }

    /// The small files beside the log.
    pub fn side_files(&self) -> &SideFiles {
        &self.side_files
    }

    /// Walks all records of all batches and says what is wrong with their frames. This reads every
    /// byte once more, so opening leaves it out.
    pub fn check_records(&self) -> Problems {
        let mut problems = Problems::default();
        for batch in self.batches() {
            batch.check_records(&mut problems);
        }
        problems
    }
}
