//! Values that stand for several others, as `down` does for every state of a fenced broker.

use super::{Comparison, Expression, Matcher, Operand, Predicate};
use crate::model::{self, Value};

/// The predicate as an expression that also matches what its values stand for.
pub(super) fn expand(predicate: Predicate) -> Expression {
    let Some((field, mut values)) = tested_values(&predicate) else {
        return Expression::Predicate(predicate);
    };
    let Some(covered) = values.iter().find_map(|it| field.values_covered_by(it.as_text()?)) else {
        return Expression::Predicate(predicate);
    };

    values.extend(covered.map(Value::from));
    let one_of = Expression::Predicate(Predicate::OneOf(Operand::Field(field), values));
    match predicate {
        Predicate::Compare(_, Comparison::NotEqual, _) => Expression::Not(Box::new(one_of)),
        _ => one_of,
    }
}

/// The field and the values, if the predicate tests them for equality.
fn tested_values(predicate: &Predicate) -> Option<(&'static model::Field, Vec<Value>)> {
    use Comparison::{Equal, NotEqual};
    use Operand::{Field, Literal};
    match predicate {
        Predicate::Compare(Field(field), Equal | NotEqual, Literal(value))
        | Predicate::Compare(Literal(value), Equal | NotEqual, Field(field)) => {
            Some((*field, vec![value.clone()]))
        }
        Predicate::OneOf(Field(field), values) => Some((*field, values.clone())),
        Predicate::Matches(field, Matcher::Exact(text)) => {
            Some((*field, vec![text.as_str().into()]))
        }
        _ => None,
    }
}
