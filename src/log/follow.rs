//! Follows a live log by reading what was appended since the last poll.
//!
//! The caller polls; nothing here waits or watches. Even an idle metadata log grows twice a second,
//! so notifications would save no work, and network and container file systems do not deliver them.
//!
//! Each poll creates a new `Log` that shares the existing data, so handles stay valid and earlier
//! states do not change. The last segment is read into memory instead of being mapped, because a
//! Raft follower truncates its log when a new leader requires it.

use super::batch::decompression_limits::DecompressionLimits;
use super::batch::header::HEADER_SIZE;
use super::batch::scan::{ScannedFile, scannable_length};
use super::checks::continuity::check_continuity;
use super::discovery::listing::DirListing;
use super::file_selection::MAX_READ_ATTEMPTS;
use super::file_selection::loader::open_growing;
use super::salvage::tail::salvage_tail;
use super::salvage::trust_mode::mark_applicable_and_find_truncation;
use super::side_files::SideFiles;
use super::{Batch, IgnoredFile, Log, LogFile, LogOptions};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Position};
use crate::base::problem::Defects;
use crate::source::GrowingFile;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Incrementally reads a log that was opened with [`LogOptions::follow`].
#[derive(Debug)]
pub(crate) struct LogFollower {
    limits: DecompressionLimits,
    /// The position of a final batch that was complete but failed its CRC.
    bad_crc_position: Option<Position>,
}

/// What changed since a log was read.
#[derive(Debug)]
pub(crate) enum LogUpdate {
    /// The log grew, or snapshots were taken. Handles into the previous log remain valid in this
    /// one.
    Appended(Log),
    /// The log was reopened because it was truncated, was replaced (as after fetching a snapshot),
    /// or got its first data. Handles into the previous log are invalid.
    Reopened(Log, Divergence),
}

/// Where a log and its replacement diverge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The end offset of the previous log.
    pub old_log_end_offset: Offset,
    /// The logs are identical before this offset.
    pub diverges_at: Offset,
    /// The new log's first offset, if later than `offset`. The offsets in between are only in a
    /// snapshot.
    pub start_after_gap: Option<Offset>,
}

impl Divergence {
    /// Whether the new log lacks records of the previous one, or does not continue from it.
    pub fn has_truncation_or_gap(&self) -> bool {
        self.diverges_at < self.old_log_end_offset || self.start_after_gap.is_some()
    }
}

