//! Runs a command inside this process, for fuzzing and for tests that run thousands.

use super::output::console::Console;
use crate::log::Reading;
use std::cell::RefCell;
use std::ffi::OsString;

/// Runs the arguments after the name of the program. Returns the exit status, and stdout and stderr
/// as a pipe gets them, or a terminal of 80 columns without colors.
pub fn run_in_process(
    args: impl IntoIterator<Item = impl Into<OsString>>,
    is_terminal: bool,
) -> (u8, Vec<u8>, Vec<u8>) {
    run_with_reading(args, is_terminal, Reading::default())
}

/// Like [`run_in_process`], for a caller that looks at the reading afterwards.
pub fn run_with_reading(
    args: impl IntoIterator<Item = impl Into<OsString>>,
    is_terminal: bool,
    reading: Reading,
) -> (u8, Vec<u8>, Vec<u8>) {
    thread_local! {
        /// Building it takes longer than many commands.
        static PROGRAM: RefCell<Option<clap::Command>> = const { RefCell::new(None) };
    }
    let first: &[&str] =
        if is_terminal { &["kraftlens", "--no-pager", "--color=never"] } else { &["kraftlens"] };
    let args = first.iter().map(OsString::from).chain(args.into_iter().map(Into::into)).collect();
    let mut program = PROGRAM.take().unwrap_or_else(super::command);
    let mut out = Vec::new();
    let mut err = Vec::new();
    let mut console = Console::new(&mut out, &mut err, is_terminal);
    console.fixed_width = Some(80);
    let status = super::run(&mut program, args, reading, &mut console, false);
    PROGRAM.set(Some(program));
    (status, out, err)
}
