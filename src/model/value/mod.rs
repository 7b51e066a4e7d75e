//! Field values.
//!
//! A field writes its value to a [`ValueSink`], which prints or stores it. A [`Value`] is the
//! stored form, used for comparing, sorting and showing a single object.

pub(super) mod writer;

use crate::base::ids::{Epoch, NodeId, Offset, Position, Timestamp, Uuid};
use crate::base::problem::Command;
use crate::base::text::{ByteSize, JavaDouble, JsonTime};
use crate::kafka::{codes, secrets};
use crate::model::nodes::EventTime;
use crate::record::{Array, Text};
use serde::ser::{Serialize, SerializeMap, Serializer};
use std::borrow::{Borrow, Cow};
use std::fmt;

/// A field value. Text is unescaped, so callers must [`escape`](crate::escape) it for a terminal.
#[derive(Clone)]
pub enum Value {
    /// No value, such as no rack or no leader.
    Null,
    /// A value from before the oldest snapshot that no record shows. Text has `?`, and JSON null.
    Unknown,
    /// A count of which only a part is known. JSON has null.
    AtLeast(u64),
    /// Shown as yes or no.
    Bool(bool),
    /// An identifying number: an id, offset, epoch or level.
    Int(i64),
    /// A quantity, shown with thousands separators.
    Count(u64),
    /// A size in bytes.
    Size(u64),
    /// A quota.
    Real(f64),
    /// Milliseconds since 1970. Negative means no time.
    Time(Timestamp),
    /// At or before the first time, which is that of a snapshot, and after the second if one is
    /// known. JSON and CSV have null, so that no script takes it for exact.
    TimeAtOrBefore(Timestamp, Option<Timestamp>),
    /// The time of the first kept record that sets an object, which may only repeat an older value.
    /// JSON and CSV have null.
    SetAt(Timestamp),
    /// The id of a topic, an ACL or an incarnation.
    Uuid(Uuid),
    /// A log directory id. Some ids are reserved (`DirectoryId`).
    Directory(Uuid),
    /// The lowest and the highest supported level of a feature.
    LevelRange(i16, i16),
    /// Host, port and, if known, the security protocol code.
    Endpoint(String, u16, Option<i16>),
    /// A command line: quoted for a shell in text, and with its arguments in JSON.
    Command(Box<Command>),
    /// A string from the input, or a name from Kafka.
    Text(String),
    /// A password or key. It is compared by its real value, but `Debug`, `Serialize` and
    /// [`Value::to_line`] give `[redacted]`.
    Secret(String),
    /// An ordered list, such as replicas.
    List(Vec<Value>),
    /// Named subfields, such as endpoints by listener.
    Fields(Fields),
}

/// Named values in display order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fields(Vec<NamedValue>);

/// An entry of [`Fields`].
#[derive(Clone, Debug, PartialEq)]
pub struct NamedValue {
    /// A camel-case name, or a name from the input.
    pub name: Cow<'static, str>,
    /// Null if it does not apply.
    pub value: Value,
}

/// Where a field writes its value.
pub(crate) trait ValueSink {
    /// Writes a value that is neither text nor a collection.
    fn scalar(&mut self, value: &Value);
    /// Writes [`Value::Unknown`] or [`Value::AtLeast`] for what only a static config could tell.
    /// That is common, so formats for programs have null, and keep the column's type.
    fn guess(&mut self, shown: &Value) {
        self.scalar(shown);
    }
    // The next four are fast paths, which build no `Value` in a sink that prints.
    fn null(&mut self) {
        self.scalar(&Value::Null);
    }
    fn bool(&mut self, flag: bool) {
        self.scalar(&Value::Bool(flag));
    }
    /// Writes an identifying number, such as an id or offset.
    fn int(&mut self, number: i64);
    /// Writes a list of identifying numbers.
    fn ints(&mut self, numbers: Array<'_, i32>);
    fn text(&mut self, text: &str);
    fn secret(&mut self, text: &str);
    /// Begins a list; [`ValueSink::end_collection`] ends it.
    fn begin_list(&mut self);

    /// Begins a group of named values. Call `name` before each value.
    fn begin_fields(&mut self);
    fn write_field_name(&mut self, name: &str);
    fn end_collection(&mut self);
}

/// A type that can be written as a field value.
pub(crate) trait WriteValue {
    fn put(self, sink: &mut dyn ValueSink);
}

impl dyn ValueSink + '_ {
    pub(crate) fn put(&mut self, value: impl WriteValue) {
        value.put(self);
    }

