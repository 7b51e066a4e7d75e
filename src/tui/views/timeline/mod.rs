//! The timeline: lanes above, and below them the events, which unfold. One cursor moves through
//! both.

mod lanes;
mod lines;
pub(crate) mod outages;
mod panels;
mod queries;

pub(super) use panels::{open_latest_events, open_timeline_strip};

use super::list_view::ListOrTable;
use super::records::record_at;
use super::{
    CustomDetails, Response, Selection, Target, TitleSummary, View, round_duration, split_args,
};
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::{BareTime, Rfc3339, Thousands, counted, escape, zone_label};
use crate::history::{ClusterEvent, PointInTime};
use crate::model::Value;
use crate::model::nodes::EventTime;
use crate::render::time_axis::short_time;
use crate::render::{Page, Row, Tone};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::event_history::{EventHistory, EventRow};
use crate::tui::data::table_file::RowSource;
use crate::tui::data::time_travel::Destination;
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid, GridRow};
use crate::tui::widgets::layout::DetailPlacement;
use crate::tui::widgets::text_filter::Matcher;
use lanes::{LABEL_WIDTH, NON_BROKER_LINES, TimeWindow};
use lines::{Line, can_unfold, list_lines};
use ratatui::layout::Rect;
use ratatui::text::Span;
use std::collections::HashSet;
use std::sync::Arc;

/// The narrowest window, in milliseconds.
const MIN_WINDOW_MS: i64 = 2000;
/// The most steps of an event that its details list.
const MAX_DETAIL_ROWS: usize = 200;
const READING_LOG: &str = "reading the log …";

#[derive(Default)]
struct TimelineView {
    history: Option<Arc<EventHistory>>,
    /// The indexes of the rows whose folding differs from the default: folded, or unfolded where a
    /// filter matches something inside.
    fold_toggled_rows: HashSet<usize>,
    matcher: Matcher,
    /// Reads the texts that the filter searches, and returns the history that has them.
    search_task: Option<Task<Arc<EventHistory>>>,
    /// Whether `lines` ignore the filter, since those texts were not there yet.
    is_filter_pending: bool,
    lines: Vec<Line>,
    /// How many rows there are while nothing is unfolded or filtered.
    top_level_count: usize,
    list: ListCursor,
    grid: Grid,
    visible_rows: Vec<GridRow>,
    /// The cursor's time while it is moved along the lanes, and the line that this selected.
    /// Otherwise the cursor is at the selected event.
    cursor_ms_and_line: Option<(i64, usize)>,
    zoom_level: u32,
    center_ms: i64,
    width: usize,
    /// The lines of the lanes and the rule below them.
    lanes_height: usize,
    /// The offset whose event is to be selected once the events are there.
    offset_to_select: Option<Offset>,
    details: Option<(usize, Arc<CustomDetails>)>,
}

pub(super) fn open() -> Box<dyn View> {
    let grid = Grid::new(event_columns());
    let timeline = Box::new(TimelineView { grid, ..TimelineView::default() });
    ListOrTable::with_queries(timeline, queries::table())
}

fn exact_time(PointInTime { offset, time }: PointInTime) -> EventTime {
    EventTime { offset, time, is_exact: true, after: None }
}

/// A moment as `--at`, `--from` and `--to` take it.
fn moment_copy_items(moment: PointInTime, history: &EventHistory) -> Vec<CopyItem> {
    let time = CopyItem::new("time", Rfc3339(moment.time));
    if history.has_ordinal_offsets {
        return vec![time];
    }
    vec![CopyItem::new("offset", moment.offset), time]
}

fn event_columns() -> Vec<Column> {
    [Column::number("time"), Column::wrapped("event")].map(Column::with_hidden_title).into()
}

/// Why there are no events.
fn empty_message(ctx: &Context) -> &'static str {
    match &ctx.event_history {
        None => READING_LOG,
        Some(history) if history.log_range.is_none() => {
            "A snapshot without a log has no timeline. Open its directory, or :diff OLDER_SNAPSHOT."
        }
        Some(_) => "No events in this log.",
    }
}

impl TimelineView {
    /// For an effect, that of its event.
    fn row_at_line(&self, line: usize) -> Option<&EventRow> {
        self.history.as_ref()?.rows.get(self.lines.get(line)?.row)
    }

    fn cursor_time(&self) -> Option<i64> {
        let moved = self
            .cursor_ms_and_line
            .filter(|(_, line)| *line == self.list.cursor())
            .map(|(time, _)| time);
        moved.or_else(|| Some(self.row_at_line(self.list.cursor())?.start.time.0))
    }

