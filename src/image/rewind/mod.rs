//! Reconstructs the past before the oldest snapshot.
//!
//! Kafka's cleaner cannot delete the active segment, so it deletes snapshots instead. A production
//! directory therefore has days of records before its oldest snapshot. `undo` takes them back from
//! that snapshot, newest first. A record does not say what it replaced, so the value before the
//! first change of each field is *unknown*. `redo` then applies them like any other log, and each
//! record makes its fields known. `resume` does the same after a gap between two copies.
//!
//! [`Log::open`] refuses a moment before the oldest snapshot. The ways to get there are:
//!
//! - [`open_log`], whose result gives no log until the caller says whether it handles unknowns.
//! - [`longest_log`], for an [`Observer`], which must handle each [`PartialChange`].

mod needs;
mod partition_fields;
mod redo;
mod resume;
mod undo;
mod unknowns;

pub(crate) use needs::Needs;
pub use redo::{PartialChange, PartlyKnown};
pub(crate) use resume::ids_known_before;
pub(crate) use unknowns::{FieldSet, Key, UnknownObject, Unknowns};

use super::replay::context::ReplayResult;
use super::{EventFilter, Image, Observer, ReplayPass};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Timestamp};
use crate::base::sort::sorted_by_key;
use crate::base::text::{HumanTime, counted};
use crate::log::reading::Part;
use crate::log::{BaseSnapshot, Batch, Log, LogOptions, Moment, Origin, Rewind, RewindKey};
use crate::source::RecordRef;
use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// What a replay of a rewound log begins with, in place of the records of the snapshot.
pub(super) struct Base {
    pub(super) image: Image,
    pub(super) result: ReplayResult,
    first_known: OnceLock<FirstKnownStates>,
}

impl Base {
    pub(super) fn of(log: &Log) -> Option<&Self> {
        log.rewind()?.base.downcast_ref()
    }
}

/// What is unknown where the replay of `log` begins.
pub(crate) fn initial_unknowns(log: &Log) -> Option<&Unknowns> {
    Base::of(log)?.image.unknowns()
}

/// The ends of the objects that are older than a rewound log, and that it removes by their IDs:
/// topics whose names, and ACLs whose rules, are unknown. They are in log order.
pub(crate) fn removals_of_unknown(log: &Log, is_wanted: fn(&Key) -> bool) -> Vec<Origin> {
    let is_known_from_before_gap = |key: &Key| match key {
        Key::Topic(id) | Key::Acl(id) => {
            log.resumptions().iter().any(|it| it.known_ids.contains(id))
        }
        _ => false,
    };

    let mut removals = Vec::new();
    for unknowns in log.rewound_logs().into_iter().filter_map(initial_unknowns) {
        for (key, object) in unknowns.objects() {
            if object.exists && is_wanted(key) && !is_known_from_before_gap(key) {
                removals.extend(log.origin(object.next_record));
            }
        }
    }
    sorted_by_key(removals, |origin| origin.offset)
}

/// Says what the history of `log` cannot show of the time before its oldest snapshot.
/// `None` if nothing is unknown.
pub(crate) fn describe_unknown_past(log: &Arc<Log>) -> Option<String> {
    let log = longest_log(log, None);
    Base::of(&log)?.image.unknowns()?;
    let first_known = FirstKnownState::of(&log, Needs::Everything)?;

    let mut text = format!(
        "The state before {first_known} is only partly known, so counts from that time are lower \
         bounds."
    );
    if let count @ 1.. = removals_of_unknown(&log, Key::is_acl).len() {
        text += &format!(" {} removed.", counted(count, "unknown ACL was", "unknown ACLs were"));
    }
    if let count @ 1.. = removals_of_unknown(&log, Key::is_topic).len() {
        let topics = counted(count, "topic of unknown name was", "topics of unknown name were");
        text += &format!(" {topics} deleted.");
    }
    Some(text)
}

/// The moment from which a question can be answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FirstKnownState {
    pub offset: Offset,
    pub time: Timestamp,
}

