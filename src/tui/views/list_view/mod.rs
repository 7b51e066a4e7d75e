//! A list of computed rows. A function that computes the rows gets columns, filtering, details and
//! navigation.

mod collector;
pub(super) mod counts;
mod or_table;
mod query_table;
mod rows;

pub(super) use collector::{Collector, total_text};
pub(super) use or_table::ListOrTable;
pub(super) use query_table::{Fed, QueryTable, RowKind};
pub(super) use rows::{ListRows, RowBuilder};

use super::table::TableView;
use super::{CustomDetails, Response, Selection, Target, TitleSummary, View, split_args};
use crate::base::text::{Rfc3339, Thousands, escape};
use crate::image::Needs;
use crate::model::Value;
use crate::model::nodes::EventTime;
use crate::query::tree::Node;
use crate::render::Page;
use crate::render::subject::Subject;
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::table_file::{RowSource, value_of_escaped};
use crate::tui::keymap::Command;
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use crate::tui::theme::Status;
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid, GridRow};
use crate::tui::widgets::text_filter::{Matcher, looks_like_condition, split_after_name};
use ratatui::text::Line;
use std::sync::Arc;

/// The most rows of a list that could have one for each partition.
pub(super) const MAX_ROWS: usize = 50_000;
/// A longer list asks for all the room anyway, whether its rows wrap or not.
const MAX_MEASURED_ROWS: usize = 40;
/// How many rows around the cursor stay after a move in time, until the new ones are there.
const MAX_KEPT_ROWS: usize = 600;

#[derive(Clone, Debug, Default)]
pub(super) struct ListRow {
    pub(super) grid_row: GridRow,
    detail_subject: Option<Selection>,
    /// Where Enter leads, if not to the details.
    enter_target: Option<Target>,
    copy_items: Vec<CopyItem>,
    /// In the list of problems, its index in the diagnosis.
    pub(super) problem_index: Option<usize>,
    /// What a file gets in place of a cell's text, by column.
    saved_values: Vec<(usize, Value)>,
    /// What a filter searches besides the cells, such as a value that a cell shortens.
    search_texts: Vec<String>,
}

impl ListRow {
    /// Escapes the texts.
    pub(super) fn new(status: Status, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let cells =
            texts.into_iter().map(|text| Line::from(escape(text.as_ref()).into_owned())).collect();
        Self { grid_row: GridRow { status, cells, ..GridRow::default() }, ..Self::default() }
    }

    pub(super) fn hint(text: &str) -> Self {
        let mut row = Self::new(Status::Inactive, [text]);
        row.grid_row.is_hint = true;
        row
    }

    pub(super) fn with_status(mut self, status: Status) -> Self {
        self.grid_row.status = status;
        self
    }

    pub(super) fn with_copy_items(self, copy_items: Vec<CopyItem>) -> Self {
        Self { copy_items, ..self }
    }

    pub(super) fn with_search_texts(self, search_texts: Vec<String>) -> Self {
        Self { search_texts, ..self }
    }

    /// Styles the cell of a column.
    pub(super) fn with_cell_style(mut self, column: usize, style: ratatui::style::Style) -> Self {
        if let Some(cell) = self.grid_row.cells.get_mut(column) {
            cell.spans.iter_mut().for_each(|span| span.style = style);
        }
        self
    }

    pub(super) fn with_node_details(self, node: Node) -> Self {
        Self { detail_subject: Some(Selection::Node(node)), ..self }
    }

    /// Adds details under a title; `node` is the object that they are about, if it exists.
    pub(super) fn with_details(
        self,
        title: impl Into<String>,
        page: Page,
        node: Option<(&Node, &Context)>,
    ) -> Self {
        let path_or_selector = node.map(|(node, ctx)| ctx.tree().path(node)).unwrap_or_default();
        let record = node.and_then(|(node, ctx)| ctx.tree().origin_record(node));
        let title = title.into();
        let history_terms = Vec::new();
        let details = CustomDetails { title, path_or_selector, record, history_terms, page };
        Self { detail_subject: Some(Selection::Custom(Arc::new(details))), ..self }
    }

    /// Gives its details a history: the events that these terms of `history --only` select.
    pub(super) fn with_history(mut self, terms: Vec<String>) -> Self {
        if let Some(Selection::Custom(details)) = &mut self.detail_subject {
            Arc::make_mut(details).history_terms = terms;
        }
        self
    }

