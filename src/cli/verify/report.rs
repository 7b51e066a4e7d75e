//! The JSON of `verify`: docs/schema/verify.json describes it.

use super::Verified;
use crate::ids::{Epoch, Offset};
use crate::model::{Fields, lost_fields, place_fields};
use crate::problem::{Count, Problem, Severity};
use crate::verify::{Checked, Does, Proof, Report, Role, Step, Totals, Verdict};
use serde::Serialize;

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Document<'a> {
    #[serde(flatten)]
    worst: Option<CopyReport<'a>>,
    /// The other copies below PATH.
    others: Vec<CopyReport<'a>>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct CopyReport<'a> {
    /// As it was given, or found.
    path: String,
    /// The metadata directory; null when one file was given.
    directory: Option<String>,
    /// `sound`, `warnings`, `inconsistent` (readable, but the state breaks a rule) or `damaged`.
    verdict: &'static str,
    checked: Totals,
    counts: Vec<Count>,
    /// What Kafka does at its next start, in order; empty if it loads everything.
    at_start: Vec<Start>,
    /// Whether each snapshot matches the log.
    proofs: Vec<Proved>,
    files: Vec<File>,
    /// Problems that prevent a start first, then by severity.
    problems: &'a [Problem],
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Start {
    does: Does,
    what: String,
    /// `file`, `position`, `offset`, and what is lost, as problems have them.
    #[serde(flatten)]
    more: Fields,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct Proved {
    path: String,
    /// The last offset that it contains.
    offset: Offset,
    epoch: Epoch,
    /// `equal`, `differs` or `unproven`.
    verdict: &'static str,
    /// The first offset that was replayed.
    replayed_from: Option<Offset>,
    unexplained: u64,
    explained: u64,
    why: Option<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct File {
    path: String,
    kind: &'static str,
    /// `used`, `ignored` (checked, but not part of the state), `beside` or `unread`.
    role: &'static str,
    /// Why it is not part of the state, or was not read.
    why: Option<String>,
    size: u64,
    batches: u64,
    records: u64,
}

impl<'a> Document<'a> {
    /// `all`: the worst first.
    pub(super) fn of(all: &'a [Verified]) -> Self {
        let mut all = all.iter().map(CopyReport::of);
        Self { worst: all.next(), others: all.collect() }
    }
}

impl<'a> CopyReport<'a> {
    fn of(Verified { path, report, problems, .. }: &'a Verified) -> Self {
        Self {
            path: path.to_string_lossy().into_owned(),
            directory: report.folder.as_deref().map(|f| f.to_string_lossy().into_owned()),
            verdict: verdict(report, problems),
            checked: report.totals(),
            counts: report.problems.all_counts(),
            at_start: report.at_start.iter().map(Start::of).collect(),
            proofs: report.proofs.iter().map(Proved::of).collect(),
            files: report.files.iter().map(File::of).collect(),
            problems,
        }
    }
}

impl Start {
    fn of(step: &Step) -> Self {
        Self {
            does: step.does,
            what: step.words.clone(),
            more: step.lost.iter().fold(place_fields(&step.place), |more, lost| more.and(lost_fields(lost))),
        }
    }
}

impl Proved {
    fn of(proof: &Proof) -> Self {
        let mut proved = Self {
            path: proof.path.to_string_lossy().into_owned(),
            offset: proof.end.plus(-1),
            epoch: proof.epoch,
            verdict: "equal",
            replayed_from: None,
            unexplained: 0,
            explained: 0,
            why: None,
        };
        match &proof.verdict {
            Verdict::Equal { from } => proved.replayed_from = Some(*from),
            Verdict::Differs { from, unexplained, explained } => {
                proved.verdict = "differs";
                proved.replayed_from = Some(*from);
                proved.unexplained = *unexplained;
                proved.explained = *explained;
            }
            Verdict::Unproven(why) => {
                proved.verdict = "unproven";
                proved.why = Some(why.clone());
            }
        }
        proved
    }
}

impl File {
    fn of(file: &Checked) -> Self {
        let (role, why) = match &file.role {
            Role::Used => ("used", None),
            Role::IgnoredFile(why) => ("ignored", Some(why.clone())),
            Role::Beside => ("beside", None),
            Role::Unread(why) => ("unread", Some(why.clone())),
        };
        Self {
            path: file.path.to_string_lossy().into_owned(),
            kind: file.kind,
            role,
            why,
            size: file.size,
            batches: file.batches,
            records: file.records,
        }
    }
}

/// In one word, as `info` has it: `inconsistent` reads well and breaks a rule.
pub(super) fn verdict(report: &Report, problems: &[Problem]) -> &'static str {
    match problems.iter().map(|problem| problem.severity).max() {
        Some(Severity::Error) if report.is_damaged() => "damaged",
        Some(Severity::Error) => "inconsistent",
        Some(Severity::Warning) => "warnings",
        _ => "sound",
    }
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Document<'static>>("verify");
}
