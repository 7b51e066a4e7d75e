//! Reads the values of a plan, and compares them with those of a state.

use super::target::Target;
use super::{ExpectedChange, ExpectedField, Mistake, Source};
use crate::diff::format_setting_value;
use crate::diff::risk::PAST_ELECTION_FIELD;
use crate::image::METADATA_VERSION;
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::configs::{self, Type};
use crate::kafka::{levels, secrets};
use crate::model::known::{Known, NotKnown};
use crate::model::{Field, FieldType, Id, Kind, Value, ValueFormat};
use itertools::Itertools as _;
use serde_json::Value as Json;

/// The fields that a diff adds to those of a topic.
pub(super) const TOPIC_SIZES: [&str; 2] = ["partitions", "replicationFactor"];

/// The field itself, or the one that has this subfield.
fn find_field(kind: Kind, name: &str) -> Option<&'static Field> {
    let (parent, part) = name.split_once('.').unzip();
    let field = kind.diffed_fields().find(|field| field.name == parent.unwrap_or(name))?;
    (field.has_subfields() == part.is_some()).then_some(field)
}

/// Whether it differs between a rehearsal and the real change, as epochs and times do.
pub(super) fn is_volatile(kind: Kind, name: &str) -> bool {
    name == PAST_ELECTION_FIELD || find_field(kind, name).is_some_and(|field| field.is_volatile)
}

pub(super) fn compared_field_names(kind: Kind) -> Vec<&'static str> {
    if kind == Kind::Topic {
        return [&TOPIC_SIZES[..], &["configs.KEY"]].concat();
    }
    let fields = kind.diffed_fields().filter(|field| !field.is_volatile);
    let names = fields.map(|field| match field.value_type {
        FieldType::Endpoints => "endpoints.LISTENER",
        FieldType::FeatureRanges => "features.FEATURE",
        _ => field.name,
    });
    names.collect()
}

/// Checks the old and the new value against the type of the field.
pub(super) fn read_field(
    change: &ExpectedChange,
    name: &str,
    [before, after]: [Option<&Json>; 2],
) -> Result<ExpectedField, Mistake> {
    let kind = change.target.kind();
    let value_type = match find_field(kind, name) {
        Some(field) => field.value_type,
        None if kind == Kind::Topic && TOPIC_SIZES.contains(&name) => FieldType::Number,
        None => {
            let mistake =
                Mistake::new(format!("{} have no compared field '{name}'", kind.plural()));
            return Err(mistake.with_choices(name, &compared_field_names(kind)));
        }
    };

    let mut field = ExpectedField { name: name.to_owned(), before: None, after: None };
    if matches!(value_type, FieldType::Uuid | FieldType::Uuids | FieldType::Time) {
        return Ok(field);
    }
    let read = |json: &Json| {
        read_value(change, value_type, json).map_err(|expected| {
            let name = change.target.config_key().map_or(name, |(_, key)| key);
            Mistake::new(format!("{name} must be {expected}"))
        })
    };
    field.before = before.map(read).transpose()?;
    field.after = after.map(read).transpose()?;
    Ok(field)
}

/// The error says what was expected.
fn read_value(
    change: &ExpectedChange,
    value_type: FieldType,
    json: &Json,
) -> Result<Value, &'static str> {
    if json.is_null() {
        return Ok(Value::Null);
    }
    if value_type == FieldType::Endpoints && json.is_object() {
        return read_endpoint(json).ok_or("an endpoint with a host and a port");
    }
    if let Some((min, max)) = read_number(&json["min"]).zip(read_number(&json["max"])) {
        return Ok(Value::LevelRange(min, max));
    }

    let text = plain_text(json).ok_or("a single value or a list")?;
    match value_type {
        FieldType::Number => {
            let is_version = change.target == Target::Other(Id::Feature(METADATA_VERSION.into()));
            if is_version && let Some(level) = levels::level_by_name(text.trim()) {
                return Ok(level.level.into());
            }
            text.trim().parse().map(Value::Int).map_err(|_| {
                if is_version { "a level such as 27 or \"4.1-IV1\"" } else { "a whole number" }
            })
        }
        FieldType::Real => {
            text.trim().parse().map(Value::Real).map_err(|_| "a number, without a unit")
        }
        FieldType::Bool => text.trim().parse().map(Value::Bool).map_err(|_| "true or false"),
        FieldType::Numbers => {
            let ids = text.split(',').map(str::trim).filter(|id| !id.is_empty());
            let ids: Result<Vec<i32>, _> = ids.map(str::parse).collect();
            ids.map(Value::from).map_err(|_| "a list of node IDs, such as [1, 2, 3]")
        }
        _ if change.target.config_key().is_some() => read_config_value(change, text),
        _ if text == secrets::REDACTED => Ok(Value::Secret(text)),
        _ if change.target.kind() == Kind::Scram => Ok(Value::Secret(text)),
        _ => Ok(Value::Text(text)),
    }
}

