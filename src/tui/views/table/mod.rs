//! One view for all kinds of rows: the columns of `kraftlens list`, filtered while one types,
//! sorted by any column. Rows are handles; only those on the screen have texts.

mod cells;
mod counts;
mod filter;
mod rows;
mod totals;

use super::overview::describe_broker_state;
use super::{CustomDetails, Response, Selection, Target, TitleSummary, View};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, capitalize, escape};
use crate::model::{Field, FieldType, Id, Kind};
use crate::query::table::{MatchCounts, RowIndex};
use crate::query::tree::{Node, quote};
use crate::render::formats::fit::is_name_column;
use crate::render::subject::Subject;
use crate::tui::data::context::Context;
use crate::tui::data::table_file::RowSource;
use crate::tui::keymap::Command;
use crate::tui::task::{Task, take_if_finished};
use crate::tui::theme::{self, Status};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::{Column, Grid, GridRow};
use crate::tui::widgets::text_filter::Matcher;
use filter::FilterInput;
use rows::QueryResult;
use std::sync::Arc;

const READING_HISTORY: &str = "reading the history of the log … (Esc cancels)";

/// The part of a table that was drilled into.
#[derive(Clone, Debug)]
pub(crate) struct DrillDownScope {
    /// Escaped.
    title: String,
    /// The rows, as `--where` takes them.
    condition: String,
    /// The topic whose partitions they are: they are contiguous and need no search.
    topic: Option<Uuid>,
}

/// The selection to restore in another state. It is kept by path, which survives recreating a
/// topic.
#[derive(Clone, Debug)]
struct SavedSelection {
    path: String,
    /// The fallback cursor position.
    fallback_line: usize,
}

pub(crate) struct TableView {
    kind: Kind,
    scope: Option<DrillDownScope>,
    filter_input: FilterInput,
    column_fields: Vec<&'static Field>,
    /// Whether those are all fields, or the usual ones.
    shows_all_fields: bool,
    /// The field that rows are sorted by, and whether the greatest come first.
    sort_field_and_descending: Option<(&'static Field, bool)>,
    grid: Grid,
    width: usize,
    last_unfiltered_count: usize,
    result: Option<QueryResult>,
    needs_query: bool,
    /// Whether the next result waits for a replay of the log. The last one is not shown meanwhile.
    is_reading_history: bool,
    /// Whether the rows were ordered without knowing their problems.
    lacks_marks: bool,
    task: Option<Task<QueryResult>>,
    list: ListCursor,
    /// The row to stay at while a filter is typed, and until the last result is there.
    pre_filter_row: Option<RowIndex>,
    is_typing_filter: bool,
    /// What to stay at in another state.
    saved_selection: Option<SavedSelection>,
    /// Whether the first row is to be selected, whichever that will be.
    should_select_first_row: bool,
    visible_rows: Vec<GridRow>,
}

impl TableView {
    pub(crate) fn new(kind: Kind) -> Self {
        Self::with_scope(kind, None)
    }

    pub(crate) fn open(kind: Kind) -> Box<dyn View> {
        Box::new(Self::new(kind))
    }

    /// The rows that meet a condition, under a title of their own.
    pub(crate) fn new_where(kind: Kind, title: &str, condition: String) -> Self {
        let title = escape(title).into_owned();
        Self::with_scope(kind, Some(DrillDownScope { title, condition, topic: None }))
    }

    pub(crate) fn open_where(kind: Kind, title: &str, condition: String) -> Box<dyn View> {
        Box::new(Self::new_where(kind, title, condition))
    }

    /// The partitions of a topic.
    pub(crate) fn open_topic(id: Uuid, ctx: &Context) -> Box<dyn View> {
        let name = ctx.state.image().topics().by_id(id).map_or("", |topic| topic.name());
        let title = escape(&quote(name)).into_owned();
        let condition = format!("topicId = {id}");
        let scope = DrillDownScope { title, condition, topic: Some(id) };
        Box::new(Self::with_scope(Kind::Partition, Some(scope)))
    }

