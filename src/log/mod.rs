//! Reads batches, record frames, files and directories. Higher layers interpret the record values.
//!
//! A [`Log`] is everything read for one state: the base snapshot, the segments, a compact table of all batches, and the
//! defects found. Reading continues past damage: untrusted batches are flagged in the table, and unreachable data is
//! reported as a defect.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod available_offsets;
mod batch;
mod chain;
mod checkpoint_probe;
mod checkpoint_selection;
mod codec;
mod continuity;
mod deleted;
mod directory;
mod expand;
mod file;
mod follow;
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
pub mod writer;

#[cfg(test)]
mod tests;

pub use available_offsets::Reach;
pub use batch::{BatchHeader, Codec, TimestampType};
pub use codec::{InflateFault, inflate};
pub use file::{FileKind, LogFile};
pub use follow::{Diverged, Follower, News};
pub(crate) use misnamed::offset_in;
pub use moment::Moment;
pub use record::{Headers, Record, RecordDefect, RecordFault, Records};
pub use recovery::{Recovery, Refusal, recover};
pub use scan::control_type;
pub(crate) use search::METADATA_FOLDER;
pub use search::{Discovery, discover};
pub use server_properties::{STATIC_VOTERS, ServerProperties, voter_ids};
pub(crate) use side_files::EMPTY;
pub use side_files::{LeaderEpochs, MetaProperties, PartitionMetadata, QuorumState, SideFiles, Unread};
pub use table::{Batch, Origin};
pub use trust::{KafkaCut, Trust};

use crate::error::Result;
use crate::ids::{Offset, Position};
use crate::problem::{Defects, Severity};
use crate::schema::Schemas;
use crate::source::{Archives, BufferId, Files, Lease, Opening, Overlay, RecordRef, Source};
use runs::Runs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use table::Entry;

/// How a log is opened.
#[derive(Clone, Debug)]
pub struct Options {
    /// Whether files are mapped or read into memory.
    pub opening: Opening,
    /// The archives that were opened already.
    pub archives: Archives,
    /// Maximum decompressed size of one batch's records, in bytes.
    pub max_batch: u64,
    /// Total memory budget for the first 1 MiB of compressed batches; each further byte on disk adds 128. A record
    /// costs its size, plus twice its size (at least 1000) for the image. The same applies to everything in a
    /// compressed archive.
    pub max_expanded: u64,
    /// The offset or time to read up to; `None` means the end.
    pub at: Option<Moment>,
    /// Which batches to apply when there is damage.
    pub trust: Trust,
    /// Which snapshot of a directory is the base of the state.
    pub base: Base,
    /// The schemas to decode records with; `None` means the built-in ones.
    pub schemas: Option<Arc<Schemas>>,
    /// Whether to apply a record of an unknown newer version if the highest known layout consumes all its bytes.
    pub assume_compatible: bool,
    /// Whether the log will be followed; see [`Follower`]. The last segment is then never mapped, since the node may
    /// truncate it, and a partial batch at its end is skipped instead of reported.
    pub follow: bool,
    /// Changes to the files that exist only in memory.
    pub overlay: Option<Arc<Overlay>>,
}

/// Which snapshot of a directory the records of the log are applied to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Base {
    /// The newest complete snapshot, as in Kafka. This is the fastest way to the final state.
    #[default]
    Newest,
    /// Replays as much of the log as possible: no snapshot if the log starts at offset 0, otherwise the oldest complete
    /// one that covers its start. Gives the same state unless records are missing, plus its history.
    Earliest,
    /// Like `Earliest`, but also reads the `*.deleted` files that lead up to the log. [`Options::at`] does that with any
    /// base, for a moment that needs them. A log that is followed, or read with another [`Trust`], never has them.
    History,
    /// The newest complete one that ends at this offset or earlier, so that the log from there on is applied.
    Before(Offset),
}

impl Options {
    /// Resolves a path to the disk or an archive.
    pub(crate) fn storage(&self, path: &Path) -> Result<Files> {
        let resolve = |path| Files::of(path, &self.archives, self.opening, self.max_expanded, kind::worth);
        let Some(overlay) = &self.overlay else { return resolve(path) };
        // The path may exist only in the overlay.
        let base = path.ancestors().find_map(|path| resolve(path).ok()).unwrap_or_default();
        Ok(Files::Overlay(Arc::new(base), Arc::clone(overlay)))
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
            overlay: None,
        }
    }
}

/// A file of the directory that is not part of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredFile {
    pub path: Arc<Path>,
    /// The kind of file, for display.
    pub kind: String,
    /// Why it is ignored, for display.
    pub why: String,
}

impl IgnoredFile {
    /// The reason for ignoring a snapshot that ends after the requested offset or time.
    const LATER: &str = "later than the requested time or offset";
    /// Replaces [`Self::LATER`] once the requested offset reaches the snapshot.
    const LED_TO: &str = "an older one and the log give the same state";

