//! Parallel filtering, sorting and counting of table rows.

use super::filter::{Filter, Match};
use super::row::Row as _;
use super::rows::{RowIndex, Table};
use super::totals::{Grouping, Tally};
use super::value_order::{OrderedValue, value_order};
use crate::model::{Field, FieldType, Object, Value};
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::ops::Range;

/// The number of rows a thread processes between progress reports.
const CHUNK_ROWS: usize = 1 << 14;

/// A progress callback. Receives the number of rows done since the last call and returns whether to
/// continue.
pub(crate) type ProgressFn<'w> = &'w (dyn Fn(usize) -> bool + Sync);

/// Returns the rows that pass all filters, in order, or `None` if cancelled.
pub fn select(
    table: &Table<'_>,
    rows: Range<RowIndex>,
    filters: &[Filter],
    progress: ProgressFn<'_>,
) -> Option<Vec<RowIndex>> {
    let end = rows.end.min(table.rows().end);
    let chunks: Vec<RowIndex> = (rows.start..end).step_by(CHUNK_ROWS).collect();
    let select_chunk = |first: RowIndex| {
        let chunk = first..end.min(first + CHUNK_ROWS as RowIndex);
        let selected = filter_rows(table, chunk.clone(), filters);
        progress(chunk.len()).then_some(selected)
    };
    Some(chunks.into_par_iter().map(select_chunk).collect::<Option<Vec<_>>>()?.concat())
}

fn filter_rows(table: &Table<'_>, mut rows: Range<RowIndex>, filters: &[Filter]) -> Vec<RowIndex> {
    if filters.is_empty() {
        return rows.collect();
    }
    let mut inexact_fields = table.kind.queried_fields().filter(|field| field.may_be_inexact());
    if table.state().image().unknowns().is_some()
        || inexact_fields.any(|field| filters.iter().any(|filter| filter.uses(field)))
    {
        return filter_uncertain_rows(table, rows, filters);
    }

    let mut selected = Vec::new();
    let mut cursor = table.cursor();
    while !rows.is_empty() {
        let run = cursor.leading_rows_of_same_topic(&rows);
        rows.start = run.end;
        // Test topic-level conditions once for all partitions of the topic.
        match cursor
            .seek(run.start)
            .and_then(|first| Filter::eval_all_for_topic(filters, table, first))
        {
            Some(true) => selected.extend(run),
            Some(false) => {}
            None => selected.extend(run.filter(|row| {
                let object = cursor.seek(*row);
                object.is_some_and(|object| {
                    filters.iter().all(|filter| filter.matches(table, object))
                })
            })),
        }
    }
    selected
}

/// A row for which the filters are undecided is counted, and goes by the values that it shows.
fn filter_uncertain_rows(
    table: &Table<'_>,
    rows: Range<RowIndex>,
    filters: &[Filter],
) -> Vec<RowIndex> {
    let mut selected = Vec::new();
    let mut undecided_count = 0;
    let mut cursor = table.cursor();
    for row in rows {
        let Some(object) = cursor.seek(row) else { continue };
        let result = Filter::test_all(filters, &table.row(object));
        if let Match::Possible { .. } = result {
            undecided_count += 1;
        }
        if result.is_listed() {
            selected.push(row);
        }
    }
    table.note_undecided_rows(undecided_count);
    selected
}

/// How many rows pass some filters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct MatchCounts {
    /// Those that pass, whatever the unknown values are.
    pub certain: usize,
    /// Those for which that depends on an unknown value.
    pub possible: usize,
}

impl MatchCounts {
    pub(crate) fn add(&mut self, result: Match) {
        match result {
            Match::Certain => self.certain += 1,
            Match::Possible { .. } => self.possible += 1,
            Match::No => {}
        }
    }
}

/// Returns `None` if cancelled.
pub(crate) fn count_matches(
    table: &Table<'_>,
    rows: Range<RowIndex>,
    filters: &[Filter],
    progress: ProgressFn<'_>,
) -> Option<MatchCounts> {
    let chunks = rows.into_par_iter().chunks(CHUNK_ROWS).map(|chunk| {
        let mut counts = MatchCounts::default();
        let mut cursor = table.cursor();
        for row in chunk {
            if let Some(object) = cursor.seek(row) {
                counts.add(Filter::test_all(filters, &table.row(object)));
            }
        }
        progress(0).then_some(counts)
    });
    chunks.try_reduce(MatchCounts::default, |a, b| {
        Some(MatchCounts { certain: a.certain + b.certain, possible: a.possible + b.possible })
    })
}