    /// Writes a list.
    pub(crate) fn put_all<T: WriteValue>(&mut self, items: impl Iterator<Item = T>) {
        self.begin_list();
        items.for_each(|item| item.put(self));
        self.end_collection();
    }

    /// Writes a group of named values.
    pub(crate) fn put_named(
        &mut self,
        values: impl Iterator<Item = (impl AsRef<str>, impl Borrow<Value>)>,
    ) {
        self.begin_fields();
        for (name, value) in values {
            self.write_field_name(name.as_ref());
            self.put(value.borrow());
        }
        self.end_collection();
    }

    pub(crate) fn text_or_secret(&mut self, text: &str, is_secret: bool) {
        if is_secret {
            self.secret(if secrets::is_masked_value(text) { secrets::REDACTED } else { text })
        } else {
            self.text(text)
        }
    }
}

/// The id of a log directory, as opposed to other ids.
pub(super) struct DirectoryId(pub(super) Uuid);

macro_rules! impl_write_value {
    ($($($type:ty),+ => |$value:ident, $sink:ident| $write:expr;)*) => {
        $($(impl WriteValue for $type {
            fn put(self, $sink: &mut dyn ValueSink) {
                let $value = self;
                $write;
            }
        })+)*
    };
}

impl_write_value! {
    bool => |flag, sink| sink.bool(flag);
    i64 => |number, sink| sink.int(number);
    i32, i16, i8, u16 => |number, sink| sink.int(number.into());
    Offset => |offset, sink| if offset == Offset::UNKNOWN { sink.null() } else { sink.int(offset.0) };
    Epoch, NodeId => |id, sink| sink.int(id.0.into());
    Position => |position, sink| sink.int(i64::try_from(position.0).unwrap_or(i64::MAX));
    u64 => |count, sink| sink.scalar(&Value::Count(count));
    usize => |count, sink| sink.scalar(&Value::Count(count as u64));
    ByteSize => |size, sink| sink.scalar(&Value::Size(size.0));
    f64 => |number, sink| sink.scalar(&Value::Real(number));
    Timestamp => |time, sink| sink.scalar(&Value::Time(time));
    EventTime => |t, sink| {
        if t.is_exact {
            sink.scalar(&Value::Time(t.time))
        } else {
            sink.scalar(&Value::TimeAtOrBefore(t.time, t.after))
        }
    };
    Uuid => |id, sink| sink.scalar(&Value::Uuid(id));
    DirectoryId => |id, sink| sink.scalar(&Value::Directory(id.0));
    &str => |text, sink| sink.text(text);
    String, Cow<'_, str> => |text, sink| sink.text(&text);
    Text<'_> => |text, sink| sink.text(&text.to_str());
    Array<'_, i32> => |numbers, sink| sink.ints(numbers);
    Fields, &Fields => |fields, sink| {
        sink.put_named(fields.0.iter().map(|field| (&field.name, &field.value)))
    };
}

impl<T: WriteValue> WriteValue for Vec<T> {
    fn put(self, sink: &mut dyn ValueSink) {
        sink.put_all(self.into_iter());
    }
}

impl<T: WriteValue> WriteValue for Option<T> {
    fn put(self, sink: &mut dyn ValueSink) {
        match self {
            Some(value) => value.put(sink),
            None => sink.null(),
        }
    }
}

impl WriteValue for &Value {
    fn put(self, sink: &mut dyn ValueSink) {
        match self {
            Value::Text(text) => sink.text(text),
            Value::Secret(text) => sink.secret(text),
            Value::List(list) => sink.put_all(list.iter()),
            Value::Fields(fields) => fields.put(sink),
            scalar => sink.scalar(scalar),
        }
    }
}

impl<T: WriteValue> From<T> for Value {
    fn from(value: T) -> Self {
        Self::build(|sink| value.put(sink))
    }
}

/// A sink that builds a `Value`.
#[derive(Debug, Default)]
struct ValueBuilder {
    open_collections: Vec<Value>,
    pending_names: Vec<String>,
    result: Option<Value>,
}

