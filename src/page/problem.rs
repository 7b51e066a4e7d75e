//! A problem as people read it: what is wrong, what follows, what helps.

use super::{Block, HEAD, Page, Row, Tone};
use crate::audit::rule;
use crate::diagnosis::Cause;
use crate::error::Place;
use crate::ids::Offset;
use crate::log::FileKind;
use crate::plan::Assessment;
use crate::problem::{Code, ConsequenceKind, Lost, Problem, Severity};
use crate::text::{Thousands, capital, counted};
use std::path::Path;

impl Page {
    /// Adds a cause, given by its index, with its consequences. Its fixes follow, unless the plan puts them in an order.
    /// `list` is the command that lists the affected partitions.
    pub fn cause(&mut self, assessment: &Assessment, index: usize, list: Option<String>) {
        let cause = &assessment.diagnosis.causes[index];
        let list = list.map(|command| Row::command("all of them", command));
        let kafka = cause.problem.kafka.as_ref().map(|kafka| Row::new("Kafka", kafka));
        self.cause_rows(assessment, index, about(cause).into_iter().chain(list).chain(kafka).collect());
    }

    /// Like [`Page::cause`], with all the evidence and the first few symptoms.
    pub fn cause_in_full(&mut self, assessment: &Assessment, index: usize) {
        const MAX_SYMPTOMS: usize = 10;
        let (cluster, cause) = (&assessment.cluster, &assessment.diagnosis.causes[index]);
        let dir =
            cause.nodes.first().and_then(|&node| cluster.nodes[node].log.folder()).filter(|_| cluster.nodes.len() == 1);
        let mut rows = details(&cause.problem, dir);
        rows.extend(cause.symptoms.iter().take(MAX_SYMPTOMS).map(|symptom| {
            let at = if symptom.place == Place::default() {
                String::new()
            } else {
                format!(" ({})", place(&symptom.place, dir))
            };
            Row::new(symptom.code.as_str(), format!("{}{at}", symptom.summary))
        }));
        rows.extend(more_row(cause.symptoms.len().saturating_sub(MAX_SYMPTOMS) as u64 + cause.uncounted));
        self.cause_rows(assessment, index, rows);
    }

    fn cause_rows(&mut self, assessment: &Assessment, index: usize, mut rows: Vec<Row>) {
        let cause = &assessment.diagnosis.causes[index];
        self.headed(cause.problem.severity, &cause.title(&assessment.cluster), cause.problem.code.as_str());
        if assessment.plan.has_only_fixes() || !cause.needs_action() {
            rows.extend(super::plan::fix_rows(assessment, index));
        }
        self.indented(HEAD, rows);
    }

    fn headed(&mut self, severity: Severity, summary: &str, name: &'static str) {
        let label = match severity {
            Severity::Error => "ERROR",
            Severity::Warning => "WARN",
            Severity::Info => "INFO",
        };
        let row = Row::new(label, capital(summary)).toned(Tone::of(severity));
        self.blocks.push(Block::Head(row, name));
    }
}

/// How many objects are named.
const NAMED: usize = 3;

fn more_row(count: u64) -> Option<Row> {
    (count > 0).then(|| Row::new("", format!("and {} more", Thousands(count))))
}

fn labeled_details(problem: &Problem) -> impl Iterator<Item = Row> {
    problem.details.iter().map(|(label, text)| Row::new(label, text))
}

/// The consequences and evidence of a cause, the most telling first.
pub fn about(cause: &Cause) -> Vec<Row> {
    /// Enough to see what they have in common.
    const MAX_SYMPTOMS: usize = 2;
    let problem = &cause.problem;
    let mut rows: Vec<Row> = consequences(problem).chain(labeled_details(problem)).collect();
    rows.extend(objects(problem, NAMED));
    if problem.evidence.is_none()
        && problem.place != Place::default()
        && (problem.details.is_empty() || problem.place.offset.is_some())
    {
        // Files in the metadata directory need no path.
        let dir = problem.place.file.as_deref().and_then(Path::parent);
        rows.push(Row::new("at", place(&problem.place, dir.filter(|dir| dir.ends_with("__cluster_metadata-0")))));
    }
    // The same problem on another node is in the title.
    let is_new = |symptom: &&Problem| {
        symptom.evidence.is_none() && (symptom.summary != problem.summary || cause.nodes.len() < 2)
    };
    let symptoms: Vec<&Problem> = cause.symptoms.iter().filter(is_new).collect();
    rows.extend(symptoms.iter().take(MAX_SYMPTOMS).map(|symptom| {
        let same =
            || format!("the same at {}", place(&symptom.place, problem.place.file.as_deref().and_then(Path::parent)));
        Row::new("also", if symptom.summary == problem.summary { same() } else { symptom.summary.clone() })
    }));
    rows.extend(more_row(symptoms.len().saturating_sub(MAX_SYMPTOMS) as u64 + cause.uncounted));
    rows
}

