//! What a start does to each partition.
//!
//! After a cold start, which replica leads is a race, and the others truncate to match it. So a
//! start is safe only if every replica that could lead has every committed message that exists.

mod election;
pub(super) mod exposed_topics;
mod incomplete_replica;
mod quorum_times;
mod tails;
mod truncation;
pub(super) mod unclean_setting;

pub use incomplete_replica::{IncompleteReplica, ReplicaFault, ReplicaRecovery};
pub use tails::ExposedTail;

use super::{MessageLoss, Scenario};
use crate::base::ids::Uuid;
use crate::base::offset_set::OffsetSet;
use crate::base::sort::{sort_by, sorted_by_key};
use crate::evidence::inventory::Inventory;
use crate::evidence::log_dirs::{
    DamageKind, DirSuffix, METADATA_TOPIC, SegmentDamage, TopicIdFile,
};
use crate::evidence::partition_assessment::{PartitionAssessment, ReplicaCopy};
use crate::evidence::{Assumed, Cluster, NodeIndex};
use crate::image::{Image, Partition, State, Topic};
use election::LeaderElection;
use rayon::prelude::*;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A partition of which a replica lacks something.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PartitionOutcome {
    /// The name of its topic.
    pub topic: String,
    /// The id of its topic.
    pub topic_id: Uuid,
    /// Its number.
    pub partition: i32,
    /// The brokers that can become its leader.
    pub possible_leaders: Vec<i32>,
    /// The committed offsets that no disk has, each range as its first and last offset. Empty if a
    /// replica that is not here may have them.
    pub gone: OffsetSet,
    /// The committed offsets that a disk has now, and that are lost if the worst replica leads.
    pub at_risk: OffsetSet,
    /// False if further messages may be gone, and no file shows how many.
    pub is_end_known: bool,
    /// The replicas that lack something. Never empty.
    pub replicas: Vec<IncompleteReplica>,
    /// The brokers whose replica has every committed message that exists, each with its directory.
    /// The one with the latest leader epoch comes first.
    #[serde(skip)]
    pub complete_replicas: Vec<(i32, PathBuf)>,
    /// The `-delete` directories with endangered messages that no other directory has, each with
    /// its node.
    #[serde(skip)]
    pub last_copies: Vec<(NodeIndex, PathBuf)>,
}

impl PartitionOutcome {
    /// `orders-0`.
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    /// Whether it has complete replicas, but only on brokers that are down. A running replica
    /// cannot have caught up with those since it was copied.
    pub(crate) fn is_complete_only_on_fenced(&self, image: &Image) -> bool {
        let brokers = image.cluster().brokers();
        let mut holders = self.complete_replicas.iter().map(|(id, _)| brokers.get(id));
        !self.complete_replicas.is_empty() && holders.all(|it| it.is_none_or(|it| it.fenced))
    }

    pub(super) fn message_loss(&self) -> Option<MessageLoss> {
        if self.gone.is_empty() && self.at_risk.is_empty() && self.is_end_known {
            return None;
        }
        Some(MessageLoss {
            topic: self.topic.clone(),
            partition: self.name(),
            gone: self.gone.clone(),
            at_risk: self.at_risk.clone(),
            is_end_known: self.is_end_known,
            is_certain: self.replicas.iter().any(IncompleteReplica::is_certain_loss),
        })
    }
}

/// What a start does to the partitions on the disks that are here.
#[derive(Default)]
pub(super) struct PartitionPredictions {
    /// Those with an incomplete replica, by topic and number.
    pub(super) incomplete: Vec<PartitionOutcome>,
    pub(super) assumptions: Vec<Assumed>,
    /// Whether there is a replica of which the files show neither the messages nor their loss.
    pub(super) has_unseen_replica: bool,
    pub(super) tails: Vec<ExposedTail>,
}

