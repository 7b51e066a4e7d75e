//! Builds and validates record schemas from their notation, so that later code can trust them. The
//! input is untrusted, so its depth, size and field count are limited.

use super::parse::{
    self, RawField, RawRecord, RawScalar, RawStruct, SchemaError, SchemaResult, TextAddress,
};
use super::{DefaultValue, Field, RecordSchema, Struct, Type, Versions, upper_snake_case};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::Uuid;
use crate::base::sort::sort_by_key;
use std::sync::Arc;

/// Structs may be nested this deep. Kafka's deepest is three.
const MAX_STRUCT_DEPTH: usize = 8;
/// The maximum number of fields in a record, counting nested structs each time they are used.
const MAX_FIELDS: usize = 4096;
/// The maximum input size in bytes. Kafka's largest record schema has 3,000.
pub(super) const MAX_SCHEMA_BYTES: usize = 1 << 20;

/// The contents of a schema file.
#[derive(Debug)]
pub enum SchemaFile<R = Arc<RecordSchema>> {
    /// Record schemas, by key.
    Records(Vec<R>),
    /// Other JSON, with a description of it.
    NotASchema(String),
}

/// Reads record schemas from a text in the notation of Kafka's message generator: one record as an
/// object, `//` comments allowed, or several in a list. JSON that is not a metadata record schema
/// is reported as such.
///
/// # Errors
/// [`ErrorKind::InvalidSchema`] with line, record and field when the text is not JSON, has a key or
/// a type that is unknown, or contradicts itself.
// Kafka: MessageGenerator, MessageSpec, StructSpec, FieldSpec, FieldType.
pub fn load(text: &str) -> Result<SchemaFile> {
    // An oversized text is refused as it is, since blanking may shorten it.
    let text =
        if text.len() > MAX_SCHEMA_BYTES { text.into() } else { parse::blank_comments(text) };
    load_without_comments(&text).map_err(|error| {
        let message = format!("line {}: {}", error.position.line_in(&text), error.message);
        Error::new(ErrorKind::InvalidSchema(message), Location::default())
    })
}

fn load_without_comments(text: &str) -> SchemaResult<SchemaFile> {
    if text.len() > MAX_SCHEMA_BYTES {
        let message = format!("{} bytes exceed the limit of {MAX_SCHEMA_BYTES}", text.len());
        return Err(SchemaError::new(TextAddress::from_slice(text), message));
    }
    let raw = match parse::parse(text)? {
        SchemaFile::Records(raw) => raw,
        SchemaFile::NotASchema(message) => return Ok(SchemaFile::NotASchema(message)),
    };
    let mut records: Vec<Arc<RecordSchema>> = Vec::with_capacity(raw.len());
    for raw in raw {
        let position = raw.name.position;
        let Some(record) = build_record(raw)? else { continue };
        if let Some(other) = records.iter().find(|other| other.type_id == record.type_id) {
            let message = format!("{} and {} share a key", other.name(), record.name());
            return Err(SchemaError::new(position, message));
        }
        records.push(Arc::new(record));
    }
    sort_by_key(&mut records, |r| r.type_id);
    Ok(SchemaFile::Records(records))
}

/// Builds a record schema. Returns `None` if it has no valid versions left.
fn build_record(raw: RawRecord) -> SchemaResult<Option<RecordSchema>> {
    let RawRecord { name, api_key, valid_versions, .. } = &raw;
    let type_id: i16 = api_key.parse_number("apiKey")?;
    let versions = parse_versions(valid_versions, &name.text)?;
    if versions.is_empty() {
        return Ok(None);
    }
    if versions.highest() == i16::MAX || type_id < 0 {
        let message = format!("{} needs a key and a closed range of versions", name.text);
        return Err(SchemaError::new(valid_versions.position, message));
    }
    let flexible = &raw.flexible_versions;
    if !parse_versions(flexible, &name.text)?.covers(&versions) {
        let message = format!("{} has versions that are not flexible", name.text);
        return Err(SchemaError::new(flexible.position, message));
    }
    let mut builder = LayoutBuilder {
        common_structs: &raw.common_structs,
        remaining_fields: MAX_FIELDS,
        record_versions: versions,
    };
    let layout = builder.build_struct(name, &name.text, &raw.fields, 0)?;
    Ok(Some(RecordSchema {
        type_id,
        versions,
        upper_snake_name: upper_snake_case(&layout.name),
        layout,
    }))
}