    fn window(&self) -> Option<TimeWindow> {
        Some(TimeWindow::new(
            self.history.as_ref()?.log_range?,
            self.zoom_level,
            self.center_ms,
            self.width,
        ))
    }

    /// Lists the rows that folding and the filter leave, and stays at the selected one or the last
    /// before it.
    fn rebuild_listed_rows(&mut self) {
        let Some(history) = &self.history else { return };
        let selected = self.lines.get(self.list.cursor()).map(|line| (line.row, line.effect));
        self.is_filter_pending = !self.matcher.is_empty() && history.search_texts().is_none();
        self.lines = list_lines(history, &self.matcher, &self.fold_toggled_rows);
        self.list.resize(self.lines.len(), 0);

        let is_up_to_selected = |it: &Line| selected.is_none_or(|last| (it.row, it.effect) <= last);
        self.list.select(self.lines.partition_point(is_up_to_selected).saturating_sub(1));
    }

    fn show_history(&mut self, latest: Option<Arc<EventHistory>>, ctx: &Context) {
        if let (Some(shown), Some(newer)) = (&mut self.history, &latest)
            && !Arc::ptr_eq(shown, newer)
            && shown.has_same_rows(newer)
        {
            // Only durations have grown, so the folds and the cursor stay.
            *shown = newer.clone();
            self.details = None;
            self.rebuild_listed_rows();
        }
        if self.history.as_ref().map(Arc::as_ptr) != latest.as_ref().map(Arc::as_ptr) {
            // Indexes mean nothing in another history. The last event stays the last while the log
            // is followed.
            let is_last = self.list.cursor() + 1 >= self.lines.len();
            let selected = if is_last { None } else { self.row_at_line(self.list.cursor()) };
            self.offset_to_select = self
                .offset_to_select
                .or(selected.map(|row| row.start.offset))
                .or(Some(ctx.log_position.offset));
            self.history = latest;
            self.fold_toggled_rows = HashSet::new();
            self.details = None;
            self.lines = Vec::new();
            self.top_level_count =
                self.history.as_ref().map_or(0, |history| history.top_level_events().count());
            self.rebuild_listed_rows();
        }
    }

    /// With a filter, a newer history has to wait until its texts have been read.
    fn latest_usable_history(&mut self, ctx: &Context) -> Option<Arc<EventHistory>> {
        let Some(latest) = &ctx.event_history else {
            self.search_task = None;
            return None;
        };
        if self.matcher.is_empty() || latest.search_texts().is_some() {
            self.search_task = None;
            return Some(Arc::clone(latest));
        }

        if self.search_task.is_none() {
            let history = Arc::clone(latest);
            self.search_task = Some(ctx.executor.spawn(move |progress| {
                history.read_search_texts(progress)?;
                Some(history)
            }));
        }
        let searchable = take_if_finished(&mut self.search_task);
        searchable.or_else(|| self.history.clone()).or_else(|| Some(Arc::clone(latest)))
    }

    /// Selects the last visible event that passes a test, or else the first.
    fn select_last_event_where(&mut self, predicate: impl Fn(&EventRow) -> bool) {
        let is_match = |line: &usize| {
            self.lines[*line].effect.is_none() && self.row_at_line(*line).is_some_and(&predicate)
        };
        self.list.select((0..self.lines.len()).rfind(is_match).unwrap_or(0));
    }

    /// Selects the last event up to an offset, and opens the folds that hide it.
    fn select_offset(&mut self, offset: Offset) {
        // A filter has opened the folds with a match.
        if let Some(history) = &self.history
            && self.matcher.is_empty()
        {
            self.fold_toggled_rows.extend(history.folds_around(offset));
            self.rebuild_listed_rows();
        }
        self.select_last_event_where(|row| row.start.offset <= offset);
        self.cursor_ms_and_line = None;
    }

    /// Moves the cursor to a column of the lanes, and selects the event that was then the latest.
    fn move_to_column(&mut self, column: isize) -> Option<()> {
        let (first, last) = self.history.as_ref()?.log_range?;
        let time = self.window()?.column_end_time(column).min(last.time.0).max(first.time.0);
        self.select_last_event_where(|row| row.start.time.0 <= time);
        self.cursor_ms_and_line = Some((time, self.list.cursor()));
        Some(())
    }

