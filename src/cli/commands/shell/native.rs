//! The commands of our prompt: Kafka's ten, and every command of the command line without its PATH.

use super::complete::{self, Candidates, Target};
use super::{Interpreter, LineResult, LineStatus, tokens};
use crate::base::text::Escaped;
use crate::cli::args::global::GlobalArgs;
use crate::cli::commands::tree::entries::{WorkingDir, report_not_directory};
use crate::cli::commands::tree::{self, cat, find, ls};
use crate::cli::outcome::{Failure, print_clap_error, print_error, usage};
use crate::cli::output::console::Console;
use crate::cli::{self, Cli, Command};
use crate::image::State;
use crate::query::tree::Tree;
use clap::FromArgMatches as _;
use clap::error::ErrorKind;
use std::ffi::OsString;
use std::path::PathBuf;

/// Commands that exist only at the prompt.
const BUILTINS: [Builtin; 6] = [
    ("cd", "[NODE]", "Change directory (default: the root)"),
    ("pwd", "", "Print the current directory"),
    ("history", "[COUNT]", "Print the lines typed so far, or the last COUNT"),
    ("man", "COMMAND", "Show the help of a command, as `COMMAND --help` does"),
    ("help", "[COMMAND]", "Print this list"),
    ("exit", "", "Exit, like Ctrl-D"),
];

/// Commands that are not available at the prompt.
const UNAVAILABLE: [&str; 5] = ["shell", "help", "completions", "complete", "pages"];

/// Our shell over one state.
pub(super) struct NativeShell<'a> {
    path: PathBuf,
    common: &'a GlobalArgs,
    state: &'a State,
    cwd: String,
    command: clap::Command,
}

/// A command of the prompt alone: name, arguments, and what it does.
type Builtin = (&'static str, &'static str, &'static str);

impl<'a> NativeShell<'a> {
    pub(super) fn new(path: PathBuf, common: &'a GlobalArgs, state: &'a State) -> Self {
        Self { path, common, state, cwd: "/".to_owned(), command: cli::prompt_command() }
    }

    fn tree(&self) -> Tree<'a> {
        Tree::new(self.state, self.common.secrets())
    }

    fn names(&self) -> Vec<&str> {
        let all = self.command.get_subcommands().map(clap::Command::get_name);
        let mut names: Vec<&str> = all.filter(|name| !UNAVAILABLE.contains(name)).collect();
        names.extend(BUILTINS.iter().map(|(name, ..)| *name));
        names.sort_unstable();
        names.dedup();
        names
    }

    fn cd(&mut self, target: &str, console: &mut Console<'_>) -> LineResult {
        let tree = self.tree();
        let target = [target.to_owned()];
        let (found, missing) = WorkingDir { tree, path: &self.cwd }.resolve(&target, console);
        let mut status = LineStatus::from_failed(missing);
        for node in found.into_iter().flat_map(|(_, nodes)| nodes) {
            let path = tree.path(&node);
            if node.is_directory() {
                self.cwd = path;
            } else {
                report_not_directory(&path, console);
                status = LineStatus::Failed;
            }
        }
        Ok(status)
    }

    fn help(&self, name: Option<&String>, console: &mut Console<'_>) -> LineResult {
        let Some(name) = name else {
            for name in self.names() {
                let own = BUILTINS.iter().find(|(own, ..)| *own == name);
                let about = match own {
                    Some((_, _, about)) => (*about).to_owned(),
                    None => {
                        let command = self.command.find_subcommand(name);
                        let about = command.and_then(clap::Command::get_about);
                        about.map(ToString::to_string).unwrap_or_default()
                    }
                };
                writeln!(console.out, "  {name:9}  {about}")?;
            }
            writeln!(console.out, "\nOmit PATH here. Tab completes; `COMMAND --help` explains one.")?;
            return Ok(LineStatus::Done);
        };
        if let Some((name, arguments, about)) = BUILTINS.iter().find(|(own, ..)| own == name) {
            let usage = format!("{name} {arguments}");
            writeln!(console.out, "{about}\n\nUsage: {}", usage.trim_end())?;
            return Ok(LineStatus::Done);
        }
        self.command_line(&[name.clone(), "--help".to_owned()], console)
    }

    fn history(&self, tokens: &[String], lines: &[String], console: &mut Console<'_>) -> Option<LineResult> {
        let wanted = match tokens {
            [_] => usize::MAX,
            [_, count] => count.parse().ok()?,
            _ => return None,
        };
        let skip = lines.len().saturating_sub(wanted);
        for (number, line) in lines.iter().enumerate().skip(skip) {
            if let Err(error) = writeln!(console.out, "{number:5}  {}", Escaped(line)) {
                return Some(Err(error.into()));
            }
        }
        Some(Ok(LineStatus::Done))
    }

    /// A command of the command line, its PATH put in.
    fn command_line(&self, tokens: &[String], console: &mut Console<'_>) -> LineResult {
        let Some(name) = tokens.first() else {
            return Ok(LineStatus::Done);
        };
        let names = self.names();
        if !names.contains(&name.as_str()) {
            let candidates = names.iter().filter(|known| known.starts_with(name.as_str()));
            let candidates: Vec<&str> = candidates.copied().collect();
            let _ = writeln!(console.err, "kraftlens: no command {}", Escaped(name));
            let _ = match candidates.as_slice() {
                [] => writeln!(console.err, "hint: `help` lists the commands"),
                candidates => writeln!(console.err, "hint: did you mean {}", candidates.join(" or ")),
            };
            return Ok(LineStatus::Failed);
        }
        let mut args: Vec<OsString> = tokens.iter().map(OsString::from).collect();
        if let Some(index) = tokens::path_index(&self.command, tokens) {
            args.insert(index, self.path.clone().into_os_string());
        }
        args.insert(0, "kraftlens".into());
        let matches = self.command.clone().try_get_matches_from(args);
        let parsed = matches.and_then(|matches| Cli::from_arg_matches(&matches));
        let line = match parsed {
            Ok(line) => line,
            Err(error) if error.kind() == ErrorKind::DisplayHelp => {
                let is_long = tokens.iter().any(|token| token == "--help");
                let page = cli::commands::help::command_help(&self.command, name, is_long).unwrap_or_default();
                let page = page.replace("Usage: kraftlens ", "Usage: ").replacen(" [PATH]", "", 1);
                write!(console.out, "{}", page.replacen(" <PATH>", "", 1))?;
                return Ok(LineStatus::Done);
            }
            Err(error) => {
                print_clap_error(&error, name, console.err);
                return Ok(LineStatus::Failed);
            }
        };
        if line.common.schema.is_some() {
            return Err(usage("--schema can only be given when the shell starts"));
        }
        let mut common = self.common.merge(&line.common);
        let own = line.command.as_ref().and_then(Command::at);
        let own = own.map(|when| when.resolve(&self.path, &common)).transpose()?;
        common.at = own.or(self.common.at).filter(|_| cli::takes_at(name));
        let other;
        let state = if common.reads_same_state(self.common) {
            self.state
        } else {
            other = common.read(&self.path)?;
            &other
        };
        let cwd = WorkingDir { tree: Tree::new(state, common.secrets()), path: &self.cwd };
        let failed = match line.command {
            Some(Command::Ls(args)) if !args.compat => ls::show(&args, cwd, console)?,
            Some(Command::Cat(args)) if !args.compat => cat::show(&args, cwd, console)?,
            Some(Command::Find(args)) if !args.compat => find::show(&args, cwd, console)?,
            Some(Command::Tree(args)) if !args.compat => tree::show(&args, cwd, console)?,
            command => cli::dispatch(command, Vec::new(), &common, console)?.failed,
        };
        cli::outcome::print_notes(&common, console.err);
        Ok(LineStatus::from_failed(failed))
    }
}

