//! What the browser needs from the diagnosis, as plain data. No other file of the browser uses the
//! diagnosis.

use super::context::Context;
use crate::answers::check::open_outages::OpenOutages;
use crate::answers::check::{ClusterSummary, Standing};
use crate::answers::doubts::dead_node::find_doubt;
use crate::answers::input::of_server_logs;
use crate::answers::maintenance::StepBasis;
use crate::answers::maintenance::outage::judge_stops;
use crate::answers::maintenance::outage_rows::StopDoubts;
use crate::base::problem::{Problems, Severity, Subjects};
use crate::base::text::{Detail, Thousands, capitalize, join_with_noun};
use crate::diagnosis::rule_runner::find_rule;
use crate::diagnosis::{Cause, DiagnoseOptions, Diagnosis, Scope, Situation};
use crate::evidence::{Cluster, IncompleteState};
use crate::image::Needs;
use crate::log::Moment;
use crate::plan::{Assessment, InstructionOptions, Premises, assess, assess_until_confirmed};
use crate::render::subject::{ProblemMarks, StopPredictions};
use crate::render::{
    BACKUP_NOTE, Link, Page, Row, Tone, asks_for_backup, consequence_row, evidence_rows, fix_rows,
    loss_on_start_rows, partition_filter_for, step_rows,
};
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The most rows that one problem marks.
const MAX_MARKED_SUBJECTS: usize = 10_000;
/// The most subjects in the details of a problem. A link there lists all of them.
const MAX_SUBJECTS_IN_DETAILS: usize = 100;
const BEFORE_SHUTDOWN_HINT: &str = "Press L to see the cluster before the shutdown.";

/// The diagnosis of the state on the screen. Texts are raw.
#[derive(Debug, Default)]
pub(crate) struct DiagnosisSummary {
    /// The state of the cluster, in a sentence or two.
    pub(crate) verdict: String,
    /// How bad the verdict is.
    pub(crate) status: Status,
    /// The verdict's `Do not start node 1.`, if it has that.
    pub(crate) start_warning: Option<String>,
    /// What to do first.
    pub(crate) next_step: Option<String>,
    /// What the verdict has not checked.
    pub(crate) limits: Option<String>,
    /// The most urgent first, including those that need no action.
    pub(crate) problems: Vec<ProblemSummary>,
    /// The same problems as `list problems` has them, which may leave some out.
    pub(crate) table_rows: Problems,
    /// For each of those, its index in `problems`.
    indexes_of_table_rows: Vec<usize>,
    /// A line for each operation in progress.
    pub(crate) operations: Vec<String>,
    /// Whether the cluster was shut down, so that offline partitions are expected.
    pub(crate) is_cluster_stopped: bool,
    /// Whether Kafka is running on the copy that is shown.
    pub(crate) is_node_running: bool,
    /// Whether the state lacks records that could not be decoded.
    pub(crate) lacks_newer_kafka_records: bool,
    /// None if too little of the state is known for a diagnosis.
    pub(crate) stop_predictions: Option<StopPredictions>,
    /// What such a state has in place of problems.
    pub(crate) open_outages: Option<OpenOutages>,
    pub(crate) marks: ProblemMarks,
}

#[derive(Debug)]
pub(crate) struct ProblemSummary {
    pub(crate) severity: Severity,
    pub(crate) code: &'static str,
    pub(crate) message: String,
    /// Its code, consequences and evidence, for a filter to search.
    pub(crate) evidence: Vec<String>,
    /// Consequences, fixes and affected objects, with links as `Target::from_link` takes them.
    pub(crate) details: Page,
}

/// The one diagnosis of a moment, which the first task that needs it makes for all.
pub(super) struct PendingDiagnosis {
    earliest_start: Instant,
    result: Mutex<Option<Arc<DiagnosisSummary>>>,
}

impl PendingDiagnosis {
    /// A moment that is left within `delay` is never diagnosed.
    pub(super) fn after(delay: Duration) -> Self {
        Self { earliest_start: Instant::now() + delay, result: Mutex::default() }
    }
}

