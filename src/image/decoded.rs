//! Decodes a metadata record with the typed readers, a user-supplied schema or, on request, the newest known layout.

use super::reader::{unknown_tags_defect, unread_defect};
use crate::error::Place;
use crate::log::{Log, Record};
use crate::problem::{Code, Defect};
use crate::record::dynamic::{self, Decoded, Undecoded};
use crate::record::{self, EncodeFault, Frame, FrameFault, MetadataRecord, Reading, Unread, as_built_in, by_newest};
use crate::schema::Schemas;
use crate::text::counted;

/// The result of decoding a metadata record.
#[derive(Clone, Debug)]
pub enum DecodedRecord<'a> {
    /// Decoded with the built-in schemas.
    Typed(Reading<'a>),
    /// Decoded with a user-supplied schema. The typed reading has the fields common to both schemas, matched by name.
    ByName(Reading<'a>, Box<Decoded<'a>>),
    /// An unknown version that the newest known layout decodes with no trailing bytes. Only used if the user asked to
    /// assume compatibility.
    Assumed(Reading<'a>, Box<Decoded<'a>>, Frame<'a>),
    /// A type that only a user-supplied schema knows. It has no effect on the image.
    Named(Box<Decoded<'a>>),
    /// Decoded with a user-supplied schema, but the values do not fit the built-in fields.
    Misfit(Box<Decoded<'a>>, Box<EncodeFault>),
    /// Decoded with a user-supplied schema, with trailing bytes.
    Leftover(Box<Decoded<'a>>),
    /// Could not be decoded.
    Unread(Unread<'a>),
}

impl<'a> DecodedRecord<'a> {
    /// Decodes a record with the log's schemas.
    pub fn of(log: &'a Log, record: &Record<'a>) -> Self {
        let value = record.value().unwrap_or_default();
        if log.has_only_built_in_schemas() {
            return Self::typed(value);
        }
        let frame = match Frame::parse(value) {
            Ok(frame) => frame,
            Err(fault) => return Self::no_frame(fault),
        };
        let (key, version) = (frame.api_key, frame.version);
        let schemas = log.schemas();
        if schemas.is_native(key, version) {
            return Self::typed(value);
        }
        let (decoded, assumed) = if schemas.metadata_at(key, version).is_some() {
            (dynamic::decode(schemas, value), None)
        } else if log.assumes_compatible() {
            (by_newest(schemas, frame, value), Some(frame))
        } else {
            return Self::typed(value);
        };
        let decoded = match decoded {
            Ok(decoded) if decoded.leftover.is_empty() => Box::new(decoded),
            Ok(decoded) => return Self::Leftover(Box::new(decoded)),
            Err(_) if assumed.is_some() => return Self::typed(value),
            Err(Undecoded::Frame(fault)) => return Self::no_frame(fault),
            Err(Undecoded::UnknownType(frame)) => return Self::Unread(Unread::UnknownType(frame)),
            Err(Undecoded::UnknownVersion(frame)) => {
                return Self::Unread(Unread::UnknownVersion(frame));
            }
            Err(Undecoded::Body(frame, fault)) => return Self::Unread(Unread::Body(frame, fault)),
        };
        let at = record.reference();
        let stand_in = match log.stand_in(at) {
            Some(stand_in) => stand_in,
            None => match as_built_in(schemas, &decoded) {
                Ok(Some(bytes)) => log.set_stand_in(at, bytes),
                Ok(None) => return Self::Named(decoded),
                Err(fault) => return Self::Misfit(decoded, Box::new(fault)),
            },
        };
        match (record::read(stand_in), assumed) {
            (Ok(reading), None) => Self::ByName(reading, decoded),
            (Ok(reading), Some(frame)) => Self::Assumed(reading, decoded, frame),
            // Not expected: we encoded these bytes ourselves.
            (Err(unread), _) => Self::Unread(unread),
        }
    }

    fn typed(value: &'a [u8]) -> Self {
        match record::read(value) {
            Ok(reading) => Self::Typed(reading),
            Err(unread) => Self::Unread(unread),
        }
    }

    fn no_frame(fault: FrameFault) -> Self {
        Self::Unread(Unread::Frame(fault))
    }

    /// The typed record to apply to an image, if any.
    pub fn reading(&self) -> Option<&Reading<'a>> {
        match self {
            Self::Typed(reading) | Self::ByName(reading, _) | Self::Assumed(reading, ..) => Some(reading),
            _ => None,
        }
    }

    /// The record as decoded with a user-supplied or assumed schema, if one was used.
    pub fn decoded(&self) -> Option<&Decoded<'a>> {
        match self {
            Self::ByName(_, decoded)
            | Self::Assumed(_, decoded, _)
            | Self::Named(decoded)
            | Self::Misfit(decoded, _)
            | Self::Leftover(decoded) => Some(decoded),
            Self::Typed(_) | Self::Unread(_) => None,
        }
    }

    /// The original frame of the value.
    pub fn frame(&self) -> Option<Frame<'a>> {
        match self {
            Self::Typed(reading) => Some(reading.frame),
            Self::Assumed(_, _, frame) => Some(*frame),
            Self::ByName(_, decoded) | Self::Named(decoded) | Self::Misfit(decoded, _) | Self::Leftover(decoded) => {
                Some(decoded.frame)
            }
            Self::Unread(Unread::Frame(_)) => None,
            Self::Unread(
                Unread::UnknownType(frame)
                | Unread::UnknownVersion(frame)
                | Unread::Body(frame, _)
                | Unread::Leftover(frame, ..),
            ) => Some(*frame),
        }
    }

    /// The number of tagged fields that the schema does not know.
    pub fn unknown_tags(&self) -> u32 {
        match (self, self.decoded()) {
            (Self::Typed(reading), _) => reading.unknown_tags,
            (_, Some(decoded)) => decoded.data.count_unknown_tags(),
            _ => 0,
        }
    }

    /// Returns a defect if any part of the record was not understood.
    pub fn defect(&self, place: impl FnOnce() -> Place) -> Option<Defect> {
        let version = |frame: &Frame<'_>| format!("version {}", frame.version);
        match self {
            Self::Typed(_) | Self::ByName(..) | Self::Named(_) => {
                let tags = self.unknown_tags();
                (tags > 0).then(|| unknown_tags_defect(place(), self.type_name(), tags))
            }
            Self::Assumed(_, decoded, frame) => {
                let what = format!(
                    "{} of {} is newer than any known version; applied with the layout of {}, as requested",
                    self.type_name(),
                    version(frame),
                    version(&decoded.frame)
                );
                Some(Defect::new(Code::UnknownRecordVersion, place(), what))
            }
            Self::Misfit(decoded, fault) => {
                let what = format!(
                    "{} of {} is described by --schema, but cannot be applied: {fault}",
                    self.type_name(),
                    version(&decoded.frame)
                );
                Some(Defect::new(Code::UnknownRecordVersion, place(), what))
            }
            Self::Leftover(decoded) => {
                let what = format!(
                    "{} of {} with {} after its end, according to --schema",
                    self.type_name(),
                    version(&decoded.frame),
                    counted(decoded.leftover.len(), "byte", "bytes")
                );
                Some(Defect::new(Code::LeftoverBytes, place(), what))
            }
            Self::Unread(unread) => Some(unread_defect(place(), unread)),
        }
    }

    /// The schema name, or `record` for an unknown type.
    pub fn type_name(&self) -> &str {
        if let Some(decoded) = self.decoded() {
            return decoded.schema.name();
        }
        let built_in = |frame: Frame<'_>| Schemas::builtin().metadata(frame.api_key);
        self.frame().and_then(built_in).map_or("record", |schema| schema.name())
    }

    /// Whether the record cannot be applied even though it might affect the image.
    pub(super) fn is_missed(&self) -> bool {
        !matches!(self, Self::Named(_)) && self.reading().is_none()
    }
}

impl<'a> DecodedRecord<'a> {
    /// The typed record, even if it has trailing bytes.
    pub fn record(&self) -> Option<&MetadataRecord<'a>> {
        match self {
            Self::Unread(Unread::Leftover(_, record, _)) => Some(record),
            _ => self.reading().map(|reading| &reading.record),
        }
    }
}
