//! Parses the JSON notation of Kafka's message generator (`MessageSpec`, `FieldSpec`, `StructSpec`) and the simpler
//! lists of the built-in schemas. The result is uninterpreted and keeps each part's source position.

use jsonc_parser::ast::{Array, Object, Value};
use jsonc_parser::common::Ranged as _;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

/// An error in the schema text, with its byte position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) at: usize,
    pub(super) what: String,
}

impl Fault {
    pub(super) fn new(at: usize, what: impl Into<String>) -> Self {
        let what = what.into();
        Self { at, what }
    }
}

pub(super) type Read<T> = Result<T, Fault>;

/// A string from the schema text, with its byte position.
#[derive(Clone, Debug)]
pub(super) struct Word {
    pub(super) at: usize,
    pub(super) text: String,
}

/// A record as written, before validation.
#[derive(Debug)]
pub(super) struct RawRecord {
    pub(super) api_key: i16,
    pub(super) name: Word,
    pub(super) valid_versions: Word,
    pub(super) flexible_versions: Word,
    pub(super) fields: Vec<RawField>,
    pub(super) common: Vec<RawStruct>,
}

/// A struct that several fields share.
#[derive(Debug)]
pub(super) struct RawStruct {
    pub(super) name: Word,
    pub(super) fields: Vec<RawField>,
}

/// A field as written, before validation.
#[derive(Debug)]
pub(super) struct RawField {
    pub(super) name: Word,
    pub(super) kind: Word,
    pub(super) versions: Word,
    pub(super) nullable: Option<Word>,
    pub(super) tagged: Option<Word>,
    pub(super) flexible: Option<Word>,
    pub(super) tag: Option<u32>,
    pub(super) default: Option<Word>,
    pub(super) entity: Option<String>,
    pub(super) map_key: bool,
    pub(super) fields: Vec<RawField>,
}

/// The contents of a schema file.
#[derive(Debug)]
pub(super) enum Document {
    /// Schemas of metadata records.
    Records(Vec<RawRecord>),
    /// Other JSON, with a description of it.
    Other(String),
}

/// Parses a schema file.
///
/// # Errors
/// When the text is not JSON, or is a malformed record schema.
pub(super) fn parse(text: &str) -> Read<Document> {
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
        let what = error.kind().to_string();
        let mut letters = what.chars();
        let first = letters.next().into_iter().flat_map(char::to_lowercase);
        let what: String = first.chain(letters).collect();
        Fault::new(error.range().start, format!("no JSON: {what}"))
    })?;
    match parsed.value {
        Some(Value::Object(object)) => match other(&object) {
            Some(what) => Ok(Document::Other(what)),
            None => Ok(Document::Records(vec![record(&object)?])),
        },
        Some(Value::Array(list)) => {
            let all_records = |item: &Value<'_>| matches!(item, Value::Object(o) if is_record(o));
            if list.elements.is_empty() || !list.elements.iter().all(all_records) {
                return Ok(Document::Other("a list".to_owned()));
            }
            let mut records = Vec::with_capacity(list.elements.len());
            for item in &list.elements {
                records.push(record(as_object(item)?)?);
            }
            Ok(Document::Records(records))
        }
        Some(_) => Ok(Document::Other("a single value".to_owned())),
        None => Ok(Document::Other("nothing".to_owned())),
    }
}

