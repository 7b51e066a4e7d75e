//! Opens a single file, or a directory's segments together with the snapshot that [`choose`] selects.

use super::chain::{Opened, check_checkpoint, check_segments, join, misdated};
use super::checkpoint_selection::choose;
use super::continuity::TOO_FAR;
use super::expand::Limits;
use super::kind::{self, Content};
use super::listing::Listing;
use super::misnamed;
use super::scan::{ends, scan};
use super::search::{self, Discovery};
use super::side_files::SideFiles;
use super::table::Entry;
use super::truncation_evidence::Traces;
use super::trust::{self, KafkaCut, Trust};
use super::{FileKind, IgnoredFile, Log, LogFile, Moment, Options, Owner, deleted, follow};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::ids::{Epoch, Offset, Position};
use crate::problem::{Circumstance, Code, Defect, Defects, Lost, Severity, StartupEffect};
use crate::source::{BufferId, Files, Source, TOPIC_DATA, too_much};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many times to list a directory when files vanish before they can be opened.
const TRIES: u32 = 3;

/// Opens a file, directory or archive.
pub(crate) fn open(path: &Path, options: &Options) -> Result<Log> {
    let storage = options.storage(path)?;
    open_in(&storage, path, options).map_err(|error| {
        let defects = storage.defects(path);
        let damage = defects.kept().iter().find(|f| f.severity == Severity::Error);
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

fn open_in(storage: &Files, path: &Path, options: &Options) -> Result<Log> {
    if !storage.is_dir(path) {
        return open_file(path, storage, options);
    }
    if Listing::take(storage, path)?.is_state() {
        return open_folder(path, path, storage, options);
    }
    let Discovery { metadata_dirs, emptied_dirs, mut log_dirs, denied: closed, .. } = search::discover(storage, path)?;
    log_dirs.retain(|dir| {
        let identity = super::MetaProperties::load(storage, &dir.join("meta.properties"));
        storage.is_file(&dir.join("bootstrap.checkpoint"))
            || identity.is_ok_and(|file| file.is_some_and(|file| file.version > 0))
    });
    match (metadata_dirs.as_slice(), emptied_dirs.as_slice(), log_dirs.as_slice()) {
        ([dir], ..) | ([], [dir], _) => open_folder(path, dir, storage, options).map(|log| Log { closed, ..log }),
        ([], [], [dir]) => open_formatted(dir, storage, options),
        ([], [], []) => match closed.first() {
            Some(dir) => Err(Error::io(std::io::ErrorKind::PermissionDenied.into(), dir)),
            None => open_only_file(path, storage, options),
        },
        _ => {
            let folders = [metadata_dirs, emptied_dirs, log_dirs].into_iter().find(|dirs| !dirs.is_empty());
            Err(Error::new(
                ErrorKind::SeveralMetadata { folders: folders.unwrap_or_default(), closed },
                Place::file(path),
            ))
        }
    }
}

/// Opens a log directory that has no metadata directory.
pub(super) fn open_formatted(log_dir: &Path, storage: &Files, options: &Options) -> Result<Log> {
    let mut log = match open_file(&log_dir.join("bootstrap.checkpoint"), storage, options) {
        Ok(log) => return Ok(log),
        // Not every release leaves that file, and a damaged one is reported with the other small files.
        Err(_) => Reader::new(storage, options).finish(log_dir, None, None, Vec::new(), None)?,
    };
    log.side_files = SideFiles::of_log_dir(storage, log_dir, &mut log.defects);
    Ok(log)
}

/// Fallback when there is no metadata directory: opens an archive's only metadata file.
fn open_only_file(path: &Path, storage: &Files, options: &Options) -> Result<Log> {
    let Some(archive) = storage.archive() else {
        return Err(Error::new(ErrorKind::NoMetadata, Place::file(path)));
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
            .filter(|file| matches!(peek(storage, file), Ok(Content::Segment | Content::Checkpoint)))
            .collect(),
    };
    match found.as_slice() {
        [only] => open_file(only, storage, options),
        several => {
            let hint = kind::hint_in_archive(&files, several);
            let what = format!("{} without a metadata directory in it", archive.words());
            Err(Error::new(ErrorKind::NotMetadata { what, hint }, Place::file(path)))
        }
    }
}

/// State accumulated while opening a log.
pub(super) struct Reader<'a> {
    pub(super) options: &'a Options,
    pub(super) storage: &'a Files,
    pub(super) source: Arc<Source>,
    limits: Limits,
    pub(super) defects: Defects,
    pub(super) passed_over: Vec<IgnoredFile>,
    /// Explains how damage affected the choice of snapshot.
    base_words: Option<String>,
    /// Other evidence of a log in the directory.
    traces: Traces,
    /// Whether the next file may grow while it is read.
    grows: bool,
}

impl<'a> Reader<'a> {
    fn new(storage: &'a Files, options: &'a Options) -> Self {
        let limits = Limits::new(storage, options);
        Self {
            options,
            storage,
            source: Arc::default(),
            limits,
            defects: Defects::default(),
            passed_over: Vec::new(),
            base_words: None,
            traces: Traces::default(),
            grows: false,
        }
    }

    /// Reads and classifies one file.
    pub(super) fn read(&mut self, path: &Path) -> Result<(Content, Opened)> {
        let path: Arc<Path> = path.into();
        let opening = self.options.opening;
        self.limits.packed(self.storage.is_packed(&path));
        if !self.limits.take_file() {
            return Err(Error::io(std::io::Error::other(too_much()), &path));
        }
        let buffer = if self.grows {
            follow::open(&self.source, &path)?
        } else {
            self.storage.open(&self.source, &path, opening, &mut self.defects)?
        };
        let bytes = self.source.bytes(buffer);
        let mut scan = scan(&self.source, buffer, &path, &mut self.limits);
        let ends = ends(&self.source, bytes, &scan);
        let content = kind::of(self.storage, &path, &self.source, bytes, &scan, ends);
        let named = path.file_name().and_then(|n| FileKind::of_name(&n.to_string_lossy()));
        let first = scan.entries.first();
        let kind = match content {
            Content::Checkpoint => named
                .filter(|k| k.is_checkpoint())
                .unwrap_or(FileKind::UnnamedCheckpoint { epoch: first.map_or(Epoch(-1), |e| e.epoch) }),
            _ => named
                .filter(|k| !k.is_checkpoint())
                .unwrap_or(FileKind::Segment { base: first.map_or(Offset(0), |e| e.base_offset) }),
        };
        let size = bytes.len() as u64;
        if self.options.trust == Trust::Untrusted {
            trust::read_tail(&self.source, buffer, &path, &mut self.limits, &mut scan);
        }
        Ok((content, Opened { path, kind, buffer, size, scan, ends }))
    }

    /// Reads one file of a directory. Returns `None` if it has unexpected content or is unreadable.
    pub(super) fn try_read(&mut self, path: &Path, want: Content) -> Result<Option<Opened>> {
        let what = if want == Content::Checkpoint { "checkpoint" } else { "segment" };
        match self.read(path) {
            Ok((Content::Empty, _)) if path.parent().is_some_and(|folder| search::is_topic(self.storage, folder)) => {
                self.pass(path, "segment", TOPIC_DATA);
                Ok(None)
            }
            Ok((content, opened)) if content == want || content == Content::Empty => Ok(Some(opened)),
            Ok((Content::DataLog, _)) => {
                self.pass(path, "segment", TOPIC_DATA);
                Ok(None)
            }
            Ok((content, opened)) => {
                let words = format!("it is {}", content.words());
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let named = FileKind::of_name(&name);
                let defect =
                    Defect::new(Code::UnreadableFile, Place::file(path), format!("the {what} is not valid: {words}"))
                        .lost(Lost { records: None, offsets: None, bytes: Some(opened.size) });
                self.defects.push(match content {
                    _ if want == Content::Checkpoint => {
                        defect.kafka("stops when it loads the snapshot, or reads it as an empty state")
                    }
                    // Its offsets begin at 0.
                    Content::Checkpoint if named.is_some_and(|kind| !kind.can_hold(Offset(0))) => {
                        defect.at_start(StartupEffect::Refuses, TOO_FAR)
                    }
                    Content::Checkpoint => {
                        defect.kafka("opens it, and reads its records as the first offsets of the log")
                    }
                    _ => defect.at_start(
                        StartupEffect::Truncates,
                        "truncates the whole segment at start and deletes all later segments",
                    ),
                });
                self.pass(path, what, &words);
                Ok(None)
            }
            // Do not retry for a dangling symlink: it would be listed again.
            Err(error) if vanished(&error) && self.storage.is_gone(path) => Err(error),
            // Skipping the file would give a plausible but wrong state.
            Err(error) if error.denied().is_some() => Err(error),
            Err(error) => {
                let why = error_words(&error);
                self.pass(path, what, &why);
                let kafka = if why == too_much() {
                    "has no such limit"
                } else {
                    "refuses to start when it cannot read the file either"
                };
                let words = format!("the {what} cannot be read: {why}");
                let defect = Defect::new(Code::UnreadableFile, Place::file(path), words);
                self.defects.push(defect.kafka(kafka));
                Ok(None)
            }
        }
    }

    /// Whether the file just read is an invalid segment that Kafka would truncate entirely.
    fn found_none(&self, path: &Path) -> bool {
        let last = self.defects.kept().last();
        last.is_some_and(|defect| {
            defect.place.file.as_deref() == Some(path) && defect.effect == Some(StartupEffect::Truncates)
        })
    }

    pub(super) fn pass(&mut self, path: &Path, kind: &str, why: &str) {
        self.passed_over.push(IgnoredFile { path: path.into(), kind: kind.into(), why: why.into() });
    }

    fn finish(
        mut self,
        path: &Path,
        folder: Option<&Path>,
        mut checkpoint: Option<Opened>,
        mut segments: Vec<Opened>,
        kafka_cut: Option<KafkaCut>,
    ) -> Result<Log> {
        if let Some(file) = &mut checkpoint {
            trust::mark_checkpoint(file, self.options.trust);
        }
        let mut defects = self.storage.defects(folder.unwrap_or(path));
        defects.extend(std::mem::take(&mut self.defects));
        if let Some(file) = &checkpoint {
            check_checkpoint(file, &mut defects);
        }
        check_segments(&segments, &mut defects);
        let apply_from = join(checkpoint.as_ref(), &segments, folder.is_some(), &mut defects);
        if let Some(checkpoint) = checkpoint.as_ref().filter(|_| folder.is_some()) {
            misdated(checkpoint, &segments, &self.source, &mut defects);
        }
        never_read(&mut segments, apply_from);
        self.may_be_revived(&mut defects);
        self.loads_by_name(&mut defects);
        if self.options.at.is_some() {
            // Records missing before a historical state do not prevent Kafka from starting.
            defects.edit(|defect| {
                if defect.code == Code::StateBeforeUnknown {
                    (defect.kafka, defect.circumstance) = (None, Some(Circumstance::EarlierState));
                }
            });
        }
        let until = match self.options.at {
            Some(at) => Some(reached(at, path, checkpoint.as_ref(), &segments, &self.source)?),
            None => None,
        };
        let side_files = match folder {
            Some(folder) => SideFiles::of_folder(self.storage, folder, &mut defects),
            None => SideFiles::of_file(self.storage, path, &mut defects),
        };
        if let Some(folder) = folder {
            let last = checkpoint.as_ref();
            self.traces.check(self.storage, folder, last, &segments, &side_files, &mut defects);
        }
        let mut files = Vec::new();
        let has_checkpoint = checkpoint.is_some();
        let batches = checkpoint.iter().chain(&segments).map(|opened| opened.scan.entries.len());
        let mut entries = Vec::with_capacity(batches.fold(0, usize::saturating_add));
        let mut owners = Vec::new();
        // Drop each file's table once it is merged: tiny batches make for large tables.
        for opened in checkpoint.into_iter().chain(segments) {
            let batches = enter(&opened, files.len(), 0, &mut entries, &mut owners);
            owners.push((opened.buffer, Owner::File(files.len())));
            files.push(LogFile::of(&opened, batches));
        }
        owners.sort_unstable_by_key(|owner| owner.0);
        Ok(Log {
            path: path.into(),
            folder: folder.map(Into::into),
            storage: self.storage.clone(),
            _lease: self.limits.into_lease(),
            source: self.source,
            files,
            entries: entries.into(),
            owners: owners.into(),
            passed_over: self.passed_over,
            checkpoint: has_checkpoint.then_some(0),
            apply_from,
            until,
            options: self.options.clone(),
            kafka_cut,
            base_words: self.base_words,
            stand_ins: Arc::default(),
            found: Arc::default(),
            closed: Vec::new(),
            defects,
            side_files,
        })
    }
}

impl Reader<'_> {
    /// The name of the newest `.deleted` snapshot that ends at or after `start`.
    pub(super) fn deleted_checkpoint(&self, start: Offset) -> Option<&str> {
        let deleted = self.passed_over.iter().filter_map(|passed| {
            let name = passed.path.file_name()?.to_str()?;
            let kind = FileKind::of_name(name.strip_suffix(".deleted")?)?;
            let covers = kind.is_checkpoint() && !kind.is_format_time();
            let end = kind.end().filter(|end| covers && *end >= start)?;
            Some((kind.epoch(), end, name))
        });
        deleted.max().map(|(.., name)| name)
    }

    /// Suggests a `.deleted` snapshot that may contain the state missing before the log.
    fn may_be_revived(&self, defects: &mut Defects) {
        defects.edit(|defect| {
            let start = defect.place.offset;
            let start = start.filter(|_| defect.code == Code::StateBeforeUnknown);
            if let Some(name) = start.and_then(|start| self.deleted_checkpoint(start)) {
                defect.circumstance = Some(Circumstance::DeletedSnapshot(name.to_owned()));
            }
        });
    }

    /// Corrects the "refuses to start" prediction if an ignored snapshot's name covers the log start.
    // Kafka: KafkaRaftLog.createLog checks only names; the contents are read later.
    fn loads_by_name(&self, defects: &mut Defects) {
        let passed = self.passed_over.iter();
        let ends = passed.filter_map(|p| FileKind::of_finished_checkpoint(&p.path)?.end());
        let Some(end) = ends.max() else { return };
        defects.edit(|defect| {
            if defect.code == Code::StateBeforeUnknown && defect.place.offset <= Some(end) {
                let does = "checks only file names, and loads what is there of the newest snapshot";
                defect.kafka = Some(does.to_owned());
            }
        });
    }
}

/// Excludes batches that claim offsets past the snapshot but are in segments that it covers.
// Kafka: reading starts at the segment whose name covers the first offset after the snapshot.
fn never_read(segments: &mut [Opened], apply_from: Offset) {
    let later = segments.iter().skip(1).map(|file| file.kind);
    let covered = later.take_while(|kind| matches!(kind, FileKind::Segment { base } if *base <= apply_from)).count();
    for file in segments.iter_mut().take(covered) {
        for entry in &mut file.scan.entries {
            if entry.next_offset() > apply_from {
                entry.flags &= !Entry::COUNTS;
            }
        }
    }
}

/// Resolves `at` to the last offset to apply.
fn reached(
    at: Moment,
    path: &Path,
    checkpoint: Option<&Opened>,
    segments: &[Opened],
    source: &Source,
) -> Result<Offset> {
    let last = at.last_offset(segments, source);
    let (earliest, covered) = match checkpoint {
        Some(file) => (file.kind.end().map(|end| end.plus(-1)), at.covers(file, last)),
        None => {
            let mut entries = segments.iter().flat_map(|file| &file.scan.entries);
            let first = entries.next().map(|entry| entry.base_offset);
            (first, last.is_some() && last >= first)
        }
    };
    if !covered {
        return Err(at.too_early(path, earliest));
    }
    Ok(last.or(earliest).unwrap_or(Offset(-1)))
}

/// Appends a file's batches to `entries` and returns their table indexes. `before` is the index of `entries[0]`.
pub(super) fn enter(
    opened: &Opened,
    file: usize,
    before: usize,
    entries: &mut Vec<Entry>,
    owners: &mut Vec<(BufferId, Owner)>,
) -> Range<usize> {
    let start = before.saturating_add(entries.len());
    for (entry, index) in opened.scan.entries.iter().zip(start..) {
        if entry.is(Entry::INFLATED) {
            owners.push((entry.records, Owner::Batch(index)));
        }
        entries.push(Entry { file: u32::try_from(file).unwrap_or(u32::MAX), ..*entry });
    }
    start..before.saturating_add(entries.len())
}

impl LogFile {
    pub(super) fn of(opened: &Opened, batches: Range<usize>) -> Self {
        Self {
            path: Arc::clone(&opened.path),
            kind: opened.kind,
            size: opened.size,
            buffer: opened.buffer,
            batches,
            read_to: opened.scan.read_to,
            header_time: opened.ends.header,
            has_header: opened.ends.header.is_some(),
            has_footer: opened.ends.footer,
        }
    }
}

fn open_file(path: &Path, storage: &Files, options: &Options) -> Result<Log> {
    let mut reader = Reader::new(storage, options);
    reader.grows = options.follow;
    let (content, opened) = reader.read(path)?;
    match content {
        Content::Segment => {
            let mut segments = vec![opened];
            let cut = trust::mark_segments(&mut segments, None, options.trust);
            reader.finish(path, None, None, segments, cut)
        }
        Content::Checkpoint => reader.finish(path, None, Some(opened), Vec::new(), None),
        other => Err(not_metadata(storage, path, &other)),
    }
}

fn not_metadata(storage: &Files, path: &Path, content: &Content) -> Error {
    let (what, hint) = (content.words(), kind::hint(storage, path, content));
    Error::new(ErrorKind::NotMetadata { what, hint }, Place::file(path))
}

fn open_folder(path: &Path, folder: &Path, storage: &Files, options: &Options) -> Result<Log> {
    for _ in 0..TRIES {
        match read_folder(path, folder, storage, options) {
            Err(error) if vanished(&error) && storage.is_dir(folder) => {}
            result => return result,
        }
    }
    Err(Error::new(ErrorKind::Unsteady, Place::file(folder)))
}

pub(super) fn vanished(error: &Error) -> bool {
    matches!(error.kind(), ErrorKind::Io(e) if e.kind() == std::io::ErrorKind::NotFound)
}

fn error_words(error: &Error) -> String {
    match error.kind() {
        ErrorKind::Io(e) => e.to_string(),
        _ => error.to_string(),
    }
}

fn read_folder(path: &Path, folder: &Path, storage: &Files, options: &Options) -> Result<Log> {
    let mut listing = Listing::take(storage, folder)?;
    let had_files = listing.is_state();
    let mut reader = Reader::new(storage, options);
    reader.passed_over = std::mem::take(&mut listing.passed_over);
    reader.traces = std::mem::take(&mut listing.traces);
    reader.defects = std::mem::take(&mut listing.defects);
    if let Some(renamed) = misnamed::renamed(storage, folder) {
        reader.defects.push(renamed);
    }
    let before = reader.passed_over.len();
    let mut segments = Vec::new();
    let mut none = None;
    for (place, (base, path)) in listing.segments.iter().enumerate() {
        reader.grows = options.follow && place.saturating_add(1) == listing.segments.len();
        match reader.try_read(path, Content::Segment)? {
            Some(file) => segments.push(file),
            None if none.is_none() && reader.found_none(path) => {
                let place = Place::file(&**path).at(Position(0)).offset(*base);
                none = Some((segments.len(), place));
            }
            None => {}
        }
    }
    reader.grows = false;
    let cut = trust::mark_segments(&mut segments, none, options.trust);
    deleted::add_older_files(&mut reader, &mut listing, &mut segments);
    let choice = choose(&mut reader, &listing.checkpoints, &segments)?;
    let checkpoint = choice.checkpoint;
    reader.base_words = choice.words;
    if segments.is_empty() && checkpoint.is_none() && had_files {
        return Err(nothing_left(folder, &reader, before));
    }
    reader.finish(path, Some(folder), checkpoint, segments, cut)
}

/// The error for a directory in which no segment or snapshot is usable.
fn nothing_left(folder: &Path, reader: &Reader<'_>, before: usize) -> Error {
    let reasons = reader.passed_over.get(before..).unwrap_or_default();
    if !reasons.is_empty() && reasons.iter().all(|p| p.why == TOPIC_DATA) {
        return not_metadata(reader.storage, folder, &Content::DataLog);
    }
    match reasons.first() {
        Some(first) => {
            let renamed = first.kind == "segment" && first.why == format!("it is {}", Content::Checkpoint.words());
            let hint = if renamed {
                format!("it has the name of a segment: open {} by itself", first.path.display())
            } else {
                kind::hint(reader.storage, folder, &Content::Unknown)
            };
            let what = format!("a directory without a usable segment or snapshot ({})", first.why);
            Error::new(ErrorKind::NotMetadata { what, hint }, Place::file(folder))
        }
        None => Error::new(ErrorKind::NoMetadata, Place::file(folder)),
    }
}

/// Classifies a file by its first bytes.
pub(crate) fn peek(storage: &Files, path: &Path) -> Result<Content> {
    /// Enough for the first batches of any log.
    const PEEKED: u64 = 256 << 10;
    let io = |e| Error::io(e, path);
    let shared: Arc<Path> = path.into();
    let (bytes, _) = storage.head(path, PEEKED).map_err(io)?;
    let source = Source::new();
    let buffer: BufferId = source.add(bytes, None);
    let scan = scan(&source, buffer, &shared, &mut Limits::of_a_look(PEEKED));
    let bytes = source.bytes(buffer);
    Ok(kind::of(storage, &shared, &source, bytes, &scan, ends(&source, bytes, &scan)))
}
