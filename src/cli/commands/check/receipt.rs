//! The receipt of `verify` for bundles and for copies from different times.

use crate::answers::check::CheckFindings;
use crate::base::text::{HumanTime, counted};
use crate::evidence::series::{CopyReceipt, Receipt};
use crate::render::{Page, Row, Tone};

/// More copies and gaps than this are listed only with `-v`.
const MAX_LISTED: usize = 5;

/// Sets the diagnosis of the newest copies apart from a headline about the others.
pub(super) fn add_divider(findings: &CheckFindings<'_>, page: &mut Page) {
    if findings.count_damaged_older_copies() > 0 {
        page.blank_line();
        page.line("The newest copy:", Tone::Dim);
    } else if findings.receipts.iter().any(|receipt| receipt.problem.is_some()) {
        page.blank_line();
    }
}

pub(super) fn add_receipt(receipt: &Receipt, is_verbose: bool, page: &mut Page) {
    let copies = counted(receipt.copies.len(), "copy", "copies");
    let cluster = receipt.cluster_id.as_ref().map(|id| format!(" of cluster {id}"));
    page.blank_line();
    page.line(format!("Receipt for {copies}{}", cluster.unwrap_or_default()), Tone::Heading);

    let limit = if is_verbose { usize::MAX } else { MAX_LISTED };
    let mut rows = coverage_rows(receipt, limit);
    let bundled = receipt.copies.iter().filter(|copy| copy.packed.is_some()).count();
    if bundled > 0 {
        let mut text = "every file matches the manifest of its bundle".to_owned();
        if bundled < receipt.copies.len() {
            text += &format!(", in {bundled} of {copies}");
        }
        rows.push(Row::new("Hashes", text));
    }
    for copy in &receipt.copies {
        if receipt.copies.len() <= limit || copy.problem.is_some() {
            add_copy_rows(copy, &mut rows);
        }
    }
    page.rows(rows);

    if receipt.copies.len().max(receipt.gaps.len()) > limit {
        page.line("Use -v to list every copy and every gap.", Tone::Dim);
    }
}

fn coverage_rows(receipt: &Receipt, limit: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    if let Some((first, last)) = receipt.covered.first().zip(receipt.covered.last()) {
        let gaps = match receipt.gaps.len() {
            0 => "without a gap".to_owned(),
            count => format!("with {}", counted(count, "gap", "gaps")),
        };
        let text =
            format!("{} to {}, {gaps}", HumanTime(first.start.time), HumanTime(last.end.time));
        rows.push(Row::new("Period", text));
    }
    for gap in receipt.gaps.iter().take(limit) {
        rows.push(Row::new("Gap", gap.to_string()).with_tone(Tone::Warning));
    }
    rows
}

fn add_copy_rows(copy: &CopyReceipt, rows: &mut Vec<Row>) {
    let label = copy.node_id.map_or_else(|| "Copy".to_owned(), |id| format!("Node {id}"));
    rows.push(Row::new(&label, copy.path.clone()));

    let packed = copy.packed.as_ref().map(|time| format!(", packed {time}"));
    let period =
        format!("{} to {}{}", HumanTime(copy.from), HumanTime(copy.to), packed.unwrap_or_default());
    rows.push(Row::new("", period));
    if let Some(hash) = &copy.sha256 {
        rows.push(Row::new("", format!("SHA-256 {hash}")));
    }
    if let Some(problem) = &copy.problem {
        rows.push(Row::new("", problem.clone()).with_tone(Tone::Error));
    }
}
