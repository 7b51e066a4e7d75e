//! The rows that `history` or `diff` has for a query, as a table with its totals.
//!
//! ```text
//! ┏ Intervals: 2 of 31 where interval = offline ━━━━━━━━━━━━━┓
//! ┃   start     interval  duration▼  topics  cause           ┃
//! ┃ ✗ 16:57:02  offline       >=48m  audit   broker 2 down   ┃
//! ┗ 2 offline (>=54m 12s) ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━┛
//! ```

use super::collector::{Collected, Collector};
use super::{ListView, Listing, counts};
use crate::base::text::{Thousands, escape};
use crate::image::Needs;
use crate::model::{Field, FieldType};
use crate::query::table::{
    Clock, Filter, MatchCounts, Query, QueryError, QueryText, Schema, Surroundings,
};
use crate::tui::data::context::Context;
use crate::tui::data::copy_items::CopyItem;
use crate::tui::data::table_file::RowSource;
use crate::tui::keymap::Command;
use crate::tui::task::TaskProgress;
use crate::tui::views::{Response, Selection, TitleSummary, View};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::grid::Column;
use crate::tui::widgets::text_filter::{
    Matcher, list_searched_by, looks_like_condition, split_after_name,
};
use std::io;
use std::sync::Arc;

/// Each keeps its values. The totals and `:w` take all rows.
const MAX_LISTED_ROWS: usize = 10_000;

/// Pushes all rows. None if canceled; the error says why there are none.
type FeedFn = dyn Fn(&Context, &mut Collector<'_>, &TaskProgress) -> Option<Result<Fed, String>>
    + Send
    + Sync;

/// What a condition can be about.
pub(in crate::tui::views) struct RowKind {
    pub(in crate::tui::views) title: &'static str,
    pub(in crate::tui::views) schema: Schema,
    /// The names of the columns on the screen.
    pub(in crate::tui::views) shown: &'static [&'static str],
    /// The totals count by the first of these columns, and add up the others.
    pub(in crate::tui::views) totals: &'static [&'static str],
    pub(in crate::tui::views) feed: Box<FeedFn>,
}

/// What is known once all rows have been pushed.
pub(in crate::tui::views) struct Fed {
    /// The command that has all of these rows, without PATH.
    pub(in crate::tui::views) command_line: Vec<String>,
    pub(in crate::tui::views) may_lack_rows: bool,
}

/// What the user has asked for.
#[derive(Clone)]
struct Request {
    kind: Arc<RowKind>,
    condition: Option<String>,
    /// A text to find in the cells.
    matcher: Matcher,
    /// A shown column by its index, and whether the greatest come first.
    sort: Option<(usize, bool)>,
}

pub(in crate::tui::views) struct QueryTable {
    /// A condition is about the first kind that has its columns.
    kinds: Vec<Arc<RowKind>>,
    request: Request,
    typed: Matcher,
    /// Why the typed text is no valid condition; escaped.
    error: Option<String>,
    example: &'static str,
    list: ListView,
}

impl QueryTable {
    /// `kinds` must not be empty. `example` is a condition for the first.
    pub(in crate::tui::views) fn new(kinds: Vec<RowKind>, example: &'static str) -> Self {
        let kinds: Vec<_> = kinds.into_iter().map(Arc::new).collect();
        let kind = kinds[0].clone();
        let request = Request { kind, condition: None, matcher: Matcher::default(), sort: None };
        let list = request.to_list();
        Self { kinds, request, typed: Matcher::default(), error: None, example, list }
    }

    /// The kind for which a text is a condition. Otherwise, the kind that understands most of it,
    /// with the escaped error.
    fn parse(&self, text: &str) -> (&Arc<RowKind>, Option<String>) {
        let mut best = (&self.kinds[0], None);
        let mut understood = None;
        let surroundings = Surroundings { clock: Clock::NotRead, ..Surroundings::NONE };
        for kind in &self.kinds {
            let Err(error) = Filter::parse_for(text, kind.schema, &surroundings) else {
                return (kind, None);
            };
            let name = text.get(error.span.clone()).unwrap_or_default();
            let is_near = kind.schema.field(name).map_or_else(|it| it.nearest.is_some(), |_| true);
            let progress = Some((!error.is_unknown_column, error.span.start, is_near));
            if understood < progress {
                understood = progress;
                best = (kind, Some(error.to_line()));
            }
        }
        best
    }
}

