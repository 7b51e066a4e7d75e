//! The page of `preflight`: yes or no, what blocks it, and what to type.

use super::{capped_rows, step_page};
use crate::answers::maintenance::request::RequestReview;
use crate::answers::maintenance::request_wording::{
    Subject, describe_block_reason, describe_condition, format_blockers, format_level,
    format_nodes_with_configs, group_blockers,
};
use crate::base::text::{
    Detail, Thousands, capitalize, join_all, join_and, join_with_noun, to_sentence,
};
use crate::model::availability::MIN_ISR_KEY;
use crate::plan::upgrade::{Preflight, UpgradeStep, VariantVerdict};
use crate::plan::with_condition;
use crate::predict::upgrade::{
    Blocker, BlockingNode, MinIsrRewrite, RangeSource, UpdateCondition, format_nodes,
    gained_capabilities,
};
use crate::query::tree::metadata_version_name;
use crate::render::{BACKUP_NOTE, Page, Row, TextTable, Tone};
use std::collections::BTreeMap;

/// Lays out an answer. `verbose` adds each feature, who decides, and every node that blocks.
pub(crate) fn preflight_page(review: &RequestReview, verbose: bool) -> Page {
    let detail = if verbose { Detail::Full } else { Detail::Overview };
    step_page(&review.step, None, detail, |page| add_findings(review, verbose, page))
}

fn add_findings(review: &RequestReview, verbose: bool, page: &mut Page) {
    let RequestReview { preflight, subject, .. } = review;
    let Some(main_verdict) = preflight.deciding_verdict() else { return };
    let layout = PreflightPageBuilder { preflight, main_verdict };
    let other_breaks = preflight.breaks.iter().skip(usize::from(*subject == Subject::FirstBreak));

    let mut rows = Vec::new();
    if *subject == Subject::UnlikeBlockers {
        let row = |group: &Vec<&Blocker>| {
            let nodes = format_blockers(group.iter().copied());
            Row::prose("", to_sentence(&format!("{nodes} {}", describe_block_reason(group))))
        };
        rows.extend(capped_rows(group_blockers(&main_verdict.blockers).iter().map(row)));
    }
    rows.extend(layout.refused_config_rows());
    rows.extend(
        other_breaks.map(|text| Row::prose("warning:", to_sentence(text)).with_tone(Tone::Error)),
    );
    rows.extend(preflight.only_accepting_variant().map(accepting_variant_row));

    if preflight.steps.iter().all(|step| step.steps.is_empty()) {
        rows.extend(step_rows(&preflight.steps));
    } else {
        page.paragraph(std::mem::take(&mut rows));
        add_step_paragraphs(page, &preflight.steps);
    }

    let effects = preflight
        .retirements
        .iter()
        .filter(|retirement| retirement.is_accepted() && !retirement.retires_voter());
    rows.extend(effects.map(|retirement| Row::note(&retirement.message)));
    if !preflight.sent_changes.is_empty() {
        rows.extend(layout.gain_and_loss_rows());
    }
    rows.extend(layout.aftermath_rows());
    rows.extend(layout.note_rows());
    if preflight.steps.iter().any(has_backup) {
        rows.push(Row::note(BACKUP_NOTE));
    }
    page.paragraph(rows);
    if verbose {
        layout.add_details(page);
    }
}

fn has_backup(step: &UpgradeStep) -> bool {
    step.fix.asks_for_backup() || step.steps.iter().any(has_backup)
}

/// The ways for stock and for patched Kafka are alternatives, so they get no number.
fn step_rows(steps: &[UpgradeStep]) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut is_after_alternative = false;
    for (number, step) in (1..).zip(steps) {
        let text = describe_step(step, is_after_alternative);
        is_after_alternative |= step.fix.when.is_some();
        let marker = if is_after_alternative { "help:".to_owned() } else { format!("{number}.") };

        let mut lines: Vec<String> =
            step.fix.command_to_run().iter().map(ToString::to_string).collect();
        if let Some(file) = &step.file {
            lines.extend(file.lines.iter().cloned());
        }
        rows.extend(Row::instruction(&marker, &text, lines));
        if let Some(file) = &step.file {
            rows.push(Row { prose_indent: Some(marker.len() + 1), ..Row::new("", &file.caution) });
        }
    }
    rows
}

/// A paragraph for each step, with its own steps below it.
fn add_step_paragraphs(page: &mut Page, steps: &[UpgradeStep]) {
    for (index, step) in steps.iter().enumerate() {
        let mut sentence = to_sentence(&describe_step(step, index > 0));
        let mut rows = step_rows(&step.steps);
        if let Some(command) = step.fix.command_to_run() {
            rows.push(Row { prose_indent: Some(0), ..Row::command("", command) });
        }
        if !rows.is_empty() {
            sentence.pop();
            sentence.push(':');
        }
        page.blank_line();
        page.line(sentence, None);
        page.rows(rows);
    }
}

