//! What the browser needs from the diagnosis, as plain data. No other file of the browser uses the diagnosis.

use super::context::Inputs;
use crate::base::error::Error;
use crate::base::ids::{Offset, Timestamp};
use crate::base::problem::Severity;
use crate::base::text::{capitalize, sentence};
use crate::diagnosis::audit::rule;
use crate::diagnosis::{Cause, DiagnoseOptions, Situation};
use crate::evidence::{Cluster, IncompleteState, Node, collect};
use crate::image::{State, Timeline, TimelinePoint};
use crate::log::LogOptions;
use crate::plan::{Assessment, assess};
use crate::render::{
    Page, Row, Tone, evidence_rows, fix_rows, loss_rows, not_seen_row, partition_filter_for, step_rows,
};
use crate::tui::task::TaskProgress;
use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// The diagnosis of the state on the screen. Texts are raw.
#[derive(Debug)]
pub(crate) struct Health {
    /// The state of the cluster, in a sentence or two.
    pub(crate) verdict: String,
    pub(crate) next_step: Option<String>,
    /// The most urgent first, including those that need no action.
    pub(crate) problems: Vec<ProblemSummary>,
    /// Whether the cluster was shut down, so that offline partitions are expected.
    pub(crate) is_stopped: bool,
    /// Whether the state lacks records that could not be decoded.
    pub(crate) is_incomplete: bool,
}

#[derive(Debug)]
pub(crate) struct ProblemSummary {
    pub(crate) severity: Severity,
    pub(crate) code: &'static str,
    pub(crate) message: String,
    /// Consequences, fixes and affected objects, with links as `Target::from_link` takes them.
    pub(crate) details: Page,
}

/// One node's copy of the metadata.
#[derive(Clone, Debug)]
pub(crate) struct NodeCopy {
    /// The metadata directory.
    pub(crate) path: PathBuf,
    pub(crate) node: Option<i32>,
    pub(crate) cluster: Option<String>,
    /// The offset and time of the last record, or why the copy cannot be read.
    pub(crate) end: Result<(Offset, Timestamp), String>,
}

/// Opens `copy`, or else the newest copy below the paths.
pub(crate) fn open(
    paths: &[PathBuf],
    copy: Option<&Path>,
    options: &LogOptions,
    watch: &TaskProgress,
) -> Result<(TimelinePoint, Inputs), Error> {
    let mut evidence = collect(paths, &[], &LogOptions { at: None, ..options.clone() });
    if evidence.clusters.is_empty() && !evidence.unreadable.is_empty() {
        return Err(evidence.unreadable.remove(0));
    }
    let mut copies = Vec::new();
    for cluster in &evidence.clusters {
        let mut nodes: Vec<_> =
            cluster.nodes.iter().enumerate().filter(|(_, node)| !node.log.files().is_empty()).collect();
        nodes.sort_by_key(|(index, node)| Reverse((*index == cluster.best, node.log_end())));
        copies.extend(nodes.into_iter().map(|(_, node)| NodeCopy::new(node)));
    }
    copies.extend(evidence.unreadable.iter().filter_map(|error| {
        let path = error.location().file.as_deref()?.to_owned();
        Some(NodeCopy { path, node: None, cluster: None, end: Err(error.to_string()) })
    }));
    let newest = copies.first().map(|copy| &copy.path).or(paths.first()).map_or(Path::new(""), PathBuf::as_path);
    let (timeline, stop) = Timeline::open(copy.unwrap_or(newest), options.clone(), watch)?;
    if copies.len() == 1 {
        copies.clear();
    }
    let mut clusters = evidence.clusters.iter();
    let nodes = clusters.find(|cluster| has_copy(cluster, &stop.state)).into_iter().flat_map(|cluster| &cluster.nodes);
    let server_properties = nodes.filter_map(|node| node.config.clone()).collect();
    let timeline = Some(Arc::new(Mutex::new(timeline)));
    Ok((stop, Inputs { paths: paths.to_vec(), copies, server_properties, options: options.clone(), timeline }))
}

