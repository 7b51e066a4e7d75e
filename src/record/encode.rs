//! Encodes records as Kafka does: tags are in ascending order, and tagged fields with default
//! values are omitted. Arbitrary bytes can be added to create damaged records.

use super::dynamic;
use super::owned::{Fields, OwnedValue};
use super::value::MAX_STRING_BYTES;
use crate::base::bytes::put_uvarint;
use crate::record::schema::{DefaultValue, Field, RecordSchema, Schemas, Struct, Type};
use std::fmt::Display;

/// Why a record cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{path}: {kind}")]
pub struct EncodeError {
    /// The record and field, such as `TopicRecord.Name`.
    pub path: String,
    /// What is wrong there.
    pub kind: EncodeErrorKind,
}

/// What is wrong with a record to be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum EncodeErrorKind {
    /// No schema has this name.
    #[error("no record has this name")]
    UnknownRecord,
    /// The schema does not know this version.
    #[error("version {0} is unknown")]
    UnknownVersion(i16),
    /// The schema has no such field.
    #[error("no such field")]
    UnknownField,
    /// The field has a non-default value but does not exist in this version.
    #[error("not in version {0}")]
    NotInVersion(i16),
    /// The value's type does not match the field.
    #[error("a value of the wrong type")]
    WrongType,
    /// The value is beyond the range of the field's type.
    #[error("out of range for its type")]
    OutOfRange,
    /// Null in a non-nullable field.
    #[error("null in a non-nullable field")]
    UnexpectedNull,
    /// A string above 32767 bytes, or a list or bytes above 2^31 - 2.
    #[error("too long")]
    TooLong,
}

type EncodeResult<T> = Result<T, EncodeError>;

/// A record to be written, by its schema name.
///
/// ```
/// # #[cfg(feature = "cli")] {
/// use kraftlens::internal::{base::ids::Uuid, record::record};
/// let topic = record("TopicRecord", 0).set("Name", "orders").set("TopicId", Uuid::LOST);
/// let value = topic.to_bytes().unwrap();
/// # }
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct RecordBuilder {
    name: String,
    version: i16,
    fields: Fields,
    trailing_bytes: Vec<u8>,
}

/// A metadata or control record with no fields set. A control record's own field `Version` is set
/// to the version.
pub fn record(name: &str, version: i16) -> RecordBuilder {
    let mut fields = Fields::default();
    if Schemas::builtin().all_control().iter().any(|r| r.name() == name) {
        fields.put("Version", version.into());
    }
    RecordBuilder { name: name.to_owned(), version, fields, trailing_bytes: Vec::new() }
}

impl RecordBuilder {
    /// Sets a field by its schema name.
    pub fn set(mut self, name: &str, value: impl Into<OwnedValue>) -> Self {
        self.fields.put(name, value.into());
        self
    }

    /// Adds a tagged field as raw bytes, without checking the schema.
    pub fn raw_tag(mut self, tag: u32, bytes: impl Into<Vec<u8>>) -> Self {
        self.fields = self.fields.raw_tag(tag, bytes);
        self
    }

    /// Adds bytes after the record.
    pub fn trailing_bytes(mut self, bytes: &[u8]) -> Self {
        self.trailing_bytes.extend_from_slice(bytes);
        self
    }

    /// Encodes the record value. Metadata records get a frame; control records do not.
    ///
    /// # Errors
    /// When no such record, version or field exists, or a value does not fit its field.
    pub fn to_bytes(&self) -> EncodeResult<Vec<u8>> {
        let schema = self.schema()?;
        let mut out = Vec::new();
        if Schemas::builtin().metadata(schema.type_id).is_some_and(|r| r.name() == self.name) {
            put_frame(&mut out, schema.type_id, self.version);
        }
        out.extend(encode_body(schema, self.version, &self.fields)?);
        out.extend_from_slice(&self.trailing_bytes);
        Ok(out)
    }

