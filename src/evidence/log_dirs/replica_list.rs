//! The partition directories of a cluster, as the rows of a table.

use super::{DirSuffix, LogDir, PartitionDir};
use crate::base::ids::Timestamp;
use crate::base::sort::sort_by;
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::model::{Replica, ReplicaState};
use std::sync::Arc;

impl Cluster {
    /// Every partition directory that is here, by topic, partition and broker.
    pub(crate) fn list_replicas(&self) -> Vec<Replica> {
        let best = self.best_node();
        let image = best.has_records().then(|| best.state().image());

        let mut replicas = Vec::new();
        for node in &self.nodes {
            for (disk, dir) in node.partition_dirs() {
                replicas.push(describe_replica(node, disk, dir, image));
            }
        }
        sort_by(&mut replicas, |a, b| {
            (&a.topic, a.partition, a.broker).cmp(&(&b.topic, b.partition, b.broker))
        });
        replicas
    }
}

fn describe_replica(
    node: &Node,
    disk: &LogDir,
    dir: &PartitionDir,
    image: Option<&Image>,
) -> Replica {
    let broker = node.id().map(|id| id.0);
    let log = dir.summary_of_all_segments(disk);
    let log = log.as_deref();

    // The checkpoints have only names, so they are not about a directory that was renamed.
    let saved = match dir.suffix {
        None => disk.checkpoints.get(dir.topic(), dir.partition),
        Some(_) => Default::default(),
    };
    Replica {
        topic: dir.topic().to_owned(),
        partition: dir.partition,
        topic_id: dir.valid_topic_id(),
        broker,
        log_dir: Arc::clone(&disk.path),
        dir_name: Arc::from(&*dir.name),
        state: find_state(dir, broker, image),
        size_bytes: log.and_then(|log| log.size_bytes),
        leftover_bytes: dir.leftover_bytes.or(log.map(|_| 0)),
        is_unreadable: dir.loaded_summary().is_none() && !dir.is_link(),
        start_offset: log.map(|log| log.start_offset).max(saved.log_start),
        end_offset: log.map(|log| log.end_after_corrupt_batch.unwrap_or(log.end_offset)),
        high_watermark: saved.high_watermark,
        last_write: log.and_then(|log| log.max_timestamp).filter(|ms| *ms >= 0).map(Timestamp),
    }
}

fn find_state(
    dir: &PartitionDir,
    broker: Option<i32>,
    image: Option<&Image>,
) -> Option<ReplicaState> {
    match dir.suffix {
        Some(DirSuffix::Future) => return Some(ReplicaState::Future),
        Some(DirSuffix::Stray) => return Some(ReplicaState::Stray),
        Some(DirSuffix::Delete) => return Some(ReplicaState::Deleted),
        None => {}
    }

    let broker = broker?;
    let image = image?;
    let topic = image.topics().by_id(dir.valid_topic_id()?);
    let Some(partition) = topic.and_then(|topic| topic.partition(dir.partition)) else {
        return Some(ReplicaState::Unassigned);
    };

    let view = image.partition_view(partition);
    Some(if partition.leader().0 == broker {
        ReplicaState::Leader
    } else if view.isr.iter().any(|id| id == broker) {
        ReplicaState::InSync
    } else if view.replicas.iter().any(|id| id == broker) {
        ReplicaState::OutOfSync
    } else {
        ReplicaState::Unassigned
    })
}