impl Request {
    fn sort_argument(&self) -> Option<String> {
        let (column, is_descending) = self.sort?;
        Some(format!("{}{}", if is_descending { "-" } else { "" }, self.kind.shown[column]))
    }

    /// The queries for the rows and for their totals. A relative time is only checked here.
    fn queries(&self, limit: Option<usize>, ctx: &Context) -> Result<[Query; 2], QueryError> {
        let owned = |names: &[&str]| Vec::from_iter(names.iter().map(ToString::to_string));
        let filters = self.condition.as_slice();
        let sort = &Vec::from_iter(self.sort_argument());
        let columns = &owned(self.kind.shown);
        let totals = owned(self.kind.totals);
        let (count_by, sum) = totals.split_at(1);

        let rows = QueryText { filters, sort, columns, limit, ..QueryText::default() };
        let totals = QueryText { filters, count_by, sum, ..QueryText::default() };
        Ok([self.parse(&rows, ctx)?, self.parse(&totals, ctx)?])
    }

    fn parse(&self, text: &QueryText<'_>, ctx: &Context) -> Result<Query, QueryError> {
        let clock = Clock::LastRecord(&|| {
            let last = ctx.state.image().log().applicable_batches().next_back()?;
            Some(last.header.max_timestamp)
        });
        let surroundings = Surroundings { clock, ..Surroundings::NONE };
        Query::parse(text, self.kind.schema, &surroundings)
    }

    fn shown_fields(&self) -> Vec<&'static Field> {
        self.kind.shown.iter().filter_map(|name| self.kind.schema.field(name).ok()).collect()
    }

    fn to_list(&self) -> ListView {
        let request = self.clone();
        let columns = self.shown_fields().into_iter().map(grid_column).collect();
        let mut list =
            ListView::new(self.kind.title, columns, &[Command::Sort], move |ctx, _, progress| {
                request.load(ctx, progress)
            });
        list.needs = Needs::Nothing;
        list.grid.sort_column_and_descending = self.sort;
        list
    }

    fn load(&self, ctx: &Context, progress: &TaskProgress) -> Option<Listing> {
        let [query, totals] = match self.queries(Some(MAX_LISTED_ROWS), ctx) {
            Ok(queries) => queries,
            Err(error) => return Some(describe_error(error)),
        };
        let mut collector =
            Collector::new(&query, Some(&totals), &query.columns, &self.matcher, ctx, progress);
        let Fed { mut command_line, may_lack_rows } =
            match (self.kind.feed)(ctx, &mut collector, progress)? {
                Ok(fed) => fed,
                Err(reason) => return Some(Listing::new(Vec::new(), reason).with_summary("")),
            };
        let collected = collector.finish_for_screen(may_lack_rows)?;

        if let Some(condition) = &self.condition {
            command_line.extend(["--where".to_owned(), condition.clone()]);
        }
        if let Some(column) = self.sort_argument() {
            command_line.extend(["--sort".to_owned(), column]);
        }
        let summary = self.describe(&collected, may_lack_rows);
        let may_lack_rows = may_lack_rows || collected.matches.possible > 0;
        let empty = if may_lack_rows { "none that is known" } else { "none" };
        let legend = escape(&collected.totals).into_owned();
        let listing = Listing::new(collected.rows, empty).with_summary(summary);
        Some(Listing { command_line, legend, may_lack_rows, ..listing })
    }

    /// The matching rows, counted by a column. None if canceled.
    fn count(
        &self,
        key: &'static Field,
        ctx: &Context,
        progress: &TaskProgress,
    ) -> Option<Listing> {
        let count_by = &[key.name.to_owned()];
        let sum = &Vec::from_iter(self.kind.totals[1..].iter().map(ToString::to_string));
        let filters = self.condition.as_slice();
        let text = QueryText { filters, count_by, sum, ..QueryText::default() };
        let query = match self.parse(&text, ctx) {
            Ok(query) => query,
            Err(error) => return Some(describe_error(error)),
        };

        let shown = self.shown_fields();
        let mut collector = Collector::new(&query, None, &shown, &self.matcher, ctx, progress);
        let Fed { mut command_line, may_lack_rows } =
            match (self.kind.feed)(ctx, &mut collector, progress)? {
                Ok(fed) => fed,
                Err(reason) => return Some(Listing::new(Vec::new(), reason).with_summary("")),
            };
        let (totals, may_lack_rows) = collector.finish_groups(may_lack_rows)?;

        let mut listing = counts::list_groups(totals, key, may_lack_rows, |_| None);
        if let Some(condition) = &self.condition {
            command_line.extend(["--where".to_owned(), condition.clone()]);
            listing = listing.with_summary(format!("where {condition}"));
        } else if !self.matcher.is_empty() {
            listing = listing.with_summary(format!("with {}", self.matcher.text()));
            listing.has_text_filter = true;
        }
        command_line.extend(counts::count_options(key, sum));
        Some(Listing { command_line, ..listing })
    }

    /// Follows the title. Raw.
    fn describe(&self, collected: &Collected, may_lack_rows: bool) -> String {
        let MatchCounts { certain, possible } = collected.matches;
        let mut text = Thousands(certain as u64).to_string();
        if possible > 0 {
            text += &format!(" certain and {} possible", Thousands(possible as u64));
        }
        if may_lack_rows {
            text.insert_str(0, "at least ");
        }

        let all = Thousands(collected.pushed_count);
        if let Some(condition) = &self.condition {
            text += &format!(" of {all} where {condition}");
        } else if !self.matcher.is_empty() {
            text += &format!(" of {all} with {}", self.matcher.text());
        }
        text
    }
}

