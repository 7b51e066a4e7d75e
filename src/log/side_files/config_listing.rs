//! Recognizes Kafka's own listings of a node's configs. Both would parse as a `server.properties`,
//! but they have defaults and dynamic values among the static ones.

use super::java_text;
use memchr::memmem;
use std::borrow::Cow;

/// What a bundle has in place of the outputs of `kafka-configs.sh`.
pub(crate) const BUNDLED_DESCRIBED_CONFIGS: &str = "kraftlens-described-configs.json";

/// How much of a file is searched for a heading. The tool may print warnings before the first one.
pub(crate) const LISTING_HEAD_BYTES: u64 = 16 << 10;

/// A text in which Kafka lists configs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConfigListing {
    /// The output of `kafka-configs.sh --describe`, or a part of it.
    Described,
    /// What a server log has after `KafkaConfig values:`.
    Logged,
}

impl ConfigListing {
    /// `None` for any other text, even if it quotes a listing in comments.
    pub(crate) fn detect(bytes: &[u8]) -> Option<Self> {
        /// A real file has no reason to set even one key to `null`.
        const MIN_NULL_COUNT: usize = 3;
        let text = to_text(bytes);
        let lines = || java_text::lines(&text).filter(|line| !is_blank_or_comment(line));
        let is_described = |line: &str| line.contains(" sensitive=") && line.contains("synonyms={");
        // A value in a real file may look like such a line.
        let described_count = lines().filter(|line| is_described(line)).count();
        if lines().any(is_heading_of_broker) || described_count > lines().count() / 2 {
            return Some(Self::Described);
        }

        let has_title = lines().any(|line| line.trim_end().ends_with("KafkaConfig values:"));
        let null_count = lines().filter(|line| line.trim_end().ends_with(" = null")).count();
        let is_logged = |line: &str| line.starts_with('\t') && line.contains(" = ");
        let has_only_logged_lines = lines().next().is_some() && lines().all(is_logged);
        (has_title || null_count >= MIN_NULL_COUNT || has_only_logged_lines).then_some(Self::Logged)
    }

    /// Why it cannot be read as a `server.properties`, and what to do.
    pub(crate) fn why_no_file(self) -> &'static str {
        match self {
            Self::Described => {
                "it is the output of kafka-configs.sh, and a node cannot start with that; pass the \
                 node's real server.properties"
            }
            Self::Logged => {
                "it is a server log or a part of one, which mixes dynamic configs with the static \
                 ones; pass a server.properties, or the output of kafka-configs.sh with \
                 --describe and --all"
            }
        }
    }
}

/// Whether the first bytes of a file have a heading that `kafka-configs.sh` prints for a broker.
pub(crate) fn has_described_broker(head: &[u8]) -> bool {
    let has = |part: &[u8]| memmem::find(head, part).is_some();
    (java_text::is_utf16(head) || has(b" configs for broker "))
        && java_text::lines(&to_text(head)).any(is_heading_of_broker)
}

/// Whether a text has little more than one block of configs from a server log.
pub(crate) fn is_lone_logged_block(bytes: &[u8]) -> bool {
    /// For its title, its logger and a shell's prompts.
    const MAX_OTHER_LINES: usize = 6;
    let text = to_text(bytes);
    let others = text.lines().filter(|line| !is_blank_or_comment(line) && !line.contains(" ="));
    others.count() <= MAX_OTHER_LINES && ConfigListing::detect(bytes) == Some(ConfigListing::Logged)
}

fn is_heading_of_broker(line: &str) -> bool {
    let line = line.trim_start_matches('\u{feff}').trim();
    (line.starts_with("All configs for broker ") || line.starts_with("Dynamic configs for broker "))
        && line.ends_with(" are:")
}

fn is_blank_or_comment(line: &str) -> bool {
    let line = line.trim_start();
    line.is_empty() || line.starts_with(['#', '!'])
}

/// Enough to recognize a format, but not to read its values.
fn to_text(bytes: &[u8]) -> Cow<'_, str> {
    if java_text::is_utf16(bytes) {
        return String::from_utf8_lossy(&java_text::ascii_of_utf16(bytes)).into_owned().into();
    }
    String::from_utf8_lossy(bytes)
}
