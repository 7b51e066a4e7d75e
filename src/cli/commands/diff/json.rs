//! The JSON of `diff` (a head, a stream of changes, and the totals) and its CSV.

use super::DiffInputs;
use crate::answers::diff::{DiffAnswer, Preview};
use crate::diff::{self, Risk};
use crate::evidence::CopyIdentity;
use crate::history::EventSubject;
use crate::model::{Kind, ObjectKey};
use crate::render::formats::caveats::{CaveatColumns, Caveats};
use crate::render::formats::json::{ChangedField, OriginJson, changed_fields};
use serde::Serialize;
use std::num::NonZeroU64;

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct DocumentHeader<'a> {
    before: CopyIdentity,
    after: CopyIdentity,
    /// Set with `--preview`. `after` then says the same as `before`.
    #[serde(skip_serializing_if = "Option::is_none")]
    preview: Option<Preview>,
    /// The states are from different clusters, so IDs, epochs and addresses are ignored.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    by_name: bool,
    /// A state is from a masked bundle, so a secret counts as changed only if the log shows it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    masked: bool,
    /// With a gap in `--from` or `--to`, the exit status is not 0.
    #[serde(flatten)]
    caveats: Caveats<'a>,
    /// The values of `--assume` that the answer has needed, as `KEY=VALUE`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    assumed_configs: Vec<String>,
}

impl<'a> DocumentHeader<'a> {
    pub(super) fn new(inputs: &DiffInputs<'_>, caveats: Caveats<'a>) -> Self {
        let DiffInputs { before, after, compares_by_name, .. } = inputs;
        let assumed_configs = after.state.image().log().assumed_configs().used();
        let [before, after] = [before, after].map(|input| CopyIdentity::new(&input.state));
        Self {
            before,
            after,
            preview: inputs.preview.clone(),
            by_name: *compares_by_name,
            masked: inputs.is_masked(),
            caveats,
            assumed_configs,
        }
    }
}

/// An object that differs. With `-o jsonl` each line is one of these.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Change<'a> {
    #[serde(flatten)]
    key: EventSubject,
    /// Its path in the tree.
    path: String,
    #[cfg_attr(test, schemars(extend("enum" = diff::Action::ALL.map(diff::Action::name))))]
    action: &'static str,
    /// Its path in the first state, if its ID was different.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_path: Option<String>,
    /// A topic that was created or deleted also has `partitions`, `replicationFactor` and
    /// `configs.KEY`.
    fields: Vec<ChangedField<'a>>,
    /// Worst first, and empty if none is known. A static config that no input shows has Kafka's
    /// default.
    risks: Vec<ChangeRisk<'a>>,
    /// The further risks that it has for some values of a static config that no input shows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    possible_risks: Vec<ChangeRisk<'a>>,
    /// Set if its risk depends on a value that no input shows: `certain` if it is a change all the
    /// same, or `possible`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unrated: Option<&'static str>,
    /// In a preview, the line that makes this change. A later one overrides it, but too late.
    #[serde(skip_serializing_if = "Option::is_none")]
    undone_line: Option<usize>,
    /// The record that last set it in the first state.
    #[serde(skip_serializing_if = "Option::is_none")]
    before_origin: Option<OriginJson>,
    /// The record that last set it in the second state.
    #[serde(skip_serializing_if = "Option::is_none")]
    after_origin: Option<OriginJson>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ChangeRisk<'a> {
    #[cfg_attr(test, schemars(extend("enum" = diff::RiskLevel::ALL.map(diff::RiskLevel::name))))]
    level: &'static str,
    /// Listed in docs/diff.md.
    code: &'static str,
    reason: &'a str,
    /// Set if it depends on a static config that is not known. For people; the wording may change.
    #[serde(skip_serializing_if = "Option::is_none")]
    condition: Option<&'a str>,
}

