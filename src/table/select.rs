//! Parallel filtering, sorting and counting of table rows.

use super::filter::Filter;
use super::order::{Ordered, value_order};
use super::rows::{Row, Table};
use crate::model::{Field, Type, Value};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The number of rows a thread processes between progress reports.
const CHUNK: usize = 1 << 14;

/// A progress callback. Receives the number of rows done since the last call and returns whether to continue.
pub type GoOn<'w> = &'w (dyn Fn(usize) -> bool + Sync);

/// Returns the rows that pass all filters, in order, or `None` if cancelled.
pub fn select(table: &Table<'_>, rows: Range<Row>, filters: &[Filter], go_on: GoOn<'_>) -> Option<Vec<Row>> {
    let end = rows.end.min(table.rows().end);
    let chunks: Vec<Row> = (rows.start..end).step_by(CHUNK).collect();
    let kept: Option<Vec<Vec<Row>>> = chunks
        .into_par_iter()
        .map(|first| {
            let chunk = first..first.saturating_add(CHUNK as Row).min(end);
            let done = chunk.len();
            let kept = keep(table, chunk, filters);
            go_on(done).then_some(kept)
        })
        .collect();
    Some(kept?.concat())
}

fn keep(table: &Table<'_>, mut rows: Range<Row>, filters: &[Filter]) -> Vec<Row> {
    if filters.is_empty() {
        return rows.collect();
    }
    let mut kept = Vec::new();
    let mut cursor = table.cursor();
    while !rows.is_empty() {
        let alike = cursor.alike(&rows);
        rows.start = alike.end;
        // Test topic-level conditions once for all partitions of the topic.
        match cursor.at(alike.start).and_then(|first| Filter::keep_alike(filters, table, first)) {
            Some(true) => kept.extend(alike),
            Some(false) => {}
            None => kept.extend(alike.filter(|row| {
                let object = cursor.at(*row);
                object.is_some_and(|object| filters.iter().all(|filter| filter.keeps(table, object)))
            })),
        }
    }
    kept
}

/// Stably sorts rows by (field, descending) pairs, most significant first. Nulls sort last in both directions. Returns
/// `None` if cancelled.
pub fn sort(table: &Table<'_>, mut rows: Vec<Row>, by: &[(&'static Field, bool)], go_on: GoOn<'_>) -> Option<Vec<Row>> {
    for &(field, descending) in by.iter().rev() {
        // Integers are their own sort keys. Other values use their rank among the distinct values.
        let values = match field.kind {
            Type::Number | Type::Size | Type::Time | Type::Bool => Vec::new(),
            _ => different(table, &rows, field, go_on)?,
        };
        let key = |value: &Value| {
            let place = || values.binary_search_by(|other| value_order(other, value)).unwrap_or_else(|place| place);
            let key = number(value).unwrap_or_else(|| i64::try_from(place()).unwrap_or(i64::MAX));
            if descending { key.saturating_neg() } else { key }
        };
        let keys = |rows: &[Row]| {
            let mut cursor = table.cursor();
            let key = |row: &Row| {
                let object = cursor.at(*row)?;
                let value = match field.whole(object) {
                    Some(number) => number.map_or(Value::Null, Value::Int),
                    None => table.value(field, object),
                };
                (!matches!(value, Value::Null)).then(|| key(&value))
            };
            rows.iter().map(key).collect::<Vec<_>>()
        };
        let bounds = rows.par_chunks(CHUNK).map(|rows| {
            let keys = keys(rows).into_iter().flatten();
            let bounds = keys.fold(NOTHING, |(least, most), key| (least.min(key), most.max(key)));
            go_on(0).then_some(bounds)
        });
        let (least, most) = bounds.try_reduce(|| NOTHING, |a, b| Some((a.0.min(b.0), a.1.max(b.1))))?;
        // Use 32-bit keys if the range allows it, which halves the memory.
        rows = if most.saturating_sub(least) < i64::from(u32::MAX) {
            let near = |key: i64| u32::try_from(key.saturating_sub(least)).unwrap_or(u32::MAX);
            sorted(&rows, &|rows| keys(rows).into_iter().map(|key| key.map_or(u32::MAX, near)).collect(), go_on)?
        } else {
            sorted(&rows, &|rows| keys(rows).into_iter().map(|key| key.unwrap_or(i64::MAX)).collect(), go_on)?
        };
    }
    Some(rows)
}

/// The (min, max) of an empty set of keys.
const NOTHING: (i64, i64) = (i64::MAX, i64::MIN);

