//! Splits the text of an entry into its message and its exceptions.
//!
//! This runs for every warning and error of a log, so it copies only what it has to change.

use crate::server_log::compile;
use itertools::Itertools as _;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

pub(crate) const EXCEPTION_CLASS: &str = r"(?:[a-z]\w*\.)*[A-Z][\w$]*(?:Exception|Error)";
pub(super) const FRAME: &str = r"at [\w$./<>@-]+\([\w$.: ]*\)|\.\.\. \d+ (?:more|common frames)";
const CAUSED_BY: &str = "Caused by:";

/// The message and each exception in it, innermost first.
pub(crate) type Chain<'a> = [Cow<'a, str>];

pub(super) fn split(text: &str) -> Vec<Cow<'_, str>> {
    let mut chain = Vec::new();
    let mut end = text.len();
    for start in find_starts(text).rev().chain([0]) {
        let cause = clean(&text[start..end]);
        if !cause.is_empty() {
            chain.push(cause);
        }
        end = start;
    }
    chain
}

/// Where each cause but the outermost begins.
pub(super) fn find_starts(text: &str) -> impl DoubleEndedIterator<Item = usize> {
    let bytes = text.as_bytes();
    memchr::memchr2_iter(b'\n', b':', bytes).filter_map(move |at| match &bytes[at..] {
        [b'\n', ..] => Some(at),
        [b':', b' ', ..] if text[..=at].ends_with(CAUSED_BY) => Some(at + 1 - CAUSED_BY.len()),
        [b':', b' ', ..] => find_trailing_exception(&bytes[..at]),
        _ => None,
    })
}

/// Where the [`EXCEPTION_CLASS`] begins with which a text ends.
fn find_trailing_exception(text: &[u8]) -> Option<usize> {
    let stem = text.strip_suffix(b"Exception").or(text.strip_suffix(b"Error"))?;
    let start = stem.iter().rposition(|byte| !is_of_class(*byte)).map_or(0, |before| before + 1);
    let name = stem[start..].rsplit(|byte| *byte == b'.').next()?;
    name.first()?.is_ascii_uppercase().then_some(start)
}

fn is_of_class(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'$' | b'_')
}

/// Leaves only the words of a cause, with one space between them.
fn clean(cause: &str) -> Cow<'_, str> {
    static ANY_FRAME: LazyLock<Regex> = LazyLock::new(|| compile(&format!(" (?:{FRAME})")));

    let cause = cause.trim_prefix(CAUSED_BY).trim();
    let cause = split_logger(cause).map_or(cause, |(message, _)| message.trim_end());
    // A trace that was pasted as one line still has its frames.
    let may_have_frames = memchr::memchr_iter(b':', cause.as_bytes())
        .any(|at| cause[..at].ends_with(".java") || cause[..at].ends_with(".scala"));
    if may_have_frames || cause.contains("  ") || cause.contains('\t') {
        return ANY_FRAME.replace_all(cause, "").split_whitespace().join(" ").into();
    }
    cause.into()
}

/// Kafka's layout ends a message with `(LOGGER)`, and Strimzi's older one adds `[THREAD]`.
pub(super) fn split_logger(mut text: &str) -> Option<(&str, &str)> {
    if text.ends_with(']') {
        text = &text[..=text.rfind(") [")?];
    }
    let text = text.strip_suffix(')')?;
    let start = memchr::memrchr(b'(', text.as_bytes())?;
    let logger = text[start + 1..].split(':').next()?;

    let is_of_kafka = ["kafka.", "org.", "state."].iter().any(|it| logger.starts_with(it));
    (is_of_kafka && is_class(logger)).then_some((&text[..start], logger))
}

pub(super) fn is_class(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(is_of_class)
}
