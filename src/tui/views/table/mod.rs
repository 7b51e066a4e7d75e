//! One view for all kinds of rows: the columns of `kraftlens list`, filtered while one types, sorted by any
//! column. Rows are handles; only those on the screen have texts.

mod filter;
mod rows;

use super::grid::{Cells, Column, Grid};
use super::{Object, Step, Target, View};
use crate::ids::Uuid;
use crate::image::Image;
use crate::model::{Field, Form, Id, Kind, Line as Text, Type, Value};
use crate::table::Row;
use crate::text::{Thousands, escape};
use crate::tree::{Node, quote};
use crate::tui::keys::Command;
use crate::tui::list::List;
use crate::tui::matcher::Matcher;
use crate::tui::pen::Canvas;
use crate::tui::theme::{self, Status};
use crate::tui::work::{Task, take_result};
use crate::tui::world::World;
use filter::Typed;
use ratatui::text::{Line, Span};
use rows::Found;

/// The part of a table that was drilled into.
#[derive(Clone, Debug)]
pub(in crate::tui) struct Scope {
    /// Escaped.
    title: String,
    /// The rows, as `--where` takes them.
    test: String,
    /// The topic whose partitions they are: they are contiguous and need no search.
    topic: Option<Uuid>,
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
    kind: Kind,
    scope: Option<Scope>,
    typed: Typed,
    /// The field of each column.
    fields: Vec<&'static Field>,
    /// Whether those are all fields, or the usual ones.
    all_fields: bool,
    /// The field that rows are sorted by, and whether the greatest come first.
    sorted: Option<(&'static Field, bool)>,
    grid: Grid,
    width: usize,
    /// How many rows there were last, without the filter.
    total: usize,
    found: Option<Found>,
    task: Option<Task<Found>>,
    list: List,
    /// The row to stay at while a filter is typed.
    anchor: Option<Row>,
    /// What to stay at in another state.
    kept: Option<Kept>,
    /// Whether the first row is to be selected, whichever that will be.
    at_top: bool,
    lines: Vec<Cells>,
}

impl TableView {
    pub(in crate::tui) fn open(kind: Kind, world: &World) -> Box<dyn View> {
        Box::new(Self::new(kind, None, world))
    }

    /// The rows that meet a condition, under a title of their own.
    pub(in crate::tui) fn open_where(kind: Kind, title: &str, condition: &str, world: &World) -> Box<dyn View> {
        let scope = Scope { title: escape(title).into_owned(), test: condition.to_owned(), topic: None };
        Box::new(Self::new(kind, Some(scope), world))
    }

    /// The partitions of a topic.
    pub(in crate::tui) fn open_topic(id: Uuid, world: &World) -> Box<dyn View> {
        let name = world.state.image().topics().by_id(id).map_or("", |topic| topic.name());
        let scope =
            Scope { title: escape(&quote(name)).into_owned(), test: format!("topicId = {id}"), topic: Some(id) };
        Box::new(Self::new(Kind::Partition, Some(scope), world))
    }

    fn new(kind: Kind, scope: Option<Scope>, world: &World) -> Self {
        let mut view = Self {
            kind,
            scope,
            typed: Typed::default(),
            fields: Vec::new(),
            all_fields: false,
            sorted: None,
            grid: Grid::default(),
            width: 0,
            total: 0,
            found: None,
            task: None,
            list: List::under(1),
            anchor: None,
            kept: None,
            at_top: false,
            lines: Vec::new(),
        };
        view.set_columns();
        view.search(world);
        view
    }

    fn set_columns(&mut self) {
        let is_one_topic = self.scope.as_ref().is_some_and(|scope| scope.topic.is_some());
        // Ids of 16 bytes and epochs take much room and say little: the details have them.
        let is_usual = |field: &Field| {
            field.usual && field.kind != Type::Id && !field.volatile && !(is_one_topic && field.name == "topic")
        };
        self.fields = self.kind.fields().filter(|field| self.all_fields || is_usual(field)).collect();
        let column = |(index, field): (usize, &&Field)| match field.name {
            _ if field.kind.is_amount() => Column::number(&column_title(field)),
            name if index == 0 || ["name", "resource", "resourceName", "user"].contains(&name) => {
                Column::subject(&column_title(field))
            }
            _ => Column::text(&column_title(field)),
        };
        self.grid = Grid::new(self.fields.iter().enumerate().map(column).collect());
    }