type FirstKnownStates = [(Needs, FirstKnownState); Needs::ALL.len()];

impl FirstKnownState {
    /// For the rewound records that lead to the cutoff of `log`. `None` if it has none. The first
    /// call replays the log.
    pub(crate) fn of(log: &Log, needs: Needs) -> Option<Self> {
        let rewound = log.rewound_log_at_cutoff();
        let rewind = rewound.rewind()?;
        let find = || {
            let log = Arc::new(log.with_cutoff(Some(rewind.snapshot_end.plus(-1))));
            let start = Self { offset: rewind.first_offset.plus(-1), time: rewind.first_time };
            let last = Needs::ALL.map(|needs| (needs, start));
            let mut pass = ReplayPass::new(&log, LastPartialBatch { last, unmet: Vec::new() });
            pass.read_all();
            pass.observer().last
        };

        // The replay uses the thread pool, so it must not run while the cell is locked.
        let cell = &Base::of(rewound)?.first_known;
        let found = cell.get().copied().unwrap_or_else(find);
        let (_, first) = cell.get_or_init(|| found).iter().find(|(it, _)| *it == needs)?;
        Some(*first)
    }
}

impl fmt::Display for FirstKnownState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (offset {})", HumanTime(self.time), self.offset)
    }
}

/// Finds the end of the last batch before which each kind of question is refused.
struct LastPartialBatch {
    last: FirstKnownStates,
    unmet: Vec<Needs>,
}

impl Observer for LastPartialBatch {
    fn event_filter(&self) -> EventFilter {
        EventFilter::SkipRoutineChanges
    }

    fn between_batches(&mut self, image: &Image) {
        self.unmet.clear();
        self.unmet.extend(Needs::ALL.into_iter().filter(|needs| !needs.are_met_by(image)));
    }

    fn on_batch(&mut self, batch: &Batch<'_>) {
        for (needs, last) in &mut self.last {
            // A joined log may also have partial states before its gap.
            let is_later = batch.header.last_offset() > last.offset;
            if is_later && self.unmet.contains(needs) && batch.is_applied() {
                last.offset = batch.header.last_offset();
                last.time = batch.header.max_timestamp;
            }
        }
    }

    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}
}

/// A log whose state may be only partly known.
#[derive(Debug)]
pub struct PastLog(Log);

impl PastLog {
    /// The log, for code that takes a part of the image at its word.
    ///
    /// # Errors
    /// [`ErrorKind::MomentPartlyKnown`] if that part is unknown at its cutoff.
    pub(crate) fn into_known(self, needs: Needs) -> Result<Log> {
        require_known(&self.0, needs)?;
        Ok(self.0)
    }

    /// The log, for code that asks `Image::unknowns` before it shows a value.
    pub fn into_partly_known(self) -> Log {
        self.0
    }
}

/// Fails if the state at the cutoff of `log` lacks something that a question needs.
pub(crate) fn require_known(log: &Log, needs: Needs) -> Result<()> {
    let Some(cutoff) = log.cutoff_offset() else { return Ok(()) };
    let Some(rewind) = log.rewound_log_at_cutoff().rewind() else { return Ok(()) };
    if needs == Needs::Nothing || cutoff >= rewind.snapshot_end {
        return Ok(());
    }
    match FirstKnownState::of(log, needs) {
        Some(first) if cutoff < first.offset => {
            let message = format!(
                "the state at offset {cutoff} is only partly known, because it is older than the \
                 oldest snapshot. This command works from {first} on"
            );
            Err(Error::new(ErrorKind::MomentPartlyKnown(message), Location::file(log.path())))
        }
        _ => Ok(()),
    }
}

