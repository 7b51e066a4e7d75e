//! What may be shown of an entry.
//!
//! Kafka repeats whatever it was given, so any word of an entry may be a secret. A quote therefore
//! keeps only what is known to be harmless: the class of an exception, the words that the catalog
//! has for the message, the operating system's own error, and the fields that name a node, a
//! partition, a path or a config.

use super::analysis::Analysis;
use super::subjects::Subjects;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::kafka::secrets::{REDACTED, is_secret_config, is_secret_property};
use crate::query::tree::Secrets;
use crate::server_log::catalog::{CATALOG, KnownMessage, MessageKind};
use crate::server_log::compile;
use crate::server_log::layout::{EXCEPTION_CLASS, head};
use itertools::Itertools as _;
use regex::Regex;
use std::borrow::Cow;
use std::ops::Range;
use std::sync::LazyLock;

pub(super) const MAX_QUOTE_BYTES: usize = 400;
const OMISSION: &str = "...";

static CLASS: LazyLock<Regex> =
    LazyLock::new(|| compile(&format!(r"^[a-z]\w*\.{EXCEPTION_CLASS}\b:?")));

/// The fields that have the same form in all messages.
static FIELD: LazyLock<Regex> = LazyLock::new(|| {
    let nouns = "(?i:node|broker|controller|voter|leader|offset|epoch|level|size|version|segment)";
    let fields = [
        // Kafka: LogContext.
        r"^\[[A-Z][A-Za-z]*(?:,? [A-Za-z]+=[\w./-]+)*\]",
        &format!(r"\b(?:(?:at|from|to|in|with|for) )?{nouns}(?: is)? -?\d+\b"),
        // Java: InetSocketAddress.
        r"\([\w.-]*/(?:[\d.:]+|<unresolved>:\d+)\)",
        r"UnknownHostException: [\w.-]+(?::|$)",
        r"\b[A-Z_]+_AUTHORIZATION_FAILED\b",
        // Kafka: StandardAuthorizerData.
        r"\b(?:Principal|operation|from host|on resource) = [\w:.@*-]+",
        r"bind to [\w.-]+:\d+:",
    ];
    compile(&fields.join("|"))
});

/// Kafka: ConfigException. A message that was cut short has lost its key.
static INVALID_VALUE: LazyLock<Regex> =
    LazyLock::new(|| compile(r"Invalid value |( for configuration )([\w.-]*\w)"));

/// Why ConfigDef rejects a value, where that does not repeat the value.
static REASON: LazyLock<Regex> = LazyLock::new(|| {
    let reasons = [
        r"Value must be (?:at least|no more than) -?[\d.]+",
        r"Not a number of type [A-Z]+",
        r"Expected value to be either true or false",
        r"String must be one of: [\w, .-]+",
    ];
    compile(&format!(": (?:{})$", reasons.join("|")))
});

/// The C library's text for an error number, as Java repeats it.
static SYSTEM_ERROR: LazyLock<Regex> = LazyLock::new(|| {
    let lines = include_str!("../catalog/system-errors.txt").lines();
    let texts = lines.filter(|line| !line.starts_with('#')).map(regex::escape).join("|");
    compile(&format!(r": (?:{texts})\.?$| \((?:{texts})\)"))
});

/// The texts of a failure, as they may be shown.
pub(super) struct Quote {
    pub text: String,
    pub context: Option<String>,
    pub subjects: Subjects,
    /// Whether it lacks the words that say what the cause is.
    pub is_cause_hidden: bool,
}

impl Quote {
    pub(super) fn new(analysis: &Analysis<'_>, secrets: Secrets) -> Self {
        let message = analysis.message();
        let chain = &analysis.chain;

        // The known message says more about what Kafka was doing than the outermost one.
        let outer = match analysis.found {
            Some(found) if found.depth > 0 => chain.get(found.depth),
            _ => chain.iter().skip(1).next_back(),
        };
        let outer = outer.map(|text| &**text);

        let masked = Vec::from_iter(chain.iter().map(|text| Cow::from(mask_invalid_value(text))));
        let mut subjects = Subjects::find(message, &masked);

        // Where a message is unknown or rejects a setting, a path may be any value with a slash.
        if message.is_none_or(KnownMessage::may_quote_setting) {
            subjects.path = None;
        }
        if message.is_none() {
            subjects.config = subjects.config.filter(|key| is_defined(key));
        }

        if secrets == Secrets::Revealed {
            let text = chain.first().map(|text| shorten(text)).unwrap_or_default();
            return Self { text, context: outer.map(shorten), subjects, is_cause_hidden: false };
        }

        let innermost = masked.first().map_or("", |text| text);
        let context = outer.and_then(|outer| {
            let outer = mask_invalid_value(outer);
            let known = CATALOG.find_wording(&outer)?;
            Some(quote_known(known, &outer, &subjects))
        });
        let wording = match message {
            Some(message) if message.find_own_words(innermost).is_empty() => {
                CATALOG.find_wording(innermost)
            }
            _ => message,
        };
        let text = match wording.or(message) {
            Some(known) => quote_known(known, innermost, &subjects),
            None => quote_unknown(innermost, analysis.entry.logger()),
        };

        // An exception with a general message leaves the reason to the rest of its text.
        let is_general = wording.is_some_and(|known| known.kind == MessageKind::General);
        let is_reason_known = SYSTEM_ERROR.is_match(innermost)
            || (wording.is_some() && !(is_general && CLASS.is_match(innermost)));
        let is_cause_hidden = message.is_none()
            || text.contains(REDACTED)
            || (!is_reason_known && text.ends_with(OMISSION));
        Self { text, context, subjects, is_cause_hidden }
    }
}