    /// The details show the top of a page, and Enter opens it.
    pub(super) fn with_page(self, subject: Subject, ctx: &Context) -> Self {
        let detail_subject = Some(Selection::from_subject(subject.clone(), ctx));
        Self { detail_subject, ..self }.with_target(Target::Page(subject))
    }

    pub(super) fn with_target(self, target: Target) -> Self {
        Self { enter_target: Some(target), ..self }
    }

    /// Gives a file this value in place of the text of a cell.
    pub(super) fn with_saved_value(mut self, column: usize, value: Value) -> Self {
        self.saved_values.push((column, value));
        self
    }

    /// Gives a file the full time of a cell, with its date and zone.
    pub(super) fn with_saved_time(self, column: usize, time: Option<EventTime>) -> Self {
        let value = match time {
            Some(when) if when.is_exact && when.time.0 >= 0 => {
                Value::Text(Rfc3339(when.time).to_string())
            }
            Some(when) => Value::Text(when.to_string()),
            None => Value::Null,
        };
        self.with_saved_value(column, value)
    }

    /// The cells for a file.
    fn values(&self, columns: &[Column]) -> Vec<Value> {
        let mut values = Vec::new();
        for (index, _) in columns.iter().enumerate().filter(|(_, column)| !column.is_bar()) {
            if let Some((_, value)) = self.saved_values.iter().find(|(saved, _)| *saved == index) {
                values.push(value.clone());
                continue;
            }

            let text = self.grid_row.cells.get(index).map(Line::to_string).unwrap_or_default();
            values.push(value_of_escaped(&text));
        }
        values
    }

    fn texts(&self) -> impl Iterator<Item = String> {
        let cells = self.grid_row.cells.iter().map(Line::to_string);
        cells.chain(self.search_texts.iter().cloned())
    }
}

/// The rows of a list.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub(super) rows: ListRows,
    /// Follows the title in place of the number of rows. Raw.
    pub(super) title_summary: Option<TitleSummary>,
    /// Shown if there are no rows. Raw.
    pub(super) empty_message: String,
    /// The closest equivalent command, without PATH.
    pub(super) command_line: Vec<String>,
    /// Whether a search for a text has chosen its rows, which the command line lacks.
    pub(super) has_text_filter: bool,
    /// Whether the last row is selected at first, as in a list of events.
    pub(super) starts_at_end: bool,
    /// Whether a low panel scrolls to the rows in trouble, until the user moves the cursor.
    pub(super) keeps_worst_in_view: bool,
    /// The orders that the user can choose from, the default first. May be empty.
    pub(super) sort_orders: Vec<SortOrder>,
    /// The columns, if they depend on the rows.
    pub(super) columns: Option<Vec<Column>>,
    /// What the signs in the rows mean, or their totals.
    pub(super) legend: String,
    /// Whether unknown values or a gap may keep rows out of it.
    pub(super) may_lack_rows: bool,
    /// Whether a row has a duration that grows while a node is followed.
    pub(super) counts_with_clock: bool,
}

#[derive(Debug)]
pub(super) struct SortOrder {
    pub(super) name: &'static str,
    /// The indexes of all rows.
    pub(super) rows: Vec<usize>,
}

impl Listing {
    pub(super) fn new(rows: impl Into<ListRows>, empty: impl Into<String>) -> Self {
        Self { rows: rows.into(), empty_message: empty.into(), ..Self::default() }
    }

    /// What a list shows that needs more than is known of the state.
    pub(super) fn unknown() -> Self {
        Self::new(Vec::new(), "Unknown this far before the oldest snapshot.")
            .with_summary("")
            .with_command_line("info")
    }

    /// `command` has no spaces inside its arguments.
    pub(super) fn with_command_line(self, command: &str) -> Self {
        Self { command_line: split_args(command), ..self }
    }

    /// Says so in the title if the rows are only the first of `total`.
    pub(super) fn with_total(self, total: u64) -> Self {
        let listed = self.rows.len() as u64;
        if listed >= total {
            return self;
        }
        self.with_summary(format!("the first {} of {}", Thousands(listed), Thousands(total)))
    }

    pub(super) fn with_summary(self, summary: impl Into<String>) -> Self {
        Self { title_summary: Some(TitleSummary::Text(summary.into())), ..self }
    }

    /// Sets a summary that is only a number.
    pub(super) fn with_count(self, count: usize) -> Self {
        Self { title_summary: Some(TitleSummary::Count(count)), ..self }
    }
}

