//! `audit --server-log`: whether the files explain what Kafka logged.

mod json;

use crate::base::problem::{Code, Problem, Severity};
use crate::base::text::{join_and, to_sentence};
use crate::diagnosis::explain::{
    CauseAnswer, Certainty, Confirmation, Entries, Incident, LogHistory, LogWitness, LoggedFailure,
    MessageKind, Obstacle, ServerLog, Timing, Zone, describe_span, find_cause_of_incident,
    find_confirming_cause, find_named_setting, may_be_node,
};
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::log_dirs::LogDir;
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::plan::Assessment;
use crate::render::pages::server_log::logged_row;
use crate::render::{Page, Row, Tone};
use json::HistoryEntry;
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use std::path::Path;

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
    /// As `explain` lists them.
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
            Some(LoggedFailure { message: Some(_), .. }) => {
                "The cause of the error in the server log is unknown: not every possible cause \
                 was checked."
            }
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

        let mut answer = Self {
            headline: headline.into(),
            cause: None,
            cluster: None,
            answers: Vec::new(),
            failures: log.failures,
            has_open_failure,
            is_explained: false,
            history,
            incident: None,
        };

        for position in 0..answer.failures.len() {
            if answer.may_lead(position) && answer.try_to_explain(position, clusters) {
                answer.failures[..=position].rotate_right(1);
                break;
            }
        }

        // A start ends the errors that are normal during one, but not those of an earlier outage.
        if answer.failures.iter().all(LoggedFailure::is_harmless)
            && let Some(incident) = answer.history.incidents.first()
        {
            answer.lead_with_incident(incident.clone(), incident.entries[0].clone());
        }
        if let Some((incident, _)) = &answer.incident
            && let Some(Assessment { diagnosis, .. }) = clusters.get(index_of_history)
            && let Some(found) = find_cause_of_incident(incident, diagnosis)
        {
            answer.cause = Some(diagnosis.causes[found].clone());
            answer.cluster = Some(index_of_history);
        }

        answer.examine_first_failure(clusters, lone_files, release, log.user);

        // That is no problem by itself: it is how a volume should be mounted for an audit.
        if let Some(disk) = answer.failures.first().and_then(|it| find_read_only_disk(it, clusters))
        {
            answer.headline = format!(
                "{} is mounted read-only. If Kafka uses the same mount, this explains the error \
                 in the server log.",
                disk.path.display()
            );
        }
        answer
    }

    /// Looks for a cause that only the log and the files together show, and answers for each.
    fn examine_first_failure(
        &mut self,
        clusters: &[Assessment],
        lone_files: &[ServerProperties],
        release: Option<Release>,
        user: Option<(u32, u32)>,
    ) {
        let Some(failure) = self.failures.first() else { return };
        // Otherwise only the plan may say which voters to start.
        let can_all_start =
            clusters.iter().all(|it| it.diagnosis.worst_severity() < Some(Severity::Error));
        let clusters = clusters.iter().map(|assessment| &assessment.cluster);
        let mut witness = LogWitness::new(failure, clusters, lone_files);
        if let Some((Obstacle::NotFound, entries)) = self.find_unexplained(failure)
            && entries.zone != Zone::Unknown
        {
            witness.mark_as_looked_up();
        }

        if let Some((incident, _)) = &self.incident {
            self.answers = witness.answers(&incident.condition().codes());
            return;
        }

        let mut found =
            witness.find_rejected_setting(release).or_else(|| witness.find_unwritable_dir(user?));
        if found.is_none() && can_all_start {
            found = witness.find_missing_leader(&self.history);
        }
        if self.cause.is_none()
            && let Some(problem) = found
        {
            self.headline = explained_headline(&to_sentence(&problem.summary));
            self.cause = Some(Cause::new(problem, Scope::Node, []));
            self.is_explained = true;
        }

        let shown = self.cause.iter().flat_map(Cause::problems).flat_map(codes_of);
        self.answers = witness.answers(&shown.collect::<Vec<_>>());
        if self.cause.is_some() {
            return;
        }

        if self.is_beyond_metadata(failure) {
            self.answers.fill(CauseAnswer::NotChecked);
            self.headline = format!(
                "The metadata does not cover the time of the error in the server log. It covers \
                 {}.",
                self.describe_coverage()
            );
        } else if !self.answers.is_empty()
            && self.answers.iter().all(|answer| *answer == CauseAnswer::NotFound)
        {
            self.headline =
                "The cause of the error in the server log was not found in the files.".to_owned();
        }
    }

    /// Whether a running node or a client logged it at a time of which there are no records.
    fn is_beyond_metadata(&self, failure: &LoggedFailure) -> bool {
        !failure.is_of_startup
            && failure.message.is_some_and(|message| message.codes().next().is_some())
            && !self.history.covered.is_empty()
            && self.history.misses_time_of(failure)
    }

    fn describe_coverage(&self) -> String {
        join_and(self.history.covered.iter().map(|(from, to)| describe_span(*from, *to)))
    }

    /// The newest entries with the message of a failure that no incident explains.
    fn find_unexplained(&self, failure: &LoggedFailure) -> Option<&(Obstacle, Entries)> {
        let all = self.history.unexplained.iter();
        let alike = all.filter(|(_, entries)| entries.failure.has_message_of(failure));
        alike.max_by_key(|(obstacle, entries)| {
            (*obstacle != Obstacle::NoSubject, entries.wall.map(|(_, last)| last))
        })
    }

    /// Looks for what explains a failure. What is still wrong matters more than what is over.
    fn try_to_explain(&mut self, position: usize, clusters: &[Assessment]) -> bool {
        let failure = self.failures[position].clone();
        let mut alike = Vec::new();
        for incident in &self.history.incidents {
            for entries in incident.entries.iter().filter(|it| it.failure.has_message_of(&failure))
            {
                alike.push((incident, entries));
            }
        }

        let last_explained = alike.iter().filter_map(|(_, it)| it.wall).map(|(_, last)| last).max();
        let first = alike.into_iter().min_by_key(|(incident, entries)| {
            (incident.period.until.is_some(), entries.failure.line)
        });
        let first = first.map(|(incident, entries)| (incident.clone(), entries.clone()));
        let is_ongoing = first.as_ref().is_some_and(|(incident, _)| incident.period.is_current());

        // The last state may explain the entries that came after all incidents.
        let mut open_failure = Some(failure.clone());
        if self.history.has_entries_like(&failure) && !failure.is_of_startup {
            let newest = self.find_unexplained(&failure).map(|(_, entries)| entries);
            let later = newest.filter(|it| it.wall.map(|(_, last)| last) >= last_explained);
            open_failure = later.map(|entries| entries.newest.clone());
        }
        if (!is_ongoing || failure.is_of_startup)
            && let Some(open_failure) = open_failure
            && self.try_to_confirm(&open_failure, clusters)
        {
            self.failures[position] = LoggedFailure { timing: failure.timing, ..open_failure };
            return true;
        }

        // An earlier outage does not explain why a node cannot start.
        if failure.is_of_startup {
            return false;
        }
        let Some((incident, entries)) = first else { return false };
        self.lead_with_incident(incident, entries);
        true
    }

    fn lead_with_incident(&mut self, incident: Incident, entries: Entries) {
        let has_other_entries = self.history.incidents.len() + self.history.unexplained.len() > 1
            || self.failures.len() > 1;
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
        if let Some(ending) = incident.describe_ending() {
            verdict += &format!(" It is {ending}.");
        }

        self.headline = format!("{} {verdict}", incident.describe());
        self.is_explained = entries.is_time_known();
        self.incident = Some((incident, entries));
    }

    /// Looks for a problem of the last state or of the files that explains a failure.
    fn try_to_confirm(&mut self, failure: &LoggedFailure, clusters: &[Assessment]) -> bool {
        for (index, Assessment { cluster, diagnosis, .. }) in clusters.iter().enumerate() {
            let Some(Confirmation { index: found, certainty }) =
                find_confirming_cause(failure, cluster, diagnosis, &self.history)
            else {
                continue;
            };

            let cause = &diagnosis.causes[found];
            let sentence = describe_one_of_several_mistakes(cause, failure)
                .unwrap_or_else(|| cause.headline_lines(cluster, diagnosis).join(" "));
            self.headline = match certainty {
                Certainty::Certain => explained_headline(&sentence),
                Certainty::IfCurrent => {
                    format!("{sentence} If the error still occurs, this explains it.")
                }
                Certainty::Possible => {
                    format!("{sentence} This may explain the error in the server log.")
                }
            };
            self.cause = Some(cause.clone());
            self.cluster = Some(index);
            self.is_explained = certainty == Certainty::Certain;
            return true;
        }
        false
    }

    /// Whether a failure comes first if the files confirm it. One that the node got past does not,
    /// and what explains a consequence does not explain the failure before it.
    fn may_lead(&self, position: usize) -> bool {
        use MessageKind::{Failure, General, Harmless, Notice, Peer, Refusal, Waiting, Wrapper};
        if position == 0 {
            return true;
        }
        let failure = &self.failures[position];
        if failure.timing != Timing::Latest {
            return false;
        }

        let kind = |failure: &LoggedFailure| failure.message.map(|known| known.kind);
        let mut earlier = self.failures[..position].iter().map(kind);
        match kind(failure) {
            Some(Failure) => true,
            Some(General | Peer) => earlier.all(|it| it != Some(Failure)),
            Some(Notice | Refusal) => earlier.all(|it| matches!(it, Some(Notice | Refusal))),
            // A node says in several ways that it is waiting.
            Some(Waiting) => earlier.all(|it| matches!(it, Some(Notice | Refusal | Waiting))),
            Some(Harmless | Wrapper) | None => false,
        }
    }

    pub(super) fn add_to_page(&self, clusters: &[Assessment], page: &mut Page) {
        let tone = if self.has_open_failure { Tone::Error } else { Tone::Heading };
        page.line(&self.headline, tone);

        if let Some((incident, entries)) = &self.incident {
            // For a fault of the node itself, the incident is only a part of the story.
            let fault = entries.failure.message.filter(|it| it.kind == MessageKind::Failure);
            page.optional_line(fault.map(|it| it.meaning.to_owned()), None);
            page.add_incident(incident, entries);
            if let Some(message) = fault {
                page.add_possible_causes(message, &[]);
            }
            page.add_other_failures(&self.failures, &entries.failure, &self.history);
        } else if let Some(failure) = self.failures.first() {
            self.add_failure_to_page(failure, clusters, page);
        }
        page.blank_line();
    }

    fn add_failure_to_page(&self, first: &LoggedFailure, clusters: &[Assessment], page: &mut Page) {
        let mut failure = first;
        let mut times = Vec::new();
        if !first.is_of_startup
            && let Some((_, entries)) = self.find_unexplained(first)
        {
            failure = &entries.failure;
            times.extend(logged_row(entries));
        }
        if !self.is_explained && !first.is_of_startup && !self.history.covered.is_empty() {
            times.push(Row::new("Metadata", self.describe_coverage()));
        }

        if let Some(cause) = &self.cause {
            page.add_logged_failure(failure, times);
            // No cluster's page shows it.
            if self.cluster.is_none() && !clusters.is_empty() {
                page.blank_line();
                page.add_lone_problem(&cause.problem, false);
            }
        } else {
            page.optional_line(failure.message.map(|it| it.meaning.to_owned()), None);
            page.add_logged_failure(failure, times);
            if let Some(message) = failure.message {
                page.add_possible_causes(message, &self.answers);
            }
            let help = self.describe_next_step(first, clusters);
            page.paragraph(Vec::from_iter(help.map(|text| Row::prose("help:", text))));
        }
        page.add_other_failures(&self.failures, failure, &self.history);
    }

    /// For a failure that nothing explains.
    fn describe_next_step(
        &self,
        failure: &LoggedFailure,
        clusters: &[Assessment],
    ) -> Option<String> {
        let message = failure.message?;
        if self.is_beyond_metadata(failure) {
            return Some(
                "Add a copy of the metadata that covers that time, and audit again.".into(),
            );
        }
        // The metadata is the same on every node, and it has been searched.
        let was_searched = !failure.is_of_startup && self.find_unexplained(failure).is_some();
        if was_searched || message.codes().next().is_none() {
            return None;
        }

        let may_be_over = message.codes().any(|code| code.has(Property::Transient));
        if may_be_over && !failure.is_of_startup && failure.last_time.is_some() {
            return Some("To see the cluster at the time of the error, audit it with --at.".into());
        }

        let mut nodes = clusters.iter().flat_map(|assessment| &assessment.cluster.nodes);
        // More files do not help with a cause for which there is no check.
        let mut checks =
            message.causes.iter().zip(&self.answers).filter(|(cause, _)| cause.code.is_some());
        let lacks_files = checks.any(|(_, answer)| *answer == CauseAnswer::NotChecked);
        Some(match failure.logged_by {
            _ if !lacks_files => {
                "Check that these are the files that the node had at the time of the error. A \
                 start script or a container can override server.properties."
                    .to_owned()
            }
            Some(id) if !nodes.any(|node| may_be_node(node, id)) => {
                format!(
                    "Add the log directories of node {id}, which wrote this log, and audit again."
                )
            }
            _ => {
                "Check that you passed the files of all nodes, with their server.properties, from \
                 the time of the error. A copy does not show free space or file owners."
                    .to_owned()
            }
        })
    }
}

fn explained_headline(sentence: &str) -> String {
    format!("{sentence} This explains the error in the server log.")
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
