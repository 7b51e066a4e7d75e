//! The one model of record schemas: which fields a record has at which version, how they are named
//! and encoded, and what an absent one means.
//!
//! The schemas built in are the latest of every record up to Kafka 4.4.0, and as drafts those of
//! 4.5 and `RegisterBrokerRecord` version 5. Others can be given at run time, as files of Kafka's
//! own notation. Decoders are either generated from this model (`record::generated`, for the
//! built-in ones) or walk it (`record::dynamic`).

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod parse;
mod supplied;
mod validate;

pub use supplied::{SkippedFile, SuppliedSchemas};
pub use validate::{SchemaFile, load};

use crate::base::ids::Uuid;
use std::fmt;
use std::sync::{Arc, OnceLock};

/// All schemas of one set: metadata records by apiKey, control records by type.
///
/// An apiKey may have both a user-supplied and a built-in schema. The user-supplied one is used for
/// the versions that it covers, and the built-in one for the rest.
#[derive(Clone, Debug)]
pub struct Schemas {
    builtin_metadata: Vec<Arc<RecordSchema>>,
    control: Vec<Arc<RecordSchema>>,
    supplied: Vec<Arc<RecordSchema>>,
    /// The built-in (apiKey, version) pairs that a user-supplied schema gives a different layout or
    /// name.
    overridden_versions: Vec<(i16, i16)>,
}

impl Schemas {
    /// The schemas that this program is built with.
    pub fn builtin() -> &'static Self {
        static BUILTIN: OnceLock<Schemas> = OnceLock::new();
        BUILTIN.get_or_init(|| {
            let read = |text| match load(text) {
                Ok(SchemaFile::Records(records)) => records,
                _ => unreachable!("a test reads the built-in schemas"),
            };
            Self {
                builtin_metadata: read(include_str!("metadata.json")),
                control: read(include_str!("control.json")),
                supplied: Vec::new(),
                overridden_versions: Vec::new(),
            }
        })
    }

    /// The schema of a metadata record regardless of version, preferring a user-supplied one.
    pub fn metadata(&self, api_key: i16) -> Option<&Arc<RecordSchema>> {
        find_by_key(&self.supplied, api_key)
            .or_else(|| find_by_key(&self.builtin_metadata, api_key))
    }

    /// The schema that decodes this version of a metadata record.
    pub fn metadata_for_version(&self, api_key: i16, version: i16) -> Option<&Arc<RecordSchema>> {
        [&self.supplied, &self.builtin_metadata]
            .into_iter()
            .filter_map(|records| find_by_key(records, api_key))
            .find(|record| record.versions.contains(version))
    }

    /// The schema that knows the highest version of a metadata record.
    pub(crate) fn newest_metadata_schema(&self, api_key: i16) -> Option<&Arc<RecordSchema>> {
        // Of two that go equally far, the last one is returned.
        [self.builtin_metadata(api_key), find_by_key(&self.supplied, api_key)]
            .into_iter()
            .flatten()
            .max_by_key(|record| record.versions.highest())
    }

    /// The built-in schema of a metadata record.
    pub(crate) fn builtin_metadata(&self, api_key: i16) -> Option<&Arc<RecordSchema>> {
        find_by_key(&self.builtin_metadata, api_key)
    }

    /// Whether this record version is built in and not overridden by a different user-supplied
    /// schema.
    pub fn uses_builtin_layout(&self, api_key: i16, version: i16) -> bool {
        self.overridden_versions.binary_search(&(api_key, version)).is_err()
            && self
                .builtin_metadata(api_key)
                .is_some_and(|record| record.versions.contains(version))
    }

    /// The name of a control or metadata record type, for display. `None` is a record whose type
    /// cannot be read.
    pub(crate) fn type_name(&self, is_control: bool, key: Option<i16>) -> String {
        let Some(key) = key else { return "of unreadable type".to_owned() };
        match if is_control { self.control(key) } else { self.metadata(key) } {
            Some(record) => record.name().to_owned(),
            None if is_control => format!("unknown control type {key}"),
            None => format!("unknown type {key}"),
        }
    }

    /// The schema of a control record: types 2 to 6 have one, ABORT and COMMIT have none.
    pub(crate) fn control(&self, type_id: i16) -> Option<&Arc<RecordSchema>> {
        find_by_key(&self.control, type_id)
    }

    /// The user-supplied schemas, sorted by apiKey.
    pub fn supplied(&self) -> &[Arc<RecordSchema>] {
        &self.supplied
    }

    /// All built-in metadata records, by apiKey.
    pub fn all_builtin_metadata(&self) -> &[Arc<RecordSchema>] {
        &self.builtin_metadata
    }

    /// All control records that have a schema, by type.
    pub fn all_control(&self) -> &[Arc<RecordSchema>] {
        &self.control
    }

    /// A metadata or control record by its schema name, such as `TopicRecord`.
    pub(crate) fn by_name(&self, name: &str) -> Option<&Arc<RecordSchema>> {
        self.supplied
            .iter()
            .chain(&self.builtin_metadata)
            .chain(&self.control)
            .find(|r| r.name() == name)
    }
}

