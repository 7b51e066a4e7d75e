//! The overview's panels of time: the latest events, and the lanes. Both lead to the timeline.

use super::lanes::{self, FIXED_LINES, LABEL_WIDTH, Window};
use super::{empty_message, event_time};
use crate::tui::data::context::Context;
use crate::tui::keys::Command;
use crate::tui::task::TaskProgress;
use crate::tui::theme;
use crate::tui::views::listing::{ListRow, ListView, Listing, RowSource};
use crate::tui::views::{Response, Selection, Target, View, round_duration, split_args};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid};

const MAX_EVENTS: usize = 100;
const MAX_BROKER_LANES: usize = 6;

#[derive(Debug)]
struct LatestEvents;

/// The events up to the moment being shown, newest first.
pub(crate) fn open_latest(context: &Context) -> Box<dyn View> {
    ListView::open(LatestEvents, context)
}

impl RowSource for LatestEvents {
    fn title(&self) -> String {
        "Latest events".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::number(""), Column::text("")]
    }

    fn load(&self, context: &Context, _: bool, _: &TaskProgress) -> Option<Listing> {
        let events = context.events.iter().flat_map(|log| log.top_level().rev());
        let rows = events.filter(|(_, event)| event.start.offset <= context.moment.offset).take(MAX_EVENTS).map(
            |(_, event)| {
                let row =
                    ListRow::new(event.status, [&event_time(event.start.time, context.moment.time), &event.summary]);
                row.styled(0, theme::DIM).with_target(Target::Event(event.start.offset))
            },
        );
        Some(Listing::new(rows.collect(), empty_message(context)).with_summary(""))
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("history")
    }
}

#[derive(Debug, Default)]
struct TimelineStrip {
    width: usize,
    height: usize,
    list: ListCursor,
}

pub(crate) fn open_strip() -> Box<dyn View> {
    Box::new(TimelineStrip::default())
}

impl View for TimelineStrip {
    fn title(&self) -> String {
        "Timeline".to_owned()
    }

    fn summary(&self, context: &Context) -> Option<String> {
        let (first, last) = context.events.as_ref()?.range?;
        Some(round_duration(last.millis_since(first)).to_string())
    }

    fn height(&self) -> usize {
        self.height
    }

    fn selected(&self, _: &Context) -> Option<Selection> {
        None
    }

    fn handle(&mut self, command: Command, context: &Context, _: usize) -> Response {
        if command == Command::Open { Response::Go(Target::Event(context.moment.offset)) } else { Response::Handled }
    }

    fn click(&mut self, (column, _): (usize, usize), _: bool, context: &Context) -> Response {
        let event = context.events.as_ref().and_then(|log| {
            let time = Window::new(log.range?, 0, 0, self.width).time(column.checked_sub(LABEL_WIDTH)? as isize);
            log.top_level().rfind(|(_, event)| event.start.time.0 <= time)
        });
        event.map_or(Response::Handled, |(_, event)| Response::Go(Target::Event(event.start.offset)))
    }

    fn update(&mut self, context: &Context, (width, _): (usize, usize)) {
        self.width = width;
        // While the log is being read, the room for its lanes is kept free.
        let brokers = match &context.events {
            Some(log) => log.range.map(|_| log.brokers.len()),
            None => Some(context.state.image().cluster().brokers().len()),
        };
        self.height = brokers
            .map_or(1, |brokers| FIXED_LINES - usize::from(context.moment.is_end) + brokers.clamp(1, MAX_BROKER_LANES));
    }

    fn draw(&self, context: &Context, canvas: &mut Canvas<'_>) {
        match context.events.as_ref().and_then(|log| Some((log, log.range?))) {
            Some((log, range)) => {
                let cursor = context.moment.time.filter(|_| !context.moment.is_end).map(|time| time.0);
                lanes::draw(log, Window::new(range, 0, 0, self.width), cursor, canvas);
            }
            None => Grid::draw_empty(empty_message(context), canvas),
        }
    }

    fn reload(&mut self, _: &Context) {}

    fn command_line(&self, _: &Context) -> Vec<String> {
        split_args("history")
    }

    fn list(&self) -> &ListCursor {
        &self.list
    }

    fn list_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }
}
