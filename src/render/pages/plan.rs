//! A plan as people read it: what it loses, then its steps.

use crate::base::problem::{Fix, FixAction};
use crate::plan::{
    Assessment, Condition, IF_DATA_IS_LOST, Instruction, InstructionOptions, SEE_LAST_RESORTS,
    Safety, describe_fix, with_condition,
};
use crate::render::{Row, Tone};

/// Stands once on each page that asks for a backup.
pub(crate) const BACKUP_NOTE: &str = "These steps are experimental. To get messages out of a \
    backup, see docs/recovery.md#reading-a-backup.";

/// Whether the numbered steps, or the advice for the causes that are shown, need [`BACKUP_NOTE`].
pub(crate) fn asks_for_backup(assessment: &Assessment, options: InstructionOptions<'_>) -> bool {
    if !assessment.plan.has_only_advice_steps()
        && assessment.instructions(options).iter().any(|step| step.asks_for_backup)
    {
        return true;
    }

    let shown = (0..assessment.diagnosis.causes.len()).filter(|&index| (options.is_shown)(index));
    let mut fixes = shown.flat_map(|index| shown_fixes(assessment, index, options.is_verbose));
    fixes.any(|(fix, _)| fix.asks_for_backup())
}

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
    let mut guard = None;
    if assessment.has_guarded_step() {
        let condition = guard.insert(original_files_row());
        if alternative_marker.is_empty() {
            condition.label.clear();
        }
    }

    let mut rows = Vec::new();
    let mut number = 0;
    let mut last_alternative = None;
    for Instruction { alternative, text, commands, is_urgent, .. } in
        assessment.instructions(options)
    {
        if !is_urgent {
            rows.extend(guard.take());
        }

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

/// One of the fixes of a cause, and its condition.
pub(super) type Advice<'a> = (&'a Fix, Option<Condition>);

/// The advice for one cause on a page that has no `-v`.
pub(crate) fn fix_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let mut rows = fix_note_rows(assessment, cause_index);
    rows.extend(help_rows(assessment, cause_index, shown_fixes(assessment, cause_index, false)));
    rows.extend(last_resort_row(assessment, cause_index));
    rows
}

/// The notes that take the place of some fixes of one cause.
pub(super) fn fix_note_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let notes = assessment.fixes_for_cause(cause_index).filter_map(|(fix, _)| fix.as_note());
    notes.map(|note| Row::note(&note)).collect()
}

/// The fixes of one cause that get a `help:` row.
pub(super) fn shown_fixes(
    assessment: &Assessment,
    cause_index: usize,
    is_verbose: bool,
) -> Vec<Advice<'_>> {
    let mut shown: Vec<Advice<'_>> = Vec::new();
    for (fix, condition) in assessment.fixes_for_cause(cause_index) {
        if fix.as_note().is_some() {
            // A backup that is only for this fix is left out with it.
            shown.pop_if(|(last, if_last)| last.is_precaution() && *if_last == condition);
        } else if is_verbose || !condition.as_ref().is_some_and(Condition::is_last_resort) {
            shown.push((fix, condition));
        }
    }
    shown
}

/// Says where the ways to give up messages are, if the cause has any.
pub(super) fn last_resort_row(assessment: &Assessment, cause_index: usize) -> Option<Row> {
    let mut conditions = assessment.fixes_for_cause(cause_index).filter_map(|(_, it)| it);
    if !conditions.any(|condition| condition.is_last_resort()) {
        return None;
    }
    let text = with_condition(IF_DATA_IS_LOST, SEE_LAST_RESORTS);
    Row::instruction("help:", &text, Vec::new()).into_iter().next()
}

/// The `help:` rows for some fixes of one cause.
pub(super) fn help_rows<'a>(
    assessment: &Assessment,
    cause_index: usize,
    fixes: impl IntoIterator<Item = Advice<'a>>,
) -> Vec<Row> {
    let cause = assessment.diagnosis.causes.get(cause_index);
    let has_one_subject = cause.is_some_and(|cause| cause.problem.subjects.count == 1);
    let mut rows = Vec::new();
    for (fix, condition) in fixes {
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
