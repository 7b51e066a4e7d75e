//! The pages of `info`, `audit` and `verify`.

use super::{CheckCommand, CheckReport};
use crate::base::problem::ConsequenceKind;
use crate::base::text::{Thousands, counted};
use crate::cli::args::global::GlobalArgs;
use crate::diagnosis::{Cause, Situation};
use crate::plan::Assessment;
use crate::render::{self, Page, Row, Tone, partition_filter_for};
use std::path::Path;

/// With the two lines that suggest what to run next, `info` has 15.
const MAX_INFO_LINES: usize = 13;
/// How many causes are shown without `-v`.
const MAX_SHOWN_CAUSES: usize = 10;

pub(super) fn page(report: &CheckReport<'_>, global: &GlobalArgs) -> Page {
    let mut page = Page::default();
    if let Some(plan) = &report.recovery_plan {
        page.add_recovery_plan_heading(plan);
        if report.request.command == CheckCommand::Verify {
            page.add_disk_changes(plan);
        }
    }
    if report.request.command == CheckCommand::Info {
        add_info_page(report, global, &mut page);
        return page;
    }

    if let Some(answer) = &report.server_log {
        answer.add_to_page(&report.clusters, &mut page);
    }
    super::receipt::add_headline(&report.receipts, &mut page);
    if report.clusters.len() > 1 {
        page.line(
            format!("These are {} different clusters.", report.clusters.len()),
            Tone::Warning,
        );
        render::describe_id_collisions(&report.clusters, &report.cluster_id_collisions)
            .into_iter()
            .for_each(|note| page.line(note, None));
    }
    for assessment in &report.clusters {
        if report.clusters.len() > 1 {
            page.blank_line();
            page.line(render::cluster_label(assessment, &report.clusters), Tone::Dim);
        }
        add_check_page(report, assessment, global, &mut page);
    }
    for receipt in &report.receipts {
        super::receipt::add_receipt(receipt, report.request.check_args.verbose, &mut page);
    }
    page
}

/// A command about the same paths, ready to paste.
fn command_for_paths(report: &CheckReport<'_>, name: &[&str], global: &GlobalArgs) -> String {
    let mut paths: Vec<_> =
        report.request.check_args.paths.iter().map(|path| path.to_string_lossy()).collect();
    paths.sort();
    global.suggested_command(&[name, &paths.iter().map(AsRef::as_ref).collect::<Vec<_>>()].concat())
}

fn unreadable_rows(report: &CheckReport<'_>) -> Vec<Row> {
    let errors = report.read_errors.iter().take(super::MAX_LISTED_UNREADABLE);
    errors.map(|error| Row::new("not read", error.to_string()).with_tone(Tone::Error)).collect()
}

fn add_info_page(report: &CheckReport<'_>, global: &GlobalArgs, page: &mut Page) {
    let check_args = report.request.check_args;
    let mut lines = if check_args.verbose { usize::MAX } else { MAX_INFO_LINES };
    if let Some((first, rest)) = global.warnings.take_new().split_first() {
        page.line(first, Tone::Error);
        page.line(rest.join(" "), None);
        lines -= 2;
    }
    match report.clusters.as_slice() {
        [assessment] => page.add_summary(assessment, unreadable_rows(report), lines),
        all => page.add_clusters_summary(
            all,
            &report.cluster_id_collisions,
            unreadable_rows(report),
            lines,
        ),
    }
    if check_args.verbose {
        for assessment in &report.clusters {
            page.add_verbose_info(assessment);
            for index in 0..assessment.diagnosis.causes.len() {
                page.blank_line();
                page.add_verbose_cause(assessment, index);
            }
        }
    // Stdin cannot be read again.
    } else if check_args.paths.iter().all(|path| path != Path::new("-")) {
        page.blank_line();
        let command = |name: &[&str]| command_for_paths(report, name, global);
        // `recover` takes the nodes of one cluster.
        let next = if matches!(report.clusters.as_slice(), [only] if only.offers_recover())
            && global.at.is_none()
        {
            format!("plan a repair with `{}`", command(&["recover"]))
        } else {
            format!("browse with `{}`", command(&[]))
        };
        page.line(format!("More: -v, `{}`, or {next}", command(&["audit"])), Tone::Dim);
    }
}