/// Makes the structs of one record.
struct LayoutBuilder<'r> {
    common_structs: &'r [RawStruct],
    /// The remaining field budget.
    remaining_fields: usize,
    record_versions: Versions,
}

impl LayoutBuilder<'_> {
    fn build_struct(
        &mut self,
        name: &RawScalar,
        path: &str,
        raw: &[RawField],
        depth: usize,
    ) -> SchemaResult<Struct> {
        check_name(name, path)?;
        if depth > MAX_STRUCT_DEPTH {
            let message = format!("{path} is nested deeper than {MAX_STRUCT_DEPTH}, or in itself");
            return Err(SchemaError::new(name.position, message));
        }
        let mut fields: Vec<Field> = Vec::new();
        for raw in raw {
            let path = format!("{}.{}", name.text, raw.name.text);
            self.remaining_fields = self.remaining_fields.checked_sub(1).ok_or_else(|| {
                let message = format!("more than {MAX_FIELDS} fields, including nested ones");
                SchemaError::new(raw.name.position, message)
            })?;
            let Some(field) = self.build_field(raw, &path, depth)? else {
                continue;
            };
            if fields.iter().any(|f| f.json_name == field.json_name) {
                return Err(SchemaError::new(
                    raw.name.position,
                    format!("{path} is defined twice"),
                ));
            }
            fields.push(field);
        }
        let mut tags: Vec<_> = fields.iter().filter_map(|f| f.tag).collect();
        tags.sort_unstable();
        // Kafka: StructSpec. It sets no limit; we do, because each extra tag slows down reading
        // hostile input.
        if tags.iter().zip(0..).any(|(&tag, wanted)| tag != wanted) || tags.len() > 32 {
            let message =
                format!("the tags of {} are not 0, 1, 2 and so on, 32 at most", name.text);
            return Err(SchemaError::new(name.position, message));
        }
        let name = name.text.clone();
        Ok(Struct { name, fields })
    }

    /// Builds a field. Returns `None` if no version of the record has it.
    fn build_field(
        &mut self,
        raw: &RawField,
        path: &str,
        depth: usize,
    ) -> SchemaResult<Option<Field>> {
        check_name(&raw.name, path)?;
        let optional = |raw: &Option<_>| {
            raw.as_ref().map_or(Ok(Versions::NONE), |raw| parse_versions(raw, path))
        };
        let versions = parse_versions(&raw.versions, path)?;
        let nullable_versions = optional(&raw.nullable_versions)?.intersect(&versions);
        let tagged_versions = optional(&raw.tagged_versions)?;
        let tag = raw.tag.as_ref().map(|tag| tag.parse_number("tag")).transpose()?;
        let valid_versions_of_field = versions.intersect(&self.record_versions);
        let error =
            |message: &str| Err(SchemaError::new(raw.name.position, format!("{path} {message}")));
        if tagged_versions.is_empty() == tag.is_some() {
            return error("needs both a tag and tagged versions, or none");
        }
        if !versions.covers(&tagged_versions) {
            return error("is tagged in versions without it");
        }
        if let Some(token) = &raw.flexible_versions
            && !parse_versions(token, path)?.covers(&valid_versions_of_field)
        {
            return error("has versions that are not flexible");
        }
        let kind = self.parse_type(&raw.kind, &raw.kind.text, &raw.fields, path, depth)?;
        let may_be_null =
            matches!(kind, Type::String | Type::Bytes | Type::Array(_) | Type::Struct(_));
        if !nullable_versions.is_empty() && !may_be_null {
            return error("cannot be nullable");
        }
        let default = match &raw.default {
            Some(token) => parse_default(token, &kind, path)?,
            None => DefaultValue::Zero,
        };
        if default == DefaultValue::Null && nullable_versions.is_empty() {
            return error("has the default null and is not nullable");
        }
        if valid_versions_of_field.is_empty() {
            return Ok(None);
        }
        let mut chars = raw.name.text.chars();
        let json_name: String =
            chars.next().map(|c| c.to_ascii_lowercase()).into_iter().chain(chars).collect();
        Ok(Some(Field {
            name: raw.name.text.clone(),
            json_key_prefix: format!(",\"{json_name}\":"),
            json_name,
            kind,
            versions,
            nullable_versions,
            tagged_versions,
            tag,
            default,
        }))
    }

    fn parse_type(
        &mut self,
        token: &RawScalar,
        text: &str,
        fields: &[RawField],
        path: &str,
        depth: usize,
    ) -> SchemaResult<Type> {
        let error =
            |message: String| Err(SchemaError::new(token.position, format!("{path} {message}")));
        if let Some(item) = text.strip_prefix("[]") {
            if item.starts_with("[]") {
                return error("is a list of lists".to_owned());
            }
            let item = self.parse_type(token, item, fields, path, depth)?;
            return Ok(Type::Array(Box::new(item)));
        }
        let simple = match text {
            "bool" => Type::Bool,
            "int8" => Type::Int8,
            "int16" => Type::Int16,
            "uint16" => Type::Uint16,
            "int32" => Type::Int32,
            "uint32" => Type::Uint32,
            "int64" => Type::Int64,
            "float64" => Type::Float64,
            "uuid" => Type::Uuid,
            "string" => Type::String,
            // For decoding purposes, embedded records are just length-prefixed bytes.
            "bytes" | "records" => Type::Bytes,
            name if name.starts_with(|c: char| c.is_ascii_uppercase()) => {
                let common = self.common_structs;
                let position = token.position;
                let shared = common.iter().find(|common| common.name.text == name);
                let fields = match (shared, fields) {
                    (Some(_), [_, ..]) => {
                        return error(format!(
                            "has fields of its own, and {name} is a common struct"
                        ));
                    }
                    (Some(shared), []) => &shared.fields,
                    (None, []) => {
                        return error(format!("has the type {name:?}, which is not defined"));
                    }
                    (None, fields) => fields,
                };
                let text = name.to_owned();
                let nested = self.build_struct(
                    &RawScalar { position, text },
                    path,
                    fields,
                    depth.saturating_add(1),
                )?;
                return Ok(Type::Struct(Arc::new(nested)));
            }
            _ => return error(format!("has the type {text:?}")),
        };
        if fields.is_empty() {
            Ok(simple)
        } else {
            error("is not a struct, but has fields".to_owned())
        }
    }
}

