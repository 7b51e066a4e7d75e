//! The pages of `info`, `audit` and `verify`.

use super::{CheckCommand, CheckReport};
use crate::base::answer::Doubt;
use crate::base::problem::{ConsequenceKind, Problem, Severity};
use crate::base::text::{Thousands, counted, to_sentence};
use crate::cli::context::Context;
use crate::diagnosis::{
    Cause, Diagnosis, count_by_severity, describe_assumptions, without_older_records,
};
use crate::plan::{Assessment, InstructionOptions};
use crate::predict::Verdict;
use crate::render::pages::info::SummaryFrame;
use crate::render::pages::verify::{describe_copy_to_keep, verified_rows};
use crate::render::{self, Page, Row, Tone};
use std::path::Path;

/// How many causes are shown without `-v`.
const MAX_SHOWN_CAUSES: usize = 10;

pub(super) fn page(report: &CheckReport<'_>, ctx: &Context) -> Page {
    let mut page = Page::default();
    for caveat in report.judged.answer.doubtful_caveats() {
        page.line(format!("Cannot tell: {}.", caveat.summary), Tone::Warning);
    }
    if let Some(plan) = &report.recovery_plan {
        page.add_recovery_plan_heading(plan);
        if report.request.command == CheckCommand::Verify {
            page.add_disk_changes(plan);
        }
    }
    if report.request.command == CheckCommand::Info && report.config_files.is_none() {
        add_info_page(report, ctx, &mut page);
        return page;
    }

    if let Some(answer) = &report.server_log {
        answer.add_to_page(
            !report.clusters.is_empty(),
            report.request.check_args.verbose,
            &mut page,
        );
    }
    if let Some(audit) = &report.config_files {
        super::config_files::add_to_page(audit, report.request.check_args.verbose, &mut page);
    }
    super::receipt::add_headline(&report.receipts, &mut page);
    if report.clusters.len() > 1 {
        page.line(
            format!("These paths hold {} different clusters.", report.clusters.len()),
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
        // A page prints a backup only once, and two clusters can have the same names.
        let mut of_cluster = Page::default();
        add_check_page(report, assessment, ctx, &mut of_cluster);
        page.append(of_cluster);
    }
    for receipt in &report.receipts {
        super::receipt::add_receipt(receipt, report.request.check_args.verbose, &mut page);
    }
    page
}

/// A command about the same paths, ready to paste.
fn command_for_paths(report: &CheckReport<'_>, name: &[&str], ctx: &Context) -> String {
    let mut paths = ctx.file_groups.without_repeats(&report.request.check_args.paths);
    paths.sort_by(|a, b| a.as_os_str().cmp(b.as_os_str()));
    ctx.suggested_command(name, &paths, &[])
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

fn add_info_page(report: &CheckReport<'_>, ctx: &Context, page: &mut Page) {
    let check_args = report.request.check_args;
    if let Some((first, rest)) = ctx.warnings.take_new().split_first() {
        page.line(first, Tone::Error);
        page.line(rest.join(" "), None);
    }

    let has_details = report.clusters.iter().any(|Assessment { diagnosis, .. }| {
        diagnosis.worst_severity().is_some() || diagnosis.describe_precaution().is_some()
    });
    // Stdin cannot be read again.
    let can_read_again = check_args.paths.iter().all(|path| path != Path::new("-"));
    let mut footer = None;
    if has_details && can_read_again && !check_args.verbose {
        let audit = command_for_paths(report, &["audit"], ctx);
        footer = Some(format!("For details, run `{audit}`."));
    }
    let frame =
        SummaryFrame { notes: unreadable_rows(report), footer, is_short: !check_args.verbose };
    match report.clusters.as_slice() {
        [assessment] => page.add_summary(assessment, frame),
        all => page.add_clusters_summary(all, &report.cluster_id_collisions, frame),
    }

    if check_args.verbose {
        for assessment in &report.clusters {
            page.add_verbose_info(assessment);
            let mut of_cluster = Page::default();
            for index in 0..assessment.diagnosis.causes.len() {
                of_cluster.line("", None);
                of_cluster.add_verbose_cause(assessment, index);
            }
            page.append(of_cluster);
            page.paragraph(assumption_rows(assessment));
        }
    }
}

fn assumption_rows(Assessment { cluster, diagnosis, .. }: &Assessment) -> Vec<Row> {
    let clauses = describe_assumptions(cluster, &diagnosis.outcome);
    let mut rows = Vec::new();
    for clause in clauses {
        rows.push(Row::note(&format!("this answer assumes that {clause}")));
    }
    // The problems and "Not checked" already say why a simulation without loss is not enough.
    if let Verdict::Unknown(unknown) = diagnosis.simulated {
        let (_, reason) = unknown.code_and_clause();
        rows.push(Row::note(&format!("it is unknown whether a start is safe, because {reason}")));
    }
    rows
}

/// Whether the answer of `verify` is that the files are intact.
fn finds_no_damage(report: &CheckReport<'_>, assessment: &Assessment) -> bool {
    let diagnosis = &assessment.diagnosis;
    if report.request.command != CheckCommand::Verify
        || !report.read_errors.is_empty()
        || report.baseline_accepted_count(assessment) > 0
        || diagnosis.unchecked_data_lines.is_some()
        || diagnosis.describe_short_log(&assessment.cluster).is_some()
        || report.selected_causes(assessment).any(|(_, cause)| report.is_problem(cause))
    {
        return false;
    }

    // `verify` judges only the files that it was given.
    let has_caveat = diagnosis.no_problem_caveat().is_some() && diagnosis.broken_by.is_none();
    (diagnosis.situation.has_cluster_state() && !has_caveat) || diagnosis.worst_severity().is_some()
}

/// The first line of a command that found none of the problems that it looks for.
fn no_problem_headline(report: &CheckReport<'_>, assessment: &Assessment) -> String {
    let filter = &report.request.filter;
    let situation = assessment.diagnosis.describe_situation();
    if report.server_log.is_some() || report.judged.answer.has_doubt(Doubt::Unseen) {
        // An all-clear would contradict the error or the doubt that the user is looking at.
        situation
    } else if !report.read_errors.is_empty() {
        assessment.diagnosis.partly_read_lines().join(" ")
    } else if finds_no_damage(report, assessment) {
        no_damage_headline(assessment)
    } else if !filter.only_codes.is_empty() {
        format!("None of the selected problems were found. {situation}")
    } else if !filter.ignored_codes.is_empty() {
        format!("No other problems found. {situation}")
    } else if report.baseline_accepted_count(assessment) > 0 {
        format!("No new problems found. {situation}")
    } else {
        assessment.diagnosis.headline_lines(&assessment.cluster).join(" ")
    }
}

fn no_damage_headline(Assessment { cluster, diagnosis, .. }: &Assessment) -> String {
    let headline = match cluster.nodes.as_slice() {
        [node] if node.is_loose() => {
            if node.log.files().len() == 1 && cluster.superseded_copy_count == 0 {
                "The file is intact."
            } else {
                "The files are intact."
            }
        }
        _ if diagnosis.broken_by.is_some() => "The files are intact.",
        _ => "No damage found.",
    };
    match render::describe_shared_startup(cluster, &diagnosis.outcome) {
        Some(startup) => format!("{headline} {startup}"),
        None => headline.to_owned(),
    }
}

/// The page of `audit` or `verify` for one cluster.
fn add_check_page(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    ctx: &Context,
    page: &mut Page,
) {
    let command = report.request.command;
    let verbose = report.request.check_args.verbose;
    let (problems, notes): (Vec<_>, Vec<_>) =
        report.selected_causes(assessment).partition(|(_, cause)| report.is_problem(cause));
    let causes: Vec<&Cause> = problems.iter().map(|(_, cause)| *cause).collect();
    if report.judged.doubt_about_start.is_some() && report.recovery_plan.is_none() {
        // The first line answers the question that the exit status is about.
        page.add_start_verdict(assessment, true);
        add_first_lines(report, assessment, &causes, page);
    } else {
        add_first_lines(report, assessment, &causes, page);
        if command == CheckCommand::Verify && report.recovery_plan.is_none() {
            page.add_start_verdict(assessment, report.request.requires_safe_start);
        } else if assessment.plan.has_only_advice_steps() {
            page.optional_line(assessment.diagnosis.describe_precaution(), None);
        }
    }
    let first_backup = describe_backup_before_start(assessment, &causes);
    page.optional_line(first_backup.clone(), Some(Tone::Warning));
    if command == CheckCommand::Verify
        && assessment.cluster.nodes.iter().any(|node| node.log.is_masked())
    {
        page.line(
            "Masked files are not a backup, and Kafka would reject them. This answer applies to \
             the originals.",
            Tone::Heading,
        );
    }

    let hidden: Vec<&Cause> = report.causes_hidden_by_filter(assessment).collect();
    if let Some(worst) = hidden.first() {
        let count = count_by_severity(&hidden);
        let has = if problems.is_empty() { "has" } else { "also has" };
        let which = if hidden.len() == 1 { "" } else { "the worst: " };
        let text = format!(
            "The cluster {has} {count} ({which}{}). Run `{}`.",
            worst.title(&assessment.cluster),
            command_for_paths(report, &["audit"], ctx),
        );
        page.line(text, Tone::from_severity(worst.problem.severity));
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
                list_partitions_command(report, assessment, cause, ctx),
            )
        }
    }

    let disproved = assessment.diagnosis.disproved.iter();
    page.paragraph(disproved.map(|it| Row::note(&it.describe(&assessment.cluster))).collect());
    if verbose {
        page.paragraph(assumption_rows(assessment));
    }

    page.paragraph(assessment.shared_loss_rows(&shown, verbose));

    let compares_copies = command == CheckCommand::Verify && assessment.cluster.nodes.len() > 1;
    // Intact brokers do not suggest that the voters are gone, so the way back from that takes -v.
    let wants_steps_for_copies = compares_copies && (verbose || !assessment.plan.replaces_voters());
    // The steps that change the voters end with this audit, and the startup is the next one.
    let has_new_voters = assessment.cluster.new_voter_list().is_some();
    // No problem says that a start needs an order or a precaution.
    let has_hidden_risk = assessment.diagnosis.risk_on_start().is_some();
    let has_problems = !problems.is_empty() || !hidden.is_empty();
    let is_wanted = has_problems || wants_steps_for_copies || has_new_voters || has_hidden_risk;
    let is_shown = |index| shown.iter().any(|(shown_index, _)| *shown_index == index);
    let options =
        InstructionOptions { is_shown: &is_shown, has_shell_lines: true, is_verbose: verbose };
    if is_wanted && !assessment.plan.has_only_advice_steps() {
        page.blank_line();
        if problems.is_empty() {
            let warning = assessment.plan.do_not_start_warning(&assessment.cluster);
            page.optional_line(warning, Some(Tone::Error));
        }
        page.line(assessment.plan.steps_heading(&assessment.cluster), Tone::Heading);
        page.rows(render::step_rows(assessment, options));
    }
    let shows_advice = is_wanted || assessment.plan.has_only_advice_steps();
    if first_backup.is_some() || (shows_advice && render::asks_for_backup(assessment, options)) {
        page.blank_line();
        page.line(render::BACKUP_NOTE, None);
    }

    if command == CheckCommand::Verify {
        page.paragraph(verified_rows(assessment, !finds_no_damage(report, assessment)));
        page.add_node_blocks(assessment, verbose);
    }
    page.paragraph(unreadable_rows(report));
    add_footer(report, assessment, page);
}

