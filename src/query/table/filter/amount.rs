//! Numbers with a unit, for the values of configs and quotas: `7d`, `1.5G`.

use super::literal::{parse_number, parse_size};
use crate::base::text::parse_duration_ms;
use crate::model::{Field, FieldType, Id, Value};
use crate::query::table::value_order::{KeyUnit, as_amount, is_number, value_order};
use std::cmp::Ordering;
use std::fmt;

pub(super) const HOW_TO_WRITE_AMOUNTS: &str =
    "write a plain number, a duration such as 500ms, 12h or 7d, or a size such as 10K or 2GiB";

/// A duration or a size. `5m` is both, and the key of each row decides.
#[derive(Clone, Debug)]
pub(super) struct Amount {
    text: String,
    millis: Option<i64>,
    bytes: Option<f64>,
}

impl Amount {
    /// Whether a word is a number followed by letters, whatever they mean.
    pub(super) fn has_unit(word: &str) -> bool {
        word.starts_with(|c: char| c.is_ascii_digit())
            && word.ends_with(|c: char| c.is_ascii_alphabetic())
            && parse_number(word).is_none()
    }

    pub(super) fn parse(word: &str) -> Option<Self> {
        let millis = parse_duration_ms(word).ok();
        let bytes = parse_size(word);
        (millis.is_some() || bytes.is_some()).then(|| Self { text: word.to_owned(), millis, bytes })
    }

    /// Whether a field that has the unit of a key can be compared with it.
    pub(super) fn fits(&self, field: &Field) -> bool {
        match field.value_type {
            FieldType::Text => true,
            _ if field.unit == "ms" => self.millis.is_some(),
            _ => self.bytes.is_some(),
        }
    }

    /// How the value of the config or quota `id` compares with this amount. `None` if its key has
    /// another unit, or none.
    pub(super) fn compare(&self, field: &Field, id: Option<&Id>, value: Value) -> Option<Ordering> {
        // The config of a plugin may be written with its unit.
        if matches!(&value, Value::Text(text) if *text == self.text) {
            return Some(Ordering::Equal);
        }

        let amount = self.in_unit(KeyUnit::of(field, id)?)?;
        let value = as_amount(field, id, value);
        is_number(&value).then(|| value_order(&value, &Value::Real(amount)))
    }

    /// `None` for a duration in bytes, or a size in a unit of time.
    pub(super) fn in_unit(&self, unit: KeyUnit) -> Option<f64> {
        match unit {
            KeyUnit::Bytes => self.bytes,
            KeyUnit::Millis(unit) => Some(self.millis? as f64 / unit),
        }
    }
}

/// As it was written.
impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
