//! Output that nobody reads: `--quiet`, and a pipe that its reader has closed, as `head` does.

use crate::cli::args::global::GlobalArgs;
use crate::cli::outcome::EXIT_OK;
use std::io::{self, ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether the exit status of a command is a verdict. Such a command runs to its end even if nobody reads its output.
pub(crate) fn has_verdict(command: &str) -> bool {
    ["info", "audit", "verify", "compare", "preflight", "whatif", "diff"].contains(&command)
}

/// The exit status of a command that a closed pipe has stopped.
pub(crate) fn status_when_closed(command: &str) -> u8 {
    /// As if killed by SIGPIPE.
    const INTERRUPTED: u8 = 141;
    const VIEW_COMMANDS: &[&str] =
        &["", "list", "records", "history", "growth", "shell", "ls", "cat", "find", "tree", "explain", "help"];
    if VIEW_COMMANDS.contains(&command) { EXIT_OK } else { INTERRUPTED }
}

pub(crate) fn ignore_closed(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == ErrorKind::BrokenPipe { Ok(()) } else { Err(error) })
}

/// A writer that discards everything once [`GlobalArgs::is_unread`] is set.
pub(crate) struct DiscardingWriter<'a> {
    out: &'a mut dyn Write,
    is_discarded: &'a AtomicBool,
    /// Whether a closed pipe sets `is_unread`. Otherwise it is an error, which stops the command.
    outlives_reader: bool,
}

impl<'a> DiscardingWriter<'a> {
    pub(crate) fn new(out: &'a mut dyn Write, common: &'a GlobalArgs, outlives_reader: bool) -> Self {
        common.is_output_discarded.store(common.quiet, Ordering::Relaxed);
        Self { out, is_discarded: &common.is_output_discarded, outlives_reader }
    }

    fn attempt(&mut self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        if self.is_discarded.load(Ordering::Relaxed) {
            return Ok(());
        }
        match write(self.out) {
            Err(error) if error.kind() == ErrorKind::BrokenPipe && self.outlives_reader => {
                self.is_discarded.store(true, Ordering::Relaxed);
                Ok(())
            }
            result => result,
        }
    }
}

impl Write for DiscardingWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.attempt(|out| out.write_all(bytes)).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.attempt(|out| out.flush())
    }
}
