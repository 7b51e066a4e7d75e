//! The screen layout. Updating and drawing share it, so that paging matches what is visible.
//!
//! ```text
//! header   which cluster, when, how many problems
//! tabs     1 Overview  2 Timeline  3 Topics              (not on a low screen)
//! banner   the verdict and the next step                 (if the screen has one)
//! panels   ╭ Topics ──────────╮╭ Details ──────╮         (details beside or below, as they fit)
//! time     2026-01-01 00:00:03 …                         (once another moment was visited)
//! keys     the prompt, or the keys that work here
//! ```

use ratatui::layout::{Constraint, Layout as Split, Margin, Rect};

pub(crate) const MIN_WIDTH: u16 = 40;
pub(crate) const MIN_HEIGHT: u16 = 10;

/// Below this height the tabs are left out, and the time bar has one line.
const MIN_HEIGHT_FOR_TABS: u16 = 16;
/// The least height at which a panel is worth drawing, borders included.
const MIN_PANEL_HEIGHT: u16 = 6;
/// A panel that wants no more than this is completed before long lists grow.
const MAX_HEIGHT_GRANTED_FIRST: u16 = 14;

/// From this width on, a list keeps its columns beside a page.
const MIN_WIDTH_FOR_PAGE_BESIDE: u16 = 160;
/// The least share of a page that is beside its list.
const PAGE_WIDTH_PERCENT: u16 = 42;
/// Room for the title of a list, and the names of the other lists.
const MIN_LIST_WIDTH: u16 = 60;

/// Where a view wants the details of its selection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DetailPlacement {
    /// Beside the view from this width on, taking this percentage. On a narrower screen below, if
    /// there is room.
    Beside { min_width: u16, width_percent: u16 },
    /// For a list and the page of its selected row: beside a long list on a wide screen, else
    /// below.
    BesideOrBelow,
    /// Below, but only on a tall screen.
    BelowIfTall,
    /// Only when the user opens them: the view itself describes its selection.
    OnRequest,
}

/// What a screen asks of the layout.
#[derive(Debug)]
pub(crate) struct LayoutRequest {
    /// The lines of content in each panel.
    pub(crate) panel_lines: Vec<usize>,
    /// The same for the details; 0 if there are none.
    pub(crate) detail_lines: usize,
    pub(crate) active_panel: usize,
    /// The columns of content in the active panel, if that is known.
    pub(crate) panel_width: Option<usize>,
    /// Whether the panels are those of the overview.
    pub(crate) is_overview: bool,
    pub(crate) banner_lines: usize,
    pub(crate) detail_placement: DetailPlacement,
    pub(crate) are_details_expanded: bool,
    pub(crate) has_time_bar: bool,
}

/// The areas, borders included. An empty one is hidden.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) header: Rect,
    pub(crate) tabs: Rect,
    pub(crate) banner: Rect,
    /// All panels and the details.
    pub(crate) body: Rect,
    pub(crate) panels: Vec<Rect>,
    pub(crate) detail: Rect,
    pub(crate) time_bar: Rect,
    pub(crate) footer: Rect,
}

/// The content area of a panel.
pub(crate) fn content_area(panel: Rect) -> Rect {
    panel.inner(Margin::new(1, 1))
}

impl Layout {
    /// The banner and the body.
    pub(crate) fn contents(&self) -> Rect {
        Rect { height: self.banner.height + self.body.height, ..self.banner }
    }

    /// None if the screen is too small.
    pub(crate) fn new((width, height): (u16, u16), request: &LayoutRequest) -> Option<Self> {
        if width < MIN_WIDTH || height < MIN_HEIGHT {
            return None;
        }
        let tabs = u16::from(height >= MIN_HEIGHT_FOR_TABS);
        let time_bar = if request.has_time_bar { 1 + tabs } else { 0 };
        let banner = if request.are_details_expanded {
            0
        } else {
            request.banner_lines.min(usize::from(max_banner_height(height, request))) as u16
        };
        let body = height - 2 - tabs - time_bar - banner;
        let [header, tabs, banner, body, time_bar, footer] =
            [1, tabs, banner, body, time_bar, 1].map(take_rows(Rect::new(0, 0, width, height)));
        let wanted = request.panel_lines.iter().enumerate().map(|(index, lines)| match lines {
            0 if index == request.active_panel => bordered_height(1),
            _ => bordered_height(*lines),
        });
        let wanted: Vec<u16> = wanted.collect();
        let (area, detail) = split_body(body, wanted[request.active_panel], request);
        let mut panels = vec![Rect::ZERO; wanted.len()];
        if request.is_overview {
            panels = layout_overview(area, &wanted, request.active_panel);
        } else {
            panels[request.active_panel] = area;
        }
        Some(Self { header, tabs, banner, body, panels, detail, time_bar, footer })
    }
}

