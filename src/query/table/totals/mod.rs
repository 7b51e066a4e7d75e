//! Counts, sums, minimums and maximums, for all rows or for each group of them.

mod accumulator;

use super::row::Row;
use super::value_order::{
    NO_LIMIT, OrderedValue, as_amount, as_rank, directed_order, from_sort_value, is_no_limit,
    value_order,
};
use crate::model::{Field, FieldType, PossibleValues, Value};
use accumulator::Accumulator;
use itertools::Itertools as _;
use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;

/// No UTF-8 text contains this byte.
const TEXT_SEPARATOR: u8 = 0xff;

/// How the values of a column become one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Function {
    Sum,
    Min,
    Max,
}

impl Function {
    pub(super) fn option(self) -> &'static str {
        match self {
            Self::Sum => "--sum",
            Self::Min => "--min",
            Self::Max => "--max",
        }
    }
}

/// In which directions the truth may differ from a value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Precision {
    pub may_be_higher: bool,
    pub may_be_lower: bool,
}

impl Precision {
    pub(crate) const EXACT: Self = Self { may_be_higher: false, may_be_lower: false };
    const AT_LEAST: Self = Self { may_be_higher: true, may_be_lower: false };
    const UNKNOWN: Self = Self { may_be_higher: true, may_be_lower: true };

    /// Of the value that a row has in a column.
    pub(crate) fn of(row: &impl Row, column: &Field, value: &Value) -> Self {
        let possible = match (value, row.possible_values(column)) {
            (Value::AtLeast(_), _) => return Self::AT_LEAST,
            (Value::Unknown, _) | (_, Some(PossibleValues::Any)) => return Self::UNKNOWN,
            (_, None) => return Self::EXACT,
            (_, Some(PossibleValues::Between(low, high))) => vec![low, high],
            (_, Some(PossibleValues::OneOf(values))) => values,
        };
        let place_of = |value| as_rank(column, as_amount(column, row.id(), value));
        Self::among(&Vec::from_iter(possible.into_iter().map(place_of)), &place_of(value.clone()))
    }

    fn among(possible: &[Value], value: &Value) -> Self {
        // Null has no place in the order, so any value could be the highest or the lowest.
        if *value == Value::Null {
            return Self::UNKNOWN;
        }
        Self {
            may_be_higher: possible.iter().any(|it| value_order(it, value).is_gt()),
            may_be_lower: possible.iter().any(|it| value_order(it, value).is_lt()),
        }
    }

    fn or(self, other: Self) -> Self {
        Self {
            may_be_higher: self.may_be_higher || other.may_be_higher,
            may_be_lower: self.may_be_lower || other.may_be_lower,
        }
    }
}

/// A value of an answer.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Cell {
    pub value: Value,
    pub precision: Precision,
}

/// A column of an answer.
#[derive(Clone, Debug)]
pub(crate) struct ResultColumn {
    pub name: String,
    pub value_type: FieldType,
    /// Whether its numbers are milliseconds that something lasted.
    pub is_duration: bool,
}

impl From<&Field> for ResultColumn {
    fn from(field: &Field) -> Self {
        let name = field.name.to_owned();
        Self { name, value_type: field.value_type, is_duration: field.is_duration() }
    }
}

/// Which totals a query asks for.
#[derive(Debug)]
pub(crate) struct Grouping {
    keys: Vec<&'static Field>,
    totals: Vec<(Function, &'static Field)>,
    /// The keys, `count`, and the totals.
    columns: Vec<ResultColumn>,
    /// Indexes of `columns`, each with whether it descends.
    pub(super) sort: Vec<(usize, bool)>,
}

impl Grouping {
    pub(super) fn new(keys: Vec<&'static Field>, totals: Vec<(Function, &'static Field)>) -> Self {
        let mut columns = Vec::new();
        for key in &keys {
            let value_type = key.value_type.element_type().unwrap_or(key.value_type);
            columns.push(ResultColumn { value_type, ..ResultColumn::from(*key) });
        }
        let name = "count".to_owned();
        columns.push(ResultColumn { name, value_type: FieldType::Number, is_duration: false });

        // A total has the name of its column, unless the answer has that column more than once.
        for (function, field) in &totals {
            let mut column = ResultColumn::from(*field);
            let has_sibling = totals.iter().any(|(other, it)| it == field && other != function);
            if keys.contains(field) || (has_sibling && *function != Function::Sum) {
                column.name += &function.option().replace("--", ".");
            }
            columns.push(column);
        }
        Self { keys, totals, columns, sort: Vec::new() }
    }

    pub(crate) fn columns(&self) -> &[ResultColumn] {
        &self.columns
    }