pub(super) fn predict_partitions(
    cluster: &Cluster,
    inventory: &Inventory<'_>,
    rival_states: &[State],
    scenario: &Scenario<'_>,
) -> PartitionPredictions {
    let image = inventory.image;
    let brokers = inventory.brokers.values().filter(|broker| broker.shows_replicas());
    let shown: BTreeSet<i32> = brokers.map(|broker| broker.id).collect();
    if shown.is_empty() {
        let has_unseen_replica = image.topics().iter().any(|topic| !topic.partitions().is_empty());
        return PartitionPredictions { has_unseen_replica, ..PartitionPredictions::default() };
    }

    let election = LeaderElection::new(cluster, inventory, rival_states, scenario);
    // A topic named like the metadata log never gets its directory.
    let topics: Vec<_> =
        image.topics().iter().filter(|topic| **topic.name() != *METADATA_TOPIC).collect();
    let by_topic = topics.into_par_iter().map(|topic| {
        let mut found = PartitionPredictions::default();
        let mut uneven = Vec::new();
        for partition in topic.partitions() {
            if image.partition_view(partition).replicas.iter().any(|id| shown.contains(&id)) {
                let start = PartitionStart::new(inventory, &election, scenario, topic, partition);
                found.has_unseen_replica |= start.has_unknown_replica();
                uneven.extend(start.find_uneven_ends(&election, topic, partition));
                found.incomplete.extend(start.predict(topic, &mut found.assumptions));
            } else {
                found.has_unseen_replica = true;
            }
        }
        (found, uneven)
    });

    let mut all = PartitionPredictions::default();
    let mut all_uneven = Vec::new();
    for (found, uneven) in by_topic.collect::<Vec<_>>() {
        all_uneven.extend(uneven);
        all.incomplete.extend(found.incomplete);
        all.assumptions.extend(found.assumptions);
        all.has_unseen_replica |= found.has_unseen_replica;
    }
    sort_by(&mut all.incomplete, |a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));

    let history = scenario.history.unwrap_or(image.log());
    all.tails = tails::find_exposed_tails(all_uneven, history, image);
    all
}

/// One partition as its brokers start.
struct PartitionStart<'a> {
    inventory: &'a Inventory<'a>,
    scenario: &'a Scenario<'a>,
    /// Its topic id and number.
    id: (Uuid, i32),
    assessment: PartitionAssessment<'a>,
    /// The committed offsets that are on some disk.
    existing: OffsetSet,
    possible_leaders: Vec<i32>,
    /// See [`LeaderElection::awaiting_election`].
    awaiting_election: Vec<i32>,
    /// Its leader where the metadata ends.
    leader: Option<i32>,
}

impl<'a> PartitionStart<'a> {
    fn new(
        inventory: &'a Inventory<'a>,
        election: &LeaderElection<'_>,
        scenario: &'a Scenario<'a>,
        topic: &Topic,
        partition: &Partition,
    ) -> Self {
        let assessment = inventory.assess(topic.name(), topic.id(), partition.id());
        Self {
            inventory,
            scenario,
            id: (topic.id(), partition.id()),
            existing: assessment.existing(),
            assessment,
            possible_leaders: election.possible_leaders(topic, partition),
            awaiting_election: election.awaiting_election(partition),
            leader: (!partition.is_offline()).then(|| partition.leader().0),
        }
    }

    /// `None` if no replica lacks anything. Adds what that answer assumes to `assumptions`.
    fn predict(self, topic: &Topic, assumptions: &mut Vec<Assumed>) -> Option<PartitionOutcome> {
        let (topic_id, partition) = self.id;
        let mut replicas = Vec::new();
        for replica in &self.assessment.replicas {
            if let Some(copy) = &replica.copy {
                assumptions.extend_from_slice(&copy.assumptions);
            }
            if let Some(assumption) = self.explain_new_replica(replica) {
                assumptions
                    .push(Assumed::new(assumption, self.replica_path(topic, replica.broker)));
                continue;
            }

            let Some(incomplete) = self.find_incomplete(replica) else { continue };
            if let Some(doubt) = incomplete.doubt {
                let path = incomplete.path.clone();
                let path = path.unwrap_or_else(|| self.replica_path(topic, replica.broker));
                assumptions.push(Assumed::new(doubt, path).covering(incomplete.lacks.clone()));
            }
            replicas.push(incomplete);
        }
        if replicas.is_empty() {
            return None;
        }

        let may_be_elsewhere = self.has_unknown_in_sync_replica();
        let endangered = replicas.iter().flat_map(|replica| replica.endangers.ranges());
        // After an unclean election, an old replica has other messages at the same offsets.
        let complete = sorted_by_key(self.complete_copies(), |it| Reverse(it.last_epoch));
        let complete = complete.iter().map(|copy| (copy.broker, copy.path())).collect();
        Some(PartitionOutcome {
            topic: topic.name().to_string(),
            topic_id,
            partition,
            gone: if may_be_elsewhere { OffsetSet::default() } else { self.assessment.gone() },
            at_risk: endangered.cloned().collect(),
            is_end_known: self.assessment.is_end_known,
            last_copies: self.find_last_copies(&replicas),
            replicas,
            complete_replicas: complete,
            possible_leaders: self.possible_leaders,
        })
    }

