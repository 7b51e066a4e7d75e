//! What is known of topics and partitions.

use super::{Known, KnownImage, NotKnown, is_any_true};
use crate::base::ids::{Offset, Uuid};
use crate::image::rewind::Key;
use crate::image::{BrokerList, Directories, FieldSet, Partition, Topic, Unknowns};
use crate::model::availability::{
    DirectoryHistory, ElectionLoss, OfflineCause, brokers_awaited_by_reassignment,
    required_isr_count,
};
use crate::model::effective_configs::NO_NODE;
use crate::record::Array;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A topic whose name is known, and so is the number of its partitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KnownTopic<'a> {
    view: KnownImage<'a>,
    pub(super) topic: &'a Topic,
}

/// A partition, any of whose fields may be unknown.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KnownPartition<'a> {
    topic: KnownTopic<'a>,
    partition: &'a Partition,
    unknown: FieldSet,
}

impl<'a> KnownImage<'a> {
    pub(crate) fn topic(self, id: Uuid) -> Known<Option<KnownTopic<'a>>> {
        self.require_object(|| Key::Topic(id))?;
        Ok(self.image.topics().by_id(id).map(|topic| KnownTopic { view: self, topic }))
    }

    /// A topic that is deleted later, by its ID, may have any name that no other topic has.
    pub(crate) fn topic_named(self, name: &str) -> Known<Option<KnownTopic<'a>>> {
        if let Some(topic) = self.image.topics().by_name(name) {
            return Ok(Some(KnownTopic { view: self, topic }));
        }
        self.unknown_if(|unknowns| unknowns.may_have_topic_named(name))?;
        Ok(None)
    }

    /// Fails if any topic is known only by its ID.
    pub(crate) fn require_topic_names(self) -> Known<()> {
        self.unknown_if(Unknowns::has_nameless_topic)
    }

    /// The ID and the name of a topic whose state is unknown, if the files have both from before a
    /// gap. Either of them finds it.
    pub(crate) fn topic_from_before_gap(self, name_or_id: &str) -> Option<(Uuid, &'a str)> {
        let unknowns = self.image.unknowns()?;
        let id = unknowns.topic_id(name_or_id).or_else(|| name_or_id.parse().ok())?;
        Some((id, unknowns.topic_name(id)?))
    }

    /// The topics in no order, and then one `Err` if there are any whose names are unknown.
    pub(crate) fn topics(self) -> impl Iterator<Item = Known<KnownTopic<'a>>> {
        let nameless = self.require_topic_names().err();
        let named = self.image.topics().iter().map(move |topic| KnownTopic { view: self, topic });
        named.map(Ok).chain(nameless.map(Err))
    }

    /// The offset of the last record in the state.
    pub(crate) fn offset(self) -> Offset {
        self.image.provenance().offset
    }

    /// Replays all records that lead to the state.
    pub(crate) fn directory_history(self) -> DirectoryHistory {
        DirectoryHistory::replay(&self.image.longest_log())
    }

    pub(crate) fn partition(self, topic: Uuid, number: i32) -> Known<Option<KnownPartition<'a>>> {
        let Some(topic) = self.topic(topic)? else { return Ok(None) };
        Ok(topic.topic.partition(number).map(|partition| topic.wrap(partition)))
    }
}

impl<'a> KnownTopic<'a> {
    pub(crate) fn id(self) -> Uuid {
        self.topic.id()
    }

    pub(crate) fn name(self) -> &'a Arc<str> {
        self.topic.name()
    }

    pub(crate) fn partitions(self) -> impl ExactSizeIterator<Item = KnownPartition<'a>> {
        self.topic.partitions().iter().map(move |partition| self.wrap(partition))
    }

    #[inline]
    fn wrap(self, partition: &'a Partition) -> KnownPartition<'a> {
        let unknowns = self.view.image.unknowns();
        let unknown = unknowns.map(|it| it.of_partition(self.id(), partition.id()));
        KnownPartition { topic: self, partition, unknown: unknown.unwrap_or_default() }
    }

    /// Whether it has a replica on any of these brokers.
    pub(crate) fn has_replica_on(self, brokers: &[i32]) -> Known<bool> {
        let records = self.view.image.records();
        is_any_true(self.partitions().map(|partition| {
            let known = partition.get(FieldSet::REPLICAS)?;
            Ok(brokers.iter().any(|id| records.is_broker_in_list(known, BrokerList::Replicas, *id)))
        }))
    }
}

