//! Decodes a metadata record with the typed readers, a user-supplied schema or, on request, the
//! newest known layout.

use super::retired_records::{describe_old_layout, describe_retired_type};
use crate::base::bytes::{CursorError, CursorErrorKind};
use crate::base::error::Location;
use crate::base::problem::{Code, Defect, StartupEffect};
use crate::base::text::counted;
use crate::log::{Log, Record};
use crate::record::dynamic::{self, DynamicRecord};
use crate::record::schema::{Field, Schemas, Type};
use crate::record::{
    self, EncodeError, Frame, FrameError, MetadataRecord, ParseError, ParsedRecord,
    decode_with_newest_layout, reencode_as_builtin,
};

/// The result of decoding a metadata record.
#[derive(Clone, Debug)]
pub(crate) enum DecodedRecord<'a> {
    /// Decoded with the built-in schemas.
    Builtin(ParsedRecord<'a>),
    /// Decoded with a user-supplied schema. The typed record has the fields common to both schemas,
    /// matched by name.
    CustomSchema(ParsedRecord<'a>, Box<DynamicRecord<'a>>),
    /// An unknown version that the newest known layout decodes with no trailing bytes. Only used if
    /// the user asked to assume compatibility.
    AssumedCompatible(ParsedRecord<'a>, Box<DynamicRecord<'a>>, Frame<'a>),
    /// A type that only a user-supplied schema knows. It has no effect on the image.
    CustomSchemaNewType(Box<DynamicRecord<'a>>),
    /// Decoded with a user-supplied schema, but the values do not fit the built-in fields.
    CustomSchemaIncompatible(Box<DynamicRecord<'a>>, Box<EncodeError>),
    /// Decoded with a user-supplied schema, with trailing bytes.
    CustomSchemaTrailingBytes(Box<DynamicRecord<'a>>),
    /// Could not be decoded.
    Undecodable(ParseError<'a>),
}

impl<'a> DecodedRecord<'a> {
    /// Decodes a record with the log's schemas.
    pub(crate) fn decode(log: &'a Log, record: &Record<'a>) -> Self {
        let value = record.value.unwrap_or_default();
        if log.uses_only_builtin_schemas() {
            return Self::decode_builtin(value);
        }
        let Ok(frame) = Frame::parse(value) else { return Self::decode_builtin(value) };
        let key = frame.api_key;
        let version = frame.version;
        let schemas = log.schemas();
        if schemas.uses_builtin_layout(key, version) {
            return Self::decode_builtin(value);
        }
        let (decoded, assumed) = if schemas.metadata_for_version(key, version).is_some() {
            match dynamic::decode(schemas, value) {
                Ok(decoded) if decoded.leftover.is_empty() => (Box::new(decoded), None),
                Ok(decoded) => return Self::CustomSchemaTrailingBytes(Box::new(decoded)),
                Err(error) => return Self::Undecodable(error),
            }
        } else if log.options().accepts_newer_record_versions
            && let Some(decoded) = decode_with_newest_layout(schemas, frame, value)
        {
            (Box::new(decoded), Some(frame))
        } else {
            return Self::decode_builtin(value);
        };
        let handle = record.reference;
        let reencoded = match log.reencoded_value(handle) {
            Some(reencoded) => reencoded,
            None => match reencode_as_builtin(schemas, &decoded) {
                Ok(Some(bytes)) => log.get_or_set_reencoded(handle, bytes),
                Ok(None) => return Self::CustomSchemaNewType(decoded),
                Err(error) => return Self::CustomSchemaIncompatible(decoded, Box::new(error)),
            },
        };
        match (record::read(reencoded), assumed) {
            (Ok(parsed), None) => Self::CustomSchema(parsed, decoded),
            (Ok(parsed), Some(frame)) => Self::AssumedCompatible(parsed, decoded, frame),
            // Not expected: we encoded these bytes ourselves.
            (Err(error), _) => Self::Undecodable(error),
        }
    }

    fn decode_builtin(value: &'a [u8]) -> Self {
        match record::read(value) {
            Ok(parsed) => Self::Builtin(parsed),
            Err(error) => Self::Undecodable(error),
        }
    }

    /// The typed record to apply to an image, if any.
    pub(crate) fn parsed(&self) -> Option<&ParsedRecord<'a>> {
        match self {
            Self::Builtin(parsed)
            | Self::CustomSchema(parsed, _)
            | Self::AssumedCompatible(parsed, ..) => Some(parsed),
            _ => None,
        }
    }

    /// The record as decoded with a user-supplied or assumed schema, if one was used.
    pub(crate) fn dynamic(&self) -> Option<&DynamicRecord<'a>> {
        match self {
            Self::CustomSchema(_, decoded)
            | Self::AssumedCompatible(_, decoded, _)
            | Self::CustomSchemaNewType(decoded)
            | Self::CustomSchemaIncompatible(decoded, _)
            | Self::CustomSchemaTrailingBytes(decoded) => Some(decoded),
            Self::Builtin(_) | Self::Undecodable(_) => None,
        }
    }

    /// The original frame of the value.
    pub(crate) fn frame(&self) -> Option<Frame<'a>> {
        match self {
            Self::Builtin(parsed) => Some(parsed.frame),
            Self::AssumedCompatible(_, _, frame) => Some(*frame),
            Self::Undecodable(ParseError::Frame(_)) => None,
            Self::Undecodable(
                ParseError::UnknownType(frame)
                | ParseError::UnknownVersion(frame)
                | ParseError::MalformedBody(frame, _)
                | ParseError::TrailingBytes(frame, ..),
            ) => Some(*frame),
            _ => self.dynamic().map(|decoded| decoded.frame),
        }
    }

    /// The number of tagged fields that the schema does not know.
    pub(crate) fn unknown_tag_count(&self) -> u32 {
        match (self, self.dynamic()) {
            (Self::Builtin(parsed), _) => parsed.unknown_tag_count,
            (_, Some(decoded)) => decoded.data.count_unknown_tags_recursive(),
            _ => 0,
        }
    }

    /// Returns a defect if any part of the record was not understood.
    #[inline]
    pub(crate) fn defect(&self, location: impl FnOnce() -> Location) -> Option<Defect> {
        let record = |frame: &Frame<'_>| format!("{} version {}", self.type_name(), frame.version);
        let defect = match self {
            Self::Builtin(_) | Self::CustomSchema(..) | Self::CustomSchemaNewType(_) => {
                let tags = self.unknown_tag_count();
                return (tags > 0).then(|| unknown_tags_defect(location(), self.type_name(), tags));
            }
            Self::Undecodable(error) => parse_error_defect(location(), error),
            Self::AssumedCompatible(_, decoded, frame) => {
                let message = format!(
                    "{} is newer than any known version; applied with the layout of version {}, \
                     as requested",
                    record(frame),
                    decoded.frame.version
                );
                Defect::new(Code::UnknownRecordVersion, location(), message)
                    .identified_by((frame.api_key, frame.version))
            }
            Self::CustomSchemaIncompatible(decoded, error) => {
                let frame = &decoded.frame;
                let message = format!(
                    "{} is described by --schema, but cannot be applied: {error}",
                    record(frame)
                );
                let facts = (frame.api_key, frame.version, error);
                Defect::new(Code::UnknownRecordVersion, location(), message).identified_by(facts)
            }
            Self::CustomSchemaTrailingBytes(decoded) => {
                let frame = &decoded.frame;
                let bytes = counted(decoded.leftover.len(), "byte", "bytes");
                let message =
                    format!("{} has {bytes} left over, according to --schema", record(frame));
                let facts = (frame.api_key, frame.version, decoded.leftover.len());
                Defect::new(Code::LeftoverBytes, location(), message).identified_by(facts)
            }
        };
        Some(defect)
    }

    /// The schema name, or `record` for an unknown type.
    pub(crate) fn type_name(&self) -> &str {
        if let Some(decoded) = self.dynamic() {
            return decoded.schema.name();
        }
        self.frame().map_or("record", |frame| type_name(frame.api_key))
    }

    /// Whether the record cannot be applied even though it might affect the image.
    pub(crate) fn leaves_image_incomplete(&self) -> bool {
        !matches!(self, Self::CustomSchemaNewType(_)) && self.parsed().is_none()
    }

    /// The typed record, even if it has trailing bytes.
    pub(crate) fn record_ignoring_trailing_bytes(&self) -> Option<&MetadataRecord<'a>> {
        match self {
            Self::Undecodable(ParseError::TrailingBytes(_, record, _)) => Some(record),
            _ => self.parsed().map(|parsed| &parsed.record),
        }
    }
}

/// The name of a built-in record type, or `record` for an unknown one.
pub(crate) fn type_name(api_key: i16) -> &'static str {
    Schemas::builtin().metadata(api_key).map_or("record", |schema| schema.name())
}

