//! The overview's panels of time: the latest events, and the lanes. Both lead to the timeline.

use super::super::grid::{Column, Grid};
use super::super::listing::{ListView, Listing, Row, Source};
use super::super::{Object, Step, Target, View, arguments, rounded};
use super::lanes::{self, FIXED, LABEL, Window};
use super::{event_time, why_empty};
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme;
use crate::tui::work::Watch;
use crate::tui::world::World;

const MAX_EVENTS: usize = 100;
const MAX_BROKER_LANES: usize = 6;

#[derive(Debug)]
struct Latest;

/// The events up to the moment being shown, newest first.
pub(in crate::tui::views) fn open_latest(world: &World) -> Box<dyn View> {
    ListView::open(Latest, world)
}

impl Source for Latest {
    fn title(&self) -> String {
        "Latest events".to_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::number(""), Column::text("")]
    }

    fn load(&self, world: &World, _: bool, _: &Watch) -> Option<Listing> {
        let events = world.events.iter().flat_map(|log| log.top_level().rev());
        let rows =
            events.filter(|(_, event)| event.start.offset <= world.here.offset).take(MAX_EVENTS).map(|(_, event)| {
                let row = Row::new(event.status, [&event_time(event.start.time, world.here.time), &event.summary]);
                row.styled(0, theme::DIM).leading_to(Target::Event(event.start.offset))
            });
        Some(Listing::new(rows.collect(), why_empty(world)).with_summary(""))
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        arguments("history")
    }
}

#[derive(Debug, Default)]
struct Strip {
    width: usize,
    height: usize,
    list: List,
}

pub(in crate::tui::views) fn open_strip() -> Box<dyn View> {
    Box::new(Strip::default())
}

impl View for Strip {
    fn title(&self) -> String {
        "Timeline".to_owned()
    }

    fn summary(&self, world: &World) -> Option<String> {
        let (first, last) = world.events.as_ref()?.range?;
        Some(rounded(last.since(first)).to_string())
    }

    fn height(&self) -> usize {
        self.height
    }

    fn selected(&self, _: &World) -> Option<Object> {
        None
    }

    fn act(&mut self, command: Command, world: &World, _: usize) -> Step {
        if command == Command::Open { Step::Go(Target::Event(world.here.offset)) } else { Step::Stay }
    }

    fn click(&mut self, (column, _): (usize, usize), _: bool, world: &World) -> Step {
        let event = world.events.as_ref().and_then(|log| {
            let time = Window::new(log.range?, 0, 0, self.width).time(column.checked_sub(LABEL)? as isize);
            log.top_level().rfind(|(_, event)| event.start.time.0 <= time)
        });
        event.map_or(Step::Stay, |(_, event)| Step::Go(Target::Event(event.start.offset)))
    }

    fn update(&mut self, world: &World, (width, _): (usize, usize)) {
        self.width = width;
        // While the log is being read, the room for its lanes is kept free.
        let brokers = match &world.events {
            Some(log) => log.range.map(|_| log.brokers.len()),
            None => Some(world.state.image().cluster().brokers().len()),
        };
        self.height =
            brokers.map_or(1, |brokers| FIXED - usize::from(world.here.is_end) + brokers.clamp(1, MAX_BROKER_LANES));
    }

    fn draw(&self, world: &World, canvas: &mut Canvas<'_>) {
        match world.events.as_ref().and_then(|log| Some((log, log.range?))) {
            Some((log, range)) => {
                let cursor = world.here.time.filter(|_| !world.here.is_end).map(|time| time.0);
                lanes::draw(log, Window::new(range, 0, 0, self.width), cursor, canvas);
            }
            None => Grid::draw_empty(why_empty(world), canvas),
        }
    }

    fn reload(&mut self, _: &World) {}

    fn command_line(&self, _: &World) -> Vec<String> {
        arguments("history")
    }

    fn list(&self) -> &List {
        &self.list
    }

    fn list_mut(&mut self) -> &mut List {
        &mut self.list
    }
}
