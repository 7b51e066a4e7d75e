//! Whether the files explain what Kafka logged.

mod headline;
mod json;

use crate::base::answer::{Answer, Doubt};
use crate::base::problem::{Code, Problem};
use crate::base::text::to_sentence;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::log_dirs::LogDir;
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::server_log::catalog::MessageKind;
use crate::server_log::causes::{CauseAnswer, Checked, Missing};
use crate::server_log::confirmation::{
    CauseCertainty, find_cause_of_incident, is_about_its_node, is_about_named_object,
};
use crate::server_log::incidents::{Entries, Incident, LogHistory, Sequel};
use crate::server_log::inquiry::{Audited, Inquiry, Reason};
use crate::server_log::reading::{LoggedFailure, NodeRun, ServerLog, Timing};
use crate::server_log::witness::{Status, Witnessed};
use json::HistoryEntry;
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use std::path::Path;

const MAX_RELATED_PROBLEMS: usize = 5;

/// A server log, compared with the files.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ServerLogAnswer {
    /// The first line of the text.
    pub headline: String,
    /// The cause that both the first failure and the files show; null if there is none.
    #[serde(serialize_with = "serialize_problem")]
    #[cfg_attr(test, schemars(with = "Option<Problem>"))]
    pub cause: Option<Cause>,
    /// The index of the cluster that has this cause; null if it takes the log to find it.
    pub cluster: Option<usize>,
    /// For each of the first failure's possible causes, in their order.
    answers: Vec<CauseAnswer>,
    /// For each of those, the input that its check lacks, for people; null if it lacks none.
    needs: Vec<Option<String>>,
    /// What both are made from.
    #[serde(skip)]
    pub checks: Vec<Checked>,
    /// The audit's other problems about what the first failure names. If nothing explains that
    /// failure, also the errors and warnings about its node.
    pub related: Vec<RelatedProblem>,
    /// As `explain` lists them, but the one that this answer is about comes first.
    pub failures: Vec<LoggedFailure>,
    /// The runs of each node, oldest first.
    pub runs: Vec<NodeRun>,
    /// Whether the log ends with a failure, explained or not. An unknown error counts as one
    /// wherever it is, and so does a text that is no log.
    #[serde(rename = "failed")]
    pub has_open_failure: bool,
    /// Whether the first failure is explained, and not only if it is from a certain time or zone.
    #[serde(rename = "explained")]
    pub is_explained: bool,
    #[serde(flatten, serialize_with = "serialize_history")]
    #[cfg_attr(test, schemars(with = "HistoryEntry"))]
    pub history: LogHistory,
    /// The incident that explains the first failure, and which of its entries that is.
    #[serde(skip)]
    pub incident: Option<(Incident, Entries)>,
    /// What to do about the first failure, if no problem says so.
    #[serde(skip)]
    pub next_step: Option<String>,
    /// Whether the headline says what the first failure means.
    #[serde(skip)]
    pub has_meaning_in_headline: bool,
    /// Whether it says that this failure is over.
    #[serde(skip)]
    pub has_end_in_headline: bool,
}

/// A problem that need not explain the failure.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RelatedProblem {
    pub code: Code,
    /// For people.
    pub summary: String,
}

fn serialize_history<S: Serializer>(history: &LogHistory, to: S) -> Result<S::Ok, S::Error> {
    HistoryEntry::new(history).serialize(to)
}

fn serialize_problem<S: Serializer>(cause: &Option<Cause>, to: S) -> Result<S::Ok, S::Error> {
    cause.as_ref().map(|cause| &cause.problem).serialize(to)
}

