//! Opens a single file, or a directory's segments together with the snapshot that [`select_snapshot`] selects.

use super::content::{self, FileContent};
use super::deleted;
use super::discovery::{self, DiscoveredDirs};
use super::listing::DirListing;
use super::side_files::SideFiles;
use super::snapshot_selection::select_snapshot;
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Circumstance, Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::log::batch::limits::DecompressionLimits;
use crate::log::batch::scan::{find_markers, scan};
use crate::log::batch::table::BatchEntry;
use crate::log::checks::continuity::REFUSES_DISTANT_OFFSET;
use crate::log::checks::file_names;
use crate::log::checks::files::{
    ScannedFile, check_segments, check_snapshot, check_snapshot_against_log, check_snapshot_time,
};
use crate::log::checks::missing_end::LogEndEvidence;
use crate::log::salvage::trust::{self, Truncation, Trust};
use crate::log::{BufferOwner, FileKind, IgnoredFile, Log, LogFile, LogOptions, Moment, follow};
use crate::source::{BufferId, Files, Source, TOPIC_DATA, over_limit_message};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many times to list a directory when files vanish before they can be opened.
const MAX_ATTEMPTS: u32 = 3;

/// Opens a file, directory or archive.
pub(crate) fn open(path: &Path, options: &LogOptions) -> Result<Log> {
    let storage = options.storage(path)?;
    open_in(&storage, path, options).map_err(|error| {
        let defects = storage.defects(path);
        let damage = defects.stored().iter().find(|f| f.severity == Severity::Error);
        match damage {
            // The log may be in the damaged part of the archive.
            Some(damage) => {
                let hint = format!("{}; the log may be in what is missing", damage.summary);
                error.with_hint(hint)
            }
            None => error,
        }
    })
}

fn open_in(storage: &Files, path: &Path, options: &LogOptions) -> Result<Log> {
    if !storage.is_dir(path) {
        return open_file(path, storage, options);
    }
    if DirListing::load(storage, path)?.has_log_files() {
        return open_dir(path, path, storage, options);
    }
    let DiscoveredDirs { metadata_dirs, emptied_dirs, mut log_dirs, unreadable_dirs, .. } =
        discovery::discover(storage, path)?;
    log_dirs.retain(|dir| {
        let identity = crate::log::MetaProperties::load(storage, &dir.join("meta.properties"));
        storage.is_file(&dir.join("bootstrap.checkpoint"))
            || identity.is_ok_and(|file| file.is_some_and(|file| file.version > 0))
    });
    match (metadata_dirs.as_slice(), emptied_dirs.as_slice(), log_dirs.as_slice()) {
        ([dir], ..) | ([], [dir], _) => open_dir(path, dir, storage, options).map(|log| Log { unreadable_dirs, ..log }),
        ([], [], [dir]) => open_log_dir(dir, storage, options),
        ([], [], []) => match unreadable_dirs.first() {
            Some(dir) => Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), dir)),
            None => open_single_archive_member(path, storage, options),
        },
        _ => {
            let folders = [metadata_dirs, emptied_dirs, log_dirs].into_iter().find(|dirs| !dirs.is_empty());
            Err(Error::new(
                ErrorKind::SeveralMetadata { dirs: folders.unwrap_or_default(), unreadable_dirs },
                Location::file(path),
            ))
        }
    }
}

/// Opens a log directory that has no metadata directory.
pub(crate) fn open_log_dir(log_dir: &Path, storage: &Files, options: &LogOptions) -> Result<Log> {
    let mut log = match open_file(&log_dir.join("bootstrap.checkpoint"), storage, options) {
        Ok(log) => return Ok(log),
        // Not every release leaves that file, and a damaged one is reported with the other small files.
        Err(_) => LogLoader::new(storage, options).finish(log_dir, None, None, Vec::new(), None)?,
    };
    log.side_files = SideFiles::for_log_dir(storage, log_dir, &mut log.defects);
    Ok(log)
}

