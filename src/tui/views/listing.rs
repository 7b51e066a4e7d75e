//! A list of computed rows. Implement [`Source`] to get columns, filtering, details and navigation.

use super::grid::{Cells, Column, Grid};
use super::{About, Object, Step, Target, View};
use crate::page::Page;
use crate::text::{Thousands, escape};
use crate::tree::Node;
use crate::tui::keys::Command;
use crate::tui::layout::Placement;
use crate::tui::list::List;
use crate::tui::matcher::Matcher;
use crate::tui::pen::Canvas;
use crate::tui::theme::Status;
use crate::tui::work::{Task, Watch, take_result};
use crate::tui::world::World;
use ratatui::text::Line;
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    pub(super) cells: Cells,
    /// What the details show.
    object: Option<Object>,
    /// Where Enter leads, if not to the details.
    target: Option<Target>,
}

impl Row {
    /// Escapes the texts.
    pub(super) fn new(status: Status, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let cells = texts.into_iter().map(|text| Line::from(escape(text.as_ref()).into_owned())).collect();
        Self { cells: Cells { status, cells, ..Cells::default() }, ..Self::default() }
    }

    /// Styles the cell of a column.
    pub(super) fn styled(mut self, column: usize, style: ratatui::style::Style) -> Self {
        if let Some(cell) = self.cells.cells.get_mut(column) {
            cell.spans.iter_mut().for_each(|span| span.style = style);
        }
        self
    }

    pub(super) fn with_node(self, node: Node) -> Self {
        Self { object: Some(Object::Node(node)), ..self }
    }

    /// Adds details under a title; `node` is the object that they are about, if it exists.
    pub(super) fn with_details(self, title: impl Into<String>, page: Page, node: Option<(&Node, &World)>) -> Self {
        let path = node.map(|(node, world)| world.tree().path(node)).unwrap_or_default();
        let record = node.and_then(|(node, world)| world.tree().record(node));
        Self { object: Some(Object::About(Arc::new(About { title: title.into(), path, record, page }))), ..self }
    }

    pub(super) fn leading_to(self, target: Target) -> Self {
        Self { target: Some(target), ..self }
    }

    fn texts(&self) -> impl Iterator<Item = &str> {
        self.cells.cells.iter().flatten().map(|span| &*span.content)
    }
}

/// What a source computed.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub(super) rows: Vec<Row>,
    /// Follows the title in place of the number of rows. Raw.
    pub(super) summary: Option<String>,
    /// Shown if there are no rows. Raw.
    pub(super) empty: String,
}

impl Listing {
    pub(super) fn new(rows: Vec<Row>, empty: impl Into<String>) -> Self {
        Self { rows, summary: None, empty: empty.into() }
    }

    pub(super) fn with_summary(self, summary: impl Into<String>) -> Self {
        Self { summary: Some(summary.into()), ..self }
    }
}

/// Computes the rows of a list.
pub(super) trait Source: std::fmt::Debug + Send + Sync {
    /// Escaped.
    fn title(&self) -> String;

    fn columns(&self) -> Vec<Column>;

    /// Runs in the background, and again when the world gains a background result. `all` is whether the user asked
    /// for the rows that are usually hidden. None if canceled.
    fn load(&self, world: &World, all: bool, watch: &Watch) -> Option<Listing>;

    /// The closest equivalent command, without PATH.
    fn command_line(&self, world: &World) -> Vec<String>;

    /// Includes [`Command::All`] if there are hidden rows.
    fn offers(&self) -> &'static [Command] {
        &[]
    }

    fn placement(&self) -> Placement {
        Placement::Below
    }
}

#[derive(Debug)]
pub(super) struct ListView {
    source: Arc<dyn Source>,
    all: bool,
    listing: Listing,
    task: Option<Task<Listing>>,
    /// Whether the rows are those of another state, or not there yet.
    is_stale: bool,
    /// The revision of the world that the task was started for.
    revision: usize,
    matcher: Matcher,
    /// The indexes of the rows that match the filter.
    shown: Vec<usize>,
    /// The path of the row to select once the rows are there.
    wanted: Option<String>,
    grid: Grid,
    list: List,
}

impl ListView {
    /// Starts computing the rows.
    pub(super) fn open(source: impl Source + 'static, world: &World) -> Box<dyn View> {
        let grid = Grid::new(source.columns());
        let mut view = Self {
            source: Arc::new(source),
            all: false,
            listing: Listing::default(),
            task: None,
            is_stale: true,
            revision: 0,
            matcher: Matcher::default(),
            shown: Vec::new(),
            wanted: None,
            list: List::under(grid.header_height()),
            grid,
        };
        view.start(world);
        Box::new(view)
    }

    fn start(&mut self, world: &World) {
        // A filter also searches the rows that are usually hidden.
        let (source, shared, all) = (self.source.clone(), world.clone(), self.all || !self.matcher.is_empty());
        self.revision = world.revision;
        self.task = Some(world.work.start(move |watch| source.load(&shared, all, watch)));
    }

    fn row(&self, line: usize) -> Option<&Row> {
        self.listing.rows.get(*self.shown.get(line)?)
    }

