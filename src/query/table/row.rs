//! What the engine asks of a row.

use super::totals::Precision;
use super::value_order::{
    as_amount, as_kafka_reads, as_number_if_possible, as_rank, as_set, to_comparable,
};
use crate::model::{Field, Id, PossibleValues, Value};
use std::borrow::Cow;
use std::ops::Range;

/// The time that a duration covers.
#[derive(Clone, Debug)]
pub(crate) struct Period {
    /// Since 1970.
    pub millis: Range<i64>,
    pub is_lower_bound: bool,
}

/// A row of typed values. Only [`Self::value`] is required. Every `column` is from the row's schema.
pub(crate) trait Row {
    /// A [`Value::Secret`] stays masked in conditions, in totals and in the output, and a
    /// [`Value::Unknown`] leaves a condition undecided.
    fn value(&self, column: &Field) -> Value;

    /// The object that the row is about. The key of a config or quota gives its value a unit.
    fn id(&self) -> Option<&Id> {
        None
    }

    /// The field of that object whose values are in the columns that can have any type.
    fn changed_field(&self) -> Option<&str> {
        None
    }

    /// `None` if the value is exact.
    fn possible_values(&self, _column: &Field) -> Option<PossibleValues> {
        None
    }

    /// If the column is a duration that may overlap with those of other rows: the time that it
    /// covers. A sum then counts each moment once.
    fn period(&self, _column: &Field) -> Option<Period> {
        None
    }

    /// Whether it may not belong to the rows that were asked for, and so is never a certain match.
    fn may_be_unrelated(&self) -> bool {
        false
    }

    /// Whether it may stand for more rows than one, or for none, if nothing were unknown.
    fn count_precision(&self) -> Precision {
        Precision::EXACT
    }

    /// The name that the column shows in place of an unknown value, such as `unrated`.
    fn placeholder(&self, _column: &Field) -> Option<&'static str> {
        None
    }

    fn is_unknown(&self, column: &Field) -> bool {
        self.value(column).is_unknown()
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if there is no fast path.
    fn read_int_without_decoding(&self, _column: &Field) -> Option<Option<i64>> {
        None
    }

    /// Fast path for a text that is certain, and no secret. Returns `None` if there is none.
    fn exact_text(&self, _column: &Field) -> Option<Cow<'_, str>> {
        None
    }

    /// Fast path for lists of brokers. Returns `None` if there is none.
    fn list_contains_broker(&self, _column: &Field, _broker: i64) -> Option<bool> {
        None
    }

    /// The definition of [`Self::changed_field`].
    fn changed_field_definition(&self) -> Option<&'static Field> {
        let name = self.changed_field()?;
        self.id()?.kind().fields().find(|field| field.name == name)
    }

    /// Whether the column holds a list whose order means nothing, as in an ISR.
    fn is_set(&self, column: &Field) -> bool {
        if column.has_any_type {
            return self.changed_field_definition().is_some_and(Field::is_set);
        }
        column.is_set()
    }

    /// Turns secrets and subfields into text, and puts sets in ascending order.
    fn normalize(&self, column: &Field, value: Value) -> Value {
        match to_comparable(value, false) {
            list @ Value::List(_) if self.is_set(column) => as_set(list),
            value => value,
        }
    }

    /// A value as it is spelled.
    fn searchable_value(&self, column: &Field) -> Value {
        self.normalize(column, self.value(column))
    }

    /// A value for comparing and counting: that of a config is as Kafka reads it.
    fn comparable_value(&self, column: &Field) -> Value {
        as_kafka_reads(column, self.id(), self.searchable_value(column))
    }

    /// The value that the row is sorted by.
    fn sort_value(&self, column: &Field) -> Value {
        let mut value =
            as_kafka_reads(column, self.id(), self.normalize(column, self.value(column)));
        if column.has_any_type {
            value = as_number_if_possible(value);
        }
        as_rank(column, as_amount(column, self.id(), value))
    }
}
