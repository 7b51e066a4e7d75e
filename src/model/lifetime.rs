//! Since when each object exists, when it last changed, and which topics were deleted. A snapshot
//! drops all this, so it is read from the oldest files.

use super::{
    DerivedState, Id, Kind, KnownSubjects, Object, ObjectChange, ObjectData, diff_fields,
    for_each_changed_object,
};
use crate::base::ids::{Offset, Uuid};
use crate::image::{
    Change, ConfigResource, EventFilter, Image, Observer, PartialChange, PausedPass,
    RecordResolver, ReplayPass, State, Topic,
};
use crate::kafka::codes::ConfigResourceType;
use crate::log::{Log, Origin};
use crate::model::nodes::EventTime;
use crate::source::RecordRef;
use foldhash::{HashMap, HashSet};
use std::sync::Arc;

/// When an object was created, and when it last changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetime {
    /// If it was removed and created again, the last time.
    pub created: EventTime,
    /// A record that sets the same values again is no change.
    pub changed: EventTime,
}

/// A topic that a RemoveTopicRecord deleted. That record has only its id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedTopic {
    pub name: Arc<str>,
    /// The record that removed it.
    pub deletion_origin: Option<Origin>,
}

/// The past of all objects but partitions, which know their own records.
#[derive(Debug, Default)]
pub(crate) struct Lifetimes {
    /// What the oldest files lead to, without partitions. `None` if the state itself was read
    /// from them.
    pub(crate) state: Option<State>,
    pub(crate) changes: LoggedChanges,
    pub(super) focus: LifetimeFocus,
}

/// The objects whose lifetimes are read. A busy cluster has far more than a page shows.
#[derive(Debug, Default)]
pub(crate) struct LifetimeFocus {
    /// With their configs. `None` for all.
    pub(crate) topics: Option<Vec<(Uuid, Arc<str>)>>,
    /// Whether ACLs, credentials, tokens and quotas are left out.
    pub(crate) skips_users: bool,
}

impl LifetimeFocus {
    pub(super) fn has_everything(&self) -> bool {
        self.topics.is_none() && !self.skips_users
    }

    pub(super) fn has(&self, id: &Id) -> bool {
        match id {
            Id::Topic(id) => self.has_topic(Some(*id), None),
            Id::Config(resource, _) => self.has_configs_of(resource),
            Id::Acl(_) | Id::Scram(..) | Id::Token(_) | Id::Quota(..) => !self.skips_users,
            _ => true,
        }
    }

    fn has_change(&self, change: &Change) -> bool {
        match change {
            Change::Topic { after: topic, .. } | Change::TopicRemoved { before: topic, .. } => {
                self.has_topic(Some(topic.id()), Some(&**topic.name()))
            }
            Change::Config { resource, .. } => self.has_configs_of(resource),
            Change::AclScramOrToken { .. } | Change::Quota { .. } => !self.skips_users,
            _ => true,
        }
    }

    fn has_configs_of(&self, resource: &ConfigResource) -> bool {
        resource.kind != ConfigResourceType::TOPIC.0 || self.has_topic(None, Some(&*resource.name))
    }

    fn has_topic(&self, id: Option<Uuid>, name: Option<&str>) -> bool {
        let Some(topics) = &self.topics else { return true };
        topics.iter().any(|topic| Some(topic.0) == id || Some(&*topic.1) == name)
    }
}

/// What happened after the oldest snapshot.
#[derive(Debug, Default)]
pub(crate) struct LoggedChanges {
    by_object: HashMap<Id, Lifetime>,
    /// By topic name. A config that was deleted has no entry of its own.
    last_config_changes: HashMap<Arc<str>, EventTime>,
    /// The records that replace an unknown object, or repeat it.
    first_kept_offsets: HashSet<Offset>,
    pub(crate) deleted_topics: std::collections::HashMap<Uuid, DeletedTopic>,
}

impl Lifetimes {
    /// Replays the longest log that leads to `image`.
    pub(crate) fn read(image: &Image) -> Self {
        let has_older_files = image.log().may_have_unread_history();
        if !has_older_files && image.log().segments().is_empty() {
            return Self::default();
        }

        let log = image.longest_log();
        let mut pass = ReplayPass::new(&log, Recorder::new(&log, LifetimeFocus::default()));
        pass.read_all();
        Self::finish(pass, image)
    }

    /// The same, during a `replay` of that log which is needed anyway.
    pub(super) fn read_during(
        image: &Image,
        focus: LifetimeFocus,
        replay: impl FnOnce(&Arc<Log>, &mut dyn Observer) -> PausedPass,
    ) -> Self {
        let log = image.longest_log();
        let mut recorder = Recorder::new(&log, focus);
        let paused = replay(&log, &mut recorder);
        Self::finish(paused.resume(&log, recorder), image)
    }

    fn finish(pass: ReplayPass<'_, Recorder<'_>>, image: &Image) -> Self {
        let (state, Recorder { changes, focus, .. }) = pass.finish_with_observer();
        Self { state: image.log().may_have_unread_history().then_some(state), changes, focus }
    }
}