    /// The columns of `--count-by`.
    pub(crate) fn keys(&self) -> &[&'static Field] {
        &self.keys
    }

    /// The columns that it reads.
    pub(super) fn fields(&self) -> impl Iterator<Item = &'static Field> {
        self.keys.iter().copied().chain(self.totals.iter().map(|(_, field)| *field))
    }

    /// The columns that it adds up.
    pub(crate) fn summed(&self) -> impl Iterator<Item = &'static Field> {
        self.totals.iter().filter(|(it, _)| *it == Function::Sum).map(|(_, field)| *field)
    }
}

/// The finished totals: a row for each group.
#[derive(Debug)]
pub(crate) struct Totals<'g> {
    pub columns: &'g [ResultColumn],
    pub rows: Vec<Vec<Cell>>,
}

/// Totals in progress.
#[derive(Debug)]
pub(crate) struct Tally<'g> {
    grouping: &'g Grouping,
    groups: Vec<Group>,
    /// The position of each group.
    by_key: BTreeMap<Vec<OrderedValue>, usize>,
    /// The same for the keys that are plain texts, which are much faster to hash than to compare.
    by_texts: foldhash::HashMap<Vec<u8>, usize>,
    /// Whether a row may belong to any group, since one of its keys is unknown.
    has_unknown_key: bool,
    // These are reused for each row, to save allocations.
    key: Vec<OrderedValue>,
    texts: Vec<u8>,
}

#[derive(Debug, Default)]
struct Group {
    count: u64,
    /// Whether one of its rows may not match after all.
    has_undecided_row: bool,
    /// The indexes of the keys whose value means no limit in one of its rows.
    unlimited_keys: Vec<usize>,
    totals: Vec<Accumulator>,
}

impl<'g> Tally<'g> {
    pub(super) fn new(grouping: &'g Grouping) -> Self {
        let mut tally = Self {
            grouping,
            groups: Vec::new(),
            by_key: BTreeMap::new(),
            by_texts: foldhash::HashMap::default(),
            has_unknown_key: false,
            key: Vec::new(),
            texts: Vec::new(),
        };
        // Without keys there is an answer even if no row matches.
        if grouping.keys.is_empty() {
            tally.find_or_add_group();
        }
        tally
    }

    pub(super) fn add(&mut self, row: &impl Row, is_certain: bool) {
        let grouping = self.grouping;
        self.texts.clear();
        for column in &grouping.keys {
            let Some(text) = row.exact_text(column) else {
                let values = grouping.keys.iter().map(|column| key_values(row, column));
                return self.add_to_groups(row, &Vec::from_iter(values), is_certain);
            };
            self.texts.extend_from_slice(text.as_bytes());
            self.texts.push(TEXT_SEPARATOR);
        }

        let position = match self.by_texts.get(&self.texts).copied() {
            Some(position) => position,
            None => {
                self.key.extend(grouping.keys.iter().map(|it| OrderedValue(row.value(it))));
                let position = self.find_or_add_group();
                self.key.clear();
                self.by_texts.insert(self.texts.clone(), position);
                position
            }
        };
        self.groups[position].add(row, grouping, is_certain);
    }

    /// Adds a row to each group whose key begins with `self.key`, and goes on with `remaining`.
    fn add_to_groups(&mut self, row: &impl Row, remaining: &[Vec<Value>], is_certain: bool) {
        let Some((values, later)) = remaining.split_first() else {
            return self.add_to_group(row, is_certain);
        };
        for value in values {
            self.has_unknown_key |= value.is_unknown();
            let value = if value.is_unknown() { Value::Unknown } else { value.clone() };
            self.key.push(OrderedValue(value));
            self.add_to_groups(row, later, is_certain);
            self.key.pop();
        }
    }

    /// Adds a row to the group with `self.key`.
    fn add_to_group(&mut self, row: &impl Row, is_certain: bool) {
        let position = self.find_or_add_group();
        let group = &mut self.groups[position];
        group.add(row, self.grouping, is_certain);
        for (index, (column, value)) in self.grouping.keys.iter().zip(&self.key).enumerate() {
            if is_no_limit(column, row.id(), &value.0) && !group.unlimited_keys.contains(&index) {
                group.unlimited_keys.push(index);
            }
        }
    }

    /// The position of the group with `self.key`.
    fn find_or_add_group(&mut self) -> usize {
        if let Some(position) = self.by_key.get(&self.key) {
            return *position;
        }
        self.by_key.insert(self.key.clone(), self.groups.len());
        self.groups.push(Group::new(self.grouping));
        self.groups.len() - 1
    }

