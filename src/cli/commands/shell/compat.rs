//! `--compat`: the commands of kafka-metadata-shell 4.3.1, its listings and messages to the byte.
//!
//! What it would print on stdout goes to stdout here too, its messages included. Where it stops with an exception
//! (names that it lists and cannot look up) we continue.

use super::complete::{self, Candidates, Target};
use super::{Interpreter, LineResult, LineStatus, tokens};
use crate::base::text::escape;
use crate::cli::args::global::GlobalArgs;
use crate::cli::commands::tree::entries::write_kafka_text;
use crate::cli::outcome::{CommandResult, Failure, Outcome, usage};
use crate::cli::output::columns;
use crate::cli::output::console::Console;
use crate::image::State;
use crate::query::tree::{ShellEntry, ShellNode, ShellTree, Tree, read_as_shell};
use std::io;
use std::path::Path;

/// A command of Kafka's shell (`Interpreter`).
struct KafkaCommand {
    name: &'static str,
    /// Whether it is a command of the prompt only.
    is_prompt_only: bool,
    min_args: usize,
    /// The most arguments; none when there is no limit.
    max_args: Option<usize>,
    arguments: &'static str,
    about: &'static str,
}

const fn command(
    name: &'static str,
    prompt: bool,
    min_args: usize,
    max_args: Option<usize>,
    arguments: &'static str,
    about: &'static str,
) -> KafkaCommand {
    KafkaCommand { name, is_prompt_only: prompt, min_args, max_args, arguments, about }
}

// These descriptions are ours, not copied from Kafka.
static COMMANDS: [KafkaCommand; 10] = [
    command("cat", false, 1, None, "NODE...", "print an entry in Kafka's format"),
    command("cd", true, 0, Some(1), "[NODE]", "change directory (default: the root)"),
    command("exit", true, 0, Some(0), "", "exit the shell, like Ctrl-D"),
    command("find", false, 0, None, "[NODE...]", "list paths recursively"),
    command("help", true, 0, Some(0), "", "this list"),
    command("history", true, 0, Some(1), "[COUNT]", "the lines typed so far, or the last COUNT"),
    command("ls", false, 0, None, "[NODE...]", "list a directory"),
    command("man", true, 1, Some(1), "COMMAND", "what one command does"),
    command("pwd", true, 0, Some(0), "", "print the current directory"),
    command("tree", false, 1, None, "NODE...", "print entries and their contents recursively"),
];

enum ParsedLine {
    Empty,
    Run(&'static str, Vec<String>),
    Help(&'static KafkaCommand),
    /// It is refused, in Kafka's words.
    Refused(String),
}

/// Kafka's shell over one file.
pub(super) struct KafkaShell<'a> {
    tree: ShellTree<'a>,
    cwd: Vec<String>,
    is_interactive: bool,
}

/// Reads the one file that Kafka's shell takes.
pub(super) fn read(path: &Path, common: &GlobalArgs) -> Result<State, Failure> {
    let log = common.open(path)?;
    if log.dir().is_some() {
        return Err(usage(format!(
            "--compat reads one file, as Kafka's shell does; {} is a directory",
            path.display()
        )));
    }
    Ok(read_as_shell(log))
}

/// Runs one command on a file.
pub(crate) fn run_command(
    path: &Path,
    tokens: &[String],
    common: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let state = read(path, common)?;
    let tree = ShellTree::new(Tree::new(&state, common.secrets()));
    let mut shell = KafkaShell::new(tree, false);
    // Kafka: its own arguments are read by the same rules first, and an option stops it there.
    if let Some(option) = tokens.iter().find(|token| is_option(token)) {
        return Err(usage(format!("Kafka's shell does not accept {option}")));
    }
    let status = shell.execute(tokens, &[], console)?;
    Ok(Outcome { failed: status == LineStatus::Failed, ..Outcome::new(state.defects()) })
}

impl<'a> KafkaShell<'a> {
    pub(super) fn new(tree: ShellTree<'a>, prompt: bool) -> Self {
        Self { tree, cwd: Vec::new(), is_interactive: prompt }
    }

