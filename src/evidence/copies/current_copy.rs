//! Which copy of each node a start would run on. The order of their names decides nothing.

use crate::base::ids::{NodeId, Offset};
use crate::evidence::{Cluster, Node, NodeIndex};
use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;

/// Decides between two copies of a node with equal metadata. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct TwinRank {
    is_in_log_dirs: bool,
    disk_count: usize,
    /// A copy of only the metadata would hide the partitions of the other.
    has_messages: bool,
    /// If nothing shows which one Kafka uses, the one that would lose more is judged.
    dirs_and_bytes: Reverse<(usize, u64)>,
    damage_count: usize,
}

impl TwinRank {
    fn new(node: &Node) -> Self {
        let mut dirs = 0;
        let mut bytes = 0u64;
        let mut damage_count = 0;
        for (_, dir) in node.partition_dirs() {
            if dir.suffix.is_none() && dir.valid_topic_id().is_some() {
                dirs += 1;
            }
            if let Some(summary) = dir.loaded_summary() {
                bytes = bytes.saturating_add(summary.size_bytes.unwrap_or(0));
                damage_count += summary.damage.len();
            }
        }
        Self {
            is_in_log_dirs: node.has_configured_name(),
            disk_count: node.log_dirs.len(),
            has_messages: node.partition_dirs().any(|(_, dir)| dir.may_have_messages()),
            dirs_and_bytes: Reverse((dirs, bytes)),
            damage_count,
        }
    }
}

impl Cluster {
    /// The nodes that a start would run: one copy of each, and no single files.
    pub fn one_copy_per_node(&self) -> Vec<NodeIndex> {
        let mut by_id: BTreeMap<Option<NodeId>, NodeIndex> = BTreeMap::new();
        for (index, node) in self.nodes.iter().enumerate() {
            if node.metadata_dir().is_none() || self.outdated_bundles.contains(&index) {
                continue;
            }
            let chosen = by_id.entry(node.id()).or_insert(index);
            if *chosen != index && self.compare_copies(index, *chosen).is_gt() {
                *chosen = index;
            }
        }

        // Beside known nodes, a copy without an identity is most likely a backup of one of them.
        if by_id.len() > 1 {
            by_id.remove(&None);
        }
        by_id.into_values().collect()
    }

    /// Of two copies of a node, the greater is the one to judge.
    fn compare_copies(&self, one: NodeIndex, other: NodeIndex) -> Ordering {
        let best = self.best_node();
        let metadata_rank = |index: NodeIndex| {
            let node = &self.nodes[index];
            let agrees = self.agrees_with_best(index);
            let equals_best = agrees && node.log_end() == best.log_end() && !self.is_damaged(index);
            (index == self.best_node_index || equals_best, agrees, node.log_end())
        };

        metadata_rank(one)
            .cmp(&metadata_rank(other))
            .then_with(|| TwinRank::new(&self.nodes[one]).cmp(&TwinRank::new(&self.nodes[other])))
            .then((one == self.best_node_index).cmp(&(other == self.best_node_index)))
    }

    /// Whether a copy is from an earlier time than its node is known to have reached. Only its own
    /// metadata then says which partitions it should have.
    pub(crate) fn is_older_copy(&self, index: NodeIndex) -> bool {
        let node = &self.nodes[index];
        if index == self.best_node_index || !node.has_records() || node.id().is_none() {
            return false;
        }

        let mut others = self.nodes.iter().filter(|other| other.id() == node.id());
        self.outdated_bundles.contains(&index)
            || others.any(|other| {
                other.log_end() > node.log_end() && other.partition_dirs().next().is_some()
            })
    }

    pub(super) fn find_outdated_bundles(&self) -> Vec<NodeIndex> {
        let mut indexes: Vec<NodeIndex> = self.node_indexes().collect();
        indexes.retain(|&index| {
            index != self.best_node_index
                && self.agrees_with_best(index)
                && self.has_registered_since_bundled(&self.nodes[index])
        });
        indexes
    }

    /// A node that was restored from a backup is bundled after its last registration.
    fn has_registered_since_bundled(&self, node: &Node) -> bool {
        let (Some(bundled_at), Some(id)) = (node.bundled_at, node.id()) else { return false };

        // What an earlier bundle or the same one has is not newer, whatever the clocks say.
        if self.best_node().bundled_at.is_some_and(|best| best <= bundled_at) {
            return false;
        }

        let image = self.best_node().state().image();
        let log = image.log();
        let (_, end) = node.log_end();

        // A broker epoch is the offset of the registration, even if a snapshot has replaced that.
        let broker = image.cluster().brokers().get(&id.0).map(|broker| Offset(broker.epoch));
        let controller = image.cluster().controllers().get(&id.0);
        let origin = controller.and_then(|controller| log.origin(controller.registration));
        let controller = origin.filter(|origin| !origin.in_snapshot).map(|origin| origin.offset);

        let Some(offset) = broker.max(controller).filter(|offset| *offset >= end) else {
            return false;
        };
        log.trusted_batch_at(offset).is_some_and(|batch| batch.header.max_timestamp > bundled_at)
    }
}
