//! Time on a screen: the columns of lanes, their ticks, and times without the obvious date.

use crate::base::ids::Timestamp;
use crate::base::text::{BareTime, DAY_MS, WallTime, wall_clock};
use crate::history::PointInTime;
use crate::model::nodes::{EventTime, format_event_time};
use std::ops::RangeInclusive;

/// Columns for the names of the lanes.
pub(crate) const LABEL_WIDTH: usize = 20;

/// The stretch of time on the screen, in milliseconds. Timestamps come from the log, so they may be
/// anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeWindow {
    start_ms: i64,
    /// At least 1.
    pub(crate) length_ms: i64,
    /// At least 1.
    pub(crate) column_count: usize,
}

impl TimeWindow {
    /// The range, halved `zoom_level` times and placed around `center_ms`, in a pane `width` wide.
    pub(crate) fn new(
        (first, last): (PointInTime, PointInTime),
        zoom_level: u32,
        center_ms: i64,
        width: usize,
    ) -> Self {
        let full_length = last.millis_since(first).max(1);
        let length_ms = (full_length >> zoom_level).max(1);
        let latest = first.time.0.saturating_add(full_length - length_ms);
        let start_ms = center_ms.saturating_sub(length_ms / 2).clamp(first.time.0, latest);
        Self { start_ms, length_ms, column_count: width.saturating_sub(LABEL_WIDTH + 1).max(1) }
    }

    pub(crate) fn contains(self, time: i64) -> bool {
        (0..=self.length_ms).contains(&time.saturating_sub(self.start_ms))
    }

    pub(crate) fn column_at(self, time: i64) -> usize {
        let passed = i128::from(time.saturating_sub(self.start_ms).max(0));
        (passed * self.column_count as i128 / i128::from(self.length_ms))
            .min(self.column_count as i128 - 1) as usize
    }

    /// The last millisecond of a column, which may be outside the window.
    pub(crate) fn column_end_time(self, column: isize) -> i64 {
        let next = column as i128 + 1;
        let columns = self.column_count as i128;
        let passed = (next * i128::from(self.length_ms) + columns - 1).div_euclid(columns)
            - i128::from(next != columns);
        self.start_ms.saturating_add(passed.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
    }

    /// The columns that a stretch of time touches, so that even the shortest outage gets one.
    pub(crate) fn column_range(
        self,
        start: PointInTime,
        end: PointInTime,
    ) -> Option<RangeInclusive<usize>> {
        let start = start.time.0;
        let end = end.time.0.max(start);
        let is_visible =
            end >= self.start_ms && start.saturating_sub(self.start_ms) <= self.length_ms;
        is_visible.then(|| self.column_at(start)..=self.column_at(end))
    }

    /// `2026-03-02`.
    pub(crate) fn start_date(self) -> String {
        WallTime::new(Timestamp(self.start_ms)).map(WallTime::date).unwrap_or_default()
    }

    /// Labels at round times, each with its column. They are about ten columns apart, or more.
    pub(crate) fn ticks(self) -> Vec<(usize, String)> {
        const STEPS_SECONDS: [i64; 18] = [
            1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200,
            86_400,
        ];
        let min_step = (self.length_ms / self.column_count as i64).saturating_mul(10);
        let step =
            STEPS_SECONDS.into_iter().map(|seconds| seconds * 1000).find(|step| *step >= min_step);
        let step = step.unwrap_or((min_step / DAY_MS).saturating_add(1).saturating_mul(DAY_MS));

        let past_tick = wall_clock(Timestamp(self.start_ms)).0.rem_euclid(step);
        let first = self.start_ms.saturating_add((step - past_tick) % step);
        let times = std::iter::successors(Some(first), |time| time.checked_add(step));

        let mut ticks = Vec::new();
        for time in times.take_while(|time| self.contains(*time)) {
            let label = match WallTime::new(Timestamp(time)) {
                None => String::new(),
                Some(wall) if step < 60_000 => wall.clock(),
                Some(wall) if wall_clock(Timestamp(time)).0 % DAY_MS == 0 => wall.month_and_day(),
                Some(wall) => wall.hour_and_minute(),
            };
            ticks.push((self.column_at(time), format!("╷{label}")));
        }
        ticks
    }
}

/// The time of day, with as much of the date as differs from `reference_time`.
pub(crate) fn short_time(time: Timestamp, reference_time: Option<Timestamp>) -> String {
    match (WallTime::new(time), reference_time.and_then(WallTime::new)) {
        (Some(time), Some(today)) if time.is_on_day_of(today) => time.clock(),
        (Some(time), Some(today)) if time.is_in_year_of(today) => {
            format!("{} {}", time.month_and_day(), time.clock())
        }
        _ => BareTime(time).to_string(),
    }
}

/// `10:52:40`, or `before 09:00:00` if only a snapshot shows it.
pub(crate) fn short_event_time(when: EventTime, reference_time: Option<Timestamp>) -> String {
    format_event_time(when, |time| short_time(time, reference_time))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::Offset;

    #[test]
    fn columns_and_times_round_trip_for_any_range() {
        let point = |time| PointInTime { offset: Offset(0), time: Timestamp(time) };
        for (first, last) in [(0, 1000), (17, 1_000_003), (i64::MIN, i64::MAX), (0, i64::MAX)] {
            for zoom in [0, 3] {
                let window = TimeWindow::new((point(first), point(last)), zoom, 500, 100);
                assert!(
                    (0..window.column_count as isize)
                        .all(|column| window.column_at(window.column_end_time(column))
                            == column as usize),
                    "{window:?}"
                );
            }
        }
        let backwards = TimeWindow::new((point(9), point(3)), 0, 0, 0);
        assert_eq!((backwards.column_at(i64::MIN), backwards.column_at(i64::MAX)), (0, 0));
    }
}
