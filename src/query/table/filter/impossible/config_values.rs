//! Tests of a config's or a quota's value that its key rules out: `value < 1G` for a retention.ms.

use super::{Keys, Result, is_below_zero};
use crate::base::text::means_no_limit;
use crate::kafka::configs::{QUOTA_KEYS, Scope, Type, exact_definition, topic_value_error};
use crate::kafka::secrets::REDACTED;
use crate::model::{Field, FieldType, Value};
use crate::query::table::filter::amount::{Amount, HOW_TO_WRITE_AMOUNTS};
use crate::query::table::filter::clause::Test;
use crate::query::table::filter::literal::parse_number;
use crate::query::table::filter::names::feature_names;
use crate::query::table::filter::{Comparison, Matcher, Operand, Predicate};
use crate::query::table::value_order::{KeyUnit, as_float};

pub(super) fn check(test: &Test<'_>, keys: Keys<'_>) -> Result<()> {
    match (&test.predicate, keys) {
        (Predicate::CompareAmount(field, comparison, amount), Some(keys))
            if holds_value_of_row(field) =>
        {
            return check_unit(test, amount, keys, comparison.is_equality());
        }
        (
            Predicate::Matches(field, Matcher::Exact(text))
            | Predicate::Contains(field, Operand::Literal(Value::Text(text))),
            Some(keys),
        ) if holds_value_of_row(field) => return check_text(test, text, keys),
        _ => {}
    }

    let Some((field, comparison, literal)) = test.as_comparison() else { return Ok(()) };
    let keys = match keys {
        _ if field.is_named_after_config() => std::slice::from_ref(&field.name),
        _ if !holds_value_of_row(field) => return Ok(()),
        keys => keys.unwrap_or_default(),
    };

    if comparison.is_equality() {
        return match literal {
            Value::Null | Value::List(_) => Ok(()),
            _ if field.value_type == FieldType::Text => check_value(test, &literal.to_line(), keys),
            _ => Ok(()),
        };
    }
    let misses_no_limit = comparison == Comparison::LessOrEqual
        && as_float(literal) == Some(0.0)
        && keys.iter().any(|key| means_no_limit(key, -1));
    if misses_no_limit
        || is_below_zero(comparison, literal)
        || as_float(literal).is_some_and(|it| it < 0.0)
    {
        return check_negative_bound(test, field, keys);
    }
    match literal {
        Value::Text(text) if parse_number(text).is_none() && !are_all_text(keys) => {
            Err(test.error(format!("{text} is not a number")).with_hint(HOW_TO_WRITE_AMOUNTS))
        }
        _ => Ok(()),
    }
}

/// Whether it is a column such as `value` or `after`, whose key differs from row to row.
fn holds_value_of_row(field: &Field) -> bool {
    field.has_unit_of_key && !field.is_duration() && !field.is_named_after_config()
}

fn check_unit(test: &Test<'_>, amount: &Amount, keys: &[&str], is_equality: bool) -> Result<()> {
    // The config of a plugin may be written with its unit.
    let can_have_it = |key: &&str| {
        KeyUnit::of_key(key).is_some_and(|unit| amount.in_unit(unit).is_some())
            || (is_equality && !is_numeric(key))
    };
    if keys.iter().any(can_have_it) {
        return Ok(());
    }

    let key = keys[0];
    let hint = match KeyUnit::of_key(key) {
        Some(KeyUnit::Millis(_)) => "write a duration such as 30s, 12h or 7d",
        Some(KeyUnit::Bytes) => "write a plain number, or bytes as 10K or 1.4M",
        None => "write a plain number",
    };
    Err(test.error(format!("{key} cannot have the unit of {amount}")).with_hint(hint))
}

/// `~` and `contains` see the digits of a number, and no unit.
fn check_text(test: &Test<'_>, text: &str, keys: &[&str]) -> Result<()> {
    if Amount::has_unit(text) && keys.iter().all(|key| is_numeric(key)) {
        return Err(test
            .error(format!("{} is stored without a unit", keys[0]))
            .with_hint("compare it with =, < or >"));
    }
    Ok(())
}

/// Whoever writes `< 0`, `<= 0` or `> -1` takes -1 for the smallest value.
fn check_negative_bound(test: &Test<'_>, field: &Field, keys: &[&str]) -> Result<()> {
    let is_plain_number = |key: &&str| type_of(key).is_some() && !means_no_limit(key, -1);
    if !keys.is_empty() && keys.iter().all(is_plain_number) {
        return Ok(());
    }
    let name = field.name;
    Err(test
        .error("-1 does not count as less than 0, because it can mean no limit")
        .with_hint(format!("write {name} = -1, or {name} != -1")))
}

fn check_value(test: &Test<'_>, text: &str, keys: &[&str]) -> Result<()> {
    let has_separators = text.contains('_') && parse_number(&text.replace('_', "")).is_some();
    if has_separators && keys.iter().all(|key| is_numeric(key)) {
        return Err(test
            .error(format!("{text} is not a number"))
            .with_hint("write it without separators"));
    }
    // Any config can be empty, masked, or the variable of a config provider.
    if text.is_empty() || text.contains(REDACTED) || text.contains("${") {
        return Ok(());
    }

    let reasons: Option<Vec<String>> = keys.iter().map(|key| why_never(key, text)).collect();
    match reasons.as_deref() {
        Some([reason, ..]) => {
            Err(test.error(format!("{} is never {text}", keys[0])).with_hint(reason))
        }
        _ => Ok(()),
    }
}

/// The ranges of numbers differ between releases, so only the type and the words are checked.
fn why_never(key: &str, text: &str) -> Option<String> {
    if is_numeric(key) {
        let hint = match KeyUnit::of_key(key) {
            Some(_) if means_no_limit(key, -1) => format!("{HOW_TO_WRITE_AMOUNTS}; -1 is no limit"),
            Some(_) => HOW_TO_WRITE_AMOUNTS.to_owned(),
            None => "it must be a number".to_owned(),
        };
        return parse_number(text.trim()).is_none().then_some(hint);
    }
    if type_of(key)? == Type::Boolean {
        let is_boolean = ["true", "false"].iter().any(|it| text.trim().eq_ignore_ascii_case(it));
        return (!is_boolean).then(|| "it must be true or false".to_owned());
    }
    topic_value_error(key, text)
}

fn is_numeric(key: &str) -> bool {
    matches!(type_of(key), Some(Type::Int | Type::Short | Type::Long | Type::Double))
        || QUOTA_KEYS.contains(&key)
        || feature_names().any(|name| name == key)
}

fn are_all_text(keys: &[&str]) -> bool {
    let is_text =
        |key: &&str| matches!(type_of(key), Some(Type::String | Type::List | Type::Class));
    !keys.is_empty() && keys.iter().all(is_text)
}

fn type_of(key: &str) -> Option<Type> {
    let scopes = [Scope::Topic, Scope::Broker, Scope::Group, Scope::ClientMetrics];
    Some(scopes.into_iter().find_map(|scope| exact_definition(scope, key))?.kind)
}