    /// Updates the reason for a new `until`.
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

/// Everything read for one state. It is immutable: following a log produces a new `Log` that shares the existing data.
#[derive(Clone, Debug)]
pub struct Log {
    path: PathBuf,
    folder: Option<PathBuf>,
    storage: Files,
    source: Arc<Source>,
    /// Reserves the budget for its decompressed data until dropped.
    _lease: Arc<Lease>,
    files: Vec<LogFile>,
    entries: Runs<Entry>,
    /// Sorted by buffer id.
    owners: Runs<(BufferId, Owner)>,
    passed_over: Vec<IgnoredFile>,
    checkpoint: Option<usize>,
    apply_from: Offset,
    until: Option<Offset>,
    /// How it was opened.
    options: Options,
    kafka_cut: Option<KafkaCut>,
    /// Explains how damage affected the choice of snapshot.
    base_words: Option<String>,
    stand_ins: Arc<reencoded::StandIns>,
    found: Arc<places::Found>,
    closed: Vec<PathBuf>,
    defects: Defects,
    side_files: SideFiles,
}

impl Log {
    /// Opens a metadata directory, a directory or archive that contains one, or a single segment or snapshot. Files are
    /// classified by content first and name second.
    ///
    /// # Errors
    /// On an I/O error, or when the file is not metadata, there is not exactly one metadata directory, or the directory
    /// keeps changing.
    pub fn open(path: &Path, options: &Options) -> Result<Self> {
        directory::open(path, options)
    }

    /// Opens a log directory that has no metadata directory. The log is empty, or has what formatting wrote.
    ///
    /// # Errors
    /// When the path does not exist.
    pub fn open_formatted(log_dir: &Path, options: &Options) -> Result<Self> {
        directory::open_formatted(log_dir, &options.storage(log_dir)?, options)
    }

    /// Reopens the same path with a different last offset or base.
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

    /// Opens the `bootstrap.checkpoint` that formatting left beside the metadata directory, if it is there and readable.
    pub fn bootstrap(&self) -> Option<Self> {
        let path = self.storage().above(self.folder()?)?.join("bootstrap.checkpoint");
        let options = Options { archives: self.options.archives.clone(), ..Options::default() };
        self.storage().is_file(&path).then(|| Self::open(&path, &options).ok())?
    }

    /// The path that it was opened with.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The metadata directory; `None` if a single file was opened.
    pub fn folder(&self) -> Option<&Path> {
        self.folder.as_deref()
    }

    /// Where its files are.
    pub fn storage(&self) -> &Files {
        &self.storage
    }

    /// Subdirectories that the current user cannot list, which may contain other copies.
    pub fn closed(&self) -> &[PathBuf] {
        &self.closed
    }

    pub fn source(&self) -> &Arc<Source> {
        &self.source
    }

    /// The files used, in reading order: the snapshot, if any, then all segments. Segments that the snapshot covers are
    /// included for their history; [`Log::apply_from`] gives the first offset to apply.
    pub fn files(&self) -> &[LogFile] {
        &self.files
    }

    /// Segments and snapshots that were found but ignored.
    pub fn passed_over(&self) -> &[IgnoredFile] {
        &self.passed_over
    }

    /// The finished snapshots of the directory, the base first.
    pub fn snapshot_paths(&self) -> impl Iterator<Item = &Arc<Path>> {
        let all =
            self.checkpoint().map(LogFile::path).into_iter().chain(self.passed_over.iter().map(|file| &file.path));
        all.filter(|path| matches!(FileKind::of_finished_checkpoint(path), Some(FileKind::Checkpoint { .. })))
    }

    /// Whether the directory has snapshots other than the base.
    pub fn has_other_checkpoints(&self) -> bool {
        self.passed_over.iter().any(|p| p.kind == "checkpoint")
    }

    /// Whether [`Base::Earliest`] is certain to select the same base.
    pub fn is_earliest(&self) -> bool {
        let from_start = FileKind::Segment { base: Offset(0) };
        let first = self.segments().first().map(LogFile::kind);
        self.checkpoint.is_none() || (!self.has_other_checkpoints() && first != Some(from_start))
    }

    /// The base snapshot.
    pub fn checkpoint(&self) -> Option<&LogFile> {
        self.files.get(self.checkpoint?)
    }

    /// The segments, in order.
    pub fn segments(&self) -> &[LogFile] {
        let first = usize::from(self.checkpoint.is_some());
        self.files.get(first..).unwrap_or_default()
    }

    /// The first log offset to apply on top of the snapshot. Without a snapshot this is the log start. If Kafka would
    /// drop the log for a snapshot of a later epoch, it is the log end.
    pub fn apply_from(&self) -> Offset {
        self.apply_from
    }

    /// The last offset to apply, as set by [`Options::at`]; `None` means all.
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

    /// Which batches are applied when there is damage.
    pub fn trust(&self) -> Trust {
        self.options.trust
    }

