//! Refuses a test that can never match, by itself or beside the tests that it is joined with. Such
//! a condition would pass every gate.

mod config_values;
mod null_columns;
mod ranges;

use super::clause::{Clause, Test};
use super::error::FilterError;
use super::names::known_keys;
use super::{Comparison, Matcher, Operand, Predicate};
use crate::model::{Field, FieldType, Value};
use crate::query::table::schema::Schema;
use crate::query::table::value_order::as_float;

type Result<T> = std::result::Result<T, FilterError>;

/// The configs, quotas or fields whose values the rows can have, according to the tests around a
/// clause. `None` for any.
type Keys<'c> = Option<&'c [&'c str]>;

type Direction = [Comparison; 2];
const ABOVE: Direction = [Comparison::Greater, Comparison::GreaterOrEqual];
const BELOW: Direction = [Comparison::Less, Comparison::LessOrEqual];

/// Checks conditions that a row must all meet.
pub(super) fn check(conditions: &[Clause<'_>], schema: Schema) -> Result<()> {
    check_all(conditions, None, schema)
}

fn check_all(parts: &[Clause<'_>], outer_keys: Keys<'_>, schema: Schema) -> Result<()> {
    let mut conjuncts = Vec::new();
    flatten(parts, &mut conjuncts);
    null_columns::check(&conjuncts, schema)?;

    let mut keys = None;
    if schema.has_keys() {
        keys = conjuncts.iter().find_map(|part| required(part, &keys_of));
    }
    for part in &conjuncts {
        if !is_needless_sign_test(part, ABOVE, conjuncts.iter().copied(), BELOW) {
            check_clause(part, keys.as_deref().or(outer_keys), schema)?;
        }
    }
    ranges::check_overlap(&conjuncts)
}

fn flatten<'c, 't>(parts: &'c [Clause<'t>], conjuncts: &mut Vec<&'c Clause<'t>>) {
    for part in parts {
        match part {
            Clause::All(inner) => flatten(inner, conjuncts),
            _ => conjuncts.push(part),
        }
    }
}

fn check_clause(clause: &Clause<'_>, keys: Keys<'_>, schema: Schema) -> Result<()> {
    match clause {
        Clause::All(parts) => check_all(parts, keys, schema),
        Clause::Any(parts) => {
            // `value in (true, 1)` finds what it is meant to, although Kafka takes no 1.
            let has_boolean = parts.iter().any(|part| asks_for_value(part, &["true", "false"]));
            for part in parts {
                let is_other_spelling =
                    has_boolean && asks_for_value(part, &["1", "0", "yes", "no", "on", "off"]);
                if !is_other_spelling && !is_needless_sign_test(part, BELOW, parts.iter(), ABOVE) {
                    check_clause(part, keys, schema)?;
                }
            }
            ranges::check_exclusions(parts)
        }
        Clause::Not(part) => check_clause(part, keys, schema),
        Clause::Test(test) => {
            check_comparison(test)?;
            config_values::check(test, keys)
        }
    }
}

/// Whether a test takes -1 for the smallest value, but one that it is joined with treats no limit
/// as it was meant to: `value < 0 or value > 7d`, and `value > -1 and value < 7d`.
fn is_needless_sign_test<'c, 't: 'c>(
    clause: &Clause<'_>,
    direction: Direction,
    mut joined: impl Iterator<Item = &'c Clause<'t>>,
    opposite: Direction,
) -> bool {
    let Some((field, false)) = bound_of_value(clause, direction) else { return false };
    joined.any(|other| bound_of_value(other, opposite) == Some((field, true)))
}

/// The column of a config's value that it bounds, and whether the bound is positive.
fn bound_of_value(clause: &Clause<'_>, direction: Direction) -> Option<(&'static Field, bool)> {
    let Clause::Test(test) = clause else { return None };
    let (field, comparison, is_positive) = match &test.predicate {
        Predicate::CompareAmount(field, comparison, _) => (*field, *comparison, true),
        _ => {
            let (field, comparison, literal) = test.as_comparison()?;
            (field, comparison, as_float(literal)? > 0.0)
        }
    };
    (field.has_unit_of_key && direction.contains(&comparison)).then_some((field, is_positive))
}

/// Whether it tests a config's value for one of these words, in any case.
fn asks_for_value(clause: &Clause<'_>, words: &[&str]) -> bool {
    let Clause::Test(test) = clause else { return false };
    let Some((field, Comparison::Equal, value)) = test.as_comparison() else { return false };
    field.has_unit_of_key && words.contains(&value.to_line().to_ascii_lowercase().as_str())
}

/// The texts of which a row must have one to meet the clause. `of_test` gives those of one test.
fn required<'c>(
    clause: &'c Clause<'_>,
    of_test: &impl Fn(&'c Predicate) -> Option<Vec<&'c str>>,
) -> Option<Vec<&'c str>> {
    match clause {
        Clause::All(parts) => parts.iter().find_map(|part| required(part, of_test)),
        Clause::Any(parts) => {
            let each: Option<Vec<_>> = parts.iter().map(|part| required(part, of_test)).collect();
            Some(each?.concat()).filter(|texts| !texts.is_empty())
        }
        Clause::Not(_) => None,
        Clause::Test(test) => of_test(&test.predicate),
    }
}

