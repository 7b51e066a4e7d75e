//! Piped input, which can be read only once and may never end.

use super::{checked, is_pipe, open_with_pipe_timeout};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::retry_on_intr;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::os::fd::AsFd as _;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

/// How long a writer may pause once it has begun. A failing disk needs half a minute for a block.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

static STARTED_PIPES: AtomicUsize = AtomicUsize::new(0);

/// How many pipes have had their first bytes, or their end. Until then, the program at the other
/// end may be asking the user a question.
pub(crate) fn started_pipe_count() -> usize {
    STARTED_PIPES.load(Ordering::Relaxed)
}

/// Returns a pipe once it can be read, and any other file at once.
pub(super) fn wait_for_start(file: File) -> io::Result<File> {
    if is_pipe(&checked(file.metadata())?) {
        retry_on_intr(|| poll(&mut [PollFd::new(&file, PollFlags::IN)], None))?;
        STARTED_PIPES.fetch_add(1, Ordering::Relaxed);
    }
    Ok(file)
}

pub(crate) fn open_stdin() -> io::Result<File> {
    wait_for_start(checked(io::stdin().as_fd().try_clone_to_owned())?.into())
}

/// Reads ahead on a thread, so that a stalled writer can be detected.
pub(super) struct PipeReader {
    chunks: Receiver<io::Result<Vec<u8>>>,
    chunk: Vec<u8>,
    position: usize,
    has_received_input: bool,
    has_ended: bool,
}

impl PipeReader {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        /// The size of one read from the pipe.
        const CHUNK_SIZE: usize = 64 << 10;
        let mut file = open_with_pipe_timeout(path)?;
        if io::IsTerminal::is_terminal(&file) {
            return Err(io::Error::other(
                "it is a terminal; pipe in a tar of a log directory, or pass a path",
            ));
        }
        let (sender, chunks) = mpsc::sync_channel(4);
        // If the writer stalls, the thread blocks until the process exits.
        std::thread::Builder::new().spawn(move || {
            loop {
                let mut chunk = vec![0; CHUNK_SIZE];
                let read = match checked(file.read(&mut chunk)) {
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                    read => read,
                };
                let is_last = !matches!(read, Ok(1..));
                let sent = sender.send(read.map(|read| {
                    chunk.truncate(read);
                    chunk
                }));
                if is_last || sent.is_err() {
                    break;
                }
            }
        })?;
        Ok(Self {
            chunks,
            chunk: Vec::new(),
            position: 0,
            has_received_input: false,
            has_ended: false,
        })
    }

    /// The next chunk; an empty one at the end.
    fn receive(&mut self) -> io::Result<Vec<u8>> {
        if self.has_ended {
            return Ok(Vec::new());
        }
        // No timeout before the first bytes: the user may still be typing a password.
        let received = if self.has_received_input {
            self.chunks.recv_timeout(IDLE_TIMEOUT)
        } else {
            self.chunks.recv().map_err(Into::into)
        };
        self.has_received_input = true;
        let chunk = received.unwrap_or_else(|error| match error {
            RecvTimeoutError::Disconnected => Ok(Vec::new()),
            RecvTimeoutError::Timeout => {
                let message = format!("no input for {} seconds", IDLE_TIMEOUT.as_secs());
                Err(io::Error::new(io::ErrorKind::TimedOut, message))
            }
        });
        self.has_ended = chunk.as_ref().map_or(true, Vec::is_empty);
        chunk
    }

    /// Peeks at `min_bytes` or more bytes, or fewer at the end of input.
    pub(super) fn peek(&mut self, min_bytes: usize) -> io::Result<&[u8]> {
        while self.chunk.len() - self.position < min_bytes && !self.has_ended {
            let more = self.receive()?;
            self.chunk.extend(more);
        }
        Ok(&self.chunk[self.position..])
    }
}

impl BufRead for PipeReader {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.position >= self.chunk.len() {
            self.chunk = self.receive()?;
            self.position = 0;
        }
        Ok(&self.chunk[self.position..])
    }

    fn consume(&mut self, bytes: usize) {
        self.position += bytes;
    }
}

impl Read for PipeReader {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(out)?;
        self.consume(read);
        Ok(read)
    }
}
