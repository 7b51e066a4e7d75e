//! Time travel: the current position in the log, and moving to another.

use super::changes::first_difference;
use super::work::{Task, Watch, Work, take_result};
use super::world::Loaded;
use crate::diff::Difference;
use crate::error::{Error, ErrorKind};
use crate::history::{last_healthy, schema_name};
use crate::ids::{NodeId, Offset, Timestamp};
use crate::image::{Followed, Progress, State, Stop, Stride, Timeline};
use crate::log::{Diverged, Moment, Record};
use crate::text::{Clock, Thousands, TypedTime, escape, parse_when};
use std::sync::{Arc, Mutex};

/// A timeline that background work can use.
pub(super) type SharedTimeline = Arc<Mutex<Timeline>>;

/// A way to another moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// A step, forward or back.
    Step(Stride, bool),
    /// To a moment as people write it: an offset, a time, `start`, `end`. `A..B` marks A and goes to B.
    To(String),
    Offset(Offset),
    /// To the last one without a problem.
    Healthy,
}

/// The position of a state in its log, and what happened there.
#[derive(Clone, Debug)]
pub(super) struct Here {
    pub(super) offset: Offset,
    /// Whether nothing comes after it.
    pub(super) is_end: bool,
    /// When the record there was written, and who led then.
    pub(super) time: Option<Timestamp>,
    pub(super) leader: Option<NodeId>,
    /// The first change of the last step.
    pub(super) first: Option<Arc<Difference>>,
    /// How many changes it made.
    pub(super) all: usize,
    /// The name of the record there.
    pub(super) record: Option<&'static str>,
    /// Whether what the record says waits for its transaction to end.
    pub(super) is_pending: bool,
}

impl Here {
    /// Where one arrived.
    pub(super) fn of(stop: &Stop) -> Self {
        let image = stop.state.image();
        let log = image.log();
        let batch = log.batch_with(stop.offset);
        let epoch = batch.as_ref().map(|batch| batch.header().epoch);
        let leader = epoch.and_then(|epoch| image.quorum().leader_of(epoch));
        let provenance = image.provenance();
        let time = batch.map_or(provenance.time, |batch| batch.header().max_timestamp);
        let first = first_difference(stop);
        let mut records = batch.into_iter().flat_map(|batch| batch.records());
        // Name the record whose change is shown.
        let record = first.as_ref().and_then(|difference| difference.after).or_else(|| {
            let here = |record: &Record<'_>| record.offset() == stop.offset;
            records.find_map(|record| Some(record.ok().filter(here)?.reference()))
        });
        Self {
            offset: stop.offset,
            is_end: stop.is_end,
            time: Some(time).filter(|time| time.0 >= 0),
            leader: leader.map(|leader| leader.leader),
            all: stop.effects.all,
            first: first.map(Arc::new),
            record: record.and_then(|record| schema_name(log, record)),
            is_pending: stop.state.open_transaction().is_some(),
        }
    }

    /// The end of a state by itself.
    pub(super) fn alone(state: &State) -> Self {
        let provenance = state.image().provenance();
        Self {
            offset: provenance.offset,
            is_end: true,
            time: Some(provenance.time),
            leader: None,
            first: None,
            all: 0,
            record: None,
            is_pending: false,
        }
    }

    /// `2026-01-01 14:00:03 (offset 1,234)`
    pub(super) fn describe(&self) -> String {
        let offset = Thousands(self.offset.0.unsigned_abs());
        match self.time {
            _ if self.offset.0 < 0 => "before the first record".to_owned(),
            Some(time) => format!("{} (offset {offset})", Clock(time)),
            None => format!("offset {offset}"),
        }
    }
}

/// The point in time that diffs compare with.
#[derive(Clone, Debug)]
pub(super) struct Mark {
    pub(super) state: Arc<State>,
    pub(super) here: Here,
}

impl Mark {
    fn of(stop: Stop) -> Self {
        Self { here: Here::of(&stop), state: Arc::new(stop.state) }
    }
}

/// What moving led to.
type Arrival = Result<Loaded, String>;

