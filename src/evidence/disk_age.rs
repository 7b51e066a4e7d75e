//! Finds disks that are older than the cluster knows their broker to be, as after a restore.

use super::Node;
use super::log_dirs::LogDir;
use crate::base::ids::Offset;
use crate::image::{Broker, Image};
use crate::log::Log;
use itertools::Itertools as _;

const MINUTE_MS: i64 = 60_000;
/// Far more than `broker.session.timeout.ms`, after which a dead broker is fenced.
const MAX_FENCING_DELAY_MS: i64 = 2 * MINUTE_MS;
/// The nodes of a running cluster are copied one after the other, but hardly further apart.
const MAX_COPY_SPREAD_MS: i64 = 60 * MINUTE_MS;

/// Whether a broker went on serving after the moment that a disk is from.
pub(super) fn is_outdated(node: &Node, disk: &LogDir, broker: &Broker, image: &Image) -> bool {
    // A start that failed early registers the broker, and leaves the disk as it was.
    let has_served = !broker.fenced
        || broker.in_controlled_shutdown
        || broker.fenced_change_record != broker.registration;
    if !has_served || disk.partitions.is_empty() {
        return false;
    }

    // Kafka: LogManager deletes the marker when it loads the disk.
    if let Some(epoch @ 0..) = disk.clean_shutdown_broker_epoch {
        return epoch < broker.epoch;
    }

    // Otherwise the age of the node's metadata is that of the disk, unless the log was damaged, or
    // was restored without the partitions.
    let (_, end) = node.log_end();
    let is_behind = node.has_records() && end <= image.provenance().offset;
    if !is_behind
        || node.log.find_record_loss_defect().is_some()
        || has_partition_newer_than(disk, node.state().image())
    {
        return false;
    }

    // Kafka: BrokerHeartbeatManager unfences a broker once it has its own registration, whose
    // offset is the broker epoch.
    let lacks_registration = end.0 <= broker.epoch;
    lacks_registration || (was_up_long_after(end, broker, image) && !has_later_messages(disk, node))
}

/// Whether the controllers heard from a broker long after they wrote an offset.
fn was_up_long_after(offset: Offset, broker: &Broker, image: &Image) -> bool {
    let log = image.log();
    if !broker.fenced {
        return uptime_ms(log, offset, image.provenance().offset) > MAX_COPY_SPREAD_MS;
    }
    // A snapshot does not show when the broker was fenced.
    let fencing = log.origin(broker.fenced_change_record).filter(|origin| !origin.in_snapshot);
    fencing.is_some_and(|fencing| uptime_ms(log, offset, fencing.offset) > MAX_FENCING_DELAY_MS)
}

/// For how long a controller was active between two offsets. A new one gives every broker a new
/// session, so the time before an election does not count.
fn uptime_ms(log: &Log, from: Offset, to: Offset) -> i64 {
    let headers = log.applicable_batches().rev().map(|batch| batch.header);
    let between = headers
        .skip_while(|header| header.base_offset > to)
        .take_while(|header| header.base_offset >= from);

    let mut total = 0i64;
    for (later, earlier) in between.tuple_windows() {
        if later.epoch == earlier.epoch {
            total = total.saturating_add(later.max_timestamp.millis_since(earlier.max_timestamp));
        }
    }
    total
}

/// Whether a disk has messages from after the last record of its node's metadata.
fn has_later_messages(disk: &LogDir, node: &Node) -> bool {
    let last_record = node.state().image().provenance().time.0;
    let mut times = disk.partitions.iter().filter_map(|dir| dir.loaded_summary()?.max_timestamp);
    times.any(|time| time > last_record.saturating_add(MINUTE_MS))
}

/// Whether a disk has a topic or a leader epoch that `image` has not.
fn has_partition_newer_than(disk: &LogDir, image: &Image) -> bool {
    disk.partitions.iter().filter(|dir| dir.suffix.is_none()).any(|dir| {
        let Some(id) = dir.valid_topic_id() else { return false };
        let known = image.topics().by_id(id).and_then(|topic| topic.partition(dir.partition));
        known.is_none_or(|partition| dir.leader_epoch > Some(partition.leader_epoch()))
    })
}
