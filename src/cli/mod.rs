//! The command-line interface.
//!
//! Each command has a file with its arguments, whose doc comments are the help text, and a function
//! that writes to a `Console`. The exit status is decided only in `exit_status`.

pub(crate) mod args;
pub mod commands;
mod context;
mod dead_node;
mod exit_status;
mod flags;
mod follow;
mod in_process;
#[cfg(test)]
mod json_schemas;
mod kept_answers;
pub(crate) mod output;
mod signal;
mod threads;
mod usage_hints;

use crate::answers::doubts::notes;
use crate::base::answer::Answer;
use crate::base::error::{Error, ErrorKind};
use crate::base::text::{TimeZone, escape_keeping_shell_quotes};
use crate::image::Needs;
use crate::kafka::levels::NEXT_RELEASE;
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::{FileGroups, Moment, Reading};
use crate::source::{ArchiveCache, STDIN, Storage};
use args::at_flag::{AtArg, MomentSpec, is_in_past, resolve_at, settle};
use args::input_path;
use clap::error::ErrorKind as ClapErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory as _, FromArgMatches as _, Parser};
use commands::Command;
use context::Context;
use exit_status::{CommandKind, CommandResult, Failure};
use flags::GlobalArgs;
use itertools::Itertools as _;
use output::console::Console;
use output::json_escapes::JsonEscaper;
use output::messages::WarningsFirstWriter;
use output::pager::Pager;
use output::pipe::DiscardingWriter;
use output::progress::{self, ProgressAwareWriter};
use std::ffi::OsString;
use std::io::{BufWriter, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, LazyLock};

/// Inspect the metadata of an Apache Kafka (KRaft) cluster, even when it is down
#[derive(Debug, Parser)]
#[command(
    name = "kraftlens",
    version,
    long_version = LONG_VERSION.as_str(),
    disable_help_subcommand = true,
    subcommand_precedence_over_arg = true,
    term_width = 80,
    override_usage = "kraftlens [OPTIONS] PATH...\n       kraftlens COMMAND [OPTIONS] ..."
)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,

    #[command(flatten)]
    browse: commands::default_command::BrowseArgs,

    #[command(flatten)]
    at: AtArg,

    #[command(flatten)]
    global: GlobalArgs,
}

static LONG_VERSION: LazyLock<String> = LazyLock::new(|| {
    format!(
        "{}{}\nreads metadata of Apache Kafka 3.3 to {NEWEST_RELEASE}, and the drafts of \
         {NEXT_RELEASE}\n(metadata.version 3.3-IV3 to 4.5-IV1)\n\
         drafts that may still change: RegisterBrokerRecord version 5 (static configs),\n\
         MirrorTopicStateChangeRecord and metadata.version 4.5-IV1",
        env!("CARGO_PKG_VERSION"),
        env!("KRAFTLENS_COMMIT"),
    )
});

/// The definitions of all commands and their arguments.
pub fn command() -> clap::Command {
    input_path::with_resolved_paths(Cli::command())
}

pub use commands::help::pages as help_pages;
pub use in_process::{run_in_process, run_with_reading};

/// Runs the command line of this process.
pub fn main() -> ExitCode {
    signal::install_crash_handlers();
    let stdout = std::io::stdout();
    let stderr = std::io::stderr();
    let terminal = stdout.is_terminal();
    // A pipe that holds whole chunks saves up to a third of the time. This fails harmlessly if
    // stdout is no pipe.
    #[cfg(target_os = "linux")]
    let _ = rustix::pipe::fcntl_setpipe_size(
        &stdout,
        2 * crate::render::formats::parallel::CHUNK_BYTES,
    );
    // Neither stream is locked: the browser's threads and the panic hook write to them too.
    let mut out = BufWriter::with_capacity(1 << 16, ProgressAwareWriter::new(stdout));
    let is_err_terminal = stderr.is_terminal();
    let mut stderr = ProgressAwareWriter::new(stderr);
    let mut console = Console { is_err_terminal, ..Console::new(&mut out, &mut stderr, terminal) };
    let args = std::env::args_os().collect();
    let status = run(&mut command(), args, Reading::default(), &mut console, true);
    progress::stop();
    ExitCode::from(status)
}