impl<'a> Change<'a> {
    pub(super) fn unrated(
        inputs: &DiffInputs<'_>,
        unrated: &'a diff::UnratedChange,
        reveal: bool,
    ) -> Self {
        let certainty = if unrated.is_certain { "certain" } else { "possible" };
        Self { unrated: Some(certainty), ..Self::new(inputs, &unrated.change, reveal) }
    }

    pub(super) fn new(
        inputs: &DiffInputs<'_>,
        change: &'a diff::AssessedDifference,
        reveal: bool,
    ) -> Self {
        let difference = &change.difference;
        let before = inputs.before.state.image();
        let after = inputs.after.state.image();
        let risk = |Risk { code, reason, condition, .. }: &'a Risk| ChangeRisk {
            level: code.level().name(),
            code: code.name(),
            reason,
            condition: condition.as_deref(),
        };

        // An ACL has the same keys here as in `list` and `history`.
        let record = match (difference.after_record, difference.before_record) {
            _ if difference.kind() != Kind::Acl => None,
            (Some(record), _) => after.records().read(record),
            (None, record) => record.and_then(|record| before.records().read(record)),
        };
        let key = ObjectKey::new(&difference.id, difference.topic_name.as_deref());
        Self {
            key: EventSubject::new(key, record.as_ref()),
            path: difference.path(),
            action: difference.action.name(),
            former_path: difference.former_id.as_ref().map(|former| former.path(None)),
            fields: changed_fields(&difference.fields, reveal),
            risks: change.risks.iter().map(risk).collect(),
            possible_risks: change.possible_risks.iter().map(risk).collect(),
            unrated: change.is_unrated().then_some("certain"),
            undone_line: change.undone_line,
            before_origin: difference
                .before_record
                .and_then(|record| OriginJson::from_record(before, record)),
            after_origin: difference
                .after_record
                .and_then(|record| OriginJson::from_record(after, record)),
        }
    }
}

pub(super) const CAVEAT_COLUMNS: CaveatColumns =
    CaveatColumns { mark: "action", summary: "object", period: None };

pub(super) const CSV_HEADER: &str = "action,risk,riskCode,kind,object,topic,partition,node,\
                                     resourceType,resource,name,field,before,after";

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Totals {
    /// Null if no change was found, but the comparison is incomplete, or the states are from
    /// different clusters and `--by-name` was not given.
    differs: Option<bool>,
    total: u64,

    /// Changes outside `--only` and `--ignore`. They are not in `total`.
    unselected: u64,
    /// Differences that `damage` may have caused. They are not in `total`, unless
    /// `--include-damaged` is given.
    withheld: u64,
    /// How many of the `changes` are unrated. Those that only lack a server.properties are in
    /// `total` and `counts`, and the others are not.
    #[serde(skip_serializing_if = "Option::is_none")]
    unrated: Option<NonZeroU64>,
    counts: Vec<Count>,
    /// Worst first. A change counts once for each of its risks.
    risks: Vec<RiskCount>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Count {
    kind: &'static str,
    action: &'static str,
    count: u64,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RiskCount {
    level: &'static str,
    code: &'static str,
    count: u64,
}

impl Totals {
    pub(super) fn new(answer: &DiffAnswer) -> Self {
        let totals = &answer.totals;
        let total = totals.changes;
        let counts = totals.by_kind.iter();
        let risks = totals.by_risk_code.iter();
        Self {
            differs: answer.differs,
            total,

            unselected: totals.unselected,
            withheld: totals.hidden_by_damage,
            unrated: NonZeroU64::new(totals.unrated.len() as u64 + totals.unseen.unrated.count),
            counts: counts
                .map(|((kind, action), &count)| Count {
                    kind: kind.name(),
                    action: action.name(),
                    count,
                })
                .collect(),
            risks: risks
                .map(|(code, &count)| RiskCount {
                    level: code.level().name(),
                    code: code.name(),
                    count,
                })
                .collect(),
        }
    }
}

#[cfg(test)]
#[test]
fn the_schema_matches_the_types() {
    crate::cli::json_schemas::check_streamed_schema::<
        DocumentHeader<'static>,
        Change<'static>,
        Totals,
    >("diff", "changes");
}
