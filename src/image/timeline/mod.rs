//! Navigation through a log's history: the reachable offsets and the state at each.

mod steps;
mod stretch;

pub use steps::Stride;

use super::{Change, State};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::ids::{Offset, Timestamp};
use crate::log::{self, Base, Diverged, Follower, Log, Moment, Options, Reach};
use crate::source::RecordRef;
use crate::text::Rfc3339;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use stretch::Stretch;

/// Provides the state after any record of a log at low cost. Images are cached, densely near the last requested moment
/// and more sparsely further away, and the records in between are replayed. However a moment is reached, its image
/// equals the one from [`Options::at`].
///
/// Long operations report to [`Progress`], which can cancel them. Images cached up to that point are kept.
#[derive(Debug)]
pub struct Timeline {
    path: PathBuf,
    options: Options,
    /// The open parts of the log, each starting at a different snapshot, in the order they were opened.
    stretches: Vec<Stretch>,
    reach: OnceLock<Vec<Reach>>,
    follower: Option<Follower>,
    /// The last moment that [`advance`](Self::advance) reported.
    told: Option<Offset>,
    /// A truncation that is not reported yet, because the read after it was cancelled.
    diverged: Option<Diverged>,
}

/// How many stretches are kept open: each holds an image of its own.
const STRETCHES: usize = 2;

/// Receives the progress of a long operation and can cancel it. `()` never cancels.
pub trait Progress {
    /// Sets the total amount of work.
    fn expect(&self, all: usize);

    /// Reports `more` completed work. Returns whether to continue.
    fn go_on(&self, more: usize) -> bool;
}

impl Progress for () {
    fn expect(&self, _: usize) {}

    fn go_on(&self, _: usize) -> bool {
        true
    }
}

/// Goes on until there is an error, such as a closed pipe.
impl Progress for std::cell::OnceCell<std::io::Error> {
    fn expect(&self, _: usize) {}

    fn go_on(&self, _: usize) -> bool {
        self.get().is_none()
    }
}

/// A state on a timeline.
#[derive(Clone, Debug)]
pub struct Stop {
    /// The moment: after the record at this offset. -1 is before the first.
    pub offset: Offset,
    /// Whether this is the end of the log.
    pub is_end: bool,
    pub state: State,
    /// The changes made by the last step.
    pub effects: Effects,
}

/// The changes made by a range of records.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// The first [`Effects::KEPT`] changes in order, each with its record.
    pub changes: Vec<(RecordRef, Change)>,
    /// How many changes there were.
    pub all: usize,
}

impl Effects {
    /// The maximum number of changes kept.
    pub const KEPT: usize = 10_000;
}

impl Timeline {
    /// Opens a log, and reads its state at the end, or at the moment that the options name.
    ///
    /// # Errors
    /// Fails like [`Log::open`], or if a log to be followed cannot grow; see [`Follower::new`].
    pub fn open(path: &Path, options: Options, progress: &dyn Progress) -> Result<(Self, Stop)> {
        let at = options.at;
        let options = Options { at: None, ..options };
        let mut timeline = Self {
            path: path.to_owned(),
            options,
            stretches: Vec::new(),
            reach: OnceLock::new(),
            follower: None,
            told: None,
            diverged: None,
        };
        let log = timeline.open_at(at)?;
        if timeline.options.follow {
            timeline.follower = Some(Follower::new(&log, &timeline.options)?);
        }
        let asked = log.until();
        timeline.enter(log, asked);
        let last = timeline.last();
        let offset = asked.map_or(last, |asked| last.map(|last| asked.min(last)));
        let stop = timeline.visit(offset.unwrap_or(Offset(-1)), Stride::Record, progress)?;
        timeline.told = last;
        match stop {
            Some(stop) => Ok((timeline, stop)),
            None => Err(timeline.out_of_reach(offset.map(Moment::Offset))),
        }
    }

