//! Continues a replay after a gap between two copies, with records that are older than the next
//! snapshot.
//!
//! Anything may have changed in the gap, so whatever those records overwrite becomes unknown again.
//! Only the name of a topic and the rule of an ACL stay known, since Kafka never uses an ID twice.
//! The ACL stays in the image. The topic does not, because it would look empty there.

use super::Key;
use crate::base::ids::Uuid;
use crate::image::{EventFilter, Image, KRAFT_VERSION, Observer, Partition, Topic, Unknowns};
use crate::source::RecordRef;
use foldhash::{HashMap, HashSet};
use std::sync::Arc;

/// The names of the topics that exist on both sides of a gap, and whose state is unknown after it.
#[derive(Clone, Debug, Default)]
pub(super) struct TopicNames {
    /// Each with the TopicRecord that has it.
    by_id: HashMap<Uuid, (Arc<str>, RecordRef)>,
    ids_by_name: HashMap<Arc<str>, Uuid>,
}

impl TopicNames {
    fn insert(&mut self, topic: &Topic) {
        self.by_id.insert(topic.id(), (Arc::clone(topic.name()), topic.record()));
        self.ids_by_name.insert(Arc::clone(topic.name()), topic.id());
    }

    /// Returns the topic's TopicRecord.
    pub(super) fn remove(&mut self, id: Uuid) -> Option<RecordRef> {
        let (name, record) = self.by_id.remove(&id)?;
        self.ids_by_name.remove(&name);
        Some(record)
    }
}

impl Unknowns {
    /// The name of an unknown topic, if the files have it from before a gap.
    pub(crate) fn topic_name(&self, id: Uuid) -> Option<&Arc<str>> {
        self.topic_names.by_id.get(&id).map(|(name, _)| name)
    }

    /// The inverse of [`Self::topic_name`].
    pub(crate) fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.topic_names.ids_by_name.get(name).copied()
    }

    /// Whether an unknown topic has this name, or may have it.
    pub(crate) fn may_have_topic_named(&self, name: &str) -> bool {
        self.topic_id(name).is_some() || self.topics().any(|id| self.topic_name(id).is_none())
    }
}

/// The topics and ACLs that `base` knows only by ID, and that the state before the gap has.
pub(crate) fn ids_known_before(base: &Image, before: &Image) -> HashSet<Uuid> {
    let keys = base.unknowns().into_iter().flat_map(|unknowns| unknowns.objects.keys());
    let ids = keys.filter_map(|key| match key {
        Key::Topic(id) if before.topics.by_id(*id).is_some() => Some(*id),
        Key::Acl(id) if before.acls.contains_key(id) => Some(*id),
        _ => None,
    });
    ids.collect()
}

impl Image {
    /// Takes over what is unknown or only partly known in `base`, the state after a gap. Inferred
    /// records have brought everything else up to date, and what did not change keeps its origin.
    pub(in crate::image) fn resume_from(&mut self, base: &Image, observer: &dyn Observer) {
        let mut unknowns = base.unknowns.clone().unwrap_or_default();
        unknowns
            .objects
            .retain(|key, _| !matches!(key, Key::Acl(id) if self.acls.contains_key(id)));
        for key in unknowns.objects.keys() {
            self.forget(key, &mut unknowns.topic_names);
        }

        for id in unknowns.brokers.keys() {
            if let Some(broker) = base.cluster.brokers().get(id) {
                self.cluster.put_broker(broker.as_ref().clone());
            }
        }
        if observer.event_filter() != EventFilter::NoPartitions {
            self.take_over_partitions(base, &unknowns, observer);
        }
        self.set_unknowns(unknowns);
    }

    fn take_over_partitions(&mut self, base: &Image, unknowns: &Unknowns, observer: &dyn Observer) {
        for topic in base.topics.iter() {
            let id = topic.id();
            for partition in topic.partitions() {
                // An inferred record has the epochs of the snapshot, which are not counted back.
                let current = self.topics.by_id(id).and_then(|it| it.partition(partition.id()));
                let is_up_to_date = unknowns.of_partition(id, partition.id()).is_empty()
                    && current.map(Partition::partition_epoch) == Some(partition.partition_epoch());

                if !is_up_to_date && observer.accepts_partition(id, partition.id()) {
                    // It fails only if the topic's own record was filtered out.
                    _ = self.topics.set_partition(id, partition.clone());
                }
            }
        }
    }

    fn forget(&mut self, key: &Key, topic_names: &mut TopicNames) {
        match key {
            Key::Topic(id) => {
                if let Some(topic) = self.topics.take(*id) {
                    self.configs.remove_topic(topic.name());
                    topic_names.insert(&topic);
                }
            }
            Key::Feature(name) if **name == *KRAFT_VERSION => _ = self.quorum.take_kraft_version(),
            Key::Feature(name) => _ = self.features.take(name),
            Key::Broker(id) => _ = self.cluster.take_broker(*id),
            Key::Controller(id) => _ = self.cluster.take_controller(*id),
            Key::Config(resource, name) => _ = self.configs.replace(resource, name, None),
            Key::ProducerIds => self.next_producer_id = None,
            Key::Acl(id) => _ = self.acls.remove(id),
            Key::Token(id) => _ = self.delegation_tokens.remove(id),
            Key::Voters => _ = self.quorum.take_voters(),
            Key::Quota(entity, name) => _ = self.quotas.replace(entity, name, None),
            Key::Scram(mechanism, user) => _ = self.scram.remove(&(*mechanism, user.clone())),
        }
    }
}
