//! The rows of a table, grouped by a column. The totals are those of `--count-by`.
//!
//! ```text
//! ┏ Brokers by rack: 1/3 ━━━━━━━━━━━━━━━━━━━━┓
//! ┃   rack  count        leads  replicaCount ┃
//! ┃▶  a        12 ■■■■■  9,000        27,000 ┃
//! ```

use super::collector::cell_text;
use super::{ListRow, ListRows, ListView, Listing, total_text};
use crate::image::Needs;
use crate::model::{Field, Value};
use crate::query::table::{Cell, Precision, ResultColumn, Totals};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::views::{Target, View, render_bar};
use crate::tui::widgets::grid::Column;

const BAR_WIDTH: usize = 10;
/// In the totals, the count follows the key, and the sums follow the count.
const COUNT: usize = 1;

/// `rows` is the title of the table that is counted.
pub(in crate::tui::views) fn open(
    rows: &str,
    key: &Field,
    load: impl Fn(&Context, &TaskProgress) -> Option<Listing> + Send + Sync + 'static,
) -> Box<dyn View> {
    let title = format!("{rows} by {}", key.name);
    let columns = vec![Column::name(key.name)];
    ListView::open(&title, columns, &[], move |ctx, _, progress| load(ctx, progress))
        .needing(Needs::Nothing)
}

/// A row for each group, the largest first. `target` says where Enter leads for a value of `key`.
pub(in crate::tui::views) fn list_groups(
    totals: Totals<'_>,
    key: &'static Field,
    may_lack_rows: bool,
    target: impl Fn(&Value) -> Option<Target> + Send + Sync + 'static,
) -> Listing {
    let mut columns = vec![Column::name(key.name)];
    columns.extend(totals.columns[COUNT..].iter().map(|column| Column::number(&column.name)));
    columns.push(Column::bar());

    let result_columns = totals.columns.to_vec();
    let largest = totals.rows.first().map_or(0, |cells| count_of(cells));
    let rows = ListRows::of_items(totals.rows, move |cells: &Vec<Cell>| {
        let row = group_row(cells, key, &result_columns, largest);
        match target(&cells[0].value) {
            Some(target) => row.with_target(target),
            None => row,
        }
    });
    let empty = if may_lack_rows { "none that is known" } else { "none" };
    Listing { columns: Some(columns), may_lack_rows, ..Listing::new(rows, empty) }
}

fn group_row(cells: &[Cell], key: &Field, columns: &[ResultColumn], largest: usize) -> ListRow {
    let mut texts = vec![cell_text(&cells[0], key, "", None)];
    texts.extend(cells.iter().zip(columns).skip(COUNT).map(|(it, column)| total_text(it, column)));
    texts.push(render_bar(count_of(cells), largest, BAR_WIDTH));

    // A file gets a bound as the text that marks it.
    let mut row = ListRow::new(Status::Plain, texts);
    for (index, cell) in cells.iter().enumerate() {
        if cell.precision == Precision::EXACT {
            row = row.with_saved_value(index, cell.value.clone());
        }
    }
    row
}

fn count_of(cells: &[Cell]) -> usize {
    cells[COUNT].value.as_i64().unwrap_or(0) as usize
}

/// The options that give these totals on the command line.
pub(in crate::tui::views) fn count_options(key: &Field, sums: &[String]) -> Vec<String> {
    let mut options = vec!["--count-by".to_owned(), key.name.to_owned()];
    if !sums.is_empty() {
        options.extend(["--sum".to_owned(), sums.join(",")]);
    }
    options
}
