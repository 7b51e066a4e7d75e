//! `--follow`: polls a log until the user interrupts or stdout is closed.

use super::args::global::GlobalArgs;
use super::outcome::{Failure, usage};
use crate::base::ids::Offset;
use crate::image::{LiveState, LiveUpdate};
use crate::log::{BaseSnapshot, LogOptions};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) struct FollowSession {
    pub(crate) followed: LiveState,
    /// Whether the user has asked to end.
    interrupted: Arc<AtomicBool>,
}

impl FollowSession {
    /// Opens a log, of which nothing is read yet.
    pub(crate) fn open(path: &Path, common: &GlobalArgs, base: BaseSnapshot) -> Result<Self, Failure> {
        if common.as_kafka {
            let message = "--as-kafka simulates a restart and cannot be used with --follow";
            return Err(usage(message));
        }
        let options = LogOptions { base, ..common.options() };
        let followed = LiveState::new(&common.resolve_copy(path)?, options)?;
        let interrupted = Arc::new(AtomicBool::new(false));
        register_signals(&interrupted)?;
        Ok(Self { followed, interrupted })
    }

    /// Waits for new records; None when it is time to stop.
    pub(crate) fn next_update(&mut self) -> Result<Option<LiveUpdate>, Failure> {
        loop {
            if self.interrupted.load(Ordering::Relaxed) {
                return Ok(None);
            }
            match self.followed.poll()? {
                Some(update) => return Ok(Some(update)),
                None if wait_unless_stdout_closed(LiveState::POLL_INTERVAL) => {}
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

/// SIGINT or SIGTERM ends the loop; a second one ends the process.
fn register_signals(interrupted: &Arc<AtomicBool>) -> std::io::Result<()> {
    use signal_hook::consts::{SIGINT, SIGTERM};
    use signal_hook::flag;
    for signal in [SIGINT, SIGTERM] {
        let status = signal.saturating_add(128);
        flag::register_conditional_shutdown(signal, status, Arc::clone(interrupted))?;
        flag::register(signal, Arc::clone(interrupted))?;
    }
    Ok(())
}

/// Sleeps until the timeout or a signal. Returns false if stdout was closed, as by `| head`: the next write, which
/// would reveal that, may be hours away.
#[cfg(unix)]
fn wait_unless_stdout_closed(pause: Duration) -> bool {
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
fn wait_unless_stdout_closed(pause: Duration) -> bool {
    std::thread::sleep(pause);
    true
}
