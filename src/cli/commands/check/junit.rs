//! `JUnit` XML: one suite per cluster, one test case per rule and per other kind of problem found.

use super::CheckReport;
use crate::answers::check::cluster_label;
use crate::base::problem::{Code, Problem, Severity};
use crate::diagnosis::Cause;
use crate::diagnosis::rule_runner::RULES;
use crate::diagnosis::rules::static_configs::{config_mismatch, static_config_drift};
use std::collections::BTreeSet;
use std::fmt::{self, Write as _};
use std::io::{self, Write};

pub(super) fn write(report: &CheckReport<'_>, out: &mut dyn Write) -> io::Result<()> {
    let check = report.request.check();
    let is_wanted = |code: &Code| report.request.wants_code(code.as_str());
    let rules = if check.filter.is_only_for_start { &[] } else { RULES };
    let rules = rules.iter().map(|rule| Code::Rule(rule.code)).filter(is_wanted);

    writeln!(out, r#"<?xml version="1.0" encoding="UTF-8"?>"#)?;
    writeln!(out, r#"<testsuites name="kraftlens audit">"#)?;
    for (assessment, answer) in report.answers_by_cluster() {
        let causes: Vec<&Cause> = answer.selected_causes(assessment).collect();
        let problems = causes.iter().flat_map(|cause| cause.problems());
        let codes: BTreeSet<Code> =
            problems.clone().map(|problem| problem.code).chain(rules.clone()).collect();
        let mut cases = String::new();
        let mut failures = 0;
        for &code in &codes {
            let matching: Vec<&Problem> =
                problems.clone().filter(|problem| problem.code == code).collect();
            let failed = causes
                .iter()
                .any(|cause| cause.problem.code == code && check.counts(cause.problem.severity));
            failures += usize::from(failed);
            write_case(code, &matching, failed, &mut cases).map_err(io::Error::other)?;
        }
        let name = cluster_label(assessment, &report.clusters);
        let tests = codes.len();
        writeln!(
            out,
            r#"  <testsuite name="{}" tests="{tests}" failures="{failures}">"#,
            XmlEscaped(&name)
        )?;
        writeln!(out, "{cases}  </testsuite>")?;
    }
    if report.config_files.is_some() {
        write_config_files(report, out)?;
    }
    if let Some(answer) = report.findings().failed_server_log()
        && check.counts(Severity::Error)
    {
        writeln!(out, r#"  <testsuite name="server log" tests="1" failures="1">"#)?;
        write!(out, r#"    <testcase name="server-log" classname="kraftlens.audit">"#)?;
        writeln!(out, r#"<failure message="{}"/></testcase>"#, XmlEscaped(&answer.headline))?;
        writeln!(out, "  </testsuite>")?;
    }
    write_doubts(report, out)?;
    writeln!(out, "</testsuites>")
}

/// A check that cannot tell must not look green.
fn write_doubts(report: &CheckReport<'_>, out: &mut dyn Write) -> io::Result<()> {
    let Some(reason) = report.judged.describe_unknown() else { return Ok(()) };

    writeln!(out, r#"  <testsuite name="unknown" tests="1" failures="0" errors="1">"#)?;
    write!(out, r#"    <testcase name="cannot-tell" classname="kraftlens.audit">"#)?;
    writeln!(out, r#"<error message="{}"/></testcase>"#, XmlEscaped(reason))?;
    writeln!(out, "  </testsuite>")
}

fn write_config_files(report: &CheckReport<'_>, out: &mut dyn Write) -> io::Result<()> {
    let usual =
        [Code::SERVER_PROPERTIES, config_mismatch::RULE.code(), static_config_drift::RULE.code()];
    let mut codes = BTreeSet::from(usual);
    codes.retain(|code| report.request.wants_code(code.as_str()));
    codes.extend(report.config_file_problems().iter().map(|problem| problem.code));
    let mut cases = String::new();
    let mut failures = 0;
    for &code in &codes {
        let matching: Vec<_> =
            report.config_file_problems().iter().filter(|problem| problem.code == code).collect();
        let failed = matching.iter().any(|it| report.request.check().counts(it.severity));
        failures += usize::from(failed);
        write_case(code, &matching, failed, &mut cases).map_err(io::Error::other)?;
    }
    let tests = codes.len();
    writeln!(out, r#"  <testsuite name="configuration" tests="{tests}" failures="{failures}">"#)?;
    writeln!(out, "{cases}  </testsuite>")
}

fn write_case(code: Code, matching: &[&Problem], failed: bool, out: &mut String) -> fmt::Result {
    let code = code.as_str();
    write!(out, r#"    <testcase name="{code}" classname="kraftlens.audit""#)?;
    let text = matching.iter().map(|problem| describe(problem)).collect::<Vec<_>>().join("\n");
    match matching.first() {
        None => return writeln!(out, "/>"),
        Some(first) if failed => {
            let summary = XmlEscaped(&first.summary);
            write!(
                out,
                r#"><failure message="{summary}" type="{code}">{}</failure>"#,
                XmlEscaped(&text)
            )?;
        }
        Some(_) => write!(out, "><system-out>{}</system-out>", XmlEscaped(&text))?,
    }
    writeln!(out, "</testcase>")
}

/// Text escaped for an XML element or attribute. `quick-xml` would pass on control characters.
struct XmlEscaped<'a>(&'a str);

impl fmt::Display for XmlEscaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for c in self.0.chars() {
            match c {
                '&' => f.write_str("&amp;")?,
                '<' => f.write_str("&lt;")?,
                '>' => f.write_str("&gt;")?,
                '"' => f.write_str("&quot;")?,
                '\n' | '\t' => f.write_char(c)?,
                // XML 1.0 has no way to write these.
                c if c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}') => {
                    f.write_char(char::REPLACEMENT_CHARACTER)?
                }
                // Some are invisible, or turn the text around on a terminal.
                c if !c.is_ascii() && !c.is_alphanumeric() => write!(f, "&#{};", u32::from(c))?,
                c => f.write_char(c)?,
            }
        }
        Ok(())
    }
}

fn describe(problem: &Problem) -> String {
    let mut lines = vec![format!("{}: {}", problem.severity, problem.summary)];
    if !problem.has_itemized_subjects() {
        lines.push(problem.location.to_string());
    }
    for object in problem.subjects.listed.iter().filter(|it| !it.description.is_empty()) {
        lines.push(format!("{}: {} ({})", object.name, object.description, object.location));
    }
    lines.join("\n")
}
