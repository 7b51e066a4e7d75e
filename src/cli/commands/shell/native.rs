//! The commands of our prompt: Kafka's ten, and every command of the command line without its PATH.

use super::complete::{self, CompletionTarget};
use super::loaded_files::LoadedFiles;
use super::{Interpreter, LineResult, LineStatus, print_failure, tokens};
use crate::answers::tree::of_session;
use crate::base::answer::Answer;
use crate::base::text::{Escaped, HumanTime, shell_quote, shell_quote_path};
use crate::cli::args::at_flag::{MomentSpec, resolve_at, settle};
use crate::cli::commands::Command;
use crate::cli::commands::tree::TreeCommand;
use crate::cli::commands::tree::entries::WorkingDir;
use crate::cli::context::Context;
use crate::cli::exit_status::{Failure, print_clap_error, usage_error};
use crate::cli::output::console::Console;
use crate::cli::output::json_escapes::JsonEscaper;
use crate::cli::{self, Cli};
use crate::evidence::combine_configs;
use crate::image::rewind::{UndoneRecords, require_known};
use crate::image::{Needs, State};
use crate::query::tree::Tree;
use clap::FromArgMatches as _;
use clap::error::{ContextKind, ErrorKind};
use itertools::Itertools as _;
use rustyline::completion::{FilenameCompleter, Pair};
use std::cell::OnceCell;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Commands that exist only at the prompt: name, arguments, description.
const BUILTINS: [(&str, &str, &str); 6] = [
    ("cd", "[NODE]", "Change directory (default: the root)"),
    ("pwd", "", "Print the current directory"),
    ("history", "[COUNT]", "Print the lines typed so far, or the last COUNT"),
    ("man", "COMMAND", "Show the help of a command, as `COMMAND --help` does"),
    ("help", "[COMMAND]", "Print this list"),
    ("exit", "", "Exit, like Ctrl-D"),
];

/// Commands that are not available at the prompt.
const UNAVAILABLE_COMMANDS: [&str; 7] =
    ["recover", "apply", "shell", "help", "completions", "complete", "pages"];

/// Our shell over one state.
pub(super) struct NativeShell {
    path: PathBuf,
    /// That of `loaded`.
    ctx: Context,
    loaded: LoadedFiles,
    cwd: String,
    command: clap::Command,
    /// The doubts that the files have given any answer so far.
    pub(super) session: Answer,
}

impl NativeShell {
    pub(super) fn new(path: PathBuf, ctx: Context, loaded: LoadedFiles) -> Self {
        let command = cli::shell_clap_command();
        Self { path, ctx, loaded, cwd: "/".to_owned(), command, session: Answer::shown() }
    }

