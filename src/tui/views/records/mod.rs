//! The log, record by record. Only the rows around the screen are in memory, so a log of any size
//! opens at once.

mod reader;

use super::{Response, Selection, Target, TitleSummary, View};
use crate::base::ids::Offset;
use crate::base::text::Rfc3339;
use crate::base::text::escape;
use crate::log::Log;
use crate::source::RecordRef;
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::table_file::{RowSource, value_of_escaped};
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::theme;
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid, GridRow};
use crate::tui::widgets::layout::DetailPlacement;
use crate::tui::widgets::text_filter::Matcher;
use ratatui::text::Span;
use reader::{
    AllTopicNames, BatchOrder, RecordFilter, RecordPosition, RecordRow, RowChunk, read_chunk,
    status_and_cells,
};
use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, OnceLock};

const MAX_BUFFERED_ROWS: usize = 4096;
/// Screens of rows that are read ahead.
const READ_AHEAD_SCREENS: usize = 3;

/// From this width on, a time has its date even if that is the one in the header.
const MIN_WIDTH_FOR_DATE: usize = 130;

#[derive(Default)]
struct RecordsView {
    filter: RecordFilter,
    /// The names of deleted topics too, once the log has been searched for them.
    topic_names: Arc<OnceLock<AllTopicNames>>,
    topic_names_task: Option<Task<()>>,
    rows: VecDeque<RecordRow>,
    /// Where to continue reading above and below; None at either end.
    resume_above: Option<RecordPosition>,
    resume_below: Option<RecordPosition>,
    task: Option<Task<RowChunk>>,
    /// Whether the segments begin before the snapshot.
    has_later_snapshot: bool,
    /// Whether the view has just jumped.
    needs_scroll_after_jump: bool,
    list: ListCursor,
    grid: Grid,
    /// The width of the pane at the last update.
    width: usize,
    visible_rows: Vec<GridRow>,
    /// How many batches the log had when it was read last.
    last_seen_batch_count: usize,
    /// The place to come back to when a filter is left.
    pre_filter_position: Option<RecordPosition>,
    /// The moment that the view was last opened at, and the offset of the selected record since.
    last_state_offset: Option<Offset>,
    selected_offset: Option<Offset>,
}

/// The records around the moment being shown: at the end of the log the last ones.
pub(super) fn open(ctx: &Context) -> Box<dyn View> {
    let mut view = RecordsView::default();
    view.on_state_changed(ctx);
    Box::new(view)
}

impl RecordsView {
    /// Shows the records around a place, the one after it selected.
    fn go_to(&mut self, position: RecordPosition) {
        self.task = None;
        self.needs_scroll_after_jump = true;
        self.rows.clear();
        self.list = ListCursor::with_header(1);
        self.grid = Grid::new(vec![
            Column::number("offset"),
            Column::number("time"),
            Column::name("type").with_status_color(),
            Column::name("about"),
            Column::text("value"),
            Column::number("epoch"),
        ]);
        self.resume_above = Some(position);
        self.resume_below = Some(position);
    }

    /// Reads more rows where there may soon be too few. Returns whether there was anything to do.
    fn try_read_ahead(&mut self, ctx: &Context, height: usize) -> bool {
        let wanted = height.max(1) * READ_AHEAD_SCREENS;
        let cursor = self.list.cursor();
        let behind = self.rows.len().saturating_sub(cursor);
        let (from, forward) = match (self.resume_below, self.resume_above) {
            (Some(below), _) if behind <= wanted => (below, true),
            (_, Some(above)) if cursor <= wanted => (above, false),
            _ => return false,
        };
        let filter = self.filter.clone();
        let names = self.topic_names.clone();
        self.task = ctx.spawn(move |ctx, progress| {
            read_chunk(&ctx.state, &names, from, forward, &filter, 2 * wanted, progress)
        });
        true
    }

