//! Runs a command inside this process, for fuzzing and for tests that run thousands.

use super::output::console::Console;
use super::{Cli, command, exit_status, first_path, is_text_format, run_with_warnings};
use clap::{ArgMatches, FromArgMatches as _};

/// Runs the arguments after the name of the program. Returns the exit status, and stdout and stderr as a pipe gets them.
pub fn run_in_process(args: Vec<std::ffi::OsString>) -> (u8, Vec<u8>, Vec<u8>) {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let args = std::iter::once("kraftlens".into()).chain(args);
    (super::run(args, &mut Console::new(&mut out, &mut err, false), false), out, err)
}

/// A command line that is parsed once and run many times.
#[derive(Debug)]
pub struct InProcessCommand(ArgMatches);

impl InProcessCommand {
    /// Parses the arguments after the name of the program.
    ///
    /// # Errors
    /// If they are not a valid command line.
    pub fn new<'a>(args: impl IntoIterator<Item = &'a str>) -> Result<Self, clap::Error> {
        command().try_get_matches_from(std::iter::once("kraftlens").chain(args)).map(Self)
    }

    /// Returns stdout and stderr as a terminal without colors would get them.
    ///
    /// # Errors
    /// If the arguments are not a valid command line.
    pub fn run(&self) -> Result<[Vec<u8>; 2], clap::Error> {
        let mut cli = Cli::from_arg_matches(&self.0)?;
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let mut console = Console::new(&mut out, &mut err, true);
        let global = cli.global.clone();
        let answer = cli
            .resolve_at_flag(first_path(&self.0))
            .and_then(|()| run_with_warnings(cli, is_text_format(&self.0), &mut console));
        global.print_queued_messages(console.err);
        exit_status::report_result(answer, self.0.subcommand_name().unwrap_or_default(), global.strict, console.err);
        Ok([out, err])
    }
}