    fn tree(&self) -> Tree<'_> {
        Tree::new(self.loaded.state(), self.ctx.flags.secrets_mode())
            .with_server_properties(self.loaded.server_properties())
    }

    fn command_names(&self) -> Vec<&str> {
        let all = self.command.get_subcommands().map(clap::Command::get_name);
        let available = all.filter(|name| !UNAVAILABLE_COMMANDS.contains(name));
        available.chain(BUILTINS.iter().map(|(name, ..)| *name)).sorted_unstable().dedup().collect()
    }

    /// Shows how to run `command` outside the prompt, where `rest` can pipe or redirect it.
    fn pipe_error(&self, command: &str, rest: &str) -> Failure {
        let mut tokens = tokens::split_prompt_line(command);
        let name = tokens.first().map_or("", String::as_str);
        if tokens::TREE_PATH_COMMANDS.contains(&name) && self.cwd != "/" {
            self.make_entries_absolute(&mut tokens);
        }

        let mut words = Vec::from_iter(self.ctx.flags.file_reading_flags());
        words.extend(self.ctx.flags.assumption_flags());
        if self.ctx.at.is_some() {
            words.push(format!("--at={}", self.loaded.state().image().provenance().offset));
        }
        words.append(&mut tokens);
        let words = words.iter().map(|word| shell_quote(word)).join(" ");
        let path = shell_quote_path(&self.path);
        Failure::Other {
            message: "this prompt has no pipes or redirections".to_owned(),
            hint: Some(format!(
                "run it in your own shell: kraftlens shell {path} {words} {}",
                rest.trim()
            )),
        }
    }

    /// Rewrites a command on the tree, so that it means the same at the root.
    fn make_entries_absolute(&self, tokens: &mut Vec<String>) {
        let (operands, _) = tokens::operands_and_pending_flag(&self.command, tokens);
        if operands.is_empty() {
            tokens.push(self.cwd.clone());
        }

        let cwd = WorkingDir::new(self.tree(), &self.cwd);
        for index in operands {
            // An object such as `topic:orders` is no path.
            let path = cwd.absolute_path(&tokens[index]).into_owned();
            if !cwd.tree.find(&path).is_empty() {
                tokens[index] = path;
            }
        }
    }

    /// Hints and guides show commands as they are typed outside the prompt. Those work here too:
    /// the name of the program is dropped, and so is the PATH if it is that of the shell.
    fn drop_program_and_path(&self, tokens: &mut Vec<String>) {
        if tokens.len() < 2 || tokens[0] != "kraftlens" {
            return;
        }
        tokens.remove(0);

        let own_paths = [&self.path, self.loaded.state().image().log().path(), Path::new("PATH")];
        if tokens.get(1).is_some_and(|token| own_paths.contains(&Path::new(token))) {
            tokens.remove(1);
        }
    }

    /// The help of a command, with a usage line that has no PATH.
    fn command_help(&self, name: &str, is_long: bool) -> String {
        let mut built = self.command.clone();
        built.build();
        let arguments = built.find_subcommand(name).into_iter().flat_map(|it| it.get_positionals());

        let mut usage = format!("{name} [OPTIONS]");
        for argument in arguments.filter(|argument| !tokens::is_path(argument)) {
            usage += &format!(" {argument}");
        }
        // The shell's own state is the other side.
        if name == "diff" {
            usage += " [BEFORE]";
        }

        let program = self.command.clone().mut_subcommand(name, |it| it.override_usage(usage));
        cli::commands::help::command_help(&program, name, is_long).unwrap_or_default()
    }

    fn cd(&mut self, target: &[String], console: &mut Console<'_>) -> LineResult {
        let tree = self.tree();
        let (nodes, shortfall) =
            WorkingDir::new(tree, &self.cwd).find_or_report_missing(target, "/", console);
        let mut status = LineStatus::from_failed(shortfall.has_failed);
        let mut cwd = self.cwd.clone();
        for node in nodes {
            let path = tree.path(&node);
            if node.is_directory() {
                cwd = path;
            } else {
                let _ = writeln!(console.err, "error: {}: not a directory", Escaped(&path));
                status = LineStatus::Failed;
            }
        }
        self.cwd = cwd;
        Ok(status)
    }

    fn help(&mut self, name: Option<&str>, console: &mut Console<'_>) -> LineResult {
        let Some(name) = name else {
            for name in self.command_names() {
                let builtin = BUILTINS
                    .iter()
                    .find(|(builtin, ..)| *builtin == name)
                    .map(|(.., about)| (*about).into());
                let about =
                    builtin.or_else(|| self.command.find_subcommand(name)?.get_about().cloned());
                writeln!(console.out, "  {name:9}  {}", about.unwrap_or_default())?;
            }
            writeln!(
                console.out,
                "\nOmit PATH here. Tab completes; `COMMAND --help` explains one."
            )?;
            return Ok(LineStatus::Done);
        };
        if let Some((name, arguments, about)) =
            BUILTINS.iter().find(|(builtin, ..)| *builtin == name)
        {
            let usage = format!("{name} {arguments}");
            writeln!(console.out, "{about}\n\nUsage: {}", usage.trim_end())?;
            return Ok(LineStatus::Done);
        }
        self.run_command(&[name.to_owned(), "--help".to_owned()], console)
    }

    /// Runs a command of the command line, with the shell's PATH inserted. `tokens` is not empty.
    fn run_command(&mut self, tokens: &[String], console: &mut Console<'_>) -> LineResult {
        let name = &tokens[0];
        let names = self.command_names();
        if !names.contains(&name.as_str()) {
            let hint = match names
                .iter()
                .filter(|known| known.starts_with(name.as_str()))
                .join(" or ")
                .as_str()
            {
                "" => "`help` lists the commands".to_owned(),
                candidates => format!("did you mean {candidates}?"),
            };
            return Err(Failure::Other {
                message: format!("unknown command '{}'", Escaped(name)),
                hint: Some(hint),
            });
        }
        let mut args: Vec<OsString> = tokens.iter().map(OsString::from).collect();
        if let Some(index) = tokens::implicit_path_index(&self.command, tokens) {
            args.insert(index, self.path.clone().into_os_string());
        }
        args.insert(0, "kraftlens".into());
        let matches = self.command.clone().try_get_matches_from(args);
        let parsed = matches.and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches)));
        let (mut line, matches) = match parsed {
            Ok((line, _)) if line.global.time_zone.as_ref().is_some_and(|it| !it.is_active()) => {
                writeln!(console.err, "error: --time-zone can only be set when the shell starts")?;
                return Ok(LineStatus::Failed);
            }
            Ok(parsed) => parsed,
            Err(error) if error.kind() == ErrorKind::DisplayHelp => {
                let is_long = tokens.iter().any(|token| token == "--help");
                write!(console.out, "{}", self.command_help(name, is_long))?;
                return Ok(LineStatus::Done);
            }
            Err(mut error) => {
                // The usage has a PATH.
                error.remove(ContextKind::Usage);
                cli::usage_hints::replace_suggestions(&self.command, name, &mut error);
                print_clap_error(&error, name, console.err);
                return Ok(LineStatus::Failed);
            }
        };
        if let Some(Command::Audit(args)) = &mut line.command
            && let Some((_, audit_matches)) = matches.subcommand()
        {
            args.take_server_logs_from_paths(audit_matches)?;
        }
        let mut out = JsonEscaper::new(&mut *console.out, &matches);
        let console = &mut Console { out: &mut out, err: &mut *console.err, ..*console };
        if line.global.schema.is_some() {
            return Err(usage_error("--schema can only be given when the shell starts"));
        }
        let mut ctx = self.ctx.for_prompt_line(&line.global);
        ctx.set_detail_of_notes(&matches);
        let changes = self.loaded.find_changes();
        // The assumptions travel with the logs, so those that were opened cannot serve.
        let has_own_assumptions = !line.global.assumptions.is_empty();
        if has_own_assumptions {
            ctx.load_assumptions()?;
        }
        if changes.is_some() || has_own_assumptions {
            ctx.forget_found_inputs();
        }
        // A history also depends on the partition directories, which its key does not cover. And
        // nothing that is kept says which assumptions it has needed.
        ctx.assumed_configs.forget_used();
        if changes.is_some() || !ctx.assumed_configs.is_empty() {
            ctx.reading.discard_all_but::<UndoneRecords>();
        }
        let when = line.command.as_ref().and_then(Command::at);
        let mut at = when.map(|when| resolve_at(when, &self.path, &ctx)).transpose()?;
        if !line.command.as_ref().is_some_and(Command::prints_kafka_tree) {
            at = settle(when, at, &self.path, &ctx.request(Needs::Everything), &ctx);
        }
        let is_present = when == Some(MomentSpec::End) || !cli::accepts_flag(name, "at");
        ctx.at = if is_present { None } else { at.or(self.ctx.at) };
        ctx.max_age_ms = line.command.as_ref().and_then(Command::max_age_ms);
        if ctx.max_age_ms.is_some() && ctx.at.is_some() {
            return Err(usage_error("--max-age cannot be used with --at"));
        }
        if !line.global.properties_paths.is_empty() {
            ctx.load_server_properties()?;
        }

        let status = match line.command {
            Some(command) => self.run_on_loaded_files(&command, changes, &mut ctx, console)?,
            None => LineStatus::Done,
        };
        ctx.note_used_assumptions();
        ctx.print_queued_messages(console);
        Ok(status)
    }

    /// Runs a command with what the shell has kept, and says if the files have changed since.
    fn run_on_loaded_files(
        &mut self,
        command: &Command,
        mut changes: Option<String>,
        ctx: &mut Context,
        console: &mut Console<'_>,
    ) -> LineResult {
        let usage = KeptUsage::of(command);
        let reads_like_shell = ctx.flags == self.ctx.flags
            && ctx.at == self.ctx.at
            && ctx.max_age_ms.is_none()
            && ctx.assumed_configs.is_empty();

        // The state and the first diagnosis have to be from the same files.
        let is_first_diagnosis = usage == KeptUsage::Assessment && !self.loaded.has_assessment();
        if reads_like_shell
            && is_first_diagnosis
            && let Some(changes) = changes.take()
        {
            ctx.reload_server_properties(&self.ctx.flags.properties_paths)?;
            ctx.reading.discard();
            self.loaded = LoadedFiles::new(&self.path, true, ctx)?.0;
            self.ctx = ctx.clone();
            console.note(&format!("{changes}, so the files were read again"))?;
        }

        let may_use_kept = match usage {
            KeptUsage::State | KeptUsage::Assessment => true,
            KeptUsage::IfUnchanged => changes.is_none(),
            KeptUsage::Nothing => false,
        };
        if reads_like_shell && may_use_kept {
            *ctx = self.ctx.for_prompt_line(&ctx.flags);
            ctx.kept.clone_from(&self.loaded.kept);
        } else if changes.is_some() {
            ctx.reload_server_properties(&self.ctx.flags.properties_paths)?;
        }

        let result = match command {
            Command::Tree(command) => self.show_tree(command, ctx, console),
            _ => command.run(ctx, console).map(|answer| {
                self.session = of_session(&answer).with_doubts_of(&self.session);
                LineStatus::from_failed(answer.is_unknown())
            }),
        };

        let is_from_kept = ctx.kept.as_ref().is_some_and(|kept| kept.take_was_used())
            || (matches!(command, Command::Tree(_)) && ctx.reads_same_state(&self.ctx));
        let unwatched_since = self.loaded.take_time_of_unwatched_diagnosis();
        if is_from_kept && let Some(changes) = changes {
            console.out.flush()?;
            console.note(&format!(
                "{changes} since the shell read the files; to see the changes, start a new shell"
            ))?;
        } else if let Some(time) = unwatched_since {
            console.out.flush()?;
            console.note(&format!(
                "the partition directories were read at {}, and may have changed since; `audit` \
                 checks them as they are now",
                HumanTime(time)
            ))?;
        }
        result
    }

    fn show_tree(
        &mut self,
        command: &TreeCommand,
        ctx: &Context,
        console: &mut Console<'_>,
    ) -> LineResult {
        let input = &ctx.request(Needs::Nothing);
        let reread = (!ctx.reads_same_state(&self.ctx))
            .then(|| ctx.read_unchecked_state(&self.path, input))
            .transpose()?;
        if reread.is_none() {
            ctx.queue_remarks(self.loaded.remarks.clone());
        }
        let state = reread.as_ref().unwrap_or(self.loaded.state());
        require_known(state.image().log(), command.needs())?;
        let mut caveats =
            ctx.check_state(std::slice::from_ref(&self.path), state, &|_| true, input);
        let others = if reread.is_some() { &OnceCell::new() } else { &self.loaded.other_configs };
        let of_nodes = command.compare_nodes(state, &self.cwd, &self.path, others, ctx);
        caveats.others.extend_from_slice(of_nodes.caveats());
        self.session = caveats.doubts.apply_to(of_nodes).with_doubts_of(&self.session);
        let files =
            combine_configs(&ctx.given_configs_for(state.image()), self.loaded.server_properties());
        let tree = Tree::new(state, ctx.flags.secrets_mode()).with_server_properties(&files);
        let cwd = WorkingDir { tree, path: &self.cwd, caveats: caveats.as_caveats() };

        let shortfall = if ctx.kept.is_some() {
            self.loaded.with_pages(|pages| command.show(cwd, Some(pages), ctx, console))?
        } else {
            command.show(cwd, None, ctx, console)?
        };
        Ok(if shortfall.doubt.is_some() && !shortfall.has_failed {
            LineStatus::PartlyKnown
        } else {
            LineStatus::from_failed(shortfall.has_failed)
        })
    }
}

