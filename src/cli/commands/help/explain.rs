//! `explain`: what a problem code or an error message of Kafka means.

use crate::answers::check::server_log::of_failures;
use crate::base::answer::Answer;
use crate::base::error::Error;
use crate::base::problem::{Code, Command};
use crate::base::text::{capitalize, distance_if_similar};
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::{Console, Tone};
use crate::diagnosis::explanation::Explanation;
use crate::diagnosis::rule_runner::{all_codes, find_rule};
use crate::diff::RiskCode;
use crate::query::tree::Secrets;
use crate::render::formats::json;
use crate::render::formats::rows::DocumentFormat;
use crate::render::{Page, Row};
use crate::server_log::{
    LogHistory, LogLine, LoggedFailure, NodeRun, Purpose, ServerLog, ServerLogReader, Timing,
};
use crate::source::{STDIN, Storage, open_stdin, open_stream};
use clap::Args;
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::bufread::MultiGzDecoder;
use serde::Serialize;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

const BUFFER_BYTES: usize = 128 << 10;

/// Explain a problem code or a Kafka error message
///
/// Given a code from `audit` or `verify`, describes that problem. Without an argument, lists all
/// codes.
///
/// Given a Kafka error message or a server log, explains the failure and lists its possible causes.
/// Exits with 2 if it does not recognize the error. To look for the cause in the files, run
/// `kraftlens audit PATH --server-log FILE`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens explain offline-partition
  kraftlens explain \"Inconsistent snapshot state: there must be a snapshot\"
  kraftlens explain server.log
  kubectl logs --previous kafka-0 | kraftlens explain -")]
pub(crate) struct ExplainArgs {
    /// A problem code, a Kafka error message, a server log, or - for stdin
    #[arg(value_name = "CODE|TEXT|FILE")]
    subject: Vec<String>,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = DocumentFormat::Text)]
    format: DocumentFormat,
}

impl Explanation {
    fn page(&self) -> Page {
        let mut page = Page::default();
        page.line(format!("{}: {}", self.id, self.title), Tone::Heading);
        page.blank_line();
        page.line(self.meaning, None);
        let mut rows = Vec::from_iter(self.behaviour.map(Row::note));
        for step in self.advice.lines() {
            rows.push(Row::prose("help:", step));
        }
        if let Some(references) = self.kafka_references {
            rows.push(Row::note(&format!("In Kafka, see {references}")));
        }
        page.paragraph(rows);
        page
    }
}

/// A risk code of `diff`.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct RiskExplanation {
    #[serde(rename = "code")]
    id: &'static str,
    /// high, medium or low.
    level: &'static str,
    /// Why such a change matters.
    reason: &'static str,
    /// What a comparison of two states cannot show; null if there is nothing to say.
    limitation: Option<&'static str>,
}

impl RiskExplanation {
    fn new(code: RiskCode) -> Self {
        Self {
            id: code.name(),
            level: code.level().name(),
            reason: code.reason(),
            limitation: code.limitation(),
        }
    }

