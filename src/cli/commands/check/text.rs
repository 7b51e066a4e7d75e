//! Lays out the answers of `info`, `audit` and `verify` as pages.

use super::{CheckCommand, CheckReport};
use crate::answers::check::{ClusterAnswer, cluster_label};
use crate::base::problem::{ConsequenceKind, Problem};
use crate::base::text::Detail;
use crate::cli::context::Context;
use crate::diagnosis::{Cause, Diagnosis};
use crate::plan::{Assessment, InstructionOptions};
use crate::render::pages::info::SummaryFrame;
use crate::render::pages::problem::shared_loss_rows;
use crate::render::pages::verify::verified_rows;
use crate::render::{self, Page, Row, Tone};
use std::path::Path;

pub(super) fn page(report: &CheckReport<'_>, ctx: &Context) -> Page {
    let mut page = Page::default();
    let is_summary = report.request.command == CheckCommand::Info && report.config_files.is_none();
    if is_summary {
        add_pending_warnings(report, ctx, &mut page);
    }
    page.add_headline(report.judged.answer.headline());
    if let Some(plan) = &report.recovery_plan {
        page.add_recovery_plan_heading(plan);
        if report.request.command == CheckCommand::Verify {
            page.add_disk_changes(plan);
        }
    }
    if is_summary {
        add_info_page(report, &mut page);
        return page;
    }

    if let Some(answer) = &report.server_log {
        answer.add_to_page(
            !report.clusters.is_empty(),
            report.request.check_args.verbose,
            &mut page,
        );
    }
    page.add_headline(&report.judged.about_paths);
    let is_verbose = report.request.check_args.verbose;
    let doubts = &report.judged.doubts_about_files;
    page.add_doubts(doubts.first_lines(Detail::from_verbose(is_verbose)));
    for problem in report.config_file_problems() {
        page.blank_line();
        page.add_lone_problem(problem, is_verbose);
    }
    super::receipt::add_divider(&report.findings(), &mut page);
    for (assessment, answer) in report.answers_by_cluster() {
        if report.clusters.len() == 1 {
            add_check_page(report, assessment, answer, ctx, &mut page);
            add_receipts(report, &mut page);
            add_footer(report, assessment, answer, &mut page);
            return page;
        }

        page.blank_line();
        page.line(cluster_label(assessment, &report.clusters), Tone::Dim);
        // A page prints a backup only once, and two clusters can have the same names.
        let mut of_cluster = Page::default();
        add_check_page(report, assessment, answer, ctx, &mut of_cluster);
        add_footer(report, assessment, answer, &mut of_cluster);
        page.append(of_cluster);
    }
    add_receipts(report, &mut page);
    page.add_closing_doubts(doubts.last_lines(Detail::from_verbose(is_verbose)));
    page
}

fn add_receipts(report: &CheckReport<'_>, page: &mut Page) {
    for receipt in &report.receipts {
        super::receipt::add_receipt(receipt, report.request.check_args.verbose, page);
    }
}

/// Puts the warnings about the input on a page that has to fit, unless a headline has them.
fn add_pending_warnings(report: &CheckReport<'_>, ctx: &Context, page: &mut Page) {
    let mut headlines = vec![report.judged.answer.headline().text()];
    headlines.extend(report.judged.clusters.iter().map(|it| it.headline.text()));
    let mut warnings = ctx.warnings.take_new();
    warnings.retain(|warning| !headlines.iter().any(|it| it.contains(warning.as_str())));
    if let Some((first, rest)) = warnings.split_first() {
        page.line(first, Tone::Error);
        page.line(rest.join(" "), None);
    }
}

/// Only the paths, since standard error has the reasons and the advice.
fn unreadable_rows(report: &CheckReport<'_>) -> Vec<Row> {
    let mut rows = Vec::new();
    for error in report.read_errors.iter().take(super::MAX_LISTED_UNREADABLE) {
        let text = match &error.location().file {
            Some(path) => path.display().to_string(),
            None => error.to_string(),
        };
        rows.push(Row::new("Not read", text).with_tone(Tone::Error));
    }
    rows
}

fn add_info_page(report: &CheckReport<'_>, page: &mut Page) {
    let check_args = report.request.check_args;
    let has_details = report.clusters.iter().any(|Assessment { diagnosis, .. }| {
        diagnosis.worst_severity().is_some() || diagnosis.describe_precaution().is_some()
    });
    // Stdin cannot be read again.
    let can_read_again = check_args.paths.iter().all(|path| path != Path::new("-"));
    let mut footer = None;
    if has_details && can_read_again && !check_args.verbose {
        footer = Some(format!("For details, run `{}`.", report.request.audit_command));
    }
    let frame =
        SummaryFrame { notes: unreadable_rows(report), footer, is_short: !check_args.verbose };
    let answers = &report.judged.clusters;
    if let ([assessment], [answer]) = (report.clusters.as_slice(), answers.as_slice()) {
        page.add_headline(&answer.opening);
        page.add_summary(assessment, frame);
    } else {
        page.add_clusters_summary(&report.clusters, answers, &report.cluster_id_collisions, frame);
    }

    if check_args.verbose {
        for (assessment, answer) in report.answers_by_cluster() {
            page.add_verbose_info(assessment);
            let mut of_cluster = Page::default();
            for index in 0..assessment.diagnosis.causes.len() {
                of_cluster.line("", None);
                of_cluster.add_verbose_cause(assessment, index);
            }
            page.append(of_cluster);
            page.add_closing_doubts(answer.doubts.last_lines(Detail::Full));
        }
    }
}