/// The first line of a command that found none of the problems that it looks for.
fn no_problem_headline(report: &CheckReport<'_>, assessment: &Assessment) -> String {
    let filter = &report.request.filter;
    let situation = assessment.diagnosis.describe_situation();
    let is_empty = !assessment.diagnosis.situation.has_cluster_state();
    match report.request.command {
        // An all-clear would contradict the error that the user is looking at.
        _ if report.server_log.is_some() => situation,
        _ if !report.read_errors.is_empty() => {
            "No problem found in the files that could be read.".to_owned()
        }
        CheckCommand::Verify if !is_empty && assessment.diagnosis.no_problem_caveat().is_none() => {
            intact_files_headline(assessment)
        }
        _ if !filter.only_codes.is_empty() => format!("{situation} It has none of these problems."),
        _ if !filter.ignored_codes.is_empty() => format!("{situation} No other problem found."),
        _ if report.baseline_accepted_count(assessment) > 0 => {
            format!("{situation} No new problem found.")
        }
        CheckCommand::Verify if assessment.diagnosis.worst_severity().is_some() => {
            intact_files_headline(assessment)
        }
        _ => assessment.headline(),
    }
}

fn intact_files_headline(assessment: &Assessment) -> String {
    let headline = "No problem found in these files.";
    if assessment.cluster.nodes.len() == 1 {
        return headline.to_owned();
    }
    format!("{headline} {}", render::describe_agreement(&assessment.cluster))
}

/// The page of `audit` or `verify` for one cluster.
fn add_check_page(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    global: &GlobalArgs,
    page: &mut Page,
) {
    let command = report.request.command;
    let verbose = report.request.check_args.verbose;
    let (problems, notes): (Vec<_>, Vec<_>) =
        report.selected_causes(assessment).partition(|(_, cause)| report.is_problem(cause));
    let offline = assessment.diagnosis.offline_partition_count();
    match (problems.first(), command) {
        (None, _) => page.line(no_problem_headline(report, assessment), Tone::Heading),
        (Some((_, worst)), CheckCommand::Audit) => page.line(
            assessment.diagnosis.problems_heading(problems.len()),
            Tone::from_severity(worst.problem.severity),
        ),
        (Some((_, worst)), _) => page.line(
            worst.describe(&assessment.cluster, offline),
            Tone::from_severity(worst.problem.severity),
        ),
    }
    if command == CheckCommand::Verify
        && assessment.cluster.nodes.iter().any(|node| node.log.is_masked())
    {
        page.line(
            "Masked files are not a backup, and Kafka refuses them. This answer is about their \
             originals.",
            Tone::Heading,
        );
    }

    let hidden: Vec<&Cause> = report.causes_hidden_by_filter(assessment).collect();
    if let Some(worst) = hidden.first() {
        let count = counted(hidden.len(), "other problem", "other problems");
        let text = format!(
            "`{}` finds {count}: {}",
            command_for_paths(report, &["audit"], global),
            worst.describe(&assessment.cluster, offline)
        );
        page.line(text, Tone::from_severity(worst.problem.severity));
    }

    let compares_copies = command == CheckCommand::Verify && assessment.cluster.nodes.len() > 1;
    if compares_copies {
        page.blank_line();
        page.add_log_ends(assessment);
        // A copy that could not be read may be newer.
        if report.read_errors.is_empty() {
            page.add_copy_to_keep(&assessment.cluster);
        }
    }

    let shown = if verbose {
        [problems.as_slice(), &notes].concat()
    } else {
        problems.iter().copied().take(MAX_SHOWN_CAUSES).collect()
    };
    for &(index, cause) in &shown {
        page.blank_line();
        if verbose {
            page.add_verbose_cause(assessment, index)
        } else {
            page.add_cause(
                assessment,
                index,
                list_partitions_command(report, assessment, cause, global),
            )
        }
    }

    let disproved = assessment.diagnosis.disproved.iter();
    page.paragraph(
        disproved.map(|it| Row::new("disproved", it.describe(&assessment.cluster))).collect(),
    );

    let is_wanted = !problems.is_empty() || !hidden.is_empty() || compares_copies;
    let mut plan = render::loss_on_start_rows(assessment);
    if is_wanted && !assessment.plan.has_only_advice_steps() {
        let is_shown = |index| shown.iter().any(|(shown_index, _)| *shown_index == index);
        plan.extend(render::step_rows_with_shell_lines(assessment, &is_shown, verbose));
    }
    if !plan.is_empty() {
        page.blank_line();
        if is_wanted && let Some(warning) = assessment.plan.summary(&assessment.cluster) {
            page.line(warning, Tone::Heading);
        }
        page.rows(plan);
    }

    if command == CheckCommand::Verify {
        page.add_verified_files(assessment);
    }
    page.paragraph(
        [unreadable_rows(report), render::evidence_gaps_row(assessment).into_iter().collect()]
            .concat(),
    );
    add_footer(report, assessment, page);
}