/// Stably sorts rows by (field, descending) pairs, most significant first. Nulls sort last in both
/// directions. Returns `None` if cancelled.
pub(crate) fn sort(
    table: &Table<'_>,
    mut rows: Vec<RowIndex>,
    by: &[(&'static Field, bool)],
    progress: ProgressFn<'_>,
) -> Option<Vec<RowIndex>> {
    for &(field, descending) in by.iter().rev() {
        // Integers are their own sort keys. Other values use their rank among the distinct values.
        let values: Vec<Value> = match field.value_type {
            FieldType::Number | FieldType::Size | FieldType::Time | FieldType::Bool => Vec::new(),
            _ => {
                let counts = count_values(table, &rows, &|_| progress(0), |object, add| {
                    add(table.row(object).sort_value(field))
                })?;
                counts.into_keys().map(|value| value.0).collect()
            }
        };
        let key = |value: &Value| {
            let rank = || values.partition_point(|other| value_order(other, value).is_lt()) as i64;
            let key = match integer_key(value) {
                Some(number) => number.min(NO_LIMIT_KEY - 1),
                // Among integers, only a config without a limit has another type.
                None if values.is_empty() => NO_LIMIT_KEY,
                None => rank(),
            };
            if descending { key.saturating_neg() } else { key }
        };
        let new_key_reader = || {
            let mut cursor = table.cursor();
            move |row: &RowIndex| {
                let object = cursor.seek(*row)?;
                match field.unknown_value(object, Some(table.derived())) {
                    Some(Value::AtLeast(count)) => return Some(key(&Value::Count(count))),
                    Some(_) => return None,
                    None => {}
                }
                let value = match field.read_int_without_decoding(object) {
                    Some(number) => number.map_or(Value::Null, Value::Int),
                    None => table.row(object).sort_value(field),
                };
                (!matches!(value, Value::Null)).then(|| key(&value))
            }
        };
        let bounds = rows.par_chunks(CHUNK_ROWS).map(|rows| {
            let keys = rows.iter().filter_map(new_key_reader());
            let bounds = keys.fold(EMPTY_BOUNDS, |(min, max), key| (min.min(key), max.max(key)));
            progress(0).then_some(bounds)
        });
        let (min, max) =
            bounds.try_reduce(|| EMPTY_BOUNDS, |a, b| Some((a.0.min(b.0), a.1.max(b.1))))?;
        // Use 32-bit keys if the range allows it, which halves the memory.
        if max.saturating_sub(min) < i64::from(u32::MAX) {
            let narrow = |key: Option<i64>| key.map_or(u32::MAX, |key| key.abs_diff(min) as u32);
            sort_by_keys(&mut rows, new_key_reader, narrow, progress)?;
        } else {
            let wide = |key: Option<i64>| key.unwrap_or(i64::MAX);
            sort_by_keys(&mut rows, new_key_reader, wide, progress)?;
        }
    }
    Some(rows)
}

/// Above all numbers, and below null.
const NO_LIMIT_KEY: i64 = i64::MAX - 1;

/// The (min, max) of an empty set of keys.
const EMPTY_BOUNDS: (i64, i64) = (i64::MAX, i64::MIN);

/// Sorts rows by key, breaking ties by position. Each chunk of rows gets a key reader of its own.
fn sort_by_keys<K: Copy + Default + Ord + Send, R: FnMut(&RowIndex) -> Option<i64>>(
    rows: &mut [RowIndex],
    new_key_reader: impl Fn() -> R + Sync,
    pack: impl Fn(Option<i64>) -> K + Sync,
    progress: ProgressFn<'_>,
) -> Option<()> {
    let mut keyed: Vec<(K, RowIndex)> =
        (0..).take(rows.len()).map(|position| (K::default(), position)).collect();
    keyed.par_chunks_mut(CHUNK_ROWS).zip(rows.par_chunks(CHUNK_ROWS)).try_for_each(
        |(keyed, rows)| {
            let keys = rows.iter().map(new_key_reader());
            keyed.iter_mut().zip(keys).for_each(|(entry, key)| entry.0 = pack(key));
            progress(rows.len()).then_some(())
        },
    )?;
    keyed.par_sort_unstable();

    // In two passes, so that there is never a third list.
    keyed.iter_mut().for_each(|(_, position)| *position = rows[*position as usize]);
    rows.iter_mut().zip(keyed).for_each(|(row, (_, sorted))| *row = sorted);
    Some(())
}

/// The sort key of an integer, boolean or time; `None` for other values.
fn integer_key(value: &Value) -> Option<i64> {
    match value {
        Value::Bool(flag) => Some((*flag).into()),
        Value::Time(time) | Value::TimeAtOrBefore(time, _) | Value::SetAt(time) => Some(time.0),
        value => value.as_i64(),
    }
}

/// Adds up `rows`, which `filters` have selected.
pub(crate) fn tally<'g>(
    table: &Table<'_>,
    rows: &[RowIndex],
    filters: &[Filter],
    grouping: &'g Grouping,
) -> Tally<'g> {
    let has_undecided_rows = table.undecided_row_count() > 0;
    let chunks = rows.par_chunks(CHUNK_ROWS).map(|chunk| {
        let mut tally = Tally::new(grouping);
        let mut cursor = table.cursor();
        for row in chunk {
            let Some(object) = cursor.seek(*row) else { continue };
            let row = table.row(object);
            let is_certain =
                !has_undecided_rows || Filter::test_all(filters, &row) == Match::Certain;
            tally.add(&row, is_certain);
        }
        tally
    });
    chunks.reduce(|| Tally::new(grouping), Tally::merge)
}

