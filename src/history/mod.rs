//! What happened, from one pass over the log: to the cluster ([`ClusterHistory`], events and intervals), or to selected
//! objects record by record ([`History`]).
//!
//! A history starts where replay can start: at offset 0, or at a snapshot, which does not record when its objects were
//! set. Open the log with [`Base::History`](crate::log::Base) for the longest history. Records that had no effect,
//! later snapshots and missing offsets are also events.

#![deny(clippy::indexing_slicing)]

mod cluster;
mod cluster_event;
mod describe;
mod event;
mod fold;
mod notes;
mod recorder;

pub use cluster::{BrokerState, ClusterHistory, HistoryOptions, Interval, IntervalKind, Onset, last_healthy};
pub use cluster_event::{
    BrokerChange, ClusterEvent, ClusterEventKind, ControllerChange, DecommissionForm, Lasted, ObjectUpdate,
    PartitionEffects, Point, ReleaseChange,
};
pub use event::{Event, EventKind};
pub use recorder::Recorder;

use crate::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::image::{
    Change, DecodedRecord, Image, METADATA_VERSION, Observer, Pass, Progress, Records, State, Transaction,
};
use crate::log::{Batch, Log, Moment};
use crate::model::{About, FieldChange, Id, Object, ObjectChange, Part, Query, TopicNames, changes, compare};
use crate::problem::Defect;
use crate::record::{self, Frame, MetadataRecord};
use crate::schema::Schemas;
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::iter::Peekable;
use std::ops::Range;
use std::sync::Arc;

/// Which part of a history is reported.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    /// The inclusive start.
    pub from: Option<Moment>,
    /// The inclusive end.
    pub to: Option<Moment>,
}

impl Bounds {
    pub fn hold(&self, offset: Offset, time: Option<Timestamp>) -> bool {
        let after = |moment: Moment| match moment {
            Moment::Offset(bound) => offset >= bound,
            Moment::Time(bound) => time.is_none_or(|time| time >= bound),
        };
        let before = |moment: Moment| match moment {
            Moment::Offset(bound) => offset <= bound,
            Moment::Time(bound) => time.is_none_or(|time| time <= bound),
        };
        self.from.is_none_or(after) && self.to.is_none_or(before)
    }

    /// Whether anything between two points is within the bounds.
    fn overlap(self, start: Point, end: Point) -> bool {
        Self { from: None, ..self }.hold(start.offset, Some(start.time))
            && Self { to: None, ..self }.hold(end.offset, Some(end.time))
    }
}

/// Observes a pass over a log and sends the events of the selected objects to a sink.
pub struct History<'a, S> {
    log: &'a Log,
    query: Query,
    bounds: Bounds,
    names: TopicNames<'a>,
    leaders: BTreeMap<Epoch, NodeId>,
    /// Events about the log itself that are not yet reported, oldest first.
    notes: Peekable<std::vec::IntoIter<Event<'a>>>,
    sink: S,
    is_alone: bool,
    met: u64,
}

