//! A pager for answers that are longer than the terminal.

use super::progress;
use std::io::{self, Write};
use std::process::{Child, Command, Stdio};

/// Buffers output until it is complete, or longer than the screen.
pub(crate) struct Pager<'a> {
    out: &'a mut dyn Write,
    destination: Destination,
}

enum Destination {
    Direct,
    /// What was written so far, and how many lines fit.
    Buffer {
        buffer: Vec<u8>,
        screen_height: usize,
    },
    Pager(Child),
}

impl<'a> Pager<'a> {
    /// Passes output straight through unless `is_enabled`.
    pub(crate) fn new(out: &'a mut dyn Write, is_enabled: bool) -> Self {
        let destination = match terminal_size::terminal_size() {
            Some((_, rows)) if is_enabled => {
                Destination::Buffer { buffer: Vec::new(), screen_height: rows.0.into() }
            }
            _ => Destination::Direct,
        };
        Self { out, destination }
    }

    /// Waits until the user has read it all.
    pub(crate) fn finish(self) -> io::Result<()> {
        match self.destination {
            Destination::Direct => self.out.flush(),
            Destination::Buffer { buffer, .. } => {
                self.out.write_all(&buffer)?;
                self.out.flush()
            }
            Destination::Pager(mut child) => child.wait().map(drop),
        }
    }
}

/// Starts `$PAGER` or `less`; None if that fails.
fn spawn_pager() -> Option<Child> {
    let pager = std::env::var("PAGER").unwrap_or_else(|_| "less".to_owned());
    let args_with_name = shlex::split(&pager)?;
    let (name, args) = args_with_name.split_first()?;
    let mut command = Command::new(name);
    if std::env::var_os("LESS").is_none() {
        // Quits if the text fits, keeps colors, and leaves the text on the screen.
        command.env("LESS", "FRX");
    }
    progress::stop();
    let child = command.args(args).stdin(Stdio::piped()).spawn().ok()?;
    // Leave Ctrl-C to the pager; if we exited, it would be orphaned on the terminal.
    crate::cli::signal::survive_sigint();
    Some(child)
}

impl Write for Pager<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.destination {
            Destination::Direct => self.out.write(bytes),
            Destination::Pager(child) => {
                child.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?.write(bytes)
            }
            Destination::Buffer { buffer, screen_height } => {
                buffer.extend_from_slice(bytes);
                if buffer.iter().filter(|byte| **byte == b'\n').count() >= *screen_height {
                    let buffer = std::mem::take(buffer);
                    self.destination =
                        spawn_pager().map_or(Destination::Direct, Destination::Pager);
                    self.write_all(&buffer)?;
                }
                Ok(bytes.len())
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.destination {
            Destination::Direct => self.out.flush(),
            Destination::Buffer { .. } => Ok(()),
            Destination::Pager(child) => child.stdin.as_mut().map_or(Ok(()), Write::flush),
        }
    }
}
