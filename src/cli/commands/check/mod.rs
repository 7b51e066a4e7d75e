//! `info`, `audit` and `verify`. They make the same call, and differ only in what they
//! select and show.

mod args;
mod assess;
mod json;
mod junit;
mod partly_known;
pub(super) mod premises;
mod receipt;
mod text;

pub(crate) use args::{AuditArgs, InfoArgs, VerifyArgs};
pub(crate) use assess::assess_paths;

use crate::answers::check::server_log::ServerLogAnswer;
use crate::answers::check::{
    BlindSpot, Check, CheckAnswer, CheckCommand, CheckFindings, ClusterAnswer, doubt_codes,
};
use crate::answers::input::{AssessedClusters, of_server_logs};
use crate::base::answer::{Answer, Doubt};
use crate::base::error::{Error, ErrorKind};
use crate::base::ids::Timestamp;
use crate::base::problem::{Problem, Severity};
use crate::base::text::{Detail, Escaped};
use crate::cli::args::config_files;
use crate::cli::args::contradictions::StateCaveats;
use crate::cli::args::fail_on::FailOn;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{
    CommandResult, Failure, interrupted_error, print_error, usage_error,
};
use crate::cli::output::console::Console;
use crate::cli::output::progress::TerminalProgress;
use crate::diagnosis::config_files::ConfigFilesAudit;
use crate::diagnosis::rule_runner::Baseline;
use crate::diagnosis::{Cause, CauseFilter, DiagnoseOptions};
use crate::evidence::series::Receipt;
use crate::evidence::{Cluster, IdCollision, collect, is_archive_in_log_dir};
use crate::image::{Needs, State};
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::model::Replica;
use crate::plan::{Assessment, add_gaps_of_trails};
use crate::recover::RecoveryPlan;
use crate::render::formats::rows::RowFormat;
use crate::server_log::ServerLog;
use crate::server_log::inquiry::Audited;
use args::{CheckArgs, CheckFormat};
use assess::{assess_newest_copies, collect_evidence, open_past_log};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// How many unreadable paths are listed individually.
const MAX_LISTED_UNREADABLE: usize = 20;

/// What a command asks for.
struct CheckRequest<'a> {
    command: CheckCommand,
    check_args: &'a CheckArgs,
    input: InputRequest,
    options: DiagnoseOptions,
    filter: CauseFilter,
    fail_on: FailOn,
    /// The server logs that `--server-log` reads.
    server_logs: Vec<PathBuf>,
    /// Whether the question is that of `--require-safe-start`.
    requires_safe_start: bool,
    is_strict: bool,
    /// The command line that audits the same paths.
    audit_command: String,
}

/// The answer for all clusters in the paths.
struct CheckReport<'a> {
    request: &'a CheckRequest<'a>,
    /// Set if the input is a recovery plan.
    recovery_plan: Option<RecoveryPlan>,
    clusters: Vec<Assessment>,
    cluster_id_collisions: Vec<IdCollision>,
    read_errors: Vec<Error>,
    /// Only `verify` has these.
    receipts: Vec<Receipt>,
    /// Only `audit --server-log` has this.
    server_log: Option<ServerLogAnswer>,
    /// Set, in place of clusters, if the paths are nothing but `server.properties` files.
    config_files: Option<ConfigFilesAudit>,
    /// Those files.
    lone_files: Vec<ServerProperties>,
    doubt: Option<Doubt>,
    /// Set by [`Self::judge`].
    judged: CheckAnswer,
}

impl<'a> CheckRequest<'a> {
    fn new(command: CheckCommand, check_args: &'a CheckArgs, ctx: &Context) -> Self {
        let mut options = DiagnoseOptions {
            always_reads_every_record: command == CheckCommand::Verify,
            lists_disproved: check_args.verbose && command != CheckCommand::Info,
            ..DiagnoseOptions::default()
        };

        let fail_on = check_args.fail_on.unwrap_or(if command == CheckCommand::Info {
            FailOn::Never
        } else {
            FailOn::Warning
        });
        // Even the short text of `audit` counts the notes.
        options.audit_options.skips_isolated_notes = command == CheckCommand::Info
            && check_args.format == CheckFormat::Text
            && !check_args.verbose
            && !fail_on.includes(Severity::Info);
        let is_only_for_start = command == CheckCommand::Verify;
        let filter = CauseFilter { is_only_for_start, ..CauseFilter::default() };
        let needs = if command == CheckCommand::Verify { Needs::Everything } else { Needs::Health };
        let input = ctx.request(needs);
        let mut paths = ctx.file_groups.without_repeats(&check_args.paths);
        paths.sort_by(|a, b| a.as_os_str().cmp(b.as_os_str()));
        Self {
            command,
            check_args,
            input,
            options,
            filter,
            fail_on,
            server_logs: Vec::new(),
            requires_safe_start: false,
            is_strict: ctx.flags.strict,
            audit_command: ctx.suggested_command(&["audit"], &paths, &[]),
        }
    }

