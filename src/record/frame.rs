//! The frame of a metadata record: three unsigned varints before the body.

use crate::base::bytes::{Cursor, CursorError};
use crate::base::text::named;
use std::fmt;

/// The frame of a value, with its body not yet read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Frame<'a> {
    /// The record type.
    pub api_key: i16,
    /// The version of the record's layout.
    pub version: i16,
    /// The bytes after the frame.
    pub body: &'a [u8],
    /// Where the body begins in the value.
    pub body_start: usize,
}

/// Why a value has no frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum FrameError {
    /// Frame version 0: the preview format of Kafka 2.8.
    #[error("frame version 0, the preview format of Kafka 2.8")]
    Kafka28Preview,
    /// An unknown frame version.
    #[error("frame version {0} is unknown")]
    UnknownFrameVersion(u32),
    /// A number above 32767.
    #[error("{0} {1} is above 32767")]
    OutOfRange(FrameField, u32),
    /// A field cannot be read. An empty value fails this way at the first field.
    #[error("{0}: {1}")]
    Malformed(FrameField, CursorError),
}

named! {
    /// A numeric frame field.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum FrameField {
        FrameVersion = "frame version",
        ApiKey = "type",
        /// The record version.
        RecordVersion = "version",
    }
}

impl fmt::Debug for Frame<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { api_key, version, body, .. } = self;
        write!(f, "Frame(apiKey {api_key}, version {version}, {} bytes)", body.len())
    }
}

impl<'a> Frame<'a> {
    /// The frame version of a record that was changed for a masked bundle. It reads like version 1
    /// here, but Kafka refuses it, and so never loads a mask in place of a secret.
    pub(crate) const MASKED_FRAME_VERSION: u8 = b'm';

    /// Parses the frame of a value. Pass an empty slice for null.
    ///
    /// # Errors
    /// When a number cannot be read or is out of range, or the frame version is not 1.
    // Kafka: AbstractApiMessageSerde. A number with bit 31 set reads negative there and passes its
    // range check; it is out of range here.
    #[inline]
    pub fn parse(value: &'a [u8]) -> Result<Self, FrameError> {
        // The three numbers nearly always take a byte each.
        if let &[1, api_key @ ..0x80, version @ ..0x80, ref body @ ..] = value {
            let api_key = i16::from(api_key);
            let version = i16::from(version);
            return Ok(Self { api_key, version, body, body_start: 3 });
        }
        let (api_key, version, body_start) = Self::parse_varints(value)?;
        Ok(Self { api_key, version, body: value.get(body_start..).unwrap_or_default(), body_start })
    }

    #[cold]
    fn parse_varints(value: &'a [u8]) -> Result<(i16, i16, usize), FrameError> {
        let mut cursor = Cursor::new(value);
        let mut number = |field| {
            let n = cursor.uvarint().map_err(|error| FrameError::Malformed(field, error))?;
            i16::try_from(n).map_err(|_| FrameError::OutOfRange(field, n))
        };
        match number(FrameField::FrameVersion)? {
            version if version == 1 || version == i16::from(Self::MASKED_FRAME_VERSION) => {}
            0 => return Err(FrameError::Kafka28Preview),
            other => return Err(FrameError::UnknownFrameVersion(u32::from(other.unsigned_abs()))),
        }
        let api_key = number(FrameField::ApiKey)?;
        let version = number(FrameField::RecordVersion)?;
        Ok((api_key, version, cursor.position()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::bytes::CursorErrorKind;

    #[test]
    fn short_and_long_frames_parse() {
        let frame = Frame::parse(&[1, 29, 0, 9, 9]).unwrap();
        assert_eq!(
            (frame.api_key, frame.version, frame.body, frame.body_start),
            (29, 0, &[9, 9][..], 3)
        );
        // apiKey 300 in two bytes
        let frame = Frame::parse(&[1, 0xac, 0x02, 1]).unwrap();
        assert_eq!((frame.api_key, frame.version, frame.body_start), (300, 1, 4));
    }

    #[test]
    fn invalid_frames_are_rejected() {
        let short = CursorError {
            position: 0,
            kind: CursorErrorKind::UnexpectedEnd { wanted: 1, left: 0 },
        };
        for (value, error) in [
            (&[][..], FrameError::Malformed(FrameField::FrameVersion, short)),
            (&[0, 2, 0], FrameError::Kafka28Preview),
            (&[2, 2, 0], FrameError::UnknownFrameVersion(2)),
            (&[1, 0x80, 0x80, 0x02, 0], FrameError::OutOfRange(FrameField::ApiKey, 32768)),
            // bit 31 set, which Java takes for a negative number
            (
                &[1, 2, 0x80, 0x80, 0x80, 0x80, 0x08],
                FrameError::OutOfRange(FrameField::RecordVersion, 1 << 31),
            ),
        ] {
            assert_eq!(Frame::parse(value), Err(error), "{value:x?}");
        }
    }
}