    fn toggle_fold(&mut self, height: usize) -> Option<()> {
        let history = self.history.as_ref()?;
        let cursor = self.list.cursor();
        // On a row that has nothing inside, fold the event that it belongs to.
        let mut index = self.lines.get(cursor)?.row;
        if !can_unfold(history, index) {
            let mut above = self.lines.get(..cursor)?.iter().rev().map(|line| line.row);
            index = above.find(|above| history.rows[*above].subtree_end > index)?;
        }
        if !self.fold_toggled_rows.remove(&index) {
            self.fold_toggled_rows.insert(index);
        }
        let before = self.lines.len();
        self.rebuild_listed_rows();
        self.list.reveal_lines_below(self.lines.len().saturating_sub(before), height);
        Some(())
    }

    fn grid_row(&self, line: usize, ctx: &Context) -> Option<GridRow> {
        let history = self.history.as_ref()?;
        let Line { row: index, effect, is_unfolded } = *self.lines.get(line)?;
        let row = history.rows.get(index)?;
        let (arrow, text) = match effect {
            Some(effect) => ("  ", history.effects(row).into_iter().nth(effect)?),
            None if is_unfolded => ("▾ ", history.title(row)),
            None if can_unfold(history, index) => ("▸ ", history.summary(row)),
            None => ("  ", history.summary(row)),
        };
        let (time, status, depth) = match effect {
            Some(_) => (String::new(), Status::Plain, row.depth + 1),
            None => {
                let time = short_time(row.start.time, ctx.time_with_obvious_date());
                (time, history.status(row), row.depth)
            }
        };
        let text = Span::styled("  ".repeat(depth) + arrow, theme::DIM)
            + Span::raw(escape(&text).into_owned());
        // At the moment being shown it has not happened yet.
        let is_ahead = row.start.offset > ctx.log_position.offset;
        let style = if is_ahead || row.is_fold() { theme::DIM } else { theme::TEXT };
        Some(GridRow {
            status,
            style,
            cells: vec![Span::styled(time, theme::DIM).into(), text],
            is_hint: false,
        })
    }

    fn build_visible_rows(&mut self, ctx: &Context, height: usize) {
        // The time decides how rows wrap, so its column first fits every row that may be visible.
        let nearby = (self.list.cursor().saturating_sub(height)..).take(2 * height);
        let nearby: Vec<GridRow> = nearby.map_while(|line| self.grid_row(line, ctx)).collect();
        self.grid.widen_to_fit(&nearby);

        let mut list = self.list;
        list.resize_wrapped(self.lines.len(), height, |line| {
            self.grid_row(line, ctx).map_or(1, |row| self.grid.row_height(&row, self.width))
        });
        self.list = list;

        let lines = (list.top()..).take(list.page_height(height));
        self.visible_rows = lines.map_while(|line| self.grid_row(line, ctx)).collect();
    }

    fn event_details(&self, index: usize, ctx: &Context) -> Option<CustomDetails> {
        let history = self.history.as_ref()?;
        let event = history.rows.get(index)?;
        let start = event.start;
        let end = event.end;
        let tone = match history.status(event) {
            Status::Error => Tone::Error,
            Status::Warning => Tone::Warning,
            _ => Tone::Heading,
        };
        let mut page = Page::default();
        page.line(history.title(event), tone);
        let mut effects = history.effects(event);
        effects.truncate(MAX_DETAIL_ROWS);
        let inside = history.rows.get(index + 1..event.subtree_end)?.iter();
        let inside = inside.filter(|row| row.depth == event.depth + 1);
        let mut rows = Vec::new();
        for row in inside.take(MAX_DETAIL_ROWS - effects.len()) {
            let text = history.summary(row);
            if end.millis_since(start) >= 1000 {
                rows.push(Row::new(short_time(row.start.time, Some(start.time)), text));
            } else {
                effects.push(text);
            }
        }
        effects.iter().for_each(|text| page.line(format!("• {text}"), None));
        let until = if end.millis_since(start) < 1000 {
            String::new()
        } else {
            format!(" to {}", short_time(end.time, Some(start.time)))
        };
        let offsets = if end.offset == start.offset {
            start.offset.to_string()
        } else {
            format!("{} to {}", start.offset, end.offset)
        };
        rows.push(Row::new(
            "When",
            format!("{}{until} {}", BareTime(start.time), zone_label(start.time)),
        ));
        if !ctx.log_position.is_ordinal {
            rows.push(Row::new("Offsets", offsets).with_link(format!("@{}", start.offset)));
        }
        let selector = history.event(event).and_then(ClusterEvent::selector_text);
        rows.extend(selector.as_ref().map(|object| Row::new("Object", object).with_link(object)));
        page.rows(rows);
        Some(CustomDetails {
            title: "Event".to_owned(),
            path_or_selector: selector.unwrap_or_default(),
            record: record_at(ctx.state.image().log(), start.offset),
            history_terms: Vec::new(),
            page,
        })
    }
}

