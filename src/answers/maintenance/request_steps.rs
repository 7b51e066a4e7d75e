//! What to do about an upgrade or a retirement, and the details that a verbose answer adds.

use super::request::RequestReview;
use super::request_rows::{
    accepting_variant_row, consequence_rows, ignored_config_rows, important_note_rows,
    refused_config_rows,
};
use super::request_wording::{
    Subject, describe_block_reason, format_blockers, format_level, group_blockers,
};
use super::row::{MAX_ROWS, StepRow};
use crate::base::answer::Emphasis;
use crate::base::text::{Thousands, capitalize, join_and};
use crate::plan::upgrade::{Preflight, UpgradeStep, VariantVerdict};
use crate::plan::with_condition;
use crate::predict::upgrade::RangeSource;
use std::collections::BTreeMap;

/// What follows the headline of a request. The texts are not escaped.
pub(crate) struct RequestFindings {
    /// What blocks the request, or would break.
    pub obstacles: Vec<StepRow>,
    pub steps: Vec<RequestStep>,
    pub asks_for_backup: bool,
    pub consequences: Vec<StepRow>,
}

pub(crate) struct RequestStep {
    /// A clause, which includes the condition.
    pub text: String,
    /// Whether it is one of the ways for stock and for patched Kafka, or follows them. Nobody must
    /// work through all of those, so they get no number.
    pub is_alternative: bool,
    pub command: Option<String>,
    /// The lines of a file to create.
    pub file_lines: Vec<String>,
    /// A sentence on that file.
    pub caution: Option<String>,
    /// The steps that carry it out.
    pub steps: Vec<Self>,
}

/// Each feature, who decides, and every node that blocks.
pub(crate) struct RequestDetails {
    /// The head, and a row for each feature.
    pub features: Vec<Vec<String>>,
    pub rows: Vec<StepRow>,
}

impl RequestReview {
    /// `None` if there is no verdict.
    pub(crate) fn findings(&self) -> Option<RequestFindings> {
        let preflight = &self.preflight;
        let verdict = preflight.deciding_verdict()?;

        let mut consequences = consequence_rows(preflight, verdict);
        consequences.extend(first_rows(ignored_config_rows(preflight)));
        consequences.extend(important_note_rows(preflight));
        Some(RequestFindings {
            obstacles: self.obstacle_rows(verdict),
            steps: list_steps(&preflight.steps),
            asks_for_backup: preflight.steps.iter().any(has_backup),
            consequences,
        })
    }

    /// Those that the headline does not name.
    fn obstacle_rows(&self, verdict: &VariantVerdict) -> Vec<StepRow> {
        let Self { preflight, subject, .. } = self;
        let mut rows = Vec::new();
        if *subject == Subject::UnlikeBlockers {
            for group in group_blockers(&verdict.blockers) {
                let nodes = format_blockers(group.iter().copied());
                rows.push(StepRow::prose(
                    "",
                    &format!("{nodes} {}", describe_block_reason(&group)),
                ));
            }
            rows = first_rows(rows);
        }
        rows.extend(first_rows(refused_config_rows(preflight)));
        for text in preflight.breaks.iter().skip(usize::from(*subject == Subject::FirstBreak)) {
            rows.push(StepRow::warning(text).with_emphasis(Emphasis::Error));
        }
        rows.extend(preflight.only_accepting_variant().map(accepting_variant_row));
        rows
    }

    /// `None` if there is no verdict.
    pub(crate) fn details(&self) -> Option<RequestDetails> {
        let preflight = &self.preflight;
        let features = feature_table(preflight, preflight.deciding_verdict()?);

        let mut rows = vec![
            StepRow::new("Controller", describe_active_controller(preflight)),
            StepRow::new("Voters", describe_required_voters(preflight)),
        ];
        rows.extend(blocker_rows(preflight));
        if !preflight.configs.files.is_empty() {
            rows.push(StepRow::new("Checked", join_and(&preflight.configs.files)));
        }
        for note in &preflight.notes {
            if !note.is_important() || note.brief_message() != note.message {
                rows.push(StepRow::note(&note.message));
            }
        }
        Some(RequestDetails { features, rows })
    }
}

