//! The names that the prompt searches: those of a state, and those that came or went in the log.
//! One function names an object for both, so that a deleted object is found as it was before.

use crate::base::ids::{Offset, Uuid};
use crate::image::rewind::longest_log;
use crate::image::{
    Change, EventFilter, Image, Observer, PartialChange, RecordResolver, ReplayPass, Topic,
};
use crate::kafka::codes::ConfigResourceType;
use crate::log::Log;
use crate::model::access::AuthorizerSettings;
use crate::model::effective_configs::BrokerConfigs;
use crate::model::nodes::EventTime;
use crate::model::{
    FieldType, Id, Kind, Object, ObjectData, Value, for_each_changed_object, ids, ids_in_image,
};
use crate::query::tree::Node;
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use foldhash::{HashMap, HashSet};
use std::borrow::Cow;
use std::sync::Arc;

/// Partitions are found through their topics. The other kinds are derived from these.
const SEARCHED_KINDS: [Kind; 10] = [
    Kind::Topic,
    Kind::Broker,
    Kind::Controller,
    Kind::Voter,
    Kind::Feature,
    Kind::Config,
    Kind::Quota,
    Kind::Acl,
    Kind::Scram,
    Kind::Token,
];

/// A text that a screen shows, raw, and what it names.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct Name {
    pub(super) meaning: Meaning,
    pub(super) text: String,
}

/// What a name refers to. Among equally good matches, the earlier ones come first.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Meaning {
    Object(Id),
    Principal,
    /// The host of an endpoint of a node.
    Host(Id),
    Rack,
    /// An id of an object or of a part of it. A topic has its name with it.
    Uuid {
        object: Id,
        topic: Option<Arc<str>>,
    },
    ClusterId,
    BrokerConfigKey,
    DynamicConfigKey,
    AclResource,
    AclHost,
    /// A file or a directory of the tree.
    TreeNode(Node),
}

impl Meaning {
    /// One word, which may also be typed before the name: `broker 2`, `user:billing`.
    pub(super) fn noun(&self) -> &'static str {
        match self {
            Self::Object(id) | Self::Uuid { object: id, .. } | Self::TreeNode(Node::Object(id)) => {
                id.kind().name()
            }
            Self::Principal => "user",
            Self::Host(_) | Self::AclHost => "host",
            Self::Rack => "rack",
            Self::ClusterId => "cluster",
            Self::BrokerConfigKey | Self::DynamicConfigKey => "config",
            Self::AclResource => "acl",
            Self::TreeNode(_) => "tree",
        }
    }
}

/// Those of a state leave out its topics and the IDs of its ACLs, which can be most of them.
#[derive(Debug, Default)]
pub(super) struct Names(HashSet<Name>);

impl Names {
    /// The names of the state on the screen. None if canceled.
    pub(super) fn read(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        let image = ctx.state.image();
        let mut names = Self::default();

        let ids_of = |kind| match kind {
            Kind::Topic => Vec::new(),
            // `ids` would decode and sort the ACLs.
            Kind::Acl => ids_in_image(image, kind),
            _ => ids(&ctx.state, kind),
        };
        for id in SEARCHED_KINDS.into_iter().flat_map(ids_of) {
            progress.continue_unless_canceled()?;
            if let Some(object) = Object::find(&ctx.state, id) {
                names.add_object(&object);
                if let Id::Acl(id) = object.id() {
                    names.0.remove(&name_of_acl(*id));
                }
            }
        }

        // Only the configs of the brokers name the super users.
        let files = &ctx.input.server_properties;
        for principal in AuthorizerSettings::new(image, files).super_users() {
            names.add(Meaning::Principal, principal);
        }
        let configs = BrokerConfigs::new(image, files);
        for broker in image.cluster().brokers().keys() {
            progress.continue_unless_canceled()?;
            for key in configs.keys(*broker) {
                names.add(Meaning::BrokerConfigKey, &*key);
            }
        }

        if let Some(id) = image.log().side_files().cluster_id() {
            names.add(Meaning::ClusterId, id);
        }
        for directory in [Node::Root, Node::Image, Node::Objects(Kind::File)] {
            for child in ctx.tree().children(&directory) {
                names.add(Meaning::TreeNode(child.node), child.name);
            }
        }
        Some(names)
    }

    /// `image` is the one that they were read from.
    pub(super) fn iter<'a>(&'a self, image: &'a Image) -> impl Iterator<Item = Cow<'a, Name>> {
        let of_topics = image.topics().iter().flat_map(|topic| names_of_topic(topic));
        let of_acls = image.acls().keys().map(|id| name_of_acl(*id));
        self.0.iter().map(Cow::Borrowed).chain(of_topics.chain(of_acls).map(Cow::Owned))
    }

