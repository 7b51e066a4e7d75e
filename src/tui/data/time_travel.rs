//! Time travel: the current position in the log, and moving to another.

use super::context::{Context, LoadedState};
use super::diagnosis::DiagnosisSummary;
use super::event_history::{EventHistory, EventStep};
use super::inputs::SharedTimeline;
use super::log_position::{LogPosition, MarkedState};
use crate::base::error::{Error, ErrorKind};
use crate::base::ids::{Offset, Timestamp};
use crate::base::messages::MessageQueue;
use crate::base::text::{TimeSpec, escape};
use crate::history::{MomentResolver, MomentSpec, PointInTime, parse_moment, parse_start};
use crate::image::{Progress as _, State, StepSize, Timeline, TimelinePoint};
use crate::log::{AtomicWrite, Moment};
use crate::tui::task::{Task, TaskProgress, take_if_finished};
use std::sync::Arc;
use std::time::Duration;

/// A way to another moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// To the end of the next or previous event.
    Event {
        forward: bool,
    },
    /// To the end of the next or previous batch that has more than NoOp records.
    Batch {
        forward: bool,
    },
    /// To a moment as people write it: an offset, a time, `start`, `end`. `A..B` marks A and goes
    /// to B.
    MomentText(String),
    Offset(Offset),
    /// Back to the last one without a problem.
    LastHealthy,
}

const IN_GAP: &str = "no copy covers that time; showing the last state before it";

/// The result of a move, or of polling a followed log. Messages are escaped.
pub(crate) enum StateUpdate {
    /// Another state. If the log was truncated or replaced, also the offsets that it has now.
    Changed { loaded: Box<LoadedState>, range_after_log_replaced: Option<(Offset, Offset)> },
    /// Only NoOp records were added.
    NoOpsOnly(Arc<State>, LogPosition),
    /// The followed log cannot be read, perhaps because it is being replaced, or it can be read
    /// again.
    ReadabilityChanged { is_readable: bool, message: String },
    /// The followed log has not grown.
    Unchanged,
    /// The move or the following has failed.
    Failed(String),
}

impl StateUpdate {
    fn changed(loaded: LoadedState) -> Self {
        Self::Changed { loaded: Box::new(loaded), range_after_log_replaced: None }
    }
}

/// What is known of a log that is followed.
#[derive(Default)]
pub(crate) struct FollowState {
    task: Option<Task<StateUpdate>>,
    /// When the last poll began, by the clock.
    poll_time: Option<Timestamp>,
    /// The same for the last poll whose result is on the screen.
    pub(crate) read_time: Option<Timestamp>,
    /// Whether that poll found new records.
    pub(crate) has_grown: bool,
    /// When the newest record arrived, by the clock.
    pub(crate) arrival_time: Option<Timestamp>,
    was_readable: bool,
}

impl FollowState {
    /// `record_time` is the timestamp of the newest record.
    fn finish_poll(&mut self, has_grown: bool, record_time: Option<Timestamp>) {
        // The leader's clock may differ from ours, but a new record arrived between two polls.
        if has_grown || self.arrival_time.is_none() {
            self.arrival_time = record_time.max(self.read_time).min(self.poll_time);
        }
        self.has_grown = has_grown;
        self.read_time = self.poll_time;
    }
}

pub(crate) struct TimeTravel {
    timeline: Option<SharedTimeline>,
    pub(crate) log_position: LogPosition,
    /// The offsets that the bar spans.
    pub(crate) offset_range: (Offset, Offset),
    /// What was asked for while a state loads.
    queued_moves: Vec<Destination>,
    /// How many loads the moves have taken.
    pub(crate) load_count: usize,
    travel_task: Option<Task<StateUpdate>>,
    /// Whether it is on the screen: since the first move.
    pub(crate) shows_time_bar: bool,
    pub(crate) following: Option<FollowState>,
}

impl TimeTravel {
    /// At the moment that was read first.
    pub(crate) fn new(timeline: Option<SharedTimeline>, log_position: LogPosition) -> Self {
        let offset_range =
            timeline.as_ref().and_then(|timeline| offset_range(&*timeline.lock().ok()?));
        Self {
            timeline,
            shows_time_bar: !log_position.is_end,
            offset_range: offset_range.unwrap_or((log_position.offset, log_position.offset)),
            log_position,
            queued_moves: Vec::new(),
            load_count: 0,
            travel_task: None,
            following: None,
        }
    }