/// The detail rows of a problem.
fn details(problem: &Problem, folder: Option<&Path>) -> Vec<Row> {
    /// Enough to see the pattern; JSON has more.
    const SHOWN: usize = 10;
    let mut rows = objects(problem, SHOWN);
    if problem.evidence.is_none() && problem.place != Place::default() {
        rows.push(Row::new("at", place(&problem.place, folder)));
    }
    let values = [("expected", &problem.expected), ("found", &problem.found)];
    rows.extend(values.into_iter().filter_map(|(label, value)| Some(Row::new(label, value.as_ref()?))));
    let others = [("against", &problem.other), ("because", &problem.because)];
    rows.extend(others.into_iter().filter_map(|(label, other)| {
        let (at, what) = other.as_ref()?;
        Some(Row::new(label, format!("{what} ({})", place(at, folder))))
    }));
    rows.extend(problem.lost.as_ref().and_then(lost).map(|words| Row::new("lost", words)));
    for (n, batch) in problem.offered.iter().take(SHOWN).enumerate() {
        let crc = if batch.crc.is_some() { "CRC right" } else { "CRC not checked" };
        let (first, last) = batch.offsets;
        let records = counted(Thousands(batch.records), "record", "records");
        let words = format!("byte {}: {}, {records}, {crc}, not applied", batch.position, offsets(first, last));
        rows.push(Row::new(if n == 0 { "readable" } else { "" }, words));
    }
    if let more @ 1.. = problem.offered.len().saturating_sub(SHOWN) {
        rows.push(Row::new("", format!("and {}", counted(more, "more batch", "more batches"))));
    }
    rows.extend(consequences(problem).chain(labeled_details(problem)));
    rows.extend(problem.kafka.as_ref().map(|kafka| Row::new("Kafka", kafka)));
    rows.extend(problem.rest_loads.map(|loads| {
        let not = if loads { "" } else { "also " };
        let does = if loads { "loads" } else { "does not load" };
        Row::new("", format!("{not}without this record the rest {does}"))
    }));
    // The general meaning does not apply to a problem that another one caused.
    let rule = rule(problem.code).filter(|_| problem.because.is_none());
    rows.extend(rule.map(|rule| Row::new("means", rule.meaning)));
    rows
}

/// The first objects that it is about, each with the record that made it so.
fn objects(problem: &Problem, most: usize) -> Vec<Row> {
    let Some(found) = &problem.evidence else { return Vec::new() };
    let shown = found.objects.iter().take(most);
    let mut rows: Vec<Row> = shown
        .filter(|_| !found.is_in_summary)
        .map(|object| {
            let at = record(&object.place).map_or_else(String::new, |at| format!(" ({at})"));
            Row::new(&*object.object, format!("{}{at}", object.what)).leading_to(&*object.path)
        })
        .collect();
    if let more @ 1.. = found.count.saturating_sub(most as u64) {
        rows.push(Row::new("", format!("and {} more", Thousands(more))));
    }
    rows
}

/// `offline   1 partition: orders-1`
pub fn consequences(problem: &Problem) -> impl Iterator<Item = Row> {
    problem.consequences.iter().map(|follows| {
        let count = counted(Thousands(follows.partitions), "partition", "partitions");
        let name = match (&follows.first, follows.partitions) {
            (Some(name), 1) => format!(": {name}"),
            (Some(name), _) => format!(", the first is {name}"),
            (None, _) if follows.kind == ConsequenceKind::TooFewInSync => {
                ", where writes with acks=all fail".to_owned()
            }
            (None, _) => String::new(),
        };
        Row::new(follows.kind.label(), count + &name)
    })
}

fn lost(lost: &Lost) -> Option<String> {
    let parts = [
        lost.records.map(|records| counted(Thousands(records), "record", "records")),
        lost.offsets.map(|(first, last)| offsets(first, last)),
        lost.bytes.map(|bytes| counted(Thousands(bytes), "byte", "bytes")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// Where a record is, in few words: its offset, or the snapshot that it is in.
fn record(place: &Place) -> Option<String> {
    let name = place.file.as_deref().and_then(Path::file_name);
    let name = name.map(|name| name.to_string_lossy());
    match name {
        Some(name) if FileKind::of_name(&name).is_some_and(FileKind::is_checkpoint) => Some(format!("in {name}")),
        _ => place.offset.map(|offset| format!("offset {offset}")),
    }
}

/// A place, with its file by its name in the directory.
fn place(place: &Place, folder: Option<&Path>) -> String {
    let mut place = place.clone();
    if let Some(file) = &place.file {
        let below = folder.and_then(|folder| file.strip_prefix(folder).ok());
        place.file = Some(below.unwrap_or(file).into());
    }
    place.to_string()
}

fn offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") }
}

/// The filter that selects the partitions of a problem.
pub fn test_for(code: Code) -> Option<&'static str> {
    Some(match code {
        Code::OFFLINE_PARTITION => "offline",
        Code::UNDER_REPLICATED_PARTITION => "underReplicated",
        Code::UNDER_MIN_ISR => "underMinIsr",
        Code::AT_MIN_ISR => "atMinIsr",
        Code::REASSIGNED_PARTITION => "reassigning",
        _ => return None,
    })
}