    /// What the selected row contains.
    fn enter(&self, world: &World) -> Step {
        Step::Go(match self.node(self.list.cursor(), world) {
            Some(node @ Node::Topic(..)) => Target::Node(node),
            Some(Node::Object(Id::Broker(id))) => Target::Table {
                kind: Kind::Partition,
                title: format!("On broker {id}"),
                condition: format!("{id} in replicas"),
            },
            Some(_) => Target::Details,
            None => return Step::Stay,
        })
    }

    /// The cells of the rows on the screen.
    fn read_lines(&mut self, world: &World, height: usize) {
        let rows: Vec<Row> = (self.list.top()..self.len()).take(height).filter_map(|at| self.row(at)).collect();
        let Some(found) = &self.found else { return };
        let (tree, image) = (world.tree(), world.state.image());
        self.lines = found.sheet.with_dependent(|_, table| {
            let mut cursor = table.cursor();
            let line = |row| {
                let object = cursor.at(row)?;
                let node = tree.node(object.id().clone());
                let cell = |field: &&Field| {
                    if ["replicas", "isr"].contains(&field.name)
                        && !world.is_stopped()
                        && let Value::List(ids) = table.value(field, object)
                        && !ids.is_empty()
                    {
                        return broker_list(&ids, image);
                    }
                    let mut text = String::new();
                    field.write(object, Some(table.derived()), &mut Text::new(&mut text, Form::Cell, table.reveals()));
                    // The directory is the same for most files, and the name is what tells them apart.
                    if field.name == "path"
                        && let Some((_, name)) = text.rsplit_once('/')
                    {
                        text = name.to_owned();
                    }
                    Line::from(if text == "-" { Span::styled(text, theme::DIM) } else { Span::raw(text) })
                };
                let status = match &node {
                    Node::Object(Id::Broker(id)) => image
                        .cluster()
                        .brokers()
                        .get(id)
                        .map_or(Status::Plain, |broker| super::overview::broker_state(broker, world).0),
                    _ => world.status(&tree.note(&node)),
                };
                let style = if world.changed.contains(&node) { theme::CHANGED } else { theme::TEXT };
                Some(Cells { status, style, cells: self.fields.iter().map(cell).collect() })
            };
            rows.into_iter().filter_map(line).collect()
        });
        self.grid.measure(&self.lines);
    }
}

/// `1,2,3`, with the brokers that are down struck out.
fn broker_list(ids: &[Value], image: &Image) -> Line<'static> {
    let is_up = |id: &Value| {
        let broker = id.number().and_then(|id| image.cluster().brokers().get(&id.try_into().ok()?));
        broker.is_some_and(|broker| !broker.fenced)
    };
    let spans = ids
        .iter()
        .flat_map(|id| [Span::raw(","), Span::styled(id.inline(), if is_up(id) { theme::TEXT } else { theme::DOWN })]);
    spans.skip(1).collect()
}

/// The name of a field as people write it: `replicationFactor` is `RF`, `underMinIsr` is `under min ISR`.
fn column_title(field: &Field) -> String {
    let title = match field.name {
        "replicationFactor" => "RF",
        "permissionType" => "access",
        "resourceType" => "type",
        "resourceName" => "name",
        "patternType" => "pattern",
        "underReplicated" => "out of sync",
        "replicaCount" => "replicas",
        name => name,
    };
    let spaced =
        title.chars().flat_map(|c| [(c.is_ascii_uppercase() && title != "RF").then_some(' '), Some(c)]).flatten();
    let text = spaced.collect::<String>();
    let word = |word: &str| {
        if ["isr", "elr", "rf"].contains(&&*word.to_lowercase()) { word.to_uppercase() } else { word.to_lowercase() }
    };
    text.split(' ').map(word).collect::<Vec<_>>().join(" ")
}

