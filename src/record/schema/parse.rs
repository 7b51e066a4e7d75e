//! Parses the JSON notation of Kafka's message generator (`MessageSpec`, `FieldSpec`, `StructSpec`)
//! and the simpler lists of the built-in schemas. The result is uninterpreted and keeps each part's
//! source position.
//!
//! Fields that begin with `_` are keys that Kafka allows and decoding does not need.

use super::SchemaFile;
use regex::{Captures, Regex};
use serde::de::{Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::sync::LazyLock;

/// A place in the schema text. It is a memory address, because serde gives slices of the text but
/// no offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TextAddress(usize);

impl TextAddress {
    /// Where a slice of the text begins.
    pub(super) fn from_slice(slice: &str) -> Self {
        Self(slice.as_ptr().addr())
    }

    /// The number of its line in the whole text, from 1.
    pub(super) fn line_in(self, text: &str) -> usize {
        text.split('\n').take_while(|line| Self::from_slice(line).0 <= self.0).count()
    }
}

/// An error in the schema text, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SchemaError {
    pub(super) position: TextAddress,
    pub(super) message: String,
}

impl SchemaError {
    pub(super) fn new(position: TextAddress, message: impl Into<String>) -> Self {
        Self { position, message: message.into() }
    }

    fn from_json(text: &str, prefix: &str, error: &serde_json::Error) -> Self {
        let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or(text);
        let message = error.to_string();
        let message =
            message.rsplit_once(" at line ").map_or(message.as_str(), |(message, _)| message);
        Self::new(TextAddress::from_slice(line), format!("{prefix}{message}"))
    }
}

pub(super) type SchemaResult<T> = Result<T, SchemaError>;

/// A single value as text, because Kafka accepts numbers and booleans with or without quotes.
#[derive(Clone, Debug)]
pub(super) struct RawScalar {
    pub(super) position: TextAddress,
    pub(super) text: String,
}

impl RawScalar {
    /// The number that is the value of `key`.
    pub(super) fn parse_number<T: std::str::FromStr>(&self, key: &str) -> SchemaResult<T> {
        let message = || format!("{key:?} is {:?}, which is not a valid number here", self.text);
        self.text.parse().map_err(|_| SchemaError::new(self.position, message()))
    }
}

impl<'de> Deserialize<'de> for RawScalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = <&RawValue>::deserialize(deserializer)?.get();
        let text = match json.as_bytes() {
            [b'"', ..] => serde_json::from_str(json).map_err(D::Error::custom)?,
            [b'[' | b'{', ..] | b"null" => {
                return Err(D::Error::custom("expected a string, a number or a boolean"));
            }
            _ => json.to_owned(),
        };
        Ok(Self { position: TextAddress::from_slice(json), text })
    }
}

/// A record as written, before validation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase", expecting = "a record")]
pub(super) struct RawRecord {
    pub(super) api_key: RawScalar,
    pub(super) name: RawScalar,
    pub(super) valid_versions: RawScalar,
    pub(super) flexible_versions: RawScalar,
    #[serde(default)]
    pub(super) fields: Vec<RawField>,
    #[serde(default)]
    pub(super) common_structs: Vec<RawStruct>,
    _about: Option<IgnoredAny>,
    _deprecated_versions: Option<IgnoredAny>,
    _latest_version_unstable: Option<IgnoredAny>,
    _listeners: Option<IgnoredAny>,
    _type: Option<IgnoredAny>,
}

/// A struct that several fields share.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase", expecting = "a struct")]
pub(super) struct RawStruct {
    pub(super) name: RawScalar,
    #[serde(default)]
    pub(super) fields: Vec<RawField>,
    _about: Option<IgnoredAny>,
    _deprecated_versions: Option<IgnoredAny>,
    _versions: Option<IgnoredAny>,
}

/// A field as written, before validation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase", expecting = "a field")]
pub(super) struct RawField {
    pub(super) name: RawScalar,
    #[serde(rename = "type")]
    pub(super) kind: RawScalar,
    pub(super) versions: RawScalar,
    pub(super) nullable_versions: Option<RawScalar>,
    pub(super) tagged_versions: Option<RawScalar>,
    pub(super) flexible_versions: Option<RawScalar>,
    pub(super) tag: Option<RawScalar>,
    pub(super) default: Option<RawScalar>,
    #[serde(default)]
    pub(super) fields: Vec<RawField>,
    _about: Option<IgnoredAny>,
    _deprecated_versions: Option<IgnoredAny>,
    _entity_type: Option<IgnoredAny>,
    _ignorable: Option<IgnoredAny>,
    _map_key: Option<IgnoredAny>,
    _zero_copy: Option<IgnoredAny>,
}

/// Replaces comments with spaces, and keeps the line breaks in them.
// Kafka: MessageGenerator.JSON_SERDE allows comments and nothing else beyond plain JSON.
pub(super) fn blank_comments(text: &str) -> Cow<'_, str> {
    // A string or comment that is not closed matches to the end, so that no part of the text is
    // searched twice.
    static STRING_OR_COMMENT: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?s)"(?:[^"\\]|\\.)*"?|//[^\n]*|/\*.*?(?:\*/|\z)"#)
            .expect("the pattern is valid")
    });
    if !text.contains('/') {
        return Cow::Borrowed(text);
    }
    STRING_OR_COMMENT.replace_all(text, |found: &Captures<'_>| {
        let found = found.get(0).map_or("", |found| found.as_str());
        let is_comment =
            found.starts_with("//") || (found.starts_with("/*") && found.ends_with("*/"));
        if is_comment { found.replace(|c| c != '\n', " ") } else { found.to_owned() }
    })
}

/// Parses a schema file without comments.
///
/// # Errors
/// When the text is not JSON, or is a malformed record schema.
pub(super) fn parse(text: &str) -> SchemaResult<SchemaFile<RawRecord>> {
    // Every run parses the built-in lists, so a valid list takes only one pass.
    let list = match serde_json::from_str::<Vec<RawRecord>>(text) {
        Ok(records) if !records.is_empty() => return Ok(SchemaFile::Records(records)),
        _ if text.trim().is_empty() => return Ok(SchemaFile::NotASchema("nothing".to_owned())),
        list => list,
    };
    let json = serde_json::from_str(text)
        .map_err(|error| SchemaError::from_json(text, "no JSON: ", &error))?;
    if let Some(description) = describe_non_schema(&json) {
        return Ok(SchemaFile::NotASchema(description));
    }
    let records =
        if json.is_array() { list } else { serde_json::from_str(text).map(|record| vec![record]) };
    records.map(SchemaFile::Records).map_err(|error| SchemaError::from_json(text, "", &error))
}

/// Describes JSON that is neither a metadata record schema nor a list of them. Returns `None` if it
/// is one.
fn describe_non_schema(json: &Value) -> Option<String> {
    let is_record = |json: &Value| {
        ["apiKey", "validVersions", "fields"].iter().all(|key| json.get(key).is_some())
    };
    match json {
        Value::Array(items) => {
            (items.is_empty() || !items.iter().all(is_record)).then(|| "a list".to_owned())
        }
        Value::Object(object) => match object.get("type") {
            Some(Value::String(kind)) if kind == "metadata" => None,
            Some(Value::String(kind)) if object.contains_key("fields") => {
                Some(format!("a schema of type {kind}"))
            }
            None if is_record(json) => None,
            _ => Some("JSON about something else".to_owned()),
        },
        _ => Some("a single value".to_owned()),
    }
}
