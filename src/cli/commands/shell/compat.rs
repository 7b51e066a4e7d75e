//! `--compat`: the commands of kafka-metadata-shell 4.3.1, its listings and messages to the byte.
//!
//! What it would print on stdout goes to stdout here too, its messages included. Where it stops
//! with an exception (names that it lists and cannot look up) we continue.

use super::complete::{self, CompletionTarget};
use super::{Interpreter, LineResult, LineStatus, print_failure, tokens};
use crate::base::text::escape;
use crate::cli::exit_status::{Failure, usage_error};
use crate::cli::output::console::Console;
use crate::cli::output::listing::{ListingEntry, NameEscaper, write_listing};
use crate::image::State;
use crate::query::tree::{KafkaShellTree, ShellEntry, ShellNode};
use itertools::Itertools as _;
use rustyline::completion::Pair;
use std::io;
use std::ops::RangeInclusive;

/// A command of Kafka's shell (`Commands`).
struct KafkaCommand {
    name: &'static str,
    is_prompt_only: bool,
    arg_count: RangeInclusive<usize>,
    argument_syntax: &'static str,
    about: &'static str,
}

const fn command(
    name: &'static str,
    is_prompt_only: bool,
    arg_count: RangeInclusive<usize>,
    argument_syntax: &'static str,
    about: &'static str,
) -> KafkaCommand {
    KafkaCommand { name, is_prompt_only, arg_count, argument_syntax, about }
}

// These descriptions are ours, not copied from Kafka.
static COMMANDS: [KafkaCommand; 10] = [
    command("cat", false, 1..=usize::MAX, "NODE...", "print an entry in Kafka's format"),
    command("cd", true, 0..=1, "[NODE]", "change directory (default: the root)"),
    command("exit", true, 0..=0, "", "exit the shell, like Ctrl-D"),
    command("find", false, 0..=usize::MAX, "[NODE...]", "list paths recursively"),
    command("help", true, 0..=0, "", "this list"),
    command("history", true, 0..=1, "[COUNT]", "the lines typed so far, or the last COUNT"),
    command("ls", false, 0..=usize::MAX, "[NODE...]", "list a directory"),
    command("man", true, 1..=1, "COMMAND", "what one command does"),
    command("pwd", true, 0..=0, "", "print the current directory"),
    command(
        "tree",
        false,
        1..=usize::MAX,
        "NODE...",
        "print entries and their contents recursively",
    ),
];

/// Kafka's shell over one file.
pub(super) struct KafkaShell<'a> {
    tree: KafkaShellTree<'a>,
    cwd: Vec<String>,
    is_interactive: bool,
}

impl<'a> KafkaShell<'a> {
    pub(super) fn new(tree: KafkaShellTree<'a>, is_interactive: bool) -> Self {
        Self { tree, cwd: Vec::new(), is_interactive }
    }

