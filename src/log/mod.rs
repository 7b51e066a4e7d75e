//! Reads directories, files, batches and record frames. Higher layers interpret the record values.
//!
//! A [`Log`] holds everything that was read for one state: the base snapshot, the segments, a
//! compact table of all batches, and any defects. Reading continues past damage: damaged batches
//! are flagged in the table, and unreachable data is reported as a defect.

mod available_offsets;
mod batch;
mod checks;
mod discovery;
mod file;
mod file_selection;
mod follow;
mod kafka_recovery;
mod moment;
pub(crate) mod reading;
mod salvage;
mod side_files;
pub mod writer;

#[cfg(test)]
mod tests;

pub use crate::source::{LiveProbe, SystemProbe};
pub use available_offsets::OffsetRange;
pub use batch::codec::decompress;
pub use batch::entry::{Batch, Origin};
pub(crate) use batch::entry::{BatchEntry, slice_or_empty};
pub use batch::header::{BatchHeader, Codec};
pub(crate) use batch::header::{HEADER_SIZE, LOG_OVERHEAD, MASKED_SECRETS_FLAG, TimestampType};
pub(crate) use batch::idle::{IDLE_BATCH_SIZE, IDLE_RECORD_SIZE, MIN_PAUSE_MS};
pub(crate) use batch::outline::{has_outlined_abort, read_outline};
pub use batch::records::{Record, RecordError, RecordErrorKind, Records};
pub(crate) use batch::scan::ScannedFile;
pub(crate) use batch::scan_cache::{
    BatchItem, BatchItems, ChangeRun, PartitionChange, SharedBlock,
};
pub(crate) use batch::table::secret_changes::{SecretChange, may_hide_change};
pub(crate) use batch::table::transactions::AtomicWrite;
pub(crate) use batch::torn_tail::Tail;
pub(crate) use checks::file_names::mark_if_apple_double;
pub(crate) use checks::fit::Fit;
pub use checks::stretch::Break;
pub(crate) use discovery::fate::{
    has_described_configs, is_named_like_archive, is_unrelated_archive, may_be_server_log,
};
pub(crate) use discovery::file_type::{FileContent, may_be_log_file};
pub use discovery::listing::IgnoredFile;
pub(crate) use discovery::listing::{DirListing, has_kafka_name, is_log_file};
pub(crate) use discovery::search::{
    BUNDLE_MANIFEST, BUNDLE_START_MARKER, BUNDLE_TOP_FILES, BUNDLED_PARTITIONS_DIR,
    BUNDLED_PARTITIONS_FILE, DiscoveredPaths, LOG_DIR_ONLY_FILES, MAC_ATTRIBUTES_DIR,
    SINGLE_FILES_SUFFIX, STRAY_FILE_REASON, UnreadFile, contains_metadata, discover,
    discover_until, examine, holds_node, is_discovery_marker, is_skipped_by_search, may_be_config,
};
pub(crate) use file::{
    BACKUP_DIR_PREFIX, MASKED_MARKER_FILE, METADATA_DIR, file_name, has_metadata_dir_name,
    parse_log_file_offset,
};
pub use file::{FileKind, LogFile};
pub use file_selection::file_groups::FileGroups;
pub(crate) use file_selection::joined::{
    BatchSource, BridgedGap, DatedProperties, JoinedBatch, JoinedParts, Resumption,
};
pub use file_selection::joined::{CopySeries, MomentRange};
pub(crate) use file_selection::plan_container::{DAMAGED_PLAN_MESSAGE, PlanContainer};
pub(crate) use file_selection::reset::{FormerLog, Reset, ResetKind};
pub(crate) use file_selection::rewound::{Rewind, RewindKey};
pub(crate) use file_selection::scan_and_salvage_file;
pub use follow::Divergence;
pub(crate) use follow::{LogFollower, LogUpdate};
pub use kafka_recovery::log_loader::{RecoveredLog, RecoveryFailure, simulate_dir_recovery};
pub use kafka_recovery::truncation::Truncation;
pub use moment::Moment;
pub use reading::{PassCounts, Reading};
pub use salvage::trust_mode::TrustMode;
pub use side_files::assumed_configs::AssumedConfigs;
pub(crate) use side_files::config_listing::{
    BUNDLED_DESCRIBED_CONFIGS, ConfigListing, is_lone_logged_block,
};
pub(crate) use side_files::masked_properties::format_masked_properties;
pub(crate) use side_files::server_properties::{
    BUNDLED_OTHER_NODE_PREFIX, BUNDLED_SERVER_PROPERTIES, BUNDLED_UNMATCHED_PROPERTIES,
    STATIC_VOTERS_KEY,
};
pub use side_files::server_properties::{ServerProperties, parse_voter_ids};
pub use side_files::{LeaderEpochs, MetaProperties, PartitionMetadata, QuorumState, SideFiles};
pub(crate) use side_files::{
    METADATA_DIR_SIDE_FILES, SideFileError, enclosing_metadata_dir, is_valid_side_file,
};
pub(crate) use side_files::{address, java_text};

