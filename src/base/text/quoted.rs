//! Names inside sentences.

use std::fmt;

/// A double-quoted name for use in a sentence. Names longer than Kafka accepts are truncated, since
/// a log may contain thousands of 32,767-byte names.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        /// Topic names have at most 249.
        const MAX_CHARS: usize = 250;
        let overflow = self.0.char_indices().nth(MAX_CHARS);
        match overflow.and_then(|(index, _)| self.0.get(..index)) {
            Some(prefix) => write!(f, "{prefix:?}... ({} bytes)", self.0.len()),
            None => write!(f, "{:?}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_truncated_above_250_characters() {
        assert_eq!(Quoted("a\"b").to_string(), r#""a\"b""#);
        let longest = "ä".repeat(250);
        assert_eq!(Quoted(&longest).to_string(), format!("\"{longest}\""));
        let overflow = format!("{longest}ä");
        let clipped = format!("\"{longest}\"... (502 bytes)");
        assert_eq!(Quoted(&overflow).to_string(), clipped);
    }
}