/// Any problem may advise a restart, and a filter may hide the one that has the backup among its
/// fixes. So it stands above all of them, unless the first has it or the heading forbids a start.
fn describe_backup_before_start(assessment: &Assessment, problems: &[&Cause]) -> Option<String> {
    let backup = assessment.diagnosis.backup_before_start.as_ref()?;
    let mut of_first = problems.iter().take(1).flat_map(|cause| &cause.problem.fixes);
    let is_in_first = of_first.any(|fix| fix.when.is_none() && fix.includes_backup(&backup.fix));
    if is_in_first || assessment.diagnosis.verdict.forbids_start() {
        return None;
    }
    Some(to_sentence(&backup.fix.text()))
}

/// The heading, and what the files leave open. That takes the place of an all-clear.
fn add_first_lines(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    problems: &[&Cause],
    page: &mut Page,
) {
    let diagnosis = &assessment.diagnosis;
    let mut unknown_health = None;
    if report.request.command != CheckCommand::Verify {
        unknown_health = diagnosis.unknown_health_lines();
    }
    let short_log = diagnosis.describe_short_log(&assessment.cluster);
    let is_open =
        unknown_health.is_some() || diagnosis.unchecked_data_lines.is_some() || short_log.is_some();

    // Only damage, and the verdict on a start, matter more than that the health is unknown.
    let is_damaged = problems.iter().any(|cause| cause.is_error_on_disk());
    if !is_damaged && assessment.verdict_warning().is_none() {
        for line in unknown_health.take().into_iter().flatten() {
            page.line(line, Tone::Warning);
        }
    }
    if !is_open || !problems.is_empty() {
        add_heading(report, assessment, problems, page);
    } else {
        page.optional_line(assessment.verdict_warning(), Some(Tone::Warning));
    }

    page.optional_line(short_log, Some(Tone::Warning));
    page.optional_line(diagnosis.assumed_join.clone(), Some(Tone::Warning));
    page.optional_line(diagnosis.describe_doubt_about_copy(&assessment.cluster), None);
    page.optional_line(unknown_health.map(|[unknown, _]| unknown), None);
    for line in diagnosis.unchecked_data_lines.iter().flatten() {
        page.line(line, Tone::Warning);
    }
}

