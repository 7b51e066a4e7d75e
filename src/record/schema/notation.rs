//! Parses the JSON notation of Kafka's message generator (`MessageSpec`, `FieldSpec`, `StructSpec`) and the simpler
//! lists of the built-in schemas. The result is uninterpreted and keeps each part's source position.

use jsonc_parser::ast::{Array, Object, Value};
use jsonc_parser::common::Ranged as _;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

/// An error in the schema text, with its byte position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NotationError {
    pub(super) position: usize,
    pub(super) message: String,
}

impl NotationError {
    pub(super) fn new(position: usize, message: impl Into<String>) -> Self {
        let message = message.into();
        Self { position, message }
    }
}

pub(super) type NotationResult<T> = Result<T, NotationError>;

/// A string from the schema text, with its byte position.
#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) position: usize,
    pub(super) text: String,
}

/// A record as written, before validation.
#[derive(Debug)]
pub(super) struct RawRecord {
    pub(super) api_key: i16,
    pub(super) name: Token,
    pub(super) valid_versions: Token,
    pub(super) flexible_versions: Token,
    pub(super) fields: Vec<RawField>,
    pub(super) common_structs: Vec<RawStruct>,
}

/// A struct that several fields share.
#[derive(Debug)]
pub(super) struct RawStruct {
    pub(super) name: Token,
    pub(super) fields: Vec<RawField>,
}

/// A field as written, before validation.
#[derive(Debug)]
pub(super) struct RawField {
    pub(super) name: Token,
    pub(super) kind: Token,
    pub(super) versions: Token,
    pub(super) nullable_versions: Option<Token>,
    pub(super) tagged_versions: Option<Token>,
    pub(super) flexible_versions: Option<Token>,
    pub(super) tag: Option<u32>,
    pub(super) default: Option<Token>,
    pub(super) entity_type: Option<String>,
    pub(super) is_map_key: bool,
    pub(super) fields: Vec<RawField>,
}

/// The contents of a schema file.
#[derive(Debug)]
pub(super) enum Document {
    /// Schemas of metadata records.
    Records(Vec<RawRecord>),
    /// Other JSON, with a description of it.
    NotASchema(String),
}

/// Parses a schema file.
///
/// # Errors
/// When the text is not JSON, or is a malformed record schema.
pub(super) fn parse(text: &str) -> NotationResult<Document> {
    // Kafka: MessageGenerator.JSON_SERDE allows comments and nothing else beyond plain JSON.
    let options = ParseOptions {
        allow_comments: true,
        allow_loose_object_property_names: false,
        allow_trailing_commas: false,
        allow_missing_commas: false,
        allow_single_quoted_strings: false,
        allow_hexadecimal_numbers: false,
        allow_unary_plus_numbers: false,
        allow_bare_decimal_point_numbers: false,
        allow_non_finite_numbers: false,
        allow_extended_string_escapes: false,
    };
    let parsed = parse_to_ast(text, &CollectOptions::default(), &options).map_err(|error| {
        let message = error.kind().to_string();
        let mut chars = message.chars();
        let first = chars.next().into_iter().flat_map(char::to_lowercase);
        let message: String = first.chain(chars).collect();
        NotationError::new(error.range().start, format!("no JSON: {message}"))
    })?;
    match parsed.value {
        Some(Value::Object(object)) => match describe_non_schema(&object) {
            Some(message) => Ok(Document::NotASchema(message)),
            None => Ok(Document::Records(vec![parse_record(&object)?])),
        },
        Some(Value::Array(list)) => {
            let is_record_object = |item: &Value<'_>| matches!(item, Value::Object(o) if is_record(o));
            if list.elements.is_empty() || !list.elements.iter().all(is_record_object) {
                return Ok(Document::NotASchema("a list".to_owned()));
            }
            let mut records = Vec::with_capacity(list.elements.len());
            for item in &list.elements {
                records.push(parse_record(as_object(item)?)?);
            }
            Ok(Document::Records(records))
        }
        Some(_) => Ok(Document::NotASchema("a single value".to_owned())),
        None => Ok(Document::NotASchema("nothing".to_owned())),
    }
}

/// Describes an object that is not a metadata record schema. Returns `None` if it is one.
fn describe_non_schema(object: &Object<'_>) -> Option<String> {
    match object.get("type").map(|prop| &prop.value) {
        Some(Value::StringLit(kind)) if kind.value == "metadata" => None,
        Some(Value::StringLit(kind)) if object.get("fields").is_some() => {
            Some(format!("a schema of type {}", kind.value))
        }
        None if is_record(object) => None,
        _ => Some("JSON about something else".to_owned()),
    }
}

fn is_record(object: &Object<'_>) -> bool {
    ["apiKey", "validVersions", "fields"].iter().all(|key| object.get(key).is_some())
}

fn as_object<'v, 't>(value: &'v Value<'t>) -> NotationResult<&'v Object<'t>> {
    match value {
        Value::Object(object) => Ok(object),
        other => Err(NotationError::new(other.start(), "expected an object")),
    }
}

fn as_array<'v, 't>(value: &'v Value<'t>) -> NotationResult<&'v Array<'t>> {
    match value {
        Value::Array(list) => Ok(list),
        other => Err(NotationError::new(other.start(), "expected a list")),
    }
}