fn describe_step(step: &UpgradeStep, follows_another: bool) -> String {
    let action = step.fix.text();
    match step.fix.condition() {
        Some(condition) => with_condition(condition, &action),
        None if follows_another => format!("then {action}"),
        None => action,
    }
}

struct PreflightPageBuilder<'a> {
    preflight: &'a Preflight,
    /// The answer that determines the result.
    main_verdict: &'a VariantVerdict,
}

impl PreflightPageBuilder<'_> {
    /// A row for each refused value, with all nodes that have it.
    fn refused_config_rows(&self) -> Vec<Row> {
        let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for problem in &self.preflight.configs.refused {
            by_value
                .entry((&problem.key, &problem.value, &problem.reason))
                .or_default()
                .push(problem);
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
            let source = if files.is_empty() {
                "its server.properties".to_owned()
            } else {
                join_and(&files)
            };
            let nodes = format_nodes_with_configs(&problems);
            let reason = reason.as_deref().unwrap_or_default();
            let message = if problems.iter().all(|problem| problem.is_about_whole_file) {
                format!("On {nodes}, {reason}")
            } else {
                format!("On {nodes}, change {setting} in {source}: {reason}")
            };
            Row::prose("help:", to_sentence(&message)).with_tone(Tone::Error)
        });
        capped_rows(rows)
    }

    /// What an accepted request brings and loses.
    fn gain_and_loss_rows(&self) -> Vec<Row> {
        let Preflight { cluster, sent_changes, losses, .. } = self.preflight;
        let mut rows = Vec::new();
        let gains = gained_capabilities(cluster, sent_changes);
        // A refusal is long enough without them. What would be lost is always said.
        if self.preflight.can_proceed() && !gains.is_empty() {
            rows.push(Row::note(&format!("This enables {}", gains.join(", "))));
        }

        let capabilities = Vec::from_iter(losses.iter().flat_map(|loss| &loss.capabilities));
        if !capabilities.is_empty() {
            rows.push(Row::note(&format!("You would lose {}", join_all(capabilities))));
        }
        for lost in losses.iter().flat_map(|loss| &loss.objects) {
            let text =
                format!("This would delete {} {}.", Thousands(lost.count as u64), lost.description);
            rows.push(Row::prose("warning:", text).with_tone(Tone::Warning));
        }
        rows
    }

    /// What Kafka does by itself, and what cannot be undone.
    fn aftermath_rows(&self) -> Vec<Row> {
        let afterwards = &self.preflight.afterwards;
        let mut rows = Vec::new();
        let mut irreversible = Vec::new();
        if let Some(floor) = afterwards.downgrade_floor {
            irreversible
                .push(format!("you cannot downgrade below {}", metadata_version_name(floor)));
        }
        if afterwards.makes_quorum_dynamic {
            irreversible.push(
                "the quorum is dynamic for good. Then replace controller.quorum.voters with \
                 controller.quorum.bootstrap.servers, one node at a time"
                    .to_owned(),
            );
        }
        if !irreversible.is_empty() {
            rows.push(Row::note(&format!("Afterwards, {}", irreversible.join(", and "))));
        }

        // Where a value is replaced, a warning has said so.
        if let Some(rewrite) = &afterwards.min_isr
            && rewrite.replaced_values().next().is_none()
        {
            rows.extend(min_isr_rows(rewrite));
        }
        rows
    }

    /// What else matters for the decision.
    fn note_rows(&self) -> Vec<Row> {
        let Preflight { configs, notes, .. } = self.preflight;
        let is_pending = |condition: &&UpdateCondition| {
            **condition != UpdateCondition::NoEffect || self.preflight.can_proceed()
        };
        let conditions = self
            .main_verdict
            .verdicts
            .iter()
            .flat_map(|verdict| &verdict.conditions)
            .filter(is_pending);
        let mut rows: Vec<Row> = conditions.map(|c| Row::note(&describe_condition(*c))).collect();

        let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
        configs.removed.iter().for_each(|p| by_key.entry((&p.key, p.release)).or_default().push(p));
        let removed = by_key.into_iter().map(|((key, release), problems)| {
            let owners = format_nodes_with_configs(&problems);
            Row::note(&format!("Kafka {release} ignores {key}, which is set on {owners}"))
        });
        rows.extend(capped_rows(removed));

        let important = notes.iter().filter(|note| note.is_important());
        rows.extend(important.map(|note| Row::note(&note.message).with_tone(Tone::Warning)));
        rows
    }

    fn add_details(&self, page: &mut Page) {
        let Preflight { variant_verdicts, cluster, configs, notes, .. } = self.preflight;
        let head = ["feature", "now", "requested"]
            .into_iter()
            .chain(variant_verdicts.iter().map(|a| a.variant.label()));
        let mut table = vec![head.map(str::to_owned).collect::<Vec<_>>()];
        for (index, verdict) in self.main_verdict.verdicts.iter().enumerate() {
            let feature = &verdict.change.feature;
            let levels = [verdict.current_level, verdict.change.level]
                .map(|level| format_level(feature, level));
            let verdicts = variant_verdicts.iter().filter_map(|answer| answer.verdicts.get(index));
            let accepted =
                verdicts.map(|verdict| if verdict.is_accepted() { "yes" } else { "no" }.to_owned());
            table.push([feature.clone()].into_iter().chain(levels).chain(accepted).collect());
        }
        if table.len() > 1 {
            page.blank_line();
            page.table(TextTable::new(table));
        }

        let leader = cluster
            .active_controller
            .leader
            .map(|leader| format!("controller {} (epoch {})", leader.id, leader.epoch));
        let release = cluster.active_controller.release.map(|release| format!("Kafka {release}"));
        let source = match cluster.active_controller.source {
            RangeSource::Given => "according to --release",
            RangeSource::Registration => "according to its registration",
            RangeSource::Controllers => "assumed from the newest registered controller",
            RangeSource::CombinedNode => "according to its registration as a broker",
            RangeSource::MetadataVersion => "or any later release",
            RangeSource::NewestRelease => "the newest known release",
        };
        let leader = leader.as_deref().unwrap_or("an unknown controller");
        let release = release.as_deref();
        let voters = match cluster.voters_that_must_register() {
            [] => "none has to be registered".to_owned(),
            ids if cluster.checks_dynamic_voters() => {
                format!("{} must be registered", join_and(ids))
            }
            ids => format!(
                "{} must be registered ({})",
                join_and(ids),
                cluster.static_voters.source.describe()
            ),
        };
        let mut rows = vec![
            Row::new(
                "Controller",
                format!("{leader} on {}, {source}", release.unwrap_or("an unknown release")),
            ),
            Row::new("Voters", voters),
        ];
        let blockers: BTreeMap<_, _> =
            variant_verdicts.iter().flat_map(|a| &a.blockers).map(|b| (b.node, b)).collect();
        let blockers = blockers.into_values().filter_map(|blocker| {
            let registered = blocker.registered?;
            let message = format!(
                "{}, registered {registered}{}",
                blocker.endpoints.join(", "),
                registered.offset.in_parentheses()
            );
            Some(Row::new(capitalize(&format_blockers([blocker])), message))
        });
        rows.extend(capped_rows(blockers.collect::<Vec<_>>().into_iter()));
        if !configs.files.is_empty() {
            rows.push(Row::new("Checked", join_and(&configs.files)));
        }
        rows.extend(
            notes.iter().filter(|note| !note.is_important()).map(|note| Row::note(&note.message)),
        );
        page.paragraph(rows);
    }
}

