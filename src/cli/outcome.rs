//! How a command ends: its exit status, and what stderr says about it.

use super::args::global::GlobalArgs;
use super::output::console::Console;
use super::output::pipe;
use crate::base::error::{Error, ErrorKind, Location, PermissionDenied};
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::base::text::{Escaped, Thousands, shell_quote};
use std::io::{self, Write};
use std::path::Path;

pub(crate) const EXIT_OK: u8 = 0;
/// A negative answer, such as a difference or a refusal.
const EXIT_FOUND: u8 = 1;
/// Wrong usage, unreadable input, an object that is not there, `--strict`.
pub(crate) const EXIT_ERROR: u8 = 2;

/// The result of a command that ran to completion.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    /// What was found in the bytes it read.
    pub(crate) defects: Defects,
    /// Whether part of the request failed; the error is already on stderr.
    pub(crate) failed: bool,
    /// Whether the answer is negative (a difference, a problem, a refusal), which gives exit status 1.
    pub(crate) negative: bool,
}

impl Outcome {
    /// Answered in full, from bytes with these defects.
    pub(crate) fn new(defects: &Defects) -> Self {
        Self { defects: defects.clone(), ..Self::default() }
    }

    /// The verdict of a check on a state with these defects. A positive one does not count if data is unreadable.
    pub(crate) fn verdict(defects: &Defects, negative: bool) -> Self {
        let is_damaged = defects.counts().any(|(code, severity, _)| severity == Severity::Error && code.is_damage());
        Self { negative, failed: is_damaged && !negative, ..Self::new(defects) }
    }

    /// Not answered.
    pub(crate) fn failed() -> Self {
        Self { failed: true, ..Self::default() }
    }
}

#[derive(Debug)]
pub(crate) enum Failure {
    /// It cannot continue.
    Error(Error),
    /// Its output cannot be written.
    Write(io::Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

// Only writing gives a bare io::Error: reading carries its place in an Error.
impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Write(error)
    }
}

impl From<serde_json::Error> for Failure {
    fn from(error: serde_json::Error) -> Self {
        Self::Write(error.into())
    }
}

pub(crate) type CommandResult = Result<Outcome, Failure>;

/// A usage error.
pub(crate) fn usage(message: impl Into<String>) -> Failure {
    Failure::Error(Error::new(ErrorKind::Usage(message.into()), Location::default()))
}

/// Flushes, prints notes and errors to stderr, and returns the exit status.
///
/// `command` is the one that was run, empty for none.
pub(crate) fn finish(result: CommandResult, command: &str, common: &GlobalArgs, console: &mut Console<'_>) -> u8 {
    let flushed = pipe::ignore_closed(console.out.flush());
    print_notes(common, console.err);
    let result = result.and_then(|outcome| Ok(flushed.map(|()| outcome)?));
    match result {
        Ok(outcome) => exit_status(&outcome, common, console.err),
        Err(Failure::Write(error)) => write_error_status(&error, command, console.err),
        Err(Failure::Error(error)) => {
            print_error(&error, console.err);
            if let ErrorKind::Usage(_) = error.kind() {
                point_to_help(command, console.err);
            }
            EXIT_ERROR
        }
    }
}

/// The exit status where the output cannot be written.
pub(crate) fn write_error_status(error: &io::Error, command: &str, err: &mut dyn Write) -> u8 {
    if error.kind() == io::ErrorKind::BrokenPipe {
        return pipe::status_when_closed(command);
    }
    let _ = writeln!(err, "kraftlens: output: {error}");
    EXIT_ERROR
}

fn point_to_help(command: &str, err: &mut dyn Write) {
    let command = if command.is_empty() { command.to_owned() } else { format!(" {command}") };
    let _ = writeln!(err, "hint: `kraftlens{command} --help` has examples and options");
}

/// Prints a clap error in the style of our own errors.
pub(crate) fn print_clap_error(error: &clap::Error, command: &str, err: &mut dyn Write) {
    let text = error.render().to_string();
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with("For more information"));
    for line in lines {
        let line = match (line.strip_prefix("error: "), line.trim_start().strip_prefix("tip: ")) {
            (Some(message), _) => format!("kraftlens: {message}"),
            (None, Some(tip)) => format!("hint: {tip}"),
            (None, None) => line.to_owned(),
        };
        let _ = writeln!(err, "{}", Escaped(&line));
    }
    point_to_help(command, err);
}

/// Prints the pending notes about how the inputs were read.
pub(crate) fn print_notes(common: &GlobalArgs, err: &mut dyn Write) {
    for note in common.take_notes().into_iter().chain(common.warnings.take()) {
        let _ = writeln!(err, "kraftlens: {}", Escaped(&note));
    }
}

/// A warning about directories that could not be searched, if there are any.
pub(crate) fn describe_denied(dirs: &[std::path::PathBuf]) -> Option<String> {
    let names: Vec<_> = dirs.iter().map(|dir| dir.display()).collect();
    let reason = "permission denied, and other copies may be there";
    (!names.is_empty()).then(|| format!("not searched: {} ({reason})", crate::base::text::join_and(&names)))
}

