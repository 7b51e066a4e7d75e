//! Finds partition directories with leader epochs or producer ids that the metadata has not given
//! out yet. Kafka then gives them out again.
// Checked with Kafka 4.4.0: brokers acknowledge the messages of a reused producer id, and drop them
// as duplicates.

use crate::base::ids::{Epoch, Timestamp};
use crate::evidence::inventory::Inventory;
use crate::evidence::log_dirs::{PartitionDir, PartitionSummary, missing_records_error};
use crate::evidence::{Cluster, NodeIndex, RunState};
use crate::image::Image;
use crate::kafka::timing::MAX_PRODUCER_CLOCK_SKEW_MS;
use std::path::PathBuf;

/// The partition directories of one node that are newer than the metadata.
#[derive(Clone, Debug)]
pub struct DataAhead {
    /// The node that has them.
    pub node: NodeIndex,
    /// How many they are.
    pub count: usize,
    /// The first of them.
    pub path: PathBuf,
    /// What that one has.
    pub unknown: UnknownNumber,
}

/// A number that a partition has, and that the controller has not given out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnknownNumber {
    /// A leader epoch.
    LeaderEpoch {
        /// In the partition's list of epochs.
        found: Epoch,
        /// In the metadata.
        current: Epoch,
    },
    /// A producer id.
    ProducerId {
        /// In its batches or its producer snapshot.
        found: i64,
        /// The first one that the controller will give out.
        next: i64,
    },
}

pub(in crate::predict) fn find_data_ahead(
    cluster: &Cluster,
    inventory: &Inventory<'_>,
) -> Vec<DataAhead> {
    // An absent voter may have newer records. And if records are known to be missing, that is the
    // better description of the same loss.
    let lacks_records = missing_records_error(cluster.best_node().state()).is_some();
    // The best copy lags behind one that is damaged, and whose records may explain the partitions.
    let is_behind_another_copy = cluster.node_indexes().any(|node| {
        cluster.agrees_with_best(node)
            && cluster.nodes[node].log_end() > cluster.best_node().log_end()
    });
    if !cluster.absent_voters().is_empty() || lacks_records || is_behind_another_copy {
        return Vec::new();
    }

    let mut all = Vec::new();
    for broker in inventory.brokers.values() {
        // Such a broker follows other metadata than the copy that was read.
        if broker.run_state == RunState::Running || !cluster.agrees_with_best(broker.index) {
            continue;
        }
        let mut ahead = broker.node.partition_dirs().filter_map(|(disk, dir)| {
            let unknown = find_unknown_number(dir, inventory.image)?;
            if inventory.is_misplaced(dir) {
                return None;
            }
            Some((disk.path.join(&*dir.name), unknown))
        });
        if let Some((path, unknown)) = ahead.next() {
            all.push(DataAhead { node: broker.index, count: ahead.count() + 1, path, unknown });
        }
    }
    all
}

/// The time of the newest message, if that is long after the metadata ends. The active controller
/// writes twice a second, so either the metadata is old, or a producer's clock is wrong.
pub(crate) fn find_later_message<'a>(
    summaries: impl Iterator<Item = &'a PartitionSummary>,
    metadata_end: Timestamp,
) -> Option<Timestamp> {
    let newest = summaries.filter_map(|summary| summary.max_timestamp).max()?;
    if newest <= metadata_end.0.saturating_add(MAX_PRODUCER_CLOCK_SKEW_MS) {
        return None;
    }
    Some(Timestamp(newest))
}

fn find_unknown_number(dir: &PartitionDir, image: &Image) -> Option<UnknownNumber> {
    if dir.suffix.is_some() {
        return None;
    }
    let partition = image.topics().by_id(dir.valid_topic_id()?)?.partition(dir.partition)?;

    let current = partition.leader_epoch();
    if let Some(found) = dir.proven_leader_epoch()
        && found > current
    {
        return Some(UnknownNumber::LeaderEpoch { found, current });
    }

    let found = dir.loaded_summary()?.max_producer_id?;
    let next = image.next_producer_id().map_or(0, |(next, _)| next);
    (found >= next).then_some(UnknownNumber::ProducerId { found, next })
}
