//! The history of selected objects, record by record.

use super::events::node_changes::BrokerLife;
use super::events::unseen;
use super::log_events::log_events;
use super::{HistoryBounds, ObjectEvent, ObjectEventKind};
use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::base::problem::{Code, Defect};
use crate::image::{
    Change, DecodedRecord, EventFilter, FieldSet, Observer, PartialChange, Partition, PartlyKnown,
    Progress, RecordResolver, ReplayPass, State, Transaction,
};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::log::{Batch, Log};
use crate::model::{
    FieldChange, Id, Kind, KnownSubjects, Object, ObjectChange, ObjectData, PartitionUpdate,
    RecordSubject, Selector, Value, diff_fields, for_each_changed_object,
};
use crate::record::schema::Schemas;
use crate::record::{self, Frame, MetadataRecord};
use crate::source::RecordRef;
use std::collections::HashMap;
use std::iter::Peekable;
use std::sync::Arc;

/// Observes a pass over a log and sends the events of the selected objects to a sink.
pub struct ObjectHistory<'a, S> {
    log: &'a Log,
    /// Whether the current record sets an object whose earlier value is unknown.
    is_first_record: bool,
    /// Whether records may be about objects that the image does not have.
    lacks_earlier_records: bool,
    broker_lives: HashMap<i32, BrokerLife>,
    /// The only topics whose partitions can be selected. `None` if every record has to be seen.
    watched_topics: Option<foldhash::HashSet<Uuid>>,
    selector: Selector,
    selects: fn(&Selector, &RecordSubject<'_>) -> bool,
    bounds: HistoryBounds,
    topic_names: KnownSubjects<'a>,
    leaders: HashMap<Epoch, NodeId>,
    /// Events about the log itself that are not yet reported, oldest first.
    log_events: Peekable<std::vec::IntoIter<ObjectEvent<'a>>>,
    sink: S,
    skips_unselected_partitions: bool,
    /// Whether it reports every field that changes after the initial snapshot, and not that.
    covers_cluster: bool,
    /// Whether the pass has reached the records that follow that snapshot.
    has_reached_log: bool,
    seen_event_count: u64,
}

/// The fields of an [`ObjectEvent`] that depend on what its record did.
#[derive(Default)]
struct EventDetails<'a> {
    /// Set if it is known without looking the record up.
    record_type: Option<&'static str>,
    partition_update: Option<PartitionUpdate<'a>>,
    field_changes: Vec<FieldChange>,
    definition: Option<RecordRef>,
    note: Option<String>,
    lacks_state: bool,
    partition_leader: Option<Value>,
}

impl EventDetails<'_> {
    /// What a record says by itself.
    fn without_state(record: &MetadataRecord<'_>) -> Self {
        let field_changes = unseen::fields_set_by(record);
        let mut partition_leader = None;
        if let MetadataRecord::Partition(_) | MetadataRecord::PartitionChange(_) = record {
            let leader = field_changes.iter().find(|field| field.name == "leader");
            partition_leader = leader.map_or(Some(Value::Unknown), |field| field.after.clone());
        }
        Self { field_changes, partition_leader, lacks_state: true, ..Self::default() }
    }
}

fn leader_value(partition: &Partition) -> Value {
    if partition.is_offline() { Value::Null } else { partition.leader().into() }
}

