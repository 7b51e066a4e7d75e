//! A log at any of its moments: where one can go, and the state that is there.

mod steps;
mod stretch;

pub use steps::Stride;

use super::{Change, State};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::ids::{Offset, Timestamp};
use crate::log::{self, Diverged, Follower, Log, Moment, Options, Reach};
use crate::source::RecordRef;
use crate::text::Rfc3339;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use stretch::Stretch;

/// A log that can be asked for its state after each of its records, one after the other, at little cost:
/// images on the way are kept, closely around the last moment that was asked for and ever further apart
/// away from it, and what is between is replayed. However one came to a moment, its image is that which
/// [`Options::at`] leads to.
///
/// All that may take long reports to [`Progress`] how far it is and asks it whether to continue. What was read until
/// then is not lost.
#[derive(Debug)]
pub struct Timeline {
    path: PathBuf,
    options: Options,
    /// What was opened of the log, each from another snapshot on: the last one that was asked last.
    stretches: Vec<Stretch>,
    reach: OnceLock<Vec<Reach>>,
    follower: Option<Follower>,
    /// The last moment that [`advance`](Self::advance) reported.
    told: Option<Offset>,
}

/// How many stretches are kept open: each holds an image of its own.
const STRETCHES: usize = 2;

/// Who hears how far something is that takes long, and may end it. `()` never does.
pub trait Progress {
    /// So much there is to do.
    fn expect(&self, all: usize);

    /// So much more is done. Whether to continue.
    fn go_on(&self, more: usize) -> bool;
}

impl Progress for () {
    fn expect(&self, _: usize) {}

    fn go_on(&self, _: usize) -> bool {
        true
    }
}

/// A state on a timeline.
#[derive(Clone, Debug)]
pub struct Stop {
    /// The moment: after the record at this offset. -1 is before the first.
    pub offset: Offset,
    /// Whether nothing comes after it.
    pub is_end: bool,
    pub state: State,
    /// What the last step to it did.
    pub effects: Effects,
}

/// What some records did.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// The changes in their order, with the records that made them; the first [`Effects::KEPT`].
    pub changes: Vec<(RecordRef, Change)>,
    /// How many changes there were.
    pub all: usize,
}

impl Effects {
    /// The most changes that are kept.
    pub const KEPT: usize = 10_000;
}

impl Timeline {
    /// Opens a log, and reads its state at the end, or at the moment that the options name.
    ///
    /// # Errors
    /// Those of [`Log::open`]; and when it is to be followed and cannot grow, see [`Follower::new`].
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

    /// Opens the log with the base of a moment.
    fn open_at(&self, at: Option<Moment>) -> Result<Log> {
        let options = Options { at, follow: self.options.follow && at.is_none(), ..self.options.clone() };
        Log::open(&self.path, &options)
    }

    /// Takes in a log that was opened for an offset, or for the end.
    fn enter(&mut self, log: Log, asked: Option<Offset>) {
        if self.stretches.len() >= STRETCHES {
            // That of the end stays when the log is followed.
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

    /// The log, as it was when it was opened, or last [looked](Self::advance) at.
    pub fn log(&self) -> Option<&Arc<Log>> {
        self.stretches.first().map(Stretch::log)
    }

    /// Which moments there are.
    pub fn reach(&self) -> &[Reach] {
        self.reach.get_or_init(|| {
            let log = self.log();
            log.map_or_else(Vec::new, |log| log.reach())
        })
    }

    /// The last moment.
    pub fn last(&self) -> Option<Offset> {
        self.log()?.end().map(|end| end.plus(-1))
    }

    /// The offset of a moment: one that is available, the last one when it is later than all.
    ///
    /// # Errors
    /// When it is earlier than all that is available, or in a hole of the log.
    pub fn resolve(&self, moment: Moment) -> Result<Offset> {
        let reach = self.reach();
        let early = || self.out_of_reach(Some(moment));
        let last = self.last().unwrap_or(Offset(-1));
        let offset = match moment {
            Moment::Offset(offset) => offset.min(last),
            Moment::Time(time) => {
                let in_log = self.log().and_then(|log| log.offset_at(moment));
                // A snapshot represents a moment of which the log may hold nothing any more.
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

    /// The state after the record at an offset, and what the records of the last stride up to it did.
    /// Nothing when `progress` ended it.
    ///
    /// # Errors
    /// Those of [`Log::open`] when the moment is earlier than what was read, or in a hole of it; and when the
    /// log was cut or replaced meanwhile.
    pub fn visit(&mut self, offset: Offset, stride: Stride, progress: &dyn Progress) -> Result<Option<Stop>> {
        let log = self.log().map(|log| steps::begin(log, offset, stride));
        self.visit_since(offset, log.unwrap_or(offset).plus(-1), progress)
    }

    /// As [`visit`](Self::visit), with all that changed after another offset.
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

    /// Whether it continues with what a node writes.
    pub fn follows(&self) -> bool {
        self.follower.is_some()
    }

    /// Opens the log again, to continue with what a node writes.
    ///
    /// # Errors
    /// Those of [`open`](Self::open); it is then as before.
    pub fn follow(&mut self) -> Result<Stop> {
        let options = Options { follow: true, ..self.options.clone() };
        let (timeline, stop) = Self::open(&self.path, options, &())?;
        *self = timeline;
        Ok(stop)
    }

    /// Looks once what a node has written, and takes it in: the state at the end, with all that changed
    /// since the last time, and whether the log is another one now. Nothing when nothing came, when it does
    /// not [follow](Self::follow), or when `progress` ended it.
    ///
    /// # Errors
    /// Those of [`Follower::look`].
    pub fn advance(&mut self, progress: &dyn Progress) -> Result<Option<(Stop, Option<Diverged>)>> {
        let (Some(follower), Some(stretch)) = (&mut self.follower, self.stretches.first_mut()) else {
            return Ok(None);
        };
        let mut other = None;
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
                other = Some(parted);
            }
        }
        let (last, told) = (self.last(), self.told);
        let (Some(last), true) = (last, last != told || other.is_some()) else {
            return Ok(None);
        };
        let since = told.filter(|told| *told < last).unwrap_or(last.plus(-1));
        let stop = self.visit_since(last, since, progress)?;
        if stop.is_some() {
            self.told = Some(last);
        }
        Ok(stop.map(|stop| (stop, other)))
    }
}
