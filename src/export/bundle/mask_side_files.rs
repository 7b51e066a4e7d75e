//! Masks the files that are not segments or snapshots.

use crate::base::zeros::without_trailing_zeros;
use crate::evidence::log_dirs::parse_offset_checkpoint;
use crate::kafka::configs::checks::flaws_for_bundle;
use crate::kafka::secrets::{REDACTED, mask_in_file};
use crate::log::java_text::{self, format_property, parse_properties};
use crate::log::{ServerProperties, file_name, format_masked_properties, is_valid_side_file};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// The content of a file that is left out.
pub(super) const LEFT_OUT_PLACEHOLDER: &[u8] = b"(left out of the bundle)";

/// Keeps what is parsed of a file. Of anything else, such as an index, it only keeps whether it is
/// all zeros, as after a lost write, or ends in zeros, as a preallocated index does.
pub(super) fn mask_side_file(path: &Path, bytes: &[u8]) -> Vec<u8> {
    const INDEX_ENTRY_BYTES: usize = 8;
    let blank = || {
        let zeros = bytes.len() - without_trailing_zeros(bytes).len();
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
            parse_offset_checkpoint(bytes).map(|_| text().into())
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
            Some(format_property("version", REDACTED))
        }
        _ if !is_valid_side_file(path, bytes) => None,
        "meta.properties" => {
            let properties = parse_properties(bytes).ok()?.into_iter();
            let properties: BTreeMap<_, _> = properties.map(|it| (it.key, it.value)).collect();
            let lines = IDENTITY_KEYS
                .iter()
                .filter_map(|key| Some(format_property(key, properties.get(*key)?)));
            let mut content: String = lines.collect();
            if !properties.contains_key("version") {
                content.push_str(&format_property("version", "0"));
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
        "partition.metadata" => {
            Some(java_text::lines(&text()).take(2).map(|line| format!("{line}\n")).collect())
        }
        _ => Some(text().into()),
    }
}

/// Writes a `server.properties` without secrets and comments.
pub(super) fn mask_server_properties(file: &ServerProperties) -> Vec<u8> {
    let settings = file.entries().filter_map(|(key, _)| Some((key, mask_in_file(file, key)?)));
    format_masked_properties(settings, &flaws_for_bundle(file))
}
