//! `audit --server-log`: whether the files explain what Kafka logged.

use crate::base::problem::{Code, Problem};
use crate::base::text::to_sentence;
use crate::diagnosis::explain::{
    CauseAnswer, LogWitness, LoggedFailure, MessageKind, ServerLog, Timing, find_confirming_cause,
    find_named_setting, may_be_node,
};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::log_dirs::LogDir;
use crate::kafka::releases::Release;
use crate::log::ServerProperties;
use crate::plan::Assessment;
use crate::render::{Page, Row, Tone};
use serde::{Serialize, Serializer};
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
            Some(LoggedFailure { message: Some(_), .. }) => {
                "The cause of the error in the server log is unknown: not every possible cause \
                 was checked."
            }
            _ => "The server log was not checked: kraftlens does not recognize its messages.",
        };
        let has_open_failure = match log.failures.first() {
            Some(failure) => failure.timing != Timing::BeforeSuccessfulStart,
            None => !log.has_log_entries,
        };
        let mut answer = Self {
            headline: headline.into(),
            cause: None,
            cluster: None,
            answers: Vec::new(),
            failures: log.failures,
            has_open_failure,
        };

        for position in 0..answer.failures.len() {
            if answer.may_lead(position) && answer.try_to_confirm(position, clusters) {
                break;
            }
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
        let clusters = clusters.iter().map(|assessment| &assessment.cluster);
        let witness = LogWitness::new(failure, clusters, lone_files);

        if self.cause.is_none()
            && let Some(problem) = witness
                .find_rejected_setting(release)
                .or_else(|| witness.find_unwritable_dir(user?))
        {
            self.headline = explained_headline(&to_sentence(&problem.summary));
            self.cause = Some(Cause::new(problem, Scope::Node, []));
        }

        let shown = self.cause.iter().flat_map(Cause::problems).flat_map(codes_of);
        self.answers = witness.answers(&shown.collect::<Vec<_>>());
        if self.cause.is_none()
            && !self.answers.is_empty()
            && self.answers.iter().all(|answer| *answer == CauseAnswer::NotFound)
        {
            self.headline =
                "The cause of the error in the server log was not found in the files.".to_owned();
        }
    }

    /// Makes a failure the first one if the files explain it.
    fn try_to_confirm(&mut self, position: usize, clusters: &[Assessment]) -> bool {
        for (index, Assessment { cluster, diagnosis, .. }) in clusters.iter().enumerate() {
            let Some(found) = find_confirming_cause(&self.failures[position], cluster, diagnosis)
            else {
                continue;
            };
            let cause = &diagnosis.causes[found];
            let sentence = describe_one_of_several_mistakes(cause, &self.failures[position])
                .unwrap_or_else(|| cause.headline_lines(cluster, diagnosis).join(" "));
            self.headline = explained_headline(&sentence);
            self.cause = Some(cause.clone());
            self.cluster = Some(index);
            self.failures[..=position].rotate_right(1);
            return true;
        }
        false
    }

    /// Whether a failure comes first if the files confirm it. One that the node got past does not,
    /// and what explains a consequence does not explain the failure before it.
    fn may_lead(&self, position: usize) -> bool {
        use MessageKind::{Failure, General, Notice, Peer, Refusal, Waiting, Wrapper};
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
            Some(Wrapper) | None => false,
        }
    }

    pub(super) fn add_to_page(&self, clusters: &[Assessment], page: &mut Page) {
        let tone = if self.has_open_failure { Tone::Error } else { Tone::Heading };
        page.line(&self.headline, tone);

        if let Some(failure) = self.failures.first() {
            if let Some(cause) = &self.cause {
                page.add_logged_failure(failure);
                // No cluster's page shows it.
                if self.cluster.is_none() && !clusters.is_empty() {
                    page.blank_line();
                    page.add_lone_problem(&cause.problem, false);
                }
            } else {
                add_unexplained_failure(failure, &self.answers, clusters, page);
            }
            page.add_other_failures(&self.failures, failure);
        }
        page.blank_line();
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

fn add_unexplained_failure(
    failure: &LoggedFailure,
    answers: &[CauseAnswer],
    clusters: &[Assessment],
    page: &mut Page,
) {
    if let Some(message) = failure.message {
        page.line(message.meaning, None);
    }
    page.add_logged_failure(failure);

    let Some(message) = failure.message else { return };
    page.add_possible_causes(message, answers);

    let mut nodes = clusters.iter().flat_map(|assessment| &assessment.cluster.nodes);
    // More files do not help with a cause for which there is no check.
    let mut checks = message.causes.iter().zip(answers).filter(|(cause, _)| cause.code.is_some());
    let lacks_files = checks.any(|(_, answer)| *answer == CauseAnswer::NotChecked);
    let next = match failure.logged_by {
        _ if message.codes().next().is_none() => return,
        _ if !lacks_files => {
            "Check that these are the files that the node had at the time of the error. A start \
             script or a container can override server.properties."
                .to_owned()
        }
        Some(id) if !nodes.any(|node| may_be_node(node, id)) => {
            format!("Add the log directories of node {id}, which wrote this log, and audit again.")
        }
        _ => "Check that you passed the files of all nodes, with their server.properties, from \
             the time of the error. A copy does not show free space or file owners."
            .to_owned(),
    };
    page.paragraph(vec![Row::prose("help:", next)]);
}
