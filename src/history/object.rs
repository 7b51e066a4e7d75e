//! The history of selected objects, record by record.

use super::events::node_changes::{BrokerLife, controller_change};
use super::events::unseen;
use super::log_events::log_events;
use super::{
    BrokerChange, ControllerChange, HistoryBounds, ObjectEvent, ObjectEventKind, TopicChange,
};
use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::base::problem::{Code, Defect};
use crate::base::text::join_and;
use crate::diff::{Action, describe_as_sentence, describe_setting_change, for_each_record_diff};
use crate::image::{
    Change, DecodedRecord, EventFilter, Image, Observer, Progress, RecordResolver, ReplayPass,
    State, Transaction,
};
use crate::kafka::levels::{self, METADATA_VERSION};
use crate::log::{Batch, Log};
use crate::model::{
    FieldChange, Id, Kind, Object, ObjectChange, ObjectData, RecordSubject, Selector, TopicNames,
    diff_fields, for_each_changed_object,
};
use crate::record::schema::Schemas;
use crate::record::{self, MetadataRecord};
use crate::source::RecordRef;
use std::collections::HashMap;
use std::iter::Peekable;
use std::ops::Range;
use std::sync::Arc;

/// Observes a pass over a log and sends the events of the selected objects to a sink.
pub struct ObjectHistory<'a, S> {
    log: &'a Log,
    /// Records are described through it.
    empty_image: Image,
    reveals_secrets: bool,
    is_in_snapshot: bool,
    /// Whether records may be about objects that the image does not have.
    lacks_earlier_records: bool,
    broker_lives: HashMap<i32, BrokerLife>,
    /// The only topics whose partitions can be selected. `None` if every record has to be seen.
    watched_topics: Option<foldhash::HashSet<Uuid>>,
    selector: Selector,
    bounds: HistoryBounds,
    topic_names: TopicNames<'a>,
    leaders: HashMap<Epoch, NodeId>,
    /// Events about the log itself that are not yet reported, oldest first.
    log_events: Peekable<std::vec::IntoIter<ObjectEvent<'a>>>,
    sink: S,
    skips_unselected_partitions: bool,
    seen_event_count: u64,
}

/// The fields of an [`ObjectEvent`] that depend on what its record did.
#[derive(Default)]
struct EventDetails {
    field_changes: Vec<FieldChange>,
    title: Option<String>,
    definition: Option<RecordRef>,
    note: Option<String>,
}

