//! A plan as people read it: what it loses, then its steps.

use crate::plan::{Action, Assessment, Safety};
use crate::render::{Row, Tone};

/// What a start loses.
pub(crate) fn loss_on_start_rows(Assessment { plan, .. }: &Assessment) -> Vec<Row> {
    let tone = if plan.safety == Safety::DoNotStart { Tone::Error } else { Tone::Warning };
    let mut label = "a start loses";
    let phrases = plan.loss.describe().into_iter();
    phrases.map(|phrase| Row::new(std::mem::take(&mut label), phrase).with_tone(tone)).collect()
}

/// The numbered steps. The advice of a single problem is included if `is_shown` accepts the index
/// of its cause.
pub(crate) fn step_rows(assessment: &Assessment, is_shown: &dyn Fn(usize) -> bool) -> Vec<Row> {
    rows_of_steps(assessment, is_shown, |_| None)
}

/// Like [`step_rows`], with a line to paste below each step that changes files.
pub(crate) fn step_rows_with_shell_lines(
    assessment: &Assessment,
    is_shown: &dyn Fn(usize) -> bool,
) -> Vec<Row> {
    let Assessment { cluster, plan, .. } = assessment;
    let mut rows = rows_of_steps(assessment, is_shown, |action| action.shell_line(cluster));
    if plan.steps.iter().any(|step| step.action.shell_line(cluster).is_some()) {
        rows.insert(
            0,
            Row::new(
                "first",
                "set SAVE_DIR to a directory with free space, outside all log directories",
            ),
        );
    }
    rows
}

fn rows_of_steps(
    Assessment { cluster, plan, .. }: &Assessment,
    is_shown: &dyn Fn(usize) -> bool,
    shell_line: impl Fn(&Action) -> Option<String>,
) -> Vec<Row> {
    let steps = plan.steps.iter().filter(|step| match step.action {
        Action::Fix { cause_index, .. } => is_shown(cause_index),
        _ => true,
    });

    let mut rows = Vec::new();
    let mut previous = None;
    for (number, step) in (1..).zip(steps) {
        rows.push(Row::new(format!("step {number}"), step.describe_after(previous, cluster)));
        if let Some(command) = step.action.command() {
            rows.push(Row::command("", command));
        }
        if let Some(line) = shell_line(&step.action) {
            rows.push(Row::command("", line));
        }
        previous = Some(step);
    }
    rows
}

/// The advice for one cause, each fix under its condition.
pub(crate) fn fix_rows(assessment: &Assessment, cause_index: usize) -> Vec<Row> {
    let mut label = "fix";
    let rows = assessment.fixes_for_cause(cause_index).flat_map(|(fix, condition)| {
        let when =
            fix.when.map(str::to_owned).or_else(|| condition.map(|condition| condition.describe()));
        let action =
            Row::new(when.unwrap_or_else(|| std::mem::take(&mut label).to_owned()), &fix.action);
        [action].into_iter().chain(fix.command.as_ref().map(|command| Row::command("", command)))
    });
    rows.collect()
}
