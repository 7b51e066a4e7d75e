//! One view for all kinds of rows: the columns of `kraftlens list`, filtered while one types, sorted by any
//! column. Rows are handles; only those on the screen have texts.

mod filter;
mod rows;

use super::{Response, Selection, Target, View};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, escape};
use crate::image::Image;
use crate::model::{Field, FieldType, Id, Kind, Value, ValueFormat, ValueWriter as Text};
use crate::query::table::RowIndex;
use crate::query::tree::{Node, quote};
use crate::tui::data::context::Context;
use crate::tui::keys::Command;
use crate::tui::task::{Task, take_result};
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid, GridRow};
use crate::tui::widgets::matcher::Matcher;
use filter::FilterInput;
use ratatui::text::{Line, Span};
use rows::QueryResult;

/// The part of a table that was drilled into.
#[derive(Clone, Debug)]
pub(crate) struct Scope {
    /// Escaped.
    title: String,
    /// The rows, as `--where` takes them.
    condition: String,
    /// The topic whose partitions they are: they are contiguous and need no search.
    topic: Option<Uuid>,
}

/// The selection to restore in another state. It is kept by path, which survives recreating a topic.
#[derive(Clone, Debug)]
struct SavedSelection {
    path: String,
    /// The fallback cursor position.
    index: usize,
}

#[derive(Debug)]
pub(crate) struct TableView {
    kind: Kind,
    scope: Option<Scope>,
    filter_input: FilterInput,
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
    result: Option<QueryResult>,
    task: Option<Task<QueryResult>>,
    list: ListCursor,
    /// The row to stay at while a filter is typed.
    anchor: Option<RowIndex>,
    /// What to stay at in another state.
    saved_selection: Option<SavedSelection>,
    /// Whether the first row is to be selected, whichever that will be.
    select_first: bool,
    lines: Vec<GridRow>,
}

impl TableView {
    pub(crate) fn open(kind: Kind, context: &Context) -> Box<dyn View> {
        Box::new(Self::new(kind, None, context))
    }

    /// The rows that meet a condition, under a title of their own.
    pub(crate) fn open_where(kind: Kind, title: &str, condition: &str, context: &Context) -> Box<dyn View> {
        let scope = Scope { title: escape(title).into_owned(), condition: condition.to_owned(), topic: None };
        Box::new(Self::new(kind, Some(scope), context))
    }

    /// The partitions of a topic.
    pub(crate) fn open_topic(id: Uuid, context: &Context) -> Box<dyn View> {
        let name = context.state.image().topics().by_id(id).map_or("", |topic| topic.name());
        let scope =
            Scope { title: escape(&quote(name)).into_owned(), condition: format!("topicId = {id}"), topic: Some(id) };
        Box::new(Self::new(Kind::Partition, Some(scope), context))
    }

    fn new(kind: Kind, scope: Option<Scope>, context: &Context) -> Self {
        let mut view = Self {
            kind,
            scope,
            filter_input: FilterInput::default(),
            fields: Vec::new(),
            all_fields: false,
            sorted: None,
            grid: Grid::default(),
            width: 0,
            total: 0,
            result: None,
            task: None,
            list: ListCursor::with_header(1),
            anchor: None,
            saved_selection: None,
            select_first: false,
            lines: Vec::new(),
        };
        view.set_columns();
        view.run_query(context);
        view
    }

    fn set_columns(&mut self) {
        let is_one_topic = self.scope.as_ref().is_some_and(|scope| scope.topic.is_some());
        // Ids of 16 bytes and epochs take much room and say little: the details have them.
        let is_usual = |field: &Field| {
            field.usual
                && field.value_type != FieldType::Id
                && !field.volatile
                && !(is_one_topic && field.name == "topic")
        };
        self.fields = self.kind.fields().filter(|field| self.all_fields || is_usual(field)).collect();
        let column = |(index, field): (usize, &&Field)| match field.name {
            _ if field.value_type.is_numeric() => Column::number(&column_title(field)),
            name if index == 0 || ["name", "resource", "resourceName", "user"].contains(&name) => {
                Column::subject(&column_title(field))
            }
            _ => Column::text(&column_title(field)),
        };
        self.grid = Grid::new(self.fields.iter().enumerate().map(column).collect());
    }