struct Recorder<'a> {
    log: &'a Log,
    focus: LifetimeFocus,
    changes: LoggedChanges,
}

impl<'a> Recorder<'a> {
    fn new(log: &'a Log, focus: LifetimeFocus) -> Self {
        Self { log, focus, changes: LoggedChanges::default() }
    }

    fn object_changed(&mut self, change: ObjectChange<'_>, time: EventTime) {
        let before = change.before.map(|data| Object::new(self.log, change.id.clone(), data));
        let after = change.after.map(|data| Object::new(self.log, change.id.clone(), data));
        if let Some(before) = &before
            && let Some(after) = &after
            && are_equal(before, after)
        {
            // Later records no longer show that the value is from the snapshot.
            if let Some(known) = before.origin().map(EventTime::from) {
                self.changes.by_object.entry(change.id).or_insert(Lifetime::unchanged(known));
            }
            return;
        }

        self.note_if_topic_config(&change.id, time);
        if after.is_none() {
            self.changes.by_object.remove(&change.id);
            return;
        }

        // Most configs are set once. Their record says all, see `config_set_once`.
        let is_new = before.is_none() && time.is_exact && self.is_creation(&change.id);
        if is_new && matches!(change.id, Id::Config(..)) {
            return;
        }

        let first = match before.as_ref().and_then(Object::origin) {
            Some(origin) => EventTime::from(origin),
            None if self.is_creation(&change.id) => time,
            None => EventTime { is_exact: false, after: None, ..time },
        };
        let lifetime =
            self.changes.by_object.entry(change.id).or_insert(Lifetime::unchanged(first));
        if before.is_some() {
            lifetime.changed = time;
        }
    }

    fn note_if_topic_config(&mut self, id: &Id, time: EventTime) {
        if let Id::Config(resource, _) = id
            && resource.kind == ConfigResourceType::TOPIC.0
        {
            self.changes.last_config_changes.insert(resource.name.clone(), time);
        }
    }

    /// Notes an upper bound for the last change of an object whose earlier value is unknown.
    fn changed_by(&mut self, id: Id, time: EventTime) {
        self.note_if_topic_config(&id, time);
        self.changes.by_object.entry(id).or_insert(Lifetime::unchanged(time)).changed = time;
    }

    /// Whether the first record that the replay has of an object shows that it is new.
    fn is_creation(&self, id: &Id) -> bool {
        match id {
            // Kafka never writes these twice.
            Id::Topic(_) | Id::Acl(_) | Id::EpochLeader(_) => true,
            // It may have been in the broker's file long before it was reported.
            Id::StaticConfig(..) => false,
            _ => self.log.snapshot().is_some() || self.log.first_applied_offset() <= Offset(0),
        }
    }
}

impl Observer for Recorder<'_> {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        let Some(origin) = self.log.origin(record).filter(|origin| !origin.in_snapshot) else {
            return;
        };
        // The object may have been the same before.
        let time = EventTime { is_exact: false, ..EventTime::from(&origin) };
        if matches!(change, PartialChange::Set(_) | PartialChange::Unseen) {
            self.changes.first_kept_offsets.insert(origin.offset);
        }

        let records = RecordResolver::from_log(self.log);
        match change {
            PartialChange::Set(change) => for_each_changed_object(change, records, &mut |change| {
                self.changed_by(change.id, time);
            }),
            PartialChange::Broker(broker) => self.changed_by(Id::Broker(broker.id()), time),
            PartialChange::Unseen => {
                let subject =
                    records.read(record).map(|it| KnownSubjects::default().record_subject(&it));
                if let Some(id) = subject.and_then(|subject| subject.id) {
                    self.note_if_topic_config(&id, time);
                    self.changes.by_object.remove(&id);
                }
            }
            PartialChange::Partition { .. } => {}
        }
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::NoPartitions
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        if !self.focus.has_change(change) {
            return;
        }
        let Some(origin) = self.log.origin(record).filter(|origin| !origin.in_snapshot) else {
            return;
        };
        let time = EventTime::from(&origin);

        if let Change::TopicRemoved { before, .. } = change {
            let topic = DeletedTopic { name: before.name().clone(), deletion_origin: Some(origin) };
            self.changes.deleted_topics.insert(before.id(), topic);
        }
        for_each_changed_object(change, RecordResolver::from_log(self.log), &mut |change| {
            self.object_changed(change, time);
        });

        // The record repeats the voters that stay, which are not reported as changed.
        if let Change::Voters { before: Some(before), after } = change
            && let Some(origin) = self.log.origin(before.record)
        {
            for voter in &after.voters {
                let lifetime = Lifetime::unchanged(EventTime::from(&origin));
                self.changes.by_object.entry(Id::Voter(voter.id.0)).or_insert(lifetime);
            }
        }
    }
}

impl Lifetime {
    fn unchanged(created: EventTime) -> Self {
        Self { created, changed: created }
    }
}