    fn execute(&mut self, tokens: &[String], lines: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
        let (name, arguments) = match parse(tokens, self.is_interactive) {
            ParsedLine::Empty => return Ok(LineStatus::Done),
            ParsedLine::Refused(message) => {
                write_kafka_text(&message, console)?;
                return Ok(LineStatus::Failed);
            }
            ParsedLine::Help(command) => {
                describe(command, console)?;
                return Ok(LineStatus::Done);
            }
            ParsedLine::Run(name, arguments) => (name, arguments),
        };
        let here = [".".to_owned()];
        let targets: &[String] = if arguments.is_empty() { &here } else { &arguments };
        match name {
            "cat" => self.cat(targets, console),
            "cd" => self.cd(arguments.first().map_or("/", String::as_str), console),
            "exit" => Ok(LineStatus::Exit),
            "find" => self.find(targets, console),
            "help" => {
                for command in &COMMANDS {
                    writeln!(console.out, "{:8} {}", command.name, command.about)?;
                }
                Ok(LineStatus::Done)
            }
            "history" => history(arguments.first(), lines, console),
            "ls" => self.ls(targets, console),
            "man" => man(arguments.first().map_or("", String::as_str), console),
            "pwd" => {
                write_kafka_text(&format!("/{}", self.cwd.join("/")), console)?;
                Ok(LineStatus::Done)
            }
            _ => self.tree(targets, console),
        }
    }

    // Kafka: CatCommandHandler.
    fn cat(&self, targets: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
        let mut status = LineStatus::Done;
        for target in targets {
            let found = self.tree.find(&self.cwd, target);
            if found.is_empty() {
                write_kafka_text(&format!("cat: {target}: No such file or directory."), console)?;
                status = LineStatus::Failed;
            }
            for entry in found {
                if self.tree.is_directory(&entry.node) {
                    write_kafka_text(&format!("cat: {target}: Is a directory"), console)?;
                    status = LineStatus::Failed;
                } else {
                    write_kafka_text(&self.tree.text(&entry.node), console)?;
                }
            }
        }
        Ok(status)
    }

    // Kafka: CdCommandHandler tries every match; the last directory wins.
    fn cd(&mut self, target: &str, console: &mut Console<'_>) -> io::Result<LineStatus> {
        let mut status = LineStatus::Done;
        let found = self.tree.find(&self.cwd, target);
        if found.is_empty() {
            write_kafka_text(&format!("cd: {target}: no such directory."), console)?;
            status = LineStatus::Failed;
        }
        for entry in found {
            if self.tree.is_directory(&entry.node) {
                self.cwd = entry.path;
            } else {
                write_kafka_text(&format!("cd: {target}: not a directory."), console)?;
                status = LineStatus::Failed;
            }
        }
        Ok(status)
    }

    // Kafka: FindCommandHandler: paths begin with the argument as it was typed.
    fn find(&self, targets: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
        let mut status = LineStatus::Done;
        for target in targets {
            let found = self.tree.find(&self.cwd, target);
            if found.is_empty() {
                write_kafka_text(&format!("find: {target}: no such file or directory."), console)?;
                status = LineStatus::Failed;
            }
            for entry in found {
                self.write_paths(&entry.node, &mut target.clone(), console)?;
            }
        }
        Ok(status)
    }

    fn write_paths(&self, node: &ShellNode, path: &mut String, console: &mut Console<'_>) -> io::Result<()> {
        write_kafka_text(path, console)?;
        let length = path.len();
        for (name, child) in self.tree.children(node) {
            // Kafka: a slash at the end of what was typed is doubled, but for the root's.
            if path != "/" {
                path.push('/');
            }
            path.push_str(&name);
            self.write_paths(&child, path, console)?;
            path.truncate(length);
        }
        Ok(())
    }

