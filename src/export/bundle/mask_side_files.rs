//! Masks the files that are not segments or snapshots.

use crate::base::text::parse_properties;
use crate::evidence::log_dirs::parse_offset_checkpoint;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::{REDACTED, should_mask_config};
use crate::log::{file_name, is_valid_side_file};
use itertools::Itertools as _;
use serde_json::{Value, json};
use std::path::Path;

/// The content of a file that is left out.
pub(super) const LEFT_OUT_PLACEHOLDER: &[u8] = b"(left out of the bundle)";

/// Keeps what is parsed of a file. Of anything else, such as an index, it only keeps whether it is all zeros, as after a
/// lost write, or ends in zeros, as a preallocated index does.
pub(super) fn mask_small_file(path: &Path, bytes: &[u8]) -> Vec<u8> {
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
    let first_lines = |count| text().split_inclusive('\n').take(count).collect();
    match &*file_name(path) {
        name if name.ends_with("-offset-checkpoint") => parse_offset_checkpoint(&text()).map(|_| text().into()),
        ".kafka_cleanshutdown" => {
            let content: Value = serde_json::from_slice(bytes).ok()?;
            Some(
                json!({"version": content["version"].as_i64(), "brokerEpoch": content["brokerEpoch"].as_i64()})
                    .to_string(),
            )
        }
        _ if !is_valid_side_file(path, bytes) => None,
        "meta.properties" => {
            let properties = parse_properties(&text()).ok()?;
            let lines = IDENTITY_KEYS.iter().filter_map(|key| Some(property_line(key, properties.get(*key)?)));
            Some(lines.chain((!properties.contains_key("version")).then(|| property_line("version", "0"))).collect())
        }
        "quorum-state" => {
            Some(serde_json::Deserializer::from_slice(bytes).into_iter::<Value>().next()?.ok()?.to_string())
        }
        "partition.metadata" => Some(first_lines(2)),
        _ => Some(text().into()),
    }
}

/// Writes a `server.properties` without secrets and comments. A line that is no config key is left out too: it may be
/// a part of a secret whose line lacks its backslash.
pub(super) fn mask_server_properties<'a>(properties: impl Iterator<Item = (&'a str, &'a str)>) -> Vec<u8> {
    let is_key = |key: &str| key.contains('.') && key.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    let lines = properties.filter_map(|(key, value)| {
        let is_defined = crate::kafka::configs::definition(ConfigResourceType::BROKER, key).is_some();
        // Java takes a comment after a value as a part of it, so the value has to stay invalid.
        let comment = value.match_indices('#').find(|(index, _)| *index == 0 || value[..*index].ends_with([' ', '\t']));
        let value = comment.map_or(value, |(index, _)| &value[..=index]);
        let is_masked = !value.is_empty() && should_mask_config(ConfigResourceType::BROKER, key, value);
        (is_defined || is_key(key) && !value.is_empty())
            .then(|| property_line(key, if is_masked { REDACTED } else { value }))
    });
    format!("# Masked by kraftlens: secrets and comments are left out.\n{}", lines.format("")).into_bytes()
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