/// Says that the other variant of Kafka would accept the request.
fn accepting_variant_row(verdict: &VariantVerdict) -> Row {
    let mut text = format!("{} would accept it", verdict.variant.label());
    if !verdict.ignored_decommissioned_ids.is_empty() {
        let ids = verdict.ignored_decommissioned_ids.iter();
        let ignored = format_nodes(ids.map(|id| BlockingNode::Controller(*id)));
        text += &format!(", because it ignores decommissioned {ignored}");
    }
    Row::note(&format!(
        "{text}. If all controllers run it, pass --kafka {}",
        verdict.variant.name()
    ))
}

fn min_isr_rows(rewrite: &MinIsrRewrite) -> Vec<Row> {
    let mut rows = Vec::new();
    if rewrite.is_assumed {
        rows.push(Row::note(&format!(
            "Kafka would make the active controller's {MIN_ISR_KEY} ({} by default) the \
             cluster-wide default, which overrides the brokers' server.properties",
            rewrite.default
        )));
    } else if rewrite.writes_default {
        rows.push(Row::note(&format!(
            "Kafka would set the cluster-wide default {MIN_ISR_KEY}={}, from the active controller",
            rewrite.default
        )));
    }
    if !rewrite.deleted_from.is_empty() {
        let brokers = join_with_noun("broker", &rewrite.deleted_from);
        rows.push(Row::note(&format!("Kafka would delete the dynamic {MIN_ISR_KEY} of {brokers}")));
    }
    rows
}