    // Kafka: LsCommandHandler.
    fn ls(&self, targets: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
        let mut status = LineStatus::Done;
        let mut found: Vec<ShellEntry> = Vec::new();
        for target in targets {
            let entries = self.tree.find(&self.cwd, target);
            if entries.is_empty() {
                write_kafka_text(&format!("ls: {target}: no such file or directory."), console)?;
                status = LineStatus::Failed;
            }
            found.extend(entries);
        }
        let (dirs, leaves): (Vec<_>, Vec<_>) = found.iter().partition(|entry| self.tree.is_directory(&entry.node));
        let names: Vec<String> = leaves.iter().map(|entry| entry.name().to_owned()).collect();
        self.write_names(&names, console)?;
        let headings = !leaves.is_empty() || dirs.len() > 1;
        let mut first = leaves.is_empty();
        for dir in dirs {
            let children = self.tree.children(&dir.node);
            // Kafka: an empty directory shows nothing, and yet the next one is no longer the first.
            let is_first = std::mem::take(&mut first);
            if children.is_empty() {
                continue;
            }
            if headings {
                if !is_first {
                    writeln!(console.out)?;
                }
                write_kafka_text(&format!("{}:", dir.name()), console)?;
            }
            let names: Vec<String> = children.into_iter().map(|(name, _)| name).collect();
            self.write_names(&names, console)?;
        }
        Ok(status)
    }

    fn write_names(&self, names: &[String], console: &mut Console<'_>) -> io::Result<()> {
        let shown: Vec<_> = if console.is_terminal {
            names.iter().map(|name| escape(name)).collect()
        } else {
            names.iter().map(|name| name.into()).collect()
        };
        columns::write_columns(&shown, console.columns, console.out)
    }

    // Kafka: TreeCommandHandler.
    fn tree(&self, targets: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
        let mut status = LineStatus::Done;
        for target in targets {
            let found = self.tree.find(&self.cwd, target);
            if found.is_empty() {
                write_kafka_text(&format!("tree: {target}: No such file or directory."), console)?;
                status = LineStatus::Failed;
            }
            for entry in found {
                self.write_subtree(&entry.node, 0, console)?;
            }
        }
        Ok(status)
    }

    fn write_subtree(&self, node: &ShellNode, depth: usize, console: &mut Console<'_>) -> io::Result<()> {
        let blanks = "  ".repeat(depth);
        if *node == ShellNode::Unreachable {
            return Ok(());
        }
        if !self.tree.is_directory(node) {
            for line in self.tree.text(node).split('\n') {
                write_kafka_text(&format!("{blanks}{line}"), console)?;
            }
            return Ok(());
        }
        for (name, child) in self.tree.children(node) {
            write_kafka_text(&format!("{blanks}{name}:"), console)?;
            self.write_subtree(&child, depth.saturating_add(1), console)?;
        }
        Ok(())
    }
}

impl Interpreter for KafkaShell<'_> {
    fn tokens(&self, line: &str) -> Vec<String> {
        tokens::texts(tokens::split_kafka(line))
    }

    fn run(&mut self, tokens: &[String], lines: &[String], console: &mut Console<'_>) -> LineResult {
        Ok(self.execute(tokens, lines, console)?)
    }

    fn report_failure(&self, failure: Failure, _: &mut Console<'_>) -> Result<(), Failure> {
        Err(failure)
    }

    fn complete(&self, line: &str) -> Candidates {
        let (before, from, last) = complete::split_last(&tokens::split_kafka(line), line);
        match complete::target(&before, &last) {
            Target::Command(prefix) => complete::commands(COMMANDS.iter().map(|c| c.name), prefix, from),
            Target::Path(path) => {
                let cut = path.rfind('/').map_or(0, |position| position.saturating_add(1));
                let (dir, name) = path.split_at_checked(cut).unwrap_or((path, ""));
                let mut entries = self.tree.find(&self.cwd, dir);
                let node = match (entries.pop(), entries.pop()) {
                    (Some(entry), None) if self.tree.is_directory(&entry.node) => entry.node,
                    _ => return Candidates::default(),
                };
                let matching = self.tree.complete(&node, name, complete::MAX_CANDIDATES);
                let dir = complete::escape_for_kafka(dir);
                complete::names(matching, &dir, from, complete::escape_for_kafka)
            }
            Target::File | Target::Nothing => Candidates::default(),
        }
    }
}

// Kafka: argparse4j takes what looks like a negative number as an argument, and a lone hyphen.
fn is_option(token: &str) -> bool {
    token.strip_prefix('-').is_some_and(|rest| !rest.is_empty() && rest.parse::<f64>().is_err())
}

