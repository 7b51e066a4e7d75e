//! The partitions that are in danger, and the brokers that may still have their messages.
//!
//! A partition is in danger if it has no leader, other than through a shutdown of the cluster, or
//! if one of its replicas has lost messages that Kafka does not simply fetch again.

use crate::base::ids::NodeId;
use crate::base::problem::{Fix, SubjectId};
use crate::diagnosis::{Cause, Diagnosis, MAX_NAMED_PARTITIONS, backup_fix};
use crate::evidence::{Cluster, ReplicaContents};
use crate::image::{Image, Partition, Topic};
use crate::model::availability::{PartitionKey, ReplicaKey};
use crate::predict::{IncompleteReplica, PartitionOutcome, ReplicaFault};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Danger<'a> {
    losses: KnownLosses<'a>,
    /// The brokers that have a replica of such a partition.
    brokers: BTreeSet<NodeId>,
    /// The step that backs them up.
    pub(super) backup: Fix,
}

impl<'a> Danger<'a> {
    /// `None` if no partition is in danger, or if no broker has anything left of them.
    pub(super) fn find(cluster: &Cluster, diagnosis: &'a Diagnosis) -> Option<Self> {
        let losses = KnownLosses::new(cluster, diagnosis);
        if !losses.has_offline && losses.damaged.is_empty() && losses.last_copies.is_empty() {
            return None;
        }

        let mut brokers = BTreeSet::new();
        let mut holders = BTreeSet::new();
        let mut partitions = BTreeSet::new();
        for topic in losses.image.topics().iter() {
            for partition in topic.partitions() {
                if !losses.is_in_danger(topic, partition) {
                    continue;
                }
                for broker in losses.image.partition_view(partition).replicas.iter() {
                    brokers.insert(NodeId(broker));
                    if !losses.may_have_messages(topic, partition, broker) {
                        continue;
                    }

                    holders.insert(NodeId(broker));
                    // One more than can be named is enough to back up the whole log directories.
                    if partitions.len() <= MAX_NAMED_PARTITIONS {
                        partitions.insert((&**topic.name(), partition.id()));
                    }
                }
            }
        }
        if holders.is_empty() {
            return None;
        }

        let reason = ". Any disk that is left may have the last copy of some messages";
        let backup = backup_fix(&partitions, Vec::from_iter(holders), reason);
        Some(Self { losses, brokers, backup })
    }

    /// Whether a replica has lost messages. Then no way on is without risk, whereas a partition that
    /// is only offline may just need its broker back.
    pub(super) fn has_damaged_replica(&self) -> bool {
        !self.losses.damaged.is_empty()
    }

    /// Whether a problem is about one of these partitions, or about one of their brokers.
    pub(super) fn concerns(&self, cause: &Cause, cluster: &Cluster) -> bool {
        let mut nodes = cause.node_ids(cluster);
        nodes.extend(cause.problems().flat_map(|problem| &problem.faulty_nodes));
        if nodes.iter().any(|id| self.brokers.contains(id)) {
            return true;
        }

        cause.problems().any(|problem| {
            let subjects = &problem.subjects;
            // Any of the partitions that are not listed could be one of these.
            let has_unlisted = !subjects.are_all_listed();
            subjects.ids().any(|id| self.includes(id) || (has_unlisted && id.partition().is_some()))
        })
    }

    fn includes(&self, subject: &SubjectId) -> bool {
        let topics = self.losses.image.topics();
        let Some(topic) = subject.topic().and_then(|name| topics.by_name(name)) else {
            return false;
        };
        match subject.partition() {
            Some((_, number)) => {
                topic.partition(number).is_some_and(|it| self.losses.is_in_danger(topic, it))
            }
            None => topic.partitions().iter().any(|it| self.losses.is_in_danger(topic, it)),
        }
    }
}

/// What the metadata and the log directories show of lost messages.
struct KnownLosses<'a> {
    image: &'a Image,
    /// Whether `image` has offline partitions that no shutdown of the cluster explains.
    has_offline: bool,
    /// The partitions with a replica that has lost messages.
    damaged: BTreeSet<PartitionKey>,
    /// The partitions whose leader has lost messages, each with the brokers that are worth a backup.
    last_copies: BTreeMap<PartitionKey, Vec<i32>>,
    /// The replicas that have nothing to back up.
    empty: BTreeSet<ReplicaKey>,
}

