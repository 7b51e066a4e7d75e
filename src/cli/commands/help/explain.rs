//! `explain`: what a problem code or an error message of Kafka means.

use crate::base::problem::{Code, Command};
use crate::base::text::{Thousands, distance_if_similar, shell_quote};
use crate::cli::exit_status::{CommandResult, Failure, Outcome, usage_error};
use crate::cli::output::console::{Console, Tone};
use crate::diagnosis::explain::{Explanation, ServerLogMatch, find_server_log_matches};
use crate::diagnosis::rule_runner::{all_codes, find_rule};
use crate::render::formats::json;
use crate::render::formats::rows::DocumentFormat;
use crate::render::{Page, Row};
use crate::source::{STDIN, Storage};
use clap::Args;
use serde::Serialize;
use std::path::Path;

/// Explain a problem code, or an error message of Kafka
///
/// `audit` and `verify` print a code next to each problem. Without an argument, all codes are
/// listed.
///
/// Given one of Kafka's error messages, or - for a server log on standard input, it names the
/// problems that cause such messages, and the command that confirms them on the files. The status
/// is 2 if no message is known.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens explain offline-partition
  kraftlens explain \"Inconsistent snapshot state: there must be a snapshot\"
  kraftlens explain - < server.log")]
pub(crate) struct ExplainArgs {
    /// A problem code, a message of Kafka, or - to read a server log from stdin
    #[arg(value_name = "CODE|TEXT")]
    subject: Vec<String>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DocumentFormat::Text)]
    format: DocumentFormat,
}

