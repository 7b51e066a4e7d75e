//! Which copy of each node a start would run on. The order of their names decides nothing.

use crate::base::ids::{NodeId, Offset};
use crate::evidence::log_dirs::{LogDir, registered_dirs};
use crate::evidence::{Cluster, LogEnd, Node, NodeIndex};
use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;

/// What the files show of whether Kafka would start on a copy. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    may_be_used: bool,
    has_best_metadata: bool,
    agrees_with_best: bool,
    log_end: LogEnd,
    is_in_log_dirs: bool,
    disk_count: usize,
    /// A copy of only the metadata would hide the partitions of the other.
    has_messages: bool,
}

/// The number of partitions that a node has, and their size in bytes.
fn partitions_and_bytes(node: &Node) -> (usize, u64) {
    let mut dirs = 0;
    let mut bytes = 0u64;
    for (_, dir) in node.partition_dirs() {
        if dir.suffix.is_none() && dir.valid_topic_id().is_some() {
            dirs += 1;
        }
        if let Some(summary) = dir.loaded_summary() {
            bytes = bytes.saturating_add(summary.size_bytes.unwrap_or(0));
        }
    }
    (dirs, bytes)
}

fn configured_listeners(node: &Node) -> Option<&str> {
    let config = node.config.as_ref()?;
    config.get("advertised.listeners").or_else(|| config.get("listeners"))
}

impl Cluster {
    /// The nodes that a start would run: one copy of each, and no single files.
    pub fn one_copy_per_node(&self) -> Vec<NodeIndex> {
        let mut by_id: BTreeMap<Option<NodeId>, NodeIndex> = BTreeMap::new();
        for (index, node) in self.nodes.iter().enumerate() {
            if node.is_loose() || self.outdated_bundles.contains(&index) {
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

    /// The log directories with partitions in the copies that a start would not run.
    pub(crate) fn unused_data_disks(&self) -> Vec<&LogDir> {
        let current = self.one_copy_per_node();
        let unused = self.node_indexes().filter(|index| !current.contains(index));
        let disks = unused.flat_map(|index| &self.nodes[index].log_dirs);
        disks.filter(|disk| !disk.partitions.is_empty()).collect()
    }

    /// Whether copies were given that may have messages, and that no assessment has searched.
    pub(crate) fn has_unsearched_copies(&self) -> bool {
        self.superseded_copy_count > 0
            || self.nodes.iter().any(|node| !node.unconfigured_dirs.is_empty())
            || !self.unused_data_disks().is_empty()
    }

    /// Of two copies of a node, the greater is the one to judge. Until both have been judged, the
    /// smaller of two with an equal claim is taken for the worse.
    fn compare_copies(&self, one: NodeIndex, other: NodeIndex) -> Ordering {
        let rank = |index: NodeIndex| {
            (
                self.claim(index),
                self.preferred_copies.contains(&index),
                Reverse(partitions_and_bytes(&self.nodes[index])),
                index == self.best_node_index,
            )
        };
        rank(one).cmp(&rank(other))
    }

    /// The other copies of a node with messages on which Kafka could just as well be started.
    pub(crate) fn copies_with_equal_claim(&self, index: NodeIndex) -> Vec<NodeIndex> {
        let id = self.nodes[index].id();
        let mut others: Vec<NodeIndex> = self.node_indexes().collect();
        others.retain(|&other| {
            if other == index || self.nodes[other].id() != id {
                return false;
            }
            let claim = self.claim(other);
            claim.has_messages
                && claim == self.claim(index)
                && !self.outdated_bundles.contains(&other)
        });
        others
    }

    fn claim(&self, index: NodeIndex) -> Claim {
        let node = &self.nodes[index];
        let agrees_with_best = self.agrees_with_best(index);
        let equals_best = agrees_with_best
            && node.log_end() == self.best_node().log_end()
            && !self.is_damaged(index);
        Claim {
            may_be_used: !self.unused_copies.contains(&index) && !self.has_taken_id(index),
            has_best_metadata: index == self.best_node_index || equals_best,
            agrees_with_best,
            log_end: node.log_end(),
            is_in_log_dirs: node.has_configured_name(),
            disk_count: node.log_dirs.len(),
            has_messages: node.partition_dirs().any(|(_, dir)| dir.may_have_messages()),
        }
    }

    /// Whether a node is a second broker with the ID of a registered one that is also here. It has
    /// other listeners and another disk, and was still fetching the log after that registration.
    pub(crate) fn has_taken_id(&self, index: NodeIndex) -> bool {
        let node = &self.nodes[index];
        let Some(id) = node.id() else { return false };
        let Some(listeners) = configured_listeners(node) else { return false };
        let mut namesakes = self.nodes.iter().filter(|other| {
            other.id() == Some(id) && configured_listeners(other).is_some_and(|it| it != listeners)
        });

        namesakes.any(|other| {
            let image = self.best_node().state().image();
            let Some(broker) = image.cluster().brokers().get(&id.0) else { return false };
            let registered = registered_dirs(image, id.0);
            let is_registered = |node: &Node| {
                let mut ids = node.log_dirs.iter().filter_map(LogDir::directory_id);
                ids.any(|directory| registered.contains(&directory))
            };
            // A broker epoch is the offset of the registration.
            let (_, end) = node.log_end();
            is_registered(other) && !is_registered(node) && end > Offset(broker.epoch)
        })
    }

    /// Whether a copy is from an earlier time than its node is known to have reached. Only its own
    /// metadata then says which partitions it should have.
    pub(crate) fn is_older_copy(&self, index: NodeIndex) -> bool {
        let node = &self.nodes[index];
        if index == self.best_node_index || !node.has_records() || node.id().is_none() {
            return false;
        }

        let others = self.node_indexes().filter(|other| !self.unused_copies.contains(other));
        let mut others = others.map(|it| &self.nodes[it]).filter(|other| other.id() == node.id());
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
                && self.has_run_since_bundled(&self.nodes[index])
        });
        indexes
    }

    /// A node that was restored from a backup is bundled after its last registration or election.
    fn has_run_since_bundled(&self, node: &Node) -> bool {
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

        let won = image.quorum().leader_history().iter().rfind(|election| election.leader == id);
        let election = won.and_then(|it| log.origin(it.record)).map(|origin| origin.offset);

        let Some(offset) = broker.max(controller).max(election).filter(|offset| *offset >= end)
        else {
            return false;
        };
        log.trusted_batch_at(offset).is_some_and(|batch| batch.header.max_timestamp > bundled_at)
    }
}