/// Computes the rows in the background, and again when the context gains a result. The flag is
/// whether the user asked for the rows that are usually hidden. None if canceled.
type LoadFn = dyn Fn(&Context, bool, &TaskProgress) -> Option<Listing> + Send + Sync;

/// A listing, and what it was requested for.
struct KeptListing {
    listing: Arc<Listing>,
    revision: Option<usize>,
    second: Option<i64>,
}

pub(super) struct ListView {
    title: String,
    load: Arc<LoadFn>,
    /// Includes [`Command::ToggleShowAll`] if there are hidden rows.
    commands: &'static [Command],
    show_all: bool,
    listing: Arc<Listing>,
    task: Option<Task<Listing>>,
    /// The rows that come back when the filter ends, which has loaded the hidden ones too.
    before_filter: Option<KeptListing>,
    /// Whether the rows are those of another state, or not there yet.
    is_stale: bool,
    /// The revision of the context that the last task was started for; None if a new one is needed.
    requested_revision: Option<usize>,
    /// The second that its durations count up to.
    requested_second: Option<i64>,
    matcher: Matcher,
    /// The indexes of the rows that match the filter.
    matching_rows: Vec<usize>,
    /// An index into the sort orders of the listing.
    sort_order: usize,
    is_reversed: bool,
    grid: Grid,
    width: usize,
    list: ListCursor,
    was_moved_by_user: bool,
    /// The problem whose row is to be selected once it is there.
    problem_to_select: Option<usize>,
    /// Whether it would have no rows, if that can be told without loading them.
    is_empty: fn(&Context) -> bool,
    /// Whether it loads no rows after a move in time, until the new verdict is there.
    waits_for_verdict: bool,
    /// Whether it still has the rows of the state before, for the selection and its height.
    has_rows_of_other_state: bool,
    /// It has no rows while this is unknown.
    needs: Needs,
}

impl ListView {
    pub(super) fn open(
        title: &str,
        columns: Vec<Column>,
        commands: &'static [Command],
        load: impl Fn(&Context, bool, &TaskProgress) -> Option<Listing> + Send + Sync + 'static,
    ) -> Box<Self> {
        Box::new(Self::new(title, columns, commands, load))
    }

    /// A list that its tab offers only while it has rows.
    pub(super) fn open_unless_empty(
        title: &str,
        columns: Vec<Column>,
        is_empty: fn(&Context) -> bool,
        load: impl Fn(&Context, bool, &TaskProgress) -> Option<Listing> + Send + Sync + 'static,
    ) -> Box<Self> {
        Box::new(Self { is_empty, ..Self::new(title, columns, &[], load) })
    }

    /// A list whose rows come with the verdict.
    pub(super) fn open_with_verdict(
        title: &str,
        columns: Vec<Column>,
        commands: &'static [Command],
        load: impl Fn(&Context, bool, &TaskProgress) -> Option<Listing> + Send + Sync + 'static,
    ) -> Box<Self> {
        Box::new(Self { waits_for_verdict: true, ..Self::new(title, columns, commands, load) })
    }

    /// For a list whose rows never take a placeholder for a value.
    pub(super) fn accepting_unknowns(self: Box<Self>) -> Box<Self> {
        self.needing(Needs::Nothing)
    }

    /// For a list that reads only a part of the state.
    pub(super) fn needing(mut self: Box<Self>, needs: Needs) -> Box<Self> {
        self.needs = needs;
        self
    }

    /// For a list whose objects `kraftlens list` has too: `table` takes its place for a condition.
    pub(super) fn with_conditions_on(self: Box<Self>, table: TableView) -> Box<dyn View> {
        ListOrTable::open(self, Box::new(table))
    }

    fn new(
        title: &str,
        columns: Vec<Column>,
        commands: &'static [Command],
        load: impl Fn(&Context, bool, &TaskProgress) -> Option<Listing> + Send + Sync + 'static,
    ) -> Self {
        let grid = Grid::new(columns);
        Self {
            title: escape(title).into_owned(),
            load: Arc::new(load),
            commands,
            show_all: false,
            listing: Arc::default(),
            task: None,
            before_filter: None,
            is_stale: true,
            requested_revision: None,
            requested_second: None,
            matcher: Matcher::default(),
            matching_rows: Vec::new(),
            sort_order: 0,
            is_reversed: false,
            list: ListCursor::with_header(grid.header_height()),
            grid,
            width: usize::MAX,
            was_moved_by_user: false,
            problem_to_select: None,
            is_empty: |_| false,
            waits_for_verdict: false,
            has_rows_of_other_state: false,
            needs: Needs::Everything,
        }
    }

