//! The answer of `audit --server-log`, which comes before that of the audit.

use super::logged_row;
use crate::answers::check::server_log::ServerLogAnswer;
use crate::base::text::join_examples;
use crate::render::{Page, Row};
use crate::server_log::{Checked, LoggedFailure, MessageKind, Timing};

impl ServerLogAnswer {
    /// All that follows the headline. `has_clusters` is false if only config files were passed.
    pub(crate) fn add_to_page(&self, has_clusters: bool, is_verbose: bool, page: &mut Page) {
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
            self.add_failure_to_page(failure, has_clusters, is_verbose, page);
        }
        if self.failures.iter().any(|failure| !failure.is_harmless()) {
            page.add_runs(&self.runs);
        }
        page.add_reveal_hint(&self.failures);
        page.blank_line();
    }

    fn add_failure_to_page(
        &self,
        first: &LoggedFailure,
        has_clusters: bool,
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
                times.push(Row::new(
                    "Entries",
                    format!("about {}", join_examples(&entries.subjects)),
                ));
            }
        }
        if !self.is_explained && !first.is_of_startup && !self.history.covered.is_empty() {
            times.push(Row::new("Metadata", self.history.describe_coverage()));
        }

        // An error or a warning has its own advice. Otherwise only the catalog has any.
        let needs_catalog = match &self.cause {
            // That problem is only the effect of how the runs ended.
            Some(cause) => !cause.needs_action() || failure.run_ending().is_some(),
            None if failure.timing == Timing::BeforeSuccessfulStart => is_verbose,
            None if self.has_end_in_headline && !self.has_open_failure => is_verbose,
            None => !self.is_explained || self.checks.contains(&Checked::Confirmed),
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
            let checks = if failure.run_ending().is_some() { &[][..] } else { &self.checks[..] };
            page.add_possible_causes(message, checks, is_verbose);
        }
        page.paragraph(self.next_step.iter().map(|text| Row::prose("help:", text)).collect());

        // No cluster's page shows it.
        if let Some(cause) = &self.cause
            && self.cluster.is_none()
            && has_clusters
        {
            page.blank_line();
            page.add_lone_problem(&cause.problem, false);
        }
        page.add_other_failures(&self.failures, failure, &self.history);
    }
}
