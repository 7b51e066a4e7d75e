//! The fields that differ between two versions of an object.

use crate::base::ids::Offset;
use crate::kafka::secrets::is_masked_value;
use crate::log::{Log, SecretChange};
use crate::model::{Kind, Object, ObjectData, Value};
use crate::record::Frame;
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

    /// Whether it has a text on both sides, and a masked bundle lacks one of them.
    pub(crate) fn has_masked_value(&self) -> bool {
        is_either_masked(&self.before, &self.after)
    }
}

/// The fields that differ between two states of an object; all of them when it is in one state
/// only.
pub(crate) fn diff_fields(
    kind: Kind,
    before: Option<&Object<'_>>,
    after: Option<&Object<'_>>,
) -> Vec<FieldChange> {
    if let Some((old, new)) = before.zip(after)
        && old.id() == new.id()
        && have_identical_record((old.log(), old.data()), (new.log(), new.data()))
    {
        return Vec::new();
    }

    let mut changes = Vec::new();
    for field in kind.diffed_fields() {
        if before.zip(after).is_some_and(|(before, after)| field.is_known_equal(before, after)) {
            continue;
        }
        let value = |object: Option<&Object<'_>>| object.map(|object| field.value(object, None));
        let old = value(before);
        let new = value(after);
        let is_same = if is_either_masked(&old, &new) {
            let change = find_secret_change(kind, before, after).unwrap_or(SecretChange::NONE);
            if field.name == "salt" { !change.salt } else { !change.value }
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

/// Whether a single record defines each version of an object, and the two records are equal byte
/// for byte. Each version is given with its log.
#[inline(always)]
pub(crate) fn have_identical_record(
    (old_log, before): (&Log, ObjectData<'_>),
    (new_log, after): (&Log, ObjectData<'_>),
) -> bool {
    let Some(old) = before.sole_defining_record() else { return false };
    let Some(new) = after.sole_defining_record() else { return false };
    let Some(value) = old_log.record_value(old) else { return false };
    if Some(value) != new_log.record_value(new) {
        return false;
    }

    // Equal masks do not mean equal secrets.
    value.first() != Some(&Frame::MASKED_FRAME_VERSION)
        || compare_secrets((old_log, old), (new_log, new)) == Some(SecretChange::NONE)
}

/// Whether both are texts, and a masked bundle lacks one of them.
fn is_either_masked(old: &Option<Value>, new: &Option<Value>) -> bool {
    let is_text = |side: &Option<Value>| matches!(side, Some(Value::Secret(_) | Value::Text(_)));
    is_text(old) && is_text(new) && (is_masked(old) || is_masked(new))
}

fn is_masked(value: &Option<Value>) -> bool {
    matches!(value, Some(Value::Secret(text)) if is_masked_value(text))
}

fn find_secret_change(
    kind: Kind,
    before: Option<&Object<'_>>,
    after: Option<&Object<'_>>,
) -> Option<SecretChange> {
    if !matches!(kind, Kind::Scram | Kind::Config) {
        return None;
    }
    let before = before?;
    let after = after?;
    compare_secrets((before.log(), before.origin_record()?), (after.log(), after.origin_record()?))
}

/// Compares a credential or a config in two states without its values, by the records in between.
/// Each version is given with its log. `None` if some of those records are missing, or the logs
/// are of different clusters.
pub(crate) fn compare_secrets(
    (log, record): (&Log, RecordRef),
    (other_log, other_record): (&Log, RecordRef),
) -> Option<SecretChange> {
    // Only a preview has a record that is in no batch, and it always sets a new secret.
    if std::ptr::eq(log, other_log) && log.batch_of_record(other_record).is_none() {
        return Some(SecretChange::SET_AGAIN);
    }

    let mut versions = [
        (log, record, log.origin(record)?),
        (other_log, other_record, other_log.origin(other_record)?),
    ];
    versions.sort_by_key(|(.., origin)| origin.offset);
    let [(old_log, old_record, old), (new_log, new_record, new)] = versions;

    if std::ptr::eq(old_log, new_log) {
        if old_record == new_record {
            return Some(SecretChange::NONE);
        }
        return new_log.secret_change_since(old.offset, new_record);
    }
    if !are_of_one_cluster(old_log, new_log)? {
        return None;
    }

    // A value holds from its origin to the end of its state.
    let old_end = last_offset(old_log)?;
    let new_end = last_offset(new_log)?;
    let are_exact = [&old, &new].iter().all(|it| it.is_logged());
    if have_same_batch(old_log, new_log, old_end.min(new.offset)) == Some(false) {
        return are_exact.then_some(SecretChange::SET_AGAIN);
    }
    let change = if new.offset > old_end {
        new_log.secret_change_since(old_end, new_record)?
    } else if are_exact && new.offset > old.offset {
        new_log.secret_change_since(old.offset, new_record)?
    } else {
        SecretChange::NONE
    };

    // A joined log keeps a masked record across a gap, although it may have been replaced there.
    let mut gaps = old_log.bridged_gaps().iter().chain(new_log.bridged_gaps());
    let has_gap = gaps.any(|gap| (gap.last_offset <= old_end) != (gap.last_offset <= new_end));
    (change != SecretChange::NONE || !has_gap).then_some(change)
}

fn last_offset(log: &Log) -> Option<Offset> {
    let last = log.end_offset()?.plus(-1);
    Some(log.cutoff_offset().map_or(last, |cutoff| cutoff.min(last)))
}

/// `None` if neither their `meta.properties` nor their records tell.
fn are_of_one_cluster(one: &Log, other: &Log) -> Option<bool> {
    if let [Some(id), Some(other_id)] = [one, other].map(|log| log.side_files().cluster_id()) {
        return Some(id == other_id);
    }
    have_same_batch(one, other, last_offset(one)?.min(last_offset(other)?))
}

/// False if two logs have gone separate ways by this offset, as after a restore. `None` if one of
/// them lacks it.
fn have_same_batch(one: &Log, other: &Log, offset: Offset) -> Option<bool> {
    let [one, other] = [one, other].map(|log| {
        let batch = log.trusted_batch_at(offset).filter(|batch| !batch.is_inferred())?;
        Some((batch.header.epoch, batch.header.max_timestamp))
    });
    Some(one? == other?)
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