/// Fallback when there is no metadata directory: opens an archive's only metadata file.
fn open_single_archive_member(path: &Path, storage: &Files, options: &LogOptions) -> Result<Log> {
    let Some(archive) = storage.archive() else {
        return Err(Error::new(ErrorKind::NoMetadata, Location::file(path)));
    };
    let files: Vec<_> = archive.files().filter(|f| f.starts_with(path)).collect();
    let named = |file: &&PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        name.contains(".log") || name.contains(".checkpoint")
    };
    let found: Vec<_> = match files.as_slice() {
        [only] => vec![only],
        files => files
            .iter()
            .filter(named)
            .filter(|file| matches!(sniff_content(storage, file), Ok(FileContent::Segment | FileContent::Snapshot)))
            .collect(),
    };
    match found.as_slice() {
        [only] => open_file(only, storage, options),
        several => {
            let hint = content::archive_open_hint(&files, several);
            let what = format!("{} without a metadata directory in it", archive.description());
            Err(Error::new(ErrorKind::NotMetadata { what, hint }, Location::file(path)))
        }
    }
}

/// State accumulated while opening a log.
pub(crate) struct LogLoader<'a> {
    pub(crate) options: &'a LogOptions,
    pub(crate) storage: &'a Files,
    pub(crate) source: Arc<Source>,
    limits: DecompressionLimits,
    pub(crate) defects: Defects,
    pub(crate) ignored_files: Vec<IgnoredFile>,
    /// Explains how damage affected the choice of snapshot.
    snapshot_note: Option<String>,
    /// Other evidence of a log in the directory.
    end_evidence: LogEndEvidence,
    /// Whether the next file may grow while it is read.
    next_file_grows: bool,
}

impl<'a> LogLoader<'a> {
    fn new(storage: &'a Files, options: &'a LogOptions) -> Self {
        let limits = DecompressionLimits::new(storage, options);
        Self {
            options,
            storage,
            source: Arc::default(),
            limits,
            defects: Defects::default(),
            ignored_files: Vec::new(),
            snapshot_note: None,
            end_evidence: LogEndEvidence::default(),
            next_file_grows: false,
        }
    }

    /// Reads and classifies one file.
    pub(crate) fn read(&mut self, path: &Path) -> Result<(FileContent, ScannedFile)> {
        let path: Arc<Path> = path.into();
        let load_options = self.options.load_options;
        self.limits.set_file_compressed(self.storage.is_compressed(&path));
        if !self.limits.charge_file() {
            return Err(Error::io(std::io::Error::other(over_limit_message()), &path));
        }
        let buffer = if self.next_file_grows {
            follow::open_growing(&self.source, &path)?
        } else {
            self.storage.open(&self.source, &path, load_options, &mut self.defects)?
        };
        let bytes = self.source.bytes(buffer);
        let mut scan = scan(&self.source, buffer, &path, &mut self.limits);
        let markers = find_markers(&self.source, bytes, &scan);
        let content = content::classify(self.storage, &path, &self.source, bytes, &scan, markers);
        let named = path.file_name().and_then(|n| FileKind::from_name(&n.to_string_lossy()));
        let first = scan.entries.first();
        let kind = match content {
            FileContent::Snapshot => named
                .filter(|k| k.is_snapshot())
                .unwrap_or(FileKind::UnnamedSnapshot { epoch: first.map_or(Epoch(-1), |e| e.epoch) }),
            _ => named
                .filter(|k| !k.is_snapshot())
                .unwrap_or(FileKind::Segment { base: first.map_or(Offset(0), |e| e.base_offset) }),
        };
        let size = bytes.len() as u64;
        if self.options.trust == Trust::Untrusted {
            trust::salvage_tail(&self.source, buffer, &path, &mut self.limits, &mut scan);
        }
        Ok((content, ScannedFile { path, kind, buffer, size, scan, markers }))
    }

