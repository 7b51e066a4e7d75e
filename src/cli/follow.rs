//! `--follow`: polls a log until the user interrupts or stdout is closed.

use super::common::Common;
use super::outcome::{Failure, usage};
use crate::ids::Offset;
use crate::image::{Followed, News};
use crate::log::{Base, Diverged, Options};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) struct Following {
    pub(crate) followed: Followed,
    /// Whether the user has asked to end.
    ended: Arc<AtomicBool>,
}

impl Following {
    /// Opens a log, of which nothing is read yet.
    pub(crate) fn open(path: &Path, common: &Common, base: Base) -> Result<Self, Failure> {
        if common.as_kafka {
            let words = "--as-kafka simulates a restart and cannot be used with --follow";
            return Err(usage(words));
        }
        let options = Options { base, ..common.options() };
        let followed = Followed::new(&common.one(path)?, options)?;
        let ended = Arc::new(AtomicBool::new(false));
        listen(&ended)?;
        Ok(Self { followed, ended })
    }

    /// Waits for new records; None when it is time to stop.
    pub(crate) fn next(&mut self) -> Result<Option<News>, Failure> {
        loop {
            if self.ended.load(Ordering::Relaxed) {
                return Ok(None);
            }
            match self.followed.look()? {
                Some(news) => return Ok(Some(news)),
                None if is_read_for(Followed::PAUSE) => {}
                None => return Ok(None),
            }
        }
    }

    /// Whether the log has reached this offset.
    pub(crate) fn is_past(&self, offset: Option<Offset>) -> bool {
        let end = self.followed.log().log_end();
        offset.is_some_and(|offset| end.is_some_and(|end| end > offset))
    }
}

/// Describes a truncated or replaced log.
pub(crate) fn cut_words(parted: &Diverged) -> String {
    let at = parted.at;
    match parted.begins {
        None => format!("the node truncated its log at offset {at}: ignore the records shown from there on"),
        Some(begins) => format!(
            "the node replaced its log, probably after fetching a snapshot: offsets {at} to {} are only in the \
             snapshot",
            begins.plus(-1)
        ),
    }
}

/// SIGINT or SIGTERM ends the loop; a second one ends the process.
fn listen(ended: &Arc<AtomicBool>) -> std::io::Result<()> {
    use signal_hook::consts::{SIGINT, SIGTERM};
    use signal_hook::flag;
    for signal in [SIGINT, SIGTERM] {
        let status = signal.saturating_add(128);
        flag::register_conditional_shutdown(signal, status, Arc::clone(ended))?;
        flag::register(signal, Arc::clone(ended))?;
    }
    Ok(())
}

/// Sleeps until the timeout or a signal. Returns false if stdout was closed, as by `| head`: the next write, which
/// would reveal that, may be hours away.
#[cfg(unix)]
fn is_read_for(pause: Duration) -> bool {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    let stdout = std::io::stdout();
    // poll reports errors and hang-ups without being asked.
    let mut watched = [PollFd::new(&stdout, PollFlags::empty())];
    let Ok(pause) = Timespec::try_from(pause) else {
        return false;
    };
    match poll(&mut watched, Some(&pause)) {
        Ok(0) | Err(rustix::io::Errno::INTR) => true,
        Ok(_) => false,
        Err(_) => false,
    }
}

#[cfg(not(unix))]
fn is_read_for(pause: Duration) -> bool {
    std::thread::sleep(pause);
    true
}
