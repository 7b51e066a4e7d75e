//! Reads the log forward or backward until a screen is filled.

use crate::image::State;
use crate::log::{Batch, Log, Record};
use crate::model::TopicNames;
use crate::record::{Frame, MetadataRecord};
use crate::record_text::{Content, Line, Plain, Step, kind, look};
use crate::source::RecordRef;
use crate::text::{Clock, escape};
use crate::tree::Secrets;
use crate::tui::matcher::Matcher;
use crate::tui::theme::Status;
use crate::tui::work::Watch;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// What is found within this time is shown while the search continues.
const SLICE: Duration = Duration::from_millis(100);

/// The apiKey of NoOpRecord.
const NOOP: i16 = 20;
/// The apiKey of TopicRecord.
const TOPIC: i16 = 2;

self_cell::self_cell!(
    /// The names of all topics that a log mentions, including deleted ones.
    pub(super) struct Names {
        owner: Arc<State>,
        #[covariant]
        dependent: TopicNames,
    }
);

impl Names {
    /// Searches the log for TopicRecords. None if canceled.
    pub(super) fn read(state: Arc<State>, watch: &Watch) -> Option<Self> {
        let names = Self::try_new(state, |state| {
            let (image, mut names) = (state.image(), TopicNames::of(state.image()));
            for batch in image.log().batches().filter(|batch| !batch.header().is_control()) {
                watch.go_on(0).then_some(()).ok_or(())?;
                for record in batch.records().flatten().filter(|record| api_key(record) == Some(TOPIC)) {
                    if let Some(topic @ MetadataRecord::Topic(_)) = image.records().read(record.reference()) {
                        names.learn_new(&topic);
                    }
                }
            }
            Ok::<_, ()>(names)
        });
        names.ok()
    }
}

impl std::fmt::Debug for Names {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Names").finish_non_exhaustive()
    }
}

fn api_key(record: &Record<'_>) -> Option<i16> {
    Frame::parse(record.value()?).ok().map(|frame| frame.api_key)
}

/// A place between two records of a log: before the `nth` one of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Spot {
    pub(super) batch: usize,
    pub(super) nth: usize,
}

impl Spot {
    /// Before the first record of a batch.
    pub(super) fn before(batch: usize) -> Self {
        Self { batch, nth: 0 }
    }

    /// The position after this record.
    pub(super) fn next(self) -> Self {
        Self { nth: self.nth.saturating_add(1), ..self }
    }

    /// Before the record at a handle.
    pub(super) fn of(log: &Log, at: RecordRef) -> Option<Self> {
        let batch = log.batch_of(at)?;
        let mut records = batch.records();
        let nth = records.position(|r| r.is_ok_and(|record| record.reference() == at))?;
        Some(Self { batch: batch.index(), nth })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) spot: Spot,
    /// None where no record can be read.
    pub(super) at: Option<RecordRef>,
}

/// Which records are shown.
#[derive(Clone, Debug, Default)]
pub(super) struct RecordFilter {
    /// Whether NoOp records are among them.
    pub(super) noops: bool,
    pub(super) matcher: Matcher,
    pub(super) secrets: Secrets,
}

/// What was read at once.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) forward: bool,
    /// In the order of the log.
    pub(super) rows: Vec<Row>,
    /// Where to continue; None at either end of the log.
    pub(super) next: Option<Spot>,
}