/// How many inputs come from other programs, or from the keyboard.
fn count_piped_inputs(tokens: &[String]) -> usize {
    let previous = std::iter::once("").chain(tokens.iter().map(String::as_str));
    let paths = previous.zip(tokens).filter_map(|(previous, token)| {
        let joined = token.split_once('=').filter(|(option, _)| option.starts_with("--"));
        let (option, value) = joined.unwrap_or((previous, token));
        (option != "--out").then_some(if value == STDIN { "/dev/stdin" } else { value })
    });
    let is_typed = |path| path == "/dev/stdin" && std::io::stdin().is_terminal();
    paths.unique().filter(|&path| is_typed(path) || Storage::Disk.is_pipe(path.as_ref())).count()
}

/// The times among the arguments depend on `--time-zone`, so it is set before they are parsed.
/// clap reports an invalid one.
fn activate_time_zone(tokens: &[String]) {
    let mut options = tokens.iter().take_while(|token| *token != "--");
    let mut name = None;
    while let Some(option) = options.next() {
        if option == "--time-zone" {
            name = options.next().map(String::as_str);
        } else if let Some(value) = option.strip_prefix("--time-zone=") {
            name = Some(value);
        }
    }
    if let Some(Ok(zone)) = name.map(str::parse::<TimeZone>) {
        zone.activate();
    }
}

fn run(
    program: &mut clap::Command,
    mut args: Vec<OsString>,
    reading: Reading,
    console: &mut Console<'_>,
    exits_after_command: bool,
) -> u8 {
    let archives = ArchiveCache::default();
    let taken_paths = args::operands::take_more_paths(program, &mut args, &archives);
    let tokens: Vec<String> = args.iter().skip(1).map(|arg| arg.to_string_lossy().into()).collect();
    let name = tokens
        .iter()
        .find(|token| program.find_subcommand(token).is_some())
        .map_or("", String::as_str);
    activate_time_zone(&tokens);
    let matches = program.try_get_matches_from_mut(&args);
    let parsed = matches.and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches)));

    // A mistyped command parses as a path, or fails on the options of the intended command.
    let first_operand = match &parsed {
        Ok((cli, _)) => cli.browse.path.first().and_then(|path| path.to_str()),
        Err(_) => tokens.first().map(String::as_str),
    };
    if let Some(failure) =
        first_operand.and_then(|word| usage_hints::unknown_command(program, word, &tokens))
    {
        failure.print(console.err);
        return exit_status::EXIT_ERROR;
    }

    let (mut cli, matches) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return handle_parse_error(error, name, &tokens, console),
    };
    let mut ctx = cli.context();
    ctx.exits_after_command = exits_after_command;
    ctx.archives = archives;
    ctx.reading = reading;
    if exits_after_command {
        threads::start_pool();
        cli.note_unread_stdin(&matches, &ctx);
        // During a completion, the line on the screen is the one that is being typed.
        if !ctx.flags.quiet && !matches!(cli.command, Some(Command::Complete(_))) {
            progress::show_while_silent(count_piped_inputs(&tokens));
        }
    }
    console.set_color(cli.global.color);
    // The browser handles signals itself, because it has to restore the terminal.
    if cli.command.is_some() {
        signal::handle_ending_signals();
    }

    let is_at_misplaced = cli.command.is_some() && cli.at.at.is_some();
    // Of an option on both sides of the command, clap would silently keep only the later values.
    let split_option = ["--server-properties", "--assume"].into_iter().find(|option| {
        let is_it = |token: &String| token.split('=').next() == Some(option);
        tokens.splitn(2, |token| token == name).filter(|side| side.iter().any(is_it)).count() > 1
    });

    ctx.set_detail_of_notes(&matches);
    let resolved = cli.resolve_options(&matches, taken_paths, &mut ctx);
    let has_finite_output = cli.command.as_ref().is_some_and(Command::has_finite_output);
    let is_paged = console.is_terminal && !ctx.flags.no_pager && has_finite_output;
    let mut pager = Pager::new(&mut *console.out, is_paged);
    let ignores_broken_pipe = match ctx.command_kind {
        CommandKind::Verdict | CommandKind::Repair => true,
        CommandKind::View | CommandKind::Export => false,
    };
    let mut escaper = JsonEscaper::new(&mut pager, &matches);
    let mut out = DiscardingWriter {
        out: &mut escaper,
        is_discarded: &ctx.is_output_discarded,
        ignores_broken_pipe,
    };
    let mut paged = Console { out: &mut out, err: &mut *console.err, ..*console };
    let answer = match resolved {
        Ok(()) if is_at_misplaced => Err(exit_status::usage_error("--at goes after the command")),
        Ok(()) if let Some(option) = split_option => {
            Err(exit_status::usage_error(format!("put all {option} options after the command")))
        }
        Ok(()) => {
            // In a pipe, a warning would be taken for one more name. It goes to stderr instead.
            let is_list_of_names =
                !paged.is_terminal && cli.command.as_ref().is_some_and(Command::lists_names);
            run_with_warnings(cli, is_text_format(&matches) && !is_list_of_names, &ctx, &mut paged)
        }
        Err(error) => Err(error),
    };
    let must_be_whole = ctx.command_kind == CommandKind::Export;
    let answer = match pager.finish() {
        Err(error) if must_be_whole || error.kind() != std::io::ErrorKind::BrokenPipe => {
            answer.and(Err(Failure::Write(error)))
        }
        _ => answer,
    };
    let is_usage_error =
        |error: &Error| error.is_not_found() || matches!(error.kind(), ErrorKind::Usage(_));
    let is_misplaced = matches!(&answer, Err(Failure::Error(error)) if is_usage_error(error));
    if answer.is_ok() {
        ctx.note_used_assumptions();
    }
    if answer.as_ref().is_ok_and(|answer| !answer.is_unknown()) {
        ctx.print_queued_messages(console);
    } else {
        ctx.print_queued_messages_even_if_quiet(console);
    }
    let status =
        exit_status::report_result(answer, name, ctx.command_kind, ctx.flags.strict, console);
    if is_misplaced {
        print_usage_hint(&tokens, console);
    }
    status
}