impl<'a, S: FnMut(&Event<'a>)> History<'a, S> {
    /// Creates an observer for a pass over the same `log`.
    pub fn new(log: &'a Log, query: Query, bounds: Bounds, sink: S) -> Self {
        Self {
            log,
            query,
            bounds,
            names: TopicNames::default(),
            leaders: BTreeMap::new(),
            notes: notes::notes(log, log.passed_over(), Offset(i64::MIN)).into_iter().peekable(),
            sink,
            is_alone: false,
            met: 0,
        }
    }

    /// Resumes after the log has grown. `before` is the previous image, `files` the range of new entries in
    /// [`Log::passed_over`], and `met` the number of events so far.
    pub fn after(mut self, before: &'a Image, files: Range<usize>, met: u64) -> Self {
        let files = self.log.passed_over().get(files).unwrap_or_default();
        self.notes = notes::notes(self.log, files, before.provenance().offset).into_iter().peekable();
        self.names = TopicNames::of(before);
        self.leaders = before.quorum().leaders().iter().map(|l| (l.epoch, l.leader)).collect();
        self.met = met;
        self
    }

    /// Skips unselected partitions, for callers that need only the events. The resulting image is incomplete and its
    /// defects are meaningless.
    pub fn alone(mut self) -> Self {
        self.is_alone = true;
        self
    }

    /// Reads all of `log`, which must be the log this history was created for. Returns `None` if cancelled.
    pub fn read(self, log: &'a Arc<Log>, progress: &dyn Progress) -> Option<(State, Self)> {
        let mut pass = Pass::new(log, self.earlier());
        if !pass.read_with_progress(0..log.batch_count(), progress) {
            return None;
        }
        let pending = pass.replay().pending().to_vec();
        let history = pass.observer();
        history.unapplied(EventKind::Pending, &pending, "its transaction has not ended");
        history.close();
        Some(pass.finish_with())
    }

    /// The number of object events, including those out of bounds.
    pub fn met(&self) -> u64 {
        self.met
    }

    /// The topics seen.
    pub fn names(&self) -> &TopicNames<'a> {
        &self.names
    }

    /// Emits the log records that precede the initial snapshot. Call this before the pass.
    pub fn earlier(mut self) -> Self {
        let log = self.log;
        if log.checkpoint().is_none() {
            return self;
        }
        let batches = log.batches().filter(|b| !b.in_checkpoint() && b.counts() && !b.header().is_control());
        for record in batches.flat_map(|batch| batch.records().map_while(Result::ok)) {
            if record.offset() >= log.apply_from() {
                break;
            }
            if let Some(reading) = DecodedRecord::of(log, &record).reading() {
                self.names.learn(&reading.record);
                let note = "older than the snapshot that this history starts from";
                self.tell_record(EventKind::Earlier, record.reference(), &reading.record, note);
            }
        }
        self
    }

    /// Emits the log events that follow the last object event.
    pub fn close(&mut self) {
        if self.met > 0 {
            self.tell_notes(None);
        }
    }

    fn tell_notes(&mut self, up_to: Option<Offset>) {
        while let Some(note) = self.notes.next_if(|note| up_to.is_none_or(|up_to| note.offset <= up_to)) {
            if self.bounds.hold(note.offset, note.time) {
                (self.sink)(&note);
            }
        }
    }

    fn tell(
        &mut self,
        kind: EventKind,
        at: RecordRef,
        about: About<'a>,
        fields: Vec<FieldChange>,
        note: Option<String>,
    ) {
        let origin = self.log.origin(at);
        let (offset, time) = origin.as_ref().map_or((Offset(-1), None), |o| (o.offset, Some(o.time)));
        if origin.as_ref().is_some_and(|o| o.in_checkpoint) {
            // Snapshot records precede all log events, so there is nothing to emit yet.
        } else if self.met > 0 {
            self.tell_notes(Some(offset));
        } else {
            while self.notes.next_if(|note| note.offset <= offset).is_some() {}
        }
        self.met = self.met.saturating_add(1);
        if !self.bounds.hold(offset, time) {
            return;
        }
        let leader = origin.as_ref().filter(|o| !o.in_checkpoint).and_then(|o| self.leaders.get(&o.epoch).copied());
        let record = schema_name(self.log, at);
        (self.sink)(&Event { kind, about, record, origin, leader, fields, note, offset, time });
    }

    /// Emits an event for a record that was not applied normally.
    fn tell_record(&mut self, kind: EventKind, at: RecordRef, record: &MetadataRecord<'a>, note: &str) {
        let about = self.names.of_record(record);
        if self.query.fits(&about) {
            self.tell(kind, at, about, Vec::new(), Some(note.to_owned()));
        }
    }

    /// Emits events for records that had no effect.
    fn unapplied(&mut self, kind: EventKind, held: &[RecordRef], note: &str) {
        let records = Records::of(self.log);
        // Learn the names of topics whose creation was never applied.
        for record in held.iter().filter_map(|&at| records.read(at)) {
            self.names.learn_new(&record);
        }
        for &at in held {
            if let Some(record) = records.read(at) {
                self.tell_record(kind, at, &record, note);
            }
        }
    }

    /// The subject of a change, including its principal or leader if it has one.
    fn about(&self, change: &ObjectChange<'_>) -> About<'a> {
        let named = self.names.about(change.id.clone());
        match (&change.id, change.after.or(change.before)) {
            (Id::EpochLeader(_), Some(Part::EpochLeader(leader))) => {
                About { whose: Some(leader.leader.to_string().into()), ..named }
            }
            (Id::Acl(_) | Id::Token(_), Some(Part::Record(at))) => {
                Records::of(self.log).read(at).map_or(named, |record| self.names.of_record(&record))
            }
            _ => named,
        }
    }

    /// Emits an event for a change to an object.
    fn tell_change<'c>(&mut self, at: RecordRef, about: About<'a>, change: &ObjectChange<'c>)
    where
        'a: 'c,
    {
        let log: &'c Log = self.log;
        let side = |part: Option<Part<'c>>| Some(Object::new(log, change.id.clone(), part?));
        let fields = compare(change.id.kind(), side(change.before).as_ref(), side(change.after).as_ref());
        if change.is_side_effect && fields.is_empty() {
            return;
        }
        let held = self.log.batch_of(at).is_some_and(|batch| batch.in_checkpoint());
        let (kind, note) = match (change.before, change.after) {
            _ if held => (EventKind::Held, None),
            (None, after) => (EventKind::Created, level_note(&change.id, after)),
            (Some(_), Some(after)) => (EventKind::Changed, level_note(&change.id, Some(after))),
            (Some(_), None) => (EventKind::Removed, None),
        };
        self.tell(kind, at, about, fields, note);
    }
}

