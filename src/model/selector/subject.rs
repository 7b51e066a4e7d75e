//! Identifies the object that a record refers to.

use crate::base::ids::{Epoch, NodeId, Uuid};
use crate::base::text::Append as _;
use crate::image::{ConfigResource, Image, KRAFT_VERSION, QuotaEntity};
use crate::kafka::codes::{AclPatternType, AclResourceType, ConfigResourceType};
use crate::model::{
    Id, Kind, Object, ObjectData, find_data_in_image, mechanism_dir_name, quota_entity_name,
};
use crate::record::{ControlRecord, MetadataRecord, Text};
use serde::Serialize;
use std::borrow::Cow;
use std::collections::HashMap;

/// The subject of a record.
#[derive(Clone, Debug, Default)]
pub struct RecordSubject<'l> {
    /// `None` if the record has no subject.
    pub kind: Option<Kind>,
    /// The object, where the record names one.
    pub id: Option<Id>,
    /// The topic name, if known. Empty means all topics.
    pub topic: Option<Text<'l>>,
    /// The principal of an ACL or token, or the leader of an epoch.
    pub principal_or_leader: Option<Cow<'l, str>>,
    /// The resources that an ACL applies to.
    pub acl_pattern: Option<AclPattern<'l>>,
}

/// The resources that an ACL applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AclPattern<'l> {
    pub(crate) resource_type: AclResourceType,
    pub(crate) pattern_type: AclPatternType,
    pub(crate) resource_name: Text<'l>,
}

/// `TOPIC:orders`, with `*` after a prefix.
impl std::fmt::Display for AclPattern<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let wildcard = if self.pattern_type == AclPatternType::PREFIXED { "*" } else { "" };
        write!(f, "{}:{}{wildcard}", self.resource_type.display_name(), self.resource_name.to_str())
    }
}

/// How every JSON and CSV row names an object. The keys that its kind does not have are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct ObjectKey {
    /// A kind of tables.json.
    pub kind: &'static str,
    /// In the form that commands accept: `partition:orders-3`, `broker:2`,
    /// `config:TOPIC:orders/retention.ms`.
    pub object: String,
    /// Of a topic, its partitions and its configs. The topic id if the name is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition: Option<i32>,
    /// The id of a broker, controller or voter, or of the broker that reported a static config.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<i32>,
    /// Of a config or an ACL: TOPIC, BROKER, GROUP, ...
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource_type: Option<String>,
    /// What a config belongs to (empty for the default), the entity of a quota, or the user of a
    /// credential.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The key of a config or quota, a SCRAM mechanism, a feature's name, or the id of an ACL or
    /// token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

impl ObjectKey {
    /// `topic` is the name of the topic, for a topic or a partition. Nothing is escaped.
    pub(crate) fn new(id: &Id, topic: Option<&str>) -> Self {
        let mut key =
            Self { kind: id.kind().name(), object: id.selector_text(topic), ..Self::default() };
        key.topic = id.topic().map(|id| topic.map_or_else(|| id.to_string(), str::to_owned));
        match id {
            Id::Partition(_, number) => key.partition = Some(*number),
            Id::Broker(node) | Id::Controller(node) | Id::Voter(node) => key.node = Some(*node),
            Id::StaticConfig(node, name) | Id::EffectiveConfig(node, name) => {
                key.node = Some(*node);
                key.name = Some(name.to_string());
            }
            Id::Config(resource, name) => {
                let kind = ConfigResourceType(resource.kind);
                key.topic = (kind == ConfigResourceType::TOPIC).then(|| resource.name.to_string());
                key.resource_type = Some(kind.display_name().into_owned());
                key.resource = Some(resource.name.to_string());
                key.name = Some(name.to_string());
            }
            Id::Quota(entity, name) => {
                key.resource = Some(quota_entity_name(entity));
                key.name = Some(name.to_string());
            }
            Id::Scram(mechanism, user) => {
                key.resource = Some(user.to_string());
                key.name = Some(mechanism_dir_name(*mechanism));
            }
            Id::Feature(_) | Id::Acl(_) | Id::Token(_) => key.name = Some(id.name(None)),
            _ => {}
        }
        key
    }
}

impl Id {
    /// The object as commands accept it, unescaped: `partition:orders-3`, `producer-ids`. `topic`
    /// is the topic name, if known.
    pub(crate) fn selector_text(&self, topic: Option<&str>) -> String {
        let topic = topic.map(|name| Text::new(name.as_bytes()));
        RecordSubject { topic, ..RecordSubject::of(self.clone()) }.selector_text()
    }
}

