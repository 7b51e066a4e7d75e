//! SARIF 2.1.0: one run per cluster.
//!
//! Written by hand: a few of its many objects are enough here, and the crate for it builds hundreds of types
//! from the schema each time.

use super::Report;
use crate::base::error::Location;
use crate::base::problem::{AffectedObject, Code, Problem, Severity};
use crate::diagnosis::audit::Explanation;
use serde::Serialize;
use std::collections::BTreeSet;
use std::io::{self, Write};

#[derive(Serialize)]
struct SarifLog {
    #[serde(rename = "$schema")]
    schema: &'static str,
    version: &'static str,
    runs: Vec<Run>,
}

#[derive(Serialize)]
struct Run {
    tool: Tool,
    results: Vec<SarifResult>,
}

#[derive(Serialize)]
struct Tool {
    driver: Driver,
}

#[derive(Serialize)]
struct Driver {
    name: &'static str,
    version: &'static str,
    rules: Vec<RuleDescriptor>,
}

/// `reportingDescriptor`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct RuleDescriptor {
    id: &'static str,
    short_description: Message,
    full_description: Message,
    help: Message,
    default_configuration: Configuration,
}

#[derive(Serialize)]
struct Configuration {
    level: &'static str,
}

#[derive(Serialize)]
struct Message {
    text: String,
}

/// `result`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SarifResult {
    rule_id: &'static str,
    level: &'static str,
    message: Message,
    locations: Vec<SarifLocation>,
    /// `occurrenceCount`: all affected objects, including those not listed.
    occurrence_count: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct SarifLocation {
    #[serde(skip_serializing_if = "Option::is_none")]
    physical_location: Option<PhysicalLocation>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    logical_locations: Vec<LogicalLocation>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Message>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PhysicalLocation {
    artifact_location: ArtifactLocation,
    #[serde(skip_serializing_if = "Option::is_none")]
    region: Option<Region>,
}

#[derive(Serialize)]
struct ArtifactLocation {
    uri: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Region {
    byte_offset: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct LogicalLocation {
    name: String,
    fully_qualified_name: String,
}

pub(super) fn write(report: &Report<'_>, out: &mut dyn Write) -> io::Result<()> {
    let log = SarifLog {
        schema: "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json",
        version: "2.1.0",
        runs: report
            .clusters
            .iter()
            .map(|assessment| Run::new(report.selected(assessment).flat_map(|(_, cause)| cause.problems()).collect()))
            .collect(),
    };
    serde_json::to_writer_pretty(&mut *out, &log)?;
    writeln!(out)
}

impl Run {
    fn new(problems: Vec<&Problem>) -> Self {
        let codes: BTreeSet<Code> = problems.iter().map(|problem| problem.code).collect();
        Self {
            tool: Tool {
                driver: Driver {
                    name: "kraftlens",
                    version: env!("CARGO_PKG_VERSION"),
                    rules: codes.into_iter().filter_map(RuleDescriptor::from_code).collect(),
                },
            },
            results: problems.into_iter().map(SarifResult::from_problem).collect(),
        }
    }
}

impl RuleDescriptor {
    fn from_code(code: Code) -> Option<Self> {
        let Explanation { id, title, meaning, advice, severity, .. } = Explanation::new(code)?;
        Some(Self {
            id,
            short_description: message(title),
            full_description: message(meaning),
            help: message(&*advice),
            default_configuration: Configuration { level: level(severity) },
        })
    }
}

impl SarifResult {
    fn from_problem(problem: &Problem) -> Self {
        let evidence = problem.affected.as_ref();
        let objects = evidence.map_or(&[][..], |evidence| &evidence.objects);
        let mut locations: Vec<SarifLocation> = objects.iter().map(SarifLocation::from_object).collect();
        if locations.is_empty() {
            locations.extend(physical(&problem.location).map(|physical| SarifLocation {
                physical_location: Some(physical),
                logical_locations: Vec::new(),
                message: None,
            }));
        }
        Self {
            rule_id: problem.code.as_str(),
            level: level(problem.severity),
            message: message(&problem.summary),
            locations,
            occurrence_count: evidence.map_or(1, |evidence| evidence.count),
        }
    }
}

impl SarifLocation {
    fn from_object(object: &AffectedObject) -> Self {
        Self {
            physical_location: physical(&object.location),
            logical_locations: vec![LogicalLocation {
                name: object.name.clone(),
                fully_qualified_name: object.path.clone(),
            }],
            message: Some(message(&object.description)),
        }
    }
}

fn message(text: impl Into<String>) -> Message {
    Message { text: text.into() }
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "note",
    }
}

fn physical(location: &Location) -> Option<PhysicalLocation> {
    let file = location.file.as_deref()?;
    Some(PhysicalLocation {
        artifact_location: ArtifactLocation { uri: uri(file) },
        region: location.position.map(|position| Region { byte_offset: position.0 }),
    })
}

/// A path as a percent-encoded URI reference (RFC 3986).
fn uri(path: &std::path::Path) -> String {
    let mut uri = String::new();
    for byte in path.as_os_str().as_encoded_bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' | b'/' => {
                uri.push(char::from(*byte));
            }
            other => uri.push_str(&format!("%{other:02X}")),
        }
    }
    uri
}
