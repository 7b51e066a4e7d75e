//! Time as a picture: a lane for the quorum's leader, for each broker, and for partitions in
//! trouble.
//!
//! ```text
//!              ╷09:00    ╷10:00    ╷11:00    ╷12:00
//!  leader      3001━━━━━━━━━━━━━━━━━━━━━━━━━3002━━━━━━
//!  broker 1    ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━··━━━━
//!  broker 2    ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━×××
//!  offline 0-1                                     ███
//!  changes 0-9 ▃▁      ▁       ▁  ▂         ▁   ▅▅ █
//!                                         12:36:02 ▲
//! ```

use crate::base::ids::Timestamp;
use crate::base::text::BareTime;
use crate::history::{BrokerPhase, Interval, IntervalKind};
pub(super) use crate::render::time_axis::{LABEL_WIDTH, TimeWindow};
use crate::tui::data::event_history::EventHistory;
use crate::tui::theme;
use crate::tui::widgets::canvas::Canvas;
use foldhash::HashMap;
use itertools::Itertools as _;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::widgets::{Sparkline, Widget as _};
use std::ops::RangeInclusive;

/// The lines besides those of brokers: axis, leader, out of sync, offline, changes and cursor.
pub(super) const NON_BROKER_LINES: usize = 6;

/// What one column of a lane shows. Where intervals share a column, the greater one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum LaneCell {
    Absent,
    Up,
    /// The records do not show that all brokers of the lane were up.
    Unproven,
    PlannedDowntime,
    Unknown,
    Down,
}

impl LaneCell {
    fn glyph(self) -> (&'static str, Style) {
        match self {
            Self::Absent => (" ", theme::TEXT),
            Self::Up => ("━", theme::GOOD),
            Self::PlannedDowntime => ("·", theme::WARNING),
            Self::Unproven | Self::Unknown => ("?", theme::DIM),
            Self::Down => ("×", theme::ERROR),
        }
    }
}

#[derive(Clone, Copy, Debug)]
enum Lane {
    Axis,
    Leader,
    /// By its index among the lanes of brokers.
    Brokers(usize),
    UnderReplicated,
    Offline,
    Changes,
    Cursor,
}

/// Draws as many lanes as fit, dropping the least important. `cursor_ms` is a time.
pub(super) fn draw(
    events: &EventHistory,
    window: TimeWindow,
    cursor_ms: Option<i64>,
    canvas: &mut Canvas<'_>,
) {
    let visible: Vec<(&Interval, RangeInclusive<usize>)> = events
        .cluster
        .intervals
        .iter()
        .filter_map(|interval| Some((interval, window.column_range(interval.start, interval.end)?)))
        .collect();
    let mut unknown = vec![LaneCell::Absent; window.column_count];
    for (_, columns) in
        visible.iter().filter(|(interval, _)| interval.kind == IntervalKind::ClusterStateUnknown)
    {
        raise_cells_to_at_least(&mut unknown, columns, LaneCell::Unknown);
    }
    let mut unknown_health = unknown.clone();
    for &(start, end) in &events.unknown_health {
        if let Some(columns) = window.column_range(start, end) {
            raise_cells_to_at_least(&mut unknown_health, &columns, LaneCell::Unknown);
        }
    }

    // Each with the height from which it is shown.
    let extra = usize::from(cursor_ms.is_some());
    let upper = [(Lane::Axis, 1), (Lane::Leader, 5 + extra)];
    let lower = [
        (Lane::UnderReplicated, 6 + extra),
        (Lane::Offline, 2),
        (Lane::Changes, 4 + extra),
        (Lane::Cursor, if cursor_ms.is_some() { 4 } else { usize::MAX }),
    ];
    let height = canvas.height();
    let shown = |lanes: &[(Lane, usize)]| {
        lanes.iter().filter(|(_, from)| *from <= height).map(|(lane, _)| *lane).collect::<Vec<_>>()
    };
    let upper = shown(&upper);
    let lower = shown(&lower);
    let max_lanes = height.saturating_sub(upper.len() + lower.len());
    let brokers = broker_lanes(events, window, &visible, max_lanes, &unknown);
    let lanes = upper.into_iter().chain((0..brokers.len()).map(Lane::Brokers)).chain(lower);
    for (line, lane) in lanes.enumerate() {
        match lane {
            Lane::Axis => draw_axis(window, line, canvas),
            Lane::Leader => draw_leaders(&visible, &unknown, line, canvas),
            Lane::Brokers(index) => draw_cells(&brokers[index].0, &brokers[index].1, line, canvas),
            Lane::UnderReplicated => {
                let mut peaks = vec![0; window.column_count];
                for (interval, columns) in &visible {
                    if let IntervalKind::UnderReplicated { peak_partition_count } = interval.kind {
                        raise_cells_to_at_least(&mut peaks, columns, peak_partition_count);
                    }
                }
                draw_counts("under-repl.", &peaks, theme::WARNING, &unknown_health, line, canvas);
            }
            Lane::Offline => {
                let mut counts = vec![0; window.column_count];
                let later = events.cluster.offline_counts.iter().skip(1).map(|(point, _)| *point);
                let ends = later.chain(events.log_range.map(|(_, last)| last));
                for ((start, count), end) in events.cluster.offline_counts.iter().zip(ends) {
                    if let Some(columns) = window.column_range(*start, end) {
                        raise_cells_to_at_least(&mut counts, &columns, *count);
                    }
                }
                draw_counts("offline", &counts, theme::ERROR, &unknown_health, line, canvas);
            }
            Lane::Changes => {
                let until = |column: isize| {
                    events
                        .event_times_ms
                        .partition_point(|time| *time <= window.column_end_time(column))
                };
                let counts: Vec<u64> = (0..window.column_count as isize)
                    .map(|column| (until(column) - until(column - 1)) as u64)
                    .collect();
                draw_counts("changes", &counts, theme::TEXT, &unknown, line, canvas);
            }
            Lane::Cursor => {
                let time = cursor_ms.unwrap_or_default();
                let column = window.column_at(time);
                let clock = format!("{:#}", BareTime(Timestamp(time)));
                let mut writer = canvas.line_writer(line);
                let fits_right = column + clock.len() + 2 <= window.column_count;
                writer.skip((LABEL_WIDTH + column).saturating_sub(if fits_right {
                    0
                } else {
                    clock.len() + 1
                }));
                writer.write(
                    &if fits_right { format!("▲ {clock}") } else { format!("{clock} ▲") },
                    theme::ACCENT,
                );
            }
        }
    }
}

