//! A plan as people read it: what it loses, then its steps.

use crate::base::problem::{Fix, FixAction};
use crate::plan::{
    Assessment, Condition, Instruction, InstructionOptions, Safety, describe_fix, with_condition,
};
use crate::render::{Row, Tone};

/// What starting the nodes could lose, as a list of its own.
pub(crate) fn loss_on_start_rows(assessment: &Assessment) -> Vec<Row> {
    loss_rows(assessment, "On startup, you could lose:")
}

/// The list of losses below its introduction. Empty if nothing is lost.
pub(super) fn loss_rows(assessment: &Assessment, lead: &str) -> Vec<Row> {
    let tone =
        if assessment.plan.safety == Safety::DoNotStart { Tone::Error } else { Tone::Warning };
    let mut rows = Vec::new();
    for phrase in assessment.describe_loss() {
        if rows.is_empty() {
            rows.push(Row::prose("", lead));
        }
        rows.push(Row::bullet(phrase).with_tone(tone));
    }
    rows
}

/// The steps. Alternatives are not numbered, so that nobody works through them as well.
pub(crate) fn step_rows(assessment: &Assessment, options: InstructionOptions<'_>) -> Vec<Row> {
    marked_step_rows(assessment, options, "help:")
}

/// Like [`step_rows`], with this marker before each alternative.
pub(crate) fn marked_step_rows(
    assessment: &Assessment,
    options: InstructionOptions<'_>,
    alternative_marker: &str,
) -> Vec<Row> {
    let mut rows = Vec::new();
    if assessment.has_guarded_step() {
        let mut condition = original_files_row();
        if alternative_marker.is_empty() {
            condition.label.clear();
        }
        rows.push(condition);
    }

    let mut number = 0;
    let mut last_alternative = None;
    for Instruction { alternative, text, commands, .. } in assessment.instructions(options) {
        let mut marker = alternative_marker.to_owned();
        let text = match &alternative {
            None => {
                number += 1;
                marker = format!("{number}.");
                text
            }
            Some(_) if alternative == last_alternative => with_condition("if you did that", &text),
            Some(condition) => with_condition(condition, &text),
        };
        rows.extend(Row::instruction(&marker, &text, commands));
        last_alternative = alternative;
    }
    rows
}

/// The condition of the steps that stop a node or change its files. It stands once, above them all.
pub(super) fn original_files_row() -> Row {
    let condition = Condition::NotCopies.describe();
    Row::note(&format!(
        "only continue {condition}. Otherwise, run `kraftlens audit` on the node itself"
    ))
}

/// The advice for one cause, each fix with its condition.
pub(crate) fn fix_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let fixes = assessment.fixes_for_cause(cause_index);
    let mut rows: Vec<Row> =
        fixes.filter_map(|(fix, _)| fix.as_note()).map(|note| Row::note(&note)).collect();
    rows.extend(help_rows(assessment, cause_index, assessment.fixes_for_cause(cause_index)));
    rows
}

/// The `help:` rows for some fixes of one cause.
pub(super) fn help_rows<'a>(
    assessment: &Assessment,
    cause_index: usize,
    fixes: impl IntoIterator<Item = (&'a Fix, Option<Condition>)>,
) -> Vec<Row> {
    let cause = assessment.diagnosis.causes.get(cause_index);
    let has_one_subject = cause.is_some_and(|cause| cause.problem.subjects.count == 1);
    let mut rows = Vec::new();
    for (fix, condition) in fixes {
        if fix.as_note().is_some() {
            continue;
        }
        if assessment.is_guarded_fix(cause_index, fix) && !rows.contains(&original_files_row()) {
            rows.push(original_files_row());
        }

        let instruction = describe_fix(fix, &assessment.cluster);
        let text = match condition {
            Some(condition) => with_condition(&condition.describe(), &instruction),
            None => match fix.action {
                // The heading has just named it.
                FixAction::Retire { verb, stop_first: None, .. } if has_one_subject => {
                    format!("{verb} it")
                }
                _ => instruction,
            },
        };
        let commands = fix.command_to_run().iter().map(ToString::to_string).collect();
        rows.extend(Row::instruction("help:", &text, commands));
    }
    rows
}