/// The name of the column and the text, if it tests for exactly that text.
fn tested_text(predicate: &Predicate) -> Option<(&'static str, &str)> {
    match predicate {
        Predicate::Compare(Operand::Field(field), Comparison::Equal, Operand::Literal(value)) => {
            Some((field.name, value.as_text()?))
        }
        Predicate::Matches(field, Matcher::Exact(text)) => Some((field.name, text)),
        _ => None,
    }
}

fn keys_of(predicate: &Predicate) -> Option<Vec<&str>> {
    match (tested_text(predicate), predicate) {
        (Some(("name", key)), _) => Some(vec![key]),
        // The field of a config or a feature says less than its name.
        (Some(("field", "value" | "level")), _) => None,
        (Some(("field", name)), _) => Some(vec![name.trim_prefix("configs.")]),
        (None, Predicate::Matches(field, matcher)) if field.name == "name" => {
            let keys: Vec<&str> = known_keys().filter(|key| matcher.matches_text(key)).collect();
            Some(keys).filter(|keys| !keys.is_empty())
        }
        _ => None,
    }
}

fn check_comparison(test: &Test<'_>) -> Result<()> {
    let Predicate::Compare(left, comparison, right) = &test.predicate else { return Ok(()) };
    let Some(field) = left.field() else { return Ok(()) };
    let name = field.name;
    let literal = match (left, right) {
        (Operand::Field(_), Operand::Field(other)) if *other == field && comparison.is_strict() => {
            return Err(test.error(format!("{name} never differs from itself")));
        }
        (_, Operand::Literal(literal)) => literal,
        _ => return Ok(()),
    };

    if comparison.is_equality() {
        let is_fraction = matches!(literal, Value::Real(number) if number.fract() != 0.0);
        if is_fraction && field.value_type == FieldType::Number {
            return Err(test.error(format!("{name} is a whole number")));
        }
        return Ok(());
    }

    let is_id = field.unit.ends_with(" ID");
    if *literal == Value::Null || (is_id && is_below_zero(*comparison, literal)) {
        let null = if is_id { "an ID of -1 is null, which" } else { "null" };
        return Err(test
            .error(format!("{null} is neither less nor greater than any value"))
            .with_hint(format!("write {name} is null, or {name} is not null")));
    }
    if is_below_zero(*comparison, literal) && is_never_negative(left) {
        return Err(test.error("this value is never negative"));
    }
    if field.is_ranked {
        let values = field.allowed_values();
        let end = match comparison {
            Comparison::Less => values.first(),
            Comparison::Greater => values.last(),
            _ => None,
        };
        if end.is_some_and(|end| literal.as_text() == Some(end)) {
            return Err(test
                .error(format!("no {name} lies beyond this one"))
                .with_hint(format!("in ascending order, they are {}", values.join(", "))));
        }
    }
    Ok(())
}

/// Whether only negative numbers pass.
fn is_below_zero(comparison: Comparison, literal: &Value) -> bool {
    as_float(literal).is_some_and(|number| match comparison {
        Comparison::Less => number <= 0.0,
        Comparison::LessOrEqual => number < 0.0,
        _ => false,
    })
}

fn is_never_negative(operand: &Operand) -> bool {
    match operand {
        Operand::Field(field) => {
            field.value_type == FieldType::Size
                || field.is_duration()
                || matches!(field.unit, "partitions" | "replicas")
        }
        Operand::Length(_) => true,
        Operand::Literal(_) => false,
    }
}
