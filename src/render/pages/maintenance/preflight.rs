//! The page of `preflight`: yes or no, what blocks it, and what to type.

use super::{step_page, to_rows};
use crate::answers::maintenance::request::RequestReview;
use crate::answers::maintenance::request_steps::{RequestDetails, RequestFindings, RequestStep};
use crate::base::text::{Detail, to_sentence};
use crate::render::{BACKUP_NOTE, Page, Row, TextTable};

/// Lays out an answer. `verbose` adds each feature, who decides, and every node that blocks.
pub(crate) fn preflight_page(review: &RequestReview, verbose: bool) -> Page {
    let detail = if verbose { Detail::Full } else { Detail::Overview };
    step_page(&review.step, None, detail, |page| {
        if let Some(findings) = review.findings() {
            add_findings(findings, page);
        }
        if verbose && let Some(RequestDetails { features, rows }) = review.details() {
            if features.len() > 1 {
                page.blank_line();
                page.table(TextTable::new(features));
            }
            page.paragraph(to_rows(rows));
        }
    })
}

fn add_findings(findings: RequestFindings, page: &mut Page) {
    let mut rows = to_rows(findings.obstacles);
    if findings.steps.iter().all(|step| step.steps.is_empty()) {
        rows.extend(step_rows(findings.steps));
    } else {
        page.paragraph(std::mem::take(&mut rows));
        for step in findings.steps {
            add_step_paragraph(step, page);
        }
    }

    rows.extend(to_rows(findings.consequences));
    if findings.asks_for_backup {
        rows.push(Row::note(BACKUP_NOTE));
    }
    page.paragraph(rows);
}

fn step_rows(steps: Vec<RequestStep>) -> Vec<Row> {
    let mut rows = Vec::new();
    for (number, step) in (1..).zip(steps) {
        let marker = if step.is_alternative { "help:".to_owned() } else { format!("{number}.") };
        let lines = step.command.into_iter().chain(step.file_lines).collect();
        rows.extend(Row::instruction(&marker, &step.text, lines));
        if let Some(caution) = step.caution {
            rows.push(Row { prose_indent: Some(marker.len() + 1), ..Row::new("", caution) });
        }
    }
    rows
}

/// A sentence, with its own steps below it.
fn add_step_paragraph(step: RequestStep, page: &mut Page) {
    let mut sentence = to_sentence(&step.text);
    let mut rows = step_rows(step.steps);
    if let Some(command) = step.command {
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
