//! The words for a change of which one side is unknown.

use super::Describer;
use crate::diff::{Action, Difference};
use crate::model::Id;

impl Describer<'_> {
    pub(in crate::diff) fn has_unknown_side(self, difference: &Difference) -> bool {
        difference.action == Action::Set
            || [self.before, self.after].iter().any(|image| image.has_only_id_of(&difference.id))
    }

    pub(super) fn describe_unrated(self, difference: &Difference) -> String {
        let action = difference.action;
        let about_name =
            if difference.topic_name.is_none() { "; its name is not in these files" } else { "" };
        match (&difference.id, action) {
            (Id::Topic(_), Action::Removed) => format!("deleted{about_name}"),
            (Id::Topic(_), Action::Set) if difference.field("partitions").is_some() => {
                format!("its partitions were updated{about_name}")
            }
            (Id::Topic(_), Action::Set) if difference.topic_name.is_some() => {
                "its partitions and configs are unknown in one of the states".to_owned()
            }
            (Id::Acl(id), _) => format!("{id} {}; its rule is not in these files", action.name()),
            (Id::Broker(_), Action::Set) if difference.field("rack").is_some() => {
                "registered; any earlier registration is unknown".to_owned()
            }
            (Id::Config(..) | Id::Quota(..) | Id::Scram(..), _)
            | (Id::Broker(_) | Id::Controller(_), Action::Removed) => {
                self.describe_non_topic(difference)
            }
            _ => self.describe_fields(difference),
        }
    }
}
