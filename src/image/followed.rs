//! A state that continues with its log.

use super::observer::{NoObserver, Observer};
use super::state::{Paused, State};
use super::{Image, Replay};
use crate::error::Result;
use crate::log::{self, Diverged, Follower, Log, Options};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The state of a log that a node writes to.
///
/// [`advance`](Self::advance) looks once what came, takes it in and returns; it never waits. Whoever shows
/// the state keeps this in a thread of its own and calls it every [`PAUSE`](Self::PAUSE):
///
/// ```no_run
/// use kraftlens::image::{Followed, State};
/// use kraftlens::log::Options;
/// # fn show(state: State) -> bool { false }
/// # fn main() -> kraftlens::error::Result<()> {
/// let mut followed = Followed::open("/var/lib/kafka/metadata".as_ref(), Options::default())?;
/// let mut more = show(followed.state());
/// while more {
///     std::thread::sleep(Followed::PAUSE);
///     if followed.advance()?.is_some() {
///         more = show(followed.state());
///     }
/// }
/// # Ok(())
/// # }
/// ```
///
/// A [`State`] that it gives is one of its own, as [`State::read`] makes them, and does not change; it
/// shares all that did not change with the one before. To observe each change, call
/// [`look`](Self::look) and then [`read`](Self::read) with an [`Observer`] instead of `advance`.
#[derive(Debug)]
pub struct Followed {
    follower: Follower,
    log: Arc<Log>,
    paused: Paused,
    /// How many batches of the log were taken in; none while all of the log is still to be read.
    taken: Option<usize>,
}

/// What came since a log was looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum News {
    /// More of the same log.
    More {
        /// The new batches, as places in the table of all batches.
        batches: Range<usize>,
        /// Snapshots that were taken, as places in [`Log::passed_over`].
        snapshots: Range<usize>,
    },
    /// All of the log is read again, mostly because the node cut it or has another in its place
    /// ([`Diverged::is_loss`]).
    Other(Diverged),
}

impl News {
    /// What a log has grown by.
    fn between(before: &Log, after: &Log) -> Self {
        Self::More {
            batches: before.batch_count()..after.batch_count(),
            snapshots: before.passed_over().len()..after.passed_over().len(),
        }
    }
}

impl Followed {
    /// How long to wait between two looks: an active controller writes a record every half a second, also
    /// when nothing happens (`metadata.max.idle.interval.ms`).
    pub const PAUSE: Duration = Duration::from_millis(250);

    /// Opens a log and reads its state.
    ///
    /// # Errors
    /// Those of [`Log::open`]; and when what is there cannot grow, see [`Follower::new`].
    pub fn open(path: &Path, options: Options) -> Result<Self> {
        let mut followed = Self::new(path, options)?;
        followed.read(NoObserver);
        Ok(followed)
    }

    /// Opens a log, of which [`read`](Self::read) then reads all.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn new(path: &Path, options: Options) -> Result<Self> {
        let options = Options { follow: true, ..options };
        let log = Arc::new(Log::open(path, &options)?);
        Ok(Self { follower: Follower::new(&log, &options)?, paused: Paused::new(&log, |_| true), log, taken: None })
    }

    /// The log as it was when it was last looked at.
    pub fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// The image of what was read.
    pub fn image(&self) -> &Image {
        self.replay().image()
    }

    /// The image of what was read, and the records of a transaction that is open.
    pub fn replay(&self) -> &Replay {
        self.paused.replay()
    }

    /// The state of what was read.
    pub fn state(&self) -> State {
        self.paused.clone().go_on(&self.log, NoObserver).finish()
    }

    /// Looks what came, and takes it in; nothing when nothing came.
    ///
    /// # Errors
    /// When the operating system refuses, or the directory is gone.
    pub fn advance(&mut self) -> Result<Option<News>> {
        let news = self.look()?;
        if news.is_some() {
            self.read(NoObserver);
        }
        Ok(news)
    }

    /// Looks what came. The state has it when it is [`read`](Self::read).
    ///
    /// # Errors
    /// As [`advance`](Self::advance).
    pub fn look(&mut self) -> Result<Option<News>> {
        let Some(news) = self.follower.look(&self.log)? else {
            return Ok(None);
        };
        let (log, news) = match news {
            log::News::More(log) => {
                let news = News::between(&self.log, &log);
                (Arc::new(log), news)
            }
            log::News::Other(log, parted) => {
                let log = Arc::new(log);
                self.paused = Paused::new(&log, |_| true);
                self.taken = None;
                (log, News::Other(parted))
            }
        };
        self.log = log;
        Ok(Some(news))
    }

    /// Reads what was not read yet, and passes it to an observer, which it gives back.
    pub fn read<O: Observer>(&mut self, observer: O) -> O {
        let log = Arc::clone(&self.log);
        // Taken, not cloned: what only one image has is changed in place.
        let paused = std::mem::replace(&mut self.paused, Paused::new(&log, |_| true));
        let mut pass = paused.go_on(&log, observer);
        match self.taken {
            None => pass.read_all(),
            Some(taken) => pass.read_batches(taken..log.batch_count()),
        }
        self.taken = Some(log.batch_count());
        let (paused, observer) = pass.pause();
        self.paused = paused;
        observer
    }
}