/// Says what the page leaves out, and where to read on.
fn add_footer(report: &CheckReport<'_>, assessment: &Assessment, page: &mut Page) {
    let (problems, notes): (Vec<_>, Vec<_>) =
        report.selected_causes(assessment).partition(|(_, cause)| report.is_problem(cause));

    let mut more = Vec::new();
    if problems.len() > MAX_SHOWN_CAUSES {
        more.push(counted(problems.len() - MAX_SHOWN_CAUSES, "more problem", "more problems"));
    }
    if !notes.is_empty() {
        more.push(counted(notes.len(), "info-level note", "info-level notes"));
    }

    let mut lines = Vec::new();
    if !more.is_empty() && !report.request.check_args.verbose {
        lines.push(format!("-v also shows {}.", more.join(" and ")));
    }
    if let Some((_, worst)) = problems.first() {
        let code = worst.problem.code;
        lines.push(format!("`kraftlens explain {code}` says how Kafka behaves here."));
    }
    let accepted = report.baseline_accepted_count(assessment);
    if accepted > 0 {
        lines.push(format!("{} accepted by the baseline", Thousands(accepted)));
    }

    if !lines.is_empty() {
        page.blank_line();
    }
    for line in lines {
        page.line(line, Tone::Dim);
    }
}

/// The command that lists all partitions of a cause, if the page names only some.
fn list_partitions_command(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    cause: &Cause,
    global: &GlobalArgs,
) -> Option<String> {
    const MAX_LISTED: u64 = 3;
    let problem = &cause.problem;
    let is_many = problem.affected.as_ref().is_some_and(|evidence| evidence.count > MAX_LISTED);
    let has = |kind| {
        problem.find_consequence(kind).is_some_and(|consequence| consequence.partition_count > 1)
    };
    let test = match partition_filter_for(problem.code) {
        Some(test) if is_many => test,
        _ if has(ConsequenceKind::Offline) => "offline",
        _ if has(ConsequenceKind::UnderReplicated) => "underReplicated",
        _ => return None,
    };
    let path = match report.request.check_args.paths.as_slice() {
        [path] if report.clusters.len() == 1 => path.to_string_lossy(),
        _ => assessment.cluster.best_node().path().to_string_lossy(),
    };
    let mut arguments = vec!["list", &path, "partitions", "--where", test];
    // The rules judged the state before the shutdown.
    let before = assessment.diagnosis.audited_state.image().provenance().offset.to_string();
    if matches!(
        assessment.diagnosis.situation,
        Situation::Stopped { .. } | Situation::Starting { .. }
    ) {
        arguments.extend(["--at", &before]);
    }
    Some(global.suggested_command(&arguments))
}