/// The first rows, and one that counts the others.
fn first_rows(mut rows: Vec<StepRow>) -> Vec<StepRow> {
    if let more @ 1.. = rows.len().saturating_sub(MAX_ROWS) {
        rows.truncate(MAX_ROWS);
        rows.push(StepRow::new("", format!("and {} more (use -o json)", Thousands(more as u64))));
    }
    rows
}

fn has_backup(step: &UpgradeStep) -> bool {
    step.fix.asks_for_backup() || step.steps.iter().any(has_backup)
}

fn list_steps(steps: &[UpgradeStep]) -> Vec<RequestStep> {
    // Only the innermost steps have numbers. The others need a word for their order.
    let is_innermost = steps.iter().all(|step| step.steps.is_empty());

    let mut listed: Vec<RequestStep> = Vec::new();
    for step in steps {
        let follows_alternative = listed.last().is_some_and(|last| last.is_alternative);
        let needs_then = follows_alternative || !(is_innermost || listed.is_empty());
        let action = step.fix.text();
        let text = match step.fix.condition() {
            Some(condition) => with_condition(condition, &action),
            None if needs_then => format!("then {action}"),
            None => action,
        };
        listed.push(RequestStep {
            text,
            is_alternative: follows_alternative || step.fix.when.is_some(),
            command: step.fix.command_to_run().map(ToString::to_string),
            file_lines: step.file.iter().flat_map(|file| &file.lines).cloned().collect(),
            caution: step.file.as_ref().map(|file| file.caution.clone()),
            steps: list_steps(&step.steps),
        });
    }
    listed
}

/// `deciding` is the answer that determines the result.
fn feature_table(preflight: &Preflight, deciding: &VariantVerdict) -> Vec<Vec<String>> {
    let variants = &preflight.variant_verdicts;
    let mut head = Vec::from(["feature", "now", "requested"].map(str::to_owned));
    head.extend(variants.iter().map(|it| it.variant.label().to_owned()));

    let mut table = vec![head];
    for (index, verdict) in deciding.verdicts.iter().enumerate() {
        let feature = &verdict.change.feature;
        let mut row = vec![
            feature.clone(),
            format_level(feature, verdict.current_level),
            format_level(feature, verdict.change.level),
        ];
        for of_variant in variants.iter().filter_map(|it| it.verdicts.get(index)) {
            row.push(if of_variant.is_accepted() { "yes" } else { "no" }.to_owned());
        }
        table.push(row);
    }
    table
}

fn describe_active_controller(preflight: &Preflight) -> String {
    let active = &preflight.cluster.active_controller;
    let leader = match active.leader {
        Some(leader) => format!("controller {} (epoch {})", leader.id, leader.epoch),
        None => "an unknown controller".to_owned(),
    };
    let release = match active.release {
        Some(release) => format!("Kafka {release}"),
        None => "an unknown release".to_owned(),
    };
    let source = match active.source {
        RangeSource::Given => "according to --release",
        RangeSource::Registration => "according to its registration",
        RangeSource::Controllers => "assumed from the newest registered controller",
        RangeSource::CombinedNode => "according to its registration as a broker",
        RangeSource::MetadataVersion => "or any later release",
        RangeSource::NewestRelease => "the newest known release",
    };
    format!("{leader} on {release}, {source}")
}

fn describe_required_voters(Preflight { cluster, .. }: &Preflight) -> String {
    match cluster.voters_that_must_register() {
        [] => "none has to be registered".to_owned(),
        ids if cluster.checks_dynamic_voters() => format!("{} must be registered", join_and(ids)),
        ids => {
            let source = cluster.static_voters.source.describe();
            format!("{} must be registered ({source})", join_and(ids))
        }
    }
}

/// Where each node that blocks any variant listens, and when it registered.
fn blocker_rows(preflight: &Preflight) -> Vec<StepRow> {
    let all = preflight.variant_verdicts.iter().flat_map(|verdict| &verdict.blockers);
    let by_node = BTreeMap::from_iter(all.map(|blocker| (blocker.node, blocker)));

    let mut rows = Vec::new();
    for blocker in by_node.into_values() {
        let Some(registered) = blocker.registered else { continue };
        let endpoints = blocker.endpoints.join(", ");
        let offset = registered.offset.in_parentheses();
        let text = format!("{endpoints}, registered {registered}{offset}");
        rows.push(StepRow::new(capitalize(&format_blockers([blocker])), text));
    }
    rows
}
