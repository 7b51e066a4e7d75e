//! A pager for answers that are longer than the terminal.

use std::io::{self, Write};
use std::process::{Child, Command, Stdio};

/// Buffers output until it is complete, or longer than the screen.
pub(crate) struct Pager<'a> {
    out: &'a mut dyn Write,
    to: To,
}

enum To {
    Out,
    /// What was written so far, and how many lines fit.
    Held(Vec<u8>, usize),
    Pager(Child),
}

impl<'a> Pager<'a> {
    /// Passes output straight through unless `is_wanted`.
    pub(crate) fn new(out: &'a mut dyn Write, is_wanted: bool) -> Self {
        let size = terminal_size::terminal_size().filter(|_| is_wanted);
        let to = size.map_or(To::Out, |(_, height)| To::Held(Vec::new(), usize::from(height.0)));
        Self { out, to }
    }

    /// Waits until the user has read it all.
    pub(crate) fn end(self) -> io::Result<()> {
        match self.to {
            To::Out => self.out.flush(),
            To::Held(held, _) => {
                self.out.write_all(&held)?;
                self.out.flush()
            }
            To::Pager(mut child) => {
                drop(child.stdin.take());
                child.wait().map(drop)
            }
        }
    }
}

/// The pager of the user, or `less`; none when there is none.
fn spawn() -> Option<Child> {
    let wanted = std::env::var("PAGER").unwrap_or_else(|_| "less".to_owned());
    let words = shlex::split(&wanted)?;
    let (name, args) = words.split_first()?;
    let mut command = Command::new(name);
    if std::env::var_os("LESS").is_none() {
        // Ends by itself when all fits, keeps colors, and leaves the text on the screen.
        command.env("LESS", "FRX");
    }
    let child = command.args(args).stdin(Stdio::piped()).spawn().ok()?;
    // Leave Ctrl-C to the pager; if we exited, it would be orphaned on the terminal.
    #[cfg(unix)]
    drop(signal_hook::flag::register(signal_hook::consts::SIGINT, std::sync::Arc::default()));
    Some(child)
}

impl Write for Pager<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.to {
            To::Out => self.out.write(bytes),
            To::Pager(child) => match &mut child.stdin {
                Some(stdin) => stdin.write(bytes),
                None => Err(io::ErrorKind::BrokenPipe.into()),
            },
            To::Held(held, height) => {
                held.extend_from_slice(bytes);
                if held.iter().filter(|byte| **byte == b'\n').count() >= *height {
                    let held = std::mem::take(held);
                    self.to = spawn().map_or(To::Out, To::Pager);
                    self.write_all(&held)?;
                }
                Ok(bytes.len())
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.to {
            To::Out => self.out.flush(),
            To::Held(..) => Ok(()),
            To::Pager(child) => child.stdin.as_mut().map_or(Ok(()), Write::flush),
        }
    }
}
