//! Differences that every running cluster has, and that nobody would call a change.

use super::{Action, Difference, Selection};
use crate::base::ids::Uuid;
use crate::model::{FieldChange, Kind, Value};

/// Removes the order of an ISR or an ELR, a replica's first directory, and producer IDs that went
/// up. Returns `None` if nothing else differs.
pub(super) fn strip_routine(
    mut difference: Difference,
    selection: &Selection,
) -> Option<Difference> {
    if difference.action != Action::Changed || selection.is_exact() {
        return Some(difference);
    }

    match difference.kind() {
        Kind::Partition => {
            // Directories are listed in the order of the replicas.
            let has_same_replicas = difference.field("replicas").is_none();
            difference.fields.retain(|field| match &*field.name {
                "directories" => !(has_same_replicas && has_only_first_directories(field)),
                name => !(is_unordered(name) && has_same_brokers(field)),
            });
        }
        Kind::ProducerIds if !selection.asks_for_producer_ids() => {
            // Before the first block there is no number, and `None` is the lowest.
            let [old, new] = difference.old_and_new_numbers("nextProducerId");
            if new > old {
                return None;
            }
        }
        _ => {}
    }
    (!difference.fields.is_empty()).then_some(difference)
}

/// Whether a field of a partition is a set of brokers. The replicas are not: their order decides
/// who is elected.
pub(super) fn is_unordered(field: &str) -> bool {
    matches!(field, "isr" | "elr" | "lastKnownElr")
}

fn old_and_new_lists(field: &FieldChange) -> Option<(&[Value], &[Value])> {
    match (&field.before, &field.after) {
        (Some(Value::List(old)), Some(Value::List(new))) => Some((&old[..], &new[..])),
        _ => None,
    }
}

fn has_same_brokers(field: &FieldChange) -> bool {
    let Some((old, new)) = old_and_new_lists(field) else { return false };
    let sorted = |list: &[Value]| {
        let mut ids: Vec<Option<i64>> = list.iter().map(Value::as_i64).collect();
        ids.sort_unstable();
        ids
    };
    old.len() == new.len() && sorted(old) == sorted(new)
}

/// Whether the only news is where the replicas are that had no directory yet.
// Kafka: a broker with several log directories reports its choice later, in AssignReplicasToDirs.
fn has_only_first_directories(field: &FieldChange) -> bool {
    let Some((old, new)) = old_and_new_lists(field) else { return false };
    let is_same_or_first = |(old, new): (&Value, &Value)| {
        let had_none = matches!(old, Value::Directory(Uuid::UNASSIGNED | Uuid::ZERO));
        old == new || (had_none && *new != Value::Directory(Uuid::LOST))
    };
    old.len() == new.len() && old.iter().zip(new).all(is_same_or_first)
}
