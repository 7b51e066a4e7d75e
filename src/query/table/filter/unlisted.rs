//! Decides whether a condition could match a row that only a missing `server.properties` has: a
//! super user that the log never names, or a key that no other source sets.

use super::{Comparison, Filter, Operand, Predicate, three_valued_and};
use crate::model::effective_configs::ConfigSource;
use crate::model::{Field, Id, Kind, Object, PossibleValues, Value};
use crate::query::table::rows::Table;

/// Stands for every name that the filters do not spell out.
const ANY_NAME: &str = "\0";

impl Filter {
    /// Whether the filters could match a row that the table lacks because a file is missing.
    pub(crate) fn may_match_unlisted_row(filters: &[Self], table: &Table<'_>) -> bool {
        let mut unlisted = unlisted_ids(filters, table).into_iter();
        unlisted.any(|id| {
            let Some(object) = table.derived().object(id) else { return false };
            let test = |predicate: &Predicate| predicate.decide_unlisted(table, &object);
            three_valued_and(filters.iter().map(|it| it.0.eval_three_valued(&test))) != Some(false)
        })
    }
}

fn unlisted_ids(filters: &[Filter], table: &Table<'_>) -> Vec<Id> {
    let names = |field: &str| {
        let mut names = vec![ANY_NAME];
        names.extend(filters.iter().flat_map(|filter| filter.texts_asked_of(field)));
        names
    };

    let derived = table.derived();
    let mut ids = Vec::new();
    match table.kind {
        Kind::User if !derived.authorizer().settings.knows_all_super_users() => {
            ids.extend(names("principal").into_iter().map(|name| Id::User(name.into())));
        }
        Kind::EffectiveConfig => {
            let configs = derived.broker_configs();
            for broker in configs.broker_ids().filter(|id| configs.may_set_other_keys(*id)) {
                let keys = names("name").into_iter();
                ids.extend(keys.map(|key| Id::EffectiveConfig(broker, key.into())));
            }
        }
        _ => {}
    }
    ids.retain(|id| table.find_row(id).is_none());
    ids
}

impl Predicate {
    fn decide_unlisted<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> Option<bool> {
        if let Some(possible) = self.fields().find_map(set_by_file) {
            // A test for null is how one finds the unknown values, and these would be known.
            if let Self::Compare(_, comparison, Operand::Literal(Value::Null)) = self {
                return Some(*comparison == Comparison::NotEqual);
            }
            return self.decide_for(Some(object.id()), &possible);
        }

        let tests_name = self.fields().any(|field| matches!(field.name, "principal" | "name"));
        let spells_name_out = matches!(
            self,
            Self::Compare(_, Comparison::Equal, Operand::Literal(_)) | Self::OneOf(..)
        );
        let has_any_name = matches!(
            object.id(),
            Id::User(name) | Id::EffectiveConfig(_, name) if **name == *ANY_NAME
        );
        if tests_name && has_any_name && !spells_name_out {
            return None;
        }
        self.decide(&table.row(object))
    }
}

/// What the missing file would put into a column. `None` if the log decides that.
fn set_by_file(field: &Field) -> Option<PossibleValues> {
    match field.name {
        "superUser" => Some(PossibleValues::OneOf(vec![Value::Bool(true)])),
        "source" => Some(PossibleValues::OneOf(vec![ConfigSource::File.name().into()])),
        "rights" | "value" | "static" | "default" | "staticFile" => Some(PossibleValues::Any),
        _ => None,
    }
}
