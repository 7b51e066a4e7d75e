//! Reads and classifies the files of a log one by one, and assembles them into a [`Log`].

use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, DefectSpecialCase, Defects, StartupEffect};
use crate::base::sort::sort_by_key;
use crate::log::batch::decompression_limits::DecompressionLimits;
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::scan::{ScannedFile, scannable_length};
use crate::log::batch::table::BatchTable;
use crate::log::batch::table::chunked_list::ChunkedList;
use crate::log::checks::continuity::OFFSET_OVERFLOW_BEHAVIOR;
use crate::log::checks::file_names::check_missing_meta_properties;
use crate::log::checks::segments::{
    check_empty_last_segment, check_log_start, check_loose_segments, check_segments,
};
use crate::log::checks::snapshot::{check_and_find_replay_start, check_snapshot};
use crate::log::discovery::file_type::{FileContent, classify, kind_of_snapshot};
use crate::log::file::file_name;
use crate::log::file_selection::plan_container::{
    PLAN_HEAD_BYTES, PlanContainer, PlanIdentity, starts_like_plan,
};
use crate::log::salvage::tail::salvage_tail;
use crate::log::salvage::trust_mode::mark_applicable_in_file;
use crate::log::side_files::{SideFiles, is_data_partition};
use crate::log::{BufferOwner, FileKind, IgnoredFile, Log, LogFile, LogOptions, TrustMode};
use crate::source::{BufferId, GrowingFile, SourceBuffers, Storage, UnreadReason, stop_at_limit};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// A log that is being opened. It has no files until [`LogLoader::finish`].
pub(super) struct LogLoader {
    pub(super) log: Log,
    pub(super) limits: DecompressionLimits,
}

/// The result of reading a file of a directory.
pub(super) enum LoadOutcome {
    File(Box<ScannedFile>),
    /// It has the name of a segment but no batch, so Kafka truncates the log there.
    InvalidSegment,
    Ignored,
}

impl LogLoader {
    /// `path` is what was asked for, and `dir` the metadata directory, unless the files are
    /// loose.
    pub(super) fn new(
        storage: &Storage,
        path: &Path,
        dir: Option<&Path>,
        options: &LogOptions,
    ) -> Self {
        let limits = DecompressionLimits::new(storage, options);
        let log = Log {
            path: path.into(),
            dir: dir.map(Into::into),
            storage: storage.clone(),
            buffers: Arc::default(),
            _budget_lease: Arc::clone(&limits.lease),
            files: Vec::new(),
            file_versions: Vec::new(),
            batch_table: BatchTable::new(),
            buffer_owners: ChunkedList::new(),
            ignored_files: Vec::new(),
            first_applied_offset: Offset(0),
            cutoff: None,
            options: options.clone(),
            startup_truncation: None,
            snapshot_damage_note: None,
            reencoded_values: Arc::default(),
            last_record_lookup: Arc::default(),
            unreadable_dirs: Vec::new(),
            stray_files: Vec::new(),
            defects: storage.archive_defects(dir.unwrap_or(path)),
            side_files: SideFiles::default(),
            is_masked: OnceLock::new(),
            secret_changes: Arc::default(),
            join_index: None,
            is_continued_elsewhere: false,
            gap_after_cutoff: None,
            rewind: None,
        };
        Self { log, limits }
    }

    /// Reads and classifies one file. `is_growing` means that a running node may append to it.
    pub(super) fn read(
        &mut self,
        path: &Path,
        is_growing: bool,
    ) -> Result<(FileContent, ScannedFile)> {
        let Self { log, limits } = self;
        limits.is_file_compressed = log.storage.is_compressed(path);
        if !limits.try_charge_file() {
            return Err(stop_at_limit(path));
        }
        if log.dir.is_none() && is_plan(&log.storage, path) {
            return Ok((FileContent::Snapshot, self.read_plan(path)?));
        }
        let mut file = match self.scan(path, is_growing) {
            Err(error) if UnreadReason::is_limit(&error) => return Err(stop_at_limit(path)),
            scanned => scanned?,
        };
        let Self { log, limits } = self;
        let content = classify(&log.storage, &file);
        // The content decides where the name contradicts it.
        if content == FileContent::Snapshot {
            file.kind = kind_of_snapshot(&file);
        }
        // Only the readers of segments expect runs.
        if file.kind.is_snapshot() {
            file.expand_idle_runs(|_| true);
        }
        salvage_tail(&mut file, log.options.trust == TrustMode::AllReadable, limits);
        Ok((content, file))
    }

