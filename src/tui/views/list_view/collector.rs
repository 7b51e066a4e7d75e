//! Runs a query of the browser on rows that arrive one at a time, and words the result.

use super::{ListRow, ListRows};
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::humanize_config_value;
use crate::image::Progress as _;
use crate::model::nodes::{EventTime, format_event_time};
use crate::model::{Field, FieldType, Id, Value};
use crate::query::table::{
    Cell, Evaluation, MatchCounts, Output, Precision, Query, ResultColumn, Row, Totals,
};
use crate::render::formats::results::describe_cell;
use crate::render::time_axis::short_time;
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::text_filter::Matcher;
use itertools::Itertools as _;

/// Takes the rows of a [`RowKind`](super::RowKind).
pub(in crate::tui::views) struct Collector<'q> {
    query: &'q Query,
    shown: &'q [&'static Field],
    /// A text that a cell must have, besides the conditions.
    matcher: &'q Matcher,
    ctx: &'q Context,
    progress: &'q TaskProgress,
    kept: Kept<'q>,
    /// All rows, whether they match or not.
    pushed_count: u64,
}

#[expect(clippy::large_enum_variant, reason = "there is only one at a time")]
enum Kept<'q> {
    Screen {
        rows: Evaluation<'q, UnwordedRow>,
        totals: Evaluation<'q, ()>,
    },
    /// The values of all columns.
    File(Evaluation<'q, Vec<Value>>),
}

/// A row is gone once it has been pushed, so this has what it takes to word it later.
struct UnwordedRow {
    cells: ShownCells,
    decorate: Box<dyn Fn(ListRow) -> ListRow + Send + Sync>,
}

/// The values of a row in the columns on the screen.
struct ShownCells {
    cells: Vec<(&'static Field, Cell)>,
    /// Of the config or quota that the row is about, which gives its values their unit.
    key: Box<str>,
}

impl ShownCells {
    fn new(row: &impl Row, shown: &[&'static Field]) -> Self {
        let cells = shown.iter().map(|&column| {
            let value = row.value(column);
            (column, Cell { precision: Precision::of(row, column, &value), value })
        });
        let key = match row.id() {
            Some(Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key)) => &**key,
            _ => "",
        };
        Self { cells: cells.collect(), key: key.into() }
    }

    /// Raw. The date of `today` is left out.
    fn texts(&self, today: Option<Timestamp>) -> impl Iterator<Item = String> {
        self.cells.iter().map(move |(column, cell)| cell_text(cell, column, &self.key, today))
    }
}

/// What the screen shows of a query.
pub(super) struct Collected {
    pub(super) rows: ListRows,
    pub(super) matches: MatchCounts,
    pub(super) pushed_count: u64,
    /// Raw.
    pub(super) totals: String,
}

impl<'q> Collector<'q> {
    /// Without a query for the `totals`, it collects the rows for a file, or the groups of `query`.
    pub(super) fn new(
        query: &'q Query,
        totals: Option<&'q Query>,
        shown: &'q [&'static Field],
        matcher: &'q Matcher,
        ctx: &'q Context,
        progress: &'q TaskProgress,
    ) -> Self {
        let kept = match totals {
            Some(totals) => {
                Kept::Screen { rows: Evaluation::new(query), totals: Evaluation::new(totals) }
            }
            None => Kept::File(Evaluation::new(query)),
        };
        Self { query, shown, matcher, ctx, progress, kept, pushed_count: 0 }
    }