    // Kafka: LogManager.loadLog schedules a -delete directory for deletion, whatever it holds.
    fn find_last_copies(&self, replicas: &[IncompleteReplica]) -> Vec<(NodeIndex, PathBuf)> {
        let (mut deleted, kept): (Vec<_>, Vec<_>) =
            self.assessment.copies().partition(|copy| copy.dir.suffix == Some(DirSuffix::Delete));

        let harmful = replicas.iter().filter(|replica| replica.makes_start_unsafe());
        let mut only_in_deleted: OffsetSet =
            harmful.flat_map(|replica| replica.endangers.ranges()).cloned().collect();
        for copy in kept {
            only_in_deleted = only_in_deleted.without(&copy.holds);
        }

        deleted.retain(|copy| !copy.holds.intersection(&only_in_deleted).is_empty());
        deleted.iter().map(|copy| (copy.node, copy.path())).collect()
    }

    /// Where a replica without a directory would be on its broker's first disk.
    fn replica_path(&self, topic: &Topic, broker: i32) -> PathBuf {
        let name = format!("{}-{}", topic.name(), self.id.1);
        self.inventory.brokers[&broker].node.path().join(name)
    }

    fn has_unknown_replica(&self) -> bool {
        self.assessment.replicas.iter().any(|replica| replica.is_unknown())
    }

    fn has_unknown_in_sync_replica(&self) -> bool {
        self.assessment.replicas.iter().any(|replica| replica.is_in_sync && replica.is_unknown())
    }

    fn complete_copies(&self) -> impl Iterator<Item = &ReplicaCopy<'_>> {
        let copies = self.assessment.replicas.iter().filter_map(|replica| replica.copy.as_ref());
        copies.filter(|copy| self.existing.without(&offsets_after_start(copy)).is_empty())
    }
}

/// What a directory still serves after its broker has opened it as a replica.
pub fn offsets_after_start(copy: &ReplicaCopy<'_>) -> OffsetSet {
    // The broker renames it to -stray, and begins an empty one.
    if copy.dir.topic_id == TopicIdFile::Missing {
        return OffsetSet::default();
    }

    // Kafka: LogLoader.recoverLog deletes all segments of a log that ends before its start.
    if copy.has_wrong_log_start {
        return OffsetSet::default();
    }

    let mut offsets = copy.holds.clone();
    // Kafka: LogLoader.recoverLog cuts the segment at the damage, and deletes all later ones.
    if let Some(damage) = first_recovered_damage(copy) {
        offsets = offsets.below(damage.offsets.start);
    }
    if let Some(end) = copy.expires_early_below {
        offsets = offsets.at_or_above(end);
    }
    offsets
}

/// The first invalid bytes that Kafka finds at a start. It only looks after a crash, and only in
/// the segments from the recovery point on.
fn first_recovered_damage<'a>(copy: &ReplicaCopy<'a>) -> Option<&'a SegmentDamage> {
    if copy.disk.has_clean_shutdown_file || copy.disk.is_locked {
        return None;
    }
    let recovery_point = copy.checkpointed.recovery_point.unwrap_or_default();
    let (newest, _) = copy.summary.newest_segment_base_and_size?;
    copy.summary.damage.iter().find(|damage| {
        let is_recovered =
            damage.segment >= recovery_point.min(newest) || damage.offsets.end > recovery_point;
        is_recovered && damage.kind != DamageKind::Missing
    })
}
