//! Masks the files that are not segments or snapshots.

use crate::base::text::parse_properties;
use crate::evidence::log_dirs::parse_offset_checkpoint;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Type};
use crate::kafka::secrets::{REDACTED, should_mask_config};
use crate::log::{file_name, is_valid_side_file};
use itertools::Itertools as _;
use serde_json::{Value, json};
use std::path::Path;

/// The content of a file that is left out.
pub(super) const LEFT_OUT_PLACEHOLDER: &[u8] = b"(left out of the bundle)";

/// Keeps what is parsed of a file. Of anything else, such as an index, it only keeps whether it is all zeros, as after a
/// lost write, or ends in zeros, as a preallocated index does.
pub(super) fn mask_side_file(path: &Path, bytes: &[u8]) -> Vec<u8> {
    const INDEX_ENTRY_BYTES: usize = 8;
    let blank = || {
        let zeros = bytes.iter().rev().take_while(|byte| **byte == 0).count();
        [if zeros < bytes.len() { LEFT_OUT_PLACEHOLDER } else { &[] }, &vec![0; zeros.min(INDEX_ENTRY_BYTES)]].concat()
    };
    sanitize_known_file(path, bytes).map_or_else(blank, String::into_bytes)
}

fn sanitize_known_file(path: &Path, bytes: &[u8]) -> Option<String> {
    const IDENTITY_KEYS: [&str; 5] = ["version", "node.id", "broker.id", "cluster.id", "directory.id"];
    let text = || String::from_utf8_lossy(bytes);
    match &*file_name(path) {
        name if name.ends_with("-offset-checkpoint") => parse_offset_checkpoint(&text()).map(|_| text().into()),
        ".kafka_cleanshutdown" => {
            let content: Value = serde_json::from_slice(bytes).ok()?;
            let [version, epoch] = ["version", "brokerEpoch"].map(|key| content[key].as_i64());
            Some(json!({"version": version, "brokerEpoch": epoch}).to_string())
        }
        // The placeholder alone would be a valid properties file.
        "meta.properties" if !is_valid_side_file(path, bytes) => Some(property_line("version", REDACTED)),
        _ if !is_valid_side_file(path, bytes) => None,
        "meta.properties" => {
            let properties = parse_properties(&text()).ok()?;
            let lines = IDENTITY_KEYS.iter().filter_map(|key| Some(property_line(key, properties.get(*key)?)));
            Some(lines.chain((!properties.contains_key("version")).then(|| property_line("version", "0"))).collect())
        }
        "quorum-state" => {
            Some(serde_json::Deserializer::from_slice(bytes).into_iter::<Value>().next()?.ok()?.to_string())
        }
        "partition.metadata" => Some(text().split_inclusive('\n').take(2).collect()),
        _ => Some(text().into()),
    }
}

/// Writes a `server.properties` without secrets and comments. A line that is no config key is left out too: it may be
/// a part of a secret whose line lacks its backslash.
pub(super) fn mask_server_properties<'a>(properties: impl Iterator<Item = (&'a str, &'a str)>) -> Vec<u8> {
    let is_key = |key: &str| {
        key.split_once('.')
            .is_some_and(|(first, _)| first.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit()))
            && key.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
            // A line that lacks its `=` has the password in its key.
            && !key.split("password").skip(1).any(|rest| rest.starts_with(char::is_alphanumeric) && !rest.contains('.'))
    };
    let lines = properties.filter_map(|(key, value)| {
        let kind = configs::definition(ConfigResourceType::BROKER, key).map(|config| config.kind);
        let remark = find_comment_start(key, kind, value);
        // What looks like the start of a remark may be in the middle of a password, which in a URL ends at an `@`.
        let word_end = remark.map(|start| start.max(value.rfind('@').unwrap_or(0))).and_then(|start| {
            value.match_indices(char::is_whitespace).map(|(index, space)| index + space.len()).find(|end| *end >= start)
        });
        let judged = &value[..word_end.unwrap_or(value.len())];
        let value = match remark {
            _ if !value.is_empty() && should_mask_config(ConfigResourceType::BROKER, key, judged) => REDACTED,
            // Java takes a remark as a part of the value, so the value has to stay invalid.
            Some(start) => &format!("{}#", &value[..start]),
            None => value,
        };
        (kind.is_some() || is_key(key) && !value.is_empty()).then(|| property_line(key, value))
    });
    format!("# Masked by kraftlens: secrets and comments are left out.\n{}", lines.format("")).into_bytes()
}

