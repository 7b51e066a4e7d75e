//! Keeps a state up to date as its log grows.

use super::Image;
use super::replay::observer::{NoObserver, Observer};
use super::replay::state::{PausedPass, State};
use crate::base::error::Result;
use crate::log::{self, Divergence, Log, LogFollower, LogOptions};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The state of a log that a node writes to.
///
/// To show a live state, call [`poll`](Self::poll) every `POLL_INTERVAL`; it never waits. After an
/// update, call [`apply_new_records`](Self::apply_new_records), whose [`Observer`] sees each
/// change.
///
/// Each returned [`State`] is independent and immutable, like one from [`State::read`], and shares
/// unchanged data with the previous one.
#[derive(Debug)]
pub struct LiveState {
    follower: LogFollower,
    log: Arc<Log>,
    paused: PausedPass,
    applied_batches: usize,
}

/// What changed since the log was last polled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LiveUpdate {
    /// The log grew.
    Appended {
        /// The indexes of the new batches.
        batches: Range<usize>,
        /// The new snapshots, as indexes into [`Log::ignored_files`].
        snapshots: Range<usize>,
    },
    /// The whole log is read again, usually because the node truncated or replaced it
    /// ([`Divergence::has_truncation_or_gap`]).
    Reopened(Divergence),
}

impl LiveState {
    /// The polling interval. An active controller writes a record every half second even when idle
    /// (`metadata.max.idle.interval.ms`).
    pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(250);

    /// Opens a log without replaying it. The next [`apply_new_records`](Self::apply_new_records)
    /// replays all of it.
    ///
    /// # Errors
    /// Fails like [`Log::open`], or if the input cannot grow; see [`LogFollower::new`].
    pub fn new(path: &Path, options: LogOptions) -> Result<Self> {
        let options = LogOptions { follow: true, ..options };
        let log = Arc::new(Log::open(path, &options)?);
        Ok(Self {
            follower: LogFollower::new(&log, &options)?,
            paused: PausedPass::new(&log),
            log,
            applied_batches: 0,
        })
    }

    /// The log at the last poll.
    pub fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// The image built so far.
    pub(crate) fn image(&self) -> &Image {
        self.paused.replay().image()
    }

    /// The state built so far.
    pub fn to_state(&self) -> State {
        self.paused.clone().resume(&self.log, NoObserver).finish()
    }

    /// Polls for new records, which the next [`apply_new_records`](Self::apply_new_records)
    /// applies. Returns `None` if nothing changed.
    ///
    /// # Errors
    /// On an I/O error, or if the directory no longer exists.
    pub fn poll(&mut self) -> Result<Option<LiveUpdate>> {
        let Some(update) = self.follower.poll(&self.log)? else {
            return Ok(None);
        };
        let (log, update) = match update {
            log::LogUpdate::Appended(log) => {
                let batches = self.log.batch_count()..log.batch_count();
                let snapshots = self.log.ignored_files().len()..log.ignored_files().len();
                (Arc::new(log), LiveUpdate::Appended { batches, snapshots })
            }
            log::LogUpdate::Reopened(log, divergence) => {
                let log = Arc::new(log);
                self.paused = PausedPass::new(&log);
                self.applied_batches = 0;
                (log, LiveUpdate::Reopened(divergence))
            }
        };
        self.log = log;
        Ok(Some(update))
    }

    /// Applies all unread records, notifying the observer, and returns the observer.
    pub fn apply_new_records<O: Observer>(&mut self, observer: O) -> O {
        let log = Arc::clone(&self.log);
        // Move instead of cloning, so that unshared data can be updated in place.
        let paused = std::mem::replace(&mut self.paused, PausedPass::new(&log));
        let mut pass = paused.resume(&log, observer);
        pass.read_batches(self.applied_batches..log.batch_count());
        self.applied_batches = log.batch_count();
        let (paused, observer) = pass.pause();
        self.paused = paused;
        observer
    }
}