use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset, Position, Uuid};
use crate::base::problem::{Defects, Severity};
use crate::record::schema::Schemas;
use crate::source::{
    ArchiveCache, ArchiveOptions, BudgetLease, BufferId, FileVersion, Overlay, RecordRef,
    SourceBuffers, Storage,
};
use batch::table::BatchTable;
use batch::table::chunked_list::ChunkedList;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

/// How a log is opened.
#[derive(Clone, Debug)]
pub struct LogOptions {
    /// Whether to map files of at least 1 MiB. Truncating a mapped file kills the process with
    /// SIGBUS, even with a private map; reading it into memory is safe.
    pub mmap: bool,
    /// The archives that were opened already.
    pub archives: ArchiveCache,
    /// Maximum decompressed size of one batch's records, in bytes.
    pub max_batch_bytes: u64,
    /// Maximum unpacked size of a gzip or zstd archive that expands more than 500-fold, in bytes.
    pub max_unpacked_bytes: u64,
    /// Total memory budget for the first 1 MiB of compressed batches; each further byte on disk
    /// adds 128. A record costs its size, plus twice its size (at least 1000) for the image. The
    /// same applies to everything in a compressed archive.
    pub base_decompression_budget: u64,
    /// The offset or time to read up to; `None` means the end.
    pub at: Option<Moment>,
    /// Which batches to apply when there is damage.
    pub trust: TrustMode,
    /// Which snapshot of a directory is the base of the state.
    pub base: BaseSnapshot,
    /// Whether a state will be built. If so, segments are refused if their only snapshots have lost
    /// their offsets. If not, those snapshots are ignored. True by default.
    pub needs_state: bool,
    /// The schemas to decode records with; `None` means the built-in ones.
    pub schemas: Option<Arc<Schemas>>,
    /// Whether to apply a record of an unknown newer version if the highest known layout consumes
    /// all its bytes.
    pub accepts_newer_record_versions: bool,
    /// Whether a node may still be writing. The last segment is then never mapped, since the node
    /// may truncate it, and a partial batch at its end is skipped instead of reported.
    pub follow: bool,
    /// It is public only so that `..LogOptions::default()` compiles.
    #[doc(hidden)]
    pub internal: InternalOptions,
}

/// What the layers above the reader send along with a log. This is not public API.
#[derive(Clone, Debug, Default)]
pub struct InternalOptions {
    /// What has been read already.
    pub reading: Reading,
    /// Which loose files are read together.
    pub file_groups: Arc<FileGroups>,
    /// Changes to the files that exist only in memory.
    pub overlay: Option<Arc<Overlay>>,
    /// How to find out whether a node runs; `None` takes all files as a copy. A process that holds
    /// the `.lock` of a log directory itself must not ask, since that would drop it.
    pub live_probe: Option<Arc<dyn LiveProbe>>,
    /// What `--assume` says about the static configs.
    pub assumed_configs: Arc<AssumedConfigs>,

    /// Copies from other times. They serve [`BaseSnapshot::EarliestWithDeleted`], and a moment
    /// before the log begins.
    pub series: Option<Arc<dyn CopySeries>>,
    /// The part of the history that is needed. Copies from other times than this are not read.
    pub period: MomentRange,
    /// Where to report how many of those copies have been read.
    pub copy_progress: Option<Arc<dyn ReadProgress>>,

    /// The partition directories that came with the log, including those of other nodes.
    pub partition_data: Option<Arc<dyn PartitionData>>,
    /// How much to read of each partition directory.
    pub partition_depth: ReadDepth,
    /// After a crash, Kafka checks every batch from the recovery point on. Those batches are read
    /// too, if their segments have fewer bytes than this on all nodes together. `None` means 1 GiB.
    pub unflushed_bytes_limit: Option<u64>,
    /// Where to report how far that reading is.
    pub partition_progress: Option<Arc<dyn ReadProgress>>,
}