/// An object with no unknown or duplicate keys.
struct CheckedObject<'v, 't>(&'v Object<'t>);

impl<'v, 't> CheckedObject<'v, 't> {
    fn new(object: &'v Object<'t>, known: &[&str]) -> NotationResult<Self> {
        let mut seen: Vec<&str> = Vec::new();
        for property in &object.properties {
            let (position, name) = (property.start(), property.name.as_str());
            if !known.contains(&name) {
                let message = format!("unknown key {name:?}");
                return Err(NotationError::new(position, message));
            }
            if seen.contains(&name) {
                return Err(NotationError::new(position, format!("duplicate key {name:?}")));
            }
            seen.push(name);
        }
        Ok(Self(object))
    }

    fn get(&self, key: &str) -> Option<&'v Value<'t>> {
        self.0.get(key).map(|property| &property.value)
    }

    fn missing(&self, key: &str) -> NotationError {
        NotationError::new(self.0.start(), format!("the key {key:?} is missing"))
    }

    /// Returns a scalar as text, because Kafka accepts numbers and booleans with or without quotes.
    fn optional(&self, key: &str) -> NotationResult<Option<Token>> {
        let Some(value) = self.get(key) else {
            return Ok(None);
        };
        let text = match value {
            Value::StringLit(lit) => lit.value.to_string(),
            Value::NumberLit(lit) => lit.value.to_owned(),
            Value::BooleanLit(lit) => lit.value.to_string(),
            Value::NullKeyword(_) => return Ok(None),
            Value::Object(_) | Value::Array(_) => {
                let message = format!("{key:?} must be a single value");
                return Err(NotationError::new(value.start(), message));
            }
        };
        let position = value.start();
        Ok(Some(Token { position, text }))
    }

    fn required(&self, key: &str) -> NotationResult<Token> {
        self.optional(key)?.ok_or_else(|| self.missing(key))
    }

    fn number<T: std::str::FromStr>(&self, key: &str) -> NotationResult<Option<T>> {
        let Some(token) = self.optional(key)? else {
            return Ok(None);
        };
        match token.text.parse() {
            Ok(number) => Ok(Some(number)),
            Err(_) => Err(NotationError::new(
                token.position,
                format!("{key:?} is {:?}, which is not a valid number here", token.text),
            )),
        }
    }

    fn flag(&self, key: &str) -> NotationResult<bool> {
        match self.optional(key)? {
            None => Ok(false),
            Some(token) => token.text.parse().map_err(|_| {
                let message = format!("{key:?} is {:?}, neither true nor false", token.text);
                NotationError::new(token.position, message)
            }),
        }
    }

    fn fields(&self) -> NotationResult<Vec<RawField>> {
        let Some(list) = self.get("fields") else {
            return Ok(Vec::new());
        };
        let items = as_array(list)?.elements.iter();
        items.map(|item| parse_field(as_object(item)?)).collect()
    }
}

fn parse_record(object: &Object<'_>) -> NotationResult<RawRecord> {
    let keys = CheckedObject::new(
        object,
        &[
            "about",
            "apiKey",
            "commonStructs",
            "deprecatedVersions",
            "fields",
            "flexibleVersions",
            "latestVersionUnstable",
            "listeners",
            "name",
            "type",
            "validVersions",
        ],
    )?;
    let mut common_structs = Vec::new();
    if let Some(list) = keys.get("commonStructs") {
        for item in &as_array(list)?.elements {
            common_structs.push(parse_struct(as_object(item)?)?);
        }
    }
    Ok(RawRecord {
        api_key: keys.number("apiKey")?.ok_or_else(|| keys.missing("apiKey"))?,
        name: keys.required("name")?,
        valid_versions: keys.required("validVersions")?,
        flexible_versions: keys.required("flexibleVersions")?,
        fields: keys.fields()?,
        common_structs,
    })
}

fn parse_struct(object: &Object<'_>) -> NotationResult<RawStruct> {
    let known = ["about", "deprecatedVersions", "fields", "name", "versions"];
    let keys = CheckedObject::new(object, &known)?;
    Ok(RawStruct { name: keys.required("name")?, fields: keys.fields()? })
}

fn parse_field(object: &Object<'_>) -> NotationResult<RawField> {
    let keys = CheckedObject::new(
        object,
        &[
            "about",
            "default",
            "deprecatedVersions",
            "entityType",
            "fields",
            "flexibleVersions",
            "ignorable",
            "mapKey",
            "name",
            "nullableVersions",
            "tag",
            "taggedVersions",
            "type",
            "versions",
            "zeroCopy",
        ],
    )?;
    Ok(RawField {
        name: keys.required("name")?,
        kind: keys.required("type")?,
        versions: keys.required("versions")?,
        nullable_versions: keys.optional("nullableVersions")?,
        tagged_versions: keys.optional("taggedVersions")?,
        flexible_versions: keys.optional("flexibleVersions")?,
        tag: keys.number("tag")?,
        default: keys.optional("default")?,
        entity_type: keys.optional("entityType")?.map(|token| token.text),
        is_map_key: keys.flag("mapKey")?,
        fields: keys.fields()?,
    })
}
