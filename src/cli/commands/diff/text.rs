//! The text of `diff`: one row per change or group of changes, and the totals.

use super::{DiffArgs, DiffInputs};
use crate::answers::diff::DiffAnswer;
use crate::base::text::{
    HumanTime, PadRight, Thousands, counted, display_width, escape, escape_keeping_shell_quotes,
};
use crate::cli::output::console::Console;
use crate::diff::{AssessedDifference, RiskLevel, SummaryRow};
use crate::image::State;
use crate::render::{Page, Row, Tone, action_mark, field_rows, wrap_text};
use crate::source::RecordRef;
use std::io;

/// The width of the column of subjects is that of the longest, up to this. Longer subjects are not
/// cut.
const MAX_SUBJECT_WIDTH: usize = 36;
/// `medium` and a gap.
const RISK_WIDTH: usize = 8;

/// Prints rows in three columns: the risk, the object, and what happened. The risk comes first,
/// where no name can push it aside.
pub(super) struct ChangeTable<'a> {
    inputs: &'a DiffInputs<'a>,
    args: &'a DiffArgs,
    reveal: bool,
    subject_width: usize,
    risk_width: usize,
    screen_width: Option<usize>,
    has_printed_row: bool,
}

impl<'a> ChangeTable<'a> {
    pub(super) fn new(
        inputs: &'a DiffInputs<'a>,
        args: &'a DiffArgs,
        reveal: bool,
        screen_width: Option<usize>,
    ) -> Self {
        let subject_width =
            screen_width.map_or(MAX_SUBJECT_WIDTH, |width| MAX_SUBJECT_WIDTH.min(width / 3));
        Self {
            inputs,
            args,
            reveal,
            subject_width,
            risk_width: RISK_WIDTH,
            screen_width,
            has_printed_row: false,
        }
    }

    pub(super) fn print_summary(
        &mut self,
        rows: &[SummaryRow],
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        let widths = rows.iter().map(|row| display_width(&escape(&row.subject)));
        self.subject_width = widths.filter(|width| *width <= self.subject_width).max().unwrap_or(0);
        self.risk_width =
            if rows.iter().any(|row| !row.risk_label().is_empty()) { RISK_WIDTH } else { 0 };
        rows.iter().try_for_each(|row| self.print_row(row, console))
    }

    pub(super) fn print_row(
        &mut self,
        row: &SummaryRow,
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        if !self.has_printed_row {
            console.show(&self.introduction())?;
        }
        self.has_printed_row = true;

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

    /// What to know before reading the rows.
    fn introduction(&self) -> Page {
        let mut page = Page::default();
        if let Some(caveat) = self.inputs.comparison_caveat() {
            page.line(caveat, Tone::Warning);
        }
        if self.inputs.compares_by_name {
            page.line("Lines with - are only in the first, lines with + only in the second.", None);
        }
        if self.args.verbose > 0 {
            page.line(format!("--- {}", self.inputs.before), Tone::Heading);
            page.line(format!("+++ {}", self.inputs.after), Tone::Heading);
        }
        page.blank_line();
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

/// The last lines: the totals. `has_groups` says whether a row stood for several objects.
pub(super) fn footer(inputs: &DiffInputs<'_>, answer: &DiffAnswer, has_groups: bool) -> Page {
    let totals = &answer.totals;
    let mut page = Page::default();
    if totals.changes > 0 {
        page.line("", None);
        let changes = counted(Thousands(totals.changes), "change", "changes");
        let levels = totals
            .by_risk_level
            .iter()
            .map(|(level, count)| format!("{} {level}", Thousands(*count)));
        let levels = levels.collect::<Vec<_>>().join(", ");
        let risks = if levels.is_empty() { levels } else { format!(" Risk: {levels}.") };
        let more = if has_groups { " -v lists each object." } else { "" };
        page.line(format!("{changes}{}.{risks}{more}", describe_span(inputs)), Tone::Dim);
    } else if totals.unrated.is_empty() {
        page.line(answer.describe_equality(), None);
    }
    for line in answer.describe_unrated() {
        page.line(line, Tone::Dim);
    }
    if totals.unselected > 0 {
        let objects = counted(Thousands(totals.unselected), "object", "objects");
        page.line(format!("Not selected: changes to {objects}."), Tone::Dim);
    }
    page
}

/// ` in 58 offsets, 2026-11-30 06:04:50 to 06:04:57`, or as much of that as is known.
fn describe_span(inputs: &DiffInputs<'_>) -> String {
    let from = inputs.before.state.image().provenance();
    let to = inputs.after.state.image().provenance();
    let offsets = to.offset.0.abs_diff(from.offset.0);
    if inputs.compares_by_name {
        return String::new();
    }
    let mut span = String::new();
    if offsets > 0 && from.offset.0.min(to.offset.0) >= 0 {
        span = format!(" in {}", counted(Thousands(offsets), "offset", "offsets"));
    }
    let from = from.time;
    let to = to.time;
    if from.0.min(to.0) < 0 {
        span
    } else if from.0 / 1000 == to.0 / 1000 {
        format!("{span}, at {}", HumanTime(to))
    } else {
        format!("{span}, {} to {}", HumanTime(from), HumanTime(to))
    }
}