/// Answers what only the partition directories of a broker can show.
pub trait PartitionData: std::fmt::Debug + Send + Sync {
    /// The leader epoch of a replica's oldest messages. `None` if it has none, or the log directory
    /// with this ID was not passed.
    fn oldest_leader_epoch(&self, directory: Uuid, topic: Uuid, partition: i32) -> Option<Epoch>;
}

/// Counts the partition directories or the copies that are read, from several threads.
pub trait ReadProgress: std::fmt::Debug + Send + Sync + std::panic::RefUnwindSafe {
    /// Announces more of them, such as the directories of another disk.
    fn add_to_total(&self, count: u64);

    /// Reports that one has been read.
    fn advance(&self);
}

/// How much is read of a partition directory, apart from its unflushed batches.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    serde::Serialize,
    serde::Deserialize,
)]
pub enum ReadDepth {
    /// Its listing and its small files. This is enough to choose a copy of the metadata.
    #[serde(rename = "listing")]
    Listing,
    /// Also the end of its newest segment. This spares a running broker: a node that may be started
    /// next is read as with `SegmentEnds`.
    #[serde(rename = "newestSegment")]
    NewestSegment,
    /// The end of every segment, found through its index.
    #[default]
    #[serde(rename = "segmentEnds")]
    SegmentEnds,
    /// Every batch.
    #[serde(rename = "everyBatch")]
    EveryBatch,
}

/// Which snapshot of a directory the records of the log are applied to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BaseSnapshot {
    /// The newest complete snapshot, as in Kafka. This is the fastest way to the final state.
    #[default]
    Newest,
    /// Replays as much of the log as possible: no snapshot if the log starts at offset 0, otherwise
    /// the oldest complete one that covers its start. Gives the same state unless records are
    /// missing, plus its history.
    Earliest,
    /// Like `Earliest`, but also reads the `*.deleted` files that lead up to the log.
    /// [`LogOptions::at`] does that with any base, for a moment that needs them. A log that is
    /// followed, or read with another [`TrustMode`], never has them.
    EarliestWithDeleted,
    /// The newest complete one that ends at this offset or earlier, so that the log from there on
    /// is applied.
    NewestUpTo(Offset),
}

impl LogOptions {
    pub(crate) fn with_partition_depth(mut self, depth: ReadDepth) -> Self {
        self.internal.partition_depth = depth;
        self
    }

    pub(crate) fn with_overlay(mut self, overlay: Overlay) -> Self {
        self.internal.overlay = Some(Arc::new(overlay));
        self
    }

    /// Questions about what one node does with its files are never answered from other copies.
    pub(crate) fn usable_series(&self) -> Option<&dyn CopySeries> {
        if self.follow || self.internal.overlay.is_some() || self.trust != TrustMode::VerifiedOnly {
            return None;
        }
        self.internal.series.as_deref()
    }

    /// The same options, with file groups for these paths unless it has them already.
    pub(crate) fn covering(&self, paths: &[PathBuf]) -> Self {
        let mut options = self.clone();
        if !paths.iter().any(|path| self.internal.file_groups.covers(path)) {
            options.internal.file_groups =
                Arc::new(FileGroups::new(paths).sharing_archives_with(self));
        }
        options
    }

    /// The default options, except that no archive has to be unpacked again for them.
    fn for_same_archives(&self) -> Self {
        Self {
            archives: self.archives.clone(),
            mmap: self.mmap,
            max_unpacked_bytes: self.max_unpacked_bytes,
            base_decompression_budget: self.base_decompression_budget,
            ..Self::default()
        }
    }

    fn archive_options(&self) -> ArchiveOptions {
        ArchiveOptions {
            mmap: self.mmap,
            initial_memory_budget: self.base_decompression_budget,
            max_unpacked_bytes: self.max_unpacked_bytes,
            keep_member_policy: discovery::file_type::decide_member_retention,
            inner_member_test: discovery::fate::is_kafka_member,
            segment_outliner: batch::outline::add_to_outline,
            batch_framer: batch::header::offsets_and_size,
        }
    }

    /// Resolves a path to the disk or an archive.
    pub(crate) fn open_storage(&self, path: &Path) -> Result<Storage> {
        let options = self.archive_options();
        let resolve = |path: &Path| {
            let storage = Storage::for_path(path, &self.archives, options)?;
            // A compressed first segment stands for the files beside it, not only for its content.
            let is_group = storage.archive().is_some_and(|it| it.is_compressed_file())
                && Storage::Disk.is_file(path)
                && self.internal.file_groups.is_group(&Storage::Disk, path);
            Ok::<_, Error>(if is_group { Storage::Disk } else { storage })
        };
        let Some(overlay) = &self.internal.overlay else { return resolve(path) };
        // The path may exist only in the overlay.
        let base = path.ancestors().find_map(|path| resolve(path).ok()).unwrap_or_default();
        Ok(Storage::Overlay(Arc::new(base), Arc::clone(overlay)))
    }
}

