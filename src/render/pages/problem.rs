//! A problem as people read it: what is wrong, what follows, what helps.

use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::base::problem::{Code, ConsequenceKind, DataLoss, Problem, Severity};
use crate::base::text::{Thousands, capitalize, counted};
use crate::diagnosis::Cause;
use crate::diagnosis::rule_runner::find_rule;
use crate::log::FileKind;
use crate::plan::Assessment;
use crate::render::{Block, Link, Page, Row, SEVERITY_WIDTH, Tone};
use std::path::Path;

impl Page {
    /// Adds a cause, given by its index, with its consequences. Its fixes follow, unless the plan
    /// puts them in an order. `list` is the command that lists the affected partitions.
    pub(crate) fn add_cause(
        &mut self,
        assessment: &Assessment,
        index: usize,
        list: Option<String>,
    ) {
        let cause = &assessment.diagnosis.causes[index];
        let list = list.map(|command| Row::command("all of them", command));
        let kafka = cause.problem.kafka_behavior.as_ref().map(|kafka| Row::new("Kafka", kafka));
        self.add_cause_block(
            assessment,
            index,
            evidence_rows(cause).into_iter().chain(list).chain(kafka).collect(),
        );
    }

    /// Like [`Page::add_cause`], with all the evidence and the first few symptoms.
    pub(crate) fn add_verbose_cause(&mut self, assessment: &Assessment, index: usize) {
        const MAX_SYMPTOMS: usize = 10;
        let cluster = &assessment.cluster;
        let cause = &assessment.diagnosis.causes[index];
        let dir = match cause.nodes.first() {
            Some(&node) if cluster.nodes.len() == 1 => cluster.nodes[node].log.dir(),
            _ => None,
        };
        let mut rows = verbose_rows(&cause.problem, dir);
        rows.extend(cause.symptoms.iter().take(MAX_SYMPTOMS).map(|symptom| {
            let location_text = if symptom.location == Location::default() {
                String::new()
            } else {
                format!(" ({})", format_relative_location(&symptom.location, dir))
            };
            Row::new(symptom.code.as_str(), format!("{}{location_text}", symptom.summary))
        }));
        rows.extend(Row::and_n_more(
            cause.symptoms.len().saturating_sub(MAX_SYMPTOMS) as u64 + cause.omitted_count,
        ));
        self.add_cause_block(assessment, index, rows);
    }

    fn add_cause_block(&mut self, assessment: &Assessment, index: usize, mut rows: Vec<Row>) {
        let cause = &assessment.diagnosis.causes[index];
        let label = match cause.problem.severity {
            Severity::Error => "ERROR",
            Severity::Warning => "WARN",
            Severity::Info => "INFO",
        };
        let tone = Tone::from_severity(cause.problem.severity);
        let mut title = capitalize(&cause.title(&assessment.cluster));
        if let Some(impact) = &cause.impact {
            title = format!("{title}. {}", impact.trim_end_matches('.'));
        }
        let heading = Row::new(label, title).with_tone(tone);
        self.blocks.push(Block::ProblemHeading(heading, cause.problem.code.as_str()));
        if assessment.plan.has_only_advice_steps() || !cause.needs_action() {
            rows.extend(super::plan::fix_rows(assessment, index));
        }
        self.indented_rows(SEVERITY_WIDTH, rows);
    }
}

const MAX_LISTED_OBJECTS: usize = 3;