    fn add_chunk(&mut self, chunk: RowChunk) {
        let new = chunk.rows.len();
        if chunk.forward {
            self.resume_below = chunk.resume_at;
            self.rows.extend(chunk.rows);
            let excess = self.rows.len().saturating_sub(MAX_BUFFERED_ROWS).min(self.list.top());
            if excess > 0 {
                self.rows.drain(..excess);
                self.resume_above = self.rows.front().map(|row| row.position);
                self.list.shift_cursor_and_top(-(excess as isize));
            }
        } else {
            self.resume_above = chunk.resume_at;
            chunk.rows.into_iter().rev().for_each(|row| self.rows.push_front(row));
            self.list.resize(self.rows.len(), 0);
            self.list.shift_cursor_and_top(new as isize);
            if self.rows.len() > MAX_BUFFERED_ROWS {
                self.rows.truncate(MAX_BUFFERED_ROWS);
                self.resume_below = self.rows.back().map(|row| row.position.next());
            }
        }
        self.list.resize(self.rows.len(), 0);
    }

    fn selected_row(&self) -> Option<RecordRow> {
        self.rows.get(self.list.cursor()).copied()
    }

    /// Where the selected row is, also while there is none.
    fn selected_position(&self) -> Option<RecordPosition> {
        let row = self.selected_row().map(|row| row.position);
        row.or(self.resume_below).or(self.resume_above)
    }

    /// The texts of the rows on the screen.
    fn build_visible_rows(&mut self, ctx: &Context, width: usize, height: usize) {
        let log = log(ctx);
        let shown = self.rows.iter().skip(self.list.top()).take(height);
        let today = if width < MIN_WIDTH_FOR_DATE { ctx.time_with_obvious_date() } else { None };
        let lines = shown.map(|row| {
            let (status, texts) = status_and_cells(ctx, self.topic_names.get(), *row, today);
            let record = row.record_ref.and_then(|record_ref| log.record(record_ref));
            let offset = record.map(|record| record.offset);
            let in_log = log.batch(row.position.batch_index).is_some_and(|b| !b.in_snapshot());
            let style = match offset {
                _ if !in_log || ctx.log_position.is_end => theme::TEXT,
                Some(offset) if offset == ctx.log_position.offset => theme::CHANGED_BY_STEP,
                // It is not written yet.
                Some(offset) if offset > ctx.log_position.offset => theme::DIM,
                _ => theme::TEXT,
            };

            let column_styles =
                [theme::DIM, theme::DIM, theme::TEXT, theme::TEXT, theme::TEXT, theme::DIM];
            let cell = |(text, style)| Span::styled(text, style).into();
            GridRow {
                is_hint: false,
                status,
                style,
                cells: texts.into_iter().zip(column_styles).map(cell).collect(),
            }
        });
        self.visible_rows = lines.collect();
        // One long name must not push the values out of sight for the rest of the log.
        self.grid.reset_widths();
        self.grid.widen_to_fit(&self.visible_rows);
    }
}

fn log(ctx: &Context) -> &Log {
    ctx.state.image().log()
}

/// The record at an offset, or the next one if it is missing.
pub(crate) fn record_at_or_after(log: &Log, offset: Offset) -> Option<RecordRef> {
    let (beyond, parts) = log.split_batches_at_offset(offset.plus(-1));
    let batches = parts.into_iter().chain(beyond..log.batch_count());
    let batches = batches.filter_map(|index| log.batch(index));
    let mut records = batches.take(2).flat_map(|batch| batch.records());
    records.find_map(|record| Some(record.ok().filter(|r| r.offset >= offset)?.reference))
}

/// The record at an offset of the log, and not a later one or one of a snapshot.
pub(crate) fn record_at(log: &Log, offset: Offset) -> Option<RecordRef> {
    let record_ref = record_at_or_after(log, offset)?;
    let origin = log.origin(record_ref)?;
    (origin.offset == offset && !origin.in_snapshot).then_some(record_ref)
}