impl Default for LogOptions {
    fn default() -> Self {
        Self {
            mmap: true,
            archives: ArchiveCache::default(),
            max_batch_bytes: 32 << 20,
            max_unpacked_bytes: 32 << 30,
            base_decompression_budget: 40 << 20,
            at: None,
            trust: TrustMode::default(),
            base: BaseSnapshot::default(),
            needs_state: true,
            schemas: None,
            accepts_newer_record_versions: false,
            follow: false,
            internal: InternalOptions::default(),
        }
    }
}

/// What a buffer holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BufferOwner {
    File(usize),
    Batch(usize),
}

/// One node's metadata log: a base snapshot, if there is one, and the segments.
///
/// It is immutable, and clones share their data. Open it again to see new records.
#[derive(Clone)]
pub struct Log {
    path: PathBuf,
    dir: Option<PathBuf>,
    storage: Storage,
    buffers: Arc<SourceBuffers>,
    /// Reserves the budget for its decompressed data until dropped.
    _budget_lease: Arc<BudgetLease>,
    /// The snapshot, if any, then the segments.
    files: Vec<LogFile>,
    /// Sorted by buffer id. Empty if the batches are not simply those of the files.
    file_versions: Vec<(BufferId, FileVersion)>,
    batch_table: BatchTable,
    /// Sorted by buffer id.
    buffer_owners: ChunkedList<(BufferId, BufferOwner)>,
    ignored_files: Vec<IgnoredFile>,

    first_applied_offset: Offset,
    cutoff: Option<Offset>,
    /// How it was opened.
    options: LogOptions,
    startup_truncation: Option<Truncation>,
    /// Explains how damage affected the choice of snapshot.
    snapshot_damage_note: Option<String>,
    reencoded_values: Arc<batch::reencoded::ReencodedValues>,
    last_record_lookup: Arc<Mutex<batch::record_at_location::LastLookup>>,
    unreadable_dirs: Vec<PathBuf>,
    /// Segments and snapshots that a search found outside the metadata directory.
    stray_files: Vec<PathBuf>,
    defects: Defects,
    side_files: SideFiles,
    is_masked: OnceLock<bool>,
    secret_changes: Arc<OnceLock<batch::table::secret_changes::SecretChanges>>,

    /// Set if it is joined from several copies.
    join_index: Option<Arc<file_selection::joined::JoinIndex>>,
    /// Whether a newer copy has later records.
    is_continued_elsewhere: bool,
    gap_after_cutoff: Option<BridgedGap>,
    rewind: Option<Arc<Rewind>>,
}

// The contents can include secrets.
impl std::fmt::Debug for Log {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Log")
            .field("path", &self.path)
            .field("files", &self.files)
            .field("cutoff", &self.cutoff)
            .field("defects", &self.defects)
            .finish_non_exhaustive()
    }
}

impl Log {
    /// Reopens the same path with a different last offset or base.
    ///
    /// # Errors
    /// As [`Log::open`].
    pub fn reopen(&self, cutoff: Option<Offset>, base: BaseSnapshot) -> Result<Self> {
        let at = cutoff.map(Moment::Offset);
        Self::open(&self.path, &LogOptions { at, base, follow: false, ..self.options.clone() })
    }

    /// Leaves out the batches that were appended since `earlier` was read from the same directory.
    pub(crate) fn without_batches_after(mut self, earlier: &Self) -> Self {
        let Some(last) = earlier.segments().last() else { return self };
        let Some(index) = self.file_index(&last.path) else { return self };
        let count = self.files[index].batch_indexes.start + last.batch_indexes.len();
        if count >= self.batch_table.len() || count > self.files[index].batch_indexes.end {
            return self;
        }

        self.batch_table = self.batch_table.truncated(count);
        self.files.truncate(index + 1);
        self.files[index].batch_indexes.end = count;
        self
    }

    /// The same files beside another `meta.properties`.
    pub(crate) fn with_identity(&self, identity: Option<MetaProperties>) -> Self {
        let mut log = self.clone();
        log.side_files.meta_properties = identity;
        log
    }

