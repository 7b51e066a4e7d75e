//! The page of `verify`: what is wrong, then what was checked.

use crate::diagnosis::Cause;
use crate::log::FileKind;
use crate::page::{Page, Row, Tone};
use crate::problem::{Code, Problem, Severity};
use crate::text::{Thousands, counted};
use crate::verify::{Checked, Proof, Report, Role, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// `problems` have their severities adjusted for their effect at startup.
pub(super) fn page(report: &Report, problems: &[Problem], other: Option<&Cause>) -> Page {
    let mut page = Page::default();
    let folder = report.folder.as_deref();
    let totals = report.totals();
    let files = counted(Thousands(totals.files), "file", "files");
    let causes = Cause::group(problems.to_vec()).len();
    let worst = problems.iter().map(|problem| problem.severity).max();
    let shown = shown(problems);
    let symptoms = shown.iter().filter(|problem| problem.severity > Severity::Info).count();
    let below = if symptoms > causes { format!(", with {symptoms} symptoms below") } else { String::new() };
    match (causes, totals.files) {
        (0, 1) => page.line("The file is intact.", Tone::Heading),
        (0, _) => page.line(format!("All {files} are intact."), Tone::Heading),
        _ => {
            page.line(format!("{} in {files}{below}", counted(causes, "problem", "problems")), worst.and_then(Tone::of))
        }
    }
    page.other_problem(other);
    list(&shown, report, &mut page);
    page.gap();
    page.rows(checked(report));
    page.gap();
    let head = ["file", "kind", "bytes", "batches", "records", ""].map(str::to_owned);
    let rows = report.files.iter().map(|file| about(file, folder));
    page.table(std::iter::once(head.to_vec()).chain(rows).collect());
    page
}

/// Thousands of similar problems usually have one cause, so only the first of each kind are shown.
fn shown(problems: &[Problem]) -> Vec<&Problem> {
    const SHOWN: u64 = 5;
    let mut shown = Vec::new();
    let mut counts: BTreeMap<(Code, Severity), u64> = BTreeMap::new();
    // A damaged snapshot is one problem with one fix, however much is wrong in it.
    let mut damaged = BTreeSet::new();
    let is_cut = problems.iter().any(|problem| problem.code == Code::MissingEnd);
    for problem in problems {
        let snapshot = problem.place.file.as_ref().filter(|file| FileKind::of_finished_checkpoint(file).is_some());
        if snapshot.is_some_and(|file| damaged.contains(file))
            || is_cut && (problem.code, problem.severity) == (Code::CutBatch, Severity::Warning)
        {
            continue;
        }
        damaged.extend(snapshot.filter(|_| problem.severity == Severity::Error && problem.code.is_damage()));
        let count = counts.entry((problem.code, problem.severity)).or_default();
        *count = count.saturating_add(1);
        if *count <= SHOWN {
            shown.push(problem);
        }
    }
    shown
}

/// Lists these problems, and counts the others.
fn list(shown: &[&Problem], report: &Report, page: &mut Page) {
    for problem in shown {
        page.gap();
        page.problem(problem, report.folder.as_deref());
    }
    let all = report.problems.counts().map(|(code, _, count)| (code, count));
    let mut counts: BTreeMap<Code, u64> = BTreeMap::new();
    for (code, count) in all {
        let all = counts.entry(code).or_default();
        *all = all.saturating_add(count);
    }
    let rows: Vec<Row> = counts
        .into_iter()
        .filter_map(|(code, count)| {
            let more = count.saturating_sub(shown.iter().filter(|problem| problem.code == code).count() as u64);
            (more > 0).then(|| Row::new("and", format!("{} more of {code}", Thousands(more))))
        })
        .collect();
    if !rows.is_empty() {
        page.gap();
        page.rows(rows);
    }
}

/// What was checked, what a start does, and what replay says of the snapshots.
fn checked(report: &Report) -> Vec<Row> {
    let totals = report.totals();
    let parts =
        [(totals.bytes, "byte", "bytes"), (totals.batches, "batch", "batches"), (totals.records, "record", "records")];
    let parts = parts.into_iter().filter(|(count, ..)| *count > 0);
    let parts: Vec<String> = parts.map(|(count, one, many)| counted(Thousands(count), one, many)).collect();
    let mut rows = vec![Row::new("checked", parts.join(", "))];
    rows.extend(report.at_start.iter().map(|step| Row::new("at start", format!("Kafka {}", step.words))));
    if report.at_start.is_empty() && report.folder.is_some() && totals.batches > 0 {
        let has_identity = report.files.iter().any(|file| file.path.ends_with("meta.properties"));
        let needs = if has_identity { "" } else { ", but only with meta.properties, which is not here" };
        rows.push(Row::new("at start", format!("Kafka loads everything{needs}")));
    }
    rows.extend(report.proofs.iter().map(proved));
    rows
}

fn about(file: &Checked, folder: Option<&Path>) -> Vec<String> {
    let above = folder.and_then(Path::parent);
    let below = [folder, above].into_iter().flatten().find_map(|folder| file.path.strip_prefix(folder).ok());
    let name = below.unwrap_or(&file.path).to_string_lossy().into_owned();
    let note = match &file.role {
        Role::IgnoredFile(why) => format!("ignored: {why}"),
        Role::Unread(why) => format!("not read: {why}"),
        Role::Used | Role::Beside => String::new(),
    };
    let count = |count: u64| if count == 0 { String::new() } else { Thousands(count).to_string() };
    vec![name, file.kind.to_owned(), Thousands(file.size).to_string(), count(file.batches), count(file.records), note]
}

/// What replay says of a snapshot.
fn proved(proof: &Proof) -> Row {
    let snapshot = format!("snapshot {}-{}", proof.end, proof.epoch);
    let known = |count| format!("{} with a known cause", counted(Thousands(count), "object", "objects"));
    let (tone, words) = match &proof.verdict {
        Verdict::Equal { from } => (None, format!("{snapshot} matches the log replayed from offset {from}")),
        Verdict::Differs { unexplained: 0, explained, .. } => {
            (None, format!("{snapshot} matches the log, except for {}", known(*explained)))
        }
        Verdict::Differs { from, unexplained, explained } => {
            let also = if *explained == 0 { String::new() } else { format!(", and in {}", known(*explained)) };
            let objects = counted(Thousands(*unexplained), "object", "objects");
            (Some(Tone::Bad), format!("{snapshot} differs from the log (from offset {from} on) in {objects}{also}"))
        }
        Verdict::Unproven(why) => (None, format!("{snapshot} was not checked: {why}")),
    };
    Row::new("replay", words).toned(tone)
}
