//! Compares two versions of a node's `server.properties`. On released Kafka, these files are the
//! only evidence of static configs.

use super::{Action, Difference};
use crate::kafka::secrets::{is_masked_value, is_secret_property, is_setting};
use crate::log::ServerProperties;
use crate::model::{FieldChange, Id, Value};
use std::collections::BTreeSet;

/// A changed static config for each key that differs. A key that is not set has a null value, and
/// masked values are not compared.
pub(crate) fn server_properties_differences(
    before: &ServerProperties,
    after: &ServerProperties,
) -> Vec<Difference> {
    let Some(node) = after.node_id() else { return Vec::new() };
    let settings = before.entries().chain(after.entries());
    let settings = settings.filter(|(key, value)| is_setting(key, value));
    let keys: BTreeSet<&str> = settings.map(|(key, _)| key).collect();

    let mut differences = Vec::new();
    for key in keys {
        let texts = [before, after].map(|file| file.get(key).map(str::trim));
        if texts[0] == texts[1] || texts.iter().flatten().any(is_masked_value) {
            continue;
        }

        let [old, new] = texts.map(|text| match text {
            Some(text) if is_secret_property(key, text) => Value::Secret(text.to_owned()),
            Some(text) => Value::Text(text.to_owned()),
            None => Value::Null,
        });
        let change = FieldChange {
            name: "value".into(),
            before: Some(old),
            after: Some(new),
            is_volatile: false,
        };
        differences.push(Difference {
            id: Id::StaticConfig(node, key.into()),
            former_id: None,
            topic_name: None,
            action: Action::Changed,
            before_record: None,
            after_record: None,
            fields: vec![change],
        });
    }
    differences
}
