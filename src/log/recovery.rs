//! Simulates Kafka's log recovery at startup, step by step.
//!
//! Only names, lengths, checksums and epochs matter here. Record contents are checked later.
// Kafka: LogLoader, LogSegment.recover, LeaderEpochFileCache, KafkaRaftLog.createLog.

use super::expand::Limits;
use super::file::FileKind;
use super::misnamed::{checkpoint_id, offset_in};
use super::scan::scan;
use super::side_files::{LeaderEpochs, Unread};
use super::table::Entry;
use super::trust::KafkaCut;
use super::writer::segment_name;
use super::{Log, Options};
use crate::error::Place;
use crate::ids::{Epoch, Offset, Position};
use crate::problem::Defects;
use crate::source::{Files, Source};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The log that a node has after recovery.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// The first offset of the log.
    pub start: Offset,
    /// The offset after its last one.
    pub end: Offset,
    /// The epoch of its last record.
    pub epoch: Epoch,
    /// The newest snapshot, by its name: end and epoch.
    pub checkpoint: Option<(Offset, Epoch)>,
    /// The truncations, in order.
    pub cuts: Vec<KafkaCut>,
    /// Whether all segments are deleted because the snapshot is ahead of them.
    pub drops_log: bool,
}

/// Why Kafka refuses to open the directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// A file name has no valid offset.
    Name(PathBuf),
    /// `leader-epoch-checkpoint` cannot be parsed.
    Epochs,
    /// A batch is too far from the offset in the name of its segment.
    TooFar(Place),
    /// Offsets decrease in a segment that has no index.
    Falls(Place),
    /// No snapshot covers the log start at this offset.
    StartNotCovered(Offset),
    /// There is a snapshot, but the log's epoch is unknown.
    NoEpoch,
}

/// Log bytes between two index entries.
const INDEX_INTERVAL: u64 = 4096;

/// What recovery needs to know about a segment.
#[derive(Clone, Debug)]
pub(super) struct Walked {
    path: Arc<Path>,
    base: Offset,
    size: u64,
    /// The length of the valid prefix, in bytes.
    right: u64,
    /// The offset after the last valid batch.
    next: Option<Offset>,
    /// Each new highest epoch and its start offset.
    epochs: Vec<(Epoch, Offset)>,
    stop: Option<Stop>,
}

/// Why recovery stops at an otherwise valid batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stop {
    TooFar,
    Falls,
}

impl Walked {
    /// Walks the batches of a segment.
    pub(super) fn of<'e>(path: &Arc<Path>, base: Offset, size: u64, entries: impl Iterator<Item = &'e Entry>) -> Self {
        let mut walked =
            Self { path: Arc::clone(path), base, size, right: 0, next: None, epochs: Vec::new(), stop: None };
        let kind = FileKind::Segment { base };
        // The state before the first batch that is too far.
        let mut near = None;
        let (mut indexed, mut indexed_at) = (None, 0u64);
        for entry in entries.take_while(|entry| entry.is(Entry::CRC) && !entry.is(Entry::OFFERED)) {
            let last = entry.next_offset().plus(-1);
            if near.is_none() && !kind.can_hold(last) {
                near = Some(walked.clone());
            }
            if walked.right.saturating_sub(indexed_at) > INDEX_INTERVAL {
                if indexed.is_some_and(|before| last <= before) {
                    walked.stop = Some(Stop::Falls);
                    break;
                }
                (indexed, indexed_at) = (Some(last), walked.right);
            }
            walked.right = walked.right.saturating_add(entry.length.into());
            walked.next = Some(entry.next_offset());
            if entry.epoch.0 >= 0 && walked.epochs.last().is_none_or(|(epoch, _)| entry.epoch > *epoch) {
                walked.epochs.push((entry.epoch, entry.base_offset));
            }
        }
        // Kafka splits a segment whose last offset is too great, and keeps all of it.
        let splits = walked.next.is_some_and(|next| next > base && !kind.can_hold(next.plus(-1)));
        match near {
            Some(near) if !splits => Self { stop: Some(Stop::TooFar), ..near },
            _ => walked,
        }
    }

    fn place(&self) -> Place {
        Place::file(Arc::clone(&self.path)).at(Position(self.right)).offset(self.next.unwrap_or(self.base))
    }

    /// Truncates to the valid prefix. Returns `None` if the segment is intact.
    fn cut(&mut self, later: usize) -> Option<KafkaCut> {
        if self.right >= self.size {
            return None;
        }
        self.size = self.right;
        Some(KafkaCut { place: self.place(), segments: later })
    }

    /// Marks the whole segment for truncation.
    fn empty(&mut self) {
        (self.right, self.next) = (0, None);
    }
}

