//! Output that nobody reads: `--quiet`, and a pipe that its reader has closed, as `head` does.

use super::common::Common;
use super::outcome::ANSWERED;
use std::io::{self, ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether the exit status of a command is a verdict. Such a command runs to its end even if nobody reads its output.
pub(super) fn has_verdict(command: &str) -> bool {
    ["info", "audit", "verify", "compare", "preflight", "whatif", "diff"].contains(&command)
}

/// The exit status of a command that a closed pipe has stopped.
pub(super) fn status_when_closed(command: &str) -> u8 {
    /// As if killed by SIGPIPE.
    const INTERRUPTED: u8 = 141;
    const LOOK: &[&str] =
        &["", "list", "records", "history", "growth", "shell", "ls", "cat", "find", "tree", "explain", "help"];
    if LOOK.contains(&command) { ANSWERED } else { INTERRUPTED }
}

pub(super) fn ignore_closed(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == ErrorKind::BrokenPipe { Ok(()) } else { Err(error) })
}

/// A writer that discards everything once [`Common::is_unread`] is set.
pub(super) struct Output<'a> {
    out: &'a mut dyn Write,
    is_unread: &'a AtomicBool,
    /// Whether a closed pipe sets `is_unread`. Otherwise it is an error, which stops the command.
    outlives_reader: bool,
}

impl<'a> Output<'a> {
    pub(super) fn new(out: &'a mut dyn Write, common: &'a Common, outlives_reader: bool) -> Self {
        common.is_unread.store(common.quiet, Ordering::Relaxed);
        Self { out, is_unread: &common.is_unread, outlives_reader }
    }

    fn attempt(&mut self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        if self.is_unread.load(Ordering::Relaxed) {
            return Ok(());
        }
        match write(self.out) {
            Err(error) if error.kind() == ErrorKind::BrokenPipe && self.outlives_reader => {
                self.is_unread.store(true, Ordering::Relaxed);
                Ok(())
            }
            result => result,
        }
    }
}

impl Write for Output<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.attempt(|out| out.write_all(bytes)).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.attempt(|out| out.flush())
    }
}
