//! The page of `preflight`: yes or no, what blocks it, and what to type.

use super::{capped_rows, step_page, to_rows};
use crate::answers::maintenance::request::RequestReview;
use crate::answers::maintenance::request_rows::{
    accepting_variant_row, consequence_rows, ignored_config_rows, important_note_rows,
    refused_config_rows,
};
use crate::answers::maintenance::request_wording::{
    Subject, describe_block_reason, format_blockers, format_level, group_blockers,
};
use crate::base::text::{Detail, capitalize, join_and, to_sentence};
use crate::plan::upgrade::{Preflight, UpgradeStep, VariantVerdict};
use crate::plan::with_condition;
use crate::predict::upgrade::{Blocker, RangeSource};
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
    let other_breaks = preflight.breaks.iter().skip(usize::from(*subject == Subject::FirstBreak));

    let mut rows = Vec::new();
    if *subject == Subject::UnlikeBlockers {
        let row = |group: &Vec<&Blocker>| {
            let nodes = format_blockers(group.iter().copied());
            Row::prose("", to_sentence(&format!("{nodes} {}", describe_block_reason(group))))
        };
        rows.extend(capped_rows(group_blockers(&main_verdict.blockers).iter().map(row)));
    }
    rows.extend(capped_rows(refused_config_rows(preflight).into_iter().map(Row::from)));
    rows.extend(
        other_breaks.map(|text| Row::prose("warning:", to_sentence(text)).with_tone(Tone::Error)),
    );
    rows.extend(preflight.only_accepting_variant().map(accepting_variant_row).map(Row::from));

    if preflight.steps.iter().all(|step| step.steps.is_empty()) {
        rows.extend(step_rows(&preflight.steps));
    } else {
        page.paragraph(std::mem::take(&mut rows));
        add_step_paragraphs(page, &preflight.steps);
    }

    rows.extend(to_rows(consequence_rows(preflight, main_verdict)));
    rows.extend(capped_rows(ignored_config_rows(preflight).into_iter().map(Row::from)));
    rows.extend(to_rows(important_note_rows(preflight)));
    if preflight.steps.iter().any(has_backup) {
        rows.push(Row::note(BACKUP_NOTE));
    }
    page.paragraph(rows);
    if verbose {
        add_details(preflight, main_verdict, page);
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

/// `main_verdict` is the answer that determines the result.
fn add_details(preflight: &Preflight, main_verdict: &VariantVerdict, page: &mut Page) {
    let Preflight { variant_verdicts, cluster, configs, notes, .. } = preflight;
    let head = ["feature", "now", "requested"]
        .into_iter()
        .chain(variant_verdicts.iter().map(|a| a.variant.label()));
    let mut table = vec![head.map(str::to_owned).collect::<Vec<_>>()];
    for (index, verdict) in main_verdict.verdicts.iter().enumerate() {
        let feature = &verdict.change.feature;
        let levels =
            [verdict.current_level, verdict.change.level].map(|level| format_level(feature, level));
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
