//! Values that stand for several others, as `down` does for every state of a fenced broker, and
//! `>= warning` for every such severity.

use super::{Comparison, Expression, Matcher, Operand, Predicate};
use crate::model;

/// The predicate as an expression that also matches what its values stand for.
pub(super) fn expand(predicate: Predicate) -> Expression {
    if let Some(alternatives) = expand_ranks(&predicate) {
        return Expression::Any(alternatives);
    }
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

/// A test for each value that passes, if the predicate compares the order of a ranked field.
fn expand_ranks(predicate: &Predicate) -> Option<Vec<Expression>> {
    use Operand::{Field, Literal};
    let Predicate::Compare(Field(field), comparison, Literal(literal)) = predicate else {
        return None;
    };
    if !field.is_ranked || comparison.is_equality() {
        return None;
    }

    let values = field.allowed_values();
    let bound = values.iter().position(|value| literal.as_text() == Some(value))?;
    let passing =
        values.into_iter().enumerate().filter(|(rank, _)| comparison.accepts(rank.cmp(&bound)));
    // Unlike `=`, a match stays undecided for a placeholder such as `unrated`.
    let test = |value: &str| Predicate::Matches(field, Matcher::Exact(value.into()));
    Some(passing.map(|(_, value)| Expression::Predicate(test(value))).collect())
}

/// The field and the text, if the predicate tests them for equality.
fn tested_value(predicate: &Predicate) -> Option<(&'static model::Field, &str)> {
    use Comparison::{Equal, NotEqual};
    use Operand::{Field, Literal};
    match predicate {
        Predicate::Compare(Field(field), Equal | NotEqual, Literal(value)) => {
            Some((*field, value.as_text()?))
        }
        Predicate::Matches(field, Matcher::Exact(text)) => Some((*field, text)),
        _ => None,
    }
}
