//! Follows a live log by reading what was appended since the last poll.
//!
//! The caller polls; nothing here waits or watches. Even an idle metadata log grows twice a second, so notifications
//! would save no work, and network and container file systems do not deliver them.

use super::batch::HEADER;
use super::chain::Opened;
use super::continuity::follow_on;
use super::directory::{enter, vanished};
use super::expand::Limits;
use super::listing::Listing;
use super::scan::{Ends, scan_on, whole};
use super::side_files::SideFiles;
use super::{FileKind, IgnoredFile, KafkaCut, Log, LogFile, Options, Owner, trust};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::ids::{Offset, Position};
use crate::problem::Defects;
use crate::source::{BufferId, Source};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Attempts per poll when files vanish while they are read.
const TRIES: u32 = 3;

/// Incrementally reads a log that was opened with [`Options::follow`].
#[derive(Debug)]
pub struct Follower {
    options: Options,
    limits: Limits,
    /// The position of a final batch that was complete but failed its CRC.
    doubted: Option<Position>,
}

/// What changed since a log was read.
#[derive(Debug)]
pub enum News {
    /// The log grew, or snapshots were taken. Handles into the previous log remain valid in this one.
    More(Log),
    /// The log was reopened because it was truncated, was replaced (as after fetching a snapshot), or got its first
    /// data. Handles into the previous log are invalid.
    Other(Log, Diverged),
}

/// Where a log and its replacement diverge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Diverged {
    /// The end offset of the previous log.
    pub ended: Offset,
    /// The logs are identical before this offset.
    pub at: Offset,
    /// The new log's first offset, if later than `at`. The offsets in between are only in a snapshot.
    pub begins: Option<Offset>,
}

impl Diverged {
    /// Whether the new log lacks records of the previous one, or does not continue from it.
    pub fn is_loss(&self) -> bool {
        self.at < self.ended || self.begins.is_some()
    }
}

impl Follower {
    /// Creates a follower for a log that was opened with `options`.
    ///
    /// # Errors
    /// When the log cannot grow: it is a snapshot, is in an archive, or was opened at a fixed offset or time.
    pub fn new(log: &Log, options: &Options) -> Result<Self> {
        let cannot = |what: &str| {
            let kind = ErrorKind::Usage(format!("{what}, so it cannot be followed"));
            Err(Error::new(kind, Place::file(log.path())))
        };
        if log.storage().archive().is_some() {
            return cannot("it is in an archive or came through a pipe");
        }
        if log.folder().is_none() && log.segments().is_empty() {
            return cannot("a snapshot does not grow");
        }
        if options.at.is_some() || !options.follow {
            return cannot("it was opened at a fixed point in time");
        }
        Ok(Self { options: options.clone(), limits: Limits::new(log.storage(), options), doubted: None })
    }

    /// Polls once for changes, without waiting. Ignores a partially written batch.
    ///
    /// # Errors
    /// On an I/O error, or when the directory no longer exists.
    pub fn look(&mut self, log: &Log) -> Result<Option<News>> {
        for _ in 0..TRIES {
            match self.look_once(log) {
                Err(error) if vanished(&error) && is_there(log) => {}
                result => return result,
            }
        }
        // The node is changing the directory. Try again at the next poll.
        Ok(None)
    }

    fn look_once(&mut self, log: &Log) -> Result<Option<News>> {
        let listing = match log.folder() {
            Some(folder) => Listing::take(log.storage(), folder)?,
            None => Listing::default(),
        };
        let checkpoints = new_checkpoints(log, &listing);
        let Some((active, kind)) = log.segments().last().map(|file| (file, file.kind)) else {
            return match listing.segments.is_empty() && checkpoints.is_empty() {
                true => Ok(None),
                false => self.again(log).map(Some),
            };
        };
        let later = listing.segments.into_iter();
        let later: Vec<(Offset, PathBuf)> = later
            .filter(|(base, _)| FileKind::Segment { base: *base } != kind)
            .filter(|(base, _)| log.log_end().is_none_or(|end| *base >= end))
            .collect();
        let mut pieces = Vec::new();
        match self.read_on(log, active, !later.is_empty()) {
            Ok(Some(piece)) => pieces.push(piece),
            Ok(None) => {}
            Err(Lost::Other) => return self.again(log).map(Some),
            // It was deleted after all of it had been read, and the log continues elsewhere.
            Err(Lost::Gone) if later.first().map(|next| next.0) == log.log_end() => {}
            Err(Lost::Gone) => return self.again(log).map(Some),
            Err(Lost::Error(error)) => return Err(error),
        }
        for (place, (base, path)) in later.iter().enumerate() {
            let last = place.saturating_add(1) == later.len();
            pieces.push(self.read_new(log, *base, path, last)?);
        }
        if pieces.is_empty() && checkpoints.is_empty() {
            return Ok(None);
        }
        let cut = trust::mark_segments(&mut pieces, None, log.trust());
        // What `format` wrote is state only while the log holds no data.
        let formatted = log.checkpoint().is_some_and(|file| file.kind.is_format_time());
        if formatted && pieces.iter().any(Opened::has_data) {
            return self.again(log).map(Some);
        }
        Ok(Some(News::More(log.grown(&pieces, cut, checkpoints))))
    }

