//! Many brokers, a cell each. Its height is the broker's share of the leaders. Those that are not
//! like the others are named above the grid.
//!
//! ```text
//!  ✗ 1, 2 and 3  down 1h
//!  ! 4  leads 12,000; median 4,000
//!  rack-0   3✗  6▃  9▃ 12▃ 15▃
//!  rack-1   1✗  4█  7▃ 10▃ 13▃
//! ```

use crate::base::problem::Severity;
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, display_width, escape, join_examples};
use crate::history::BrokerPhase;
use crate::image::{BrokerState, Needs};
use crate::model::{DerivedState, Kind};
use crate::render::subject::{LeaderBalance, Subject};
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::theme::{self, PaneFocus, Status};
use crate::tui::views::overview::{
    count_known_brokers, describe_broker_state, describe_rack, unknown_brokers,
};
use crate::tui::views::{Response, Selection, Target, TitleSummary, View, missing, split_args};
use crate::tui::widgets::canvas::{Canvas, LineWriter};
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::Grid;
use itertools::Itertools as _;
use ratatui::style::Modifier;
use std::cmp::Reverse;
use std::ops::Range;

/// Up to this many brokers have a line each, and no grid.
const MAX_LISTED_BROKERS: usize = 12;
/// With more racks than this, they do not get lines of their own.
const MAX_RACKS: usize = 8;
/// Cells lose their ids if those would take more lines than this.
const MAX_LINES_WITH_IDS: usize = 6;
const MAX_RACK_WIDTH: usize = 16;
const BARS: [&str; 9] = ["_", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];

struct BrokerCell {
    id: i32,
    /// Escaped; empty if the grid is not grouped.
    rack: String,
    status: Status,
    state: String,
    /// Whether `state` says for how long it has been down.
    is_shown_as_down: bool,
    /// A warning about it. Unlike an error, it leaves the height of the cell visible.
    warning: Option<&'static str>,
    leader_count: u64,
}

/// Brokers that differ from the others in the same way.
struct Outliers {
    status: Status,
    /// Never empty.
    ids: Vec<i32>,
    text: String,
}

#[derive(Default)]
struct Brokers {
    /// By rack and id.
    cells: Vec<BrokerCell>,
    outliers: Vec<Outliers>,
    balance: LeaderBalance,
}

impl Brokers {
    fn load(derived: &DerivedState<'_>, ctx: &Context) -> Self {
        let image = ctx.state.image();
        let mut cells = Vec::new();
        for broker in image.cluster().brokers().values() {
            let rack = describe_rack(broker, image);
            let rack = rack.map(|rack| escape(&rack).into_owned()).unwrap_or_default();
            let (mut status, mut state) = describe_broker_state(broker, ctx);
            let mut is_shown_as_down =
                BrokerPhase::if_known(broker, image) == Some(BrokerPhase::Down);
            let mut warning = None;
            if let Some(mark) = ctx.subject_mark(Subject::Broker(broker.id))
                && status.with_mark(Some(mark)) > status
            {
                if mark.severity == Severity::Error {
                    status = Status::Error;
                    state = mark.label().to_owned();
                    is_shown_as_down = false;
                } else {
                    warning = Some(mark.label());
                }
            }
            let leader_count = derived.broker_load(broker.id).leader_count;
            cells.push(BrokerCell {
                id: broker.id,
                rack,
                status,
                state,
                is_shown_as_down,
                warning,
                leader_count,
            });
        }

        let balance = LeaderBalance::new(derived);
        let mut outliers = state_outliers(&cells);
        for (id, mark) in missing::brokers(ctx).into_iter().take(MAX_LISTED_BROKERS) {
            let text = format!("unregistered: {}", mark.label());
            outliers.push(Outliers { status: mark.severity.into(), ids: vec![id], text });
        }
        let ids = unknown_brokers(image);
        if !ids.is_empty() {
            outliers.push(Outliers { status: Status::LastSeen, ids, text: "unknown".to_owned() });
        }
        outliers.extend(load_outliers(&cells, balance));
        outliers.extend(warning_outliers(&cells));

        if cells.iter().map(|cell| &cell.rack).unique().count() > MAX_RACKS {
            for cell in &mut cells {
                cell.rack.clear();
            }
        }
        cells.sort_by(|a, b| a.rack.cmp(&b.rack));
        Self { cells, outliers, balance }
    }
}

