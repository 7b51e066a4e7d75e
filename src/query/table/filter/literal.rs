//! The types that fields have in filters, and the literals of each type.

use crate::base::ids::Uuid;
use crate::base::text::TimeSpec;
use crate::model::{Field, FieldType, Value, reserved_directory_name};

pub(super) fn type_in_filters(field: &Field) -> FieldType {
    match field.value_type {
        FieldType::LevelRange | FieldType::Fields => FieldType::Text,
        FieldType::Endpoints | FieldType::FeatureRanges => FieldType::Texts,
        kind => kind,
    }
}

/// The type that the elements of a list field have in filters.
pub(super) fn element_type(field: &Field) -> Option<FieldType> {
    if field.has_any_type { Some(FieldType::Text) } else { field.value_type.element_type() }
}

pub(super) fn describe_type(kind: FieldType) -> &'static str {
    match kind {
        FieldType::Number | FieldType::Real => "a number",
        FieldType::Size => "a size",
        FieldType::Text | FieldType::LevelRange | FieldType::Fields => "text",
        FieldType::Bool => "yes or no",
        FieldType::Time => "a time",
        FieldType::Uuid => "an ID",
        FieldType::Numbers => "a list of numbers",
        FieldType::Texts | FieldType::Endpoints | FieldType::FeatureRanges => "a list of strings",
        FieldType::Uuids => "a list of IDs",
    }
}

/// Whether a word means null. The displayed forms `none` and `-` also do, except for text.
pub(super) fn is_null_literal(word: &str, kind: FieldType) -> bool {
    let is_text = kind == FieldType::Text;
    word.eq_ignore_ascii_case("null")
        || !is_text && (word.eq_ignore_ascii_case("none") || word == "-")
}

/// Parses a literal of type `kind`.
pub(super) fn parse_literal(word: &str, kind: FieldType) -> Option<Value> {
    match kind {
        FieldType::Number | FieldType::Real => parse_number(word),
        FieldType::Size => parse_number(word).or_else(|| parse_size(word).map(Value::Real)),
        FieldType::Text => Some(word.into()),
        FieldType::Bool => match word.to_ascii_lowercase().as_str() {
            "true" | "yes" => Some(true.into()),
            "false" | "no" => Some(false.into()),
            _ => None,
        },
        FieldType::Time => match word.parse() {
            Ok(TimeSpec::Exact(time)) => Some(Value::Time(time)),
            _ => None,
        },
        FieldType::Uuid => {
            let reserved = || {
                [Uuid::ZERO, Uuid::UNASSIGNED, Uuid::LOST]
                    .into_iter()
                    .find(|id| reserved_directory_name(*id) == Some(word))
            };
            word.parse().ok().or_else(reserved).map(Value::Uuid)
        }
        _ => None,
    }
}

pub(super) fn parse_number(word: &str) -> Option<Value> {
    let is_numeric = word.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '-' | '+' | '.'))
        || matches!(word, "NaN" | "Infinity");
    let real = || if is_numeric { word.parse().ok().map(Value::Real) } else { None };
    word.parse().ok().map(Value::Int).or_else(|| word.parse().ok().map(Value::Count)).or_else(real)
}

/// Digits, then K, M, G or T, each 1024 times the one before: `1.5M`, `2GiB`.
pub(super) fn parse_size(word: &str) -> Option<f64> {
    if !word.ends_with(|c: char| c.is_ascii_alphabetic()) {
        return None;
    }
    Some(crate::base::text::parse_byte_size(word).ok()? as f64)
}
