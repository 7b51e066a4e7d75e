//! The JSON of `diff`: a head, a stream of changes, and the totals.

use super::Input;
use super::summary::{Count, Counts, RiskCount};
use crate::cli::json::{ChangedField, Origin, changed_fields};
use crate::diff::{Difference, Risk};
use crate::overview::Subject;
use serde::Serialize;

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Head {
    before: Subject,
    after: Subject,
    /// The states are from different clusters, so ids, epochs and addresses are ignored.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    by_name: bool,
}

impl Head {
    pub(super) fn of((before, after): &(Input<'_>, Input<'_>)) -> Self {
        let subject = |input: &Input<'_>| Subject::of(&input.state, input.path);
        Self { before: subject(before), after: subject(after), by_name: after.is_foreign }
    }
}

/// An object that differs. With `-o jsonl` each line is one of these.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Change<'a> {
    /// A kind of tables.json.
    kind: &'static str,
    /// In the form that other commands accept: `partition:orders-3`.
    object: String,
    /// Its path in the tree.
    path: String,
    #[cfg_attr(test, schemars(extend("enum" = crate::diff::Action::ALL.map(crate::diff::Action::name))))]
    action: &'static str,
    /// Its path in the first state, if its id was different.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_path: Option<String>,
    fields: Vec<ChangedField<'a>>,
    /// With `--risk`: worst first, and empty if none is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    risks: Option<Vec<ChangeRisk<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<Origin>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<Origin>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ChangeRisk<'a> {
    #[cfg_attr(test, schemars(extend("enum" = crate::diff::Danger::ALL.map(crate::diff::Danger::name))))]
    danger: &'static str,
    /// Listed in docs/diff.md.
    code: &'static str,
    reason: &'a str,
}

impl<'a> Change<'a> {
    pub(super) fn of(
        inputs: &(Input<'_>, Input<'_>),
        difference: &'a Difference,
        risks: Option<&'a [Risk]>,
        reveal: bool,
    ) -> Self {
        let risk = |risk: &'a Risk| ChangeRisk {
            danger: risk.code.danger().name(),
            code: risk.code.name(),
            reason: &risk.reason,
        };
        Self {
            kind: difference.kind().name(),
            object: difference.query(),
            path: difference.path(),
            action: difference.action.name(),
            former_path: difference.former.as_ref().map(|former| former.path(None)),
            fields: changed_fields(&difference.fields, reveal),
            risks: risks.map(|risks| risks.iter().map(risk).collect()),
            before: difference.before.and_then(|at| Origin::of(inputs.0.state.image(), at)),
            after: difference.after.and_then(|at| Origin::of(inputs.1.state.image(), at)),
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Totals {
    /// Null if no difference was found, but a state is incomplete.
    differs: Option<bool>,
    total: u64,
    /// How many of them are in `changes`.
    shown: u64,
    counts: Vec<Count>,
    /// With `--risk`: worst first.
    #[serde(skip_serializing_if = "Option::is_none")]
    risks: Option<Vec<RiskCount>>,
}

impl Totals {
    pub(super) fn of((before, after): &(Input<'_>, Input<'_>), counts: &Counts, most: u64) -> Self {
        let total = counts.total();
        let is_complete = [before, after].iter().all(|input| input.state.unapplied().records == 0);
        let differs = (total > 0 || is_complete).then_some(total > 0);
        Self { differs, total, shown: total.min(most), counts: counts.all(), risks: counts.risks() }
    }
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    crate::cli::schemas::check_stream::<Head, Change<'static>, Totals>("diff", "changes");
}