    pub(super) fn contains(&self, name: &Name, image: &Image) -> bool {
        match &name.meaning {
            Meaning::Uuid { object: Id::Acl(id), .. } => image.acls().contains_key(id),
            Meaning::Object(Id::Topic(id)) | Meaning::Uuid { object: Id::Topic(id), .. } => {
                image.topics().by_id(*id).is_some_and(|topic| names_of_topic(topic).contains(name))
            }
            _ => self.0.contains(name),
        }
    }

    fn add(&mut self, meaning: Meaning, text: impl Into<String>) {
        self.0.insert(Name { meaning, text: text.into() });
    }

    fn add_field(&mut self, meaning: Meaning, object: &Object<'_>, field: &str) {
        if let Some(Value::Text(text)) = object.get(field) {
            self.add(meaning, text);
        }
    }

    fn add_object(&mut self, object: &Object<'_>) {
        let id = object.id();
        if let (Id::Topic(_), Some(topic)) = (id, object.topic()) {
            self.0.extend(names_of_topic(topic));
            return;
        }
        self.add_uuids(object);

        // An ACL has no name of its own, and a voter has that of its controller.
        if !matches!(id, Id::Acl(_) | Id::Voter(_)) {
            let topic = object.topic().map(|topic| &**topic.name());
            self.add(Meaning::Object(id.clone()), name_without_noun(id, topic));
        }

        match id {
            Id::Broker(_) | Id::Controller(_) => {
                self.add_field(Meaning::Rack, object, "rack");
                for (_, host, port, _) in object.endpoints() {
                    self.add(Meaning::Host(id.clone()), format!("{}:{port}", host.to_str()));
                }
            }
            Id::Config(resource, key) if resource.kind != ConfigResourceType::BROKER.0 => {
                self.add(Meaning::DynamicConfigKey, &**key);
            }
            Id::Acl(_) => {
                self.add_field(Meaning::Principal, object, "principal");
                self.add_field(Meaning::AclResource, object, "resourceName");
                self.add_field(Meaning::AclHost, object, "host");
            }
            Id::Scram(_, user) => self.add(Meaning::Principal, format!("User:{user}")),
            Id::Token(_) => self.add_field(Meaning::Principal, object, "owner"),
            Id::Quota(entity, _) => {
                if let Some(Some(user)) = entity.part_name("user") {
                    self.add(Meaning::Principal, format!("User:{user}"));
                }
            }
            _ => {}
        }
    }

    fn add_uuids(&mut self, object: &Object<'_>) {
        for field in object.id().kind().fields() {
            if !matches!(field.value_type, FieldType::Uuid | FieldType::Uuids) {
                continue;
            }
            let values = match field.value(object, None) {
                Value::Null => continue,
                Value::List(values) => values,
                value => vec![value],
            };
            for value in values {
                let topic = object.topic().map(|topic| topic.name().clone());
                self.add(Meaning::Uuid { object: object.id().clone(), topic }, value.to_line());
            }
        }
    }
}

fn names_of_topic(topic: &Topic) -> [Name; 2] {
    let id = Id::Topic(topic.id());
    let by_id = Meaning::Uuid { object: id.clone(), topic: Some(Arc::clone(topic.name())) };
    [
        Name { meaning: Meaning::Object(id), text: topic.name().to_string() },
        Name { meaning: by_id, text: topic.id().to_string() },
    ]
}

fn name_of_acl(id: Uuid) -> Name {
    Name { meaning: Meaning::Uuid { object: Id::Acl(id), topic: None }, text: id.to_string() }
}

/// The description of an object without its noun: `retention.ms of topic orders`.
fn name_without_noun(id: &Id, topic: Option<&str>) -> String {
    let description = id.describe(topic);
    match description.split_once(' ') {
        Some((noun, name)) if noun == id.kind().name() => name.to_owned(),
        _ => description,
    }
}

/// When objects got and lost a name, in log order.
#[derive(Debug, Default)]
pub(super) struct NameChanges {
    additions: Vec<EventTime>,
    removals: Vec<EventTime>,
}

/// Why the state on the screen lacks a name.
#[derive(Clone, Copy, Debug)]
pub(super) enum Absence {
    Removed(EventTime),
    AddedLater(EventTime),
}