/// What came while the log is followed.
#[derive(Debug)]
enum Update {
    /// Something changed.
    Changed(Box<Loaded>),
    /// The log was truncated or replaced: the new state and offset range.
    Other(Box<Loaded>, Diverged, (Offset, Offset)),
    /// Only NoOp records were added.
    Idle(Arc<State>, Here),
    /// The log cannot be read, for a reason: perhaps it is being replaced.
    Away(String),
    /// It can be read again, and is as it was.
    Back,
}

/// What is known of a log that is followed.
#[derive(Debug)]
pub(super) struct Following {
    task: Option<Task<Result<Update, String>>>,
    /// Where it began.
    pub(super) since: Here,
    /// How many changes came since then.
    pub(super) changes: usize,
    /// Whether the log could not be read at the last look.
    is_away: bool,
}

/// What came, for the screen.
#[derive(Debug)]
pub(super) enum Arrived {
    /// Another state.
    At(Box<Loaded>),
    /// The same state, later.
    Later(Arc<State>),
}

#[derive(Debug)]
pub(super) struct TimeBar {
    timeline: Option<SharedTimeline>,
    pub(super) here: Here,
    /// The offsets that the bar spans.
    pub(super) span: (Offset, Offset),
    /// What was asked for since `here`.
    moves: Vec<Move>,
    task: Option<Task<Arrival>>,
    /// Whether it is on the screen: since the first move.
    pub(super) is_shown: bool,
    pub(super) following: Option<Following>,
}

impl TimeBar {
    /// At the moment that was read first.
    pub(super) fn new(timeline: Option<SharedTimeline>, here: Here) -> Self {
        let span = timeline.as_ref().and_then(|timeline| span(&*timeline.lock().ok()?));
        Self {
            timeline,
            is_shown: !here.is_end,
            span: span.unwrap_or((here.offset, here.offset)),
            here,
            moves: Vec::new(),
            task: None,
            following: None,
        }
    }

    /// Starts a move. An unfinished move is canceled and merged into this one.
    pub(super) fn go(&mut self, to: Move, work: &Work) {
        let Some(timeline) = self.timeline.clone() else {
            return;
        };
        self.is_shown = true;
        // Moving stops following.
        self.following = None;
        self.moves.push(to);
        let (moves, from) = (self.moves.clone(), self.here.clone());
        self.task = None;
        self.task = Some(work.start(move |watch| {
            // The task that holds the lock was canceled, and will release it soon.
            let mut timeline = timeline.lock().ok()?;
            travel(&mut timeline, &from, &moves, watch).transpose()
        }));
    }

    /// The progress of the move, in percent.
    pub(super) fn busy(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    /// Cancels the move. Returns whether there was one.
    pub(super) fn stay(&mut self) -> bool {
        self.moves.clear();
        self.task.take().is_some()
    }

    /// Takes the result of a move, or newly written records.
    pub(super) fn arrived(&mut self, work: &Work) -> Option<Result<Arrived, String>> {
        if let Some(arrival) = take_result(&mut self.task) {
            self.moves.clear();
            return Some(arrival.map(|loaded| {
                self.here = loaded.here.clone();
                Arrived::At(Box::new(loaded))
            }));
        }
        let following = self.following.as_mut()?;
        let update = take_result(&mut following.task)?;
        following.is_away = matches!(update, Ok(Update::Away(_)));
        let arrived = match update {
            Ok(Update::Away(why)) => {
                self.watch_log(work);
                return Some(Err(format!("waiting for the log to come back: {why}")));
            }
            Ok(Update::Back) => {
                self.watch_log(work);
                return Some(Err("the log is back; following again".to_owned()));
            }
            Ok(Update::Changed(loaded)) => {
                // Records that existed before following began are not new.
                if loaded.here.offset > following.since.offset {
                    following.changes = following.changes.saturating_add(loaded.here.all);
                }
                self.here = loaded.here.clone();
                Arrived::At(loaded)
            }
            Ok(Update::Other(mut loaded, parted, span)) => {
                // Offsets of the old log no longer apply.
                self.span = span;
                following.since = loaded.here.clone();
                following.changes = 0;
                self.here = loaded.here.clone();
                loaded.message = Some(if parted.is_loss() {
                    "the node truncated or replaced its log; showing the new contents"
                } else {
                    "the log begins with a snapshot that the node fetched"
                });
                Arrived::At(loaded)
            }
            Ok(Update::Idle(state, here)) => {
                // What changed last stays on the bar.
                (self.here.offset, self.here.time) = (here.offset, here.time);
                Arrived::Later(state)
            }
            Err(why) => {
                self.following = None;
                return Some(Err(why));
            }
        };
        self.span.1 = self.span.1.max(self.here.offset);
        self.watch_log(work);
        Some(Ok(arrived))
    }

    /// Toggles following. Returns a status message.
    pub(super) fn follow(&mut self, work: &Work) -> &'static str {
        if self.following.take().is_some() {
            return "no longer following";
        }
        self.is_shown = true;
        self.stay();
        self.following = Some(Following { task: None, since: self.here.clone(), changes: 0, is_away: false });
        self.watch_log(work);
        "following the log; F stops"
    }