impl ServerLogAnswer {
    /// `lone_files` were given without a log directory, and `release` with `--release`.
    pub(crate) fn new(
        mut log: ServerLog,
        clusters: &[Audited<'_>],
        lone_files: &[ServerProperties],
        release: Option<Release>,
    ) -> Self {
        // The log is of the cluster whose history explains the most.
        let histories = clusters.iter().map(|it| LogHistory::read(&log, it.cluster));
        let best = histories.enumerate().min_by_key(|(_, it)| Reverse(it.explained_count()));
        let (index_of_history, mut history) = best.unwrap_or_default();

        // Several clusters may each have a node with that ID.
        if clusters.len() > 1 {
            history.sequels.clear();
        }
        end_by_later_starts(&mut log, &history);

        let inquiry = Inquiry { clusters, lone_files, release, user: log.user, history: &history };
        let (position, mut reason) = inquiry.find_lead(&log.failures);

        // A start ends the errors that are normal during one, but not those of an earlier outage.
        if log.failures.iter().all(LoggedFailure::is_harmless)
            && let Some(incident) = history.incidents.first()
        {
            reason = Some(Reason::Incident(incident.clone(), incident.entries[0].clone()));
        }

        let mut answer = Self::from_log(log, &inquiry);
        // What explains this error need not explain one that would otherwise have come first.
        let mut error = "the error in the server log".to_owned();
        if position > 0 {
            answer.failures[..=position].rotate_right(1);
            error = format!("the error at {}", answer.failures[0].line);
        }

        let has_reason = reason.is_some();
        if let Some(reason) = reason {
            answer.lead_with(reason, &inquiry, index_of_history, &error);
        }
        answer.answer_possible_causes(&inquiry);
        answer.find_related_problems(clusters, has_reason);
        if !has_reason {
            answer.lead_without_reason(&inquiry);
        }
        answer.lead_with_read_only_disk(clusters);
        answer.add_sequel(&history);
        answer.add_what_is_open(&inquiry);
        answer.history = history;
        for check in &answer.checks {
            answer.answers.push(check.answer());
            answer.needs.push(match check {
                Checked::Needs(input) => Some(input.to_string()),
                _ => None,
            });
        }
        answer
    }

    fn from_log(log: ServerLog, inquiry: &Inquiry<'_>) -> Self {
        let is_no_log = log.failures.is_empty() && !log.has_log_entries;
        Self {
            headline: headline::of_log(&log),
            cause: None,
            cluster: None,
            answers: Vec::new(),
            needs: Vec::new(),
            checks: Vec::new(),
            related: Vec::new(),
            has_open_failure: is_no_log || log.failures.iter().any(|it| inquiry.is_open(it)),
            failures: log.failures,
            runs: log.runs,
            is_explained: false,
            history: LogHistory::default(),
            incident: None,
            next_step: None,
            has_meaning_in_headline: false,
            has_end_in_headline: false,
        }
    }

    /// `cluster` is the index of the one whose history was read.
    fn lead_with(&mut self, reason: Reason, inquiry: &Inquiry<'_>, cluster: usize, error: &str) {
        match reason {
            Reason::Incident(incident, entries) => {
                // The problem under which the audit reports it, if it is not over.
                if let Some(Audited { diagnosis, .. }) = inquiry.clusters.get(cluster)
                    && let Some(found) = find_cause_of_incident(&incident, diagnosis)
                {
                    self.cause = Some(diagnosis.causes[found].clone());
                    self.cluster = Some(cluster);
                }
                let LogHistory { incidents, unexplained, .. } = inquiry.history;
                let is_only = incidents.len() + unexplained.len() <= 1 && self.failures.len() <= 1;
                self.headline = headline::of_incident(&incident, &entries, is_only);
                self.has_end_in_headline = incident.is_over();
                self.is_explained = entries.is_time_known();
                self.incident = Some((incident, entries));
            }
            Reason::Diagnosed { cluster, confirmation, failure } => {
                let audited = inquiry.clusters[cluster];
                self.headline = headline::of_cause(audited, confirmation, &failure, error);
                self.has_meaning_in_headline = failure.run_ending().is_some();
                self.cause = Some(audited.diagnosis.causes[confirmation.index].clone());
                self.cluster = Some(cluster);
                self.is_explained = confirmation.certainty == CauseCertainty::Certain;
                if let Some(first) = self.failures.first_mut() {
                    let timing = first.timing;
                    *first = failure;
                    first.timing = timing;
                }
            }
            Reason::Witnessed(Witnessed { sentence, problem, status, next_step, assumed_zone }) => {
                self.headline = match status {
                    _ if let Some(zone) = assumed_zone => format!(
                        "{sentence} If the log's times are in {zone}, this explains {error}."
                    ),
                    Status::Holds | Status::Changed => format!("{sentence} This explains {error}."),
                    Status::Over => format!("{sentence} So {error} is over."),
                };
                self.has_end_in_headline = status == Status::Over;
                self.cause = problem.map(|problem| Cause::new(problem, Scope::Node, []));
                self.next_step = next_step.map(str::to_owned);
                self.is_explained = assumed_zone.is_none();
            }
        }
    }

    fn answer_possible_causes(&mut self, inquiry: &Inquiry<'_>) {
        let Some(failure) = self.failures.first() else { return };
        let shown = match &self.incident {
            Some((incident, _)) => incident.codes(),
            None => self.cause.iter().flat_map(Cause::problems).flat_map(codes_of).collect(),
        };
        let incident = self.incident.as_ref().map(|(incident, _)| incident);
        self.checks = inquiry.witness(failure).check_causes(&shown, incident);
    }

    fn find_related_problems(&mut self, clusters: &[Audited<'_>], has_reason: bool) {
        let Some(failure) = self.failures.first() else { return };
        // An incident has its own subjects, and its own time.
        if self.incident.is_some() || !self.has_open_failure {
            return;
        }

        let mut by_object = Vec::new();
        let mut by_node = Vec::new();
        for &Audited { cluster, diagnosis } in clusters {
            for cause in diagnosis.causes.iter().filter(|it| self.cause.as_ref() != Some(it)) {
                if is_about_named_object(cause, failure, cluster) {
                    by_object.push((cause, cluster));
                } else if !has_reason
                    && cause.needs_action()
                    && is_about_its_node(cause, failure, cluster)
                {
                    by_node.push((cause, cluster));
                }
            }
        }

        for (cause, cluster) in by_object.into_iter().chain(by_node).take(MAX_RELATED_PROBLEMS) {
            let summary = to_sentence(&cause.standalone_title(cluster));
            self.related.push(RelatedProblem { code: cause.problem.code, summary });
        }
    }

    /// Says what the first failure means, why nothing in the files explains it, and what to do.
    fn lead_without_reason(&mut self, inquiry: &Inquiry<'_>) {
        let Some(failure) = self.failures.first().filter(|it| !it.is_harmless()) else { return };
        let Some(meaning) = failure.describe_meaning() else { return };
        self.headline = meaning;
        self.has_meaning_in_headline = true;

        if failure.earlier_cause.is_some() {
            self.is_explained = true;
            return;
        }
        // The files are from after the next start, so they say nothing about the error.
        let mut is_over = failure.timing == Timing::BeforeSuccessfulStart;
        if !is_over && inquiry.has_ended(failure) {
            self.headline += " The node has stopped logging this, so it is over.";
            self.has_end_in_headline = true;
            is_over = true;
        }
        if is_over || headline::is_beyond_metadata(failure, inquiry.history) {
            let input =
                if failure.clock_step.is_some() { Missing::EntryTime } else { Missing::Coverage };
            for check in &mut self.checks {
                if !matches!(check, Checked::Undecidable | Checked::Needs(Missing::Files(..))) {
                    *check = Checked::Needs(input.clone());
                }
            }
        }
        if is_over {
            return;
        }

        if let Some(rest) = headline::describe_remaining_causes(failure, &self.checks, inquiry) {
            self.headline += &format!(" {rest}");
        }
        self.next_step = headline::describe_next_step(failure, &self.checks, inquiry);
    }

    /// That is no problem by itself: it is how a volume should be mounted for an audit.
    fn lead_with_read_only_disk(&mut self, clusters: &[Audited<'_>]) {
        let Some(failure) = self.failures.first() else { return };
        let Some(disk) = find_read_only_disk(failure, clusters) else { return };
        self.headline = format!(
            "{} is mounted read-only. If Kafka uses the same mount, this explains the error in \
             the server log.",
            disk.path.display()
        );
        self.has_meaning_in_headline = false;
    }

    /// Says what has ended the first failure.
    fn add_sequel(&mut self, history: &LogHistory) {
        let Some(failure) = self.failures.first() else { return };
        if failure.timing != Timing::BeforeSuccessfulStart || self.incident.is_some() {
            return;
        }
        let sentence = match history.sequels.get(&failure.line) {
            Some(sequel) => sequel.describe(failure),
            None => "The node has started successfully since then.".to_owned(),
        };
        self.headline += &format!(" {sentence}");
        self.has_end_in_headline = true;
    }

    /// The first line must not sound like an all-clear if the audit fails because of the log.
    fn add_what_is_open(&mut self, inquiry: &Inquiry<'_>) {
        if !self.has_end_in_headline {
            return;
        }
        let Some(position) = self.failures.iter().position(|it| inquiry.is_open(it)) else {
            return;
        };
        let sentence = match &self.incident {
            Some((_, entries)) if position == 0 && !entries.is_dated() => {
                headline::of_unknown_time(entries).to_owned()
            }
            _ => headline::of_open_failure(&self.failures[position], position == 0),
        };
        self.headline += &format!(" {sentence}");
    }
}

/// The answer of `explain` about a server log, which needs a known message with known causes.
pub(crate) fn of_failures(failures: &[LoggedFailure]) -> Answer {
    let mut answer = Answer::shown();
    let first_message = failures.first().and_then(|failure| failure.message);
    if first_message.is_none_or(|message| message.causes.is_empty()) {
        answer.add_doubt(Doubt::Undecided);
    }
    answer
}

/// A start or an unregistration in the files ends a failure as a start in the log does.
fn end_by_later_starts(log: &mut ServerLog, history: &LogHistory) {
    let mut stops = Vec::new();
    for failure in &log.failures {
        if let Some(Sequel::Started(..) | Sequel::Unregistered(..)) =
            history.sequels.get(&failure.line)
        {
            stops.push((failure.logged_by, failure.last_time.map(|time| time.wall)));
        }
    }
    if stops.is_empty() {
        return;
    }

    for failure in &mut log.failures {
        // A node logs for a little longer while it shuts down.
        const MAX_SHUTDOWN_MS: i64 = 10_000;
        let is_of_that_run = stops.iter().any(|&(node, stop)| {
            let age = failure.last_time.zip(stop).map(|(time, stop)| time.wall.millis_since(stop));
            node == failure.logged_by && age.is_some_and(|ms| ms <= MAX_SHUTDOWN_MS)
        });
        let needs_own_sequel = failure.unproven_start.is_some() || failure.is_survived_overlap();
        let is_in_order = !needs_own_sequel || history.sequels.contains_key(&failure.line);
        let is_notice = failure.message.is_some_and(|it| it.kind == MessageKind::Notice);
        if is_of_that_run && is_in_order && !is_notice {
            failure.timing = Timing::BeforeSuccessfulStart;
            failure.unproven_start = None;
        }
    }
    log.failures.sort_by_key(|failure| (failure.is_harmless(), failure.timing));
}

fn codes_of(problem: &Problem) -> impl Iterator<Item = Code> {
    problem.consequences.iter().filter_map(|it| it.code()).chain([problem.code])
}

/// The log directory that Kafka found to be read-only, if it is so for this process too.
fn find_read_only_disk<'a>(
    failure: &LoggedFailure,
    clusters: &[Audited<'a>],
) -> Option<&'a LogDir> {
    if failure.message?.id != "read-only-disk" || failure.timing != Timing::Latest {
        return None;
    }
    let logged = Path::new(failure.subjects.path.as_ref()?);
    let mut disks = clusters.iter().flat_map(|audited| audited.cluster.log_dirs());
    disks.find(|disk| {
        disk.volume.is_some_and(|volume| volume.is_read_only)
            && logged.starts_with(disk.storage.canonical(&disk.path))
    })
}