    /// Loads and scans a file, as far as no earlier log has had the same batches.
    fn scan(&mut self, path: &Path, is_growing: bool) -> Result<ScannedFile> {
        let Self { log, limits } = self;
        let LogOptions { mmap, internal, .. } = &log.options;
        let scans = internal.reading.scans();
        let version = log.storage.version(path);
        let earlier = version.and_then(|version| scans.find(path, version));

        let buffer = if is_growing {
            open_growing(&log.buffers, path)?
        } else if *mmap && let Some(bytes) = earlier.as_ref().and_then(|it| it.mapping()) {
            log.buffers.add_shared(bytes)
        } else {
            log.storage.load_log_file(&log.buffers, path, *mmap, &mut log.defects)?
        };

        let known = earlier.as_ref().map_or(&[][..], |it| it.ranges_of(log.buffers.bytes(buffer)));
        let file = scans.scan(&log.buffers, buffer, path, limits, known);
        if file.is_over_budget {
            return Err(stop_at_limit(path));
        }
        if let Some(version) = version {
            scans.insert(&file, version, &log.storage);
            log.file_versions.push((buffer, version));
        }
        Ok(file)
    }

    /// Reads the snapshot in a recovery plan. Positions count from the start of that snapshot.
    fn read_plan(&mut self, path: &Path) -> Result<ScannedFile> {
        let Self { log, limits } = self;
        let invalid = |reason| Error::io(io::Error::other(reason), path);
        let packed = log.storage.load(&log.buffers, path, log.options.mmap, &mut log.defects)?;
        let plan = PlanContainer::parse(log.buffers.bytes(packed)).map_err(invalid)?;
        let (kind, cluster_id) = plan.snapshot_kind_and_cluster_id().map_err(invalid)?;
        log.side_files.recovery_plan = Some(PlanIdentity { path: path.into(), cluster_id });

        let buffer = log.buffers.add(plan.snapshot.to_vec());
        let mut file = ScannedFile::scan(&log.buffers, buffer, path, limits, (Position(0), None));
        if file.is_over_budget {
            return Err(stop_at_limit(path));
        }
        file.kind = kind;
        salvage_tail(&mut file, log.options.trust == TrustMode::AllReadable, limits);
        Ok(file)
    }