/// The overview's banner has the verdict and the first step, which matter more than a panel. A
/// user who travels in time has seen them, and needs the timeline.
fn max_banner_height(height: u16, request: &LayoutRequest) -> u16 {
    /// The header, the tabs, the footer, and two small panels.
    const KEPT_FOR_OTHERS: u16 = 14;
    if !request.is_overview || request.has_time_bar {
        return height / 5;
    }
    height.saturating_sub(KEPT_FOR_OTHERS).clamp(height / 5, height / 2)
}

/// Hands out an area from the top, so many lines at each call, for as long as there are any.
fn take_rows(mut rest: Rect) -> impl FnMut(u16) -> Rect {
    move |height| {
        let taken = Rect { height: height.min(rest.height), ..rest };
        rest = Rect { y: taken.bottom(), height: rest.height - taken.height, ..rest };
        taken
    }
}

/// The height of a panel with its borders; 0 without content.
fn bordered_height(lines: usize) -> u16 {
    if lines == 0 { 0 } else { lines.min(1000) as u16 + 2 }
}

/// Divides the body into the areas of the panels and the details, given the heights that they want.
fn split_body(body: Rect, panels_height: u16, request: &LayoutRequest) -> (Rect, Rect) {
    let details = bordered_height(request.detail_lines);
    let (min_width, width_percent) = match request.detail_placement {
        DetailPlacement::Beside { min_width, width_percent } => (min_width, width_percent),
        DetailPlacement::BesideOrBelow => (MIN_WIDTH_FOR_PAGE_BESIDE, PAGE_WIDTH_PERCENT),
        DetailPlacement::BelowIfTall | DetailPlacement::OnRequest => (u16::MAX, 0),
    };
    let height = body.height;
    let panels = match request.detail_placement {
        _ if request.is_overview => height * u16::from(!request.are_details_expanded),
        DetailPlacement::OnRequest if request.are_details_expanded => 0,
        DetailPlacement::OnRequest => height,
        // A short list has no use for the height, and a wide page has two columns.
        DetailPlacement::BesideOrBelow
            if details > 0 && (1..=height / 3).contains(&panels_height) =>
        {
            panels_height
        }
        _ if body.width >= min_width && details > 0 => {
            return split_beside(body, width_percent, request.panel_width);
        }
        _ if request.are_details_expanded && height < 3 * MIN_PANEL_HEIGHT => 0,
        _ if request.are_details_expanded => panels_height.min((height / 4).max(MIN_PANEL_HEIGHT)),
        _ if details == 0 => height,
        _ if panels_height + details <= height => panels_height,
        _ if height < 2 * MIN_PANEL_HEIGHT => height,
        DetailPlacement::BesideOrBelow => {
            panels_height.min(height - details.min(height / 5 * 2).max(MIN_PANEL_HEIGHT))
        }
        _ if height >= 5 * MIN_PANEL_HEIGHT => panels_height.min(height - details.min(height / 3)),
        _ if panels_height + MIN_PANEL_HEIGHT <= height => panels_height,
        _ => height,
    };
    let [panels, detail] = [panels, height - panels].map(take_rows(body));
    (panels, detail)
}

/// The list gets the width that it wants, as long as the details keep their percentage.
fn split_beside(body: Rect, details_percent: u16, list_width: Option<usize>) -> (Rect, Rect) {
    let max_width = usize::from(body.width) * usize::from(100 - details_percent) / 100;
    let wanted = list_width.map_or(max_width, |width| (width + 2).max(MIN_LIST_WIDTH.into()));
    let list = Constraint::Length(wanted.min(max_width) as u16);
    let [panels, detail] = Split::horizontal([list, Constraint::Fill(1)]).areas(body);
    (panels, detail)
}

/// Splits an area by heights. Lines that are left go to the visible row that wants the most.
fn split_rows(area: Rect, mut heights: Vec<u16>, wanted: &[u16]) -> Vec<Rect> {
    let spare = area.height.saturating_sub(heights.iter().sum());
    if let Some(row) =
        (0..wanted.len()).rev().filter(|row| heights[*row] > 0).max_by_key(|row| wanted[*row])
    {
        heights[row] += spare;
    }
    heights.into_iter().map(take_rows(area)).collect()
}

/// The panels of the overview, in the order of their views.
#[derive(Clone, Copy)]
enum Panel {
    Brokers,
    Controllers,
    Problems,
    Facts,
    Events,
    Topics,
    TimeStrip,
}

/// Panels side by side, each with its share of the width.
type PanelRow = &'static [(Panel, u16)];

/// Where the panels of the overview go.
struct Arrangement {
    /// From top to bottom.
    rows: &'static [PanelRow],
    /// The order in which the rows get room, each named by one of its panels.
    priority: &'static [Panel],
}

