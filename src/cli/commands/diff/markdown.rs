//! The Markdown of `diff`: the rows of its text as a table, with the codes of their risks.

use super::{DiffArgs, DiffInputs, text};
use crate::answers::diff::DiffAnswer;
use crate::diff::{Comparison, RiskCode, SummaryRow};
use crate::render::formats::caveats::{Caveats, describe_assumptions};
use crate::render::formats::markdown::{write_header, write_page, write_row};
use crate::render::{Page, Row};
use std::io::{self, Write};

pub(super) fn write(
    args: &DiffArgs,
    inputs: &DiffInputs<'_>,
    comparison: &Comparison<'_>,
    answer: &DiffAnswer,
    caveats: Caveats<'_>,
    reveal: bool,
    out: &mut dyn Write,
) -> io::Result<()> {
    write_page(&introduction(inputs, caveats), out)?;

    let mut has_header = false;
    let mut has_groups = false;
    if args.verbose > 0 {
        comparison.run_worst_first(&mut |change, is_unrated| {
            let row = SummaryRow { is_unrated, ..comparison.row(change, reveal) };
            write_change(&row, &mut has_header, out)
        })?;
    } else {
        let (rows, _) = comparison.summary(reveal, &|| true).unwrap_or_default();
        has_groups = rows.iter().any(|row| row.count > 1);
        for row in &rows {
            write_change(row, &mut has_header, out)?;
        }
    }

    if has_header {
        writeln!(out)?;
    }
    write_page(&text::footer(inputs, answer, has_groups), out)
}

/// The document is handed on without stderr, so it has to name its inputs and its limits.
pub(super) fn introduction(inputs: &DiffInputs<'_>, caveats: Caveats<'_>) -> Page {
    let mut page = Page::default();
    page.rows(vec![
        Row::new("Before", inputs.before.to_string()),
        Row::new("After", inputs.after.to_string()),
    ]);
    if let Some(caveat) = inputs.comparison_caveat() {
        page.line(caveat, None);
    }
    let assumptions = describe_assumptions(&inputs.after.state);
    for sentence in caveats.sentences().into_iter().chain(assumptions) {
        page.line(sentence, None);
    }
    if inputs.is_damaged() {
        page.line("The comparison is incomplete: an input is damaged, or partly unreadable.", None);
    }
    if inputs.is_masked() {
        page.line(
            "An input is masked, so a secret counts as changed only if the log shows it.",
            None,
        );
    }
    page
}

fn write_change(row: &SummaryRow, has_header: &mut bool, out: &mut dyn Write) -> io::Result<()> {
    if !*has_header {
        write_header(&["object", "action", "change", "risk", "code"], out)?;
    }
    *has_header = true;
    let level = row.risk_label();
    let code = row.risk.map_or("", RiskCode::name);
    write_row(&[row.subject.as_str(), row.action.name(), &row.message, level, code], out)
}
