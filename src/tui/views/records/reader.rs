//! Reads the log forward or backward until a screen is filled.

use crate::base::ids::Timestamp;
use crate::base::text::{BareTime, WallTime, escape};
use crate::history::record_type_name;
use crate::image::{DecodedRecord, Progress as _, RecordResolver, State};
use crate::log::{Batch, Log, Record};
use crate::model::KnownSubjects;
use crate::query::tree::Secrets;
use crate::record::{MetadataRecord, RemoveTopicRecord, TopicRecord};
use crate::render::records::{
    RecordContent, RecordContext, describe_all_fields, describe_value, record_type_label,
    with_record,
};
use crate::source::RecordRef;
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme::Status;
use crate::tui::widgets::text_filter::Matcher;
use std::ops::Range;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// What is found within this time is shown while the search continues.
const MAX_CHUNK_READ_TIME: Duration = Duration::from_millis(100);

pub(super) struct NameSources {
    state: Arc<State>,
    /// The log from its oldest snapshot on, if that is needed.
    longest_log: OnceLock<Arc<Log>>,
}

self_cell::self_cell!(
    /// The names of all topics that a log mentions, including deleted ones.
    pub(super) struct AllTopicNames {
        owner: NameSources,
        #[covariant]
        dependent: KnownSubjects,
    }
);

impl AllTopicNames {
    /// Searches the log for TopicRecords. None if canceled.
    pub(super) fn read(state: Arc<State>, progress: &TaskProgress) -> Option<Self> {
        let sources = NameSources { state, longest_log: OnceLock::new() };
        let names = Self::try_new(sources, |sources| {
            let image = sources.state.image();
            let mut names = KnownSubjects::from_image(image);
            let unnamed_deletions = add_topic_names(image.log(), &mut names, progress).ok_or(())?;

            // A deletion has only the id, and the newest snapshot may no longer have the topic.
            if unnamed_deletions > 0 {
                let longest = sources.longest_log.get_or_init(|| image.longest_log());
                add_topic_names(longest, &mut names, progress).ok_or(())?;
            }
            Ok::<_, ()>(names)
        });
        names.ok()
    }
}

/// Returns how many deleted topics still have no name. None if canceled.
fn add_topic_names<'l>(
    log: &'l Log,
    names: &mut KnownSubjects<'l>,
    progress: &TaskProgress,
) -> Option<usize> {
    let mut unnamed_deletions = 0;
    for batch in log.folded_batches().filter(|batch| !batch.header.is_control()) {
        progress.continue_unless_canceled()?;
        for record in batch.records().flatten() {
            if !matches!(record.api_key(), Some(TopicRecord::API_KEY | RemoveTopicRecord::API_KEY))
            {
                continue;
            }
            match RecordResolver::from_log(log).read(record.reference) {
                Some(MetadataRecord::RemoveTopic(removal))
                    if names.name(removal.topic_id).is_none() =>
                {
                    unnamed_deletions += 1
                }
                Some(topic) => names.insert_if_absent(&topic),
                None => {}
            }
        }
    }
    Some(unnamed_deletions)
}

/// A place between two records of a log: before a record of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecordPosition {
    pub(super) batch_index: usize,
    pub(super) record_index: usize,
}

impl RecordPosition {
    /// Before the first record of a batch.
    pub(super) fn batch_start(batch_index: usize) -> Self {
        Self { batch_index, record_index: 0 }
    }

    /// The position after this record.
    pub(super) fn next(self) -> Self {
        Self { record_index: self.record_index + 1, ..self }
    }

    /// Before the record at a handle.
    pub(super) fn find(log: &Log, record_ref: RecordRef) -> Option<Self> {
        let batch = log.batch_of_record(record_ref)?;
        let mut records = batch.records();
        let record_index =
            records.position(|r| r.is_ok_and(|record| record.reference == record_ref))?;
        Some(Self { batch_index: batch.index, record_index })
    }
}

/// The batches in the order of time. A log lists its snapshot first, although its segments may
/// begin much earlier.
pub(super) struct BatchOrder {
    /// The indexes of the segments' batches that are older than the snapshot.
    older: Range<usize>,
}

impl BatchOrder {
    pub(super) fn new(log: &Log) -> Self {
        let first = log.segment_batch_indexes().start;
        if first == 0 {
            return Self { older: 0..0 };
        }
        let (end, _) = log.split_batches_at_offset(log.first_applied_offset().plus(-1));
        Self { older: first..end }
    }

    /// Whether a batch belongs to a snapshot that stands in the middle of the log.
    pub(super) fn is_in_later_snapshot(&self, index: usize) -> bool {
        !self.older.is_empty() && index < self.older.start
    }

    pub(super) fn start(&self) -> RecordPosition {
        RecordPosition::batch_start(self.index_at(0))
    }

    fn place_of(&self, index: usize) -> usize {
        if index < self.older.start {
            index + self.older.len()
        } else if index < self.older.end {
            index - self.older.start
        } else {
            index
        }
    }

