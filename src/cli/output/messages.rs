//! Notes and warnings that wait to be printed.

use crate::answers::input::{of_lost_records, of_unknown_records};
use crate::base::messages::MessageQueue;
use crate::base::text::escape_keeping_shell_quotes;
use crate::image::State;
use crate::render::wrap_hanging;
use std::io::{self, Write};

/// Writes an unescaped note or warning. It is wrapped to the `width` of a terminal, and stays one
/// line for a pipe.
pub(super) fn write_message(
    text: &str,
    width: Option<usize>,
    to: &mut dyn Write,
) -> io::Result<()> {
    const CONTINUATION: &str = "  ";
    let mut indent = "";
    for line in wrap_hanging(&escape_keeping_shell_quotes(text), width, CONTINUATION.len()) {
        writeln!(to, "{indent}{line}")?;
        indent = CONTINUATION;
    }
    Ok(())
}

impl MessageQueue {
    /// Adds the warnings about a state with unknown records.
    pub(crate) fn warn_if_incomplete(&self, state: &State) {
        for warning in of_unknown_records(state) {
            self.push_unique(warning);
        }
    }

    /// Adds the warning that an answer is made from only a part of the state.
    pub(crate) fn warn_if_damaged(&self, state: &State) {
        self.warn_if_incomplete(state);
        if let Some(warning) = of_lost_records(state) {
            self.push_unique(warning);
        }
    }
}

/// A writer that prints the warnings before the first line of output.
pub(crate) struct WarningsFirstWriter<'a> {
    pub(crate) out: &'a mut dyn Write,
    /// None once output has begun.
    pub(crate) warnings: Option<MessageQueue>,
    /// The width of the terminal; None for a pipe.
    pub(crate) width: Option<usize>,
}

impl WarningsFirstWriter<'_> {
    /// Prints the pending warnings, unless output has already begun.
    pub(crate) fn print_warnings(&mut self) -> io::Result<()> {
        let lines = self.warnings.take().map(|warnings| warnings.take_new()).unwrap_or_default();
        lines.iter().try_for_each(|line| write_message(line, self.width, self.out))
    }
}

impl Write for WarningsFirstWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.print_warnings()?;
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}