/// Describes an object that is not a metadata record schema. Returns `None` if it is one.
fn other(object: &Object<'_>) -> Option<String> {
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

fn as_object<'v, 't>(value: &'v Value<'t>) -> Read<&'v Object<'t>> {
    match value {
        Value::Object(object) => Ok(object),
        other => Err(Fault::new(other.start(), "expected an object")),
    }
}

fn as_array<'v, 't>(value: &'v Value<'t>) -> Read<&'v Array<'t>> {
    match value {
        Value::Array(list) => Ok(list),
        other => Err(Fault::new(other.start(), "expected a list")),
    }
}

/// An object with no unknown or duplicate keys.
struct Keys<'v, 't>(&'v Object<'t>);

impl<'v, 't> Keys<'v, 't> {
    fn of(object: &'v Object<'t>, known: &[&str]) -> Read<Self> {
        let mut seen: Vec<&str> = Vec::new();
        for property in &object.properties {
            let (at, name) = (property.start(), property.name.as_str());
            if !known.contains(&name) {
                let what = format!("unknown key {name:?}");
                return Err(Fault::new(at, what));
            }
            if seen.contains(&name) {
                return Err(Fault::new(at, format!("duplicate key {name:?}")));
            }
            seen.push(name);
        }
        Ok(Self(object))
    }

    fn get(&self, key: &str) -> Option<&'v Value<'t>> {
        self.0.get(key).map(|property| &property.value)
    }

    fn missing(&self, key: &str) -> Fault {
        Fault::new(self.0.start(), format!("the key {key:?} is missing"))
    }

    /// Returns a scalar as text, because Kafka accepts numbers and booleans with or without quotes.
    fn word(&self, key: &str) -> Read<Option<Word>> {
        let Some(value) = self.get(key) else {
            return Ok(None);
        };
        let text = match value {
            Value::StringLit(lit) => lit.value.to_string(),
            Value::NumberLit(lit) => lit.value.to_owned(),
            Value::BooleanLit(lit) => lit.value.to_string(),
            Value::NullKeyword(_) => return Ok(None),
            Value::Object(_) | Value::Array(_) => {
                let what = format!("{key:?} must be a single value");
                return Err(Fault::new(value.start(), what));
            }
        };
        let at = value.start();
        Ok(Some(Word { at, text }))
    }

    fn wanted(&self, key: &str) -> Read<Word> {
        self.word(key)?.ok_or_else(|| self.missing(key))
    }

    fn number<T: std::str::FromStr>(&self, key: &str) -> Read<Option<T>> {
        let Some(word) = self.word(key)? else {
            return Ok(None);
        };
        match word.text.parse() {
            Ok(number) => Ok(Some(number)),
            Err(_) => Err(Fault::new(word.at, format!("{key:?} is {:?}, which is not a valid number here", word.text))),
        }
    }

    fn flag(&self, key: &str) -> Read<bool> {
        match self.word(key)? {
            None => Ok(false),
            Some(word) => word.text.parse().map_err(|_| {
                let what = format!("{key:?} is {:?}, neither true nor false", word.text);
                Fault::new(word.at, what)
            }),
        }
    }

    fn fields(&self) -> Read<Vec<RawField>> {
        let Some(list) = self.get("fields") else {
            return Ok(Vec::new());
        };
        let items = as_array(list)?.elements.iter();
        items.map(|item| field(as_object(item)?)).collect()
    }
}

fn record(object: &Object<'_>) -> Read<RawRecord> {
    let keys = Keys::of(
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
    let mut common = Vec::new();
    if let Some(list) = keys.get("commonStructs") {
        for item in &as_array(list)?.elements {
            common.push(structure(as_object(item)?)?);
        }
    }
    Ok(RawRecord {
        api_key: keys.number("apiKey")?.ok_or_else(|| keys.missing("apiKey"))?,
        name: keys.wanted("name")?,
        valid_versions: keys.wanted("validVersions")?,
        flexible_versions: keys.wanted("flexibleVersions")?,
        fields: keys.fields()?,
        common,
    })
}

fn structure(object: &Object<'_>) -> Read<RawStruct> {
    let known = ["about", "deprecatedVersions", "fields", "name", "versions"];
    let keys = Keys::of(object, &known)?;
    Ok(RawStruct { name: keys.wanted("name")?, fields: keys.fields()? })
}

fn field(object: &Object<'_>) -> Read<RawField> {
    let keys = Keys::of(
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
        name: keys.wanted("name")?,
        kind: keys.wanted("type")?,
        versions: keys.wanted("versions")?,
        nullable: keys.word("nullableVersions")?,
        tagged: keys.word("taggedVersions")?,
        flexible: keys.word("flexibleVersions")?,
        tag: keys.number("tag")?,
        default: keys.word("default")?,
        entity: keys.word("entityType")?.map(|word| word.text),
        map_key: keys.flag("mapKey")?,
        fields: keys.fields()?,
    })
}
