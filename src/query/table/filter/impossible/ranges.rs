//! Tests of one column that leave no value between them: `size > 2G and size < 1G`.
//!
//! An exclusion such as `topic != a` is no bound. A script may well exclude the name that it is
//! asked about.

use super::Result;
use crate::model::{Field, FieldType, Value};
use crate::query::table::filter::clause::{Clause, Test};
use crate::query::table::filter::literal::parse_number;
use crate::query::table::filter::{Comparison, Matcher, Operand, Predicate};
use crate::query::table::value_order::{KeyUnit, OrderedValue, as_float, as_rank, value_order};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// Only values on one scale can be compared without a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scale {
    Plain,
    Length,
    Millis,
    Bytes,
}

/// What one test demands of a column.
struct Demand {
    column: (&'static str, Scale),
    comparison: Comparison,
    value: Value,
}

/// The values of a column that the tests so far allow.
#[derive(Default)]
struct Allowed {
    /// `None` for all between the bounds.
    listed: Option<BTreeSet<OrderedValue>>,
    lower: Option<(Comparison, Value)>,
    upper: Option<(Comparison, Value)>,
}

/// Checks that some row can meet all of these.
pub(super) fn check_overlap(conjuncts: &[&Clause<'_>]) -> Result<()> {
    let mut by_column: BTreeMap<_, Allowed> = BTreeMap::new();
    for clause in conjuncts {
        let Some((test, demands)) = alternatives(clause) else { continue };
        let column = demands[0].column;
        let allowed = by_column.entry(column).or_default();
        allowed.narrow(demands);
        if !allowed.is_empty() {
            continue;
        }

        let name = column.0;
        let hint = if allowed.lower.is_none() && allowed.upper.is_none() {
            format!("to match either value, write {name} in (a, b)")
        } else {
            "check the order of the bounds, or join the tests with `or`".to_owned()
        };
        let message = format!("no row can match both this and the earlier test of {name}");
        return Err(test.error(message).with_hint(hint));
    }
    Ok(())
}

/// Refuses `a != 1 or a != 2`, which excludes nothing.
pub(super) fn check_exclusions(parts: &[Clause<'_>]) -> Result<()> {
    let mut excluded = BTreeMap::new();
    for part in parts {
        let Clause::Test(test) = part else { continue };
        let Some(Demand { column, comparison: Comparison::NotEqual, value }) = demand(test) else {
            continue;
        };
        if value_order(excluded.entry(column).or_insert_with(|| value.clone()), &value).is_ne() {
            let name = column.0;
            return Err(test
                .error(format!("every row matches this or the earlier test of {name}"))
                .with_hint(format!("to exclude both values, write {name} not in (a, b)")));
        }
    }
    Ok(())
}

/// Its first test, and either one bound or the values that it lists for one column.
fn alternatives<'c, 't>(clause: &'c Clause<'t>) -> Option<(&'c Test<'t>, Vec<Demand>)> {
    match clause {
        Clause::Test(test) => {
            let demand = demand(test).filter(|it| it.comparison != Comparison::NotEqual)?;
            Some((test, vec![demand]))
        }
        Clause::Any(parts) => {
            let (first, mut all) = alternatives(parts.first()?)?;
            for part in &parts[1..] {
                all.extend(alternatives(part)?.1);
            }
            let is_list = all
                .iter()
                .all(|it| it.comparison == Comparison::Equal && it.column == all[0].column);
            is_list.then_some((first, all))
        }
        Clause::All(_) | Clause::Not(_) => None,
    }
}

fn demand(test: &Test<'_>) -> Option<Demand> {
    let (field, scale, comparison, value) = match &test.predicate {
        Predicate::Compare(Operand::Field(field), comparison, Operand::Literal(value)) => {
            (field, Scale::Plain, *comparison, same_in_every_row(field, value)?)
        }
        Predicate::Compare(Operand::Length(field), comparison, Operand::Literal(value)) => {
            (field, Scale::Length, *comparison, value.clone())
        }
        Predicate::Matches(field, Matcher::Exact(text)) if field.value_type == FieldType::Text => {
            let value = same_in_every_row(field, &text.as_str().into())?;
            (field, Scale::Plain, Comparison::Equal, value)
        }
        Predicate::CompareAmount(field, comparison, amount) => {
            let millis = amount.in_unit(KeyUnit::Millis(1.0));
            let bytes = amount.in_unit(KeyUnit::Bytes);
            let (scale, number) = match field.unit {
                "ms" => (Scale::Plain, millis),
                "bytes" => (Scale::Plain, bytes),
                _ if millis.is_some() => (Scale::Millis, millis),
                _ => (Scale::Bytes, bytes),
            };
            (field, scale, *comparison, Value::Real(number?))
        }
        _ => return None,
    };

    // No whole number lies between 3 and 4.
    let is_whole = scale == Scale::Length || field.value_type == FieldType::Number;
    let (comparison, value) = match (comparison, value) {
        (Comparison::Greater, Value::Int(number)) if is_whole => {
            (Comparison::GreaterOrEqual, Value::Int(number.checked_add(1)?))
        }
        other => other,
    };
    Some(Demand { column: (field.name, scale), comparison, value })
}

/// The value in a form that orders as the column does. `None` if each row reads it in its own way.
fn same_in_every_row(field: &Field, value: &Value) -> Option<Value> {
    let is_config = field.has_unit_of_key || field.is_named_after_config();
    match value {
        Value::List(_) => None,
        // It may mean no limit.
        _ if is_config && as_float(value).is_some_and(|number| number < 0.0) => None,
        Value::Text(text) if is_config => {
            let is_word = text.chars().all(|c| c.is_ascii_alphanumeric());
            parse_number(text).or_else(|| is_word.then(|| text.to_ascii_lowercase().into()))
        }
        Value::Text(text) if field.values_covered_by(text).is_some() => None,
        _ => Some(as_rank(field, value.clone())),
    }
}

impl Allowed {
    fn narrow(&mut self, mut demands: Vec<Demand>) {
        let (bound, tighter) = match demands[0].comparison {
            Comparison::Greater | Comparison::GreaterOrEqual => {
                (&mut self.lower, Ordering::Greater)
            }
            Comparison::Less | Comparison::LessOrEqual => (&mut self.upper, Ordering::Less),
            Comparison::Equal | Comparison::NotEqual => {
                let values = demands.into_iter().map(|demand| OrderedValue(demand.value));
                let is_allowed = |it: &OrderedValue| {
                    self.listed.as_ref().is_none_or(|listed| listed.contains(it))
                };
                let remaining = values.filter(is_allowed).collect();
                self.listed = Some(remaining);
                return;
            }
        };

        let Demand { comparison, value, .. } = demands.remove(0);
        if bound.as_ref().is_none_or(|(_, old)| value_order(&value, old) == tighter) {
            *bound = Some((comparison, value));
        }
    }

    fn is_empty(&self) -> bool {
        let keeps = |value: &Value, bound: &Option<(Comparison, Value)>| {
            bound.as_ref().is_none_or(|(comparison, bound)| comparison.eval(value, bound))
        };
        if let Some(listed) = &self.listed {
            return !listed.iter().any(|it| keeps(&it.0, &self.lower) && keeps(&it.0, &self.upper));
        }
        match (&self.lower, &self.upper) {
            (Some((_, low)), Some((_, high))) => {
                !keeps(low, &self.upper) || !keeps(high, &self.lower)
            }
            _ => false,
        }
    }
}
