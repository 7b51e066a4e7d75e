//! Ordering of values.

use crate::base::text::{java_cmp, means_no_limit};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ALLOW_EVERYONE_KEY};
use crate::kafka::secrets::REDACTED;
use crate::model::{Field, Id, NamedValue, Value, ValueFormat};
use std::cmp::Ordering;

/// Where -1 stands in an order if it means no limit.
pub(super) const NO_LIMIT: Value = Value::Real(f64::INFINITY);

/// A value with a total order: numbers by value regardless of unit, text in Java string order
/// after the texts that are numbers, lists lexicographically, and null last. The order between
/// types is arbitrary but fixed.
#[derive(Clone, Debug)]
pub(super) struct OrderedValue(pub(super) Value);

impl Ord for OrderedValue {
    fn cmp(&self, other: &Self) -> Ordering {
        value_order(&self.0, &other.0)
    }
}

impl PartialOrd for OrderedValue {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for OrderedValue {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for OrderedValue {}

/// Reduces secrets, named fields, ranges and endpoints to text so that they can be compared.
pub(super) fn to_comparable(value: Value, reveal: bool) -> Value {
    match value {
        Value::Secret(text) => Value::Text(if reveal { text } else { REDACTED.to_owned() }),
        // Text and JSON output also treat negative times as null.
        Value::Time(time) | Value::TimeAtOrBefore(time, _) | Value::SetAt(time) if time.0 < 0 => {
            Value::Null
        }
        Value::TimeAtOrBefore(time, _) | Value::SetAt(time) => Value::Time(time),
        Value::List(all) => {
            Value::List(all.into_iter().map(|value| to_comparable(value, reveal)).collect())
        }
        Value::Fields(all) => {
            let part = |NamedValue { name, value }| {
                Value::Text(format!("{name} {}", value.format(ValueFormat::Cell)))
            };
            Value::List(all.into_iter().map(part).collect())
        }
        Value::LevelRange(..) | Value::Endpoint(..) | Value::Command(_) => {
            Value::Text(value.to_line())
        }
        value => value,
    }
}

/// The unit that the key of a config or quota implies.
#[derive(Clone, Copy, Debug)]
pub(super) enum KeyUnit {
    Bytes,
    /// A duration, with the milliseconds in one unit.
    Millis(f64),
}

impl KeyUnit {
    pub(super) fn of(field: &Field, id: Option<&Id>) -> Option<Self> {
        if field.unit == "ms" {
            return Some(Self::Millis(1.0));
        }
        Self::of_key(key_of(field, id)?)
    }

    pub(super) fn of_key(key: &str) -> Option<Self> {
        const BY_END_OF_KEY: [(&str, KeyUnit); 13] = [
            ("bytes", KeyUnit::Bytes),
            ("byte_rate", KeyUnit::Bytes),
            ("bytes.per.second", KeyUnit::Bytes),
            ("bytes.between.snapshots", KeyUnit::Bytes),
            (".receive.size", KeyUnit::Bytes),
            (".throttled.rate", KeyUnit::Bytes),
            (".buffer.size", KeyUnit::Bytes),
            (".ms", KeyUnit::Millis(1.0)),
            (".millis", KeyUnit::Millis(1.0)),
            (".seconds", KeyUnit::Millis(1000.0)),
            (".secs", KeyUnit::Millis(1000.0)),
            (".minutes", KeyUnit::Millis(60_000.0)),
            (".hours", KeyUnit::Millis(3_600_000.0)),
        ];
        BY_END_OF_KEY.into_iter().find(|(end, _)| key.ends_with(end)).map(|(_, unit)| unit)
    }
}

/// The key of the config or quota whose value a field has in the row `id`.
fn key_of<'k>(field: &Field, id: Option<&'k Id>) -> Option<&'k str> {
    if field.is_named_after_config() {
        return Some(field.name);
    }
    match id? {
        Id::Config(_, key)
        | Id::StaticConfig(_, key)
        | Id::EffectiveConfig(_, key)
        | Id::Quota(_, key)
            if field.has_unit_of_key && !field.is_duration() =>
        {
            Some(key)
        }
        _ => None,
    }
}

