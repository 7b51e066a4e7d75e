//! SARIF 2.1.0: one run per cluster.

use super::Report;
use crate::base::error::Location;
use crate::base::problem::{Code, Problem, Severity};
use crate::diagnosis::audit::Explanation;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{self, Write};

pub(super) fn write(report: &Report<'_>, out: &mut dyn Write) -> io::Result<()> {
    let runs = report.clusters.iter().map(|assessment| {
        let problems = report.selected_causes(assessment).flat_map(|(_, cause)| cause.problems());
        let codes: BTreeSet<Code> = problems.clone().map(|problem| problem.code).collect();
        let rules: Value = codes.into_iter().filter_map(Explanation::new).map(reporting_descriptor).collect();
        json!({
            "tool": {"driver": {"name": "kraftlens", "version": env!("CARGO_PKG_VERSION"), "rules": rules}},
            "results": problems.map(result).collect::<Value>(),
        })
    });
    let schema = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";
    writeln!(out, "{:#}", json!({"$schema": schema, "version": "2.1.0", "runs": runs.collect::<Value>()}))
}

fn reporting_descriptor(Explanation { id, title, meaning, advice, severity, .. }: Explanation) -> Value {
    json!({
        "id": id,
        "shortDescription": {"text": title},
        "fullDescription": {"text": meaning},
        "help": {"text": advice},
        "defaultConfiguration": {"level": level(severity)},
    })
}

fn result(problem: &Problem) -> Value {
    let objects = problem.affected.iter().flat_map(|affected| &affected.objects).map(|object| {
        let mut location = physical_location(&object.location).unwrap_or_default();
        location["logicalLocations"] = json!([{"name": object.name, "fullyQualifiedName": object.path}]);
        location["message"] = json!({"text": object.description});
        location
    });
    let mut locations: Vec<Value> = objects.collect();
    if locations.is_empty() {
        locations.extend(physical_location(&problem.location));
    }
    json!({
        "ruleId": problem.code.as_str(),
        "level": level(problem.severity),
        "message": {"text": problem.summary},
        "locations": locations,
        // All affected objects, including those that are not listed.
        "occurrenceCount": problem.affected.as_ref().map_or(1, |affected| affected.count),
    })
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "note",
    }
}

fn physical_location(location: &Location) -> Option<Value> {
    let mut physical = json!({"artifactLocation": {"uri": uri(location.file.as_deref()?)}});
    if let Some(position) = location.position {
        physical["region"] = json!({"byteOffset": position.0});
    }
    Some(json!({"physicalLocation": physical}))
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