impl<'a, S: FnMut(&ObjectEvent<'a>)> ObjectHistory<'a, S> {
    /// Creates an observer for a pass over the same `log`.
    pub fn new(log: &'a Arc<Log>, selector: Selector, bounds: HistoryBounds, sink: S) -> Self {
        Self {
            log,
            is_first_record: false,
            lacks_earlier_records: unseen::lacks_earlier_records(log),
            broker_lives: HashMap::new(),
            watched_topics: None,
            selector,
            selects: Selector::names,
            bounds,
            topic_names: KnownSubjects::default(),
            leaders: HashMap::new(),
            log_events: log_events(log, log.ignored_files(), Offset(i64::MIN))
                .into_iter()
                .peekable(),
            sink,
            skips_unselected_partitions: false,
            covers_cluster: false,
            has_reached_log: false,
            seen_event_count: 0,
        }
    }

    /// Reports every object that a record changes, including the partitions of a deleted topic. The
    /// objects of the initial snapshot are left out.
    pub(crate) fn of_cluster(log: &'a Arc<Log>, bounds: HistoryBounds, sink: S) -> Self {
        let history = Self::new(log, Selector::All, bounds, sink);
        Self { covers_cluster: true, selects: |_, _| true, ..history }
    }

    /// Whether a record only describes the state that the history of the cluster begins with.
    fn skips_record(&self, record_ref: RecordRef) -> bool {
        self.covers_cluster && (!self.has_reached_log || self.log.is_in_snapshot(record_ref))
    }

    /// Also reports what the objects share with others, such as a prefixed ACL.
    pub(crate) fn with_what_affects_it(self) -> Self {
        Self { selects: Selector::matches, ..self }
    }

    /// Skips unselected partitions, for callers that need only the events. The resulting image is
    /// incomplete and its defects are meaningless.
    pub fn skip_unselected_partitions(mut self) -> Self {
        self.skips_unselected_partitions = true;
        self
    }

    /// Reads all of `log`, which must be the log this history was created for. Returns `None` if
    /// cancelled.
    pub fn read(mut self, log: &'a Arc<Log>, progress: &dyn Progress) -> Option<(State, Self)> {
        self.watched_topics = self.initially_watched_topics();
        let mut pass = ReplayPass::new(log, self.emit_pre_snapshot_records());
        if !pass.read_unless_canceled(0..log.batch_count(), progress) {
            return None;
        }
        let pending = pass.replay().pending_records().to_vec();
        let history = pass.observer();
        history.emit_unapplied(
            ObjectEventKind::InOpenTransaction,
            &pending,
            "its transaction has not ended",
        );
        history.finish();
        Some(pass.finish_with_observer())
    }

    /// The partitions of other topics are applied in bulk, which is several times faster.
    fn initially_watched_topics(&self) -> Option<foldhash::HashSet<Uuid>> {
        // Skipping saves more. And after damage, a topic may get its name without being created.
        if self.skips_unselected_partitions || self.log.find_record_loss_defect().is_some() {
            return None;
        }

        match &self.selector {
            Selector::Named(Kind::Topic, name) | Selector::Partition(name, _)
                if self.selector.names_specific_objects() =>
            {
                Some(name.parse::<Uuid>().into_iter().collect())
            }
            selector if selector.can_match(Kind::Partition) => None,
            _ => Some(foldhash::HashSet::default()),
        }
    }

    fn watch_if_selected(&mut self, topic: Uuid) {
        let number = if let Selector::Partition(_, number) = self.selector { number } else { 0 };
        if let Some(watched) = &mut self.watched_topics
            && self.selector.names(&self.topic_names.subject(Id::Partition(topic, number)))
        {
            watched.insert(topic);
        }
    }

    /// The number of object events, including those out of bounds.
    pub(crate) fn seen_event_count(&self) -> u64 {
        self.seen_event_count
    }

    /// The topics seen.
    pub(crate) fn topic_names(&self) -> &KnownSubjects<'a> {
        &self.topic_names
    }

    /// Emits the log records that precede the initial snapshot. Call this before the pass.
    fn emit_pre_snapshot_records(mut self) -> Self {
        let log = self.log;
        if log.snapshot().is_none() {
            return self;
        }
        let batches = log
            .batches()
            .filter(|b| !b.in_snapshot() && b.may_be_applied() && !b.header.is_control());
        for record in batches.flat_map(|batch| batch.records().map_while(Result::ok)) {
            if record.offset >= log.first_applied_offset() {
                break;
            }
            if let Some(decoded) = DecodedRecord::decode(log, &record).parsed() {
                self.topic_names.insert(&decoded.record);
                let note = "older than the snapshot that this history starts from";
                self.emit_with_note(
                    ObjectEventKind::BeforeSnapshot,
                    record.reference,
                    &decoded.record,
                    note,
                );
            }
        }
        self
    }

    /// Emits the log events that follow the last object event.
    fn finish(&mut self) {
        if self.seen_event_count > 0 {
            self.emit_log_events(None);
        }
    }

    /// Those before the first object event are dropped.
    fn emit_log_events(&mut self, up_to: Option<Offset>) {
        while let Some(note) =
            self.log_events.next_if(|note| up_to.is_none_or(|up_to| note.offset <= up_to))
        {
            // A snapshot's name has no time, but the last record in it has.
            let last_batch = self.log.trusted_batch_at(note.offset.plus(-1));
            let time = match note.kind {
                ObjectEventKind::SnapshotTaken => last_batch.map(|it| it.header.max_timestamp),
                _ => note.time,
            };
            if self.seen_event_count > 0 && self.bounds.contains(note.offset, time) {
                (self.sink)(&note);
            }
        }
    }

    fn emit(
        &mut self,
        kind: ObjectEventKind,
        record_ref: RecordRef,
        subject: RecordSubject<'a>,
        details: EventDetails<'a>,
    ) {
        let EventDetails {
            record_type,
            partition_update,
            field_changes,
            definition,
            note,
            lacks_state,
            partition_leader,
        } = details;
        let origin = self.log.origin(record_ref);
        let (offset, time) =
            origin.as_ref().map_or((Offset(-1), None), |o| (o.offset, Some(o.time)));
        // Snapshot records precede all log events, so there is nothing to emit before them.
        if origin.as_ref().is_none_or(|o| !o.in_snapshot) {
            self.emit_log_events(Some(offset));
        }
        self.seen_event_count += 1;
        let is_in_bounds = match self.log.gap_ending_at(offset) {
            Some(gap) => self.bounds.overlaps_gap(gap),
            None => self.bounds.contains(offset, time),
        };
        if !is_in_bounds {
            return;
        }
        let quorum_leader = origin
            .as_ref()
            .filter(|o| !o.in_snapshot)
            .and_then(|o| self.leaders.get(&o.epoch).copied());
        let record_type = record_type.or_else(|| record_type_name(self.log, record_ref));
        (self.sink)(&ObjectEvent {
            kind,
            subject,
            record_type,
            origin,
            quorum_leader,
            field_changes,
            partition_update,
            definition: definition
                .and_then(|record| RecordResolver::from_log(self.log).read(record)),
            is_first_record: self.is_first_record,
            lacks_state,
            partition_leader: partition_leader.unwrap_or(Value::Null),
            note,
            offset,
            time,
        });
    }

    /// Emits an event for a record that was not applied normally.
    fn emit_with_note(
        &mut self,
        kind: ObjectEventKind,
        record_ref: RecordRef,
        record: &MetadataRecord<'a>,
        note: &str,
    ) {
        let subject = self.topic_names.record_subject(record);
        if (self.selects)(&self.selector, &subject) {
            let details = EventDetails {
                definition: Some(record_ref),
                note: Some(note.to_owned()),
                ..self.details_without_state(record)
            };
            self.emit(kind, record_ref, subject, details);
        }
    }

    /// The history of one object has a note in their place.
    fn details_without_state(&self, record: &MetadataRecord<'_>) -> EventDetails<'a> {
        if self.covers_cluster {
            EventDetails::without_state(record)
        } else {
            EventDetails::default()
        }
    }

    /// Emits the event of a record about an object that was created before the files begin.
    fn emit_unseen(&mut self, record_ref: RecordRef) {
        if self.skips_record(record_ref) {
            return;
        }
        let Some(record) = RecordResolver::from_log(self.log).read(record_ref) else { return };
        let (kind, title) = match &record {
            MetadataRecord::Partition(_) => (ObjectEventKind::Created, None),
            MetadataRecord::PartitionChange(change) => {
                (ObjectEventKind::Changed, Some(unseen::describe_partition_change(change)))
            }
            _ => match unseen::describe_broker_step(&record, &mut self.broker_lives) {
                Some(title) if matches!(record, MetadataRecord::UnregisterBroker(_)) => {
                    (ObjectEventKind::Removed, Some(title))
                }
                Some(title) => (ObjectEventKind::Changed, Some(title)),
                None => {
                    let Some(title) = unseen::describe_removal(&record) else { return };
                    (ObjectEventKind::Removed, Some(title))
                }
            },
        };

        let subject = self.topic_names.record_subject(&record);
        if (self.selects)(&self.selector, &subject) {
            self.emit(
                kind,
                record_ref,
                subject,
                EventDetails { note: title, ..self.details_without_state(&record) },
            );
        }
    }

    fn emit_partition_update(
        &mut self,
        record_ref: RecordRef,
        topic: Uuid,
        before: Option<PartlyKnown<'_, Partition>>,
        after: PartlyKnown<'_, Partition>,
    ) {
        let subject = self.topic_names.subject(Id::Partition(topic, after.id()));
        // Finding the batch of a record is slow, and no snapshot has a PartitionChangeRecord.
        let is_change = after.get(FieldSet::NONE).is_some_and(|partition| {
            partition.last_record() == record_ref && partition.creation_record() != record_ref
        });
        let is_logged = is_change && before.is_some() && self.has_reached_log;
        if !self.selector.matches(&subject) || (!is_logged && self.skips_record(record_ref)) {
            return;
        }
        let Some(update) = PartitionUpdate::new(self.log, topic, before, after) else { return };

        let leader = after.get(FieldSet::LEADER).map_or(Value::Unknown, leader_value);
        let mut details = EventDetails { partition_leader: Some(leader), ..Default::default() };
        if self.covers_cluster {
            details.partition_update = Some(update);
            let value = self.log.record_value(record_ref);
            details.record_type = value.and_then(metadata_type_name);
        } else {
            details.field_changes = update.to_field_changes();
        }
        let kind =
            if before.is_some() { ObjectEventKind::Changed } else { ObjectEventKind::InSnapshot };
        self.emit(kind, record_ref, subject, details);
    }

    /// Emits events for records that had no effect.
    fn emit_unapplied(&mut self, kind: ObjectEventKind, held_records: &[RecordRef], note: &str) {
        let records = RecordResolver::from_log(self.log);
        // Learn the names of topics whose creation was never applied.
        for record in held_records.iter().filter_map(|&record_ref| records.read(record_ref)) {
            self.topic_names.insert_if_absent(&record);
        }
        for &record_ref in held_records {
            if let Some(record) = records.read(record_ref) {
                self.emit_with_note(kind, record_ref, &record, note);
            }
        }
    }

    /// The subject of a change, including its principal or leader if it has one.
    fn change_subject(&self, change: &ObjectChange<'_>) -> RecordSubject<'a> {
        let named = self.topic_names.subject(change.id.clone());
        match (&change.id, change.after.or(change.before)) {
            (Id::EpochLeader(epoch), Some(ObjectData::EpochLeader(leader))) => {
                RecordSubject::from_epoch_leader(*epoch, Some(leader.leader))
            }
            (Id::Acl(_) | Id::Token(_), Some(ObjectData::SingleRecord(record_ref))) => {
                RecordResolver::from_log(self.log)
                    .read(record_ref)
                    .map_or(named, |record| self.topic_names.record_subject(&record))
            }
            _ => named,
        }
    }

    /// Whether an object only seems new because the segments come without their snapshot.
    fn may_predate_files(&self, change: &ObjectChange<'_>) -> bool {
        let has_new_id = matches!(
            change.id.kind(),
            Kind::Topic | Kind::Partition | Kind::Acl | Kind::EpochLeader
        );
        self.covers_cluster && self.lacks_earlier_records && change.before.is_none() && !has_new_id
    }

    /// Emits an event for a change to an object.
    fn emit_change<'c>(
        &mut self,
        record_ref: RecordRef,
        subject: RecordSubject<'a>,
        change: &ObjectChange<'c>,
    ) where
        'a: 'c,
    {
        let log: &'c Log = self.log;
        let side = |part: Option<ObjectData<'c>>| Some(Object::new(log, change.id.clone(), part?));
        let mut fields = diff_fields(
            change.id.kind(),
            side(change.before).as_ref(),
            side(change.after).as_ref(),
        );
        if self.is_first_record {
            for field in &mut fields {
                field.before = Some(Value::Unknown);
            }
        }
        if fields.is_empty() && change.is_side_effect {
            return;
        }
        let is_in_snapshot = self.log.is_in_snapshot(record_ref);
        let is_migrated =
            change.before.is_none() && self.log.origin(record_ref).is_some_and(|it| it.is_migrated);
        let kind = match (change.before, change.after) {
            _ if is_in_snapshot => ObjectEventKind::InSnapshot,
            _ if is_migrated => ObjectEventKind::Migrated,
            _ if self.is_first_record => ObjectEventKind::Changed,
            (None, _) => ObjectEventKind::Created,
            (Some(_), Some(_)) => ObjectEventKind::Changed,
            (Some(_), None) => ObjectEventKind::Removed,
        };
        let note =
            if is_in_snapshot { None } else { metadata_version_name(&change.id, change.after) };
        let definition = change.after.or(change.before).and_then(ObjectData::sole_defining_record);
        let partition_leader = match change.after {
            Some(ObjectData::Partition(_, partition)) => Some(leader_value(partition)),
            _ => None,
        };
        self.emit(
            kind,
            record_ref,
            subject,
            EventDetails {
                field_changes: fields,
                definition,
                note,
                partition_leader,
                ..EventDetails::default()
            },
        );
    }
}