/// The consequences and evidence of a cause, the most telling first.
pub(crate) fn evidence_rows(cause: &Cause) -> Vec<Row> {
    /// Enough to see what they have in common.
    const MAX_SYMPTOMS: usize = 2;
    let problem = &cause.problem;
    let dir = problem.location.file.as_deref().and_then(Path::parent);
    let mut rows: Vec<Row> = fact_rows(problem).collect();
    rows.extend(affected_rows(problem, MAX_LISTED_OBJECTS));
    if problem.affected.is_none()
        && problem.location != Location::default()
        && (problem.labeled_facts.is_empty()
            || problem.location.offset.is_some()
            || problem.location.position.is_some())
    {
        // Files in the metadata directory need no path.
        let metadata_dir = dir.filter(|dir| dir.ends_with("__cluster_metadata-0"));
        rows.push(Row::new("at", format_relative_location(&problem.location, metadata_dir)));
    }
    // The same problem on another node is in the title.
    let is_new = |symptom: &&Problem| {
        symptom.affected.is_none() && (symptom.summary != problem.summary || cause.nodes.len() < 2)
    };
    let symptoms: Vec<&Problem> = cause.symptoms.iter().filter(is_new).collect();
    rows.extend(symptoms.iter().take(MAX_SYMPTOMS).map(|symptom| {
        let same = || format!("the same at {}", format_relative_location(&symptom.location, dir));
        Row::new(
            "also",
            if symptom.summary == problem.summary { same() } else { symptom.summary.clone() },
        )
    }));
    rows.extend(Row::and_n_more(
        symptoms.len().saturating_sub(MAX_SYMPTOMS) as u64 + cause.omitted_count,
    ));
    rows
}

/// The detail rows of a problem.
fn verbose_rows(problem: &Problem, dir: Option<&Path>) -> Vec<Row> {
    /// Enough to see the pattern; JSON has more.
    const MAX_OBJECTS_OR_BATCHES: usize = 10;
    let mut rows = affected_rows(problem, MAX_OBJECTS_OR_BATCHES);
    if problem.affected.is_none() && problem.location != Location::default() {
        rows.push(Row::new("at", format_relative_location(&problem.location, dir)));
    }
    let values = [("expected", &problem.expected), ("found", &problem.found)];
    rows.extend(
        values.into_iter().filter_map(|(label, value)| Some(Row::new(label, value.as_ref()?))),
    );
    let others = [("against", &problem.conflict), ("because", &problem.caused_by)];
    rows.extend(others.into_iter().filter_map(|(label, other)| {
        let (other_location, what) = other.as_ref()?;
        Some(Row::new(label, format!("{what} ({})", format_relative_location(other_location, dir))))
    }));
    rows.extend(problem.lost.as_ref().and_then(describe_loss).map(|text| Row::new("lost", text)));
    for (n, batch) in problem.salvageable_batches.iter().take(MAX_OBJECTS_OR_BATCHES).enumerate() {
        let crc = if batch.verified_crc.is_some() { "CRC right" } else { "CRC not checked" };
        let (first, last) = batch.first_and_last_offset;
        let records = counted(Thousands(batch.complete_record_count), "record", "records");
        let text = format!(
            "byte {}: {}, {records}, {crc}, not applied",
            batch.position,
            describe_offsets(first, last)
        );
        rows.push(Row::new(if n == 0 { "readable" } else { "" }, text));
    }
    if let more @ 1.. = problem.salvageable_batches.len().saturating_sub(MAX_OBJECTS_OR_BATCHES) {
        rows.push(Row::new("", format!("and {}", counted(more, "more batch", "more batches"))));
    }
    rows.extend(fact_rows(problem));
    rows.extend(problem.kafka_behavior.as_ref().map(|kafka| Row::new("Kafka", kafka)));
    rows.extend(problem.loads_if_record_skipped.map(|loads| {
        let not = if loads { "" } else { "also " };
        let does = if loads { "loads" } else { "does not load" };
        Row::new("", format!("{not}without this record the rest {does}"))
    }));
    // The general meaning does not apply to a problem that another one caused.
    if problem.caused_by.is_none()
        && let Some(rule) = find_rule(problem.code)
    {
        rows.push(Row::new("means", rule.meaning));
    }
    rows
}