/// The value of the config `id`, or one that it is compared with, in one spelling for all that
/// Kafka reads alike. Any other value is unchanged, and so is that of a key without a known type.
// Kafka: ConfigDef.parseType.
pub(super) fn as_kafka_reads(field: &Field, id: Option<&Id>, value: Value) -> Value {
    let (Value::Text(text), Some(id)) = (&value, id) else { return value };
    let (resource_type, key) = match id {
        Id::Topic(_) if field.is_named_after_config() => (ConfigResourceType::TOPIC, field.name),
        _ if !field.has_unit_of_key => return value,
        Id::Config(resource, key) => (ConfigResourceType(resource.kind), &**key),
        Id::StaticConfig(_, key) | Id::EffectiveConfig(_, key) => {
            (ConfigResourceType::BROKER, &**key)
        }
        _ => return value,
    };

    match configs::definition(resource_type, key) {
        Some(definition) => Value::Text(definition.canonical(text)),
        // Kafka: StandardAuthorizer.getDefaultResult parses its own key.
        None if key == ALLOW_EVERYONE_KEY => Value::Text(text.trim().to_ascii_lowercase()),
        None => value,
    }
}

/// What a value stands for in an order. No limit is above all numbers. Any other negative duration
/// or size leaves the choice to Kafka or to another config, and is like no value.
pub(super) fn as_amount(field: &Field, id: Option<&Id>, value: Value) -> Value {
    meaning_of_negative(field, id, &value).unwrap_or(value)
}

/// Like [`as_amount`], except that a comparison with zero is about the number as it is written.
pub(super) fn as_amount_beside(
    field: &Field,
    id: Option<&Id>,
    value: Value,
    other: &Value,
) -> Value {
    match meaning_of_negative(field, id, &value) {
        Some(Value::Null) if as_float(other).is_some_and(|number| number <= 0.0) => value,
        meaning => meaning.unwrap_or(value),
    }
}

pub(super) fn is_no_limit(field: &Field, id: Option<&Id>, value: &Value) -> bool {
    meaning_of_negative(field, id, value) == Some(NO_LIMIT)
}

/// `None` for a value that stands for itself.
fn meaning_of_negative(field: &Field, id: Option<&Id>, value: &Value) -> Option<Value> {
    if !field.has_unit_of_key {
        return None;
    }
    let number = i64::try_from(as_integer(value)?).ok().filter(|number| *number < 0)?;
    let key = key_of(field, id)?;
    if means_no_limit(key, number) {
        return Some(NO_LIMIT);
    }
    KeyUnit::of_key(key).map(|_| Value::Null)
}

/// A text that is a number as that number, so that it has one place among other numbers.
pub(super) fn as_number_if_possible(value: Value) -> Value {
    let Value::Text(text) = &value else { return value };
    text.parse().map(Value::Int).ok().or_else(|| as_float(&value).map(Value::Real)).unwrap_or(value)
}

/// The value of a ranked field as its place in their order. Any other value is unchanged.
pub(super) fn as_rank(field: &Field, value: Value) -> Value {
    if !field.is_ranked {
        return value;
    }
    let rank = field.allowed_values().iter().position(|it| value.as_text() == Some(it));
    rank.map_or(value, |rank| Value::Int(rank as i64))
}

/// Undoes what only served to sort a value.
pub(super) fn from_sort_value(field: &Field, value: Value) -> Value {
    match value {
        Value::Real(f64::INFINITY) if field.has_unit_of_key => Value::Int(-1),
        Value::Int(rank) if field.is_ranked => {
            field.allowed_values().get(rank as usize).copied().into()
        }
        value => value,
    }
}

/// Sorts a list, so that it compares as a set.
pub(super) fn as_set(mut value: Value) -> Value {
    if let Value::List(elements) = &mut value {
        elements.sort_by(value_order);
    }
    value
}

pub(super) fn value_order(a: &Value, b: &Value) -> Ordering {
    let (Value::Text(a_text), Value::Text(b_text)) = (a, b) else { return typed_order(a, b) };

    // Config values are text. Two spellings of one number stay apart, since names are text too.
    let by_number = match (is_number(a), is_number(b)) {
        (true, true) => typed_order(a, b),
        (is_a_number, is_b_number) => is_b_number.cmp(&is_a_number),
    };
    by_number.then_with(|| java_cmp(a_text, b_text))
}

/// The order of a sort. Null and unknown values come last in both directions.
pub(super) fn directed_order(a: &Value, b: &Value, is_descending: bool) -> Ordering {
    let is_missing = |value: &Value| matches!(value, Value::Null | Value::Unknown);
    match (is_missing(a), is_missing(b)) {
        (false, false) if is_descending => value_order(b, a),
        (false, false) => value_order(a, b),
        (is_a_missing, is_b_missing) => is_a_missing.cmp(&is_b_missing),
    }
}

