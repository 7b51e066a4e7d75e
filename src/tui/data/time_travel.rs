//! Time travel: the current position in the log, and moving to another.

use super::changes::first_difference;
use super::context::LoadedState;
use crate::base::error::{Error, ErrorKind};
use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::base::text::{Clock, Thousands, TimeSpec, escape, resolve_time};
use crate::diff::Difference;
use crate::history::{find_last_healthy, schema_name};
use crate::image::{LiveState, Progress, State, Stride, Timeline, TimelinePoint};
use crate::log::{Divergence, Moment, Record};
use crate::tui::task::{Executor, Task, TaskProgress, take_result};
use std::sync::{Arc, Mutex};

/// A timeline that background work can use.
pub(crate) type SharedTimeline = Arc<Mutex<Timeline>>;

/// A way to another moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// A step, forward or back.
    Step(Stride, bool),
    /// To a moment as people write it: an offset, a time, `start`, `end`. `A..B` marks A and goes to B.
    Typed(String),
    Offset(Offset),
    /// To the last one without a problem.
    Healthy,
}

/// The position of a state in its log, and what happened there.
#[derive(Clone, Debug)]
pub(crate) struct LogPosition {
    pub(crate) offset: Offset,
    /// Whether nothing comes after it.
    pub(crate) is_end: bool,
    /// When the record there was written, and who led then.
    pub(crate) time: Option<Timestamp>,
    pub(crate) leader: Option<NodeId>,
    /// The first change of the last step.
    pub(crate) first_change: Option<Arc<Difference>>,
    /// How many changes it made.
    pub(crate) change_count: usize,
    /// The name of the record there.
    pub(crate) record: Option<&'static str>,
    /// Whether what the record says waits for its transaction to end.
    pub(crate) is_pending: bool,
}

impl LogPosition {
    /// Where one arrived.
    pub(crate) fn from_stop(stop: &TimelinePoint) -> Self {
        let image = stop.state.image();
        let log = image.log();
        let batch = log.batch_at_offset(stop.offset);
        let epoch = batch.as_ref().map(|batch| batch.header().epoch);
        let leader = epoch.and_then(|epoch| image.quorum().leader_of(epoch));
        let provenance = image.provenance();
        let time = batch.map_or(provenance.time, |batch| batch.header().max_timestamp);
        let first = first_difference(stop);
        let mut records = batch.into_iter().flat_map(|batch| batch.records());
        // Name the record whose change is shown.
        let record = first.as_ref().and_then(|difference| difference.after_record).or_else(|| {
            let moment = |record: &Record<'_>| record.offset() == stop.offset;
            records.find_map(|record| Some(record.ok().filter(moment)?.reference()))
        });
        Self {
            offset: stop.offset,
            is_end: stop.is_end,
            time: Some(time).filter(|time| time.0 >= 0),
            leader: leader.map(|leader| leader.leader),
            change_count: stop.changes.total,
            first_change: first.map(Arc::new),
            record: record.and_then(|record| schema_name(log, record)),
            is_pending: stop.state.open_transaction().is_some(),
        }
    }

    /// The end of a state by itself.
    pub(crate) fn end_of(state: &State) -> Self {
        let provenance = state.image().provenance();
        Self {
            offset: provenance.offset,
            is_end: true,
            time: Some(provenance.time),
            leader: None,
            first_change: None,
            change_count: 0,
            record: None,
            is_pending: false,
        }
    }

