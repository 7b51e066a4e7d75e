//! A condition as it was written, with the place of each test.

use super::error::FilterError;
use super::literal::parse_number;
use super::{Comparison, Expression, Operand, Predicate, broad_values};
use crate::model::{Field, FieldType, Value};
use crate::query::table::value_order::OrderedValue;
use std::collections::BTreeSet;
use std::ops::Range;

/// Nesting is bounded by the parser.
pub(super) enum Clause<'t> {
    All(Vec<Self>),
    Any(Vec<Self>),
    Not(Box<Self>),
    Test(Test<'t>),
}

/// If it compares a column with a value, the column is on the left.
pub(super) struct Test<'t> {
    pub predicate: Predicate,
    /// The whole condition.
    pub text: &'t str,
    /// Of its value.
    pub span: Range<usize>,
}

impl Test<'_> {
    pub(super) fn error(&self, message: impl Into<String>) -> FilterError {
        FilterError { filter_text: self.text.to_owned(), ..FilterError::new(&self.span, message) }
    }

    /// Its parts, if it compares a column with a value.
    pub(super) fn as_comparison(&self) -> Option<(&'static Field, Comparison, &Value)> {
        match &self.predicate {
            Predicate::Compare(Operand::Field(field), comparison, Operand::Literal(value)) => {
                Some((field, *comparison, value))
            }
            _ => None,
        }
    }
}

impl Clause<'_> {
    pub(super) fn negated(self) -> Self {
        Self::Not(Box::new(self))
    }

    pub(super) fn into_expression(self) -> Expression {
        match self {
            Self::All(parts) => {
                Expression::All(parts.into_iter().map(Self::into_expression).collect())
            }
            Self::Any(parts) => any_of(parts),
            Self::Not(part) => Expression::Not(Box::new(part.into_expression())),
            Self::Test(test) => broad_values::expand(test.predicate),
        }
    }
}

/// Puts the values that one column may have into a set, so that a row is not compared with each.
fn any_of(parts: Vec<Clause<'_>>) -> Expression {
    let mut sets: Vec<(&'static Field, BTreeSet<OrderedValue>)> = Vec::new();
    let mut alternatives = Vec::new();
    for part in parts {
        let Some((field, value)) = as_member_of_set(&part) else {
            alternatives.push(part.into_expression());
            continue;
        };
        match sets.iter_mut().find(|(other, _)| *other == field) {
            Some((_, values)) => _ = values.insert(OrderedValue(value)),
            None => sets.push((field, BTreeSet::from([OrderedValue(value)]))),
        }
    }

    for (field, values) in sets {
        alternatives.push(Expression::Predicate(Predicate::OneOf(field, values)));
    }
    Expression::Any(alternatives)
}

/// The column and the value, if it tests for a value that means the same in every row.
fn as_member_of_set(clause: &Clause<'_>) -> Option<(&'static Field, Value)> {
    let Clause::Test(test) = clause else { return None };
    let (field, Comparison::Equal, value) = test.as_comparison()? else { return None };
    let member = match value {
        // In some rows, -1 means null.
        Value::Text(text) if field.has_any_type => {
            parse_number(text).filter(|number| matches!(number, Value::Int(0..)))?
        }
        Value::Text(_) if is_compared_as_written(field) => value.clone(),
        Value::Int(_) | Value::Uuid(_) => value.clone(),
        _ => return None,
    };
    Some((field, member))
}

fn is_compared_as_written(field: &Field) -> bool {
    field.value_type == FieldType::Text
        && !field.has_unit_of_key
        && !field.is_named_after_config()
        && field.allowed_values().is_empty()
}