/// Whether a state was read from one of a cluster's nodes.
fn has_copy(cluster: &Cluster, state: &State) -> bool {
    cluster.nodes.iter().any(|node| node.log.path() == state.image().log().path())
}

impl NodeCopy {
    fn new(node: &Node) -> Self {
        let last = node.log.batches().rfind(|batch| batch.is_applied());
        let time = last.map_or(Timestamp(-1), |last| last.header().max_timestamp);
        Self {
            path: node.log.path().to_owned(),
            node: node.id().map(|id| id.0),
            cluster: node.cluster_id().map(str::to_owned),
            end: Ok((node.log.end().map_or(Offset(-1), |end| end.plus(-1)), time)),
        }
    }
}

impl Health {
    /// At the end of the log, diagnoses the whole cluster as its files are now. Of an earlier state only the log knows.
    /// None if canceled.
    pub(crate) fn check(state: &State, is_end: bool, input: &Inputs, watch: &TaskProgress) -> Option<Self> {
        let paths = if is_end { input.paths.as_slice() } else { &[] };
        let evidence = collect(paths, &[], &LogOptions { at: None, ..input.options.clone() });
        let single_node = || Cluster::new(vec![Arc::new(Node::from_log(Arc::clone(state.image().log())))]);
        let cluster =
            evidence.clusters.into_iter().find(|cluster| has_copy(cluster, state)).unwrap_or_else(single_node);
        let mut options = DiagnoseOptions::default();
        options.rules.overrides.is_past_state = !is_end;
        let assessment = assess(cluster, &options, watch)?;
        let incomplete = IncompleteState::from_state(state).map(|incomplete| incomplete.summary.join(" "));
        let not_seen_text = || not_seen_row(&assessment).map(|row| format!("Not seen: {}.", row.text));
        Some(Self {
            is_incomplete: incomplete.is_some(),
            verdict: incomplete.unwrap_or_else(|| assessment.headline()),
            next_step: assessment.next_step().or_else(not_seen_text),
            problems: assessment
                .diagnosis
                .causes
                .iter()
                .enumerate()
                .map(|cause| describe(&assessment, cause))
                .collect(),
            is_stopped: matches!(assessment.diagnosis.situation, Situation::Stopped { .. }),
        })
    }

    /// The number of problems of a severity.
    pub(crate) fn count(&self, severity: Severity) -> usize {
        self.problems.iter().filter(|problem| problem.severity == severity).count()
    }
}

fn describe(assessment: &Assessment, (index, cause): (usize, &Cause)) -> ProblemSummary {
    let Assessment { cluster, plan, .. } = assessment;
    let (problem, title) = (&cause.problem, cause.title(cluster));
    let mut details = Page::default();
    details.line(sentence(&title), Tone::from_severity(problem.severity).unwrap_or(Tone::Heading));
    details.blank_line();
    let mut rows = evidence_rows(cause);
    let condition = partition_filter_for(problem.code);
    rows.extend(condition.map(|test| Row::new("all of them", "as a table").with_link(format!("?{test}"))));
    rows.extend(problem.kafka.as_ref().map(|kafka| Row::new("Kafka", kafka)));
    if plan.has_only_fixes() || !cause.needs_action() {
        rows.extend(fix_rows(assessment, index));
    } else {
        rows.extend(loss_rows(assessment));
        rows.extend(step_rows(assessment, &|own| own == index));
    }
    rows.extend(rule(problem.code).map(|rule| Row::new("means", rule.meaning)));
    let objects = problem.affected.iter().flat_map(|evidence| &evidence.objects);
    let others = objects.filter(|object| rows.iter().all(|row| row.link.as_ref() != Some(&object.path)));
    let others = others.map(|object| Row::new(&object.name, &object.description).with_link(&object.path)).collect();
    details.rows(rows);
    details.blank_line();
    details.rows(others);
    ProblemSummary { severity: problem.severity, code: problem.code.as_str(), message: capitalize(&title), details }
}