    /// Reopens the log and finds where it diverges from `before`.
    fn again(&mut self, before: &Log) -> Result<News> {
        let log = Log::open(before.path(), &self.options)?;
        self.limits = Limits::new(log.storage(), &self.options);
        self.doubted = None;
        let begins = log.segments().first().and_then(|file| match file.kind {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        let end = before.end().unwrap_or(Offset(0));
        // With no batch in common, a snapshot covers everything before the new log's start.
        let at = common_end(before, &log).unwrap_or(begins.map_or(end, |begins| begins.min(end)));
        let begins = begins.filter(|begins| *begins > at);
        let parted = Diverged { ended: end, at, begins };
        Ok(News::Other(log, parted))
    }

    /// Reads the bytes appended to a file. `closed` means that it will not grow any more.
    fn read_on(&mut self, log: &Log, file: &LogFile, closed: bool) -> std::result::Result<Option<Opened>, Lost> {
        let refused = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound => Lost::Gone,
            // The file outgrew the reserved address space.
            io::ErrorKind::StorageFull => Lost::Other,
            _ => Lost::Error(Error::io(error, &file.path)),
        };
        let mut opened = File::open(&file.path).map_err(refused)?;
        let size = opened.metadata().map_err(refused)?.len();
        let last = log.batches_of(file).next_back();
        if size < file.size {
            return Err(Lost::Other);
        }
        if let Some(last) = last {
            // A log that was truncated and then appended to can have any length, so compare the last header.
            let start = SeekFrom::Start(last.position().0);
            opened.seek(start).map_err(refused)?;
            let mut header = Vec::new();
            let mut head = (&opened).take(HEADER);
            head.read_to_end(&mut header).map_err(refused)?;
            if !last.bytes().starts_with(&header) {
                return Err(Lost::Other);
            }
        }
        // After damage, new batches cannot be reached by following lengths.
        if size == file.size || file.read_to.0 < file.size {
            return Ok(None);
        }
        let source = log.source();
        let from = Position(file.size);
        let doubted = (!closed).then_some(&mut self.doubted);
        let added = read(source, file.buffer, &mut opened, from, size, doubted).map_err(refused)?;
        if added == 0 {
            return Ok(None);
        }
        let before = last.map(|batch| *batch.entry);
        let after = (from, before.as_ref());
        let scan = scan_on(source, file.buffer, &file.path, &mut self.limits, after);
        Ok(Some(Opened {
            path: Arc::clone(&file.path),
            kind: file.kind,
            buffer: file.buffer,
            size: source.bytes(file.buffer).len() as u64,
            scan,
            ends: Ends::default(),
        }))
    }

    /// Reads a segment that was not there before. `last`: whether it may grow.
    fn read_new(&mut self, log: &Log, base: Offset, path: &Path, last: bool) -> Result<Opened> {
        let source = log.source();
        let path: Arc<Path> = path.into();
        let buffer = match last {
            true => open(source, &path)?,
            false => source.open(&path, self.options.opening)?,
        };
        let scan = scan_on(source, buffer, &path, &mut self.limits, (Position(0), None));
        Ok(Opened {
            path,
            kind: FileKind::Segment { base },
            buffer,
            size: source.bytes(buffer).len() as u64,
            scan,
            ends: Ends::default(),
        })
    }
}

/// Why reading a file cannot resume.
enum Lost {
    Gone,
    /// It must be reopened: its contents changed or it outgrew its buffer.
    Other,
    Error(Error),
}

/// Opens a segment that may grow, leaving out a partially written batch.
pub(super) fn open(source: &Source, path: &Path) -> Result<BufferId> {
    let refused = |error| Error::io(error, path);
    let mut file = File::open(path).map_err(refused)?;
    let size = file.metadata().map_err(refused)?.len();
    let buffer = source.grow(path, size)?;
    let doubted = Some(&mut None);
    read(source, buffer, &mut file, Position(0), size, doubted).map_err(refused)?;
    Ok(buffer)
}

/// Appends bytes `from..to` of a file to its buffer and returns the number added. Adds only complete batches, unless
/// `doubted` is `None`.
fn read(
    source: &Source,
    buffer: BufferId,
    file: &mut File,
    from: Position,
    to: u64,
    doubted: Option<&mut Option<Position>>,
) -> io::Result<usize> {
    file.seek(SeekFrom::Start(from.0))?;
    source.add_to(buffer, to.saturating_sub(from.0), |room| {
        let mut read = 0usize;
        while let Some(rest) = room.get_mut(read..).filter(|rest| !rest.is_empty()) {
            match file.read(rest) {
                Ok(0) => break,
                Ok(more) => read = read.saturating_add(more),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        let there = room.get(..read).unwrap_or_default();
        Ok(doubted.map_or(read, |doubted| whole(there, from, doubted)))
    })
}

fn is_there(log: &Log) -> bool {
    log.folder().is_none_or(Path::is_dir)
}

/// Snapshots in the directory that the log does not know.
fn new_checkpoints(log: &Log, listing: &Listing) -> Vec<IgnoredFile> {
    let known = |path: &Path| {
        log.files().iter().any(|file| *file.path == *path) || log.passed_over().iter().any(|file| *file.path == *path)
    };
    let new = listing.checkpoints.iter().rev();
    let new = new.filter(|(_, _, path)| !known(path));
    new.map(|(_, _, path)| IgnoredFile {
        path: path.as_path().into(),
        kind: "checkpoint".into(),
        why: "taken while the log was followed".into(),
    })
    .collect()
}

/// The offset up to which two logs have the same batches; `None` if they share none.
fn common_end(before: &Log, after: &Log) -> Option<Offset> {
    let in_log = |log: &'_ Log| {
        let batches = log.batches().filter(|batch| !batch.in_checkpoint());
        batches.rev().map(|batch| *batch.header()).collect::<Vec<_>>()
    };
    // Search backward, since logs diverge at the end.
    let there = in_log(after);
    let mut there = there.iter().peekable();
    for batch in in_log(before) {
        while there.next_if(|other| other.base_offset > batch.base_offset).is_some() {}
        if there.peek().is_some_and(|other| **other == batch) {
            return Some(batch.next_offset());
        }
    }
    None
}

impl Log {
    /// Whether this log continues `before`. It may have grown, and old segments may have been deleted.
    pub(crate) fn goes_on_from(&self, before: &Self) -> bool {
        let last = before.batches().next_back();
        let mut newest_first = self.batches().rev().take_while(|batch| !batch.in_checkpoint());
        last.filter(|batch| !batch.in_checkpoint())
            .is_none_or(|last| newest_first.any(|batch| batch.header() == last.header()))
    }

    /// Returns the log extended by `pieces`: the growth of the last segment, then any new segments.
    fn grown(&self, pieces: &[Opened], cut: Option<KafkaCut>, checkpoints: Vec<IgnoredFile>) -> Self {
        let mut defects = self.defects.clone();
        let last = self.batches().next_back().filter(|b| !b.in_checkpoint());
        follow_on(last.map(|batch| batch.entry), pieces, &mut defects);
        let mut files = self.files.clone();
        let (mut entries, mut owners) = (Vec::new(), Vec::new());
        for piece in pieces {
            let known = files.iter().position(|file| file.buffer == piece.buffer);
            let place = known.unwrap_or(files.len());
            let before = self.entries.len();
            let batches = enter(piece, place, before, &mut entries, &mut owners);
            match files.get_mut(place) {
                Some(file) => {
                    file.size = piece.size;
                    file.read_to = piece.scan.read_to;
                    file.batches.end = batches.end;
                }
                None => {
                    owners.push((piece.buffer, Owner::File(place)));
                    files.push(LogFile::of(piece, batches));
                }
            }
        }
        // Buffer ids increase, so these sort after all existing ones.
        owners.sort_unstable_by_key(|owner| owner.0);
        let mut passed_over = self.passed_over.clone();
        passed_over.extend(checkpoints);
        Self {
            path: self.path.clone(),
            folder: self.folder.clone(),
            storage: self.storage.clone(),
            source: Arc::clone(&self.source),
            _lease: Arc::clone(&self._lease),
            files,
            entries: self.entries.with(entries),
            owners: self.owners.with(owners),
            passed_over,
            checkpoint: self.checkpoint,
            apply_from: self.apply_from,
            until: self.until,
            options: self.options.clone(),
            base_words: self.base_words.clone(),
            kafka_cut: self.kafka_cut.clone().or(cut),
            stand_ins: Arc::clone(&self.stand_ins),
            found: Arc::default(),
            closed: self.closed.clone(),
            defects,
            side_files: self.side_files_now(),
        }
    }

    /// Rereads the side files, keeping the previous values on failure.
    fn side_files_now(&self) -> SideFiles {
        let mut defects = Defects::default();
        let now = match &self.folder {
            Some(folder) => SideFiles::of_folder(&self.storage, folder, &mut defects),
            None => SideFiles::of_file(&self.storage, &self.path, &mut defects),
        };
        match defects.kept().is_empty() {
            true => now,
            false => self.side_files.clone(),
        }
    }
}