impl<'a, S: FnMut(&ObjectEvent<'a>)> ObjectHistory<'a, S> {
    /// Creates an observer for a pass over the same `log`.
    pub fn new(log: &'a Arc<Log>, selector: Selector, bounds: HistoryBounds, sink: S) -> Self {
        Self {
            log,
            empty_image: Image::empty(Arc::clone(log)),
            reveals_secrets: false,
            is_in_snapshot: false,
            lacks_earlier_records: unseen::lacks_earlier_records(log),
            broker_lives: HashMap::new(),
            watched_topics: None,
            selector,
            bounds,
            topic_names: TopicNames::default(),
            leaders: HashMap::new(),
            log_events: log_events(log, log.ignored_files(), Offset(i64::MIN))
                .into_iter()
                .peekable(),
            sink,
            skips_unselected_partitions: false,
            seen_event_count: 0,
        }
    }

    /// Whether the titles of events show secrets.
    pub fn reveal_secrets(mut self, reveals: bool) -> Self {
        self.reveals_secrets = reveals;
        self
    }

    /// Resumes after the log has grown. `before` is the previous image, `new_ignored_files` the
    /// range of new entries in [`Log::ignored_files`], and `event_count` the number of events so
    /// far.
    pub(crate) fn resume_from(
        mut self,
        before: &'a Image,
        new_ignored_files: Range<usize>,
        event_count: u64,
    ) -> Self {
        let files = self.log.ignored_files().get(new_ignored_files).unwrap_or_default();
        self.log_events =
            log_events(self.log, files, before.provenance().offset).into_iter().peekable();
        self.topic_names = TopicNames::from_image(before);
        self.leaders =
            before.quorum().leader_history().iter().map(|l| (l.epoch, l.leader)).collect();
        for (id, broker) in before.cluster().brokers() {
            self.broker_lives.entry(*id).or_default().advance(
                None,
                Some(broker),
                true,
                before.records(),
            );
        }
        self.seen_event_count = event_count;
        self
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
            && self.selector.matches(&self.topic_names.subject(Id::Partition(topic, number)))
        {
            watched.insert(topic);
        }
    }

    /// The number of object events, including those out of bounds.
    pub(crate) fn seen_event_count(&self) -> u64 {
        self.seen_event_count
    }

    /// The topics seen.
    pub(crate) fn topic_names(&self) -> &TopicNames<'a> {
        &self.topic_names
    }

    /// Emits the log records that precede the initial snapshot. Call this before the pass.
    pub(crate) fn emit_pre_snapshot_records(mut self) -> Self {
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
    pub(crate) fn finish(&mut self) {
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
        details: EventDetails,
    ) {
        let EventDetails { field_changes, title, definition, note } = details;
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
        let record_type = record_type_name(self.log, record_ref);
        (self.sink)(&ObjectEvent {
            kind,
            subject,
            record_type,
            origin,
            quorum_leader,
            field_changes,
            title,
            definition: definition
                .and_then(|record| RecordResolver::from_log(self.log).read(record)),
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
        if self.selector.matches(&subject) {
            let details = EventDetails {
                definition: Some(record_ref),
                note: Some(note.to_owned()),
                ..EventDetails::default()
            };
            self.emit(kind, record_ref, subject, details);
        }
    }

    /// Emits the event of a record about an object that was created before the files begin.
    fn emit_unseen(&mut self, record_ref: RecordRef) {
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
        if self.selector.matches(&subject) {
            self.emit(kind, record_ref, subject, EventDetails { title, ..EventDetails::default() });
        }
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

    /// Emits an event for a change to an object.
    fn emit_change<'c>(
        &mut self,
        record_ref: RecordRef,
        subject: RecordSubject<'a>,
        change: &ObjectChange<'c>,
        title: Option<String>,
    ) where
        'a: 'c,
    {
        let log: &'c Log = self.log;
        let side = |part: Option<ObjectData<'c>>| Some(Object::new(log, change.id.clone(), part?));
        let fields = diff_fields(
            change.id.kind(),
            side(change.before).as_ref(),
            side(change.after).as_ref(),
        );
        // The controller may fence a broker that is fenced already.
        let is_repeated_step = change.id.kind() == Kind::Broker && title.is_none();
        if fields.is_empty() && (change.is_side_effect || is_repeated_step) {
            return;
        }
        let is_in_snapshot =
            self.log.batch_of_record(record_ref).is_some_and(|batch| batch.in_snapshot());
        let is_migrated =
            change.before.is_none() && self.log.origin(record_ref).is_some_and(|it| it.is_migrated);
        // The title would call it new.
        let title = if is_migrated { None } else { title };
        let kind = match (change.before, change.after) {
            _ if is_in_snapshot => ObjectEventKind::InSnapshot,
            _ if is_migrated => ObjectEventKind::Migrated,
            (None, _) => ObjectEventKind::Created,
            (Some(_), Some(_)) => ObjectEventKind::Changed,
            (Some(_), None) => ObjectEventKind::Removed,
        };
        let note =
            if is_in_snapshot { None } else { metadata_version_name(&change.id, change.after) };
        let definition = change.after.or(change.before).and_then(ObjectData::sole_defining_record);
        self.emit(
            kind,
            record_ref,
            subject,
            EventDetails { field_changes: fields, title, definition, note },
        );
    }

    /// What the history of the cluster calls the change of an object. `None` if it has no event for
    /// it. `step` is what the record means for its broker.
    fn title(
        &self,
        object: &ObjectChange<'_>,
        change: &Change,
        step: Option<BrokerChange>,
    ) -> Option<String> {
        match change {
            _ if object.is_side_effect => None,
            Change::Broker { id, before, after } => {
                let Some(step) = step else {
                    let is_amended = before.as_ref()?.registration != after.as_ref()?.registration;
                    return is_amended
                        .then(|| format!("broker {id} registered again without a restart"));
                };
                let title = format!("broker {id} {}", step.label());
                let configs = self.describe_static_configs(change);
                if configs.is_empty() {
                    return Some(title);
                }
                Some(format!("{title} with different static configs: {}", join_and(configs)))
            }
            Change::Controller { id, before, after } => {
                let step = controller_change(
                    before.as_deref(),
                    after.as_deref(),
                    self.empty_image.records(),
                )?;
                Some(format!("controller {id} {}", step.label()))
            }
            Change::Voters { .. } => {
                let step = match (object.before, object.after) {
                    (None, _) => ControllerChange::VoterAdded,
                    (_, None) => ControllerChange::VoterRemoved,
                    _ => return None,
                };
                Some(format!("controller {} {}", object.id.name(None), step.label()))
            }
            Change::QuorumLeader { after } => {
                Some(format!("controller {} becomes leader (epoch {})", after.leader, after.epoch))
            }
            Change::TopicRemoved { before, .. } => {
                Some(TopicChange::Deleted.describe(before.name(), before.partitions().len() as u64))
            }
            Change::Feature { .. }
            | Change::KraftVersion { .. }
            | Change::Config { .. }
            | Change::Quota { .. }
            | Change::AclScramOrToken { .. }
            | Change::ZkMigration { .. } => {
                let mut title = None;
                for_each_record_diff(change, &self.empty_image, &mut |difference, _| {
                    title = Some(describe_as_sentence(
                        &difference,
                        &self.empty_image,
                        self.reveals_secrets,
                    ));
                });
                title
            }
            _ => None,
        }
    }

    fn describe_static_configs(&self, change: &Change) -> Vec<String> {
        let mut phrases = Vec::new();
        for_each_record_diff(change, &self.empty_image, &mut |difference, _| {
            // When a broker begins or ceases to report a key, its value has not changed.
            if let Id::StaticConfig(_, key) = &difference.id
                && difference.action == Action::Changed
            {
                let [before, after] = difference.old_and_new("value");
                phrases.push(describe_setting_change(key, before, after));
            }
        });
        phrases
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
    fn event_filter(&self) -> EventFilter {
        if self.watched_topics.is_some() {
            EventFilter::SkipRoutineChanges
        } else {
            EventFilter::All
        }
    }

    fn watches_topic(&self, topic: Uuid) -> bool {
        self.watched_topics.as_ref().is_some_and(|watched| watched.contains(&topic))
    }

    fn on_batch(&mut self, batch: &Batch<'_>) {
        self.is_in_snapshot = batch.in_snapshot();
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
            || self.selector.matches(&self.topic_names.subject(Id::Partition(topic, number)))
    }

    fn on_change(&mut self, record_ref: RecordRef, change: &Change) {
        if self.lacks_earlier_records && unseen::changes_nothing(change) {
            return self.emit_unseen(record_ref);
        }

        let records = RecordResolver::from_log(self.log);
        let mut step = None;
        match change {
            Change::Topic { after, .. } => {
                if let Some(record) = records.read(record_ref) {
                    self.topic_names.insert(&record);
                }
                self.watch_if_selected(after.id());
            }
            Change::Broker { id, before, after } => {
                let life = self.broker_lives.entry(*id).or_default();
                step =
                    life.advance(before.as_deref(), after.as_deref(), self.is_in_snapshot, records);
            }
            Change::QuorumLeader { after } => {
                self.leaders.insert(after.epoch, after.leader);
            }
            _ => {}
        }
        // Skip side effects, such as a deleted topic's partitions, if the main object was reported.
        let mut is_reported = false;
        for_each_changed_object(change, records, &mut |object| {
            if object.is_side_effect && is_reported {
                return;
            }
            let subject = self.change_subject(&object);
            if self.selector.matches(&subject) {
                is_reported |= !object.is_side_effect;
                let title =
                    if self.is_in_snapshot { None } else { self.title(&object, change, step) };
                self.emit_change(record_ref, subject, &object, title);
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
    Schemas::builtin().metadata(record.api_key()?).map(|schema| schema.name())
}
