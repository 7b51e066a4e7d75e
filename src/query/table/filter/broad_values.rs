//! Values that stand for several others, as `down` does for every state of a fenced broker.

use super::{Comparison, Expression, Matcher, Operand, Predicate};
use crate::model;

/// The predicate as an expression that also matches what its values stand for.
pub(super) fn expand(predicate: Predicate) -> Expression {
    let Some((field, value)) = tested_value(&predicate) else {
        return Expression::Predicate(predicate);
    };
    let Some(covered) = field.values_covered_by(value) else {
        return Expression::Predicate(predicate);
    };

    let mut alternatives = Vec::new();
    for text in covered.into_iter().chain([value]) {
        let literal = Operand::Literal(text.into());
        let equality = Predicate::Compare(Operand::Field(field), Comparison::Equal, literal);
        alternatives.push(Expression::Predicate(equality));
    }

    let any = Expression::Any(alternatives);
    match predicate {
        Predicate::Compare(_, Comparison::NotEqual, _) => Expression::Not(Box::new(any)),
        _ => any,
    }
}

/// The field and the text, if the predicate tests them for equality.
fn tested_value(predicate: &Predicate) -> Option<(&'static model::Field, &str)> {
    use Comparison::{Equal, NotEqual};
    use Operand::{Field, Literal};
    match predicate {
        Predicate::Compare(Field(field), Equal | NotEqual, Literal(value))
        | Predicate::Compare(Literal(value), Equal | NotEqual, Field(field)) => {
            Some((*field, value.as_text()?))
        }
        Predicate::Matches(field, Matcher::Exact(text)) => Some((*field, text)),
        _ => None,
    }
}