/// Prints an error and its hint, ignoring a closed stderr.
pub(crate) fn print_error(error: &Error, err: &mut dyn Write) {
    const MAX_LISTED: usize = 20;
    let _ = writeln!(err, "kraftlens: {}", Escaped(&error.to_string()));
    match error.kind() {
        ErrorKind::NotMetadata { hint, .. } if !hint.is_empty() => {
            let _ = writeln!(err, "hint: {}", Escaped(hint));
        }
        ErrorKind::Denied(_) => {
            let _ = writeln!(err, "hint: {}", PermissionDenied::ADVICE);
        }
        ErrorKind::SeveralMetadata { dirs, unreadable_dirs: denied } => {
            for dir in dirs.iter().take(MAX_LISTED) {
                let _ = writeln!(err, "  {}", Escaped(&dir.to_string_lossy()));
            }
            if let Some(more) = dirs.len().checked_sub(MAX_LISTED).filter(|more| *more > 0) {
                let _ = writeln!(err, "  and {more} more");
            }
            if let Some(description) = describe_denied(denied) {
                let _ = writeln!(err, "  {}", Escaped(&description));
            }
            // A path that starts with a hyphen would be parsed as an option.
            let is_stdin = dirs.first().is_some_and(|dir| dir.starts_with("-"));
            let how = if is_stdin { " after `--`" } else { "" };
            let _ = writeln!(err, "hint: give one of them{how}; `info` and `compare` take them all at once");
        }
        ErrorKind::AmbiguousCopies { choices, .. } => {
            let width = choices.iter().map(|(dir, _)| dir.to_string_lossy().len()).max().unwrap_or(0);
            for (dir, description) in choices.iter().take(MAX_LISTED) {
                let _ = writeln!(err, "  {}", Escaped(&format!("{:width$}  {description}", dir.to_string_lossy())));
            }
            if let Some(more) = choices.len().checked_sub(MAX_LISTED).filter(|more| *more > 0) {
                let _ = writeln!(err, "  and {more} more");
            }
            let path = error.location().file.as_deref().unwrap_or(Path::new("")).to_string_lossy();
            let _ = writeln!(err, "hint: `kraftlens compare {}` shows how they differ", shell_quote(&path));
        }
        ErrorKind::NoMetadata => {
            let _ = writeln!(
                err,
                "hint: look for __cluster_metadata-0 in the node's metadata.log.dir, or in the first of its log.dirs"
            );
        }
        ErrorKind::Schema(_) => {
            let _ = writeln!(
                err,
                "hint: --schema takes kafka-metadata-VERSION.jar, the directory where Kafka is installed, or record \
                 schemas as .json files"
            );
        }
        _ => {}
    }
}

/// Prints the worst damage. Returns whether there was any.
pub(crate) fn report_damage(defects: &Defects, err: &mut dyn Write) -> bool {
    let first = |severity| {
        let mut stored = defects.stored().iter();
        stored.find(|f| f.severity == severity && f.code.is_damage())
    };
    let count = |severity| -> u64 {
        let counts = defects.counts();
        counts
            .filter(|(code, level, _)| *level == severity && code.is_damage())
            .fold(0, |sum, (_, _, n)| sum.saturating_add(n))
    };
    let (errors, warnings) = (count(Severity::Error), count(Severity::Warning));
    let worst = first(Severity::Error).or_else(|| first(Severity::Warning));
    if let Some(worst) = worst {
        print_worst_problem(worst, errors, warnings, err);
    }
    worst.is_some()
}

/// The exit status of a command that completed.
fn exit_status(outcome: &Outcome, common: &GlobalArgs, err: &mut dyn Write) -> u8 {
    let is_damaged = report_damage(&outcome.defects, err);
    // An unknown tag is only a note, but it is unknown data all the same.
    if common.strict && (is_damaged || outcome.defects.counts().any(|(code, ..)| code == Code::UnknownTag)) {
        let code = if is_damaged { String::new() } else { format!(" [{}]", Code::UnknownTag) };
        let _ = writeln!(err, "kraftlens: --strict: found damaged or unknown data{code}");
        return EXIT_ERROR;
    }
    match outcome {
        Outcome { failed: true, .. } => EXIT_ERROR,
        Outcome { negative: true, .. } => EXIT_FOUND,
        _ => EXIT_OK,
    }
}

/// One line: the worst defect, and how many more there are.
fn print_worst_problem(defect: &Defect, errors: u64, warnings: u64, err: &mut dyn Write) {
    let location =
        if defect.location == Location::default() { String::new() } else { format!("{}: ", defect.location) };
    let (errors, warnings) = match defect.severity {
        Severity::Error => (errors.saturating_sub(1), warnings),
        _ => (errors, warnings.saturating_sub(1)),
    };
    let more = [(errors, "error"), (warnings, "warning")]
        .into_iter()
        .filter(|(n, _)| *n > 0)
        .map(|(n, word)| format!("{} more {word}{}", Thousands(n), if n == 1 { "" } else { "s" }))
        .collect::<Vec<_>>()
        .join(" and ");
    let more = if more.is_empty() { more } else { format!(", and {more}") };
    let line = format!("kraftlens: {location}{}: {} [{}]{more}", defect.severity, defect.summary, defect.code);
    let _ = writeln!(err, "{}", Escaped(&line));
}