impl Cli {
    fn context(&self) -> Context {
        let kind = self.command.as_ref().map_or(CommandKind::View, Command::kind);
        Context::new(self.global.clone(), kind, |name| accepts_flag(name, "at"))
    }

    /// Reads the files that the shared options name, and resolves `--at`. `taken_paths` are the
    /// inputs, if they were taken from the command line before it was parsed.
    fn resolve_options(
        &mut self,
        matches: &ArgMatches,
        taken_paths: Vec<PathBuf>,
        ctx: &mut Context,
    ) -> Result<(), Failure> {
        ctx.load_assumptions()?;
        ctx.load_schemas()?;
        ctx.load_server_properties()?;

        if let Some(command) = &self.command {
            ctx.max_age_ms = command.max_age_ms();
            if command.max_age_ms().is_some() && command.at().is_some() {
                return Err(exit_status::usage_error("--max-age cannot be used with --at"));
            }
        }

        if let Some(Command::Audit(args)) = &mut self.command
            && let Some((_, audit_matches)) = matches.subcommand()
        {
            args.take_server_logs_from_paths(audit_matches)?;
        }
        let paths = match &self.command {
            // If its two paths are two states, `diff` groups the files of each by itself.
            Some(Command::Diff(args)) => args.paths_of_one_history(ctx),
            _ if taken_paths.is_empty() => self.given_inputs(matches),
            _ => taken_paths,
        };
        let mut inputs = Vec::new();
        if !paths.is_empty() {
            let options = ctx.log_options(&ctx.request(Needs::Nothing));
            let mut groups = FileGroups::new(&paths).sharing_archives_with(&options);
            for path in ctx.take_server_properties(&paths)? {
                groups.add_server_properties(path);
            }
            inputs = groups.distinct_inputs(&paths);
            ctx.file_groups = Arc::new(groups);
        }
        match (&mut self.command, inputs.first()) {
            (Some(Command::Tree(command)), Some(input)) => command.remove_paths_from_entries(input),
            (Some(Command::Diff(args)), Some(input)) => args.join_paths(input),
            _ => {}
        }
        if inputs.len() > 1 {
            ctx.several_inputs.clone_from(&inputs);
        }

        let first = match (&self.command, inputs.first()) {
            (Some(Command::List(args)), _) => args.operands.path(ctx)?,
            (_, Some(input)) => input.clone(),
            (_, None) => input_path::resolve(first_path(matches)),
        };
        self.resolve_at_flag(&first, ctx)
    }