/// What a command takes from the files that the shell has loaded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeptUsage {
    State,
    /// And the state.
    Assessment,
    /// It reads the log by itself, and must not mix that with older files.
    IfUnchanged,
    /// It compares two readings, or vouches for the files as they are.
    Nothing,
}

impl KeptUsage {
    fn of(command: &Command) -> Self {
        match command {
            Command::Tree(TreeCommand::Cat(_)) | Command::Info(_) => Self::Assessment,
            Command::Tree(_) | Command::List(_) | Command::Access(_) => Self::State,
            Command::History(_) => Self::IfUnchanged,
            _ => Self::Nothing,
        }
    }
}

impl Interpreter for NativeShell {
    fn state(&self) -> &State {
        self.loaded.state()
    }

    /// `/image/topics >> `, or with `--at`, `/image/topics @ 2026-01-01 14:00:00 UTC >> `.
    fn prompt(&self) -> String {
        let position = self.loaded.state().image().provenance();
        match self.ctx.at {
            None => format!("{} >> ", self.cwd),
            Some(_) if position.time.0 > 0 => {
                format!("{} @ {} >> ", self.cwd, HumanTime(position.time))
            }
            Some(_) => format!("{} @ offset {} >> ", self.cwd, position.offset),
        }
    }

    fn run_line(
        &mut self,
        line: &str,
        history: &[String],
        console: &mut Console<'_>,
    ) -> LineResult {
        // Text that is pasted arrives as one line.
        if line.contains('\n') {
            for part in line.lines() {
                let status = self.run_line(part, history, console)?;
                if matches!(status, LineStatus::Failed | LineStatus::Exit) {
                    return Ok(status);
                }
            }
            return Ok(LineStatus::Done);
        }
        if let Some((command, rest)) = tokens::split_at_pipe(line) {
            return print_failure(Err(self.pipe_error(command, rest)), console);
        }

        let mut tokens = tokens::split_prompt_line(line);
        self.drop_program_and_path(&mut tokens);
        let result = self.run(&tokens, history, console);
        print_failure(result, console)
    }

