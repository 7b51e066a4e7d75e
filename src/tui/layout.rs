//! The screen layout. Updating and drawing share it, so that paging matches what is visible.
//!
//! ```text
//! header   which cluster, when, how many problems
//! tabs     1 Overview  2 Timeline  3 Topics              (not on a low screen)
//! banner   the verdict and the next step                 (if the screen has one)
//! panels   ╭ Topics ──────────╮╭ Details ──────╮         (the details beside or below, as there is room)
//! time     2026-01-01 00:00:03 …                         (once another moment was visited)
//! keys     the prompt, or the keys that work here
//! ```

use ratatui::layout::{Constraint, Layout as Split, Margin, Rect};

pub(super) const MIN_WIDTH: u16 = 40;
pub(super) const MIN_HEIGHT: u16 = 10;

/// Below this height the tabs are left out, and the time bar has one line.
const COMPACT_HEIGHT: u16 = 16;
/// The least height at which a panel is worth drawing, borders included.
const MIN_PANEL_HEIGHT: u16 = 6;
/// A panel that wants no more than this is completed before long lists grow.
const SHORT_PANEL_HEIGHT: u16 = 14;

/// Where a view wants the details of its selection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    /// Beside the view from this width on, taking this percentage. On a narrower screen below, if there is room.
    Beside { from: u16, percent: u16 },
    /// Always below: the rows are wide, and the details explain them.
    Below,
    /// Below, but only on a tall screen.
    BelowIfTall,
}

/// What a screen asks of the layout.
#[derive(Debug)]
pub(super) struct LayoutRequest {
    /// The lines of content in each panel.
    pub(super) lines: Vec<usize>,
    pub(super) active: usize,
    /// Whether the panels are those of the overview.
    pub(super) is_dashboard: bool,
    pub(super) banner: usize,
    pub(super) placement: Placement,
    /// Whether the user opened the details.
    pub(super) details_open: bool,
    pub(super) with_time: bool,
}

/// The areas, borders included. A panel of one line shows only its title, and an empty one is hidden.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) header: Rect,
    pub(super) tabs: Rect,
    pub(super) banner: Rect,
    /// All panels and the details.
    pub(super) body: Rect,
    pub(super) panels: Vec<Rect>,
    pub(super) detail: Rect,
    pub(super) time: Rect,
    pub(super) keys: Rect,
}

/// The content area of a panel.
pub(super) fn content_area(panel: Rect) -> Rect {
    panel.inner(Margin::new(1, 1))
}

impl Layout {
    /// None if the screen is too small.
    pub(super) fn new((width, height): (u16, u16), request: &LayoutRequest) -> Option<Self> {
        if width < MIN_WIDTH || height < MIN_HEIGHT {
            return None;
        }
        let tabs = u16::from(height >= COMPACT_HEIGHT);
        let time = if request.with_time { 1 + tabs } else { 0 };
        let banner = if request.details_open { 0 } else { request.banner.min(usize::from(height / 5)) as u16 };
        let body = height - 2 - tabs - time - banner;
        let [header, tabs, banner, body, time, keys] =
            Split::vertical([1, tabs, banner, body, time, 1].map(Constraint::Length))
                .areas(Rect::new(0, 0, width, height));
        let wanted = request.lines.iter().enumerate().map(|(index, lines)| match lines {
            0 if index != request.active && !request.is_dashboard => 1,
            _ => (*lines).clamp(1, 1000) as u16 + 2,
        });
        let wanted: Vec<u16> = wanted.collect();
        let (area, detail) = split_details(body, wanted.iter().sum(), request);
        let panels = match request.is_dashboard {
            true => dashboard(area, &wanted, request.active),
            false => stack(area, &wanted, request.active),
        };
        Some(Self { header, tabs, banner, body, panels, detail, time, keys })
    }
}

/// Divides the body between the panels, which want `wanted` lines, and the details.
fn split_details(body: Rect, wanted: u16, request: &LayoutRequest) -> (Rect, Rect) {
    let height = body.height;
    let panels = match request.placement {
        _ if request.is_dashboard => height * u16::from(!request.details_open),
        Placement::Beside { from, percent } if body.width >= from => {
            let [panels, detail] =
                Split::horizontal([Constraint::Fill(1), Constraint::Percentage(percent)]).areas(body);
            return (panels, detail);
        }
        _ if request.details_open && height < 3 * MIN_PANEL_HEIGHT => 0,
        _ if request.details_open => wanted.min((height / 4).max(MIN_PANEL_HEIGHT)),
        _ if height < 2 * MIN_PANEL_HEIGHT => height,
        Placement::Below => wanted.min(height - (height / 5 * 2).max(MIN_PANEL_HEIGHT)),
        _ if height >= 5 * MIN_PANEL_HEIGHT => wanted.min(height - height / 3),
        _ if wanted + MIN_PANEL_HEIGHT <= height => wanted,
        _ => height,
    };
    let [panels, detail] = Split::vertical([panels, height - panels].map(Constraint::Length)).areas(body);
    (panels, detail)
}