/// The node's leader epoch cache: each epoch and its start offset.
struct Epochs(Vec<(Epoch, Offset)>);

impl Epochs {
    fn latest(&self) -> Option<Epoch> {
        self.0.last().map(|last| last.0)
    }

    /// Adds a segment's epochs. `leader-epoch-checkpoint` may have later ones than the log.
    fn learn(&mut self, segment: &Walked) {
        for &(epoch, start) in &segment.epochs {
            if self.latest().is_none_or(|latest| epoch > latest) {
                while self.0.pop_if(|(_, before)| *before >= start).is_some() {}
                self.0.push((epoch, start));
            }
        }
    }

    fn end_at(&mut self, end: Offset) {
        while self.0.pop_if(|(_, start)| *start >= end).is_some() {}
    }
}

/// The files that matter for recovery.
#[derive(Default)]
struct Names {
    segments: BTreeMap<Offset, Option<PathBuf>>,
    indexes: Vec<Offset>,
    checkpoints: Vec<(Epoch, Offset)>,
}

impl Names {
    fn of(storage: &Files, folder: &Path) -> Result<Self, Refusal> {
        let mut names = Self::default();
        for path in storage.list(folder).unwrap_or_default() {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if let Some(id) = checkpoint_id(&name) {
                let (end, epoch) = id.map_err(|()| Refusal::Name(path))?;
                if name.ends_with(".checkpoint") {
                    names.checkpoints.push((epoch, end));
                }
                continue;
            }
            let Some(offset) = offset_in(&name).filter(|_| storage.is_file(&path)) else {
                continue;
            };
            let base = offset.map_err(|()| Refusal::Name(path.clone()))?;
            if name.ends_with(".index") {
                names.indexes.push(base);
            } else if name == segment_name(base) {
                names.segments.insert(base, Some(path));
            } else if name.ends_with(".log") {
                // Kafka opens the correctly formatted name instead, creating that file.
                names.segments.entry(base).or_default();
            }
        }
        Ok(names)
    }
}

impl Recovery {
    /// Recovers a directory. `known` supplies segments that were already scanned.
    pub(super) fn of_folder(
        storage: &Files,
        folder: &Path,
        epochs: Option<Vec<(Epoch, Offset)>>,
        known: impl Fn(&Path, Offset) -> Option<Walked>,
    ) -> Result<Self, Refusal> {
        let names = Names::of(storage, folder)?;
        let epochs = epochs.ok_or(Refusal::Epochs)?;
        let segments = names.segments.iter().map(|(base, path)| {
            let walked = path.as_ref().map(|path| known(path, *base).unwrap_or_else(|| walk(storage, path, *base)));
            let empty = || Walked::of(&folder.join(segment_name(*base)).into(), *base, 0, std::iter::empty());
            (names.indexes.contains(base), walked.unwrap_or_else(empty))
        });
        let mut recovery = Self::of_segments(segments.collect(), &mut Epochs(epochs))?;
        recovery.choose(names.checkpoints)?;
        Ok(recovery)
    }

