//! What the age of a disk means for one partition on it.

use super::{PartitionKey, Replica};
use crate::base::ids::Offset;
use crate::evidence::disk_age::disks_behind_replicas;
use crate::evidence::inventory::{Backup, Inventory};
use crate::evidence::log_dirs::LogDir;
use itertools::Itertools as _;

/// An old disk agrees with its own checkpoint. So if it has the only in-sync replica, nothing shows
/// where the partition ended.
pub(super) fn doubt_only_replica(inventory: &Inventory<'_>, replicas: &mut [Replica<'_>]) {
    let in_sync = replicas.iter_mut().filter(|replica| replica.is_in_sync);
    let Ok(replica) = in_sync.exactly_one() else { return };
    let Some(copy) = &mut replica.copy else { return };

    let broker = &inventory.brokers[&copy.broker];
    if disks_behind_replicas(inventory, broker).contains(&copy.disk.path) {
        copy.is_outdated = true;
        replica.high_watermark = None;
    }
}

/// Takes from the backups of each broker how far its replica once went.
pub(super) fn add_newer_backups<'a>(
    inventory: &Inventory<'a>,
    key: PartitionKey<'_>,
    replicas: &mut [Replica<'a>],
) {
    let copies = replicas.iter().filter_map(|replica| replica.copy.as_ref());
    let epochs = copies.map(|copy| copy.last_epoch.max(copy.dir.proven_leader_epoch()));
    let current_epoch = epochs.max().flatten();
    let is_replicated = replicas.len() > 1;

    for replica in replicas.iter_mut().filter(|replica| !replica.is_unknown()) {
        let Some(broker) = inventory.brokers.get(&replica.broker) else { continue };
        let mut known_end = replica.copy.as_ref().map_or(Offset(0), |copy| copy.end);
        for &Backup { disk, has_messages } in &broker.backups {
            let Some(dir) = disk.find_replica(key.topic, key.topic_id, key.partition) else {
                continue;
            };
            // A later leader may have truncated what an older backup has.
            let Some(log) = dir.loaded_summary().filter(|log| log.last_epoch >= current_epoch)
            else {
                continue;
            };

            let mut committed_end = log.end_offset;
            if is_replicated {
                committed_end = committed_end.min(high_watermark(disk, key));
            }
            if committed_end > known_end {
                known_end = committed_end;
                replica.high_watermark = replica.high_watermark.max(Some(committed_end));
                replica.newer_backup = has_messages.then_some(disk);
            }
        }

        // Otherwise its own files explain why it is shorter.
        if let Some(copy) = &mut replica.copy
            && known_end > copy.end
            && !copy.has_damaged_end()
        {
            copy.is_outdated = true;
        }
    }
}

fn high_watermark(disk: &LogDir, key: PartitionKey<'_>) -> Offset {
    key.checkpointed_on(disk).high_watermark.unwrap_or_default()
}