    /// The same files, as if they were not in a node's metadata directory.
    pub(crate) fn as_loose_files(&self) -> Self {
        Self { dir: None, ..self.clone() }
    }

    /// Reads the same files as Kafka does at its next start.
    pub(crate) fn reopen_as_kafka(&self) -> Result<Self> {
        let at = self.cutoff.map(Moment::Offset);
        let options = LogOptions {
            at,
            base: BaseSnapshot::Newest,
            trust: TrustMode::AsKafka,
            follow: false,
            ..self.options.clone()
        };
        Self::open(&self.path, &options)
    }

    /// Opens the records that formatting left for the first leader, if they are there and readable.
    // Kafka: Formatter writes `bootstrap.checkpoint` beside the metadata directory. Kafka 4.4 puts
    // the records into the 0-0 snapshot instead.
    pub(crate) fn open_bootstrap(&self) -> Option<Self> {
        let dir = self.dir()?;
        let beside = self.storage().parent(dir).map(|parent| parent.join("bootstrap.checkpoint"));
        let first_snapshot = dir.join("00000000000000000000-0000000000.checkpoint");
        let mut paths = beside.into_iter().chain([first_snapshot]);
        let path = paths.find(|path| self.storage().is_file(path))?;
        Self::open(&path, &self.options.for_same_archives()).ok()
    }

    /// The path that it was opened with.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The node's metadata directory; `None` for segments and snapshots that are anywhere else, or
    /// were given one by one.
    pub fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// Whether it comes from a masked bundle, so that its secrets are gone and Kafka must not run
    /// on it.
    pub fn is_masked(&self) -> bool {
        let dir = self.dir().or_else(|| self.files.first()?.path.parent());
        *self.is_masked.get_or_init(|| {
            dir.is_some_and(|dir| self.storage.is_file(&dir.join(MASKED_MARKER_FILE)))
                || self.has_masked_batch()
        })
    }

    fn has_masked_batch(&self) -> bool {
        let unmasked = self.shared_blocks().into_iter().filter(|it| !it.has_masked_secrets());
        self.folded_batches_except(0..self.batch_count(), unmasked.map(|it| it.batch_indexes))
            .any(|batch| batch.header.has_masked_secrets() && batch.has_valid_crc())
    }

    /// Where its files are.
    pub(crate) fn storage(&self) -> &Storage {
        &self.storage
    }

    /// Subdirectories that the current user cannot list, which may contain other copies.
    pub(crate) fn unreadable_dirs(&self) -> &[PathBuf] {
        &self.unreadable_dirs
    }

    /// The bytes of all its files.
    #[doc(hidden)]
    pub fn buffers(&self) -> &Arc<SourceBuffers> {
        &self.buffers
    }

    /// The files used, in reading order: the snapshot, if any, then all segments. Segments that the
    /// snapshot covers are included for their history; [`Log::first_applied_offset`] gives the
    /// first offset to apply.
    pub fn files(&self) -> &[LogFile] {
        &self.files
    }

    /// The index of a path in [`Log::files`]. It is a binary search, since an archive can hold very
    /// many segments. Only renamed ones may be out of order.
    pub(crate) fn file_index(&self, path: &Path) -> Option<usize> {
        match self.snapshot() {
            Some(snapshot) if *snapshot.path == *path => Some(0),
            snapshot => {
                let segments = self.segments();
                let index = match segments.binary_search_by(|file| (*file.path).cmp(path)) {
                    Ok(index) => index,
                    Err(_) if self.dir.is_some() => return None,
                    Err(_) => segments.iter().position(|file| *file.path == *path)?,
                };
                Some(index + usize::from(snapshot.is_some()))
            }
        }
    }

    /// The snapshot or segment at a path, if it is used.
    pub(crate) fn file(&self, path: &Path) -> Option<&LogFile> {
        self.files.get(self.file_index(path)?)
    }

    /// Whether a path is one of [`Log::segments`].
    pub(crate) fn has_segment(&self, path: &Path) -> bool {
        self.file(path).is_some_and(|file| !file.kind.is_snapshot())
    }

    /// Segments and snapshots that were found but ignored.
    pub fn ignored_files(&self) -> &[IgnoredFile] {
        &self.ignored_files
    }

    /// A sentence for each file that the user may expect to be part of this log, but is not.
    pub(crate) fn describe_unused_files(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for file in self.ignored_files.iter().filter(|file| file.needs_note) {
            notes.push(format!("ignored {}: {}", file.path.display(), file.reason));
        }
        for path in &self.stray_files {
            notes.push(format!("ignored {}: {STRAY_FILE_REASON}", path.display()));
        }
        notes
    }

