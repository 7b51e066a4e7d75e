//! How a command ends: its exit status, and what stderr says about it.

use crate::base::answer::{Answer, AnswerStatus, Doubt, find_worst_damage};
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::problem::{Code, Defects, Severity};
use crate::base::text::{
    Escaped, Thousands, escape_keeping_shell_quotes, shell_quote_path, without_errno,
};
use crate::cli::output::console::Console;
use crate::evidence::log_dirs::UNFINISHED_APPLY_MARKER;
use crate::log::{BACKUP_DIR_PREFIX, file_name};
use crate::model::OLDER_SNAPSHOT_HELP;
use crate::recover::Refusal;
use crate::source::Storage;
use itertools::Itertools as _;
use std::io::{self, Write};
use std::path::Path;

const EXIT_OK: u8 = 0;
/// A negative answer, such as a difference or a refusal.
const EXIT_NEGATIVE_VERDICT: u8 = 1;
/// Wrong usage, unreadable input, an object that is not there, `--strict`.
pub(crate) const EXIT_ERROR: u8 = 2;
/// As if killed by SIGPIPE.
const EXIT_SIGPIPE: u8 = 141;

/// What the exit status of a command means, and so what a closed pipe does to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandKind {
    /// Shows something. A closed pipe stops it with status 0, since its reader has seen enough.
    View,
    /// Its status is a verdict, so it runs to its end even if nobody reads its output.
    Verdict,
    /// Its output must be whole. A closed pipe stops it with status 141.
    Export,
    /// Changes Kafka's files, and must not stop halfway because of a closed pipe.
    Repair,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// It cannot continue.
    #[error(transparent)]
    Error(#[from] Error),
    /// Any other reason, such as a refusal. The message is printed as it is, so input in it must be
    /// escaped.
    #[error("{message}")]
    Other { message: String, hint: Option<String> },
    /// Its output cannot be written. Only writing gives a bare `io::Error`: reading has a location
    /// in an `Error`.
    #[error("cannot write the output: {}", without_errno(.0))]
    Write(#[from] io::Error),
}

impl Failure {
    /// Prints it with its hint, ignoring a closed stderr.
    pub(crate) fn print(&self, err: &mut dyn Write) {
        let _ = match self {
            Self::Error(error) => return print_error(error, err),
            Self::Other { hint: Some(hint), .. } => {
                writeln!(err, "error: {self}\nhelp: {}", escape_keeping_shell_quotes(hint))
            }
            _ => writeln!(err, "error: {self}"),
        };
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Self::Other { message: Escaped(&refusal.message).to_string(), hint: Some(refusal.hint) }
    }
}

pub(crate) type CommandResult = Result<Answer, Failure>;

pub(crate) fn usage_error(message: impl Into<String>) -> Failure {
    Failure::Error(Error::new(ErrorKind::Usage(message.into()), Location::default()))
}

/// The prompt treats this like output that Ctrl-C cut short.
pub(crate) fn interrupted_error() -> Failure {
    Failure::Write(io::Error::other("stopped"))
}

/// Prints errors and damage to stderr, and returns the exit status. `command` is empty for the
/// browser.
pub(crate) fn report_result(
    result: CommandResult,
    command: &str,
    kind: CommandKind,
    is_strict: bool,
    console: &mut Console<'_>,
) -> u8 {
    match result {
        Ok(answer) => report_answer(&answer.with_strictness(is_strict), console),
        Err(Failure::Write(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
            if kind == CommandKind::View { EXIT_OK } else { EXIT_SIGPIPE }
        }
        Err(failure) => {
            failure.print(console.err);
            if let Failure::Error(error) = &failure
                && matches!(error.kind(), ErrorKind::Usage(_))
            {
                print_help_hint(command, console.err);
            }
            EXIT_ERROR
        }
    }
}

fn print_help_hint(command: &str, err: &mut dyn Write) {
    let command = if command.is_empty() { command.to_owned() } else { format!(" {command}") };
    let _ = writeln!(err, "help: for examples and options, run `kraftlens{command} --help`");
}

/// Prints a clap error in the style of our own errors.
pub(crate) fn print_clap_error(error: &clap::Error, command: &str, err: &mut dyn Write) {
    let text = error.render().to_string();
    let lines =
        text.lines().filter(|line| !line.is_empty() && !line.starts_with("For more information"));
    for line in lines {
        let line = match line.trim_start().strip_prefix("tip: ") {
            Some(tip) => format!("help: {tip}"),
            None => line.to_owned(),
        };
        let _ = writeln!(err, "{}", Escaped(&line));
    }
    print_help_hint(command, err);
}

/// Prints an error and its hint, ignoring a closed stderr.
pub(crate) fn print_error(error: &Error, err: &mut dyn Write) {
    const MAX_LISTED: usize = 20;
    let _ = writeln!(err, "error: {}", Escaped(&error.to_string()));
    let hint = match error.kind() {
        ErrorKind::NotMetadata { hint, .. } if !hint.is_empty() => {
            &escape_keeping_shell_quotes(hint).into_owned()
        }
        ErrorKind::PermissionDenied(denied) => &denied.advice(),
        ErrorKind::AmbiguousCopies { choices, .. } => {
            let width =
                choices.iter().map(|(dir, _)| dir.to_string_lossy().len()).max().unwrap_or(0);
            for (dir, description) in choices.iter().take(MAX_LISTED) {
                let _ = writeln!(
                    err,
                    "  {}",
                    Escaped(&format!("{:width$}  {description}", dir.to_string_lossy()))
                );
            }
            if choices.len() > MAX_LISTED {
                let _ = writeln!(err, "  and {} more", choices.len() - MAX_LISTED);
            }
            let path = error.location().file.as_deref().unwrap_or(Path::new(""));
            &format!("`kraftlens verify {}` shows how they differ", shell_quote_path(path))
        }
        ErrorKind::NoMetadata if error.location().file.as_deref().is_some_and(is_half_applied) => {
            "`kraftlens apply` was interrupted here. Run it again, with or without --undo. Do not \
             format this directory or change any files manually"
        }
        ErrorKind::NoMetadata => {
            "look for __cluster_metadata-0 in the node's metadata.log.dir, or in the first of \
             its log.dirs. If the volume is empty, it is unformatted or not mounted"
        }
        ErrorKind::SnapshotWithoutOffset => {
            "rename it to OFFSET-EPOCH.checkpoint, exactly as it is called in \
             __cluster_metadata-0 on the node (20 digits, then 10). Until then, you can pass the \
             snapshot or the segments by themselves"
        }
        ErrorKind::MomentUnavailable(_) => &format!(
            "{OLDER_SNAPSHOT_HELP}. How much Kafka keeps depends on metadata.max.retention.bytes"
        ),
        ErrorKind::MomentPartlyKnown(_) => &format!(
            "`kraftlens info` and `kraftlens history` show what is known; {OLDER_SNAPSHOT_HELP}"
        ),
        ErrorKind::InvalidSchema(_) => {
            "--schema takes kafka-metadata-VERSION.jar, the directory where Kafka is installed, \
             or record schemas as .json files"
        }
        _ => return,
    };
    let _ = writeln!(err, "help: {hint}");
}

/// Whether a log directory, or one right below it, is without metadata because `apply` has moved
/// the old files away and has not put the new ones in place.
fn is_half_applied(path: &Path) -> bool {
    let storage = Storage::Disk;
    let mut dirs = storage.list(path).unwrap_or_default();
    dirs.push(path.to_owned());

    let mut entries = dirs.iter().flat_map(|dir| storage.list(dir).unwrap_or_default());
    entries.any(|entry| {
        file_name(&entry).starts_with(BACKUP_DIR_PREFIX)
            && storage.is_file(&entry.join(UNFINISHED_APPLY_MARKER))
    })
}

/// Prints the worst damage and how much more there is.
pub(crate) fn report_damage(defects: &Defects, console: &mut Console<'_>) {
    let Some(worst) = find_worst_damage(defects) else { return };
    let severities = [Severity::Error, Severity::Warning];
    let describe_others = |severity| {
        let counts =
            defects.counts().filter(|(code, level, _)| *level == severity && code.is_data_damage());
        let count = counts
            .map(|(.., count)| count)
            .sum::<u64>()
            .saturating_sub(u64::from(severity == worst.severity));
        (count > 0).then(|| {
            format!("{} more {severity}{}", Thousands(count), if count == 1 { "" } else { "s" })
        })
    };
    let others = severities.into_iter().filter_map(describe_others).join(" and ");
    let others = if others.is_empty() { others } else { format!(", and {others}") };
    let location = if worst.location == Location::default() {
        String::new()
    } else {
        format!("{}: ", worst.location)
    };
    let line = format!("{}[{}]: {location}{}{others}", worst.severity, worst.code, worst.summary);
    let _ = console.message(&line);
}

/// The exit status of a command that completed.
fn report_answer(answer: &Answer, console: &mut Console<'_>) -> u8 {
    report_damage(answer.defects(), console);
    if answer.has_doubt(Doubt::Strictness) {
        let is_damaged = answer.worst_damage().is_some();
        let code = if is_damaged { String::new() } else { format!(" [{}]", Code::UnknownTag) };
        let _ = writeln!(console.err, "error: --strict: found damaged or unknown data{code}");
    }
    match answer.status() {
        AnswerStatus::Clear => EXIT_OK,
        AnswerStatus::Flagged => EXIT_NEGATIVE_VERDICT,
        AnswerStatus::Unknown => EXIT_ERROR,
    }
}
