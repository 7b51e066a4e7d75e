//! Follows a live log by reading what was appended since the last poll.
//!
//! The caller polls; nothing here waits or watches. Even an idle metadata log grows twice a second, so notifications
//! would save no work, and network and container file systems do not deliver them.

use super::batch::header::HEADER_SIZE;
use super::batch::limits::DecompressionLimits;
use super::batch::scan::{SnapshotMarkers, ready_length, resume_scan};
use super::checks::continuity::check_continuity_after;
use super::checks::files::ScannedFile;
use super::directory::listing::DirListing;
use super::directory::open::{append_entries, is_not_found};
use super::directory::side_files::SideFiles;
use super::salvage::trust;
use super::{BufferOwner, FileKind, IgnoredFile, Log, LogFile, LogOptions, Truncation};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Position};
use crate::base::problem::Defects;
use crate::source::{BufferId, Source};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Attempts per poll when files vanish while they are read.
const MAX_ATTEMPTS: u32 = 3;

/// Incrementally reads a log that was opened with [`LogOptions::follow`].
#[derive(Debug)]
pub(crate) struct Follower {
    options: LogOptions,
    limits: DecompressionLimits,
    /// The position of a final batch that was complete but failed its CRC.
    pending_bad_crc: Option<Position>,
}

/// What changed since a log was read.
#[derive(Debug)]
pub(crate) enum LogUpdate {
    /// The log grew, or snapshots were taken. Handles into the previous log remain valid in this one.
    Appended(Log),
    /// The log was reopened because it was truncated, was replaced (as after fetching a snapshot), or got its first
    /// data. Handles into the previous log are invalid.
    Reopened(Log, Divergence),
}

/// Where a log and its replacement diverge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The end offset of the previous log.
    pub previous_end: Offset,
    /// The logs are identical before this offset.
    pub offset: Offset,
    /// The new log's first offset, if later than `at`. The offsets in between are only in a snapshot.
    pub new_start: Option<Offset>,
}

impl Divergence {
    /// Whether the new log lacks records of the previous one, or does not continue from it.
    pub fn is_loss(&self) -> bool {
        self.offset < self.previous_end || self.new_start.is_some()
    }
}

impl Follower {
    /// Creates a follower for a log that was opened with `options`.
    ///
    /// # Errors
    /// When the log cannot grow: it is a snapshot, is in an archive, or was opened at a fixed offset or time.
    pub(crate) fn new(log: &Log, options: &LogOptions) -> Result<Self> {
        let usage_error = |what: &str| {
            let kind = ErrorKind::Usage(format!("{what}, so it cannot be followed"));
            Err(Error::new(kind, Location::file(log.path())))
        };
        if log.storage().archive().is_some() {
            return usage_error("it is in an archive or came through a pipe");
        }
        if log.dir().is_none() && log.segments().is_empty() {
            return usage_error("a snapshot does not grow");
        }
        if options.at.is_some() || !options.follow {
            return usage_error("it was opened at a fixed point in time");
        }
        Ok(Self {
            options: options.clone(),
            limits: DecompressionLimits::new(log.storage(), options),
            pending_bad_crc: None,
        })
    }

    /// Polls once for changes, without waiting. Ignores a partially written batch.
    ///
    /// # Errors
    /// On an I/O error, or when the directory no longer exists.
    pub(crate) fn poll(&mut self, log: &Log) -> Result<Option<LogUpdate>> {
        for _ in 0..MAX_ATTEMPTS {
            match self.poll_once(log) {
                Err(error) if is_not_found(&error) && dir_exists(log) => {}
                result => return result,
            }
        }
        // The node is changing the directory. Try again at the next poll.
        Ok(None)
    }