impl View for RecordsView {
    fn own_commands(&self) -> &'static [Command] {
        &[Command::ToggleShowAll]
    }

    fn title(&self) -> String {
        "Records".to_owned()
    }

    fn summary(&self, _: &Context) -> Option<TitleSummary> {
        let scope = if self.filter.shows_all {
            "all"
        } else if self.has_later_snapshot && self.filter.matcher.is_empty() {
            "without NoOp records and the snapshot"
        } else {
            "without NoOp records"
        };
        Some(TitleSummary::Text(match self.filter.matcher.text() {
            "" => scope.to_owned(),
            text => format!("with {}, {scope}", escape(text)),
        }))
    }

    fn unfiltered_height(&self) -> usize {
        usize::MAX
    }

    fn detail_placement(&self) -> DetailPlacement {
        DetailPlacement::Beside { min_width: 190, width_percent: 28 }
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        self.selected_row()?.record_ref.map(Selection::Record)
    }

    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response {
        match command {
            Command::Open => return Response::Go(Target::Details),
            Command::Left | Command::Right => {
                self.grid.scroll_columns(command == Command::Right, self.width)
            }
            Command::ToggleShowAll => {
                self.filter.shows_all = !self.filter.shows_all;
                if let Some(position) = self.selected_position() {
                    self.go_to(position);
                }
            }
            Command::First if self.resume_above.is_some() => {
                self.go_to(BatchOrder::new(log(ctx)).start())
            }
            Command::Last if self.resume_below.is_some() => {
                self.go_to(RecordPosition::batch_start(log(ctx).batch_count()));
            }
            _ => {
                self.list.try_handle_movement(command, height);
            }
        }
        Response::Handled
    }

    fn update(&mut self, ctx: &Context, (width, height): (usize, usize)) {
        self.width = width;
        if self.topic_names.get().is_none() && self.topic_names_task.is_none() {
            let names = self.topic_names.clone();
            self.topic_names_task = ctx.spawn(move |ctx, progress| {
                let _ = names.set(AllTopicNames::read(ctx.state.clone(), progress)?);
                Some(())
            });
        }
        take_if_finished(&mut self.topic_names_task);
        let batches = log(ctx).batch_count();
        let at_end = self.resume_below.is_none() && self.list.cursor() + 1 >= self.rows.len();
        if batches > self.last_seen_batch_count && self.resume_below.is_none() {
            // The log that is followed has grown.
            self.resume_below = Some(RecordPosition::batch_start(self.last_seen_batch_count));
        }
        let has_grown = std::mem::replace(&mut self.last_seen_batch_count, batches) < batches;
        loop {
            if let Some(chunk) = take_if_finished(&mut self.task) {
                self.add_chunk(chunk);
            }
            if self.task.is_some() || !self.try_read_ahead(ctx, height) {
                break;
            }
        }
        if self.task.is_none() && std::mem::take(&mut self.needs_scroll_after_jump) {
            // Show some context above the record.
            self.list.reveal_lines_above(height / 3);
        }
        if has_grown && at_end {
            self.list.step(isize::MAX);
        }
        self.list.resize(self.rows.len(), height);
        self.build_visible_rows(ctx, width, self.list.page_height(height));
        let origin = self.selected_row().and_then(|row| log(ctx).origin(row.record_ref?));
        self.selected_offset = origin.filter(|o| !o.in_snapshot).map(|o| o.offset);
    }

    fn draw(&self, _: &Context, canvas: &mut Canvas<'_>) {
        match (self.rows.is_empty(), &self.task) {
            (false, _) => self.grid.draw(&self.visible_rows, &self.list, canvas),
            (true, None) => Grid::draw_empty("none", canvas),
            // A log of gigabytes takes minutes.
            (true, Some(_)) => Grid::draw_empty("searching the log …", canvas),
        }
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn is_loaded(&self) -> bool {
        !self.rows.is_empty() || self.task.is_none()
    }

    fn progress_percent(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent).or(self.topic_names_task.as_ref().map(|_| 0))
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.filter.matcher)
    }

    fn begin_filter(&mut self) {
        let selected = self.selected_row().map(|row| row.position);
        self.pre_filter_position =
            selected.or(self.pre_filter_position).or_else(|| self.selected_position());
    }

    fn set_filter(&mut self, text: &str) {
        if text == self.filter.matcher.text() {
            return;
        }
        self.filter.matcher = Matcher::new(text);
        if let Some(position) = self.pre_filter_position.or_else(|| self.selected_position()) {
            self.go_to(position);
        }
    }

    fn end_filter(&mut self, keep: bool) -> Response {
        if !keep {
            self.set_filter("");
        }
        if self.filter.matcher.is_empty() {
            self.pre_filter_position = None;
        }
        Response::Handled
    }

    fn filter_hint(&self) -> String {
        match &self.task {
            Some(task) => format!("{}%", task.percent()),
            None => {
                "a type, a name, a value or leader=3; !text excludes, a|b finds either".to_owned()
            }
        }
    }

    fn select_target(&mut self, target: &Target, ctx: &Context) {
        let Target::Record(record_ref) = *target else { return };
        let log = log(ctx);
        let noop = log.batch_of_record(record_ref).zip(log.record(record_ref));
        self.filter.shows_all |=
            noop.is_some_and(|(batch, record)| reader::is_noop(&batch, &record));
        self.filter.matcher = Matcher::default();
        self.pre_filter_position = None;
        if let Some(position) = RecordPosition::find(log, record_ref) {
            self.filter.shows_all |=
                BatchOrder::new(log).is_in_later_snapshot(position.batch_index);
            self.go_to(position);
        }
    }

    fn on_state_changed(&mut self, ctx: &Context) {
        (self.pre_filter_position, self.topic_names, self.topic_names_task) = Default::default();
        let log = log(ctx);
        self.filter.secrets = ctx.secrets;
        self.has_later_snapshot = BatchOrder::new(log).is_in_later_snapshot(0);
        self.last_seen_batch_count = log.batch_count();
        let here = Some(ctx.log_position.offset);
        let has_moved = std::mem::replace(&mut self.last_state_offset, here) != here;
        let wanted = if has_moved {
            if ctx.log_position.is_end { None } else { here }
        } else {
            self.selected_offset
        };
        let record_ref = wanted.and_then(|offset| record_at_or_after(log, offset));
        let position = record_ref.and_then(|record_ref| RecordPosition::find(log, record_ref));
        // A snapshot has no offsets: the same place in it.
        let position =
            if position.is_none() && !has_moved { self.selected_position() } else { position };
        self.go_to(position.unwrap_or(RecordPosition::batch_start(log.batch_count())));
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        let columns = self.grid.columns.clone();
        let filter = self.filter.clone();
        let names = self.topic_names.clone();

        Some(Box::new(move |ctx, file| {
            file.write_header(columns.iter().map(|column| &column.name))?;

            let mut next = Some(BatchOrder::new(log(ctx)).start());
            while let Some(from) = next {
                let chunk = read_chunk(
                    &ctx.state,
                    &names,
                    from,
                    true,
                    &filter,
                    MAX_BUFFERED_ROWS,
                    file.progress,
                );
                let chunk = chunk.ok_or(io::ErrorKind::Interrupted)?;
                for row in chunk.rows {
                    let (_, cells) = status_and_cells(ctx, names.get(), row, None);
                    file.write_row(&cells.map(|cell| value_of_escaped(&cell)))?;
                }
                next = chunk.resume_at;
            }
            Ok(())
        }))
    }

    fn command_line(&self, ctx: &Context) -> Vec<String> {
        let mut args = vec!["records".to_owned()];
        let shown = self.rows.iter().skip(self.list.top()).take(self.visible_rows.len());
        let origins = shown.filter_map(|row| log(ctx).origin(row.record_ref?));
        let in_log = origins.filter(|origin| !origin.in_snapshot);
        let offsets: Vec<String> = in_log.map(|origin| origin.offset.to_string()).collect();
        if let (Some(first), Some(last)) = (offsets.first(), offsets.last()) {
            args.extend(["--from", first, "--to", last].map(str::to_owned));
        }
        if self.filter.shows_all {
            args.push("-v".to_owned());
        }
        args
    }
}

/// The offset and the time of a record, as `--at` takes them. A record of a snapshot has neither.
pub(crate) fn record_copy_items(record: RecordRef, ctx: &Context) -> Vec<CopyItem> {
    match log(ctx).origin(record) {
        Some(origin) if !origin.in_snapshot => vec![
            CopyItem::new("offset", origin.offset),
            CopyItem::new("time", Rfc3339(origin.time)),
        ],
        _ => Vec::new(),
    }
}