    /// Reads a segment or snapshot of a directory. One that is unreadable or has other content is
    /// ignored and reported.
    pub(super) fn read_or_ignore(
        &mut self,
        path: &Path,
        wanted: FileContent,
        is_growing: bool,
    ) -> Result<LoadOutcome> {
        let what = if wanted == FileContent::Snapshot { "checkpoint" } else { "segment" };
        let defect = |message| {
            Defect::new(Code::UnreadableFile, Location::file(path), format!("the {what} {message}"))
        };
        let (content, file) = match self.read(path, is_growing) {
            Ok(read) => read,
            // Do not retry for a dangling symlink: it would be listed again.
            Err(error) if error.is_not_found() && self.log.storage.is_missing(path) => {
                return Err(error);
            }
            // Skipping the file would give a plausible but wrong state.
            Err(error) if error.as_permission_denied().is_some() => return Err(error),
            Err(error) if UnreadReason::is_limit(&error) => return Err(error),
            Err(error) => {
                let reason = error.kind().to_string();
                let unread = UnreadReason::of(&error);
                let kafka = "If Kafka cannot read the file either, it would refuse to start.";
                let defect = defect(format!("cannot be read: {reason}"));
                self.log
                    .defects
                    .push(defect.identified_by((wanted, &reason)).kafka_behavior(kafka));
                let file = match unread {
                    Some(UnreadReason::TopicData) => IgnoredFile::topic_data(path),
                    _ => IgnoredFile::new(path, &reason),
                };
                self.log.ignored_files.push(file);
                return Ok(LoadOutcome::Ignored);
            }
        };
        let is_empty = content == FileContent::Empty;
        if content == FileContent::DataTopicLog
            || is_empty
                && path.parent().is_some_and(|dir| is_data_partition(&self.log.storage, dir))
        {
            self.log.ignored_files.push(IgnoredFile::topic_data(path));
            return Ok(LoadOutcome::Ignored);
        }
        if content == wanted || is_empty {
            return Ok(LoadOutcome::File(Box::new(file)));
        }
        let reason = format!("it is {}", content.description());
        let defect = defect(format!("is not valid: {reason}"))
            .identified_by((wanted, content))
            .lost(DataLoss::from_bytes(file.size));
        // A snapshot's offsets begin at 0.
        let fits_name = || {
            FileKind::from_name(&file_name(path))
                .is_none_or(|kind| kind.can_index_offset(Offset(0)))
        };
        let defect = match content {
            _ if wanted == FileContent::Snapshot => defect.kafka_behavior(
                "Kafka would fail while loading the snapshot, or read it as an empty state.",
            ),
            FileContent::Snapshot if fits_name() => defect.kafka_behavior(
                "Kafka would open it and read its records as the first offsets of the log.",
            ),
            FileContent::Snapshot => {
                defect.startup_effect(StartupEffect::Refuses, OFFSET_OVERFLOW_BEHAVIOR)
            }
            _ => defect.startup_effect(
                StartupEffect::Truncates,
                "On startup, Kafka would truncate this entire segment and delete any later ones.",
            ),
        };
        let truncates_log = defect.startup_effect == Some(StartupEffect::Truncates);
        self.log.defects.push(defect);
        self.ignore(path, &reason);
        Ok(if truncates_log { LoadOutcome::InvalidSegment } else { LoadOutcome::Ignored })
    }

    pub(super) fn ignore(&mut self, path: &Path, reason: &str) {
        self.log.ignored_files.push(IgnoredFile::new(path, reason));
    }

    /// The name of the newest `.deleted` snapshot that ends at or after `start`.
    pub(super) fn deleted_snapshot_covering(&self, start: Offset) -> Option<&str> {
        let deleted = self.log.ignored_files.iter().filter_map(|ignored| {
            let name = ignored.path.file_name()?.to_str()?;
            let kind = FileKind::from_name(name.strip_suffix(".deleted")?)
                .filter(|kind| !kind.is_bootstrap())?;
            Some((kind.epoch(), kind.snapshot_end().filter(|end| *end >= start)?, name))
        });
        deleted.max().map(|(.., name)| name)
    }

    /// Adds what the other files mean for offsets that are missing before the log.
    fn explain_missing_start(&self, mut defect: Defect) -> Defect {
        let Some(start) = defect.location.offset else { return defect };

        if self.log.options.at.is_some() {
            // Records missing before a historical state do not prevent Kafka from starting.
            return Defect {
                kafka_behavior: None,
                ..defect.special_case(DefectSpecialCase::AffectsOnlyPastState)
            };
        }
        defect.special_case = self
            .deleted_snapshot_covering(start)
            .map(|name| DefectSpecialCase::MayBeInDeletedSnapshot(name.to_owned()));
        // Kafka: KafkaRaftLog.createLog checks only names; the contents are read later.
        let ignored = self.log.ignored_files.iter();
        let mut ends = ignored
            .filter_map(|file| FileKind::from_finished_snapshot_path(&file.path)?.snapshot_end());
        if ends.any(|end| end >= start) {
            return defect.kafka_behavior(
                "Kafka checks only file names, and would load whatever the newest snapshot \
                 contains.",
            );
        }
        defect
    }