impl<'a> KnownLosses<'a> {
    fn new(cluster: &Cluster, diagnosis: &'a Diagnosis) -> Self {
        let image = diagnosis.audited_state.image();
        // If the state before a shutdown is unknown, the one after it may stand in for it.
        let is_after_shutdown = diagnosis.unknown_prior_state.is_some()
            && image.cluster().brokers().values().all(|broker| broker.fenced);
        let mut losses = Self {
            image,
            has_offline: !is_after_shutdown && diagnosis.offline_partition_count() > 0,
            damaged: BTreeSet::new(),
            last_copies: BTreeMap::new(),
            empty: BTreeSet::new(),
        };

        for (topic, number, broker) in
            diagnosis.backup_before_start.iter().flat_map(|it| it.replicas())
        {
            losses.last_copies.entry((topic, number)).or_default().push(broker);
        }
        for (key, contents) in cluster.replica_contents(&diagnosis.replaced_replicas, image) {
            // Only its files show that a replica is empty: someone may have copied it.
            let is_new = matches!(contents, ReplicaContents::Empty | ReplicaContents::BesideCopies);
            if is_new && !diagnosis.replaced_replicas[&key].has_led {
                losses.empty.insert(key);
            }
            losses.add_replaced_replica(key);
        }
        for (partition, replica) in diagnosis.outcome.incomplete_replicas() {
            let topic = partition.topic_id;
            let number = partition.partition;
            let last_image = cluster.best_node().state().image();
            if replica.is_certain_loss() && !only_lags(replica, partition, last_image) {
                losses.damaged.insert((topic, number));
            }
            if replica.has_no_directory() {
                losses.empty.insert((topic, number, replica.broker));
            }
        }
        losses
    }

    fn add_replaced_replica(&mut self, (topic, number, _): ReplicaKey) {
        if self.last_copies.contains_key(&(topic, number)) {
            return;
        }

        let partition = self.image.topics().by_id(topic).and_then(|it| it.partition(number));
        if let Some(partition) = partition.filter(|it| !it.is_offline()) {
            // No other broker has the old messages any more, and the ISR has all the new ones.
            let isr = self.image.partition_view(partition).isr;
            self.last_copies.insert((topic, number), isr.iter().collect());
        } else {
            self.damaged.insert((topic, number));
        }
    }

    fn is_in_danger(&self, topic: &Topic, partition: &Partition) -> bool {
        self.is_offline_or_damaged(topic, partition)
            || self.last_copies.contains_key(&(topic.id(), partition.id()))
    }

    fn is_offline_or_damaged(&self, topic: &Topic, partition: &Partition) -> bool {
        (self.has_offline && partition.is_offline())
            || self.damaged.contains(&(topic.id(), partition.id()))
    }

    fn may_have_messages(&self, topic: &Topic, partition: &Partition, broker: i32) -> bool {
        if self.is_offline_or_damaged(topic, partition) {
            return !self.empty.contains(&(topic.id(), partition.id(), broker));
        }
        let holders = self.last_copies.get(&(topic.id(), partition.id()));
        holders.is_some_and(|holders| holders.contains(&broker))
    }
}

/// Whether a replica is merely behind, as the controller knows. It has lost nothing, although an
/// unclean election could choose it.
fn only_lags(replica: &IncompleteReplica, outcome: &PartitionOutcome, image: &Image) -> bool {
    let topic = image.topics().by_id(outcome.topic_id);
    let Some(partition) = topic.and_then(|topic| topic.partition(outcome.partition)) else {
        return false;
    };

    let view = image.partition_view(partition);
    let has_standing = [view.isr, view.elr, view.last_known_elr]
        .iter()
        .any(|brokers| brokers.contains(&replica.broker));
    replica.fault == ReplicaFault::ShortLog && outcome.gone.is_empty() && !has_standing
}