    /// Runs one of the commands that take paths.
    // Kafka: CatCommandHandler, CdCommandHandler, FindCommandHandler, LsCommandHandler,
    // TreeCommandHandler.
    fn run_path_command(
        &mut self,
        name: &str,
        args: &[String],
        console: &mut Console<'_>,
    ) -> io::Result<LineStatus> {
        let default = [if name == "cd" { "/" } else { "." }.to_owned()];
        let mut status = LineStatus::Done;
        let mut listed = Vec::new();
        for target in if args.is_empty() { &default } else { args } {
            let mut refuse = |reason: &str, console: &mut Console<'_>| {
                status = LineStatus::Failed;
                console.writeln_raw_or_escaped(&format!("{name}: {target}: {reason}"))
            };
            let found = self.tree.find(&self.cwd, target);
            match name {
                _ if !found.is_empty() => {}
                "cat" | "tree" => refuse("No such file or directory.", console)?,
                "cd" => refuse("no such directory.", console)?,
                _ => refuse("no such file or directory.", console)?,
            }
            for entry in found {
                let is_directory = self.tree.is_directory(&entry.node);
                match name {
                    "cat" if is_directory => refuse("Is a directory", console)?,
                    "cat" => console.writeln_raw_or_escaped(&self.tree.text(&entry.node))?,
                    // Of several matches the last directory wins.
                    "cd" if is_directory => self.cwd = entry.path,
                    "cd" => refuse("not a directory.", console)?,
                    // Paths begin with the argument as it was typed.
                    "find" => self.write_paths(&entry.node, &mut target.clone(), console)?,
                    "tree" => self.write_subtree(&entry.node, 0, console)?,
                    _ => listed.push(entry),
                }
            }
        }
        self.list(&listed, console).map(|()| status)
    }

    fn list(&self, entries: &[ShellEntry], console: &mut Console<'_>) -> io::Result<()> {
        let entry = |name| ListingEntry { name, note: None };
        let (dirs, leaves): (Vec<_>, Vec<_>) =
            entries.iter().partition(|entry| self.tree.is_directory(&entry.node));
        let leaves: Vec<_> = leaves.iter().map(|leaf| entry(leaf.name().to_owned())).collect();
        let dirs = dirs.iter().map(|dir| {
            (
                dir.name().to_owned(),
                self.tree.children(&dir.node).into_iter().map(|(name, _)| entry(name)).collect(),
            )
        });
        let format: NameEscaper = if console.is_terminal { escape } else { |name| name.into() };
        write_listing(&leaves, dirs, format, console)
    }

    fn write_paths(
        &self,
        node: &ShellNode,
        path: &mut String,
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        console.writeln_raw_or_escaped(path)?;
        let length = path.len();
        for (name, child) in self.tree.children(node) {
            // Kafka: a slash at the end of what was typed is doubled, except the root's.
            if path != "/" {
                path.push('/');
            }
            path.push_str(&name);
            self.write_paths(&child, path, console)?;
            path.truncate(length);
        }
        Ok(())
    }

    fn write_subtree(
        &self,
        node: &ShellNode,
        depth: usize,
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        let blanks = "  ".repeat(depth);
        if *node == ShellNode::Unresolvable {
            return Ok(());
        }
        if !self.tree.is_directory(node) {
            for line in self.tree.text(node).split('\n') {
                console.writeln_raw_or_escaped(&format!("{blanks}{line}"))?;
            }
            return Ok(());
        }
        for (name, child) in self.tree.children(node) {
            console.writeln_raw_or_escaped(&format!("{blanks}{name}:"))?;
            self.write_subtree(&child, depth + 1, console)?;
        }
        Ok(())
    }
}

impl Interpreter for KafkaShell<'_> {
    fn state(&self) -> &State {
        self.tree.state()
    }

    fn prompt(&self) -> String {
        ">> ".to_owned()
    }

    fn run_line(
        &mut self,
        line: &str,
        history: &[String],
        console: &mut Console<'_>,
    ) -> LineResult {
        let tokens = tokens::into_texts(tokens::split_like_kafka_shell(line));
        print_failure(self.run(&tokens, history, console), console)
    }

    fn run(
        &mut self,
        tokens: &[String],
        lines: &[String],
        console: &mut Console<'_>,
    ) -> LineResult {
        // Kafka: without a prompt, its own argument parser sees the option first.
        if let Some(option) = tokens.iter().find(|token| !self.is_interactive && is_option(token)) {
            return Err(usage_error(format!("Kafka's shell does not accept {option}")));
        }
        let used = tokens.iter().rposition(|token| !token.is_empty()).map_or(0, |last| last + 1);
        let Some((typed, arguments)) = tokens[..used].split_first() else {
            return Ok(LineStatus::Done);
        };
        let refuse = |message: String, console: &mut Console<'_>| -> Result<_, Failure> {
            Ok(console.writeln_raw_or_escaped(&message).map(|()| LineStatus::Failed)?)
        };
        let command = match parse_command(typed, arguments, self.is_interactive) {
            Ok(command) => command,
            Err(message) => return refuse(message, console),
        };
        match command.name {
            // Only --help passes the parser.
            _ if arguments.iter().any(|token| is_option(token)) => print_usage(command, console)?,
            "exit" => return Ok(LineStatus::Exit),
            "help" => COMMANDS
                .iter()
                .try_for_each(|c| writeln!(console.out, "{:8} {}", c.name, c.about))?,
            // Kafka: HistoryCommandHandler counts from 0, and includes the line of this command.
            "history" => {
                let count =
                    arguments.first().map_or(lines.len(), |count| count.parse().unwrap_or(0));
                for (number, line) in
                    lines.iter().enumerate().skip(lines.len().saturating_sub(count))
                {
                    console.writeln_raw_or_escaped(&format!("{number:5}  {line}"))?;
                }
            }
            "man" => {
                let name = &arguments[0];
                let Some(command) = COMMANDS.iter().find(|command| command.name == name) else {
                    return refuse(
                        format!(
                            "man: unknown command {name}. Type help to get a list of commands."
                        ),
                        console,
                    );
                };
                print_usage(command, console)?;
            }
            "pwd" => console.writeln_raw_or_escaped(&format!("/{}", self.cwd.join("/")))?,
            name => return Ok(self.run_path_command(name, arguments, console)?),
        }
        Ok(LineStatus::Done)
    }

    fn complete(&self, line: &str) -> (usize, Vec<Pair>) {
        let (before, from, last) =
            complete::split_last_token(tokens::split_like_kafka_shell(line), line);
        let candidates = match complete::classify_next_token(&before) {
            CompletionTarget::Command => {
                complete::name_candidates(COMMANDS.iter().map(|c| c.name), &last)
            }
            CompletionTarget::TreePath => {
                let (dir, name) = last.split_at(last.rfind('/').map_or(0, |slash| slash + 1));
                let node = match self.tree.find(&self.cwd, dir).into_iter().exactly_one() {
                    Ok(entry) if self.tree.is_directory(&entry.node) => entry.node,
                    _ => return (from, Vec::new()),
                };
                let matching = self.tree.complete(&node, name, usize::MAX);
                let dir = complete::escape_for_kafka_shell(dir);
                complete::entry_candidates(matching, &dir, complete::escape_for_kafka_shell)
            }
            CompletionTarget::File | CompletionTarget::Other => Vec::new(),
        };
        (from, candidates)
    }
}

