//! How long partitions were not writable.
//!
//! For a producer, an outage is not over when a partition that refuses writes goes offline, or when
//! it comes back with too few in-sync replicas.

use super::Interval;
use crate::base::sort::sort_by_key;
use crate::history::PointInTime;
use crate::model::access::Period;

/// Intervals in which partitions were offline or refused writes, without a pause between them.
#[derive(Clone, Debug)]
pub(crate) struct UnwritablePeriod<'a> {
    /// Ordered by their start, and never empty.
    pub intervals: Vec<&'a Interval>,
    /// The one that ended last.
    last: &'a Interval,
}

impl<'a> UnwritablePeriod<'a> {
    /// The periods that these intervals add up to, oldest first. Other kinds are ignored.
    pub(crate) fn find_all(intervals: impl IntoIterator<Item = &'a Interval>) -> Vec<Self> {
        let mut outages = Vec::from_iter(intervals);
        outages.retain(|interval| interval.affected_partitions().is_some());
        sort_by_key(&mut outages, |outage| outage.start.time);

        let mut periods: Vec<Self> = Vec::new();
        for outage in outages {
            match periods.last_mut() {
                Some(period) if outage.start.time <= period.end().time => period.add(outage),
                _ => periods.push(Self { intervals: vec![outage], last: outage }),
            }
        }
        periods
    }

    fn add(&mut self, outage: &'a Interval) {
        self.intervals.push(outage);
        if outage.end.time >= self.last.end.time && !self.last.is_ongoing {
            self.last = outage;
        }
    }

    pub(crate) fn start(&self) -> PointInTime {
        self.intervals[0].start
    }

    pub(crate) fn end(&self) -> PointInTime {
        self.last.end
    }

    pub(crate) fn duration_ms(&self) -> i64 {
        self.end().millis_since(self.start())
    }

    /// Its start and end, as exactly as the files show them.
    pub(crate) fn to_period(&self) -> Period {
        self.intervals[0].to_period().spanning(self.last.to_period())
    }
}