    fn is_waiting_for_verdict(&self, ctx: &Context) -> bool {
        self.waits_for_verdict && ctx.awaits_new_diagnosis()
    }

    fn invalidate(&mut self) {
        self.is_stale = true;
        self.requested_revision = None;
        self.task = None;
        self.before_filter = None;
    }

    fn show(&mut self, listing: Arc<Listing>) {
        let subject = self.selected_first_cell();
        let jumps_to_end =
            listing.starts_at_end && (self.is_stale || self.list.cursor() + 1 >= self.list.len());
        if let Some(columns) = &listing.columns {
            self.grid.columns.clone_from(columns);
        }
        self.listing = listing;
        self.is_stale = false;
        self.has_rows_of_other_state = false;
        self.grid.reset_widths();

        self.apply_filter(subject);
        if jumps_to_end {
            self.list.select(usize::MAX);
        }
        if let Some(index) = self.problem_to_select.take() {
            self.select_problem(index);
        }
    }

    /// `None` while other rows are being loaded.
    fn current_rows(&self) -> Option<KeptListing> {
        if self.is_stale || self.task.is_some() {
            return None;
        }
        Some(KeptListing {
            listing: Arc::clone(&self.listing),
            revision: self.requested_revision,
            second: self.requested_second,
        })
    }

    fn row_at_line(&self, line: usize) -> Option<&ListRow> {
        self.listing.rows.get(*self.matching_rows.get(line)?)
    }

    fn rows_from_top(&self) -> impl Iterator<Item = &GridRow> {
        (self.list.top()..).map_while(|line| Some(&self.row_at_line(line)?.grid_row))
    }

    /// The line to begin with, so that the worst rows are in view.
    fn first_line_to_show(&self, height: usize) -> usize {
        let rows = self.matching_rows.iter().filter_map(|index| self.listing.rows.get(*index));
        let mut statuses = rows.map(|row| row.grid_row.status);
        let worst = statuses.clone().max().unwrap_or_default();
        let is_hidden = statuses.clone().skip(self.list.page_height(height)).any(|it| it == worst);
        if worst < Status::Warning || !is_hidden {
            return 0;
        }
        statuses.position(|status| status == worst).unwrap_or(0)
    }

    fn fit_to_height(&mut self, height: usize) {
        if self.listing.keeps_worst_in_view && !self.was_moved_by_user {
            self.list.select_at_top(self.first_line_to_show(height));
        }

        // The columns decide how rows wrap, so they first fit every row that may become visible.
        let first = self.list.cursor().saturating_sub(height);
        let nearby = self.matching_rows.iter().skip(first).take(2 * height);
        self.grid.widen_to_fit(
            nearby.filter_map(|index| Some(&self.listing.rows.get(*index)?.grid_row)),
        );

        let mut list = self.list;
        list.resize_wrapped(self.matching_rows.len(), height, |line| {
            self.row_at_line(line).map_or(1, |row| self.grid.row_height(&row.grid_row, self.width))
        });
        self.list = list;

        // A long key that is not on the screen must not take the room of the values.
        if self.grid.has_value_columns() {
            let visible = self.matching_rows.iter().skip(list.top()).take(list.page_height(height));
            self.grid.reset_widths();
            self.grid.widen_to_fit(
                visible.filter_map(|index| Some(&self.listing.rows.get(*index)?.grid_row)),
            );
        }
    }

    /// Applies the filter, and selects the row whose first cell is `subject` if there is one.
    fn apply_filter(&mut self, subject: Option<String>) {
        let rows = &self.listing.rows;
        self.matching_rows = match self.listing.sort_orders.get(self.sort_order) {
            Some(order) => order.rows.clone(),
            None => (0..rows.len()).collect(),
        };
        self.matching_rows.retain(|index| rows.matches(*index, &self.matcher));
        if self.is_reversed {
            self.matching_rows.reverse();
        }

        self.list.resize(self.matching_rows.len(), 0);
        let mut lines = std::iter::once(self.list.cursor()).chain(0..self.matching_rows.len());
        let found = subject.and_then(|cell| {
            lines.find(|line| {
                self.matching_rows.get(*line).is_some_and(|it| rows.has_first_cell(*it, &cell))
            })
        });
        self.list.select(found.unwrap_or(0));
    }