impl NameChanges {
    pub(super) fn absence_at(&self, offset: Offset) -> Option<Absence> {
        if let Some(removal) = self.removals.iter().rfind(|point| point.offset <= offset) {
            return Some(Absence::Removed(*removal));
        }
        let addition = self.additions.iter().find(|point| point.offset > offset)?;
        Some(Absence::AddedLater(*addition))
    }
}

/// The names that came or went anywhere in the log.
#[derive(Debug, Default)]
pub(super) struct LoggedNames {
    pub(super) changes: HashMap<Name, NameChanges>,
    /// The end of the log that was read, since a log that is followed grows.
    pub(super) end_offset: Option<Offset>,
    /// The deletions of topics whose names the log does not have, in order.
    pub(super) nameless_deletions: Vec<(Uuid, EventTime)>,
}

impl LoggedNames {
    /// Whether a topic with this name or ID was deleted.
    pub(super) fn has_removed_topic(&self, name_or_id: &str) -> bool {
        self.changes.iter().any(|(name, changes)| {
            let is_topic = matches!(
                name.meaning,
                Meaning::Object(Id::Topic(_)) | Meaning::Uuid { object: Id::Topic(_), .. }
            );
            is_topic && name.text == name_or_id && !changes.removals.is_empty()
        })
    }

    /// Replays the oldest files, without their partitions. None if canceled.
    pub(super) fn read(ctx: &Context, progress: &TaskProgress) -> Option<Self> {
        let state_log = ctx.state.image().log();
        if !ctx.has_log_history() {
            return Some(Self { end_offset: state_log.end_offset(), ..Self::default() });
        }
        let log = longest_log(state_log, None);

        let mut pass = ReplayPass::new(&log, Recorder { log: &log, names: Self::default() });
        if !pass.read_unless_canceled(0..log.batch_count(), progress) {
            return None;
        }
        let (_, recorder) = pass.finish_with_observer();
        let end_offset = log.end_offset().max(state_log.end_offset());
        Some(Self { end_offset, ..recorder.names })
    }
}

struct Recorder<'a> {
    log: &'a Log,
    names: LoggedNames,
}

impl Recorder<'_> {
    fn names(&self, id: &Id, data: Option<ObjectData<'_>>) -> HashSet<Name> {
        let mut names = Names::default();
        if let Some(data) = data
            && SEARCHED_KINDS.contains(&id.kind())
        {
            names.add_object(&Object::new(self.log, id.clone(), data));
        }
        names.0
    }
}

/// The name that a removal itself has, for an object of which nothing else is known.
fn name_removed_by(record: &MetadataRecord<'_>) -> Option<Name> {
    use MetadataRecord as R;
    let (meaning, text) = match record {
        R::RemoveTopic(r) => {
            (Meaning::Uuid { object: Id::Topic(r.topic_id), topic: None }, r.topic_id.to_string())
        }
        R::RemoveAccessControlEntry(r) => return Some(name_of_acl(r.id)),
        R::RemoveUserScramCredential(r) => {
            (Meaning::Principal, format!("User:{}", r.name.to_str()))
        }
        R::UnregisterBroker(r) => {
            (Meaning::Object(Id::Broker(r.broker_id)), r.broker_id.to_string())
        }
        R::UnregisterController(r) => {
            (Meaning::Object(Id::Controller(r.controller_id)), r.controller_id.to_string())
        }
        _ => return None,
    };
    Some(Name { meaning, text })
}

impl Observer for Recorder<'_> {
    /// Such a record cannot show that a name is new, but it can show that one went.
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        if !matches!(change, PartialChange::Unseen) {
            return;
        }
        let Some(origin) = self.log.origin(record) else { return };
        let Some(record) = RecordResolver::from_log(self.log).read(record) else { return };
        let point = EventTime::from(&origin);

        if let MetadataRecord::RemoveTopic(removal) = &record {
            self.names.nameless_deletions.push((removal.topic_id, point));
        }
        if let Some(name) = name_removed_by(&record) {
            self.names.changes.entry(name).or_default().removals.push(point);
        }
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::NoPartitions
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        let Some(origin) = self.log.origin(record).filter(|origin| !origin.in_snapshot) else {
            return;
        };
        let point = EventTime::from(&origin);

        for_each_changed_object(change, RecordResolver::from_log(self.log), &mut |change| {
            let before = self.names(&change.id, change.before);
            let after = self.names(&change.id, change.after);
            for name in before.difference(&after) {
                self.names.changes.entry(name.clone()).or_default().removals.push(point);
            }
            for name in after.difference(&before) {
                self.names.changes.entry(name.clone()).or_default().additions.push(point);
            }
        });
    }
}