/// Sorts rows by key, breaking ties by position.
fn sorted<K: Copy + Default + Ord + Send + Sync>(
    rows: &[Row],
    keys: &(dyn Fn(&[Row]) -> Vec<K> + Sync),
    go_on: GoOn<'_>,
) -> Option<Vec<Row>> {
    let mut keyed: Vec<(K, Row)> = (0..).take(rows.len()).map(|place| (K::default(), place)).collect();
    let done = keyed.par_chunks_mut(CHUNK).zip(rows.par_chunks(CHUNK)).try_for_each(|(keyed, rows)| {
        for (place, key) in keyed.iter_mut().zip(keys(rows)) {
            place.0 = key;
        }
        go_on(rows.len()).then_some(())
    });
    done?;
    keyed.par_sort_unstable();
    let mut sorted = Vec::with_capacity(rows.len());
    sorted.extend(keyed.iter().filter_map(|(_, place)| rows.get(*place as usize)));
    Some(sorted)
}

/// The sort key of an integer, boolean or time; `None` for other values.
fn number(value: &Value) -> Option<i64> {
    match value {
        Value::Bool(yes) => Some((*yes).into()),
        Value::Time(time) | Value::Before(time) => Some(time.0),
        value => value.number(),
    }
}

/// The distinct values of a field, sorted.
fn different(table: &Table<'_>, rows: &[Row], field: &'static Field, go_on: GoOn<'_>) -> Option<Vec<Value>> {
    let all = rows.par_chunks(CHUNK).map(|chunk| {
        let mut cursor = table.cursor();
        let mut found = BTreeSet::new();
        for row in chunk {
            found.extend(cursor.at(*row).map(|object| Ordered(table.value(field, object))));
        }
        go_on(0).then_some(found)
    });
    let all = all.try_reduce(BTreeSet::new, |mut a, mut b| {
        if a.len() < b.len() {
            std::mem::swap(&mut a, &mut b);
        }
        a.extend(b);
        Some(a)
    });
    Some(all?.into_iter().map(|value| value.0).collect())
}

/// Counts rows by field value, most frequent first. A list counts once per distinct element, or as null if empty.
/// Returns `None` if cancelled.
pub fn count(table: &Table<'_>, rows: &[Row], field: &'static Field, go_on: GoOn<'_>) -> Option<Vec<(Value, u64)>> {
    type Found = BTreeMap<Ordered, u64>;
    let add = |found: &mut Found, value: Value, more: u64| {
        let count = found.entry(Ordered(value)).or_default();
        *count = count.saturating_add(more);
    };
    let counted = rows.par_chunks(CHUNK).map(|chunk| {
        let mut cursor = table.cursor();
        let mut found = Found::new();
        for row in chunk {
            match cursor.at(*row).map(|object| table.value(field, object)) {
                Some(Value::List(mut list)) if !list.is_empty() => {
                    list.sort_by(value_order);
                    list.dedup();
                    list.into_iter().for_each(|value| add(&mut found, value, 1));
                }
                Some(Value::List(_)) | None => add(&mut found, Value::Null, 1),
                Some(value) => add(&mut found, value, 1),
            }
        }
        go_on(chunk.len()).then_some(found)
    });
    let counted = counted.try_reduce(Found::new, |mut a, b| {
        b.into_iter().for_each(|(value, more)| add(&mut a, value.0, more));
        Some(a)
    });
    let mut counts: Vec<(Value, u64)> = counted?.into_iter().map(|(value, n)| (value.0, n)).collect();
    // Stable: equal counts stay in the order of values.
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    Some(counts)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::image::State;
    use crate::log::{Log, Options};
    use crate::model::{Id, Kind};
    use std::path::Path;
    use std::sync::Arc;

    fn state(name: &str) -> State {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
        let log = Log::open(&samples.join(name), &Options::default()).unwrap();
        State::read(Arc::new(log))
    }

    /// The parallel results match a row-by-row evaluation.
    #[test]
    fn rows_are_kept_and_sorted_by_their_values() {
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
            let alone = table.rows().filter(|row| filter.keeps(&table, cursor.at(*row).unwrap()));
            let alone: Vec<Row> = alone.collect();
            assert!(!alone.is_empty());
            let kept = select(&table, table.rows(), &[filter], &|_| true).unwrap();
            assert_eq!(kept, alone);
            let value = |row: &Row| table.value(field, table.cursor().at(*row).unwrap());
            for descending in [false, true] {
                let sorted = sort(&table, kept.clone(), &[(field, descending)], &|_| true).unwrap();
                let mut expected = kept.clone();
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
    fn objects_have_rows() {
        let state = state("kafka-4.4.0-dynamic/controller-3001");
        for kind in Kind::ALL.iter().copied() {
            let table = Table::new(&state, kind, false);
            let mut cursor = table.cursor();
            for row in table.rows() {
                let id = cursor.at(row).unwrap().id().clone();
                assert_eq!(id.kind(), kind);
                assert_eq!(table.row_of(&id), Some(row), "{kind}");
            }
            assert!(cursor.at(table.rows().end).is_none());
        }
        let table = Table::new(&state, Kind::Partition, false);
        let orders = state.image().topics().by_name("orders").unwrap();
        let rows = table.rows_of_topic(orders.id());
        assert_eq!(rows.len(), orders.partitions().len());
        assert_eq!(*table.cursor().at(rows.start).unwrap().id(), Id::Partition(orders.id(), 0));
    }
}