    /// Polls the log in the background.
    pub(super) fn watch_log(&mut self, work: &Work) {
        let (Some(timeline), Some(following)) = (self.timeline.clone(), &mut self.following) else {
            return;
        };
        let (waiting, at_end) = (work.clone(), self.here.is_end);
        let was_away = following.is_away;
        following.task = Some(work.start(move |watch| {
            let words = |error: Error| escape(&error.to_string()).into_owned();
            loop {
                // Release the lock so that a move can take it.
                let (update, follows) = {
                    let mut timeline = timeline.lock().ok()?;
                    (wait(&mut timeline, at_end, watch), timeline.follows())
                };
                match update {
                    Ok(Some(update)) => return Some(Ok(update)),
                    Ok(None) if was_away => return Some(Ok(Update::Back)),
                    Err(error) if !follows => return Some(Err(words(error))),
                    Err(error) if !was_away => return Some(Ok(Update::Away(words(error)))),
                    Ok(None) | Err(_) => {}
                }
                if !watch.go_on(0) || !waiting.pause(Followed::PAUSE) || !watch.go_on(0) {
                    return None;
                }
            }
        }));
    }
}

/// Looks once what came.
fn wait(timeline: &mut Timeline, at_end: bool, watch: &Watch) -> Result<Option<Update>, Error> {
    if !timeline.follows() {
        return Ok(Some(Update::Changed(Box::new(Loaded::at(timeline.follow()?)))));
    }
    if let Some((stop, parted)) = timeline.advance(watch)? {
        if let Some(parted) = parted {
            let span = span(timeline).unwrap_or((stop.offset, stop.offset));
            let loaded = Box::new(Loaded::at(stop));
            return Ok(Some(Update::Other(loaded, parted, span)));
        }
        return Ok(Some(match stop.effects.all {
            0 if at_end => {
                let here = Here::of(&stop);
                Update::Idle(Arc::new(stop.state), here)
            }
            _ => Update::Changed(Box::new(Loaded::at(stop))),
        }));
    }
    // From another moment it goes to the end first.
    let end = timeline.last().filter(|_| !at_end);
    let stop = end.map(|end| timeline.visit(end, Stride::Record, watch));
    let stop = stop.transpose()?.flatten();
    Ok(stop.map(|stop| Update::Changed(Box::new(Loaded::at(stop)))))
}

/// The first and the last offset available.
fn span(timeline: &Timeline) -> Option<(Offset, Offset)> {
    let first = timeline.reach().first()?.first;
    Some((first, timeline.last()?))
}

