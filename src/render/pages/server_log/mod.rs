//! The failures of a server log, for `explain` and `audit --server-log`.

mod answer;

use crate::base::ids::Timestamp;
use crate::base::text::{Rfc3339, Thousands, capitalize, counted, join_examples, truncate_end};
use crate::render::{Page, Row, Tone};
use crate::server_log::{
    Checked, Entries, Incident, KnownMessage, LogHistory, LoggedFailure, NodeRun, Obstacle,
    Subjects, Timing, Zone,
};

const MAX_OTHER_FAILURES: usize = 5;
const MAX_OTHER_INCIDENTS: usize = 20;
const MAX_RUN_ROWS: usize = 6;
const MAX_SHORT_QUOTE_COLUMNS: usize = 160;

impl Page {
    /// What Kafka logged, where, and about what. `times` are further rows that say when.
    pub(crate) fn add_logged_failure(&mut self, failure: &LoggedFailure, times: Vec<Row>) {
        let mut rows = vec![Row::new(line_label(failure), quote_with_count(failure))];
        if let Some(context) = &failure.context {
            rows.push(Row::new("Context", truncate_end(context, MAX_SHORT_QUOTE_COLUMNS)));
        }
        if let Some(node) = failure.logged_by {
            rows.push(Row::new("Source", format!("node {node}")));
        }
        let subjects = describe_subjects(&failure.subjects);
        if !subjects.is_empty() && failure.run_ending().is_none() {
            rows.push(Row::new("Subject", subjects.join(", ")));
        }
        rows.extend(times);
        if let Some(start) = failure.unproven_start {
            rows.push(Row::note(&start.describe(failure.line)));
        } else if let Some(step) = failure.clock_step {
            rows.push(Row::note(&step.describe()));
        }
        self.paragraph(rows);
    }

    /// The last runs, if there are several. Those in a row that ended alike share a line.
    pub(crate) fn add_runs(&mut self, runs: &[NodeRun]) {
        if runs.len() < 2 {
            return;
        }
        let is_alike = |one: &NodeRun, next: &NodeRun| {
            one.node == next.node && one.describe_ending() == next.describe_ending()
        };
        let groups = Vec::from_iter(runs.chunk_by(is_alike));
        let shown = &groups[groups.len().saturating_sub(MAX_RUN_ROWS)..];

        self.blank_line();
        let is_complete = shown.len() == groups.len();
        self.line(if is_complete { "Runs" } else { "The last runs" }, Tone::Heading);
        self.rows(shown.iter().filter_map(|group| run_row(group)).collect());
    }

    pub(crate) fn add_reveal_hint(&mut self, failures: &[LoggedFailure]) {
        // Of the other failures, only the unknown ones are quoted.
        let unknown = failures.iter().filter(|failure| failure.message.is_none());
        if failures.first().into_iter().chain(unknown).any(|failure| failure.is_text_hidden) {
            let hint = "Text that may contain a secret was left out. To see it, use --reveal.";
            self.paragraph(vec![Row::note(hint)]);
        }
    }

    /// What a message can mean. `checks` has one entry for each cause, or none without files.
    /// Those that were not found are left out unless `is_verbose`.
    pub(crate) fn add_possible_causes(
        &mut self,
        message: &KnownMessage,
        checks: &[Checked],
        is_verbose: bool,
    ) {
        let mut rows = Vec::new();
        let mut hidden_count = 0_u64;
        for (index, cause) in message.causes.iter().enumerate() {
            let check = checks.get(index);
            if check == Some(&Checked::NotFound) && !is_verbose {
                hidden_count += 1;
                continue;
            }

            let is_sole = message.sole_cause().is_some();
            let is_likely = is_sole || check == Some(&Checked::Confirmed);
            let label = if is_likely { "Likely cause" } else { "Possible cause" };
            let mut remarks = Vec::from_iter(cause.code.map(|code| code.to_string()));
            if !is_sole {
                remarks.extend(check.map(describe_check));
            }
            let mut text = cause.text.clone();
            if !remarks.is_empty() {
                text += &format!(" ({})", remarks.join(", "));
            }
            rows.push(Row::new(label, text));
        }
        if hidden_count > 0 {
            let causes = counted(hidden_count, "cause that was", "causes that were");
            rows.push(Row::note(&format!("Use -v to see {causes} not found in the files.")));
        }
        self.paragraph(rows);
    }

    /// The entries that an incident explains, and the records behind it.
    pub(crate) fn add_incident(&mut self, incident: &Incident, entries: &Entries) {
        let failure = &entries.failure;
        let mut rows = vec![Row::new(line_label(failure), quote_with_count(failure))];
        rows.extend(logged_row(entries));
        for clause in incident.describe_records() {
            rows.push(Row::new("Cause", clause));
        }
        for other in incident.entries.iter().filter(|it| it.failure.line != failure.line) {
            rows.push(failure_row(&other.failure, failure));
        }
        self.paragraph(rows);
    }