/// Kafka's name of a metadata.version.
fn level_note(id: &Id, after: Option<Part<'_>>) -> Option<String> {
    match (id, after) {
        (Id::Feature(name), Some(Part::Level(Some(level), _))) if **name == *METADATA_VERSION => {
            crate::kafka::levels::level(level).map(|known| known.name.to_owned())
        }
        _ => None,
    }
}

impl<'a, S: FnMut(&Event<'a>)> Observer for History<'a, S> {
    fn batch(&mut self, batch: &Batch<'_>) {
        // Fetch the batch from the log again to get the longer lifetime.
        let Some(batch) = self.log.batch(batch.index()).filter(|b| !b.counts() && !b.header().is_control()) else {
            return;
        };
        for record in batch.records().map_while(Result::ok) {
            if let Some(reading) = DecodedRecord::of(self.log, &record).reading() {
                self.names.learn_new(&reading.record);
                let note = "its batch is damaged, and is not applied";
                self.tell_record(EventKind::Untrusted, record.reference(), &reading.record, note);
            }
        }
    }

    fn takes_partition(&self, topic: Uuid, number: i32) -> bool {
        !self.is_alone || self.query.fits(&self.names.about(Id::Partition(topic, number)))
    }

    fn change(&mut self, at: RecordRef, change: &Change) {
        let records = Records::of(self.log);
        match change {
            Change::Topic { .. } => records.read(at).iter().for_each(|record| self.names.learn(record)),
            Change::Leader { after, .. } => {
                self.leaders.insert(after.epoch, after.leader);
            }
            _ => {}
        }
        // Skip side effects, such as a deleted topic's partitions, if the main object was reported.
        let mut is_told = false;
        changes(change, records, &mut |change| {
            if change.is_side_effect && is_told {
                return;
            }
            let about = self.about(&change);
            if self.query.fits(&about) {
                is_told |= !change.is_side_effect;
                self.tell_change(at, about, &change);
            }
        });
    }

    fn refused(&mut self, at: RecordRef, defect: &Defect, applied: bool) {
        let kind = if applied { EventKind::AppliedWithWarning } else { EventKind::Refused };
        if let Some(record) = Records::of(self.log).read(at) {
            self.tell_record(kind, at, &record, &format!("{} [{}]", defect.summary, defect.code));
        }
    }

    fn unread(&mut self, at: RecordRef, defect: &Defect) {
        // Only the bytes before the leftover show what the record is about.
        let record = self.log.record(at).map(|record| record::read(record.value().unwrap_or_default()));
        if let Some(Err(record::Unread::Leftover(_, meant, _))) = record {
            self.tell_record(EventKind::Unread, at, &meant, &format!("{} [{}]", defect.summary, defect.code));
        }
    }

    fn aborted(&mut self, transaction: &Transaction, held: &[RecordRef]) {
        let name = transaction.name.as_deref().unwrap_or("without a name");
        self.unapplied(EventKind::Aborted, held, &format!("its transaction {name:?} was aborted"));
    }
}

/// The name of the schema of a record.
pub fn schema_name(log: &Log, at: RecordRef) -> Option<&'static str> {
    let control = log.batch_of(at)?.header().is_control();
    let record = log.record(at)?;
    if control {
        let kind = crate::log::control_type(record.key().unwrap_or_default())?;
        return Schemas::builtin().control(kind).map(|schema| schema.name());
    }
    let frame = Frame::parse(record.value().unwrap_or_default()).ok()?;
    Schemas::builtin().metadata(frame.api_key).map(|schema| schema.name())
}
