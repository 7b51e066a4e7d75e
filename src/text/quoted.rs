//! Names inside sentences.

use std::fmt;

/// A double-quoted name for use in a sentence. Names longer than Kafka accepts are truncated, since a log may contain
/// thousands of 32,767-byte names.
#[derive(Clone, Copy, Debug)]
pub struct Quoted<'a>(pub &'a str);

impl Quoted<'_> {
    /// The maximum number of characters shown. Topic names have at most 249.
    const LONGEST: usize = 250;
}

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let beyond = self.0.char_indices().nth(Self::LONGEST);
        match beyond.and_then(|(at, _)| self.0.get(..at)) {
            Some(beginning) => write!(f, "{beginning:?}... ({} bytes)", self.0.len()),
            None => write!(f, "{:?}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_whole_up_to_the_longest_that_kafka_accepts() {
        assert_eq!(Quoted("a\"b").to_string(), r#""a\"b""#);
        let longest = "ä".repeat(250);
        assert_eq!(Quoted(&longest).to_string(), format!("\"{longest}\""));
        let beyond = format!("{longest}ä");
        let clipped = format!("\"{longest}\"... (502 bytes)");
        assert_eq!(Quoted(&beyond).to_string(), clipped);
    }
}