    /// Refuses a moment that no snapshot precedes, if a later one shows that nothing is missing.
    /// Kafka's cleaner deletes old snapshots, and that is no damage.
    fn check_moment_has_base(
        &self,
        snapshot_end: Option<Offset>,
        segments: &[ScannedFile],
    ) -> Result<()> {
        let log = &self.log;
        let start = segments.first().and_then(|file| file.kind.base_offset());
        let Some((moment, start)) = log.options.at.zip(start) else { return Ok(()) };
        let is_in_snapshot =
            snapshot_end.is_some() && moment.last_offset_in(segments) < snapshot_end;
        if !log.options.needs_state || start <= snapshot_end.unwrap_or_default() || is_in_snapshot {
            return Ok(());
        }

        // Between loose files, there may be a real gap.
        let last = segments.iter().rev().find_map(|file| file.entries.last());
        let is_reached = |end| log.dir.is_some() || last.is_some_and(|it| it.next_offset() >= end);
        let offset = moment.last_offset_in(segments).unwrap_or(start).max(start);
        let mut later = log.read_snapshot_ends_and_times();
        later.retain(|(end, _)| *end >= start);
        match later.into_iter().min() {
            Some((end, time)) if offset.plus(1) < end && is_reached(end) => {
                let message = moment.describe_as_too_early(end.plus(-1), time);
                Err(Error::new(ErrorKind::MomentUnavailable(message), Location::file(&*log.path)))
            }
            _ => Ok(()),
        }
    }

    /// Kafka reads all segments of a directory as one log, so a gap between them is damage.
    fn check_segments_of_dir(&mut self, snapshot_end: Option<Offset>, segments: &[ScannedFile]) {
        check_segments(segments, &mut self.log.defects);
        if let Some(defect) = check_empty_last_segment(snapshot_end, segments) {
            // A zero tail in the same file would be a duplicate report.
            self.log.defects.retain_stored(|other| {
                other.code != Code::ZeroTail || other.location.file != defect.location.file
            });
            self.log.defects.push(defect);
        }

        let missing_start = segments.first().and_then(|first| check_log_start(first, snapshot_end));
        let missing_start = missing_start.map(|defect| self.explain_missing_start(defect));
        self.log.defects.push_all(missing_start);
    }

    /// Checks the files against each other, and builds the log.
    pub(super) fn finish(
        mut self,
        mut snapshot: Option<ScannedFile>,
        mut segments: Vec<ScannedFile>,
    ) -> Result<Log> {
        if let Some(file) = &mut snapshot {
            mark_applicable_in_file(file, self.log.options.trust, false);
            check_snapshot(file, &mut self.log.defects);
        }
        let snapshot_end = snapshot.as_ref().and_then(|file| file.kind.snapshot_end());
        self.check_moment_has_base(snapshot_end, &segments)?;
        if self.log.dir.is_none() {
            check_loose_segments(snapshot_end, &segments, &mut self.log.defects);
        } else {
            self.check_segments_of_dir(snapshot_end, &segments);
        }
        let mut log = self.log;
        log.first_applied_offset = match &snapshot {
            Some(snapshot) => check_and_find_replay_start(snapshot, &segments, &mut log.defects),
            None => segments.first().and_then(|first| first.kind.base_offset()).unwrap_or_default(),
        };
        exclude_unreachable_batches(&mut segments, log.first_applied_offset);
        if let Some(moment) = log.options.at {
            let cutoff = moment.resolve_cutoff(snapshot.as_ref(), &segments);
            log.cutoff = Some(cutoff.map_err(|message| {
                Error::new(ErrorKind::MomentUnavailable(message), Location::file(&*log.path))
            })?);
        }
        if let Some(dir) = &log.dir {
            log.defects.push_all(check_missing_meta_properties(&log.storage, dir));
            log.side_files = SideFiles::load(&log.storage, Some(dir), &log.path, &mut log.defects);
        } else if !log.is_recovery_plan() {
            // They say whose files these are. What is wrong with them was not asked.
            let mut defects = Defects::default();
            for file in segments.first().into_iter().chain(&snapshot) {
                log.side_files = SideFiles::load(&log.storage, None, &file.path, &mut defects);
                let SideFiles { meta_properties, quorum_state, .. } = &log.side_files;
                if meta_properties.is_some() || quorum_state.is_some() {
                    break;
                }
            }
            if log.path.ends_with("bootstrap.checkpoint") {
                log.defects.extend(defects);
            }
        }
        log.add_files(snapshot.into_iter().chain(segments).collect());
        Ok(log)
    }
}

