//! Which parts of a record are not shown; what is secret, [`secrets`] decides.

use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets;
use crate::log::{Batch, Record};
use crate::record::dynamic::{self, Decoded, Struct, Value};
use crate::record::json::Hide;
use crate::record::{Field, Frame, control_type};
use crate::schema::{Schemas, Type};
use std::borrow::Cow;

pub(crate) use secrets::REDACTED;

/// What decides about the fields of a record that a built-in schema reads; nothing where all are shown.
pub(crate) fn hiding(reveal: bool, api_key: i16) -> Option<Hide> {
    (!reveal && secrets::carries_secrets(api_key)).then_some(hides)
}

/// Whether a field of a record is not shown, by its struct and its index there.
pub(crate) fn hides(data: &Struct<'_>, index: usize) -> bool {
    let Some(field) = data.layout().fields.get(index) else {
        return true;
    };
    match (data.name(), field.name.as_str()) {
        ("ConfigRecord", "Value") => {
            let kind = match value(data, "ResourceType") {
                Some(Value::Int(n)) => i8::try_from(n).ok(),
                _ => None,
            };
            match (kind, value(data, "Name")) {
                (Some(kind), Some(Value::Text(key))) => {
                    secrets::is_secret_config(ConfigResourceType(kind), &key.to_str(), &text(data, "Value"))
                }
                _ => true,
            }
        }
        ("BrokerStaticConfig", "Value") => match value(data, "Name") {
            Some(Value::Text(key)) => secrets::is_secret_static_config(&key.to_str(), &text(data, "Value")),
            _ => true,
        },
        (record, name) if secrets::is_built_in_field(record, name) => secrets::is_secret_field(record, name),
        (record, name) => {
            let plain = matches!(
                field.kind,
                Type::Bool
                    | Type::Int8
                    | Type::Int16
                    | Type::Uint16
                    | Type::Int32
                    | Type::Uint32
                    | Type::Int64
                    | Type::Float64
                    | Type::Uuid
            );
            let key = ["Name", "Key"].into_iter().find_map(|name| match value(data, name) {
                Some(Value::Text(key)) => Some(key.to_str()),
                _ => None,
            });
            let text = text(data, name);
            !plain && secrets::is_secret_given_field(record, name, key.as_deref(), Some(&text))
        }
    }
}

/// Whether no rule is known for the fields of a record: a given schema has another one by a number that
/// carries secrets.
pub(crate) fn hides_by_schema(schemas: &Schemas, frame: &Frame<'_>) -> bool {
    let schema = schemas.metadata_at(frame.api_key, frame.version);
    schema.is_some_and(|schema| secrets::hides_given_record(frame.api_key, schema.name()))
}

/// Whether the whole value of a record is not shown that a given schema reads. `trusted`: whether the CRC
/// of its batch is right.
pub(crate) fn hides_given(trusted: bool, record: &Decoded<'_>) -> bool {
    let key = record.frame.api_key;
    let secret = secrets::carries_secrets(key);
    (secret && (!trusted || !record.leftover.is_empty()))
        || (!trusted && !record.leftover.is_empty())
        || secrets::hides_given_record(key, record.schema.name())
}

/// The text of a field, empty when it holds none.
fn text<'a>(data: &Struct<'a>, name: &str) -> Cow<'a, str> {
    match value(data, name) {
        Some(Value::Text(text)) => text.to_str(),
        _ => Cow::default(),
    }
}

fn value<'a>(data: &Struct<'a>, name: &str) -> Option<Value<'a>> {
    match data.get(name)?.value {
        Field::Present(value) => Some(value),
        _ => None,
    }
}

/// Whether a whole value is not shown, since its fields cannot be distinguished for certain: its type may
/// carry secrets, or has perhaps become another by damage. `trusted`: whether the CRC of its batch is
/// right.
pub(crate) fn hides_value(trusted: bool, api_key: Option<i16>, value: &[u8]) -> bool {
    match (trusted, secrets::hides_whole_value(api_key)) {
        (true, false) => false,
        (false, true) => true,
        (true, true) | (false, false) => !reads_to_the_end(value),
    }
}

/// Whether bytes that belong to no field are not shown: unknown tags, leftovers, the value of a
/// record that does not decode. Where the CRC is wrong the type may be as well, so that no type is safe.
pub(crate) fn hides_bytes(trusted: bool, api_key: Option<i16>) -> bool {
    !trusted || secrets::hides_whole_value(api_key)
}

/// Whether such bytes of a control record are not shown. Those that Kafka has hold no secrets.
pub(crate) fn hides_control_bytes(batch: &Batch<'_>, record: &Record<'_>) -> bool {
    let key = record.key().unwrap_or_default();
    // Abort and commit markers have no schema.
    let is_known = |id| matches!(id, 0 | 1) || Schemas::builtin().control(id).is_some();
    !batch.is_crc_right() || !control_type(key).is_ok_and(is_known)
}

fn reads_to_the_end(value: &[u8]) -> bool {
    dynamic::decode(Schemas::builtin(), value).is_ok_and(|record| record.leftover.is_empty())
}