fn read_config_value(change: &ExpectedChange, text: String) -> Result<Value, &'static str> {
    let Some((resource, key)) = change.target.config_key() else { return Ok(Value::Text(text)) };
    let is_static = change.target.kind() == Kind::StaticConfig;
    if secrets::is_secret_config(resource, key, &text)
        || (is_static && secrets::is_secret_property(key, &text))
    {
        return Ok(Value::Secret(text));
    }

    // A server.properties may have any text, but Kafka checks a dynamic config.
    let is_number = configs::definition(resource, key)
        .is_some_and(|it| matches!(it.kind, Type::Int | Type::Short | Type::Long));
    let is_checked = change.source == Source::Person && !is_static;
    if is_checked && is_number && text.trim().parse::<i64>().is_err() {
        return Err("a whole number, without a unit");
    }
    Ok(Value::Text(text))
}

/// A list is joined with commas, as in a config.
fn plain_text(json: &Json) -> Option<String> {
    match json {
        Json::String(text) => Some(text.clone()),
        Json::Bool(_) | Json::Number(_) => Some(json.to_string()),
        Json::Array(items) => {
            Some(items.iter().map(plain_text).collect::<Option<Vec<_>>>()?.join(","))
        }
        Json::Null | Json::Object(_) => None,
    }
}

fn read_number<T: TryFrom<i64>>(json: &Json) -> Option<T> {
    json.as_i64()?.try_into().ok()
}

fn read_endpoint(json: &Json) -> Option<Value> {
    let protocol = match json["securityProtocol"].as_str() {
        Some(name) => Some(SecurityProtocol::from_name(name)?.0),
        None => None,
    };
    Some(Value::Endpoint(json["host"].as_str()?.to_owned(), read_number(&json["port"])?, protocol))
}

/// Whether a state has the planned value. Without `reveal`, a secret is never compared, or a plan
/// could be used to guess it.
pub(super) fn is_as_planned(
    target: &Target,
    field: &str,
    planned: &Value,
    actual: &Value,
    reveal: bool,
) -> Known<bool> {
    if actual.is_unknown() {
        return Err(NotKnown);
    }
    if *planned == Value::Null || *actual == Value::Null {
        return Ok(planned.is_empty() && actual.is_empty());
    }

    let is_hidden = |value: &Value| match value {
        Value::Secret(text) => !reveal || text.contains(secrets::REDACTED),
        _ => false,
    };
    if is_hidden(planned) || is_hidden(actual) {
        return Err(NotKnown);
    }
    let is_equal = canonical_text(target, field, planned) == canonical_text(target, field, actual);
    // The same password gives other keys with each new salt.
    if !is_equal && target.kind() == Kind::Scram && matches!(actual, Value::Secret(_)) {
        return Err(NotKnown);
    }
    Ok(is_equal)
}

/// One spelling for all values that mean the same.
fn canonical_text(target: &Target, field: &str, value: &Value) -> String {
    match (value, target.config_key()) {
        (Value::Text(text) | Value::Secret(text), Some((resource, key))) => {
            let definition = configs::definition(resource, key);
            definition.map_or_else(|| text.trim_ascii().to_owned(), |it| it.canonical(text))
        }
        (Value::List(brokers), _) if crate::diff::routine::is_unordered(field) => {
            brokers.iter().map(Value::to_line).sorted().join(",")
        }
        _ => value.clone().revealed().format(ValueFormat::MachineReadable),
    }
}

/// A value in a sentence: `86400000 (1 day)`, `1,2,3`.
pub(super) fn describe_value(target: &Target, value: &Value, reveal: bool) -> String {
    let value = if reveal { value.clone().revealed() } else { value.clone() };
    match (&value, target) {
        (Value::Null, _) => "not set".to_owned(),
        (Value::List(items), _) if !items.is_empty() => items.iter().map(Value::to_line).join(","),
        (Value::Int(level), Target::Other(Id::Feature(name))) => {
            levels::format_level(name, i16::try_from(*level).unwrap_or(i16::MAX))
        }
        (_, Target::Other(Id::Config(_, key) | Id::StaticConfig(_, key) | Id::Quota(_, key))) => {
            format_setting_value(key, &value)
        }
        _ => value.to_line(),
    }
}