    fn poll_once(&mut self, log: &Log) -> Result<Option<LogUpdate>> {
        let listing = match log.dir() {
            Some(dir) => DirListing::load(log.storage(), dir)?,
            None => DirListing::default(),
        };
        let snapshots = new_snapshots(log, &listing);
        let Some((active, kind)) = log.segments().last().map(|file| (file, file.kind)) else {
            return match listing.segments.is_empty() && snapshots.is_empty() {
                true => Ok(None),
                false => self.reopen(log).map(Some),
            };
        };
        let later = listing.segments.into_iter();
        let later: Vec<(Offset, PathBuf)> = later
            .filter(|(base, _)| FileKind::Segment { base: *base } != kind)
            .filter(|(base, _)| log.log_end().is_none_or(|end| *base >= end))
            .collect();
        let mut appended = Vec::new();
        match self.read_appended(log, active, !later.is_empty()) {
            Ok(Some(scanned)) => appended.push(scanned),
            Ok(None) => {}
            Err(ResumeError::Changed) => return self.reopen(log).map(Some),
            // It was deleted after all of it had been read, and the log continues elsewhere.
            Err(ResumeError::Deleted) if later.first().map(|next| next.0) == log.log_end() => {}
            Err(ResumeError::Deleted) => return self.reopen(log).map(Some),
            Err(ResumeError::Failed(error)) => return Err(error),
        }
        for (index, (base, path)) in later.iter().enumerate() {
            let last = index.saturating_add(1) == later.len();
            appended.push(self.read_new_segment(log, *base, path, last)?);
        }
        if appended.is_empty() && snapshots.is_empty() {
            return Ok(None);
        }
        let truncation = trust::mark_segments(&mut appended, None, log.trust());
        // What `format` wrote is state only while the log holds no data.
        let is_bootstrap = log.snapshot().is_some_and(|file| file.kind.is_bootstrap());
        if is_bootstrap && appended.iter().any(ScannedFile::has_data) {
            return self.reopen(log).map(Some);
        }
        Ok(Some(LogUpdate::Appended(log.with_appended(&appended, truncation, snapshots))))
    }

