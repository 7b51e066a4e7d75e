//! Sets of offsets, such as the messages that a replica has.

use super::ids::Offset;
use super::text::join_examples;
use serde::{Serialize, Serializer};
use std::fmt;
use std::ops::Range;

/// A set of offsets. As text it is `40 to 41 and 50`, and as JSON `[[40, 41], [50, 50]]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OffsetSet {
    /// Sorted. None is empty, and no two touch. Each replica has several sets, mostly of one range,
    /// for which the B-tree of `rangemap` would take ten times the memory.
    ranges: Vec<Range<Offset>>,
}

impl OffsetSet {
    /// Its ranges in ascending order, each without its end.
    pub fn ranges(&self) -> &[Range<Offset>] {
        &self.ranges
    }

    /// Whether it has no offset.
    pub fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    /// How many offsets it has.
    pub fn count(&self) -> u64 {
        self.ranges.iter().map(|range| range.end.0.abs_diff(range.start.0)).sum()
    }

    /// Its lowest offset.
    pub fn start(&self) -> Option<Offset> {
        Some(self.ranges.first()?.start)
    }

    /// The offset after its highest.
    pub fn end(&self) -> Option<Offset> {
        Some(self.ranges.last()?.end)
    }

    /// The offsets that are in either set.
    pub fn union(&self, other: &Self) -> Self {
        self.ranges.iter().chain(&other.ranges).cloned().collect()
    }

    /// The offsets that are in both sets.
    pub fn intersection(&self, other: &Self) -> Self {
        self.without(&self.without(other))
    }

    /// The offsets that are not in `other`.
    pub fn without(&self, other: &Self) -> Self {
        let mut rest = Vec::new();
        for range in &self.ranges {
            let mut start = range.start;
            let first = other.ranges.partition_point(|removed| removed.end <= range.start);
            for removed in &other.ranges[first..] {
                if removed.start >= range.end {
                    break;
                }
                if start < removed.start {
                    rest.push(start..removed.start);
                }
                start = removed.end;
            }
            if start < range.end {
                rest.push(start..range.end);
            }
        }
        Self { ranges: rest }
    }

    /// Its offsets below `end`.
    pub fn below(&self, end: Offset) -> Self {
        self.ranges.iter().map(|range| range.start..range.end.min(end)).collect()
    }

    /// Its offsets from `start` on.
    pub fn at_or_above(&self, start: Offset) -> Self {
        self.ranges.iter().map(|range| range.start.max(start)..range.end).collect()
    }

    /// `offset 7`, or `offsets 7 to 9`.
    pub(crate) fn describe(&self) -> String {
        if self.count() == 1 { format!("offset {self}") } else { format!("offsets {self}") }
    }

    fn firsts_and_lasts(&self) -> impl Iterator<Item = (Offset, Offset)> {
        self.ranges.iter().map(|range| (range.start, range.end.plus(-1)))
    }
}

impl FromIterator<Range<Offset>> for OffsetSet {
    fn from_iter<I: IntoIterator<Item = Range<Offset>>>(all: I) -> Self {
        let mut ranges: Vec<_> = all.into_iter().filter(|range| !range.is_empty()).collect();
        super::sort::sort_by_key(&mut ranges, |range| range.start);
        ranges.dedup_by(|next, previous| {
            let touches = next.start <= previous.end;
            if touches {
                previous.end = previous.end.max(next.end);
            }
            touches
        });
        Self { ranges }
    }
}

impl From<Range<Offset>> for OffsetSet {
    fn from(range: Range<Offset>) -> Self {
        if range.is_empty() { Self::default() } else { Self { ranges: vec![range] } }
    }
}

impl fmt::Display for OffsetSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ranges = self.firsts_and_lasts().map(|(first, last)| {
            if first == last { first.to_string() } else { format!("{first}-{last}") }
        });
        f.write_str(&join_examples(ranges))
    }
}

impl Serialize for OffsetSet {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.firsts_and_lasts().map(OffsetRange::from))
    }
}

/// A range of offsets in JSON. Both ends are part of it.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct OffsetRange {
    first_offset: Offset,
    last_offset: Offset,
}

impl From<(Offset, Offset)> for OffsetRange {
    fn from((first_offset, last_offset): (Offset, Offset)) -> Self {
        Self { first_offset, last_offset }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from_bits(bits: u8) -> OffsetSet {
        (0..8).filter(|bit| bits >> bit & 1 == 1).map(|bit| Offset(bit)..Offset(bit + 1)).collect()
    }

    #[test]
    fn operations_equal_those_on_bits() {
        for left in 0..64 {
            let set = from_bits(left);
            assert_eq!(set.count(), u64::from(left.count_ones()));
            assert_eq!(set.below(Offset(3)), from_bits(left & 0b111));
            assert_eq!(set.at_or_above(Offset(3)), from_bits(left & !0b111));
            for right in 0..64 {
                let other = from_bits(right);
                assert_eq!(set.union(&other), from_bits(left | right));
                assert_eq!(set.intersection(&other), from_bits(left & right));
                assert_eq!(set.without(&other), from_bits(left & !right));
            }
        }
    }
}