/// Reads until there are enough rows or the time slice ends. None if canceled.
pub(super) fn read(
    state: &Arc<State>,
    names: &OnceLock<Names>,
    from: Spot,
    forward: bool,
    filter: &RecordFilter,
    most: usize,
    watch: &Watch,
) -> Option<Piece> {
    let log = state.image().log();
    // A filter must not miss the records of a deleted topic.
    if !filter.matcher.is_empty() && names.get().is_none() {
        let _ = names.set(Names::read(state.clone(), watch)?);
    }
    let current = TopicNames::of(state.image());
    let names = names.get().map_or(&current, Names::borrow_dependent);
    let began = Instant::now();
    watch.expect(log.batch_count());
    watch.go_on(match forward {
        true => from.batch,
        false => log.batch_count().saturating_sub(from.batch),
    });
    let mut rows: Vec<Row> = Vec::new();
    let mut next = Some(from);
    while let Some(spot) = next {
        let left = most.saturating_sub(rows.len());
        if left == 0 || began.elapsed() > SLICE {
            break;
        }
        let index = match forward || spot.nth > 0 {
            true => Some(spot.batch),
            false => spot.batch.checked_sub(1),
        };
        let Some((index, batch)) = index.and_then(|index| Some((index, log.batch(index)?))) else {
            next = None;
            break;
        };
        let inside = |nth: usize| match forward {
            true => nth >= spot.nth,
            false => spot.nth == 0 || nth < spot.nth,
        };
        let all = batch.records().enumerate();
        let wanted = all.filter(|(nth, _)| inside(*nth));
        let wanted = wanted.filter_map(|(nth, record)| {
            let spot = Spot { batch: index, nth };
            match record {
                Ok(record) => {
                    filter.takes(log, names, &batch, &record).then(|| Row { spot, at: Some(record.reference()) })
                }
                // It has no words that could be looked for.
                Err(_) => filter.matcher.is_empty().then_some(Row { spot, at: None }),
            }
        });
        next = if forward {
            let before = rows.len();
            rows.extend(wanted.take(left));
            let is_full = rows.len().saturating_sub(before) == left;
            let last = rows.last().filter(|_| is_full);
            let after = Spot::before(index.saturating_add(1));
            Some(last.map_or(after, |row| row.spot.next()))
        } else {
            let found: Vec<Row> = wanted.collect();
            let first = found.len().saturating_sub(left);
            rows.extend(found.iter().skip(first).rev());
            let earliest = found.get(first).filter(|_| first > 0);
            Some(earliest.map_or(Spot::before(index), |row| row.spot))
        };
        if !watch.go_on(1) {
            return None;
        }
    }
    if !forward {
        rows.reverse();
    }
    Some(Piece { forward, rows, next })
}

impl RecordFilter {
    fn takes<'l>(&self, log: &'l Log, names: &TopicNames<'l>, batch: &Batch<'_>, record: &Record<'_>) -> bool {
        // Always show unusual records.
        if !self.noops && batch.is_trusted() && is_noop(batch, record) {
            return false;
        }
        if self.matcher.is_empty() {
            return true;
        }
        let cells = look(log, record.reference(), names, |step| cells(step, self.secrets));
        cells.is_some_and(|cells| self.matcher.keeps(cells))
    }
}

/// Whether it is a NoOp record.
pub(super) fn is_noop(batch: &Batch<'_>, record: &Record<'_>) -> bool {
    !batch.header().is_control() && api_key(record) == Some(NOOP)
}

/// The texts of a record, escaped: offset, time, type, subject, value and epoch.
pub(super) fn cells(step: &Step<'_, '_>, secrets: Secrets) -> [String; 6] {
    let in_checkpoint = step.batch.in_checkpoint();
    let offset = match (in_checkpoint, step.offset.0) {
        (false, offset) => offset.to_string(),
        // What a snapshot holds was set at its last offset or before.
        (true, 0..) => format!("≤{}", step.offset),
        (true, _) => "-".to_owned(),
    };
    let time = match step.time.0 {
        0.. => Clock(step.time).to_string(),
        _ => "-".to_owned(),
    };
    let words = kind(step);
    let about = match step.about().kind {
        None => "-".to_owned(),
        // `partition change` says what it is.
        Some(kind) if words.contains(kind.name()) => escape(&step.about().name()).into_owned(),
        Some(_) => escape(&step.about().words()).into_owned(),
    };
    let line = Line { step, reveal: secrets == Secrets::Revealed, paint: Plain, only_value: true };
    let epoch = step.batch.header().epoch.to_string();
    let says = line.to_string().trim_start().to_owned();
    [offset, time, words, about, says, epoch]
}

/// The status and texts of a row.
pub(super) fn describe(state: &State, names: Option<&Names>, row: Row, secrets: Secrets) -> (Status, [String; 6]) {
    let log = state.image().log();
    let current = TopicNames::of(state.image());
    let listed = row.at.and_then(|at| {
        look(log, at, names.map_or(&current, Names::borrow_dependent), |step| {
            let is_read = !matches!(step.content, Content::Data(Err(_)) | Content::Control(Err(_)));
            let status = match (step.batch.is_trusted() && is_read, step.batch.counts()) {
                (false, _) => Status::Error,
                // Kafka would truncate it.
                (true, false) => Status::Warning,
                (true, true) => Status::Plain,
            };
            (status, cells(step, secrets))
        })
    });
    listed.unwrap_or_else(|| {
        let batch = log.batch(row.spot.batch);
        let fault = batch.and_then(|batch| batch.records().nth(row.spot.nth)?.err());
        let why = fault.map_or_else(String::new, |fault| fault.to_string());
        let offset = batch.map_or_else(String::new, |b| b.header().base_offset.to_string());
        let epoch = batch.map_or_else(String::new, |b| b.header().epoch.to_string());
        (Status::Error, [&offset, "-", "unreadable", "-", &escape(&why), &epoch].map(str::to_owned))
    })
}