impl<'a> KnownPartition<'a> {
    /// The partition, for reading these fields.
    #[inline]
    fn get(self, fields: FieldSet) -> Known<&'a Partition> {
        if self.unknown.has_any(fields) { Err(NotKnown) } else { Ok(self.partition) }
    }

    pub(crate) fn topic(self) -> KnownTopic<'a> {
        self.topic
    }

    pub(crate) fn id(self) -> i32 {
        self.partition.id()
    }

    /// -1 if it has none.
    pub(crate) fn leader(self) -> Known<i32> {
        Ok(self.get(FieldSet::LEADER)?.leader().0)
    }

    pub(crate) fn is_offline(self) -> Known<bool> {
        if let Ok(partition) = self.get(FieldSet::LEADER) {
            return Ok(partition.is_offline());
        }

        let image = self.topic.view.image;
        let partition = image.known_of_partition(self.topic.id(), self.partition);
        partition.is_offline(image.records()).ok_or(NotKnown)
    }

    pub(crate) fn list(self, list: BrokerList) -> Known<Array<'a, i32>> {
        let partition = self.get(FieldSet::of_list(list))?;
        Ok(self.topic.view.image.partition_view(partition).list(list))
    }

    /// The log directory of each replica.
    pub(crate) fn directories(self) -> Known<Directories<'a>> {
        let partition = self.get(FieldSet::REPLICAS | FieldSet::DIRECTORIES)?;
        Ok(self.topic.view.image.partition_view(partition).directories)
    }

    pub(crate) fn isr_count(self) -> Known<usize> {
        Ok(self.get(FieldSet::ISR)?.isr_count())
    }

    pub(crate) fn replica_count(self) -> Known<usize> {
        Ok(self.get(FieldSet::REPLICAS)?.replica_count())
    }

    /// The number of replicas, without those that are being added.
    pub(crate) fn replication_factor(self) -> Known<usize> {
        let partition = self.get(FieldSet::REPLICAS | FieldSet::ADDING)?;
        Ok(self.topic.view.image.records().replication_factor(partition))
    }

    /// The replicas that it has once any reassignment is complete.
    pub(crate) fn target_replicas(self) -> Known<Vec<i32>> {
        let partition = self.get(FieldSet::REPLICAS | FieldSet::REMOVING)?;
        Ok(self.topic.view.image.partition_view(partition).target_replicas())
    }

    pub(crate) fn is_under_replicated(self) -> Known<bool> {
        Ok(self.get(FieldSet::REPLICATION)?.is_under_replicated())
    }

    /// The brokers that have to join the ISR before its reassignment can complete.
    pub(crate) fn awaited_brokers(self) -> Known<Vec<i32>> {
        let partition = self.get(FieldSet::ASSIGNMENT | FieldSet::ISR)?;
        Ok(brokers_awaited_by_reassignment(&self.topic.view.image.partition_view(partition)))
    }

    pub(crate) fn is_reassigning(self) -> Known<bool> {
        Ok(self.get(FieldSet::ADDING | FieldSet::REMOVING)?.is_reassigning())
    }

    /// How many in-sync replicas its leader would require if it had this many replicas.
    pub(crate) fn required_isr_count(self, min_isr: i32, replicas: usize) -> Known<usize> {
        Ok(required_isr_count(min_isr, replicas, self.leader()?, self.topic.view.image))
    }

    /// Whether it has a leader that rejects writes with acks=all at this min.insync.replicas.
    pub(crate) fn refuses_writes(self, min_isr: i32) -> Known<bool> {
        let is_offline = self.is_offline();
        if is_offline == Ok(true) {
            return Ok(false);
        }
        let in_sync = self.isr_count()?;
        if in_sync >= usize::try_from(min_isr).unwrap_or(0) {
            return Ok(false);
        }

        let view = self.topic.view;
        let replicas = self.replica_count()?;
        let leader = self.leader().unwrap_or(NO_NODE);
        if in_sync >= required_isr_count(min_isr, replicas, leader, view.image) {
            return Ok(false);
        }
        // Only an old release asks for more replicas than there are.
        if in_sync >= replicas {
            view.releases(self.leader()?)?;
        }
        Ok(!is_offline?)
    }

    /// `None` unless it is recovering from an election.
    pub(crate) fn election_loss(self) -> Known<Option<ElectionLoss>> {
        if !self.get(FieldSet::RECOVERY)?.is_recovering() {
            return Ok(None);
        }
        let lists = FieldSet::REPLICAS | FieldSet::ISR | FieldSet::ELR | FieldSet::LAST_KNOWN_ELR;
        Ok(ElectionLoss::of(self.get(FieldSet::LEADER | lists)?, self.topic.view.image.records()))
    }

    /// `None` if it has a leader.
    pub(crate) fn offline_cause(self) -> Known<Option<OfflineCause>> {
        let view = self.topic.view;
        if !self.is_offline()? {
            return Ok(None);
        }
        if view.image.unknowns().is_none() {
            return Ok(OfflineCause::find(self.partition, view.image));
        }

        let mut complete = self.list(BrokerList::Isr)?;
        if complete.is_empty() && view.has_elr()? {
            complete = self.list(BrokerList::Elr)?;
        }

        // Usually the replicas with all records are away, and then nothing else matters.
        let mut away = BTreeMap::new();
        for broker in complete.iter() {
            if let Some(absence) = view.absence(broker)? {
                away.insert(broker, absence);
            }
        }
        if !away.is_empty() && away.len() == complete.len() {
            return Ok(Some(OfflineCause::ReplicasAway(away)));
        }

        for broker in complete.iter() {
            view.broker(broker, FieldSet::ALL)?;
        }
        let rest = FieldSet::REPLICAS | FieldSet::DIRECTORIES | FieldSet::LAST_KNOWN_ELR;
        Ok(OfflineCause::find(self.get(rest)?, view.image))
    }
}
