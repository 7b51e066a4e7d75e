//! `kraftlens PATH`: the browser on a terminal, else what `info` says.

use super::check;
use crate::base::answer::Answer;
use crate::cli::context::Context;
use crate::cli::exit_status::{CommandResult, Failure};
use crate::cli::output::console::Console;
use crate::cli::output::guard::output_guard;
use crate::cli::signal::handle_ending_signals;
use crate::export::remove_partial_files;
use crate::image::Needs;
use crate::source::STDIN;
use crate::tui;
use std::io::IsTerminal as _;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct BrowseArgs {
    /// What to browse; without a terminal the same as `info PATH`
    #[arg(value_name = "PATH")]
    pub(crate) path: Vec<PathBuf>,
}

/// Runs the browser, or `info` if there is no terminal.
pub(crate) fn run(args: BrowseArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let is_dumb_terminal = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    // With the files on stdin, keys come from the terminal itself, as in less.
    #[allow(clippy::disallowed_methods, reason = "the terminal is not an input file")]
    let has_keyboard = std::io::stdin().is_terminal()
        || args.path.iter().any(|path| path.as_os_str() == STDIN)
            && std::fs::File::open("/dev/tty").is_ok();
    if is_dumb_terminal || !console.is_terminal || !has_keyboard {
        handle_ending_signals();
        return check::info(&check::InfoArgs::new(args.path), ctx, console);
    }
    let server_properties = ctx.given_configs();
    let log = ctx.log_options(&ctx.request(Needs::Everything));
    log.archives.set_interactive();
    // It would draw over the screen.
    crate::cli::output::progress::stop();
    let mut read_option_args = ctx.flags.file_reading_flags();
    read_option_args.extend(ctx.flags.assumption_flags());
    let options = tui::Options {
        allowed_secrets_mode: ctx.flags.secrets_mode(),
        theme: if console.paint.is_enabled() { tui::Theme::Color } else { tui::Theme::Monochrome },
        read_options: tui::ReadOptions { log, server_properties },
        read_option_args,
        output_guard: output_guard(&args.path, &ctx.flags),
    };
    let result = tui::run(args.path, options);
    // The browser may have been left while it saved a table.
    remove_partial_files(|| ());

    match result {
        // The browser has already shown the problems.
        Ok(exit) => {
            for text in exit.copied_texts {
                writeln!(console.out, "{text}")?;
            }
            let Some(signal) = exit.signal else {
                return Ok(Answer::shown());
            };
            console.out.flush()?;
            tui::exit_by_signal(signal)
        }
        Err(tui::BrowseError::Load(error)) => Err(Failure::Error(error)),
        Err(tui::BrowseError::Terminal(error)) => Err(Failure::Write(error)),
        Err(panic @ tui::BrowseError::Panicked(_)) => {
            Err(Failure::Other { message: panic.to_string(), hint: None })
        }
    }
}
