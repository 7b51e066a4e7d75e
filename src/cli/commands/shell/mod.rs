//! `shell`: the prompt of Kafka's metadata shell, and its commands one at a time.

mod compat;
pub(crate) mod complete;
pub(crate) mod history_file;
mod native;
mod prompt;
pub(crate) mod tokens;

use crate::cli::args::global::{AtArg, GlobalArgs};
use crate::cli::outcome::{CommandResult, Failure, Outcome, print_notes, report_damage, usage};
use crate::cli::output::console::Console;
use crate::query::tree::{ShellTree, Tree};
use crate::source::STDIN;
use clap::Args;
use compat::KafkaShell;
use complete::Candidates;
use native::NativeShell;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Run a command of kafka-metadata-shell, or open its prompt
///
/// Paths, wildcards and layout work as in Kafka's shell. At the prompt the other commands of kraftlens work as well,
/// without their PATH: `help` lists them.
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
    words: Vec<OsString>,

    /// Same as PATH, for compatibility with Kafka's shell
    #[arg(long, short, value_name = "FILE")]
    snapshot: Option<PathBuf>,

    /// Print what kafka-metadata-shell 4.3.1 prints, byte for byte
    #[arg(long)]
    compat: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

/// Runs ls, cat, find or tree as Kafka's shell does.
pub(crate) fn run_compat(
    path: &Path,
    name: &str,
    nodes: &[String],
    common: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let tokens: Vec<String> = std::iter::once(name.to_owned()).chain(nodes.iter().cloned()).collect();
    compat::run_command(path, &tokens, common, console)
}

pub(crate) fn run(args: &ShellArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    // With --snapshot every word belongs to the command.
    let (path, first) = match (&args.snapshot, &args.path) {
        (Some(file), first) => (file.as_path(), first.as_ref()),
        (None, Some(path)) => (Path::new(path), None),
        (None, None) => return Err(usage("PATH is missing")),
    };
    let tokens = first.map(|token| token.as_os_str()).into_iter().chain(args.words.iter().map(OsString::as_os_str));
    let tokens: Vec<String> = tokens.map(|token| token.to_string_lossy().into_owned()).collect();
    if tokens.is_empty() && path == Path::new(STDIN) {
        return Err(usage("stdin is used for the metadata, so there is no prompt: add a COMMAND"));
    }
    if args.compat && !tokens.is_empty() {
        return compat::run_command(path, &tokens, common, console);
    }
    if args.compat {
        let state = compat::read(path, common)?;
        let tree = ShellTree::new(Tree::new(&state, common.secrets()));
        print_notes(common, console.err);
        report_damage(state.defects(), console.err);
        writeln!(console.out, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")?;
        console.out.flush()?;
        return run_prompt(&mut KafkaShell::new(tree, true), common, console);
    }
    let state = common.read(path)?;
    let mut shell = NativeShell::new(path.to_owned(), common, &state);
    if tokens.is_empty() {
        print_notes(common, console.err);
        report_damage(state.defects(), console.err);
        return run_prompt(&mut shell, common, console);
    }
    let status = shell.run(&tokens, &[], console)?;
    Ok(Outcome { failed: status == LineStatus::Failed, ..Outcome::new(state.defects()) })
}

// Damage was reported before the first prompt, so leaving the shell is a success.
fn run_prompt(shell: &mut dyn Interpreter, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    let failed = prompt::run(shell, &common.stop, console)?;
    Ok(Outcome { failed, ..Outcome::default() })
}

/// What is left to do after a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LineStatus {
    /// The command succeeded.
    Done,
    /// The command failed; the shell continues.
    Failed,
    /// End.
    Exit,
}

impl LineStatus {
    fn from_failed(failed: bool) -> Self {
        if failed { Self::Failed } else { Self::Done }
    }
}

/// What a line leads to.
type LineResult = Result<LineStatus, Failure>;

/// The commands of a prompt.
trait Interpreter {
    /// The words of a line.
    fn tokens(&self, line: &str) -> Vec<String>;

    /// Runs the words of a line. `lines` is what was typed so far, this line included.
    fn run(&mut self, tokens: &[String], lines: &[String], console: &mut Console<'_>) -> LineResult;

    /// Says why a line could not be run, unless that ends the prompt.
    fn report_failure(&self, failure: Failure, console: &mut Console<'_>) -> Result<(), Failure>;

    /// Completes a partly typed line.
    fn complete(&self, line: &str) -> Candidates;
}