impl View for TableView {
    fn offers(&self) -> &'static [Command] {
        match self.kind {
            Kind::Topic | Kind::Broker => &[Command::Details, Command::Configs, Command::Sort, Command::All],
            _ => &[Command::Sort, Command::All],
        }
    }

    fn title(&self) -> String {
        match (&self.scope, self.kind) {
            (Some(scope), _) => scope.title.clone(),
            (None, Kind::Acl) => "ACLs".to_owned(),
            (None, Kind::Scram) => "SCRAM credentials".to_owned(),
            (None, Kind::Token) => "Delegation tokens".to_owned(),
            (None, Kind::Config) => "Dynamic configs".to_owned(),
            (None, kind) => {
                let (first, rest) = kind.plural().split_at(1);
                first.to_uppercase() + &rest.replace('-', " ")
            }
        }
    }

    fn summary(&self, _: &World) -> Option<String> {
        let (shown, all) = (Thousands(self.len() as u64), Thousands(self.found.as_ref()?.all as u64));
        Some(match &self.scope {
            _ if self.typed.is_on() => format!("{shown} of {all} {}", self.typed.describe()),
            Some(_) => crate::text::counted(shown, self.kind.name(), self.kind.plural()),
            None => shown.to_string(),
        })
    }

    fn height(&self) -> usize {
        self.total + usize::from(self.total > 0)
    }

    fn selected(&self, world: &World) -> Option<Object> {
        self.node(self.list.cursor(), world).map(Object::Node)
    }

    fn act(&mut self, command: Command, world: &World, height: usize) -> Step {
        match command {
            Command::Open => return self.enter(world),
            Command::Left | Command::Right => self.grid.scroll(command == Command::Right),
            Command::All => {
                self.all_fields = !self.all_fields;
                self.set_columns();
            }
            _ => drop(self.list.go(command, height)),
        }
        Step::Stay
    }

    fn update(&mut self, world: &World, (width, height): (usize, usize)) {
        self.width = width;
        if let Some(found) = take_result(&mut self.task) {
            self.take(found, world);
        }
        self.total = self.found.as_ref().map_or(self.total, |found| found.all);
        self.grid.sorted = self
            .sorted
            .and_then(|(by, descending)| Some((self.fields.iter().position(|field| *field == by)?, descending)));
        self.list.fit(self.len(), height);
        self.read_lines(world, self.list.page(height));
    }

    fn draw(&self, _: &World, canvas: &mut Canvas<'_>) {
        match (self.lines.is_empty(), &self.found) {
            (false, _) => self.grid.draw(&self.lines, &self.list, canvas),
            (true, Some(_)) => Grid::draw_empty("none", canvas),
            (true, None) => Grid::draw_empty("reading …", canvas),
        }
    }

    fn list(&self) -> &List {
        &self.list
    }

    fn list_mut(&mut self) -> &mut List {
        &mut self.list
    }

    fn columns(&self) -> (Vec<String>, usize) {
        (
            self.grid.columns.iter().map(|column| column.title.clone()).collect(),
            self.grid.sorted.map_or(0, |(index, _)| index),
        )
    }

    /// Stays at the top unless the user has moved the cursor.
    fn sort(&mut self, column: usize, world: &World) {
        let Some(&field) = self.fields.get(column) else { return };
        // Counts have a plural unit, such as bytes, and start with the greatest; ids do not.
        let is_count = field.kind.is_amount() && field.unit.ends_with('s');
        let current = self.sorted.filter(|(by, _)| *by == field);
        self.sorted = Some((field, current.map_or(is_count, |(_, descending)| !descending)));
        self.at_top = self.list.cursor() == 0;
        self.search(world);
    }

    fn has_rows(&self) -> bool {
        self.found.is_some() && self.task.is_none()
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, world: &World) -> Step {
        if line == 0 {
            if let Some(place) = self.grid.column_at(column, self.width) {
                self.sort(place, world);
            }
            return Step::Stay;
        }
        let inside = self.list.select_line(line);
        if inside && double { self.enter(world) } else { Step::Stay }
    }

    fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.typed.matcher)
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

    fn reveal(&mut self, object: &Object, world: &World) -> bool {
        let Object::Node(node) = object else { return false };
        if self.found.is_none() {
            // It is selected when the rows are there.
            self.kept = Some(Kept { path: world.tree().path(node), place: 0 });
            return true;
        }
        self.select_node(node)
    }

    fn reload(&mut self, world: &World) {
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
        if let Some((column, descending)) = self.sorted {
            words.extend(["--sort".to_owned(), format!("{}{}", if descending { "-" } else { "" }, column.name)]);
        }
        words
    }
}