/// Builds the defect for unknown tagged fields. `name` is the record type's name.
pub(crate) fn unknown_tags_defect(location: Location, name: &str, count: u32) -> Defect {
    let tags = counted(count, "tagged field", "tagged fields");
    let message = format!("{name} has {tags} that no known release writes");
    Defect::new(Code::UnknownTag, location, message)
        .identified_by((name, count))
        .kafka_behavior("Kafka would ignore unknown tags, and drop them from the next snapshot.")
}

/// What Kafka does with a record that it cannot decode.
// Kafka: the Raft client decodes all records, whoever they are for.
const KAFKA_STOPS_EVERY_NODE: &str = "No node would start with this record in its log, and a \
    running node would stop when it fetches it.";

/// Builds the defect for a record that cannot be decoded.
pub(crate) fn parse_error_defect(location: Location, error: &ParseError<'_>) -> Defect {
    let stops = |defect: Defect, kafka| {
        Defect { loads_if_record_skipped: Some(true), ..defect }
            .startup_effect(StartupEffect::FailsAtBatch, kafka)
    };
    let defect = match error {
        ParseError::Frame(FrameError::Kafka28Preview) => {
            let message = "a record uses the 2.8 preview format, which no later release can read \
                or upgrade";
            Defect::new(Code::PreviewFrame, location, message)
                .identified_by(())
                .expected_found("frame version 1", "frame version 0")
        }
        ParseError::Frame(FrameError::Malformed(
            _,
            CursorError { position: 0, kind: CursorErrorKind::UnexpectedEnd { left: 0, .. } },
        )) => {
            // Kafka: RecordsIterator throws before the value is decoded.
            let defect = Defect::new(Code::BadValueFrame, location, "a record has no value")
                .identified_by(());
            return stops(defect, "Kafka's Raft reader would stop at this record.");
        }
        ParseError::Frame(error) => Defect::new(
            Code::BadValueFrame,
            location,
            format!("a record has an invalid value: {error}"),
        )
        .identified_by(error),
        &ParseError::UnknownType(Frame { api_key, version, .. }) => {
            let retired =
                describe_retired_type(api_key).map_or_else(String::new, |text| format!(": {text}"));
            let message = format!("unknown record type {api_key} (version {version}){retired}");
            Defect::new(Code::UnknownRecordType, location, message)
                .identified_by((api_key, version))
        }
        &ParseError::UnknownVersion(Frame { api_key, version, .. }) => {
            let message = format!(
                "{} has version {version}, which is newer than any known version",
                type_name(api_key)
            );
            let defect = Defect::new(Code::UnknownRecordVersion, location, message)
                .identified_by((api_key, version))
                .expected_found(
                    format!("version {} at most", highest_version(api_key)),
                    format!("version {version}"),
                );
            // Kafka: AbstractApiMessageSerde; the generated readers check versions of nested
            // structs only.
            if !has_untagged_struct_list(api_key) {
                return defect.kafka_behavior(
                    "Kafka would read it as the highest version it knows. If that fails, a \
                     controller would stop.",
                );
            }
            defect
        }
        ParseError::MalformedBody(Frame { api_key, version, .. }, error) => {
            let name = type_name(*api_key);
            let position = error.position;
            let message = format!(
                "cannot decode {name} version {version}: {error}, at byte {position} of its value"
            );
            let defect = Defect::new(Code::BadRecord, location, message)
                .identified_by((api_key, version, error));
            // Kafka: the generated readers ignore the size of a known tag and read the value by its
            // type.
            if let CursorErrorKind::TagSizeMismatch { size, used, .. } = error.kind {
                return defect
                    .expected_found(counted(used, "byte", "bytes"), counted(size, "byte", "bytes"))
                    .kafka_behavior("Kafka would ignore this size and use the field's own type.");
            }
            defect
        }
        ParseError::TrailingBytes(frame, _, left) => {
            let name = type_name(frame.api_key);
            let bytes = counted(left.len(), "byte", "bytes");
            let layout = describe_old_layout(frame);
            let layout =
                layout.as_deref().unwrap_or("a different layout with the same version number");
            let message =
                format!("{name} version {} has {bytes} left over: {layout}", frame.version);
            Defect::new(Code::LeftoverBytes, location, message)
                .identified_by((frame.api_key, frame.version, left.len()))
                .expected_found("0 bytes left", format!("{bytes} left"))
        }
    };
    stops(defect, KAFKA_STOPS_EVERY_NODE)
}

/// AccessControlRecord is decoded with the schema of 3.3 and 3.4, where it had no effect.
pub(super) fn retired_acl_record_defect(location: Location) -> Defect {
    let description = describe_retired_type(6).unwrap_or_default();
    let mut defect = Defect::new(
        Code::UnknownRecordType,
        location,
        format!("a record has type 6, version 0: {description}"),
    )
    .identified_by(())
    .kafka_behavior(
        "It has no effect up to Kafka 3.4. A controller on 3.5 or later would stop at this record.",
    );
    defect.loads_if_record_skipped = Some(true);
    defect
}

/// Whether a record type has an untagged list of structs.
fn has_untagged_struct_list(api_key: i16) -> bool {
    let is_struct_list = |field: &Field| {
        matches!(&field.kind, Type::Array(item) if matches!(**item, Type::Struct(_)))
            && field.tagged_versions.is_empty()
    };
    let schema = Schemas::builtin().metadata(api_key);
    schema.is_some_and(|schema| schema.layout.fields.iter().any(is_struct_list))
}

pub(super) fn highest_version(api_key: i16) -> i16 {
    Schemas::builtin().metadata(api_key).map_or(-1, |schema| schema.versions.highest())
}