/// Whether it is a number, or a text that is one.
pub(super) fn is_number(value: &Value) -> bool {
    as_float(value).is_some()
}

fn typed_order(a: &Value, b: &Value) -> Ordering {
    if let (Some(a), Some(b)) = (as_integer(a), as_integer(b)) {
        return a.cmp(&b);
    }
    if let (Some(a), Some(b)) = (as_float(a), as_float(b)) {
        // At least one side is a float, so integers beyond 2^53 lose precision. Adding 0.0 makes
        // -0.0 equal to 0.0.
        return (a + 0.0).total_cmp(&(b + 0.0));
    }
    match (a, b) {
        (Value::Bool(a), Value::Bool(b)) => a.cmp(b),
        (Value::Uuid(a) | Value::Directory(a), Value::Uuid(b) | Value::Directory(b)) => a.cmp(b),
        (Value::Time(a), Value::Time(b)) => a.cmp(b),
        (Value::List(a), Value::List(b)) => {
            let differing =
                a.iter().zip(b).map(|(a, b)| value_order(a, b)).find(|order| order.is_ne());
            differing.unwrap_or_else(|| a.len().cmp(&b.len()))
        }
        _ => type_rank(a).cmp(&type_rank(b)),
    }
}

fn as_integer(value: &Value) -> Option<i128> {
    match value {
        Value::Int(n) => Some(i128::from(*n)),
        Value::Count(n) | Value::Size(n) => Some(i128::from(*n)),
        Value::Text(text) => text.parse().ok(),
        _ => None,
    }
}

pub(super) fn as_float(value: &Value) -> Option<f64> {
    match value {
        Value::Real(n) => Some(*n),
        // Sorting by topic asks this millions of times, so most names are not parsed.
        Value::Text(text) if !text.starts_with(|c: char| c.is_ascii_digit() || c == '-') => None,
        Value::Text(text) => text.parse().ok().filter(|number: &f64| number.is_finite()),
        value => as_integer(value).map(|n| n as f64),
    }
}

/// Whether one value can be less than the other: a number is never less than a text.
pub(super) fn have_order(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Null | Value::List(_), _) | (_, Value::Null | Value::List(_)) => false,
        _ if is_number(a) || is_number(b) => is_number(a) && is_number(b),
        _ => type_rank(a) == type_rank(b),
    }
}

fn type_rank(value: &Value) -> u8 {
    match value {
        Value::Bool(_) => 0,
        Value::Int(_) | Value::Count(_) | Value::Size(_) | Value::Real(_) => 1,
        Value::Text(_) if is_number(value) => 1,
        Value::Time(_) | Value::TimeAtOrBefore(..) | Value::SetAt(_) => 2,
        Value::Uuid(_) | Value::Directory(_) => 3,
        Value::Text(_)
        | Value::Secret(_)
        | Value::LevelRange(..)
        | Value::Endpoint(..)
        | Value::Command(_) => 4,
        Value::List(_) | Value::Fields(_) => 5,
        Value::Null => 6,
        Value::Unknown | Value::AtLeast(_) => 7,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::Timestamp;

    #[test]
    fn values_of_one_type_are_totally_ordered() {
        let list = |ids: &[i32]| Value::List(ids.iter().map(|&id| id.into()).collect());
        let ascending: [&[Value]; 7] = [
            &[
                Value::Real(f64::NEG_INFINITY),
                (-1).into(),
                Value::Real(0.5),
                Value::Count(1),
                Value::Size(2),
            ],
            &[(i64::MAX - 1).into(), i64::MAX.into(), Value::Count(u64::MAX)],
            &["".into(), "a".into(), "ab".into(), "\u{10000}".into(), "\u{ffff}".into()],
            &["-1".into(), "0.5".into(), "07".into(), "7".into(), "30".into(), "1a".into()],
            &[list(&[]), list(&[1]), list(&[1, 2]), list(&[1, 10]), list(&[2])],
            &[false.into(), true.into()],
            &[Timestamp(0).into(), Timestamp(1).into(), Value::Null],
        ];
        for values in ascending {
            for (i, a) in values.iter().enumerate() {
                for (j, b) in values.iter().enumerate() {
                    assert_eq!(value_order(a, b), i.cmp(&j), "{a:?} {b:?}");
                }
            }
        }
        assert_eq!(value_order(&Value::Real(-0.0), &Value::Real(0.0)), Ordering::Equal);
    }
}