    /// One row for each failure but the leading one. `history` has the entries of some messages
    /// sorted by their causes, and these rows replace those of the messages.
    pub(crate) fn add_other_failures(
        &mut self,
        all: &[LoggedFailure],
        leading: &LoggedFailure,
        history: &LogHistory,
    ) {
        let mut rows = incident_rows(history, leading);
        for (obstacle, entries) in &history.unexplained {
            if entries.failure.line != leading.line {
                rows.push(unexplained_row(*obstacle, entries, leading));
            }
        }
        if history.omitted_count > 0 {
            let entries = counted(history.omitted_count, "more entry was", "more entries were");
            rows.push(Row::new("", format!("{entries} not looked up")));
        }

        let mut others = all.iter().filter(|failure| {
            failure.line != leading.line
                && !failure.is_remainder
                && (failure.is_of_startup || !history.has_entries_like(failure))
        });
        for failure in others.by_ref().take(MAX_OTHER_FAILURES) {
            rows.push(failure_row(failure, leading));
        }
        rows.extend(Row::and_n_more(others.count() as u64));
        let remainder: u64 = all.iter().filter(|it| it.is_remainder).map(|it| it.count).sum();
        if remainder > 0 {
            let errors = counted(Thousands(remainder), "further error was", "further errors were");
            rows.push(Row::new("", format!("{errors} only counted")));
        }

        if !rows.is_empty() {
            self.blank_line();
            self.line("Also in the log", Tone::Heading);
            self.rows(rows);
        }
    }
}

fn describe_check(check: &Checked) -> String {
    match check {
        Checked::Confirmed => "confirmed by the files".to_owned(),
        Checked::NotFound => "not found in the files".to_owned(),
        Checked::Needs(input) => format!("needs {input}"),
        Checked::Undecidable => "the files cannot tell".to_owned(),
    }
}

fn run_row(runs: &[NodeRun]) -> Option<Row> {
    let first = runs.first()?;
    let mut parts = Vec::from_iter(first.node.map(|id| format!("node {id}")));
    if runs.len() > 1 {
        parts.push(format!("{} runs", runs.len()));
    }
    if let Some((from, to)) = first.first_time.zip(runs.last()?.last_time) {
        parts.push(describe_wall_span(from, to));
    }
    parts.push(first.describe_ending());
    Some(Row::new(capitalize(&first.line.to_string()), parts.join(", ")))
}

fn failure_row(failure: &LoggedFailure, leading: &LoggedFailure) -> Row {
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
    Row::new(line_label(failure), with_count(&text, failure))
}

fn incident_rows(history: &LogHistory, leading: &LoggedFailure) -> Vec<Row> {
    let mut others = history
        .incidents
        .iter()
        .filter(|incident| incident.entries.iter().all(|it| it.failure.line != leading.line));

    let mut rows = Vec::new();
    for incident in others.by_ref().take(MAX_OTHER_INCIDENTS) {
        let first = &incident.entries[0];
        let count: u64 = incident.entries.iter().map(|it| it.failure.count).sum();
        let mut remarks = vec![counted(count, "entry", "entries")];
        remarks.extend(incident.ending().map(|ending| ending.remark().to_owned()));
        match first.zone {
            _ if first.wall.is_none() => remarks.push("if logged at that time".to_owned()),
            Zone::Assumed(zone) => remarks.push(format!("if logged in {zone}")),
            Zone::Known(_) | Zone::Unknown => {}
        }
        let text = format!("{} ({})", incident.describe(), remarks.join(", "));
        rows.push(Row::new(line_label(&first.failure), text));
    }
    rows.extend(Row::and_n_more(others.count() as u64));
    rows
}

fn unexplained_row(obstacle: Obstacle, entries: &Entries, leading: &LoggedFailure) -> Row {
    let subjects = join_examples(&entries.subjects);
    let reason = match obstacle {
        Obstacle::NotFound => format!("no cause was found for {subjects}"),
        Obstacle::NotCovered => "the metadata does not cover that time".to_owned(),
        Obstacle::NoSubject => "the partition, node or user is not named".to_owned(),
    };
    let mut first = entries.failure.clone();
    first.count = 1;
    let mut row = failure_row(&first, leading);
    row.text += &format!(" ({}, {reason})", counted(entries.failure.count, "entry", "entries"));
    row
}

/// When some entries were logged, in their own time zone.
fn logged_row(entries: &Entries) -> Option<Row> {
    let (first, last) = entries.wall?;
    let mut text = describe_wall_span(first, last);
    text += &match entries.zone {
        Zone::Known(zone) => format!(" ({zone})"),
        Zone::Assumed(zone) => format!(" (assumed to be {zone})"),
        Zone::Unknown => " (time zone unknown; pass it with --time-zone)".to_owned(),
    };
    if let Some(node) = entries.failure.logged_by {
        text += &format!(", by node {node}");
    }
    Some(Row::new("Logged", text))
}

fn describe_wall_span(first: Timestamp, last: Timestamp) -> String {
    let [first, last] = [first, last].map(describe_wall_time);
    let mut text = first.join(" ");
    if last != first {
        let end = if last[0] == first[0] { &last[1..] } else { &last[..] };
        text += &format!(" to {}", end.join(" "));
    }
    text
}

/// The date and the time of day as they were logged, whichever zone other times are shown in.
fn describe_wall_time(wall: Timestamp) -> [String; 2] {
    let text = Rfc3339(wall).to_string();
    [0..10, 11..19].map(|range| text.get(range).unwrap_or_default().to_owned())
}

fn line_label(failure: &LoggedFailure) -> String {
    capitalize(&failure.line.to_string())
}

/// The other entries have the same message, but may be about other nodes or partitions.
fn quote_with_count(failure: &LoggedFailure) -> String {
    if failure.count <= 1 || failure.run_ending().is_some() {
        return with_count(&failure.text, failure);
    }
    let others = counted(Thousands(failure.count - 1), "similar entry", "similar entries");
    format!("{} (and {others})", failure.text)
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
    if let Some(level) = subjects.level {
        names.push(format!("level {level}"));
    }
    names.extend(subjects.config.clone());
    names.extend(subjects.class.clone());
    names.extend(subjects.path.clone());
    names
}