/// Raises some columns to at least `value`.
fn raise_cells_to_at_least<T: Copy + Ord>(
    cells: &mut [T],
    columns: &RangeInclusive<usize>,
    value: T,
) {
    cells.get_mut(columns.clone()).into_iter().flatten().for_each(|cell| *cell = value.max(*cell));
}

/// At most `max_lanes` named lanes. If brokers must share, those that failed come first and alone,
/// as far as possible.
fn broker_lanes(
    events: &EventHistory,
    window: TimeWindow,
    visible: &[(&Interval, RangeInclusive<usize>)],
    max_lanes: usize,
    unknown: &[LaneCell],
) -> Vec<(String, Vec<LaneCell>)> {
    // The latest failures are the first to get a lane.
    let failed = visible.iter().rev().filter_map(|(interval, _)| match interval.kind {
        IntervalKind::Broker { id, state: BrokerPhase::Down }
            if events.lane_broker_ids.len() > max_lanes =>
        {
            Some(id)
        }
        _ => None,
    });
    let mut failed: Vec<i32> = failed.unique().collect();
    let alone = if failed.len() < max_lanes { failed.len() } else { max_lanes / 2 };
    failed.truncate(alone);
    failed.sort_unstable();
    let others: Vec<i32> =
        events.lane_broker_ids.iter().copied().filter(|id| !failed.contains(id)).collect();
    let shared_lanes = others.len().min(max_lanes - failed.len());
    let share = |lane: usize| {
        &others[others.len() * lane / shared_lanes..others.len() * (lane + 1) / shared_lanes]
    };
    let groups: Vec<&[i32]> = failed.chunks(1).chain((0..shared_lanes).map(share)).collect();
    let lane_of: HashMap<i32, usize> = groups
        .iter()
        .enumerate()
        .flat_map(|(lane, ids)| ids.iter().map(move |id| (*id, lane)))
        .collect();
    let name = |ids: &[i32]| match ids {
        [id] => format!("broker {id}"),
        _ if groups.len() == 1 => "worst broker".to_owned(),
        _ if ids.len() == others.len() => "worst of others".to_owned(),
        [first, .., last] => format!("worst of {first}-{last}"),
        [] => String::new(),
    };
    let mut lanes: Vec<_> = groups.iter().map(|ids| (name(ids), unknown.to_vec())).collect();
    for (id, start, end) in &events.unknown_phases {
        if let Some((_, cells)) = lane_of.get(id).and_then(|lane| lanes.get_mut(*lane))
            && let Some(columns) = window.column_range(*start, *end)
        {
            raise_cells_to_at_least(cells, &columns, LaneCell::Unproven);
        }
    }
    for (interval, columns) in visible {
        if let IntervalKind::Broker { id, state } = interval.kind
            && let Some((_, cells)) = lane_of.get(&id).and_then(|lane| lanes.get_mut(*lane))
        {
            let cell = match state {
                BrokerPhase::Up => LaneCell::Up,
                BrokerPhase::ShuttingDown | BrokerPhase::StoppedCleanly | BrokerPhase::Starting => {
                    LaneCell::PlannedDowntime
                }
                BrokerPhase::Down => LaneCell::Down,
            };
            raise_cells_to_at_least(cells, columns, cell);
        }
    }
    lanes
}