impl Explanation {
    fn page(&self) -> Page {
        let mut page = Page::default();
        let tone = Tone::from_severity(self.severity).unwrap_or(Tone::Heading);
        page.line(format!("{}: {}", self.severity, self.title), tone);
        page.blank_line();
        page.line(self.meaning, None);
        let rows = [
            ("Kafka", self.behaviour),
            ("what to do", Some(&*self.advice)),
            ("in Kafka", self.kafka_references),
        ];
        page.paragraph(
            rows.into_iter().filter_map(|(label, text)| Some(Row::new(label, text?))).collect(),
        );
        page
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ExplainDocument {
    /// The messages of Kafka that were recognized: those with the fewest possible causes first,
    /// then the latest.
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<Vec<ServerLogMatch>>,
    rules: Vec<Explanation>,
    #[serde(rename = "reading")]
    file_problems: Vec<Explanation>,
}

impl ExplainDocument {
    fn new(is_selected: impl Fn(&Code) -> bool) -> Self {
        let (rules, file_problems): (Vec<Code>, Vec<Code>) =
            all_codes().filter(is_selected).partition(|code| find_rule(*code).is_some());
        let explain = |codes: Vec<Code>| codes.into_iter().filter_map(Explanation::new).collect();
        Self { messages: None, rules: explain(rules), file_problems: explain(file_problems) }
    }

    fn list_page(&self) -> Page {
        let mut page = Page::default();
        for (heading, all) in [
            ("Problems of the cluster", &self.rules),
            ("Problems of the files", &self.file_problems),
        ] {
            page.blank_line();
            page.line(heading, Tone::Heading);
            let row = |explanation: &Explanation| {
                Row::new(explanation.id, explanation.title)
                    .with_tone(Tone::from_severity(explanation.severity))
            };
            page.rows(all.iter().map(row).collect());
        }
        page
    }
}

/// Each message with its causes. It gives no advice, because what is safe depends on the files.
fn causes_page(messages: &[ServerLogMatch], is_server_log: bool) -> Page {
    let mut page = Page::default();
    let mut explained = Vec::new();
    for message in messages {
        // A fault is often logged in several ways.
        if message.codes.iter().all(|code| explained.contains(code)) {
            continue;
        }
        explained.extend(&message.codes);
        let causes: Vec<Explanation> =
            message.codes.iter().copied().filter_map(Explanation::new).collect();
        let mut rows = Vec::new();
        if is_server_log {
            let times = if message.count > 1 {
                format!(" ({} times)", Thousands(message.count))
            } else {
                String::new()
            };
            rows.push(Row::new(
                format!("line {}", message.last_line),
                format!("{}{times}", message.text),
            ));
        }
        page.blank_line();
        if let [cause] = causes.as_slice() {
            page.line(format!("Likely cause ({}): {}.", cause.id, cause.title), Tone::Heading);
            rows.push(Row::new("means", cause.meaning));
            rows.extend(cause.behaviour.map(|behaviour| Row::new("Kafka", behaviour)));
        } else {
            page.line(format!("This message has {} possible causes.", causes.len()), Tone::Heading);
            rows.extend(causes.iter().map(|cause| Row::new(cause.id, cause.title)));
        }
        let ids: Vec<&str> = causes.iter().map(|cause| cause.id).collect();
        let mut confirm =
            Command::needing_no_cluster(["kraftlens", "audit", "DIR", "--rule", &ids.join(",")]);
        if message.codes.contains(&Code::SERVER_PROPERTIES) {
            confirm.argv.extend(["--server-properties", "FILE"].map(str::to_owned));
        }
        rows.push(Row::command("to confirm", confirm));
        page.rows(rows);
    }
    page.blank_line();
    let advice = "DIR is the node's log directory; add those of the other controllers if you can. \
         The audit says what is safe to do. Until then, delete and format nothing.";
    page.line(advice, Tone::Dim);
    page
}

pub(crate) fn run(args: &ExplainArgs, console: &mut Console<'_>) -> CommandResult {
    // Pasted text may be folded, or not quoted.
    let subject =
        args.subject.iter().flat_map(|word| word.split_whitespace()).collect::<Vec<_>>().join(" ");
    let is_code = subject != STDIN
        && subject.bytes().all(|byte| byte.is_ascii_lowercase() || b"-0123456789".contains(&byte));
    let (document, page) = if args.subject.is_empty() {
        let document = ExplainDocument::new(|_| true);
        let page = document.list_page();
        (document, page)
    } else if is_code {
        check_code_exists(&subject)?;
        let document = ExplainDocument::new(|code| code.as_str() == subject);
        let page = document
            .rules
            .iter()
            .chain(&document.file_problems)
            .map(Explanation::page)
            .next()
            .unwrap_or_default();
        (document, page)
    } else {
        let messages = require_known_messages(&subject)?;
        let page = causes_page(&messages, subject == STDIN);
        let document = ExplainDocument::new(|code| {
            messages.iter().any(|message| message.codes.contains(code))
        });
        (ExplainDocument { messages: Some(messages), ..document }, page)
    };
    match args.format {
        DocumentFormat::Json => json::print(&document, console.out)?,
        DocumentFormat::Text => console.show(&page)?,
    }
    Ok(Outcome::default())
}

/// The known messages in a text or on standard input. Fails if there is none.
fn require_known_messages(subject: &str) -> Result<Vec<ServerLogMatch>, Failure> {
    let found = if subject == STDIN {
        find_server_log_matches(std::io::stdin().lock())
    } else {
        find_server_log_matches(subject.as_bytes())
    };
    let found =
        found.map_err(|error| usage_error(format!("standard input cannot be read: {error}")))?;
    if found.is_empty() {
        return Err(usage_error(match subject {
            STDIN => {
                "the cause is not known: no line is an error that kraftlens knows. `kraftlens \
                 audit DIR` checks the files"
                    .to_owned()
            }
            _ if Storage::Disk.is_file(Path::new(subject)) => format!(
                "give a server log on standard input: kraftlens explain - < {}",
                shell_quote(subject)
            ),
            _ => "this message is not known. Try the whole log (`kraftlens explain - < \
                 server.log`), or check the files with `kraftlens audit DIR`"
                .to_owned(),
        }));
    }
    Ok(found)
}

/// Rejects an unknown problem code.
pub(crate) fn check_code_exists(code: &str) -> Result<(), Failure> {
    let all: Vec<&str> = all_codes().map(Code::as_str).collect();
    if all.contains(&code) {
        return Ok(());
    }
    let nearest =
        all.iter().filter_map(|known| Some((distance_if_similar(code, known)?, known))).min();
    let nearest =
        nearest.map_or_else(String::new, |(_, nearest)| format!("Did you mean {nearest}? "));
    Err(usage_error(format!(
        "no problem has the code {code}. {nearest}`kraftlens explain` lists all"
    )))
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<ExplainDocument>("explain");
}