/// The first objects that it is about, each with the record that made it so.
fn affected_rows(problem: &Problem, max: usize) -> Vec<Row> {
    let Some(affected) = &problem.affected else { return Vec::new() };

    let mut rows = Vec::new();
    if !affected.is_described_by_summary {
        for object in affected.first_objects.iter().take(max) {
            let location_text = describe_log_offset(&object.location)
                .map_or_else(String::new, |location_text| format!(" ({location_text})"));
            let text = format!("{}{location_text}", object.description);
            rows.push(Row::new(&*object.name, text).with_link(&*object.tree_path));
        }
    }

    rows.extend(Row::and_n_more(affected.count.saturating_sub(max as u64)));
    rows
}

/// The consequences, as in `offline   1 partition: orders-1`, and then the labeled facts.
fn fact_rows(problem: &Problem) -> impl Iterator<Item = Row> {
    let consequences = problem.consequences.iter().map(|consequence| {
        let count = counted(Thousands(consequence.partition_count), "partition", "partitions");
        let name = match (&consequence.first_partition, consequence.partition_count) {
            (Some(name), 1) => format!(": {name}"),
            (Some(name), _) => format!(", the first is {name}"),
            (None, _) if consequence.kind == ConsequenceKind::UnderMinIsr => {
                ", where writes with acks=all fail".to_owned()
            }
            (None, _) => String::new(),
        };
        let link = consequence_filter(consequence.kind).map(|it| Link::Partitions(it).into());
        Row { link, ..Row::new(consequence.kind.label(), count + &name) }
    });
    consequences.chain(problem.labeled_facts.iter().map(|(label, text)| Row::new(label, text)))
}

/// A filter for the partitions that a problem counts under a consequence. If another problem has
/// the same effect, it also selects the partitions of that one.
fn consequence_filter(kind: ConsequenceKind) -> Option<&'static str> {
    Some(match kind {
        ConsequenceKind::Offline => "offline",
        ConsequenceKind::UnderMinIsr => "underMinIsr and not offline",
        ConsequenceKind::UnderReplicated => "underReplicated and not offline",
        ConsequenceKind::LeaderDown => "leaderNotLive",
        // No column shows these.
        ConsequenceKind::ReplicasBelowMinIsr
        | ConsequenceKind::ReplicaDown
        | ConsequenceKind::Custom(_) => return None,
    })
}

fn describe_loss(loss: &DataLoss) -> Option<String> {
    let parts = [
        loss.record_count.map(|records| counted(Thousands(records), "record", "records")),
        loss.first_and_last_offset.map(|(first, last)| describe_offsets(first, last)),
        loss.bytes.map(|bytes| counted(Thousands(bytes), "byte", "bytes")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// The offset of a record, unless it is in a snapshot, where all records share one.
fn describe_log_offset(location: &Location) -> Option<String> {
    let name = location.file.as_deref().and_then(Path::file_name);
    let in_snapshot = name
        .and_then(|name| FileKind::from_name(&name.to_string_lossy()))
        .is_some_and(FileKind::is_snapshot);
    if in_snapshot {
        return None;
    }

    location.offset.map(|offset| format!("offset {offset}"))
}

/// A place, with its file by its name in the directory.
fn format_relative_location(location: &Location, dir: Option<&Path>) -> String {
    let file = location
        .file
        .as_deref()
        .map(|file| dir.and_then(|dir| file.strip_prefix(dir).ok()).unwrap_or(file));
    Location { file: file.map(Into::into), ..location.clone() }.to_string()
}

fn describe_offsets(first: Offset, last: Offset) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") }
}

/// The filter that selects the partitions of a problem.
pub(crate) fn partition_filter_for(code: Code) -> Option<&'static str> {
    Some(match code {
        Code::OFFLINE_PARTITION => "offline",
        Code::UNDER_REPLICATED_PARTITION => "underReplicated",
        Code::UNDER_MIN_ISR => "underMinIsr",
        Code::AT_MIN_ISR => "atMinIsr",
        _ => return None,
    })
}