    /// Asks for a move, which [`Self::start_queued_moves`] then makes.
    pub(crate) fn queue_move(&mut self, to: Destination) {
        if self.timeline.is_some() {
            self.shows_time_bar = true;
            // Moving stops following.
            self.following = None;
            self.queued_moves.push(to);
        }
    }

    /// Loads the state that all queued moves lead to, without waiting for its verdict. While
    /// another state loads they stay queued, so a key that is held down shows one state after the
    /// other.
    pub(crate) fn start_queued_moves(
        &mut self,
        ctx: &Context,
        known_diagnosis: impl FnOnce(&LogPosition) -> Option<Arc<DiagnosisSummary>> + Send + 'static,
    ) {
        if self.travel_task.is_some() || self.queued_moves.is_empty() {
            return;
        }
        let Some(timeline) = self.timeline.clone() else { return };

        let moves = std::mem::take(&mut self.queued_moves);
        let from = self.log_position.clone();
        self.load_count += 1;
        self.travel_task = ctx.spawn(move |ctx, progress| {
            let mut history = None;
            if moves.iter().any(|to| matches!(to, Destination::Event { .. })) {
                history = Some(EventHistory::get_or_load(ctx, progress)?);
            }
            let steps = history.as_ref().map_or(&[][..], |history| history.steps.as_slice());

            // A task that still holds the lock was canceled, and will release it soon.
            let result = apply_moves(&mut *timeline.lock().ok()?, &from, &moves, steps, progress);
            let mut loaded = match result {
                Ok(loaded) => loaded?,
                Err(message) => return Some(StateUpdate::Failed(message)),
            };
            loaded.diagnosis = known_diagnosis(&loaded.log_position);
            loaded.event_history = history;
            Some(StateUpdate::changed(loaded))
        });
    }

    pub(crate) fn has_queued_moves(&self) -> bool {
        !self.queued_moves.is_empty()
    }

    /// The progress of the move, in percent.
    pub(crate) fn travel_percent(&self) -> Option<usize> {
        self.travel_task.as_ref().map(Task::percent)
    }

    /// Cancels the move. Returns whether there was one.
    pub(crate) fn try_cancel_travel(&mut self) -> bool {
        self.queued_moves.clear();
        self.travel_task.take().is_some()
    }

    /// Takes the result of a move, or newly written records.
    pub(crate) fn take_update(&mut self) -> Option<StateUpdate> {
        let update = take_if_finished(
            self.following.as_mut().map_or(&mut self.travel_task, |following| &mut following.task),
        )?;
        let previous_offset = self.log_position.offset;
        match &update {
            StateUpdate::Changed { loaded, range_after_log_replaced } => {
                self.log_position = loaded.log_position.clone();
                self.offset_range = range_after_log_replaced.unwrap_or(self.offset_range);
            }
            // What changed last stays on the bar.
            StateUpdate::NoOpsOnly(_, log_position) => {
                self.log_position.offset = log_position.offset;
                self.log_position.time = log_position.time;
            }
            StateUpdate::ReadabilityChanged { .. } | StateUpdate::Unchanged => {}
            StateUpdate::Failed(_) => self.following = None,
        }
        if let Some(following) = &mut self.following {
            if let StateUpdate::ReadabilityChanged { is_readable, .. } = update {
                following.was_readable = is_readable;
            }
            let has_grown = self.log_position.offset != previous_offset;
            following.finish_poll(has_grown, self.log_position.time);
            self.offset_range.1 = self.offset_range.1.max(self.log_position.offset);
        }
        Some(update)
    }

    /// Goes to the end of the log and stays there, from the next [`Self::poll`] on.
    pub(crate) fn follow(&mut self) {
        self.try_cancel_travel();
        self.following = Some(FollowState { was_readable: true, ..FollowState::default() });
    }

    /// Looks for new records in the background, unless the last result has not been taken yet.
    pub(crate) fn poll(&mut self, ctx: &Context, now: Option<Timestamp>) {
        let (Some(timeline), Some(following)) = (self.timeline.clone(), &mut self.following) else {
            return;
        };
        if following.task.is_some() {
            return;
        }

        let was_readable = following.was_readable;
        following.poll_time = now;
        following.task = ctx.spawn(move |ctx, progress| {
            let mut update = poll_once(&timeline, &ctx.log_position, was_readable, progress)?;
            if let StateUpdate::Changed { loaded, .. } = &mut update {
                add_diagnosis(loaded, ctx, progress)?;
            }
            Some(update)
        });
    }
}