impl ValueBuilder {
    fn add(&mut self, value: Value) {
        match self.open_collections.last_mut() {
            Some(Value::List(list)) => list.push(value),
            Some(Value::Fields(fields)) => {
                fields.add(self.pending_names.pop().unwrap_or_default(), value)
            }
            _ => self.result = Some(value),
        }
    }
}

impl ValueSink for ValueBuilder {
    fn scalar(&mut self, value: &Value) {
        self.add(value.clone());
    }

    fn int(&mut self, number: i64) {
        self.add(Value::Int(number));
    }

    fn ints(&mut self, numbers: Array<'_, i32>) {
        self.add(Value::List(numbers.iter().map(|number| Value::Int(number.into())).collect()));
    }

    fn text(&mut self, text: &str) {
        self.add(Value::Text(text.to_owned()));
    }

    fn secret(&mut self, text: &str) {
        self.add(Value::Secret(text.to_owned()));
    }

    fn begin_list(&mut self) {
        self.open_collections.push(Value::List(Vec::new()));
    }

    fn begin_fields(&mut self) {
        self.open_collections.push(Value::Fields(Fields::default()));
    }

    fn write_field_name(&mut self, name: &str) {
        self.pending_names.push(name.to_owned());
    }

    fn end_collection(&mut self) {
        if let Some(collection) = self.open_collections.pop() {
            self.add(collection);
        }
    }
}

impl Value {
    /// The value that `write` writes, or null if it writes none.
    #[inline]
    pub(super) fn build(write: impl FnOnce(&mut dyn ValueSink)) -> Self {
        let mut builder = ValueBuilder::default();
        write(&mut builder);
        builder.result.unwrap_or(Self::Null)
    }

    /// Whether the value is null or an empty collection.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Null => true,
            Self::List(list) => list.is_empty(),
            Self::Fields(fields) => fields.is_empty(),
            _ => false,
        }
    }

    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown | Self::AtLeast(_))
    }

    /// Whether it is certainly a flag that is set, or a count above zero.
    pub(crate) fn is_true_or_positive(&self) -> bool {
        matches!(self, Self::Bool(true) | Self::Count(1..) | Self::Int(1..) | Self::AtLeast(1..))
    }

    /// Converts secrets to plain text.
    pub(crate) fn revealed(self) -> Self {
        match self {
            Self::Secret(text) => Self::Text(text),
            Self::List(list) => Self::List(list.into_iter().map(Self::revealed).collect()),
            Self::Fields(fields) => Self::Fields(fields.revealed()),
            other => other,
        }
    }

    pub(crate) fn as_i64(&self) -> Option<i64> {
        match self {
            Self::Int(number) => Some(*number),
            Self::Count(number) | Self::Size(number) => i64::try_from(*number).ok(),
            _ => None,
        }
    }

    /// The text, or `None` for secrets and other types.
    pub(crate) fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }
}

// As if derived, except for secrets.
impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("Null"),
            Self::Unknown => f.write_str("Unknown"),
            Self::AtLeast(count) => write!(f, "AtLeast({count})"),
            Self::Bool(value) => write!(f, "Bool({value:?})"),
            Self::Int(value) => write!(f, "Int({value:?})"),
            Self::Count(value) => write!(f, "Count({value:?})"),
            Self::Size(value) => write!(f, "Size({value:?})"),
            Self::Real(value) => write!(f, "Real({value:?})"),
            Self::Time(value) => write!(f, "Time({value:?})"),
            Self::TimeAtOrBefore(time, after) => write!(f, "TimeAtOrBefore({time:?}, {after:?})"),
            Self::SetAt(time) => write!(f, "SetAt({time:?})"),
            Self::Uuid(value) => write!(f, "Uuid({value:?})"),
            Self::Directory(value) => write!(f, "Directory({value:?})"),
            Self::LevelRange(min, max) => write!(f, "LevelRange({min:?}, {max:?})"),
            Self::Command(command) => command.fmt(f),
            Self::Endpoint(host, port, protocol) => {
                write!(f, "Endpoint({host:?}, {port:?}, {protocol:?})")
            }
            Self::Text(value) => write!(f, "Text({value:?})"),
            Self::Secret(_) => write!(f, "Secret({})", secrets::REDACTED),
            Self::List(value) => write!(f, "List({value:?})"),
            Self::Fields(value) => write!(f, "Fields({value:?})"),
        }
    }
}