    /// Reopens the log and finds where it diverges from `before`.
    fn reopen(&mut self, before: &Log) -> Result<LogUpdate> {
        let log = Log::open(before.path(), &self.options)?;
        self.limits = DecompressionLimits::new(log.storage(), &self.options);
        self.pending_bad_crc = None;
        let new_start = log.segments().first().and_then(|file| match file.kind {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        let end = before.end().unwrap_or(Offset(0));
        // With no batch in common, a snapshot covers everything before the new log's start.
        let offset = common_end(before, &log).unwrap_or(new_start.map_or(end, |new_start| new_start.min(end)));
        let new_start = new_start.filter(|new_start| *new_start > offset);
        let divergence = Divergence { previous_end: end, offset, new_start };
        Ok(LogUpdate::Reopened(log, divergence))
    }

    /// Reads the bytes appended to a file. `closed` means that it will not grow any more.
    fn read_appended(
        &mut self,
        log: &Log,
        file: &LogFile,
        is_sealed: bool,
    ) -> std::result::Result<Option<ScannedFile>, ResumeError> {
        let convert_error = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound => ResumeError::Deleted,
            // The file outgrew the reserved address space.
            io::ErrorKind::StorageFull => ResumeError::Changed,
            _ => ResumeError::Failed(Error::io(error, &file.path)),
        };
        let mut handle = File::open(&file.path).map_err(convert_error)?;
        let size = handle.metadata().map_err(convert_error)?.len();
        let last = log.file_batches(file).next_back();
        if size < file.size {
            return Err(ResumeError::Changed);
        }
        if let Some(last) = last {
            // A log that was truncated and then appended to can have any length, so compare the last header.
            let start = SeekFrom::Start(last.position().0);
            handle.seek(start).map_err(convert_error)?;
            let mut header = Vec::new();
            let mut head = (&handle).take(HEADER_SIZE);
            head.read_to_end(&mut header).map_err(convert_error)?;
            if !last.bytes().starts_with(&header) {
                return Err(ResumeError::Changed);
            }
        }
        // After damage, new batches cannot be reached by following lengths.
        if size == file.size || file.scanned_to.0 < file.size {
            return Ok(None);
        }
        let source = log.source();
        let from = Position(file.size);
        let pending_bad_crc = (!is_sealed).then_some(&mut self.pending_bad_crc);
        let added =
            append_to_buffer(source, file.buffer, &mut handle, from, size, pending_bad_crc).map_err(convert_error)?;
        if added == 0 {
            return Ok(None);
        }
        let before = last.map(|batch| *batch.entry);
        let after = (from, before.as_ref());
        let scan = resume_scan(source, file.buffer, &file.path, &mut self.limits, after);
        Ok(Some(ScannedFile {
            path: Arc::clone(&file.path),
            kind: file.kind,
            buffer: file.buffer,
            size: source.bytes(file.buffer).len() as u64,
            scan,
            markers: SnapshotMarkers::default(),
        }))
    }

    /// Reads a segment that was not there before. `last`: whether it may grow.
    fn read_new_segment(&mut self, log: &Log, base: Offset, path: &Path, last: bool) -> Result<ScannedFile> {
        let source = log.source();
        let path: Arc<Path> = path.into();
        let buffer = match last {
            true => open_growing(source, &path)?,
            false => source.open(&path, self.options.load_options)?,
        };
        let scan = resume_scan(source, buffer, &path, &mut self.limits, (Position(0), None));
        Ok(ScannedFile {
            path,
            kind: FileKind::Segment { base },
            buffer,
            size: source.bytes(buffer).len() as u64,
            scan,
            markers: SnapshotMarkers::default(),
        })
    }
}

/// Why reading a file cannot resume.
enum ResumeError {
    Deleted,
    /// It must be reopened: its contents changed or it outgrew its buffer.
    Changed,
    Failed(Error),
}

/// Opens a segment that may grow, leaving out a partially written batch.
pub(super) fn open_growing(source: &Source, path: &Path) -> Result<BufferId> {
    let convert_error = |error| Error::io(error, path);
    let mut file = File::open(path).map_err(convert_error)?;
    let size = file.metadata().map_err(convert_error)?.len();
    let buffer = source.add_growing(path, size)?;
    let pending_bad_crc = Some(&mut None);
    append_to_buffer(source, buffer, &mut file, Position(0), size, pending_bad_crc).map_err(convert_error)?;
    Ok(buffer)
}

/// Appends bytes `from..to` of a file to its buffer and returns the number added. Adds only complete batches, unless
/// `doubted` is `None`.
fn append_to_buffer(
    source: &Source,
    buffer: BufferId,
    file: &mut File,
    from: Position,
    to: u64,
    pending_bad_crc: Option<&mut Option<Position>>,
) -> io::Result<usize> {
    file.seek(SeekFrom::Start(from.0))?;
    source.append(buffer, to.saturating_sub(from.0), |spare| {
        let mut read = 0usize;
        while let Some(rest) = spare.get_mut(read..).filter(|rest| !rest.is_empty()) {
            match file.read(rest) {
                Ok(0) => break,
                Ok(more) => read = read.saturating_add(more),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        let filled = spare.get(..read).unwrap_or_default();
        Ok(pending_bad_crc.map_or(read, |pending_bad_crc| ready_length(filled, from, pending_bad_crc)))
    })
}

fn dir_exists(log: &Log) -> bool {
    log.dir().is_none_or(Path::is_dir)
}

/// Snapshots in the directory that the log does not know.
fn new_snapshots(log: &Log, listing: &DirListing) -> Vec<IgnoredFile> {
    let known = |path: &Path| {
        log.files().iter().any(|file| *file.path == *path) || log.ignored_files().iter().any(|file| *file.path == *path)
    };
    let new = listing.snapshots.iter().rev();
    let new = new.filter(|(_, _, path)| !known(path));
    new.map(|(_, _, path)| IgnoredFile {
        path: path.as_path().into(),
        kind: "checkpoint".into(),
        reason: "taken while the log was followed".into(),
    })
    .collect()
}

/// The offset up to which two logs have the same batches; `None` if they share none.
fn common_end(before: &Log, after: &Log) -> Option<Offset> {
    let in_log = |log: &'_ Log| {
        let batches = log.batches().filter(|batch| !batch.in_snapshot());
        batches.rev().map(|batch| *batch.header()).collect::<Vec<_>>()
    };
    // Search backward, since logs diverge at the end.
    let new_headers = in_log(after);
    let mut new_headers = new_headers.iter().peekable();
    for batch in in_log(before) {
        while new_headers.next_if(|other| other.base_offset > batch.base_offset).is_some() {}
        if new_headers.peek().is_some_and(|other| **other == batch) {
            return Some(batch.next_offset());
        }
    }
    None
}

impl Log {
    /// Whether this log continues `before`. It may have grown, and old segments may have been deleted.
    pub(crate) fn is_continuation_of(&self, before: &Self) -> bool {
        let last = before.batches().next_back();
        let mut newest_first = self.batches().rev().take_while(|batch| !batch.in_snapshot());
        last.filter(|batch| !batch.in_snapshot())
            .is_none_or(|last| newest_first.any(|batch| batch.header() == last.header()))
    }

    /// Returns the log extended by `pieces`: the growth of the last segment, then any new segments.
    fn with_appended(
        &self,
        appended: &[ScannedFile],
        truncation: Option<Truncation>,
        snapshots: Vec<IgnoredFile>,
    ) -> Self {
        let mut defects = self.defects.clone();
        let last = self.batches().next_back().filter(|b| !b.in_snapshot());
        check_continuity_after(last.map(|batch| batch.entry), appended, &mut defects);
        let mut files = self.files.clone();
        let (mut entries, mut owners) = (Vec::new(), Vec::new());
        for scanned in appended {
            let known = files.iter().position(|file| file.buffer == scanned.buffer);
            let index = known.unwrap_or(files.len());
            let before = self.entries.len();
            let batches = append_entries(scanned, index, before, &mut entries, &mut owners);
            match files.get_mut(index) {
                Some(file) => {
                    file.size = scanned.size;
                    file.scanned_to = scanned.scan.scanned_to;
                    file.batches.end = batches.end;
                }
                None => {
                    owners.push((scanned.buffer, BufferOwner::File(index)));
                    files.push(LogFile::from_scanned(scanned, batches));
                }
            }
        }
        // Buffer ids increase, so these sort after all existing ones.
        owners.sort_unstable_by_key(|owner| owner.0);
        let mut ignored_files = self.ignored_files.clone();
        ignored_files.extend(snapshots);
        Self {
            path: self.path.clone(),
            dir: self.dir.clone(),
            storage: self.storage.clone(),
            source: Arc::clone(&self.source),
            _lease: Arc::clone(&self._lease),
            files,
            entries: self.entries.appended(entries),
            owners: self.owners.appended(owners),
            ignored_files,
            snapshot: self.snapshot,
            apply_from: self.apply_from,
            until: self.until,
            options: self.options.clone(),
            snapshot_note: self.snapshot_note.clone(),
            truncation: self.truncation.clone().or(truncation),
            reencoded: Arc::clone(&self.reencoded),
            record_cache: Arc::default(),
            unreadable_dirs: self.unreadable_dirs.clone(),
            defects,
            side_files: self.reload_side_files(),
        }
    }

    /// Rereads the side files, keeping the previous values on failure.
    fn reload_side_files(&self) -> SideFiles {
        let mut defects = Defects::default();
        let now = match &self.dir {
            Some(dir) => SideFiles::for_metadata_dir(&self.storage, dir, &mut defects),
            None => SideFiles::for_file(&self.storage, &self.path, &mut defects),
        };
        match defects.stored().is_empty() {
            true => now,
            false => self.side_files.clone(),
        }
    }
}