    /// What the selected row contains.
    fn enter(&self, context: &Context) -> Response {
        Response::Go(match self.node(self.list.cursor(), context) {
            Some(node @ Node::Topic(..)) => Target::Node(node),
            Some(Node::Object(Id::Broker(id))) => Target::Table {
                kind: Kind::Partition,
                title: format!("On broker {id}"),
                condition: format!("{id} in replicas"),
            },
            Some(_) => Target::Details,
            None => return Response::Handled,
        })
    }

    /// The cells of the rows on the screen.
    fn read_lines(&mut self, context: &Context, height: usize) {
        let rows: Vec<RowIndex> =
            (self.list.top()..self.len()).take(height).filter_map(|index| self.row(index)).collect();
        let Some(result) = &self.result else { return };
        let (tree, image) = (context.tree(), context.state.image());
        self.lines = result.owned_table.with_dependent(|_, table| {
            let mut cursor = table.cursor();
            let line = |row| {
                let object = cursor.seek(row)?;
                let node = tree.node(object.id().clone());
                let cell = |field: &&Field| {
                    if ["replicas", "isr"].contains(&field.name)
                        && !context.is_stopped()
                        && let Value::List(ids) = table.value(field, object)
                        && !ids.is_empty()
                    {
                        return broker_list(&ids, image);
                    }
                    let mut text = String::new();
                    field.write(
                        object,
                        Some(table.derived()),
                        &mut Text::new(&mut text, ValueFormat::Cell, table.reveals_secrets()),
                    );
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
                        .map_or(Status::Plain, |broker| super::overview::broker_state(broker, context).0),
                    _ => context.status(&tree.annotation(&node)),
                };
                let style = if context.changed.contains(&node) { theme::CHANGED } else { theme::TEXT };
                Some(GridRow { status, style, cells: self.fields.iter().map(cell).collect() })
            };
            rows.into_iter().filter_map(line).collect()
        });
        self.grid.measure(&self.lines);
    }
}