// A quota can be NaN, so NaN must equal itself here.
impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) | (Self::Unknown, Self::Unknown) => true,
            (Self::AtLeast(a), Self::AtLeast(b)) => a == b,
            (Self::Bool(a), Self::Bool(b)) => a == b,
            (Self::Int(a), Self::Int(b)) => a == b,
            (Self::Count(a), Self::Count(b)) | (Self::Size(a), Self::Size(b)) => a == b,
            (Self::Real(a), Self::Real(b)) => {
                a.to_bits() == b.to_bits() || (a.is_nan() && b.is_nan())
            }
            (Self::Time(a), Self::Time(b)) | (Self::SetAt(a), Self::SetAt(b)) => a == b,
            (Self::TimeAtOrBefore(a, b), Self::TimeAtOrBefore(c, d)) => (a, b) == (c, d),
            (Self::Uuid(a), Self::Uuid(b)) | (Self::Directory(a), Self::Directory(b)) => a == b,
            (Self::LevelRange(a, b), Self::LevelRange(c, d)) => (a, b) == (c, d),
            (Self::Command(a), Self::Command(b)) => a == b,
            (Self::Endpoint(a, b, c), Self::Endpoint(d, e, f)) => (a, b, c) == (d, e, f),
            (Self::Text(a), Self::Text(b)) | (Self::Secret(a), Self::Secret(b)) => a == b,
            (Self::List(a), Self::List(b)) => a == b,
            (Self::Fields(a), Self::Fields(b)) => a == b,
            _ => false,
        }
    }
}

/// The names of reserved directory ids (`DirectoryId`).
pub(crate) fn reserved_directory_name(id: Uuid) -> Option<&'static str> {
    match id {
        Uuid::ZERO => Some("MIGRATING"),
        Uuid::UNASSIGNED => Some("UNASSIGNED"),
        Uuid::LOST => Some("LOST"),
        _ => None,
    }
}

/// `VersionRange.toString`: `3`, `3+` up to 32767, else `3-7`.
pub(crate) fn format_version_range(min: i16, max: i16) -> String {
    if min == max {
        min.to_string()
    } else if max == i16::MAX {
        format!("{min}+")
    } else {
        format!("{min}-{max}")
    }
}

impl Fields {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    pub(crate) fn with(
        mut self,
        name: impl Into<Cow<'static, str>>,
        value: impl Into<Value>,
    ) -> Self {
        self.add(name, value);
        self
    }

    pub(crate) fn add(&mut self, name: impl Into<Cow<'static, str>>, value: impl Into<Value>) {
        self.0.push(NamedValue { name: name.into(), value: value.into() });
    }