    fn with_scope(kind: Kind, scope: Option<DrillDownScope>) -> Self {
        let mut view = Self {
            kind,
            scope,
            filter_input: FilterInput::default(),
            column_fields: Vec::new(),
            shows_all_fields: false,
            sort_field_and_descending: None,
            grid: Grid::default(),
            width: 0,
            last_unfiltered_count: 0,
            result: None,
            needs_query: true,
            is_reading_history: false,
            lacks_marks: false,
            task: None,
            list: ListCursor::with_header(1),
            pre_filter_row: None,
            is_typing_filter: false,
            saved_selection: None,
            should_select_first_row: false,
            visible_rows: Vec::new(),
        };
        view.set_columns();
        view
    }

    fn set_columns(&mut self) {
        let is_one_topic = self.scope.as_ref().is_some_and(|scope| scope.topic.is_some());
        // Ids of 16 bytes and epochs take much room and say little: the details have them.
        let is_usual = |field: &Field| {
            let is_redundant = is_one_topic && field.name == "topic";
            field.is_default_column
                && field.value_type != FieldType::Uuid
                && !field.is_volatile
                && !is_redundant
        };
        self.column_fields =
            self.kind.fields().filter(|field| self.shows_all_fields || is_usual(field)).collect();
        // What differs between brokers comes before what is long and alike.
        if self.kind == Kind::Broker {
            if self.shows_all_fields
                && let Ok(can_stop) = self.kind.field(Field::CAN_STOP)
            {
                // After the ID and the state, where a narrow screen still has it.
                self.column_fields.insert(2, can_stop);
            }
            self.column_fields.sort_by_key(|field| {
                ["endpoints", "release", "staticConfigs"].contains(&field.name)
            });
        }
        let has_config_keys = matches!(
            self.kind,
            Kind::Config
                | Kind::StaticConfig
                | Kind::EffectiveConfig
                | Kind::ConfigDifference
                | Kind::Quota
        );
        let column = |(index, field): (usize, &&Field)| match field.name {
            _ if field.value_type.is_numeric() => Column::number(&column_title(field)),
            _ if field.value_type == FieldType::Time => Column::whole(&column_title(field)),
            "name" | "key" if has_config_keys => Column::key(&column_title(field)),
            name if index == 0 || is_name_column(name) => Column::name(&column_title(field)),
            _ => Column::text(&column_title(field)),
        };
        self.grid = Grid::new(self.column_fields.iter().enumerate().map(column).collect());

        // Topic names can be long enough to crowd out all that tells their partitions apart.
        if self.kind == Kind::Partition && !self.shows_all_fields {
            for (index, field) in self.column_fields.iter().enumerate() {
                self.grid.columns[index].is_essential =
                    ["leader", "replicas", "isr"].contains(&field.name);
                if field.name == "partition" {
                    self.grid.last_pinned_column = index;
                }
            }
        }
    }

    /// What selects its rows, as `--where` takes it.
    fn conditions(&self) -> Vec<String> {
        let of_scope = self.scope.iter().map(|scope| scope.condition.clone());
        of_scope.chain(self.filter_input.as_condition(self.kind)).collect()
    }

    /// The page of the selected row, or else its details.
    fn open_selected(&self, ctx: &Context) -> Response {
        let Some(selection) = self.selected(ctx) else { return Response::Handled };
        Response::Go(selection.subject(ctx).map_or(Target::Details, Target::Page))
    }

