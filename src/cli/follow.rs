//! `--follow`: polls a log until the user interrupts or stdout is closed.

use super::exit_status::{Failure, usage_error};
use super::signal::set_flag_on_signal;
use crate::cli::context::{Context, InputRequest};
use crate::image::{LiveState, LiveUpdate};
use crate::log::{BaseSnapshot, LogOptions, Moment};
use signal_hook::consts::{SIGINT, SIGTERM};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) struct FollowSession {
    pub(crate) live_state: LiveState,
    /// Set by SIGINT or SIGTERM.
    interrupted: Arc<AtomicBool>,
}

impl FollowSession {
    /// Opens a log without reading it.
    pub(crate) fn open(
        path: &Path,
        base: BaseSnapshot,
        input: &InputRequest,
        ctx: &Context,
    ) -> Result<Self, Failure> {
        if ctx.flags.as_kafka {
            return Err(usage_error(
                "--as-kafka simulates a restart and cannot be used with --follow",
            ));
        }
        let options = LogOptions { base, ..ctx.log_options(input) };
        let live_state = LiveState::new(&ctx.opener(input).path_of_best_copy(path)?, options)?;
        let interrupted = Arc::new(AtomicBool::new(false));
        set_flag_on_signal(SIGINT, &interrupted)?;
        set_flag_on_signal(SIGTERM, &interrupted)?;
        Ok(Self { live_state, interrupted })
    }

    /// Waits for new records; None when it is time to stop.
    pub(crate) fn next_update(&mut self) -> Result<Option<LiveUpdate>, Failure> {
        let _pause = super::output::progress::pause();
        while !self.interrupted.load(Ordering::Relaxed) {
            let update = self.live_state.poll()?;
            if update.is_some() || !sleep_unless_stdout_closes(LiveState::POLL_INTERVAL) {
                return Ok(update);
            }
        }
        Ok(None)
    }

    /// Whether the log has reached `--to`. Only an offset ends following.
    pub(crate) fn has_passed_offset(&self, to: Option<Moment>) -> bool {
        let Some(Moment::Offset(to)) = to else { return false };
        self.live_state.log().segments_end().is_some_and(|end| end > to)
    }
}

/// Sleeps until the timeout or a signal. Returns false if stdout was closed, as by `| head`: the
/// next write, which would reveal that, may be hours away.
fn sleep_unless_stdout_closes(pause: Duration) -> bool {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    let stdout = std::io::stdout();
    // poll reports errors and hang-ups without being asked.
    let mut watched = [PollFd::new(&stdout, PollFlags::empty())];
    let pause = Timespec::try_from(pause).unwrap_or_default();
    matches!(poll(&mut watched, Some(&pause)), Ok(0) | Err(rustix::io::Errno::INTR))
}