impl Arrangement {
    fn new(area: Rect, wanted: &[u16]) -> Self {
        use Panel::{Brokers, Controllers, Events, Facts, Problems, TimeStrip, Topics};
        const NODES: PanelRow = &[(Brokers, 1), (Controllers, 1)];
        const TIME: PanelRow = &[(TimeStrip, 1)];
        let has_room_for_topics = area.height >= 42 || wanted[Events as usize] <= MIN_PANEL_HEIGHT;

        match area.width {
            180.. => Self {
                rows: &[NODES, &[(Problems, 2), (Facts, 1)], &[(Events, 2), (Topics, 1)], TIME],
                priority: &[Brokers, Problems, TimeStrip, Events],
            },
            // Events are sentences, and need the full width. They also come before the topics,
            // which have a tab.
            100.. => Self {
                rows: &[NODES, &[(Problems, 3), (Facts, 2)], &[(Events, 1)], &[(Topics, 1)], TIME],
                priority: if has_room_for_topics {
                    &[Brokers, Problems, TimeStrip, Events, Topics]
                } else {
                    &[Brokers, Problems, TimeStrip, Events]
                },
            },
            76.. => Self {
                rows: &[NODES, &[(Problems, 1)], &[(Events, 1)], &[(Facts, 1), (Topics, 1)], TIME],
                priority: &[Brokers, Problems, TimeStrip, Events, Facts],
            },
            _ => Self {
                rows: &[
                    &[(Brokers, 1)],
                    &[(Controllers, 1)],
                    &[(Problems, 1)],
                    &[(Facts, 1)],
                    &[(Events, 1)],
                    &[(Topics, 1)],
                    TIME,
                ],
                priority: &[Problems, Brokers, Controllers, Events, TimeStrip, Topics, Facts],
            },
        }
    }
}

fn layout_overview(area: Rect, wanted: &[u16], active: usize) -> Vec<Rect> {
    let Arrangement { rows, priority } = Arrangement::new(area, wanted);
    let tallest =
        |row: &PanelRow| row.iter().map(|(panel, _)| wanted[*panel as usize]).max().unwrap_or(0);
    let row_of = |index: usize| {
        rows.iter().position(|row| row.iter().any(|(panel, _)| *panel as usize == index))
    };
    let needs: Vec<u16> = rows.iter().map(tallest).collect();
    let priority = Vec::from_iter(priority.iter().filter_map(|panel| row_of(*panel as usize)));

    // On a low screen, the nodes leave room for the problems and the strip of time.
    let left_for_nodes = area.height.saturating_sub(2 * (MIN_PANEL_HEIGHT - 1));
    let top_height = left_for_nodes.clamp(MIN_PANEL_HEIGHT - 1, MIN_PANEL_HEIGHT + 1);
    let mut heights = allocate_heights(&needs, priority.clone(), top_height, area.height);
    if let Some(hidden) = row_of(active).filter(|row| heights[*row] == 0) {
        heights = allocate_heights(
            &needs,
            [vec![hidden], priority].concat(),
            MIN_PANEL_HEIGHT - 1,
            area.height,
        );
    }

    let mut panels = vec![Rect::ZERO; wanted.len()];
    // The strip of time, which is last, has no use for more lines.
    for (row, area) in rows.iter().zip(split_rows(area, heights, &needs[..rows.len() - 1])) {
        let shown = row.iter().filter(|(panel, _)| wanted[*panel as usize] > 0);
        let areas =
            Split::horizontal(shown.clone().map(|(_, share)| Constraint::Fill(*share))).split(area);
        for ((panel, _), area) in shown.zip(areas.iter()) {
            panels[*panel as usize] = *area;
        }
    }
    panels
}

/// Shares lines among rows. The first in `order` gets up to
/// `top_max_height` lines, and the others a useful height if that fits. Then the short rows are
/// completed, and the long ones grow in turn.
fn allocate_heights(
    wanted: &[u16],
    order: Vec<usize>,
    top_max_height: u16,
    available: u16,
) -> Vec<u16> {
    let mut heights = vec![0; wanted.len()];
    let grow = |heights: &mut [u16], row: usize, goal: u16| {
        let remaining = available.saturating_sub(heights.iter().sum());
        heights[row] += goal.min(wanted[row]).saturating_sub(heights[row]).min(remaining);
    };
    order.iter().take(1).for_each(|row| grow(&mut heights, *row, top_max_height.max(3)));
    for &row in &order {
        let useful = wanted[row].min(MIN_PANEL_HEIGHT - 1);
        if heights.iter().sum::<u16>() - heights[row] + useful <= available {
            grow(&mut heights, row, useful);
        }
    }
    let shown: Vec<usize> = order.into_iter().filter(|row| heights[*row] > 0).collect();
    shown
        .iter()
        .filter(|row| wanted[**row] <= MAX_HEIGHT_GRANTED_FIRST)
        .for_each(|row| grow(&mut heights, *row, u16::MAX));
    for goal in 1..=available {
        shown.iter().for_each(|row| grow(&mut heights, *row, goal));
    }
    heights
}
