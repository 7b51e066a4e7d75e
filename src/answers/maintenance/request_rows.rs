//! What an upgrade or a retirement brings, loses and leaves behind.

use super::request_wording::{describe_condition, format_nodes_with_configs};
use super::row::StepRow;
use crate::base::answer::Emphasis;
use crate::base::text::{Thousands, join_and, join_with_noun};
use crate::model::availability::MIN_ISR_KEY;
use crate::plan::upgrade::{Preflight, VariantVerdict};
use crate::predict::upgrade::{
    BlockingNode, MinIsrRewrite, UpdateCondition, format_nodes, gained_capabilities,
};
use crate::query::tree::metadata_version_name;
use std::collections::BTreeMap;

/// What follows from the request, and on which conditions. `verdict` determines the result.
pub(crate) fn consequence_rows(preflight: &Preflight, verdict: &VariantVerdict) -> Vec<StepRow> {
    let effects = preflight.retirements.iter().filter(|it| it.is_accepted() && !it.retires_voter());
    let mut rows = Vec::from_iter(effects.map(|retirement| StepRow::note(&retirement.message)));
    if !preflight.sent_changes.is_empty() {
        rows.extend(gain_and_loss_rows(preflight));
    }
    rows.extend(aftermath_rows(preflight));

    let conditions = verdict.verdicts.iter().flat_map(|verdict| &verdict.conditions);
    let pending =
        conditions.filter(|it| **it != UpdateCondition::NoEffect || preflight.can_proceed());
    rows.extend(pending.map(|condition| StepRow::note(&describe_condition(*condition))));
    rows
}

/// A row for each key that the new release ignores.
pub(crate) fn ignored_config_rows(preflight: &Preflight) -> Vec<StepRow> {
    let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for problem in &preflight.configs.removed {
        by_key.entry((&problem.key, problem.release)).or_default().push(problem);
    }
    let rows = by_key.into_iter().map(|((key, release), problems)| {
        let owners = format_nodes_with_configs(&problems);
        StepRow::note(&format!("Kafka {release} ignores {key}, which is set on {owners}"))
    });
    rows.collect()
}

/// The notes that matter for the decision.
pub(crate) fn important_note_rows(preflight: &Preflight) -> Vec<StepRow> {
    let important = preflight.notes.iter().filter(|note| note.is_important());
    let rows = important.map(|note| StepRow::note(&note.brief_message()));
    rows.map(|row| row.with_emphasis(Emphasis::Warning)).collect()
}

/// A row for each refused value, with all nodes that have it.
pub(crate) fn refused_config_rows(preflight: &Preflight) -> Vec<StepRow> {
    let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for problem in &preflight.configs.refused {
        by_value.entry((&problem.key, &problem.value, &problem.reason)).or_default().push(problem);
    }
    let rows = by_value.into_iter().map(|((key, value, reason), problems)| {
        let mut files = Vec::new();
        for problem in &problems {
            files.extend(problem.file.as_ref().map(|file| match problem.line {
                Some(line) => format!("{file} (line {line})"),
                None => file.clone(),
            }));
        }
        let setting = if value.is_empty() { key.clone() } else { format!("{key}={value}") };
        let source =
            if files.is_empty() { "its server.properties".to_owned() } else { join_and(&files) };
        let nodes = format_nodes_with_configs(&problems);
        let reason = reason.as_deref().unwrap_or_default();
        let message = if problems.iter().all(|problem| problem.is_about_whole_file) {
            format!("On {nodes}, {reason}")
        } else {
            format!("On {nodes}, change {setting} in {source}: {reason}")
        };
        StepRow::help(&message).with_emphasis(Emphasis::Error)
    });
    rows.collect()
}

/// What an accepted request brings and loses.
fn gain_and_loss_rows(preflight: &Preflight) -> Vec<StepRow> {
    let Preflight { cluster, sent_changes, losses, .. } = preflight;
    let mut rows = Vec::new();
    let gains = gained_capabilities(cluster, sent_changes);
    // A refusal is long enough without them. What would be lost is always said.
    if preflight.can_proceed() && !gains.is_empty() {
        rows.push(StepRow::note(&format!("This enables {}", gains.join(", "))));
    }

    let capabilities = Vec::from_iter(losses.iter().flat_map(|loss| &loss.capabilities));
    if !capabilities.is_empty() {
        rows.push(StepRow::note(&format!("You would lose {}", join_and(capabilities))));
    }
    for lost in losses.iter().flat_map(|loss| &loss.objects) {
        let text =
            format!("This would delete {} {}.", Thousands(lost.count as u64), lost.description);
        rows.push(StepRow::warning(&text).with_emphasis(Emphasis::Warning));
    }
    rows
}

/// What Kafka does by itself, and what cannot be undone.
fn aftermath_rows(preflight: &Preflight) -> Vec<StepRow> {
    let afterwards = &preflight.afterwards;
    let mut rows = Vec::new();
    let mut irreversible = Vec::new();
    if let Some(floor) = afterwards.downgrade_floor {
        irreversible.push(format!("you cannot downgrade below {}", metadata_version_name(floor)));
    }
    if afterwards.makes_quorum_dynamic {
        irreversible.push(
            "the quorum is dynamic for good. Then replace controller.quorum.voters with \
             controller.quorum.bootstrap.servers, one node at a time"
                .to_owned(),
        );
    }
    if !irreversible.is_empty() {
        rows.push(StepRow::note(&format!("Afterwards, {}", irreversible.join(", and "))));
    }

    // Where a value is replaced, a warning has said so.
    if let Some(rewrite) = &afterwards.min_isr
        && rewrite.replaced_values().next().is_none()
    {
        rows.extend(min_isr_rows(rewrite));
    }
    rows
}

/// Says that the other variant of Kafka would accept the request.
pub(crate) fn accepting_variant_row(verdict: &VariantVerdict) -> StepRow {
    let mut text = format!("{} would accept it", verdict.variant.label());
    if !verdict.ignored_decommissioned_ids.is_empty() {
        let ids = verdict.ignored_decommissioned_ids.iter();
        let ignored = format_nodes(ids.map(|id| BlockingNode::Controller(*id)));
        text += &format!(", because it ignores decommissioned {ignored}");
    }
    StepRow::note(&format!(
        "{text}. If all controllers run it, pass --kafka {}",
        verdict.variant.name()
    ))
}

fn min_isr_rows(rewrite: &MinIsrRewrite) -> Vec<StepRow> {
    let mut rows = Vec::new();
    if rewrite.is_assumed {
        rows.push(StepRow::note(&format!(
            "Kafka would make the active controller's {MIN_ISR_KEY} ({} by default) the \
             cluster-wide default, which overrides the brokers' server.properties",
            rewrite.default
        )));
    } else if rewrite.writes_default {
        rows.push(StepRow::note(&format!(
            "Kafka would set the cluster-wide default {MIN_ISR_KEY}={}, from the active controller",
            rewrite.default
        )));
    }
    if !rewrite.deleted_from.is_empty() {
        let brokers = join_with_noun("broker", &rewrite.deleted_from);
        rows.push(StepRow::note(&format!(
            "Kafka would delete the dynamic {MIN_ISR_KEY} of {brokers}"
        )));
    }
    rows
}