    /// Whether it has any record of a cluster, as opposed to what formatting wrote.
    pub(crate) fn has_records(&self) -> bool {
        self.end_offset().map_or(self.snapshot().is_some(), |end| end > Offset(0))
    }

    /// The finished snapshots of the directory, the base first.
    pub fn snapshot_paths(&self) -> impl Iterator<Item = &Arc<Path>> {
        let all = self
            .snapshot()
            .map(|file| &file.path)
            .into_iter()
            .chain(self.ignored_files.iter().map(|file| &file.path));
        all.filter(|path| {
            matches!(FileKind::from_finished_snapshot_path(path), Some(FileKind::Snapshot { .. }))
        })
    }

    /// Whether the directory has snapshots other than the base.
    pub(crate) fn has_other_snapshots(&self) -> bool {
        self.ignored_files.iter().any(IgnoredFile::is_snapshot)
    }

    /// Whether [`BaseSnapshot::Earliest`] is certain to select the same base.
    pub(crate) fn starts_from_earliest_base(&self) -> bool {
        let from_start = FileKind::Segment { base_offset: Offset(0) };
        let first = self.segments().first().map(|file| file.kind);
        self.rewind.is_some()
            || self.snapshot().is_none()
            || (!self.has_other_snapshots() && first != Some(from_start))
    }

    /// The base snapshot.
    pub fn snapshot(&self) -> Option<&LogFile> {
        self.files.first().filter(|file| file.kind.is_snapshot())
    }

    /// The segments, in order.
    pub fn segments(&self) -> &[LogFile] {
        &self.files[usize::from(self.snapshot().is_some())..]
    }

    /// The first log offset to apply on top of the snapshot. Without a snapshot this is the log
    /// start. If Kafka would drop the log for a snapshot of a later epoch, it is the log end.
    pub fn first_applied_offset(&self) -> Offset {
        self.first_applied_offset
    }

    /// The last offset to apply, as set by [`LogOptions::at`]; `None` means all.
    pub fn cutoff_offset(&self) -> Option<Offset> {
        self.cutoff
    }

    /// Whether it has records after the last one that is part of the state.
    pub(crate) fn has_records_past_cutoff(&self) -> bool {
        if self.is_continued_elsewhere {
            return self.cutoff.is_some();
        }
        self.cutoff
            .is_some_and(|cutoff| self.segments_end().is_some_and(|end| cutoff.plus(1) < end))
    }

    /// How it was opened.
    pub(crate) fn options(&self) -> &LogOptions {
        &self.options
    }

    /// What `--assume` says about the static configs.
    pub(crate) fn assumed_configs(&self) -> &AssumedConfigs {
        &self.options.internal.assumed_configs
    }

    pub(crate) fn trust_mode(&self) -> TrustMode {
        self.options.trust
    }

    /// The schemas used to decode its records.
    pub(crate) fn schemas(&self) -> &Schemas {
        self.options.schemas.as_deref().unwrap_or(Schemas::builtin())
    }

    pub(crate) fn uses_only_builtin_schemas(&self) -> bool {
        self.options.schemas.is_none() && !self.options.accepts_newer_record_versions
    }

    /// Where Kafka would truncate the log at start, if anywhere.
    #[doc(hidden)]
    pub fn startup_truncation(&self) -> Option<&Truncation> {
        self.startup_truncation.as_ref()
    }

    /// Whether the offset is at or before [`Log::cutoff_offset`], even if the snapshot covers it.
    pub(crate) fn is_within_cutoff(&self, offset: Offset) -> bool {
        self.cutoff.is_none_or(|cutoff| offset <= cutoff)
    }

    /// Returns a view of this log up to `cutoff`, or of all of it, sharing its data. Unlike
    /// [`LogOptions::at`], this keeps the current base snapshot.
    pub fn with_cutoff(&self, cutoff: Option<Offset>) -> Self {
        let mut log = Self { cutoff, ..self.clone() };
        for file in &mut log.ignored_files {
            file.update_cutoff_reason(cutoff);
        }
        log
    }