/// A followed state arrives with its verdict, so that the screen does not flicker. None if
/// canceled.
fn add_diagnosis(loaded: &mut LoadedState, ctx: &Context, progress: &TaskProgress) -> Option<()> {
    let next = ctx.at_moment(loaded.clone(), Duration::ZERO);
    loaded.diagnosis = Some(DiagnosisSummary::get_or_diagnose(&next, progress)?);
    Some(())
}

fn poll_once(
    timeline: &SharedTimeline,
    shown: &LogPosition,
    was_readable: bool,
    progress: &TaskProgress,
) -> Option<StateUpdate> {
    let mut timeline = timeline.lock().ok()?;
    Some(match poll_log(&mut timeline, shown, progress) {
        Ok(Some(update)) => update,
        Ok(None) if was_readable => StateUpdate::Unchanged,
        Ok(None) => {
            let message = "the log is back; following again".to_owned();
            StateUpdate::ReadabilityChanged { is_readable: true, message }
        }
        Err(error) if !timeline.is_following() => StateUpdate::Failed(describe_error(&error)),
        Err(_) if !was_readable => StateUpdate::Unchanged,
        Err(error) => {
            let message = format!("waiting for the log to come back: {}", describe_error(&error));
            StateUpdate::ReadabilityChanged { is_readable: false, message }
        }
    })
}

/// Checks once for new records.
fn poll_log(
    timeline: &mut Timeline,
    shown: &LogPosition,
    progress: &TaskProgress,
) -> Result<Option<StateUpdate>, Error> {
    let changed = |point| StateUpdate::changed(LoadedState::from_point(point));
    if !timeline.is_following() {
        return Ok(Some(changed(timeline.reopen_following()?)));
    }
    // A poll that was canceled may have read records that never reached the screen.
    let at_end = shown.is_end && Some(shown.offset) == timeline.last_offset();
    Ok(match (timeline.poll(progress)?, timeline.last_offset()) {
        (Some((point, Some(divergence))), _) => {
            let offset_range = offset_range(timeline).unwrap_or((point.offset, point.offset));
            let message = Some(if divergence.has_truncation_or_gap() {
                "the node truncated or replaced its log; showing the new contents"
            } else {
                "the log begins with a snapshot that the node fetched"
            });
            let loaded = LoadedState { message, ..LoadedState::from_point(point) };
            Some(StateUpdate::Changed {
                loaded: Box::new(loaded),
                range_after_log_replaced: Some(offset_range),
            })
        }
        (Some((point, None)), _) if at_end && point.last_step_changes.total == 0 => {
            let log_position = LogPosition::from_point(&point);
            Some(StateUpdate::NoOpsOnly(Arc::new(point.state), log_position))
        }
        (Some((point, None)), _) => Some(changed(point)),
        // From another moment it goes to the end first.
        (None, Some(end)) if end != shown.offset || !shown.is_end => {
            timeline.state_at(end, StepSize::Record, progress)?.map(changed)
        }
        (None, _) => None,
    })
}

fn describe_error(error: &Error) -> String {
    match error.kind() {
        ErrorKind::LogReplaced => "the log changed after it was read: press R to reload".to_owned(),
        // The path is already on the screen.
        ErrorKind::MomentUnavailable(message) => message.clone(),
        _ => escape(&error.to_string()).into_owned(),
    }
}

/// The first and the last offset available.
fn offset_range(timeline: &Timeline) -> Option<(Offset, Offset)> {
    let first = timeline.available_ranges().first()?.first;
    Some((first, timeline.last_offset()?))
}

/// The event that a step leads to. A step back undoes the last event, so it leads to the one before
/// that, however long the log has been idle since.
fn adjacent_event(steps: &[EventStep], from: Offset, forward: bool) -> Option<&EventStep> {
    let (past, future) = steps.split_at(steps.partition_point(|step| step.last_offset <= from));
    if forward {
        return future.first();
    }

    let is_inside_next = future.first().is_some_and(|next| next.start.offset <= from);
    let undone = if is_inside_next { from } else { past.last()?.last_offset };
    past.iter().rfind(|step| step.last_offset < undone)
}