    /// Recovers segments, each paired with whether its index exists.
    fn of_segments(segments: Vec<(bool, Walked)>, epochs: &mut Epochs) -> Result<Self, Refusal> {
        let mut recovery = Self::default();
        let mut left = Vec::new();
        // A segment without an index is recovered on load, and truncating it does not delete later ones.
        for (indexed, mut segment) in segments {
            match segment.stop {
                Some(Stop::TooFar) => return Err(Refusal::TooFar(segment.place())),
                Some(Stop::Falls) if !indexed => return Err(Refusal::Falls(segment.place())),
                _ => {}
            }
            if !indexed {
                epochs.learn(&segment);
                recovery.cuts.extend(segment.cut(0));
            }
            left.push(segment);
        }
        let count = left.len();
        for (place, segment) in left.iter_mut().enumerate() {
            epochs.learn(segment);
            if segment.stop.is_some() {
                segment.empty();
            }
            let later = count.saturating_sub(place).saturating_sub(1);
            if let Some(cut) = segment.cut(later) {
                recovery.cuts.push(cut);
                left.truncate(place.saturating_add(1));
                break;
            }
        }
        recovery.start = left.first().map_or(Offset(0), |first| first.base);
        recovery.end = left.last().map_or(Offset(0), |last| last.next.unwrap_or(last.base));
        epochs.end_at(recovery.end);
        recovery.epoch = epochs.latest().unwrap_or(Epoch(-1));
        Ok(recovery)
    }

    /// Chooses the snapshot, which may take the place of the log.
    fn choose(&mut self, mut checkpoints: Vec<(Epoch, Offset)>) -> Result<(), Refusal> {
        checkpoints.retain(|(_, end)| *end >= self.start);
        let newest = checkpoints.into_iter().max();
        if self.start > Offset(0) && newest.is_none() {
            return Err(Refusal::StartNotCovered(self.start));
        }
        self.checkpoint = newest.map(|(epoch, end)| (end, epoch));
        let Some((end, epoch)) = self.checkpoint else {
            self.epoch = self.epoch.max(Epoch(0));
            return Ok(());
        };
        let known = self.epoch.max(Epoch(0));
        self.drops_log = epoch > known || (epoch == known && end > self.end);
        if self.drops_log {
            (self.start, self.end, self.epoch) = (end, end, epoch);
        } else if self.epoch < Epoch(0) {
            if (self.start, self.end) != (end, end) {
                return Err(Refusal::NoEpoch);
            }
            self.epoch = epoch;
        }
        Ok(())
    }
}

/// The offset after the last sound batch of a segment that is not part of the log.
pub(super) fn end_of(storage: &Files, path: &Path, base: Offset) -> Option<Offset> {
    walk(storage, path, base).next
}

/// Walks a file that was not read as part of the log.
fn walk(storage: &Files, path: &Path, base: Offset) -> Walked {
    /// Exceeds the maximum size of a metadata segment.
    const LIMIT: u64 = 2 << 30;
    let shared: Arc<Path> = path.into();
    let source = Source::new();
    let Ok(buffer) = storage.open(&source, path, Options::default().opening, &mut Defects::default()) else {
        return Walked::of(&shared, base, 0, std::iter::empty());
    };
    let size = source.bytes(buffer).len() as u64;
    let scan = scan(&source, buffer, &shared, &mut Limits::of_a_look(LIMIT));
    Walked::of(&shared, base, size, scan.entries.iter())
}

/// Simulates recovery of a directory in which no log was found.
///
/// # Errors
/// The outer error if the path cannot be opened; the inner one if the node would not start.
pub fn recover(folder: &Path, options: &Options) -> crate::error::Result<Result<Recovery, Refusal>> {
    let storage = options.storage(folder)?;
    let epochs = epochs_of(&storage, folder);
    Ok(Recovery::of_folder(&storage, folder, epochs, |_, _| None))
}

/// The entries of `leader-epoch-checkpoint`; `None` if it cannot be parsed.
pub(super) fn epochs_of(storage: &Files, folder: &Path) -> Option<Vec<(Epoch, Offset)>> {
    match LeaderEpochs::load(storage, folder) {
        Ok(file) => Some(file.map(|file| file.entries).unwrap_or_default()),
        // Kafka may have access even if this user does not.
        Err(Unread::Denied(_)) => Some(Vec::new()),
        Err(Unread::Bad(_)) => None,
    }
}

impl Log {
    /// Simulates recovery of its directory; `None` if a single file was opened.
    pub fn recovery(&self) -> Option<Result<Recovery, Refusal>> {
        let folder = self.folder()?;
        let epochs = epochs_of(&self.storage, folder);
        Some(Recovery::of_folder(&self.storage, folder, epochs, |path, base| {
            let file = self.segments().iter().find(|file| **file.path() == *path)?;
            Some(Walked::of(file.path(), base, file.size(), self.entries.range(file.batches())))
        }))
    }
}