    /// Returns the index of the first segment batch that extends past `offset`, and the indexes
    /// from there on of batches that start at or before it. There is at most one such batch, unless
    /// offsets are out of order.
    pub(crate) fn split_batches_at_offset(&self, offset: Offset) -> (usize, Vec<usize>) {
        let all = self.segment_batch_indexes();
        let is_included = |entry: &BatchEntry| entry.next_offset() <= offset.plus(1);
        let has_begun = |entry: &BatchEntry| entry.base_offset <= offset;
        if self.defects.max_severity() != Some(Severity::Error) {
            let first_later = self.batch_table.partition_point(all.clone(), is_included);
            let straddles =
                |index: &usize| self.batch_table.get(*index).is_some_and(|it| has_begun(&it));
            return (first_later, (first_later..all.end).take_while(straddles).collect());
        }

        // After an error the offsets may be out of order, which rules out a binary search.
        let mut first_later = all.start;
        let mut straddling = Vec::new();
        let mut index = all.start;
        for entry in self.batch_table.entries(all) {
            if first_later == index {
                first_later += entry.count_batches_before(is_included);
            }
            straddling
                .extend(index.max(first_later)..index + entry.count_batches_before(has_begun));
            index += entry.batch_count();
        }
        (first_later, straddling)
    }

    /// The indexes of the batches after those of the snapshot.
    pub(crate) fn segment_batch_indexes(&self) -> Range<usize> {
        let count = self.batch_count();
        self.segments().first().map_or(count, |file| file.batch_indexes.start)..count
    }

