//! The partitions that a broker was still creating when it was killed or copied.
// Kafka: LogManager.getOrCreateLog makes the directory when the broker applies the record, and
// UnifiedLog writes partition.metadata later.

use crate::base::ids::{Timestamp, Uuid};
use crate::evidence::{Node, RunState, state_changing_records};
use crate::image::DecodedRecord;
use crate::kafka::timing::MAX_PARTITION_CREATION_MS;
use crate::record::MetadataRecord;
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

/// Partitions without messages, whose directory a broker has not completed.
#[derive(Debug, Default)]
pub(crate) struct NewPartitions {
    by_id: HashSet<(Uuid, i32)>,
    by_name: BTreeSet<(Arc<str>, i32)>,
}

impl NewPartitions {
    /// Those that the last seconds of the newest log created. `peers` are all nodes of the cluster.
    pub(super) fn find(node: &Node, peers: &[&Node]) -> Self {
        let mut found = Self::default();
        // A disk without any partition may have been wiped or replaced.
        if node.partition_dirs().next().is_none() || node.run_state() != RunState::KilledOrCopied {
            return found;
        }
        let Some(newest) = peers.iter().max_by_key(|peer| peer.log_end()) else { return found };

        for (topic_id, partition) in recently_created(newest) {
            let Some(topic) = newest.state().image().topics().by_id(topic_id) else { continue };
            let name = topic.name();
            let mut dirs = node.log_dirs.iter().flat_map(|disk| disk.dirs_named(name, partition));
            if dirs.all(|dir| dir.valid_topic_id().is_none())
                && !peers.iter().any(|peer| shows_messages(peer, name, partition))
            {
                found.by_id.insert((topic_id, partition));
                found.by_name.insert((Arc::clone(name), partition));
            }
        }
        found
    }

    pub(super) fn contains(&self, topic_id: Uuid, partition: i32) -> bool {
        self.by_id.contains(&(topic_id, partition))
    }

    pub(crate) fn contains_name(&self, topic: &str, partition: i32) -> bool {
        self.by_name.contains(&(Arc::<str>::from(topic), partition))
    }
}

fn recently_created(node: &Node) -> Vec<(Uuid, i32)> {
    let Some(end) = node.last_record_time() else { return Vec::new() };
    let since = Timestamp(end.0.saturating_sub(MAX_PARTITION_CREATION_MS));
    let headers = node.log.applicable_batches().rev().map(|batch| batch.header);
    let Some(first) = headers.take_while(|header| header.max_timestamp >= since).last() else {
        return Vec::new();
    };

    let mut created = Vec::new();
    for record in state_changing_records(&node.log, first.base_offset) {
        let decoded = DecodedRecord::decode(&node.log, &record);
        if let Some(MetadataRecord::Partition(new)) = decoded.record_ignoring_trailing_bytes() {
            created.push((new.topic_id, new.partition_id));
        }
    }
    created
}

/// Whether a directory or a checkpoint of the node shows that the partition has had messages.
fn shows_messages(node: &Node, topic: &str, partition: i32) -> bool {
    node.log_dirs.iter().any(|disk| {
        disk.dirs_named(topic, partition).iter().any(|dir| dir.may_have_messages())
            || disk.checkpoints.get(topic, partition).reached().is_some_and(|offset| offset.0 > 0)
    })
}
