//! The JSON of `preflight`: docs/schema/preflight.json describes it.

use super::steps::Step;
use super::words::Words;
use crate::cli::json::Origin;
use crate::evidence::Subject;
use crate::image::State;
use crate::preflight::{
    Action, Answer, LeaderSource, Preflight, RangeSource, Refusal, Remedy, Verdict, VoterSource, Who,
};
use crate::source::RecordRef;
use serde::Serialize;
use std::path::Path;

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    copy: Subject,
    /// For the first reading; null if unapplied records may change the answer.
    pub(super) accepted: Option<bool>,
    /// The metadata.version of the requested release.
    release: Option<String>,
    command: String,
    changes: Vec<ChangeReport>,
    decided_by: DecidedBy,
    static_voters: VotersReport,
    controllers_checked: bool,
    readings: Vec<ReadingReport>,
    losses: Vec<LossReport>,
    notes: Vec<NoteReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ChangeReport {
    feature: String,
    from: i16,
    to: i16,
    kind: &'static str,
    summary: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct DecidedBy {
    id: Option<i32>,
    epoch: Option<i32>,
    /// Where the id is known from.
    from: Option<&'static str>,
    /// The oldest release that has the ranges.
    release: Option<String>,
    /// Where the ranges are known from.
    ranges_from: &'static str,
    ranges: Vec<RangeReport>,
    summary: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RangeReport {
    feature: String,
    min: i16,
    max: i16,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct VotersReport {
    ids: Vec<i32>,
    /// Where they are known from.
    from: &'static str,
    summary: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ReadingReport {
    reading: &'static str,
    accepted: Option<bool>,
    /// The first refusal, in Kafka's order.
    first: Option<String>,
    changes: Vec<VerdictReport>,
    skipped: Vec<SkippedReport>,
    remedy: Option<RemedyReport>,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct VerdictReport {
    feature: String,
    from: i16,
    to: i16,
    accepted: Option<bool>,
    refusals: Vec<RefusalReport>,
    conditions: Vec<ConditionReport>,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct RefusalReport {
    reason: &'static str,
    node: Option<NodeReport>,
    /// The range that the node supports.
    range: Option<LevelRange>,
    /// The first release that supports the level.
    needs_release: Option<String>,
    summary: String,
    /// The registration.
    #[serde(flatten)]
    origin: Option<Origin>,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct LevelRange {
    min: i16,
    max: i16,
    /// Whether the registration lists the feature; if not, 0 to 0 counts.
    listed: bool,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct NodeReport {
    role: &'static str,
    id: Option<i32>,
    /// Of a broker.
    fenced: Option<bool>,
    /// Of a controller.
    decommissioned: Option<bool>,
    /// Of a controller, when the voters are known.
    voter: Option<bool>,
    endpoints: Vec<String>,
}

#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ConditionReport {
    name: &'static str,
    summary: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct SkippedReport {
    id: i32,
    summary: String,
    /// The record that decommissioned it.
    #[serde(flatten)]
    origin: Option<Origin>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RemedyReport {
    /// The fewest that make it pass, in this order; empty when nothing helps.
    steps: Vec<StepReport>,
    /// Why nothing helps.
    stuck: Vec<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct StepReport {
    action: &'static str,
    id: Option<i32>,
    what: String,
    command: Option<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct LossReport {
    feature: String,
    brought: Vec<BroughtReport>,
    held: Vec<HeldReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct BroughtReport {
    level: i16,
    what: &'static str,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct HeldReport {
    what: &'static str,
    count: u64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct NoteReport {
    name: &'static str,
    summary: String,
    #[serde(flatten)]
    origin: Option<Origin>,
}

pub(super) struct Asked<'a> {
    pub(super) path: &'a Path,
    pub(super) state: &'a State,
}

impl Asked<'_> {
    pub(super) fn report(&self, preflight: &Preflight, words: &Words<'_>, command: &str) -> Report {
        let origin = |at: Option<RecordRef>| at.and_then(|at| Origin::of(self.state.image(), at));
        let cluster = &preflight.cluster;
        Report {
            copy: Subject::of(self.state, self.path),
            accepted: self.sure(preflight.accepted() && !preflight.is_in_vain()),
            release: preflight.request.release.map(|l| l.name.to_owned()),
            command: command.to_owned(),
            changes: preflight
                .request
                .changes
                .iter()
                .map(|change| ChangeReport {
                    feature: change.feature.to_string(),
                    from: cluster.level(&change.feature),
                    to: change.level,
                    kind: change.kind.name(),
                    summary: words.change(change),
                })
                .collect(),
            decided_by: DecidedBy {
                id: cluster.local.id(),
                epoch: cluster.local.leader.map(|l| l.epoch.0),
                from: cluster.local.leader.map(|l| match l.source {
                    LeaderSource::Log(_) => "leader-change",
                    LeaderSource::QuorumState => "quorum-state",
                }),
                release: cluster.local.release.map(|r| r.to_string()),
                ranges_from: match cluster.local.source {
                    RangeSource::Given => "release-flag",
                    RangeSource::Registration => "registration",
                    RangeSource::Brokers => "brokers",
                    RangeSource::NoLeader | RangeSource::NotRegistered | RangeSource::Permissive => "newest-release",
                },
                ranges: cluster
                    .local
                    .ranges
                    .iter()
                    .map(|(feature, &(min, max))| RangeReport { feature: feature.to_string(), min, max })
                    .collect(),
                summary: words.local(),
            },
            static_voters: VotersReport {
                ids: cluster.static_voters.ids.clone(),
                from: match cluster.static_voters.source {
                    VoterSource::Named => "voters-flag",
                    VoterSource::Config(_) => "config-flag",
                    VoterSource::LeaderChange(_) => "leader-change",
                    VoterSource::QuorumState => "quorum-state",
                    VoterSource::Nowhere => "nowhere",
                },
                summary: words.voters(),
            },
            controllers_checked: cluster.controllers_count(),
            readings: preflight.answers.iter().map(|answer| self.reading(answer, words, &origin)).collect(),
            losses: preflight
                .losses
                .iter()
                .map(|loss| LossReport {
                    feature: loss.feature.clone(),
                    brought: loss.brought.iter().map(|&(level, what)| BroughtReport { level, what }).collect(),
                    held: loss.held.iter().map(|held| HeldReport { what: held.what, count: held.count }).collect(),
                })
                .collect(),
            notes: preflight
                .remarks
                .iter()
                .map(|remark| NoteReport {
                    name: remark.name,
                    summary: remark.words.clone(),
                    origin: origin(remark.record),
                })
                .collect(),
        }
    }

    /// A no is certain, but a yes is not if records are missing.
    pub(super) fn sure(&self, accepted: bool) -> Option<bool> {
        (!accepted || self.state.unapplied().records == 0).then_some(accepted)
    }

    fn reading(
        &self,
        answer: &Answer,
        words: &Words<'_>,
        origin: &dyn Fn(Option<RecordRef>) -> Option<Origin>,
    ) -> ReadingReport {
        let verdict = |verdict: &Verdict| VerdictReport {
            feature: verdict.change.feature.to_string(),
            from: verdict.from,
            to: verdict.change.level,
            accepted: self.sure(verdict.refusals.is_empty()),
            refusals: verdict.refusals.iter().map(|refusal| self.refusal(refusal, verdict, words, origin)).collect(),
            conditions: verdict
                .conditions
                .iter()
                .map(|&condition| ConditionReport { name: condition.name(), summary: words.condition(condition) })
                .collect(),
        };
        let first = answer.verdicts.iter().find_map(|v| {
            let first = v.refusals.first()?;
            Some(format!("{}: {}", v.change.feature, words.refusal(first, v)))
        });
        let controllers = self.state.image().cluster().controllers();
        let skipped = answer.skipped.iter().map(|id| {
            let mark = controllers.get(id).and_then(|c| c.mark);
            SkippedReport { id: *id, summary: words.skipped(*id), origin: origin(mark.map(|m| m.since)) }
        });
        ReadingReport {
            reading: answer.reading.name(),
            accepted: self.sure(answer.accepted()),
            first,
            changes: answer.verdicts.iter().map(verdict).collect(),
            skipped: skipped.collect(),
            remedy: answer.remedy.as_ref().map(|r| self.remedy(r, answer, words)),
        }
    }

    fn refusal(
        &self,
        refusal: &Refusal,
        verdict: &Verdict,
        words: &Words<'_>,
        origin: &dyn Fn(Option<RecordRef>) -> Option<Origin>,
    ) -> RefusalReport {
        let who = match refusal {
            Refusal::Unsupported { who, .. } => Some(*who),
            Refusal::NotRegistered { id, .. } => Some(Who::Controller(*id)),
            _ => None,
        };
        let range = match refusal {
            Refusal::Unsupported { who, range } => {
                Some(LevelRange { min: range.0, max: range.1, listed: words.lists(*who, &verdict.change.feature) })
            }
            _ => None,
        };
        let needs = who.and_then(|_| verdict.change.first_release());
        RefusalReport {
            reason: refusal.name(),
            node: who.map(|who| node(who, words)),
            range,
            needs_release: needs.map(|r| r.to_string()),
            summary: words.refusal(refusal, verdict),
            origin: origin(who.and_then(|who| words.registration(who))),
        }
    }

    fn remedy(&self, remedy: &Remedy, answer: &Answer, words: &Words<'_>) -> RemedyReport {
        let report = |action: &Action| {
            let (mut what, mut command) = (None, None);
            for step in words.steps(std::slice::from_ref(action), &answer.verdicts) {
                match step {
                    Step::Order(words) => what = Some(words),
                    Step::Command(line) => command = Some(line),
                }
            }
            StepReport {
                action: action.name(),
                id: match action {
                    Action::Run { who, .. } => words.id(*who),
                    Action::UnregisterBroker { id }
                    | Action::UnregisterController { id }
                    | Action::Decommission { id }
                    | Action::LeaveStaticVoters { id } => Some(*id),
                    Action::FinishMigration
                    | Action::RaiseFirst { .. }
                    | Action::AskAs { .. }
                    | Action::AskAlso { .. }
                    | Action::LeaveOut { .. } => None,
                },
                what: what.or_else(|| command.clone()).unwrap_or_default(),
                command,
            }
        };
        RemedyReport { steps: remedy.actions.iter().map(report).collect(), stuck: words.stuck(remedy, answer) }
    }
}

fn node(who: Who, words: &Words<'_>) -> NodeReport {
    let controller = matches!(who, Who::Controller(_));
    NodeReport {
        role: match who {
            Who::Local => "active-controller",
            Who::Broker(_) => "broker",
            Who::Controller(_) => "controller",
        },
        id: words.id(who),
        fenced: words.fenced(who),
        decommissioned: controller.then(|| words.decommissioned(who)),
        voter: controller.then(|| words.voter(who)).flatten(),
        endpoints: words.endpoints(who),
    }
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Report>("preflight");
}
