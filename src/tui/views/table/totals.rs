//! What the rows of a filtered table add up to: `120 partitions · 360 replicas · 1 offline`.

use crate::model::{Kind, Value};
use crate::query::table::{Filter, Query, QueryText, RowIndex, Schema, Surroundings, Table, tally};
use crate::tui::views::list_view::total_text;
use itertools::{Itertools as _, izip};

/// Adding up more rows would delay each key that is typed.
const MAX_ROWS: usize = 200_000;

/// The columns whose sum means something, each with the words that follow it.
pub(super) fn summed_columns(kind: Kind) -> &'static [(&'static str, &'static str)] {
    match kind {
        Kind::Topic => &[
            ("partitions", "partitions"),
            ("replicaCount", "replicas"),
            ("offline", "offline"),
            ("underMinIsr", "under min ISR"),
            ("underReplicated", "under-replicated"),
            ("reassigning", "being reassigned"),
        ],
        Kind::Partition => &[("replicaCount", "replicas"), ("isrCount", "in sync")],
        Kind::Broker => &[("leads", "leaders"), ("replicaCount", "replicas")],
        Kind::File => &[("size", "in all")],
        _ => &[],
    }
}

/// `filters` have selected the `rows`. Empty if there is nothing to add up.
pub(super) fn describe_totals(
    table: &Table<'_>,
    rows: &[RowIndex],
    filters: &[Filter],
    may_lack_rows: bool,
) -> String {
    let columns = summed_columns(table.kind);
    let sum = &Vec::from_iter(columns.iter().map(|(name, _)| (*name).to_owned()));
    let text = QueryText { sum, ..QueryText::default() };
    let query = Query::parse(&text, Schema::Objects(table.kind), &Surroundings::NONE);
    let Ok(Query { grouping: Some(grouping), .. }) = query else { return String::new() };
    if rows.len() > MAX_ROWS {
        return String::new();
    }

    let totals = tally(table, rows, filters, &grouping).finish(may_lack_rows, None);
    // The first column is the count, which the title has.
    let sums = izip!(totals.rows.iter().flatten(), totals.columns).skip(1).zip(columns);
    let sums =
        sums.filter(|((cell, _), _)| cell.value != Value::Null && cell.value.as_i64() != Some(0));
    sums.map(|((cell, column), (_, words))| {
        let words =
            if cell.value.as_i64() == Some(1) { words.trim_end_matches('s') } else { *words };
        format!("{} {words}", total_text(cell, column))
    })
    .join(" · ")
}