impl Interpreter for NativeShell<'_> {
    fn tokens(&self, line: &str) -> Vec<String> {
        tokens::tokenize(line)
    }

    fn run(&mut self, tokens: &[String], lines: &[String], console: &mut Console<'_>) -> LineResult {
        let Some((name, arguments)) = tokens.split_first() else {
            return Ok(LineStatus::Done);
        };
        let asks_help = arguments.iter().any(|token| token == "--help" || token == "-h");
        let own = BUILTINS.iter().find(|(own, ..)| own == name);
        if asks_help && own.is_some() {
            return self.help(Some(name), console);
        }
        let check_max_args = |max: usize| match arguments.get(max) {
            None => Ok(()),
            Some(extra) => Err(usage(format!("{name} takes no {extra}"))),
        };
        match name.as_str() {
            "cd" => {
                check_max_args(1)?;
                self.cd(arguments.first().map_or("/", String::as_str), console)
            }
            "pwd" => {
                check_max_args(0)?;
                writeln!(console.out, "{}", self.cwd)?;
                Ok(LineStatus::Done)
            }
            "exit" | "quit" => {
                check_max_args(0)?;
                Ok(LineStatus::Exit)
            }
            "help" => {
                check_max_args(1)?;
                self.help(arguments.first(), console)
            }
            "man" => {
                check_max_args(1)?;
                match arguments.first() {
                    Some(name) => self.help(Some(name), console),
                    None => Err(usage("man takes the name of a command")),
                }
            }
            "history" if BUILTINS.iter().any(|(name, ..)| *name == "history") => {
                match self.history(tokens, lines, console) {
                    Some(result) => result,
                    None if self.command.find_subcommand("history").is_some() => self.command_line(tokens, console),
                    None => Err(usage("history takes a number of lines")),
                }
            }
            _ => self.command_line(tokens, console),
        }
    }

    fn report_failure(&self, failure: Failure, console: &mut Console<'_>) -> Result<(), Failure> {
        match failure {
            Failure::Error(error) => {
                print_error(&error, console.err);
                Ok(())
            }
            other => Err(other),
        }
    }

    fn complete(&self, line: &str) -> Candidates {
        let (before, from, last) = complete::split_last(&tokens::split_native(line), line);
        match complete::target(&before, &last) {
            Target::Command(prefix) => complete::commands(self.names().into_iter(), prefix, from),
            Target::Path(path) => complete::entries(WorkingDir { tree: self.tree(), path: &self.cwd }, path, from),
            Target::File => complete::files(line),
            Target::Nothing => complete::arguments(&self.command, &before, &last, from),
        }
    }
}
