//! What the browser needs from the diagnosis, as plain data. No other file of the browser uses the diagnosis.

use super::work::Watch;
use super::world::Input;
use crate::audit::{Audit, Effort, Parameters, rule};
use crate::diagnosis::{Cause, Situation, capital, judged, look, sentence};
use crate::error::{Error, ErrorKind};
use crate::ids::{Offset, Timestamp};
use crate::image::{State, Stop, Timeline};
use crate::log::{Log, Options};
use crate::overview::{Comparison, Incomplete, Report};
use crate::page::{Page, Row, Tone, about, steps, test_for};
use crate::problem::Severity;
use crate::tree::Secrets;
use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// The diagnosis of the state on the screen. Texts are raw.
#[derive(Debug)]
pub(super) struct Health {
    /// The state of the cluster, in a sentence or two.
    pub(super) verdict: String,
    pub(super) next_step: Option<String>,
    /// The most urgent first, including those that need no action.
    pub(super) problems: Vec<Problem>,
    /// Whether the cluster was shut down, so that offline partitions are expected.
    pub(super) is_stopped: bool,
    /// Whether the state lacks records that could not be decoded.
    pub(super) is_incomplete: bool,
    /// Whether all rules ran. The first check of a large state only looks for damage.
    pub(super) is_thorough: bool,
}

#[derive(Debug)]
pub(super) struct Problem {
    pub(super) severity: Severity,
    pub(super) code: &'static str,
    pub(super) message: String,
    /// Consequences, fixes and affected objects, with links as `Target::from_link` takes them.
    pub(super) details: Page,
}

/// One node's copy of the metadata.
#[derive(Clone, Debug)]
pub(super) struct NodeCopy {
    /// The metadata directory.
    pub(super) path: PathBuf,
    pub(super) node: Option<i32>,
    pub(super) cluster: Option<String>,
    /// The offset and time of the last record, or why the copy cannot be read.
    pub(super) end: Result<(Offset, Timestamp), String>,
}

/// Opens `copy`, or else the newest copy below the paths.
pub(super) fn open(
    paths: &[PathBuf],
    copy: Option<&Path>,
    options: &Options,
    watch: &Watch,
) -> Result<(Stop, Input), Error> {
    let opened = |(timeline, stop), copies| {
        let timeline = Some(Arc::new(Mutex::new(timeline)));
        (
            stop,
            Input { paths: paths.to_vec(), copies, server_properties: Vec::new(), options: options.clone(), timeline },
        )
    };
    let dirs = match paths {
        [path] => match Timeline::open(path, options.clone(), watch) {
            Ok(only) => return Ok(opened(only, Vec::new())),
            Err(error) => match error.kind() {
                ErrorKind::SeveralMetadata { folders, .. } => folders.clone(),
                _ => return Err(error),
            },
        },
        _ => paths.to_vec(),
    };
    let whole = Options { at: None, ..options.clone() };
    let mut copies: Vec<_> = dirs.into_iter().map(|dir| read_copy(dir, &whole)).collect();
    copies.sort_by_key(|(epoch, copy)| Reverse((*epoch, copy.end.clone().ok())));
    let copies: Vec<NodeCopy> = copies.into_iter().map(|(_, copy)| copy).collect();
    let path = copy.or(copies.first().map(|copy| &*copy.path)).unwrap_or(Path::new(""));
    Ok(opened(Timeline::open(path, options.clone(), watch)?, copies))
}

/// A copy, and the epoch of its last record.
fn read_copy(path: PathBuf, options: &Options) -> (i32, NodeCopy) {
    let log = match Log::open(&path, options) {
        Ok(log) => log,
        Err(error) => return (-1, NodeCopy { path, node: None, cluster: None, end: Err(error.to_string()) }),
    };
    let meta = log.side_files().meta_properties.as_ref();
    let last = log.batches().rfind(|batch| batch.is_applied()).map(|batch| *batch.header());
    let copy = NodeCopy {
        path,
        node: meta.and_then(|meta| meta.node_id).map(|id| id.0),
        cluster: meta.and_then(|meta| meta.cluster_id.clone()),
        end: Ok((
            log.end().map_or(Offset(-1), |end| end.plus(-1)),
            last.map_or(Timestamp(-1), |last| last.max_timestamp),
        )),
    };
    (last.map_or(-1, |last| last.epoch.0), copy)
}

