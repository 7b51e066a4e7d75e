//! Decodes a metadata record with the typed readers, a user-supplied schema or, on request, the newest known layout.

use super::reader::{parse_error_defect, unknown_tags_defect};
use crate::base::error::Location;
use crate::base::problem::{Code, Defect};
use crate::base::text::counted;
use crate::log::{Log, Record};
use crate::record::dynamic::{self, DecodeError, DynamicRecord};
use crate::record::schema::Schemas;
use crate::record::{
    self, EncodeError, Frame, FrameError, MetadataRecord, ParseError, ParsedRecord, decode_as_newest,
    reencode_as_builtin,
};

/// The result of decoding a metadata record.
#[derive(Clone, Debug)]
pub(crate) enum DecodedRecord<'a> {
    /// Decoded with the built-in schemas.
    Typed(ParsedRecord<'a>),
    /// Decoded with a user-supplied schema. The typed reading has the fields common to both schemas, matched by name.
    ByName(ParsedRecord<'a>, Box<DynamicRecord<'a>>),
    /// An unknown version that the newest known layout decodes with no trailing bytes. Only used if the user asked to
    /// assume compatibility.
    Assumed(ParsedRecord<'a>, Box<DynamicRecord<'a>>, Frame<'a>),
    /// A type that only a user-supplied schema knows. It has no effect on the image.
    SuppliedOnly(Box<DynamicRecord<'a>>),
    /// Decoded with a user-supplied schema, but the values do not fit the built-in fields.
    Incompatible(Box<DynamicRecord<'a>>, Box<EncodeError>),
    /// Decoded with a user-supplied schema, with trailing bytes.
    Leftover(Box<DynamicRecord<'a>>),
    /// Could not be decoded.
    Undecodable(ParseError<'a>),
}

impl<'a> DecodedRecord<'a> {
    /// Decodes a record with the log's schemas.
    pub(crate) fn decode(log: &'a Log, record: &Record<'a>) -> Self {
        let value = record.value().unwrap_or_default();
        if log.has_only_built_in_schemas() {
            return Self::typed(value);
        }
        let frame = match Frame::parse(value) {
            Ok(frame) => frame,
            Err(error) => return Self::frame_error(error),
        };
        let (key, version) = (frame.api_key, frame.version);
        let schemas = log.schemas();
        if schemas.uses_builtin_layout(key, version) {
            return Self::typed(value);
        }
        let (decoded, assumed) = if schemas.metadata_for_version(key, version).is_some() {
            (dynamic::decode(schemas, value), None)
        } else if log.assumes_compatible() {
            (decode_as_newest(schemas, frame, value), Some(frame))
        } else {
            return Self::typed(value);
        };
        let decoded = match decoded {
            Ok(decoded) if decoded.leftover.is_empty() => Box::new(decoded),
            Ok(decoded) => return Self::Leftover(Box::new(decoded)),
            Err(_) if assumed.is_some() => return Self::typed(value),
            Err(DecodeError::Frame(error)) => return Self::frame_error(error),
            Err(DecodeError::UnknownType(frame)) => return Self::Undecodable(ParseError::UnknownType(frame)),
            Err(DecodeError::UnknownVersion(frame)) => {
                return Self::Undecodable(ParseError::UnknownVersion(frame));
            }
            Err(DecodeError::Body(frame, error)) => return Self::Undecodable(ParseError::Body(frame, error)),
        };
        let handle = record.reference();
        let stand_in = match log.reencoded_value(handle) {
            Some(stand_in) => stand_in,
            None => match reencode_as_builtin(schemas, &decoded) {
                Ok(Some(bytes)) => log.set_reencoded_value(handle, bytes),
                Ok(None) => return Self::SuppliedOnly(decoded),
                Err(error) => return Self::Incompatible(decoded, Box::new(error)),
            },
        };
        match (record::read(stand_in), assumed) {
            (Ok(parsed), None) => Self::ByName(parsed, decoded),
            (Ok(parsed), Some(frame)) => Self::Assumed(parsed, decoded, frame),
            // Not expected: we encoded these bytes ourselves.
            (Err(error), _) => Self::Undecodable(error),
        }
    }

    fn typed(value: &'a [u8]) -> Self {
        match record::read(value) {
            Ok(parsed) => Self::Typed(parsed),
            Err(error) => Self::Undecodable(error),
        }
    }

    fn frame_error(error: FrameError) -> Self {
        Self::Undecodable(ParseError::Frame(error))
    }

    /// The typed record to apply to an image, if any.
    pub(crate) fn parsed(&self) -> Option<&ParsedRecord<'a>> {
        match self {
            Self::Typed(parsed) | Self::ByName(parsed, _) | Self::Assumed(parsed, ..) => Some(parsed),
            _ => None,
        }
    }

    /// The record as decoded with a user-supplied or assumed schema, if one was used.
    pub(crate) fn dynamic(&self) -> Option<&DynamicRecord<'a>> {
        match self {
            Self::ByName(_, decoded)
            | Self::Assumed(_, decoded, _)
            | Self::SuppliedOnly(decoded)
            | Self::Incompatible(decoded, _)
            | Self::Leftover(decoded) => Some(decoded),
            Self::Typed(_) | Self::Undecodable(_) => None,
        }
    }

    /// The original frame of the value.
    pub(crate) fn frame(&self) -> Option<Frame<'a>> {
        match self {
            Self::Typed(parsed) => Some(parsed.frame),
            Self::Assumed(_, _, frame) => Some(*frame),
            Self::ByName(_, decoded)
            | Self::SuppliedOnly(decoded)
            | Self::Incompatible(decoded, _)
            | Self::Leftover(decoded) => Some(decoded.frame),
            Self::Undecodable(ParseError::Frame(_)) => None,
            Self::Undecodable(
                ParseError::UnknownType(frame)
                | ParseError::UnknownVersion(frame)
                | ParseError::Body(frame, _)
                | ParseError::Leftover(frame, ..),
            ) => Some(*frame),
        }
    }

    /// The number of tagged fields that the schema does not know.
    pub(crate) fn unknown_tags(&self) -> u32 {
        match (self, self.dynamic()) {
            (Self::Typed(parsed), _) => parsed.unknown_tags,
            (_, Some(decoded)) => decoded.data.count_unknown_tags(),
            _ => 0,
        }
    }

    /// Returns a defect if any part of the record was not understood.
    pub(crate) fn defect(&self, location: impl FnOnce() -> Location) -> Option<Defect> {
        let version = |frame: &Frame<'_>| format!("version {}", frame.version);
        match self {
            Self::Typed(_) | Self::ByName(..) | Self::SuppliedOnly(_) => {
                let tags = self.unknown_tags();
                (tags > 0).then(|| unknown_tags_defect(location(), self.type_name(), tags))
            }
            Self::Assumed(_, decoded, frame) => {
                let message = format!(
                    "{} of {} is newer than any known version; applied with the layout of {}, as requested",
                    self.type_name(),
                    version(frame),
                    version(&decoded.frame)
                );
                Some(Defect::new(Code::UnknownRecordVersion, location(), message))
            }
            Self::Incompatible(decoded, error) => {
                let message = format!(
                    "{} of {} is described by --schema, but cannot be applied: {error}",
                    self.type_name(),
                    version(&decoded.frame)
                );
                Some(Defect::new(Code::UnknownRecordVersion, location(), message))
            }
            Self::Leftover(decoded) => {
                let message = format!(
                    "{} of {} with {} after its end, according to --schema",
                    self.type_name(),
                    version(&decoded.frame),
                    counted(decoded.leftover.len(), "byte", "bytes")
                );
                Some(Defect::new(Code::LeftoverBytes, location(), message))
            }
            Self::Undecodable(error) => Some(parse_error_defect(location(), error)),
        }
    }

    /// The schema name, or `record` for an unknown type.
    pub(crate) fn type_name(&self) -> &str {
        if let Some(decoded) = self.dynamic() {
            return decoded.schema.name();
        }
        let built_in = |frame: Frame<'_>| Schemas::builtin().metadata(frame.api_key);
        self.frame().and_then(built_in).map_or("record", |schema| schema.name())
    }

    /// Whether the record cannot be applied even though it might affect the image.
    pub(crate) fn is_lost(&self) -> bool {
        !matches!(self, Self::SuppliedOnly(_)) && self.parsed().is_none()
    }
}

impl<'a> DecodedRecord<'a> {
    /// The typed record, even if it has trailing bytes.
    pub(crate) fn record(&self) -> Option<&MetadataRecord<'a>> {
        match self {
            Self::Undecodable(ParseError::Leftover(_, record, _)) => Some(record),
            _ => self.parsed().map(|parsed| &parsed.record),
        }
    }
}
