//! `audit --server-log`: whether the files explain what Kafka logged.

mod inquiry;
mod json;

use crate::base::problem::{Code, Problem};
use crate::base::text::{join_and, to_sentence};
use crate::diagnosis::explain::{
    CauseAnswer, Certainty, Confirmation, Entries, Incident, LogHistory, LoggedFailure,
    MessageKind, ServerLog, Status, Timing, Witnessed, Zone, describe_span, find_cause_of_incident,
    find_named_setting, is_about_its_node, is_about_named_object,
};
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::log_dirs::LogDir;
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::plan::Assessment;
use crate::render::pages::server_log::logged_row;
use crate::render::{Page, Row, Tone};
use inquiry::{Inquiry, Reason};
use json::HistoryEntry;
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use std::path::Path;

const MAX_RELATED_PROBLEMS: usize = 5;

/// A server log, compared with the files.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct ServerLogAnswer {
    /// The first line of the text.
    pub headline: String,
    /// The cause that both the first failure and the files show; null if there is none.
    #[serde(serialize_with = "serialize_problem")]
    #[cfg_attr(test, schemars(with = "Option<Problem>"))]
    pub cause: Option<Cause>,
    /// The index of the cluster that has this cause; null if it takes the log to find it.
    cluster: Option<usize>,
    /// For each of the first failure's possible causes, in their order.
    answers: Vec<CauseAnswer>,
    /// The audit's other problems about what the first failure names. If nothing explains that
    /// failure, also the errors and warnings about its node.
    related: Vec<RelatedProblem>,
    /// As `explain` lists them, but the one that this answer is about comes first.
    failures: Vec<LoggedFailure>,
    /// Whether the log ends with a failure, explained or not. A text that is no log counts as one.
    #[serde(rename = "failed")]
    pub has_open_failure: bool,
    /// Whether the first failure is explained, and not only if it is from a certain time or zone.
    #[serde(rename = "explained")]
    is_explained: bool,
    #[serde(flatten, serialize_with = "serialize_history")]
    #[cfg_attr(test, schemars(with = "HistoryEntry"))]
    history: LogHistory,
    /// The incident that explains the first failure, and which of its entries that is.
    #[serde(skip)]
    incident: Option<(Incident, Entries)>,
    /// What to do about the first failure, if no problem says so.
    #[serde(skip)]
    next_step: Option<String>,
    /// Whether the headline says what the first failure means.
    #[serde(skip)]
    has_meaning_in_headline: bool,
}

/// A problem that need not explain the failure.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RelatedProblem {
    code: Code,
    /// For people.
    summary: String,
}

fn serialize_history<S: Serializer>(history: &LogHistory, to: S) -> Result<S::Ok, S::Error> {
    HistoryEntry::new(history).serialize(to)
}

fn serialize_problem<S: Serializer>(cause: &Option<Cause>, to: S) -> Result<S::Ok, S::Error> {
    cause.as_ref().map(|cause| &cause.problem).serialize(to)
}