impl View for TimelineView {
    fn title(&self) -> String {
        "Timeline".to_owned()
    }

    fn summary(&self, _: &Context) -> Option<TitleSummary> {
        let history = self.history.as_ref()?;
        let window = self.window()?;
        let (first, last) = history.log_range?;
        let events = counted(Thousands(history.event_times_ms.len() as u64), "event", "events");
        let zoom = if self.zoom_level > 0 {
            format!(", zoomed to {}", round_duration(window.length_ms))
        } else {
            String::new()
        };
        let filter = if self.matcher.is_empty() || self.is_filter_pending {
            String::new()
        } else {
            format!(", filtered by {}", escape(self.matcher.text()))
        };
        Some(TitleSummary::Text(format!(
            "{events} in {}{zoom}{filter}",
            round_duration(last.millis_since(first))
        )))
    }

    fn unfiltered_height(&self) -> usize {
        usize::MAX
    }

    fn detail_placement(&self) -> DetailPlacement {
        DetailPlacement::BelowIfTall
    }

    fn own_commands(&self) -> &'static [Command] {
        let commands = &[
            Command::ToggleFold,
            Command::Diff,
            Command::ShowOutages,
            Command::ZoomIn,
            Command::ZoomOut,
            Command::Sort,
        ];
        if self.history.as_ref().is_some_and(|history| history.log_range.is_none()) {
            &[]
        } else {
            commands
        }
    }

    fn enter_key_label(&self) -> &'static str {
        "go there"
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        self.details.as_ref().map(|(_, details)| Selection::Custom(details.clone()))
    }

    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response {
        let event =
            self.row_at_line(self.list.cursor()).map(|row| (row.start.offset, row.end.offset));
        match (command, self.window().zip(self.cursor_time()), event) {
            (Command::Open, Some((_, time)), _) if self.cursor_ms_and_line.is_some() => {
                return Response::Go(Target::OverviewAt(Destination::MomentText(
                    Rfc3339(Timestamp(time)).to_string(),
                )));
            }
            (Command::Open, ..) => {
                if let Some(history) = &self.history
                    && let Some(row) = self.row_at_line(self.list.cursor())
                {
                    let moment = Destination::Offset(history.telling_offset(row));
                    return Response::Go(Target::OverviewAt(moment));
                }
            }
            (Command::Diff, ..) if ctx.mark.is_some() => {
                return Response::Go(Target::Screen(super::ScreenId::Changes));
            }
            (Command::Diff, _, Some((first, last))) => {
                return Response::Go(Target::DiffBetween(first.plus(-1), last));
            }
            (Command::ShowOutages, _, Some((first, last))) => {
                return Response::Go(Target::OutagesBetween(first, last));
            }
            (Command::ToggleFold, ..) => {
                self.toggle_fold(height);
            }
            (Command::Left, Some((window, time)), _) => {
                self.move_to_column(window.column_at(time) as isize - 1);
            }
            (Command::Right, Some((window, time)), _) => {
                self.move_to_column(window.column_at(time) as isize + 1);
            }
            (Command::ZoomIn, Some((window, time)), _) => {
                if window.length_ms >= 2 * MIN_WINDOW_MS {
                    self.zoom_level += 1;
                }
                self.center_ms = time;
            }
            (Command::ZoomOut, Some((_, time)), _) => {
                self.zoom_level = self.zoom_level.saturating_sub(1);
                self.center_ms = time;
            }
            _ if self.list.try_handle_movement(command, height) => self.cursor_ms_and_line = None,
            _ => {}
        }
        Response::Handled
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        let line = self.grid.unwrapped_line(line, &self.visible_rows, &self.list, self.width);
        if line < self.lanes_height {
            column.checked_sub(LABEL_WIDTH).and_then(|column| self.move_to_column(column as isize));
        } else if self.list.try_select_screen_line(line) {
            self.cursor_ms_and_line = None;
        }
        if double { self.handle(Command::Open, ctx, 1) } else { Response::Handled }
    }

    fn update(&mut self, ctx: &Context, (width, height): (usize, usize)) {
        let latest = self.latest_usable_history(ctx);
        self.show_history(latest, ctx);
        if self.is_filter_pending && self.history.iter().any(|it| it.search_texts().is_some()) {
            self.rebuild_listed_rows();
        }
        if let Some(offset) = self.offset_to_select.take_if(|_| self.history.is_some()) {
            self.select_offset(offset);
        }
        self.width = width;
        self.cursor_ms_and_line =
            self.cursor_ms_and_line.filter(|(_, line)| *line == self.list.cursor());
        if let Some((_, time)) =
            self.window().zip(self.cursor_time()).filter(|(window, time)| !window.contains(*time))
        {
            self.center_ms = time;
        }
        let history =
            self.history.as_ref().filter(|history| history.log_range.is_some() && height >= 8);
        // The lanes also get the room that a short list of events leaves.
        let room = (height * 11 / 20)
            .max(height.saturating_sub(self.lines.len().max(self.top_level_count) + 1));
        self.lanes_height = history
            .map_or(0, |history| room.min(NON_BROKER_LINES + history.lane_broker_ids.len() + 1));
        self.list.header_lines = self.lanes_height;
        self.build_visible_rows(ctx, height);
        let index = self.lines.get(self.list.cursor()).map(|line| line.row);
        if index != self.details.as_ref().map(|(index, _)| *index) {
            self.details =
                index.and_then(|index| Some((index, Arc::new(self.event_details(index, ctx)?))));
        }
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        let area = canvas.area;
        let focus = canvas.focus;
        let upper = (self.lanes_height as u16).min(area.height);
        if let (Some(history), Some(window), 1..) = (&self.history, self.window(), upper) {
            let lanes = Rect { height: upper - 1, ..area };
            lanes::draw(
                history,
                window,
                self.cursor_time(),
                &mut Canvas { buffer: canvas.buffer, area: lanes, focus },
            );
            let mut writer = canvas.line_writer(usize::from(upper - 1));
            let legend = " ━ up  · stopped  × down  ? unknown ─";
            writer.write_right(if writer.remaining_width() > 60 { legend } else { "" }, theme::DIM);
            writer.write(&"─".repeat(writer.remaining_width()), theme::DIM);
        }
        let area = Rect { y: area.y + upper, height: area.height - upper, ..area };
        let mut lower = Canvas { buffer: canvas.buffer, area, focus };
        if !self.visible_rows.is_empty() {
            self.grid.draw(&self.visible_rows, &self.list, &mut lower);
        } else {
            Grid::draw_empty(empty_message(ctx), &mut lower);
        }
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn is_loaded(&self) -> bool {
        self.history.is_some() && !self.is_filter_pending
    }

    fn progress_percent(&self) -> Option<usize> {
        self.search_task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.matcher)
    }

    fn set_filter(&mut self, text: &str) {
        self.matcher = Matcher::new(text);
        self.fold_toggled_rows.clear();
        self.rebuild_listed_rows();
    }

    fn select_target(&mut self, target: &Target, _: &Context) {
        if let Target::TimelineEvent(offset) = target {
            self.set_filter("");
            self.offset_to_select = Some(*offset);
        }
    }

    fn on_state_changed(&mut self, ctx: &Context) {
        // A history with secrets, or of other files, must not fill the wait for the next one.
        if ctx.event_history.is_none() {
            self.search_task = None;
            self.show_history(None, ctx);
        }
        // The handle of its record belongs to the old state.
        self.details = None;
    }

    fn copy_items(&self) -> Vec<CopyItem> {
        let Some(row) = self.row_at_line(self.list.cursor()) else { return Vec::new() };
        self.history.as_ref().map_or_else(Vec::new, |history| moment_copy_items(row.start, history))
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        let history = self.history.clone()?;
        let listed = self.lines.clone();

        Some(Box::new(move |_, file| {
            file.write_header(["time", "offset", "object", "event"])?;

            let mut rows = Vec::new();
            // The text of an event includes its effects.
            for line in listed.iter().filter(|line| line.effect.is_none()) {
                // The events of an open fold are listed themselves.
                if !(line.is_unfolded && history.rows[line.row].is_fold()) {
                    rows.extend(history.without_folds(line.row));
                }
            }

            for event in rows {
                let selector = history.event(event).and_then(ClusterEvent::selector_text);
                let offset = Value::Int(event.start.offset.0);
                file.write_row(&[
                    Value::Text(Rfc3339(event.start.time).to_string()),
                    if history.has_ordinal_offsets { Value::Null } else { offset },
                    selector.map_or(Value::Null, Value::Text),
                    Value::Text(history.summary(event)),
                ])?;
            }
            Ok(())
        }))
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("history")
    }
}