/// The brokers that are down, starting or stopping, or that an error is about.
fn state_outliers(cells: &[BrokerCell]) -> Vec<Outliers> {
    let mut outliers = Vec::new();
    for status in [Status::Error, Status::Warning] {
        let members = cells.iter().filter(|cell| cell.status == status);
        let ids: Vec<i32> = members.clone().map(|cell| cell.id).collect();
        let mut distinct: Vec<&BrokerCell> = members.unique_by(|cell| cell.state.clone()).collect();

        // Brokers rarely go down at the same time, and their pages say when each did.
        let mut states = Vec::new();
        if distinct.iter().filter(|cell| cell.is_shown_as_down).count() > 1 {
            distinct.retain(|cell| !cell.is_shown_as_down);
            states.push(BrokerPhase::Down.label());
        }
        for cell in distinct {
            states.push(cell.state.as_str());
        }
        let text = states.join(", ");
        if !ids.is_empty() {
            outliers.push(Outliers { status, ids, text });
        }
    }
    outliers
}

fn warning_outliers(cells: &[BrokerCell]) -> Option<Outliers> {
    let warned = cells.iter().filter(|cell| cell.warning.is_some());
    let ids: Vec<i32> = warned.map(|cell| cell.id).collect();
    let text = cells.iter().filter_map(|cell| cell.warning).unique().join(", ");
    (!ids.is_empty()).then_some(Outliers { status: Status::Warning, ids, text })
}

/// The brokers that lead too much, and those that lead too little, each with the extreme first.
fn load_outliers(cells: &[BrokerCell], balance: LeaderBalance) -> Vec<Outliers> {
    let mut uneven: Vec<&BrokerCell> = cells.iter().collect();
    uneven.retain(|cell| cell.status == Status::Good && balance.is_outlier(cell.leader_count));
    sort_by_key(&mut uneven, |cell| Reverse(cell.leader_count.abs_diff(balance.median)));
    let (busy, idle): (Vec<_>, Vec<_>) =
        uneven.into_iter().partition(|cell| cell.leader_count > balance.median);

    let mut outliers = Vec::new();
    for (members, verb_for_many) in [(busy, "lead up to"), (idle, "lead as few as")] {
        let Some(extreme) = members.first() else { continue };
        let verb = if members.len() == 1 { "leads" } else { verb_for_many };
        let count = Thousands(extreme.leader_count);
        outliers.push(Outliers {
            status: Status::Warning,
            ids: members.iter().map(|cell| cell.id).collect(),
            text: format!("{verb} {count}; median {}", Thousands(balance.median)),
        });
    }
    outliers
}

#[derive(Default)]
struct BrokerGrid {
    brokers: Brokers,
    task: Option<Task<Brokers>>,
    /// The revision of the context that the last task was started for.
    requested_revision: Option<usize>,
    /// The second that its durations count up to.
    requested_second: Option<i64>,
    is_loaded: bool,
    /// The cells of each line below the outliers.
    lines: Vec<Range<usize>>,
    width: usize,
    label_width: usize,
    cell_width: usize,
    /// 0 if cells have no ids.
    id_width: usize,
    list: ListCursor,
    /// The selected cell within its line.
    column: usize,
}

/// None if there are so few brokers that a list says more.
pub(crate) fn open_if_many(ctx: &Context) -> Option<Box<dyn View>> {
    if ctx.state.image().cluster().brokers().len() <= MAX_LISTED_BROKERS {
        return None;
    }
    Some(Box::new(BrokerGrid::default()))
}