impl ServerLogAnswer {
    /// `lone_files` were given without a log directory, and `release` with `--release`.
    pub(super) fn new(
        log: ServerLog,
        clusters: &[Assessment],
        lone_files: &[ServerProperties],
        release: Option<Release>,
    ) -> Self {
        let headline = match log.failures.first() {
            None if log.has_log_entries => "The server log has no errors and no known warnings.",
            Some(failure) if failure.is_harmless() => {
                "The server log has only errors that a healthy cluster logs too."
            }
            Some(LoggedFailure { message: Some(message), .. }) => message.meaning,
            Some(_) if log.failures.iter().any(|failure| failure.message.is_some()) => {
                "The cause of the error in the server log is unknown: kraftlens does not recognize \
                 its message."
            }
            _ => "The server log was not checked: kraftlens does not recognize its messages.",
        };
        let has_open_failure = match log.failures.first() {
            Some(failure) if failure.is_harmless() => false,
            Some(failure) => failure.timing != Timing::BeforeSuccessfulStart,
            None => !log.has_log_entries,
        };

        // The log is of the cluster whose history explains the most.
        let histories = clusters.iter().map(|it| LogHistory::read(&log, &it.cluster));
        let best = histories.enumerate().min_by_key(|(_, it)| Reverse(it.explained_count()));
        let (index_of_history, history) = best.unwrap_or_default();

        let inquiry = Inquiry { clusters, lone_files, release, user: log.user, history: &history };
        let (position, mut reason) = inquiry.find_lead(&log.failures);

        // A start ends the errors that are normal during one, but not those of an earlier outage.
        if log.failures.iter().all(LoggedFailure::is_harmless)
            && let Some(incident) = history.incidents.first()
        {
            reason = Some(Reason::Incident(incident.clone(), incident.entries[0].clone()));
        }

        let mut answer = Self {
            headline: headline.into(),
            cause: None,
            cluster: None,
            answers: Vec::new(),
            related: Vec::new(),
            failures: log.failures,
            has_open_failure,
            is_explained: false,
            history: LogHistory::default(),
            incident: None,
            next_step: None,
            has_meaning_in_headline: false,
        };

        // What explains this error need not explain one that would otherwise have come first.
        let mut error = "the error in the server log".to_owned();
        if position > 0 {
            answer.failures[..=position].rotate_right(1);
            error = format!("the error at {}", answer.failures[0].line);
        }

        let has_reason = reason.is_some();
        match reason {
            Some(Reason::Incident(incident, entries)) => {
                answer.link_incident(&incident, clusters, index_of_history);
                answer.lead_with_incident(incident, entries, &history);
            }
            Some(Reason::Diagnosed { cluster, confirmation, failure }) => {
                answer.lead_with_cause(&clusters[cluster], confirmation, failure, &error);
                answer.cluster = Some(cluster);
            }
            Some(Reason::Witnessed(witnessed)) => answer.lead_with_witnessed(witnessed, &error),
            None => {}
        }

        answer.answer_possible_causes(&inquiry);
        answer.find_related_problems(clusters, has_reason);
        if !has_reason {
            answer.lead_without_reason(&inquiry);
        }
        answer.history = history;

        // That is no problem by itself: it is how a volume should be mounted for an audit.
        if let Some(disk) = answer.failures.first().and_then(|it| find_read_only_disk(it, clusters))
        {
            answer.headline = format!(
                "{} is mounted read-only. If Kafka uses the same mount, this explains the error \
                 in the server log.",
                disk.path.display()
            );
            answer.has_meaning_in_headline = false;
        }
        answer
    }

    fn answer_possible_causes(&mut self, inquiry: &Inquiry<'_>) {
        let Some(failure) = self.failures.first() else { return };
        let shown = match &self.incident {
            Some((incident, _)) => incident.codes(),
            None => self.cause.iter().flat_map(Cause::problems).flat_map(codes_of).collect(),
        };
        self.answers = inquiry.witness(failure).answers(&shown);
    }