    pub(super) fn merge(self, other: Self) -> Self {
        let (mut larger, smaller) =
            if self.groups.len() < other.groups.len() { (other, self) } else { (self, other) };
        larger.has_unknown_key |= smaller.has_unknown_key;
        for (key, group) in smaller.into_groups() {
            larger.key = key;
            let position = larger.find_or_add_group();
            larger.groups[position].merge(group);
        }
        larger.key.clear();
        larger
    }

    /// In the order of their keys.
    fn into_groups(mut self) -> Vec<(Vec<OrderedValue>, Group)> {
        let by_key = self.by_key.into_iter();
        by_key.map(|(key, position)| (key, std::mem::take(&mut self.groups[position]))).collect()
    }

    /// The first `limit` groups. Unless the query sorts them, the largest comes first.
    pub(crate) fn finish(self, may_lack_rows: bool, limit: Option<usize>) -> Totals<'g> {
        let grouping = self.grouping;
        let may_lack_rows = may_lack_rows || self.has_unknown_key;
        let mut groups = self.into_groups();
        groups.sort_by_key(|(_, group)| (Reverse(group.count), group.unlimited_keys.len()));

        let mut rows = Vec::from_iter(groups.into_iter().map(|(key, mut group)| {
            let unlimited_keys = std::mem::take(&mut group.unlimited_keys);
            let keys = key.into_iter().zip(&grouping.keys).map(|(OrderedValue(value), field)| {
                let precision =
                    if value.is_unknown() { Precision::UNKNOWN } else { Precision::EXACT };
                Cell { value: as_rank(field, value), precision }
            });
            let cells = keys.chain(group.finish(may_lack_rows)).collect();
            FinishedGroup { cells, unlimited_keys }
        }));

        rows.sort_by(|a, b| {
            let mut orders = grouping.sort.iter().map(|&(index, is_descending)| {
                directed_order(a.sort_value(index), b.sort_value(index), is_descending)
            });
            orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
        });
        rows.truncate(limit.unwrap_or(usize::MAX));
        let mut rows = Vec::from_iter(rows.into_iter().map(|group| group.cells));

        let mut fields = Vec::from_iter(grouping.fields().map(Some));
        fields.insert(grouping.keys.len(), None);
        for (cell, field) in rows.iter_mut().flat_map(|row| row.iter_mut().zip(&fields)) {
            if let Some(field) = field {
                cell.value =
                    from_sort_value(field, std::mem::replace(&mut cell.value, Value::Null));
            }
        }
        Totals { columns: &grouping.columns, rows }
    }
}

/// The values that a row counts for: each distinct element of a list, or null if it is empty.
fn key_values(row: &impl Row, column: &Field) -> Vec<Value> {
    match row.comparable_value(column) {
        Value::List(list) if list.is_empty() => vec![Value::Null],
        Value::List(list) => list.into_iter().sorted_by(value_order).dedup().collect(),
        value => vec![value],
    }
}

struct FinishedGroup {
    cells: Vec<Cell>,
    unlimited_keys: Vec<usize>,
}

impl FinishedGroup {
    fn sort_value(&self, index: usize) -> &Value {
        static ABOVE_ALL: Value = NO_LIMIT;
        if self.unlimited_keys.contains(&index) { &ABOVE_ALL } else { &self.cells[index].value }
    }
}

impl Group {
    fn new(grouping: &Grouping) -> Self {
        let totals = grouping.totals.iter().map(|(function, _)| Accumulator::new(*function));
        Self { totals: totals.collect(), ..Self::default() }
    }

    fn add(&mut self, row: &impl Row, grouping: &Grouping, is_certain: bool) {
        self.count += 1;
        self.has_undecided_row |= !is_certain;
        for (total, (_, column)) in self.totals.iter_mut().zip(&grouping.totals) {
            total.add(row, column);
        }
    }

    fn merge(&mut self, other: Self) {
        self.count += other.count;
        self.has_undecided_row |= other.has_undecided_row;
        self.unlimited_keys.extend(other.unlimited_keys);
        self.unlimited_keys.sort_unstable();
        self.unlimited_keys.dedup();
        for (total, other) in self.totals.iter_mut().zip(other.totals) {
            total.merge(other);
        }
    }

    /// The count and the totals.
    fn finish(self, may_lack_rows: bool) -> impl Iterator<Item = Cell> {
        let precision =
            Precision { may_be_higher: may_lack_rows, may_be_lower: self.has_undecided_row };
        let count = Cell { value: Value::Count(self.count), precision };
        let is_empty = self.count == 0;
        let totals = self.totals.into_iter().map(move |total| total.finish(precision, is_empty));
        [count].into_iter().chain(totals)
    }
}