    /// Applies the filter, and selects the row whose first cell is `subject` if there is one.
    fn apply_filter(&mut self, subject: Option<Line<'static>>) {
        let rows = self.listing.rows.iter().enumerate();
        self.shown = rows.filter(|(_, row)| self.matcher.keeps(row.texts())).map(|(index, _)| index).collect();
        self.list.fit(self.shown.len(), 0);
        let is_same = |line: &usize| self.row(*line).is_some_and(|row| row.cells.cells.first() == subject.as_ref());
        let found = std::iter::once(self.list.cursor()).chain(0..self.shown.len()).find(is_same);
        self.list.select(found.unwrap_or(0));
    }

    fn selected_subject(&self) -> Option<Line<'static>> {
        self.row(self.list.cursor())?.cells.cells.first().cloned()
    }
}

impl View for ListView {
    fn title(&self) -> String {
        self.source.title()
    }

    fn summary(&self, _: &World) -> Option<String> {
        let all = Thousands(self.listing.rows.len() as u64);
        match &self.listing.summary {
            _ if self.is_stale => None,
            summary if !self.matcher.is_empty() => {
                // The summary may say that the rows are incomplete.
                let summary = summary.iter().filter(|text| !text.is_empty()).map(|text| format!(" · {text}"));
                let text = format!(
                    "{} of {all} with {}{}",
                    self.shown.len(),
                    self.matcher.text(),
                    summary.collect::<String>()
                );
                Some(escape(&text).into_owned())
            }
            Some(summary) => Some(escape(summary).into_owned()).filter(|summary| !summary.is_empty()),
            None => Some(all.to_string()),
        }
    }

    fn height(&self) -> usize {
        match self.listing.rows.len() {
            0 => usize::from(!self.listing.empty.is_empty()),
            rows => rows + self.grid.header_height(),
        }
    }

    fn placement(&self) -> Placement {
        self.source.placement()
    }

    fn offers(&self) -> &'static [Command] {
        self.source.offers()
    }

    fn selected(&self, _: &World) -> Option<Object> {
        self.row(self.list.cursor()).filter(|_| !self.is_stale)?.object.clone()
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match (command, self.row(self.list.cursor())) {
            (Command::Open, Some(Row { target: Some(target), .. })) => return Step::Go(target.clone()),
            (Command::Open, Some(Row { object: Some(_), .. })) => return Step::Go(Target::Details),
            (Command::All | Command::Open, _) if self.offers().contains(&Command::All) => {
                self.all = !self.all;
                self.reload(world);
            }
            (Command::Left | Command::Right, _) => self.grid.scroll(command == Command::Right),
            _ => drop(self.list.go(command, height)),
        }
        Step::Stay
    }

    fn update(&mut self, world: &World, (_, height): (usize, usize)) {
        if self.revision != world.revision {
            self.start(world);
        }
        if let Some(listing) = take_result(&mut self.task) {
            let subject = self.selected_subject();
            (self.listing, self.is_stale) = (listing, false);
            self.grid.shrink();
            self.apply_filter(subject);
        }
        if let Some(path) = self.wanted.take_if(|_| !self.is_stale) {
            let is_wanted = |line: &usize| match self.row(*line).and_then(|row| row.object.as_ref()) {
                Some(Object::About(about)) => about.path == path,
                _ => false,
            };
            self.list.select((0..self.shown.len()).find(is_wanted).unwrap_or(0));
        }
        self.list.fit(self.shown.len(), height);
        let visible = self.shown.iter().skip(self.list.top()).take(height);
        self.grid.measure(visible.filter_map(|index| Some(&self.listing.rows.get(*index)?.cells)));
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        match (self.shown.is_empty(), self.listing.rows.is_empty()) {
            (false, _) => {
                let rows = (self.list.top()..).map_while(|line| Some(&self.row(line)?.cells));
                self.grid.draw(rows, &self.list, canvas);
            }
            _ if self.is_stale => Grid::draw_empty("reading …", canvas),
            (true, true) => Grid::draw_empty(&escape(&self.listing.empty), canvas),
            (true, false) => Grid::draw_empty("no match", canvas),
        }
    }

    fn list(&self) -> &List {
        &self.list
    }

    fn list_mut(&mut self) -> &mut List {
        &mut self.list
    }

    fn has_rows(&self) -> bool {
        !self.is_stale
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.matcher)
    }

    fn set_filter(&mut self, text: &str, world: &World) {
        let was_empty = std::mem::replace(&mut self.matcher, Matcher::new(text)).is_empty();
        if was_empty != self.matcher.is_empty() && !self.all && self.offers().contains(&Command::All) {
            self.reload(world);
        }
        self.apply_filter(self.selected_subject());
    }

    fn reveal(&mut self, object: &Object, world: &World) -> bool {
        if let Object::Node(node) = object {
            self.wanted = Some(world.tree().path(node));
        }
        true
    }

    fn reload(&mut self, world: &World) {
        self.is_stale = true;
        self.start(world);
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        self.source.command_line(world)
    }
}