impl LogFollower {
    /// Creates a follower for a log that was opened with `options`.
    ///
    /// # Errors
    /// When the log cannot grow: it is a snapshot, is in an archive, or was opened at a fixed
    /// offset or time.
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
            limits: DecompressionLimits::new(log.storage(), options),
            bad_crc_position: None,
        })
    }

    /// Polls once for changes, without waiting. Ignores a partially written batch.
    ///
    /// # Errors
    /// On an I/O error, or when the directory no longer exists.
    pub(crate) fn poll(&mut self, log: &Log) -> Result<Option<LogUpdate>> {
        for _ in 0..MAX_READ_ATTEMPTS {
            match self.poll_once(log) {
                Err(error)
                    if error.is_not_found()
                        && log.dir().is_none_or(|dir| log.storage().is_dir(dir)) => {}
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
        let Some(active) = log.segments().last() else {
            let is_unchanged = listing.segments.is_empty() && snapshots.is_empty();
            return if is_unchanged { Ok(None) } else { self.reopen(log).map(Some) };
        };
        let mut later = listing.segments;
        later.retain(|(base, _)| {
            Some(*base) != active.kind.base_offset() && Some(*base) >= log.segments_end()
        });
        let mut appended = match self.read_appended(log, active, !later.is_empty()) {
            Ok(appended) => Vec::from_iter(appended),
            Err(error) => match error.kind() {
                // It was deleted after all of it had been read, and the log continues elsewhere.
                io::ErrorKind::NotFound
                    if later.first().map(|next| next.0) == log.segments_end() =>
                {
                    Vec::new()
                }
                // It was deleted or rewritten, or outgrew the reserved address space.
                io::ErrorKind::NotFound | FILE_REWRITTEN_ERROR | io::ErrorKind::StorageFull => {
                    return self.reopen(log).map(Some);
                }
                _ => return Err(Error::io(error, &active.path)),
            },
        };
        for (index, (_, path)) in later.iter().enumerate() {
            let buffer = if index + 1 == later.len() {
                open_growing(log.buffers(), path)?
            } else {
                log.storage().load_log_file(
                    log.buffers(),
                    path,
                    log.options.mmap,
                    &mut Defects::default(),
                )?
            };
            appended.push(ScannedFile::scan(
                log.buffers(),
                buffer,
                path,
                &mut self.limits,
                (Position(0), None),
            ));
        }
        if appended.is_empty() && snapshots.is_empty() {
            return Ok(None);
        }
        appended.iter_mut().for_each(|file| salvage_tail(file, false, &mut self.limits));
        let truncation = mark_applicable_and_find_truncation(&mut appended, None, log.trust_mode());
        // What `format` wrote is state only while the log holds no data.
        if log.snapshot().is_some_and(|file| file.kind.is_bootstrap())
            && appended.iter().any(ScannedFile::has_data_batches)
        {
            return self.reopen(log).map(Some);
        }
        let mut grown = Log { last_record_lookup: Arc::default(), ..log.clone() };
        check_continuity(
            log.segment_batches_reversed().next().map(|batch| batch.entry).as_ref(),
            &appended,
            &mut grown.defects,
        );
        grown.add_files(appended);
        grown.ignored_files.extend(snapshots);
        grown.startup_truncation = grown.startup_truncation.or(truncation);
        // A side file that is being replaced keeps its previous value.
        let mut defects = Defects::default();
        let first = log.segments().first().map_or(log.path(), |file| &file.path);
        let side_files = SideFiles::load(log.storage(), log.dir(), first, &mut defects);
        if defects.is_empty() {
            grown.side_files = side_files;
        }
        Ok(Some(LogUpdate::Appended(grown)))
    }

    /// Reopens the log and finds where it diverges from `before`.
    fn reopen(&mut self, before: &Log) -> Result<LogUpdate> {
        let log = Log::open(before.path(), before.options())?;
        *self = Self {
            limits: DecompressionLimits::new(log.storage(), log.options()),
            bad_crc_position: None,
        };
        let start = log.segments().first().and_then(|file| file.kind.base_offset());
        let old_log_end_offset = before.end_offset().unwrap_or_default();
        // With no batch in common, a snapshot covers everything before the new log's start.
        let diverges_at = common_prefix_end(before, &log)
            .unwrap_or(start.map_or(old_log_end_offset, |start| start.min(old_log_end_offset)));
        let start_after_gap = start.filter(|start| *start > diverges_at);
        Ok(LogUpdate::Reopened(
            log,
            Divergence { old_log_end_offset, diverges_at, start_after_gap },
        ))
    }

    /// Reads the bytes appended to a file. `is_sealed` means that it will not grow any more.
    fn read_appended(
        &mut self,
        log: &Log,
        file: &LogFile,
        is_sealed: bool,
    ) -> io::Result<Option<ScannedFile>> {
        let mut current = GrowingFile::open(&file.path)?;
        let last = log.file_batches(file).next_back();
        // A log that was truncated and then appended to can have any length, so compare the last
        // header.
        let has_header = |batch: Batch<'_>| {
            current.has_bytes_at(
                batch.position().0,
                &batch.bytes()[..batch.bytes().len().min(HEADER_SIZE)],
            )
        };
        if !last.map_or(Ok(true), has_header)? || current.size_at_open < file.size {
            return Err(FILE_REWRITTEN_ERROR.into());
        }
        // After damage, new batches cannot be reached by following lengths.
        if current.size_at_open == file.size || file.last_batch_end.0 < file.size {
            return Ok(None);
        }
        let from = Position(file.size);
        let ready = |bytes: &[u8]| {
            if is_sealed {
                bytes.len()
            } else {
                scannable_length(bytes, from, &mut self.bad_crc_position)
            }
        };
        let added = current.read_new_bytes_into(log.buffers(), file.buffer, ready)?;
        let previous = last.map(|batch| batch.entry);
        Ok((added > 0).then(|| {
            ScannedFile::scan(
                log.buffers(),
                file.buffer,
                &file.path,
                &mut self.limits,
                (from, previous.as_ref()),
            )
        }))
    }
}

/// The error for a file whose known part has changed.
const FILE_REWRITTEN_ERROR: io::ErrorKind = io::ErrorKind::InvalidData;

/// Snapshots in the directory that the log does not know.
fn new_snapshots(log: &Log, listing: &DirListing) -> Vec<IgnoredFile> {
    let known = |path: &Path| {
        log.file(path).is_some() || log.ignored_files().iter().any(|file| *file.path == *path)
    };
    let new = listing.snapshots.iter().rev().filter(|(.., path)| !known(path));
    new.map(|(.., path)| IgnoredFile::new(path, "taken while the log was followed")).collect()
}

/// The offset up to which two logs have the same batches; `None` if they share none.
fn common_prefix_end(before: &Log, after: &Log) -> Option<Offset> {
    // Search backward, since logs diverge at the end.
    let mut new_headers = after.segment_batches_reversed().map(|batch| batch.header).peekable();
    let common = before.segment_batches_reversed().map(|batch| batch.header).find(|header| {
        while new_headers.next_if(|other| other.base_offset > header.base_offset).is_some() {}
        new_headers.peek() == Some(header)
    });
    common.map(|header| header.next_offset())
}

impl Log {
    /// Whether this log continues `before`. It may have grown, and old segments may have been
    /// deleted.
    pub(crate) fn is_continuation_of(&self, before: &Self) -> bool {
        before.segment_batches_reversed().next().is_none_or(|last| {
            self.segment_batches_reversed().any(|batch| batch.header == last.header)
        })
    }
}
