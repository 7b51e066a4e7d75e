//! Reads the log forward or backward until a screen is filled.

use crate::image::State;
use crate::log::{Batch, Log, Record};
use crate::model::TopicNames;
use crate::record::Frame;
use crate::record_text::{Content, Line, Plain, Step, kind, look};
use crate::source::RecordRef;
use crate::text::{Clock, escape};
use crate::tree::Secrets;
use crate::tree::Sign;
use crate::tui::work::Watch;
use std::time::{Duration, Instant};

/// What is found within this time is shown while the search continues.
const SLICE: Duration = Duration::from_millis(100);

/// The apiKey of NoOpRecord.
const NOOP: i16 = 20;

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
    /// What their cells must have, in lowercase.
    pub(super) text: String,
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
    state: &State,
    from: Spot,
    forward: bool,
    sieve: &RecordFilter,
    most: usize,
    watch: &Watch,
) -> Option<Piece> {
    let log = state.image().log();
    let names = TopicNames::of(state.image());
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
                    sieve.takes(log, &names, &batch, &record).then(|| Row { spot, at: Some(record.reference()) })
                }
                // It has no words that could be looked for.
                Err(_) => sieve.text.is_empty().then_some(Row { spot, at: None }),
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
        if self.text.is_empty() {
            return true;
        }
        let cells = look(log, record.reference(), names, |step| cells(step, self.secrets));
        cells.is_some_and(|cells| {
            let has = |cell: &String| cell.to_lowercase().contains(&self.text);
            cells.iter().any(has)
        })
    }
}

/// Whether it is a NoOp record.
pub(super) fn is_noop(batch: &Batch<'_>, record: &Record<'_>) -> bool {
    let value = record.value().unwrap_or_default();
    !batch.header().is_control() && Frame::parse(value).is_ok_and(|frame| frame.api_key == NOOP)
}

/// The texts of a record, escaped: offset, time, epoch, type, what it is about, what it says.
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
    [offset, time, epoch, words, about, says]
}

/// The texts and the sign of a row.
pub(super) fn describe(state: &State, row: Row, secrets: Secrets) -> (Option<Sign>, Vec<String>) {
    let log = state.image().log();
    let names = TopicNames::of(state.image());
    let listed = row.at.and_then(|at| {
        look(log, at, &names, |step| {
            let is_read = !matches!(step.content, Content::Data(Err(_)) | Content::Control(Err(_)));
            let sign = match step.batch.is_trusted() && is_read {
                false => Some(Sign::Error),
                // Kafka would cut it off.
                true => (!step.batch.counts()).then_some(Sign::Warning),
            };
            (sign, cells(step, secrets).to_vec())
        })
    });
    listed.unwrap_or_else(|| {
        let batch = log.batch(row.spot.batch);
        let fault = batch.and_then(|batch| batch.records().nth(row.spot.nth)?.err());
        let why = fault.map_or_else(String::new, |fault| fault.to_string());
        let offset = batch.map_or_else(String::new, |b| b.header().base_offset.to_string());
        let epoch = batch.map_or_else(String::new, |b| b.header().epoch.to_string());
        let cells = [&offset, "-", &epoch, "unreadable", "-", &escape(&why)];
        (Some(Sign::Error), cells.map(str::to_owned).to_vec())
    })
}