/// Where a step by event stops, and the offset after which its changes begin. Beyond the events it
/// stops at the start or the end of the log. None if it is there already.
fn step_by_event(
    timeline: &Timeline,
    steps: &[EventStep],
    from: Offset,
    forward: bool,
) -> Option<(Offset, Offset)> {
    let ranges = timeline.available_ranges();
    let mut available = Vec::new();
    for step in steps {
        if ranges.iter().any(|range| (range.first..=range.last).contains(&step.last_offset)) {
            // The events of one batch are one step.
            let batch = timeline.log().trusted_batch_at(step.last_offset);
            let last_offset = batch.map_or(step.last_offset, |it| it.header.last_offset());
            available.push(EventStep { last_offset, ..*step });
        }
    }
    if let Some(event) = adjacent_event(&available, from, forward) {
        return Some((event.last_offset, event.start.offset.plus(-1)));
    }

    let (first, last) = offset_range(timeline)?;
    let target = if forward { last.max(from) } else { first.min(from) };
    (target != from).then(|| (target, target.plus(-1)))
}

fn describe_end_of_steps(forward: bool) -> &'static str {
    if forward { "this is the end of the log" } else { "no earlier state is available" }
}

/// Applies all moves and loads the resulting state. None if canceled.
fn apply_moves(
    timeline: &mut Timeline,
    from: &LogPosition,
    moves: &[Destination],
    steps: &[EventStep],
    progress: &TaskProgress,
) -> Result<Option<LoadedState>, String> {
    let mut target = from.offset;
    let mut last = StepSize::Record;
    let mut blocked = None;
    let mut marked = None;
    let mut message = None;
    let mut before_event = None;
    let mut previous = target;
    for to in moves {
        before_event = None;
        previous = target;
        match to {
            Destination::Event { forward } => {
                match step_by_event(timeline, steps, target, *forward) {
                    Some((next, before)) => {
                        target = next;
                        before_event = Some(before);
                    }
                    None => blocked = Some(describe_end_of_steps(*forward)),
                }
            }
            Destination::Batch { forward } => {
                last = StepSize::Batch;
                match timeline.step(target, last, *forward, progress) {
                    Some(next) => target = next,
                    None if !progress.advance(0) => return Ok(None),
                    None => blocked = Some(describe_end_of_steps(*forward)),
                }
            }
            Destination::Offset(offset) => {
                target = *offset;
                last = StepSize::Batch;
            }
            Destination::LastHealthy => {
                last = StepSize::Batch;
                if timeline.log().segments().is_empty() {
                    return Err("a snapshot has no earlier states to search".to_owned());
                }
                (target, _) = resolve_text(timeline, from, "last-healthy", progress)?.end;
                message = Some("the last state in which the log shows no outage or lost records");
            }
            Destination::MomentText(text) => {
                last = StepSize::Record;
                let resolved = resolve_text(timeline, from, text, progress)?;
                if let Some((start, notice)) = resolved.start {
                    marked = Some(start);
                    message = notice;
                }
                let (end_offset, notice) = resolved.end;
                // Comparing a state with itself would say that nothing has changed.
                if notice == Some(IN_GAP) && marked == Some(end_offset) {
                    return Err("no copy covers that period, so its changes are unknown".to_owned());
                }
                target = end_offset;
                message = message.or(notice);
            }
        }
    }
    if let Some(blocked) = blocked
        && target == from.offset
    {
        return Err(blocked.to_owned());
    }

    let Some(last_move) = moves.last() else { return Ok(None) };
    let mut mark = None;
    if let Some(offset) = marked {
        let point = timeline.state_at(offset, StepSize::Record, progress);
        if let Some(point) = point.map_err(|error| describe_error(&error))? {
            let settled = settle(timeline, point, last_move, previous, progress)?;
            mark = settled.map(|(point, _)| MarkedState::from_point(point));
        }
    }

    let point = match before_event {
        Some(since) => timeline.state_with_changes_since(target, since, progress),
        None => timeline.state_at(target, last, progress),
    };
    let Some(point) = point.map_err(|error| describe_error(&error))? else { return Ok(None) };
    let settled = settle(timeline, point, last_move, previous, progress)?;
    Ok(settled.map(|(point, notice)| LoadedState {
        mark,
        message: message.or(notice),
        ..LoadedState::from_point(point)
    }))
}

