//! The warning that precedes any answer from a state with unknown records.

use crate::base::text::Escaped;
pub(crate) use crate::evidence::IncompleteState;
use crate::image::State;
use std::io::{self, Write};
use std::sync::{Arc, Mutex, PoisonError};

/// The warnings collected so far, and how many have been printed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Warnings(Arc<Mutex<(Vec<String>, usize)>>);

impl Warnings {
    pub(crate) fn add(&self, state: &State) {
        let Some(incomplete) = IncompleteState::from_state(state) else {
            return;
        };
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for sentence in incomplete.summary {
            if !all.0.contains(&sentence) {
                all.0.push(sentence);
            }
        }
    }

    /// Takes the warnings that have not been printed.
    pub(crate) fn take(&self) -> Vec<String> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let count = all.0.len();
        let printed = std::mem::replace(&mut all.1, count);
        all.0.get(printed..).unwrap_or_default().to_vec()
    }
}

/// A writer that prints the warnings before the first line of output.
pub(crate) struct WarningWriter<'a> {
    pub(crate) out: &'a mut dyn Write,
    pub(crate) warnings: Warnings,
    pub(crate) has_started: bool,
}

impl WarningWriter<'_> {
    /// Prints the pending warnings, unless output has already begun.
    pub(crate) fn print_warnings(&mut self) -> io::Result<()> {
        if !std::mem::replace(&mut self.has_started, true) {
            for line in self.warnings.take() {
                writeln!(self.out, "{}", Escaped(&line))?;
            }
        }
        Ok(())
    }
}

impl Write for WarningWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.print_warnings()?;
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}