    fn check(&self) -> Check<'_> {
        let is_page = self.check_args.format == CheckFormat::Text;
        Check {
            command: self.command,
            filter: &self.filter,
            least_severity: self.fail_on.least_severity(),
            requires_safe_start: self.requires_safe_start,
            is_strict: self.is_strict,
            selects_by_symptom: true,
            is_verbose: self.check_args.verbose,
            detail: Detail::from_verbose(self.check_args.verbose || !is_page),
        }
    }

    fn assess(&self, ctx: &Context) -> Result<CheckReport<'_>, Failure> {
        if let Some(files) = self.read_lone_config_files(ctx)? {
            return self.assess_config_files(files, ctx);
        }

        // The receipts come first, so that the older copies are read only once.
        let mut receipts = Vec::new();
        if self.command == CheckCommand::Verify && ctx.at.is_none() {
            receipts = ctx.catalog(&self.check_args.paths, &self.input).receipts(ctx.flags.reveal);
        }
        let mut assessed = assess_paths(&self.check_args.paths, &self.options, &self.input, ctx)?;
        assessed.add_unread_server_logs(&self.server_logs);
        let clusters = assessed.clusters;
        let recovery_plan = match clusters.first() {
            Some(assessment) => RecoveryPlan::from_log(&assessment.cluster.best_node().log)?,
            None => None,
        };
        if let Some(plan) = &recovery_plan
            && self.command == CheckCommand::Verify
        {
            plan.check_messages_beside(clusters[0].cluster.best_node().log.path())?;
        }
        Ok(CheckReport {
            request: self,
            recovery_plan,
            clusters,
            cluster_id_collisions: assessed.cluster_id_collisions,
            read_errors: assessed.read_errors,
            receipts,
            server_log: None,
            config_files: None,
            lone_files: Vec::new(),
            doubt: assessed.doubt,
            judged: CheckAnswer::default(),
        })
    }

    /// The files to check, if the paths are nothing but `server.properties` files.
    fn read_lone_config_files(
        &self,
        ctx: &Context,
    ) -> Result<Option<Vec<ServerProperties>>, Failure> {
        let paths = ctx.file_groups.distinct_inputs(&self.check_args.paths);
        Ok(config_files::read_all(&paths, ctx)?)
    }

    fn assess_config_files(
        &self,
        files: Vec<ServerProperties>,
        ctx: &Context,
    ) -> Result<CheckReport<'_>, Failure> {
        let mut audit = ConfigFilesAudit::new(&files, &self.options.audit_options)?;
        audit.problems.retain(|problem| {
            self.wants_code(problem.code.as_str()) && !self.filter.baseline.accepts(problem)
        });
        let others = collect(&self.check_args.paths, &[], &ctx.log_options(&self.input));
        audit.not_checked.extend(of_server_logs(&others.server_logs, &self.server_logs));
        Ok(CheckReport {
            request: self,
            recovery_plan: None,
            clusters: Vec::new(),
            cluster_id_collisions: Vec::new(),
            read_errors: Vec::new(),
            receipts: Vec::new(),
            server_log: None,
            config_files: Some(audit),
            lone_files: files,
            judged: CheckAnswer::default(),
            doubt: None,
        })
    }

    /// Whether `--only` and `--ignore` allow a code.
    fn wants_code(&self, code: &str) -> bool {
        let CauseFilter { only_codes, ignored_codes, .. } = &self.filter;
        (only_codes.is_empty() || only_codes.contains(code)) && !ignored_codes.contains(code)
    }

    fn run(&self, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
        ctx.leak_if_exiting(self.assess(ctx)?.judge(ctx)?).print(ctx, console)
    }
}

