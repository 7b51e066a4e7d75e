//! `JUnit` XML: one suite per path, one test case per rule and per kind of damage found.

use super::Audited;
use crate::audit::{Parameters, RULES};
use crate::cli::fail_on::FailOn;
use crate::problem::{Code, Problem};
use std::collections::BTreeSet;
use std::fmt::{self, Write as _};
use std::io::{self, Write};

pub(super) fn write(all: &[Audited], parameters: &Parameters, fail_on: FailOn, out: &mut dyn Write) -> io::Result<()> {
    let rules = RULES.iter().map(|rule| Code::Rule(rule.code));
    let rules: Vec<Code> = rules.filter(|code| parameters.wants(*code)).collect();
    writeln!(out, r#"<?xml version="1.0" encoding="UTF-8"?>"#)?;
    writeln!(out, r#"<testsuites name="kraftlens audit">"#)?;
    for audited in all {
        let problems: Vec<Problem> = audited.between.iter().cloned().chain(audited.problems()).collect();
        let read: BTreeSet<Code> = audited.audit.read.counts().map(|count| count.0).collect();
        let (mut cases, mut tests, mut failures) = (String::new(), 0u64, 0u64);
        for code in audited.between.iter().map(|problem| problem.code).chain(read).chain(rules.iter().copied()) {
            let found: Vec<&Problem> = problems.iter().filter(|problem| problem.code == code).collect();
            let failed = found.iter().any(|problem| fail_on.counts(problem.severity));
            tests = tests.saturating_add(1);
            failures = failures.saturating_add(failed.into());
            case(code, &found, failed, &mut cases).map_err(io::Error::other)?;
        }
        let path = audited.path.to_string_lossy();
        writeln!(out, r#"  <testsuite name="{}" tests="{tests}" failures="{failures}">"#, Xml(&path))?;
        writeln!(out, "{cases}  </testsuite>")?;
    }
    writeln!(out, "</testsuites>")
}

fn case(code: Code, found: &[&Problem], failed: bool, out: &mut String) -> fmt::Result {
    let code = code.as_str();
    write!(out, r#"    <testcase name="{code}" classname="kraftlens.audit""#)?;
    let told = found.iter().map(|problem| words(problem)).collect::<Vec<_>>().join("\n");
    match found.first() {
        None => return writeln!(out, "/>"),
        Some(first) if failed => {
            let summary = Xml(&first.summary);
            write!(out, r#"><failure message="{summary}" type="{code}">{}</failure>"#, Xml(&told))?;
        }
        Some(_) => write!(out, "><system-out>{}</system-out>", Xml(&told))?,
    }
    writeln!(out, "</testcase>")
}

/// Text escaped for an XML element or attribute.
struct Xml<'a>(&'a str);

impl fmt::Display for Xml<'_> {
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

fn words(problem: &Problem) -> String {
    let mut lines = vec![format!("{}: {}", problem.severity, problem.summary)];
    if problem.evidence.is_none() {
        lines.push(problem.place.to_string());
    }
    for object in problem.evidence.iter().flat_map(|evidence| &evidence.objects) {
        lines.push(format!("{}: {} ({})", object.object, object.what, object.place));
    }
    for fix in &problem.fixes {
        lines.push(fix.when.map_or_else(|| fix.action.clone(), |when| format!("{when}: {}", fix.action)));
        lines.extend(fix.command.as_ref().map(ToString::to_string));
    }
    lines.join("\n")
}