/// Moves a state out of the batch or the transaction that it is in, since no node ever had it.
/// Returns a message if that is not where the user asked to go. None if canceled.
fn settle(
    timeline: &mut Timeline,
    point: TimelinePoint,
    last_move: &Destination,
    previous: Offset,
    progress: &TaskProgress,
) -> Result<Option<(TimelinePoint, Option<&'static str>)>, String> {
    let log = point.state.image().log();
    let write = match point.state.open_transaction() {
        _ if point.is_end => None,
        Some(_) => log.write_split_by(point.offset),
        None => log.batch_split_by(point.offset).and_then(|_| log.write_split_by(point.offset)),
    };
    let Some(write) = write else { return Ok(Some((point, None))) };

    // A step must get past the write, or the next one would begin where this one did.
    let (offset, notice) = match (last_move, write.last) {
        (Destination::Event { forward: true } | Destination::Batch { forward: true }, last) => {
            (last.or(timeline.last_offset()).unwrap_or(write.before), None)
        }
        (Destination::Event { .. } | Destination::Batch { .. }, last) => {
            (last.filter(|last| *last < previous).unwrap_or(write.before), None)
        }
        (Destination::LastHealthy, _) => (write.before, None),
        (Destination::Offset(_) | Destination::MomentText(_), _) => {
            (write.stand_in(), Some(describe_settling(write)))
        }
    };

    let settled = if offset == write.before {
        timeline.state_at(offset, StepSize::Batch, progress)
    } else {
        timeline.state_with_changes_since(offset, write.before, progress)
    };
    Ok(settled.map_err(|error| describe_error(&error))?.map(|point| (point, notice)))
}

fn describe_settling(write: AtomicWrite) -> &'static str {
    match write.last {
        None => "that is inside a transaction that never ends; showing the state before it",
        Some(_) if write.is_transaction => "that is inside a transaction; showing its end",
        Some(_) => "that is inside a batch; showing its end",
    }
}

/// An offset, with a message if it is not quite what was typed.
type Reached = (Offset, Option<&'static str>);

struct ResolvedText {
    /// Only for a range.
    start: Option<Reached>,
    end: Reached,
}

/// Resolves a moment or a range, relative to the state on the screen.
fn resolve_text(
    timeline: &Timeline,
    shown: &LogPosition,
    text: &str,
    progress: &TaskProgress,
) -> Result<ResolvedText, String> {
    let (start, end) = text.split_once("..").unwrap_or(("", text));
    let from = if start.is_empty() { None } else { Some(parse_start(start.trim())?) };
    let to = if end.trim().is_empty() { MomentSpec::End } else { parse_moment(end.trim())? };
    let resolver = MomentResolver {
        open_log: &|| Ok(Arc::clone(timeline.log())),
        position: shown.time.map(|time| PointInTime { offset: shown.offset, time }),
        progress,
        notes: &MessageQueue::default(),
    };
    let period =
        resolver.period(from, Some(to)).map_err(|error| escape(&error.to_string()).into_owned())?;

    let is_step = matches!(to, MomentSpec::Relative(TimeSpec::RelativeMs(_)));
    Ok(ResolvedText {
        start: period.from.map(|moment| reach(timeline, moment, true)).transpose()?,
        end: reach(timeline, period.to.unwrap_or(Moment::Offset(shown.offset)), is_step)?,
    })
}

/// The offset of a moment, or the nearest one if it is outside the log.
fn reach(timeline: &Timeline, moment: Moment, clamps_to_start: bool) -> Result<Reached, String> {
    let ranges = timeline.available_ranges();
    let last = timeline.last_offset().unwrap_or(Offset(-1));
    let first = ranges.first().map_or(last, |range| range.first);
    let (is_early, is_late) = match moment {
        Moment::Offset(offset) if offset == first || offset == last => return Ok((offset, None)),
        Moment::Offset(offset) => (offset < first, offset > last),
        Moment::Time(time) => {
            let start = ranges.first().and_then(|range| range.first_time);
            let end = ranges.last().and_then(|range| range.last_time);
            // The second of the last record is not past the end of the log.
            (Some(time) < start, end.is_some_and(|end| time.0 / 1000 > end.0 / 1000))
        }
    };
    if is_early && clamps_to_start {
        return Ok((first, Some("the log begins after that; showing its start")));
    }

    let offset = timeline.resolve(moment).map_err(|error| describe_error(&error))?;
    if timeline.is_in_gap(moment) {
        return Ok((offset, Some(IN_GAP)));
    }
    Ok((offset, is_late.then_some("the log ends before that; showing its end")))
}