    /// The cells of the rows on the screen.
    fn build_visible_rows(&mut self, ctx: &Context, height: usize) {
        if self.is_reading_history {
            return self.visible_rows.clear();
        }
        let Some(result) = &self.result else { return };
        let tree = ctx.tree();
        let image = ctx.state.image();
        let brokers = image.cluster().brokers();
        self.visible_rows = result.owned_table.with_dependent(|_, table| {
            let mut cursor = table.cursor();
            let line = |row| {
                let object = cursor.seek(row)?;
                let node = tree.node_for_object(object.id().clone());
                let status = match &node {
                    Node::Object(Id::Broker(id)) => brokers
                        .get(id)
                        .map_or(Status::LastSeen, |broker| describe_broker_state(broker, ctx).0)
                        .with_mark(ctx.node_mark(&node)),
                    Node::Object(Id::Problem(index)) => {
                        table.state().defects().stored().get(*index)?.severity.into()
                    }
                    _ => ctx.node_status(&node, &tree.annotation(&node)),
                };
                let style = if ctx.step_changes.contains(&node) {
                    theme::CHANGED_BY_STEP
                } else {
                    theme::TEXT
                };
                Some(GridRow {
                    status,
                    style,
                    cells: self
                        .column_fields
                        .iter()
                        .map(|field| cells::cell(field, object, table, ctx))
                        .collect(),
                    is_hint: false,
                })
            };
            let rows = (self.list.top()..self.len())
                .take(height)
                .filter_map(|index| self.row_at_line(index));
            rows.filter_map(line).collect()
        });
        self.grid.widen_to_fit(&self.visible_rows);
    }
}

/// Quantities have a plural unit, such as bytes. Ids do not.
fn is_quantity(field: &Field) -> bool {
    field.value_type.is_numeric() && field.unit.ends_with('s')
}

/// The name of a field as people write it: `replicationFactor` is `RF`, `underMinIsr` is
/// `under min ISR`.
fn column_title(field: &Field) -> String {
    let title = match field.name {
        "replicationFactor" => return "RF".to_owned(),
        "underReplicated" => "under-replicated",
        "permissionType" => "access",
        "resourceType" => "type",
        "resourceName" => "name",
        "patternType" => "pattern",
        "replicaCount" => "replicas",
        name => name,
    };
    let spaced = title
        .chars()
        .flat_map(|c| c.is_ascii_uppercase().then_some(' ').into_iter().chain(c.to_lowercase()));
    spaced.collect::<String>().replace("isr", "ISR").replace("elr", "ELR")
}

impl View for TableView {
    fn own_commands(&self) -> &'static [Command] {
        match self.kind {
            Kind::Topic | Kind::Broker => &[
                Command::ShowPartitions,
                Command::ShowConfigs,
                Command::Sort,
                Command::ToggleShowAll,
            ],
            _ => &[Command::Sort, Command::ToggleShowAll],
        }
    }

    fn title(&self) -> String {
        match (&self.scope, self.kind) {
            (Some(scope), _) => scope.title.clone(),
            (None, Kind::Acl) => "ACLs".to_owned(),
            (None, Kind::Scram) => "Credentials".to_owned(),
            (None, Kind::Token) => "Tokens".to_owned(),
            (None, Kind::Config) => "Dynamic configs".to_owned(),
            (None, kind) => capitalize(&kind.plural().replace('-', " ")),
        }
    }

    fn summary(&self, _: &Context) -> Option<TitleSummary> {
        if self.is_reading_history {
            return None;
        }
        let result = self.result.as_ref()?;
        let shown = match result.undecided {
            Some(MatchCounts { certain, possible }) => {
                let bound = if result.may_have_unlisted_rows { "at least " } else { "" };
                let [certain, possible] = [certain, possible].map(|it| Thousands(it as u64));
                TitleSummary::Text(format!("{certain} certain and {bound}{possible} possible"))
            }
            None if result.may_have_unlisted_rows => TitleSummary::AtLeast(self.len()),
            None => TitleSummary::Count(self.len()),
        };
        if !self.filter_input.is_active() {
            return Some(shown);
        }

        let all = Thousands(result.unfiltered_count as u64);
        Some(TitleSummary::Text(format!("{shown} of {all} {}", self.filter_input.describe())))
    }

    fn is_known_empty(&self, ctx: &Context) -> bool {
        let image = ctx.state.image();
        match self.kind {
            _ if image.unknowns().is_some_and(|it| it.ids(self.kind).next().is_some()) => false,
            Kind::Config => image.configs().iter().next().is_none(),
            Kind::Quota => image.quotas().iter().next().is_none(),
            Kind::Scram => image.scram().is_empty(),
            Kind::Token => image.delegation_tokens().is_empty(),
            _ => false,
        }
    }

