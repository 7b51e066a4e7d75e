//! Re-encodes records into layouts that the typed readers support, matching fields by name.

use super::dynamic::{DynamicRecord, Struct, Value};
use crate::record::encode::{EncodeError, encode_body, put_frame};
use crate::record::owned::{Fields, OwnedValue};
use crate::record::schema::{self, Schemas, Type};
use crate::record::value::Field;

/// Encodes a record in the newest built-in layout of its type, matching fields by name. Missing
/// fields get their defaults; extra fields and unknown tags are dropped. Returns `None` if the
/// built-in schemas lack the apiKey or use it for a different record.
///
/// # Errors
/// When a field has another type, or a value that does not fit.
pub(crate) fn reencode_as_builtin(
    schemas: &Schemas,
    record: &DynamicRecord<'_>,
) -> Result<Option<Vec<u8>>, EncodeError> {
    let Some(target) = schemas
        .builtin_metadata(record.schema.type_id)
        .filter(|target| target.name() == record.schema.name())
    else {
        return Ok(None);
    };
    let version = target.versions.highest();
    let mut out = Vec::new();
    put_frame(&mut out, target.type_id, version);
    out.extend(encode_body(
        target,
        version,
        &matching_fields(&target.layout, version, &record.data),
    )?);
    Ok(Some(out))
}

/// Collects the source's values for the target's fields, including the source schema's defaults.
fn matching_fields(target: &schema::Struct, version: i16, source: &Struct<'_>) -> Fields {
    let mut fields = Fields::default();
    for view in source.fields() {
        let wanted = target.fields_in_version(version).find(|field| field.name == view.field.name);
        if let (Some(field), Field::Present(value) | Field::Default(value)) = (wanted, view.value) {
            fields.put(&field.name, to_owned_value(&field.kind, version, value));
        }
    }
    fields
}

fn to_owned_value(kind: &Type, version: i16, value: Value<'_>) -> OwnedValue {
    match (kind, value) {
        (Type::Struct(layout), Value::Struct(inner)) => {
            matching_fields(layout, version, &inner).into()
        }
        (Type::Array(item), Value::Array(list)) => OwnedValue::List(
            list.iter().map(|(value, _)| to_owned_value(item, version, value)).collect(),
        ),
        (_, value) => value.into(),
    }
}
