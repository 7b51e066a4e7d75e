//! The past of one object as lines of text.
//!
//! ```text
//!   2026-12-07   ╷09:00    ╷10:00    ╷11:00    ╷12:00
//!   writable     ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━×××
//!   all in sync  ━━━━━━━━━━━━━··━━━━━━━━━━━━━━━━━━━━×××
//! ```

use super::time_axis::{LABEL_WIDTH, TimeWindow};
use super::{StyledLine, Tone};
use crate::base::text::{PadRight, display_width};
use crate::history::{Interval, PointInTime, unwritable_periods};

/// The width in a pipe.
const DEFAULT_WIDTH: usize = 100;
/// Room after the lanes for the label of the last tick.
const RIGHT_MARGIN: usize = 7;

/// What one column of a lane shows. Where periods share a column, the greater one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LaneState {
    Absent,
    Up,
    /// The records do not show that it was up, though they may show that it was not.
    Unproven,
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
            Self::Unproven | Self::Unknown => ("?", Some(Tone::Dim)),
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
}

impl Lane {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { name, periods: Vec::new() }
    }

    /// When any partition was offline or refused writes, in these intervals.
    pub(crate) fn writable(intervals: &[Interval]) -> Self {
        let mut lane = Self::new("writable");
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

    fn cells(&self, window: TimeWindow) -> Vec<LaneState> {
        let mut cells = vec![LaneState::Absent; window.column_count];
        for period in &self.periods {
            for column in window.column_range(period.start, period.end).into_iter().flatten() {
                cells[column] = cells[column].max(period.state);
            }
        }
        cells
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
        let window = TimeWindow::new(self.range, 0, 0, width.saturating_sub(RIGHT_MARGIN));

        let mut axis = String::new();
        for (column, tick) in window.ticks() {
            if column + display_width(&tick) <= window.column_count + RIGHT_MARGIN {
                axis = format!("{}{tick}", PadRight(&axis, column));
            }
        }
        let spans = vec![label(&window.start_date()), (Some(Tone::Dim), axis)];
        lines.push(StyledLine::from_spans(spans));

        let mut has_unproven_cell = false;
        for lane in &self.lanes {
            let cells = lane.cells(window);
            has_unproven_cell |= cells.contains(&LaneState::Unproven);
            lines.push(draw_lane(lane.name, &cells));
        }
        if has_unproven_cell {
            let legend = (Some(Tone::Dim), "? may hide an outage".to_owned());
            lines.push(StyledLine::from_spans(vec![label(""), legend]));
        }
    }
}

fn draw_lane(name: &str, cells: &[LaneState]) -> StyledLine {
    let mut spans = vec![label(name)];
    for run in cells.chunk_by(|a, b| a == b) {
        let (glyph, tone) = run[0].glyph();
        spans.push((tone, glyph.repeat(run.len())));
    }
    StyledLine::from_spans(spans)
}

fn label(text: &str) -> (Option<Tone>, String) {
    (Some(Tone::Dim), format!("  {}", PadRight(text, LABEL_WIDTH - 2)))
}
