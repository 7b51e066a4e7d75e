//! Checks segment indexes. Kafka rebuilds them whenever it opens the metadata log, so a bad index is harmless in
//! itself. It does show that the files come from different times or different logs.

use crate::bytes::Cursor;
use crate::error::Place;
use crate::ids::{Offset, Position};
use crate::log::{Batch, Log, LogFile};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::text::counted;
use std::path::Path;
use std::sync::Arc;

/// Size of an offset index entry: relative offset and position.
const OFFSET_ENTRY: usize = 8;
/// Size of a time index entry: timestamp and relative offset.
const TIME_ENTRY: usize = 12;

/// An index file and its segment.
pub(super) struct Index<'a> {
    pub(super) path: &'a Arc<Path>,
    pub(super) bytes: &'a [u8],
    pub(super) base: Offset,
    pub(super) log: &'a Log,
    pub(super) segment: &'a LogFile,
}

impl Index<'_> {
    /// Checks an offset index and returns its entry count.
    // Kafka: OffsetIndex. An entry has the last offset of the batch at its position.
    pub(super) fn offsets(&self, problems: &mut Problems) -> u64 {
        self.whole(OFFSET_ENTRY, problems);
        let mut wrong = Wrong::default();
        let mut before: Option<(i32, i32)> = None;
        let mut count = 0u64;
        for (at, entry) in self.entries(OFFSET_ENTRY) {
            let mut c = Cursor::new(entry);
            let (Ok(relative), Ok(position)) = (c.i32(), c.i32()) else {
                break;
            };
            let empty = relative == 0 && (at > 0 || position == 0);
            if empty {
                break;
            }
            count = count.saturating_add(1);
            if before.is_some_and(|(r, p)| relative <= r || position <= p) {
                wrong.add(at, "an entry that is out of order".into());
            }
            before = Some((relative, position));
            let offset = self.base.plus(i64::from(relative));
            let position = Position(u64::try_from(position).unwrap_or(u64::MAX));
            match self.batch_at(position) {
                None => wrong.add(at, format!("an entry for byte {position}, where no batch begins")),
                Some(batch) if batch.is_trusted() && batch.header().last_offset() != offset => {
                    wrong.add(
                        at,
                        format!(
                            "an entry of offset {offset} for byte {position}, but the batch there ends at offset {}",
                            batch.header().last_offset()
                        ),
                    );
                }
                Some(_) => {}
            }
        }
        self.tell(wrong, problems);
        count
    }

    /// Checks a time index and returns its entry count.
    // Kafka: TimeIndex. An entry has the greatest time so far and an offset of the batch that has it.
    pub(super) fn times(&self, problems: &mut Problems) -> u64 {
        self.whole(TIME_ENTRY, problems);
        let mut wrong = Wrong::default();
        let mut before: Option<(i64, i32)> = None;
        let mut count = 0u64;
        for (at, entry) in self.entries(TIME_ENTRY) {
            let mut c = Cursor::new(entry);
            let (Ok(time), Ok(relative)) = (c.i64(), c.i32()) else {
                break;
            };
            let empty = relative == 0 && (at > 0 || time == 0);
            if empty {
                break;
            }
            count = count.saturating_add(1);
            if before.is_some_and(|(t, r)| time < t || relative < r) {
                wrong.add(at, "an entry that is out of order".into());
            }
            before = Some((time, relative));
            let offset = self.base.plus(i64::from(relative));
            match self.batch_with(offset) {
                None => wrong.add(at, format!("an entry for offset {offset}, which the segment does not have")),
                Some(batch) if batch.is_trusted() && batch.header().max_timestamp.0 != time => {
                    wrong.add(
                        at,
                        format!(
                            "an entry of time {time} for offset {offset}, but the batch there has time {}",
                            batch.header().max_timestamp
                        ),
                    );
                }
                Some(_) => {}
            }
        }
        self.tell(wrong, problems);
        count
    }

    fn entries(&self, size: usize) -> impl Iterator<Item = (usize, &[u8])> {
        self.bytes.chunks_exact(size).enumerate().map(move |(n, entry)| (n.saturating_mul(size), entry))
    }

    fn whole(&self, size: usize, problems: &mut Problems) {
        let left = self.bytes.len().checked_rem(size).unwrap_or(0);
        if left > 0 {
            let left_over = counted(left, "byte", "bytes");
            let words = format!("{left_over} after the last whole entry of {size} bytes");
            problems.push(self.problem(self.bytes.len().saturating_sub(left), words));
        }
    }

    fn tell(&self, wrong: Wrong, problems: &mut Problems) {
        if let Some((at, mut words)) = wrong.first {
            if wrong.more > 0 {
                words.push_str(&format!("; {} more such entries", wrong.more));
            }
            problems.push(self.problem(at, words));
        }
    }

    fn problem(&self, at: usize, words: String) -> Problem {
        let place = Place::file(Arc::clone(self.path)).at(Position(at as u64));
        Problem::new(Code::BadIndex, place, words).kafka("rebuilds the index at start")
    }

    /// The batch that begins at a byte of the segment.
    fn batch_at(&self, position: Position) -> Option<Batch<'_>> {
        self.search(|batch| batch.position() <= position).filter(|batch| batch.position() == position)
    }

    /// The batch of the segment that holds an offset.
    fn batch_with(&self, offset: Offset) -> Option<Batch<'_>> {
        self.search(|batch| batch.header().base_offset <= offset).filter(|batch| batch.header().last_offset() >= offset)
    }

    /// Binary search for the last batch that satisfies `holds`, which must be true for a prefix of the segment.
    fn search(&self, holds: impl Fn(&Batch<'_>) -> bool) -> Option<Batch<'_>> {
        let range = self.segment.batches();
        let (mut low, mut high) = (range.start, range.end);
        while low < high {
            let middle = low.midpoint(high);
            if holds(&self.log.batch(middle)?) {
                low = middle.checked_add(1)?;
            } else {
                high = middle;
            }
        }
        self.log.batch(low.checked_sub(1).filter(|at| *at >= range.start)?)
    }
}

/// The first wrong entry, and how many more there are.
#[derive(Default)]
struct Wrong {
    first: Option<(usize, String)>,
    more: u64,
}

impl Wrong {
    fn add(&mut self, at: usize, words: String) {
        if self.first.is_none() {
            self.first = Some((at, words));
        } else {
            self.more = self.more.saturating_add(1);
        }
    }
}

/// The problem for an index without a segment.
pub(super) fn orphan(path: &Arc<Path>) -> Problem {
    Problem::new(Code::BadIndex, Place::file(Arc::clone(path)), "an index without its segment")
        .severity(Severity::Info)
        .kafka("deletes it at start")
}