    fn add_to_page(&self, page: &mut Page) {
        let Self { id, level, reason, limitation } = self;
        page.blank_line();
        page.line(format!("{level} risk in `diff`: {reason}"), Tone::Heading);

        let mut rows = Vec::from_iter(limitation.map(Row::note));
        let help = format!(
            "To fail on such a change, add `--fail-on {id}`. To accept it, add `--ignore {id}`."
        );
        rows.push(Row::prose("help:", help));
        page.paragraph(rows);
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ExplainDocument {
    /// The failures in Kafka's text. The first is the one to look at.
    #[serde(skip_serializing_if = "Option::is_none")]
    failures: Option<Vec<LoggedFailure>>,
    /// The runs of each node in a server log, oldest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    runs: Option<Vec<NodeRun>>,
    rules: Vec<Explanation>,
    #[serde(rename = "reading")]
    file_problems: Vec<Explanation>,
    risks: Vec<RiskExplanation>,
}

impl ExplainDocument {
    fn new(is_selected: impl Fn(&Code) -> bool) -> Self {
        let (rules, file_problems): (Vec<Code>, Vec<Code>) =
            all_codes().filter(is_selected).partition(|code| find_rule(*code).is_some());
        let explain = |codes: Vec<Code>| codes.into_iter().filter_map(Explanation::new).collect();
        Self {
            failures: None,
            runs: None,
            rules: explain(rules),
            file_problems: explain(file_problems),
            risks: Vec::new(),
        }
    }

    fn list_page(&self) -> Page {
        let mut page = Page::default();
        for (heading, all) in [
            ("Problems in the cluster", &self.rules),
            ("Problems in the files", &self.file_problems),
        ] {
            page.blank_line();
            page.line(heading, Tone::Heading);
            let row = |explanation: &Explanation| Row::new(explanation.id, explanation.title);
            page.rows(all.iter().map(row).collect());
        }
        page.blank_line();
        page.line("Risks in a diff", Tone::Heading);
        page.rows(
            self.risks.iter().map(|risk| Row::new(risk.id, capitalize(risk.reason))).collect(),
        );
        page
    }
}

/// The first failure with its causes. It orders no start, because what is safe depends on the
/// files.
fn failures_page(log: &ServerLog, file: &str) -> Page {
    let mut page = Page::default();
    let Some(first) = log.failures.first() else { return page };

    let unknown = "kraftlens does not know this error. Its innermost cause is below.";
    let mut headline = first.describe_meaning().unwrap_or_else(|| unknown.to_owned());
    if first.timing == Timing::BeforeSuccessfulStart {
        headline += " The node has started successfully since then.";
    }
    page.line(headline, Tone::Heading);
    page.add_logged_failure(first, Vec::new());
    if let Some(message) = first.message
        && first.earlier_cause.is_none()
    {
        page.add_possible_causes(message, &[], false);
    }
    page.add_other_failures(&log.failures, first, &LogHistory::default());
    page.add_runs(&log.runs);
    page.add_reveal_hint(&log.failures);

    if first.message.is_none_or(|it| it.codes().next().is_some() || !it.effects.is_empty()) {
        let audit =
            Command::needing_no_cluster(["kraftlens", "audit", "DIR", "--server-log", file]);
        page.paragraph(vec![Row::command("next", audit)]);
        page.blank_line();
        let advice = "DIR is the node's log directory. Add the other nodes and --server-properties \
             if you can. Do not delete or format anything until the audit has shown what is \
             safe.";
        page.line(advice, Tone::Dim);
    }
    page
}

pub(crate) fn run(args: &ExplainArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let is_file = |word: &String| Storage::Disk.is_file(Path::new(word));
    if args.subject.len() > 1 && args.subject.iter().all(is_file) {
        return Err(usage_error(
            "explain reads one log. For several, oldest first, run `cat FILE... | kraftlens \
             explain -`",
        ));
    }

    // Pasted text may not be quoted.
    let subject = args.subject.join(" ");
    let subject = subject.trim();
    let code = all_codes().find(|code| code.as_str() == subject);

    let risk = RiskCode::ALL.into_iter().find(|risk| risk.name() == subject);

    let mut answer = Answer::shown();
    let mut document;
    let mut page;
    if args.subject.is_empty() {
        document = ExplainDocument::new(|_| true);
        document.risks = RiskCode::ALL.map(RiskExplanation::new).into();
        page = document.list_page();
    } else if code.is_some() || risk.is_some() {
        // Some names are both a problem and a risk.
        document = ExplainDocument::new(|code| code.as_str() == subject);
        page = code.and_then(Explanation::new).map(|it| it.page()).unwrap_or_default();
        if let Some(risk) = risk.map(RiskExplanation::new) {
            risk.add_to_page(&mut page);
            document.risks.push(risk);
        }
    } else {
        let is_file = Storage::Disk.size(Path::new(subject)).is_some();
        let log = require_failures(subject, is_file, ctx.flags.secrets_mode())?;
        page = failures_page(&log, if is_file { subject } else { "FILE" });
        let ServerLog { failures, runs, .. } = log;
        answer = of_failures(&failures);

        let messages = failures.iter().filter_map(|failure| failure.message);
        let codes: Vec<Code> = messages.flat_map(|message| message.codes()).collect();
        document = ExplainDocument::new(|code| codes.contains(code));
        document.failures = Some(failures);
        document.runs = Some(runs);
    }

    match args.format {
        DocumentFormat::Json => json::print(&document, console.out)?,
        DocumentFormat::Text => console.show(&page)?,
    }
    Ok(answer)
}

/// The failures in a file, on standard input or in the text itself. Fails if there is none.
fn require_failures(subject: &str, is_file: bool, secrets: Secrets) -> Result<ServerLog, Failure> {
    let is_one_word = !subject.contains(char::is_whitespace);
    let is_path = is_one_word && (subject.contains('/') || subject.ends_with(".log"));
    let log = if is_file || is_path || subject == STDIN {
        let (log, _) = read_server_logs(&[subject.into()], secrets, Purpose::Explain)?;
        log
    } else {
        if subject.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-')) {
            let risks = RiskCode::ALL.map(RiskCode::name);
            check_code_is_among(subject, all_codes().map(Code::as_str).chain(risks).collect())?;
        }
        let mut log = read_text(subject, secrets)?;
        // Healthy nodes log some error codes too, so those are known only as clients print them.
        if log.failures.is_empty() && is_one_word {
            log = read_text(&format!("Error: {subject}"), secrets)?;
            log.failures.retain(|failure| failure.message.is_some());
        }
        log
    };

    if !log.failures.is_empty() {
        return Ok(log);
    }
    if !log.has_log_entries {
        return Err(usage_error(
            "this message is not known. Try the whole log (`kraftlens explain server.log`), or \
             check the files with `kraftlens audit DIR`",
        ));
    }
    let contents = log.describe_absence_of_failures();
    Err(usage_error(format!(
        "this log has {contents}. To check the files, run `kraftlens audit DIR`"
    )))
}

fn read_text(text: &str, secrets: Secrets) -> Result<ServerLog, Failure> {
    let mut reader = ServerLogReader::new(secrets, Purpose::Explain);
    let added = reader.add(text.as_bytes(), LogLine::default());
    added.map_err(|reason| usage_error(format!("cannot read this text: {reason}")))?;
    Ok(reader.finish())
}

/// Reads files, or standard input for `-`. They may be gzipped, as rotated logs are. Also returns
/// an error for each empty one that was skipped, and fails if all are empty.
pub(crate) fn read_server_logs(
    paths: &[PathBuf],
    secrets: Secrets,
    purpose: Purpose,
) -> Result<(ServerLog, Vec<Error>), Error> {
    let mut reader = ServerLogReader::new(secrets, purpose);
    let mut skipped = Vec::new();
    for (start, path) in order_logs(paths) {
        let to_error = |error: io::Error| match error.kind() {
            io::ErrorKind::NotADirectory => {
                let reason = "a server log cannot be read inside an archive; unpack it first";
                Error::io(io::Error::other(reason), path)
            }
            _ => Error::io(error, path),
        };

        if let Some(mut text) = open_server_log(path).map_err(to_error)? {
            // A crash leaves zeros in a real log too, so they matter only if nothing else is there.
            let has_zeros = text.fill_buf().map_err(to_error)?.contains(&0);
            if !reader.add(text, start).map_err(to_error)? && has_zeros {
                let reason = "it is not text in UTF-8, nor in UTF-16 with a byte order mark";
                return Err(to_error(io::Error::other(reason)));
            }
        } else {
            let reason = "it is empty; for a pod that has restarted, try `kubectl logs --previous`";
            skipped.push(Error::io(io::Error::other(reason), path));
        }
    }

    if !skipped.is_empty() && skipped.len() == paths.len() {
        return Err(skipped.remove(0));
    }
    Ok((reader.finish(), skipped))
}

/// Line 0 of each log, with rotated logs first. Their own order is left to their times, because
/// Log4j 2 numbers them from the oldest, and logrotate from the newest.
fn order_logs(paths: &[PathBuf]) -> Vec<(LogLine, &PathBuf)> {
    let mut logs = Vec::new();
    for (number, path) in (1..).zip(paths) {
        let log = (paths.len() > 1).then_some(number);
        let current = paths.iter().position(|current| is_rotation_of(path, current));
        logs.push((LogLine { log, number: 0, rotated_from: current.map(|index| index + 1) }, path));
    }
    logs.sort_by_key(|(start, _)| start.rotated_from.is_none());
    logs
}

/// `server.log.1` and `server.log.2027-01-05-02.gz` are rotations of `server.log` beside them.
fn is_rotation_of(path: &Path, current: &Path) -> bool {
    if current.extension().is_none_or(|extension| extension != "log") {
        return false;
    }
    let absolute = |path: &Path| Some(std::path::absolute(path).ok()?.to_str()?.to_owned());
    let Some((path, current)) = absolute(path).zip(absolute(current)) else { return false };
    let stamp = path.strip_prefix(&current).and_then(|suffix| suffix.strip_prefix(['.', '-']));
    stamp.is_some_and(|stamp| stamp.starts_with(|first: char| first.is_ascii_digit()))
}

/// `None` if it is empty.
fn open_server_log(path: &Path) -> io::Result<Option<Box<dyn BufRead>>> {
    let file = if path == Path::new(STDIN) { open_stdin() } else { open_stream(path) }?;
    let mut input: Box<dyn BufRead> = Box::new(BufReader::new(file));
    if input.fill_buf()?.starts_with(&[0x1f, 0x8b]) {
        input = Box::new(BufReader::new(MultiGzDecoder::new(input)));
    }

    match input.fill_buf()? {
        [] => return Ok(None),
        [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [b'P', b'K', 3, 4, ..] => {
            return Err(io::Error::other("it is compressed; unpack it first"));
        }
        _ => {}
    }

    // PowerShell redirects output as UTF-16, with a byte order mark.
    let text = DecodeReaderBytesBuilder::new().strip_bom(true).build(input);
    Ok(Some(Box::new(BufReader::with_capacity(BUFFER_BYTES, text))))
}

/// Rejects an unknown problem code.
pub(crate) fn check_code_exists(code: &str) -> Result<(), Failure> {
    check_code_is_among(code, all_codes().map(Code::as_str).collect())
}

fn check_code_is_among(code: &str, all: Vec<&str>) -> Result<(), Failure> {
    if all.contains(&code) {
        return Ok(());
    }
    let nearest =
        all.iter().filter_map(|known| Some((distance_if_similar(code, known)?, known))).min();
    let nearest =
        nearest.map_or_else(String::new, |(_, nearest)| format!("Did you mean {nearest}? "));
    Err(usage_error(format!(
        "no problem has the code {code}. {nearest}To list all codes, run `kraftlens explain`"
    )))
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<ExplainDocument>("explain");
}
