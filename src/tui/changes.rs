//! The change that the time bar shows.

use crate::diff::{Action, Difference, differences_by};
use crate::image::Stop;
use crate::model::FieldChange;
use crate::page::{action_words, field_rows, mark};
use crate::text::escape;
use crate::tree::Secrets;

/// The first difference that the step to a moment made.
pub(super) fn first_difference(stop: &Stop) -> Option<Difference> {
    stop.effects.changes.iter().find_map(|(_, change)| {
        let mut first = None;
        differences_by(change, &stop.state, &mut |difference| first = first.take().or(Some(difference)));
        first
    })
}

/// The object with the sign of its action, and the fields that matter; escaped.
pub(super) fn describe(difference: &Difference, secrets: Secrets) -> [String; 2] {
    let all = || difference.fields.iter().filter(|field| !field.is_nothing() && field.name != "name");
    let has_stable = all().any(|field| !field.volatile);
    // An ACL's id does not say what was removed.
    let is_gone = difference.action == Action::Removed && difference.kind() != crate::model::Kind::Acl;
    let fields: Vec<&FieldChange> = all().filter(|field| !is_gone && field.volatile != has_stable).collect();
    let rows = field_rows(Some(&difference.id), fields, secrets == Secrets::Revealed);
    let fields: Vec<String> = rows.iter().map(|row| format!("{} {}", row.label, row.words)).collect();
    let message = if fields.is_empty() { action_words(difference.action).to_owned() } else { fields.join(", ") };
    [format!("{} {}", mark(difference.action).0, difference.words()), message].map(|text| escape(&text).into_owned())
}