fn draw_cells(name: &str, cells: &[LaneCell], line: usize, canvas: &mut Canvas<'_>) {
    let mut writer = canvas.line_writer(line);
    writer.write_cell(&format!(" {name}"), LABEL_WIDTH, theme::TEXT);
    for run in cells.chunk_by(|a, b| a == b) {
        let (glyph, style) = run[0].glyph();
        writer.write(&glyph.repeat(run.len()), style);
    }
}

fn draw_leaders(
    visible: &[(&Interval, RangeInclusive<usize>)],
    unknown: &[LaneCell],
    line: usize,
    canvas: &mut Canvas<'_>,
) {
    let mut cells = unknown.to_vec();
    for (interval, columns) in visible {
        match interval.kind {
            IntervalKind::QuorumLeader { .. } => {
                raise_cells_to_at_least(&mut cells, columns, LaneCell::Up)
            }
            IntervalKind::NoQuorumLeader
                if !unknown
                    .get(columns.clone())
                    .is_some_and(|cells| cells.contains(&LaneCell::Unknown)) =>
            {
                raise_cells_to_at_least(&mut cells, columns, LaneCell::Down);
            }
            _ => {}
        }
    }
    draw_cells("leader", &cells, line, canvas);
    for (interval, columns) in visible {
        let IntervalKind::QuorumLeader { id: Some(id), .. } = interval.kind else { continue };
        // The id is drawn on the line, and hides neither a gap nor the next leader.
        let id = id.to_string();
        let first = columns.clone().find(|column| cells.get(*column) == Some(&LaneCell::Up));
        if let Some(first) = first.filter(|first| first + id.len() < *columns.end()) {
            let mut writer = canvas.line_writer(line);
            writer.skip(LABEL_WIDTH + first);
            writer.write(&id, theme::TITLE);
        }
    }
}

/// A lane of bars. The scale is the square root, and any count gets a bar, so that one of thousands
/// still shows.
fn draw_counts(
    name: &str,
    counts: &[u64],
    style: Style,
    unknown: &[LaneCell],
    line: usize,
    canvas: &mut Canvas<'_>,
) {
    let peak = counts.iter().copied().max().unwrap_or(0);
    let levels = counts
        .iter()
        .map(|count| ((*count as f64 / peak.max(1) as f64).sqrt() * 8.0).ceil() as u64);
    let area = Rect {
        x: canvas.area.x + LABEL_WIDTH as u16,
        y: canvas.area.y + line as u16,
        width: counts.len() as u16,
        height: 1,
    };

    let scale = format_scale(peak);
    let mut writer = canvas.line_writer(line);
    writer.write_cell(
        &format!(" {name}"),
        LABEL_WIDTH.saturating_sub(scale.len() + 1),
        theme::TEXT,
    );
    writer.write(&scale, theme::DIM);

    Sparkline::default()
        .data(levels)
        .max(8)
        .style(style)
        .render(area.intersection(canvas.area), canvas.buffer);
    for (column, _) in unknown
        .iter()
        .zip(counts)
        .enumerate()
        .filter(|(_, (cell, count))| **cell == LaneCell::Unknown && **count == 0)
    {
        let mut writer = canvas.line_writer(line);
        writer.skip(LABEL_WIDTH + column);
        writer.write("?", theme::DIM);
    }
}

/// From no bar to a full one: `0-112`, `0-12k`.
fn format_scale(peak: u64) -> String {
    match peak {
        0 => "0".to_owned(),
        1..10_000 => format!("0-{peak}"),
        10_000..999_500 => format!("0-{:.0}k", peak as f64 / 1e3),
        _ => format!("0-{:.1}M", peak as f64 / 1e6),
    }
}

fn draw_axis(window: TimeWindow, line: usize, canvas: &mut Canvas<'_>) {
    canvas.line_writer(line).write(&format!(" {}", window.start_date()), theme::DIM);
    for (column, label) in window.ticks() {
        let mut writer = canvas.line_writer(line);
        writer.skip(LABEL_WIDTH + column);
        if label.chars().count() <= writer.remaining_width() {
            writer.write(&label, theme::DIM);
        }
    }
}