impl Health {
    /// Diagnoses a state, and at the end of the log also compares the `copies`. Unless `thorough` is set, a very
    /// large state is only checked for damage. None if canceled.
    pub(super) fn check(
        state: &State,
        is_end: bool,
        copies: &[NodeCopy],
        thorough: bool,
        watch: &Watch,
    ) -> Option<Self> {
        let log = state.image().log();
        let mut parameters = Parameters::default();
        parameters.given.earlier = !is_end;
        let effort = if thorough { Effort::Full } else { Effort::First };
        let is_thorough = effort.takes(log);
        let audit = if is_thorough { look(log, &parameters, effort, watch)? } else { Audit::unruled(state.clone()) };
        let diagnosis = Report::of(&audit, log.path(), Secrets::Masked).diagnosis;
        let incomplete = Incomplete::of(state).map(|incomplete| incomplete.summary.join(" "));
        let first_step = diagnosis.problems.first().and_then(|cause| steps(&cause.problem).next());
        let notes = judged(&audit).into_iter().filter(|problem| problem.severity == Severity::Info);
        let notes: Vec<Cause> = notes.map(|problem| Cause { problem, also: Vec::new(), more: 0, offline: 0 }).collect();
        let mut health = Self {
            is_incomplete: incomplete.is_some(),
            verdict: incomplete.unwrap_or_else(|| diagnosis.headline()),
            next_step: first_step.map(|step| match step.label.as_str() {
                "fix" => sentence(&step.words),
                condition => format!("{}: {}.", capital(condition), step.words),
            }),
            problems: diagnosis.problems.iter().chain(&notes).map(describe).collect(),
            is_stopped: matches!(diagnosis.situation, Situation::Stopped { .. }),
            is_thorough,
        };
        if is_end
            && is_thorough
            && let Some(problem) = compare(copies, log.options())
        {
            (health.verdict, health.next_step) = (problem.message.clone(), None);
            health.problems.insert(0, problem);
        }
        Some(health)
    }

    /// The number of problems of a severity.
    pub(super) fn count(&self, severity: Severity) -> usize {
        self.problems.iter().filter(|problem| problem.severity == severity).count()
    }
}

/// The disagreement between copies, if there is one.
fn compare(copies: &[NodeCopy], options: &Options) -> Option<Problem> {
    let logs = copies
        .iter()
        .filter_map(|copy| Some((copy.path.to_string_lossy().into_owned(), Log::open(&copy.path, options).ok()?)));
    let (paths, states): (Vec<_>, Vec<_>) = logs.map(|(path, log)| (path, State::read(Arc::new(log)))).unzip();
    if states.len() < 2 {
        return None;
    }
    let (severity, message) = Comparison::of(&paths, &states, options, false, states.len() < copies.len()).headline();
    let severity = severity.filter(|severity| *severity > Severity::Info)?;
    let mut details = Page::default();
    details.line(&message, Tone::of(severity));
    Some(Problem { severity, code: "compare", message, details })
}

fn describe(cause: &Cause) -> Problem {
    let problem = &cause.problem;
    let mut details = Page::default();
    details.line(cause.sentence(), Tone::of(problem.severity).unwrap_or(Tone::Heading));
    details.gap();
    let mut rows = about(cause);
    let all = test_for(problem.code);
    rows.extend(all.map(|test| Row::new("all of them", "as a table").leading_to(format!("?{test}"))));
    rows.extend(problem.kafka.as_ref().map(|kafka| Row::new("Kafka", kafka)));
    rows.extend(steps(problem));
    rows.extend(rule(problem.code).map(|rule| Row::new("means", rule.meaning)));
    let objects = problem.evidence.iter().flat_map(|evidence| &evidence.objects);
    let others = objects.filter(|object| rows.iter().all(|row| row.leads_to.as_ref() != Some(&object.path)));
    let others = others.map(|object| Row::new(&object.object, &object.what).leading_to(&object.path)).collect();
    details.rows(rows);
    details.gap();
    details.rows(others);
    Problem { severity: problem.severity, code: problem.code.as_str(), message: capital(&problem.summary), details }
}
