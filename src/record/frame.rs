//! The frame of a metadata record: three unsigned varints before the body.

use crate::bytes::{Cursor, Malformed};
use crate::text::named;
use std::fmt;

/// The frame of a value, with its body not yet read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Frame<'a> {
    /// Always 1.
    pub frame_version: u32,
    /// The record type.
    pub api_key: i16,
    /// The version of the record's layout.
    pub version: i16,
    /// The bytes after the frame.
    pub body: &'a [u8],
    /// Where the body begins in the value.
    pub body_at: usize,
}

/// Why a value has no frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameFault {
    /// Frame version 0: the preview format of Kafka 2.8.
    Preview,
    /// An unknown frame version.
    Version(u32),
    /// A number above 32767.
    OutOfRange(FramePart, u32),
    /// A field cannot be read. An empty value fails this way at the first field.
    Malformed(FramePart, Malformed),
}

named! {
    /// A numeric frame field.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum FramePart {
        FrameVersion = "frame version",
        ApiKey = "type",
        /// The record version.
        Version = "version",
    }
}

impl fmt::Display for FrameFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Preview => f.write_str("frame version 0, the preview format of Kafka 2.8"),
            Self::Version(n) => write!(f, "frame version {n} is unknown"),
            Self::OutOfRange(part, n) => write!(f, "{part} {n} is above 32767"),
            Self::Malformed(part, fault) => write!(f, "{part}: {fault}"),
        }
    }
}

impl std::error::Error for FrameFault {}

impl fmt::Debug for Frame<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { api_key, version, body, .. } = self;
        write!(f, "Frame(apiKey {api_key}, version {version}, {} bytes)", body.len())
    }
}

impl<'a> Frame<'a> {
    /// Parses the frame of a value. Pass an empty slice for null.
    ///
    /// # Errors
    /// When a number cannot be read or is out of range, or the frame version is not 1.
    // Kafka: AbstractApiMessageSerde. A number with bit 31 set reads negative there and passes its
    // range check; it is out of range here.
    #[inline]
    pub fn parse(value: &'a [u8]) -> Result<Self, FrameFault> {
        // The three numbers nearly always take a byte each.
        if let &[1, api_key @ ..0x80, version @ ..0x80, ref body @ ..] = value {
            let (api_key, version) = (i16::from(api_key), i16::from(version));
            return Ok(Self { frame_version: 1, api_key, version, body, body_at: 3 });
        }
        let (api_key, version, body_at) = Self::parse_long(value)?;
        Ok(Self { frame_version: 1, api_key, version, body: value.get(body_at..).unwrap_or_default(), body_at })
    }

    #[cold]
    fn parse_long(value: &'a [u8]) -> Result<(i16, i16, usize), FrameFault> {
        let mut cursor = Cursor::new(value);
        let mut number = |part| {
            let n = cursor.uvarint().map_err(|fault| FrameFault::Malformed(part, fault))?;
            i16::try_from(n).map_err(|_| FrameFault::OutOfRange(part, n))
        };
        match number(FramePart::FrameVersion)? {
            1 => {}
            0 => return Err(FrameFault::Preview),
            other => return Err(FrameFault::Version(u32::from(other.unsigned_abs()))),
        }
        let api_key = number(FramePart::ApiKey)?;
        let version = number(FramePart::Version)?;
        Ok((api_key, version, cursor.position()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bytes::Fault;

    #[test]
    fn frames() {
        let frame = Frame::parse(&[1, 29, 0, 9, 9]).unwrap();
        assert_eq!((frame.api_key, frame.version, frame.body, frame.body_at), (29, 0, &[9, 9][..], 3));
        // apiKey 300 in two bytes
        let frame = Frame::parse(&[1, 0xac, 0x02, 1]).unwrap();
        assert_eq!((frame.api_key, frame.version, frame.body_at), (300, 1, 4));
    }

    #[test]
    fn what_is_no_frame() {
        let short = Malformed { at: 0, what: Fault::Short { wanted: 1, left: 0 } };
        for (value, fault) in [
            (&[][..], FrameFault::Malformed(FramePart::FrameVersion, short)),
            (&[0, 2, 0], FrameFault::Preview),
            (&[2, 2, 0], FrameFault::Version(2)),
            (&[1, 0x80, 0x80, 0x02, 0], FrameFault::OutOfRange(FramePart::ApiKey, 32768)),
            // bit 31 set, which Java takes for a negative number
            (&[1, 2, 0x80, 0x80, 0x80, 0x80, 0x08], FrameFault::OutOfRange(FramePart::Version, 1 << 31)),
        ] {
            assert_eq!(Frame::parse(value), Err(fault), "{value:x?}");
        }
    }
}