    pub(in crate::tui::views) fn query(&self) -> &'q Query {
        self.query
    }

    /// `keep` is called for a row that may be listed. Its result adds the status and the details
    /// once the row is in view. None if canceled.
    pub(in crate::tui::views) fn push<D: Fn(ListRow) -> ListRow + Send + Sync + 'static>(
        &mut self,
        row: &impl Row,
        keep: impl FnOnce() -> D,
    ) -> Option<()> {
        self.pushed_count += 1;
        let Self { query, shown, ctx, matcher, .. } = *self;
        let cells = || ShownCells::new(row, shown);
        if matcher.is_empty() || matcher.accepts_row(cells().texts(ctx.time_with_obvious_date())) {
            match &mut self.kept {
                Kept::Screen { rows, totals } => {
                    rows.push(row, || UnwordedRow { cells: cells(), decorate: Box::new(keep()) });
                    totals.push(row, || ());
                }
                Kept::File(rows) => {
                    rows.push(row, || query.schema.fields().map(|it| row.value(it)).collect());
                }
            }
        }
        self.progress.advance(0).then_some(())
    }

    pub(super) fn finish_for_screen(self, may_lack_rows: bool) -> Option<Collected> {
        let Kept::Screen { rows, totals } = self.kept else { return None };
        let matches = rows.matches();
        let (Output::Rows(rows), Output::Totals(totals)) =
            (rows.finish(may_lack_rows), totals.finish(may_lack_rows))
        else {
            return None;
        };
        let totals = describe_groups(&totals);
        let today = self.ctx.time_with_obvious_date();
        let rows = ListRows::of_items(rows, move |row| {
            (row.decorate)(ListRow::new(Status::Plain, row.cells.texts(today)))
        });
        Some(Collected { rows, matches, pushed_count: self.pushed_count, totals })
    }

    /// For a query that counts by a column. With the totals comes whether rows may be missing.
    pub(super) fn finish_groups(self, may_lack_rows: bool) -> Option<(Totals<'q>, bool)> {
        let Kept::File(rows) = self.kept else { return None };
        let has_undecided_rows = rows.matches().possible > 0;
        match rows.finish(may_lack_rows) {
            Output::Totals(totals) => Some((totals, may_lack_rows || has_undecided_rows)),
            Output::Rows(_) => None,
        }
    }

    pub(super) fn finish_for_file(self) -> Option<Vec<Vec<Value>>> {
        let Kept::File(rows) = self.kept else { return None };
        match rows.finish(false) {
            Output::Rows(rows) => Some(rows),
            Output::Totals(_) => None,
        }
    }
}

/// Raw.
pub(super) fn cell_text(
    cell: &Cell,
    column: &Field,
    key: &str,
    today: Option<Timestamp>,
) -> String {
    let value = &cell.value;
    match value {
        &Value::Time(time) if time.0 >= 0 => short_time(time, today),
        &Value::TimeAtOrBefore(time, after) if time.0 >= 0 => {
            let when = EventTime { offset: Offset::UNKNOWN, time, is_exact: false, after };
            format_event_time(when, |time| short_time(time, today))
        }
        _ if value.is_empty() => "-".to_owned(),
        Value::List(items) if column.value_type != FieldType::Texts => {
            items.iter().map(Value::to_line).join(",")
        }
        _ if column.has_any_type => {
            let text = value.to_line();
            humanize_config_value(key, &text).unwrap_or(text)
        }
        _ if column.is_duration() => total_text(cell, &column.into()),
        _ => value.to_line(),
    }
}

/// A total, with a mark if it is only a bound. Raw.
pub(in crate::tui::views) fn total_text(cell: &Cell, column: &ResultColumn) -> String {
    describe_cell(cell, column).unwrap_or_else(|| cell.value.to_line())
}

/// `3 offline (54m) · 2 election`, for totals that count by one column.
fn describe_groups(totals: &Totals<'_>) -> String {
    let groups = totals.rows.iter().map(|cells| {
        let mut texts = cells.iter().zip(totals.columns).map(|(it, column)| total_text(it, column));
        let (mut key, count): (String, String) = texts.next_tuple().unwrap_or_default();
        if cells[0].value == Value::Null {
            key = format!("without {}", totals.columns[0].name);
        }
        let sums: String = texts.map(|sum| format!(" ({sum})")).collect();
        format!("{count} {key}{sums}")
    });
    groups.format(" · ").to_string()
}