/// The distinct values of a field in `rows`, in order.
pub(crate) fn distinct_values(table: &Table<'_>, rows: &[RowIndex], field: &Field) -> Vec<Value> {
    let counts = count_values(table, rows, &|_| true, |object, add| {
        add(table.comparable_value(field, object))
    });
    counts.unwrap_or_default().into_keys().map(|value| value.0).collect()
}

/// How often `values` yields each value for the objects in `rows`.
fn count_values<'a>(
    table: &Table<'a>,
    rows: &[RowIndex],
    progress: ProgressFn<'_>,
    values: impl Fn(&Object<'a>, &mut dyn FnMut(Value)) + Sync,
) -> Option<BTreeMap<OrderedValue, u64>> {
    let chunks = rows.par_chunks(CHUNK_ROWS).map(|chunk| {
        let mut cursor = table.cursor();
        let mut counts = BTreeMap::new();
        for row in chunk {
            if let Some(object) = cursor.seek(*row) {
                values(object, &mut |value| *counts.entry(OrderedValue(value)).or_default() += 1);
            }
        }
        progress(chunk.len()).then_some(counts)
    });
    chunks.try_reduce(BTreeMap::new, |a, b| {
        let (mut larger, smaller) = if a.len() < b.len() { (b, a) } else { (a, b) };
        smaller.into_iter().for_each(|(value, count)| *larger.entry(value).or_default() += count);
        Some(larger)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::image::State;
    use crate::log::{Log, LogOptions};
    use crate::model::{Id, Kind};
    use std::path::Path;
    use std::sync::Arc;

    fn state(name: &str) -> State {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let log = Log::open(&samples.join(name), &LogOptions::default()).unwrap();
        State::read(Arc::new(log))
    }

    /// The parallel results match a row-by-row evaluation.
    #[test]
    fn parallel_filter_and_sort_match_sequential() {
        let usual = state("kafka-4.4.0-dynamic/controller-3001");
        // Its epochs are far enough apart to need 64-bit sort keys.
        let random = state("every-record");
        for (state, kind, filter, sort_by) in [
            (&random, Kind::Broker, "id >= 0", "epoch"),
            (&usual, Kind::Partition, "topic ~ o* and 3 in replicas", "leader"),
            (&usual, Kind::Partition, "topic ~ o* or partition = 0", "replicas"),
            (&usual, Kind::Partition, "not topic = orders", "topic"),
            (&usual, Kind::Topic, "partitions > 1", "id"),
            (&usual, Kind::Config, "name ~ *", "value"),
        ] {
            let table = Table::new(state, kind, false);
            let field = kind.field(sort_by).unwrap();
            let filter = Filter::parse(filter, kind).unwrap();
            let mut cursor = table.cursor();
            let sequential =
                table.rows().filter(|row| filter.matches(&table, cursor.seek(*row).unwrap()));
            let sequential: Vec<RowIndex> = sequential.collect();
            assert!(!sequential.is_empty());
            let selected = select(&table, table.rows(), &[filter], &|_| true).unwrap();
            assert_eq!(selected, sequential);
            let value =
                |row: &RowIndex| table.row(table.cursor().seek(*row).unwrap()).sort_value(field);
            for descending in [false, true] {
                let sorted =
                    sort(&table, selected.clone(), &[(field, descending)], &|_| true).unwrap();
                let mut expected = selected.clone();
                expected.sort_by(|a, b| match (value(a), value(b)) {
                    (Value::Null, _) | (_, Value::Null) => value_order(&value(a), &value(b)),
                    (a, b) if descending => value_order(&b, &a),
                    (a, b) => value_order(&a, &b),
                });
                assert_eq!(sorted, expected, "{kind} by {sort_by}");
            }
            assert_eq!(select(&table, table.rows(), &[], &|_| false), None);
        }
    }

    #[test]
    fn row_lookup_inverts_cursor() {
        let state = state("kafka-4.4.0-dynamic/controller-3001");
        for kind in Kind::ALL {
            let table = Table::new(&state, kind, false);
            let mut cursor = table.cursor();
            for row in table.rows() {
                let id = cursor.seek(row).unwrap().id().clone();
                assert_eq!(id.kind(), kind);
                assert_eq!(table.find_row(&id), Some(row), "{kind}");
            }
            assert!(cursor.seek(table.rows().end).is_none());
        }
        let table = Table::new(&state, Kind::Partition, false);
        let orders = state.image().topics().by_name("orders").unwrap();
        let rows = table.topic_rows(orders.id());
        assert_eq!(rows.len(), orders.partitions().len());
        assert_eq!(*table.cursor().seek(rows.start).unwrap().id(), Id::Partition(orders.id(), 0));
    }
}
