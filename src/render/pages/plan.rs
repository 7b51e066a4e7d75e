//! A plan as people read it: what it loses, then its steps.

use crate::answers::check::{LossList, ShownFix, shown_fixes};
use crate::base::problem::{Fix, FixAction};
use crate::base::text::{Detail, capitalize};
use crate::diagnosis::Scope;
use crate::plan::{
    Action, Assessment, Condition, IF_DATA_IS_LOST, Instruction, InstructionOptions,
    SEE_LAST_RESORTS, describe_fix, with_condition,
};
use crate::render::{Block, Page, Row, Tone};
use itertools::Itertools as _;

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
    let list = assessment.loss_on_start(Detail::Overview);
    loss_rows(&list, list.lead)
}

/// The list of losses below its introduction. Empty if nothing is lost.
pub(super) fn loss_rows(list: &LossList, lead: &str) -> Vec<Row> {
    let tone = if list.is_unavoidable { Tone::Error } else { Tone::Warning };
    let mut rows = Vec::new();
    for phrase in &list.items {
        if rows.is_empty() {
            rows.push(Row::prose("", lead));
        }
        rows.push(Row::bullet(phrase).with_tone(tone));
    }
    rows
}

/// The steps. Alternatives are outside the main numbering, so that nobody works through them too.
pub(crate) fn step_rows(assessment: &Assessment, options: InstructionOptions<'_>) -> Vec<Row> {
    marked_step_rows(assessment, options, "help:")
}

/// Like [`step_rows`], with this marker before each alternative.
pub(crate) fn marked_step_rows(
    assessment: &Assessment,
    options: InstructionOptions<'_>,
    alternative_marker: &str,
) -> Vec<Row> {
    numbered_rows(assessment, assessment.instructions(options), alternative_marker)
}

/// Only the first of [`step_rows`], with its conditions.
pub(super) fn first_step_rows(
    assessment: &Assessment,
    options: InstructionOptions<'_>,
) -> Vec<Row> {
    let mut instructions = assessment.instructions(options);
    instructions.truncate(1);
    let mut rows = numbered_rows(assessment, instructions, "help:");

    // Another audit changes nothing, whichever files were passed.
    if let Some(Action::AuditWithVoters { .. } | Action::AuditWithBrokers { .. }) =
        assessment.plan.steps.first().map(|step| &step.action)
    {
        rows.retain(|row| *row != original_files_row());
    }
    rows
}

fn numbered_rows(
    assessment: &Assessment,
    instructions: Vec<Instruction>,
    alternative_marker: &str,
) -> Vec<Row> {
    let mut guard = None;
    if assessment.has_guarded_step() {
        let condition = guard.insert(original_files_row());
        if alternative_marker.is_empty() {
            condition.label.clear();
        }
    }

    let mut steps = Vec::new();
    for Instruction { alternative, text, commands, is_urgent, cause_index, .. } in instructions {
        let guard = if is_urgent { None } else { guard.take() };
        let subject = cause_index.filter(|index| has_one_subject(assessment, *index));
        steps.push(ShownStep { guard, condition: alternative, text, commands, subject });
    }

    let mut rows = Vec::new();
    let mut number = 0;
    for group in steps.chunk_by(ShownStep::shares_condition) {
        let mut marker = alternative_marker.to_owned();
        if group[0].condition.is_none() {
            number += 1;
            marker = format!("{number}.");
        }
        rows.extend(group_rows(&marker, group));
    }
    rows
}

/// A step in words, before it is laid out.
pub(super) struct ShownStep {
    /// A row that has to stand somewhere above it.
    guard: Option<Row>,
    /// A clause such as `if the disk is new`.
    condition: Option<String>,
    text: String,
    commands: Vec<String>,
    /// The index of its problem, if that is about a single object.
    subject: Option<usize>,
}

impl ShownStep {
    /// For a problem that belongs to no cluster.
    pub(super) fn of_lone_fix(fix: &Fix) -> Self {
        Self {
            guard: None,
            condition: fix.condition().map(str::to_owned),
            text: fix.text(),
            commands: fix.command_to_run().iter().map(ToString::to_string).collect(),
            subject: Some(0),
        }
    }

    fn shares_condition(&self, next: &Self) -> bool {
        self.condition.is_some() && self.condition == next.condition
    }

    fn rows(&self, marker: &str) -> Vec<Row> {
        let text = match &self.condition {
            Some(condition) => with_condition(condition, &self.text),
            None => self.text.clone(),
        };
        Row::instruction(marker, &text, self.commands.clone())
    }
}

/// How far the steps under a condition are indented past its marker.
const LIST_INDENT: usize = 2;