impl DiagnosisSummary {
    /// Reads the files again at the end of the log. None if canceled.
    pub(crate) fn diagnose(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        if !ctx.knows(Needs::Health) {
            let outages = OpenOutages::find(&ctx.state, &ctx.input.server_properties, progress)?;
            let verdict = outages.describe_briefly();
            return Some(Self { verdict, open_outages: Some(outages), ..Self::default() });
        }

        let mut options = DiagnoseOptions::default();
        options.audit_options.max_listed_objects = MAX_MARKED_SUBJECTS;
        let mut assessment = assess_moment(options, ctx, progress)?;
        if ctx.log_position.is_end {
            assessment.diagnosis.not_checked.extend(of_server_logs(&ctx.input.server_logs, &[]));
        }
        let summary =
            ClusterSummary::beside_state(&assessment, &ctx.state, !ctx.log_position.is_end);
        let is_cluster_stopped =
            matches!(assessment.diagnosis.situation, Situation::Stopped { .. });
        let mut next_step = summary.next_step.clone();
        if is_cluster_stopped {
            next_step.get_or_insert_with(|| BEFORE_SHUTDOWN_HINT.to_owned());
        }
        let files = &ctx.input.server_properties;
        let premises = Premises::new(&assessment, files);
        let is_past = !ctx.log_position.is_end;
        let doubts = StopDoubts::new(&assessment, files, ctx.input.has_unread_file(), is_past);
        let operations = assessment.diagnosis.operations_in_progress();
        let causes = assessment.diagnosis.causes.iter().enumerate();

        let table_rows: Problems = causes.clone().map(|(_, cause)| cause.problem.clone()).collect();
        let mut remaining = causes.clone();
        let mut indexes_of_table_rows = Vec::new();
        for row in table_rows.stored() {
            let found = remaining.find(|(_, cause)| cause.problem == *row);
            indexes_of_table_rows.extend(found.map(|(index, _)| index));
        }
        Some(Self {
            table_rows,
            indexes_of_table_rows,
            is_node_running: is_node_running(&assessment, ctx),
            lacks_newer_kafka_records: IncompleteState::from_state(&ctx.state).is_some(),
            verdict: summary.headline.text(),
            status: status_of(summary.standing),
            start_warning: assessment.verdict_warning(),
            next_step,
            limits: ClusterSummary::describe_limits(&assessment.diagnosis),
            problems: causes.map(|cause| summarize_cause(&assessment, &summary, cause)).collect(),
            operations: operations.iter().map(|operation| operation.describe()).collect(),
            is_cluster_stopped,
            stop_predictions: Some(StopPredictions::new(premises, doubts)),
            open_outages: None,
            marks: ProblemMarks::new(&assessment),
        })
    }

    /// For a task that may have begun before the diagnosis was ready. None if canceled.
    pub(crate) fn get_or_diagnose(ctx: &Context, progress: &TaskProgress) -> Option<Arc<Self>> {
        if ctx.diagnosis.is_some() {
            return ctx.diagnosis.clone();
        }

        let pending = &ctx.pending_diagnosis;
        progress.sleep_until(pending.earliest_start)?;
        let mut result = pending.result.lock().unwrap_or_else(PoisonError::into_inner);
        if result.is_none() {
            progress.continue_unless_canceled()?;
            *result = Self::diagnose(ctx, progress).map(Arc::new);
        }
        result.clone()
    }

    /// The problem with this index in [`Self::table_rows`].
    pub(crate) fn problem_in_table(&self, row: usize) -> Option<&ProblemSummary> {
        self.problems.get(*self.indexes_of_table_rows.get(row)?)
    }

    /// The number of problems of a severity.
    pub(crate) fn count(&self, severity: Severity) -> usize {
        self.problems.iter().filter(|problem| problem.severity == severity).count()
    }
}

fn is_node_running(assessment: &Assessment, ctx: &Context) -> bool {
    let shown = ctx.state.image().log().path();
    assessment.cluster.nodes.iter().any(|node| node.is_live() && node.log.path() == shown)
}