    /// Reads one file of a directory. Returns `None` if it has unexpected content or is unreadable.
    pub(crate) fn try_read(&mut self, path: &Path, expected: FileContent) -> Result<Option<ScannedFile>> {
        let what = if expected == FileContent::Snapshot { "checkpoint" } else { "segment" };
        match self.read(path) {
            Ok((FileContent::Empty, _))
                if path.parent().is_some_and(|dir| discovery::is_data_partition(self.storage, dir)) =>
            {
                self.ignore(path, "segment", TOPIC_DATA);
                Ok(None)
            }
            Ok((content, scanned)) if content == expected || content == FileContent::Empty => Ok(Some(scanned)),
            Ok((FileContent::DataLog, _)) => {
                self.ignore(path, "segment", TOPIC_DATA);
                Ok(None)
            }
            Ok((content, scanned)) => {
                let message = format!("it is {}", content.description());
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let named = FileKind::from_name(&name);
                let defect = Defect::new(
                    Code::UnreadableFile,
                    Location::file(path),
                    format!("the {what} is not valid: {message}"),
                )
                .lost(DataLoss { records: None, offsets: None, bytes: Some(scanned.size) });
                self.defects.push(match content {
                    _ if expected == FileContent::Snapshot => {
                        defect.kafka("stops when it loads the snapshot, or reads it as an empty state")
                    }
                    // Its offsets begin at 0.
                    FileContent::Snapshot if named.is_some_and(|kind| !kind.can_hold_offset(Offset(0))) => {
                        defect.startup_effect(StartupEffect::Refuses, REFUSES_DISTANT_OFFSET)
                    }
                    FileContent::Snapshot => {
                        defect.kafka("opens it, and reads its records as the first offsets of the log")
                    }
                    _ => defect.startup_effect(
                        StartupEffect::Truncates,
                        "truncates the whole segment at start and deletes all later segments",
                    ),
                });
                self.ignore(path, what, &message);
                Ok(None)
            }
            // Do not retry for a dangling symlink: it would be listed again.
            Err(error) if is_not_found(&error) && self.storage.is_deleted(path) => Err(error),
            // Skipping the file would give a plausible but wrong state.
            Err(error) if error.denied().is_some() => Err(error),
            Err(error) => {
                let reason = describe_error(&error);
                self.ignore(path, what, &reason);
                let kafka = if reason == over_limit_message() {
                    "has no such limit"
                } else {
                    "refuses to start when it cannot read the file either"
                };
                let message = format!("the {what} cannot be read: {reason}");
                let defect = Defect::new(Code::UnreadableFile, Location::file(path), message);
                self.defects.push(defect.kafka(kafka));
                Ok(None)
            }
        }
    }

    /// Whether the file just read is an invalid segment that Kafka would truncate entirely.
    fn is_invalid_segment(&self, path: &Path) -> bool {
        let last = self.defects.stored().last();
        last.is_some_and(|defect| {
            defect.location.file.as_deref() == Some(path) && defect.effect == Some(StartupEffect::Truncates)
        })
    }

    pub(crate) fn ignore(&mut self, path: &Path, kind: &str, reason: &str) {
        self.ignored_files.push(IgnoredFile { path: path.into(), kind: kind.into(), reason: reason.into() });
    }

