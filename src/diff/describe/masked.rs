//! A masked log shows only whether each record changed a secret, and not whether a later one changed
//! it back.

use super::Describer;
use crate::diff::{Action, Difference};
use crate::kafka::codes::ScramMechanism;
use crate::model::Id;
use crate::source::RecordRef;

impl Difference {
    /// Whether it is known only from the marks of masked records.
    pub(in crate::diff) fn has_only_masked_values(&self) -> bool {
        self.action == Action::Changed
            && matches!(self.id, Id::Config(..) | Id::Scram(..))
            && self.fields.iter().all(|field| field.is_volatile || field.has_masked_value())
    }
}

impl Describer<'_> {
    /// How often a secret was set between its records in the two states. `None` unless it may be
    /// the same again.
    pub(in crate::diff) fn count_undoable_changes(
        self,
        old: RecordRef,
        new: RecordRef,
    ) -> Option<usize> {
        if self.is_cross_cluster {
            return None;
        }
        if self.before.offset() <= self.after.offset() {
            self.after.count_undoable_changes(self.before.offset(), new)
        } else {
            self.before.count_undoable_changes(self.after.offset(), old)
        }
    }

    /// `None` unless it is a masked secret that may be the same again.
    pub(in crate::diff) fn describe_masked_changes(
        self,
        difference: &Difference,
    ) -> Option<String> {
        if !difference.has_only_masked_values() {
            return None;
        }
        let count =
            self.count_undoable_changes(difference.before_record?, difference.after_record?)?;
        let name = match &difference.id {
            Id::Config(_, key) => key.to_string(),
            Id::Scram(mechanism, _) => {
                format!("{} credential", ScramMechanism(*mechanism).display_name())
            }
            _ => return None,
        };
        Some(format!("{name} was set {count} times, and may be the same again"))
    }
}