/// Kafka's name of a metadata.version.
fn metadata_version_name(id: &Id, after: Option<ObjectData<'_>>) -> Option<String> {
    match (id, after) {
        (Id::Feature(name), Some(ObjectData::FeatureLevel(Some(level), _)))
            if **name == *METADATA_VERSION =>
        {
            levels::level(level).map(|known| known.name.to_owned())
        }
        _ => None,
    }
}

impl<'a, S: FnMut(&ObjectEvent<'a>)> Observer for ObjectHistory<'a, S> {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        match change {
            PartialChange::Set(change) => {
                self.is_first_record = true;
                self.on_change(record, change);
                self.is_first_record = false;
            }
            PartialChange::Partition { topic, before, after } => {
                self.emit_partition_update(record, topic, before, after)
            }
            PartialChange::Broker(_) | PartialChange::Unseen => self.emit_unseen(record),
        }
    }

    fn event_filter(&self) -> EventFilter {
        if self.watched_topics.is_some() {
            EventFilter::SkipRoutineChanges
        } else if self.covers_cluster {
            EventFilter::BulkNewPartitions
        } else {
            EventFilter::All
        }
    }

    fn watches_topic(&self, topic: Uuid) -> bool {
        self.watched_topics.as_ref().is_some_and(|watched| watched.contains(&topic))
    }

    fn wants_repeats_of(&self, mechanism: i8, user: &str) -> bool {
        let subject = self.topic_names.subject(Id::Scram(mechanism, user.into()));
        !self.covers_cluster && (self.selects)(&self.selector, &subject)
    }

    fn on_new_partitions(&mut self, topic: Uuid, partitions: &[Partition]) {
        if self.covers_cluster && self.has_reached_log {
            for partition in partitions {
                let change = Change::Partition { topic, before: None, after: partition.clone() };
                self.on_change(partition.creation_record(), &change);
            }
        }
    }

    fn on_batch(&mut self, batch: &Batch<'_>) {
        self.has_reached_log |= !batch.in_snapshot() && batch.is_applied();
        if batch.may_be_applied() {
            return;
        }

        // Fetch the batch from the log again to get the longer lifetime.
        let Some(batch) = self.log.batch(batch.index).filter(|b| !b.header.is_control()) else {
            return;
        };
        for record in batch.records().map_while(Result::ok) {
            if let Some(decoded) = DecodedRecord::decode(self.log, &record).parsed() {
                self.topic_names.insert_if_absent(&decoded.record);
                let note = "its batch is damaged, and is not applied";
                self.emit_with_note(
                    ObjectEventKind::InDamagedBatch,
                    record.reference,
                    &decoded.record,
                    note,
                );
            }
        }
    }

    fn accepts_partition(&self, topic: Uuid, number: i32) -> bool {
        !self.skips_unselected_partitions
            || self.selector.names(&self.topic_names.subject(Id::Partition(topic, number)))
    }

    fn on_change(&mut self, record_ref: RecordRef, change: &Change) {
        if self.lacks_earlier_records && unseen::changes_nothing(change) {
            return self.emit_unseen(record_ref);
        }

        let records = RecordResolver::from_log(self.log);
        match change {
            Change::Topic { after, .. } => {
                if let Some(record) = records.read(record_ref) {
                    self.topic_names.insert(&record);
                }
                self.watch_if_selected(after.id());
            }
            Change::Partition { topic, before: Some(before), after } if self.covers_cluster => {
                let before = Some(PartlyKnown::whole(before));
                return self.emit_partition_update(
                    record_ref,
                    *topic,
                    before,
                    PartlyKnown::whole(after),
                );
            }
            Change::QuorumLeader { after } => {
                self.leaders.insert(after.epoch, after.leader);
            }
            _ => {}
        }
        if self.skips_record(record_ref) {
            return;
        }

        // Skip side effects, such as a deleted topic's partitions, if the main object was reported.
        let mut is_reported = false;
        for_each_changed_object(change, records, &mut |object| {
            if object.is_side_effect && is_reported {
                return;
            }
            let subject = self.change_subject(&object);
            if (self.selects)(&self.selector, &subject) {
                is_reported |= !object.is_side_effect && !self.covers_cluster;
                let was_first_record = self.is_first_record;
                self.is_first_record |= self.may_predate_files(&object);
                self.emit_change(record_ref, subject, &object);
                self.is_first_record = was_first_record;
            }
        });
    }

    fn on_conflict(&mut self, record_ref: RecordRef, defect: &Defect, applied: bool) {
        if self.lacks_earlier_records {
            if unseen::is_about_unknown_object(defect) {
                return self.emit_unseen(record_ref);
            }
            // It was applied without effect, and has its event already.
            if defect.code == Code::RemovesAbsentObject {
                return;
            }
        }

        let kind =
            if applied { ObjectEventKind::AppliedWithWarning } else { ObjectEventKind::Refused };
        if let Some(record) = RecordResolver::from_log(self.log).read(record_ref) {
            self.emit_with_note(
                kind,
                record_ref,
                &record,
                &format!("{} [{}]", defect.summary, defect.code),
            );
        }
    }

    fn on_undecodable(&mut self, record_ref: RecordRef, defect: &Defect) {
        // Only the bytes before the leftover show what the record is about.
        let record = self
            .log
            .record(record_ref)
            .map(|record| record::read(record.value.unwrap_or_default()));
        if let Some(Err(record::ParseError::TrailingBytes(_, partial, _))) = record {
            let note = format!("{} [{}]", defect.summary, defect.code);
            self.emit_with_note(ObjectEventKind::Undecoded, record_ref, &partial, &note);
        }
    }

    fn on_abort(&mut self, transaction: &Transaction, held_records: &[RecordRef]) {
        let name = transaction.name.as_deref().unwrap_or("without a name");
        self.emit_unapplied(
            ObjectEventKind::Aborted,
            held_records,
            &format!("its transaction {name:?} was aborted"),
        );
    }
}

/// The name of the schema of a record.
pub(crate) fn record_type_name(log: &Log, record_ref: RecordRef) -> Option<&'static str> {
    let control = log.batch_of_record(record_ref)?.header.is_control();
    let record = log.record(record_ref)?;
    if control {
        return Schemas::builtin().control(record.control_type()?).map(|schema| schema.name());
    }
    metadata_type_name(record.value?)
}

fn metadata_type_name(value: &[u8]) -> Option<&'static str> {
    Schemas::builtin().metadata(Frame::parse(value).ok()?.api_key).map(|schema| schema.name())
}
