//! Recognizes Kafka's own error messages, for people who have a server log but not yet the files.

use crate::base::problem::Code;
use crate::base::sort::sorted_by_key;
use crate::diagnosis::rules::{RULES, means_no_quorum_leader};
use regex::bytes::{Regex, RegexBuilder};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, BufRead, Read as _};
use std::sync::LazyLock;

/// A known message that was found in a text.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ServerLogMatch {
    /// The problems that make Kafka log it.
    pub codes: Vec<Code>,
    /// How many lines have it.
    pub count: u64,
    /// The last of these lines, counted from 1.
    #[serde(rename = "line")]
    pub last_line: u64,
    /// That line from where the message begins, shortened. It is not escaped.
    pub text: String,
}

const MAX_LINE_CHUNK_BYTES: u64 = 1 << 20;
/// How many bytes of a line are quoted.
const MAX_QUOTE_BYTES: usize = 240;
/// A node logs this once it has a leader. Until then, a healthy start complains that there is none.
// Kafka: MetadataLoader.stillNeedToCatchUp.
const CAUGHT_UP_MESSAGE: &str = "The loader finished catching up";

struct Patterns {
    /// Matches if any message does. Most lines are rejected by this alone.
    any_message: Regex,
    caught_up: Regex,
    per_message: Vec<(Regex, Vec<Code>)>,
}

static PATTERNS: LazyLock<Patterns> = LazyLock::new(|| {
    let file_codes = Code::ALL.iter().map(|code| (*code, code.kafka_log_patterns()));
    let mut codes: BTreeMap<&str, Vec<Code>> = BTreeMap::new();
    for (code, messages) in
        file_codes.chain(RULES.iter().map(|rule| (rule.code(), rule.server_log_messages)))
    {
        messages.iter().for_each(|message| codes.entry(message).or_default().push(code));
    }
    Patterns {
        any_message: compile(codes.keys().copied()),
        caught_up: compile([CAUGHT_UP_MESSAGE]),
        per_message: codes
            .into_iter()
            .map(|(message, codes)| (compile([message]), codes))
            .collect(),
    }
});

fn compile<'a>(messages: impl IntoIterator<Item = &'a str>) -> Regex {
    let pattern =
        |message: &str| message.split('*').map(regex::escape).collect::<Vec<_>>().join(".*");
    let alternatives: Vec<String> = messages.into_iter().map(pattern).collect();
    let regex =
        RegexBuilder::new(&alternatives.join("|")).case_insensitive(true).unicode(false).build();
    regex.expect("the messages are escaped constants")
}

/// Finds the known messages in a server log, a stack trace or a single line. Those with the fewest
/// possible causes come first, and among them the latest. Complaints about a missing leader are
/// left out if the node found one later.
///
/// # Errors
/// If `input` cannot be read.
pub fn find_server_log_matches(mut input: impl BufRead) -> io::Result<Vec<ServerLogMatch>> {
    let mut found: BTreeMap<usize, ServerLogMatch> = BTreeMap::new();
    let mut bytes = Vec::new();
    let mut line = 1u64;
    while input.by_ref().take(MAX_LINE_CHUNK_BYTES).read_until(b'\n', &mut bytes)? > 0 {
        if PATTERNS.caught_up.is_match(&bytes) {
            found.retain(|_, message| !message.codes.iter().copied().any(means_no_quorum_leader));
        } else if PATTERNS.any_message.is_match(&bytes) {
            for (index, (regex, codes)) in PATTERNS.per_message.iter().enumerate() {
                let Some(rest) =
                    regex.find(&bytes).and_then(|matched| bytes.get(matched.start()..))
                else {
                    continue;
                };
                let text = String::from_utf8_lossy(
                    rest.get(..MAX_QUOTE_BYTES).unwrap_or(rest).trim_ascii_end(),
                )
                .into_owned();
                let count = found.get(&index).map_or(1, |earlier| earlier.count + 1);
                found.insert(
                    index,
                    ServerLogMatch { codes: codes.clone(), count, last_line: line, text },
                );
            }
        }
        line += u64::from(bytes.ends_with(b"\n"));
        bytes.clear();
    }
    Ok(sorted_by_key(found.into_values(), |message| {
        (message.codes.len(), Reverse(message.last_line))
    }))
}