impl CheckReport<'_> {
    /// Computes the answer, from which every format and the exit status follow.
    fn judge(mut self, ctx: &Context) -> Result<Self, Failure> {
        let CheckRequest { check_args, input, .. } = self.request;
        let mut input_caveats = ctx.notes.caveats();
        let mut findings = self.findings();
        if !self.clusters.is_empty() && self.read_errors.is_empty() {
            let mut unread = ctx.find_unread_files(&check_args.paths, input);
            unread.retain(|caveat| caveat.is_doubt);
            ctx.note_caveats(&unread);
            findings.has_unread_file = !unread.is_empty();
            input_caveats.extend(unread);
        }
        findings.input_caveats = &input_caveats;

        let progress = TerminalProgress::new("checking", &ctx.interrupted);
        let judged = self.request.check().answer(&findings, &progress);
        self.judged = judged.ok_or_else(interrupted_error)?;
        Ok(self)
    }

    fn findings(&self) -> CheckFindings<'_> {
        CheckFindings {
            clusters: &self.clusters,
            id_collisions: &self.cluster_id_collisions,
            receipts: &self.receipts,
            lone_files: &self.lone_files,
            config_files: self.config_files.as_ref(),
            server_log: self.server_log.as_ref(),
            has_read_error: !self.read_errors.is_empty(),
            has_unread_file: !self.read_errors.is_empty(),
            is_recovery_plan: self.recovery_plan.is_some(),
            doubt_about_moment: self.doubt,
            input_caveats: &[],
            audit_command: &self.request.audit_command,
        }
    }

    fn answers_by_cluster(&self) -> impl Iterator<Item = (&Assessment, &ClusterAnswer)> {
        self.clusters.iter().zip(&self.judged.clusters)
    }

    fn add_server_log(&mut self, log: ServerLog, release: Option<Release>) {
        let clusters = self.clusters.iter();
        let audited = clusters.map(|it| Audited { cluster: &it.cluster, diagnosis: &it.diagnosis });
        let files = ServerProperties::only_files(&self.lone_files);
        let answer = ServerLogAnswer::new(log, &Vec::from_iter(audited), &files, release);
        self.server_log = Some(answer);
    }

    /// The problems of `server.properties` files that were given by themselves.
    fn config_file_problems(&self) -> &[Problem] {
        self.findings().problems_of_lone_files()
    }

    /// What the command selects in all clusters.
    fn all_selected_causes(&self) -> impl Iterator<Item = (&Cluster, &Cause)> {
        self.answers_by_cluster().flat_map(|(assessment, answer)| {
            answer.selected_causes(assessment).map(move |cause| (&assessment.cluster, cause))
        })
    }

    fn print(&self, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
        self.read_errors
            .iter()
            .take(MAX_LISTED_UNREADABLE)
            .for_each(|error| print_error(error, console.err));
        if let more @ 1.. = self.read_errors.len().saturating_sub(MAX_LISTED_UNREADABLE) {
            writeln!(console.err, "error: {more} more paths could not be read")?;
        }
        let answer = self.judged.answer.clone();
        let format = self.request.check_args.format;
        let has_page = format == CheckFormat::Text
            && (!self.clusters.is_empty() || self.config_files.is_some());
        if !has_page {
            for node in self.clusters.iter().flat_map(|assessment| &assessment.cluster.nodes) {
                ctx.warnings.warn_if_incomplete(node.state());
            }
        }
        // Rows have no place for it.
        if let Some(answer) = &self.server_log
            && matches!(format, CheckFormat::Jsonl | CheckFormat::Csv)
        {
            console.note(&answer.headline)?;
        }
        match format {
            CheckFormat::Text if !has_page => {}
            CheckFormat::Text => {
                ctx.show_answer(&text::page(self, ctx), console)?;
                if self.request.command != CheckCommand::Verify {
                    ctx.omit_requested_time();
                }
            }
            CheckFormat::Json => json::print(self, &self.find_caveats(ctx), console.out)?,
            CheckFormat::Jsonl => json::print_rows(self, RowFormat::Jsonl, console.out)?,
            CheckFormat::Csv => json::print_rows(self, RowFormat::Csv, console.out)?,
            CheckFormat::Junit => junit::write(self, console.out)?,
        }

        ctx.note_caveats(answer.caveats());
        if !has_page || ctx.flags.quiet {
            console.out.flush()?;
            for BlindSpot { message, hint } in self.judged.explain_status() {
                let message = Escaped(&message).to_string();
                Failure::Other { message, hint: hint.map(str::to_owned) }.print(console.err);
            }
        }
        Ok(answer)
    }

    fn find_caveats(&self, ctx: &Context) -> Vec<StateCaveats> {
        let CheckRequest { check_args, input, .. } = self.request;
        let mut all = Vec::new();
        for (assessment, answer) in self.answers_by_cluster() {
            let state = assessment.cluster.best_node().state();
            let mut caveats = ctx.find_caveats(&check_args.paths, state, &|_| true, input);
            caveats.others.extend(answer.caveats.iter().cloned());
            all.push(caveats);
        }
        all
    }
}