fn assess_moment(
    mut options: DiagnoseOptions,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Assessment> {
    options.audit_options.overrides.is_past_state = !ctx.log_position.is_end;
    let read_and_assess = || {
        let cluster = ctx.input.load_cluster_at(&ctx.state, ctx.log_position.is_end);
        assess(cluster, &options, progress).ok_or(())
    };
    let mut assessment =
        assess_until_confirmed(&ctx.input.options.log, read_and_assess, std::slice::from_ref)
            .ok()?;

    let position = &ctx.log_position;
    let at = if position.is_end { None } else { Some(Moment::Offset(position.offset)) };
    let findings = ctx.input.compare_copies(&assessment.cluster, at);
    assessment.add_findings(&findings);
    Some(assessment)
}

/// Diagnoses the state again, to list up to `max` objects of a problem. None if canceled.
pub(crate) fn list_affected_objects(
    code: &str,
    consequence: Option<usize>,
    max: usize,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Subjects> {
    let mut options = DiagnoseOptions::default();
    options.audit_options.max_listed_objects = max;
    options.audit_options.lists_counted_partitions = consequence.is_some();
    let causes = assess_moment(options, ctx, progress)?.diagnosis.causes;

    let problems = causes.into_iter().flat_map(|it| std::iter::once(it.problem).chain(it.symptoms));
    let mut with_code = problems.filter(|problem| problem.code.as_str() == code);
    let objects = with_code.find_map(|problem| match consequence {
        Some(index) => problem.consequences.into_iter().nth(index)?.partitions,
        None => Some(problem.subjects),
    });
    Some(objects.unwrap_or_default())
}

/// The column `canStop`. None if canceled.
pub(crate) fn find_stop_verdicts(
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<BTreeMap<i32, bool>> {
    let image = ctx.state.image();
    if !ctx.knows(Needs::Health) {
        return Some(judge_stops(image, None));
    }
    ask_about_step(ctx, progress, |basis| Some(judge_stops(image, Some(basis))))
}

/// Diagnoses the state again, as `whatif` and `preflight` do. None if canceled.
pub(crate) fn ask_about_step<T>(
    ctx: &Context,
    progress: &TaskProgress,
    ask: impl FnOnce(StepBasis<'_>) -> Option<T>,
) -> Option<T> {
    let assessment = assess_moment(DiagnoseOptions::default(), ctx, progress)?;
    let files = &ctx.input.server_properties;
    let position = &ctx.log_position;
    let at = if position.is_end { None } else { Some(Moment::Offset(position.offset)) };
    let dead_node = if position.is_end { find_doubt(&assessment.cluster, files) } else { None };
    let basis = StepBasis {
        assessment: &assessment,
        premises: &Premises::new(&assessment, files),
        file_caveats: dead_node.as_slice(),
        file_doubt: ctx.input.find_doubts(ctx.state.image().log(), at).doubt(),
        audit_command: "kraftlens audit",
    };
    ask(basis)
}

/// The evidence of the cause with this index, in which each count leads to a list.
fn linked_evidence_rows(diagnosis: &Diagnosis, index: usize, cause: &Cause) -> Vec<Row> {
    let mut rows = Vec::new();
    for (position, consequence) in cause.problem.consequences.iter().enumerate() {
        // A table can be sorted, but it shows the state on the screen, not that before a shutdown.
        let link = match diagnosis.exact_filter(consequence.kind, consequence.partition_count) {
            Some(filter) if diagnosis.shutdown.is_none() => Link::Partitions(filter),
            _ => Link::Counted(index, position),
        };
        rows.push(consequence_row(consequence, &cause.problem).with_link(link));
    }
    rows.extend(evidence_rows(cause));

    if !cause.problem.has_itemized_subjects() {
        return rows;
    }
    let affected = &cause.problem.subjects;
    if affected.count > 1 {
        let text = format!("List all {}.", Thousands(affected.count));
        rows.push(Row::prose("", text).with_link(Link::Affected(index)));
    }
    // Unlike that list, a table has no limit, and can be sorted.
    if let Some(condition) = partition_filter_for(cause.problem.code) {
        let row = Row::prose("", "Open a table of all such partitions, whatever the cause.");
        rows.push(row.with_link(Link::Partitions(condition)));
    }
    rows
}

fn status_of(standing: Standing) -> Status {
    match standing {
        Standing::Healthy => Status::Good,
        Standing::Idle | Standing::InDoubt => Status::Plain,
        Standing::Warning => Status::Warning,
        Standing::Error => Status::Error,
    }
}

/// Says why nodes are marked by a problem in their own files, which need not name them.
fn found_on_row(cause: &Cause, cluster: &Cluster) -> Option<Row> {
    let is_local = matches!(cause.scope, Scope::Files | Scope::Node);
    let nodes = cause.nodes.iter().filter_map(|node| cluster.nodes[*node].id());
    let ids: BTreeSet<i32> = nodes.map(|id| id.0).collect();
    if !is_local || ids.is_empty() {
        return None;
    }
    let nodes = join_with_noun("node", &Vec::from_iter(ids));
    Some(Row::note(&format!("Found on {nodes}")))
}

/// Adds all steps, since those for one problem could lose messages without the others.
fn add_plan(assessment: &Assessment, page: &mut Page) {
    let causes = assessment.diagnosis.causes.iter();
    let heading = match causes.filter(|cause| cause.needs_action()).count() {
        1 => "Next steps:".to_owned(),
        2 => "Next steps for both problems together:".to_owned(),
        count => format!("Next steps for all {count} problems together:"),
    };
    page.blank_line();
    page.line(heading, Tone::Heading);
    page.rows(step_rows(assessment, InstructionOptions::brief(&|_| true)));
}

fn summarize_cause(
    assessment: &Assessment,
    summary: &ClusterSummary,
    (index, cause): (usize, &Cause),
) -> ProblemSummary {
    let Assessment { cluster, plan, .. } = assessment;
    let problem = &cause.problem;
    let title = cause.standalone_title(cluster);
    let mut details = Page::default();
    details.add_cause_heading(assessment, cause);
    let mut rows = linked_evidence_rows(&assessment.diagnosis, index, cause);
    rows.extend(found_on_row(cause, cluster));

    let mut evidence = vec![problem.code.as_str().to_owned()];
    evidence.extend(problem.consequences.iter().map(|it| consequence_row(it, problem).text));
    evidence.extend(evidence_rows(cause).into_iter().map(|row| row.text));

    let needs_plan = cause.needs_action() && !plan.has_only_advice_steps();
    if !needs_plan {
        rows.extend(fix_rows(assessment, index));
    } else if assessment.only_cause_of_loss() == Some(index)
        || assessment.diagnosis.is_only_cause_on_disk(cause)
    {
        // A loss that other problems may have a part in is in the verdict.
        rows.extend(loss_on_start_rows(assessment));
    }
    rows.extend(find_rule(problem.code).map(|rule| Row::note(rule.meaning)));
    let objects = problem.subjects.listed.iter().filter(|subject| !subject.tree_path.is_empty());
    let others = objects
        .take(MAX_SUBJECTS_IN_DETAILS)
        .filter(|object| rows.iter().all(|row| row.link.as_ref() != Some(&object.tree_path)));
    let others = others
        .map(|object| Row::new(&object.name, &object.description).with_link(&object.tree_path))
        .collect();
    details.rows(rows);
    if needs_plan {
        add_plan(assessment, &mut details);
    }
    let shows_advice = needs_plan || plan.has_only_advice_steps();
    if shows_advice && asks_for_backup(assessment, InstructionOptions::brief(&|it| it == index)) {
        details.rows(vec![Row::note(BACKUP_NOTE)]);
    }
    details.blank_line();
    details.rows(others);
    // The banner leaves these out beside an error. They end its page, as in `audit`.
    if problem.severity == Severity::Error
        && let Some(text) = summary.doubts.last_lines(Detail::Overview).not_checked
    {
        details.blank_line();
        details.line(text, Tone::Dim);
    }
    ProblemSummary {
        severity: problem.severity,
        code: problem.code.as_str(),
        message: capitalize(&title),
        evidence,
        details,
    }
}
