//! The values that a broker reports in its registration (KIP-1326, a draft).
//!
//! The draft's code writes each parsed value with Java's `String.valueOf`, whereas the KIP's text
//! has the values of `server.properties`. Either may ship.

use super::{Type, definition};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::is_masked_value;
use itertools::Itertools as _;
use std::borrow::Cow;

/// A reported value as `kafka-configs.sh --describe` prints it: `a,b` for `[a, b]`, and `a.B` for
/// `class a.B`. Returns `None` for the text `null`, which stands for a key that is not set.
pub(crate) fn parse_reported_value<'a>(key: &str, text: Cow<'a, str>) -> Option<Cow<'a, str>> {
    if text == "null" {
        return None;
    }
    if is_masked_value(&*text) {
        return Some(text);
    }

    let parsed = match definition(ConfigResourceType::BROKER, key).map(|known| known.kind) {
        Some(Type::List) => Some(join_items(strip_brackets(&text).unwrap_or(&text))),
        Some(Type::Class) => class_name(&text),
        Some(_) => None,
        // A newer release has keys whose types only their spelling shows.
        None => strip_brackets(&text).map(join_items).or_else(|| class_name(&text)),
    };
    Some(parsed.map_or(text, Cow::Owned))
}

fn strip_brackets(text: &str) -> Option<&str> {
    text.strip_circumfix('[', ']')
}

fn join_items(list: &str) -> String {
    list.split(',').map(str::trim_ascii).join(",")
}

fn class_name(text: &str) -> Option<String> {
    text.strip_prefix("class ").map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_spellings_give_the_same_value() {
        for (key, text, expected) in [
            ("log.cleanup.policy", "[compact, delete]", Some("compact,delete")),
            ("log.cleanup.policy", "compact, delete", Some("compact,delete")),
            ("metric.reporters", "[]", Some("")),
            ("controller.quorum.bootstrap.servers", "[[::1]:9093]", Some("[::1]:9093")),
            ("controller.quorum.bootstrap.servers", "[::1]:9093", Some("[::1]:9093")),
            ("principal.builder.class", "class a.B", Some("a.B")),
            ("principal.builder.class", "a.B", Some("a.B")),
            ("client.configs.policy.class.name", "class a.B", Some("a.B")),
            ("key.of.a.later.release", "[a, b]", Some("a,b")),
            ("log.retention.ms", "null", None),
            // These only look like Java's spelling.
            ("broker.rack", "[a, b]", Some("[a, b]")),
            ("broker.rack", "class A", Some("class A")),
            ("metric.reporters", "[redacted]", Some("[redacted]")),
        ] {
            assert_eq!(parse_reported_value(key, text.into()).as_deref(), expected, "{text}");
        }
    }
}
