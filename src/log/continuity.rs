//! Checks that offsets are contiguous and epochs never decrease across the files of a log.
//!
//! The CRC does not cover a batch's base offset, epoch, length or magic, and a bad CRC makes the other fields
//! unreliable. Neighboring batches are therefore used to infer what a batch contained and which one is wrong.

use super::FileKind;
use super::chain::Opened;
use super::scan::{Tail, tail_defect};
use super::table::Entry;
use crate::ids::{Epoch, Offset, Position};
use crate::problem::{Code, Defect, Defects, Lost, Severity, StartupEffect};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// A segment of more zeros than this, one disk block, is taken to have held records.
const ONE_WRITE: u64 = 4096;

/// A batch of a file.
type At<'a> = (&'a Opened, &'a Entry);

/// State carried from one batch to the next.
#[derive(Default)]
struct Walk<'a> {
    /// The offset that should come next, when that is known.
    next: Option<Offset>,
    /// The previous batch's epoch.
    epoch: Option<Epoch>,
    /// The batch at which the epoch last increased, and the epoch before it.
    risen: Option<(At<'a>, Epoch)>,
    /// A pending defect that explains missing offsets. The next batch determines their range.
    hole: Option<Defect>,
    /// A batch at an unexpected offset. The next batch shows whether only its base offset is wrong.
    astray: Option<Astray<'a>>,
    /// An untrusted batch at the expected offset. The next batch shows which offsets it contained.
    doubtful: Option<At<'a>>,
    /// The inferred offset ranges of untrusted batches, by file and position.
    held: BTreeMap<(&'a Path, Position), (Offset, Offset)>,
    /// Files whose first batch has a wrong base offset.
    misnumbered: BTreeSet<&'a Path>,
}

/// A batch at an unexpected offset.
struct Astray<'a> {
    at: At<'a>,
    due: Offset,
    /// The defect to report, unless its neighbors show that only its base offset is wrong.
    defect: Option<Defect>,
}

/// Reports continuity defects. Returns the files whose first batch has a wrong base offset.
pub(super) fn follow<'a>(files: &'a [Opened], defects: &mut Defects) -> BTreeSet<&'a Path> {
    follow_on(None, files, defects)
}

/// Like [`follow()`], for files that continue from the batch `after`.
pub(super) fn follow_on<'a>(after: Option<&Entry>, files: &'a [Opened], defects: &mut Defects) -> BTreeSet<&'a Path> {
    let after = after.filter(|entry| entry.is_trusted());
    let mut walk =
        Walk { next: after.map(Entry::next_offset), epoch: after.map(|entry| entry.epoch), ..Walk::default() };
    for (place, file) in files.iter().enumerate() {
        defects.extend(file.scan.defects.clone());
        // Batches found after damage are covered by the defect for that damage.
        let reached = file.scan.entries.iter();
        for entry in reached.take_while(|e| !e.is(Entry::OFFERED)) {
            walk.step((file, entry), defects);
        }
        let follows = matches!(file.kind, FileKind::Segment { base } if walk.next == Some(base) && walk.hole.is_none());
        if let FileKind::Segment { base } = file.kind
            && file.scan.entries.is_empty()
            && walk.next.is_none()
            && walk.hole.is_none()
        {
            walk.next = Some(base);
        }
        let last = place.saturating_add(1) == files.len();
        let grows = last && !file.kind.is_checkpoint();
        let tail = tail_defect(&file.scan, &file.path, file.size, (last, grows), walk.next);
        match tail {
            // The first write after a roll never reached the disk, so the node never acknowledged it.
            Some(mut defect) if file.scan.tail == Tail::Zero && grows && follows && file.size <= ONE_WRITE => {
                defect.summary =
                    format!("the newest segment has only {} zero bytes, from one unfinished write", file.size);
                defects.push(defect.severity(Severity::Info));
            }
            // Zero bytes represent no offsets.
            Some(defect) if file.scan.tail == Tail::Zero => defects.push(defect),
            Some(defect) => walk.hole = Some(defect),
            None => {}
        }
    }
    let astray = walk.astray.take().and_then(|astray| astray.defect);
    for defect in astray.into_iter().chain(walk.hole.take()) {
        defects.push(defect);
    }
    if !walk.held.is_empty() {
        defects.edit(|defect| walk.correct(defect));
    }
    walk.misnumbered
}

/// The loss of offsets `first..end`.
fn lost(first: Offset, end: Offset) -> Lost {
    Lost {
        records: u64::try_from(end.0.saturating_sub(first.0)).ok(),
        offsets: Some((first, end.plus(-1))),
        bytes: None,
    }
}

/// What Kafka does with a batch that is before its segment's base offset or too far past it.
// Kafka: LogSegment.recover throws there, and LogLoader splits a segment only when its last offset is too great.
pub(super) const TOO_FAR: &str = "refuses to start: the offset is too far from those of its segment";

impl<'a> Walk<'a> {
    /// Maximum number of entries in `held`.
    const HELD: usize = Defects::KEPT as usize;

    fn step(&mut self, (file, entry): At<'a>, defects: &mut Defects) {
        self.number(entry, defects);
        self.hold(entry);
        let astray = self.astray((file, entry));
        if let Some(hole) = self.hole.take() {
            defects.push(hole);
        }
        if !entry.is_trusted() {
            self.doubtful = (astray.is_none() && self.next.is_some()).then_some((file, entry));
            if let Some(defect) = astray.and_then(|astray| astray.defect) {
                defects.push(defect);
            }
            // Its own last offset is as doubtful as the rest of it.
            self.next = None;
            return;
        }
        self.astray = astray;
        self.next = Some(entry.next_offset());
        self.epoch((file, entry), defects);
    }