/// Panels one below the other. Where room is short the active one comes first, and others shrink to their title.
fn stack(area: Rect, wanted: &[u16], active: usize) -> Vec<Rect> {
    let titles = u16::from(usize::from(area.height) >= wanted.len() + usize::from(MIN_PANEL_HEIGHT) - 1);
    let order = std::iter::once(active).chain(0..wanted.len());
    let mut heights = distribute(wanted, titles, order.collect(), area.height * 2 / 3, area.height);
    let spare = area.height.saturating_sub(heights.iter().sum());
    let tallest = (0..wanted.len()).rev().max_by_key(|index| wanted.get(*index));
    if let Some(height) = tallest.and_then(|index| heights.get_mut(index)) {
        *height += spare;
    }
    Split::vertical(heights.into_iter().map(Constraint::Length)).split(area).to_vec()
}

/// The overview, whose panels are brokers, controllers, problems, cluster facts, events, topics and the strip of time.
fn dashboard(area: Rect, wanted: &[u16], active: usize) -> Vec<Rect> {
    /// A row has the index and the share of the width of each of its panels.
    type Row = &'static [(usize, u16)];
    // The rows from top to bottom, and the order in which they get room.
    let (rows, priority): (&[Row], &[usize]) = match area.width {
        100.. => (&[&[(0, 1), (1, 1)], &[(2, 3), (3, 2)], &[(4, 3), (5, 2)], &[(6, 1)]], &[1, 0, 3, 2]),
        76.. => (&[&[(0, 1), (1, 1)], &[(2, 1)], &[(4, 1)], &[(3, 1), (5, 1)], &[(6, 1)]], &[1, 0, 4, 2, 3]),
        _ => (&[&[(0, 1)], &[(1, 1)], &[(2, 1)], &[(3, 1)], &[(4, 1)], &[(5, 1)], &[(6, 1)]], &[2, 0, 1, 4, 6, 5, 3]),
    };
    let tallest = |row: &Row| row.iter().filter_map(|(panel, _)| wanted.get(*panel)).copied().max().unwrap_or(0);
    let row_of = |index: usize| rows.iter().position(|row| row.iter().any(|(panel, _)| *panel == index));
    let needs: Vec<u16> = rows.iter().map(tallest).collect();
    let mut heights = distribute(&needs, 0, priority.to_vec(), MIN_PANEL_HEIGHT - 1, area.height);
    if let Some(hidden) = row_of(active).filter(|row| heights.get(*row) == Some(&0)) {
        heights = distribute(&needs, 0, [&[hidden], priority].concat(), MIN_PANEL_HEIGHT - 1, area.height);
    }
    let spare = area.height.saturating_sub(heights.iter().sum());
    let longest = (0..rows.len() - 1).filter(|row| heights.get(*row) > Some(&0)).max_by_key(|row| needs.get(*row));
    longest.and_then(|row| heights.get_mut(row)).into_iter().for_each(|height| *height += spare);
    let mut panels = vec![Rect::ZERO; wanted.len()];
    for (row, area) in rows.iter().zip(Split::vertical(heights.into_iter().map(Constraint::Length)).split(area).iter())
    {
        let areas = Split::horizontal(row.iter().map(|(_, distribute)| Constraint::Fill(*distribute))).split(*area);
        for ((index, _), area) in row.iter().zip(areas.iter()) {
            panels.get_mut(*index).into_iter().for_each(|panel| *panel = *area);
        }
    }
    panels
}

/// Shares lines among rows that start at `least` each. The first in `order` gets up to `first` lines, and the others a
/// useful height if that fits. Then the short rows are completed, and the long ones grow in turn.
fn distribute(wanted: &[u16], minimum: u16, order: Vec<usize>, first: u16, available: u16) -> Vec<u16> {
    let mut heights = vec![minimum; wanted.len()];
    let mut remaining = available.saturating_sub(heights.iter().sum());
    // Grows a row to `goal(height, wanted, left)`, as far as it wants and there are lines left.
    let mut grow = |index: usize, goal: &dyn Fn(u16, u16, u16) -> u16| {
        let (Some(height), Some(wanted)) = (heights.get_mut(index), wanted.get(index)) else { return false };
        let more = goal(*height, *wanted, remaining).min(*wanted).saturating_sub(*height).min(remaining);
        (*height, remaining) = (*height + more, remaining - more);
        more > 0
    };
    order.first().map(|index| grow(*index, &|_, _, _| first.max(3)));
    for index in &order {
        grow(*index, &|height, wanted, remaining| {
            if wanted.min(MIN_PANEL_HEIGHT - 1) <= height + remaining { MIN_PANEL_HEIGHT - 1 } else { 0 }
        });
    }
    for index in &order {
        grow(*index, &|height, wanted, _| if height > minimum && wanted <= SHORT_PANEL_HEIGHT { wanted } else { 0 });
    }
    while order
        .iter()
        .filter(|index| grow(**index, &|height, _, _| if height > minimum { height + 1 } else { 0 }))
        .count()
        > 0
    {}
    heights
}