    fn index_at(&self, place: usize) -> usize {
        if place < self.older.len() {
            place + self.older.start
        } else if place < self.older.end {
            place - self.older.len()
        } else {
            place
        }
    }

    fn after(&self, index: usize) -> RecordPosition {
        RecordPosition::batch_start(self.index_at(self.place_of(index) + 1))
    }

    fn before(&self, index: usize) -> Option<usize> {
        Some(self.index_at(self.place_of(index).checked_sub(1)?))
    }

    /// The part of a batch's run of NoOp records that is on its side of the snapshot.
    fn run_around(&self, batch: &Batch<'_>) -> Range<usize> {
        let run = batch.run_indexes();
        if batch.index < self.older.end {
            run.start..run.end.min(self.older.end)
        } else {
            run.start.max(self.older.end)..run.end
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RecordRow {
    pub(super) position: RecordPosition,
    /// None where no record can be read.
    pub(super) record_ref: Option<RecordRef>,
}

/// Which records are shown.
#[derive(Clone, Debug, Default)]
pub(super) struct RecordFilter {
    /// Whether NoOp records are among them, and those of a snapshot in the middle of the log.
    pub(super) shows_all: bool,
    pub(super) matcher: Matcher,
    pub(super) secrets: Secrets,
}

/// What was read at once.
#[derive(Debug)]
pub(super) struct RowChunk {
    pub(super) forward: bool,
    /// In the order of the log.
    pub(super) rows: Vec<RecordRow>,
    /// Where to continue; None at either end of the log.
    pub(super) resume_at: Option<RecordPosition>,
}

/// Reads until there are enough rows or the time slice ends. None if canceled.
pub(super) fn read_chunk(
    state: &Arc<State>,
    names: &OnceLock<AllTopicNames>,
    from: RecordPosition,
    forward: bool,
    filter: &RecordFilter,
    limit: usize,
    progress: &TaskProgress,
) -> Option<RowChunk> {
    let log = state.image().log();
    // A filter must not miss the records of a deleted topic.
    if !filter.matcher.is_empty() && names.get().is_none() {
        let _ = names.set(AllTopicNames::read(state.clone(), progress)?);
    }
    let current = KnownSubjects::from_image(state.image());
    let names = names.get().map_or(&current, AllTopicNames::borrow_dependent);
    let order = BatchOrder::new(log);
    let began = Instant::now();
    progress.set_total(log.batch_count());
    progress.advance(if forward {
        from.batch_index
    } else {
        log.batch_count().saturating_sub(from.batch_index)
    });
    let mut rows: Vec<RecordRow> = Vec::new();
    let mut resume_at = Some(from);
    while let Some(position) = resume_at {
        let remaining = limit - rows.len();
        if remaining == 0 || progress.is_time_slice_over(began, MAX_CHUNK_READ_TIME) {
            break;
        }
        let batch_index = if forward || position.record_index > 0 {
            Some(position.batch_index)
        } else {
            order.before(position.batch_index)
        };
        let Some((batch_index, batch)) =
            batch_index.and_then(|index| Some((index, log.batch(index)?)))
        else {
            resume_at = None;
            break;
        };
        let skipped = filter.skipped_batches(&batch, &order);
        if !skipped.is_empty() {
            resume_at = Some(if forward {
                order.after(skipped.end - 1)
            } else {
                RecordPosition::batch_start(skipped.start)
            });
            progress.advance(skipped.len()).then_some(())?;
            continue;
        }

        let inside = |nth: usize| {
            if forward {
                nth >= position.record_index
            } else {
                position.record_index == 0 || nth < position.record_index
            }
        };
        let wanted = batch.records().enumerate().filter(|(nth, _)| inside(*nth));
        let wanted = wanted.filter_map(|(record_index, record)| {
            let position = RecordPosition { batch_index, record_index };
            match record {
                Ok(record) => filter
                    .accepts(log, names, &batch, &record)
                    .then_some(RecordRow { position, record_ref: Some(record.reference) }),
                // It has no text that could match.
                Err(_) => {
                    filter.matcher.is_empty().then_some(RecordRow { position, record_ref: None })
                }
            }
        });
        resume_at = if forward {
            let before = rows.len();
            rows.extend(wanted.take(remaining));
            let is_full = rows.len() - before == remaining;
            match rows.last() {
                Some(last) if is_full => Some(last.position.next()),
                _ => Some(order.after(batch_index)),
            }
        } else {
            let found: Vec<RecordRow> = wanted.collect();
            let first = found.len().saturating_sub(remaining);
            rows.extend(found.iter().skip(first).rev());
            match found.get(first) {
                Some(earliest) if first > 0 => Some(earliest.position),
                _ => Some(RecordPosition::batch_start(batch_index)),
            }
        };
        progress.advance(1).then_some(())?;
    }
    if !forward {
        rows.reverse();
    }
    Some(RowChunk { forward, rows, resume_at })
}

impl RecordFilter {
    /// The batches around this one that need not be read. Empty if it may have a row.
    fn skipped_batches(&self, batch: &Batch<'_>, order: &BatchOrder) -> Range<usize> {
        if self.shows_all {
            return 0..0;
        }
        // A whole state would bury the changes before it. Damage is always shown.
        if order.is_in_later_snapshot(batch.index) && self.matcher.is_empty() && batch.is_trusted()
        {
            return batch.index..batch.index + 1;
        }
        if batch.run_indexes().len() > 1 { order.run_around(batch) } else { 0..0 }
    }

    fn accepts<'l>(
        &self,
        log: &'l Log,
        names: &KnownSubjects<'l>,
        batch: &Batch<'_>,
        record: &Record<'_>,
    ) -> bool {
        // Always show unusual records.
        if !self.shows_all && batch.is_trusted() && is_noop(batch, record) {
            return false;
        }
        if self.matcher.is_empty() {
            return true;
        }
        let type_name = record_type_name(log, record.reference);
        let is_accepted = with_record(log, record.reference, names, |record| {
            let cells = format_cells(record, self.secrets, None);
            // These two read as one, as in `cleanup.policy = compact`.
            let [.., about, value, _] = &cells;
            let mut texts = vec![format!("{about} {value}")];
            texts.extend(cells);
            texts.extend(type_name.map(str::to_owned));
            texts.extend(describe_all_fields(record, self.secrets == Secrets::Revealed));
            self.matcher.accepts_row(&texts)
        });
        is_accepted == Some(true)
    }
}

/// Whether it is a NoOp record.
pub(super) fn is_noop(batch: &Batch<'_>, record: &Record<'_>) -> bool {
    !batch.header.is_control() && record.is_no_op()
}

/// The texts of a record, escaped: offset, time, type, subject, value and epoch. A time on the day
/// of `today` has no date.
pub(super) fn format_cells(
    record: &RecordContext<'_, '_>,
    secrets: Secrets,
    today: Option<Timestamp>,
) -> [String; 6] {
    let in_snapshot = record.batch.in_snapshot();
    let offset = match (in_snapshot, record.origin_offset().0) {
        (false, offset) => offset.to_string(),
        // What a snapshot holds was set at its last offset or before.
        (true, 0..) => format!("≤{}", record.origin_offset()),
        (true, _) => "-".to_owned(),
    };
    let written = record.origin_time();
    let time = match (WallTime::new(written), today.and_then(WallTime::new)) {
        _ if written.0 < 0 => "-".to_owned(),
        (Some(time), Some(today)) if time.is_on_day_of(today) => time.clock(),
        _ => BareTime(written).to_string(),
    };
    let type_name = record_type_label(record);
    let subject = record.subject();
    let about = match subject.kind {
        None => "-".to_owned(),
        // `partition change` says what it is.
        Some(kind) if type_name.contains(kind.name()) => escape(&subject.name()).into_owned(),
        Some(_) => escape(&subject.describe()).into_owned(),
    };
    let epoch = record.batch.header.epoch.to_string();
    let value = describe_value(record, secrets == Secrets::Revealed);
    match subject.acl_pattern {
        // The id of an ACL says nothing, but a filter needs it to find the removal.
        Some(pattern) => [
            offset,
            time,
            type_name,
            escape(&pattern.to_string()).into_owned(),
            format!("{value}  {about}"),
            epoch,
        ],
        None => [offset, time, type_name, about, value, epoch],
    }
}

/// The status and texts of a row.
pub(super) fn status_and_cells(
    ctx: &Context,
    names: Option<&AllTopicNames>,
    row: RecordRow,
    today: Option<Timestamp>,
) -> (Status, [String; 6]) {
    let log = ctx.state.image().log();
    let current = KnownSubjects::from_image(ctx.state.image());
    let listed = row.record_ref.and_then(|record_ref| {
        with_record(
            log,
            record_ref,
            names.map_or(&current, AllTopicNames::borrow_dependent),
            |record| {
                let is_read = !matches!(
                    record.content,
                    RecordContent::Metadata(DecodedRecord::Undecodable(_))
                        | RecordContent::Control(Err(_))
                );
                let status = if !record.batch.is_trusted() || !is_read {
                    Status::Error
                } else if record.batch.may_be_applied() {
                    Status::Plain
                } else {
                    // Kafka would truncate it.
                    Status::Warning
                };
                (status, format_cells(record, ctx.secrets, today))
            },
        )
    });
    listed.unwrap_or_else(|| {
        let batch = log.batch(row.position.batch_index);
        let fault = batch.and_then(|batch| batch.records().nth(row.position.record_index)?.err());
        let reason = fault.map_or_else(String::new, |fault| fault.to_string());
        let offset = batch.map_or_else(String::new, |b| b.header.base_offset.to_string());
        let epoch = batch.map_or_else(String::new, |b| b.header.epoch.to_string());
        (
            Status::Error,
            [&offset, "-", "unreadable", "-", &escape(&reason), &epoch].map(str::to_owned),
        )
    })
}
