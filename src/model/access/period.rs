//! For how long an ACL existed, or a right was held.

use crate::base::sort::sort_by_key;
use crate::model::nodes::EventTime;

/// A stretch of the log. Its ends are ordered by offset, because clocks can go back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Period {
    /// The record with which it began. `None` if that is unknown.
    pub since: Option<EventTime>,
    /// The record that ended it. `None` if it has not ended.
    pub until: Option<EventTime>,
}

impl Period {
    /// Whether it lasts to the end of the state.
    pub fn is_current(&self) -> bool {
        self.until.is_none()
    }

    /// Whether the files allow that it ended before it began.
    pub(crate) fn may_be_empty(&self) -> bool {
        let Some((since, until)) = self.since.zip(self.until) else { return false };
        match until.after {
            Some(earliest_end) => earliest_end < since.time,
            None => since.after.is_some() && until.offset == since.offset,
        }
    }

    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.start_offset() <= other.end_offset() && other.start_offset() <= self.end_offset()
    }

    /// From the earlier start to the later end.
    pub(crate) fn spanning(self, other: Self) -> Self {
        let first = std::cmp::min_by_key(self, other, Self::start_offset);
        let last = std::cmp::max_by_key(self, other, Self::end_offset);
        Self { since: first.since, until: last.until }
    }

    pub(super) fn start_offset(&self) -> i64 {
        self.since.map_or(i64::MIN, |since| since.offset.0)
    }

    pub(crate) fn end_offset(&self) -> i64 {
        self.until.map_or(i64::MAX, |until| until.offset.0)
    }

    /// The parts of it that are in none of `others`, oldest first.
    pub(super) fn without(self, mut others: Vec<Self>) -> Vec<Self> {
        sort_by_key(&mut others, Self::start_offset);

        let mut parts = Vec::new();
        let mut rest = self;
        for other in others {
            if other.end_offset() <= rest.start_offset()
                || other.start_offset() >= rest.end_offset()
            {
                continue;
            }
            if other.start_offset() > rest.start_offset() {
                parts.push(Self { since: rest.since, until: other.since });
            } else if let Some(part) = rest.possible_part_before(other) {
                parts.push(part);
            }
            if other.end_offset() >= rest.end_offset() {
                return parts;
            }
            rest.since = other.until;
        }
        parts.push(rest);
        parts
    }

    /// A start between two copies has the offset of the later one, but may have preceded a record
    /// that was written between them.
    fn possible_part_before(self, other: Self) -> Option<Self> {
        let after = self.since?.after?;
        let until = other.since?;
        if !until.is_exact || until.time <= after {
            return None;
        }
        let since = EventTime { is_exact: false, after: Some(after), ..until };
        Some(Self { since: Some(since), until: Some(until) })
    }
}
