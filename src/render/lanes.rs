//! The past of one object as lines of text.
//!
//! ```text
//!   2026-12-07   ╷09:00    ╷10:00    ╷11:00    ╷12:00
//!   writable     ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━×××  92.1%
//!   all in sync  ━━━━━━━━━━━━━··━━━━━━━━━━━━━━━━━━━━×××  86.8%
//! ```

use super::time_axis::{LABEL_WIDTH, TimeWindow};
use super::{StyledLine, Tone};
use crate::base::text::{PadRight, display_width};
use crate::history::{Interval, PointInTime, unwritable_periods};

/// The width in a pipe.
const DEFAULT_WIDTH: usize = 100;
const SHARE_WIDTH: usize = 7;

/// What one column of a lane shows. Where periods share a column, the greater one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LaneState {
    Absent,
    Up,
    Degraded,
    Unknown,
    Down,
}

impl LaneState {
    fn glyph(self) -> (&'static str, Option<Tone>) {
        match self {
            Self::Absent => (" ", None),
            Self::Up => ("━", Some(Tone::Added)),
            Self::Degraded => ("·", Some(Tone::Warning)),
            Self::Unknown => ("?", Some(Tone::Dim)),
            Self::Down => ("×", Some(Tone::Error)),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct LanePeriod {
    state: LaneState,
    start: PointInTime,
    end: PointInTime,
}

/// A named lane. Its periods may overlap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lane {
    name: &'static str,
    periods: Vec<LanePeriod>,
    shows_share: bool,
    /// Whether the true share may be lower.
    pub(crate) is_upper_bound: bool,
}

impl Lane {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { name, periods: Vec::new(), shows_share: false, is_upper_bound: false }
    }

    /// A lane that ends with the share of the known time in which it was up.
    pub(crate) fn with_share(name: &'static str) -> Self {
        Self { shows_share: true, ..Self::new(name) }
    }

    /// When any partition was offline or refused writes, in these intervals.
    pub(crate) fn writable(intervals: &[Interval]) -> Self {
        let mut lane = Self::with_share("writable");
        for period in unwritable_periods(intervals) {
            lane.add(LaneState::Down, period.start, period.end);
        }
        lane
    }

    pub(crate) fn add(&mut self, state: LaneState, start: PointInTime, end: PointInTime) {
        self.periods.push(LanePeriod { state, start, end });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.periods.is_empty()
    }

    /// The milliseconds that periods in some states cover, each counted once.
    fn covered_ms(&self, is_counted: fn(LaneState) -> bool) -> i128 {
        let counted = self.periods.iter().filter(|period| is_counted(period.state));
        let mut ranges: Vec<_> = counted.map(|it| (it.start.time.0, it.end.time.0)).collect();
        ranges.sort_unstable();

        let mut total = 0;
        let mut covered_until = i64::MIN;
        for (start, end) in ranges {
            let start = start.max(covered_until);
            if end > start {
                total += i128::from(end) - i128::from(start);
                covered_until = end;
            }
        }
        total
    }

    /// Rounded down, so that the shortest outage keeps it below 1000. `None` if no time is known.
    fn up_per_mille(&self) -> Option<i128> {
        let all = self.covered_ms(|_| true);
        let known = all - self.covered_ms(|state| state == LaneState::Unknown);
        let up = all - self.covered_ms(|state| state != LaneState::Up);
        (up * 1000).checked_div(known)
    }

    fn to_line(&self, window: TimeWindow) -> StyledLine {
        let mut cells = vec![LaneState::Absent; window.column_count];
        for period in &self.periods {
            for column in window.column_range(period.start, period.end).into_iter().flatten() {
                cells[column] = cells[column].max(period.state);
            }
        }

        let mut spans = vec![label(self.name)];
        for run in cells.chunk_by(|a, b| a == b) {
            let (glyph, tone) = run[0].glyph();
            spans.push((tone, glyph.repeat(run.len())));
        }
        if self.shows_share
            && let Some(share) = self.up_per_mille()
        {
            let bound = if self.is_upper_bound { "≤" } else { "" };
            let text = format!("{bound}{}.{}%", share / 10, share % 10);
            spans.push((None, format!("{text:>SHARE_WIDTH$}")));
        }
        StyledLine::from_spans(spans)
    }
}

/// Lanes below one axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lanes {
    pub(crate) range: (PointInTime, PointInTime),
    pub(crate) lanes: Vec<Lane>,
}

impl Lanes {
    pub(super) fn lay_out(&self, width: Option<usize>, lines: &mut Vec<StyledLine>) {
        let width = width.unwrap_or(DEFAULT_WIDTH).min(u16::MAX.into());
        let window = TimeWindow::new(self.range, 0, 0, width.saturating_sub(SHARE_WIDTH));

        let mut axis = String::new();
        for (column, tick) in window.ticks() {
            if column + display_width(&tick) <= window.column_count + SHARE_WIDTH {
                axis = format!("{}{tick}", PadRight(&axis, column));
            }
        }
        let spans = vec![label(&window.start_date()), (Some(Tone::Dim), axis)];
        lines.push(StyledLine::from_spans(spans));
        lines.extend(self.lanes.iter().map(|lane| lane.to_line(window)));
    }
}

fn label(text: &str) -> (Option<Tone>, String) {
    (Some(Tone::Dim), format!("  {}", PadRight(text, LABEL_WIDTH - 2)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::{Offset, Timestamp};

    #[test]
    fn share_counts_overlaps_once_and_leaves_out_unknown_time() {
        let point = |time| PointInTime { offset: Offset(0), time: Timestamp(time) };
        let mut lane = Lane::with_share("up");
        assert_eq!(lane.up_per_mille(), None);

        lane.add(LaneState::Up, point(0), point(100_000));
        lane.add(LaneState::Down, point(0), point(1));
        assert_eq!(lane.up_per_mille(), Some(999));

        lane.add(LaneState::Down, point(0), point(20_000));
        lane.add(LaneState::Degraded, point(10_000), point(25_000));
        assert_eq!(lane.up_per_mille(), Some(750));

        lane.add(LaneState::Unknown, point(50_000), point(100_000));
        assert_eq!(lane.up_per_mille(), Some(500));
    }
}
