//! The Markdown of `diff`: the rows of its text as a table, with the codes of their risks.

use super::{Run, text};
use crate::answers::diff::DiffAnswer;
use crate::diff::{RiskCode, SummaryRow};
use crate::render::formats::caveats::{Caveats, describe_assumptions};
use crate::render::formats::markdown::{write_header, write_page, write_row};
use crate::render::{Page, Row};
use std::io::{self, Write};

pub(super) fn write(run: &Run<'_>, out: &mut dyn Write) -> io::Result<DiffAnswer> {
    let (answer, summary) = run.answer_for_page();
    let mut caveats = run.saved_caveats(&answer);
    caveats.retain(|caveat| !answer.is_in_headline(caveat));

    let mut page = Page::default();
    run.add_first_lines(&answer.verdict, &mut page);
    page.append(introduction(run, run.inputs.caveats(&caveats)));
    write_page(&page, out)?;

    if answer.has_rows() {
        write_header(&["object", "action", "change", "risk", "code"], out)?;
        run.for_each_row(summary.as_deref(), &mut |row| write_change(row, out))?;
        writeln!(out)?;
    }
    write_page(&text::scope(run, &answer, summary.as_deref()), out)?;
    Ok(answer)
}

/// The document is handed on without stderr, so it has to name its inputs and its limits.
pub(super) fn introduction(run: &Run<'_>, caveats: Caveats<'_>) -> Page {
    let inputs = run.inputs;
    let mut page = Page::default();
    page.rows(vec![
        Row::new("Before", inputs.before.to_string()),
        Row::new("After", inputs.after.to_string()),
    ]);
    let assumptions = describe_assumptions(&inputs.after.state);
    for sentence in caveats.sentences().into_iter().chain(assumptions) {
        page.line(sentence, None);
    }
    for sentence in run.question.describe_inputs() {
        page.line(sentence, None);
    }
    page
}

fn write_change(row: &SummaryRow, out: &mut dyn Write) -> io::Result<()> {
    let level = row.risk_label();
    let code = row.risk.map_or("", RiskCode::name);
    write_row(&[row.subject.as_str(), row.action.name(), &row.message, level, code], out)
}
