//! `audit --server-log`: whether the files explain what Kafka logged.

use crate::diagnosis::Cause;
use crate::diagnosis::explain::{
    LoggedFailure, MessageKind, ServerLog, Timing, find_confirming_cause, may_be_node,
};
use crate::evidence::log_dirs::LogDir;
use crate::plan::Assessment;
use crate::render::{Page, Row, Tone};
use serde::Serialize;
use std::path::Path;

/// A server log, compared with the files.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct ServerLogAnswer {
    /// The first line of the text.
    pub headline: String,
    /// The cause that both the first failure and the files show; null if there is none.
    pub cause: Option<Cause>,
    /// The index of the cluster that has this cause.
    cluster: Option<usize>,
    /// As `explain` lists them.
    failures: Vec<LoggedFailure>,
    /// Whether the log ends with a failure, explained or not. A text that is no log counts as one.
    #[serde(rename = "failed")]
    pub has_open_failure: bool,
}

impl ServerLogAnswer {
    pub(super) fn new(log: ServerLog, clusters: &[Assessment]) -> Self {
        let headline = match log.failures.first() {
            None if log.has_log_entries => "The server log has no errors and no known warnings.",
            Some(LoggedFailure { message: Some(_), .. }) => {
                "The files do not explain the error in the server log."
            }
            _ => "The files do not explain the server log: kraftlens does not know its message.",
        };
        let has_open_failure = match log.failures.first() {
            Some(failure) => failure.timing != Timing::BeforeSuccessfulStart,
            None => !log.has_log_entries,
        };
        let mut answer = Self {
            headline: headline.into(),
            cause: None,
            cluster: None,
            failures: log.failures,
            has_open_failure,
        };

        for position in 0..answer.failures.len() {
            if answer.try_to_confirm(position, clusters) || !answer.is_next_as_good(position) {
                break;
            }
        }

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

    /// Makes a failure the first one if the files explain it.
    fn try_to_confirm(&mut self, position: usize, clusters: &[Assessment]) -> bool {
        for (index, Assessment { cluster, diagnosis, .. }) in clusters.iter().enumerate() {
            let Some(found) = find_confirming_cause(&self.failures[position], cluster, diagnosis)
            else {
                continue;
            };
            let cause = &diagnosis.causes[found];
            let sentence = cause.describe(cluster, diagnosis.offline_partition_count());
            self.headline = format!("{sentence} This explains the error in the server log.");
            self.cause = Some(cause.clone());
            self.cluster = Some(index);
            self.failures[..=position].rotate_right(1);
            return true;
        }
        false
    }

    /// A node says in several ways that it is waiting. But what explains a consequence does not
    /// explain the failure before it.
    fn is_next_as_good(&self, position: usize) -> bool {
        self.failures.iter().skip(position).take(2).all(|failure| {
            failure.timing == Timing::Latest
                && failure.message.is_some_and(|known| known.kind == MessageKind::Waiting)
        })
    }

    pub(super) fn add_to_page(&self, clusters: &[Assessment], page: &mut Page) {
        let tone = if self.has_open_failure { Tone::Error } else { Tone::Heading };
        page.line(&self.headline, tone);

        if let Some(failure) = self.failures.first() {
            if self.cause.is_some() {
                page.add_logged_failure(failure);
            } else {
                add_unexplained_failure(failure, clusters, page);
            }
            page.add_other_failures(&self.failures, failure);
        }
        page.blank_line();
    }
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

fn add_unexplained_failure(failure: &LoggedFailure, clusters: &[Assessment], page: &mut Page) {
    if let Some(message) = failure.message {
        page.line(message.meaning, None);
    }
    page.add_logged_failure(failure);

    let Some(message) = failure.message else { return };
    page.add_possible_causes(message, ", not found in these files");

    let mut nodes = clusters.iter().flat_map(|assessment| &assessment.cluster.nodes);
    let next = match failure.logged_by {
        _ if message.codes().next().is_none() => return,
        Some(id) if !nodes.any(|node| may_be_node(node, id)) => {
            format!("Add the log directories of node {id}, which wrote this log, and audit again.")
        }
        _ => "Check that you passed the files of all nodes, with their server.properties, from \
             the time of the error. A copy does not show free space or file owners."
            .to_owned(),
    };
    page.paragraph(vec![Row::prose("help:", next)]);
}