/// One step, or a condition with the numbered list of the steps that share it.
fn group_rows(marker: &str, group: &[ShownStep]) -> Vec<Row> {
    let mut rows = Vec::from_iter(group.iter().filter_map(|step| step.guard.clone()));
    let [ShownStep { condition: Some(condition), .. }, _, ..] = group else {
        rows.extend(group.iter().flat_map(|step| step.rows(marker)));
        return rows;
    };

    // The "it" of a condition is the node that a step names. One broker that never comes back is no
    // reason to unregister the next.
    let has_one_subject =
        matches!(group.iter().map(|it| it.subject).all_equal_value(), Ok(Some(_)));
    if condition.starts_with("if it ") && !has_one_subject {
        rows.push(Row::prose(marker, format!("For each node, {condition}:")));
    } else {
        rows.push(Row::prose(marker, condition_heading(condition)));
    }
    for (number, step) in (1..).zip(group) {
        for mut row in Row::instruction(&format!("{number}."), &step.text, step.commands.clone()) {
            row.prose_indent = row.prose_indent.map(|indent| indent + LIST_INDENT);
            rows.push(row);
        }
    }
    rows
}

fn has_one_subject(assessment: &Assessment, cause_index: usize) -> bool {
    assessment.diagnosis.causes.get(cause_index).is_some_and(|cause| {
        let is_on_several_nodes = cause.scope != Scope::State && cause.nodes.len() > 1;
        cause.problem.subjects.count <= 1 && !is_on_several_nodes
    })
}

fn condition_heading(condition: &str) -> String {
    format!("{}:", capitalize(condition))
}

/// The `help:` rows for these steps.
pub(super) fn lay_out_help(steps: &[ShownStep]) -> Vec<Row> {
    let groups = steps.chunk_by(ShownStep::shares_condition);
    groups.flat_map(|group| group_rows("help:", group)).collect()
}

impl Page {
    /// Whether an earlier problem has this step, either in any case or under the same condition.
    pub(super) fn has_step(&self, step: &ShownStep) -> bool {
        let plain = Row::instruction("help:", &step.text, step.commands.clone());
        if self.has_row(&plain[0]) || self.has_row(&step.rows("help:")[0]) {
            return true;
        }

        let Some(condition) = &step.condition else { return false };
        let heading = Row::prose("help:", condition_heading(condition));
        self.blocks.iter().any(|block| {
            let Block::Rows(_, rows) = block else { return false };
            rows.iter().positions(|row| *row == heading).any(|index| {
                let list = rows[index + 1..].iter().take_while(|row| row.prose_indent > Some(0));
                list.map(|row| &row.text).contains(&plain[0].text)
            })
        })
    }
}

/// The condition of the steps that stop a node or change its files. It stands once, above them all.
pub(super) fn original_files_row() -> Row {
    let condition = Condition::NotCopies.describe();
    Row::note(&format!(
        "only continue {condition}. Otherwise, run `kraftlens audit` on the node itself"
    ))
}

/// The advice for one cause on a page that has no `-v`.
pub(crate) fn fix_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let mut rows = fix_note_rows(assessment, cause_index);
    let fixes = shown_fixes(assessment, cause_index, false);
    rows.extend(help_rows(assessment, cause_index, fixes, Detail::Full));
    rows.extend(last_resort_row(assessment, cause_index));
    rows
}

/// The notes that take the place of some fixes of one cause.
pub(super) fn fix_note_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let notes = assessment.fixes_for_cause(cause_index).filter_map(|(fix, _)| fix.as_note());
    notes.map(|note| Row::note(&note)).collect()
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
    fixes: impl IntoIterator<Item = ShownFix<'a>>,
    detail: Detail,
) -> Vec<Row> {
    let mut guard = Some(original_files_row());
    let mut steps = Vec::new();
    for advice in fixes {
        let mut step = describe_advice(assessment, cause_index, &advice, detail);
        if assessment.is_guarded_fix(cause_index, advice.0) {
            step.guard = guard.take();
        }
        steps.push(step);
    }
    lay_out_help(&steps)
}

pub(super) fn describe_advice(
    assessment: &Assessment,
    cause_index: usize,
    (fix, condition): &ShownFix<'_>,
    detail: Detail,
) -> ShownStep {
    let cause = assessment.diagnosis.causes.get(cause_index);
    let is_named_above = cause.is_some_and(|cause| cause.problem.subjects.count == 1);
    let text = match fix.action {
        // The heading has just named it.
        FixAction::Retire { verb, stop_first: None, .. }
            if is_named_above && condition.is_none() =>
        {
            format!("{verb} it")
        }
        _ => fix.shorten(describe_fix(fix, &assessment.cluster), detail),
    };
    let condition = condition.as_ref().map(Condition::describe);
    let subject = has_one_subject(assessment, cause_index).then_some(cause_index);
    ShownStep { condition, text, subject, ..ShownStep::of_lone_fix(fix) }
}
