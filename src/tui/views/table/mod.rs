//! One view for all kinds of rows: the columns of `kraftlens list`, filtered while one types, sorted by any
//! column. Rows are handles; only those on the screen have texts.

mod columns;
mod filter;
mod rows;

use super::grid;
use super::{Object, Step, View};
use crate::ids::Uuid;
use crate::model::{Field, Form, Id, Kind, Line as Text};
use crate::table::Row;
use crate::text::{Thousands, escape};
use crate::tree::Sign;
use crate::tree::{Node, quote};
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme::Role;
use crate::tui::work::{Task, answer};
use crate::tui::world::World;
use columns::{Columns, sorted_by};
use filter::Typed;
use rows::Found;

/// The part of a table that was drilled into.
#[derive(Clone, Debug)]
pub(in crate::tui) struct Scope {
    /// Escaped.
    crumb: String,
    /// The rows, as `--where` takes them.
    test: String,
    /// The topic whose partitions they are: they are contiguous and need no search.
    topic: Option<Uuid>,
}

/// A row on the screen.
#[derive(Debug)]
struct Line {
    sign: Option<Sign>,
    /// Whether the last step changed it.
    changed: bool,
    cells: Vec<String>,
}

/// The selection to restore in another state. It is kept by path, which survives recreating a topic.
#[derive(Clone, Debug)]
struct Kept {
    path: String,
    /// The fallback cursor position.
    place: usize,
}

#[derive(Debug)]
pub(in crate::tui) struct TableView {
    /// The tables of the view, of which this is one.
    kinds: &'static [Kind],
    kind: Kind,
    scope: Option<Scope>,
    typed: Typed,
    columns: Columns,
    found: Option<Found>,
    task: Option<Task<Found>>,
    list: List,
    /// The row to stay at while a filter is typed.
    anchor: Option<Row>,
    /// What to stay at in another state.
    kept: Option<Kept>,
    /// Whether the first row is to be selected, whichever that will be.
    at_top: bool,
    lines: Vec<Line>,
}

impl TableView {
    /// The first of several tables.
    pub(in crate::tui) fn open(kinds: &'static [Kind], world: &World) -> Box<dyn View> {
        let kind = kinds.first().copied().unwrap_or(Kind::File);
        Box::new(Self::new(kinds, kind, None, world))
    }

    /// The rows of a kind that pass a test, under a name of their own.
    pub(in crate::tui) fn of(kinds: &'static [Kind], crumb: &str, test: &str, world: &World) -> Box<dyn View> {
        let scope = Scope { crumb: crumb.to_owned(), test: test.to_owned(), topic: None };
        let kind = kinds.first().copied().unwrap_or(Kind::File);
        Box::new(Self::new(kinds, kind, Some(scope), world))
    }

    /// The partitions of a topic.
    pub(in crate::tui) fn of_topic(id: Uuid, world: &World) -> Box<dyn View> {
        let topic = world.state.image().topics().by_id(id);
        let name = topic.map_or("", |topic| topic.name());
        let scope =
            Scope { crumb: escape(&quote(name)).into_owned(), test: format!("topicId = {id}"), topic: Some(id) };
        let kinds = &[Kind::Partition];
        Box::new(Self::new(kinds, Kind::Partition, Some(scope), world))
    }

    fn new(kinds: &'static [Kind], kind: Kind, scope: Option<Scope>, world: &World) -> Self {
        let mut view = Self {
            kinds,
            kind,
            columns: Columns::usual(kind, is_one_topic(scope.as_ref())),
            scope,
            typed: Typed::default(),
            found: None,
            task: None,
            list: List::under(1),
            anchor: None,
            kept: None,
            at_top: false,
            lines: Vec::new(),
        };
        view.search(world);
        view
    }

    /// What the selected row contains.
    fn enter(&self, world: &World) -> Step {
        match self.node(self.list.cursor(), world) {
            Some(Node::Topic(_, id)) => Step::Into(Self::of_topic(id, world)),
            Some(Node::Object(Id::Broker(id))) => {
                let (crumb, test) = (format!("on broker {id}"), format!("{id} in replicas"));
                Step::Into(Self::of(&[Kind::Partition], &crumb, &test, world))
            }
            Some(_) => Step::Detail,
            None => Step::Stay,
        }
    }

    /// The texts of the rows on the screen.
    fn read_lines(&mut self, world: &World, height: usize) {
        let top = self.list.top();
        let end = top.saturating_add(height).min(self.len());
        let rows: Vec<Row> = (top..end).filter_map(|at| self.row(at)).collect();
        let Some(found) = &self.found else {
            return;
        };
        let columns: Vec<_> = self.columns.iter().collect();
        let tree = world.tree();
        self.lines = found.sheet.with_dependent(|_, table| {
            let mut cursor = table.cursor();
            let line = |row| {
                let object = cursor.at(row)?;
                let node = tree.node(object.id().clone());
                let cell = |field: &&Field| {
                    let mut cell = String::new();
                    field.write(object, Some(table.derived()), &mut Text::new(&mut cell, Form::Cell, table.reveals()));
                    cell
                };
                Some(Line {
                    changed: world.changed.contains(&node),
                    sign: world.sign(&tree.note(&node)),
                    cells: columns.iter().map(cell).collect(),
                })
            };
            rows.into_iter().filter_map(line).collect()
        });
        let cells = self.lines.iter().map(|line| line.cells.as_slice());
        self.columns.grow(cells);
    }
}

fn is_one_topic(scope: Option<&Scope>) -> bool {
    scope.is_some_and(|scope| scope.topic.is_some())
}

