//! For how long an ACL existed, or a right was held.

use crate::base::sort::sort_by_key;
use crate::model::nodes::EventTime;

/// A stretch of the log. Its ends are ordered by offset, because clocks can go back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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

    pub(super) fn start_offset(&self) -> i64 {
        self.since.map_or(i64::MIN, |since| since.offset.0)
    }

    pub(super) fn end_offset(&self) -> i64 {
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
            }
            if other.end_offset() >= rest.end_offset() {
                return parts;
            }
            rest.since = other.until;
        }
        parts.push(rest);
        parts
    }
}