    fn finish(
        mut self,
        path: &Path,
        dir: Option<&Path>,
        mut snapshot: Option<ScannedFile>,
        mut segments: Vec<ScannedFile>,
        truncation: Option<Truncation>,
    ) -> Result<Log> {
        if let Some(file) = &mut snapshot {
            trust::mark_snapshot(file, self.options.trust);
        }
        let mut defects = self.storage.defects(dir.unwrap_or(path));
        defects.extend(std::mem::take(&mut self.defects));
        if let Some(file) = &snapshot {
            check_snapshot(file, &mut defects);
        }
        check_segments(&segments, &mut defects);
        let apply_from = check_snapshot_against_log(snapshot.as_ref(), &segments, dir.is_some(), &mut defects);
        if let Some(snapshot) = snapshot.as_ref().filter(|_| dir.is_some()) {
            check_snapshot_time(snapshot, &segments, &self.source, &mut defects);
        }
        exclude_unreachable_batches(&mut segments, apply_from);
        self.suggest_deleted_snapshot(&mut defects);
        self.account_for_ignored_snapshots(&mut defects);
        if self.options.at.is_some() {
            // Records missing before a historical state do not prevent Kafka from starting.
            defects.edit(|defect| {
                if defect.code == Code::StateBeforeUnknown {
                    (defect.kafka, defect.circumstance) = (None, Some(Circumstance::EarlierState));
                }
            });
        }
        let until = match self.options.at {
            Some(moment) => Some(resolve_moment(moment, path, snapshot.as_ref(), &segments, &self.source)?),
            None => None,
        };
        let side_files = match dir {
            Some(dir) => SideFiles::for_metadata_dir(self.storage, dir, &mut defects),
            None => SideFiles::for_file(self.storage, path, &mut defects),
        };
        if let Some(dir) = dir {
            let last = snapshot.as_ref();
            self.end_evidence.check(self.storage, dir, last, &segments, &side_files, &mut defects);
        }
        let mut files = Vec::new();
        let has_snapshot = snapshot.is_some();
        let batches = snapshot.iter().chain(&segments).map(|scanned| scanned.scan.entries.len());
        let mut entries = Vec::with_capacity(batches.fold(0, usize::saturating_add));
        let mut owners = Vec::new();
        // Drop each file's table once it is merged: tiny batches make for large tables.
        for scanned in snapshot.into_iter().chain(segments) {
            let batches = append_entries(&scanned, files.len(), 0, &mut entries, &mut owners);
            owners.push((scanned.buffer, BufferOwner::File(files.len())));
            files.push(LogFile::from_scanned(&scanned, batches));
        }
        owners.sort_unstable_by_key(|owner| owner.0);
        Ok(Log {
            path: path.into(),
            dir: dir.map(Into::into),
            storage: self.storage.clone(),
            _lease: self.limits.into_lease(),
            source: self.source,
            files,
            entries: entries.into(),
            owners: owners.into(),
            ignored_files: self.ignored_files,
            snapshot: has_snapshot.then_some(0),
            apply_from,
            until,
            options: self.options.clone(),
            truncation,
            snapshot_note: self.snapshot_note,
            reencoded: Arc::default(),
            record_cache: Arc::default(),
            unreadable_dirs: Vec::new(),
            defects,
            side_files,
        })
    }
}

impl LogLoader<'_> {
    /// The name of the newest `.deleted` snapshot that ends at or after `start`.
    pub(crate) fn find_deleted_snapshot(&self, start: Offset) -> Option<&str> {
        let deleted = self.ignored_files.iter().filter_map(|ignored| {
            let name = ignored.path.file_name()?.to_str()?;
            let kind = FileKind::from_name(name.strip_suffix(".deleted")?)?;
            let covers = kind.is_snapshot() && !kind.is_bootstrap();
            let end = kind.end().filter(|end| covers && *end >= start)?;
            Some((kind.epoch(), end, name))
        });
        deleted.max().map(|(.., name)| name)
    }

    /// Suggests a `.deleted` snapshot that may contain the state missing before the log.
    fn suggest_deleted_snapshot(&self, defects: &mut Defects) {
        defects.edit(|defect| {
            let start = defect.location.offset;
            let start = start.filter(|_| defect.code == Code::StateBeforeUnknown);
            if let Some(name) = start.and_then(|start| self.find_deleted_snapshot(start)) {
                defect.circumstance = Some(Circumstance::DeletedSnapshot(name.to_owned()));
            }
        });
    }

    /// Corrects the "refuses to start" prediction if an ignored snapshot's name covers the log start.
    // Kafka: KafkaRaftLog.createLog checks only names; the contents are read later.
    fn account_for_ignored_snapshots(&self, defects: &mut Defects) {
        let ignored = self.ignored_files.iter();
        let ends = ignored.filter_map(|p| FileKind::from_finished_snapshot_path(&p.path)?.end());
        let Some(end) = ends.max() else { return };
        defects.edit(|defect| {
            if defect.code == Code::StateBeforeUnknown && defect.location.offset <= Some(end) {
                let kafka_behavior = "checks only file names, and loads what is there of the newest snapshot";
                defect.kafka = Some(kafka_behavior.to_owned());
            }
        });
    }
}