    /// The operands that are paths.
    fn given_inputs(&self, matches: &ArgMatches) -> Vec<PathBuf> {
        let mut paths = match &self.command {
            Some(Command::List(args)) => args.operands.paths(),
            Some(Command::Audit(args)) => {
                args.paths().iter().map(|path| input_path::resolve(path)).collect()
            }
            // With `shell --snapshot`, what clap takes for PATH is the command.
            _ if given_paths(matches, "snapshot").next().is_some() => Vec::new(),
            _ => {
                let first = ["path", "paths"].into_iter().flat_map(|id| given_paths(matches, id));
                let more = given_paths(matches, "more").filter(|it| args::operands::is_path(it));
                let among_entries =
                    given_paths(matches, "nodes").filter(|it| args::operands::holds_metadata(it));
                first.chain(more).chain(among_entries).map(input_path::resolve).collect()
            }
        };
        if paths.is_empty() {
            let is_list = matches!(self.command, Some(Command::List(_)));
            let default = if is_list { Path::new(".") } else { first_path(matches) };
            paths.push(input_path::resolve(default));
        }
        paths
    }

    /// `cat FILE | kraftlens info` reads the working directory, which may have metadata too.
    fn note_unread_stdin(&self, matches: &ArgMatches, ctx: &Context) {
        let Some((_, command)) = matches.subcommand() else { return };
        let has_default_path = match &self.command {
            Some(Command::List(args)) => args.operands.paths().is_empty(),
            // Its commands come from there.
            Some(Command::Shell(_)) => false,
            _ => command.ids().any(|id| {
                ["path", "paths"].contains(&id.as_str())
                    && command.value_source(id.as_str()) == Some(ValueSource::DefaultValue)
            }),
        };

        if has_default_path && usage_hints::is_stdin_redirected() {
            ctx.queue_note(notes::UNREAD_STDIN.to_owned());
        }
    }

    /// Resolves `--at`.
    fn resolve_at_flag(&self, path: &Path, ctx: &mut Context) -> Result<(), Failure> {
        let when = self.command.as_ref().map_or(self.at.at, Command::at);
        if !is_in_past(when) {
            ctx.at = None;
            return Ok(());
        }
        ctx.at = when.map(|when| resolve_at(when, path, ctx)).transpose()?;
        if let Some(MomentSpec::Relative(_)) = when
            && let Some(Moment::Time(time)) = ctx.at
        {
            ctx.note_requested_time(time);
        }
        if !self.command.as_ref().is_some_and(Command::prints_kafka_tree) {
            ctx.at = settle(when, ctx.at, path, &ctx.request(Needs::Everything), ctx);
        }
        Ok(())
    }
}

/// The first input path.
fn first_path(matches: &ArgMatches) -> &Path {
    // With `shell --snapshot`, what clap takes for PATH is the command.
    ["snapshot", "path", "paths"]
        .into_iter()
        .find_map(|id| given_paths(matches, id).next())
        .unwrap_or(Path::new("."))
}

/// The values of the argument `id`, if the command has it.
fn given_paths<'a>(matches: &'a ArgMatches, id: &str) -> impl Iterator<Item = &'a Path> + use<'a> {
    let command = matches.subcommand().map_or(matches, |(_, command)| command);
    command.try_get_raw(id).ok().flatten().into_iter().flatten().map(Path::new)
}

/// Handles `--help`, `--version` and usage errors.
fn handle_parse_error(
    mut error: clap::Error,
    command_name: &str,
    tokens: &[String],
    console: &mut Console<'_>,
) -> u8 {
    let answer = match error.kind() {
        ClapErrorKind::DisplayHelp => {
            let is_long = tokens.iter().any(|token| token == "--help");
            commands::help::command_help(&command(), command_name, is_long)
                .unwrap_or_else(commands::help::program_help)
        }
        ClapErrorKind::DisplayVersion => error.render().to_string(),
        ClapErrorKind::UnknownArgument
            if tokens.iter().any(|token| token.starts_with("--bootstrap-")) =>
        {
            let _ = writeln!(
                console.err,
                "error: kraftlens reads files; it does not connect to a cluster"
            );
            let _ = writeln!(
                console.err,
                "help: pass a node's log directory, as in `kraftlens info /var/lib/kafka`"
            );
            return exit_status::EXIT_ERROR;
        }
        _ => {
            usage_hints::replace_suggestions(&command(), command_name, &mut error);
            exit_status::print_clap_error(&error, command_name, console.err);
            print_usage_hint(tokens, console);
            return exit_status::EXIT_ERROR;
        }
    };
    let written = console.out.write_all(answer.as_bytes()).and_then(|()| console.out.flush());
    exit_status::report_result(
        written.map(|()| Answer::shown()).map_err(Failure::Write),
        "help",
        CommandKind::View,
        false,
        console,
    )
}