/// The page of `audit` or `verify` for one cluster.
fn add_check_page(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    answer: &ClusterAnswer,
    ctx: &Context,
    page: &mut Page,
) {
    let command = report.request.command;
    let verbose = report.request.check_args.verbose;
    let causes = &assessment.diagnosis.causes;
    let problems = &answer.problems;
    page.add_headline(&answer.opening);
    page.add_doubts(answer.doubts.first_lines(Detail::from_verbose(verbose)));

    for &index in &answer.shown {
        let cause = &causes[index];
        page.blank_line();
        if verbose {
            page.add_verbose_cause(assessment, index)
        } else {
            page.add_cause(
                assessment,
                index,
                list_partitions_command(report, assessment, cause, ctx),
            )
        }
    }

    let disproved = assessment.diagnosis.disproved.iter();
    page.paragraph(disproved.map(|it| Row::note(&it.describe(&assessment.cluster))).collect());
    page.paragraph(shared_loss_rows(&answer.shared_loss));

    let is_shown = |index| answer.shown.contains(&index);
    let options = InstructionOptions::with_shell_lines(&is_shown, verbose);
    if answer.has_steps && !assessment.plan.has_only_advice_steps() {
        page.blank_line();
        if problems.is_empty() {
            let warning = assessment.plan.do_not_start_warning(&assessment.cluster);
            page.optional_line(warning, Some(Tone::Error));
        }
        page.line(assessment.plan.steps_heading(&assessment.cluster), Tone::Heading);
        page.rows(render::step_rows(assessment, options));
    }
    let shows_advice = answer.has_steps || assessment.plan.has_only_advice_steps();
    if answer.first_backup.is_some()
        || (shows_advice && render::asks_for_backup(assessment, options))
    {
        page.blank_line();
        page.line(render::BACKUP_NOTE, None);
    }

    if command == CheckCommand::Verify {
        page.paragraph(verified_rows(assessment, !answer.is_intact));
        page.add_node_blocks(assessment, verbose);
    }
    page.paragraph(unreadable_rows(report));
}

/// Says what the page leaves out, and where to read on.
fn add_footer(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    answer: &ClusterAnswer,
    page: &mut Page,
) {
    let ClusterAnswer { problems, doubts, copy_to_keep, omissions, .. } = answer;
    let causes = &assessment.diagnosis.causes;
    let mut doubts = doubts.last_lines(Detail::from_verbose(report.request.check_args.verbose));
    let mut left_out = Vec::from_iter(doubts.not_checked.take());
    left_out.extend_from_slice(omissions);

    if copy_to_keep.is_some() || !doubts.is_empty() || !left_out.is_empty() || !problems.is_empty()
    {
        page.blank_line();
    }
    page.optional_line(copy_to_keep.clone(), None);
    page.add_doubts(doubts);
    if !left_out.is_empty() {
        page.line(left_out.join(" "), Tone::Dim);
    }
    if let Some(worst) = problems.first() {
        let code = causes[*worst].problem.code;
        page.line(format!("For more information, run `kraftlens explain {code}`."), Tone::Dim);
    }
}

/// The command that lists all partitions of a cause, if the page names only some.
fn list_partitions_command(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    cause: &Cause,
    ctx: &Context,
) -> Option<String> {
    let filter = find_list_filter(&cause.problem, &assessment.diagnosis)?;
    let given = &report.request.check_args.paths;
    let is_one_input = ctx.file_groups.distinct_inputs(given).len() == 1;
    let best = assessment.cluster.best_node();
    let paths = if is_one_input && report.clusters.len() == 1 {
        ctx.file_groups.without_repeats(given)
    } else if best.log.storage().is_file(best.path()) {
        best.log.files().iter().map(|file| file.path.to_path_buf()).collect()
    } else {
        vec![best.path().to_owned()]
    };

    let mut arguments = vec!["partitions", "--where", filter];
    // The rules judged the state before the shutdown.
    let before = assessment.diagnosis.offset_before_shutdown.map(|offset| offset.to_string());
    if let Some(offset) = &before {
        arguments.extend(["--at", offset]);
    }
    Some(ctx.suggested_command(&["list"], &paths, &arguments))
}

/// The filter for the worst of a problem's counts that stands for more partitions than the page
/// names, and that `list` can select exactly.
fn find_list_filter(problem: &Problem, diagnosis: &Diagnosis) -> Option<&'static str> {
    const MAX_LISTED: u64 = 3;
    if let Some(kind) = ConsequenceKind::reported_by(problem.code)
        && problem.subjects.count > MAX_LISTED
    {
        return diagnosis.exact_filter(kind, problem.subjects.count);
    }

    let mut many = problem.consequences.iter().filter(|it| it.partition_count > 1);
    many.find_map(|it| diagnosis.exact_filter(it.kind, it.partition_count))
}