    fn unfiltered_height(&self) -> usize {
        self.last_unfiltered_count + usize::from(self.last_unfiltered_count > 0)
    }

    fn wanted_width(&self) -> Option<usize> {
        Some(self.grid.wanted_width())
    }

    fn selected(&self, ctx: &Context) -> Option<Selection> {
        Some(match self.node_at_line(self.list.cursor(), ctx)? {
            // A user has no place in the tree.
            Node::Object(Id::User(principal)) => Selection::Subject(Subject::User(principal)),
            // The state on the screen has only the problems of its files.
            Node::Object(Id::Problem(index)) => {
                let problem = ctx.diagnosis.as_ref()?.problem_in_table(index)?;
                Selection::Custom(Arc::new(CustomDetails {
                    title: problem.code.to_owned(),
                    path_or_selector: String::new(),
                    record: None,
                    history_terms: Vec::new(),
                    page: problem.details.clone(),
                }))
            }
            node => Selection::Node(node),
        })
    }

    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response {
        match command {
            Command::Open => return self.open_selected(ctx),
            Command::Left | Command::Right => {
                self.grid.scroll_columns(command == Command::Right, self.width)
            }
            Command::ToggleShowAll => {
                self.shows_all_fields = !self.shows_all_fields;
                self.set_columns();
                self.needs_query = true;
            }
            _ => {
                self.list.try_handle_movement(command, height);
            }
        }
        Response::Handled
    }

    fn update(&mut self, ctx: &Context, (width, height): (usize, usize)) {
        self.width = width;
        if self.lacks_marks && ctx.marks().is_some_and(|it| it.subjects().next().is_some()) {
            self.needs_query = true;
        }
        if std::mem::take(&mut self.needs_query) {
            self.lacks_marks = ctx.marks().is_none();
            self.start_query(ctx);
        }
        if let Some(result) = take_if_finished(&mut self.task) {
            self.set_result(result, ctx);
        }
        if !self.is_typing_filter && self.task.is_none() {
            self.pre_filter_row = None;
        }
        self.grid.sort_column_and_descending =
            self.sort_field_and_descending.and_then(|(by, descending)| {
                Some((self.column_fields.iter().position(|field| *field == by)?, descending))
            });
        self.list.resize(self.len(), height);
        self.build_visible_rows(ctx, self.list.page_height(height));
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        if !self.visible_rows.is_empty() {
            return self.grid.draw(&self.visible_rows, &self.list, canvas);
        }

        let message = if self.is_reading_history {
            READING_HISTORY
        } else if !self.is_loaded() {
            "reading …"
        } else if self.may_lack_rows() {
            "none that is known"
        } else {
            ctx.empty_message("none")
        };
        Grid::draw_empty(message, canvas);
    }

    fn list_cursor(&self) -> &ListCursor {
        &self.list
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        &mut self.list
    }

    fn sort_columns_and_current(&self) -> (Vec<String>, usize) {
        let titles = self.grid.columns.iter().map(|column| column.title.clone());
        (titles.collect(), self.grid.sort_column_and_descending.map_or(0, |(index, _)| index))
    }

    /// Stays at the top unless the user has moved the cursor.
    fn sort(&mut self, column: usize) {
        let Some(&field) = self.column_fields.get(column) else { return };
        // Quantities start with the greatest.
        let current = self.sort_field_and_descending.filter(|(by, _)| *by == field);
        self.sort_field_and_descending =
            Some((field, current.map_or(is_quantity(field), |(_, descending)| !descending)));
        self.should_select_first_row = self.list.cursor() == 0;
        self.needs_query = true;
    }