/// Runs the command. Text output starts with any warning about an incomplete state.
fn run_with_warnings(
    cli: Cli,
    is_text: bool,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    if !is_text {
        return dispatch(cli, ctx, console);
    }
    let width = console.terminal_width();
    let warnings = Some(ctx.warnings.clone());
    let mut out = WarningsFirstWriter { out: &mut *console.out, warnings, width };
    let mut inner = Console { out: &mut out, err: &mut *console.err, ..*console };
    let answer = dispatch(cli, ctx, &mut inner);
    out.print_warnings()?;
    answer
}

/// Whether the output is our own text format.
fn is_text_format(matches: &ArgMatches) -> bool {
    let Some((_, command)) = matches.subcommand() else {
        return true;
    };
    let format = command.try_get_raw("format").ok().flatten().and_then(|mut values| values.next());
    let is_compat = matches!(command.try_get_one("compat"), Ok(Some(true)));
    !is_compat && format.is_none_or(|format| format == "text")
}

fn print_usage_hint(tokens: &[String], console: &mut Console<'_>) {
    if let Some(hint) = usage_hints::usage_hint(&Cli::command(), tokens) {
        let _ = writeln!(console.err, "help: {}", escape_keeping_shell_quotes(&hint));
    }
}

/// Whether a command has the argument `id`. Any other name is a path for the browser.
fn accepts_flag(name: &str, id: &str) -> bool {
    let program = command();
    program.find_subcommand(name).unwrap_or(&program).get_arguments().any(|arg| arg.get_id() == id)
}

/// The commands for the `shell` prompt, where PATH is implicit.
fn shell_clap_command() -> clap::Command {
    Cli::command().mut_subcommands(|command| {
        command.mut_args(|arg| {
            let is_path = arg.get_id() == "path";
            arg.hide(is_path)
        })
    })
}

fn dispatch(cli: Cli, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    match (cli.command, cli.browse.path.first()) {
        (Some(_), Some(path)) => Err(exit_status::usage_error(format!(
            "PATH goes after the command, but {} comes before it",
            path.display()
        ))),
        (Some(command), None) => command.run(ctx, console),
        (None, Some(_)) => commands::default_command::run(cli.browse, ctx, console),
        (None, None) => {
            let _ = console.err.write_all(commands::help::program_help().as_bytes());
            Ok(Answer::error())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_flags_are_inherited_by_hints() {
        for (args_text, tokens, flags) in [
            ("", "info", ""),
            ("--at 7 --no-mmap", "list topics", "--at 7"),
            ("--at 7", "some/path", "--at 7"),
            // These have their own moments, or none.
            ("--at 7", "diff --from 3", ""),
            ("--at 7", "verify", ""),
            ("--at 7", "ls --at=3", ""),
            ("--schema my/dir --as-kafka", "ls", "--as-kafka --schema my/dir"),
            ("--as-kafka", "ls --include-damaged", ""),
            ("--include-damaged --reveal", "cat /", "--include-damaged --reveal"),
            ("--max-batch 64M", "info", "--max-batch 67108864"),
        ] {
            let args = ["kraftlens"].into_iter().chain(args_text.split_whitespace());
            let cli = Cli::try_parse_from(args.chain(["path"])).unwrap();
            let mut ctx = cli.context();
            assert!(cli.resolve_at_flag(Path::new("path"), &mut ctx).is_ok());
            let tokens: Vec<String> = tokens.split(' ').map(str::to_owned).collect();
            let inherited = ctx.inherited_flags(&tokens, &ctx.request(Needs::Everything));
            assert_eq!(inherited, Vec::from_iter(flags.split_whitespace()), "{tokens:?}");
        }
    }

    #[test]
    fn clap_definition_is_valid() {
        command().debug_assert();
    }
}
