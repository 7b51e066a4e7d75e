//! Which fields of a decoded record are secret.

use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets;
use crate::record::dynamic::{DynamicRecord, Struct, Value};
use crate::record::schema::Type;

/// Whether to redact field `index` of `data`.
pub(crate) fn should_redact_field(data: &Struct<'_>, index: usize) -> bool {
    let Some(field) = data.layout().fields.get(index) else { return true };
    let text = |name| {
        if let Some(Value::Text(text)) = field_value(data, name) {
            Some(text.to_str())
        } else {
            None
        }
    };
    let value = || text(&field.name).unwrap_or_default();
    match (data.name(), field.name.as_str()) {
        ("ConfigRecord", "Value") => {
            let Some(Value::Int(kind)) = field_value(data, "ResourceType") else { return true };
            let resource_and_key =
                i8::try_from(kind).ok().map(ConfigResourceType).zip(text("Name"));
            resource_and_key
                .is_none_or(|(resource, key)| secrets::is_secret_config(resource, &key, &value()))
        }
        ("BrokerStaticConfig", "Value") => text("Name").is_none_or(|key| {
            secrets::is_secret_config(ConfigResourceType::BROKER, &key, &value())
        }),
        (record, name) if secrets::is_builtin_field(record, name) => {
            secrets::is_secret_builtin_field(record, name)
        }
        (record, name) => {
            let can_hold_secret = match field.kind {
                Type::String | Type::Bytes | Type::Array(_) | Type::Struct(_) => true,
                Type::Int8
                | Type::Int16
                | Type::Uint16
                | Type::Int32
                | Type::Uint32
                | Type::Int64 => false,
                Type::Bool | Type::Float64 | Type::Uuid => false,
            };
            let key = text("Name").or_else(|| text("Key"));
            can_hold_secret
                && secrets::is_secret_custom_schema_field(
                    record,
                    name,
                    key.as_deref(),
                    Some(&value()),
                )
        }
    }
}

pub(crate) fn field_value<'a>(data: &Struct<'a>, name: &str) -> Option<Value<'a>> {
    data.get(name)?.value.present()
}

/// Whether to redact the whole value of a record decoded with a user-supplied schema. It is also
/// correct for a built-in schema.
pub(crate) fn redacts_supplied_schema_value(
    has_valid_crc: bool,
    record: &DynamicRecord<'_>,
) -> bool {
    let key = record.frame.api_key;
    let secret = secrets::carries_secrets(key);
    (secret && (!has_valid_crc || !record.leftover.is_empty()))
        || (!has_valid_crc && !record.leftover.is_empty())
        || secrets::redefines_secret_record_type(key, record.schema.name())
}
