//! Compares two versions of a node's `server.properties`. On released Kafka, these files are the
//! only evidence of static configs. Later ones report them, hundreds at a time.

use super::comparison::DifferenceOutcome;
use super::{Action, AssessedDifference, Difference};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::{
    REDACTED, is_hidden_value, is_redacted_by_hand, is_secret_config, is_secret_in_file,
    is_setting, mask_in_file,
};
use crate::log::ServerProperties;
use crate::model::{FieldChange, Id, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The key of a change that stands for several static configs. Each is one of its fields.
pub(super) const SEVERAL_KEYS: &str = "*";

/// A static config that was added, removed or changed for each key that differs. Of a masked value,
/// only the visible part is compared.
pub(crate) fn server_properties_differences(
    before: &ServerProperties,
    after: &ServerProperties,
) -> Vec<Difference> {
    let Some((old, new)) = before.section().zip(after.section()) else {
        return compare_keys(before, after);
    };

    // What a node has described is compared with its like, since `--override` is in no file.
    let mut differences = Vec::new();
    if before.is_file() && after.is_file() {
        differences = compare_keys(before, after);
    }
    for difference in compare_keys(old, new) {
        if differences.iter().all(|known| known.id != difference.id) {
            differences.push(difference);
        }
    }
    differences
}

fn compare_keys(before: &ServerProperties, after: &ServerProperties) -> Vec<Difference> {
    let Some(node) = after.node_id() else { return Vec::new() };
    // The values of such a file are unknown, so no key is known to be new or gone.
    if before.is_utf16() || after.is_utf16() {
        return Vec::new();
    }

    let settings = before.entries().chain(after.entries());
    let settings = settings.filter(|(key, value)| is_setting(key, value));
    let keys: BTreeSet<&str> = settings.map(|(key, _)| key).collect();

    let mut differences = Vec::new();
    for key in keys {
        let texts = [before, after].map(|file| file.get(key).map(str::trim_ascii));
        if let [Some(_), Some(_)] = texts
            && (may_be_equal(key, before, after) || is_incomparable(key, before, after))
        {
            continue;
        }

        if is_unknown_in_section(key, before, after) || is_unknown_in_section(key, after, before) {
            continue;
        }

        let to_value = |file: &ServerProperties| {
            let text = file.get(key)?.trim_ascii().to_owned();
            Some(if is_secret_in_file(file, key) { Value::Secret(text) } else { Value::Text(text) })
        };
        let action = match texts {
            [None, _] => Action::Added,
            [_, None] => Action::Removed,
            _ => Action::Changed,
        };
        let [before, after] = [before, after].map(to_value);
        let change = FieldChange { name: "value".into(), before, after, is_volatile: false };
        differences.push(Difference {
            id: Id::StaticConfig(node, key.into()),
            former_id: None,
            topic_name: None,
            action,
            before_record: None,
            after_record: None,
            fields: vec![change],
        });
    }
    differences
}

/// Whether `section` is from `kafka-configs.sh`, and leaves open whether `other` differs in a key.
fn is_unknown_in_section(key: &str, section: &ServerProperties, other: &ServerProperties) -> bool {
    if !section.is_described() {
        return false;
    }
    match (section.get(key), other.get(key)) {
        // A section leaves out `broker.id`, which Kafka sets by itself.
        (None, _) => !section.is_complete() || key == "broker.id",
        (Some(_), None) => !other.is_complete(),
        (Some(value), Some(other)) => is_hidden_value(value) || is_hidden_value(other),
    }
}

/// Whether one file has an unknown value outside ASCII, which may be that of the other.
pub(crate) fn is_incomparable(key: &str, one: &ServerProperties, other: &ServerProperties) -> bool {
    let may_be_outside_ascii = |file: &ServerProperties| {
        file.get(key).is_some_and(|value| !value.is_ascii() || value.contains(REDACTED))
    };
    (one.has_inexact_value(key) && may_be_outside_ascii(other))
        || (other.has_inexact_value(key) && may_be_outside_ascii(one))
}

/// Whether two values are equal, or one may be a masked form of the other.
fn may_be_equal(key: &str, one: &ServerProperties, other: &ServerProperties) -> bool {
    let is_mask_of = |mask: &str, text: &str, file: &ServerProperties| {
        mask_in_file(file, key).is_some_and(|masked| masked.trim_ascii() == mask)
            || (is_redacted_by_hand(mask)
                && is_secret_config(ConfigResourceType::BROKER, key, text))
    };
    let [old, new] = [one, other].map(|file| file.get(key).unwrap_or_default().trim_ascii());
    old == new || is_mask_of(old, new, other) || is_mask_of(new, old, one)
}

/// The static configs that brokers began or ceased to report, which are one change for each broker.
#[derive(Default)]
pub(super) struct ReportedKeys {
    by_broker: BTreeMap<(i32, Action), Vec<AssessedDifference>>,
}

impl ReportedKeys {
    /// Takes the next difference, and returns whether it is one of them.
    pub(super) fn absorb(&mut self, outcome: &DifferenceOutcome) -> bool {
        let DifferenceOutcome::Change(change) = outcome else { return false };
        let Difference { id: Id::StaticConfig(broker, _), action, .. } = change.difference else {
            return false;
        };
        let is_reporting = matches!(action, Action::Reported | Action::Unreported);
        if is_reporting {
            self.by_broker.entry((broker, action)).or_default().push(change.clone());
        }
        is_reporting
    }

    pub(super) fn into_changes(self) -> impl Iterator<Item = DifferenceOutcome> {
        let merged =
            self.by_broker.into_iter().filter_map(|((broker, _), keys)| merge(broker, &keys));
        merged.map(DifferenceOutcome::Change)
    }
}

fn merge(broker: i32, keys: &[AssessedDifference]) -> Option<AssessedDifference> {
    let mut merged = keys.first()?.clone();
    if keys.len() == 1 {
        return Some(merged);
    }

    merged.difference.id = Id::StaticConfig(broker, SEVERAL_KEYS.into());
    merged.difference.fields.clear();
    for AssessedDifference { difference, .. } in keys {
        if let Id::StaticConfig(_, key) = &difference.id
            && let Some(value) = difference.field("value")
        {
            let name = key.to_string().into();
            merged.difference.fields.push(FieldChange { name, ..value.clone() });
        }
    }
    Some(merged)
}
