//! Decides a condition on values that are not exactly known. It is decided if every possible value
//! gives the same result.

use super::{Comparison, Filter, Operand, Predicate, three_valued_and};
use crate::model::{Id, Object, PossibleValues, Value};
use crate::query::table::row::Row;
use crate::query::table::rows::Table;
use crate::query::table::value_order::{
    OrderedValue, as_amount_beside, as_kafka_reads, is_number, value_order,
};
use itertools::Itertools as _;
use std::cmp::Ordering;

/// Whether a row meets the conditions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Match {
    /// It does, whatever its unknown values are.
    Certain,
    /// That depends on a value that is not known well enough.
    Possible {
        /// Whether the values that it shows meet them.
        is_listed: bool,
    },
    No,
}

impl Match {
    /// Whether the row is a part of the answer.
    pub(crate) fn is_listed(self) -> bool {
        matches!(self, Self::Certain | Self::Possible { is_listed: true })
    }
}

impl Filter {
    /// Tests a row with all of the filters.
    pub(crate) fn test_all(filters: &[Self], row: &impl Row) -> Match {
        let as_shown = |it: &Predicate| (!it.reads_unknown(row)).then(|| it.eval(row));
        match Self::eval_all(filters, &|predicate| predicate.decide(row)) {
            Some(true) if row.may_be_unrelated() => Match::Possible { is_listed: true },
            Some(true) => Match::Certain,
            Some(false) => Match::No,
            None => Match::Possible { is_listed: Self::eval_all(filters, &as_shown) == Some(true) },
        }
    }

    fn eval_all(filters: &[Self], test: &impl Fn(&Predicate) -> Option<bool>) -> Option<bool> {
        three_valued_and(filters.iter().map(|filter| filter.0.eval_three_valued(test)))
    }

    /// The result of the filters, or `None` if it depends on a value that is not known well enough.
    pub(crate) fn decide_all<'a>(
        filters: &[Self],
        table: &Table<'a>,
        object: &Object<'a>,
    ) -> Option<bool> {
        Self::eval_all(filters, &|predicate| predicate.decide(&table.row(object)))
    }

    /// Whether a row could match if the fields with these names had other values.
    pub(crate) fn may_match_with_other_values<'a>(
        filters: &[Self],
        table: &Table<'a>,
        object: &Object<'a>,
        field_names: &[&str],
    ) -> bool {
        let test = |predicate: &Predicate| {
            if predicate.fields().any(|field| field_names.contains(&field.name)) {
                return None;
            }
            predicate.decide(&table.row(object))
        };
        filters.iter().all(|filter| filter.0.eval_three_valued(&test) != Some(false))
    }

    /// Whether a row could match of which only the column `broker` is known.
    pub(crate) fn may_match_row_of_broker(filters: &[Self], broker: i32) -> bool {
        let value = Value::from(broker);
        let test = |predicate: &Predicate| {
            if predicate.fields().any(|field| field.name != "broker") {
                return None;
            }
            predicate.decide_between(Some(&Id::Broker(broker)), &value, &value)
        };
        filters.iter().all(|filter| filter.0.eval_three_valued(&test) != Some(false))
    }
}

impl Predicate {
    pub(super) fn decide(&self, row: &impl Row) -> Option<bool> {
        if let Self::Compare(Operand::Field(field), comparison, Operand::Literal(literal)) = self
            && comparison.is_equality()
            && let Some(wanted) = literal.as_text()
            && let Some(text) = row.exact_text(field)
        {
            return Some(comparison.accepts((*text).cmp(wanted)));
        }
        if self.reads_unknown(row) {
            return None;
        }

        // A list may lack elements, but those that it has are certain.
        if let Self::Contains(field, Operand::Literal(_)) | Self::Matches(field, _) = self
            && field.value_type.element_type().is_some()
            && self.eval(row)
        {
            return Some(true);
        }

        if !self.asks_about_cell(row) {
            for field in self.fields() {
                if let Some(possible) = row.possible_values(field) {
                    return self.decide_for(row.id(), &possible);
                }
            }
        }
        Some(self.eval(row))
    }

    /// A test for null or for a placeholder is how one finds the unknown values.
    fn asks_about_cell(&self, row: &impl Row) -> bool {
        match self {
            Self::Compare(_, _, Operand::Literal(Value::Null)) => true,
            Self::Compare(Operand::Field(field), comparison, Operand::Literal(literal)) => {
                comparison.is_equality()
                    && row.placeholder(field).is_some_and(|name| literal.as_text() == Some(name))
            }
            _ => false,
        }
    }

    fn reads_unknown(&self, row: &impl Row) -> bool {
        self.fields().any(|field| row.is_unknown(field))
    }

    pub(super) fn decide_for(&self, id: Option<&Id>, possible: &PossibleValues) -> Option<bool> {
        match possible {
            PossibleValues::Any => None,
            PossibleValues::Between(low, high) => self.decide_between(id, low, high),
            PossibleValues::OneOf(values) => {
                let mut results = values.iter().map(|value| self.decide_between(id, value, value));
                results.all_equal_value().ok()?
            }
        }
    }

    /// The result if its only field is at least `low` and at most `high`.
    fn decide_between(&self, id: Option<&Id>, low: &Value, high: &Value) -> Option<bool> {
        let field = self.fields().next()?;
        let read = |value: &Value| as_kafka_reads(field, id, value.clone());

        match self {
            Self::Compare(Operand::Field(_), comparison, Operand::Literal(literal)) => {
                let mut ends = [read(low), read(high)];
                if !comparison.is_equality() {
                    ends = ends.map(|end| as_amount_beside(field, id, end, literal));
                }
                comparison.decide_range(&ends[0], &ends[1], &read(literal))
            }
            Self::OneOf(_, values) => {
                let [low, high] = [low, high].map(|end| OrderedValue(read(end)));
                let has_member = values.range(&low..).next().is_some_and(|it| *it <= high);
                (!has_member || low == high).then_some(has_member)
            }
            Self::CompareAmount(field, comparison, amount) => comparison.decide_orders(
                amount.compare(field, id, low.clone())?,
                amount.compare(field, id, high.clone())?,
            ),
            Self::Contains(_, Operand::Literal(part)) if low == high => {
                let part = part.as_text()?;
                Some(low.as_text()?.contains(part) || read(low).as_text()?.contains(part))
            }
            Self::Matches(_, matcher) if low == high => {
                Some(matcher.matches(low) || matcher.matches(&read(low)))
            }
            _ => None,
        }
    }
}

impl Comparison {
    fn decide_range(self, low: &Value, high: &Value, literal: &Value) -> Option<bool> {
        if *literal == Value::Null || is_number(literal) != is_number(high) {
            return Some(self == Self::NotEqual);
        }
        self.decide_orders(value_order(low, literal), value_order(high, literal))
    }

    /// The result if the left side compares with the right one in any way from `low` to `high`.
    fn decide_orders(self, low: Ordering, high: Ordering) -> Option<bool> {
        let orders = [Ordering::Less, Ordering::Equal, Ordering::Greater].into_iter();
        let possible = orders.filter(|order| (low..=high).contains(order));
        possible.map(|order| self.accepts(order)).all_equal_value().ok()
    }
}