fn check_name(name: &RawScalar, path: &str) -> SchemaResult<()> {
    let chars = name.text.bytes().all(|b| b.is_ascii_alphanumeric());
    if chars && name.text.starts_with(|c: char| c.is_ascii_alphabetic()) {
        Ok(())
    } else {
        Err(SchemaError::new(
            name.position,
            format!("{path:?} is not the name of a record or field"),
        ))
    }
}

fn parse_versions(token: &RawScalar, path: &str) -> SchemaResult<Versions> {
    let text = token.text.as_str();
    let number = |text: &str| text.parse::<i16>().ok().filter(|&n| n >= 0);
    let range = if text == "none" {
        Some(Versions::NONE)
    } else if let Some(low) = text.strip_suffix('+') {
        number(low).map(|low| Versions { low, high: i16::MAX })
    } else if let Some((low, high)) = text.split_once('-') {
        number(low)
            .zip(number(high))
            .filter(|(l, h)| l <= h)
            .map(|(low, high)| Versions { low, high })
    } else {
        number(text).map(|only| Versions { low: only, high: only })
    };
    range.ok_or_else(|| {
        SchemaError::new(token.position, format!("{path} has the versions {text:?}"))
    })
}

// Kafka: FieldSpec.fieldDefault. An empty string means the type's zero value.
fn parse_default(token: &RawScalar, kind: &Type, path: &str) -> SchemaResult<DefaultValue> {
    let number = |text: &str, low: i64, high: i64| {
        let parsed = match text.strip_prefix("0x") {
            Some(digits) => i64::from_str_radix(digits, 16),
            None => text.parse::<i64>(),
        };
        parsed.ok().filter(|n| (low..=high).contains(n)).map(|n| match n {
            0 => DefaultValue::Zero,
            n => DefaultValue::Int(n),
        })
    };
    let parsed = match (token.text.as_str(), kind) {
        ("", _) => Some(DefaultValue::Zero),
        ("null", Type::String | Type::Bytes | Type::Array(_) | Type::Struct(_)) => {
            Some(DefaultValue::Null)
        }
        (text, Type::String) => Some(DefaultValue::Text(text.into())),
        ("false", Type::Bool) => Some(DefaultValue::Zero),
        ("true", Type::Bool) => Some(DefaultValue::Int(1)),
        (t, Type::Int8) => number(t, i8::MIN.into(), i8::MAX.into()),
        (t, Type::Int16) => number(t, i16::MIN.into(), i16::MAX.into()),
        (t, Type::Uint16) => number(t, 0, u16::MAX.into()),
        (t, Type::Int32) => number(t, i32::MIN.into(), i32::MAX.into()),
        (t, Type::Uint32) => number(t, 0, u32::MAX.into()),
        (t, Type::Int64) => number(t, i64::MIN, i64::MAX),
        (t, Type::Float64) => t.parse().ok().map(|n: f64| match n {
            0.0 => DefaultValue::Zero,
            n => DefaultValue::Float(n),
        }),
        (t, Type::Uuid) => t.parse().ok().map(|id: Uuid| match id {
            Uuid::ZERO => DefaultValue::Zero,
            id => DefaultValue::Uuid(id),
        }),
        _ => None,
    };
    parsed.ok_or_else(|| {
        let message = format!("{path} has the default {:?}", token.text);
        SchemaError::new(token.position, message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records(text: &str) -> Result<Vec<Arc<RecordSchema>>> {
        match load(text)? {
            SchemaFile::Records(records) => Ok(records),
            SchemaFile::NotASchema(message) => panic!("{message}"),
        }
    }

    fn one_field(field: &str) -> Result<Vec<Arc<RecordSchema>>> {
        records(&format!(
            r#"[{{"apiKey":1,"name":"OneRecord","validVersions":"0-2","flexibleVersions":"0+",
                "fields":[{field}]}}]"#
        ))
    }

    #[test]
    fn invalid_fields_are_rejected_by_name() {
        for (field, expected) in [
            (r#"{"name":"A","type":"int32","versions":"0+","abuot":"x"}"#, "unknown field `abuot`"),
            (
                r#"{"name":"A","type":"int33","versions":"0+"}"#,
                "OneRecord.A has the type \"int33\"",
            ),
            (
                r#"{"name":"A","type":"Other","versions":"0+"}"#,
                "OneRecord.A has the type \"Other\"",
            ),
            (r#"{"name":"A","type":"[][]int8","versions":"0+"}"#, "a list of lists"),
            (r#"{"name":"A","type":"int8","versions":"2-1"}"#, "the versions \"2-1\""),
            (r#"{"name":"A","type":"int8","versions":"0+","tag":0}"#, "both a tag and"),
            (
                r#"{"name":"A","type":"int8","versions":"1+","taggedVersions":"0+","tag":0}"#,
                "versions without it",
            ),
            (
                r#"{"name":"A","type":"int8","versions":"0+","taggedVersions":"0+","tag":1}"#,
                "the tags of OneRecord",
            ),
            (
                r#"{"name":"A","type":"int8","versions":"0+","nullableVersions":"0+"}"#,
                "cannot be nullable",
            ),
            (r#"{"name":"A","type":"int8","versions":"0+","default":"200"}"#, "default \"200\""),
            (r#"{"name":"A","type":"string","versions":"0+","default":"null"}"#, "not nullable"),
            (r#"{"name":"a b","type":"int8","versions":"0+"}"#, "is not the name of"),
            (
                r#"{"name":"A","type":"int8","versions":"0+"},
                   {"name":"A","type":"int8","versions":"0+"}"#,
                "twice",
            ),
        ] {
            let error = one_field(field).expect_err(field).to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn comments_end_at_strings_and_keep_line_numbers() {
        let field = "/* \"\n */ {\"name\":\"A\", // \"\n\"type\":\"a//b/*\",\"versions\":\"0+\"}";
        let error = one_field(field).expect_err(field).to_string();
        assert!(error.contains("line 4: OneRecord.A has the type \"a//b/*\""), "{error}");
        assert!(load("{} /* not closed").is_err());
    }

    #[test]
    fn nesting_is_bounded() {
        let mut field = r#"{"name":"A","type":"int8","versions":"0+"}"#.to_owned();
        for _ in 0..10 {
            field = format!(r#"{{"name":"A","type":"[]B","versions":"0+","fields":[{field}]}}"#);
        }
        let error = one_field(&field).expect_err("ten deep").to_string();
        assert!(error.contains("nested deeper than 8"), "{error}");
    }
}