/// `Found 1 error as of TIME. Do not start node 1.`
fn add_heading(
    report: &CheckReport<'_>,
    assessment: &Assessment,
    problems: &[&Cause],
    page: &mut Page,
) {
    let Some(severity) = problems.iter().map(|cause| cause.problem.severity).max() else {
        // A filter or a baseline hides a problem, but not what a start would do.
        let headline = no_problem_headline(report, assessment);
        match assessment.verdict_warning() {
            Some(warning) => page.line(format!("{warning} {headline}"), Tone::Warning),
            None => page.line(headline, Tone::Heading),
        }
        if finds_no_damage(report, assessment) && assessment.cluster.nodes.len() > 1 {
            page.line(render::describe_agreement(&assessment.cluster), None);
        }
        return;
    };

    let (mut heading, situation) = assessment.diagnosis.problems_heading(problems);
    if let Some(warning) = assessment.verdict_warning() {
        heading = format!("{warning} {heading}");
    } else if let Some(warning) = assessment.plan.do_not_start_warning(&assessment.cluster) {
        heading = format!("{heading} {warning}");
    }
    page.line(heading, Tone::from_severity(severity));
    page.optional_line(situation, None);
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
        more.push(counted(notes.len(), "more note", "more notes"));
    }

    let is_verify = report.request.command == CheckCommand::Verify;
    let mut not_checked = assessment.diagnosis.not_checked.clone();
    if assessment.diagnosis.worst_severity() == Some(Severity::Error) {
        not_checked = without_older_records(&not_checked);
    }
    if is_verify
        && !report.request.requires_safe_start
        && report.recovery_plan.is_none()
        && let Some(entry) = render::unproven_start(assessment)
    {
        not_checked.insert(0, entry);
    }
    if is_verify && report.request.check_args.verbose {
        not_checked.extend(render::unchecked_start_conditions(&assessment.diagnosis.outcome));
    }
    let mut left_out = Vec::from_iter(render::describe_not_checked(&not_checked));
    if !more.is_empty() && !report.request.check_args.verbose {
        left_out.push(format!("Use -v to see {}.", more.join(" and ")));
    }
    if let accepted @ 1.. = report.baseline_accepted_count(assessment) {
        let cases = counted(Thousands(accepted), "known case", "known cases");
        left_out.push(format!(
            "The baseline accepts {cases}, counting each object that a problem affects."
        ));
    }

    if !problems.is_empty() && assessment.cluster.best_node().log.cutoff_offset().is_some() {
        left_out.push("For the next steps, run this without --at.".to_owned());
    }

    let has_note = problems.iter().any(|(_, cause)| !cause.needs_action());
    let request = report.request;
    if has_note
        && !request.filter.only_codes.is_empty()
        && !request.fail_on.includes(Severity::Info)
    {
        left_out.push("To exit with 1 for a note, add --fail-on info.".to_owned());
    }

    let mut copy_to_keep = None;
    // A copy that could not be read may be newer.
    if is_verify && assessment.cluster.nodes.len() > 1 && report.read_errors.is_empty() {
        copy_to_keep = describe_copy_to_keep(assessment);
    }

    if copy_to_keep.is_some() || !left_out.is_empty() || !problems.is_empty() {
        page.blank_line();
    }
    page.optional_line(copy_to_keep, None);
    if !left_out.is_empty() {
        page.line(left_out.join(" "), Tone::Dim);
    }
    if let Some((_, worst)) = problems.first() {
        let code = worst.problem.code;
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