    /// Resolves a pending `astray` batch: only its base offset is wrong if `entry` starts where it should have ended.
    fn number(&mut self, entry: &Entry, defects: &mut Defects) {
        let Some(Astray { at, due, defect }) = self.astray.take() else {
            return;
        };
        let (file, before) = at;
        let span = before.next_offset().0.saturating_sub(before.base_offset.0);
        if entry.base_offset != due.plus(span) {
            if let Some(defect) = defect {
                defects.push(defect);
            }
            return;
        }
        self.next = Some(entry.base_offset);
        let first = file.scan.entries.first();
        if first.is_some_and(|first| std::ptr::eq(first, before)) {
            self.misnumbered.insert(&file.path);
        }
        let found = before.base_offset;
        let summary = format!("the batch has base offset {found}, but its neighbors imply {due}");
        let defect = Defect::new(Code::MisnumberedBatch, file.place(before), summary)
            .values(due.0.to_string(), found.0.to_string());
        defects.push(if file.kind.can_hold(before.next_offset().plus(-1)) {
            defect.kafka("opens the log without an error, and reads these records at the wrong offsets")
        } else {
            defect.at_start(StartupEffect::Refuses, TOO_FAR)
        });
    }

    /// Records the offset range of the preceding untrusted batch.
    fn hold(&mut self, entry: &Entry) {
        let Some((file, doubtful)) = self.doubtful.take() else {
            return;
        };
        let (first, end) = (doubtful.base_offset, entry.base_offset);
        if entry.is_trusted() && end > first && self.held.len() < Self::HELD {
            let at = (&*file.path, doubtful.position);
            self.held.insert(at, (first, end));
        }
    }

    /// Sets the loss reported for an untrusted batch to the range inferred from its neighbors.
    fn correct(&self, defect: &mut Defect) {
        if !matches!(defect.code, Code::CrcMismatch | Code::UnsupportedMagic) {
            return;
        }
        let at = defect.place.file.as_deref().zip(defect.place.position);
        if let Some(&(first, end)) = at.and_then(|at| self.held.get(&at)) {
            let bytes = defect.lost.take().and_then(|lost| lost.bytes);
            defect.lost = Some(Lost { bytes, ..lost(first, end) });
        }
    }

    /// Detects a batch at an unexpected offset. Missing offsets are attributed to preceding damage, if any.
    fn astray(&mut self, at: At<'a>) -> Option<Astray<'a>> {
        let (file, entry) = at;
        let base = entry.base_offset;
        let Some(next) = self.next else {
            // Only the file name gives an expected offset, and a name mismatch is reported separately.
            let first = file.scan.entries.first();
            let first = first.is_some_and(|first| std::ptr::eq(first, entry));
            return match file.kind {
                FileKind::Segment { base: due } if first && due != base && self.hole.is_none() => {
                    Some(Astray { at, due, defect: None })
                }
                _ => None,
            };
        };
        if let Some(hole) = &mut self.hole {
            if base > next {
                let bytes = hole.lost.take().and_then(|l| l.bytes);
                hole.lost = Some(Lost { bytes, ..lost(next, base) });
            }
            return None;
        }
        let near = file.kind.can_hold(entry.next_offset().plus(-1));
        let defect = match base.cmp(&next) {
            Ordering::Equal => return None,
            Ordering::Greater => {
                let last = base.plus(-1);
                let missing = if last == next {
                    format!("offset {next} is missing")
                } else {
                    format!("offsets {next} to {last} are missing")
                };
                Defect::new(Code::OffsetGap, file.place(entry), missing).lost(lost(next, base)).kafka(if near {
                    "opens the log without an error and continues after the missing records"
                } else {
                    "begins a new segment here and continues after the missing records"
                })
            }
            Ordering::Less => {
                let words = format!("the batch begins at offset {base}, but {next} was expected");
                let defect = Defect::new(Code::OffsetOverlap, file.place(entry), words);
                if near {
                    defect.kafka("opens the log without an error and reads these offsets again")
                } else {
                    defect.at_start(StartupEffect::Refuses, TOO_FAR)
                }
            }
        };
        Some(Astray { at, due: next, defect: Some(defect.values(next.0.to_string(), base.0.to_string())) })
    }

    /// Reports a decreasing epoch. If it rose for just one batch, that batch is blamed.
    fn epoch(&mut self, at: At<'a>, defects: &mut Defects) {
        let (file, entry) = at;
        let epoch = entry.epoch;
        let Some(last) = self.epoch.replace(epoch) else {
            return;
        };
        if epoch > last {
            self.risen = Some((at, last));
        }
        if epoch >= last {
            return;
        }
        // An epoch begins with its leader's control batch.
        let odd = self.risen.take().filter(|((_, risen), before)| {
            *before == epoch && !risen.is(Entry::CONTROL) && risen.next_offset() == entry.base_offset
        });
        let defect = match odd {
            Some(((file, odd), _)) => {
                let words = format!("a batch of epoch {last} between others of epoch {epoch}");
                let does = format!("opens the log without an error, and treats {last} as its last epoch");
                Defect::new(Code::EpochFalls, file.place(odd), words)
                    .values(epoch.0.to_string(), last.0.to_string())
                    .kafka(does)
            }
            None => {
                let words = format!("epoch {epoch} after epoch {last}");
                Defect::new(Code::EpochFalls, file.place(entry), words)
                    .values(format!("at least {last}"), epoch.0.to_string())
                    .kafka("opens the log without an error")
            }
        };
        defects.push(defect);
    }
}
