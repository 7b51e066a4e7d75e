//! The text of `diff`: the headline, one row per change or group of changes, and the scope.

use super::{DiffArgs, DiffInputs, Run};
use crate::answers::diff::DiffAnswer;
use crate::base::text::{HumanTime, PadRight, display_width, escape, escape_keeping_shell_quotes};
use crate::cli::output::console::Console;
use crate::diff::{AssessedDifference, RiskLevel, SummaryRow};
use crate::image::State;
use crate::render::{Page, Row, Tone, action_mark, field_rows, wrap_text};
use crate::source::RecordRef;
use std::io;

/// The column of subjects is as wide as the longest, up to this. Longer subjects are not cut.
const MAX_SUBJECT_WIDTH: usize = 72;
/// Its width with `-v`, whose rows are printed before the longest is known.
const VERBOSE_SUBJECT_WIDTH: usize = 36;
/// On a terminal, subjects get more than a third of a line only if this much is left.
const MIN_REST_WIDTH: usize = 64;
/// `medium` and a gap.
const RISK_WIDTH: usize = 8;

/// `summary` has the folded rows, unless `-v` lists each change.
pub(super) fn print(
    run: &Run<'_>,
    answer: &DiffAnswer,
    summary: Option<&[SummaryRow]>,
    console: &mut Console<'_>,
) -> io::Result<()> {
    let mut head = Page::default();
    let [premises, closing_doubts] = run.doubts(&answer.verdict);
    run.add_first_lines(&answer.verdict, &mut head);
    head.add_doubts(premises);
    if summary.is_none() && answer.has_rows() {
        head.line(format!("--- {}", run.inputs.before), Tone::Heading);
        head.line(format!("+++ {}", run.inputs.after), Tone::Heading);
    }
    run.ctx.show_answer(&head, console)?;
    // Nobody reads on after a pass, so the note on a pattern that matches nothing cannot wait.
    if answer.is_pass() {
        console.out.flush()?;
        run.ctx.print_queued_messages(console);
    }

    // A single row needs no space to stand out.
    let is_spaced = summary.map_or(answer.has_rows(), |rows| rows.len() > 1);
    if is_spaced {
        writeln!(console.out)?;
    }
    let table = ChangeTable::new(run, summary, console.terminal_width());
    run.for_each_row(summary, &mut |row| table.print_row(row, console))?;

    let mut scope = scope(run, answer, summary);
    scope.add_doubts(closing_doubts);
    if is_spaced && scope != Page::default() {
        writeln!(console.out)?;
    }
    run.ctx.show_answer(&scope, console)
}

/// Prints rows in three columns: the risk, the object, and what happened. The risk comes first,
/// where no name can push it aside.
struct ChangeTable<'a> {
    inputs: &'a DiffInputs<'a>,
    args: &'a DiffArgs,
    reveal: bool,
    subject_width: usize,
    risk_width: usize,
    screen_width: Option<usize>,
}

impl<'a> ChangeTable<'a> {
    fn new(run: &Run<'a>, summary: Option<&[SummaryRow]>, screen_width: Option<usize>) -> Self {
        let room = screen_width
            .map_or(usize::MAX, |width| (width / 3).max(width.saturating_sub(MIN_REST_WIDTH)));
        let mut subject_width = VERBOSE_SUBJECT_WIDTH.min(room);
        let mut risk_width = RISK_WIDTH;
        if let Some(rows) = summary {
            let widths = rows.iter().map(|row| display_width(&escape(&row.subject)));
            let fitting = widths.filter(|width| *width <= MAX_SUBJECT_WIDTH.min(room));
            subject_width = fitting.max().unwrap_or(0);
            if rows.iter().all(|row| row.risk_label().is_empty()) {
                risk_width = 0;
            }
        }

        let Run { inputs, args, ctx, .. } = *run;
        Self { inputs, args, reveal: ctx.flags.reveal, subject_width, risk_width, screen_width }
    }

    fn print_row(&self, row: &SummaryRow, console: &mut Console<'_>) -> io::Result<()> {
        let paint = console.paint;
        let (mark, tone) = action_mark(row.action);
        let subject = format!("{mark} {}  ", PadRight(&escape(&row.subject), self.subject_width));
        let indent = self.risk_width + self.subject_width + 4;
        let level = PadRight(row.risk_label(), self.risk_width);
        let mut start = paint.colorize(row.risk_level().map_or(Tone::Dim, risk_tone), level);
        start += &tone.map_or_else(|| subject.clone(), |tone| paint.colorize(tone, &subject));
        if self.screen_width.is_some() && self.risk_width + display_width(&subject) > indent {
            start.push_str(&format!("\n{:indent$}", ""));
        }

        let room = self.screen_width.map_or(usize::MAX, |width| width.saturating_sub(indent));
        let message = wrap_text(&escape_keeping_shell_quotes(&row.message), room)
            .join(&format!("\n{:indent$}", ""));
        writeln!(console.out, "{start}{message}")?;
        if self.args.verbose == 0 {
            return Ok(());
        }
        let change = &row.sample_changes[0];
        let known = change.risks.iter().map(|risk| ("", risk));
        let possible = change.possible_risks.iter().map(|risk| ("possibly ", risk));
        for (qualifier, risk) in known.chain(possible) {
            let text = format!("{qualifier}{}: {}", risk.code, risk.describe());
            for line in wrap_text(&escape_keeping_shell_quotes(&text), room) {
                writeln!(console.out, "{:indent$}{}", "", paint.colorize(Tone::Dim, line))?;
            }
        }
        paint.write_page(&self.details_page(change), self.screen_width, console.out)
    }

    fn details_page(&self, AssessedDifference { difference, .. }: &AssessedDifference) -> Page {
        let mut rows = Vec::new();
        // The message already has the only field of a config, quota or feature.
        if difference.kind().diffed_fields().nth(1).is_some() {
            rows = field_rows(Some(&difference.id), &difference.fields, self.reveal);
        }
        if self.args.verbose > 1 {
            rows.extend(origin_row(
                "old record",
                &self.inputs.before.state,
                difference.before_record,
            ));
            rows.extend(origin_row(
                "new record",
                &self.inputs.after.state,
                difference.after_record,
            ));
        }
        let mut page = Page::default();
        page.rows(rows);
        page
    }
}

fn origin_row(label: &str, state: &State, record: Option<RecordRef>) -> Option<Row> {
    let origin = state.image().log().origin(record?)?;
    let file = origin.file.file_name().unwrap_or_default().to_string_lossy();
    let bound = if origin.in_snapshot { "at or before " } else { "" };
    let time =
        if origin.time.0 >= 0 { format!(", {}", HumanTime(origin.time)) } else { String::new() };
    let offset = origin.offset.known().map_or_else(String::new, |it| format!("offset {it}, "));
    let text =
        format!("{bound}{offset}epoch {}{time}, {file} byte {}", origin.epoch, origin.position);
    Some(Row::new(label, text).with_tone(Tone::Dim))
}

fn risk_tone(level: RiskLevel) -> Tone {
    match level {
        RiskLevel::High => Tone::Error,
        RiskLevel::Medium => Tone::Warning,
        RiskLevel::Low => Tone::Dim,
    }
}

/// The lines after the rows.
pub(super) fn scope(run: &Run<'_>, answer: &DiffAnswer, summary: Option<&[SummaryRow]>) -> Page {
    let has_folded_rows = summary.unwrap_or_default().iter().any(SummaryRow::is_folded);
    let mut page = Page::default();
    for line in run.question.describe_scope(answer, has_folded_rows) {
        page.line(line, Tone::Dim);
    }
    page
}