    /// Those on the screen come first.
    fn countable_columns(&self) -> Vec<&'static Field> {
        let others = self.kind.queried_fields().filter(|field| !self.column_fields.contains(field));
        self.column_fields.iter().copied().chain(others).collect()
    }

    fn count_by(&mut self, column: &'static Field) -> Option<Box<dyn View>> {
        Some(self.open_counts(column))
    }

    fn is_loaded(&self) -> bool {
        self.result.is_some() && self.task.is_none()
    }

    fn may_lack_rows(&self) -> bool {
        self.result.as_ref().is_some_and(QueryResult::may_lack_rows)
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        if line == 0 {
            if let Some(index) = self.grid.column_at(column, self.width) {
                self.sort(index);
            }
            return Response::Handled;
        }
        if self.list.try_select_screen_line(line) && double {
            self.open_selected(ctx)
        } else {
            Response::Handled
        }
    }

    fn awaits_verdict(&self, ctx: &Context) -> bool {
        self.kind == Kind::Problem && ctx.awaits_new_diagnosis()
    }

    fn progress_percent(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.filter_input.matcher)
    }

    fn refuses_filter(&self, _: &str) -> bool {
        false
    }

    fn is_comparison(&self, text: &str) -> bool {
        filter::is_comparison(text.trim(), self.kind)
    }

    fn legend(&self) -> &str {
        self.result.as_ref().map_or("", |result| &result.totals)
    }

    fn condition_error(&self, text: &str) -> Option<String> {
        filter::condition_error(text.trim(), self.kind)
    }

    fn begin_filter(&mut self) {
        self.pre_filter_row = self.pre_filter_row.or_else(|| self.row_at_line(self.list.cursor()));
        self.is_typing_filter = true;
    }

    fn set_filter(&mut self, text: &str) {
        self.needs_query |= self.filter_input.set_if_changed(text, self.kind);
    }

    fn end_filter(&mut self, keep: bool) -> Response {
        let error = self.filter_input.error().map(str::to_owned);
        if !keep || error.is_some() {
            self.set_filter("");
        }
        self.is_typing_filter = false;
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
            (Some(_), _) if self.is_reading_history => READING_HISTORY.to_owned(),
            (Some(task), _) => format!("{}%", task.percent()),
            (None, false) => filter::hint(self.kind).to_owned(),
            (None, true)
                if self.len() == 0
                    && self.kind == Kind::Partition
                    && self.filter_input.is_text() =>
            {
                "nothing matches; try a condition: leader = 3, 2 in isr".to_owned()
            }
            (None, true) => match self.result.as_ref().and_then(|result| result.undecided) {
                Some(MatchCounts { certain, possible }) => {
                    let [certain, possible] = [certain, possible].map(|it| Thousands(it as u64));
                    format!("{certain} found, and {possible} more may match")
                }
                None => format!("{} found", Thousands(self.len() as u64)),
            },
        }
    }

    fn select_target(&mut self, target: &Target, ctx: &Context) {
        if let Target::Node(node) = target {
            self.saved_selection =
                Some(SavedSelection { path: ctx.tree().path(node), fallback_line: 0 });
        }
    }

    fn on_state_changed(&mut self, ctx: &Context) {
        // Handles of rows mean nothing in another state.
        self.saved_selection = self.selection_to_restore(ctx);
        self.result = None;
        self.task = None;
        self.pre_filter_row = None;
        self.visible_rows.clear();
        self.needs_query = true;
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        Some(self.result.clone()?.into_row_source(self.column_fields.clone()))
    }

    fn has_filter_in_command_line(&self) -> bool {
        self.filter_input.as_condition(self.kind).is_some()
    }

    fn command_line(&self, _: &Context) -> Vec<String> {
        let mut args = vec!["list".to_owned(), self.kind.plural().to_owned()];
        for condition in self.conditions() {
            args.extend(["--where".to_owned(), condition]);
        }
        if let Some((column, descending)) = self.sort_field_and_descending {
            args.extend([
                "--sort".to_owned(),
                format!("{}{}", if descending { "-" } else { "" }, column.name),
            ]);
        }
        args
    }
}