fn find_by_key(records: &[Arc<RecordSchema>], key: i16) -> Option<&Arc<RecordSchema>> {
    let index = records.binary_search_by_key(&key, |r| r.type_id).ok()?;
    records.get(index)
}

/// A record schema: its key, known versions and layout.
#[derive(Debug)]
pub struct RecordSchema {
    /// The apiKey of a metadata record, the type of a control record.
    pub type_id: i16,
    /// The versions that this schema knows.
    pub versions: Versions,
    /// Its name and fields.
    pub layout: Struct,
    upper_snake_name: String,
}

impl RecordSchema {
    /// The schema name, such as `TopicRecord`.
    pub fn name(&self) -> &str {
        &self.layout.name
    }

    /// The name of its type in Kafka's text forms, such as `TOPIC_RECORD`.
    pub fn upper_snake_name(&self) -> &str {
        &self.upper_snake_name
    }
}

/// A record or a struct nested in one.
#[derive(Debug, PartialEq)]
pub struct Struct {
    /// The name in the schema. Two nested structs of different records may share one.
    pub name: String,
    /// The fields in schema order, which is also the order of the wire for untagged ones.
    pub fields: Vec<Field>,
}

impl Struct {
    /// Whether both structs have the same encoding and field names at this version.
    fn decodes_like(&self, other: &Self, version: i16) -> bool {
        self.fields_in_version(version).count() == other.fields_in_version(version).count()
            && self
                .fields_in_version(version)
                .zip(other.fields_in_version(version))
                .all(|(a, b)| a.decodes_like(b, version))
    }

    /// The fields that a record version has.
    pub(crate) fn fields_in_version(&self, version: i16) -> impl Iterator<Item = &Field> {
        self.fields.iter().filter(move |field| field.versions.contains(version))
    }

    /// A field and its index, by its schema name.
    pub fn field(&self, name: &str) -> Option<(usize, &Field)> {
        self.fields.iter().enumerate().find(|(_, f)| f.name == name)
    }
}

/// A field of a struct.
#[derive(Debug, PartialEq)]
pub struct Field {
    /// The name in the schema, such as `BrokerId`.
    pub name: String,
    /// The key in Kafka's JSON: the name with its first letter lowered.
    pub json_name: String,
    /// The JSON prefix for any field but the first, such as `,"leaderEpoch":`.
    pub json_key_prefix: String,
    /// The type of its value.
    pub kind: Type,
    /// The record versions that have it.
    pub versions: Versions,
    /// The record versions at which it may be null.
    pub nullable_versions: Versions,
    /// The record versions at which it is a tagged field.
    pub tagged_versions: Versions,
    /// Its tag, below 32, for a field that is tagged at some version.
    pub tag: Option<u32>,
    /// The value of an absent field.
    pub default: DefaultValue,
}

impl Field {
    /// Whether its value is among the tagged fields at a version.
    pub fn is_tagged(&self, version: i16) -> bool {
        self.tagged_versions.contains(version)
    }

    fn decodes_like(&self, other: &Self, version: i16) -> bool {
        self.name == other.name
            && self.kind.decodes_like(&other.kind, version)
            && self.nullable_versions.contains(version) == other.nullable_versions.contains(version)
            && self.is_tagged(version) == other.is_tagged(version)
            && (!self.is_tagged(version) || self.tag == other.tag)
            && self.default == other.default
    }
}

impl Type {
    /// Whether it is a struct, or a list of structs.
    pub(crate) fn has_structs(&self) -> bool {
        match self {
            Self::Array(item) => item.has_structs(),
            kind => matches!(kind, Self::Struct(_)),
        }
    }

    fn decodes_like(&self, other: &Self, version: i16) -> bool {
        match (self, other) {
            (Self::Array(a), Self::Array(b)) => a.decodes_like(b, version),
            (Self::Struct(a), Self::Struct(b)) => a.decodes_like(b, version),
            (a, b) => a == b,
        }
    }
}

/// The type of a field.
#[derive(Clone, Debug, PartialEq)]
pub enum Type {
    /// One byte; any but zero is true.
    Bool,
    /// 8 bits, signed.
    Int8,
    /// 16 bits, signed.
    Int16,
    /// 16 bits, unsigned.
    Uint16,
    /// 32 bits, signed.
    Int32,
    /// 32 bits, unsigned.
    Uint32,
    /// 64 bits, signed.
    Int64,
    /// An IEEE-754 double.
    Float64,
    /// 16 bytes.
    Uuid,
    /// UTF-8 with a length.
    String,
    /// Bytes with a length.
    Bytes,
    /// A list with a count.
    Array(Box<Type>),
    /// Fields, then a section of tagged fields.
    Struct(Arc<Struct>),
}

/// The value of an absent field.
#[derive(Clone, Debug, PartialEq)]
pub enum DefaultValue {
    /// Null, for a nullable field.
    Null,
    /// A number or boolean (0 or 1) other than its type's zero.
    Int(i64),
    /// A double other than 0.
    Float(f64),
    /// A string that is not empty.
    Text(Arc<str>),
    /// An id other than the zero id.
    Uuid(Uuid),
    /// The type's zero value: 0, false, the zero id or empty.
    Zero,
}