    /// `2026-01-01 14:00:03 (offset 1,234)`
    pub(crate) fn describe(&self) -> String {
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
pub(crate) struct Mark {
    pub(crate) state: Arc<State>,
    pub(crate) moment: LogPosition,
}

impl Mark {
    fn from_stop(stop: TimelinePoint) -> Self {
        Self { moment: LogPosition::from_stop(&stop), state: Arc::new(stop.state) }
    }
}

/// What moving led to.
type TravelResult = Result<LoadedState, String>;

/// What came while the log is followed.
#[derive(Debug)]
enum FollowUpdate {
    /// Something changed.
    Changed(Box<LoadedState>),
    /// The log was truncated or replaced: the new state and offset range.
    Replaced(Box<LoadedState>, Divergence, (Offset, Offset)),
    /// Only NoOp records were added.
    Idle(Arc<State>, LogPosition),
    /// The log cannot be read, for a reason: perhaps it is being replaced.
    Unreadable(String),
    /// It can be read again, and is as it was.
    Readable,
}

/// What is known of a log that is followed.
#[derive(Debug)]
pub(crate) struct FollowState {
    task: Option<Task<Result<FollowUpdate, String>>>,
    /// Where it began.
    pub(crate) since: LogPosition,
    /// How many changes came since then.
    pub(crate) changes: usize,
    /// Whether the log could not be read at the last look.
    is_unreadable: bool,
}

/// What came, for the screen.
#[derive(Debug)]
pub(crate) enum StateUpdate {
    /// Another state.
    Changed(Box<LoadedState>),
    /// The same state, later.
    Unchanged(Arc<State>),
}

#[derive(Debug)]
pub(crate) struct TimeTravel {
    timeline: Option<SharedTimeline>,
    pub(crate) moment: LogPosition,
    /// The offsets that the bar spans.
    pub(crate) span: (Offset, Offset),
    /// What was asked for since `here`.
    moves: Vec<Destination>,
    task: Option<Task<TravelResult>>,
    /// Whether it is on the screen: since the first move.
    pub(crate) is_shown: bool,
    pub(crate) following: Option<FollowState>,
}

impl TimeTravel {
    /// At the moment that was read first.
    pub(crate) fn new(timeline: Option<SharedTimeline>, moment: LogPosition) -> Self {
        let span = timeline.as_ref().and_then(|timeline| span(&*timeline.lock().ok()?));
        Self {
            timeline,
            is_shown: !moment.is_end,
            span: span.unwrap_or((moment.offset, moment.offset)),
            moment,
            moves: Vec::new(),
            task: None,
            following: None,
        }
    }

    /// Starts a move. An unfinished move is canceled and merged into this one.
    pub(crate) fn travel_to(&mut self, to: Destination, executor: &Executor) {
        let Some(timeline) = self.timeline.clone() else {
            return;
        };
        self.is_shown = true;
        // Moving stops following.
        self.following = None;
        self.moves.push(to);
        let (moves, from) = (self.moves.clone(), self.moment.clone());
        self.task = None;
        self.task = Some(executor.spawn(move |progress| {
            // The task that holds the lock was canceled, and will release it soon.
            let mut timeline = timeline.lock().ok()?;
            travel(&mut timeline, &from, &moves, progress).transpose()
        }));
    }

    /// The progress of the move, in percent.
    pub(crate) fn progress(&self) -> Option<usize> {
        self.task.as_ref().map(Task::percent)
    }

    /// Cancels the move. Returns whether there was one.
    pub(crate) fn cancel(&mut self) -> bool {
        self.moves.clear();
        self.task.take().is_some()
    }

    /// Takes the result of a move, or newly written records.
    pub(crate) fn poll(&mut self, executor: &Executor) -> Option<Result<StateUpdate, String>> {
        if let Some(arrival) = take_result(&mut self.task) {
            self.moves.clear();
            return Some(arrival.map(|loaded| {
                self.moment = loaded.moment.clone();
                StateUpdate::Changed(Box::new(loaded))
            }));
        }
        let following = self.following.as_mut()?;
        let update = take_result(&mut following.task)?;
        following.is_unreadable = matches!(update, Ok(FollowUpdate::Unreadable(_)));
        let arrived = match update {
            Ok(FollowUpdate::Unreadable(reason)) => {
                self.spawn_poll(executor);
                return Some(Err(format!("waiting for the log to come back: {reason}")));
            }
            Ok(FollowUpdate::Readable) => {
                self.spawn_poll(executor);
                return Some(Err("the log is back; following again".to_owned()));
            }
            Ok(FollowUpdate::Changed(loaded)) => {
                // Records that existed before following began are not new.
                if loaded.moment.offset > following.since.offset {
                    following.changes = following.changes.saturating_add(loaded.moment.change_count);
                }
                self.moment = loaded.moment.clone();
                StateUpdate::Changed(loaded)
            }
            Ok(FollowUpdate::Replaced(mut loaded, divergence, span)) => {
                // Offsets of the old log no longer apply.
                self.span = span;
                following.since = loaded.moment.clone();
                following.changes = 0;
                self.moment = loaded.moment.clone();
                loaded.message = Some(if divergence.is_loss() {
                    "the node truncated or replaced its log; showing the new contents"
                } else {
                    "the log begins with a snapshot that the node fetched"
                });
                StateUpdate::Changed(loaded)
            }
            Ok(FollowUpdate::Idle(state, moment)) => {
                // What changed last stays on the bar.
                (self.moment.offset, self.moment.time) = (moment.offset, moment.time);
                StateUpdate::Unchanged(state)
            }
            Err(reason) => {
                self.following = None;
                return Some(Err(reason));
            }
        };
        self.span.1 = self.span.1.max(self.moment.offset);
        self.spawn_poll(executor);
        Some(Ok(arrived))
    }

    /// Toggles following. Returns a status message.
    pub(crate) fn toggle_follow(&mut self, executor: &Executor) -> &'static str {
        if self.following.take().is_some() {
            return "no longer following";
        }
        self.is_shown = true;
        self.cancel();
        self.following = Some(FollowState { task: None, since: self.moment.clone(), changes: 0, is_unreadable: false });
        self.spawn_poll(executor);
        "following the log; F stops"
    }

    /// Polls the log in the background.
    pub(crate) fn spawn_poll(&mut self, executor: &Executor) {
        let (Some(timeline), Some(following)) = (self.timeline.clone(), &mut self.following) else {
            return;
        };
        let (sleeper, at_end) = (executor.clone(), self.moment.is_end);
        let was_unreadable = following.is_unreadable;
        following.task = Some(executor.spawn(move |progress| {
            let describe = |error: Error| escape(&error.to_string()).into_owned();
            loop {
                // Release the lock so that a move can take it.
                let (update, follows) = {
                    let mut timeline = timeline.lock().ok()?;
                    (poll_log(&mut timeline, at_end, progress), timeline.is_following())
                };
                match update {
                    Ok(Some(update)) => return Some(Ok(update)),
                    Ok(None) if was_unreadable => return Some(Ok(FollowUpdate::Readable)),
                    Err(error) if !follows => return Some(Err(describe(error))),
                    Err(error) if !was_unreadable => return Some(Ok(FollowUpdate::Unreadable(describe(error)))),
                    Ok(None) | Err(_) => {}
                }
                if !progress.advance(0) || !sleeper.pause(LiveState::POLL_INTERVAL) || !progress.advance(0) {
                    return None;
                }
            }
        }));
    }
}

/// Looks once what came.
fn poll_log(timeline: &mut Timeline, at_end: bool, progress: &TaskProgress) -> Result<Option<FollowUpdate>, Error> {
    if !timeline.is_following() {
        return Ok(Some(FollowUpdate::Changed(Box::new(LoadedState::from_stop(timeline.follow()?)))));
    }
    if let Some((stop, divergence)) = timeline.poll(progress)? {
        if let Some(divergence) = divergence {
            let span = span(timeline).unwrap_or((stop.offset, stop.offset));
            let loaded = Box::new(LoadedState::from_stop(stop));
            return Ok(Some(FollowUpdate::Replaced(loaded, divergence, span)));
        }
        return Ok(Some(match stop.changes.total {
            0 if at_end => {
                let moment = LogPosition::from_stop(&stop);
                FollowUpdate::Idle(Arc::new(stop.state), moment)
            }
            _ => FollowUpdate::Changed(Box::new(LoadedState::from_stop(stop))),
        }));
    }
    // From another moment it goes to the end first.
    let end = timeline.last_offset().filter(|_| !at_end);
    let stop = end.map(|end| timeline.state_at(end, Stride::Record, progress));
    let stop = stop.transpose()?.flatten();
    Ok(stop.map(|stop| FollowUpdate::Changed(Box::new(LoadedState::from_stop(stop)))))
}

/// The first and the last offset available.
fn span(timeline: &Timeline) -> Option<(Offset, Offset)> {
    let first = timeline.available_ranges().first()?.first;
    Some((first, timeline.last_offset()?))
}

/// Applies all moves and loads the resulting state. None if canceled.
fn travel(
    timeline: &mut Timeline,
    from: &LogPosition,
    moves: &[Destination],
    progress: &TaskProgress,
) -> Result<Option<LoadedState>, String> {
    let (mut target_offset, mut last) = (from.offset, Stride::Record);
    let (mut blocked, mut marked) = (None, None);
    let mut message = None;
    for to in moves {
        match to {
            Destination::Step(stride, forward) => {
                last = *stride;
                match timeline.step(target_offset, *stride, *forward, progress) {
                    Some(next) => target_offset = next,
                    None if !progress.advance(0) => return Ok(None),
                    None if *forward => blocked = Some("this is the end of the log"),
                    None => blocked = Some("no earlier state is available"),
                }
            }
            Destination::Offset(offset) => (target_offset, last) = (*offset, Stride::Batch),
            Destination::Healthy => {
                last = Stride::Batch;
                let log = timeline.log().cloned();
                match log.and_then(|log| find_last_healthy(&log, progress)) {
                    Some(offset) => target_offset = offset,
                    None if !progress.advance(0) => return Ok(None),
                    None => return Err("the log has no healthy state".to_owned()),
                }
                message = Some("this is the last healthy state; E returns to the end of the log");
            }
            Destination::Typed(text) => {
                last = Stride::Record;
                let (begin, end) = text.split_once("..").unwrap_or(("", text));
                if !begin.is_empty() {
                    // Clamp a range to the start of the log.
                    let (begin, notice) = resolve(timeline, from, begin, true)?;
                    marked = Some(begin);
                    message = notice;
                }
                let (end_offset, notice) = resolve(timeline, from, end, false)?;
                target_offset = end_offset;
                message = message.or(notice);
                // For a time, go to the last real change rather than the last record.
                let is_time = end.parse::<TimeSpec>().is_ok();
                if is_time && let Some(listed) = timeline.step(target_offset.plus(1), Stride::Record, false, progress) {
                    target_offset = listed;
                    message = message.or(Some("the last change before that time; J moves to the next"));
                }
            }
        }
    }
    if let Some(blocked) = blocked.filter(|_| target_offset == from.offset) {
        return Err(blocked.to_owned());
    }
    let mut visit = |target_offset, stride| {
        let stop = timeline.state_at(target_offset, stride, progress);
        stop.map_err(|error| match error.kind() {
            ErrorKind::LogReplaced => "the log changed after it was read: press R to reload".to_owned(),
            _ => escape(&error.to_string()).into_owned(),
        })
    };
    let mark = match marked {
        Some(target_offset) => match visit(target_offset, Stride::Record)? {
            Some(stop) => Some(Mark::from_stop(stop)),
            None => return Ok(None),
        },
        None => None,
    };
    let stop = visit(target_offset, last)?;
    Ok(stop.map(|stop| LoadedState { mark, message, ..LoadedState::from_stop(stop) }))
}

/// Resolves a typed time to an offset, with a message if it is outside the log. Earlier times are clamped to the start
/// on request, or if they are relative.
fn resolve(
    timeline: &Timeline,
    from: &LogPosition,
    text: &str,
    from_start: bool,
) -> Result<(Offset, Option<&'static str>), String> {
    let text = text.trim();
    let reach = timeline.available_ranges();
    let last = timeline.last_offset().unwrap_or(Offset(-1));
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
                let time = resolve_time(text, from.time.unwrap_or(end), end);
                let time = time.map_err(|error| error.to_string())?;
                // Times are shown to the second, so the time of an event must include that event.
                let is_exact_second = time.0 % 1000 == 0 && text.matches(':').count() == 2 && !from_start;
                let last = Timestamp(time.0.saturating_add(999)).min(end.max(time));
                Moment::Time(if is_exact_second { last } else { time })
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
        ErrorKind::MomentUnavailable(describe) => describe.clone(),
        _ => escape(&error.to_string()).into_owned(),
    })?;
    Ok((offset, late.then_some("the log ends before that; showing its end")))
}

impl Progress for TaskProgress {
    fn set_total(&self, all: usize) {
        TaskProgress::set_total(self, all);
    }

    fn advance(&self, more: usize) -> bool {
        TaskProgress::advance(self, more)
    }
}