    fn select_problem(&mut self, index: usize) {
        let mut rows = self.matching_rows.iter().filter_map(|row| self.listing.rows.get(*row));
        let found = rows.position(|row| row.problem_index == Some(index));
        self.list.select(found.unwrap_or(0));
    }

    fn selected_first_cell(&self) -> Option<String> {
        self.row_at_line(self.list.cursor())?.texts().next()
    }
}

impl View for ListView {
    fn title(&self) -> String {
        self.title.clone()
    }

    fn summary(&self, ctx: &Context) -> Option<TitleSummary> {
        if self.is_stale {
            return None;
        }

        let count = self.listing.rows.len();
        let mut parts = Vec::new();
        if !self.matcher.is_empty() {
            let all = Thousands(count as u64);
            parts.push(format!(
                "{} of {all} with {}",
                self.matching_rows.len(),
                self.matcher.text()
            ));
            // Beside a filter, the listing's own summary only stays to say that rows may be missing.
            if ctx.state.image().is_incomplete() {
                parts.extend(self.listing.title_summary.as_ref().map(TitleSummary::to_string));
            }
        } else if let Some(TitleSummary::Text(text)) = &self.listing.title_summary {
            parts.push(text.clone());
        } else {
            return Some(self.listing.title_summary.clone().unwrap_or(TitleSummary::Count(count)));
        }

        parts.retain(|part| !part.is_empty());
        if parts.is_empty() {
            return None;
        }
        Some(TitleSummary::Text(escape(&parts.join(" · ")).into_owned()))
    }

    fn unfiltered_height(&self) -> usize {
        match self.listing.rows.len() {
            0 => Grid::wrap_empty_message(&self.listing.empty_message, self.width).len(),
            rows => {
                let first_rows = (0..MAX_MEASURED_ROWS).map_while(|it| self.listing.rows.get(it));
                let wrapped =
                    first_rows.map(|row| self.grid.row_height(&row.grid_row, self.width) - 1);
                rows + wrapped.sum::<usize>() + self.grid.header_height()
            }
        }
    }