    /// Converts secrets to plain text.
    pub(crate) fn revealed(self) -> Self {
        self.into_iter()
            .map(|NamedValue { name, value }| NamedValue { name, value: value.revealed() })
            .collect()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &NamedValue> {
        self.0.iter()
    }

    /// Appends `others`.
    pub(crate) fn chain(mut self, others: Self) -> Self {
        self.0.extend(others.0);
        self
    }

    /// The value with this name.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.0.iter().find(|field| field.name == name).map(|field| &field.value)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Lines of unescaped text: each name with its value, nested fields indented below theirs. An
    /// element of a list has no name.
    pub fn labeled_lines(&self) -> Vec<(String, String)> {
        let mut lines = Vec::new();
        for NamedValue { name, value } in &self.0 {
            let nested = match value {
                Value::Fields(fields) => fields.labeled_lines(),
                Value::List(rows) if matches!(rows.first(), Some(Value::Fields(_))) => {
                    rows.iter().map(|row| (String::new(), row.to_line())).collect()
                }
                _ => Vec::new(),
            };
            lines.push((
                name.to_string(),
                if nested.is_empty() { value.to_line() } else { String::new() },
            ));
            lines.extend(nested.into_iter().map(|(label, text)| (format!("  {label}"), text)));
        }
        lines
    }
}

impl IntoIterator for Fields {
    type Item = NamedValue;
    type IntoIter = std::vec::IntoIter<NamedValue>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl FromIterator<NamedValue> for Fields {
    fn from_iter<I: IntoIterator<Item = NamedValue>>(all: I) -> Self {
        Self(all.into_iter().collect())
    }
}

impl Serialize for Fields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|field| (&field.name, &field.value)))
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Bool(value) => serializer.serialize_bool(*value),
            Self::Int(value) => serializer.serialize_i64(*value),
            Self::Count(value) | Self::Size(value) => serializer.serialize_u64(*value),
            Self::Real(value) if value.is_finite() => serializer.serialize_f64(*value),
            // NaN and infinities have no JSON number; Kafka writes their Java text.
            Self::Real(value) => serializer.collect_str(&JavaDouble(*value)),
            Self::Time(time) => JsonTime(*time).serialize(serializer),
            Self::Command(command) => command.serialize(serializer),
            Self::Null
            | Self::TimeAtOrBefore(..)
            | Self::SetAt(_)
            | Self::Unknown
            | Self::AtLeast(_) => serializer.serialize_unit(),
            Self::Uuid(id) | Self::Directory(id) => id.serialize(serializer),
            Self::LevelRange(min, max) => serializer.collect_map([("min", min), ("max", max)]),
            Self::Endpoint(host, port, protocol) => {
                let mut map = serializer.serialize_map(None)?;
                map.serialize_entry("host", host)?;
                map.serialize_entry("port", port)?;
                if let Some(code) = protocol {
                    let protocol = codes::SecurityProtocol(*code).display_name();
                    map.serialize_entry("securityProtocol", &protocol)?;
                }
                map.end()
            }
            Self::Text(text) => serializer.serialize_str(text),
            Self::Secret(_) => serializer.serialize_str(secrets::REDACTED),
            Self::List(list) => serializer.collect_seq(list),
            Self::Fields(fields) => fields.serialize(serializer),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ValueFormat;

    #[test]
    fn value_formats_as_lines_cells_and_json() {
        let fields = Fields::new()
            .with("leaderEpoch", 7)
            .with("rack", None::<&str>)
            .with("records", 12_345u64)
            .with(
                "directories",
                Value::List(vec![Value::Directory(Uuid::LOST), Value::Directory(Uuid::ZERO)]),
            )
            .with("incarnationId", Uuid::ZERO)
            .with(
                "endpoints",
                Fields::new().with("TLS", Value::Endpoint("::1".into(), 9093, Some(1))),
            )
            .with("features", Fields::new().with("x", Value::LevelRange(0, i16::MAX)));
        let text: Vec<_> = fields
            .labeled_lines()
            .iter()
            .map(|(label, value)| format!("{label}|{value}"))
            .collect();
        assert_eq!(
            text,
            [
                "leaderEpoch|7",
                "rack|none",
                "records|12,345",
                "directories|LOST, MIGRATING",
                "incarnationId|AAAAAAAAAAAAAAAAAAAAAA",
                "endpoints|",
                "  TLS|[::1]:9093 SSL",
                "features|",
                "  x|0+",
            ]
        );
        let collection = Value::from(fields);
        assert_eq!(
            collection.format(ValueFormat::Cell),
            "leaderEpoch 7,rack -,records 12,345,directories LOST,MIGRATING,incarnationId \
             AAAAAAAAAAAAAAAAAAAAAA,endpoints TLS [::1]:9093 SSL,features x 0+"
        );
        assert_eq!(
            collection.format(ValueFormat::Json),
            serde_json::to_string(&collection).unwrap()
        );
        assert_eq!(
            serde_json::to_value(&collection).unwrap()["endpoints"],
            serde_json::json!({"TLS": {"host": "::1", "port": 9093, "securityProtocol": "SSL"}})
        );
    }

    #[test]
    fn secret_is_compared_but_masked_until_revealed() {
        let secret = |text: &str| Value::Secret(text.to_owned());
        assert_ne!(secret("one"), secret("two"));
        assert_eq!(secret("one").to_line(), "[redacted]");
        assert_eq!(serde_json::to_value(secret("one")).unwrap(), "[redacted]");
        assert_eq!(Value::List(vec![secret("one")]).revealed().to_line(), "one");
        assert_eq!(Value::Real(f64::NAN), Value::Real(f64::NAN));
    }
}