    /// Opens the log from the right base snapshot for a moment.
    fn open_at(&self, at: Option<Moment>) -> Result<Log> {
        let options = Options { at, follow: self.options.follow && at.is_none(), ..self.options.clone() };
        Log::open(&self.path, &options)
    }

    /// Adds a stretch for a log that was opened for an offset, or for the end.
    fn enter(&mut self, log: Log, asked: Option<Offset>) {
        if self.stretches.len() >= STRETCHES {
            // When following, keep the stretch that covers the end of the log.
            let gone = usize::from(self.follower.is_some());
            self.stretches.remove(gone);
        }
        let whole = Arc::new(log.up_to(None));
        self.stretches.push(Stretch::new(whole, asked));
    }

    /// How the log was opened.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// The log as it was when opened or last [polled](Self::advance).
    pub fn log(&self) -> Option<&Arc<Log>> {
        self.stretches.first().map(Stretch::log)
    }

    /// The offset ranges for which a state is available.
    pub fn reach(&self) -> &[Reach] {
        self.reach.get_or_init(|| {
            let mut reach = self.log().map_or_else(Vec::new, |log| log.reach());
            let older = self.with_deleted_files().and_then(|log| log.reach().first().copied());
            if let Some((first, older)) = reach.first_mut().zip(older).filter(|(first, old)| old.last >= first.first) {
                (first.first, first.first_time) = (first.first, first.first_time).min((older.first, older.first_time));
            }
            reach
        })
    }

    /// The log with its `*.deleted` files, if it has any.
    fn with_deleted_files(&self) -> Option<Log> {
        self.log().filter(|log| log.has_unread_deleted_files())?.again(None, Base::History).ok()
    }

    /// The last moment.
    pub fn last(&self) -> Option<Offset> {
        self.log()?.end().map(|end| end.plus(-1))
    }

    /// Resolves a moment to an available offset, clamped to the end of the log.
    ///
    /// # Errors
    /// When the moment is before the earliest available state, or among missing records.
    pub fn resolve(&self, moment: Moment) -> Result<Offset> {
        let reach = self.reach();
        let early = || self.out_of_reach(Some(moment));
        let last = self.last().unwrap_or(Offset(-1));
        let offset = match moment {
            Moment::Offset(offset) => offset.min(last),
            Moment::Time(time) => {
                let in_log = self.log().and_then(|log| log.offset_at(moment));
                let in_log = in_log.or_else(|| self.with_deleted_files()?.offset_at(moment));
                // A snapshot may cover a time whose log records have been deleted.
                let snapshot = reach.iter().rev();
                let mut snapshot = snapshot
                    .filter(|reach| reach.first_time.is_some_and(|first| first <= time))
                    .map(|reach| reach.first);
                in_log.max(snapshot.next()).ok_or_else(early)?
            }
        };
        let holds = |reach: &Reach| reach.first <= offset && offset <= reach.last;
        match reach.iter().any(holds) || offset == last {
            true => Ok(offset),
            false => Err(early()),
        }
    }

    fn out_of_reach(&self, moment: Option<Moment>) -> Error {
        let named = |offset: Offset, time: Option<Timestamp>| match time.filter(|time| time.0 >= 0) {
            Some(time) => format!("offset {offset}, {}", Rfc3339(time)),
            None => format!("offset {offset}"),
        };
        let words = match (moment, self.reach()) {
            (_, []) => "no state is available".to_owned(),
            (None, [first, ..]) => {
                let first = named(first.first, first.first_time);
                format!("the earliest available state is at {first}")
            }
            (Some(moment), [.., last]) => {
                let reach = self.reach().iter();
                let before = |reach: &&Reach| match moment {
                    Moment::Offset(offset) => reach.first <= offset,
                    Moment::Time(time) => reach.first_time.is_some_and(|first| first <= time),
                };
                let next = reach.clone().find(|reach| !before(reach)).unwrap_or(last);
                let next = named(next.first, next.first_time);
                match reach.clone().rfind(before) {
                    None => {
                        format!("the earliest available state is at {next}, after {moment}")
                    }
                    Some(hole) => {
                        format!("records are missing from offset {} to {next}, so {moment} cannot be shown", hole.last)
                    }
                }
            }
        };
        Error::new(ErrorKind::OutOfReach(words), Place::file(&*self.path))
    }