fn are_equal(one: &Object<'_>, other: &Object<'_>) -> bool {
    match one.partition().zip(other.partition()) {
        Some((a, b)) => a.leader() == b.leader() && a.partition_epoch() == b.partition_epoch(),
        None => diff_fields(one.id().kind(), Some(one), Some(other)).is_empty(),
    }
}

impl<'a> DerivedState<'a> {
    /// When an object was created and last changed. `None` if no record sets it. A topic changes
    /// with its configs and with its number of partitions.
    ///
    /// Only partitions have one without `with_full_replay`.
    pub fn lifetime(&self, object: &Object<'a>) -> Option<Lifetime> {
        if object.partition().is_some() {
            // After a gap, a partition that only changed has a new PartitionRecord too.
            let created =
                self.time_of_record(object, |it| Some(it.partition()?.creation_record()))?;
            return Some(Lifetime {
                created: EventTime { after: None, ..created },
                changed: self.time_of_record(object, |it| it.origin_record())?,
            });
        }

        // Without a record there is nothing to date, and no reason to read the log again.
        object.origin_record()?;

        let changes = &self.lifetimes_with(object.id())?.changes;
        let Some(replayed) = self.replayed_object(object) else {
            return upper_bounds(object);
        };
        let logged =
            changes.by_object.get(object.id()).copied().or_else(|| config_set_once(&replayed));
        let mut lifetime = logged.or_else(|| upper_bounds(&replayed))?;

        if let ObjectData::Topic(topic) = object.data() {
            for change in self.topic_changes(topic).into_iter().flatten() {
                if change.offset > lifetime.changed.offset {
                    lifetime.changed = change;
                }
            }
        }
        Some(lifetime)
    }

    /// Whether a time in the [`Lifetime`] of an object is that of its first kept record. The object
    /// was set then, but may have been the same before.
    pub(crate) fn is_first_kept_record(&self, id: &Id, time: EventTime) -> bool {
        !time.is_exact
            && id.kind() != Kind::Partition
            && self
                .lifetimes_with(id)
                .is_some_and(|all| all.changes.first_kept_offsets.contains(&time.offset))
    }

    /// When its configs last changed, and when its last partition was added.
    fn topic_changes(&self, topic: &'a Topic) -> [Option<EventTime>; 2] {
        let lifetimes = self.lifetimes_with(&Id::Topic(topic.id()));
        let configs = lifetimes.and_then(|all| all.changes.last_config_changes.get(topic.name()));
        let last = topic
            .partitions()
            .last()
            .and_then(|last| self.object(Id::Partition(topic.id(), last.id())));
        let added = last.and_then(|last| self.lifetime(&last)).map(|lifetime| lifetime.created);
        [configs.copied(), added]
    }

    /// The deleted topics by id, in no order. Empty without `with_full_replay`.
    pub(crate) fn deleted_topics(&self) -> impl Iterator<Item = (&Uuid, &DeletedTopic)> {
        self.lifetimes().into_iter().flat_map(|all| &all.changes.deleted_topics)
    }

    /// When the record was written that `pick` chooses among those of an object. A snapshot gives
    /// only an upper bound.
    pub(crate) fn time_of_record(
        &self,
        object: &Object<'a>,
        pick: impl Fn(&Object<'_>) -> Option<RecordRef>,
    ) -> Option<EventTime> {
        let time = record_time(object, pick(object)?)?;
        if time.is_exact || !self.is_full_replay_enabled() {
            return Some(time);
        }

        let replayed = self.replayed_object(object);
        replayed.and_then(|same| record_time(&same, pick(&same)?)).or(Some(time))
    }

    /// The same object as the oldest files have it. `None` if they do not lead to what the snapshot
    /// has, since their times then say nothing about it.
    pub(super) fn replayed_object(&self, object: &Object<'a>) -> Option<Object<'_>> {
        let state = match object.partition() {
            Some(_) => self.fully_replayed_state()?,
            None => self.lifetimes_with(object.id())?.state.as_ref().unwrap_or(self.state()),
        };
        Object::find(state, object.id().clone()).filter(|other| are_equal(object, other))
    }
}

/// The lifetime of a config that the log created, and never changed.
fn config_set_once(object: &Object<'_>) -> Option<Lifetime> {
    let time = EventTime::from(object.origin()?);
    if !time.is_exact || !matches!(object.id(), Id::Config(..)) {
        return None;
    }
    Some(Lifetime::unchanged(time))
}

/// All that its last record proves: the object was like this by then.
fn upper_bounds(object: &Object<'_>) -> Option<Lifetime> {
    let last_set = EventTime::from(object.origin()?);
    Some(Lifetime::unchanged(EventTime { is_exact: false, ..last_set }))
}

fn record_time(object: &Object<'_>, record: RecordRef) -> Option<EventTime> {
    // This origin is cached.
    if Some(record) == object.origin_record() {
        return object.origin().map(EventTime::from);
    }
    object.log().origin(record).as_ref().map(EventTime::from)
}
