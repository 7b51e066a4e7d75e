//! Names inside sentences.

use std::fmt;

/// A name in double quotes, as it is in a sentence. Of one that is longer than any name that Kafka
/// accepts only the beginning is given: a record may have 32,767 bytes of it, and a log thousands of those.
#[derive(Clone, Copy, Debug)]
pub struct Quoted<'a>(pub &'a str);

impl Quoted<'_> {
    /// Characters at most. A topic's name has 249.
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