impl RecordSubject<'_> {
    /// Only the ID, without the name of a topic or the contents of an ACL.
    pub(crate) fn of(id: Id) -> Self {
        Self { kind: Some(id.kind()), id: Some(id), ..Self::default() }
    }

    /// The leader of an epoch, with its id if that is known.
    pub(crate) fn from_epoch_leader(epoch: Epoch, leader: Option<NodeId>) -> Self {
        let principal_or_leader = leader.map(|id| id.to_string().into());
        Self {
            kind: Some(Kind::EpochLeader),
            id: Some(Id::EpochLeader(epoch)),
            principal_or_leader,
            ..Self::default()
        }
    }

    /// The subject in selector syntax, unescaped: `partition:orders-3`. Empty if there is no
    /// subject.
    pub(crate) fn selector_text(&self) -> String {
        let Some(kind) = self.kind else { return String::new() };
        let mut notation = String::with_capacity(64);
        let prefix_len = notation.add(kind.name()).add(":").len();
        self.append_name(&mut notation);
        if notation.len() == prefix_len {
            notation.pop();
        }
        notation
    }

    /// An unescaped description: `partition orders-3`. Empty if there is no subject.
    pub(crate) fn describe(&self) -> String {
        match (&self.id, self.kind) {
            (Some(id), _) => id.describe(self.topic.map(Text::to_str).as_deref()),
            (None, Some(kind)) => format!("{kind} {}", self.name()).trim_end().to_owned(),
            (None, None) => String::new(),
        }
    }

    /// The unescaped name without the kind, or an empty string.
    pub(crate) fn name(&self) -> String {
        let mut name = String::new();
        self.append_name(&mut name);
        name
    }

    fn append_name(&self, out: &mut String) {
        let topic = self.topic.map(Text::to_str);
        match &self.id {
            Some(id) => id.append_name(topic.as_deref(), out),
            None => out.push_str(&topic.unwrap_or_default()),
        }
    }
}

impl Object<'_> {
    /// Describes the object for a selector to match, under `id`, which is its current or former id.
    pub(crate) fn subject_with_id(&self, id: Id) -> RecordSubject<'_> {
        let RecordSubject { principal_or_leader, acl_pattern, .. } = match (self.data(), &id) {
            (ObjectData::EpochLeader(leader), _) => {
                RecordSubject::from_epoch_leader(leader.epoch, Some(leader.leader))
            }
            (_, Id::Acl(_) | Id::Token(_)) => self
                .record()
                .map(|record| KnownSubjects::default().record_subject(record))
                .unwrap_or_default(),
            _ => RecordSubject::default(),
        };
        let topic = self.topic_name().map(|name| Text::new(name.as_bytes()));
        RecordSubject {
            kind: Some(id.kind()),
            topic,
            id: Some(id),
            principal_or_leader,
            acl_pattern,
        }
    }
}

/// What later records name only by an ID, from the records seen so far: the names of topics, and
/// the subjects of ACLs and tokens.
#[derive(Debug, Default)]
pub(crate) struct KnownSubjects<'l> {
    seen: HashMap<Uuid, Text<'l>, foldhash::fast::RandomState>,
    grants: HashMap<Id, RecordSubject<'l>, foldhash::fast::RandomState>,
    /// The image before the first record seen.
    base_image: Option<&'l Image>,
}

impl<'l> KnownSubjects<'l> {
    /// Starts with the topic names in `before`.
    pub(crate) fn from_image(before: &'l Image) -> Self {
        Self { base_image: Some(before), ..Self::default() }
    }

    pub(crate) fn insert(&mut self, record: &MetadataRecord<'l>) {
        if let MetadataRecord::Topic(topic) = record {
            self.seen.insert(topic.topic_id, topic.name);
        }
        if let MetadataRecord::AccessControlEntry(_) | MetadataRecord::DelegationToken(_) = record
            && let subject = self.record_subject(record)
            && let Some(id) = subject.id.clone()
        {
            self.grants.insert(id, subject);
        }
    }

