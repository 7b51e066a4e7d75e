//! The fields that differ between two versions of an object.

use crate::kafka::secrets::is_masked_value;
use crate::log::{Log, Origin};
use crate::model::{Kind, Object, Value};
use crate::source::RecordRef;
use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

/// A field that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldChange {
    /// The field name, dotted for a subfield: `features.metadata.version`.
    pub name: Cow<'static, str>,
    /// The old value, or `None` if the object or subfield did not exist.
    pub before: Option<Value>,
    /// The new value, or `None` if the object or subfield no longer exists.
    pub after: Option<Value>,
    /// Whether the field changes on its own in normal operation.
    pub is_volatile: bool,
}

impl FieldChange {
    /// Whether the field is empty on both sides.
    pub(crate) fn has_no_values(&self) -> bool {
        [&self.before, &self.after].into_iter().flatten().all(Value::is_empty)
    }
}

/// The fields that differ between two states of an object; all of them when it is in one state
/// only.
pub(crate) fn diff_fields(
    kind: Kind,
    before: Option<&Object<'_>>,
    after: Option<&Object<'_>>,
) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    for field in kind.diffed_fields() {
        if before.zip(after).is_some_and(|(before, after)| field.is_known_equal(before, after)) {
            continue;
        }
        let value = |object: Option<&Object<'_>>| object.map(|object| field.value(object, None));
        let old = value(before);
        let new = value(after);
        let is_same = if is_either_masked(&old, &new) {
            !is_secret_set_again(kind, before, after)
        } else {
            old == new
        };
        if is_same {
            continue;
        }
        let change = |name, before, after| FieldChange {
            name,
            before,
            after,
            is_volatile: field.is_volatile,
        };
        if !field.has_subfields() {
            changes.push(change(field.name.into(), old, new));
            continue;
        }
        let old = subfields(field.name, old);
        let new = subfields(field.name, new);
        let old_values: HashMap<&str, &Value> =
            old.iter().map(|(name, value)| (&**name, value)).collect();
        for (name, value) in &new {
            let before = old_values.get(&**name).copied();
            if before != Some(value) {
                changes.push(change(name.clone().into(), before.cloned(), Some(value.clone())));
            }
        }
        let new_names: HashSet<&String> = new.iter().map(|(name, _)| name).collect();
        let removed = old.into_iter().filter(|(name, _)| !new_names.contains(name));
        changes.extend(removed.map(|(name, value)| change(name.into(), Some(value), None)));
    }
    changes
}

/// Whether both are texts, and a masked bundle lacks one of them.
fn is_either_masked(old: &Option<Value>, new: &Option<Value>) -> bool {
    let is_text = |side: &Option<Value>| matches!(side, Some(Value::Secret(_) | Value::Text(_)));
    is_text(old) && is_text(new) && (is_masked(old) || is_masked(new))
}

fn is_masked(value: &Option<Value>) -> bool {
    matches!(value, Some(Value::Secret(text)) if is_masked_value(text))
}

/// Whether a later record set a credential or a config, which shows a change without the values.
fn is_secret_set_again(
    kind: Kind,
    before: Option<&Object<'_>>,
    after: Option<&Object<'_>>,
) -> bool {
    let (Some(before), Some(after)) = (before, after) else { return false };
    let (Some(old), Some(new)) = (before.origin_record(), after.origin_record()) else {
        return false;
    };
    matches!(kind, Kind::Scram | Kind::Config)
        && was_set_again((before.log(), old), (after.log(), new)) == Some(true)
}

/// Whether different records last set an object in two states, each given with its log. `None` if
/// a snapshot hides that, or the logs are of different clusters.
pub(crate) fn was_set_again(
    (old_log, old): (&Log, RecordRef),
    (new_log, new): (&Log, RecordRef),
) -> Option<bool> {
    if std::ptr::eq(old_log, new_log) {
        return Some(old != new);
    }
    if old_log.side_files().cluster_id()? != new_log.side_files().cluster_id()? {
        return None;
    }

    let old = old_log.origin(old)?;
    let new = new_log.origin(new)?;
    let is_exact = |origin: &Origin| !origin.in_snapshot && origin.after.is_none();
    if is_exact(&old) && is_exact(&new) {
        return Some((old.offset, old.epoch, old.time) != (new.offset, new.epoch, new.time));
    }

    // A value holds from its origin to the end of its state. If both hold at one offset, they are
    // the same.
    let last_offset = |log: &Log| {
        let last = log.end_offset()?.plus(-1);
        Some(log.cutoff_offset().map_or(last, |cutoff| cutoff.min(last)))
    };
    let later = if old.offset > new.offset { &old } else { &new };
    if later.offset <= last_offset(old_log)?.min(last_offset(new_log)?) {
        return Some(false);
    }
    is_exact(later).then_some(true)
}

/// Splits a field into named subfields. If a record repeats a name, the second becomes `NAME#2`.
fn subfields(field: &str, value: Option<Value>) -> Vec<(String, Value)> {
    let Some(Value::Fields(all)) = value else { return Vec::new() };
    let mut occurrences: HashMap<String, usize> = HashMap::new();
    let named = all.into_iter().map(|part| {
        let name = format!("{field}.{}", part.name);
        let occurrence = occurrences.entry(name.clone()).or_default();
        *occurrence += 1;
        (if *occurrence == 1 { name } else { format!("{name}#{occurrence}") }, part.value)
    });
    named.collect()
}