fn describe_error(error: QueryError) -> Listing {
    let reason = match error {
        QueryError::Condition(error) => error.to_line(),
        error => error.to_string(),
    };
    Listing::new(Vec::new(), reason).with_summary("")
}

fn grid_column(field: &Field) -> Column {
    let mut column = match field.name {
        "durationMs" => Column::number("duration"),
        "object" => Column::name("object"),
        "summary" => Column::wrapped("summary"),
        "risk" => Column::text("risk").with_status_color(),
        name @ ("field" | "before" | "after") => Column::value(name),
        name if field.value_type == FieldType::Time => Column::whole(name),
        name if field.value_type.is_numeric() => Column::number(name),
        name => Column::text(name),
    };
    // A change says nothing without its values.
    column.is_essential = field.has_any_type;
    column
}

impl View for QueryTable {
    fn is_comparison(&self, text: &str) -> bool {
        let (name, rest) = split_after_name(text.trim());
        let is_column = |name: &str| self.kinds.iter().any(|it| it.schema.field(name).is_ok());
        // A single word is more likely to be searched for, even if it is a flag.
        looks_like_condition(text)
            || (is_column(name) && rest.starts_with('='))
            || list_searched_by(text).is_some_and(is_column)
            || (!rest.is_empty() && self.parse(text).1.is_none())
    }

    fn refuses_filter(&self, _: &str) -> bool {
        false
    }

    fn condition_error(&self, text: &str) -> Option<String> {
        self.parse(text.trim()).1
    }

    fn set_filter(&mut self, text: &str) {
        if text == self.typed.text() {
            return;
        }
        self.typed = Matcher::new(text);
        self.error = None;
        let mut request =
            Request { condition: None, matcher: Matcher::default(), ..self.request.clone() };
        if self.is_comparison(text) {
            let (kind, error) = self.parse(text.trim());
            request.kind = kind.clone();
            request.condition = error.is_none().then(|| text.trim().to_owned());
            self.error = error;
        } else {
            request.kind = self.kinds[0].clone();
            request.matcher = self.typed.clone();
        }

        if !Arc::ptr_eq(&request.kind, &self.request.kind) {
            request.sort = None;
        } else if request.condition == self.request.condition
            && request.matcher.text() == self.request.matcher.text()
        {
            return;
        }
        self.list = request.to_list();
        self.request = request;
    }

    fn end_filter(&mut self, keep: bool) -> Response {
        let error = self.error.clone();
        if !keep || error.is_some() {
            self.set_filter("");
        }
        match error {
            Some(error) if keep => Response::Message(error),
            _ => Response::Handled,
        }
    }

    fn filter(&self) -> Option<&Matcher> {
        Some(&self.typed)
    }

    fn filter_hint(&self) -> String {
        match (&self.error, self.list.progress_percent()) {
            (Some(error), _) => error.clone(),
            _ if self.typed.is_empty() => {
                format!("text, or a condition: {}", self.example)
            }
            (None, Some(percent)) => format!("{percent}%"),
            (None, None) => self.list.listing.legend.clone(),
        }
    }

