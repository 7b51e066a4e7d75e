//! The pages of `info`, `audit`, `verify` and `compare`.

use super::{Command, Report};
use crate::cli::common::Common;
use crate::diagnosis::{Cause, Situation};
use crate::page::{self, Page, Row, Tone, test_for};
use crate::plan::Assessment;
use crate::problem::ConsequenceKind;
use crate::text::{Thousands, counted};
use std::path::Path;

/// With the two lines that suggest what to run next, `info` has 15.
const INFO_LINES: usize = 13;
/// How many causes are shown without `-v`.
const MAX_CAUSES: usize = 10;

pub(super) fn page(report: &Report<'_>, common: &Common) -> Page {
    let mut page = Page::default();
    if report.request.command == Command::Info {
        info(report, common, &mut page);
        return page;
    }
    if report.clusters.len() > 1 {
        page.line(format!("These are {} different clusters.", report.clusters.len()), Tone::Notice);
        page::describe_collisions(&report.clusters, &report.collisions)
            .into_iter()
            .for_each(|note| page.line(note, None));
    }
    for one in &report.clusters {
        if report.clusters.len() > 1 {
            page.gap();
            page.line(page::cluster_label(one, &report.clusters), Tone::Quiet);
        }
        check(report, one, common, &mut page);
    }
    page
}

/// A command about the same paths, ready to paste.
fn hint(report: &Report<'_>, before: &[&str], after: &[&str], common: &Common) -> String {
    let mut paths: Vec<_> = report.request.shared.paths.iter().map(|path| path.to_string_lossy()).collect();
    paths.sort();
    common.hint(&[before, &paths.iter().map(AsRef::as_ref).collect::<Vec<_>>(), after].concat())
}

fn unread_rows(report: &Report<'_>) -> Vec<Row> {
    let errors = report.unreadable.iter().take(super::MAX_ERRORS);
    errors.map(|error| Row::new("not read", error.to_string()).toned(Tone::Bad)).collect()
}

fn info(report: &Report<'_>, common: &Common, page: &mut Page) {
    let shared = report.request.shared;
    let mut lines = if shared.verbose { usize::MAX } else { INFO_LINES };
    if let Some((first, rest)) = common.warnings.take().split_first() {
        page.line(first, Tone::Bad);
        page.line(rest.join(" "), None);
        lines -= 2;
    }
    match report.clusters.as_slice() {
        [one] => page.summary(one, unread_rows(report), lines),
        all => page.summary_of_several(all, &report.collisions, unread_rows(report), lines),
    }
    if shared.verbose {
        for one in &report.clusters {
            page.inventory(one);
            for index in 0..one.diagnosis.causes.len() {
                page.gap();
                page.cause_in_full(one, index);
            }
        }
    // Stdin cannot be read again.
    } else if shared.paths.iter().all(|path| path != Path::new("-")) {
        page.gap();
        let (audit, browse) = (hint(report, &["audit"], &[], common), hint(report, &[], &[], common));
        page.line(format!("More: -v, `{audit}`, or browse with `{browse}`"), Tone::Quiet);
    }
}

/// The first line of a command that found none of the problems that it looks for.
fn all_clear(report: &Report<'_>, one: &Assessment) -> String {
    let (filter, situation) = (&report.request.filter, one.diagnosis.situation.words());
    let is_empty =
        matches!(one.diagnosis.situation, Situation::NeverStarted | Situation::AwaitingLeader | Situation::FormatFile);
    match report.request.command {
        _ if !report.unreadable.is_empty() => "No problem found in the files that could be read.".to_owned(),
        Command::Compare => page::agreement(&one.cluster),
        Command::Verify if !is_empty && one.diagnosis.caveat().is_none() => {
            "No problem found in these files.".to_owned()
        }
        _ if !filter.only.is_empty() => format!("{situation} It has none of these problems."),
        _ if !filter.ignored.is_empty() => format!("{situation} No other problem found."),
        _ if report.accepted(one) > 0 => format!("{situation} No new problem found."),
        Command::Verify if one.diagnosis.worst().is_some() => "No problem found in these files.".to_owned(),
        _ => one.headline(),
    }
}