    /// The schemas used to decode its records.
    pub fn schemas(&self) -> &Schemas {
        self.options.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    /// Whether to apply a record of an unknown newer version if the highest known layout consumes all its bytes.
    pub fn assumes_compatible(&self) -> bool {
        self.options.assume_compatible
    }

    /// Whether records are decoded by the built-in typed readers alone.
    pub fn has_only_built_in_schemas(&self) -> bool {
        self.options.schemas.is_none() && !self.options.assume_compatible
    }

    /// Where Kafka would truncate the log at start, if anywhere.
    pub fn kafka_cut(&self) -> Option<&KafkaCut> {
        self.kafka_cut.as_ref()
    }

    /// The number of untrusted batches that are applied.
    pub fn untrusted_applied(&self) -> usize {
        let untrusted = |e: &&Entry| e.counts() && (!e.is_trusted() || e.is(Entry::OFFERED));
        self.entries.iter().filter(untrusted).count()
    }

    /// Whether the offset is at or before [`Log::until`], even if the snapshot covers it.
    pub fn reaches(&self, offset: Offset) -> bool {
        self.until.is_none_or(|until| offset <= until)
    }

    /// Returns a view of this log up to `until`, or of all of it, sharing its data. Unlike [`Options::at`], this keeps
    /// the current base snapshot.
    pub fn up_to(&self, until: Option<Offset>) -> Self {
        let mut log = Self { until, ..self.clone() };
        for file in &mut log.passed_over {
            file.seen_from(until);
        }
        log
    }

    /// Returns the index of the first segment batch that extends past `offset`, and the indexes from there on of
    /// batches that start at or before it. There is at most one such batch, unless offsets are out of order.
    pub fn within(&self, offset: Offset) -> (usize, Vec<usize>) {
        let first = self.segments().first().map(|file| file.batches().start);
        let all = first.unwrap_or(self.entries.len())..self.entries.len();
        let whole = |entry: &Entry| entry.next_offset() <= offset.plus(1);
        let beyond = match self.defects.worst() {
            Some(Severity::Error) => {
                let beyond = self.entries.range(all.clone()).position(|e| !whole(e));
                beyond.map_or(all.end, |at| all.start.saturating_add(at))
            }
            _ => self.entries.partition_point(all.clone(), whole),
        };
        let rest = self.entries.range(beyond..all.end).enumerate();
        let begins = |(at, entry): (usize, &Entry)| (entry.base_offset <= offset).then_some(beyond.saturating_add(at));
        let parts = match self.defects.worst() {
            Some(Severity::Error) => rest.filter_map(begins).collect(),
            _ => rest.map_while(begins).collect(),
        };
        (beyond, parts)
    }

    /// Resolves the moment to a log offset. Returns `None` for a time before all batches.
    pub fn offset_at(&self, moment: Moment) -> Option<Offset> {
        let newest_first = self.batches().rev().take_while(|b| !b.in_checkpoint());
        moment.last_of(newest_first.filter(Batch::counts).map(|b| b.header))
    }

    /// How many batches there are in all files.
    pub fn batch_count(&self) -> usize {
        self.entries.len()
    }

    /// A batch by its table index.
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

    pub fn batches_of(&self, file: &LogFile) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        file.batches().filter_map(|index| self.batch(index))
    }

    /// The exclusive end offset of the log, or of a snapshot ahead of it. `None` for a standalone snapshot whose end is
    /// unknown.
    pub fn end(&self) -> Option<Offset> {
        let checkpoint = self.checkpoint().map(|file| file.kind.end());
        match (checkpoint, self.log_end()) {
            (Some(end), log) => end.max(log),
            (None, log) => log,
        }
    }

    /// The offset after the last applicable batch of the segments, or the last segment's base offset if there is no
    /// such batch. `None` without segments.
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

    /// The index of the batch that contains `position`.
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

    /// Rereads a record's value without looking up its batch, for use on millions of records. Returns `None` if it is
    /// unreadable.
    #[inline(always)]
    pub fn value(&self, r: RecordRef) -> Option<&[u8]> {
        let at = usize::try_from(r.position().0).ok()?;
        let bytes = self.source.bytes(r.buffer());
        record::usual_value(bytes, at).or_else(|| {
            let frame = record::Frame::nothing(r.buffer());
            let read = frame.read(bytes, at, 0);
            read.ok().and_then(|(record, _)| record.value())
        })
    }

    /// Rereads a record. Returns `None` if it is unreadable.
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

    /// Fast path for uncompressed snapshot records, which all share the file's offset, epoch and time.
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

    /// The defects found by the single pass over the batches at opening.
    pub fn defects(&self) -> &Defects {
        &self.defects
    }

    /// The small files beside the log.
    pub fn side_files(&self) -> &SideFiles {
        &self.side_files
    }

    /// Checks the frames of all records. This rereads every byte, so it is not done at opening.
    pub fn check_records(&self) -> Defects {
        let mut defects = Defects::default();
        for batch in self.batches() {
            batch.check_records(&mut defects);
        }
        defects
    }
}
