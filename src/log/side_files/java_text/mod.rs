//! Kafka's text files, read as Java reads them.
//!
//! A properties file is in ISO-8859-1, whatever its author meant, and only ASCII counts as white
//! space. So `str::trim` is wrong for anything in it, and `str::trim_ascii` is right. What the
//! author probably meant is only ever a [`Flaw`], and never a value.

mod flaws;
mod properties;

pub(crate) use crate::base::text::is_utf16;
pub(crate) use flaws::{Flaw, FlawKind, as_typed, is_invisible, without_invisible};
pub(crate) use properties::{Property, format_property, parse_properties};

use crate::base::ids::{ParseUuidError, Uuid};
use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};

/// UTF-8's byte order mark, as Java reads it in a properties file.
pub(crate) const BYTE_ORDER_MARK: &str = "\u{ef}\u{bb}\u{bf}";

// Java: String.trim.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches(|c| c <= ' ')
}

/// What `\s` matches in Java's regular expressions.
pub(crate) fn is_space(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\n' | '\x0b' | '\x0c' | '\r')
}

// Java: BufferedReader.readLine also ends a line at a lone carriage return.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split_terminator('\n').flat_map(|line| line.trim_suffix('\r').split('\r'))
}

// Java: split("\\s+") gives an empty first field for leading white space, and none for trailing.
pub(crate) fn fields(line: &str) -> impl Iterator<Item = &str> {
    let parts = line.trim_end_matches(is_space).split(is_space).enumerate();
    parts.filter(|(index, field)| *index == 0 || !field.is_empty()).map(|(_, field)| field)
}

// Kafka: Uuid.fromString accepts padding, and ignores the last four bits of the 22 characters.
pub(crate) fn parse_id(text: &str) -> Result<Uuid, ParseUuidError> {
    const DECODER: GeneralPurpose = GeneralPurpose::new(
        &base64::alphabet::URL_SAFE,
        NO_PAD.with_decode_allow_trailing_bits(true),
    );
    let decoded = DECODER.decode(text.trim_suffix("=="));
    decoded.ok().and_then(|bytes| bytes.try_into().ok()).map(Uuid).ok_or(ParseUuidError)
}

/// The ASCII in a file in UTF-16. It shows what kind of file that is and whose, but no value.
pub(crate) fn ascii_of_utf16(bytes: &[u8]) -> Vec<u8> {
    bytes.iter().copied().filter(|byte| matches!(byte, 1..=0x7f)).collect()
}

/// What an editor or a shell did to a file, as a clause. Java undoes neither.
pub(crate) fn describe_encoding(bytes: &[u8]) -> Option<&'static str> {
    if is_utf16(bytes) {
        Some("it is in UTF-16")
    } else if bytes.starts_with("\u{feff}".as_bytes()) {
        Some("it begins with a byte order mark")
    } else {
        None
    }
}

/// The same for a checkpoint that Kafka refuses, which has no room for stray white space either.
pub(crate) fn describe_editing(bytes: &[u8]) -> Option<String> {
    if let Some(cause) = describe_encoding(bytes) {
        return Some(cause.to_owned());
    }
    (1..).zip(lines(std::str::from_utf8(bytes).ok()?)).find_map(|(number, line): (usize, _)| {
        match line.trim_matches(is_space) {
            "" => Some(format!("line {number} is blank")),
            bare if bare != line => Some(format!("line {number} begins or ends with white space")),
            _ => None,
        }
    })
}