/// Reads words as `Commands.parseCommand` does.
fn parse(tokens: &[String], prompt: bool) -> ParsedLine {
    let used = tokens.iter().rposition(|token| !token.is_empty());
    let tokens = used.and_then(|last| tokens.get(..=last)).unwrap_or_default();
    let Some((typed, arguments)) = tokens.split_first() else {
        return ParsedLine::Empty;
    };
    let quoted = |names: &[&str], quote: &str| {
        let quoted: Vec<_> = names.iter().map(|n| format!("{quote}{n}{quote}")).collect();
        quoted.join(", ")
    };
    let known: Vec<&'static KafkaCommand> = COMMANDS.iter().filter(|c| prompt || !c.is_prompt_only).collect();
    let names = |commands: &[&KafkaCommand]| commands.iter().map(|c| c.name).collect::<Vec<_>>();
    let exact = known.iter().find(|command| command.name == typed);
    let command: &'static KafkaCommand = match exact {
        Some(command) => command,
        None => {
            let candidates: Vec<&'static KafkaCommand> = known
                .iter()
                .copied()
                .filter(|command| !typed.is_empty() && command.name.starts_with(typed.as_str()))
                .collect();
            match candidates.as_slice() {
                [] => {
                    let choices = quoted(&names(&known), "'");
                    let message = format!("invalid choice: '{typed}' (choose from {choices})");
                    return ParsedLine::Refused(message);
                }
                [one] => one,
                several => {
                    let choices = quoted(&names(several), "");
                    let message = format!("ambiguous command: {typed} could match {choices}");
                    return ParsedLine::Refused(message);
                }
            }
        }
    };
    if let Some(option) = arguments.iter().find(|token| is_option(token)) {
        if matches!(option.as_str(), "-h" | "--help") {
            return ParsedLine::Help(command);
        }
        return ParsedLine::Refused(format!("unrecognized arguments: '{option}'"));
    }
    if arguments.len() < command.min_args {
        return ParsedLine::Refused("too few arguments".to_owned());
    }
    if let Some(extra) = command.max_args.and_then(|max_args| arguments.get(max_args)) {
        return ParsedLine::Refused(format!("unrecognized arguments: '{extra}'"));
    }
    if command.name == "history"
        && let Some(count) = arguments.first()
        && count.parse::<i32>().is_err()
    {
        return ParsedLine::Refused(format!(
            "argument numEntriesToShow: could not convert '{count}' to Integer (For input string: \
             \"{count}\")"
        ));
    }
    if exact.is_none() {
        let name = command.name;
        return ParsedLine::Refused(format!("invalid choice: '{typed}': did you mean '{name}'?"));
    }
    ParsedLine::Run(command.name, arguments.to_vec())
}

// Kafka: HistoryCommandHandler: numbers from 0, the line of this command among them.
fn history(count: Option<&String>, lines: &[String], console: &mut Console<'_>) -> io::Result<LineStatus> {
    let wanted = count.and_then(|count| count.parse::<i32>().ok());
    let wanted = wanted.map_or(usize::MAX, |count| usize::try_from(count).unwrap_or(0));
    let skip = lines.len().saturating_sub(wanted);
    for (number, line) in lines.iter().enumerate().skip(skip) {
        write_kafka_text(&format!("{number:5}  {line}"), console)?;
    }
    Ok(LineStatus::Done)
}

fn man(name: &str, console: &mut Console<'_>) -> io::Result<LineStatus> {
    let Some(command) = COMMANDS.iter().find(|command| command.name == name) else {
        let message = format!("man: unknown command {name}. Type help to get a list of commands.");
        write_kafka_text(&message, console)?;
        return Ok(LineStatus::Failed);
    };
    describe(command, console)?;
    Ok(LineStatus::Done)
}

fn describe(command: &KafkaCommand, console: &mut Console<'_>) -> io::Result<()> {
    let blank = if command.arguments.is_empty() { "" } else { " " };
    writeln!(console.out, "{}: {}", command.name, command.about)?;
    writeln!(console.out)?;
    writeln!(console.out, "usage: {}{blank}{}", command.name, command.arguments)
}