/// Applies all moves and loads the resulting state. None if canceled.
fn travel(timeline: &mut Timeline, from: &Here, moves: &[Move], watch: &Watch) -> Result<Option<Loaded>, String> {
    let (mut at, mut last) = (from.offset, Stride::Record);
    let (mut blocked, mut marked) = (None, None);
    let mut message = None;
    for to in moves {
        match to {
            Move::Step(stride, forward) => {
                last = *stride;
                match timeline.step(at, *stride, *forward, watch) {
                    Some(next) => at = next,
                    None if !watch.go_on(0) => return Ok(None),
                    None if *forward => blocked = Some("this is the end of the log"),
                    None => blocked = Some("no earlier state is available"),
                }
            }
            Move::Offset(offset) => (at, last) = (*offset, Stride::Batch),
            Move::Healthy => {
                last = Stride::Batch;
                let log = timeline.log().cloned();
                match log.and_then(|log| last_healthy(&log, watch)) {
                    Some(offset) => at = offset,
                    None if !watch.go_on(0) => return Ok(None),
                    None => return Err("the log has no healthy state".to_owned()),
                }
                message = Some("this is the last healthy state; E returns to the end of the log");
            }
            Move::To(text) => {
                last = Stride::Record;
                let (begin, end) = text.split_once("..").unwrap_or(("", text));
                if !begin.is_empty() {
                    // Clamp a range to the start of the log.
                    let (begin, beyond) = resolve(timeline, from, begin, true)?;
                    marked = Some(begin);
                    message = beyond;
                }
                let (end_offset, beyond) = resolve(timeline, from, end, false)?;
                at = end_offset;
                message = message.or(beyond);
                // For a time, go to the last real change rather than the last record.
                let is_time = end.parse::<TypedTime>().is_ok();
                if is_time && let Some(listed) = timeline.step(at.plus(1), Stride::Record, false, watch) {
                    at = listed;
                    message = message.or(Some("the last change before that time; J moves to the next"));
                }
            }
        }
    }
    if let Some(blocked) = blocked.filter(|_| at == from.offset) {
        return Err(blocked.to_owned());
    }
    let mut visit = |at, stride| {
        let stop = timeline.visit(at, stride, watch);
        stop.map_err(|error| match error.kind() {
            ErrorKind::Replaced => "the log changed after it was read: press R to reload".to_owned(),
            _ => escape(&error.to_string()).into_owned(),
        })
    };
    let mark = match marked {
        Some(at) => match visit(at, Stride::Record)? {
            Some(stop) => Some(Mark::of(stop)),
            None => return Ok(None),
        },
        None => None,
    };
    let stop = visit(at, last)?;
    Ok(stop.map(|stop| Loaded { mark, message, ..Loaded::at(stop) }))
}

/// Resolves a typed time to an offset, with a message if it is outside the log. Earlier times are clamped to the start
/// on request, or if they are relative.
fn resolve(
    timeline: &Timeline,
    from: &Here,
    text: &str,
    from_start: bool,
) -> Result<(Offset, Option<&'static str>), String> {
    let text = text.trim();
    let reach = timeline.reach();
    let last = timeline.last().unwrap_or(Offset(-1));
    let first = reach.first().map_or(last, |reach| reach.first);
    let first_time = reach.first().and_then(|reach| reach.first_time);
    let end = reach.last().and_then(|reach| reach.last_time);
    let end = end.or(from.time).unwrap_or_default();
    let moment = match text {
        "end" | "now" | "" => return Ok((last, None)),
        "start" => return Ok((first, None)),
        _ => match text.replace(',', "").parse() {
            Ok(offset) if !text.starts_with(['+', '-']) => Moment::Offset(Offset(offset)),
            _ => {
                let time = parse_when(text, from.time.unwrap_or(end), end);
                let time = time.map_err(|error| error.to_string())?;
                // Times are shown to the second, so the time of an event must include that event.
                let is_whole_second = time.0 % 1000 == 0 && text.matches(':').count() == 2 && !from_start;
                let last = Timestamp(time.0.saturating_add(999)).min(end.max(time));
                Moment::Time(if is_whole_second { last } else { time })
            }
        },
    };
    let (early, late) = match moment {
        Moment::Offset(offset) => (offset < first, offset > last),
        Moment::Time(time) => (first_time.is_some_and(|first| time < first), time > end),
    };
    if early && (from_start || text.starts_with('-')) {
        return Ok((first, Some("the log begins after that; showing its start")));
    }
    let offset = timeline.resolve(moment);
    let offset = offset.map_err(|error| match error.kind() {
        // The path is already on the screen.
        ErrorKind::OutOfReach(words) => words.clone(),
        _ => escape(&error.to_string()).into_owned(),
    })?;
    Ok((offset, late.then_some("the log ends before that; showing its end")))
}

impl Progress for Watch {
    fn expect(&self, all: usize) {
        Watch::expect(self, all);
    }

    fn go_on(&self, more: usize) -> bool {
        Watch::go_on(self, more)
    }
}