impl BrokerGrid {
    /// Breaks the racks into lines. Cells have their ids, or at least a space, as far as there is
    /// room.
    fn lay_out(&mut self) {
        let cells = &self.brokers.cells;
        let racks: Vec<_> = cells.chunk_by(|a, b| a.rack == b.rack).collect();
        let widest = racks.iter().map(|rack| display_width(&rack[0].rack)).max().unwrap_or(0);
        self.label_width = widest.min(MAX_RACK_WIDTH) + 3;
        let room = self.width.saturating_sub(self.label_width + 1).max(1);
        self.id_width = cells.iter().map(|cell| cell.id.to_string().len()).max().unwrap_or(0);
        self.cell_width = self.id_width + 2;
        let per_line = (room / self.cell_width).max(1);
        let line_count: usize = racks.iter().map(|rack| rack.len().div_ceil(per_line)).sum();
        if line_count > MAX_LINES_WITH_IDS {
            self.id_width = 0;
            self.cell_width = if racks.iter().all(|rack| 2 * rack.len() <= room) { 2 } else { 1 };
        }
        let per_line = (room / self.cell_width).max(1);

        self.lines.clear();
        let mut start = 0;
        for line in racks.iter().flat_map(|rack| rack.chunks(per_line)) {
            self.lines.push(start..start + line.len());
            start += line.len();
        }
    }

    /// Empty for a line of outliers.
    fn cells_on_line(&self, line: usize) -> &[BrokerCell] {
        let index = line.checked_sub(self.brokers.outliers.len());
        match index.and_then(|index| self.lines.get(index)) {
            Some(range) => &self.brokers.cells[range.clone()],
            None => &[],
        }
    }

    fn selected_cell(&self) -> Option<&BrokerCell> {
        self.cells_on_line(self.list.cursor()).get(self.column)
    }

    fn selected_ids(&self) -> &[i32] {
        match (self.brokers.outliers.get(self.list.cursor()), self.selected_cell()) {
            (Some(outliers), _) => &outliers.ids,
            (None, Some(cell)) => std::slice::from_ref(&cell.id),
            (None, None) => &[],
        }
    }

    fn open_selected(&self) -> Response {
        match self.selected_ids() {
            [] => Response::Handled,
            [id] => Response::Go(Target::Page(Subject::Broker(*id))),
            ids => Response::Go(Target::Table {
                kind: Kind::Broker,
                title: format!("Brokers {}", join_examples(ids)),
                condition: format!("id in ({})", ids.iter().join(", ")),
            }),
        }
    }

    fn draw_cells(
        &self,
        cells: &[BrokerCell],
        selected: Option<usize>,
        writer: &mut LineWriter<'_>,
    ) {
        let Some(first) = cells.first() else { return };
        writer.skip(1);
        writer.write_cell(&first.rack, self.label_width - 3, theme::DIM);
        writer.skip(2);

        let balance = self.brokers.balance;
        // An even cluster is drawn at half height, which keeps the lines apart.
        let scale = balance.max.max(2 * balance.median).max(1);
        for (column, cell) in cells.iter().enumerate() {
            let bar = BARS[(cell.leader_count * 8).div_ceil(scale).min(8) as usize];
            let (glyph, style) = match cell.status {
                _ if selected == Some(column) => {
                    ("◆", theme::ACCENT.add_modifier(Modifier::REVERSED))
                }
                _ if cell.warning.is_some() => (bar, theme::WARNING),
                Status::Good if balance.is_outlier(cell.leader_count) => (bar, theme::WARNING),
                Status::Good => (bar, theme::GOOD),
                Status::Inactive => ("·", theme::DIM),
                status => (status.symbol(), status.symbol_style()),
            };
            if self.id_width > 0 {
                let id_style = if selected == Some(column) { style } else { theme::DIM };
                writer.write(&format!("{:>1$}", cell.id, self.id_width), id_style);
            }
            writer.write_cell(glyph, self.cell_width - self.id_width, style);
        }
    }
}

impl View for BrokerGrid {
    fn title(&self) -> String {
        "Brokers".to_owned()
    }