/// Like [`Log::open`], but also reaches a moment before the oldest snapshot. With
/// [`BaseSnapshot::EarliestWithDeleted`], the replay begins with the oldest records.
///
/// # Errors
/// As [`Log::open`].
pub fn open_log(path: &Path, options: &LogOptions) -> Result<PastLog> {
    let error = match Log::open(path, options) {
        Ok(log) if options.base == BaseSnapshot::EarliestWithDeleted => {
            return Ok(PastLog(rewind(log)));
        }
        Ok(log) => return Ok(PastLog(log)),
        Err(error) => error,
    };
    let (ErrorKind::MomentUnavailable(_), Some(moment)) = (error.kind(), options.at) else {
        return Err(error);
    };

    let base = BaseSnapshot::EarliestWithDeleted;
    let options = LogOptions { at: None, base, follow: false, ..options.clone() };
    if let Some(series) = options.usable_series()
        && let Some(history) = series.open_history_around(path, moment)
        && let Some(past) = cut_before_snapshot(&rewind(history), moment)
    {
        return Ok(past);
    }

    let Ok(log) = Log::open(path, &options).map(rewind) else { return Err(error) };
    if let Some(past) = cut_before_snapshot(&log, moment) {
        return Ok(past);
    }
    match log.rewind() {
        Some(rewind) if log.last_offset_at(moment) < Some(rewind.first_offset) => {
            let first = rewind.first_offset.plus(-1);
            let message = moment.describe_as_too_early(first, Some(rewind.first_time));
            Err(Error::new(ErrorKind::MomentUnavailable(message), error.location().clone()))
        }
        _ => Err(error),
    }
}

/// `None` unless the state at the moment is one that the replay of `log` reconstructs.
fn cut_before_snapshot(log: &Log, moment: Moment) -> Option<PastLog> {
    let offset = log.last_offset_at(moment)?;
    let past = log.with_cutoff(Some(offset));
    let rewind = past.rewound_log_at_cutoff().rewind()?;
    let is_rewound = (rewind.first_offset.plus(-1)..rewind.snapshot_end).contains(&offset);
    is_rewound.then_some(PastLog(past))
}

/// The files of `log`, for the state at another offset.
pub(crate) fn reopen_at(log: &Log, offset: Offset) -> Result<PastLog> {
    let at = Some(Moment::Offset(offset));
    let base = BaseSnapshot::Newest;
    open_log(log.path(), &LogOptions { at, base, follow: false, ..log.options().clone() })
}

/// The files of `log` from as far back as they reach, with older copies and `*.deleted` files, up
/// to the offset `until` or to their end. If they cannot be opened again, it begins as `log` does.
pub fn longest_log(log: &Arc<Log>, until: Option<Offset>) -> Arc<Log> {
    // A newer copy may continue a past state.
    let needs_later_copies = until.is_none() && log.is_in_series();
    if log.may_have_unread_history() || needs_later_copies {
        let options = LogOptions {
            at: until.map(Moment::Offset),
            base: BaseSnapshot::EarliestWithDeleted,
            follow: false,
            ..log.options().clone()
        };
        if let Ok(longest) = open_log(log.path(), &options) {
            return Arc::new(longest.0);
        }
    }

    if until != log.cutoff_offset() {
        return Arc::new(log.with_cutoff(until));
    }
    Arc::clone(log)
}

/// The result of an undo, which may be that there is nothing to undo.
pub(crate) struct UndoneRecords(Option<Arc<Rewind>>);

impl Part for UndoneRecords {
    type Key = RewindKey;
}

/// Makes the replay of `log` begin with the oldest intact records that lead up to its snapshot.
/// The log is unchanged if there are none, or if they contradict the snapshot.
pub(crate) fn rewind(log: Log) -> Log {
    if !log.may_be_rewound() {
        return log;
    }

    let reading = log.reading();
    let undo = || {
        reading.count(|counts| counts.undos += 1);
        undo::undo_records_before_snapshot(&log).map(Arc::new)
    };
    let found = match log.rewind_key() {
        Some(key) => {
            reading.get_or_build(key, || Some(UndoneRecords(undo()))).and_then(|it| it.0.clone())
        }
        None => undo(),
    };
    match found {
        Some(rewind) => log.with_rewind(rewind),
        None => log,
    }
}