    /// The removal of an ACL or a token has the subject of what it removes, if that is known.
    fn removed_subject(&self, id: Id) -> RecordSubject<'l> {
        let known = self.grants.get(&id).cloned().or_else(|| {
            let before = self.base_image?;
            let definition = find_data_in_image(before, &id)?.sole_defining_record()?;
            Some(self.record_subject(&before.records().read(definition)?))
        });
        known.unwrap_or_else(|| self.subject(id))
    }

    /// Records a name only if none is known yet, such as for a topic whose creation was never
    /// applied.
    pub(crate) fn insert_if_absent(&mut self, record: &MetadataRecord<'l>) {
        if let MetadataRecord::Topic(topic) = record
            && self.name(topic.topic_id).is_none()
        {
            self.seen.insert(topic.topic_id, topic.name);
        }
    }

    pub(crate) fn name(&self, id: Uuid) -> Option<Text<'l>> {
        self.seen.get(&id).copied().or_else(|| {
            let before = self.base_image?;
            match before.records().read(before.topics().by_id(id)?.record())? {
                MetadataRecord::Topic(topic) => Some(topic.name),
                _ => None,
            }
        })
    }

    /// All topics seen, in no order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Uuid, Text<'l>)> {
        self.seen.iter().map(|(&id, &name)| (id, name))
    }

    /// Builds the subject for `id`, resolving its topic name.
    pub(crate) fn subject(&self, id: Id) -> RecordSubject<'l> {
        let topic = id.topic().and_then(|topic| self.name(topic));
        RecordSubject { topic, ..RecordSubject::of(id) }
    }

    /// The subject of a control record written in `epoch`.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(crate) fn control_subject(
        &self,
        record: &ControlRecord<'l>,
        epoch: Epoch,
    ) -> RecordSubject<'l> {
        match record {
            ControlRecord::LeaderChange(change) => {
                RecordSubject::from_epoch_leader(epoch, Some(NodeId(change.leader_id)))
            }
            ControlRecord::KRaftVersion(_) => self.subject(Id::Feature(KRAFT_VERSION.into())),
            ControlRecord::Voters(_) => {
                RecordSubject { kind: Some(Kind::Voter), ..RecordSubject::default() }
            }
            ControlRecord::SnapshotHeader(_) | ControlRecord::SnapshotFooter(_) => {
                RecordSubject::default()
            }
            ControlRecord::Abort { .. }
            | ControlRecord::Commit { .. }
            | ControlRecord::Unknown { .. } => RecordSubject::default(),
        }
    }

    /// The subject of a metadata record.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(crate) fn record_subject(&self, record: &MetadataRecord<'l>) -> RecordSubject<'l> {
        use MetadataRecord as R;
        let with_owner = |id: Id, owner: Text<'l>| RecordSubject {
            principal_or_leader: Some(owner.to_str()),
            ..self.subject(id)
        };
        let kind = |kind| RecordSubject { kind: Some(kind), ..RecordSubject::default() };
        match record {
            R::RegisterBroker(r) => self.subject(Id::Broker(r.broker_id)),
            R::UnregisterBroker(r) => self.subject(Id::Broker(r.broker_id)),
            R::FenceBroker(r) => self.subject(Id::Broker(r.id)),
            R::UnfenceBroker(r) => self.subject(Id::Broker(r.id)),
            R::BrokerRegistrationChange(r) => self.subject(Id::Broker(r.broker_id)),
            R::RegisterController(r) => self.subject(Id::Controller(r.controller_id)),
            R::UnregisterController(r) => self.subject(Id::Controller(r.controller_id)),
            R::Topic(r) => {
                RecordSubject { topic: Some(r.name), ..self.subject(Id::Topic(r.topic_id)) }
            }
            R::RemoveTopic(r) => self.subject(Id::Topic(r.topic_id)),
            R::ClearElr(r) => RecordSubject { topic: Some(r.topic_name), ..kind(Kind::Topic) },
            R::MirrorTopicStateChange(r) => {
                RecordSubject { topic: Some(r.topic_name), ..kind(Kind::Topic) }
            }
            R::Partition(r) => self.subject(Id::Partition(r.topic_id, r.partition_id)),
            R::PartitionChange(r) => self.subject(Id::Partition(r.topic_id, r.partition_id)),
            R::Config(r) => {
                let resource =
                    ConfigResource { kind: r.resource_type, name: r.resource_name.to_str().into() };
                self.subject(Id::Config(resource, r.name.to_str().into()))
            }
            R::ClientQuota(r) => {
                self.subject(Id::Quota(QuotaEntity::from_record(r), r.key.to_str().into()))
            }
            R::UserScramCredential(r) => {
                self.subject(Id::Scram(r.mechanism, r.name.to_str().into()))
            }
            R::RemoveUserScramCredential(r) => {
                self.subject(Id::Scram(r.mechanism, r.name.to_str().into()))
            }
            R::AccessControlEntry(r) => {
                let resource_type = AclResourceType(r.resource_type);
                let pattern_type = AclPatternType(r.pattern_type);
                let acl_pattern = Some(AclPattern {
                    resource_type,
                    pattern_type,
                    resource_name: r.resource_name,
                });
                RecordSubject { acl_pattern, ..with_owner(Id::Acl(r.id), r.principal) }
            }
            R::RemoveAccessControlEntry(r) => self.removed_subject(Id::Acl(r.id)),
            R::DelegationToken(r) => with_owner(Id::Token(r.token_id.to_str().into()), r.owner),
            R::RemoveDelegationToken(r) => {
                self.removed_subject(Id::Token(r.token_id.to_str().into()))
            }
            R::FeatureLevel(r) => self.subject(Id::Feature(r.name.to_str().into())),
            R::ProducerIds(_) => self.subject(Id::ProducerIds),
            R::ZkMigrationState(_) => self.subject(Id::ZkMigration),
            R::BeginTransaction(_) | R::EndTransaction(_) | R::AbortTransaction(_) => {
                kind(Kind::Transaction)
            }
            R::AccessControl(_) | R::NoOp(_) => RecordSubject::default(),
        }
    }
}