/// A possibly empty range of record versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Versions {
    low: i16,
    high: i16,
}

impl Versions {
    pub(crate) const NONE: Self = Self { low: 0, high: -1 };

    /// Whether the version is in the range.
    pub fn contains(&self, version: i16) -> bool {
        (self.low..=self.high).contains(&version)
    }

    /// Whether every version of another range is in it.
    pub fn covers(&self, other: &Self) -> bool {
        other.is_empty() || (self.contains(other.lowest()) && self.contains(other.highest()))
    }

    /// Whether it is `none`.
    pub fn is_empty(&self) -> bool {
        self.low > self.high
    }

    /// The lowest version.
    pub fn lowest(&self) -> i16 {
        self.low
    }

    /// The highest version; 32767 for an open range.
    pub fn highest(&self) -> i16 {
        self.high
    }

    /// The versions that are in both.
    pub fn intersect(&self, other: &Self) -> Self {
        Self { low: self.low.max(other.low), high: self.high.min(other.high) }
    }
}

/// The notation of the schemas: `0`, `0-2`, `1+`, `none`.
impl fmt::Display for Versions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.lowest(), self.highest()) {
            _ if self.is_empty() => f.write_str("none"),
            (low, i16::MAX) => write!(f, "{low}+"),
            (low, high) if low == high => write!(f, "{low}"),
            (low, high) => write!(f, "{low}-{high}"),
        }
    }
}

/// The type name of a record in Kafka's text forms: its schema name in upper snake case.
// Kafka: MetadataRecordType; the constants are made by the message generator.
pub(crate) fn upper_snake_case(schema_name: &str) -> String {
    snake_case(schema_name).to_ascii_uppercase()
}

/// A schema name in snake case. A run of capitals counts as one word.
pub fn snake_case(name: &str) -> String {
    let mut out = String::with_capacity(name.len().saturating_add(8));
    let mut after_lower = false;
    for c in name.chars() {
        if c.is_ascii_uppercase() && after_lower {
            out.push('_');
        }
        after_lower = !c.is_ascii_uppercase();
        out.push(c.to_ascii_lowercase());
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builtin_schemas_load() {
        let all = Schemas::builtin();
        assert_eq!(all.all_builtin_metadata().len(), 29);
        assert_eq!(all.all_control().len(), 5);
        let topic = all.metadata(2).unwrap();
        assert_eq!((topic.name(), topic.versions.to_string()), ("TopicRecord", "0".to_owned()));
        assert!(all.metadata(13).is_none());
        let broker = all.by_name("RegisterBrokerRecord").unwrap();
        assert_eq!(broker.versions.highest(), 5);
        let (index, cordoned) = broker.layout.field("CordonedLogDirs").unwrap();
        assert_eq!(
            (index, cordoned.tag, cordoned.default.clone()),
            (10, Some(1), DefaultValue::Null)
        );
        assert_eq!(broker.layout.field("Fenced").unwrap().1.default, DefaultValue::Int(1));
        assert_eq!(all.control(5).unwrap().layout.fields[1].json_name, "kRaftVersion");
    }

    // format.md 12: how many fields each version has, nested ones counted.
    #[test]
    fn field_counts_match_each_version() {
        fn count(layout: &Struct, version: i16) -> usize {
            let fields = layout.fields.iter().filter(|f| f.versions.contains(version));
            fields
                .map(|f| match &f.kind {
                    Type::Struct(s) => 1 + count(s, version),
                    Type::Array(item) => match &**item {
                        Type::Struct(s) => 1 + count(s, version),
                        _ => 1,
                    },
                    _ => 1,
                })
                .sum()
        }
        for (name, counts) in [
            ("RegisterBrokerRecord", &[14, 15, 16, 17, 18, 21][..]),
            ("PartitionRecord", &[10, 11, 13]),
            ("PartitionChangeRecord", &[8, 9, 11, 12]),
            ("BrokerRegistrationChangeRecord", &[3, 4, 5, 6]),
            ("RegisterControllerRecord", &[12]),
            ("LeaderChangeMessage", &[6, 8]),
            ("VotersRecord", &[11]),
        ] {
            let record = Schemas::builtin().by_name(name).unwrap();
            let versions = record.versions.lowest()..=record.versions.highest();
            let found: Vec<_> = versions.map(|v| count(&record.layout, v)).collect();
            assert_eq!(found, counts, "{name}");
        }
    }

    #[test]
    fn kafka_names_are_upper_snake_case() {
        for (schema, kafka) in [
            ("RegisterBrokerRecord", "REGISTER_BROKER_RECORD"),
            ("AccessControlRecord", "ACCESS_CONTROL_RECORD"),
            ("NoOpRecord", "NO_OP_RECORD"),
            ("ZkMigrationStateRecord", "ZK_MIGRATION_STATE_RECORD"),
        ] {
            assert_eq!(upper_snake_case(schema), kafka);
        }
    }
}