    fn run(
        &mut self,
        tokens: &[String],
        lines: &[String],
        console: &mut Console<'_>,
    ) -> LineResult {
        let Some((name, arguments)) = tokens.split_first() else {
            return Ok(LineStatus::Done);
        };
        let name = if name == "quit" { "exit" } else { name };
        let Some((_, syntax, _)) = BUILTINS.iter().find(|(builtin, ..)| *builtin == name) else {
            return self.run_command(tokens, console);
        };
        let count = arguments.first().map_or(Ok(lines.len()), |count| count.parse());
        if arguments.iter().any(|token| token == "--help" || token == "-h") {
            return self.help(Some(name), console);
        } else if name == "history" && (count.is_err() || arguments.len() > 1) {
            // The history of the cluster, not of the prompt.
            return self.run_command(tokens, console);
        } else if let Some(extra) = arguments.get(usize::from(!syntax.is_empty())) {
            return Err(usage_error(format!("{name} takes no {extra}")));
        }
        match name {
            "cd" => return self.cd(arguments, console),
            "pwd" => writeln!(console.out, "{}", self.cwd)?,
            "history" => {
                for (number, line) in
                    lines.iter().enumerate().skip(lines.len().saturating_sub(count.unwrap_or(0)))
                {
                    writeln!(console.out, "{number:5}  {}", Escaped(line))?;
                }
            }
            "man" if arguments.is_empty() => {
                return Err(usage_error("man takes the name of a command"));
            }
            "help" | "man" => return self.help(arguments.first().map(String::as_str), console),
            _ => return Ok(LineStatus::Exit),
        }
        Ok(LineStatus::Done)
    }

    fn complete(&self, line: &str) -> (usize, Vec<Pair>) {
        let (before, from, last) =
            complete::split_last_token(tokens::split_keeping_double_quotes(line), line);
        let candidates = match complete::classify_next_token(&before) {
            CompletionTarget::Command => {
                complete::name_candidates(self.command_names().into_iter(), &last)
            }
            CompletionTarget::TreePath => {
                complete::tree_path_candidates(WorkingDir::new(self.tree(), &self.cwd), &last)
            }
            CompletionTarget::File => {
                return FilenameCompleter::new()
                    .complete_path(line, line.len())
                    .unwrap_or_default();
            }
            CompletionTarget::Other => complete::argument_candidates(&self.command, &before, &last),
        };
        (from, candidates)
    }
}