    /// Encodes the record key; `None` for a metadata record.
    ///
    /// # Errors
    /// When no such record exists.
    pub fn control_key(&self) -> EncodeResult<Option<Vec<u8>>> {
        let schema = self.schema()?;
        let control = Schemas::builtin().control(schema.type_id).filter(|r| r.name() == self.name);
        Ok(control.map(|r| control_key(r.type_id).to_vec()))
    }

    fn schema(&self) -> EncodeResult<&'static RecordSchema> {
        let found = Schemas::builtin().by_name(&self.name).map(|r| &**r);
        found.ok_or_else(|| error(&self.name, EncodeErrorKind::UnknownRecord))
    }
}

/// The key of a control record of a type.
pub fn control_key(type_id: i16) -> [u8; 4] {
    let [high, low] = type_id.to_be_bytes();
    [0, 0, high, low]
}

/// Appends the frame of a metadata record. Negative numbers produce an invalid frame.
pub fn put_frame(out: &mut Vec<u8>, api_key: i16, version: i16) {
    put_uvarint(out, 1_u32);
    put_uvarint(out, i32::from(api_key) as u32);
    put_uvarint(out, i32::from(version) as u32);
}

/// Writes the body of a record by its schema.
///
/// # Errors
/// When the schema does not know the version or a field, or a value does not fit its field.
pub fn encode_body(schema: &RecordSchema, version: i16, fields: &Fields) -> EncodeResult<Vec<u8>> {
    if !schema.versions.contains(version) {
        return Err(error(&schema.name(), EncodeErrorKind::UnknownVersion(version)));
    }
    let mut out = Vec::new();
    put_struct(&mut out, &schema.layout, version, fields, &schema.name())?;
    Ok(out)
}

fn error(path: &dyn Display, kind: EncodeErrorKind) -> EncodeError {
    EncodeError { path: path.to_string(), kind }
}

fn put_struct(
    out: &mut Vec<u8>,
    layout: &Struct,
    version: i16,
    fields: &Fields,
    path: &dyn Display,
) -> EncodeResult<()> {
    if let Some((name, _)) = fields.iter().find(|(name, _)| layout.field(name).is_none()) {
        return Err(error(&format!("{path}.{name}"), EncodeErrorKind::UnknownField));
    }
    let mut tags = fields.raw_tags.clone();
    for field in &layout.fields {
        // Only an error needs its text.
        let path = format_args!("{path}.{}", field.name);
        let value = fields.get(&field.name);
        let default = default_value(field);
        let is_default = value.is_none_or(|value| *value == default);
        if !field.versions.contains(version) {
            if !is_default {
                return Err(error(&path, EncodeErrorKind::NotInVersion(version)));
            }
        } else if let Some(tag) = field.tag
            && field.is_tagged(version)
        {
            if let Some(value) = value
                && !is_default
            {
                let mut bytes = Vec::new();
                put_field(&mut bytes, field, version, value, &path)?;
                tags.push((tag, bytes));
            }
        } else {
            put_field(out, field, version, value.unwrap_or(&default), &path)?;
        }
    }
    tags.sort_by_key(|(tag, _)| *tag);
    put_length(out, tags.len(), 0, path)?;
    for (tag, bytes) in tags {
        put_uvarint(out, tag);
        put_length(out, bytes.len(), 0, path)?;
        out.extend(bytes);
    }
    Ok(())
}

/// The value of an absent field. Unlike a decoder, the encoder has to write a struct with all its
/// defaults.
fn default_value(field: &Field) -> OwnedValue {
    match (&field.default, &field.kind) {
        (DefaultValue::Zero, Type::Struct(_)) => Fields::default().into(),
        _ => dynamic::default_value(field).into(),
    }
}

