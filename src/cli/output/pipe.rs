//! Output that nobody reads: `--quiet`, and a pipe that its reader has closed, as `head` does.

use std::io::{self, ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// A writer that discards everything once `is_discarded` is set.
pub(crate) struct DiscardingWriter<'a> {
    pub(crate) out: &'a mut dyn Write,
    pub(crate) is_discarded: &'a AtomicBool,
    /// Whether a closed pipe sets `is_discarded`. Otherwise it is an error, which stops the
    /// command.
    pub(crate) ignores_broken_pipe: bool,
}

impl DiscardingWriter<'_> {
    fn write_or_discard(
        &mut self,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        if self.is_discarded.load(Ordering::Relaxed) {
            return Ok(());
        }
        match write(self.out) {
            Err(error) if error.kind() == ErrorKind::BrokenPipe && self.ignores_broken_pipe => {
                self.is_discarded.store(true, Ordering::Relaxed);
                Ok(())
            }
            result => result,
        }
    }
}

impl Write for DiscardingWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_or_discard(|out| out.write_all(bytes)).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.write_or_discard(|out| out.flush())
    }
}
