//! Piped input, which can be read only once and may never end.

use super::open;
use std::io::{self, BufRead, Read};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

/// How long a writer may pause once it has begun. A failing disk needs half a minute for a block.
const PATIENCE: Duration = Duration::from_secs(120);

/// Reads ahead on a thread, so that a stalled writer can be detected.
pub(super) struct Piped {
    parts: Receiver<io::Result<Vec<u8>>>,
    part: Vec<u8>,
    at: usize,
    has_begun: bool,
    has_ended: bool,
}

impl Piped {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        /// The size of one read from the pipe.
        const PART: usize = 64 << 10;
        let mut file = open(path)?;
        if io::IsTerminal::is_terminal(&file) {
            return Err(io::Error::other("it is a terminal: pipe a tar of a log directory into it, or give a path"));
        }
        let (sender, parts) = mpsc::sync_channel(4);
        // If the writer stalls, the thread blocks until the process exits.
        std::thread::spawn(move || {
            loop {
                let mut part = vec![0; PART];
                let read = match file.read(&mut part) {
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                    read => read,
                };
                let is_last = !matches!(read, Ok(1..));
                let sent = sender.send(read.map(|read| {
                    part.truncate(read);
                    part
                }));
                if is_last || sent.is_err() {
                    break;
                }
            }
        });
        Ok(Self { parts, part: Vec::new(), at: 0, has_begun: false, has_ended: false })
    }

    /// The next part; an empty one at the end.
    fn receive(&mut self) -> io::Result<Vec<u8>> {
        if self.has_ended {
            return Ok(Vec::new());
        }
        // No timeout before the first bytes: the user may still be typing a password.
        let received = match self.has_begun {
            true => self.parts.recv_timeout(PATIENCE),
            false => self.parts.recv().map_err(Into::into),
        };
        self.has_begun = true;
        let part = received.unwrap_or_else(|error| match error {
            RecvTimeoutError::Disconnected => Ok(Vec::new()),
            RecvTimeoutError::Timeout => {
                let words = format!("no input for {} seconds", PATIENCE.as_secs());
                Err(io::Error::new(io::ErrorKind::TimedOut, words))
            }
        });
        self.has_ended = part.as_ref().map_or(true, Vec::is_empty);
        part
    }

    /// Peeks at `least` or more bytes, or fewer at the end of input.
    pub(super) fn ahead(&mut self, least: usize) -> io::Result<&[u8]> {
        while self.part.len().saturating_sub(self.at) < least {
            let more = self.receive()?;
            if more.is_empty() {
                break;
            }
            self.part.extend(more);
        }
        Ok(self.part.get(self.at..).unwrap_or_default())
    }
}

impl BufRead for Piped {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.at >= self.part.len() {
            (self.part, self.at) = (self.receive()?, 0);
        }
        Ok(self.part.get(self.at..).unwrap_or_default())
    }

    fn consume(&mut self, bytes: usize) {
        self.at = self.at.saturating_add(bytes);
    }
}

impl Read for Piped {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(out)?;
        self.consume(read);
        Ok(read)
    }
}
