//! `shell`: the prompt of Kafka's metadata shell, and its commands one at a time.

pub(crate) mod complete;
mod kafka;
mod ours;
mod prompt;
pub(crate) mod words;

use super::common::{At, Common};
use super::console::Console;
use super::outcome::{Answer, Failure, Outcome, print_notes, report_damage, usage};
use crate::source::STDIN;
use crate::tree::{ShellTree, Tree};
use clap::Args;
use complete::Candidates;
use kafka::KafkaShell;
use ours::OurShell;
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
    pub(crate) at: At,
}

/// Runs ls, cat, find or tree as Kafka's shell does.
pub(crate) fn batch(path: &Path, name: &str, nodes: &[String], common: &Common, console: &mut Console<'_>) -> Answer {
    let words: Vec<String> = std::iter::once(name.to_owned()).chain(nodes.iter().cloned()).collect();
    kafka::batch(path, &words, common, console)
}

pub(crate) fn run(args: &ShellArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    // With --snapshot every word belongs to the command.
    let (path, first) = match (&args.snapshot, &args.path) {
        (Some(file), first) => (file.as_path(), first.as_ref()),
        (None, Some(path)) => (Path::new(path), None),
        (None, None) => return Err(usage("PATH is missing")),
    };
    let words = first.map(|word| word.as_os_str()).into_iter().chain(args.words.iter().map(OsString::as_os_str));
    let words: Vec<String> = words.map(|word| word.to_string_lossy().into_owned()).collect();
    if words.is_empty() && path == Path::new(STDIN) {
        return Err(usage("stdin is used for the metadata, so there is no prompt: add a COMMAND"));
    }
    if args.compat && !words.is_empty() {
        return kafka::batch(path, &words, common, console);
    }
    if args.compat {
        let state = kafka::read(path, common)?;
        let tree = ShellTree::new(Tree::new(&state, common.secrets()));
        print_notes(common, console.err);
        report_damage(state.defects(), console.err);
        writeln!(console.out, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")?;
        console.out.flush()?;
        return prompted(&mut KafkaShell::new(tree, true), common, console);
    }
    let state = common.read(path)?;
    let mut shell = OurShell::new(path.to_owned(), common, &state);
    if words.is_empty() {
        print_notes(common, console.err);
        report_damage(state.defects(), console.err);
        return prompted(&mut shell, common, console);
    }
    let after = shell.run(&words, &[], console)?;
    Ok(Outcome { failed: after == After::Failed, ..Outcome::of(state.defects()) })
}

// Damage was reported before the first prompt, so leaving the shell is a success.
fn prompted(shell: &mut dyn Commands, common: &Common, console: &mut Console<'_>) -> Answer {
    let failed = prompt::run(shell, &common.stop, console)?;
    Ok(Outcome { failed, ..Outcome::default() })
}

/// What is left to do after a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum After {
    /// The command succeeded.
    Done,
    /// The command failed; the shell continues.
    Failed,
    /// End.
    Exit,
}

impl After {
    fn of(failed: bool) -> Self {
        if failed { Self::Failed } else { Self::Done }
    }
}

/// What a line leads to.
type Said = Result<After, Failure>;

/// The commands of a prompt.
trait Commands {
    /// The words of a line.
    fn words(&self, line: &str) -> Vec<String>;

    /// Runs the words of a line. `lines` is what was typed so far, this line included.
    fn run(&mut self, words: &[String], lines: &[String], console: &mut Console<'_>) -> Said;

    /// Says why a line could not be run, unless that ends the prompt.
    fn complain(&self, failure: Failure, console: &mut Console<'_>) -> Result<(), Failure>;

    /// Completes a partly typed line.
    fn complete(&self, line: &str) -> Candidates;
}