    fn summary(&self, ctx: &Context) -> Option<TitleSummary> {
        if !self.is_loaded {
            return None;
        }

        let cells = &self.brokers.cells;
        let brokers = ctx.state.image().cluster().brokers().values();
        let up = brokers.filter(|broker| broker.state() == BrokerState::Active).count();
        let seen = if ctx.is_state_outdated() { "last seen " } else { "" };
        let mut text = if ctx.knows(Needs::Health) {
            format!("{up} of {} {seen}up", cells.len())
        } else {
            count_known_brokers(ctx.state.image())
        };
        if let Some(cell) = self.selected_cell() {
            text += &format!(
                " · {} leads {}",
                cell.id,
                self.brokers.balance.describe_count(cell.leader_count)
            );
        }
        Some(TitleSummary::Text(text))
    }

    fn unfiltered_height(&self) -> usize {
        self.list.len().max(1)
    }

    fn selected(&self, ctx: &Context) -> Option<Selection> {
        Some(Selection::from_subject(Subject::Broker(*self.selected_ids().first()?), ctx))
    }

    fn handle(&mut self, command: Command, _: &Context, height: usize) -> Response {
        match command {
            Command::Open => return self.open_selected(),
            Command::Left => self.column = self.column.saturating_sub(1),
            Command::Right => self.column += 1,
            _ => {
                self.list.try_handle_movement(command, height);
            }
        }
        Response::Handled
    }

    fn click(&mut self, (x, line): (usize, usize), double: bool, _: &Context) -> Response {
        if !self.list.try_select_screen_line(line) {
            return Response::Handled;
        }
        self.column = x.saturating_sub(self.label_width) / self.cell_width.max(1);
        if double { self.open_selected() } else { Response::Handled }
    }

    fn update(&mut self, ctx: &Context, (width, height): (usize, usize)) {
        let is_behind_clock = self.task.is_none() && self.requested_second != ctx.present_second();
        if is_behind_clock || self.requested_revision != Some(ctx.results_revision) {
            self.requested_revision = Some(ctx.results_revision);
            self.requested_second = ctx.present_second();
            self.task = ctx
                .spawn(|ctx, _| Some(ctx.with_state_alone(|derived| Brokers::load(derived, ctx))));
        }
        if let Some(brokers) = take_if_finished(&mut self.task) {
            self.brokers = brokers;
            self.is_loaded = true;
        }

        // A hidden panel has no width.
        if width > 0 {
            self.width = width;
        }
        self.lay_out();
        self.list.resize(self.brokers.outliers.len() + self.lines.len(), height);
        let cells = self.cells_on_line(self.list.cursor());
        self.column = self.column.min(cells.len().saturating_sub(1));
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        if self.brokers.cells.is_empty() && !ctx.is_partly_known() {
            let text = if self.is_loaded {
                ctx.empty_message("No broker is registered.")
            } else {
                "reading …"
            };
            return Grid::draw_empty(text, canvas);
        }

        for (row, line) in (self.list.top()..self.list.len()).take(canvas.height()).enumerate() {
            let is_selected = line == self.list.cursor() && canvas.focus != PaneFocus::Unfocused;
            let mut writer = canvas.line_writer(row);
            let Some(Outliers { status, ids, text }) = self.brokers.outliers.get(line) else {
                let selected = is_selected.then_some(self.column);
                self.draw_cells(self.cells_on_line(line), selected, &mut writer);
                continue;
            };

            writer.write(
                &format!(" {} {}", status.symbol(), join_examples(ids)),
                status.symbol_style(),
            );
            writer.write(&format!("  {text}"), theme::TEXT);
            if is_selected {
                canvas.highlight_line(row);
            }
        }
    }

    fn on_state_changed(&mut self, _: &Context) {
        self.task = None;
        self.requested_revision = None;
        self.is_loaded = false;
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("list brokers --sort -leads")
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn is_loaded(&self) -> bool {
        self.is_loaded
    }

    fn progress_percent(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }
}
