//! `explain`: what a problem means.

use super::console::{Console, Tone};
use super::json;
use super::outcome::{Answer, Failure, Outcome, usage};
use crate::audit::{RULES, Rule};
use crate::page::{Page, Row};
use crate::problem::{Code, Severity};
use crate::text::distance;
use clap::{Args, ValueEnum};
use serde::Serialize;
use std::borrow::Cow;

/// Explain a problem: what it means and what to do
///
/// `audit` and `verify` print a code next to each problem. Without CODE, all codes are listed.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens explain
  kraftlens explain offline-partition")]
pub(crate) struct ExplainArgs {
    /// The code of a problem
    code: Option<String>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = ExplainFormat::Text)]
    format: ExplainFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ExplainFormat {
    Text,
    Json,
}

/// A problem, as JSON has it.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Explained {
    id: &'static str,
    severity: Severity,
    title: &'static str,
    meaning: &'static str,
    /// How Kafka behaves; null where the meaning says it.
    behaviour: Option<&'static str>,
    advice: Cow<'static, str>,
    /// Where Kafka defines it; null for file problems.
    kafka: Option<&'static str>,
}

impl Explained {
    fn of_rule(rule: &'static Rule) -> Self {
        Self {
            id: rule.code.id,
            severity: rule.code.severity,
            title: rule.title,
            meaning: rule.meaning,
            behaviour: None,
            advice: rule.advice.into(),
            kafka: Some(rule.kafka),
        }
    }

    fn of_reading(code: Code) -> Option<Self> {
        let help = code.help()?;
        Some(Self {
            id: code.as_str(),
            severity: code.severity(),
            title: code.meaning().trim_end_matches('.'),
            meaning: help.means,
            behaviour: Some(help.kafka),
            advice: help.all_advice().into(),
            kafka: None,
        })
    }

    fn page(&self) -> Page {
        let mut page = Page::default();
        let tone = Tone::of(self.severity).unwrap_or(Tone::Heading);
        page.line(format!("{}: {}", self.severity, self.title), tone);
        page.gap();
        page.line(self.meaning, None);
        page.gap();
        let rows = [("Kafka", self.behaviour), ("what to do", Some(&*self.advice)), ("in Kafka", self.kafka)];
        page.rows(rows.into_iter().filter_map(|(label, words)| Some(Row::new(label, words?))).collect());
        page
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document {
    rules: Vec<Explained>,
    reading: Vec<Explained>,
}

impl Document {
    fn page(&self) -> Page {
        let mut page = Page::default();
        for (heading, all) in [("Problems of the cluster", &self.rules), ("Problems of the files", &self.reading)] {
            page.gap();
            page.line(heading, Tone::Heading);
            let row = |one: &Explained| Row::new(one.id, one.title).toned(Tone::of(one.severity));
            page.rows(all.iter().map(row).collect());
        }
        page
    }
}

pub(crate) fn run(args: &ExplainArgs, console: &mut Console<'_>) -> Answer {
    let wanted = |id: &str| args.code.as_deref().is_none_or(|code| code == id);
    let rules = RULES.iter().map(|rule| Explained::of_rule(rule)).filter(|one| wanted(one.id));
    let reading = Code::ALL.iter().filter_map(|code| Explained::of_reading(*code)).filter(|one| wanted(one.id));
    let document = Document { rules: rules.collect(), reading: reading.collect() };
    if let Some(code) = &args.code {
        check(code)?;
    }
    if args.format == ExplainFormat::Json {
        json::print(&document, console)?;
        return Ok(Outcome::default());
    }
    let only = args.code.as_ref().and_then(|_| document.rules.first().or(document.reading.first()));
    console.show(&only.map_or_else(|| document.page(), Explained::page))?;
    Ok(Outcome::default())
}

/// Rejects an unknown problem code.
pub(crate) fn check(code: &str) -> Result<(), Failure> {
    let rules = RULES.iter().map(|rule| rule.code.id);
    let all: Vec<&str> = rules.chain(Code::ALL.iter().map(|code| code.as_str())).collect();
    if all.contains(&code) {
        return Ok(());
    }
    let near = all.iter().filter_map(|known| Some((distance(code, known)?, known))).min();
    let near = near.map_or_else(String::new, |(_, near)| format!("Did you mean {near}? "));
    Err(usage(format!("no problem has the code {code}. {near}`kraftlens explain` lists all")))
}

#[cfg(test)]
#[test]
fn the_schema_is_that_of_the_types() {
    crate::cli::schemas::held::<Document>("explain");
}