fn put_field(
    out: &mut Vec<u8>,
    field: &Field,
    version: i16,
    value: &OwnedValue,
    path: &dyn Display,
) -> EncodeResult<()> {
    if *value == OwnedValue::Null {
        if !field.nullable_versions.contains(version) {
            return Err(error(path, EncodeErrorKind::UnexpectedNull));
        }
        // A nullable struct is preceded by a presence byte.
        let is_struct = matches!(field.kind, Type::Struct(_));
        out.push(if is_struct { 0xff } else { 0 });
        return Ok(());
    }
    if matches!(field.kind, Type::Struct(_)) && field.nullable_versions.contains(version) {
        out.push(1);
    }
    put_value(out, &field.kind, version, value, path)
}

fn put_value(
    out: &mut Vec<u8>,
    kind: &Type,
    version: i16,
    value: &OwnedValue,
    path: &dyn Display,
) -> EncodeResult<()> {
    match (kind, value) {
        (Type::Bool, OwnedValue::Bool(value)) => out.push(u8::from(*value)),
        (Type::Int8, OwnedValue::Int(n)) => out.extend(narrow::<i8>(*n, path)?.to_be_bytes()),
        (Type::Int16, OwnedValue::Int(n)) => out.extend(narrow::<i16>(*n, path)?.to_be_bytes()),
        (Type::Uint16, OwnedValue::Int(n)) => out.extend(narrow::<u16>(*n, path)?.to_be_bytes()),
        (Type::Int32, OwnedValue::Int(n)) => out.extend(narrow::<i32>(*n, path)?.to_be_bytes()),
        (Type::Uint32, OwnedValue::Int(n)) => out.extend(narrow::<u32>(*n, path)?.to_be_bytes()),
        (Type::Int64, OwnedValue::Int(n)) => out.extend(n.to_be_bytes()),
        (Type::Float64, OwnedValue::Float(n)) => out.extend(n.to_be_bytes()),
        (Type::Uuid, OwnedValue::Uuid(id)) => out.extend(id.0),
        (Type::String, OwnedValue::Text(bytes)) if bytes.len() > MAX_STRING_BYTES as usize => {
            return Err(error(path, EncodeErrorKind::TooLong));
        }
        (Type::String, OwnedValue::Text(bytes)) | (Type::Bytes, OwnedValue::Bytes(bytes)) => {
            put_length(out, bytes.len(), 1, path)?;
            out.extend(bytes);
        }
        (Type::Array(item), OwnedValue::List(items)) => {
            put_length(out, items.len(), 1, path)?;
            for value in items {
                put_value(out, item, version, value, path)?;
            }
        }
        (Type::Struct(layout), OwnedValue::Struct(fields)) => {
            put_struct(out, layout, version, fields, path)?
        }
        (_, OwnedValue::Null) => return Err(error(path, EncodeErrorKind::UnexpectedNull)),
        _ => return Err(error(path, EncodeErrorKind::WrongType)),
    }
    Ok(())
}

fn narrow<T: TryFrom<i64>>(n: i64, path: &dyn Display) -> EncodeResult<T> {
    T::try_from(n).map_err(|_| error(path, EncodeErrorKind::OutOfRange))
}

