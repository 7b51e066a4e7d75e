//! Numbers with a unit, for the values of configs and quotas: `7d`, `1.5G`.

use super::literal::{parse_number, parse_size};
use crate::base::text::parse_duration_ms;
use crate::model::{Id, Value};
use crate::query::table::value_order::{is_number, value_order};
use std::cmp::Ordering;

/// The ends of the keys that are durations, with their unit in milliseconds.
const DURATION_KEYS: [(&str, f64); 5] = [
    (".ms", 1.0),
    (".seconds", 1000.0),
    (".secs", 1000.0),
    (".minutes", 60_000.0),
    (".hours", 3_600_000.0),
];
const SIZE_KEYS: [&str; 3] = ["bytes", "byte_rate", "bytes.per.second"];
/// What `retention.ms` and `retention.bytes` have for no limit.
const UNLIMITED: Value = Value::Int(-1);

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

    pub(super) fn is_size(&self) -> bool {
        self.bytes.is_some()
    }

    /// How the value of the config or quota `id` compares with this amount. `None` if its key has
    /// another unit, or none.
    pub(super) fn compare(&self, id: &Id, value: &Value) -> Option<Ordering> {
        // The config of a plugin may be written with its unit.
        if matches!(value, Value::Text(text) if *text == self.text) {
            return Some(Ordering::Equal);
        }

        let amount = Value::Real(self.in_unit_of(id)?);
        if !is_number(value) {
            return None;
        }
        if value_order(value, &UNLIMITED).is_eq() {
            return Some(Ordering::Greater);
        }
        Some(value_order(value, &amount))
    }

    fn in_unit_of(&self, id: &Id) -> Option<f64> {
        let (Id::Config(_, key)
        | Id::StaticConfig(_, key)
        | Id::EffectiveConfig(_, key)
        | Id::Quota(_, key)) = id
        else {
            return None;
        };

        if SIZE_KEYS.iter().any(|end| key.ends_with(end)) {
            return self.bytes;
        }
        let (_, unit_ms) = DURATION_KEYS.iter().find(|(end, _)| key.ends_with(end))?;
        Some(self.millis? as f64 / unit_ms)
    }
}