/// For `list problems`: the newest state, with the root causes that `audit` finds as its problems,
/// its doubt, and the doubts about these `codes`.
pub(crate) fn read_diagnosed_state(
    path: &Path,
    codes: Option<BTreeSet<String>>,
    input: &InputRequest,
    ctx: &Context,
) -> Result<(State, Option<Doubt>, Answer), Failure> {
    let AssessedClusters { clusters, read_errors, doubt, .. } =
        assess_paths(&[path.to_owned()], &DiagnoseOptions::default(), input, ctx)?;
    if let Some(error) = read_errors.into_iter().find(|it| !is_archive_in_log_dir(it)) {
        return Err(error.into());
    }
    let first = clusters.first().ok_or_else(|| usage_error("there is no metadata here"))?;
    let state = first.cluster.best_node().state().clone();
    let progress = TerminalProgress::new("checking", &ctx.interrupted);
    let about_codes = match codes {
        Some(codes) => doubt_codes(codes, first, &progress).ok_or_else(interrupted_error)?,
        None => Answer::shown(),
    };
    drop(progress);
    ctx.warnings.warn_if_incomplete(&state);

    // A hostile file has megabytes of problems, so they are moved rather than cloned.
    let causes = clusters.into_iter().flat_map(|it| it.diagnosis.causes);
    Ok((state.with_defects_from(causes.map(|cause| cause.problem).collect()), doubt, about_codes))
}

/// The replicas on all disks at `path`, with the state of the first cluster there.
pub(crate) fn read_replicas(
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Result<(State, Vec<Replica>), Failure> {
    let options = DiagnoseOptions { always_reads_every_record: true, ..DiagnoseOptions::default() };
    let evidence = collect_evidence(&[path.to_owned()], &options, input, ctx)?;
    if let Some(error) = evidence.read_errors.into_iter().find(|it| !is_archive_in_log_dir(it)) {
        return Err(error.into());
    }

    let first =
        evidence.clusters.first().ok_or_else(|| usage_error("there is no metadata here"))?;
    let state = first.best_node().state();
    ctx.warnings.warn_if_incomplete(state);
    Ok((state.clone(), evidence.clusters.iter().flat_map(Cluster::list_replicas).collect()))
}

pub(crate) fn info(args: &InfoArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    match CheckRequest::new(CheckCommand::Info, &args.check_args, ctx).run(ctx, console) {
        Err(Failure::Error(error))
            if matches!(error.kind(), ErrorKind::MomentPartlyKnown(_))
                && partly_known::can_answer(&args.check_args) =>
        {
            partly_known::info(&args.check_args, ctx, console)
        }
        result => result,
    }
}

pub(crate) fn audit(args: &AuditArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let mut request = CheckRequest::new(CheckCommand::Audit, &args.check_args, ctx);
    args.apply_to(&mut request.options.audit_options, &mut request.filter)?;
    let server_log = args.read_server_log(ctx)?;
    request.server_logs.clone_from(&args.server_log);

    let mut report = request.assess(ctx)?;
    let find_empty_files = || config_files::find_empty(&args.check_args.paths, ctx);
    request.check().require_named_rules(&report.findings(), find_empty_files)?;
    let release = request.options.audit_options.overrides.active_controller_release;
    if let Some(log) = server_log {
        report.add_server_log(log, release);
    }
    let report = ctx.leak_if_exiting(report.judge(ctx)?);
    args.baseline.save(&report, ctx)?;
    report.print(ctx, console)
}

pub(crate) fn verify(args: &VerifyArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let mut request = CheckRequest::new(CheckCommand::Verify, &args.check_args, ctx);
    args.baseline.apply_to(&mut request.options.audit_options, &mut request.filter)?;
    request.requires_safe_start = args.require_safe_start;
    if args.require_safe_start {
        // The verdict has to see what the baseline accepts, or the baseline would waive it.
        request.options.audit_options.baseline = Baseline::default();
    }

    let mut report = request.assess(ctx)?;
    // A gap between backups has no bearing on a start.
    if !args.require_safe_start {
        let now = request.options.audit_options.now.unwrap_or_else(Timestamp::now);
        let since = ctx.max_age_ms.map(|age| Timestamp(now.0.saturating_sub(age)));
        add_gaps_of_trails(&mut report.clusters, &report.receipts, since);
    }
    let report = ctx.leak_if_exiting(report.judge(ctx)?);
    args.baseline.save(&report, ctx)?;
    report.print(ctx, console)
}
