//! The failures of a server log, for `explain` and `audit --server-log`.

use crate::base::problem::Code;
use crate::base::text::{Thousands, truncate_end};
use crate::diagnosis::explain::{CauseAnswer, KnownMessage, LoggedFailure, Subjects, Timing};
use crate::render::{Page, Row, Tone};

const MAX_OTHER_FAILURES: usize = 5;
const MAX_SHORT_QUOTE_COLUMNS: usize = 160;

impl Page {
    /// What Kafka logged, where, and about what.
    pub(crate) fn add_logged_failure(&mut self, failure: &LoggedFailure) {
        let mut rows = vec![Row::new(line_label(failure), with_count(&failure.text, failure))];
        if let Some(context) = &failure.context {
            rows.push(Row::new("Context", truncate_end(context, MAX_SHORT_QUOTE_COLUMNS)));
        }
        if let Some(node) = failure.logged_by {
            rows.push(Row::new("Source", format!("node {node}")));
        }
        let subjects = describe_subjects(&failure.subjects);
        if !subjects.is_empty() {
            rows.push(Row::new("Subject", subjects.join(", ")));
        }
        if failure.timing == Timing::BeforeSuccessfulStart {
            rows.push(Row::note("The node has started successfully since then."));
        }
        self.paragraph(rows);
    }

    /// What a message can mean. `answers` has one entry for each cause, or none without files.
    pub(crate) fn add_possible_causes(&mut self, message: &KnownMessage, answers: &[CauseAnswer]) {
        let mut rows = Vec::new();
        for (index, cause) in message.causes.iter().enumerate() {
            let is_confirmed = answers.get(index) == Some(&CauseAnswer::Confirmed);
            let label = if is_confirmed { "Likely cause" } else { "Possible cause" };
            let answer = answers.get(index).map(|answer| match answer {
                CauseAnswer::Confirmed => "confirmed by the files",
                CauseAnswer::NotFound => "not found in the files",
                CauseAnswer::NotChecked => "not checked",
            });
            let remarks: Vec<&str> =
                cause.code.map(Code::as_str).into_iter().chain(answer).collect();
            let mut text = cause.text.clone();
            if !remarks.is_empty() {
                text += &format!(" ({})", remarks.join(", "));
            }
            rows.push(Row::new(label, text));
        }
        self.paragraph(rows);
    }

    /// One row for each failure but the leading one.
    pub(crate) fn add_other_failures(&mut self, all: &[LoggedFailure], leading: &LoggedFailure) {
        let mut others = all.iter().filter(|failure| !std::ptr::eq(*failure, leading));
        let mut rows = Vec::new();
        for failure in others.by_ref().take(MAX_OTHER_FAILURES) {
            let mut text = match failure.message {
                Some(message) => message.meaning.to_owned(),
                None => truncate_end(&failure.text, MAX_SHORT_QUOTE_COLUMNS),
            };
            if let Some(node) = failure.logged_by
                && failure.logged_by != leading.logged_by
            {
                text = format!("Node {node}: {text}");
            }
            if failure.timing == Timing::BeforeSuccessfulStart {
                text.push_str(" The node has started since.");
            }
            rows.push(Row::new(line_label(failure), with_count(&text, failure)));
        }
        rows.extend(Row::and_n_more(others.count() as u64));

        if !rows.is_empty() {
            self.blank_line();
            self.line("Also in the log", Tone::Heading);
            self.rows(rows);
        }
    }
}

fn line_label(failure: &LoggedFailure) -> String {
    format!("Line {}", failure.line)
}

fn with_count(text: &str, failure: &LoggedFailure) -> String {
    match failure.count {
        1 => text.to_owned(),
        count => format!("{text} ({} times)", Thousands(count)),
    }
}

fn describe_subjects(subjects: &Subjects) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(node) = subjects.node {
        names.push(format!("node {node}"));
    }
    if let Some(topic) = &subjects.topic {
        names.push(match subjects.partition {
            Some(index) => format!("partition {topic}-{index}"),
            None => format!("topic {topic}"),
        });
    }
    if let Some(offset) = subjects.offset {
        names.push(format!("offset {offset}"));
    }
    names.extend(subjects.config.clone());
    names.extend(subjects.path.clone());
    names
}