impl View for TableView {
    fn offers(&self) -> &'static [Command] {
        match self.kind {
            Kind::Topic | Kind::Broker => &[Command::Configs, Command::Sort, Command::All],
            _ => &[Command::Sort, Command::All],
        }
    }

    fn crumb(&self, _: &World) -> String {
        match &self.scope {
            Some(scope) => scope.crumb.clone(),
            None => self.kind.plural().to_owned(),
        }
    }

    fn count(&self, _: &World) -> Option<String> {
        let found = self.found.as_ref()?;
        let count = |n: usize| Thousands(n as u64).to_string();
        let mut words = count(self.len());
        if self.typed.is_on() {
            words = format!("{words} of {} {}", count(found.all), self.typed.words());
        } else if self.scope.is_some() {
            words = format!("{words} {}", self.kind.plural());
        }
        let others: Vec<&str> =
            self.kinds.iter().filter(|kind| **kind != self.kind).map(|kind| kind.plural()).collect();
        match others.is_empty() {
            true => Some(words),
            false => Some(format!("{words} ─ again for {}", others.join(", "))),
        }
    }

    fn chosen(&self, world: &World) -> Option<Object> {
        self.node(self.list.cursor(), world).map(Object::Node)
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open => return self.enter(world),
            Command::Back if self.typed.is_on() => self.set_filter("", world),
            Command::Back => return Step::Back,
            Command::Left => self.columns.scroll(-1),
            Command::Right => self.columns.scroll(1),
            Command::All => self.columns.toggle_all(self.kind, is_one_topic(self.scope.as_ref())),
            _ => {
                self.list.go(command, height);
            }
        }
        Step::Stay
    }

    fn settle(&mut self, world: &World, (width, height): (usize, usize)) {
        self.columns.width = width;
        if let Some(found) = answer(&mut self.task) {
            self.take(found, world);
        }
        self.list.settle(self.len(), height);
        // The first line has the names of the columns.
        self.read_lines(world, height.saturating_sub(1));
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        let lines = self.lines.iter().map(|line| grid::Line {
            sign: line.sign,
            cells: &line.cells,
            role: if line.changed { Role::Changed } else { Role::Text },
        });
        let chosen = self.list.cursor().saturating_sub(self.list.top());
        grid::draw(&self.columns.heads(), lines, chosen, canvas);
        if self.lines.is_empty() && self.found.is_some() {
            grid::none("none", canvas);
        }
    }

    fn list(&self) -> Option<&List> {
        Some(&self.list)
    }

    fn list_mut(&mut self) -> Option<&mut List> {
        Some(&mut self.list)
    }

    fn columns(&self) -> Vec<String> {
        self.columns.titles()
    }

    /// Stays at the top unless the user has moved the cursor.
    fn sort(&mut self, place: usize, world: &World) {
        self.columns.sort(place);
        self.at_top = self.list.cursor() == 0;
        self.search(world);
    }

    fn next_table(&mut self, world: &World) {
        let mut kinds = self.kinds.iter().cycle().skip_while(|kind| **kind != self.kind);
        if let Some(kind) = kinds.nth(1).filter(|_| self.kinds.len() > 1) {
            *self = Self::new(self.kinds, *kind, None, world);
        }
    }

    fn has_rows(&self) -> bool {
        self.found.is_some() && self.task.is_none()
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, world: &World) -> Step {
        if line == 0 {
            if let Some(place) = grid::at(&self.columns.heads(), column) {
                self.sort(place, world);
            }
            return Step::Stay;
        }
        let inside = self.list.choose_line(line);
        if inside && double { self.enter(world) } else { Step::Stay }
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&str> {
        Some(self.typed.text())
    }

    fn begin_filter(&mut self) {
        self.anchor = self.row(self.list.cursor());
    }

    fn set_filter(&mut self, text: &str, world: &World) {
        if self.typed.set(text, self.kind) {
            self.search(world);
        }
    }

    fn end_filter(&mut self, keep: bool, world: &World) -> Step {
        let wrong = self.typed.wrong().map(str::to_owned);
        if !keep || wrong.is_some() {
            self.set_filter("", world);
        }
        self.anchor = None;
        match wrong {
            Some(wrong) if keep => Step::Say(wrong),
            _ => Step::Stay,
        }
    }

    fn filter_hint(&self) -> String {
        if let Some(wrong) = self.typed.wrong() {
            return wrong.to_owned();
        }
        match (&self.task, self.typed.is_on()) {
            (Some(task), _) => format!("{}%", task.percent()),
            (None, false) => filter::hint(self.kind).to_owned(),
            (None, true) if self.len() == 0 && self.kind == Kind::Partition && self.typed.is_text() => {
                "no topic or broker matches; for other columns use a condition: leader = 3, 2 in isr".to_owned()
            }
            (None, true) => format!("{} found", Thousands(self.len() as u64)),
        }
    }

    fn reveal(&mut self, node: &Node, world: &World) -> bool {
        if self.found.is_none() {
            // It is selected when the rows are there.
            self.kept = Some(Kept { path: world.tree().path(node), place: 0 });
            return true;
        }
        self.choose_node(node)
    }

    fn renew(&mut self, world: &World) {
        // Handles of rows mean nothing in another state.
        self.kept = self.to_keep(world);
        self.found = None;
        self.anchor = None;
        self.lines.clear();
        self.search(world);
    }

    fn command_line(&self, _: &World) -> Vec<String> {
        let mut words = vec!["list".to_owned(), self.kind.plural().to_owned()];
        let tests = self.scope.iter().map(|scope| scope.test.clone());
        for test in tests.chain(self.typed.as_test(self.kind)) {
            words.extend(["--where".to_owned(), test]);
        }
        if let Some((column, descending)) = self.columns.sorted() {
            words.extend(["--sort".to_owned(), sorted_by(column, descending)]);
        }
        words
    }
}