fn is_defined(key: &str) -> bool {
    let resources = [ConfigResourceType::BROKER, ConfigResourceType::TOPIC];
    resources.into_iter().any(|resource| definition(resource, key).is_some())
}

/// Where a message has the value that it rejects, and the key of that value.
fn find_invalid_value(text: &str) -> Option<(Range<usize>, &str)> {
    let opening = INVALID_VALUE.captures_iter(text).find(|found| found.get(1).is_none())?;
    let start = opening.get(0)?.end();
    let closings = INVALID_VALUE.captures_iter(text).filter_map(|it| it.get(1).zip(it.get(2)));
    match closings.last() {
        Some((closing, key)) if closing.start() >= start => {
            Some((start..closing.start(), key.as_str()))
        }
        _ => Some((start..text.len(), "")),
    }
}

/// Hides a rejected value wherever it is hidden in a file or in the metadata.
fn mask_invalid_value(text: &str) -> String {
    let Some((range, key)) = find_invalid_value(text) else { return text.to_owned() };
    let value = &text[range.clone()];
    let is_of_topic = definition(ConfigResourceType::BROKER, key).is_none()
        && definition(ConfigResourceType::TOPIC, key).is_some();
    let is_secret = if is_of_topic {
        is_secret_config(ConfigResourceType::TOPIC, key, value)
    } else {
        is_secret_property(key, value)
    };
    if !is_secret {
        return text.to_owned();
    }

    // The reason after the key may repeat the value, or a part of it.
    let closing = if key.is_empty() { String::new() } else { format!(" for configuration {key}") };
    format!("{}{REDACTED}{closing}", &text[..range.start])
}

fn quote_unknown(text: &str, logger: Option<&str>) -> String {
    let class = CLASS.find(text).map(|class| class.as_str().trim_end_matches(':'));
    let mut quote = class.unwrap_or("an error without an exception").to_owned();
    quote.extend(SYSTEM_ERROR.find(text).map(|error| error.as_str()));
    if let Some(logger) = logger {
        quote += &format!(", logged by {logger}");
    }
    shorten(&quote)
}

fn quote_known(message: &KnownMessage, text: &str, subjects: &Subjects) -> String {
    let mut kept = message.find_own_words(text);
    kept.extend(CLASS.find(text).map(|class| class.range()));
    if let Some((value, _)) = find_invalid_value(text) {
        // It has been judged by its key.
        kept.push(value);
        kept.extend(REASON.find(text).map(|reason| reason.range()));
    }
    if !message.may_quote_setting() {
        kept.extend(FIELD.find_iter(text).map(|field| field.range()));
    }
    kept.extend(SYSTEM_ERROR.find(text).map(|error| error.range()));
    for name in subjects.names() {
        let ranges = text.match_indices(&name).map(|(start, _)| start..start + name.len());
        kept.extend(ranges.filter(|range| is_whole_word(text, range)));
    }
    kept.sort_by_key(|range| range.start);
    shorten(&join_kept(text, &kept))
}

fn is_whole_word(text: &str, range: &Range<usize>) -> bool {
    !text[..range.start].ends_with(char::is_alphanumeric)
        && !text[range.end..].starts_with(char::is_alphanumeric)
}

/// `kept` is ordered by the beginnings. What lies between stays only if it is a bit of punctuation.
fn join_kept(text: &str, kept: &[Range<usize>]) -> String {
    let mut quote = String::new();
    let mut position = 0;
    for range in kept.iter().cloned().chain(std::iter::once(text.len()..text.len())) {
        if range.start > position {
            let gap = &text[position..range.start];
            if gap.len() <= 3 && gap.chars().all(|c| " .,:'\"`()[]".contains(c)) {
                quote.push_str(gap);
            } else {
                quote = format!("{} {OMISSION} ", quote.trim_end());
            }
        }
        if range.end > position {
            quote.push_str(&text[range.start.max(position)..range.end]);
        }
        position = position.max(range.end);
    }
    quote.trim().replace("  ", " ")
}

pub(super) fn shorten(text: &str) -> String {
    let ending = if text.len() > MAX_QUOTE_BYTES { OMISSION } else { "" };
    format!("{}{ending}", head(text, MAX_QUOTE_BYTES))
}