/// Where something begins that cannot belong to a value: a remark, or a line that a stray backslash has joined to it.
fn find_comment_start(key: &str, kind: Option<Type>, value: &str) -> Option<usize> {
    let is_word_char = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let is_path = [".dir", ".dirs", ".location"].iter().any(|end| key.ends_with(end));
    let may_have_spaces = is_path || key.ends_with(".rules") || key.ends_with("super.users");
    let has_space_in_brackets = |rest: &str| rest.chars().take_while(|c| *c != ')').any(|c| c == ' ');
    let value = value.trim_end();
    let starts_remark = |&(index, c): &(usize, char)| {
        let (before, after) = (&value[..index], &value[index + c.len_utf8()..]);
        let is_after_space = before.ends_with(char::is_whitespace);
        match kind.filter(|_| !value.starts_with("${")) {
            Some(Type::Int | Type::Short | Type::Long) => !(c.is_ascii_digit() || index == 0 && "+-".contains(c)),
            Some(Type::Double | Type::Boolean) => !is_word_char(c),
            _ if c.is_whitespace() => false,
            _ if c == '#' || is_after_space && (c == '!' || c == '/' && after.starts_with('/')) => true,
            _ if is_after_space && is_path && (c == ';' || c == '(' && has_space_in_brackets(after)) => true,
            _ if c == '=' => before[before.trim_end_matches(is_word_char).len()..].contains('.'),
            _ => is_after_space && !may_have_spaces && c != ',' && !before.trim_end().ends_with(','),
        }
    };
    value.char_indices().find(starts_remark).map(|(index, _)| index)
}

// Java: Properties.store.
fn property_line(key: &str, value: &str) -> String {
    let escape = |text: &str, is_key: bool| -> String {
        let escape_unit = |(index, unit): (usize, u16)| match u8::try_from(unit).map(char::from) {
            Ok(c @ ('=' | ':' | ' ')) if is_key || index == 0 => format!("\\{c}"),
            Ok(c @ ' '..='~') if c != '\\' => c.to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        text.encode_utf16().enumerate().map(escape_unit).collect()
    };
    format!("{}={}\n", escape(key, true), escape(value, false))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mask(key: &str, value: &str) -> Option<String> {
        let text = String::from_utf8(mask_server_properties([(key, value)].into_iter())).unwrap();
        parse_properties(&text).unwrap().remove(key)
    }

    #[test]
    fn remarks_and_joined_lines_are_cut_off() {
        for (key, value, kept) in [
            ("broker.rack", "a#hunter2", "a#"),
            ("broker.rack", "a // hunter2", "a #"),
            ("broker.rack", "a the password is hunter2", "a #"),
            ("num.io.threads", "8;hunter2", "8#"),
            ("log.dirs", "/my disk ! hunter2", "/my disk #"),
            ("ssl.keystore.location", "/k.jks ; pw hunter2", "/k.jks #"),
            ("ssl.keystore.location", "/k.jks (password is hunter2)", "/k.jks #"),
            ("ssl.key.pasword", "123456", REDACTED),
            ("log.dirs", "/amy.setting=hunter2", "/amy.setting#"),
            ("super.users", "User:CN=a b # password=hunter2", "User:CN=a b #"),
            ("sasl.oauthbearer.token.endpoint.url", "https://user:hunter#2@host", REDACTED),
            ("sasl.oauthbearer.token.endpoint.url", "https://user:hunter 2 or 3@host", REDACTED),
        ] {
            assert_eq!(mask(key, value).as_deref(), Some(kept), "{value}");
        }
        assert_eq!(mask("Summer.leak", "2024"), None);
        assert_eq!(mask("listener.name.a.ssl.key.passwordHunter2", "="), None);
    }

    #[test]
    fn valid_values_are_kept() {
        let defaults = configs::all().iter().filter(|config| config.scope == configs::Scope::Broker);
        let defaults = defaults.filter_map(|config| Some((config.name, config.default_value()?)));
        let others = [
            ("listeners", "A://:9092  , B://:9093 "),
            ("log.dirs", "/my disk (1)/kafka (x86)"),
            ("password.encoder.iterations", "4096"),
            ("num.io.threads", "${env:THREADS}"),
            ("super.users", "User:CN=John Doe,O=x; User:b"),
            ("my.plugin.threads", "-1"),
        ];
        for (key, value) in defaults.chain(others) {
            assert_eq!(mask(key, value).as_deref(), Some(value), "{key}");
        }
    }
}