    fn find_related_problems(&mut self, clusters: &[Assessment], has_reason: bool) {
        let Some(failure) = self.failures.first() else { return };
        // An incident has its own subjects, and its own time.
        if self.incident.is_some() || !self.has_open_failure {
            return;
        }

        let mut by_object = Vec::new();
        let mut by_node = Vec::new();
        for Assessment { cluster, diagnosis, .. } in clusters {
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

    /// Says what the first failure means, why nothing explains it, and what to do next.
    fn lead_without_reason(&mut self, inquiry: &Inquiry<'_>) {
        let Some(failure) = self.failures.first() else { return };
        let Some(message) = failure.message else { return };

        let finding = if is_beyond_metadata(failure, inquiry.history) {
            self.answers.fill(CauseAnswer::NotChecked);
            Some(format!(
                "The metadata does not cover the time of the error in the server log. It covers \
                 {}.",
                describe_coverage(inquiry.history)
            ))
        } else {
            describe_remaining_causes(&self.answers).map(str::to_owned)
        };
        if !failure.is_harmless() {
            self.headline = message.meaning.to_owned();
            self.has_meaning_in_headline = true;
            if let Some(finding) = finding {
                self.headline += &format!(" {finding}");
            }
        }
        self.next_step = self.describe_next_step(failure, inquiry);
    }

    /// Finds the problem under which the audit reports an incident that is not over.
    fn link_incident(&mut self, incident: &Incident, clusters: &[Assessment], index: usize) {
        if let Some(Assessment { diagnosis, .. }) = clusters.get(index)
            && let Some(found) = find_cause_of_incident(incident, diagnosis)
        {
            self.cause = Some(diagnosis.causes[found].clone());
            self.cluster = Some(index);
        }
    }

    fn lead_with_incident(&mut self, incident: Incident, entries: Entries, history: &LogHistory) {
        let has_other_entries =
            history.incidents.len() + history.unexplained.len() > 1 || self.failures.len() > 1;
        let mut error = "the error".to_owned();
        if has_other_entries {
            error += &format!(" at {}", entries.failure.line);
        }

        let explains = if incident.has_unknown_start() { "may explain" } else { "explains" };
        let mut verdict = match entries.zone {
            _ if entries.wall.is_none() => {
                format!("If {error} is from that time, this {explains} it.")
            }
            Zone::Assumed(zone) => {
                format!("If the log's times are in {zone}, this {explains} {error}.")
            }
            Zone::Known(_) | Zone::Unknown => format!("This {explains} {error}."),
        };
        if let Some(ending) = incident.ending() {
            verdict += &format!(" {}", ending.sentence());
        }

        self.headline = format!("{} {verdict}", incident.describe());
        self.is_explained = entries.is_time_known();
        self.incident = Some((incident, entries));
    }

    fn lead_with_cause(
        &mut self,
        Assessment { cluster, diagnosis, .. }: &Assessment,
        Confirmation { index, certainty }: Confirmation,
        failure: LoggedFailure,
        error: &str,
    ) {
        let cause = &diagnosis.causes[index];
        let sentence = describe_one_of_several_mistakes(cause, &failure)
            .unwrap_or_else(|| cause.headline_lines(cluster, diagnosis).join(" "));
        self.headline = match certainty {
            Certainty::Certain => format!("{sentence} This explains {error}."),
            Certainty::IfCurrent => {
                format!("{sentence} If the error still occurs, this explains it.")
            }
            Certainty::Possible => format!("{sentence} This may explain {error}."),
        };
        self.cause = Some(cause.clone());
        self.is_explained = certainty == Certainty::Certain;

        if let Some(first) = self.failures.first_mut() {
            *first = LoggedFailure { timing: first.timing, ..failure };
        }
    }

    fn lead_with_witnessed(&mut self, witnessed: Witnessed, error: &str) {
        let Witnessed { sentence, problem, status, next_step } = witnessed;
        self.headline = match status {
            Status::Holds | Status::Changed => format!("{sentence} This explains {error}."),
            Status::Over => format!("{sentence} So {error} is over."),
        };
        self.cause = problem.map(|problem| Cause::new(problem, Scope::Node, []));
        self.next_step = next_step.map(str::to_owned);
        self.is_explained = true;
    }

    pub(super) fn add_to_page(&self, clusters: &[Assessment], is_verbose: bool, page: &mut Page) {
        let tone = if self.has_open_failure { Tone::Error } else { Tone::Heading };
        page.line(&self.headline, tone);

        if let Some((incident, entries)) = &self.incident {
            // For a fault of the node itself, the incident is only a part of the story.
            let fault = entries.failure.message.filter(|it| it.kind == MessageKind::Failure);
            page.optional_line(fault.map(|it| it.meaning.to_owned()), None);
            page.add_incident(incident, entries);
            if let Some(message) = fault {
                page.add_possible_causes(message, &[], is_verbose);
            }
            page.add_other_failures(&self.failures, &entries.failure, &self.history);
        } else if let Some(failure) = self.failures.first() {
            self.add_failure_to_page(failure, clusters, is_verbose, page);
        }
        page.blank_line();
    }

    fn add_failure_to_page(
        &self,
        first: &LoggedFailure,
        clusters: &[Assessment],
        is_verbose: bool,
        page: &mut Page,
    ) {
        let mut failure = first;
        let mut times = Vec::new();
        if !first.is_of_startup
            && let Some((_, entries)) = self.history.find_unexplained(first)
        {
            failure = &entries.failure;
            times.extend(logged_row(entries));
            if entries.subjects.len() > 1 {
                times.push(Row::new("Entries", format!("about {}", join_and(&entries.subjects))));
            }
        }
        if !self.is_explained && !first.is_of_startup && !self.history.covered.is_empty() {
            times.push(Row::new("Metadata", describe_coverage(&self.history)));
        }

        // An error or a warning has its own advice. Otherwise only the catalog has any.
        let needs_catalog = match &self.cause {
            Some(cause) => !cause.needs_action(),
            None => !self.is_explained || self.answers.contains(&CauseAnswer::Confirmed),
        };
        let message = if needs_catalog { failure.message } else { None };
        if let Some(message) = message
            && !self.has_meaning_in_headline
        {
            page.line(message.meaning, None);
        }
        page.add_logged_failure(failure, times);

        let related = self.related.iter();
        let rows = related.map(|it| Row::new("Related", format!("{} ({})", it.summary, it.code)));
        page.paragraph(rows.collect());

        if let Some(message) = message {
            page.add_possible_causes(message, &self.answers, is_verbose);
        }
        page.paragraph(self.next_step.iter().map(|text| Row::prose("help:", text)).collect());

        // No cluster's page shows it.
        if let Some(cause) = &self.cause
            && self.cluster.is_none()
            && !clusters.is_empty()
        {
            page.blank_line();
            page.add_lone_problem(&cause.problem, false);
        }
        page.add_other_failures(&self.failures, failure, &self.history);
    }

    /// For a failure that nothing explains.
    fn describe_next_step(&self, failure: &LoggedFailure, inquiry: &Inquiry<'_>) -> Option<String> {
        let message = failure.message?;
        if is_beyond_metadata(failure, inquiry.history) {
            return Some(
                "Add a copy of the metadata that covers that time, and audit again.".into(),
            );
        }
        // The metadata is the same on every node, and it has been searched.
        let was_searched =
            !failure.is_of_startup && inquiry.history.find_unexplained(failure).is_some();
        if was_searched {
            return None;
        }

        let may_be_over = message.codes().any(|code| code.has(Property::Transient));
        if may_be_over && !failure.is_of_startup && failure.last_time.is_some() {
            return Some("To see the cluster at the time of the error, audit it with --at.".into());
        }

        // More files do not help with a cause for which there is no check.
        let mut has_open_check = false;
        let mut has_sound_settings = false;
        for (cause, answer) in message.causes.iter().zip(&self.answers) {
            has_open_check |= cause.has_check() && *answer == CauseAnswer::NotChecked;
            has_sound_settings |=
                cause.code == Some(Code::SERVER_PROPERTIES) && *answer == CauseAnswer::NotFound;
        }

        let missing = inquiry.witness(failure).describe_missing_files();
        if has_open_check && !missing.is_empty() {
            return Some(format!("Add {}, and audit again.", join_and(missing)));
        }
        if has_sound_settings {
            return Some(
                "Check whether a start script or a container overrides server.properties.".into(),
            );
        }
        None
    }
}

/// What the files leave of the causes of a message that they do not explain. `None` if it has none.
fn describe_remaining_causes(answers: &[CauseAnswer]) -> Option<&'static str> {
    if answers.is_empty() {
        return None;
    }
    Some(match answers.iter().filter(|answer| **answer != CauseAnswer::NotFound).count() {
        0 => "The cause of the error in the server log was not found in the files.",
        1 => "One possible cause remains, but the files do not confirm it.",
        _ => {
            "The cause of the error in the server log is unknown: there are several possibilities."
        }
    })
}

/// Whether a running node or a client logged it at a time of which there are no records.
fn is_beyond_metadata(failure: &LoggedFailure, history: &LogHistory) -> bool {
    !failure.is_of_startup
        && failure.message.is_some_and(|message| message.codes().next().is_some())
        && !history.covered.is_empty()
        && history.misses_time_of(failure)
}

fn describe_coverage(history: &LogHistory) -> String {
    join_and(history.covered.iter().map(|(from, to)| describe_span(*from, *to)))
}

fn codes_of(problem: &Problem) -> impl Iterator<Item = Code> {
    problem.consequences.iter().filter_map(|it| it.code()).chain([problem.code])
}

/// Kafka logs only the first mistake in a file.
fn describe_one_of_several_mistakes(cause: &Cause, failure: &LoggedFailure) -> Option<String> {
    let problem = &cause.problem;
    if problem.code != Code::SERVER_PROPERTIES || problem.subjects.count < 2 {
        return None;
    }
    let mistake = find_named_setting(problem, failure.message?, &failure.subjects)?;
    Some(to_sentence(&mistake.description))
}

/// The log directory that Kafka found to be read-only, if it is so for this process too.
fn find_read_only_disk<'a>(
    failure: &LoggedFailure,
    clusters: &'a [Assessment],
) -> Option<&'a LogDir> {
    if failure.message?.id != "read-only-disk" || failure.timing != Timing::Latest {
        return None;
    }
    let logged = Path::new(failure.subjects.path.as_ref()?);
    let mut disks = clusters.iter().flat_map(|assessment| assessment.cluster.log_dirs());
    disks.find(|disk| {
        disk.volume.is_some_and(|volume| volume.is_read_only)
            && logged.starts_with(disk.storage.canonical(&disk.path))
    })
}