    fn has_filter_in_command_line(&self) -> bool {
        self.request.condition.is_some()
    }

    fn sort_columns_and_current(&self) -> (Vec<String>, usize) {
        let titles = self.list.grid.columns.iter().map(|column| column.title.clone());
        (titles.collect(), self.request.sort.map_or(0, |(column, _)| column))
    }

    fn sort(&mut self, column: usize) {
        let Some(name) = self.request.kind.shown.get(column) else { return };
        let is_descending = match self.request.sort {
            Some((current, is_descending)) if current == column => !is_descending,
            _ => matches!(*name, "durationMs" | "risk"),
        };
        self.request.sort = Some((column, is_descending));
        self.list = self.request.to_list();
    }

    fn is_sorted_by_user(&self) -> bool {
        self.request.sort.is_some()
    }

    fn clear_sort(&mut self) {
        if self.request.sort.take().is_some() {
            self.list = self.request.to_list();
        }
    }

    fn countable_columns(&self) -> Vec<&'static Field> {
        self.request.kind.schema.fields().collect()
    }

    fn count_by(&mut self, column: &'static Field) -> Option<Box<dyn View>> {
        let request = self.request.clone();
        let title = request.kind.title;
        Some(counts::open(title, column, move |ctx, progress| request.count(column, ctx, progress)))
    }

    fn click(&mut self, (column, line): (usize, usize), double: bool, ctx: &Context) -> Response {
        if line > 0 {
            return self.list.click((column, line), double, ctx);
        }
        if let Some(index) = self.list.grid.column_at(column, self.list.width) {
            self.sort(index);
        }
        Response::Handled
    }

    fn rows_to_save(&self) -> Option<RowSource> {
        let request = self.request.clone();
        Some(Box::new(move |ctx, file| {
            let [mut query, _] = request.queries(None, ctx).map_err(io::Error::other)?;
            // A replay keeps all names of partitions only for a query that has their column.
            let all = query.schema.fields().collect();
            let shown = std::mem::replace(&mut query.columns, all);
            let mut collector =
                Collector::new(&query, None, &shown, &request.matcher, ctx, file.progress);
            let fed = (request.kind.feed)(ctx, &mut collector, file.progress);
            fed.ok_or(io::ErrorKind::Interrupted)?.map_err(io::Error::other)?;

            let rows = collector.finish_for_file().unwrap_or_default();
            file.write_header(query.schema.fields().map(|field| field.name))?;
            rows.iter().try_for_each(|row| file.write_row(row))
        }))
    }

    fn may_lack_rows(&self) -> bool {
        self.list.listing.may_lack_rows
    }

    fn title(&self) -> String {
        self.list.title()
    }

    fn summary(&self, ctx: &Context) -> Option<TitleSummary> {
        self.list.summary(ctx)
    }

    fn unfiltered_height(&self) -> usize {
        self.list.unfiltered_height()
    }

    fn selected(&self, ctx: &Context) -> Option<Selection> {
        self.list.selected(ctx)
    }

    fn handle(&mut self, command: Command, ctx: &Context, height: usize) -> Response {
        self.list.handle(command, ctx, height)
    }

    fn update(&mut self, ctx: &Context, size: (usize, usize)) {
        self.list.update(ctx, size);
    }

    fn draw(&self, ctx: &Context, canvas: &mut Canvas<'_>) {
        self.list.draw(ctx, canvas);
    }

    fn on_state_changed(&mut self, ctx: &Context) {
        self.list.on_state_changed(ctx);
    }

    fn command_line(&self, ctx: &Context) -> Vec<String> {
        self.list.command_line(ctx)
    }

    fn list_cursor(&self) -> &ListCursor {
        self.list.list_cursor()
    }

    fn list_cursor_mut(&mut self) -> &mut ListCursor {
        self.list.list_cursor_mut()
    }

    fn own_commands(&self) -> &'static [Command] {
        self.list.own_commands()
    }

    fn copy_items(&self) -> Vec<CopyItem> {
        self.list.copy_items()
    }

    fn wanted_width(&self) -> Option<usize> {
        self.list.wanted_width()
    }

    fn legend(&self) -> &str {
        self.list.legend()
    }

    fn is_loaded(&self) -> bool {
        self.list.is_loaded()
    }

    fn progress_percent(&self) -> Option<usize> {
        self.list.progress_percent()
    }
}