/// `1,2,3`, with the brokers that are down struck out.
fn broker_list(ids: &[Value], image: &Image) -> Line<'static> {
    let is_up = |id: &Value| {
        let broker = id.as_i64().and_then(|id| image.cluster().brokers().get(&id.try_into().ok()?));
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
    fn commands(&self) -> &'static [Command] {
        match self.kind {
            Kind::Topic | Kind::Broker => &[Command::Details, Command::Configs, Command::Sort, Command::ToggleAll],
            _ => &[Command::Sort, Command::ToggleAll],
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

    fn summary(&self, _: &Context) -> Option<String> {
        let (shown, all) = (Thousands(self.len() as u64), Thousands(self.result.as_ref()?.total as u64));
        Some(match &self.scope {
            _ if self.filter_input.is_active() => format!("{shown} of {all} {}", self.filter_input.describe()),
            Some(_) => crate::base::text::counted(shown, self.kind.name(), self.kind.plural()),
            None => shown.to_string(),
        })
    }

    fn height(&self) -> usize {
        self.total + usize::from(self.total > 0)
    }

    fn selected(&self, context: &Context) -> Option<Selection> {
        self.node(self.list.cursor(), context).map(Selection::Node)
    }

    fn handle(&mut self, command: Command, context: &Context, height: usize) -> Response {
        match command {
            Command::Open => return self.enter(context),
            Command::Left | Command::Right => self.grid.scroll(command == Command::Right),
            Command::ToggleAll => {
                self.all_fields = !self.all_fields;
                self.set_columns();
            }
            _ => drop(self.list.handle(command, height)),
        }
        Response::Handled
    }

    fn update(&mut self, context: &Context, (width, height): (usize, usize)) {
        self.width = width;
        if let Some(result) = take_result(&mut self.task) {
            self.set_result(result, context);
        }
        self.total = self.result.as_ref().map_or(self.total, |result| result.total);
        self.grid.sorted = self
            .sorted
            .and_then(|(by, descending)| Some((self.fields.iter().position(|field| *field == by)?, descending)));
        self.list.fit(self.len(), height);
        self.read_lines(context, self.list.page(height));
    }

    fn draw(&self, _: &Context, canvas: &mut Canvas<'_>) {
        match (self.lines.is_empty(), &self.result) {
            (false, _) => self.grid.draw(&self.lines, &self.list, canvas),
            (true, Some(_)) => Grid::draw_empty("none", canvas),
            (true, None) => Grid::draw_empty("reading …", canvas),
        }
    }

    fn list(&self) -> &ListCursor {
        &self.list
    }

    fn list_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn columns(&self) -> (Vec<String>, usize) {
        (
            self.grid.columns.iter().map(|column| column.title.clone()).collect(),
            self.grid.sorted.map_or(0, |(index, _)| index),
        )
    }

    /// Stays at the top unless the user has moved the cursor.
    fn sort(&mut self, column: usize, context: &Context) {
        let Some(&field) = self.fields.get(column) else { return };
        // Counts have a plural unit, such as bytes, and start with the greatest; ids do not.
        let is_count = field.value_type.is_numeric() && field.unit.ends_with('s');
        let current = self.sorted.filter(|(by, _)| *by == field);
        self.sorted = Some((field, current.map_or(is_count, |(_, descending)| !descending)));
        self.select_first = self.list.cursor() == 0;
        self.run_query(context);
    }

    fn has_rows(&self) -> bool {
        self.result.is_some() && self.task.is_none()
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, context: &Context) -> Response {
        if line == 0 {
            if let Some(index) = self.grid.column_at(column, self.width) {
                self.sort(index, context);
            }
            return Response::Handled;
        }
        let inside = self.list.select_line(line);
        if inside && double { self.enter(context) } else { Response::Handled }
    }

    fn progress(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.filter_input.matcher)
    }

    fn begin_filter(&mut self) {
        self.anchor = self.row(self.list.cursor());
    }

    fn set_filter(&mut self, text: &str, context: &Context) {
        if self.filter_input.set(text, self.kind) {
            self.run_query(context);
        }
    }

    fn end_filter(&mut self, keep: bool, context: &Context) -> Response {
        let error = self.filter_input.error().map(str::to_owned);
        if !keep || error.is_some() {
            self.set_filter("", context);
        }
        self.anchor = None;
        match error {
            Some(error) if keep => Response::Message(error),
            _ => Response::Handled,
        }
    }

    fn filter_hint(&self) -> String {
        if let Some(error) = self.filter_input.error() {
            return error.to_owned();
        }
        match (&self.task, self.filter_input.is_active()) {
            (Some(task), _) => format!("{}%", task.percent()),
            (None, false) => filter::hint(self.kind).to_owned(),
            (None, true) if self.len() == 0 && self.kind == Kind::Partition && self.filter_input.is_text() => {
                "no topic or broker matches; for other columns use a condition: leader = 3, 2 in isr".to_owned()
            }
            (None, true) => format!("{} found", Thousands(self.len() as u64)),
        }
    }

    fn reveal(&mut self, object: &Selection, context: &Context) -> bool {
        let Selection::Node(node) = object else { return false };
        if self.result.is_none() {
            // It is selected when the rows are there.
            self.saved_selection = Some(SavedSelection { path: context.tree().path(node), index: 0 });
            return true;
        }
        self.select_node(node)
    }

    fn reload(&mut self, context: &Context) {
        // Handles of rows mean nothing in another state.
        self.saved_selection = self.save_selection(context);
        self.result = None;
        self.anchor = None;
        self.lines.clear();
        self.run_query(context);
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        let mut args = vec!["list".to_owned(), self.kind.plural().to_owned()];
        let conditions = self.scope.iter().map(|scope| scope.condition.clone());
        for condition in conditions.chain(self.filter_input.as_condition(self.kind)) {
            args.extend(["--where".to_owned(), condition]);
        }
        if let Some((column, descending)) = self.sorted {
            args.extend(["--sort".to_owned(), format!("{}{}", if descending { "-" } else { "" }, column.name)]);
        }
        args
    }
}
