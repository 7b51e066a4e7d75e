//! Formats a record's fields on one line. All output is escaped.

use super::redaction::{REDACTED, hides_field};
use crate::base::ids::Timestamp;
use crate::base::text::{Base64, Escaped, JavaDouble, Rfc3339};
use crate::model::directory_name;
use crate::record::Field;
use crate::record::dynamic::{FieldView, Struct, Value};
use std::fmt::{self, Display};

/// How many items of a list are shown.
const MAX_ITEMS: usize = 20;

/// Displays the fields present in a record, except those in `but`: `leader=2 isr=[1, 2]`.
pub(crate) struct RecordFields<'f, 'a> {
    pub(crate) data: &'f Struct<'a>,
    /// Schema names of fields that are elsewhere on the line.
    pub(crate) except: &'f [&'f str],
    pub(crate) reveal: bool,
}

impl Display for RecordFields<'_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut space = "";
        for view in self.data.fields() {
            if self.except.contains(&view.field.name.as_str()) {
                continue;
            }
            let Field::Present(value) = view.value else {
                continue;
            };
            write!(f, "{space}{}=", view.field.json_name)?;
            space = " ";
            write_field(f, self.data, &view, value, self.reveal)?;
        }
        Ok(())
    }
}

fn write_field(
    f: &mut fmt::Formatter<'_>,
    data: &Struct<'_>,
    view: &FieldView<'_>,
    value: Value<'_>,
    reveal: bool,
) -> fmt::Result {
    if !reveal && !matches!(value, Value::Null) && hides_field(data, view.index) {
        return f.write_str(REDACTED);
    }
    match value {
        Value::Int(ms) if view.field.name.ends_with("Timestamp") => Rfc3339(Timestamp(ms)).fmt(f),
        Value::Uuid(id) if view.field.name == "Directories" => write_directory(f, id),
        Value::Array(list) if view.field.name == "Directories" => {
            f.write_str("[")?;
            let mut comma = "";
            for (item, _) in list.iter() {
                f.write_str(comma)?;
                comma = ", ";
                match item {
                    Value::Uuid(id) => write_directory(f, id)?,
                    other => write_value(f, other, reveal)?,
                }
            }
            f.write_str("]")
        }
        value => write_value(f, value, reveal),
    }
}

fn write_directory(f: &mut fmt::Formatter<'_>, id: crate::base::ids::Uuid) -> fmt::Result {
    match directory_name(id) {
        Some(name) => f.write_str(name),
        None => id.fmt(f),
    }
}

fn write_value(f: &mut fmt::Formatter<'_>, value: Value<'_>, reveal: bool) -> fmt::Result {
    match value {
        Value::Null => f.write_str("null"),
        Value::Bool(b) => b.fmt(f),
        Value::Int(n) => n.fmt(f),
        Value::Uint16(n) => n.fmt(f),
        Value::Float(n) => JavaDouble(n).fmt(f),
        Value::Uuid(id) => id.fmt(f),
        Value::Text(text) => Quoted(&text.to_str()).fmt(f),
        Value::Bytes(bytes) => Base64(bytes).fmt(f),
        Value::Array(list) => {
            f.write_str("[")?;
            let mut comma = "";
            for (item, _) in list.iter().take(MAX_ITEMS) {
                f.write_str(comma)?;
                comma = ", ";
                write_value(f, item, reveal)?;
            }
            match list.len().saturating_sub(MAX_ITEMS) {
                0 => {}
                more => write!(f, ", and {more} more")?,
            }
            f.write_str("]")
        }
        Value::Struct(inner) => write_struct(f, &inner, reveal),
    }
}

/// Writes endpoints and feature ranges in short form, and other structs as fields in braces.
fn write_struct(f: &mut fmt::Formatter<'_>, data: &Struct<'_>, reveal: bool) -> fmt::Result {
    let get = |name: &str| match data.get(name)?.value {
        Field::Present(value) => Some(value),
        _ => None,
    };
    if let (Some(Value::Text(name)), Some(Value::Text(host)), Some(Value::Uint16(port))) =
        (get("Name"), get("Host"), get("Port"))
    {
        let (name, host) = (name.to_str(), host.to_str());
        return write!(f, "{}://{}:{port}", Escaped(&name), Escaped(&host));
    }
    if let (Some(Value::Text(name)), Some(Value::Int(min)), Some(Value::Int(max))) =
        (get("Name"), get("MinSupportedVersion"), get("MaxSupportedVersion"))
    {
        return write!(f, "{} {min} to {max}", Escaped(&name.to_str()));
    }
    let fields = RecordFields { data, except: &[], reveal };
    write!(f, "{{{fields}}}")
}

/// Displays text, quoted if it is empty or contains a delimiter.
pub(crate) struct Quoted<'a>(pub(crate) &'a str);

impl Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plain = !self.0.is_empty() && !self.0.contains([' ', ',', '=', '[', ']', '{', '}', '"']);
        if plain { Escaped(self.0).fmt(f) } else { write!(f, "\"{}\"", Escaped(self.0)) }
    }
}