/// Excludes batches that claim offsets past the snapshot but are in segments that it covers.
// Kafka: reading starts at the segment whose name covers the first offset after the snapshot.
fn exclude_unreachable_batches(segments: &mut [ScannedFile], apply_from: Offset) {
    let later = segments.iter().skip(1).map(|file| file.kind);
    let covered = later.take_while(|kind| matches!(kind, FileKind::Segment { base } if *base <= apply_from)).count();
    for file in segments.iter_mut().take(covered) {
        for entry in &mut file.scan.entries {
            if entry.next_offset() > apply_from {
                entry.flags &= !BatchEntry::APPLICABLE;
            }
        }
    }
}

/// Resolves `at` to the last offset to apply.
fn resolve_moment(
    moment: Moment,
    path: &Path,
    snapshot: Option<&ScannedFile>,
    segments: &[ScannedFile],
    source: &Source,
) -> Result<Offset> {
    let last = moment.last_offset(segments, source);
    let (earliest, covered) = match snapshot {
        Some(file) => (file.kind.end().map(|end| end.plus(-1)), moment.includes_snapshot(file, last)),
        None => {
            let mut entries = segments.iter().flat_map(|file| &file.scan.entries);
            let first = entries.next().map(|entry| entry.base_offset);
            (first, last.is_some() && last >= first)
        }
    };
    if !covered {
        return Err(moment.too_early_error(path, earliest));
    }
    Ok(last.or(earliest).unwrap_or(Offset(-1)))
}

/// Appends a file's batches to `entries` and returns their table indexes. `before` is the index of `entries[0]`.
pub(crate) fn append_entries(
    scanned: &ScannedFile,
    file: usize,
    first_index: usize,
    entries: &mut Vec<BatchEntry>,
    owners: &mut Vec<(BufferId, BufferOwner)>,
) -> Range<usize> {
    let start = first_index.saturating_add(entries.len());
    for (entry, index) in scanned.scan.entries.iter().zip(start..) {
        if entry.has_flag(BatchEntry::DECOMPRESSED) {
            owners.push((entry.record_buffer, BufferOwner::Batch(index)));
        }
        entries.push(BatchEntry { file: u32::try_from(file).unwrap_or(u32::MAX), ..*entry });
    }
    start..first_index.saturating_add(entries.len())
}

impl LogFile {
    pub(crate) fn from_scanned(scanned: &ScannedFile, batches: Range<usize>) -> Self {
        Self {
            path: Arc::clone(&scanned.path),
            kind: scanned.kind,
            size: scanned.size,
            buffer: scanned.buffer,
            batches,
            scanned_to: scanned.scan.scanned_to,
            header_time: scanned.markers.header_time,
            has_header: scanned.markers.header_time.is_some(),
            has_footer: scanned.markers.has_footer,
        }
    }
}

fn open_file(path: &Path, storage: &Files, options: &LogOptions) -> Result<Log> {
    let mut loader = LogLoader::new(storage, options);
    loader.next_file_grows = options.follow;
    let (content, scanned) = loader.read(path)?;
    match content {
        FileContent::Segment => {
            let mut segments = vec![scanned];
            let truncation = trust::mark_segments(&mut segments, None, options.trust);
            loader.finish(path, None, None, segments, truncation)
        }
        FileContent::Snapshot => loader.finish(path, None, Some(scanned), Vec::new(), None),
        other => Err(not_metadata_error(storage, path, &other)),
    }
}

fn not_metadata_error(storage: &Files, path: &Path, content: &FileContent) -> Error {
    let (what, hint) = (content.description(), content::open_hint(storage, path, content));
    Error::new(ErrorKind::NotMetadata { what, hint }, Location::file(path))
}

fn open_dir(path: &Path, dir: &Path, storage: &Files, options: &LogOptions) -> Result<Log> {
    for _ in 0..MAX_ATTEMPTS {
        match read_dir(path, dir, storage, options) {
            Err(error) if is_not_found(&error) && storage.is_dir(dir) => {}
            result => return result,
        }
    }
    Err(Error::new(ErrorKind::DirKeepsChanging, Location::file(dir)))
}

