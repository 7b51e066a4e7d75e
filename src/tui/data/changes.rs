//! The change that the time bar shows.

use crate::base::text::escape;
use crate::diff::{Action, Difference, diff_change};
use crate::image::TimelinePoint;
use crate::model::FieldChange;
use crate::query::tree::Secrets;
use crate::render::{action_mark, describe_action, field_rows};

/// The first difference that the step to a moment made.
pub(crate) fn first_difference(stop: &TimelinePoint) -> Option<Difference> {
    stop.changes.first.iter().find_map(|(_, change)| {
        let mut first = None;
        diff_change(change, stop.state.image(), &mut |difference, is_side_effect| {
            first = first.take().or((!is_side_effect).then_some(difference));
        });
        first
    })
}

/// The object with the sign of its action, and the fields that matter; escaped.
pub(crate) fn describe(difference: &Difference, secrets: Secrets) -> [String; 2] {
    let all = || difference.fields.iter().filter(|field| !field.is_empty() && field.name != "name");
    let has_stable = all().any(|field| !field.is_volatile);
    // An ACL's id does not say what was removed.
    let is_removed = difference.action == Action::Removed && difference.kind() != crate::model::Kind::Acl;
    let fields: Vec<&FieldChange> = all().filter(|field| !is_removed && field.is_volatile != has_stable).collect();
    let rows = field_rows(Some(&difference.id), fields, secrets == Secrets::Revealed);
    let fields: Vec<String> = rows.iter().map(|row| format!("{} {}", row.label, row.text)).collect();
    let message = if fields.is_empty() { describe_action(difference.action).to_owned() } else { fields.join(", ") };
    [format!("{} {}", action_mark(difference.action).0, difference.describe()), message]
        .map(|text| escape(&text).into_owned())
}