    /// The batches of the segments, in reverse order.
    fn segment_batches_reversed(&self) -> impl Iterator<Item = Batch<'_>> {
        self.batches().rev().take_while(|batch| !batch.in_snapshot())
    }

    /// Resolves the moment to a log offset. Returns `None` for a time before all batches.
    pub(crate) fn last_offset_at(&self, moment: Moment) -> Option<Offset> {
        let entries = self.segments().iter().flat_map(|file| {
            let entries = self.batch_table.entries(file.batch_indexes.clone());
            entries.map(|entry| (&**file.bytes, entry))
        });
        moment.last_offset_among(entries)
    }

    /// How many batches there are in all files.
    pub fn batch_count(&self) -> usize {
        self.batch_table.len()
    }

    /// A batch by its table index.
    pub(crate) fn batch(&self, index: usize) -> Option<Batch<'_>> {
        self.batch_of_entry(self.batch_table.get(index)?, index)
    }

    #[inline]
    fn batch_of_entry(&self, entry: BatchEntry, index: usize) -> Option<Batch<'_>> {
        let file = self.files.get(entry.file_index as usize)?;
        let header = entry.header(&file.bytes)?;
        Some(Batch { log: self, file, entry, folded_count: 0, index, header })
    }

    /// All batches, trusted or not, in the order of [`Log::files`].
    pub fn batches(&self) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        self.batches_in(0..self.batch_table.len())
    }

    /// The batches of one of its files.
    pub fn file_batches(&self, file: &LogFile) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        self.batches_in(file.batch_indexes.clone())
    }

    /// The batches of the segments whose records may be applied. A pass over all of them should use
    /// [`Log::folded_applicable_batches`].
    pub(crate) fn applicable_batches(&self) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        self.segments()
            .iter()
            .flat_map(|file| self.file_batches(file))
            .filter(Batch::may_be_applied)
    }

    /// The exclusive end offset of the log, or of a snapshot ahead of it. `None` for a standalone
    /// snapshot whose end is unknown.
    pub fn end_offset(&self) -> Option<Offset> {
        self.snapshot().and_then(|file| file.kind.snapshot_end()).max(self.segments_end())
    }

    /// The offset after the last applicable batch of the segments, or the last segment's base
    /// offset if there is no such batch. `None` without segments.
    pub fn segments_end(&self) -> Option<Offset> {
        let segments = self.segments();
        let last = segments.iter().rev().find_map(|file| {
            self.batch_table.entries(file.batch_indexes.clone()).rev().find(|e| e.may_be_applied())
        });
        last.map(BatchEntry::next_offset).or_else(|| segments.last()?.kind.base_offset())
    }

    #[inline]
    fn buffer_owner(&self, buffer: BufferId) -> Option<BufferOwner> {
        let index = self
            .buffer_owners
            .partition_point(0..self.buffer_owners.len(), |owner| owner.0 < buffer);
        self.buffer_owners.get(index).filter(|owner| owner.0 == buffer).map(|owner| owner.1)
    }

    /// The trusted batch of the segments that holds an offset.
    pub(crate) fn trusted_batch_at(&self, offset: Offset) -> Option<Batch<'_>> {
        let all = self.segment_batch_indexes();
        let first = all.start;
        let after = self.batch_table.partition_point(all, |entry| entry.base_offset <= offset);
        let batch = self.batch(after.checked_sub(1).filter(|index| *index >= first)?)?;
        (batch.is_trusted() && batch.header.last_offset() >= offset).then_some(batch)
    }

    /// The index of the batch that contains `position`.
    #[inline]
    fn batch_index_at(&self, file: &LogFile, position: Position) -> Option<usize> {
        self.batch_table.index_at(file.batch_indexes.clone(), position)
    }

    /// The batch that a record is in.
    pub fn batch_of_record(&self, reference: RecordRef) -> Option<Batch<'_>> {
        let Some(owner) = self.buffer_owner(reference.buffer()) else {
            return self.batch_in_resumed_logs(reference);
        };
        match owner {
            BufferOwner::Batch(index) => self.batch(index),
            BufferOwner::File(file) => {
                self.batch(self.batch_index_at(self.files.get(file)?, reference.position())?)
            }
        }
    }

    /// Whether a record is in a snapshot. Its buffer usually shows that, without a search.
    pub(crate) fn is_in_snapshot(&self, reference: RecordRef) -> bool {
        match self.buffer_owner(reference.buffer()) {
            Some(BufferOwner::File(file)) => {
                self.files.get(file).is_some_and(|file| file.kind.is_snapshot())
            }
            _ => self.batch_of_record(reference).is_some_and(|batch| batch.in_snapshot()),
        }
    }

    /// Rereads a record's value without looking up its batch, for use on millions of records.
    /// Returns `None` if it is unreadable.
    #[inline(always)]
    pub(crate) fn record_value(&self, reference: RecordRef) -> Option<&[u8]> {
        let position = usize::try_from(reference.position().0).ok()?;
        let bytes = self.buffers.bytes(reference.buffer());
        batch::records::read_value_fast(bytes, position).or_else(|| {
            let parser = batch::records::RecordParser::without_header(reference.buffer());
            parser.read(bytes, position)?.value
        })
    }

    /// Rereads a record. Returns `None` if it is unreadable.
    pub fn record(&self, reference: RecordRef) -> Option<Record<'_>> {
        Self::record_in(&self.batch_of_record(reference)?, reference)
    }

    fn record_in<'a>(batch: &Batch<'a>, reference: RecordRef) -> Option<Record<'a>> {
        let parser = batch::records::RecordParser::new(&batch.header, batch.entry.record_buffer);
        if parser.buffer != reference.buffer() {
            return None;
        }
        let (bytes, start) = batch.entry.record_buffer_and_start(batch.record_buffer_bytes());
        let position =
            usize::try_from(reference.position().0).ok().filter(|position| *position >= start)?;
        parser.read(bytes, position)
    }

    /// Where and when a record was written. Returns `None` if it is unreadable.
    pub fn origin(&self, reference: RecordRef) -> Option<Origin> {
        self.origin_in_snapshot(reference).or_else(|| {
            let batch = self.batch_of_record(reference)?;
            let record = Self::record_in(&batch, reference)?;
            Some(batch.origin(&record))
        })
    }

    /// Whether a record is in an uncompressed batch of a snapshot whose name and header give its
    /// origin.
    pub(crate) fn shares_snapshot_origin(&self, reference: RecordRef) -> bool {
        let Some(BufferOwner::File(file)) = self.buffer_owner(reference.buffer()) else {
            return false;
        };
        self.files
            .get(file)
            .is_some_and(|file| file.kind.epoch().is_some() && file.last_contained_time.is_some())
    }

    /// Fast path for uncompressed snapshot records, which all share the file's offset, epoch and
    /// time.
    fn origin_in_snapshot(&self, reference: RecordRef) -> Option<Origin> {
        let BufferOwner::File(file) = self.buffer_owner(reference.buffer())? else {
            return None;
        };
        let LogFile { kind, path, last_contained_time, .. } = self.files.get(file)?;
        Some(Origin {
            epoch: kind.epoch()?,
            time: (*last_contained_time)?,
            offset: kind.snapshot_end().map_or(Offset(-1), |end| end.plus(-1)),
            file: Arc::clone(path),
            position: reference.position(),
            in_snapshot: true,
            after: None,
            is_migrated: false,
            may_be_repeat: false,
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

    /// Whether this is the state that a recovery plan would install, which no node has yet.
    pub(crate) fn is_recovery_plan(&self) -> bool {
        self.side_files.recovery_plan.is_some()
    }
}