pub(crate) fn is_not_found(error: &Error) -> bool {
    matches!(error.kind(), ErrorKind::Io(e) if e.kind() == std::io::ErrorKind::NotFound)
}

fn describe_error(error: &Error) -> String {
    match error.kind() {
        ErrorKind::Io(e) => e.to_string(),
        _ => error.to_string(),
    }
}

fn read_dir(path: &Path, dir: &Path, storage: &Files, options: &LogOptions) -> Result<Log> {
    let mut listing = DirListing::load(storage, dir)?;
    let had_files = listing.has_log_files();
    let mut loader = LogLoader::new(storage, options);
    loader.ignored_files = std::mem::take(&mut listing.ignored_files);
    loader.end_evidence = std::mem::take(&mut listing.end_evidence);
    loader.defects = std::mem::take(&mut listing.defects);
    if let Some(renamed) = file_names::check_dir_name(storage, dir) {
        loader.defects.push(renamed);
    }
    let first_ignored = loader.ignored_files.len();
    let mut segments = Vec::new();
    let mut invalid_segment = None;
    for (index, (base, path)) in listing.segments.iter().enumerate() {
        loader.next_file_grows = options.follow && index.saturating_add(1) == listing.segments.len();
        match loader.try_read(path, FileContent::Segment)? {
            Some(file) => segments.push(file),
            None if invalid_segment.is_none() && loader.is_invalid_segment(path) => {
                let location = Location::file(&**path).with_position(Position(0)).with_offset(*base);
                invalid_segment = Some((segments.len(), location));
            }
            None => {}
        }
    }
    loader.next_file_grows = false;
    let truncation = trust::mark_segments(&mut segments, invalid_segment, options.trust);
    deleted::add_older_files(&mut loader, &mut listing, &mut segments);
    let choice = select_snapshot(&mut loader, &listing.snapshots, &segments)?;
    let snapshot = choice.snapshot;
    loader.snapshot_note = choice.note;
    if segments.is_empty() && snapshot.is_none() && had_files {
        return Err(no_usable_files_error(dir, &loader, first_ignored));
    }
    loader.finish(path, Some(dir), snapshot, segments, truncation)
}

/// The error for a directory in which no segment or snapshot is usable.
fn no_usable_files_error(dir: &Path, loader: &LogLoader<'_>, first_index: usize) -> Error {
    let reasons = loader.ignored_files.get(first_index..).unwrap_or_default();
    if !reasons.is_empty() && reasons.iter().all(|p| p.reason == TOPIC_DATA) {
        return not_metadata_error(loader.storage, dir, &FileContent::DataLog);
    }
    match reasons.first() {
        Some(first) => {
            let renamed =
                first.kind == "segment" && first.reason == format!("it is {}", FileContent::Snapshot.description());
            let hint = if renamed {
                format!("it has the name of a segment: open {} by itself", first.path.display())
            } else {
                content::open_hint(loader.storage, dir, &FileContent::Unknown)
            };
            let what = format!("a directory without a usable segment or snapshot ({})", first.reason);
            Error::new(ErrorKind::NotMetadata { what, hint }, Location::file(dir))
        }
        None => Error::new(ErrorKind::NoMetadata, Location::file(dir)),
    }
}

/// Classifies a file by its first bytes.
pub(crate) fn sniff_content(storage: &Files, path: &Path) -> Result<FileContent> {
    /// Enough for the first batches of any log.
    const SNIFF_BYTES: u64 = 256 << 10;
    let io = |e| Error::io(e, path);
    let shared: Arc<Path> = path.into();
    let (bytes, _) = storage.head(path, SNIFF_BYTES).map_err(io)?;
    let source = Source::new();
    let buffer: BufferId = source.add(bytes, None);
    let scan = scan(&source, buffer, &shared, &mut DecompressionLimits::for_probe(SNIFF_BYTES));
    let bytes = source.bytes(buffer);
    Ok(content::classify(storage, &shared, &source, bytes, &scan, find_markers(&source, bytes, &scan)))
}