// Kafka: argparse4j takes what looks like a negative number as an argument, and a lone hyphen.
fn is_option(token: &str) -> bool {
    token.strip_prefix('-').is_some_and(|rest| !rest.is_empty() && rest.parse::<f64>().is_err())
}

/// Finds the command and checks its arguments. The errors are those of `Commands.parseCommand`.
fn parse_command(
    typed: &str,
    arguments: &[String],
    is_interactive: bool,
) -> Result<&'static KafkaCommand, String> {
    let known = COMMANDS.iter().filter(|command| is_interactive || !command.is_prompt_only);
    let matches: Vec<_> = known
        .clone()
        .filter(|command| !typed.is_empty() && command.name.starts_with(typed))
        .collect();
    let command = match matches[..] {
        [command] => command,
        [] => {
            let choices = known.map(|command| format!("'{}'", command.name)).join(", ");
            return Err(format!("invalid choice: '{typed}' (choose from {choices})"));
        }
        _ => {
            let choices = matches.iter().map(|command| command.name).join(", ");
            return Err(format!("ambiguous command: {typed} could match {choices}"));
        }
    };
    match arguments.iter().map(String::as_str).find(|token| is_option(token)) {
        Some("-h" | "--help") => return Ok(command),
        Some(option) => return Err(format!("unrecognized arguments: '{option}'")),
        None if arguments.len() < *command.arg_count.start() => {
            return Err("too few arguments".to_owned());
        }
        None => {}
    }
    if let Some(extra) = arguments.get(*command.arg_count.end()) {
        return Err(format!("unrecognized arguments: '{extra}'"));
    }
    if let Some(count) =
        arguments.first().filter(|count| command.name == "history" && count.parse::<i32>().is_err())
    {
        return Err(format!(
            "argument numEntriesToShow: could not convert '{count}' to Integer (For input \
             string: \"{count}\")"
        ));
    }
    if command.name != typed {
        return Err(format!("invalid choice: '{typed}': did you mean '{}'?", command.name));
    }
    Ok(command)
}

fn print_usage(command: &KafkaCommand, console: &mut Console<'_>) -> io::Result<()> {
    let usage = format!("{} {}", command.name, command.argument_syntax);
    writeln!(console.out, "{}: {}\n\nusage: {}", command.name, command.about, usage.trim_end())
}
