//! Formats a record's fields on one line. All output is escaped.

use super::redaction::{REDACTED, field_value, should_redact_field};
use crate::base::ids::Timestamp;
use crate::base::text::{Base64, Escaped, JavaDouble, ZonedRfc3339};
use crate::model::reserved_directory_name;
use crate::record::Field;
use crate::record::dynamic::{Struct, Value};
use std::fmt::{self, Display};

/// How many items of a list are shown on a line.
pub(super) const MAX_ITEMS: usize = 20;

/// Displays the fields present in a record, except `omitted_fields`: `leader=2 isr=[1, 2]`.
pub(crate) struct RecordFields<'f, 'a> {
    pub(crate) data: &'f Struct<'a>,
    /// Schema names of fields that are elsewhere on the line.
    pub(crate) omitted_fields: &'f [&'f str],
    pub(crate) reveal: bool,
    /// The rest of a longer list is only counted.
    pub(crate) max_items: usize,
}

impl Display for RecordFields<'_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut space = "";
        for view in self.data.fields() {
            let Field::Present(value) = view.value else { continue };
            let name = view.field.name.as_str();
            if self.omitted_fields.contains(&name) {
                continue;
            }
            write!(f, "{space}{}=", view.field.json_name)?;
            space = " ";
            match value {
                _ if !self.reveal
                    && !matches!(value, Value::Null)
                    && should_redact_field(self.data, view.index) =>
                {
                    f.write_str(REDACTED)?
                }
                Value::Int(ms) if name.ends_with("Timestamp") => {
                    ZonedRfc3339(Timestamp(ms)).fmt(f)?
                }
                value => write_value(f, value, name == "Directories", self)?,
            }
        }
        Ok(())
    }
}

fn write_value(
    f: &mut fmt::Formatter<'_>,
    value: Value<'_>,
    is_directory_id: bool,
    parent: &RecordFields<'_, '_>,
) -> fmt::Result {
    match value {
        Value::Null => f.write_str("null"),
        Value::Bool(b) => b.fmt(f),
        Value::Int(n) => n.fmt(f),
        Value::Uint16(n) => n.fmt(f),
        Value::Float(n) => JavaDouble(n).fmt(f),
        Value::Uuid(id) => match reserved_directory_name(id) {
            Some(name) if is_directory_id => f.write_str(name),
            _ => id.fmt(f),
        },
        Value::Text(text) => QuotedIfNeeded(&text.to_str()).fmt(f),
        Value::Bytes(bytes) => Base64(bytes).fmt(f),
        Value::Array(list) => {
            f.write_str("[")?;
            for (index, (item, _)) in list.iter().take(parent.max_items).enumerate() {
                f.write_str(if index == 0 { "" } else { ", " })?;
                write_value(f, item, is_directory_id, parent)?;
            }
            if list.len() > parent.max_items {
                write!(f, ", and {} more", list.len() - parent.max_items)?;
            }
            f.write_str("]")
        }
        Value::Struct(inner) => write_struct(f, &inner, parent),
    }
}

/// Writes endpoints and feature ranges in short form, and other structs as fields in braces.
fn write_struct(
    f: &mut fmt::Formatter<'_>,
    data: &Struct<'_>,
    parent: &RecordFields<'_, '_>,
) -> fmt::Result {
    let get = |name| field_value(data, name);
    if let (Some(Value::Text(name)), Some(Value::Text(host)), Some(Value::Uint16(port))) =
        (get("Name"), get("Host"), get("Port"))
    {
        let name = name.to_str();
        let host = host.to_str();
        return write!(f, "{}://{}:{port}", Escaped(&name), Escaped(&host));
    }
    if let (Some(Value::Text(name)), Some(Value::Int(min)), Some(Value::Int(max))) =
        (get("Name"), get("MinSupportedVersion"), get("MaxSupportedVersion"))
    {
        return write!(f, "{} {min} to {max}", Escaped(&name.to_str()));
    }
    let fields = RecordFields {
        data,
        omitted_fields: &[],
        reveal: parent.reveal,
        max_items: parent.max_items,
    };
    write!(f, "{{{fields}}}")
}

/// Displays text, quoted if it is empty or contains a delimiter.
pub(crate) struct QuotedIfNeeded<'a>(pub(crate) &'a str);

impl Display for QuotedIfNeeded<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plain =
            !self.0.is_empty() && !self.0.contains([' ', ',', '=', '[', ']', '{', '}', '"']);
        if plain { Escaped(self.0).fmt(f) } else { write!(f, "\"{}\"", Escaped(self.0)) }
    }
}