/// The page of `audit`, `verify` or `compare` for one cluster.
fn check(report: &Report<'_>, one: &Assessment, common: &Common, page: &mut Page) {
    let (command, verbose) = (report.request.command, report.request.shared.verbose);
    let (problems, notes): (Vec<_>, Vec<_>) = report.selected(one).partition(|(_, cause)| cause.needs_action());
    let offline = one.diagnosis.offline();
    match (problems.first(), command) {
        (None, _) => page.line(all_clear(report, one), Tone::Heading),
        (Some((_, worst)), Command::Audit) => {
            page.line(one.diagnosis.situation.with(problems.len()), Tone::of(worst.problem.severity))
        }
        (Some((_, worst)), _) => page.line(worst.describe(&one.cluster, offline), Tone::of(worst.problem.severity)),
    }
    let hidden: Vec<&Cause> = report.hidden(one).collect();
    if let Some(worst) = hidden.first() {
        let count = counted(hidden.len(), "other problem", "other problems");
        let text = format!(
            "`{}` finds {count}: {}",
            hint(report, &["audit"], &[], common),
            worst.describe(&one.cluster, offline)
        );
        page.line(text, Tone::of(worst.problem.severity));
    }
    if command == Command::Compare {
        page.gap();
        page.logs(one);
    }
    let shown = if verbose {
        [problems.as_slice(), &notes].concat()
    } else {
        problems.iter().copied().take(MAX_CAUSES).collect()
    };
    for &(index, cause) in &shown {
        page.gap();
        if verbose {
            page.cause_in_full(one, index)
        } else {
            page.cause(one, index, list_hint(report, one, cause, common))
        }
    }
    let is_wanted = !problems.is_empty() || !hidden.is_empty() || command == Command::Compare;
    let steps = (is_wanted && !one.plan.has_only_fixes())
        .then(|| page::step_rows(one, &|index| shown.iter().any(|(own, _)| *own == index)));
    let plan = [page::loss_rows(one), steps.unwrap_or_default()].concat();
    if !plan.is_empty() {
        page.gap();
        page.line_if(one.plan.summary(&one.cluster).filter(|_| is_wanted), Some(Tone::Heading));
        page.rows(plan);
    }
    if command == Command::Verify {
        page.checked_files(one);
    }
    let unseen = [unread_rows(report), page::not_seen(one).into_iter().collect()].concat();
    if !unseen.is_empty() {
        page.gap();
        page.rows(unseen);
    }
    let more = [
        (problems.len().saturating_sub(MAX_CAUSES), "more problem", "more problems"),
        (notes.len(), "info-level note", "info-level notes"),
    ];
    let more: Vec<String> = more
        .into_iter()
        .filter(|(count, ..)| *count > 0 && !verbose)
        .map(|(count, one, many)| counted(count, one, many))
        .collect();
    let footer = [
        (!more.is_empty()).then(|| format!("-v also shows {}.", more.join(" and "))),
        problems
            .first()
            .map(|(_, cause)| format!("`kraftlens explain {}` says how Kafka behaves here.", cause.problem.code)),
        Some(report.accepted(one))
            .filter(|count| *count > 0)
            .map(|count| format!("{} accepted by the baseline", Thousands(count))),
    ];
    if footer.iter().any(Option::is_some) {
        page.gap();
    }
    footer.into_iter().for_each(|line| page.line_if(line, Some(Tone::Quiet)));
}

/// The command that lists all partitions of a cause, if the page names only some.
fn list_hint(report: &Report<'_>, one: &Assessment, cause: &Cause, common: &Common) -> Option<String> {
    const LISTED: u64 = 3;
    let problem = &cause.problem;
    let is_many = problem.evidence.as_ref().is_some_and(|evidence| evidence.count > LISTED);
    let has = |kind| problem.consequence(kind).is_some_and(|consequence| consequence.partitions > 1);
    let test = match test_for(problem.code) {
        Some(test) if is_many => test,
        _ if has(ConsequenceKind::Offline) => "offline",
        _ if has(ConsequenceKind::OutOfSync) => "underReplicated",
        _ => return None,
    };
    let path = match report.request.shared.paths.as_slice() {
        [path] if report.clusters.len() == 1 => path.to_string_lossy(),
        _ => one.cluster.best_node().path().to_string_lossy(),
    };
    let mut arguments = vec!["list", "partitions", &path, "--where", test];
    // The rules judged the state before the shutdown.
    let before = one.diagnosis.judged.image().provenance().offset.to_string();
    if matches!(one.diagnosis.situation, Situation::Stopped { .. } | Situation::Starting { .. }) {
        arguments.extend(["--at", &before]);
    }
    Some(common.hint(&arguments))
}
