//! `shell`: the prompt of Kafka's metadata shell, and its commands one at a time.

mod compat;
pub(crate) mod complete;
mod loaded_files;
mod native;
mod prompt;
pub(crate) mod tokens;
mod watched_files;

use crate::answers::tree::of_shell_line;
use crate::base::answer::Answer;
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::input_path;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure, report_damage, usage_error};
use crate::cli::output::console::{Colorizer, Console};
use crate::image::{Needs, State};
use crate::query::tree::{KafkaShellTree, Tree, read_as_kafka_shell};
use crate::source::STDIN;
use clap::Args;
use compat::KafkaShell;
use loaded_files::LoadedFiles;
use native::NativeShell;
use rustyline::completion::Pair;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Run a kafka-metadata-shell command, or open its prompt
///
/// Paths, wildcards and layout work as in Kafka's shell. At the prompt the other commands of
/// kraftlens work as well, without their PATH: `help` lists them.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens shell /var/lib/kafka
  kraftlens shell /var/lib/kafka ls /image/topics/byName
  kraftlens shell --compat --snapshot FILE cat /image/provenance")]
pub(crate) struct ShellArgs {
    /// Directory, file or archive to read, or - for stdin
    #[arg(required_unless_present = "snapshot")]
    path: Option<OsString>,

    /// A command and its arguments; omit it to open a prompt
    #[arg(value_name = "COMMAND", trailing_var_arg = true)]
    tokens: Vec<OsString>,

    /// Same as PATH, for compatibility with Kafka's shell
    #[arg(long, short, value_name = "FILE")]
    snapshot: Option<PathBuf>,

    /// Print what kafka-metadata-shell 4.3.1 prints, byte for byte
    #[arg(long)]
    pub(super) compat: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

pub(crate) fn run(args: &ShellArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    // With --snapshot every word belongs to the command.
    let (path, first) = match (&args.snapshot, &args.path) {
        (Some(file), first) => (file.as_path(), first.as_ref()),
        (None, Some(path)) => (Path::new(path), None),
        (None, None) => return Err(usage_error("PATH is missing")),
    };
    let tokens = first.into_iter().chain(&args.tokens);
    let tokens: Vec<String> = tokens.map(|token| token.to_string_lossy().into_owned()).collect();
    if tokens.is_empty() && path == Path::new(STDIN) {
        return Err(usage_error(
            "stdin is used for the metadata, so there is no prompt: add a COMMAND",
        ));
    }
    if tokens.is_empty() {
        ctx.archives.set_interactive();
    }
    if !args.compat {
        // These are about the options of the shell, which every line has.
        ctx.notes.pin_caveats();
        let path = input_path::resolve(path);
        let (loaded, caveats) = LoadedFiles::new(&path, tokens.is_empty(), ctx)?;
        let mut shell = NativeShell::new(path, ctx.clone(), loaded);
        let answer = run_shell(&mut shell, &tokens, ctx, console)?;
        return Ok(caveats.doubts.apply_to(answer).with_doubts_of(&shell.session));
    }
    let log = ctx.open_log(path, &ctx.request(Needs::Everything))?;
    if log.dir().is_some() || log.files().len() > 1 {
        return Err(usage_error(format!(
            "--compat reads one file, as Kafka's shell does; {} is a directory",
            path.display()
        )));
    }
    let state = read_as_kafka_shell(log);
    let mut shell = KafkaShell::new(
        KafkaShellTree::new(Tree::new(&state, ctx.flags.secrets_mode())),
        tokens.is_empty(),
    );
    console.paint = Colorizer::new(false);
    if tokens.is_empty() {
        writeln!(console.out, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")?;
    }
    run_shell(&mut shell, &tokens, ctx, console)
}

/// Runs one command, or the prompt if there are no `tokens`.
fn run_shell(
    shell: &mut dyn Interpreter,
    tokens: &[String],
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    if !tokens.is_empty() {
        let status = shell.run(tokens, &[], console)?;
        let has_failed = status == LineStatus::Failed;
        return Ok(of_shell_line(shell.state(), has_failed, status == LineStatus::PartlyKnown));
    }
    // Damage is reported before the first prompt, so leaving the shell is a success.
    ctx.print_queued_messages(console);
    report_damage(shell.state().defects(), console);
    console.out.flush()?;
    let has_failed = prompt::run(shell, &ctx.interrupted, console)?;
    Ok(if has_failed { Answer::error() } else { Answer::shown() })
}

/// The result of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LineStatus {
    Done,
    /// Unknown values affect the answer.
    PartlyKnown,
    /// The command failed; the shell continues.
    Failed,
    Exit,
}

impl LineStatus {
    fn from_failed(failed: bool) -> Self {
        if failed { Self::Failed } else { Self::Done }
    }
}

type LineResult = Result<LineStatus, Failure>;

/// Prints the error of a line. Only output that cannot be written ends the prompt.
fn print_failure(result: LineResult, console: &mut Console<'_>) -> LineResult {
    match result {
        Err(failure) if !matches!(failure, Failure::Write(_)) => {
            failure.print(console.err);
            Ok(LineStatus::Failed)
        }
        result => result,
    }
}

/// The commands of a prompt.
trait Interpreter {
    /// The state that its tree shows.
    fn state(&self) -> &State;

    /// What is shown before the line that is typed, safe for a terminal.
    fn prompt(&self) -> String;

    /// Runs a typed line, and prints its error. `history` includes this line.
    fn run_line(&mut self, line: &str, history: &[String], console: &mut Console<'_>)
    -> LineResult;

    /// Runs a command. `history` is what was typed so far, this line included.
    fn run(
        &mut self,
        tokens: &[String],
        history: &[String],
        console: &mut Console<'_>,
    ) -> LineResult;

    /// Completes a partly typed line. Returns the byte from which it is replaced, and the
    /// candidates.
    fn complete(&self, line: &str) -> (usize, Vec<Pair>);
}