    fn own_commands(&self) -> &'static [Command] {
        self.commands
    }

    fn wanted_width(&self) -> Option<usize> {
        Some(self.grid.wanted_width())
    }

    fn is_known_empty(&self, ctx: &Context) -> bool {
        (self.is_empty)(ctx)
    }

    fn legend(&self) -> &str {
        &self.listing.legend
    }

    fn copy_items(&self) -> Vec<CopyItem> {
        let row = self.row_at_line(self.list.cursor());
        row.map(|row| row.copy_items.clone()).unwrap_or_default()
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        if self.is_stale {
            return None;
        }
        self.row_at_line(self.list.cursor())?.detail_subject.clone()
    }

    fn handle(&mut self, command: Command, _: &Context, height: usize) -> Response {
        match (command, self.row_at_line(self.list.cursor())) {
            (Command::Open, Some(ListRow { enter_target: Some(target), .. })) => {
                return Response::Go(target.clone());
            }
            (Command::Open, Some(ListRow { detail_subject: Some(_), .. })) => {
                return Response::Go(Target::Details);
            }
            (Command::ToggleShowAll | Command::Open, _)
                if self.own_commands().contains(&Command::ToggleShowAll) =>
            {
                self.show_all = !self.show_all;
                self.invalidate();
            }
            (Command::Left | Command::Right, _) => {
                self.grid.scroll_columns(command == Command::Right, self.width)
            }
            _ => {
                self.was_moved_by_user |= self.list.try_handle_movement(command, height);
            }
        }
        Response::Handled
    }

    fn update(&mut self, ctx: &Context, (width, height): (usize, usize)) {
        // A hidden panel has no width.
        self.width = if width > 0 { width } else { self.width };
        let is_behind_clock = self.listing.counts_with_clock
            && self.task.is_none()
            && self.requested_second != ctx.present_second();
        let is_due = is_behind_clock || self.requested_revision != Some(ctx.results_revision);
        if is_due && !self.is_waiting_for_verdict(ctx) {
            self.requested_revision = Some(ctx.results_revision);
            self.requested_second = ctx.present_second();
            // A filter also searches the rows that are usually hidden.
            let load = self.load.clone();
            let has_filter = !self.matcher.is_empty();
            let all = self.show_all || has_filter;
            self.task = if ctx.knows(self.needs) {
                ctx.spawn(move |ctx, progress| {
                    let mut listing = load(ctx, all, progress)?;
                    if has_filter {
                        listing.rows.read_texts(progress)?;
                    }
                    Some(listing)
                })
            } else {
                ctx.spawn(|_, _| Some(Listing::unknown()))
            };
        }
        if let Some(listing) = take_if_finished(&mut self.task) {
            self.show(Arc::new(listing));
        }
        self.fit_to_height(height);
    }

    fn click(&mut self, (_, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        let line = self.grid.unwrapped_line(line, self.rows_from_top(), &self.list, self.width);
        self.was_moved_by_user = true;
        if self.list.try_select_screen_line(line) && double {
            self.handle(Command::Open, ctx, 1)
        } else {
            Response::Handled
        }
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        if self.listing.rows.is_outdated() {
            return None;
        }
        let columns = self.grid.columns.clone();
        let listing = Arc::clone(&self.listing);
        let matching_rows = self.matching_rows.clone();

        Some(Box::new(move |_, file| {
            let saved = columns.iter().filter(|column| !column.is_bar());
            file.write_header(saved.map(|column| &column.name))?;

            let rows = matching_rows.iter().filter_map(|index| listing.rows.get_once(*index));
            for row in rows.filter(|row| !row.grid_row.is_hint) {
                file.write_row(&row.values(&columns))?;
            }
            Ok(())
        }))
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        if !self.matching_rows.is_empty() {
            self.grid.draw(self.rows_from_top(), &self.list, canvas);
        } else if self.is_stale {
            Grid::draw_empty("reading …", canvas);
        } else {
            Grid::draw_empty(&escape(ctx.empty_message(&self.listing.empty_message)), canvas);
        }
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        self.was_moved_by_user = true;
        &mut self.list
    }

    fn is_loaded(&self) -> bool {
        !self.is_stale
    }

    fn awaits_verdict(&self, ctx: &Context) -> bool {
        self.waits_for_verdict && (self.has_rows_of_other_state || ctx.awaits_new_diagnosis())
    }

    fn progress_percent(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.matcher)
    }

    fn refuses_filter(&self, text: &str) -> bool {
        let (name, rest) = split_after_name(text.trim());
        let is_column = self.grid.columns.iter().any(|column| column.name == name);
        looks_like_condition(text) || (is_column && rest.starts_with('='))
    }

    fn set_filter(&mut self, text: &str) {
        self.was_moved_by_user |= !text.is_empty();
        let was_empty = std::mem::replace(&mut self.matcher, Matcher::new(text)).is_empty();
        let hides_rows = !self.show_all && self.own_commands().contains(&Command::ToggleShowAll);
        // Rows that are loaded without a filter may come without their texts.
        let needs_texts = was_empty && (self.task.is_some() || self.listing.rows.lacks_texts());
        let mut restored = None;
        if was_empty != self.matcher.is_empty() && (hides_rows || needs_texts) {
            let kept = if was_empty && hides_rows { self.current_rows() } else { None };
            restored = self.before_filter.take();
            self.invalidate();
            self.before_filter = kept;
        }
        self.apply_filter(self.selected_first_cell());

        if let Some(KeptListing { listing, revision, second }) = restored {
            self.requested_revision = revision;
            self.requested_second = second;
            self.show(listing);
        }
    }

    fn sort_columns_and_current(&self) -> (Vec<String>, usize) {
        let names = self.listing.sort_orders.iter().map(|order| order.name.to_owned());
        (names.collect(), self.sort_order)
    }

    fn sort(&mut self, order: usize) {
        self.is_reversed = order == self.sort_order && !self.is_reversed;
        self.sort_order = order;
        self.apply_filter(None);
    }

    fn select_target(&mut self, target: &Target, _: &Context) {
        if let Target::Problem(index) = target {
            self.problem_to_select = Some(*index);
            self.matcher = Matcher::default();
            self.show_all = true;
            self.invalidate();
        }
    }

    fn on_state_changed(&mut self, _: &Context) {
        self.invalidate();
        self.has_rows_of_other_state = true;
        if let Some(listing) = Arc::get_mut(&mut self.listing) {
            let first = self.list.cursor().saturating_sub(MAX_KEPT_ROWS / 2);
            let visible = self.matching_rows.iter().skip(first).take(MAX_KEPT_ROWS);
            listing.rows.release_source(visible.copied());
        }
    }

    fn has_hidden_text_filter(&self) -> bool {
        self.listing.has_text_filter
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        self.listing.command_line.clone()
    }
}
