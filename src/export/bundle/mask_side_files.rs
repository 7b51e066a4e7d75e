//! Masks the files that are not segments or snapshots.

use crate::base::text::parse_properties;
use crate::evidence::log_dirs::parse_offset_checkpoint;
use crate::kafka::secrets::{REDACTED, mask_property};
use crate::log::MASKED_PROPERTIES_HEADER;
use crate::log::{file_name, is_valid_side_file};
use itertools::Itertools as _;
use serde_json::{Value, json};
use std::path::Path;

/// The content of a file that is left out.
pub(super) const LEFT_OUT_PLACEHOLDER: &[u8] = b"(left out of the bundle)";

/// Keeps what is parsed of a file. Of anything else, such as an index, it only keeps whether it is
/// all zeros, as after a lost write, or ends in zeros, as a preallocated index does.
pub(super) fn mask_side_file(path: &Path, bytes: &[u8]) -> Vec<u8> {
    const INDEX_ENTRY_BYTES: usize = 8;
    let blank = || {
        let zeros = bytes.iter().rev().take_while(|byte| **byte == 0).count();
        [
            if zeros < bytes.len() { LEFT_OUT_PLACEHOLDER } else { &[] },
            &vec![0; zeros.min(INDEX_ENTRY_BYTES)],
        ]
        .concat()
    };
    sanitize_known_file(path, bytes).map_or_else(blank, String::into_bytes)
}

fn sanitize_known_file(path: &Path, bytes: &[u8]) -> Option<String> {
    const IDENTITY_KEYS: [&str; 5] =
        ["version", "node.id", "broker.id", "cluster.id", "directory.id"];
    let text = || String::from_utf8_lossy(bytes);
    match &*file_name(path) {
        name if name.ends_with("-offset-checkpoint") => {
            parse_offset_checkpoint(&text()).map(|_| text().into())
        }
        ".kafka_cleanshutdown" => {
            let content: Value = serde_json::from_slice(bytes).ok()?;
            let [version, epoch] = ["version", "brokerEpoch"].map(|key| content[key].as_i64());
            Some(json!({"version": version, "brokerEpoch": epoch}).to_string())
        }
        // The placeholder alone would be a valid properties file.
        "meta.properties"
            if !is_valid_side_file(path, bytes) && bytes.iter().any(|byte| *byte != 0) =>
        {
            Some(property_line("version", REDACTED))
        }
        _ if !is_valid_side_file(path, bytes) => None,
        "meta.properties" => {
            let properties = parse_properties(&text()).ok()?;
            let lines = IDENTITY_KEYS
                .iter()
                .filter_map(|key| Some(property_line(key, properties.get(*key)?)));
            let mut content: String = lines.collect();
            if !properties.contains_key("version") {
                content.push_str(&property_line("version", "0"));
            }
            Some(content)
        }
        "quorum-state" => Some(
            serde_json::Deserializer::from_slice(bytes)
                .into_iter::<Value>()
                .next()?
                .ok()?
                .to_string(),
        ),
        "partition.metadata" => Some(text().split_inclusive('\n').take(2).collect()),
        _ => Some(text().into()),
    }
}

/// Writes a `server.properties` without secrets and comments.
pub(super) fn mask_server_properties<'a>(
    properties: impl Iterator<Item = (&'a str, &'a str)>,
) -> Vec<u8> {
    let lines = properties.filter_map(|(key, value)| {
        let masked = mask_property(key.trim_start_matches('\u{feff}'), value)?;
        Some(property_line(key, &masked))
    });
    format!("{MASKED_PROPERTIES_HEADER}\n{}", lines.format("")).into_bytes()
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
