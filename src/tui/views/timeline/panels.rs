//! The latest events and the lanes as small panels, for the overview. Both lead to the timeline.

use super::lanes::{self, LABEL_WIDTH, NON_BROKER_LINES, TimeWindow};
use super::{READING_LOG, empty_message, event_columns, exact_time, moment_copy_items, short_time};
use crate::tui::data::context::Context;
use crate::tui::keymap::Command;
use crate::tui::theme;
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::views::{Response, Selection, Target, TitleSummary, View, round_duration};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::Grid;

const MAX_EVENTS: usize = 100;

/// The last events up to the moment being shown, in the order of the timeline.
pub(crate) fn open_latest_events() -> Box<dyn View> {
    ListView::open("Latest events", event_columns(), &[], |ctx, _, _| Some(list_latest_events(ctx)))
        .accepting_unknowns()
}

fn list_latest_events(ctx: &Context) -> Listing {
    let history = ctx.history_until_now();
    let mut rows = Vec::new();
    if let Some(history) = history {
        // The history of snapshots that have lost their names always has all of them.
        let now = &ctx.log_position;
        let events = history.top_level_events().rev();
        let past = events.filter(|event| now.is_end || event.start.offset <= now.offset);
        for event in past.take(MAX_EVENTS) {
            let time = short_time(event.start.time, ctx.time_with_obvious_date());
            let row = ListRow::new(history.status(event), [time, history.summary(event)])
                .with_cell_style(0, theme::DIM)
                .with_cell_style(1, if event.is_fold() { theme::DIM } else { theme::TEXT })
                .with_copy_items(moment_copy_items(event.start, history))
                .with_saved_time(0, Some(exact_time(event.start)));
            rows.push(row.with_target(Target::TimelineEvent(event.start.offset)));
        }
    }
    rows.reverse();

    // Without rows or a message the panel is hidden.
    let empty = match history {
        _ if !ctx.has_log_history() => "",
        None => READING_LOG,
        Some(_) if ctx.log_position.is_end => empty_message(ctx),
        Some(_) => "No events up to this moment.",
    };
    Listing { starts_at_end: true, ..Listing::new(rows, empty).with_summary("") }
}

#[derive(Debug, Default)]
struct TimelineStrip {
    max_broker_lanes: usize,
    width: usize,
    height: usize,
    list: ListCursor,
}

pub(crate) fn open_timeline_strip(max_broker_lanes: usize) -> Box<dyn View> {
    Box::new(TimelineStrip { max_broker_lanes, ..TimelineStrip::default() })
}

impl View for TimelineStrip {
    fn title(&self) -> String {
        "Timeline".to_owned()
    }

    fn summary(&self, ctx: &Context) -> Option<TitleSummary> {
        let (first, last) = ctx.event_history.as_ref()?.log_range?;
        Some(TitleSummary::Text(round_duration(last.millis_since(first)).to_string()))
    }

    fn unfiltered_height(&self) -> usize {
        self.height
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        None
    }

    fn handle(&mut self, command: Command, ctx: &Context, _: usize) -> Response {
        if command == Command::Open {
            Response::Go(Target::TimelineEvent(ctx.log_position.offset))
        } else {
            Response::Handled
        }
    }

    fn click(&mut self, (column, _): (usize, usize), _: bool, ctx: &Context) -> Response {
        let event = ctx.event_history.as_ref().and_then(|log| {
            let time = TimeWindow::new(log.log_range?, 0, 0, self.width)
                .column_end_time(column.checked_sub(LABEL_WIDTH)? as isize);
            log.top_level_events().rfind(|event| event.start.time.0 <= time)
        });
        event.map_or(Response::Handled, |event| {
            Response::Go(Target::TimelineEvent(event.start.offset))
        })
    }

    fn update(&mut self, ctx: &Context, (width, _): (usize, usize)) {
        self.width = width;
        // While the log is being read, the room for its lanes is kept free.
        let brokers = match &ctx.event_history {
            Some(log) => log.log_range.map(|_| log.lane_broker_ids.len()),
            None => ctx.has_log_history().then(|| ctx.state.image().cluster().brokers().len()),
        };
        self.height = brokers.map_or(0, |brokers| {
            NON_BROKER_LINES - usize::from(ctx.log_position.is_end)
                + brokers.clamp(1, self.max_broker_lanes)
        });
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        match ctx.event_history.as_ref().and_then(|log| Some((log, log.log_range?))) {
            Some((log, range)) => {
                let cursor = match ctx.log_position.time {
                    Some(time) if !ctx.log_position.is_end => Some(time.0),
                    _ => None,
                };
                lanes::draw(log, TimeWindow::new(range, 0, 0, self.width), cursor, canvas);
                if ctx.is_state_outdated() {
                    canvas.dim_good_states();
                }
            }
            None => Grid::draw_empty(empty_message(ctx), canvas),
        }
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }
}