fn is_plan(storage: &Storage, path: &Path) -> bool {
    let head = storage.head_and_size(path, PLAN_HEAD_BYTES as u64);
    head.is_ok_and(|(head, _)| starts_like_plan(&head))
}

/// Excludes batches that claim offsets past the snapshot but are in segments that it covers.
// Kafka: reading starts at the segment whose name covers the first offset after the snapshot.
fn exclude_unreachable_batches(segments: &mut [ScannedFile], first_applied_offset: Offset) {
    let covered = segments
        .iter()
        .skip(1)
        .take_while(|next| next.kind.base_offset() <= Some(first_applied_offset))
        .count();
    let is_past_snapshot = |entry: &BatchEntry| entry.next_offset() > first_applied_offset;
    for file in &mut segments[..covered] {
        file.expand_idle_runs(is_past_snapshot);
        for entry in file.entries.iter_mut().filter(|entry| is_past_snapshot(entry)) {
            entry.flags &= !BatchEntry::APPLICABLE;
        }
    }
}

/// Reads a segment that may grow, leaving out a partially written batch.
pub(crate) fn open_growing(source: &SourceBuffers, path: &Path) -> Result<BufferId> {
    let read = GrowingFile::open(path).and_then(|mut file| {
        let buffer = file.new_buffer(source)?;
        file.read_new_bytes_into(source, buffer, |bytes| {
            scannable_length(bytes, Position(0), &mut None)
        })
        .map(|_| buffer)
    });
    read.map_err(|error| Error::io(error, path))
}

impl Log {
    /// Adds files, or the new part of the last one, to the batch table.
    pub(crate) fn add_files(&mut self, files: Vec<ScannedFile>) {
        let mut entries = Vec::with_capacity(files.iter().map(|file| file.entries.len()).sum());
        let mut owners = Vec::new();
        let mut next_index = self.batch_count();
        // Each file's table is dropped once it is merged: tiny batches make for large tables.
        for file in files {
            let ScannedFile {
                path,
                kind,
                size,
                buffer,
                shared_ranges,
                tail_start,
                last_contained_time,
                has_footer,
                ..
            } = file;
            let added = file.entries;
            let start = next_index;
            for entry in &added {
                if entry.has_flag(BatchEntry::DECOMPRESSED) {
                    owners.push((entry.record_buffer, BufferOwner::Batch(next_index)));
                }
                next_index += entry.batch_count();
            }
            let batch_indexes = start..next_index;
            if let Some(file) = self.files.last_mut().filter(|file| file.buffer == buffer) {
                file.size = size;
                file.last_batch_end = tail_start;
                file.batch_indexes.end = batch_indexes.end;
            } else {
                owners.push((buffer, BufferOwner::File(self.files.len())));
                let bytes = self.buffers.share(buffer);
                let file = LogFile {
                    path,
                    kind,
                    size,
                    buffer,
                    bytes,
                    shared_ranges,
                    batch_indexes,
                    last_batch_end: tail_start,
                    last_contained_time,
                    has_footer,
                };
                self.files.push(file);
            }
            let file_index = self.files.len() as u32 - 1;
            entries.extend(added.into_iter().map(|entry| BatchEntry { file_index, ..entry }));
        }
        // Buffer ids increase, so these sort after all existing ones.
        sort_by_key(&mut owners, |owner| owner.0);
        self.batch_table.append(entries);
        self.buffer_owners.append(owners);
    }
}
