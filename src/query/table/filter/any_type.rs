//! Comparisons with a column such as `after`, whose type differs from row to row. A literal stays
//! text until a row says what it is compared with.

use super::literal::{is_null_literal, parse_literal, parse_number};
use super::{Comparison, Operand};
use crate::model::{FieldType, Value};
use crate::query::table::row::Row;
use crate::query::table::value_order::{as_set, is_number};

pub(super) fn compare(
    left: &Operand,
    comparison: Comparison,
    right: &Operand,
    row: &impl Row,
) -> bool {
    let (column, comparison, other) = if left.has_any_type() {
        (left, comparison, right)
    } else {
        (right, comparison.mirrored(), left)
    };
    let value = column.value(row);
    let mut wanted = other.value(row);
    if let Operand::Literal(_) = other {
        wanted = match value {
            Value::Null if means_null(&wanted, row) => Value::Null,
            _ => read_like(column.normalize(row.id(), wanted), &value),
        };
    }

    if matches!(wanted, Value::List(_)) && column.field().is_some_and(|it| row.is_set(it)) {
        wanted = as_set(wanted);
    }
    comparison.eval_in_row(row.id(), (column, value), (other, wanted))
}

/// Whether a literal is another way to write null for the field of this row, as -1 is for a leader.
fn means_null(literal: &Value, row: &impl Row) -> bool {
    let Some((word, field)) = literal.as_text().zip(row.changed_field_definition()) else {
        return false;
    };
    is_null_literal(word, field.value_type) || (word == "-1" && field.unit.ends_with(" ID"))
}

/// Reads a literal as a value of the same type as `model`, if it can be one.
pub(super) fn read_like(literal: Value, model: &Value) -> Value {
    let parsed = match (&literal, model) {
        (Value::List(elements), Value::List(models)) => models.first().map(|model| {
            Value::List(elements.iter().map(|it| read_like(it.clone(), model)).collect())
        }),
        (Value::Text(word), Value::List(_)) if is_null_literal(word, FieldType::Texts) => {
            Some(Value::Null)
        }
        // A table shows a list with one element as that element.
        (Value::Text(_), Value::List(_)) => {
            Some(read_like(Value::List(vec![literal.clone()]), model))
        }
        (Value::Text(word), Value::Bool(_)) => parse_literal(word, FieldType::Bool),
        (Value::Text(word), Value::Time(_)) => parse_literal(word, FieldType::Time),
        (Value::Text(word), Value::Uuid(_) | Value::Directory(_)) => {
            parse_literal(word, FieldType::Uuid)
        }
        (Value::Text(word), model) if is_number(model) => parse_number(word),
        _ => None,
    };
    parsed.unwrap_or(literal)
}
