//! The history of an object, newest first. It is read in the background, from the earliest available state.

use crate::history::{Bounds, Event, History};
use crate::ids::Offset;
use crate::log::{Base, Log, Options};
use crate::model::Query;
use crate::page::{Line, Page};
use crate::text::Thousands;
use crate::tree::Secrets;
use crate::tui::fit::folded;
use crate::tui::keys::{Command, moved};
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, Watch, answer};
use crate::tui::world::World;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most changes that are kept: the last ones.
const KEPT: usize = 10_000;

/// The kept events, newest first, each with its log offset (None in a snapshot); and the total count.
type Found = (Vec<(Option<Offset>, Page)>, usize);

#[derive(Debug, Default)]
pub(super) struct Changes {
    task: Option<Task<Found>>,
    found: Option<Found>,
    width: usize,
    lines: Vec<(Option<Offset>, Line)>,
    list: List,
}

impl Changes {
    /// Begins to read the history of an object.
    pub(super) fn of(query: Query, world: &World) -> Self {
        let (state, secrets) = (world.state.clone(), world.secrets);
        let options = Options { base: Base::History, at: None, follow: false, ..world.options.clone() };
        let work = move |watch: &Watch| {
            let here = state.image().log();
            let log = match here.is_earliest() && !here.has_unread_deleted_files() {
                true => Arc::new(here.up_to(None)),
                false => Log::open(here.path(), &options).map_or_else(|_| here.clone(), Arc::new),
            };
            read(&log, query, secrets, watch)
        };
        Self { task: Some(world.work.start(work)), ..Self::default() }
    }

    /// `12`, or how far it is.
    pub(super) fn count(&self) -> Option<String> {
        match (&self.task, &self.found) {
            (Some(task), _) => Some(format!("… {}%", task.percent())),
            (None, Some((events, all))) if events.len() < *all => {
                Some(format!("the last {} of {}", Thousands(events.len() as u64), Thousands(*all as u64)))
            }
            (None, Some((_, all))) => Some(Thousands(*all as u64).to_string()),
            (None, None) => None,
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.task.is_some()
    }

    /// The offset of the record that made the selected change.
    pub(super) fn chosen(&self) -> Option<Offset> {
        self.lines.get(self.list.cursor())?.0
    }

    /// Handles a command. Returns whether it was used.
    pub(super) fn act(&mut self, command: Command, height: usize) -> bool {
        let by = moved(command, height);
        self.list.step(by.unwrap_or(0));
        by.is_some()
    }

    pub(super) fn click(&mut self, line: usize) {
        self.list.choose_line(line);
    }

    /// Takes the answer when it is there, and wraps it to a width.
    pub(super) fn fit(&mut self, (width, height): (usize, usize)) {
        if let Some(found) = answer(&mut self.task) {
            self.found = Some(found);
            self.width = 0;
        }
        if width != self.width {
            self.width = width;
            let lines = self.found.iter().flat_map(|(events, _)| events).flat_map(|(offset, page)| {
                let lines = page.lines(Some(width)).into_iter().flat_map(move |line| folded(line, width));
                lines.map(|line| (*offset, line))
            });
            self.lines = lines.collect();
        }
        self.list.settle(self.lines.len(), height);
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        canvas.page(self.lines.iter().skip(self.list.top()).map(|(_, line)| line));
        if self.lines.is_empty() {
            let words = match self.task {
                Some(_) => "reading the log from its beginning …",
                None => "no record mentions it",
            };
            let faint = canvas.style(Role::Faint);
            canvas.line(0).write(words, faint);
        } else {
            canvas.choose(self.list.cursor().saturating_sub(self.list.top()));
        }
    }
}

/// The changes of an object in a log. None if canceled.
fn read(log: &Arc<Log>, query: Query, secrets: Secrets, watch: &Watch) -> Option<Found> {
    let mut events = VecDeque::new();
    let mut all = 0usize;
    let history = History::new(log, query, Bounds::default(), |event: &Event<'_>| {
        all = all.saturating_add(1);
        if events.len() >= KEPT {
            events.pop_front();
        }
        let mut page = Page::default();
        page.event(event, secrets == Secrets::Revealed, false);
        let in_log = event.origin.as_ref().is_some_and(|origin| !origin.in_checkpoint);
        events.push_back((in_log.then_some(event.offset), page));
    });
    drop(history.alone().read(log, watch)?);
    Some((events.into_iter().rev().collect(), all))
}