fn put_length(
    out: &mut Vec<u8>,
    length: usize,
    added_to_length: u32,
    path: &dyn Display,
) -> EncodeResult<()> {
    let length = i32::try_from(length).ok().and_then(|n| n.checked_add(added_to_length as i32));
    put_uvarint(out, length.ok_or_else(|| error(path, EncodeErrorKind::TooLong))? as u32);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::Uuid;
    use crate::record::fields;

    fn hex(text: &str) -> Vec<u8> {
        let digits: Vec<_> = text.bytes().filter(|b| !b.is_ascii_whitespace()).collect();
        let byte =
            |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
        digits.chunks(2).map(byte).collect()
    }

    // The vectors of format.md 4.4, which Kafka wrote.
    #[test]
    fn encoding_matches_kafka() {
        let topic = Uuid(hex("00000000000000010000000000000002").try_into().unwrap());
        let change = record("PartitionChangeRecord", 2)
            .set("PartitionId", 3)
            .set("TopicId", topic)
            .set("Leader", -1)
            .set("Isr", [1, 2])
            .set("LeaderRecoveryState", 1)
            .set("EligibleLeaderReplicas", [5])
            .set("LastKnownElr", Vec::<i32>::new())
            .set("Directories", [Uuid::UNASSIGNED]);
        let quota = record("ClientQuotaRecord", 0)
            .set("Entity", [fields().set("EntityType", "user").set("EntityName", OwnedValue::Null)])
            .set("Key", "k")
            .set("Value", 1024.5);
        for (record, bytes) in [
            (
                change,
                "01 05 02 00000003 0000000000000001 0000000000000002 06 00 09 03 00000001 00000002
                 01 04 ffffffff 05 01 01 06 05 02 00000005 07 01 01
                 08 11 02 0000000000000000 0000000000000001",
            ),
            (quota, "01 0e 00 02 05 75736572 00 00 02 6b 4090020000000000 00 00"),
            (record("EndTransactionRecord", 0), "01 18 00 00"),
            (record("BeginTransactionRecord", 0).set("Name", OwnedValue::Null), "01 17 00 00"),
            (record("AbortTransactionRecord", 0).set("Reason", "x"), "01 19 00 01 00 02 02 78"),
            (record("ClearElrRecord", 0), "01 1c 00 01 00"),
            (
                record("UnregisterControllerRecord", 0).set("ControllerId", 7),
                "01 1d 00 00000007 00",
            ),
        ] {
            assert_eq!(record.to_bytes().unwrap(), hex(bytes), "{}", record.name);
        }
    }

    // The test vector from format.md section 3.
    #[test]
    fn control_records_have_key_but_no_frame() {
        let voters = [fields().set("VoterId", 1)];
        let change = record("LeaderChangeMessage", 0)
            .set("LeaderId", 1)
            .set("Voters", voters.clone())
            .set("GrantingVoters", voters);
        assert_eq!(change.control_key().unwrap().unwrap(), [0, 0, 0, 2]);
        let value = hex("0000 00000001 02 00000001 00 02 00000001 00 00");
        assert_eq!(change.to_bytes().unwrap(), value);
        assert_eq!(record("TopicRecord", 0).control_key(), Ok(None));
    }

    #[test]
    fn tags_and_leftovers_can_be_added() {
        let odd =
            record("NoOpRecord", 0).raw_tag(3, [7]).raw_tag(1, [8, 9]).trailing_bytes(&[0xaa]);
        assert_eq!(odd.to_bytes().unwrap(), [1, 20, 0, 2, 1, 2, 8, 9, 3, 1, 7, 0xaa]);
    }

    #[test]
    fn invalid_values_are_rejected() {
        use EncodeErrorKind::*;
        for (record, path, kind) in [
            (record("NoRecord", 0), "NoRecord", UnknownRecord),
            (record("TopicRecord", 1), "TopicRecord", UnknownVersion(1)),
            (record("TopicRecord", 0).set("Nam", "x"), "TopicRecord.Nam", UnknownField),
            (record("TopicRecord", 0).set("Name", 1), "TopicRecord.Name", WrongType),
            (
                record("TopicRecord", 0).set("Name", OwnedValue::Null),
                "TopicRecord.Name",
                UnexpectedNull,
            ),
            (record("TopicRecord", 0).set("Name", "x".repeat(32768)), "TopicRecord.Name", TooLong),
            (
                record("ConfigRecord", 0).set("ResourceType", 200),
                "ConfigRecord.ResourceType",
                OutOfRange,
            ),
            (
                record("PartitionRecord", 0).set("Directories", [Uuid::LOST]),
                "PartitionRecord.Directories",
                NotInVersion(0),
            ),
        ] {
            let wanted = EncodeError { path: path.to_string(), kind };
            assert_eq!(record.to_bytes(), Err(wanted), "{}", record.name);
        }
    }
}
