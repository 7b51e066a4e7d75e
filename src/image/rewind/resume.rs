//! Continues a replay after a gap between two copies, with records that are older than the next
//! snapshot.
//!
//! Anything may have changed in the gap, so whatever those records overwrite becomes unknown again.
//! Only the name of a topic and the rule of an ACL stay known, since Kafka never uses an ID twice.

use super::Key;
use crate::base::ids::Uuid;
use crate::image::{EventFilter, Image, KRAFT_VERSION, Observer, Partition, Unknowns};
use foldhash::HashSet;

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
            self.forget(key);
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

    fn forget(&mut self, key: &Key) {
        match key {
            Key::Topic(id) => self.forget_contents_of_topic(*id),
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

    /// Keeps only the name of a topic, for the record that deletes it.
    fn forget_contents_of_topic(&mut self, id: Uuid) {
        let Some(topic) = self.topics.by_id(id).cloned() else { return };
        self.configs.remove_topic(topic.name());
        for partition in topic.partitions().iter().rev() {
            self.topics.take_partition(id, partition.id());
        }
    }
}