    /// Returns the state after the record at `offset`, with the changes of the stride that ends there. Returns `None`
    /// if `progress` cancels.
    ///
    /// # Errors
    /// Fails like [`Log::open`] if the moment is before the part already read or among missing records. Also fails if
    /// the log has since been truncated or replaced.
    pub fn visit(&mut self, offset: Offset, stride: Stride, progress: &dyn Progress) -> Result<Option<Stop>> {
        let log = self.log().map(|log| steps::begin(log, offset, stride));
        self.visit_since(offset, log.unwrap_or(offset).plus(-1), progress)
    }

    /// Like [`visit`](Self::visit), but collects all changes after `since`.
    fn visit_since(&mut self, offset: Offset, since: Offset, progress: &dyn Progress) -> Result<Option<Stop>> {
        let known = self.stretches.iter().rposition(|s| s.holds(offset));
        let place = match known {
            Some(place) => place,
            None => {
                let end = Some(offset) == self.last();
                let at = (!end).then_some(Moment::Offset(offset));
                let log = self.open_at(at)?;
                if self.log().is_some_and(|before| !log.goes_on_from(before)) {
                    return Err(Error::new(ErrorKind::Replaced, Place::file(&*self.path)));
                }
                self.enter(log, at.and(Some(offset)));
                self.stretches.len().saturating_sub(1)
            }
        };
        let last = self.last();
        let Some(stretch) = self.stretches.get_mut(place) else {
            return Ok(None);
        };
        let end = last.is_none_or(|last| offset >= last);
        let until = (!end).then_some(offset);
        let visited = stretch.visit(until, since, progress);
        Ok(visited.map(|(state, effects)| Stop { offset, is_end: end, state, effects }))
    }

    /// Whether the timeline follows a growing log.
    pub fn follows(&self) -> bool {
        self.follower.is_some()
    }

    /// Reopens the log in follow mode.
    ///
    /// # Errors
    /// Fails like [`open`](Self::open), leaving the timeline unchanged.
    pub fn follow(&mut self) -> Result<Stop> {
        let options = Options { follow: true, ..self.options.clone() };
        let (timeline, stop) = Self::open(&self.path, options, &())?;
        *self = timeline;
        Ok(stop)
    }

    /// Polls once and applies new records. Returns the state at the end, all changes since the last call, and whether
    /// the log diverged. Returns `None` if nothing is new, the timeline does not [follow](Self::follow) the log, or
    /// `progress` cancels.
    ///
    /// # Errors
    /// Those of [`Follower::look`].
    pub fn advance(&mut self, progress: &dyn Progress) -> Result<Option<(Stop, Option<Diverged>)>> {
        let (Some(follower), Some(stretch)) = (&mut self.follower, self.stretches.first_mut()) else {
            return Ok(None);
        };
        match follower.look(stretch.log())? {
            None => {}
            Some(log::News::More(log)) => {
                self.reach = OnceLock::new();
                stretch.grow(Arc::new(log));
            }
            Some(log::News::Other(log, parted)) => {
                self.reach = OnceLock::new();
                self.stretches.clear();
                self.enter(log, None);
                self.told = Some(parted.at.plus(-1));
                self.diverged = Some(parted);
            }
        }
        let (last, told) = (self.last(), self.told);
        let (Some(last), true) = (last, last != told || self.diverged.is_some()) else {
            return Ok(None);
        };
        let since = told.filter(|told| *told < last).unwrap_or(last.plus(-1));
        let stop = self.visit_since(last, since, progress)?;
        if stop.is_some() {
            self.told = Some(last);
        }
        Ok(stop.map(|stop| (stop, self.diverged.take())))
    }
}
